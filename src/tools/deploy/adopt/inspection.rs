//! The agent's requests for `latido adopt`, and the handlers of the read-only ones.
use super::replacement;
use crate::remote::agent::output_of;
use crate::remote::{ConfigDraft, Transaction, encode, wait_until};
use latido_checks::CheckError;
use latido_config::{ConfigSource, HA_DIR, NodeConfig, Resource, ResourceSpec, migrate};
use latido_core::id::{GroupId, GroupSet};
use latido_import::{HostFiles, LocalFiles, load};
use latido_inspect::check::LocalNetwork;
use latido_inspect::check::now::{run_server_checks, run_tracked};
use latido_inspect::old_daemons::{OldDaemon, OldProgram};
use latido_node::run_dir::Adoption;
use latido_platform::netlink::Interface;
use latido_platform::process_list::ListedProcess;
use latido_platform::systemd;
use latido_platform::virtual_mac;
use serde::{Deserialize, Serialize};
use std::path::Path;

/// How long to wait for Heartbeat to finish a resource transition.
const TRANSITION_SECONDS: u32 = 60;

/// A request from `latido adopt` to the agent. The reply is a `Result<T, String>`, where `T` is
/// `()` unless the variant names a type.
#[derive(Serialize, Deserialize)]
pub(crate) enum AdoptRequest {
    /// Inspects the old daemon. Returns `OldNode`.
    Inspect,
    /// Returns `NodeReadiness`. The flag is whether to run the checks.
    Readiness(OldProgram, ConfigDraft, bool),
    /// Returns the names in a directory, as `Vec<String>`.
    List(String),
    /// Replaces the old daemon by Latido, and commits.
    Replace(OldProgram, Adoption),
    /// Replaces Latido by the old daemon.
    Revert(OldProgram),
    /// Fails if the old daemon would not work.
    TryRevert(OldProgram),
    /// Returns to Latido after a `Revert`.
    Resume(OldProgram),
}

impl AdoptRequest {
    /// Executes the request, and returns the encoded reply.
    pub(crate) fn answer(self, changes: &mut Transaction) -> Vec<u8> {
        match self {
            Self::Inspect => encode(&inspect()),
            Self::Readiness(program, draft, checks) => encode(&readiness(program, &draft, checks)),
            Self::List(dir) => encode(&Ok::<_, String>(LocalFiles.list(Path::new(&dir)))),
            Self::Replace(program, groups) => {
                encode(&replacement::replace(program, groups, changes))
            }
            Self::Revert(program) => encode(&replacement::revert(program)),
            Self::TryRevert(program) => encode(&try_revert(program)),
            Self::Resume(program) => encode(&replacement::resume(program)),
        }
    }
}

/// The daemon to be replaced on one node.
#[derive(Serialize, Deserialize)]
pub(super) struct OldNode {
    pub(super) daemon: OldDaemon,
    pub(super) enabled: bool,
    /// For Heartbeat: this node's name, and its files as a `latido.toml`.
    pub(super) heartbeat: Option<(String, String)>,
    pub(super) warnings: Vec<String>,
}

fn inspect() -> Result<OldNode, String> {
    let mut running = OldDaemon::running();
    running.retain(|it| it.program != OldProgram::Ucarp);
    let daemon = running.pop().ok_or(
        "neither keepalived nor Heartbeat is running: start it, or set up a new pair with \
         `latido pair`",
    )?;
    let name = daemon.program.name();
    if !running.is_empty() || output_of(&systemd::command_line(&["is-active", name])).is_err() {
        return Err(format!(
            "only a single {name} that systemd runs as {name}.service can be replaced: see \
             \"By hand\" in docs/adopt.md"
        ));
    }
    let mut node = OldNode {
        enabled: daemon.program.is_enabled(),
        daemon,
        heartbeat: None,
        warnings: Vec::new(),
    };
    if node.daemon.program == OldProgram::Heartbeat {
        let loaded = load(&ConfigSource::Heartbeat(HA_DIR.into()));
        node.warnings = loaded.diagnostics.iter().map(|it| it.render(false)).collect();
        let config = loaded.config.ok_or_else(|| node.warnings.join("\n"))?;
        node.heartbeat = Some((config.nodes[config.find_node(None)?].clone(), migrate(&config)));
    }
    Ok(node)
}

fn try_revert(program: OldProgram) -> Result<(), String> {
    let OldDaemon { path, addresses, .. } = OldDaemon::configured(program);
    if !Path::new(&path).exists() {
        return Err(format!("{path} is missing"));
    }
    let config = ConfigSource::find(None, None).ok().and_then(|source| load(&source).config);
    let mut ours = config.iter().flat_map(|it| it.addresses()).map(|it| it.address);
    if let Some(address) = ours.find(|it| !addresses.contains(it)) {
        return Err(format!("{address} would have no owner: {path} does not configure it"));
    }
    // Only a missing interface counts: keepalived starts despite other errors from `-t`.
    if program == OldProgram::Keepalived
        && let Err(text) = output_of(&["keepalived", "-t", "-f", &path])
        && text.contains("Non-existent interface")
    {
        return Err(format!("keepalived would not start:\n{text}"));
    }
    Ok(())
}

/// The groups that a node runs, and the results of its checks.
#[derive(Default, Serialize, Deserialize)]
pub(super) struct NodeReadiness {
    pub(super) owned: GroupSet,
    /// The groups with a tracked check that fails here.
    pub(super) failing: GroupSet,
    /// Each failure, and whether it blocks the adoption.
    pub(super) failures: Vec<(String, bool)>,
}

fn readiness(
    program: OldProgram,
    draft: &ConfigDraft,
    checks: bool,
) -> Result<NodeReadiness, String> {
    let (config, me) = draft.load()?;
    let mut found = NodeReadiness::default();
    if program == OldProgram::Heartbeat {
        found.owned = heartbeat_groups(&config, me)?;
    }
    found.owned = by_addresses(&config, found.owned)?;
    if !checks {
        return Ok(found);
    }
    for (check, ran) in run_tracked(&config, me) {
        let Some(text) = ran.failure() else { continue };
        let mut is_serious = matches!(ran.answer, Err(CheckError::NotRun(_)));
        for id in check.groups.iter().filter_map(|(index, _)| GroupId::new(*index)) {
            found.failing.set(id, true);
            is_serious |= found.owned.contains(id);
        }
        found.failures.push((text, is_serious));
    }
    for service in &config.balance.services {
        let why = run_server_checks(service, &service.servers);
        let text = why.map(|why| format!("no real server of {} is up: {why}", service.rule.key));
        found.failures.extend(text.map(|text| (text, true)));
    }
    let problems = match program {
        OldProgram::Heartbeat => without_status(&config, found.owned),
        _ => renamed_in_firewall(&config),
    };
    found.failures.extend(problems.into_iter().map(|text| (text, true)));
    Ok(found)
}

/// Reports owned resources whose `status` action fails. Heartbeat would start them again when its
/// peer stops, and so might Latido.
fn without_status(config: &NodeConfig, owned: GroupSet) -> Vec<String> {
    let mut problems = Vec::new();
    for (_, group) in GroupId::all().zip(&config.groups).filter(|it| owned.contains(it.0)) {
        for Resource { name, kind, .. } in &group.resources {
            if matches!(kind, ResourceSpec::Service { .. } | ResourceSpec::Script { .. })
                && output_of(&["/usr/share/heartbeat/ResourceManager", "status", name]).is_err()
            {
                problems.push(format!(
                    "the `status` of {name} does not say \"running\", so it would be started \
                     again\n    fix: correct its script; --force is safe if a second `start` is"
                ));
            }
        }
    }
    problems
}

/// Finds firewall rules that name a virtual MAC's interface. They would stop matching when its
/// group moves.
fn renamed_in_firewall(config: &NodeConfig) -> Vec<String> {
    let mut links = LocalNetwork::read(&[]).unwrap_or_default().links;
    links.retain(|link| {
        link.mac.is_some() && config.addresses().any(|it| it.virtual_mac == link.mac)
    });
    let commands = [&["nft", "list", "ruleset"][..], &["iptables-save"], &["ip6tables-save"]];
    let listings =
        commands.iter().filter(|_| !links.is_empty()).filter_map(|it| output_of(it).ok());
    // Ignore keepalived's own tables, which will be removed.
    let is_own =
        |table: &&str| table.lines().next().is_some_and(|it| it.ends_with(" keepalived {"));
    let rules: String =
        listings.collect::<String>().split("table ").filter(|it| !is_own(it)).collect();
    let names = |name: &str| {
        rules.split([' ', '"', '\n']).any(|word| {
            word == name
                || word
                    .strip_suffix(['*', '+'])
                    .is_some_and(|it| !it.is_empty() && name.starts_with(it))
        })
    };
    let problem =
        |link: Interface| {
            let (old, new) = (&link.name, virtual_mac::name(link.mac?));
            (names(old) && !names(&new)).then(|| format!(
                "the firewall names {old}, which becomes {new} when its group moves\n    fix: add \
                 the same rules for {new} (with nftables, use `iifname` and `oifname`)"))
        };
    links.into_iter().filter_map(problem).collect()
}

/// The groups whose addresses are on this machine. Groups without addresses are taken from `owned`.
pub(super) fn by_addresses(config: &NodeConfig, mut owned: GroupSet) -> Result<GroupSet, String> {
    for (id, group) in GroupId::all().zip(&config.groups).filter(|it| it.1.has_address()) {
        owned.set(id, latido_resource::has_addresses_of(group)?);
    }
    Ok(owned)
}

/// Waits until Heartbeat is idle, and returns the groups that it reports as running on this node.
fn heartbeat_groups(config: &NodeConfig, me: usize) -> Result<GroupSet, String> {
    let mut held = String::new();
    wait_until(TRANSITION_SECONDS, &mut || {
        held = output_of(&["cl_status", "rscstatus"])?;
        let scripts = ["ResourceManager", "mach_down", "req_resource", "harc"];
        let is_busy = held == "transition"
            || ListedProcess::all()
                .any(|it| scripts.contains(&&*it.name) && it.may_configure_network());
        Ok(is_busy.then(|| "Heartbeat is starting or stopping resources".to_owned()))
    })?;
    let mut owned = GroupSet::EMPTY;
    for (id, group) in GroupId::all().zip(&config.groups) {
        let kind = if group.prefer.first() == Some(&me) { "local" } else { "foreign" };
        owned.set(id, held == "all" || held == kind);
    }
    Ok(owned)
}
