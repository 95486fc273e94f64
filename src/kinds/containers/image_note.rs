//! The description of a container image that the nodes send to each other.
use serde::{Deserialize, Serialize};

/// The maximum number of image notes per node.
pub(crate) const IMAGES_MAX: usize = latido_core::limits::GROUPS_MAX;

/// The release that one service runs, or last ran.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct ImageNote {
    /// The hash of the Compose file's path and the service's name.
    pub key: u32,
    /// Hashes that each identify the release; 0 is unused.
    pub marks: [u32; 4],
    /// Raised by an owner that runs something else than the last note says. The highest one wins.
    #[serde(default)]
    pub generation: u32,
    /// The sender runs it now.
    #[serde(default)]
    pub is_running: bool,
}

impl ImageNote {
    /// Whether both describe the same release.
    pub(crate) fn matches(&self, other: &ImageNote) -> bool {
        self.marks.iter().any(|mark| *mark != 0 && other.marks.contains(mark))
    }
}
