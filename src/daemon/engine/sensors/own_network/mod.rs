//! Monitoring of this machine's own addresses and default routes, on the interfaces of the floating
//! addresses.
//!
//! An interface is expected to keep any address or route that it has had. While its own address is
//! missing, floating addresses wait for it. If the loss persists, this node reports a problem and
//! is not ready.
pub(crate) mod cables;
mod expectations;
mod network_manager;
mod other_cards;
mod routers;

pub(crate) use other_cards::restore as restore_arp_settings;
pub(crate) use routers::RouterQueries;

use crate::state::facts::Facts;
use expectations::{Expectations, Learning, NetworkPart};
use latido_config::{AddressConfig, NodeConfig, Resource};
use latido_core::id::GroupId;
use latido_core::observations::Observation;
use latido_core::time::{Duration, Instant};
use latido_driver::state::Observer;
use latido_driver::state::SensorEvent;
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::mailbox::Sender;
use latido_platform::netlink::{IfAddress, Interface, NetlinkMonitor, NetlinkSocket, TableRoute};
use latido_platform::process::wait_readable;
use latido_platform::threads;
use latido_resource::{ExpectedAddress, ExpectedAddresses, ResourceHealth};
use other_cards::OtherCards;
use std::collections::BTreeMap;
use std::io;
use std::path::Path;
use std::sync::Arc;

/// The condition that is bad while something is lost. Every group with an address needs it.
pub(crate) const CONDITION: &str = "network:own";
/// How long a floating address waits for the machine's own while there is a carrier: enough for
/// DHCP.
const ADDRESS_WAIT: Duration = Duration::from_millis(10_000);
/// The wait on an interface that has never had a carrier: enough for NetworkManager to start
/// configuring it.
const GUESS: Duration = Duration::from_millis(2_000);
/// A loss is a problem after this time with a carrier.
const LOSS: Duration = Duration::from_millis(5_000);
/// An owner keeps its group for this long without the address: enough to reapply a static profile.
const OWNER_WAIT: Duration = Duration::from_millis(1_000);
/// Polling intervals: while something is missing, and otherwise.
const POLL: [std::time::Duration; 2] =
    [std::time::Duration::from_secs(1), std::time::Duration::from_secs(10)];

/// The machine's network at one moment.
struct NetworkState {
    links: Vec<Interface>,
    addresses: Vec<IfAddress>,
    default_routes: Vec<TableRoute>,
}

impl NetworkState {
    fn link(&self, name: &str) -> Option<&Interface> {
        self.links.iter().find(|link| link.name == name)
    }
}

/// A floating address of a group that this node may run.
struct FloatingAddress {
    group: GroupId,
    config: AddressConfig,
    /// Its interface, once that is known.
    home: Option<String>,
}

/// Something that an interface is expected to have, and lacks.
#[derive(Clone, Copy)]
struct NetworkLoss {
    since: Instant,
    /// Since when it has been missing although there is a carrier.
    with_carrier: Option<Instant>,
}

impl NetworkLoss {
    fn has_lasted(self, span: Duration, now: Instant) -> bool {
        self.with_carrier.is_some_and(|since| now.since(since) >= span)
    }
}

struct NetworkWatcher {
    floating: Vec<FloatingAddress>,
    /// For each group: whether it runs programs, which may add addresses and routes.
    has_programs: Vec<bool>,
    /// `[[uplink]]` manages the default route, and reports its loss.
    has_uplinks: bool,
    expectations: Expectations,
    losses: BTreeMap<(String, NetworkPart), NetworkLoss>,
    other_cards: OtherCards,
    /// The interface of each link.
    links: Vec<Option<String>>,
    waits: ExpectedAddresses,
    /// The groups last reported as unable to run here.
    unable: latido_core::id::GroupSet,
    problem: Option<Message>,
    facts: Facts,
    routers: Arc<RouterQueries>,
    netlink: NetlinkSocket,
    sender: Sender<SensorEvent>,
}

/// Starts monitoring, if this node may run a floating address. The first report is made before this
/// returns. `first`: no earlier engine has started groups here.
///
/// # Errors
/// Cannot open a netlink socket or start a thread.
pub(crate) fn watch(
    (config, me, first): (&NodeConfig, usize, bool),
    (runtime, state_dir): (&Path, &Path),
    (facts, waits, routers): (&Facts, ExpectedAddresses, Arc<RouterQueries>),
    sender: Sender<SensorEvent>,
) -> io::Result<()> {
    let mut floating = Vec::new();
    for (group, known) in GroupId::all().zip(&config.groups).filter(|it| it.1.prefer.contains(&me))
    {
        let addresses = known.resources.iter().filter_map(Resource::address).filter(|it| !it.spare);
        floating.extend(addresses.map(|it| FloatingAddress {
            group,
            config: it.clone(),
            home: None,
        }));
    }
    facts.conditions.forget(CONDITION);
    if floating.is_empty() {
        return Ok(());
    }
    let has_programs = |group: &latido_config::GroupConfig| {
        !group.notify.is_empty() || !group.resources.iter().all(Resource::is_address)
    };
    let node = &config.nodes[me];
    let file = state_dir.join(format!("network-{}-{node}", config.cluster.replace('/', "_")));
    let mut watcher = NetworkWatcher {
        floating,
        has_programs: config.groups.iter().map(has_programs).collect(),
        has_uplinks: crate::children::uplinks::uplinks_of(config, node).next().is_some(),
        expectations: Expectations::load(file),
        losses: BTreeMap::new(),
        other_cards: OtherCards::new(runtime),
        links: routers::link_interfaces(config),
        waits,
        unable: Default::default(),
        problem: None,
        facts: facts.clone(),
        routers,
        netlink: NetlinkSocket::open()?,
        sender,
    };
    routers::start(watcher.routers.clone(), watcher.sender.clone())?;
    let mut monitor = NetlinkMonitor::routing()?;
    let mut is_excluded = watcher.floating.iter().all(|it| it.config.virtual_mac.is_none());
    // Only the first engine waits for NetworkManager: after a reload, addresses are in use.
    is_excluded = is_excluded || first && network_manager::exclude_virtual_macs();
    watcher.update(first);
    let run = move || {
        loop {
            is_excluded = is_excluded || network_manager::exclude_virtual_macs();
            let is_settled = watcher.losses.is_empty();
            wait_readable(&[Some(monitor.fd())], Some(POLL[usize::from(is_settled)]));
            // Debounce, because a takeover may add hundreds of addresses.
            std::thread::sleep(std::time::Duration::from_millis(20));
            while monitor.next().is_some() {}
            watcher.update(false);
        }
    };
    threads::NETWORK.start(run).map(drop)
}

impl NetworkWatcher {
    fn read(&mut self) -> Option<NetworkState> {
        let mut default_routes = self.netlink.routes(true).ok()?;
        default_routes.extend(self.netlink.routes(false).unwrap_or_default());
        default_routes.retain(|route| route.is_main_default() && !route.is_source_copy());
        let (mut links, addresses) = (self.netlink.links().ok()?, self.netlink.addresses().ok()?);
        // The configuration may use an alternative name.
        for name in self.floating.iter().filter_map(|it| it.config.interface.as_ref()) {
            if links.iter().all(|link| link.name != *name) {
                let link = self.netlink.link(name).ok().flatten();
                links.extend(link.map(|link| Interface { name: name.clone(), ..link }));
            }
        }
        Some(NetworkState { links, addresses, default_routes })
    }

    /// `is_idle`: nothing of a group can be running yet.
    fn update(&mut self, is_idle: bool) {
        let Some(state) = self.read() else { return };
        let now = clock::now();
        self.find_homes(&state);
        if self.facts.obstacles.take_losses_accepted() {
            self.expectations.forget(self.losses.keys());
        }
        if self.floating.iter().all(|it| it.home.is_some()) {
            self.expectations.keep_only(|name| self.floating.iter().any(|it| it.is_on(name)));
        }
        let only_leased = !is_idle && self.runs_programs();
        self.expectations.learn(
            &self.floating,
            &state,
            Learning { routes: !self.has_uplinks, only_leased },
        );
        if is_idle && network_manager::is_running() {
            let homes = self.floating.iter().filter_map(|it| it.home.clone());
            self.expectations
                .guess(homes.filter(|name| state.link(name).is_none_or(|it| !it.carrier)));
        }
        self.expectations
            .drop_guesses(|it| self.losses.get(it).is_some_and(|it| it.has_lasted(GUESS, now)));
        self.note_losses(&state, now);
        self.decide_waits(&state, now);
        self.report_losses(now);
        self.other_cards.silence(&self.floating, &state, &mut self.netlink);
        self.routers.update(&self.floating, &state, &self.links);
        self.report_detours();
    }

    /// A node whose packets to the LAN leave by another interface would not reach the clients. The
    /// first address of each group stands for all.
    fn report_detours(&mut self) {
        for first in self.floating.chunk_by(|a, b| a.group == b.group).map(|all| &all[0]) {
            let (address, index) = (first.config.address, first.group.index());
            let detour = self.netlink.detour_to(address);
            let now =
                Vec::from_iter(detour.map(|interface| msg!(network_detour, address, interface)));
            let what = (Observation::NotReady, Observer::Route);
            let before = self.facts.obstacles.set(index, what, now.clone());
            latido_driver::state::log_readiness(self.facts.names.group(first.group), &before, &now);
        }
    }

    fn find_homes(&mut self, state: &NetworkState) {
        let orders = self.facts.orders.as_ref();
        for FloatingAddress { group, config, home } in &mut self.floating {
            let mut found = || {
                let held = orders.and_then(|orders| orders.interface_of(*group, config.address));
                let mut route = || self.netlink.route_to(config.address, None).ok()?;
                let index =
                    held.or_else(|| Some(route().filter(|it| !it.local && it.prefix > 0)?.index))?;
                state.links.iter().find(|link| link.index == index).map(|link| link.name.clone())
            };
            *home = config.interface.clone().or_else(&mut found).or(home.take());
        }
    }

    /// Whether a group's programs may be running here. Addresses and routes that they add must not
    /// be learnt as the machine's own, or they would be reported as lost after a stop.
    fn runs_programs(&self) -> bool {
        let is_stopped = |group| {
            let known = self.facts.resource_board.of(group);
            !known.is_empty() && known.iter().all(|it| it.health == ResourceHealth::Stopped)
        };
        self.has_programs.iter().enumerate().any(|(group, has)| *has && !is_stopped(group))
    }

    fn note_losses(&mut self, state: &NetworkState, now: Instant) {
        let before = std::mem::take(&mut self.losses);
        for key in self.expectations.missing(state) {
            let known = before.get(&key).copied();
            let has_carrier = state.link(&key.0).is_some_and(|link| link.carrier);
            let with_carrier =
                has_carrier.then(|| known.and_then(|it| it.with_carrier).unwrap_or(now));
            let since = known.map_or(now, |known| known.since);
            self.losses.insert(key, NetworkLoss { since, with_carrier });
        }
    }

    /// Decides on which interfaces floating addresses wait, and which groups cannot run as a
    /// result.
    fn decide_waits(&mut self, state: &NetworkState, now: Instant) {
        let (mut waits, mut blocked) = (BTreeMap::new(), BTreeMap::new());
        for (name, part) in self.expectations.first_addresses() {
            let Some(link) = state.link(name) else { continue };
            // Use the primary name, which precedes any alternative name in the list.
            let real = state.links.iter().find(|it| it.index == link.index).unwrap_or(link);
            let loss = self.losses.get(&(name.to_owned(), part)).copied();
            let is_waived = loss.is_some_and(|loss| loss.has_lasted(ADDRESS_WAIT, now))
                && !network_manager::would_give_up(&real.name);
            let ipv4 = part == NetworkPart::Ipv4Address;
            waits.insert(
                real.name.clone(),
                ExpectedAddress { ipv4, waived_at: is_waived.then_some(now) },
            );
            blocked.extend(loss.filter(|_| !is_waived).map(|loss| (name, loss.since)));
        }
        self.waits.set(waits);
        let mut unable = latido_core::id::GroupSet::EMPTY;
        for FloatingAddress { group, config, home } in &self.floating {
            let Some(since) = home.as_deref().and_then(|home| blocked.get(home)) else { continue };
            let orders = self.facts.orders.as_ref();
            let is_held =
                orders.is_some_and(|it| it.interface_of(*group, config.address).is_some());
            let is_there = state.addresses.iter().any(|it| it.address == config.address);
            if !is_held || !is_there && now.since(*since) >= OWNER_WAIT {
                unable = unable.with(*group);
            }
        }
        let before = std::mem::replace(&mut self.unable, unable);
        for group in GroupId::all().filter(|it| before.contains(*it) != unable.contains(*it)) {
            let why = unable.contains(group).then(|| msg!(unable_no_own_address));
            self.facts.obstacles.set_unable(group.index(), Observer::Network, why);
            self.sender.put(SensorEvent::OwnAddress(group, !unable.contains(group)));
        }
    }

    fn report_losses(&mut self, now: Instant) {
        let lasting = self.losses.iter().filter(|(_, loss)| loss.has_lasted(LOSS, now));
        let lasting: Vec<&(String, NetworkPart)> = lasting.map(|(key, _)| key).collect();
        // Do not report a lost route if the loss of its address explains it.
        let explains = |name, part: NetworkPart| lasting.contains(&&(name, part.address()));
        let each = lasting
            .iter()
            .filter(|(name, part)| part.is_address() || !explains(name.clone(), *part));
        let each: Vec<Message> = each.map(|(name, part)| part.lost_on(name)).collect();
        let problem =
            (!each.is_empty()).then(|| msg!(network_lost, what = Message::join(each, "; ")));
        if std::mem::replace(&mut self.problem, problem.clone()) == problem {
            return;
        }
        let (level, text) = match &problem {
            Some(problem) => (latido_api::Level::Warning, problem.clone()),
            None => (latido_api::Level::Notice, msg!(network_back)),
        };
        latido_api::event_log::log_event(level, &self.facts.node, &text);
        // Cannot fail, unless hundreds of conditions are set.
        let _ = self.facts.conditions.set(CONDITION, problem.is_some(), &text, None);
        let what = (Observation::NotReady, Observer::Network);
        for FloatingAddress { group, .. } in &self.floating {
            self.facts.obstacles.set(group.index(), what, problem.iter().cloned().collect());
        }
    }
}

impl FloatingAddress {
    fn is_on(&self, interface: &str) -> bool {
        self.home.as_deref() == Some(interface)
    }
}
