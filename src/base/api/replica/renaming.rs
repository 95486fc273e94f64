//! The transfer of a group's sync state to its new name.
//!
//! The state describes the files in `paths`, but is stored under the group's name. Without the
//! transfer, a renamed group could start on outdated files, and its conflict copies would be
//! hidden.
use super::{RECORD_PREFIX, RecordFile, ReplicaRecord, SlotFile};
use latido_config::FileSync;
use std::fs::{self, File};
use std::io;
use std::path::{Path, PathBuf};

impl RecordFile {
    /// If this group has no record, takes over the state of the group that synced the same files
    /// and is no longer `configured`. Returns that group's name. Call this before reading the
    /// record.
    ///
    /// # Errors
    /// A file cannot be renamed. The record moves last, so the next call continues the work.
    pub fn follow_rename(&self, configured: &[FileSync]) -> io::Result<Option<String>> {
        let Some(old) = self.former_name(configured) else { return Ok(None) };
        let (place, new) = (&self.place, stored_name(&self.sync));
        // Move the conflict copies and the undo data of `sync resolve`.
        for (dir, suffix) in [("kept", ""), ("undo", ""), ("undo", ".json")] {
            let path = |name| place.join(format!("{dir}/{name}{suffix}"));
            rename(&path(&old), &path(&new))?;
        }
        // Move the lists of file versions that each peer has had, which are named GROUP-HASH.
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

    /// Returns the name of the just-removed group that synced this group's files. Groups that are
    /// split or merged begin a new history.
    fn former_name(&self, configured: &[FileSync]) -> Option<String> {
        if self.disk.path().exists() {
            return None;
        }
        let mut found = recorded_groups(&self.place).filter(|name| {
            if is_configured(name, configured) || retired_marker(&self.place, name).exists() {
                return false;
            }
            let file = SlotFile::new(self.place.join(format!("{RECORD_PREFIX}{name}")));
            let (_, record) = file.read::<ReplicaRecord>().unwrap_or_default();
            let heirs = configured.iter().filter(|sync| overlap(&sync.paths, &record.paths));
            heirs.map(|sync| &sync.group).eq([&self.sync.group])
        });
        found.next().filter(|_| found.next().is_none())
    }
}

/// Marks the records of groups that were removed rather than renamed. Nothing watches their files
/// from now on, so no later group may inherit them.
///
/// # Errors
/// A marker cannot be written or removed.
pub fn retire_removed_groups(place: &Path, configured: &[FileSync]) -> io::Result<()> {
    recorded_groups(place).try_for_each(|name| {
        let marker = retired_marker(place, &name);
        match (is_configured(&name, configured), marker.exists()) {
            (true, true) => fs::remove_file(marker),
            (false, false) => fs::write(marker, ""),
            _ => Ok(()),
        }
    })
}

fn retired_marker(place: &Path, name: &str) -> PathBuf {
    place.join(format!("retired-{name}"))
}

fn recorded_groups(place: &Path) -> impl Iterator<Item = String> {
    names_in(place).into_iter().filter_map(|file| Some(file.strip_prefix(RECORD_PREFIX)?.into()))
}

fn is_configured(name: &str, configured: &[FileSync]) -> bool {
    configured.iter().any(|sync| stored_name(sync) == name)
}

fn overlap(new: &[PathBuf], old: &[PathBuf]) -> bool {
    new.iter().any(|new| old.iter().any(|old| new.starts_with(old) || old.starts_with(new)))
}

/// Returns the group's name in the form used in file names.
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
