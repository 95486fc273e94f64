//! The numbered flight records in the `flight` subdirectory of a node's state directory.
use super::record::{Dump, DumpHeader, Unreadable};
use latido_core::time::Instant;
use std::fs;
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

/// The maximum size of a record, in bytes.
const SIZE_MAX: u64 = 4 << 20;

/// The directory of the records.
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

/// The path for the next record.
///
/// # Errors
/// The directory cannot be read.
pub fn next(dir: &Path) -> io::Result<PathBuf> {
    fs::read_dir(dir)?;
    let last = all(dir).last().map_or(0, |(number, _)| *number);
    Ok(dir.join(last.saturating_add(1).to_string()))
}

/// Removes all but the newest `kept` records. Errors are ignored, because the next call retries.
pub fn thin_out(dir: &Path, kept: usize) {
    let all = all(dir);
    for (_, path) in all.iter().take(all.len().saturating_sub(kept)) {
        let _ = fs::remove_file(path);
    }
}

/// Reads a record.
///
/// # Errors
/// An I/O error. If the file is not a valid record, the error wraps [`Unreadable`].
pub fn read(path: &Path) -> io::Result<Dump> {
    let mut bytes = Vec::new();
    fs::File::open(path)?.take(SIZE_MAX).read_to_end(&mut bytes)?;
    let invalid = |why: Unreadable| io::Error::new(io::ErrorKind::InvalidData, why);
    Dump::decode(&bytes).map_err(invalid)
}

/// Finds the newest record that covers the time `at`. `boot` is a boot id or a prefix of one.
pub fn find(dir: &Path, boot: &str, at: Instant) -> Option<(u32, PathBuf)> {
    let covers = |(_, path): &(u32, PathBuf)| {
        read(path).is_ok_and(|record| {
            let DumpHeader { boot: recorded_boot, at: end, .. } = &record.head;
            !boot.is_empty()
                && recorded_boot.starts_with(boot)
                && (record.began()..=*end).contains(&at)
        })
    };
    all(dir).into_iter().rev().find(covers)
}
