//! `latido adopt --undo`: the return to the old daemon, from any state that `adopt` can leave.
use super::inspection::OldNode;
use super::replacement::RECORD;
use super::{AdoptArgs, AdoptRequest, BothNodes};
use crate::cli::remote::{AgentSession, Destination, KnownHosts, progress, wait_until};
use crate::setup::old_daemons::OldProgram;
use latido_core::io::Phase;

/// keepalived's election takes three advertisement intervals.
const ELECTION_SECONDS: u32 = 20;
/// Heartbeat's start can take its `initdead`.
const START_SECONDS: u32 = 180;

/// The daemon that was replaced on a node, and the name of its peer.
fn record(node: &AgentSession) -> Result<Option<(OldProgram, String)>, String> {
    let text = node.read(RECORD)?.unwrap_or_default().text();
    let program = OldProgram::ALL.into_iter().find(|it| text.starts_with(it.name()));
    Ok(program.zip(text.split_whitespace().nth(2).map(str::to_owned)))
}

pub(super) fn known_peer(local: &AgentSession) -> Result<Destination, String> {
    let (_, peer) = record(local)?.ok_or(
        "`latido adopt` has replaced nothing on this node: name the other one, as in \
         `latido adopt --undo USER@PEER`",
    )?;
    KnownHosts::read(local)?.get(&peer).map_or_else(|| Destination::parse(&peer), Ok)
}

/// The error for a change that could neither be finished nor reverted.
pub(super) fn unfinished(nodes: &BothNodes, why: &str) -> String {
    let peer = nodes[1].destination.as_ref().map(Destination::to_string).unwrap_or_default();
    format!(
        "{why}\n  unfinished: there may be no standby. Do not start either daemon by hand. See \
         `latido status` on both nodes; unless they work as a pair, fix the cause and run \
         `latido adopt --undo {peer}`"
    )
}

pub(super) fn run(nodes: &mut BothNodes, args: &AdoptArgs) -> Result<String, String> {
    let found = record(&nodes[0])?.or(record(&nodes[1])?);
    let (program, _) =
        found.ok_or("nothing to undo: `latido adopt` has replaced nothing on these nodes")?;
    let name = program.name();
    for (node, other) in [(&nodes[0], &nodes[1]), (&nodes[1], &nodes[0])] {
        // A third node that ran Latido would take the addresses, too.
        let has_others = node.status()?.is_some_and(|it| it.nodes.len() > 2);
        if has_others || record(node)?.is_some_and(|(_, peer)| peer != other.name) {
            return Err(node.error("these two nodes are not the whole pair that was adopted"));
        }
        if !node.test(&["systemctl", "cat", name])?.success {
            return Err(node.error(&format!("{name} is no longer installed")));
        }
    }
    progress(format_args!(
        "Plan: stop and disable Latido on both nodes, then start {name} with its own files.\n\
         Groups that Latido runs are stopped, and are unavailable until {name} has started them."
    ));
    if !super::is_confirmed(args)? {
        return Ok(super::DRY_RUN.to_owned());
    }
    let _uninterrupted = super::ignore_interruptions();
    go_back(nodes, program, args).map_err(|why| match super::both_run_latido(nodes) {
        Ok(true) => format!("{why}\n  reverted: Latido is in charge on both nodes"),
        _ => unfinished(nodes, &why),
    })?;
    await_addresses(nodes, START_SECONDS).or_else(|why| match nodes[1].is_lost() {
        true => Ok(()),
        false => Err(format!("{name} is running on both nodes, but {why}; see its log")),
    })?;
    Ok(format!("{name} is in charge on both nodes; Latido is disabled, and its files are kept"))
}

/// Returns both nodes to the old daemon, with a second attempt if the connection is lost.
pub(super) fn go_back(
    nodes: &mut BothNodes,
    program: OldProgram,
    args: &AdoptArgs,
) -> Result<(), String> {
    match attempt(nodes, program) {
        Err(_) if nodes.iter().any(AgentSession::is_lost) => {
            super::reconnect(nodes, args)?;
            attempt(nodes, program)
        }
        outcome => outcome,
    }
}

fn attempt(nodes: &BothNodes, program: OldProgram) -> Result<(), String> {
    let groups = |node: &AgentSession| {
        let status = node.status()?;
        Ok::<_, String>(
            status.map(|it| it.groups.iter().filter(|it| it.local == Phase::Running).count()),
        )
    };
    let [mut owner, mut standby] = nodes.each_ref();
    let both_ran = super::both_run_latido(nodes)?;
    if groups(owner)? < groups(standby)? {
        (owner, standby) = (standby, owner);
    }
    let is_due =
        |node: &AgentSession| Ok::<_, String>(record(node)?.is_some() || node.status()?.is_some());
    let revert = |node: &AgentSession| {
        node.adopt::<()>(AdoptRequest::Revert(program))?;
        progress(format_args!("{}: {} has replaced Latido", node.name, program.name()));
        Ok::<_, String>(())
    };
    let standby_is_due = is_due(standby)?;
    if standby_is_due {
        standby.run(&["systemctl", "disable", "--now", "latido"])?;
        standby.run(&["sync", "-f", "/etc/systemd/system"])?;
        progress(format_args!("{}: Latido has stopped", standby.name));
    }
    if is_due(owner)?
        && let Err(why) = revert(owner)
    {
        if both_ran && owner.status()?.is_some() {
            standby.run(&["systemctl", "enable", "--now", "latido"])?;
        }
        return Err(why);
    }
    if standby_is_due {
        // With `nopreempt`, the first to start keeps the addresses. Heartbeat waits for its peer.
        if program == OldProgram::Keepalived && both_ran {
            let _ = await_addresses(std::slice::from_ref(owner), ELECTION_SECONDS);
        }
        revert(standby)?;
    }
    Ok(())
}

/// Waits until each address of the old daemon is on one of these nodes.
fn await_addresses(nodes: &[AgentSession], seconds: u32) -> Result<(), String> {
    for address in nodes[0].adopt::<OldNode>(AdoptRequest::Inspect)?.daemon.addresses {
        wait_until(seconds, &mut || {
            for node in nodes {
                if node.survey(&address.to_string())?.has_address {
                    return Ok(None);
                }
            }
            Ok(Some(format!("no node has {address}")))
        })?;
    }
    Ok(())
}
