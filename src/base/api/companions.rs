//! The settings of the companions `sync` and `uplink`, and the status that they and `monitor`
//! report.
use super::states::{StateWord, words};
use latido_config::{FileSync, Uplink};
use serde::{Deserialize, Serialize};
use std::net::Ipv4Addr;
use std::path::PathBuf;

/// The settings of the companion `sync`. They contain secrets, so they are only sent over the
/// control socket.
#[derive(Clone, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncSettings {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The cluster's name.
    pub cluster: String,
    /// This node's name.
    pub node: String,
    /// The names of all nodes.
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

impl std::fmt::Debug for SyncSettings {
    /// Omits the secrets.
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        write!(f, "SyncSettings({}, {}, {:?})", self.cluster, self.node, self.syncs)
    }
}

/// The settings of the companion `uplink`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkSettings {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// This node's name.
    pub node: String,
    /// The uplinks, most preferred first.
    pub uplinks: Vec<Uplink>,
    /// The uplink chosen with `latido uplink use`.
    pub by_hand: Option<String>,
}

/// A node's role in the replication of a group's files.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SyncRole {
    /// The node owns the group and sends its files.
    Sends,
    /// The node receives the files from the owner.
    Receives,
    /// The group has no owner, or the owner is unreachable.
    Waits,
}

words!(SyncRole {
    Sends => "sends",
    Receives => "receives",
    Waits => "waits",
});

/// The replication status of a group's files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncReport {
    /// The group's name.
    pub group: String,
    /// This node's role: sends, receives or waits.
    pub role: StateWord<SyncRole>,
    /// The nodes that receive from this one, or the node that sends to it.
    pub peers: Vec<SyncPeerReport>,
    /// The number of conflict copies on this node.
    pub kept: u64,
    /// Problems that need attention, each with its fix.
    #[serde(rename = "troubles", skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// Set if this node's files are outdated, with the reason. That lowers its rank for the group.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub behind: Option<String>,
    /// The files are `behind` only because they have not been compared yet, as after each restart.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unverified: bool,
}

/// The replication status between this node and one peer.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct SyncPeerReport {
    /// The peer's name.
    pub node: String,
    /// Whether the peer is connected.
    pub connected: bool,
    /// Whether a full comparison has finished since the last takeover, so that the backlog is
    /// known.
    pub complete: bool,
    /// The age in seconds of the oldest change that the receiver lacks; 0 if it is up to date.
    pub lag_s: u64,
    /// The number of files that the receiver is known to lack.
    pub files: u64,
    /// Their total size.
    pub bytes: u64,
}

/// The status of this node's uplinks.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinksReport {
    /// The uplinks, most preferred first.
    pub ways: Vec<UplinkReport>,
    /// Whether an uplink was chosen with `latido uplink use`.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub by_hand: bool,
    /// The chosen uplink, which is used whenever it works.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub wanted: Option<String>,
    /// Seconds since the active uplink was selected.
    pub used_s: u64,
    /// Why the preferred uplink is not active, and when it will be.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub not_best: Option<String>,
    /// Why no uplink works, if none does.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub none: Option<String>,
    /// While an uplink is down: a name server reachable through the active one. The machine's usual
    /// name server may be the failed router.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub name_server: Option<Ipv4Addr>,
    /// Problems that need attention, each with its fix.
    #[serde(rename = "troubles", skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
    /// Notes on anything else that affects routing, such as a VPN, another default route or IPv6.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub notes: Vec<String>,
}

/// The state of an uplink.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UplinkState {
    /// The Internet is reachable through the uplink.
    Up,
    /// The Internet does not answer.
    Down,
    /// There is no result yet.
    Unknown,
}

words!(UplinkState {
    Up => "up",
    Down => "down",
    Unknown => "unknown",
});

/// The status of one uplink.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct UplinkReport {
    /// The uplink's name.
    pub name: String,
    /// The uplink's network interface.
    pub interface: String,
    /// The uplink's gateway.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub gateway: Option<String>,
    /// The uplink's state: up, down or unknown.
    pub state: StateWord<UplinkState>,
    /// Whether it is the active uplink.
    pub used: bool,
    /// The reason for its failure, or the last probe's result.
    pub why: String,
    /// Seconds in this state.
    pub since_s: u64,
}
