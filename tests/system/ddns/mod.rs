//! Dynamic DNS names that point to the serving node: real daemons, a real name server, and web
//! servers that answer as those of the providers do.
mod name_server;
mod providers;

use crate::world;
use latido_lab::Exit;
use serde_json::Value;
use world::{PAIR, SOON, Scene};

/// Where the providers are: the machine of the clients.
const OUTSIDE: &str = "10.77.0.3";

/// The pair with these tables, `{outside}` being where the providers are; its packets leave by the
/// machine of the clients. No daemon runs yet.
fn pair(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{}", tables.replace("{outside}", OUTSIDE)));
    for node in ["pi", "laptop"] {
        scene.write(node, "password", "open sesame\n");
        let route = ["ip", "route", "add", "default", "via", OUTSIDE];
        let (exit, text) = scene.lab.node(node).run(route, SOON).expect("it ends");
        assert_eq!(exit, Exit::Code(0), "{text}");
    }
    scene
}

/// What a node says of names, in the order in which it happened.
fn events(scene: &Scene, node: &str) -> Vec<String> {
    let (_, text) = scene.latido(node, &["events", "--json"]);
    let events = text.lines().filter_map(|line| serde_json::from_str::<Value>(line).ok());
    let names = events.filter(|event| event["event"] == "name" && event["node"] == node);
    names.map(|event| event["text"].as_str().expect("a text").to_owned()).collect()
}

/// Waits for a problem with this word in it.
fn problem(scene: &Scene, node: &str, word: &str) -> String {
    scene.wait_status(node, format!("a problem with `{word}`"), |status| {
        let mut all = status["problems"].as_array()?.iter().filter_map(Value::as_str);
        all.find(|one| one.contains(word)).map(str::to_owned)
    })
}
