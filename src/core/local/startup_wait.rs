//! The wait for the peers at start-up, before this node claims any group.
//!
//! After a boot it lasts `initial_dead`, because the peers may be booting too. An engine that was
//! restarted at once, after a crash or for a reload, waits only as long as its predecessor would
//! have.
use crate::config::Config;
use crate::effects::Effects;
use crate::id::{Incarnation, NodeSet};
use crate::io::Event;
use crate::local::LocalNode;
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// The longest time that opening all links takes.
const OPENING: Duration = Duration::from_millis(200);

/// What the memory keeps about the peers. Its format is fixed.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct StartupRecord {
    /// The silence after which a peer counted as dead; zero during the wait after a boot.
    dead: Duration,
    met: bool,
}

/// The fields that follow the [`StartupRecord`]. Early releases do not write them.
#[derive(Clone, Copy, Debug, Default, Serialize, Deserialize)]
pub(crate) struct StartupExtension {
    votes_known_since: Option<Instant>,
    left: NodeSet,
}

/// The wait, and what this engine knows from its predecessors.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct StartupWait {
    /// How long the predecessor would have waited, if it has only just ended; otherwise zero.
    span: Duration,
    /// An earlier engine of this boot had two-way contact with a peer.
    met: bool,
    /// When the first link was opened.
    listening: Option<Instant>,
    /// Under `majority`: every vote since then is remembered, or known to be forgotten. So a newly
    /// configured group can be voted for at once.
    votes_known_since: Option<Instant>,
    /// The peers that said goodbye to a predecessor. Only for display: it is no proof any more.
    left: NodeSet,
    /// The last engine that the peers may know, if the direct predecessor heard none of them.
    known_predecessor: Option<Incarnation>,
    /// Counts frames, to alternate between the two predecessors.
    turn: u8,
}

impl StartupWait {
    pub(super) fn new(now: Instant) -> StartupWait {
        StartupWait { votes_known_since: Some(now), ..StartupWait::default() }
    }

    /// The fields that can still affect a decision.
    pub(super) fn relevant(self, is_ready: bool) -> StartupWait {
        let StartupWait { met, known_predecessor, turn, .. } = self;
        if is_ready {
            StartupWait { met, known_predecessor, turn, ..StartupWait::default() }
        } else {
            self
        }
    }
}

/// How long the groups of a node without peers may run between two of its engines. A peer that
/// boots meanwhile listens for longer before it claims anything.
pub(crate) fn restart_grace(config: &Config) -> Duration {
    OPENING.ratio(1, 2).min(config.initial_dead.ratio(1, 2) - config.dead)
}

impl LocalNode {
    pub(crate) fn is_ready(&self) -> bool {
        *self.ready
    }

    /// When the wait ends even if a peer was not heard.
    pub(crate) fn ready_at(&self, config: &Config) -> Instant {
        let latest = self.started + config.initial_dead;
        match self.startup.listening {
            Some(at) if self.startup.span > Duration::ZERO => {
                latest.min(at + self.startup.span + OPENING)
            }
            _ => latest,
        }
    }

    pub(crate) fn end_startup_wait(&mut self, fx: &mut Effects) {
        if self.ready.set(true, fx) {
            fx.emit(Event::Ready);
        }
    }

    pub(crate) fn link_opened(&mut self, now: Instant) {
        self.startup.listening.get_or_insert(now);
    }

    /// Shortens the wait, because the predecessor that left `record` has only just ended.
    pub(crate) fn shorten_wait(&mut self, record: StartupRecord) {
        self.startup.span = record.dead;
    }

    pub(crate) fn restore_contact(&mut self, record: StartupRecord) {
        self.startup.met = record.met;
    }

    /// `keeps_votes`: every group with a vote in the memory is still configured.
    pub(crate) fn restore_startup(
        &mut self,
        record: StartupExtension,
        known_predecessor: Option<Incarnation>,
        keeps_votes: bool,
    ) {
        let startup = &mut self.startup;
        (startup.left, startup.known_predecessor) = (record.left, known_predecessor);
        if keeps_votes {
            startup.votes_known_since = record.votes_known_since.or(startup.votes_known_since);
        }
    }

    /// The records for the next engine, and the last engine that the peers may know if this one has
    /// heard none of them.
    pub(crate) fn startup_records(
        &self,
        dead: Duration,
        left: NodeSet,
        has_heard: bool,
    ) -> (StartupRecord, StartupExtension, Option<Incarnation>) {
        let StartupWait { span, met, votes_known_since, known_predecessor, .. } = self.startup;
        (
            StartupRecord { dead: if *self.ready { dead } else { span }, met: met || has_heard },
            StartupExtension { votes_known_since, left },
            known_predecessor.or(self.predecessor()).filter(|_| !has_heard),
        )
    }

    pub(crate) fn votes_known_since(&self) -> Option<Instant> {
        self.startup.votes_known_since
    }

    pub(crate) fn predecessor_had_contact(&self) -> bool {
        self.startup.met
    }

    pub(crate) fn left_before_start(&self) -> NodeSet {
        self.startup.left
    }

    /// The predecessor to name in the next frame. The peers may not know one that ended before it
    /// heard them. Then frames alternate between it and the last known one, until a peer answers.
    pub(crate) fn predecessor_to_name(&mut self, has_heard: bool) -> Option<Incarnation> {
        if has_heard {
            self.startup.known_predecessor = None;
        }
        let Some(known_predecessor) = self.startup.known_predecessor else {
            return self.predecessor();
        };
        self.startup.turn = self.startup.turn.wrapping_add(1);
        // An irregular pattern, because a slow link may carry only every second frame.
        let turn = self.startup.turn.count_ones() % 2 == 1;
        if turn { Some(known_predecessor) } else { self.predecessor() }
    }
}
