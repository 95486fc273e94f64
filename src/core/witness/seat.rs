//! The seat protocol (rule 18): the election of one witness among several candidates.
//!
//! A seat is one key in a store with compare-and-swap, such as etcd. A [`Seat`] decides what to
//! send to the store, and issues [`SeatPermit`]s. A [`SeatGate`] checks them before each answer to
//! a node. The two may run in different processes of one machine.
use crate::id::Incarnation;
use crate::mutation::{Mutation, on};
use crate::time::{Duration, Instant};
use serde::{Deserialize, Serialize};

/// The seat timeout, T. A seat whose value has not changed for this long may be taken. The timeout
/// is not configurable, because all candidates must agree on it.
pub const SEAT_TIME: Duration = Duration::from_millis(15_000);
/// How long to wait for one reply. Three attempts fit between a due renewal and the expiry.
pub const REQUEST_TIMEOUT: Duration = Duration::from_millis(3_000);
const VALID: Duration = SEAT_TIME.ratio(98, 100);
const SILENT: Duration = SEAT_TIME.ratio(102, 100);
const RENEW: Duration = SEAT_TIME.ratio(1, 3);
const POLL: Duration = Duration::from_millis(500);
/// A released seat may be taken immediately if its holder was seen within this time. The store
/// cannot be restored from a backup that quickly, so that holder was the last to vote.
pub const HAND_OVER: Duration = Duration::from_millis(5_000);
const RETRY: Duration = Duration::from_millis(250);

/// The value of a seat's key. No value is written twice.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatValue {
    /// The candidate that wrote the value.
    pub holder: Incarnation,
    /// The candidate's write counter.
    pub counter: u64,
    /// The writer has stopped voting, and has given up the seat.
    pub released: bool,
}

/// A request to the store.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeatRequest {
    /// Read the value.
    Read,
    /// Write `new` if the value is `old`; otherwise read it.
    Swap {
        /// The expected value, or `None` if the key must not exist.
        old: Option<SeatValue>,
        /// The value to write.
        new: SeatValue,
    },
}

/// The result of a [`SeatRequest`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SeatReply {
    /// The new value was written.
    Swapped,
    /// Nothing was written. Contains the current value.
    Found(Option<SeatValue>),
    /// An error or a timeout. A write may have happened, or may still happen.
    Unknown,
}

/// The permission to answer nodes.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct SeatPermit {
    /// The value with which the seat was taken. This field does not change on renewal.
    pub tenure: SeatValue,
    /// The expiry, in µs of this machine's clock.
    pub until_micros: u64,
    /// The value with which the predecessor released the seat. Its votes may be inherited.
    pub released: Option<SeatValue>,
}

#[derive(Clone, Copy, Debug)]
enum SeatPhase {
    /// The value is unknown.
    Unread,
    /// The seat may be taken at `free_at` if it still has this value.
    Watching {
        value: Option<SeatValue>,
        free_at: Instant,
    },
    Holding(Tenure),
}

#[derive(Clone, Copy, Debug)]
struct Tenure {
    first: SeatValue,
    last: SeatValue,
    /// When the last successful write was sent.
    renewed: Instant,
    /// The time by which all predecessors have stopped voting.
    silent_until: Instant,
    released: Option<SeatValue>,
}

impl Tenure {
    fn until(&self) -> Instant {
        if on(Mutation::OutlivesSeat) { Instant::NEVER } else { self.renewed + VALID }
    }
}

/// One candidate for a seat. Call [`request`](Self::request) at [`due`](Self::due), then
/// [`reply`](Self::reply), and repeat.
#[derive(Clone, Copy, Debug)]
pub struct Seat {
    /// The last value that was sent.
    written: SeatValue,
    sent: Instant,
    due: Instant,
    phase: SeatPhase,
    /// The last holder that was seen, and a time at which it had not released the seat.
    last_holder: Option<(Incarnation, Instant)>,
}

impl Seat {
    /// Creates a candidate. Each candidate needs its own random `incarnation`.
    pub fn new(incarnation: Incarnation, now: Instant) -> Seat {
        let written = SeatValue { holder: incarnation, counter: 0, released: false };
        Seat { written, sent: now, due: now, phase: SeatPhase::Unread, last_holder: None }
    }

    /// Restores, after a restart, the knowledge that `holder` had the seat at `at`.
    pub fn recall(&mut self, holder: Incarnation, at: Instant) {
        self.last_holder = Some((holder, at));
    }

    /// The request that releases the seat. The witness must have stopped voting permanently.
    /// `tenure` is from the last permit that it used.
    pub fn release(&mut self, now: Instant, tenure: SeatValue) -> Option<SeatRequest> {
        self.expire(now);
        let is_valid = self.permit().is_some_and(|permit| permit.tenure == tenure);
        let SeatPhase::Holding(Tenure { last, .. }) = self.phase else { return None };
        self.written.counter += 1;
        let new = SeatValue { released: true, ..self.written };
        is_valid.then_some(SeatRequest::Swap { old: Some(last), new })
    }

    /// The released value that this candidate would replace without any wait.
    pub fn inheritance(&self, now: Instant) -> Option<SeatValue> {
        let SeatPhase::Watching { value, .. } = self.phase else { return None };
        let (holder, at) = self.last_holder?;
        value.filter(|value| value.released && value.holder == holder && now <= at + HAND_OVER)
    }

    /// When the next request is due.
    pub fn due(&self) -> Instant {
        self.due
    }

    /// Returns the next request. `now` must be read from the clock before the request is sent.
    pub fn request(&mut self, now: Instant) -> SeatRequest {
        self.expire(now);
        self.sent = now;
        let old = match self.phase {
            SeatPhase::Holding(tenure) => Some(tenure.last),
            SeatPhase::Watching { value, free_at } if now >= free_at => value,
            SeatPhase::Watching { .. } | SeatPhase::Unread => return SeatRequest::Read,
        };
        self.written.counter += 1;
        SeatRequest::Swap { old, new: self.written }
    }

    /// Handles the reply to the last request. `now` must be read from the clock after the reply has
    /// arrived.
    pub fn reply(&mut self, now: Instant, reply: SeatReply) {
        self.expire(now);
        if let SeatReply::Found(Some(SeatValue { holder, released: false, .. })) = reply {
            self.last_holder = Some((holder, self.sent));
        }
        let ours = |value: SeatValue| value.holder == self.written.holder;
        match (reply, &mut self.phase) {
            (SeatReply::Swapped, _) => self.hold(now),
            (SeatReply::Unknown, SeatPhase::Holding(_)) => self.due = now + RETRY,
            (SeatReply::Unknown, _) => self.due = now + POLL,
            // The reply to a renewal was lost. Only a confirmed renewal extends the permit.
            (SeatReply::Found(Some(found)), SeatPhase::Holding(tenure))
                if ours(found) && found.counter > tenure.last.counter =>
            {
                tenure.last = found;
                self.due = now;
            }
            (SeatReply::Found(found), SeatPhase::Watching { value, .. }) if found == *value => {
                self.due = now + POLL;
            }
            (SeatReply::Found(value), _) => {
                // The wait until `free_at` only avoids displacing a live holder. Safety does not
                // depend on it.
                self.phase = SeatPhase::Watching { value, free_at: now };
                let free_at = match value {
                    _ if value.is_none_or(ours) || self.inheritance(now).is_some() => now,
                    Some(SeatValue { released: true, .. }) => now + HAND_OVER,
                    _ => now + SEAT_TIME,
                };
                self.phase = SeatPhase::Watching { value, free_at };
                self.due = free_at.min(now + POLL);
            }
        }
    }

    /// Makes the next request take the seat, even if the holder is still renewing it.
    pub fn displace(&mut self, now: Instant) {
        if let SeatPhase::Watching { free_at, .. } = &mut self.phase {
            (*free_at, self.due) = (now, now);
        }
    }

    /// Whether this candidate has taken the seat, even if it may not vote yet.
    pub fn is_held(&self) -> bool {
        matches!(self.phase, SeatPhase::Holding(_))
    }

    /// Returns the current permit, if any. A permit requires a renewal that was sent at or after
    /// `silent_until`, which shows that no restore of the store has given the seat back to the
    /// predecessor in the meantime.
    pub fn permit(&self) -> Option<SeatPermit> {
        let SeatPhase::Holding(tenure) = self.phase else { return None };
        let waited = tenure.renewed >= tenure.silent_until || on(Mutation::SkipsSeatWait);
        let (until_micros, released) = (tenure.until().micros(), tenure.released);
        waited.then_some(SeatPermit { tenure: tenure.first, until_micros, released })
    }

    fn hold(&mut self, now: Instant) {
        let (last, renewed) = (self.written, self.sent);
        let tenure = match self.phase {
            SeatPhase::Holding(tenure) => Tenure { last, renewed, ..tenure },
            SeatPhase::Watching { .. } | SeatPhase::Unread => {
                let released = self.inheritance(now);
                let silent_until = if released.is_some() { renewed } else { now + SILENT };
                Tenure { first: last, last, renewed, silent_until, released }
            }
        };
        self.phase = SeatPhase::Holding(tenure);
        self.due = renewed + RENEW;
        if renewed < tenure.silent_until {
            self.due = self.due.min(tenure.silent_until);
        }
    }

    fn expire(&mut self, now: Instant) {
        if matches!(self.phase, SeatPhase::Holding(tenure) if now >= tenure.until()) {
            self.phase = SeatPhase::Unread;
        }
    }
}

/// A gate that lets the witness answer nodes only while it has a valid permit. The gate starts
/// closed.
#[derive(Clone, Copy, Debug, Default)]
pub struct SeatGate {
    open: Option<(SeatPermit, Instant)>,
}

impl SeatGate {
    /// Stores the latest result of [`Seat::permit`]. It is safe for that to arrive late.
    pub fn update(&mut self, now: Instant, permit: Option<SeatPermit>) {
        let same = self.open.map(|(old, _)| old.tenure) == permit.map(|new| new.tenure);
        let since = self.open_since(now).filter(|_| same).unwrap_or(now);
        self.open = permit.map(|permit| (permit, since));
    }

    /// The permit, if it is valid.
    pub fn permit(&self, now: Instant) -> Option<SeatPermit> {
        self.open_since(now).and(self.open).map(|(permit, _)| permit)
    }

    /// The time since which the gate has been continuously open, or `None` if the witness must not
    /// answer. Another candidate may have voted before that time, so an older
    /// [`Witness`](super::Witness) must be replaced by a new one.
    pub fn open_since(&self, now: Instant) -> Option<Instant> {
        let (permit, since) = self.open?;
        (now.micros() < permit.until_micros).then_some(since)
    }
}
