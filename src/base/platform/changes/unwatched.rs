//! Periodic scans of the directories beyond inotify's watch limit.
//!
//! Every change updates the ctime, which programs cannot set back, so no per-file state is needed.
use super::{FsChangeKind, FsChanges};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// The minimum time between scans.
const PAUSE: Duration = if cfg!(test) { Duration::from_secs(1) } else { Duration::from_secs(30) };
/// The pause is at least this many times as long as the last scan.
const PAUSE_FACTOR: u32 = 50;
/// Seconds by which scans overlap, because file timestamps come from a coarser clock.
const MARGIN: i64 = 2;

#[derive(Default)]
pub(super) struct Unwatched {
    /// Directories with unwatched descendants. The value is true if they are unwatched themselves.
    tops: BTreeMap<PathBuf, bool>,
    /// The number of unwatched directories.
    pub(super) count: usize,
    /// The start of the last scan, in Unix time.
    last: i64,
    next: Option<Instant>,
}

impl Unwatched {
    /// Registers an unwatched directory below `top`, or `top` if `itself` is true.
    pub(super) fn add(&mut self, top: &Path, itself: bool) {
        self.count += 1;
        if self.next.is_none() {
            self.next = Some(Instant::now() + PAUSE);
            self.last = unix_seconds();
        }
        if itself || !top.ancestors().any(|above| self.tops.contains_key(above)) {
            self.tops.insert(top.to_owned(), itself);
        }
    }

    pub(super) fn is_due(&self) -> bool {
        self.next.is_some_and(|next| Instant::now() >= next)
    }

    /// Reports what has changed since the last scan.
    pub(super) fn scan(&mut self, seen: &mut FsChanges) {
        let (start, now) = (Instant::now(), unix_seconds());
        if now < self.last {
            // The clock was set back, so ctimes cannot be compared.
            seen.lost = true;
        } else {
            let since = self.last - MARGIN;
            for (top, itself) in &self.tops {
                let changed = |top: &Path| top.metadata().is_ok_and(|top| top.ctime() >= since);
                if *itself && changed(top) {
                    seen.push(top.clone(), FsChangeKind::Tree);
                } else {
                    scan_below(top, since, seen);
                }
            }
        }
        self.last = now;
        self.next = Some(Instant::now() + PAUSE.max(start.elapsed() * PAUSE_FACTOR));
    }
}

/// Reports every entry below `top` whose ctime is at least `since`.
fn scan_below(top: &Path, since: i64, seen: &mut FsChanges) {
    let mut directories = vec![top.to_owned()];
    while let Some(directory) = directories.pop() {
        let Ok(entries) = std::fs::read_dir(&directory) else { continue };
        for entry in entries.flatten() {
            let Ok(found) = entry.metadata() else { continue };
            let is_new = found.ctime() >= since;
            if is_new {
                // A changed directory may have lost entries, so report the whole tree.
                let what = if found.is_dir() { FsChangeKind::Tree } else { FsChangeKind::Entry };
                seen.push(entry.path(), what);
            } else if found.is_dir() {
                directories.push(entry.path());
            }
        }
    }
}

/// Unix time in seconds, comparable with a ctime.
fn unix_seconds() -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.map_or(0, |now| i64::try_from(now.as_secs()).unwrap_or(i64::MAX))
}
