//! Tests of the supervisor.
use super::*;
use latido_testing::{TempDir, wait_for};
use std::path::Path;
use std::sync::mpsc::{Receiver, Sender, channel};

struct Recorder(Sender<String>);

impl SupervisorHooks for Recorder {
    fn release(&mut self) -> Result<Vec<String>, String> {
        let _ = self.0.send("RELEASE".into());
        Ok(vec!["192.0.2.1".into()])
    }

    fn say(&mut self, _: Level, text: &str) {
        let _ = self.0.send(text.into());
    }
}

struct Scene {
    dir: TempDir,
    writer: OwnedFd,
    logged: Receiver<String>,
    thread: Option<std::thread::JoinHandle<u8>>,
}

const POLICY: RestartPolicy = RestartPolicy {
    quick: Duration::from_secs(600),
    free: 3,
    first_wait: Duration::from_millis(20),
    longest_wait: Duration::from_millis(100),
    release_from: Duration::from_millis(40),
};

/// A supervisor whose engine is a shell script; `$DIR` is its temporary directory.
fn scene(script: &str) -> Scene {
    let dir = TempDir::new();
    let script = format!("DIR={}; echo $$ >>$DIR/pids; {script}", dir.display());
    // Under nohup(1) the shell would inherit an ignored SIGHUP and could not trap it.
    let args = ["--default-signal=HUP", "/bin/sh", "-c", &script];
    start(dir, Path::new("/usr/bin/env"), args.map(OsString::from).into())
}

fn start(dir: TempDir, program: &Path, args: Vec<OsString>) -> Scene {
    let (signals, writer) = Signals::from_pipe().expect("pipe");
    let (sender, logged) = channel();
    let plan = SupervisorPlan {
        program: program.into(),
        args,
        hold_back: false,
        refused: 1,
        patience: POLICY,
    };
    let thread = std::thread::spawn(move || run(&plan, &signals, &mut Recorder(sender)));
    Scene { dir, writer, logged, thread: Some(thread) }
}

impl Scene {
    fn signal(&self, number: i32) {
        rustix::io::write(&self.writer, &[number as u8]).expect("signal");
    }

    /// Waits until a file in the test directory has `count` lines.
    fn lines(&self, file: &str, count: usize) -> Vec<String> {
        wait_for(Duration::from_secs(20), &format!("{count} lines in {file}"), || {
            let text = std::fs::read_to_string(self.dir.join(file)).unwrap_or_default();
            let complete = text.ends_with('\n') && text.lines().count() >= count;
            complete.then(|| text.lines().map(str::to_owned).collect())
        })
    }

    fn kill(&self, pid: &str) {
        let pid = Pid::from_raw(pid.parse().expect("pid")).expect("pid");
        rustix::process::kill_process(pid, Signal::KILL).expect("kill");
    }

    fn end(mut self) -> (u8, Vec<String>) {
        let code = self.thread.take().expect("thread").join().expect("supervisor");
        (code, self.logged.try_iter().collect())
    }
}

const TRAPS: &str = "trap 'echo term >>$DIR/got; exit 0' TERM; trap 'echo hup >>$DIR/got' HUP; \
                     echo ready >>$DIR/ready; while :; do sleep 0.01; done";

#[test]
fn an_orderly_end_is_not_repeated() {
    let (code, logged) = scene("exit 0").end();
    assert_eq!((code, logged), (0, vec![]));
}

#[test]
fn signals_are_passed_on_and_the_engine_ends_in_order() {
    let scene = scene(TRAPS);
    scene.lines("ready", 1);
    scene.signal(signal::HANGUP);
    assert_eq!(scene.lines("got", 1), ["hup"]);
    scene.signal(signal::INTERRUPT);
    assert_eq!(scene.lines("got", 2), ["hup", "term"]);
    let (code, logged) = scene.end();
    assert_eq!((code, logged), (0, vec![]));
}

#[test]
fn a_killed_engine_is_back_at_once_with_its_guardian() {
    let scene = scene(&format!("echo $LATIDO_SUPERVISOR >>$DIR/guardian; {TRAPS}"));
    for death in 1..=3 {
        let pid = scene.lines("pids", death)[death - 1].clone();
        scene.lines("ready", death);
        let killed = Instant::now();
        scene.kill(&pid);
        scene.lines("pids", death + 1);
        assert!(killed.elapsed() < Duration::from_secs(2), "{:?}", killed.elapsed());
    }
    scene.lines("ready", 4);
    assert_eq!(scene.lines("guardian", 4)[3], std::process::id().to_string());
    scene.signal(signal::TERMINATE);
    let (code, logged) = scene.end();
    assert_eq!(code, 0);
    let killed = logged.iter().filter(|text| text.contains("killed by signal 9")).count();
    assert_eq!((killed, logged.contains(&"RELEASE".to_owned())), (3, false), "{logged:?}");
}

#[test]
fn an_engine_that_keeps_dying_is_started_ever_more_rarely_and_its_addresses_removed() {
    let scene = scene("exit 101");
    scene.lines("pids", 7);
    scene.signal(signal::TERMINATE);
    let (code, logged) = scene.end();
    assert_eq!(code, 1);
    let first_release = logged.iter().position(|text| text == "RELEASE").expect("released");
    let deaths = logged[..first_release].iter().filter(|text| text.contains("code 101")).count();
    // Three immediate restarts, one after 20 ms; the addresses are removed before the 40 ms delay.
    assert_eq!(deaths, 5, "{logged:?}");
    assert!(logged.iter().any(|text| text.contains("addresses removed: 192.0.2.1")), "{logged:?}");
}

#[test]
fn a_wrong_configuration_is_not_tried_again() {
    let (code, logged) = scene("echo x >>$DIR/tries; exit 78").end();
    assert_eq!((code, logged[0].as_str(), logged.len()), (1, "RELEASE", 2), "{logged:?}");
    assert!(logged[1].contains("cannot start"), "{logged:?}");
}

#[test]
fn an_engine_that_wants_to_start_anew_is_started_anew_and_nothing_is_said() {
    let script = "if [ -e $DIR/once ]; then exit 0; fi; echo x >$DIR/once; sleep 1.1; exit 76";
    let (code, logged) = scene(script).end();
    assert_eq!((code, logged), (0, vec![]));
    let scene = scene("exit 76");
    scene.lines("pids", 5);
    scene.signal(signal::TERMINATE);
    let (code, logged) = scene.end();
    assert_eq!((code, logged.contains(&"RELEASE".to_owned())), (1, true), "{logged:?}");
}

#[test]
fn a_second_daemon_ends_and_touches_nothing() {
    let (code, logged) = scene("exit 75").end();
    assert_eq!((code, logged), (1, vec![]));
}

#[test]
fn a_program_that_cannot_be_started_is_told() {
    let dir = TempDir::new();
    let (code, logged) = start(dir, Path::new("/nonexistent/latido"), vec![]).end();
    assert_eq!((code, logged[0].as_str()), (1, "RELEASE"), "{logged:?}");
    assert!(logged[1].contains("cannot start /nonexistent/latido"), "{logged:?}");
}

#[test]
fn an_engine_that_dies_while_ending_is_not_started_again() {
    let scene = scene(
        "trap 'kill -9 $$' TERM; echo ready >>$DIR/ready; \
                                 while :; do sleep 0.01; done",
    );
    scene.lines("ready", 1);
    scene.signal(signal::TERMINATE);
    let (code, logged) = scene.end();
    assert_eq!((code, logged[0].as_str()), (1, "RELEASE"), "{logged:?}");
    assert!(logged[1].contains("services may still be running"), "{logged:?}");
}

#[test]
fn signals_are_held_back_in_the_child_alone() {
    let blocked = |hold: bool| {
        // Run `grep` directly, because some shells clear the signal mask at start-up.
        let mut command = Command::new("grep");
        command.args(["SigBlk", "/proc/self/status"]);
        if hold {
            signal::hold_back_in(&mut command, &FORWARDED);
        }
        let text = String::from_utf8(command.output().expect("grep").stdout).expect("utf-8");
        let hex = text.trim().rsplit('\t').next().expect("a mask");
        u64::from_str_radix(hex, 16).expect("hexadecimal")
    };
    let expected = FORWARDED.iter().fold(0u64, |mask, signal| mask | 1 << (signal - 1));
    assert_eq!(blocked(true), expected);
    assert_eq!(blocked(false), 0, "nothing is held back in the parent");
}

#[test]
fn every_engine_finds_what_the_one_before_it_has_left() {
    let script = "set -- $LATIDO_DRAWER; readlink /proc/$$/fd/$2 /proc/$$/fd/$3 >>$DIR/ends; \
                  [ $(wc -l <$DIR/ends) -lt 4 ]";
    let scene = scene(&format!("{script} && kill -9 $$; exit 0"));
    let ends = scene.lines("ends", 4);
    assert!(ends[0].starts_with("socket:") && ends[0] != ends[1], "{ends:?}");
    assert_eq!(ends[..2], ends[2..]);
    assert_eq!(scene.end().0, 0);
}
