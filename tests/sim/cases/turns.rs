//! The rotation of a group among the nodes when restarts do not help (rule 15).
use crate::scene::*;
use latido_core::health::HealthState;
use latido_core::io::{Event, StopReason};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{Fault, World};

/// The `failure_timeout` of these clusters.
const FAILURE_TIMEOUT: u64 = 10 * SECOND;

/// The time and node of all matching events since `since`, in order.
fn all_events(world: &World, since: u64, fits: impl Fn(&Event) -> bool) -> Vec<(u64, usize)> {
    let mut all = Vec::new();
    for node in 0..world.setup.nodes {
        let events = world.events(node).iter().filter(|(at, event)| *at >= since && fits(event));
        all.extend(events.map(|(at, _)| (*at, node)));
    }
    all.sort_unstable();
    all
}

fn is_served(world: &World) -> bool {
    world.status(0).expect("it runs").groups[0].health.state == HealthState::Serving
}

#[test]
fn a_restart_that_fails_moves_the_group_at_once_and_back_in_the_next_outage() {
    for nodes in [2, 3] {
        let mut world = all_on(with_health(nodes));
        // The whole loop runs within one `failure_timeout`.
        for _ in 0..2 * nodes {
            let (owner, moves) = (world.serving(0)[0], world.moves);
            world.apply(Fault::Mute(owner, 0, true));
            run(&mut world, 450 * MS);
            assert!(is_served(&world) && world.moves == moves + 1, "{}", world.story());
            world.apply(Fault::Mute(owner, 0, false));
            run(&mut world, SECOND);
        }
    }
}

#[test]
fn a_group_that_fails_everywhere_rotates_twice_and_then_slowly() {
    for nodes in [2, 3] {
        let mut world = all_on(with_health(nodes));
        let began = world.now;
        (0..nodes).for_each(|node| world.apply(Fault::Mute(node, 0, true)));
        run(&mut world, FAILURE_TIMEOUT * 19 / 2);
        let moves = all_events(&world, began, stopping(StopReason::Failing));
        assert_eq!(moves.len(), 2 * (nodes - 1), "{moves:?}\n{}", world.story());
        let later = world.now;
        run(&mut world, 36 * FAILURE_TIMEOUT);
        let moves = all_events(&world, later, stopping(StopReason::Failing));
        assert!((3..=3 * nodes).contains(&moves.len()), "{moves:?}\n{}", world.story());
        assert_eq!(world.serving(0).len(), 1);
    }
}

#[test]
fn a_repaired_node_is_found_in_its_turn() {
    for (nodes, repaired) in [(2, 0), (2, 1), (3, 0), (3, 1), (3, 2)] {
        // The group rotates faster early in an outage.
        for (after, within) in [
            (FAILURE_TIMEOUT / 2, FAILURE_TIMEOUT),
            (3 * FAILURE_TIMEOUT, 9 * FAILURE_TIMEOUT),
            (30 * FAILURE_TIMEOUT, 13 * FAILURE_TIMEOUT),
        ] {
            let mut world = all_on(with_health(nodes));
            (0..nodes).for_each(|node| world.apply(Fault::Mute(node, 0, true)));
            run(&mut world, after);
            world.apply(Fault::Mute(repaired, 0, false));
            run(&mut world, within);
            let found = is_served(&world) && world.serving(0) == [repaired];
            assert!(found, "n{repaired} of {nodes} after {after} µs\n{}", world.story());
        }
    }
}

#[test]
fn starts_that_fail_everywhere_are_tried_in_turns() {
    for (nodes, repaired) in [(2, 0), (2, 1), (3, 0), (3, 1), (3, 2)] {
        let mut world = World::new(with_health(nodes));
        for node in 0..nodes {
            world.service(node, 0).start = ScriptBehaviour::Fails;
            world.apply(Fault::PowerOn(node));
        }
        run(&mut world, 400 * SECOND);
        let tries = all_events(&world, 0, starting);
        for node in 0..nodes {
            let own = tries.iter().filter(|(_, by)| *by == node).count();
            assert!((11..=14).contains(&own), "n{node}: {tries:?}\n{}", world.story());
        }
        let withdrawn = all_events(&world, 0, |event| matches!(event, Event::ClaimWithdrawn(_)));
        assert!(withdrawn.len() <= tries.len(), "{}", world.story());
        world.apply(Fault::Starts(repaired, 0, ScriptBehaviour::Works));
        run(&mut world, 60 * SECOND);
        assert!(is_served(&world) && world.serving(0) == [repaired], "{}", world.story());
    }
}

#[test]
fn nodes_whose_pauses_end_together_do_not_yield_to_each_other_for_ever() {
    for nodes in [2, 3] {
        let mut world = World::new(with_health(nodes));
        for node in 0..nodes {
            // While one start hangs, the other nodes' retry delays expire.
            let service = world.service(node, 0);
            (service.start, service.limit) = (ScriptBehaviour::Hangs, 50 * SECOND);
            world.apply(Fault::PowerOn(node));
        }
        run(&mut world, 320 * SECOND);
        let tries = all_events(&world, 0, starting);
        let by_turns = tries.windows(2).all(|pair| pair[0].1 != pair[1].1);
        assert!(tries.len() == 7 && by_turns, "{tries:?}\n{}", world.story());
        let tried = |node| tries[nodes..].iter().any(|(_, by)| *by == node);
        assert!((0..nodes).all(tried), "{tries:?}");
    }
}
