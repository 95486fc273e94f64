//! The commit: the staged changes become the served files, all or none of them.
use super::save::SavedVersions;
use super::stage::RemovalCause;
use super::{Applier, Caution, is_same_file};
use crate::accounts;
use crate::conflict_store::has_same_content;
use crate::duplicate::flush_disk;
use crate::error_messages::fault_of;
use crate::journal::{CommitJournal, CommitStep};
use crate::known_versions::version;
use crate::protocol::WirePath;
use crate::rsync::RsyncError;
use crate::tree::visit;
use latido_messages::{Message, msg};
use latido_platform::changes::{disks_below, mount_of};
use latido_platform::thread::lock;
use latido_replication::file::{Arriving, Existing, Provenance, decide};
use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io;
use std::os::unix::fs::{FileTypeExt, MetadataExt};
use std::path::{Path, PathBuf};

/// The planned steps of a commit.
#[derive(Default)]
struct CommitPlan {
    /// Both lists have parents before their children.
    deletions: Vec<CommitStep>,
    installations: Vec<CommitStep>,
    /// The versions of the installed files.
    versions: Vec<u64>,
}

impl Applier<'_> {
    /// Flushes all fetched files to disk.
    pub(crate) fn flush(&self) -> io::Result<()> {
        self.stage.areas.iter().try_for_each(|area| flush_disk(area.parent()))
    }

    /// Commits what is staged and flushed. Once it has changed a file, it cannot be halted.
    pub(crate) fn commit(&mut self) -> Result<(), RsyncError> {
        let mut saved =
            SavedVersions::new(self.copy, self.rsync.sync, self.rsync.owner, self.rsync.halt);
        let done = self.plan(&mut saved).and_then(|plan| {
            saved.flush()?;
            self.perform(plan, &mut saved)
        });
        saved.report();
        self.copy.watcher.done();
        done
    }

    /// What the owner knows of a local file. `new`: the size and time of what replaces it.
    pub(super) fn provenance(
        &self,
        path: &Path,
        meta: &Metadata,
        new: Option<(u64, i64)>,
    ) -> Provenance {
        let is_doubted = match self.caution {
            Caution::All => true,
            Caution::Content if new == Some((meta.len(), meta.mtime())) => true,
            _ => lock(&self.copy.trust).doubts(path, meta, new),
        };
        match self.copy.known.has(version(path, meta)) {
            false => Provenance::Local,
            true if is_doubted => Provenance::MaybeLost,
            true => Provenance::Superseded,
        }
    }

    /// Decides on each path, and saves what has to be saved.
    fn plan(&mut self, saved: &mut SavedVersions<'_>) -> Result<CommitPlan, RsyncError> {
        if self.skipped.is_some() {
            // Postpone deletions: a file that could not be fetched may replace the deleted ones.
            self.stage.removals.retain(|_, why| *why == RemovalCause::Renamed);
        }
        let staged = self.roots().iter().flat_map(|root| self.stage.staged_below(root));
        let mut paths: BTreeSet<PathBuf> =
            staged.chain(self.stage.removals.keys().cloned()).collect();
        let mut plan = CommitPlan::default();
        while let Some(path) = paths.pop_first() {
            if self.rsync.halt.is_requested() {
                return Err(RsyncError::Halted);
            }
            if let Err(why) = self.plan_path(&path, (&mut plan, &mut paths), saved) {
                self.skipped.get_or_insert(why);
                while paths.first().is_some_and(|below| below.starts_with(&path)) {
                    paths.pop_first();
                }
            }
        }
        Ok(plan)
    }

    /// An error explains why the path and its contents are skipped.
    fn plan_path(
        &mut self,
        path: &Path,
        (plan, later): (&mut CommitPlan, &mut BTreeSet<PathBuf>),
        saved: &mut SavedVersions<'_>,
    ) -> Result<(), Message> {
        let (served, staged) = (self.stage.served(path), self.stage.staged(path));
        let file = staged.as_ref().filter(|(_, new)| !new.is_dir());
        if served.as_ref().zip(file).is_some_and(|(old, (_, new))| is_same_file(old, new)) {
            return Ok(());
        }
        let arriving = match (&staged, file) {
            (None, _) => Arriving::Nothing,
            (_, None) => Arriving::Directory,
            _ => Arriving::File,
        };
        let existing =
            served.as_ref().map_or(Existing::Nothing, |old| self.existing(path, old, file));
        accounts::check_replacement(path, file.map(|(place, _)| place.as_path()))?;
        if file.is_some() {
            if let Some(dir) = served.as_ref().filter(|it| it.is_dir()) {
                self.refuse_mounts(path)?;
                // Remove everything below the directory, including excluded files.
                visit(path, dir, &mut |below, _| {
                    later.extend((below != path).then(|| below.to_owned()));
                    true
                });
            }
            if !matches!(existing, Existing::File(_)) {
                saved.note_creation(path);
            }
        }
        let decision = decide(existing, arriving, saved.diverged);
        decision.save.map_or(Ok(()), |reason| saved.save(path, reason, arriving))?;
        let replaces = served.map(|old| version(path, &old));
        let step = |staged| CommitStep { path: path.into(), replaces, staged };
        plan.deletions.extend(decision.delete.then(|| step(None)));
        if let Some((place, new)) = staged.filter(|_| decision.install) {
            plan.installations.push(step(Some(WirePath(place))));
            plan.versions.extend((!new.is_dir()).then(|| version(path, &new)));
            self.sample.written(self.roots(), path, &new);
        }
        Ok(())
    }

    fn existing(&self, path: &Path, old: &Metadata, new: Option<&(PathBuf, Metadata)>) -> Existing {
        if old.is_dir() {
            return Existing::Directory;
        }
        let provenance = self.provenance(path, old, new.map(|(_, new)| (new.len(), new.mtime())));
        let is_renamed =
            self.stage.removals.get(path) == Some(&RemovalCause::Renamed) && old.nlink() > 1;
        // Compare contents: a file that was copied by hand differs only in its timestamp.
        let is_alike = |(place, _): &(PathBuf, Metadata)| {
            has_same_content(path, place, &|| self.rsync.halt.is_requested())
        };
        let loses_nothing = provenance == Provenance::Superseded
            || is_renamed
            || old.file_type().is_socket()
            || new.is_some_and(is_alike);
        Existing::File(if loses_nothing { Provenance::Superseded } else { provenance })
    }

    fn refuse_mounts(&self, dir: &Path) -> Result<(), Message> {
        let own = mount_of(dir).filter(|disk| fs::canonicalize(dir).is_ok_and(|it| it == *disk));
        let Some(disk) = own.or_else(|| disks_below(dir).pop_first()) else { return Ok(()) };
        Err(msg!(sync_mount_in_the_way, dir, owner = self.rsync.owner, disk))
    }

    fn perform(
        &mut self,
        plan: CommitPlan,
        saved: &mut SavedVersions<'_>,
    ) -> Result<(), RsyncError> {
        let CommitPlan { deletions, installations, versions } = plan;
        let (watcher, areas) = (&self.copy.watcher, &self.stage.areas);
        let Some(first) = areas.first() else { return Ok(()) };
        let failed = |error: io::Error| fault_of(&error, first.parent()).for_all();
        installations.iter().for_each(|step| watcher.expect(&step.path.0));
        deletions.iter().for_each(|step| watcher.expect_gone(&step.path.0));
        // Record the deletions first, or after a power cut they would look like data loss.
        let deleted = deletions.iter().map(|step| step.path.0.as_path()).collect();
        if !deletions.is_empty() {
            self.copy.recorder.update(|record| record.sample.forget(&deleted));
        }
        let installed = installations.iter().map(|step| step.path.0.clone()).collect();
        let is_atomic = deletions.len() + versions.len() <= 1;
        let journal =
            CommitJournal { steps: deletions.into_iter().rev().chain(installations).collect() };
        match if is_atomic { Ok(()) } else { journal.write(first) } {
            // Go on without a journal, or the owner's deletions could never free a full disk.
            Err(error) if error.kind() == io::ErrorKind::StorageFull => {}
            written => written.map_err(failed)?,
        }
        let applied = journal.apply(self.roots());
        saved.record_sides();
        self.copy.known.note(&versions);
        if applied.is_ok() {
            watcher.arrived(installed);
        }
        let flushed = journal.flush(areas).and(CommitJournal::remove(first)).map_err(failed);
        self.stage.clear();
        self.tolerate(applied.map_err(|(path, error)| fault_of(&error, &path)))?;
        flushed
    }
}
