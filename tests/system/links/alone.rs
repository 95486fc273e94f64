//! Takeovers in a pair with a single link and no IP addresses between its nodes.
use super::scene::{Cluster, DEAD, disable_ipv6, link};
use crate::world::safety::SafetyCheck;
use crate::world::{GROUP, PROGRAM, SOON};
use latido_lab::Pair;
use latido_lab::pair::{Expect, PairLink, PairSettings};
use std::path::Path;

/// Cuts the owner's power, and expects the peer to serve. Then the old owner boots and rejoins.
fn check_takeover(links: &str) {
    let bare = Cluster::running(links);
    for (node, peer) in [("pi", "laptop"), ("laptop", "pi")] {
        bare.wait_link(node, peer, 0, "up");
    }
    let client = bare.start_client();
    bare.scene.answered_by(&client, "pi");

    bare.cut_power("pi");
    bare.scene.answered_by(&client, "laptop");
    bare.settled(GROUP, "laptop");
    assert_eq!(bare.holders(), ["laptop"]);

    bare.node("pi").power_on().expect("it was off");
    disable_ipv6(bare.node("pi"));
    bare.start("pi");
    bare.met();
    bare.settled(GROUP, "laptop");
    bare.scene.answered_by(&client, "laptop");
    assert_eq!(bare.holders(), ["laptop"], "one owner, and the one that has it keeps it");
}

#[test]
fn a_pair_fails_over_with_only_raw_ethernet() {
    check_takeover(&link("ethernet = \"eth1\""));
}

#[test]
fn a_pair_fails_over_with_only_a_null_modem_cable() {
    check_takeover(&link("serial = \"{serial}\"\nbaud = 115200"));
}

#[test]
fn a_lab_pair_fails_over_with_each_kind_of_link() {
    for links in
        [vec![PairLink::Ethernet(None)], vec![PairLink::Ethernet(Some(42))], vec![PairLink::Serial]]
    {
        let settings = PairSettings { dead: DEAD, links, ..PairSettings::default() };
        let pair = Pair::start(Path::new(PROGRAM), &settings).unwrap_or_else(|why| panic!("{why}"));
        let _safety = SafetyCheck::new(pair.lab.ownership());
        let owner = pair.ready(SOON).unwrap_or_else(|why| panic!("{why}"));
        let other = pair.peer_of(&owner);
        let cut = |pair: &Pair| pair.lab.node(&owner).power_cut().map(drop);
        let step = pair.step("power cut", &Expect::Owner(other.clone()), cut);
        let step = step.unwrap_or_else(|why| panic!("{:?}: {why}", settings.links));
        assert_eq!(step.owners, [Some(owner), Some(other)]);
        assert_eq!(step.missed.order.last(), step.owners[1].as_ref(), "{:?}", settings.links);
    }
}
