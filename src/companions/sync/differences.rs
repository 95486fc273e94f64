//! The list of what a copy lost when the owner's files replaced it. Together with the conflict
//! copies, it is all that `latido sync resolve` needs to undo the replacement.
//!
//! The list is stored in `PLACE/undo/GROUP.json`, one line per file. Versions of files that only
//! the owner changed are stored next to it, in batches like conflict copies. Both are deleted once
//! an administrator has resolved the conflict.
use super::conflict_store::ConflictStore;
use super::protocol::WirePath;
use latido_config::FileSync;
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;
use std::fs::{self, OpenOptions};
use std::io::{self, Write};
use std::os::unix::fs::{DirBuilderExt, OpenOptionsExt};
use std::path::{Path, PathBuf};

/// The directory for all undo data.
pub(super) const UNDO: &str = "undo";

/// Which side changed a file since the two copies were identical.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum ChangedSide {
    /// Only this node changed the file. Its version is saved as a conflict copy.
    Here,
    /// The same, but the owner has no such file, so it can be restored without a decision.
    CreatedHere,
    /// Neither side changed the file, but the owner lost it. This node's version is saved as a
    /// conflict copy.
    LostThere,
    /// This node deleted the file, and the owner did not change it.
    DeletedHere,
    /// Only the owner changed or deleted the file.
    There,
    /// The owner created the file.
    CreatedThere,
}

/// The entry for one file. A conflict copy without an entry is assumed to have changed on both
/// sides.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(super) struct FileDifference {
    pub(super) path: WirePath,
    pub(super) side: ChangedSide,
    /// The owner's version that replaced the local file, or `None` if the owner had no such file.
    pub(super) version: Option<u64>,
}

/// The list of differences for one group.
#[derive(Debug)]
pub(super) struct Differences {
    file: PathBuf,
    /// This node's versions of the files that only the owner had changed, space permitting.
    pub(super) store: ConflictStore,
}

impl Differences {
    pub(super) fn of(place: &Path, sync: &FileSync) -> Differences {
        let dir = place.join(UNDO).join(sync.group.replace('/', "_"));
        Differences {
            file: dir.with_added_extension("json"),
            store: ConflictStore { dir, ..ConflictStore::of(place, sync) },
        }
    }

    /// Appends entries to the list.
    ///
    /// # Errors
    /// The list cannot be written.
    pub(super) fn add(&self, differences: &[FileDifference]) -> io::Result<()> {
        if differences.is_empty() {
            return Ok(());
        }
        // Start with a newline, in case a power cut left half a line.
        let mut lines = vec![b'\n'];
        for difference in differences {
            serde_json::to_writer(&mut lines, difference)?;
            lines.push(b'\n');
        }
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.store.dir)?;
        let mut file = OpenOptions::new().append(true).create(true).mode(0o600).open(&self.file)?;
        file.write_all(&lines).and_then(|()| file.sync_data())
    }

    /// Records that the list is incomplete: for an incomplete copy, deleted files cannot be
    /// distinguished from lost ones.
    pub(super) fn mark_partial(&self) -> io::Result<()> {
        fs::DirBuilder::new().recursive(true).mode(0o700).create(&self.store.dir)?;
        fs::write(self.partial_mark(), "")
    }

    pub(super) fn is_partial(&self) -> bool {
        self.partial_mark().exists()
    }

    fn partial_mark(&self) -> PathBuf {
        self.file.with_extension("partial")
    }

    /// The latest entry for each file.
    pub(super) fn read(&self) -> Vec<FileDifference> {
        let bytes = fs::read(&self.file).unwrap_or_default();
        let lines = bytes.split(|byte| *byte == b'\n');
        let all = lines.filter_map(|line| serde_json::from_slice::<FileDifference>(line).ok());
        let last: BTreeMap<WirePath, FileDifference> =
            all.map(|one| (one.path.clone(), one)).collect();
        last.into_values().collect()
    }

    /// The list's length, used to detect changes to it.
    pub(super) fn length(&self) -> u64 {
        fs::metadata(&self.file).map_or(0, |meta| meta.len())
    }

    /// How many files have this entry.
    pub(super) fn count(&self, side: ChangedSide) -> u64 {
        self.read().iter().filter(|one| one.side == side).count() as u64
    }

    /// Deletes the undo data when the conflict is resolved or there is none.
    pub(super) fn clear(&self) {
        if self.file.exists() || self.store.dir.exists() {
            let _ = fs::remove_file(&self.file);
            let _ = fs::remove_file(self.partial_mark());
            let _ = fs::remove_dir_all(&self.store.dir);
        }
    }
}
