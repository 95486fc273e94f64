//! Conflict copies, created before files are overwritten or deleted. A file that cannot be saved is
//! left unchanged.
use super::super::conflict_store::{Batch, SaveError};
use super::super::databases;
use super::super::differences::{ChangedSide, FileDifference};
use super::super::known_versions::version;
use super::super::rsync::{ItemChange, RsyncError, RsyncItem, RsyncScope, item};
use super::{Applier, here};
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::collections::BTreeSet;
use std::fs::{self, Metadata};
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The copies saved during one step.
pub(super) struct StepCopies<'a> {
    /// Versions that the owner has never had, and those that it may have lost.
    own: Batch<'a>,
    lost: Batch<'a>,
    /// Versions needed to undo the owner's changes if two copies have diverged.
    undo: Batch<'a>,
    /// The files that were saved as conflict or undo copies, or were missing here.
    sides: Vec<(PathBuf, ChangedSide)>,
    /// The files that could not be saved, and the first error.
    stays: BTreeSet<PathBuf>,
    pub(super) trouble: Option<Message>,
}

impl StepCopies<'_> {
    /// Whether a path must be left unchanged because it, or a file in place of one of its parent
    /// directories, could not be saved.
    pub(super) fn stays(&self, path: &Path) -> bool {
        !self.stays.is_empty() && path.ancestors().any(|above| self.stays.contains(above))
    }
}

/// Why a file is saved.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum SaveReason {
    /// The owner has never had this version.
    Own,
    /// The owner had this version and may have lost it.
    Lost,
}

impl<'a> Applier<'a> {
    /// Runs `work` and reports the files that it saved.
    pub(super) fn saving(
        &self,
        work: impl FnOnce(&mut StepCopies<'a>) -> Result<(), RsyncError>,
    ) -> Result<(), RsyncError> {
        let (owner, group) = (self.rsync.owner, &self.rsync.sync.group);
        let confirmed = self.recorder.with(|record| record.live.confirmed);
        let batch = |why: String| self.shelf.batch(why).without_limit(confirmed);
        let mut saving = StepCopies {
            own: batch(format!("changed here, and never copied to {owner}")),
            lost: batch(format!("{owner} may have lost it")),
            undo: self.differences.shelf.batch(String::new()),
            sides: Vec::new(),
            stays: BTreeSet::new(),
            trouble: None,
        };
        let done = work(&mut saving);
        let given_up = || self.rsync.halt.is_said();
        if let Some((count, first)) = saving.own.settle(&given_up) {
            let (files, first) = (count, first.display());
            (self.told)(&msg!(sync_saved_own, group, files, owner, first));
        }
        if let Some((count, first)) = saving.lost.settle(&given_up) {
            let (files, first) = (count, first.display());
            (self.told)(&msg!(sync_saved_lost, group, files, owner, first));
        }
        saving.undo.settle(&given_up);
        done.and(saving.trouble.map_or(Ok(()), |text| Err(RsyncError::Some(text))))
    }

    /// Why a local file must be saved before `item` replaces or deletes it, if at all.
    pub(super) fn reason(
        &self,
        path: &Path,
        meta: &Metadata,
        item: &RsyncItem,
    ) -> Option<SaveReason> {
        if !self.known.has(version(path, meta)) {
            return Some(SaveReason::Own);
        }
        // A file that differs only in content looks like a version that the owner has had.
        let rotten = item.change == ItemChange::Content
            && (item.bytes, item.modified) == (meta.len(), Some(meta.mtime()))
            && self.by_content.get();
        let doubted = self.wary.get() || rotten || lock(self.doubt).doubts(path, meta, item);
        doubted.then_some(SaveReason::Lost)
    }

    /// Saves the files that these items would overwrite or delete.
    pub(super) fn save_items(
        &self,
        saving: &mut StepCopies<'_>,
        root: &Path,
        items: &[RsyncItem],
    ) -> Result<(), RsyncError> {
        let diverged = self.recorder.with(|record| record.diverged);
        let (mut wanted, mut alike) = (Vec::new(), Vec::new());
        for item in
            items.iter().filter(|it| matches!(it.change, ItemChange::Content | ItemChange::Gone))
        {
            let path = root.join(&item.name);
            match here(root, &item.name) {
                found
                    if item.change == ItemChange::Content
                        && !item.is_dir
                        && found.as_ref().is_none_or(Metadata::is_dir) =>
                {
                    saving.sides.extend(diverged.then_some((path, ChangedSide::CreatedThere)));
                }
                // A directory needs no copy; its contents have their own items.
                Some(meta) if !meta.is_dir() => match self.reason(&path, &meta, item) {
                    Some(reason) => {
                        if item.change == ItemChange::Content && item.bytes == meta.len() {
                            alike.push(item.name.clone());
                        }
                        wanted.push((&item.name, reason));
                    }
                    None if diverged => {
                        let _ = saving.undo.put(&path, &|| self.rsync.halt.is_said());
                        saving.sides.push((path, ChangedSide::There));
                    }
                    None => {}
                },
                _ => {}
            }
        }
        // A manually copied file has the same content but different timestamps.
        let differing = self.differing(root, &alike, true)?;
        let alike: BTreeSet<&PathBuf> = alike.iter().collect();
        wanted.retain(|(name, _)| !alike.contains(name) || differing.contains(*name));
        wanted
            .iter()
            .try_for_each(|(name, reason)| self.save(saving, &root.join(name), *reason))?;
        // Otherwise a database may have been replaced already, without a record of that.
        if diverged {
            wanted.iter().for_each(|(name, _)| self.save_database_of(saving, root, name));
        }
        Ok(())
    }

    /// Saves the database of a saved journal, even if both sides have the same. The journal is
    /// useless once the owner has written to that database.
    fn save_database_of(&self, saving: &mut StepCopies<'_>, root: &Path, journal: &Path) {
        let name = databases::database_of(journal);
        let path = root.join(name);
        if name == journal || saving.sides.iter().any(|(saved, _)| *saved == path) {
            return;
        }
        let Some(meta) = here(root, name) else { return };
        let is_replaced =
            |it: &FileDifference| it.path.0 == path && it.version == Some(version(&path, &meta));
        if databases::kind_of(&path, &meta).is_some()
            && !self.differences.read().iter().any(is_replaced)
        {
            // Without this copy, the journal is not restored.
            let _ = saving.undo.put_snapshot(&path, &|| self.rsync.halt.is_said());
            saving.sides.push((path, ChangedSide::There));
        }
    }

    /// The files among `names` whose content the owner's version would replace.
    pub(super) fn differing(
        &self,
        root: &Path,
        names: &[PathBuf],
        exact: bool,
    ) -> Result<BTreeSet<PathBuf>, RsyncError> {
        let mut differing = BTreeSet::new();
        if !names.is_empty() {
            self.rsync.look(root, RsyncScope::These(names), exact, &mut |line| {
                differing.extend(
                    item(line).filter(|it| it.change == ItemChange::Content).map(|it| it.name),
                );
            })?;
        }
        Ok(differing)
    }

    /// Saves a copy of one file, leaving the original in place.
    pub(super) fn save(
        &self,
        saving: &mut StepCopies<'_>,
        path: &Path,
        reason: SaveReason,
    ) -> Result<(), RsyncError> {
        let batch = if reason == SaveReason::Own { &mut saving.own } else { &mut saving.lost };
        let (group, owner) = (&self.rsync.sync.group, self.rsync.owner);
        let trouble = match batch.put(path, &|| self.rsync.halt.is_said()) {
            Ok(()) => {
                let side = if reason == SaveReason::Own {
                    ChangedSide::Here
                } else {
                    ChangedSide::LostThere
                };
                // A power cut can leave files empty; a merge should not treat that as a change.
                let is_empty = fs::symlink_metadata(path).is_ok_and(|it| it.len() == 0);
                saving.sides.extend((!is_empty).then(|| (path.into(), side)));
                return Ok(());
            }
            // The file no longer exists.
            Err(SaveError::Failed(error)) if error.kind() == ErrorKind::NotFound => return Ok(()),
            Err(SaveError::Failed(error)) if error.kind() == ErrorKind::Interrupted => {
                return Err(RsyncError::Halted);
            }
            Err(SaveError::Failed(error)) => {
                msg!(sync_conflict_unsaved, path, error, place = self.place)
            }
            Err(SaveError::Full) => {
                msg!(sync_conflicts_limit, path, owner, group, limit = self.rsync.sync.kept_mib)
            }
        };
        lock(self.held).add(path);
        saving.stays.insert(path.to_owned());
        saving.trouble.get_or_insert(trouble);
        Ok(())
    }

    /// Flushes the saved copies to disk. Call this before changing the originals.
    pub(super) fn secure(&self, saving: &StepCopies<'_>) -> Result<(), RsyncError> {
        if let Err(error) =
            saving.own.flush().and(saving.lost.flush()).map_err(std::io::Error::from)
        {
            return Err(RsyncError::All(msg!(
                sync_conflicts_unwritable,
                error,
                place = self.place
            )));
        }
        // The flush may have been slow, and the group may have started here meanwhile.
        if self.rsync.halt.is_said() { Err(RsyncError::Halted) } else { Ok(()) }
    }

    /// Records which side changed each file. The owner's versions have arrived but are not recorded
    /// yet, so a version that is already known means that the owner did not change the file.
    pub(super) fn list_sides(&self, saving: &mut StepCopies<'_>) {
        let difference = |(path, side): (PathBuf, ChangedSide)| {
            let now = fs::symlink_metadata(&path).ok().map(|meta| version(&path, &meta));
            let side = match (side, now.map(|now| self.known.has(now))) {
                (ChangedSide::Here, Some(false)) | (ChangedSide::CreatedThere, None) => {
                    return None;
                }
                (ChangedSide::CreatedThere, Some(true)) => ChangedSide::DeletedHere,
                (side, _) => side,
            };
            Some(FileDifference { path: path.as_path().into(), side, version: now })
        };
        let differences: Vec<FileDifference> =
            saving.sides.drain(..).filter_map(difference).collect();
        // Without an entry, a file counts as changed on both sides and needs a manual choice.
        let _ = self.differences.add(&differences);
        let deleted = || differences.iter().filter(|one| one.side == ChangedSide::DeletedHere);
        if let Some(first) = deleted().next() {
            let (group, owner) = (&self.rsync.sync.group, self.rsync.owner);
            let (files, first) = (deleted().count(), first.path.0.display());
            (self.told)(&msg!(sync_undeleted, group, files, owner, first));
        }
    }
}
