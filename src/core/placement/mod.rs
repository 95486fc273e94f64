//! The inputs of a group's [`Ranking`], and the moves that follow from it (rule 15).
use super::cluster::Cluster;
use super::failures::{Damping, FailureKind, FailureRecord, REMEMBERED};
use super::group::part;
use super::handicap::{Handicap, Handicaps};
use super::health::HealthChange;
use super::id::{GroupId, NodeId};
use super::io::{Event, Phase, StopReason};
use super::limits::VOTERS_MAX;
use super::mutation::{Mutation, PlacementMutation, on};
use super::observations::Observation;
use super::placement_frames::PeerPlacement;
use super::ranking::{RankedMove, Ranking};
use super::time::{Duration, Instant};
use super::tracking::Tracking;
use super::wish::{GroupWish, MoveOrder};

/// An order that makes no progress is dropped after so long.
pub(super) const ORDER_LASTS: Duration = Duration::from_millis(120_000);
/// The handicaps with which a node counts as having failed, for [`Damping`].
const UNHEALTHY: Handicaps = Handicaps::VETOES.or(Handicaps::FAULTS).or(Handicaps::TOLERABLE);

/// What this node knows about the placement of one group.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct GroupPlacement {
    /// A resource fails again and again here: its `failure_timeout`.
    pub(super) failing: Option<Duration>,
    /// A condition that the group needs is bad here.
    pub(super) unsuited: bool,
    pub(super) failure: FailureRecord,
    pub(super) damping: Damping,
    pub(super) wish: GroupWish,
    /// Frames carry the wish until then.
    pub(super) wish_sent_until: Instant,
    pub(super) order: Option<MoveOrder>,
    /// An order that is given until then is forced.
    pub(super) forced_until: Instant,
    /// The move that the ranking asks for, and since when.
    pending: Option<(RankedMove, Instant)>,
    pub(super) peers: [PeerPlacement; VOTERS_MAX],
}

impl Cluster {
    pub(super) fn placement(&self, id: GroupId) -> &GroupPlacement {
        &self.groups[id.index()].placement
    }

    /// For a change that the other nodes and the next engine must learn of.
    pub(super) fn change_placement(&mut self, id: GroupId) -> &mut GroupPlacement {
        self.saving.dirty = true;
        self.outbox.urgent = true;
        &mut self.groups[id.index()].placement
    }

    /// Takes whether a resource fails again and again. Whether that is a change.
    pub(super) fn set_failing(&mut self, id: GroupId, timeout: Option<Duration>) -> bool {
        let group = &mut self.groups[id.index()];
        // This may come when the group is stopped: it says nothing about its next start.
        let failing = timeout.filter(|_| group.is_up());
        let has_changed = core::mem::replace(&mut group.placement.failing, failing) != failing;
        self.outbox.urgent |= has_changed;
        has_changed
    }

    /// Takes whether all conditions that the group needs are good. Whether that is a change.
    pub(super) fn set_conditions(&mut self, id: GroupId, are_good: bool) -> bool {
        if self.placement(id).unsuited != are_good {
            return false;
        }
        let placement = self.change_placement(id);
        placement.unsuited = !are_good;
        if are_good {
            placement.failure.conditions_are_good();
        }
        true
    }

    /// The handicaps that only this node can know of itself. Its frames carry them.
    pub(super) fn own_handicaps(&self, id: GroupId) -> Handicaps {
        let (group, me) = (&self.groups[id.index()], self.config.me);
        let (placement, tracking) = (&group.placement, self.tracking[id.index()].0);
        let is_failing = placement.failing.is_some();
        let is_dark = group.phase == Phase::Running && self.observed_fault(id, me).is_some();
        let is_isolated = self.config.settle.is_some() && self.observations.is_isolated();
        let has_warning = self.observations.has(me, id, Observation::Warning);
        let not_ready = self.observations.has(me, id, Observation::NotReady);
        let failed = placement.failure.handicaps(self.now);
        (if group.is_up() { Handicaps::NONE } else { failed.with(Handicap::NotReady, not_ready) })
            .with(Handicap::ShuttingDown, self.parting.begun)
            .with(Handicap::NotListed, !self.config.prefer(id).contains(&me))
            .with(Handicap::OldData, self.misses_writes(id))
            .with(Handicap::NoNetwork, !group.able)
            .with(Handicap::RequiredCheck, tracking == Tracking::Forbidden)
            .with(Handicap::NotServing, self.is_stuck(id) || is_dark)
            .with(Handicap::Isolated, is_isolated)
            .with(Handicap::TrackedCheck, tracking == Tracking::Failing)
            .with(Handicap::TrackedCheck, has_warning && on(PlacementMutation::WarningIsFault))
            .with(Handicap::Restarting, is_failing)
            .with(Handicap::Condition, placement.unsuited)
            .with(Handicap::Warning, has_warning)
    }

    /// Whether nothing on this node itself forbids a start.
    pub(super) fn is_able(&self, id: GroupId) -> bool {
        !self.own_handicaps(id).has_any(Handicaps::VETOES)
    }

    fn peer_handicaps(&self, id: GroupId, node: NodeId) -> Handicaps {
        if !self.hears(node) || self.is_proven(node) {
            return Handicaps::of(&[Handicap::Absent]);
        }
        if !self.lists(id, node) {
            return Handicaps::of(&[Handicap::NotListed]);
        }
        let body = &self.peers[node.index()].body;
        let theirs = part(body, id);
        // Nothing starts while any node may have something of the group.
        let is_anywhere = |phase: Phase| {
            let counts = |other: &NodeId| self.lists(id, *other) && !self.counts_as_gone(*other);
            self.config.others().filter(counts).any(|other| self.phase_at(id, other) == phase)
        };
        let can_claim = body.flags.ready() && !theirs.flags.blind();
        self.reported_handicaps(id, node)
            .with(Handicap::ShuttingDown, body.flags.leaving())
            .with(Handicap::OtherVoters, self.is_apart(node) && !self.is_moved_by_hand(id))
            .with(Handicap::Blocked, is_anywhere(Phase::Blocked))
            .with(Handicap::NoQuorum, !self.has_majority(node))
            .with(Handicap::Standby, body.flags.standby())
            .with(Handicap::Maintenance, self.health.orders.maintained.contains(node))
            .with(Handicap::Starting, !can_claim || is_anywhere(Phase::Unknown))
            .with(Handicap::Late, !self.prompt(node))
    }

    /// The ranking of the nodes for a group, as far as this node knows.
    pub(super) fn ranking(&self, id: GroupId) -> Ranking {
        let (me, placement, owner) = (self.config.me, self.placement(id), self.owner(id));
        let heard = || self.config.others().filter(|node| self.hears(*node));
        let is_ordered = self.ordered_targets(id).next().is_some();
        let has_declined = |node| node != me && self.has_declined(id, node);
        // An earlier release cannot change the wish, but it can decline the group.
        let wished = placement.wish.target.filter(|node| !has_declined(*node));
        let handicaps = |node: NodeId| {
            let known = if node == me {
                self.own_handicaps(id)
                    .with(Handicap::Standby, self.standby)
                    .with(Handicap::Maintenance, self.maintained)
            } else {
                self.peer_handicaps(id, node)
            };
            let is_flapping = placement.damping.flapping() == Some(node)
                || heard().any(|peer| placement.peers[peer.index()].flapping == Some(node));
            let not_wished = has_declined(node) || wished.is_some_and(|target| target != node);
            let not_ordered = is_ordered && self.ordered_targets(id).all(|target| target != node);
            let is_vetoed = not_wished && on(PlacementMutation::WishIsVeto) && !is_ordered;
            known
                .with(Handicap::OldData, owner != Some(node) && self.is_barred(id, node))
                .with(Handicap::NotOrdered, not_ordered || is_vetoed)
                .with(Handicap::Flapping, is_flapping)
                .with(
                    Handicap::Replacement,
                    self.observations.has(node, id, Observation::Replacement),
                )
                .with(Handicap::NotWished, not_wished)
        };
        let settings = self.config.groups.get(id.index());
        let mut ranking = Ranking {
            nodes: self.config.prefer(id).iter().map(|node| (*node, handicaps(*node))).collect(),
            failback: settings.is_some_and(|group| group.failback) && !self.varies(id),
        };
        self.compare_references(&mut ranking);
        for (node, handicaps) in &mut ranking.nodes {
            if owner == Some(*node) && placement.wish.target == owner {
                *handicaps = handicaps.without(placement.wish.tolerated);
            }
        }
        self.break_ties(id, &mut ranking);
        ranking
    }

    fn compare_references(&self, ranking: &mut Ranking) {
        if self.config.settle.is_none() || self.has_other_references() {
            return;
        }
        let reached = |node: NodeId| match node == self.config.me {
            true => self.guard.references,
            false => self.peers[node.index()].body.references,
        };
        let able = ranking.nodes.iter().filter(|(node, _)| ranking.may_start(*node));
        let most = able.map(|(node, _)| reached(*node)).max().unwrap_or_default();
        for (node, handicaps) in &mut ranking.nodes {
            *handicaps = handicaps.with(Handicap::FewerReferences, reached(*node) < most);
        }
    }

    /// Replaces the order of `prefer` where the nodes disagree about it, and where the group has
    /// failed on all of them: then they take turns, from the node after its last owner.
    fn break_ties(&self, id: GroupId, ranking: &mut Ranking) {
        if self.varies(id) {
            ranking.nodes.sort_unstable_by_key(|(node, _)| *node);
        }
        let is_spent = Handicaps::VETOES.with(Handicap::Failed, true);
        let last = self.groups[id.index()].term.node;
        if ranking.nodes.iter().all(|(_, handicaps)| handicaps.has_any(is_spent))
            && let Some(place) = ranking.nodes.iter().position(|(node, _)| *node == last)
        {
            ranking.nodes.rotate_left(place + 1);
        }
    }

    /// The nodes to which an administrator has ordered the group, here or on a node that is heard.
    pub(super) fn ordered_targets(&self, id: GroupId) -> impl Iterator<Item = NodeId> {
        let theirs =
            self.config.others().filter(|node| self.hears(*node)).filter_map(move |node| {
                let wants = self.flags_at(id, node).wanted();
                wants.then_some(node).or(self.placement(id).peers[node.index()].sends_to)
            });
        self.placement(id).order.map(|order| order.to).into_iter().chain(theirs)
    }

    /// Whether an administrator moves the group: then it may go to a node with other voters.
    fn is_moved_by_hand(&self, id: GroupId) -> bool {
        let in_standby = |node: NodeId| self.peers[node.index()].body.flags.standby();
        let any_standby = self.standby || self.config.others().any(in_standby);
        any_standby || self.ordered_targets(id).next().is_some()
    }

    /// Under `majority`: whether `node` reports that it hears enough voters.
    fn has_majority(&self, node: NodeId) -> bool {
        let peer = &self.peers[node.index()];
        let hears =
            |other: &NodeId| *other != node && peer.hears(*other, self.now, self.dead(*other));
        !self.config.rule.counts_majority()
            || self.config.members().iter().filter(hears).count() >= self.config.others_needed()
    }

    /// Whether a node other than this one is alive and not late.
    pub(super) fn prompt(&self, node: NodeId) -> bool {
        self.peers[node.index()].alive(self.now, self.warn(node))
    }

    /// Whether the group is here, and a restart has not made it serve.
    pub(super) fn is_stuck(&self, id: GroupId) -> bool {
        self.placement(id).failing.is_some() && self.health.groups[id.index()].local.restart_failed
    }

    /// How many nodes may claim the group before this one; `None`: it may not.
    pub(super) fn place_in_line(&self, id: GroupId) -> Option<u64> {
        let (ranking, me) = (self.ranking(id), self.config.me);
        ranking.may_start(me).then(|| ranking.above(me).count() as u64) // lossless: at most eight
    }

    /// Brings failures, the order and the wish up to date, and notes the move that is due.
    pub(super) fn watch_placement(&mut self, id: GroupId) {
        let (now, me) = (self.now, self.config.me);
        let elsewhere = self.owner(id).filter(|owner| *owner != me);
        let runs_elsewhere =
            elsewhere.is_some_and(|node| self.phase_at(id, node) == Phase::Running);
        let failure = &mut self.groups[id.index()].placement.failure;
        let before = failure.is_remembered();
        failure.expire(now, elsewhere.is_some());
        if runs_elsewhere {
            failure.end_pause();
        }
        self.saving.dirty |= before != failure.is_remembered();
        self.watch_order(id);
        self.watch_wish(id);
        if let Some(node) = self.placement(id).damping.flapping() {
            let is_healthy = !self.ranking(id).handicaps(node).has_any(UNHEALTHY);
            let damping = &mut self.groups[id.index()].placement.damping;
            damping.observe(now, is_healthy, self.config.failback_delay);
            if elsewhere == Some(node) {
                self.change_placement(id).damping.end();
            }
        }
        let is_here = self.groups[id.index()].claim.is_some();
        let next = if is_here { self.ranking(id).next_move(me) } else { None };
        let pending = &mut self.groups[id.index()].placement.pending;
        *pending = next.map(|next| pending.filter(|old| old.0 == next).unwrap_or((next, now)));
    }

    fn watch_order(&mut self, id: GroupId) {
        let Some(order) = self.placement(id).order else { return };
        let phase = self.owner(id).map(|owner| self.phase_at(id, owner));
        if self.is_running_at(id, order.to) {
            self.set_wish(id, self.placement(id).wish.after(order));
            self.change_placement(id).damping = Damping::default();
            self.change_placement(id).order = None;
        } else if phase == Some(Phase::Stopping) || self.is_copying(id) {
            let until = self.now + ORDER_LASTS;
            self.groups[id.index()].placement.order = Some(MoveOrder { until, ..order });
        } else if self.now >= order.until || self.has_become_unfit(id, order.to) {
            self.change_placement(id).order = None;
        }
    }

    /// Whether the target of an order has got a fault since, for which it would be refused.
    fn has_become_unfit(&self, id: GroupId, target: NodeId) -> bool {
        // During the move there is no owner, and a fault that both nodes have must still not count.
        let source = self.owner(id).or(self.groups[id.index()].last_owner).unwrap_or(target);
        let objection = self.ranking(id).objection(Some(source), target);
        let is_fault = |it| Handicaps::FAULTS.has(it) && it != Handicap::NotReady;
        objection.is_some_and(|it| is_fault(it) || it == Handicap::RetryPause)
    }

    /// A wish ends when the group fails on its target, and tolerates a handicap only while that
    /// lasts.
    fn watch_wish(&mut self, id: GroupId) {
        let wish = self.placement(id).wish;
        let is_new = |node: NodeId| self.peers[node.index()].renewed_at == Some(self.now);
        if wish != GroupWish::default()
            && self.config.others().any(|it| !self.hears(it) || is_new(it))
        {
            self.repeat_wish(id);
        }
        if wish.target != Some(self.config.me) {
            return;
        }
        let own = self.own_handicaps(id);
        if own.has(Handicap::Failed) {
            self.set_wish(id, wish.ended());
        } else if wish.tolerated != Handicaps::NONE && self.groups[id.index()].is_up() {
            let reached = |node: NodeId| self.peers[node.index()].body.references;
            let has_fewer = self.config.others().any(|node| reached(node) > self.guard.references);
            let lasting = wish.tolerated.and(own.with(Handicap::FewerReferences, has_fewer));
            self.set_wish(id, wish.changed(wish.target, lasting));
        }
    }

    pub(super) fn set_wish(&mut self, id: GroupId, wish: GroupWish) {
        if self.placement(id).wish != wish {
            self.change_placement(id).wish = wish;
            self.repeat_wish(id);
        }
    }

    fn repeat_wish(&mut self, id: GroupId) {
        self.groups[id.index()].placement.wish_sent_until = self.now + self.longest_dead().times(3);
    }

    /// The move that the ranking asks for, and when it is due.
    pub(super) fn planned_move(&self, id: GroupId) -> Option<(RankedMove, Instant)> {
        let (next, since) = self.placement(id).pending?;
        let delay = match next.cause {
            Some(Handicap::Isolated | Handicap::FewerReferences) => self.config.settle,
            _ => next.is_failback().then_some(self.config.failback_delay),
        };
        Some((next, since + delay.unwrap_or_default()))
    }

    /// Stops the group for another node, if that is due and its files allow it.
    pub(super) fn move_if_due(&mut self, id: GroupId) {
        let due = self.planned_move(id).filter(|(_, at)| self.now >= *at);
        let Some((RankedMove { to, cause }, _)) = due else { return self.stays(id) };
        let reason = match cause {
            Some(Handicap::NotServing | Handicap::Restarting) => StopReason::Failing,
            Some(Handicap::TrackedCheck | Handicap::RequiredCheck) => StopReason::Tracking,
            Some(Handicap::Condition | Handicap::Warning) => StopReason::Unsuited,
            Some(Handicap::NoNetwork | Handicap::Isolated | Handicap::FewerReferences) => {
                StopReason::Connected
            }
            _ => StopReason::HandOver,
        };
        if !self.files_allow(id, to, reason) {
            return;
        }
        if let Some(timeout) = self.placement(id).failing.filter(|_| !on(Mutation::FailedTakesBack))
        {
            self.note_failure(id, FailureKind::Resource, timeout);
        } else if self.observed_fault(id, self.config.me).is_some() {
            self.note_failure(id, FailureKind::Lasting, REMEMBERED);
        }
        let now = self.now;
        if cause != Some(Handicap::NotOrdered) {
            self.change_placement(id).damping.given(now, to);
        } else {
            self.change_placement(id).damping = Damping::default();
            if self.placement(id).order.is_none() {
                // The node that has asked sets the new wish, unless it runs an earlier release.
                self.set_wish(id, self.placement(id).wish.ended());
            }
        }
        self.report_move(id, HealthChange::Moving(self.config.me, to, cause));
        self.stop(id, reason);
    }

    fn report_move(&mut self, id: GroupId, change: HealthChange) {
        if self.health.used {
            self.events.push(Event::Health(id, change));
        }
    }

    /// This node claims the group.
    pub(super) fn note_takeover(&mut self, id: GroupId) {
        let has_failed = |node: &NodeId| {
            let handicaps = self.ranking(id).handicaps(*node);
            let has_left = self.peers[node.index()].body.flags.leaving();
            handicaps.has_any(UNHEALTHY) && !has_left
        };
        let last_owner = self.groups[id.index()].last_owner.filter(|node| *node != self.config.me);
        // The target of a move may fail before it has claimed the group.
        let lost_by = last_owner.or(self.placement(id).damping.given_to()).filter(has_failed);
        let (now, failback) = (self.now, self.config.failback_delay);
        self.change_placement(id).damping.taken(now, lost_by, failback);
        if let Some(node) = lost_by.filter(|node| self.hears(*node)) {
            let cause = self.ranking(id).difference(node, self.config.me);
            if cause.is_some_and(Handicap::is_fault) {
                self.report_move(id, HealthChange::Moving(node, self.config.me, cause));
            }
        }
    }

    /// The group has failed here.
    pub(super) fn note_failure(&mut self, id: GroupId, kind: FailureKind, timeout: Duration) {
        let (now, outage) = (self.now, self.health.groups[id.index()].outage());
        let lasts = outage.map(|outage| outage.since.until(now)).unwrap_or_default();
        self.change_placement(id).failure.note(now, kind, [timeout, lasts]);
    }

    /// An administrator says that what has failed is repaired.
    pub(super) fn clear_failures(&mut self, id: GroupId) {
        let placement = self.change_placement(id);
        (placement.failure, placement.damping) = Default::default();
        self.groups[id.index()].back_off_until = None;
    }

    /// When something about the group's placement changes by itself.
    pub(super) fn placement_deadline(&self, id: GroupId) -> Option<Instant> {
        let placement = self.placement(id);
        let all = [
            placement.failure.deadline(self.now),
            placement.damping.deadline(self.config.failback_delay),
            placement.order.map(|order| order.until),
            self.planned_move(id).map(|(_, at)| at),
        ];
        all.into_iter().flatten().filter(|at| *at > self.now).min()
    }
}
