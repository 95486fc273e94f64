//! A cut: all changes that a standby lacks at one moment, taken while services keep writing.
//!
//! The standby stages the cut's files, and commits only if the owner then finds the cut intact.
//! Otherwise it stages the next cut too. src/companions/sync/design.md has the reasoning.
use latido_core::mutation::{Mutation, on};
use std::collections::{BTreeMap, BTreeSet};
use std::path::{Path, PathBuf};

/// How often the paths are inspected again, if they change during the inspection.
const ATTEMPTS: usize = 8;
/// Maximum number of paths in a cut, and the maximum total length of their names.
const PATHS_MAX: usize = 4096;
const NAMES_MAX: usize = 256 << 10;
/// Maximum size of one frozen file, and of all frozen files together.
pub const FROZEN_FILE_MAX: u64 = 4 << 20;
const FROZEN_MAX: u64 = 32 << 20;

/// A file, link or directory as it was inspected.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct FileStamp {
    /// The inode and creation time, which distinguish it from another file with the same name.
    pub identity: (u64, i128),
    /// When its content or attributes last changed.
    pub changed: i128,
    /// `None`: it is a directory.
    pub bytes: Option<u64>,
}

/// A path that has changed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct ChangedPath {
    /// The full path.
    pub path: PathBuf,
    /// Anything below it may have changed too.
    pub tree: bool,
}

/// The owner's files, and the changes that one standby lacks.
pub trait OwnerFiles {
    /// All changes up to now that are not taken yet. `None`: they are not known.
    fn changes(&mut self) -> Option<Vec<ChangedPath>>;
    /// Takes pending changes from the backlog. The flag is true if none remain.
    fn take(&mut self) -> (Vec<ChangedPath>, bool);
    /// What is at a path now.
    fn inspect(&mut self, path: &Path) -> Option<FileStamp>;
    /// Everything below a directory, parents first. `None`: more than `most`, or unreadable.
    fn list(&mut self, path: &Path, most: usize) -> Option<Vec<PathBuf>>;
    /// Copies this version to where services cannot change it. Returns true on success.
    fn freeze(&mut self, path: &Path, stamp: FileStamp) -> bool;
}

/// Where the standby finds a path's version.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum CutVersion {
    /// It does not exist.
    Absent,
    /// At its original path, as long as it stays unchanged.
    Live(FileStamp),
    /// Among the frozen copies.
    Frozen(FileStamp),
    /// A directory with too many files, which the standby has to compare.
    Unlisted,
}

impl CutVersion {
    /// The version as it was inspected.
    pub fn stamp(self) -> Option<FileStamp> {
        match self {
            CutVersion::Live(stamp) | CutVersion::Frozen(stamp) => Some(stamp),
            CutVersion::Absent | CutVersion::Unlisted => None,
        }
    }
}

/// Whether services change files faster than they are fetched.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum WriteLoad {
    /// Fetching keeps up, so files are fetched from their original paths.
    #[default]
    Calm,
    /// Fetching does not keep up, so small files are frozen.
    Busy,
}

/// The changed paths and their versions at one moment.
#[derive(Clone, Debug, Default)]
pub struct Cut {
    /// The version of each path.
    pub versions: BTreeMap<PathBuf, CutVersion>,
    /// The directories that contain nothing but what `versions` lists.
    pub listed: BTreeSet<PathBuf>,
    /// It has all changes up to one moment, and no later one.
    is_consistent: bool,
    load: WriteLoad,
    name_bytes: usize,
    frozen_bytes: u64,
}

impl Cut {
    /// Takes the changes, and inspects their paths until none has changed during an inspection.
    pub fn take(files: &mut impl OwnerFiles, load: WriteLoad) -> Cut {
        let mut cut = Cut { load, ..Cut::default() };
        let mut is_known = files.changes().is_some();
        for _ in 0..ATTEMPTS {
            let (changes, are_all) = files.take();
            let mut inspected = BTreeSet::new();
            changes.iter().for_each(|change| cut.add(files, change, &mut inspected));
            is_known &= are_all && !cut.versions.values().any(|it| *it == CutVersion::Unlisted);
            let Some(later) = files.changes().filter(|_| is_known) else { break };
            cut.is_consistent = !later.iter().any(|change| cut.is_disturbed(&inspected, change))
                || on(Mutation::CutsOnce);
            if cut.is_consistent || cut.room() == 0 {
                break;
            }
        }
        cut
    }

    fn room(&self) -> usize {
        if self.name_bytes < NAMES_MAX { PATHS_MAX.saturating_sub(self.versions.len()) } else { 0 }
    }

    /// Adds a change to the cut. `inspected` collects the paths that a concurrent change could make
    /// inconsistent.
    fn add(
        &mut self,
        files: &mut impl OwnerFiles,
        change: &ChangedPath,
        inspected: &mut BTreeSet<PathBuf>,
    ) {
        let path = &change.path;
        let is_directory =
            self.inspect(files, path, inspected).is_some_and(|it| it.bytes.is_none());
        if is_directory && !change.tree {
            return;
        }
        let from = self.versions.range(path.clone()..).map(|(known, _)| known).skip(1);
        for stale in from.take_while(|it| it.starts_with(path)).cloned().collect::<Vec<_>>() {
            self.versions.remove(&stale);
            self.listed.remove(&stale);
        }
        self.listed.remove(path);
        if !is_directory {
            return;
        }
        inspected.insert(path.clone());
        let fits = |all: &Vec<PathBuf>| {
            self.name_bytes + all.iter().map(|it| it.as_os_str().len()).sum::<usize>() < NAMES_MAX
        };
        match files.list(path, self.room()).filter(fits) {
            Some(below) => {
                below.iter().for_each(|path| _ = self.inspect(files, path, inspected));
                self.listed.insert(path.clone());
            }
            None => _ = self.versions.insert(path.clone(), CutVersion::Unlisted),
        }
    }

    fn inspect(
        &mut self,
        files: &mut impl OwnerFiles,
        path: &Path,
        inspected: &mut BTreeSet<PathBuf>,
    ) -> Option<FileStamp> {
        let (found, before) = (files.inspect(path), self.versions.get(path).copied());
        let version = found.map_or(CutVersion::Absent, |stamp| {
            let bytes = stamp.bytes.unwrap_or(0);
            let fits = bytes <= FROZEN_FILE_MAX && self.frozen_bytes + bytes <= FROZEN_MAX;
            let freezes = self.load == WriteLoad::Busy && !on(Mutation::NeverFreezes);
            if !(freezes && fits && files.freeze(path, stamp)) {
                return CutVersion::Live(stamp);
            }
            self.frozen_bytes += bytes;
            CutVersion::Frozen(stamp)
        });
        // Track the path unless it is still the same file, which can only have been written to.
        let earlier = before.and_then(CutVersion::stamp);
        if found.zip(earlier).is_none_or(|(now, then)| now.identity != then.identity) {
            inspected.insert(path.to_owned());
        }
        self.name_bytes += if before.is_none() { path.as_os_str().len() } else { 0 };
        self.versions.insert(path.to_owned(), version);
        found
    }

    fn is_disturbed(&self, inspected: &BTreeSet<PathBuf>, change: &ChangedPath) -> bool {
        let path = &change.path;
        let next = inspected.range(path.clone()..).next();
        let was_listed = |above: &Path| inspected.contains(above) && self.listed.contains(above);
        next.is_some_and(|next| next == path || change.tree && next.starts_with(path))
            || path.ancestors().any(was_listed)
    }

    /// Checks whether the cut's files changed while the standby was fetching them.
    pub fn verify(&self, files: &mut impl OwnerFiles) -> CutVerdict {
        let mut verdict = CutVerdict { is_intact: self.is_consistent, load: WriteLoad::Calm };
        // A file that was moved away and back looks unchanged, but the standby may have missed it.
        let changes = files.changes().into_iter().flatten();
        let moved: BTreeSet<PathBuf> = changes.filter(|it| it.tree).map(|it| it.path).collect();
        for (path, version) in &self.versions {
            let Some(then) = version.stamp() else { continue };
            let has_stayed = !path.ancestors().any(|it| moved.contains(it));
            let now = files.inspect(path).filter(|now| now.identity == then.identity && has_stayed);
            let is_small = then.bytes.is_some_and(|bytes| bytes <= FROZEN_FILE_MAX);
            if now.is_some_and(|now| now == then || !is_small) {
                continue;
            }
            verdict.load = WriteLoad::Busy;
            // A file that is being written, and could not be frozen, does not hold up the others.
            let is_written = now.is_some() && self.load == WriteLoad::Busy;
            verdict.is_intact &= is_written
                || matches!(version, CutVersion::Frozen(_))
                || on(Mutation::CommitsUnverified);
        }
        verdict
    }
}

/// The result of verifying a cut.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct CutVerdict {
    /// The standby has staged a state that the owner had, and may commit it.
    pub is_intact: bool,
    /// How the next cut is taken.
    pub load: WriteLoad,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// An owner with these pending changes, who has the same file at every path.
    struct UnchangedFiles(Vec<ChangedPath>);

    impl OwnerFiles for UnchangedFiles {
        fn changes(&mut self) -> Option<Vec<ChangedPath>> {
            Some(self.0.clone())
        }
        fn take(&mut self) -> (Vec<ChangedPath>, bool) {
            (std::mem::take(&mut self.0), true)
        }
        fn inspect(&mut self, _: &Path) -> Option<FileStamp> {
            Some(FileStamp { identity: (1, 0), changed: 0, bytes: Some(1) })
        }
        fn list(&mut self, _: &Path, _: usize) -> Option<Vec<PathBuf>> {
            None
        }
        fn freeze(&mut self, _: &Path, _: FileStamp) -> bool {
            false
        }
    }

    #[test]
    fn a_file_that_was_moved_away_and_back_during_the_fetch_is_not_committed() {
        let moved =
            |path: &str| UnchangedFiles(vec![ChangedPath { path: path.into(), tree: true }]);
        let cut = Cut::take(&mut moved("/site/a"), WriteLoad::Calm);
        let verdicts =
            ["/site/a", "/site", "/site/b"].map(|it| cut.verify(&mut moved(it)).is_intact);
        assert_eq!(verdicts, [false, false, true]);
    }
}
