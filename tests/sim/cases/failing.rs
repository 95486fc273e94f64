//! Crashing services, bad conditions and maintenance (rule 15).
use crate::scene::*;
use latido_core::Rule;
use latido_core::io::{Command, Event, StopReason};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{Fault, Setup, World};

const FAILURE_TIMEOUT: u64 = 10 * SECOND;

fn setup() -> Setup {
    Setup { failure_timeout: FAILURE_TIMEOUT, ..Setup::default() }
}

/// Three running nodes under `majority`. Node 0 owns group 0.
fn three(setup: Setup) -> World {
    let drift = vec![-10_000, 10_000, 10_000];
    let mut world = World::new(Setup { nodes: 3, rule: Rule::Majority, drift, ..setup });
    for node in 0..3 {
        world.apply(Fault::PowerOn(node));
    }
    let lease = world.setup.lease();
    run(&mut world, 4 * lease);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    world
}

/// Cuts node 0 off in both directions.
fn isolate(world: &mut World) {
    for other in [1, 2] {
        cut(world, 0, other, true);
        cut(world, other, 0, true);
    }
}

/// When `node` stopped a group because it was failing.
fn failed_at(world: &World, node: usize, since: u64) -> Option<u64> {
    event_time(world, node, since, stopping(StopReason::Failing))
}

#[test]
fn repeated_crashes_move_the_group() {
    let mut world = pair(setup());
    let at = world.now;
    world.apply(Fault::Breaks(0, 0, true));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    assert!(failed_at(&world, 0, at).is_some());
    world.apply(Fault::Breaks(0, 0, false));
    run(&mut world, 60 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2), "{}", world.story());
}

#[test]
fn a_few_crashes_do_not_move_the_group() {
    let mut world = pair(setup());
    world.apply(Fault::Breaks(0, 0, true));
    run(&mut world, 100 * MS);
    world.apply(Fault::Breaks(0, 0, false));
    run(&mut world, 20 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
}

#[test]
fn a_group_that_fails_everywhere_returns_only_after_the_failure_timeout() {
    for nodes in [2, 3] {
        let mut world = if nodes == 2 { pair(setup()) } else { three(setup()) };
        let at = world.now;
        for node in 0..nodes {
            world.apply(Fault::Breaks(node, 0, true));
        }
        run(&mut world, 6 * FAILURE_TIMEOUT);
        for node in 0..nodes {
            let (mut since, mut rounds) = (at, 0);
            while let Some(gone) = failed_at(&world, node, since)
                && let Some(back) = event_time(&world, node, gone, starting)
            {
                // Allow for a clock that runs 1 % fast.
                assert!(back - gone >= FAILURE_TIMEOUT * 99 / 100, "n{node}: {}", world.story());
                (since, rounds) = (back, rounds + 1);
            }
            assert!(rounds >= 2, "n{node} is not tried again: {}", world.story());
        }
        assert_eq!(world.serving(0).len(), 1);
    }
}

#[test]
fn a_group_that_fails_on_two_nodes_goes_to_the_third_at_once() {
    let mut world = three(setup());
    (0..2).for_each(|node| world.apply(Fault::Breaks(node, 0, true)));
    run(&mut world, FAILURE_TIMEOUT / 4);
    assert_eq!((world.serving(0), world.moves), (vec![2], 3), "{}", world.story());
}

#[test]
fn a_failure_expires_while_another_node_owns_the_group() {
    let mut world = pair(setup());
    world.apply(Fault::Breaks(0, 0, true));
    run(&mut world, 5 * SECOND);
    let gone = failed_at(&world, 0, 0).expect("it failed");
    world.apply(Fault::Breaks(0, 0, false));
    let able = |world: &World| world.status(1).unwrap().groups[0].candidates.contains(node(0));
    let span = gone + FAILURE_TIMEOUT - 100 * MS - world.now;
    run(&mut world, span);
    assert!(!able(&world));
    run(&mut world, 200 * MS);
    assert!(able(&world));
}

#[test]
fn each_failed_failback_delays_the_next_one_longer() {
    let mut world = pair(Setup { failback: true, ..setup() });
    world.apply(Fault::Breaks(0, 0, true));
    let mut waits = Vec::new();
    let mut at = world.now;
    for _ in 0..4 {
        run(&mut world, 25 * SECOND);
        let gone = failed_at(&world, 0, at).expect("it failed again");
        at = when(&world, 0, gone, starting);
        waits.push((at - gone - FAILURE_TIMEOUT) / SECOND);
    }
    assert_eq!(waits, [1, 5, 9, 17], "{}", world.story());
}

#[test]
fn a_failed_service_returns_at_once_where_nobody_else_can_run_it() {
    for dies in [true, false] {
        let mut world = pair(setup());
        if !dies {
            world.apply(Fault::Starts(1, 0, ScriptBehaviour::Fails));
        }
        world.apply(Fault::Breaks(0, 0, true));
        run(&mut world, 2 * SECOND);
        if dies {
            assert_eq!(world.serving(0), [1]);
            world.apply(Fault::PowerOff(1));
        }
        run(&mut world, SECOND);
        assert_eq!(world.serving(0), [0], "{}", world.story());
        // Only a node without a remembered failure is better.
        let moves = world.moves + u64::from(dies);
        world.apply(Fault::PowerOn(1));
        run(&mut world, 3 * SECOND);
        assert_eq!(
            (world.serving(0), world.moves),
            (vec![usize::from(dies)], moves),
            "{}",
            world.story()
        );
    }
}

#[test]
fn a_failback_by_hand_does_not_wait() {
    let mut world = pair(setup());
    world.apply(Fault::Breaks(0, 0, true));
    run(&mut world, 2 * SECOND);
    assert_eq!(world.serving(0), [1]);
    world.apply(Fault::Breaks(0, 0, false));
    assert_eq!(ask(&mut world, 0, Command::Failback(groups(&[0]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}

#[test]
fn a_bad_condition_moves_a_group_to_a_node_where_all_are_good() {
    let mut world = pair(setup());
    let at = world.now;
    world.apply(Fault::Suits(0, 0, false));
    run(&mut world, 100 * MS);
    assert_eq!(world.serving(0), [1]);
    assert!(event_time(&world, 0, at, stopping(StopReason::Unsuited)).is_some());
    // If both nodes have a bad condition, the group stays.
    for suits in [[false, false], [true, false], [false, false]] {
        for (node, suits) in suits.into_iter().enumerate() {
            world.apply(Fault::Suits(node, 0, suits));
        }
        run(&mut world, SECOND);
        let moves = world.moves;
        run(&mut world, 30 * SECOND);
        assert_eq!(world.moves, moves, "{suits:?}");
    }
    assert_eq!((world.serving(0), world.moves), (vec![0], 3), "it was better there once");
}

#[test]
fn a_node_in_standby_is_better_than_a_bad_condition_but_not_than_a_warning() {
    let mut world = pair(setup());
    assert_eq!(ask(&mut world, 1, Command::Standby), Ok(()));
    world.apply(Fault::Warning(0, true));
    run(&mut world, 30 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1), "{}", world.story());
    world.apply(Fault::Suits(0, 0, false));
    run(&mut world, 30 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2), "{}", world.story());
}

#[test]
fn a_node_with_a_bad_condition_takes_over_as_a_last_resort() {
    let mut world = pair(setup());
    world.apply(Fault::Suits(1, 0, false));
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1]);
    // It moves as soon as a better node is available.
    world.apply(Fault::PowerOn(0));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}

/// An example is outdated data, which is updated when the node with the newest data returns.
#[test]
fn a_failed_start_is_forgotten_when_a_bad_condition_ends() {
    let mut world = pair(Setup { failback: true, ..setup() });
    world.apply(Fault::PowerOff(1));
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    world.service(0, 0).start = ScriptBehaviour::Fails;
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::Suits(0, 0, false));
    run(&mut world, 30 * SECOND);
    assert!(world.status(0).unwrap().groups[0].failed_here, "{}", world.story());
    world.apply(Fault::PowerOn(1));
    run(&mut world, 30 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    world.service(0, 0).start = ScriptBehaviour::Works;
    world.apply(Fault::Suits(0, 0, true));
    run(&mut world, 10 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    assert!(!world.status(0).unwrap().groups[0].failed_here);
}

#[test]
fn maintenance_prevents_automatic_moves() {
    let mut world = pair(Setup { failback: true, ..setup() });
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    world.apply(Fault::Maintain(1, true));
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::Suits(1, 0, false));
    world.apply(Fault::Breaks(1, 0, true));
    run(&mut world, 20 * SECOND);
    world.apply(Fault::Able(1, 0, false));
    run(&mut world, 20 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2), "{}", world.story());
    // Explicit orders still work.
    assert_eq!(ask(&mut world, 0, Command::Takeover(groups(&[0]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0]);
    // So does a takeover from a dead node.
    world.apply(Fault::Able(1, 0, true));
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1]);
    world.apply(Fault::PowerOn(0));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [1]);
    world.apply(Fault::Maintain(1, false));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}

#[test]
fn a_stop_that_outlasts_the_lease_ends_with_a_kill() {
    for watchdog in [None, Some(SECOND)] {
        let mut world = three(Setup { watchdog, longer_stops: 50, ..setup() });
        let service = world.service(0, 0);
        (service.stop_takes, service.limit, service.kill_takes) =
            (9 * SECOND, 10 * SECOND, 90 * MS);
        let at = world.now;
        isolate(&mut world);
        let lease = world.setup.lease();
        run(&mut world, 2 * lease);
        assert_eq!(world.serving(0), [1], "{}", world.story());
        let released = when(&world, 0, at, |event| matches!(event, Event::Released(_)));
        assert!(released - at < lease, "{} µs of {lease}", released - at);
        assert_eq!(world.faults.get("reset"), None, "no watchdog is needed for that");
    }
}

#[test]
fn an_unkillable_service_causes_a_watchdog_reset() {
    let mut world = three(Setup { watchdog: Some(SECOND), longer_stops: 50, ..setup() });
    world.apply(Fault::Stops(0, 0, ScriptBehaviour::Hangs));
    world.apply(Fault::Kills(0, 0, ScriptBehaviour::Hangs));
    isolate(&mut world);
    let lease = world.setup.lease();
    run(&mut world, 2 * lease);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    assert_eq!(world.faults.get("reset"), Some(&1));
}
