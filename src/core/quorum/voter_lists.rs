//! Nodes with another list of voters: their votes do not count here, and ours do not count there.
//!
//! So no count of votes keeps two of them from owning the same group. Three things do:
//!
//! * **Nobody begins** before every such node that it hears has heard its claim and shows none of
//!   its own. Of two that count majorities the first node in the list goes on.
//! * **Nobody votes** for a claim while it hears such a node claim or run the group: the claimant
//!   may not hear that one.
//! * **Nobody claims** what such a node has given its vote to: whoever got it may be unheard here.
use super::cluster::Cluster;
use super::config::Config;
use super::group::part;
use super::id::{GroupId, NodeId, NodeSet};
use super::io::{Event, Phase};

/// Whether this node's list of voters is in force: claims are made only then.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct VoterList {
    /// Every node was heard showing it, now or at an earlier start.
    pub(super) in_force: bool,
    /// That is still to be noted on disk.
    pub(super) untold: bool,
    /// Nodes that were heard showing it.
    pub(super) showing: NodeSet,
}

impl VoterList {
    /// As the settings have it.
    pub(super) fn new(config: &Config) -> VoterList {
        let in_force = config.in_force || !config.rule.needs_list_in_force();
        VoterList { in_force, untold: false, showing: NodeSet::EMPTY }
    }
}

impl Cluster {
    /// Whether a living node has another list of voters.
    pub(super) fn has_other_voters(&self, node: NodeId) -> bool {
        let other = self.peers[node.index()].body.voters != self.config.voters_digest;
        other && self.differs(node)
    }

    /// The same, where a majority of ours decides: what is asked of this node then cannot be told
    /// to that one.
    pub(super) fn has_other_majority(&self, node: NodeId) -> bool {
        self.config.rule.counts_majority() && self.has_other_voters(node)
    }

    /// Whether a living node has other voters and a majority decides, here or there: nobody knows
    /// of the other one whether it could take a group, and none is handed over unless somebody says
    /// so.
    pub(super) fn is_apart(&self, node: NodeId) -> bool {
        let counted = self.config.rule.counts_majority() || self.counts_majority_there(node);
        counted && self.has_other_voters(node)
    }

    /// Whether `node`, whose vote for `group` cannot come because it has no such group or another
    /// list of nodes, has heard our claim and has nothing against it.
    pub(super) fn consents(&self, group: GroupId, node: NodeId) -> bool {
        let peer = &self.peers[node.index()];
        let lists = self.lists(group, node);
        let votes = lists && peer.body.voters == self.config.voters_digest;
        let claim = self.groups[group.index()].claim.and_then(|claim| claim.number);
        let heard = claim.is_some_and(|number| peer.echoed >= number);
        let part = part(&peer.body, group);
        // It will not begin either: it sees our claim, and waits for ours to go.
        let waits = self.config.rule.counts_majority()
            && (!self.counts_majority_there(node) || self.config.me.index() < node.index());
        let free = part.phase == Phase::Stopped && (part.claim.is_none() || waits);
        let there = peer.alive(self.now, self.dead(node));
        !votes && heard && there && (!lists || free && !self.votes_for_another(group, node))
    }

    /// Whether `node` goes by a majority of other voters and has given its vote for `group` to
    /// another node than this one.
    pub(super) fn votes_for_another(&self, group: GroupId, node: NodeId) -> bool {
        let grant = self.peers[node.index()].body.grant(group);
        let another = grant.is_some_and(|(_, incarnation, _)| incarnation != self.own.incarnation);
        another && self.counts_majority_there(node) && self.has_other_voters(node)
    }

    /// Whether our vote for `group` must not go to `node`, for somebody with another list of voters
    /// has the group, or will have it in a moment. What `node` runs already it keeps until that one
    /// runs it, too.
    pub(super) fn is_taken_by_others(&self, group: GroupId, node: NodeId) -> bool {
        let binding = self.groups[group.index()].binding(self.now);
        let known = binding.is_some_and(|grant| {
            grant.node == node && Some(grant.incarnation) == self.peers[node.index()].incarnation
        });
        let has = |other: NodeId| {
            if other == node || !self.has_other_majority(other) {
                return false;
            }
            let part = part(&self.peers[other.index()].body, group);
            let up = matches!(part.phase, Phase::Starting | Phase::Running);
            let wants = part.claim.is_some() || part.phase != Phase::Stopped;
            if known { up } else { wants }
        };
        self.config.others().any(has)
    }

    /// A list of voters is in force once all its nodes were heard showing it.
    pub(super) fn watch_force(&mut self, node: NodeId) {
        if !self.list.in_force && self.peers[node.index()].body.voters == self.config.voters_digest
        {
            self.accepts_list(node);
        }
    }

    /// A node has this list of voters, or an administrator has confirmed that it is dead.
    pub(super) fn accepts_list(&mut self, node: NodeId) {
        self.list.showing = self.list.showing.with(node);
        if self.config.others().all(|node| self.list.showing.contains(node)) {
            self.list.in_force = true;
            self.list.untold = true;
            self.events.push(Event::InForce);
        }
    }
}
