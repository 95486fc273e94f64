//! The uplink section of `latido check`.
use super::interfaces::LocalNetwork;
use super::local_machine::HostFinding;
use latido_config::{NodeConfig, Uplink};
use latido_platform::netlink::{NetlinkSocket, TableRoute};
use std::net::IpAddr;

/// Where the ways of this node do not begin on this machine as it is now. `node`: its index.
pub(super) fn look(config: &NodeConfig, node: usize, here: &LocalNetwork) -> Vec<HostFinding> {
    let routes = NetlinkSocket::open().ok().and_then(|mut socket| socket.routes(true).ok());
    let routes = routes.unwrap_or_default();
    let name = config.nodes.get(node);
    let has =
        |way: &&Uplink| way.nodes.is_empty() || way.nodes.iter().any(|node| Some(node) == name);
    let ways: Vec<&Uplink> = config.uplinks.iter().filter(has).collect();
    let missing = ways.iter().filter_map(|way| missing(way, here, &routes));
    missing.chain(overridden(&ways, &routes)).collect()
}

/// The machine's own default route leads by an interface that is neither an uplink nor a VPN's.
fn overridden(ways: &[&Uplink], routes: &[TableRoute]) -> Option<HostFinding> {
    let word = format!("\"{}\"", ways.first()?.interface);
    let best = routes.iter().find(|route| route.is_main_default())?;
    let link = NetlinkSocket::open().ok()?.link_by_index(best.index()?).ok()??;
    if link.may_be_vpn() || ways.iter().any(|way| way.interface == link.name) {
        return None;
    }
    let name = link.name;
    let message = format!(
        "this machine's default route leads by {name}, which no [[uplink]] names: it is used only \
         while no uplink works"
    );
    let cure = format!("to use it, add an [[uplink]] with `interface = \"{name}\"`");
    Some(HostFinding::warning(&word, message, cure))
}

fn missing(way: &Uplink, here: &LocalNetwork, routes: &[TableRoute]) -> Option<HostFinding> {
    let interface = &way.interface;
    let word = format!("\"{interface}\"");
    let Some(link) = here.find(interface) else {
        let message = format!("way out {}: there is no interface {interface} here", way.name);
        let cure = "correct its name, or say `nodes`: the nodes that have this way";
        return Some(HostFinding::warning(&word, message, cure));
    };
    let leads = |route: &TableRoute, by: Option<IpAddr>| {
        let is_default = !route.is_ours() && route.to().1 == 0 && route.index() == Some(link.index);
        is_default && (by.is_none() || route.gateway() == by)
    };
    let router = way.gateway.map(IpAddr::V4);
    // A point-to-point line has no router.
    let is_line = link.no_arp && (router.is_none() || link.mac.is_none());
    if is_line || routes.iter().any(|route| leads(route, router)) {
        return None;
    }
    let Some(router) = router else {
        let message =
            format!("way out {}: {interface} has no default route that tells its router", way.name);
        return Some(HostFinding::warning(
            &word,
            message,
            "add `gateway = \"…\"`: the router's address",
        ));
    };
    let message = format!(
        "way out {}: {interface} has no address in the network of the router {router}",
        way.name
    );
    let cure = "correct `gateway` or `interface`, or give the interface such an address";
    let near = here.neighbour(router, Some(link.index)).is_some();
    (!near).then(|| HostFinding::warning(&format!("\"{router}\""), message, cure))
}

/// A line for all of them, best first; nothing without any.
pub(super) fn summary(config: &NodeConfig) -> String {
    let way = |way: &latido_config::Uplink| {
        let on = match way.nodes.is_empty() {
            true => String::new(),
            false => format!(" on {}", way.nodes.join(" and ")),
        };
        format!("{} ({}{on})", way.name, way.interface)
    };
    let ways: Vec<String> = config.uplinks.iter().map(way).collect();
    match ways.is_empty() {
        true => String::new(),
        false => format!("internet  by the best way that works: {}\n", ways.join(", ")),
    }
}
