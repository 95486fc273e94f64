//! Diagnosis, within a second, of why a dead peer is silent, so that the cause can be reported.
//!
//! It begins when the peer counts as dead. It decides nothing and holds up nobody: a thread of its
//! own asks the peer's machine (ICMP echo and ARP, at the addresses that its frames came from) and
//! this node's references, and joins the answers with what the engine knows of its links.
use super::peer_identity::PeerAddresses;
use super::status::ReferenceStatus;
use latido_api::SilenceCause;
use latido_config::{Link, Medium, NodeConfig};
use latido_core::id::{LinkId, LinkSet, NodeId};
use latido_core::limits::{LINKS_MAX, VOTERS_MAX};
use latido_platform::echo::{self, EchoId, EchoReply, MESSAGE_MAX};
use latido_platform::icmp::IcmpSocket;
use latido_platform::neighbour::{self, ARP_SENDER_AT, ETHERTYPE_ARP};
use latido_platform::process::wait_readable;
use latido_platform::{clock, local_addresses, netlink, packet, thread};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsFd, BorrowedFd};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{Receiver, RecvTimeoutError, SyncSender, sync_channel};
use std::sync::{Arc, Mutex, PoisonError};
use std::time::Duration;

/// How long answers are waited for, in microseconds.
const PATIENCE: u64 = 600_000;
/// Between two questions, in microseconds.
const AGAIN: u64 = 150_000;
/// A peer whose machine answers is looked at again after this time.
const LATER: Duration = Duration::from_secs(10);
/// Cases that may wait: more than there are peers.
const CASES: usize = 2 * VOTERS_MAX;
/// Addresses that are asked for by ARP.
const RESOLVERS_MAX: usize = 16;
const PACKET_MAX: usize = 60 + MESSAGE_MAX;
const FRAME_MAX: usize = 128;

/// A peer that has just been found dead, and what the engine knows. `Copy`, so that handing it over
/// allocates nothing.
#[derive(Clone, Copy, Debug)]
pub struct SilentPeer {
    /// The peer.
    pub node: NodeId,
    /// From where its frames came, on each link.
    pub sources: [Option<SocketAddr>; LINKS_MAX],
    /// Links whose interface has no carrier here.
    pub no_carrier: LinkSet,
    /// Serial links whose modem lines say that the other end is gone.
    pub lines_down: LinkSet,
    /// Where frames in its name come that our key does not open.
    pub unsealed: Option<LinkId>,
    /// Serial links on which bytes come that are no frames.
    pub noise: LinkSet,
    /// It was asked before: only another answer is news.
    pub again: bool,
}

/// What was found out.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PeerDiagnosis {
    /// The peer.
    pub node: NodeId,
    /// The cause.
    pub cause: SilenceCause,
    /// In words, for people.
    pub text: String,
}

/// What was found out last about each peer. The engine never takes its lock.
#[derive(Clone, Debug, Default)]
pub struct Diagnoses(Arc<Mutex<[Option<PeerDiagnosis>; VOTERS_MAX]>>);

impl Diagnoses {
    /// What was found out about a peer when it last died.
    pub fn of(&self, node: NodeId) -> Option<PeerDiagnosis> {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)[node.index()].clone()
    }

    fn note(&self, node: NodeId, found: Option<PeerDiagnosis>) {
        self.0.lock().unwrap_or_else(PoisonError::into_inner)[node.index()] = found;
    }
}

/// Hands cases to the thread; the engine has it.
pub struct Diagnoser {
    cases: SyncSender<SilentPeer>,
    board: Diagnoses,
    back: Arc<AtomicU32>,
}

impl Diagnoser {
    /// Starts the thread; it acts in the network namespace of the calling thread. `tell` is called
    /// by it with each result. It ends when the engine's end is dropped.
    ///
    /// # Errors
    /// No thread is to be had.
    pub fn start(
        config: &NodeConfig,
        references: ReferenceStatus,
        tell: impl Fn(&PeerDiagnosis) + Send + 'static,
    ) -> io::Result<Diagnoser> {
        let (cases, received) = sync_channel(CASES);
        let board = Diagnoses::default();
        let back = Arc::new(AtomicU32::new(0));
        let names = config.nodes.clone();
        let examiner = DiagnosisWorker {
            cases: received,
            back: Arc::clone(&back),
            board: board.clone(),
            names,
            witnesses: config.witnesses.clone(),
            links: config.links.clone(),
            moving: config.addresses().map(|it| (it.address, it.interface.clone())).collect(),
            references,
        };
        thread::start("inquest", super::STACK, move || examiner.run(tell))?;
        Ok(Diagnoser { cases, board, back })
    }

    /// Asks why a peer is silent. Never blocks; a case too many is dropped.
    pub fn open(&self, case: SilentPeer) {
        self.back.fetch_and(!(1 << case.node.index()), Ordering::AcqRel);
        let _ = self.cases.try_send(case);
    }

    /// The peer is heard again: an answer that comes now would be about the past.
    pub fn close(&self, node: NodeId) {
        self.back.fetch_or(1 << node.index(), Ordering::AcqRel);
    }

    /// What was found out, for people.
    pub fn board(&self) -> Diagnoses {
        self.board.clone()
    }
}

struct DiagnosisWorker {
    cases: Receiver<SilentPeer>,
    /// Peers that were heard since, a bit for each.
    back: Arc<AtomicU32>,
    board: Diagnoses,
    names: Vec<String>,
    witnesses: Vec<String>,
    links: Vec<Link>,
    /// Addresses that move with a group, and their interfaces: whoever runs it answers for them.
    moving: Vec<(IpAddr, Option<String>)>,
    references: ReferenceStatus,
}

/// What was seen.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Symptoms {
    /// Addresses of the peer that were asked.
    pub(super) asked: Vec<IpAddr>,
    /// Those that answered an echo request.
    pub(super) echoed: Vec<IpAddr>,
    /// Those whose kernel answered an ARP request.
    pub(super) resolved: Vec<IpAddr>,
    /// How many references were asked.
    pub(super) references: usize,
    /// How many of them answered.
    pub(super) reached: usize,
    /// Names of links without a carrier.
    pub(super) no_carrier: Vec<String>,
    /// There are several links with interfaces, and none of these has a carrier.
    pub(super) all_carriers: bool,
    /// Names of serial links whose lines dropped.
    pub(super) lines_down: Vec<String>,
    /// The link on which frames in its name come that our key does not open.
    pub(super) unsealed: Option<String>,
    /// Names of serial links on which only noise comes.
    pub(super) noise: Vec<String>,
    /// UDP ports that heartbeats come by.
    pub(super) ports: Vec<u16>,
    /// They come by other ways, too, where no firewall is.
    pub(super) beside: bool,
}

impl DiagnosisWorker {
    fn run(self, tell: impl Fn(&PeerDiagnosis)) {
        // Peers whose machines answered: that may end, and is not to be said for ever.
        let mut hung: Vec<SilentPeer> = Vec::new();
        loop {
            let next = match hung.is_empty() {
                true => self.cases.recv().map_err(|_| RecvTimeoutError::Disconnected),
                false => self.cases.recv_timeout(LATER),
            };
            let case = match next {
                Ok(case) => case,
                Err(RecvTimeoutError::Disconnected) => return,
                Err(RecvTimeoutError::Timeout) => SilentPeer { again: true, ..hung.remove(0) },
            };
            hung.retain(|other| other.node != case.node);
            let before = if case.again { self.board.of(case.node) } else { None };
            self.board.note(case.node, before.clone());
            let found = judge(case.node, &self.voter(case.node), &self.examine(&case));
            let back = self.back.load(Ordering::Acquire) >> case.node.index() & 1 != 0;
            if back {
                continue;
            }
            if found.cause == SilenceCause::Hung {
                hung.push(case);
            }
            if before.is_none_or(|before| before.cause != found.cause) {
                self.board.note(case.node, Some(found.clone()));
                tell(&found);
            }
        }
    }

    fn voter(&self, node: NodeId) -> String {
        let mut witnesses = self.witnesses.iter().enumerate();
        let witness =
            witnesses.find(|(index, _)| latido_core::Config::witness(*index) == Some(node));
        match (self.names.get(node.index()), witness) {
            (Some(name), _) => format!("node {name}"),
            (None, Some((_, name))) => format!("witness {name}"),
            (None, None) => "an unknown node".to_owned(),
        }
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
            lines_down: self.names_of(case.lines_down),
            unsealed: self.names_of(unsealed).pop(),
            noise: self.names_of(case.noise),
            beside: self.links.iter().any(|link| udp_port(link).is_none()),
            ports: self.links.iter().filter_map(udp_port).collect(),
            ..Symptoms::default()
        };
        evidence.ports.sort_unstable();
        evidence.ports.dedup();
        let peers = self.addresses(case);
        let references = self.references.apart();
        evidence.asked = peers.iter().map(|(address, _)| address.ip()).collect();
        evidence.references = references.len();
        let questions = PeerProbes::new(&peers, &self.moving, &references, &self.references);
        let answers = match questions {
            Ok(mut questions) => questions.ask(),
            Err(error) => {
                log::warn!(target: "reference", "cannot ask why a node is silent: {error}");
                evidence.references = 0;
                evidence.asked = Vec::new();
                ProbeReplies::default()
            }
        };
        // Looked at last: a network card notices some time after the heartbeats have ended.
        let dark = case.no_carrier.0 | self.dark_now().0;
        evidence.no_carrier = self.names_of(LinkSet(dark));
        // A single cable may be pulled at either end, and one from machine to machine is dark when
        // the other one has no power.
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
        // What cannot be asked was not seen.
        let Ok(known) = known else { return LinkSet::EMPTY };
        let lit = |name: &str| known.iter().any(|link| link.name == name && link.carrier);
        let links = self.links.iter().zip(LinkId::all());
        let dark = links.filter(|(link, _)| link.medium.interface().is_some_and(|name| !lit(name)));
        dark.map(|(_, link)| link).fold(LinkSet::EMPTY, LinkSet::with)
    }

    /// Where the peer can be asked, each with the interface that leads to it.
    fn addresses(&self, case: &SilentPeer) -> Vec<(SocketAddr, String)> {
        let own = local_addresses::addresses().unwrap_or_default();
        let mut found: Vec<(SocketAddr, String)> = Vec::new();
        for (link, source) in self.links.iter().zip(case.sources) {
            let Some(interface) = link.medium.interface() else { continue };
            // A peer that was never heard: where a pair's unicast link sends to.
            let named = match &link.medium {
                Medium::Unicast { peers, .. } if self.names.len() == 2 => {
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

fn udp_port(link: &Link) -> Option<u16> {
    match &link.medium {
        Medium::Broadcast { port, .. }
        | Medium::Multicast { port, .. }
        | Medium::Unicast { port, .. } => Some(*port),
        Medium::Ethernet { .. } | Medium::Serial { .. } => None,
    }
}

/// Without the port, and an IPv4 address as such.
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

/// An IPv4 address of the peer, and the socket that hears who has it.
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
    whereabouts: &'a PeerAddresses,
    answers: ProbeReplies,
}

#[derive(Default)]
struct ProbeReplies {
    /// Places among the peer's addresses.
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
        let resolver = |(address, index): (IpAddr, u32)| {
            let IpAddr::V4(v4) = address else { return None };
            let link = links.iter().find(|link| link.index == index)?;
            let usable = link.up && !link.no_arp && !link.loopback;
            let frame = neighbour::probe(link.mac.filter(|_| usable)?, v4.into());
            let socket = packet::PacketSocket::sender().ok()?;
            socket.only(&[], ARP_SENDER_AT, &[u32::from(v4)]).ok()?;
            socket.listen(link.index, ETHERTYPE_ARP).ok()?;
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
            whereabouts: &board.whereabouts,
            macs: links.iter().filter_map(|link| link.mac).collect(),
            answers: ProbeReplies {
                reached: vec![false; references.len()],
                ..ProbeReplies::default()
            },
        })
    }

    fn ask(&mut self) -> ProbeReplies {
        let began = clock::now();
        let end = began.micros() + PATIENCE;
        let (mut next, mut sequence) = (began.micros(), 0);
        loop {
            let now = clock::now().micros();
            self.receive();
            let answered = !self.answers.echoed.is_empty() || !self.answers.resolved.is_empty();
            // Only silence needs the whole time.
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
                // What cannot be sent is not answered.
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
        let mut buffer = [0; FRAME_MAX];
        for one in &self.resolvers {
            while let Ok(Some(frame)) = one.socket.receive(&mut buffer) {
                let Some(holder) = neighbour::holder(frame) else { continue };
                let ours = self.macs.contains(&holder.mac) || self.macs.contains(&holder.sender);
                let news = !self.answers.resolved.contains(&one.address);
                // A router that answers for everybody says nothing of that machine.
                let theirs = self.whereabouts.speaks_for_the_peer(one.index, &holder);
                if holder.address == one.address && !ours && theirs && news {
                    self.answers.resolved.push(one.address);
                }
            }
        }
    }
}

/// Why no heartbeat comes from a machine that is there, and what to do.
fn unheard(seen: &Symptoms) -> String {
    const DAEMON: &str =
        "its daemon hangs or was stopped: look there at `latido status` and the log";
    let Some(port) = seen.ports.first() else { return format!("no heartbeat comes: {DAEMON}") };
    let ports: Vec<String> = seen.ports.iter().map(ToString::to_string).collect();
    let ports = ports.join(" and ");
    let firewall = format!(
        "a firewall, there or here, drops UDP port {ports} (`ufw allow {port}/udp`, `firewall-cmd \
         --add-port={port}/udp`, or `nft insert rule inet filter input udp dport {port} accept`)"
    );
    // A firewall alone cannot silence a serial line or raw Ethernet.
    match seen.beside {
        false => format!("no heartbeat comes. Mostly {firewall}; or {DAEMON}"),
        true => format!("no heartbeat comes on any link: {DAEMON}; or {firewall}"),
    }
}

/// What may be the matter with a machine that cannot be asked.
fn blind(seen: &Symptoms) -> String {
    let firewall = match seen.ports.first() {
        Some(port) => format!(", does a firewall drop UDP port {port}"),
        None => String::new(),
    };
    format!("is it on, does latido run there{firewall}, are the cables plugged in?")
}

/// What follows from what was seen.
pub(super) fn judge(node: NodeId, name: &str, seen: &Symptoms) -> PeerDiagnosis {
    let list = |addresses: &[IpAddr]| {
        addresses.iter().map(ToString::to_string).collect::<Vec<_>>().join(", ")
    };
    let lost_references = seen.references > 0 && seen.reached == 0;
    let carrier = seen.no_carrier.join(", ");
    let (cause, what) = if let Some(link) = &seen.unsealed {
        let text = format!(
            "frames in its name come on {link}, but our key does not open them: the same key file \
             on both? (`latido key list`)"
        );
        (SilenceCause::Key, text)
    } else if !seen.echoed.is_empty() || !seen.resolved.is_empty() {
        let by = match (seen.echoed.is_empty(), seen.resolved.is_empty()) {
            (false, _) => format!("ICMP from {}", list(&seen.echoed)),
            (true, _) => format!("ARP for {}", list(&seen.resolved)),
        };
        (SilenceCause::Hung, format!("its machine still answers ({by}), but {}", unheard(seen)))
    } else if lost_references || seen.all_carriers {
        let references = match seen.references {
            0 => String::new(),
            count => format!("none of our own references answers either (0 of {count}); "),
        };
        let cable = match carrier.as_str() {
            "" => String::new(),
            links => format!("no carrier here on {links}; "),
        };
        let text = format!("{references}{cable}it is us: look at this node's cables and switch");
        (SilenceCause::Us, text)
    } else if !seen.noise.is_empty() {
        let links = seen.noise.join(", ");
        let text = format!(
            "bytes come on {links}, but no frames: another speed there, a login or kernel console, \
             or a bad cable; `latido link test` tells which"
        );
        (SilenceCause::Noise, text)
    } else if !carrier.is_empty() {
        let lines = match seen.lines_down.is_empty() {
            true => String::new(),
            false => format!(", the modem lines of {} dropped", seen.lines_down.join(", ")),
        };
        let text = format!(
            "no carrier on {carrier}{lines}, and nothing on any other path: its power is off, or \
             its cables are pulled"
        );
        (SilenceCause::Carrier, text)
    } else if !seen.lines_down.is_empty() {
        let text = format!(
            "the modem lines of {} dropped, and nothing comes on any other path: its power is off, \
             or its cables are pulled",
            seen.lines_down.join(", ")
        );
        (SilenceCause::Lines, text)
    } else {
        if seen.asked.is_empty() {
            let text =
                format!("nothing comes on any path, and its address is not known: {}", blind(seen));
            return PeerDiagnosis {
                node,
                cause: SilenceCause::Silent,
                text: format!("why {name} is silent: {text}"),
            };
        }
        let asked = format!("{} answers neither ICMP nor ARP", list(&seen.asked));
        let ours = match seen.references {
            0 => String::new(),
            count => format!(", while {} of our {count} references answer", seen.reached),
        };
        let text = format!(
            "nothing at all on any path: {asked}{ours}; its power is off, or every cable to it is \
             cut"
        );
        (SilenceCause::Silent, text)
    };
    PeerDiagnosis { node, cause, text: format!("why {name} is silent: {what}") }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn cause(seen: &Symptoms) -> (SilenceCause, String) {
        let found = judge(NodeId::default(), "node pi", seen);
        (found.cause, found.text)
    }

    fn asked() -> Symptoms {
        Symptoms { asked: vec!["10.77.0.1".parse().unwrap()], ..Symptoms::default() }
    }

    #[test]
    fn what_is_seen_names_the_cause() {
        let address = asked().asked;
        let carrier = vec!["eth1 broadcast".to_owned()];
        let lines = vec!["/dev/ttyUSB0".to_owned()];
        let lost = Symptoms { references: 2, ..asked() };
        let cases = [
            (asked(), SilenceCause::Silent, "10.77.0.1 answers neither ICMP nor ARP"),
            (Symptoms::default(), SilenceCause::Silent, "its address is not known"),
            (
                Symptoms { reached: 1, ..lost.clone() },
                SilenceCause::Silent,
                "1 of our 2 references",
            ),
            (
                Symptoms { echoed: address.clone(), ..asked() },
                SilenceCause::Hung,
                "ICMP from 10.77.0.1",
            ),
            (
                Symptoms { resolved: address.clone(), ..asked() },
                SilenceCause::Hung,
                "ARP for 10.77.0.1",
            ),
            (lost.clone(), SilenceCause::Us, "0 of 2"),
            (
                Symptoms { no_carrier: carrier.clone(), ..asked() },
                SilenceCause::Carrier,
                "eth1 broadcast",
            ),
            (
                Symptoms { lines_down: lines.clone(), ..asked() },
                SilenceCause::Lines,
                "/dev/ttyUSB0",
            ),
            (
                Symptoms { noise: lines.clone(), ..asked() },
                SilenceCause::Noise,
                "bytes come on /dev/ttyUSB0",
            ),
            (
                Symptoms { noise: lines.clone(), no_carrier: carrier.clone(), ..asked() },
                SilenceCause::Noise,
                "no frames",
            ),
            (
                Symptoms { unsealed: Some("eth0".into()), echoed: address.clone(), ..asked() },
                SilenceCause::Key,
                "come on eth0, but our key",
            ),
            // What says more comes first.
            (
                Symptoms { no_carrier: carrier.clone(), ..lost.clone() },
                SilenceCause::Us,
                "no carrier here",
            ),
            (Symptoms { echoed: address, ..lost }, SilenceCause::Hung, "ICMP"),
            (
                Symptoms { no_carrier: carrier.clone(), all_carriers: true, ..asked() },
                SilenceCause::Us,
                "it is us",
            ),
            (
                Symptoms { no_carrier: carrier, lines_down: lines, ..asked() },
                SilenceCause::Carrier,
                "no carrier on eth1",
            ),
        ];
        for (seen, expected, words) in cases {
            let (cause, text) = cause(&seen);
            assert_eq!(cause, expected, "{seen:?}: {text}");
            assert!(text.starts_with("why node pi is silent: ") && text.contains(words), "{text}");
        }
    }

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
