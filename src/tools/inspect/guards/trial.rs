//! The guard that runs a new configuration's checks once: a typo in a required check would stop its
//! group on all nodes.
use super::ProposedChange;
use crate::check::now::{run_checks, run_server_checks, run_tracked};
use crate::{Finding, FindingLevel};
use latido_api::Client;
use latido_api::balance::{RealServerState, VirtualServiceReport};
use latido_api::health::HealthState;
use latido_checks::companion::CheckError;
use latido_config::{GroupConfig, NodeConfig, VirtualService};
use latido_messages::msg;
use std::net::IpAddr;

/// Why clients would lose their service.
pub(super) fn outage(change: &ProposedChange<'_>) -> Vec<Finding> {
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

/// The new checks that fail against a group which serves here, and whose resources stay the same.
pub(super) fn new_checks(change: &ProposedChange<'_>) -> Vec<Finding> {
    let (Some(old), Some(running)) = (change.old, change.running) else { return Vec::new() };
    let (status, mut checks) = (&running.status, Vec::new());
    let serves = |name: &String| {
        let group = status.groups.iter().find(|it| it.name == *name);
        group.is_some_and(|it| {
            it.owner.as_ref() == Some(&status.node) && it.health.state == HealthState::Serving
        })
    };
    let kinds = |it: &GroupConfig| Vec::from_iter(it.resources.iter().map(|it| it.kind.clone()));
    for group in change.new.config.groups.iter().filter(|it| serves(&it.name)) {
        let same = |it: &&GroupConfig| it.name == group.name && kinds(it) == kinds(group);
        let before = old.config.groups.iter().filter(same).flat_map(|it| &it.resources);
        for (before, resource) in before.zip(&group.resources) {
            let new = resource.checks.iter().filter(|check| !before.checks.contains(check));
            checks.extend(new.map(|it| (format!("{}/{}", group.name, resource.name), it.clone())));
        }
    }
    let failed = run_checks(checks).into_iter();
    let failed = failed.filter(|it| matches!(it.answer, Err(CheckError::Bad(_))));
    failed.filter_map(|it| it.failure()).map(|why| problem(msg!(guard_new_check, why))).collect()
}

/// A check that uses an address which the change removes.
pub(super) fn removed_address(change: &ProposedChange<'_>) -> Vec<Finding> {
    let why = change.old.and_then(|old| check_of_removed_address(old.config, change.new.config));
    Vec::from_iter(why.map(problem))
}

fn problem(why: impl Into<latido_messages::Message>) -> Finding {
    Finding::new(FindingLevel::Fault, why, msg!(guard_outage_fix))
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
