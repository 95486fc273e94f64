//! Fencing under `majority`: a hung node is powered off before its group starts elsewhere.
use crate::scene::*;
use latido_core::Rule;
use latido_core::io::{Command, Event, Proof};
use latido_sim::machine::RunState;
use latido_sim::{Fault, Setup, SimFenceDevice, World};

/// Two nodes that can switch each other off, and a witness; node 0 owns group 0.
fn started(seed: u64) -> World {
    let drift = vec![-10_000, 10_000, 0];
    let (rule, witnesses) = (Rule::Majority, 1);
    let setup = Setup { seed, witnesses, rule, drift, relays: true, ..Setup::default() };
    let mut world = World::new(setup);
    for machine in 0..3 {
        world.apply(Fault::PowerOn(machine));
    }
    run(&mut world, 15 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    world
}

fn is_fence(at: usize) -> impl Fn(&Event) -> bool {
    move |event| *event == Event::Fencing(node(at))
}

fn proven(at: usize) -> impl Fn(&Event) -> bool {
    move |event| *event == Event::Proven(node(at), Proof::Fence)
}

#[test]
fn a_node_that_hangs_is_off_before_its_group_starts() {
    for seed in 0..20 {
        let mut world = started(seed);
        run(&mut world, seed * 1_313);
        let at = world.now;
        world.apply(Fault::Freeze(0));
        let device = SimFenceDevice { off_after: 700 * MS, ..SimFenceDevice::GOOD };
        world.apply(Fault::Device(0, device));
        run(&mut world, 5 * SECOND);
        let [fenced, off] = [when(&world, 1, at, is_fence(0)), when(&world, 1, at, proven(0))];
        assert!(off - fenced >= 700 * MS);
        assert!(when(&world, 1, at, starting) >= off, "{}", world.story());
        // The fenced node reboots, and the group stays.
        run(&mut world, 20 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![1], 2), "{}", world.story());
        assert_eq!(event_time(&world, 0, at, is_fence(1)), None);
    }
}

#[test]
fn a_failed_fence_prevents_the_takeover() {
    let mut world = started(3);
    let at = world.now;
    world.apply(Fault::Device(0, SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD }));
    world.apply(Fault::Freeze(0));
    run(&mut world, 60 * SECOND);
    assert_eq!(event_time(&world, 1, at, starting), None, "{}", world.story());
    assert_eq!(world.service(0, 0).runs, RunState::All);
    let again = |event: &Event| *event == Event::FenceFailed(node(0));
    assert!(world.events(1).iter().filter(|(_, event)| again(event)).count() > 5);
    // The node thaws and stops the group, which makes the fence unnecessary.
    world.apply(Fault::Thaw(0));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0).len(), 1, "{}", world.story());
}

#[test]
fn a_node_is_not_fenced_if_the_witness_hears_it_or_it_shut_down() {
    let mut world = started(5);
    let at = world.now;
    for (from, to) in [(0, 1), (1, 0)] {
        cut(&mut world, from, to, true);
    }
    run(&mut world, 60 * SECOND);
    for (from, to) in [(0, 1), (1, 0)] {
        cut(&mut world, from, to, false);
    }
    run(&mut world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    assert_eq!(ask(&mut world, 0, Command::Shutdown), Ok(()));
    run(&mut world, 60 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    for (who, whom) in [(0, 1), (1, 0)] {
        assert_eq!(event_time(&world, who, at, is_fence(whom)), None, "{}", world.story());
    }
}

#[test]
fn a_standby_that_hangs_is_switched_off_and_on() {
    let mut world = started(6);
    let at = world.now;
    world.apply(Fault::Freeze(1));
    run(&mut world, 20 * SECOND);
    let off = when(&world, 0, at, proven(1));
    let back = |event: &Event| *event == Event::NodeAlive(node(1));
    assert!(event_time(&world, 0, off, back).is_some(), "{}", world.story());
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
}
