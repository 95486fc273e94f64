//! Switchover orders, and the lasting preferences (wishes) that they leave.
use crate::scene::*;
use latido_core::handicap::Handicap;
use latido_core::io::{Command, Phase, Refusal};
use latido_core::ranking::WhyNot;
use latido_core::tracking::Tracking;
use latido_core::{Rule, Wishes};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{Fault, Setup, World};

fn setup() -> Setup {
    Setup { failback: true, settle: Some(500 * MS), ..with_health(2) }
}

/// A pair whose group was moved from its preferred node 0 to node 1.
fn switched() -> World {
    let mut world = all_on(setup());
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    stays_on(&mut world, 1);
    world
}

#[track_caller]
fn stays_on(world: &mut World, node: usize) {
    run(world, 3 * SECOND);
    let moves = world.moves;
    run(world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![node], moves), "{}", world.story());
}

/// Why the group is not on `node`, as both nodes see it.
fn why_not(world: &World, node: usize) -> [Option<WhyNot>; 2] {
    [0, 1].map(|viewer| world.status(viewer).unwrap().groups[0].health.nodes[node].why_not)
}

#[test]
fn a_switchover_does_not_disarm_a_failover() {
    for fault in [
        Fault::References(1, 0),
        Fault::Suits(1, 0, false),
        Fault::Warning(1, true),
        Fault::Tracked(1, 0, Tracking::Failing),
    ] {
        let mut world = switched();
        assert_eq!(why_not(&world, 0), [Some(WhyNot::Handicap(Handicap::NotWished)); 2]);
        world.apply(fault);
        stays_on(&mut world, 0);
    }
}

#[test]
fn a_switchover_goes_back_and_a_failback_works_on_either_node() {
    let set = groups(&[0]);
    for (node, command) in
        [(1, Command::HandOver(set)), (0, Command::Failback(set)), (1, Command::Failback(set))]
    {
        let mut world = switched();
        assert_eq!(ask(&mut world, node, command), Ok(()));
        stays_on(&mut world, 0);
    }
}

#[test]
fn a_wish_survives_reloads_and_the_reboot_of_either_node() {
    let mut world = switched();
    for node in [0, 1] {
        world.apply(Fault::Configure(node, 0));
        stays_on(&mut world, 1);
        world.apply(Fault::PowerOff(node));
        run(&mut world, SECOND);
        world.apply(Fault::PowerOn(node));
        stays_on(&mut world, 1);
    }
}

#[test]
fn a_failback_reaches_a_node_that_was_away() {
    let mut world = switched();
    assert_eq!(ask(&mut world, 1, Command::Shutdown), Ok(()));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::Failback(groups(&[0]))), Ok(()));
    run(&mut world, 10 * SECOND);
    world.apply(Fault::Revive(1));
    stays_on(&mut world, 0);
}

#[test]
fn a_switchover_tolerates_a_warning_only_while_that_lasts() {
    let mut world = all_on(setup());
    world.apply(Fault::Warning(1, true));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    stays_on(&mut world, 1);
    world.apply(Fault::Warning(1, false));
    stays_on(&mut world, 1);
    world.apply(Fault::Warning(1, true));
    stays_on(&mut world, 0);
}

#[test]
fn an_order_that_was_refused_cancelled_or_failed_does_not_act_later() {
    let (set, first) = (groups(&[0]), Setup::group(0));
    let mut world = all_on(Setup { failure_timeout: 2 * SECOND, ..setup() });
    world.apply(Fault::Tracked(1, 0, Tracking::Failing));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(set)), Err(Refusal::NobodyToTake(first)));
    assert_eq!(ask(&mut world, 1, Command::Takeover(set)), Err(Refusal::NotAble(first)));
    world.apply(Fault::Tracked(1, 0, Tracking::Pending));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(set)), Ok(()));
    assert_eq!(ask(&mut world, 0, Command::CallOff(set)), Ok(()));
    world.apply(Fault::Tracked(1, 0, Tracking::Passing));
    stays_on(&mut world, 0);
    assert_eq!(world.moves, 1);

    world.apply(Fault::Mute(1, 0, true));
    assert_eq!(ask(&mut world, 0, Command::HandOver(set)), Ok(()));
    run(&mut world, 60 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 3), "{}", world.story());
}

#[test]
fn a_failure_survives_a_reload_and_a_restart() {
    let mut world = all_on(setup());
    world.apply(Fault::Starts(0, 0, ScriptBehaviour::Fails));
    world.apply(Fault::Mute(0, 0, true));
    run(&mut world, SECOND);
    world.apply(Fault::Configure(0, 0));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::Shutdown), Ok(()));
    run(&mut world, SECOND);
    world.apply(Fault::Revive(0));
    run(&mut world, 3 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2), "{}", world.story());
    assert_eq!(why_not(&world, 0), [Some(WhyNot::Handicap(Handicap::Failed)); 2]);
}

#[test]
fn every_kind_of_flapping_is_damped() {
    let tracked = |result| Fault::Tracked(0, 0, result);
    for (bad, good) in [
        (tracked(Tracking::Failing), tracked(Tracking::Passing)),
        (Fault::Able(0, 0, false), Fault::Able(0, 0, true)),
        (Fault::Suits(0, 0, false), Fault::Suits(0, 0, true)),
        (Fault::References(0, 0), Fault::References(0, Setup::REFERENCES)),
    ] {
        for in_standby in [false, true] {
            let mut world = all_on(setup());
            if in_standby {
                assert_eq!(ask(&mut world, 1, Command::Standby), Ok(()));
            }
            for _ in 0..14 {
                world.apply(bad);
                run(&mut world, 2 * SECOND);
                world.apply(good);
                run(&mut world, 3 * SECOND);
            }
            assert_eq!(world.moves, 1 + 3, "{bad:?}: {}", world.story());
            assert_eq!(why_not(&world, 0), [Some(WhyNot::Handicap(Handicap::Flapping)); 2]);
            stays_on(&mut world, 0);
        }
    }
}

#[test]
fn a_node_that_fails_during_its_failback_is_damped() {
    let mut world = all_on(setup());
    world.apply(Fault::Able(0, 0, false));
    stays_on(&mut world, 1);
    world.apply(Fault::Able(0, 0, true));
    let has_begun = (0..50_000).any(|_| {
        run(&mut world, MS / 10);
        world.status(1).unwrap().groups[0].phase == Phase::Stopping
    });
    assert!(has_begun, "{}", world.story());
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, 2 * SECOND);
    world.apply(Fault::Able(0, 0, true));
    run(&mut world, 3 * SECOND);
    assert_eq!(why_not(&world, 0), [Some(WhyNot::Handicap(Handicap::Flapping)); 2]);
    stays_on(&mut world, 0);
}

#[test]
fn a_reinstalled_node_serves_with_the_witness_once_its_peer_is_confirmed_dead() {
    let mut world = World::new(Setup { witnesses: 1, rule: Rule::Majority, ..with_health(2) });
    world.reconfigure(1, world.setup.version(1, 0, false));
    (1..3).for_each(|machine| world.apply(Fault::PowerOn(machine)));
    run(&mut world, 15 * SECOND);
    assert!(world.serving(0).is_empty());
    assert_eq!(ask(&mut world, 1, Command::ConfirmDead(node(0))), Ok(()));
    stays_on(&mut world, 1);
    assert_eq!(ask(&mut world, 1, Command::ConfirmDead(node(0))), Err(Refusal::WordDoesNotCount));
}

#[test]
fn the_state_file_of_release_0_2_keeps_a_group_away() {
    // Not in standby; group 0 was given away by hand.
    let noted = Wishes::decode(&[0, 1, 0, 0, 0, 0, 0, 0, 1]).expect("a state file");
    let identity = latido_core::Identity {
        incarnation: latido_core::id::Incarnation(1),
        memory: None,
        held_until: Default::default(),
        periods: &[],
        seed: 1,
    };
    let mut cluster = latido_core::Cluster::new(setup().config(0), &identity, Default::default());
    cluster.recall_wishes(&noted);
    assert_eq!(cluster.status().groups[0].health.wish, Some(node(1)));
    let mut bytes = [0; 64];
    let len = cluster.wishes().encode(&mut bytes).expect("it fits");
    assert_eq!(bytes[..9], [0, 1, 0, 0, 0, 0, 0, 0, 1], "what that release reads of it");
    assert_eq!(Wishes::decode(&bytes[..len]), Some(cluster.wishes()));
}

#[test]
fn an_order_ends_the_wait_of_a_flapping_node() {
    let set = groups(&[0]);
    for (node, command) in
        [(0, Command::Failback(set)), (0, Command::Takeover(set)), (1, Command::HandOver(set))]
    {
        let mut world = all_on(setup());
        for (suits, seconds) in
            [(false, 1), (true, 3), (false, 1), (true, 6), (false, 1), (true, 1)]
        {
            world.apply(Fault::Suits(0, 0, suits));
            run(&mut world, seconds * SECOND);
        }
        assert_eq!(why_not(&world, 0), [Some(WhyNot::Handicap(Handicap::Flapping)); 2]);
        let moves = world.moves;
        assert_eq!(ask(&mut world, node, command), Ok(()));
        stays_on(&mut world, 0);
        assert_eq!(world.moves, moves + 1, "{command:?}");
    }
}

#[test]
fn a_failback_waits_for_a_bad_condition_to_end() {
    let mut world = switched();
    world.apply(Fault::Suits(0, 0, false));
    run(&mut world, SECOND);
    let failback = Command::Failback(groups(&[0]));
    assert_eq!(ask(&mut world, 1, failback), Err(Refusal::PreferredAway(Setup::group(0))));
    assert_eq!(ask(&mut world, 0, failback), Ok(()));
    stays_on(&mut world, 1);
    world.apply(Fault::Suits(0, 0, true));
    stays_on(&mut world, 0);
}

#[test]
fn a_fault_on_both_nodes_does_not_cancel_a_switchover() {
    let mut world = all_on(setup());
    for node in [1, 0] {
        world.apply(Fault::Tracked(node, 0, Tracking::Failing));
        run(&mut world, SECOND);
    }
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    stays_on(&mut world, 1);
}
