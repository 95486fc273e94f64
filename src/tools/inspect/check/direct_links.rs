//! Checks of direct links (a cable from machine to machine) against this machine's network.
use super::interfaces::LocalNetwork;
use crate::Finding;
use latido_config::NodeConfig;
use latido_platform::netlink::Interface;
use std::net::IpAddr;

/// Interface kinds that inherit the carrier of their parent.
const ON_ANOTHER: [&str; 5] = ["vlan", "macvlan", "macvtap", "ipvlan", "macsec"];
/// Interface kinds that lose their carrier when their last port does.
const SEVERAL_CABLES: [&str; 2] = ["bond", "team"];

/// Warns about interfaces whose carrier does not show whether the peer is up.
pub(super) fn check(config: &NodeConfig, here: &LocalNetwork) -> Vec<Finding> {
    let direct = config.links.iter().filter(|link| link.direct);
    direct.filter_map(|link| doubt(link.medium.interface()?, here)).collect()
}

fn doubt(name: &str, here: &LocalNetwork) -> Option<Finding> {
    let link = here.find(name)?;
    let card = below(link, here);
    match card.kind.as_deref() {
        // A router board's switch (`dsa`) reports the carrier of each port separately.
        None | Some("veth" | "dsa") => {}
        Some(kind) if SEVERAL_CABLES.contains(&kind) => {
            if !watches_cables(&card.name) {
                let message = format!(
                    "{} has no link monitoring, so it never loses its carrier: `direct = true` \
                     has no effect",
                    card.name
                );
                let fix = format!("`ip link set {} type bond miimon 100`", card.name);
                return Some(Finding::warning(name, message, fix));
            }
        }
        Some(kind) => {
            let message = format!(
                "{} is a {kind}: it may keep its carrier while the peer is down, and then \
                 `direct = true` has no effect",
                card.name
            );
            let fix = "use the network card itself for this link, or remove `direct = true`";
            return Some(Finding::warning(name, message, fix));
        }
    }
    // Skip IPv6 link-local routers: that network exists on every interface.
    let leads = |router: &&IpAddr| {
        let local = matches!(router, IpAddr::V6(v6) if v6.is_unicast_link_local());
        !local && here.neighbour(**router, Some(link.index)).is_some()
    };
    let router = here.gateways.iter().find(leads)?;
    let message =
        format!("the router {router} is on {name}, so this is probably not a direct cable");
    Some(Finding::warning(name, message, "remove `direct = true`, unless that is the other node"))
}

/// The underlying interface that provides the carrier.
fn below<'a>(link: &'a Interface, here: &'a LocalNetwork) -> &'a Interface {
    let stands =
        |link: &Interface| link.kind.as_deref().is_some_and(|kind| ON_ANOTHER.contains(&kind));
    let mut card = link;
    // Bounded, because a list that changed while it was read could contain a cycle.
    for _ in 0..here.links.len() {
        let parent = card.parent.filter(|_| stands(card)).and_then(|index| here.by_index(index));
        let Some(parent) = parent else { break };
        card = parent;
    }
    card
}

/// Whether a bond monitors its ports, by carrier or ARP. Assumed true if the settings are
/// unreadable.
fn watches_cables(bond: &str) -> bool {
    let watches = |how: &str| {
        let interval = std::fs::read_to_string(format!("/sys/class/net/{bond}/bonding/{how}"));
        interval.map_or(true, |interval| interval.trim() != "0")
    };
    watches("miimon") || watches("arp_interval")
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::netlink::OperState;

    fn link(index: u32, name: &str, kind: Option<&str>, parent: Option<u32>) -> Interface {
        Interface {
            index,
            name: name.into(),
            mac: None,
            up: true,
            carrier: true,
            oper_state: OperState::Up,
            loopback: false,
            no_arp: false,
            mtu: 1500,
            master: None,
            kind: kind.map(str::to_owned),
            parent,
            alias: None,
        }
    }

    #[test]
    fn a_carrier_that_is_not_the_cables_is_named() {
        let links = vec![
            link(2, "eth1", None, None),
            link(3, "eth1.42", Some("vlan"), Some(2)),
            link(4, "br0", Some("bridge"), None),
            link(5, "br0.7", Some("vlan"), Some(4)),
            link(6, "bond0", Some("bond"), None),
            link(7, "wg0", Some("wireguard"), None),
            link(9, "lan1", Some("dsa"), None),
            link(10, "macsec0", Some("macsec"), Some(2)),
            // A cycle, which no real kernel reports.
            link(8, "loop", Some("vlan"), Some(8)),
        ];
        let here = LocalNetwork { links, ..LocalNetwork::default() };
        let said = |name: &str| doubt(name, &here).map(|found| found.what.to_string());
        for good in ["eth1", "eth1.42", "bond0", "lan1", "macsec0", "missing"] {
            assert_eq!(said(good), None, "{good}");
        }
        for (name, words) in
            [("br0", "br0 is a bridge"), ("br0.7", "br0 is a bridge"), ("wg0", "is a wireguard")]
        {
            assert!(said(name).expect(name).contains(words), "{name}");
        }
        assert!(said("loop").is_some());
    }
}
