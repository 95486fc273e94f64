//! Continuous pinging of the references, more frequent while a peer is late.
//!
//! A host becomes unreachable after `dead` without a reply. That is too slow while a peer is late:
//! this node must know whether it is isolated before it declares the peer dead. All hosts are then
//! pinged immediately and every few milliseconds, and the number of references that replied is
//! reported.
use super::lan_router::LanRouter;
use super::lan_sender::LanSender;
use super::resolver::NameResolver;
use super::saved_addresses::ReferenceNotes;
use super::status::ReferenceStatus;
use super::{GuardFinding, GuardsShared, ProbeId};
use latido_config::{References, format_duration, micros};
use latido_core::time::Instant;
use latido_platform::echo::{self, EchoId, EchoReply, MESSAGE_MAX};
use latido_platform::icmp::IcmpSocket;
use latido_platform::process::wait_readable;
use latido_platform::{clock, local_addresses, netlink};
use log::{info, warn};
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::Arc;
use std::time::Duration;

/// Maximum number of replies read before the timers are handled.
const REPLIES_PER_TURN: usize = 256;
/// Minimum time between log lines for one reference, in microseconds.
const QUIET: u64 = 10_000_000;
/// Number of fast pings to a silent reference before the normal interval resumes.
const QUESTIONS: u64 = 50;
/// The number of bytes to read from a reply: an IP header with all options, plus the message.
const PACKET_MAX: usize = 60 + MESSAGE_MAX;

pub(super) struct Pinger<T> {
    shared: Arc<GuardsShared>,
    /// The IPv4 and IPv6 sockets, or the errors from opening them.
    sockets: [io::Result<IcmpSocket>; 2],
    pub(super) lan: Option<LanSender>,
    pub(super) router: Option<LanRouter>,
    hosts: Vec<Host>,
    references: Vec<Reference>,
    names: Option<NameResolver>,
    interval: u64,
    dead: u64,
    mark: EchoId,
    sequence: u16,
    began: u64,
    /// The version of the peer's addresses when the hosts were last classified.
    version: Option<u64>,
    /// The number of references other than the two nodes.
    apart: u8,
    /// The current probe round, its start time, and how many references it has confirmed.
    asked: Option<(ProbeId, u64, u8)>,
    next: u64,
    reported: Option<u8>,
    reported_without_nodes: Option<(u8, u8)>,
    board: ReferenceStatus,
    notes: ReferenceNotes,
    notify: T,
}

/// A pinged host.
struct Host {
    reference: usize,
    name: String,
    /// Its index in the resolver, if it is a host name.
    lookup: Option<usize>,
    address: Option<IpAddr>,
    /// Whether the host is a node or a floating address. Such a host is no evidence of our
    /// connectivity when the peer is silent.
    node: bool,
    answered: Option<u64>,
    /// The send time of the latest answered request.
    confirmed: Option<u64>,
    /// Whether the host's last reply is older than `dead`.
    lost: bool,
    why: Option<String>,
}

/// A set of one or more hosts that counts as reachable if any of them replies.
struct Reference {
    name: String,
    reached: Option<bool>,
    /// Whether the reference is distinct from both nodes, and so counts even while the peer is
    /// silent.
    apart: bool,
    /// Changes are not logged before this time.
    quiet: u64,
}

impl<T: Fn(GuardFinding)> Pinger<T> {
    /// # Errors
    /// A raw socket or random numbers are unavailable.
    pub(super) fn new(
        references: &References,
        shared: Arc<GuardsShared>,
        (board, notes): (ReferenceStatus, ReferenceNotes),
        notify: T,
    ) -> io::Result<Self> {
        let mut random = [0; 10];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let [a, b, cookie @ ..] = random;
        let mark = EchoId { identifier: u16::from_be_bytes([a, b]), cookie };
        let v4 = IcmpSocket::open(false, mark.identifier)?;
        // IPv4 hosts are pinged even if the kernel has no IPv6.
        let v6 = IcmpSocket::open(true, mark.identifier);
        let (hosts, names) = hosts(references);
        warn_of_own(&hosts);
        let wake = Arc::clone(&shared);
        let names = match names.is_empty() {
            true => None,
            false => Some(NameResolver::look_up(names, move || wake.pinger.set())?),
        };
        let reference = |index| Reference {
            name: references.name(index),
            reached: None,
            apart: true,
            quiet: 0,
        };
        let now = clock::now().micros();
        Ok(Pinger {
            shared,
            sockets: [Ok(v4), v6],
            lan: None,
            router: None,
            hosts,
            references: (0..references.hosts.len()).map(reference).collect(),
            names,
            interval: micros(references.interval),
            dead: micros(references.dead),
            mark,
            sequence: 0,
            began: now,
            version: None,
            apart: 0,
            asked: None,
            next: now,
            reported: None,
            reported_without_nodes: None,
            board,
            notes,
            notify,
        })
    }

    pub(super) fn run(&mut self) {
        while !self.shared.quits() {
            self.shared.pinger.clear();
            self.look_up();
            self.identify_nodes();
            self.receive();
            let now = clock::now().micros();
            self.apply_requests(now);
            if now >= self.next {
                self.send(now);
                self.next = now + self.pause(now);
            }
            self.evaluate(now);
            let until = self.due(now).saturating_sub(clock::now().micros());
            let [v4, v6] = &self.sockets;
            let fds = [
                Some(self.shared.pinger.as_fd()),
                v4.as_ref().ok().map(AsFd::as_fd),
                v6.as_ref().ok().map(AsFd::as_fd),
            ];
            wait_readable(&fds, Some(Duration::from_micros(until)));
        }
    }

    /// Applies the results of name resolution.
    fn look_up(&mut self) {
        let Some(names) = &self.names else { return };
        for host in &mut self.hosts {
            match host.lookup.and_then(|index| names.get(index)) {
                Some(Ok(address)) if host.address != Some(address) => {
                    let before = host.address.replace(address);
                    self.version = None;
                    self.board.change(host.reference, |seen| {
                        seen.addresses.retain(|known| Some(*known) != before);
                        seen.addresses.push(address);
                    });
                }
                Some(Ok(_)) => {}
                Some(Err(why)) => host.why = Some(why),
                None => {}
            }
        }
    }

    /// Determines which hosts are nodes, after the peer's known addresses have changed.
    fn identify_nodes(&mut self) {
        let version = self.board.peer_addresses.version();
        if self.version.replace(version) == Some(version) {
            return;
        }
        self.notes.note(self.board.peer_addresses.addresses());
        let own = local_addresses::addresses().unwrap_or_default();
        let mut routes = netlink::NetlinkSocket::open().ok();
        let mut router = |host: IpAddr| routes.as_mut()?.route_to(host, None).ok()??.gateway;
        for host in &mut self.hosts {
            let Some(address) = host.address else { continue };
            let is_peer =
                |one: &IpAddr| self.board.peer_addresses.is_the_peer(*one) && !own.contains(one);
            let peer = is_peer(&address);
            let through = router(address).filter(is_peer).filter(|_| !peer);
            let node = peer || through.is_some() || own.contains(&address);
            let is_new = !std::mem::replace(&mut host.node, node);
            if let (Some(router), true) = (through, is_new) {
                warn!(
                    target: "reference",
                    "reference {} is routed through {router}, which is the peer or a floating \
                     address: it is ignored while the peer is silent; choose another host",
                    host.name
                );
            }
            if peer && is_new {
                warn!(
                    target: "reference",
                    "reference {} is the peer or a floating address: it is ignored while the \
                     peer is silent; choose another host, such as the router",
                    host.name
                );
            }
        }
    }

    /// Starts or ends the probe round that the engine requests while a peer is late.
    fn apply_requests(&mut self, now: u64) {
        let asked = self.shared.asked();
        match self.asked {
            _ if !asked.on => self.asked = None,
            Some((asking, ..)) if asking == asked.asking => {}
            _ => (self.asked, self.next) = (Some((asked.asking, now, 0)), now),
        }
    }

    /// The time until the next request.
    fn pause(&self, now: u64) -> u64 {
        let every = self.shared.every();
        match self.asked {
            Some((_, since, confirmed))
                if confirmed < self.apart && now - since < QUESTIONS * every =>
            {
                every.min(self.interval)
            }
            _ => self.interval,
        }
    }

    fn send(&mut self, now: u64) {
        self.sequence = self.sequence.wrapping_add(1);
        let request = EchoReply { sequence: self.sequence, sent: now };
        for index in 0..self.hosts.len() {
            let Some(address) = self.hosts[index].address else { continue };
            self.hosts[index].why = self.ping(address, request).err();
        }
        let silent = self.hosts.iter().filter(|host| host.lost && !host.node);
        let router = self.router.as_mut().and_then(|it| it.find(silent.map(|host| host.address)));
        if let Some(router) = router.filter(|it| !self.board.peer_addresses.is_the_peer(*it)) {
            // A send error is already reported for the hosts behind the router.
            let _ = self.ping(router, request);
        }
    }

    fn ping(&mut self, address: IpAddr, request: EchoReply) -> Result<(), String> {
        let socket = self.sockets[usize::from(address.is_ipv6())].as_ref();
        let socket = socket.map_err(ToString::to_string)?;
        let mut buffer = [0; MESSAGE_MAX];
        let message = echo::request(&mut buffer, address, self.mark, request);
        let sent = self.lan.as_mut().and_then(|lan| lan.send(address, message));
        sent.unwrap_or_else(|| socket.send(address, message)).map_err(|it| it.to_string())
    }

    /// 1 if the router counts for a reference, and has replied since then; otherwise 0.
    fn substitutes(&self, since: u64) -> u8 {
        let has_replied = self.router.as_ref().is_some_and(|it| it.has_replied_since(since));
        u8::from(has_replied).min(self.apart)
    }

    fn receive(&mut self) {
        let mut buffer = [0; PACKET_MAX];
        for family in 0..self.sockets.len() {
            for _ in 0..REPLIES_PER_TURN {
                let Ok(socket) = &self.sockets[family] else { break };
                match socket.receive(&mut buffer) {
                    Ok(Some((from, packet))) => {
                        if let Some(reply) = echo::reply(from, packet, self.mark) {
                            self.answered(from, reply);
                        }
                    }
                    Ok(None) => break,
                    // An error from an earlier request; the socket still works.
                    Err(_) => {}
                }
            }
        }
    }

    fn answered(&mut self, from: IpAddr, reply: EchoReply) {
        let now = clock::now().micros();
        let age = now.saturating_sub(reply.sent);
        let asked = self.sequence.wrapping_sub(reply.sequence) < u16::MAX / 2;
        if !asked || reply.sent < self.began || age > self.dead {
            return;
        }
        if let Some(router) = &mut self.router {
            router.note_reply(from, reply.sent);
        }
        for host in self.hosts.iter_mut().filter(|host| host.address == Some(from)) {
            host.answered = Some(now);
            host.confirmed = host.confirmed.max(Some(reply.sent));
            host.lost = false;
            self.board.change(host.reference, |seen| seen.rtt = Some(age));
        }
    }

    /// The next deadline.
    fn due(&self, now: u64) -> u64 {
        let losses = self.hosts.iter().filter(|host| !host.lost).map(|host| match host.answered {
            Some(at) => at + self.dead,
            None => self.began + self.dead,
        });
        let all = losses.chain([self.next]);
        all.filter(|at| *at > now).min().unwrap_or(now)
    }

    /// Determines which references are reachable, and reports changes.
    fn evaluate(&mut self, now: u64) {
        for host in &mut self.hosts {
            host.lost |= now >= host.answered.unwrap_or(self.began) + self.dead;
        }
        for index in 0..self.references.len() {
            let mut hosts = self.hosts.iter().filter(|host| host.reference == index);
            let reached = if hosts.clone().any(|host| !host.lost && host.answered.is_some()) {
                Some(true)
            } else if hosts.all(|host| host.lost) {
                Some(false)
            } else {
                None
            };
            if reached.is_some() && reached != self.references[index].reached {
                self.changed(index, reached == Some(true), now);
            }
        }
        let reached = self.references.iter().filter(|one| one.reached == Some(true)).count();
        let known = self.references.iter().all(|one| one.reached.is_some());
        let reached = u8::try_from(reached).unwrap_or(u8::MAX);
        if known && self.reported != Some(reached) {
            self.reported = Some(reached);
            (self.notify)(GuardFinding::Reached(reached));
        }
        self.evaluate_without_nodes(known, now);
        self.confirm();
    }

    /// Like `evaluate`, excluding the two nodes. `known`: every reference has a result.
    fn evaluate_without_nodes(&mut self, known: bool, now: u64) {
        let (mut reached, mut apart) = (0, 0);
        for (index, reference) in self.references.iter_mut().enumerate() {
            let before = reference.apart;
            let mut hosts = self.hosts.iter().filter(|host| host.reference == index);
            let answers = |host: &Host| !host.node && !host.lost && host.answered.is_some();
            let answered = hosts.clone().any(answers);
            if hosts.clone().all(|host| !host.node) {
                reference.apart = true;
            } else if hosts.all(|host| host.node) {
                reference.apart = false;
            } else if self.asked.is_none() {
                // One of the reference's hosts is a node, which always reaches itself. The
                // reference counts here only if another host answered before the peer fell silent.
                reference.apart = answered;
            }
            if reference.apart != before {
                self.board.change(index, |seen| seen.node = !reference.apart);
            }
            apart += u8::from(reference.apart);
            reached += u8::from(reference.apart && answered);
        }
        self.apart = apart;
        // While the nodes are in contact, they compare only the hosts, not the router.
        if self
            .router
            .as_ref()
            .is_some_and(|it| it.counts(self.board.peer_addresses.heard_at(), now))
        {
            reached = self.substitutes(now.saturating_sub(self.dead)).max(reached);
        }
        if known && self.reported_without_nodes.replace((reached, apart)) != Some((reached, apart))
        {
            (self.notify)(GuardFinding::Apart(reached, apart));
        }
    }

    /// Reports how many references have replied in this probe round.
    fn confirm(&mut self) {
        let Some((asking, since, reported)) = self.asked else { return };
        let confirmed = |index: &usize| {
            let mut hosts = self.hosts.iter().filter(|host| host.reference == *index && !host.node);
            let apart = self.references[*index].apart;
            apart && hosts.any(|host| host.confirmed.is_some_and(|sent| sent >= since))
        };
        let count = (0..self.references.len()).filter(confirmed).count();
        let mut count = u8::try_from(count).unwrap_or(u8::MAX);
        // Count the router only if the peer was never heard: a peer that has reached the hosts may
        // still reach them through another router.
        if self.board.peer_addresses.heard_at() == 0 {
            count = count.max(self.substitutes(since));
        }
        if reported != count {
            self.asked = Some((asking, since, count));
            (self.notify)(GuardFinding::Confirmed(asking, count));
        }
    }

    fn changed(&mut self, index: usize, reached: bool, now: u64) {
        let why = self.hosts.iter().find(|host| host.reference == index && host.why.is_some());
        let why = why.and_then(|host| host.why.clone()).filter(|_| !reached);
        self.board.change(index, |seen| {
            seen.reached = Some(reached);
            seen.since = Instant::from_micros(now);
            seen.rtt = seen.rtt.filter(|_| reached);
            seen.why.clone_from(&why);
        });
        let reference = &mut self.references[index];
        reference.reached = Some(reached);
        if now < reference.quiet {
            return;
        }
        reference.quiet = now + QUIET;
        let name = &reference.name;
        if reached {
            info!(target: "reference", "reference {name} is reachable");
        } else if !reference.apart {
            info!(target: "reference", "reference {name} (a node) is unreachable");
        } else {
            let why = why.map_or_else(String::new, |why| format!(" ({why})"));
            let dead = format_duration(Duration::from_micros(self.dead));
            warn!(
                target: "reference",
                "reference {name} has been unreachable for {dead}{why}: check this node's cable \
                 and switch, and that host"
            );
        }
    }
}

/// Returns the hosts of all references, and the host names that must be resolved.
fn hosts(references: &References) -> (Vec<Host>, Vec<String>) {
    let mut names = Vec::new();
    let mut hosts = Vec::new();
    for (reference, list) in references.hosts.iter().enumerate() {
        for name in list {
            let address: Option<IpAddr> = name.parse().ok();
            let lookup = address.is_none().then(|| {
                names.push(name.clone());
                names.len() - 1
            });
            hosts.push(Host {
                reference,
                name: name.clone(),
                lookup,
                address,
                node: false,
                answered: None,
                confirmed: None,
                lost: false,
                why: None,
            });
        }
    }
    (hosts, names)
}

/// Warns of a reference that is this machine, and so answers even without a network.
fn warn_of_own(hosts: &[Host]) {
    let Ok(mut netlink) = netlink::NetlinkSocket::open() else { return };
    for host in hosts {
        let route = host.address.map(|address| netlink.route_to(address, None));
        if let Some(Ok(Some(route))) = route
            && route.local
        {
            let name = &host.name;
            warn!(
                target: "reference",
                "reference {name} is this machine, so it always replies; choose another host"
            );
        }
    }
}
