//! Routes: `RTM_*ROUTE`.
use super::address::ip;
use super::codec::{NetlinkRequest, attributes, u32_at};
use super::{NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL, NetlinkResult, NetlinkSocket};
use latido_messages::msg;
use rustix::io::Errno;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

pub(super) const RTM_NEWROUTE: u16 = 24;
pub(super) const RTM_GETROUTE: u16 = 26;
pub(super) const RTA_DST: u16 = 1;
const RTA_SRC: u16 = 2;
pub(super) const RTA_OIF: u16 = 4;
pub(super) const RTA_GATEWAY: u16 = 5;
pub(super) const RTA_PREFSRC: u16 = 7;
pub(super) const RTA_MULTIPATH: u16 = 9;
const RTM_F_FIB_MATCH: u32 = 0x2000;
pub(super) const RTPROT_STATIC: u8 = 4;
/// The sizes of `struct rtmsg` and `struct rtnexthop`.
pub(super) const RTMSG: usize = 12;
pub(super) const RTNEXTHOP: usize = 8;

/// The route that the kernel takes to an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct KernelRoute {
    /// The index of the outgoing interface (the first, for a multipath route).
    pub index: u32,
    /// The route's prefix length, which is 0 for the default route. For IPv4, kernels before 4.17
    /// report the full length of the address instead.
    pub prefix: u8,
    /// The next hop, or `None` if the address is on-link.
    pub gateway: Option<IpAddr>,
    /// The source address that the route prefers.
    pub source: Option<IpAddr>,
    /// The address is one of this machine's own.
    pub local: bool,
}

impl NetlinkSocket {
    /// The default gateways for IPv4 and IPv6.
    pub fn gateways(&mut self) -> Vec<IpAddr> {
        // Documentation addresses normally have no specific route, so they take the default one.
        let anywhere: [IpAddr; 2] = [
            Ipv4Addr::new(192, 0, 2, 1).into(),
            Ipv6Addr::new(0x2001, 0xdb8, 0, 0, 0, 0, 0, 1).into(),
        ];
        let routes = anywhere.into_iter().filter_map(|to| self.route_to(to, None).ok()?);
        routes.filter_map(|route| route.gateway).collect()
    }

    /// The interface by which packets to `address` leave, if another one is in that address's
    /// network and this one is not. A VPN that offers a route to the LAN causes that.
    pub fn detour_to(&mut self, address: IpAddr) -> Option<String> {
        let route = self.route_to(address, None).ok()?.filter(|route| !route.local)?;
        let own = self.addresses().ok()?.into_iter().filter(|it| it.subnet_contains(address));
        let cards: Vec<u32> = own.map(|it| it.index).collect();
        let mut link = |index| self.link_by_index(index).ok().flatten();
        let is_detour = !cards.contains(&route.index)
            && cards.iter().any(|index| link(*index).is_some_and(|link| link.carrier));
        is_detour.then(|| link(route.index)).flatten().map(|link| link.name)
    }

    /// Looks up the route to `address`, restricted to the interface `through` if given. Returns
    /// `None` if there is no route.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn route_to(
        &mut self,
        address: IpAddr,
        through: Option<u32>,
    ) -> NetlinkResult<Option<KernelRoute>> {
        self.look_up(address, through, None)
    }

    /// Looks up the route for packets from the local address `source`. Returns `None` if there is
    /// no route.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn route_from(
        &mut self,
        source: IpAddr,
        address: IpAddr,
    ) -> NetlinkResult<Option<KernelRoute>> {
        self.look_up(address, None, Some(source))
    }

    fn look_up(
        &mut self,
        address: IpAddr,
        through: Option<u32>,
        source: Option<IpAddr>,
    ) -> NetlinkResult<Option<KernelRoute>> {
        let mut request = NetlinkRequest::new(RTM_GETROUTE, NLM_F_ACK);
        let bits = if address.is_ipv4() { 32 } else { 128 };
        let mut header = header(address, bits, 0, 0, 0, RTM_F_FIB_MATCH);
        header[2] = if source.is_some() { bits } else { 0 };
        request.put(&header);
        put_ip(&mut request, RTA_DST, address);
        if let Some(source) = source {
            put_ip(&mut request, RTA_SRC, source);
        }
        if let Some(index) = through {
            request.number(RTA_OIF, index);
        }
        let mut found = None;
        match self.exchange(&mut request, |kind, payload| found = parse(kind, payload)) {
            Ok(_) => Ok(found),
            Err(failure)
                if matches!(
                    failure.errno,
                    Errno::NETUNREACH | Errno::HOSTUNREACH | Errno::ACCESS | Errno::SRCH
                ) =>
            {
                Ok(None)
            }
            Err(failure) => Err(failure.of(msg!(netlink_find_route, address))),
        }
    }

    /// Adds a route to `destination` (address, prefix length) via `gateway`, or an on-link route if
    /// there is no gateway.
    ///
    /// # Errors
    /// For example `EXIST` if it is there, `NETUNREACH` for a gateway that is not on the link.
    pub fn add_route(
        &mut self,
        destination: (IpAddr, u8),
        gateway: Option<IpAddr>,
        index: u32,
    ) -> NetlinkResult<()> {
        let (address, prefix) = destination;
        let scope = if gateway.is_none() && address.is_ipv4() {
            libc::RT_SCOPE_LINK
        } else {
            libc::RT_SCOPE_UNIVERSE
        };
        let mut request = NetlinkRequest::new(RTM_NEWROUTE, NLM_F_ACK | NLM_F_CREATE | NLM_F_EXCL);
        request.put(&header(address, prefix, libc::RT_TABLE_MAIN, RTPROT_STATIC, scope, 0));
        if prefix > 0 {
            put_ip(&mut request, RTA_DST, address);
        }
        if let Some(gateway) = gateway {
            put_ip(&mut request, RTA_GATEWAY, gateway);
        }
        request.number(RTA_OIF, index);
        self.command(request, || msg!(netlink_add_route_to, address, prefix))
    }

    /// Adds the default route of the gateway's address family.
    ///
    /// # Errors
    /// As [`add_route`](Self::add_route).
    pub fn add_default_route(&mut self, gateway: IpAddr, index: u32) -> NetlinkResult<()> {
        let any: IpAddr = match gateway {
            IpAddr::V4(_) => std::net::Ipv4Addr::UNSPECIFIED.into(),
            IpAddr::V6(_) => std::net::Ipv6Addr::UNSPECIFIED.into(),
        };
        self.add_route((any, 0), Some(gateway), index)
    }
}

/// The address family (`AF_*`) of `address`.
pub(super) fn family(address: IpAddr) -> u8 {
    if address.is_ipv4() { libc::AF_INET as u8 } else { libc::AF_INET6 as u8 }
}

/// A `struct rtmsg`.
fn header(
    address: IpAddr,
    prefix: u8,
    table: u8,
    protocol: u8,
    scope: u8,
    flags: u32,
) -> [u8; RTMSG] {
    let kind = if table == 0 { 0 } else { libc::RTN_UNICAST };
    let mut bytes = [family(address), prefix, 0, 0, table, protocol, scope, kind, 0, 0, 0, 0];
    bytes[8..].copy_from_slice(&flags.to_ne_bytes());
    bytes
}

fn put_ip(request: &mut NetlinkRequest, kind: u16, address: IpAddr) {
    match address {
        IpAddr::V4(v4) => request.attribute(kind, &v4.octets()),
        IpAddr::V6(v6) => request.attribute(kind, &v6.octets()),
    }
}

fn parse(kind: u16, payload: &[u8]) -> Option<KernelRoute> {
    if kind != RTM_NEWROUTE {
        return None;
    }
    let mut route = KernelRoute {
        index: 0,
        prefix: *payload.get(1)?,
        gateway: None,
        source: None,
        local: *payload.get(7)? == libc::RTN_LOCAL,
    };
    for (kind, value) in attributes(payload.get(RTMSG..)?) {
        match kind {
            RTA_OIF => route.index = u32_at(value, 0)?,
            RTA_GATEWAY => route.gateway = ip(value),
            RTA_PREFSRC => route.source = ip(value),
            RTA_MULTIPATH if route.index == 0 => {
                route.index = u32_at(value, 4)?;
                route.gateway = attributes(value.get(RTNEXTHOP..)?)
                    .find(|(kind, _)| *kind == RTA_GATEWAY)
                    .and_then(|(_, gateway)| ip(gateway));
            }
            _ => {}
        }
    }
    (route.index != 0).then_some(route)
}
