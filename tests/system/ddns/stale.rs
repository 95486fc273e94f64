//! Cached DNS records that are stale because the other node updated them unnoticed.
use super::name_server::{TABLE, ask, start};
use super::providers::DYNDNS;
use super::{OUTSIDE, boot, events, quick_start_pair, shell};
use crate::world::Scene;
use crate::world::web::Web;

fn points_to(scene: &Scene, address: &str) {
    scene.wait(format!("the name to be {address}"), || (ask(scene, "A") == address).then_some(()));
}

/// Waits until a node has saved the address to disk.
fn wait_saved(scene: &Scene, node: &str, address: &str) {
    let file = scene.node(node).dir().join(format!("state/desk-home-{node}/names.json"));
    let entry = format!("\"addresses\":[\"{address}\"]");
    scene.wait("the note", || {
        let text: String = std::fs::read_to_string(&file).ok()?.split_whitespace().collect();
        text.contains(&entry).then_some(())
    });
}

#[test]
fn a_node_that_boots_alone_replaces_the_record_of_its_dead_peer() {
    let scene = quick_start_pair(TABLE);
    let (_named, key) = start(&scene);
    // Each node has its own uplink.
    Web::start(&scene, 8001, |got| (200, got.from.replace("10.77.0", "203.0.113")));
    ["pi", "laptop"].iter().for_each(|node| scene.write(node, "key", &key));
    points_to(&scene, "203.0.113.200");
    scene.start("pi");
    wait_saved(&scene, "pi", "203.0.113.1");
    scene.cut_power("pi");
    scene.start("laptop");
    points_to(&scene, "203.0.113.2");
    scene.cut_power("laptop");
    boot(&scene, "pi");
    points_to(&scene, "203.0.113.1");
    let found = "office.example.org points to 203.0.113.2, not to what this node recorded";
    assert!(events(&scene, "pi").iter().any(|event| event.starts_with(found)));
}

#[test]
fn a_lone_node_queries_dns_and_updates_only_a_wrong_record() {
    let scene = quick_start_pair(DYNDNS);
    let (named, _) = start(&scene);
    let provider = Web::start(&scene, 8000, |_| (200, "good".to_owned()));
    Web::start(&scene, 8001, |_| (200, "203.0.113.200".to_owned()));
    points_to(&scene, "203.0.113.200");
    scene.start("pi");
    wait_saved(&scene, "pi", "203.0.113.200");
    scene.cut_power("pi");
    let log = scene.lab.dir().join("named/log");
    let lookups = || {
        let log = std::fs::read_to_string(&log).expect("a log");
        let is_lookup = |line: &&str| line.contains("10.77.0.1#") && line.contains(" IN A ");
        log.lines().filter(is_lookup).count()
    };
    let before = lookups();
    boot(&scene, "pi");
    // The second lookup shows that the first has been processed.
    for count in [1, 2] {
        scene.wait("a lookup", || (lookups() >= before + count).then_some(()));
    }
    assert_eq!(provider.got().len(), 1, "the record is right: {:?}", provider.got());

    // The first update may be missing from the history after the power cut.
    let sent =
        || events(&scene, "pi").iter().filter(|event| event.contains(" now points to ")).count();
    let sent_before = sent();

    // Update the record as the other node would during a network partition.
    let update = format!(
        "server {OUTSIDE}\nzone example.org\nupdate delete office.example.org A\n\
         update add office.example.org 60 A 203.0.113.2\nsend\n"
    );
    scene.write("laptop", "update", &update);
    let key = scene.lab.dir().join("named/key");
    shell(&scene, "laptop", &format!("nsupdate -k {} $0/update", key.display()));
    let updates = |count| scene.wait("an update", || (provider.got().len() == count).then_some(()));
    updates(2);

    // Records cached on disk are ignored if they cannot be confirmed.
    drop(named);
    scene.wait("the update to be noted", || (sent() == sent_before + 1).then_some(()));
    scene.cut_power("pi");
    boot(&scene, "pi");
    updates(3);
}
