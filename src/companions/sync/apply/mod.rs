//! The one way in which a standby's files are changed: the owner's changes are staged, and then
//! committed together. rsync writes only to the stage, apart from a first copy.
mod commit;
mod compare;
mod first_copy;
mod loss_detection;
mod save;
mod stage;

pub(super) use compare::CompareHooks;
pub(super) use loss_detection::OwnerTrust;

use super::area::{StagingArea, file_system_of};
use super::conflict_store::{ConflictStore, place_in};
use super::differences::Differences;
use super::error_messages::fault_of;
use super::known_versions::{KnownVersions, version};
use super::local_changes::LocalWatcher;
use super::pattern::Patterns;
use super::protocol::{BIG, ChangeEntry, EXACT_MAX, EntrySource, HeldFiles, OwnerLayout};
use super::record::RecordWriter;
use super::rsync::{ItemChange, Rsync, RsyncError, item};
use super::tree::place_among;
use latido_api::replica::Sample;
use latido_messages::{Message, msg};
use latido_platform::changes::missing_mount;
use latido_platform::thread::lock;
use stage::Stage;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// What a receiver's threads share about the local copy.
pub(super) struct StandbyCopy {
    /// The state directory.
    pub(super) place: PathBuf,
    pub(super) recorder: Arc<RecordWriter>,
    pub(super) known: KnownVersions,
    pub(super) conflicts: ConflictStore,
    pub(super) differences: Differences,
    /// Reports an event that needs an administrator.
    pub(super) notify: Box<dyn Fn(&Message) + Send + Sync>,
    pub(super) trust: Mutex<OwnerTrust>,
    /// Where the owner keeps its files; `None` before the first session.
    pub(super) layout: Mutex<Option<OwnerLayout>>,
    /// The changes that wait for an administrator's decision.
    pub(super) held: Mutex<HeldFiles>,
    /// A file system here that cannot keep the owner's files faithfully.
    pub(super) lossy: Mutex<Option<Message>>,
    /// Detects changes by other programs, so our own must be announced to it in advance.
    pub(super) watcher: LocalWatcher,
}

/// Which superseded versions are saved, in addition to those that the owner may have lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Caution {
    /// No additional versions.
    Usual,
    /// Those that differ only in their content: one of the disks may be failing.
    Content,
    /// All: a backup was restored here.
    All,
}

/// Makes the local files the same as the owner's.
pub(super) struct Applier<'a> {
    rsync: Rsync<'a>,
    copy: &'a StandbyCopy,
    patterns: Patterns,
    stage: Stage,
    caution: Caution,
    /// The first error that affected only individual files. The other files are still copied.
    skipped: Option<Message>,
    /// Files that match the owner's, and are not in the record yet.
    pub(super) sample: Sample,
}

fn is_same_file(one: &Metadata, other: &Metadata) -> bool {
    (one.dev(), one.ino()) == (other.dev(), other.ino())
}

impl<'a> Applier<'a> {
    pub(super) fn new(rsync: Rsync<'a>, copy: &'a StandbyCopy) -> Applier<'a> {
        let patterns = Patterns::new(&rsync.sync.exclude);
        let (stage, sample) = Default::default();
        Applier { rsync, copy, patterns, stage, caution: Caution::Usual, skipped: None, sample }
    }

    fn roots(&self) -> &'a [PathBuf] {
        &self.rsync.sync.paths
    }

    /// Checks the disks and creates the staging areas, before changes are staged.
    pub(super) fn begin(&mut self) -> Result<(), RsyncError> {
        (self.skipped, self.caution) = (None, Caution::Usual);
        let (layout, mut areas) = (lock(&self.copy.layout).clone().unwrap_or_default(), Vec::new());
        for root in self.roots() {
            // Refuse if the disk is missing: the files would end up in its empty mount point.
            if let Some(disk) = missing_mount(root) {
                return Err(RsyncError::All(msg!(sync_target_unmounted, root, disk)));
            }
            match layout.single_files.iter().any(|it| it.0 == *root) {
                true => areas.push(StagingArea::of_file(root)),
                false => areas.extend(StagingArea::of_directory(root)),
            }
        }
        let (roots, sample) = (self.roots(), self.copy.recorder.with(|it| it.sample.clone()));
        let is_copied = |disk: &&PathBuf| {
            place_among(roots, disk).is_none() || self.patterns.carry(roots, disk, true)
        };
        if let Some(disk) = sample.lost_disks(roots).into_iter().find(is_copied) {
            return Err(RsyncError::All(msg!(sync_target_disk_lost, disk)));
        }
        areas.retain(|it| {
            it.covers == it.root || self.patterns.carry(self.roots(), &it.covers, true)
        });
        let single = areas.iter().filter(|it| it.is_for_a_file()).map(|it| it.root.clone());
        let single: Vec<PathBuf> = single.collect();
        if self.copy.recorder.with(|record| record.single_files != single) {
            self.copy.recorder.update(|record| record.single_files = single);
        }
        let mut lossy = None;
        for area in &areas {
            if !area.exists() {
                self.copy.watcher.expect(area.parent());
            }
            // Fail only for the top disk: a read-only one below it matters only if a file differs.
            if let (Err(error), true) = (area.create(), area.covers == area.root) {
                return Err(fault_of(&error, area.parent()).for_all());
            }
            let is_unlike = |ours| !layout.file_systems.contains(&ours);
            if area.is_lossy() && file_system_of(&area.own).is_some_and(is_unlike) {
                lossy = Some(msg!(sync_target_lossy, path = area.covers));
            }
        }
        self.copy.watcher.done();
        self.stage.areas = areas;
        lossy.take_if(|_| layout.file_systems.is_empty());
        // Refuse only an incomplete copy: a complete one would get worse by falling behind.
        let refusal = lossy.take_if(|_| !self.copy.recorder.replica().integrity.is_whole());
        *lock(&self.copy.lossy) = lossy;
        refusal.map_or(Ok(()), |why| Err(RsyncError::All(why)))
    }

    /// Fails if files were skipped since [`begin`](Self::begin).
    pub(super) fn outcome(&self) -> Result<(), RsyncError> {
        self.skipped.clone().map_or(Ok(()), |why| Err(RsyncError::Some(why)))
    }

    /// Remembers an error that concerns single files, and passes on any other.
    fn tolerate<T>(&mut self, outcome: Result<T, RsyncError>) -> Result<Option<T>, RsyncError> {
        match outcome {
            Err(RsyncError::Some(why)) => {
                self.skipped.get_or_insert(why);
                Ok(None)
            }
            other => other.map(Some),
        }
    }

    /// Deletes all uncommitted data. A comparison must follow.
    pub(super) fn discard(&mut self) {
        self.stage.clear();
        self.stage.areas.iter().for_each(StagingArea::discard_partial);
    }

    /// Stages a batch of changes. `size`: the bytes of its files.
    pub(super) fn stage(&mut self, entries: &[ChangeEntry], size: u64) -> Result<(), RsyncError> {
        // Big files must not keep the small ones from being compared by their content.
        let big = || entries.iter().filter(|it| it.bytes > BIG && size > EXACT_MAX);
        let exact = big().fold(size, |rest, it| rest.saturating_sub(it.bytes)) <= EXACT_MAX;
        let big: BTreeSet<&PathBuf> = big().map(|it| &it.path.0).collect();
        let roots = self.roots();
        let checked = |path: &Path| -> Option<PathBuf> {
            place_among(roots, path).map(|_| path.components().collect())
        };
        let (mut sources, mut trees) = (BTreeMap::new(), BTreeSet::new());
        let mut listed = Vec::new();
        for entry in entries {
            let Some(path) = checked(&entry.path.0) else { continue };
            if let Some(from) = entry.from.as_ref().and_then(|it| checked(&it.0)) {
                self.rename(&from, &path);
                if entry.source == EntrySource::Unknown {
                    trees.extend([from, path.clone()]);
                }
            }
            match entry.source {
                EntrySource::Hint => continue,
                EntrySource::Unknown if entry.tree => _ = trees.insert(path.clone()),
                _ if entry.tree => listed.push(path.clone()),
                _ => {}
            }
            if entry.links == 1 {
                self.stage.split_from_links(&path);
            }
            sources.insert(path, entry.source);
        }
        listed.iter().for_each(|dir| self.remove(dir, &|path| !sources.contains_key(path)));
        let from = |source| sources.iter().filter(move |it| *it.1 == source).map(|it| it.0);
        from(EntrySource::Absent).for_each(|path| self.remove(path, &|_| true));
        self.stage_trees(&trees, exact)?;
        let live = from(EntrySource::Live).chain(from(EntrySource::Unknown)).chain(&trees);
        let rewritten = self.rewritten(entries);
        let frozen = Vec::from_iter(from(EntrySource::Frozen));
        for (source, paths) in [(EntrySource::Live, live.collect()), (EntrySource::Frozen, frozen)]
        {
            let is_exact = |path: &PathBuf| {
                let is_small = source == EntrySource::Frozen || !big.contains(path);
                exact && is_small || rewritten.contains(path)
            };
            let (by_content, by_time) = paths.into_iter().cloned().partition(is_exact);
            self.fetch(&by_content, source, true)?;
            self.fetch(&by_time, source, false)?;
        }
        Ok(())
    }

    /// The written files that rsync might skip because their size is the same here, with their
    /// possible hard links.
    fn rewritten<'e>(&self, entries: &'e [ChangeEntry]) -> BTreeSet<&'e PathBuf> {
        let is_hidden = |entry: &ChangeEntry| {
            let path = &entry.path.0;
            let basis = || self.stage.staged(path).map(|it| it.1).or(self.stage.served(path));
            entry.by_content && basis().is_some_and(|it| it.len() == entry.bytes)
        };
        let linked = entries.iter().filter(|it| it.links > 1 && is_hidden(it));
        let sizes: BTreeSet<u64> = linked.map(|it| it.bytes).collect();
        let all =
            entries.iter().filter(|it| is_hidden(it) || it.links > 1 && sizes.contains(&it.bytes));
        all.map(|it| &it.path.0).collect()
    }

    fn remove(&mut self, path: &Path, goes: &dyn Fn(&Path) -> bool) {
        let (roots, patterns) = (self.roots(), &self.patterns);
        // Keep a directory listed in `paths`: if the owner lacks it, its disk has vanished.
        if !(goes(path) && roots.iter().any(|root| root == path && root.is_dir())) {
            self.stage.remove(path, goes, &|path, meta| patterns.carry(roots, path, meta.is_dir()));
        }
    }

    fn rename(&mut self, from: &Path, to: &Path) {
        let (roots, halt) = (self.roots(), self.rsync.halt);
        if roots.iter().any(|root| root == from || root == to) {
            return;
        }
        let may_move = |path: &Path, meta: &Metadata| {
            self.patterns.carry(roots, path, meta.is_dir())
                && (meta.is_dir() || self.copy.known.has(version(path, meta)))
        };
        self.stage.repeat_rename((from, to), &may_move, &|| halt.is_requested());
        self.remove(from, &|_| true);
    }

    /// Stages the owner's versions of these paths, or their removal.
    fn fetch(
        &mut self,
        paths: &BTreeSet<PathBuf>,
        source: EntrySource,
        exact: bool,
    ) -> Result<(), RsyncError> {
        let frozen = lock(&self.copy.layout).as_ref().map(|it| it.frozen.0.clone());
        let frozen = frozen.filter(|_| source == EntrySource::Frozen);
        for area in self.stage.areas.clone() {
            let inside = |path: &&PathBuf| self.stage.area_of(path) == Some(&area);
            let paths: Vec<&PathBuf> = paths.iter().filter(inside).collect();
            if paths.is_empty() {
                continue;
            }
            let from = frozen.as_ref().map_or(area.root.clone(), |it| place_in(it, &area.root));
            let fetched = self.fetch_into(&area, &from, &paths, exact);
            let Some(present) = self.tolerate(fetched)? else { continue };
            for path in paths {
                match present.get(path) {
                    None if frozen.is_some() => {
                        let (owner, error) = (self.rsync.owner, "its copy has vanished");
                        return Err(RsyncError::All(msg!(
                            sync_owner_cannot_read,
                            owner,
                            path,
                            error
                        )));
                    }
                    None => self.remove(path, &|_| true),
                    Some(false) if self.stage.served(path).is_some_and(|it| it.is_dir()) => {
                        self.remove(path, &|below| below != path);
                    }
                    Some(_) => {}
                }
            }
        }
        Ok(())
    }

    /// Returns the paths that the owner has, and whether each is a directory.
    fn fetch_into(
        &self,
        area: &StagingArea,
        from: &Path,
        paths: &[&PathBuf],
        exact: bool,
    ) -> Result<BTreeMap<PathBuf, bool>, RsyncError> {
        let made = area.create().and_then(|()| Stage::make_directory(area, &area.top));
        made.map_err(|error| fault_of(&error, area.parent()))?;
        // Link no basis for a single file in `paths`: it is polled, and the change to its
        // attributes would look like a manual edit.
        for path in paths.iter().filter(|_| !area.is_for_a_file()) {
            self.stage.add_basis(path, &|| self.rsync.halt.is_requested());
        }
        let names = paths.iter().map(|path| area.name(path).to_owned());
        // Leave out the top directory: rsync includes it with any name below it.
        let names: Vec<PathBuf> = names.filter(|name| name != Path::new("")).collect();
        let (mut present, mut unchanged) = (BTreeMap::new(), Vec::new());
        let done = self.rsync.fetch(area, from, &names, exact, &mut |line| {
            let Some(item) = item(line).filter(|it| it.change != ItemChange::Gone) else { return };
            let path = area.top.join(&item.name);
            unchanged.extend(
                (item.change != ItemChange::Content)
                    .then(|| (path.clone(), (item.bytes, item.modified))),
            );
            present.insert(path, item.is_dir);
        });
        // Record the versions of unchanged files, whose attributes rsync has updated in place.
        let shared = |(path, theirs): &(PathBuf, _)| {
            let (served, (_, staged)) = self.stage.served(path).zip(self.stage.staged(path))?;
            let is_theirs = *theirs == (served.len(), Some(served.mtime()));
            (is_theirs && is_same_file(&served, &staged)).then(|| version(path, &served))
        };
        self.copy.known.note(&unchanged.iter().filter_map(shared).collect::<Vec<_>>());
        done.map(|()| present)
    }
}
