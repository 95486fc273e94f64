//! `latido watchdog`: has the device handed over, and proves that it resets this machine.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use clap::Subcommand;
use latido_api::{Client, ClientError, Order};
use latido_config::{Durability, replace_file};
use latido_platform::watchdog::{APART, ResetTest, WatchdogRequest, holder, open};
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Beyond its timeout, before a watchdog counts as one that does not bite.
const MARGIN: Duration = Duration::from_secs(5);

const HAND_OVER: (&str, &str) = (
    "/etc/systemd/system.conf.d/60-latido-watchdog.conf",
    "# The watchdog is Latido's: its engine pets it ([watchdog] of latido.toml).
# While Latido does not run, nothing resets this machine when it hangs.
[Manager]
RuntimeWatchdogSec=0
",
);
const MANAGER: (&str, &str) = (
    "/etc/systemd/system/latido.service.d/watchdog.conf",
    "# Where the init system keeps the watchdog: it reboots this machine when the engine has not
# vouched for it for so long. No proof: it waits for processes that cannot be killed.
[Unit]
FailureAction=reboot-immediate

[Service]
# A failure is a silent engine, not a mistake in the configuration: that would reboot for ever.
ExecStartPre=
SuccessExitStatus=1
Restart=no
WatchdogSec=5s
WatchdogSignal=SIGKILL
Environment=LATIDO_FAILURE_ACTION=reboot-immediate
",
);

const SETUP: &str = "\
A watchdog has one keeper. On Raspberry Pi OS, and wherever RuntimeWatchdogSec= is set, that is the
init system. Without --write nothing is changed.

Exit codes: 0 shown or written, 1 failed";
const TEST: &str = "\
With a running daemon: its engine pets the watchdog no more. Without one: the device is opened and
left alone. Without --yes-really nothing happens, and you are told what would.

Exit codes: 1 refused, or it did NOT reset this machine (it is petted or stopped again). There is no
other one: where the watchdog works, this command does not come back. How long it took is kept
in the state directory: the next start of the daemon counts with it, `latido status` names it.";

#[derive(clap::Args, Clone, Debug)]
pub(super) struct WatchdogArgs {
    #[command(subcommand)]
    what: WatchdogCommand,
}

#[derive(Subcommand, Clone, Debug)]
enum WatchdogCommand {
    /// Show, or write, what hands the watchdog over to Latido.
    Setup(WatchdogSetupArgs),
    /// Prove that the watchdog resets this machine: it resets this machine.
    Test(WatchdogTestArgs),
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = SETUP)]
struct WatchdogSetupArgs {
    /// Write it.
    #[arg(long)]
    write: bool,
    /// Leave the device with the init system, and have that reboot this machine when Latido hangs.
    #[arg(long)]
    manager: bool,
    /// The device.
    #[arg(long, value_name = "PATH", default_value = "/dev/watchdog0")]
    device: PathBuf,
    /// Where the machine's files are, such as a mounted card.
    #[arg(long, value_name = "DIR", default_value = "/")]
    root: PathBuf,
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = TEST)]
struct WatchdogTestArgs {
    /// It is meant: this machine is reset.
    #[arg(long)]
    yes_really: bool,
    /// Without a running daemon: the device.
    #[arg(long, value_name = "PATH", default_value = "/dev/watchdog0")]
    device: PathBuf,
    /// Without a running daemon: its timeout.
    #[arg(long, value_name = "SECONDS", default_value_t = 10)]
    timeout: u32,
    /// Where the daemon notes what must outlive the machine's start.
    #[arg(long, value_name = "DIR", default_value = latido_node::run_dir::STATE_DIR)]
    state_dir: PathBuf,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(args: &WatchdogArgs) -> ExitCode {
    match &args.what {
        WatchdogCommand::Setup(args) => match setup(args) {
            Ok(text) if super::show(&text) => ExitCode::from(super::DONE),
            Ok(_) => ExitCode::from(super::FAILED),
            Err(why) => {
                super::complain(why);
                ExitCode::from(super::FAILED)
            }
        },
        WatchdogCommand::Test(args) => conclude(Order::WatchdogTest, test(args)),
    }
}

fn setup(args: &WatchdogSetupArgs) -> Result<String, String> {
    let (path, content) = if args.manager { MANAGER } else { HAND_OVER };
    let mut text = String::new();
    let own_machine = args.root == Path::new("/");
    if !args.root.join("etc").is_dir() {
        return Err(format!("{} is no system: it has no etc", args.root.display()));
    }
    if let Some(holder) = holder(&args.device).filter(|_| own_machine) {
        text.push_str(&format!("{} is held by {holder}.\n", args.device.display()));
        if !holder.is_init() && !args.manager {
            let why = "that is not the init system: end that program, and see that it is not \
                       started again (`systemctl disable --now`)";
            return Err(format!("{}{why}", text.replace('\n', " ")));
        }
    } else if own_machine && !args.device.exists() {
        text.push_str(&format!(
            "There is no {} here: load its driver first (`latido doctor` names it).\n",
            args.device.display()
        ));
    } else if own_machine {
        text.push_str(&format!("Nobody holds {} now.\n", args.device.display()));
    }
    let target = args.root.join(path.trim_start_matches('/'));
    if args.write {
        write(&target, content)
            .map_err(|error| format!("{}: {error}; run as root?", target.display()))?;
        text.push_str(&format!("{} is written.\n", target.display()));
    } else {
        text.push_str(&format!("With --write this becomes {}:\n\n{content}\n", target.display()));
    }
    text.push_str(if args.manager {
        "Then: systemctl daemon-reload && systemctl restart latido\n"
    } else {
        "Then: systemctl daemon-reexec (or restart this machine), and start Latido with\n\
         [watchdog] in its configuration. Prove it once: latido watchdog test\n"
    });
    Ok(text)
}

fn write(path: &Path, content: &str) -> std::io::Result<()> {
    if let Some(folder) = path.parent() {
        fs::create_dir_all(folder)?;
    }
    replace_file(path, content.as_bytes(), 0o644, Durability::PowerCut)
}

fn test(args: &WatchdogTestArgs) -> Result<String, CommandError> {
    let mut client = match Client::connect(&args.place.runtime_dir) {
        Ok(client) => client,
        Err(ClientError::NotRunning(_)) => return test_alone(args),
        Err(error) => return Err(error.into()),
    };
    let answer = client.order_meant(Order::WatchdogTest, args.yes_really)?;
    super::show(&format!("{}\n", answer.note.unwrap_or_default()));
    let watchdog = client.status().map(|report| report.watchdog).unwrap_or_default();
    let bound = watchdog.bound_ms.unwrap_or(60_000);
    // A chip on a pin and the service manager have no timeout of their own to be measured.
    let marks = watchdog.identity.zip(watchdog.timeout_ms).and_then(|(identity, timeout)| {
        begin(&args.state_dir, &identity, Duration::from_millis(timeout))
    });
    wait(Duration::from_millis(bound) + MARGIN, marks);
    client.order_meant(Order::WatchdogResume, true)?;
    Err(CommandError::Failed(format!(
        "this machine was NOT reset within {bound} ms: its watchdog protects nothing. It is petted \
         again; look at its driver (`dmesg`) and try another device"
    )))
}

fn test_alone(args: &WatchdogTestArgs) -> Result<String, CommandError> {
    let device = args.device.display();
    if !args.yes_really {
        return Err(CommandError::Failed(format!(
            "this opens {device} and leaves it alone: this machine is reset {} s later, and what \
             runs here ends without being stopped. If that is what you want: latido watchdog test \
             --yes-really",
            args.timeout
        )));
    }
    let wanted = WatchdogRequest {
        device: args.device.clone(),
        timeout: Duration::from_secs(args.timeout.into()),
        pretimeout: None,
    };
    let armed = open(&wanted).map_err(|refused| CommandError::Failed(refused.to_string()))?;
    let info = armed.info().clone();
    super::show(&format!("{device} ({}), timeout {} s\n", info.identity, info.said.as_secs()));
    wait(info.timeout + MARGIN, begin(&args.state_dir, &info.identity, info.said));
    let stopped = if armed.disarm() { "It is stopped again" } else { "It goes on" };
    Err(CommandError::Failed(format!(
        "this machine was NOT reset within {} s: {device} protects nothing. {stopped}",
        info.timeout.as_secs()
    )))
}

/// Notes from now on how long it takes.
fn begin(state_dir: &Path, identity: &str, timeout: Duration) -> Option<ResetTest> {
    let marks = ResetTest::begin(state_dir, identity, timeout);
    let say = |error: &std::io::Error| {
        let place = state_dir.display();
        super::complain(format_args!("how long it takes is not kept in {place}: {error}"));
    };
    marks.inspect_err(say).ok()
}

/// Says every second how long it still takes.
fn wait(span: Duration, mut marks: Option<ResetTest>) {
    let end = Instant::now() + span;
    let mut told = u64::MAX;
    while let Some(left) = end.checked_duration_since(Instant::now()) {
        if left.as_secs() < told {
            told = left.as_secs();
            super::show(&format!("nobody pets it; {told} s until it counts as broken\n"));
            let _ = std::io::stdout().flush();
        }
        if let Some(marks) = &mut marks {
            let _ = marks.mark();
        }
        std::thread::sleep(left.min(APART));
    }
    if let Some(marks) = marks {
        let _ = marks.never();
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    fn setup_in(root: &Path, write: bool, manager: bool) -> String {
        let device = "/dev/no-such-watchdog".into();
        setup(&WatchdogSetupArgs { write, manager, device, root: root.to_owned() }).expect("done")
    }

    #[test]
    fn the_drop_in_is_shown_first_and_written_only_when_asked() {
        let root = TempDir::new();
        fs::create_dir_all(root.join("etc")).expect("a system");
        for ((path, content), manager) in [(HAND_OVER, false), (MANAGER, true)] {
            let target = root.join(path.trim_start_matches('/'));
            let text = setup_in(&root, false, manager);
            assert!(text.contains(content) && !target.exists(), "{text}");
            let text = setup_in(&root, true, manager);
            assert!(text.contains("is written"), "{text}");
            assert_eq!(fs::read_to_string(&target).expect("written"), content);
        }
    }

    #[test]
    fn a_test_without_the_word_opens_nothing() {
        let args = WatchdogTestArgs {
            yes_really: false,
            device: "/dev/null".into(),
            timeout: 1,
            state_dir: "/nowhere".into(),
            place: DaemonArgs { runtime_dir: "/nowhere".into() },
        };
        let Err(CommandError::Failed(why)) = test(&args) else { panic!("not refused") };
        assert!(why.contains("--yes-really"), "{why}");
    }
}
