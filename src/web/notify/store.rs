//! Notification state on disk, which survives a restart of this process or the machine.
use super::ledger::IncidentLog;
use latido_config::{Durability, replace_file};
use std::fs::File;
use std::io::{self, Read};
use std::path::{Path, PathBuf};

/// More than this was not written by a desk, in bytes.
const LARGEST: u64 = 4 << 20;

/// The file in the one directory that the desk may write to.
pub(super) fn file(place: &Path) -> PathBuf {
    place.join("notices.json")
}

/// What was kept; nothing if it cannot be read.
pub(super) fn read(place: &Path) -> IncidentLog {
    let mut text = Vec::new();
    let file = File::open(file(place)).map(|file| file.take(LARGEST));
    let read = file.and_then(|mut file| file.read_to_end(&mut text));
    read.ok().and_then(|_| serde_json::from_slice(&text).ok()).unwrap_or_default()
}

/// Keeps this instead, whole or not at all.
///
/// # Errors
/// It cannot be written; what was kept before still is.
pub(super) fn write(place: &Path, book: &IncidentLog) -> io::Result<()> {
    replace_file(&file(place), &serde_json::to_vec(book)?, 0o600, Durability::PowerCut)
}
