//! The pause in replication after a peer has stalled the owner's writes.
//!
//! DRBD drops a peer that does not confirm a write, but reconnects at once. A failing disk, or a
//! link that loses large packets, would then stall the writes again and again.
use crate::drbd::DrbdResource;
use latido_platform::backoff::Backoff;
use std::time::{Duration, Instant};

const PAUSES: Backoff = Backoff::millis(30_000, 600_000);
/// The pauses begin anew after this long without a stall.
const STABLE: Duration = Duration::from_secs(3600);

#[derive(Default)]
pub(super) struct PeerStalls {
    /// The beginning and the length of the last pause.
    last: Option<(Instant, Duration)>,
    /// DRBD's count of timeouts.
    timeouts: u32,
}

impl PeerStalls {
    /// Whether replication should pause now.
    pub(super) fn pauses(&mut self, data: &DrbdResource, now: Instant) -> bool {
        if std::mem::replace(&mut self.timeouts, data.timeouts) < data.timeouts {
            let recent = self.last.filter(|(since, _)| now - *since < STABLE);
            self.last = Some((now, recent.map_or(PAUSES.first, |(_, pause)| PAUSES.after(pause))));
        }
        self.last.is_some_and(|(since, pause)| now < since + pause) && writes_alone(data)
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

    #[test]
    fn only_an_owner_that_writes_alone_pauses_and_longer_each_time() {
        let (mut state, mut stalls) = (DrbdState::default(), PeerStalls::default());
        state.read("exists resource name:v role:Primary");
        state.read("exists device name:v volume:0 disk:UpToDate");
        state.read("exists peer-device name:v volume:0 peer-disk:DUnknown");
        let (timeout, begun) = ("connection name:v connection:Timeout", Instant::now());
        for (second, change, expected) in [
            (0, timeout, false),
            (1, "peer-device name:v volume:0 peer-disk:Outdated", true),
            (2, "resource name:v suspended:fencing", false),
            (3, "resource name:v suspended:no", true),
            (30, "connection name:v connection:NetworkFailure", false),
            (50, timeout, true),
            (109, "", true),
            (110, "", false),
            (9000, timeout, true),
            (9001, "resource name:v role:Secondary", false),
            (9030, "resource name:v role:Primary", false),
        ] {
            state.read(&format!("change {change}"));
            let (data, now) = (state.of("v").expect("up"), begun + Duration::from_secs(second));
            assert_eq!(stalls.pauses(&data, now), expected, "at {second} s");
        }
    }
}
