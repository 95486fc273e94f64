//! The queries of a LAN's router, by ARP or NDP. They are the control that shows which node has
//! lost the LAN when the two no longer hear each other there. The core says when they are needed.
use super::{FloatingAddress, NetworkState};
use crate::state::doorbell::Doorbell;
use latido_config::NodeConfig;
use latido_core::group_input::{GroupInput, LanReach};
use latido_core::id::{GroupId, GroupSet, LinkId, LinkSet};
use latido_platform::mailbox::Sender;
use latido_platform::neighbour;
use latido_platform::neighbour_query::holders;
use latido_platform::thread::lock;
use latido_platform::threads;
use latido_state::SensorEvent;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The requests in one query. Some may get lost, and a router may be slow.
const ATTEMPTS: u32 = 3;
/// The pause between queries while the router answers, and while it does not.
const PAUSES: [Duration; 2] = [Duration::from_secs(2), Duration::from_millis(400)];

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

    fn answers(&self, attempts: u32) -> std::io::Result<Vec<RouterMac>> {
        let found = holders(self.interface, &[(self.router, self.frame.clone())], attempts)?;
        Ok(found.iter().map(|holder| holder.mac).collect())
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
    /// The groups for which the core wants a result.
    wanted: AtomicU32,
    networks: Mutex<BTreeMap<GroupId, GroupNetwork>>,
    bell: Doorbell,
}

impl RouterQueries {
    /// Never blocks or allocates.
    pub(crate) fn want(&self, groups: GroupSet) {
        if self.wanted.swap(groups.0, Ordering::AcqRel) != groups.0 {
            self.bell.ring();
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
        let (mut announced, mut known_macs) = (BTreeMap::new(), BTreeMap::new());
        loop {
            let networks = lock(&self.networks).clone();
            let wanted = GroupSet(self.wanted.load(Ordering::Acquire));
            let mut results: Vec<(&Option<RouterQuery>, LanReach)> = Vec::new();
            for (group, GroupNetwork { links, query }) in &networks {
                if announced.insert(*group, *links) != Some(*links) {
                    engine.put(SensorEvent::Group(*group, GroupInput::LanLinks(*links)));
                }
                if wanted.contains(*group) {
                    let known = results.iter().find(|it| it.0 == query).map(|it| it.1);
                    let macs = query.as_ref().and_then(|it| known_macs.get(&it.key()));
                    let reach = known.unwrap_or_else(|| ask(query.as_ref(), macs));
                    results.push((query, reach));
                    engine.put(SensorEvent::Group(*group, GroupInput::Lan(reach)));
                }
            }
            // Without a link there, nothing shows that the LAN is in order.
            let watched = networks.values().filter(|it| !it.links.is_empty() && wanted.is_empty());
            let mut queries = Vec::from_iter(watched.filter_map(|it| it.query.as_ref()));
            queries.dedup();
            for query in queries {
                let macs = query.answers(1).ok().filter(|macs| !macs.is_empty());
                known_macs.extend(macs.map(|macs| (query.key(), macs)));
            }
            let is_silent = results.iter().any(|it| it.1 == LanReach::No);
            let pause = PAUSES[usize::from(is_silent)];
            self.bell.wait(if results.is_empty() { LEARNING } else { pause });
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

/// `known`: the router's MAC addresses. Another LAN may have a router with the same IP address.
fn ask(query: Option<&RouterQuery>, known: Option<&Vec<RouterMac>>) -> LanReach {
    let Some(query) = query else { return LanReach::NoRouter };
    let is_router = |mac: &RouterMac| known.is_none_or(|known| known.contains(mac));
    match query.answers(ATTEMPTS) {
        Ok(macs) if macs.iter().any(is_router) => LanReach::Yes,
        Err(error) if error.kind() == std::io::ErrorKind::PermissionDenied => LanReach::NoRouter,
        Ok(_) | Err(_) => LanReach::No,
    }
}
