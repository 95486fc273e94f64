//! Group ownership. This part decides when this node claims, starts, stops and releases a group,
//! from what `quorum` allows and `placement` prefers. src/core/protocol.md has the rules.
//!
//! It has no state of its own. [`OwnershipRules::decide`] is its entry for each turn.
mod jobs;
mod orders;
mod voting;

use crate::config::Config;
use crate::context::base_context;
use crate::disks::DiskTable;
use crate::effects::Effects;
use crate::evidence::EvidenceTable;
use crate::fencing::FenceTable;
use crate::groups::context::group_context;
use crate::groups::{GroupTable, JobKind};
use crate::guard::{Guard, yields_address};
use crate::health::HealthMonitor;
use crate::id::{GroupId, NodeId, Term};
use crate::io::health::HealthChange;
use crate::io::{Event, NodeState, Phase, Reason, StopReason, Timer};
use crate::local::LocalNode;
use crate::mutation::{Mutation, on};
use crate::peers::PeerTable;
use crate::placement::{PlacementContext, PlacementTable, placement_context};
use crate::quorum::VoteTable;
use crate::replicas::Replicas;
use crate::replicas::comparison::Duel;
use crate::replicas::switchover::FilesVerdict;
use crate::time::{Duration, Instant};

/// The parts that a decision about ownership reads or changes, borrowed for one step.
pub(crate) struct OwnershipRules<'a> {
    pub(crate) config: &'a Config,
    pub(crate) now: Instant,
    pub(crate) fences: &'a FenceTable,
    pub(crate) peers: &'a PeerTable,
    pub(crate) disks: &'a DiskTable,
    pub(crate) health: &'a HealthMonitor,
    pub(crate) evidence: &'a EvidenceTable,
    pub(crate) local: &'a mut LocalNode,
    pub(crate) groups: &'a mut GroupTable,
    pub(crate) guard: &'a mut Guard,
    pub(crate) quorum: &'a mut VoteTable,
    pub(crate) replicas: &'a mut Replicas,
    pub(crate) placement: &'a mut PlacementTable,
    pub(crate) fx: &'a mut Effects,
}

/// Borrows [`OwnershipRules`] from the fields of `$parts`.
macro_rules! ownership_rules {
    ($parts:ident) => {
        $crate::ownership::OwnershipRules {
            config: &$parts.config,
            now: $parts.now,
            fences: &$parts.fences,
            peers: &$parts.peers,
            disks: &$parts.disks,
            health: &$parts.health,
            evidence: &$parts.evidence,
            local: &mut $parts.local,
            groups: &mut $parts.groups,
            guard: &mut $parts.guard,
            quorum: &mut $parts.quorum,
            replicas: &mut $parts.replicas,
            placement: &mut $parts.placement,
            fx: &mut $parts.fx,
        }
    };
}
pub(crate) use ownership_rules;

impl OwnershipRules<'_> {
    fn cx(&self) -> PlacementContext<'_> {
        placement_context!(self)
    }

    /// Takes the group's next step, if one is due.
    pub(crate) fn decide(&mut self, id: GroupId) {
        self.update_parts(id);
        match self.groups.get(id).phase() {
            Phase::Unknown if self.groups.get(id).job().is_none() => {
                self.groups.begin_job(&base_context!(self), id, JobKind::Probe, self.fx)
            }
            Phase::Unknown | Phase::Stopping => {}
            Phase::Stopped => self.decide_stopped(id),
            Phase::Starting | Phase::Running => self.decide_up(id),
            Phase::Blocked => {
                if self.groups.take_due_retry(id, self.now) {
                    self.stop(id, StopReason::Again);
                }
            }
        }
    }

    /// Brings each part's view of the group up to date.
    fn update_parts(&mut self, id: GroupId) {
        self.groups.expire_back_off(id, self.now);
        if self.quorum.end_blindness(&group_context!(self), id, self.fx) {
            self.groups.restart_turns(id, self.now);
        }
        if self.config.rule.counts_majority() {
            self.give_freed_vote(id);
        }
        self.compare_copies(id);
        self.groups.note_claimed(id, self.cx().is_claimed(id), self.now);
        self.placement.watch_placement(&placement_context!(self), id, self.fx);
        let is_candidate = self.guard.is_active(&self.cx())
            && self.groups.get(id).claim().is_none()
            && self.local.is_ready()
            && self.placement.ranking(&self.cx(), id).may_start(self.config.me);
        self.guard.watch_doubt(&group_context!(self), id, is_candidate, self.fx);
        let must_reset = self.quorum.reset_due(&self.cx(), id).is_some_and(|at| self.now >= at);
        self.groups.watch_reset(id, must_reset, self.fx);
    }

    fn compare_copies(&mut self, id: GroupId) {
        if self.replicas.replicated().contains(id) {
            let facts = self.placement.facts(&self.cx(), id);
            self.replicas.watch_copies(&group_context!(self), id, facts, self.fx);
        }
    }

    fn decide_stopped(&mut self, id: GroupId) {
        if self.groups.get(id).claim().is_none() {
            if self.should_claim(id) {
                let reason = self.claim_reason(id);
                self.placement.note_takeover(&placement_context!(self), id, self.fx);
                self.claim(id);
                self.fx.emit(Event::Claim(id, self.groups.get(id).term(), reason));
            } else {
                self.check_candidates(id);
                return;
            }
        }
        if self.quorum.waits_for_blind(&self.cx(), id) {
            self.groups.prolong_claim(id, self.now);
        }
        let unfit = !self.placement.ranking(&self.cx(), id).may_start(self.config.me)
            || self.health.awaits_tracking(id);
        if !self.quorum.claim_stands(&self.cx(), id) || unfit || self.groups.is_stopped_by_hand(id)
        {
            self.withdraw(id);
        } else if self.has_votes(id) && !self.evidence.awaits(id) {
            self.start(id);
        } else if self.claim_expired(id) {
            self.withdraw(id);
            let pause = self.fx.random_delay(self.quorum.claim_lasts(&self.cx(), id));
            self.groups.set_back_off(id, Some(self.now + pause));
        }
    }

    fn has_votes(&self, id: GroupId) -> bool {
        let cx = &self.cx();
        self.quorum.may_take(cx, id, self.guard, self.evidence.locked_out(cx, id))
    }

    fn decide_up(&mut self, id: GroupId) {
        if !self.quorum.keeps(&self.cx(), id) {
            return self.stop(id, StopReason::LeaseOver);
        }
        if let Some(owner) =
            self.cx().later_owner(id).or_else(|| self.cx().peers.shared_resource_owner(id))
        {
            return self.stop(id, StopReason::Rival(owner));
        }
        if !self.survives_rival(id) {
            return;
        }
        if self.evidence.forbids(id) {
            let better = self.disks.doubt(id).map(|(_, peer)| StopReason::BetterFiles(peer));
            return self.stop(id, better.unwrap_or(StopReason::NoProof));
        }
        let running = self.groups.get(id).phase() == Phase::Running;
        if self.local.is_shutting_down() {
            let heir = self.placement.planned_move(&self.cx(), id).filter(|_| running);
            if heir.is_none_or(|(next, _)| self.prepare_files(id, next.to, StopReason::Shutdown)) {
                self.stop(id, StopReason::Shutdown);
            }
            return;
        }
        if self.groups.is_stopped_by_hand(id) {
            return self.stop(id, StopReason::ByHand);
        }
        if self.health.is_forbidden(&self.cx(), id) {
            return self.stop(id, StopReason::Tracking);
        }
        if let Some(node) = self
            .replicas
            .better_files(&self.cx(), id, |node| self.placement.can_start_at(&self.cx(), id, node))
        {
            self.stop(id, StopReason::BetterFiles(node));
            return self.replicas.concede(&group_context!(self), id, self.fx);
        }
        let Some((next, reason)) = self.placement.due_move(&self.cx(), id).filter(|_| running)
        else {
            return self.replicas.end_switchover(&group_context!(self), id, self.fx);
        };
        if self.prepare_files(id, next.to, reason) {
            self.placement.note_move(&placement_context!(self), id, next, self.fx);
            self.stop(id, reason);
        }
    }

    /// Resolves a conflict with a second owner (rule 12). Returns false if this node has lost, or
    /// must wait for the outcome.
    fn survives_rival(&mut self, id: GroupId) -> bool {
        let Some((term, rival, is_up)) = self.cx().rival(id) else {
            if self.groups.set_rival(id, None) {
                // Announce the addresses, so that the former rival's clients come back here.
                self.groups.announce(id);
            }
            self.replicas.end_duel(id);
            return true;
        };
        let (own, disks) = (self.groups.get(id).own_term(), self.disks.compare_with(id, rival));
        // An owner without a proof stops at once, and its rival takes the next term.
        let mut has_lost = is_up && self.evidence.forbids(id);
        let theirs = match has_lost && own > term {
            true => Term { count: own.count.saturating_add(1), node: rival },
            false => term,
        };
        if !is_up && disks.is_gt() && term > own {
            self.raise_term(id, term);
        } else if is_up && !has_lost && term > own {
            match self.replicas.duel(&group_context!(self), id, rival, disks) {
                Duel::Waits => return false,
                Duel::Loses => has_lost = true,
                Duel::Wins => self.raise_term(id, term),
            }
        }
        if self.groups.set_rival(id, Some(rival)) {
            let highest = self.groups.get(id).own_term().max(theirs);
            let event = match self.health.stalled_owner(&self.cx(), id, rival) {
                Some(node) => {
                    let other = if node == rival { self.config.me } else { rival };
                    Event::Health(id, HealthChange::Resumed(node, other))
                }
                None => Event::Rival(id, rival, highest, self.cx().held(id, rival)),
            };
            self.fx.emit(event);
            if !has_lost {
                self.groups.announce(id);
            }
        }
        if has_lost {
            self.stop(id, StopReason::Rival(rival));
        }
        !has_lost
    }

    /// Gives our claim a term above `other` and all known ones.
    fn raise_term(&mut self, id: GroupId, other: Term) {
        let count = other.max(self.groups.get(id).term()).count.saturating_add(1);
        self.groups.set_term(id, Term { count, node: self.config.me }, self.fx);
    }

    /// Advances the copy of the group's files to `to`. Returns whether the group may be stopped.
    fn prepare_files(&mut self, id: GroupId, to: NodeId, reason: StopReason) -> bool {
        let can_serve = self.placement.score(&self.cx(), id) > 0;
        let verdict =
            self.replicas.files_allow(&group_context!(self), id, to, reason, can_serve, self.fx);
        if verdict == FilesVerdict::Refused {
            self.placement.cancel_order(id, self.fx);
        }
        verdict == FilesVerdict::Allowed
    }

    fn should_claim(&self, id: GroupId) -> bool {
        let cx = &self.cx();
        let state = self.groups.get(id);
        let backing_off = state.back_off_until().is_some_and(|until| self.now < until);
        let unwanted = self.local.is_shutting_down() || self.groups.is_stopped_by_hand(id);
        let awaits_facts = self.health.awaits_tracking(id)
            || self.evidence.awaits(id)
            || self.disks.awaits_stamps(cx, id);
        if !self.local.is_ready() || unwanted || backing_off || awaits_facts {
            return false;
        }
        // Check first for a peer's claim: that is the most common case, and the cheapest.
        let has = |node: NodeId| {
            let claims = cx.peers.get(node).group(id).claim.is_some();
            claims
                && cx.peers.lists(id, node)
                && !cx.peers.counts_as_gone(node)
                && !self.evidence.is_locked_out(cx, id, node)
        };
        if self.config.others().any(has) {
            return false;
        }
        let free = |node: NodeId| {
            let peer = cx.peers.get(node);
            if cx.peers.counts_as_gone(node) {
                return self.guard.doubt(cx, id, node).is_none();
            }
            let part = peer.group(id);
            let known = cx.peers.is_sending(node);
            let stopped = part.claim.is_none() && part.phase == Phase::Stopped;
            (known && (stopped || !cx.peers.lists(id, node))
                || !known && self.evidence.is_locked_out(cx, id, node))
                && !cx.peers.may_hold_resource(id, node)
                && !self.quorum.votes_for_another(cx, id, node)
        };
        if !self.config.others().all(free) || !self.quorum.may_claim(cx, id) {
            return false;
        }
        // The best node claims first. Each of the others waits for those before it.
        let Some(place) = self.placement.place_in_line(cx, id) else { return false };
        let waited = self.free_since(id).map_or(Duration::ZERO, |since| self.now.since(since));
        waited >= cx.claim_turn().times(place)
    }

    /// Since when the group is unclaimed, and this node could vote for it.
    fn free_since(&self, id: GroupId) -> Option<Instant> {
        let blind = self.quorum.blind_until(&self.cx(), id, Duration::ZERO);
        self.groups.get(id).free_since().map(|since| blind.map_or(since, |end| since.max(end)))
    }

    fn claim_expired(&self, id: GroupId) -> bool {
        let since = self.groups.get(id).claim().map(|claim| claim.waits_since);
        since.is_some_and(|since| self.now.since(since) >= self.quorum.claim_lasts(&self.cx(), id))
    }

    fn claim(&mut self, id: GroupId) {
        let (now, me) = (self.now, self.config.me);
        // If two nodes boot without contact, both claim the group. Give the preferred node a higher
        // term so that it wins once they connect, since the group would fail back to it anyway.
        let returns = self.config.groups.get(id.index()).is_some_and(|group| group.failback);
        let first = returns && self.config.prefer(id).first() == Some(&me);
        let first = first && self.config.rule.presumes_death() && !self.cx().peers.has_met();
        let group = self.groups.get(id);
        let more = u32::from(!on(Mutation::TermReused)) + u32::from(first);
        let term = Term { count: group.term().count.saturating_add(more), node: me };
        self.groups.add_claim(id, term, now, self.fx);
        self.quorum.forget_votes(id);
        self.quorum.vote_for_self(&group_context!(self), id, self.fx);
        if self.replicas.note_claim(&group_context!(self), id, self.fx) {
            self.placement.cancel_order(id, self.fx);
        }
    }

    fn claim_reason(&self, id: GroupId) -> Reason {
        match self.groups.get(id).last_owner().filter(|owner| *owner != self.cx().config.me) {
            None => Reason::Free,
            Some(owner) if self.cx().peers.get(owner).reported_state() == NodeState::Dead => {
                Reason::OwnerDead(owner)
            }
            Some(_) => Reason::HandedOver,
        }
    }

    /// Withdraws a claim for which nothing was started.
    fn withdraw(&mut self, id: GroupId) {
        self.groups.withdraw_claim(id, self.fx);
        self.quorum.end_claim(&group_context!(self), id, self.fx);
    }

    fn start(&mut self, id: GroupId) {
        if self.quorum.is_lease_too_short(&self.cx(), id)
            || self.quorum.waits_for_power(&self.cx(), id)
            || self.cx().is_still_elsewhere(id) && !on(Mutation::StartsBesideWhatIsHeard)
        {
            return;
        }
        let term = self.groups.get(id).own_term();
        if self.config.rule.counts_majority() && self.groups.get(id).term() > term {
            // The voters have shown a later term. No term may be used twice, so the start waits
            // until the new one is saved.
            self.raise_term(id, term);
            self.quorum.await_save(id, self.fx);
            return;
        }
        self.groups.begin_job(&base_context!(self), id, JobKind::Start, self.fx);
        self.fx.emit(Event::Starting(id, term));
    }

    fn stop(&mut self, id: GroupId, reason: StopReason) {
        self.groups.begin_job(&base_context!(self), id, JobKind::Stop(reason), self.fx);
        self.fx.emit(Event::Stopping(id, reason));
    }

    /// Another machine has an address of the group too. Returns whether this node gives way.
    pub(crate) fn contested(&mut self, id: GroupId) -> bool {
        let yields = yields_address(&self.cx(), id);
        if yields {
            self.stop(id, StopReason::Contested);
        }
        yields
    }

    /// Reports once that no node can run the group.
    fn check_candidates(&mut self, id: GroupId) {
        let cx = &self.cx();
        let group = self.groups.get(id);
        let is_known = group.free_since().is_none() || group.has_reported_no_node();
        let unwanted = self.local.is_shutting_down() || self.groups.is_stopped_by_hand(id);
        if is_known || !self.local.is_ready() || unwanted || self.quorum.is_blind(cx, id) {
            return;
        }
        if self.placement.candidates(cx, id).is_empty()
            && !self.replicas.awaits_better_files(cx, id, self.placement.facts(cx, id).failing)
        {
            self.groups.report_no_node(id, self.fx);
        }
    }

    /// The times at which [`decide`](Self::decide) may have something to do.
    pub(crate) fn deadlines(&self, id: GroupId) -> [Option<(Instant, Timer)>; 11] {
        let cx = &self.cx();
        let group = self.groups.get(id);
        let placement = |at: Option<Instant>| at.map(|at| (at, Timer::Placement));
        let turn = self.free_since(id).filter(|_| group.claim().is_none()).map(|since| {
            let in_line = self.placement.place_in_line(cx, id).unwrap_or_default();
            since + cx.claim_turn().times(in_line)
        });
        let claim = group.claim().filter(|_| group.phase() == Phase::Stopped);
        let lease = |at: Instant| (at, Timer::Lease);
        [
            placement(self.placement.deadline(cx, id)),
            placement(group.back_off_until()),
            placement(group.retry_at()),
            placement(turn),
            placement(self.replicas.switchover_deadline(id)),
            claim.map(|claim| lease(claim.waits_since + self.quorum.claim_lasts(cx, id))),
            self.quorum.last_grant(id).map(|grant| lease(grant.until)),
            self.quorum.lease_until(cx, id).map(|end| lease(end - self.config.stop_budget(id))),
            self.quorum.blind_until(cx, id, Duration::ZERO).map(lease),
            self.guard.probe_deadline(cx, id),
            self.quorum.reset_due(cx, id).map(|at| (at, Timer::Fence)),
        ]
    }
}

#[cfg(test)]
mod tests;
