//! Wall-clock timestamps, for finding files that changed while they were not being watched.
use serde::{Deserialize, Serialize};
use std::time::{Duration, SystemTime, UNIX_EPOCH};

/// A file timestamp, since 1970. It is only compared with this node's own files, and never used to
/// rank copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub struct FileTime(pub Duration);

impl FileTime {
    /// Returns the timestamp that a file written now would get.
    pub fn now() -> FileTime {
        FileTime(SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default())
    }
}
