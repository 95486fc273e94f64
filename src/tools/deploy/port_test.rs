//! `latido port-test`: one machine's part in testing whether a firewall lets a port through.
use crate::remote::{ConfigDraft, FileContents};
use latido_config::{LATIDO_TOML, ServicePort, Transport};
use rustix::fd::OwnedFd;
use rustix::net::{self, AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, ipproto};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::Duration;

/// The number of rounds in which all machines send and listen.
const ROUNDS: u32 = 8;
const ROUND: Duration = Duration::from_millis(200);
/// The most packets that are read from a socket in one round.
const BURST_MAX: usize = 4096;

/// The ports that clients use on one floating address.
#[derive(Serialize, Deserialize)]
pub(super) struct PublicPorts {
    pub(super) address: IpAddr,
    /// The nodes that may have the address.
    pub(super) nodes: Vec<String>,
    pub(super) ports: Vec<ServicePort>,
}

/// Reads a `latido.toml` from standard input, and returns its public ports as one line of JSON.
pub fn list(node: &str) -> io::Result<Vec<String>> {
    let file = FileContents::new(&io::read_to_string(io::stdin())?, 0o600);
    let draft = ConfigDraft { path: LATIDO_TOML.into(), file, node: node.into() };
    let (config, _) = draft.load().map_err(io::Error::other)?;
    let mut all: Vec<PublicPorts> = Vec::new();
    for group in &config.groups {
        let nodes: Vec<String> =
            group.prefer.iter().map(|node| config.nodes[*node].clone()).collect();
        for (port, floating) in group.public_ports() {
            let (address, nodes) = (floating.address, nodes.clone());
            match all.iter_mut().find(|known| known.address == address) {
                Some(known) => known.ports.push(port),
                None => all.push(PublicPorts { address, nodes, ports: vec![port] }),
            }
        }
    }
    Ok(vec![serde_json::to_string(&all)?])
}

/// Formats a port for the command's arguments and output, such as `80/tcp`.
pub(super) fn word(port: ServicePort) -> String {
    format!("{}/{}", port.number, port.transport.word())
}

/// Sends packets to `to` and listens for those of `from`. Returns a line for each open port.
pub fn exchange(
    own: IpAddr,
    (from, to): (IpAddr, IpAddr),
    ports: &[ServicePort],
) -> io::Result<Vec<String>> {
    // A raw socket receives a copy of every packet that passes the firewall, whether or not a
    // service listens. It does not occupy a port that a service may need.
    let mut listeners = Vec::new();
    for (transport, protocol) in [(Transport::Tcp, ipproto::TCP), (Transport::Udp, ipproto::UDP)] {
        listeners.push((
            transport,
            open(own, SocketAddr::new(from, 0), SocketType::RAW, Some(protocol))?,
        ));
    }
    let (mut arrived, mut connected) = (BTreeSet::new(), BTreeSet::new());
    for _ in 0..ROUNDS {
        let unanswered = ports.iter().filter(|port| !connected.contains(*port));
        let probes: Vec<_> =
            unanswered.filter_map(|port| Some((*port, probe(own, to, *port)?))).collect();
        std::thread::sleep(ROUND);
        let is_connected = |(port, socket): &&(ServicePort, OwnedFd)| {
            port.transport == Transport::Tcp && net::getpeername(socket).is_ok()
        };
        connected.extend(probes.iter().filter(is_connected).map(|(port, _)| *port));
        for (transport, socket) in &listeners {
            let numbers = destination_ports(socket, own.is_ipv4());
            arrived.extend(numbers.map(|number| ServicePort { transport: *transport, number }));
        }
    }
    let arrived = ports.iter().filter(|port| arrived.contains(*port));
    let lines = arrived.map(|port| format!("arrived {}", word(*port)));
    Ok(lines.chain(connected.iter().map(|port| format!("connected {}", word(*port)))).collect())
}

/// Starts a connection, or sends an empty datagram.
fn probe(own: IpAddr, to: IpAddr, port: ServicePort) -> Option<OwnedFd> {
    let to = SocketAddr::new(to, port.number);
    match port.transport {
        Transport::Tcp => open(own, to, SocketType::STREAM, None).ok(),
        Transport::Udp => {
            let socket = open(own, to, SocketType::DGRAM, None).ok()?;
            net::send(&socket, &[], SendFlags::empty()).ok().map(|_| socket)
        }
    }
}

/// A non-blocking socket between two addresses.
fn open(
    own: IpAddr,
    peer: SocketAddr,
    kind: SocketType,
    protocol: Option<net::Protocol>,
) -> io::Result<OwnedFd> {
    let family = if own.is_ipv4() { AddressFamily::INET } else { AddressFamily::INET6 };
    let socket =
        net::socket_with(family, kind, SocketFlags::NONBLOCK | SocketFlags::CLOEXEC, protocol)?;
    net::bind(&socket, &SocketAddr::new(own, 0))?;
    match net::connect(&socket, &peer) {
        Ok(()) | Err(rustix::io::Errno::INPROGRESS) => Ok(socket),
        Err(error) => Err(error.into()),
    }
}

/// The destination ports of the packets queued on a raw socket. Only IPv4 packets include their IP
/// header.
fn destination_ports(socket: &OwnedFd, ipv4: bool) -> impl Iterator<Item = u16> {
    let next = move || {
        let mut packet = [0; 64];
        net::recv(socket, &mut packet, RecvFlags::empty()).ok()?;
        let at = if ipv4 { usize::from(packet[0] & 0x0f) * 4 } else { 0 };
        Some(u16::from_be_bytes([packet[at + 2], packet[at + 3]]))
    };
    std::iter::from_fn(next).take(BURST_MAX)
}
