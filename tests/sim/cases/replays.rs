//! Replayed and forged frames, floods, and duplicate node names.
use crate::scene::*;
use latido_core::io::{Event, NodeState};
use latido_sim::random::Random;
use latido_sim::{Fault, Setup, World};
use std::rc::Rc;

/// Runs a pair for ten seconds, and captures the frames of node 0.
fn recorded() -> (World, Vec<Rc<[u8]>>) {
    let mut world = pair(Setup::default());
    world.capture = Some(Vec::new());
    run(&mut world, 10 * SECOND);
    let frames = world.capture.take().unwrap().into_iter();
    let frames = frames.filter(|frame| frame.0 == 0).map(|frame| frame.2).collect();
    (world, frames)
}

#[test]
fn a_recording_keeps_nobody_alive() {
    let (mut world, frames) = recorded();
    world.apply(Fault::PowerOff(0));
    let at = world.now;
    for (place, frame) in frames.iter().enumerate() {
        world.inject(at + place as u64 * 5 * MS, 1, 0, frame);
    }
    run(&mut world, SECOND);
    let took = when(&world, 1, at, starting) - at;
    assert!(took <= world.setup.dead + world.setup.interval, "{took} µs");
}

/// Reboots node 1 and replays `frames` to it in a loop, one every `pace` µs. Returns the time until
/// it starts the group.
fn replayed(world: &mut World, frames: &[Rc<[u8]>], pace: u64) -> u64 {
    world.apply(Fault::PowerOff(0));
    world.apply(Fault::PowerOff(1));
    run(world, SECOND);
    let at = world.now;
    world.apply(Fault::PowerOn(1));
    for (place, frame) in (0..60 * SECOND / pace).zip(frames.iter().cycle()) {
        world.inject(at + place * pace, 1, 0, frame);
    }
    run(world, 30 * SECOND);
    let alive = |event: &Event| matches!(event, Event::NodeAlive(_));
    assert_eq!(event_time(world, 1, at, alive), None);
    assert_ne!(world.status(1).unwrap().nodes[0].state, NodeState::Alive);
    when(world, 1, at, starting) - at
}

#[test]
fn a_recording_delays_a_start_by_its_own_length_at_most() {
    let (Setup { initial_dead: initial, dead, .. }, whole) = (Setup::default(), 10 * SECOND);
    // Three paces: the original one, just under `dead`, and one that ends within `initial_dead`.
    let sent = whole / recorded().1.len() as u64;
    for (pace, least, most) in
        [(sent, whole, whole), (dead - MS, initial, whole), (sent / 4, initial, initial)]
    {
        let (mut world, frames) = recorded();
        let took = replayed(&mut world, &frames, pace);
        let most = most * 98 / 96 + 2 * dead + 25 * MS;
        assert!((least..most).contains(&took), "one each {pace} µs: {took} µs");
    }
}

/// A new sender with another key may have the same address. A rate-limited announcement lets both
/// sides detect that immediately.
#[test]
fn the_owner_announces_its_address_to_strangers_that_appear() {
    let mut world = pair(Setup::default());
    world.capture = Some(Vec::new());
    run(&mut world, SECOND);
    let frames = world.capture.take().unwrap();
    let mut frame = frames.iter().find(|frame| frame.0 == 1).expect("node 1 sends").2.to_vec();
    // Corrupt the seal to simulate a different key.
    *frame.last_mut().unwrap() ^= 1;
    let before = world.announced(0);
    for (pause, announced) in [(0, 1), (SECOND, 1), (5 * SECOND, 1), (11 * SECOND, 2)] {
        run(&mut world, pause);
        for place in 0..20 {
            world.inject(world.now + place * MS, 0, 0, &frame);
        }
        run(&mut world, 30 * MS);
        assert_eq!(world.announced(0), before + announced, "{}", world.story());
    }
}

#[test]
fn a_flood_changes_nothing_but_counters() {
    let (mut world, frames) = recorded();
    let (events, at) = ([world.events(0).len(), world.events(1).len()], world.now);
    let mut random = Random::new(9);
    // Each node gets 20,000 replayed, corrupted, truncated or random frames in one second.
    for place in 0..20_000_u64 {
        let mut bytes = frames[random.index(frames.len())].to_vec();
        match random.below(4) {
            0 => {}
            1 => {
                let bit = random.index(bytes.len() * 8);
                bytes[bit / 8] ^= 1 << (bit % 8);
            }
            2 => bytes.truncate(random.index(bytes.len())),
            _ => bytes.iter_mut().for_each(|byte| *byte = random.bits() as u8),
        }
        for node in [0, 1] {
            world.inject(at + place * 50, node, random.index(2), &bytes);
        }
    }
    run(&mut world, 2 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    assert_eq!(events, [world.events(0).len(), world.events(1).len()], "{}", world.story());
    let counters = world.status(1).unwrap().counters;
    assert!(counters.unsealed > 5_000 && counters.malformed > 4_000, "{counters:?}");
    assert!(counters.stale > 4_000, "{counters:?}");
}

#[test]
fn a_flood_of_recordings_does_not_keep_a_newcomer_out() {
    let (mut world, mut frames) = recorded();
    // Record nine incarnations in total.
    for _ in 0..8 {
        world.apply(Fault::PowerOff(0));
        run(&mut world, 100 * MS);
        world.apply(Fault::PowerOn(0));
        world.capture = Some(Vec::new());
        run(&mut world, SECOND);
        let more = world.capture.take().unwrap();
        frames.extend(more.into_iter().filter(|frame| frame.0 == 0).map(|frame| frame.2));
    }
    world.apply(Fault::PowerOff(1));
    run(&mut world, SECOND);
    let at = world.now;
    world.apply(Fault::PowerOn(1));
    let mut random = Random::new(4);
    for place in 0..40_000 {
        world.inject(at + place * 50, 1, 0, &frames[random.index(frames.len())]);
    }
    run(&mut world, 2 * SECOND);
    assert_eq!(world.status(1).unwrap().nodes[0].state, NodeState::Alive, "{}", world.story());
}

#[test]
fn a_duplicate_name_is_reported() {
    // Frames in a node's name that it did not send mean that another machine is configured with
    // that name.
    let (mut world, frames) = recorded();
    world.apply(Fault::PowerOff(0));
    world.apply(Fault::PowerOn(0));
    run(&mut world, SECOND);
    let at = world.now;
    for (place, frame) in frames.iter().enumerate().take(200) {
        world.inject(at + place as u64 * MS, 0, 0, frame);
    }
    run(&mut world, SECOND);
    let clone = |event: &&(u64, Event)| event.0 >= at && matches!(event.1, Event::Namesake(_));
    let reported = world.events(0).iter().filter(clone).count();
    assert!((1..=9).contains(&reported), "told {reported} times: enough, and no flood of the log");
}

#[test]
fn looped_back_frames_do_not_hide_a_duplicate_name() {
    let (mut world, namesake) = recorded();
    world.apply(Fault::PowerOff(0));
    world.apply(Fault::PowerOn(0));
    world.capture = Some(Vec::new());
    run(&mut world, 10 * SECOND);
    // Linux loops broadcasts back to their sender.
    let own = world.capture.take().unwrap();
    for (place, frame) in own.iter().filter(|frame| frame.0 == 0).enumerate() {
        for copy in 0..20 {
            world.inject(world.now + place as u64 * MS + copy * 10, 0, 0, &frame.2);
        }
    }
    run(&mut world, SECOND);
    assert!(world.status(0).unwrap().counters.own > 5_000);
    for _ in 0..2 {
        let at = world.now;
        world.inject(at, 0, 0, &namesake[0]);
        run(&mut world, MS);
        assert!(event_time(&world, 0, at, |event| matches!(event, Event::Namesake(_))).is_some());
        // After a long pause, a duplicate is reported again.
        run(&mut world, 90 * SECOND);
    }
}
