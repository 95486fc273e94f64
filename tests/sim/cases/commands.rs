//! Operator commands, and their refusals.
use crate::scene::*;
use latido_core::Settings;
use latido_core::io::{Command, Event, NodeState, Refusal};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::{ConfigSkew, Fault, Setup, World};

#[test]
fn standby_hands_over_and_takes_only_when_alone() {
    let mut world = pair(Setup { failback: true, ..Setup::default() });
    let at = world.now;
    assert_eq!(ask(&mut world, 0, Command::Standby), Ok(()));
    run(&mut world, 10 * SECOND);
    assert!(when(&world, 1, at, starting) - at < 4 * MS);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2), "no failback to a standby");
    assert!(world.status(1).unwrap().nodes[0].standby);
    world.apply(Fault::PowerOff(1));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "better than nobody");
    world.apply(Fault::PowerOn(1));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [1], "a standby gives it back as soon as it can");
    assert_eq!(ask(&mut world, 0, Command::Failback(groups(&[0]))), Ok(()));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [0]);
}

#[test]
fn takeover_is_pinned_until_a_failback() {
    let mut world = pair(Setup { failback: true, ..Setup::default() });
    let at = world.now;
    assert_eq!(ask(&mut world, 1, Command::Takeover(groups(&[0]))), Ok(()));
    run(&mut world, 60 * SECOND);
    assert!(when(&world, 1, at, starting) - at < 4 * MS);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2), "pinned");
    assert!(world.status(0).unwrap().groups[0].pinned);
    let at = world.now;
    assert_eq!(ask(&mut world, 1, Command::Failback(groups(&[0]))), Ok(()));
    run(&mut world, SECOND);
    assert!(when(&world, 0, at, starting) - at < 4 * MS);
    assert_eq!(world.serving(0), [0]);
}

#[test]
fn a_switchover_lasts_until_a_failback() {
    let mut world = pair(Setup { failback: true, groups: 2, ..Setup::default() });
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    run(&mut world, 30 * SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![1], vec![1]));
    assert_eq!(ask(&mut world, 0, Command::Failback(groups(&[0]))), Ok(()));
    run(&mut world, 2 * SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![0], vec![1]));
}

#[test]
fn a_standby_waits_for_a_node_that_has_just_started() {
    let mut world = pair(Setup::default());
    world.apply(Fault::PowerOff(1));
    run(&mut world, 5 * SECOND);
    world.apply(Fault::PowerOn(1));
    // Send the command as soon as the peer is alive, long before it is ready.
    while world.status(0).unwrap().nodes[1].state != NodeState::Alive {
        run(&mut world, MS / 10);
    }
    assert_eq!(ask(&mut world, 0, Command::Standby), Ok(()));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
}

#[test]
fn refusals_change_nothing() {
    let mut world = World::new(Setup::default());
    let first = Setup::group(0);
    world.apply(Fault::PowerOn(0));
    run(&mut world, 100 * MS);
    assert_eq!(ask(&mut world, 0, Command::Standby), Err(Refusal::Starting));
    run(&mut world, 4 * SECOND);
    let set = groups(&[0]);
    assert_eq!(ask(&mut world, 0, Command::Standby), Err(Refusal::NobodyToTake(first)));
    assert_eq!(ask(&mut world, 0, Command::HandOver(set)), Err(Refusal::NobodyToTake(first)));
    world.apply(Fault::PowerOn(1));
    run(&mut world, SECOND);
    world.apply(Fault::Able(1, 0, false));
    run(&mut world, MS);
    assert_eq!(ask(&mut world, 1, Command::Takeover(set)), Err(Refusal::NotAble(first)));
    assert_eq!(ask(&mut world, 0, Command::Standby), Err(Refusal::NobodyToTake(first)));
    world.apply(Fault::Able(1, 0, true));
    run(&mut world, MS);
    assert_eq!(ask(&mut world, 1, Command::Takeover(set)), Ok(()));
    run(&mut world, SECOND);
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 1, Command::Failback(set)), Err(Refusal::PreferredAway(first)));
    world.apply(Fault::PowerOn(0));
    run(&mut world, SECOND);
    world.service(1, 0).stop = ScriptBehaviour::Fails;
    assert_eq!(ask(&mut world, 1, Command::Failback(set)), Ok(()));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::Takeover(set)), Err(Refusal::Blocked(first)));
    assert_eq!(ask(&mut world, 1, Command::HandOver(set)), Err(Refusal::Blocked(first)));
    assert_eq!(ask(&mut world, 0, Command::Shutdown), Ok(()));
    assert_eq!(ask(&mut world, 0, Command::Standby), Err(Refusal::ShuttingDown));
}

/// A configuration with the same groups but another digest.
fn changed(world: &World, node: usize) -> latido_core::Config {
    let config = world.setup.config(node);
    let settings = Settings { digest: 8, ..Settings::clone(&config) };
    latido_core::Config::new(settings).unwrap().with_outline(config.outline().clone())
}

#[test]
fn groups_that_are_the_same_in_both_files_move_whatever_else_differs() {
    let mut world = pair(Setup { groups: 2, ..Setup::default() });
    let config = changed(&world, 1);
    world.reconfigure(1, config);
    world.apply(Fault::Kill(1));
    run(&mut world, 10 * MS);
    world.apply(Fault::Revive(1));
    run(&mut world, 10 * SECOND);
    for node in [0, 1] {
        let differs = |event: &Event| matches!(event, Event::ConfigurationDiffers(_));
        assert_eq!(event_time(&world, node, SECOND, differs), None, "nobody has to care");
    }
    assert_eq!((world.serving(0), world.serving(1)), (vec![0], vec![1]), "nothing moves by it");
    assert_eq!(world.moves, 2);
    let at = world.now;
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1], "it could not serve any more");
    assert!(when(&world, 1, at, starting) - at < 5 * MS);
    world.apply(Fault::PowerOff(1));
    world.apply(Fault::Able(0, 0, true));
    run(&mut world, SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![0], vec![0]));
}

#[test]
fn a_switchover_works_between_different_configurations() {
    let mut world = pair(Setup { groups: 2, ..Setup::default() });
    let config = changed(&world, 1);
    world.reconfigure(1, config);
    world.apply(Fault::Kill(1));
    run(&mut world, 10 * MS);
    world.apply(Fault::Revive(1));
    run(&mut world, 2 * SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![1], vec![1]));
    assert_eq!(ask(&mut world, 0, Command::Takeover(groups(&[1]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!((world.serving(0), world.serving(1)), (vec![1], vec![0]));
}

#[test]
fn a_group_that_the_other_node_does_not_know_stays() {
    let mut world = pair(Setup { groups: 2, ..Setup::default() });
    assert_eq!((world.serving(0), world.serving(1)), (vec![0], vec![1]));
    let files = ConfigSkew { renamed: true, ..ConfigSkew::default() };
    let config = Setup { files, ..world.setup.clone() }.config(1);
    world.reconfigure(1, config);
    world.apply(Fault::Kill(1));
    run(&mut world, 10 * MS);
    world.apply(Fault::Revive(1));
    run(&mut world, 10 * SECOND);
    assert!(world.serving(0).contains(&0), "what runs on the unchanged node goes on");
    assert_eq!(world.serving(1), [1], "what both know is the same group");
    let rival = |event: &Event| matches!(event, Event::Rival(..));
    assert_eq!(event_time(&world, 0, SECOND, rival), None);
    let group = latido_core::id::GroupId::new(0).unwrap();
    let refused = ask(&mut world, 0, Command::HandOver(groups(&[0])));
    assert_eq!(refused, Err(Refusal::NobodyToTake(group)));
    assert_eq!(ask(&mut world, 0, Command::Takeover(groups(&[1]))), Ok(()));
    run(&mut world, SECOND);
    assert_eq!(world.serving(1), [0]);
}

#[test]
fn a_group_that_was_stopped_by_hand_starts_on_its_preferred_node() {
    for node in [0, 1] {
        let mut world = pair(Setup { failback: true, ..Setup::default() });
        let set = groups(&[0]);
        assert_eq!(ask(&mut world, 0, Command::KeepStopped(set)), Ok(()));
        run(&mut world, 20 * SECOND);
        let moves = world.moves;
        assert_eq!(ask(&mut world, node, Command::Start(set)), Ok(()));
        run(&mut world, 20 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![0], moves + 1), "{}", world.story());
    }
}

#[test]
fn the_last_stop_or_start_command_wins_across_restarts() {
    let mut world = pair(Setup { groups: 2, ..Setup::default() });
    let set = groups(&[0]);
    // The command is given on the standby.
    assert_eq!(ask(&mut world, 1, Command::KeepStopped(set)), Ok(()));
    run(&mut world, SECOND);
    for node in [0, 1] {
        world.apply(Fault::Kill(node));
        run(&mut world, 10 * MS);
        world.apply(Fault::Revive(node));
        run(&mut world, 5 * SECOND);
        assert_eq!((world.serving(0), world.serving(1)), (vec![], vec![1]), "{}", world.story());
    }
    let refused = ask(&mut world, 0, Command::Takeover(set));
    assert_eq!(refused, Err(Refusal::StoppedByHand(Setup::group(0))));
    // The last command wins, however many the peer has missed.
    for count in 1..12 {
        world.apply(Fault::Kill(1));
        run(&mut world, SECOND);
        for index in 0..count {
            let start = index % 2 == 0;
            let command = if start { Command::Start(set) } else { Command::KeepStopped(set) };
            assert_eq!(ask(&mut world, 0, command), Ok(()));
            run(&mut world, 100 * MS);
        }
        world.apply(Fault::Revive(1));
        run(&mut world, 5 * SECOND);
        let serving = if count % 2 == 1 { vec![0] } else { vec![] };
        assert_eq!(world.serving(0), serving, "after {count} commands: {}", world.story());
        assert_eq!(ask(&mut world, 1, Command::KeepStopped(set)), Ok(()));
        run(&mut world, SECOND);
        assert!(world.serving(0).is_empty());
    }
}
