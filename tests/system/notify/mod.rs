//! Notifications: real daemons, and real receivers on the LAN of a pair.
mod broker;
mod host_names;
mod mail;
mod once;
pub(crate) mod receivers;
mod ways;
mod webhooks;

use crate::world;
use world::{PAIR, Scene};

/// Where the receivers are: the machine of the clients.
const RECEIVER: &str = "10.77.0.3";

/// The pair that tells people by these tables; no daemon runs yet.
fn pair(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{tables}"));
    scene
}

/// Starts both daemons; `pi` serves.
fn start(scene: &Scene) {
    scene.start_and_settle();
    // Who tells people is settled between the desks.
    scene.wait("the desks to know each other", || {
        let known = |node: &str, other: &str| {
            let (_, events) = scene.latido(node, &["events", "--json"]);
            events.contains(&format!("\"node\":\"{other}\""))
        };
        (known("pi", "laptop") && known("laptop", "pi")).then_some(())
    });
}

/// Runs `latido notify test` on `pi` until its output is `fine`: a receiver may still be starting.
fn tested(scene: &Scene, fine: impl Fn(i32, &str) -> bool) -> String {
    scene.wait("the outcome of `notify test`", || {
        let (code, text) = scene.latido("pi", &["notify", "test"]);
        eprintln!("{text}");
        fine(code, &text).then_some(text)
    })
}
