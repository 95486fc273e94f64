//! The one way in which files are changed here.
//!
//! Before anything is overwritten or deleted that the owner has never had, it is saved as a
//! conflict copy. What is deleted is deleted here, and not by rsync: so that is true of every file.
//! What the owner has had is saved, too, if it may have lost it rather than changed it.
mod compare;
mod first_copy;
mod loss_detection;
mod save;

pub(super) use compare::CompareHooks;
pub(super) use loss_detection::OwnerTrust;

use super::conflict_store::{ConflictStore, walk};
use super::differences::Differences;
use super::duplicate::flush_disk;
use super::error_messages::fault_of;
use super::known_versions::{KnownVersions, version};
use super::local_changes::LocalWatcher;
use super::protocol::{Amount, BIG, ChangeEntry, ENTRIES_MAX, HeldFiles};
use super::record::RecordWriter;
use super::rsync::{
    ItemChange, Lane, OWN, Rsync, RsyncError, RsyncItem, RsyncScope, item, make_place,
};
use super::scan::{DiffListReader, DiffListWriter};
use latido_api::replica::Sample;
use latido_messages::{Message, msg};
use latido_platform::changes::{disks_below, missing_mount, mount_of};
use latido_platform::thread::lock;
use rustix::fs::{CWD, RenameFlags, renameat_with};
use save::{SaveReason, StepCopies};
use std::cell::{Cell, RefCell};
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileTypeExt;
use std::path::{Component, Path, PathBuf};
use std::sync::Mutex;

/// Makes the files here the same as the owner's.
pub(super) struct Applier<'a> {
    pub(super) rsync: Rsync<'a>,
    pub(super) known: &'a KnownVersions,
    pub(super) shelf: &'a ConflictStore,
    pub(super) differences: &'a Differences,
    pub(super) recorder: &'a RecordWriter,
    /// Where lists are written.
    pub(super) place: &'a Path,
    /// Hears of conflict copies.
    pub(super) told: &'a dyn Fn(&Message),
    pub(super) doubt: &'a Mutex<OwnerTrust>,
    /// What waits for a person's decision.
    pub(super) held: &'a Mutex<HeldFiles>,
    /// Files that are as the owner has them, for the record.
    pub(super) sample: &'a Mutex<Sample>,
    /// The comparison that is under way saves all that it takes away; it compares contents.
    pub(super) wary: Cell<bool>,
    pub(super) by_content: Cell<bool>,
    /// Big files that news have named, and that are still to be fetched.
    pub(super) deferred: RefCell<Vec<ChangeEntry>>,
    /// During a comparison: the paths that news have settled since it began, each with whether that
    /// holds for all below it. What the comparison has found of them is out of date.
    pub(super) overtaken: RefCell<Option<BTreeMap<PathBuf, bool>>>,
    /// Is told beforehand of everything that is changed here.
    pub(super) meddling: &'a LocalWatcher,
}

/// What news say of one of the directories.
#[derive(Default)]
struct FetchList {
    names: BTreeSet<PathBuf>,
    trees: Vec<PathBuf>,
}

/// Goes on after files that could not be had, and keeps the first reason.
fn some(left_out: &mut Option<Message>, outcome: Result<(), RsyncError>) -> Result<(), RsyncError> {
    match outcome {
        Err(RsyncError::Some(text)) => {
            left_out.get_or_insert(text);
            Ok(())
        }
        other => other,
    }
}

impl Applier<'_> {
    /// Does what the owner's news say. `exact`: files of the same size and time are compared, too.
    pub(super) fn take(&self, entries: &[ChangeEntry], exact: bool) -> Result<(), RsyncError> {
        let roots = &self.rsync.sync.paths;
        let mut wanted: Vec<FetchList> = roots.iter().map(|_| FetchList::default()).collect();
        for entry in entries {
            if let Some(overtaken) = self.overtaken.borrow_mut().as_mut() {
                *overtaken.entry(entry.path.0.clone()).or_default() |= entry.tree;
            }
            let Some((index, name)) = self.place_of(&entry.path.0) else { continue };
            let mut is_tree = entry.tree;
            let from = entry.from.as_ref().and_then(|from| self.place_of(&from.0));
            if let Some((other, old)) = from {
                // What cannot be renamed may be a directory that is new here.
                is_tree |= !self.rename((&roots[other], &old), (&roots[index], &name));
                wanted[other].names.insert(old);
            }
            if self.puts_off(entry).is_some() {
                self.deferred.borrow_mut().push(ChangeEntry { from: None, ..entry.clone() });
            } else if is_tree {
                wanted[index].trees.push(name);
            } else {
                wanted[index].names.insert(name);
            }
        }
        let mut left_out = None;
        for (root, wanted) in roots.iter().zip(wanted) {
            if !wanted.names.is_empty() || !wanted.trees.is_empty() {
                some(&mut left_out, self.take_root(root, wanted, exact))?;
            }
        }
        left_out.map_or(Ok(()), |text| Err(RsyncError::Some(text)))
    }

    /// The bytes of an entry's file, if it is not fetched with the others.
    pub(super) fn puts_off(&self, entry: &ChangeEntry) -> Option<u64> {
        (entry.bytes > BIG && self.defers()).then_some(entry.bytes)
    }

    /// Whether big files are put off. An owner without records takes what it has told for fetched.
    fn defers(&self) -> bool {
        self.rsync.lane == Lane::Small && lock(self.doubt).owner.is_some()
    }

    /// Which of the directories a path is in, and its name there.
    fn place_of(&self, path: &Path) -> Option<(usize, PathBuf)> {
        place_among(&self.rsync.sync.paths, path)
    }

    fn take_root(&self, root: &Path, mut wanted: FetchList, exact: bool) -> Result<(), RsyncError> {
        prepare(root, self.rsync.lane)?;
        let mut left_out = None;
        if !wanted.trees.is_empty() {
            let trees = RsyncScope::Trees(&wanted.trees);
            some(&mut left_out, self.settle_differences(root, trees, exact, &|_| true))?;
            // A tree that is gone again is removed as a file is.
            wanted.names.extend(wanted.trees);
        }
        // The directory itself comes along with each.
        wanted.names.remove(Path::new(""));
        let mut names: Vec<PathBuf> = wanted.names.into_iter().collect();
        names.iter().for_each(|name| self.meddling.expect(&root.join(name)));
        let mut listed = BTreeSet::new();
        let fetched = self.saving(|saving| {
            self.save_strangers(saving, root, &names, exact)?;
            self.secure(saving)?;
            names.retain(|name| !saving.stays(&root.join(name)));
            listed = self.fetch(saving, root, &names, exact)?;
            Ok(())
        });
        some(&mut left_out, fetched)?;
        if left_out.is_none() {
            some(&mut left_out, self.remove_gone(root, &names, &listed, exact))?;
        }
        left_out.map_or(Ok(()), |text| Err(RsyncError::Some(text)))
    }

    /// Saves what the owner has never had and would be overwritten with these files.
    fn save_strangers(
        &self,
        saving: &mut StepCopies<'_>,
        root: &Path,
        names: &[PathBuf],
        exact: bool,
    ) -> Result<(), RsyncError> {
        let strange: BTreeSet<PathBuf> =
            names.iter().filter_map(|name| self.stranger(root, name)).collect();
        let listed: Vec<PathBuf> = strange.iter().cloned().collect();
        let differing = self.differing(root, &listed, exact)?;
        let mut replaced = differing.intersection(&strange);
        replaced.try_for_each(|name| self.save(saving, &root.join(name), SaveReason::Own))
    }

    /// What is in the place of a file, or of a directory above it, and the owner has never had.
    fn stranger(&self, root: &Path, name: &Path) -> Option<PathBuf> {
        let (place, meta) = nearest(root, name)?;
        let strange = || !self.known.has(version(&root.join(&place), &meta));
        (!meta.is_dir() && strange()).then_some(place)
    }

    /// Returns what of these the owner has.
    fn fetch(
        &self,
        saving: &mut StepCopies<'_>,
        root: &Path,
        names: &[PathBuf],
        exact: bool,
    ) -> Result<BTreeSet<PathBuf>, RsyncError> {
        let (mut listed, mut written) = (BTreeSet::new(), Vec::new());
        let done = self.rsync.fetch(root, names, exact, &mut |line| {
            let Some(item) = item(line) else { return };
            written.extend((item.change == ItemChange::Content).then(|| root.join(&item.name)));
            listed.insert(item.name);
        });
        if done.is_ok() {
            self.meddling.arrived(written);
        }
        if let Err(RsyncError::Some(_)) = &done {
            // The others have arrived.
            listed.clear();
            self.rsync.look(root, RsyncScope::These(names), exact, &mut |line| {
                let same = item(line).filter(|item| item.change == ItemChange::None);
                listed.extend(same.map(|item| item.name));
            })?;
        }
        self.list_sides(saving);
        self.note(root, listed.iter());
        done.map(|()| listed)
    }

    /// Notes that the owner has these as they are here.
    fn note<'n>(&self, root: &Path, names: impl Iterator<Item = &'n PathBuf>) {
        let mut sample = lock(self.sample);
        let versions = names.map(|name| root.join(name)).filter_map(|path| {
            let meta = fs::symlink_metadata(&path).ok()?;
            sample.written(&self.rsync.sync.paths, &path, &meta);
            Some(version(&path, &meta))
        });
        self.known.note(&versions.collect::<Vec<_>>());
    }

    /// Removes what is here and no longer at the owner's.
    fn remove_gone(
        &self,
        root: &Path,
        names: &[PathBuf],
        listed: &BTreeSet<PathBuf>,
        exact: bool,
    ) -> Result<(), RsyncError> {
        let mut unclear = BTreeSet::new();
        // What is in a directory before the directory.
        for name in names.iter().rev().filter(|name| !listed.contains(*name)) {
            let Some(meta) = here(root, name) else { continue };
            let path = root.join(name);
            // What the owner has had was not left out of its list on purpose.
            let gone = self.known.has(version(&path, &meta)) && self.remove(&path, &meta).is_ok();
            if !gone {
                unclear.insert(name.clone());
            }
        }
        if unclear.is_empty() {
            return Ok(());
        }
        let above = unclear.iter().flat_map(|name| name.ancestors().skip(1));
        let above: BTreeSet<PathBuf> = above.map(Path::to_owned).collect();
        let above: Vec<PathBuf> = above.into_iter().collect();
        let concerned = |item: &RsyncItem| item.name.ancestors().any(|name| unclear.contains(name));
        self.settle_differences(root, RsyncScope::Inside(&above), exact, &concerned)
    }

    /// Looks at the owner's files, and does what follows from it.
    fn settle_differences(
        &self,
        root: &Path,
        scope: RsyncScope<'_>,
        exact: bool,
        concerned: &dyn Fn(&RsyncItem) -> bool,
    ) -> Result<(), RsyncError> {
        let failed = |error| fault_of(&error, self.place);
        let mut survey = DiffListWriter::new(self.place).map_err(failed)?;
        self.rsync.look(root, scope, exact, &mut |line| {
            let item = item(line).filter(|item| item.change != ItemChange::None && concerned(item));
            if let Some(item) = item {
                survey.add(line, item.bytes);
            }
        })?;
        let mut found = survey.read().map_err(failed)?;
        let mut big = Vec::new();
        // This look is newer than all news.
        let overtaken = self.overtaken.take();
        let done = self.settle_all(root, &mut found, exact, &mut big, &mut |_| Ok(()));
        self.overtaken.replace(overtaken);
        self.deferred.borrow_mut().extend(big.iter().map(|item| ChangeEntry {
            path: root.join(&item.name).as_path().into(),
            bytes: item.bytes,
            ..ChangeEntry::default()
        }));
        done
    }

    /// Makes all these differences go away, but for those that it adds to `big`.
    fn settle_all(
        &self,
        root: &Path,
        found: &mut DiffListReader,
        exact: bool,
        big: &mut Vec<RsyncItem>,
        between: &mut dyn FnMut(Amount) -> Result<(), RsyncError>,
    ) -> Result<(), RsyncError> {
        let (mut left_out, defers) = (None, self.defers());
        loop {
            let mut items =
                found.next(ENTRIES_MAX).map_err(|error| fault_of(&error, self.place))?;
            if items.is_empty() {
                return left_out.map_or(Ok(()), |text| Err(RsyncError::Some(text)));
            }
            items.retain(|it| {
                it.change != ItemChange::Gone || !self.is_overtaken(&root.join(&it.name))
            });
            let is_big =
                |it: &mut RsyncItem| defers && it.change == ItemChange::Content && it.bytes > BIG;
            big.extend(items.extract_if(.., is_big));
            some(&mut left_out, self.settle(root, &items, exact))?;
            between(Amount {
                files: items.len() as u64,
                bytes: items.iter().map(|item| item.bytes).sum(),
            })?;
        }
    }

    fn is_overtaken(&self, path: &Path) -> bool {
        self.overtaken.borrow().as_ref().is_some_and(|told| {
            told.contains_key(path) || path.ancestors().any(|above| told.get(above) == Some(&true))
        })
    }

    /// Makes these differences go away.
    pub(super) fn settle(
        &self,
        root: &Path,
        items: &[RsyncItem],
        exact: bool,
    ) -> Result<(), RsyncError> {
        prepare(root, self.rsync.lane)?;
        let names = items.iter().flat_map(|item| item.leader.iter().chain([&item.name]));
        names.for_each(|name| self.meddling.expect(&root.join(name)));
        let settled = self.saving(|saving| self.replace(saving, root, items, exact));
        self.meddling.done();
        settled
    }

    fn replace(
        &self,
        saving: &mut StepCopies<'_>,
        root: &Path,
        items: &[RsyncItem],
        exact: bool,
    ) -> Result<(), RsyncError> {
        self.save_items(saving, root, items)?;
        let rest = || items.iter().filter(|item| item.change != ItemChange::Gone);
        let gone = || items.iter().filter(|item| item.change == ItemChange::Gone);
        let mut names: BTreeSet<PathBuf> = rest().map(|item| item.name.clone()).collect();
        // The time of a directory changes with what is removed there.
        names.extend(gone().filter_map(|item| item.name.parent()).map(Path::to_owned));
        for leader in rest().filter_map(|item| item.leader.as_ref()) {
            if names.insert(leader.clone())
                && let Some(strange) = self.stranger(root, leader)
            {
                self.save(saving, &root.join(strange), SaveReason::Own)?;
            }
        }
        self.secure(saving)?;
        let mut left_out = None;
        for item in gone() {
            let path = root.join(&item.name);
            let Some(meta) = here(root, &item.name).filter(|_| !saving.stays(&path)) else {
                continue;
            };
            let why = self.remove(&path, &meta).err();
            // Something that is not carried is left in a directory.
            let why = why.filter(|why| why.kind() != ErrorKind::DirectoryNotEmpty);
            some(&mut left_out, why.map_or(Ok(()), |why| Err(fault_of(&why, &path))))?;
        }
        for item in rest().filter(|item| !item.is_dir && item.change == ItemChange::Content) {
            if here(root, &item.name).is_some_and(|meta| meta.is_dir()) {
                some(&mut left_out, self.make_way(saving, &root.join(&item.name)))?;
            }
        }
        names.retain(|name| !saving.stays(&root.join(name)));
        if !names.is_empty() {
            names.remove(Path::new(""));
            let names: Vec<PathBuf> = names.into_iter().collect();
            some(&mut left_out, self.fetch(saving, root, &names, exact).map(|_| ()))?;
        }
        left_out.map_or(Ok(()), |text| Err(RsyncError::Some(text)))
    }

    /// Removes a file, or a directory that is empty.
    fn remove(&self, path: &Path, meta: &Metadata) -> io::Result<()> {
        if meta.is_dir() { fs::remove_dir(path) } else { fs::remove_file(path) }?;
        self.meddling.expect_gone(path);
        Ok(())
    }

    /// Removes a directory in whose place the owner has a file or a link. What `exclude` leaves out
    /// may lie in it, and rsync would never get past that.
    fn make_way(&self, saving: &mut StepCopies<'_>, dir: &Path) -> Result<(), RsyncError> {
        let mounted =
            mount_of(dir).filter(|disk| fs::canonicalize(dir).is_ok_and(|it| it == *disk));
        if let Some(disk) = mounted.or(disks_below(dir).first().cloned()) {
            let (dir, owner, disk) = (dir.display(), self.rsync.owner, disk.display());
            return Err(RsyncError::Some(msg!(sync_mount_in_the_way, dir, owner, disk)));
        }
        let mut done = Ok(());
        walk(dir, &mut |path, meta| {
            self.meddling.expect(path);
            if done.is_err() || meta.is_dir() || meta.file_type().is_socket() {
                return;
            }
            if let Some(reason) = self.reason(path, meta, &RsyncItem::gone()) {
                done = self.save(saving, path, reason);
            }
        });
        done?;
        self.secure(saving)?;
        if saving.trouble.is_some() {
            return Ok(());
        }
        self.meddling.expect_gone(dir);
        fs::remove_dir_all(dir).map_err(|error| fault_of(&error, dir))
    }

    /// Renames something as the owner has done. Returns whether that was all: a file has moved.
    fn rename(&self, old: (&Path, &Path), new: (&Path, &Path)) -> bool {
        let Some(meta) = here(old.0, old.1) else { return false };
        // A link on the way, which is a directory at the owner's by now, may lead anywhere.
        if nearest(new.0, new.1).is_some() {
            return false;
        }
        let (from, to) = (&old.0.join(old.1), &new.0.join(new.1));
        let mut versions = Vec::new();
        let mut look = |path: &Path, meta: &Metadata| {
            let new = to.join(path.strip_prefix(from).unwrap_or(Path::new("")));
            // A path with a slash at its end is another one.
            let new: PathBuf = new.components().collect();
            if self.known.has(version(path, meta)) {
                versions.push(version(&new, meta));
            }
        };
        look(from, &meta);
        if meta.is_dir() {
            walk(from, &mut look);
        }
        self.meddling.expect_gone(from);
        self.meddling.expect(to);
        let _ = to.parent().map(fs::create_dir_all);
        // Where another file is in the place, that one is for rsync, and for what follows from it.
        let moved = renameat_with(CWD, from, CWD, to, RenameFlags::NOREPLACE).is_ok();
        if moved {
            self.known.note(&versions);
        }
        moved && !meta.is_dir()
    }

    /// Returns when everything that was fetched is on the disk.
    pub(super) fn flush(&self) -> io::Result<()> {
        let disks = |root: &PathBuf| disks_below(root).into_iter().chain([root.clone()]);
        let all = self.rsync.sync.paths.iter().flat_map(disks);
        all.filter(|disk| disk.is_dir()).try_for_each(|disk| flush_disk(&disk))
    }
}

/// Makes the place for what arrives. Where a disk is not mounted it would lie below the disk, and
/// what is on that would be old.
fn prepare(root: &Path, lane: Lane) -> Result<(), RsyncError> {
    if let Some(disk) = missing_mount(root) {
        let (root, disk) = (root.display(), disk.display());
        return Err(RsyncError::All(msg!(sync_target_unmounted, root, disk)));
    }
    make_place(root, lane).map_err(|error| fault_of(&error, root))
}

/// What is in this place. Links to directories are not followed on the way.
pub(super) fn here(root: &Path, name: &Path) -> Option<Metadata> {
    nearest(root, name).filter(|(place, _)| place == name).map(|(_, meta)| meta)
}

/// The one of `roots` that contains a path which the owner has named, and its name there.
pub(super) fn place_among(roots: &[PathBuf], path: &Path) -> Option<(usize, PathBuf)> {
    roots.iter().enumerate().find_map(|(index, root)| {
        let name = path.strip_prefix(root).ok()?;
        let plain = name.components().all(|part| matches!(part, Component::Normal(_)));
        let carried = plain && !name.starts_with(OWN);
        carried.then(|| (index, name.components().collect()))
    })
}

/// The first on the way to a file that is no directory, or the file itself. `None`: nothing is
/// there.
fn nearest(root: &Path, name: &Path) -> Option<(PathBuf, Metadata)> {
    let mut place = PathBuf::new();
    let mut meta = fs::metadata(root).ok()?;
    for part in name.components() {
        if !meta.is_dir() {
            break;
        }
        place.push(part);
        meta = fs::symlink_metadata(root.join(&place)).ok()?;
    }
    Some((place, meta))
}
