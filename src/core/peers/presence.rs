//! The predicates for a peer's liveness.
//!
//! | method | meaning | basis for |
//! |---|---|---|
//! | `is_alive` | it has echoed our frames within `dead` | counting on its vote |
//! | `is_prompt` | the same within `warn` | planned moves to it |
//! | `is_sending` | its frames are current, but it may not hear us | reading its frames |
//! | `is_present` | it is sending, and was not off since | believing that it runs a group |
//! | `is_unresponsive` | it is not alive, and we have listened for long enough | fencing it |
//! | `is_proven_off` | a fence, a goodbye or the operator says so | voiding its votes |
//! | `counts_as_gone` | proven off, or silent if the rule allows that | claiming its groups |
use crate::config::{Config, Rule};
use crate::fencing::FenceTable;
use crate::id::{GroupId, LinkId, LinkSet, NodeId};
use crate::io::{LinkState, NodeState, NodeStatus, PeerLink};
use crate::limits::LINKS_MAX;
use crate::local::LocalNode;
use crate::mutation::{Mutation, on};
use crate::peers::peer::Peer;
use crate::peers::{PeerContext, PeerTable};
use crate::time::{Duration, Instant};

/// How long a duplicate name is shown after it was last seen.
const SHOWN: Duration = Duration::from_millis(10_000);

/// A read-only view of the peers at one moment.
#[derive(Clone, Copy)]
pub(crate) struct PeerPresence<'a> {
    pub(super) config: &'a Config,
    pub(super) now: Instant,
    local: &'a LocalNode,
    fences: &'a FenceTable,
    pub(super) table: &'a PeerTable,
}

impl PeerTable {
    pub(crate) fn presence<'a>(&'a self, cx: &PeerContext<'a>) -> PeerPresence<'a> {
        let PeerContext { config, now, local, fences } = *cx;
        PeerPresence { config, now, local, fences, table: self }
    }
}

impl<'a> PeerPresence<'a> {
    /// What the node has last sent, however long ago.
    pub(crate) fn get(&self, node: NodeId) -> &'a Peer {
        &self.table.peers[node.index()]
    }

    pub(crate) fn is_alive(&self, node: NodeId) -> bool {
        self.get(node).alive(self.now, self.dead(node))
    }

    /// How many of the links on which the node was last heard are still up at this end.
    pub(crate) fn last_links_still_up(&self, node: NodeId) -> usize {
        let (peer, dead) = (self.get(node), self.dead(node));
        let carried = |link: &LinkId| {
            peer.paths[link.index()].heard.is_some_and(|at| peer.heard_at().since(at) < dead)
        };
        self.table.links_up().iter().filter(carried).count()
    }

    /// The links on which the node was heard within `dead`.
    pub(crate) fn heard_on(&self, node: NodeId) -> LinkSet {
        self.get(node).heard_on(self.now, self.dead(node))
    }

    pub(crate) fn is_prompt(&self, node: NodeId) -> bool {
        self.get(node).alive(self.now, self.warn(node))
    }

    pub(crate) fn is_sending(&self, node: NodeId) -> bool {
        self.is_sending_within(node, self.dead(node))
    }

    pub(crate) fn is_sending_within(&self, node: NodeId, span: Duration) -> bool {
        self.get(node).is_sending(self.now, span)
    }

    /// Whether an unproven incarnation of the node was heard within `span`.
    pub(crate) fn has_candidate(&self, node: NodeId, span: Duration) -> bool {
        self.get(node).is_candidate(self.now, span)
    }

    /// Whether the node is sending and was not off since. This node itself is always present.
    pub(crate) fn is_present(&self, node: NodeId) -> bool {
        node == self.config.me || self.is_sending(node) && !self.was_off(node)
    }

    pub(crate) fn is_unresponsive(&self, node: NodeId) -> bool {
        let settled = self.local.is_ready() && self.now >= self.local.silence_counts_from();
        settled && !self.is_alive(node)
    }

    pub(crate) fn is_proven_off(&self, node: NodeId) -> bool {
        self.fences.proof(node).is_some()
            || on(Mutation::SilenceIsProof) && self.is_unresponsive(node)
    }

    /// Whether the node was off, and still has time to come up.
    pub(crate) fn is_booting(&self, node: NodeId) -> bool {
        self.fences.spared_until(node, self.now).is_some()
    }

    /// Whether the node was off and sends again, but has not shown that it hears us.
    pub(crate) fn is_deaf_since_boot(&self, node: NodeId) -> bool {
        self.fences.has_rebooted(node) && self.has_candidate(node, self.dead(node))
    }

    /// Whether the node has been off since its last accepted frame, which is therefore outdated.
    pub(crate) fn was_off(&self, node: NodeId) -> bool {
        self.is_proven_off(node) || self.is_booting(node)
    }

    pub(crate) fn counts_as_gone(&self, node: NodeId) -> bool {
        match self.config.rule {
            Rule::Fencing => self.is_proven_off(node),
            // Under `majority`, a node that counts as gone may still hold our vote.
            Rule::AssumeDead | Rule::Majority => {
                self.is_proven_off(node) || self.has_gone_silent(node)
            }
        }
    }

    /// Whether the node has said goodbye, or has been silent for `dead` while we listened.
    fn has_gone_silent(&self, node: NodeId) -> bool {
        if self.is_disputed(node) {
            return false;
        }
        let peer = self.get(node);
        let waiting = !self.local.is_ready() || self.now < self.local.silence_counts_from();
        let state = peer.state(self.now, self.warn(node), self.dead(node), waiting);
        match state {
            NodeState::Left => true,
            NodeState::Dead => !waiting,
            NodeState::Unknown | NodeState::Seen | NodeState::Alive | NodeState::Late => false,
        }
    }

    /// Whether the node is late or dead or has hung up, without a proof that it is off.
    pub(crate) fn is_suspected(&self, node: NodeId) -> bool {
        let waiting = !self.local.is_ready()
            && self.now + self.config.ask_window() < self.local.ready_at(self.config);
        let peer = self.get(node);
        if peer.unanswered.is_some() && !peer.has_left() {
            return !self.is_proven_off(node);
        }
        match peer.state(self.now, self.warn(node), self.dead(node), waiting) {
            NodeState::Late | NodeState::Dead => !self.is_proven_off(node),
            NodeState::Unknown | NodeState::Seen | NodeState::Alive | NodeState::Left => false,
        }
    }

    /// Whether the node's silence must not cause a fence or a takeover, because two machines have
    /// one name.
    pub(crate) fn is_disputed(&self, node: NodeId) -> bool {
        let peer = self.get(node);
        self.config.rule.acts_on_silence() && peer.is_disputed(self.now, self.dead(node))
    }

    /// Whether two machines were recently heard under the node's name.
    pub(super) fn has_twin(&self, node: NodeId) -> bool {
        self.get(node).has_twin(self.now, SHOWN.max(self.dead(node)))
    }

    /// Whether a peer ignores this node in favour of another machine of its name, which is gone.
    pub(crate) fn is_shut_out(&self) -> bool {
        self.config.voters().any(|node| self.get(node).misses_us(self.now, self.dead(node)))
    }

    /// Whether `voter` has reported that it hears `node`, within `dead`.
    pub(crate) fn is_heard_by(&self, node: NodeId, voter: NodeId) -> bool {
        self.get(voter).hears(node, self.now, self.dead(node))
    }

    /// Whether a living voter hears `node`, or has started too recently to know.
    pub(crate) fn is_heard_by_others(&self, node: NodeId) -> bool {
        let (now, dead) = (self.now, self.dead(node));
        let hears = |voter: NodeId| {
            let peer = self.get(voter);
            let new = peer.renewed_at().is_some_and(|at| now.since(at) <= dead.times(2));
            let blind = |id: GroupId| peer.group(id).flags.blind();
            peer.hears(node, now, dead) || new || self.config.group_ids().any(blind)
        };
        let alive = |voter: &NodeId| self.is_alive(*voter);
        self.config.voters().filter(alive).any(hears)
    }

    /// Under `majority`: whether `node` reports that it hears enough voters.
    pub(crate) fn has_majority(&self, node: NodeId) -> bool {
        let peer = self.get(node);
        let hears =
            |other: &NodeId| *other != node && peer.hears(*other, self.now, self.dead(*other));
        !self.config.rule.counts_majority()
            || self.config.members().iter().filter(hears).count() >= self.config.others_needed()
    }

    /// Whether this engine has had two-way contact with another node.
    pub(crate) fn has_heard(&self) -> bool {
        self.config.others().any(|node| self.get(node).incarnation().is_some())
    }

    /// Whether any engine since boot has had two-way contact with another node.
    pub(crate) fn has_met(&self) -> bool {
        self.local.predecessor_had_contact() || self.has_heard()
    }

    /// Whether the wait at start-up may end: its time is over, or every node is accounted for.
    pub(crate) fn may_end_startup_wait(&self) -> bool {
        self.now >= self.local.ready_at(self.config)
            || self.config.others().all(|node| self.is_alive(node) || self.is_proven_off(node))
    }

    /// The time since the node's last fresh frame, or else since it was heard at all.
    pub(crate) fn silence(&self, node: NodeId) -> Duration {
        let peer = self.get(node);
        let heard = peer.unproven.heard_at().unwrap_or(self.local.started());
        peer.silence(self.now).unwrap_or(self.now.since(heard))
    }

    /// The times at which the node's state may change if nothing more is heard.
    pub(crate) fn silence_deadlines(&self, node: NodeId) -> [Option<Instant>; 6] {
        self.get(node).deadlines(self.warn(node), self.dead(node))
    }

    pub(crate) fn node_status(&self, node: NodeId) -> NodeStatus {
        let peer = self.get(node);
        let mut links = [PeerLink::default(); LINKS_MAX];
        for link in self.config.links().iter() {
            let state = self.link_state(node, link);
            let rtt = peer.rtt(link).filter(|_| state == LinkState::Up);
            links[link.index()] =
                PeerLink { state, fresh: self.is_link_unsettled(node, link), rtt };
        }
        NodeStatus {
            state: peer.reported_state(),
            silence: self.silence(node),
            standby: peer.body().flags.standby(),
            differs: self.disagrees(node),
            other_voters: self.has_other_voters(node),
            besides: self.unknown_groups(node),
            references: peer.body().references,
            proof: self.fences.proof(node),
            fencing: self.fences.is_fencing(node),
            lied: self.fences.is_distrusted(node),
            elsewhere: peer.hears_namesake(self.now, self.dead(node)),
            twins: self.has_twin(node),
            deaf: peer.reported_deaf,
            unsealed: self.table.foreign.unsealed(node),
            seen: self.fences.was_seen(node),
            key: peer.key(),
            board: peer.board,
            links,
        }
    }
}
