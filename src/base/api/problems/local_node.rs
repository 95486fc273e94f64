//! Problems of this node's daemon, machine and conditions.
use super::{NodeProblem, ProblemKind as Kind};
use crate::report::Report;
use crate::states::Mismatch;
use crate::{ConditionReport, Quality, UplinkState};
use latido_messages::{Message, ids, msg};

/// Conditions that affect the whole machine.
const MACHINE_CONDITIONS: [&str; 2] = ["health", "failfast"];

pub(super) fn problems(report: &Report) -> Vec<NodeProblem> {
    let (node, text) = (&report.node, |field: &String| report.messages.get(field));
    let mut all = Vec::from_iter(report.conditions.iter().flat_map(|it| of_condition(it, report)));
    all.extend(
        Kind::SupervisorGone
            .each("", report.supervisor_gone.then(|| msg!(problem_supervisor_gone))),
    );
    // If a particular peer is suspected, the problem is reported for that peer.
    let known = report.nodes.iter().any(|node| node.refused == Some(Mismatch::Name.into()));
    let namesake = report.namesake.iter().filter(|_| !known);
    all.extend(Kind::Namesake.each("", namesake.map(|time| msg!(problem_namesake, node, time))));
    let unfit = report.unfit.iter().map(|why| msg!(problem_unfit, node, why = text(why)));
    all.extend(Kind::Unfit.each("", unfit));
    all.extend(Kind::LogFile.each("", report.log_problem.iter().map(text)));
    all.extend(Kind::Realtime.each("", report.realtime.warnings.iter().map(text)));
    let warnings = report.groups.iter().flat_map(|group| &group.health.warnings).map(text);
    all.extend(Kind::SyncDisk.each("", warnings.filter(|it| it.is(ids::sync_disk_warning))));
    let uplinks = report.uplinks.iter().flat_map(|it| &it.ways);
    let down = uplinks.filter(|it| it.state == UplinkState::Down);
    all.extend(
        Kind::UplinkDown
            .each("", down.map(|it| msg!(uplink_down, name = it.name, why = text(&it.why)))),
    );
    all
}

/// The problems of a condition that is bad, or that a group needs but nothing sets.
fn of_condition(condition: &ConditionReport, report: &Report) -> Vec<NodeProblem> {
    let (name, node) = (&condition.name, &report.node);
    let groups = Message::join(&condition.needed_by, ", ");
    let why = (!condition.why.is_empty()).then(|| report.messages.get(&condition.why));
    let kind = if report.awaits_comparison(name) { Kind::CopyUnverified } else { Kind::Condition };
    match (condition.state.known(), condition.required) {
        (Some(Quality::Good) | None, _) => Vec::new(),
        (Some(Quality::Bad), Some(required)) => {
            vec![kind.about(name, msg!(problem_tracking, name, node, why, required, groups))]
        }
        (Some(Quality::Bad), None) if condition.needed_by.is_empty() => {
            let is_machine = MACHINE_CONDITIONS.contains(&name.as_str());
            Kind::Machine.each(name, is_machine.then(|| why.unwrap_or_default()))
        }
        (Some(Quality::Bad), None) => {
            vec![kind.about(name, msg!(problem_condition_bad, name, node, why, groups))]
        }
        (Some(Quality::Unknown), _) if condition.needed_by.is_empty() => Vec::new(),
        (Some(Quality::Unknown), Some(_)) => vec![Kind::Condition.unknown(name)],
        (Some(Quality::Unknown), None) => {
            let unset = msg!(problem_condition_unknown, name, node, groups);
            vec![Kind::Condition.unknown(name), Kind::ConditionUnset.about(name, unset)]
        }
    }
}
