//! Turn-taking on a bus that carries one frame at a time (RS-485).
//!
//! ```text
//!  frame of 0 ─┤ slot of 1 │ slot of 2 │ slot of 0 │ slot of 1 …      nobody says anything
//!  frame of 0 ─┤ slot of 1 │ frame of 2 ───────────┤ slot of 0 │ …    1 is missing: costs a slot
//! ```
//!
//! There is no master. The end of each frame restarts the sequence of slots, beginning with the
//! node after the sender. A node that starts sending within its slot has the bus until its frame
//! ends. A missing node costs one slot.
//!
//! Nodes whose frames collide cannot hear each other. So a node that has received nothing since its
//! own frame backs off for a time that depends on its number. These times differ by more than a
//! frame, so the first node is heard by the others. A starting node waits equally long.
//!
//! This module does no I/O. All times are in microseconds.
use latido_config::BusTiming;

/// The last activity on the bus.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum BusActivity {
    /// A frame from the node with this number.
    Frame(u8),
    /// Our own frame, or our start.
    Ours,
    /// Bytes that did not form a frame.
    Noise,
}

/// When to send.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SendTime {
    Now,
    /// Try again at this time.
    At(u64),
}

/// One node's view of the bus.
#[derive(Clone, Copy, Debug)]
pub(super) struct BusArbiter {
    pace: BusTiming,
    last: BusActivity,
    /// The end of the last activity.
    since: u64,
    /// The times of the first and the latest bytes since then.
    noise: Option<(u64, u64)>,
    /// The noise has lasted too long and is ignored.
    ignores_noise: bool,
    /// When the transmission of this node's frame ends.
    sending: u64,
}

impl BusArbiter {
    /// A node that joins the bus at `now`.
    pub(super) fn new(pace: BusTiming, now: u64) -> BusArbiter {
        BusArbiter {
            pace,
            last: BusActivity::Ours,
            since: now,
            noise: None,
            ignores_noise: false,
            sending: now,
        }
    }

    /// Records bytes that do not complete a frame.
    pub(super) fn bytes(&mut self, now: u64) {
        // Bytes received while sending are our echo or a collision.
        if now >= self.sending && !self.ignores_noise {
            let first = self.noise.map_or(now, |(first, _)| first);
            self.noise = Some((first, now));
        }
    }

    /// Records a complete frame from `station`; `ours` if it is our echo.
    pub(super) fn frame(&mut self, now: u64, station: u8, ours: bool) {
        self.noise = None;
        self.ignores_noise = false;
        self.since = now;
        self.last = if ours { BusActivity::Ours } else { BusActivity::Frame(station) };
    }

    /// Records the start of a transmission.
    pub(super) fn sent(&mut self, now: u64, bytes: usize) {
        self.sending = now.saturating_add(self.pace.byte.saturating_mul(bytes as u64));
        self.since = self.sending;
        self.last = BusActivity::Ours;
        self.noise = None;
        self.ignores_noise = false;
    }

    /// When the transmission of this node's frame ends.
    pub(super) fn sending(&self) -> u64 {
        self.sending
    }

    /// Returns whether node `me` may transmit now, or else when to try again.
    pub(super) fn chance(&mut self, now: u64, me: u8) -> SendTime {
        if now < self.sending {
            return SendTime::At(self.sending);
        }
        let BusTiming { stations, frame, slot, .. } = self.pace;
        if let Some((first, latest)) = self.noise {
            let timeout = self.pace.turn().as_micros().try_into().unwrap_or(u64::MAX);
            if now.saturating_sub(first) > timeout {
                self.ignores_noise = true;
                (self.last, self.since, self.noise) = (BusActivity::Ours, now, None);
            } else if now < latest.saturating_add(slot) {
                return SendTime::At(latest.saturating_add(slot));
            } else {
                (self.last, self.since, self.noise) = (BusActivity::Noise, latest + slot, None);
            }
        }
        let (stations, me) = (u64::from(stations.max(1)), u64::from(me));
        // Transceivers need time to change direction, and slow nodes see the end later.
        let gap = slot / 4;
        let round = stations * slot;
        let (first, period) = match self.last {
            BusActivity::Frame(station) => {
                let after = me + stations - (u64::from(station) + 1) % stations;
                (after % stations * slot, round)
            }
            // Skip a round: if two nodes collided, they have not noticed it.
            BusActivity::Noise => (round + me * slot, 2 * round),
            // Our slot is the last of the round. Add whole rounds for each node number, enough for
            // one frame.
            BusActivity::Ours => {
                let apart = (frame + slot).div_ceil(round) * round;
                (round - slot + me * apart, stations * apart)
            }
        };
        let first = gap + first;
        let Some(into) = now.saturating_sub(self.since).checked_sub(first) else {
            return SendTime::At(self.since.saturating_add(first));
        };
        let into = into % period;
        // Start only early in our slot, so that the next node notices us before its own.
        if into <= self.pace.window() {
            SendTime::Now
        } else {
            SendTime::At(now.saturating_add(period - into))
        }
    }
}
