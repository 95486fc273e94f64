//! A new owner whose firewall drops the service's port.
use super::{PAIR, SERVER};
use crate::world::{NODES, Scene, VIRTUAL, group_of};
use serde_json::Value;
use std::fs;
use std::time::Duration;

/// A web server on `pi` that `laptop` has seen answer. Its check needs minutes to fail, so whatever
/// a test waits for is noticed without it.
fn confirmed_site() -> Scene {
    site_checked_every("1m")
}

pub(super) fn site_checked_every(interval: &str) -> Scene {
    start_site(Scene::pair(), |resources| resources.replace("1m", interval))
}

/// Starts the site with its `resources` line edited by `change`.
pub(super) fn start_site(scene: Scene, change: impl Fn(&str) -> String) -> Scene {
    let dir = scene.lab.dir();
    fs::write(dir.join("server.pl"), SERVER).expect("written");
    for node in NODES {
        fs::write(dir.join(format!("{node}.answer")), "200 fine").expect("written");
    }
    let resources = r#"resources = [
  { address = "10.77.0.100/24", interface = "eth0" },
  { run = ["/usr/bin/perl", "{lab}/server.pl", "{lab}"], check = {
    http = "http://10.77.0.100/", every = "1m", timeout = "1m" } },
]
"#;
    let resources = change(resources);
    let config = format!("{PAIR}{}", resources.replace("{lab}", &dir.display().to_string()));
    scene.toml(&config.replace("dead = \"10s\"", "dead = \"3s\""));
    scene.start_and_settle();
    until_confirmed_by(&scene, "laptop");
    scene
}

fn health(status: &Value) -> Option<&Value> {
    Some(&group_of(status, "web")?["health"])
}

pub(super) fn until_confirmed_by(scene: &Scene, standby: &str) {
    for node in NODES {
        scene.wait_status(node, format!("{standby} confirms the group"), |status| {
            (health(status)?["confirmed_by"][0] == standby).then_some(())
        });
    }
}

/// Drops the packets to port 80 that match `condition`.
pub(super) fn close_port(scene: &Scene, node: &str, condition: &str) {
    let hook = "type filter hook input priority 0";
    let rule = format!("iif != lo {condition} tcp dport 80 drop");
    scene.nft(node, &format!("table inet filter {{ chain input {{ {hook}; {rule}; }}; }}"));
}

fn until_problem(scene: &Scene, node: &str, words: &str) {
    scene.wait(format!("a problem with {words:?} on {node}"), || {
        let (code, text) = scene.latido(node, &["status", "--check"]);
        (code != 0 && text.contains(words)).then_some(())
    });
}

fn order_standby(scene: &Scene, node: &str) {
    scene.node(node).ask(&serde_json::json!({"command": "standby"})).expect("an answer");
}

#[test]
fn a_group_leaves_a_new_owner_with_a_closed_port_before_its_check_fails() {
    let scene = confirmed_site();
    close_port(&scene, "laptop", "");
    let (code, text) = scene.latido("pi", &["switchover"]);
    assert!(code == 1 && text.contains("laptop"), "{code}: {text}");
    scene.logged("laptop", 0, &["The firewall of laptop drops TCP port 80"]);
    scene.settled("web", "pi");
}

/// The rule names a subnet, so reading the firewall proves nothing.
#[test]
fn both_nodes_report_a_new_owner_that_does_not_answer_before_its_check_fails() {
    let scene = confirmed_site();
    scene.latido_ok("pi", &["switchover"]);
    until_confirmed_by(&scene, "pi");
    close_port(&scene, "pi", "ip saddr 10.77.0.0/24");
    order_standby(&scene, "laptop");
    until_problem(&scene, "laptop", "has not passed from laptop since it started there");
    until_problem(&scene, "pi", "laptop cannot reach it on pi");
}

#[test]
fn a_closed_port_is_reported_when_no_standby_is_left_to_check_it() {
    let scene = confirmed_site();
    close_port(&scene, "laptop", "");
    scene.cut_power("pi");
    until_problem(&scene, "laptop", "The firewall of laptop drops TCP port 80");
    let is = |state: &str| {
        scene.wait_status("laptop", state, |it| (health(it)?["state"] == state).then_some(()));
    };
    is("failing");
    scene.nft("laptop", "delete table inet filter");
    is("serving");
}

#[test]
fn a_group_that_fails_from_outside_on_both_nodes_does_not_move_back() {
    let scene = site_checked_every("1s");
    scene.latido_ok("pi", &["switchover"]);
    until_confirmed_by(&scene, "pi");
    for node in NODES {
        close_port(&scene, node, "ip saddr 10.77.0.0/24");
    }
    scene.wait_status("pi", "it fails on pi too, and stays there", |status| {
        let health = health(status)?;
        let is_failing = health["ranking"][0]["handicaps"].to_string().contains("not-serving");
        let is_here = group_of(status, "web")?["local"] == "running";
        (is_here && is_failing && health["ranking"][1]["why_not"] == "had-turn").then_some(())
    });
}

#[test]
fn a_standby_with_a_bad_cable_reports_the_loss_and_does_not_blame_the_owner() {
    let scene = site_checked_every("1s");
    let hook = "type filter hook input priority 0";
    let rule = "iif eth0 numgen random mod 100 < 60 drop";
    scene.nft("laptop", &format!("table inet filter {{ chain input {{ {hook}; {rule}; }}; }}"));
    latido_testing::wait_for(Duration::from_secs(120), "a problem on the standby", || {
        assert_eq!(scene.holders(VIRTUAL), ["pi"]);
        scene.status("laptop")["problems"].to_string().contains("keeps losing").then_some(())
    });
}

#[test]
fn a_standby_whose_own_firewall_stops_a_check_does_not_blame_the_owner() {
    let scene = start_site(Scene::pair(), |resources| resources.replace("1m", "500ms"));
    for (hook, rule) in [
        ("output", "tcp dport 80 reject with tcp reset"),
        ("output", "tcp dport 80 drop"),
        ("input", "tcp sport 80 drop"),
    ] {
        let (from, hook) =
            (scene.log("laptop").len(), format!("type filter hook {hook} priority 0"));
        scene.nft("laptop", &format!("table inet filter {{ chain own {{ {hook}; {rule}; }}; }}"));
        scene.logged("laptop", from, &["this node's own firewall stops"]);
        scene.nft("laptop", "delete table inet filter");
        until_confirmed_by(&scene, "laptop");
    }
    assert!(!scene.latido_ok("pi", &["events", "--all"]).contains("does not answer"));
    assert_eq!(scene.holders(VIRTUAL), ["pi"]);
}

#[test]
fn a_reload_that_changes_the_address_but_not_its_check_is_refused() {
    let scene = confirmed_site();
    let config = fs::read_to_string(scene.path("pi", "latido.toml")).expect("read");
    scene.toml(&config.replace("10.77.0.100/24", "10.77.0.101/24"));
    let (code, text) = scene.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("removes 10.77.0.100, but a check of web"), "{text}");
    assert_eq!(scene.holders(VIRTUAL), ["pi"]);
    scene.toml(&config.replace("10.77.0.100", "10.77.0.101"));
    scene.latido_ok("pi", &["reload"]);
}
