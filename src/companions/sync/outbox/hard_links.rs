//! Tracking of hard links. A change to a file affects all its names, but the kernel reports only
//! one of them.
//!
//! Finding the other names requires a walk of all directories. Each walk covers all files changed
//! since the previous walk, and walks are limited to a small share of the time.
use super::backlog::PATHS_MAX;
use super::{SyncOutbox, rested};
use std::collections::BTreeSet;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::Path;
use std::time::{Duration, Instant};

/// The minimum interval between walks.
const BETWEEN: Duration = Duration::from_millis(500);

/// Changed files whose other names have yet to be found.
pub(super) struct HardLinks {
    /// Their inodes. A file with the same inode on another disk is also sent, which is harmless.
    wanted: BTreeSet<u64>,
    next_walk: Instant,
}

impl HardLinks {
    pub(super) fn new() -> HardLinks {
        HardLinks { wanted: BTreeSet::new(), next_walk: Instant::now() }
    }

    /// Records a changed path, so that its other hard links are searched for.
    pub(super) fn add(&mut self, path: &Path) {
        let Ok(found) = std::fs::symlink_metadata(path) else { return };
        if has_twins(&found) && self.wanted.len() < PATHS_MAX {
            self.wanted.insert(found.ino());
        }
    }

    /// The time until the next walk, or `None` if no walk is needed.
    pub(super) fn wait(&self) -> Option<Duration> {
        (!self.wanted.is_empty()).then(|| self.next_walk.saturating_duration_since(Instant::now()))
    }
}

impl SyncOutbox {
    /// Queues all names of the changed files together, because rsync preserves hard links only
    /// within one run.
    pub(super) fn note_twins(&self, twins: &mut HardLinks) {
        let wanted = std::mem::take(&mut twins.wanted);
        if wanted.is_empty() {
            return;
        }
        let began = Instant::now();
        let mut names = Vec::new();
        for root in &self.sync.paths {
            self.walk(root, &mut |path, found| {
                if has_twins(found) && wanted.contains(&found.ino()) {
                    names.extend(self.find(path, false, None));
                }
                names.len() < PATHS_MAX
            });
        }
        twins.next_walk = rested(began) + BETWEEN;
        match wanted.len().max(names.len()) < PATHS_MAX {
            true => self.lock().note(&names),
            false => self.lock().lose(),
        }
    }
}

fn has_twins(file: &Metadata) -> bool {
    file.is_file() && file.nlink() > 1
}
