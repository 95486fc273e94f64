//! Dynamic DNS names that point to the serving node: real daemons, a real name server, and web
//! servers that answer as those of the providers do.
mod name_server;
mod providers;
mod requests;
mod stale;

use crate::world;
use serde_json::Value;
use world::{PAIR, Scene};

/// The address of the providers, which run on the client's machine.
const OUTSIDE: &str = "10.77.0.3";

/// A pair with these tables, routed through the client's machine. `{outside}` is replaced by
/// [`OUTSIDE`]. No daemon runs yet.
fn pair(tables: &str) -> Scene {
    pair_of(&PAIR.to_string(), tables)
}

/// Like [`pair`], with a short `initial_dead`.
fn quick_start_pair(tables: &str) -> Scene {
    pair_of(&PAIR.replace("initial_dead = \"20s\"", "initial_dead = \"3s\""), tables)
}

fn pair_of(cluster: &str, tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{cluster}{}", tables.replace("{outside}", OUTSIDE)));
    for node in ["pi", "laptop"] {
        scene.write(node, "password", "open sesame\n");
        connect(&scene, node);
    }
    scene
}

/// Sets a node's default route and name server after a boot.
fn connect(scene: &Scene, node: &str) {
    scene.write(node, "resolv.conf", &format!("nameserver {OUTSIDE}\n"));
    let script = "ip route add default via $1; mount --bind $0/resolv.conf /etc/resolv.conf";
    shell(scene, node, script);
}

/// Runs a script on a node, with its directory as `$0` and [`OUTSIDE`] as `$1`.
fn shell(scene: &Scene, node: &str, script: &str) {
    let dir = scene.node(node).dir().display().to_string();
    scene.run_ok(node, &["sh", "-ec", script, &dir, OUTSIDE]);
}

/// Switches a node on again, and starts its daemon.
fn boot(scene: &Scene, node: &str) {
    scene.node(node).power_on().expect("it starts");
    connect(scene, node);
    scene.start(node);
}

/// A node's dynamic DNS events, oldest first.
fn events(scene: &Scene, node: &str) -> Vec<String> {
    let (_, text) = scene.latido(node, &["events", "--json"]);
    let events = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let names = events.filter(|event| event["event"] == "name" && event["node"] == node);
    names.map(|event| event["text"].as_str().expect("a text").to_owned()).collect()
}
