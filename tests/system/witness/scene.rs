//! Two nodes, and a witness that has only a direct link to each of them.
//!
//! ```text
//!   client ──[lan]──┬───────────────┐
//!                  pi ──[pair]── laptop      heartbeats: pair, and each node's way to the witness
//!                   └─── pico ──────┘        (two networks of their own, or two null-modems)
//! ```
use crate::world::safety::Overlap;
use crate::world::stalls::Stalls;
use crate::world::verdict::one_owner;
use crate::world::{
    Config, GROUP, Link, NODES, SOON, Scene, SceneBuilder, VIRTUAL, deref_to_scene, lan_machine,
    machine, port, takeover_bound,
};
use latido_lab::{CLIENT, LabClient};
use rustix::process::Signal;
use std::net::IpAddr;
use std::time::{Duration, Instant};

pub(crate) const WITNESS: &str = "pico";
/// The margin on top of the bound, for latency, scheduling, adding the address and polling.
const ALLOWANCE: Duration = Duration::from_millis(100);

/// How the witness is reached.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum WitnessLink {
    Udp,
    Serial,
}

/// A client on the LAN that sends a request every 2 ms.
pub(crate) struct LanClient {
    client: LabClient,
    since: Instant,
}

impl LanClient {
    pub(crate) fn start(scene: &Scene) -> LanClient {
        scene.safety.set(Overlap::Silent);
        let client = scene.udp_client(CLIENT, Duration::from_millis(2));
        LanClient { client, since: Instant::now() }
    }

    /// Asserts that the client's answers never showed two owners.
    pub(crate) fn assert_single_owner(&self, scene: &Scene) {
        let (from, to) = (self.since, Instant::now());
        // The client started before any node had the address, so the first arrival is not a move.
        let moves = scene.lab.ownership().held(VIRTUAL, from, to).arrivals - 1;
        let answers = self.client.answers(from, to);
        assert!(!answers.is_empty(), "the client was never answered");
        one_owner([(CLIENT, answers)], moves, from).unwrap_or_else(|why| panic!("{why}"));
    }
}

/// Two running nodes and their witness.
pub(crate) struct Trio {
    // Declared first, so that requests stop before the nodes are removed.
    caller: LanClient,
    scene: Scene,
    stalls: Stalls,
    way: WitnessLink,
    pub(crate) bound: Duration,
}

deref_to_scene!(Trio);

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

impl Trio {
    /// Starts all three, and waits until `pi` owns the group and has the witness's vote.
    pub(crate) fn running(way: WitnessLink) -> Trio {
        let scene = machines(way);
        scene.serve(VIRTUAL);
        let third = match way {
            WitnessLink::Udp => Link::Udp("eth2"),
            WitnessLink::Serial => Link::Serial(115_200),
        };
        scene.toml(&text("test", NODES, GROUP, VIRTUAL, &[Link::Udp("eth1"), third]));
        let bound = bound(&scene);
        let caller = LanClient::start(&scene);
        let trio = Trio { caller, scene, stalls: Stalls::start(), way, bound };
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
        let (kind, [one, two]) = match self.way {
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

    /// Asserts that a takeover stayed within the bound from `latido check`, allowing for stalls of
    /// the host.
    pub(crate) fn assert_within_bound(&self, what: &str, since: Instant, until: Instant) {
        self.stalls.assert_within(what, since, until, self.bound + ALLOWANCE);
    }

    /// Asserts that the client's answers never showed two owners.
    pub(crate) fn assert_single_owner(&self) {
        self.caller.assert_single_owner(&self.scene);
    }
}

/// The worst-case takeover time, as computed by `latido check`.
pub(crate) fn bound(scene: &Scene) -> Duration {
    let summary = scene.summary();
    assert_eq!(summary["witnesses"][0], WITNESS, "{summary}");
    takeover_bound(&summary)
}

/// Longer than any lease, and than a witness's wait after its start.
pub(crate) const LONG: Duration = Duration::from_secs(15);
const _: () = assert!(LONG.as_secs() < SOON.as_secs(), "what ends a blackout is waited for");
