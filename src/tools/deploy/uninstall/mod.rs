//! `latido uninstall`: removes what `latido pair` has installed, and keeps all data.
mod removal;
mod standalone;

pub(crate) use standalone::refuse_standalone;

use crate::console::{confirm, localized, say};
use crate::executor::{Consent, Plan};
use crate::members::{self, ClusterMember, MemberRole};
use crate::remote::{AgentSession, SshTarget, UNDO_SECONDS, lock_all};
use latido_api::orders::forecast;
use latido_config::VOLUMES_DIR;
use latido_inspect::forgotten::FilePurpose;
use latido_messages::{Message, msg};
use removal::MachineRemoval;
use standalone::StandaloneService;
use std::collections::BTreeMap;

/// The options of [`run`].
pub struct UninstallOptions {
    /// Uninstall from all nodes and witnesses, not only from this machine.
    pub all: bool,
    /// The ssh destinations of the other machines.
    pub hosts: Vec<SshTarget>,
    /// The nodes and witnesses to skip.
    pub without: Vec<String>,
    /// The node that goes on serving without Latido.
    pub keep_serving: Option<String>,
    /// Show the plan, but change nothing.
    pub dry_run: bool,
    /// Do not ask for confirmation.
    pub yes: bool,
}

/// Uninstalls Latido, and returns the closing message.
///
/// # Errors
/// It was refused or has failed; the message says what was changed.
pub fn run(args: &UninstallOptions) -> Result<String, String> {
    let unchanged = |why: String| localized(msg!(deploy_unchanged, why));
    // A session over a direct cable would end when the cable's address is removed.
    let open =
        |at: Option<&SshTarget>| AgentSession::open(at.map(SshTarget::without_paths).as_ref(), &[]);
    let machines = match args.all {
        true => members::connect(&args.hosts, &args.without, open).map_err(unchanged)?,
        false => vec![members::named(open(None)?)?],
    };
    lock_all(&machines)?;
    let members = affected(&machines, args).map_err(unchanged)?;
    let standalone = args
        .keep_serving
        .as_ref()
        .map(|node| StandaloneService::plan(&members, node, &args.without));
    let standalone = standalone.transpose().map_err(unchanged)?;
    let removals = members.iter().map(MachineRemoval::plan).collect::<Result<Vec<_>, _>>()?;
    removals.iter().for_each(MachineRemoval::show);
    match &standalone {
        Some(service) => service.show(),
        None => consequences(&members, args)?.into_iter().for_each(say),
    }
    for member in &members {
        member.machine.warn_if_forgotten(None, &[FilePurpose::Program], &[])?;
    }
    if args.dry_run {
        return Ok(localized(msg!(deploy_dry_run)));
    }
    if !args.yes {
        confirm()?;
    }
    if !args.all {
        members.iter().try_for_each(hand_over)?;
    }
    standalone.iter().try_for_each(StandaloneService::gather)?;
    stop_all(&members, standalone.as_ref())?;
    // This machine last, so that the command can be repeated after an error.
    let (here, others): (Vec<_>, Vec<_>) = removals.iter().partition(|it| it.is_local());
    let names: Vec<&String> = members.iter().map(ClusterMember::name).collect();
    let removed = others.into_iter().chain(here).try_for_each(MachineRemoval::carry_out);
    removed.map_err(|why| localized(msg!(uninstall_not_removed, why, names)))?;
    Ok(localized(msg!(uninstall_done, names)))
}

/// The machines in the order of their stops. Standbys come first, so that they take nothing over,
/// and witnesses last, so that the owner keeps its quorum.
fn affected<'a>(
    machines: &'a [AgentSession],
    args: &UninstallOptions,
) -> Result<Vec<ClusterMember<'a>>, String> {
    let mut members = Vec::new();
    for machine in machines {
        refuse_volumes(machine)?;
        let member = ClusterMember::read(machine)?;
        let clusters = member.witness_report()?.map_or(0, |it| it.clusters.len());
        match member.role {
            MemberRole::Witness if clusters > 1 && machine.destination.is_some() => {
                say(msg!(members_skipped, name = machine.name));
            }
            MemberRole::Node if clusters > 0 => {
                return Err(machine.error(&localized(msg!(uninstall_both_roles))));
            }
            MemberRole::Node | MemberRole::Witness => members.push(member),
        }
    }
    members.sort_by_key(|it| {
        let keeps_serving = Some(it.name()) == args.keep_serving.as_ref();
        (it.role == MemberRole::Witness, keeps_serving, it.groups().len())
    });
    Ok(members)
}

/// Fails if the machine has a volume: without Latido, its data would be out of reach.
fn refuse_volumes(machine: &AgentSession) -> Result<(), String> {
    let volumes: Vec<String> = match members::config_of(machine)?.map(|draft| draft.load()) {
        Some(Ok((config, _))) => config.volumes.into_iter().map(|volume| volume.name).collect(),
        // An invalid file may have volumes too.
        Some(Err(why)) if machine.has(VOLUMES_DIR)? => return Err(machine.error(&why)),
        Some(Err(_)) | None => Vec::new(),
    };
    volumes
        .first()
        .map_or(Ok(()), |name| Err(machine.error(&localized(msg!(uninstall_volume, name)))))
}

/// What happens to the clients and to the machines that stay.
fn consequences(
    members: &[ClusterMember<'_>],
    args: &UninstallOptions,
) -> Result<Vec<Message>, String> {
    let mut lines = Vec::new();
    if !args.all {
        for member in members {
            lines.extend(member.status.iter().flat_map(forecast::of_stop));
            for site in member.witness_report()?.unwrap_or_default().clusters {
                let missing = site.nodes.iter().find(|node| !node.heard).map(|node| &node.name);
                lines.push(msg!(uninstall_loses_vote, cluster = site.name, missing));
            }
        }
        lines.push(msg!(uninstall_others_stay));
    } else if let Some(owner) = members.iter().find(|it| !it.groups().is_empty()) {
        let groups: Vec<&String> = members.iter().flat_map(ClusterMember::groups).collect();
        lines.push(msg!(uninstall_service_ends, groups));
        if StandaloneService::plan(members, owner.name(), &args.without).is_ok() {
            lines.push(msg!(uninstall_could_keep, node = owner.name()));
        }
    }
    Ok(lines)
}

/// Moves a node's groups to the nodes that stay. Unlike a stop, that fails if they would lack files
/// or not serve.
fn hand_over(member: &ClusterMember<'_>) -> Result<(), String> {
    let (machine, Some(status)) = (member.machine, member.machine.status()?) else { return Ok(()) };
    let others = || status.nodes.iter().filter(|node| !node.me && node.is_heard());
    for group in status.groups.iter().filter(|it| it.owner.as_ref() == Some(member.name())) {
        if others().any(|node| group.prefer.contains(&node.name)) {
            let group = format!("--group={}", group.name);
            machine.start(&["latido", "switchover", &group], UNDO_SECONDS)?;
            say(machine.wait().map_err(|why| localized(msg!(uninstall_not_moved, why)))?.into());
        }
    }
    Ok(())
}

fn stop_all(
    members: &[ClusterMember<'_>],
    standalone: Option<&StandaloneService<'_>>,
) -> Result<(), String> {
    // Read the addresses now: once its peers stop, the node may lose its quorum and remove them.
    let addresses =
        standalone.map(StandaloneService::placed_addresses).transpose()?.unwrap_or_default();
    // Once a node may serve without Latido, starting Latido again would make a second owner.
    let mut alone = None;
    let mut last_owners = BTreeMap::new();
    for member in members {
        let groups = member.machine.status().ok().flatten().unwrap_or_default().groups;
        let owned = groups.into_iter().filter(|it| it.owner.as_ref() == Some(member.name()));
        last_owners.extend(owned.map(|group| (group.name, member.name())));
        let stopped = match standalone.filter(|it| it.node.name() == member.name()) {
            Some(service) => {
                let mut plan = Plan::new([member.machine]);
                plan.run(|| service.take_over(&addresses));
                let done = plan.execute(Consent::Given).map(drop);
                let is_undone = done.is_err() && matches!(member.machine.status(), Ok(Some(_)));
                alone = Some(member.name()).filter(|_| !is_undone);
                done
            }
            None => removal::stop(member),
        };
        stopped.map_err(|why| match alone {
            Some(node) => localized(msg!(uninstall_failed_alone, why, node)),
            None => localized(msg!(uninstall_failed, why)),
        })?;
    }
    for (group, node) in last_owners.into_iter().filter(|_| standalone.is_none()) {
        say(msg!(uninstall_last_owner, group, node));
    }
    Ok(())
}
