//! The saved record of the container releases that last ran.
//!
//! Only a running group's owner sends them. Without this file, a node that restarts while the group
//! is stopped would count as ready, and could start an older release on a newer database.
use latido_config::{Durability, NodeConfig, StateFile};
use latido_core::images::ImageNote;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// The contents of the file.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct KnownReleases {
    /// For each service, the image that its group last ran on any node.
    pub(super) images: Vec<ImageNote>,
    /// The groups whose images on this node differ from those.
    pub(super) differing: Vec<String>,
}

/// The file, and what was last written to it.
pub(super) struct ReleasesFile {
    file: StateFile<KnownReleases>,
    saved: KnownReleases,
}

impl ReleasesFile {
    pub(super) fn open(state_dir: &Path, config: &NodeConfig, node: &str) -> ReleasesFile {
        let name = format!("releases-{}-{node}", config.cluster.replace('/', "_"));
        let file = StateFile::json(state_dir.join(name), 0o644, Durability::PowerCut);
        ReleasesFile { saved: file.load().unwrap_or_default(), file }
    }

    pub(super) fn saved(&self) -> &KnownReleases {
        &self.saved
    }

    /// Writes the file if something has changed. After a failure, the next call tries again.
    pub(super) fn save(&mut self, mut known: KnownReleases) {
        known.images.sort_unstable_by_key(|note| note.key);
        if known != self.saved && self.file.write(&known).is_ok() {
            self.saved = known;
        }
    }
}
