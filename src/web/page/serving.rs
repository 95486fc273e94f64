//! The serving node of each group, merged from the nodes' reports.
use crate::view::{GroupUptime, View};
use latido_api::report::{GroupReport, NodeReport, Report, ResourceReport};
use latido_api::states::ResourceState;
use latido_core::io::{NodeState, Phase};
use std::time::Duration;

/// What nodes say is as old as the last look at them. Two must have run a group at the same time
/// for at least so long, in seconds, before that is said of them: else one says what it did before
/// the other has taken the group.
const CERTAIN: f64 = 1.5;

/// An engine answers each second, and ten seconds after nobody has looked at a page. What is older
/// than this is not the present.
pub(super) const STALE: Duration = Duration::from_secs(15);

/// A group as all nodes together see it.
pub(super) struct GroupView<'a> {
    /// As the node sees it that serves the page.
    pub(super) group: &'a GroupReport,
    /// Who runs it. More than one: that must never be.
    pub(super) nodes: Vec<&'a str>,
    pub(super) phase: Phase,
    /// Since when, in seconds since 1970.
    pub(super) since: Option<f64>,
    /// What it consists of, as the node tells that runs it.
    pub(super) resources: &'a [ResourceReport],
    /// How it was served.
    pub(super) past: Option<&'a GroupUptime>,
}

/// What one node says of a group that it runs, starts or stops.
struct NodeClaim<'a> {
    node: &'a str,
    phase: Phase,
    group: Option<&'a GroupReport>,
    /// Since when it has run there, and until when that is certain.
    span: Option<(f64, f64)>,
}

impl NodeClaim<'_> {
    fn meets(&self, other: &NodeClaim) -> bool {
        let (Some(one), Some(two)) = (self.span, other.span) else { return false };
        let runs = self.phase == Phase::Running && other.phase == Phase::Running;
        runs && one.1.min(two.1) - one.0.max(two.0) >= CERTAIN
    }
}

/// Every group, in the order of the configuration.
pub(super) fn all(view: &View) -> Vec<GroupView<'_>> {
    let groups = view.status.iter().flat_map(|status| &status.groups);
    groups.map(|group| GroupView::of(group, view)).collect()
}

/// A node that sends no heartbeats, and whose desk has answered long after the last one: it runs,
/// and the links between the two are cut.
pub(super) fn is_cut_off(view: &View, node: &NodeReport) -> bool {
    let desk = view.others.iter().find(|other| other.name == node.name && other.status.is_some());
    let silence = node.silence_ms.unwrap_or(0) as f64 / 1e3;
    node.state == NodeState::Dead
        && desk.is_some_and(|desk| silence - desk.age.as_secs_f64() > 2.0 * CERTAIN)
}

/// What each node says, this one first, and how old that is.
pub(super) fn reports(view: &View) -> impl Iterator<Item = (&Report, Duration)> {
    let own = view.status.iter().map(|status| (&**status, view.age));
    let others = view.others.iter();
    let others = others.filter(|other| other.age < STALE);
    own.chain(others.filter_map(|other| Some((other.status.as_deref()?, other.age))))
}

impl<'a> GroupView<'a> {
    fn of(group: &'a GroupReport, view: &'a View) -> GroupView<'a> {
        let past = view.served.iter().find(|served| served.group == group.name);
        let mut claims: Vec<NodeClaim> = Vec::new();
        for (report, age) in reports(view) {
            claims.extend(claim(report, age, &group.name, past, view.now));
        }
        // Who has no desk says nothing himself.
        let told = |node: &str| reports(view).any(|(report, _)| report.node == node);
        let owner = group.owner.as_deref();
        if let Some(node) = owner.filter(|node| !told(node)) {
            let phase = group.state.known().unwrap_or(Phase::Unknown);
            claims.push(NodeClaim { node, phase, group: None, span: None });
        }
        let several = |claim: &&NodeClaim| {
            claims.iter().any(|other| other.node != claim.node && claim.meets(other))
        };
        let mut nodes: Vec<&str> = claims.iter().filter(several).map(|claim| claim.node).collect();
        if nodes.len() < 2 {
            // Of two that are told one after the other the engine here knows which is the last.
            let known = claims.iter().find(|claim| owner == Some(claim.node));
            nodes = known.or(claims.first()).map(|claim| claim.node).into_iter().collect();
        }
        let first = claims.iter().find(|claim| nodes.first() == Some(&claim.node));
        let runs = first.and_then(|claim| claim.group).unwrap_or(group);
        GroupView {
            group,
            phase: first.map_or(group.state.known().unwrap_or(Phase::Unknown), |one| one.phase),
            since: nodes.first().and_then(|node| past?.began.get(*node).copied()),
            nodes,
            resources: &runs.resources,
            past,
        }
    }

    /// The one node that runs it.
    pub(super) fn node(&self) -> Option<&'a str> {
        self.nodes.first().copied()
    }

    /// Two nodes run it.
    pub(super) fn is_twice(&self) -> bool {
        self.nodes.len() > 1
    }

    /// Its clients get what they want, as far as it is known.
    pub(super) fn is_up(&self) -> bool {
        !self.nodes.is_empty() && self.phase == Phase::Running
    }

    /// It is on its way.
    pub(super) fn is_moving(&self) -> bool {
        !self.nodes.is_empty() && matches!(self.phase, Phase::Starting | Phase::Stopping)
    }

    /// Resources that do not work where it runs.
    pub(super) fn failed(&self) -> impl Iterator<Item = &'a ResourceReport> {
        self.resources.iter().filter(|resource| {
            let state = resource.state.known();
            matches!(state, Some(ResourceState::Failed | ResourceState::LeftAlone))
        })
    }

    /// Who could run it instead.
    pub(super) fn others(&self) -> impl Iterator<Item = &'a str> + '_ {
        let candidates = self.group.candidates.iter().map(String::as_str);
        candidates.filter(|node| !self.nodes.contains(node))
    }
}

/// What a node says of a group that it runs itself.
fn claim<'a>(
    report: &'a Report,
    age: Duration,
    name: &str,
    past: Option<&GroupUptime>,
    now: f64,
) -> Option<NodeClaim<'a>> {
    let group = report.groups.iter().find(|group| group.name == name)?;
    let phase = group.local.known()?;
    if matches!(phase, Phase::Stopped | Phase::Unknown) {
        return None;
    }
    let until = now - age.as_secs_f64();
    let began = past.and_then(|past| past.began.get(&report.node).copied()).or_else(|| {
        let since = group.resources.iter().filter_map(|resource| resource.since_s).max()?;
        Some(until - since as f64)
    });
    let span = began.map(|began| (began, until));
    Some(NodeClaim { node: &report.node, phase, group: Some(group), span })
}
