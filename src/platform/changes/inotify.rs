//! inotify(7): a watch on each directory.
//!
//! The directories are kept as a tree, so that a renamed one keeps its watches and those below it,
//! with their new paths.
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

/// Bytes that are read at once, and how often in a row.
const BUFFER: usize = 64 << 10;
const READS_MAX: usize = 64;
/// The second half of a rename follows the first one at once.
const HALF: Duration = Duration::from_millis(10);
/// No path has more names.
const DEPTH_MAX: usize = 4096;

/// A directory's place: the watch of the one that it is in, and its name there.
type DirEntryKey = (i32, Arc<OsStr>);

/// An event, taken out of the kernel's buffer.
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

/// The watch.
pub(super) struct Inotify {
    fd: OwnedFd,
    /// The directories themselves. They are in -1, -2 …
    roots: Vec<PathBuf>,
    watches: BTreeMap<i32, DirEntryKey>,
    /// The same, the other way round.
    entries: BTreeMap<DirEntryKey, i32>,
    left: Vec<MovedFrom>,
    /// Where a directory has come that may not be watched yet.
    new: BTreeSet<DirEntryKey>,
    /// Where another file system begins, and the directories themselves.
    places: BTreeSet<PathBuf>,
    blind: Vec<PathBuf>,
    unwatched: Unwatched,
    /// How many watches the kernel allowed when there was none left.
    allowed: u64,
}

impl Inotify {
    pub(super) fn new() -> io::Result<Inotify> {
        Ok(Inotify {
            fd: init(CreateFlags::CLOEXEC | CreateFlags::NONBLOCK)?,
            roots: Vec::new(),
            watches: BTreeMap::new(),
            entries: BTreeMap::new(),
            left: Vec::new(),
            new: BTreeSet::new(),
            places: BTreeSet::new(),
            blind: Vec::new(),
            unwatched: Unwatched::default(),
            allowed: 0,
        })
    }

    /// The path of an entry in the directory of a watch; without a name, that of the directory.
    fn path(&self, watch: i32, name: &OsStr) -> Option<PathBuf> {
        let mut names = vec![name];
        let mut at = watch;
        while at >= 0 {
            let (parent, name) = self.watches.get(&at)?;
            names.push(name);
            at = *parent;
            // Events are read late: until all are, two directories may seem to be in each other.
            if names.len() > DEPTH_MAX {
                return None;
            }
        }
        let root = self.roots.get(usize::try_from(-1 - at).ok()?)?;
        let below = names.into_iter().rev().filter(|name| !name.is_empty());
        Some(below.fold(root.clone(), |path, name| path.join(name)))
    }

    /// Where a path is.
    fn find(&self, path: &Path) -> Option<DirEntryKey> {
        let root = self.roots.iter().position(|root| path.starts_with(root))?;
        let mut at = root_place(root);
        for name in path.strip_prefix(&self.roots[root]).ok()? {
            at = (*self.entries.get(&at)?, Arc::from(name));
        }
        Some(at)
    }

    /// Watches one of the directories, and all below it.
    fn watch_root(&mut self, root: usize) {
        let path = self.roots[root].clone();
        match add_watch(&self.fd, &path, flags() - WatchFlags::DONT_FOLLOW) {
            Ok(watch) if self.put(watch, root_place(root), &path) => self.watch_below(watch),
            Err(Errno::NOENT | Errno::NOTDIR) => {}
            _ => self.leave_out(&path, true),
        }
    }

    /// Watches all below a directory that is watched itself. Each is watched before it is listed,
    /// so that nothing that comes into it is missed.
    fn watch_below(&mut self, watch: i32) {
        let mut waiting = vec![watch];
        while let Some(watch) = waiting.pop() {
            let Some((path, directory)) = self.open(watch) else { continue };
            let Ok(entries) = std::fs::read_dir(own(&directory)) else { continue };
            for entry in entries.flatten() {
                if entry.file_type().is_ok_and(|kind| kind.is_dir()) {
                    let place = (watch, Arc::from(entry.file_name()));
                    waiting.extend(self.watch_entry(&path, &directory, place));
                }
            }
        }
    }

    /// Opens the directory of a watch. `None`: another one has its path now, or none.
    fn open(&self, watch: i32) -> Option<(PathBuf, OwnedFd)> {
        let path = self.path(watch, OsStr::new(""))?;
        let directory = open(&path, OFlags::DIRECTORY | OFlags::CLOEXEC, Mode::empty()).ok()?;
        // The kernel has one watch for each directory, and says which.
        let found = add_watch(&self.fd, own(&directory), flags() - WatchFlags::DONT_FOLLOW).ok()?;
        if found != watch && !self.watches.contains_key(&found) {
            let _ = remove_watch(&self.fd, found);
        }
        (found == watch).then_some((path, directory))
    }

    /// Watches an entry of an open directory. Returns its watch if it is new.
    fn watch_entry(&mut self, path: &Path, directory: &OwnedFd, place: DirEntryKey) -> Option<i32> {
        let name = place.1.clone();
        match add_watch(&self.fd, own(directory).join(&*name), flags()) {
            Ok(watch) => {
                let is_new = !self.watches.contains_key(&watch);
                if !self.put(watch, place, &path.join(&*name)) {
                    self.leave_out(&path.join(&*name), false);
                }
                is_new.then_some(watch)
            }
            Err(Errno::NOENT | Errno::NOTDIR | Errno::LOOP) => None,
            Err(_) => {
                self.leave_out(&path.join(&*name), false);
                None
            }
        }
    }

    /// Notes the place of a watch. False: this directory is watched already by another path that is
    /// still right, because it is mounted twice.
    fn put(&mut self, watch: i32, place: DirEntryKey, path: &Path) -> bool {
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

    /// Watches the directories that have come. Events are read late, and paths are those of now: so
    /// each is looked up in the directory that it came into, wherever that is meanwhile.
    fn settle(&mut self) {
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
                    // It has moved itself, and is found with that.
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

    /// A directory cannot be watched: it is looked at now and then, with all below it.
    fn leave_out(&mut self, path: &Path, is_root: bool) {
        self.allowed = allowed();
        let top = if is_root { path } else { path.parent().unwrap_or(path) };
        let mut waiting = vec![path.to_owned()];
        while let Some(directory) = waiting.pop() {
            self.unwatched.add(top, is_root);
            let entries = std::fs::read_dir(&directory).into_iter().flatten().flatten();
            let below = entries.filter(|entry| entry.file_type().is_ok_and(|kind| kind.is_dir()));
            waiting.extend(below.map(|entry| entry.path()));
        }
    }

    /// Ends the watch of a directory and those of all below it.
    fn forget(&mut self, watch: i32) {
        let mut waiting = vec![watch];
        while let Some(watch) = waiting.pop() {
            let first = (watch, Arc::from(OsStr::new("")));
            let below = self.entries.range(first..).take_while(|((parent, _), _)| *parent == watch);
            waiting.extend(below.map(|(_, watch)| *watch));
            self.drop_watch(watch);
            // The kernel has ended it already if the directory is gone.
            let _ = remove_watch(&self.fd, watch);
        }
    }

    fn drop_watch(&mut self, watch: i32) {
        let Some(place) = self.watches.remove(&watch) else { return };
        if self.entries.get(&place) == Some(&watch) {
            self.entries.remove(&place);
        }
    }

    /// Everything anew, after events were lost or watches have become free.
    fn begin_anew(&mut self) -> io::Result<()> {
        let (roots, places) = (self.roots.clone(), self.places.clone());
        *self = Inotify { roots, places, ..Inotify::new()? };
        for root in 0..self.roots.len() {
            self.watch_root(root);
        }
        Ok(())
    }

    /// Takes a bufferful of events; none: there are no more.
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
            // Another entry of that name may come before the second half.
            let watch = self.entries.remove(&(watch, name));
            return self.left.push(MovedFrom { cookie, from: path, watch });
        }
        let appears = what.intersects(ReadFlags::CREATE | ReadFlags::MOVED_TO);
        if is_directory && appears {
            self.new.insert((watch, name.clone()));
        }
        let left = self.left.iter().position(|left| left.cookie == cookie);
        if what.contains(ReadFlags::MOVED_TO)
            && let Some(MovedFrom { from, watch: renamed, .. }) =
                left.map(|left| self.left.remove(left))
        {
            if let Some(renamed) = renamed {
                // It keeps its watches under another name.
                self.entries.insert((watch, name.clone()), renamed);
                self.watches.insert(renamed, (watch, name));
            }
            return seen.push(path, FsChangeKind::Moved { from });
        }
        if is_directory && appears {
            return seen.push(path, FsChangeKind::Tree);
        }
        seen.push(path, FsChangeKind::Entry);
    }

    /// The kernel has ended a watch.
    fn ended(&mut self, watch: i32) {
        let place = self.path(watch, OsStr::new(""));
        self.blind.extend(place.filter(|path| self.places.contains(path)));
        self.drop_watch(watch);
    }

    /// Renames without a second half: those entries went out of what is watched.
    fn give_up(&mut self, seen: &mut FsChanges) {
        for left in std::mem::take(&mut self.left) {
            seen.push(left.from, FsChangeKind::Entry);
            if let Some(watch) = left.watch {
                self.forget(watch);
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
            self.settle();
        }
        Ok(())
    }

    fn remove(&mut self, place: &Path) {
        let found = self.find(place).and_then(|found| self.entries.get(&found));
        if let Some(watch) = found.copied() {
            self.forget(watch);
        }
    }

    fn read(&mut self, seen: &mut FsChanges) -> io::Result<()> {
        let mut buffer = vec![MaybeUninit::uninit(); BUFFER];
        for _ in 0..READS_MAX {
            let events = self.take(&mut buffer)?;
            if events.iter().any(|event| event.what.contains(ReadFlags::QUEUE_OVERFLOW)) {
                seen.lost = true;
                return self.begin_anew();
            }
            if events.is_empty() && (self.left.is_empty() || !is_readable(self.fd(), HALF)) {
                break;
            }
            events.into_iter().for_each(|event| self.event(event, seen));
        }
        self.give_up(seen);
        self.settle();
        Ok(())
    }

    fn blind(&mut self) -> Vec<PathBuf> {
        std::mem::take(&mut self.blind)
    }

    fn look(&mut self, seen: &mut FsChanges) {
        if !self.unwatched.is_due() {
            return;
        }
        // Somebody has followed the advice.
        if allowed() > self.allowed && self.begin_anew().is_ok() {
            seen.lost = true;
        } else {
            self.unwatched.look(seen);
        }
    }

    fn coverage(&self) -> Coverage {
        let directories = self.watches.len() + self.unwatched.count;
        Coverage { means: Means::Inotify, directories, unwatched: self.unwatched.count }
    }
}

/// What is to be told of a directory.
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

/// The place of one of the directories.
fn root_place(root: usize) -> DirEntryKey {
    (i32::try_from(root).map_or(i32::MIN, |root| -1 - root), Arc::from(OsStr::new("")))
}

/// The path of an open directory that leads to it whatever is renamed.
fn own(directory: &OwnedFd) -> PathBuf {
    PathBuf::from(format!("/proc/self/fd/{}", directory.as_raw_fd()))
}

/// How many directories a user may watch; 0: nobody says.
fn allowed() -> u64 {
    let text = std::fs::read_to_string("/proc/sys/fs/inotify/max_user_watches");
    text.ok().and_then(|text| text.trim().parse().ok()).unwrap_or(0)
}
