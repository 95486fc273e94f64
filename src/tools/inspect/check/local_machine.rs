//! Checks of a configuration against this machine, if it is one of its nodes.
use super::{
    direct_links, drbd, duplicate_addresses, interfaces, notify, ocf, page, programs, serial, sync,
    uplink,
};
use crate::old_daemons::{self, OldDaemon};
use crate::{Finding, FindingLevel};
use latido_config::{Medium, NodeConfig, ResourceSpec};
use latido_messages::ids;
use latido_node::{fence, link};
use latido_platform::netlink::Lifetime;
use latido_resource::Inspection;

/// The floating addresses to probe for duplicates. An address that a node owns is no conflict.
#[derive(Clone, Copy)]
pub enum DuplicateSearch<'a> {
    /// All addresses, unless a cluster is running on this machine.
    UnlessRunning,
    /// All addresses except the listed ones.
    Except(&'a [String]),
    /// No addresses, because the daemon that is about to be replaced holds them, possibly on this
    /// machine.
    Adopting,
}

/// The configuration key and value that identify a service or script.
pub(super) fn written(kind: &ResourceSpec) -> Option<(&'static str, String)> {
    let facts = kind.facts();
    (facts.footprint != latido_config::Footprint::Network).then_some((facts.key, facts.value))
}

/// Problems that would make a takeover fail on this node, each located at its resource.
fn obstacles(config: &NodeConfig, node: usize) -> Vec<Finding> {
    let text = std::fs::read_to_string(config.source.path()).unwrap_or_default();
    let mut found = Vec::new();
    for group in config.groups.iter().filter(|group| group.prefer.contains(&node)) {
        let look = |how| latido_resource::obstacles(group, &config.groups, how);
        for obstacle in look(Inspection::Files).into_iter().chain(look(Inspection::Programs)) {
            let resource = &group.resources[obstacle.resource];
            // Heartbeat scripts were already checked during parsing.
            let unfound = [ids::script_not_found, ids::script_no_service, ids::script_unusable];
            if config.source.is_heartbeat() && unfound.iter().any(|id| obstacle.why.is(*id)) {
                continue;
            }
            let (key, name) = written(&resource.kind).unwrap_or(("", resource.name.clone()));
            // A group is often named after its service, so include the key to find the right line.
            let pair = format!("{key} = \"{name}\"");
            let word = if text.contains(&pair) { pair } else { name };
            let message = format!("group {}: {}", group.name, obstacle.why);
            let fix =
                "repair this node or correct the entry; otherwise a takeover fails on this node";
            found.push(Finding::warning(&word, message, fix));
        }
    }
    found
}

/// Warnings about this machine that do not keep a node from working.
pub fn machine_advice(config: &NodeConfig) -> Vec<Finding> {
    let Some(here) = interfaces::LocalNetwork::current(config) else { return Vec::new() };
    let found =
        super::address_readers::check(config, &here).into_iter().chain(leases(config, &here));
    found.chain(super::containers::advice(config)).collect()
}

/// Warns about unicast `peers` that are dynamic (DHCP or autoconfigured) addresses of this machine.
fn leases(config: &NodeConfig, here: &interfaces::LocalNetwork) -> Vec<Finding> {
    let peers = config.links.iter().flat_map(|link| match &link.medium {
        Medium::Unicast { peers, .. } => &peers[..],
        _ => &[],
    });
    let is_leased = |peer: &&String| {
        let own = here.addresses.iter().find(|own| peer.parse() == Ok(own.address));
        own.is_some_and(|own| own.is_the_machines() && own.lifetime != Lifetime::FOREVER)
    };
    let warning = |peer: &String| {
        Finding::warning(
            peer,
            format!(
                "{peer} is a DHCP lease or autoconfigured: if this machine gets another \
                 address, heartbeats no longer reach it"
            ),
            "reserve the address in the router, make it static, or use `udp = \"broadcast\"`",
        )
    };
    peers.filter(is_leased).map(warning).collect()
}

/// Informational notes about this machine.
pub(super) fn notes(config: &NodeConfig) -> Vec<String> {
    let here = interfaces::LocalNetwork::current(config);
    here.iter().flat_map(|here| interfaces::on_loopback(config, here)).collect()
}

/// What this machine lacks, and what would give a resource a second owner.
/// `node` is this machine's index.
pub(crate) fn findings(
    config: &NodeConfig,
    node: usize,
    probe: DuplicateSearch<'_>,
) -> Vec<Finding> {
    let mut found = Vec::new();
    let own = match latido_resource::find_own_address(config) {
        Ok(own) => {
            own.map(|own| Finding::warning(&own.address.to_string(), own.problem(), own.fix))
        }
        Err(why) => Some(Finding::warning("", why, "see `ip address`")),
    };
    // Prefer this finding: an address added by the old daemon looks like the machine's own.
    let old = old_daemons::conflict(&OldDaemon::all(), config)
        .map(|(what, fix)| Finding::warning("", what, fix));
    let own = own.map(|finding| Finding { is_error: true, ..finding });
    found.extend(old.or(own).filter(|_| !matches!(probe, DuplicateSearch::Adopting)));
    if let Some(here) = interfaces::LocalNetwork::current(config) {
        // Do not warn about addresses that are already in service under the old daemon.
        let is_proven = |it: &Finding| {
            matches!(probe, DuplicateSearch::Adopting)
                && config.addresses().any(|one| Some(one.address.to_string()) == it.place)
        };
        found.extend(interfaces::check(config, &here).into_iter().filter(|it| !is_proven(it)));
        found.extend(direct_links::check(config, &here));
        found.extend(duplicate_addresses::taken(config, node, &here, probe));
        found.extend(uplink::check(config, node, &here));
    }
    found.extend(serial::missing(config));
    found.extend(programs::missing(config));
    found.extend(programs::of_real_servers(config));
    found.extend(programs::of_groups(config, node));
    found.extend(programs::untrusted(config));
    found.extend(super::containers::check(config, node));
    found.extend(super::hardening::check(config));
    found.extend(sync::check(config));
    found.extend(super::balance::check(config, node));
    found.extend(page::check(config));
    found.extend(drbd::check(config));
    found.extend(notify::check(config));
    found.extend(obstacles(config, node));
    if !config.source.is_heartbeat() {
        found.extend(ocf::check(config));
    }
    for (group, name) in latido_resource::started_at_boot(config) {
        let message =
            format!("{name} of group {group} is also enabled at boot: it would run on two nodes");
        let remedy = format!("run `systemctl disable {name}` on every node: Latido starts it");
        found.push(Finding::warning(&name, message, remedy));
    }
    for link in &config.links {
        let named = |one: &Finding| one.place.as_deref() == link.medium.interface();
        if !found.iter().any(named)
            && let Some(why) = link::unsuitable(link)
        {
            let message = format!("link {}: {}", why.link, why.why);
            let word = link.medium.interface().unwrap_or_default();
            found.push(Finding::warning(word, message, why.fix));
        }
    }
    for name in fence::missing(&config.fencing) {
        let message = format!("fence program {name} is missing on this machine");
        found.push(Finding::warning(name, message, "install it: fencing fails without it"));
    }
    for (name, why) in fence::rejected(config) {
        found.push(Finding::warning(name, why, "it cannot fence until this is fixed"));
    }
    found.into_iter().map(|it| Finding { level: FindingLevel::Fault, ..it }).collect()
}
