//! The parts of a report that are about a node, its devices and its problems.
use crate::states::{PowerState, SelfTest, StateWord, WatchdogKind};
use latido_config::Cost;
use latido_core::io::{LinkState, Proof};
use serde::{Deserialize, Serialize};

/// The fencing state of one node.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct FenceReport {
    /// The node's fence devices, in the order in which they are tried.
    pub devices: Vec<DeviceReport>,
    /// Whether the node is being fenced.
    pub under_way: bool,
    /// Proof that the node runs nothing: `fence`, `goodbye` or `word` (from an administrator).
    pub proof: Option<StateWord<Proof>>,
    /// The node has been seen since this machine booted, so it may be fenced automatically.
    pub seen: bool,
    /// Number of fence operations finished since the engine started.
    pub count: u32,
    /// The latest fence operation.
    pub last: Option<LastReport>,
}

/// The state of one fence device.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DeviceReport {
    /// Display name.
    pub name: String,
    /// Its latest self-test: pending, passed or failed.
    pub test: StateWord<SelfTest>,
    /// Why the self-test failed.
    pub error: Option<String>,
    /// Time since the latest self-test.
    pub tested_ago_ms: Option<u64>,
    /// The node's power state, if the device reports it: on or off.
    pub power: Option<StateWord<PowerState>>,
}

/// The result of a fence operation.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct LastReport {
    /// Milliseconds since the fencing attempt ended.
    pub ago_ms: u64,
    /// The node was confirmed to be off.
    pub confirmed: bool,
    /// The device that confirmed the power-off, or the error of the last device tried.
    pub text: String,
    /// Why the node could not be powered on again.
    pub stays_off: Option<String>,
}

/// A setting that differs in another node's configuration.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct DifferenceReport {
    /// The setting, such as `dead (deadtime)` or `resources of group web`.
    pub what: String,
    /// Its value on the reporting node; `None` if it is missing there.
    pub here: Option<String>,
    /// Its value on the other node.
    pub there: Option<String>,
    /// What the difference affects: nodes, rule, times, references, group or nothing.
    pub effect: StateWord<Cost>,
}

/// A peer's IP address on one link.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerPath {
    /// The link's name.
    pub link: String,
    /// The link's interface on the reporting node.
    pub interface: String,
    /// `192.168.0.11`, or `fe80::1%2` for a scoped address.
    pub address: String,
    /// The state of the heartbeats on the link: down, one-way or up.
    pub state: StateWord<LinkState>,
    /// Whether the link is a direct cable.
    pub direct: bool,
}

/// The state of one reference host or group of hosts.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ReferenceReport {
    /// The reference's host or hosts, such as `192.168.0.2 or 192.168.0.3`.
    pub name: String,
    /// Whether it answers; `None` if that is not known yet.
    pub reached: Option<bool>,
    /// Milliseconds since `reached` last changed.
    pub since_ms: Option<u64>,
    /// The round-trip time of the last reply, in microseconds.
    pub rtt_us: Option<u64>,
    /// Why it is unreachable, if known.
    pub why: Option<String>,
    /// Whether it is one of the two nodes, and so proves nothing when the peer is silent.
    pub node: bool,
}

/// The watchdog, which resets this machine when the engine stops feeding it.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct WatchdogReport {
    /// The kind in use: none, device, software, manager or reboot (ordered by trust).
    pub kind: StateWord<WatchdogKind>,
    /// The watchdog device.
    pub device: Option<String>,
    /// The identity that the device reports.
    pub identity: Option<String>,
    /// Longest time this machine can keep running after the last feed. Leases rely on this bound.
    pub bound_ms: Option<u64>,
    /// The timeout that the device reports.
    pub timeout_ms: Option<u64>,
    /// The time measured by the last `latido watchdog test`.
    pub measured_ms: Option<u64>,
    /// How long before the reset the kernel is warned.
    pub pretimeout_ms: Option<u64>,
    /// Whether the watchdog can be disarmed.
    pub stoppable: bool,
    /// The device reports that it caused the last reboot.
    pub bitten: bool,
    /// Feeding is suspended for a test.
    pub held_back: bool,
    /// Why the last feed failed.
    pub error: Option<String>,
    /// Why a better kind is not in use, and any deviations from the configuration.
    pub remarks: Vec<String>,
    /// The service manager kills and restarts an engine that is unresponsive for this long
    /// (`WatchdogSec=`). This does not reset the machine, so nothing relies on it.
    pub restarts_after_ms: Option<u64>,
}

/// Whether a problem is there. One that is known not to be has no row.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum ProblemState {
    /// It is there.
    #[default]
    Bad,
    /// It has not been measured, or cannot be now. That is neither an alarm nor an all-clear.
    #[serde(other)]
    Unknown,
}

/// A problem in `latido status --json`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ProblemRow {
    /// The code of its kind: docs/troubleshooting.md.
    pub code: String,
    /// What it is about, such as a group or a node. Empty for the reporting node itself.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub subject: String,
    /// Whether it is there.
    pub state: ProblemState,
    /// How much it matters: critical, warning or notice.
    pub severity: String,
    /// The problem and its fix.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub text: String,
}
