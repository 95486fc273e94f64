//! Tracking of whether the memory on the disk is up to date. What is not saved is not sent (rule 4
//! in docs/protocol.md).
use super::cluster::Cluster;
use super::io::Event;
use super::time::Instant;

/// How far the writing of the memory is.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Saving {
    /// Something has changed that must be remembered.
    pub(super) dirty: bool,
    /// The memory is being written.
    pub(super) under_way: bool,
    /// The memory could not be written: tried again then.
    pub(super) retry_at: Option<Instant>,
}

impl Saving {
    /// Nothing is written yet.
    pub(super) fn new() -> Saving {
        Saving { dirty: true, under_way: false, retry_at: None }
    }

    /// Whether the memory is to be written now; then that is under way.
    pub(super) fn begins(&mut self, now: Instant) -> bool {
        let begins = self.dirty && self.retry_at.is_none_or(|at| now >= at);
        if begins {
            (self.dirty, self.under_way) = (false, true);
        }
        begins
    }

    /// When a failed writing is tried again.
    pub(super) fn deadline(&self) -> Option<Instant> {
        self.retry_at.filter(|_| self.dirty)
    }
}

impl Cluster {
    /// What was to be written down is: it may be told. Whether anything has changed by that.
    pub(super) fn remembered(&mut self) -> bool {
        if !core::mem::take(&mut self.saving.under_way) {
            return false;
        }
        self.saving.retry_at = None;
        let mut changed = false;
        for group in &mut self.groups {
            if let Some(grant) = &mut group.grant {
                changed |= !core::mem::replace(&mut grant.saved, true);
            }
        }
        changed
    }

    /// The memory could not be written.
    pub(super) fn not_remembered(&mut self) {
        if !core::mem::take(&mut self.saving.under_way) {
            return;
        }
        self.saving.dirty = true;
        if self.saving.retry_at.is_none() {
            self.events.push(Event::NotRemembered);
        }
        self.saving.retry_at = Some(self.now + self.config.interval);
    }
}
