//! Clients of the virtual address, and its holders.
use super::{PORT, PROGRAM, Scene, VIRTUAL, ms};
use latido_lab::client::{ClientPlan, LabClient, Probe};
use latido_lab::{CLIENT, Lab, wait};
use latido_platform::netlink::NetlinkSocket;
use latido_platform::tap::{OFFLOAD_HEADER, Tap};
use serde_json::Value;
use std::net::{IpAddr, SocketAddr};
use std::time::{Duration, Instant};

impl Scene {
    /// Makes each node answer at `address` while it holds that address. Takes effect at the next
    /// [`Scene::start`].
    pub fn serve(&self, address: IpAddr) {
        let address = SocketAddr::from((address, PORT));
        *self.served.lock().expect("no panic while it is held") = Some(address);
    }

    pub(super) fn spawn_service(&self, node: &str, address: SocketAddr) {
        let node = self.node(node);
        if node.processes().iter().any(|one| one.command.iter().any(|word| word == "lab-serve")) {
            return;
        }
        let (port, address) = (address.port().to_string(), address.ip().to_string());
        let command = [PROGRAM, "lab-serve", node.name(), &port, &address];
        node.spawn("service", command).unwrap_or_else(|why| panic!("{why}"));
    }

    /// A client that sends a request to `address` every millisecond.
    pub fn client(&self, probe: Probe, address: IpAddr) -> LabClient {
        let question = ClientPlan::every_millisecond(probe, SocketAddr::from((address, PORT)));
        self.client_on(CLIENT, question)
    }

    /// A client that asks [`VIRTUAL`] every 10 ms, for tests that measure no outage. Clients,
    /// relays and services have real-time priority: a few at the full rate starve the tests.
    pub fn slow_client(&self) -> LabClient {
        self.udp_client(CLIENT, ms(10))
    }

    /// A client on `machine` that sends a UDP request to [`VIRTUAL`] at this interval.
    pub fn udp_client(&self, machine: &str, interval: Duration) -> LabClient {
        let plan = ClientPlan::every_millisecond(Probe::Udp, SocketAddr::from((VIRTUAL, PORT)));
        self.client_on(machine, ClientPlan { interval, ..plan })
    }

    /// A client on any of the plan's client machines.
    pub fn client_on(&self, machine: &str, plan: ClientPlan) -> LabClient {
        let client = LabClient::start(self.lab.client(machine), plan);
        let client = client.unwrap_or_else(|why| panic!("{why}"));
        self.safety.add_client(plan.target.ip(), client.shared_record());
        client
    }

    /// Waits for the client's next answer from `node`, and returns its time.
    pub fn answered_by(&self, client: &LabClient, node: &str) -> Instant {
        let since = Instant::now();
        self.wait(format!("the client to be answered by {node}"), || {
            client.last_answer().filter(|(name, at)| name == node && *at > since).map(|(_, at)| at)
        })
    }

    /// The nodes whose kernels have the address now.
    pub fn holders(&self, address: IpAddr) -> Vec<String> {
        self.lab.ownership().holders(address)
    }

    /// Waits until only `node` has the address, and returns since when. That time comes from the
    /// address history, because a power cut can block the test until long after the takeover.
    pub fn held_alone(&self, address: IpAddr, node: &str) -> Instant {
        self.wait(format!("{node} to have the address"), || {
            (self.holders(address) == [node]).then_some(())?;
            let all = self.lab.ownership().of(address);
            all.iter().map(|holding| holding.until.unwrap_or(holding.from)).max()
        })
    }

    /// Waits until only `node` has [`VIRTUAL`], and returns since when.
    pub fn taken_by(&self, node: &str) -> Instant {
        self.held_alone(VIRTUAL, node)
    }

    /// Asserts that exactly `owner`, or no node, has [`VIRTUAL`] throughout `period`.
    pub fn assert_holder_stays(&self, owner: Option<&str>, period: Duration) {
        wait::never(period, "the address has moved", || {
            let holders = self.holders(VIRTUAL);
            (holders.iter().map(String::as_str).ne(owner)).then_some(holders)
        })
        .unwrap();
    }

    /// Whether only `node` has [`VIRTUAL`], and its `status` shows that it runs the first group.
    pub fn is_sole_owner(&self, node: &str, status: &Value) -> bool {
        let group = &status["groups"][0];
        group["owner"] == node && group["local"] == "running" && self.holders(VIRTUAL) == [node]
    }

    /// Waits until [`Scene::is_sole_owner`] holds.
    pub fn wait_sole_owner(&self, node: &str) {
        self.wait(format!("{node} alone to own the group"), || {
            self.is_sole_owner(node, &self.status(node)).then_some(())
        });
    }
}

/// Sends a gratuitous ARP request (RFC 5227) for [`VIRTUAL`] from a node.
pub fn announce(lab: &Lab, node: &str) {
    lab.node(node)
        .inside(|| {
            let link = NetlinkSocket::open().unwrap().link("eth0").unwrap().unwrap();
            let (mac, IpAddr::V4(address)) = (link.mac.unwrap(), VIRTUAL) else { unreachable!() };
            let mut frame = vec![0; OFFLOAD_HEADER];
            frame.extend([0xff; 6]);
            frame.extend(mac);
            frame.extend([0x08, 0x06, 0, 1, 8, 0, 6, 4, 0, 1]);
            frame.extend(mac);
            frame.extend(address.octets());
            frame.extend([0; 6]);
            frame.extend(address.octets());
            Tap::open("eth0").unwrap().send(&frame).unwrap();
        })
        .unwrap();
}
