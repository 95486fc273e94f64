//! The last reported state of the other nodes: only changes are reported.
use super::cluster::Cluster;
use super::id::{NodeId, NodeSet};
use super::io::{Event, NodeState};
use super::limits::{LINKS_MAX, VOTERS_MAX};
use super::links::PathTold;
use super::time::Duration;

/// What was told last.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Told {
    /// Of each path to each node.
    pub(super) links: [[PathTold; LINKS_MAX]; VOTERS_MAX],
    /// Nodes whose configuration differs from ours.
    pub(super) differs: NodeSet,
    /// Nodes with a dispute about a name.
    pub(super) disputed: NodeSet,
}

impl Cluster {
    /// Tells what has changed of the other nodes.
    pub(super) fn watch_peers(&mut self) {
        let now = self.now;
        // Who was never heard may still be starting, whatever this node is ready for.
        let waiting = now < self.ready_at();
        for node in self.config.voters() {
            let (warn, dead) = (self.warn(node), self.dead(node));
            let peer = &self.peers[node.index()];
            let state = peer.state(now, warn, dead, waiting);
            let state = self.as_told(node, state);
            let told = core::mem::replace(&mut self.peers[node.index()].told, state);
            if told != state {
                // A successor is to know whom this node has met, and who was stopped on purpose.
                self.saving.dirty |= matches!(state, NodeState::Alive | NodeState::Left);
                let silence = self.silence(node);
                self.tell_node(node, told, state, silence);
            }
            self.watch_links(node);
            let differs = self.disagrees(node);
            if self.told.differs.contains(node) != differs {
                self.told.differs.set(node, differs);
                self.events.push(if differs {
                    Event::ConfigurationDiffers(node)
                } else {
                    Event::ConfigurationAgrees(node)
                });
            }
        }
    }

    fn tell_node(&mut self, node: NodeId, told: NodeState, state: NodeState, silence: Duration) {
        let was_alive = matches!(told, NodeState::Alive | NodeState::Late);
        if told == NodeState::Dead {
            // While we could not hear it, it may have owned what we own, and misled our clients.
            self.announce_all();
        }
        let event = match state {
            NodeState::Alive if was_alive => return,
            NodeState::Alive => Event::NodeAlive(node),
            NodeState::Late => Event::NodeLate(node, silence),
            NodeState::Seen if was_alive => Event::NodeDeaf(node),
            NodeState::Seen => Event::NodeSeen(node),
            NodeState::Dead => Event::NodeDead(node, silence),
            NodeState::Left => Event::NodeLeft(node),
            NodeState::Unknown => return,
        };
        self.events.push(event);
    }
}
