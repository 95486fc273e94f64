//! Key rotation, refused key changes, and the diagnosis of a wrong key or cluster name.
mod names;
mod refusals;
mod rotation;

use crate::world;
use std::net::{IpAddr, Ipv4Addr};
use world::{Config, Scene};

const WEB: IpAddr = IpAddr::V4(Ipv4Addr::new(10, 77, 0, 100));

const CONFIG: Config = Config {
    name: "Home",
    timing: "interval=10ms warn=400ms dead=2s initial_dead=30s",
    quorum: "rule = \"assume-dead\"\nprobe = false",
    tables: r#"[[group]]
name = "web"
prefer = ["pi", "laptop"]
failback = "auto"
resources = [{ address = "10.77.0.100/24", interface = "eth0" }]
"#,
    ..Config::PAIR
};

/// A running pair with the group on `pi`.
fn pair() -> Scene {
    let scene = Scene::pair();
    scene.serve(WEB);
    scene.toml(&CONFIG);
    scene.start_and_settle();
    scene
}

/// Runs a `latido key` command that must succeed.
fn key(scene: &Scene, node: &str, args: &[&str]) -> String {
    scene.latido_ok(node, &[&["key"], args].concat())
}

/// Runs a `latido key` command that must exit with 1.
fn refused(scene: &Scene, node: &str, args: &[&str]) -> String {
    let (code, text) = scene.latido(node, &[&["key"], args].concat());
    assert_eq!(code, 1, "{node} {args:?}: {text}");
    text
}

/// A node's key file.
fn keys_of(scene: &Scene, node: &str) -> String {
    std::fs::read_to_string(scene.node(node).dir().join("keys")).expect("a key file")
}
