//! Routing table entries with all their attributes, so that a route can be written back to the
//! kernel with a single attribute changed.
use super::address::ip;
use super::codec::{NetlinkRequest, attributes, u16_at, u32_at};
use super::route::{
    RTA_DST, RTA_GATEWAY, RTA_MULTIPATH, RTA_OIF, RTA_PREFSRC, RTM_GETROUTE, RTM_NEWROUTE, RTMSG,
    RTNEXTHOP, family,
};
use super::{NLM_F_ACK, NLM_F_CREATE, NLM_F_EXCL, NLM_F_REPLACE, NetlinkResult, NetlinkSocket};
use crate::subnet::subnet;
use latido_messages::{Message, msg};
use rustix::io::Errno;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

pub(super) const RTM_DELROUTE: u16 = 25;
const RTA_PRIORITY: u16 = 6;
const RTA_METRICS: u16 = 8;
const RTA_CACHEINFO: u16 = 12;
const RTA_TABLE: u16 = 15;
const RTA_VIA: u16 = 18;
const RTA_EXPIRES: u16 = 23;
const RTA_NH_ID: u16 = 30;
/// The protocol number that marks our routes. It is unassigned in /etc/iproute2/rt_protos.
pub(super) const RTPROT_LATIDO: u8 = 76;
/// The protocol number for a copy of a default route with a different source address.
const RTPROT_SOURCE: u8 = 77;
/// The protocol numbers of keepalived's routes: 18 since version 2.1, and 112 before.
const RTPROT_KEEPALIVED: [u8; 2] = [18, 112];
/// A route that the kernel has cloned for one destination.
const RTM_F_CLONED: u32 = 0x200;
/// The only route flag that may be written back; the others report status.
const RTNH_F_ONLINK: u8 = 4;
/// The offset in `struct rta_cacheinfo` of the remaining lifetime (in hundredths of a second).
const CACHEINFO_EXPIRES: usize = 8;
/// The kernel's default metric for IPv6 routes.
const IPV6_METRIC: u32 = 1024;

/// The types of routes that drop packets: ip-route(8).
#[derive(Clone, Copy, Debug, PartialEq, Eq, serde::Serialize, serde::Deserialize)]
#[repr(u8)]
pub enum DropRoute {
    /// Drops packets silently.
    Blackhole = libc::RTN_BLACKHOLE,
    /// Rejects packets with the ICMP error "host unreachable".
    Unreachable = libc::RTN_UNREACHABLE,
    /// Rejects packets with the ICMP error "administratively prohibited".
    Prohibit = libc::RTN_PROHIBIT,
}

impl DropRoute {
    /// The route type's name in `ip route`.
    pub fn word(self) -> &'static str {
        match self {
            Self::Blackhole => "blackhole",
            Self::Unreachable => "unreachable",
            Self::Prohibit => "prohibit",
        }
    }

    /// The type with this name.
    pub fn from_word(word: &str) -> Option<DropRoute> {
        [Self::Blackhole, Self::Unreachable, Self::Prohibit]
            .into_iter()
            .find(|it| it.word() == word)
    }
}

/// A routing table entry.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct TableRoute {
    header: [u8; RTMSG],
    attributes: Vec<(u16, Vec<u8>)>,
}

impl TableRoute {
    /// The main table.
    pub const MAIN: u32 = libc::RT_TABLE_MAIN as u32;

    /// Creates a route to a network (address, prefix length) in the main table.
    pub fn new(network: IpAddr, prefix: u8) -> TableRoute {
        let mut header = [0; RTMSG];
        (header[0], header[1]) = (family(network), prefix);
        (header[4], header[5]) = (libc::RT_TABLE_MAIN, RTPROT_LATIDO);
        // The scope of a route without a gateway; IPv6 ignores the scope.
        header[6] = if network.is_ipv4() { libc::RT_SCOPE_LINK } else { libc::RT_SCOPE_UNIVERSE };
        header[7] = libc::RTN_UNICAST;
        let mut route = TableRoute { header, attributes: Vec::new() };
        if prefix > 0 {
            route.set_ip(RTA_DST, Some(subnet(network, prefix).network()));
        }
        route
    }

    /// The destination network and its prefix length.
    pub fn to(&self) -> (IpAddr, u8) {
        let any = match i32::from(self.header[0]) {
            libc::AF_INET6 => IpAddr::V6(Ipv6Addr::UNSPECIFIED),
            _ => IpAddr::V4(Ipv4Addr::UNSPECIFIED),
        };
        (self.ip(RTA_DST).unwrap_or(any), self.header[1])
    }

    /// Whether the route was created by Latido, as with [`TableRoute::new`], rather than by the
    /// system.
    pub fn is_ours(&self) -> bool {
        self.header[5] == RTPROT_LATIDO
    }

    /// Whether keepalived added the route.
    pub fn is_from_keepalived(&self) -> bool {
        RTPROT_KEEPALIVED.contains(&self.header[5])
    }

    /// Makes the route drop packets.
    pub fn set_drops(&mut self, drops: DropRoute) {
        (self.header[6], self.header[7]) = (libc::RT_SCOPE_UNIVERSE, drops as u8);
    }

    /// Whether both routes have the same type: both forward packets, or both drop them in the same
    /// way.
    pub fn has_type_of(&self, other: &TableRoute) -> bool {
        self.header[7] == other.header[7]
    }

    /// A copy marked as ours, for a table that has no other route to this destination.
    #[must_use]
    pub fn moved(&self, table: u32) -> TableRoute {
        let mut route = self.clone();
        route.header[5] = RTPROT_LATIDO;
        // Drop the metric and the expiry, which apply only to the original table.
        [RTA_PRIORITY, RTA_EXPIRES].iter().for_each(|kind| route.set(*kind, None));
        // The copy lists its own next hops: the nexthop object belongs to another program.
        if route.index().is_some() || route.get(RTA_MULTIPATH).is_some() {
            route.set(RTA_NH_ID, None);
        }
        route.set_table(table);
        route
    }

    /// A copy in the main table with this source and metric.
    #[must_use]
    pub fn source_copy(&self, source: IpAddr, metric: u32) -> TableRoute {
        let mut route = self.moved(Self::MAIN);
        route.header[5] = RTPROT_SOURCE;
        route.set_source(Some(source));
        route.set_metric(metric);
        route
    }

    /// Whether the route was created by [`TableRoute::source_copy`].
    pub fn is_source_copy(&self) -> bool {
        self.header[5] == RTPROT_SOURCE
    }

    /// An `unreachable` IPv6 default route, marked as ours, that makes connections fail at once.
    pub fn unreachable6() -> TableRoute {
        let mut route = TableRoute::new(Ipv6Addr::UNSPECIFIED.into(), 0);
        route.header[7] = libc::RTN_UNREACHABLE;
        // The kernel assigns such a route to the loopback interface.
        route.set_index(1);
        route
    }

    /// Makes the route expire after `seconds`. Only IPv6 routes can expire.
    #[must_use]
    pub fn expiring(mut self, seconds: u32) -> TableRoute {
        self.set(RTA_EXPIRES, Some(seconds.to_ne_bytes().to_vec()));
        self
    }

    /// The remaining lifetime, or `None` if the route never expires.
    pub fn seconds_left(&self) -> Option<u32> {
        self.number(RTA_EXPIRES)
    }

    /// Whether this is a default route in the main table.
    pub fn is_main_default(&self) -> bool {
        self.header[1] == 0 && self.header[2] == 0 && self.table() == Self::MAIN
    }

    /// Whether both routes have the same next hops.
    pub fn leads_like(&self, other: &TableRoute) -> bool {
        let same = |kind| self.get(kind) == other.get(kind);
        [RTA_OIF, RTA_GATEWAY, RTA_VIA, RTA_MULTIPATH].into_iter().all(same)
    }

    /// Whether both routes have the same next hops, source and tuning.
    pub fn is_like(&self, other: &TableRoute) -> bool {
        self.leads_like(other) && self.source() == other.source() && self.tuning() == other.tuning()
    }

    /// The address of the next hop.
    pub fn gateway(&self) -> Option<IpAddr> {
        self.ip(RTA_GATEWAY)
    }

    /// The interface index, or `None` if the route has several interfaces.
    pub fn index(&self) -> Option<u32> {
        self.number(RTA_OIF)
    }

    /// The preferred source address, used unless the sender chooses one.
    pub fn source(&self) -> Option<IpAddr> {
        self.ip(RTA_PREFSRC)
    }

    /// The MTU and similar parameters, as the kernel reports them.
    pub fn tuning(&self) -> Option<&[u8]> {
        self.get(RTA_METRICS)
    }

    /// The metric. Among routes to the same network, the lowest metric wins.
    pub fn metric(&self) -> u32 {
        let usual = if self.to().0.is_ipv4() { 0 } else { IPV6_METRIC };
        self.number(RTA_PRIORITY).unwrap_or(usual)
    }

    /// The table that contains the route.
    pub fn table(&self) -> u32 {
        self.number(RTA_TABLE).unwrap_or(u32::from(self.header[4]))
    }

    /// Sets [`gateway`](Self::gateway).
    pub fn set_gateway(&mut self, gateway: IpAddr) {
        self.header[6] = libc::RT_SCOPE_UNIVERSE;
        self.set_ip(RTA_GATEWAY, Some(gateway));
    }

    /// Sets [`index`](Self::index).
    pub fn set_index(&mut self, index: u32) {
        self.set(RTA_OIF, Some(index.to_ne_bytes().to_vec()));
    }

    /// Sets [`source`](Self::source).
    pub fn set_source(&mut self, source: Option<IpAddr>) {
        self.set_ip(RTA_PREFSRC, source);
    }

    /// Sets [`metric`](Self::metric).
    pub fn set_metric(&mut self, metric: u32) {
        self.set(RTA_PRIORITY, Some(metric.to_ne_bytes().to_vec()));
    }

    /// Sets [`table`](Self::table).
    pub fn set_table(&mut self, table: u32) {
        // Unlike the header field, the attribute can hold any table number.
        self.header[4] = libc::RT_TABLE_UNSPEC;
        self.set(RTA_TABLE, Some(table.to_ne_bytes().to_vec()));
    }

    fn get(&self, kind: u16) -> Option<&[u8]> {
        self.attributes.iter().find(|(known, _)| *known == kind).map(|(_, value)| &value[..])
    }

    fn number(&self, kind: u16) -> Option<u32> {
        u32_at(self.get(kind)?, 0)
    }

    fn ip(&self, kind: u16) -> Option<IpAddr> {
        ip(self.get(kind)?)
    }

    fn set(&mut self, kind: u16, value: Option<Vec<u8>>) {
        self.attributes.retain(|(known, _)| *known != kind);
        self.attributes.extend(value.map(|value| (kind, value)));
        // The kernel accepts any order; sorting makes equivalent routes compare equal.
        self.attributes.sort();
    }

    fn set_ip(&mut self, kind: u16, address: Option<IpAddr>) {
        let octets = address.map(|address| match address {
            IpAddr::V4(v4) => v4.octets().to_vec(),
            IpAddr::V6(v6) => v6.octets().to_vec(),
        });
        self.set(kind, octets);
    }

    fn parse(kind: u16, payload: &[u8]) -> Option<TableRoute> {
        let mut header: [u8; RTMSG] = payload.get(..RTMSG)?.try_into().ok()?;
        let flags = u32_at(&header, 8)?;
        let is_known = header[7] == libc::RTN_UNICAST
            || header[5] == RTPROT_LATIDO
            || RTPROT_KEEPALIVED.contains(&header[5]);
        if kind != RTM_NEWROUTE || !is_known || flags & RTM_F_CLONED != 0 {
            return None;
        }
        header[8..].copy_from_slice(&(flags & u32::from(RTNH_F_ONLINK)).to_ne_bytes());
        let attributes = attributes(payload.get(RTMSG..)?);
        let attributes = attributes.map(|(kind, value)| (kind, value.to_vec())).collect();
        let mut route = TableRoute { header, attributes };
        // The kernel reports the remaining lifetime in one attribute but accepts it in another.
        let left = route.get(RTA_CACHEINFO).and_then(|info| u32_at(info, CACHEINFO_EXPIRES));
        route.set(RTA_CACHEINFO, None);
        // An expired route stays listed for a while, with a negative lifetime.
        let left = left.filter(|left| *left != 0).map(|left| (left as i32 / 100).max(1) as u32);
        let left = left.filter(|left| *left < 1 << 24);
        route.set(RTA_EXPIRES, left.map(|left| left.to_ne_bytes().to_vec()));
        if let Some((_, next_hops)) =
            route.attributes.iter_mut().find(|(kind, _)| *kind == RTA_MULTIPATH)
        {
            clear_status_flags(next_hops);
        }
        Some(route)
    }

    fn request(&self, kind: u16, flags: u16) -> NetlinkRequest {
        let mut request = NetlinkRequest::new(kind, NLM_F_ACK | flags);
        request.put(&self.header);
        // A nexthop object cannot be combined with other next-hop attributes.
        let hops = [RTA_OIF, RTA_GATEWAY, RTA_VIA, RTA_MULTIPATH];
        let has_object = self.get(RTA_NH_ID).is_some();
        let given = self.attributes.iter().filter(|(kind, _)| !has_object || !hops.contains(kind));
        given.for_each(|(kind, value)| request.attribute(*kind, value));
        request
    }

    fn title(&self) -> Message {
        match self.to() {
            (_, 0) => msg!(netlink_default_route),
            (network, prefix) => msg!(netlink_route, network, prefix),
        }
    }
}

/// Clears the status flags in each `struct rtnexthop`.
fn clear_status_flags(next_hops: &mut [u8]) {
    let mut at = 0;
    while let Some(length) = u16_at(next_hops, at).map(usize::from)
        && length >= RTNEXTHOP
    {
        if let Some(flags) = next_hops.get_mut(at + 2) {
            *flags &= RTNH_F_ONLINK;
        }
        at += length.next_multiple_of(4);
    }
}

impl NetlinkSocket {
    /// All routes of one address family to other machines, in all tables.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn routes(&mut self, ipv4: bool) -> NetlinkResult<Vec<TableRoute>> {
        let mut header = [0; RTMSG];
        header[0] = if ipv4 { libc::AF_INET } else { libc::AF_INET6 } as u8;
        let routes =
            self.dump(RTM_GETROUTE, &header, || msg!(netlink_list_routes), TableRoute::parse)?;
        // A kernel without IPv6 replies with the routes of all families.
        Ok(routes.into_iter().filter(|route| route.header[0] == header[0]).collect())
    }

    /// Adds a route.
    ///
    /// # Errors
    /// Any error from the kernel: `EXIST` if a route has the same destination and metric.
    pub fn add_table_route(&mut self, route: &TableRoute) -> NetlinkResult<()> {
        let request = route.request(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_EXCL);
        self.command(request, || msg!(netlink_add_route, route = route.title()))
    }

    /// Adds an IPv4 route ahead of those with the same destination and metric. IPv6 has no such
    /// ordering, so an IPv6 route needs an unused metric.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn prepend_route(&mut self, route: &TableRoute) -> NetlinkResult<()> {
        let flags = if route.to().0.is_ipv4() { 0 } else { NLM_F_EXCL };
        let request = route.request(RTM_NEWROUTE, NLM_F_CREATE | flags);
        self.command(request, || msg!(netlink_add_route, route = route.title()))
    }

    /// Adds a route, replacing any with the same destination and metric.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn replace_route(&mut self, route: &TableRoute) -> NetlinkResult<()> {
        let request = route.request(RTM_NEWROUTE, NLM_F_CREATE | NLM_F_REPLACE);
        match self.command(request, || msg!(netlink_change_route, route = route.title())) {
            // An identical route already exists.
            Err(error) if error.errno() == Errno::EXIST => Ok(()),
            result => result,
        }
    }

    /// Removes a route. Returns false if it no longer existed.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn delete_route(&mut self, route: &TableRoute) -> NetlinkResult<bool> {
        match self.command(route.request(RTM_DELROUTE, 0), || {
            msg!(netlink_remove_route, route = route.title())
        }) {
            Ok(()) => Ok(true),
            Err(error) if matches!(error.errno(), Errno::SRCH | Errno::NODEV) => Ok(false),
            Err(error) => Err(error),
        }
    }
}
