//! The network interfaces and serial ports of a machine that could carry heartbeats.
use latido_inspect::check::{LocalNetwork, serial_ports};
use latido_inspect::serial_port;
use latido_platform::netlink::{IfAddress, NetlinkSocket, Scope};
use serde::{Deserialize, Serialize};
use std::net::IpAddr;
use std::path::Path;

/// A machine's network interfaces and serial ports.
#[derive(Serialize, Deserialize)]
pub(crate) struct Survey {
    /// The network interfaces, wired ones first.
    pub(crate) interfaces: Vec<NetworkPort>,
    /// The interface by which the floating address is routed.
    pub(crate) route: Option<String>,
    /// Whether the floating address is configured here now.
    pub(crate) has_address: bool,
    /// Unused serial ports, by their most stable names.
    pub(crate) serial: Vec<String>,
    /// A message for each serial port that was skipped because it is in use.
    pub(crate) skipped: Vec<String>,
}

/// A network interface.
#[derive(Serialize, Deserialize)]
pub(crate) struct NetworkPort {
    pub(crate) name: String,
    /// The interface's own address in the same address family as the floating address.
    pub(crate) address: Option<String>,
    /// The prefix length, if the floating address is in the interface's subnet.
    pub(crate) lan_prefix: Option<u8>,
    pub(crate) up: bool,
    /// Whether the interface is wired and has no router, so that it may be one end of a crossover
    /// cable.
    pub(crate) spare: bool,
}

pub(crate) fn survey(address: &str) -> Result<Survey, String> {
    let floating: Option<IpAddr> = address.parse().ok();
    let network = LocalNetwork::read(&[]).ok_or("cannot list the network interfaces")?;
    let wireless = |name: &str| Path::new("/sys/class/net").join(name).join("phy80211").exists();
    let mut interfaces = Vec::new();
    for link in network.links.iter().filter(|link| !link.loopback && link.master.is_none()) {
        let in_subnet = |address| network.neighbour(address, Some(link.index));
        let lan = floating.and_then(in_subnet).filter(|_| link.up && link.carrier);
        let usable = |own: &&IfAddress| {
            let family = floating.is_none_or(|it| it.is_ipv4() == own.address.is_ipv4());
            let is_own =
                own.scope == Scope::Global && !latido_config::is_cable_address(own.address);
            own.index == link.index && is_own && family
        };
        let own = lan.or(network.addresses.iter().find(usable));
        let routes =
            |router: &IpAddr| in_subnet(*router).is_some_and(|it| it.scope == Scope::Global);
        let card = matches!(link.kind.as_deref(), None | Some("veth" | "dsa" | "bond"));
        interfaces.push(NetworkPort {
            name: link.name.clone(),
            address: own.map(|own| own.address.to_string()),
            lan_prefix: lan.map(|own| own.prefix),
            up: link.up,
            spare: card
                && link.mac.is_some()
                && lan.is_none()
                && (link.up || own.is_none())
                && !wireless(&link.name)
                && !network.gateways.iter().any(routes),
        });
    }
    interfaces.sort_by_key(|port| wireless(&port.name));
    let route = floating.and_then(|to| NetlinkSocket::open().ok()?.route_to(to, None).ok()?);
    let (serial, skipped) = unused_serial_ports();
    Ok(Survey {
        interfaces,
        route: route.and_then(|route| Some(network.by_index(route.index)?.name.clone())),
        has_address: network.addresses.iter().any(|own| Some(own.address) == floating),
        serial,
        skipped,
    })
}

fn unused_serial_ports() -> (Vec<String>, Vec<String>) {
    let by_id = std::fs::read_dir("/dev/serial/by-id").into_iter().flatten().flatten();
    let mut names: Vec<String> = by_id.map(|entry| entry.path().display().to_string()).collect();
    names.sort();
    names.push("/dev/serial0".to_owned());
    names.extend(serial_ports());
    let (mut seen, mut unused, mut skipped) = (Vec::new(), Vec::new(), Vec::new());
    for name in names {
        let Some(real) = std::fs::canonicalize(&name).ok().filter(|real| !seen.contains(real))
        else {
            continue;
        };
        if serial_port::is_console(&real) {
            skipped.push(format!("{name} is the kernel console (see `latido doctor`)"));
        } else if let Some(holder) = serial_port::holder(&real) {
            skipped.push(format!("{name} is in use by {}", holder.name));
        } else {
            unused.push(name);
        }
        seen.push(real);
    }
    (unused, skipped)
}
