//! The comparison of directories with the owner's, which stages what differs.
use super::stage::RemovalCause;
use super::{Applier, Caution};
use crate::area::StagingArea;
use crate::conflict_store::room_of;
use crate::error_messages::fault_of;
use crate::known_versions::version;
use crate::protocol::{Amount, ENTRIES_MAX, EntrySource, HeldFiles};
use crate::rsync::{ItemChange, RsyncError, RsyncItem, RsyncScope, item};
use crate::scan::{DiffListReader, DiffListWriter};
use latido_api::replica::{ReplicaRecord, Sample};
use latido_messages::msg;
use latido_platform::thread::lock;
use latido_replication::file::{FileCounts, Provenance};
use latido_replication::room::DiskRoom;
use std::collections::{BTreeMap, BTreeSet};
use std::fs::{self, Metadata};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// The longest tick of the clock that the kernel uses for file timestamps.
const TICK: Duration = Duration::from_millis(10);
/// One rsync fetches about this many bytes, so that progress can be reported.
const STEP_BYTES: u64 = 256 << 20;

/// The receiver's callbacks for a comparison.
pub(crate) trait CompareHooks {
    /// Reports the amount left to fetch.
    fn progress(&self, left: Amount);
    /// The local files are going to be changed.
    fn overwrites(&self);
    /// Commits what is staged, even though the owner never had exactly that state.
    fn commit_early(&self, applier: &mut Applier<'_>) -> Result<(), RsyncError>;
}

/// The differences found in some directories below one of the `paths`.
struct TreeDiff {
    top: PathBuf,
    trees: BTreeSet<PathBuf>,
    fetch: DiffListReader,
    /// The served and the staged paths that the owner lacks.
    deleted: Vec<PathBuf>,
    obsolete: BTreeSet<PathBuf>,
}

/// The totals of a full comparison.
#[derive(Default)]
struct CompareTotals {
    counts: FileCounts,
    /// The deletions that nobody has observed.
    unexplained: HeldFiles,
    /// The space figures of each disk, by device number.
    disks: BTreeMap<u64, DiskRoom>,
    /// The local versions that the owner has had.
    known: Vec<u64>,
    sample: Sample,
}

impl Applier<'_> {
    fn root_areas(&self) -> Vec<StagingArea> {
        self.stage.areas.iter().filter(|it| it.covers == it.root).cloned().collect()
    }

    /// Stages all differences in these directories.
    pub(super) fn stage_trees(
        &mut self,
        trees: &BTreeSet<PathBuf>,
        exact: bool,
    ) -> Result<(), RsyncError> {
        for area in self.root_areas().iter().filter(|it| !it.is_for_a_file()) {
            let inside = trees.iter().filter(|it| it.starts_with(&area.root));
            let trees: BTreeSet<PathBuf> = inside.cloned().collect();
            if trees.is_empty() {
                continue;
            }
            let diff = self.diff(area, trees, exact, &mut |_, _| {});
            let Some(mut diff) = self.tolerate(diff)? else { continue };
            self.stage_deletions(&mut diff);
            while self.fetch_some(&mut diff, STEP_BYTES, exact)?.files > 0 {}
        }
        Ok(())
    }

    /// Stages all differences. `exact`: files are compared by their content.
    pub(crate) fn compare(
        &mut self,
        exact: bool,
        hooks: &dyn CompareHooks,
    ) -> Result<(), RsyncError> {
        self.copy.conflicts.tidy();
        self.caution = if exact { Caution::Content } else { Caution::Usual };
        let (mut totals, mut diffs) = (CompareTotals::default(), Vec::new());
        let device = |area: &StagingArea| fs::metadata(area.parent()).map_or(0, |it| it.dev());
        let devices: BTreeMap<_, _> =
            self.stage.areas.iter().map(|it| (it.own.clone(), device(it))).collect();
        for area in self.root_areas() {
            if !area.is_for_a_file() && self.copy_afresh(&area, &mut totals.known, hooks)? {
                continue;
            }
            let began = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
            let diff = self.diff(&area, [area.root.clone()].into(), exact, &mut |path, item| {
                let meta = fs::symlink_metadata(path).ok();
                self.count(&mut totals, (path, meta.as_ref()), item, began.saturating_sub(TICK));
                let Some(area) = self.stage.area_of(path).filter(|_| !item.is_dir) else { return };
                if matches!(item.change, ItemChange::Content | ItemChange::Gone) {
                    let empty = || DiskRoom { free: area.free(), ..DiskRoom::default() };
                    let room = totals.disks.entry(devices[&area.own]).or_insert_with(empty);
                    let is_staged = self.stage.staged(path).is_some_and(|it| it.1.nlink() == 1);
                    let (needed, old) =
                        (if is_staged { 0 } else { item.bytes }, meta.as_ref().map_or(0, room_of));
                    (room.needed, room.largest) = (room.needed + needed, room.largest.max(needed));
                    match item.change {
                        ItemChange::Gone => room.deleted += old,
                        _ => room.replaced += old,
                    }
                }
            });
            diffs.extend(self.tolerate(diff)?);
        }
        self.hold(&totals)?;
        // While files differ, keep the old shared versions: they show which side made a change.
        let differs = |it: &TreeDiff| it.fetch.files > 0 || !it.deleted.is_empty();
        let is_same = self.skipped.is_none() && !diffs.iter().any(differs);
        if !is_same || self.copy.known.replace(totals.known.iter().copied()).is_err() {
            self.copy.known.note(&totals.known);
        }
        self.sample.merge(self.roots(), std::mem::take(&mut totals.sample));
        let is_backup = self.copy.recorder.with(|it| it.sample.clone()).has_reverted();
        hooks.overwrites();
        if is_backup {
            self.caution = Caution::All;
        }
        let short = totals.disks.into_values().find(|room| room.needs_steps());
        self.catch_up(diffs, short, exact, hooks)
    }

    /// Fetches the differences. `short`: a disk without room for both the old and the new files.
    fn catch_up(
        &mut self,
        mut diffs: Vec<TreeDiff>,
        short: Option<DiskRoom>,
        exact: bool,
        hooks: &dyn CompareHooks,
    ) -> Result<(), RsyncError> {
        let mut left = Amount::default();
        for diff in &mut diffs {
            left.add(Amount { files: diff.fetch.files, bytes: diff.fetch.bytes });
            self.stage_deletions(diff);
        }
        hooks.progress(left);
        let integrity = self.copy.recorder.replica().integrity;
        if let Some(room) = short {
            if integrity == latido_core::replica::Integrity::Complete {
                let (group, mib) = (&self.rsync.sync.group, room.needed.div_ceil(1 << 20));
                (self.copy.notify)(&msg!(sync_no_room_for_order, group, mib));
            }
            self.copy.recorder.update(ReplicaRecord::altered);
            hooks.commit_early(self)?;
        }
        let step = short.map_or(STEP_BYTES, |room| STEP_BYTES.min(room.free / 2));
        let mut staged = 0;
        for diff in &mut diffs {
            while let done @ Amount { files: 1.., .. } = self.fetch_some(diff, step, exact)? {
                left.files = left.files.saturating_sub(done.files);
                left.bytes = left.bytes.saturating_sub(done.bytes);
                hooks.progress(left);
                staged += done.bytes;
                // Commit in steps if space is short, or if the copy is incomplete: it has no
                // consistent state to protect, and its progress should survive an interruption.
                if staged >= step && (short.is_some() || !integrity.is_whole()) {
                    hooks.commit_early(self)?;
                    staged = 0;
                }
            }
        }
        self.stage.areas.iter().for_each(StagingArea::discard_partial);
        Ok(())
    }

    /// Stops everything before a mass deletion that nobody has observed or confirmed.
    fn hold(&self, totals: &CompareTotals) -> Result<(), RsyncError> {
        let (files, on_purpose) =
            (totals.unexplained.files, lock(&self.copy.trust).replaced_on_purpose);
        let waits = totals.counts.is_mass_deletion(files, on_purpose)
            && !self.copy.recorder.with(|record| record.live.confirmed);
        *lock(&self.copy.held) =
            if waits { totals.unexplained.clone() } else { HeldFiles::default() };
        let roots: Vec<_> = self.roots().iter().map(|it| it.to_string_lossy()).collect();
        let (root, owner, here) = (roots.join(", "), self.rsync.owner, totals.counts.here);
        match totals.counts.theirs {
            _ if !waits => Ok(()),
            0 => Err(RsyncError::All(msg!(sync_root_empty, root, owner))),
            _ => Err(RsyncError::All(msg!(sync_mass_deletion, owner, files, here, root))),
        }
    }

    /// Compares the served files. Those with a staged change are fetched in any case.
    fn diff(
        &self,
        area: &StagingArea,
        trees: BTreeSet<PathBuf>,
        exact: bool,
        each: &mut dyn FnMut(&Path, &RsyncItem),
    ) -> Result<TreeDiff, RsyncError> {
        let failed = |error| fault_of(&error, &self.copy.place).for_all();
        let mut fetch = DiffListWriter::new(&self.copy.place).map_err(failed)?;
        let mut obsolete: BTreeSet<_> =
            trees.iter().flat_map(|it| self.stage.staged_below(it)).collect();
        let names: Vec<PathBuf> = trees.iter().map(|it| area.name(it).to_owned()).collect();
        let is_all = trees.contains(&area.root);
        let scope = if is_all { RsyncScope::Everything } else { RsyncScope::Trees(&names) };
        let (mut deleted, mut is_listed) = (Vec::new(), false);
        self.rsync.compare(area, scope, exact, &mut |line| {
            let Some(item) = item(line) else { return };
            let path: PathBuf = area.top.join(&item.name).components().collect();
            is_listed = true;
            each(&path, &item);
            if item.change == ItemChange::Gone {
                return deleted.push(path);
            }
            let is_renamed = self.stage.removals.get(&path) == Some(&RemovalCause::Renamed);
            if obsolete.remove(&path) || is_renamed || item.change != ItemChange::None {
                fetch.add(line, item.bytes);
            }
        })?;
        let is_gone = area.is_for_a_file() && !is_listed && area.root.is_file();
        deleted.extend(is_gone.then(|| area.root.clone()));
        let fetch = fetch.read().map_err(failed)?;
        Ok(TreeDiff { top: area.top.clone(), trees, fetch, deleted, obsolete })
    }

    fn stage_deletions(&mut self, diff: &mut TreeDiff) {
        let is_compared = |path: &Path| path.ancestors().any(|it| diff.trees.contains(it));
        self.stage.removals.retain(|path, why| *why == RemovalCause::Renamed || !is_compared(path));
        diff.obsolete.iter().for_each(|path| self.stage.unstage(path));
        for path in diff.deleted.drain(..) {
            self.stage.removals.entry(path).or_insert(RemovalCause::Deleted);
        }
    }

    /// Fetches the next files, and returns how many.
    fn fetch_some(
        &mut self,
        diff: &mut TreeDiff,
        bytes: u64,
        exact: bool,
    ) -> Result<Amount, RsyncError> {
        let items = diff.fetch.next(ENTRIES_MAX, bytes);
        let items = items.map_err(|error| fault_of(&error, &self.copy.place).for_all())?;
        // Add each file's other name: rsync preserves hard links only within one run.
        let names = items.iter().flat_map(|item| item.leader.iter().chain([&item.name]));
        let paths = names.map(|name| diff.top.join(name).components().collect()).collect();
        self.fetch(&paths, EntrySource::Live, exact)?;
        Ok(Amount { files: items.len() as u64, bytes: items.iter().map(|it| it.bytes).sum() })
    }

    /// Adds an item to the totals. A local file that changed after `began` is not the version that
    /// rsync compared.
    fn count(
        &self,
        totals: &mut CompareTotals,
        (path, meta): (&Path, Option<&Metadata>),
        item: &RsyncItem,
        began: Duration,
    ) {
        let is_gone = item.change == ItemChange::Gone;
        // Do not count `lost+found`, which even a new, empty disk has.
        let is_entry = !["", "lost+found"].map(Path::new).contains(&&*item.name);
        totals.counts.theirs += u64::from(is_entry && !is_gone);
        if meta.is_none() && !item.is_dir && !lock(&self.copy.trust).foreign {
            totals.counts.added_bytes += item.bytes;
        }
        let Some(meta) = meta.filter(|it| !it.is_dir()) else { return };
        totals.counts.here += 1;
        let changed = Duration::new(meta.ctime() as u64, meta.ctime_nsec() as u32);
        let (version, is_same) =
            (version(path, meta), item.change == ItemChange::None && changed < began);
        if is_same || self.copy.known.has(version) {
            totals.known.push(version);
        }
        if is_same {
            totals.sample.offer(self.roots(), path, meta);
        }
        if !is_gone && item.change != ItemChange::Content {
            return;
        }
        let new = (!is_gone).then(|| (item.bytes, item.modified.unwrap_or(meta.mtime())));
        let provenance = self.provenance(path, meta, new);
        totals.counts.deleted_bytes += if is_gone { meta.len() } else { 0 };
        // Files created by the losing side of a split brain are saved without confirmation.
        let is_foreign = provenance == Provenance::Local && lock(&self.copy.trust).foreign;
        if is_gone && (provenance == Provenance::MaybeLost || is_foreign) {
            totals.unexplained.add(path);
        }
    }
}
