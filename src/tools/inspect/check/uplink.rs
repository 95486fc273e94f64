//! The uplink section of `latido check`.
use super::interfaces::LocalNetwork;
use crate::Finding;
use latido_config::{NodeConfig, Uplink};
use latido_platform::netlink::{NetlinkSocket, TableRoute};
use std::net::IpAddr;

/// Warns about uplinks that do not match this machine's network. `node` is this machine's index.
pub(super) fn check(config: &NodeConfig, node: usize, here: &LocalNetwork) -> Vec<Finding> {
    let routes = NetlinkSocket::open().ok().and_then(|mut socket| socket.routes(true).ok());
    let routes = routes.unwrap_or_default();
    let name = config.nodes.get(node);
    let has = |uplink: &&Uplink| {
        uplink.nodes.is_empty() || uplink.nodes.iter().any(|node| Some(node) == name)
    };
    let uplinks: Vec<&Uplink> = config.uplinks.iter().filter(has).collect();
    let missing = uplinks.iter().filter_map(|uplink| missing(uplink, here, &routes));
    missing.chain(overridden(&uplinks, &routes)).collect()
}

/// Warns if the default route uses an interface that is neither an uplink nor a VPN.
fn overridden(uplinks: &[&Uplink], routes: &[TableRoute]) -> Option<Finding> {
    let word = format!("\"{}\"", uplinks.first()?.interface);
    let best = routes.iter().find(|route| route.is_main_default())?;
    let link = NetlinkSocket::open().ok()?.link_by_index(best.index()?).ok()??;
    if link.may_be_vpn() || uplinks.iter().any(|uplink| uplink.interface == link.name) {
        return None;
    }
    let name = link.name;
    let message = format!(
        "this machine's default route is via {name}, which is not an [[uplink]]: it is used only \
         while no uplink works"
    );
    let fix = format!("to use it, add an [[uplink]] with `interface = \"{name}\"`");
    Some(Finding::warning(&word, message, fix))
}

fn missing(uplink: &Uplink, here: &LocalNetwork, routes: &[TableRoute]) -> Option<Finding> {
    let interface = &uplink.interface;
    let word = format!("\"{interface}\"");
    let Some(link) = here.find(interface) else {
        let message = format!("uplink {}: interface {interface} does not exist here", uplink.name);
        let fix = "correct the name, or list the nodes with this uplink in `nodes`";
        return Some(Finding::warning(&word, message, fix));
    };
    let leads = |route: &TableRoute, by: Option<IpAddr>| {
        let is_default = !route.is_ours() && route.to().1 == 0 && route.index() == Some(link.index);
        is_default && (by.is_none() || route.gateway() == by)
    };
    let router = uplink.gateway.map(IpAddr::V4);
    // A point-to-point line has no router.
    let is_line = link.no_arp && (router.is_none() || link.mac.is_none());
    if is_line || routes.iter().any(|route| leads(route, router)) {
        return None;
    }
    let Some(router) = router else {
        let message = format!(
            "uplink {}: gateway unknown, because {interface} has no default route",
            uplink.name
        );
        return Some(Finding::warning(
            &word,
            message,
            "add `gateway = \"…\"` with the router's address",
        ));
    };
    let message = format!(
        "uplink {}: {interface} has no address in the network of the router {router}",
        uplink.name
    );
    let fix = "correct `gateway` or `interface`, or give the interface such an address";
    let near = here.neighbour(router, Some(link.index)).is_some();
    (!near).then(|| Finding::warning(&format!("\"{router}\""), message, fix))
}
