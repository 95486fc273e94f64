//! The upgrade of a running pair from a release. `sync::upgrade` does the same with files.
use crate::world::{GROUP, NODES, PAIR, Scene, VIRTUAL};
use latido_lab::client::Probe;
use serde_json::Value;

/// The program of an earlier release, which `./test --only upgrade` builds.
pub(crate) fn released_program() -> String {
    std::env::var("LATIDO_PREVIOUS").expect("LATIDO_PREVIOUS names the program")
}

/// The origin, number and kind of each event in a node's history.
fn history(scene: &Scene, node: &str) -> Vec<[Value; 3]> {
    let text = scene.latido_ok(node, &["events", "--json"]);
    let events = text.lines().map(|line| serde_json::from_str::<Value>(line).expect(line));
    events.map(|event| ["node", "number", "event"].map(|key| event[key].clone())).collect()
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn a_mixed_pair_fails_over_both_ways_and_keeps_its_history() {
    let released = released_program();
    let scene = Scene::pair();
    scene.toml(&PAIR);
    scene.serve(VIRTUAL);
    NODES.iter().for_each(|node| scene.start_program(node, &released));
    scene.met();
    let client = scene.client(Probe::Http, VIRTUAL);
    let is_served_by = |node| {
        scene.settled(GROUP, node);
        scene.taken_by(node);
        scene.answered_by(&client, node);
    };
    is_served_by("pi");
    let upgrade = |node| {
        let before = history(&scene, node);
        assert!(!before.is_empty() && !before.concat().contains(&Value::Null), "{before:?}");
        scene.latido_ok(node, &["stop"]);
        scene.wait_for_end(node);
        scene.start(node);
        scene.met();
        let after = history(&scene, node);
        assert!(before.iter().all(|event| after.contains(event)), "{before:?}\n{after:?}");
    };

    upgrade("laptop");
    is_served_by("pi");
    scene.cut_power("pi");
    is_served_by("laptop");
    scene.node("pi").power_on().unwrap();
    scene.start_program("pi", &released);
    scene.met();
    scene.cut_power("laptop");
    is_served_by("pi");
    scene.boot("laptop");
    scene.met();

    upgrade("pi");
    is_served_by("laptop");
    scene.latido_ok("pi", &["takeover"]);
    is_served_by("pi");
    let held = scene.lab.ownership().held(VIRTUAL, scene.begun, std::time::Instant::now());
    assert_eq!(held.arrivals, 5, "the address has moved without need: {held:?}");
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn a_mixed_pair_obeys_each_order_once_and_does_not_flap() {
    let scene = Scene::pair();
    let automatic = PAIR.replace("failback = \"manual\"\n", "needs = [\"db\"]\n");
    scene.toml(&automatic.replace("[quorum]", "failback_delay = \"300ms\"\n[quorum]"));
    scene.start_program("pi", &released_program());
    scene.start("laptop");
    scene.met();
    scene.settled(GROUP, "pi");
    let steps = [
        ("laptop", "takeover", "laptop"),
        ("pi", "takeover", "pi"),
        ("pi", "standby --group web", "laptop"),
        ("pi", "failback", "pi"),
        ("pi", "condition db bad", "laptop"),
        ("laptop", "condition db bad", "pi"),
        ("laptop", "condition db good", "laptop"),
        ("pi", "condition db good", "pi"),
        ("pi", "standby", "laptop"),
        ("pi", "failback", "pi"),
        ("laptop", "takeover", "laptop"),
        ("laptop", "standby --group web", "pi"),
    ];
    for (node, command, owner) in steps {
        scene.latido_ok(node, &Vec::from_iter(command.split(' ')));
        scene.taken_by(owner);
        scene.settled(GROUP, owner);
        scene.assert_holder_stays(Some(owner), crate::world::ms(1_000));
    }
    let held = scene.lab.ownership().held(VIRTUAL, scene.begun, std::time::Instant::now());
    assert_eq!((held.arrivals, held.both.is_zero()), (1 + steps.len(), true), "{held:?}");
}
