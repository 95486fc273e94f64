//! The page's view of each group: health from the local engine, resources from the owner, and any
//! second owner that the peers' reports reveal.
use crate::view::{GroupUptime, JITTER, View};
use latido_api::health::HealthState;
use latido_api::report::{GroupReport, NodeReport, Report, ResourceReport};
use latido_core::io::{NodeState, Phase};
use latido_messages::{Message, MessageTable};
use std::time::Duration;

/// Minimum overlap in seconds before two owners are reported. A shorter one may only mean that one
/// report predates a takeover.
const OVERLAP_MIN: f64 = 1.5;

/// The age at which a peer's status is dropped. It normally refreshes within 10 s.
const STALE: Duration = Duration::from_secs(15);

/// A group, combined from the reports of all nodes.
pub(super) struct GroupView<'a> {
    /// The group's local report, or the owner's if the owner runs but its heartbeats are lost.
    pub(super) group: &'a GroupReport,
    /// The nodes that run it. More than one means split brain.
    pub(super) nodes: Vec<&'a str>,
    /// Why the group is not serving. Empty while it is serving.
    pub(super) why: Message,
    /// When its health last changed, in Unix seconds.
    pub(super) since: Option<f64>,
    /// From the owner's report.
    pub(super) resources: &'a [ResourceReport],
    /// The messages of the owner's report.
    pub(super) messages: &'a MessageTable,
    pub(super) past: Option<&'a GroupUptime>,
}

/// Every group, in the order of the configuration.
pub(super) fn all(view: &View) -> Vec<GroupView<'_>> {
    let Some(status) = &view.status else { return Vec::new() };
    let of = |group| {
        let (report, age, group) =
            unheard_owner(view, status, group).unwrap_or((status, view.age, group));
        GroupView::of(group, (report, age), view)
    };
    status.groups.iter().map(of).collect()
}

/// The owner's report, if the group's health is unknown here only because heartbeats are lost.
fn unheard_owner<'a>(
    view: &'a View,
    status: &Report,
    group: &GroupReport,
) -> Option<(&'a Report, Duration, &'a GroupReport)> {
    if status.cut_off || group.health.state != HealthState::Unknown {
        return None;
    }
    reports(view).find_map(|(report, age)| {
        status.nodes.iter().find(|node| node.name == report.node && is_unheard(view, node))?;
        let theirs = report.groups.iter().find(|it| it.name == group.name)?;
        (theirs.owner.as_ref() == Some(&report.node)).then_some((report, age, theirs))
    })
}

/// Whether a node is running but its heartbeat links are down: its web companion has replied well
/// after its last heartbeat.
pub(super) fn is_unheard(view: &View, node: &NodeReport) -> bool {
    let peer = view.others.iter().find(|other| other.name == node.name && other.status.is_some());
    let silence = node.silence_ms.unwrap_or(0) as f64 / 1e3;
    node.state == NodeState::Dead
        && peer.is_some_and(|peer| silence - peer.age.as_secs_f64() > 2.0 * OVERLAP_MIN)
}

/// Each node's status and its age, starting with this node.
pub(super) fn reports(view: &View) -> impl Iterator<Item = (&Report, Duration)> {
    let own = view.status.iter().map(|status| (&**status, view.age));
    let others = view.others.iter();
    let others = others.filter(|other| other.age < STALE);
    own.chain(others.filter_map(|other| Some((other.status.as_deref()?, other.age))))
}

impl<'a> GroupView<'a> {
    fn of(
        group: &'a GroupReport,
        (status, age): (&'a Report, Duration),
        view: &'a View,
    ) -> GroupView<'a> {
        let past = view.served.iter().find(|served| served.group == group.name);
        let is_known = !matches!(group.health.state.known(), None | Some(HealthState::Unknown));
        let owner = group.owner.as_deref().filter(|node| !status.cut_off || *node == status.node);
        let mut nodes = simultaneous_owners(view, &group.name, past);
        if nodes.is_empty() {
            nodes.extend(owner);
        }
        let owners = reports(view).find(|(report, _)| nodes.first() == Some(&&*report.node));
        let owners = owners.and_then(|(report, _)| {
            Some((report, report.groups.iter().find(|it| it.name == group.name)?))
        });
        let (report, runs) = owners.unwrap_or((status, group));
        let since = view.now - age.as_secs_f64() - group.health.since_s as f64;
        let steady = view.health_since.get(&group.name).filter(|at| (*at - since).abs() < JITTER);
        let since = steady.copied().unwrap_or(since);
        GroupView {
            group,
            nodes,
            why: status.messages.get(&group.health.why),
            since: is_known.then_some(since),
            resources: &runs.resources,
            messages: &report.messages,
            past,
        }
    }

    pub(super) fn health(&self) -> HealthState {
        self.group.health.state.known().unwrap_or_default()
    }

    /// The owner, or the first of several.
    pub(super) fn node(&self) -> Option<&'a str> {
        self.nodes.first().copied()
    }

    pub(super) fn has_two_owners(&self) -> bool {
        self.nodes.len() > 1
    }

    /// The nodes that could take it over.
    pub(super) fn others(&self) -> impl Iterator<Item = &'a str> + '_ {
        let candidates = self.group.candidates.iter().map(String::as_str);
        candidates.filter(|node| !self.nodes.contains(node))
    }
}

/// The nodes that have run a group at the same time: none, or at least two.
fn simultaneous_owners<'a>(view: &'a View, name: &str, past: Option<&GroupUptime>) -> Vec<&'a str> {
    // The interval in which a node is known to have run the group.
    let run = |(report, age): (&'a Report, Duration)| {
        let group =
            report.groups.iter().find(|it| it.name == name && it.local == Phase::Running)?;
        let until = view.now - age.as_secs_f64();
        let began = past.and_then(|past| past.began.get(&report.node).copied()).or_else(|| {
            let since = group.resources.iter().filter_map(|resource| resource.since_s).max()?;
            Some(until - since as f64)
        })?;
        Some((report.node.as_str(), began, until))
    };
    let runs: Vec<(&str, f64, f64)> = reports(view).filter_map(run).collect();
    let overlaps = |(node, began, until): &&(&str, f64, f64)| {
        runs.iter().any(|it| it.0 != *node && until.min(it.2) - began.max(it.1) >= OVERLAP_MIN)
    };
    runs.iter().filter(overlaps).map(|run| run.0).collect()
}
