//! The test of a new configuration before a reload, which rejects one that would cause an outage.
use crate::check::now::{ask_servers, ask_tracked};
use crate::old_daemons::{self, OldDaemon};
use latido_api::balance::{RealServerState, VirtualServiceReport};
use latido_api::{Client, ClientError, ControlReply};
use latido_config::{NodeConfig, VirtualService};
use std::net::IpAddr;
use std::path::Path;

const FIX: &str = "correct it and try `latido check --now`, or use `latido reload --force`";

/// Tests the configuration on disk, and returns the error reply if it must not be loaded.
pub fn refusal(runtime_dir: &Path) -> Result<Option<ControlReply>, ClientError> {
    let mut client = Client::connect(runtime_dir)?;
    let status = client.status()?;
    let running = if status.balance.is_some() { client.balance()?.services } else { Vec::new() };
    let source = latido_config::source_of(&status.config.source);
    // If the file is invalid, let the daemon report the errors.
    let Some(new) = latido_import::load_as(&source, Some(&status.node)).config else {
        return Ok(None);
    };
    let conflict = old_daemons::conflict(&OldDaemon::all(), &new);
    let found = conflict.map(|(why, fix)| (why.to_string(), fix.to_string())).or_else(|| {
        let why = without_servers(&running, &new).or_else(|| {
            let loaded = runtime_dir.join(latido_engine::LOADED_FILE);
            let old = latido_config::load_draft(&loaded, &status.node).config?;
            check_of_removed_address(&old, &new).or_else(|| failing_check(&old, new, &status.node))
        });
        Some((why?, FIX.to_owned()))
    });
    Ok(found.map(|(why, fix)| ControlReply::no(format!("nothing was changed: {why}"), fix)))
}

/// A check of a floating address that `new` removes. It passes now, and would then fail everywhere.
fn check_of_removed_address(old: &NodeConfig, new: &NodeConfig) -> Option<String> {
    let has = |config: &NodeConfig, address| config.addresses().any(|it| it.address == address);
    new.groups.iter().find_map(|group| {
        let checks = group.resources.iter().flat_map(|resource| &resource.checks);
        let checks = checks.chain(group.tracks.iter().map(|track| &track.check));
        let mut hosts = checks.filter_map(|check| check.question.host()?.parse::<IpAddr>().ok());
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
    ask_tracked(&new, me).iter().find_map(|(_, asked)| asked.failure())
}

/// A working virtual service whose servers would all fail their checks.
fn without_servers(running: &[VirtualServiceReport], new: &NodeConfig) -> Option<String> {
    new.balance.services.iter().find_map(|service| {
        let name = service.rule.key.to_string();
        let why = outage(running.iter().find(|it| it.name == name)?, service)?;
        Some(format!("with this file, {name} would have no available server ({why})"))
    })
}

fn outage(now: &VirtualServiceReport, new: &VirtualService) -> Option<String> {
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
        ask_servers(new, std::slice::from_ref(same))?;
    }
    ask_servers(new, &usable)
}
