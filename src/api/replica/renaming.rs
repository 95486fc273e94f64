//! The transfer of a group's sync state to its new name.
//!
//! The state describes the files in `paths`, but is stored by the group's name. Without it a
//! renamed group could start on outdated files, and its conflict copies would be hidden.
use super::{RECORD_PREFIX, RecordFile, ReplicaRecord, SlotFile};
use latido_config::FileSync;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

impl RecordFile {
    /// If this group has no record, takes over the state of a group that had its files and is no
    /// longer `configured`. Returns that group's name. Call it before reading the record.
    ///
    /// # Errors
    /// A file cannot be renamed. The record moves last, so the next call continues the work.
    pub fn follow_rename(&self, configured: &[FileSync]) -> io::Result<Option<String>> {
        let Some(old) = self.former_name(configured) else { return Ok(None) };
        let (place, new) = (&self.place, stored_name(&self.sync));
        // Conflict copies, and what `sync resolve` needs to undo a decision.
        for (dir, suffix) in [("kept", ""), ("undo", ""), ("undo", ".json")] {
            let path = |name| place.join(format!("{dir}/{name}{suffix}"));
            rename(&path(&old), &path(&new))?;
        }
        // The versions that each peer has had: GROUP-HASH.
        let had = place.join("had");
        for name in names_in(&had) {
            if let Some((_, hash)) = name.rsplit_once('-').filter(|(group, _)| *group == old) {
                rename(&had.join(&name), &had.join(format!("{new}-{hash}")))?;
            }
        }
        rename(&FileSync::copies(place, &old), &FileSync::copies(place, &new))?;
        for record in [self.live.path(), self.disk.path()] {
            rename(&record.with_file_name(format!("{RECORD_PREFIX}{old}")), record)?;
        }
        Ok(Some(old))
    }

    /// The only removed group that shared files with this one. Merged groups have no single
    /// history, so they begin a new one.
    fn former_name(&self, configured: &[FileSync]) -> Option<String> {
        if self.disk.path().exists() {
            return None;
        }
        let overlaps = |old: &PathBuf| {
            self.sync.paths.iter().any(|new| new.starts_with(old) || old.starts_with(new))
        };
        let mut found = names_in(&self.place).into_iter().filter_map(|file| {
            let name = file.strip_prefix(RECORD_PREFIX)?;
            let is_removed = configured.iter().all(|sync| stored_name(sync) != name);
            let (_, record) = SlotFile::new(self.place.join(&file)).read::<ReplicaRecord>()?;
            (is_removed && record.paths.iter().any(overlaps)).then(|| name.to_owned())
        });
        found.next().filter(|_| found.next().is_none())
    }
}

/// The group's name as a part of file names.
pub(super) fn stored_name(sync: &FileSync) -> String {
    sync.group.replace('/', "_")
}

fn names_in(dir: &Path) -> Vec<String> {
    let entries = fs::read_dir(dir).into_iter().flatten().flatten();
    entries.filter_map(|entry| entry.file_name().into_string().ok()).collect()
}

/// Renames a file or directory durably, if it exists.
fn rename(from: &Path, to: &Path) -> io::Result<()> {
    match fs::rename(from, to) {
        Err(error) if error.kind() == io::ErrorKind::NotFound => Ok(()),
        result => result.and_then(|()| File::open(latido_config::directory(to))?.sync_all()),
    }
}
