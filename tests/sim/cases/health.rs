//! The health of a group, as each node sees it.
use crate::scene::*;
use latido_core::health::HealthState::{Down, Failing, Serving, Stopped, Unknown};
use latido_core::health::{GroupHealth, HealthChange, HealthReason, HealthState};
use latido_core::id::NodeSet;
use latido_core::io::{Command, Event};
use latido_core::limits::FRAME_MAX;
use latido_core::wire::{Body, Header};
use latido_core::{Config, Rule, Settings};
use latido_sim::machine::ScriptBehaviour;
use latido_sim::world::SentFrame;
use latido_sim::{Fault, Setup, World};

type Verdict = (HealthState, Option<HealthReason>);

const SERVING: Verdict = (Serving, None);
const CHECK_FAILS: Verdict = (Failing, Some(HealthReason::Check(0)));
const CUT_OFF: Verdict = (Unknown, Some(HealthReason::CutOff));

fn health(world: &World, node: usize, group: usize) -> GroupHealth {
    world.status(node).expect("it runs").groups[group].health
}

#[track_caller]
fn assert_health(world: &World, node: usize, group: usize, verdict: Verdict) {
    let seen = health(world, node, group);
    assert_eq!((seen.state, seen.reason), verdict, "n{node} g{group}\n{}", world.story());
}

/// Asserts that all running nodes report `verdict` for group 0, beginning at about `since`.
#[track_caller]
fn assert_all_report(world: &World, verdict: Verdict, since: u64) {
    for node in (0..world.setup.nodes).filter(|node| world.status(*node).is_some()) {
        assert_health(world, node, 0, verdict);
        let (reported, lasts) = (health(world, node, 0).lasts.micros(), world.now - since);
        let near = reported.abs_diff(lasts) <= 2 * world.setup.interval;
        assert!(near, "n{node}: {reported} µs, not {lasts}\n{}", world.story());
    }
}

/// The lengths in µs of the outages whose end `node` has reported since `since`.
fn outages(world: &World, node: usize, since: u64) -> Vec<u64> {
    let length = |(at, event): &(u64, Event)| match event {
        Event::Health(_, HealthChange::Began(_, Some(lasted))) if *at >= since => {
            Some(lasted.micros())
        }
        _ => None,
    };
    world.events(node).iter().filter_map(length).collect()
}

/// Makes the service fail its checks on node 0, where maintenance keeps it.
fn fail_in_place(world: &mut World, group: usize) {
    world.apply(Fault::Maintain(0, true));
    world.apply(Fault::Mute(0, group, true));
}

#[test]
fn nodes_agree_on_state_reason_and_since() {
    for nodes in [2, 3] {
        let mut world = all_on(with_health(nodes));
        let began = world.now;
        fail_in_place(&mut world, 0);
        run(&mut world, 7 * SECOND);
        assert_all_report(&world, CHECK_FAILS, began);
        let ended = world.now;
        world.apply(Fault::Mute(0, 0, false));
        run(&mut world, 7 * SECOND);
        assert_all_report(&world, SERVING, ended);
        for node in 0..nodes {
            let reported = outages(&world, node, began);
            assert!(
                matches!(reported[..], [it] if it.abs_diff(7 * SECOND) < 5 * MS),
                "{reported:?}"
            );
        }
        let stopped = world.now;
        assert_eq!(ask(&mut world, 1, Command::KeepStopped(groups(&[0]))), Ok(()));
        run(&mut world, 7 * SECOND);
        assert_all_report(&world, (Stopped, Some(HealthReason::ByHand)), stopped);
    }
}

#[test]
fn a_node_that_missed_an_outage_learns_when_it_ended() {
    let mut world = all_on(with_health(2));
    world.apply(Fault::KillAll(1));
    fail_in_place(&mut world, 0);
    run(&mut world, 7 * SECOND);
    let ended = world.now;
    world.apply(Fault::Mute(0, 0, false));
    run(&mut world, 30 * SECOND);
    world.apply(Fault::Revive(1));
    run(&mut world, 7 * SECOND);
    assert_all_report(&world, SERVING, ended);
}

#[test]
fn a_node_that_boots_during_an_outage_learns_when_it_began() {
    for (nodes, starts) in [(2, true), (3, true), (2, false), (3, false)] {
        let mut world = all_on(with_health(nodes));
        let began = world.now;
        if starts {
            fail_in_place(&mut world, 0);
        } else {
            (0..nodes).for_each(|node| world.service(node, 0).start = ScriptBehaviour::Fails);
            world.apply(Fault::Command(0, Command::HandOver(groups(&[0]))));
        }
        run(&mut world, SECOND);
        world.apply(Fault::PowerOff(1));
        // Longer than any clock's initial value, so the outage predates the new clock's zero.
        run(&mut world, 100 * SECOND);
        world.apply(Fault::PowerOn(1));
        run(&mut world, 3 * SECOND);
        let verdict = if starts { CHECK_FAILS } else { (Down, Some(HealthReason::StartFailed)) };
        assert_all_report(&world, verdict, began);
    }
}

#[test]
fn a_node_that_boots_does_not_blame_its_own_shutdown_on_the_new_owner() {
    let mut world = all_on(with_health(2));
    let service = world.service(1, 0);
    (service.start_takes, service.limit) = (5 * SECOND, 10 * SECOND);
    world.apply(Fault::Command(0, Command::Shutdown));
    run(&mut world, 500 * MS);
    world.apply(Fault::PowerOff(0));
    world.apply(Fault::PowerOn(0));
    let booted = world.now;
    run(&mut world, SECOND);
    let outage = |(at, event): &(u64, Event)| match event {
        Event::Health(_, HealthChange::Outage(cause, _, owner)) if *at >= booted => {
            Some((*cause, *owner))
        }
        _ => None,
    };
    let first = world.events(0).iter().find_map(outage);
    assert_eq!(first, Some((HealthReason::Shutdown, None)), "{}", world.story());
}

#[test]
fn a_node_that_boots_learns_how_long_the_owner_has_had_the_group() {
    let mut world = all_on(with_health(2));
    world.apply(Fault::PowerOff(1));
    run(&mut world, 100 * SECOND);
    world.apply(Fault::PowerOn(1));
    run(&mut world, SECOND);
    assert_all_report(&world, SERVING, when(&world, 0, 0, starting));
}

#[test]
fn an_outage_lasts_while_the_owner_does_not_reach_its_clients() {
    let mut world = all_on(with_health(2));
    let began = world.now;
    for able in [false, true] {
        [1, 0].into_iter().for_each(|node| world.apply(Fault::Able(node, 0, able)));
        world.apply(Fault::Maintain(0, true));
        run(&mut world, 3 * SECOND);
    }
    for node in [0, 1] {
        let reported = outages(&world, node, began);
        assert!(matches!(reported[..], [it] if it.abs_diff(3 * SECOND) < 5 * MS), "{reported:?}");
    }
}

#[test]
fn health_is_unknown_without_a_majority() {
    let mut world = all_on(with_health(3));
    for is_cut in [true, false] {
        for other in [1, 2] {
            cut(&mut world, 0, other, is_cut);
            cut(&mut world, other, 0, is_cut);
        }
        run(&mut world, 3 * SECOND);
        assert_health(&world, 0, 0, if is_cut { CUT_OFF } else { SERVING });
        assert_health(&world, 1, 0, SERVING);
        assert_health(&world, 2, 0, SERVING);
    }
}

#[test]
fn an_outage_counts_from_a_power_cut_that_has_also_cost_the_majority() {
    let mut world = all_on(with_health(3));
    let began = world.now;
    [0, 2].into_iter().for_each(|node| world.apply(Fault::PowerOff(node)));
    run(&mut world, 40 * SECOND);
    assert_health(&world, 1, 0, CUT_OFF);
    world.apply(Fault::PowerOn(0));
    run(&mut world, 20 * SECOND);
    assert_health(&world, 1, 0, SERVING);
    let lasted = world.now - began - health(&world, 1, 0).lasts.micros();
    for node in [0, 1] {
        let reported = outages(&world, node, began);
        let is_right = matches!(reported[..], [it] if it.abs_diff(lasted) < SECOND);
        assert!(is_right, "n{node}: {reported:?}, not {lasted}\n{}", world.story());
    }
}

#[test]
fn health_is_unknown_without_a_carrier() {
    for (unplugged, other) in [(0, 1), (1, 0)] {
        let mut world = all_on(with_health(2));
        for up in [false, true] {
            (0..2).for_each(|link| world.apply(Fault::Carrier(unplugged, link, up)));
            world.apply(Fault::Able(unplugged, 0, up));
            run(&mut world, 3 * SECOND);
            assert_health(&world, unplugged, 0, if up { SERVING } else { CUT_OFF });
            assert_health(&world, other, 0, SERVING);
        }
    }
}

#[test]
fn health_is_unknown_without_peers_and_references() {
    let mut world = World::new(with_health(2));
    for node in [0, 1] {
        let settings = Settings { references: 1, ..(*world.setup.config(node)).clone() };
        world.reconfigure(node, Config::new(settings).expect("right in itself"));
        world.apply(Fault::PowerOn(node));
        world.reach(node, 1);
    }
    run(&mut world, 5 * SECOND);
    world.reach(1, 0);
    run(&mut world, SECOND);
    assert_health(&world, 1, 0, SERVING);
    cut(&mut world, 0, 1, true);
    cut(&mut world, 1, 0, true);
    run(&mut world, 3 * SECOND);
    assert_health(&world, 0, 0, SERVING);
    assert_health(&world, 1, 0, CUT_OFF);
}

#[test]
fn health_stays_known_when_the_peer_dies() {
    for setup in [with_health(2), Setup { rule: Rule::Fencing, ..with_health(2) }, with_health(3)] {
        let mut world = all_on(setup);
        let died = world.now;
        world.service(1, 0).limit = 10 * SECOND;
        world.service(1, 0).start_takes = 4 * SECOND;
        world.apply(Fault::PowerOff(0));
        run(&mut world, 3 * SECOND);
        assert_all_report(&world, (HealthState::Starting, Some(HealthReason::Starting)), died);
        run(&mut world, 4 * SECOND);
        assert_health(&world, 1, 0, SERVING);
        let dead = |event: &Event| {
            let Event::Health(_, HealthChange::Outage(cause, ..)) = event else { return false };
            *cause == HealthReason::OwnerDead(node(0))
        };
        when(&world, 1, died, dead);
        let unknown = |event: &Event| matches!(event, Event::Health(_, HealthChange::Unknown));
        assert_eq!(event_time(&world, 1, died, unknown), None);
    }
}

#[test]
fn more_groups_fail_than_a_frame_has_room_for() {
    for (groups, last_link_every) in [(5, 1), (8, 2), (12, 3), (16, 4)] {
        let mut world = World::new(Setup { groups, last_link_every, ..with_health(2) });
        // Leave only the slow link up.
        world.apply(Fault::Carrier(0, 0, false));
        world.apply(Fault::PowerOn(0));
        run(&mut world, 5 * SECOND);
        (0..groups).for_each(|group| fail_in_place(&mut world, group));
        world.apply(Fault::PowerOn(1));
        run(&mut world, 3 * SECOND);
        (0..groups).for_each(|group| assert_health(&world, 1, group, CHECK_FAILS));
        (0..groups).for_each(|group| world.apply(Fault::Mute(0, group, false)));
        run(&mut world, 200 * MS);
        (0..groups).for_each(|group| assert_health(&world, 1, group, SERVING));
    }
}

#[test]
fn a_peer_that_sends_no_health_is_judged_by_its_phase() {
    let mut world = all_on(Setup { health: NodeSet::first(1), ..with_health(2) });
    world.service(1, 0).limit = 10 * SECOND;
    world.service(1, 0).start_takes = 2 * SECOND;
    world.apply(Fault::Mute(0, 0, true));
    run(&mut world, SECOND);
    assert_health(&world, 0, 0, (HealthState::Starting, Some(HealthReason::Starting)));
    run(&mut world, 2 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
    assert_health(&world, 0, 0, SERVING);
}

#[test]
fn a_frame_grows_by_one_period_while_all_is_served() {
    let longest = |health: NodeSet| {
        let mut world = all_on(Setup { groups: 3, health, ..with_health(2) });
        assert_eq!(ask(&mut world, 0, Command::HandOver(groups(&[0]))), Ok(()));
        assert_eq!(ask(&mut world, 0, Command::KeepStopped(groups(&[2]))), Ok(()));
        run(&mut world, 10 * SECOND);
        world.capture = Some(Vec::new());
        run(&mut world, SECOND);
        let sections = |(node, _, frame): &SentFrame| {
            let header = Header::decode(frame).expect("a frame");
            let mut clear = [0; FRAME_MAX];
            let keys = &world.setup.config(*node).keys;
            let text = keys.open(&header, frame, &mut clear).expect("our key");
            Body::with_rest(text).expect("a body").1.len()
        };
        world.capture.iter().flatten().map(sections).max().expect("frames were sent")
    };
    // A section's header, and one entry.
    assert_eq!(longest(NodeSet::first(2)), longest(NodeSet::EMPTY) + 3 + 5);
}
