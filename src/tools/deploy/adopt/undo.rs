//! `latido adopt --undo`: the return to the old daemon, from any state that `adopt` can leave.
use super::inspection::OldNode;
use super::replacement::{RECORD, awaiting_peer};
use super::{AdoptOptions, AdoptRequest, BothNodes};
use crate::remote::{AgentSession, FileContents, KnownHosts, SshTarget, progress, wait_until};
use latido_api::report::Report;
use latido_core::io::Phase;
use latido_inspect::old_daemons::OldProgram;
use latido_platform::systemd;
use std::time::{Duration, Instant};

/// Timeouts for the old daemons to acquire their addresses. Heartbeat may wait for `initdead` at
/// start-up.
const KEEPALIVED_SECONDS: u32 = 45;
const HEARTBEAT_SECONDS: u32 = 180;
/// The default time after which keepalived takes over if it receives no advertisements.
const ELECTION: Duration = Duration::from_secs(4);
/// The owner's head start over the standby, for Latido; the next constant is for keepalived.
const HEAD_START_SECONDS: u32 = 6;
const FIRST_ELECTION_SECONDS: u32 = 16;
/// The time within which two owners that can communicate resolve their conflict.
const PREEMPTION: Duration = Duration::from_secs(2);

/// Reads a node's adoption record: the daemon that was replaced, and the name of the node's peer.
fn record(node: &AgentSession) -> Result<Option<(OldProgram, String)>, String> {
    let text = node.read(RECORD)?.unwrap_or_default().text();
    let program = OldProgram::ALL.into_iter().find(|it| text.starts_with(it.name()));
    Ok(program.zip(text.split_whitespace().nth(2).map(str::to_owned)))
}

pub(super) fn write_record(
    node: &AgentSession,
    program: OldProgram,
    was_enabled: bool,
    peer: &AgentSession,
) -> Result<(), String> {
    let at_boot = if was_enabled { "enable" } else { "disable" };
    node.write(
        RECORD,
        &FileContents::new(&format!("{} {at_boot} {}\n", program.name(), peer.name), 0o644),
    )
}

pub(super) fn known_peer(local: &AgentSession) -> Result<SshTarget, String> {
    let (_, peer) = record(local)?.ok_or(
        "`latido adopt` has replaced nothing on this node: name the other one, as in \
         `latido adopt --undo USER@PEER`",
    )?;
    KnownHosts::read(local)?.get(&peer).map_or_else(|| SshTarget::parse(&peer), Ok)
}

/// The error for a change that could neither be finished nor reverted.
pub(super) fn unfinished(nodes: &BothNodes, why: &str) -> String {
    let peer = nodes[1].destination.as_ref().map(SshTarget::to_string).unwrap_or_default();
    format!(
        "{why}\n  unfinished: there may be no standby, and no service if the owner is down. Unless \
         `latido status` shows a working pair, fix the cause and run `latido adopt --undo {peer}`. \
         If a node stays off, see \"If something fails\" in docs/adopt.md"
    )
}

pub(super) fn run(nodes: &mut BothNodes, args: &AdoptOptions) -> Result<String, String> {
    let found = record(&nodes[0])?.or(record(&nodes[1])?);
    let (program, _) =
        found.ok_or("nothing to undo: `latido adopt` has replaced nothing on these nodes")?;
    let (name, both_ran) = (program.name(), super::both_run_latido(nodes)?);
    preflight(nodes, program, args.force)?;
    progress(format_args!(
        "Plan: stop and disable Latido on both nodes, then start {name} with its own files.\n\
         Groups that Latido runs are stopped, and are unavailable until {name} has started them."
    ));
    if !crate::executor::Consent::of(args.dry_run, args.yes).obtain()? {
        return Ok(super::DRY_RUN.to_owned());
    }
    let owner = main_owner(nodes)?;
    // A node that was reinstalled after the adoption has no record.
    for (node, other) in nodes.iter().zip(nodes.iter().rev()) {
        if record(node)?.is_none() {
            write_record(node, program, true, other)?;
            node.commit()?;
        }
    }
    let _uninterrupted = super::ignore_interruptions();
    if let Err(why) = go_back(nodes, program, args) {
        return Err(match both_ran && resume(nodes, program, owner).is_ok() {
            true => format!("{why}\n  reverted: Latido is in charge on both nodes"),
            false => unfinished(nodes, &why),
        });
    }
    Ok(format!("{name} is in charge on both nodes; Latido is disabled, and its files are kept"))
}

fn preflight(nodes: &BothNodes, program: OldProgram, force: bool) -> Result<(), String> {
    let name = program.name();
    for (node, other) in nodes.iter().zip(nodes.iter().rev()) {
        if node.status()?.is_some_and(|it| it.nodes.len() > 2) {
            return Err(node.error("the cluster has more nodes now: reduce it to the pair first"));
        }
        if let Some((_, peer)) = record(node)?.filter(|(_, peer)| *peer != other.name) {
            return Err(node.error(&format!("it was adopted with {peer}: name that node as PEER")));
        }
        if !node.test(&systemd::command_line(&["cat", name]))?.success {
            return Err(node.error(&format!("{name} is not installed: install it first")));
        }
        if !force && let Err(why) = node.adopt::<()>(AdoptRequest::TryRevert(program)) {
            return Err(format!("{why}\n  nothing was changed: correct that, or add --force"));
        }
    }
    Ok(())
}

/// The index of the node on which Latido runs the most groups.
fn main_owner(nodes: &BothNodes) -> Result<usize, String> {
    let running =
        |status: Report| status.groups.iter().filter(|it| it.local == Phase::Running).count();
    Ok(usize::from(nodes[0].status()?.map(running) < nodes[1].status()?.map(running)))
}

/// Returns to Latido after a failed undo.
fn resume(nodes: &BothNodes, program: OldProgram, owner: usize) -> Result<(), String> {
    let (owner, standby) = (&nodes[owner], &nodes[1 - owner]);
    // Fail early if a connection is lost, before stopping anything that serves clients.
    super::both_run_latido(nodes)?;
    standby.run(&systemd::command_line(&["disable", "--now", program.name()]))?;
    owner.run(&["rm", "-f", &awaiting_peer()])?;
    owner.adopt::<()>(AdoptRequest::Resume(program))?;
    // A head start keeps the groups on the owner. It is limited, as `initial_dead` may be long.
    let _ = wait_until(HEAD_START_SECONDS, &mut || {
        Ok(owner.report()?.groups.into_iter().find(|it| it.owner.is_none()).map(|it| it.name))
    });
    standby.adopt(AdoptRequest::Resume(program))
}

/// Returns both nodes to the old daemon, with a second attempt if the connection is lost.
pub(super) fn go_back(
    nodes: &mut BothNodes,
    program: OldProgram,
    args: &AdoptOptions,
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
    let (both_ran, owner) = (super::both_run_latido(nodes)?, main_owner(nodes)?);
    let (owner, standby) = (&nodes[owner], &nodes[1 - owner]);
    let is_due = |node| record(node).map(|found| found.is_some());
    let revert = |node: &AgentSession| {
        node.adopt::<()>(AdoptRequest::Revert(program))?;
        progress(format_args!("{}: {} has replaced Latido", node.name, program.name()));
        Ok::<_, String>(())
    };
    if standby.status()?.is_some() {
        // If the standby reboots now, this marker makes it wait for Latido on the owner.
        standby.write(&awaiting_peer(), &FileContents::new("", 0o644))?;
        standby.commit()?;
        standby.run(&systemd::command_line(&["stop", "latido"]))?;
        progress(format_args!("{}: Latido has stopped", standby.name));
    }
    if is_due(owner)? {
        revert(owner)?;
    }
    // Give keepalived's owner a head start: with `nopreempt`, the first to start keeps the
    // addresses. Heartbeat waits for its peer anyway.
    let is_keepalived = program == OldProgram::Keepalived;
    if is_keepalived && both_ran {
        let _ = await_one_owner(std::slice::from_ref(owner), FIRST_ELECTION_SECONDS);
    }
    if is_due(standby)? {
        revert(standby)?;
    }
    if is_keepalived {
        std::thread::sleep(ELECTION);
    }
    await_one_owner(nodes, if is_keepalived { KEEPALIVED_SECONDS } else { HEARTBEAT_SECONDS })?;
    nodes
        .iter()
        .rev()
        .try_for_each(|node| node.run(&["rm", "-f", RECORD, &awaiting_peer()]).map(drop))
}

/// Waits until each address of the old daemon is on exactly one of these nodes.
fn await_one_owner(nodes: &[AgentSession], seconds: u32) -> Result<(), String> {
    let mut addresses = Vec::new();
    for node in nodes {
        addresses = node.adopt::<OldNode>(AdoptRequest::Inspect)?.daemon.addresses;
    }
    for address in addresses.iter().map(ToString::to_string) {
        let mut doubled: Option<Instant> = None;
        wait_until(seconds, &mut || {
            let mut owners = 0;
            for node in nodes {
                owners += usize::from(node.survey(&address)?.has_address);
            }
            if owners > 1 && doubled.get_or_insert_with(Instant::now).elapsed() > PREEMPTION {
                return Err(format!(
                    "both nodes have taken {address}: the old daemons do not hear each other. For \
                     keepalived, compare the files; firewalls must let in IP protocol 112"
                ));
            }
            Ok((owners != 1).then(|| format!("{address} has no owner; see the old daemon's log")))
        })?;
    }
    Ok(())
}
