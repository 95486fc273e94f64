//! The plan of a laboratory, before it is built.
use std::net::IpAddr;
use std::path::PathBuf;

/// The description of a laboratory's machines, networks and cables.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LabPlan {
    /// The `latido` binary, whose hidden subcommands run the nodes.
    pub program: PathBuf,
    /// The networks.
    pub networks: Vec<Network>,
    /// Cables between switches. They must not form a loop.
    pub trunks: Vec<Trunk>,
    /// Machines that have processes and can lose power.
    pub nodes: Vec<Machine>,
    /// Machines without processes, in which the laboratory opens sockets.
    pub clients: Vec<Machine>,
    /// Serial cables.
    pub cables: Vec<Cable>,
}

/// A network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Network {
    /// The trunk's name.
    pub name: String,
    /// The kind of switch.
    pub switch: Switch,
}

/// A cable between the switches of two networks. Both must be kernel bridges.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Trunk {
    /// The trunk's name.
    pub name: String,
    /// The networks that the trunk connects.
    pub between: [String; 2],
}

/// The implementation of a network's switch.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Switch {
    /// A kernel bridge: fast and lossless, for measurements.
    Bridge,
    /// A user-space switch that can drop, delay, duplicate, capture and inject frames.
    Relay,
}

/// A machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Machine {
    /// The machine's host name.
    pub name: String,
    /// The machine's network interfaces.
    pub ports: Vec<MachinePort>,
}

/// An interface of a machine, with a cable to a network.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct MachinePort {
    /// The network.
    pub network: String,
    /// The interface name, at most 15 bytes.
    pub interface: String,
    /// The interface's addresses, with their prefix lengths.
    pub addresses: Vec<(IpAddr, u8)>,
}

/// A null-modem cable.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Cable {
    /// The nodes that the cable connects.
    pub between: [String; 2],
    /// The baud rate, or `None` for no limit.
    pub baud: Option<u32>,
}

impl LabPlan {
    /// Two nodes with a LAN on `eth0` (10.77.0.1/24 and 10.77.0.2/24), a crossover cable on `eth1`
    /// (10.78.0.1 and 10.78.0.2) and a null-modem cable at 115200 baud. A client named `client` has
    /// 10.77.0.3 on the LAN.
    pub fn pair(program: impl Into<PathBuf>, nodes: [&str; 2]) -> LabPlan {
        let network = |name: &str| Network { name: name.into(), switch: Switch::Bridge };
        let port = |network: &str, interface: &str, address: [u8; 4]| MachinePort {
            network: network.into(),
            interface: interface.into(),
            addresses: vec![(IpAddr::from(address), 24)],
        };
        let node = |(number, name): (u8, &str)| Machine {
            name: name.into(),
            ports: vec![
                port(LAN, "eth0", [10, 77, 0, number]),
                port(CROSSOVER, "eth1", [10, 78, 0, number]),
            ],
        };
        let client =
            Machine { name: CLIENT.into(), ports: vec![port(LAN, "eth0", [10, 77, 0, 3])] };
        LabPlan {
            program: program.into(),
            networks: vec![network(LAN), network(CROSSOVER)],
            trunks: Vec::new(),
            nodes: (1..).zip(nodes).map(node).collect(),
            clients: vec![client],
            cables: vec![Cable { between: nodes.map(str::to_owned), baud: Some(115_200) }],
        }
    }

    /// Removes the addresses from all nodes' interfaces.
    #[must_use]
    pub fn without_addresses(mut self) -> LabPlan {
        let ports = self.nodes.iter_mut().flat_map(|node| &mut node.ports);
        ports.for_each(|port| port.addresses.clear());
        self
    }

    /// Uses this kind of switch in every network.
    #[must_use]
    pub fn with_switch(mut self, switch: Switch) -> LabPlan {
        self.networks.iter_mut().for_each(|network| network.switch = switch);
        self
    }
}

/// The network that the pair shares with clients.
pub const LAN: &str = "lan";
/// The private network between the two nodes.
pub const CROSSOVER: &str = "crossover";
/// The host name of the pair's client.
pub const CLIENT: &str = "client";
