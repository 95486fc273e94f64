//! The decision whether the owner's files were replaced on purpose. File times do not show that.
use latido_core::mutation::{Mutation, on};

/// What the owner finds after one of a group's `paths` was replaced.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Replacement {
    /// A directory or a disk is missing.
    Missing,
    /// None of the `paths` has any file.
    Empty,
    /// Files on another file system.
    OtherDisk,
    /// Files on the same file system.
    SameDisk,
}

impl Replacement {
    /// Whether the copy has vanished, so that it must not be sent. `lacks_files`: some of the files
    /// that were served are missing or older. `is_stopped`: an administrator has stopped the group.
    pub fn has_vanished(self, lacks_files: bool, is_stopped: bool) -> bool {
        lacks_files
            && match self {
                Replacement::Missing => true,
                Replacement::Empty => !on(Mutation::TrustsEmptyDirectory),
                Replacement::OtherDisk => !is_stopped,
                Replacement::SameDisk => on(Mutation::DistrustsRestore),
            }
    }
}

#[test]
fn only_a_missing_empty_or_foreign_disk_is_suspect() {
    use Replacement::*;
    for (case, found, lacks_files, vanished) in [
        ("a restored backup", SameDisk, true, false),
        ("a copy on a new disk", OtherDisk, false, false),
        ("an old disk", OtherDisk, true, true),
        ("an unplugged disk", Missing, true, true),
        ("an empty directory", Empty, true, true),
        ("a queue that was empty before", Empty, false, false),
    ] {
        assert_eq!(found.has_vanished(lacks_files, false), vanished, "{case}");
    }
    assert!(!OtherDisk.has_vanished(true, true) && Empty.has_vanished(true, true));
}
