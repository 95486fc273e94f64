//! Checks of a configuration against this machine's network: missing interfaces, mismatched
//! netmasks and addresses.
use crate::Finding;
use latido_config::{AddressConfig, Medium, NodeConfig, ResourceSpec, suggest};
use latido_platform::netlink::{self, Interface, Ipv4Setting, NetlinkSocket};
use latido_platform::subnet::subnet;
use std::net::IpAddr;

/// The interface index of `lo`.
const LOOPBACK: u32 = 1;

/// This machine's network configuration.
#[derive(Debug, Default)]
pub struct LocalNetwork {
    /// The interfaces.
    pub links: Vec<Interface>,
    /// The addresses of all interfaces.
    pub addresses: Vec<netlink::IfAddress>,
    /// The default gateways.
    pub gateways: Vec<IpAddr>,
    /// Alternative interface names, with the interface index.
    pub(super) also: Vec<(String, u32)>,
    /// Whether every interface answers ARP for all local addresses (`arp_ignore` is 0).
    pub(super) answers_for_all: bool,
}

impl LocalNetwork {
    /// Reads the current state; `None` if the netlink query fails.
    pub(super) fn current(config: &NodeConfig) -> Option<LocalNetwork> {
        LocalNetwork::read(&named(config))
    }

    /// Reads the current state, and resolves any alternative interface names among `names`.
    pub fn read(names: &[&str]) -> Option<LocalNetwork> {
        let mut socket = NetlinkSocket::open().ok()?;
        let mut here = LocalNetwork {
            links: socket.links().ok()?,
            addresses: socket.addresses().ok()?,
            ..LocalNetwork::default()
        };
        for &name in names {
            if here.find(name).is_none()
                && let Ok(Some(link)) = socket.link(name)
            {
                here.also.push((name.to_owned(), link.index));
            }
        }
        let setting = std::fs::read_to_string("/proc/sys/net/ipv4/conf/all/arp_ignore");
        let on = here.links.iter().filter(|link| !link.loopback).all(|link| {
            let own = socket.ipv4_setting(link.index, Ipv4Setting::ArpIgnore);
            own.is_ok_and(|own| own.is_some_and(|value| value > 0))
        });
        here.answers_for_all = !on && setting.is_ok_and(|value| value.trim() == "0");
        here.gateways = socket.gateways();
        Some(here)
    }

    pub(super) fn find(&self, name: &str) -> Option<&Interface> {
        let also = self.also.iter().find(|(other, _)| other == name).map(|(_, index)| *index);
        self.links.iter().find(|link| link.name == name || also == Some(link.index))
    }

    /// The interface with this index.
    pub fn by_index(&self, index: u32) -> Option<&Interface> {
        self.links.iter().find(|link| link.index == index)
    }

    /// Whether a MAC address belongs to this machine.
    pub(super) fn has(&self, mac: [u8; 6]) -> bool {
        self.links.iter().any(|link| link.mac == Some(mac))
    }

    /// The interface for a floating address: the configured one, otherwise the one in its subnet.
    pub(crate) fn home(&self, wanted: &AddressConfig) -> Option<&Interface> {
        match &wanted.interface {
            Some(name) => self.find(name),
            None => self.by_index(self.neighbour(wanted.address, None)?.index),
        }
    }

    /// The bridge or bond that receives this interface's traffic.
    fn above(&self, link: &Interface) -> Option<&Interface> {
        self.by_index(link.master?).filter(|master| master.takes_all())
    }

    /// The names of the interfaces that a configuration can use.
    fn usable(&self) -> Vec<&str> {
        let usable = self.links.iter().filter(|link| !link.loopback && self.above(link).is_none());
        usable.map(|link| link.name.as_str()).collect()
    }

    /// The local address with the longest prefix that contains `address`, on the given interface or
    /// any.
    pub fn neighbour(&self, address: IpAddr, on: Option<u32>) -> Option<&netlink::IfAddress> {
        self.addresses
            .iter()
            .filter(|own| on.is_none_or(|index| own.index == index))
            .filter(|own| own.address != address && own.is_the_machines())
            .filter(|own| !own.address.is_loopback() && own.prefix < bits(own.address))
            .filter(|own| subnet(own.address, own.prefix).contains(&address))
            .max_by_key(|own| own.prefix)
    }
}

fn bits(address: IpAddr) -> u8 {
    if address.is_ipv4() { 32 } else { 128 }
}

fn addresses(config: &NodeConfig) -> impl Iterator<Item = &AddressConfig> {
    config.groups.iter().flat_map(|group| &group.resources).filter_map(|resource| {
        match &resource.kind {
            ResourceSpec::Address(address) => Some(address),
            _ => None,
        }
    })
}

/// The configured interfaces, without duplicates.
fn named(config: &NodeConfig) -> Vec<&str> {
    let links = config.links.iter().filter_map(|link| link.medium.interface());
    let mut names: Vec<&str> = Vec::new();
    for name in links.chain(addresses(config).filter_map(|one| one.interface.as_deref())) {
        if !names.contains(&name) {
            names.push(name);
        }
    }
    names
}

/// Returns all mismatches between the configuration and this machine's network.
pub(super) fn check(config: &NodeConfig, here: &LocalNetwork) -> Vec<Finding> {
    let mut found: Vec<Finding> =
        named(config).into_iter().filter_map(|name| interface(name, config, here)).collect();
    found.extend(config.links.iter().filter_map(|link| own_peers(link, here)));
    found.extend(own_references(config, here));
    for address in addresses(config) {
        found.extend(gateway(address, here));
        let misplaced = || elsewhere(address, here).filter(|_| !has_gateway(address, config));
        found.extend(mask(address, here).or_else(misplaced));
    }
    found
}

/// Warns about an interface that is missing, down, or a port of a bridge or bond.
fn interface(name: &str, config: &NodeConfig, here: &LocalNetwork) -> Option<Finding> {
    let Some(link) = here.find(name) else {
        let message = format!("interface {name} does not exist on this machine");
        return Some(Finding::warning(name, message, meant(name, config, here)));
    };
    if let Some(master) = here.above(link) {
        let (kind, master) = (master.kind.as_deref().unwrap_or("bridge"), &master.name);
        let message = format!(
            "{name} is a port of the {kind} {master}, which receives its traffic: links and \
             addresses do not work on it"
        );
        return Some(Finding::warning(name, message, format!("write {master} instead of {name}")));
    }
    (!link.up).then(|| {
        let fix = format!("run `ip link set {name} up`, and make sure it comes up at boot");
        Finding::warning(name, format!("interface {name} is down"), fix)
    })
}

/// Suggests an interface: the one in the configured address's network, one with a similar name, or
/// the only unused one.
fn meant(name: &str, config: &NodeConfig, here: &LocalNetwork) -> String {
    let usable = here.usable();
    if usable.is_empty() {
        return "this machine has no network interface but lo: see `ip link`".to_owned();
    }
    let there = usable.join(", ");
    let on_it = addresses(config).filter(|one| one.interface.as_deref() == Some(name));
    let network = on_it
        .filter_map(|one| here.neighbour(one.address, None))
        .find_map(|own| Some((own, &here.by_index(own.index)?.name)));
    if let Some((own, found)) = network {
        return format!(
            "did you mean {found}, which has {}/{}? Available: {there}",
            own.address, own.prefix
        );
    }
    let names = named(config);
    let free: Vec<&str> = usable.iter().copied().filter(|one| !names.contains(one)).collect();
    let only = if let [only] = free[..] { Some(only) } else { None };
    match suggest(name, usable.iter().copied()).or(only) {
        Some(found) => format!("did you mean {found}? Available: {there}"),
        None => format!("available: {there}"),
    }
}

/// Detects a link whose only peer is this machine, as when a `ucast` line is copied unchanged from
/// the other node.
fn own_peers(link: &latido_config::Link, here: &LocalNetwork) -> Option<Finding> {
    let Medium::Unicast { peers, interface, .. } = &link.medium else { return None };
    let own = |peer: &String| {
        let peer: IpAddr = peer.parse().ok()?;
        here.addresses.iter().any(|own| own.address == peer).then_some(())
    };
    let first = peers.first()?;
    peers.iter().all(|peer| own(peer).is_some()).then(|| {
        let message = format!(
            "{first} is this machine's own address: no heartbeats go to a peer over {interface}"
        );
        let fix = "add the other node's address; the same file then works on both nodes";
        Finding::warning(first, message, fix)
    })
}

/// Reports reference hosts that refer to this machine and are therefore always reachable.
fn own_references(config: &NodeConfig, here: &LocalNetwork) -> Vec<Finding> {
    // Addresses listed in a link are already reported, whichever node they belong to.
    let named = |host: &String| {
        config.links.iter().any(|link| match &link.medium {
            Medium::Unicast { peers, .. } => peers.contains(host),
            _ => false,
        })
    };
    let own = |host: &&String| {
        let address: Option<IpAddr> = host.parse().ok();
        here.addresses.iter().any(|own| Some(own.address) == address) && !named(host)
    };
    let hosts = config.references.hosts.iter().flatten().filter(own);
    let warning = |host: &String| {
        let message = format!(
            "reference host {host} is this machine's own address: it replies even with the cable \
             unplugged"
        );
        let fix = "use a router or switch on the client network that both nodes should reach";
        Finding::warning(host, message, fix)
    };
    hosts.map(warning).collect()
}

fn gateway(wanted: &AddressConfig, here: &LocalNetwork) -> Option<Finding> {
    let address = wanted.address;
    here.gateways.contains(&address).then(|| {
        let message =
            format!("{address} is this machine's default gateway: the router already uses it");
        let fix = "choose an unused address, or correct the gateway if this cluster is the router";
        Finding::warning(&address.to_string(), message, fix)
    })
}

/// Notes on addresses that are left on `lo` for a load balancer (LVS direct routing).
pub(super) fn on_loopback(config: &NodeConfig, here: &LocalNetwork) -> Vec<String> {
    let there = |one: &&AddressConfig| {
        one.interface.as_deref() != Some("lo")
            && here.addresses.iter().any(|own| own.address == one.address && own.index == LOOPBACK)
    };
    let warning = |one: &AddressConfig| {
        let exposed = if here.answers_for_all && one.address.is_ipv4() {
            "; but this machine may answer ARP for it: sysctl net.ipv4.conf.all.arp_ignore=1 and \
             arp_announce=2"
        } else {
            ""
        };
        format!(
            "{} is also on lo, as for a load balancer (LVS direct routing): it is left \
             there{exposed}",
            one.address
        )
    };
    addresses(config).filter(there).map(warning).collect()
}

/// Warns if the prefix length differs from the interface's. A shorter prefix makes remote hosts
/// look local; a longer one excludes local hosts.
fn mask(wanted: &AddressConfig, here: &LocalNetwork) -> Option<Finding> {
    let (address, prefix) = (wanted.address, wanted.prefix?);
    // A host prefix (/32 or /128) is intentional.
    if prefix == bits(address) {
        return None;
    }
    let on = match &wanted.interface {
        Some(name) => Some(here.find(name)?.index),
        None => None,
    };
    let own = here.neighbour(address, on)?;
    let fits = |other: &netlink::IfAddress| {
        on.is_none_or(|index| other.index == index)
            && other.prefix == prefix
            && other.address != address
            && subnet(address, prefix).contains(&other.address)
    };
    if own.prefix == prefix || here.addresses.iter().any(fits) {
        return None;
    }
    let name = here.by_index(own.index).map_or("the interface", |link| &link.name);
    let message = format!(
        "{address}/{prefix} does not match {name}, which has {}/{}: its owner may not reach all \
         clients",
        own.address, own.prefix
    );
    Some(Finding::warning(&address.to_string(), message, format!("write {address}/{}", own.prefix)))
}

/// Whether a route's gateway is in the address's subnet, as on a router with one public address.
fn has_gateway(wanted: &AddressConfig, config: &NodeConfig) -> bool {
    config.groups.iter().flat_map(|group| &group.resources).any(|resource| {
        let ResourceSpec::Route(route) = &resource.kind else { return false };
        route
            .via
            .zip(wanted.prefix)
            .is_some_and(|(via, bits)| subnet(via, bits).contains(&wanted.address))
    })
}

/// Warns about an address whose subnet is not on its configured interface.
fn elsewhere(wanted: &AddressConfig, here: &LocalNetwork) -> Option<Finding> {
    let address = wanted.address;
    let Some(name) = &wanted.interface else { return nowhere(address, here) };
    let link = here.find(name).filter(|link| !link.loopback)?;
    if here.neighbour(address, Some(link.index)).is_some() {
        return None;
    }
    let Some(own) = here.neighbour(address, None) else { return outside(wanted, link, here) };
    let other = &here.by_index(own.index).filter(|other| here.above(other).is_none())?.name;
    let message = format!(
        "{address} is configured on {name}, but its network is on {other}, which has {}/{}",
        own.address, own.prefix
    );
    Some(Finding::warning(&address.to_string(), message, format!("did you mean {other}?")))
}

/// Reports an address that is outside all local networks, on an interface that has other addresses.
fn outside(wanted: &AddressConfig, link: &Interface, here: &LocalNetwork) -> Option<Finding> {
    let address = wanted.address;
    let lasts = |own: &&netlink::IfAddress| {
        let link_local = matches!(own.address, IpAddr::V6(v6) if v6.is_unicast_link_local());
        let is_own = own.is_the_machines() && !latido_config::is_cable_address(own.address);
        is_own && own.address != address && !link_local
    };
    let mut own = here.addresses.iter().filter(lasts).filter(|own| own.index == link.index);
    let own = own.find(|own| own.address.is_ipv4() == address.is_ipv4())?;
    // A host prefix is intentional: the address is routed here.
    if wanted.prefix == Some(bits(address)) {
        return None;
    }
    let message = format!(
        "{address} is outside the network of {}, which has {}/{}: clients cannot reach it",
        link.name, own.address, own.prefix
    );
    let fix =
        format!("correct the address; if it is routed here, write {address}/{}", bits(address));
    Some(Finding::warning(&address.to_string(), message, fix))
}

/// Reports an address that is outside all local networks and has no interface configured.
fn nowhere(address: IpAddr, here: &LocalNetwork) -> Option<Finding> {
    let known = here.addresses.iter().any(|own| own.address == address)
        || here.neighbour(address, None).is_some();
    (!known).then(|| {
        let message =
            format!("no interface of this machine has an address in the network of {address}");
        let fix = format!(
            "correct the address, or set its interface; available: {}",
            here.usable().join(", ")
        );
        Finding::warning(&address.to_string(), message, fix)
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::netlink::{Flags, Lifetime, OperState, Scope};
    use latido_testing::TempDir;

    /// A machine with 10.0.0.1/24 on `eth0`.
    fn here() -> LocalNetwork {
        let link = Interface {
            index: 2,
            name: "eth0".into(),
            mac: Some([2, 0, 0, 0, 0, 1]),
            up: true,
            carrier: true,
            oper_state: OperState::Up,
            loopback: false,
            no_arp: false,
            mtu: 1500,
            master: None,
            kind: None,
            parent: None,
            alias: None,
        };
        let address = netlink::IfAddress {
            index: 2,
            address: IpAddr::from([10, 0, 0, 1]),
            prefix: 24,
            broadcast: None,
            label: None,
            scope: Scope::Global,
            flags: Flags::PERMANENT,
            lifetime: Lifetime::FOREVER,
        };
        LocalNetwork { links: vec![link], addresses: vec![address], ..LocalNetwork::default() }
    }

    /// The warnings for a configuration with this address and reference host.
    fn warnings_for(address: &str, reference: &str) -> Vec<String> {
        let text = format!(
            "[cluster]\nname = \"test\"\nnodes = [\"alfa\", \"beta\"]\n\n\
             [quorum]\nrule = \"assume-dead\"\n\n[keys]\nauthenticated = false\n\n\
             [references]\nhosts = [\"{reference}\"]\n\n\
             [[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n\n[[group]]\nname = \"web\"\n\
             resources = [{{ address = \"{address}\", interface = \"eth0\" }}]\n"
        );
        let temp = TempDir::new();
        let file = temp.path("latido.toml");
        std::fs::write(&file, text).expect("written");
        let loaded = latido_import::load(&latido_config::ConfigSource::Latido(file.clone()));
        let config = loaded.config.unwrap_or_else(|| panic!("{:?}", loaded.diagnostics));
        let found = check(&config, &here()).into_iter();
        found.map(|one| format!("{}; {}", one.what, one.fix)).collect()
    }

    #[test]
    fn an_address_in_a_network_that_the_interface_does_not_have() {
        assert_eq!(warnings_for("10.0.0.20/24", "10.0.0.254"), [""; 0]);
        let found = warnings_for("10.9.0.20/24", "10.0.0.254");
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].contains("outside the network of eth0, which has 10.0.0.1/24"));
        assert!(found[0].ends_with("if it is routed here, write 10.9.0.20/32"), "{found:?}");
        assert_eq!(
            warnings_for("10.9.0.20/32", "10.0.0.254"),
            [""; 0],
            "a host prefix is intentional"
        );
    }

    #[test]
    fn a_reference_that_is_this_machine() {
        let found = warnings_for("10.0.0.20/24", "10.0.0.1");
        assert_eq!(found.len(), 1, "{found:?}");
        assert!(found[0].contains("reference host 10.0.0.1 is this machine's own address"));
    }
}
