//! The versions that a commit saves before it overwrites or deletes them.
use super::StandbyCopy;
use crate::conflict_store::{Batch, SaveError};
use crate::databases;
use crate::differences::{ChangedSide, FileDifference};
use crate::known_versions::version;
use crate::rsync::RsyncError;
use crate::subprocess::Halt;
use crate::tree::found_among;
use latido_config::FileSync;
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use latido_replication::file::{Arriving, SaveReason};
use std::fs;
use std::io::{self, ErrorKind};
use std::path::{Path, PathBuf};

/// The versions saved by one commit.
pub(super) struct SavedVersions<'a> {
    copy: &'a StandbyCopy,
    sync: &'a FileSync,
    owner: &'a str,
    halt: &'a Halt,
    /// This copy has writes that the owner lacks.
    pub(super) diverged: bool,
    /// Only lag has kept those writes from the owner, and no person has decided against them.
    has_lagged: bool,
    /// One batch for each [`SaveReason`].
    local: Batch<'a>,
    lost: Batch<'a>,
    undo: Batch<'a>,
    /// The files that the owner is going to restore by itself.
    created: Batch<'a>,
    /// The files that were saved, or were missing here.
    sides: Vec<(PathBuf, ChangedSide)>,
}

/// Whether a file can appear under a running service. A lock file would block the service, and a
/// power cut may have emptied an empty one.
fn stands_alone(path: &Path) -> bool {
    fs::symlink_metadata(path).is_ok_and(|it| it.len() > 0)
        && path.extension().is_none_or(|it| it != "lock")
        && !databases::is_part(path)
}

impl<'a> SavedVersions<'a> {
    pub(super) fn new(
        copy: &'a StandbyCopy,
        sync: &'a FileSync,
        owner: &'a str,
        halt: &'a Halt,
    ) -> Self {
        let (confirmed, diverged) = copy.recorder.with(|it| (it.live.confirmed, it.diverged));
        let batch = |why: String| copy.conflicts.batch(why).without_limit(confirmed);
        let local = batch(format!("changed here, and never copied to {owner}"));
        let created = batch(format!("created here, and never copied to {owner}"));
        let lost = batch(format!("{owner} may have lost it"));
        let undo = copy.differences.store.batch(String::new());
        let has_lagged = diverged && lock(&copy.trust).welcomes_new_files();
        let sides = Vec::new();
        SavedVersions {
            copy,
            sync,
            owner,
            halt,
            diverged,
            has_lagged,
            local,
            lost,
            undo,
            created,
            sides,
        }
    }

    /// Records that the owner has a file that is missing here.
    pub(super) fn note_creation(&mut self, path: &Path) {
        self.sides.extend(self.diverged.then(|| (path.into(), ChangedSide::CreatedThere)));
    }

    /// Saves a copy of a file. The error says why the file must not be changed.
    pub(super) fn save(
        &mut self,
        path: &Path,
        reason: SaveReason,
        arriving: Arriving,
    ) -> Result<(), Message> {
        let is_new = self.has_lagged && arriving == Arriving::Nothing;
        let (batch, side) = match reason {
            SaveReason::Local if is_new && stands_alone(path) => {
                (&mut self.created, ChangedSide::CreatedHere)
            }
            SaveReason::Local => (&mut self.local, ChangedSide::Here),
            SaveReason::Lost => (&mut self.lost, ChangedSide::LostThere),
            SaveReason::Undo => (&mut self.undo, ChangedSide::There),
        };
        let (group, owner) = (&self.sync.group, self.owner);
        let why = match batch.put(path, &|| self.halt.is_requested()) {
            _ if reason == SaveReason::Undo => {
                self.sides.push((path.into(), side));
                return Ok(());
            }
            Ok(()) => {
                // A power cut can leave files empty; a merge should not treat that as a change.
                let is_empty = fs::symlink_metadata(path).is_ok_and(|it| it.len() == 0);
                self.sides.extend((!is_empty).then(|| (path.into(), side)));
                self.save_database_of(path);
                return Ok(());
            }
            Err(SaveError::Failed(error)) if error.kind() == ErrorKind::NotFound => return Ok(()),
            Err(SaveError::Failed(error)) => {
                msg!(sync_conflict_unsaved, path, error, place = self.copy.place)
            }
            Err(SaveError::Full) => {
                msg!(sync_conflicts_limit, path, owner, group, limit = self.sync.kept_mib)
            }
        };
        lock(&self.copy.held).add(path);
        Err(why)
    }

    /// Saves the database that belongs to a saved journal, even if it is identical on both sides.
    /// Otherwise the journal would be useless once the owner writes to that database.
    fn save_database_of(&mut self, journal: &Path) {
        let path = databases::database_of(journal);
        // Only for diverged copies: otherwise the database may have been replaced unrecorded.
        if !self.diverged || path == journal || self.sides.iter().any(|(saved, _)| saved == path) {
            return;
        }
        let Some(meta) = found_among(&self.sync.paths, path) else { return };
        let is_replaced =
            |it: &FileDifference| it.path.0 == path && it.version == Some(version(path, &meta));
        if databases::kind_of(path, &meta).is_some()
            && !self.copy.differences.read().iter().any(is_replaced)
        {
            // Ignore a failure: the journal is then left out of a restore.
            let _ = self.undo.put_snapshot(path, &|| self.halt.is_requested());
            self.sides.push((path.into(), ChangedSide::There));
        }
    }

    /// Flushes the conflict copies to disk. Call this before changing the originals.
    pub(super) fn flush(&self) -> Result<(), RsyncError> {
        let flushed =
            [&self.local, &self.lost, &self.created].into_iter().try_for_each(Batch::flush);
        if let Err(error) = flushed.map_err(io::Error::from) {
            let place = &self.copy.place;
            return Err(RsyncError::All(msg!(sync_conflicts_unwritable, error, place)));
        }
        // Check for a halt: during a slow flush, the group may have begun waiting to start here.
        if self.halt.is_requested() { Err(RsyncError::Halted) } else { Ok(()) }
    }

    /// Records which side changed each file. The owner's versions are in place but not recorded
    /// yet, so a version that is already known means that the owner did not change the file.
    pub(super) fn record_sides(&mut self) {
        let difference = |(path, side): (PathBuf, ChangedSide)| {
            let now = fs::symlink_metadata(&path).ok().map(|meta| version(&path, &meta));
            let side = match (side, now.map(|now| self.copy.known.has(now))) {
                (ChangedSide::Here, Some(false)) | (ChangedSide::CreatedThere, None) => {
                    return None;
                }
                (ChangedSide::CreatedThere, Some(true)) => ChangedSide::DeletedHere,
                (side, _) => side,
            };
            Some(FileDifference { path: path.as_path().into(), side, version: now })
        };
        let differences: Vec<FileDifference> =
            self.sides.drain(..).filter_map(difference).collect();
        // If this fails, the files count as changed on both sides and need a manual choice.
        let _ = self.copy.differences.add(&differences);
        let deleted = || differences.iter().filter(|one| one.side == ChangedSide::DeletedHere);
        if let Some(first) = deleted().next() {
            let (group, owner) = (&self.sync.group, self.owner);
            let (files, first) = (deleted().count(), first.path.0.display());
            (self.copy.notify)(&msg!(sync_undeleted, group, files, owner, first));
        }
    }

    /// Drops the copies of files that have stayed in place, and reports the others.
    pub(super) fn report(self) {
        let (group, owner, given_up) = (&self.sync.group, self.owner, || self.halt.is_requested());
        if let Some((files, first)) = self.local.settle(&given_up) {
            (self.copy.notify)(&msg!(sync_saved_own, group, files, owner, first));
        }
        if let Some((files, first)) = self.lost.settle(&given_up) {
            (self.copy.notify)(&msg!(sync_saved_lost, group, files, owner, first));
        }
        self.undo.settle(&given_up);
        self.created.settle(&given_up);
    }
}
