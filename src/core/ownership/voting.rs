//! The choice between competing claims, including this node's own.
use crate::groups::context::group_context;
use crate::id::{GroupId, NodeId};
use crate::io::Phase;
use crate::mutation::{Mutation, on};
use crate::ownership::OwnershipRules;
use crate::wire::{ClaimPart, Header};

impl OwnershipRules<'_> {
    /// Gives, renews or frees our votes according to a peer's newest frame.
    pub(crate) fn vote(&mut self, header: &Header) {
        for id in self.config.group_ids() {
            let theirs = *self.cx().peers.get(header.node).group(id);
            self.groups.note_peer(id, header.node, &theirs);
            match theirs.claim {
                Some(claim) => self.answer_claim(id, header.node, claim, theirs.phase),
                None if theirs.phase == Phase::Stopped => {
                    self.quorum.free_vote(&group_context!(self), id, header, self.fx)
                }
                None => {}
            }
        }
    }

    fn answer_claim(&mut self, id: GroupId, node: NodeId, claim: ClaimPart, phase: Phase) {
        if let Some(grant) = self.quorum.prepare_grant(&group_context!(self), id, node, claim)
            && self.yield_to(id, node, phase)
        {
            self.quorum.give_vote(&group_context!(self), id, grant, phase, self.fx);
        }
    }

    /// Under `majority`: once our vote is free, grants it to a pending claim of any node.
    pub(super) fn give_freed_vote(&mut self, id: GroupId) {
        let group = self.groups.get(id);
        let bound = self.quorum.is_vote_bound(&self.cx(), id);
        if bound && !(on(Mutation::OwnVoteTwice) && group.claim().is_some()) {
            return;
        }
        if group.claim().is_some() {
            return self.quorum.vote_for_self(&group_context!(self), id, self.fx);
        }
        let claims = |node: NodeId| {
            let peer = self.cx().peers.get(node);
            let part = peer.group(id);
            let claim = part.claim.filter(|_| self.cx().peers.is_sending(node))?;
            // Prefer a node that already owns the group, then the highest-ranked one.
            let rank = self.placement.ranking(&self.cx(), id).rank(node);
            Some(((part.phase == Phase::Stopped, rank), node, claim, part.phase))
        };
        let best = self.config.others().filter_map(claims).min_by_key(|known| known.0);
        if let Some((_, node, claim, phase)) = best {
            self.answer_claim(id, node, claim, phase);
        }
    }

    /// Returns whether we let `node` have the group. If we claim it too, we yield and withdraw our
    /// claim only if the group is stopped here and `node` either runs it or outranks us.
    fn yield_to(&mut self, id: GroupId, node: NodeId, phase: Phase) -> bool {
        let group = self.groups.get(id);
        if !self.config.rule.votes_expire() && group.phase() != Phase::Stopped {
            // Do not yield: without leases, nothing would stop resources that may still run here.
            return false;
        }
        if group.claim().is_some() {
            if group.phase() != Phase::Stopped || !self.yields_to(id, node, phase) {
                return false;
            }
            self.withdraw(id);
        }
        true
    }

    fn yields_to(&self, id: GroupId, node: NodeId, phase: Phase) -> bool {
        if phase != Phase::Stopped {
            return true;
        }
        self.placement.ranking(&self.cx(), id).above(self.config.me).any(|better| better == node)
    }
}
