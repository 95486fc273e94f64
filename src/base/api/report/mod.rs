//! The output of `latido status --json`: the full status, with names instead of numeric ids.
//!
//! Within a `schema` version, documented fields stay. Readers ignore unknown fields.
mod group_parts;
mod node_parts;

pub use super::quorum::Quorum;
use super::states::{Mismatch, ResourceState, StateWord};
use super::witness_board::BoardReport;
use super::{ConditionReport, LinesReport, SyncReport, UplinksReport};
use crate::{Level, SilenceCause};
pub use group_parts::{
    CopyReport, HealthReport, HeldBack, LifeSign, NodeRank, NodeTrial, PortsReport, RivalReport,
    TrialDoubt, VolumeReport, VolumeState,
};
use latido_core::io::{LinkState, NodeState, Phase};
use latido_messages::MessageTable;
pub use node_parts::{
    DeviceReport, DifferenceReport, FenceReport, LastReport, PeerPath, ProblemRow, ProblemState,
    ReferenceReport, WatchdogReport,
};
use serde::{Deserialize, Serialize};

/// The version of this format.
pub const SCHEMA: u32 = 1;

/// A node's full status report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Always true. A failure is sent as a [`ControlReply`](crate::ControlReply) instead.
    pub ok: bool,
    /// The version of the report format: [`SCHEMA`].
    pub schema: u32,
    /// This node's name.
    pub node: String,
    /// The program's version.
    pub version: String,
    /// The engine's process id.
    pub pid: u32,
    /// The supervisor's process id, if there is a supervisor.
    pub supervisor: Option<u32>,
    /// Whether the engine had a supervisor that has since exited.
    pub supervisor_gone: bool,
    /// When another machine last sent a frame under this node's name, if within the last hour.
    pub namesake: Option<String>,
    /// The error that prevents writing a log file, if any.
    #[serde(rename = "log_trouble")]
    pub log_problem: Option<String>,
    /// Problems that need attention, most urgent first, each with its fix.
    pub problems: Vec<String>,
    /// The same with their codes, and the problems that are unknown. `None` until
    /// [`complete`](crate::problems::complete) has filled it in.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub problem_rows: Option<Vec<ProblemRow>>,
    /// Whether this node may claim groups: `initial dead` has elapsed, or all nodes have been seen.
    pub ready: bool,
    /// This node is cut off: it hears no other node, and the fault is on its own side.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub cut_off: bool,
    /// Whether this node is releasing its groups and shutting down.
    pub shutting_down: bool,
    /// Seconds since the engine's start.
    pub uptime_s: u64,
    /// The active configuration.
    pub config: ConfigReport,
    /// The quorum rule and its current safety.
    pub quorum: Quorum,
    /// Whether frames are authenticated. If not, anybody can forge them.
    pub authenticated: bool,
    /// The id of the key that encrypts our frames.
    pub key: u8,
    /// The result of the latest key trial.
    pub trial: Option<TrialReport>,
    /// A problem text, if a sender recently used our key for another cluster while a peer was
    /// missing.
    pub stranger: Option<String>,
    /// Whether `stranger` also uses our cluster's name.
    pub copied: bool,
    /// Every node of the cluster.
    pub nodes: Vec<NodeReport>,
    /// The witnesses, which vote but own no groups.
    pub witnesses: Vec<NodeReport>,
    /// This node's links.
    pub links: Vec<LinkReport>,
    /// The reference hosts by which this node tests its connectivity.
    pub references: Vec<ReferenceReport>,
    /// The state of each group.
    pub groups: Vec<GroupReport>,
    /// The counters since the engine started.
    pub counters: CounterReport,
    /// The state of the lease gate.
    pub gate: GateReport,
    /// The state of the watchdog.
    pub watchdog: WatchdogReport,
    /// The hardware problems that make this machine unfit to serve.
    pub unfit: Vec<String>,
    /// This node's conditions, and the groups that need them.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub conditions: Vec<ConditionReport>,
    /// Set in maintenance mode, during which failures are not acted on.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub maintenance: Option<MaintenanceReport>,
    /// The file replication status of each group.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub syncs: Vec<SyncReport>,
    /// The status of this node's uplinks.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub uplinks: Option<UplinksReport>,
    /// The services that are watched.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub watches: Option<super::watched::WatchesReport>,
    /// Load balancing, if it is configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance: Option<super::balance::BalanceSummary>,
    /// Address conflicts: other machines that use an address of a group running on this node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rivals: Vec<RivalReport>,
    /// Problems that leave clients without service although groups are running, each with its fix.
    pub blocking: Vec<String>,
    /// How the engine is scheduled.
    pub realtime: Realtime,
    /// The last events, oldest first.
    pub events: Vec<EventReport>,
    /// The message id and arguments of each text in this report, for translation.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

/// The state of maintenance mode.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct MaintenanceReport {
    /// Seconds until it ends automatically; `None` if it has no time limit.
    pub left_s: Option<u64>,
}

/// Identifies the active configuration.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct ConfigReport {
    /// The path of the configuration file or directory.
    pub source: String,
    /// The configuration's digest, in hexadecimal.
    pub digest: String,
    /// Whether the configuration is in Heartbeat's format.
    pub heartbeat: bool,
    /// Whether it has watches, also while their companion reports nothing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub watches: bool,
}

/// The state of one node.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct NodeReport {
    /// The resource's name.
    pub name: String,
    /// The node's state: unknown, seen, alive, late, dead or left.
    pub state: StateWord<NodeState>,
    /// Whether this is the reporting node.
    pub me: bool,
    /// Whether it is in standby.
    pub standby: bool,
    /// Whether the node is in maintenance mode.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub maintenance: bool,
    /// Milliseconds since the node's last fresh frame. `None` for the reporting node, or if no
    /// frame was received.
    pub silence_ms: Option<u64>,
    /// Whether the node's configuration differs from the local configuration.
    pub config_differs: bool,
    /// The known configuration differences.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub differences: Vec<DifferenceReport>,
    /// Whether the node has a different list of voters.
    pub other_voters: bool,
    /// Groups that the node runs and that exist only in its own configuration.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub runs_besides: Vec<String>,
    /// The number of references that the node reaches, as last reported.
    pub references: u8,
    /// The id of the key that encrypted its last frame.
    pub key: Option<u8>,
    /// The links from the reporting node to this node.
    pub links: Vec<PeerLinkReport>,
    /// The diagnosis of its silence, while it is dead.
    pub why: Option<WhyReport>,
    /// Why frames that probably come from it are rejected: key, cluster, nodes or name. See
    /// [`Mismatch`].
    #[serde(skip_serializing_if = "Option::is_none")]
    pub refused: Option<StateWord<Mismatch>>,
    /// Its fence devices and fencing history.
    pub fence: FenceReport,
    /// The board, if this is a witness on a microcontroller.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub board: Option<BoardReport>,
    /// The node's IP address, if its heartbeats arrive over UDP: on the first link that works.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub address: Option<String>,
    /// The node's IP address on each link that has one.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub paths: Vec<PeerPath>,
    /// The problems that a peer reports of itself, if the web companions are in contact.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub problem_rows: Vec<ProblemRow>,
}

impl NodeReport {
    /// Whether heartbeats are exchanged with the node in both directions.
    pub fn is_heard(&self) -> bool {
        matches!(self.state.known(), Some(NodeState::Alive | NodeState::Late))
    }

    /// Whether the node exchanges heartbeats in both directions, or was shut down deliberately.
    pub fn is_accounted_for(&self) -> bool {
        self.is_heard() || self.state == NodeState::Left
    }
}

/// The result of a key trial.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TrialReport {
    /// The key's id.
    pub key: u8,
    /// The nodes and witnesses that decrypted a trial frame.
    pub opened: Vec<String>,
    /// Whether the trial has finished.
    pub over: bool,
}

/// One link to one peer.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerLinkReport {
    /// The resource's name.
    pub name: String,
    /// The link's state: down, one-way or up.
    pub state: StateWord<LinkState>,
    /// The link's state has not settled: the nodes have just met, or one direction came up first.
    pub fresh: bool,
    /// The latest round-trip time, in microseconds.
    pub rtt_us: Option<u64>,
    /// The smoothed round trip, in microseconds.
    pub rtt_mean_us: Option<u64>,
    /// The longest round trip of the last 30 to 60 seconds, in microseconds.
    pub rtt_max_us: Option<u64>,
    /// The jitter as defined in RFC 3550, in microseconds.
    pub jitter_us: Option<u64>,
    /// The frame loss of the last 30 to 60 seconds, in parts per million.
    pub loss_ppm: Option<u32>,
    /// Frames that the peer has sent since this engine's start, by its own count.
    pub sent: u64,
    /// How many of the `sent` frames were lost on this link.
    pub lost: u64,
    /// Milliseconds since the last frame on this link.
    pub last_ms: Option<u64>,
}

/// The diagnosis of why a node is silent.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct WhyReport {
    /// The cause: us, key, hung, carrier, lines, noise or silent. See docs/explain.md.
    pub cause: StateWord<SilenceCause>,
    /// The cause as a sentence.
    pub text: String,
}

/// One of this node's links.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkReport {
    /// The resource's name.
    pub name: String,
    /// Whether the link can carry frames.
    pub up: bool,
    /// Why the link is down.
    pub error: Option<String>,
    /// Whether the link is a direct cable between the machines.
    pub direct: bool,
    /// The peer's modem lines, if this is a serial link that has any.
    pub modem: Option<LinesReport>,
}

/// The state of one group.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct GroupReport {
    /// The resource's name.
    pub name: String,
    /// The node that owns the group.
    pub owner: Option<String>,
    /// Its phase on the owner: stopped, starting, running, stopping, blocked or unknown.
    pub state: StateWord<Phase>,
    /// Whether the group's clients are served.
    #[serde(skip_serializing_if = "HealthReport::is_unsaid")]
    pub health: HealthReport,
    /// The current or most recent term of ownership.
    pub term: TermReport,
    /// Its phase on this node.
    pub local: StateWord<Phase>,
    /// The remaining time of this node's lease.
    pub lease_left_ms: Option<u64>,
    /// The maximum time from a power cut of the owner until the group starts on another node.
    pub takeover_ms: Option<u64>,
    /// The remaining time after start-up during which this node withholds its vote.
    pub blind_left_ms: Option<u64>,
    /// Whether this node failed to start the group.
    pub failed_here: bool,
    /// Why this node does not take the group over from a silent node.
    pub held_back: Option<HeldBack>,
    /// Whether the group was moved manually, and so does not fail back automatically.
    pub pinned: bool,
    /// Whether the group was stopped manually. It stays stopped on all nodes until it is started
    /// manually.
    pub stopped_by_hand: bool,
    /// Nodes that released the group after failing to stop it, so that it may still be running
    /// there.
    pub may_still_run_on: Vec<String>,
    /// Whether this node could serve the group's clients.
    pub able: bool,
    /// Why not, if it lacks a network.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub unable: Option<String>,
    /// Whether one of the group's resources fails repeatedly on this node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub failing: bool,
    /// Whether a condition that the group needs is bad on this node.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub unsuited: bool,
    /// Nodes that could own the group now.
    pub candidates: Vec<String>,
    /// Nodes that may own the group, in order of preference.
    pub prefer: Vec<String>,
    /// The group's resources.
    pub resources: Vec<ResourceReport>,
    /// Reasons why the group would fail to start on this node. Applies only while it is not running
    /// here.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub obstacles: Vec<String>,
    /// With `[[sync]]`: each node's copy of the group's files.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub copies: Vec<CopyReport>,
    /// The availability target as a fraction, such as 0.999.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub objective: Option<f64>,
    /// The node that may be running some of its resources under another group name, which blocks
    /// its start.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub waits_for: Option<String>,
    /// For each node in `prefer`: whether it has been tried.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub trials: Vec<NodeTrial>,
    /// The `MASTER` programs and promotable agents, which a drill runs only with consent.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub promotions: Vec<String>,
    /// The ports that must answer after a move.
    #[serde(skip_serializing_if = "PortsReport::is_empty")]
    pub ports: PortsReport,
    /// This node has lost the owner on the group's LAN, so its checks from outside prove nothing.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub apart: bool,
}

/// Identifies one period of ownership.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct TermReport {
    /// The term number, or 0 if the group has never been owned.
    pub count: u32,
    /// The node that claimed the group in this term.
    pub node: String,
}

/// The state of one resource.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct ResourceReport {
    /// The resource's name.
    pub name: String,
    /// The kind of resource: address, service, script, program, ocf, mount, drbd, route, source or
    /// ipvs.
    pub kind: String,
    /// The resource's state on this node: running, stopped, failed, left-alone, unknown, stray or
    /// unpromoted.
    #[serde(skip_serializing_if = "StateWord::is_unsaid")]
    pub state: StateWord<ResourceState>,
    /// The reason for an abnormal state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// Seconds in this state.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub since_s: Option<u64>,
    /// Changes on each start on this node.
    #[serde(skip_serializing_if = "no_run")]
    pub run: u64,
    /// The number of recent restarts on this node.
    #[serde(skip_serializing_if = "is_zero")]
    pub restarts: u32,
    /// How its failure is detected.
    #[serde(skip_serializing_if = "String::is_empty")]
    pub watched_by: String,
    /// The reason for the resource's last failure on this node.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_failure: Option<String>,
    /// The time of the last failure.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub last_failure_time: Option<String>,
    /// The latest results of its checks.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub checks: Vec<CheckReport>,
}

/// The latest result of a check.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CheckReport {
    /// The check's description and result.
    pub text: String,
    /// Whether it passed.
    pub ok: bool,
    /// What is checked, such as `smtp 192.168.0.20:25`.
    #[serde(rename = "question", skip_serializing_if = "String::is_empty")]
    pub kind: String,
    /// The latest response times in microseconds, oldest first; `None` for a failed check.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub times_us: Vec<Option<u32>>,
    /// When the server's certificate expires, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub certificate_expires: Option<i64>,
}

fn no_run(run: &u64) -> bool {
    *run == 0
}

fn is_zero(number: &u32) -> bool {
    *number == 0
}

/// The counters since the engine started. See the core's `Counters`.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
#[allow(missing_docs)]
pub struct CounterReport {
    pub sent: u64,
    pub fresh: u64,
    pub doubled: u64,
    pub stale: u64,
    pub malformed: u64,
    pub foreign: u64,
    pub unsealed: u64,
    pub unreadable: u64,
    pub own: u64,
    pub replaced: u64,
    pub outdated_reports: u64,
}

/// How the engine is scheduled.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Realtime {
    /// The SCHED_RR priority, or `None` for normal scheduling.
    pub priority: Option<u8>,
    /// Whether the engine's memory is locked, so that it cannot be swapped out.
    pub locked: bool,
    /// Warnings about real-time settings that the system did not permit.
    pub warnings: Vec<String>,
}

/// The lease gate, which silences an address when the engine stops renewing its deadline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct GateReport {
    /// Whether it is installed.
    pub active: bool,
    /// Why it is missing, entirely or on some interfaces. Empty if it works or is not needed.
    pub why: String,
}

/// One event.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct EventReport {
    /// The local time, or the uptime if the clock was not set.
    pub time: String,
    /// Seconds since boot.
    pub boottime_s: f64,
    /// The severity: error, warning, notice, info or debug.
    pub level: StateWord<Level>,
    /// What happened.
    pub text: String,
    /// For an event about a silent node: the cause, as in [`WhyReport`].
    pub cause: Option<StateWord<SilenceCause>>,
}

#[cfg(test)]
mod tests {
    use super::*;

    /// Sample output of `latido status --json` in the released format.
    const FULL: &str = include_str!("report.json");

    #[test]
    fn the_json_is_what_was_released() {
        let report: Report = serde_json::from_str(FULL).expect("it is read");
        let written = serde_json::to_string_pretty(&report).expect("it is written");
        assert_eq!(written, FULL.trim_end(), "programs of others read this: only add to it");
    }
}
