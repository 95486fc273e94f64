//! `latido reload`: has the file read again, and reports what has become of the groups that run
//! here.
use super::DaemonArgs;
use super::command::{CommandError, conclude, is_under_way, state, timed};
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, ClientError, Order};
use latido_core::io::Phase;
use latido_messages::ids;
use std::io::ErrorKind;
use std::path::Path;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Between two looks at the status.
const LOOK: Duration = Duration::from_millis(10);
/// How long a new engine may take after a reload.
const ENGINE_BACK: Duration = Duration::from_secs(10);
/// By then a new group is claimed, if it can be: some heartbeats, and its start has begun.
const CLAIMED: Duration = Duration::from_secs(5);
/// How long other commands wait that have the file read again.
pub(super) const WAIT: u32 = 60;

const AFTER: &str = "\
What is in both files goes on. What is only in the old one is stopped where it runs; what is new is
started. One node after the other, in any order. Without it an edited file is read when the whole
service starts, and never before. A bad file changes nothing and is told. SIGHUP does the same.

Example:  latido reload    ->  reload: in force in 0.21 s; stopped: old/192.168.0.21/24

Exit codes: 0 in force, 1 not changed, or something new does not start, 3 no daemon runs here";

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ReloadArgs {
    /// Wait at most so long for what is stopped and started.
    #[arg(long, value_name = "SECONDS", default_value_t = WAIT)]
    wait: u32,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn reload(args: &ReloadArgs) -> ExitCode {
    let done = read_again(&args.place.runtime_dir, false, args.wait);
    let checked = |note| match super::mon::mistake(&args.place.runtime_dir) {
        Some(mistake) => {
            Err(CommandError::Failed(format!("latido.toml is in force, but {mistake}")))
        }
        None => Ok(note),
    };
    conclude(Order::Reload, done.and_then(checked))
}

/// What has changed is in force once a new engine answers, and done once it has started what is
/// new.
pub(super) fn read_again(
    runtime_dir: &Path,
    sure: bool,
    wait: u32,
) -> Result<String, CommandError> {
    let mut client = Client::connect(runtime_dir)?;
    let before = client.status()?;
    let started = Instant::now();
    let patience = Duration::from_secs(wait.into());
    let answer = match client.reload_within(sure, patience) {
        Err(ClientError::Lost(_, error))
            if matches!(error.kind(), ErrorKind::WouldBlock | ErrorKind::TimedOut) =>
        {
            return Err(CommandError::Failed(format!(
                "not in force after {} s: a group that changes is still being started or stopped; \
                 it goes on by itself, see `latido status`",
                started.elapsed().as_secs()
            )));
        }
        other => other?,
    };
    let note = answer.note.unwrap_or_else(|| "in force".into());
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
                Some(Err(why)) => return Err(CommandError::Failed(format!("in force, but {why}"))),
                None => course = Some(busy(&report)),
            }
        }
        match &course {
            None if read.elapsed() >= ENGINE_BACK => {
                let seconds = ENGINE_BACK.as_secs();
                let why = format!("the new engine does not answer after {seconds} s; see its log");
                return Err(CommandError::Failed(why));
            }
            Some(busy) if started.elapsed() >= patience => {
                return Err(CommandError::Failed(format!(
                    "in force, but not done after {wait} s: {busy}; see `latido status`"
                )));
            }
            _ => std::thread::sleep(LOOK),
        }
    }
    let stopped = answer.messages.get(&note).is(ids::reload_stopped).then(|| format!("; {note}"));
    Ok(timed("in force", started) + &stopped.unwrap_or_default())
}

fn is_busy(group: &GroupReport) -> bool {
    group.local.known().is_some_and(is_under_way)
}

fn busy(now: &Report) -> String {
    let told = |group: &GroupReport| match group.local.known() {
        Some(Phase::Unknown) => format!("{} is still being looked at", group.name),
        Some(Phase::Stopped) => format!("{} is on its way to another node", group.name),
        _ => state(group),
    };
    let busy = now.groups.iter().filter(|group| is_busy(group) || is_moving(group));
    busy.map(told).collect::<Vec<_>>().join(", ")
}

/// Nothing has failed, and another node is about to have it, as the new file or somebody says.
fn is_moving(group: &GroupReport) -> bool {
    let fine = group.local == Phase::Stopped && !group.failed_here && !group.stopped_by_hand;
    fine && group.owner.is_none() && !group.candidates.is_empty()
}

/// Whether a new group is about to be started here: the node has found that nothing of it runs, and
/// claims it now.
fn is_claiming(before: &Report, now: &Report) -> bool {
    let is_new = |group: &&GroupReport| before.groups.iter().all(|known| known.name != group.name);
    let free = |group: &GroupReport| group.waits_for.is_none() && group.held_back.is_none();
    now.groups.iter().filter(is_new).any(|group| is_moving(group) && free(group))
}

/// It runs here no longer, as was intended.
fn has_left(group: &GroupReport) -> bool {
    let meant = group.stopped_by_hand || group.owner.is_some() && !group.failed_here;
    group.local == Phase::Stopped && meant
}

/// What has become of the groups that ran here; `None`: that is not decided yet.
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
            "the new group {name} could not be started here: the daemon's log names the resource. \
             Mend it, then: latido failback --group {name}"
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
            None => "it runs nowhere".to_owned(),
        };
        let why = match (group.failed_here, group.local.known()) {
            (_, Some(Phase::Blocked)) => "could not be stopped here",
            (true, _) => "could not be started here as the new file has it",
            (false, _) => "does not run here any more",
        };
        Err(format!(
            "{name} {why}: the daemon's log names the resource; {now_where}. Mend it, then: latido \
             failback --group {name}"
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
        assert_eq!(outcome(&before, &other), Some(Ok(())), "it went where the file has it");
        // A new one: nobody has claimed it yet, then it fails.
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
