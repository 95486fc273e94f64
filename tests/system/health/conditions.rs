//! Tests of the problems that are notified once they have lasted for a minute.
use super::site::{Alert, Site};
use latido_lab::CLIENT;
use latido_testing::wait_for;
use std::process::Command;
use std::time::Duration;

/// The minute, with a margin for a busy machine.
const LIMIT: Duration = Duration::from_secs(120);

fn alert_with(site: &Site, words: &str) -> Option<Alert> {
    site.alerts().into_iter().find(|it| it.title.contains(words) || it.text.contains(words))
}

#[test]
fn groups_that_were_removed_while_a_node_was_off_are_no_outage_when_it_returns() {
    // The second one cannot start on `laptop`.
    let removed = "[[group]]\nname = 'shop'\nresources = [{ address = '10.77.0.101/24' }]\n\
        [[group]]\nname = 'wiki'\n\
        resources = [{ run = ['/bin/sh', '-c', 'test `uname -n` = pi && exec sleep 999'] }]\n";
    let (scene, site) = Site::pair("", removed);
    ["shop", "wiki"].iter().for_each(|group| scene.settled(group, "pi"));
    scene.cut_power("laptop");
    site.alert(&scene, 0);
    let config = std::fs::read_to_string(scene.path("pi", "latido.toml")).expect("read");
    scene.write("pi", "latido.toml", &config.replace(removed, ""));
    scene.latido_ok("pi", &["reload"]);
    scene.wait_status("pi", "five seconds have passed", |status| {
        (status["uptime_s"].as_u64()? >= 5).then_some(())
    });
    scene.boot("laptop");
    let alert = wait_for(LIMIT, "the difference", || alert_with(&site, "only on laptop"));
    assert!(!alert.is_urgent && alert.text.contains("latido apply"), "{alert:?}");
    for words in ["outage", "is down", "all nodes were off"] {
        assert!(alert_with(&site, words).is_none(), "{:#?}", site.alerts());
    }
}

#[test]
fn an_address_conflict_is_notified() {
    let (scene, site) = Site::pair("", "");
    let on_client = |line: &'static str| {
        scene
            .lab
            .client(CLIENT)
            .run(move || Command::new("sh").args(["-c", line]).output().expect("sh"))
    };
    assert!(on_client("ip address add 10.77.0.100/24 dev eth0").status.success());
    let alert = wait_for(LIMIT, "the notification", || {
        // Its ARP requests for a missing neighbour reveal the address.
        on_client("ping -c 1 -W 1 -I 10.77.0.100 10.77.0.77");
        alert_with(&site, "another machine uses a floating address")
    });
    assert!(alert.text.contains("10.77.0.100"), "{alert:?}");
}

#[test]
fn the_status_on_the_owner_lists_a_problem_that_only_the_standby_can_see() {
    let (scene, _site) = Site::pair("", "");
    let begins_with = |verdict: &str| {
        let status = || Some(scene.latido_ok("pi", &["status"]));
        wait_for(LIMIT, verdict, || status().filter(|text| text.starts_with(verdict)))
    };
    begins_with("All is well");
    let path = scene.path("laptop", "latido.toml");
    let config = std::fs::read_to_string(&path).expect("read");
    scene.write("laptop", "latido.toml", "[[group");
    // A file that has just changed may still be in an editor.
    let file = std::fs::File::open(&path).expect("opened");
    file.set_modified(std::time::SystemTime::now() - LIMIT).expect("dated");
    let text = begins_with("All services are running, but something needs attention.");
    assert!(text.contains("! laptop reports:") && text.contains("latido check"), "{text}");
    // A monitoring system asks each node, and must not get the alarm twice.
    scene.latido_ok("pi", &["status", "--check"]);
    scene.write("laptop", "latido.toml", &config);
    begins_with("All is well");
}
