//! Each node's observations about serving a group, and the frame section that shares them. There
//! is no section while nothing is observed. Releases that do not know it skip it.
use super::appendix::{self, Mark};
use super::cluster::Cluster;
use super::health::HealthReason;
use super::id::{GroupId, GroupSet, NodeId, NodeSet, Term};
use super::io::{Input, Phase};
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::replicas::Places;
use super::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// The longest time by which two nodes may differ in noticing that a reference host is back.
const REFERENCE_SKEW: Duration = Duration::from_millis(3_000);

/// Checks from outside reach a verdict within this time. A group that has been without a
/// confirmation for longer may have been served meanwhile, with nobody there to check it.
const VERDICT_TIME: Duration = Duration::from_millis(120_000);

/// A fact about a group on one node. Frames and flight records number these by their order.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Observation {
    /// A start would wait or fail here. The node gets the group in a takeover, but in no planned
    /// move.
    NotReady,
    /// The node has replaced a dead one, and has not run the group yet. It is last in `prefer`.
    Replacement,
    /// The owner does not answer from outside. This ends with the owner's term.
    FailsFromOutside,
    /// The owner has never answered this node's checks. This ends with the owner's term.
    Unconfirmed,
    /// A notify program has failed to make this node MASTER.
    NotifyFailed,
    /// The node has a warning, such as a weak power supply.
    Warning,
    /// The node repeats the group's checks from outside, while another node owns it.
    RepeatsChecks,
    /// The owner answers from outside. This ends with the owner's term.
    PassesFromOutside,
}

impl Observation {
    const COUNT: usize = 8;
    /// Those that are about the present owner.
    pub const OF_OWNER: [Observation; 3] =
        [Observation::FailsFromOutside, Observation::Unconfirmed, Observation::PassesFromOutside];

    const fn index(self) -> usize {
        self as usize // cast: its number
    }
}

/// The observations of all nodes.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct ObservationTable {
    /// For each node and observation, the groups that it applies to.
    nodes: [[GroupSet; Observation::COUNT]; VOTERS_MAX],
    /// The ownership that this node's observations about the owner refer to.
    terms: [Option<Term>; GROUPS_MAX],
    /// Since when this node reaches no reference host, while a peer does.
    isolated_since: Option<Instant>,
    /// The groups whose owner answers from outside.
    confirmed: GroupSet,
    /// When each group last left that set.
    confirmed_until: [Instant; GROUPS_MAX],
}

impl ObservationTable {
    /// Whether this node reaches no reference host, while a peer does.
    pub(super) fn is_isolated(&self) -> bool {
        self.isolated_since.is_some()
    }

    pub(super) fn has(&self, node: NodeId, id: GroupId, what: Observation) -> bool {
        self.nodes[node.index()][what.index()].contains(id)
    }

    /// Returns whether that is a change.
    fn set(&mut self, node: NodeId, id: GroupId, what: Observation, holds: bool) -> bool {
        let before = self.has(node, id, what);
        self.nodes[node.index()][what.index()].set(id, holds);
        before != holds
    }
}

impl Cluster {
    /// Takes an observation of this node, or its end. Drain [`poll`](Self::poll) afterwards.
    pub fn observe(&mut self, now: Instant, id: GroupId, what: Observation, holds: bool) {
        self.outbox.urgent |= self.observations.set(self.config.me, id, what, holds);
        if holds && Observation::OF_OWNER.contains(&what) {
            self.observations.terms[id.index()] = Some(self.groups[id.index()].term);
        }
        self.due.at = self.now;
        self.handle(now, Input::Tick);
    }

    /// Ends what is outdated, and notes whether this node is isolated.
    pub(super) fn watch_observations(&mut self) {
        let (now, me) = (self.now, self.config.me);
        let is_isolated = self.reaches_no_reference()
            && !self.has_other_references()
            && self.config.others().any(|node| self.hears(node) && self.compare(node).1 > 0);
        let table = &mut self.observations;
        table.isolated_since = is_isolated.then(|| table.isolated_since.unwrap_or(now));
        for id in self.config.group_ids() {
            let term = self.groups[id.index()].term;
            if table.terms[id.index()].take_if(|observed| *observed != term).is_some() {
                for what in Observation::OF_OWNER {
                    self.outbox.urgent |= table.set(me, id, what, false);
                }
            }
            if self.groups[id.index()].phase == Phase::Running {
                self.outbox.urgent |= table.set(me, id, Observation::Replacement, false);
            }
        }
        for id in self.config.group_ids() {
            let is_confirmed = !self.observers(id, Observation::PassesFromOutside).is_empty();
            let table = &mut self.observations;
            if table.confirmed.contains(id) && !is_confirmed {
                table.confirmed_until[id.index()] = now;
            }
            table.confirmed.set(id, is_confirmed);
        }
    }

    /// When a failure from outside began: with the first bad answer, or at `served_since` if this
    /// owner has never answered.
    pub(super) fn outside_failure_since(&self, id: GroupId, served_since: Instant) -> Instant {
        let since = self.observations.confirmed_until[id.index()].max(served_since);
        let is_known =
            !self.observations.confirmed.contains(id) && self.now.since(since) <= VERDICT_TIME;
        if is_known { since } else { self.now }
    }

    /// This node and the peers that are heard, as far as they have observed this.
    pub(super) fn observers(&self, id: GroupId, what: Observation) -> NodeSet {
        let counts = |node: &NodeId| {
            self.observations.has(*node, id, what)
                && (*node == self.config.me
                    || self.peers[node.index()].speaks(self.now, self.dead(*node)))
        };
        self.config
            .others()
            .chain([self.config.me])
            .filter(counts)
            .fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// Since when this node has been isolated, if that has lasted too long to be a coincidence.
    pub(super) fn isolated_since(&self) -> Option<Instant> {
        let limit = self.config.settle.map_or(REFERENCE_SKEW, |settle| settle.min(REFERENCE_SKEW));
        self.observations.isolated_since.filter(|since| self.now.since(*since) >= limit)
    }

    /// Why `owner` does not serve `id`, although its resources work.
    pub(super) fn observed_fault(&self, id: GroupId, owner: NodeId) -> Option<HealthReason> {
        if self.observations.has(owner, id, Observation::NotifyFailed) {
            return Some(HealthReason::Notify);
        }
        let observers = self.observers(id, Observation::FailsFromOutside);
        (!observers.is_empty()).then_some(HealthReason::Outside)
    }

    /// Writes this node's section into `out`; its length.
    pub(super) fn write_observations(&self, out: &mut [u8]) -> usize {
        let own = self.observations.nodes[self.config.me.index()];
        if own.iter().all(|groups| groups.is_empty()) {
            return 0;
        }
        appendix::write(Mark::Observations, out, |out| {
            postcard::to_slice(&own.map(|groups| groups.0), out).map_or(0, |written| written.len())
        })
    }

    /// Takes the section of a peer's newest frame. Its sets have places in the sender's body.
    pub(super) fn learn_observations(&mut self, node: NodeId, section: Option<(&Places, &[u8])>) {
        let read = |(places, bytes): (&Places, &[u8])| {
            let theirs: [u32; Observation::COUNT] = postcard::from_bytes(bytes).ok()?;
            Some(theirs.map(|set| super::replicas::own_groups(places, set)))
        };
        self.observations.nodes[node.index()] = section.and_then(read).unwrap_or_default();
    }
}
