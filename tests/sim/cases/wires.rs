//! Tests of the heartbeat wire, which can delay a takeover but never counts as proof.
use crate::scene::*;
use latido_core::io::{Command, Doubt, Event};
use latido_sim::{Fault, Setup, World};

/// A partitioned pair whose wire has toggled every 50 ms for `beating` µs, and the time of the cut.
fn severed(beating: u64) -> (World, u64) {
    let mut world = pair(Setup::default());
    let start = world.now;
    for (from, to) in [(0, 1), (1, 0)] {
        cut(&mut world, from, to, true);
    }
    while world.now < start + beating {
        world.beat(1, node(0));
        run(&mut world, 50 * MS);
    }
    (world, start)
}

fn held(event: &Event) -> bool {
    matches!(event, Event::HeldBack(_, _, Doubt::Beats))
}

#[test]
fn a_toggling_wire_delays_a_takeover_and_is_reported() {
    let dead = Setup::default().dead;
    let (world, start) = severed(2 * dead);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    assert!(event_time(&world, 1, start, held).is_some(), "{}", world.story());
}

#[test]
fn the_delay_is_limited() {
    let dead = Setup::default().dead;
    let (mut world, start) = severed(6 * dead);
    run(&mut world, dead);
    assert!(event_time(&world, 1, start, starting).is_some(), "{}", world.story());
}

#[test]
fn confirm_dead_overrides_the_wire() {
    let (mut world, _) = severed(2 * Setup::default().dead);
    let from = world.now;
    assert_eq!(ask(&mut world, 1, Command::ConfirmDead(node(0))), Ok(()));
    run(&mut world, 50 * MS);
    assert!(event_time(&world, 1, from, starting).is_some(), "{}", world.story());
}

#[test]
fn a_silent_wire_does_not_delay_a_takeover() {
    let mut world = pair(Setup::default());
    let (start, dead) = (world.now, Setup::default().dead);
    world.beat(1, node(0));
    world.apply(Fault::PowerOff(0));
    run(&mut world, 2 * dead);
    assert!(event_time(&world, 1, start, starting).is_some(), "{}", world.story());
    assert!(event_time(&world, 1, start, held).is_none(), "{}", world.story());
}
