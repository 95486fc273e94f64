//! The shutdown of a node: everything is stopped, the goodbyes follow, then the exit.
use super::cluster::Cluster;
use super::id::GroupId;
use super::io::Phase;

/// One more than the goodbye frames: one may be lost, all of them hardly.
const GOODBYES: u8 = 4;

/// How far this node's end is.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Parting {
    /// This node is shutting down.
    pub(super) begun: bool,
    /// Goodbye frames that are left; [`GOODBYES`]: none is due yet.
    goodbyes: u8,
    exit_told: bool,
}

impl Parting {
    /// Of a node that stays.
    pub(super) fn new() -> Parting {
        Parting { begun: false, goodbyes: GOODBYES, exit_told: false }
    }

    /// Whether the last goodbye is sent and the program may end: told once.
    pub(super) fn ends(&mut self) -> bool {
        self.goodbyes == 0 && !core::mem::replace(&mut self.exit_told, true)
    }
}

impl Cluster {
    /// The shutdown ends when everything is stopped; the goodbyes follow, then the exit.
    pub(super) fn watch_end(&mut self) {
        let over = |group: GroupId| {
            matches!(self.groups[group.index()].phase, Phase::Stopped | Phase::Blocked)
        };
        if self.parting.begun
            && self.parting.goodbyes == GOODBYES
            && self.config.group_ids().all(over)
        {
            self.parting.goodbyes = GOODBYES - 1;
            self.forget_goodbyes();
            self.outbox.urgent = true;
            self.outbox.next_beat = self.now;
        }
    }

    /// Whether frames say goodbye now: everything is stopped, nothing is blocked, and the memory
    /// says so: no goodbye that crosses ours is left in it.
    pub(super) fn says_goodbye(&self) -> bool {
        let stopped = |group: GroupId| self.groups[group.index()].phase == Phase::Stopped;
        self.is_parting() && !self.saving.dirty && self.config.group_ids().all(stopped)
    }

    /// Whether this node has begun to say goodbye.
    pub(super) fn is_parting(&self) -> bool {
        self.parting.goodbyes < GOODBYES
    }

    /// A frame was sent: counts the goodbyes down.
    pub(super) fn farewell(&mut self) {
        if self.parting.goodbyes < GOODBYES {
            self.parting.goodbyes = self.parting.goodbyes.saturating_sub(1);
            self.outbox.next_beat = self.now + self.config.interval.ratio(1, 4);
        }
    }
}
