//! Diagnosis of the peers' firewalls, by connecting to them from this machine.
use super::{Finding, FindingLevel};
use latido_api::Client;
use latido_config::{GroupConfig, NodeConfig, ServicePort, Transport};
use latido_node::run_dir::DEFAULT_DIR;
use std::collections::BTreeSet;
use std::io::ErrorKind;
use std::net::{IpAddr, TcpStream};
use std::path::Path;
use std::time::Duration;

/// The connection timeout. The search stops after `CLOSED_MAX` blocked ports.
const CONNECT: Duration = Duration::from_millis(1_500);
const CLOSED_MAX: usize = 8;

/// Connects to the TCP ports of the groups' checks on each live peer, and reports blocked ones. A
/// refused connection means that the firewall allows the port and nothing listens yet.
pub fn closed_on_peers(config: &NodeConfig) -> Vec<Finding> {
    let status = Client::connect(Path::new(DEFAULT_DIR)).and_then(|mut client| client.status());
    let mut ports = BTreeSet::new();
    for peer in status.iter().flat_map(|status| &status.nodes).filter(|it| !it.me && it.is_heard())
    {
        let Some(address) = peer.address.as_ref().and_then(|it| it.parse::<IpAddr>().ok()) else {
            continue;
        };
        let may_run =
            |group: &&GroupConfig| group.prefer.iter().any(|node| config.nodes[*node] == peer.name);
        let public = config.groups.iter().filter(may_run).flat_map(GroupConfig::public_ports);
        let tcp = public.map(|(port, _)| port).filter(|port| port.transport == Transport::Tcp);
        ports.extend(tcp.map(|port| (&peer.name, address, port)));
    }
    let closed = |(name, address, port): (&String, IpAddr, ServicePort)| {
        let error = TcpStream::connect_timeout(&(address, port.number).into(), CONNECT).err()?;
        (error.kind() != ErrorKind::ConnectionRefused).then(|| Finding {
            topic: "firewall",
            level: FindingLevel::Warning,
            what: format!("{port} of {name} cannot be reached from here at {address}: {error}"),
            cure: format!(
                "`latido doctor` on {name} prints the command that opens it. If it finds \
                 nothing, check this machine's outgoing rules"
            ),
        })
    };
    ports.into_iter().filter_map(closed).take(CLOSED_MAX).collect()
}
