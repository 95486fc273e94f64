//! The local end of an uplink: its interface, its router, and the network between them, as this
//! machine has them just now.
use latido_config::Uplink;
use latido_messages::{Message, msg};
use latido_platform::netlink::{
    IfAddress, Interface, NetlinkResult, NetlinkSocket, Scope, TableRoute,
};
use std::net::{IpAddr, Ipv4Addr};

/// The beginning of a way out.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct NextHop {
    /// The index of its interface.
    pub(super) index: u32,
    /// The default route by this way.
    pub(super) route: TableRoute,
    /// Its router; `None`: a point-to-point line has none.
    pub(super) gateway: Option<Ipv4Addr>,
    /// Where its router finds this machine.
    pub(super) own: Ipv4Addr,
    /// The network of that address: its first one, and how many bits of it count.
    pub(super) network: (Ipv4Addr, u8),
    /// The interface's own Ethernet address, if routers are found by ARP there.
    pub(super) mac: Option<[u8; 6]>,
}

/// Routes and addresses of this machine at one moment.
pub(super) struct NetSnapshot {
    pub(super) routes: Vec<TableRoute>,
    addresses: Vec<IfAddress>,
}

impl NetSnapshot {
    pub(super) fn look(socket: &mut NetlinkSocket) -> NetlinkResult<NetSnapshot> {
        Ok(NetSnapshot { routes: socket.routes(true)?, addresses: socket.addresses()? })
    }

    /// Where a way begins, or what is missing, in words.
    pub(super) fn place(
        &self,
        socket: &mut NetlinkSocket,
        uplink: &Uplink,
    ) -> std::result::Result<NextHop, Message> {
        let name = &uplink.interface;
        let link = socket.link(name).map_err(|error| error.to_string())?;
        let link = link.ok_or_else(|| msg!(uplink_no_interface, name))?;
        if !link.up {
            return Err(msg!(uplink_interface_off, name));
        }
        if !link.carrier {
            return Err(msg!(uplink_no_carrier, name));
        }
        let own = self.addresses.iter().filter(|address| address.index == link.index);
        let own = own.filter(|address| address.scope == Scope::Global);
        let networks: Vec<(Ipv4Addr, u8)> = own.filter_map(network).collect();
        let Some(first) = networks.first() else {
            return Err(msg!(uplink_no_address, name));
        };
        let route = self.route(uplink, &link, &networks)?;
        let gateway = match route.gateway() {
            Some(IpAddr::V4(gateway)) => Some(gateway),
            _ => None,
        };
        let near =
            networks.iter().find(|network| gateway.is_some_and(|it| contains(**network, it)));
        // A line with two ends, or a router on no network of this machine.
        let (own, bits) = near.copied().unwrap_or((first.0, 32));
        let network = (masked(own, bits), bits);
        let mac = link.mac.filter(|_| !link.no_arp);
        Ok(NextHop { index: link.index, route, gateway, own, network, mac })
    }

    /// Whether the machine's own default route leads by another interface than these.
    pub(super) fn leads_beside<'a>(
        &self,
        socket: &mut NetlinkSocket,
        mut interfaces: impl Iterator<Item = &'a str>,
    ) -> bool {
        let own = self.routes.iter().filter(|it| it.table() == TableRoute::MAIN && it.to().1 == 0);
        let best = own.min_by_key(|route| route.metric()).and_then(TableRoute::index);
        best.is_some_and(|best| {
            !interfaces
                .any(|name| socket.link(name).ok().flatten().is_some_and(|it| it.index == best))
        })
    }

    /// Whether a route says that a machine is right at an interface, as hosting companies have it
    /// for routers outside of a server's network.
    fn is_at(&self, link: &Interface, machine: Ipv4Addr) -> bool {
        self.routes.iter().any(|route| {
            let direct = route.index() == Some(link.index) && route.gateway().is_none();
            direct && matches!(route.to(), (IpAddr::V4(to), bits) if contains((to, bits), machine))
        })
    }

    /// The default route by this interface: by the router that is written, or the one that its
    /// network configuration (DHCP, say) has set.
    fn route(
        &self,
        uplink: &Uplink,
        link: &Interface,
        networks: &[(Ipv4Addr, u8)],
    ) -> std::result::Result<TableRoute, Message> {
        let own = self.routes.iter().filter(|route| {
            !route.is_ours() && route.to().1 == 0 && route.index() == Some(link.index)
        });
        let written = uplink.gateway.map(IpAddr::V4);
        let own = own.filter(|route| written.is_none() || route.gateway() == written);
        let best = own.min_by_key(|route| (route.table() != TableRoute::MAIN, route.metric()));
        match (best, written) {
            (Some(route), _) => Ok(route.clone()),
            (None, Some(IpAddr::V4(gateway)))
                if !networks.iter().any(|network| contains(*network, gateway))
                    && !self.is_at(link, gateway) =>
            {
                Err(msg!(uplink_gateway_elsewhere, name = link.name, gateway))
            }
            (None, Some(gateway)) => {
                let mut route = TableRoute::new(Ipv4Addr::UNSPECIFIED.into(), 0);
                route.set_index(link.index);
                route.set_gateway(gateway);
                Ok(route)
            }
            (None, None) => Err(msg!(uplink_no_gateway, name = link.name)),
        }
    }
}

impl NextHop {
    /// Whether the kernel drops what machines out there answer by this way: with a strict rp_filter
    /// it does so where a packet to them would leave by another interface, such as a VPN's.
    pub(super) fn is_deaf(
        &self,
        socket: &mut NetlinkSocket,
        interface: &str,
        to: Ipv4Addr,
    ) -> bool {
        if !is_strict(interface) {
            return false;
        }
        let back = socket.route_from(self.own.into(), to.into());
        back.is_ok_and(|back| back.is_none_or(|back| back.index != self.index))
    }
}

/// Whether the kernel drops what comes in by this interface and would be answered by another one.
pub(super) fn is_strict(interface: &str) -> bool {
    let setting = |name: &str| {
        let text = std::fs::read_to_string(format!("/proc/sys/net/ipv4/conf/{name}/rp_filter"));
        text.ok().and_then(|text| text.trim().parse::<u8>().ok()).unwrap_or(0)
    };
    // The larger one of the two counts.
    setting("all").max(setting(interface)) == 1
}

/// Whether two routes lead the same way.
pub(super) fn same(one: &TableRoute, other: &TableRoute) -> bool {
    one.index() == other.index()
        && one.gateway() == other.gateway()
        && one.source() == other.source()
        && one.tuning() == other.tuning()
}

fn network(address: &IfAddress) -> Option<(Ipv4Addr, u8)> {
    match address.address {
        IpAddr::V4(v4) => Some((v4, address.prefix)),
        IpAddr::V6(_) => None,
    }
}

fn masked(address: Ipv4Addr, bits: u8) -> Ipv4Addr {
    let host = u32::MAX.checked_shr(bits.into()).unwrap_or(0);
    Ipv4Addr::from(u32::from(address) & !host)
}

/// Whether an address belongs to a network.
pub(super) fn contains((address, bits): (Ipv4Addr, u8), other: Ipv4Addr) -> bool {
    masked(address, bits) == masked(other, bits)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_has_its_addresses_and_no_others() {
        let network = (Ipv4Addr::new(192, 168, 1, 10), 24);
        assert!(contains(network, Ipv4Addr::new(192, 168, 1, 254)));
        assert!(!contains(network, Ipv4Addr::new(192, 168, 2, 10)));
        assert!(contains((network.0, 0), Ipv4Addr::new(9, 9, 9, 9)));
        assert!(!contains((network.0, 32), Ipv4Addr::new(192, 168, 1, 11)));
    }
}
