//! Drill steps that move groups, kill the engine or reset a machine.
use super::outage_timer::OutageMeter;
use super::{Disruption, Drill, DrillOutcome, OUT_OF_ORDER, status};
use crate::cli::fence::switch_off;
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, ClientError, ControlRequest, Order};
use latido_config::ResourceSpec;
use latido_messages::{Language, Message, msg};
use latido_platform::terminal;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use std::io::Write as _;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// Time to wait beyond the timeout before declaring a watchdog broken.
const MARGIN: Duration = Duration::from_secs(5);
/// The most addresses that are pinged at a time. Each gets a thousand pings a second.
const METERS_MAX: usize = 4;

fn is_mine(group: &GroupReport, report: &Report) -> bool {
    group.owner.as_deref() == Some(report.node.as_str())
}

/// Has the daemon move the groups to their standbys and back.
pub(super) fn switchover(drill: &Drill, report: &Report) -> DrillOutcome {
    let is_chosen = |group: &&GroupReport| match &drill.args.groups[..] {
        [] => group.prefer.len() > 1 && !group.stopped_by_hand,
        names => names.contains(&group.name),
    };
    let (mut details, mut fixes) = (Vec::new(), Vec::new());
    // Consent to a promotion is for one group.
    let (plain, promoting): (Vec<_>, Vec<_>) =
        report.groups.iter().filter(is_chosen).partition(|group| group.promotions.is_empty());
    for groups in [&plain[..]].into_iter().chain(promoting.chunks(1)).filter(|it| !it.is_empty()) {
        let allow = consent(drill, groups[0]);
        let meters = groups.iter().filter_map(|group| listen(drill, group));
        let meters = Vec::from_iter(meters.take(METERS_MAX));
        let result = there_and_back(drill, groups, allow);
        let silence = meters.into_iter().map(OutageMeter::end).filter(|_| result.is_ok());
        let silence = Vec::from_iter(silence);
        details.push(result.unwrap_or_else(|(why, fix)| {
            fixes.push(fix);
            why
        }));
        details.extend(silence);
    }
    match fixes.into_iter().next() {
        _ if details.is_empty() => DrillOutcome::LeftOut("no group has a standby".into()),
        Some(fix) => DrillOutcome::failed(details.join("; "), fix),
        None => DrillOutcome::Passed(details.join("; ")),
    }
}

/// The promotions that may run: those that the command names, or that a person agrees to.
fn consent(drill: &Drill, group: &GroupReport) -> Vec<String> {
    let is_open = group.promotions.iter().any(|it| !drill.args.allow.contains(it));
    let caution = group.drill_caution().filter(|_| is_open && !drill.args.json);
    let question = caution.map(|it| msg!(drill_promotes_question, caution = it));
    let agrees = |it: Message| terminal::agrees(&it.render(Language::of_locale()));
    match terminal::is_interactive() && question.is_some_and(agrees) {
        true => group.promotions.clone(),
        false => drill.args.allow.clone(),
    }
}

/// The error is the reason and the fix. If this process ends, the daemon returns the group at once.
fn there_and_back(
    drill: &Drill,
    groups: &[&GroupReport],
    allow: Vec<String>,
) -> Result<String, (String, String)> {
    let request = ControlRequest {
        groups: groups.iter().map(|group| group.name.clone()).collect(),
        sure: drill.args.force,
        allow,
        follow: true,
        for_ms: Some(u64::from(drill.args.wait) * 1000),
        ..ControlRequest::of(Order::Drill)
    };
    let client = Client::connect(&drill.args.place.runtime_dir);
    match client.and_then(|mut client| client.send_within(&request, None)) {
        Ok(reply) => Ok(reply.note.unwrap_or_default()),
        Err(ClientError::Refused(reply)) => {
            Err((reply.why.unwrap_or_default(), reply.fix.unwrap_or_default()))
        }
        Err(error) => {
            let fix = "a reload or a restart of the daemon ends a drill. See `latido status`, \
                       then run the drill again";
            Err((error.to_string(), fix.into()))
        }
    }
}

/// Removes the pin left by the drill's manual move, if the group was unpinned and on its preferred
/// node before.
fn unpin(drill: &Drill, group: &GroupReport) -> Result<(), String> {
    let able = group.prefer.iter().find(|node| group.candidates.contains(node));
    if !group.pinned && able == group.owner.as_ref() {
        drill.order(Order::Failback, std::slice::from_ref(&group.name))?;
    }
    Ok(())
}

/// Starts pinging the group's first address, if it has one.
fn listen(drill: &Drill, group: &GroupReport) -> Option<OutageMeter> {
    let config = drill.config.as_ref()?;
    let group = config.groups.iter().find(|one| one.name == group.name)?;
    let address = |kind: &ResourceSpec| -> Option<IpAddr> {
        if let ResourceSpec::Address(address) = kind { Some(address.address) } else { None }
    };
    group.resources.iter().find_map(|one| address(&one.kind)).and_then(OutageMeter::start)
}

/// Kills the engine, and checks that no group moves.
pub(super) fn engine(drill: &Drill, report: &Report) -> DrillOutcome {
    if !drill.means(Disruption::Engine) {
        return DrillOutcome::LeftOut(
            "kills this node's engine; requires --yes-really engine".into(),
        );
    }
    if report.supervisor.is_none() || report.supervisor_gone {
        let why = "the engine has no supervisor (`latido run`) to restart it";
        return DrillOutcome::LeftOut(why.into());
    }
    let listener = report
        .groups
        .iter()
        .filter(|group| is_mine(group, report))
        .find_map(|group| listen(drill, group));
    let killed = Instant::now();
    if let Err(error) = kill(report.pid) {
        let why = format!("cannot kill process {}: {error}", report.pid);
        return DrillOutcome::failed(why, "run as root");
    }
    let back = drill.until(|now| (now.pid != report.pid).then(|| killed.elapsed()));
    let after = drill.settled();
    let silence = listener.map(|listener| format!("; {}", listener.end())).unwrap_or_default();
    let Some(back) = back else {
        return DrillOutcome::failed(
            "no new engine responded",
            "see the log and `systemctl status latido`",
        );
    };
    let after = match after {
        Ok(after) => after,
        Err(why) => return DrillOutcome::failed(why, "see `latido status` and the log"),
    };
    if let Some(moved) = moved(report, &after) {
        return DrillOutcome::failed(moved, "an engine crash must not move groups: see the log");
    }
    let back = back.as_secs_f64() * 1e3;
    DrillOutcome::Passed(format!(
        "the new engine responded after {back:.0} ms, nothing has moved{silence}"
    ))
}

fn kill(pid: u32) -> rustix::io::Result<()> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(rustix::io::Errno::SRCH)?;
    pidfd_send_signal(pidfd_open(pid, PidfdFlags::empty())?, Signal::KILL)
}

/// Describes the first group whose owner or term has changed.
pub(super) fn moved(before: &Report, after: &Report) -> Option<String> {
    let after = |name: &str| after.groups.iter().find(|group| group.name == name);
    before.groups.iter().find_map(|group| {
        let now = after(&group.name)?;
        let owner = |group: &GroupReport| group.owner.clone().unwrap_or_else(|| "no node".into());
        let same = now.owner == group.owner && now.term.count == group.term.count;
        (!same).then(|| format!("{} moved from {} to {}", group.name, owner(group), owner(now)))
    })
}

/// Moves every group back to its previous owner.
pub(super) fn restore(drill: &Drill, before: &Report, now: &Report) -> Result<(), String> {
    for (then, now) in before.groups.iter().zip(&now.groups) {
        if then.owner != now.owner {
            let order = if is_mine(then, before) { Order::Takeover } else { Order::Standby };
            drill.order(order, std::slice::from_ref(&then.name))?;
        }
        unpin(drill, then)?;
    }
    Ok(())
}

/// Power-cycles each peer in turn, after moving its groups here.
pub(super) fn power(drill: &Drill, report: &Report) -> DrillOutcome {
    let has_device = report.nodes.iter().filter(|node| !node.fence.devices.is_empty());
    let nodes: Vec<&str> = has_device.map(|node| node.name.as_str()).collect();
    if nodes.is_empty() {
        return DrillOutcome::LeftOut("no [[fence]] for the other node".into());
    }
    if !drill.means(Disruption::Power) {
        let nodes = nodes.join(" and ");
        return DrillOutcome::LeftOut(format!(
            "cuts power to {nodes}; requires --yes-really power"
        ));
    }
    match nodes.iter().map(|node| cut(drill, node, report)).collect::<Result<Vec<_>, _>>() {
        Ok(details) => DrillOutcome::Passed(details.join("; ")),
        Err(why) => DrillOutcome::failed(
            why,
            "check that Latido is enabled on that node; see docs/fencing.md",
        ),
    }
}

fn cut(drill: &Drill, node: &str, report: &Report) -> Result<String, String> {
    let theirs = report.groups.iter().filter(|group| group.owner.as_deref() == Some(node));
    let names: Vec<String> = theirs.map(|group| group.name.clone()).collect();
    if !names.is_empty() {
        drill.order(Order::Takeover, &names)?;
    }
    let done =
        switch_off(node, drill.args.wait, &drill.args.place).map_err(|why| why.to_string())?;
    let dark = Instant::now();
    let now =
        drill.settled().map_err(|why| format!("{done}, but the node did not come back: {why}"))?;
    let back = dark.elapsed().as_secs();
    restore(drill, report, &now)?;
    Ok(format!("{done}; back after {back} s"))
}

/// Starts the last step, which resets this machine. Returns the maximum time until the reset, or an
/// outcome if the step was not started.
pub(super) fn reset(drill: &Drill, in_order: bool) -> Result<Duration, DrillOutcome> {
    if !drill.means(Disruption::Reset) {
        let why = "resets this machine; requires --yes-really reset";
        return Err(DrillOutcome::LeftOut(why.into()));
    }
    if !in_order {
        return Err(DrillOutcome::LeftOut(OUT_OF_ORDER.into()));
    }
    let failed = |why: String| DrillOutcome::failed(why, "nothing was reset; see docs/hardware.md");
    let report = status(&drill.args.place).map_err(|error| failed(error.to_string()))?;
    let Some(bound) = report.watchdog.bound_ms else {
        return Err(DrillOutcome::LeftOut("no watchdog is active".into()));
    };
    if report.groups.iter().any(|group| is_mine(group, &report)) {
        drill.order(Order::Standby, &[]).map_err(failed)?;
    }
    let order = |mut client: Client| client.order_meant(Order::WatchdogTest, true);
    Client::connect(&drill.args.place.runtime_dir)
        .and_then(order)
        .map_err(|error| failed(error.to_string()))?;
    Ok(Duration::from_millis(bound))
}

/// Waits while the watchdog is not fed. Returns only if the watchdog does not work.
pub(super) fn wait_for_reset(drill: &Drill, bound: Duration) -> DrillOutcome {
    let seconds = bound.as_secs_f64();
    drill.ask(&format!(
        "this machine will reset within {seconds} s. Afterwards, `latido drill` and the log show \
         the watchdog as the cause. If this command continues, the watchdog failed"
    ));
    let _ = std::io::stdout().flush();
    std::thread::sleep(bound + MARGIN);
    let resume = |mut client: Client| client.order_meant(Order::WatchdogResume, true);
    let _ = Client::connect(&drill.args.place.runtime_dir).and_then(resume);
    let _ = drill.order(Order::Failback, &[]);
    let why = format!("this machine was NOT reset within {seconds} s: its watchdog does not work");
    DrillOutcome::failed(
        why,
        "it is being fed again; check its driver (`dmesg`) or try another device",
    )
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::TermReport;

    #[test]
    fn a_group_that_was_owned_anew_has_moved() {
        let report = |owner: &str, count| {
            let group = GroupReport {
                name: "web".into(),
                owner: Some(owner.into()),
                term: TermReport { count, node: owner.into() },
                ..GroupReport::default()
            };
            Report { groups: vec![group], ..Report::default() }
        };
        let before = report("pi", 3);
        assert_eq!(moved(&before, &report("pi", 3)), None);
        assert_eq!(moved(&before, &report("pi", 5)).as_deref(), Some("web moved from pi to pi"));
        assert!(moved(&before, &report("laptop", 4)).expect("moved").ends_with("to laptop"));
    }
}
