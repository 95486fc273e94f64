//! The current state of an uplink's local end: its interface, its router and the network between
//! them.
use latido_config::Uplink;
use latido_messages::{Message, msg};
use latido_platform::netlink::{
    Flags, IfAddress, Interface, Lifetime, NetlinkResult, NetlinkSocket, Scope, TableRoute,
};
use latido_platform::subnet::subnet_v4;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The IPv4 next hop of an uplink.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct NextHop {
    /// The index of the uplink's interface.
    pub(super) index: u32,
    /// The default route through this uplink.
    pub(super) route: TableRoute,
    /// The uplink's router, or `None` on a point-to-point link.
    pub(super) gateway: Option<Ipv4Addr>,
    /// The local address at which the router reaches this machine.
    pub(super) own: Ipv4Addr,
    /// The subnet of `own`: network address and prefix length.
    pub(super) network: (Ipv4Addr, u8),
    /// The interface's MAC address, if it uses ARP.
    pub(super) mac: Option<[u8; 6]>,
}

/// The IPv6 next hop of an uplink.
#[derive(Clone, Debug, PartialEq)]
pub(super) struct NextHop6 {
    /// The default route through this uplink.
    pub(super) route: TableRoute,
    /// The source networks that the uplink's router expects.
    pub(super) networks: Vec<(Ipv6Addr, u8)>,
}

/// A snapshot of this machine's routes and addresses.
pub(super) struct NetSnapshot {
    /// The routes of both address families, each in order of precedence.
    pub(super) routes: Vec<TableRoute>,
    addresses: Vec<IfAddress>,
}

impl NetSnapshot {
    pub(super) fn read(socket: &mut NetlinkSocket) -> NetlinkResult<NetSnapshot> {
        let mut routes = socket.routes(true)?;
        routes.extend(socket.routes(false)?);
        Ok(NetSnapshot { routes, addresses: socket.addresses()? })
    }

    /// The IPv4 next hop of an uplink, or a message that explains what is missing.
    pub(super) fn next_hop(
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
        // Use /32 for a point-to-point link or a router outside the local subnets.
        let (own, bits) = near.copied().unwrap_or((first.0, 32));
        let network = (subnet_v4(own, bits).network(), bits);
        let mac = link.mac.filter(|_| !link.no_arp);
        Ok(NextHop { index: link.index, route, gateway, own, network, mac })
    }

    /// The IPv6 next hop of an uplink, if any. `shared` means that another uplink uses the same
    /// interface, so only `gateway6` distinguishes their routers.
    pub(super) fn next_hop6(
        &self,
        link: &Interface,
        uplink: &Uplink,
        shared: bool,
    ) -> Option<NextHop6> {
        let configured = uplink.gateway6.map(IpAddr::V6);
        if !link.carrier || shared && configured.is_none() {
            return None;
        }
        let network = |address: IpAddr, bits: u8| TableRoute::new(address, bits).to();
        let mut own: Vec<&IfAddress> = self.addresses.iter().collect();
        own.retain(|it| {
            it.index == link.index && it.scope == Scope::Global && it.address.is_ipv6()
        });
        let is_near = |own: &&IfAddress| {
            configured.is_some_and(|it| network(it, own.prefix) == network(own.address, own.prefix))
        };
        let is_reached =
            uplink.gateway6.is_some_and(|it| it.is_unicast_link_local()) || own.iter().any(is_near);
        let fallback = (!own.is_empty() && (is_reached || link.no_arp)).then(|| {
            default_route(
                Ipv6Addr::UNSPECIFIED.into(),
                link.index,
                configured.filter(|_| is_reached),
            )
        });
        let mut route = self.own_default(link.index, false, configured).or(fallback)?;
        if shared {
            // Keep only this router's addresses, or the kernel could pick the other provider's.
            own.retain(is_near);
            let usable = own.iter().find(|own| {
                !own.flags.contains(Flags::TENTATIVE) && !own.flags.contains(Flags::DEPRECATED)
            });
            route.set_source(usable.map(|own| own.address));
        }
        // DHCPv6 assigns single addresses, so widen the prefix to /64.
        let networks = own.iter().map(|own| network(own.address, own.prefix.min(64)));
        let mut networks: Vec<(Ipv6Addr, u8)> = networks
            .filter_map(|(address, bits)| match address {
                IpAddr::V6(address) => Some((address, bits)),
                IpAddr::V4(_) => None,
            })
            .collect();
        networks.sort();
        networks.dedup();
        Some(NextHop6 { route, networks })
    }

    /// The default routes that the main table chooses from: those with the lowest metric.
    pub(super) fn best_defaults(&self, ipv4: bool) -> Vec<&TableRoute> {
        let mut all: Vec<&TableRoute> = self.routes.iter().collect();
        all.retain(|route| route.is_main_default() && route.to().0.is_ipv4() == ipv4);
        let lowest = all.iter().map(|route| route.metric()).min();
        all.retain(|route| Some(route.metric()) == lowest);
        all
    }

    /// Our route in one of the uplinks' tables.
    pub(super) fn our_route(&self, table: u32, ipv4: bool) -> Option<&TableRoute> {
        let mut all = self.routes.iter();
        all.find(|it| it.is_ours() && it.table() == table && it.to().0.is_ipv4() == ipv4)
    }

    /// The networks that the main table routes through an interface, excluding default routes.
    pub(super) fn routed_networks(&self, index: u32) -> Vec<(IpAddr, u8)> {
        let main = self.routes.iter().filter(|route| route.table() == TableRoute::MAIN);
        let by_it = main.filter(|route| route.index() == Some(index) && route.to().1 > 0);
        by_it.map(TableRoute::to).collect()
    }

    /// Whether a host has an on-link route on an interface. Hosting providers use these for routers
    /// outside a server's subnet.
    fn is_on_link(&self, link: &Interface, host: Ipv4Addr) -> bool {
        self.routes.iter().any(|route| {
            let direct = route.index() == Some(link.index) && route.gateway().is_none();
            direct && matches!(route.to(), (IpAddr::V4(to), bits) if contains((to, bits), host))
        })
    }

    /// The system's or a group's default route through an interface, and via `router` if given.
    pub(super) fn own_default(
        &self,
        index: u32,
        ipv4: bool,
        router: Option<IpAddr>,
    ) -> Option<TableRoute> {
        let own = self.routes.iter().filter(|route| {
            let is_default = route.to().1 == 0 && route.to().0.is_ipv4() == ipv4;
            let is_uplinks = route.is_ours() && route.table() != TableRoute::MAIN;
            is_default && !is_uplinks && !route.is_source_copy()
        });
        let own = own.filter(|route| route.index() == Some(index));
        let own = own.filter(|route| router.is_none() || route.gateway() == router);
        let best = own.min_by_key(|route| (route.table() != TableRoute::MAIN, route.metric()))?;
        // Drop the metric and the lifetime, which counts down.
        let mut route = best.moved(TableRoute::MAIN);
        // Keep the source address only if it is stable: outside the main table, a route outlives
        // that address and becomes unusable.
        let stays = |source: &IpAddr| {
            let mut all = self.addresses.iter();
            all.any(|own| own.address == *source && own.lifetime == Lifetime::FOREVER)
        };
        route.set_source(best.source().filter(stays));
        Some(route)
    }

    /// The default route through this interface: via the configured router, or the one set by the
    /// network configuration (such as DHCP).
    fn route(
        &self,
        uplink: &Uplink,
        link: &Interface,
        networks: &[(Ipv4Addr, u8)],
    ) -> std::result::Result<TableRoute, Message> {
        let configured = uplink.gateway.map(IpAddr::V4);
        let direct = || default_route(Ipv4Addr::UNSPECIFIED.into(), link.index, None);
        match (self.own_default(link.index, true, configured), configured) {
            (Some(route), _) => Ok(route),
            (None, None) if link.no_arp => Ok(direct()),
            (None, Some(IpAddr::V4(gateway)))
                if !networks.iter().any(|network| contains(*network, gateway))
                    && !self.is_on_link(link, gateway) =>
            {
                match link.no_arp && link.mac.is_none() {
                    // Use no gateway: a point-to-point link's remote address may change on
                    // reconnect.
                    true => Ok(direct()),
                    false => Err(msg!(uplink_gateway_elsewhere, name = link.name, gateway)),
                }
            }
            (None, Some(_)) => {
                Ok(default_route(Ipv4Addr::UNSPECIFIED.into(), link.index, configured))
            }
            (None, None) => Err(msg!(uplink_no_gateway, name = link.name)),
        }
    }
}

fn default_route(any: IpAddr, index: u32, router: Option<IpAddr>) -> TableRoute {
    let mut route = TableRoute::new(any, 0);
    route.set_index(index);
    router.into_iter().for_each(|router| route.set_gateway(router));
    route
}

impl NextHop {
    /// Whether the kernel drops replies from `to` on this uplink. A strict rp_filter does so if the
    /// route to that host uses another interface, such as a VPN's.
    pub(super) fn drops_replies(
        &self,
        socket: &mut NetlinkSocket,
        interface: &str,
        to: Ipv4Addr,
    ) -> bool {
        if !has_strict_rp_filter(interface) {
            return false;
        }
        let back = socket.route_from(self.own.into(), to.into());
        back.is_ok_and(|back| back.is_none_or(|back| back.index != self.index))
    }
}

/// Whether rp_filter is strict: incoming packets are dropped if the return route uses another
/// interface.
pub(super) fn has_strict_rp_filter(interface: &str) -> bool {
    let setting = |name: &str| {
        let text = std::fs::read_to_string(format!("/proc/sys/net/ipv4/conf/{name}/rp_filter"));
        text.ok().and_then(|text| text.trim().parse::<u8>().ok()).unwrap_or(0)
    };
    // The kernel uses the larger of the two values.
    setting("all").max(setting(interface)) == 1
}

fn network(address: &IfAddress) -> Option<(Ipv4Addr, u8)> {
    match address.address {
        IpAddr::V4(v4) => Some((v4, address.prefix)),
        IpAddr::V6(_) => None,
    }
}

/// Whether an address belongs to a network.
pub(super) fn contains((address, bits): (Ipv4Addr, u8), other: Ipv4Addr) -> bool {
    subnet_v4(address, bits).contains(&other)
}
