//! Each node's observations about serving a group, and the frame section that shares them. There
//! is no section while nothing is observed. Releases that do not know it skip it.
use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::groups::context::GroupContext;
use crate::guard::Guard;
use crate::health::HealthMonitor;
use crate::id::{GroupId, GroupSet, NodeId, NodeSet, Term};
use crate::io::Phase;
use crate::io::health::HealthReason;
use crate::io::observations::Observation;
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::time::{Duration, Instant};
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use serde::{Deserialize, Serialize};

/// The longest time by which two nodes may differ in noticing that a reference host or the router
/// is back.
const REFERENCE_SKEW: Duration = Duration::from_millis(3_000);

/// The time within which checks from outside give a result. After a longer gap, the outage is not
/// backdated: the group may have been served with no node there to check it.
const VERDICT_TIME: Duration = Duration::from_millis(120_000);

/// The observations of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct ObservationTable {
    /// For each node and observation, the groups that it applies to.
    nodes: [[Urgent<GroupSet>; Observation::COUNT]; VOTERS_MAX],
    /// The ownership that this node's observations about the owner refer to.
    terms: [Option<Term>; GROUPS_MAX],
    /// Since when this node reaches no reference host, while a peer does.
    isolated_since: Option<Instant>,
    /// The groups whose owner answers from outside.
    confirmed: GroupSet,
    /// When each group last left `confirmed`.
    confirmed_until: [Instant; GROUPS_MAX],
    /// The groups with an address conflict.
    conflicts: GroupSet,
}

impl ObservationTable {
    /// Changes an observation of this node. A change is sent at once.
    fn set_own(
        &mut self,
        me: NodeId,
        id: GroupId,
        what: Observation,
        holds: bool,
        fx: &mut Effects,
    ) {
        let groups = &mut self.nodes[me.index()][what.index()];
        groups.update(|groups| groups.contains(id), |groups| groups.set(id, holds), fx);
    }
}

impl HealthMonitor {
    /// Whether this node reaches no reference host, while a peer does.
    pub(crate) fn is_isolated(&self) -> bool {
        self.observations.isolated_since.is_some()
    }

    pub(crate) fn has_observed(&self, node: NodeId, id: GroupId, what: Observation) -> bool {
        self.observations.nodes[node.index()][what.index()].contains(id)
    }

    /// Sets or clears an observation made by this node.
    pub(crate) fn observe(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        what: Observation,
        holds: bool,
        fx: &mut Effects,
    ) {
        self.observations.set_own(cx.config.me, id, what, holds, fx);
        if holds && Observation::OF_OWNER.contains(&what) {
            self.observations.terms[id.index()] = Some(cx.groups.get(id).term());
        }
    }

    /// Ends outdated observations, and notes whether this node is isolated.
    pub(crate) fn watch_observations(
        &mut self,
        cx: &GroupContext<'_>,
        guard: &Guard,
        fx: &mut Effects,
    ) {
        let (now, me) = (cx.now, cx.config.me);
        let is_isolated = guard.reaches_no_reference(cx)
            && !cx.peers.has_other_references()
            && cx
                .config
                .others()
                .any(|node| cx.peers.is_alive(node) && guard.reference_counts(cx, node).1 > 0);
        let table = &mut self.observations;
        table.isolated_since = is_isolated.then(|| table.isolated_since.unwrap_or(now));
        for id in cx.config.group_ids() {
            let term = cx.groups.get(id).term();
            if table.terms[id.index()].take_if(|observed| *observed != term).is_some() {
                for what in Observation::OF_OWNER {
                    table.set_own(me, id, what, false, fx);
                }
            }
            if cx.groups.get(id).phase() == Phase::Running {
                table.set_own(me, id, Observation::Replacement, false, fx);
            }
        }
        for id in cx.config.group_ids() {
            let is_confirmed = !self.observers(cx, id, Observation::PassesFromOutside).is_empty();
            let table = &mut self.observations;
            if table.confirmed.contains(id) && !is_confirmed {
                table.confirmed_until[id.index()] = now;
            }
            table.confirmed.set(id, is_confirmed);
        }
    }

    /// The running groups whose address conflict has just begun or ended. They must be announced
    /// again, because clients may have the other machine in their caches.
    pub(crate) fn watch_address_conflicts(&mut self, cx: &GroupContext<'_>) -> GroupSet {
        let mut changed = GroupSet::EMPTY;
        for id in cx.config.group_ids() {
            let (has_conflict, known) = (self.has_conflict(cx, id), self.observations.conflicts);
            let is_running = cx.groups.get(id).phase() == Phase::Running;
            changed.set(id, is_running && has_conflict != known.contains(id));
            self.observations.conflicts.set(id, has_conflict);
        }
        changed
    }

    fn has_conflict(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        !self.observers(cx, id, Observation::AddressConflict).is_empty()
    }

    /// When a failure from outside began: with the first bad answer, or at `served_since` if this
    /// owner has never answered.
    pub(super) fn outside_failure_since(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        served_since: Instant,
    ) -> Instant {
        let since = self.observations.confirmed_until[id.index()].max(served_since);
        let is_known =
            !self.observations.confirmed.contains(id) && cx.now.since(since) <= VERDICT_TIME;
        if is_known { since } else { cx.now }
    }

    /// The nodes with this observation, among this one and the peers that are sending.
    pub(super) fn observers(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        what: Observation,
    ) -> NodeSet {
        let counts = |node: &NodeId| {
            self.has_observed(*node, id, what)
                && (*node == cx.config.me || cx.peers.is_sending(*node))
        };
        cx.config.others().chain([cx.config.me]).filter(counts).fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// Since when this node has been cut off from the group's clients, if that has lasted too long
    /// to be a coincidence.
    pub(super) fn isolated_since(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<Instant> {
        let limit = cx.config.settle.map_or(REFERENCE_SKEW, |settle| settle.min(REFERENCE_SKEW));
        let signs = self.observations.isolated_since.into_iter().chain(self.lan_lost_since(id));
        signs.min().filter(|since| cx.now.since(*since) >= limit)
    }

    /// Whether this node has lost the group's LAN for too long to be a coincidence.
    pub(crate) fn has_lost_lan(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        self.lan_lost_since(id).is_some_and(|since| cx.now.since(since) >= REFERENCE_SKEW)
    }

    /// Why the clients of `owner` are not served, although its resources work.
    pub(super) fn observed_outage(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        owner: NodeId,
    ) -> Option<HealthReason> {
        let conflict = self.has_conflict(cx, id).then_some(HealthReason::AddressConflict);
        self.observed_fault(cx, id, owner).or(conflict)
    }

    /// Like `observed_outage`, but only for faults that a move could cure.
    pub(crate) fn observed_fault(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        owner: NodeId,
    ) -> Option<HealthReason> {
        if self.has_observed(owner, id, Observation::NotifyFailed) {
            return Some(HealthReason::Notify);
        }
        let observers = self.observers(cx, id, Observation::FailsFromOutside);
        (!observers.is_empty()).then_some(HealthReason::Outside)
    }

    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_observations(&self, cx: &GroupContext<'_>, out: &mut [u8]) -> usize {
        let own = self.observations.nodes[cx.config.me.index()].map(|groups| groups.get());
        if own.iter().all(|groups| groups.is_empty()) {
            return 0;
        }
        appendix::write(Mark::Observations, out, |out| {
            postcard::to_slice(&own.map(|groups| groups.0), out).map_or(0, |written| written.len())
        })
    }

    /// Reads the section of a peer's newest frame.
    pub(crate) fn read_observations(&mut self, node: NodeId, section: Option<(&Places, &[u8])>) {
        let read = |(places, bytes): (&Places, &[u8])| {
            let theirs: [u32; Observation::COUNT] = postcard::from_bytes(bytes).ok()?;
            Some(theirs.map(|set| Urgent::new(own_groups(places, set))))
        };
        self.observations.nodes[node.index()] = section.and_then(read).unwrap_or_default();
    }
}
