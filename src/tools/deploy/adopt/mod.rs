//! `latido adopt`: replaces a running keepalived or Heartbeat on both nodes.
//!
//! Latido and the old daemon do not interoperate, so only one of them may be a candidate for an
//! address at any time. The standby is replaced first, and claims nothing until it receives
//! heartbeats from Latido on the owner. Each node's replacement is a single request to its agent,
//! which finishes or reverts it even if the connection is lost. docs/adopt.md has the sequence.
mod inspection;
mod plan;
mod preflight;
mod replacement;
mod undo;

pub(super) use inspection::AdoptRequest;

use crate::executor::{Consent, Demand, Goal};
use crate::remote::{AgentSession, SshTarget, lock_all, progress, wait_until};
use inspection::NodeReadiness;
use latido_api::health::health_line;
use latido_inspect::forgotten::FilePurpose;
use latido_platform::signal::{self, Signals};
use plan::{AdoptPlan, AdoptedNode};
use std::cell::OnceCell;
use std::path::PathBuf;

/// Timeouts for the first heartbeats, for the groups to run, and for reconnecting.
const MEET_SECONDS: u32 = 20;
const SERVE_SECONDS: u32 = 90;
const RECONNECT_SECONDS: u32 = 60;

/// The options of [`run`].
pub struct AdoptOptions {
    /// The ssh destination of the other node.
    pub peer: Option<SshTarget>,
    /// Return to the old daemon; clients wait while it starts.
    pub undo: bool,
    /// Install this latido.toml, such as the edited output of `latido migrate`.
    pub config: Option<PathBuf>,
    /// Latido binaries for other architectures, or release or build directories to search.
    pub program: Vec<PathBuf>,
    /// Run the tests and show the plan, but change nothing.
    pub dry_run: bool,
    /// Do not ask for confirmation.
    pub yes: bool,
    /// Continue although a test finds a problem, or the conversion is not exact.
    pub force: bool,
}

/// The agents on this node and on its peer.
type BothNodes = [AgentSession; 2];

/// Replaces or restores the old daemon, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says what was changed.
pub fn run(args: &AdoptOptions) -> Result<String, String> {
    let command = if args.undo { undo::run } else { adopt };
    command(&mut connect(args)?, args)
}

fn connect(args: &AdoptOptions) -> Result<BothNodes, String> {
    let local = AgentSession::open(None, &[])?;
    let peer = args.peer.clone().map_or_else(|| undo::known_peer(&local), Ok)?;
    progress(format_args!("Connecting to {peer}"));
    let nodes = [local, AgentSession::open(Some(&peer), &args.program)?];
    lock_all(&nodes).map(|()| nodes)
}

/// Replaces a lost connection. Taking the lock waits for the old agent to finish its request.
fn reconnect(nodes: &mut BothNodes, args: &AdoptOptions) -> Result<(), String> {
    for node in nodes.iter_mut().filter(|node| node.is_lost()) {
        progress(format_args!("Lost the connection to {}; connecting again", node.name));
        wait_until(RECONNECT_SECONDS, &mut || {
            let opened = AgentSession::open(node.destination.as_ref(), &args.program);
            Ok(opened
                .map(|new| *node = new)
                .err()
                .inspect(|_| std::thread::sleep(std::time::Duration::from_secs(2))))
        })?;
        lock_all(std::slice::from_ref(node))?;
    }
    Ok(())
}

/// Ignores Ctrl-C, SIGTERM and a closed terminal, which would leave the change half done.
fn ignore_interruptions() -> Option<Signals> {
    Signals::install(&[signal::HANGUP, signal::INTERRUPT, signal::TERMINATE]).ok()
}

const DRY_RUN: &str = "dry run, nothing was changed";

fn both_run_latido(nodes: &BothNodes) -> Result<bool, String> {
    Ok(nodes[0].status()?.is_some() && nodes[1].status()?.is_some())
}

fn adopt(nodes: &mut BothNodes, args: &AdoptOptions) -> Result<String, String> {
    if both_run_latido(nodes)? {
        progress(format_args!("Both nodes already run Latido; nothing is changed."));
        return verify(nodes);
    }
    let mut plan = AdoptPlan::new(nodes, args)?;
    let problems = preflight::run(nodes, &mut plan)?;
    let uninterrupted = OnceCell::new();
    let mut steps = plan.preparation(nodes);
    steps.run(|| {
        uninterrupted.get_or_init(ignore_interruptions);
        replace(nodes, &plan)
    });
    steps.show();
    for (node, planned) in nodes.iter().zip(&plan.nodes) {
        node.warn_if_forgotten(Some(&planned.draft), &FilePurpose::OF_NODE, &[])?;
    }
    if problems > 0 && !args.force {
        return Err("nothing was changed: fix the problems above, or add --force".to_owned());
    }
    // Once a daemon may have been replaced, only `recover` knows the way back.
    let way_back = |why| if uninterrupted.get().is_some() { why } else { steps.roll_back(why) };
    let outcome = steps.execute_or(Consent::of(args.dry_run, args.yes), way_back);
    drop(steps);
    if uninterrupted.get().is_none() {
        return outcome.map(|_| DRY_RUN.to_owned());
    }
    outcome.and_then(|_| verify(nodes)).or_else(|why| {
        progress(format_args!("A step has failed. Recovering."));
        let old = plan.program.name();
        match recover(nodes, &plan, args) {
            Ok(Some(finished)) => Ok(finished),
            Ok(None) => Err(format!("{why}\n  reverted: {old} is in charge on both nodes")),
            Err(stuck) => Err(undo::unfinished(nodes, &format!("{why}\n  {stuck}"))),
        }
    })
}

fn replace(nodes: &BothNodes, plan: &AdoptPlan) -> Result<(), String> {
    for owners in [false, true] {
        let is_due = |(_, it): &(_, &AdoptedNode)| it.adoption.owned.is_empty() != owners;
        let due = || nodes.iter().zip(&plan.nodes).filter(is_due).rev();
        // Check again: confirming may have taken hours, and Heartbeat is busy after its peer stops.
        for (node, planned) in nodes.iter().zip(&plan.nodes).filter(|it| !owners || is_due(it)) {
            let request = AdoptRequest::Readiness(plan.program, planned.draft.clone(), false);
            if node.adopt::<NodeReadiness>(request)?.owned != planned.adoption.owned {
                return Err(node.error(replacement::MOVED));
            }
        }
        // If both nodes own groups, replace both daemons at once. Otherwise one node would take
        // over from the other.
        for (node, planned) in due() {
            node.start_adopt(AdoptRequest::Replace(plan.program, planned.adoption))?;
        }
        for (node, _) in due() {
            node.reply::<()>()?;
            progress(format_args!("{}: Latido has replaced {}", node.name, plan.program.name()));
        }
    }
    Ok(())
}

/// Reverts to the old daemon, unless the adoption succeeded and only the connection was lost.
fn recover(
    nodes: &mut BothNodes,
    plan: &AdoptPlan,
    args: &AdoptOptions,
) -> Result<Option<String>, String> {
    // This discards only the preparations of a node that was not replaced.
    nodes.iter().for_each(|node| _ = node.roll_back());
    let was_lost = nodes.iter().any(AgentSession::is_lost);
    reconnect(nodes, args)?;
    if was_lost
        && both_run_latido(nodes)?
        && let Ok(finished) = verify(nodes)
    {
        return Ok(Some(finished));
    }
    undo::go_back(nodes, plan.program, args).map(|()| None)
}

/// Waits until the nodes receive each other's heartbeats and the groups are running, and returns
/// the closing message.
fn verify(nodes: &BothNodes) -> Result<String, String> {
    for node in nodes {
        Goal::new([Demand::Heard]).wait(node, MEET_SECONDS)?;
        wait_until(MEET_SECONDS, &mut || {
            let waits = node.read(&replacement::awaiting_peer())?.is_some();
            Ok(waits.then(|| node.error("no heartbeats arrive from the other node")))
        })?;
    }
    Goal::new([Demand::Running]).wait(&nodes[0], SERVE_SECONDS)?;
    // Briefly wait for link and check results, which affect only the closing message.
    let _ = Goal::new([Demand::Serving, Demand::NoProblem]).wait(&nodes[0], 5);
    let status = nodes[0].report()?;
    let mut lines = vec![format!("Latido is running on {} and {}", nodes[0].name, nodes[1].name)];
    lines.extend(status.groups.iter().map(|it| String::from(health_line(it, &status))));
    lines.extend(status.problems.iter().map(|problem| format!("Problem: {problem}")));
    lines.push("To test the pair: `latido switchover`. To go back: `latido adopt --undo`".into());
    Ok(lines.join("\n  "))
}
