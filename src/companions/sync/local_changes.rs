//! Detection of changes that other programs make to a standby's files, so that the receiver can
//! revert them.
//!
//! If this node took over before the repair, its peers would treat missing files as intentional
//! deletions and keep no copies. So it must know whether its files still match the owner's. When
//! unsure it assumes that they do not, which only causes unnecessary conflict copies.
use super::pattern::Patterns;
use super::subprocess::Halt;
use latido_config::FileSync;
use latido_platform::changes::{FsChange, FsChangeKind, FsWatcher};
use latido_platform::process::Wake;
use latido_platform::thread::lock;
use rustix::fd::AsFd;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::ops::Bound::{Included, Unbounded};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The intervals for reading the kernel's queue: during a commit, and otherwise.
const PAUSES: (Duration, Duration) = (Duration::from_millis(50), Duration::from_secs(1));
/// How long the first comparison waits for the watch. Without it, local changes could be missed.
const READY: Duration = Duration::from_secs(5);
/// How long a takeover waits for the last read of the kernel's event queue.
const LAST_READ_TIMEOUT: Duration = Duration::from_millis(200);
/// The polling interval while waiting for the watcher thread.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// Maximum number of changed paths that are repaired individually. More trigger a full comparison.
const PATHS_MAX: usize = 1000;

/// What other programs have changed.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct LocalChanges {
    pub(super) paths: BTreeSet<PathBuf>,
    /// Other paths may have changed too.
    pub(super) more: bool,
    /// The change counter, for [`LocalWatcher::repaired`].
    pub(super) count: u64,
}

/// Detects local changes to the files of one `[[sync]]` while this node receives them.
pub(super) struct LocalWatcher {
    roots: Vec<PathBuf>,
    patterns: Patterns,
    /// Set when the receiver starts changing files.
    busy: Wake,
    /// Signalled when there are changes to repair.
    found: Arc<Wake>,
    state: Mutex<LocalWatchState>,
}

#[derive(Default)]
struct LocalWatchState {
    /// Setting up the watch has been attempted; `changes` is the result.
    tried: bool,
    changes: Option<FsWatcher>,
    /// The paths that the receiver is changing, with the inode of each directory that should
    /// remain. Events alone would not reveal that another program has moved such a directory.
    own: BTreeMap<PathBuf, Option<u64>>,
    /// The paths in `own` that the receiver has written. They are later checked for existence,
    /// because events do not show which process deleted a file.
    arrived: BTreeSet<PathBuf>,
    /// Counts the reads that may have found a local change.
    count: u64,
    /// The value of `count` up to which local changes have been repaired.
    repaired: Option<u64>,
    /// The local changes that the receiver has not collected yet.
    found: LocalChanges,
    /// Watching is paused during a first copy, which would flood the kernel's queue.
    paused: bool,
}

impl LocalWatcher {
    pub(super) fn new(sync: &FileSync, found: Arc<Wake>) -> io::Result<LocalWatcher> {
        let (roots, patterns) = (sync.paths.clone(), Patterns::new(&sync.exclude));
        Ok(LocalWatcher { roots, patterns, busy: Wake::new()?, found, state: Mutex::default() })
    }

    /// The body of the watcher thread.
    pub(super) fn watch(&self, halt: &Halt) {
        // Hold no lock here, because with inotify this walks all directories.
        let changes = FsWatcher::watch(&self.roots).ok();
        let mut state = lock(&self.state);
        (state.tried, state.changes) = (true, changes);
        state.count += 1;
        while !halt.is_requested() {
            self.busy.clear();
            self.process_events(&mut state);
            let is_idle = state.own.is_empty();
            drop(state);
            match is_idle {
                true => halt.wait(Some(self.busy.as_fd()), PAUSES.1),
                false => halt.wait(None, PAUSES.0),
            }
            state = lock(&self.state);
        }
    }

    /// Expects a change by the receiver to this path and its parent directories.
    pub(super) fn expect(&self, path: &Path) {
        let mut state = lock(&self.state);
        if state.own.is_empty() {
            // All events so far come from other programs.
            self.process_events(&mut state);
            self.busy.set();
        }
        for path in path.ancestors() {
            if state.own.contains_key(path) {
                break;
            }
            state.own.insert(path.to_owned(), directory(path));
        }
    }

    /// Expects the receiver to remove or rename this path with its contents.
    pub(super) fn expect_gone(&self, path: &Path) {
        self.expect(path);
        let mut state = lock(&self.state);
        let from = state.own.range_mut::<Path, _>((Included(path), Unbounded));
        from.take_while(|(other, _)| other.starts_with(path)).for_each(|(_, inode)| *inode = None);
        let from = state.arrived.range::<Path, _>((Included(path), Unbounded));
        for gone in from.take_while(|it| it.starts_with(path)).cloned().collect::<Vec<_>>() {
            state.arrived.remove(&gone);
        }
    }

    /// Records that the receiver has made all expected changes.
    pub(super) fn done(&self) {
        let mut state = lock(&self.state);
        self.process_events(&mut state);
        let mut gone = std::mem::take(&mut state.arrived);
        gone.retain(|path| std::fs::symlink_metadata(path).is_err());
        if !gone.is_empty() {
            self.report(&mut state, gone, false);
        }
        if state.own.iter().any(|(path, inode)| inode.is_some() && *inode != directory(path)) {
            state.count += 1;
            state.found.more = true;
        }
        state.own.clear();
    }

    /// Records that the receiver has written these paths.
    pub(super) fn arrived(&self, paths: Vec<PathBuf>) {
        lock(&self.state).arrived.extend(paths);
    }

    /// Runs `fill`, which fills an empty directory, with the watcher paused, because watching would
    /// double the work. The next comparison finds any changes that other programs make meanwhile.
    pub(super) fn unwatched<T>(&self, fill: impl FnOnce() -> T) -> T {
        let mut state = lock(&self.state);
        (state.paused, state.changes) = (true, None);
        drop(state);
        let filled = fill();
        let changes = FsWatcher::watch(&self.roots).ok();
        let mut state = lock(&self.state);
        (state.paused, state.changes) = (false, changes);
        filled
    }

    /// Takes the changes by other programs since the last call.
    pub(super) fn take(&self) -> Option<LocalChanges> {
        let mut state = lock(&self.state);
        let found = LocalChanges { count: state.count, ..std::mem::take(&mut state.found) };
        if found.more {
            state.repaired = None;
        }
        (found.more || !found.paths.is_empty()).then_some(found)
    }

    /// Records that these paths match the owner's again.
    pub(super) fn repaired(&self, found: &LocalChanges) {
        let mut state = lock(&self.state);
        state.repaired = state.repaired.map(|repaired| repaired.max(found.count));
    }

    /// Marks the start of a full comparison. Pass the result to [`compared`](Self::compared).
    pub(super) fn comparing(&self, halt: &Halt) -> u64 {
        let end = Instant::now() + READY;
        while !lock(&self.state).tried && !halt.is_requested() && Instant::now() < end {
            halt.wait(None, POLL_INTERVAL);
        }
        self.done();
        lock(&self.state).count
    }

    /// Records that the full comparison has succeeded.
    pub(super) fn compared(&self, count: u64) {
        lock(&self.state).repaired = Some(count);
    }

    /// Stops watching, after the receiver has stopped. Returns whether the files are known to be
    /// untouched, and the watcher for reuse as owner: kernel limits may not allow a second one.
    pub(super) fn end(&self) -> (bool, Option<FsWatcher>) {
        let end = Instant::now() + LAST_READ_TIMEOUT;
        while Instant::now() < end {
            if let Ok(mut state) = self.state.try_lock() {
                // Waking the watcher makes it check for replaced directories too.
                state.changes.iter().for_each(|changes| changes.waker().set());
                self.process_events(&mut state);
                return (
                    state.repaired == Some(state.count) && !state.paused,
                    state.changes.take(),
                );
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        (false, None)
    }

    /// Processes pending file system events.
    fn process_events(&self, state: &mut LocalWatchState) {
        if state.paused {
            return;
        }
        if state.changes.as_ref().is_some_and(|changes| changes.coverage().unwatched > 0) {
            // Drop a partial watch: it proves nothing, and keeps rescanning unwatched directories.
            state.changes = None;
        }
        let seen = state.changes.as_mut().and_then(|changes| changes.read(Duration::ZERO).ok());
        let Some(seen) = seen else {
            state.changes = None;
            state.count += 1;
            return;
        };
        // The receiver sets the times of the `paths` themselves; `replaced` covers the rest.
        let is_strange = |path: &PathBuf| {
            let is_own = state.own.contains_key(path) || self.roots.contains(path) && path.is_dir();
            !is_own && self.patterns.carry(&self.roots, path, path.is_dir())
        };
        let mut strange = BTreeSet::new();
        for FsChange { path, what } in &seen.changes {
            let from = if let FsChangeKind::Moved { from } = what { Some(from) } else { None };
            strange.extend(from.into_iter().chain([path]).filter(|it| is_strange(it)).cloned());
        }
        if seen.lost || seen.replaced || !strange.is_empty() {
            self.report(state, strange, seen.lost || seen.replaced);
        }
    }

    /// Records changes by other programs. `more`: the list may be incomplete.
    fn report(&self, state: &mut LocalWatchState, paths: BTreeSet<PathBuf>, more: bool) {
        state.count += 1;
        let room = PATHS_MAX.saturating_sub(state.found.paths.len());
        state.found.more |= more || paths.len() > room;
        state.found.paths.extend(paths.into_iter().take(room));
        self.found.set();
    }
}

/// The inode of the directory at this path.
fn directory(path: &Path) -> Option<u64> {
    std::fs::symlink_metadata(path).ok().filter(|found| found.is_dir()).map(|found| found.ino())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::{TempDir, on_own_disk};
    use std::fs;

    #[test]
    fn a_directory_is_missed_that_is_moved_away_while_a_file_arrives_in_it() {
        for is_moved in [false, true] {
            on_own_disk(|| {
                let ground = TempDir::new();
                let (roots, site) = (vec![ground.path("www")], ground.path("www/site"));
                fs::create_dir_all(&site).expect("made");
                let changes = Some(FsWatcher::watch(&roots).expect("inotify or fanotify"));
                let state = Mutex::new(LocalWatchState {
                    changes,
                    repaired: Some(0),
                    ..LocalWatchState::default()
                });
                let (patterns, busy) = (Patterns::default(), Wake::new().expect("a descriptor"));
                let found = Arc::new(Wake::new().expect("a descriptor"));
                let watcher = LocalWatcher { roots, patterns, busy, found, state };
                watcher.expect(&site.join("page"));
                if is_moved {
                    fs::rename(&site, ground.path("away")).expect("moved");
                }
                fs::create_dir_all(&site).expect("made");
                fs::write(site.join("page"), "text").expect("written");
                watcher.done();
                assert_eq!(watcher.end().0, !is_moved);
            });
        }
    }
}
