//! Drills of a group with files.
use super::scene::Files;

/// It fails on `laptop` once a client has uploaded the file `broken`.
const FRAGILE: &str = r#"{ run = ["/bin/sh", "-c",
    "[ $(uname -n) = laptop -a -e /srv/ftp/incoming/broken ] || exec sleep 999; exit 1"] }"#;

#[test]
fn a_drill_that_passes_or_fails_loses_no_upload() {
    let files = Files::with_resource(FRAGILE);
    let mut uploads = Vec::new();
    for expected in [0, 1] {
        let (code, text) = std::thread::scope(|scope| {
            let drill = scope.spawn(|| files.scene.latido("pi", &["drill"]));
            while !drill.is_finished() {
                let name = format!("order-{}", uploads.len());
                uploads.push((files.ftp(&name, Some(&name)).ok(), name));
                std::thread::sleep(std::time::Duration::from_millis(100));
            }
            drill.join().expect("no panic")
        });
        assert!(code == expected && !text.contains("not tried"), "{text}");
        files.upload("broken", "");
        files.has("laptop", "incoming/broken", Some(""));
    }
    assert!(uploads.iter().any(|(node, _)| *node == Some("laptop")), "{uploads:?}");
    for (_, name) in uploads.iter().filter(|(node, _)| node.is_some()) {
        files.has("pi", &format!("incoming/{name}"), Some(name));
    }
}

#[test]
fn a_drill_is_refused_while_files_cannot_be_copied() {
    let files = Files::pair("manual");
    files.block("pi", true);
    files.upload("order", "17\n");
    let (code, text) = files.scene.latido("laptop", &["drill", "--moves-only"]);
    assert!(code == 1 && text.contains("not tried"), "{text}");
    assert!(!files.scene.log("pi").contains("stopping here"), "the service was interrupted");
}
