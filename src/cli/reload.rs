//! `latido reload`: a configuration reload, and its effect on this node's groups.
use super::command::{CommandError, ENGINE_BACK, conclude, timed};
use super::{DaemonArgs, forgotten};
use crate::cli::durations;
use latido_api::orders::{describe_state, is_under_way};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, ClientError, ControlRequest, Order};
use latido_core::io::Phase;
use latido_inspect::forgotten::{FilePurpose, LastingFiles};
use latido_inspect::reload_trial;
use latido_inspect::running::RunningNode;
use latido_messages::ids;
use latido_platform::backoff::poll_pause;
use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Time allowed for claiming a new group and beginning its start: a few heartbeats.
const CLAIMED: Duration = Duration::from_secs(5);
/// Timeout in seconds, also for other commands that trigger a reload.
pub(super) const WAIT: u32 = 60;

const AFTER: &str = "\
Unchanged resources keep running, removed ones are stopped, and new ones are started. Reload the
nodes one at a time, in any order. Without a reload, edits take effect only when the whole service
restarts. A file that is invalid, or that `latido apply` would refuse on this node, is reported and
changes nothing. SIGHUP does the same.

Example:  latido reload    ->  reload: applied in 0.21 s; stopped: old/192.168.0.21/24

Exit codes: 0 applied, 1 not applied or a new resource failed to start, 3 no daemon is running";

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ReloadArgs {
    /// Maximum time to wait for resources to stop and start.
    #[arg(long, value_name = "TIME", default_value = "60s", value_parser = durations::seconds)]
    wait: u32,
    /// Reload despite a new problem, such as a missing service or a check that would fail.
    #[arg(long)]
    force: bool,
    /// For `latido apply`: return to the previous file, without consulting the guards.
    #[arg(long, hide = true)]
    rollback: bool,
    /// For the daemon: only try the new file, and print the verdict as JSON.
    #[arg(long, hide = true)]
    trial: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn reload(args: &ReloadArgs) -> ExitCode {
    let dir = &args.place.runtime_dir;
    if args.trial {
        let Ok(verdict) = reload_trial::verdict(dir, args.force) else {
            return ExitCode::from(super::FAILED);
        };
        super::show(&(serde_json::to_string(&verdict).unwrap_or_default() + "\n"));
        return ExitCode::from(super::DONE);
    }
    if let Some(running) = RunningNode::at(dir) {
        let read = [FilePurpose::Configuration, FilePurpose::Keys];
        forgotten::warn(Some(&running.status.node), LastingFiles::of_daemon(&running).only(&read));
    }
    let state = (args.force || args.rollback).then(|| "force".to_owned());
    let request =
        ControlRequest { state, sure: args.rollback, ..ControlRequest::of(Order::Reload) };
    let done = send(dir, &request, args.wait);
    let checked = |note| match super::mon::mistake(dir) {
        Some(mistake) => {
            Err(CommandError::Failed(format!("latido.toml was applied, but {mistake}")))
        }
        None => Ok(note),
    };
    conclude(Order::Reload, done.and_then(checked))
}

/// Reloads the configuration. `sure`: the peers are known to accept its keys.
pub(super) fn read_again(
    runtime_dir: &Path,
    sure: bool,
    wait: u32,
) -> Result<String, CommandError> {
    send(runtime_dir, &ControlRequest { sure, ..ControlRequest::of(Order::Reload) }, wait)
}

/// A reload is applied once a new engine responds, and complete once that engine has started the
/// new resources.
fn send(runtime_dir: &Path, request: &ControlRequest, wait: u32) -> Result<String, CommandError> {
    let before = Client::connect(runtime_dir)?.status()?;
    let mut client = Client::connect(runtime_dir)?;
    let started = Instant::now();
    let timeout = Duration::from_secs(wait.into());
    let answer = match client.send_within(request, Some(timeout)) {
        Err(ClientError::Lost(_, error))
            if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) =>
        {
            return Err(CommandError::Failed(format!(
                "not applied after {} s: a changed group is still starting or stopping; the \
                 reload continues, see `latido status`",
                started.elapsed().as_secs()
            )));
        }
        other => other?,
    };
    for warning in answer.fix.iter().flat_map(|all| all.lines()) {
        super::complain(format_args!("reload: warning: {warning}"));
    }
    let note = answer.note.unwrap_or_else(|| "applied".into());
    if !answer.restarts {
        return Ok(note);
    }
    let read = Instant::now();
    let mut course = None;
    loop {
        let status = Client::connect(runtime_dir).and_then(|mut client| client.status());
        if let Some(report) = status.ok().filter(|report| report.pid != before.pid) {
            match outcome(&before, &report) {
                Some(Ok(())) if is_claiming(&before, &report) && read.elapsed() < CLAIMED => {}
                Some(Ok(())) => break,
                Some(Err(why)) => return Err(CommandError::Failed(format!("applied, but {why}"))),
                None => course = Some(busy(&report)),
            }
        }
        match &course {
            None if read.elapsed() >= ENGINE_BACK && started.elapsed() >= timeout => {
                let seconds = read.elapsed().as_secs();
                let why =
                    format!("the new engine has not responded after {seconds} s; see its log");
                return Err(CommandError::Failed(why));
            }
            Some(busy) if started.elapsed() >= timeout => {
                return Err(CommandError::Failed(format!(
                    "applied, but not complete after {wait} s: {busy}; see `latido status`"
                )));
            }
            _ => std::thread::sleep(poll_pause(read.elapsed())),
        }
    }
    let message = answer.messages.get(&note);
    let affects_clients = message.is(ids::reload_stopped) || message.is(ids::reload_longer_lease);
    let stopped = affects_clients.then(|| format!("; {note}"));
    Ok(timed("applied", started) + &stopped.unwrap_or_default())
}

fn is_busy(group: &GroupReport) -> bool {
    group.local.known().is_some_and(is_under_way)
}

fn busy(now: &Report) -> String {
    let describe = |group: &GroupReport| match group.local.known() {
        Some(Phase::Unknown) => format!("{} is still being probed", group.name),
        Some(Phase::Stopped) => format!("{} is moving to another node", group.name),
        _ => describe_state(group),
    };
    let busy = now.groups.iter().filter(|group| is_busy(group) || is_moving(group));
    busy.map(describe).collect::<Vec<_>>().join(", ")
}

/// Whether the group is about to move, because of the new file or a command, not a failure.
fn is_moving(group: &GroupReport) -> bool {
    let fine = group.local == Phase::Stopped && !group.failed_here && !group.stopped_by_hand;
    fine && group.owner.is_none() && !group.candidates.is_empty()
}

/// Whether a new group is about to start here: the node found it stopped and is claiming it.
fn is_claiming(before: &Report, now: &Report) -> bool {
    let is_new = |group: &&GroupReport| before.groups.iter().all(|known| known.name != group.name);
    let free = |group: &GroupReport| group.waits_for.is_none() && group.held_back.is_none();
    now.groups.iter().filter(is_new).any(|group| is_moving(group) && free(group))
}

/// Whether the group has left this node intentionally.
fn has_left(group: &GroupReport) -> bool {
    let meant = group.stopped_by_hand || group.owner.is_some() && !group.failed_here;
    group.local == Phase::Stopped && meant
}

/// The result for the groups that were running here, or `None` while it is pending.
fn outcome(before: &Report, now: &Report) -> Option<Result<(), String>> {
    if now.groups.iter().any(is_busy) {
        return None;
    }
    let ran = |group: &&GroupReport| {
        let known = before.groups.iter().find(|known| known.name == group.name);
        known.is_some_and(|known| known.local == Phase::Running)
    };
    let is_new = |group: &&GroupReport| before.groups.iter().all(|known| known.name != group.name);
    if let Some(group) = now.groups.iter().filter(is_new).find(|group| group.failed_here) {
        let name = &group.name;
        return Some(Err(format!(
            "the new group {name} could not be started here. Fix the resource named in the \
             daemon's log, then run `latido failback --group {name}`"
        )));
    }
    let gone = || now.groups.iter().filter(ran).filter(|group| group.local != Phase::Running);
    if gone().any(is_moving) {
        return None;
    }
    let lost = gone().find(|group| !has_left(group));
    Some(lost.map_or(Ok(()), |group| {
        let name = &group.name;
        let now_where = match group.owner.as_deref() {
            Some(owner) => format!("it runs on {owner} now"),
            None => "it is not running on any node".to_owned(),
        };
        let why = match (group.failed_here, group.local.known()) {
            (_, Some(Phase::Blocked)) => "could not be stopped here",
            (true, _) => "could not be started here with the new configuration",
            (false, _) => "is no longer running here",
        };
        Err(format!(
            "{name} {why}; {now_where}. Fix the resource named in the daemon's log, then run \
             `latido failback --group {name}`"
        ))
    }))
}

#[cfg(test)]
mod tests {
    use super::*;

    fn report(local: &str, owner: Option<&str>) -> Report {
        let group = GroupReport {
            name: "web".into(),
            local: local.into(),
            owner: owner.map(str::to_owned),
            failed_here: local == "stopped",
            ..GroupReport::default()
        };
        Report { node: "pi".into(), groups: vec![group], ..Report::default() }
    }

    #[test]
    fn a_reload_is_done_when_what_ran_here_runs_again() {
        let before = report("running", Some("pi"));
        for local in ["unknown", "starting", "stopping"] {
            assert_eq!(outcome(&before, &report(local, Some("pi"))), None);
        }
        assert_eq!(outcome(&before, &report("running", Some("pi"))), Some(Ok(())));
        assert_eq!(outcome(&report("stopped", None), &report("stopped", None)), Some(Ok(())));
        let mut other = report("stopped", Some("debian"));
        other.groups[0].failed_here = false;
        assert_eq!(outcome(&before, &other), Some(Ok(())), "it moved as configured");
        // A new group: first unclaimed, then failed.
        let mut new = report("stopped", None);
        (new.groups[0].failed_here, new.groups[0].candidates) = (false, vec!["pi".into()]);
        assert!(is_claiming(&Report::default(), &new));
        let failed = outcome(&Report::default(), &report("stopped", None)).expect("decided");
        assert!(failed.expect_err("it has failed").contains("could not be started here"));
        let moved = outcome(&before, &report("stopped", Some("debian"))).expect("decided");
        let why = moved.expect_err("it has left");
        assert!(why.contains("runs on debian now") && why.contains("failback"), "{why}");
    }
}
