//! The records that a node keeps: `flight` in its state directory, each called by its number.
use super::record::{Dump, DumpHeader, Unreadable};
use latido_core::time::Instant;
use std::fs;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

/// No record is longer.
const LONGEST: u64 = 4 << 20;

/// Where the records stand.
pub fn dir(state_dir: &Path) -> PathBuf {
    state_dir.join("flight")
}

/// All records with their numbers, the oldest first.
pub fn all(dir: &Path) -> Vec<(u32, PathBuf)> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    let numbered = |entry: fs::DirEntry| {
        let number = entry.file_name().to_str()?.parse().ok()?;
        Some((number, entry.path()))
    };
    let mut all: Vec<(u32, PathBuf)> = entries.filter_map(numbered).collect();
    all.sort();
    all
}

/// The name of the next one.
///
/// # Errors
/// The directory cannot be read.
pub fn next(dir: &Path) -> io::Result<PathBuf> {
    fs::read_dir(dir)?;
    let last = all(dir).last().map_or(0, |(number, _)| *number);
    Ok(dir.join(last.saturating_add(1).to_string()))
}

/// Removes the oldest but `kept`. What cannot be removed now is removed later.
pub fn thin_out(dir: &Path, kept: usize) {
    let all = all(dir);
    for (_, path) in all.iter().take(all.len().saturating_sub(kept)) {
        let _ = fs::remove_file(path);
    }
}

/// Reads a record.
///
/// # Errors
/// The file cannot be read, or is none: the inner error is [`Unreadable`].
pub fn read(path: &Path) -> io::Result<Dump> {
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(LONGEST).read_to_end(&mut bytes)?;
    let none = |why: Unreadable| io::Error::new(io::ErrorKind::InvalidData, why);
    Dump::decode(&bytes).map_err(none)
}

/// The latest record that tells of what happened at `at` in that `boot` of this machine, which may
/// be named by the first digits of its id.
pub fn find(dir: &Path, boot: &str, at: Instant) -> Option<(u32, PathBuf)> {
    let tells = |(_, path): &(u32, PathBuf)| {
        read(path).is_ok_and(|record| {
            let DumpHeader { boot: its, at: end, .. } = &record.head;
            !boot.is_empty() && its.starts_with(boot) && (record.began()..=*end).contains(&at)
        })
    };
    all(dir).into_iter().rev().find(tells)
}
