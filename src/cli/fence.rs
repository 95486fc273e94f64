//! `latido fence` and `latido confirm-dead`: commands that switch a machine off or declare it dead.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use crate::cli::durations;
use latido_api::report::{NodeReport, Report};
use latido_api::{Client, Order};
use latido_core::Rule;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Interval between status polls.
const POLL_INTERVAL: Duration = Duration::from_millis(20);

const FENCE: &str = "\
Tries the node's fence devices in order (docs/fencing.md): power off, confirm, power on. Services
on the node are not shut down cleanly. Without --yes-really, only shows what would happen.

Exit codes: 0 the node was confirmed off, 1 refused or failed, 3 no daemon is running";
const CONFIRM: &str = "\
Use this after you have powered off a node yourself. This node then takes over its groups as if it
had fenced it, without verifying that it is off. Without --yes-really, only shows what you would be
confirming. Refused while the node's heartbeats still arrive.

Under the `majority` rule it replaces no vote. There it is for a reinstalled node, which otherwise
waits until every other node has confirmed its list of voters.

Exit codes: 0 accepted, 1 refused, 3 no daemon is running";

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = FENCE)]
pub(super) struct FenceArgs {
    /// The node to power-cycle.
    node: String,
    /// Confirm the action; without this, nothing is changed.
    #[arg(long)]
    yes_really: bool,
    /// Maximum time to wait for the result.
    #[arg(long, value_name = "TIME", default_value = "300s", value_parser = durations::seconds)]
    wait: u32,
    #[command(flatten)]
    place: DaemonArgs,
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = CONFIRM)]
pub(super) struct ConfirmArgs {
    /// The node that is off.
    node: String,
    /// Confirm the action; without this, nothing is changed.
    #[arg(long)]
    yes_really: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn confirm_dead(args: &ConfirmArgs) -> ExitCode {
    let done = || {
        let mut client = Client::connect(&args.place.runtime_dir)?;
        client.order_node(Order::ConfirmDead, &args.node, args.yes_really)?;
        let then = match client.status()?.quorum.rule.known() {
            Some(Rule::Majority) => "its groups start here as soon as this node has a majority",
            _ => "taking over its groups",
        };
        Ok(format!("{}: you confirmed that it is off; {then}", args.node))
    };
    conclude(Order::ConfirmDead, done())
}

/// Power-cycles a node and waits for the result.
pub(super) fn switch_off(
    node: &str,
    wait: u32,
    place: &DaemonArgs,
) -> Result<String, CommandError> {
    shoot(&FenceArgs { node: node.into(), yes_really: true, wait, place: place.clone() })
}

pub(super) fn fence(args: &FenceArgs) -> ExitCode {
    conclude(Order::Fence, shoot(args))
}

fn shoot(args: &FenceArgs) -> Result<String, CommandError> {
    let mut client = Client::connect(&args.place.runtime_dir)?;
    let before = fenced(&client.status()?, &args.node).map_or(0, |node| node.fence.count);
    client.order_node(Order::Fence, &args.node, args.yes_really)?;
    let deadline = Instant::now() + Duration::from_secs(args.wait.into());
    while Instant::now() < deadline {
        let report = client.status()?;
        let node = fenced(&report, &args.node).filter(|node| node.fence.count > before);
        if let Some(last) = node.and_then(|node| node.fence.last.as_ref()) {
            return if last.confirmed {
                Ok(format!("{} was switched off: {} confirms it", args.node, last.text))
            } else {
                // `confirm-dead` frees no vote under `majority`.
                let fix = match report.quorum.rule.known() {
                    Some(Rule::Majority) => "fix the fence device".to_owned(),
                    _ => format!(
                        "power it off manually, then run `latido confirm-dead {}`",
                        args.node
                    ),
                };
                let (node, why) = (&args.node, &last.text);
                Err(CommandError::Failed(format!("{node} could not be switched off: {why}; {fix}")))
            };
        }
        std::thread::sleep(POLL_INTERVAL);
    }
    let text = format!("timed out after {} s; see `latido status`", args.wait);
    Err(CommandError::Failed(text))
}

fn fenced<'a>(report: &'a Report, name: &str) -> Option<&'a NodeReport> {
    report.nodes.iter().find(|node| node.name.eq_ignore_ascii_case(name))
}
