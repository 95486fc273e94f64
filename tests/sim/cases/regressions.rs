//! Regression tests for needless fencing, and for moves to nodes that could not serve.
use crate::scene::{MS, SECOND, ask, cut, event_time, groups, node, run, when};
use latido_core::io::{Command, Event, Refusal};
use latido_core::{Rule, StopFailure};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{ConfigSkew, Fault, Setup, SimFenceDevice, World};

/// A cluster that has run long enough for all blackouts to end.
fn started(setup: Setup) -> World {
    let machines = setup.nodes + setup.witnesses;
    let mut world = World::new(setup);
    for machine in 0..machines {
        world.apply(Fault::PowerOn(machine));
    }
    run(&mut world, 15 * SECOND);
    world
}

fn fencing() -> Setup {
    Setup {
        rule: Rule::Fencing,
        stop_failure: StopFailure::Fence,
        fence_delay: 100 * MS,
        ..Setup::default()
    }
}

fn majority(nodes: usize) -> Setup {
    Setup { nodes, rule: Rule::Majority, drift: vec![0; nodes], ..Setup::default() }
}

fn break_devices(world: &mut World) {
    for target in [0, 1] {
        world.apply(Fault::Device(
            target,
            SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD },
        ));
    }
}

fn partition(world: &mut World, one: usize, other: usize, is_cut: bool) {
    cut(world, one, other, is_cut);
    cut(world, other, one, is_cut);
}

/// The number of fences by all nodes since `since`.
fn fence_count(world: &World, since: u64) -> usize {
    let is_fence = |(at, event): &&(u64, Event)| *at >= since && matches!(event, Event::Fencing(_));
    (0..world.setup.nodes).map(|from| world.events(from).iter().filter(is_fence).count()).sum()
}

fn restart(world: &mut World, machine: usize) {
    world.apply(Fault::Kill(machine));
    run(world, 20 * MS);
    world.apply(Fault::Revive(machine));
    run(world, SECOND);
}

#[test]
fn a_returning_node_does_not_fence_a_peer_that_restarted_meanwhile() {
    let mut world = started(fencing());
    assert_eq!(ask(&mut world, 1, Command::Shutdown), Ok(()));
    run(&mut world, SECOND);
    // Restart twice, so that the peer knows neither the current incarnation nor its predecessor.
    restart(&mut world, 0);
    restart(&mut world, 0);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    let since = world.now;
    world.apply(Fault::Revive(1));
    run(&mut world, 10 * SECOND);
    assert_eq!((fence_count(&world, since), world.serving(0)), (0, vec![0]), "{}", world.story());
}

#[test]
fn two_returning_nodes_serve_without_fencing() {
    both_return(fencing());
    // Only the digests differ, as with another interface name in one file.
    both_return(Setup { files: ConfigSkew { faster: 1, ..ConfigSkew::default() }, ..fencing() });
    both_return(Setup { files: ConfigSkew { more: true, ..ConfigSkew::default() }, ..fencing() });
}

fn both_return(setup: Setup) {
    // With broken devices, a node that waited for a fence would never serve.
    let mut world = started(setup);
    break_devices(&mut world);
    for machine in [1, 0, 0] {
        assert_eq!(ask(&mut world, machine, Command::Shutdown), Ok(()));
        run(&mut world, SECOND);
        if machine == 0 {
            world.apply(Fault::Revive(0));
            run(&mut world, 2 * SECOND);
        }
    }
    let since = world.now;
    world.apply(Fault::Revive(1));
    run(&mut world, 10 * SECOND);
    assert_eq!((fence_count(&world, since), world.serving(0).len()), (0, 1), "{}", world.story());
}

#[test]
fn a_returning_node_does_not_fence_a_peer_that_shut_down_first() {
    let mut world = started(fencing());
    for machine in [1, 0] {
        assert_eq!(ask(&mut world, machine, Command::Shutdown), Ok(()));
        run(&mut world, 30 * MS);
    }
    run(&mut world, SECOND);
    let since = world.now;
    world.apply(Fault::Revive(0));
    run(&mut world, 30 * SECOND);
    assert_eq!((fence_count(&world, since), world.serving(0)), (0, vec![]), "{}", world.story());
}

#[test]
fn a_node_falsely_reported_off_is_not_fenced_when_it_rejoins() {
    let mut world = started(fencing());
    world.apply(Fault::Device(
        1,
        SimFenceDevice { strikes: false, lies: true, ..SimFenceDevice::GOOD },
    ));
    world.apply(Fault::Device(0, SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD }));
    partition(&mut world, 0, 1, true);
    run(&mut world, SECOND);
    // Repair the device too, so that a fence would now hit a healthy node.
    world.apply(Fault::Device(1, SimFenceDevice::GOOD));
    let since = world.now;
    partition(&mut world, 0, 1, false);
    run(&mut world, 10 * SECOND);
    let is_fence = |event: &Event| *event == Event::Fencing(node(1));
    assert_eq!(event_time(&world, 0, since, is_fence), None, "{}", world.story());
}

#[test]
fn a_deaf_standby_is_fenced_only_once() {
    let mut world = started(Setup { fence_delay: 500 * MS, ..fencing() });
    world.apply(Fault::Device(1, SimFenceDevice { dark: 2 * SECOND, ..SimFenceDevice::GOOD }));
    let since = world.now;
    cut(&mut world, 0, 1, true);
    run(&mut world, 60 * SECOND);
    assert_eq!((fence_count(&world, since), world.serving(0)), (1, vec![0]), "{}", world.story());
    // After the repair, the node can take groups again.
    cut(&mut world, 0, 1, false);
    run(&mut world, 5 * SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!((fence_count(&world, since), world.serving(0)), (1, vec![1]), "{}", world.story());
}

#[test]
fn confirm_dead_is_refused_for_a_node_that_is_heard() {
    let mut world = started(fencing());
    break_devices(&mut world);
    // Node 0 cannot echo node 1's new incarnation, so it remains unproven to node 1.
    cut(&mut world, 1, 0, true);
    restart(&mut world, 1);
    run(&mut world, 5 * SECOND);
    let refused = Err(Refusal::NodeIsThere(node(0)));
    assert_eq!(ask(&mut world, 1, Command::ConfirmDead(node(0))), refused, "{}", world.story());
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}

/// Two nodes that can switch each other off, a witness, and two groups.
fn relays() -> Setup {
    Setup { witnesses: 1, groups: 2, drift: vec![0; 3], relays: true, ..majority(2) }
}

#[test]
fn a_witness_restart_causes_no_mutual_fencing() {
    let mut world = started(relays());
    partition(&mut world, 0, 1, true);
    run(&mut world, 5 * SECOND);
    let since = world.now;
    world.apply(Fault::PowerOff(2));
    run(&mut world, 50 * MS);
    world.apply(Fault::PowerOn(2));
    run(&mut world, 60 * SECOND);
    // Both may want to fence the other, but at most one does.
    assert!(fence_count(&world, since) <= 1, "{}", world.story());
    let served = |group: usize| world.serving(group).len();
    assert_eq!((served(0), served(1)), (1, 1), "{}", world.story());
}

#[test]
fn frames_from_before_a_freeze_cause_no_second_owner() {
    let mut hung = 0;
    for step in 0..200 {
        let mut world = started(Setup { seed: 7, groups: 1, ..relays() });
        assert_eq!(world.serving(0), [0]);
        world.command_sent(0, Command::HandOver(groups(&[0])));
        run(&mut world, step * 20);
        world.apply(Fault::Freeze(0));
        run(&mut world, 100 * MS);
        if world.serving(0) != [1] {
            continue;
        }
        // The new owner freezes before it has fenced the old one.
        hung += 1;
        world.apply(Fault::Freeze(1));
        let lease = world.setup.lease();
        run(&mut world, 2 * lease);
        world.apply(Fault::Thaw(0));
        run(&mut world, 100 * MS);
    }
    assert!(hung > 0, "the other one never took it while this one stood still");
}

#[test]
fn a_group_waits_for_its_preferred_node_until_that_one_is_ready() {
    let mut world = started(Setup {
        failback: true,
        initial_dead: 30 * SECOND,
        failback_delay: 5 * SECOND,
        ..majority(3)
    });
    run(&mut world, 20 * SECOND);
    world.apply(Fault::PowerOff(2));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::Shutdown), Ok(()));
    run(&mut world, 5 * SECOND);
    let (since, moves) = (world.now, world.moves);
    world.apply(Fault::Revive(0));
    run(&mut world, 60 * SECOND);
    // Node 0's vote lets node 1 serve until node 0 is ready.
    assert_eq!((world.serving(0), world.moves - moves), (vec![0], 2), "{}", world.story());
    let ready = when(&world, 0, since, |event| *event == Event::Ready);
    assert!(when(&world, 1, since, |event| matches!(event, Event::Stopping(..))) > ready);
}

#[test]
fn a_group_is_not_given_to_a_node_without_a_majority() {
    let setup = Setup { failback: true, failback_delay: 5 * SECOND, ..majority(5) };
    let mut world = started(setup);
    for other in 2..5 {
        partition(&mut world, 0, other, true);
    }
    run(&mut world, 10 * SECOND);
    let (owner, moves) = (world.serving(0), world.moves);
    run(&mut world, 60 * SECOND);
    assert_eq!((world.serving(0), world.moves), (owner, moves), "{}", world.story());
    assert_eq!(world.serving(0).len(), 1);
}

#[test]
fn a_group_is_not_given_away_while_a_third_node_blocks_it() {
    let mut world = started(majority(3));
    world.apply(Fault::Stops(0, 0, ScriptBehaviour::Fails));
    world.apply(Fault::Kill(0));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0).len(), 1, "{}", world.story());
    let owner = world.serving(0)[0];
    world.apply(Fault::Revive(0));
    run(&mut world, 5 * SECOND);
    let refused = ask(&mut world, owner, Command::Standby);
    assert!(matches!(refused, Err(Refusal::NobodyToTake(_))), "{refused:?}");
    run(&mut world, 60 * SECOND);
    assert_eq!(world.serving(0), [owner], "{}", world.story());
}

#[test]
fn a_failed_start_is_not_retried_while_another_node_serves() {
    let mut world = World::new(Setup { failback: true, ..Setup::default() });
    world.service(0, 0).start = ScriptBehaviour::Fails;
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, 60 * SECOND);
    let moves = world.moves;
    run(&mut world, 3600 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], moves), "{}", world.story());
    // It retries once no other node is left.
    world.service(0, 0).start = ScriptBehaviour::Works;
    let since = world.now;
    world.apply(Fault::PowerOff(1));
    run(&mut world, 10 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    assert!(event_time(&world, 0, since, |event| matches!(event, Event::Starting(..))).is_some());
}
