//! `latido maintenance`: monitoring without automatic recovery.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use super::condition::{millis, send};
use latido_api::report::NodeReport;
use latido_api::{Client, ControlRequest, Order};
use latido_config::parse_duration;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Timeout for the other nodes to confirm.
const TIMEOUT: Duration = Duration::from_secs(5);

const AFTER: &str = "\
In maintenance mode, a resource that fails on this node is neither restarted nor moved, and no
group leaves the node automatically. The first line of `latido status` shows the mode. Commands
still work, and a dead node's groups are still taken over. --all applies to every reachable node,
and to nodes that boot during the maintenance.

Examples:
  latido maintenance on --for 1h
  latido maintenance on --all
  latido maintenance off --all

Exit codes: 0 success, 1 refused or a node did not confirm, 3 no daemon is running";

/// Arguments of `latido maintenance`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct MaintenanceArgs {
    /// Turn maintenance mode on or off.
    #[arg(value_parser = ["on", "off"])]
    state: String,
    /// Turn it off automatically after this time (30m, 1h).
    #[arg(long = "for", value_name = "TIME", value_parser = parse_duration)]
    lasts: Option<Duration>,
    /// Apply to all nodes of the cluster.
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
    let text = send(&args.place, &request, &args.state);
    let text = text.and_then(|it| if args.all { confirm(args, it) } else { name_others(args, it) });
    conclude(Order::Maintenance, text)
}

/// Appends the names of the nodes that are still in maintenance after this one has left it.
fn name_others(args: &MaintenanceArgs, text: String) -> Result<String, CommandError> {
    let nodes = Client::connect(&args.place.runtime_dir)?.status()?.nodes;
    let others = nodes.iter().filter(|node| !node.me && node.maintenance && args.state == "off");
    Ok(match others.map(|node| &*node.name).collect::<Vec<_>>().join(", ") {
        others if others.is_empty() => text,
        others => format!(
            "{text}; still in maintenance: {others}. `latido maintenance off --all` ends that"
        ),
    })
}

/// Waits until every reachable node has applied the change.
fn confirm(args: &MaintenanceArgs, text: String) -> Result<String, CommandError> {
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
                text
            } else {
                format!("{text}; unreachable: {absent}")
            });
        }
        if begun.elapsed() > TIMEOUT {
            return Err(CommandError::Failed(format!(
                "not confirmed by {late}; run the command there without --all"
            )));
        }
        std::thread::sleep(TIMEOUT / 100);
    }
}
