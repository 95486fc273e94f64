//! The files that processes are writing to, from proc(5).
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

fn processes() -> impl Iterator<Item = PathBuf> {
    let entries = fs::read_dir("/proc").into_iter().flatten().flatten();
    entries
        .filter(|it| it.file_name().as_bytes().iter().all(u8::is_ascii_digit))
        .map(|it| it.path())
}

/// A descriptor in `/proc` with which a file is open for writing.
pub(super) fn writer_of(path: &Path) -> Option<PathBuf> {
    let descriptors = processes().filter_map(|it| fs::read_dir(it.join("fd")).ok()).flatten();
    descriptors.flatten().map(|it| it.path()).find(|descriptor| writes(descriptor, path))
}

/// Whether `descriptor` has `path` open for writing.
pub(super) fn writes(descriptor: &Path, path: &Path) -> bool {
    let identity = |path: &Path| fs::metadata(path).ok().map(|it| (it.dev(), it.ino()));
    // Compare names first: `stat` would hang on a dead NFS server's files.
    fs::read_link(descriptor).is_ok_and(|it| it.file_name() == path.file_name())
        && fs::symlink_metadata(descriptor).is_ok_and(|link| link.mode() & 0o200 != 0)
        && identity(descriptor).is_some_and(|it| Some(it) == identity(path))
}

/// The inodes and names of the files with a shared, writable memory map. Full paths are not used,
/// because they differ inside a container.
pub(super) fn mapped() -> BTreeSet<(u64, PathBuf)> {
    let file = |line: &[u8]| {
        let mut fields = line.splitn(6, |byte| *byte == b' ');
        fields.nth(1).filter(|mode| matches!(mode, [_, b'w', _, b's']))?;
        let inode = std::str::from_utf8(fields.nth(2)?).ok()?.parse().ok()?;
        let path = fields.next().filter(|it| !it.ends_with(b" (deleted)"))?;
        Some((inode, Path::new(OsStr::from_bytes(path)).file_name()?.into()))
    };
    let files = |maps: Vec<u8>| maps.split(|it| *it == b'\n').filter_map(file).collect::<Vec<_>>();
    processes().filter_map(|it| fs::read(it.join("maps")).ok()).flat_map(files).collect()
}
