//! A pair on a power strip that both nodes control.
use crate::world::{Config, Link, PROGRAM, Scene, VIRTUAL, node_of};
use latido_lab::outlet::{OutletAnswer, Outlets};
use latido_lab::{CROSSOVER, LAN};
use serde_json::Value;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Two nodes, three links, and a group that prefers `pi`. The fence timeout is two seconds, so the
/// node that fences second waits for 3.1 s.
const CONFIG: Config = Config {
    timing: "interval=50ms warn=500ms dead=1s initial_dead=3s",
    links: &[Link::Udp("eth0"), Link::Udp("eth1"), Link::Serial(115_200)],
    tables: r#"[[fence]]
nodes = ["pi", "laptop"]
command = ["PROGRAM", "lab-outlet", "SOCKET"]
timeout = "2s"
test_every = "200ms"
[self_fence]
command = ["PROGRAM", "lab-outlet", "SOCKET"]
[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "manual"
resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { service = "stubborn", script_dirs = ["{dir}/init.d"], stop_timeout = "500ms" },
]
"#,
    ..Config::PAIR
};

/// A service whose stop fails while the node has the file `stubborn`.
const STUBBORN: &str = r#"#!/bin/sh
case $1 in
start) : > {dir}/run/service;;
stop) if [ -e {dir}/run/stubborn ]; then echo "I stay"; exit 1; fi; rm -f {dir}/run/service;;
status) if [ -e {dir}/run/service ]; then echo running; else echo stopped; exit 3; fi;;
esac
"#;

/// The state shared by the power strip and the test.
pub(crate) struct PowerStrip {
    scene: Arc<Scene>,
    /// All links between the nodes are cut, even after a node reboots.
    cut: AtomicBool,
    /// The power strip fails every command.
    broken: AtomicBool,
    orders: Mutex<Vec<(Instant, String)>>,
}

/// The pair, its power strip and a client.
pub(crate) type Cluster = crate::world::Cluster<ServedStrip>;

/// The power strip, and the server that takes its commands.
pub(crate) struct ServedStrip {
    _outlets: Outlets,
    strip: Arc<PowerStrip>,
}

impl PowerStrip {
    /// Executes a command of the power strip. `on` also starts the node's daemon. After `reset`,
    /// the node stays off until the test boots it.
    fn switch(&self, action: &str, name: &str) -> OutletAnswer {
        if self.broken.load(Ordering::Acquire) {
            return Err("the strip does not answer".to_owned());
        }
        if action != "monitor" {
            let order = format!("{action} {name}");
            self.orders.lock().unwrap().push((Instant::now(), order));
        }
        let node = self.scene.node(name);
        let text = |why: latido_lab::LabError| why.to_string();
        match action {
            "off" | "reset" if node.is_on() => {
                node.power_cut().map_err(text)?;
            }
            "off" | "on" | "monitor" | "reset" => {}
            other => return Err(format!("no action {other}")),
        }
        if action == "on" && !node.is_on() {
            node.power_on().map_err(text)?;
            // A boot reconnects the cables, so cut them again.
            self.apply_cut();
            self.scene.start(name);
        }
        Ok(if node.is_on() { "on" } else { "off" }.to_owned())
    }

    fn apply_cut(&self) {
        let cut = self.cut.load(Ordering::Acquire);
        for network in [LAN, CROSSOVER] {
            self.scene.lab.split(network, cut).unwrap();
        }
        self.scene.cut_serial(cut);
    }
}

impl Cluster {
    /// A running pair with a client. `pi` owns the group, and the fence devices have passed their
    /// self-test.
    pub(crate) fn running() -> Cluster {
        Cluster::with("rule = \"fencing\"")
    }

    /// Like [`Cluster::running`], with these lines in `[quorum]`.
    pub(crate) fn with(quorum: &str) -> Cluster {
        let scene = Arc::new(Scene::pair());
        let socket = scene.lab.dir().join("outlets");
        let text = Config { quorum, ..CONFIG }
            .replace("PROGRAM", PROGRAM)
            .replace("SOCKET", &socket.display().to_string());
        scene.serve(VIRTUAL);
        scene.toml(&text);
        for node in ["pi", "laptop"] {
            scene.write(node, "init.d/stubborn", STUBBORN);
        }
        let strip = Arc::new(PowerStrip {
            scene: scene.clone(),
            cut: AtomicBool::new(false),
            broken: AtomicBool::new(false),
            orders: Mutex::default(),
        });
        let shared = Arc::clone(&strip);
        let outlets = Outlets::serve(&socket, move |action, node| shared.switch(action, node));
        let outlets = outlets.unwrap();
        let mut pair = Cluster::of(scene, ServedStrip { _outlets: outlets, strip });
        pair.start_and_settle();
        for node in ["pi", "laptop"] {
            pair.wait_status(node, "the device is tested", |status| {
                let peer = status["nodes"].as_array()?.iter().find(|one| one["me"] == false)?;
                (peer["fence"]["devices"][0]["test"] == "passed").then_some(())
            });
        }
        pair.add_client(latido_lab::CLIENT, pair.slow_client());
        pair.answered_by("pi");
        pair
    }

    /// Waits until `owner` is the only holder of the address and reports the group as running.
    pub(crate) fn wait_owner(&self, owner: &str) {
        self.wait_status(owner, format!("{owner} alone runs the group"), |status| {
            self.is_sole_owner(owner, status).then_some(())
        });
        self.answered_by(owner);
    }

    /// The commands that the power strip has received, except self-tests.
    pub(crate) fn strip_commands(&self) -> Vec<String> {
        self.setup.strip.orders.lock().unwrap().iter().map(|(_, order)| order.clone()).collect()
    }

    /// When the power strip first received this command.
    pub(crate) fn command_time(&self, order: &str) -> Instant {
        let orders = self.setup.strip.orders.lock().unwrap();
        let found = orders.iter().find(|(_, one)| one == order);
        found.unwrap_or_else(|| panic!("nobody said `{order}`: {orders:?}")).0
    }

    /// Makes the power strip fail, or work again.
    pub(crate) fn break_strip(&self, broken: bool) {
        self.setup.strip.broken.store(broken, Ordering::Release);
    }

    /// Cuts or restores every path between the nodes. Clients can still reach both nodes.
    pub(crate) fn cut_paths(&self, cut: bool) {
        self.setup.strip.cut.store(cut, Ordering::Release);
        self.setup.strip.apply_cut();
    }

    /// The fencing state of `other` in the status of `node`.
    pub(crate) fn fence_of(&self, node: &str, other: &str) -> Value {
        node_of(&self.status(node), other).map_or(Value::Null, |node| node["fence"].clone())
    }

    /// Asserts that the nodes never had the address at the same time.
    pub(crate) fn assert_no_overlap(&self) {
        let held = self.lab.ownership().held(VIRTUAL, self.begun, Instant::now());
        assert_eq!(held.both, Duration::ZERO, "{held:?}");
    }

    /// Makes the stop of a node's service fail until its next boot.
    pub(crate) fn make_stop_fail(&self, node: &str) {
        std::fs::write(self.node(node).runtime_dir().join("stubborn"), "").unwrap();
    }
}
