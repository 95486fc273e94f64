//! `latido port-test`: one machine's part in testing whether a firewall lets a port through.
use super::remote::{ConfigDraft, FileContents};
use crate::setup::doctor::{Certainty, opening_command};
use latido_config::{LATIDO_TOML, ServicePort, Transport};
use rustix::fd::OwnedFd;
use rustix::net::{self, AddressFamily, RecvFlags, SendFlags, SocketFlags, SocketType, ipproto};
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::process::ExitCode;
use std::time::Duration;

/// All machines send and listen for so many rounds.
const ROUNDS: u32 = 8;
const ROUND: Duration = Duration::from_millis(200);
/// The most packets that are read from a socket in one round.
const BURST_MAX: usize = 4096;

#[derive(clap::Subcommand)]
pub(super) enum PortTestCommand {
    /// Read a `latido.toml` from standard input, and print the ports of its checks as JSON.
    List { node: String },
    /// Print the command that opens a port, if this machine's firewall drops it for every sender.
    Rule {
        #[arg(value_parser = transport)]
        transport: Transport,
        port: u16,
        /// The port is known to be blocked: print the most likely command in any case.
        #[arg(long)]
        blocked: bool,
        address: IpAddr,
        interface: Option<String>,
    },
    /// Send packets to one machine and listen for those of another. Print `arrived PORT` for each
    /// port on which they pass this firewall, and `connected PORT` for each that answers.
    Exchange {
        own: IpAddr,
        from: IpAddr,
        to: IpAddr,
        #[arg(value_parser = port)]
        ports: Vec<ServicePort>,
    },
}

/// The ports that clients use on one floating address.
#[derive(Serialize, Deserialize)]
pub(super) struct PublicPorts {
    pub(super) address: IpAddr,
    /// The nodes that may have the address.
    pub(super) nodes: Vec<String>,
    pub(super) ports: Vec<ServicePort>,
}

fn list(node: &str) -> io::Result<Vec<String>> {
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

fn transport(word: &str) -> Result<Transport, &'static str> {
    [Transport::Tcp, Transport::Udp].into_iter().find(|it| it.word() == word).ok_or("tcp or udp")
}

fn port(word: &str) -> Result<ServicePort, &'static str> {
    let (number, protocol) = word.split_once('/').ok_or("expected a port such as 80/tcp")?;
    let number = number.parse().map_err(|_| "not a port number")?;
    Ok(ServicePort { transport: transport(protocol)?, number })
}

/// A port as the command takes and prints it.
pub(super) fn word(port: ServicePort) -> String {
    format!("{}/{}", port.number, port.transport.word())
}

pub(super) fn run(command: &PortTestCommand) -> ExitCode {
    let lines = match command {
        PortTestCommand::List { node } => list(node),
        PortTestCommand::Rule { transport, port, blocked, address, interface } => {
            let port = ServicePort { transport: *transport, number: *port };
            let certainty = if *blocked { Certainty::Observed } else { Certainty::ByRules };
            Ok(Vec::from_iter(opening_command(port, (*address, interface.as_deref()), certainty)))
        }
        PortTestCommand::Exchange { own, from, to, ports } => exchange(*own, (*from, *to), ports),
    };
    let text = lines.map(|lines| lines.join("\n"));
    match text {
        Ok(text) if super::show(&format!("{text}\n")) => ExitCode::SUCCESS,
        Ok(_) => ExitCode::FAILURE,
        Err(error) => {
            super::complain(format_args!("cannot test the ports: {error}"));
            ExitCode::FAILURE
        }
    }
}

fn exchange(
    own: IpAddr,
    (from, to): (IpAddr, IpAddr),
    ports: &[ServicePort],
) -> io::Result<Vec<String>> {
    // A raw socket gets a copy of what has passed the firewall, whether or not a service listens.
    // It takes no port away from a service that is about to start.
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

/// Of the packets that wait in a raw socket. Only IPv4 packets include their IP header.
fn destination_ports(socket: &OwnedFd, ipv4: bool) -> impl Iterator<Item = u16> {
    let next = move || {
        let mut packet = [0; 64];
        net::recv(socket, &mut packet, RecvFlags::empty()).ok()?;
        let at = if ipv4 { usize::from(packet[0] & 0x0f) * 4 } else { 0 };
        Some(u16::from_be_bytes([packet[at + 2], packet[at + 3]]))
    };
    std::iter::from_fn(next).take(BURST_MAX)
}
