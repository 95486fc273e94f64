//! `latido maintenance`: everything is watched, and nothing is touched.
use super::DaemonArgs;
use super::command::conclude;
use super::condition::{millis, send};
use latido_api::{ControlRequest, Order};
use latido_config::parse_duration;
use std::process::ExitCode;
use std::time::Duration;

const AFTER: &str = "\
While it is on, a resource that fails on this node is neither started again nor moved, and no
group leaves the node by itself; `latido status` says so in its first line. What you ask for is
done, and a node that dies is still taken over from. The other node has its own: say it there, too,
if you work on both.

Example:  latido maintenance on --for 1h

Exit codes: 0 done, 1 refused, 3 no daemon runs here";

/// Arguments of `latido maintenance`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct MaintenanceArgs {
    /// Whether people are at work on this machine.
    #[arg(value_parser = ["on", "off"])]
    state: String,
    /// It ends by itself after so long (30m, 1h).
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration)]
    lasts: Option<Duration>,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(args: &MaintenanceArgs) -> ExitCode {
    let request = ControlRequest {
        state: Some(args.state.clone()),
        for_ms: args.lasts.map(millis),
        ..ControlRequest::of(Order::Maintenance)
    };
    conclude(Order::Maintenance, send(&args.place, &request, &args.state))
}
