//! The time that a node that has just started waits for the others before it claims anything.
//!
//! After a boot that is `initial_dead`: they may be booting, too. An engine that was started again
//! at once, after a crash or for a reload, does not wait so long: a node counts as dead when it is
//! silent for as long as the predecessor would have waited.
use super::cluster::Cluster;
use super::id::{Incarnation, NodeId, NodeSet};
use super::io::{Event, NodeState};
use super::memory::legacy;
use super::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// Opening all links takes so long at most, and the others can be heard only after that.
const OPENING: Duration = Duration::from_millis(200);

/// What an engine leaves to its successor about the other nodes.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct Legacy {
    /// After how much silence it would have taken a node for dead, in µs; zero: it was still
    /// waiting.
    patience: u64,
    /// Another node has been heard, and has heard this one, since the machine was started.
    met: bool,
}

/// What is written after the [`Legacy`], whose format is fixed.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(super) struct LegacyAddition {
    /// Since when the engines of this machine remember every vote, or know that it is forgotten.
    pub(super) whole: Option<Instant>,
    /// Who has said goodbye and was not heard since.
    pub(super) left: NodeSet,
}

/// What an engine knows of the time before it.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Patience {
    /// What the predecessor would have waited, if it ended just now; else zero.
    span: Duration,
    met: bool,
    /// Since when a link is open here.
    listening: Option<Instant>,
    /// Under `majority`: every vote that this machine has given since then is remembered, or known
    /// to be forgotten. So a group that is new in the file may be voted for at once.
    pub(super) whole: Option<Instant>,
    /// Who had said goodbye to a predecessor. This is only shown to people: it proves nothing now.
    pub(super) left: NodeSet,
    /// The last engine before us that the others may know, if the one just before us heard nobody.
    pub(super) known_predecessor: Option<Incarnation>,
    /// Counts the frames while there is one.
    turn: u8,
}

impl Patience {
    /// Of a node that starts at `now` without a memory.
    pub(super) fn new(now: Instant) -> Patience {
        Patience { whole: Some(now), ..Patience::default() }
    }

    /// What still matters of it; a node that is `ready` waits no longer.
    pub(super) fn left(self, ready: bool) -> Patience {
        let Patience { met, known_predecessor, turn, .. } = self;
        if ready { Patience { met, known_predecessor, turn, ..Patience::default() } } else { self }
    }
}

impl Cluster {
    /// The predecessor that left this memory ended just now. To be called before the first input.
    pub fn goes_on(&mut self, memory: &[u8]) {
        self.patience.span = Duration::from_micros(legacy(memory).0.patience);
    }

    /// Takes over what holds however long ago the predecessor ended.
    pub(super) fn inherit(&mut self, memory: &[u8]) {
        self.patience.met = legacy(memory).0.met;
    }

    /// What a successor is told.
    pub(super) fn legacy(&self) -> Legacy {
        let patience = if self.ready { self.longest_dead() } else { self.patience.span };
        Legacy { patience: patience.micros(), met: self.has_met() }
    }

    /// The rest of what a successor is told.
    pub(super) fn legacy_addition(&self) -> LegacyAddition {
        let left = |node: &NodeId| self.peers[node.index()].told == NodeState::Left;
        let left = self.config.voters().filter(left).fold(NodeSet::EMPTY, NodeSet::with);
        LegacyAddition { whole: self.patience.whole, left }
    }

    /// What is written after the [`LegacyAddition`]: the last engine that the others may know, as
    /// long as this one has heard nobody.
    pub(super) fn known_predecessor(&self) -> Option<Incarnation> {
        self.patience.known_predecessor.or(self.own.predecessor).filter(|_| !self.has_heard())
    }

    /// The engine that our next frame names as the one before this one. If that one ended before it
    /// had heard anybody, the others may not know it. Then frames name it and the last engine that
    /// the others may know in turn, until somebody answers.
    pub(super) fn predecessor_to_name(&mut self) -> Option<Incarnation> {
        if self.has_heard() {
            self.patience.known_predecessor = None;
        }
        let Some(known_predecessor) = self.patience.known_predecessor else {
            return self.own.predecessor;
        };
        self.patience.turn = self.patience.turn.wrapping_add(1);
        // Not every second frame: a slow link may carry none but those.
        let turn = self.patience.turn.count_ones() % 2 == 1;
        if turn { Some(known_predecessor) } else { self.own.predecessor }
    }

    /// What people are told of a node in this `state`: whoever was stopped on purpose before this
    /// engine began is not dead.
    pub(super) fn as_told(&self, node: NodeId, state: NodeState) -> NodeState {
        let unheard = self.peers[node.index()].incarnation.is_none();
        match state {
            NodeState::Dead if unheard && self.patience.left.contains(node) => NodeState::Left,
            state => state,
        }
    }

    /// Whether this engine and another node have understood each other.
    fn has_heard(&self) -> bool {
        self.config.others().any(|node| self.peers[node.index()].incarnation.is_some())
    }

    /// The same of any engine since the machine's start.
    pub(super) fn has_met(&self) -> bool {
        self.patience.met || self.has_heard()
    }

    /// A link is open.
    pub(super) fn listens(&mut self) {
        self.patience.listening.get_or_insert(self.now);
    }

    /// How long the groups of this engine may go on after the time for which it has vouched, until
    /// its successor is there. Only where no other node is heard: a node that boots now listens for
    /// longer than that before it claims anything.
    pub fn succession(&self) -> Duration {
        let alone = self.ready && self.config.others().all(|node| self.counts_as_gone(node));
        let free = alone && !self.config.rule.counts_majority();
        let most = self.config.initial_dead.ratio(1, 2) - self.config.dead;
        if free { OPENING.ratio(1, 2).min(most) } else { Duration::ZERO }
    }

    /// From when on this node claims groups even if other nodes were not heard.
    pub(super) fn ready_at(&self) -> Instant {
        let latest = self.started + self.config.initial_dead;
        match self.patience.listening {
            Some(at) if self.patience.span > Duration::ZERO => {
                latest.min(at + self.patience.span + OPENING)
            }
            _ => latest,
        }
    }

    /// Notes when claims may be made.
    pub(super) fn watch_ready(&mut self) {
        let seen = |node: NodeId| {
            self.peers[node.index()].alive(self.now, self.dead(node)) || self.is_proven(node)
        };
        if !self.ready && (self.now >= self.ready_at() || self.config.others().all(seen)) {
            self.end_startup_wait();
        }
    }

    pub(super) fn end_startup_wait(&mut self) {
        if !core::mem::replace(&mut self.ready, true) {
            self.saving.dirty = true;
            self.events.push(Event::Ready);
        }
    }
}
