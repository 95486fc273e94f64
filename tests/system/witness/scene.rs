//! Two nodes, and a witness that has only a direct link to each of them.
//!
//! ```text
//!   client ──[lan]──┬───────────────┐
//!                  pi ──[pair]── laptop      heartbeats: pair, and each node's way to the witness
//!                   └─── pico ──────┘        (two networks of their own, or two null-modems)
//! ```
use crate::world::{
    Config, GROUP, Link, NODES, SOON, Scene, SceneBuilder, VIRTUAL, lan_machine, machine, port,
};
use latido_lab::CLIENT;
use rustix::process::Signal;
use std::net::IpAddr;
use std::time::Duration;

pub(crate) const WITNESS: &str = "pico";
/// The margin on top of the bound, for latency, scheduling, adding the address and polling.
const ALLOWANCE: Duration = Duration::from_millis(100);

/// How the witness is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WitnessLink {
    Udp,
    Serial,
}

/// Two running nodes and their witness.
pub(crate) type Cluster = crate::world::Cluster<WitnessLink>;

fn machines(way: WitnessLink) -> Scene {
    let node = |number: u8, name: &str, third: &str| {
        let mut ports = vec![
            port("lan", "eth0", [10, 77, 0, number]),
            port("pair", "eth1", [10, 78, 0, number]),
        ];
        if way == WitnessLink::Udp {
            ports.push(port(third, "eth2", [10, 78 + number, 0, number]));
        }
        machine(name, ports)
    };
    let (builder, ports) = match way {
        WitnessLink::Udp => (
            SceneBuilder::networks(&["lan", "pair", "left", "right"]),
            vec![port("left", "eth1", [10, 79, 0, 9]), port("right", "eth2", [10, 80, 0, 9])],
        ),
        WitnessLink::Serial => (
            SceneBuilder::networks(&["lan", "pair"])
                .serial_cable("pi", WITNESS)
                .serial_cable("laptop", WITNESS),
            Vec::new(),
        ),
    };
    builder
        .nodes([node(1, "pi", "left"), node(2, "laptop", "right"), machine(WITNESS, ports)])
        .client(lan_machine(CLIENT, 10))
        .build()
}

/// The configuration of two nodes and the witness.
pub(crate) fn text(
    cluster: &str,
    nodes: [&str; 2],
    group: &str,
    address: IpAddr,
    links: &[Link],
) -> String {
    let head = Config {
        name: cluster,
        nodes: &nodes,
        witness: Some(WITNESS),
        timing: "interval=50ms dead=500ms initial_dead=5s",
        key_file: "keys",
        links,
        ..Config::MAJORITY
    };
    format!(
        "{head}[[group]]\nname = \"{group}\"\nprefer = {nodes:?}\nfailback = \"manual\"\n\
         resources = [{{ address = \"{address}/24\", interface = \"eth0\", stop_timeout = \
         \"100ms\" }}]\n"
    )
}

impl Cluster {
    /// Starts all three, and waits until `pi` owns the group and has the witness's vote.
    pub(crate) fn running(way: WitnessLink) -> Cluster {
        let scene = machines(way);
        scene.serve(VIRTUAL);
        let third = match way {
            WitnessLink::Udp => Link::Udp("eth2"),
            WitnessLink::Serial => Link::Serial(115_200),
        };
        scene.toml(&text("test", NODES, GROUP, VIRTUAL, &[Link::Udp("eth1"), third]));
        assert_eq!(scene.summary()["witnesses"][0], WITNESS);
        let trio = Cluster::of(scene, way).timed(ALLOWANCE).watched();
        trio.start_witness();
        for node in NODES {
            trio.start(node);
        }
        trio.settled(GROUP, "pi");
        trio.wait_vote(0);
        trio.wait_witness(WITNESS, "alive");
        trio
    }

    /// Starts `latido witness` on its links to both nodes.
    pub(crate) fn start_witness(&self) {
        let device = |cable| self.lab.serial_device(cable).display().to_string();
        let (kind, [one, two]) = match self.setup {
            WitnessLink::Udp => ("--udp", ["eth1", "eth2"].map(str::to_owned)),
            WitnessLink::Serial => ("--serial", [0, 1].map(device)),
        };
        let runtime = self.runtime_dir(WITNESS);
        self.spawn_witness(WITNESS, &["-v", "--runtime-dir", &runtime, kind, &one, kind, &two]);
    }

    /// Kills the witness, and waits for its exit.
    pub(crate) fn kill_witness(&self) {
        let node = self.node(WITNESS);
        let ours = |command: &[String]| command.iter().any(|word| word == "witness");
        let running = || node.processes().into_iter().find(|one| ours(&one.command));
        node.signal(running().expect("a witness").pid, Signal::KILL).unwrap();
        self.wait("the end of the witness", || {
            running().is_none_or(|one| one.state == 'Z').then_some(())
        });
    }

    /// Waits until the witness logs a vote after byte `from` of its log.
    pub(crate) fn wait_vote(&self, from: usize) {
        self.logged(WITNESS, from, &["has the vote for group"]);
    }
}

/// Longer than any lease, and than a witness's wait after its start.
pub(crate) const LONG: Duration = Duration::from_secs(15);
const _: () = assert!(LONG.as_secs() < SOON.as_secs(), "what ends a blackout is waited for");
