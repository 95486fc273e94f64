//! The released shape of the settings of the companion `sync`.
use crate::released::config::FileSync;
use serde::{Deserialize, Serialize};
use std::path::PathBuf;

/// Everything that the companion `sync` works by. It has secrets in it: it goes over the control
/// socket alone.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncSettings {
    /// True.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node.
    pub node: String,
    /// All nodes.
    pub nodes: Vec<String>,
    /// What is carried.
    pub syncs: Vec<FileSync>,
    /// For each of them: the nodes that may own its group.
    pub members: Vec<Vec<String>>,
    /// Keys by which the nodes know each other when they are set up, each with its number; the
    /// first one seals. None: heartbeats are not sealed, either.
    pub keys: Vec<(u8, [u8; 32])>,
    /// Where it keeps what must outlive a reboot.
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
    /// Without the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SyncSettings({}, {}, {:?})", self.cluster, self.node, self.syncs)
    }
}
