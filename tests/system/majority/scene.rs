//! Three voters: two nodes that may own the address, a third that only votes, and two clients.
//!
//! ```text
//!    west ─┐                                   ┌─ east        clients
//!        [west]───trunk───[middle]───trunk───[east]           one LAN of three switches: eth0
//!      pi ─┘                 │                 └─ laptop
//!       │ └──────eth2─────witness─────eth3───────┘ │          a cable between each two of them
//!       └───────────────────eth1───────────────────┘
//! ```
//!
//! Both ends of a cable have the same interface name, because all three voters share one
//! configuration.
use crate::world::safety::Overlap;
use crate::world::{
    Config, GROUP, Link, NODES, SOON, Scene, SceneBuilder, VIRTUAL, group_of, machine, ms, port,
};
use latido_lab::trunk::{CableDirection, SwitchCable};
use latido_lab::{LabClient, wait};
use latido_platform::bpf::{BpfDirection, BpfProgram, attached};
use latido_platform::netlink::NetlinkSocket;
use rustix::process::{Pid, Signal};
use serde_json::Value;
use std::time::{Duration, Instant};

/// The host name of the third voter.
pub(crate) const WITNESS: &str = "witness";
pub(crate) const CLIENTS: [&str; 2] = ["west", "east"];

/// The kind of the third voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Third {
    /// A node like the others, which no group prefers.
    Node,
    /// `latido witness`.
    Witness,
}

/// The cluster's timing settings.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Timing {
    pub(crate) interval: Duration,
    pub(crate) dead: Duration,
    pub(crate) stop: Duration,
}

/// The margin on top of the bound, for latency, scheduling and adding the address.
const ALLOWANCE: Duration = ms(20);

/// The shortest supported times.
pub(crate) const FAST: Timing = Timing { interval: ms(10), dead: ms(30), stop: ms(10) };

/// Three running voters and their clients.
pub(crate) type Cluster = crate::world::Cluster<Setup>;

/// The settings of the three.
pub(crate) struct Setup {
    third: Third,
    pub(crate) timing: Timing,
}

/// Builds the network shown in the module documentation.
fn machines() -> Scene {
    let voter = |number: u8, name: &str, side: &str, cables: [(&str, u8); 2]| {
        let cable = |(network, index): (&str, u8)| {
            port(network, &format!("eth{index}"), [10, 77 + index, 0, number])
        };
        let mut ports = vec![port(side, "eth0", [10, 77, 0, number])];
        ports.extend(cables.map(cable));
        machine(name, ports)
    };
    SceneBuilder::networks(&["west", "middle", "east", "pi-laptop", "pi-witness", "laptop-witness"])
        .trunk("west", "middle")
        .trunk("middle", "east")
        .nodes([
            voter(1, "pi", "west", [("pi-laptop", 1), ("pi-witness", 2)]),
            voter(2, "laptop", "east", [("pi-laptop", 1), ("laptop-witness", 3)]),
            voter(3, WITNESS, "middle", [("pi-witness", 2), ("laptop-witness", 3)]),
        ])
        .client(machine("west", vec![port("west", "eth0", [10, 77, 0, 11])]))
        .client(machine("east", vec![port("east", "eth0", [10, 77, 0, 12])]))
        .build()
}

/// The cable between two endpoints. `pi`, `laptop` and `witness` are machines, whose first cable
/// leads to the LAN. `west`, `middle` and `east` are the LAN's switches.
pub(crate) fn wire(one: &str, two: &str) -> SwitchCable {
    let port = |machine: &str, network: &str| SwitchCable::Port {
        machine: machine.into(),
        network: network.into(),
    };
    let pair = format!("{one}-{two}");
    match (one, two) {
        ("west", "middle") | ("middle", "east") => SwitchCable::Trunk(pair),
        ("pi" | "laptop", "laptop" | "witness") => port(one, &pair),
        _ => port(one, two),
    }
}

/// Every cable that heartbeats use.
pub(crate) fn wires() -> Vec<SwitchCable> {
    let ends = [
        ("pi", "west"),
        ("west", "middle"),
        ("witness", "middle"),
        ("middle", "east"),
        ("laptop", "east"),
        ("pi", "laptop"),
        ("pi", "witness"),
        ("laptop", "witness"),
    ];
    ends.map(|(one, two)| wire(one, two)).to_vec()
}

impl Cluster {
    /// Starts all voters, waits for an owner, and starts both clients with this request interval.
    pub(crate) fn running(third: Third, timing: Timing, asking: Duration) -> Cluster {
        let scene = machines();
        scene.safety.set(Overlap::Silent);
        scene.serve(VIRTUAL);
        scene.toml(&text(third, timing));
        let mut trio = Cluster::of(scene, Setup { third, timing }).timed(ALLOWANCE);
        // The first call for a cable is slow, so make it before anything is timed.
        trio.set_cut(&wires(), false);
        trio.start_third();
        NODES.iter().for_each(|node| trio.start(node));
        trio.owner();
        for name in CLIENTS {
            trio.add_client(name, trio.udp_client(name, asking));
        }
        // A node cannot vote right after its start, and needs its own vote to own a group.
        let first = trio.settle();
        trio.move_to(Cluster::peer_of(first));
        for node in NODES {
            let gate = &trio.status(node)["gate"];
            assert_eq!(gate["active"], true, "{gate}");
        }
        trio
    }

    fn start_third(&self) {
        if self.setup.third == Third::Node {
            return self.start(WITNESS);
        }
        // Links are identified by position, so the order must match the nodes' configuration.
        self.spawn_witness(WITNESS, LINKS.map(|name| ["--udp", name]).as_flattened());
    }

    /// Waits until all links are up, the voters agree on an owner, and it has answered both clients
    /// again. Returns the owner, which may change meanwhile if the host stalls.
    pub(crate) fn settle(&self) -> &'static str {
        let since = Instant::now();
        let answered = |owner: &str| {
            let by_owner = |client: &LabClient| {
                let last = client.last_answer();
                last.is_some_and(|(server, at)| server == owner && at > since)
            };
            self.clients().all(by_owner)
        };
        self.wait("one owner, all voters and links in order, both clients answered", || {
            let reported: Option<Vec<&str>> = self
                .lab
                .nodes()
                .iter()
                .filter(|node| node.daemon().is_some())
                .map(|node| healthy_owner(&self.status(node.name())))
                .collect();
            let reported = reported?;
            let owner = reported.first().copied()?;
            (reported.iter().all(|one| *one == owner) && answered(owner)).then_some(owner)
        })
    }

    /// Moves the group to `node`, and waits until the cluster has settled.
    pub(crate) fn move_to(&self, node: &str) {
        self.wait(format!("{node} to own the group"), || {
            let there = self.settle() == node;
            if !there {
                self.latido(node, &["takeover"]);
            }
            there.then_some(())
        });
    }

    /// Waits until exactly one node reports that it runs the group, and returns it.
    pub(crate) fn owner(&self) -> &'static str {
        self.wait("one owner", || {
            let owns = |node: &&str| {
                let status = self.status(node);
                group_of(&status, GROUP)
                    .is_some_and(|group| group["owner"] == **node && group["local"] == "running")
            };
            match NODES.into_iter().filter(owns).collect::<Vec<_>>()[..] {
                [one] => Some(one),
                _ => None,
            }
        })
    }

    /// Cuts or restores both directions of these cables.
    pub(crate) fn set_cut(&self, wires: &[SwitchCable], cut: bool) {
        for wire in wires {
            for way in CableDirection::BOTH {
                self.lab.set_cut(wire, way, cut).unwrap();
            }
        }
    }

    /// Signals all Latido processes on a node within microseconds, and returns the time of the
    /// signal.
    pub(crate) fn signal_daemons(&self, node: &str, signal: Signal) -> Instant {
        let pids = self.daemons(node);
        assert!(pids.len() >= 2, "supervisor and engine of {node}: {pids:?}");
        let at = Instant::now();
        for pid in pids {
            // A companion dies with its engine.
            let sent = rustix::process::kill_process(pid, signal);
            assert!(matches!(sent, Ok(()) | Err(rustix::io::Errno::SRCH)), "{sent:?}");
        }
        at
    }

    /// Detaches the lease gate from all interfaces of a node.
    pub(crate) fn detach_gate(&self, node: &str) {
        let taken = self.node(node).inside(|| {
            let links = NetlinkSocket::open().expect("netlink").links().expect("a list");
            let mut taken = 0;
            for (link, side) in
                links.iter().flat_map(|link| BpfDirection::BOTH.map(|side| (link, side)))
            {
                for id in attached(link.index, side).expect("Linux 6.6") {
                    let program = BpfProgram::find(id).expect("root").expect("it is loaded");
                    program.detach(link.index, side).expect("detached");
                    taken += 1;
                }
            }
            taken
        });
        assert!(taken.unwrap() >= 6, "three interfaces, two sides");
    }

    /// The processes of a node's daemon, the supervisor first.
    fn daemons(&self, node: &str) -> Vec<Pid> {
        let all = self.node(node).processes();
        let ours = all
            .iter()
            .filter(|one| one.state != 'Z' && !one.command.iter().any(|word| word == "lab-serve"));
        ours.filter_map(|one| Pid::from_raw(one.pid)).collect()
    }

    /// Waits until no daemon is left on a node.
    pub(crate) fn wait_daemons_gone(&self, node: &str) {
        wait::until(SOON, "the killed daemon to go", || {
            self.daemons(node).is_empty().then_some(())
        })
        .unwrap();
    }

    /// The other of the two nodes.
    pub(crate) fn peer_of(node: &str) -> &'static str {
        NODES[usize::from(NODES[0] == node)]
    }

    /// Asserts that the clients never saw two owners in this period.
    pub(crate) fn assert_single_owner_in(&self, what: &str, from: Instant, to: Instant) {
        if let Err(why) = self.judge(from, to) {
            panic!("{what}: {why}");
        }
    }

    /// Waits for the first answer from `node` to a request sent after `since`, and returns its
    /// time.
    pub(crate) fn first_answer(&self, node: &str, since: Instant) -> Instant {
        self.wait(format!("an answer of {node}"), || {
            let now = Instant::now();
            let answers = self.clients().flat_map(|client| client.answers(since, now));
            answers.filter(|one| one.server == node && one.asked > since).map(|one| one.at).min()
        })
    }

    /// When `node` last answered a client.
    pub(crate) fn last_answer(&self, node: &str, since: Instant) -> Instant {
        let now = Instant::now();
        let answers = self.clients().flat_map(|client| client.answers(since, now));
        answers.filter(|one| one.server == node).map(|one| one.at).max().unwrap_or(since)
    }

    /// Cuts a node's cables and kills its daemons within microseconds. Its interfaces are removed
    /// only in [`Cluster::reboot`], because that holds a kernel lock which the other nodes need to add
    /// the address. Real machines do not share that lock.
    pub(crate) fn power_cut(&self, node: &str) -> Instant {
        let ours = |wire: &SwitchCable| match wire {
            SwitchCable::Port { machine, network } => machine == node || network.contains(node),
            SwitchCable::Trunk(_) => false,
        };
        let at = Instant::now();
        self.set_cut(&wires().into_iter().filter(ours).collect::<Vec<_>>(), true);
        self.signal_daemons(node, Signal::KILL);
        at
    }

    /// Boots a node after [`Cluster::power_cut`].
    pub(crate) fn reboot(&self, node: &str) {
        self.node(node).power_cut().unwrap();
        self.boot(node);
        // Restore the other nodes' ends of the cables. Its own ends are new.
        self.set_cut(&wires(), false);
    }
}

/// The owner, if `status` shows a healthy cluster.
fn healthy_owner(status: &Value) -> Option<&'static str> {
    let up = |link: &Value| link["state"] == "up";
    let fine = |voter: &Value| {
        let links = voter["links"].as_array().map_or(&[][..], Vec::as_slice);
        // Each peer is reached over the LAN and one direct cable.
        let heard = voter["state"] == "alive" && links.iter().filter(|link| up(link)).count() == 2;
        voter["me"] == true || heard && voter["config_differs"] == false
    };
    let witnesses = status["witnesses"].as_array();
    let nodes = status["nodes"].as_array()?.iter();
    let all: Vec<&Value> = nodes.chain(witnesses.into_iter().flatten()).collect();
    let group = group_of(status, GROUP)?;
    let healthy = status["ready"] == true && all.len() == 3 && group["state"] == "running";
    let owner = NODES.into_iter().find(|node| group["owner"] == **node)?;
    (healthy && all.into_iter().all(fine)).then_some(owner)
}

/// The interfaces that heartbeats use. Not every machine has all of them.
const LINKS: [&str; 4] = ["eth0", "eth1", "eth2", "eth3"];

/// The configuration shared by all nodes.
fn text(third: Third, timing: Timing) -> String {
    let voters = match third {
        Third::Node => Config { nodes: &["pi", "laptop", WITNESS], ..Config::MAJORITY },
        Third::Witness => Config { witness: Some(WITNESS), ..Config::MAJORITY },
    };
    let (interval, dead) = (timing.interval.as_millis(), timing.dead.as_millis());
    let head = Config {
        timing: &format!("interval={interval}ms dead={dead}ms initial_dead=5s"),
        key_file: "keys",
        links: &LINKS.map(Link::Udp),
        ..voters
    };
    format!(
        "{head}\
         [[group]]\nname = \"{GROUP}\"\nprefer = [\"pi\", \"laptop\"]\nfailback = \"manual\"\n\
         resources = [\n  {{ address = \"{VIRTUAL}/24\", interface = \"eth0\", \
         stop_timeout = \"{}ms\" }},\n]\n",
        timing.stop.as_millis()
    )
}
