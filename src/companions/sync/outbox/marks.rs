//! The generation that a receiver has reached once it has fetched the changes announced to it.
//!
//! The generation on disk is raised at the first change after the current one was announced to a
//! receiver. So the owner's record is ahead exactly while changes are unsent.
use latido_core::replica::Replica;
use std::collections::VecDeque;

/// The most sealed generations kept. A receiver that is further behind is sent none for a while.
const SEALED_MAX: usize = 64;

/// The generations of one period of ownership.
#[derive(Debug, Default)]
pub(super) struct GenerationMarks {
    /// The sealed generations, oldest first, each with the sequence number of the last change that
    /// it covers.
    sealed: VecDeque<(u64, Replica)>,
    /// The current generation has not been announced, so it also covers further changes.
    is_open: bool,
    /// There are changes for which the generation has yet to be raised.
    is_due: bool,
    /// An epoch has already been opened for this ownership.
    has_epoch: bool,
}

impl GenerationMarks {
    /// Records that a file has changed.
    pub(super) fn changed(&mut self) {
        self.is_due |= !self.is_open;
    }

    /// Whether the generation has to be raised.
    pub(super) fn is_due(&self) -> bool {
        self.is_due
    }

    /// Whether the current generation has not been announced to any receiver.
    pub(super) fn is_open(&self) -> bool {
        self.is_open
    }

    /// Whether the next write opens an epoch.
    pub(super) fn needs_epoch(&self) -> bool {
        !self.has_epoch
    }

    /// Records that the generation was raised.
    pub(super) fn raised(&mut self) {
        (self.is_due, self.is_open, self.has_epoch) = (false, true, true);
    }

    /// Seals the generation of `replica`, so that it covers the changes up to `sequence` and no
    /// later ones.
    pub(super) fn seal(&mut self, sequence: u64, replica: Replica) {
        let Replica { generation, decisions, provisional, .. } = replica;
        let replica = Replica { generation, decisions, provisional, ..Replica::default() };
        if self.is_due || self.sealed.back().is_some_and(|(_, last)| *last == replica) {
            return;
        }
        if self.sealed.len() == SEALED_MAX {
            self.sealed.pop_front();
        }
        self.sealed.push_back((sequence, replica));
        self.is_open = false;
    }

    /// The newest sealed generation that covers only changes before `unannounced`.
    pub(super) fn before(&self, unannounced: Option<u64>) -> Option<Replica> {
        let is_announced =
            |(upto, _): &&(u64, Replica)| unannounced.is_none_or(|unannounced| *upto < unannounced);
        self.sealed.iter().rev().find(is_announced).map(|(_, replica)| *replica)
    }
}
