//! Drills: an order that holds a group on a node, and leaves nothing behind.
use crate::scene::*;
use latido_core::group_input::GroupInput;
use latido_core::health::{HealthChange, HealthReason};
use latido_core::io::{Command, Event};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::random::Random;
use latido_sim::{Fault, Setup, World};

fn keep(world: &mut World, driver: usize, on: Option<usize>) {
    world.apply(Fault::Group(driver, 0, GroupInput::Drill(on.map(node))));
}

/// A pair in which a switchover has put the group on node 1, although node 0 is preferred.
fn switched() -> World {
    let mut world = all_on(Setup { failback: true, ..with_health(2) });
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    served_by(&mut world, 1);
    world
}

#[track_caller]
fn served_by(world: &mut World, node: usize) {
    run(world, 4 * SECOND);
    assert_eq!(world.serving(0), [node], "{}", world.story());
}

fn has_unplanned_outage(world: &World, since: u64) -> bool {
    let is_unplanned = |event: &Event| matches!(event, Event::Health(_, HealthChange::Outage(cause, ..)) if *cause != HealthReason::Drill);
    (0..2).any(|node| event_time(world, node, since, is_unplanned).is_some())
}

#[test]
fn a_drill_from_either_node_keeps_the_wish_and_is_planned() {
    for driver in [0, 1] {
        let mut world = switched();
        let since = world.now;
        for (on, owner) in [(Some(0), 0), (Some(1), 1), (None, 1)] {
            keep(&mut world, driver, on);
            served_by(&mut world, owner);
        }
        assert!(!has_unplanned_outage(&world, since), "{}", world.story());
        assert_eq!(world.status(0).unwrap().groups[0].health.wish, Some(node(1)));
    }
}

#[test]
fn a_failed_start_is_planned_and_does_not_prevent_the_next_drill() {
    let mut world = switched();
    let since = world.now;
    world.apply(Fault::Starts(0, 0, ScriptBehaviour::Fails));
    keep(&mut world, 1, Some(0));
    run(&mut world, SECOND);
    keep(&mut world, 1, Some(1));
    run(&mut world, SECOND);
    keep(&mut world, 1, None);
    served_by(&mut world, 1);
    assert!(!has_unplanned_outage(&world, since), "{}", world.story());
    world.apply(Fault::Starts(0, 0, ScriptBehaviour::Works));
    keep(&mut world, 1, Some(0));
    served_by(&mut world, 0);
}

#[test]
fn a_drill_tries_a_node_once_however_long_it_lasts() {
    for driver in [0, 1] {
        let mut world = switched();
        keep(&mut world, driver, Some(0));
        served_by(&mut world, 0);
        let before = term(&world, 0).count;
        world.apply(Fault::Starts(1, 0, ScriptBehaviour::Fails));
        keep(&mut world, driver, Some(1));
        run(&mut world, 60 * SECOND);
        served_by(&mut world, 0);
        assert_eq!(term(&world, 0).count, before + 2, "{}", world.story());
    }
}

#[test]
fn a_drill_ends_with_its_engine_and_with_any_other_order() {
    let endings: [&[Fault]; 3] = [
        &[Fault::Kill(1), Fault::Revive(1)],
        &[Fault::Command(1, Command::Takeover(groups(&[0])))],
        &[Fault::Command(0, Command::HandOver(groups(&[0])))],
    ];
    for faults in endings {
        let mut world = switched();
        keep(&mut world, 1, Some(0));
        served_by(&mut world, 0);
        faults.iter().for_each(|fault| world.apply(*fault));
        run(&mut world, 10 * SECOND);
        served_by(&mut world, 1);
        assert!(!world.status(1).unwrap().groups[0].health.is_drilled, "{faults:?}");
    }
}

/// The simulator's own checks watch for two owners.
#[test]
fn drills_among_crashes_and_orders_leave_one_owner() {
    for seed in 0..60 {
        let mut random = Random::new(seed);
        let nodes = 2 + random.index(2);
        let mut world = all_on(Setup { seed, failback: true, ..with_health(nodes) });
        for _ in 0..20 {
            let (one, other) = (random.index(nodes), random.index(nodes));
            match random.below(6) {
                0 => [Fault::Kill(one), Fault::Revive(one)]
                    .map(|it| world.apply(it))
                    .into_iter()
                    .for_each(drop),
                1 => world.apply(Fault::Command(one, Command::Takeover(groups(&[0])))),
                2 => keep(&mut world, one, None),
                _ => keep(&mut world, one, Some(other)),
            }
            run(&mut world, random.below(600) * MS);
        }
        (0..nodes).for_each(|node| keep(&mut world, node, None));
        run(&mut world, 20 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}: {}", world.story());
    }
}
