//! Duplicate address detection on the LAN for the configured addresses (RFC 5227).
use super::interfaces::LocalNetwork;
use super::local_machine::{DuplicateSearch, HostFinding};
use latido_config::{AddressConfig, Medium, NodeConfig, ResourceSpec};
use latido_platform::neighbour::{self, ARP_SENDER_AT, ETHERTYPE_ARP};
use latido_platform::{packet, process};
use std::fs;
use std::net::{IpAddr, Ipv4Addr};
use std::os::fd::AsFd;
use std::path::Path;
use std::time::{Duration, Instant};

/// Probes per address, and the timeout of each. Hosts on a LAN reply within milliseconds.
const QUESTIONS: u32 = 3;
const TIMEOUT: Duration = Duration::from_millis(200);
const FRAME_MAX: usize = 128;

/// Floating addresses that another machine uses. Probing needs permission to open a packet socket.
pub(super) fn taken(
    config: &NodeConfig,
    node: usize,
    here: &LocalNetwork,
    probe: DuplicateSearch<'_>,
) -> Vec<HostFinding> {
    let groups = config.groups.iter().filter(|group| group.prefer.contains(&node));
    let wanted = groups.flat_map(|group| &group.resources).filter_map(|resource| {
        let ResourceSpec::Address(address) = &resource.kind else { return None };
        match probe {
            DuplicateSearch::Except(owned) if owned.contains(&address.address.to_string()) => None,
            DuplicateSearch::Adopting => None,
            _ => place(address, here),
        }
    });
    let mut places: Vec<(u32, [u8; 6], Vec<Ipv4Addr>)> = Vec::new();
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
        let ask = |(index, mac, addresses): &(u32, [u8; 6], Vec<Ipv4Addr>)| {
            let probes = addresses.iter().map(|it| (*it, neighbour::probe(*mac, (*it).into())));
            let requests = others.iter().filter_map(|&node| {
                Some((node, neighbour::request(*mac, (&own, *index), node.into())?))
            });
            let all: Vec<_> = probes.chain(requests).collect();
            (addresses.clone(), ask(*index, &all).unwrap_or_default())
        };
        let threads: Vec<_> = places.iter().map(|place| scope.spawn(move || ask(place))).collect();
        threads.into_iter().filter_map(|thread| thread.join().ok()).collect::<Vec<_>>()
    });
    let mut found = Vec::new();
    for (addresses, answers) in asked {
        let node = |mac: &[u8; 6]| {
            answers.iter().any(|(address, other)| others.contains(address) && other == mac)
        };
        let strange = answers
            .iter()
            .filter(|(address, mac)| addresses.contains(address) && !node(mac) && !here.has(*mac));
        found.extend(strange.map(|(address, mac)| finding(*address, *mac)));
    }
    found
}

fn finding(address: Ipv4Addr, mac: [u8; 6]) -> HostFinding {
    let mac = neighbour::show(mac);
    let message = format!("{address} is already in use by {mac}");
    let fix = "choose an unused address (ignore this if another node is running the group)";
    HostFinding::warning(&address.to_string(), message, fix)
}

/// Where to probe for an IPv4 address: an Ethernet interface that is up and in its network.
fn place(wanted: &AddressConfig, here: &LocalNetwork) -> Option<(u32, [u8; 6], Ipv4Addr)> {
    let IpAddr::V4(address) = wanted.address else { return None };
    let link = here.home(wanted).filter(|link| link.up && link.carrier && !link.no_arp)?;
    let own = here.addresses.iter().any(|own| own.address == wanted.address);
    (!own && !link.loopback).then_some((link.index, link.mac?, address))
}

/// The node addresses listed in links or in /etc/hosts.
fn other_nodes(config: &NodeConfig) -> Vec<Ipv4Addr> {
    let peers = config.links.iter().filter_map(|link| match &link.medium {
        Medium::Unicast { peers, .. } => Some(peers),
        _ => None,
    });
    let mut nodes: Vec<Ipv4Addr> = peers.flatten().filter_map(|peer| peer.parse().ok()).collect();
    let hosts = fs::read_to_string("/etc/hosts").unwrap_or_default();
    for line in hosts.lines() {
        let mut words = line.split('#').next().unwrap_or("").split_ascii_whitespace();
        let address = words.next().and_then(|word| word.parse::<Ipv4Addr>().ok());
        let node = |name: &str| config.nodes.iter().any(|node| node.eq_ignore_ascii_case(name));
        if let Some(address) = address.filter(|address| !address.is_loopback())
            && words.any(node)
        {
            nodes.push(address);
        }
    }
    nodes.truncate(2 * latido_core::limits::VOTERS_MAX);
    nodes
}

/// The MAC address that replies to each address's frame. Stops early once all have replied.
fn ask(index: u32, addresses: &[(Ipv4Addr, Vec<u8>)]) -> std::io::Result<Vec<(Ipv4Addr, [u8; 6])>> {
    let socket = packet::PacketSocket::sender()?;
    let values: Vec<u32> = addresses.iter().map(|(address, _)| u32::from(*address)).collect();
    socket.only(&[], ARP_SENDER_AT, &values)?;
    socket.listen(index, ETHERTYPE_ARP)?;
    let mut answers: Vec<(Ipv4Addr, [u8; 6])> = Vec::new();
    for _ in 0..QUESTIONS {
        let silent =
            addresses.iter().filter(|asked| answers.iter().all(|known| known.0 != asked.0));
        for (_, frame) in silent {
            socket.send(index, frame)?;
        }
        let begun = Instant::now();
        while answers.len() < addresses.len()
            && let Some(left) = TIMEOUT.checked_sub(begun.elapsed())
        {
            process::wait_readable(&[Some(socket.as_fd())], Some(left));
            let mut buffer = [0; FRAME_MAX];
            while let Some(frame) = socket.receive(&mut buffer)? {
                if let Some(holder) = neighbour::holder(frame)
                    && let IpAddr::V4(address) = holder.address
                    && addresses.iter().any(|asked| asked.0 == address)
                    && answers.iter().all(|known| known.0 != address)
                {
                    answers.push((address, holder.mac));
                }
            }
        }
    }
    Ok(answers)
}

/// Whether Latido, keepalived or Heartbeat runs in this network namespace.
fn cluster_runs() -> bool {
    let network = |process: &Path| fs::read_link(process.join("ns/net")).ok();
    let ours = network(Path::new("/proc/self"));
    let processes = fs::read_dir("/proc").into_iter().flatten().flatten();
    processes.map(|entry| entry.path()).any(|process| {
        let line = fs::read(process.join("cmdline")).unwrap_or_default();
        let mut words = line.split(|byte| *byte == 0);
        let program = words.next().unwrap_or_default().rsplit(|byte| *byte == b'/').next();
        let runs = match program {
            Some(b"latido") => words.next() == Some(b"run"),
            Some(name) => name.starts_with(b"heartbeat") || name == b"keepalived",
            None => false,
        };
        runs && network(&process) == ours
    })
}
