//! The companion's loop: it lists this node's connections, exchanges the lists, and wakes clients.
use crate::exchange::ListExchange;
use crate::list::ConnectionList;
use crate::port::{self, DATAGRAM_MAX, ListPort, PORT};
use crate::rounds::TickleRounds;
use crate::scan::{self, MachineNetworks};
use crate::segment::{TickleKind, TickleSocket, scoped};
use crate::stale::StaleSockets;
use latido_api::health::HealthState;
use latido_api::placement::rank_of;
use latido_api::report::{GroupReport, Report};
use latido_api::tickle::{CONNECTIONS_MAX, TickleSettings};
use latido_api::{Client, ClientError, companion};
use latido_core::io::Phase;
use latido_messages::msg;
use latido_platform::netlink::{IfAddress, NetChange, NetlinkMonitor, NetlinkSocket, TcpEnds};
use latido_platform::process::wait_readable;
use latido_platform::seal::random;
use rustix::time::{ClockId, clock_gettime};
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

const SECOND: Duration = Duration::from_secs(1);
/// The pause after a search is this many times its processor time, within these limits.
const SCAN_FACTOR: u32 = 50;
const SCAN_PAUSE: (Duration, Duration) = (SECOND, Duration::from_secs(30));
/// The usual interval for asking the engine.
const STATUS: Duration = Duration::from_secs(5);
/// For this long after the start, the engine is asked every second for a peer's missing address.
const STARTING: Duration = Duration::from_secs(60);
/// While clients wait for a group to serve, the interval is a tenth of its start so far, within
/// these limits.
const STATUS_AWAITING: (Duration, Duration) =
    (Duration::from_millis(20), Duration::from_millis(250));
/// The clients of a group that runs, but does not count as serving, are woken after this time.
const UNCONFIRMED: Duration = Duration::from_secs(10);
/// How long a list is kept at least after its address has left.
const KEPT: Duration = Duration::from_secs(60);
/// How long a standby may miss the list before that is a problem.
const UNREACHED: Duration = Duration::from_secs(30);
/// The most datagrams that are read in one turn, so that a flood delays nothing else.
const DATAGRAMS_PER_TURN: usize = 128;

struct TicklePeer {
    name: String,
    destinations: Vec<SocketAddr>,
    exchange: ListExchange,
    /// It is a standby for an address of this node, and runs this version.
    should_answer: bool,
    /// Since when it should have had our connections, and has not answered.
    unreached_since: Option<Instant>,
}

/// A floating address that this node has.
struct TickledAddress {
    interface: u32,
    since: Instant,
    running_since: Option<Instant>,
    /// It is opened when the group serves.
    socket: Option<TickleSocket>,
    /// The connections in the peers' lists that were given to `rounds`.
    taken: BTreeSet<TcpEnds>,
    rounds: TickleRounds,
    stale: StaleSockets,
}

impl TickledAddress {
    fn is_awaited(&self) -> bool {
        self.socket.is_none() && self.rounds.fresh() > 0
    }
}

pub(crate) struct TickleLoop {
    client: Client,
    settings: TickleSettings,
    reloads: u64,
    netlink: NetlinkSocket,
    monitor: NetlinkMonitor,
    port: io::Result<ListPort>,
    peers: Vec<TicklePeer>,
    list: ConnectionList,
    is_overfull: bool,
    /// The addresses of the first search were here before, so their connections are alive.
    has_searched: bool,
    held: BTreeMap<IpAddr, TickledAddress>,
    /// When each address left whose connections are still listed.
    released: BTreeMap<IpAddr, Instant>,
    /// The inner networks at the last search. A container's may vanish while its group stops.
    inner: Vec<IfAddress>,
    /// The last error that was logged.
    logged: String,
    started: Instant,
    scan_at: Option<Instant>,
    /// The kernel's counts before the last search and its time, unless the networks have changed.
    counted: Option<(Vec<String>, Instant)>,
    asked: Option<Instant>,
    reported: Instant,
}

impl TickleLoop {
    pub(crate) fn new(client: Client, settings: TickleSettings) -> io::Result<TickleLoop> {
        let (session, now) = (u64::from_ne_bytes(random()), Instant::now());
        let peer = |name: &String| TicklePeer {
            name: name.clone(),
            destinations: Vec::new(),
            exchange: ListExchange::new(session),
            should_answer: false,
            unreached_since: None,
        };
        Ok(TickleLoop {
            client,
            peers: settings.peers.iter().map(peer).collect(),
            settings,
            reloads: 0,
            netlink: NetlinkSocket::open()?,
            monitor: NetlinkMonitor::open()?,
            port: ListPort::bind(),
            list: ConnectionList::default(),
            is_overfull: false,
            has_searched: false,
            held: BTreeMap::new(),
            released: BTreeMap::new(),
            inner: Vec::new(),
            logged: String::new(),
            started: now,
            scan_at: Some(now),
            counted: None,
            asked: None,
            reported: now,
        })
    }

    pub(crate) fn turn(&mut self) -> Result<(), ClientError> {
        let is_scan_due = self.has_address_moved() || self.may_have_new_connections();
        if is_scan_due {
            self.scan()?;
        }
        if self.receive() || is_scan_due {
            self.take_lists();
        }
        // Send first: the engine may be about to exit.
        self.send();
        if self.status_at() <= Instant::now() {
            self.ask_engine()?;
        }
        let times = [self.send(), self.wake(), self.scan_at, Some(self.status_at())];
        let next = times.into_iter().flatten().fold(self.report()?, Instant::min);
        let mut fds = vec![Some(self.monitor.fd()), self.port.as_ref().ok().map(ListPort::fd)];
        fds.extend(self.held.values().map(|it| it.stale.fd()));
        wait_readable(&fds, Some(next.saturating_duration_since(Instant::now())));
        Ok(())
    }

    fn has_address_moved(&mut self) -> bool {
        let mut has_moved = false;
        while let Some(change) = self.monitor.next() {
            has_moved |= match change {
                NetChange::Address { address, added, .. }
                    if self.settings.addresses.iter().any(|it| it.0 == address) =>
                {
                    added != self.held.contains_key(&address)
                }
                NetChange::Overrun => true,
                NetChange::Address { .. } | NetChange::Link { .. } => {
                    self.counted = None;
                    false
                }
            };
        }
        has_moved
    }

    /// Whether it is time for a search, and the kernel's counts do not show it to be needless.
    fn may_have_new_connections(&mut self) -> bool {
        let now = Instant::now();
        if self.scan_at.is_none_or(|at| at > now) {
            return false;
        }
        // Together with the next report, which saves a wake-up.
        self.scan_at =
            Some(if now < self.reported + SECOND { self.reported } else { now } + SECOND);
        let Some((counts, at)) = &self.counted else { return true };
        scan::has_containers(&self.inner)
            || now > *at + SCAN_PAUSE.1
            || scan::tcp_counts().as_ref() != Some(counts)
    }

    /// Brings the list up to date. The connections of an address that has left only grow, because
    /// their clients can no longer learn of their end.
    fn scan(&mut self) -> Result<(), ClientError> {
        let begun = processor_time();
        self.scan_at = Some(Instant::now() + SECOND);
        self.counted = scan::tcp_counts().map(|counts| (counts, Instant::now()));
        let Some(before) = self.networks() else { return Ok(()) };
        let inner = before.inner(&self.settings.floating);
        let either = [std::mem::take(&mut self.inner), inner.clone()].concat();
        let found = scan::find(&self.settings, &either, &self.list);
        self.inner = either;
        if let Some(error) = &found.error {
            self.log(format!(
                "cannot list all open connections, so some clients will not be woken after a \
                 move: {error}; load the kernel modules tcp_diag and nf_conntrack_netlink"
            ));
        }
        // Read the addresses again: what the search has missed may have ended after one left.
        let Some(after) = self.networks() else { return Ok(()) };
        let has_released = self.follow(after.held(&self.settings), &found.connections);
        let is_open = |it: &TcpEnds| found.connections.contains(it);
        self.list.retain(|it| is_open(it) || !self.held.contains_key(&it.local.ip()));
        let is_listed = |it: &TcpEnds| {
            self.held.contains_key(&it.local.ip()) || self.released.contains_key(&it.local.ip())
        };
        self.is_overfull = !self.list.add(found.connections.iter().copied().filter(is_listed));
        if has_released {
            self.take_news()?;
            // The link that the peers' addresses belong to may have failed.
            self.asked = None;
        }
        self.inner = inner;
        let pause = processor_time().saturating_sub(begun) * SCAN_FACTOR;
        let pause = pause.clamp(SCAN_PAUSE.0, SCAN_PAUSE.1);
        self.scan_at = (!self.held.is_empty()).then(|| Instant::now() + pause);
        Ok(())
    }

    fn networks(&mut self) -> Option<MachineNetworks> {
        let read = MachineNetworks::read(&mut self.netlink);
        read.map_err(|error| self.log(format!("cannot list the addresses: {error}"))).ok()
    }

    /// Notes which addresses are here now, and the sockets that were `found` before. Returns
    /// whether an address has left.
    fn follow(&mut self, here: BTreeMap<IpAddr, u32>, found: &BTreeSet<TcpEnds>) -> bool {
        let (now, is_move) = (Instant::now(), std::mem::replace(&mut self.has_searched, true));
        let left = Vec::from_iter(self.held.keys().copied().filter(|it| !here.contains_key(it)));
        for address in &left {
            self.held.remove(address);
            self.released.insert(*address, now);
        }
        for (address, interface) in here {
            self.released.remove(&address);
            let arrived = || {
                // The address may return without having served elsewhere.
                let mut rounds = TickleRounds::default();
                rounds.add(self.list.all().copied().filter(|it| it.local.ip() == address), now);
                let stale = found.iter().filter(|it| is_move && it.local.ip() == address);
                TickledAddress {
                    interface,
                    since: now,
                    running_since: None,
                    socket: None,
                    taken: BTreeSet::new(),
                    rounds,
                    stale: StaleSockets::new(stale.copied().collect()),
                }
            };
            self.held.entry(address).or_insert_with(arrived).interface = interface;
        }
        !left.is_empty()
    }

    fn take_news(&mut self) -> Result<(), ClientError> {
        let news = self.client.tickle_news()?;
        let ended = news.ended.iter().filter(|it| scan::ends_within(it, &self.inner));
        let ended = ended.map(|it| it.ends).filter(|it| scan::breaks(it, &self.settings));
        let is_known = |it: &TcpEnds| {
            self.held.contains_key(&it.local.ip()) || self.released.contains_key(&it.local.ip())
        };
        self.list.add(ended.filter(is_known));
        if std::mem::replace(&mut self.reloads, news.reloads) != news.reloads {
            self.settings.keys = self.client.tickle_settings()?.keys;
        }
        Ok(())
    }

    /// Reads the peers' datagrams, and answers them. Returns whether there were any.
    fn receive(&mut self) -> bool {
        let Ok(port) = &self.port else { return false };
        let TickleSettings { keys, node, .. } = &self.settings;
        let (mut buffer, mut has_heard) = ([0; DATAGRAM_MAX], false);
        for _ in 0..DATAGRAMS_PER_TURN {
            let Some(bytes) = port.receive(&mut buffer) else { break };
            for peer in &mut self.peers {
                let Some(datagram) = port::decode(keys, &peer.name, node, bytes) else { continue };
                has_heard = true;
                let answer = peer.exchange.receive(datagram, Instant::now());
                // The source is not authenticated, so the answer does not go there.
                if let Some(answer) = answer {
                    port.send(&port::encode(keys, node, &peer.name, &answer), &peer.destinations);
                }
            }
        }
        has_heard
    }

    /// Sends what the peers lack. Returns when to do so again.
    fn send(&mut self) -> Option<Instant> {
        let port = self.port.as_ref().ok()?;
        let TickleSettings { keys, node, .. } = &self.settings;
        let send = |peer: &mut TicklePeer| {
            let to = Some(&peer.destinations).filter(|it| !it.is_empty())?;
            let (datagrams, next) = peer.exchange.due(self.list.pages(), Instant::now());
            datagrams
                .iter()
                .for_each(|it| port.send(&port::encode(keys, node, &peer.name, it), to));
            Some(next)
        };
        self.peers.iter_mut().filter_map(send).min()
    }

    /// Schedules the connections that the peers list for this node's addresses, once each.
    fn take_lists(&mut self) {
        for (address, held) in &mut self.held {
            let listed = self.peers.iter().flat_map(|peer| peer.exchange.connections());
            let listed =
                BTreeSet::from_iter(listed.filter(|it| it.local.ip() == *address).copied());
            held.rounds.add(listed.difference(&held.taken).copied(), Instant::now());
            held.taken = listed;
        }
    }

    /// Sends the segments that are due. Returns when more are.
    fn wake(&mut self) -> Option<Instant> {
        let wake = |held: &mut TickledAddress| {
            let socket = held.socket.as_ref()?;
            for (connection, kind) in held.rounds.take_due(Instant::now()) {
                // One that this node has too has survived, or its client has reconnected.
                let local = scoped(connection.local.ip(), held.interface);
                let is_dead =
                    held.taken.contains(&connection) && held.stale.expect(&connection, local);
                if is_dead || !self.list.contains(&connection) {
                    socket.send(&connection, kind);
                }
            }
            for (connection, number) in held.stale.take_answers() {
                socket.send(&connection, TickleKind::Reset(number));
            }
            held.rounds.next().into_iter().chain(held.stale.deadline()).min()
        };
        self.held.values_mut().filter_map(wake).min()
    }

    fn status_at(&self) -> Instant {
        let Some(asked) = self.asked else { return self.started };
        let awaited = self.held.values().filter(|it| it.is_awaited());
        let lacks_address = self.peers.iter().any(|peer| peer.destinations.is_empty());
        asked
            + match awaited.map(|it| asked.saturating_duration_since(it.since) / 10).min() {
                Some(pause) => pause.clamp(STATUS_AWAITING.0, STATUS_AWAITING.1),
                None if lacks_address && asked < self.started + STARTING => SECOND,
                None => STATUS,
            }
    }

    fn ask_engine(&mut self) -> Result<(), ClientError> {
        let status = self.client.status();
        self.asked = Some(Instant::now());
        match status {
            Ok(report) => {
                self.follow_peers(&report);
                self.follow_groups(&report);
                self.forget_woken(&report);
            }
            // The engine is too busy to answer.
            Err(ClientError::Refused(_)) => {}
            Err(error) => return Err(error),
        }
        if self.port.is_err() {
            self.port = ListPort::bind();
        }
        self.take_news()
    }

    fn follow_peers(&mut self, report: &Report) {
        let groups = self.held.keys().filter_map(|it| group_of(*it, &self.settings, report));
        let groups = Vec::from_iter(groups);
        for peer in &mut self.peers {
            let Some(node) = report.nodes.iter().find(|it| it.name == peer.name) else { continue };
            let destinations = port::destinations(&report.paths_to(&node.name));
            if std::mem::replace(&mut peer.destinations, destinations) != peer.destinations {
                peer.exchange.greet();
            }
            peer.should_answer = node.is_heard()
                && !peer.destinations.is_empty()
                && groups.iter().any(|group| rank_of(group, &peer.name).is_some());
        }
    }

    /// Begins to wake the clients of the groups that serve here.
    fn follow_groups(&mut self, report: &Report) {
        let (now, mut failure) = (Instant::now(), None);
        for (address, held) in self.held.iter_mut().filter(|it| it.1.is_awaited()) {
            let group = group_of(*address, &self.settings, report);
            let Some(group) = group.filter(|it| it.local == Phase::Running) else { continue };
            let since = *held.running_since.get_or_insert(now);
            if group.health.state != HealthState::Serving && now < since + UNCONFIRMED {
                continue;
            }
            match TickleSocket::bind(*address, held.interface) {
                Ok(socket) => {
                    let count = held.rounds.fresh();
                    println!(
                        "{}: waking the clients of {address} (connections: {count})",
                        group.name
                    );
                    held.socket = Some(socket);
                }
                Err(error) => {
                    failure = Some(format!("cannot wake the clients of {address}: {error}"))
                }
            }
        }
        failure.into_iter().for_each(|text| self.log(text));
    }

    /// Drops old connections whose clients another node has woken.
    fn forget_woken(&mut self, report: &Report) {
        let is_over = |address: IpAddr, since: Instant| {
            let group = group_of(address, &self.settings, report);
            since.elapsed() >= KEPT
                && group.is_some_and(|it| it.health.state == HealthState::Serving)
        };
        self.released.retain(|address, since| !is_over(*address, *since));
        for peer in &mut self.peers {
            peer.exchange.forget_orphans(|it, since| is_over(it.local.ip(), since));
        }
        self.list.retain(|it| {
            self.held.contains_key(&it.local.ip()) || self.released.contains_key(&it.local.ip())
        });
    }

    /// Shows the engine that this process works, and repeats its problems. Returns when to do so
    /// again.
    fn report(&mut self) -> Result<Instant, ClientError> {
        let now = Instant::now();
        if now < self.reported + SECOND {
            return Ok(self.reported + SECOND);
        }
        self.reported = now;
        companion::keep_alive();
        if self.is_overfull && !self.held.is_empty() {
            self.client.warn(&msg!(tickle_too_many, limit = CONNECTIONS_MAX))?;
        }
        let has_clients = self.list.all().any(|it| self.held.contains_key(&it.local.ip()));
        for peer in &mut self.peers {
            let is_unreached =
                has_clients && peer.should_answer && !peer.exchange.is_answering(now);
            peer.unreached_since = is_unreached.then(|| peer.unreached_since.unwrap_or(now));
            if peer.unreached_since.is_some_and(|since| now >= since + UNREACHED) {
                let (node, port) = (&peer.name, PORT.to_string());
                self.client.warn(&match &self.port {
                    Ok(_) => msg!(tickle_unreached, node, port),
                    Err(error) => msg!(tickle_no_port, port, error = error.to_string()),
                })?;
            }
        }
        Ok(now + SECOND)
    }

    /// Logs an error, unless it was the last one.
    fn log(&mut self, text: String) {
        if self.logged != text {
            println!("{text}");
            self.logged = text;
        }
    }
}

fn group_of<'a>(
    address: IpAddr,
    settings: &TickleSettings,
    report: &'a Report,
) -> Option<&'a GroupReport> {
    let (_, name) = settings.addresses.iter().find(|it| it.0 == address)?;
    report.groups.iter().find(|group| group.name == *name)
}

fn processor_time() -> Duration {
    clock_gettime(ClockId::ThreadCPUTime).try_into().unwrap_or_default()
}
