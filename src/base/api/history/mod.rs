//! The event history, kept on disk: `latido events`, `latido report` and the page read it.
//!
//! The [`Journal`] writes each event to one of two bounded [`Ring`]s: one for group events, from
//! which availability is computed, and one for the rest. So a flapping link cannot push out last
//! month's takeover. An idle daemon writes nothing.
//!
//! The nodes' clocks differ, and some are unset until NTP answers. [`merge`] orders their records
//! despite that.
mod availability;
mod clock_steps;
mod corrections;
mod journal;
mod legacy;
mod merge;
mod outages;
mod peer_clock;
mod periods;
mod record;
mod ring;
mod story;

pub use availability::{Availability, Day, Objective, Outage, Span, availability};
pub use corrections::{complete_lengths, present_state};
pub use journal::{BATCH, Journal};
pub use merge::{merge, settle_times};
pub use outages::{NamedOutage, UNRECORDED, name_after, outages};
pub use peer_clock::{ClockReading, PeerClock, restore_peer_history};
pub use periods::is_absence;
pub use record::{EVENTS, HEALTH_EVENT, Record, RecordTerm};
pub use ring::Ring;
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

/// The records that the web companion has fetched from peers, one list per peer.
pub fn others(place: &Path) -> Vec<Vec<Record>> {
    let name = place.file_name().unwrap_or_default().to_string_lossy();
    let Some(rest) = name.strip_prefix("history-") else { return Vec::new() };
    let read = |place: PathBuf| {
        restore_peer_history(Ring::new(place.join(ELSEWHERE), OTHERS_BYTES).read())
    };
    places(&place.with_file_name(format!("desk-{rest}"))).into_iter().map(read).collect()
}

/// All records in a history directory, oldest first; empty if it does not exist.
pub fn read(place: &Path) -> Vec<Record> {
    let mut records: Vec<Record> = rings(place).iter().flat_map(Ring::read).collect();
    records.sort_by_key(|record| record.number);
    records.dedup_by_key(|record| record.number);
    settle_times(&mut records);
    records
}
