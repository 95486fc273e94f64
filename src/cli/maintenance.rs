//! `latido maintenance`: everything is watched, and nothing is touched.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use super::condition::{millis, send};
use latido_api::report::NodeReport;
use latido_api::{Client, ControlRequest, Order};
use latido_config::parse_duration;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// The other nodes follow within this time.
const PATIENCE: Duration = Duration::from_secs(5);

const AFTER: &str = "\
While it is on, a resource that fails on this node is neither started again nor moved, and no
group leaves the node by itself; `latido status` says so in its first line. What you ask for is
done, and a node that dies is still taken over from. With --all it covers every node that is heard,
and those that boot meanwhile.

Examples:
  latido maintenance on --for 1h
  latido maintenance on --all
  latido maintenance off --all

Exit codes: 0 done, 1 refused, or a node did not follow, 3 no daemon runs here";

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
    /// On all nodes of the cluster.
    #[arg(long, visible_alias = "cluster")]
    all: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn run(args: &MaintenanceArgs) -> ExitCode {
    let request = ControlRequest {
        state: Some(args.state.clone()),
        for_ms: args.lasts.map(millis),
        everywhere: args.all,
        ..ControlRequest::of(Order::Maintenance)
    };
    let said = send(&args.place, &request, &args.state);
    conclude(
        Order::Maintenance,
        if args.all { said.and_then(|it| confirm(args, it)) } else { said },
    )
}

/// Waits until every node that is heard has followed.
fn confirm(args: &MaintenanceArgs, said: String) -> Result<String, CommandError> {
    let (mut client, begun) = (Client::connect(&args.place.runtime_dir)?, Instant::now());
    loop {
        let nodes = client.status()?.nodes;
        let names = |fits: &dyn Fn(&NodeReport) -> bool| {
            Vec::from_iter(nodes.iter().filter(|it| fits(it)).map(|it| &*it.name)).join(", ")
        };
        let is_there = |node: &NodeReport| node.me || node.is_heard();
        let late = names(&|node| is_there(node) && node.maintenance != (args.state == "on"));
        if late.is_empty() {
            let absent = names(&|node| !is_there(node));
            return Ok(if absent.is_empty() {
                said
            } else {
                format!("{said}; not heard: {absent}")
            });
        }
        if begun.elapsed() > PATIENCE {
            return Err(CommandError::Failed(format!(
                "not confirmed by {late}: an earlier release may run there; give the command there \
                 without --all"
            )));
        }
        std::thread::sleep(PATIENCE / 100);
    }
}
