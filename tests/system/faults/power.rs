//! Power cuts, killed and frozen daemons.
use super::scene::{Cluster, SOON, Setup};
use crate::world::safety::Overlap;
use crate::world::{VIRTUAL, ms};
use latido_lab::wait;
use rustix::process::Signal;
use std::time::{Duration, Instant};

#[test]
fn a_power_cut_moves_the_group_to_the_other_node() {
    let pair = Cluster::running(Setup::default());
    let mark = pair.mark("laptop");
    pair.clear_record();
    let cut = pair.cut_power("pi");
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
    assert_eq!(pair.record(), ["laptop start"]);
    mark.wait("node pi is dead");
    // No takeover before the dead time. It runs from the last heartbeat, at most one interval (plus
    // network latency) before the cut.
    let taken = pair.lab.ownership().of(VIRTUAL).last().unwrap().from - cut;
    assert!(taken > pair.setup.dead - pair.setup.interval - ms(30), "{taken:?}");
    assert!(taken < pair.setup.dead * 3, "{taken:?}");
    // The node returns, hears that its peer owns the group, and leaves it there.
    pair.boot("pi");
    pair.settled("laptop");
    assert_eq!(pair.record(), ["laptop start"]);
}

#[test]
fn a_killed_engine_is_no_failover() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    let engine = pair.node("pi").engine().expect("an engine").pid;
    pair.kill("pi", engine);
    ours.wait("killed by signal 9");
    ours.wait("found running here and kept");
    // The new engine renews the address's lifetime in the kernel; a one-second expiry would show.
    baseline.assert_unchanged_for(ms(3000));
    pair.settled("pi");
    ours.never("stopping here");
    theirs.never("is dead");
    theirs.never("claimed by this node");
    assert_ne!(pair.node("pi").engine().expect("a new engine").pid, engine);
}

#[test]
fn a_killed_engine_is_no_failover_at_the_shortest_promised_dead_time() {
    // The guarantee holds from 200 ms, on an otherwise idle machine.
    let setup = Setup { interval: ms(20), dead: ms(200), ..Setup::default() };
    let pair = Cluster::running(setup);
    let baseline = pair.baseline();
    let ours = pair.mark("pi");
    pair.kill("pi", pair.node("pi").engine().expect("an engine").pid);
    ours.wait("found running here and kept");
    baseline.assert_unchanged_for(ms(1500));
}

#[test]
fn an_engine_killed_five_times_keeps_its_group() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    for round in 0..5 {
        let ours = pair.mark("pi");
        pair.kill("pi", pair.node("pi").engine().expect("an engine").pid);
        ours.wait("found running here and kept");
        // Vary the delay, so that each engine is killed at a different age.
        baseline.assert_unchanged_for(ms(300 * round));
    }
    baseline.assert_unchanged_for(ms(2000));
}

#[test]
fn a_second_engine_crash_during_probing_keeps_the_group() {
    let pair = Cluster::running(Setup { dead: ms(2000), ..Setup::default() });
    // Make the next engine's probe outlast the address's lifetime in the kernel.
    pair.set_script_fault("pi", "slow-status", true);
    let baseline = pair.baseline();
    let ours = pair.mark("pi");
    let first = pair.node("pi").engine().expect("an engine").pid;
    pair.kill("pi", first);
    let second = wait::until(SOON, "a second engine", || {
        // Once its control socket responds, the new engine has started and is probing.
        let status = pair.node("pi").status().ok()?;
        let local = status["groups"][0]["local"] == "unknown";
        pair.node("pi").engine().filter(|one| one.pid != first && local)
    });
    pair.kill("pi", second.unwrap().pid);
    ours.wait("found running here and kept");
    baseline.assert_unchanged_for(ms(1500));
}

#[test]
fn the_engine_reports_a_dead_supervisor_and_keeps_running() {
    let pair = Cluster::running(Setup::default());
    let baseline = pair.baseline();
    let ours = pair.mark("pi");
    let engine = pair.node("pi").engine().expect("an engine").pid;
    pair.kill("pi", pair.node("pi").daemon().expect("a supervisor").pid);
    ours.wait("the supervisor has exited");
    baseline.assert_unchanged_for(ms(3000));
    assert!(pair.node("pi").processes().iter().any(|one| one.pid == engine), "the engine ended");
    // The engine still shuts down cleanly.
    pair.latido_ok("pi", &["stop"]);
    pair.wait_sole_owner("laptop");
}

#[test]
fn a_node_without_daemons_loses_its_address_by_itself() {
    let pair = Cluster::running(Setup::default());
    let theirs = pair.mark("laptop");
    let supervisor = pair.node("pi").daemon().expect("a supervisor").pid;
    let engine = pair.node("pi").engine().expect("an engine").pid;
    pair.safety.set(Overlap::Silent);
    pair.node("pi").signal(supervisor, Signal::KILL).unwrap();
    pair.node("pi").signal(engine, Signal::KILL).unwrap();
    let killed = Instant::now();
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
    theirs.wait("node pi is dead");
    let all = pair.lab.ownership().of(VIRTUAL);
    let old = all.iter().find(|held| held.node == "pi").expect("it was there");
    let until = old.until.expect("it has gone") - killed;
    assert!(until < Duration::from_secs(2), "the address was there for {until:?}");
}

#[test]
fn a_thawed_owner_notices_its_stall_and_releases_at_once() {
    let pair = Cluster::running(Setup { dead: ms(700), ..Setup::default() });
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    pair.clear_record();
    pair.safety.set(Overlap::Silent);
    let frozen = pair.node("pi").freeze();
    wait::until(SOON, "the other node to take over", || {
        pair.holders().contains(&"laptop".to_owned()).then_some(())
    })
    .unwrap();
    while frozen.elapsed() < pair.setup.dead * 3 {
        std::thread::sleep(ms(10));
    }
    // The kernel removed the address because the frozen daemon did not renew it.
    assert_eq!(pair.holders(), ["laptop"]);
    pair.safety.set(Overlap::Forbidden);
    let (thawed, arrivals) = (Instant::now(), pair.lab.ownership().of(VIRTUAL).len());
    pair.node("pi").thaw();
    ours.wait("this node stood still");
    ours.wait("stopped here and released");
    pair.settled("laptop");
    let held = pair.lab.ownership().held(VIRTUAL, thawed, Instant::now());
    assert_eq!((held.both, held.nobody), (ms(0), ms(0)), "{held:?}");
    assert_eq!(pair.lab.ownership().of(VIRTUAL).len(), arrivals, "the address moved again");
    assert_eq!(pair.record(), ["laptop start", "pi stop"]);
    ours.never("claimed by this node");
    // The thawed node attributes the silence to its own stall, not to its peer.
    ours.never("node laptop is dead");
    theirs.never("stopping here");
    pair.answered_by("laptop");
}

#[test]
fn a_standby_node_that_wakes_from_a_long_pause_does_not_take_over() {
    let pair = Cluster::running(Setup { dead: ms(700), ..Setup::default() });
    let baseline = pair.baseline();
    let theirs = pair.mark("laptop");
    // The standby receives nothing for three dead times, but only because it is frozen.
    let frozen = pair.node("laptop").freeze();
    while frozen.elapsed() < pair.setup.dead * 3 {
        std::thread::sleep(ms(10));
    }
    pair.node("laptop").thaw();
    theirs.wait("this node stood still");
    pair.settled("pi");
    baseline.assert_unchanged();
    theirs.never("node pi is dead");
    theirs.never("claimed by this node");
}
