//! Tests that every outage is shown, notified and counted.
use super::observer::{Observer, downtime, now};
use super::site::{CHECK, Flaw, Site, reported_outages, wait_health};
use crate::world::safety::Overlap;
use crate::world::{NODES, PAIR, Scene, group_of};
use latido_lab::{CROSSOVER, LAN};
use rustix::process::Signal;

fn stop(scene: &Scene, node: &str) {
    scene.latido_ok(node, &["stop"]);
    scene.wait("the daemon to end", || scene.node(node).daemon().is_none().then_some(()));
}

#[test]
fn a_report_only_check_failure_is_shown_in_every_view_of_both_nodes() {
    let (scene, site) = Site::pair(&format!("on_failure = \"report\", {CHECK}"), "");
    let (observer, begun) = (Observer::start(&scene), now());
    site.set(&scene, "pi", Flaw::Wrong, true);
    let [here, there] = &wait_health(&scene, "failing", Some("pi"))[..] else { panic!("two") };
    assert_eq!(here["health"]["why"], there["health"]["why"]);
    let down = site.alert(&scene, 0);
    assert!(down.is_urgent && down.title.ends_with("on pi: 403 Forbidden"), "{down:?}");
    scene.wait_status("laptop", "it has lasted", |status| {
        (group_of(status, "web")?["health"]["since_s"].as_u64()? >= 9).then_some(())
    });
    assert!(scene.status("laptop")["problems"][0].to_string().contains("has been unavailable"));
    assert_eq!(
        group_of(&scene.status("pi"), "web").unwrap()["resources"][1]["run"],
        here["resources"][1]["run"]
    );
    site.set(&scene, "pi", Flaw::Wrong, false);
    let back = site.alert(&scene, 1);
    assert!(!back.is_urgent && back.title.starts_with("web is back on pi after"), "{back:?}");
    observer.judge_views(&[]);
    let seen = downtime(&observer.outages(begun), begun);
    for node in NODES {
        let reported = downtime(&reported_outages(&scene, node), begun);
        assert!((reported - seen).abs() < 2.0, "{node}: {reported} s, the client: {seen} s");
    }
}

#[test]
fn a_dead_service_on_the_last_node_is_notified_and_counted() {
    let (scene, site) = Site::pair(CHECK, "");
    stop(&scene, "laptop");
    let (observer, begun) = (Observer::start(&scene), now());
    site.set(&scene, "pi", Flaw::Broken, true);
    assert!(site.signal(&scene, "pi", Signal::KILL));
    let down = site.alert(&scene, 0);
    assert!(down.is_urgent && down.title.starts_with("web is down: "), "{down:?}");
    scene.wait("five seconds of it", || (now() > begun + 5.0).then_some(()));
    site.set(&scene, "pi", Flaw::Broken, false);
    assert!(site.alert(&scene, 1).title.starts_with("web is back on pi after"));
    let seen = downtime(&observer.outages(begun), begun);
    let reported = downtime(&reported_outages(&scene, "pi"), begun);
    assert!(seen > 4.0 && (reported - seen).abs() < 2.0, "{reported} s, the client: {seen} s");
}

#[test]
fn a_standby_that_cannot_start_after_a_power_cut_reports_an_outage_throughout() {
    let (scene, site) = Site::pair("", "");
    site.set(&scene, "laptop", Flaw::Broken, true);
    scene.cut_power("pi");
    scene.logged("laptop", 0, &["start failed: "]);
    // That includes the pause before the next start, and the probes at its beginning.
    scene.wait_status("laptop", "eight seconds of it", |status| {
        let health = &group_of(status, "web")?["health"];
        assert_ne!(health["state"], "unknown", "{health}");
        (health["since_s"].as_u64()? >= 8).then_some(())
    });
    let is_alarm = |it: &super::site::Alert| it.is_urgent && it.title.contains("web is down");
    scene.wait("the alarm", || site.alerts().iter().any(is_alarm).then_some(()));
}

#[test]
fn a_service_that_is_stopped_by_hand_during_maintenance_is_a_planned_outage() {
    let (scene, site) = Site::pair("", "");
    scene.latido_ok("pi", &["maintenance", "on"]);
    // The script's restart takes a second, and then the service stays down.
    site.set(&scene, "pi", Flaw::Broken, true);
    assert!(!site.by_hand(&scene, "pi", "restart"));
    for group in wait_health(&scene, "failing", Some("pi")) {
        assert_eq!(group["health"]["planned"], true, "{group}");
    }
}

#[test]
fn a_group_that_starts_nowhere_is_retried_in_turn_and_its_recovery_is_notified() {
    let (scene, site) = Site::pair("", "");
    NODES.iter().for_each(|node| site.set(&scene, node, Flaw::Broken, true));
    assert!(site.signal(&scene, "pi", Signal::KILL));
    let down = site.alert(&scene, 0);
    let names_once = NODES.iter().all(|node| down.title.matches(&format!(" {node}")).count() <= 1);
    assert!(down.is_urgent && names_once && down.title.len() < 100, "{down:?}");
    wait_health(&scene, "down", None);
    scene.logged("laptop", 0, &["start failed: "]);
    // Recovery needs no command, although the repaired node is not the preferred one.
    site.set(&scene, "laptop", Flaw::Broken, false);
    let back = site.alert(&scene, 1);
    assert!(!back.is_urgent && back.title.starts_with("web is back on laptop after"), "{back:?}");
    assert!(back.text.contains("It has failed on pi"), "{back:?}");
    assert_eq!(site.alerts().len(), 2);
}

#[test]
fn a_blackout_and_every_split_brain_are_notified() {
    let (scene, site) = Site::pair("", "");
    let count = |words: &str| {
        site.alerts().iter().filter(|it| (it.title.clone() + &it.text).contains(words)).count()
    };
    scene.safety.set(Overlap::Allowed);
    let split =
        |apart| [LAN, CROSSOVER].map(|network| scene.lab.split(network, apart).expect("done"));
    let two_owners = |round: usize| {
        split(true);
        scene.wait_status("laptop", "it serves", |status| {
            (group_of(status, "web")?["local"] == "running").then_some(())
        });
        split(false);
        scene.wait("the notification", || {
            (count("on two nodes at the same time") == round).then_some(())
        });
    };
    two_owners(1);
    let begun = now();
    NODES.iter().for_each(|node| _ = scene.node(node).freeze());
    NODES.iter().for_each(|node| _ = scene.cut_power(node));
    scene.wait("ten seconds of it", || (now() > begun + 10.0).then_some(()));
    NODES.iter().for_each(|node| scene.boot(node));
    wait_health(&scene, "serving", Some("pi"));
    let lasted = now() - begun;
    scene.wait("the notification", || (count("all nodes were off") == 1).then_some(()));
    let reported = downtime(&reported_outages(&scene, "pi"), begun);
    assert!((reported - lasted).abs() < 2.0, "{reported} s of {lasted} s");
    two_owners(2);
}

#[test]
fn an_isolated_node_reports_its_isolation_and_unknown_health() {
    let (scene, _site) = Site::pair("", "");
    let begun = now();
    let plug =
        |on| [CROSSOVER, LAN].map(|net| scene.node("laptop").set_cable(net, on).expect("done"));
    plug(false);
    let status = scene.wait_status("laptop", "it is cut off", |status| {
        (status["cut_off"] == true).then(|| status.clone())
    });
    assert_eq!(group_of(&status, "web").unwrap()["health"]["state"], "unknown");
    let problems = status["problems"].to_string();
    assert!(problems.contains("is isolated") && !problems.contains("dead"), "{problems}");
    plug(true);
    wait_health(&scene, "serving", Some("pi"));
    for node in NODES {
        assert_eq!(downtime(&reported_outages(&scene, node), begun), 0.0, "pi served all along");
    }
}

#[test]
fn a_watch_that_fails_is_notified_with_its_reason_and_listed() {
    let watch = "[[watch]]\nname = \"printers\"\nhosts = [\"10.77.0.3\"]\n\
                 check = { tcp = \"{host}:631\", every = \"1s\" }\n";
    let (scene, site) = Site::pair("", watch);
    let alert = site.alert(&scene, 0);
    assert!(alert.title.contains("listening") || alert.title.contains("refused"), "{alert:?}");
    scene.wait("it to be listed", || {
        scene.latido("pi", &["notify", "list"]).1.contains("watch:printers").then_some(())
    });
}

#[test]
fn an_outage_outlasts_the_restart_of_its_owners_engine() {
    let (scene, site) = Site::pair(&format!("on_failure = \"report\", {CHECK}"), "");
    site.set(&scene, "pi", Flaw::Wrong, true);
    site.alert(&scene, 0);
    let (pi, begun) = (scene.node("pi"), now());
    let before = pi.engine().expect("an engine").pid;
    pi.signal(before, Signal::KILL).expect("killed");
    scene.logged("pi", 0, &["engine restarted"]);
    for group in wait_health(&scene, "failing", Some("pi")) {
        let lasts = group["health"]["since_s"].as_f64().expect("a time");
        assert!((now() - begun - 1.0..now() - begun + 30.0).contains(&lasts), "{group}");
    }
    assert_eq!(site.alerts().len(), 1);
}

#[test]
fn a_killed_daemon_that_is_back_before_a_takeover_is_notified_as_the_cause() {
    // The restart has to end within `dead`, also on a slow machine.
    let timing = PAIR.timing.replace("dead=1s", "dead=10s");
    let (scene, site) = Site::with_timing(&timing, CHECK, "");
    site.set(&scene, "pi", Flaw::Slow, true);
    // Closer outages would be one incident.
    scene.wait_status("pi", "it has served for a while", |status| {
        (group_of(status, "web")?["health"]["since_s"].as_u64()? >= 3).then_some(())
    });
    let pi = scene.node("pi");
    scene.safety.set(Overlap::Silent);
    pi.signal_family(pi.daemon().expect("it runs").pid, Signal::KILL);
    site.signal(&scene, "pi", Signal::KILL);
    scene.wait("its end", || (pi.daemon().is_none() && pi.engine().is_none()).then_some(()));
    scene.start("pi");
    let alert = site.alert(&scene, 0);
    assert!(alert.title.contains("Latido was killed"), "{alert:?}");
    let report = scene.latido_ok("laptop", &["report"]);
    assert!(report.contains("Latido was killed"), "{report}");
}

#[test]
fn a_reload_continues_the_time_served_and_a_takeover_is_told_in_a_few_lines() {
    let scene = Scene::pair();
    scene.toml(&PAIR);
    scene.start_and_settle();
    let served =
        |status: &serde_json::Value| group_of(status, "web")?["health"]["since_s"].as_u64();
    let before = scene.wait_status("pi", "some time served", |it| served(it).filter(|s| *s >= 5));
    scene.toml(&PAIR.replace("99.9%", "99.5%"));
    for node in NODES {
        scene.latido_ok(node, &["reload"]);
        let after = scene.wait_status(node, "it serves", |status| {
            served(status).filter(|_| status["groups"][0]["health"]["state"] == "serving")
        });
        assert!(after + 1 >= before, "{node}: {before} s before the reload, {after} s after it");
    }
    scene.met();
    let lines = |words: &[&str]| scene.latido_ok("laptop", words).lines().count();
    let (reported, logged) = (lines(&["events"]), lines(&["events", "--all"]));
    scene.cut_power("pi");
    let story = scene.wait("the takeover's line", || {
        Some(scene.latido_ok("laptop", &["events"])).filter(|it| it.contains("unavailable for"))
    });
    assert!(story.contains("laptop took over web from pi"), "{story}");
    let (reported, logged) =
        (story.lines().count() - reported, lines(&["events", "--all"]) - logged);
    assert!(reported <= 3 && reported < logged, "{reported} of {logged} lines:\n{story}");
}
