//! The differences between this node's configuration and another's, and the problems they cause.
use super::report::{GroupReport, NodeReport, Report};
use super::states::StateWord;
use latido_config::{Cost, resources_told};
use latido_core::Rule;
use serde::{Deserialize, Serialize};

/// Something that another node's file says otherwise.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DifferenceReport {
    /// What: `dead (deadtime)`, `resources of group web`.
    pub what: String,
    /// Its value on the node that reports; none: it does not stand in its file.
    pub here: Option<String>,
    /// Its value there.
    pub there: Option<String>,
    /// What follows until both agree: nodes, rule, times, references, group or nothing.
    pub effect: StateWord<Cost>,
}

/// The cure for what a reload changes.
const RELOAD: &str = "Write the same into both files, then `latido reload` where you changed it.";
/// The cure for the list of voters, which a running node does not change: another list of nodes or
/// witnesses, and a rule that asks for one.
const RESTART: &str = "Write the same into both files, and start Latido anew where you changed \
                       it: `latido stop` there, then start it again (`latido reload` refuses it).";

/// What needs somebody because the file of `node` says something else.
pub fn problems(node: &NodeReport, report: &Report) -> Vec<String> {
    if !node.config_differs {
        return Vec::new();
    }
    let name = &node.name;
    let other_nodes = node.differences.iter().any(|it| it.effect == Cost::Nodes);
    let cure = if other_nodes || node.other_voters { RESTART } else { RELOAD };
    let value = |value: &Option<String>| match value.as_deref() {
        Some("") => "none".to_owned(),
        Some(value) => format!("`{value}`"),
        None => "nothing".to_owned(),
    };
    let told = |it: &DifferenceReport| {
        format!("{} is {} here and {} on {name}", it.what, value(&it.here), value(&it.there))
    };
    let (theirs, ours) = (lonely(node, true), lonely(node, false));
    let is_lonely = |it: &DifferenceReport| {
        let ends = |group: &UnmatchedGroup| it.what.ends_with(&format!(" of group {}", group.0));
        theirs.iter().chain(&ours).any(ends)
    };
    let of = |effect: Cost| {
        let these = node.differences.iter().filter(|it| it.effect == effect && !is_lonely(it));
        let these: Vec<String> = these.map(told).collect();
        (!these.is_empty()).then(|| these.join("; "))
    };
    let first = report.nodes.first().map_or("the first node", |node| node.name.as_str());
    let mut problems = Vec::new();
    if let Some(what) = of(Cost::Nodes) {
        problems.push(format!("The files name other nodes: {what}. {}{cure}", apart(node, report)));
    }
    if let Some(what) = of(Cost::Rule) {
        problems.push(format!(
            "The nodes take over by different rules: {what}. Each goes by its own. {cure}"
        ));
    }
    if let Some(what) = of(Cost::Group) {
        problems.push(format!(
            "The files differ in what a group is: {what}. Until they agree {first} runs such a \
             group by its own file if it can, the other node only in its place, and nothing \
             returns on its own. {cure}"
        ));
    }
    let pair = report.nodes.len() <= 2;
    problems.extend(lonely_problems((&ours, &theirs), (&report.node, name), (pair, cure)));
    if let Some(what) = of(Cost::Times) {
        problems.push(format!(
            "The files differ in their times: {what}. Until they agree the longer time counts, for \
             a takeover, too. {cure}"
        ));
    }
    if let Some(what) = of(Cost::References) {
        problems.push(format!(
            "The nodes have other references: {what}. Until they agree no group moves because \
             another node reaches more of them. {cure}"
        ));
    }
    let returns = |it: &&DifferenceReport| it.what.starts_with("failback of ") && !is_lonely(it);
    let returns: Vec<String> = node.differences.iter().filter(returns).map(told).collect();
    if !returns.is_empty() {
        problems.push(format!(
            "The files differ in what returns on its own: {}. The owner's file counts. {cure}",
            returns.join("; ")
        ));
    }
    if problems.is_empty() {
        problems.push(format!(
            "{name} has another configuration, and has not told yet what differs (an older version \
             does not). `latido check --config OURS --config THEIRS` compares two files. {cure}"
        ));
    }
    problems
}

/// What it means that votes are counted by two lists.
fn apart(node: &NodeReport, report: &Report) -> &'static str {
    let theirs = node.differences.iter().find(|it| it.effect == Cost::Rule);
    let theirs = theirs.and_then(|it| it.there.as_deref()).map(StateWord::from);
    if [Some(&report.quorum.rule), theirs.as_ref()]
        .contains(&Some(&StateWord::Known(Rule::Majority)))
    {
        "Until they agree neither's vote counts for the other, a group starts only when both agree \
         to it, and none moves on its own while both are there. "
    } else {
        ""
    }
}

/// A group that only one of two files has: its name and its resources.
type UnmatchedGroup = (String, Vec<String>);

/// Those of the file of `node`, or of ours.
fn lonely(node: &NodeReport, there: bool) -> Vec<UnmatchedGroup> {
    let one = |it: &&DifferenceReport| it.here.is_none() == there && it.there.is_some() == there;
    let these = node.differences.iter().filter(one);
    let value = |it: &'_ DifferenceReport| if there { it.there.clone() } else { it.here.clone() };
    these.filter_map(|it| resources_told(&it.what, value(it).as_deref())).collect()
}

/// Whether the file of `node` has no group of this name, as far as it is known.
pub(super) fn lacks(node: &NodeReport, group: &str) -> bool {
    lonely(node, false).iter().any(|one| one.0 == group)
}

/// Groups that stand in one of the two files only, each with what happens when its node fails. If
/// the other file has the same resources under another name, they are taken over all the same.
fn lonely_problems(
    (ours, theirs): (&[UnmatchedGroup], &[UnmatchedGroup]),
    (here, there): (&str, &str),
    (pair, cure): (bool, &str),
) -> Vec<String> {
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
            problems.push(format!(
                "The group {ours} here and the group {theirs} on {there} have {what} in common: \
                 only one of the two runs at a time. If its node fails the other one takes over \
                 what its own file says, and nothing returns on its own. Give the group one name \
                 and the same resources. {cure}"
            ));
        }
    }
    let sides = [(theirs, ours, (there, here)), (ours, theirs, (here, there))];
    for (groups, others, (node, other)) in sides {
        let alone =
            |one: &&UnmatchedGroup| others.iter().all(|other| shared(one, other).is_empty());
        let names: Vec<&str> = groups.iter().filter(alone).map(|one| one.0.as_str()).collect();
        if !names.is_empty() {
            let groups = names.join(", ");
            // Of several other nodes some may have them.
            problems.push(if pair {
                format!(
                    "Only the file of {node} has the groups {groups}: no other node takes them \
                     over. {cure}"
                )
            } else {
                format!(
                    "{other} never takes over the groups {groups}: its file lacks them, that of \
                     {node} has them. {cure}"
                )
            });
        }
    }
    problems
}

/// Why `group` is not started although nobody runs it under its name.
pub(super) fn waits(group: &GroupReport) -> Option<String> {
    let (name, other) = (&group.name, group.waits_for.as_ref()?);
    Some(format!(
        "{name} waits: {other} has a part of it in a group of another name. Give the group one \
         name and one list of resources in both files, then `latido reload` where you changed it."
    ))
}
