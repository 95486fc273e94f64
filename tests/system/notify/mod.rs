//! Notifications: real daemons, and real receivers on the LAN of a pair.
mod broker;
mod host_names;
mod mail;
mod once;
pub(crate) mod receivers;
mod upgrade;
mod ways;
mod webhooks;

use crate::world;
use world::{PAIR, Scene};

/// The address of the receivers, which run on the client's machine.
const RECEIVER: &str = "10.77.0.3";

/// A pair with these tables. No daemon runs yet.
fn pair(tables: &str) -> Scene {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{tables}"));
    scene
}

/// Starts both daemons, and waits until `pi` serves.
fn start(scene: &Scene) {
    scene.start_and_settle();
    until_companions_meet(scene);
}

/// The web companions must be connected to agree on which one sends.
fn until_companions_meet(scene: &Scene) {
    scene.wait("the desks to know each other", || {
        let known = |node: &str, other: &str| {
            let (_, events) = scene.latido(node, &["events", "--json"]);
            events.contains(&format!("\"node\":\"{other}\""))
        };
        (known("pi", "laptop") && known("laptop", "pi")).then_some(())
    });
}

/// Runs `latido notify test` on `pi` until `fine` accepts the result, because a receiver may still
/// be starting.
fn tested(scene: &Scene, fine: impl Fn(i32, &str) -> bool) -> String {
    scene.wait("the outcome of `notify test`", || {
        let (code, text) = scene.latido("pi", &["notify", "test"]);
        eprintln!("{text}");
        fine(code, &text).then_some(text)
    })
}
