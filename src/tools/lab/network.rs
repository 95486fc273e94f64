//! A network of the laboratory: a switch in the hub's namespace and a cable to each machine.
use super::error::{ErrorContext, LabError, LabResult};
use super::namespace::Namespace;
use super::plan::Switch;
use super::relay::RelaySwitch;
use latido_platform::netlink::{self, IfAddress, LinkKind, NetlinkSocket};
use latido_platform::subnet::subnet_v4;
use latido_platform::tap::Tap;
use std::collections::BTreeMap;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex, MutexGuard, PoisonError};

/// The namespace that contains all switches, hidden from the machines.
#[derive(Debug)]
pub(super) struct Hub {
    namespace: Namespace,
    netlink: Mutex<Netlink>,
}

/// A wrapper that implements `Debug`.
pub(super) struct Netlink(pub(super) NetlinkSocket);

impl std::fmt::Debug for Netlink {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str("Netlink")
    }
}

impl Hub {
    pub(super) fn new() -> LabResult<Hub> {
        let namespace = Namespace::new("hub")?;
        let netlink = Mutex::new(open_netlink(&namespace)?);
        Ok(Hub { namespace, netlink })
    }

    /// Runs `job` in the switches' namespace.
    pub(super) fn run<T: Send + 'static>(&self, job: impl FnOnce() -> T + Send + 'static) -> T {
        self.namespace.run(job)
    }

    pub(super) fn netlink(&self) -> MutexGuard<'_, Netlink> {
        self.netlink.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

pub(super) fn open_netlink(namespace: &Namespace) -> LabResult<Netlink> {
    namespace.run(NetlinkSocket::open).map(Netlink).doing("opening a netlink socket")
}

/// The settings of an interface to create on a machine.
#[derive(Clone, Debug)]
pub(super) struct Plug {
    pub(super) interface: String,
    pub(super) mac: [u8; 6],
    pub(super) addresses: Vec<(IpAddr, u8)>,
}

/// A switch with its cables.
#[derive(Debug)]
pub(super) struct LabNetwork {
    name: String,
    number: usize,
    hub: Arc<Hub>,
    kind: SwitchBackend,
    /// Whether the network simulates a direct cable, whose ends lose the carrier together.
    direct: AtomicBool,
    ports: Mutex<BTreeMap<String, SwitchPort>>,
}

#[derive(Debug)]
enum SwitchBackend {
    Bridge { index: u32 },
    Relay(RelaySwitch),
}

#[derive(Debug)]
struct SwitchPort {
    index: u32,
    /// How many veth pairs were created for this port. Keeps their names unique.
    plugged: u32,
    /// Whether the machine has power and its cable is plugged in.
    connected: bool,
}

impl LabNetwork {
    pub(super) fn new(
        hub: &Arc<Hub>,
        number: usize,
        name: &str,
        switch: Switch,
    ) -> LabResult<LabNetwork> {
        let kind = match switch {
            Switch::Bridge => {
                let mut netlink = hub.netlink();
                let index = netlink
                    .0
                    .add_link(&format!("bridge{number}"), LinkKind::Bridge)
                    .doing(format!("the switch {name}"))?;
                netlink.0.set_up(index, true).doing(format!("the switch {name}"))?;
                SwitchBackend::Bridge { index }
            }
            Switch::Relay => SwitchBackend::Relay(RelaySwitch::new()?),
        };
        let (name, hub) = (name.to_owned(), Arc::clone(hub));
        let (direct, ports) = (AtomicBool::new(false), Mutex::default());
        Ok(LabNetwork { name, number, hub, kind, direct, ports })
    }

    pub(super) fn set_direct(&self) {
        self.direct.store(true, Ordering::Relaxed);
    }

    fn is_direct(&self) -> bool {
        self.direct.load(Ordering::Relaxed)
    }

    pub(super) fn name(&self) -> &str {
        &self.name
    }

    /// Connects a machine to the switch and configures the machine's interface.
    pub(super) fn connect(
        &self,
        machine: &str,
        machine_number: usize,
        namespace: &Namespace,
        plug: &Plug,
    ) -> LabResult<()> {
        let doing = || format!("connecting {machine} to the network {}", self.name);
        let mut ports = self.ports();
        let old = ports.remove(machine);
        let mut hub = self.hub.netlink();
        let plugged = old.as_ref().map_or(0, |port| port.plugged) + 1;
        if let Some(port) = old {
            // Ignore errors: the port may have been deleted with the machine's namespace.
            let _ = hub.0.delete_link(port.index);
        }
        let name = format!("port{machine_number}n{}p{plugged}", self.number);
        let peer = LinkKind::Veth {
            peer: &plug.interface,
            peer_namespace: Some(netlink::NamespaceRef::Fd(namespace.as_fd())),
        };
        let index = hub.0.add_link(&name, peer).doing(doing())?;
        if let SwitchBackend::Bridge { index: bridge } = &self.kind {
            hub.0.set_master(index, Some(*bridge)).doing(doing())?;
        }
        set_up_machine(namespace, plug).doing(doing())?;
        hub.0.set_up(index, true).doing(doing())?;
        drop(hub);
        if let SwitchBackend::Relay(relay) = &self.kind {
            let tap = self.hub.run(move || Tap::open(&name)).doing(doing())?;
            relay.connect(machine, tap)?;
        }
        ports.insert(machine.to_owned(), SwitchPort { index, plugged, connected: true });
        self.propagate_carrier(&ports);
        Ok(())
    }

    /// Plugs in or unplugs a machine's cable. When unplugged, the interface loses its carrier.
    pub(super) fn set_cable(&self, machine: &str, plugged: bool) -> LabResult<()> {
        let index = self.port(machine)?;
        let mut ports = self.ports();
        ports.get_mut(machine).into_iter().for_each(|port| port.connected = plugged);
        let carrier = plugged && (!self.is_direct() || ports.values().all(|port| port.connected));
        self.hub
            .netlink()
            .0
            .set_up(index, carrier)
            .doing(format!("the cable of {machine} in {}", self.name))?;
        self.propagate_carrier(&ports);
        Ok(())
    }

    /// Gives a direct cable a carrier at both ends or at neither.
    fn propagate_carrier(&self, ports: &BTreeMap<String, SwitchPort>) {
        if !self.is_direct() {
            return;
        }
        let connected = ports.values().all(|port| port.connected);
        for port in ports.values() {
            // This fails for a powered-off machine, whose veth pair no longer exists.
            let _ = self.hub.netlink().0.set_up(port.index, connected);
        }
    }

    /// Isolates `machines` from each other, as a faulty switch would. They keep their carrier, and
    /// other machines still reach them.
    pub(super) fn split(&self, machines: &[String], split: bool) -> LabResult<()> {
        match &self.kind {
            SwitchBackend::Bridge { .. } => {
                for machine in machines {
                    let index = self.port(machine)?;
                    self.hub
                        .netlink()
                        .0
                        .set_isolated(index, split)
                        .doing(format!("splitting {}", self.name))?;
                }
            }
            SwitchBackend::Relay(relay) => {
                let impairment =
                    if split { super::relay::Impairment::LOST } else { Default::default() };
                for one in machines {
                    for other in machines.iter().filter(|other| *other != one) {
                        relay.set(one, other, impairment);
                    }
                }
            }
        }
        Ok(())
    }

    pub(super) fn relay(&self) -> LabResult<&RelaySwitch> {
        match &self.kind {
            SwitchBackend::Relay(relay) => Ok(relay),
            SwitchBackend::Bridge { .. } => Err(LabError::new(format!(
                "the network {} has the kernel's bridge, which loses nothing: plan it with \
                 Switch::Relay",
                self.name
            ))),
        }
    }

    /// The interface index of the kernel bridge.
    pub(super) fn bridge(&self) -> LabResult<u32> {
        match &self.kind {
            SwitchBackend::Bridge { index } => Ok(*index),
            SwitchBackend::Relay(_) => Err(LabError::new(format!(
                "the network {} has a switch in user space, which no trunk can join",
                self.name
            ))),
        }
    }

    /// The interface index of a machine's switch port.
    pub(super) fn port(&self, machine: &str) -> LabResult<u32> {
        let unknown =
            || LabError::new(format!("{machine} has no cable in the network {}", self.name));
        self.ports().get(machine).map(|port| port.index).ok_or_else(unknown)
    }

    fn ports(&self) -> MutexGuard<'_, BTreeMap<String, SwitchPort>> {
        self.ports.lock().unwrap_or_else(PoisonError::into_inner)
    }
}

/// Assigns the MAC and IP addresses of a machine's new interface, and brings it up.
fn set_up_machine(namespace: &Namespace, plug: &Plug) -> LabResult<()> {
    let mut netlink = open_netlink(namespace)?;
    let found = netlink.0.link(&plug.interface).doing("its interface")?;
    let index = found.ok_or_else(|| LabError::new("its interface has not arrived"))?.index;
    netlink.0.set_mac(index, plug.mac).doing("its interface")?;
    for (address, prefix) in &plug.addresses {
        let mut address = IfAddress::new(index, *address, *prefix);
        if address.address.is_ipv6() {
            address.flags = netlink::Flags::NODAD;
        }
        if let (IpAddr::V4(v4), 1..=30) = (address.address, *prefix) {
            address.broadcast = Some(subnet_v4(v4, *prefix).broadcast().into());
        }
        netlink.0.add_address(&address).doing("its address")?;
    }
    netlink.0.set_up(index, true).doing("its interface")
}

/// Brings up the loopback interface of a new namespace.
pub(super) fn set_up_loopback(namespace: &Namespace) -> LabResult<()> {
    let mut netlink = open_netlink(namespace)?;
    let found = netlink.0.link("lo").doing("the loopback interface")?;
    let index = found.ok_or_else(|| LabError::new("no loopback interface"))?.index;
    netlink.0.set_up(index, true).doing("the loopback interface")
}
