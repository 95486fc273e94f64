//! The check that a volume's files are still the ones that DRBD writes to.
//!
//! A file that is copied or moved to another disk while it is attached misses all later writes.
//! Its metadata still calls it current, so DRBD would serve it after the next boot. A marker file
//! prevents that.
use super::VolumeRecord;
use super::attachment::loop_devices;
use latido_config::{Durability, replace_file};
use latido_messages::{Message, msg};
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// The device and inode numbers of the files that are known to be attached.
#[derive(Default)]
pub(super) struct BackingFiles(BTreeSet<(u64, u64)>);

fn marker(record: &VolumeRecord) -> Option<PathBuf> {
    Some(record.metadata()?.with_extension("stale"))
}

/// The problem of a volume whose files were replaced while it was attached.
pub(super) fn stale_copy(record: &VolumeRecord) -> Option<Message> {
    let marker = marker(record).filter(|it| it.exists())?;
    Some(msg!(volume_file_replaced, path = record.data(), marker))
}

impl BackingFiles {
    /// Checks the files of an attached volume, and sets or removes the marker.
    pub(super) fn problem(&mut self, record: &VolumeRecord) -> Option<Message> {
        let (files, marker) = (record.files(), marker(record)?);
        if let Some(path) = files.iter().find(|it| !it.exists()) {
            return Some(msg!(volume_file_deleted, path));
        }
        let attached: Option<Vec<bool>> = files.iter().map(|it| self.is_attached(it)).collect();
        if attached?.contains(&false) {
            // Without the lock, `latido volume` may have just detached it.
            let _lock = super::VolumeLock::try_take(&record.name)?;
            crate::drbd::picture().ok()?.of(&record.name)?;
            files.iter().find(|it| self.is_attached(it) == Some(false))?;
            if !marker.exists() {
                // If this fails, it is repeated, and the problem is reported anyway.
                let _ = replace_file(&marker, b"", 0o600, Durability::PowerCut);
            }
            return Some(msg!(volume_file_replaced, path = record.data(), marker));
        }
        if marker.exists() {
            // The original files are back.
            let _ = std::fs::remove_file(marker);
        }
        None
    }

    /// `None` if that cannot be determined.
    fn is_attached(&mut self, file: &Path) -> Option<bool> {
        let identity = file.metadata().map(|it| (it.dev(), it.ino())).ok()?;
        if !self.0.contains(&identity) && !loop_devices(file).ok()?.is_empty() {
            self.0.insert(identity);
        }
        Some(self.0.contains(&identity))
    }
}
