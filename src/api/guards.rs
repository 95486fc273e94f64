//! References, and what the guards of `assume-dead` hold back, for `latido status`.
use super::report::{GroupReport, NodeReport, Report};
use super::states::Mismatch;
use crate::span;
use latido_core::time::Duration;
use serde::{Deserialize, Serialize};
use std::fmt;

/// One reference.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReferenceReport {
    /// Its host, or its hosts: `192.168.0.2 or 192.168.0.3`.
    pub name: String,
    /// It answers; none: not known yet.
    pub reached: Option<bool>,
    /// For how long it has done so, or not.
    pub since_ms: Option<u64>,
    /// Round trip of the last answer, in microseconds.
    pub rtt_us: Option<u64>,
    /// What stands in the way, if that is known.
    pub why: Option<String>,
    /// It is one of the two nodes: it says nothing when the other one is silent.
    pub node: bool,
}

/// Why a group is not taken over from a silent node. JSON has the sentence alone.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct HeldBack {
    /// What was seen; none: a sentence of another release, which this one does not know.
    pub sign: Option<LifeSign>,
    /// The sentence.
    pub text: String,
}

/// What keeps this node from presuming a silent one dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LifeSign {
    /// The machine still answers for its addresses.
    Answers,
    /// Its heartbeat wire still beats.
    Beats,
    /// This node is worse connected than the other one was: its own network is the fault.
    OwnNetwork,
}

/// The ends of the sentences, by which they are known again.
const SIGNS: [(LifeSign, &str); 3] = [
    (LifeSign::Answers, " still answers for its addresses"),
    (LifeSign::Beats, " still beats"),
    (LifeSign::OwnNetwork, ": it is us"),
];

impl From<String> for HeldBack {
    fn from(text: String) -> HeldBack {
        let sign = SIGNS.iter().find(|(_, end)| text.ends_with(end)).map(|(sign, _)| *sign);
        HeldBack { sign, text }
    }
}

impl From<&str> for HeldBack {
    fn from(text: &str) -> HeldBack {
        text.to_owned().into()
    }
}

impl From<HeldBack> for String {
    fn from(held_back: HeldBack) -> String {
        held_back.text
    }
}

impl std::ops::Deref for HeldBack {
    type Target = str;

    fn deref(&self) -> &str {
        &self.text
    }
}

impl fmt::Display for HeldBack {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.pad(&self.text)
    }
}

/// What needs somebody.
pub(super) fn problems(report: &Report) -> Vec<String> {
    let mut problems = Vec::new();
    for group in &report.groups {
        problems.extend(held_back_problem(group, report));
    }
    // A node that does not answer is told of as a node.
    let apart = || report.references.iter().filter(|one| !one.node);
    let silent: Vec<&ReferenceReport> = apart().filter(|one| one.reached == Some(false)).collect();
    if silent.is_empty() {
        return problems;
    }
    let all = apart().count();
    let ours = apart().filter(|one| one.reached == Some(true)).count();
    let others = report.nodes.iter().filter(|node| !node.me && node.is_heard());
    let best = others.max_by_key(|node| node.references);
    let nodes = report.references.len() - all;
    let theirs = best.map_or(0, |node| usize::from(node.references).saturating_sub(nodes));
    let us = format!("this node reaches {ours} of {all} references");
    match best {
        Some(node) if theirs > ours => problems.push(format!(
            "{us}: it is us, {} reaches {theirs}. Look at this node's network cable and switch.",
            node.name
        )),
        None if ours == 0 => problems.push(format!(
            "{us}: it is us, or all of them are off. Look at this node's network cable and switch."
        )),
        _ => {
            let name = |one: &&ReferenceReport| match &one.why {
                Some(why) => format!("{} ({why})", one.name),
                None => one.name.clone(),
            };
            let names: Vec<String> = silent.iter().map(name).collect();
            problems.push(format!(
                "references that do not answer: {}. Look at them; where no node reaches them, \
                 nothing moves for it.",
                names.join(", ")
            ));
        }
    }
    problems
}

fn held_back_problem(group: &GroupReport, report: &Report) -> Option<String> {
    let why = group.held_back.as_ref()?;
    // Only a pair is held back: there is one other node.
    let other = report.nodes.iter().find(|node| !node.me);
    let owner = other.map_or("NODE", |node| &node.name);
    // By another list of nodes it may be another cluster, whose file was copied.
    let runs = |node: &NodeReport| node.refused.as_ref().is_some_and(|it| *it != Mismatch::Nodes);
    if other.is_some_and(runs) {
        return Some(format!(
            "{} is not taken over: {why}. It runs, but its frames are not taken: see what is said \
             of {owner} here.",
            group.name
        ));
    }
    let cure = if super::own_links::deaf(report) || why.sign == Some(LifeSign::OwnNetwork) {
        "Look at this node's network cable and switch"
    } else if report.copied {
        "Look first whether it is the other cluster that is told of here"
    } else {
        "Look at the heartbeat links"
    };
    Some(format!(
        "{} is not taken over although its owner is silent: {why}. {cure}. To take it over all the \
         same: make sure that {owner} is off (pull its plug), then here: latido confirm-dead \
         {owner}",
        group.name
    ))
}

/// The line of a reference on the screen, without its indent.
pub fn line(reference: &ReferenceReport) -> String {
    let since = reference.since_ms.map(|ms| span(Duration::from_millis(ms))).unwrap_or_default();
    let rtt =
        reference.rtt_us.map(|us| format!(", round trip {}", span(Duration::from_micros(us))));
    let why = reference.why.as_ref().map(|why| format!(": {why}")).unwrap_or_default();
    let text = match reference.reached {
        Some(true) => format!("reached for {since}{}", rtt.unwrap_or_default()),
        Some(false) => format!("not reached for {since}{why}"),
        None => format!("not known yet{why}"),
    };
    if reference.node {
        format!("{text}; a node: it does not count when one is silent")
    } else {
        text
    }
}
