//! The files that processes are writing to, from proc(5).
use latido_platform::process_list::ListedProcess;
use std::collections::BTreeSet;
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};

/// A descriptor in `/proc` with which a file is open for writing.
pub(super) fn writer_of(path: &Path) -> Option<PathBuf> {
    let mut all = ListedProcess::in_all_namespaces().flat_map(|it| it.descriptors());
    all.find(|descriptor| writes(descriptor, path))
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
    let all = ListedProcess::in_all_namespaces().flat_map(|it| it.mapped_files());
    all.filter(|it| it.is_writable && !it.path.as_os_str().as_bytes().ends_with(b" (deleted)"))
        .filter_map(|it| Some((it.inode, it.path.file_name()?.into())))
        .collect()
}
