//! Tests of resources that fail while their group runs, and of their dependents.
use super::*;
use latido_config::RunSpec;
use latido_platform::process::{Launch, spawn};
use latido_platform::process_tree::Family;
use latido_testing::wait_for;

/// The timeout for a wait that includes pauses between restarts. The pause lengths are tested in
/// recover.rs.
const RESTARTS: Duration = Duration::from_secs(60);

/// A foreground program that writes its PID to `file`, or fails if `{file}.broken` exists.
fn program(lab: &Lab, file: &str) -> Resource {
    let path = lab.dir.join(file).display().to_string();
    // Write the PID before counting the attempt, so that a test never reads a stale PID.
    let line = format!(
        "test -e {path}.broken || echo $$ >{path}; echo x >>{path}.tries; \
         test ! -e {path}.broken || exit 1; exec sleep 60"
    );
    let command = ["/bin/sh", "-c", &line].map(str::to_owned);
    let kind = ResourceSpec::Run(RunSpec { command: command.into(), ..RunSpec::default() });
    resource("sh", kind, Duration::from_secs(10))
}

impl Lab {
    fn tries(&self, file: &str) -> usize {
        let tries = std::fs::read(self.dir.join(format!("{file}.tries"))).unwrap_or_default();
        tries.len() / 2
    }

    /// Kills a program and makes its restarts fail.
    fn break_down(&self, file: &str) {
        std::fs::write(self.dir.join(format!("{file}.broken")), "").expect("written");
        kill(self.pid(file));
    }

    fn repair(&self, file: &str) {
        std::fs::remove_file(self.dir.join(format!("{file}.broken"))).expect("removed");
    }
}

fn kill(pid: i32) {
    let pid = rustix::process::Pid::from_raw(pid).expect("a process");
    rustix::process::kill_process(pid, rustix::process::Signal::KILL).expect("killed");
}

#[test]
fn two_of_one_name_run_beside_each_other_and_end_one_by_one() {
    let mut lab = Lab::without_cable();
    let (one, other) = (program(&lab, "one"), program(&lab, "other"));
    lab.run(vec![one, other]);
    assert_eq!(lab.start(), Outcome::Running);
    let [one, other] = ["one", "other"].map(|file| lab.pid(file));
    kill(other);
    wait_until("the killed one runs again", || lab.tries("other") == 2);
    assert!(runs(one) && lab.tries("one") == 1, "the one before it was left alone");
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(!runs(one) && !runs(lab.pid("other")));
}

#[test]
fn what_stands_behind_a_failed_one_waits_for_it() {
    let mut lab = Lab::without_cable();
    let (disk, server) = (program(&lab, "disk"), program(&lab, "server"));
    lab.run(vec![disk, server]);
    assert_eq!(lab.start(), Outcome::Running);
    let server = lab.pid("server");
    lab.break_down("disk");
    wait_for(RESTARTS, "it was tried three times", || (lab.tries("disk") >= 4).then_some(()));
    assert!(!runs(server) && lab.tries("server") == 1, "nothing serves without its disk");
    lab.repair("disk");
    wait_for(RESTARTS, "both run again", || (lab.tries("server") == 2).then_some(()));
    assert!(runs(lab.pid("disk")));
}

#[test]
fn what_is_being_mended_is_not_started_in_between() {
    let mut lab = Lab::without_cable();
    let server = program(&lab, "server");
    lab.run(vec![server]);
    assert_eq!(lab.start(), Outcome::Running);
    lab.break_down("server");
    wait_for(RESTARTS, "it was tried again", || (lab.tries("server") >= 3).then_some(()));
    let orders = lab.resources.as_ref().expect("running").orders();
    orders.maintain(true);
    // A restart may be in progress.
    std::thread::sleep(Duration::from_millis(200));
    let tries = lab.tries("server");
    // Sleep longer than the longest restart delay so far.
    std::thread::sleep(Duration::from_secs(3));
    assert_eq!(lab.tries("server"), tries, "nothing is touched");
    lab.repair("server");
    orders.maintain(false);
    wait_for(RESTARTS, "it runs again", || (lab.tries("server") == tries + 1).then_some(()));
}

/// The service exits before the worker has found the processes to monitor.
#[test]
fn what_ends_right_after_it_has_said_that_it_runs_is_started_again() {
    let mut lab = Lab::without_cable();
    // The first status action kills the service, but still reports it as running.
    let body = "case $action in
start) echo x >>$state.tries; setsid sleep 60 >/dev/null 2>&1 & echo $! >$state;;
stop) kill $(cat $state) 2>/dev/null; rm -f $state;;
status) [ -e $state ] || { echo stopped; exit 3; }
    [ -e $state.asked ] || { touch $state.asked; kill -9 $(cat $state); rm $state; }
    echo running;;
esac";
    let mut server = lab.script("server", body, Duration::from_secs(10));
    server.monitoring.every = Some(Duration::from_secs(60));
    lab.run(vec![server]);
    assert_eq!(lab.start(), Outcome::Running);
    wait_until("it was started again", || lab.tries("server.state") == 2);
    assert!(runs(lab.pid("server.state")));
}

/// As with systemd units and virtual machines, the processes are not our descendants.
#[test]
fn what_others_run_for_a_script_is_stopped_by_it_at_the_end_of_the_lease() {
    let mut lab = Lab::without_cable();
    let family = Family::new("test", &format!("elsewhere-{}", std::process::id()));
    let mut command = std::process::Command::new("/bin/sleep");
    command.arg("60");
    let launch = Launch { family: Some(&family), ..Launch::default() };
    let (mut machine, _output) = spawn(command, launch).expect("started");
    let pid = machine.pid();
    let slow = format!(
        "case $action in\nstart) touch $state;;\nstop) sleep 1; kill {pid}; rm -f $state;;\n\
         status) if [ -e $state ]; then echo running; else echo stopped; fi;;\nesac"
    );
    let machine_script = lab.script("machine", &slow, Duration::from_secs(10));
    lab.run(vec![machine_script]);
    assert_eq!(lab.start(), Outcome::Running);
    let over = latido_platform::clock::now();
    lab.resources.as_ref().expect("running").set_lease(group(), Some(over));
    assert_eq!(lab.stop(), Outcome::Stopped);
    wait_until("it has really ended", || machine.ended().is_some());
    family.leave();
}

/// The group stays here, because moving it would need the same failing stop.
#[test]
fn what_does_not_stop_for_a_restart_is_left_as_it_is() {
    let mut lab = Lab::without_cable();
    let stuck = GOOD.replace("stop) ", "stop) [ ! -e $state.stuck ] || exit 1; ");
    let database = lab.script("database", &stuck, Duration::from_secs(1));
    let server = program(&lab, "server");
    lab.run(vec![database, server]);
    assert_eq!(lab.start(), Outcome::Running);
    let stuck = lab.dir.join("database.state.stuck");
    std::fs::write(&stuck, "").expect("written");
    let resources = lab.resources.as_ref().expect("running");
    resources.orders().restart(group(), 0);
    let board = resources.board();
    wait_until("its stop has failed", || board.of(0)[0].last.is_some());
    wait_until("what depends on it runs again", || lab.tries("server") == 2);
    assert_eq!(board.of(0)[0].health, ResourceHealth::Runs);
    std::fs::remove_file(stuck).expect("removed");
    assert_eq!(lab.stop(), Outcome::Stopped);
}
