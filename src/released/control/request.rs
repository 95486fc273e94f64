//! The released shape of a request. The program's own has more commands and fields.
use latido_api::checks::CheckFinding;
use latido_api::history::ReleasedRecord as Record;
use latido_api::watched::WatchesReport;
use latido_api::{SyncReport, UplinksReport};
use latido_messages::MessageTable;
use serde::{Deserialize, Serialize};

/// A request: `{"command":"standby","groups":["ftp"]}`.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct ControlRequest {
    /// The command to run.
    pub command: Order,
    /// The groups to act on. An empty list means all groups.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub groups: Vec<String>,
    /// For `fence` and `confirm-dead`: the target node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub node: Option<String>,
    /// For `fence` and `confirm-dead`: carry it out, instead of describing what would happen. For
    /// `reload`: the caller has verified that the peers accept a key change. With `force`, it is a
    /// rollback, for which no guard is consulted.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub sure: bool,
    /// For `try-key`: the number of the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<u8>,
    /// The condition for `condition`, the resource for `restart-resource` and `clear-resource`, or
    /// the uplink for `use-uplink`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// For `condition`: good, bad or unknown; for `maintenance`: on or off; for `reload`: force.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub state: Option<String>,
    /// For `condition`: the reason for the state.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// For `condition` and `maintenance`: the duration in milliseconds. For an order about groups:
    /// its time limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub for_ms: Option<u64>,
    /// For `maintenance`: apply the command to all nodes.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub everywhere: bool,
    /// For `checked`: the result of a check.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub finding: Option<CheckFinding>,
    /// For `events`: return only events after this sequence number.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub since: Option<u64>,
    /// For `events`: also stream new events. For an order about groups: reply only when it has
    /// succeeded or failed.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub follow: bool,
    /// The status page user who sends the command.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub by: Option<String>,
    /// For `note`: the event.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub event: Option<Record>,
    /// For `told`: the state of a group's files on this node.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub sync: Option<SyncReport>,
    /// For `told`: the state of the uplinks.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub uplinks: Option<UplinksReport>,
    /// For `told`: the state of the watched services.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub watches: Option<WatchesReport>,
    /// The message id and arguments of each text in this reply, for translation.
    #[serde(default, skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

impl ControlRequest {
    /// A request without arguments, for all groups.
    pub fn of(command: Order) -> ControlRequest {
        ControlRequest {
            command,
            groups: Vec::new(),
            node: None,
            sure: false,
            key: None,
            name: None,
            state: None,
            why: None,
            for_ms: None,
            everywhere: false,
            finding: None,
            since: None,
            follow: false,
            by: None,
            event: None,
            sync: None,
            uplinks: None,
            watches: None,
            messages: MessageTable::default(),
        }
    }

    /// Shortens a companion's report until the request fits into one line of the protocol.
    #[must_use]
    pub fn fitted(self) -> ControlRequest {
        let latido_api::ControlRequest { sync, uplinks, messages, .. } = self.inner().fitted();
        ControlRequest { sync, uplinks, messages, ..self }
    }

    pub(super) fn inner(&self) -> latido_api::ControlRequest {
        let ControlRequest {
            command,
            groups,
            node,
            sure,
            key,
            name,
            state,
            why,
            for_ms,
            everywhere,
            finding,
            since,
            follow,
            by,
            event,
            sync,
            uplinks,
            watches,
            messages,
        } = self.clone();
        let new = latido_api::ControlRequest::of(command.into());
        latido_api::ControlRequest {
            groups,
            node,
            sure,
            key,
            name,
            state,
            why,
            for_ms,
            everywhere,
            finding,
            since,
            follow,
            by,
            event: event.map(Into::into),
            sync,
            uplinks,
            watches,
            messages,
            ..new
        }
    }
}

/// Declares [`Order`], and its conversion to the program's type.
macro_rules! orders {
    ($($(#[$doc:meta])* $name:ident,)+) => {
        /// A command on the control socket.
        #[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
        #[serde(rename_all = "kebab-case")]
        pub enum Order {
            $($(#[$doc])* $name,)+
        }

        impl From<Order> for latido_api::Order {
            fn from(order: Order) -> Self {
                match order {
                    $(Order::$name => Self::$name,)+
                }
            }
        }
    };
}

orders! {
    /// Report the full status.
    Status,
    /// Report the heartbeat statistics.
    Advise,
    /// Release the named groups, or release all and enter standby.
    Standby,
    /// Move groups to this node.
    Takeover,
    /// Return groups to their preferred nodes.
    Failback,
    /// Release all groups and exit.
    Stop,
    /// Stop the named groups wherever they run, until they are started manually. This is a separate
    /// command because earlier versions stop the whole node on `stop`, even if groups are named.
    StopGroup,
    /// Let the named groups run again.
    StartGroup,
    /// Reload the configuration.
    Reload,
    /// Power-cycle a node.
    Fence,
    /// Confirm that a node is off.
    ConfirmDead,
    /// Test which nodes accept a key.
    TryKey,
    /// Stop feeding the watchdog, to see whether it resets this machine.
    WatchdogTest,
    /// Resume feeding the watchdog, after a test in which it did not reset this machine.
    WatchdogResume,
    /// This machine is unhealthy: release all groups, as for a standby.
    Unfit,
    /// This machine is healthy again: end the standby caused by `Unfit`, and move nothing.
    Fit,
    /// Set a condition.
    Condition,
    /// Suspend or resume the handling of failures.
    Maintenance,
    /// Restart a resource that runs on this node.
    RestartResource,
    /// Clear a group's failures on all nodes, given its name or that of a resource.
    ClearResource,
    /// List the checks, for the companion that runs them.
    Checks,
    /// Record the result of a check.
    Checked,
    /// Restrict this connection to reading the status and the checks, and reporting check results
    /// and conditions. The name `desk` allows what the status page offers; `sync`, `uplink` and
    /// `monitor` allow what those companions need.
    Restrict,
    /// List events; also used by the web companion.
    Events,
    /// Get the settings of the web companion.
    Desk,
    /// Record a companion's event.
    Note,
    /// Get the settings of the companion `sync`.
    Sync,
    /// Get the settings of the companion `uplink`.
    Uplink,
    /// Store a report from the companion `sync`, `uplink` or `monitor`.
    Told,
    /// Use this uplink if it works; without a name, the best working one.
    UseUplink,
    /// Get the settings of the companion `monitor`.
    Monitor,
    /// Make the next move of these groups proceed without waiting for their files to be copied.
    Force,
    /// Cancel the requested move of these groups, if they have not moved yet.
    CallOff,
    /// Report the virtual services and their real servers.
    Balance,
    /// Send no new connections to the named real server. Draining the last available server
    /// requires `sure`.
    Drain,
    /// End the drain of the named real server.
    Enable,
    /// List the checks of resources and real servers, when their companion starts.
    AllChecks,
    /// Record the result of a real server's check.
    ServerChecked,
    /// Record the result of a tracked check. `for_ms` marks a failure and gives its duration.
    Tracked,
    /// Show a problem in the status for the next few seconds.
    Warn,
}

impl Order {
    /// The order's name on the command line.
    pub fn word(self) -> &'static str {
        latido_api::Order::from(self).word()
    }
}
