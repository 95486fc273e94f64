//! Problems of this node's daemon and conditions.
use crate::report::Report;
use crate::states::Mismatch;
use crate::{ConditionReport, Quality};
use latido_messages::{Message, msg};

/// Returns a problem for each condition that is bad, or that a group needs but nothing sets.
pub(super) fn condition_problems(report: &Report) -> Vec<Message> {
    let problem = |condition: &ConditionReport| {
        let (name, node) = (&condition.name, &report.node);
        let groups = Message::join(&condition.needed_by, ", ");
        let why = (!condition.why.is_empty()).then(|| report.messages.get(&condition.why));
        if let Some(required) = condition.required {
            let fails = condition.state == Quality::Bad;
            return fails.then(|| msg!(problem_tracking, name, node, why, required, groups));
        }
        match condition.state.known()? {
            _ if condition.needed_by.is_empty() => None,
            Quality::Good => None,
            Quality::Bad => Some(msg!(problem_condition_bad, name, node, why, groups)),
            Quality::Unknown => Some(msg!(problem_condition_unknown, name, node, groups)),
        }
    };
    report.conditions.iter().filter_map(problem).collect()
}

pub(super) fn daemon_problems(report: &Report) -> Vec<Message> {
    let mut problems = Vec::new();
    if report.supervisor_gone {
        problems.push(msg!(problem_supervisor_gone));
    }
    // If a particular peer is suspected, the problem is reported for that peer.
    let known = report.nodes.iter().any(|node| node.refused == Some(Mismatch::Name.into()));
    if let Some(time) = report.namesake.as_ref().filter(|_| !known) {
        problems.push(msg!(problem_namesake, node = report.node, time));
    }
    problems
}
