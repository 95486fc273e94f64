//! The space that directories take, the processes that use them, and the room for new files.
use latido_api::volumes::byte_size;
use latido_messages::{Message, printable};
use latido_platform::mount_table::MountTable;
use latido_storage::volume::about;
use std::collections::BTreeSet;
use std::fs;
use std::io::ErrorKind;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// This much stays free for the rest of the machine.
const RESERVE: u64 = 64 << 20;

/// The files below some directories, and these themselves.
#[derive(Default)]
pub(super) struct TreeUsage {
    pub(super) bytes: u64,
    /// Whether there is anything besides directories.
    pub(super) has_files: bool,
    /// Device and inode numbers.
    inodes: BTreeSet<(u64, u64)>,
}

impl TreeUsage {
    /// Scans the directories. Skips files that vanish, because the application may still be
    /// running.
    pub(super) fn of(paths: &[PathBuf]) -> Result<TreeUsage, Message> {
        let (mut usage, mut queue) = (TreeUsage::default(), paths.to_vec());
        while let Some(path) = queue.pop() {
            match usage.add(&path) {
                Ok(entries) => queue.extend(entries),
                Err(error) if error.kind() == ErrorKind::NotFound => {}
                Err(error) => return Err(about(&path)(error)),
            }
        }
        Ok(usage)
    }

    fn add(&mut self, path: &Path) -> std::io::Result<Vec<PathBuf>> {
        let found = path.symlink_metadata()?;
        if self.inodes.insert((found.dev(), found.ino())) {
            self.bytes += found.blocks() * 512;
            self.has_files |= !found.is_dir();
            if found.is_dir() {
                return fs::read_dir(path)?.map(|entry| Ok(entry?.path())).collect();
            }
        }
        Ok(Vec::new())
    }

    /// Fails if a process could go on writing to the files after their directory is renamed.
    pub(super) fn refuse_users(&self) -> Result<(), Message> {
        let entries = |path: PathBuf| fs::read_dir(path).into_iter().flatten().flatten();
        let devices: BTreeSet<u64> = self.inodes.iter().map(|(device, _)| *device).collect();
        let mut namespaces = BTreeSet::new();
        for entry in entries("/proc".into()) {
            let Ok(pid) = entry.file_name().to_string_lossy().parse::<i32>() else { continue };
            let process = entry.path();
            let mut used: Vec<_> = entries(process.join("fd")).map(|it| it.path()).collect();
            used.push(process.join("cwd"));
            // Check each mount namespace: a container sees the directory under another path.
            let is_new = namespaces.insert(fs::read_link(process.join("ns/mnt")).ok());
            for mount in is_new.then(|| MountTable::of(pid)).flatten().unwrap_or_default().iter() {
                if devices.contains(&rustix::fs::makedev(mount.disk.0, mount.disk.1)) {
                    used.push(format!("/proc/{pid}/root{}", mount.directory.display()).into());
                }
            }
            let mut found = used.iter().filter_map(|path| path.metadata().ok());
            if found.any(|it| self.inodes.contains(&(it.dev(), it.ino()))) {
                let name = fs::read_to_string(process.join("comm")).unwrap_or_default();
                return Err(format!(
                    "{} (process {pid}) is using the directory: stop that service or container, \
                     or leave the directory",
                    printable(name.trim())
                )
                .into());
            }
        }
        Ok(())
    }
}

/// Fails unless `directory` has room for `bytes`.
pub(super) fn check_room(directory: &Path, bytes: u64) -> Result<(), Message> {
    let found = rustix::fs::statvfs(directory).map_err(about(directory))?;
    let (free, needed) = (found.f_bavail * found.f_frsize, bytes + RESERVE);
    if free >= needed {
        return Ok(());
    }
    let (directory, free, needed) = (directory.display(), byte_size(free), byte_size(needed));
    Err(format!("{directory} has {free} free, but needs {needed}: free some space there").into())
}
