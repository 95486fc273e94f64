//! The one way in which files are changed here.
//!
//! Before anything is overwritten or deleted that the owner has never had, it is put aside. What
//! is deleted is deleted here, and not by rsync: so that is true of every file. What the owner has
//! had is put aside, too, if it may have lost it rather than changed it.
mod compare;

use super::complaints::fault_of;
use super::duplicate::flush_disk;
use super::kept::{Batch, Refusal, Shelf, walk};
use super::known::{Known, version};
use super::meddling::Meddling;
use super::rsync::{Change, Fault, Item, OWN, Rsync, Scope, item, make_place};
use super::survey::{Found, Survey};
use super::words::{Amount, ENTRIES_MAX, Entry};
use crate::platform::changes::{disks_below, missing_mount, mount_of};
use rustix::fs::{CWD, RenameFlags, renameat_with};
use std::cell::Cell;
use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io::{self, ErrorKind};
use std::os::unix::fs::FileTypeExt;
use std::path::{Component, Path, PathBuf};

/// Makes the files here the same as the owner's.
pub(super) struct Applier<'a> {
    pub(super) rsync: Rsync<'a>,
    pub(super) known: Known,
    pub(super) shelf: Shelf,
    /// Where lists are written.
    pub(super) place: &'a Path,
    /// Hears of what was put aside.
    pub(super) told: &'a dyn Fn(&str),
    /// Whether the owner's files may have changed while nobody watched them.
    pub(super) unseen: &'a dyn Fn() -> bool,
    /// The comparison that is under way has other reasons to think that the owner has lost files.
    pub(super) wary: Cell<bool>,
    /// Is told beforehand of everything that is changed here.
    pub(super) meddling: &'a Meddling,
}

/// What news say of one of the directories.
#[derive(Default)]
struct Wanted {
    names: BTreeSet<PathBuf>,
    trees: Vec<PathBuf>,
}

/// Goes on after files that could not be had, and keeps the first reason.
fn some(left_out: &mut Option<String>, outcome: Result<(), Fault>) -> Result<(), Fault> {
    match outcome {
        Err(Fault::Some(text)) => {
            left_out.get_or_insert(text);
            Ok(())
        }
        other => other,
    }
}

impl Applier<'_> {
    /// Does what the owner's news say. `exact`: files of the same size and time are compared, too.
    pub(super) fn take(&self, entries: &[Entry], exact: bool) -> Result<(), Fault> {
        let roots = &self.rsync.sync.paths;
        let mut wanted: Vec<Wanted> = roots.iter().map(|_| Wanted::default()).collect();
        for entry in entries {
            let Some((index, name)) = self.place_of(&entry.path.0) else { continue };
            let mut is_tree = entry.tree;
            let from = entry.from.as_ref().and_then(|from| self.place_of(&from.0));
            if let Some((other, old)) = from {
                // What cannot be renamed may be a directory that is new here.
                is_tree |= !self.rename((&roots[other], &old), (&roots[index], &name));
                wanted[other].names.insert(old);
            }
            if is_tree {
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
        left_out.map_or(Ok(()), |text| Err(Fault::Some(text)))
    }

    /// Which of the directories a path is in, and its name there.
    fn place_of(&self, path: &Path) -> Option<(usize, PathBuf)> {
        let within = |(index, root): (usize, &PathBuf)| {
            let name = path.strip_prefix(root).ok()?;
            let plain = name.components().all(|part| matches!(part, Component::Normal(_)));
            let carried = plain && !name.starts_with(OWN);
            carried.then(|| (index, name.components().collect()))
        };
        self.rsync.sync.paths.iter().enumerate().find_map(within)
    }

    fn take_root(&self, root: &Path, mut wanted: Wanted, exact: bool) -> Result<(), Fault> {
        prepare(root)?;
        let mut left_out = None;
        if !wanted.trees.is_empty() {
            let trees = Scope::Trees(&wanted.trees);
            some(&mut left_out, self.settle_differences(root, trees, exact, &|_| true))?;
            // A tree that is gone again is removed as a file is.
            wanted.names.extend(wanted.trees);
        }
        // The directory itself comes along with each.
        wanted.names.remove(Path::new(""));
        let names: Vec<PathBuf> = wanted.names.into_iter().collect();
        names.iter().for_each(|name| self.meddling.expect(&root.join(name)));
        let mut listed = BTreeSet::new();
        let fetched = self.keeping(|batch| {
            self.put_strangers(batch, root, &names, exact)?;
            self.secure(batch)?;
            listed = self.fetch(root, &names, exact)?;
            Ok(())
        });
        some(&mut left_out, fetched)?;
        if left_out.is_none() {
            some(&mut left_out, self.remove_gone(root, &names, &listed, exact))?;
        }
        left_out.map_or(Ok(()), |text| Err(Fault::Some(text)))
    }

    /// Does something with a batch for what has to be put aside, and tells what was.
    fn keeping(&self, work: impl FnOnce(&mut Batch<'_>) -> Result<(), Fault>) -> Result<(), Fault> {
        let (owner, group) = (self.rsync.owner, &self.rsync.sync.group);
        let mut batch = self.shelf.batch(format!("{owner} has never had it"));
        let done = work(&mut batch);
        let doubted = batch.has_doubts();
        if doubted {
            batch.explain(format!("{owner} may have lost it"));
        }
        if let Some((count, first)) = batch.settle(&|| self.rsync.halt.is_said()) {
            let what = if count == 1 { "1 file".into() } else { format!("{count} files") };
            let first = first.display();
            (self.told)(&match doubted {
                true => format!(
                    "{group}: {what} that {owner} may have lost put aside, such as {first}: see \
                     `latido sync kept`"
                ),
                false => format!(
                    "{group}: {what} that {owner} has never had put aside, such as {first}: see \
                     `latido sync kept`"
                ),
            });
        }
        done
    }

    /// The same for what the owner has had once, as far as there is room.
    fn put_if_possible(&self, batch: &mut Batch<'_>, path: &Path) -> Result<(), Fault> {
        match batch.put(path, &|| self.rsync.halt.is_said()) {
            Err(Refusal::Failed(_, error)) if error.kind() == ErrorKind::Interrupted => {
                Err(Fault::Halted)
            }
            _ => Ok(()),
        }
    }

    fn put(&self, batch: &mut Batch<'_>, path: &Path) -> Result<(), Fault> {
        self.judge(batch.put(path, &|| self.rsync.halt.is_said()))
    }

    /// Comes between putting files aside and changing them.
    fn secure(&self, batch: &Batch<'_>) -> Result<(), Fault> {
        self.judge(batch.flush())?;
        // The disk may have taken long, and the group may have started here meanwhile.
        if self.rsync.halt.is_said() { Err(Fault::Halted) } else { Ok(()) }
    }

    /// What it means for the work if something was not put aside.
    fn judge(&self, outcome: Result<(), Refusal>) -> Result<(), Fault> {
        match outcome {
            Ok(()) => Ok(()),
            // It went by itself.
            Err(Refusal::Failed(_, error)) if error.kind() == ErrorKind::NotFound => Ok(()),
            Err(Refusal::Failed(_, error)) if error.kind() == ErrorKind::Interrupted => {
                Err(Fault::Halted)
            }
            Err(Refusal::Failed(path, error)) => Err(Fault::All(format!(
                "{} cannot be put aside, so it is not overwritten: {error}; make room in {}",
                path.display(),
                self.place.display()
            ))),
            Err(Refusal::Full) => Err(Fault::All(format!(
                "what was put aside of {} fills its kept_mib = {}, and is younger than a day: see \
                 `latido sync kept`, then `latido sync kept --remove-all`",
                self.rsync.sync.group, self.rsync.sync.kept_mib
            ))),
        }
    }

    /// Puts aside what the owner has never had and would be overwritten with these files.
    fn put_strangers(
        &self,
        batch: &mut Batch<'_>,
        root: &Path,
        names: &[PathBuf],
        exact: bool,
    ) -> Result<(), Fault> {
        let strange: BTreeSet<PathBuf> =
            names.iter().filter_map(|name| self.stranger(root, name)).collect();
        if strange.is_empty() {
            return Ok(());
        }
        let strange: Vec<PathBuf> = strange.into_iter().collect();
        let mut other = Vec::new();
        self.rsync.look(root, Scope::These(&strange), exact, &mut |line| {
            let differs = item(line).filter(|item| item.change == Change::Content);
            other.extend(differs.map(|item| item.name));
        })?;
        let other = other.iter().filter(|name| strange.binary_search(name).is_ok());
        other.map(|name| root.join(name)).try_for_each(|path| self.put(batch, &path))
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
        root: &Path,
        names: &[PathBuf],
        exact: bool,
    ) -> Result<BTreeSet<PathBuf>, Fault> {
        let mut listed = BTreeSet::new();
        let done = self.rsync.fetch(root, names, exact, &mut |line| {
            listed.extend(item(line).map(|item| item.name));
        });
        if let Err(Fault::Some(_)) = &done {
            // The others have arrived.
            listed.clear();
            self.rsync.look(root, Scope::These(names), exact, &mut |line| {
                let same = item(line).filter(|item| item.change == Change::None);
                listed.extend(same.map(|item| item.name));
            })?;
        }
        self.note(root, listed.iter());
        done.map(|()| listed)
    }

    /// Notes that the owner has these as they are here.
    fn note<'n>(&self, root: &Path, names: impl Iterator<Item = &'n PathBuf>) {
        let paths: Vec<PathBuf> = names.map(|name| root.join(name)).collect();
        let versions = paths.iter().filter_map(|path| {
            let meta = fs::symlink_metadata(path).ok()?;
            Some((path.as_path(), version(path, &meta)))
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
    ) -> Result<(), Fault> {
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
        let concerned = |item: &Item| item.name.ancestors().any(|name| unclear.contains(name));
        self.settle_differences(root, Scope::Inside(&above), exact, &concerned)
    }

    /// Looks at the owner's files, and does what follows from it.
    fn settle_differences(
        &self,
        root: &Path,
        scope: Scope<'_>,
        exact: bool,
        concerned: &dyn Fn(&Item) -> bool,
    ) -> Result<(), Fault> {
        let failed = |error| fault_of(&error, self.place);
        let mut survey = Survey::new(self.place).map_err(failed)?;
        self.rsync.look(root, scope, exact, &mut |line| {
            let item = item(line).filter(|item| item.change != Change::None && concerned(item));
            if let Some(item) = item {
                survey.add(line, item.bytes);
            }
        })?;
        let mut found = survey.read().map_err(failed)?;
        self.settle_all(root, &mut found, exact, &mut |_| Ok(()))
    }

    fn settle_all(
        &self,
        root: &Path,
        found: &mut Found,
        exact: bool,
        between: &mut dyn FnMut(Amount) -> Result<(), Fault>,
    ) -> Result<(), Fault> {
        let mut left_out = None;
        loop {
            let items = found.next(ENTRIES_MAX).map_err(|error| fault_of(&error, self.place))?;
            if items.is_empty() {
                return left_out.map_or(Ok(()), |text| Err(Fault::Some(text)));
            }
            let names = items.iter().flat_map(|item| item.leader.iter().chain([&item.name]));
            names.for_each(|name| self.meddling.expect(&root.join(name)));
            let settled = self.settle(root, &items, exact);
            self.meddling.done();
            some(&mut left_out, settled)?;
            between(Amount {
                files: items.len() as u64,
                bytes: items.iter().map(|item| item.bytes).sum(),
            })?;
        }
    }

    /// Makes these differences go away.
    fn settle(&self, root: &Path, items: &[Item], exact: bool) -> Result<(), Fault> {
        let wary = self.wary.get() || (self.unseen)();
        self.keeping(|batch| {
            let mut in_the_way = Vec::new();
            for item in items {
                let Some(meta) = here(root, &item.name) else { continue };
                if meta.is_dir() && !item.is_dir && item.change == Change::Content {
                    in_the_way.push(root.join(&item.name));
                }
                // A directory is nobody's work. What is in it has items of its own.
                if meta.is_dir() || matches!(item.change, Change::None | Change::Attributes) {
                    continue;
                }
                let path = root.join(&item.name);
                if !self.known.has(version(&path, &meta)) {
                    self.put(batch, &path)?;
                } else if wary && batch.fits(&meta) {
                    self.put_if_possible(batch, &path)?;
                }
            }
            let rest = items.iter().filter(|item| item.change != Change::Gone);
            let mut names: BTreeSet<PathBuf> = rest.clone().map(|item| item.name.clone()).collect();
            // The time of a directory changes with what is removed there.
            let gone = items.iter().filter(|item| item.change == Change::Gone);
            names.extend(gone.filter_map(|item| item.name.parent()).map(Path::to_owned));
            for leader in rest.filter_map(|item| item.leader.as_ref()) {
                if names.insert(leader.clone())
                    && let Some(strange) = self.stranger(root, leader)
                {
                    self.put(batch, &root.join(strange))?;
                }
            }
            self.secure(batch)?;
            let mut left_out = None;
            for item in items.iter().filter(|item| item.change == Change::Gone) {
                let Some(meta) = here(root, &item.name) else { continue };
                let path = root.join(&item.name);
                let why = self.remove(&path, &meta).err();
                // Something that is not carried is left in a directory.
                let why = why.filter(|why| why.kind() != ErrorKind::DirectoryNotEmpty);
                some(&mut left_out, why.map_or(Ok(()), |why| Err(fault_of(&why, &path))))?;
            }
            for dir in in_the_way {
                some(&mut left_out, self.make_way(batch, &dir, wary))?;
            }
            if !names.is_empty() {
                names.remove(Path::new(""));
                let names: Vec<PathBuf> = names.into_iter().collect();
                some(&mut left_out, self.fetch(root, &names, exact).map(|_| ()))?;
            }
            left_out.map_or(Ok(()), |text| Err(Fault::Some(text)))
        })
    }

    /// Removes a file, or a directory that is empty.
    fn remove(&self, path: &Path, meta: &Metadata) -> io::Result<()> {
        if meta.is_dir() { fs::remove_dir(path) } else { fs::remove_file(path) }?;
        self.meddling.expect_gone(path);
        Ok(())
    }

    /// Removes a directory in whose place the owner has a file or a link. What `exclude` leaves out
    /// may lie in it, and rsync would never get past that.
    fn make_way(&self, batch: &mut Batch<'_>, dir: &Path, wary: bool) -> Result<(), Fault> {
        let mounted =
            mount_of(dir).filter(|disk| fs::canonicalize(dir).is_ok_and(|it| it == *disk));
        if let Some(disk) = mounted.or(disks_below(dir).first().cloned()) {
            let (dir, owner, disk) = (dir.display(), self.rsync.owner, disk.display());
            return Err(Fault::Some(format!(
                "{dir} is no directory on {owner}, and here a disk is mounted in it: `umount \
                 {disk}`"
            )));
        }
        let mut done = Ok(());
        walk(dir, &mut |path, meta| {
            self.meddling.expect(path);
            if done.is_err() || meta.is_dir() || meta.file_type().is_socket() {
                return;
            }
            if !self.known.has(version(path, meta)) {
                done = self.put(batch, path);
            } else if wary && batch.fits(meta) {
                done = self.put_if_possible(batch, path);
            }
        });
        done?;
        self.secure(batch)?;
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
                versions.push((Path::new(""), version(&new, meta)));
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
fn prepare(root: &Path) -> Result<(), Fault> {
    if let Some(disk) = missing_mount(root) {
        let (root, disk) = (root.display(), disk.display());
        return Err(Fault::All(format!(
            "{root} gets no files, because a disk of it is not mounted here: `mount {disk}`"
        )));
    }
    make_place(root).map_err(|error| fault_of(&error, root))
}

/// What is in this place. Links to directories are not followed on the way.
fn here(root: &Path, name: &Path) -> Option<Metadata> {
    nearest(root, name).filter(|(place, _)| place == name).map(|(_, meta)| meta)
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
