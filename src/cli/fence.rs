//! `latido fence` and `latido confirm-dead`: commands that switch a machine off or declare it dead.
use super::DaemonArgs;
use super::command::{CommandError, conclude};
use latido_api::report::{NodeReport, Report};
use latido_api::{Client, Order};
use latido_core::Rule;
use std::process::ExitCode;
use std::time::{Duration, Instant};

/// Between two looks at the status.
const LOOK: Duration = Duration::from_millis(20);

const FENCE: &str = "\
The node's devices are tried in their order (docs/fencing.md): off, confirmed, then on. What ran
there is not stopped in order. Without --yes-really nothing happens, and you are told what would.

Exit codes: 0 it was certainly off, 1 refused or failed, 3 no daemon runs here";
const CONFIRM: &str = "\
For when you have pulled the plug yourself: this node then takes the other's groups as if it had
fenced it. It does not look: you vouch. Without --yes-really nothing happens, and you are told for
what. Refused while the node is heard, and under the rule majority.

Exit codes: 0 believed, 1 refused, 3 no daemon runs here";

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = FENCE)]
pub(super) struct FenceArgs {
    /// The node whose power is switched off and on.
    node: String,
    /// It is meant.
    #[arg(long)]
    yes_really: bool,
    /// Wait at most so long for the outcome.
    #[arg(long, value_name = "SECONDS", default_value_t = 300)]
    wait: u32,
    #[command(flatten)]
    place: DaemonArgs,
}

#[derive(clap::Args, Clone, Debug)]
#[command(after_help = CONFIRM)]
pub(super) struct ConfirmArgs {
    /// The node that is off.
    node: String,
    /// It is meant.
    #[arg(long)]
    yes_really: bool,
    #[command(flatten)]
    place: DaemonArgs,
}

pub(super) fn confirm_dead(args: &ConfirmArgs) -> ExitCode {
    let done = || {
        let mut client = Client::connect(&args.place.runtime_dir)?;
        client.order_node(Order::ConfirmDead, &args.node, args.yes_really)?;
        Ok(format!("{}: you vouch that it is off; what it owned is taken over", args.node))
    };
    conclude(Order::ConfirmDead, done())
}

/// Has a node's power switched off and on, and waits for the outcome.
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
                // Under `majority` nobody's word counts for a node.
                let cure = match report.quorum.rule.known() {
                    Some(Rule::Majority) => "mend the device".to_owned(),
                    _ => format!("pull its plug, then: latido confirm-dead {}", args.node),
                };
                let (node, why) = (&args.node, &last.text);
                Err(CommandError::Failed(format!(
                    "{node} could not be switched off: {why}; {cure}"
                )))
            };
        }
        std::thread::sleep(LOOK);
    }
    let text = format!("not done after {} s; see `latido status`", args.wait);
    Err(CommandError::Failed(text))
}

fn fenced<'a>(report: &'a Report, name: &str) -> Option<&'a NodeReport> {
    report.nodes.iter().find(|node| node.name.eq_ignore_ascii_case(name))
}
