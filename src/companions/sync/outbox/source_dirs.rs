//! The check that the directories to be sent are present.
//!
//! The mount point of an unmounted disk is empty, so sending it would make all other nodes delete
//! their files.
use crate::area::file_system_of;
use crate::record::RecordWriter;
use latido_api::replica::has_entries;
use latido_messages::{Message, msg};
use latido_platform::changes::{disks_below, missing_mount, mount_of};
use latido_platform::mount_table::{is_full, is_read_only};
use latido_platform::thread::lock;
use latido_replication::source::Replacement;
use std::collections::BTreeSet;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Mutex};

/// The directories that are sent.
pub(super) struct SourceDirs(Mutex<Vec<SourceDir>>, Arc<RecordWriter>);

struct SourceDir {
    path: PathBuf,
    /// The mount point under which the directory was last seen.
    mount: Option<PathBuf>,
    /// The mount points that were seen below the directory.
    below: BTreeSet<PathBuf>,
    /// The file systems on which the files were last accepted.
    accepted: Vec<(PathBuf, Option<u64>)>,
}

/// The mount points and devices of a path's files.
fn disks_of(path: &Path) -> Vec<(PathBuf, Option<u64>)> {
    let device = |disk: PathBuf| (disk.clone(), std::fs::metadata(disk).ok().map(|it| it.dev()));
    mount_of(path).into_iter().chain(disks_below(path)).map(device).collect()
}

impl SourceDirs {
    pub(super) fn new(paths: &[PathBuf], recorder: Arc<RecordWriter>) -> SourceDirs {
        SourceDirs(Mutex::new(paths.iter().map(|path| SourceDir::new(path)).collect()), recorder)
    }

    /// Why nothing may be sent, with the fix; `None`: everything is present.
    pub(super) fn problem(&self) -> Option<Message> {
        let mut places = lock(&self.0);
        places.iter_mut().find_map(|it| it.problem(&self.1))
    }

    /// What kind of replacement, if any, the source directories have undergone.
    pub(super) fn replacement(&self) -> Replacement {
        if self.problem().is_some() {
            return Replacement::Missing;
        }
        let places = lock(&self.0);
        if !places.iter().any(|it| has_entries(&it.path)) {
            Replacement::Empty
        } else if places.iter().any(|it| it.accepted != disks_of(&it.path)) {
            Replacement::OtherDisk
        } else {
            Replacement::SameDisk
        }
    }

    /// Accepts the currently mounted file systems as the expected ones.
    pub(super) fn accept_disks(&self) {
        lock(&self.0).iter_mut().for_each(|it| it.accepted = disks_of(&it.path));
    }

    /// The types of those file systems.
    pub(super) fn file_systems(&self) -> Vec<u32> {
        lock(&self.0)
            .iter()
            .flat_map(|it| &it.accepted)
            .filter_map(|it| file_system_of(&it.0))
            .collect()
    }

    /// The problem of a read-only or full disk. Its files are still sent.
    pub(super) fn unwritable(&self) -> Option<Message> {
        let places = lock(&self.0);
        if let Some(place) = places.iter().map(|it| &it.path).find(|it| is_read_only(it)) {
            return Some(msg!(sync_read_only, place));
        }
        let mut disks =
            places.iter().flat_map(|place| [&place.path].into_iter().chain(&place.below));
        let disk = disks.find(|disk| is_full(disk))?.display();
        Some(msg!(sync_source_full, disk))
    }
}

impl SourceDir {
    fn new(path: &Path) -> SourceDir {
        SourceDir {
            path: path.to_owned(),
            mount: mount_of(path),
            below: disks_below(path),
            accepted: disks_of(path),
        }
    }

    fn problem(&mut self, recorder: &RecordWriter) -> Option<Message> {
        let SourceDir { path, mount, below, .. } = self;
        let path = path.as_path();
        let now = mount_of(path);
        let is_gone = match (&*mount, &now) {
            (Some(mount), Some(now)) => mount != now && mount.starts_with(now),
            _ => false,
        };
        let found = disks_below(path);
        // If the mount point was removed too, the deletion of its files is intentional.
        let lost = || below.iter().find(|disk| !found.contains(*disk) && disk.is_dir()).cloned();
        let disk = mount.clone().filter(|_| is_gone).or_else(lost).or_else(|| missing_mount(path));
        if let Some(disk) = disk {
            let is_below = !path.starts_with(&disk);
            let disk = disk.display();
            return Some(if is_below {
                msg!(sync_source_part_unmounted, path, disk)
            } else {
                msg!(sync_source_unmounted, path, disk)
            });
        }
        // Update the known mounts: disks may be mounted later, when the group starts.
        (*mount, *below) = (now, found);
        match std::fs::metadata(path) {
            _ if recorder.is_single_file(path) => None,
            Ok(found) if found.is_dir() => None,
            Ok(_) => Some(msg!(sync_source_not_directory, path)),
            Err(_) => Some(msg!(sync_source_missing, path)),
        }
    }
}
