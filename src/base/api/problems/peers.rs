//! Problems of other nodes and witnesses, and of the links to them.
use super::{NodeProblem, ProblemKind as Kind, votes};
use crate::guards::LifeSign;
use crate::report::{GroupReport, NodeReport, PeerLinkReport, Report};
use crate::states::Mismatch;
use crate::{SilenceCause, fence, own_links, span_message};
use latido_core::Rule;
use latido_core::io::{LinkState, NodeState};
use latido_core::time::Duration;
use latido_messages::{Message, ids, msg};

/// The subject for two nodes, which is the same on both.
pub(super) fn pair(one: &str, other: &str) -> String {
    format!("{} {}", one.min(other), one.max(other))
}

pub(super) fn problems(report: &Report) -> Vec<NodeProblem> {
    let all_links_down = own_links::all_links_down(report);
    let mut problems = Vec::new();
    for node in report.nodes.iter().filter(|node| !node.me) {
        problems.extend(Kind::Fencing.each(&node.name, fence::problems(node, report)));
        if !all_links_down {
            problems.extend(node_problems(node, report));
        }
    }
    let witnesses = report.witnesses.iter().filter(|_| !all_links_down);
    problems
        .extend(witnesses.flat_map(|it| Kind::Witness.each(&it.name, witness_problem(it, report))));
    problems
}

pub(super) fn standby_problems(report: &Report) -> impl Iterator<Item = NodeProblem> {
    // Skip an unfit local node (its standby is automatic) and silent peers (their flag is stale).
    let counts =
        |node: &&NodeReport| if node.me { report.unfit.is_empty() } else { node.is_heard() };
    let nodes = report.nodes.iter().filter(|node| node.standby).filter(counts);
    nodes.map(|node| Kind::Standby.about(&node.name, msg!(problem_standby, node = node.name)))
}

fn silence(node: &NodeReport) -> Message {
    let time = node.silence_ms.map(Duration::from_millis);
    time.map_or_else(|| msg!(problem_a_while), span_message)
}

/// The problem for a missing witness, including the effect of one more failure.
fn witness_problem(witness: &NodeReport, report: &Report) -> Option<Message> {
    let state = match witness.state.known()? {
        NodeState::Dead => "dead",
        NodeState::Seen => "seen",
        NodeState::Unknown if report.ready => "unknown",
        _ => return None,
    };
    let (left, voters) = votes(report);
    let (spare, silence) = (left.checked_sub(voters / 2 + 1), silence(witness));
    Some(msg!(problem_witness, name = witness.name, state, silence, spare, left, voters))
}

fn node_problems(node: &NodeReport, report: &Report) -> Vec<NodeProblem> {
    let count = report.counters.unsealed;
    let mut problems = Vec::new();
    if let Some(why) = &node.refused {
        problems.push(
            Kind::NodeRefused.about(&node.name, refused_problem(node, why.known(), &report.node)),
        );
    } else {
        let kind = match node.state.known() {
            Some(NodeState::Seen) => Kind::NodeDeaf,
            Some(NodeState::Left) => Kind::NodeStopped,
            _ => Kind::NodeSilent,
        };
        problems.extend(kind.each(&node.name, state_problem(node, report)));
        if count > 0 && !node.is_accounted_for() {
            problems.push(
                Kind::NodeRefused
                    .about(&node.name, msg!(problem_node_unsealed, count, node = node.name)),
            );
        }
    }
    if node.is_heard() {
        problems.extend(link_problems(node, report));
    }
    problems
}

/// The problem for a peer whose frames arrive but are rejected.
fn refused_problem(peer: &NodeReport, why: Option<Mismatch>, me: &str) -> Message {
    let (node, restarted) = (&peer.name, peer.state == NodeState::Left);
    match why {
        Some(Mismatch::Name) => msg!(problem_node_our_name, node, me),
        Some(Mismatch::Nodes) => msg!(problem_node_other_names, node, restarted),
        Some(Mismatch::Cluster) => msg!(problem_node_other_cluster, node, restarted),
        Some(Mismatch::Key) | None => msg!(problem_node_other_key, node, restarted),
    }
}

/// The problem for a peer's state, if that needs attention.
fn state_problem(peer: &NodeReport, report: &Report) -> Option<Message> {
    let (node, silence) = (&peer.name, silence(peer));
    // With Heartbeat's files, the cluster's name and keys depend on the node names.
    let (heartbeat, foreign) = (report.config.heartbeat, report.counters.foreign);
    let found = peer.why.as_ref().and_then(|why| report.messages.get(&why.text).part("why"));
    let off = [ids::silence_carrier, ids::silence_lines, ids::silence_total];
    let is_off = found.is_some_and(|found| off.into_iter().any(|it| found.is(it)));
    let may_run = report.counters.unsealed == 0 && !is_off;
    let hint = may_run.then(|| msg!(problem_node_if_running, heartbeat));
    // Find out whether the silent machine still answers, which rules out a power loss.
    let mut held_back = report.groups.iter().filter_map(|group| group.held_back.as_ref());
    let answers = peer.why.as_ref().is_some_and(|why| why.cause == SilenceCause::Hung)
        || held_back.any(|why| why.sign == Some(LifeSign::Answers));
    Some(match peer.state.known()? {
        NodeState::Dead | NodeState::Unknown if heartbeat && foreign > 0 => {
            msg!(problem_node_foreign, node, count = foreign)
        }
        NodeState::Dead if answers => msg!(problem_node_hung, node, silence, hint),
        NodeState::Dead => msg!(problem_node_dead, node, silence, hint),
        NodeState::Late => msg!(problem_node_late, node, silence),
        NodeState::Left => msg!(problem_node_left, node),
        NodeState::Seen => {
            let ours = |group: &GroupReport| group.owner.as_ref() == Some(&report.node);
            let owns =
                (report.quorum.rule == Rule::AssumeDead).then(|| report.groups.iter().any(ours));
            msg!(problem_node_deaf, node, owns)
        }
        NodeState::Unknown if report.ready => msg!(problem_node_never_heard, node),
        _ => return None,
    })
}

/// The problems of links that do not work in both directions, for a peer that is otherwise
/// reachable.
fn link_problems(node: &NodeReport, report: &Report) -> Vec<NodeProblem> {
    let (name, ends) = (&node.name, pair(&report.node, &node.name));
    let one_way =
        || node.links.iter().filter(|link| link.state == LinkState::OneWay && !link.fresh);
    let mut problems = Vec::new();
    // No single link works both ways: two links are half broken, or they are swapped.
    let crossed =
        one_way().count() > 1 && node.links.iter().all(|link| link.state != LinkState::Up);
    if crossed {
        let names: Vec<&str> = one_way().map(|link| link.name.as_str()).collect();
        problems.push(
            Kind::LinkBroken.about(&ends, msg!(problem_links_crossed, links = names, node = name)),
        );
    }
    let is_covered = |link: &PeerLinkReport| {
        link.state == LinkState::Up || crossed && link.state == LinkState::OneWay
    };
    // Links that are down locally are reported once, not for each peer.
    let down = |name: &str| report.links.iter().any(|link| link.name == name && !link.up);
    let settled = node.links.iter().filter(|link| !link.fresh && !down(&link.name));
    for link in settled.filter(|link| !is_covered(link)) {
        let one_way = link.state == LinkState::OneWay;
        let text = msg!(problem_link_broken, link = link.name, node = name, one_way);
        problems.push(Kind::LinkBroken.about(&format!("{ends}/{}", link.name), text));
    }
    problems
}
