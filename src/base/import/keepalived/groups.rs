//! The `[[group]]` tables: one for each sync group, and one for each instance outside of those.
use super::host::KeepalivedHost;
use super::instance::{VirtualRouter, VrrpInstance};
use super::tables::{AllowedDifferences, NodeTable, merge};
use super::{cluster, election, scripts};
use latido_config::multiline_array;
use std::net::IpAddr;

#[derive(Default)]
pub(super) struct ConvertedGroup {
    pub(super) name: String,
    pub(super) addresses: Vec<IpAddr>,
    /// The preferred node's `preempt_delay`; `None` if the group does not fail back.
    pub(super) preempt_delay_ms: Option<u32>,
    pub(super) text: String,
}

/// The name of the router's sync group on the first node that has one.
fn sync_name<'a>(router: &[VrrpInstance<'a>]) -> Option<&'a str> {
    router.iter().find_map(|instance| Some(instance.sync?.word(1)))
}

pub(super) fn convert(hosts: &[KeepalivedHost], routers: &[VirtualRouter]) -> Vec<ConvertedGroup> {
    let (mut groups, mut rest) = (Vec::<ConvertedGroup>::new(), Vec::from_iter(routers));
    while let Some(&first) = rest.first() {
        let (sync, mut members) = (sync_name(first), Vec::new());
        rest.retain(|router| {
            let belongs = members.is_empty() || (sync.is_some() && sync_name(router) == sync);
            members.extend(belongs.then_some(*router));
            !belongs
        });
        let mut name = sync.unwrap_or(first[0].name()).to_owned();
        while groups.iter().any(|group| group.name == name) {
            name.push('_');
        }
        groups.extend(group(hosts, &members, name));
    }
    if groups.is_empty() {
        let problem = "no instance has anything to convert";
        hosts[0].notes.error(hosts[0].root.at, problem, "add a `virtual_ipaddress`");
    }
    groups
}

fn group(
    hosts: &[KeepalivedHost],
    members: &[&VirtualRouter],
    name: String,
) -> Option<ConvertedGroup> {
    let (first, notes, is_alone) = (members[0], hosts[0].notes, hosts.len() == 1);
    let (mut resources, mut routes) = (Vec::new(), Vec::new());
    let (mut track, mut notify) = (Vec::new(), Vec::new());
    let mut group = ConvertedGroup::default();
    let mut outcome = election::map(first, is_alone, &mut track);
    for router in &members[1..] {
        let sync = |instance: &VrrpInstance| instance.sync.map(|block| block.position);
        if election::map(router, is_alone, &mut track) != outcome
            || router.iter().zip(first).any(|(a, b)| sync(a).is_none() || sync(a) != sync(b))
        {
            let problem = format!(
                "{} and {} differ in preferred node, preemption, weights or sync group; Latido \
                 keeps them together and places them like the first",
                first[0].name(),
                router[0].name()
            );
            notes.loss(router[0].block.at, problem, format!("review group {name}"));
        }
    }
    for router in members {
        for instance in *router {
            group.addresses.extend(&instance.addresses);
            resources.extend_from_slice(&instance.resources);
            routes.extend_from_slice(&instance.routes);
            let caller = (router[0].name(), &*name, election::priority(instance, 0));
            scripts::notify(instance.host, instance.block, caller, &mut notify);
        }
    }
    for instance in first {
        if let Some(sync) = instance.sync {
            scripts::notify(instance.host, sync, ("the sync group", &name, 0), &mut notify);
        }
        if outcome.fails_back && instance.host.name == outcome.prefer[0] {
            group.preempt_delay_ms = Some(instance.preempt_delay_ms);
        }
    }
    // Put the routes last, because a route may need any of the addresses.
    resources.append(&mut routes);
    if resources.is_empty() && notify.is_empty() {
        let problem =
            format!("{name} has no address, route or notify script, and is not converted");
        notes.warn(first[0].block.at, problem, "remove it");
        return None;
    }
    if is_alone {
        let is_preferred = first[0].starts_as_master || first[0].priority > 100;
        outcome.prefer.insert(usize::from(is_preferred), cluster::UNKNOWN_PEER.to_owned());
    }
    let mut table = NodeTable::default();
    table.text("name", &name);
    table.set("prefer", &outcome.prefer);
    table.text("failback", if outcome.fails_back { "" } else { "manual" });
    for (key, entries, expected, allowed) in [
        ("resources", &resources, first.len(), AllowedDifferences::Keys(&["interface", "label"])),
        ("track", &track, hosts.len(), AllowedDifferences::Any),
        ("notify", &notify, hosts.len(), AllowedDifferences::Any),
    ] {
        let merged = merge(hosts, entries, expected, allowed);
        if !merged.is_empty() || key == "resources" {
            table.set(key, multiline_array(&Vec::from_iter(merged.iter().map(NodeTable::inline))));
        }
    }
    Some(ConvertedGroup { name, text: table.under("[[group]]"), ..group })
}
