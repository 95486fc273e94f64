//! The history of which node had which address, as the kernels reported it.
use super::error::{ErrorContext, LabResult};
use super::namespace::Namespace;
use latido_platform::netlink::{NetChange, NetlinkMonitor};
use latido_platform::thread::lock;
use rustix::event::{EventfdFlags, PollFd, PollFlags};
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::os::fd::OwnedFd;
use std::sync::{Arc, Mutex, MutexGuard};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// A period during which a node held an address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Holding {
    /// The node.
    pub node: String,
    /// The address.
    pub address: IpAddr,
    /// The index of the interface that has the address.
    pub interface: u32,
    /// The prefix length. While it is being changed, the address may be assigned with both lengths.
    pub prefix: u8,
    /// The start of the period.
    pub from: Instant,
    /// The end of the period, or `None` if the address is still held.
    pub until: Option<Instant>,
}

/// The ownership history of all addresses.
#[derive(Clone, Debug, Default)]
pub struct Ownership {
    holdings: Arc<Mutex<Vec<Holding>>>,
    /// The sockets of the nodes that have power, by node name.
    monitors: Arc<Mutex<BTreeMap<String, NetlinkMonitor>>>,
}

/// Ownership statistics of an address over a period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct HoldingStats {
    /// The total time during which two or more nodes held the address.
    pub both: Duration,
    /// The total time during which no node held the address.
    pub nobody: Duration,
    /// How many times a node acquired the address.
    pub arrivals: usize,
}

impl Ownership {
    /// Every period during which an address was held, ordered by start time.
    pub fn of(&self, address: IpAddr) -> Vec<Holding> {
        self.lock().iter().filter(|holding| holding.address == address).cloned().collect()
    }

    /// Every period of every address, including the changes that no watcher has read yet.
    pub fn history(&self) -> Vec<Holding> {
        self.read_changes();
        self.lock().clone()
    }

    /// The nodes that currently have `address`.
    pub fn holders(&self, address: IpAddr) -> Vec<String> {
        let open = |holding: &&Holding| holding.address == address && holding.until.is_none();
        self.lock().iter().filter(open).map(|holding| holding.node.clone()).collect()
    }

    /// The ownership statistics of an address between `from` and `to`.
    pub fn held(&self, address: IpAddr, from: Instant, to: Instant) -> HoldingStats {
        held(&self.of(address), from, to)
    }

    /// Monitors address changes in a node's namespace, which must have no addresses yet.
    pub(super) fn watch(&self, node: &str, namespace: &Namespace) -> LabResult<AddressWatcher> {
        self.watch_socket(node, namespace.run(NetlinkMonitor::open).doing("watching addresses")?)
    }

    /// Records the address changes of a machine, through a socket in its network namespace.
    ///
    /// # Errors
    /// When no descriptor or thread is available.
    pub fn watch_socket(&self, node: &str, monitor: NetlinkMonitor) -> LabResult<AddressWatcher> {
        let stop = rustix::event::eventfd(0, EventfdFlags::CLOEXEC).doing("watching addresses")?;
        let stop = Arc::new(stop);
        let socket = monitor.fd().try_clone_to_owned().doing("watching addresses")?;
        lock(&self.monitors).insert(node.to_owned(), monitor);
        let (history, wake) = (self.clone(), Arc::clone(&stop));
        let thread = std::thread::Builder::new()
            .name(format!("watch {node}"))
            .spawn(move || history.listen(&socket, &wake))
            .doing("watching addresses")?;
        Ok(AddressWatcher {
            history: self.clone(),
            node: node.to_owned(),
            stop,
            thread: Some(thread),
        })
    }

    fn listen(&self, socket: &OwnedFd, stop: &OwnedFd) {
        super::raise_priority();
        loop {
            let mut fds = [PollFd::new(socket, PollFlags::IN), PollFd::new(stop, PollFlags::IN)];
            match rustix::event::poll(&mut fds, None) {
                Ok(_) | Err(rustix::io::Errno::INTR) => {}
                Err(_) => return,
            }
            if fds[1].revents().contains(PollFlags::IN) {
                return;
            }
            self.read_changes();
        }
    }

    /// Drains the sockets of all nodes, and gives all the changes the same timestamp.
    ///
    /// Netlink messages have no timestamps. If each thread read only its own node, a delayed thread
    /// could record a removal after the addition on another node, which would look like two owners.
    /// The drawback: an overlap that ends before any thread wakes up is missed.
    fn read_changes(&self) {
        let mut monitors = lock(&self.monitors);
        let next = || monitors.iter_mut().find_map(|(node, it)| Some((it.next()?, node.clone())));
        let changes: Vec<(NetChange, String)> = std::iter::from_fn(next).collect();
        let (now, mut holdings) = (Instant::now(), self.lock());
        for (change, node) in changes {
            if let NetChange::Address { index, address, prefix, added, .. } = change {
                Self::record_change(&mut holdings, &node, address, (index, prefix), added, now);
            }
        }
    }

    fn record_change(
        holdings: &mut Vec<Holding>,
        node: &str,
        address: IpAddr,
        place: (u32, u8),
        added: bool,
        now: Instant,
    ) {
        let open = holdings.iter_mut().find(|holding| {
            holding.until.is_none()
                && holding.node == node
                && holding.address == address
                && (holding.interface, holding.prefix) == place
        });
        match (open, added) {
            (None, true) => {
                let (node, (interface, prefix)) = (node.to_owned(), place);
                holdings.push(Holding { node, address, interface, prefix, from: now, until: None });
            }
            (Some(open), false) => open.until = Some(now),
            // A refreshed lifetime, or the removal of an address added before monitoring began.
            _ => {}
        }
    }

    fn lock(&self) -> MutexGuard<'_, Vec<Holding>> {
        lock(&self.holdings)
    }
}

fn held(holdings: &[Holding], from: Instant, to: Instant) -> HoldingStats {
    // The time of every change, plus the start and end of the period.
    let mut moments = vec![from, to];
    for holding in holdings {
        moments.extend([Some(holding.from), holding.until].into_iter().flatten());
    }
    moments.retain(|moment| (from..=to).contains(moment));
    moments.sort();
    let mut held = HoldingStats::default();
    for pair in moments.windows(2) {
        let (start, length) = (pair[0], pair[1] - pair[0]);
        let mut nodes: Vec<&str> = holdings
            .iter()
            .filter(|one| one.from <= start && one.until.is_none_or(|until| until > start))
            .map(|one| one.node.as_str())
            .collect();
        nodes.sort();
        nodes.dedup();
        match nodes.len() {
            0 => held.nobody += length,
            1 => {}
            _ => held.both += length,
        }
    }
    held.arrivals = holdings.iter().filter(|one| one.from >= from && one.from < to).count();
    held
}

/// The address monitor for one boot of a node.
#[derive(Debug)]
pub struct AddressWatcher {
    history: Ownership,
    node: String,
    stop: Arc<OwnedFd>,
    thread: Option<JoinHandle<()>>,
}

impl AddressWatcher {
    /// Records that the node lost power, and with it all addresses, at `at`.
    pub fn power_off(mut self, at: Instant) {
        self.end();
        let mut holdings = self.history.lock();
        for holding in holdings.iter_mut().filter(|holding| holding.node == self.node) {
            // Changes recorded after the power cut were never visible on the network.
            holding.until = Some(holding.until.map_or(at, |until| until.min(at)).max(holding.from));
        }
    }

    fn end(&mut self) {
        let _ = rustix::io::write(&*self.stop, &1_u64.to_ne_bytes());
        if let Some(thread) = self.thread.take() {
            let _ = thread.join();
            lock(&self.history.monitors).remove(&self.node);
        }
    }
}

impl Drop for AddressWatcher {
    fn drop(&mut self) {
        self.end();
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn overlaps_and_gaps_are_measured_exactly() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        let address = IpAddr::from([10, 0, 0, 1]);
        let hold = |node: &str, from, until| Holding {
            node: node.into(),
            address,
            interface: 2,
            prefix: 24,
            from,
            until,
        };
        let history = [
            hold("pi", at(0), Some(at(40))),
            hold("laptop", at(70), Some(at(100))),
            hold("pi", at(90), None),
        ];
        let all = held(&history, at(0), at(200));
        assert_eq!(all.nobody, Duration::from_millis(30));
        assert_eq!(all.both, Duration::from_millis(10));
        assert_eq!(all.arrivals, 3);
        let later = held(&history, at(95), at(150));
        assert_eq!(later.both, Duration::from_millis(5));
        assert_eq!((later.nobody, later.arrivals), (Duration::ZERO, 0));
        // A node that has the same address twice counts as one owner.
        let twice = [hold("pi", at(0), None), hold("pi", at(10), None)];
        assert_eq!(held(&twice, at(0), at(20)).both, Duration::ZERO);
    }
}

#[cfg(test)]
mod as_root {
    use super::*;
    use latido_platform::netlink::{IfAddress, NetlinkSocket};
    use latido_testing::wait_for;

    #[test]
    fn a_quick_move_is_no_overlap_and_a_real_overlap_is_seen() {
        let (history, begun) = (Ownership::default(), Instant::now());
        let names = ["pi", "laptop"];
        let nodes = names.map(|name| Namespace::new(name).expect("a namespace"));
        let _watchers = [0, 1].map(|it| history.watch(names[it], &nodes[it]).expect("a thread"));
        let mut sockets = nodes.each_ref().map(|it| it.run(NetlinkSocket::open).expect("a socket"));
        let place = IfAddress::new(1, [10, 0, 0, 1].into(), 32);
        let until_held_by = |nodes: &[&str]| {
            let is_so = || (history.holders(place.address) == nodes).then_some(());
            wait_for(Duration::from_secs(20), "the holders", is_so);
            history.held(place.address, begun, Instant::now()).both
        };
        // Run at a higher priority than the watchers, as a daemon does.
        let _ = latido_platform::sched::realtime(crate::PRIORITY + 1);
        for to in [0, 1].repeat(200) {
            sockets[1 - to].delete_address(&place).expect("removed");
            sockets[to].add_address(&place).expect("added");
            assert_eq!(until_held_by(&[names[to]]), Duration::ZERO);
        }
        sockets[0].add_address(&place).expect("added");
        assert!(until_held_by(&["laptop", "pi"]) > Duration::ZERO);
    }
}
