//! The upgrade of a pair, also of one without stored generation records: nothing is lost or
//! copied again.
use super::scene::Files;
use crate::world::NODES;
use std::fs;
use std::os::unix::fs::MetadataExt;

/// Gives both nodes some files, and laptop a conflict copy. Returns the inodes of the files.
fn fill(files: &Files) -> Vec<u64> {
    files.write("laptop", "draft", "only here\n");
    (0..20).for_each(|number| files.write("pi", &format!("page-{number}"), "text\n"));
    files.set_up();
    files.settled("pi");
    assert_eq!(files.kept("laptop").len(), 1);
    inodes(files)
}

/// The files' inodes, which change if a file is copied again.
fn inodes(files: &Files) -> Vec<u64> {
    let of = |node| (0..20).map(move |number| files.disk(node, &format!("page-{number}")));
    NODES.into_iter().flat_map(of).map(|path| fs::metadata(path).expect("there").ino()).collect()
}

fn stop(files: &Files, node: &str) {
    let (code, said) = files.scene.latido(node, &["stop"]);
    assert_eq!(code, 0, "{said}");
    files.scene.wait_for_end(node);
}

fn is_unharmed(files: &Files, before: &[u64]) {
    files.calm();
    assert_eq!(inodes(files), before);
    assert_eq!(files.kept("laptop"), [("/srv/ftp/draft".to_owned(), "only here\n".to_owned())]);
    assert_eq!(files.kept("pi"), []);
    NODES.iter().for_each(|node| files.has_problem(node, "conflict copies"));
}

#[test]
fn the_copy_of_the_last_sender_begins_the_record() {
    let files = Files::strangers("manual");
    let before = fill(&files);
    assert_eq!(files.scene.latido("laptop", &["takeover"]).0, 0);
    files.settled("laptop");
    stop(&files, "pi");
    files.upload("order", "17\n");
    stop(&files, "laptop");
    for node in NODES {
        let place = format!("state/sync-files-{node}/generation-ftp");
        fs::remove_file(files.scene.lab.node(node).dir().join(place)).expect("it had a record");
        files.cut(node);
    }
    files.boot_together(&NODES);
    files.has("pi", "incoming/order", Some("17\n"));
    is_unharmed(&files, &before);
}

#[test]
#[ignore = "needs a released program: ./test --only upgrade"]
fn a_pair_of_the_previous_release_is_upgraded_node_by_node() {
    let previous = crate::upgrade::released_program();
    for order in [["laptop", "pi"], ["pi", "laptop"]] {
        let files = Files::stopped("manual", "");
        NODES.iter().for_each(|node| files.scene.start_program(node, &previous));
        files.scene.settled("ftp", "pi");
        let before = fill(&files);
        for node in order {
            stop(&files, node);
            files.upload(&format!("without-{node}"), "1\n");
            files.scene.start(node);
            files.calm();
            files.upload(&format!("with-{node}"), "2\n");
        }
        is_unharmed(&files, &before);
        for (node, of) in NODES.into_iter().flat_map(|node| NODES.map(|of| (node, of))) {
            files.has(node, &format!("incoming/without-{of}"), Some("1\n"));
            files.has(node, &format!("incoming/with-{of}"), Some("2\n"));
        }
    }
}
