//! The queries of a LAN's router, by ARP or NDP. They are the control that shows which node has
//! lost the LAN when the two no longer hear each other there, and part of the proof that a copy of
//! the data is current. The core says when they are needed.
use super::{FloatingAddress, NetworkState};
use crate::state::doorbell::Doorbell;
use latido_config::NodeConfig;
use latido_core::group_input::{GroupInput, LanReach};
use latido_core::id::{GroupId, GroupSet, LinkId, LinkSet};
use latido_core::proofs::RouterDemand;
use latido_core::time::Instant;
use latido_driver::state::SensorEvent;
use latido_platform::clock;
use latido_platform::mailbox::Sender;
use latido_platform::neighbour::{self, AddressHolder};
use latido_platform::neighbour_query::{holders, is_answered};
use latido_platform::thread::lock;
use latido_platform::threads;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The unanswered requests in a row after which a router is silent. Some may get lost.
const ATTEMPTS: u32 = 3;
/// The pause between requests while the router answers, while it is silent, and while a proof
/// depends on it.
const ROUTINE: Duration = Duration::from_secs(2);
const SILENT: Duration = Duration::from_millis(400);
const URGENT: Duration = Duration::from_millis(100);

/// The pause between the queries that learn a router's MAC address, while the LAN is in order.
const LEARNING: Duration = Duration::from_secs(60);

type RouterMac = [u8; 6];

/// A request for a router.
#[derive(Clone, Debug, PartialEq, Eq)]
struct RouterQuery {
    interface: u32,
    router: IpAddr,
    frame: Vec<u8>,
}

impl RouterQuery {
    fn key(&self) -> (u32, IpAddr) {
        (self.interface, self.router)
    }
}

/// What is known of one router.
#[derive(Debug, Default)]
struct RouterState {
    /// Its MAC addresses, if known. Another LAN may have a router with the same IP address.
    macs: Vec<RouterMac>,
    /// The unanswered requests in a row.
    misses: u32,
}

impl RouterState {
    /// Sends one request. There is no result until several have been missed.
    fn ask(&mut self, query: &RouterQuery) -> Option<LanReach> {
        let request = (query.router, &query.frame[..]);
        let is_router = |it: &AddressHolder| self.macs.is_empty() || self.macs.contains(&it.mac);
        self.misses = match is_answered(query.interface, request, is_router) {
            Ok(true) => 0,
            Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => {
                return Some(LanReach::NoRouter);
            }
            Ok(false) => self.misses.saturating_add(1),
            Err(_) => ATTEMPTS,
        };
        match self.misses {
            0 => Some(LanReach::Yes),
            ATTEMPTS.. => Some(LanReach::No),
            _ => None,
        }
    }

    fn learn(&mut self, query: &RouterQuery) {
        let found = holders(query.interface, &[(query.router, query.frame.clone())], 1);
        if let Some(found) = found.ok().filter(|found| !found.is_empty()) {
            self.macs = found.iter().map(|holder| holder.mac).collect();
        }
    }
}

/// The LAN of one group.
#[derive(Clone, Debug, PartialEq, Eq)]
struct GroupNetwork {
    links: LinkSet,
    query: Option<RouterQuery>,
}

/// What the thread shares with the event loop and with the monitoring of the network.
#[derive(Debug, Default)]
pub(crate) struct RouterQueries {
    /// The groups for which the core wants a result: to blame a node, as a routine, and urgently.
    wanted: [AtomicU32; 3],
    networks: Mutex<BTreeMap<GroupId, GroupNetwork>>,
    bell: Doorbell,
}

impl RouterQueries {
    /// Never blocks or allocates.
    pub(crate) fn want(&self, blame: GroupSet, demand: RouterDemand) {
        for (wanted, groups) in self.wanted.iter().zip([blame, demand.routine, demand.urgent]) {
            if wanted.load(Ordering::Acquire) != groups.0 {
                wanted.store(groups.0, Ordering::Release);
                self.bell.ring();
            }
        }
    }

    /// Finds each group's router: that of the first of its addresses whose interface has one.
    /// `links`: the interface of each link.
    pub(super) fn update(
        &self,
        floating: &[FloatingAddress],
        state: &NetworkState,
        links: &[Option<String>],
    ) {
        let mut networks = lock(&self.networks);
        let before = networks.clone();
        for addresses in floating.chunk_by(|one, other| one.group == other.group) {
            let mut homes: Vec<&str> =
                addresses.iter().filter_map(|it| it.home.as_deref()).collect();
            homes.dedup();
            let routed = homes.iter().find_map(|home| Some((*home, query(home, floating, state)?)));
            let group = addresses[0].group;
            // A default route may vanish with the LAN, and the router is then needed most.
            let has_known_router = before.get(&group).is_some_and(|it| it.query.is_some());
            let (home, query) = match (routed, homes.first()) {
                (Some((home, query)), _) => (home, Some(query)),
                (None, Some(home)) if !has_known_router => (*home, None),
                (None, _) => continue,
            };
            let on_lan = links.iter().enumerate().filter(|(_, it)| it.as_deref() == Some(home));
            let on_lan = on_lan.filter_map(|(index, _)| LinkId::new(index));
            let links = on_lan.fold(LinkSet::EMPTY, LinkSet::with);
            networks.insert(group, GroupNetwork { links, query });
        }
        if *networks != before {
            self.bell.ring();
        }
    }

    fn run(&self, engine: &Sender<SensorEvent>) {
        let (mut announced, mut reported) = (BTreeMap::new(), BTreeMap::new());
        let (mut routers, mut learnt_at) = (BTreeMap::<_, RouterState>::new(), None);
        loop {
            let networks = lock(&self.networks).clone();
            let [blame, routine, urgent] =
                self.wanted.each_ref().map(|it| GroupSet(it.load(Ordering::Acquire)));
            let mut results: Vec<(&Option<RouterQuery>, Option<LanReach>, Instant)> = Vec::new();
            for (&group, GroupNetwork { links, query }) in &networks {
                let report = |input| _ = engine.put(SensorEvent::Group(group, input));
                if announced.insert(group, *links) != Some(*links) {
                    report(GroupInput::LanLinks(*links));
                }
                if !blame.contains(group) && !routine.contains(group) {
                    continue;
                }
                let known = results.iter().find(|it| it.0 == query).copied();
                let result @ (_, reach, asked_at) = known.unwrap_or_else(|| {
                    let asked_at = clock::now();
                    let ask = |it: &RouterQuery| routers.entry(it.key()).or_default().ask(it);
                    (query, query.as_ref().map_or(Some(LanReach::NoRouter), ask), asked_at)
                });
                results.push(result);
                let Some(reach) = reach else { continue };
                if blame.contains(group) {
                    report(GroupInput::Lan(reach));
                }
                if routine.contains(group)
                    && (reported.insert(group, reach) != Some(reach) || urgent.contains(group))
                {
                    report(GroupInput::Router(reach, asked_at));
                }
            }
            let is_due = learnt_at.is_none_or(|at: std::time::Instant| at.elapsed() >= LEARNING);
            // Without a link there, nothing shows that the LAN is in order.
            let watched = networks.values().filter(|it| !it.links.is_empty());
            let mut queries = Vec::from_iter(watched.filter_map(|it| it.query.as_ref()));
            queries.dedup();
            if blame.is_empty() && urgent.is_empty() && (is_due || routine.is_empty()) {
                for query in queries {
                    routers.entry(query.key()).or_default().learn(query);
                    learnt_at = Some(std::time::Instant::now());
                }
            }
            let has = |reach| results.iter().any(|it| it.1 == reach);
            self.bell.wait(match () {
                () if has(None) => Duration::ZERO,
                () if !urgent.is_empty() => URGENT,
                () if has(Some(LanReach::No)) && !blame.is_empty() => SILENT,
                () if results.is_empty() => LEARNING,
                () => ROUTINE,
            });
        }
    }
}

/// The interface of each link.
pub(super) fn link_interfaces(config: &NodeConfig) -> Vec<Option<String>> {
    config.links.iter().map(|link| link.medium.interface().map(str::to_owned)).collect()
}

/// Starts the thread.
pub(super) fn start(
    shared: Arc<RouterQueries>,
    engine: Sender<SensorEvent>,
) -> std::io::Result<()> {
    threads::ROUTERS.start(move || shared.run(&engine)).map(drop)
}

/// The query for the router on the interface `home`. A floating address is no control.
fn query(home: &str, floating: &[FloatingAddress], state: &NetworkState) -> Option<RouterQuery> {
    let floats = |address: IpAddr| floating.iter().any(|it| it.config.address == address);
    let link = state.link(home).filter(|link| !link.no_arp)?;
    let routes = state.default_routes.iter().filter(|route| route.index() == Some(link.index));
    let router = routes.filter_map(|route| route.gateway()).find(|it| !floats(*it))?;
    let own = Vec::from_iter(state.addresses.iter().filter(|it| !floats(it.address)).cloned());
    let frame = neighbour::request(link.mac?, (&own, link.index), router)?;
    Some(RouterQuery { interface: link.index, router, frame })
}
