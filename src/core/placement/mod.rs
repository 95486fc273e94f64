//! Placement (rule 15). This part decides which node should run each group, and when it moves.
//!
//! `handicaps.rs` collects each node's handicaps, and [`ranking`] sorts the nodes by them. This
//! file plans the move, and stores the failures, the pending order and the *wish*: the target of
//! the last switchover.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
pub(crate) mod failures;
mod frames;
mod handicaps;
mod orders;
pub(crate) mod ranking;
mod turns;
pub(crate) mod wish;

use crate::disks::DiskTable;
use crate::effects::Effects;
use crate::effects::watched::{SavedUrgent, Urgent};
use crate::evidence::EvidenceTable;
use crate::groups::context::GroupContext;
use crate::guard::Guard;
use crate::health::HealthMonitor;
use crate::id::{GroupId, NodeId};
use crate::io::handicap::{Handicap, Handicaps};
use crate::io::health::{GroupHealth, HealthChange, NodePlacement};
use crate::io::tracking::{GroupRole, Tracking};
use crate::io::{Event, Phase, StopReason};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::placement::failures::{Damping, FailureKind, FailureRecord, REMEMBERED};
use crate::placement::frames::PeerPlacement;
use crate::placement::ranking::RankedMove;
use crate::placement::turns::TurnTable;
use crate::placement::wish::{GroupWish, MoveOrder};
use crate::replicas::Replicas;
use crate::time::{Duration, Instant};

/// An order that makes no progress is dropped after this time.
const ORDER_LASTS: Duration = Duration::from_millis(120_000);
/// The handicaps with which a node counts as having failed, for [`Damping`].
const UNHEALTHY: Handicaps = Handicaps::VETOES.or(Handicaps::FAULTS).or(Handicaps::TOLERABLE);

/// What this part reads: a [`GroupContext`], and the parts that contribute handicaps.
#[derive(Clone, Copy)]
pub(crate) struct PlacementContext<'a> {
    pub(crate) base: GroupContext<'a>,
    pub(crate) guard: &'a Guard,
    pub(crate) disks: &'a DiskTable,
    pub(crate) health: &'a HealthMonitor,
    pub(crate) replicas: &'a Replicas,
    pub(crate) evidence: &'a EvidenceTable,
}

impl<'a> core::ops::Deref for PlacementContext<'a> {
    type Target = GroupContext<'a>;
    fn deref(&self) -> &GroupContext<'a> {
        &self.base
    }
}

/// Borrows a [`PlacementContext`] from the fields of `$parts`.
macro_rules! placement_context {
    ($parts:ident) => {
        $crate::placement::PlacementContext {
            base: $crate::groups::context::group_context!($parts),
            guard: &$parts.guard,
            disks: &$parts.disks,
            health: &$parts.health,
            replicas: &$parts.replicas,
            evidence: &$parts.evidence,
        }
    };
}
pub(crate) use placement_context;

/// The placement of all groups.
#[derive(Clone, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct PlacementTable {
    entries: [GroupPlacement; GROUPS_MAX],
    turns: TurnTable,
}

#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct GroupPlacement {
    /// The `failure_timeout` of a resource that keeps failing here.
    failing: Urgent<Option<Duration>>,
    /// A condition that the group needs is bad here.
    unsuited: SavedUrgent<bool>,
    failure: SavedUrgent<FailureRecord>,
    damping: SavedUrgent<Damping>,
    wish: SavedUrgent<GroupWish>,
    /// Frames carry the wish until then.
    wish_sent_until: Instant,
    order: SavedUrgent<Option<MoveOrder>>,
    /// An order that is given before this time is forced.
    forced_until: Instant,
    /// The move that the ranking asks for, and from when it counts.
    pending: Option<(RankedMove, Instant)>,
    peers: [PeerPlacement; VOTERS_MAX],
}

impl PlacementTable {
    fn entry(&self, id: GroupId) -> &GroupPlacement {
        &self.entries[id.index()]
    }

    pub(crate) fn is_failing(&self, id: GroupId) -> bool {
        self.entry(id).failing.is_some()
    }

    /// Records whether a resource keeps failing. Returns whether that is a change.
    pub(crate) fn set_failing(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        timeout: Option<Duration>,
        fx: &mut Effects,
    ) -> bool {
        // Ignore a late report for a stopped group: it says nothing about the next start.
        self.entries[id.index()].failing.set(timeout.filter(|_| cx.groups.get(id).is_up()), fx)
    }

    pub(crate) fn has_bad_condition(&self, id: GroupId) -> bool {
        *self.entry(id).unsuited
    }

    /// Records whether all of the group's conditions are good. Returns whether that is a change.
    pub(crate) fn set_conditions(&mut self, id: GroupId, are_good: bool, fx: &mut Effects) -> bool {
        let entry = &mut self.entries[id.index()];
        let has_changed = entry.unsuited.set(!are_good, fx);
        if has_changed && are_good {
            entry.failure.edit(fx).conditions_are_good();
        }
        has_changed
    }

    /// Brings failures, the order and the wish up to date, and notes the move that is due.
    pub(crate) fn watch_placement(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        fx: &mut Effects,
    ) {
        let (now, me) = (cx.now, cx.config.me);
        let elsewhere = cx.owner(id).filter(|owner| *owner != me);
        let runs_elsewhere = elsewhere.is_some_and(|node| cx.phase_at(id, node) == Phase::Running);
        let failure = self.entries[id.index()].failure.quietly();
        let before = failure.is_remembered();
        failure.expire(now, elsewhere.is_some());
        if runs_elsewhere {
            failure.end_pause();
        }
        // Unlike a new failure, an expired one can wait for the next heartbeat.
        fx.save_if(before != failure.is_remembered());
        self.watch_turn(cx, id);
        self.watch_order(cx, id, fx);
        self.watch_wish(cx, id, fx);
        if let Some(node) = self.entry(id).damping.flapping() {
            let is_healthy = !self.ranking(cx, id).handicaps(node).has_any(UNHEALTHY);
            let damping = self.entries[id.index()].damping.quietly();
            damping.observe(now, is_healthy, cx.config.failback_delay);
            if elsewhere == Some(node) {
                self.entries[id.index()].damping.edit(fx).end();
            }
        }
        let is_here = cx.groups.get(id).claim().is_some();
        let next = if is_here { self.ranking(cx, id).next_move(me) } else { None };
        // A failback's delay counts from the end of the start, or a slow start would serve nobody.
        let is_starting = cx.groups.get(id).phase() == Phase::Starting;
        let next = next.filter(|next| !(is_starting && next.is_failback()));
        let pending = &mut self.entries[id.index()].pending;
        let new = |next| (next, now + carrier_grace(cx, next));
        *pending = next.map(|next| pending.filter(|old| old.0 == next).unwrap_or(new(next)));
    }

    /// The move that the ranking asks for, and when it is due.
    pub(crate) fn planned_move(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
    ) -> Option<(RankedMove, Instant)> {
        let (next, since) = self.entry(id).pending?;
        let delay = match next.cause {
            Some(Handicap::Isolated | Handicap::FewerReferences) => cx.config.settle,
            _ => next.is_failback().then_some(cx.config.failback_delay),
        };
        Some((next, since + delay.unwrap_or_default()))
    }

    /// The move that is due now, with the reason for the stop.
    pub(crate) fn due_move(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
    ) -> Option<(RankedMove, StopReason)> {
        let (next, _) = self.planned_move(cx, id).filter(|(_, at)| cx.now >= *at)?;
        let reason = match next.cause {
            Some(Handicap::NotServing | Handicap::Restarting) => StopReason::Failing,
            Some(Handicap::TrackedCheck | Handicap::RequiredCheck) => StopReason::Tracking,
            Some(Handicap::Condition) => StopReason::Unsuited,
            Some(Handicap::NoNetwork | Handicap::Isolated | Handicap::FewerReferences) => {
                StopReason::Connected
            }
            _ => StopReason::HandOver,
        };
        Some((next, reason))
    }

    /// Records that this node is about to stop the group for a move.
    pub(crate) fn note_move(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        RankedMove { to, cause }: RankedMove,
        fx: &mut Effects,
    ) {
        if let Some(timeout) = self.entry(id).failing.filter(|_| !on(Mutation::FailedTakesBack)) {
            self.note_failure(cx, id, FailureKind::Resource, timeout, fx);
        } else if cx.health.observed_fault(cx, id, cx.config.me).is_some() {
            self.note_failure(cx, id, FailureKind::Lasting, REMEMBERED, fx);
        }
        self.end_turn(cx, id, to);
        let now = cx.now;
        if cause.is_some_and(Handicap::is_fault) {
            let damping = self.entries[id.index()].damping.edit(fx);
            damping.lost(now, [cx.config.me, to], cx.config.failback_delay);
        } else if cause != Some(Handicap::NotOrdered) {
            self.entries[id.index()].damping.edit(fx).given(now, to);
        } else {
            *self.entries[id.index()].damping.edit(fx) = Damping::default();
            if self.entry(id).order.is_none() && !cx.health.is_drilled(cx, id) {
                // End the old wish. The requesting node sets the new one.
                self.set_wish(cx, id, self.wish(id).ended(), fx);
            }
        }
        self.report_move(cx, id, HealthChange::Moving(cx.config.me, to, cause), fx);
    }

    fn report_move(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        change: HealthChange,
        fx: &mut Effects,
    ) {
        if cx.health.is_used() {
            fx.emit(Event::Health(id, change));
        }
    }

    /// Records that this node claims the group.
    pub(crate) fn note_takeover(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        fx: &mut Effects,
    ) {
        let has_failed = |node: &NodeId| {
            let handicaps = self.ranking(cx, id).handicaps(*node);
            let has_left = cx.peers.get(*node).body().flags.leaving();
            handicaps.has_any(UNHEALTHY) && !has_left
        };
        let is_other = |node: &NodeId| *node != cx.config.me;
        let last_owner = cx.groups.get(id).last_owner().filter(is_other);
        let given_to = self.entry(id).damping.given_to().filter(is_other);
        // The target of a move may fail before it has claimed the group.
        let lost_by = last_owner.or(given_to).filter(has_failed);
        let (now, failback) = (cx.now, cx.config.failback_delay);
        let damping = self.entries[id.index()].damping.edit(fx);
        damping.taken(now, lost_by, failback);
        if given_to.is_some() && last_owner.or(lost_by).is_none() {
            // The fault was over before the stop was, so the group has not moved.
            damping.given(now, cx.config.me);
        }
        if let Some(node) = lost_by.filter(|node| cx.peers.is_alive(*node)) {
            let cause = self.ranking(cx, id).difference(node, cx.config.me);
            if cause.is_some_and(Handicap::is_fault) {
                self.report_move(cx, id, HealthChange::Moving(node, cx.config.me, cause), fx);
            }
        }
    }

    /// Records that the group has failed here.
    fn note_failure(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        kind: FailureKind,
        timeout: Duration,
        fx: &mut Effects,
    ) {
        let outage = cx.health.outage_length(id, cx.now);
        self.entries[id.index()].failure.edit(fx).note(cx.now, kind, [timeout, outage]);
    }

    pub(crate) fn note_failed_start(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        fx: &mut Effects,
    ) {
        let kind =
            if self.has_bad_condition(id) { FailureKind::Condition } else { FailureKind::Lasting };
        self.entries[id.index()].failure.edit(fx).pause(cx.now);
        self.note_failure(cx, id, kind, REMEMBERED, fx);
    }

    pub(crate) fn note_failed_stop(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        fx: &mut Effects,
    ) {
        self.note_failure(cx, id, FailureKind::Lasting, REMEMBERED, fx);
    }

    pub(crate) fn note_started(&mut self, id: GroupId, fx: &mut Effects) {
        self.entries[id.index()].failure.set(FailureRecord::default(), fx);
    }

    /// Records that some node serves the group.
    pub(crate) fn note_served(&mut self, id: GroupId) {
        self.entries[id.index()].failure.quietly().end_outage();
    }

    pub(crate) fn has_failed(&self, id: GroupId) -> bool {
        self.entry(id).failure.is_remembered()
    }

    pub(crate) fn forget_failures(&mut self, id: GroupId, fx: &mut Effects) {
        let entry = &mut self.entries[id.index()];
        *entry.failure.edit(fx) = FailureRecord::default();
        *entry.damping.edit(fx) = Damping::default();
        self.forget_turn(id);
    }

    pub(crate) fn failures(&self, id: GroupId) -> (FailureRecord, Damping) {
        (*self.entry(id).failure, *self.entry(id).damping)
    }

    /// Restores failures from the memory. A new engine may retry a start at once.
    pub(crate) fn restore_failures(
        &mut self,
        id: GroupId,
        (mut failure, damping): (FailureRecord, Damping),
    ) {
        failure.end_pause();
        let entry = &mut self.entries[id.index()];
        (entry.failure, entry.damping) = (SavedUrgent::new(failure), SavedUrgent::new(damping));
    }

    /// When the group's placement next changes without an input.
    pub(crate) fn deadline(&self, cx: &PlacementContext<'_>, id: GroupId) -> Option<Instant> {
        let placement = self.entry(id);
        let all = [
            placement.failure.deadline(cx.now),
            placement.damping.deadline(cx.config.failback_delay),
            placement.order.map(|order| order.until),
            self.planned_move(cx, id).map(|(_, at)| at),
        ];
        all.into_iter().chain(self.turn_deadlines(id)).flatten().filter(|at| *at > cx.now).min()
    }

    /// This node's role for a group, or `None` while the role is changing or not yet known.
    pub(crate) fn role(&self, cx: &PlacementContext<'_>, id: GroupId) -> Option<GroupRole> {
        let (group, tracking) = (cx.groups.get(id), cx.health.tracking(id));
        let has_failed = self.has_failed(id) && group.claim().is_none();
        Some(match group.phase() {
            Phase::Unknown | Phase::Starting | Phase::Stopping => return None,
            Phase::Running => GroupRole::Master,
            _ if cx.local.is_shutting_down() => GroupRole::Stop,
            Phase::Blocked => GroupRole::Fault,
            _ if !cx.health.has_network(id) || has_failed || tracking == Tracking::Forbidden => {
                GroupRole::Fault
            }
            _ if tracking == Tracking::Pending => return None,
            Phase::Stopped => GroupRole::Backup,
        })
    }

    /// The group's health, with each node's place in the ranking.
    pub(crate) fn health_status(&self, cx: &PlacementContext<'_>, id: GroupId) -> GroupHealth {
        let (ranking, owner) = (self.ranking(cx, id), cx.owner(id));
        let mut health = cx.health.group_health(cx, id);
        for node in cx.config.others().chain([cx.config.me]) {
            health.nodes[node.index()] = NodePlacement {
                handicaps: ranking.handicaps(node),
                why_not: owner.filter(|it| *it != node).map(|owner| ranking.why_not(owner, node)),
                objection: self.objection(cx, id, node),
            };
        }
        GroupHealth {
            wish: self.wish(id).target,
            ordered: self.ordered_targets(cx, id).next(),
            ..health
        }
    }
}

/// How long an owner waits for its carrier to return, if it has lost all links with it. The target
/// cannot learn of the move, so an immediate stop would not bring its start forward. The wait ends
/// well before the target takes over by itself.
fn carrier_grace(cx: &PlacementContext<'_>, RankedMove { to, cause }: RankedMove) -> Duration {
    if cause != Some(Handicap::NoNetwork) || cx.peers.has_link_to(to) {
        return Duration::ZERO;
    }
    cx.config.warn.min(cx.config.dead.ratio(1, 2)) - cx.peers.silence(to)
}

#[cfg(test)]
mod tests;
