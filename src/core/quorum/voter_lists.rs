//! Nodes with another list of voters. Their votes do not count here, and ours do not count there.
//!
//! Three rules prevent two owners instead:
//!
//! * A node starts a group only after each such peer has echoed its claim, and has none itself. If
//!   both use `majority`, the first node in the list wins.
//! * A node gives no vote while such a peer claims or runs the group: the claimant may not hear
//!   that peer.
//! * A node does not claim a group for which such a peer has voted: the holder may not be heard
//!   here.
use crate::config::Config;
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, NodeId, NodeSet};
use crate::io::{Event, Output, Phase};
use crate::quorum::VoteTable;

/// A list is *in force* once every node has shown it, now or at an earlier start. Claims need that.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum ListAgreement {
    Pending,
    /// [`Output::InForce`] is still to be output.
    NewlyInForce,
    InForce,
}

#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct VoterList {
    state: ListAgreement,
    /// The nodes that have shown our list.
    showing: NodeSet,
}

impl VoterList {
    pub(super) fn new(config: &Config) -> VoterList {
        let in_force = config.in_force || !config.rule.needs_list_in_force();
        let state = if in_force { ListAgreement::InForce } else { ListAgreement::Pending };
        VoterList { state, showing: NodeSet::EMPTY }
    }
}

impl VoteTable {
    pub(crate) fn is_list_in_force(&self) -> bool {
        self.list.state != ListAgreement::Pending
    }

    /// Whether the node has echoed our claim without objecting. This replaces the vote of a node
    /// that lacks the group or has other voters.
    pub(super) fn consents(&self, cx: &GroupContext<'_>, group: GroupId, node: NodeId) -> bool {
        let peer = cx.peers.get(node);
        let lists = cx.peers.lists(group, node);
        let votes = lists && peer.body().voters == cx.config.voters_digest;
        let claim = cx.groups.get(group).claim().and_then(|claim| claim.number);
        let heard = claim.is_some_and(|number| peer.echoed() >= number);
        let part = peer.group(group);
        // Whether the peer holds back its own claim until ours ends.
        let waits = cx.config.rule.counts_majority()
            && (!cx.peers.counts_majority_there(node) || cx.config.me.index() < node.index());
        let free = part.phase == Phase::Stopped && (part.claim.is_none() || waits);
        let there = cx.peers.is_alive(node);
        !votes && heard && there && (!lists || free && !self.votes_for_another(cx, group, node))
    }

    /// Whether a node with other voters uses `majority`, and has voted for a third node.
    pub(crate) fn votes_for_another(
        &self,
        cx: &GroupContext<'_>,
        group: GroupId,
        node: NodeId,
    ) -> bool {
        let grant = cx.peers.get(node).body().grant(group);
        let another =
            grant.is_some_and(|(_, incarnation, _)| incarnation != cx.local.incarnation());
        another && cx.peers.counts_majority_there(node) && cx.peers.has_other_voters(node)
    }

    /// Whether `node` gets no vote, because a peer with other voters claims or runs the group. An
    /// existing vote is renewed until that peer runs it.
    pub(super) fn is_taken_by_others(
        &self,
        cx: &GroupContext<'_>,
        group: GroupId,
        node: NodeId,
    ) -> bool {
        let binding = self.binding(group, cx.now);
        let known = binding.is_some_and(|grant| {
            grant.node == node && Some(grant.incarnation) == cx.peers.get(node).incarnation()
        });
        let has = |other: NodeId| {
            if other == node || !cx.peers.has_other_majority(other) {
                return false;
            }
            let part = cx.peers.get(other).group(group);
            let up = matches!(part.phase, Phase::Starting | Phase::Running);
            let wants = part.claim.is_some() || part.phase != Phase::Stopped;
            if known { up } else { wants }
        };
        cx.config.others().any(has)
    }

    /// Notes whether the node's newest frame shows our list.
    pub(crate) fn check_list(&mut self, cx: &GroupContext<'_>, node: NodeId, fx: &mut Effects) {
        if !self.is_list_in_force() && cx.peers.get(node).body().voters == cx.config.voters_digest {
            self.accepts_list(cx, node, fx);
        }
    }

    /// Records that a node has our voter list, or that an administrator has confirmed it dead.
    pub(crate) fn accepts_list(&mut self, cx: &GroupContext<'_>, node: NodeId, fx: &mut Effects) {
        self.list.showing = self.list.showing.with(node);
        if cx.config.others().all(|node| self.list.showing.contains(node)) {
            self.list.state = ListAgreement::NewlyInForce;
            fx.emit(Event::InForce);
        }
    }

    pub(crate) fn poll_list(&mut self) -> Option<Output> {
        if self.list.state != ListAgreement::NewlyInForce {
            return None;
        }
        self.list.state = ListAgreement::InForce;
        Some(Output::InForce)
    }
}
