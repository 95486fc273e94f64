//! Power cuts, crashes, pauses, scripts that fail.
use crate::scene::*;
use latido_core::io::{Event, Phase, Reason, StopReason};
use latido_sim::machine::{RunState, ScriptBehaviour};
use latido_sim::{Fault, Setup};

#[test]
fn power_cut_is_taken_over_at_dead() {
    for seed in 0..40 {
        let mut world = pair(Setup { seed, ..Setup::default() });
        run(&mut world, seed * 1_313);
        let at = world.now;
        world.apply(Fault::PowerOff(0));
        run(&mut world, SECOND);
        let took = when(&world, 1, at, starting) - at;
        let (dead, interval) = (world.setup.dead, world.setup.interval);
        assert!((dead - interval..=dead + interval).contains(&took), "seed {seed}: {took} µs");
        assert!(event_time(&world, 1, at, claims(Reason::OwnerDead(node(0)))).is_some());
        assert_eq!(world.serving(0), [1]);
    }
}

#[test]
fn restarted_engine_adopts_and_nobody_notices() {
    let mut world = pair(Setup::default());
    let (before, at) = (term(&world, 0), world.now);
    world.apply(Fault::Kill(0));
    run(&mut world, 20 * MS);
    world.apply(Fault::Revive(0));
    run(&mut world, 5 * SECOND);
    assert!(event_time(&world, 0, at, |event| matches!(event, Event::Adopted(..))).is_some());
    assert_eq!(term(&world, 0), before);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    assert_eq!(event_time(&world, 0, at, |event| matches!(event, Event::Stopping(..))), None);
    assert!(event_time(&world, 1, at, |event| matches!(event, Event::NodeRestarted(_))).is_some());
    assert_eq!(event_time(&world, 1, at, |event| matches!(event, Event::NodeDead(..))), None);
}

#[test]
fn adoption_survives_restarts_during_the_probe() {
    let mut world = pair(Setup::default());
    let before = term(&world, 0);
    world.service(0, 0).probe_takes = 30 * MS;
    for _ in 0..3 {
        world.apply(Fault::Kill(0));
        run(&mut world, 10 * MS);
        world.apply(Fault::Revive(0));
        run(&mut world, 10 * MS);
    }
    run(&mut world, SECOND);
    assert_eq!((world.serving(0), world.moves, term(&world, 0)), (vec![0], 1, before));
}

/// This happens after a reload that changes the group's resources.
#[test]
fn a_partly_running_group_is_completed_in_place() {
    let mut world = pair(Setup::default());
    let before = term(&world, 0);
    for runs in [RunState::Some, RunState::Nothing] {
        world.apply(Fault::Kill(0));
        run(&mut world, 20 * MS);
        world.service(0, 0).runs = runs;
        let at = world.now;
        world.apply(Fault::Revive(0));
        run(&mut world, SECOND);
        assert_eq!(event_time(&world, 0, at, |event| matches!(event, Event::Stopping(..))), None);
        assert_eq!(event_time(&world, 1, at, |event| matches!(event, Event::Claim(..))), None);
        assert_eq!((world.serving(0), term(&world, 0)), (vec![0], before), "{}", world.story());
    }
}

#[test]
fn an_engine_that_stays_away_is_taken_over_and_adopts_nothing() {
    let mut world = pair(Setup::default());
    world.apply(Fault::Kill(0));
    run(&mut world, 400 * MS);
    let took = when(&world, 1, SECOND, starting) - SECOND;
    assert!(took <= world.setup.dead + world.setup.interval, "{took} µs");
    world.apply(Fault::Revive(0));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1]);
    assert_eq!(world.service(0, 0).runs, RunState::Nothing);
    assert_eq!(event_time(&world, 0, SECOND, |event| matches!(event, Event::Adopted(..))), None);
}

#[test]
fn an_owner_stops_immediately_after_a_long_freeze() {
    for seed in 0..40 {
        let mut world = pair(Setup { seed, ..Setup::default() });
        run(&mut world, seed * 977);
        world.apply(Fault::Freeze(0));
        run(&mut world, 600 * MS);
        assert_eq!(world.serving(0).last(), Some(&1));
        let at = world.now;
        world.apply(Fault::Thaw(0));
        run(&mut world, 5 * SECOND);
        let stop = when(&world, 0, at, |event| matches!(event, Event::Stopping(..)));
        assert_eq!(stop, at, "seed {seed}");
        assert!(event_time(&world, 0, at, |event| matches!(event, Event::Stalled(_))).is_some());
        assert_eq!(event_time(&world, 0, at, starting), None, "seed {seed}");
        assert_eq!(event_time(&world, 0, at, |event| matches!(event, Event::NodeDead(..))), None);
        assert_eq!((world.serving(0), world.moves), (vec![1], 2), "seed {seed}");
    }
}

#[test]
fn an_isolated_owner_stops_after_a_long_freeze() {
    let mut world = pair(Setup::default());
    cut(&mut world, 1, 0, true);
    cut(&mut world, 0, 1, true);
    run(&mut world, MS);
    world.apply(Fault::Freeze(0));
    run(&mut world, 600 * MS);
    let at = world.now;
    world.apply(Fault::Thaw(0));
    run(&mut world, 100 * MS);
    assert_eq!(when(&world, 0, at, stopping(StopReason::LeaseOver)), at);
    assert_eq!(world.serving(0), [1]);
    // After the freeze, it waits a full `dead` for its peer.
    cut(&mut world, 1, 0, false);
    cut(&mut world, 0, 1, false);
    run(&mut world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2));
}

#[test]
fn a_frozen_standby_does_not_believe_its_peer_dead() {
    let mut world = pair(Setup::default());
    world.apply(Fault::Freeze(1));
    run(&mut world, 5 * SECOND);
    world.apply(Fault::Thaw(1));
    run(&mut world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    assert_eq!(event_time(&world, 1, 0, |event| matches!(event, Event::NodeDead(..))), None);
}

#[test]
fn a_short_freeze_causes_no_takeover() {
    let mut world = pair(Setup::default());
    for _ in 0..20 {
        world.apply(Fault::Freeze(0));
        run(&mut world, 150 * MS);
        world.apply(Fault::Thaw(0));
        run(&mut world, 333 * MS);
    }
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    assert_eq!(event_time(&world, 1, 0, |event| matches!(event, Event::NodeDead(..))), None);
}

#[test]
fn failed_start_goes_to_the_peer() {
    for behaviour in [ScriptBehaviour::Fails, ScriptBehaviour::Hangs] {
        let mut world = pair(Setup::default());
        world.service(1, 0).start = behaviour;
        world.apply(Fault::PowerOff(0));
        run(&mut world, 100 * MS);
        world.apply(Fault::PowerOn(0));
        run(&mut world, 2 * SECOND);
        assert_eq!(world.serving(0), [0], "{}", world.story());
        assert_eq!(world.service(1, 0).runs, RunState::Nothing);
        let failed = event_time(&world, 1, 0, |event| matches!(event, Event::StartFailed(_)));
        assert_eq!(failed.is_some(), event_time(&world, 1, SECOND, starting).is_some());
    }
    // The start fails on the preferred node, so the group stays on the other.
    let mut world = latido_sim::World::new(Setup { failback: true, ..Setup::default() });
    world.service(0, 0).start = ScriptBehaviour::Fails;
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, 60 * SECOND);
    assert!(event_time(&world, 0, 0, |event| matches!(event, Event::StartFailed(_))).is_some());
    assert_eq!((world.serving(0), world.moves), (vec![1], 2));
}

#[test]
fn a_group_with_a_slow_start_serves_before_it_fails_back() {
    let mut world = pair(Setup { failback: true, ..Setup::default() });
    let (at, delay) = (world.now, world.setup.failback_delay);
    let service = world.service(1, 0);
    (service.start_takes, service.limit) = (10 * delay, 20 * delay);
    world.apply(Fault::PowerOff(0));
    run(&mut world, SECOND);
    world.apply(Fault::PowerOn(0));
    run(&mut world, 20 * delay);
    let served_from = when(&world, 1, at, starting) + 10 * delay;
    let served = when(&world, 1, at, stopping(StopReason::HandOver)) - served_from;
    assert!(served >= delay * 9 / 10, "{served} µs");
    assert_eq!(world.serving(0), [0]);
}

#[test]
fn a_group_that_nobody_can_start_is_reported_and_retried() {
    let mut world = latido_sim::World::new(Setup::default());
    world.service(0, 0).start = ScriptBehaviour::Fails;
    world.service(1, 0).start = ScriptBehaviour::Hangs;
    world.apply(Fault::PowerOn(0));
    world.apply(Fault::PowerOn(1));
    run(&mut world, 60 * SECOND);
    // Both keep retrying, with growing delays.
    let starts =
        |node: usize| world.events(node).iter().filter(|reported| starting(&reported.1)).count();
    assert_eq!((world.serving(0).len(), starts(0), starts(1)), (0, 4, 4), "{}", world.story());
    for node in [0, 1] {
        let nobody = |event: &Event| matches!(event, Event::NobodyAble(_));
        assert!(event_time(&world, node, 0, nobody).is_some());
    }
    world.service(0, 0).start = ScriptBehaviour::Works;
    run(&mut world, 20 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 9));
}

#[test]
fn the_last_node_that_is_left_tries_again() {
    for initially in [ScriptBehaviour::Fails, ScriptBehaviour::Hangs] {
        let mut world = latido_sim::World::new(Setup { failback: true, ..Setup::default() });
        world.service(0, 0).start = initially;
        world.apply(Fault::PowerOn(0));
        world.apply(Fault::PowerOn(1));
        run(&mut world, 400 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![1], 2), "{}", world.story());
        // The peer dies and the start still fails. For an hour, retries are at most 40 s apart.
        let at = world.now;
        world.apply(Fault::PowerOff(1));
        run(&mut world, 4000 * SECOND);
        let tries =
            world.events(0).iter().filter(|reported| reported.0 > at && starting(&reported.1));
        let tries: Vec<u64> = tries.map(|reported| reported.0).collect();
        assert!(tries[0] - at < 2 * world.setup.dead, "{tries:?}");
        let pauses = [5, 10, 20].into_iter().chain([40; 87]).chain([300]);
        for (pause, pair) in pauses.zip(tries.windows(2)) {
            let took = pair[1] - pair[0];
            assert!((pause * SECOND..(pause + 1) * SECOND).contains(&took), "{tries:?}");
        }
        assert_eq!(tries.len(), 92);
        // After the repair it serves, and the peer's return moves nothing.
        world.service(0, 0).start = ScriptBehaviour::Works;
        run(&mut world, 300 * SECOND);
        assert_eq!(world.serving(0), [0], "{}", world.story());
        assert!(!world.status(0).unwrap().groups[0].failed_here);
        let moves = world.moves;
        world.apply(Fault::PowerOn(1));
        run(&mut world, 400 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![0], moves), "{}", world.story());
    }
}

#[test]
fn a_takeover_of_all_groups_loses_no_event() {
    let mut world = pair(Setup { groups: 32, ..Setup::default() });
    for node in [0, 1] {
        world.apply(Fault::PowerOff(node));
        run(&mut world, SECOND);
        assert!((0..32).all(|group| world.serving(group) == [1 - node]), "{}", world.story());
        world.apply(Fault::PowerOn(node));
        run(&mut world, SECOND);
    }
    let lost = |event: &Event| matches!(event, Event::Lost(_));
    assert_eq!([0, 1].map(|node| event_time(&world, node, 0, lost)), [None; 2]);
}

#[test]
fn a_failed_start_is_retried_if_the_peer_cannot_serve() {
    let mut world = pair(Setup::default());
    world.service(1, 0).start = ScriptBehaviour::Fails;
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, SECOND);
    assert!(event_time(&world, 1, 0, |event| matches!(event, Event::StartFailed(_))).is_some());
    world.service(1, 0).start = ScriptBehaviour::Works;
    run(&mut world, 6 * SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
}

#[test]
fn an_earlier_failure_does_not_prevent_a_needed_takeover() {
    let mut world = pair(Setup::default());
    world.service(1, 0).start = ScriptBehaviour::Fails;
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, SECOND);
    assert!(event_time(&world, 1, 0, |event| matches!(event, Event::StartFailed(_))).is_some());
    world.apply(Fault::Able(0, 0, true));
    world.service(1, 0).start = ScriptBehaviour::Works;
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    // The owner loses its carrier again, 30 s after the peer's failed start.
    run(&mut world, 30 * SECOND);
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1], "{}", world.story());
}

#[test]
fn failed_stop_blocks_or_releases() {
    let mut world = pair(Setup::default());
    world.service(0, 0).stop = ScriptBehaviour::Hangs;
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, 5 * SECOND);
    assert_eq!(world.status(0).unwrap().groups[0].local, Phase::Blocked);
    assert_eq!(event_time(&world, 1, 0, starting), None, "a blocked group is nobody else's");
    world.service(0, 0).stop = ScriptBehaviour::Works;
    run(&mut world, 31 * SECOND);
    assert_eq!(world.serving(0), [1]);

    let mut world =
        pair(Setup { stop_failure: latido_core::StopFailure::Release, ..Setup::default() });
    world.service(0, 0).stop = ScriptBehaviour::Fails;
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, SECOND);
    assert!(
        event_time(&world, 0, 0, |event| matches!(event, Event::StopFailed(_, true))).is_some()
    );
    assert_eq!(world.serving(0).last(), Some(&1));
}

#[test]
fn a_lost_carrier_moves_the_group_at_once() {
    let mut world = pair(Setup { failback: true, ..Setup::default() });
    let at = world.now;
    world.apply(Fault::Able(0, 0, false));
    run(&mut world, 50 * MS);
    assert!(when(&world, 1, at, starting) - at < 4 * MS);
    assert_eq!(world.serving(0), [1]);
    // If neither node can serve the group, it does not move.
    world.apply(Fault::Able(1, 0, false));
    run(&mut world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], 2));
    // The preferred node's carrier returns. The failback waits for its delay.
    world.apply(Fault::Able(1, 0, true));
    run(&mut world, SECOND);
    let at = world.now;
    world.apply(Fault::Able(0, 0, true));
    run(&mut world, 3 * SECOND);
    let back = when(&world, 0, at, starting) - at;
    assert!((SECOND..SECOND + 30 * MS).contains(&back), "{back} µs");
}

#[test]
fn a_loose_plug_moves_a_group_whose_stop_outlasts_each_loss_of_carrier() {
    let mut world = pair(Setup { failback: true, ..Setup::default() });
    let service = world.service(0, 0);
    (service.stop_takes, service.limit) = (300 * MS, SECOND);
    // After a single loss, a start in place costs less than a move and a failback.
    for owner in [0, 1, 1, 1] {
        world.apply(Fault::Able(0, 0, false));
        run(&mut world, 100 * MS);
        world.apply(Fault::Able(0, 0, true));
        run(&mut world, 2 * SECOND);
        assert_eq!(world.serving(0), [owner], "{}", world.story());
    }
    run(&mut world, 5 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
}

/// Plugs or unplugs all cables of node 0.
fn plug(world: &mut latido_sim::World, up: bool) {
    for link in 0..world.setup.links {
        world.apply(Fault::Carrier(0, link, up));
    }
    run(world, 10 * MS);
    world.apply(Fault::Able(0, 0, up));
}

#[test]
fn an_owner_without_any_link_rides_out_a_short_loss_of_carrier() {
    let mut world = pair(Setup { warn: 400 * MS, dead: 600 * MS, ..Setup::default() });
    let (at, dead) = (world.now, world.setup.dead);
    let stops = stopping(StopReason::Connected);
    plug(&mut world, false);
    run(&mut world, dead / 8);
    plug(&mut world, true);
    run(&mut world, 3 * dead);
    assert_eq!((event_time(&world, 0, at, &stops), world.serving(0)), (None, vec![0]));
    // After a long one, it has stopped well before the peer starts.
    let at = world.now;
    plug(&mut world, false);
    run(&mut world, 3 * dead);
    assert!(when(&world, 0, at, &stops) + dead / 4 < when(&world, 1, at, starting));
    assert_eq!(world.serving(0), [1], "{}", world.story());
}
