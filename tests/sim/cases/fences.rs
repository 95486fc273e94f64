//! Tests that a fenced node rejoins without disturbance under the `fencing` rule.
use crate::scene::{MS, SECOND, ask, cut, event_time, groups, node, pair, run};
use latido_core::io::{Command, Event, Proof};
use latido_core::{Rule, StopFailure};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{Fault, Setup, SimFenceDevice, World};

/// A pair whose fence devices cut the power for 20 ms, much less than `dead`.
fn fencing() -> World {
    let setup = Setup {
        rule: Rule::Fencing,
        stop_failure: StopFailure::Fence,
        fence_delay: 100 * MS,
        ..Setup::default()
    };
    pair(setup)
}

/// How often node 1 has fenced node 0.
fn fence_count(world: &World) -> usize {
    let is_fence = |(_, event): &&(u64, Event)| *event == Event::Fencing(node(0));
    world.events(1).iter().filter(is_fence).count()
}

/// Node 1 fences once and owns the group. Node 0 rejoins without competing for it.
fn assert_clean_takeover(mut world: World, since: u64) {
    run(&mut world, 3 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    let proven = |event: &Event| *event == Event::Proven(node(0), Proof::Fence);
    assert!(event_time(&world, 1, since, proven).is_some(), "{}", world.story());
    let back = |event: &Event| *event == Event::NodeAlive(node(1));
    assert!(event_time(&world, 0, since, back).is_some(), "{}", world.story());
    assert_eq!(fence_count(&world), 1, "{}", world.story());
    let rival = |event: &Event| matches!(event, Event::Rival(..));
    assert_eq!(event_time(&world, 1, since, rival), None, "what is off owns nothing");
}

#[test]
fn a_node_whose_power_fails_is_fenced_once_and_returns() {
    let mut world = fencing();
    let since = world.now;
    world.apply(Fault::PowerOff(0));
    assert_clean_takeover(world, since);
}

#[test]
fn a_node_that_cannot_stop_a_group_is_fenced_once_and_returns() {
    // The node reboots within `dead`. Its earlier failed stop must not get it fenced again.
    let mut world = fencing();
    let since = world.now;
    world.apply(Fault::Stops(0, 0, ScriptBehaviour::Fails));
    world.apply(Fault::Command(0, Command::Standby));
    assert_clean_takeover(world, since);
}

/// A clone of node 0.
const CLONE: usize = 2;

/// A pair under `fencing`, and a clone of node 0 that is still off.
fn with_clone(owner: usize) -> World {
    let setup = Setup {
        rule: Rule::Fencing,
        stop_failure: StopFailure::Fence,
        fence_delay: 100 * MS,
        clones: 1,
        drift: vec![0; 3],
        ..Setup::default()
    };
    let mut world = pair(setup);
    if owner == 1 {
        assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
        run(&mut world, SECOND);
    }
    assert_eq!(world.serving(0), [owner], "{}", world.story());
    world
}

#[test]
fn a_clone_causes_no_fencing() {
    for owner in [0, 1] {
        let mut world = with_clone(owner);
        let at = world.now;
        world.apply(Fault::PowerOn(CLONE));
        run(&mut world, 30 * SECOND);
        let duplicate = |event: &Event| *event == Event::Namesake(node(0));
        let reported_at = event_time(&world, 0, at, duplicate).expect("told at once");
        assert!(reported_at - at < SECOND, "after {} µs", reported_at - at);
        assert!(event_time(&world, 1, at, |event| *event == Event::Twins(node(0))).is_some());
        assert_eq!(world.serving(0), [owner], "{}", world.story());
        // Once the clone has gone, the original is accepted again.
        world.apply(Fault::PowerOff(CLONE));
        let gone = world.now;
        run(&mut world, 30 * SECOND);
        let back = |event: &Event| *event == Event::NodeAlive(node(0));
        assert!(event_time(&world, 1, gone, back).is_some(), "{}", world.story());
        assert_eq!((world.serving(0), world.moves), (vec![owner], 1 + owner as u64));
        for machine in 0..3 {
            let is_fence = |event: &Event| matches!(event, Event::Fencing(_));
            assert_eq!(event_time(&world, machine, at, is_fence), None, "{}", world.story());
        }
    }
}

#[test]
fn a_false_confirmation_disables_a_device_until_a_manual_fence() {
    let mut world = fencing();
    world.apply(Fault::Device(
        1,
        SimFenceDevice { strikes: false, lies: true, ..SimFenceDevice::GOOD },
    ));
    // Node 1 keeps running, and must not be able to fence back.
    world.apply(Fault::Device(0, SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD }));
    let (at, is_fence) = (world.now, |event: &Event| *event == Event::Fencing(node(1)));
    let partition = |world: &mut World, is_cut: bool| {
        for (from, to) in [(0, 1), (1, 0)] {
            cut(world, from, to, is_cut);
        }
    };
    partition(&mut world, true);
    run(&mut world, SECOND);
    let proven = |event: &Event| *event == Event::Proven(node(1), Proof::Fence);
    assert!(event_time(&world, 0, at, proven).is_some());
    partition(&mut world, false);
    run(&mut world, SECOND);
    let refuted = |event: &Event| *event == Event::Refuted(node(1), Proof::Fence);
    assert!(event_time(&world, 0, at, refuted).is_some(), "{}", world.story());
    assert!(world.status(0).expect("it runs").nodes[1].lied);
    // The device is not used again, because it may be wired to another machine.
    let again = world.now;
    partition(&mut world, true);
    run(&mut world, 10 * SECOND);
    assert_eq!(event_time(&world, 0, again, is_fence), None);
    // The administrator repairs it, and proves that with a manual fence.
    world.apply(Fault::Device(1, SimFenceDevice::GOOD));
    assert_eq!(ask(&mut world, 0, Command::Fence(node(1))), Ok(()));
    run(&mut world, SECOND);
    assert!(event_time(&world, 0, again, proven).is_some(), "{}", world.story());
    assert!(!world.status(0).expect("it runs").nodes[1].lied);
}

#[test]
fn a_proof_does_not_survive_a_shutdown() {
    let mut world = fencing();
    // Node 1 gets a proof that node 0 is off, and then shuts down.
    world.apply(Fault::Device(
        0,
        SimFenceDevice { strikes: false, knows: false, ..SimFenceDevice::GOOD },
    ));
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    world.apply(Fault::ConfirmDead(1, 0));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    assert_eq!(ask(&mut world, 1, Command::Shutdown), Ok(()));
    run(&mut world, SECOND);
    // Node 0 returns alone, and takes over after `confirm-dead`.
    world.apply(Fault::PowerOn(0));
    run(&mut world, SECOND);
    world.apply(Fault::ConfirmDead(0, 1));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    for (from, to) in [(0, 1), (1, 0)] {
        cut(&mut world, from, to, true);
    }
    run(&mut world, SECOND);
    // Node 1 starts during a partition, and must not rely on its old proof.
    world.apply(Fault::Revive(1));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0).len(), 1, "{}", world.story());
}
