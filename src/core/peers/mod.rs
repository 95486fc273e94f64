//! The failure detector. It decides which frames count, and whether each peer and link is up.
//!
//! [`PeerTable`] takes frames and link changes. Other parts read it through [`PeerPresence`].
mod configs;
mod foreign_frames;
mod hangup;
mod links;
mod one_way;
mod peer;
pub(crate) mod presence;
pub(crate) mod receive;
pub(crate) mod reception;

use crate::config::Config;
use crate::effects::Effects;
use crate::effects::watched::Urgent;
use crate::fencing::FenceTable;
use crate::id::{LinkSet, NodeId, NodeSet};
use crate::io::{Event, NodeState};
use crate::limits::{LINKS_MAX, VOTERS_MAX};
use crate::local::LocalNode;
use crate::peers::configs::PeerConfigs;
use crate::peers::foreign_frames::ForeignFrames;
use crate::peers::hangup::HungUp;
use crate::peers::links::ReportedLink;
use crate::peers::peer::Peer;
use crate::peers::reception::Reception;
use crate::time::{Duration, Instant};
use crate::wire::{Body, Heard};
use core::hash::{Hash, Hasher};
use heapless::Vec;

/// What this part reads.
#[derive(Clone, Copy)]
pub(crate) struct PeerContext<'a> {
    pub(crate) config: &'a Config,
    pub(crate) now: Instant,
    pub(crate) local: &'a LocalNode,
    pub(crate) fences: &'a FenceTable,
}

/// Borrows a [`PeerContext`] from the fields of `$parts`.
macro_rules! peer_context {
    ($parts:ident) => {
        $crate::peers::PeerContext {
            config: &$parts.config,
            now: $parts.now,
            local: &$parts.local,
            fences: &$parts.fences,
        }
    };
}
pub(crate) use peer_context;

/// Everything that is known about the other voters and the links to them.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct PeerTable {
    peers: [Peer; VOTERS_MAX],
    configs: PeerConfigs,
    foreign: ForeignFrames,
    links_up: Urgent<LinkSet>,
    hung_up: HungUp,
    reported: LastReported,
    /// The measurements of the last frame.
    #[cfg_attr(feature = "_record", serde(skip))]
    reception: Option<Reception>,
}

/// The last reported states. Only changes cause events.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct LastReported {
    /// By node and link.
    links: [[ReportedLink; LINKS_MAX]; VOTERS_MAX],
    /// Nodes whose configuration differs from ours.
    differs: NodeSet,
    /// Nodes that are involved in a duplicate name.
    disputed: NodeSet,
}

impl PeerTable {
    /// Reports changes of the peers' states. Returns whether a peer that counted as dead is back.
    pub(crate) fn watch_peers(&mut self, cx: &PeerContext<'_>, fx: &mut Effects) -> bool {
        let (now, mut is_back) = (cx.now, false);
        // A peer that was never heard may still be starting, even if this node is ready.
        let waiting = now < cx.local.ready_at(cx.config);
        for node in cx.config.voters() {
            let (warn, dead) = (self.presence(cx).warn(node), self.presence(cx).dead(node));
            let peer = &self.peers[node.index()];
            let state = peer.state(now, warn, dead, waiting);
            // A peer that was stopped on purpose before this engine started is not dead.
            let had_left =
                peer.incarnation().is_none() && cx.local.left_before_start().contains(node);
            let state = if state == NodeState::Dead && had_left { NodeState::Left } else { state };
            let before = self.peers[node.index()].note_reported(state);
            if before != state {
                // The memory records whether a peer was met, and which ones have left.
                fx.save_if(matches!(state, NodeState::Alive | NodeState::Left));
                let silence = self.presence(cx).silence(node);
                is_back |= before == NodeState::Dead;
                report_state(node, before, state, silence, fx);
            }
            self.watch_links(cx, node, fx);
            let differs = self.presence(cx).disagrees(node);
            if self.reported.differs.contains(node) != differs {
                self.reported.differs.set(node, differs);
                fx.emit(if differs {
                    Event::ConfigurationDiffers(node)
                } else {
                    Event::ConfigurationAgrees(node)
                });
            }
        }
        is_back
    }

    /// Reports names that two machines use.
    pub(crate) fn watch_names(&mut self, cx: &PeerContext<'_>, fx: &mut Effects) {
        for node in cx.config.voters() {
            let span = cx.config.interval.times(3);
            let namesake = self.peers[node.index()].has_long_heard_namesake(
                cx.now,
                self.presence(cx).dead(node),
                span,
            );
            let twin = self.presence(cx).has_twin(node);
            let is_new = !self.reported.disputed.contains(node);
            self.reported.disputed.set(node, namesake || twin);
            if is_new && namesake {
                fx.emit(Event::Namesake(cx.config.me));
            }
            if is_new && twin {
                fx.emit(Event::Twins(node));
            }
        }
    }

    /// This process was stalled for `pause`, which does not count as silence of the peers.
    pub(crate) fn discount_stall(&mut self, pause: Duration, now: Instant) {
        for peer in &mut self.peers {
            peer.discount_stall(pause, now);
            peer.extend_answer_time(pause);
        }
    }

    /// The node's heartbeat wire has changed its level.
    pub(crate) fn note_wire_beat(&mut self, node: NodeId, now: Instant) {
        self.peers[node.index()].note_wire_beat(now);
    }

    pub(crate) fn received(&mut self) -> Option<Reception> {
        self.reception.take()
    }

    /// Adds the echo of each voter to `body`.
    pub(crate) fn write_echoes(&mut self, cx: &PeerContext<'_>, body: &mut Body) {
        // Proven incarnations come first: `GrantPart::Heard` refers to a node's first entry.
        let mut unproven = Vec::<Heard, VOTERS_MAX>::new();
        for node in cx.config.voters() {
            let dead = self.presence(cx).dead(node);
            let [proven, candidate] = self.peers[node.index()].heard(node, cx.now, dead);
            // Cannot fail: there is room for two entries per voter.
            proven.map(|heard| body.heard.push(heard));
            candidate.map(|heard| unproven.push(heard));
        }
        for heard in unproven {
            let _ = body.heard.push(heard);
        }
    }

    pub(crate) fn identify(&self, config: &Config, hasher: &mut impl Hasher) {
        let PeerTable { peers, configs, links_up, hung_up, foreign: _, reported: _, reception: _ } =
            self;
        (links_up, hung_up).hash(hasher);
        for node in config.voters() {
            peers[node.index()].identify(config.links(), hasher);
            // The rest of `configs` follows from the peers' frames.
            configs.theirs[node.index()].hash(hasher);
        }
    }
}

fn report_state(
    node: NodeId,
    before: NodeState,
    state: NodeState,
    silence: Duration,
    fx: &mut Effects,
) {
    let was_alive = matches!(before, NodeState::Alive | NodeState::Late);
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
    fx.emit(event);
}

/// Hashes a frame's body without its frame counter, which affects no decision.
pub fn identify_body(body: &Body, hasher: &mut impl Hasher) {
    let Body {
        count: _,
        flags,
        digest,
        voters,
        predecessor,
        references,
        longest,
        witnesses,
        heard,
        groups,
        grants,
    } = body;
    (flags, digest, voters, predecessor, references, longest, witnesses.as_slice()).hash(hasher);
    (heard.as_slice(), groups.as_slice(), grants.as_slice()).hash(hasher);
}

#[cfg(test)]
mod tests;
