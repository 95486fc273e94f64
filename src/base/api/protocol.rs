//! The control socket's protocol: each request and each reply is one JSON object on one line.
use super::checks::CheckFinding;
use super::companions::{SyncReport, UplinksReport};
use super::watched::WatchesReport;
use crate::Names;
use crate::history::Record;
use crate::report::ProblemRow;
use latido_core::id::{GroupId, GroupSet};
use latido_core::io::{Command, Refusal};
use latido_messages::{Message, MessageTable, msg};
use serde::{Deserialize, Serialize};

/// The maximum size of a request, in bytes.
pub const REQUEST_MAX: usize = 32 << 10;
/// Longest reply that a client accepts, in bytes.
pub(super) const REPLY_MAX: usize = 4 << 20;

/// The refusal reason that makes [`Client`](super::Client) retry.
pub const TOO_MANY: &str = "too many clients";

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
    /// For `drill`: the promotions that it may run.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub allow: Vec<String>,
    /// For `try-key`: the number of the key.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub key: Option<u8>,
    /// The condition for `condition`, the resource for `restart-resource` and `clear-resource`, or
    /// the uplink for `use-uplink`.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    /// For `condition`: good, bad or unknown; for `maintenance`: on or off; for `reload`: force.
    /// For `drill`: `scheduled`, or `renewal` if the schedule tries only untried standbys.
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
    /// For `peer-problems`: the problems that `node` reports.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub problems: Vec<ProblemRow>,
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
            allow: Vec::new(),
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
            problems: Vec::new(),
            messages: MessageTable::default(),
        }
    }
}

/// A command on the control socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Order {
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
    /// Stop the named groups wherever they run, until they are started manually.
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
    /// End this node's standby, and move nothing.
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
    #[serde(rename = "desk")]
    Web,
    /// Record a companion's event.
    Note,
    /// Get the settings of the companion `sync`.
    Sync,
    /// Get the settings of the companion `uplink`.
    Uplink,
    /// Store a report from the companion `sync`, `uplink` or `monitor`.
    #[serde(rename = "told")]
    Report,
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
    /// Move each group to each of its standbys and back. `sure` overrides the refusals that rest on
    /// a guess. The drill ends early if a client that follows it hangs up.
    Drill,
    /// Get the settings of the companion `tickle`.
    Tickle,
    /// Get what has happened since the companion `tickle` last asked.
    TickleNews,
    /// Store the problems that a peer reports, for the status.
    PeerProblems,
}

impl Order {
    /// The order's name on the command line.
    pub fn word(self) -> &'static str {
        match self {
            Order::Status => "status",
            Order::Advise => "advise",
            Order::Standby => "standby",
            Order::Takeover => "takeover",
            Order::Failback => "failback",
            Order::Stop | Order::StopGroup => "stop",
            Order::StartGroup => "start",
            Order::Reload => "reload",
            Order::Fence => "fence",
            Order::ConfirmDead => "confirm-dead",
            Order::TryKey => "try-key",
            Order::WatchdogTest => "watchdog test",
            Order::WatchdogResume => "watchdog test: end",
            Order::Fit => "fit",
            Order::Force => "force",
            Order::CallOff => "call-off",
            Order::Condition => "condition",
            Order::Maintenance => "maintenance",
            Order::RestartResource => "resource restart",
            Order::ClearResource => "resource clear",
            Order::Checks => "checks",
            Order::Checked => "checked",
            Order::Restrict => "restrict",
            Order::Events => "events",
            Order::Web => "desk",
            Order::Note => "note",
            Order::Sync => "sync",
            Order::Uplink => "uplink",
            Order::Report => "told",
            Order::Monitor => "monitor",
            Order::UseUplink => "uplink use",
            Order::Balance => "balance status",
            Order::Drain => "balance drain",
            Order::Enable => "balance enable",
            Order::AllChecks => "all-checks",
            Order::ServerChecked => "server-checked",
            Order::Tracked => "tracked",
            Order::Warn => "warn",
            Order::Drill => "drill",
            Order::Tickle => "tickle",
            Order::TickleNews => "tickle-news",
            Order::PeerProblems => "peer-problems",
        }
    }
}

/// The reply: `{"ok":true,…}` or `{"ok":false,"why":…,"cure":…}`.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct ControlReply {
    /// Whether the request was completed or started.
    pub ok: bool,
    /// Why the request was refused.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub why: Option<String>,
    /// The suggested fix for a refusal. After a reload: the warnings with their fixes, one on each
    /// line.
    #[serde(rename = "cure", default, skip_serializing_if = "Option::is_none")]
    pub fix: Option<String>,
    /// A description of what was done.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub note: Option<String>,
    /// The engine is restarting to apply the change.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub restarts: bool,
    /// The message id and arguments of each text in this reply, for translation.
    #[serde(default, skip_serializing_if = "MessageTable::is_empty")]
    pub messages: MessageTable,
}

impl ControlReply {
    /// The reply to a request that was completed or started.
    pub fn done(note: Option<String>) -> ControlReply {
        ControlReply { ok: true, note, ..ControlReply::default() }
    }

    /// Creates the reply for a command that has completed or begun, with a note for the user.
    pub fn noted(note: &Message) -> ControlReply {
        let mut reply = ControlReply::done(None);
        reply.note = Some(reply.messages.add(note));
        reply
    }

    /// Creates a refusal with its reason and fix.
    pub fn refused(why: Message, fix: Message) -> ControlReply {
        let mut messages = MessageTable::default();
        let reply = ControlReply::no(messages.add(&why), messages.add(&fix));
        ControlReply { messages, ..reply }
    }

    /// Returns the reason and the fix of a refusal as one message.
    pub fn refusal(&self) -> Message {
        let parts = [&self.why, &self.fix].into_iter().flatten().filter(|it| !it.is_empty());
        Message::join(parts.map(|text| self.messages.get(text)), "; ")
    }

    /// Like [`refused`](Self::refused), but in English only, for replies that are read by programs.
    pub fn no(why: impl Into<String>, fix: impl Into<String>) -> ControlReply {
        ControlReply {
            ok: false,
            why: Some(why.into()),
            fix: Some(fix.into()),
            ..ControlReply::default()
        }
    }
}

/// Parses a request line.
pub fn parse(line: &[u8]) -> Result<ControlRequest, ControlReply> {
    serde_json::from_slice(line).map_err(|error| {
        ControlReply::no(
            format!("invalid request: {error}"),
            r#"send one line such as {"command":"status"}"#,
        )
    })
}

/// Converts a request to a core command. Returns `None` if the server handles the request without
/// the core.
pub fn command(request: &ControlRequest, names: &Names) -> Result<Option<Command>, ControlReply> {
    let groups = group_set(&request.groups, &names.groups).map_err(|unknown| {
        let known = if names.groups.is_empty() {
            msg!(refusal_no_groups)
        } else {
            msg!(refusal_groups, groups = names.groups.join(", "))
        };
        ControlReply::refused(msg!(refusal_unknown_group, unknown), known)
    })?;
    Ok(match request.command {
        Order::Status | Order::Advise | Order::Reload | Order::Fence | Order::ConfirmDead => None,
        Order::WatchdogTest | Order::WatchdogResume => None,
        Order::Condition | Order::Maintenance | Order::RestartResource => None,
        Order::ClearResource | Order::Checks | Order::Checked | Order::Restrict => None,
        Order::Events | Order::Web | Order::Note | Order::Monitor => None,
        Order::Sync | Order::Uplink | Order::Report | Order::UseUplink => None,
        Order::Balance | Order::Drain | Order::Enable | Order::Drill => None,
        Order::AllChecks | Order::ServerChecked | Order::Tracked | Order::Warn => None,
        Order::Tickle | Order::TickleNews | Order::PeerProblems => None,
        Order::Fit => Some(Command::Failback(GroupSet::EMPTY)),
        Order::TryKey => {
            let key = request.key.ok_or_else(|| {
                ControlReply::no("a key is required", r#"send {"command":"try-key","key":2}"#)
            })?;
            Some(Command::TryKey(key))
        }
        Order::Standby if request.groups.is_empty() => Some(Command::Standby),
        Order::Standby => Some(Command::HandOver(groups)),
        Order::Takeover => Some(Command::Takeover(groups)),
        Order::Failback => Some(Command::Failback(groups)),
        Order::Force => Some(Command::Force(groups)),
        Order::CallOff => Some(Command::CallOff(groups)),
        Order::Stop => Some(Command::Shutdown),
        Order::StopGroup | Order::StartGroup if request.groups.is_empty() => {
            return Err(ControlReply::no(
                "a group is required",
                r#"send {"command":"stop-group","groups":["NAME"]}"#,
            ));
        }
        Order::StopGroup => Some(Command::KeepStopped(groups)),
        Order::StartGroup => Some(Command::Start(groups)),
    })
}

/// Resolves group names to a set. An empty list selects all groups. The error is the first unknown
/// name.
fn group_set(names: &[String], known: &[String]) -> Result<GroupSet, String> {
    if names.is_empty() {
        return Ok(GroupSet::first(known.len()));
    }
    names.iter().try_fold(GroupSet::EMPTY, |set, name| {
        known
            .iter()
            .position(|group| group == name)
            .and_then(GroupId::new)
            .map(|group| set.with(group))
            .ok_or_else(|| name.clone())
    })
}

/// Converts the core's refusal to a reply with a reason and a fix.
pub fn refusal(refusal: Refusal, names: &Names) -> ControlReply {
    match refusal {
        Refusal::Starting => {
            ControlReply::refused(msg!(refusal_starting), msg!(refusal_starting_fix))
        }
        Refusal::ShuttingDown => {
            ControlReply::refused(msg!(refusal_stopping), msg!(refusal_stopping_fix))
        }
        Refusal::NobodyToTake(group) => ControlReply::refused(
            msg!(refusal_no_taker, group = names.group(group)),
            msg!(refusal_see_status),
        ),
        Refusal::NotAble(group) => {
            let name = names.group(group);
            ControlReply::refused(msg!(refusal_not_able, name), msg!(refusal_see_status))
        }
        Refusal::PreferredAway(group) => ControlReply::refused(
            msg!(refusal_preferred_away, group = names.group(group)),
            msg!(refusal_see_status),
        ),
        Refusal::StoppedByHand(group) => {
            let name = names.group(group);
            ControlReply::refused(
                msg!(refusal_stopped_by_hand, name),
                msg!(refusal_stopped_by_hand_fix, name),
            )
        }
        Refusal::ConfigurationsDiffer => ControlReply::refused(
            msg!(refusal_configurations_differ),
            msg!(refusal_configurations_differ_fix),
        ),
        Refusal::NoSuchKey(key) => {
            ControlReply::refused(msg!(refusal_no_key, key), msg!(refusal_no_key_fix))
        }
        Refusal::NoSuchNode(node) => ControlReply::refused(
            msg!(refusal_not_a_peer, node = names.node(node)),
            msg!(refusal_not_a_peer_fix),
        ),
        Refusal::Fencing(node) => ControlReply::refused(
            msg!(refusal_fencing, node = names.node(node)),
            msg!(refusal_see_status),
        ),
        Refusal::NodeIsThere(node) => ControlReply::refused(
            msg!(refusal_node_alive, node = names.node(node)),
            msg!(refusal_node_alive_fix),
        ),
        Refusal::WordDoesNotCount => {
            ControlReply::refused(msg!(refusal_majority), msg!(refusal_majority_fix))
        }
        Refusal::Blocked(group) => {
            let name = names.group(group);
            ControlReply::refused(msg!(refusal_blocked, name), msg!(refusal_blocked_fix, name))
        }
    }
}

impl ControlRequest {
    /// Shrinks a companion's report to [`REQUEST_MAX`], by dropping its translations and then its
    /// last problems.
    #[must_use]
    pub fn fitted(mut self) -> ControlRequest {
        let fits = |it: &Self| serde_json::to_vec(it).is_ok_and(|line| line.len() < REQUEST_MAX);
        while !fits(&self) {
            let syncs = self.sync.as_mut().map(|sync| &mut sync.problems);
            let problems = syncs.or(self.uplinks.as_mut().map(|uplinks| &mut uplinks.problems));
            if !self.messages.is_empty() {
                self.messages = MessageTable::default();
            } else if problems.and_then(Vec::pop).is_none() && self.problems.pop().is_none() {
                break;
            }
        }
        self
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn names() -> Names {
        Names { groups: vec!["ftp".into(), "web".into()], ..Names::default() }
    }

    fn ask(line: &str) -> Result<Option<Command>, ControlReply> {
        parse(line.as_bytes()).and_then(|request| command(&request, &names()))
    }

    #[test]
    fn requests_become_commands() {
        let web = GroupSet::EMPTY.with(GroupId::new(1).expect("in range"));
        let cases = [
            (r#"{"command":"status"}"#, None),
            (r#"{"command":"standby"}"#, Some(Command::Standby)),
            (r#"{"command":"standby","groups":["web"]}"#, Some(Command::HandOver(web))),
            (r#"{"command":"takeover","groups":["web"]}"#, Some(Command::Takeover(web))),
            (r#"{"command":"takeover"}"#, Some(Command::Takeover(GroupSet::first(2)))),
            (r#"{"command":"failback"}"#, Some(Command::Failback(GroupSet::first(2)))),
            (r#"{"command":"stop"}"#, Some(Command::Shutdown)),
            (r#"{"command":"stop-group","groups":["web"]}"#, Some(Command::KeepStopped(web))),
            (r#"{"command":"start-group","groups":["web"]}"#, Some(Command::Start(web))),
        ];
        for (line, expected) in cases {
            assert_eq!(ask(line), Ok(expected), "{line}");
        }
    }

    #[test]
    fn invalid_requests_get_a_reason_and_a_fix() {
        for line in [
            "",
            "{}",
            "status",
            r#"{"command":"explode"}"#,
            r#"{"command":1}"#,
            r#"{"command":"stop-group"}"#,
        ] {
            let answer = ask(line).expect_err(line);
            assert!(!answer.ok && answer.why.is_some() && answer.fix.is_some(), "{line}");
        }
        let answer = ask(r#"{"command":"takeover","groups":["ftp","mail"]}"#).expect_err("unknown");
        assert_eq!(answer.why.as_deref(), Some("group mail does not exist"));
        assert_eq!(answer.fix.as_deref(), Some("the groups are: ftp, web"));
    }

    #[test]
    fn refusals_name_the_group_and_the_fix() {
        let answer = refusal(Refusal::NobodyToTake(GroupId::default()), &names());
        assert_eq!(answer.why.as_deref(), Some("no other node can take over ftp"));
        let answer = refusal(Refusal::Blocked(GroupId::default()), &names());
        assert!(answer.fix.is_some_and(|fix| fix.contains("failback --group ftp")));
    }

    #[test]
    fn clients_recognise_the_refusal_of_a_full_server() {
        assert_eq!(msg!(refusal_too_many), TOO_MANY);
    }

    #[test]
    fn a_long_report_fits_into_a_request() {
        for (count, translated, left) in [(2, true, 2), (6, false, 6), (20, false, 8)] {
            let mut request = ControlRequest::of(Order::Report);
            let problem = |label: usize| msg!(labelled, label, text = "x".repeat(4000));
            let problems = request.messages.add_all(&Vec::from_iter((0..count).map(problem)));
            request.sync = Some(SyncReport { problems, ..SyncReport::default() });
            let request = request.fitted();
            assert!(serde_json::to_vec(&request).expect("JSON").len() < REQUEST_MAX);
            assert_eq!(!request.messages.is_empty(), translated);
            assert_eq!(request.sync.expect("a report").problems.len(), left);
        }
    }
}
