//! The inotify(7) backend, which needs one watch per directory.
//!
//! Directories are stored as a tree, so that after a rename the watches of a directory and its
//! descendants resolve to the new paths.
use super::unwatched::Unwatched;
use super::{Coverage, FsBackend, FsChangeKind, FsChanges, Means, is_readable};
use rustix::fs::inotify::{
    CreateFlags, ReadFlags, Reader, WatchFlags, add_watch, init, remove_watch,
};
use rustix::fs::{Mode, OFlags, open};
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::ffi::{OsStr, OsString};
use std::io;
use std::mem::MaybeUninit;
use std::os::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

/// The size of the read buffer, and the maximum number of reads per call.
const BUFFER: usize = 64 << 10;
const READS_MAX: usize = 64;
/// How long to wait for the MOVED_TO event that follows a MOVED_FROM.
const RENAME_TIMEOUT: Duration = Duration::from_millis(10);
/// An upper bound on the number of components in a path.
const DEPTH_MAX: usize = 4096;

/// A directory's position in the tree: its parent's watch descriptor and its own name.
type DirEntryKey = (i32, Arc<OsStr>);

/// An event copied from the kernel's buffer.
struct InotifyEvent {
    watch: i32,
    what: ReadFlags,
    cookie: u32,
    name: Option<OsString>,
}

/// The first half of a rename.
struct MovedFrom {
    cookie: u32,
    from: PathBuf,
    /// The watch of the directory that was renamed.
    watch: Option<i32>,
}

pub(super) struct Inotify {
    fd: OwnedFd,
    /// The top directories. Their parents have the pseudo watch descriptors -1, -2 and so on.
    roots: Vec<PathBuf>,
    watches: BTreeMap<i32, DirEntryKey>,
    /// The inverse of `watches`.
    entries: BTreeMap<DirEntryKey, i32>,
    moved_from: Vec<MovedFrom>,
    /// New directories that may still need a watch.
    new: BTreeSet<DirEntryKey>,
    /// The roots and the mount points below them.
    places: BTreeSet<PathBuf>,
    unmounted: Vec<PathBuf>,
    written: BTreeSet<PathBuf>,
    unwatched: Unwatched,
    /// `max_user_watches` at the time the watches ran out.
    watch_limit: u64,
}

impl Inotify {
    pub(super) fn new() -> io::Result<Inotify> {
        Ok(Inotify {
            fd: init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)?,
            roots: Vec::new(),
            watches: BTreeMap::new(),
            entries: BTreeMap::new(),
            moved_from: Vec::new(),
            new: BTreeSet::new(),
            places: BTreeSet::new(),
            unmounted: Vec::new(),
            written: BTreeSet::new(),
            unwatched: Unwatched::default(),
            watch_limit: 0,
        })
    }

    /// The path of `name` in a watched directory, or of the directory itself if `name` is empty.
    fn path(&self, watch: i32, name: &OsStr) -> Option<PathBuf> {
        let mut names = vec![name];
        let mut at = watch;
        while at >= 0 {
            let (parent, name) = self.watches.get(&at)?;
            names.push(name);
            at = *parent;
            // Limit the depth: while rename events are queued, the tree may contain a cycle.
            if names.len() > DEPTH_MAX {
                return None;
            }
        }
        let root = self.roots.get(usize::try_from(-1 - at).ok()?)?;
        let below = names.into_iter().rev().filter(|name| !name.is_empty());
        Some(below.fold(root.clone(), |path, name| path.join(name)))
    }

    /// The position of `path` in the tree.
    fn find(&self, path: &Path) -> Option<DirEntryKey> {
        let root = self.roots.iter().position(|root| path.starts_with(root))?;
        let mut at = root_key(root);
        for name in path.strip_prefix(&self.roots[root]).ok()? {
            at = (*self.entries.get(&at)?, Arc::from(name));
        }
        Some(at)
    }

    /// Watches a root recursively.
    fn watch_root(&mut self, root: usize) {
        let path = self.roots[root].clone();
        match add_watch(&self.fd, &path, flags() - WatchFlags::DONT_FOLLOW) {
            Ok(watch) if self.record_watch(watch, root_key(root), &path) => self.watch_below(watch),
            Err(Errno::NOENT | Errno::NOTDIR) => {}
            _ => self.add_unwatched(&path, true),
        }
    }

    /// Watches the descendants of a watched directory. Each is watched before it is listed, so that
    /// no new entry is missed.
    fn watch_below(&mut self, watch: i32) {
        let mut waiting = vec![watch];
        while let Some(watch) = waiting.pop() {
            let Some((path, directory)) = self.open(watch) else { continue };
            let Ok(entries) = std::fs::read_dir(proc_fd_path(&directory)) else { continue };
            for entry in entries.flatten() {
                if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    let place = (watch, Arc::from(entry.file_name()));
                    waiting.extend(self.watch_entry(&path, &directory, place));
                }
            }
        }
    }

    /// Opens a watched directory; `None` if its recorded path no longer leads to it.
    fn open(&self, watch: i32) -> Option<(PathBuf, OwnedFd)> {
        let path = self.path(watch, OsStr::new(""))?;
        let directory = open(&path, OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty()).ok()?;
        // Watching the same directory again returns the same watch descriptor.
        let found =
            add_watch(&self.fd, proc_fd_path(&directory), flags() - WatchFlags::DONT_FOLLOW)
                .ok()?;
        if found != watch && !self.watches.contains_key(&found) {
            let _ = remove_watch(&self.fd, found);
        }
        (found == watch).then_some((path, directory))
    }

    /// Watches an entry of an open directory. Returns the watch descriptor if the entry was not
    /// already watched.
    fn watch_entry(&mut self, path: &Path, directory: &OwnedFd, place: DirEntryKey) -> Option<i32> {
        let name = place.1.clone();
        match add_watch(&self.fd, proc_fd_path(directory).join(&*name), flags()) {
            Ok(watch) => {
                let is_new = !self.watches.contains_key(&watch);
                if !self.record_watch(watch, place, &path.join(&*name)) {
                    self.add_unwatched(&path.join(&*name), false);
                }
                is_new.then_some(watch)
            }
            Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => None,
            Err(_) => {
                self.add_unwatched(&path.join(&*name), false);
                None
            }
        }
    }

    /// Records a watch's position. Returns false if the directory is mounted twice and already
    /// watched through its other path.
    fn record_watch(&mut self, watch: i32, place: DirEntryKey, path: &Path) -> bool {
        if let Some((other, before)) = self.watches.get(&watch) {
            let other = self.path(*other, before).filter(|other| other != path);
            let identity = |path: &Path| {
                let found = std::fs::metadata(path).ok()?;
                Some((found.dev(), found.ino()))
            };
            if other.is_some_and(|other| identity(&other) == identity(path)) {
                return false;
            }
            self.drop_watch(watch);
        }
        self.entries.insert(place.clone(), watch);
        self.watches.insert(watch, place);
        true
    }

    /// Adds watches for new directories. Each is looked up through its parent's watch, because the
    /// parent may have been renamed since the event.
    fn watch_new_dirs(&mut self) {
        loop {
            let mut rest = BTreeSet::new();
            let mut new = std::mem::take(&mut self.new);
            new.retain(|(parent, _)| self.watches.contains_key(parent));
            let count = new.len();
            for place in new {
                match self.open(place.0) {
                    Some((path, directory)) => {
                        if let Some(watch) = self.watch_entry(&path, &directory, place) {
                            self.watch_below(watch);
                        }
                    }
                    // The parent has moved; retry once its new path is known.
                    None => drop(rest.insert(place)),
                }
            }
            let is_stuck = rest.len() == count;
            self.new = rest;
            if self.new.is_empty() || is_stuck {
                return;
            }
        }
    }

    /// Falls back to periodic scans for a directory tree that cannot be watched.
    fn add_unwatched(&mut self, path: &Path, is_root: bool) {
        self.watch_limit = watch_limit();
        let top = if is_root { path } else { path.parent().unwrap_or(path) };
        let mut waiting = vec![path.to_owned()];
        while let Some(directory) = waiting.pop() {
            self.unwatched.add(top, is_root);
            let entries = std::fs::read_dir(&directory).into_iter().flatten().flatten();
            let below = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
            waiting.extend(below.map(|entry| entry.path()));
        }
    }

    /// Removes the watches of a directory and all its descendants.
    fn unwatch_tree(&mut self, watch: i32) {
        let mut waiting = vec![watch];
        while let Some(watch) = waiting.pop() {
            let first = (watch, Arc::from(OsStr::new("")));
            let below = self.entries.range(first..).take_while(|((parent, _), _)| *parent == watch);
            waiting.extend(below.map(|(_, watch)| *watch));
            self.drop_watch(watch);
            // The kernel has already removed the watch if the directory is gone.
            let _ = remove_watch(&self.fd, watch);
        }
    }

    fn drop_watch(&mut self, watch: i32) {
        let Some(place) = self.watches.remove(&watch) else { return };
        if self.entries.get(&place) == Some(&watch) {
            self.entries.remove(&place);
        }
    }

    /// Recreates all watches, after a queue overflow or an increase of the limit.
    fn rebuild(&mut self) -> io::Result<()> {
        let (roots, places) = (self.roots.clone(), self.places.clone());
        *self = Inotify { roots, places, ..Inotify::new()? };
        for root in 0..self.roots.len() {
            self.watch_root(root);
        }
        Ok(())
    }

    /// Reads one buffer of events. The result is empty if none are queued.
    fn take(&self, buffer: &mut [MaybeUninit<u8>]) -> io::Result<Vec<InotifyEvent>> {
        let mut events = Vec::new();
        let mut reader = Reader::new(&self.fd, buffer);
        loop {
            match reader.next() {
                Ok(event) => events.push(InotifyEvent {
                    watch: event.wd(),
                    what: event.events(),
                    cookie: event.cookie(),
                    name: event.file_name().map(|name| OsStr::from_bytes(name.to_bytes()).into()),
                }),
                Err(Errno::AGAIN) => return Ok(events),
                Err(Errno::INTR) => {}
                Err(error) => return Err(error.into()),
            }
            if reader.is_buffer_empty() {
                return Ok(events);
            }
        }
    }

    fn event(&mut self, event: InotifyEvent, seen: &mut FsChanges) {
        let InotifyEvent { watch, what, cookie, name } = event;
        if what.intersects(ReadFlags::IGNORED | ReadFlags::UNMOUNT) {
            return self.ended(watch);
        }
        let name: Arc<OsStr> = Arc::from(name.unwrap_or_default());
        let Some(path) = self.path(watch, &name) else { return };
        let is_directory = what.contains(ReadFlags::ISDIR);
        if what.contains(ReadFlags::MOVED_FROM) {
            // Free the old name now: it may be reused before the MOVED_TO event arrives.
            let watch = self.entries.remove(&(watch, name));
            return self.moved_from.push(MovedFrom { cookie, from: path, watch });
        }
        let appears = what.intersects(ReadFlags::CREATE | ReadFlags::MOVED_TO);
        if is_directory && appears {
            self.new.insert((watch, name.clone()));
        }
        let moved_from = self.moved_from.iter().position(|moved_from| moved_from.cookie == cookie);
        if what.contains(ReadFlags::MOVED_TO)
            && let Some(MovedFrom { from, watch: renamed, .. }) =
                moved_from.map(|moved_from| self.moved_from.remove(moved_from))
        {
            if let Some(renamed) = renamed {
                // A renamed directory keeps its watches.
                self.entries.insert((watch, name.clone()), renamed);
                self.watches.insert(renamed, (watch, name));
            }
            return seen.push(path, FsChangeKind::Moved { from });
        }
        if appears || !is_directory && what.contains(ReadFlags::MODIFY) {
            self.written.insert(path.clone());
        }
        if is_directory && appears {
            return seen.push(path, FsChangeKind::Tree);
        }
        seen.push(path, FsChangeKind::Entry);
    }

    /// Handles a watch that the kernel has ended.
    fn ended(&mut self, watch: i32) {
        let place = self.path(watch, OsStr::new(""));
        self.unmounted.extend(place.filter(|path| self.places.contains(path)));
        self.drop_watch(watch);
    }

    /// Handles MOVED_FROM events without a MOVED_TO: those entries have left the watched trees.
    fn flush_unpaired_renames(&mut self, seen: &mut FsChanges) {
        for moved_from in std::mem::take(&mut self.moved_from) {
            seen.push(moved_from.from, FsChangeKind::Entry);
            if let Some(watch) = moved_from.watch {
                self.unwatch_tree(watch);
            }
        }
    }
}

impl FsBackend for Inotify {
    fn fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }

    fn add(&mut self, place: &Path) -> io::Result<()> {
        self.remove(place);
        self.places.insert(place.to_owned());
        let root = match self.roots.iter().position(|root| place.starts_with(root)) {
            Some(root) => root,
            None => {
                self.roots.push(place.to_owned());
                self.roots.len() - 1
            }
        };
        if self.roots[root] == place {
            self.watch_root(root);
        } else {
            self.new.extend(self.find(place));
            self.watch_new_dirs();
        }
        Ok(())
    }

    fn remove(&mut self, place: &Path) {
        let found = self.find(place).and_then(|found| self.entries.get(&found));
        if let Some(watch) = found.copied() {
            self.unwatch_tree(watch);
        }
    }

    fn read(&mut self, seen: &mut FsChanges) -> io::Result<()> {
        let mut buffer = vec![MaybeUninit::uninit(); BUFFER];
        for _ in 0..READS_MAX {
            let events = self.take(&mut buffer)?;
            if events.iter().any(|event| event.what.contains(ReadFlags::QUEUE_OVERFLOW)) {
                seen.lost = true;
                return self.rebuild();
            }
            if events.is_empty()
                && (self.moved_from.is_empty() || !is_readable(self.fd(), RENAME_TIMEOUT))
            {
                break;
            }
            events.into_iter().for_each(|event| self.event(event, seen));
        }
        self.flush_unpaired_renames(seen);
        self.watch_new_dirs();
        Ok(())
    }

    fn written(&mut self) -> &mut BTreeSet<PathBuf> {
        &mut self.written
    }

    fn unmounted(&mut self) -> Vec<PathBuf> {
        std::mem::take(&mut self.unmounted)
    }

    fn scan_unwatched(&mut self, seen: &mut FsChanges) {
        if !self.unwatched.is_due() {
            return;
        }
        // The administrator has raised `max_user_watches`.
        if watch_limit() > self.watch_limit && self.rebuild().is_ok() {
            seen.lost = true;
        } else {
            self.unwatched.scan(seen);
        }
    }

    fn coverage(&self) -> Coverage {
        let directories = self.watches.len() + self.unwatched.count;
        Coverage { means: Means::Inotify, directories, unwatched: self.unwatched.count }
    }
}

/// The events and options of each watch.
fn flags() -> WatchFlags {
    WatchFlags::CREATE
        | WatchFlags::DELETE
        | WatchFlags::MOVED_FROM
        | WatchFlags::MOVED_TO
        | WatchFlags::MODIFY
        | WatchFlags::ATTRIB
        | WatchFlags::CLOSE_WRITE
        | WatchFlags::ONLYDIR
        | WatchFlags::DONT_FOLLOW
        | WatchFlags::EXCL_UNLINK
}

/// The position of a root in the tree.
fn root_key(root: usize) -> DirEntryKey {
    (i32::try_from(root).map_or(i32::MIN, |root| -1 - root), Arc::from(OsStr::new("")))
}

/// A path to an open directory that stays valid across renames.
fn proc_fd_path(directory: &OwnedFd) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", directory.as_raw_fd()))
}

/// The per-user limit on watches, or 0 if it is unknown.
fn watch_limit() -> u64 {
    let text = std::fs::read_to_string("/proc/sys/fs/inotify/max_user_watches");
    text.ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0)
}
