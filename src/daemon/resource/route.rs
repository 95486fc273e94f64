//! Routes that move with their group.
use super::events::kernel_error;
use latido_config::Route;
use latido_driver::{NativeResult, NativeState};
use latido_messages::{Message, msg};
use latido_platform::netlink::{Lifetime, NetlinkSocket, TableRoute};
use rustix::io::Errno;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The metric of our default route when metric 0 must stay free for a DHCP client.
const AFTER_DHCP: u32 = 1;

pub(super) fn start(it: &Route) -> NativeResult {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let text = it.text();
    let wanted = build(&mut socket, it).map_err(|why| msg!(labelled, label = text, text = why))?;
    let routes = socket.routes(is_ipv4(it)).map_err(kernel_error)?;
    if routes.iter().any(|route| is_it(route, &wanted)) {
        println!("{text}: already exists");
        return Ok(());
    }
    let mut new = wanted.clone();
    let is_free = !routes.iter().any(|route| is_beside(route, &wanted));
    if is_free && leaves_room(&wanted) && !has_static_address(&mut socket, it) {
        new.set_metric(AFTER_DHCP);
    }
    match socket.add_table_route(&new) {
        Ok(()) => {
            println!("{text}: added");
            Ok(())
        }
        Err(error) if error.errno() == Errno::EXIST => {
            let other = routes.iter().find(|route| is_beside(route, &wanted));
            let other = other.and_then(|other| describe(&mut socket, other));
            let metric = wanted.metric();
            Err(msg!(route_exists, text, metric, other))
        }
        Err(error) => {
            Err(msg!(route_refused, text, error = error.message(), fix = fix(error.errno(), it)))
        }
    }
}

pub(super) fn stop(it: &Route) -> NativeResult {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    // The route was removed with its interface.
    let Ok(wanted) = build(&mut socket, it) else { return Ok(()) };
    let routes = socket.routes(is_ipv4(it)).map_err(kernel_error)?;
    // Keep an identical route that Latido did not add or adopt.
    let is_ours = |route: &TableRoute| route.is_ours() || route.is_from_keepalived();
    for route in routes.iter().filter(|route| is_it(route, &wanted) && is_ours(route)) {
        if socket.delete_route(route).map_err(kernel_error)? {
            println!("{}: removed", it.text());
        }
    }
    // The kernel may have merged our IPv6 route with others; this removes only our next hop.
    if !is_ipv4(it) && it.via.is_some() && socket.delete_route(&wanted).map_err(kernel_error)? {
        println!("{}: removed", it.text());
    }
    Ok(())
}

/// Removes a killed daemon's `source` routes, and its routes whose source address no longer exists.
/// Returns whether there were any.
pub fn remove_stale() -> bool {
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

pub(super) fn status(it: &Route) -> Result<NativeState, Message> {
    let mut socket = NetlinkSocket::open().map_err(|error| Message::from(&error))?;
    let Ok(wanted) = build(&mut socket, it) else { return Ok(NativeState::Stopped) };
    let routes = socket.routes(is_ipv4(it)).map_err(kernel_error)?;
    let found = routes.iter().any(|route| is_it(route, &wanted));
    Ok(if found { NativeState::Running } else { NativeState::Stopped })
}

fn is_ipv4(it: &Route) -> bool {
    it.to.map(|(network, _)| network).or(it.via).or(it.src).is_none_or(|address| address.is_ipv4())
}

/// Builds the kernel route. Fails if its interface does not exist.
fn build(socket: &mut NetlinkSocket, it: &Route) -> Result<TableRoute, Message> {
    let any: IpAddr = match is_ipv4(it) {
        true => Ipv4Addr::UNSPECIFIED.into(),
        false => Ipv6Addr::UNSPECIFIED.into(),
    };
    let (network, prefix) = it.to.unwrap_or((any, 0));
    if [it.via, it.src].iter().flatten().any(|address| address.is_ipv4() != network.is_ipv4()) {
        return Err(msg!(route_mixed));
    }
    let mut route = TableRoute::new(network, prefix);
    if let Some(name) = &it.dev {
        let link = socket.link(name).map_err(kernel_error)?;
        let link = link.ok_or_else(|| msg!(address_no_interface, name))?;
        route.set_index(link.index);
    }
    it.via.into_iter().for_each(|via| route.set_gateway(via));
    it.drops.into_iter().for_each(|drops| route.set_drops(drops));
    route.set_source(it.src);
    it.metric.into_iter().for_each(|metric| route.set_metric(metric));
    it.table.into_iter().for_each(|table| route.set_table(table));
    Ok(route)
}

/// Whether two routes conflict.
fn is_beside(route: &TableRoute, wanted: &TableRoute) -> bool {
    route.to() == wanted.to()
        && route.table() == wanted.table()
        && route.metric() == wanted.metric()
}

/// Whether the route would conflict with a DHCP client's. dhclient could not add its own then, and
/// the machine would have no default route after our stop.
fn leaves_room(wanted: &TableRoute) -> bool {
    wanted.is_main_default() && wanted.metric() == 0
}

/// Whether the machine has a static address in the subnet of the route's gateway.
fn has_static_address(socket: &mut NetlinkSocket, it: &Route) -> bool {
    let Some(via) = it.via else { return true };
    let network = |address, bits| TableRoute::new(address, bits).to();
    socket.addresses().unwrap_or_default().iter().any(|own| {
        let is_near =
            own.address.is_ipv4() && network(own.address, own.prefix) == network(via, own.prefix);
        is_near && own.lifetime == Lifetime::FOREVER
    })
}

/// Whether `route` matches `wanted`, allowing for unspecified fields that the kernel fills in.
fn is_it(route: &TableRoute, wanted: &TableRoute) -> bool {
    let has_left_room = leaves_room(wanted)
        && route.is_ours()
        && route.is_main_default()
        && route.metric() == AFTER_DHCP;
    (is_beside(route, wanted) || has_left_room)
        && !route.is_source_copy()
        && route.has_type_of(wanted)
        && route.gateway() == wanted.gateway()
        && (wanted.index().is_none() || route.index() == wanted.index())
        && (wanted.source().is_none() || route.source() == wanted.source())
}

/// Formats a route's next hop as `via GATEWAY dev INTERFACE`.
fn describe(socket: &mut NetlinkSocket, route: &TableRoute) -> Option<String> {
    let link = route.index().and_then(|index| socket.link_by_index(index).ok().flatten());
    let via = route.gateway().map(|via| format!(" via {via}")).unwrap_or_default();
    let dev = link.map(|link| format!(" dev {}", link.name)).unwrap_or_default();
    (via + &dev).strip_prefix(' ').map(str::to_owned)
}

/// The fix for an error from the kernel.
fn fix(errno: Errno, it: &Route) -> Option<Message> {
    match errno {
        Errno::NETUNREACH | Errno::HOSTUNREACH => Some(msg!(route_fix_via)),
        Errno::NETDOWN => Some(msg!(route_fix_interface)),
        Errno::INVAL if it.src.is_some() => Some(msg!(route_fix_source)),
        _ => None,
    }
}
