//! Tests that recovery is quick, and does not affect healthy resources.
use super::site::{CHECK, Flaw, Site, wait_health};
use crate::world::{NODES, PAIR, Scene, group_of, node_of};
use latido_lab::wait;
use rustix::process::Signal;
use serde_json::Value;
use std::time::Duration;

fn web(scene: &Scene, node: &str) -> Value {
    group_of(&scene.status(node), "web").cloned().unwrap_or_default()
}

#[test]
fn with_default_settings_a_healthy_peer_serves_within_a_minute() {
    let (scene, site) = Site::pair(r#"check = { http = "http://10.77.0.100/" }"#, "");
    site.set(&scene, "pi", Flaw::Wrong, true);
    let mut has_failed = false;
    let served = wait::until(Duration::from_secs(60), "laptop to serve", || {
        let group = web(&scene, "pi");
        let state = &group["health"]["state"];
        has_failed |= state == "failing";
        assert!(
            !has_failed || state != "serving" || group["owner"] == "laptop",
            "a restart is no cure"
        );
        wait::pass(Duration::from_millis(100)).expect("no interrupt");
        (has_failed && state == "serving").then_some(())
    });
    served.expect("the promise");

    // One command on the other node makes pi a candidate again.
    assert_eq!(web(&scene, "laptop")["candidates"], serde_json::json!(["laptop"]));
    scene.latido_ok("laptop", &["resource", "clear", "web"]);
    scene.wait("pi to forget", || {
        let group = web(&scene, "pi");
        (group["failed_here"] == false && group["resources"][1]["restarts"].is_null()).then_some(())
    });
}

#[test]
fn a_check_that_fails_everywhere_does_not_move_the_group_again_and_again() {
    let keys = r#"start_timeout = "1s", failure_timeout = "4s", check = { http = "http://10.77.0.100/", every = "250ms" }"#;
    let (scene, site) = Site::pair(keys, "");
    let term = || web(&scene, "pi")["term"]["count"].as_u64().expect("a term");
    let first = term();
    NODES.iter().for_each(|node| site.set(&scene, node, Flaw::Wrong, true));
    wait_health(&scene, "failing", Some("laptop"));
    // The nodes are tried in turn, so a repaired one would be found.
    wait_health(&scene, "failing", Some("pi"));
    scene.assert_holder_stays(Some("pi"), Duration::from_secs(16));
    assert_eq!((term() - first, site.alerts().len()), (2, 1));
}

#[test]
fn a_manual_restart_is_no_failure_and_a_later_crash_is_noticed_at_once() {
    let (scene, site) = Site::pair(&format!("monitor = \"1h\", {CHECK}"), "");
    site.set(&scene, "pi", Flaw::Slow, true);
    for _ in 0..4 {
        let run = web(&scene, "pi")["resources"][1]["run"].clone();
        assert!(site.by_hand(&scene, "pi", "restart"));
        scene.wait("a new run", || (web(&scene, "pi")["resources"][1]["run"] != run).then_some(()));
        wait_health(&scene, "serving", Some("pi"));
        // Interruptions with less service in between are one outage.
        let served = || web(&scene, "pi")["health"]["since_s"].as_u64().filter(|it| *it >= 1);
        scene.wait("a second of service", served);
    }
    let server = &web(&scene, "pi")["resources"][1];
    assert!(server["restarts"].is_null() && server["last_failure"].is_null(), "{server}");
    assert!(!site.by_hand(&scene, "laptop", "status") && site.alerts().is_empty());
    assert!(site.signal(&scene, "pi", Signal::KILL));
    scene.logged("pi", 0, &["status reports it is not running", "restarting (attempt 1 of 3"]);
}

#[test]
fn a_requested_restart_is_an_outage_from_its_beginning() {
    let (scene, site) = Site::pair(CHECK, "");
    site.set(&scene, "pi", Flaw::Slow, true);
    let (from, name) = (scene.log("pi").len(), web(&scene, "pi")["resources"][1]["name"].clone());
    scene.latido_ok("pi", &["resource", "restart", name.as_str().expect("a name")]);
    scene.logged("pi", from, &["group web", "is being restarted"]);
    wait_health(&scene, "serving", Some("pi"));
}

#[test]
fn a_service_that_is_still_starting_when_maintenance_ends_is_not_restarted() {
    let (scene, site) = Site::pair(&format!("monitor = \"1h\", {CHECK}"), "");
    site.set(&scene, "pi", Flaw::Slow, true);
    let crash_in_maintenance = || {
        let from = scene.log("pi").len();
        scene.latido_ok("pi", &["maintenance", "on"]);
        assert!(site.signal(&scene, "pi", Signal::KILL));
        scene.logged("pi", from, &["no action taken"]);
    };
    let restarts_afterwards = || {
        scene.latido_ok("pi", &["maintenance", "off"]);
        wait_health(&scene, "serving", Some("pi"));
        web(&scene, "pi")["resources"][1]["restarts"].as_u64()
    };
    crash_in_maintenance();
    assert!(site.by_hand(&scene, "pi", "start"));
    assert_eq!(restarts_afterwards(), None);
    crash_in_maintenance();
    assert_eq!(restarts_afterwards(), Some(1));
}

#[test]
fn a_standby_that_was_given_the_address_by_hand_is_not_ready() {
    let (scene, _site) = Site::pair("", "");
    scene.latido_ok("pi", &["stop", "--group", "web"]);
    let words = "address add 10.77.0.100/24 dev eth0".split(' ');
    let add = move || std::process::Command::new("ip").args(words).status().expect("iproute2");
    assert!(scene.node("laptop").inside(add).expect("its namespace").success());
    scene.logged("laptop", 0, &["a takeover would fail here", "this machine's own address"]);
}

#[test]
fn a_maintenance_can_cover_all_nodes_and_one_that_boots_meanwhile() {
    let (scene, _site) = Site::pair("", "");
    let is_on = |node: &str| !scene.status(node)["maintenance"].is_null();
    scene.latido_ok("pi", &["maintenance", "on", "--all"]);
    assert!(is_on("pi") && is_on("laptop"));
    scene.cut_power("laptop");
    scene.wait_status("pi", "laptop is dead", |status| {
        (node_of(status, "laptop")?["state"] == "dead").then_some(())
    });
    scene.boot("laptop");
    scene.wait("laptop to be in maintenance again", || is_on("laptop").then_some(()));
    scene.latido_ok("laptop", &["maintenance", "off", "--all"]);
    assert!(!is_on("pi") && !is_on("laptop"));
}

#[test]
fn a_script_without_status_is_called_only_to_start_or_stop_its_group() {
    let scene = Scene::pair();
    let script = scene.lab.dir().join("resource.d/killnfsd").display().to_string();
    let resources = format!("\"eth0\" }}, {{ script = \"{script}\", monitor = \"100ms\" }}]");
    scene.toml(&PAIR.replace("\"eth0\" }]", &resources));
    scene.write(
        "pi",
        &script,
        "#!/bin/sh\n# It has no status.\necho 0 $(uname -n) it $1 >> {record}\n",
    );
    scene.start_and_settle();
    scene.wait_status("pi", "nothing watches it", |status| {
        let by = &group_of(status, "web")?["resources"][1]["watched_by"];
        by.as_str()?.contains("has no `status` action").then_some(())
    });
    // A new engine finds the group running and does not restart it either.
    let engine = scene.node("pi").engine().expect("it runs").pid;
    scene.node("pi").signal(engine, Signal::KILL).expect("killed");
    scene.logged("pi", 0, &["found running here and kept"]);
    wait_health(&scene, "serving", Some("pi"));
    let calls: Vec<_> =
        scene.calls().iter().map(|it| format!("{} {}", it.node, it.action())).collect();
    assert_eq!(calls, ["pi start"]);
}

#[test]
fn a_script_without_status_has_failed_if_its_daemon_exits_at_once() {
    let scene = Scene::pair();
    let script = scene.lab.dir().join("init.d/S50app").display().to_string();
    scene.toml(&PAIR.replace("\"eth0\" }]", &format!("\"eth0\" }}, {{ script = \"{script}\" }}]")));
    let text = "#!/bin/sh\nPID=$0.$(uname -n).pid\n\
        [ $(uname -n) = pi ] && lasts=1 || lasts=1000\ncase $1 in\n\
        start) start-stop-daemon -S -b -m -p $PID -x /usr/bin/sleep -- $lasts;;\n\
        stop) start-stop-daemon -K -o -p $PID;;\nesac\n";
    scene.write("pi", &script, text);
    NODES.into_iter().for_each(|node| scene.start(node));
    scene.logged("pi", 0, &["S50app", "it has exited"]);
    wait_health(&scene, "serving", Some("laptop"));
}

#[test]
fn a_hung_restart_delays_the_move_by_less_than_a_minute() {
    let (scene, site) = Site::pair("", "");
    site.set(&scene, "pi", Flaw::Stuck, true);
    assert!(site.signal(&scene, "pi", Signal::KILL));
    let served = wait::until(Duration::from_secs(55), "laptop to serve", || {
        let group = web(&scene, "laptop");
        (group["owner"] == "laptop" && group["health"]["state"] == "serving").then_some(())
    });
    served.expect("the promise");
}

#[test]
fn a_service_that_hangs_after_a_manual_restart_is_restarted_in_place() {
    let (scene, site) = Site::pair(CHECK, "");
    let run = web(&scene, "pi")["resources"][1]["run"].clone();
    assert!(site.by_hand(&scene, "pi", "restart"));
    scene.wait("a new run", || (web(&scene, "pi")["resources"][1]["run"] != run).then_some(()));
    wait_health(&scene, "serving", Some("pi"));
    assert!(site.signal(&scene, "pi", Signal::STOP));
    scene.logged("pi", 0, &["has recovered"]);
    wait_health(&scene, "serving", Some("pi"));
}
