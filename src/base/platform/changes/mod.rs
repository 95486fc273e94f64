//! Recursive watching of directories for changes.
//!
//! fanotify(7) is preferred, because it watches whole file systems at no cost per directory. It
//! needs root and Linux 5.9. The fallback (in containers, and on some overlays and btrfs
//! subvolumes) is inotify(7), with a watch on each directory.
//!
//! A change only says which path to examine: by then the path may have changed again or be gone.
//! Writes through a memory map are reported when the file is closed.
mod fanotify;
mod inotify;
mod mounts;
#[cfg(test)]
mod tests;
mod unwatched;

pub use mounts::{disks_below, missing_mount, mount_of};

use super::process::{Wake, wait_readable};
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use std::collections::BTreeSet;
use std::io;
use std::os::fd::{AsFd, BorrowedFd};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The interval for checking whether a watched directory was replaced.
const CHECK_INTERVAL: Duration = Duration::from_secs(1);
/// A pause after irrelevant events, which other programs may cause continuously.
const PAUSE: Duration = Duration::from_millis(20);

/// A change in the file system.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FsChange {
    /// The changed path. It starts with a watched directory's path as given, not canonicalized.
    pub path: PathBuf,
    /// The kind of change.
    pub what: FsChangeKind,
}

/// The kind of a file system change.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FsChangeKind {
    /// The entry was created or removed, or its content or attributes changed.
    Entry,
    /// A directory appeared, possibly with contents.
    Tree,
    /// A file or a directory was renamed within the directories that are watched.
    Moved {
        /// The previous path.
        from: PathBuf,
    },
}

/// The result of one [`FsWatcher::read`].
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FsChanges {
    /// The changes, in chronological order.
    pub changes: Vec<FsChange>,
    /// Events were lost, usually in a queue overflow. The caller must rescan everything.
    pub lost: bool,
    /// A watched directory was replaced, or a disk was mounted below it. Files that are now missing
    /// must not be treated as deleted.
    pub replaced: bool,
}

impl FsChanges {
    /// Appends a change, unless it equals the last one.
    fn push(&mut self, path: PathBuf, what: FsChangeKind) {
        let change = FsChange { path, what };
        if self.changes.last() != Some(&change) {
            self.changes.push(change);
        }
    }

    fn is_empty(&self) -> bool {
        self.changes.is_empty() && !self.lost
    }
}

/// The mechanism that detects changes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Means {
    /// fanotify(7), which watches whole file systems.
    Fanotify,
    /// inotify(7), which watches each directory separately.
    Inotify,
}

/// Statistics of a watcher.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Coverage {
    /// The backend in use.
    pub means: Means,
    /// The number of directories, including unwatched ones; 0 with fanotify.
    pub directories: usize,
    /// Directories beyond the kernel's watch limit. They are scanned at most every 30 seconds.
    pub unwatched: usize,
}

/// fanotify or inotify. A `place` is a watched root or a mount point below one.
trait FsBackend: Send {
    fn fd(&self) -> BorrowedFd<'_>;
    /// Watches `place` recursively, replacing any existing watch.
    fn add(&mut self, place: &Path) -> io::Result<()>;
    /// Stops watching `place`.
    fn remove(&mut self, place: &Path);
    /// Reads the queued events without blocking.
    fn read(&mut self, seen: &mut FsChanges) -> io::Result<()>;
    /// The paths that were written to, created or moved in, until the caller clears them.
    fn written(&mut self) -> &mut BTreeSet<PathBuf>;
    /// The places whose watch was ended by an unmount, even if they have been mounted again.
    fn unmounted(&mut self) -> Vec<PathBuf>;
    /// Scans the directories that have no watch, if a scan is due.
    fn scan_unwatched(&mut self, seen: &mut FsChanges);
    fn coverage(&self) -> Coverage;
}

/// A watched path, and its device and inode at the last check.
#[derive(Clone)]
struct Root {
    path: PathBuf,
    identity: Option<(u64, u64)>,
    /// Its inode, size, time, mode and owners, if it is a single file. Such a file is polled.
    file: Option<[i128; 7]>,
}

impl Root {
    /// The directory's device and inode numbers, or `None` if it does not exist. Follows symlinks.
    fn current_identity(&self) -> Option<(u64, u64)> {
        let found = std::fs::metadata(&self.path).ok().filter(std::fs::Metadata::is_dir)?;
        Some((found.dev(), found.ino()))
    }

    /// Whether it is or was a single file, and has changed since the last call.
    fn poll_file(&mut self) -> bool {
        let found = std::fs::symlink_metadata(&self.path).ok().filter(std::fs::Metadata::is_file);
        let now = found.map(|it| {
            let [mode, user, group] = [it.mode(), it.uid(), it.gid()].map(i128::from);
            let [seconds, nanos] = [it.mtime(), it.mtime_nsec()].map(i128::from);
            [it.ino().into(), it.len().into(), seconds, nanos, mode, user, group]
        });
        std::mem::replace(&mut self.file, now) != now
    }

    fn is_replaced(&self) -> bool {
        self.current_identity() != self.identity
    }
}

/// A snapshot of a watcher's directories and mounts.
#[derive(Clone, Default)]
pub struct WatchedDirs {
    roots: Vec<Root>,
    mounted: BTreeSet<PathBuf>,
}

impl WatchedDirs {
    /// Whether nothing has been replaced, mounted or unmounted since the snapshot was taken.
    pub fn is_current(&self) -> bool {
        !self.roots.iter().any(Root::is_replaced) && mounts_below(&self.roots) == self.mounted
    }
}

fn mounts_below(roots: &[Root]) -> BTreeSet<PathBuf> {
    mounts::below(roots.iter().map(|root| root.path.as_path()))
}

/// A recursive watcher of directories and single files.
pub struct FsWatcher {
    roots: Vec<Root>,
    /// The mount points below the roots.
    mounted: BTreeSet<PathBuf>,
    mounts: mounts::Mounts,
    watcher: Box<dyn FsBackend>,
    wake: Arc<Wake>,
    next_check: Instant,
}

impl FsWatcher {
    /// Starts watching `roots` recursively. A root that is created, replaced or mounted later is
    /// reported as a [`FsChangeKind::Tree`] within a second. Symbolic links are followed only if
    /// they are roots. A root that is a file is polled every second.
    ///
    /// # Errors
    /// `fs.inotify.max_user_instances` or the descriptor limit is reached.
    pub fn watch(roots: &[PathBuf]) -> io::Result<FsWatcher> {
        match Self::by(Means::Fanotify, roots) {
            Ok(changes) => Ok(changes),
            Err(_) => Self::by(Means::Inotify, roots),
        }
    }

    fn by(means: Means, roots: &[PathBuf]) -> io::Result<FsWatcher> {
        let root = |path: &PathBuf| Root { path: path.clone(), identity: None, file: None };
        let mut changes = FsWatcher {
            roots: roots.iter().map(root).collect(),
            mounted: BTreeSet::new(),
            mounts: mounts::Mounts::open(),
            watcher: match means {
                Means::Fanotify => Box::new(fanotify::Fanotify::new()?),
                Means::Inotify => Box::new(inotify::Inotify::new()?),
            },
            wake: Arc::new(Wake::new()?),
            next_check: Instant::now() + CHECK_INTERVAL,
        };
        changes.add_watches()?;
        Ok(changes)
    }

    /// Adds watches for all existing roots and mount points.
    fn add_watches(&mut self) -> io::Result<()> {
        self.mounted = mounts_below(&self.roots);
        for root in &mut self.roots {
            root.identity = root.current_identity();
            root.poll_file();
            if root.identity.is_some() {
                self.watcher.add(&root.path)?;
            }
        }
        self.mounted.iter().try_for_each(|place| self.watcher.add(place))
    }

    /// A handle that makes the current or next [`read`](Self::read) check the roots and return at
    /// once.
    pub fn waker(&self) -> Arc<Wake> {
        self.wake.clone()
    }

    /// Waits up to `limit` for a change, and returns all pending ones.
    ///
    /// # Errors
    /// A system call failed. Create a new watcher and rescan everything.
    pub fn read(&mut self, limit: Duration) -> io::Result<FsChanges> {
        let mut end = Instant::now().checked_add(limit);
        let mut seen = FsChanges::default();
        self.watcher.written().clear();
        loop {
            let woken = is_readable(self.wake.as_fd(), Duration::ZERO);
            if woken {
                self.wake.clear();
                end = Some(Instant::now());
            }
            // Read first, so that a replaced directory's events precede its replacement.
            self.watcher.read(&mut seen)?;
            for root in self.roots.iter_mut().filter(|root| root.identity.is_none()) {
                if root.poll_file() {
                    seen.push(root.path.clone(), FsChangeKind::Entry);
                }
            }
            // Check on every read, so that a replacement is never missed or taken for ordinary
            // changes. Renaming a parent moves a mount without an event, so a wake-up checks mounts
            // too.
            let remounted = self.mounts.changed() || woken;
            if Instant::now() >= self.next_check
                || remounted
                || self.roots.iter().any(Root::is_replaced)
            {
                self.periodic_check(&mut seen, remounted)?;
                self.next_check = Instant::now() + CHECK_INTERVAL;
            }
            let now = Instant::now();
            if !seen.is_empty() || end.is_some_and(|end| now >= end) {
                return Ok(seen);
            }
            let until = end.map_or(self.next_check, |end| end.min(self.next_check));
            let fds = [Some(self.watcher.fd()), Some(self.wake.as_fd())];
            let start = Instant::now();
            wait_readable(&fds, Some(until.saturating_duration_since(now)));
            if start.elapsed() < PAUSE {
                wait_readable(&[Some(self.wake.as_fd())], Some(PAUSE.min(until - now)));
            }
        }
    }

    /// Takes the paths of the last [`read`](Self::read) that have new contents, and not only new
    /// attributes or a new name.
    pub fn take_written(&mut self) -> BTreeSet<PathBuf> {
        std::mem::take(self.watcher.written())
    }

    /// The directories as of the last [`read`](Self::read).
    pub fn dirs(&self) -> WatchedDirs {
        WatchedDirs { roots: self.roots.clone(), mounted: self.mounted.clone() }
    }

    /// Returns statistics on the watches.
    pub fn coverage(&self) -> Coverage {
        self.watcher.coverage()
    }

    /// Checks for replaced roots and changed mounts, and scans unwatched directories.
    fn periodic_check(&mut self, seen: &mut FsChanges, remounted: bool) -> io::Result<()> {
        let result = self.check_roots(seen, remounted);
        if result.is_err() && self.coverage().means == Means::Fanotify {
            // Fall back to inotify: a newly mounted file system does not support fanotify.
            self.watcher = Box::new(inotify::Inotify::new()?);
            seen.lost = true;
            return self.add_watches();
        }
        self.watcher.scan_unwatched(seen);
        result
    }

    fn check_roots(&mut self, seen: &mut FsChanges, remounted: bool) -> io::Result<()> {
        let unmounted = self.watcher.unmounted();
        for root in &mut self.roots {
            let now = root.current_identity();
            if now == root.identity && !unmounted.contains(&root.path) {
                continue;
            }
            self.watcher.remove(&root.path);
            root.identity = now;
            seen.replaced = true;
            if now.is_some() {
                self.watcher.add(&root.path)?;
                seen.push(root.path.clone(), FsChangeKind::Tree);
            } else {
                seen.push(root.path.clone(), FsChangeKind::Entry);
            }
        }
        if !remounted && !seen.replaced && unmounted.is_empty() {
            return Ok(());
        }
        let mounted = mounts_below(&self.roots);
        for place in self.mounted.union(&mounted) {
            let (before, now) = (self.mounted.contains(place), mounted.contains(place));
            if before && now && !unmounted.contains(place) {
                continue;
            }
            self.watcher.remove(place);
            // An unmount exposes the underlying directory, which inotify must now watch. It is not
            // reported, because no files were deleted.
            if now || self.watcher.coverage().means == Means::Inotify {
                self.watcher.add(place)?;
            }
            if now {
                seen.replaced = true;
                seen.push(place.clone(), FsChangeKind::Tree);
            }
        }
        self.mounted = mounted;
        Ok(())
    }
}

/// Whether `fd` becomes readable within `limit`.
fn is_readable(fd: BorrowedFd<'_>, limit: Duration) -> bool {
    has(fd, PollFlags::IN, limit)
}

/// Whether `fd` reports one of `events` within `limit`.
fn has(fd: BorrowedFd<'_>, events: PollFlags, limit: Duration) -> bool {
    let limit = Timespec::try_from(limit).ok();
    poll(&mut [PollFd::from_borrowed_fd(fd, events)], limit.as_ref()).is_ok_and(|ready| ready > 0)
}
