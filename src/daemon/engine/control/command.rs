//! The commands of the control socket, each with its own arguments.
//!
//! [`ControlRequest`] is the format on the socket, and has the fields of all commands. Those that a
//! command does not use are ignored.
use super::fence;
use crate::state::companion_reports::CompanionNews;
use crate::state::facts::Facts;
use crate::state::tracking::TrackedResult;
use latido_api::Quality;
use latido_api::checks::CheckFinding;
use latido_api::history::Record;
use latido_api::problems::ProblemRow;
use latido_api::protocol::{self, ControlReply, ControlRequest, Order};
use latido_api::states::StateWord;
use latido_core::io::Command;
use latido_core::time::Duration;
use latido_messages::{Message, MessageTable};

/// The exclusive upper limit for a duration in a request, in milliseconds.
pub(super) const LONGEST: u64 = 366 * 86_400_000;
pub(super) const CONDITION_SAMPLE: &str =
    r#"send {"command":"condition","name":"uplink","state":"bad"}"#;

/// A request whose arguments are complete and in range.
pub(super) enum ControlCommand<'a> {
    Status,
    /// `is_verified`: the caller knows that the peers accept a key change.
    Reload {
        is_verified: bool,
        is_forced: bool,
    },
    /// Restricts the connection to the requests of this companion.
    Restrict(Option<&'a str>),
    Events {
        since: u64,
        follow: bool,
    },
    Settings(SettingsOf),
    /// `None` selects the best working uplink.
    UseUplink(Option<&'a str>),
    Direct(DirectCommand<'a>),
    Order(CoreOrder<'a>),
    /// A request that a kind of resource answers.
    Kind(&'a ControlRequest),
}

/// A companion that asks for its settings.
#[derive(Clone, Copy)]
pub(super) enum SettingsOf {
    Web,
    Monitor,
    Sync,
    Tickle,
    Uplink,
}

/// A command that is answered at once, from the shared state.
pub(super) enum DirectCommand<'a> {
    Advise,
    /// `all`: also the tracked checks, and those of the other nodes and of real servers.
    Checks {
        all: bool,
    },
    TickleNews,
    Note(&'a Record),
    Report(CompanionNews<'a>),
    PeerProblems(&'a str, &'a [ProblemRow], &'a MessageTable),
    Watchdog {
        begins: bool,
        is_sure: bool,
    },
    Condition {
        name: &'a str,
        state: Quality,
        why: Message,
        lasts: Option<Duration>,
    },
    /// `lasts` is `None` to end it, and `Some(None)` for no time limit.
    Maintenance {
        lasts: Option<Option<Duration>>,
        everywhere: bool,
    },
    RestartResource(&'a str),
    ClearResource(&'a str),
    Checked(CheckFinding, Message),
    Tracked(TrackedResult<'a>),
    Warn(Message),
}

/// A command whose reply comes later. It keeps its request, which says how long to follow it.
#[derive(Clone, Copy)]
pub(super) enum CoreOrder<'a> {
    Command(Command, &'a ControlRequest),
    Drill(&'a ControlRequest),
}

impl<'a> ControlCommand<'a> {
    pub(super) fn parse(request: &'a ControlRequest, facts: &Facts) -> Result<Self, ControlReply> {
        use ControlCommand::{Direct, Settings};
        let (name, is_sure) = (request.name.as_deref(), request.sure);
        let why = || request.messages.get(request.why.as_deref().unwrap_or_default());
        let for_core = |command| ControlCommand::Order(CoreOrder::Command(command, request));
        // It also refuses an unknown group.
        let core_command = || protocol::command(request, &facts.names);
        Ok(match request.command {
            Order::Status => core_command().map(|_| ControlCommand::Status)?,
            Order::Advise => core_command().map(|_| Direct(DirectCommand::Advise))?,
            Order::Drill => core_command().map(|_| Self::Order(CoreOrder::Drill(request)))?,
            Order::Reload => {
                let is_forced = request.state.as_deref() == Some("force");
                core_command()
                    .map(|_| ControlCommand::Reload { is_verified: is_sure, is_forced })?
            }
            Order::Standby
            | Order::Takeover
            | Order::Failback
            | Order::Stop
            | Order::StopGroup
            | Order::StartGroup
            | Order::Force
            | Order::CallOff
            | Order::TryKey
            | Order::Fit => core_command()?.map_or(ControlCommand::Status, for_core),
            Order::Fence | Order::ConfirmDead => for_core(fence::command(request, facts)?),
            Order::Restrict => ControlCommand::Restrict(name),
            Order::Events => {
                ControlCommand::Events { since: request.since.unwrap_or(0), follow: request.follow }
            }
            Order::Web => Settings(SettingsOf::Web),
            Order::Monitor => Settings(SettingsOf::Monitor),
            Order::Sync => Settings(SettingsOf::Sync),
            Order::Tickle => Settings(SettingsOf::Tickle),
            Order::Uplink => Settings(SettingsOf::Uplink),
            Order::UseUplink => ControlCommand::UseUplink(name),
            Order::Balance | Order::Drain | Order::Enable | Order::ServerChecked => {
                ControlCommand::Kind(request)
            }
            Order::Checks => Direct(DirectCommand::Checks { all: false }),
            Order::AllChecks => Direct(DirectCommand::Checks { all: true }),
            Order::TickleNews => Direct(DirectCommand::TickleNews),
            Order::Note => Direct(DirectCommand::Note(event(request)?)),
            Order::Report => Direct(DirectCommand::Report(news(request))),
            Order::PeerProblems => {
                let node = request.node.as_deref().unwrap_or_default();
                Direct(DirectCommand::PeerProblems(node, &request.problems, &request.messages))
            }
            Order::WatchdogTest => Direct(DirectCommand::Watchdog { begins: true, is_sure }),
            Order::WatchdogResume => Direct(DirectCommand::Watchdog { begins: false, is_sure }),
            Order::Condition => Direct(condition(request, why())?),
            Order::Maintenance => Direct(maintenance(request)?),
            Order::RestartResource => Direct(DirectCommand::RestartResource(name.unwrap_or(""))),
            Order::ClearResource => Direct(DirectCommand::ClearResource(name.unwrap_or(""))),
            Order::Checked => {
                let finding = request.finding.clone().unwrap_or_default();
                let answer = request.messages.get(&finding.text);
                Direct(DirectCommand::Checked(finding, answer))
            }
            Order::Tracked => Direct(DirectCommand::Tracked(TrackedResult {
                name: name.unwrap_or_default(),
                state: request.state.as_deref(),
                node: request.node.as_deref(),
                bad_for_ms: request.for_ms,
                answer: why(),
            })),
            Order::Warn => Direct(DirectCommand::Warn(why())),
        })
    }
}

fn event(request: &ControlRequest) -> Result<&Record, ControlReply> {
    let sample = r#"send {"command":"note","event":{…}}"#;
    request.event.as_ref().ok_or_else(|| ControlReply::no("an event is required", sample))
}

fn news(request: &ControlRequest) -> CompanionNews<'_> {
    CompanionNews {
        watches: request.watches.as_ref(),
        sync: request.sync.as_ref(),
        group: request.sync.as_ref().map(|sync| &sync.group).or(request.name.as_ref()),
        uplinks: request.uplinks.as_ref().map(|uplinks| (uplinks, request.why.as_ref())),
        messages: &request.messages,
    }
}

fn lasts(request: &ControlRequest) -> Result<Option<Duration>, ControlReply> {
    match request.for_ms {
        Some(0 | LONGEST..) => {
            Err(ControlReply::no("duration out of range", "use 1 ms to one year"))
        }
        span => Ok(span.map(Duration::from_millis)),
    }
}

fn condition(request: &ControlRequest, why: Message) -> Result<DirectCommand<'_>, ControlReply> {
    let refuse = |why| ControlReply::no(why, CONDITION_SAMPLE);
    let name = request.name.as_deref().ok_or_else(|| refuse("a name is required"))?;
    let state = request.state.as_deref().and_then(|state| StateWord::from(state).known());
    let state = state.ok_or_else(|| refuse("a condition must be good, bad or unknown"))?;
    let lasts = if state == Quality::Unknown { None } else { lasts(request)? };
    Ok(DirectCommand::Condition { name, state, why, lasts })
}

fn maintenance(request: &ControlRequest) -> Result<DirectCommand<'_>, ControlReply> {
    let lasts = match request.state.as_deref() {
        Some("on") => Some(lasts(request)?),
        Some("off") => None,
        _ => {
            let sample = r#"send {"command":"maintenance","state":"on","for_ms":3600000}"#;
            return Err(ControlReply::no("maintenance must be on or off", sample));
        }
    };
    Ok(DirectCommand::Maintenance { lasts, everywhere: request.everywhere })
}
