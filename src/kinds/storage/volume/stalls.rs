//! The pause in replication after a peer has stalled the owner's writes.
//!
//! DRBD drops a peer that does not confirm a write, but reconnects at once. A failing disk, or a
//! link that loses large packets, would then stall the writes again and again.
//!
//! A pause normally begins once the `fence-peer` handler has let the owner write alone. If DRBD
//! reconnects sooner than the handler ends, that never happens, and the next stall follows. Then
//! the owner disconnects first, and waits for the handler afterwards.
use crate::drbd::DrbdResource;
use latido_platform::backoff::Backoff;
use std::time::{Duration, Instant};

const PAUSES: Backoff = Backoff::millis(30_000, 600_000);
/// The pauses begin anew after this long without a stall.
const STABLE: Duration = Duration::from_secs(3600);
/// A frozen owner stays disconnected this long for its handler.
const HANDLER_WAIT: Duration = Duration::from_secs(30);

#[derive(Default)]
pub(super) struct PeerStalls {
    /// The beginning and the length of the last pause.
    last: Option<(Instant, Duration)>,
    /// DRBD's count of timeouts.
    timeouts: u32,
    /// When the peer stalled again during a pause, until the writes have resumed.
    relapse: Option<Instant>,
}

impl PeerStalls {
    /// Whether replication should pause now.
    pub(super) fn pauses(&mut self, data: &DrbdResource, now: Instant) -> bool {
        if std::mem::replace(&mut self.timeouts, data.timeouts) < data.timeouts {
            self.relapse = self.is_running(now).then_some(now);
            let recent = self.last.filter(|(since, _)| now - *since < STABLE);
            self.last = Some((now, recent.map_or(PAUSES.first, |(_, pause)| PAUSES.after(pause))));
        }
        let is_owner = data.primary && data.is_up_to_date();
        if !is_owner || writes_alone(data) || self.has_waited(now) && !data.is_alone() {
            self.relapse = None;
        }
        let awaits_handler = self.relapse.is_some() && !self.has_waited(now);
        awaits_handler || self.is_running(now) && writes_alone(data)
    }

    /// Whether the wait for the handler is over. If the writes are still frozen, only the peer's
    /// return resumes them.
    pub(super) fn has_waited(&self, now: Instant) -> bool {
        self.relapse.is_some_and(|since| now >= since + HANDLER_WAIT)
    }

    fn is_running(&self, now: Instant) -> bool {
        self.last.is_some_and(|(since, pause)| now < since + pause)
    }
}

/// Whether a disconnect would neither freeze the writes nor give up a current copy.
fn writes_alone(data: &DrbdResource) -> bool {
    let mut theirs = data.peers.iter().flat_map(|peer| &peer.disks);
    let is_behind = theirs.all(|disk| disk == "Outdated" || disk == "Inconsistent");
    data.primary && data.is_up_to_date() && data.suspended.is_none() && is_behind
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::drbd::DrbdState;

    const TIMEOUT: &str = "connection name:v connection:Timeout";

    /// The keeper of an owner that has just lost its peer.
    struct Owner {
        state: DrbdState,
        stalls: PeerStalls,
        begun: Instant,
    }

    impl Owner {
        fn new() -> Owner {
            let mut state = DrbdState::default();
            state.read("exists resource name:v role:Primary");
            state.read("exists device name:v volume:0 disk:UpToDate");
            state.read("exists peer-device name:v volume:0 peer-disk:DUnknown");
            Owner { state, stalls: PeerStalls::default(), begun: Instant::now() }
        }

        /// Applies one of DRBD's events. Returns `pauses` and `has_waited`.
        fn at(&mut self, second: u64, change: &str) -> (bool, bool) {
            self.state.read(&format!("change {change}"));
            let now = self.begun + Duration::from_secs(second);
            let pauses = self.stalls.pauses(&self.state.of("v").expect("up"), now);
            (pauses, self.stalls.has_waited(now))
        }
    }

    #[test]
    fn only_an_owner_that_writes_alone_pauses_and_longer_each_time() {
        let mut owner = Owner::new();
        for (second, change, expected) in [
            (0, TIMEOUT, false),
            (1, "peer-device name:v volume:0 peer-disk:Outdated", true),
            (2, "resource name:v suspended:fencing", false),
            (3, "resource name:v suspended:no", true),
            (30, "connection name:v connection:NetworkFailure", false),
            (50, TIMEOUT, true),
            (109, "", true),
            (110, "", false),
            (9000, TIMEOUT, true),
            (9001, "resource name:v role:Secondary", false),
            (9030, "resource name:v role:Primary", false),
        ] {
            assert_eq!(owner.at(second, change), (expected, false), "at {second} s");
        }
    }

    #[test]
    fn after_a_second_stall_a_frozen_owner_disconnects_but_not_for_ever() {
        let mut owner = Owner::new();
        for (second, change, expected) in [
            (0, TIMEOUT, (false, false)),
            (2, "connection name:v connection:Connected", (false, false)),
            (14, TIMEOUT, (true, false)),
            (14, "resource name:v suspended:fencing", (true, false)),
            (15, "connection name:v connection:StandAlone", (true, false)),
            (44, "", (false, true)),
            (45, "connection name:v connection:Connecting", (false, false)),
            // A later disconnection is intended, and is left alone.
            (50, "connection name:v connection:StandAlone", (false, false)),
        ] {
            assert_eq!(owner.at(second, change), expected, "at {second} s");
        }
    }
}
