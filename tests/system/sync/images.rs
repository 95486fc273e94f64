//! Nodes whose card went back in time: an image, a clone, or only a part of one.
use super::scene::{Files, other, sync_of};
use crate::world::{NODES, group_of};
use rustix::process::Signal;
use serde_json::Value;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// A node's state directory and its files.
const CARD: [&str; 2] = ["state", "disk"];

fn copy(from: &Path, to: &Path) {
    let _ = fs::remove_dir_all(to);
    assert!(Command::new("cp").arg("-a").args([from, to]).status().expect("cp").success());
}

fn image(files: &Files, part: &str) -> PathBuf {
    files.scene.lab.dir().join(format!("image-{part}"))
}

fn take_image(files: &Files, node: &str) {
    let dir = files.scene.lab.node(node).dir();
    CARD.iter().for_each(|part| copy(&dir.join(part), &image(files, part)));
}

/// Writes these parts of the image to a node that is off.
fn restore(files: &Files, node: &str, parts: &[&str]) {
    let dir = files.scene.lab.node(node).dir();
    parts.iter().for_each(|part| copy(&image(files, part), &dir.join(part)));
}

/// The generation record on a node's disk.
fn record(files: &Files, node: &str) -> Option<Value> {
    let dir = files.scene.lab.node(node).dir();
    let text = fs::read(dir.join(format!("state/sync-files-{node}/generation-ftp"))).ok()?;
    let slot = |slot: &[u8]| {
        let text = String::from_utf8_lossy(slot);
        let mut lines = text.lines();
        let number: u64 = lines.next()?.split(' ').nth(3)?.parse().ok()?;
        Some((number, serde_json::from_str(lines.next()?).ok()?))
    };
    text.chunks(text.len() / 2).filter_map(slot).max_by_key(|it| it.0).map(|it| it.1)
}

fn generation(files: &Files, node: &str) -> Value {
    files.scene.wait("a record", || record(files, node))["replica"]["generation"].clone()
}

/// Runs a script in the owner's directory, and waits until its record has the change.
fn change(files: &Files, owner: &str, script: &str) {
    let before = generation(files, owner);
    files.sh(owner, &format!("cd ftp; {script}"));
    files.scene.wait("a new generation", || (generation(files, owner) != before).then_some(()));
}

/// Waits until both nodes have the same files, and have recorded that. Returns the owner.
fn level(files: &Files) -> &'static str {
    let owner = files.calm();
    files.scene.wait("both records to say so", || {
        let latest = generation(files, owner);
        let knows = |it: Value| it["replica"]["generation"] == latest && it["shared"] == latest;
        NODES.iter().all(|node| record(files, node).is_some_and(knows)).then_some(owner)
    })
}

/// A pair that `pi` serves. `node` is imaged on Monday, and the files change until Friday.
fn imaged_on_monday(failback: &str, node: &str) -> Files {
    let files = Files::pair(failback);
    change(&files, "pi", "echo monday >prices; echo monday >offer; touch -d yesterday prices");
    level(&files);
    take_image(&files, node);
    change(&files, "pi", "echo friday >prices; echo friday >order; rm offer");
    level(&files);
    files
}

fn has_fridays_files(files: &Files) {
    level(files);
    for node in NODES {
        let read = |name| fs::read_to_string(files.disk(node, name)).unwrap_or_default();
        assert_eq!(["prices", "order", "offer"].map(read), ["friday\n", "friday\n", ""], "{node}");
    }
}

fn has_event(files: &Files, node: &str, words: &str) {
    files.scene.wait(format!("an event on {node} says: {words}"), || {
        files.scene.latido(node, &["events", "--all"]).1.contains(words).then_some(())
    });
}

/// Starts `node` alone from the image.
fn serves_image_alone(files: &Files, node: &str, parts: &[&str]) {
    files.blackout();
    restore(files, node, parts);
    files.serve_when_unsure();
    files.boot(node);
    files.scene.settled("ftp", node);
}

/// Makes the owner write in a new epoch.
fn write_in_new_epoch(files: &Files, owner: &str) {
    let old = files.companion(owner);
    files.scene.lab.node(owner).signal(old, Signal::KILL).expect("killed");
    let depth = || generation(files, owner)["depth"].as_u64();
    let before = depth();
    files.scene.wait("a new epoch", || {
        files.sh(owner, "date +%N >ftp/note; sleep 0.2");
        (depth() > before).then_some(())
    });
}

#[test]
fn an_old_standby_counts_only_after_it_is_compared() {
    let files = imaged_on_monday("manual", "laptop");
    files.cut("laptop");
    restore(&files, "laptop", &CARD);
    files.block("pi", true);
    files.boot("laptop");
    files.scene.wait_status("pi", "laptop's copy is older, and not complete", |status| {
        let mut copies = group_of(status, "ftp")?["copies"].as_array()?.iter();
        let is_older = copies.any(|copy| copy["relation"] == "older");
        (is_older && sync_of(status)?["peers"][0]["complete"] == false).then_some(())
    });
    files.block("pi", false);
    has_fridays_files(&files);
    assert_eq!(NODES.map(|node| files.kept(node)), [[], []]);
    has_event(&files, "laptop", "went back in time");
}

#[test]
fn an_old_owner_is_filled_again_whether_it_boots_after_with_or_before_its_peer() {
    let files = imaged_on_monday("auto", "pi");
    files.cut("pi");
    files.scene.settled("ftp", "laptop");
    restore(&files, "pi", &CARD);
    files.boot("pi");
    has_fridays_files(&files);

    files.blackout();
    restore(&files, "pi", &CARD);
    files.boot_together(&NODES);
    has_fridays_files(&files);

    serves_image_alone(&files, "pi", &CARD);
    files.boot("laptop");
    has_fridays_files(&files);
    assert_eq!(NODES.map(|node| files.kept(node)), [[], []]);
    has_event(&files, "pi", "went back in time");
}

#[test]
fn an_image_that_starts_alone_waits_for_its_peer() {
    let files = imaged_on_monday("auto", "pi");
    files.blackout();
    restore(&files, "pi", &CARD);
    files.boot("pi");
    files.has_problem("pi", "laptop may have newer files");
    assert_eq!(super::scene::owner(&files.scene.status("pi")), None);
    files.boot("laptop");
    has_fridays_files(&files);
}

/// The image is from the middle of an epoch, and then gets more writes than it lacks.
#[test]
fn an_image_that_has_served_alone_overwrites_nothing() {
    for node in NODES {
        let files = imaged_on_monday("manual", node);
        serves_image_alone(&files, node, &CARD);
        change(&files, node, "echo sunday >>prices; seq 40 | split -l1 - ../x; mv ../x?? .");
        files.boot(other(node));
        has_fridays_files(&files);
        assert_eq!(files.kept(other(node)), []);
        assert_eq!(files.conflicts(node).len(), 41);
        has_event(&files, other(node), "went back in time");
        files.resolve(node, &["--merge"]);
        NODES.iter().for_each(|node| files.has(node, "xaa", Some("1\n")));
        has_fridays_files(&files);
    }
}

#[test]
fn an_image_that_is_many_epochs_behind_or_ahead_overwrites_nothing() {
    let files = imaged_on_monday("manual", "pi");
    serves_image_alone(&files, "pi", &CARD);
    change(&files, "pi", "echo sunday >>prices");
    (0..4).for_each(|_| write_in_new_epoch(&files, "pi"));
    files.boot("laptop");
    has_fridays_files(&files);
    assert!(files.saved_texts("pi").contains(&"monday\nsunday\n".to_owned()));

    let owner = level(&files);
    (0..5).for_each(|_| write_in_new_epoch(&files, owner));
    level(&files);
    serves_image_alone(&files, "pi", &CARD);
    change(&files, "pi", "echo again >>prices");
    files.boot("laptop");
    has_fridays_files(&files);
    assert!(files.saved_texts("pi").contains(&"monday\nagain\n".to_owned()));
    assert_eq!(files.kept("laptop"), []);
}

#[test]
fn an_image_of_a_side_that_has_lost_does_not_win_later() {
    let files = Files::pair("manual");
    change(&files, "pi", "echo monday >prices");
    level(&files);
    files.cut("laptop");
    change(&files, "pi", "echo monday >offer; echo tuesday >prices; touch a b");
    files.cut("pi");
    take_image(&files, "pi");
    files.serve_when_unsure();
    files.boot("laptop");
    files.scene.settled("ftp", "laptop");
    change(&files, "laptop", "echo friday >prices; echo friday >order; touch c");
    files.boot("pi");
    has_fridays_files(&files);

    // Being served decided the first time. Now it is the image that is served.
    serves_image_alone(&files, "pi", &CARD);
    files.boot("laptop");
    has_fridays_files(&files);
    assert_eq!(files.kept("laptop"), []);
}

#[test]
fn a_person_may_choose_an_image_and_an_image_from_before_that_loses() {
    let files = imaged_on_monday("manual", "pi");
    serves_image_alone(&files, "pi", &CARD);
    files.resolve("pi", &["--keep", "pi"]);
    change(&files, "pi", "echo sunday >>prices");
    files.cut("pi");
    take_image(&files, "laptop");
    files.boot_together(&NODES);
    level(&files);
    files.has("laptop", "prices", Some("monday\nsunday\n"));
    let friday = |name| (format!("/srv/ftp/{name}"), "friday\n".to_owned());
    let mut saved = files.conflicts("laptop");
    saved.sort();
    assert_eq!(saved, ["order", "prices"].map(friday));

    serves_image_alone(&files, "laptop", &CARD);
    files.boot("pi");
    level(&files);
    files.has("laptop", "prices", Some("monday\nsunday\n"));
    assert_eq!(files.kept("pi"), []);
}

#[test]
fn a_clone_of_the_other_card_is_a_new_node() {
    let files = imaged_on_monday("auto", "laptop");
    serves_image_alone(&files, "pi", &CARD);
    change(&files, "pi", "echo sunday >>prices");
    files.boot("laptop");
    files.scene.settled("ftp", "laptop");
    files.has_problem("pi", "latido sync setup");
    files.set_up();
    has_fridays_files(&files);
    assert!(files.saved_texts("pi").contains(&"monday\nsunday\n".to_owned()));
    assert_eq!(files.kept("laptop"), []);
}

#[test]
fn an_old_state_directory_or_old_files_alone_revert_nothing() {
    let files = imaged_on_monday("auto", "pi");
    for part in CARD {
        files.blackout();
        restore(&files, "pi", &[part]);
        files.boot_together(&NODES);
        has_fridays_files(&files);
        assert_eq!(files.kept("laptop"), [], "{part}");
    }
}

/// With a current record they cannot be told from a backup that was restored on purpose.
#[test]
fn what_old_files_replace_after_serving_alone_is_saved() {
    let files = imaged_on_monday("manual", "pi");
    serves_image_alone(&files, "pi", &["disk"]);
    change(&files, "pi", "echo sunday >>prices");
    files.boot("laptop");
    level(&files);
    let saved = files.conflicts("laptop").into_iter().map(|(_, text)| text);
    assert_eq!(saved.collect::<Vec<_>>(), ["friday\n"; 2]);
}
