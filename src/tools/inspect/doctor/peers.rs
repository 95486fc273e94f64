//! Diagnosis of the peers' firewalls, by connecting to them from this machine.
use crate::check::LocalNetwork;
use crate::{Finding, FindingLevel};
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
    let Ok(status) = status else { return Vec::new() };
    let (network, mut ports) = (LocalNetwork::read(&[]).unwrap_or_default(), BTreeSet::new());
    for peer in status.nodes.iter().filter(|it| !it.me && it.is_heard()) {
        let paths = status.paths_to(&peer.name);
        let may_run =
            |group: &&GroupConfig| group.prefer.iter().any(|node| config.nodes[*node] == peer.name);
        let public = config.groups.iter().filter(may_run).flat_map(GroupConfig::public_ports);
        for (port, floating) in public.filter(|(port, _)| port.transport == Transport::Tcp) {
            // Take the clients' way: the rules for a direct cable say nothing about them.
            let home = network.home(floating).map(|card| &card.name);
            let usable = paths.iter().filter(|path| path.is_up() && !path.direct);
            let path = usable.min_by_key(|path| Some(&path.interface) != home);
            let address = path.and_then(|path| path.address.parse::<IpAddr>().ok());
            ports.extend(address.map(|address| (&peer.name, address, port)));
        }
    }
    let closed = |(name, address, port): (&String, IpAddr, ServicePort)| {
        let error = TcpStream::connect_timeout(&(address, port.number).into(), CONNECT).err()?;
        let what = format!("{port} of {name} cannot be reached from here at {address}: {error}");
        let fix = format!(
            "`latido doctor` on {name} prints the command that opens it. If it finds nothing, \
             check this machine's outgoing rules"
        );
        let found = Finding::new(FindingLevel::Warning, what, fix).about("firewall");
        (error.kind() != ErrorKind::ConnectionRefused).then_some(found)
    };
    ports.into_iter().filter_map(closed).take(CLOSED_MAX).collect()
}
