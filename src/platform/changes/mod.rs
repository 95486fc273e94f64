//! Immediate detection of every change below some directories.
//!
//! Where the kernel permits it, fanotify(7) watches the file systems as a whole: that costs nothing
//! for each directory, and needs root and Linux 5.9. Elsewhere (containers, some overlays and btrfs
//! subvolumes) it is inotify(7) with a watch on each directory.
//!
//! What is told is where to look, not what happened there: a path may have changed again, or be
//! gone, before somebody looks. Writes through a memory map show when the file is closed.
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

/// How often it looks whether the directories are still the same ones.
const LOOK: Duration = Duration::from_secs(1);
/// After events that concern nobody here: other programs may write all the time.
const PAUSE: Duration = Duration::from_millis(20);

/// Something that has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct FsChange {
    /// Where, below one of the directories as they were named.
    pub path: PathBuf,
    /// What.
    pub what: FsChangeKind,
}

/// What has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum FsChangeKind {
    /// The content or the attributes of this entry, or it is new, or gone.
    Entry,
    /// A directory that appeared with what is in it.
    Tree,
    /// A file or a directory was renamed within the directories that are watched.
    Moved {
        /// Its path before.
        from: PathBuf,
    },
}

/// Everything that was noticed at one look.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct FsChanges {
    /// In the order in which it happened.
    pub changes: Vec<FsChange>,
    /// Changes were missed, because there were too many at once: everything is to be compared.
    pub lost: bool,
    /// One of the directories is another one now, or a disk was mounted below it. Nobody has
    /// removed what was there before.
    pub replaced: bool,
}

impl FsChanges {
    /// Adds one, unless it says the same as the one before.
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

/// How changes are noticed.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Means {
    /// fanotify(7): whole file systems.
    Fanotify,
    /// inotify(7): each directory.
    Inotify,
}

/// What is watched.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Coverage {
    /// How.
    pub means: Means,
    /// Directories that are watched; 0 with fanotify, which counts none.
    pub directories: usize,
    /// Directories for which the kernel has no watch left. Changes in them are found by looking,
    /// half a minute late or later.
    pub unwatched: usize,
}

/// One of the two ways. A place is one of the directories, or a file system mounted below one.
trait FsBackend: Send {
    fn fd(&self) -> BorrowedFd<'_>;
    /// Watches a place with all below it, anew if it does already.
    fn add(&mut self, place: &Path) -> io::Result<()>;
    /// A place is not there any more.
    fn remove(&mut self, place: &Path);
    /// Takes what the kernel has noticed, without waiting for more.
    fn read(&mut self, seen: &mut FsChanges) -> io::Result<()>;
    /// Places that the kernel has ceased to watch because they were unmounted, though something
    /// may be mounted there again. Each is named once.
    fn blind(&mut self) -> Vec<PathBuf>;
    /// Looks where nothing is watched, if it is time for that.
    fn look(&mut self, seen: &mut FsChanges);
    fn coverage(&self) -> Coverage;
}

/// A directory by its name, and which one that was when it was looked at last.
#[derive(Clone)]
struct Root {
    path: PathBuf,
    identity: Option<(u64, u64)>,
    /// Its inode, size, time, mode and owners, if it is a single file. Such a file is polled.
    file: Option<[i128; 7]>,
}

impl Root {
    /// Device and inode; `None`: there is no such directory. A symbolic link is followed.
    fn look(&self) -> Option<(u64, u64)> {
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
        self.look() != self.identity
    }
}

/// The directories and mounts that a watcher knew at one moment.
#[derive(Clone, Default)]
pub struct WatchedDirs {
    roots: Vec<Root>,
    mounted: BTreeSet<PathBuf>,
}

impl WatchedDirs {
    /// Whether nothing has been replaced, mounted or unmounted since.
    pub fn is_current(&self) -> bool {
        !self.roots.iter().any(Root::is_replaced) && mounts_below(&self.roots) == self.mounted
    }
}

fn mounts_below(roots: &[Root]) -> BTreeSet<PathBuf> {
    mounts::below(roots.iter().map(|root| root.path.as_path()))
}

/// Notices changes.
pub struct FsWatcher {
    roots: Vec<Root>,
    /// Where other file systems are mounted below them.
    mounted: BTreeSet<PathBuf>,
    mounts: mounts::Mounts,
    watcher: Box<dyn FsBackend>,
    wake: Arc<Wake>,
    next_look: Instant,
}

impl FsWatcher {
    /// Begins to watch these directories with all that is below them. One that does not exist is
    /// watched as soon as it does; one that is replaced, or whose file system is mounted later, is
    /// told as a [`FsChangeKind::Tree`] within a second. A directory that is a symbolic link is
    /// followed, links below it are not. A single file's changes are noticed within a second.
    ///
    /// # Errors
    /// The kernel lets this process watch nothing: too many programs watch something already
    /// (fs.inotify.max_user_instances), or no descriptor is left.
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
            next_look: Instant::now() + LOOK,
        };
        changes.begin()?;
        Ok(changes)
    }

    /// Watches everything that is there.
    fn begin(&mut self) -> io::Result<()> {
        self.mounted = mounts_below(&self.roots);
        for root in &mut self.roots {
            root.identity = root.look();
            root.poll_file();
            if root.identity.is_some() {
                self.watcher.add(&root.path)?;
            }
        }
        self.mounted.iter().try_for_each(|place| self.watcher.add(place))
    }

    /// Ends a [`read`](Self::read) that waits, or the next one: it takes what is there, and looks
    /// after the directories at once.
    pub fn waker(&self) -> Arc<Wake> {
        self.wake.clone()
    }

    /// Waits for the first change, at most so long, and takes what there is.
    ///
    /// # Errors
    /// The kernel's: it ends the watch. Begin anew, and compare everything.
    pub fn read(&mut self, limit: Duration) -> io::Result<FsChanges> {
        let mut end = Instant::now().checked_add(limit);
        let mut seen = FsChanges::default();
        loop {
            let woken = is_readable(self.wake.as_fd(), Duration::ZERO);
            if woken {
                self.wake.clear();
                end = Some(Instant::now());
            }
            // First, so that what a directory reports that was replaced is told before.
            self.watcher.read(&mut seen)?;
            for root in self.roots.iter_mut().filter(|root| root.identity.is_none()) {
                if root.poll_file() {
                    seen.push(root.path.clone(), FsChangeKind::Entry);
                }
            }
            // A replaced directory must pass neither for ordinary changes nor for no change.
            // Renaming its parent moves a mount without an event, so a wake-up checks mounts too.
            let remounted = self.mounts.changed() || woken;
            if Instant::now() >= self.next_look
                || remounted
                || self.roots.iter().any(Root::is_replaced)
            {
                self.look(&mut seen, remounted)?;
                self.next_look = Instant::now() + LOOK;
            }
            let now = Instant::now();
            if !seen.is_empty() || end.is_some_and(|end| now >= end) {
                return Ok(seen);
            }
            let until = end.map_or(self.next_look, |end| end.min(self.next_look));
            let fds = [Some(self.watcher.fd()), Some(self.wake.as_fd())];
            let start = Instant::now();
            wait_readable(&fds, Some(until.saturating_duration_since(now)));
            if start.elapsed() < PAUSE {
                wait_readable(&[Some(self.wake.as_fd())], Some(PAUSE.min(until - now)));
            }
        }
    }

    /// The directories as of the last [`read`](Self::read).
    pub fn dirs(&self) -> WatchedDirs {
        WatchedDirs { roots: self.roots.clone(), mounted: self.mounted.clone() }
    }

    /// What is watched.
    pub fn coverage(&self) -> Coverage {
        self.watcher.coverage()
    }

    /// Whether the directories are those that are watched, and what is mounted below them.
    fn look(&mut self, seen: &mut FsChanges, remounted: bool) -> io::Result<()> {
        let result = self.look_at_roots(seen, remounted);
        if result.is_err() && self.coverage().means == Means::Fanotify {
            // A file system that has come refuses it.
            self.watcher = Box::new(inotify::Inotify::new()?);
            seen.lost = true;
            return self.begin();
        }
        self.watcher.look(seen);
        result
    }

    fn look_at_roots(&mut self, seen: &mut FsChanges, remounted: bool) -> io::Result<()> {
        let blind = self.watcher.blind();
        for root in &mut self.roots {
            let now = root.look();
            if now == root.identity && !blind.contains(&root.path) {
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
        if !remounted && !seen.replaced && blind.is_empty() {
            return Ok(());
        }
        let mounted = mounts_below(&self.roots);
        for place in self.mounted.union(&mounted) {
            let (before, now) = (self.mounted.contains(place), mounted.contains(place));
            if before && now && !blind.contains(place) {
                continue;
            }
            self.watcher.remove(place);
            // Where something was unmounted the directory below it shows. That the files are gone
            // is not told: their disk is.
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

/// Whether there is something to read, at once or within this time.
fn is_readable(fd: BorrowedFd<'_>, limit: Duration) -> bool {
    has(fd, PollFlags::IN, limit)
}

/// Whether a descriptor has one of these events, at once or within this time.
fn has(fd: BorrowedFd<'_>, events: PollFlags, limit: Duration) -> bool {
    let limit = Timespec::try_from(limit).ok();
    poll(&mut [PollFd::from_borrowed_fd(fd, events)], limit.as_ref()).is_ok_and(|ready| ready > 0)
}
