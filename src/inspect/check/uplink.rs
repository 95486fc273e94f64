//! The uplink section of `latido check`.
use super::interfaces::LocalNetwork;
use super::local_machine::HostFinding;
use latido_config::{NodeConfig, Uplink};
use latido_platform::netlink::{NetlinkSocket, TableRoute};
use std::net::IpAddr;

/// Warns about uplinks that do not match this machine's network. `node` is this machine's index.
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

/// Warns if the default route uses an interface that is neither an uplink nor a VPN.
fn overridden(ways: &[&Uplink], routes: &[TableRoute]) -> Option<HostFinding> {
    let word = format!("\"{}\"", ways.first()?.interface);
    let best = routes.iter().find(|route| route.is_main_default())?;
    let link = NetlinkSocket::open().ok()?.link_by_index(best.index()?).ok()??;
    if link.may_be_vpn() || ways.iter().any(|way| way.interface == link.name) {
        return None;
    }
    let name = link.name;
    let message = format!(
        "this machine's default route is via {name}, which is not an [[uplink]]: it is used only \
         while no uplink works"
    );
    let cure = format!("to use it, add an [[uplink]] with `interface = \"{name}\"`");
    Some(HostFinding::warning(&word, message, cure))
}

fn missing(way: &Uplink, here: &LocalNetwork, routes: &[TableRoute]) -> Option<HostFinding> {
    let interface = &way.interface;
    let word = format!("\"{interface}\"");
    let Some(link) = here.find(interface) else {
        let message = format!("uplink {}: interface {interface} does not exist here", way.name);
        let cure = "correct the name, or list the nodes with this uplink in `nodes`";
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
        let message = format!(
            "uplink {}: gateway unknown, because {interface} has no default route",
            way.name
        );
        return Some(HostFinding::warning(
            &word,
            message,
            "add `gateway = \"…\"` with the router's address",
        ));
    };
    let message = format!(
        "uplink {}: {interface} has no address in the network of the router {router}",
        way.name
    );
    let cure = "correct `gateway` or `interface`, or give the interface such an address";
    let near = here.neighbour(router, Some(link.index)).is_some();
    (!near).then(|| HostFinding::warning(&format!("\"{router}\""), message, cure))
}

/// One line that lists the uplinks, best first; empty if there are none.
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
        false => format!("internet  via the best working uplink: {}\n", ways.join(", ")),
    }
}
