//! `direct = true`: loss of carrier on a direct cable between two machines.
use super::scene::{Cluster, link};
use crate::world::safety::SafetyCheck;
use crate::world::{GROUP, PROGRAM, SOON};
use latido_lab::pair::{Expect, PairLink, PairSettings};
use latido_lab::{CROSSOVER, Pair};
use std::path::Path;
use std::time::Duration;

/// Long enough for a busy machine: `warn` is then 2.4 s, which cannot be mistaken for `dead`.
const DEAD: Duration = Duration::from_secs(8);

fn start(links: Vec<PairLink>) -> (Pair, String, SafetyCheck) {
    let settings = PairSettings { dead: DEAD, links, ..PairSettings::default() };
    let pair = Pair::start(Path::new(PROGRAM), &settings).unwrap_or_else(|why| panic!("{why}"));
    let safety = SafetyCheck::new(pair.lab.ownership());
    let owner = pair.ready(SOON).unwrap_or_else(|why| panic!("{why}"));
    (pair, owner, safety)
}

/// Waits until the status of a node's crossover link contains `words`.
fn wait_link_text(pair: &Pair, node: &str, words: &str) {
    let said = || {
        let status = pair.lab.node(node).status().ok()?;
        let links = status.get("links")?.as_array()?;
        let link = links.iter().find(|link| link["direct"] == true)?;
        link["error"].as_str().is_some_and(|error| error.contains(words)).then_some(())
    };
    latido_lab::wait::until(SOON, format!("{node} to say `{words}`"), said)
        .unwrap_or_else(|why| panic!("{why}\n{}", pair.log(node)));
}

#[test]
fn carrier_loss_moves_nothing_but_speeds_up_a_takeover_after_a_power_cut() {
    let (pair, owner, _safety) = start(vec![PairLink::Lan, PairLink::Crossover]);
    let other = pair.peer_of(&owner);
    let calm = Expect::Nothing(DEAD / 2);
    let step = |name: &str, expect: &Expect, deed: &dyn Fn(&Pair) -> latido_lab::LabResult<()>| {
        pair.step(name, expect, deed).unwrap_or_else(|why| panic!("{name}: {why}"))
    };
    step("pulled", &calm, &|pair| pair.lab.set_cables(CROSSOVER, false));
    for node in [&owner, &other] {
        wait_link_text(&pair, node, "the other end is powered off");
        assert!(pair.log(node).contains("probing the peer on all other links"));
    }
    step("plugged in", &Expect::Nothing(Duration::from_secs(1)), &|pair| {
        pair.lab.set_cables(CROSSOVER, true)
    });
    let cut = |pair: &Pair| pair.lab.node(&owner).power_cut().map(drop);
    let step = step("power cut", &Expect::Owner(other.clone()), &cut);
    let took = step.moved_after.expect("it moved");
    assert!(took >= Duration::from_secs(2), "{took:?}: nobody had time to answer");
    assert!(took < DEAD * 3 / 4, "{took:?}");
    assert_eq!(pair.owner(), Some(other));
}

#[test]
fn carrier_loss_on_the_only_link_waits_for_the_dead_time() {
    let (pair, owner, _safety) = start(vec![PairLink::Ethernet(None)]);
    let other = pair.peer_of(&owner);
    // Stay down for longer than `warn`, as a network card may while it negotiates its speed.
    let flap = |pair: &Pair| {
        pair.lab.set_cables(CROSSOVER, false)?;
        latido_lab::wait::pass(Duration::from_secs(4))?;
        pair.lab.set_cables(CROSSOVER, true)
    };
    let calm = Expect::Nothing(Duration::from_secs(1));
    pair.step("flap", &calm, flap).unwrap_or_else(|why| panic!("{why}"));
    let cut = |pair: &Pair| pair.lab.node(&owner).power_cut().map(drop);
    let step = pair.step("power cut", &Expect::Owner(other), cut);
    let took = step.unwrap_or_else(|why| panic!("{why}")).moved_after.expect("it moved");
    assert!(took >= DEAD - Duration::from_millis(300), "{took:?}");
}

#[test]
fn an_interface_taken_down_manually_does_not_mark_the_peer_dead() {
    let links = [link("ethernet = \"eth0\""), link("ethernet = \"eth1\"\ndirect = true")].concat();
    let bare = Cluster::running(&links);
    for node in ["pi", "laptop"] {
        bare.ip(node, "link set eth1 down");
        bare.wait_link(node, if node == "pi" { "laptop" } else { "pi" }, 1, "down");
        bare.ip(node, "link set eth1 up");
        bare.wait_link(node, if node == "pi" { "laptop" } else { "pi" }, 1, "up");
    }
    bare.settled(GROUP, "pi");
    assert_eq!(bare.holders(), ["pi"]);
    let log = std::fs::read_to_string(bare.node("pi").log("daemon")).expect("its log");
    assert!(
        !log.contains("is dead") && !log.contains("probing the peer on all other links"),
        "{log}"
    );
}
