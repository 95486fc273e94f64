//! The owner's search for the listening ports that belong to a group.
use crate::state::trials::ports::ClientPort;
use latido_config::{Check, CheckKind, GroupConfig, PerlRegex};
use latido_platform::netlink::{TcpSocket, tcp_connections, tcp_listeners};
use latido_platform::process_list::ListedProcess;
use std::collections::BTreeSet;
use std::ffi::OsStr;
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

/// The most ports of a group; the lowest are kept.
pub(super) const PORTS_MAX: usize = 8;
/// From here on, the kernel hands out ports at random, so they differ between nodes.
pub(super) const EPHEMERAL: u16 = 32_768;
/// The interval between searches among processes and connections, while no listener changes.
const SEARCH_INTERVAL: Duration = Duration::from_secs(30);

/// What the configuration says about a group's ports.
pub(super) struct PortRules {
    pub(super) addresses: Vec<IpAddr>,
    /// The ports that a written check judges, and those of `ignore_ports`.
    skipped: BTreeSet<u16>,
    /// Its servers run by themselves, so only their clients show which ports they have.
    is_only_addresses: bool,
    /// The processes that its tracked checks may be about.
    tracked: Vec<TrackedServer>,
}

/// A process's name, and the pattern that its command line must match.
struct TrackedServer(String, Option<PerlRegex>);

impl TrackedServer {
    fn all_of(check: &Check) -> Vec<TrackedServer> {
        match &check.kind {
            CheckKind::Process(name) => {
                let pattern = check.options.matches.as_ref().map(|it| PerlRegex::new(it, ""));
                let pattern = pattern.transpose().into_iter();
                pattern.map(|pattern| TrackedServer(name.clone(), pattern)).collect()
            }
            // An argument may be a server's name. The program is not: others run `python3` too.
            CheckKind::Exec { command, .. } => {
                let words = command.iter().skip(1).flat_map(|it| it.split([' ', '/', '"', '\'']));
                words
                    .map(|it| TrackedServer(it.trim_end_matches(".service").into(), None))
                    .collect()
            }
            _ => Vec::new(),
        }
    }

    fn is(&self, process: &ListedProcess) -> bool {
        let line = || process.arguments().join(OsStr::new(" ")).into_encoded_bytes();
        process.name == self.0 && self.1.iter().all(|pattern| pattern.is_in(&line()))
    }
}

impl PortRules {
    pub(super) fn of(group: &GroupConfig) -> PortRules {
        let own = group.resources.iter().flat_map(|resource| &resource.checks);
        let checks = own.chain(group.tracks.iter().map(|track| &track.check));
        let checked = checks.filter_map(|check| check.kind.port());
        let checked = checked.filter(|port| port.transport == latido_config::Transport::Tcp);
        let addresses = group.resources.iter().filter_map(latido_config::Resource::address);
        PortRules {
            addresses: addresses.map(|it| it.address).collect(),
            skipped: checked.map(|it| it.number).chain(group.ignore_ports.clone()).collect(),
            is_only_addresses: group.resources.iter().all(latido_config::Resource::is_address),
            tracked: group.tracks.iter().flat_map(|it| TrackedServer::all_of(&it.check)).collect(),
        }
    }

    /// The port by which clients of the group reach a socket with this address.
    fn client_port(&self, local: SocketAddr) -> Option<ClientPort> {
        let (bound, number) = (local.ip(), local.port());
        // A wildcard of IPv6 usually takes IPv4 too.
        let takes = |it: &IpAddr| {
            *it == bound || bound.is_unspecified() && (bound.is_ipv6() || it.is_ipv4())
        };
        let address = self.addresses.iter().position(takes)?.try_into().ok()?;
        let counts = number < EPHEMERAL && !self.skipped.contains(&number);
        counts.then_some(ClientPort { number, address })
    }

    /// The sockets of the processes that tracked checks name.
    fn tracked_sockets(&self) -> Vec<u32> {
        if self.tracked.is_empty() {
            return Vec::new();
        }
        let named = ListedProcess::all().filter(|it| self.tracked.iter().any(|one| one.is(it)));
        named.flat_map(|process| process.sockets()).collect()
    }
}

/// The listeners that were seen during one ownership.
#[derive(Default)]
pub(super) struct ListenerSearch {
    listeners: Vec<TcpSocket>,
    searched_at: Option<Instant>,
    /// The ports that have been found to belong to the group.
    belonging: BTreeSet<ClientPort>,
    last_sample: Option<BTreeSet<ClientPort>>,
    /// The result. A port opens or closes only if two samples in a row agree.
    pub(super) open: Option<BTreeSet<ClientPort>>,
}

impl ListenerSearch {
    /// Takes a sample. `published`: the ports of containers, which may have no listener.
    pub(super) fn sample(
        &mut self,
        rules: &PortRules,
        (learnt, published): (&BTreeSet<ClientPort>, &[SocketAddr]),
        processes: impl FnOnce() -> Vec<i32>,
    ) {
        // A kernel without `tcp_diag` shows no listener, so nothing is learnt.
        let listeners = tcp_listeners().unwrap_or_default();
        let is_due = self.searched_at.is_none_or(|at| at.elapsed() >= SEARCH_INTERVAL);
        if std::mem::replace(&mut self.listeners, listeners) != self.listeners
            || is_due
            || self.open.is_none()
        {
            self.belonging.extend(learnt);
            self.search(rules, processes);
        }
        let listening = self.listeners.iter().filter_map(|it| rules.client_port(it.local));
        let listening = listening.filter(|port| self.belonging.contains(port));
        let now: BTreeSet<ClientPort> =
            listening.chain(published.iter().filter_map(|it| rules.client_port(*it))).collect();
        if let Some(last) = self.last_sample.replace(now.clone()) {
            let before = self.open.take().unwrap_or_default();
            let stays = |port: &&ClientPort| {
                before.contains(port) || now.contains(port) && last.contains(port)
            };
            self.open = Some(now.union(&last).filter(stays).take(PORTS_MAX).copied().collect());
        }
    }

    fn search(&mut self, rules: &PortRules, processes: impl FnOnce() -> Vec<i32>) {
        self.searched_at = Some(Instant::now());
        let port = |socket: &TcpSocket| Some((rules.client_port(socket.local)?, *socket));
        let mut doubtful = Vec::from_iter(self.listeners.iter().filter_map(port));
        doubtful.retain(|(port, _)| !self.belonging.contains(port));
        if doubtful.is_empty() {
            return;
        }
        let own = processes().into_iter().filter_map(ListedProcess::of);
        let sockets =
            BTreeSet::from_iter(own.flat_map(|it| it.sockets()).chain(rules.tracked_sockets()));
        let connections = tcp_connections().unwrap_or_default().into_iter().map(|it| it.local);
        let used = connections.filter(|local| rules.addresses.contains(&local.ip()));
        let used: BTreeSet<u16> = used.map(|local| local.port()).collect();
        let belongs = |(port, socket): &(ClientPort, TcpSocket)| {
            !socket.local.ip().is_unspecified()
                || sockets.contains(&socket.inode)
                || rules.is_only_addresses && used.contains(&port.number)
        };
        self.belonging.extend(doubtful.into_iter().filter(belongs).map(|(port, _)| port));
    }
}

/// Whether a port is open, but not on its floating address. Waiting will not help.
pub(super) fn is_bound_elsewhere(port: SocketAddr) -> bool {
    let listeners = tcp_listeners().unwrap_or_default();
    let same = listeners.iter().map(|it| it.local).filter(|it| it.port() == port.port());
    same.map(|it| it.ip() != port.ip() && !it.ip().is_unspecified()).min() == Some(true)
}
