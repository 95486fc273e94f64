//! The event history, kept on disk: `latido events`, `latido report` and the page read it.
//!
//! The [`Journal`] writes each event to one of two bounded [`Ring`]s: one for group events, from
//! which availability is computed, and one for the rest. So a flapping link cannot push out last
//! month's takeover. Before records are rotated away, their outages go into an [`OutageArchive`].
//! An idle daemon writes nothing.
//!
//! The nodes' clocks differ, and some are unset until NTP answers. [`merge`] orders their records
//! despite that.
mod archive;
mod availability;
mod clock_steps;
mod corrections;
mod coverage;
mod journal;
mod legacy;
mod merge;
mod outages;
mod peer_clock;
mod periods;
mod record;
mod ring;
mod span;
mod story;

pub use archive::{OutageArchive, RecordedHistory};
pub use availability::{Availability, Day, DayTally, Objective, Outage, TallyKind, availability};
pub use corrections::{complete_lengths, present_state};
pub use journal::{BATCH, Journal};
pub use merge::{merge, settle_times};
pub use outages::{NamedOutage, UNRECORDED, name_after, outages};
pub use peer_clock::{ClockReading, PeerClock, restore_peer_history};
pub use periods::is_absence;
pub use record::{EVENTS, HEALTH_EVENT, Record, RecordTerm};
pub use ring::Ring;
pub use span::Span;
pub use story::{StoryLine, story};

use std::path::{Path, PathBuf};

/// The size of each of the two files for group events. A typical record has 300 bytes.
const GROUPS_BYTES: u64 = 512 << 10;
/// The size of each of the two files for other events.
const OTHERS_BYTES: u64 = 256 << 10;

/// The name of the file that holds the copy of a peer's records.
pub const ELSEWHERE: &str = "all";

/// The path of a node's history directory.
pub fn place(state_dir: &Path, cluster: &str, node: &str) -> PathBuf {
    state_dir.join(format!("history-{}-{node}", cluster.replace('/', "_")))
}

/// The history directories in a state directory; usually one.
pub fn places(state_dir: &Path) -> Vec<PathBuf> {
    let entries = std::fs::read_dir(state_dir).into_iter().flatten().flatten();
    let is_ours = |path: &PathBuf| {
        let name = path.file_name().unwrap_or_default().to_string_lossy();
        name.starts_with("history-") && path.is_dir()
    };
    let mut found: Vec<PathBuf> = entries.map(|entry| entry.path()).filter(is_ours).collect();
    found.sort();
    found
}

/// The two rings of a history directory.
fn rings(place: &Path) -> [Ring; 2] {
    [Ring::new(place.join("groups"), GROUPS_BYTES), Ring::new(place.join("others"), OTHERS_BYTES)]
}

/// The web companion's directory, given the history directory of the same node.
pub fn companion_place(place: &Path) -> PathBuf {
    let name = place.file_name().unwrap_or_default().to_string_lossy();
    place.with_file_name(format!("desk-{}", name.strip_prefix("history-").unwrap_or_default()))
}

/// A reader of the ends of the stored histories.
#[derive(Clone, Copy, Debug)]
pub struct HistoryTail {
    bytes: u64,
    /// Since when nothing was left out; 0 if everything was read.
    pub complete_since: f64,
}

impl HistoryTail {
    /// Reads this many bytes of each ring.
    pub const fn of(bytes: u64) -> HistoryTail {
        HistoryTail { bytes, complete_since: 0.0 }
    }

    fn read(&mut self, ring: &Ring) -> Vec<Record> {
        let mut records = Vec::new();
        if !ring.each_of_last(self.bytes, |record| records.push(record)) {
            let first = records.iter().map(|it| it.time).find(|time| *time > 0.0);
            self.complete_since = self.complete_since.max(first.unwrap_or(f64::MAX));
        }
        records
    }

    /// The records in a history directory, oldest first; none if it does not exist.
    pub fn own(&mut self, place: &Path) -> Vec<Record> {
        in_order(rings(place).iter().flat_map(|ring| self.read(ring)).collect())
    }

    /// The records that the web companion has fetched from peers, one list per peer.
    pub fn others(&mut self, place: &Path) -> Vec<Vec<Record>> {
        let read = |place: PathBuf| {
            restore_peer_history(self.read(&Ring::new(place.join(ELSEWHERE), OTHERS_BYTES)))
        };
        places(&companion_place(place)).into_iter().map(read).collect()
    }
}

/// All records in a history directory, oldest first; empty if it does not exist.
pub fn read(place: &Path) -> Vec<Record> {
    HistoryTail::of(u64::MAX).own(place)
}

/// One node's records by their numbers, each once and with settled times.
fn in_order(mut records: Vec<Record>) -> Vec<Record> {
    records.sort_by_key(|record| record.number);
    records.dedup_by_key(|record| record.number);
    settle_times(&mut records);
    records
}
