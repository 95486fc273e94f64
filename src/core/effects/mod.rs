//! The effects of the parts' decisions that are still to be output: events, a save of the memory,
//! an urgent frame.
//!
//! A method that changes a part takes [`Effects`] as its last argument, `fx`. A field that must be
//! saved or sent says so in its type, which requests that when the field changes: see [`watched`].
mod back_off;
mod events;
pub(crate) mod watched;

use crate::effects::back_off::BackOff;
use crate::effects::events::Events;
use crate::id::JobId;
use crate::io::{Counters, Event};
use crate::time::{Duration, Instant};
use core::hash::{Hash, Hasher};

/// The progress of writing the memory. Nothing that depends on it is sent before it is saved (rule
/// 4).
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct SaveState {
    dirty: bool,
    under_way: bool,
    /// When a failed write is retried.
    retry_at: Option<Instant>,
}

/// The pending effects, and the sources of job numbers and random delays.
#[derive(Clone)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Effects {
    events: Events,
    saving: SaveState,
    /// A frame is to be sent without waiting for the next heartbeat.
    urgent: bool,
    last_job: u32,
    back_off: BackOff,
    counters: Counters,
}

impl Effects {
    pub(crate) fn new(seed: u64) -> Effects {
        Effects {
            events: Events::default(),
            saving: SaveState { dirty: true, under_way: false, retry_at: None },
            urgent: false,
            last_job: 0,
            back_off: BackOff::new(seed),
            counters: Counters::default(),
        }
    }

    pub(crate) fn emit(&mut self, event: Event) {
        self.events.push(event);
    }

    pub(crate) fn poll_event(&mut self) -> Option<Event> {
        self.events.pop()
    }

    pub(crate) fn next_job(&mut self) -> JobId {
        self.last_job = self.last_job.wrapping_add(1);
        JobId(self.last_job)
    }

    /// A random time of one to two `span`s.
    pub(crate) fn random_delay(&mut self, span: Duration) -> Duration {
        self.back_off.one_to_two(span)
    }

    pub(crate) fn counters(&self) -> &Counters {
        &self.counters
    }

    pub(crate) fn counters_mut(&mut self) -> &mut Counters {
        &mut self.counters
    }

    /// Requests an urgent frame, for a reason other than the change of a [`watched`] field.
    pub(crate) fn send_now(&mut self) {
        self.urgent = true;
    }

    pub(crate) fn send_if(&mut self, is_needed: bool) {
        self.urgent |= is_needed;
    }

    pub(crate) fn is_urgent(&self) -> bool {
        self.urgent
    }

    pub(crate) fn take_urgent(&mut self) -> bool {
        core::mem::take(&mut self.urgent)
    }

    /// Requests a save, for a reason other than the change of a [`watched`] field.
    pub(crate) fn save_if(&mut self, is_needed: bool) {
        self.saving.dirty |= is_needed;
    }

    pub(crate) fn needs_save(&self) -> bool {
        self.saving.dirty
    }

    /// Begins a save if one is due, and returns whether it was.
    pub(crate) fn begin_save(&mut self, now: Instant) -> bool {
        let is_due = self.saving.dirty && self.saving.retry_at.is_none_or(|at| now >= at);
        if is_due {
            (self.saving.dirty, self.saving.under_way) = (false, true);
        }
        is_due
    }

    /// Counts the save under way as successful. Returns whether there was one.
    pub(crate) fn finish_save(&mut self) -> bool {
        let was_saving = core::mem::take(&mut self.saving.under_way);
        if was_saving {
            self.saving.retry_at = None;
        }
        was_saving
    }

    /// Counts the save under way as failed. Only the first failure in a row is reported.
    pub(crate) fn fail_save(&mut self, retry_at: Instant) {
        if core::mem::take(&mut self.saving.under_way) {
            self.saving.dirty = true;
            if self.saving.retry_at.replace(retry_at).is_none() {
                self.emit(Event::NotRemembered);
            }
        }
    }

    pub(crate) fn has_save_failed(&self) -> bool {
        self.saving.retry_at.is_some()
    }

    pub(crate) fn save_retry_at(&self) -> Option<Instant> {
        self.saving.retry_at.filter(|_| self.saving.dirty)
    }

    pub(crate) fn identify(&self, hasher: &mut impl Hasher) {
        let Effects { saving, urgent, back_off, events: _, last_job: _, counters: _ } = self;
        (saving, urgent, back_off).hash(hasher);
    }
}

#[cfg(test)]
mod tests;
