//! `latido condition`: reporting of a fact about this node that groups can depend on.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use latido_api::{Client, ControlRequest, Order};
use latido_config::parse_duration;
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
A group lists its conditions: `needs = [\"uplink\"]`. When one is bad, the group moves to an
eligible node where it is not. If there is none, the group stays. `unknown` clears the state.

A script that reports regularly, for example from cron, should set an expiry time with --for. If the
script stops running, the condition becomes unknown. That moves nothing, and is shown in
`latido status`.

Example:  latido condition uplink bad --why 'no answer from 9.9.9.9' --for 5m

Exit codes: 0 set, 1 refused, 3 no daemon is running";

/// Arguments of `latido condition`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ConditionArgs {
    /// Condition name, as in a group's `needs`.
    name: String,
    /// New state.
    #[arg(value_parser = ["good", "bad", "unknown"])]
    state: String,
    /// Human-readable reason.
    #[arg(long, value_name = "TEXT")]
    why: Option<String>,
    /// Expire after this time (30s, 5m), unless reported again.
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration)]
    lasts: Option<Duration>,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(args: &ConditionArgs) -> ExitCode {
    let request = ControlRequest {
        name: Some(args.name.clone()),
        state: Some(args.state.clone()),
        why: args.why.clone(),
        for_ms: args.lasts.map(millis),
        ..ControlRequest::of(Order::Condition)
    };
    conclude(
        Order::Condition,
        send(&args.place, &request, &format!("{} is {}", args.name, args.state)),
    )
}

/// Converts to milliseconds, rounding down.
pub(super) fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

/// Sends a request that is complete once the daemon replies.
pub(super) fn send(
    place: &DaemonArgs,
    request: &ControlRequest,
    done: &str,
) -> Result<String, CommandError> {
    let answer = Client::connect(&place.runtime_dir)?.send(request)?;
    Ok(match answer.note {
        Some(note) if done.is_empty() => note,
        Some(note) => format!("{done}; {note}"),
        None => done.to_owned(),
    })
}
