//! The cuts for one receiver: `latido_replication::cut` on the real files.
use super::backlog::{Backlog, InFlightPath};
use super::{POLL_INTERVAL, SyncOutbox};
use crate::conflict_store::{copy_parents, place_in};
use crate::duplicate::{LinkedCopies, copy_metadata, copy_version};
use crate::known_versions::version;
use crate::open_files;
use crate::protocol::{ChangeEntry, EntrySource};
use crate::tree::{found_among, remove_all, visit};
use latido_replication::cut::{ChangedPath, Cut, CutVersion, FileStamp, OwnerFiles, WriteLoad};
use rustix::fs::{AtFlags, CWD, StatxFlags, statx};
use rustix::io::Errno;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{DirBuilderExt, MetadataExt};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant};

/// The directory of the frozen copies, in the state directory.
pub(crate) const FROZEN: &str = "frozen";
/// How long a cut waits for the watcher thread.
const WATCHER_WAIT: Duration = Duration::from_secs(5);

/// Where a group's files are frozen, in one directory for each session.
pub(crate) fn frozen_files(place: &Path, group: &str) -> PathBuf {
    place.join(FROZEN).join(group.replace('/', "_"))
}

/// Takes the cuts of one session.
pub(super) struct Cutter<'a> {
    outbox: &'a SyncOutbox,
    session: (&'a str, u64),
    pub(super) frozen: PathBuf,
    last: Option<Cut>,
    load: WriteLoad,
    /// What the present cut has taken from the backlog.
    taken: Vec<InFlightPath>,
    /// The big files that the cut leaves out, each with the descriptor that writes to it.
    written: BTreeMap<Arc<Path>, PathBuf>,
    /// Paths that could not be inspected. They must not be treated as deleted.
    unreadable: BTreeSet<PathBuf>,
    links: LinkedCopies,
}

impl<'a> Cutter<'a> {
    pub(super) fn new(outbox: &'a SyncOutbox, session: (&'a str, u64)) -> Cutter<'a> {
        let name = latido_api::replica::new_epoch().to_string();
        let frozen = frozen_files(&outbox.place, &outbox.sync.group).join(name);
        let (last, load, taken, written, unreadable, links) = Default::default();
        Cutter { outbox, session, frozen, last, load, taken, written, unreadable, links }
    }

    fn backlog<T>(&self, work: impl FnOnce(&mut Backlog, u64) -> T) -> Option<T> {
        let mut state = self.outbox.lock();
        let urgent = state.urgent;
        Some(work(&mut state.current(self.session.0, self.session.1)?.backlog, urgent))
    }

    /// Whether the receiver, which has staged the last cut, may commit.
    pub(super) fn is_intact(&mut self) -> bool {
        let Some(cut) = self.last.take() else { return false };
        let verdict = cut.verify(self);
        remove_all(&self.frozen);
        self.load = verdict.load;
        verdict.is_intact && self.backlog(|it, _| it.allow_commit()) == Some(true)
    }

    /// Takes the next cut. Returns its entries and the bytes of their files.
    pub(super) fn cut(&mut self) -> (Vec<ChangeEntry>, u64) {
        remove_all(&self.frozen);
        let load = self.load;
        let resting = self.backlog(|it, urgent| it.resting_big_files(urgent, Instant::now()));
        let with_writer = |path: Arc<Path>| Some((path.clone(), open_files::writer_of(&path)?));
        self.written = resting.into_iter().flatten().filter_map(with_writer).collect();
        self.unreadable.clear();
        let cut = Cut::take(self, load);
        self.restore_directory_times();
        let (mut entries, mut size) = (Vec::new(), 0);
        let mut taken = std::mem::take(&mut self.taken);
        for one in &mut taken {
            entries.extend(one.from.as_deref().map(|from| ChangeEntry {
                path: (*one.path).into(),
                from: Some(from.into()),
                source: EntrySource::Hint,
                ..ChangeEntry::default()
            }));
            let stamp = cut.versions.get(&*one.path).and_then(|it| it.stamp());
            let file = self
                .found(&one.path)
                .filter(|it| !it.is_dir() && Some(stamp_of(&one.path, it)) == stamp);
            one.version = file.map(|it| version(&one.path, &it));
            one.tree &= one.version.is_none();
        }
        self.backlog(|it, _| it.add_to_flight(taken));
        for (path, version) in &cut.versions {
            let (source, bytes) = match version {
                // Do not announce an unreadable path as deleted: let rsync report the error.
                CutVersion::Absent if self.unreadable.contains(path) => {
                    (EntrySource::Unknown, None)
                }
                CutVersion::Absent => (EntrySource::Absent, Some(0)),
                CutVersion::Live(stamp) => (EntrySource::Live, stamp.bytes),
                CutVersion::Frozen(stamp) => (EntrySource::Frozen, stamp.bytes),
                CutVersion::Unlisted => (EntrySource::Unknown, None),
            };
            let is_unlisted = source == EntrySource::Unknown;
            size += if is_unlisted { self.outbox.count(path).bytes } else { bytes.unwrap_or(0) };
            let (tree, directory) = (is_unlisted || cut.listed.contains(path), bytes.is_none());
            let meta = path.symlink_metadata().ok();
            let links = meta.as_ref().map_or(0, Metadata::nlink);
            let hides_write = |meta| self.backlog(|it, _| it.written.hides_write(path, &meta));
            let by_content = meta.and_then(hides_write).unwrap_or(false);
            let (path, bytes) = (path.as_path().into(), bytes.unwrap_or(0));
            entries.push(ChangeEntry {
                path,
                tree,
                from: None,
                directory,
                bytes,
                links,
                source,
                by_content,
            });
        }
        self.last = Some(cut);
        (entries, size)
    }

    /// Restores the times of the frozen directories, once they are filled.
    fn restore_directory_times(&self) {
        let Ok(top) = fs::metadata(&self.frozen) else { return };
        visit(&self.frozen, &top, &mut |copy, meta| {
            let path = Path::new("/").join(copy.strip_prefix(&self.frozen).unwrap_or(copy));
            if let Some(dir) = self.found(&path).filter(|it| it.is_dir() && meta.is_dir()) {
                let _ = copy_metadata(&path.join(""), copy, &dir);
            }
            true
        });
    }

    fn found(&self, path: &Path) -> Option<Metadata> {
        let is_copied = |it: &Metadata| self.outbox.is_carried(path, it.is_dir());
        found_among(&self.outbox.sync.paths, path).filter(is_copied)
    }
}

impl Drop for Cutter<'_> {
    fn drop(&mut self) {
        remove_all(&self.frozen);
    }
}

fn is_absent(error: &io::Error) -> bool {
    matches!(Errno::from_io_error(error), Some(Errno::NOENT | Errno::NOTDIR | Errno::LOOP))
}

fn stamp_of(path: &Path, meta: &Metadata) -> FileStamp {
    let nanos = |seconds: i64, nanos: i64| i128::from(seconds) * 1_000_000_000 + i128::from(nanos);
    // Use the creation time too, because ext4 reuses inode numbers at once.
    let born = statx(CWD, path, AtFlags::SYMLINK_NOFOLLOW, StatxFlags::BTIME);
    let born = born.map_or(0, |it| nanos(it.stx_btime.tv_sec, it.stx_btime.tv_nsec.into()));
    FileStamp {
        identity: (meta.ino(), born),
        changed: nanos(meta.ctime(), meta.ctime_nsec()),
        bytes: (!meta.is_dir()).then_some(meta.len()),
    }
}

impl OwnerFiles for Cutter<'_> {
    fn changes(&mut self) -> Option<Vec<ChangedPath>> {
        let (mut state, end) = (self.outbox.lock(), Instant::now() + WATCHER_WAIT);
        state.polls.wanted += 1;
        let wanted = state.polls.wanted;
        state.waker.iter().for_each(|waker| waker.set());
        self.outbox.changed.notify_all();
        // If the watch has failed (which is reported), only comparisons find changes.
        while state.polls.done < wanted && state.problem.is_none() {
            if state.closed || Instant::now() >= end {
                return None;
            }
            state = self.outbox.wait(state, POLL_INTERVAL);
        }
        drop(state);
        self.backlog(|it, _| it.changes())?
    }

    fn take(&mut self) -> (Vec<ChangedPath>, bool) {
        self.links = LinkedCopies::default();
        // Check under the lock, so that the cut includes no change made after a skipped file was
        // closed.
        let is_written =
            |path: &Path| self.written.get(path).is_some_and(|it| open_files::writes(it, path));
        let (taken, are_all) = self.backlog(|it, _| it.take_all(&is_written)).unwrap_or_default();
        let (mut paths, mut parents) = (BTreeMap::new(), BTreeSet::new());
        for one in &taken {
            *paths.entry(&*one.path).or_default() |= one.tree || one.from.is_some();
            paths.extend(one.from.as_deref().map(|from| (from, true)));
            parents.extend(one.path.parent().filter(|_| one.tree));
        }
        // Include the parents: a deletion changes its directory's time.
        for parent in parents.into_iter().filter(|it| self.outbox.is_carried(it, true)) {
            paths.entry(parent).or_default();
        }
        let changes = paths.into_iter().map(|(path, tree)| ChangedPath { path: path.into(), tree });
        let changes = changes.collect();
        self.taken.extend(taken);
        (changes, are_all)
    }

    fn inspect(&mut self, path: &Path) -> Option<FileStamp> {
        let found = self.found(path);
        if found.is_none() && path.symlink_metadata().is_err_and(|error| !is_absent(&error)) {
            self.unreadable.insert(path.to_owned());
        }
        found.map(|meta| stamp_of(path, &meta))
    }

    fn list(&mut self, path: &Path, most: usize) -> Option<Vec<PathBuf>> {
        let (mut all, mut open) = (Vec::new(), vec![path.to_owned()]);
        while let Some(dir) = open.pop() {
            let entries = match fs::read_dir(dir) {
                Err(error) if is_absent(&error) => continue,
                entries => entries.ok()?,
            };
            for entry in entries {
                let entry = entry.ok().filter(|_| all.len() < most)?;
                let (path, is_directory) = (entry.path(), entry.file_type().ok()?.is_dir());
                if self.outbox.is_carried(&path, is_directory) {
                    open.extend(is_directory.then(|| path.clone()));
                    all.push(path);
                }
            }
        }
        Some(all)
    }

    fn freeze(&mut self, path: &Path, stamp: FileStamp) -> bool {
        let is_that = |it: &Metadata| stamp_of(path, it).identity == stamp.identity;
        let Some(meta) = self.found(path).filter(is_that) else { return false };
        let copy = place_in(&self.frozen, path);
        // Never write through a symlink frozen by an earlier attempt: it could point anywhere.
        if copy.ancestors().skip(1).take_while(|it| *it != self.frozen).any(Path::is_symlink) {
            return false;
        }
        let first = self.links.source(path, &copy);
        if first == copy {
            return true;
        }
        if !(meta.is_dir() && copy.symlink_metadata().is_ok_and(|it| it.is_dir())) {
            remove_all(&copy);
        }
        let made = fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.frozen);
        let copied = made.and_then(|()| copy_parents(&self.frozen, path)).and_then(|()| match meta
            .is_dir()
        {
            true => {
                fs::create_dir_all(&copy).and_then(|()| copy_metadata(&path.join(""), &copy, &meta))
            }
            false if first != path => fs::hard_link(first, &copy),
            false => copy_version(path, &meta, &copy, &|| false),
        });
        copied.is_ok()
    }
}
