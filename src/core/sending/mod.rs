//! The schedule of outgoing frames: the pace of the heartbeats and the numbers of the frames.
use super::time::{Duration, Instant};

/// What is to be sent.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Outbox {
    /// Something has changed that the others count on: a frame goes out at once.
    pub(super) urgent: bool,
    /// When the next heartbeat is due.
    pub(super) next_beat: Instant,
    /// How far heartbeats have moved forward to keep step with a peer's; slowly forgotten.
    pub(super) moved_forward: Duration,
    /// How many heartbeats were due: a slow link carries every n-th.
    pub(super) beats: u64,
    /// Sequence number of the last frame sent.
    pub(super) sent: u64,
    /// The watchdog is to be petted: it is due with every heartbeat.
    pub(super) pet: bool,
}

impl Outbox {
    /// Of a node that starts at `now`.
    pub(super) fn new(now: Instant) -> Outbox {
        Outbox {
            urgent: false,
            next_beat: now,
            moved_forward: Duration::ZERO,
            beats: 0,
            sent: now.micros(),
            pet: false,
        }
    }

    /// When the next frame can be sent at the earliest: its number is the time in microseconds, and
    /// must be larger than the last one.
    pub(super) fn next_number_at(&self) -> Instant {
        Instant::from_micros(self.sent) + Duration::from_micros(1)
    }

    /// When the next frame is due.
    pub(super) fn due_at(&self, now: Instant) -> Instant {
        if self.urgent || self.next_beat <= now {
            // It was held back because its number would have repeated.
            self.next_number_at()
        } else {
            self.next_beat
        }
    }
}
