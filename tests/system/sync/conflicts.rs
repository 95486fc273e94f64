//! Tests that conflict copies are reported until an administrator has resolved them.
use super::scene::{Files, other, owner};
use crate::world::NODES;
use std::fs;

/// Partitions the pair, so that both nodes serve.
pub(super) fn split(files: &Files) {
    files.part(true);
    files.scene.wait_status("laptop", "it takes over", |status| {
        (status["groups"][0]["local"] == "running").then_some(())
    });
}

/// Makes both nodes write during a split. Returns the winner.
fn diverged(files: &Files) -> &'static str {
    let of =
        |node| ["edited-by", "deleted-by", "directory-on"].map(|name| format!("{name}-{node}"));
    for name in NODES.into_iter().flat_map(of).chain(["both".to_owned()]) {
        let name = &name;
        files.write("pi", name, "before");
        files.has("laptop", name, Some("before"));
    }
    files.settled("pi");
    split(files);
    for node in NODES {
        for name in ["both".to_owned(), format!("edited-by-{node}"), format!("photos-{node}/new")] {
            files.write(node, &name, node);
        }
        fs::remove_file(files.disk(node, &format!("deleted-by-{node}"))).expect("removed");
        fs::remove_file(files.disk(node, &format!("directory-on-{node}"))).expect("removed");
        fs::create_dir(files.disk(node, &format!("directory-on-{node}"))).expect("made");
        files.write(node, &format!("directory-on-{node}/file"), "inside");
    }
    files.part(false);
    let winner = files.calm();
    NODES.iter().for_each(|node| files.has_problem(node, "conflict copies"));
    // A new file conflicts with nothing.
    let loser = other(winner);
    NODES.iter().for_each(|node| files.has(node, &format!("photos-{loser}/new"), Some(loser)));
    winner
}

#[test]
fn conflict_copies_are_a_problem_and_a_notification_until_they_are_acknowledged() {
    let notify = "[[notify]]\nexec = [\"/bin/sh\", \"-c\", \"cat >>/srv/mail/box\"]\n";
    let files = Files::strangers_with("manual", notify);
    NODES.iter().for_each(|node| _ = files.run(node, &["mkdir", "-m", "777", "/srv/mail"]));
    files.set_up();
    let winner = diverged(&files);
    let mail = |node| fs::read_to_string(files.disk(node, "../mail/box")).unwrap_or_default();
    let notified = || NODES.map(mail).concat().contains("conflict copies").then_some(());
    latido_lab::wait::until(4 * crate::world::SOON, "a notification", notified).expect("it comes");
    let (_, list) = files.kept_command(winner, &["--all-nodes"]);
    assert!(
        list.contains(&format!("on {}", other(winner))) && list.contains("/srv/ftp/both"),
        "{list}"
    );
    assert_eq!(files.kept_command(winner, &["--acknowledge", "--all-nodes"]).0, 0);
    NODES.iter().for_each(|node| files.has_no_problem(node, "conflict copies"));
    assert_eq!(files.kept(other(winner)).len(), 3, "they stay until they expire");
}

#[test]
fn a_merge_takes_what_only_one_side_has_changed() {
    let files = Files::pair("manual");
    let winner = diverged(&files);
    let loser = other(winner);
    let plan = files.resolve(winner, &["--merge", "--dry-run"]);
    assert!(plan.contains(&format!("restore  /srv/ftp/edited-by-{loser}")), "{plan}");
    let edited = fs::read_to_string(files.disk(winner, &format!("edited-by-{loser}")));
    assert_eq!(edited.expect("read"), "before", "it was a dry run");
    files.resolve(loser, &["--merge"]);
    for node in NODES {
        files.has(node, "both", Some(winner));
        for by in NODES {
            files.has(node, &format!("edited-by-{by}"), Some(by));
            files.has(node, &format!("photos-{by}/new"), Some(by));
            files.has(node, &format!("deleted-by-{by}"), None);
            files.has(node, &format!("directory-on-{by}/file"), Some("inside"));
        }
        files.has_no_problem(node, "conflict copies");
    }
    assert_eq!(files.kept(loser), [("/srv/ftp/both".to_owned(), loser.to_owned())]);
}

#[test]
fn a_merge_is_refused_until_the_copies_have_been_compared() {
    let files = Files::pair("manual");
    for node in NODES {
        files.write("pi", &format!("from-{node}"), "before");
        files.has("laptop", &format!("from-{node}"), Some("before"));
    }
    files.settled("pi");
    split(&files);
    for node in NODES {
        files.write(node, &format!("from-{node}"), node);
    }
    NODES.iter().for_each(|node| files.block(node, true));
    files.part(false);
    let winner = files.scene.wait("one owner", || {
        NODES
            .into_iter()
            .find(|node| NODES.iter().all(|asked| owner(&files.scene.status(asked)) == Some(node)))
    });
    // The owner can ask for the other node's conflicts, but that node cannot read its files.
    files.block(other(winner), false);
    files.scene.wait("the refusal", || {
        let (code, said) = files.scene.latido(winner, &["sync", "resolve", "--merge"]);
        assert_ne!(code, 0, "{said}");
        said.contains("have not been compared").then_some(())
    });
    files.block(winner, false);
    files.has_problem(winner, "conflict copies");
    files.calm();
    files.resolve(winner, &["--merge"]);
    NODES.iter().for_each(|by| files.has(winner, &format!("from-{by}"), Some(by)));
}

#[test]
fn keeping_the_loser_brings_all_its_files_back_and_saves_the_others() {
    let files = Files::pair("manual");
    let winner = diverged(&files);
    let loser = other(winner);
    files.resolve(winner, &["--keep", loser]);
    for node in NODES {
        files.has(node, "both", Some(loser));
        files.has(node, &format!("edited-by-{winner}"), Some("before"));
        files.has(node, &format!("deleted-by-{winner}"), Some("before"));
        files.has(node, &format!("deleted-by-{loser}"), None);
        files.has(node, &format!("directory-on-{winner}"), Some("before"));
        files.has(node, &format!("photos-{winner}/new"), None);
    }
    assert_eq!(files.saved_texts(winner).iter().filter(|text| *text == winner).count(), 3);
}

#[test]
fn a_directory_is_restored_from_either_node() {
    let files = Files::pair("manual");
    let names = ["photos/one", "photos/two", "both"];
    names.iter().for_each(|name| files.write("pi", name, "before"));
    files.calm();
    split(&files);
    for node in NODES {
        names.iter().for_each(|name| files.write(node, name, node));
    }
    files.part(false);
    let winner = files.calm();
    let loser = other(winner);
    NODES.iter().for_each(|node| files.has_problem(node, "conflict copies"));
    for (node, path) in [(winner, "/srv/ftp/photos"), (loser, "/srv/ftp/both")] {
        let (code, said) = files.kept_command(node, &["--restore", path]);
        assert_eq!(code, 0, "{said}");
    }
    for node in NODES {
        names.iter().for_each(|name| files.has(node, name, Some(loser)));
    }
}

#[test]
fn what_does_not_fit_among_the_conflict_copies_stays_in_place() {
    let files = Files::strangers_with("manual", "kept_mib = 1\n");
    let film = "x".repeat(3 << 20);
    files.write("laptop", "film", &film);
    files.set_up();
    files.has_problem("laptop", "would exceed kept_mib = 1");
    files.upload("order", "17\n");
    files.has("laptop", "incoming/order", Some("17\n"));
    files.has("laptop", "film", Some(&film));
    files.resolve("pi", &["--merge"]);
    NODES.iter().for_each(|node| files.has(node, "film", Some(&film)));
    files.settled("pi");
}

/// Causes a split in which each node moves one directory, leaves a link in its place, and writes to
/// the other directory. Returns the losing node.
fn linked(files: &Files) -> &'static str {
    for node in NODES {
        files.write("pi", &format!("{node}/old"), "old");
        files.has("laptop", &format!("{node}/old"), Some("old"));
    }
    files.settled("pi");
    split(files);
    for node in NODES {
        files.run(node, &["sh", "-ec", "cd /srv/ftp; mv $0 $0-moved; ln -s $0-moved $0", node]);
        files.write(node, &format!("{}/new", other(node)), "new");
    }
    files.part(false);
    let loser = other(files.calm());
    files.has_problem(loser, "conflict copies");
    loser
}

#[test]
fn a_side_that_is_kept_gets_the_files_back_that_a_link_has_hidden() {
    let files = Files::pair("manual");
    let loser = linked(&files);
    files.resolve(loser, &["--keep", loser]);
    for node in NODES {
        files.has(node, &format!("{}/old", other(loser)), Some("old"));
        files.has(node, &format!("{}/new", other(loser)), Some("new"));
    }
}

#[test]
fn nothing_is_restored_through_a_link() {
    let files = Files::pair("manual");
    let loser = linked(&files);
    let winner = other(loser);
    let (code, said) = files.kept_command(loser, &["--restore", &format!("/srv/ftp/{winner}")]);
    let named = format!("not restored, such as /srv/ftp/{winner}/new");
    assert!(code == 1 && said.contains(&named), "{said}");
    let said = files.resolve(loser, &["--merge"]);
    assert!(said.contains(&format!("keep     /srv/ftp/{winner}/new")), "{said}");
    assert!(!files.disk(winner, &format!("{winner}-moved/new")).exists(), "{said}");
    assert!(files.kept(loser).contains(&(format!("/srv/ftp/{winner}/new"), "new".to_owned())));
}

#[test]
fn a_restore_that_is_interrupted_changes_nothing_and_the_group_starts_again() {
    let files = Files::stopped("manual", "bwlimit = 256\n");
    files.start();
    files.sh("laptop", "mkdir new; echo 1 >new/a; head -c 3M /dev/urandom >new/b; mv new ftp");
    files.scene.wait("two conflict copies", || (files.kept("laptop").len() == 2).then_some(()));
    std::thread::scope(|scope| {
        let restore = scope.spawn(|| files.kept_command("laptop", &["--restore", "/srv/ftp/new"]));
        files.scene.wait("the stop", || files.scene.log("pi").find("stopped here"));
        let pi = files.scene.lab.node("pi");
        pi.signal(files.companion("pi"), rustix::process::Signal::KILL).expect("killed");
        assert_eq!(restore.join().expect("no panic").0, 1);
    });
    assert!(!files.disk(files.calm(), "new").exists());
    assert_eq!(files.kept("laptop").len(), 2);
}
