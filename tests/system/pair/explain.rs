//! `latido explain` after a real takeover: the survivor explains it, a replay reaches the same
//! decisions, and an exported file contains no key.
use super::safety::{MAJORITY, three};
use super::{config, two_groups};
use crate::world::{Scene, node_of, run};
use latido_api::history;
use latido_config::ConfigSource;
use latido_import::load;
use latido_lab::CROSSOVER;
use latido_recorder::{Dump, records};
use serde_json::Value;
use std::fs;
use std::path::PathBuf;

/// Runs `latido explain` for a node's records.
fn explain(scene: &Scene, node: &str, args: &[&str]) -> (i32, String, String) {
    let state = state(scene, node).display().to_string();
    run(&[&["explain", "--state-dir", &state], args].concat())
}

fn state(scene: &Scene, node: &str) -> PathBuf {
    scene.node(node).dir().join("state")
}

/// Waits until an event in the latest record contains `words`, and returns the explanation.
fn wait_explanation(scene: &Scene, node: &str, words: &str) -> Value {
    scene.wait(format!("a record of {node} with: {words}"), || {
        let (_, text, _) = explain(scene, node, &["--json"]);
        let reported: Value = serde_json::from_str(&text).ok()?;
        let mut events = reported["events"].as_array()?.iter();
        let found = events.any(|event| event["text"].as_str().is_some_and(|it| it.contains(words)));
        std::thread::sleep(std::time::Duration::from_millis(50));
        found.then_some(reported)
    })
}

#[test]
fn a_takeover_is_explained_and_replayed_to_the_same_decisions() {
    let scene = two_groups("1s");
    let (code, text, _) = explain(&scene, "laptop", &["--list"]);
    assert_eq!(code, 0);
    assert!(text.contains("no record in"), "{text}");
    scene.wait_status("laptop", "pi was heard on each link", |status| {
        let links = node_of(status, "pi")?["links"].as_array()?;
        links.iter().all(|link| link["sent"].as_u64() > Some(10)).then_some(())
    });
    scene.cut_power("pi");
    scene.settled("web", "laptop");

    let reported = wait_explanation(&scene, "laptop", "group web: running here");
    assert_eq!(reported["replay"]["same"], true, "{reported:#}");
    assert!(reported["replay"]["inputs"].as_u64() > Some(20), "{reported:#}");
    let why = reported["reasons"][0]["text"].as_str().expect("a reason");
    assert!(why.contains("group web: claimed") && why.contains("pi is dead"), "{why}");
    let heard = reported["heard"].as_array().expect("who was heard");
    let links: Vec<&str> = heard.iter().filter_map(|path| path["link"].as_str()).collect();
    assert_eq!(links.len(), 3, "{heard:?}");
    assert!(heard.iter().all(|path| path["node"] == "pi" && path["frames"].as_u64() > Some(3)));

    let (code, text, errors) = explain(&scene, "laptop", &[]);
    assert_eq!(code, 0, "{text}{errors}");
    println!("{text}");
    for words in ["pi was last heard at", "eth1 broadcast", "Rule 14", "the same decisions"] {
        assert!(text.contains(words), "{words} is missing in {text}");
    }
    let (code, text, _) = explain(&scene, "laptop", &["--all"]);
    assert_eq!(code, 0, "{text}");
    println!("{text}");
    assert!(text.contains("<- heartbeats from pi on ") && text.contains(": start web"), "{text}");

    let event = scene.wait("the takeover in the history", || {
        let places = history::places(&state(&scene, "laptop"));
        let events = places.iter().flat_map(|place| history::read(place));
        let taken = |event: &history::Record| event.event == "takeover";
        events.into_iter().find(taken).map(|event| event.number.to_string())
    });
    let (code, text, errors) = explain(&scene, "laptop", &["--event", &event]);
    assert_eq!(code, 0, "{text}{errors}");
    assert!(text.contains("pi was last heard at"), "{text}");
    let (code, _, errors) = explain(&scene, "laptop", &["--event", "999999"]);
    assert!(code == 1 && errors.contains("has no event 999999"), "{errors}");
}

#[test]
fn an_exported_record_replays_from_the_file_alone_and_has_no_key_in_it() {
    let scene = two_groups("1s");
    scene.cut_power("pi");
    scene.settled("web", "laptop");
    wait_explanation(&scene, "laptop", "group web: running here");
    let file = scene.lab.dir().join("report");
    let path = file.display().to_string();
    let (code, text, errors) = explain(&scene, "laptop", &["1", "--export", &path]);
    assert_eq!(code, 0, "{text}{errors}");
    let (code, _, errors) = explain(&scene, "laptop", &["--export", &path]);
    assert_eq!(code, 1);
    assert!(errors.contains("already exists"), "{errors}");

    let dir = scene.node("laptop").dir();
    let bytes = fs::read(&file).expect("written");
    let has = |secret: &[u8]| bytes.windows(secret.len()).any(|part| part == secret);
    let config = load(&ConfigSource::Latido(dir.join("latido.toml"))).config.expect("a good file");
    assert!(!config.keys.keys.is_empty());
    for (_, key) in &config.keys.keys {
        assert!(!has(&key[..]), "a key is in the file");
    }
    assert!(has(b"laptop"), "the names are there as they are");

    fs::remove_dir_all(records::dir(&state(&scene, "laptop"))).expect("removed");
    let (code, text, errors) = run(&["explain", "--record", &path]);
    assert_eq!(code, 0, "{text}{errors}");
    assert!(text.contains("the same decisions"), "{text}");

    let mut other = Dump::decode(&bytes).expect("a record");
    other.head.version = "0.0.9".into();
    fs::write(&file, other.encode()).expect("written");
    let (code, _, errors) = run(&["explain", "--record", &path]);
    assert_eq!(code, 1);
    assert!(errors.contains("latido 0.0.9") && errors.contains("its owner pi is dead"), "{errors}");

    let mut damaged = bytes;
    let middle = damaged.len() / 2;
    damaged[middle] ^= 1;
    fs::write(&file, damaged).expect("written");
    let (code, text, errors) = run(&["explain", "--record", &path]);
    assert_eq!((code, text.as_str()), (1, ""));
    assert!(errors.contains("damaged"), "{errors}");
}

#[test]
fn a_lease_that_ended_is_explained() {
    let scene = three(&MAJORITY.to_string());
    for node in ["laptop", "tower"] {
        scene.cut_power(node);
    }
    let reported = wait_explanation(&scene, "pi", "group web: stopped here and released");
    let why = reported["reasons"][0]["text"].as_str().expect("a reason");
    assert!(why.contains("the lease expired"), "{why}");
    let (code, text, errors) = explain(&scene, "pi", &[]);
    assert_eq!(code, 0, "{text}{errors}");
    println!("{text}");
    for words in ["tower was last heard at", "laptop was last heard at", "Rule 8"] {
        assert!(text.contains(words), "{words} is missing in {text}");
    }
}

/// The heartbeats' only cable is cut, and the owner still answers on the LAN.
#[test]
fn a_takeover_that_was_held_back_is_explained() {
    let scene = Scene::pair();
    let links = "[[link]]\nudp = \"broadcast\"\ninterface = \"eth0\"\n";
    let serial = "[[link]]\nserial = \"{serial}\"\nbaud = 115200\n";
    let toml = config("1s");
    assert!(toml.contains(links) && toml.contains(serial));
    scene.toml(&toml.replace(links, "").replace(serial, ""));
    scene.recorder("init.d", "httpd");
    scene.start_and_settle();
    scene.settled("mail", "laptop");
    scene.lab.split(CROSSOVER, true).expect("there is one");

    let reported = wait_explanation(&scene, "laptop", "still answers for its addresses");
    assert_eq!(reported["replay"]["same"], true, "{reported:#}");
    let (code, text, errors) = explain(&scene, "laptop", &[]);
    assert_eq!(code, 0, "{text}{errors}");
    println!("{text}");
    let line = text.split_whitespace().collect::<Vec<_>>().join(" ");
    for words in ["pi was last heard at", "a reply arrived at", "Rule 14"] {
        assert!(line.contains(words), "{words} is missing in {text}");
    }
}
