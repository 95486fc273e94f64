//! `latido drbd`: DRBD status on this node, and split-brain recovery.
pub(super) mod fence_peer;
pub(super) mod serve;

use super::DaemonArgs;
use latido_api::{Client, groups_with};
use latido_node::run_dir::DEFAULT_DIR;
use latido_storage::drbd::{self, DrbdPeer, DrbdResource};
use std::fmt::Write as _;
use std::path::PathBuf;
use std::process::ExitCode;

const AFTER: &str = "\
If both nodes were written to while disconnected (a split brain), DRBD does not reconnect them
until you choose whose data to keep. `resolve` acts only on the local node, so run the same command
on both. Without --yes-really, it only shows what it would do.

Examples:
  latido drbd status
  latido drbd resolve r0 --keep alpha
  latido drbd serve r0

Exit codes: 0 success, 1 refused or failed. `fence-peer` uses DRBD's codes: 3 the peer is
inconsistent, 4 it is outdated, 5 it is unreachable, 6 it is primary or has newer data, 7 it was
fenced, 1 it is not fenced";

/// Arguments of `latido drbd`.
#[derive(clap::Args, Clone, Debug)]
#[command(after_help = AFTER)]
pub(super) struct DrbdArgs {
    #[command(subcommand)]
    what: DrbdCommand,
    /// Runtime directory of the daemon.
    #[arg(long, value_name = "DIR", default_value = DEFAULT_DIR, global = true)]
    runtime_dir: PathBuf,
}

#[derive(clap::Subcommand, Clone, Debug)]
enum DrbdCommand {
    /// Show the DRBD resources of this node.
    Status,
    /// Resolve a split brain by keeping one node's data; run this on both nodes.
    Resolve {
        /// The DRBD resource.
        name: String,
        /// The node whose data is kept.
        #[arg(long, value_name = "NODE")]
        keep: String,
        /// Confirm that the other side's changes may be discarded.
        #[arg(long)]
        yes_really: bool,
    },
    /// Continue with this node's copy, which may be stale, because the other node is lost.
    Serve {
        /// The DRBD resource.
        name: String,
        /// Confirm that the other node is off, and that its latest writes may be missing.
        #[arg(long)]
        yes_really: bool,
    },
    /// DRBD's fence-peer handler: mark the peer's data as outdated, over the heartbeat links.
    FencePeer(fence_peer::FencePeerArgs),
}

pub(super) fn run(args: &DrbdArgs) -> ExitCode {
    let place = DaemonArgs { runtime_dir: args.runtime_dir.clone() };
    let done = match &args.what {
        DrbdCommand::Status => status(),
        DrbdCommand::Serve { name, yes_really } => serve::run(&args.runtime_dir, name, *yes_really),
        DrbdCommand::FencePeer(call) => {
            let (code, why) = fence_peer::run(call, &args.runtime_dir);
            super::complain(why);
            return ExitCode::from(code);
        }
        DrbdCommand::Resolve { name, keep, yes_really } => resolve(&place, name, keep, *yes_really),
    };
    match done {
        Ok(text) if super::show(&text) => ExitCode::from(super::DONE),
        Ok(_) => ExitCode::from(super::FAILED),
        Err(why) => {
            super::complain(why);
            ExitCode::from(super::FAILED)
        }
    }
}

fn status() -> Result<String, String> {
    if !drbd::is_loaded() {
        return Ok("no DRBD resource is up here: the DRBD kernel module is not loaded\n".to_owned());
    }
    let state = drbd::picture()?;
    let lines = state.names().filter_map(|name| Some(lines(name, &state.of(name)?)));
    let text: String = lines.collect();
    Ok(if text.is_empty() { "no DRBD resource is up here\n".to_owned() } else { text })
}

/// Formats the status of a DRBD resource, with a line for each peer.
fn lines(name: &str, data: &DrbdResource) -> String {
    let obstacle = data.obstacle();
    let role = match (data.primary, &obstacle) {
        (true, None) => "writable here",
        (true, Some(_)) => "primary here, but NOT writable",
        (false, _) => "not in use here",
    };
    let disks =
        |disks: Vec<&str>| if disks.is_empty() { "no disk".into() } else { disks.join(", ") };
    let own = disks(data.volumes.iter().map(|volume| volume.disk.as_str()).collect());
    let mut text = format!("{name:<16} {role}, data {own}\n");
    text.extend(obstacle.map(|why| format!("    {why}\n")));
    for DrbdPeer { name, connection, primary, disks: there, behind, .. } in &data.peers {
        let name = if name.is_empty() { "peer" } else { name };
        let role = if *primary { ", writable there" } else { "" };
        let there = disks(there.iter().map(String::as_str).collect());
        // Writing to a String cannot fail.
        let _ = write!(text, "    {name}: {connection}{role}, data {there}");
        let _ = match behind {
            0 => writeln!(text),
            kib => writeln!(text, ", {} MiB to copy", kib.div_ceil(1024)),
        };
    }
    text
}

/// The actions to take on a node.
#[derive(Debug, PartialEq, Eq)]
enum ResolvePlan {
    /// Arguments of the `drbdadm` commands to run, in order.
    Steps(Vec<Vec<String>>),
    /// The reason why resolving is unnecessary or not yet possible.
    Not(String),
}

/// The plan for this node; `kept` is whether its data survives.
fn plan(name: &str, data: &DrbdResource, kept: bool) -> ResolvePlan {
    if data.is_connected() {
        return ResolvePlan::Not(format!("{name} is connected: there is nothing to resolve"));
    }
    let step = |words: &[&str]| {
        words.iter().copied().chain([name]).map(str::to_owned).collect::<Vec<String>>()
    };
    let mut steps = Vec::new();
    if !kept && data.primary {
        steps.push(step(&["secondary"]));
    }
    if !kept && !data.is_alone() {
        steps.push(step(&["disconnect"]));
    }
    match kept {
        false => steps.push(step(&["connect", "--discard-my-data"])),
        true if data.is_alone() => steps.push(step(&["connect"])),
        true => {
            return ResolvePlan::Not(format!(
                "{name} is already waiting for its peer: nothing to do here"
            ));
        }
    }
    ResolvePlan::Steps(steps)
}

fn resolve(place: &DaemonArgs, name: &str, keep: &str, sure: bool) -> Result<String, String> {
    let report = Client::connect(&place.runtime_dir).and_then(|mut client| client.status()).ok();
    let me = match &report {
        Some(report) => report.node.clone(),
        None => rustix::system::uname().nodename().to_string_lossy().to_lowercase(),
    };
    let known: Vec<&str> =
        report.iter().flat_map(|it| &it.nodes).map(|node| node.name.as_str()).collect();
    if !known.is_empty() && !known.contains(&keep) {
        return Err(format!("unknown node {keep}; the nodes are: {}", known.join(", ")));
    }
    let data = drbd::picture()?
        .of(name)
        .ok_or_else(|| format!("{name} is down here: run `drbdadm up {name}`"))?;
    if let Ok(volume) = latido_storage::volume::VolumeRecord::read(name) {
        volume.protect()?;
    }
    let kept = me == keep;
    let mut groups = report.iter().flat_map(|report| groups_with(report, name));
    if let Some(group) = groups.find(|group| group.owner.as_ref() == Some(&me)).map(|it| &it.name)
        && !kept
        && data.primary
    {
        return Err(format!(
            "{group} is running here on the data to be discarded. Run `latido stop --group \
             {group}` first, and `latido start --group {group}` when both nodes are done"
        ));
    }
    let others = known.into_iter().filter(|node| *node != me).collect::<Vec<_>>().join(" and ");
    let others = if others.is_empty() { "the other node".to_owned() } else { others };
    let same = format!("latido drbd resolve {name} --keep {keep} --yes-really");
    let steps = match plan(name, &data, kept) {
        ResolvePlan::Steps(steps) => steps,
        ResolvePlan::Not(why) => return Ok(format!("{why}. On {others}, run: {same}\n")),
    };
    if !sure {
        let steps: Vec<String> =
            steps.iter().map(|step| format!("  drbdadm {}\n", step.join(" "))).collect();
        let cost = match kept {
            true => format!("keep the data on {me}"),
            false => format!("permanently discard data written only on {me}"),
        };
        return Err(format!(
            "nothing was done. These commands would {cost}:\n{}To proceed, run here and on \
             {others}: {same}",
            steps.concat()
        ));
    }
    for step in &steps {
        let words: Vec<&str> = step.iter().map(String::as_str).collect();
        drbd::run("drbdadm", &words)
            .map_err(|why| format!("`drbdadm {}` failed: {why}", step.join(" ")))?;
    }
    Ok(format!(
        "done on {me}. If you have not yet, run on {others}: {same}\nDRBD then copies the data \
         from {keep}; `latido drbd status` shows the progress\n"
    ))
}
