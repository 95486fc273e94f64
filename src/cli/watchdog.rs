//! `latido watchdog`: setup of the watchdog device, and a test that it resets this machine.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use crate::cli::durations;
use clap::Subcommand;
use latido_api::{Client, ClientError, Order};
use latido_config::{Durability, replace_file};
use latido_inspect::forgotten::FilePurpose;
use latido_platform::watchdog::{APART, ResetTest, WatchdogRequest, holder, open};
use std::fs;
use std::io::Write;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Time to wait beyond the timeout before declaring a watchdog broken.
const MARGIN: Duration = Duration::from_secs(5);

const HAND_OVER: (&str, &str) = (
    "/etc/systemd/system.conf.d/60-latido-watchdog.conf",
    "# Latido's engine feeds the watchdog (see [watchdog] in latido.toml).
# While Latido is not running, nothing resets this machine if it hangs.
[Manager]
RuntimeWatchdogSec=0
",
);
const MANAGER: (&str, &str) = (
    "/etc/systemd/system/latido.service.d/watchdog.conf",
    "# The init system keeps the watchdog and reboots this machine if the engine sends no keep-alive
# for WatchdogSec. This is not guaranteed: it waits for processes that cannot be killed.
[Unit]
FailureAction=reboot-immediate

[Service]
# Only a hung engine counts as a failure; a configuration error would cause a reboot loop.
ExecStartPre=
SuccessExitStatus=1
Restart=no
WatchdogSec=5s
WatchdogSignal=SIGKILL
Environment=LATIDO_FAILURE_ACTION=reboot-immediate
",
);

const SETUP: &str = "\
Only one process can hold a watchdog. On Raspberry Pi OS, and wherever RuntimeWatchdogSec= is set,
the init system holds it. Without --write, nothing is changed.

Exit codes: 0 shown or written, 1 failed";
const TEST: &str = "\
If the daemon is running, its engine stops feeding the watchdog. Otherwise, this command opens the
device and does not feed it. Without --yes-really, only shows what would happen.

If the watchdog works, this command never returns. The time until the reset is saved in the state
directory; the daemon uses it from its next start, and `latido status` shows it.

Exit codes: 1 refused, or this machine was NOT reset (the watchdog is fed again or disarmed)";

#[derive(clap::Args, Clone, Debug)]
pub(super) struct WatchdogArgs {
    #[command(subcommand)]
    what: WatchdogCommand,
}

#[derive(Subcommand, Clone, Debug)]
enum WatchdogCommand {
    /// Show or write the systemd settings that let Latido use the watchdog.
    Setup(WatchdogSetupArgs),
    /// Test the watchdog by letting it reset this machine.
    Test(WatchdogTestArgs),
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = SETUP)]
struct WatchdogSetupArgs {
    /// Write the file instead of showing it.
    #[arg(long)]
    write: bool,
    /// Leave the device to the init system, which then reboots this machine if Latido hangs.
    #[arg(long)]
    manager: bool,
    /// Watchdog device.
    #[arg(long, value_name = "PATH", default_value = "/dev/watchdog0")]
    device: PathBuf,
    /// Root directory of the target system, such as a mounted card.
    #[arg(long, value_name = "DIR", default_value = "/")]
    root: PathBuf,
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = TEST)]
struct WatchdogTestArgs {
    /// Confirm that this machine may be reset.
    #[arg(long)]
    yes_really: bool,
    /// Watchdog device, if no daemon is running.
    #[arg(long, value_name = "PATH", default_value = "/dev/watchdog0")]
    device: PathBuf,
    /// Watchdog timeout, if no daemon is running.
    #[arg(long, value_name = "TIME", default_value = "10s", value_parser = durations::seconds)]
    timeout: u32,
    /// State directory of the daemon.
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
        return Err(format!("{} is not a root file system: etc is missing", args.root.display()));
    }
    if let Some(holder) = holder(&args.device).filter(|_| own_machine) {
        text.push_str(&format!("{} is held by {holder}.\n", args.device.display()));
        if !holder.is_init() && !args.manager {
            let why = "That is not the init system: stop and disable that program (`systemctl \
                       disable --now`)";
            return Err(format!("{}{why}", text.replace('\n', " ")));
        }
    } else if own_machine && !args.device.exists() {
        text.push_str(&format!(
            "{} does not exist: load its driver first (`latido doctor` shows which).\n",
            args.device.display()
        ));
    } else if own_machine {
        text.push_str(&format!("{} is not in use.\n", args.device.display()));
    }
    let target = args.root.join(path.trim_start_matches('/'));
    if args.write {
        write(&target, content)
            .map_err(|error| format!("{}: {error}; run as root?", target.display()))?;
        text.push_str(&format!("Wrote {}.\n", target.display()));
    } else {
        text.push_str(&format!("Add --write to save this as {}:\n\n{content}\n", target.display()));
    }
    text.push_str(if args.manager {
        "Then run: systemctl daemon-reload && systemctl restart latido\n"
    } else {
        "Then run `systemctl daemon-reexec` (or reboot), and start Latido with\n[watchdog] in \
         its configuration. Test it once with `latido watchdog test`.\n"
    });
    Ok(text)
}

fn write(path: &Path, content: &str) -> std::io::Result<()> {
    super::forgotten::warn_of(FilePurpose::Other, path);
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
    // A GPIO watchdog chip and the service manager report no timeout to measure against.
    let marks = watchdog.identity.zip(watchdog.timeout_ms).and_then(|(identity, timeout)| {
        begin(&args.state_dir, &identity, Duration::from_millis(timeout))
    });
    wait(Duration::from_millis(bound) + MARGIN, marks);
    client.order_meant(Order::WatchdogResume, true)?;
    Err(CommandError::Failed(format!(
        "this machine was NOT reset within {bound} ms: its watchdog does not work. It is being \
         fed again; check its driver (`dmesg`) and try another device"
    )))
}

fn test_alone(args: &WatchdogTestArgs) -> Result<String, CommandError> {
    let device = args.device.display();
    if !args.yes_really {
        return Err(CommandError::Failed(format!(
            "this test opens {device} without feeding it: this machine resets {} s later, \
             without a clean shutdown. To proceed, run `latido watchdog test --yes-really`",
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
    let stopped = if armed.disarm() { "It was disarmed" } else { "It is still armed" };
    Err(CommandError::Failed(format!(
        "this machine was NOT reset within {} s: {device} does not work. {stopped}",
        info.timeout.as_secs()
    )))
}

/// Starts recording the time until the reset.
fn begin(state_dir: &Path, identity: &str, timeout: Duration) -> Option<ResetTest> {
    let marks = ResetTest::begin(state_dir, identity, timeout);
    let describe = |error: &std::io::Error| {
        let place = state_dir.display();
        super::complain(format_args!("cannot save the reset time in {place}: {error}"));
    };
    marks.inspect_err(describe).ok()
}

/// Prints a countdown once a second.
fn wait(span: Duration, mut marks: Option<ResetTest>) {
    let end = Instant::now() + span;
    let mut reported = u64::MAX;
    while let Some(left) = end.checked_duration_since(Instant::now()) {
        if left.as_secs() < reported {
            reported = left.as_secs();
            super::show(&format!("not feeding the watchdog; the test fails in {reported} s\n"));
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
            assert!(text.contains("Wrote "), "{text}");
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
