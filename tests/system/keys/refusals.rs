//! Key changes in the wrong order: a step that would lock a node out is refused, and the error says
//! what to do first.
use super::{key, keys_of, pair, refused};
use crate::world::{Scene, fixture};
use std::path::Path;

fn assert_contains(text: &str, words: &[&str]) {
    for word in words {
        assert!(text.contains(word), "{word} is missing in {text}");
    }
}

#[test]
fn a_key_change_that_would_lock_a_node_out_is_refused_with_a_fix() {
    let scene = pair();
    let before = keys_of(&scene, "pi");
    assert_contains(&refused(&scene, "pi", &["use", "2"]), &["no key 2", "latido key add"]);
    assert_contains(
        &refused(&scene, "pi", &["retire", "1"]),
        &["key 1 is this node's active key", "key use"],
    );
    assert_contains(&refused(&scene, "pi", &["retire", "7"]), &["no key 7"]);
    assert_eq!(keys_of(&scene, "pi"), before);

    let shown = key(&scene, "pi", &["add", "--show"]);
    let line = keys_of(&scene, "pi").lines().last().expect("a line").to_owned();
    assert_contains(&shown, &[&line]);
    let added = keys_of(&scene, "pi");
    assert_contains(
        &refused(&scene, "pi", &["use", "2"]),
        &["laptop did not accept", "--without laptop"],
    );
    // A manual edit is refused too.
    scene.write("pi", "keys", &added.replace("use 1", "use 2"));
    let (code, text) = scene.latido("pi", &["reload"]);
    assert_eq!(code, 1, "{text}");
    assert_contains(&text, &["laptop did not accept", "latido key use 2 --without laptop"]);
    scene.write("pi", "keys", &added);
    // A different key with the same number does not count.
    scene.write("laptop", "keys", &added.replace(&line[2..], &"77".repeat(32)));
    scene.latido_ok("laptop", &["reload"]);
    assert_contains(&refused(&scene, "pi", &["use", "2"]), &["laptop did not accept"]);
    let copy = scene.path("pi", "keys");
    assert_contains(
        &refused(&scene, "laptop", &["add", "--from", &copy]),
        &["key 2 is different", "key retire 2"],
    );

    // The correct order: laptop gets the key, then pi activates it. The old key cannot be retired
    // while laptop uses it.
    scene.write("laptop", "keys", &added);
    scene.latido_ok("laptop", &["reload"]);
    key(&scene, "pi", &["use", "2"]);
    let text = refused(&scene, "pi", &["retire", "1"]);
    assert_contains(&text, &["laptop still uses key 1", "latido key use 2"]);
    scene.write("pi", "keys", &format!("use 2\n{line}\n"));
    let (code, text) = scene.latido("pi", &["reload"]);
    assert_eq!(code, 1, "{text}");
    assert_contains(&text, &["laptop still uses key 1"]);
    scene.write("pi", "keys", &added.replace("use 1", "use 2"));
    // A silent node's keys are unknown, unless the administrator confirms them.
    key(&scene, "laptop", &["use", "2"]);
    scene.latido_ok("laptop", &["stop"]);
    assert_contains(
        &refused(&scene, "pi", &["retire", "1"]),
        &["laptop is unreachable", "--without laptop"],
    );
    key(&scene, "pi", &["retire", "1", "--without", "laptop"]);
    let list = key(&scene, "pi", &["list", "--json"]);
    let list: serde_json::Value = serde_json::from_str(list.trim()).expect("JSON");
    assert_eq!((&list["keys"][0]["key"], &list["keys"][1]), (&2.into(), &serde_json::Value::Null));
    for node in ["pi", "laptop"] {
        let log = scene.log(node);
        assert!(!log.contains("is dead"), "{log}");
        assert!(!log.contains(&line[2..]), "no secret in the log");
    }
    // Without a daemon, the command cannot know which keys the peers have.
    let config = scene.config_args("laptop");
    let args = ["key", "use", "1", &config[0], &config[1]];
    assert_eq!(scene.latido("laptop", &args).0, 3);
    key(&scene, "laptop", &[&args[1..], &["--offline"]].concat());
    assert!(keys_of(&scene, "laptop").starts_with("use 1"));
}

#[test]
fn heartbeats_authkeys_are_rotated_in_place_and_a_checksum_is_no_key() {
    let scene = Scene::pair();
    let short = |file: &str, text: String| match file {
        "ha.cf" => "keepalive 20ms\nwarntime 400ms\ndeadtime 2\ninitdead 20\nbcast eth0 eth1\n\
                    auto_failback on\nnode pi laptop\n"
            .to_owned(),
        "haresources" => "pi 10.77.0.100\n".to_owned(),
        "authkeys" => "# both\nauth 1\n1 sha1 a-secret-of-some-length\n".to_owned(),
        _ => text,
    };
    for node in ["pi", "laptop"] {
        scene.ha_dir(node, &fixture("web-two-routers"), short);
    }
    scene.start_all();
    scene.met();
    scene.settled("10.77.0.100", "pi");
    let pid = scene.status("pi")["pid"].clone();
    let file = |node: &str| scene.node(node).dir().join("ha.d/authkeys");
    let out = scene.node("pi").dir().join("new-key");
    key(&scene, "pi", &["add", "--out", &out.display().to_string()]);
    key(&scene, "laptop", &["add", "--from", &out.display().to_string()]);
    for step in [["use", "2"], ["retire", "1"]] {
        for node in ["pi", "laptop"] {
            key(&scene, node, &step);
        }
    }
    let text = |path: &Path| std::fs::read_to_string(path).expect("a file");
    let expected = format!("# both\nauth 2\n{}", text(&out));
    assert_eq!([text(&file("pi")), text(&file("laptop"))], [expected.clone(), expected]);
    assert_eq!(scene.status("pi")["pid"], pid);
    for node in ["pi", "laptop"] {
        assert!(!scene.log(node).contains("is late"), "{}", scene.log(node));
    }
    // Repeat the rotation manually, each step on both nodes: add a third key, activate it, remove
    // the second.
    let second = text(&out);
    let third = "3 sha1 another-secret-of-some-length\n";
    for lines in [
        format!("auth 2\n{second}{third}"),
        format!("auth 3\n{second}{third}"),
        format!("auth 3\n{third}"),
    ] {
        for node in ["pi", "laptop"] {
            scene.write(node, "ha.d/authkeys", &lines);
            let (code, said) = scene.latido(node, &["reload"]);
            assert!(code == 0 && said.contains("keys applied"), "{said}");
        }
    }
    assert_eq!(scene.status("pi")["pid"], pid);
    // A checksum has no secret to rotate.
    scene.write("pi", "ha.d/authkeys", "auth 1\n1 crc\n");
    assert_contains(&refused(&scene, "pi", &["add"]), &["method crc", "1 sha1 SECRET"]);
}
