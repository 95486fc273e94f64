//! Split brain: how long it lasts with and without the guards, and how it is reported.
use super::scene::{Cluster, Setup};
use crate::world::ms;
use crate::world::safety::Overlap;
use latido_lab::wait;
use std::time::{Duration, Instant};

/// Where the network is partitioned.
#[derive(Clone, Copy, Debug, PartialEq)]
enum Cut {
    /// The heartbeat links (crossover, serial), which are separate from the LAN.
    Heartbeats,
    /// The peer is completely isolated.
    Peer,
    /// The owner is completely isolated.
    Owner,
    /// The nodes are cut from each other; the client and the gateway reach both.
    Between,
}

/// How long a cut lasts.
const LASTS: Duration = Duration::from_secs(4);

/// Partitions the network. Returns how long there were two owners, and how many nodes served the
/// client.
fn two_owners(cut: Cut, guards: bool) -> (Duration, usize) {
    let settle = guards.then_some(ms(1_500));
    let lan = cut != Cut::Heartbeats;
    let pair = Cluster::running(Setup { lan, probe: guards, settle, ..Setup::default() });
    let begin = Instant::now();
    let apply = |on| match cut {
        Cut::Heartbeats => pair.cut_crossover_and_serial(on),
        Cut::Peer => pair.isolate("laptop", on),
        Cut::Owner => pair.isolate("pi", on),
        Cut::Between => pair.cut_nodes(on),
    };
    if !guards || matches!(cut, Cut::Owner | Cut::Between) {
        pair.safety.set(Overlap::Allowed);
    }
    apply(true);
    wait::pass(LASTS).unwrap();
    apply(false);
    pair.met();
    pair.wait("one owner", || (pair.holders().len() == 1).then_some(()));
    let owner = pair.holders().remove(0);
    pair.settled("web", &owner);
    pair.answered_by(&owner);
    (pair.both_since(begin), pair.servers_since(begin).len())
}

#[test]
fn the_guards_limit_the_duration_of_a_split_brain() {
    let mut table = String::from("a cut of 4 s, dead 800 ms: two owners for\n");
    for cut in [Cut::Heartbeats, Cut::Peer, Cut::Owner, Cut::Between] {
        let (before, _) = two_owners(cut, false);
        let (with, served) = two_owners(cut, true);
        table.push_str(&format!("  {cut:?}: {before:?} without guards, {with:?} with them\n"));
        assert!(before > ms(1_000), "{cut:?}: the rule of old has two owners: {before:?}");
        match cut {
            Cut::Heartbeats | Cut::Peer => {
                assert_eq!((with, served), (Duration::ZERO, 1), "{cut:?}");
            }
            // The owner cannot learn of the takeover, but it has no clients.
            Cut::Owner => {}
            // A tie: the guards see the same on both sides.
            Cut::Between => {}
        }
    }
    println!("{table}");
}

#[test]
fn only_the_node_on_the_clients_side_of_a_partition_serves_them() {
    let pair = Cluster::running(Setup::default());
    pair.safety.set(Overlap::Silent);
    pair.isolate("pi", true);
    pair.answered_by("laptop");
    let since = Instant::now();
    wait::pass(ms(1_500)).unwrap();
    assert_eq!(pair.servers_since(since), ["laptop".to_owned()].into());
}

#[test]
fn both_nodes_report_the_owners_and_duration_of_a_split_brain() {
    let pair = Cluster::running(Setup { settle: None, ..Setup::default() });
    let from = ["pi", "laptop"].map(|node| pair.end_of_log(node));
    let begin = Instant::now();
    pair.safety.set(Overlap::Allowed);
    pair.cut_nodes(true);
    pair.wait("two owners", || (pair.holders().len() == 2).then_some(()));
    wait::pass(ms(1_000)).unwrap();
    pair.cut_nodes(false);
    pair.wait_sole_owner("laptop");
    pair.met();
    let both = pair.both_since(begin);
    for (node, from, peer) in [("pi", from[0], "laptop"), ("laptop", from[1], "pi")] {
        let reported =
            format!("node {peer} owned it at the same time as we did (split brain): for ");
        let line = pair.logged(node, from, &["group web", &reported, " there, ", "wins"]);
        let rest = line.split(&reported).nth(1).unwrap();
        let (theirs, rest) = rest.split_once(" there, ").unwrap();
        let ours = rest.split(" here;").next().unwrap();
        let spans = [seconds(theirs), seconds(ours)];
        // Each node was an owner for at least the overlap; heartbeats report that slightly late.
        let least = both.saturating_sub(pair.setup.interval * 4).as_secs_f64();
        assert!(spans.iter().all(|span| *span >= least), "{line}: both for {both:?}");
    }
}

/// Parses a duration such as `1.25 s` or `980 ms`.
fn seconds(span: &str) -> f64 {
    let (number, unit) = span.trim().split_once(' ').unwrap_or_else(|| panic!("{span}"));
    let number: f64 = number.parse().unwrap_or_else(|why| panic!("{span}: {why}"));
    match unit {
        "s" => number,
        "ms" => number / 1e3,
        "min" => number * 60.0,
        other => panic!("{other}"),
    }
}
