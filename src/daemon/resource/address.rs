//! Placement of floating addresses on interfaces, and detection of existing ones.
//!
#![cfg_attr(doc, doc = include_str!("address.md"))]

use super::events::log_warning;
use latido_messages::{Message, msg};
use latido_platform::netlink::{
    Flags, IfAddress, Interface, Ipv4Setting, Lifetime, NetlinkResult, NetlinkSocket, TableRoute,
};
use latido_platform::subnet::subnet_v4;
use latido_platform::virtual_mac;
use std::net::IpAddr;

/// The index of the loopback interface. Addresses on it are ignored unless it is configured: real
/// servers behind a load balancer keep their service address there.
const LOOPBACK: u32 = 1;

/// An address in its netlink form, and the interfaces that it is added to.
#[derive(Clone, Debug)]
pub(super) struct AddressPlan {
    pub(super) address: IfAddress,
    /// The interface that carries the address.
    pub(super) link: Interface,
    /// The underlying interface. It differs from `link` only with a virtual MAC.
    pub(super) lan: Interface,
    pub(super) wanted: latido_config::AddressConfig,
    /// The interface was just created.
    pub(super) fresh: bool,
}

impl AddressPlan {
    /// Adds the address, or renews its lifetime.
    pub(super) fn put(&self, socket: &mut NetlinkSocket) -> NetlinkResult<()> {
        put(socket, self.address.clone())
    }

    /// The interface for the address, and whether it was created: `lan` itself, or its virtual MAC
    /// interface. `former` is the interface that had the address before.
    pub(super) fn carrier_on(
        socket: &mut NetlinkSocket,
        wanted: &latido_config::AddressConfig,
        lan: &Interface,
        former: Option<&Interface>,
    ) -> Result<(Interface, bool), Message> {
        match wanted.virtual_mac {
            Some(mac) => virtual_mac::ensure(socket, lan, mac, wanted.address, former),
            None => {
                keep_others(socket, lan, wanted.address);
                Ok((lan.clone(), false))
            }
        }
    }
}

/// Adds or renews an address without changing the machine's own prefix route. IPv6 has one such
/// route for all addresses of a network: the kernel would give it our one-second lifetime, or
/// replace it if its metric differs. Router advertisements can add or remove that route, so it is
/// looked up each time.
fn put(socket: &mut NetlinkSocket, mut address: IfAddress) -> NetlinkResult<()> {
    if address.address.is_ipv6() && has_lasting_route(socket, &address) {
        address.flags.0 |= Flags::NOPREFIXROUTE.0;
    }
    socket.replace_address(&address)
}

/// Whether the interface has a route to an IPv6 address's network that outlasts the address. If
/// unknown, assume so: the next renewal can still create one.
fn has_lasting_route(socket: &mut NetlinkSocket, address: &IfAddress) -> bool {
    let network = TableRoute::new(address.address, address.prefix).to();
    let lasts = |route: &TableRoute| {
        (route.to(), route.index(), route.gateway()) == (network, Some(address.index), None)
            && route.table() == TableRoute::MAIN
            && route.seconds_left().is_none_or(|left| left > address.lifetime.valid)
    };
    socket.routes(false).map_or(true, |routes| routes.iter().any(lasts))
}

/// Lifetime of an address in the kernel: one second, the minimum. It is renewed every `REFRESH`.
///
/// IPv6 addresses are deprecated from the start, so that outgoing connections prefer a permanent
/// source address (RFC 6724, rule 3). Incoming connections are not affected. IPv4 addresses are not
/// deprecated: a secondary address is never chosen anyway, and some tools treat deprecated ones as
/// unusable.
pub(super) fn lifetime(address: IpAddr) -> Lifetime {
    Lifetime { preferred: if address.is_ipv4() { 1 } else { 0 }, valid: 1 }
}

/// Enables `promote_secondaries`. Otherwise removing a floating address that is the subnet's
/// primary would remove the machine's own address too.
fn keep_others(socket: &mut NetlinkSocket, lan: &Interface, address: IpAddr) {
    const STAY: u32 = 1;
    let setting = Ipv4Setting::PromoteSecondaries;
    if address.is_ipv6() || socket.ipv4_setting(lan.index, setting) == Ok(Some(STAY)) {
        return;
    }
    if let Err(error) = socket.set_ipv4(lan.index, &[(setting, STAY)]) {
        log_warning(
            &lan.name,
            &msg!(address_no_promotion, error = error.message(), address, name = lan.name),
        );
    }
}

/// The first of these entries that is one of the machine's own addresses.
pub(super) fn machines(places: &[IfAddress]) -> Option<&IfAddress> {
    places.iter().find(|place| place.is_the_machines())
}

/// A configured floating address that is one of the machine's own. Latido does not touch it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OwnAddress {
    /// The address.
    pub address: IpAddr,
    /// The fix.
    pub fix: Message,
}

impl OwnAddress {
    pub(super) fn at(socket: &mut NetlinkSocket, place: &IfAddress) -> OwnAddress {
        let address = place.address;
        if place.lifetime != Lifetime::FOREVER {
            return OwnAddress { address, fix: msg!(address_own_dynamic) };
        }
        let link = socket.link_by_index(place.index).ok().flatten();
        let name = link.map_or_else(|| "INTERFACE".to_owned(), |link| link.name);
        OwnAddress { address, fix: msg!(address_own_static, address, prefix = place.prefix, name) }
    }

    /// A description of the problem.
    pub fn problem(&self) -> Message {
        msg!(address_own, address = self.address)
    }

    /// The problem and the fix in one line.
    pub fn message(&self) -> Message {
        msg!(labelled, label = self.problem(), text = self.fix)
    }
}

/// Adopts the addresses and virtual MACs that another daemon has added, by making them look as if
/// an earlier run of Latido had left them behind.
///
/// # Errors
/// A netlink request has failed.
pub fn adopt_addresses(config: &latido_config::NodeConfig) -> Result<(), Message> {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let all = socket.addresses()?;
    for wanted in config.addresses() {
        wanted.virtual_mac.iter().try_for_each(|mac| virtual_mac::adopt(&mut socket, *mac))?;
        for mut place in among(&all, wanted) {
            place.lifetime = Lifetime { preferred: IfAddress::RENEWED, valid: IfAddress::RENEWED };
            place.flags = if place.address.is_ipv6() { Flags::NODAD } else { Flags::NONE };
            put(&mut socket, place)?;
        }
    }
    Ok(())
}

/// The kernel's entries for the address, on all interfaces.
pub(super) fn places(
    socket: &mut NetlinkSocket,
    wanted: &latido_config::AddressConfig,
) -> Result<Vec<IfAddress>, Message> {
    let all = socket.addresses()?;
    Ok(among(&all, wanted))
}

/// The entries for the address in `all`.
pub(super) fn among(all: &[IfAddress], wanted: &latido_config::AddressConfig) -> Vec<IfAddress> {
    let on_loopback = wanted.interface.as_deref() == Some("lo");
    let is_it = |address: &&IfAddress| {
        address.address == wanted.address && (address.index == LOOPBACK) == on_loopback
    };
    all.iter().filter(is_it).cloned().collect()
}

/// Finds interface and prefix: as configured, else where the address is already, else from the
/// machine's own addresses and routes.
pub(super) fn resolve(
    socket: &mut NetlinkSocket,
    wanted: &latido_config::AddressConfig,
    places: &[IfAddress],
) -> Result<AddressPlan, Message> {
    let ip = wanted.address;
    let lan = find_link(socket, wanted, places)?;
    if !lan.up {
        return Err(msg!(address_interface_off, name = lan.name));
    }
    let bits = if ip.is_ipv4() { 32 } else { 128 };
    let (link, fresh) = AddressPlan::carrier_on(socket, wanted, &lan, None)?;
    let there = places.iter().find(|place| place.index == link.index);
    // Avoid a second route if the underlying interface already reaches the network. But replies
    // from a link-local address can leave only through its own interface.
    let is_link_local = matches!(ip, IpAddr::V6(ip) if ip.is_unicast_link_local());
    let beside = wanted.virtual_mac.is_some() && !is_link_local && leads_to(socket, ip, lan.index);
    let prefix = match (wanted.prefix, there) {
        _ if beside => there.map_or(bits, |adopted| adopted.prefix),
        (Some(prefix), _) => prefix,
        (None, Some(there)) => there.prefix,
        (None, None) => match socket.route_to(ip, Some(lan.index)) {
            Ok(Some(route)) if on_link(&route, lan.index) => route.prefix,
            Ok(_) => bits,
            Err(error) => return Err(error.message()),
        },
    };
    let broadcast = match (ip, wanted.broadcast) {
        (_, Some(broadcast)) => Some(broadcast),
        (IpAddr::V4(v4), None) if prefix < 31 => Some(subnet_v4(v4, prefix).broadcast().into()),
        _ => None,
    };
    let flags = match ip {
        IpAddr::V6(_) => Flags::NODAD,
        // Add no prefix route: being more specific than the machine's own route, it would make the
        // floating address the source of connections to that range.
        IpAddr::V4(_) if prefix < bits && is_in_wider_subnet(socket, ip, prefix, link.index) => {
            Flags::NOPREFIXROUTE
        }
        IpAddr::V4(_) => Flags::NONE,
    };
    let address = IfAddress {
        broadcast,
        label: wanted.label.clone(),
        flags,
        lifetime: lifetime(ip),
        ..IfAddress::new(link.index, ip, prefix)
    };
    Ok(AddressPlan { address, link, lan, wanted: wanted.clone(), fresh })
}

fn find_link(
    socket: &mut NetlinkSocket,
    wanted: &latido_config::AddressConfig,
    places: &[IfAddress],
) -> Result<Interface, Message> {
    let ip = wanted.address;
    if let Some(name) = &wanted.interface {
        return match socket.link(name) {
            Ok(Some(link)) => Ok(link),
            Ok(None) => Err(msg!(address_no_interface, name)),
            Err(error) => Err(error.message()),
        };
    }
    let index = match places.first().map(|place| place.index).or_else(|| home_card(socket, ip)) {
        Some(index) => index,
        None => match socket.route_to(ip, None)? {
            Some(route) => route.index,
            None => {
                return Err(msg!(address_no_route, ip));
            }
        },
    };
    let mut found = socket.link_by_index(index);
    if let Ok(Some(link)) = &found
        && virtual_mac::is_ours(link)
        && let Some(parent) = link.parent
    {
        found = socket.link_by_index(parent);
    }
    match found {
        Ok(Some(link)) => Ok(link),
        Ok(None) => Err(msg!(address_interface_vanished, index)),
        Err(error) => Err(error.message()),
    }
}

/// The interfaces on which the machine has an own address in the subnet of `ip`. A route would not
/// prove that: it may belong to a VPN, or to another floating address.
pub fn cards_in_subnet(socket: &mut NetlinkSocket, ip: IpAddr) -> Vec<u32> {
    let is_beside = |own: &IfAddress| {
        super::is_own_address(own) && own.address != ip && own.subnet_contains(ip)
    };
    socket
        .addresses()
        .unwrap_or_default()
        .into_iter()
        .filter(is_beside)
        .map(|it| it.index)
        .collect()
}

/// The interface in the subnet that a floating address goes on, preferably the kernel's choice.
pub fn home_card(socket: &mut NetlinkSocket, ip: IpAddr) -> Option<u32> {
    let cards = cards_in_subnet(socket, ip);
    let usual = socket.route_to(ip, None).ok().flatten().map(|route| route.index);
    let usual = usual.filter(|index| cards.contains(index));
    usual.or_else(|| cards.into_iter().find(|index| leads_to(socket, ip, *index)))
}

/// Whether the address belongs to a network of the interface.
fn leads_to(socket: &mut NetlinkSocket, ip: IpAddr, index: u32) -> bool {
    socket.route_to(ip, Some(index)).is_ok_and(|found| found.is_some_and(|r| on_link(&r, index)))
}

/// Whether the interface has a route from the machine's own address that covers more than `prefix`.
fn is_in_wider_subnet(socket: &mut NetlinkSocket, ip: IpAddr, prefix: u8, index: u32) -> bool {
    let route = socket.route_to(ip, Some(index)).ok().flatten();
    route.is_some_and(|it| on_link(&it, index) && it.prefix < prefix && it.source.is_some())
}

pub(super) fn on_link(route: &latido_platform::netlink::KernelRoute, index: u32) -> bool {
    route.index == index && route.gateway.is_none() && !route.local && route.prefix > 0
}
