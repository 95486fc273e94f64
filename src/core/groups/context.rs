//! The groups as they run on all nodes: the read-only context of the parts above `groups`.
use crate::config::Config;
use crate::groups::GroupTable;
use crate::id::{GroupId, NodeId, Term};
use crate::io::{Held, Phase};
use crate::local::LocalNode;
use crate::peers::presence::PeerPresence;
use crate::time::{Duration, Instant};

/// The configuration, the time, this node, its peers and its groups.
#[derive(Clone, Copy)]
pub(crate) struct GroupContext<'a> {
    pub(crate) config: &'a Config,
    pub(crate) now: Instant,
    pub(crate) local: &'a LocalNode,
    pub(crate) peers: PeerPresence<'a>,
    pub(crate) groups: &'a GroupTable,
}

/// Borrows a [`GroupContext`] from the fields of `$parts`.
macro_rules! group_context {
    ($parts:ident) => {
        $crate::groups::context::GroupContext {
            config: &$parts.config,
            now: $parts.now,
            local: &$parts.local,
            peers: $parts.peers.presence(&$crate::peers::peer_context!($parts)),
            groups: &$parts.groups,
        }
    };
}
pub(crate) use group_context;

impl GroupContext<'_> {
    /// The group's owner. Of several that are present, the one with the highest term.
    pub(crate) fn owner(&self, id: GroupId) -> Option<NodeId> {
        let group = self.groups.get(id);
        let own = group.claim().filter(|_| group.phase() != Phase::Stopped);
        let others = self.config.others().filter_map(|node| Some((self.owns(id, node)?.0, node)));
        others.chain(own.map(|claim| (claim.term, self.config.me))).max().map(|(_, node)| node)
    }

    /// The term with which a present peer owns the group, and whether it is up there rather than
    /// stopping.
    pub(crate) fn owns(&self, id: GroupId, node: NodeId) -> Option<(Term, bool)> {
        let peer = self.peers.get(node);
        let part = peer.group(id);
        let up = match part.phase {
            Phase::Starting | Phase::Running => true,
            Phase::Stopping | Phase::Blocked => false,
            Phase::Unknown | Phase::Stopped => return None,
        };
        let there = self.peers.is_present(node);
        (there && part.claim.is_some()).then_some((part.term, up))
    }

    /// A second owner with its term, and whether the group is up there. Never under `majority`.
    pub(crate) fn rival(&self, id: GroupId) -> Option<(Term, NodeId, bool)> {
        if self.config.rule.counts_majority() {
            // Of two apparent owners, one has an expired lease; the votes decide which.
            return None;
        }
        let owner = |node| self.owns(id, node).map(|(term, up)| (term, node, up));
        self.config.others().filter_map(owner).max()
    }

    /// Under `majority`: an owner with a later term. It proves that our lease is over, even if our
    /// clock was stopped and disagrees.
    pub(crate) fn later_owner(&self, id: GroupId) -> Option<NodeId> {
        let ours = self.groups.get(id).claim()?.term;
        let later = |node| self.owns(id, node).is_some_and(|(term, up)| up && term > ours);
        self.config.others().find(|node| self.config.rule.counts_majority() && later(*node))
    }

    /// Whether a present peer reports that the group is not stopped. That forbids a start,
    /// regardless of leases and votes.
    pub(crate) fn is_still_elsewhere(&self, id: GroupId) -> bool {
        self.config.others().any(|node| self.has_group(id, node) && self.peers.is_present(node))
    }

    /// Whether the last frame of another node said that it had failed to stop the group.
    pub(crate) fn was_blocked_on_peer(&self, id: GroupId) -> bool {
        self.config.others().any(|node| self.peers.get(node).group(id).phase == Phase::Blocked)
    }

    /// Whether every other node that may own the group is alive, and neither runs nor claims it.
    pub(crate) fn is_free_elsewhere(&self, id: GroupId) -> bool {
        let others = self.config.prefer(id).iter().filter(|node| **node != self.config.me);
        others.copied().all(|node| {
            let peer = self.peers.get(node);
            let part = peer.group(id);
            let free = part.claim.is_none() && part.phase == Phase::Stopped;
            free && self.peers.is_alive(node)
        })
    }

    /// Whether this node, or a peer that is not gone, claims the group.
    pub(crate) fn is_claimed(&self, id: GroupId) -> bool {
        let claims = |node| {
            self.peers.get(node).group(id).claim.is_some() && !self.peers.counts_as_gone(node)
        };
        self.groups.get(id).claim().is_some() || self.config.others().any(claims)
    }

    pub(crate) fn is_blocked_elsewhere(&self, id: GroupId) -> bool {
        self.config.others().any(|node| {
            let peer = self.peers.get(node);
            let blocked = peer.group(id).phase == Phase::Blocked;
            blocked && self.peers.is_sending(node)
        })
    }

    /// How long this node and the competing owner `rival` have each owned the group.
    pub(crate) fn held(&self, id: GroupId, rival: NodeId) -> Held {
        let claim = self.groups.get(id).claim();
        let theirs = self.peers.get(rival).group(id).claim;
        Held {
            ours: claim.map(|claim| self.now.since(claim.since)).unwrap_or_default(),
            theirs: theirs.map(|claim| Duration::from_micros(claim.behind)).unwrap_or_default(),
        }
    }

    pub(crate) fn phase_at(&self, id: GroupId, node: NodeId) -> Phase {
        match node == self.config.me {
            true => self.groups.get(id).phase(),
            false => self.peers.get(node).group(id).phase,
        }
    }

    /// Whether the group is starting or running on `node`, and that node is present.
    pub(crate) fn is_running_at(&self, id: GroupId, node: NodeId) -> bool {
        matches!(self.phase_at(id, node), Phase::Starting | Phase::Running)
            && self.peers.is_present(node)
    }

    /// Whether any resource of the group may be running on `node`, by its last report.
    pub(crate) fn has_group(&self, id: GroupId, node: NodeId) -> bool {
        !matches!(self.phase_at(id, node), Phase::Unknown | Phase::Stopped)
    }

    /// The node that prevents a start here, because it may have a resource under another group
    /// name.
    pub(crate) fn waits_for(&self, group: GroupId) -> Option<NodeId> {
        let idle = self.groups.get(group).phase() == Phase::Stopped;
        self.config.others().find(|node| idle && self.peers.may_hold_resource(group, *node))
    }

    /// How long this node waits for each higher-ranked node to claim a group.
    pub(crate) fn claim_turn(&self) -> Duration {
        self.peers.longest_dead() + self.config.interval.times(2)
    }
}
