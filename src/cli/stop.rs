//! `latido stop`: stops groups, or the daemon of this node.
use super::command::{CommandError, GroupArgs, WaitArgs, conclude, move_groups, timed};
use latido_api::orders::{describe_state, forecast, is_copying};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, ClientError, Order};
use latido_core::io::Phase;
use latido_engine::remove_left_ways;
use latido_inspect::doctor::gate;
use latido_messages::Language;
use latido_platform::backoff::poll_pause;
use latido_platform::gate::Tag;
use latido_platform::terminal;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fd::OwnedFd;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

const STOP: &str = "\
Without --group, stops the daemon on this node. Groups move to another node if one can take them,
and are stopped otherwise. No address or process is left behind. SIGTERM does the same. If clients
would lose their service, on this node or for lack of quorum on another, it warns, and on a terminal
it asks first.

With --group, stops the named groups wherever they run. They stay stopped on all nodes, even after
crashes and reboots, until you run `latido start --group NAME` on any node. The daemons keep
running. An unreachable node is updated when it returns.

Example:  latido stop --group ftp    ->  stop: ftp is stopped in 0.13 s

Exit codes: 0 stopped, or nothing was running; 1 refused or failed, or a group could not be stopped;
3 no daemon is running (with --group only)";

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = STOP)]
pub(super) struct StopArgs {
    #[command(flatten)]
    groups: GroupArgs,
    /// Do not ask, even if clients lose their service.
    #[arg(long, short)]
    yes: bool,
    #[command(flatten)]
    patience: WaitArgs,
}

pub(super) fn stop(args: &StopArgs) -> ExitCode {
    let groups = &args.groups.names();
    if !groups.is_empty() {
        let outcome = move_groups(Order::StopGroup, groups, &args.patience);
        report_uncopied(&args.patience.place.runtime_dir, groups);
        return conclude(Order::StopGroup, outcome);
    }
    // Compute the tag now: the runtime directory may be removed when the daemon exits.
    let gate = Tag::of_directory(&args.patience.place.runtime_dir);
    let outcome = match end_daemon(&args.patience, args.yes) {
        Err(CommandError::Client(ClientError::NotRunning(path))) => {
            match latido_node::run_dir::supervisor(&args.patience.place.runtime_dir) {
                Some((pid, process)) => end_supervisor(pid, &process, args.patience.limit()),
                None => Ok(nothing_runs(&path, &args.patience.place.runtime_dir)),
            }
        }
        outcome => outcome,
    };
    let outcome = outcome.map(|text| with_gate(text, &gate::left_by(gate)));
    conclude(Order::Stop, outcome)
}

/// Removes the routes and uplink rules that a killed daemon left behind.
fn nothing_runs(path: &Path, runtime: &Path) -> String {
    let none = format!("no daemon is running at {}", path.display());
    let stale = latido_resource::remove_stale_routes();
    match remove_left_ways(runtime) {
        false if stale => format!("{none}; removed its routes with stale source addresses"),
        true => format!(
            "{none}; removed the routing rules of its uplinks: the main routing table applies \
             again"
        ),
        false => format!("nothing to do: {none}"),
    }
}

/// Appends a warning if the node's lease gate is still attached and blocks its groups' addresses.
fn with_gate(text: String, places: &[String]) -> String {
    if places.is_empty() {
        return text;
    }
    format!(
        "{text}; but its lease gate is still on {}, and blocks the addresses of its groups on \
         this machine. {}",
        places.join(", "),
        gate::FIX
    )
}

/// Warns about files that were not copied when these groups stopped on this node.
fn report_uncopied(runtime: &Path, groups: &[String]) {
    for group in groups {
        if let Some(why) = latido_node::run_dir::take_uncopied(runtime, group) {
            super::complain(format_args!(
                "stop: not all files of {group} were copied ({why}). They stay on this node, and \
                 will be copied or reported when it reconnects to its peer"
            ));
        }
    }
}

/// Warns if clients would lose their service. On a terminal it asks first.
fn confirm(status: &Report, is_confirmed: bool) -> Result<(), CommandError> {
    let losses = forecast::of_stop(status);
    for loss in &losses {
        super::complain(format_args!("stop: warning: {}", loss.render(Language::of_locale())));
    }
    if losses.is_empty() || is_confirmed || !terminal::is_interactive() {
        return Ok(());
    }
    terminal::confirm().map_err(CommandError::Failed)
}

fn end_daemon(timeout: &WaitArgs, is_confirmed: bool) -> Result<String, CommandError> {
    let mut client = Client::connect(&timeout.place.runtime_dir)?;
    confirm(&client.status()?, is_confirmed)?;
    // Reconnect: the daemon may have closed the idle connection during the prompt.
    client = Client::connect(&timeout.place.runtime_dir)?;
    let before = client.status()?;
    // Open the pidfds while the processes are still running: the kernel reuses PIDs.
    let pids = [Some(before.pid), before.supervisor];
    let processes: Vec<OwnedFd> = pids.into_iter().flatten().filter_map(watch).collect();
    client.order(Order::Stop, &[])?;
    let started = Instant::now();
    let mut deadline = started + timeout.limit();
    let owned = before.groups.iter().filter(|group| group.local != Phase::Stopped);
    let owned: Vec<String> = owned.map(|group| group.name.clone()).collect();
    let mut last = before;
    for process in &processes {
        while !ends_within(process, poll_pause(started.elapsed())) {
            if let Ok(report) = client.status() {
                last = report;
            }
            if timeout.wait.is_none() && last.groups.iter().any(is_copying) {
                deadline = Instant::now() + timeout.limit();
            }
            if Instant::now() >= deadline {
                let runs = |group: &&GroupReport| group.local != Phase::Stopped;
                let busy = last.groups.iter().filter(runs).map(describe_state);
                return Err(CommandError::Failed(format!(
                    "timed out after {} s: {}; the shutdown continues, see the log",
                    timeout.limit().as_secs(),
                    busy.collect::<Vec<_>>().join(", ")
                )));
            }
        }
    }
    let runtime = &timeout.place.runtime_dir;
    report_uncopied(runtime, &owned);
    outcome_of_end(&last.node, &latido_node::run_dir::not_stopped(runtime), started)
}

fn outcome_of_end(
    node: &str,
    not_stopped: &[String],
    started: Instant,
) -> Result<String, CommandError> {
    if not_stopped.is_empty() {
        return Ok(timed(&format!("{node} has stopped"), started));
    }
    Err(CommandError::Failed(format!(
        "{node} has stopped, but {}; manually stop the resource named in the log",
        not_stopped.join(", ")
    )))
}

/// Stops a supervisor whose engine keeps exiting.
fn end_supervisor(pid: u32, process: &OwnedFd, wait: Duration) -> Result<String, CommandError> {
    let started = Instant::now();
    match pidfd_send_signal(process, Signal::TERM) {
        // The supervisor may have exited already.
        Ok(()) | Err(rustix::io::Errno::SRCH) => {}
        Err(error) => {
            let why = format!("cannot stop the supervisor, process {pid}: {error}; run as root");
            return Err(CommandError::Failed(why));
        }
    }
    while !ends_within(process, poll_pause(started.elapsed())) {
        if started.elapsed() >= wait {
            let wait = wait.as_secs();
            let why = format!("the supervisor, process {pid}, has not exited after {wait} s");
            return Err(CommandError::Failed(format!("{why}; see its log")));
        }
    }
    let text = "the engine kept exiting, so check for services still running here, and see the \
                log; the supervisor has stopped";
    Ok(timed(text, started))
}

fn watch(pid: u32) -> Option<OwnedFd> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw)?;
    pidfd_open(pid, PidfdFlags::empty()).ok()
}

fn ends_within(process: &OwnedFd, limit: Duration) -> bool {
    let limit = Timespec::try_from(limit).unwrap_or_default();
    let mut fds = [PollFd::new(process, PollFlags::IN)];
    matches!(poll(&mut fds, Some(&limit)), Ok(1..))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn an_end_that_left_a_group_running_has_failed() {
        assert!(outcome_of_end("pi", &[], Instant::now()).is_ok());
        let left = ["group ftp could not be stopped here and is blocked".to_owned()];
        let text = match outcome_of_end("pi", &left, Instant::now()) {
            Err(CommandError::Failed(text)) => text,
            other => panic!("{other:?}"),
        };
        assert!(text.contains("group ftp") && text.contains("manually"), "{text}");
    }

    #[test]
    fn a_gate_that_stays_is_told() {
        let text = with_gate("pi has stopped in 0.10 s".into(), &[]);
        assert_eq!(text, "pi has stopped in 0.10 s");
        let text = with_gate(text, &["eth0".into(), "eth1".into()]);
        assert!(text.contains("its lease gate is still on eth0, eth1, and blocks"), "{text}");
        assert!(text.contains("start Latido"), "{text}");
    }

    #[test]
    fn the_end_of_a_process_is_noticed() {
        let mut child = std::process::Command::new("cat")
            .stdin(std::process::Stdio::piped())
            .spawn()
            .expect("cat");
        let process = watch(child.id()).expect("pidfd");
        assert!(!ends_within(&process, Duration::ZERO));
        drop(child.stdin.take());
        let deadline = Instant::now() + Duration::from_secs(10);
        while !ends_within(&process, Duration::from_millis(10)) {
            assert!(Instant::now() < deadline);
        }
        child.wait().expect("reaped");
    }
}
