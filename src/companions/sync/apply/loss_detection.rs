//! Detection of files that the owner may have lost, rather than changed or deleted on purpose.
use crate::protocol::{ChangeBatch, Welcome};
use latido_api::replica::{ChangeLog, hash_of};
use latido_core::generation::{Generation, Relation};
use latido_core::replica::Replica;
use std::collections::BTreeSet;
use std::fs::Metadata;
use std::os::unix::fs::MetadataExt;
use std::path::Path;

/// The most announced paths that are remembered.
const EXPLAINED_MAX: usize = 100_000;

/// The evidence for whether the owner's changes are intentional or data loss.
#[derive(Clone, Debug, Default)]
pub(crate) struct OwnerTrust {
    /// The owner's generation record; `None` before the first session.
    pub(crate) owner: Option<Replica>,
    /// The owner's files may have changed while they were not being watched.
    unseen: bool,
    /// The owner's files have no history in common with the local ones.
    pub(super) foreign: bool,
    /// An administrator has preferred the owner's files to the local ones.
    is_overruled: bool,
    /// The local copy went back in time, so the owner's log cannot explain what it lacks.
    pub(crate) is_image: bool,
    /// See [`ChangeBatch::shared`].
    pub(crate) shared: Option<Generation>,
    /// The owner has seen one of its directories being replaced.
    pub(super) replaced_on_purpose: bool,
    /// Hashes of the paths that the owner has seen change.
    explained: BTreeSet<u32>,
    /// `explained` covers all of the owner's changes since this copy's generation.
    all_explained: bool,
}

impl OwnerTrust {
    /// The trust at the start of a session with an owner that has the record `owner`.
    pub(crate) fn of(welcome: &Welcome, owner: Replica, own: &Replica) -> OwnerTrust {
        let unrelated = own.generation.relation(&owner.generation) == Relation::Unrelated;
        let foreign = unrelated || !own.integrity.is_whole();
        let is_overruled = owner.decisions != own.decisions;
        let mut trust =
            OwnerTrust { owner: Some(owner), foreign, is_overruled, ..OwnerTrust::default() };
        trust.believe(welcome.unseen, welcome.log.as_ref().filter(|_| !unrelated), own);
        trust
    }

    /// Updates it from a batch.
    pub(crate) fn hear(&mut self, batch: &ChangeBatch, own: &Replica) {
        self.believe(batch.unseen, batch.log.as_ref(), own);
        self.shared = batch.shared.or(self.shared);
        if let (Some(owner), Some(later)) = (&mut self.owner, batch.reaches)
            && later.generation.contains(&owner.generation)
        {
            *owner = later;
        }
        // A change to a directory's mode does not explain changes to its contents.
        let entries = batch.entries.iter().filter(|entry| entry.tree || !entry.directory);
        let paths = entries.flat_map(|entry| entry.from.iter().chain([&entry.path]));
        if self.unseen && !self.foreign && self.explained.len() < EXPLAINED_MAX {
            self.explained.extend(paths.map(|path| hash_of(&path.0)));
        }
    }

    fn believe(&mut self, unseen: bool, log: Option<&ChangeLog>, own: &Replica) {
        if unseen != self.unseen || log.is_some() {
            (self.explained, self.all_explained) = (BTreeSet::new(), false);
            self.replaced_on_purpose = log.is_some_and(|log| log.replaced_on_purpose);
        }
        self.unseen = unseen;
        if let Some(log) = log {
            self.explained.extend(&log.paths);
            self.all_explained = !log.overflowed && own.generation.contains(&log.since);
        }
    }

    /// Records that a full comparison has made this copy match the owner's.
    pub(crate) fn compared(&mut self) {
        (self.foreign, self.is_image) = (false, false);
    }

    /// Whether files that only this copy has belong among the owner's.
    pub(super) fn welcomes_new_files(&self) -> bool {
        !(self.foreign || self.is_overruled || self.is_image || self.replaced_on_purpose)
    }

    /// Whether the owner may have lost this version of a file. `new`: the size and time of what
    /// replaces it.
    pub(super) fn doubts(&self, path: &Path, meta: &Metadata, new: Option<(u64, i64)>) -> bool {
        // A power cut can leave recently written files empty.
        let emptied = new.is_some_and(|(bytes, _)| bytes == 0) && meta.is_file() && meta.len() > 0;
        let explained = path.ancestors().any(|path| self.explained.contains(&hash_of(path)));
        let updated = !self.all_explained && new.is_some_and(|(_, at)| at > meta.mtime());
        let reverted = new.is_some_and(|(_, at)| at < meta.mtime());
        let is_intended = explained || updated || self.is_image;
        (self.unseen || self.foreign) && (emptied || reverted || !is_intended)
    }
}
