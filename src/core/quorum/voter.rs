//! The voter's half: to whom this node grants, and the counting of grants for its own claims.
//!
//! * A claim is numbered by the sequence number of its first frame.
//! * A grant names the claim frame that set its expiry: the voter holds it until its *receipt* of
//!   that frame plus the lease, the owner counts it until its *sending* of that frame plus the
//!   lease, less the drift. The sending came first, so the owner's view ends first.
//! * A voter remembers: it writes the holder down before it says so.
//! * A grant passes on only to an incarnation that names the old one as its predecessor.
use super::cluster::Cluster;
use super::group::{Grant, part};
use super::id::{GroupId, Incarnation, NodeId};
use super::io::{Event, NodeState, Phase};
use super::limits::VOTERS_MAX;
use super::mutation::{Mutation, on};
use super::time::{Duration, Instant};
use super::wire::{ClaimPart, Header};

impl Cluster {
    /// `node` has proven a new incarnation. It takes over the grants of the old one if it names
    /// that one as its predecessor.
    pub(super) fn replaced(&mut self, node: NodeId, before: Option<Incarnation>) {
        let peer = &self.peers[node.index()];
        let Some(now) = peer.incarnation else { return };
        // After a restart of our own, the old one may be known from our memory alone.
        let predecessor = peer.body.predecessor;
        let successor = |old: Incarnation| predecessor == Some(old) || on(Mutation::AnySuccessor);
        if before.is_some_and(successor) {
            self.events.push(Event::NodeRestarted(node));
        }
        for group in &mut self.groups {
            if !self.config.rule.vote_outlives_voter() {
                group.votes[node.index()] = None;
            }
            if let Some(grant) = &mut group.grant
                && grant.node == node
                && grant.incarnation != now
                && successor(grant.incarnation)
            {
                grant.incarnation = now;
                grant.saved = false;
                self.saving.dirty = true;
            }
        }
    }

    /// Takes from the newest frame of a node what it grants to our present claims.
    pub(super) fn count_votes(&mut self, header: &Header) {
        let body = &self.peers[header.node.index()].body;
        if body.voters != self.config.voters_digest {
            return;
        }
        for id in self.config.group_ids() {
            // The counted span ends before the voter's own, whatever both clocks do.
            let counted = self.config.counted(id);
            let group = &mut self.groups[id.index()];
            let number = group.claim.and_then(|claim| claim.number);
            let to_us = |(node, incarnation, sequence): &(NodeId, Incarnation, u64)| {
                *node == self.config.me
                    && *incarnation == self.own.incarnation
                    && number
                        .is_some_and(|number| *sequence >= number || on(Mutation::ClaimNumbered))
            };
            let granted = body.grant(id).filter(to_us);
            let receipt = on(Mutation::CountsFromReceipt).then_some(self.now);
            let end = granted.map(|(_, _, sequence)| {
                receipt.unwrap_or(Instant::from_micros(sequence)) + counted
            });
            let vote = &mut group.votes[header.node.index()];
            *vote = self.config.rule.counted_until(*vote, end);
        }
    }

    /// Grants, renews or frees our vote by the newest frame of a node.
    pub(super) fn vote(&mut self, header: &Header) {
        let node = header.node;
        for id in self.config.group_ids() {
            let part = part(&self.peers[node.index()].body, id);
            let group = &mut self.groups[id.index()];
            group.term = group.term.max(part.term);
            match part.claim {
                Some(claim) => {
                    group.last_owner = Some(node);
                    group.free_since = None;
                    self.grant(id, node, claim, part.phase);
                }
                None if part.phase == Phase::Stopped => self.free(id, header),
                None => {}
            }
        }
    }

    /// The frame's sender neither runs nor claims `id`: a vote that it had from us is free again.
    fn free(&mut self, id: GroupId, header: &Header) {
        let anew = self.has_begun_anew(id, header.node);
        let group = &mut self.groups[id.index()];
        let held = |grant: &Grant| {
            grant.node == header.node && (grant.incarnation == header.incarnation || anew)
        };
        if group.grant.as_ref().is_some_and(held) {
            group.grant = None;
            self.saving.dirty = true;
            self.outbox.urgent = true;
        }
    }

    /// Under `fencing`: whether what `node` says of `id` counts for its earlier incarnations,
    /// too, whose memory it may not have. It has looked at what runs on its machine, and another
    /// one of its name would have been heard by now.
    fn has_begun_anew(&self, id: GroupId, node: NodeId) -> bool {
        let settled = |at: Instant| self.now.since(at) > self.dead(node).times(2);
        !self.config.rule.votes_expire()
            && self.peers[node.index()].renewed_at.is_some_and(settled)
            && !self.is_disputed(node)
            && self.agrees_on(id, node)
    }

    /// Grants or renews what the last frame of `node` claims, from its receipt on.
    fn grant(&mut self, id: GroupId, node: NodeId, claim: ClaimPart, phase: Phase) {
        let peer = &self.peers[node.index()];
        let (sequence, receipt, voters) = (peer.sequence, peer.heard_at, peer.body.voters);
        let Some(incarnation) = peer.incarnation else { return };
        let lease = Duration::from_micros(claim.lease);
        let until = self.config.rule.vote_ends(receipt, lease);
        let blind = self.blind_until(id, lease).is_some_and(|end| self.now < end);
        let noted = self.notes_lease(id, lease);
        let counts = voters == self.config.voters_digest && until > self.now && !blind && noted;
        if !counts || self.is_taken_by_others(id, node) || !self.make_way_for(id, node, phase) {
            return;
        }
        let number = sequence.saturating_sub(claim.behind);
        let new = Grant { node, incarnation, sequence, number, lease, until, saved: true };
        let bound = self.groups[id.index()].binding(self.now);
        let old = self.groups[id.index()].grant;
        let key = |grant: Grant| (grant.node, grant.incarnation, grant.lease);
        let known = old.map(key) == Some(key(new));
        let saved = known && old.is_some_and(|old| old.saved);
        self.groups[id.index()].grant = Some(Grant { saved, ..new });
        self.saving.dirty |= !known;
        // The claimant waits for this: the first grant of a claim is not left to the next beat.
        self.outbox.urgent |=
            bound.map(|old| (old.incarnation, old.number)) != Some((incarnation, number));
    }

    /// Under `majority`: gives our vote, once it is free, to a claim that had to wait for it, ours
    /// or another node's.
    pub(super) fn give_freed_vote(&mut self, id: GroupId) {
        let group = &self.groups[id.index()];
        let bound = group.binding(self.now).is_some_and(|grant| !self.is_void(&grant));
        if bound && !(on(Mutation::OwnVoteTwice) && group.claim.is_some()) {
            return;
        }
        if group.claim.is_some() {
            if self.own_vote_is_free(id) {
                self.grant_self(id);
            }
            return;
        }
        let claims = |node: NodeId| {
            let peer = &self.peers[node.index()];
            let part = part(&peer.body, id);
            let claim = part.claim.filter(|_| peer.speaks(self.now, self.dead(node)))?;
            // First a node that owns the group already, then the best placed one.
            let rank = self.ranking(id).rank(node);
            Some(((part.phase == Phase::Stopped, rank), node, claim, part.phase))
        };
        let best = self.config.others().filter_map(claims).min_by_key(|known| known.0);
        if let Some((_, node, claim, phase)) = best {
            self.grant(id, node, claim, phase);
        }
    }

    /// Our vote becomes our own. It does not run out while the engine turns.
    pub(super) fn grant_self(&mut self, id: GroupId) {
        let sequence = self.now.micros();
        self.groups[id.index()].grant = Some(Grant {
            node: self.config.me,
            incarnation: self.own.incarnation,
            sequence,
            number: sequence,
            lease: self.config.lease(id),
            until: Instant::NEVER,
            saved: false,
        });
        self.saving.dirty = true;
    }

    /// A voter that does not know to whom it granted `id` grants nothing until then: the longest of
    /// its own lease, the claim's, the noted one, and the configured time, from its start.
    pub(super) fn blind_until(&self, id: GroupId, lease: Duration) -> Option<Instant> {
        let forgotten = self.groups[id.index()].forgotten;
        let since = forgotten.filter(|_| !on(Mutation::GrantsBlindly))?;
        let longest = self.config.lease(id).max(lease).max(self.config.blackout);
        Some(since + longest.max(self.recalled_lease(id)))
    }

    /// Whether this node does not know to whom it granted `id`, and therefore grants nothing.
    pub(super) fn is_blind(&self, id: GroupId) -> bool {
        self.blind_until(id, Duration::ZERO).is_some_and(|end| self.now < end)
    }

    /// Whether our vote can go to the claim of `node`. If we only wish to have the group ourselves,
    /// and `node` owns it or is better placed, this withdraws our own claim.
    fn make_way_for(&mut self, id: GroupId, node: NodeId, phase: Phase) -> bool {
        let group = &self.groups[id.index()];
        if !self.config.rule.votes_expire() && group.phase != Phase::Stopped {
            // No lease ends what may still run here.
            return false;
        }
        if group.claim.is_some() {
            // We keep our vote, unless we have started nothing and the other claim is better.
            if group.phase != Phase::Stopped || !self.yields_to(id, node, phase) {
                return false;
            }
            self.withdraw(id);
        }
        match self.groups[id.index()].binding(self.now) {
            None => true,
            Some(grant) if grant.node == node => {
                // Under `fencing`: the group runs there anyway, and our vote follows.
                let runs = !self.config.rule.votes_expire() && phase != Phase::Stopped;
                Some(grant.incarnation) == self.peers[node.index()].incarnation
                    || runs
                    || self.is_void(&grant)
            }
            Some(grant) => self.is_void(&grant),
        }
    }

    /// Whether our claim, for which nothing was started, gives way to that of `node`.
    fn yields_to(&self, id: GroupId, node: NodeId, phase: Phase) -> bool {
        if phase != Phase::Stopped {
            return true;
        }
        self.ranking(id).above(self.config.me).any(|better| better == node)
    }

    /// Whether `node` said goodbye or has been silent for `dead`, and its silence means something.
    pub(super) fn has_gone_silent(&self, node: NodeId) -> bool {
        if self.is_disputed(node) {
            return false;
        }
        let peer = &self.peers[node.index()];
        let waiting = !self.ready || self.now < self.silence_counts_from;
        let state = peer.state(self.now, self.warn(node), self.dead(node), waiting);
        match state {
            NodeState::Left => true,
            NodeState::Dead => !waiting,
            NodeState::Unknown | NodeState::Seen | NodeState::Alive | NodeState::Late => false,
        }
    }

    /// Whether a majority could grant `id` to this node. Voters that still hear the owner they
    /// voted for are not counted.
    pub(super) fn majority_is_in_reach(&self, id: GroupId) -> bool {
        let blind = self.blind_until(id, Duration::ZERO);
        let in_reach = |node: &NodeId| {
            let peer = &self.peers[node.index()];
            let hears = |to: NodeId| peer.hears(to, self.now, self.dead(to));
            let holds = |to: NodeId| to != self.config.me && hears(to);
            let bound = peer.body.grant(id).is_some_and(|(to, ..)| holds(to));
            let counts = !self.has_other_voters(*node);
            peer.alive(self.now, self.dead(*node)) && !bound && counts
        };
        let others = self.config.voters().filter(in_reach).count();
        self.list.in_force
            && blind.is_none_or(|end| self.now >= end)
            && others >= self.config.others_needed()
    }

    /// Whether there is a majority only with voters that grant nothing yet: the claim stands until
    /// they do, instead of coming and going.
    pub(super) fn waits_for_blind(&self, id: GroupId) -> bool {
        if !self.config.rule.counts_majority() {
            return false;
        }
        let alive = |node: &NodeId| self.peers[node.index()].alive(self.now, self.dead(*node));
        let sees = |node: &NodeId| !part(&self.peers[node.index()].body, id).flags.blind();
        let needed = self.config.others_needed();
        let all = self.config.voters().filter(alive).count();
        all >= needed && self.config.voters().filter(alive).filter(sees).count() < needed
    }

    /// Whether our vote for `group` is free to be given to ourselves.
    pub(super) fn own_vote_is_free(&self, group: GroupId) -> bool {
        if self.blind_until(group, Duration::ZERO).is_some_and(|end| self.now < end) {
            return false;
        }
        match self.groups[group.index()].binding(self.now) {
            None => true,
            Some(_) if on(Mutation::OwnVoteTwice) => true,
            Some(grant) => grant.node == self.config.me || self.is_void(&grant),
        }
    }

    /// Whether our vote is our own.
    pub(super) fn has_own_vote(&self, group: GroupId) -> bool {
        let ours = |grant: Grant| {
            grant.node == self.config.me && grant.incarnation == self.own.incarnation
        };
        self.groups[group.index()].grant.is_some_and(ours)
    }

    /// When the grants of a majority, our own among them, no longer last for certain; it may have
    /// passed. `None` without a majority.
    pub(super) fn majority_until(&self, group: GroupId) -> Option<Instant> {
        let state = &self.groups[group.index()];
        if state.claim.is_none() || !self.has_own_vote(group) {
            return None;
        }
        let mut votes = state.votes;
        if on(Mutation::WitnessTwice)
            && let (Some(vote), Some(free)) = (votes.last().copied(), votes.get_mut(VOTERS_MAX - 2))
        {
            *free = vote;
        }
        votes.sort_unstable_by(|one, other| other.cmp(one));
        // Our own does not run out: the weakest of the others that are needed decides.
        let weakest = votes.get(self.config.others_needed().saturating_sub(1));
        weakest.copied().flatten().max(state.inherited)
    }
}
