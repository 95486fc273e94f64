//! The search for the connections that a move would break.
use crate::list::ConnectionList;
use latido_api::tickle::{CONNECTIONS_MAX, TickleSettings};
use latido_platform::netlink::{
    IfAddress, Interface, NetlinkSocket, TcpEnds, TranslatedTcp, translated_tcp, unfinished_tcp,
};
use std::cell::Cell;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::net::{IpAddr, SocketAddr};

/// Whether the client of a connection is left waiting when the address moves.
pub(crate) fn breaks(connection: &TcpEnds, settings: &TickleSettings) -> bool {
    let TcpEnds { local, remote } = connection;
    let is_balanced =
        |it: &SocketAddr| it.ip() == local.ip() && [0, local.port()].contains(&it.port());
    settings.addresses.iter().any(|it| it.0 == local.ip())
        // The client of such a connection runs on this node, where no other can reach it.
        && remote.ip() != local.ip()
        && !remote.ip().is_loopback()
        && !settings.surviving.iter().any(is_balanced)
}

/// This machine's interfaces and addresses at one moment.
#[derive(Default)]
pub(crate) struct MachineNetworks {
    interfaces: Vec<Interface>,
    addresses: Vec<IfAddress>,
}

impl MachineNetworks {
    pub(crate) fn read(netlink: &mut NetlinkSocket) -> io::Result<MachineNetworks> {
        Ok(MachineNetworks { interfaces: netlink.links()?, addresses: netlink.addresses()? })
    }

    /// The floating addresses that are here, each with the index of its interface. A real server
    /// has them on its loopback interface also while it is a standby.
    pub(crate) fn held(&self, settings: &TickleSettings) -> BTreeMap<IpAddr, u32> {
        let is_loopback = |index| self.interfaces.iter().any(|it| it.index == index && it.loopback);
        let is_floating = |address| settings.addresses.iter().any(|it| it.0 == address);
        let held =
            self.addresses.iter().filter(|it| is_floating(it.address) && !is_loopback(it.index));
        held.map(|it| (it.address, it.index)).collect()
    }

    /// The networks whose servers fail with this machine: its own addresses, and those of its
    /// containers. A bridge with a card or a floating address leads to other machines.
    pub(crate) fn inner(&self, floating: &[IpAddr]) -> Vec<IfAddress> {
        let is_kind = |it: &Interface, kinds: &[&str]| {
            it.kind.as_deref().is_some_and(|it| kinds.contains(&it))
        };
        let is_inner = |bridge: &&Interface| {
            let mut ports = self.interfaces.iter().filter(|it| it.master == Some(bridge.index));
            let mut addresses = self.addresses.iter().filter(|it| it.index == bridge.index);
            is_kind(bridge, &["bridge"])
                && ports.all(|port| is_kind(port, &["veth", "netkit", "tun"]))
                && !addresses.any(|own| floating.iter().any(|it| own.subnet_contains(*it)))
        };
        let bridges = Vec::from_iter(self.interfaces.iter().filter(is_inner).map(|it| it.index));
        let network = |it: &IfAddress| {
            let host = if it.address.is_ipv4() { 32 } else { 128 };
            let prefix = if bridges.contains(&it.index) { it.prefix } else { host };
            IfAddress::new(it.index, it.address, prefix)
        };
        self.addresses.iter().map(network).collect()
    }
}

/// Whether a translated connection ends on this machine, rather than being forwarded to another.
pub(crate) fn ends_within(connection: &TranslatedTcp, inner: &[IfAddress]) -> bool {
    inner.iter().any(|network| network.subnet_contains(connection.target))
}

/// The kernel's counts of opened, failed, reset and established TCP connections. While they stay
/// the same, no socket has been added. Reading them costs far less than a search.
pub(crate) fn tcp_counts() -> Option<Vec<String>> {
    let counters = std::fs::read_to_string("/proc/net/snmp").ok()?;
    let values = counters.lines().rfind(|line| line.starts_with("Tcp:"))?;
    // In the order of RFC 4022: from tcpActiveOpens to tcpCurrEstab.
    Some(values.split(' ').skip(5).take(5).map(str::to_owned).collect())
}

/// Whether containers have networks here. Their connections are not among [`tcp_counts`].
pub(crate) fn has_containers(inner: &[IfAddress]) -> bool {
    inner.iter().any(|it| it.prefix < if it.address.is_ipv4() { 32 } else { 128 })
}

/// What one search has found.
pub(crate) struct FoundConnections {
    pub(crate) connections: BTreeSet<TcpEnds>,
    /// A source that could not be read.
    pub(crate) error: Option<io::Error>,
}

/// Reads the sockets and conntrack. Of the connections that are not in `known`, it returns only as
/// many as overfill an empty list.
pub(crate) fn find(
    settings: &TickleSettings,
    inner: &[IfAddress],
    known: &ConnectionList,
) -> FoundConnections {
    let new = Cell::new(0);
    let wanted = |it: &TcpEnds| {
        breaks(it, settings)
            && (known.contains(it) || new.replace(new.get() + 1) <= CONNECTIONS_MAX)
    };
    let translated = translated_tcp(|it| ends_within(it, inner) && wanted(&it.ends));
    let translated = translated.map(|all| all.into_iter().map(|it| it.ends).collect());
    let mut found = FoundConnections { connections: BTreeSet::new(), error: None };
    for source in [unfinished_tcp(wanted), translated] {
        match source {
            Ok(connections) => found.connections.extend(connections),
            Err(error) => found.error = Some(error),
        }
    }
    found
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::netlink::OperState;

    #[test]
    fn only_connections_that_a_move_breaks_are_listed() {
        let end = |text: &str| text.parse::<SocketAddr>().expect("valid");
        let settings = TickleSettings {
            addresses: [20, 21].map(|host| ([10, 0, 0, host].into(), "web".to_owned())).to_vec(),
            surviving: vec![end("10.0.0.20:80"), end("10.0.0.21:0")],
            ..TickleSettings::default()
        };
        for (local, remote, expected) in [
            ("10.0.0.20:22", "10.0.0.9:4000", true),
            ("10.0.0.20:80", "10.0.0.9:4000", false),
            ("10.0.0.21:22", "10.0.0.9:4000", false),
            ("10.0.0.2:22", "10.0.0.9:4000", false),
            ("10.0.0.20:22", "10.0.0.20:4000", false),
            ("10.0.0.20:22", "127.0.0.1:4000", false),
        ] {
            let connection = TcpEnds { local: end(local), remote: end(remote) };
            assert_eq!(breaks(&connection, &settings), expected, "{connection:?}");
        }
    }

    #[test]
    fn a_container_is_told_from_a_server_behind_a_gateway() {
        let interface = |index, kind: Option<&str>, master| Interface {
            index,
            name: String::new(),
            mac: None,
            up: true,
            carrier: true,
            oper_state: OperState::Up,
            loopback: false,
            no_arp: false,
            mtu: 1500,
            master,
            kind: kind.map(Into::into),
            parent: None,
            alias: None,
        };
        let bridge = |index| interface(index, Some("bridge"), None);
        let networks = MachineNetworks {
            interfaces: vec![
                interface(1, None, None),
                bridge(2),
                bridge(3),
                bridge(4),
                interface(12, Some("veth"), Some(2)),
                interface(13, None, Some(3)),
            ],
            addresses: [1, 2, 3, 4]
                .map(|it| IfAddress::new(it.into(), [10, 0, it, 1].into(), 24))
                .to_vec(),
        };
        let inner = networks.inner(&[[10, 0, 4, 20].into()]);
        for (what, target, expected) in [
            ("this machine", [10, 0, 1, 1], true),
            ("behind a card", [10, 0, 1, 7], false),
            ("a container", [10, 0, 2, 7], true),
            ("behind a bridge with a card", [10, 0, 3, 7], false),
            ("in the network of a floating address", [10, 0, 4, 7], false),
        ] {
            let connection = TranslatedTcp { ends: crate::connection(1, 1), target: target.into() };
            assert_eq!(ends_within(&connection, &inner), expected, "{what}");
        }
    }
}
