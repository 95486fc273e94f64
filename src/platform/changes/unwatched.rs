//! Directories for which inotify has no watch left: their changes are found by looking.
//!
//! Whatever happens to a file or in a directory sets its change time (ctime), which nobody can set
//! back. So nothing has to be remembered of them.
use super::{FsChangeKind, FsChanges};
use std::collections::BTreeMap;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, Instant, SystemTime, UNIX_EPOCH};

/// Between two looks, at least; a test does not wait for so long.
const PAUSE: Duration = if cfg!(test) { Duration::from_secs(1) } else { Duration::from_secs(30) };
/// A look may take this part of the time.
const SHARE: u32 = 50;
/// What changed so shortly before the last look is told again: the clocks of the kernel differ.
const MARGIN: i64 = 2;

/// What is not watched.
#[derive(Default)]
pub(super) struct Unwatched {
    /// Directories below which some are not watched; true: they themselves are not, either.
    tops: BTreeMap<PathBuf, bool>,
    /// How many are not watched.
    pub(super) count: usize,
    /// When the last look began, in seconds of the clock, and when the next one does.
    last: i64,
    next: Option<Instant>,
}

impl Unwatched {
    /// Something below a directory is not watched, or itself neither.
    pub(super) fn add(&mut self, top: &Path, itself: bool) {
        self.count += 1;
        if self.next.is_none() {
            self.next = Some(Instant::now() + PAUSE);
            self.last = clock();
        }
        if itself || !top.ancestors().any(|above| self.tops.contains_key(above)) {
            self.tops.insert(top.to_owned(), itself);
        }
    }

    /// Whether it is time for a look.
    pub(super) fn is_due(&self) -> bool {
        self.next.is_some_and(|next| Instant::now() >= next)
    }

    /// Tells what has changed since the last look.
    pub(super) fn look(&mut self, seen: &mut FsChanges) {
        let (start, now) = (Instant::now(), clock());
        if now < self.last {
            // The clock was set back: the times tell nothing.
            seen.lost = true;
        } else {
            let since = self.last - MARGIN;
            for (top, itself) in &self.tops {
                let changed = |top: &Path| top.metadata().is_ok_and(|top| top.ctime() >= since);
                if *itself && changed(top) {
                    seen.push(top.clone(), FsChangeKind::Tree);
                } else {
                    look_below(top, since, seen);
                }
            }
        }
        self.last = now;
        self.next = Some(Instant::now() + PAUSE.max(start.elapsed() * SHARE));
    }
}

/// Everything below a directory that has changed since then.
fn look_below(top: &Path, since: i64, seen: &mut FsChanges) {
    let mut directories = vec![top.to_owned()];
    while let Some(directory) = directories.pop() {
        let Ok(entries) = std::fs::read_dir(&directory) else { continue };
        for entry in entries.flatten() {
            let Ok(found) = entry.metadata() else { continue };
            let is_new = found.ctime() >= since;
            if is_new {
                // In a directory that has changed something may be gone: it is told as a whole.
                let what = if found.is_dir() { FsChangeKind::Tree } else { FsChangeKind::Entry };
                seen.push(entry.path(), what);
            } else if found.is_dir() {
                directories.push(entry.path());
            }
        }
    }
}

/// Seconds of the clock by which the kernel marks files.
fn clock() -> i64 {
    let now = SystemTime::now().duration_since(UNIX_EPOCH);
    now.map_or(0, |now| i64::try_from(now.as_secs()).unwrap_or(i64::MAX))
}
