//! Blame: the router as a control on a LAN, and turns where every node fails a check.
use crate::scene::*;
use latido_core::group_input::{GroupInput, LanReach};
use latido_core::id::LinkSet;
use latido_core::io::Command;
use latido_core::time::Duration;
use latido_core::tracking::Tracking;
use latido_sim::{Fault, World};

fn report(world: &mut World, inputs: [GroupInput; 2]) {
    (0..2).for_each(|node| world.apply(Fault::Group(node, 0, inputs[node])));
}

#[test]
fn an_owner_gives_way_only_if_its_peer_alone_reaches_the_router() {
    use LanReach::{No, NoRouter, Yes};
    // The answers for the owner and the standby; then who serves, and whether checks are void.
    let cases = [
        ([No, Yes], 1, false),
        ([Yes, No], 0, true),
        ([Yes, Yes], 0, true),
        ([No, No], 0, false),
        ([No, NoRouter], 0, false),
    ];
    for (answers, owner, is_apart) in cases {
        let mut world = all_on(with_health(2));
        report(&mut world, [GroupInput::LanLinks(LinkSet(1)); 2]);
        for (from, to) in [(0, 1), (1, 0)] {
            world.apply(Fault::Cut { link: 0, from, to, cut: true });
        }
        run(&mut world, 2 * SECOND);
        report(&mut world, answers.map(GroupInput::Lan));
        run(&mut world, 2 * SECOND);
        assert_eq!(world.serving(0), [0], "not at once: {answers:?}");
        run(&mut world, 3 * SECOND);
        let health = world.status(1).unwrap().groups[0].health;
        assert_eq!((world.serving(0), health.is_apart), (vec![owner], is_apart), "{answers:?}");
    }
}

#[test]
fn each_node_gets_one_turn_when_a_tracked_check_fails_everywhere() {
    let mut world = all_on(with_health(2));
    report(&mut world, [GroupInput::TurnLength(Duration::from_millis(10_000)); 2]);
    for node in [1, 0] {
        world.apply(Fault::Tracked(node, 0, Tracking::Failing));
        run(&mut world, SECOND);
    }
    for (seconds, owner) in [(5, 0), (10, 1), (120, 1)] {
        run(&mut world, seconds * SECOND);
        assert_eq!(world.serving(0), [owner], "{}", world.story());
    }
    // A node that passes does not wait for its turn.
    world.apply(Fault::Tracked(0, 0, Tracking::Passing));
    run(&mut world, 2 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}

#[test]
fn a_planned_move_waits_for_a_node_that_is_still_stopping_things() {
    let mut world = all_on(with_health(2));
    world.apply(Fault::Group(1, 0, GroupInput::Busy(true)));
    run(&mut world, SECOND);
    assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
    run(&mut world, 3 * SECOND);
    assert_eq!(world.serving(0), [0]);
    world.apply(Fault::Group(1, 0, GroupInput::Busy(false)));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
}
