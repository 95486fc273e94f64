//! Builder of the reports on single resources, and on whether they serve.
use crate::state::engine_channel::Snapshot;
use crate::state::facts::Facts;
use latido_api::core_report::{NamedStatus, unready_standbys};
use latido_api::health::HealthReport;
use latido_api::placement::{NodeRank, handicap_word, why_not_word};
use latido_api::problems::{NodeProblem, ProblemKind};
use latido_api::report::{CheckReport, ResourceReport};
use latido_api::states::ResourceState;
use latido_api::versions::PeerVersions;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::health::{GroupHealth, HealthReason};
use latido_core::id::{GroupId, NodeId, NodeSet};
use latido_core::io::{GroupStatus, NodeState, Phase, Status};
use latido_core::observations::Observation;
use latido_driver::state::Observer;
use latido_messages::{Message, MessageTable, msg};
use latido_node::logging::stamp_at;
use latido_platform::clock;
use latido_resource::{CheckStatus, ResourceHealth, ResourceStatus};

/// Reports a group's resources and their state on this node.
pub(super) fn report(
    group: GroupId,
    facts: &Facts,
    messages: &mut MessageTable,
) -> Vec<ResourceReport> {
    let mut resources = facts.resources.get(group.index()).cloned().unwrap_or_default();
    let known = facts.resource_board.of(group.index());
    resources.iter_mut().zip(known).for_each(|(report, known)| complete(report, known, messages));
    resources
}

fn complete(report: &mut ResourceReport, mut known: ResourceStatus, messages: &mut MessageTable) {
    messages.absorb(&mut known.messages);
    let now = clock::now();
    let (state, why) = match known.health {
        ResourceHealth::NotRun => return,
        ResourceHealth::Runs => (ResourceState::Running, None),
        ResourceHealth::Stopped => (ResourceState::Stopped, None),
        ResourceHealth::Failed(why) => (ResourceState::Failed, Some(why)),
        ResourceHealth::LeftAlone(why) => (ResourceState::LeftAlone, Some(why)),
        ResourceHealth::Unknown(why) => (ResourceState::Unknown, Some(why)),
        ResourceHealth::Stray => (ResourceState::Stray, None),
        ResourceHealth::Unpromoted => (ResourceState::Unpromoted, None),
    };
    (report.state, report.why) = (state.into(), why);
    report.run = known.run;
    report.since_s = Some(now.since(known.since).micros() / 1_000_000);
    (report.restarts, report.watched_by) = (known.restarts, known.means);
    if let Some((at, why)) = known.last {
        let time = stamp_at(at, latido_platform::clock::now());
        (report.last_failure, report.last_failure_time) = (Some(why), Some(time));
    }
    let said = known.checks.into_iter().zip(known.check_details);
    let check = |((_, ok), known): (_, CheckStatus)| {
        let CheckStatus { kind, message, times_us, certificate_expires } = known;
        CheckReport { text: messages.add(&message), ok, kind, times_us, certificate_expires }
    };
    report.checks = said.filter(|((text, _), _)| !text.is_empty()).map(check).collect();
}

/// Completes the health of a group.
pub(super) fn health(
    (group, base): (GroupId, HealthReport),
    Snapshot { status, versions, .. }: &Snapshot,
    facts: &Facts,
    messages: &mut MessageTable,
) -> HealthReport {
    let known = &status.groups[group.index()];
    HealthReport {
        why: messages.add(&describe((group, known), status, facts)),
        checked_by: names(checkers(known), facts),
        ranking: ranking((group, known), versions, facts),
        warnings: messages.add_all(&warnings(group, known, facts)),
        ..base
    }
}

/// Why a group is not served, with the checks, nodes or voters that are concerned.
fn describe((id, known): (GroupId, &GroupStatus), status: &Status, facts: &Facts) -> Message {
    let why = NamedStatus { status, names: &facts.names }.why_unserved(id).unwrap_or_default();
    let tracking = Handicaps::of(&[Handicap::TrackedCheck, Handicap::RequiredCheck]);
    let failing = having(known, tracking);
    let is_silent = |voter: &NodeId| {
        let state = status.nodes[voter.index()].state;
        *voter != status.me && !matches!(state, NodeState::Alive | NodeState::Late)
    };
    let witnesses = (0..facts.names.witnesses.len()).filter_map(latido_core::Config::witness);
    let voters = NodeId::all().take(facts.names.nodes.len()).chain(witnesses);
    let voters: Vec<&str> = voters.filter(is_silent).map(|it| facts.names.node(it)).collect();
    match known.health.reason {
        Some(HealthReason::Tracking) if !failing.is_empty() => {
            let all =
                facts.tracked.iter().filter(|it| it.groups.iter().any(|it| it.0 == id.index()));
            let all: Vec<&str> = all.map(|it| it.condition.as_str()).collect();
            // A peer reports only that some check fails, not which.
            let fails = |name: &&str| all.len() == 1 || facts.conditions.is_bad(name) == Some(true);
            let checks: Vec<&str> = all.iter().copied().filter(fails).collect();
            let checks = (!checks.is_empty()).then_some(checks);
            msg!(placement_checks_fail, checks, nodes = names(failing, facts))
        }
        Some(HealthReason::NoQuorum) if !voters.is_empty() => {
            msg!(placement_voters_missing, why, voters)
        }
        _ => why,
    }
}

/// The nodes with any of these handicaps.
fn having(known: &GroupStatus, handicaps: Handicaps) -> NodeSet {
    let has = |node: &NodeId| known.health.nodes[node.index()].handicaps.has_any(handicaps);
    NodeId::all().filter(has).fold(NodeSet::EMPTY, NodeSet::with)
}

/// The standbys that repeat the group's checks, and have a network for it.
fn checkers(known: &GroupStatus) -> NodeSet {
    let unable = [Handicap::ShuttingDown, Handicap::NoNetwork, Handicap::Isolated];
    let unable = having(known, Handicaps::of(&unable)).iter().chain(known.owner);
    unable.fold(known.health.checked_by, NodeSet::without)
}

fn ranking(
    (id, known): (GroupId, &GroupStatus),
    versions: &PeerVersions,
    facts: &Facts,
) -> Vec<NodeRank> {
    let rank = |node: &String| {
        let index = facts.names.nodes.iter().position(|it| it == node)?;
        let place = known.health.nodes.get(index)?;
        Some(NodeRank {
            node: node.clone(),
            handicaps: place.handicaps.iter().map(|it| handicap_word(it).to_owned()).collect(),
            why_not: place.why_not.map(|why| why_not_word(why).to_owned()),
            other_version: latido_api::versions::other(versions[index]),
            objection: place.objection.map(|it| handicap_word(it).to_owned()),
        })
    };
    facts.prefer.get(id.index()).into_iter().flatten().filter_map(rank).collect()
}

fn names(nodes: NodeSet, facts: &Facts) -> Vec<String> {
    nodes.iter().map(|node| facts.names.node(node).to_owned()).collect()
}

/// Warnings about a group that may still be serving its clients.
fn warnings(id: GroupId, known: &GroupStatus, facts: &Facts) -> Vec<Message> {
    let GroupHealth { replacements, unconfirmed_by, reason, .. } = known.health;
    let group = facts.names.group(id);
    let others = |nodes| names(nodes, facts).into_iter().filter(|node| *node != facts.node);
    let mut warnings = [Observer::Network, Observer::Resources]
        .map(|by| facts.obstacles.by(id.index(), Observation::Warning, by))
        .concat();
    if reason != Some(HealthReason::Outside) {
        warnings.extend(facts.obstacles.by(
            id.index(),
            Observation::Unconfirmed,
            Observer::Outside,
        ));
        warnings
            .extend(others(unconfirmed_by).map(|node| msg!(outside_unconfirmed_by, group, node)));
    }
    warnings.extend(facts.trials.known().warnings.get(&id.index()).cloned());
    warnings
        .extend(others(unready_standbys(known)).map(|node| msg!(warning_not_ready, group, node)));
    warnings.extend(facts.kinds.findings(id.index()).warnings);
    // `latido failback` sends nothing to the node that the group prefers least.
    let last = facts.prefer.get(id.index()).and_then(|nodes| nodes.last());
    let mut replacements = names(replacements, facts);
    replacements.retain(|node| Some(node) != last);
    warnings.extend(replacements.iter().map(|node| msg!(warning_replacement, group, node)));
    warnings
}

/// The problems derived from this node's observations of a group.
pub(super) fn problems(id: GroupId, known: &GroupStatus, facts: &Facts) -> Vec<NodeProblem> {
    use ProblemKind::{AddressConflict, NotifyProgram, Outside, Stray};
    let (index, group, obstacles) = (id.index(), facts.names.group(id), &facts.obstacles);
    let is_owner = known.local == Phase::Running;
    let nodes = facts.prefer.get(index).map_or(&[][..], Vec::as_slice);
    let findings = facts.kinds.findings(index);
    let mut problems = facts.trials.known().problems(group, nodes);
    if known.local == Phase::Stopped {
        problems.extend(Stray.each(group, findings.strays));
    }
    problems.extend(AddressConflict.each("", obstacles.of(index, Observation::AddressConflict)));
    problems.extend(findings.problems);
    let outside = if known.health.reason == Some(HealthReason::Outside) {
        obstacles.of(index, Observation::FailsFromOutside)
    } else if is_owner && facts.outside.as_ref().is_some_and(|it| it.has_confirmed(index)) {
        let (peers, node) = (names(known.health.unconfirmed_by, facts), &facts.node);
        peers.iter().map(|peer| msg!(outside_differs, group, node, peer)).collect()
    } else if known.health.reason.is_none() && !is_owner {
        obstacles.by(index, Observation::Unconfirmed, Observer::Probe)
    } else {
        Vec::new()
    };
    problems.extend(Outside.each(group, outside));
    if is_owner {
        problems.extend(NotifyProgram.each(group, obstacles.of(index, Observation::NotifyFailed)));
    }
    problems
}
