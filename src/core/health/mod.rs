//! The health of each group. This part decides whether clients are served, and when an outage began
//! and why, so that all nodes report the same. It moves no group; `placement` does.
mod checks;
mod cluster_orders;
mod drills;
mod frames;
mod lan;
mod observations;
mod outages;
mod periods;

use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::groups::context::GroupContext;
use crate::guard::Guard;
use crate::health::checks::ClientNetwork;
use crate::health::cluster_orders::ClusterOrders;
use crate::health::drills::DrillTable;
use crate::health::lan::LanTable;
use crate::health::observations::ObservationTable;
use crate::health::periods::PeriodTable;
use crate::id::{GroupId, GroupSet, NodeId, NodeSet};
use crate::io::evidence::CopyFaults;
use crate::io::{Doubt, Phase};

pub use crate::io::health::{
    GroupHealth, HealthChange, HealthReason, HealthState, LocalHealth, NodePlacement, PeriodId,
    ServicePeriod,
};
use crate::io::observations::Observation;
use crate::io::tracking::Tracking;
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::time::{Duration, Instant};
use core::hash::{Hash, Hasher};
use serde::{Deserialize, Serialize};

/// The results of this node's checks, the peers' reports, and the outages that follow from them.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct HealthMonitor {
    table: HealthTable,
    networks: [ClientNetwork; GROUPS_MAX],
    /// The result of each group's tracked checks, and since when.
    tracking: [(Urgent<Tracking>, Instant); GROUPS_MAX],
    observations: ObservationTable,
    lans: LanTable,
    drills: DrillTable,
    periods: PeriodTable,
    /// As of this turn.
    copies: CopyFaults,
}

/// A time that may precede this machine's boot, which [`Instant`] cannot represent. A node that
/// boots during an outage learns its start from the peers.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
struct Beginning(Instant);

impl Beginning {
    /// An offset of ten years, so that times before this machine booted can be represented.
    const BEFORE_BOOT: Duration = Duration::from_millis(3650 * 86_400_000);

    fn before(now: Instant, ago: Duration) -> Beginning {
        Beginning(now + Self::BEFORE_BOOT - ago)
    }

    fn at(moment: Instant) -> Beginning {
        Beginning::before(moment, Duration::ZERO)
    }

    fn until(self, end: Instant) -> Duration {
        (end + Self::BEFORE_BOOT).since(self.0)
    }
}

impl Default for Beginning {
    fn default() -> Beginning {
        Beginning::at(Instant::default())
    }
}

/// An outage of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Downtime {
    since: Beginning,
    /// The latest unplanned reason, or else the first one.
    cause: HealthReason,
    ended: Option<Instant>,
}

/// The last reported state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
enum Reported {
    #[default]
    Nothing,
    Serving(NodeId),
    Outage {
        planned: bool,
        by_hand: bool,
    },
    Unknown,
}

/// What is known of one group's health.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
struct HealthEntry {
    local: Urgent<LocalHealth>,
    /// The fault that each peer reports.
    faults: [Option<HealthReason>; VOTERS_MAX],
    /// Nodes on which a restart has not helped.
    stuck: NodeSet,
    /// The current or most recent outage.
    downtime: Option<Downtime>,
    /// The outage according to the last frame.
    heard: Option<Downtime>,
    /// The sender of that frame.
    heard_from: NodeId,
    state: HealthState,
    reason: Option<HealthReason>,
    /// When the group entered its current state.
    changed: Beginning,
    /// The node that last served the group.
    served_by: Option<NodeId>,
    reported: Reported,
}

impl HealthEntry {
    fn outage(&self) -> Option<Downtime> {
        self.downtime.filter(|downtime| downtime.ended.is_none())
    }
}

#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct HealthTable {
    /// The caller reports health. Until it does, nothing is computed or sent.
    used: bool,
    groups: [HealthEntry; GROUPS_MAX],
    /// Nodes that were heard in the last turn.
    heard: NodeSet,
    cut_off: bool,
    orders: ClusterOrders,
}

impl HealthMonitor {
    pub(crate) fn is_used(&self) -> bool {
        self.table.used
    }

    /// Whether this node hears no peer, and the fault seems to be its own.
    pub(crate) fn cut_off(&self) -> bool {
        self.table.cut_off
    }

    /// Whether a peer reports that a restart has not helped.
    pub(crate) fn is_stuck_at(&self, id: GroupId, node: NodeId) -> bool {
        self.table.groups[id.index()].stuck.contains(node)
    }

    /// How long the present outage has lasted; zero without one.
    pub(crate) fn outage_length(&self, id: GroupId, now: Instant) -> Duration {
        let outage = self.table.groups[id.index()].outage();
        outage.map(|outage| outage.since.until(now)).unwrap_or_default()
    }

    /// The group's health as of the last turn, without the fields about placement.
    pub(crate) fn group_health(&self, cx: &GroupContext<'_>, id: GroupId) -> GroupHealth {
        let entry = &self.table.groups[id.index()];
        let outage = entry.outage().filter(|_| entry.state != HealthState::Unknown);
        let waits = |voter: &NodeId| {
            !cx.config.others().any(|node| node == *voter)
                && cx.peers.is_alive(*voter)
                && cx.peers.get(*voter).group(id).flags.blind()
        };
        GroupHealth {
            state: entry.state,
            reason: entry.reason,
            lasts: outage.map_or(entry.changed, |outage| outage.since).until(cx.now),
            planned: outage.is_some_and(|outage| outage.cause.is_planned()),
            not_ready: self.observers(cx, id, Observation::NotReady),
            replacements: self.observers(cx, id, Observation::Replacement),
            unconfirmed_by: self.observers(cx, id, Observation::Unconfirmed),
            checked_by: self.observers(cx, id, Observation::RepeatsChecks),
            confirmed_by: self.observers(cx, id, Observation::PassesFromOutside),
            waiting_witnesses: cx.config.voters().filter(waits).fold(NodeSet::EMPTY, NodeSet::with),
            is_drilled: self.is_drilled(cx, id),
            is_apart: self.is_apart_from_owner(cx, id),
            ..GroupHealth::default()
        }
    }

    /// Updates the health of every group, and reports changes. Returns the groups that are served.
    pub(crate) fn watch_health(
        &mut self,
        cx: &GroupContext<'_>,
        guard: &Guard,
        fx: &mut Effects,
    ) -> GroupSet {
        if !self.table.used {
            return GroupSet::EMPTY;
        }
        let mut served = GroupSet::EMPTY;
        let is_sending = |node: &NodeId| cx.peers.is_sending(*node);
        let heard = cx.config.voters().filter(is_sending).fold(NodeSet::EMPTY, NodeSet::with);
        let before = core::mem::replace(&mut self.table.heard, heard);
        self.table.cut_off = heard.is_empty() && self.suspects_own_network(cx, guard);
        for id in cx.config.group_ids() {
            let owner = self.best_owner(cx, id).filter(|_| !self.table.cut_off);
            if owner.is_some_and(|(node, _)| heard.contains(node) && !before.contains(node)) {
                // Discard our view of the outage: the owner is reachable again, and its view is
                // better.
                self.table.groups[id.index()].downtime = None;
            }
            served.set(id, matches!(owner, Some((_, None))) && !self.awaits_confirmation(cx, id));
            match owner {
                Some((node, None)) => self.note_serving(cx, id, node, fx),
                Some((node, Some(fault))) => self.note_fault(cx, id, Some(fault), Some(node), fx),
                None => self.note_fault(cx, id, self.why_unowned(cx, guard, id), None, fx),
            }
        }
        served
    }

    /// Whether the group last failed from outside, and has not passed from there since. The new
    /// owner's own checks do not show that the fault is over.
    fn awaits_confirmation(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let last = self.table.groups[id.index()].downtime;
        // A peer's report of the outage replaces ours, and frames have no exact reason for it.
        last.is_some_and(|outage| outage.cause.for_frames() == HealthReason::Unreachable)
            && !self.observers(cx, id, Observation::RepeatsChecks).is_empty()
            && self.observers(cx, id, Observation::PassesFromOutside).is_empty()
    }

    /// Whether this node, which hears no peer, has a sign that the fault is its own.
    fn suspects_own_network(&self, cx: &GroupContext<'_>, guard: &Guard) -> bool {
        let able = |id: GroupId| self.has_network(id);
        let unplugged = !cx.config.groups.is_empty() && !cx.config.group_ids().any(able);
        let own = unplugged || guard.reaches_no_reference(cx) || cx.config.rule.counts_majority();
        own && cx.local.is_ready() && cx.config.others().any(|node| self.is_missing(cx, node))
    }

    /// Whether `node` is silent, and has neither announced its shutdown nor been proven to be off.
    fn is_missing(&self, cx: &GroupContext<'_>, node: NodeId) -> bool {
        !self.table.heard.contains(node)
            && !cx.peers.get(node).has_left()
            && !cx.peers.is_proven_off(node)
    }

    /// The group's owner and its fault. Of two owners, the one that serves.
    fn best_owner(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
    ) -> Option<(NodeId, Option<HealthReason>)> {
        let group = cx.groups.get(id);
        let own = group.claim().filter(|_| group.phase() != Phase::Stopped);
        let own =
            own.map(|claim| (group.is_up(), claim.term, cx.config.me, self.own_fault(cx, id)));
        let other = |node: NodeId| {
            let (term, up) = cx.owns(id, node)?;
            // A frame has the health of only some groups, but each group's phase.
            let by_phase = match cx.peers.get(node).group(id).phase {
                Phase::Starting => Some(HealthReason::Starting),
                Phase::Stopping => Some(HealthReason::Switchover),
                Phase::Blocked => Some(HealthReason::StopFailed),
                Phase::Running | Phase::Stopped | Phase::Unknown => None,
            };
            let fault = match self.table.groups[id.index()].faults[node.index()].or(by_phase) {
                vague @ (None | Some(HealthReason::Unreachable)) => {
                    self.observed_outage(cx, id, node).or(vague)
                }
                exact => exact,
            };
            Some((up, term, node, fault))
        };
        let all = cx.config.others().filter_map(other).chain(own);
        let best = all.max_by_key(|(up, term, _, fault)| (fault.is_none(), *up, *term));
        best.map(|(_, _, node, fault)| (node, fault))
    }

    /// Why no present node has the group. `None`: it is moving.
    fn why_unowned(
        &self,
        cx: &GroupContext<'_>,
        guard: &Guard,
        id: GroupId,
    ) -> Option<HealthReason> {
        let group = cx.groups.get(id);
        let probes = |node: NodeId| {
            let phase = cx.peers.get(node).group(id).phase;
            self.table.heard.contains(node) && cx.peers.lists(id, node) && phase == Phase::Unknown
        };
        if self.table.cut_off {
            Some(HealthReason::CutOff)
        } else if cx.groups.is_stopped_by_hand(id) {
            Some(HealthReason::ByHand)
        } else if !cx.local.is_ready()
            || group.phase() == Phase::Unknown
            || cx.config.others().any(probes)
        {
            Some(HealthReason::Unchecked)
        } else if self.copies.unproven.contains(id)
            && group.has_reported_no_node()
            && !guard.has_answer(id)
            && cx.config.rule.presumes_death()
            && cx.config.others().all(|node| cx.peers.counts_as_gone(node))
        {
            let may_serve = cx.config.others().any(|node| self.is_missing(cx, node));
            let is_cut_off = may_serve && self.copies.unreached.contains(id);
            Some(if is_cut_off { HealthReason::CutOff } else { HealthReason::NoProof })
        } else if let Some(node) =
            cx.config.others().find(|node| self.may_run(cx, guard, id, *node))
        {
            Some(HealthReason::Silent(node))
        } else {
            let is_unexplained = |outage: Downtime| match outage.cause {
                // The nodes have not had time to claim the group since `latido start`.
                HealthReason::ByHand => false,
                HealthReason::Starting => outage.since.until(cx.now) > cx.config.dead,
                cause => cause.is_planned(),
            };
            let outage = self.table.groups[id.index()].outage();
            (group.has_reported_no_node() && outage.is_none_or(is_unexplained))
                .then_some(HealthReason::NoNode)
        }
    }

    /// Whether `node` is silent and may still be running the group.
    fn may_run(&self, cx: &GroupContext<'_>, guard: &Guard, id: GroupId, node: NodeId) -> bool {
        if !cx.config.prefer(id).contains(&node) || !self.is_missing(cx, node) {
            return false;
        }
        let heard = self.table.heard;
        let granted =
            |voter: NodeId| cx.peers.get(voter).body().grant(id).is_some_and(|(to, ..)| to == node);
        let leased = cx.config.rule.counts_majority()
            && (heard.iter().count() < cx.config.others_needed() || heard.iter().any(granted));
        // A known outage goes on while the addresses are merely not probed, as between two starts.
        let is_known = self.table.groups[id.index()].outage().is_some() && !guard.has_answer(id);
        let doubt = guard.doubt(cx, id, node).filter(|it| *it != Doubt::Answers || !is_known);
        leased || !cx.peers.counts_as_gone(node) || doubt.is_some()
    }

    /// The exhaustive search reports no checks, so only the networks matter.
    pub(crate) fn identify(&self, hasher: &mut impl Hasher) {
        let HealthMonitor {
            networks,
            table: _,
            tracking: _,
            observations: _,
            lans: _,
            drills: _,
            periods: _,
            copies: _,
        } = self;
        networks.hash(hasher);
    }
}

#[cfg(test)]
mod tests;
