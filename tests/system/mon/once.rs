//! One alert for each failure, even across a takeover or switchover.
use super::scene::{ADDRESS, Cluster, OPEN};
use crate::world::PROGRAM;
use crate::world::web::Web;
use rustix::process::Signal;

/// A service that is checked every second and alerts once an hour.
fn service(name: &str, more: &str) -> String {
    format!(
        "service {name}\ninterval 1s\nmonitor file.monitor\nperiod\nalertevery 1h\n\
         alert note.alert note {more}\nupalert note.alert note\n"
    )
}

fn watch(names: &[&str]) -> String {
    format!("watch host\n{}", names.iter().map(|name| service(name, "")).collect::<String>())
}

#[test]
fn a_power_cut_in_the_middle_of_outages_sends_no_alert_twice_and_forgets_none() {
    let mon_cf = watch(&["told", "acked", "off", "later"]) + &service("owed", "hang");
    let site = Cluster::new(&mon_cf, OPEN, "");
    site.start();
    site.latido_ok("laptop", &["monitor", "disable", "host/off", "--why", "for sale"]);
    site.until_service("pi", "off", |it| {
        it["disabled"].as_str().is_some_and(|by| by.ends_with("for sale"))
    });
    for name in ["hang", "told", "acked", "off", "owed"] {
        site.setup.write(name, "host\n");
    }
    site.wait_alert("failure told host @pi");
    site.wait_alert("failure acked host @pi");
    site.until_service("laptop", "acked", |it| it["state"] == "failing");
    site.latido_ok("laptop", &["monitor", "ack", "host/acked", "on", "my", "way"]);
    // The power fails while this alert is being sent.
    site.wait("an alert that hangs", || site.setup.0.join("waits").exists().then_some(()));
    site.wait_two_checks("pi", "told");
    site.cut_power("pi");
    site.setup.remove("hang");
    site.setup.write("later", "host\n");
    site.setup.write("acked", "host and another\n");
    site.wait_alert("failure owed host @laptop");
    site.wait_alert("failure later host @laptop");
    site.wait_two_checks("laptop", "told");
    site.setup.remove("told");
    site.wait_alert("up told host @laptop");

    // The node that was off catches up before it resumes monitoring.
    site.boot("pi");
    site.met();
    site.latido_ok("pi", &["takeover"]);
    site.wait_two_checks("pi", "owed");
    let mut alerts = site.alerts();
    alerts.sort();
    let expected = ["acked host @pi", "later host @laptop", "owed host @laptop", "told host @pi"];
    assert_eq!(alerts[..4], expected.map(|line| format!("failure {line}")));
    assert_eq!(alerts[4..], ["up told host @laptop"]);
    let list = site.latido("pi", &["monitor", "list"]);
    assert!(
        list.0 == 1 && list.1.contains(": on my way") && list.1.contains(": for sale"),
        "{list:?}"
    );
    assert_eq!(site.list("pi")["history"].as_array().map(Vec::len), Some(5));
    let (_, status) = site.latido("pi", &["status"]);
    assert!(status.contains("watched services are failing: host/later, host/owed"), "{status}");
    let report = site.latido_ok("pi", &["report", "--json"]);
    let report: serde_json::Value = serde_json::from_str(&report).expect("JSON");
    let reported = report["services"]
        .as_array()
        .and_then(|all| all.iter().find(|it| it["service"] == "host/told"));
    let reported = reported.expect("it was watched");
    assert!(
        reported["down_s"].as_f64() >= Some(3.0)
            && reported["outages"].as_array().map(Vec::len) == Some(1),
        "{reported}"
    );
    assert!(site.latido_ok("laptop", &["report"]).contains("host/later"));
}

#[test]
fn switchovers_reloads_and_a_killed_watcher_repeat_no_alert() {
    let site = Cluster::new(&(watch(&["down"]) + "startupalert note.alert note\n"), OPEN, "");
    site.setup.write("down", "host\n");
    site.start();
    site.wait("two alerts", || (site.alerts().len() >= 2).then_some(()));
    for node in ["laptop", "pi"] {
        site.latido_ok(node, &["takeover"]);
        site.wait_two_checks(node, "down");
    }
    let pi = site.node("pi");
    let watcher = pi.processes().into_iter().find(|it| it.command.ends_with(&["watcher".into()]));
    pi.signal(watcher.expect("it runs").pid, Signal::KILL).expect("it lives");
    site.wait_two_checks("pi", "down");

    // An invalid file is reported and changes nothing; the corrected file is applied.
    site.write_mon_cf(&(watch(&["down", "new"]) + "alertevery soon\n"));
    let (code, text) = site.latido("pi", &["reload"]);
    assert!(code == 1 && text.contains("`soon`"), "{text}");
    site.wait_status("pi", "the mistake", |it| {
        it["problems"].to_string().contains("`soon`").then_some(())
    });
    assert!(super::scene::service(&site.list("pi"), "new").is_null());
    site.write_mon_cf(&watch(&["down", "new"]));
    site.latido_ok("pi", &["reload"]);
    site.until_service("pi", "new", |it| it["state"] == "well");
    site.wait_two_checks("pi", "down");
    assert_eq!(site.list("pi")["troubles"], serde_json::json!([]));
    let kinds: Vec<String> = site.alerts().iter().map(|line| line[..12].to_owned()).collect();
    assert_eq!(kinds, ["startup down", "failure down"]);
}

#[test]
fn toml_watches_run_on_the_right_node_notify_and_move_a_group() {
    let tables = r#"
[[notify]]
webhook = "http://10.77.0.3:8000/told"
gather = "1s"
[[watch]]
name = "printer"
hosts = ["10.77.0.3", "10.77.0.1"]
on = "standby"
check = { tcp = "{host}:8000", every = "1s" }
[[watch]]
name = "disk"
notify = false
condition = "disk"
check = { exec = ["/bin/sh", "-c", "test ! -e {shared}/full-$(uname -n) || exit 2"], every = "1s" }
"#;
    let site = Cluster::new(&watch(&["plain"]), OPEN, tables);
    for node in ["pi", "laptop"] {
        let file = site.node(node).dir().join("latido.toml");
        let text = std::fs::read_to_string(&file).expect("it is there");
        std::fs::write(file, text.replace("failback =", "needs = [\"disk\"]\nfailback ="))
            .expect("written");
    }
    let web = Web::start(&site.scene, 8000, |_: &_| (200, String::new()));
    site.start_all();
    site.settled("web", "pi");
    site.until_service("pi", "printer", |it| {
        it["node"] == "laptop" && it["summary"] == "10.77.0.1"
    });
    let reported = |text: &str| web.got().iter().filter(|got| got.body.contains(text)).count();
    let fails = "service printer/printer is failing: 10.77.0.1: connection refused";
    site.wait("a notification", || (reported(fails) > 0).then_some(()));

    site.setup.write("full-pi", "");
    site.settled("web", "laptop");
    site.until_service("laptop", "disk", |it| {
        it["summary"].as_str().is_some_and(|it| it.ends_with("(on pi)"))
    });
    site.wait_two_checks("pi", "printer");
    site.latido_ok("laptop", &["monitor", "disable", "10.77.0.1"]);
    site.wait("its end", || (reported("printer/printer has recovered") > 0).then_some(()));
    assert_eq!(reported(fails), 1);
}

#[test]
fn traps_reach_the_node_that_watches_and_a_missing_one_is_a_failure() {
    let period = "period\nalertevery 1h\nalert note.alert note\nupalert note.alert note\n";
    let mon_cf = format!(
        "watch nas\nservice disk\n{period}service backup\ntraptimeout 3s\n{period}\nwatch default\nservice default\n{period}"
    );
    let site = Cluster::new(
        &mon_cf,
        "trap section\n10.77.0.3 cron s3cret\n10.77.0.3 old abNANd1rDfiNc\n",
        "",
    );
    site.start();
    let file = site.setup.write("password", "s3cret\n");
    let send = |words: &str| site.as_client(&format!("{PROGRAM} trap send {words}"));
    let sealed = format!("--user cron --password-file {}", file.display());
    // Without a password, and with a plaintext one, as mon's own client sends it.
    let by_mon = |summary: &str| {
        site.as_client(&format!(
            "perl -MMon::Client -e 'Mon::Client->new(host => \"{ADDRESS}\", username => \"old\", \
             password => \"secret\")->send_trap(group => \"nas\", service => \"disk\", retval => 1, \
             opstatus => \"fail\", summary => \"{summary}\", detail => \"\") or die'"
        ))
    };
    send(&format!("nas/disk stranger --status 1 --to {ADDRESS}"));
    assert_eq!(by_mon("in the clear"), "");
    // Send to the node that is not monitoring.
    assert!(
        send(&format!("nas/disk \"it's full\" --status 1 --to 10.77.0.2 {sealed}"))
            .contains("sent")
    );
    site.wait_alert("trap disk it's full @pi");
    site.wait("no trap has come", || {
        site.alerts().iter().any(|it| it.starts_with("traptimeout backup")).then_some(())
    });
    site.latido_ok("laptop", &["trap", "send", "nas/backup"]);
    site.wait_alert("up backup trap timeout @pi");
    send(&format!("who/what stray --status 2 --to {ADDRESS} {sealed}"));
    site.wait_alert("trap default stray @pi");
    assert!(
        !site.setup.read("alerts").contains("stranger")
            && !site.setup.read("alerts").contains("clear")
    );

    let file = site.node("pi").dir().join("latido.toml");
    std::fs::write(
        &file,
        std::fs::read_to_string(&file).expect("there") + "clear_passwords = true\n",
    )
    .expect("written");
    site.latido_ok("pi", &["reload"]);
    site.wait("a trap of mon's client", || {
        by_mon("allowed now");
        site.setup.read("alerts").contains("trap disk allowed now").then_some(())
    });
}

#[test]
fn a_running_alert_finishes_during_a_reload_or_stop() {
    let mon_cf = watch(&["calm"]) + &service("first", "hang") + &service("second", "hang");
    let site = Cluster::new(&mon_cf, OPEN, "");
    site.start();
    let pi = site.node("pi");
    for (name, command) in [("first", "reload"), ("second", "stop")] {
        site.setup.write("hang", "");
        site.setup.write(name, "host\n");
        site.scene
            .wait("an alert that hangs", || site.setup.0.join("waits").exists().then_some(()));
        let file = pi.dir().join("latido.toml");
        let text = std::fs::read_to_string(&file).expect("it is there");
        std::fs::write(&file, text.replace("[monitor]", "[monitor]\nmaxprocs = 9"))
            .expect("written");
        let engine = pi.engine().expect("it runs").pid;
        let alerts = || pi.processes().into_iter().filter(|it| it.command.contains(&"hang".into()));
        let alert = alerts().next().expect("it runs").pid;
        site.signal("pi", if command == "stop" { Signal::TERM } else { Signal::HUP });
        site.wait("the end of that engine", || {
            pi.engine().is_none_or(|it| it.pid != engine).then_some(())
        });
        if command == "stop" {
            site.wait_two_checks("laptop", "calm");
            assert!(pi.daemon().is_some(), "a service manager would kill the alert now");
        }
        assert!(alerts().any(|it| it.pid == alert), "it was cut off");
        site.setup.remove("hang");
        site.wait_alert(&format!("failure {name} host @pi"));
        site.setup.remove("waits");
        site.wait_two_checks(if command == "stop" { "laptop" } else { "pi" }, name);
        std::fs::write(&file, text).expect("written");
    }
    site.wait_for_end("pi");
    assert_eq!(site.alerts(), ["failure first host @pi", "failure second host @pi"]);
}

#[test]
fn a_node_whose_links_come_late_alerts_nothing_by_itself() {
    let site = Cluster::new(&watch(&["down"]), OPEN, "");
    site.setup.write("down", "host\n");
    site.start();
    site.wait_alert("failure down host @pi");
    let laptop = site.node("laptop");
    laptop.power_cut().expect("it was on");
    std::fs::remove_dir_all(laptop.dir().join("state")).expect("it was there");
    laptop.power_on().expect("it is on");
    site.shell("laptop", "nft 'add table inet t; add chain inet t c { type filter hook input priority 0; policy drop; }'");
    site.scene.start("laptop");
    (0..5).for_each(|_| site.wait_two_checks("pi", "down"));
    site.shell("laptop", "nft delete table inet t");
    site.until_service("laptop", "down", |it| it["state"] == "failing" && it["node"] == "pi");
    assert_eq!(site.alerts(), ["failure down host @pi"]);
}

#[test]
fn companions_reconnect_after_a_key_change_and_a_restart() {
    let site = Cluster::new(&watch(&["down"]), OPEN, "[page]\n");
    site.start();
    site.change_keys();
    site.cut_power("laptop");
    site.boot("laptop");
    site.setup.write("down", "host\n");
    site.until_service("laptop", "down", |it| it["state"] == "failing" && it["node"] == "pi");
    site.latido_ok("pi", &["monitor", "ack", "host/down"]);
    let known = || {
        site.latido_ok("laptop", &["events", "--all"])
            .contains("monitor ack host down")
            .then_some(())
    };
    site.wait("pi's history at laptop", known);
}

#[test]
fn monitors_and_alerts_find_their_daemon() {
    let lines = "watch host\nservice app\ninterval 1s\nmonitor disk.monitor 90 ;;\nperiod\n\
                 numalerts 1\nalert leave.alert\n";
    let site = Cluster::new(lines, OPEN, "alert_user = \"root\"\n");
    // A custom program with the same name as a built-in monitor.
    let monitor = "#!/bin/sh\necho $1 $LATIDO_RUNTIME_DIR >> {shared}/seen\n\
                   test ! -e {shared}/full\n";
    site.setup.write("disk.monitor", monitor);
    std::os::unix::fs::symlink(PROGRAM, site.setup.0.join("hb_standby")).expect("linked");
    // Without the variable, `hb_standby` would contact the test host's own daemon.
    let alert = "#!/bin/sh\n[ \"$LATIDO_RUNTIME_DIR\" ] && exec {shared}/hb_standby\n";
    site.setup.write("leave.alert", alert);
    site.start();
    let said = format!("90 {}", site.node("pi").runtime_dir().display());
    site.until_service("pi", "app", |it| it["state"] == "well");
    assert!(site.setup.read("seen").lines().any(|line| line == said), "{said}");
    site.setup.write("full", "");
    site.settled("web", "laptop");
}
