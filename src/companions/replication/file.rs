//! The decision what a standby does with one path when it commits the owner's changes.
use latido_core::mutation::{Mutation, on};

/// What the owner knows of the version of a file that a standby has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Provenance {
    /// The owner had it, and was seen to change or delete it.
    Superseded,
    /// The owner had it, and may have lost it.
    MaybeLost,
    /// The owner never had it.
    Local,
}

/// What the standby has at a path.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Existing {
    /// Nothing.
    Nothing,
    /// A directory. Its contents are decided separately.
    Directory,
    /// Anything else.
    File(Provenance),
}

/// What the owner has there.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Arriving {
    /// Nothing.
    Nothing,
    /// A directory.
    Directory,
    /// Anything else.
    File,
}

/// Why the standby's version is saved first.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SaveReason {
    /// The owner never had it: a conflict copy.
    Local,
    /// The owner may have lost it: a conflict copy.
    Lost,
    /// The owner changed or deleted it, but the copies have diverged. It is saved so that the
    /// change can be undone if an administrator keeps the standby's side.
    Undo,
}

/// What is done with a path, in this order.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileDecision {
    /// Why the standby's version must be saved first, if at all. If a conflict copy (`Local` or
    /// `Lost`) cannot be saved, the path is left unchanged.
    pub save: Option<SaveReason>,
    /// Whether to delete the standby's file or directory. False when a file replaces a file,
    /// because installing overwrites it.
    pub delete: bool,
    /// The owner's version is put in place.
    pub install: bool,
}

/// Decides what to do with one path. `diverged`: the standby has writes that the owner lacks.
pub fn decide(existing: Existing, arriving: Arriving, diverged: bool) -> FileDecision {
    let save = match existing {
        Existing::Nothing | Existing::Directory => None,
        Existing::File(Provenance::Local) => Some(SaveReason::Local),
        Existing::File(Provenance::MaybeLost) => Some(SaveReason::Lost),
        Existing::File(Provenance::Superseded) => diverged.then_some(SaveReason::Undo),
    };
    let delete = match existing {
        Existing::Nothing => false,
        Existing::Directory => arriving != Arriving::Directory,
        Existing::File(_) => arriving != Arriving::File,
    };
    let save = save.filter(|_| !on(Mutation::DeletesUnsaved));
    FileDecision { save, delete, install: arriving != Arriving::Nothing }
}

/// The files of all of a group's `paths`, as a comparison has counted them.
#[derive(Clone, Copy, Debug, Default)]
pub struct FileCounts {
    /// Those on the standby.
    pub here: u64,
    /// Those on the owner.
    pub theirs: u64,
    /// The total size of the files that would be deleted.
    pub deleted_bytes: u64,
    /// The total size of the files that only the owner has, if the copies have a common history.
    pub added_bytes: u64,
}

impl FileCounts {
    /// Whether deleting files on the standby needs an administrator's confirmation. `files`: how
    /// many the owner lacks but did not see being deleted. `on_purpose`: the owner saw its
    /// directory being replaced, for example by a restore.
    pub fn is_mass_deletion(self, files: u64, on_purpose: bool) -> bool {
        const MANY: u64 = 10;
        // Allow for packed files: `git gc` or an archiver may have run just before a power cut.
        let is_packed = self.added_bytes > self.deleted_bytes / 2;
        files >= MANY && files * 2 > self.here && !on_purpose && !is_packed
            || files > 0 && self.theirs == 0
    }
}

#[cfg(test)]
mod tests {
    use super::Provenance::*;
    use super::*;

    #[test]
    fn what_is_saved_deleted_and_installed() {
        use {Arriving as A, Existing as E, SaveReason as S};
        for (existing, arriving, diverged, (save, delete, install)) in [
            (E::Nothing, A::Nothing, true, (None, false, false)),
            (E::Nothing, A::File, true, (None, false, true)),
            (E::Directory, A::Directory, true, (None, false, true)),
            (E::Directory, A::File, false, (None, true, true)),
            (E::File(Superseded), A::File, false, (None, false, true)),
            (E::File(Superseded), A::Nothing, false, (None, true, false)),
            (E::File(Superseded), A::File, true, (Some(S::Undo), false, true)),
            (E::File(MaybeLost), A::Nothing, false, (Some(S::Lost), true, false)),
            (E::File(Local), A::Directory, true, (Some(S::Local), true, true)),
        ] {
            let expected = FileDecision { save, delete, install };
            assert_eq!(decide(existing, arriving, diverged), expected, "{existing:?} {arriving:?}");
        }
    }

    #[test]
    fn files_that_were_packed_into_one_are_no_mass_deletion() {
        let counts = FileCounts { here: 90, theirs: 40, deleted_bytes: 5000, added_bytes: 4000 };
        assert!(!counts.is_mass_deletion(50, false));
        assert!(FileCounts { added_bytes: 10, ..counts }.is_mass_deletion(50, false));
    }

    #[test]
    fn which_deletions_wait_for_a_person() {
        for (case, here, theirs, deleted, on_purpose, waits) in [
            ("expired sessions", 206, 200, 6, false, false),
            ("an empty disk", 3, 0, 3, true, true),
            ("an almost empty disk", 200, 1, 200, false, true),
            ("a small backup", 200, 20, 200, true, false),
            ("another site", 200, 190, 200, false, true),
        ] {
            assert_eq!(
                FileCounts { here, theirs, ..FileCounts::default() }
                    .is_mass_deletion(deleted, on_purpose),
                waits,
                "{case}"
            );
        }
    }
}
