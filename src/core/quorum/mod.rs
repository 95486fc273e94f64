//! The semantics of the three quorum rules. Each question has one method here, which answers it for
//! all three. No other file decides by the name of our rule: they ask these methods.
//! docs/protocol.md shows the answers side by side.
use super::cluster::Cluster;
use super::config::Rule;
use super::group::Grant;
use super::id::{GroupId, NodeId, Term};
use super::io::Phase;
use super::limits::VOTERS_MAX;
use super::mutation::{Mutation, on};
use super::time::{Duration, Instant};

impl Rule {
    /// Whether a cluster of so many nodes and voters can go by it.
    pub(super) const fn fits(self, nodes: usize, voters: usize) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => nodes == 2 && voters == 2,
            Rule::Majority => nodes >= 2 && voters >= 3 && voters <= VOTERS_MAX,
        }
    }

    /// What it is called in frames.
    pub(super) const fn number(self) -> u8 {
        match self {
            Rule::AssumeDead => 1,
            Rule::Fencing => 2,
            Rule::Majority => 3,
        }
    }

    /// Whether an owner needs more than half of the votes. Then an ownership is a lease, which ends
    /// when the voters no longer renew their votes, and no two nodes can have it at once.
    pub(super) const fn counts_majority(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a node that was silent for `dead` is taken for dead, and its groups are taken over.
    pub(super) const fn presumes_death(self) -> bool {
        match self {
            Rule::AssumeDead => true,
            Rule::Fencing | Rule::Majority => false,
        }
    }

    /// Whether silence alone has consequences: a takeover, or a fence.
    pub(super) const fn acts_on_silence(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether a vote ends by itself. Otherwise only its holder's word or a proof ends it.
    pub(super) const fn votes_expire(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Majority => true,
            Rule::Fencing => false,
        }
    }

    /// Until when a vote binds its voter that was renewed at `renewed` for so long a `lease`.
    pub(super) fn vote_ends(self, renewed: Instant, lease: Duration) -> Instant {
        if self.votes_expire() { renewed + lease } else { Instant::NEVER }
    }

    /// Until when a claimant counts on a vote: `before` by what earlier frames showed of it, `now`
    /// by the newest one.
    pub(super) fn counted_until(
        self,
        before: Option<Instant>,
        now: Option<Instant>,
    ) -> Option<Instant> {
        match self {
            Rule::AssumeDead | Rule::Fencing => now,
            // What was promised to this claim stays promised, whatever a later frame shows.
            Rule::Majority => now.max(before),
        }
    }

    /// Whether a vote still counts when the process that gave it has ended: a voter remembers it,
    /// or grants nothing for as long.
    pub(super) const fn vote_outlives_voter(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a voter that has lost its memory grants nothing until every vote that it may have
    /// given has ended.
    pub(super) const fn waits_without_memory(self) -> bool {
        match self {
            // Here a node takes a group because it presumes the other one dead or has a proof, not
            // because of remembered votes: waiting would not make that safer.
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether nothing is claimed before all nodes have shown the same list of voters.
    pub(super) const fn needs_list_in_force(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            Rule::Majority => true,
        }
    }

    /// Whether a proof that a node is off frees a vote for any incarnation of it, not only for the
    /// one that the proof names.
    pub(super) const fn proof_covers_all(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether an operator can vouch that a node is off.
    pub(super) const fn takes_operators_word(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => true,
            Rule::Majority => false,
        }
    }

    /// Whether a node may be fenced that was not seen since this machine's start.
    pub(super) const fn fences_unseen(self) -> bool {
        match self {
            Rule::AssumeDead | Rule::Fencing => false,
            // Whoever fences has a lease: it is not the one that was cut off.
            Rule::Majority => true,
        }
    }
}

/// Whether a group may be claimed, taken and kept.
impl Cluster {
    /// Whether a claim of ours to `id` has any prospect.
    pub(super) fn may_claim(&self, id: GroupId) -> bool {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.own_vote_is_free(id),
            // Our vote may still be bound to a dead owner: the claim stands until it is free.
            Rule::Majority => self.majority_is_in_reach(id),
        }
    }

    /// Whether our claim, which is only a wish so far, may stand.
    pub(super) fn claim_stands(&self, id: GroupId) -> bool {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.keeps(id),
            Rule::Majority => true,
        }
    }

    /// How long a claim stands without its votes.
    pub(super) fn claim_lasts(&self, id: GroupId) -> Duration {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.patience(),
            // The votes may be bound to the former owner for so long, by its lease or ours.
            Rule::Majority => {
                let bound = self.groups[id.index()].grant.map(|grant| grant.lease);
                self.config.lease(id).max(bound.unwrap_or_default())
            }
        }
    }

    /// Whether our present claim to `id` suffices to take it.
    pub(super) fn may_take(&self, id: GroupId) -> bool {
        let state = &self.groups[id.index()];
        // Our own vote is written down before it counts, like every other.
        let saved = state.grant.is_some_and(|grant| grant.saved) || on(Mutation::GrantsUnsaved);
        let saved = match self.config.rule {
            // Saving it first would not prevent a second owner here.
            Rule::AssumeDead => true,
            Rule::Fencing | Rule::Majority => saved,
        };
        if !saved || self.config.others().any(|node| self.is_in_the_way(id, node)) {
            return false;
        }
        let voted = |node: NodeId| state.votes[node.index()].is_some_and(|until| self.now < until);
        let agrees = |node: NodeId| match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => {
                let gone = || self.counts_as_gone(node) && self.doubt(id, node).is_none();
                voted(node) || gone() || self.consents(id, node)
            }
            // The votes were counted; who has another list of voters must have heard of the claim.
            Rule::Majority => !self.has_other_voters(node) || self.consents(id, node),
        };
        self.keeps(id) && self.config.others().all(agrees)
    }

    /// Whether our present claim to `id` suffices to keep it.
    pub(super) fn keeps(&self, id: GroupId) -> bool {
        match self.config.rule {
            // The node's own vote; under `assume-dead` a pause of `dead` voids it.
            Rule::AssumeDead | Rule::Fencing => self.has_own_vote(id),
            // The stop must have ended when the lease does.
            Rule::Majority => {
                let budget = self.config.stop_budget(id);
                let budget = if on(Mutation::NoStopBudget) { Duration::ZERO } else { budget };
                let stopped = self.now + budget;
                self.lease_until(id).is_some_and(|end| stopped < end)
            }
        }
    }

    /// When our lease of `id` ends, unless votes are renewed; it may have passed. `None`: we have
    /// no majority, or the rule knows no leases.
    pub(super) fn lease_until(&self, id: GroupId) -> Option<Instant> {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => None,
            Rule::Majority => self.majority_until(id),
        }
    }

    /// What is left of this node's lease of `id`.
    pub(super) fn lease_left(&self, id: GroupId) -> Option<Duration> {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.keeps(id).then_some(self.config.dead),
            Rule::Majority => self.lease_until(id).map(|end| end.since(self.now)),
        }
    }

    /// Whether what our predecessor owned by `term` and vouched for until `held` is still ours.
    pub(super) fn may_adopt(&self, id: GroupId, (term, held): (Term, Instant)) -> bool {
        match self.config.rule {
            // A higher term: while we were away somebody else became the owner. (Or the group has
            // another name since, and the terms of that are heard: then nobody has it.)
            Rule::AssumeDead | Rule::Fencing => {
                term >= self.groups[id.index()].term || self.is_free_elsewhere(id)
            }
            // A higher term is only a wish as long as our predecessor's lease runs.
            Rule::Majority => self.now + self.config.stop_budget(id) < held,
        }
    }

    /// Until when the engine may vouch for `group`: its addresses and services run here by right.
    /// `None`: nothing of it may run here.
    pub fn vouched_until(&self, group: GroupId) -> Option<Instant> {
        let state = &self.groups[group.index()];
        let runs = state.is_up() || state.phase == Phase::Stopping;
        let own_vote = self.now + self.config.dead;
        match self.config.rule {
            Rule::Majority => {
                let more = on(Mutation::VouchesLonger).then_some(self.config.dead);
                let lease = self.lease_until(group).filter(|_| runs);
                let lease = lease.map(|end| end + more.unwrap_or_default());
                // Before the probe has ended: what our predecessor vouched for, not a moment more.
                state.adoptable.map(|(_, held)| held).or(lease)
            }
            // The node's own vote: `dead` after the last turn of the engine's loop.
            Rule::AssumeDead | Rule::Fencing => match state.adoptable {
                // A probe may take longer than our predecessor vouched, and the peer waits for its
                // end: what will be adopted is kept until then.
                Some((term, held)) => {
                    let ours = term >= state.term && self.own_vote_is_free(group);
                    Some(if ours { own_vote } else { held })
                }
                None => (state.claim.is_some() && runs).then_some(own_vote),
            },
        }
    }
}

/// What another node's silence and words mean.
impl Cluster {
    /// Whether the holder of a vote of ours certainly (or, under `assume-dead`, presumably) runs
    /// nothing: the vote is free again.
    pub(super) fn is_void(&self, grant: &Grant) -> bool {
        if grant.node == self.config.me {
            return grant.incarnation != self.own.incarnation;
        }
        let peer = &self.peers[grant.node.index()];
        match self.config.rule {
            Rule::AssumeDead => {
                self.counts_as_gone(grant.node)
                    || peer.incarnation.is_some_and(|i| i != grant.incarnation)
            }
            Rule::Fencing => self.is_proven(grant.node),
            // Only a proof: the goodbye of that very incarnation. (A fence has freed it already.)
            Rule::Majority => {
                let that = peer.incarnation == Some(grant.incarnation);
                peer.left && (that || on(Mutation::AnyGoodbye))
                    || on(Mutation::SilenceIsProof) && self.counts_as_gone(grant.node)
            }
        }
    }

    /// Whether `node` may be ignored when we claim: it is proven to run nothing, or its silence
    /// suffices.
    pub(super) fn counts_as_gone(&self, node: NodeId) -> bool {
        match self.config.rule {
            Rule::Fencing => self.is_proven(node),
            // Under `majority` our vote stays bound to it all the same.
            Rule::AssumeDead | Rule::Majority => self.is_proven(node) || self.has_gone_silent(node),
        }
    }

    /// Whether only force helps against `node`.
    pub(super) fn must_fence(&self, node: NodeId) -> bool {
        if self.parting.begun || self.is_proven(node) {
            return false;
        }
        match self.config.rule {
            Rule::AssumeDead => false,
            Rule::Fencing => self.is_to_be_fenced(node),
            Rule::Majority => self.cycles(node),
        }
    }

    /// Whether this node fences `node` at once; otherwise it waits for
    /// [`fence_delay`](Self::fence_delay), so that the two do not switch each other off.
    pub(super) fn shoots_first(&self, node: NodeId) -> bool {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.owns_first_group(node),
            // A node that no voter hears has no lease and will not shoot: no need to wait.
            Rule::Majority => self.config.me < node || !self.is_heard_by_others(node),
        }
    }

    /// How long the other one may shoot first.
    pub(super) fn fence_delay(&self) -> Duration {
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.config.fence_delay,
            // For as long as a fence takes that fails.
            Rule::Majority => self.config.fence_retry,
        }
    }

    /// Whether the watchdog may be petted once more, as far as `id` goes, of which something may
    /// run here: its lease does not end within the watchdog's `timeout`.
    pub(super) fn outlasts_watchdog(&self, id: GroupId, timeout: Duration) -> bool {
        let group = &self.groups[id.index()];
        match self.config.rule {
            Rule::AssumeDead | Rule::Fencing => !group.reset_now,
            Rule::Majority => {
                let adopted = || group.adoptable.map(|(_, held)| held);
                let unknown = group.phase == Phase::Unknown;
                let end = if unknown { adopted() } else { self.lease_until(id) };
                end.is_some_and(|end| self.now + timeout <= end)
            }
        }
    }
}
