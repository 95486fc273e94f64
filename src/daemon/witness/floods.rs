//! The detection of senders that flood a witness.
//!
//! Such senders are throttled rather than blocked, because a source address can be forged or shared
//! by many sites.
use latido_core::time::{Duration, Instant};
use latido_platform::connection_limit::network;
use latido_platform::udp_server::{STEERED_MAX, SteeredSender};
use log::{info, warn};
use std::hash::{BuildHasher, RandomState};
use std::net::SocketAddr;

/// This many wasted frames within a second start a flood; as many within `REVIEW` prolong it.
const WASTED_MAX: u32 = 1_000;
const REVIEW: Duration = Duration::from_millis(10_000);
/// Maximum number of one host's ports that are throttled individually.
const PORTS_MAX: usize = 4;
/// The number of counters that all hosts share. It is fixed so that forged addresses cannot
/// increase memory use.
const COUNTERS: u16 = 1_024;

/// Whether a received frame was useful.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FrameWorth {
    Useful,
    /// The frame belongs to an unknown cluster, is not authentic, or exceeds its cluster's rate
    /// limit.
    Wasted,
}

/// The number of events in the current period.
#[derive(Clone, Copy, Default)]
pub(super) struct PeriodCounter<const MILLIS: u64> {
    end: Instant,
    count: u32,
}

impl<const MILLIS: u64> PeriodCounter<MILLIS> {
    /// Adds `events`, and returns the total for the period.
    pub(super) fn add(&mut self, now: Instant, events: u32) -> u32 {
        if now >= self.end {
            *self = PeriodCounter { end: now + Duration::from_millis(MILLIS), count: 0 };
        }
        self.count = self.count.saturating_add(events);
        self.count
    }
}

struct ThrottledSender {
    sender: SteeredSender,
    review_at: Instant,
    wasted: u32,
}

pub(super) struct Floods {
    hasher: RandomState,
    /// Pairs of counters for useful and wasted frames.
    counters: Vec<[PeriodCounter<1_000>; 2]>,
    throttled: Vec<ThrottledSender>,
}

impl Floods {
    pub(super) fn new() -> Floods {
        let counters = vec![Default::default(); COUNTERS.into()];
        Floods { hasher: RandomState::new(), counters, throttled: Vec::with_capacity(STEERED_MAX) }
    }

    pub(super) fn senders(&self) -> impl Iterator<Item = SteeredSender> {
        self.throttled.iter().map(|known| known.sender)
    }

    /// Counts a frame. Returns whether [`senders`](Self::senders) has changed.
    pub(super) fn count(&mut self, now: Instant, from: SocketAddr, worth: FrameWorth) -> bool {
        let (host, waste) = (network(from.ip()), u32::from(worth == FrameWorth::Wasted));
        let names = [SteeredSender::Port(from), SteeredSender::Host(host)];
        if let Some(known) = self.throttled.iter_mut().find(|it| names.contains(&it.sender)) {
            known.wasted = known.wasted.saturating_add(waste);
            return false;
        }
        let place = usize::try_from(self.hasher.hash_one(host) % u64::from(COUNTERS));
        let [useful, wasted] = &mut self.counters[place.unwrap_or(0)];
        let (useful, wasted) = (useful.add(now, 1 - waste), wasted.add(now, waste));
        if waste == 0 || !wasted.is_multiple_of(WASTED_MAX) {
            return false;
        }
        let is_its_port = |known: &ThrottledSender| match known.sender {
            SteeredSender::Port(other) => network(other.ip()) == host,
            SteeredSender::Host(_) => false,
        };
        let sender = if self.throttled.iter().filter(|it| is_its_port(it)).count() < PORTS_MAX {
            SteeredSender::Port(from)
        } else if wasted / 4 > useful {
            self.throttled.retain(|known| !is_its_port(known));
            SteeredSender::Host(host)
        } else {
            // Do not throttle a gateway for many sites: its traffic would not fit the overflow
            // queue.
            return false;
        };
        if self.throttled.len() == STEERED_MAX {
            return false;
        }
        warn!("{sender} floods this witness and is throttled; see `latido witness status`");
        self.throttled.push(ThrottledSender { sender, review_at: now + REVIEW, wasted: 0 });
        true
    }

    /// Forgets the senders whose floods have ended. Returns whether there were any.
    pub(super) fn review(&mut self, now: Instant) -> bool {
        let before = self.throttled.len();
        self.throttled.retain_mut(|known| {
            if now < known.review_at {
                return true;
            }
            known.review_at = now + REVIEW;
            let continues = std::mem::take(&mut known.wasted) >= WASTED_MAX;
            if !continues {
                info!("{} is no longer throttled", known.sender);
            }
            continues
        });
        self.throttled.len() < before
    }
}

#[cfg(test)]
mod tests {
    use super::FrameWorth::{Useful, Wasted};
    use super::*;

    /// The throttled senders after 10,000 frames from one host, `apart` µs apart.
    fn after(apart: u64, frame: fn(u16) -> (u16, FrameWorth)) -> (Floods, Vec<String>) {
        let mut floods = Floods::new();
        for number in 0..10_000 {
            let (now, (port, worth)) = (u64::from(number) * apart, frame(number));
            floods.count(Instant::from_micros(now), ([192, 0, 2, 1], port).into(), worth);
        }
        let senders = floods.senders().map(|sender| sender.to_string()).collect();
        (floods, senders)
    }

    #[test]
    fn no_more_than_necessary_is_throttled() {
        assert!(after(10, |_| (694, Useful)).1.is_empty());
        assert!(after(10_000, |_| (694, Wasted)).1.is_empty(), "a wrong key is no flood");
        assert_eq!(after(10, |_| (694, Wasted)).1, ["192.0.2.1:694"]);
        assert_eq!(after(10, |port| (port, Wasted)).1, ["192.0.2.1"]);
        let gateway = after(10, |port| (port, if port % 3 == 0 { Useful } else { Wasted }));
        assert!(gateway.1.iter().all(|sender| sender.contains(':')), "{:?}", gateway.1);
    }

    #[test]
    fn throttling_ends_after_the_flood() {
        let (mut floods, _) = after(10, |_| (694, Wasted));
        assert!(!floods.review(Instant::from_micros(11_000_000)));
        assert!(floods.review(Instant::from_micros(22_000_000)));
        assert_eq!(floods.senders().count(), 0);
    }
}
