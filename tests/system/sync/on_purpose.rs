//! Tests that an administrator's changes to the owner's files are treated as intentional.
use super::scene::{Files, other};
use crate::world::NODES;
use std::fs;

/// Runs the commands under a heading of docs/sync.md, with this scene's names.
pub(super) fn follow_recipe(files: &Files, node: &str, title: &str, names: &[(&str, &str)]) {
    let page = fs::read_to_string(latido_testing::repository("docs/sync.md")).expect("the manual");
    let (_, section) = page.split_once(&format!("# {title}\n")).expect(title);
    let section = section.lines().take_while(|line| !line.starts_with('#'));
    for line in section.filter_map(|line| line.strip_prefix("    ")) {
        let line = line.replace("/var/", "/srv/").replace("www", "ftp");
        let line = names.iter().fold(line, |line, (old, new)| line.replace(old, new));
        if let Some(command) = line.strip_prefix("latido ") {
            let (code, said) = files.scene.latido(node, &Vec::from_iter(command.split(' ')));
            assert_eq!(code, 0, "{line}: {said}");
        } else {
            files.sh(node, &line);
        }
    }
}

/// A site that was defaced after the backup in /srv/backup. It runs on the node not preferred.
fn defaced() -> Files {
    let files = Files::pair("manual");
    assert_eq!(files.scene.latido("pi", &["switchover"]).0, 0);
    files.sh(
        "laptop",
        "printf clean >ftp/page; touch -d yesterday ftp/page; mkdir backup; cp -a ftp backup",
    );
    for (name, text) in [("page", "defaced"), ("shell", "shell")] {
        files.write("laptop", name, text);
        files.has("pi", name, Some(text));
    }
    files.settled("laptop");
    files
}

fn is_restored(files: &Files) {
    files.calm();
    for node in NODES {
        files.has(node, "page", Some("clean"));
        files.has(node, "shell", None);
    }
    let mut saved = files.saved_texts("pi");
    saved.sort();
    assert_eq!(saved, ["defaced", "shell"]);
}

#[test]
fn a_backup_is_restored_as_the_manual_says_however_long_that_takes() {
    for copy in ["cp", "sleep 4; mkdir ftp; sleep 4; rmdir ftp; cp"] {
        let files = defaced();
        follow_recipe(&files, "laptop", "Restore a backup", &[("/backup", "backup"), ("cp", copy)]);
        is_restored(&files);
    }
}

#[test]
fn a_backup_that_is_swapped_in_while_the_group_runs_is_served() {
    let files = defaced();
    files.sh("laptop", "mv ftp old; mv backup/ftp ftp");
    is_restored(&files);
}

#[test]
fn a_deployment_is_rolled_back_as_the_manual_says() {
    let files = Files::stopped("manual", "");
    files.sh(
        "pi",
        "mkdir releases; cp -a ftp releases/41; mv ftp releases/42; ln -s releases/42 ftp
         for n in 41 42; do seq 20 | split -l1 - releases/$n/$n-; done
         touch -d yesterday releases/41/*",
    );
    files.start();
    follow_recipe(&files, "pi", "Roll back a deployment", &[("/srv/releases", "releases")]);
    files.has("laptop", "41-aa", Some("1\n"));
    assert_eq!(files.calm(), "pi");
    assert_eq!(files.kept("laptop").len(), 20);
}

#[test]
fn a_directory_that_is_emptied_at_a_boot_does_not_keep_the_site_down() {
    let files = Files::stopped("manual", "");
    files.configure("[\"/srv/ftp\"]", "[\"/srv/ftp\", \"/srv/sessions\"]");
    files.sh("pi", "mkdir sessions; seq 200 | split -l1 - ftp/; seq 40 | split -l1 - sessions/");
    files.start();
    files.blackout();
    let sessions = files.disk("pi", "../sessions");
    fs::remove_dir_all(&sessions).and(fs::create_dir(&sessions)).expect("emptied");
    files.serve_when_unsure();
    files.boot("pi");
    files.upload("order", "17");
    files.boot("laptop");
    files.has(other(files.calm()), "incoming/order", Some("17"));
}
