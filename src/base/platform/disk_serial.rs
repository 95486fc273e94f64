//! The serial number of a card or disk, which a copy of its contents does not have.
use std::fs;
use std::path::{Path, PathBuf};

/// The serial number of the disk that holds `path` or would hold it; empty if it has none.
pub fn disk_serial(path: &Path) -> String {
    let Some(found) = path.ancestors().find_map(|it| rustix::fs::stat(it).ok()) else {
        return String::new();
    };
    let (major, minor) = (rustix::fs::major(found.st_dev), rustix::fs::minor(found.st_dev));
    let mut block = PathBuf::from(format!("/sys/dev/block/{major}:{minor}"));
    // LVM and LUKS list the device below them.
    let below = |block: &Path| {
        fs::read_dir(block.join("slaves")).ok()?.flatten().map(|entry| entry.path()).min()
    };
    while let Some(lower) = below(&block) {
        block = lower;
    }
    let disk = if block.join("partition").exists() { block.join("..") } else { block };
    let files = ["device/cid", "device/serial", "device/wwid", "serial"];
    let found = files.iter().find_map(|name| fs::read_to_string(disk.join(name)).ok());
    found.unwrap_or_default().trim().to_owned()
}
