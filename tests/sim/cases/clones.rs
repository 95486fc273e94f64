//! Cloned machines and paused clocks, both of which violate the protocol's assumptions.
use crate::scene::*;
use latido_core::Rule;
use latido_core::io::{Command, Event, NodeState, StopReason};
use latido_sim::{Fault, Setup, World};

fn three() -> Setup {
    Setup { nodes: 3, clones: 1, rule: Rule::Majority, drift: vec![0; 4], ..Setup::default() }
}

/// A running cluster in which node 0 owns group 0.
fn started(setup: Setup) -> World {
    let mut world = World::new(setup);
    // Stagger the starts, so that a clone's frame is echoed before the next one is sent.
    for node in 0..world.setup.nodes {
        world.apply(Fault::PowerOn(node));
        run(&mut world, 7 * MS);
    }
    let lease = world.setup.lease();
    run(&mut world, 4 * lease);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    world
}

#[test]
fn a_booted_clone_never_serves_together_with_the_original() {
    for seed in 0..20 {
        let mut world = started(Setup { seed, ..three() });
        let lease = world.setup.lease();
        run(&mut world, seed * 1_711);
        let at = world.now;
        world.apply(Fault::PowerOn(3));
        for _ in 0..100 {
            run(&mut world, lease / 10);
            assert!(world.serving(0).len() < 2, "seed {seed}\n{}", world.story());
        }
        // The newest incarnation wins, and the duplicate is reported.
        assert_eq!(world.serving(0).len(), 1, "seed {seed}\n{}", world.story());
        let namesake = |event: &Event| matches!(event, Event::Namesake(_) | Event::Clone(_));
        assert!((0..4).any(|node| event_time(&world, node, at, namesake).is_some()), "seed {seed}");
    }
}

#[test]
fn cloning_a_running_owner_leaves_one_owner_within_a_lease() {
    for seed in 0..20 {
        let mut world = started(Setup { seed, ..three() });
        let lease = world.setup.lease();
        run(&mut world, seed * 1_711);
        let at = world.now;
        world.copy_running(0, 3);
        assert_eq!(world.serving(0), [0, 3], "two, as the snapshot made them");
        run(&mut world, lease);
        assert!(world.serving(0).len() < 2, "seed {seed}\n{}", world.story());
        run(&mut world, 10 * lease);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}\n{}", world.story());
        let namesake = |event: &Event| matches!(event, Event::Namesake(_));
        assert!(
            (0..4).all(|node| node % 3 > 0 || event_time(&world, node, at, namesake).is_some())
        );
    }
}

#[test]
fn a_paused_owner_stops_when_it_hears_the_new_owner() {
    for seed in 0..20 {
        let mut world = started(Setup { seed, clones: 0, ..three() });
        let lease = world.setup.lease();
        run(&mut world, seed * 1_313);
        world.apply(Fault::Suspend(0, true));
        run(&mut world, 4 * lease);
        assert_eq!(world.serving(0), [1], "seed {seed}");
        let at = world.now;
        world.apply(Fault::Resume(0));
        run(&mut world, 2 * lease);
        // By its own clock the lease is still valid. Only the new owner's heartbeat stops it.
        let later = when(&world, 0, at, stopping(StopReason::Rival(node(1))));
        assert!(later - at <= world.setup.interval + 2 * MS, "seed {seed}: {} µs", later - at);
        assert_eq!(world.serving(0), [1], "seed {seed}\n{}", world.story());
        run(&mut world, 10 * lease);
        assert_eq!((world.serving(0), world.moves), (vec![1], 2), "seed {seed}");
    }
}

#[test]
fn a_suspended_owner_stops_immediately_on_resume() {
    for seed in 0..20 {
        let mut world = started(Setup { seed, clones: 0, ..three() });
        let lease = world.setup.lease();
        world.apply(Fault::Suspend(0, false));
        run(&mut world, 4 * lease + seed * 777);
        assert_eq!(world.serving(0), [1], "seed {seed}");
        let at = world.now;
        world.apply(Fault::Resume(0));
        run(&mut world, lease / 2);
        assert_eq!(when(&world, 0, at, |event| matches!(event, Event::Stopping(..))), at);
        assert_eq!((world.serving(0), world.moves), (vec![1], 2), "seed {seed}");
    }
}

#[test]
fn a_node_rejoins_after_its_clone_has_gone() {
    let mut world = started(Setup { seed: 3, ..three() });
    let at = world.now;
    world.apply(Fault::PowerOn(3));
    run(&mut world, 20 * SECOND);
    assert!(
        (1..3)
            .all(|other| event_time(&world, other, at, |e| *e == Event::Twins(node(0))).is_some())
    );
    world.apply(Fault::PowerOff(3));
    let gone = world.now;
    run(&mut world, 20 * SECOND);
    for other in [1, 2] {
        let back = |event: &Event| *event == Event::NodeAlive(node(0));
        assert!(event_time(&world, other, gone, back).is_some(), "{}", world.story());
    }
    assert_eq!(world.serving(0).len(), 1, "{}", world.story());
}

#[test]
fn a_replaced_node_that_boots_again_takes_nothing_from_a_pair() {
    for (owner, seed) in (0..40).map(|seed| (seed as usize % 2, seed)) {
        let setup = Setup { seed, clones: 1, drift: vec![0; 3], ..Setup::default() };
        let mut world = pair(Setup { rule: Rule::AssumeDead, ..setup });
        if owner == 1 {
            assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
        }
        run(&mut world, SECOND + seed * 1_711);
        let at = world.now;
        world.apply(Fault::PowerOn(2));
        for _ in 0..300 {
            run(&mut world, 100 * MS);
            assert_eq!(world.serving(0), [owner], "seed {seed}\n{}", world.story());
        }
        assert!(event_time(&world, 1, at, |event| *event == Event::Twins(node(0))).is_some());
        assert_eq!(world.moves, 1 + owner as u64, "seed {seed}\n{}", world.story());

        // Whichever of the two is switched off, the pair goes on with the other.
        let gone = [0, 2][seed as usize / 2 % 2];
        world.apply(Fault::PowerOff(gone));
        run(&mut world, 30 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}\n{}", world.story());
        let states = [2 - gone, 1]
            .map(|it| world.status(it).expect("it runs").nodes[usize::from(it != 1)].state);
        assert_eq!(states, [NodeState::Alive; 2], "seed {seed}\n{}", world.story());
    }
}
