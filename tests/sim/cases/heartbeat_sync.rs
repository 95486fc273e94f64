//! Heartbeat synchronisation: a received heartbeat triggers the node's own.
use crate::scene::*;
use latido_core::Rule;
use latido_sim::{Fault, Setup, World};

/// The times at which `node` sent frames since `since`.
fn sent(world: &World, node: usize, since: u64) -> Vec<u64> {
    let frames = world.capture.iter().flatten();
    frames.filter(|frame| frame.0 == node && frame.1 >= since).map(|frame| frame.1).collect()
}

/// Boots the nodes `apart` µs after one another, and lets them settle.
fn quiet(setup: Setup, apart: u64) -> World {
    let nodes = setup.nodes;
    let mut world = World::new(setup);
    for node in 0..nodes {
        world.apply(Fault::PowerOn(node));
        run(&mut world, apart);
    }
    run(&mut world, 10 * SECOND);
    world.capture = Some(Vec::new());
    world
}

fn assert_synchronised(setup: Setup, most_wakes: u64) {
    let (nodes, interval) = (setup.nodes, setup.interval);
    for apart in (0..8).map(|eighths| 3 * interval + eighths * interval / 8) {
        let mut world = quiet(setup.clone(), apart);
        let (since, woken) = (world.now, world.woken);
        run(&mut world, 1_000 * interval);
        for node in 0..nodes {
            let sent = sent(&world, node, since);
            let gap = sent.windows(2).map(|two| two[1] - two[0]).max().expect("heartbeats");
            assert!(gap <= interval + 200, "n{node}: {gap} µs without a heartbeat");
            assert!((999..=1_005).contains(&sent.len()), "n{node}: {} frames", sent.len());
        }
        let woken = (world.woken - woken) / nodes as u64; // lossless: nodes are few
        println!("{nodes} nodes, {apart} µs apart: each woke {woken} times for 1000 heartbeats");
        assert!(woken <= most_wakes, "each node woke {woken} times for 1000 heartbeats");
    }
}

#[test]
fn a_pair_synchronises_without_extra_or_late_heartbeats() {
    assert_synchronised(
        Setup { interval: 100 * MS, warn: 300 * MS, dead: SECOND, ..Setup::default() },
        3_000,
    );
}

#[test]
fn three_nodes_synchronise() {
    let (interval, warn, dead) = (100 * MS, 300 * MS, SECOND);
    let (nodes, rule, drift) = (3, Rule::Majority, vec![20, 0, -20]);
    let setup = Setup { nodes, rule, drift, interval, warn, dead, ..Setup::default() };
    assert_synchronised(setup, 5_000);
}

/// Synchronisation advances heartbeats only slightly, so a faster peer does not raise the rate.
#[test]
fn a_faster_peer_does_not_raise_the_heartbeat_rate() {
    let setup = Setup { interval: 100 * MS, warn: 300 * MS, dead: SECOND, ..Setup::default() };
    let mut world = World::new(setup.clone());
    world.reconfigure(1, Setup { interval: 50 * MS, ..setup }.config(1));
    for node in [0, 1] {
        world.apply(Fault::PowerOn(node));
    }
    run(&mut world, 10 * SECOND);
    world.capture = Some(Vec::new());
    let since = world.now;
    run(&mut world, 100 * SECOND);
    let sent = [0, 1].map(|node| sent(&world, node, since).len());
    assert!((999..=1_010).contains(&sent[0]) && sent[1] >= 1_999, "{sent:?} frames");
}
