//! Tests that a service counts as stopped only when its processes have ended.
use super::*;
use latido_config::Rule;
use std::process::{Child, Command};

/// A daemon that saves its data after SIGTERM. Another one, or one to its child, spoils that.
const DAEMON: &str = "#!/bin/sh
trap 'trap - TERM; touch $1.saving; sleep 2 && touch $1.saved; exit' TERM
echo $$ >$1
while :; do sleep 0.1; done";
const STUBBORN: &str = "#!/bin/sh\ntrap '' TERM\necho $$ >$1\nwhile :; do sleep 0.1; done";
const PLAIN: &str = "#!/bin/sh\necho $$ >$1\nexec sleep 60";
const TIMEOUT: Duration = Duration::from_secs(15);

fn lab_with(daemon: &str) -> Lab {
    let lab = Lab { rule: Rule::AssumeDead, ..Lab::without_cable() };
    write_script(&lab.dir.join("daemon"), daemon);
    lab
}

/// A script whose stop only sends a signal. Its start runs `also` too.
fn hasty(lab: &Lab, also: &str, timeout: Duration) -> Resource {
    let dir = lab.dir.display();
    let body = format!(
        "pidfile={dir}/pid\ncase $action in
        start) {dir}/daemon $pidfile >/dev/null 2>&1 &\n{also};;
        stop) kill $(cat $pidfile); rm -f $pidfile;;
        status) if [ -e $pidfile ]; then echo running; else echo stopped; fi;;\nesac"
    );
    lab.script("store", &body, timeout)
}

/// The daemon, started by somebody else.
struct Stranger(Child);

impl Stranger {
    fn start(lab: &Lab, file: &str) -> Stranger {
        let child = Command::new(lab.dir.join("daemon")).arg(lab.dir.join(file)).spawn();
        Stranger(child.expect("started"))
    }
}

impl Drop for Stranger {
    fn drop(&mut self) {
        let _ = self.0.kill().and_then(|()| self.0.wait());
    }
}

fn assert_stops_with_its_data_saved(lab: &mut Lab) {
    let pid = lab.pid("pid");
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(!runs(pid) && lab.dir.join("pid.saved").exists());
}

#[test]
fn a_daemon_that_outlives_its_stop_action_saves_undisturbed_under_every_rule() {
    for rule in [Rule::AssumeDead, Rule::Majority, Rule::Fencing] {
        let mut lab = lab_with(DAEMON);
        lab.rule = rule;
        lab.run(vec![hasty(&lab, "", TIMEOUT)]);
        assert_eq!(lab.start(), Outcome::Running);
        assert_stops_with_its_data_saved(&mut lab);
    }
}

#[test]
fn a_daemon_that_latido_has_not_started_is_waited_for() {
    let mut lab = lab_with(DAEMON);
    let _daemon = Stranger::start(&lab, "pid");
    lab.pid("pid");
    lab.run(vec![hasty(&lab, "", TIMEOUT)]);
    assert_eq!((lab.probe(), lab.start()), (Outcome::Running, Outcome::Running));
    assert_stops_with_its_data_saved(&mut lab);
    assert_eq!(lab.calls(), ["store stop"]);
}

#[test]
fn a_daemon_that_runs_before_its_group_arrives_is_restarted() {
    let mut lab = lab_with(PLAIN);
    lab.run(vec![hasty(&lab, "", TIMEOUT)]);
    let _daemon = Stranger::start(&lab, "pid");
    let stray = lab.pid("pid");
    assert_eq!(lab.start(), Outcome::Running);
    assert!(!runs(stray) && runs(lab.pid("pid")));
    assert_eq!(lab.start(), Outcome::Running, "its own daemon is no stray");
    assert_eq!(lab.calls(), ["store stop", "store start"]);
    assert_eq!(lab.stop(), Outcome::Stopped);
}

#[test]
fn a_daemon_whose_script_or_command_has_vanished_is_stopped_by_signals() {
    for is_script_left in [false, true] {
        let mut lab = lab_with(PLAIN);
        lab.run(vec![hasty(&lab, "", TIMEOUT)]);
        assert_eq!(lab.start(), Outcome::Running);
        let pid = lab.pid("pid");
        std::fs::remove_file(lab.dir.join("store")).expect("removed");
        if is_script_left {
            write_script(&lab.dir.join("store"), "#!/bin/sh\nexec /no/such/control \"$@\"");
        }
        assert_eq!(lab.stop(), Outcome::Stopped);
        assert!(!runs(pid));
    }
}

#[test]
fn a_vanished_script_without_a_daemon_cannot_be_stopped() {
    let mut lab = Lab::without_cable();
    lab.run(vec![lab.good("disk")]);
    assert_eq!(lab.start(), Outcome::Running);
    std::fs::remove_file(lab.dir.join("disk")).expect("removed");
    assert_eq!(lab.stop(), Outcome::Failed);
}

#[test]
fn a_daemon_that_ignores_its_stop_is_killed_at_the_timeout_whoever_started_it() {
    for is_adopted in [false, true] {
        let mut lab = lab_with(STUBBORN);
        let _daemon = is_adopted.then(|| (Stranger::start(&lab, "pid"), lab.pid("pid")));
        lab.run(vec![hasty(&lab, "", Duration::from_secs(2))]);
        lab.probe();
        assert_eq!(lab.start(), Outcome::Running);
        let (pid, begun) = (lab.pid("pid"), Instant::now());
        assert_eq!(lab.stop(), Outcome::Stopped);
        assert!(!runs(pid) && begun.elapsed() > Duration::from_millis(1500));
    }
}

#[test]
fn a_daemon_that_latido_has_not_started_is_killed_with_the_lease() {
    let mut lab = lab_with(STUBBORN);
    let _daemon = Stranger::start(&lab, "pid");
    let pid = lab.pid("pid");
    lab.run(vec![hasty(&lab, "", Duration::from_secs(600))]);
    assert_eq!((lab.probe(), lab.start()), (Outcome::Running, Outcome::Running));
    let over = latido_platform::clock::now();
    lab.resources.as_ref().expect("running").set_lease(group(), Some(over));
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(!runs(pid));
}

#[test]
fn helpers_end_long_before_the_timeout_unless_they_are_marked_to_stay() {
    let mut lab = lab_with(DAEMON);
    let helpers = "sleep 60 & echo $! >$state.idle
        (while :; do sleep 0.1; done) & echo $! >$state.busy
        LATIDO_KEEP=1 sleep 30 & echo $! >$state.kept";
    lab.run(vec![hasty(&lab, helpers, Duration::from_secs(600))]);
    assert_eq!(lab.start(), Outcome::Running);
    let pids = ["idle", "busy", "kept"].map(|name| lab.pid(&format!("store.state.{name}")));
    assert_stops_with_its_data_saved(&mut lab);
    assert_eq!(pids.map(runs), [false, false, true]);
    latido_platform::process_list::ListedProcess::of(pids[2]).expect("it runs").kill();
}

#[test]
fn a_daemon_that_a_script_only_reloads_is_left_alone() {
    let mut lab = lab_with(&STUBBORN.replace("TERM", "HUP"));
    let _daemon = Stranger::start(&lab, "pid");
    let pid = lab.pid("pid");
    let body =
        format!("[ $action = status ] && exit 3\nkill -HUP $(cat {}/pid)", lab.dir.display());
    lab.run(vec![lab.script("reload", &body, TIMEOUT)]);
    assert_eq!((lab.start(), lab.stop()), (Outcome::Running, Outcome::Stopped));
    assert!(runs(pid));
}

#[test]
fn the_status_decides_if_the_daemon_cannot_be_found() {
    for (daemon, says, timeout, outcome) in [
        (DAEMON, "echo running", TIMEOUT, Outcome::Stopped),
        (DAEMON, "true", TIMEOUT, Outcome::Stopped),
        (STUBBORN, "echo running", Duration::from_secs(2), Outcome::Failed),
        (STUBBORN, "true", Duration::from_secs(2), Outcome::Failed),
    ] {
        let mut lab = lab_with(daemon);
        let _daemon = Stranger::start(&lab, "pid");
        let pid = lab.pid("pid");
        let body = format!(
            "case $action in stop) kill {pid};;
            status) grep -q '^State:.[^Z]' /proc/{pid}/status && {says} || exit 3;; esac"
        );
        lab.run(vec![lab.script("hidden", &body, timeout)]);
        assert_eq!((lab.start(), lab.stop()), (Outcome::Running, outcome));
        assert_eq!(runs(pid), outcome == Outcome::Failed);
    }
}

#[test]
fn the_next_engine_finishes_a_stop_whose_status_says_stopped_already() {
    let mut lab = lab_with(STUBBORN);
    let script = hasty(&lab, "", Duration::from_secs(2));
    let engine = |lab: &mut Lab| {
        lab.run(vec![script.clone()]);
        lab.resources.as_ref().expect("running").keep_output(&lab.dir.join("output"));
    };
    engine(&mut lab);
    assert_eq!(lab.start(), Outcome::Running);
    let pid = lab.pid("pid");
    lab.resources.take().expect("running").shutdown();
    std::fs::remove_file(lab.dir.join("pid")).expect("as its stop does");
    engine(&mut lab);
    assert_eq!(lab.probe(), Outcome::Partial);
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(!runs(pid));
    assert_eq!(lab.probe(), Outcome::Stopped);
}
