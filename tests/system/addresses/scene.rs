//! A pair that serves one address, and a client of it.
use crate::world::{Config, GROUP, Link, SceneBuilder, VIRTUAL};
use latido_lab::CLIENT;
use latido_lab::client::Probe;
use latido_platform::neighbour::{AddressHolder, ETHERTYPE_ARP, ETHERTYPE_IPV6, holder};
use latido_platform::netlink::{IfAddress, Interface, NetlinkSocket};
use latido_platform::packet;
use std::net::{IpAddr, Ipv6Addr};
use std::sync::mpsc::{RecvTimeoutError, Sender, channel};
use std::thread::JoinHandle;
use std::time::Duration;

pub(crate) const VIRTUAL_V6: IpAddr = IpAddr::V6(Ipv6Addr::new(0xfd00, 0x77, 0, 0, 0, 0, 0, 0x100));
pub(crate) const CLIENT_V6: Ipv6Addr = Ipv6Addr::new(0xfd00, 0x77, 0, 0, 0, 0, 0, 3);

/// The settings of a pair.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Setup {
    /// Use the IPv6 address.
    pub(crate) v6: bool,
    /// Additional TOML keys of the address resource.
    pub(crate) keys: &'static str,
}

impl Setup {
    pub(crate) fn address(self) -> IpAddr {
        if self.v6 { VIRTUAL_V6 } else { VIRTUAL }
    }
}

/// A pair in which `pi` owns the group, with a client.
pub(crate) type Cluster = crate::world::Cluster<Setup>;

impl Cluster {
    pub(crate) fn running(setup: Setup) -> Cluster {
        let mut builder = SceneBuilder::pair();
        let machines = builder.plan.nodes.iter_mut().chain(&mut builder.plan.clients);
        for (number, machine) in (1..).zip(machines) {
            let own = Ipv6Addr::new(0xfd00, 0x77, 0, 0, 0, 0, 0, number);
            machine.ports[0].addresses.push((own.into(), 64));
        }
        let scene = builder.build();
        let (address, bits) = (setup.address(), if setup.v6 { 64 } else { 24 });
        scene.serve(address);
        let head = Config {
            timing: "interval=50ms dead=600ms initial_dead=10s",
            key_file: "keys",
            links: &[Link::Udp("eth1"), Link::Serial(115_200)],
            ..Config::PAIR
        };
        scene.toml(&format!(
            "{head}[[group]]\nname = \"{GROUP}\"\nfailback = \"manual\"\nresources = \
             [{{ address = \"{address}/{bits}\", interface = \"eth0\"{} }}]\n",
            setup.keys
        ));
        scene.start_and_settle();
        let mut pair = Cluster::of(scene, setup);
        pair.add_client(CLIENT, pair.scene.client(Probe::Udp, address));
        pair.answered_by("pi");
        pair
    }

    /// Every assignment of the address on a node.
    pub(crate) fn assignments(&self, node: &str) -> Vec<IfAddress> {
        assignments(self, node, self.setup.address())
    }

    /// A node's current network interfaces.
    pub(crate) fn links(&self, node: &str) -> Vec<Interface> {
        let list = || NetlinkSocket::open().expect("netlink").links().expect("a list");
        self.node(node).inside(list).expect("it is on")
    }

    /// Starts a thread that deletes the address from a node at this interval.
    pub(crate) fn start_deleting(&self, node: &str, every: Duration) -> AddressDeleter {
        let (stop, stopped) = channel::<()>();
        let address = self.setup.address();
        // The socket stays in the node's network namespace.
        let open = || NetlinkSocket::open().expect("netlink");
        let mut socket = self.node(node).inside(open).expect("it is on");
        let thread = std::thread::spawn(move || {
            let mut times = 0;
            while stopped.recv_timeout(every) == Err(RecvTimeoutError::Timeout) {
                for place in socket.addresses().expect("a list") {
                    if place.address == address {
                        times += u32::from(socket.delete_address(&place).expect("removed"));
                    }
                }
            }
            times
        });
        AddressDeleter { stop, thread }
    }

    /// Starts capturing announcements of the address on the client's machine.
    pub(crate) fn listen(&self) -> Listener {
        let v6 = self.setup.address().is_ipv6();
        let open = move || {
            let index = eth0();
            let ethertype = if v6 { ETHERTYPE_IPV6 } else { ETHERTYPE_ARP };
            packet::PacketSocket::receiver(index, ethertype).expect("a packet socket")
        };
        Listener { socket: self.lab.client(CLIENT).run(open), address: self.setup.address() }
    }

    /// Sends a frame from the client's machine.
    pub(crate) fn send(&self, frame: Vec<u8>) {
        self.lab.client(CLIENT).run(move || {
            let socket = packet::PacketSocket::sender().expect("a packet socket");
            socket.send(eth0(), &frame).expect("sent");
        });
    }

    /// The Ethernet address of a node's `eth0`.
    pub(crate) fn mac(&self, node: &str) -> [u8; 6] {
        let links = self.links(node);
        links.iter().find(|link| link.name == "eth0").and_then(|link| link.mac).expect("Ethernet")
    }

    /// Writes settings of the client's machine, below `/proc/sys/net`.
    pub(crate) fn set_client(&self, settings: &'static [(&'static str, &'static str)]) {
        self.lab.client(CLIENT).run(move || {
            for (file, value) in settings {
                std::fs::write(format!("/proc/sys/net/{file}"), value).expect("set");
            }
        });
    }
}

fn eth0() -> u32 {
    let mut socket = NetlinkSocket::open().expect("netlink");
    socket.link("eth0").expect("asked").expect("there").index
}

fn assignments(pair: &Cluster, node: &str, wanted: IpAddr) -> Vec<IfAddress> {
    let list = move || {
        let mut all = NetlinkSocket::open().expect("netlink").addresses().expect("a list");
        all.retain(|address| address.address == wanted);
        all
    };
    pair.node(node).inside(list).expect("it is on")
}

/// A thread that keeps deleting an address.
pub(crate) struct AddressDeleter {
    stop: Sender<()>,
    thread: JoinHandle<u32>,
}

impl AddressDeleter {
    /// Stops the thread, and returns the number of deletions.
    pub(crate) fn end(self) -> u32 {
        drop(self.stop);
        self.thread.join().expect("no panic")
    }
}

/// A capture of the announcements of an address on the LAN.
pub(crate) struct Listener {
    socket: packet::PacketSocket,
    address: IpAddr,
}

impl Listener {
    /// The announcements since the last call.
    pub(crate) fn heard(&self) -> Vec<AddressHolder> {
        let mut heard = Vec::new();
        let mut buffer = [0; 2048];
        // The socket returns one error after the interface was down. The next call reads the rest.
        while let Ok(Some(frame)) = self.socket.receive(&mut buffer) {
            heard.extend(holder(frame).filter(|one| one.address == self.address));
        }
        heard
    }
}
