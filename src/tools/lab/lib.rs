//! A laboratory of network namespaces: nodes, a client, cables and faults on one machine.
//!
//! `latido demo` and the system tests both use it:
//!
//! ```text
//!    pi ──eth0──┐        ┌──eth0── laptop        each machine: its own network, processes,
//!     │ │      [lan]─────┘            │ │        mounts and host name
//!     │ └─eth1─[crossover]─────eth1───┘ │        each switch: a bridge, or one in user space
//!     └──────── null-modem ─────────────┘        client: asks an address every millisecond
//! ```
//!
//! The namespaces are anonymous, so the kernel removes them however the laboratory exits. A helper
//! process removes the temporary directory.
//!
//! A [`Switch::Bridge`] forwards frames entirely in the kernel; a [`Switch::Relay`] adds some tens
//! of microseconds.
pub mod cable;
mod cleanup;
pub mod client;
pub mod control;
pub mod error;
pub mod heartbeat;
pub mod impostor;
pub mod init;
pub mod namespace;
mod network;
pub mod node;
pub mod outlet;
pub mod ownership;
pub mod pair;
pub mod permission;
pub mod plan;
pub mod process;
pub mod record;
pub mod relay;
pub mod serve;
pub mod trunk;
pub mod wait;

pub use client::{ClientPlan, LabClient, Probe};
pub use error::{LabError, LabResult};
pub use node::{Exit, Node};
pub use pair::Pair;
pub use plan::{CLIENT, CROSSOVER, LAN, LabPlan, Switch};

use cable::{CableEnd, NullModem};
use cleanup::ScratchDir;
use error::ErrorContext;
use namespace::Namespace;
use network::{Hub, LabNetwork, Plug, set_up_loopback};
use ownership::Ownership;
use relay::RelaySwitch;
use std::collections::BTreeMap;
use std::path::{Path, PathBuf};
use std::process::ExitCode;
use std::sync::{Arc, OnceLock};
use trunk::{CableCutter, CableDirection, LabTrunk, SwitchCable};

/// A running laboratory. Dropping it kills its processes and removes everything.
#[derive(Debug)]
pub struct Lab {
    // Fields are in drop order: processes before the cables they use, the directory last.
    nodes: Vec<Node>,
    clients: BTreeMap<String, Namespace>,
    cables: Vec<Arc<NullModem>>,
    networks: Vec<Arc<LabNetwork>>,
    trunks: Vec<LabTrunk>,
    hub: Arc<Hub>,
    cutter: OnceLock<CableCutter>,
    ownership: Ownership,
    scratch_dir: ScratchDir,
}

impl Lab {
    /// Builds the laboratory, with all nodes powered off.
    ///
    /// # Errors
    /// When the kernel refuses (see [`permission::acquire`]) or the plan is impossible.
    pub fn new(plan: &LabPlan) -> LabResult<Lab> {
        permission::acquire()?;
        let scratch_dir = ScratchDir::new(&plan.program)?;
        for part in [node::DEV, node::ETC] {
            std::fs::create_dir(scratch_dir.path().join(part)).doing("creating a directory")?;
        }
        let hub = Arc::new(Hub::new()?);
        let mut networks = Vec::new();
        for (number, network) in plan.networks.iter().enumerate() {
            networks.push(Arc::new(LabNetwork::new(&hub, number, &network.name, network.switch)?));
        }
        let trunks = trunks(plan, &hub, &networks)?;
        let mut cables = Vec::new();
        for (number, cable) in plan.cables.iter().enumerate() {
            let device = |node: &String| {
                let path = scratch_dir.path().join(node).join(node::DEV).join(device_name(number));
                std::fs::create_dir_all(path.parent().unwrap_or(&path)).map(|()| path)
            };
            let paths = (|| Ok([device(&cable.between[0])?, device(&cable.between[1])?]))();
            let paths = paths.map_err(|why: std::io::Error| LabError::new(why.to_string()))?;
            cables.push(Arc::new(NullModem::new(paths, cable.baud)?));
        }
        let ownership = Ownership::default();
        let mut nodes = Vec::new();
        for (number, machine) in plan.nodes.iter().enumerate() {
            nodes.push(Node::new(node::NodeParts {
                name: machine.name.clone(),
                number,
                program: plan.program.clone(),
                dir: scratch_dir.path().join(&machine.name),
                plugs: plugs(machine, number, &networks)?,
                cables: ends(machine, plan, &cables),
                ownership: ownership.clone(),
            })?);
        }
        let mut clients = BTreeMap::new();
        for (number, machine) in (plan.nodes.len()..).zip(&plan.clients) {
            let namespace = Namespace::new(&machine.name)?;
            set_up_loopback(&namespace)?;
            for (network, plug) in plugs(machine, number, &networks)? {
                network.connect(&machine.name, number, &namespace, &plug)?;
            }
            clients.insert(machine.name.clone(), namespace);
        }
        let cutter = OnceLock::new();
        Ok(Lab { nodes, clients, cables, networks, trunks, hub, cutter, ownership, scratch_dir })
    }

    /// The laboratory's directory.
    pub fn dir(&self) -> &Path {
        self.scratch_dir.path()
    }

    /// All nodes, in the order of the plan.
    pub fn nodes(&self) -> &[Node] {
        &self.nodes
    }

    /// Returns the node with the given name.
    ///
    /// # Panics
    /// When the plan has no such node.
    pub fn node(&self, name: &str) -> &Node {
        let found = self.nodes.iter().find(|node| node.name() == name);
        found.unwrap_or_else(|| panic!("the laboratory has no node {name}"))
    }

    /// The names of all networks, in the order of the plan.
    pub fn networks(&self) -> Vec<&str> {
        self.networks.iter().map(|network| network.name()).collect()
    }

    /// The namespace of a client machine.
    ///
    /// # Panics
    /// When the plan has no such client.
    pub fn client(&self, name: &str) -> &Namespace {
        self.clients.get(name).unwrap_or_else(|| panic!("the laboratory has no client {name}"))
    }

    /// A network's user-space switch, which can drop, capture and inject frames.
    ///
    /// # Errors
    /// The network does not exist or uses a kernel bridge.
    pub fn relay(&self, network: &str) -> LabResult<&RelaySwitch> {
        self.network(network)?.relay()
    }

    /// Partitions the nodes of a network from each other, or reconnects them. Clients still reach
    /// all nodes, and no carrier is lost.
    ///
    /// # Errors
    /// When there is no such network.
    pub fn split(&self, network: &str, split: bool) -> LabResult<()> {
        let names: Vec<String> = self.nodes.iter().map(|node| node.name().to_owned()).collect();
        self.network(network)?.split(&names, split)
    }

    /// Unplugs or plugs in the cables of all nodes in a network, for example to cut a crossover.
    ///
    /// # Errors
    /// When there is no such network.
    pub fn set_cables(&self, network: &str, plugged: bool) -> LabResult<()> {
        self.nodes
            .iter()
            .filter(|node| node.is_on())
            .try_for_each(|node| node.set_cable(network, plugged))
    }

    /// Makes this network behave like a direct cable: if one end is unplugged or loses power, the
    /// other loses its carrier.
    ///
    /// # Errors
    /// When there is no such network.
    pub fn set_direct(&self, network: &str) -> LabResult<()> {
        self.network(network)?.set_direct();
        Ok(())
    }

    /// Cuts or repairs one direction of a cable, leaving the carrier up. The first call for each
    /// direction takes a few milliseconds; later ones are immediate.
    ///
    /// # Errors
    /// When there is no such cable, or the kernel refuses (it must be Linux 6.6 or newer).
    pub fn set_cut(
        &self,
        wire: &SwitchCable,
        direction: CableDirection,
        cut: bool,
    ) -> LabResult<()> {
        let end = match wire {
            SwitchCable::Port { machine, network } => {
                trunk::port_end(self.network(network)?, machine, direction)?
            }
            SwitchCable::Trunk(name) => {
                let found = self.trunks.iter().find(|trunk| trunk.name() == name);
                found
                    .ok_or_else(|| LabError::new(format!("there is no trunk {name}")))?
                    .end(direction)
            }
        };
        let cutter = match self.cutter.get() {
            Some(cutter) => cutter,
            None => {
                let new = CableCutter::new()?;
                self.cutter.get_or_init(|| new)
            }
        };
        cutter.set(&self.hub, end, cut)
    }

    /// The serial cable at this index in the plan.
    pub fn cable(&self, number: usize) -> Option<&NullModem> {
        self.cables.get(number).map(|cable| &**cable)
    }

    /// The device path of the serial cable at this index, as seen inside a node.
    pub fn serial_device(&self, number: usize) -> PathBuf {
        self.dir().join(node::DEV).join(device_name(number))
    }

    /// The history of address ownership.
    pub fn ownership(&self) -> &Ownership {
        &self.ownership
    }

    fn network(&self, name: &str) -> LabResult<&LabNetwork> {
        let found = self.networks.iter().find(|network| network.name() == name);
        found
            .map(|network| &**network)
            .ok_or_else(|| LabError::new(format!("the laboratory has no network {name}")))
    }
}

impl Drop for Lab {
    fn drop(&mut self) {
        if std::thread::panicking() {
            self.scratch_dir.show_logs();
        }
        for node in self.nodes.iter().filter(|node| node.is_on()) {
            let _ = node.power_cut();
        }
    }
}

/// The real-time priority of the client, service, switches and cables, which would be separate
/// hardware in reality. It is lower than the daemons', so that measuring does not delay them.
const PRIORITY: u8 = 1;

/// Gives the calling thread real-time priority, so that other load does not distort measurements.
/// If that is not permitted, `Missed::own_pause` shows the error.
fn raise_priority() {
    let _ = latido_platform::sched::realtime(PRIORITY);
}

fn device_name(number: usize) -> String {
    format!("ttyUSB{number}")
}

/// A machine's interfaces, with MAC addresses that are stable across reboots.
fn plugs(
    machine: &plan::Machine,
    number: usize,
    networks: &[Arc<LabNetwork>],
) -> LabResult<Vec<(Arc<LabNetwork>, Plug)>> {
    let byte = |number: usize| u8::try_from(number).unwrap_or(u8::MAX);
    let plug = |(index, port): (usize, &plan::MachinePort)| {
        let network = networks.iter().find(|network| network.name() == port.network);
        let network = network.ok_or_else(|| {
            LabError::new(format!("{}: there is no network {}", machine.name, port.network))
        })?;
        let plug = Plug {
            interface: port.interface.clone(),
            mac: [0x02, 0, 0x4c, 0x61, byte(number), byte(index)],
            addresses: port.addresses.clone(),
        };
        Ok((Arc::clone(network), plug))
    };
    machine.ports.iter().enumerate().map(plug).collect()
}

/// Creates the cables between switches.
fn trunks(plan: &LabPlan, hub: &Hub, networks: &[Arc<LabNetwork>]) -> LabResult<Vec<LabTrunk>> {
    let find = |name: &String| {
        let found = networks.iter().find(|network| network.name() == name);
        found.ok_or_else(|| LabError::new(format!("there is no network {name} for a trunk")))
    };
    let join = |(number, trunk): (usize, &plan::Trunk)| {
        let [one, two] = [find(&trunk.between[0])?, find(&trunk.between[1])?];
        LabTrunk::new(hub, number, trunk, [&**one, &**two])
    };
    plan.trunks.iter().enumerate().map(join).collect()
}

/// The serial cables that end at a node.
fn ends(
    machine: &plan::Machine,
    plan: &LabPlan,
    cables: &[Arc<NullModem>],
) -> Vec<(Arc<NullModem>, CableEnd)> {
    let mut ends = Vec::new();
    for (planned, cable) in plan.cables.iter().zip(cables) {
        for (end, name) in [CableEnd::First, CableEnd::Second].into_iter().zip(&planned.between) {
            if *name == machine.name {
                ends.push((Arc::clone(cable), end));
            }
        }
    }
    ends
}

/// Runs a hidden subcommand: `lab-init`, `lab-outlet`, `lab-serve`, `lab-sweep` or `lab-root`.
/// Returns `None` for any other. `args` excludes the program's name.
pub fn subcommand(args: &[String]) -> Option<ExitCode> {
    let (name, rest) = args.split_first()?;
    let rest = rest.iter().cloned();
    Some(match name.as_str() {
        "lab-init" => init::main(rest),
        "lab-outlet" => outlet::main(rest),
        "lab-serve" => serve::main(rest),
        "lab-sweep" => cleanup::main(rest),
        "lab-root" => permission::main(rest),
        _ => return None,
    })
}
