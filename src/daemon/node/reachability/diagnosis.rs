//! Diagnosis, within a second, of why a dead peer is silent, so that the cause can be reported.
//!
//! A diagnosis starts when the peer is declared dead, and neither affects nor delays any decision.
//! A separate thread probes the peer (ICMP echo and ARP, at its frames' source addresses) and the
//! reference hosts, and combines the replies with the engine's link state.
use super::peer_identity::PeerAddresses;
use super::status::ReferenceStatus;
use super::symptoms::{Symptoms, evaluate};
use latido_api::{Names, SilenceCause};
use latido_config::{Link, Medium, NodeConfig};
use latido_core::id::{LinkId, LinkSet, NodeId};
use latido_core::limits::{LINKS_MAX, VOTERS_MAX};
use latido_messages::{Message, msg};
use latido_platform::echo::{self, EchoId, EchoReply, MESSAGE_MAX};
use latido_platform::icmp::IcmpSocket;
use latido_platform::process::wait_readable;
use latido_platform::threads;
use latido_platform::{clock, local_addresses, netlink, packet};
use latido_platform::{neighbour, neighbour_query};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// Reply timeout, in microseconds.
const REPLY_TIMEOUT: u64 = 600_000;
/// Probe interval, in microseconds.
const AGAIN: u64 = 150_000;
/// A diagnosis that can become wrong without an event is repeated after this time.
const LATER: Duration = Duration::from_secs(10);
/// The queue capacity, which exceeds the number of peers.
const CASES: usize = 2 * VOTERS_MAX;
/// Maximum number of addresses probed by ARP.
const RESOLVERS_MAX: usize = 16;
const PACKET_MAX: usize = 60 + MESSAGE_MAX;

/// The engine's information on a peer that was just declared dead. The type is `Copy`, so passing
/// it to another thread does not allocate.
#[derive(Clone, Copy, Debug)]
pub struct SilentPeer {
    /// The peer.
    pub node: NodeId,
    /// The source address of the peer's frames on each link.
    pub sources: [Option<SocketAddr>; LINKS_MAX],
    /// Links whose interface has no carrier here.
    pub no_carrier: LinkSet,
    /// Serial links whose modem lines indicate that the other end is gone.
    pub lines_down: LinkSet,
    /// A link on which frames that claim to be from the peer fail authentication.
    pub unsealed: Option<LinkId>,
    /// Serial links that receive bytes but no valid frames.
    pub noise: LinkSet,
    /// Whether this is a repeated diagnosis, whose result is reported only if it has changed.
    pub again: bool,
}

/// The result of a diagnosis.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerDiagnosis {
    /// The peer.
    pub node: NodeId,
    /// The cause.
    pub cause: SilenceCause,
    /// A readable description.
    pub text: String,
    /// The description as a translatable message.
    pub message: Message,
}

/// The latest diagnosis of each peer. The engine never takes its lock.
#[derive(Clone, Debug, Default)]
pub struct Diagnoses(Arc<Mutex<[Option<PeerDiagnosis>; VOTERS_MAX]>>);

impl Diagnoses {
    /// The diagnosis of a peer's last failure.
    pub fn of(&self, node: NodeId) -> Option<PeerDiagnosis> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)[node.index()].clone()
    }

    fn note(&self, node: NodeId, found: Option<PeerDiagnosis>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)[node.index()] = found;
    }
}

/// The engine's handle to the diagnosis thread.
pub struct Diagnoser {
    cases: SyncSender<SilentPeer>,
    board: Diagnoses,
    back: Arc<AtomicU32>,
}

impl Diagnoser {
    /// Starts the thread in the caller's network namespace. It calls `notify` with each result, and
    /// exits when this handle is dropped.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub fn start(
        config: &NodeConfig,
        references: ReferenceStatus,
        notify: impl Fn(&PeerDiagnosis) + Send + 'static,
    ) -> io::Result<Diagnoser> {
        let (cases, received) = sync_channel(CASES);
        let board = Diagnoses::default();
        let back = Arc::new(AtomicU32::new(0));
        let examiner = DiagnosisWorker {
            cases: received,
            back: Arc::clone(&back),
            board: board.clone(),
            names: Names::of(config),
            links: config.links.clone(),
            moving: config.addresses().map(|it| (it.address, it.interface.clone())).collect(),
            references,
        };
        threads::DIAGNOSIS.start(move || examiner.run(notify))?;
        Ok(Diagnoser { cases, board, back })
    }

    /// Requests a diagnosis. Never blocks; the request is dropped if the queue is full.
    pub fn open(&self, case: SilentPeer) {
        self.back.fetch_and(!(1 << case.node.index()), Ordering::AcqRel);
        let _ = self.cases.try_send(case);
    }

    /// Discards a pending result, because the peer is back.
    pub fn close(&self, node: NodeId) {
        self.back.fetch_or(1 << node.index(), Ordering::AcqRel);
    }

    /// The results, for display.
    pub fn board(&self) -> Diagnoses {
        self.board.clone()
    }
}

struct DiagnosisWorker {
    cases: Receiver<SilentPeer>,
    /// A bit for each peer that was heard again after its diagnosis was requested.
    back: Arc<AtomicU32>,
    board: Diagnoses,
    names: Names,
    links: Vec<Link>,
    /// Floating addresses and their interfaces: the group's owner answers for them.
    moving: Vec<(IpAddr, Option<String>)>,
    references: ReferenceStatus,
}

impl DiagnosisWorker {
    fn run(self, notify: impl Fn(&PeerDiagnosis)) {
        // Peers to probe again: a machine may stop responding, and a cable may be plugged in.
        let mut unsettled: Vec<SilentPeer> = Vec::new();
        loop {
            let next = match unsettled.is_empty() {
                true => self.cases.recv().map_err(|_| RecvTimeoutError::Disconnected),
                false => self.cases.recv_timeout(LATER),
            };
            let case = match next {
                Ok(case) => case,
                Err(RecvTimeoutError::Disconnected) => return,
                Err(RecvTimeoutError::Timeout) => SilentPeer { again: true, ..unsettled.remove(0) },
            };
            unsettled.retain(|other| other.node != case.node);
            let before = if case.again { self.board.of(case.node) } else { None };
            self.board.note(case.node, before.clone());
            let found = self.diagnose(&case);
            let back = self.back.load(Ordering::Acquire) >> case.node.index() & 1 != 0;
            if back {
                continue;
            }
            if matches!(found.cause, SilenceCause::Hung | SilenceCause::Us) {
                unsettled.push(SilentPeer { no_carrier: LinkSet::EMPTY, ..case });
            }
            if before.is_none_or(|before| before.cause != found.cause) {
                self.board.note(case.node, Some(found.clone()));
                notify(&found);
            }
        }
    }

    fn diagnose(&self, case: &SilentPeer) -> PeerDiagnosis {
        let (cause, why) = evaluate(&self.examine(case));
        let message = msg!(silence_why, voter = self.names.voter_message(case.node), why);
        PeerDiagnosis { node: case.node, cause, text: message.to_string(), message }
    }

    fn witness_name(&self, voter: NodeId) -> Option<&str> {
        (voter.index() >= self.names.nodes.len()).then(|| self.names.node(voter))
    }

    fn names_of(&self, links: LinkSet) -> Vec<String> {
        let name = |link: LinkId| self.links.get(link.index()).map(|link| link.name.clone());
        links.iter().filter_map(name).collect()
    }

    fn examine(&self, case: &SilentPeer) -> Symptoms {
        let networks = self.links.iter().zip(LinkId::all());
        let networks = networks.filter(|(link, _)| link.medium.interface().is_some());
        let networks: Vec<LinkId> = networks.map(|(_, link)| link).collect();
        let unsealed = case.unsealed.map_or(LinkSet::EMPTY, |link| LinkSet::EMPTY.with(link));
        let mut evidence = Symptoms {
            witness: self.witness_name(case.node).is_some(),
            lines_down: self.names_of(case.lines_down),
            unsealed: self.names_of(unsealed).pop(),
            noise: self.names_of(case.noise),
            beside: self.links.iter().any(|link| udp_port(link).is_none()),
            ports: self.links.iter().filter_map(udp_port).collect(),
            ..Symptoms::default()
        };
        evidence.ports.sort();
        evidence.ports.dedup();
        let peers = self.addresses(case);
        let references = self.references.apart();
        evidence.asked = peers.iter().map(|(address, _)| address.ip()).collect();
        evidence.references = references.len();
        evidence.no_route = has_no_route(&evidence.asked);
        // Probe no floating address for a witness: only a node would reply.
        let moving = if evidence.witness { &[][..] } else { &self.moving };
        let questions = PeerProbes::new(&peers, moving, &references, &self.references);
        let answers = match questions {
            Ok(mut questions) => questions.ask(),
            Err(error) => {
                log::warn!(target: "reference", "cannot diagnose a silent node: {error}");
                evidence.references = 0;
                evidence.asked = Vec::new();
                ProbeReplies::default()
            }
        };
        // Checked last: a network card reports carrier loss some time after heartbeats stop.
        let dark = case.no_carrier.0 | self.dark_now().0;
        evidence.no_carrier = self.names_of(LinkSet(dark));
        // Blame this node only if it has several network links, all are down, and one leads to a
        // switch. A single cable may be unplugged at either end, and a direct one has no carrier
        // when the peer is off.
        let all = networks.iter().all(|link| LinkSet(dark).contains(*link));
        let switched = networks.iter().any(|link| !self.links[link.index()].direct);
        evidence.all_carriers = all && networks.len() > 1 && switched;
        evidence.echoed = answers.echoed.iter().map(|at| peers[*at].0.ip()).collect();
        evidence.resolved = answers.resolved;
        evidence.reached = answers.reached.iter().filter(|reached| **reached).count();
        evidence
    }

    /// Links whose interface has no carrier at this moment.
    fn dark_now(&self) -> LinkSet {
        let known = netlink::NetlinkSocket::open().and_then(|mut socket| Ok(socket.links()?));
        // If the query fails, report no carrier loss.
        let Ok(known) = known else { return LinkSet::EMPTY };
        let lit = |name: &str| known.iter().any(|link| link.name == name && link.carrier);
        let links = self.links.iter().zip(LinkId::all());
        let dark = links.filter(|(link, _)| link.medium.interface().is_some_and(|name| !lit(name)));
        dark.map(|(_, link)| link).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// The peer addresses to probe, each with its interface.
    fn addresses(&self, case: &SilentPeer) -> Vec<(SocketAddr, String)> {
        let own = local_addresses::addresses().unwrap_or_default();
        let mut found: Vec<(SocketAddr, String)> = Vec::new();
        for (link, source) in self.links.iter().zip(case.sources) {
            let Some(interface) = link.medium.interface() else { continue };
            // If no frame has arrived from the peer, use the destinations of a unicast link that
            // leads to it.
            let witness = self.witness_name(case.node);
            let is_only_peer = witness.is_some() || self.names.nodes.len() == 2;
            let named = match &link.medium {
                Medium::Unicast { peers, .. }
                    if is_only_peer && link.witness.as_deref() == witness =>
                {
                    let peers = peers.iter().filter_map(|peer| peer.parse::<IpAddr>().ok());
                    peers.map(|peer| SocketAddr::new(peer, 0)).collect()
                }
                _ => Vec::new(),
            };
            let all = source.map_or(named, |source| vec![source]);
            for address in all.into_iter().map(plain) {
                let known = found.iter().any(|(known, _)| known.ip() == address.ip());
                if !known && !own.contains(&address.ip()) {
                    found.push((address, interface.to_owned()));
                }
            }
        }
        found
    }
}

/// Whether the kernel reports all of `addresses` as unreachable.
fn has_no_route(addresses: &[IpAddr]) -> bool {
    netlink::NetlinkSocket::open().is_ok_and(|mut socket| {
        addresses.iter().all(|address| matches!(socket.route_to(*address, None), Ok(None)))
    })
}

fn udp_port(link: &Link) -> Option<u16> {
    match &link.medium {
        Medium::Broadcast { port, .. }
        | Medium::Multicast { port, .. }
        | Medium::Unicast { port, .. } => Some(*port),
        Medium::Ethernet { .. } | Medium::Serial { .. } => None,
    }
}

/// Clears the port, and converts an IPv4-mapped address to IPv4.
fn plain(address: SocketAddr) -> SocketAddr {
    match address {
        SocketAddr::V6(v6) => match v6.ip().to_ipv4_mapped() {
            Some(v4) => SocketAddr::new(v4.into(), 0),
            None => {
                let mut v6 = v6;
                v6.set_port(0);
                v6.into()
            }
        },
        SocketAddr::V4(v4) => SocketAddr::new((*v4.ip()).into(), 0),
    }
}

/// An IPv4 address of the peer, and the socket for its ARP replies.
struct ArpProbe {
    address: IpAddr,
    index: u32,
    socket: packet::PacketSocket,
    frame: Vec<u8>,
}

struct PeerProbes<'a> {
    peers: &'a [(SocketAddr, String)],
    references: &'a [Vec<IpAddr>],
    mark: EchoId,
    sockets: [Option<IcmpSocket>; 2],
    resolvers: Vec<ArpProbe>,
    macs: Vec<[u8; 6]>,
    peer_addresses: &'a PeerAddresses,
    answers: ProbeReplies,
}

#[derive(Default)]
struct ProbeReplies {
    /// The indices of the peer's addresses that answered an echo request.
    echoed: Vec<usize>,
    resolved: Vec<IpAddr>,
    reached: Vec<bool>,
}

impl<'a> PeerProbes<'a> {
    fn new(
        peers: &'a [(SocketAddr, String)],
        moving: &[(IpAddr, Option<String>)],
        references: &'a [Vec<IpAddr>],
        board: &'a ReferenceStatus,
    ) -> io::Result<PeerProbes<'a>> {
        let mut random = [0; 10];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let [a, b, cookie @ ..] = random;
        let mark = EchoId { identifier: u16::from_be_bytes([a, b]), cookie };
        let mut netlink = netlink::NetlinkSocket::open()?;
        let links = netlink.links().map_err(io::Error::other)?;
        let is_floating = |address| moving.iter().any(|(it, _)| *it == address);
        let mut own = netlink.addresses().map_err(io::Error::other)?;
        own.retain(|one| !is_floating(one.address));
        let resolver = |(address, index): (IpAddr, u32)| {
            let IpAddr::V4(v4) = address else { return None };
            let link = links.iter().find(|link| link.index == index)?;
            let usable = link.up && !link.no_arp && !link.loopback;
            let mac = link.mac.filter(|_| usable)?;
            let frame = match is_floating(address) {
                true => neighbour::probe(mac, address),
                false => neighbour::request(mac, (&own, index), address)?,
            };
            let socket = neighbour_query::listen(link.index, &[address]).ok()?;
            Some(ArpProbe { address: v4.into(), index: link.index, socket, frame })
        };
        let named = |name: &str| links.iter().find(|link| link.name == name).map(|link| link.index);
        let places = peers.iter().filter_map(|(peer, name)| Some((peer.ip(), named(name)?)));
        let mut places: Vec<(IpAddr, u32)> = places.collect();
        for (address, name) in moving {
            let index = match name {
                Some(name) => named(name),
                None => match netlink.route_to(*address, None) {
                    Ok(route) => route.filter(|route| !route.local).map(|route| route.index),
                    Err(_) => None,
                },
            };
            places.extend(index.map(|index| (*address, index)));
        }
        places.truncate(RESOLVERS_MAX);
        Ok(PeerProbes {
            peers,
            references,
            mark,
            sockets: [
                IcmpSocket::open(false, mark.identifier).ok(),
                IcmpSocket::open(true, mark.identifier).ok(),
            ],
            resolvers: places.into_iter().filter_map(resolver).collect(),
            peer_addresses: &board.peer_addresses,
            macs: links.iter().filter_map(|link| link.mac).collect(),
            answers: ProbeReplies {
                reached: vec![false; references.len()],
                ..ProbeReplies::default()
            },
        })
    }

    fn ask(&mut self) -> ProbeReplies {
        let began = clock::now();
        let end = began.micros() + REPLY_TIMEOUT;
        let (mut next, mut sequence) = (began.micros(), 0);
        loop {
            let now = clock::now().micros();
            self.receive();
            let answered = !self.answers.echoed.is_empty() || !self.answers.resolved.is_empty();
            // Wait for the full timeout only if there is no reply.
            if answered || now >= end {
                return std::mem::take(&mut self.answers);
            }
            if now >= next {
                sequence += 1;
                self.send(sequence, now);
                next = now + AGAIN;
            }
            let mut fds: Vec<Option<BorrowedFd<'_>>> =
                self.sockets.iter().map(|socket| socket.as_ref().map(AsFd::as_fd)).collect();
            fds.extend(self.resolvers.iter().map(|one| Some(one.socket.as_fd())));
            let left = next.min(end).saturating_sub(clock::now().micros());
            wait_readable(&fds, Some(Duration::from_micros(left)));
        }
    }

    fn send(&self, sequence: u16, now: u64) {
        let request = EchoReply { sequence, sent: now };
        let references = self.references.iter().flatten().map(|ip| SocketAddr::new(*ip, 0));
        for address in self.peers.iter().map(|(address, _)| *address).chain(references) {
            let mut buffer = [0; MESSAGE_MAX];
            let message = echo::request(&mut buffer, address.ip(), self.mark, request);
            if let Some(socket) = &self.sockets[usize::from(address.is_ipv6())] {
                // A send error counts as no reply.
                let _ = socket.send_to(address, message);
            }
        }
        for one in &self.resolvers {
            let _ = one.socket.send(one.index, &one.frame);
        }
    }

    fn receive(&mut self) {
        let mut buffer = [0; PACKET_MAX];
        for socket in self.sockets.iter().flatten() {
            while let Ok(Some((from, packet))) = socket.receive(&mut buffer) {
                if echo::reply(from, packet, self.mark).is_none() {
                    continue;
                }
                for (place, (peer, _)) in self.peers.iter().enumerate() {
                    if peer.ip() == from && !self.answers.echoed.contains(&place) {
                        self.answers.echoed.push(place);
                    }
                }
                for (hosts, reached) in self.references.iter().zip(&mut self.answers.reached) {
                    *reached |= hosts.contains(&from);
                }
            }
        }
        for one in &self.resolvers {
            for holder in neighbour_query::claims(&one.socket) {
                let ours = self.macs.contains(&holder.mac) || self.macs.contains(&holder.sender);
                let is_new = !self.answers.resolved.contains(&one.address);
                // A proxy ARP reply is no evidence about the peer.
                let theirs = self.peer_addresses.is_from_peer(one.index, &holder);
                if holder.address == one.address && !ours && theirs && is_new {
                    self.answers.resolved.push(one.address);
                }
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_source_is_asked_without_its_port_and_as_the_family_it_is() {
        for (source, expected) in [
            ("10.0.0.1:694", "10.0.0.1:0"),
            ("[::ffff:10.0.0.1]:694", "10.0.0.1:0"),
            ("[fe80::1%3]:694", "[fe80::1%3]:0"),
        ] {
            assert_eq!(plain(source.parse().unwrap()), expected.parse().unwrap());
        }
    }
}
