//! Tests that an unhealthy node releases its groups while it still can.
use super::PAIR;
use crate::world::{Scene, node_of};
use serde_json::Value;
use std::time::Duration;

const HEALTH: &str = r#"
[health]
temperature = false
under_voltage = false
disk_errors = false
writable = ["{dir}/card"]
lasts = "1s"
recovers = "2s"
"#;

fn on_pi(scene: &Scene, command: &[&str]) {
    scene.run_ok_within("pi", command, Duration::from_secs(10));
}

fn standby(status: &Value) -> bool {
    node_of(status, "pi").is_some_and(|node| node["standby"] == true)
}

#[test]
fn a_node_with_a_read_only_disk_releases_its_groups_until_it_is_fixed() {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{HEALTH}"));
    let card = scene.path("pi", "card");
    on_pi(&scene, &["mkdir", "-p", &card]);
    on_pi(&scene, &["mount", "-t", "tmpfs", "card", &card]);
    scene.start_and_settle();
    on_pi(&scene, &["mount", "-o", "remount,ro", &card]);
    scene.settled("web", "laptop");
    let reported = scene.wait_status("pi", "the reason", |status: &Value| {
        let problems = status["problems"].to_string();
        problems.contains("mounted read-only").then_some(problems)
    });
    assert!(reported.contains("pi is unhealthy"), "{reported}");
    // The alarm survives a reload. A new one would take ten minutes now.
    let from = scene.log("pi").len();
    scene.toml(&format!("{PAIR}{}", HEALTH.replace("lasts = \"1s\"", "lasts = \"10m\"")));
    scene.latido_ok("pi", &["reload"]);
    scene.logged("pi", from, &["unhealthy", "mounted read-only"]);
    scene.settled("web", "laptop");
    on_pi(&scene, &["mount", "-o", "remount,rw", &card]);
    scene.wait_status("pi", "that it is fit", |status: &Value| {
        (!standby(status) && status["unfit"].as_array().is_some_and(Vec::is_empty)).then_some(())
    });
    // The group fails back automatically, as configured.
    scene.settled("web", "pi");
}

/// Starts pi alone, with its SD card mounted with these options.
fn alone(options: &str) -> (Scene, String) {
    let scene = Scene::pair();
    scene.toml(&format!("{PAIR}{HEALTH}").replace("\"30s\"", "\"2s\""));
    let card = scene.path("pi", "card");
    on_pi(&scene, &["mkdir", "-p", &card]);
    on_pi(&scene, &["mount", "-t", "tmpfs", "-o", options, "card", &card]);
    scene.start("pi");
    (scene, card)
}

#[test]
fn a_node_that_starts_unhealthy_serves_if_it_is_alone() {
    let (scene, _) = alone("ro");
    scene.settled("web", "pi");
    scene.logged("pi", 0, &["unhealthy", "mounted read-only"]);
    scene.settled("web", "pi");
    scene.start("laptop");
    scene.settled("web", "laptop");
}

#[test]
fn a_node_that_turns_unhealthy_serves_until_its_peer_starts() {
    let (scene, card) = alone("rw");
    scene.settled("web", "pi");
    on_pi(&scene, &["mount", "-o", "remount,ro", &card]);
    scene.logged("pi", 0, &["unhealthy", "mounted read-only"]);
    scene.settled("web", "pi");
    // The other node starts and takes the group over.
    scene.start("laptop");
    scene.settled("web", "laptop");
}
