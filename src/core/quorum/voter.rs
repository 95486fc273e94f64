//! This node's vote, and the count of the votes for its claims.
//!
//! * A claim is numbered by the sequence number of its first frame.
//! * A grant names the claim frame that set its expiry: the voter holds it until its *receipt* of
//!   that frame plus the lease, the owner counts it until its *sending* of that frame plus the
//!   lease, less the drift. The sending came first, so the owner's view ends first.
//! * A voter saves a grant before it sends it.
//! * A grant passes on only to an incarnation that names the old one as its predecessor.
use crate::config::Rule;
use crate::context::Context;
use crate::effects::Effects;
use crate::effects::watched::Saved;
use crate::fencing::ProvenOff;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, Incarnation, NodeId};
use crate::io::{Event, Phase};
use crate::limits::VOTERS_MAX;
use crate::mutation::{Mutation, on};
use crate::quorum::{Grant, VoteTable};
use crate::time::{Duration, Instant};
use crate::wire::{ClaimPart, GrantPart, Header, Heard};

impl VoteTable {
    /// This node's last vote, even if it has expired.
    pub(crate) fn last_grant(&self, id: GroupId) -> Option<Grant> {
        *self.ballots[id.index()].grant
    }

    /// This node's vote, unless it has expired at `now`.
    pub(crate) fn binding(&self, id: GroupId, now: Instant) -> Option<Grant> {
        self.last_grant(id).filter(|grant| now < grant.until)
    }

    /// Until when each voter's grant for this node's claim counts.
    pub(crate) fn votes(&self, id: GroupId) -> &[Option<Instant>; VOTERS_MAX] {
        &self.ballots[id.index()].votes
    }

    /// Handles a newly verified incarnation of `node`. It inherits the old incarnation's grants if
    /// it names that incarnation as its predecessor.
    pub(crate) fn note_restart(
        &mut self,
        cx: &GroupContext<'_>,
        node: NodeId,
        before: Option<Incarnation>,
        fx: &mut Effects,
    ) {
        let peer = cx.peers.get(node);
        let Some(now) = peer.incarnation() else { return };
        // If we have restarted too, the old incarnation may be known only from our saved state.
        let predecessor = peer.body().predecessor;
        let successor = |old: Incarnation| predecessor == Some(old) || on(Mutation::AnySuccessor);
        if before.is_some_and(successor) {
            fx.emit(Event::NodeRestarted(node));
        }
        for group in &mut self.ballots {
            if !cx.config.rule.vote_outlives_voter() {
                group.votes[node.index()] = None;
            }
            if let Some(grant) = *group.grant
                && grant.node == node
                && grant.incarnation != now
                && successor(grant.incarnation)
            {
                group.grant.set(Some(Grant { incarnation: now, saved: false, ..grant }), fx);
            }
        }
    }

    /// Reads the grants for our claims from a peer's newest frame.
    pub(crate) fn count_votes(&mut self, cx: &GroupContext<'_>, header: &Header) {
        let body = cx.peers.get(header.node).body();
        if body.voters != cx.config.voters_digest {
            return;
        }
        for id in cx.config.group_ids() {
            // We stop counting a grant before it expires at the voter, even with clock drift.
            let counted = cx.config.counted(id);
            let group = &mut self.ballots[id.index()];
            let number = cx.groups.get(id).claim().and_then(|claim| claim.number);
            let to_us = |(node, incarnation, sequence): &(NodeId, Incarnation, u64)| {
                *node == cx.config.me
                    && *incarnation == cx.local.incarnation()
                    && number
                        .is_some_and(|number| *sequence >= number || on(Mutation::ClaimNumbered))
            };
            let granted = body.grant(id).filter(to_us);
            let receipt = on(Mutation::CountsFromReceipt).then_some(cx.now);
            let end = granted.map(|(_, _, sequence)| {
                receipt.unwrap_or(Instant::from_micros(sequence)) + counted
            });
            let vote = &mut group.votes[header.node.index()];
            *vote = cx.config.rule.counted_until(*vote, end);
        }
    }

    /// Drops the votes for an earlier claim.
    pub(crate) fn forget_votes(&mut self, id: GroupId) {
        let ballot = &mut self.ballots[id.index()];
        if !on(Mutation::ClaimNumbered) {
            ballot.votes = Default::default();
        }
        ballot.inherited = None;
    }

    /// This node's claim has ended: drops its votes, and frees our own.
    pub(crate) fn end_claim(&mut self, cx: &GroupContext<'_>, id: GroupId, fx: &mut Effects) {
        self.forget_votes(id);
        self.revoke_if(id, |grant| grant.node == cx.config.me, fx);
    }

    /// Frees our vote if it satisfies `test`. A claimant may be waiting for that.
    fn revoke_if(&mut self, id: GroupId, test: impl FnOnce(Grant) -> bool, fx: &mut Effects) {
        if self.last_grant(id).is_some_and(test) {
            self.ballots[id.index()].grant.set(None, fx);
            fx.send_now();
        }
    }

    /// Frees our vote for the frame's sender, which neither runs nor claims the group.
    pub(crate) fn free_vote(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        header: &Header,
        fx: &mut Effects,
    ) {
        let covers_all = self.covers_predecessors(cx, id, header.node);
        let is_held = |grant: Grant| {
            grant.node == header.node && (grant.incarnation == header.incarnation || covers_all)
        };
        self.revoke_if(id, is_held, fx);
    }

    /// Voids the votes of a node that is off, and ours for it.
    pub(crate) fn void_votes(&mut self, cx: &GroupContext<'_>, off: ProvenOff, fx: &mut Effects) {
        let is_covered = |grant: Grant| {
            let is_exact = off.incarnation == Some(grant.incarnation);
            grant.node == off.node && (is_exact || cx.config.rule.proof_covers_all())
        };
        for id in GroupId::all() {
            self.ballots[id.index()].votes[off.node.index()] = None;
            self.revoke_if(id, is_covered, fx);
        }
        fx.send_now();
    }

    /// Takes the time between two inputs around a stall. Under `assume-dead` the peer may have
    /// taken over, so our own votes are void. Under `majority` the other votes expire, and under
    /// `fencing` a takeover needs a proof.
    pub(crate) fn note_stall(&mut self, cx: &GroupContext<'_>, gap: Duration, fx: &mut Effects) {
        if cx.config.rule.presumes_death() && gap >= cx.config.dead {
            for id in GroupId::all().filter(|id| cx.groups.get(*id).claim().is_some()) {
                *self.ballots[id.index()].grant.edit(fx) = None;
            }
        }
    }

    /// Under `fencing`: whether the node's report also counts for its earlier incarnations. It has
    /// probed its machine, and a second machine of its name would have been heard by now.
    fn covers_predecessors(&self, cx: &GroupContext<'_>, id: GroupId, node: NodeId) -> bool {
        let settled = |at: Instant| cx.now.since(at) > cx.peers.dead(node).times(2);
        !cx.config.rule.votes_expire()
            && cx.peers.get(node).renewed_at().is_some_and(settled)
            && !cx.peers.is_disputed(node)
            && cx.peers.agrees_on(id, node)
    }

    /// The grant for a claim in the node's last frame, if the claim is valid. Our vote may not be
    /// free for it.
    pub(crate) fn prepare_grant(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        node: NodeId,
        claim: ClaimPart,
    ) -> Option<Grant> {
        let peer = cx.peers.get(node);
        let (incarnation, sequence) = (peer.incarnation()?, peer.sequence());
        let lease = Duration::from_micros(claim.lease);
        let until = cx.config.rule.vote_ends(peer.heard_at(), lease);
        let is_blind = self.blind_until(cx, id, lease).is_some_and(|end| cx.now < end);
        let is_recorded = self.record_lease(cx, id, lease);
        let is_valid = peer.body().voters == cx.config.voters_digest
            && until > cx.now
            && !is_blind
            && is_recorded
            && !self.is_taken_by_others(cx, id, node);
        let number = sequence.saturating_sub(claim.behind);
        is_valid.then_some(Grant {
            node,
            incarnation,
            sequence,
            number,
            lease,
            until,
            saved: false,
        })
    }

    /// Gives or renews our vote, unless it is bound to another holder. `phase`: the group's phase
    /// on the claimant.
    pub(crate) fn give_vote(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        new: Grant,
        phase: Phase,
        fx: &mut Effects,
    ) {
        let bound = self.binding(id, cx.now);
        // Under `fencing` the vote follows a new incarnation that already runs the group.
        let runs = !cx.config.rule.votes_expire() && phase != Phase::Stopped;
        let is_holder =
            |old: &Grant| old.node == new.node && (old.incarnation == new.incarnation || runs);
        if bound.is_some_and(|old| !is_holder(&old) && !self.is_void(cx, &old)) {
            return;
        }
        let grant = &mut self.ballots[id.index()].grant;
        let stored = |grant: Grant| (grant.node, grant.incarnation, grant.lease);
        match grant.filter(|old| stored(*old) == stored(new)) {
            // A renewal does not need to be saved.
            Some(old) => *grant.quietly() = Some(Grant { saved: old.saved, ..new }),
            None => *grant.edit(fx) = Some(new),
        }
        // Send the first grant of a claim at once: the claimant is waiting for it.
        let claim = |grant: Grant| (grant.incarnation, grant.number);
        fx.send_if(bound.map(claim) != Some(claim(new)));
    }

    /// Votes for this node's own claim, if the vote is free. That vote does not expire.
    pub(crate) fn vote_for_self(&mut self, cx: &GroupContext<'_>, id: GroupId, fx: &mut Effects) {
        if !self.own_vote_is_free(cx, id) {
            return;
        }
        let sequence = cx.now.micros();
        *self.ballots[id.index()].grant.edit(fx) = Some(Grant {
            node: cx.config.me,
            incarnation: cx.local.incarnation(),
            sequence,
            number: sequence,
            lease: cx.config.lease(id),
            until: Instant::NEVER,
            saved: false,
        });
    }

    /// Suspends our vote until the memory has been written again.
    pub(crate) fn await_save(&mut self, id: GroupId, fx: &mut Effects) {
        if let Some(grant) = self.ballots[id.index()].grant.edit(fx) {
            grant.saved = false;
        }
    }

    /// The memory was written. Returns whether a vote was waiting for that.
    pub(crate) fn mark_saved(&mut self) -> bool {
        let mut was_waiting = false;
        for grant in self.ballots.iter_mut().filter_map(|it| it.grant.quietly().as_mut()) {
            was_waiting |= !core::mem::replace(&mut grant.saved, true);
        }
        was_waiting
    }

    /// Our vote for a frame with these echoes. It is not sent until it is saved.
    pub(crate) fn grant_part(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        heard: &[Heard],
    ) -> GrantPart {
        match self.binding(id, cx.now) {
            Some(grant)
                if grant.node != cx.config.me && (grant.saved || on(Mutation::GrantsUnsaved)) =>
            {
                GrantPart::of(grant.node, grant.incarnation, grant.sequence, heard)
            }
            _ => GrantPart::None,
        }
    }

    /// Whether our vote has a holder that may still use it.
    pub(crate) fn is_vote_bound(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        self.binding(id, cx.now).is_some_and(|grant| !self.is_void(cx, &grant))
    }

    /// Whether the holder of our vote runs nothing: for certain, or presumably under `assume-dead`.
    fn is_void(&self, cx: &GroupContext<'_>, grant: &Grant) -> bool {
        if grant.node == cx.config.me {
            return grant.incarnation != cx.local.incarnation();
        }
        let peer = cx.peers.get(grant.node);
        match cx.config.rule {
            Rule::AssumeDead => {
                cx.peers.counts_as_gone(grant.node)
                    || peer.incarnation().is_some_and(|i| i != grant.incarnation)
            }
            Rule::Fencing => cx.peers.is_proven_off(grant.node),
            // Only a goodbye from that same incarnation counts. A fence has already freed the vote.
            Rule::Majority => {
                let that = peer.incarnation() == Some(grant.incarnation);
                peer.has_left() && (that || on(Mutation::AnyGoodbye))
                    || on(Mutation::SilenceIsProof) && cx.peers.counts_as_gone(grant.node)
            }
        }
    }

    /// Whether this node may vote for itself.
    pub(crate) fn own_vote_is_free(&self, cx: &GroupContext<'_>, group: GroupId) -> bool {
        if self.is_blind(cx, group) {
            return false;
        }
        match self.binding(group, cx.now) {
            None => true,
            Some(_) if on(Mutation::OwnVoteTwice) => true,
            Some(grant) => grant.node == cx.config.me || self.is_void(cx, &grant),
        }
    }

    pub(super) fn has_own_vote(&self, cx: &GroupContext<'_>, group: GroupId) -> bool {
        let ours = |grant: Grant| {
            grant.node == cx.config.me && grant.incarnation == cx.local.incarnation()
        };
        self.last_grant(group).is_some_and(ours)
    }

    /// Until when a voter abstains after losing the record of its last vote. It waits for the
    /// longest of its own lease, the claim's `lease`, the recorded one, and `blackout`.
    pub(crate) fn blind_until(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        lease: Duration,
    ) -> Option<Instant> {
        let forgotten = self.ballots[id.index()].forgotten;
        let since = forgotten.filter(|_| !on(Mutation::GrantsBlindly))?;
        let longest = cx.config.lease(id).max(lease).max(cx.config.blackout);
        Some(since + longest.max(self.recalled_lease(id)))
    }

    /// Whether a forgotten vote may still be valid, so that this node gives none.
    pub(crate) fn is_blind(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        self.blind_until(cx, id, Duration::ZERO).is_some_and(|end| cx.now < end)
    }

    /// Ends the abstention permanently once it has expired, even if a longer lease is claimed
    /// later. Returns whether it has just ended.
    pub(crate) fn end_blindness(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        fx: &mut Effects,
    ) -> bool {
        self.leases.is_restored
            && !self.is_blind(cx, id)
            && self.ballots[id.index()].forgotten.set(None, fx)
    }

    pub(crate) fn forgotten_since(&self, id: GroupId) -> Option<Instant> {
        *self.ballots[id.index()].forgotten
    }

    pub(crate) fn restore_forgotten(&mut self, id: GroupId, since: Option<Instant>) {
        self.ballots[id.index()].forgotten = Saved::new(since);
    }

    /// Restores a vote from the memory. It binds for a full lease from now.
    pub(crate) fn restore_grant(
        &mut self,
        cx: &Context<'_>,
        id: GroupId,
        (node, incarnation): (NodeId, Incarnation),
        lease: Duration,
    ) {
        let end = cx.config.rule.vote_ends(cx.now, lease);
        let until = if on(Mutation::ForgetsGrants) { cx.now } else { end };
        let grant = Grant { node, incarnation, sequence: 0, number: 0, lease, until, saved: true };
        self.ballots[id.index()].grant = Saved::new(Some(grant));
    }
}
