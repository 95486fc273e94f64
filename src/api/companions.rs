//! The settings of the companions `sync` and `uplink`, and the status that they and `monitor`
//! report.
use super::states::StateWord;
use super::watched::WatchesReport;
use latido_config::{FileSync, Uplink};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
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

impl std::fmt::Debug for SyncSettings {
    /// Without the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SyncSettings({}, {}, {:?})", self.cluster, self.node, self.syncs)
    }
}

/// Everything that the companion `uplink` works by.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkSettings {
    /// True.
    pub ok: bool,
    /// This node.
    pub node: String,
    /// The ways out of this node, best first.
    pub uplinks: Vec<Uplink>,
    /// The one that somebody wants to be used.
    pub by_hand: Option<String>,
}

/// What a node does with the files of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncRole {
    /// It owns the group, and sends.
    Sends,
    /// It receives from the owner.
    Receives,
    /// Nobody owns the group, or the owner is not reached.
    Waits,
}

/// The files of a group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncReport {
    /// The group.
    pub group: String,
    /// sends, receives or waits.
    pub role: StateWord<SyncRole>,
    /// Who receives from this node, or the one that sends to it.
    pub peers: Vec<SyncPeerReport>,
    /// Conflict copies that this node keeps.
    pub kept: u64,
    /// What needs somebody, each with what to do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub troubles: Vec<String>,
    /// Why this node is a worse place for the group: its files are too old.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub behind: Option<String>,
}

/// One other node, and the files that are under way to it or from it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncPeerReport {
    /// Its name.
    pub node: String,
    /// It is connected.
    pub connected: bool,
    /// Everything was compared once since the last takeover: from then on it is known what is
    /// missing there.
    pub complete: bool,
    /// The oldest change that the receiver lacks was made so many seconds ago; 0: it has all.
    pub lag_s: u64,
    /// It lacks so many files, as far as it is known.
    pub files: u64,
    /// These have so many bytes.
    pub bytes: u64,
}

/// The ways out of a node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinksReport {
    /// Best first.
    pub ways: Vec<UplinkReport>,
    /// Somebody has said which one is used: `latido uplink use`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// That one; it is used whenever it works.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wanted: Option<String>,
    /// The one that is used has been used for so many seconds.
    pub used_s: u64,
    /// Why that is not the best one, and when it will be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_best: Option<String>,
    /// Why this node has no way out, if it has none.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub none: Option<String>,
    /// While a way is down: a name server that answers by the one that is used. The machine's own
    /// may be the router that has died.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_server: Option<Ipv4Addr>,
    /// What needs somebody, each with what to do.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub troubles: Vec<String>,
}

/// How a way out is.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UplinkState {
    /// The Internet answers.
    Up,
    /// It does not.
    Down,
    /// That is not known yet.
    Unknown,
}

/// One way out.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkReport {
    /// Its name.
    pub name: String,
    /// Its interface.
    pub interface: String,
    /// Its router.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateway: Option<String>,
    /// up, down or unknown.
    pub state: StateWord<UplinkState>,
    /// This machine's packets leave by it.
    pub used: bool,
    /// What speaks against it, or what was answered last.
    pub why: String,
    /// Seconds since it is so.
    pub since_s: u64,
}

/// What needs somebody.
pub(super) fn problems(report: &super::report::Report) -> Vec<String> {
    let syncs = report.syncs.iter().flat_map(|sync| &sync.troubles);
    let ways = report.uplinks.iter().flat_map(|uplinks| &uplinks.troubles);
    let watches = report.watches.iter().flat_map(WatchesReport::problems);
    syncs.chain(ways).cloned().chain(watches).collect()
}
