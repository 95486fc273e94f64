//! Fencing tests against mock programs that implement the real protocols.
use super::program::{FenceAction, FenceProgram};
use super::*;
use latido_config::ConfigSource;
use latido_testing::{TempDir, wait_for, write_script};
use std::fs;
use std::os::unix::fs::PermissionsExt;
use std::sync::mpsc::{Receiver, channel};
use std::time::Duration;

const SOON: Duration = Duration::from_secs(30);

/// A directory with mock fence devices and their call logs.
struct Bench {
    dir: TempDir,
}

impl Bench {
    fn new() -> Bench {
        Bench { dir: TempDir::new() }
    }

    fn script(&self, name: &str, text: &str) -> String {
        let path = self.dir.join(name);
        let text = text.replace("{dir}", &self.dir.display().to_string());
        write_script(&path, &format!("#!/bin/sh\ndir={}\n{text}", self.dir.display()));
        path.display().to_string()
    }

    fn touch(&self, name: &str) {
        fs::write(self.dir.join(name), "").expect("written");
    }

    fn remove(&self, name: &str) {
        fs::remove_file(self.dir.join(name)).expect("removed");
    }

    fn has(&self, name: &str) -> bool {
        self.dir.join(name).exists()
    }

    fn record(&self) -> Vec<String> {
        let text = fs::read_to_string(self.dir.join("record")).unwrap_or_default();
        text.lines().map(str::to_owned).collect()
    }

    /// A configuration with nodes `a` and `b` and these devices for both; expands `{dir}`.
    fn config(&self, devices: &str) -> NodeConfig {
        let keys = self.dir.join("keys");
        fs::write(&keys, format!("use 1\n1 {}\n", "5a".repeat(32))).expect("keys");
        fs::set_permissions(&keys, fs::Permissions::from_mode(0o600)).expect("mode");
        let text = format!(
            "[cluster]\nname = \"t\"\nnodes = [\"a\", \"b\"]\n[quorum]\nrule = \"fencing\"\n\
             [keys]\nfile = \"keys\"\n[[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n{}",
            devices.replace("{dir}", &self.dir.display().to_string())
        );
        let file = self.dir.join("latido.toml");
        fs::write(&file, text).expect("configuration");
        let loaded = latido_import::load(&ConfigSource::Latido(file));
        loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics))
    }

    fn start(&self, devices: &str) -> (Fences, Receiver<FenceResult>) {
        let (sender, reports) = channel();
        let report = move |report| sender.send(report).unwrap_or(());
        (Fences::start(&self.config(devices), 0, report).expect("threads"), reports)
    }
}

fn b() -> NodeId {
    NodeId::new(1).expect("in range")
}

fn tested(fences: &Fences, device: usize) -> Test {
    wait_for(SOON, "a self-test", || {
        let state = fences.board().of(b());
        let test = state.devices.get(device)?.test.clone();
        (test != Test::Pending).then_some(test)
    })
}

/// A script that simulates a switched power outlet and records its calls. It fails if the file
/// `broken-ACTION` exists, and hangs if `hang-ACTION` exists.
const PLUG: &str = r#"
echo "$# $* $LATIDO_ACTION $LATIDO_NODE $LATIDO_FROM" >> $dir/record
if [ -e $dir/hang-$LATIDO_ACTION ]; then sleep 300 & echo $! > $dir/child; wait; fi
if [ -e $dir/broken-$LATIDO_ACTION ]; then echo "no answer from the plug"; exit 1; fi
case $LATIDO_ACTION in
off) : > $dir/is-off;;
on) while [ -e $dir/hold-on ]; do sleep 0.01; done; rm -f $dir/is-off; : > $dir/was-on;;
esac
exit 0
"#;

/// A fence agent that reads options only from standard input; `status` exits with 2 if the power is
/// off. With `lazy`, the power goes off some time after `off` exits.
const AGENT: &str = r#"
while IFS= read -r line; do
  case $line in action=*) action=${line#action=};; plug=*) plug=${line#plug=};;
  passwd=*) passwd=${line#passwd=};; esac
done
echo "$# $action $plug $passwd" >> $dir/record
if [ -e $dir/broken-$action ]; then echo "Failed: unable to connect" >&2; exit 1; fi
case $action in
off) if [ -e $dir/lazy ]; then (sleep 0.3; : > $dir/is-off) >/dev/null 2>&1 & exit 0; fi
  if [ ! -e $dir/stuck ]; then : > $dir/is-off; fi;;
on) rm -f $dir/is-off;;
status) if [ -e $dir/is-off ]; then echo "Status: OFF"; exit 2; fi; echo "Status: ON";;
esac
exit 0
"#;

#[test]
fn a_command_switches_off_is_believed_and_switches_on_again() {
    let bench = Bench::new();
    bench.script("plug", PLUG);
    let (fences, reports) = bench.start(
        "[[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\", \"outlet\", \"3 4\"]\n",
    );
    assert_eq!(tested(&fences, 0), Test::Good);
    bench.touch("hold-on");
    assert!(fences.fence(b(), JobId(7)));
    let report = reports.recv_timeout(SOON).expect("a report");
    assert_eq!(report, FenceResult { node: b(), request: JobId(7), confirmed: true });
    // The fence was confirmed without waiting for the power to return.
    assert!(bench.has("is-off") && !bench.has("was-on"));
    bench.remove("hold-on");
    wait_for(SOON, "the power to return", || (!bench.has("is-off")).then_some(()));
    let called = |action: &str| format!("4 outlet 3 4 {action} b {action} b a");
    assert_eq!(bench.record(), ["monitor", "off", "on"].map(called));
    let last = wait_for(SOON, "the outcome", || fences.board().of(b()).last);
    assert_eq!((last.outcome.is_ok(), last.dark), (true, None));
    assert!(!fences.fence(NodeId::new(0).expect("in range"), JobId(1)), "nobody shoots himself");
}

#[test]
fn an_agent_is_believed_only_when_the_power_is_off() {
    let bench = Bench::new();
    bench.script("agent", AGENT);
    bench.touch("lazy");
    let (fences, reports) = bench.start(
        "[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"{dir}/agent\"\non = false\n\
         options = { plug = \"{node}-outlet\", passwd = \"a b=c\" }\n",
    );
    assert_eq!(tested(&fences, 0), Test::Good);
    assert_eq!(fences.board().of(b()).devices[0].power, Some(true));
    fences.fence(b(), JobId(1));
    assert!(reports.recv_timeout(SOON).expect("a report").confirmed);
    assert!(bench.has("is-off"));
    let record = bench.record();
    assert_eq!(
        record[..3],
        ["0 monitor", "0 status", "0 off"].map(|it| format!("{it} b-outlet a b=c"))
    );
    assert!(record.len() > 4, "asked until it was off: {record:?}");
    assert!(record[3..].iter().all(|line| line.starts_with("0 status")), "{record:?}");
}

#[test]
fn an_agent_that_leaves_the_power_on_proves_nothing_and_the_next_device_does() {
    let bench = Bench::new();
    bench.script("agent", AGENT);
    bench.script("plug", PLUG);
    bench.touch("stuck");
    let (fences, reports) = bench.start(
        "[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"{dir}/agent\"\ntimeout = \"400ms\"\n\
         tries = 2\n\
         [[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\ntries = 1\n",
    );
    tested(&fences, 1);
    fences.fence(b(), JobId(1));
    assert!(reports.recv_timeout(SOON).expect("a report").confirmed);
    let record = bench.record();
    let offs: Vec<&String> = record.iter().filter(|line| line.contains(" off ")).collect();
    assert_eq!(offs.len(), 3, "two tries of the first, one of the second: {offs:?}");
    assert!(offs[2].starts_with("2 off b"), "{offs:?}");
    assert!(reports.try_recv().is_err(), "one report");
}

#[test]
fn a_device_that_switches_nothing_is_not_asked_and_the_next_one_is() {
    let bench = Bench::new();
    bench.script("fence_crosslink", AGENT);
    bench.script("plug", PLUG);
    let (fences, reports) = bench.start(
        "[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"{dir}/fence_crosslink\"\n\
         [[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\n",
    );
    tested(&fences, 1);
    fences.fence(b(), JobId(1));
    assert!(reports.recv_timeout(SOON).expect("a report").confirmed);
    let record = bench.record();
    let offs: Vec<&String> = record.iter().filter(|line| line.contains(" off")).collect();
    assert!(offs.len() == 1 && offs[0].contains("off b"), "the plug alone: {offs:?}");
}

#[test]
fn a_message_on_a_disk_proves_nothing_before_it_was_obeyed() {
    let bench = Bench::new();
    bench.script("fence_sbd", AGENT);
    let (fences, reports) =
        bench.start("[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"{dir}/fence_sbd\"\n");
    tested(&fences, 0);
    fences.fence(b(), JobId(1));
    assert!(reports.recv_timeout(SOON).expect("a report").confirmed);
    let record = bench.record();
    let deadly = record.iter().filter(|line| line.contains("off") || line.contains("reboot"));
    assert_eq!(deadly.collect::<Vec<_>>().len(), 1, "{record:?}");
    assert!(record.iter().any(|line| line.contains("reboot")), "it waits for the node: {record:?}");
}

#[test]
fn the_failure_of_all_devices_is_reported_and_leaves_nothing_running() {
    let bench = Bench::new();
    bench.script("plug", PLUG);
    let (fences, reports) = bench.start(
        "[[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\ntimeout = \"500ms\"\n",
    );
    tested(&fences, 0);
    bench.touch("hang-off");
    fences.fence(b(), JobId(3));
    let report = reports.recv_timeout(SOON).expect("a report");
    assert_eq!(report, FenceResult { node: b(), request: JobId(3), confirmed: false });
    let why = fences.board().of(b()).last.expect("an outcome").outcome.expect_err("it failed");
    assert!(why.contains("`off` timed out after 500ms"), "{why}");
    let child = fs::read_to_string(bench.dir.join("child")).expect("its child");
    let gone = || {
        let stat = fs::read_to_string(format!("/proc/{}/stat", child.trim())).unwrap_or_default();
        (stat.is_empty() || stat.contains(") Z ")).then_some(())
    };
    wait_for(SOON, "its child to be killed with it", gone);
    bench.remove("hang-off");
    bench.touch("broken-off");
    fences.fence(b(), JobId(4));
    assert!(!reports.recv_timeout(SOON).expect("a report").confirmed);
    let state = fences.board().of(b());
    let why = state.last.expect("an outcome").outcome.expect_err("it failed");
    assert!(why.contains("exited with code 1: no answer from the plug"), "{why}");
    assert_eq!((state.count, state.since), (2, None));
    assert!(!bench.record().iter().any(|line| line.contains(" on b ")), "not off, not on");
}

#[test]
fn a_node_that_stays_off_is_reported_and_the_proof_remains() {
    let bench = Bench::new();
    bench.script("plug", PLUG);
    bench.touch("broken-on");
    let (fences, reports) =
        bench.start("[[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\ntries = 1\n");
    fences.fence(b(), JobId(1));
    assert!(reports.recv_timeout(SOON).expect("a report").confirmed);
    let dark = wait_for(SOON, "the failure", || fences.board().of(b()).last?.dark);
    assert!(dark.contains("no answer from the plug"), "{dark}");
    assert!(reports.try_recv().is_err(), "it changes nothing");
}

#[test]
fn a_self_test_reports_when_a_device_fails_and_recovers() {
    let bench = Bench::new();
    bench.script("agent", AGENT);
    bench.touch("broken-status");
    let (fences, _reports) = bench.start(
        "[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"{dir}/agent\"\ntest_every = \"20ms\"\n",
    );
    let Test::Failed(why) = tested(&fences, 0) else { panic!("it cannot be used") };
    assert!(why.contains("`status` exited with code 1: Failed: unable to connect"), "{why}");
    bench.remove("broken-status");
    let good = || (fences.board().of(b()).devices[0].test == Test::Good).then_some(());
    wait_for(SOON, "the mended device", good);
    bench.touch("broken-monitor");
    let failed = || matches!(fences.board().of(b()).devices[0].test, Test::Failed(_)).then_some(());
    wait_for(SOON, "the broken device", failed);
}

#[test]
fn a_fence_waits_for_no_self_test() {
    let bench = Bench::new();
    bench.script("plug", PLUG);
    bench.touch("hang-monitor");
    let (fences, reports) = bench
        .start("[[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\ntimeout = \"1h\"\n");
    wait_for(SOON, "the test to begin", || bench.has("child").then_some(()));
    fences.fence(b(), JobId(1));
    assert!(reports.recv_timeout(SOON).expect("a report").confirmed);
}

#[test]
fn a_missing_program_is_a_failed_test() {
    let bench = Bench::new();
    let (fences, reports) =
        bench.start("[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"fence_no_such_agent\"\n");
    let Test::Failed(why) = tested(&fences, 0) else { panic!("it cannot be used") };
    assert!(why.contains("cannot run `"), "{why}");
    fences.fence(b(), JobId(1));
    assert!(!reports.recv_timeout(SOON).expect("a report").confirmed);
}

fn program(device: &str) -> FenceProgram {
    let bench = Bench::new();
    let config = bench.config(&format!("[[fence]]\nnodes = [\"a\", \"b\"]\n{device}\n"));
    let device = config.fencing.devices[0].clone();
    FenceProgram { device, me: "a".into(), node: "b".into(), hand: None }
}

#[test]
fn stonith_is_called_as_its_manual_says_and_shows_no_password() {
    let words = |program: &FenceProgram, action| {
        let (command, input) = program.command(action, Duration::from_secs(20));
        let words: Vec<String> =
            command.get_args().map(|word| word.to_string_lossy().into_owned()).collect();
        let passwd = command
            .get_envs()
            .find(|(name, _)| *name == "passwd")
            .and_then(|(_, value)| Some(value?.to_string_lossy().into_owned()));
        (words.join(" "), passwd, String::from_utf8_lossy(&input).into_owned())
    };
    let ipmi = program("stonith = \"external/ipmi\"\noptions = { passwd = \"x\" }");
    let (line, passwd, input) = words(&ipmi, FenceAction::Off);
    assert_eq!(line, "-t external/ipmi -E -T off b");
    assert_eq!((passwd.as_deref(), input.as_str()), (Some("x"), ""));
    assert_eq!(words(&ipmi, FenceAction::Monitor).0, "-t external/ipmi -E -lS");
    let baytech = program("stonith = \"baytech\"\nparams = \"10.0.0.3 u s\"\nmethod = \"reset\"");
    let (line, _, input) = words(&baytech, baytech.fencing_action());
    assert_eq!(line, "-t baytech -F /dev/stdin -T reset b");
    assert_eq!(input, "10.0.0.3 u s\n");
    let listed = baytech.unknown(b"a c\n").expect("it does not know b");
    assert!(listed.contains("does not control b") && listed.contains("a, c"), "{listed}");
    assert_eq!(baytech.unknown(b"a\nB\n"), None);
}

#[test]
fn a_machine_ends_itself_and_tries_again_until_it_has() {
    let bench = Bench::new();
    let script = bench.script(
        "reset",
        "echo \"$1 $LATIDO_ACTION\" >> $dir/record\n\
         if [ ! -e $dir/first ]; then : > $dir/first; exit 1; fi\n: > $dir/reset-done\n",
    );
    let own = latido_config::SelfFence { command: vec![script, "-f".into()], takes: SOON / 100 };
    let own = SelfFencer::start(Some(&own), "a").expect("a thread");
    std::thread::sleep(Duration::from_millis(50));
    assert!(bench.record().is_empty(), "nobody has asked");
    own.reset();
    wait_for(SOON, "the second try", || bench.has("reset-done").then_some(()));
    assert_eq!(bench.record()[..2], ["-f reset", "-f reset"]);
}

#[test]
fn a_program_that_everybody_can_change_is_not_run() {
    let bench = Bench::new();
    let (plug, reset) = (bench.script("plug", PLUG), bench.script("reset", ""));
    let tables = "[[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\ntries = 1\n\
        [self_fence]\ncommand = [\"{dir}/reset\"]\n";
    let config = bench.config(tables);
    let own = config.fencing.own.as_ref().expect("configured");
    assert!(rejected(&config).is_empty() && self_fence::is_permitted(own));
    for path in [&plug, &reset] {
        fs::set_permissions(path, fs::Permissions::from_mode(0o777)).expect("mode");
    }
    let names: Vec<&str> = rejected(&config).into_iter().map(|(name, _)| name).collect();
    assert_eq!(names, [&plug, &reset]);
    assert!(!self_fence::is_permitted(own));
    let (fences, reports) = bench.start(tables);
    let test = tested(&fences, 0);
    assert!(matches!(&test, Test::Failed(why) if why.contains("chmod o-w")), "{test:?}");
    assert!(fences.fence(b(), JobId(1)));
    assert!(!reports.recv_timeout(SOON).expect("a report").confirmed);
    assert!(bench.record().is_empty(), "it was run");
    assert!(program::locate("sh").is_some_and(|path| path.is_absolute()), "found by its name");
}

#[test]
fn an_empty_program_fences_nobody() {
    let bench = Bench::new();
    fs::write(bench.script("plug", PLUG), "").expect("emptied");
    let tables = "[[fence]]\nnodes = [\"a\", \"b\"]\ncommand = [\"{dir}/plug\"]\ntries = 1\n";
    let (fences, reports) = bench.start(tables);
    let test = tested(&fences, 0);
    assert!(matches!(&test, Test::Failed(why) if why.contains("empty file")), "{test:?}");
    assert!(fences.fence(b(), JobId(1)));
    assert!(!reports.recv_timeout(SOON).expect("a report").confirmed);
}

/// The agent's options never appear in the debug output of a configuration.
#[test]
fn passwords_do_not_show() {
    let bench = Bench::new();
    let config = bench.config(
        "[[fence]]\nnodes = [\"a\", \"b\"]\nagent = \"fence_ipmilan\"\n\
         options = { ip = \"10.0.0.5\", passwd = \"hunter2\" }\n",
    );
    assert!(!format!("{config:?}").contains("hunter2"));
    assert_eq!(config.fencing.devices[0].name(), "fence_ipmilan 10.0.0.5");
    let open = bench.dir.join("latido.toml");
    fs::set_permissions(&open, fs::Permissions::from_mode(0o644)).expect("mode");
    let loaded = latido_import::load(&ConfigSource::Latido(open));
    assert!(loaded.diagnostics.iter().any(|found| found.message.contains("device's password")));
}
