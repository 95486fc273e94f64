//! A witness for many sites (docs/fleet.md): two real pairs behind NAT, and a data centre.
//!
//! ```text
//!  shop:   pi, laptop ─┐                      ┌─ w1, w2      witnesses
//!  school: east, west ─┴─[lan]─ router ─[wan]─┼─ e1, e2, e3  etcd
//!                                             └─ crowd       simulated pairs, floods
//! ```
//!
//! The witness has a vote-only key of `shop`, and the full key of `school`.
mod crowd;
mod etcd;
mod figures;
mod monitoring;
mod seats;
mod sites;

use crate::world::{Config, Link, SOON, SceneBuilder, daemon_program, machine, port};
use latido_lab::wait;
use serde_json::Value;
use std::fs;
use std::net::IpAddr;
use std::os::unix::fs::PermissionsExt;
use std::path::PathBuf;
use std::time::{Duration, Instant};

/// Each cluster with its nodes and the last byte of its address.
const PAIRS: [(&str, [&str; 2], u8); 2] =
    [("shop", ["pi", "laptop"], 100), ("school", ["east", "west"], 200)];
const WITNESSES: [&str; 2] = ["w1", "w2"];
/// The machines in the data centre, with addresses from 10.99.0.11 upwards.
const DATA_CENTRE: [&str; 6] = ["w1", "w2", "e1", "e2", "e3", "crowd"];
const QUICK: &str = "interval=200ms dead=2s";

fn wan_address(name: &str) -> String {
    format!("10.99.0.{}", 11 + DATA_CENTRE.iter().position(|known| *known == name).unwrap())
}

type Cluster = crate::world::Cluster<Takeovers>;

/// The number of takeovers that the test has caused.
#[derive(Default)]
struct Takeovers(std::cell::Cell<usize>);

impl Cluster {
    /// The pairs run with this `timing`, and the witnesses have their keys but do not run yet.
    fn new(timing: &str) -> Cluster {
        let lan = |last| port("lan", "eth0", [10, 77, 0, last]);
        let wan = |last| port("wan", "eth1", [10, 99, 0, last]);
        let mut nodes = vec![machine("router", vec![lan(254), wan(1)])];
        let paired = PAIRS.iter().flat_map(|pair| pair.1);
        nodes.extend(paired.zip(1..).map(|(name, last)| machine(name, vec![lan(last)])));
        nodes.extend(DATA_CENTRE.iter().zip(11..).map(|(it, last)| machine(it, vec![wan(last)])));
        let scene = SceneBuilder::networks(&["lan", "wan"]).nodes(nodes).build();
        let chain = Cluster::of(scene, Takeovers::default());
        chain.sh(
            "router",
            "echo 1 > /proc/sys/net/ipv4/ip_forward && nft 'add table nat; add chain nat out { type \
             nat hook postrouting priority 100; }; add rule nat out oifname eth1 masquerade random'",
        );
        for (cluster, nodes, last) in PAIRS {
            let keys = format!("use 1\n1 {}\n", format!("{last:02x}").repeat(32));
            let (mut peers, mut vote_only) = (WITNESSES.map(wan_address).to_vec(), "");
            match cluster {
                "shop" => vote_only = "witness = \"dc\"",
                _ => peers.extend(["10.77.0.3".to_owned(), "10.77.0.4".to_owned()]),
            }
            let head = Config {
                name: cluster,
                nodes: &nodes,
                witness: Some("dc"),
                timing,
                key_file: "keys",
                links: &[Link::Udp("eth0")],
                ..Config::MAJORITY
            };
            let text = format!(
                "{head}\
                 [[link]]\nudp = \"unicast\"\ninterface = \"eth0\"\npeers = {peers:?}\n{vote_only}\n\
                 [[group]]\nname = \"till\"\nprefer = {nodes:?}\nfailback = \"manual\"\n\
                 resources = [{{ address = \"10.77.0.{last}/24\", interface = \"eth0\" }}]\n"
            );
            for node in nodes {
                chain.write(node, "latido.toml", &text);
                chain.write(node, "keys", &keys);
                chain.start_node(node);
            }
            chain.install(cluster, &if cluster == "shop" { chain.vote_key() } else { keys });
        }
        chain
    }

    /// Drops the incoming packets that match this nftables expression.
    fn block(&self, machine: &str, packets: &str) {
        let chain = "add table test; add chain test in { type filter hook input priority 0; }";
        self.sh(machine, &format!("nft '{chain}; add rule test in {packets} drop'"));
    }

    fn unblock(&self, machine: &str) {
        self.sh(machine, "nft delete table test");
    }

    fn start_node(&self, node: &str) {
        self.sh(node, "ip route replace default via 10.77.0.254");
        // Set `LATIDO_PREVIOUS` to test that a pair running an earlier release can use this
        // witness.
        match std::env::var("LATIDO_PREVIOUS") {
            Ok(previous) if PAIRS[1].1.contains(&node) => self.start_program(node, &previous),
            _ => self.start(node),
        }
    }

    fn vote_key(&self) -> String {
        self.latido_ok("pi", &["key", "witness", "--config", &self.config_args("pi")[1]])
    }

    /// The path of a cluster's key file. Both witnesses read the same directory.
    fn key_path(&self, cluster: &str) -> PathBuf {
        self.lab.dir().join(format!("clusters/{cluster}.keys"))
    }

    fn install(&self, cluster: &str, keys: &str) {
        let path = self.key_path(cluster);
        fs::create_dir_all(path.parent().unwrap()).unwrap();
        fs::write(&path, keys).unwrap();
        fs::set_permissions(&path, fs::Permissions::from_mode(0o600)).unwrap();
    }

    fn configure(&self, witness: &str, tables: &str) {
        let dir = self.lab.dir().join("clusters");
        let text = format!("name = \"dc\"\nlisten = \"0.0.0.0\"\ncluster_dir = {dir:?}\n{tables}");
        self.write(witness, "witness.toml", &text);
    }

    fn start_witness(&self, witness: &str, tables: &str) {
        self.configure(witness, tables);
        let file = self.path(witness, "witness.toml");
        let program = daemon_program();
        let runtime = self.runtime_dir(witness);
        let command = [&program, "witness", "--config", &file, "--runtime-dir", &runtime];
        self.node(witness).spawn("daemon", command).unwrap();
    }

    /// The process on `machine` that has this argument.
    fn pid(&self, machine: &str, argument: &str) -> i32 {
        let mut all = self.node(machine).processes().into_iter();
        all.find(|one| one.command.iter().any(|word| word == argument)).expect(argument).pid
    }

    /// The witness's status; null if it does not run.
    fn report(&self, witness: &str) -> Value {
        serde_json::from_str(&self.latido(witness, &["witness", "status", "--json"]).1)
            .unwrap_or_default()
    }

    /// Polls `look` until it returns a value. The timeout is longer than a seat takes to move to
    /// another candidate.
    fn eventually<T>(&self, what: &str, mut look: impl FnMut() -> Option<T>) -> T {
        let found = wait::until(SOON * 3, what, || {
            std::thread::sleep(Duration::from_millis(250));
            look()
        });
        found.unwrap_or_else(|why| panic!("{why}"))
    }

    fn report_when(&self, witness: &str, what: &str, fits: impl Fn(&Value) -> bool) -> Value {
        self.eventually(what, || Some(self.report(witness)).filter(&fits))
    }

    /// Waits until one of `witnesses` votes for both pairs, and returns it.
    fn voting(&self, witnesses: &[&'static str]) -> &'static str {
        self.eventually("a witness to vote", || {
            witnesses.iter().copied().find(|witness| {
                let report = self.report(witness);
                PAIRS.iter().all(|pair| site(&report, pair.0)["state"] == "ok")
            })
        })
    }

    /// Cuts the power of both owners, and returns how long the takeover at `shop` took. Also checks
    /// that no address has ever moved or been lost otherwise, or had two owners.
    fn take_over(&self) -> Duration {
        let before = self.setup.0.replace(self.setup.0.get() + 1);
        let address = |last| IpAddr::from([10, 77, 0, last]);
        let cuts = PAIRS.map(|(_, nodes, last)| {
            self.held_alone(address(last), nodes[before % 2]);
            self.cut_power(nodes[before % 2])
        });
        let taken = PAIRS.map(|(cluster, nodes, last)| {
            let taken = self.held_alone(address(last), nodes[1 - before % 2]);
            let held = self.lab.ownership().held(address(last), self.begun, Instant::now());
            assert_eq!(
                (held.both, held.arrivals),
                (Duration::ZERO, before + 2),
                "{cluster}: {held:?}"
            );
            taken
        });
        taken[0] - cuts[0]
    }

    /// Boots the nodes that are off, and waits until they vote again.
    fn repair(&self) {
        let off = PAIRS.iter().flat_map(|pair| pair.1).filter(|node| !self.node(node).is_on());
        let off: Vec<&str> = off.collect();
        for node in &off {
            self.node(node).power_on().unwrap();
            self.start_node(node);
        }
        for node in off {
            self.wait_status(node, "it votes", |status| {
                let group = status["groups"].get(0)?;
                (status["ready"] == true && group["blind_left_ms"].is_null()).then_some(())
            });
        }
    }
}

/// Returns the named cluster in a witness's status, or null if there is none.
fn site<'a>(report: &'a Value, name: &str) -> &'a Value {
    let mut all = report["clusters"].as_array().into_iter().flatten();
    all.find(|site| site["name"] == name).unwrap_or(&Value::Null)
}
