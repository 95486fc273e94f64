//! Tests that a group runs on the newest complete copy of its files, and no last copy is destroyed.
use super::scene::{Files, owner, sync_of};
use crate::world::{NODES, group_of, run};
use rustix::process::Signal;
use std::fs;

fn photo(number: usize) -> String {
    format!("photo {number} {}", "x".repeat(100_000))
}

/// A pair with 5 MB of photos, and room for 2 MiB of conflict copies.
fn with_photos(failback: &str) -> Files {
    let files = Files::strangers_with(failback, "kept_mib = 2\n");
    (0..50).for_each(|number| files.write("pi", &format!("photo-{number}"), &photo(number)));
    files.set_up();
    files.settled("pi");
    files
}

fn has_all_photos(files: &Files, node: &str) {
    for number in 0..50 {
        let there = fs::read_to_string(files.disk(node, &format!("photo-{number}")));
        assert!(there.is_ok_and(|it| it == photo(number)), "{node} lacks photo {number}");
    }
}

/// The first node that runs the group.
fn first_owner(files: &Files) -> &'static str {
    let runs = |node: &&str| {
        group_of(&files.scene.status(node), "ftp").is_some_and(|group| group["local"] == "running")
    };
    files.scene.wait("the group to start", || NODES.into_iter().find(runs))
}

/// Waits until the owner's generation record has a write that its peer lacks. A power cut before
/// that leaves the write as a conflict copy.
fn until_recorded(files: &Files, owner: &str) {
    files.scene.wait_status(owner, "its peer is behind", |status| {
        let mut copies = group_of(status, "ftp")?["copies"].as_array()?.iter();
        copies.any(|copy| copy["relation"] == "older").then_some(())
    });
}

/// Simulates a week in which pi dies on Monday, and laptop serves until the power fails on Friday.
fn after_a_week(more: &str) -> Files {
    let files = Files::strangers_with("manual", more);
    files.set_up();
    files.upload("prices", "monday\n");
    files.has("laptop", "incoming/prices", Some("monday\n"));
    files.settled("pi");
    files.cut("pi");
    files.scene.settled("ftp", "laptop");
    files.upload("prices", "friday\n");
    until_recorded(&files, "laptop");
    files.cut("laptop");
    files
}

#[test]
fn after_a_blackout_the_newest_files_are_served() {
    let files = after_a_week("");
    files.boot_together(&NODES);
    files.calm();
    for node in NODES {
        files.has(node, "incoming/prices", Some("friday\n"));
        assert_eq!(files.kept(node), []);
    }
}

#[test]
fn a_write_in_the_moment_of_a_blackout_is_served_or_kept_and_reported() {
    let files = Files::strangers_with("manual", "");
    files.set_up();
    files.upload("prices", "monday\n");
    files.has("laptop", "incoming/prices", Some("monday\n"));
    files.settled("pi");
    files.cut("pi");
    files.scene.settled("ftp", "laptop");
    // As if it waited for a slow disk.
    files.scene.lab.node("laptop").signal(files.companion("laptop"), Signal::STOP).expect("sent");
    files.upload("prices", "friday\n");
    files.cut("laptop");
    files.boot_together(&NODES);
    let owner = files.calm();
    if fs::read_to_string(files.disk(owner, "incoming/prices")).expect("read") != "friday\n" {
        assert_eq!(files.saved_texts("laptop"), ["friday\n"]);
        NODES.iter().for_each(|node| files.has_problem(node, "conflict"));
    }
}

/// Renames the group in a node's configuration file.
fn rename_group(files: &Files, node: &str, old: &str, new: &str) {
    let config = files.scene.lab.node(node).dir().join("latido.toml");
    let text = fs::read_to_string(&config).expect("read");
    fs::write(config, text.replace(&format!("{old:?}"), &format!("{new:?}"))).expect("written");
}

#[test]
fn a_renamed_group_still_runs_on_the_newest_files() {
    let files = after_a_week("");
    NODES.iter().for_each(|node| rename_group(&files, node, "ftp", "shop"));
    files.boot_together(&NODES);
    NODES.iter().for_each(|node| files.has(node, "incoming/prices", Some("friday\n")));
    files.scene.settled("shop", "laptop");

    // Rename the group back with reloads, while it runs and its files are written.
    for node in NODES {
        rename_group(&files, node, "shop", "ftp");
        assert_eq!(files.scene.latido(node, &["reload"]).0, 0);
        files.write("laptop", "incoming/prices", node);
    }
    files.calm();
    for node in NODES {
        files.has(node, "incoming/prices", Some("laptop"));
        assert_eq!(files.kept(node), []);
    }
}

#[test]
fn a_node_that_starts_alone_says_so_and_gives_way_to_newer_files() {
    let files = after_a_week("when_unsure = \"serve\"\n");
    files.boot("pi");
    files.scene.settled("ftp", "pi");
    files.has_problem("pi", "laptop may have newer ones");
    files.boot("laptop");
    files.has("pi", "incoming/prices", Some("friday\n"));
    files.calm();
    files.has_no_problem("pi", "may have newer");
    assert_eq!(NODES.map(|node| files.kept(node)), [[], []]);
}

#[test]
fn a_week_of_uploads_beats_a_start_up_note() {
    let files = with_photos("manual");
    files.cut("laptop");
    // They appear at once, and so reach the record with the write that the status shows.
    files.run("pi", &["sh", "-ec", "cd /srv; mkdir week; seq 30 | split -l1 - week/; mv week ftp"]);
    until_recorded(&files, "pi");
    files.cut("pi");
    files.serve_when_unsure();
    files.boot("laptop");
    files.scene.settled("ftp", "laptop");
    files.sh("laptop", "chown root ftp/photo-*");
    files.upload("started", "today");
    files.boot("pi");
    files.has("laptop", "week/aa", Some("1\n"));
    NODES.iter().for_each(|node| files.has(node, "incoming/started", Some("today")));
    files.calm();
    // The saved copy is marked as reviewed only after the owner has restored it.
    let is_reviewed = || NODES.iter().all(|node| files.conflicts(node).is_empty()).then_some(());
    files.scene.wait("no conflict copy to be left", is_reviewed);
}

#[test]
fn a_node_that_is_to_wait_serves_only_when_a_person_says_so() {
    let files = after_a_week("");
    files.boot("pi");
    files.has_problem("pi", "laptop may have newer files");
    assert_eq!(owner(&files.scene.status("pi")), None);
    files.resolve("pi", &["--keep", "pi"]);
    files.scene.settled("ftp", "pi");
    files.boot("laptop");
    files.settled("pi");
    let friday = ("/srv/ftp/incoming/prices".to_owned(), "friday\n".to_owned());
    assert_eq!(files.kept("laptop"), [friday]);

    // A conflict copy is still reported after the group is renamed.
    rename_group(&files, "laptop", "ftp", "shop");
    assert_eq!(files.scene.latido("laptop", &["reload"]).0, 0);
    files.scene.wait_status("laptop", "shop has a conflict copy", |status| {
        sync_of(status).filter(|sync| sync["group"] == "shop" && sync["kept"] == 1).map(drop)
    });
}

#[test]
fn an_owner_that_was_emptied_while_it_was_off_gets_its_files_back() {
    let files = with_photos("auto");
    files.blackout();
    fs::remove_dir_all(files.disk("pi", "")).expect("removed");
    fs::create_dir(files.disk("pi", "")).expect("made");
    files.boot_together(&NODES);
    has_all_photos(&files, first_owner(&files));
    files.upload("one-more", "new\n");
    files.calm();
    NODES.iter().for_each(|node| has_all_photos(&files, node));
}

#[test]
fn an_owner_whose_directory_is_exchanged_gives_the_group_away() {
    let files = with_photos("manual");
    files.run("pi", &["mount", "-t", "tmpfs", "none", "/srv/ftp"]);
    files.run("pi", &["touch", "/srv/ftp/upload"]);
    files.scene.settled("ftp", "laptop");
    has_all_photos(&files, "laptop");
}

#[test]
fn a_deployment_is_copied_even_if_its_files_keep_their_size_and_time() {
    let files = with_photos("manual");
    files.write("pi", "page", "v3");
    files.has("laptop", "page", Some("v3"));
    files.settled("pi");
    let deploy = "cd /srv; cp -a ftp new; printf v4 > new/page; touch -r ftp/page new/page
                  mv ftp old; mv new ftp";
    files.run("pi", &["sh", "-ec", deploy]);
    let (code, said) = files.scene.latido("pi", &["standby"]);
    assert_eq!(code, 0, "{said}");
    assert_eq!(files.run("laptop", &["cat", "/srv/ftp/page"]), "v4");
}

#[test]
fn an_old_disk_loses_against_a_standby_that_lacks_the_last_write() {
    let files = with_photos("manual");
    files.run("pi", &["cp", "-a", "/srv/ftp", "/srv/backup"]);
    files.write("pi", "order", "new");
    files.has("laptop", "order", Some("new"));
    files.settled("pi");
    files.block("pi", true);
    files.write("pi", "unsent", "");
    until_recorded(&files, "pi");
    files.run("pi", &["mount", "--bind", "/srv/backup", "/srv/ftp"]);
    files.block("pi", false);
    files.scene.settled("ftp", "laptop");
    files.settled("laptop");
    assert_eq!(files.run("pi", &["cat", "/srv/ftp/order"]), "new");
}

#[test]
fn an_old_disk_in_the_owners_place_reverts_nothing() {
    let files = with_photos("manual");
    files.write("pi", "page", "old");
    files.run("pi", &["sh", "-ec", "touch -d yesterday /srv/ftp/page; cp -a /srv/ftp /srv/backup"]);
    for name in ["page", "order"] {
        files.write("pi", name, "new");
        files.has("laptop", name, Some("new"));
    }
    files.settled("pi");
    files.run(
        "pi",
        &["sh", "-ec", "mount --bind /srv/backup /srv/ftp; sleep 0.3; date >/srv/ftp/log"],
    );
    files.scene.settled("ftp", "laptop");
    files.settled("laptop");
    for node in NODES {
        assert_eq!(files.run(node, &["cat", "/srv/ftp/page", "/srv/ftp/order"]), "newnew");
    }
}

#[test]
fn a_standby_that_lacks_one_of_the_paths_does_not_get_the_group() {
    let files = Files::pair("manual");
    files.scene.write("pi", "disk/more/letter", "dear all");
    let add = |node| {
        let config = files.scene.lab.node(node).dir().join("latido.toml");
        let text = fs::read_to_string(&config).expect("read");
        fs::write(config, text.replace("[\"/srv/ftp\"]", "[\"/srv/ftp\", \"/srv/more\"]"))
            .expect("written");
        assert_eq!(files.scene.latido(node, &["reload"]).0, 0);
    };
    add("laptop");
    files.has_problem("laptop", "make both files match");
    assert_eq!(files.scene.latido("pi", &["standby"]).0, 1);
    add("pi");
    files.has("laptop", "../more/letter", Some("dear all"));
    files.settled("pi");
    assert_eq!(NODES.map(|node| files.kept(node)), [[], []]);
}

#[test]
fn a_reinstalled_node_does_not_become_the_source() {
    let files = with_photos("auto");
    files.cut("pi");
    files.scene.settled("ftp", "laptop");
    files.reinstall("pi");
    files.write("pi", "index.html", "Welcome\n");
    files.boot("pi");
    files.has_problem("laptop", "pi has not received all files of ftp");
    // Simulate an upgrade of the node that has the files, before `sync setup`.
    assert_eq!(files.scene.latido("laptop", &["stop"]).0, 0);
    files.scene.wait_for_end("laptop");
    files.has_problem("pi", "pi does not have all its files");
    files.scene.start("laptop");
    files.scene.settled("ftp", "laptop");
    let (_, plan) = files.scene.latido("pi", &["sync", "setup", "--dry-run"]);
    assert!(
        plan.contains("ftp runs on laptop") && plan.contains("pi has files of its own"),
        "{plan}"
    );
    files.set_up();
    files.scene.settled("ftp", "pi");
    has_all_photos(&files, "pi");
    assert_eq!(files.kept("pi"), [("/srv/ftp/index.html".to_owned(), "Welcome\n".to_owned())]);
    let events = files.scene.latido_ok("pi", &["events"]);
    assert!(!events.contains("back in time"), "a new node is no image: {events}");
}

#[test]
fn a_reinstalled_node_that_starts_alone_waits() {
    let files = with_photos("auto");
    files.blackout();
    files.reinstall("pi");
    files.boot("pi");
    files.has_problem("pi", "laptop may have newer files");
    assert!(!files.run("pi", &["ip", "address"]).contains(super::scene::ADDRESS));
    files.boot("laptop");
    files.scene.settled("ftp", "laptop");
}

#[test]
fn the_owners_deletion_of_its_last_file_leaves_no_conflict_copy() {
    let files = Files::pair("manual");
    files.sh("pi", "rm -r ftp/incoming");
    let is_gone = || !files.disk("laptop", "incoming").exists();
    latido_testing::wait_until("the deletion", is_gone);
    files.settled("pi");
    assert_eq!(files.kept("laptop"), []);
}

#[test]
fn a_standby_that_was_filled_by_hand_needs_no_conflict_copies() {
    let files = Files::strangers_with("manual", "kept_mib = 2\n");
    for node in NODES {
        (0..50).for_each(|number| files.write(node, &format!("photo-{number}"), &photo(number)));
    }
    files.set_up();
    files.upload("order", "17\n");
    files.has("laptop", "incoming/order", Some("17\n"));
    files.settled("pi");
    assert_eq!(files.kept("laptop"), []);
}

#[test]
fn a_first_copy_that_is_interrupted_leaves_no_half_file() {
    let files = Files::strangers_with("manual", "bwlimit = 1024\n");
    fs::remove_dir_all(files.disk("laptop", "incoming")).expect("removed");
    files.write("pi", "video", &"x".repeat(4_000_000));
    files.set_up();
    files.scene.wait("half of it", || {
        let mut all = fs::read_dir(files.disk("laptop", "")).ok()?.flatten();
        all.find(|entry| entry.file_name().to_string_lossy().starts_with(".video."))
    });
    files.cut("laptop");
    files.boot("laptop");
    files.calm();
    assert_eq!(files.kept("laptop"), []);
}

#[test]
fn a_change_by_hand_on_the_standby_is_repaired() {
    let files = with_photos("manual");
    files.write("laptop", "photo-1", "edited\n");
    fs::remove_file(files.disk("laptop", "photo-2")).expect("removed");
    (1..3).for_each(|number| files.has("laptop", &format!("photo-{number}"), Some(&photo(number))));
    assert_eq!(files.kept("laptop"), [("/srv/ftp/photo-1".to_owned(), "edited\n".to_owned())]);
}

#[test]
fn check_warns_of_files_on_a_disk_that_the_group_mounts() {
    let files = Files::strangers("manual");
    let config = files.scene.lab.node("pi").dir().join("latido.toml");
    let mount = "resources = [\n{ mount = \"/srv/ftp\", device = \"/dev/sdb1\" },";
    let text = fs::read_to_string(&config).expect("read").replace("resources = [", mount);
    fs::write(&config, text).expect("written");
    let (_, out, err) = run(&["check", "--config", &config.display().to_string(), "--node", "pi"]);
    assert!((out + &err).contains("[[sync]] copies /srv/ftp, but /srv/ftp is only mounted"));
}

#[test]
fn a_directory_that_becomes_a_link_is_one_on_the_standby() {
    let files = Files::pair("manual");
    let each = |script: &str| {
        files.run(
            "pi",
            &["sh", "-ec", &format!("cd /srv/ftp; for s in 1 2 3 4 5; do {script}; done")],
        )
    };
    each(
        "mkdir -p site$s/uploads shared$s; echo old >site$s/uploads/old; cp -a site$s/uploads shared$s",
    );
    files.has("laptop", "shared5/uploads/old", Some("old\n"));
    each(
        "rm -r site$s/uploads; ln -s ../shared$s/uploads site$s/uploads; echo paid >site$s/uploads/bill",
    );
    for site in 1..=5 {
        files.has("laptop", &format!("site{site}/uploads/bill"), Some("paid\n"));
        assert!(files.disk("laptop", &format!("site{site}/uploads")).is_symlink());
    }
}

#[test]
fn a_file_that_never_rests_is_copied_all_the_same() {
    let files = Files::pair("manual");
    let lines = |node| fs::read_to_string(files.disk(node, "mbox")).map_or(0, |it| it.len());
    // The file grows at each poll. Ten copies would take 100 s if each waited for a pause.
    let mut seen = std::collections::BTreeSet::new();
    files.scene.wait("ten versions to arrive", || {
        files.run("pi", &["sh", "-c", "echo line >>/srv/ftp/mbox; sleep 0.1"]);
        seen.insert(lines("laptop"));
        (seen.len() > 10).then_some(())
    });
}
