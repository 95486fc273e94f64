//! Tests with unplugged, broken and noisy cables.
use super::scene::{Cluster, Path, SOON, Setup};
use crate::world::safety::Overlap;
use crate::world::{VIRTUAL, long, ms};
use latido_lab::cable::CableEnd;
use latido_lab::relay::Impairment;
use latido_lab::{CROSSOVER, LAN, Switch, wait};
use std::time::{Duration, Instant};

#[test]
fn a_pulled_crossover_cable_is_reported_and_moves_nothing() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    pair.lab.set_cables(CROSSOVER, false).unwrap();
    ours.wait("link eth1 broadcast is lost here");
    theirs.wait("link eth1 broadcast is lost here");
    baseline.assert_unchanged_for(pair.setup.dead * 3);
    theirs.never("node pi is");
    pair.lab.set_cables(CROSSOVER, true).unwrap();
    pair.settled("pi");
    baseline.assert_unchanged();
}

#[test]
fn one_silent_link_of_several_is_an_event_and_no_takeover() {
    // The carrier stays up, so only the missing heartbeats reveal the fault.
    let pair = Cluster::running(Setup { switch: Switch::Relay, ..Setup::default() });
    let baseline = pair.baseline();
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    pair.lab.split(CROSSOVER, true).unwrap();
    ours.wait("link eth1 broadcast to laptop is silent");
    theirs.wait("link eth1 broadcast to pi is silent");
    baseline.assert_unchanged_for(pair.setup.dead * 3);
    theirs.never("node pi is");
    pair.lab.split(CROSSOVER, false).unwrap();
    theirs.wait("link eth1 broadcast to pi works both ways");
    pair.settled("pi");
}

#[test]
fn a_cut_serial_cable_is_an_event_and_no_takeover() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    let theirs = pair.mark("laptop");
    let cable = pair.lab.cable(0).unwrap();
    cable.set(CableEnd::First, false);
    cable.set(CableEnd::Second, false);
    theirs.wait("ttyUSB0 to pi is silent");
    baseline.assert_unchanged_for(pair.setup.dead * 2);
    cable.set(CableEnd::First, true);
    cable.set(CableEnd::Second, true);
    pair.settled("pi");
    baseline.assert_unchanged();
}

#[test]
fn pulling_the_owners_lan_cable_moves_the_group_at_once() {
    // The crossover and the serial cable keep working, so the move must not wait for the long dead
    // time.
    let pair =
        Cluster::running(Setup { dead: ms(30_000), initial_dead: ms(60_000), ..Setup::default() });
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    pair.clear_record();
    let pulled = Instant::now();
    pair.node("pi").set_cable(LAN, false).unwrap();
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
    let taken = pair.lab.ownership().of(VIRTUAL).last().unwrap().from - pulled;
    assert!(taken < pair.setup.dead / 6, "{taken:?}");
    assert_eq!(pair.record(), ["pi stop", "laptop start"]);
    ours.wait("stopped here and released");
    theirs.never("node pi is dead");
    let held = pair.lab.ownership().held(VIRTUAL, pulled, Instant::now());
    assert_eq!(held.both, Duration::ZERO, "{held:?}");
    // The group does not return with the cable, because `failback = "manual"`.
    pair.node("pi").set_cable(LAN, true).unwrap();
    pair.settled("laptop");
}

#[test]
fn pulling_the_standbys_lan_cable_moves_nothing() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    pair.node("laptop").set_cable(LAN, false).unwrap();
    baseline.assert_unchanged_for(pair.setup.dead * 2);
    // The standby cannot serve now, so it does not take over when the owner dies.
    pair.wait_status("laptop", "not able", |status| {
        (status["groups"][0]["able"] == false).then_some(())
    });
    pair.cut_power("pi");
    let theirs = pair.mark("laptop");
    theirs.wait("node pi is dead");
    wait::never(pair.setup.dead * 2, "a takeover without a LAN", || {
        Some(pair.holders()).filter(|holders| !holders.is_empty())
    })
    .unwrap();
    pair.node("laptop").set_cable(LAN, true).unwrap();
    pair.wait_sole_owner("laptop");
}

#[test]
fn a_one_way_link_among_several_is_reported_and_moves_nothing() {
    let pair = Cluster::running(Setup { switch: Switch::Relay, ..Setup::default() });
    let baseline = pair.baseline();
    let marks = [pair.mark("pi"), pair.mark("laptop")];
    pair.lab.relay(CROSSOVER).unwrap().set("pi", "laptop", Impairment::LOST);
    for mark in &marks {
        mark.wait("works one way only");
    }
    baseline.assert_unchanged_for(pair.setup.dead * 3);
    marks[1].never("node pi is");
    pair.lab.relay(CROSSOVER).unwrap().heal();
    pair.settled("pi");
    baseline.assert_unchanged();
}

/// Makes the only link one-way, and checks that the group ends up with exactly one owner.
fn one_way_on_the_only_link(from: &str, to: &str) {
    let setup = Setup { switch: Switch::Relay, paths: &[Path::Lan], ..Setup::default() };
    let pair = Cluster::running(setup);
    let relay = pair.lab.relay(LAN).unwrap();
    // A standby that hears nothing assumes that the owner is dead.
    pair.safety.set(Overlap::Allowed);
    relay.set(from, to, Impairment::LOST);
    // Both nodes notice: one receives nothing, and the other learns that from its heartbeats.
    let dead = pair.mark(to);
    dead.wait(&format!("node {from} is dead"));
    // The pair settles on one owner while the fault lasts.
    let one = wait::until(SOON, "one owner that lasts", || {
        let holders = pair.holders();
        let since = Instant::now();
        while holders.len() == 1 && since.elapsed() < pair.setup.dead * 3 {
            if pair.holders() != holders {
                return None;
            }
            std::thread::sleep(ms(5));
        }
        (holders.len() == 1).then_some(holders)
    });
    let one = one.unwrap();
    pair.answered_by(&one[0]);
    relay.heal();
    pair.settled(&one[0]);
}

#[test]
fn losing_all_frames_to_the_owner_ends_with_one_owner() {
    one_way_on_the_only_link("laptop", "pi");
}

#[test]
fn losing_all_frames_to_the_standby_ends_with_one_owner() {
    one_way_on_the_only_link("pi", "laptop");
}

/// The duration of the packet loss test.
fn loss_period() -> Duration {
    Duration::from_secs(if long() { 60 } else { 15 })
}

#[test]
fn twenty_percent_loss_on_every_link_causes_no_takeover() {
    // The worst case: only two links, and a dead time of ten intervals.
    let setup = Setup {
        interval: ms(100),
        dead: ms(1000),
        switch: Switch::Relay,
        paths: &[Path::Lan, Path::Crossover],
        ..Setup::default()
    };
    let pair = Cluster::running(setup);
    let baseline = pair.baseline();
    let marks = [pair.mark("pi"), pair.mark("laptop")];
    let fate = Impairment::loss(0.2);
    for network in [LAN, CROSSOVER] {
        // The client's frames are not dropped, because the check below needs its answers.
        pair.lab.relay(network).unwrap().set("pi", "laptop", fate);
        pair.lab.relay(network).unwrap().set("laptop", "pi", fate);
    }
    baseline.assert_unchanged_for(loss_period());
    for mark in &marks {
        mark.never("is dead");
        mark.never("claimed by this node");
        mark.never("stopping here");
    }
}
