//! Tests with real rsync between two directories. A mock ssh runs the owner's end locally in the
//! other directory, and a thread simulates the owner's companion.
mod as_root;
mod local_changes;
mod random;
mod rig;

use super::*;
use crate::area::OWN;
use crate::protocol::ChangeEntry;
use rig::{Rig, TERM, snapshot, until};
use std::fs;
use std::os::unix::ffi::OsStrExt;
use std::os::unix::fs::{MetadataExt, PermissionsExt, symlink};
use std::path::Path;

/// Unusual but valid file names.
fn odd_names() -> Vec<PathBuf> {
    let mut long = vec![b'n'; 254];
    long.push(b'\xff');
    [
        &b"-rf"[..],
        b"#comment",
        b";comment",
        b"a b",
        b"new\nline",
        b"100%25",
        b"\"quo'te\\#012",
        b"\xff\xfe",
        "ñandú".as_bytes(),
        b"*",
        b"$(id)",
        &long,
    ]
    .map(|name| PathBuf::from(std::ffi::OsStr::from_bytes(name)))
    .to_vec()
}

#[test]
fn batches_are_applied() {
    let rig = Rig::new();
    let there = |name: &str| rig.there.join(name);
    for number in 0..2000 {
        fs::create_dir_all(there("old/deep")).expect("made");
        fs::write(there(&format!("old/deep/{number}")), format!("{number}")).expect("written");
    }
    for name in ["changes", "goes", "turns"] {
        fs::write(there(name), "1").expect("written");
    }
    let receiver = rig.receive();
    until("all is compared", || rig.reports().iter().any(|report| report.compared));
    let inode = |name: &str| fs::metadata(rig.here.join(name)).map(|meta| meta.ino()).ok();
    let before = inode("old/deep/7");

    fs::write(there("changes"), "2").expect("written");
    fs::remove_file(there("goes")).expect("removed");
    fs::remove_file(there("turns")).expect("removed");
    fs::create_dir(there("turns")).expect("made");
    fs::write(there("turns/in"), "3").expect("written");
    fs::create_dir(there("new")).expect("made");
    fs::rename(there("old"), there("new/name")).expect("renamed");
    let entry = |name: &str, tree, from: Option<&str>| ChangeEntry {
        path: rig.here.join(name).as_path().into(),
        tree,
        from: from.map(|from| rig.here.join(from).as_path().into()),
        ..ChangeEntry::default()
    };
    rig.send(vec![
        entry("changes", false, None),
        entry("goes", false, None),
        entry("turns", true, None),
        entry("new/name", false, Some("old")),
        entry("never/was/there", false, None),
        ChangeEntry { path: Path::new("/etc/passwd").into(), ..ChangeEntry::default() },
        ChangeEntry {
            path: rig.here.join("../outside").as_path().into(),
            ..ChangeEntry::default()
        },
    ]);
    until("it has arrived", || rig.reports().iter().any(|report| report.done == 1));
    assert_eq!(inode("new/name/deep/7"), before, "renamed, and not copied");

    // Remove one directory and replace another with a file, without listing their contents in the
    // batch.
    fs::remove_dir_all(there("new")).expect("removed");
    fs::remove_dir_all(there("turns")).expect("removed");
    fs::write(there("turns"), "a file again").expect("written");
    rig.send(vec![entry("new", false, None), entry("turns", false, None)]);
    until("it has arrived", || rig.reports().iter().any(|report| report.done == 2));
    assert_eq!(fs::read_to_string(rig.here.join("turns")).expect("there"), "a file again");
    assert!(!rig.here.join("new").exists());
    // The next comparison updates directory timestamps.
    receiver.compare_now();
    until("it is compared", || rig.reports().iter().filter(|report| report.compared).count() == 2);
    receiver.stop();
    assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
    assert_eq!((rig.kept(), rig.notices()), (vec![], vec![]), "the owner has had everything");
}

#[test]
fn a_rename_follows_no_link_that_has_become_a_directory() {
    let rig = Rig::new();
    let (there, outside) = (|name: &str| rig.there.join(name), rig.there.with_file_name("outside"));
    fs::create_dir(&outside).expect("made");
    symlink(&outside, there("current")).expect("linked");
    fs::write(there("page"), "mine").expect("written");
    let receiver = rig.receive();
    until("all is compared", || rig.reports().iter().any(|report| report.compared));

    fs::remove_file(there("current")).expect("removed");
    fs::create_dir_all(there("current/deep")).expect("made");
    fs::rename(there("page"), there("current/deep/page")).expect("renamed");
    let name = |name: &str| rig.here.join(name).as_path().into();
    rig.send(vec![
        ChangeEntry {
            path: name("current/deep/page"),
            tree: false,
            from: Some(name("page")),
            ..ChangeEntry::default()
        },
        ChangeEntry { path: name("current"), tree: true, from: None, ..ChangeEntry::default() },
    ]);
    until("it has arrived", || rig.reports().iter().any(|report| report.done == 1));
    receiver.stop();
    assert_eq!(fs::read_dir(&outside).expect("there").count(), 0, "written outside of `paths`");
    assert_eq!(fs::read(rig.here.join("current/deep/page")).expect("there"), b"mine");
    assert!(!rig.here.join("page").exists());
}

#[test]
fn a_file_that_is_created_again_during_a_comparison_stays() {
    let rig = Rig::new();
    ["page", "stays"].iter().for_each(|it| fs::write(rig.there.join(it), "1").expect("written"));
    rig.compare();
    fs::remove_file(rig.there.join("page")).expect("removed");
    let receiver = rig.after_the_look(|receiver| {
        fs::write(rig.there.join("page"), "new").expect("written");
        rig.send(vec![ChangeEntry {
            path: rig.here.join("page").as_path().into(),
            ..ChangeEntry::default()
        }]);
        until("the news are heard", || receiver.state().files == 1);
    });
    until("all is compared", || receiver.state().complete);
    assert_eq!(fs::read_to_string(rig.here.join("page")).ok().as_deref(), Some("new"));
}

#[test]
fn nothing_is_lost_where_nothing_can_be_kept() {
    let mut rig = Rig::new();
    rig.sync.kept_mib = 1;
    fs::write(rig.here.join("mine"), vec![b'm'; 2 << 20]).expect("written");
    fs::write(rig.there.join("mine"), "other").expect("written");
    let receiver = rig.receive();
    until("it is told", || receiver.problems().iter().any(|it| it.contains("kept_mib = 1")));
    receiver.stop();
    assert_eq!(fs::metadata(rig.here.join("mine")).expect("there").len(), 2 << 20);
    assert_eq!(rig.kept(), []);
}

#[test]
fn a_stop_is_at_once_and_what_was_begun_is_continued() {
    let rig = Rig::new();
    let mut text = Vec::new();
    for number in 0..5_000_000u32 {
        text.extend(number.wrapping_mul(2_654_435_761).to_le_bytes());
    }
    fs::write(rig.there.join("big"), &text).expect("written");
    // Slow enough to be interrupted mid-transfer.
    rig.slow(true);
    let receiver = rig.receive();
    let half = || {
        let new = fs::read_dir(rig.here.join(".latido-sync/new")).ok();
        new.into_iter()
            .flatten()
            .flatten()
            .any(|it| it.metadata().is_ok_and(|it| it.len() > 2 << 20))
    };
    until("half of it is here", half);
    receiver.stop();
    assert!(!rig.here.join("big").exists(), "the rest is not waited for, and half is not seen");
    let begun = rig.here.join(".latido-sync/begun/big");
    assert!(fs::metadata(&begun).expect("kept to be continued").len() > 2 << 20);
    rig.slow(false);
    let receiver = rig.receive();
    until("all is compared", || rig.reports().iter().any(|report| report.compared));
    receiver.stop();
    assert!(fs::read(rig.here.join("big")).expect("there") == text);
    assert!(!rig.here.join(OWN).exists(), "nothing is left");
}

#[test]
fn other_directories_and_refusals_are_reported() {
    let mut rig = Rig::new();
    rig.sync.exclude.clear();
    let receiver = rig.receive();
    let why =
        || lock(&receiver.shared.state).problems(Instant::now() + Duration::from_secs(60), false);
    until("it is told", || why().iter().any(|text| text.contains("`exclude` in [[sync]]")));
    receiver.stop();
    let nowhere = OwnerLink {
        node: "pi".into(),
        term: TERM,
        ssh: vec!["/no/such/ssh".into()],
        yields: false,
    };
    let receiver = rig.receive_from(nowhere);
    let why =
        || lock(&receiver.shared.state).problems(Instant::now() + Duration::from_secs(60), false);
    until("it is told", || why().iter().any(|text| text.contains("apt install openssh-client")));
    assert!(receiver.behind(Duration::from_secs(60)).is_some());
}

#[test]
fn nothing_is_taken_from_an_ownership_that_is_over() {
    let rig = Rig::new();
    fs::write(rig.there.join("file"), "old").expect("written");
    fs::write(rig.here.join("file"), "written since").expect("written");
    let receiver = rig.receive_from(OwnerLink {
        node: "pi".into(),
        term: TERM + 1,
        ssh: rig.ssh(),
        yields: false,
    });
    let why =
        || lock(&receiver.shared.state).problems(Instant::now() + Duration::from_secs(60), false);
    let old = "it is sending with term 7, but the current term is 8";
    until("it is told", || why().iter().any(|text| text.contains(old)));
    assert!(receiver.behind(Duration::from_secs(60)).is_some());
    receiver.stop();
    assert_eq!(fs::read(rig.here.join("file")).expect("there"), b"written since");
}

#[test]
fn nothing_is_taken_from_an_owner_without_a_record() {
    let rig = Rig::new();
    fs::write(rig.there.join("file"), "theirs").expect("written");
    fs::write(rig.here.join("file"), "mine").expect("written");
    rig.omit_record();
    let receiver = rig.receive();
    let why =
        || lock(&receiver.shared.state).problems(Instant::now() + Duration::from_secs(60), false);
    until("it is told", || why().iter().any(|text| text.contains("older than 0.4.0")));
    receiver.stop();
    assert_eq!(fs::read(rig.here.join("file")).expect("there"), b"mine");
}

#[test]
fn an_owner_that_has_moved_is_found() {
    let rig = Rig::new();
    fs::write(rig.there.join("file"), "x").expect("written");
    let nowhere =
        OwnerLink { node: "pi".into(), term: TERM, ssh: vec!["/bin/false".into()], yields: false };
    let receiver = rig.receive_from(nowhere);
    let ssh = rig.ssh();
    receiver.renew(move || Ok(ssh.clone()));
    until("all is compared", || rig.reports().iter().any(|report| report.compared));
    assert_eq!(fs::read(rig.here.join("file")).expect("there"), b"x");
}
