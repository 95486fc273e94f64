//! A peer with the right key and another cluster name, and one with a wrong key.
use super::CONFIG;
use crate::world::Scene;
use crate::world::safety::Overlap;

/// A running pair in which `laptop` has a modified configuration and key file.
fn mismatched_pair(change: impl Fn(String) -> String, key: &str) -> Scene {
    let scene = Scene::pair();
    let config = CONFIG.replace("initial_dead = \"30s\"", "initial_dead = \"3s\"");
    scene.toml(&config);
    scene.write("laptop", "latido.toml", &change(config));
    scene.write("laptop", "keys", &format!("use 1\n1 {}\n", key.repeat(32)));
    // Neither understands the other, and `probe` is off.
    scene.safety.set(Overlap::Allowed);
    scene.start_all();
    scene
}

fn problems(scene: &Scene, node: &str) -> String {
    let (_, text) = scene.latido(node, &["status"]);
    text.split_whitespace().collect::<Vec<_>>().join(" ")
}

#[test]
fn a_different_cluster_name_with_the_same_key_is_reported() {
    for (name, words) in [
        ("home", "laptop has the right key, but calls its cluster \"home\""),
        ("office", "laptop has the right key, but has a different cluster name"),
    ] {
        let scene = mismatched_pair(|text| text.replace("\"Home\"", &format!("\"{name}\"")), "5a");
        let line = scene.logged("pi", 0, &[words]);
        assert!(line.contains("this node calls it \"Home\""), "{line}");
        assert!(line.contains("set the same name on both"), "the cure: {line}");
        scene.wait_status("pi", "it is told", |status| status["stranger"].as_str().map(drop));
        let text = problems(&scene, "pi");
        assert!(text.contains(words), "{text}");
        assert_eq!(scene.status("pi")["counters"]["unsealed"], 0);
    }
}

#[test]
fn a_wrong_key_or_an_unrelated_cluster_gets_no_hint_about_names() {
    // Right name, wrong key: the log reports the key and does not mention names.
    let scene = mismatched_pair(|text| text, "77");
    scene.logged("pi", 0, &["frames from node laptop", "fail authentication"]);
    scene.logged("pi", 0, &["no valid heartbeat from node laptop: its frames on"]);
    let text = problems(&scene, "pi");
    assert!(text.contains("fail authentication") && !text.contains("right key"), "{text}");
    // Different name and key: an unrelated cluster. A few frames are counted, and nothing is
    // logged.
    let scene = mismatched_pair(|text| text.replace("\"Home\"", "\"office\""), "77");
    scene.wait_status("pi", "some of its frames are let through", |status| {
        (status["counters"]["foreign"].as_u64()? > 20).then_some(())
    });
    let (log, text) = (scene.log("pi"), problems(&scene, "pi"));
    for hint in ["right key", "our key", "fail authentication"] {
        assert!(!log.contains(hint), "{log}");
        assert!(!text.contains(hint), "{text}");
    }
    let counters = &scene.status("pi")["counters"];
    let (let_through, sent) = (counters["foreign"].as_u64(), counters["sent"].as_u64());
    let (Some(let_through), Some(sent)) = (let_through, sent) else { panic!("{counters}") };
    assert!(let_through < sent, "of two links' frames few: {counters}");
}
