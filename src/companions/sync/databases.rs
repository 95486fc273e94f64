//! Recognition of databases, whose files are consistent only with each other.
use rustix::fs::{Mode, OFlags};
use std::ffi::OsStr;
use std::fs::{File, Metadata};
use std::io::Read;
use std::os::unix::ffi::OsStrExt;
use std::path::{Path, PathBuf};

/// What SQLite appends to a database's name.
const JOURNALS: [&str; 3] = ["-journal", "-shm", "-wal"];
const SQLITE_HEADER: [u8; 16] = *b"SQLite format 3\0";
/// An SQLite file consists of pages of a multiple of this size.
const SQLITE_PAGE_MIN: u64 = 512;
/// The file names that identify a database server's data directory.
const MARKERS: [(&str, &str); 4] = [
    ("global/pg_control", "PostgreSQL"),
    ("ibdata1", "MariaDB or MySQL"),
    ("WiredTiger.wt", "MongoDB"),
    ("data.mdb", "LMDB"),
];

/// The kind of database that this file belongs to, if it is recognised.
pub(super) fn kind_of(path: &Path, meta: &Metadata) -> Option<&'static str> {
    if !meta.is_file() || meta.len() == 0 {
        return None;
    }
    let server = MARKERS.iter().find(|(marker, _)| path.ends_with(marker)).map(|(_, kind)| *kind);
    let is_sqlite =
        || meta.len().is_multiple_of(SQLITE_PAGE_MIN) && header(path) == Some(SQLITE_HEADER);
    server.or_else(|| is_sqlite().then_some("SQLite"))
}

/// The data directory of a database server, if this is its marker file.
pub(super) fn directory_of(path: &Path) -> Option<&Path> {
    let (marker, _) = MARKERS.iter().find(|(marker, _)| path.ends_with(marker))?;
    path.ancestors().nth(Path::new(marker).iter().count())
}

/// Whether a file is a database, its journal, or in a database server's data directory.
pub(super) fn is_part(path: &Path) -> bool {
    let is_marked = |dir: &Path| MARKERS.iter().any(|(marker, _)| dir.join(marker).exists());
    let file = database_of(path);
    file.symlink_metadata().is_ok_and(|meta| kind_of(file, &meta).is_some())
        || path.ancestors().skip(1).any(is_marked)
}

fn header(path: &Path) -> Option<[u8; 16]> {
    // Neither follow nor block: a user may have replaced the file with a symlink or a FIFO.
    let flags = OFlags::RDONLY | OFlags::NOFOLLOW | OFlags::NONBLOCK | OFlags::CLOEXEC;
    let mut header = [0; 16];
    File::from(rustix::fs::open(path, flags, Mode::empty()).ok()?).read_exact(&mut header).ok()?;
    Some(header)
}

/// The database that a journal belongs to; for any other file, that file.
pub(super) fn database_of(path: &Path) -> &Path {
    let bytes = path.as_os_str().as_bytes();
    let stem = JOURNALS.iter().find_map(|suffix| bytes.strip_suffix(suffix.as_bytes()));
    stem.filter(|it| !it.ends_with(b"/")).map_or(path, |it| Path::new(OsStr::from_bytes(it)))
}

/// The paths that a database's journals would have.
pub(super) fn journals_of(database: &Path) -> [PathBuf; 3] {
    JOURNALS.map(|suffix| [database.as_os_str(), suffix.as_ref()].join(OsStr::new("")).into())
}
