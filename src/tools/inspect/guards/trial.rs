//! The guard that runs a new configuration's checks once: a typo in a required check would stop its
//! group on all nodes.
use super::{Objection, ObjectionWeight, ProposedChange};
use crate::check::now::{run_server_checks, run_tracked};
use latido_api::Client;
use latido_api::balance::{RealServerState, VirtualServiceReport};
use latido_config::{NodeConfig, VirtualService};
use latido_messages::msg;
use std::net::IpAddr;

/// Why clients would lose their service.
pub(super) fn outage(change: &ProposedChange<'_>) -> Vec<Objection> {
    let (Some(old), Some(running)) = (change.old, change.running) else { return Vec::new() };
    let (old, new) = (old.config, change.new.config);
    let servers = || {
        let mut client = Client::connect(&running.runtime_dir).ok()?;
        without_servers(&client.balance().ok()?.services, new)
    };
    let why = (old.balance != new.balance)
        .then(servers)
        .flatten()
        .or_else(|| failing_check(old, new.clone(), &running.status.node));
    Vec::from_iter(why.map(problem))
}

/// A check that uses an address which the change removes.
pub(super) fn removed_address(change: &ProposedChange<'_>) -> Vec<Objection> {
    let why = change.old.and_then(|old| check_of_removed_address(old.config, change.new.config));
    Vec::from_iter(why.map(problem))
}

fn problem(why: String) -> Objection {
    Objection::new(ObjectionWeight::Problem, why, msg!(guard_outage_fix))
}

/// A check of a floating address that `new` removes. It passes now, and would then fail everywhere.
fn check_of_removed_address(old: &NodeConfig, new: &NodeConfig) -> Option<String> {
    let has = |config: &NodeConfig, address| config.addresses().any(|it| it.address == address);
    new.groups.iter().find_map(|group| {
        let checks = group.resources.iter().flat_map(|resource| &resource.checks);
        let checks = checks.chain(group.tracks.iter().map(|track| &track.check));
        let mut hosts = checks.filter_map(|check| check.kind.host()?.parse::<IpAddr>().ok());
        let address = hosts.find(|host| has(old, *host) && !has(new, *host))?;
        Some(format!("this file removes {address}, but a check of {} still uses it", group.name))
    })
}

/// The first failure among the tracked checks that `new` adds to existing groups.
fn failing_check(old: &NodeConfig, mut new: NodeConfig, node: &str) -> Option<String> {
    for group in &mut new.groups {
        let old = old.groups.iter().find(|it| it.name == group.name);
        group.tracks.retain(|track| old.is_some_and(|old| !old.tracks.contains(track)));
    }
    let me = new.find_node(Some(node)).unwrap_or(0);
    run_tracked(&new, me).iter().find_map(|(_, ran)| ran.failure())
}

/// A working virtual service whose servers would all fail their checks.
fn without_servers(running: &[VirtualServiceReport], new: &NodeConfig) -> Option<String> {
    new.balance.services.iter().find_map(|service| {
        let name = service.rule.key.to_string();
        let why = loss_of_servers(running.iter().find(|it| it.name == name)?, service)?;
        Some(format!("with this file, {name} would have no available server ({why})"))
    })
}

fn loss_of_servers(now: &VirtualServiceReport, new: &VirtualService) -> Option<String> {
    let up =
        &now.servers.iter().find(|it| it.state == RealServerState::Up && it.weight > 0)?.address;
    let is_drained = |address: String| {
        now.servers.iter().any(|it| it.address == address && it.state == RealServerState::Drained)
    };
    let mut usable = new.servers.clone();
    usable.retain(|it| it.rule.weight > 0 && !is_drained(it.rule.address.to_string()));
    if usable.is_empty() {
        return Some("all are drained or have weight 0".to_owned());
    }
    // Try a server that is up now first: if it passes, the others need no check.
    if let Some(same) = usable.iter().find(|it| it.rule.address.to_string() == *up) {
        run_server_checks(new, std::slice::from_ref(same))?;
    }
    run_server_checks(new, &usable)
}
