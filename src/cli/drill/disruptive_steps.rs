//! Drill steps that move groups, and those that end something.
use super::outage_timer::OutageMeter;
use super::{Disruption, Drill, DrillOutcome, OUT_OF_ORDER, status};
use crate::cli::fence::switch_off;
use latido_api::report::{GroupReport, Report};
use latido_api::{Client, Order};
use latido_config::ResourceSpec;
use rustix::process::{Pid, PidfdFlags, Signal, pidfd_open, pidfd_send_signal};
use std::io::Write as _;
use std::net::IpAddr;
use std::time::{Duration, Instant};

/// Beyond its timeout, before a watchdog counts as one that does not bite.
const MARGIN: Duration = Duration::from_secs(5);

fn is_mine(group: &GroupReport, report: &Report) -> bool {
    group.owner.as_deref() == Some(report.node.as_str())
}

/// Every group to the other node and back, one after the other.
pub(super) fn switchover(drill: &Drill, report: &Report) -> DrillOutcome {
    if report.groups.is_empty() {
        return DrillOutcome::LeftOut("there is no group".into());
    }
    let there_and_back = |group: &GroupReport| there_and_back(drill, group, report);
    match report.groups.iter().map(there_and_back).collect::<Result<Vec<_>, _>>() {
        Ok(told) => DrillOutcome::Passed(told.join("; ")),
        Err(why) => DrillOutcome::failed(why, "see `latido status`, and the log of both nodes"),
    }
}

fn there_and_back(drill: &Drill, group: &GroupReport, report: &Report) -> Result<String, String> {
    let name = [group.name.clone()];
    let (away, back) = match is_mine(group, report) {
        true => (Order::Standby, Order::Takeover),
        false => (Order::Takeover, Order::Standby),
    };
    let listener = listen(drill, group);
    let moved = drill.order(away, &name).and_then(|away| {
        let back = drill.order(back, &name)?;
        Ok(format!("{away}, {back}"))
    });
    let silence = listener.map(OutageMeter::end);
    let moved = moved?;
    unpin(drill, group)?;
    Ok(match silence {
        Some(silence) => format!("{moved}; {silence}"),
        None => moved,
    })
}

/// A group that was moved by hand stays where it is. Where it belongs there anyway, that is undone.
fn unpin(drill: &Drill, group: &GroupReport) -> Result<(), String> {
    let able = group.prefer.iter().find(|node| group.candidates.contains(node));
    if !group.pinned && able == group.owner.as_ref() {
        drill.order(Order::Failback, std::slice::from_ref(&group.name))?;
    }
    Ok(())
}

/// Asks the group's first address, if it has one.
fn listen(drill: &Drill, group: &GroupReport) -> Option<OutageMeter> {
    let config = drill.config.as_ref()?;
    let group = config.groups.iter().find(|one| one.name == group.name)?;
    let address = |kind: &ResourceSpec| -> Option<IpAddr> {
        if let ResourceSpec::Address(address) = kind { Some(address.address) } else { None }
    };
    group.resources.iter().find_map(|one| address(&one.kind)).and_then(OutageMeter::start)
}

/// A dead engine is no failover: the next one finds everything running.
pub(super) fn engine(drill: &Drill, report: &Report) -> DrillOutcome {
    if !drill.means(Disruption::Engine) {
        return DrillOutcome::LeftOut("it kills this node's engine: --yes-really engine".into());
    }
    if report.supervisor.is_none() || report.supervisor_gone {
        let why = "nobody would start another engine: this one has no supervisor (`latido run`)";
        return DrillOutcome::LeftOut(why.into());
    }
    let listener = report
        .groups
        .iter()
        .filter(|group| is_mine(group, report))
        .find_map(|group| listen(drill, group));
    let killed = Instant::now();
    if let Err(error) = kill(report.pid) {
        let why = format!("process {} cannot be killed: {error}", report.pid);
        return DrillOutcome::failed(why, "ask as root");
    }
    let back = drill.until(|now| (now.pid != report.pid).then(|| killed.elapsed()));
    let after = drill.settled();
    let silence = listener.map(|listener| format!("; {}", listener.end())).unwrap_or_default();
    let Some(back) = back else {
        return DrillOutcome::failed(
            "no engine has answered since",
            "see the log; `systemctl status latido`",
        );
    };
    let after = match after {
        Ok(after) => after,
        Err(why) => return DrillOutcome::failed(why, "see `latido status` and the log"),
    };
    if let Some(moved) = moved(report, &after) {
        return DrillOutcome::failed(moved, "the engine's death was to move nothing: see the log");
    }
    let back = back.as_secs_f64() * 1e3;
    DrillOutcome::Passed(format!(
        "the next one answered after {back:.0} ms, nothing has moved{silence}"
    ))
}

fn kill(pid: u32) -> rustix::io::Result<()> {
    let pid = i32::try_from(pid).ok().and_then(Pid::from_raw).ok_or(rustix::io::Errno::SRCH)?;
    pidfd_send_signal(pidfd_open(pid, PidfdFlags::empty())?, Signal::KILL)
}

/// The first group that another node owns now, or owns anew.
pub(super) fn moved(before: &Report, after: &Report) -> Option<String> {
    let after = |name: &str| after.groups.iter().find(|group| group.name == name);
    before.groups.iter().find_map(|group| {
        let now = after(&group.name)?;
        let owner = |group: &GroupReport| group.owner.clone().unwrap_or_else(|| "nobody".into());
        let same = now.owner == group.owner && now.term.count == group.term.count;
        (!same).then(|| format!("{} went from {} to {}", group.name, owner(group), owner(now)))
    })
}

/// Every group back to where it was.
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

/// The other nodes' power, one after the other; what they own comes here first.
pub(super) fn power(drill: &Drill, report: &Report) -> DrillOutcome {
    let has_device = report.nodes.iter().filter(|node| !node.fence.devices.is_empty());
    let nodes: Vec<&str> = has_device.map(|node| node.name.as_str()).collect();
    if nodes.is_empty() {
        return DrillOutcome::LeftOut("no [[fence]] for the other node".into());
    }
    if !drill.means(Disruption::Power) {
        let nodes = nodes.join(" and ");
        return DrillOutcome::LeftOut(format!("it cuts the power of {nodes}: --yes-really power"));
    }
    match nodes.iter().map(|node| cut(drill, node, report)).collect::<Result<Vec<_>, _>>() {
        Ok(told) => DrillOutcome::Passed(told.join("; ")),
        Err(why) => DrillOutcome::failed(why, "docs/fencing.md; is Latido enabled on that node?"),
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
    let now = drill.settled().map_err(|why| format!("{done}, but is not back: {why}"))?;
    let back = dark.elapsed().as_secs();
    restore(drill, report, &now)?;
    Ok(format!("{done}; back after {back} s"))
}

/// Begins the last step, after which this machine is gone: within how long. An outcome: it is not
/// done.
pub(super) fn reset(drill: &Drill, in_order: bool) -> Result<Duration, DrillOutcome> {
    if !drill.means(Disruption::Reset) {
        let why = "it resets this machine: --yes-really reset";
        return Err(DrillOutcome::LeftOut(why.into()));
    }
    if !in_order {
        return Err(DrillOutcome::LeftOut(OUT_OF_ORDER.into()));
    }
    let failed = |why: String| DrillOutcome::failed(why, "docs/hardware.md; nothing was reset");
    let report = status(&drill.args.place).map_err(|error| failed(error.to_string()))?;
    let Some(bound) = report.watchdog.bound_ms else {
        return Err(DrillOutcome::LeftOut("no watchdog would do it".into()));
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

/// Nobody pets the watchdog any more. Only a watchdog that does not work lets this return.
pub(super) fn wait_for_reset(drill: &Drill, bound: Duration) -> DrillOutcome {
    let seconds = bound.as_secs_f64();
    drill.ask(&format!(
        "this machine is reset within {seconds} s. When it is back, `latido drill` and the log \
         say that the watchdog did it. If this goes on, it did not"
    ));
    let _ = std::io::stdout().flush();
    std::thread::sleep(bound + MARGIN);
    let resume = |mut client: Client| client.order_meant(Order::WatchdogResume, true);
    let _ = Client::connect(&drill.args.place.runtime_dir).and_then(resume);
    let _ = drill.order(Order::Failback, &[]);
    let why =
        format!("this machine was NOT reset within {seconds} s: its watchdog protects nothing");
    DrillOutcome::failed(
        why,
        "it is petted again; look at its driver (`dmesg`), try another device",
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
        assert_eq!(moved(&before, &report("pi", 5)).as_deref(), Some("web went from pi to pi"));
        assert!(moved(&before, &report("laptop", 4)).expect("moved").ends_with("to laptop"));
    }
}
