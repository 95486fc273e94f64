//! The wall clock, for finding the files that have changed while nothing watched them.
use serde::{Deserialize, Serialize};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A file timestamp, since 1970. It is only compared with this node's own files, and never used to
/// rank copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileTime(pub Duration);

impl FileTime {
    /// The time that a file would get now.
    pub fn now() -> FileTime {
        FileTime(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default())
    }
}
