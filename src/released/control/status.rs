//! The released shape of the status report. The program's own has more fields.
use super::recast;
use latido_api::balance::BalanceSummary;
use latido_api::guards::{HeldBack, ReferenceReport};
use latido_api::health::HealthReport;
use latido_api::report::{
    ConfigReport, CounterReport, EventReport, GateReport, LinkReport, MaintenanceReport,
    PeerLinkReport, Quorum, Realtime, ResourceReport, TermReport, TrialReport, WatchdogReport,
    WhyReport,
};
use latido_api::states::{Mismatch, StateWord};
use latido_api::watched::WatchesReport;
use latido_api::witness_board::BoardReport;
use latido_api::{
    ConditionReport, CopyReport, DifferenceReport, FenceReport, RivalReport, SyncReport,
    UplinksReport,
};
use latido_core::io::{NodeState, Phase};
use latido_messages::MessageTable;
use serde::{Deserialize, Serialize};

/// A node's full status report.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Always true. A failure is sent as a [`ControlReply`](latido_api::ControlReply) instead.
    pub ok: bool,
    /// The version of the report format: [`SCHEMA`](latido_api::report::SCHEMA).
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
    pub log_trouble: Option<String>,
    /// Problems that need attention, most urgent first, each with its fix.
    pub problems: Vec<String>,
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
    pub watches: Option<WatchesReport>,
    /// Load balancing, if it is configured.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub balance: Option<BalanceSummary>,
    /// Address conflicts: other machines that use an address of a group running on this node.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub rivals: Vec<RivalReport>,
    /// Problems that leave clients without service although groups are running, each with its fix.
    pub blocking: Vec<String>,
    /// Local faults, such as an unwritable state directory or an unusable pin, each with its fix.
    pub defects: Vec<String>,
    /// How the engine is scheduled.
    pub realtime: Realtime,
    /// The last events, oldest first.
    pub events: Vec<EventReport>,
    /// The message id and arguments of each text in this report, for translation.
    #[serde(skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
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
}

impl Report {
    pub(crate) fn of(inner: &latido_api::report::Report) -> Report {
        recast(inner)
    }

    pub(crate) fn inner(&self) -> latido_api::report::Report {
        recast(self)
    }

    forward! {
        /// Whether this condition is bad only because the copies have not been compared yet.
        fn awaits_comparison(&self, condition: &str) -> bool;
    }
}

impl NodeReport {
    fn inner(&self) -> latido_api::report::NodeReport {
        recast(self)
    }

    forward! {
        /// Whether heartbeats are exchanged with the node in both directions.
        fn is_heard(&self) -> bool;
        /// Whether the node exchanges heartbeats in both directions, or was shut down deliberately.
        fn is_accounted_for(&self) -> bool;
    }
}

impl GroupReport {
    /// The copy of the group's files on `node`.
    pub fn copy_on(&self, node: &str) -> Option<&CopyReport> {
        self.copies.iter().find(|copy| copy.node == node)
    }
}

/// The problems that need attention, most urgent first, each with its fix.
pub fn problems(report: &Report) -> Vec<String> {
    latido_api::problems(&report.inner())
}

/// A group's problem, if any, and its fix.
pub fn group_problem(group: &GroupReport, report: &Report) -> Option<String> {
    latido_api::group_problem(&recast(group), &report.inner())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_released_report_survives_both_conversions() {
        let path = latido_testing::repository("src/api/report.json");
        let text = std::fs::read_to_string(path).expect("the sample");
        let report: Report = serde_json::from_str(&text).expect("it is read");
        let again = serde_json::to_string_pretty(&Report::of(&report.inner()));
        assert_eq!(again.expect("it is written"), text.trim_end());
    }
}
