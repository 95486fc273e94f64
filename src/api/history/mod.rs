//! The event history, kept on disk: `latido events`, `latido report` and the page read it.
//!
//! The daemon notes each event once ([`Journal`]), in two bounded files ([`Ring`]): what concerns
//! groups, from which their availability is counted, and everything else. So a cable that flaps for
//! a week cannot drive last month's takeover out. While nothing happens nothing is written.
//!
//! Nodes have clocks of their own, and some have none before they reach a time server.
//! [`merge`] puts the records of several nodes into one order all the same.
mod availability;
mod clock_steps;
mod corrections;
mod journal;
mod merge;
mod outages;
mod record;
mod ring;

pub use availability::{Availability, Day, Objective, Outage, Span, availability};
pub use corrections::{date_blackouts, present_state};
pub use journal::{BATCH, Journal};
pub use merge::{merge, settle_times};
pub use record::{EVENTS, HEALTH_EVENT, Record, RecordTerm};
pub use ring::Ring;

use std::path::{Path, PathBuf};

/// Bytes of each of the two files that hold what concerns groups. A usual record has 300.
const GROUPS_BYTES: u64 = 512 << 10;
/// The same for the rest.
const OTHERS_BYTES: u64 = 256 << 10;

/// The file of another node's records in its place.
pub const ELSEWHERE: &str = "all";

/// Where a node of a cluster keeps its history.
pub fn place(state_dir: &Path, cluster: &str, node: &str) -> PathBuf {
    state_dir.join(format!("history-{}-{node}", cluster.replace('/', "_")))
}

/// All places in a state directory: mostly one.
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

/// The two files of a place.
fn rings(place: &Path) -> [Ring; 2] {
    [Ring::new(place.join("groups"), GROUPS_BYTES), Ring::new(place.join("others"), OTHERS_BYTES)]
}

/// What the desk of this node has heard of the other ones, a list for each.
pub fn others(place: &Path) -> Vec<Vec<Record>> {
    let name = place.file_name().unwrap_or_default().to_string_lossy();
    let Some(rest) = name.strip_prefix("history-") else { return Vec::new() };
    let read = |place: PathBuf| {
        let mut records = Ring::new(place.join(ELSEWHERE), OTHERS_BYTES).read();
        settle_times(&mut records);
        records
    };
    places(&place.with_file_name(format!("desk-{rest}"))).into_iter().map(read).collect()
}

/// Everything that is kept in a place, oldest first; nothing if there is no such place.
pub fn read(place: &Path) -> Vec<Record> {
    let mut records: Vec<Record> = rings(place).iter().flat_map(Ring::read).collect();
    records.sort_by_key(|record| record.number);
    records.dedup_by_key(|record| record.number);
    settle_times(&mut records);
    records
}
