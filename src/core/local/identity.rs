//! Two machines of one name: how that is reported, and the way back for the one that was shut out.
//!
//! A new incarnation replaces a known one, and that one is never heard again: so two machines of
//! one name are one node to everybody else, the one that was started last. Neither a fence nor a
//! takeover may follow from that: whoever takes another machine for us is there, and a machine that
//! nobody listens to any more is no silent one. When the other one has gone, the one that was
//! shut out draws a new incarnation, or nobody would ever listen to it again.
use super::cluster::Cluster;
use super::id::{Incarnation, NodeId};
use super::io::{Event, Output};
use super::time::{Duration, Instant};

/// A node that was shut out draws a new incarnation at the earliest so long after its start, so
/// that nothing can make it start again and again.
const RENEWED_AFTER: Duration = Duration::from_millis(10_000);
/// That two machines have one name is shown for so long after it was last seen.
const SHOWN: Duration = Duration::from_millis(10_000);

/// Who this node is to the others, and whether another machine is it, too.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct OwnName {
    /// The number of this start.
    pub(super) incarnation: Incarnation,
    /// That of the start before, whose memory this one has.
    pub(super) predecessor: Option<Incarnation>,
    /// A frame of ours was heard that we have not sent: this machine was copied while it ran.
    pub(super) cloned: bool,
    restart_told: bool,
    /// Another machine had our name and is gone: a new incarnation is drawn then.
    renew_at: Option<Instant>,
    renew_told: bool,
}

impl OwnName {
    /// Of a node without memory.
    pub(super) fn new(incarnation: Incarnation) -> OwnName {
        OwnName {
            incarnation,
            predecessor: None,
            cloned: false,
            restart_told: false,
            renew_at: None,
            renew_told: false,
        }
    }

    /// Whether this node is to start anew under another incarnation: told once.
    pub(super) fn news(&mut self, now: Instant) -> Option<Output> {
        if self.cloned && !self.restart_told {
            self.restart_told = true;
            return Some(Output::Restart);
        }
        if self.renew_at.is_some_and(|at| now >= at) && !self.renew_told {
            self.renew_told = true;
            return Some(Output::Renew);
        }
        None
    }
}

impl Cluster {
    /// Tells of names that two machines have, and notes when ours is free again.
    pub(super) fn watch_names(&mut self) {
        let now = self.now;
        for node in self.config.voters() {
            let dead = self.dead(node);
            let peer = &self.peers[node.index()];
            let span = self.config.interval.times(3);
            let namesake = peer.has_long_heard_namesake(now, dead, span);
            let twin = self.has_twin(node);
            let told = self.told.disputed.contains(node);
            self.told.disputed.set(node, namesake || twin);
            if told {
                continue;
            }
            if namesake {
                self.events.push(Event::Namesake(self.config.me));
            }
            if twin {
                self.events.push(Event::Twins(node));
            }
        }
        let misses = |node: NodeId| self.peers[node.index()].misses_us(now, self.dead(node));
        if !self.config.voters().any(misses) {
            self.own.renew_at = self.own.renew_at.filter(|_| self.own.renew_told);
        } else if self.own.renew_at.is_none() {
            // Not at the same moment as another one of the same name.
            let pause = self.back_off.one_to_two(self.config.dead);
            self.own.renew_at = Some((self.started + RENEWED_AFTER).max(now) + pause);
        }
    }

    /// Whether two machines were heard under the name of `node` lately.
    pub(super) fn has_twin(&self, node: NodeId) -> bool {
        self.peers[node.index()].has_twin(self.now, SHOWN.max(self.dead(node)))
    }

    /// Whether the silence of `node` says nothing, because two machines have one name. Under
    /// `majority` nothing follows from silence alone.
    pub(super) fn is_disputed(&self, node: NodeId) -> bool {
        let peer = &self.peers[node.index()];
        self.config.rule.acts_on_silence() && peer.is_disputed(self.now, self.dead(node))
    }
}
