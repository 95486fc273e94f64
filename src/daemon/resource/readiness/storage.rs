//! Readiness of mounts.
use super::{EarlierResources, Inspection, Readiness};
use crate::mount::{self, disk};
use disk::MountSource;
use latido_config::Mount;
use latido_driver::machine::{is_installed, module};
use latido_messages::msg;
use latido_platform::mount_table::MountTable;
use std::path::Path;

/// Network file systems that need a `mount.TYPE` helper, each with its Debian package.
const HELPERS: [(&str, &str); 7] = [
    ("nfs", "nfs-common"),
    ("nfs4", "nfs-common"),
    ("cifs", "cifs-utils"),
    ("smb3", "cifs-utils"),
    ("glusterfs", "glusterfs-client"),
    ("davfs", "davfs2"),
    ("sshfs", "sshfs"),
];

pub(super) fn mount(it: &Mount, earlier: &EarlierResources, how: Inspection) -> Readiness {
    // Look up a UUID or label only in the slower inspection: without udev, that reads all disks.
    let is_named = !it.device.starts_with('/') && it.device.contains('=');
    if is_named == (how == Inspection::Programs) {
        device(it, earlier)?;
    }
    let guessed = match () {
        () if it.device.starts_with("//") => Some("cifs"),
        () if !it.device.starts_with('/') && it.device.contains(":/") => Some("nfs"),
        () => None,
    };
    let fs = it.fs.as_deref().or(guessed).filter(|fs| *fs != "auto" && !fs.contains(','));
    let has_helper =
        |fs: &str| is_installed(&format!("mount.{}", fs.split('.').next().unwrap_or(fs)));
    if how == Inspection::Programs {
        let in_kernel = |fs: &&str| {
            ["nfs", "nfs4", "cifs", "smb3"].contains(fs) || !has_helper(fs) && *fs != "none"
        };
        let is_bind = it.options.split(',').any(|option| option.ends_with("bind"));
        let in_kernel = fs.filter(in_kernel).filter(|_| !is_bind);
        return in_kernel.filter(|fs| !is_known(fs)).map_or(Ok(()), |fs| module(fs, "fs-"));
    }
    let needed = HELPERS.iter().find(|(name, _)| Some(*name) == fs);
    if let Some((fs, package)) = needed.filter(|(fs, _)| !has_helper(fs)) {
        return Err(msg!(standby_no_helper, fs, package));
    }
    if it.fsck {
        installed("fsck")?;
    }
    let mut options = it.options.split(',').filter_map(|option| option.split_once('='));
    let file = options.find(|(key, _)| ["credentials", "cred"].contains(key));
    let is_missing = |path: &&Path| path.try_exists().is_ok_and(|it| !it);
    match file.map(|(_, path)| Path::new(path)).filter(is_missing) {
        Some(path) if !earlier.may_bring(path) => Err(msg!(standby_no_credentials, path)),
        _ => Ok(()),
    }
}

/// Checks that the disk exists and is not mounted outside Latido.
fn device(it: &Mount, earlier: &EarlierResources) -> Readiness {
    let name = &it.device;
    let path = Path::new("/dev").join(name);
    if !name.contains(['/', '=', ':']) && disk::number(&path).is_some() {
        return Err(msg!(standby_device_path, name, path));
    }
    match disk::find(it) {
        None if earlier.opaque || earlier.may_bring(Path::new(name)) => Ok(()),
        None => Err(msg!(mount_no_device, name)),
        Some(MountSource::Disk(disk)) => {
            let table = MountTable::read().unwrap_or_default();
            let mounts: Vec<_> = table.iter().filter(|one| mount::is_of(one, &disk)).collect();
            // Accept a mount by our own group, and a subvolume on the system's disk.
            let is_ours = mounts.iter().any(|one| {
                earlier.mounts.contains(&one.directory)
                    || one.is_anonymous() && one.directory == Path::new("/")
            });
            match mounts.first().filter(|_| !is_ours) {
                Some(one) => Err(msg!(mount_shared, disk, there = one.directory)),
                None => Ok(()),
            }
        }
        Some(_) => Ok(()),
    }
}

pub(super) fn installed(command: &str) -> Readiness {
    if is_installed(command) { Ok(()) } else { Err(msg!(standby_no_command, command)) }
}

/// Whether the kernel has a file system built in or loaded.
fn is_known(fs: &str) -> bool {
    let list = std::fs::read_to_string("/proc/filesystems");
    list.map_or(true, |list| list.split_whitespace().any(|known| known == fs))
}
