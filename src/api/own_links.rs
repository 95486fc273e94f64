//! Problems of this node's own links. While none of them works it hears nobody, and the silence of
//! another node says nothing of that one.
use super::report::{LinkReport, NodeReport, Report};
use super::states::{Mismatch, StateWord};
use crate::SilenceCause;
use latido_core::io::{LinkState, NodeState};

/// What it means that a cable from machine to machine has no carrier.
pub const GONE: &str = "the other end is gone (it has no power, or the cable is out)";

/// None of this node's links works, and nobody is heard.
pub(super) fn deaf(report: &Report) -> bool {
    let heard = |node: &NodeReport| !node.me && node.is_heard();
    let mut others = report.nodes.iter().chain(&report.witnesses);
    !report.links.is_empty() && report.links.iter().all(|link| !link.up) && !others.any(heard)
}

/// Completes the reason for a node's silence where nothing was found out: this node's own links do
/// not work, or the other node runs and its frames are refused.
pub fn explain(report: &mut Report) {
    let deaf = deaf(report);
    for node in report.nodes.iter_mut().chain(&mut report.witnesses) {
        let Some(why) = node.why.as_mut().filter(|why| why.cause == SilenceCause::Silent) else {
            continue;
        };
        let what = match node.refused.as_ref().and_then(StateWord::known) {
            _ if deaf => "no link of this node works",
            Some(Mismatch::Name | Mismatch::Nodes) => "it runs, but its frames are not taken",
            _ => continue,
        };
        why.text = format!("why {} is silent: {what}, see the problems above", node.name);
    }
}

/// The problem of this node's own links. It comes first: while none works, nothing is known of the
/// other nodes.
pub(super) fn problem(report: &Report) -> Option<String> {
    if !deaf(report) {
        return None;
    }
    let others: Vec<&str> = report
        .nodes
        .iter()
        .chain(&report.witnesses)
        .filter(|node| !node.me && node.state != NodeState::Left)
        .map(|node| node.name.as_str())
        .collect();
    let links: Vec<String> =
        report.links.iter().map(|link| format!("{}: {}", link.name, why(link))).collect();
    let others = if others.is_empty() { "anybody".to_owned() } else { others.join(" and ") };
    Some(format!(
        "no link of this node works, so it cannot hear {others}: {}. Mend that first: nothing is \
         known of {others} until then. (A cable straight to a machine that is off has no carrier \
         either.)",
        links.join("; ")
    ))
}

/// Links that are down here, where others work.
pub(super) fn problems(report: &Report) -> Vec<String> {
    if deaf(report) {
        return Vec::new();
    }
    let mut problems = switched(report);
    let down = report.links.iter().filter(|link| !link.up);
    let say = |link: &LinkReport| {
        format!("link {} is down here: {}. Look at its cable and its name.", link.name, why(link))
    };
    problems.extend(down.map(say));
    problems
}

/// Links that are said to be a cable from machine to machine, on which two machines are heard.
fn switched(report: &Report) -> Vec<String> {
    let others = || report.nodes.iter().chain(&report.witnesses).filter(|node| !node.me);
    let mut problems = Vec::new();
    for link in report.links.iter().filter(|link| link.direct) {
        let heard = |node: &&NodeReport| {
            node.links.iter().any(|path| path.name == link.name && path.state != LinkState::Down)
        };
        let heard: Vec<&str> = others().filter(heard).map(|node| node.name.as_str()).collect();
        if heard.len() > 1 {
            problems.push(format!(
                "link {} is no cable from machine to machine: {} are heard on it, so there is a \
                 switch. Remove `direct = true`: its carrier says nothing of another node.",
                link.name,
                heard.join(" and ")
            ));
        }
    }
    problems
}

fn why(link: &LinkReport) -> &str {
    link.error.as_deref().unwrap_or("no carrier, or the device is missing")
}
