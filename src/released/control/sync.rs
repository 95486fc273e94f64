//! The released shape of the settings of the companion `sync`.
use crate::released::config::FileSync;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// The settings of the companion `sync`. They contain secrets, so they are only sent over the
/// control socket.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncSettings {
    /// Always true. A failure is sent as a `ControlReply` instead.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: String,
    /// All nodes.
    pub nodes: Vec<String>,
    /// The `[[sync]]` tables.
    pub syncs: Vec<FileSync>,
    /// For each `[[sync]]` table, the nodes that may own its group.
    pub members: Vec<Vec<String>>,
    /// Numbered keys with which the nodes authenticate each other; the first is the active key.
    /// Empty if heartbeats are not authenticated.
    pub keys: Vec<(u8, [u8; 32])>,
    /// Its state directory, which survives reboots.
    pub place: PathBuf,
    /// The runtime directory.
    pub runtime: PathBuf,
}

conversions! {
    SyncSettings = latido_api::SyncSettings {
        ok, cluster, node, nodes, members, keys, place, runtime
    }
    lists { syncs }
}

impl std::fmt::Debug for SyncSettings {
    /// Omits the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SyncSettings({}, {}, {:?})", self.cluster, self.node, self.syncs)
    }
}
