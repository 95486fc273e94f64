//! Link failures and their repair: single links, one-way failures and full partitions.
use crate::scene::*;
use latido_core::io::{Event, LinkState, NodeState, StopReason};
use latido_core::{Config, Settings};
use latido_sim::machine::RunState;
use latido_sim::{Fault, Setup, World};

#[test]
fn a_failed_redundant_link_is_reported_without_a_takeover() {
    let mut world = pair(Setup::default());
    for cut in [true, false] {
        for (from, to) in [(0, 1), (1, 0)] {
            world.apply(Fault::Cut { link: 0, from, to, cut });
        }
        run(&mut world, 2 * SECOND);
    }
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    let link = world.status(1).unwrap().nodes[0].links[0];
    assert_eq!(link.state, LinkState::Up);
    let down = |event: &Event| matches!(event, Event::PeerLink(_, _, LinkState::Down));
    assert!(event_time(&world, 1, SECOND, down).is_some());
}

#[test]
fn a_link_without_carrier_is_down_at_once() {
    let mut world = pair(Setup::default());
    world.apply(Fault::Carrier(0, 1, false));
    run(&mut world, MS);
    assert_eq!(world.status(0).unwrap().nodes[1].links[1].state, LinkState::Down);
    assert_eq!(world.status(0).unwrap().nodes[1].links[0].state, LinkState::Up);
    run(&mut world, SECOND);
    assert_eq!(world.moves, 1);
}

#[test]
fn a_one_way_redundant_link_is_reported_without_a_takeover() {
    let mut world = pair(Setup::default());
    world.apply(Fault::Cut { link: 0, from: 0, to: 1, cut: true });
    run(&mut world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    for node in [0, 1] {
        let one_way = |event: &Event| matches!(event, Event::PeerLink(_, _, LinkState::OneWay));
        assert!(event_time(&world, node, SECOND, one_way).is_some(), "n{node}\n{}", world.story());
    }
}

#[test]
fn one_way_on_the_only_link_leaves_one_owner() {
    for drift in [[0, 0], [10_000, -10_000], [-10_000, 10_000]] {
        for (from, to) in [(0, 1), (1, 0)] {
            let setup = Setup { links: 1, drift: drift.to_vec(), ..Setup::default() };
            let mut world = pair(setup);
            cut(&mut world, from, to, true);
            run(&mut world, 40 * SECOND);
            // If the standby still hears the owner, it waits. Otherwise it takes over, and the old
            // owner hears that and stops.
            let owner = if from == 0 { 1 } else { 0 };
            assert_eq!(world.serving(0), [owner], "{from} to {to} cut, drift {drift:?}");
            assert!(world.longest_two().0 < 50 * MS);
            cut(&mut world, from, to, false);
            run(&mut world, 10 * SECOND);
            assert_eq!(world.serving(0), [owner]);
        }
    }
}

#[test]
fn a_node_that_boots_unheard_does_not_take_over() {
    for drift in [[0, 0], [10_000, -10_000], [-10_000, 10_000]] {
        let mut world = pair(Setup { drift: drift.to_vec(), ..Setup::default() });
        world.apply(Fault::PowerOff(1));
        cut(&mut world, 1, 0, true);
        run(&mut world, SECOND);
        let at = world.now;
        world.apply(Fault::PowerOn(1));
        run(&mut world, 60 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![0], 1), "{}", world.story());
        let deaf = |event: &Event| matches!(event, Event::NodeDeaf(_));
        let (initial, reported) = (world.setup.initial_dead, when(&world, 1, at, deaf) - at);
        assert!((initial * 98 / 100..initial * 102 / 100).contains(&reported), "{reported} µs");
        assert_eq!(world.events(1).iter().filter(|(_, event)| deaf(event)).count(), 1);
        assert_eq!(world.status(1).unwrap().nodes[0].state, NodeState::Seen);
        // When the owner dies, the takeover takes the usual time.
        let at = world.now;
        world.apply(Fault::PowerOff(0));
        run(&mut world, SECOND);
        let took = when(&world, 1, at, starting) - at;
        assert!(took <= world.setup.dead + 25 * MS, "{took} µs");
        cut(&mut world, 1, 0, false);
        world.apply(Fault::PowerOn(0));
        run(&mut world, 10 * SECOND);
        assert_eq!(world.serving(0), [1]);
    }
}

#[test]
fn a_deaf_owner_keeps_its_group_across_restarts() {
    for (drift, known) in [([0, 0], true), ([10_000, -10_000], false), ([-10_000, 10_000], true)] {
        let mut world = pair(Setup { drift: drift.to_vec(), ..Setup::default() });
        if !known {
            world.apply(Fault::PowerOff(1));
        }
        cut(&mut world, 1, 0, true);
        world.apply(Fault::PowerOn(1));
        for round in 0..10 {
            // Restart both soon and long after the cut.
            run(&mut world, round * 700 * MS + 10 * MS);
            world.apply(Fault::Kill(0));
            run(&mut world, 15 * MS);
            world.apply(Fault::Revive(0));
            run(&mut world, 100 * MS);
            assert_eq!(world.serving(0), [0], "round {round}\n{}", world.story());
        }
        run(&mut world, 60 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![0], 1), "{}", world.story());
        assert_eq!(world.status(1).unwrap().nodes[0].state, NodeState::Seen);
        // When the owner dies, the takeover takes the usual time.
        let at = world.now;
        world.apply(Fault::PowerOff(0));
        run(&mut world, SECOND);
        let took = when(&world, 1, at, starting) - at;
        assert!(took <= world.setup.dead + 25 * MS, "{took} µs");
        cut(&mut world, 1, 0, false);
        world.apply(Fault::PowerOn(0));
        run(&mut world, 10 * SECOND);
        assert_eq!(world.serving(0), [1]);
    }
}

/// Asserts that node 0 still serves, and that no other node has ever started the group.
fn assert_no_takeover(world: &mut World, when: &str) {
    run(world, 10 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1), "{when}\n{}", world.story());
}

#[test]
fn a_deaf_owner_keeps_its_group_across_unheard_restarts() {
    // Vary the restart from just after the cut until long after the last fresh frame.
    for after in (5..400).step_by(13) {
        let mut world = pair(Setup::default());
        cut(&mut world, 1, 0, true);
        run(&mut world, after * MS);
        world.apply(Fault::Kill(0));
        run(&mut world, 10 * MS);
        cut(&mut world, 0, 1, true);
        for _ in 0..2 {
            world.apply(Fault::Revive(0));
            run(&mut world, MS);
            world.apply(Fault::Kill(0));
            run(&mut world, 5 * MS);
        }
        cut(&mut world, 0, 1, false);
        world.apply(Fault::Revive(0));
        assert_no_takeover(&mut world, &format!("{after} ms after the cut"));
    }
}

#[test]
fn a_deaf_owner_keeps_its_group_in_a_crash_loop() {
    for lives in [1, 11, 21, 35] {
        let mut world = pair(Setup { links: 1, ..Setup::default() });
        world.apply(Fault::Cut { link: 0, from: 1, to: 0, cut: true });
        for _ in 0..40 {
            run(&mut world, lives * MS);
            world.apply(Fault::Kill(0));
            run(&mut world, 40 * MS);
            world.apply(Fault::Revive(0));
        }
        assert_no_takeover(&mut world, &format!("{lives} ms each"));
    }
}

#[test]
fn the_owner_reports_a_node_that_has_started_deaf() {
    let mut world = pair(Setup::default());
    world.apply(Fault::PowerOff(1));
    cut(&mut world, 0, 1, true);
    run(&mut world, SECOND);
    let at = world.now;
    world.apply(Fault::PowerOn(1));
    run(&mut world, SECOND);
    let deaf = |event: &Event| *event == Event::NodeDeaf(node(1));
    assert!(when(&world, 0, at, deaf) - at <= world.setup.dead + 25 * MS);
    assert!(world.status(0).unwrap().nodes[1].deaf);
    run(&mut world, 10 * SECOND);
    assert_eq!(world.serving(0), [0, 1], "to the one that hears nothing it is a full cut");
    cut(&mut world, 0, 1, false);
    run(&mut world, SECOND);
    assert_eq!(world.serving(0).len(), 1, "{}", world.story());
    assert!(!world.status(0).unwrap().nodes[1].deaf);
}

#[test]
fn of_two_that_start_together_only_the_deaf_one_owns() {
    for deaf in [0, 1] {
        let mut world = World::new(Setup::default());
        cut(&mut world, 1 - deaf, deaf, true);
        world.apply(Fault::PowerOn(0));
        world.apply(Fault::PowerOn(1));
        run(&mut world, 60 * SECOND);
        assert_eq!(world.serving(0), [deaf], "{}", world.story());
        cut(&mut world, 1 - deaf, deaf, false);
        run(&mut world, 10 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![deaf], 1));
    }
}

#[test]
fn a_partition_that_heals_leaves_the_higher_term_at_once() {
    for seed in 0..10 {
        let drift = vec![-10_000, 10_000];
        let mut world = pair(Setup { seed, drift, ..Setup::default() });
        run(&mut world, seed * 1_234);
        for (from, to) in [(0, 1), (1, 0)] {
            cut(&mut world, from, to, true);
        }
        run(&mut world, (1 + seed * 5) * SECOND);
        assert_eq!(world.serving(0), [0, 1], "assume-dead: each believes the other dead");
        let at = world.now;
        for (from, to) in [(0, 1), (1, 0)] {
            cut(&mut world, from, to, false);
        }
        run(&mut world, SECOND);
        let stop = when(&world, 0, at, stopping(StopReason::Rival(node(1))));
        assert!(stop - at < 2 * world.setup.interval, "seed {seed}: {} µs", stop - at);
        assert_eq!((world.serving(0), world.moves), (vec![1], 2), "seed {seed}");
        assert!(world.announced(1) >= 1, "the winner announces its address again");
        assert_eq!(event_time(&world, 1, at, |event| matches!(event, Event::Stopping(..))), None);
        assert_eq!(world.service(0, 0).runs, RunState::Nothing);
    }
}

#[test]
fn the_winner_announces_after_the_loser_has_stopped() {
    let mut world = pair(Setup::default());
    for (from, to) in [(0, 1), (1, 0)] {
        cut(&mut world, from, to, true);
    }
    run(&mut world, SECOND);
    world.service(0, 0).stop_takes = 90 * MS;
    for (from, to) in [(0, 1), (1, 0)] {
        cut(&mut world, from, to, false);
    }
    run(&mut world, 60 * MS);
    assert_eq!(world.serving(0), [0, 1]);
    let before = world.announced(1);
    run(&mut world, 60 * MS);
    assert_eq!((world.serving(0), world.announced(1)), (vec![1], before + 1));
}

#[test]
fn the_preferred_node_wins_after_both_booted_without_a_network() {
    let mut world = World::new(Setup { groups: 2, failback: true, ..Setup::default() });
    let cut = |world: &mut World, cut| {
        for link in 0..world.setup.links {
            for (from, to) in [(0, 1), (1, 0)] {
                world.apply(Fault::Cut { link, from, to, cut });
            }
        }
    };
    cut(&mut world, true);
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, 10 * SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![0, 1], vec![0, 1]));
    let moves = world.moves;
    cut(&mut world, false);
    run(&mut world, 60 * SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![0], vec![1]), "{}", world.story());
    assert_eq!(world.moves, moves, "nothing was stopped and started: {}", world.story());
}

#[test]
fn only_a_node_that_never_met_its_peer_yields_a_contested_address() {
    let guarded = || {
        let mut world = World::new(Setup::default());
        for node in 0..2 {
            let config = world.setup.config(node);
            let mut settings = Settings::clone(&config);
            settings.groups[0].ask = true;
            let config = Config::new(settings).unwrap().with_outline(config.outline().clone());
            world.reconfigure(node, config);
        }
        world
    };
    // A node that has never met its peer yields, because the other machine may be that peer.
    let mut world = guarded();
    world.apply(Fault::PowerOn(0));
    run(&mut world, 10 * SECOND);
    assert_eq!(world.serving(0), [0]);
    world.contest(0, 0);
    run(&mut world, 10 * MS);
    assert_eq!(world.serving(0), [0_usize; 0], "{}", world.story());

    // A node that has met its peer keeps the address, even after an engine restart.
    let mut world = guarded();
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, 10 * SECOND);
    world.apply(Fault::PowerOff(1));
    run(&mut world, 10 * SECOND);
    world.apply(Fault::Kill(0));
    world.apply(Fault::Revive(0));
    run(&mut world, 10 * SECOND);
    world.contest(0, 0);
    run(&mut world, 10 * MS);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}
