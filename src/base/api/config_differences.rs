//! The differences between this node's configuration and another's, and the problems they cause.
use super::report::{GroupReport, NodeReport, Report};
use super::states::StateWord;
pub use crate::report::DifferenceReport;
use latido_config::{Cost, group_setting, reported_resources};
use latido_core::Rule;
use latido_messages::{Message, msg};

/// The problems caused by differences in the configuration of `node`.
pub fn problems(node: &NodeReport, report: &Report) -> Vec<Message> {
    if !node.config_differs {
        return Vec::new();
    }
    let name = &node.name;
    // Advise a restart if the voters differ: a running node does not change its list of them.
    let other_nodes = node.differences.iter().any(|it| it.effect == Cost::Nodes);
    let fix = match other_nodes || node.other_voters {
        true => msg!(differs_fix_restart),
        false => msg!(differs_fix_reload),
    };
    let (theirs, ours) = (unmatched_groups(node, true), unmatched_groups(node, false));
    let is_unmatched = |it: &DifferenceReport| {
        let group = group_setting(&it.what).map(|(_, group)| group);
        theirs.iter().chain(&ours).any(|one| Some(one.0.as_str()) == group)
    };
    let all = |wanted: &dyn Fn(&DifferenceReport) -> bool| {
        let these = node.differences.iter().filter(|it| wanted(it) && !is_unmatched(it));
        let these: Vec<Message> = these.map(|it| describe(it, name)).collect();
        (!these.is_empty()).then(|| Message::join(these, "; "))
    };
    let of = |effect: Cost| all(&|it| it.effect == effect);
    let first = report.nodes.first().map(|node| &node.name);
    let (majority, pair) = (counts_votes(node, report), report.nodes.len() <= 2);
    let mut problems = Vec::new();
    problems.extend(of(Cost::Nodes).map(|what| msg!(differs_nodes, what, majority, fix)));
    problems.extend(of(Cost::Rule).map(|what| msg!(differs_rule, what, fix)));
    problems.extend(of(Cost::Group).map(|what| msg!(differs_group, what, first, fix)));
    problems.extend(unmatched_group_problems((&ours, &theirs), (&report.node, name), (pair, &fix)));
    problems.extend(of(Cost::Times).map(|what| msg!(differs_times, what, fix)));
    problems.extend(of(Cost::References).map(|what| msg!(differs_references, what, fix)));
    let failback = all(&|it| matches!(group_setting(&it.what), Some(("failback", _))));
    problems.extend(failback.map(|what| msg!(differs_failback, what, fix)));
    if problems.is_empty() {
        problems.push(msg!(differs_unknown, node = name, fix));
    }
    problems
}

/// Describes a setting with its values on this node and on `node`.
fn describe(it: &DifferenceReport, node: &str) -> Message {
    let value = |value: &Option<String>| match value.as_deref() {
        Some("") => msg!(differs_value_empty),
        Some(value) => format!("`{value}`").into(),
        None => msg!(differs_value_missing),
    };
    let what = match group_setting(&it.what) {
        Some((setting, group)) => msg!(differs_group_setting, setting, group),
        None => Message::from(&it.what),
    };
    msg!(differs_setting, what, here = value(&it.here), there = value(&it.there), node)
}

/// Whether this node or `node` is configured with the quorum rule `majority`.
fn counts_votes(node: &NodeReport, report: &Report) -> bool {
    let theirs = node.differences.iter().find(|it| it.effect == Cost::Rule);
    let theirs = theirs.and_then(|it| it.there.as_deref()).map(StateWord::from);
    [Some(&report.quorum.rule), theirs.as_ref()].contains(&Some(&StateWord::Known(Rule::Majority)))
}

/// The name and resources of a group that exists in only one of two configurations.
type UnmatchedGroup = (String, Vec<String>);

/// The groups that only `node` has (if `there`), or only this node.
fn unmatched_groups(node: &NodeReport, there: bool) -> Vec<UnmatchedGroup> {
    let one = |it: &&DifferenceReport| it.here.is_none() == there && it.there.is_some() == there;
    let these = node.differences.iter().filter(one);
    let value = |it: &'_ DifferenceReport| if there { it.there.clone() } else { it.here.clone() };
    these.filter_map(|it| reported_resources(&it.what, value(it).as_deref())).collect()
}

/// Whether `group` is known to be missing from the configuration of `node`.
pub fn lacks(node: &NodeReport, group: &str) -> bool {
    unmatched_groups(node, false).iter().any(|one| one.0 == group)
}

/// The problems for groups that only one configuration has. If the other has the same resources
/// under a different name, they are still taken over.
fn unmatched_group_problems(
    (ours, theirs): (&[UnmatchedGroup], &[UnmatchedGroup]),
    (here, there): (&str, &str),
    (pair, fix): (bool, &Message),
) -> Vec<Message> {
    let shared = |one: &UnmatchedGroup, other: &UnmatchedGroup| -> Vec<String> {
        one.1.iter().filter(|resource| other.1.contains(resource)).cloned().collect()
    };
    let mut problems = Vec::new();
    for one in ours {
        for other in theirs {
            let common = shared(one, other);
            if common.is_empty() {
                continue;
            }
            let (ours, theirs, what) = (&one.0, &other.0, common.join(", "));
            problems.push(msg!(differs_group_name, ours, theirs, node = there, what, fix));
        }
    }
    let sides = [(theirs, ours, (there, here)), (ours, theirs, (here, there))];
    for (groups, others, (node, other)) in sides {
        let alone =
            |one: &&UnmatchedGroup| others.iter().all(|other| shared(one, other).is_empty());
        let names: Vec<&str> = groups.iter().filter(alone).map(|one| one.0.as_str()).collect();
        if !names.is_empty() {
            let groups = Message::join(names, ", ");
            // Say "only on one node" just for a pair: a third node may have these groups too.
            problems.push(match pair {
                true => msg!(differs_only_in_one, node, groups, fix),
                false => msg!(differs_missing_groups, other, groups, node, fix),
            });
        }
    }
    problems
}

/// Explains that `group` waits for a node that may run its resources under another name.
pub(super) fn waits(group: &GroupReport) -> Option<Message> {
    let node = group.waits_for.as_ref()?;
    Some(msg!(differs_group_waits, group = group.name, node))
}
