//! The baseline of a node's files, and the verdict on one file of two nodes.
use super::scan::LeftOutPaths;
use super::{ABSENT, FileScan};
use latido_config::{Durability, StateFile};
use serde::{Deserialize, Serialize};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

/// One node's file, in its baseline and now.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct FileChecksums {
    /// In the baseline.
    pub old: u32,
    /// On the disk.
    pub now: u32,
}

/// How a file of this node compares with that of another.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum FileVerdict {
    /// The two are the same.
    Equal,
    /// They have always differed.
    OfMachine,
    /// This node has changed it.
    ChangedHere,
    /// The other one has.
    ChangedThere,
    /// Each has changed it in its own way.
    ChangedOnBoth,
}

impl FileChecksums {
    /// The verdict on this file and another node's.
    pub fn against(self, other: FileChecksums) -> FileVerdict {
        match () {
            () if self.now == other.now => FileVerdict::Equal,
            () if self.old == other.now && other.old == self.now => FileVerdict::ChangedOnBoth,
            () if self.old == other.now => FileVerdict::ChangedHere,
            () if other.old == self.now => FileVerdict::ChangedThere,
            () if self.old == other.old => FileVerdict::ChangedOnBoth,
            () => FileVerdict::OfMachine,
        }
    }
}

/// The files as they were when this node first saw them, or when the nodes last agreed on them.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FileBaseline {
    /// The roots that it covers, and whether the package of each was installed. A file below one of
    /// them that `files` lacks did not exist.
    roots: BTreeMap<String, bool>,
    left_out: LeftOutPaths,
    files: BTreeMap<String, u32>,
}

impl FileBaseline {
    /// Its file in the state directory.
    pub fn file(state_dir: &Path, cluster: &str, node: &str) -> StateFile<FileBaseline> {
        let path = state_dir.join(format!("service-files-{}-{node}", cluster.replace('/', "_")));
        StateFile::json(path, 0o600, Durability::PowerCut).creating_directory()
    }

    /// Takes in the files that it does not cover yet, as they are. Returns whether there were any
    /// such places.
    pub fn adopt(&mut self, scan: &FileScan) -> bool {
        let is_known = |path: &str, is_packaged: bool| {
            let mut above = self.roots.iter().filter(|it| Path::new(path).starts_with(it.0));
            above.any(|(_, was_packaged)| *was_packaged || !is_packaged)
        };
        let roots = scan.roots.iter().map(|root| (root.path.clone(), root.release.is_some()));
        let roots = Vec::from_iter(roots.filter(|(path, packaged)| !is_known(path, *packaged)));
        if roots.is_empty() && self.left_out == scan.left_out {
            return false;
        }
        let is_new = |path: &&String| {
            let is_covered =
                |is_packaged| is_known(path, is_packaged) && !self.left_out.cover(path);
            scan.root_of(path).is_some_and(|root| !is_covered(root.release.is_some()))
        };
        for path in Vec::from_iter(self.paths(scan).into_iter().filter(is_new).cloned()) {
            self.settle(&path, scan.files.get(&path).copied().unwrap_or(ABSENT));
        }
        self.roots.extend(roots);
        self.left_out = scan.left_out.clone();
        true
    }

    /// A file's checksums, or `None` if this node does not compare that path.
    pub fn checksums(&self, scan: &FileScan, path: &str) -> Option<FileChecksums> {
        let of = |files: &BTreeMap<String, u32>| files.get(path).copied().unwrap_or(ABSENT);
        scan.root_of(path).map(|_| FileChecksums { old: of(&self.files), now: of(&scan.files) })
    }

    /// The paths of all files that exist or have existed.
    pub fn paths<'a>(&'a self, scan: &'a FileScan) -> BTreeSet<&'a String> {
        self.files.keys().chain(scan.files.keys()).collect()
    }

    /// The files that are not as in the baseline.
    pub fn changes(&self, scan: &FileScan) -> Vec<(String, FileChecksums)> {
        let differs = |path: &&String| self.files.get(*path) != scan.files.get(*path);
        let changed = self.paths(scan).into_iter().filter(differs);
        changed.filter_map(|path| Some((path.clone(), self.checksums(scan, path)?))).collect()
    }

    /// Makes this checksum the file's baseline.
    pub fn settle(&mut self, path: &str, checksum: u32) {
        match checksum {
            ABSENT => self.files.remove(path),
            _ => self.files.insert(path.to_owned(), checksum),
        };
    }
}

#[cfg(test)]
mod tests {
    use super::FileVerdict::*;
    use super::*;

    #[test]
    fn both_nodes_reach_the_same_verdict() {
        for (case, here, there, verdict, mirrored) in [
            ("the same edit", (1, 2), (1, 2), Equal, Equal),
            ("an edit", (1, 2), (1, 1), ChangedHere, ChangedThere),
            ("a new file", (ABSENT, 2), (ABSENT, ABSENT), ChangedHere, ChangedThere),
            ("a removal", (1, ABSENT), (1, 1), ChangedHere, ChangedThere),
            ("a second edit, and a late baseline", (2, 3), (1, 2), ChangedHere, ChangedThere),
            ("two edits", (1, 2), (1, 3), ChangedOnBoth, ChangedOnBoth),
            ("a host key", (1, 1), (2, 2), OfMachine, OfMachine),
            ("a new host key", (1, 3), (2, 2), OfMachine, OfMachine),
        ] {
            let [here, there] = [here, there].map(|(old, now)| FileChecksums { old, now });
            assert_eq!((here.against(there), there.against(here)), (verdict, mirrored), "{case}");
        }
    }
}
