//! Scripts that fail or hang.
use super::scene::{Cluster, SOON, Setup};
use crate::world::{VIRTUAL, ms};
use latido_lab::{process, wait};
use std::cell::Cell;
use std::time::{Duration, Instant};

/// Whether either node's status ever showed the group as running on `pi` during a wait.
struct Watched {
    running_at_pi: Cell<bool>,
}

impl Watched {
    fn look(&self, pair: &Cluster) {
        let status = pair.status("laptop");
        let group = &status["groups"][0];
        let claimed = group["owner"] == "pi" && group["state"] == "running";
        let own = pair.status("pi")["groups"][0]["local"] == "running";
        self.running_at_pi.set(self.running_at_pi.get() | claimed | own);
    }
}

/// Starts a pair whose preferred node cannot start the group, and waits until the other node runs
/// it.
fn with_start_fault(kind: &str) -> Cluster {
    let pair = Cluster::powered(Setup { start_timeout: ms(1500), ..Setup::default() });
    pair.set_script_fault("pi", kind, true);
    let begin = Instant::now();
    pair.start_all();
    let watched = Watched { running_at_pi: Cell::new(false) };
    pair.wait("laptop to run the group", || {
        watched.look(&pair);
        (pair.status("laptop")["groups"][0]["local"] == "running").then_some(())
    });
    assert!(!watched.running_at_pi.get(), "a group that never started was said to run");
    pair.settled("laptop");
    let log = pair.log("pi");
    assert!(log.contains("start failed on this node"), "{log}");
    assert!(!log.contains("running here"), "{log}");
    assert_eq!(pair.status("pi")["groups"][0]["failed_here"], true);
    // Resources started earlier are stopped again, here the address.
    assert_eq!(pair.holders(), ["laptop"]);
    let held = pair.lab.ownership().held(VIRTUAL, begin, Instant::now());
    assert_eq!(held.both, Duration::ZERO, "{held:?}");
    assert_eq!(pair.record(), ["pi start", "pi stop", "laptop start"]);
    pair
}

#[test]
fn a_group_whose_start_fails_goes_to_the_other_node() {
    let pair = with_start_fault("fail-start");
    let log = pair.log("pi");
    // The log line has the script's name, exit code and last output.
    assert!(log.contains("recorder: start failed: exited with code 1: made to fail"), "{log}");
    // After the fix, fail back manually.
    pair.set_script_fault("pi", "fail-start", false);
    pair.latido_ok("pi", &["failback", "--group", "web"]);
    pair.settled("pi");
}

#[test]
fn a_group_whose_start_hangs_is_released_after_the_timeout() {
    let pair = with_start_fault("hang-start");
    let log = pair.log("pi");
    assert!(log.contains("timed out and was killed"), "{log}");
    assert_no_sleeper(&pair, "pi");
    // The script is fixed without the daemon's knowledge. It is retried when the other node dies.
    pair.set_script_fault("pi", "hang-start", false);
    pair.cut_power("laptop");
    pair.wait_sole_owner("pi");
    assert_eq!(pair.status("pi")["groups"][0]["failed_here"], false);
}

/// Asserts that no hanging script is left on `node`.
fn assert_no_sleeper(pair: &Cluster, node: &str) {
    wait::until(SOON, "the hanging script to be gone", || {
        let all = pair.node(node).processes();
        all.iter().all(|one| !one.command.iter().any(|word| word == "sleep")).then_some(())
    })
    .unwrap();
}

/// The owner's stop fails during a switchover. The other node still takes over, because
/// `stop_failure = "release"`.
fn with_stop_fault(kind: &str) -> Cluster {
    let setup = Setup { stop_timeout: ms(2000), ..Setup::default() };
    let pair = Cluster::running(setup);
    pair.set_script_fault("pi", kind, true);
    let ours = pair.mark("pi");
    pair.clear_record();
    let (_, said) = pair.latido("pi", &["standby"]);
    pair.settled("laptop");
    pair.answered_by("laptop");
    ours.wait("a resource could not be stopped here; released anyway");
    drop(ours);
    assert!(pair.log("pi").contains("recorder: stop failed"), "{said}");
    let record = pair.record();
    assert_eq!(record.last().map(String::as_str), Some("laptop start"), "{record:?}");
    assert!(record.iter().any(|call| call == "pi stop"), "{record:?}");
    // The address was removed although the script before it failed.
    assert_eq!(pair.holders(), ["laptop"]);
    pair
}

#[test]
fn a_group_whose_stop_fails_is_released_with_a_warning() {
    with_stop_fault("fail-stop");
}

#[test]
fn a_group_whose_stop_hangs_is_released_after_the_timeout() {
    let pair = with_stop_fault("hang-stop");
    assert_no_sleeper(&pair, "pi");
}

#[test]
fn a_failed_stop_blocks_the_group_if_configured() {
    let setup = Setup { stop_timeout: ms(1500), block_on_stop_failure: true, ..Setup::default() };
    let pair = Cluster::running(setup);
    pair.set_script_fault("pi", "fail-stop", true);
    let (ours, theirs) = (pair.mark("pi"), pair.mark("laptop"));
    pair.clear_record();
    let (code, said) = pair.latido("pi", &["standby"]);
    assert_eq!(code, 1, "{said}");
    assert!(said.contains("blocked"), "{said}");
    ours.wait("blocked: a resource could not be stopped here");
    pair.wait_status("laptop", "blocked at pi", |status| {
        let group = &status["groups"][0];
        (group["owner"] == "pi" && group["state"] == "blocked").then_some(())
    });
    wait::never(pair.setup.dead * 3, "a start of a blocked group", || {
        let record = pair.record();
        record.iter().any(|call| call.starts_with("laptop")).then_some(record)
    })
    .unwrap();
    theirs.never("claimed by this node");
    // The group moves once the administrator has stopped it manually and confirmed that.
    pair.set_script_fault("pi", "fail-stop", false);
    pair.latido_ok("pi", &["failback", "--group", "web"]);
    pair.wait("the group to run somewhere", || (pair.holders().len() == 1).then_some(()));
}

#[test]
fn what_a_stopped_daemon_has_left_running_blocks_the_group_until_its_machine_is_off() {
    let setup = Setup { stop_timeout: ms(1500), block_on_stop_failure: true, ..Setup::default() };
    let pair = Cluster::running(setup);
    pair.set_script_fault("pi", "fail-stop", true);
    let theirs = pair.mark("laptop");
    let (code, said) = pair.latido("pi", &["stop"]);
    assert_eq!(code, 1, "{said}");
    theirs.wait("a resource failed to stop on pi, and may still be running");
    wait::never(pair.setup.dead * 3, "a second copy", || {
        pair.record().into_iter().find(|call| call == "laptop start")
    })
    .unwrap();
    let (_, said) = pair.latido("laptop", &["status"]);
    assert!(said.contains("latido confirm-dead pi"), "{said}");
    pair.cut_power("pi");
    pair.wait("the takeover", || (pair.holders() == ["laptop"]).then_some(()));
}

#[test]
fn a_start_failure_on_both_nodes_is_reported_without_a_retry_loop() {
    let pair = Cluster::powered(Setup::default());
    for node in ["pi", "laptop"] {
        pair.set_script_fault(node, "fail-start", true);
    }
    let marks = [pair.mark("pi"), pair.mark("laptop")];
    pair.start_all();
    for mark in &marks {
        mark.wait("start failed on this node");
        mark.wait("no node is able and willing to run it");
    }
    // There is no retry loop.
    let record = pair.record();
    wait::never(pair.setup.dead * 2, "another attempt", || {
        Some(pair.record()).filter(|now| *now != record)
    })
    .unwrap();
    assert_eq!(record, ["pi start", "pi stop", "laptop start", "laptop stop"]);
    assert!(pair.holders().is_empty());
}

#[test]
fn an_engine_killed_in_the_middle_of_a_start_leaves_no_script_behind() {
    let pair = Cluster::powered(Setup::default());
    pair.set_script_fault("pi", "hang-start", true);
    pair.start_all();
    pair.wait("the start to hang", || pair.record().contains(&"pi start".to_owned()).then_some(()));
    let hangs = |all: Vec<process::NodeProcess>| {
        all.into_iter().find(|one| one.command.iter().any(|word| word == "300"))
    };
    pair.wait("the script to sleep", || hangs(pair.node("pi").processes()));
    let ours = pair.mark("pi");
    pair.set_script_fault("pi", "hang-start", false);
    // The half-finished start is stopped first. If it continued unsupervised, it could finish after
    // that stop and leave the service running unnoticed.
    pair.kill("pi", pair.node("pi").engine().expect("an engine").pid);
    ours.wait("engine restarted");
    pair.settled("pi");
    assert!(hangs(pair.node("pi").processes()).is_none(), "the old start script still runs");
    assert_eq!(pair.record(), ["pi start", "pi stop", "pi start"]);
}
