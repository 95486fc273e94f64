//! Problems of this node's own links. While all are down, a peer's silence proves nothing.
use super::report::{LinkReport, NodeReport, Report};
use super::states::{Mismatch, StateWord};
use crate::SilenceCause;
use latido_core::io::{LinkState, NodeState};
use latido_messages::{Message, msg};

/// Whether all of this node's links are down and no peer or witness is heard.
pub(super) fn all_links_down(report: &Report) -> bool {
    let heard = |node: &NodeReport| !node.me && node.is_heard();
    let mut others = report.nodes.iter().chain(&report.witnesses);
    !report.links.is_empty() && report.links.iter().all(|link| !link.up) && !others.any(heard)
}

/// Explains an undiagnosed silence, if this node's links are all down or it rejects the peer's
/// frames.
pub fn explain(report: &mut Report) {
    let all_links_down = all_links_down(report);
    for node in report.nodes.iter_mut().chain(&mut report.witnesses) {
        let Some(why) = node.why.as_mut().filter(|why| why.cause == SilenceCause::Silent) else {
            continue;
        };
        let reason = match node.refused.as_ref().and_then(StateWord::known) {
            _ if all_links_down => msg!(silence_no_link),
            Some(Mismatch::Name | Mismatch::Nodes) => msg!(silence_rejected),
            _ => continue,
        };
        why.text = report.messages.add(&msg!(silence_why, voter = node.name, why = reason));
    }
}

/// The problem of an isolated node, or one without working links. It is listed first, because the
/// peers' state is unknown until it is fixed.
pub(super) fn problem(report: &Report) -> Option<Message> {
    let (node, cut_off) = (&report.node, report.cut_off);
    let down = report.links.iter().filter(|link| !link.up);
    let down = down.map(|link| msg!(labelled, label = link.name, text = why(link, report)));
    if !all_links_down(report) {
        return cut_off.then(|| {
            let signs: Vec<Message> =
                super::guards::reached(report).into_iter().chain(down).collect();
            if signs.is_empty() && report.quorum.counts_majority() {
                return msg!(link_no_quorum, node);
            }
            let signs = (!signs.is_empty()).then(|| Message::join(signs, "; "));
            msg!(link_cut_off, node, signs)
        });
    }
    let others: Vec<&str> = report
        .nodes
        .iter()
        .chain(&report.witnesses)
        .filter(|node| !node.me && node.state != NodeState::Left)
        .map(|node| node.name.as_str())
        .collect();
    Some(msg!(link_all_down, node, cut_off, others, links = Message::join(down, "; ")))
}

/// Problems for this node's links that are down while others still work.
pub(super) fn problems(report: &Report) -> Vec<Message> {
    if all_links_down(report) {
        return Vec::new();
    }
    let mut problems = not_direct_problems(report);
    // A direct cable has no carrier while the machine at its other end is off.
    let is_alone = report.nodes.iter().all(|node| node.me || node.state == NodeState::Dead);
    let down = report.links.iter().filter(|link| !(link.up || link.direct && is_alone));
    let describe =
        |link: &LinkReport| msg!(link_down_here, link = link.name, why = why(link, report));
    problems.extend(down.map(describe));
    problems
}

/// Problems for links that are configured as `direct` but reach more than one machine.
fn not_direct_problems(report: &Report) -> Vec<Message> {
    let others = || report.nodes.iter().chain(&report.witnesses).filter(|node| !node.me);
    let mut problems = Vec::new();
    for link in report.links.iter().filter(|link| link.direct) {
        let heard = |node: &&NodeReport| {
            node.links.iter().any(|path| path.name == link.name && path.state != LinkState::Down)
        };
        let heard: Vec<&str> = others().filter(heard).map(|node| node.name.as_str()).collect();
        if heard.len() > 1 {
            problems.push(msg!(link_not_direct, link = link.name, nodes = heard));
        }
    }
    problems
}

fn why(link: &LinkReport, report: &Report) -> Message {
    link.error.as_ref().map_or_else(|| msg!(link_down_unexplained), |why| report.messages.get(why))
}
