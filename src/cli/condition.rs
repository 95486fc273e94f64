//! `latido condition`: reports a fact about this node that groups can need.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use latido_api::{Client, ControlRequest, Order};
use latido_config::parse_duration;
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
A group names what it needs: `needs = [\"uplink\"]`. Where that is bad, the group goes to a node
where it is not, if there is one that can run it; otherwise it stays. `unknown` takes back what was
said.

Who tells it again and again, such as a script that cron starts, says with --for how long it holds:
if the script is gone, the condition becomes unknown, which moves nothing and is named in
`latido status`.

Example:  latido condition uplink bad --why 'no answer from 9.9.9.9' --for 5m

Exit codes: 0 noted, 1 refused, 3 no daemon runs here";

/// Arguments of `latido condition`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct ConditionArgs {
    /// Its name, as `needs` of a group has it.
    name: String,
    /// How it is.
    #[arg(value_parser = ["good", "bad", "unknown"])]
    state: String,
    /// Why, for people.
    #[arg(long, value_name = "TEXT")]
    why: Option<String>,
    /// It holds for so long (30s, 5m), unless it is told again.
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

/// Whole milliseconds.
pub(super) fn millis(span: Duration) -> u64 {
    u64::try_from(span.as_millis()).unwrap_or(u64::MAX)
}

/// Sends a request whose answer is all that there is to wait for.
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
