//! Three nodes whose only link is an RS-485 bus.
use super::hub::Hub;
use crate::world::{Config, Link, Scene, SceneBuilder, machine, node_of};
use std::sync::atomic::Ordering;
use std::time::Duration;

const NODES: [&str; 3] = ["pi", "laptop", "shed"];

const CONFIG: Config = Config {
    name: "bus",
    nodes: &["pi", "laptop", "shed"],
    timing: "interval=150ms warn=700ms dead=2s initial_dead=20s",
    key_file: "keys",
    links: &[Link::Other("serial = \"{dir}/bus\"\nbaud = 115200\nmode = \"rs485\"")],
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop", "shed"]
failback = "manual"
resources = [{ service = "mark", script_dirs = ["{dir}/init.d"], stop_timeout = "1s" }]
"#,
    ..Config::MAJORITY
};

struct Bus {
    scene: Scene,
    // Dropped after the daemons that use it.
    hub: Hub,
}

fn started(echo: bool) -> Bus {
    let nodes = NODES.map(|name| machine(name, Vec::new()));
    let scene = SceneBuilder::networks(&[]).nodes(nodes).build();
    let paths = NODES.map(|name| scene.node(name).dir().join("bus"));
    let hub = Hub::new(&paths, 115_200, echo);
    scene.toml(&CONFIG);
    scene.recorder("init.d", "mark");
    scene.start_all();
    Bus { scene, hub }
}

impl Bus {
    /// Waits until the nodes in `on` see exactly each other as alive.
    fn alive(&self, on: &[&str]) {
        for node in on {
            self.scene.wait_status(node, format!("exactly {on:?} are alive"), |status| {
                let right = |other: &&&str| {
                    let state = node_of(status, other).map(|one| one["state"].clone());
                    let alive = state.is_some_and(|state| state == "alive" || state == "late");
                    alive == on.contains(*other)
                };
                NODES.iter().all(|other| right(&other)).then_some(())
            });
        }
    }
}

#[test]
fn three_nodes_on_a_bus_survive_the_loss_of_each() {
    for echo in [false, true] {
        let bus = started(echo);
        let scene = &bus.scene;
        bus.alive(&NODES);
        scene.settled("web", "pi");
        for gone in ["shed", "laptop", "pi"] {
            let rest: Vec<&str> = NODES.into_iter().filter(|node| *node != gone).collect();
            let marks: Vec<usize> = rest.iter().map(|node| scene.log(node).len()).collect();
            scene.cut_power(gone);
            bus.alive(&rest);
            scene.boot(gone);
            bus.alive(&NODES);
            for (node, from) in rest.iter().zip(marks) {
                let log = scene.log(node);
                let other = rest.iter().find(|other| *other != node).unwrap();
                let dead = format!("node {other} is dead");
                assert!(!log[from..].contains(&dead), "{node} lost {other} with {gone}:\n{log}");
            }
        }
        // The owner was cut last, so all nodes must agree on a new one.
        let owner = |node: &str| {
            let status = scene.status(node);
            let group = &status["groups"][0];
            let owner = group["owner"].as_str().filter(|_| group["state"] == "running");
            owner.map(str::to_owned)
        };
        scene.wait("one owner that everybody knows", || {
            let first = owner(NODES[0])?;
            NODES.iter().all(|node| owner(node).as_deref() == Some(&first)).then_some(())
        });
        let count = |what: &std::sync::atomic::AtomicU64| what.load(Ordering::Relaxed);
        let (whole, damaged) = (count(&bus.hub.passed.whole), count(&bus.hub.passed.damaged));
        println!("echo {echo}: {whole} bytes, and {damaged} that collided");
        assert!(damaged * 4 < whole, "{damaged} of {whole} bytes collided");
    }
}

#[test]
fn a_bus_that_is_left_alone_keeps_its_owner() {
    let bus = started(false);
    bus.alive(&NODES);
    bus.scene.settled("web", "pi");
    // Ignore the periodic status calls.
    let calls = || bus.scene.calls().iter().filter(|call| call.action() != "status").count();
    let before = calls();
    let from = NODES.map(|node| bus.scene.log(node).len());
    latido_lab::wait::never(Duration::from_secs(10), "another call of the script", || {
        (calls() != before).then(|| bus.scene.calls())
    })
    .unwrap();
    for (node, from) in NODES.iter().zip(from) {
        let log = bus.scene.log(node);
        assert!(!log[from..].contains("is dead"), "{node}:\n{log}");
    }
}
