//! The source address of outgoing connections: Heartbeat's IPsrcaddr.
//!
//! The machine's default route is never changed. A copy with another preferred source is inserted
//! just before it in the main table: only there does the kernel remove an IPv4 route with its
//! source address, even if Latido stalls or is killed.
use latido_driver::{NativeResult, NativeState};
use latido_messages::{Message, msg};
use latido_platform::netlink::{
    IfAddress, Lifetime, NetlinkResult, NetlinkSocket, Scope, TableRoute,
};
use rustix::io::Errno;
use std::net::IpAddr;

/// The metric of a second copy that serves only as a marker. While the first copy shares metric 0
/// with the original, `ip route replace default` may replace it by mistake; the marker then
/// identifies the original.
const REMINDER: u32 = u32::MAX;
/// Lifetime of an IPv6 copy, in seconds. When its address is removed, the kernel keeps the route
/// and only clears its source.
const LIFETIME: u32 = 300;
/// The copy is renewed when fewer seconds than this remain.
const RENEW: u32 = 240;

/// The copies of the machine's default routes that should exist.
enum SourcePlan {
    /// These copies should exist.
    Copies(Vec<TableRoute>),
    /// No copies for now, because a VPN or another interface has the best default route.
    Yield,
    /// No copy is possible, for this reason.
    Impossible(Message),
}

/// The default routes of the main table, in order of precedence.
struct DefaultRoutes {
    address: IpAddr,
    addresses: Vec<IfAddress>,
    machines: Vec<TableRoute>,
    copies: Vec<TableRoute>,
}

impl DefaultRoutes {
    fn read(socket: &mut NetlinkSocket, address: IpAddr) -> NetlinkResult<DefaultRoutes> {
        let mut routes = socket.routes(address.is_ipv4())?;
        routes.retain(TableRoute::is_main_default);
        let (mut copies, machines): (Vec<_>, Vec<_>) =
            routes.into_iter().partition(TableRoute::is_source_copy);
        // Ignore the copies of other groups.
        copies.retain(|copy| copy.source().is_none_or(|source| source == address));
        Ok(DefaultRoutes { address, addresses: socket.addresses()?, machines, copies })
    }

    fn place(&self) -> Option<&IfAddress> {
        self.addresses.iter().find(|place| place.address == self.address)
    }

    fn plan(&self, socket: &mut NetlinkSocket) -> NetlinkResult<SourcePlan> {
        let address = self.address;
        let family = if address.is_ipv4() { "IPv4" } else { "IPv6" };
        let no_route = SourcePlan::Impossible(msg!(source_no_route, family, address));
        let Some(best) = self.machines.first() else { return Ok(no_route) };
        let Some(link) = self.place().map(|place| socket.link_by_index(place.index)) else {
            return Ok(SourcePlan::Impossible(not_local(address, &Errno::ADDRNOTAVAIL)));
        };
        let Some(link) = link? else { return Ok(no_route) };
        let below = link.parent.filter(|_| latido_platform::virtual_mac::is_ours(&link));
        let lan = below.unwrap_or(link.index);
        if let Some(own) = self.machines.iter().find(|route| route.index() == Some(lan)) {
            // With IPv6, an equal metric is enough: the kernel has no fixed order among such
            // routes.
            let counts = own == best || address.is_ipv6() && own.metric() == best.metric();
            return Ok(if counts { self.copies_of(own) } else { SourcePlan::Yield });
        }
        let out = best.index().map(|index| socket.link_by_index(index)).transpose()?.flatten();
        if out.is_some_and(|out| out.is_vpn()) {
            return Ok(SourcePlan::Yield);
        }
        let mut own: Vec<&IfAddress> = self.addresses.iter().collect();
        own.retain(|own| {
            own.index == lan && own.is_the_machines() && own.address.is_ipv4() == address.is_ipv4()
        });
        let has_own = !own.is_empty();
        own.retain(|own| own.scope == Scope::Global);
        // Only a static network can be routed to this machine through another interface. A network
        // from DHCP or router advertisements has lost its router, and another interface's router
        // would drop its packets.
        let is_static = !own.is_empty() && own.iter().all(|own| own.lifetime == Lifetime::FOREVER);
        Ok(match () {
            () if is_static || link.no_arp => self.copies_of(best),
            () if has_own => SourcePlan::Yield,
            () => no_route,
        })
    }

    fn copies_of(&self, original: &TableRoute) -> SourcePlan {
        let copy = |metric| original.source_copy(self.address, metric);
        SourcePlan::Copies(match (original.metric(), self.address) {
            (0, _) => vec![copy(0), copy(REMINDER)],
            (1, IpAddr::V6(_)) => {
                return SourcePlan::Impossible(msg!(source_no_metric, address = self.address));
            }
            (metric, IpAddr::V4(_)) => vec![copy(metric - 1)],
            (metric, IpAddr::V6(_)) => vec![copy(metric - 1).expiring(LIFETIME)],
        })
    }

    /// Detects that `ip route replace default …` has replaced our copy instead of the original,
    /// which still exists after the new route. Returns the new route and the original.
    fn half_replaced(&self) -> Option<(&TableRoute, &TableRoute)> {
        let [reminder] = &self.copies[..] else { return None };
        let (new, rest) = self.machines.split_first()?;
        let old = rest.iter().find(|old| old.metric() == 0 && old.leads_like(reminder))?;
        (reminder.metric() == REMINDER).then_some((new, old))
    }

    /// Completes half-finished route changes. Returns whether the routes changed.
    fn repair(&self, socket: &mut NetlinkSocket) -> NetlinkResult<bool> {
        let Some((new, old)) = self.half_replaced() else { return Ok(false) };
        socket.delete_route(old)?;
        if new.leads_like(old) {
            // Add the new route again: the kernel may have deleted it instead of the old one.
            socket.replace_route(new)?;
        }
        Ok(true)
    }

    fn has(&self, wanted: &TableRoute) -> bool {
        self.copies.iter().any(|copy| is_same(copy, wanted))
    }

    /// Ensures that exactly these copies exist. Returns whether anything changed.
    fn keep(&self, socket: &mut NetlinkSocket, wanted: &[TableRoute]) -> NetlinkResult<bool> {
        let mut changed = false;
        // Delete the `REMINDER` copy first: on its own, it means that the other copy was replaced.
        for copy in self.copies.iter().rev() {
            if !wanted.iter().any(|wanted| is_same(copy, wanted)) {
                changed |= socket.delete_route(copy)?;
            }
        }
        for route in wanted {
            match self.copies.iter().find(|copy| is_same(copy, route)) {
                Some(copy) if copy.seconds_left().is_none_or(|left| left >= RENEW) => {}
                Some(_) => socket.replace_route(route)?,
                None => {
                    socket.prepend_route(route)?;
                    changed = true;
                }
            }
        }
        Ok(changed)
    }
}

fn is_same(one: &TableRoute, other: &TableRoute) -> bool {
    one.is_like(other) && one.metric() == other.metric()
}

fn not_local(address: IpAddr, error: &dyn std::fmt::Display) -> Message {
    let entry = format!("{{ address = \"{address}\" }}");
    msg!(source_not_local, address, entry, error = error.to_string())
}

fn repaired(socket: &mut NetlinkSocket, it: IpAddr) -> NetlinkResult<DefaultRoutes> {
    let defaults = DefaultRoutes::read(socket, it)?;
    if defaults.repair(socket)? { DefaultRoutes::read(socket, it) } else { Ok(defaults) }
}

/// Brings the copy in line with the machine's default route. Returns what has changed, for the log.
pub(super) fn follow(socket: &mut NetlinkSocket, it: IpAddr) -> Result<Option<String>, Message> {
    let defaults = repaired(socket, it)?;
    let plan = defaults.plan(socket)?;
    let wanted = if let SourcePlan::Copies(wanted) = &plan { &wanted[..] } else { &[] };
    let changed = defaults.keep(socket, wanted).map_err(|error| match error.errno() {
        Errno::INVAL => not_local(it, &error),
        _ => error.message(),
    })?;
    match plan {
        SourcePlan::Copies(_) => Ok(changed.then(|| format!("default route source set to {it}"))),
        SourcePlan::Yield => Ok(changed.then(|| {
            format!("a VPN or another interface has the default route: {it} is not its source")
        })),
        SourcePlan::Impossible(why) => Err(why),
    }
}

pub(super) fn start(it: IpAddr) -> NativeResult {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    follow(&mut socket, it)?.iter().for_each(|news| println!("{news}"));
    Ok(())
}

pub(super) fn stop(it: IpAddr) -> NativeResult {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let defaults = repaired(&mut socket, it)?;
    if defaults.keep(&mut socket, &[])? {
        println!("default route restored");
    }
    Ok(())
}

/// Removes a killed daemon's `source` routes, and its routes whose source address no longer exists.
/// Returns whether there were any.
pub fn remove_stale_routes() -> bool {
    let Ok(mut socket) = NetlinkSocket::open() else { return false };
    let Ok(addresses) = socket.addresses() else { return false };
    let has_gone = |source| addresses.iter().all(|own| own.address != source);
    let is_stale = |route: &&TableRoute| {
        route.is_source_copy() && route.source().is_none()
            || route.is_ours() && route.source().is_some_and(has_gone)
    };
    let routes = [true, false].map(|ipv4| socket.routes(ipv4).unwrap_or_default()).concat();
    routes.iter().filter(is_stale).filter(|route| socket.delete_route(route) == Ok(true)).count()
        > 0
}

pub(super) fn status(it: IpAddr) -> Result<NativeState, Message> {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let defaults = DefaultRoutes::read(&mut socket, it)?;
    let runs = match defaults.plan(&mut socket)? {
        SourcePlan::Copies(wanted) => {
            wanted.len() == defaults.copies.len() && wanted.iter().all(|it| defaults.has(it))
        }
        // No copy is expected, so judge by whether the floating address is here.
        SourcePlan::Yield => {
            defaults.copies.is_empty() && defaults.place().is_some_and(|it| !it.is_the_machines())
        }
        SourcePlan::Impossible(_) => false,
    };
    if runs {
        Ok(NativeState::Running)
    } else if defaults.copies.is_empty() {
        Ok(NativeState::Stopped)
    } else {
        Err(msg!(source_lost, address = it))
    }
}
