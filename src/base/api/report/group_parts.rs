//! The parts of a report that are about a group.
use crate::states::StateWord;
use latido_core::generation::Relation;
use latido_core::health::HealthState;
use latido_core::replica::Integrity;
use serde::{Deserialize, Serialize};

/// Why a group is not taken over from a silent node. Only the text is serialized.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(from = "String", into = "String")]
pub struct HeldBack {
    /// The evidence that the node may be alive; `None` if this release does not know the message.
    pub sign: Option<LifeSign>,
    /// The reason, as a sentence.
    pub text: String,
}

/// The reason why this node does not assume that a silent peer is dead.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LifeSign {
    /// The peer's machine still responds on its addresses.
    Answers,
    /// The peer's heartbeat wire is still toggling.
    Beats,
    /// This node reaches fewer references than the peer did, so its own network is at fault.
    OwnNetwork,
}

/// Whether a group's clients are served. Connected nodes report the same health.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct HealthReport {
    /// The group's health: serving, starting, failing, down, stopped or unknown.
    pub state: StateWord<HealthState>,
    /// Why the group is not serving, as a keyword. See docs/health.md.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub reason: String,
    /// The reason as a phrase, without the group's name: `nginx fails its check on pi`.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub why: String,
    /// Seconds since the outage began, or since the group started serving.
    pub since_s: u64,
    /// The outage is planned: a switchover, a stop or a manual restart.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub planned: bool,
    /// The standbys that get the group only in a takeover.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub not_ready: Vec<String>,
    /// The nodes whose checks from outside have never passed.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub unconfirmed_by: Vec<String>,
    /// The standbys that can repeat its checks from outside.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub checked_by: Vec<String>,
    /// The standbys whose checks from outside pass for the present owner.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub confirmed_by: Vec<String>,
    /// The nodes in its `prefer`, each with its handicaps: docs/placement.md.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub ranking: Vec<NodeRank>,
    /// The node to which an order is moving it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub ordered: Option<String>,
    /// The node to which a drill is moving it, or on which it keeps it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drill: Option<String>,
    /// Warnings that do not count as problems, because clients may still be served.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
    /// Its volumes, as this node sees them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub volumes: Vec<VolumeReport>,
}

/// One node of a group's `prefer`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeRank {
    /// The node's name.
    pub node: String,
    /// The reasons against running the group there, the heaviest first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub handicaps: Vec<String>,
    /// The one reason why the group is not there, while another node has it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why_not: Option<String>,
    /// Why an order to send the group there would be refused.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objection: Option<String>,
    /// Its version, if that differs from the reporting node's.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub other_version: Option<String>,
}

/// What a node of a group's `prefer` has shown.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeTrial {
    /// The node's name.
    pub node: String,
    /// It has served the group since its last boot, with the configuration, files, packages and
    /// images that it has now. False if it is not heard.
    pub tried: bool,
    /// What else is known against a takeover.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub doubt: Option<TrialDoubt>,
    /// When it last began to serve the group, in seconds since 1970 by its own clock.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub served_at: Option<u64>,
    /// Why the last drill failed there, unless it has served the group since.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drill_failure: Option<String>,
    /// The node that ran that drill, and notifies of it.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub drilled_by: Option<String>,
}

/// Why a node that has served a group is not said to take it over.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum TrialDoubt {
    /// No check and no port could judge it.
    OnlyStarted,
    /// It has booted since.
    BeforeBoot,
    /// Its machine lacks something that the group uses on the owner's.
    Differs,
    /// One of a later release.
    #[serde(other)]
    Other,
}

/// The TCP ports on a group's floating addresses that every owner must answer on.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct PortsReport {
    /// Each as `address:port`.
    pub learnt: Vec<String>,
    /// The group has moved, and they have not all answered yet.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub awaited: bool,
}

/// An address conflict: another machine uses an address of a group that runs on this node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct RivalReport {
    /// The group that the address belongs to.
    pub group: String,
    /// The address that the other machine claims.
    pub address: String,
    /// The MAC address that it claims for the address.
    pub mac: String,
    /// The interface on which the claim was received.
    pub interface: String,
    /// Milliseconds since its last claim.
    pub last_ms: u64,
    /// Whether the address belongs to this machine's default gateway.
    pub gateway: bool,
}

/// The last known state of one node's copy of a group's files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CopyReport {
    /// The node that has the copy.
    pub node: String,
    /// The copy's integrity: complete, altered, damaged, partial, foreign or empty.
    pub state: StateWord<Integrity>,
    /// equal, older, newer, diverged or unrelated, compared with the reporting node's copy.
    pub relation: StateWord<Relation>,
    /// Whether the group is barred from starting on this copy.
    pub barred: bool,
    /// The node whose better copy is the reason for `barred`.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub better: Option<String>,
    /// Whether its node has evidence that no other node has written alone.
    pub sure: bool,
    /// Whether another node has, or once had, a complete copy.
    pub replicated: bool,
    /// Its node gave up the group without transferring all its files.
    pub yields: bool,
    /// Whether the node has unreviewed conflict copies.
    pub conflicts: bool,
    /// Whether the node is copying files in preparation for a switchover.
    pub copying: bool,
    /// The number of switchovers that the node has cancelled, modulo 256.
    pub refusals: u8,
    /// How many times an administrator has chosen this copy or one of its ancestors, or it was
    /// defended against one that went back in time.
    pub decisions: u16,
}

/// A volume, as one node sees it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
#[non_exhaustive]
pub struct VolumeReport {
    /// The volume's name.
    pub name: String,
    /// The state of its copies.
    pub state: VolumeState,
    /// The size of its file system; only where it is mounted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub size_bytes: Option<u64>,
    /// The free space in it; only where it is mounted.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub free_bytes: Option<u64>,
    /// What a running resync still has to compare.
    pub behind_bytes: u64,
    /// Its replication passes only in IPsec's ESP.
    pub encrypted: bool,
    /// What needs attention, each with its fix. The reason for a missing copy comes first.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<String>,
}

/// The state of a volume's two copies.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum VolumeState {
    /// Both have every write.
    InSync,
    /// One is being brought up to date.
    Syncing,
    /// The peer is not connected, or a disk has failed.
    OneCopy,
    /// They are connected, but neither is known to be current.
    NoCurrentCopy,
    /// Both have writes that the other lacks.
    SplitBrain,
    /// It is not created or not attached on this node.
    Down,
    /// There is no current information.
    #[default]
    #[serde(other)]
    Unknown,
}
