//! Tests with random changes on both sides: the copies must end up identical, with nothing lost.
use super::rig::{Rig, snapshot, text, until};
use crate::protocol::ChangeEntry;
use proptest::prelude::*;
use rustix::fs::{AtFlags, CWD, Timespec, Timestamps, utimensat};
use std::collections::BTreeSet;
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicI64, Ordering};

/// Few names, so that changes often collide.
const NAMES: [&str; 8] = ["a", "b", "d", "d/a", "d/b", "d/e", "d/e/a", "d/e/b"];

#[derive(Clone, Debug)]
enum FileOperation {
    Write(usize),
    Remove(usize),
    Make(usize),
    Rename(usize, usize),
    Link(usize),
    Mode(usize),
}

fn operations(most: usize) -> impl Strategy<Value = Vec<FileOperation>> {
    let name = || 0..NAMES.len();
    let action = prop_oneof![
        5 => name().prop_map(FileOperation::Write),
        2 => name().prop_map(FileOperation::Remove),
        1 => name().prop_map(FileOperation::Make),
        3 => (name(), name()).prop_map(|(from, to)| FileOperation::Rename(from, to)),
        1 => name().prop_map(FileOperation::Link),
        1 => name().prop_map(FileOperation::Mode),
    ];
    prop::collection::vec(action, 1..most)
}

/// Removes the file or directory at `path`, if any.
fn clear(path: &Path) {
    let _ = fs::remove_file(path).or_else(|_| fs::remove_dir_all(path));
}

/// Creates the parent directories of `name`, replacing any files in the way. Returns the topmost
/// new directory.
fn make_room(root: &Path, name: &str) -> Option<PathBuf> {
    let parents: Vec<&Path> = Path::new(name).ancestors().skip(1).collect();
    let mut first = None;
    for parent in parents.iter().rev().filter(|parent| !parent.as_os_str().is_empty()) {
        let path = root.join(parent);
        if !fs::symlink_metadata(&path).is_ok_and(|meta| meta.is_dir()) {
            clear(&path);
            fs::create_dir(&path).expect("made");
            first.get_or_insert_with(|| parent.to_path_buf());
        }
    }
    first
}

/// Applies an action. Returns each changed path, whether it is a subtree, and its old name.
fn act(root: &Path, action: &FileOperation, text: &str) -> Vec<(PathBuf, bool, Option<PathBuf>)> {
    let name = match action {
        FileOperation::Write(name) | FileOperation::Remove(name) | FileOperation::Make(name) => {
            NAMES[*name]
        }
        FileOperation::Link(name) | FileOperation::Mode(name) | FileOperation::Rename(_, name) => {
            NAMES[*name]
        }
    };
    let path = root.join(name);
    let mut changed = Vec::new();
    if let FileOperation::Remove(_) | FileOperation::Mode(_) = action {
        if matches!(action, FileOperation::Remove(_)) {
            clear(&path);
        } else if fs::symlink_metadata(&path).is_ok_and(|meta| !meta.is_symlink()) {
            let mode = std::os::unix::fs::PermissionsExt::from_mode(0o700);
            fs::set_permissions(&path, mode).expect("set");
        }
        return vec![(name.into(), false, None)];
    }
    let from = match action {
        FileOperation::Rename(from, _) => Some(NAMES[*from]),
        _ => None,
    };
    if let Some(from) = from {
        let old = root.join(from);
        let within = path.starts_with(&old) || old.starts_with(&path);
        if within || fs::symlink_metadata(&old).is_err() {
            return changed;
        }
    }
    changed.extend(make_room(root, name).map(|first| (first, true, None)));
    // Check that the source still exists: making room may have removed it.
    let from = from.filter(|from| fs::symlink_metadata(root.join(from)).is_ok());
    clear(&path);
    match (action, from) {
        (FileOperation::Rename(..), Some(from)) => {
            fs::rename(root.join(from), &path).expect("renamed");
            // Report a renamed directory as a subtree, as the owner does: its contents may differ.
            let is_dir = fs::symlink_metadata(&path).is_ok_and(|meta| meta.is_dir());
            changed.push((name.into(), is_dir, Some(from.into())));
        }
        (FileOperation::Make(_), _) => fs::create_dir(&path).expect("made"),
        (FileOperation::Link(_), _) => std::os::unix::fs::symlink(text, &path).expect("linked"),
        _ => fs::write(&path, text).expect("written"),
    }
    if from.is_none() {
        changed.push((name.into(), false, None));
        stamp(&path);
    }
    changed
}

/// Gives a file a unique mtime. With a 250 Hz kernel clock, different files could have the same
/// size and time, and would compare as equal.
fn stamp(path: &Path) {
    static NUMBER: AtomicI64 = AtomicI64::new(1);
    let time = |tv_sec| Timespec { tv_sec, tv_nsec: NUMBER.fetch_add(1, Ordering::Relaxed) as _ };
    let times = Timestamps { last_access: time(1), last_modification: time(1_700_000_000) };
    utimensat(CWD, path, &times, AtFlags::SYMLINK_NOFOLLOW).expect("set");
}

/// The contents of all files below a directory.
fn contents(root: &Path) -> BTreeSet<String> {
    snapshot(root).into_keys().filter_map(|name| text(&root.join(name))).collect()
}

/// A snapshot without directory times, which only the next comparison updates.
fn without_times(root: &Path) -> Vec<(PathBuf, String)> {
    let is_dir = |name: &Path| root.join(name).is_dir() && !root.join(name).is_symlink();
    let all = snapshot(root).into_iter();
    all.map(|(name, facts)| if is_dir(&name) { (name, String::new()) } else { (name, facts) })
        .collect()
}

fn few_cases() -> ProptestConfig {
    ProptestConfig {
        cases: 12,
        max_shrink_iters: 60,
        failure_persistence: None,
        ..ProptestConfig::default()
    }
}

proptest! {
    #![proptest_config(few_cases())]

    #[test]
    fn batches_alone_keep_both_copies_equal(all in operations(30), together in 1usize..6) {
        let rig = Rig::new();
        fs::write(rig.there.join("anchor"), "0000").expect("written");
        let receiver = rig.receive();
        until("all is compared", || rig.reports().iter().any(|report| report.compared));
        let mut number = 0;
        for (turn, operations) in all.chunks(together).enumerate() {
            let mut entries = Vec::new();
            for (index, action) in operations.iter().enumerate() {
                for (name, tree, from) in act(&rig.there, action, &format!("{turn:02}{index:02}")) {
                    let full = |name: PathBuf| rig.here.join(name).as_path().into();
                    let (path, from) = (full(name), from.map(full));
                    entries.push(ChangeEntry { path, tree, from, ..ChangeEntry::default() });
                }
            }
            if !entries.is_empty() {
                rig.send(entries);
                number += 1;
            }
        }
        until("it has arrived", || rig.reports().iter().any(|it| it.done == number));
        let problems = receiver.problems();
        receiver.stop();
        prop_assert_eq!(without_times(&rig.here), without_times(&rig.there), "{:?}", problems);
        prop_assert_eq!(rig.kept(), vec![]);
    }
}

/// Tests that need root, because conflict copies keep the owners of their directories.
mod as_root {
    use super::*;

    proptest! {
        #![proptest_config(few_cases())]

        #[test]
        fn after_a_partition_nothing_is_lost(
            before in operations(12),
            theirs in operations(12),
            mine in operations(12),
        ) {
            let rig = Rig::new();
            // All file contents have the same length.
            fs::write(rig.there.join("anchor"), "0000").expect("written");
            for (number, action) in before.iter().enumerate() {
                act(&rig.there, action, &format!("b{number:03}"));
            }
            let follow = || {
                let receiver = rig.receive();
                until("all is compared", || rig.reports().iter().any(|report| report.compared));
                receiver.stop();
            };
            follow();
            prop_assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
            prop_assert_eq!(rig.kept(), vec![]);
            for (number, action) in theirs.iter().enumerate() {
                act(&rig.there, action, &format!("t{number:03}"));
            }
            for (number, action) in mine.iter().enumerate() {
                act(&rig.here, action, &format!("m{number:03}"));
            }
            let written: BTreeSet<String> =
                contents(&rig.here).into_iter().filter(|text| text.starts_with('m')).collect();
            follow();
            prop_assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
            let kept: BTreeSet<String> = rig.kept().into_iter().map(|(_, text)| text).collect();
            prop_assert!(written.is_subset(&kept), "{:?} of {:?}", kept, written);
            // Without local writes, there must be no conflict copies.
            prop_assert!(!mine.is_empty() || kept.is_empty(), "{:?}", kept);
        }
    }
}
