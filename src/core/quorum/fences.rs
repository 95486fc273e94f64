//! The cases in which the quorum rule needs a fence, and which of two nodes fences first.
use crate::config::{Rule, StopFailure};
use crate::groups::context::GroupContext;
use crate::id::{GroupId, NodeId};
use crate::io::{Phase, Refusal, Reply};
use crate::mutation::{Mutation, on};
use crate::quorum::VoteTable;
use crate::time::Duration;

impl VoteTable {
    /// Whether `node` must be fenced. `is_able`: nothing on this node forbids a group's start.
    pub(crate) fn must_fence(
        &self,
        cx: &GroupContext<'_>,
        node: NodeId,
        is_able: impl Fn(GroupId) -> bool,
    ) -> bool {
        if cx.local.is_shutting_down() || cx.peers.is_proven_off(node) {
            return false;
        }
        match cx.config.rule {
            Rule::AssumeDead => false,
            Rule::Fencing => blocks_takeover(cx, node, is_able),
            Rule::Majority => self.needs_power_cycle(cx, node),
        }
    }

    /// Under `majority`: whether this node, which must have a lease, fences a silent one. Either a
    /// group cannot start without that, or no voter hears the node.
    fn needs_power_cycle(&self, cx: &GroupContext<'_>, node: NodeId) -> bool {
        let gone = cx.peers.counts_as_gone(node) && !cx.peers.get(node).has_left();
        if !cx.config.switched.contains(node) || !gone || cx.peers.is_booting(node) {
            return false;
        }
        let alive = |voter: &NodeId| cx.peers.is_alive(*voter);
        if cx.config.voters().filter(alive).count() < cx.config.others_needed() {
            return false;
        }
        let leased = |id: GroupId| self.keeps(cx, id);
        let waits = |id: GroupId| {
            let state = cx.groups.get(id);
            state.phase() == Phase::Stopped && cx.config.off_first.contains(id) && leased(id)
        };
        cx.config.group_ids().any(waits)
            || cx.config.group_ids().any(leased) && !cx.peers.is_heard_by_others(node)
    }

    /// How long this node waits before it fences `node`, so that the two do not switch each other
    /// off. `None`: it goes first.
    pub(crate) fn fence_delay(&self, cx: &GroupContext<'_>, node: NodeId) -> Option<Duration> {
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => {
                (!self.owns_first_group(cx, node)).then_some(cx.config.fence_delay)
            }
            Rule::Majority => {
                // A node that no voter hears has no lease, and fences nobody.
                let is_first = cx.config.me < node || !cx.peers.is_heard_by_others(node);
                // Wait for as long as the peer's fence attempt could take to fail.
                (!is_first).then_some(cx.config.fence_retry)
            }
        }
    }

    /// Whether this node owns the first group that either of the two owns. Without any, the first
    /// node in the list counts as the owner.
    fn owns_first_group(&self, cx: &GroupContext<'_>, node: NodeId) -> bool {
        for id in cx.config.group_ids() {
            let group = cx.groups.get(id);
            if group.claim().is_some() && group.phase() != Phase::Stopped {
                return true;
            }
            let part = cx.peers.get(node).group(id);
            let owned = part.claim.is_some() && part.phase != Phase::Stopped;
            if owned || self.binding(id, cx.now).is_some_and(|grant| grant.node == node) {
                return false;
            }
        }
        cx.config.me < node
    }

    /// Whether a start must wait for the fence of a node that may still run the group.
    pub(crate) fn waits_for_power(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let runs = |node: NodeId| {
            let peer = cx.peers.get(node);
            // Require a recent report: a peer stays alive during our stall, but its report grows
            // old.
            let is_stopped = cx.peers.is_alive(node)
                && cx.now.since(peer.heard_at()) < cx.peers.dead(node)
                && peer.group(id).phase == Phase::Stopped;
            !is_stopped && !peer.has_left() && !cx.peers.was_off(node)
        };
        let mut nodes = cx.config.prefer(id).iter().filter(|node| **node != cx.config.me);
        !on(Mutation::StartsBesideWhatHangs)
            && cx.config.off_first.contains(id)
            && nodes.any(|node| cx.config.switched.contains(*node) && runs(*node))
    }

    /// Checks whether `latido confirm-dead` is acceptable.
    pub(crate) fn may_confirm_dead(&self, cx: &GroupContext<'_>, node: NodeId) -> Reply {
        if !cx.config.rule.accepts_confirm_dead() && self.is_list_in_force() {
            return Err(Refusal::WordDoesNotCount);
        }
        if cx.peers.is_sending_within(node, cx.config.dead)
            || cx.peers.has_candidate(node, cx.config.dead)
        {
            return Err(Refusal::NodeIsThere(node));
        }
        Ok(())
    }
}

/// Under `fencing`: whether a node is silent or deaf, or cannot stop a group.
fn blocks_takeover(cx: &GroupContext<'_>, node: NodeId, is_able: impl Fn(GroupId) -> bool) -> bool {
    // Do not fence a node with a duplicate name (the ignored machine may be the owner), or one that
    // is booting (it runs nothing).
    if cx.peers.is_disputed(node) || cx.peers.is_booting(node) {
        return false;
    }
    if !cx.peers.is_alive(node) {
        // A second fence gains nothing if every group that can run here already does.
        let is_settled = |id| cx.groups.get(id).is_up() || !is_able(id);
        let is_harmless =
            cx.peers.is_deaf_since_boot(node) && cx.config.group_ids().all(is_settled);
        return cx.peers.is_unresponsive(node) && !is_harmless;
    }
    let is_blocked = |id| cx.peers.get(node).group(id).phase == Phase::Blocked;
    cx.config.stop_failure == StopFailure::Fence && cx.config.group_ids().any(is_blocked)
}
