//! Dynamic DNS names that point to the serving node: real daemons, a real name server, and web
//! servers that answer as those of the providers do.
mod name_server;
mod providers;
mod requests;
mod stale;

use crate::world;
use serde_json::Value;
use world::{PAIR, Scene};

/// Where the providers are: the machine of the clients.
const OUTSIDE: &str = "10.77.0.3";

/// The pair with these tables, `{outside}` being where the providers are; its packets leave by the
/// machine of the clients. No daemon runs yet.
fn pair(tables: &str) -> Scene {
    pair_of(&PAIR.to_string(), tables)
}

/// The same, where a node that starts alone soon owns the group.
fn impatient_pair(tables: &str) -> Scene {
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

/// Gives a node that was switched on its route and its name server.
fn connect(scene: &Scene, node: &str) {
    scene.write(node, "resolv.conf", &format!("nameserver {OUTSIDE}\n"));
    let script = "ip route add default via $1; mount --bind $0/resolv.conf /etc/resolv.conf";
    shell(scene, node, script);
}

/// Runs a script on a node: `$0` is its directory, `$1` where the providers are.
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

/// What a node says of names, in the order in which it happened.
fn events(scene: &Scene, node: &str) -> Vec<String> {
    let (_, text) = scene.latido(node, &["events", "--json"]);
    let events = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let names = events.filter(|event| event["event"] == "name" && event["node"] == node);
    names.map(|event| event["text"].as_str().expect("a text").to_owned()).collect()
}
