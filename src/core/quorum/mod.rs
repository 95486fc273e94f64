//! Votes and leases. This part decides whom this node votes for, and whether it may claim, take and
//! keep a group under the quorum rule.
//!
//! `voter.rs` gives and counts votes, and `lease.rs` says when a lease expires.
//! src/core/protocol.md compares the three rules.
mod fences;
pub(crate) mod lease;
mod longest_lease;
mod voter;
mod voter_lists;
mod watchdog;

use crate::config::{Config, Rule};
use crate::effects::watched::Saved;
use crate::groups::context::GroupContext;
use crate::guard::Guard;
use crate::id::{GroupId, Incarnation, NodeId, NodeSet, Term};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::mutation::{Mutation, on};
use crate::quorum::longest_lease::LongestLeases;
use crate::quorum::voter_lists::VoterList;
use crate::time::{Duration, Instant};
use core::hash::{Hash, Hasher};

/// This node's votes, and the votes for its claims.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct VoteTable {
    ballots: [GroupVotes; GROUPS_MAX],
    list: VoterList,
    leases: LongestLeases,
}

#[derive(Clone, Copy, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct GroupVotes {
    /// This node's vote.
    grant: Saved<Option<Grant>>,
    /// Since when this node's last vote is unknown, after a start without a record of it.
    forgotten: Saved<Option<Instant>>,
    /// The end of the predecessor's lease, after an adoption.
    inherited: Option<Instant>,
    /// When each vote for the current claim expires.
    votes: [Option<Instant>; VOTERS_MAX],
}

/// This node's vote for a claim.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Grant {
    pub(crate) node: NodeId,
    pub(crate) incarnation: Incarnation,
    /// The sequence number of the claim frame that set the expiry.
    sequence: u64,
    /// Number of that claim.
    number: u64,
    /// The lease that the claim asked for.
    pub(crate) lease: Duration,
    /// When it expires.
    pub(crate) until: Instant,
    /// It has been saved, and may therefore be sent.
    saved: bool,
}

impl VoteTable {
    /// The table of a node without saved state.
    pub(crate) fn new(config: &Config, now: Instant) -> VoteTable {
        let forgotten = Saved::new(config.rule.waits_without_memory().then_some(now));
        VoteTable {
            ballots: [GroupVotes { forgotten, ..GroupVotes::default() }; GROUPS_MAX],
            list: VoterList::new(config),
            leases: LongestLeases::new(config),
        }
    }

    /// Whether a claim could get its votes.
    pub(crate) fn may_claim(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.own_vote_is_free(cx, id),
            // A dead owner may still hold our vote. Keep claiming until that vote expires.
            Rule::Majority => self.majority_is_in_reach(cx, id),
        }
    }

    /// Whether a claim for which nothing was started may remain.
    pub(crate) fn claim_stands(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.keeps(cx, id),
            Rule::Majority => true,
        }
    }

    /// How long a claim waits for its votes.
    pub(crate) fn claim_lasts(&self, cx: &GroupContext<'_>, id: GroupId) -> Duration {
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => cx.claim_turn(),
            // The votes may be bound to the former owner for its lease or ours.
            Rule::Majority => {
                let bound = self.last_grant(id).map(|grant| grant.lease);
                cx.config.lease(id).max(bound.unwrap_or_default())
            }
        }
    }

    /// Whether the claim has the votes for a start.
    /// `locked_out`: the nodes that can neither vote nor claim.
    pub(crate) fn may_take(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        guard: &Guard,
        locked_out: NodeSet,
    ) -> bool {
        let state = &self.ballots[id.index()];
        // Like every vote, our own counts only once it is saved.
        let saved = state.grant.is_some_and(|grant| grant.saved) || on(Mutation::GrantsUnsaved);
        let saved = match cx.config.rule {
            // Do not wait for the save: under this rule it would not prevent a second owner.
            Rule::AssumeDead => true,
            Rule::Fencing | Rule::Majority => saved,
        };
        if !saved || cx.config.others().any(|node| cx.peers.may_hold_resource(id, node)) {
            return false;
        }
        let voted = |node: NodeId| state.votes[node.index()].is_some_and(|until| cx.now < until);
        let agrees = |node: NodeId| match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => {
                let gone = || cx.peers.counts_as_gone(node) && guard.doubt(cx, id, node).is_none();
                voted(node) || gone() || locked_out.contains(node) || self.consents(cx, id, node)
            }
            // `keeps` counts the votes. A node with other voters must also have seen the claim.
            Rule::Majority => !cx.peers.has_other_voters(node) || self.consents(cx, id, node),
        };
        self.keeps(cx, id) && cx.config.others().all(agrees)
    }

    /// Whether the predecessor's ownership, with this term and lease end, is still valid.
    pub(crate) fn may_adopt(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        (term, held): (Term, Instant),
    ) -> bool {
        match cx.config.rule {
            // A higher term means another owner, unless the group was renamed and runs nowhere.
            Rule::AssumeDead | Rule::Fencing => {
                term >= cx.groups.get(id).term() || cx.is_free_elsewhere(id)
            }
            // While the predecessor's lease runs, a higher term is only a claim.
            Rule::Majority => cx.now + cx.config.stop_budget(id) < held,
        }
    }

    /// Whether a majority could grant `id` to this node. Voters that still hear the owner they
    /// voted for are not counted.
    fn majority_is_in_reach(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let blind = self.blind_until(cx, id, Duration::ZERO);
        let in_reach = |node: &NodeId| {
            let peer = cx.peers.get(*node);
            let hears = |to: NodeId| cx.peers.is_heard_by(to, *node);
            let holds = |to: NodeId| to != cx.config.me && hears(to);
            let bound = peer.body().grant(id).is_some_and(|(to, ..)| holds(to));
            let counts = !cx.peers.has_other_voters(*node);
            cx.peers.is_alive(*node) && !bound && counts
        };
        let others = cx.config.voters().filter(in_reach).count();
        self.is_list_in_force()
            && blind.is_none_or(|end| cx.now >= end)
            && others >= cx.config.others_needed()
    }

    /// Whether a majority needs voters that cannot vote yet. The claim then waits instead of
    /// expiring.
    pub(crate) fn waits_for_blind(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        if !cx.config.rule.counts_majority() {
            return false;
        }
        let alive = |node: &NodeId| cx.peers.is_alive(*node);
        let sees = |node: &NodeId| !cx.peers.get(*node).group(id).flags.blind();
        let needed = cx.config.others_needed();
        let all = cx.config.voters().filter(alive).count();
        all >= needed && cx.config.voters().filter(alive).filter(sees).count() < needed
    }

    pub(crate) fn identify(&self, hasher: &mut impl Hasher) {
        let VoteTable { ballots, list, leases } = self;
        (ballots, list, leases).hash(hasher);
    }
}

#[cfg(test)]
mod tests;
