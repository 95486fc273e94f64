//! Problems of groups: why one is blocked, has failed, runs nowhere or could not be taken over.
use super::{NodeProblem, ProblemKind as Kind, votes};
use crate::placement::{describe, rank_of};
use crate::report::{GroupReport, NodeReport, Report};
use crate::span_message;
use latido_core::Rule;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::io::{NodeState, Phase};
use latido_core::time::Duration;
use latido_messages::{Message, msg};

/// Describes a group's problem, if any, and its fix.
pub fn group_problem_message(group: &GroupReport, report: &Report) -> Option<Message> {
    problem(group, report).map(|problem| problem.message)
}

pub(super) fn problem(group: &GroupReport, report: &Report) -> Option<NodeProblem> {
    let name = &group.name;
    let is_known = |node: &&String| !report.cut_off || **node == report.node;
    let owner = Some(group.owner.as_ref().unwrap_or(&report.node)).filter(is_known);
    if let Some(node) = owner.filter(|_| group.state == Phase::Blocked) {
        return Some(
            Kind::GroupBlocked.about(name, msg!(problem_group_blocked, group = name, node)),
        );
    }
    if let Some(node) = group.may_still_run_on.iter().find(is_known) {
        return Some(Kind::GroupLeftRunning.about(name, left_problem(group, node, report)));
    }
    if group.stopped_by_hand {
        // Not a problem, and the group's status line already shows it.
        return None;
    }
    if group.failed_here {
        let failed = group.resources.iter().filter_map(|resource| {
            Some((&resource.last_failure_time, &resource.name, resource.last_failure.as_ref()?))
        });
        let why = failed
            .max()
            .map(|(_, label, why)| msg!(labelled, label, text = report.messages.get(why)));
        return Some(Kind::GroupFailed.about(name, msg!(problem_group_failed, group = name, why)));
    }
    if report.cut_off {
        return None;
    }
    let mine = group.prefer.contains(&report.node);
    // A missing IPVS module is reported as an obstacle.
    let is_explained = report.balance.is_some() && !group.obstacles.is_empty();
    let why = group.unable.as_ref().map(|why| report.messages.get(why));
    let unable = (mine && !group.able && report.ready && !is_explained)
        .then(|| Kind::Unable.about(name, msg!(problem_group_unable, group = name, why)));
    if unable.is_some() && group.candidates.is_empty() {
        return unable;
    }
    if group.owner.is_none() && report.ready && !report.shutting_down {
        return Some(Kind::GroupUnowned.about(name, no_owner_problem(group, report)));
    }
    no_standby_problem(group, report).map(|it| Kind::NoStandby.about(name, it)).or(unable)
}

/// Why a takeover of the group would fail on the reporting node.
pub fn takeover_obstacles(group: &GroupReport, report: &Report) -> Option<Message> {
    let all = group.obstacles.iter().map(|why| report.messages.get(why));
    let matters = !group.obstacles.is_empty() && group.local != Phase::Running;
    matters.then(|| Message::join(all, "; "))
}

/// [`takeover_obstacles`] as a problem, unless a failed start is already reported.
pub(super) fn not_ready(group: &GroupReport, report: &Report) -> Option<NodeProblem> {
    let (name, why) = (&group.name, takeover_obstacles(group, report)?);
    Some(match group.failed_here {
        true => Kind::NotReady.unknown(name),
        false => Kind::NotReady
            .about(name, msg!(problem_not_ready, node = report.node, group = name, why)),
    })
}

/// Why a group has no owner.
fn no_owner_problem(group: &GroupReport, report: &Report) -> Message {
    let name = &group.name;
    let silent = report.nodes.iter().find(|node| {
        let away = matches!(node.state.known(), Some(NodeState::Dead | NodeState::Seen));
        node.name != report.node && away && group.prefer.contains(&node.name)
    });
    if let Some(why) = crate::copies::why_not_started(group, report) {
        why
    } else if group.candidates.is_empty() {
        msg!(problem_group_no_candidate, group = name)
    } else if let Some(node) = silent {
        silent_owner(group, node, report)
    } else if let Some((votes, voters)) = minority(report) {
        msg!(problem_group_minority, group = name, votes, voters, needed = voters / 2 + 1)
    } else if let Some(nodes) = nodes_lacking(group, report) {
        msg!(problem_group_not_in_files, group = name, nodes)
    } else if let Some(left) = group.blind_left_ms.map(Duration::from_millis) {
        msg!(problem_group_no_vote_yet, group = name, time = span_message(left))
    } else {
        msg!(problem_group_not_yet, group = name)
    }
}

/// The problem of a group that may still run on a silent node.
fn silent_owner(group: &GroupReport, node: &NodeReport, report: &Report) -> Message {
    // Under `majority`, show the time until its lease expires.
    let majority = report.quorum.rule == Rule::Majority;
    let times = group.takeover_ms.zip(node.silence_ms).filter(|_| majority);
    let left = times.and_then(|(longest, silent)| longest.checked_sub(silent));
    let left = left.map(|ms| span_message(Duration::from_millis(ms)));
    let dead = node.state == NodeState::Dead;
    msg!(problem_group_silent_owner, group = group.name, node = node.name, dead, left)
}

/// The problem of a group that runs here and that none of its live standbys could take over.
fn no_standby_problem(group: &GroupReport, report: &Report) -> Option<Message> {
    let ours = group.owner.as_ref() == Some(&report.node) && group.state == Phase::Running;
    if !ours || !report.ready || report.shutting_down {
        return None;
    }
    let may = |node: &&NodeReport| !node.me && group.prefer.contains(&node.name);
    // Nodes that are down, in standby or configured differently have their own problems.
    let there = |node: &&NodeReport| {
        node.state == NodeState::Alive
            && !node.standby
            && !node.config_differs
            && !node.links.is_empty()
            && !group.copy_on(&node.name).is_some_and(|copy| copy.barred)
    };
    let others: Vec<&NodeReport> = report.nodes.iter().filter(may).collect();
    let isolated = Handicaps::of(&[Handicap::Isolated]);
    let could = |node: &&NodeReport| {
        let rank = rank_of(group, &node.name);
        group.candidates.contains(&node.name)
            && rank.is_none_or(|rank| rank.heaviest_of(isolated).is_none())
    };
    if others.iter().any(could) {
        return None;
    }
    let nodes: Vec<&String> = others.into_iter().filter(there).map(|node| &node.name).collect();
    let ranks = || nodes.iter().filter_map(|node| rank_of(group, node));
    let reasons = ranks().filter_map(|rank| Some(describe(rank.fault()?, &rank.node)));
    let why = Some(Message::join(reasons, "; ")).filter(|why| !why.is_empty());
    let is_last_resort =
        why.is_some() && ranks().any(|it| it.heaviest_of(Handicaps::VETOES).is_none());
    (!nodes.is_empty()).then(|| match is_last_resort {
        true => msg!(problem_tracking_elsewhere, group = group.name, why, nodes),
        false => msg!(problem_group_no_standby, group = group.name, why, nodes),
    })
}

/// The problem of a group that `node` released although a resource could not be stopped.
fn left_problem(group: &GroupReport, node: &str, report: &Report) -> Message {
    let owner = group.owner.as_deref().filter(|owner| *owner != node && !report.cut_off);
    let risk = msg!(problem_group_left_over, group = group.name, node, owner);
    if report.nodes.iter().any(|known| known.name == node && known.state == NodeState::Left) {
        return msg!(problem_group_left_at_end, risk, node);
    }
    msg!(problem_group_not_stopped, risk, node, here = node == report.node, group = group.name)
}

/// The numbers of votes and voters, if there is no majority.
fn minority(report: &Report) -> Option<(usize, usize)> {
    let (votes, voters) = votes(report);
    (report.quorum.rule == Rule::Majority && votes <= voters / 2).then_some((votes, voters))
}

/// The live nodes whose configuration lacks the group, if that leaves it without a majority.
fn nodes_lacking(group: &GroupReport, report: &Report) -> Option<Message> {
    let (votes, voters) = votes(report);
    let there = |node: &&NodeReport| node.is_heard();
    let without = report.nodes.iter().filter(there);
    let without = without.filter(|node| crate::config_differences::lacks(node, &group.name));
    let without: Vec<&str> = without.map(|node| node.name.as_str()).collect();
    let few = report.quorum.rule == Rule::Majority && votes - without.len() <= voters / 2;
    (few && !without.is_empty()).then(|| Message::join(without, ", "))
}
