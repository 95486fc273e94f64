//! Monitoring of the interfaces: which links have a carrier, and which groups this node could
//! serve.
//!
//! Monitoring runs outside the event loop, because the kernel may be slow to respond. Only changes
//! are sent to the engine.
use super::home_networks::HomeNetworks;
use crate::state::shared_threads::{Sensor, SharedThreads};
use latido_api::Level;
use latido_api::event_log::log_node_event;
use latido_config::{AddressConfig, Medium, NodeConfig, ResourceSpec};
use latido_core::id::{GroupId, LinkId};
use latido_core::observations::Observation;
use latido_core::time::{Duration, Instant};
use latido_driver::state::SensorEvent;
use latido_driver::state::{Observations, Observer};
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::mailbox::Sender;
use latido_platform::netlink::{Interface, NetChange, NetlinkMonitor, NetlinkSocket};
use latido_platform::threads;
use latido_resource::{Orders, home_card};
use rustix::fd::BorrowedFd;
use std::io;
use std::path::Path;

/// How long to wait before the interfaces are listed again, while something is wrong.
const AGAIN: std::time::Duration = std::time::Duration::from_millis(200);

/// The time that udev gets to rename a new interface, which older kernels refuse once it is up.
const NEW_CARD_WAIT: Duration = Duration::from_millis(1_000);

/// A group's addresses, and whether they were last reported as usable. An address without a
/// configured interface is paired with the one found for it.
type ServedAddresses = (Vec<(AddressConfig, Option<u32>)>, bool);

/// A link that is on a network interface.
struct WatchedLink {
    interface: String,
    /// Whether the link is a direct cable between two machines.
    direct: bool,
    /// The last reported carrier state.
    carrier: bool,
    /// Its frames contain the MAC address that the interface had when the link was opened.
    is_raw: bool,
    /// The interface that last had this name.
    card: Option<Interface>,
    /// When to bring up an interface that has appeared and is still down.
    raise_at: Option<Instant>,
}

impl WatchedLink {
    /// Returns a new interface that must be brought up now. An adapter that returns to its bus is
    /// down, and no network manager configures one without addresses. An interface that an
    /// administrator has set down stays down. Call this before [`WatchedLink::replace_card`].
    fn card_to_raise(&mut self, card: Option<&Interface>, now: Instant) -> Option<u32> {
        let Some(card) = card.filter(|card| self.is_raw && !card.up) else {
            self.raise_at = None;
            return None;
        };
        if self.card.as_ref().is_none_or(|known| known.index != card.index) {
            self.raise_at = Some(now + NEW_CARD_WAIT);
        }
        self.raise_at.take_if(|at| now >= *at).map(|_| card.index)
    }

    /// Updates the interface. Returns true if it was replaced, so the socket must be reopened.
    fn replace_card(&mut self, card: Option<&Interface>) -> bool {
        let identity = |it: &Interface| (it.index, it.mac.filter(|_| self.is_raw));
        let before = std::mem::replace(&mut self.card, card.cloned());
        before.is_some_and(|before| Some(identity(&before)) != card.map(identity))
    }
}

struct CarrierWatcher {
    /// One entry per link, `None` for serial links.
    links: Vec<Option<WatchedLink>>,
    groups: Vec<ServedAddresses>,
    homes: HomeNetworks,
    orders: Orders,
    netlink: NetlinkSocket,
    /// Listing the interfaces failed and must be retried.
    failed: bool,
    sender: Sender<SensorEvent>,
    observations: Observations,
}

/// Starts watching the interfaces. All are assumed to be connected until the first report, which is
/// sent before this function returns.
///
/// # Errors
/// Cannot open a netlink socket.
pub(crate) fn watch(
    config: &NodeConfig,
    state_dir: &Path,
    orders: Orders,
    (sender, observations): (Sender<SensorEvent>, Observations),
    shared: &SharedThreads,
) -> io::Result<()> {
    let watched = |link: &latido_config::Link| {
        let interface = link.medium.interface()?.to_owned();
        let is_raw = matches!(link.medium, Medium::Ethernet { .. });
        let direct = link.direct;
        Some(WatchedLink { interface, direct, carrier: true, is_raw, card: None, raise_at: None })
    };
    let mut watch = CarrierWatcher {
        links: config.links.iter().map(watched).collect(),
        groups: config.groups.iter().map(|group| (addresses(group), true)).collect(),
        homes: HomeNetworks::load(config, state_dir),
        orders,
        netlink: NetlinkSocket::open()?,
        failed: false,
        sender,
        observations,
    };
    // Follow the routing only if an interface is selected by route. It also changes with each new
    // address, but not with the renewals of ours, several times a second.
    let monitor = if watch.needs_routes() {
        NetlinkMonitor::routing()?
    } else {
        NetlinkMonitor::links_only()?
    };
    watch.update();
    // These interfaces are not new: they may have been set down before a reload.
    watch.links.iter_mut().flatten().for_each(|link| link.raise_at = None);
    shared.add(threads::SENSES, CarrierSensor { monitor, watch });
    Ok(())
}

struct CarrierSensor {
    monitor: NetlinkMonitor,
    watch: CarrierWatcher,
}

impl Sensor for CarrierSensor {
    fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
        vec![self.monitor.fd()]
    }

    fn poll(&mut self) -> Option<std::time::Duration> {
        let watch = &mut self.watch;
        let mut is_due = watch.is_unsettled();
        while let Some(change) = self.monitor.next() {
            if let NetChange::Link { name, gone: true, .. } = change {
                watch.gone(name.as_str());
            }
            is_due = true;
        }
        if is_due {
            watch.update();
        }
        watch.is_unsettled().then_some(AGAIN)
    }
}

fn addresses(group: &latido_config::GroupConfig) -> Vec<(AddressConfig, Option<u32>)> {
    let address = |resource: &latido_config::Resource| match &resource.kind {
        ResourceSpec::Address(address) => Some((address.clone(), None)),
        _ => None,
    };
    group.resources.iter().filter_map(address).collect()
}

impl CarrierWatcher {
    /// Whether the interfaces must be listed again, even without an event.
    fn is_unsettled(&self) -> bool {
        let is_raising = self.links.iter().flatten().any(|link| link.raise_at.is_some());
        self.failed || is_raising || self.lacks_route()
    }

    /// Reports that the interface `name` was removed.
    fn gone(&mut self, name: &str) {
        for (index, link) in self.links.iter_mut().enumerate() {
            if let (Some(link), Some(id)) = (link, LinkId::new(index))
                && link.interface == name
            {
                link.card = None;
                self.sender.put(SensorEvent::Gone(id));
            }
        }
    }

    /// Whether any address has no configured interface, and therefore needs a route lookup.
    fn needs_routes(&self) -> bool {
        let mut addresses = self.groups.iter().flat_map(|group| &group.0);
        addresses.any(|(address, _)| address.interface.is_none())
    }

    /// Whether a route could make a group usable. Routes to subnets are not monitored, and may
    /// come after their address.
    fn lacks_route(&self) -> bool {
        let mut unusable = self.groups.iter().filter(|group| !group.1).flat_map(|group| &group.0);
        unusable.any(|(address, _)| address.interface.is_none())
    }

    /// Lists the interfaces and reports changes.
    fn update(&mut self) {
        let known = match self.netlink.links() {
            Ok(known) => known,
            Err(error) => {
                log::warn!("cannot list the interfaces: {error}; trying again");
                self.failed = true;
                return;
            }
        };
        self.failed = false;
        let carrier = |name: &str| known.iter().any(|link| link.name == name && link.carrier);
        for (index, link) in self.links.iter_mut().enumerate() {
            let (Some(link), Some(id)) = (link, LinkId::new(index)) else { continue };
            let card = known.iter().find(|known| known.name == link.interface);
            if let Some(index) = link.card_to_raise(card, clock::now()) {
                raise(&mut self.netlink, index, &link.interface);
            }
            if link.replace_card(card) {
                self.sender.put(SensorEvent::Gone(id));
            }
            let now = carrier(&link.interface);
            if std::mem::replace(&mut link.carrier, now) == now {
                continue;
            }
            // An interface that was set down or removed implies nothing about the peer.
            let lost = !now && link.direct && card.is_some_and(|card| card.up);
            let sense =
                if lost { SensorEvent::CarrierLost(id) } else { SensorEvent::Carrier(id, now) };
            self.sender.put(sense);
        }
        for (index, (addresses, reported)) in self.groups.iter_mut().enumerate() {
            let Some(id) = GroupId::new(index) else { continue };
            let (netlink, orders, homes) = (&mut self.netlink, &self.orders, &mut self.homes);
            let mut reached = |(address, found): &mut (AddressConfig, Option<u32>)| match &address
                .interface
            {
                Some(name) => carrier(name),
                None => {
                    // A suspended address stays with its interface, whatever the routes say.
                    let held = orders.interface_of(id, address.address);
                    homes.learn(netlink, address.address, held);
                    *found = held.or_else(|| interface_towards(netlink, homes, address, *found));
                    !homes.is_misplaced(address.address)
                        && known.iter().any(|link| Some(link.index) == *found && link.carrier)
                }
            };
            // Uplink addresses are optional as long as at least one of the group's addresses is
            // usable. Internet access is a separate condition.
            let (mut all, mut any, mut why) = (true, addresses.is_empty(), None);
            for place in addresses.iter_mut() {
                let now = reached(place);
                if !now && all {
                    why = Some(why_unusable(place, &known));
                }
                all &= now || place.0.spare;
                any |= now;
            }
            // Warn if the interface was guessed from a route: the address's real LAN may simply
            // never have been connected.
            let guessed = addresses.iter().filter_map(|(it, found)| {
                let card = &known.iter().find(|link| Some(link.index) == *found)?.name;
                (!homes.contains(it.address))
                    .then(|| msg!(warning_guessed_card, address = it.address, card))
            });
            let what = (Observation::Warning, Observer::Network);
            self.observations.set(index, what, guessed.take(1).collect());
            let now = all && any;
            self.observations.set_unable(index, Observer::Carrier, why.filter(|_| !now));
            if std::mem::replace(reported, now) != now {
                self.sender.put(SensorEvent::Able(id, now));
            }
        }
    }
}

/// Why an address cannot be used on its configured interface, or on the one `found` for it.
fn why_unusable((address, found): &(AddressConfig, Option<u32>), known: &[Interface]) -> Message {
    let card = known.iter().find(|it| match &address.interface {
        Some(name) => it.name == *name,
        None => Some(it.index) == *found,
    });
    match (card, &address.interface) {
        (Some(card), _) if !card.up => msg!(unable_interface_down, interface = card.name),
        (Some(card), _) if !card.carrier => msg!(unable_no_carrier, interface = card.name),
        (None, Some(interface)) => msg!(unable_no_interface, interface),
        _ => msg!(unable_no_subnet, address = address.address),
    }
}

/// Brings up the interface of a link. If that fails, the status says that it is down.
fn raise(netlink: &mut NetlinkSocket, index: u32, name: &str) {
    match netlink.set_up(index, true) {
        Ok(()) => log_node_event(Level::Notice, msg!(link_interface_raised, name)),
        Err(error) => log::warn!("cannot bring {name} up: {error}"),
    }
}

/// The interface that an address would go on; `before`: what was found last time.
fn interface_towards(
    netlink: &mut NetlinkSocket,
    homes: &HomeNetworks,
    address: &AddressConfig,
    before: Option<u32>,
) -> Option<u32> {
    match netlink.route_to(address.address, None) {
        // While this machine has the address, the route is local, so use the earlier result. A
        // restarted engine has no earlier result, so fall back to the interface that has the
        // address.
        Ok(Some(route)) if route.local => before.or_else(|| interface_with(netlink, address)),
        Ok(_) if homes.contains(address.address) => home_card(netlink, address.address),
        Ok(route) => route.map(|route| route.index),
        Err(error) => {
            log::warn!("cannot look up the route to {}: {error}", address.address);
            before
        }
    }
}

/// The interface that carries this floating address.
fn interface_with(netlink: &mut NetlinkSocket, address: &AddressConfig) -> Option<u32> {
    let all = netlink.addresses().unwrap_or_default();
    let mut here = all.iter().filter(|place| place.address == address.address);
    here.find(|place| !place.is_the_machines()).map(|place| place.index)
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::netlink::OperState;

    fn card((index, up): (u32, bool)) -> Interface {
        Interface {
            index,
            name: "eth1".into(),
            mac: None,
            up,
            carrier: up,
            oper_state: OperState::Unknown,
            loopback: false,
            no_arp: false,
            mtu: 1500,
            master: None,
            kind: None,
            parent: None,
            alias: None,
        }
    }

    #[test]
    fn only_a_new_card_of_an_ethernet_link_is_brought_up() {
        let (old_down, down, up) = (Some((2, false)), Some((3, false)), Some((3, true)));
        for (what, is_raw, each_second, expected) in [
            ("it returns", true, [None, down, down, down], &[3][..]),
            ("it is replaced at once", true, [down, down, up, up], &[3]),
            ("it is set down", true, [old_down; 4], &[]),
            ("others bring it up, and down again", true, [down, up, down, down], &[]),
            ("udev renames it", true, [down, None, None, None], &[]),
            ("it needs an address", false, [None, down, down, down], &[]),
        ] {
            let mut link = WatchedLink {
                interface: "eth1".into(),
                direct: true,
                carrier: true,
                is_raw,
                card: Some(card((2, true))),
                raise_at: None,
            };
            let mut raised = Vec::new();
            for (second, found) in (0..).zip(each_second.map(|it| it.map(card))) {
                let now = Instant::from_micros(second * 1_000_000);
                raised.extend(link.card_to_raise(found.as_ref(), now));
                link.replace_card(found.as_ref());
            }
            assert_eq!(raised, expected, "{what}");
        }
    }
}
