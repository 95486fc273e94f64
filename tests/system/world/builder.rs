//! The builder of scenes: machines, networks and cables.
use super::{NODES, PROGRAM, Scene};
use latido_lab::plan::{Cable, Machine, MachinePort, Network, Trunk};
use latido_lab::{LAN, LabPlan, Switch};
use std::net::IpAddr;

/// The hardware of a [`Scene`].
#[must_use]
pub struct SceneBuilder {
    /// For changes that have no method.
    pub plan: LabPlan,
}

impl SceneBuilder {
    /// These networks, each with a kernel bridge, and no machines.
    pub fn networks(names: &[&str]) -> Self {
        let bridge = |name: &&str| Network { name: (*name).into(), switch: Switch::Bridge };
        let networks = names.iter().map(bridge).collect();
        let (trunks, nodes, clients, cables) = Default::default();
        Self { plan: LabPlan { program: PROGRAM.into(), networks, trunks, nodes, clients, cables } }
    }

    /// `pi`, `laptop` and a client, wired as in [`LabPlan::pair`].
    pub fn pair() -> Self {
        Self::pair_named(NODES)
    }

    /// A pair with other host names.
    pub fn pair_named(nodes: [&str; 2]) -> Self {
        Self { plan: LabPlan::pair(PROGRAM, nodes) }
    }

    /// Uses this kind of switch in every network.
    pub fn switch(self, switch: Switch) -> Self {
        Self { plan: self.plan.with_switch(switch) }
    }

    /// Adds machines that run processes and can lose power.
    pub fn nodes(mut self, nodes: impl IntoIterator<Item = Machine>) -> Self {
        self.plan.nodes.extend(nodes);
        self
    }

    /// Adds a machine for the test's own sockets.
    pub fn client(mut self, client: Machine) -> Self {
        self.plan.clients.push(client);
        self
    }

    /// Connects two nodes with a null-modem cable at 115200 baud.
    pub fn serial_cable(mut self, one: &str, two: &str) -> Self {
        self.plan.cables.push(Cable { between: [one.into(), two.into()], baud: Some(115_200) });
        self
    }

    /// Connects the switches of two networks with a cable named `one-two`.
    pub fn trunk(mut self, one: &str, two: &str) -> Self {
        let between = [one.into(), two.into()];
        self.plan.trunks.push(Trunk { name: format!("{one}-{two}"), between });
        self
    }

    /// Creates the machines and powers them on. No daemon runs yet.
    pub fn build(self) -> Scene {
        Scene::new(&self.plan)
    }
}

/// An interface with an address in a /24 network.
pub fn port(network: &str, interface: &str, address: [u8; 4]) -> MachinePort {
    let (network, interface) = (network.to_owned(), interface.to_owned());
    MachinePort { network, interface, addresses: vec![(IpAddr::from(address), 24)] }
}

pub fn machine(name: &str, ports: Vec<MachinePort>) -> Machine {
    Machine { name: name.to_owned(), ports }
}

/// A machine whose only interface is `eth0` on the LAN, with the address 10.77.0.`host`.
pub fn lan_machine(name: &str, host: u8) -> Machine {
    machine(name, vec![port(LAN, "eth0", [10, 77, 0, host])])
}
