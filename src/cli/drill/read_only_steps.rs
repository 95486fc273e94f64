//! Read-only drill steps.
use super::{Drill, DrillOutcome};
use crate::cli::linktest::diagnose_links;
use latido_api::placement::NodeRank;
use latido_api::problems::{ProblemKind, ProblemRow};
use latido_api::report::{NodeReport, Report};
use latido_api::span;
use latido_api::states::{SelfTest, WatchdogKind};
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::io::{NodeState, Phase};
use latido_core::time::Duration;
use latido_messages::ids;

/// The reason the pair is not healthy, or `None` if all nodes are up and all groups are running.
pub(super) fn disorder(report: &Report) -> Option<String> {
    if report.shutting_down {
        return Some(format!("{} is shutting down", report.node));
    }
    if !report.ready {
        return Some(format!("{} has just started and is waiting for its peers", report.node));
    }
    if let Some(node) = report.nodes.iter().find(|node| !node.me && node.state != NodeState::Alive)
    {
        return Some(format!("{} is {}", node.name, node.state));
    }
    if let Some(node) = report.nodes.iter().find(|node| node.standby) {
        return Some(format!("{} is in standby", node.name));
    }
    if let Some(node) = report.nodes.iter().find(|node| !node.me && node.fence.proof.is_some()) {
        return Some(format!("{} was off and has not rejoined", node.name));
    }
    for group in report.groups.iter().filter(|group| !group.stopped_by_hand) {
        if group.owner.is_none() || group.state != Phase::Running {
            return Some(format!("{} is {}", group.name, group.state));
        }
        let owner = group.owner.as_ref();
        // A node on which the group has failed may have been repaired, which the move will show.
        let may_try = |rank: &NodeRank| {
            let vetoes = Handicaps::VETOES.without(Handicaps::of(&[Handicap::RetryPause]));
            Some(&rank.node) != owner && rank.heaviest_of(vetoes).is_none()
        };
        let has_standby = group.candidates.iter().any(|node| Some(node) != owner)
            || group.health.ranking.iter().any(may_try);
        if group.prefer.len() > 1 && !has_standby {
            return Some(format!("no other node could take {}", group.name));
        }
    }
    None
}

pub(super) fn state(_: &Drill, report: &Report) -> DrillOutcome {
    if let Some(why) = disorder(report) {
        return DrillOutcome::failed(
            why,
            "see `latido status`; to leave standby, run `latido failback`",
        );
    }
    // The problems that only a drill can show to be over.
    let earlier = [ids::problem_drill, ids::problem_group_failed, ids::problem_tracking_elsewhere];
    let mut problems = report.problems.clone();
    problems.retain(|it| !earlier.iter().any(|id| report.messages.get(it).is(*id)));
    // A drill shows what a difference between the services' files does.
    let differs = |row: &&ProblemRow| ProblemKind::of_code(&row.code) == ProblemKind::FilesDiffer;
    let differences = Vec::from_iter(report.problem_rows.iter().flatten().filter(differs));
    problems.retain(|it| differences.iter().all(|row| row.text != *it));
    if let [first, rest @ ..] = &problems[..] {
        let more =
            if rest.is_empty() { String::new() } else { format!(" (and {} more)", rest.len()) };
        return DrillOutcome::failed(
            format!("{first}{more}"),
            "first fix the problems in `latido status`, or add --moves-only",
        );
    }
    let names: Vec<&str> = report.nodes.iter().map(|node| node.name.as_str()).collect();
    let groups = report.groups.len();
    let plural = if groups == 1 { " running" } else { "s running" };
    DrillOutcome::Passed(format!("{} are up, {groups} group{plural}", names.join(" and ")))
}

/// Checks each link, based on what the daemon has received on it.
pub(super) fn links(_: &Drill, report: &Report) -> DrillOutcome {
    let mut works = Vec::new();
    for link in &report.links {
        let Some(verdict) = diagnose_links(report, |name| name == link.name) else { continue };
        if !verdict.ok {
            let fix = verdict.hints.first().cloned();
            let fix = fix.unwrap_or_else(|| "check the cable and the peer's end".into());
            return DrillOutcome::failed(format!("{}: {}", link.name, verdict.text), fix);
        }
        let trips = verdict.heard_by.iter().filter_map(|(_, trip)| *trip);
        let trip = trips.max().map(|trip| format!(" {}", span(Duration::from_micros(trip))));
        works.push(format!(
            "{}{}{}",
            link.name,
            trip.unwrap_or_default(),
            loss(report, &link.name)
        ));
    }
    DrillOutcome::Passed(format!("both directions work on {}", works.join(", ")))
}

/// The link's highest recent packet loss, if any.
fn loss(report: &Report, link: &str) -> String {
    let links = report.nodes.iter().flat_map(|node| &node.links);
    let lost = links.filter(|one| one.name == link).filter_map(|one| one.loss_ppm).max();
    match lost.unwrap_or_default() {
        0 => String::new(),
        ppm => format!(" ({:.1} % lost)", f64::from(ppm) / 1e4),
    }
}

pub(super) fn health(drill: &Drill, report: &Report) -> DrillOutcome {
    if let Some(why) = report.unfit.first() {
        return DrillOutcome::failed(
            why,
            "groups move off an unhealthy machine: see docs/hardware.md",
        );
    }
    match &drill.config {
        Some(config) if config.health.is_none() => {
            DrillOutcome::LeftOut("[health] is not configured".into())
        }
        _ => DrillOutcome::Passed("this machine is healthy".into()),
    }
}

pub(super) fn watchdog(_: &Drill, report: &Report) -> DrillOutcome {
    let watchdog = &report.watchdog;
    let Some(line) = watchdog.line() else {
        return DrillOutcome::LeftOut("[watchdog] is not configured".into());
    };
    if let Some(error) = &watchdog.error {
        return DrillOutcome::failed(
            format!("cannot feed the watchdog: {error}"),
            "check its driver",
        );
    }
    if watchdog.kind == WatchdogKind::Reboot {
        let fix = watchdog.remarks.first().cloned();
        return DrillOutcome::failed(line, fix.unwrap_or_else(|| "latido watchdog setup".into()));
    }
    let proven = if watchdog.bitten { "; it caused the last reset" } else { "" };
    DrillOutcome::Passed(line + proven)
}

/// Reports the devices' self-tests, which do not switch power.
pub(super) fn fence(_: &Drill, report: &Report) -> DrillOutcome {
    let devices = |node: &NodeReport| {
        let name = node.name.clone();
        node.fence.devices.clone().into_iter().map(move |device| (name.clone(), device))
    };
    let all: Vec<_> = report.nodes.iter().filter(|node| !node.me).flat_map(devices).collect();
    if all.is_empty() {
        return DrillOutcome::LeftOut("no [[fence]] for the other node".into());
    }
    if let Some((node, device)) = all.iter().find(|(_, device)| device.test != SelfTest::Passed) {
        let why = device.error.as_deref().unwrap_or("its self-test has not finished");
        return DrillOutcome::failed(format!("{} ({node}): {why}", device.name), "docs/fencing.md");
    }
    let details = all.iter().map(|(node, device)| {
        let power = device.power.as_ref().map(|power| format!(", power {power}"));
        format!("{}: ready for {node}{}", device.name, power.unwrap_or_default())
    });
    DrillOutcome::Passed(details.collect::<Vec<_>>().join("; "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::GroupReport;

    fn pair() -> Report {
        let node = |name: &str, me| NodeReport {
            name: name.into(),
            state: if me { "" } else { "alive" }.into(),
            me,
            ..NodeReport::default()
        };
        let group = GroupReport {
            name: "web".into(),
            owner: Some("pi".into()),
            state: "running".into(),
            prefer: vec!["pi".into(), "laptop".into()],
            candidates: vec!["pi".into(), "laptop".into()],
            ..GroupReport::default()
        };
        Report {
            node: "pi".into(),
            ready: true,
            nodes: vec![node("pi", true), node("laptop", false)],
            groups: vec![group],
            ..Report::default()
        }
    }

    #[test]
    fn a_pair_in_order_is_one_in_which_all_are_there_and_everything_runs() {
        assert_eq!(disorder(&pair()), None);
        let changed = |change: fn(&mut Report)| {
            let mut report = pair();
            change(&mut report);
            disorder(&report).expect("out of order")
        };
        assert_eq!(changed(|report| report.nodes[1].state = "late".into()), "laptop is late");
        assert_eq!(changed(|report| report.nodes[0].standby = true), "pi is in standby");
        assert_eq!(changed(|report| report.groups[0].state = "starting".into()), "web is starting");
        let alone = changed(|report| report.groups[0].candidates.truncate(1));
        assert_eq!(alone, "no other node could take web");
        assert!(changed(|report| report.ready = false).contains("waiting for its peers"));
    }
}
