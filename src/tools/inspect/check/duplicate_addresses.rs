//! Duplicate address detection on the LAN for the configured addresses (RFC 5227).
use super::interfaces::LocalNetwork;
use super::local_machine::DuplicateSearch;
use crate::Finding;
use crate::old_daemons::OldDaemon;
use latido_config::{AddressConfig, Medium, NodeConfig, ResourceSpec};
use latido_platform::neighbour::{self, AddressHolder};
use latido_platform::neighbour_query::holders;
use latido_platform::process_list::ListedProcess;
use std::fs;
use std::net::IpAddr;

/// Probes per address.
const ATTEMPTS: u32 = 3;

/// Floating addresses that another machine uses. Probing needs permission to open a packet socket.
pub(super) fn taken(
    config: &NodeConfig,
    node: usize,
    here: &LocalNetwork,
    probe: DuplicateSearch<'_>,
) -> Vec<Finding> {
    let groups = config.groups.iter().filter(|group| group.prefer.contains(&node));
    let wanted = groups.flat_map(|group| &group.resources).filter_map(|resource| {
        let ResourceSpec::Address(address) = &resource.kind else { return None };
        match probe {
            DuplicateSearch::Except(owned) if owned.contains(&address.address.to_string()) => None,
            DuplicateSearch::Adopting => None,
            _ => place(address, here),
        }
    });
    let mut places: Vec<(u32, [u8; 6], Vec<IpAddr>)> = Vec::new();
    for (index, mac, address) in wanted {
        match places.iter_mut().find(|place| place.0 == index) {
            Some(place) => place.2.push(address),
            None => places.push((index, mac, vec![address])),
        }
    }
    if places.is_empty() || matches!(probe, DuplicateSearch::UnlessRunning) && cluster_runs() {
        return Vec::new();
    }
    let others = other_nodes(config);
    let mut own = here.addresses.clone();
    own.retain(|own| config.addresses().all(|floating| floating.address != own.address));
    let asked = std::thread::scope(|scope| {
        let ask = |(index, mac, addresses): &(u32, [u8; 6], Vec<IpAddr>)| {
            let probes = addresses.iter().map(|it| (*it, neighbour::probe(*mac, *it)));
            let requests = others
                .iter()
                .filter_map(|&node| Some((node, neighbour::request(*mac, (&own, *index), node)?)));
            let all: Vec<_> = probes.chain(requests).collect();
            (addresses.clone(), holders(*index, &all, ATTEMPTS).unwrap_or_default())
        };
        let threads: Vec<_> = places.iter().map(|place| scope.spawn(move || ask(place))).collect();
        threads.into_iter().filter_map(|thread| thread.join().ok()).collect::<Vec<_>>()
    });
    let mut found = Vec::new();
    for (addresses, answers) in asked {
        let is_node = |mac| answers.iter().any(|it| others.contains(&it.address) && it.mac == mac);
        // Judge only the first answer: a router with proxy ARP can add a second one to a node's.
        let first = |address: &IpAddr| answers.iter().find(|it| it.address == *address);
        let is_stranger = |it: &&AddressHolder| !is_node(it.mac) && !here.has(it.mac);
        let (of_nodes, rest): (Vec<&AddressHolder>, Vec<_>) =
            addresses.iter().filter_map(first).partition(|it| others.contains(&it.address));
        found.extend(of_nodes.into_iter().map(|it| node_finding(it.address)));
        found.extend(rest.into_iter().filter(is_stranger).map(finding));
    }
    found
}

fn finding(&AddressHolder { address, mac, .. }: &AddressHolder) -> Finding {
    let mac = neighbour::show(mac);
    let message = format!("{address} is already in use by {mac}");
    let fix = "choose an unused address (ignore this if another node is running the group)";
    Finding::warning(&address.to_string(), message, fix)
}

fn node_finding(address: IpAddr) -> Finding {
    let message = format!("{address} is another node's own address, not a floating address");
    Finding::warning(&address.to_string(), message, "choose an unused address")
}

/// Where to probe for an IPv4 address: an Ethernet interface that is up and in its network.
fn place(wanted: &AddressConfig, here: &LocalNetwork) -> Option<(u32, [u8; 6], IpAddr)> {
    let address = Some(wanted.address).filter(IpAddr::is_ipv4)?;
    let link = here.home(wanted).filter(|link| link.up && link.carrier && !link.no_arp)?;
    let own = here.addresses.iter().any(|own| own.address == wanted.address);
    (!own && !link.loopback).then_some((link.index, link.mac?, address))
}

/// The node addresses listed in links or in /etc/hosts.
fn other_nodes(config: &NodeConfig) -> Vec<IpAddr> {
    let peers = config.links.iter().filter_map(|link| match &link.medium {
        Medium::Unicast { peers, .. } => Some(peers),
        _ => None,
    });
    let mut nodes: Vec<IpAddr> = peers.flatten().filter_map(|peer| peer.parse().ok()).collect();
    let hosts = fs::read_to_string("/etc/hosts").unwrap_or_default();
    for line in hosts.lines() {
        let mut words = line.split('#').next().unwrap_or("").split_ascii_whitespace();
        let address = words.next().and_then(|word| word.parse::<IpAddr>().ok());
        let node = |name: &str| config.nodes.iter().any(|node| node.eq_ignore_ascii_case(name));
        if let Some(address) = address.filter(|address| !address.is_loopback())
            && words.any(node)
        {
            nodes.push(address);
        }
    }
    nodes.retain(IpAddr::is_ipv4);
    nodes.truncate(2 * latido_core::limits::VOTERS_MAX);
    nodes
}

/// Whether Latido or another HA daemon runs in this network namespace.
fn cluster_runs() -> bool {
    let is_daemon = |process: ListedProcess| {
        process.runs("latido")
            && process.arguments().get(1).is_some_and(|word| word == "run")
            && process.may_configure_network()
    };
    ListedProcess::all().any(is_daemon) || !OldDaemon::running().is_empty()
}
