//! The schedule of outgoing frames. This part decides when a frame is sent, on which links and with
//! which key.
pub(crate) mod key_trial;
pub(crate) mod shared;

use crate::config::Config;
use crate::context::Context;
use crate::effects::Effects;
use crate::id::{LinkId, LinkSet};
use crate::sending::key_trial::KeyTrial;
use crate::time::{Duration, Instant};
use core::hash::{Hash, Hasher};

/// The allowance for early heartbeats recovers by one interval over this many heartbeats.
const FORGOTTEN: u64 = 256;
/// The least time between two immediate answers, if heartbeats are slow.
const ANSWERS_APART: Duration = Duration::from_millis(50);

/// The pace of the heartbeats and the numbers of the frames.
#[derive(Clone, Copy, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct FrameSchedule {
    next_beat: Instant,
    /// How far heartbeats were moved forward to keep step with a peer's. It decays slowly.
    moved_forward: Duration,
    /// Counts heartbeats: a slow link carries every n-th.
    beats: u64,
    /// The sequence number of the last frame, which is its time in microseconds.
    sent: u64,
    /// The watchdog is to be petted, as with every heartbeat.
    pet: bool,
    trial: Option<KeyTrial>,
}

impl FrameSchedule {
    pub(crate) fn new(now: Instant) -> FrameSchedule {
        FrameSchedule {
            next_beat: now,
            moved_forward: Duration::ZERO,
            beats: 0,
            sent: now.micros(),
            pet: false,
            trial: None,
        }
    }

    pub(crate) fn last_sequence(&self) -> u64 {
        self.sent
    }

    pub(crate) fn note_sent(&mut self, sequence: u64, fx: &mut Effects) {
        debug_assert!(sequence > self.sent, "sequence number reused, and with it the nonce");
        self.sent = sequence;
        fx.counters_mut().sent += 1;
    }

    /// The earliest time for the next frame, whose number must be greater than the last.
    fn next_number_at(&self) -> Instant {
        Instant::from_micros(self.sent) + Duration::from_micros(1)
    }

    pub(crate) fn next_frame_at(&self, now: Instant, is_urgent: bool) -> Instant {
        let is_due = is_urgent || self.next_beat <= now;
        self.trial_at().min(if is_due { self.next_number_at() } else { self.next_beat })
    }

    pub(crate) fn set_next_beat(&mut self, at: Instant) {
        self.next_beat = at;
    }

    /// If a heartbeat or an urgent frame is due, returns which of `links` carry it, and schedules
    /// the next.
    pub(crate) fn take_due_frame(
        &mut self,
        cx: &Context<'_>,
        links: LinkSet,
        fx: &mut Effects,
    ) -> Option<LinkSet> {
        let is_urgent = fx.take_urgent();
        if cx.now < self.next_beat {
            return is_urgent.then_some(links);
        }
        let links = if is_urgent { links } else { self.beat_links(cx, links) };
        let interval = cx.config.interval;
        let next = self.next_beat + interval;
        self.next_beat = if next > cx.now { next } else { cx.now + interval };
        self.moved_forward = self.moved_forward - interval.ratio(1, FORGOTTEN);
        self.beats += 1;
        self.pet = true;
        self.next_trial(cx);
        Some(links)
    }

    /// The links on which to send the current heartbeat. A slow link carries only every n-th
    /// heartbeat.
    fn beat_links(&self, cx: &Context<'_>, links: LinkSet) -> LinkSet {
        let due = |link: &LinkId| {
            let every = cx.config.every.get(link.index()).copied().unwrap_or(1);
            self.beats.is_multiple_of(u64::from(every.max(1)))
        };
        links.iter().filter(due).fold(LinkSet::EMPTY, LinkSet::with)
    }

    pub(crate) fn take_pet(&mut self) -> bool {
        core::mem::take(&mut self.pet)
    }

    /// Aligns our heartbeats with a peer's. If ours is due within half an interval, it is sent now
    /// and the next one an interval later. Both nodes then send at the same moment, so one wake-up
    /// both receives and sends. This never lengthens the gap between heartbeats.
    ///
    /// One shift is normally enough. If the peer sends more often, or frames take half an interval
    /// to arrive, `moved_forward` limits the shifts to one extra heartbeat in [`FORGOTTEN`].
    pub(crate) fn keep_step(&mut self, cx: &Context<'_>, is_key_trial: bool) {
        let interval = cx.config.interval;
        if self.is_trying() {
            return;
        }
        if is_key_trial {
            // The peer sends a key trial frame after each heartbeat. Our frame echoes only the last
            // one received, so it must be sent before the peer's next heartbeat arrives.
            self.next_beat = self.next_beat.min(cx.now + interval.ratio(7, 8));
            return;
        }
        let early = self.next_beat.since(cx.now);
        let moved = self.moved_forward + early;
        if early > Duration::ZERO && early <= interval.ratio(1, 2) && moved <= interval {
            self.moved_forward = moved;
            self.next_beat = cx.now;
        }
    }

    /// Requests an immediate answer, at a limited rate.
    pub(crate) fn answer(&self, cx: &Context<'_>, fx: &mut Effects) {
        let last = Instant::from_micros(self.sent);
        let pause = cx.config.interval.ratio(1, 4).min(ANSWERS_APART);
        fx.send_if(cx.now.since(last) >= pause);
    }

    pub(crate) fn identify(&self, config: &Config, hasher: &mut impl Hasher) {
        // The count of heartbeats matters only to slow links.
        let beats = if config.every.iter().any(|every| *every > 1) { self.beats } else { 0 };
        FrameSchedule { beats, ..*self }.hash(hasher);
    }
}

#[cfg(test)]
mod tests;
