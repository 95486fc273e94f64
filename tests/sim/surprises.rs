//! Regression tests from a review: healthy nodes fenced each other, took groups that they could not
//! serve, and gave groups to nodes that could not take them.
use crate::scene::{MS, SECOND, ask, cut, groups, node, run, told, when};
use latido_core::io::{Command, Event, Refusal};
use latido_core::{Rule, StopFailure};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{ConfigSkew, Fault, Setup, SimFenceDevice, World};

/// All machines on, and whoever votes may.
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

/// No device switches anything.
fn break_devices(world: &mut World) {
    for target in [0, 1] {
        world.apply(Fault::Device(
            target,
            SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD },
        ));
    }
}

fn part(world: &mut World, one: usize, other: usize, parted: bool) {
    cut(world, one, other, parted);
    cut(world, other, one, parted);
}

/// How often anybody has shot since then.
fn shots(world: &World, since: u64) -> usize {
    let shot = |(at, event): &&(u64, Event)| *at >= since && matches!(event, Event::Fencing(_));
    (0..world.setup.nodes).map(|from| world.events(from).iter().filter(shot).count()).sum()
}

fn restart(world: &mut World, machine: usize) {
    world.apply(Fault::Kill(machine));
    run(world, 20 * MS);
    world.apply(Fault::Revive(machine));
    run(world, SECOND);
}

#[test]
fn who_was_restarted_while_its_peer_was_stopped_is_not_shot_when_that_one_starts() {
    let mut world = started(fencing());
    assert_eq!(ask(&mut world, 1, Command::Shutdown), Ok(()));
    run(&mut world, SECOND);
    // Two reloads: the peer knows neither of the new incarnations, nor their predecessor.
    restart(&mut world, 0);
    restart(&mut world, 0);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    let since = world.now;
    world.apply(Fault::Revive(1));
    run(&mut world, 10 * SECOND);
    assert_eq!((shots(&world, since), world.serving(0)), (0, vec![0]), "{}", world.story());
}

#[test]
fn two_that_have_both_been_away_share_the_groups_and_shoot_nobody() {
    both_return(fencing());
    // Only the digests differ, as with another interface name in one file.
    both_return(Setup { files: ConfigSkew { faster: 1, ..ConfigSkew::default() }, ..fencing() });
    both_return(Setup { files: ConfigSkew { more: true, ..ConfigSkew::default() }, ..fencing() });
}

fn both_return(setup: Setup) {
    // Without a device that works it would be dark for good.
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
    assert_eq!((shots(&world, since), world.serving(0).len()), (0, 1), "{}", world.story());
}

#[test]
fn who_was_stopped_in_order_is_not_shot_by_one_that_was_stopped_after_it() {
    let mut world = started(fencing());
    for machine in [1, 0] {
        assert_eq!(ask(&mut world, machine, Command::Shutdown), Ok(()));
        run(&mut world, 30 * MS);
    }
    run(&mut world, SECOND);
    let since = world.now;
    world.apply(Fault::Revive(0));
    run(&mut world, 30 * SECOND);
    assert_eq!((shots(&world, since), world.serving(0)), (0, vec![]), "{}", world.story());
}

#[test]
fn a_node_that_was_said_to_be_off_is_not_shot_when_it_is_heard_again() {
    let mut world = started(fencing());
    world.apply(Fault::Device(
        1,
        SimFenceDevice { strikes: false, lies: true, ..SimFenceDevice::GOOD },
    ));
    world.apply(Fault::Device(0, SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD }));
    part(&mut world, 0, 1, true);
    run(&mut world, SECOND);
    // Mended like the links: what it switches off now is a healthy node.
    world.apply(Fault::Device(1, SimFenceDevice::GOOD));
    let since = world.now;
    part(&mut world, 0, 1, false);
    run(&mut world, 10 * SECOND);
    let shot = |event: &Event| *event == Event::Fencing(node(1));
    assert_eq!(told(&world, 0, since, shot), None, "{}", world.story());
}

#[test]
fn who_came_up_and_cannot_hear_the_owner_is_left_alone() {
    let mut world = started(Setup { fence_delay: 500 * MS, ..fencing() });
    world.apply(Fault::Device(1, SimFenceDevice { dark: 2 * SECOND, ..SimFenceDevice::GOOD }));
    let since = world.now;
    cut(&mut world, 0, 1, true);
    run(&mut world, 60 * SECOND);
    assert_eq!((shots(&world, since), world.serving(0)), (1, vec![0]), "{}", world.story());
    // Mended, it is a second node again.
    cut(&mut world, 0, 1, false);
    run(&mut world, 5 * SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!((shots(&world, since), world.serving(0)), (1, vec![1]), "{}", world.story());
}

#[test]
fn nobody_can_vouch_for_a_node_that_is_heard() {
    let mut world = started(fencing());
    break_devices(&mut world);
    // What node 1 sends does not arrive: to its next incarnation node 0 has proven nothing.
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
fn a_witness_that_has_just_started_condemns_nobody() {
    let mut world = started(relays());
    part(&mut world, 0, 1, true);
    run(&mut world, 5 * SECOND);
    let since = world.now;
    world.apply(Fault::PowerOff(2));
    run(&mut world, 50 * MS);
    world.apply(Fault::PowerOn(2));
    run(&mut world, 60 * SECOND);
    // Each may wait for the other's power; one of them shoots, once.
    assert!(shots(&world, since) <= 1, "{}", world.story());
    let served = |group: usize| world.serving(group).len();
    assert_eq!((served(0), served(1)), (1, 1), "{}", world.story());
}

#[test]
fn what_was_said_before_a_pause_starts_nothing_beside_a_node_that_hangs() {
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
        // It hangs before it has switched off the one that stands still.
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
    // With its vote the other one can serve until it is ready.
    assert_eq!((world.serving(0), world.moves - moves), (vec![0], 2), "{}", world.story());
    let ready = when(&world, 0, since, |event| *event == Event::Ready);
    assert!(when(&world, 1, since, |event| matches!(event, Event::Stopping(..))) > ready);
}

#[test]
fn a_group_is_not_given_to_a_node_without_a_majority() {
    let setup = Setup { failback: true, failback_delay: 5 * SECOND, ..majority(5) };
    let mut world = started(setup);
    for other in 2..5 {
        part(&mut world, 0, other, true);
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
fn who_cannot_start_a_group_does_not_get_it_again_while_another_serves() {
    let mut world = World::new(Setup { failback: true, ..Setup::default() });
    world.service(0, 0).start = ScriptBehaviour::Fails;
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, 60 * SECOND);
    let moves = world.moves;
    run(&mut world, 3600 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], moves), "{}", world.story());
    // If nobody else can, it tries.
    world.service(0, 0).start = ScriptBehaviour::Works;
    let since = world.now;
    world.apply(Fault::PowerOff(1));
    run(&mut world, 10 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    assert!(told(&world, 0, since, |event| matches!(event, Event::Starting(..))).is_some());
}
