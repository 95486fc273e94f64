//! Rule `majority` with a web server and a service that ignores a stop. However the owner fails,
//! its peer starts them promptly, but only after their processes are gone.
use super::scene::{NGINX, configure, etc};
use crate::world::safety::TWO_OWNERS;
use crate::world::{Config, NODES, SceneBuilder, group_of, lan_machine};
use latido_lab::{CROSSOVER, LAN};
use rustix::process::Signal;
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

const VIRTUAL: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 101));
const WITNESS: &str = "witness";

/// A service that ignores SIGTERM, so its stop hangs.
const STUBBORN: &str = "#!/bin/sh
pid=$(dirname $0)/stubborn.pid
case $1 in
start)
  setsid sh -c 'trap \"\" TERM; while :; do sleep 0.1; done' stubborn </dev/null >/dev/null 2>&1 &
  echo $! > $pid;;
stop) while kill $(cat $pid) 2>/dev/null; do sleep 0.1; done;;
status) if kill -0 $(cat $pid) 2>/dev/null; then echo running; else echo stopped; exit 3; fi;;
esac
";

/// A fault of the owner.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum OwnerFault {
    /// All of the owner's cables are unplugged.
    CutOff,
    /// The owner's engine hangs while its supervisor keeps running.
    Frozen,
    /// Its engine is killed, and the next one adopts the running resources.
    Killed,
    /// The owner loses power.
    PowerCut,
}

const FAULTS: [OwnerFault; 4] =
    [OwnerFault::CutOff, OwnerFault::Frozen, OwnerFault::Killed, OwnerFault::PowerCut];

type Cluster = crate::world::Cluster<StubbornGroup>;

/// Two nodes and a witness, whose group has [`STUBBORN`].
struct StubbornGroup;

impl Cluster {
    fn running() -> Cluster {
        let scene = SceneBuilder::pair().nodes([lan_machine(WITNESS, 4)]).build();
        let etc = etc(&scene);
        // Default times.
        let head = Config { witness: Some(WITNESS), key_file: "keys", ..Config::MAJORITY };
        scene.toml(&format!(
            "{head}[[group]]\nname = \"web\"\nfailback = \"manual\"\nresources = [\n  \
             {{ address = \"{VIRTUAL}/24\", interface = \"eth0\" }},\n  {{ run = [{}] }},\n  \
             {{ script = \"{etc}/init.d/stubborn\", stop_timeout = \"1m\" }},\n]\n",
            NGINX.command.replace("{etc}", &etc)
        ));
        for node in NODES {
            configure(&scene, node, &NGINX);
            scene.write(node, "etc/init.d/stubborn", STUBBORN);
        }
        scene.spawn_witness(WITNESS, &["--udp", "eth0"]);
        let trio = Cluster::of(scene, StubbornGroup).timed(Duration::ZERO);
        NODES.iter().for_each(|node| trio.scene.start(node));
        trio
    }

    /// The number of the group's processes on a node.
    fn alive(&self, node: &str) -> usize {
        let all = self.scene.node(node).processes();
        let ours = |word: &String| word == "stubborn" || word.starts_with("nginx:");
        all.iter().filter(|one| one.state != 'Z' && one.command.iter().any(ours)).count()
    }

    /// Waits until one node runs the whole group, and both nodes and the witness hear each other.
    fn settled(&self) -> &'static str {
        self.scene.wait("one owner, and all voters heard", || {
            let owner = NODES.into_iter().find(|node| {
                let status = self.scene.status(node);
                let group = group_of(&status, "web").cloned().unwrap_or_default();
                group["owner"] == **node && group["local"] == "running" && self.alive(node) >= 3
            })?;
            let heard = |node: &&str| {
                let status = self.scene.status(node);
                // A node does not vote for a while after it boots.
                let group = group_of(&status, "web").cloned().unwrap_or_default();
                if !group["blind_left_ms"].is_null() {
                    return false;
                }
                let all =
                    status["nodes"].as_array().into_iter().chain(status["witnesses"].as_array());
                let mut others = all.flatten().filter(|one| one["me"] != true);
                others.all(|one| one["state"] == "alive" && one["votes"] != false)
            };
            NODES.iter().all(heard).then_some(owner)
        })
    }

    /// Injects a fault, and returns for how long no node ran the group.
    fn inject(&self, fault: OwnerFault) -> Duration {
        let owner = self.settled();
        let other = NODES.into_iter().find(|node| *node != owner).expect("two of them");
        let node = self.scene.node(owner);
        let engine = node.engine().expect("an engine").pid;
        let at = Instant::now();
        match fault {
            OwnerFault::CutOff => [LAN, CROSSOVER]
                .iter()
                .for_each(|network| node.set_cable(network, false).expect("pulled")),
            OwnerFault::Frozen => node.signal(engine, Signal::STOP).expect("stopped"),
            OwnerFault::Killed => node.signal(engine, Signal::KILL).expect("killed"),
            OwnerFault::PowerCut => _ = node.power_cut().expect("cut"),
        }
        if fault == OwnerFault::Killed {
            assert_eq!(self.settled(), owner, "the next engine goes on");
            return Duration::ZERO;
        }
        let took = self.scene.wait(format!("{other} to run the group after {fault:?}"), || {
            // Look at the new owner first: anything still on the old one afterwards was on both.
            let (new, old) = (self.alive(other), self.alive(owner));
            assert!(
                new == 0 || old == 0,
                "{TWO_OWNERS}: {fault:?}: {new} processes on {other}, {old} on {owner}"
            );
            (new >= 3).then(|| at.elapsed())
        });
        match fault {
            OwnerFault::CutOff => [LAN, CROSSOVER]
                .iter()
                .for_each(|network| node.set_cable(network, true).expect("plugged in")),
            OwnerFault::Frozen => node.signal(engine, Signal::CONT).expect("goes on"),
            OwnerFault::PowerCut => self.scene.boot(owner),
            OwnerFault::Killed => {}
        }
        assert_eq!(self.settled(), other);
        assert_eq!(self.alive(owner), 0, "{fault:?}");
        took
    }
}

#[test]
fn no_service_runs_on_both_nodes_however_the_owner_fails() {
    let trio = Cluster::running();
    assert!(trio.bound <= Duration::from_secs(4), "default times: {:?}", trio.bound);
    for fault in FAULTS {
        trio.inject(fault);
    }
}

#[test]
fn a_status_query_that_outlasts_the_lease_does_not_stop_the_group_at_an_engine_restart() {
    let trio = Cluster::running();
    let (scene, owner) = (&trio.scene, trio.settled());
    scene.write(owner, "etc/init.d/stubborn", &STUBBORN.replace("status)", "status) sleep 3;"));
    let service = || std::fs::read(scene.path(owner, "etc/init.d/stubborn.pid")).expect("a PID");
    let (before, from) = (service(), scene.log(owner).len());
    trio.inject(OwnerFault::Killed);
    scene.logged(owner, from, &["stubborn: already running"]);
    assert_eq!((trio.settled(), service()), (owner, before));
}

#[test]
#[ignore = "prints figures for docs/performance.md"]
fn figures_of_takeovers_with_services() {
    let trio = Cluster::running();
    // Alternate the faults, because repeated engine crashes would trigger the restart back-off.
    let runs = std::env::var("LATIDO_RUNS").ok().and_then(|runs| runs.parse().ok()).unwrap_or(50);
    let rounds: Vec<[Duration; 4]> =
        (0..runs).map(|_| FAULTS.map(|fault| trio.inject(fault))).collect();
    // A killed engine moves nothing, so there is no time to measure.
    for (place, fault) in
        FAULTS.into_iter().enumerate().filter(|(_, fault)| *fault != OwnerFault::Killed)
    {
        let mut all: Vec<Duration> = rounds.iter().map(|round| round[place]).collect();
        all.sort();
        let [median, least, most, bound] =
            [all[runs / 2], all[0], all[runs - 1], trio.bound].map(|time| time.as_secs_f64());
        let fault = match fault {
            OwnerFault::CutOff => "cut off",
            OwnerFault::Frozen => "frozen",
            OwnerFault::Killed => "killed",
            OwnerFault::PowerCut => "power cut",
        };
        println!("| {fault} | {median:.2} ({least:.2}-{most:.2}) | {bound:.2} |");
    }
}
