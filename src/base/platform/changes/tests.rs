//! Tests of fanotify and inotify on real directories.
use super::*;
use latido_testing::{TempDir, on_own_disk, with_own_mounts};
use std::fs;

/// Runs a test with a directory `www`, and a function that begins to watch it by `means`.
fn watching(means: Means, test: impl Fn(&TempDir, &dyn Fn() -> FsWatcher) + Sync) {
    let run = || {
        let dir = TempDir::new();
        fs::create_dir(dir.path("www")).expect("created");
        let roots = [dir.path("www")];
        let needs = "fanotify needs root and a kernel that reports file handles";
        test(&dir, &|| FsWatcher::by(means, &roots).expect(needs));
    };
    if means == Means::Fanotify { on_own_disk(run) } else { run() }
}

/// Generates two tests from each function: one with inotify and one with fanotify.
macro_rules! with_both_means {
    ($($test:ident),+ $(,)?) => {
        mod inotify {
            $(#[test] fn $test() { super::$test(super::Means::Inotify) })+
        }
        mod fanotify {
            mod as_root {
                use crate::changes::tests::Means;
                $(#[test] fn $test() { crate::changes::tests::$test(Means::Fanotify) })+
            }
        }
    };
}

with_both_means!(
    every_kind_of_change_is_noticed,
    names_of_any_bytes_come_through,
    ten_thousand_files_that_are_renamed_with_their_directory_are_one_change,
    watches_follow_random_directory_changes,
    moving_out_is_a_removal_and_moving_in_is_a_new_tree,
    watching_survives_a_missing_replaced_or_removed_root,
    a_symlinked_root_is_followed_and_keeps_its_path,
    a_queue_overflow_is_reported_as_lost,
    a_waker_ends_a_wait,
);

/// Reads until a change satisfies `done`, and returns all changes read.
fn until(changes: &mut FsWatcher, done: impl Fn(&FsChange) -> bool) -> Vec<FsChange> {
    let start = Instant::now();
    let mut all = Vec::new();
    while !all.iter().any(&done) {
        assert!(start.elapsed() < Duration::from_secs(20), "not noticed; seen: {all:?}");
        let seen = changes.read(Duration::from_millis(200)).expect("read");
        assert!(!seen.lost, "lost");
        all.extend(seen.changes);
    }
    all
}

fn is(path: PathBuf, what: FsChangeKind) -> impl Fn(&FsChange) -> bool {
    move |change| change.path == path && change.what == what
}

fn every_kind_of_change_is_noticed(means: Means) {
    watching(means, |dir, begin| {
        let www = dir.path("www");
        fs::create_dir_all(www.join("old/deep")).expect("created");
        fs::write(www.join("old/deep/file"), "1").expect("written");
        let mut changes = begin();
        fs::write(www.join("old/deep/file"), "22").expect("written");
        until(&mut changes, is(www.join("old/deep/file"), FsChangeKind::Entry));
        fs::write(www.join("new"), "").expect("written");
        until(&mut changes, is(www.join("new"), FsChangeKind::Entry));
        let mode = std::os::unix::fs::PermissionsExt::from_mode(0o600);
        fs::set_permissions(www.join("old/deep/file"), mode).expect("changed");
        until(&mut changes, is(www.join("old/deep/file"), FsChangeKind::Entry));
        fs::remove_file(www.join("old/deep/file")).expect("removed");
        until(&mut changes, is(www.join("old/deep/file"), FsChangeKind::Entry));
        std::os::unix::fs::symlink("/nowhere", www.join("link")).expect("linked");
        until(&mut changes, is(www.join("link"), FsChangeKind::Entry));
        // A new tree is reported as one change, and watched from then on.
        fs::create_dir_all(www.join("a/b/c")).expect("created");
        until(&mut changes, is(www.join("a"), FsChangeKind::Tree));
        fs::write(www.join("a/b/c/file"), "").expect("written");
        until(&mut changes, is(www.join("a/b/c/file"), FsChangeKind::Entry));
        // Changes outside the root are not reported.
        fs::write(dir.path("beside"), "").expect("written");
        fs::write(www.join("last"), "").expect("written");
        let all = until(&mut changes, is(www.join("last"), FsChangeKind::Entry));
        assert!(all.iter().all(|change| change.path.starts_with(&www)), "{all:?}");
    });
}

fn names_of_any_bytes_come_through(means: Means) {
    use std::os::unix::ffi::OsStringExt;
    watching(means, |dir, begin| {
        let mut changes = begin();
        let long = vec![b'x'; 255];
        for name in [&b"a\nb"[..], b"\xff\xfe \\", b" (deleted)", b"-rf *", &long] {
            let directory = dir.path("www").join(std::ffi::OsString::from_vec(name.to_vec()));
            fs::create_dir(&directory).expect("created");
            until(&mut changes, is(directory.clone(), FsChangeKind::Tree));
            fs::write(directory.join("file"), "").expect("written");
            until(&mut changes, is(directory.join("file"), FsChangeKind::Entry));
        }
    });
}

fn ten_thousand_files_that_are_renamed_with_their_directory_are_one_change(means: Means) {
    watching(means, |dir, begin| {
        let www = dir.path("www");
        fs::create_dir_all(www.join("many/below")).expect("created");
        for number in 0..10_000 {
            fs::write(www.join(format!("many/below/{number}")), "").expect("written");
        }
        let mut changes = begin();
        fs::rename(www.join("many"), www.join("moved")).expect("renamed");
        let moved = FsChangeKind::Moved { from: www.join("many") };
        let seen = until(&mut changes, is(www.join("moved"), moved));
        assert_eq!(seen.len(), 1, "{seen:?}");
        // Existing subdirectories report their new paths.
        fs::write(www.join("moved/below/7"), "new").expect("written");
        let seen = until(&mut changes, is(www.join("moved/below/7"), FsChangeKind::Entry));
        assert!(seen.iter().all(|change| change.path.starts_with(www.join("moved"))), "{seen:?}");
    });
}

/// Returns `root` and all directories below it.
fn directories(root: &Path) -> Vec<PathBuf> {
    let mut all = vec![root.to_owned()];
    let mut at = 0;
    while let Some(directory) = all.get(at) {
        let entries = fs::read_dir(directory).expect("readable").flatten().map(|it| it.path());
        all.extend(entries.filter(|path| path.is_dir()).collect::<Vec<_>>());
        at += 1;
    }
    all
}

fn watches_follow_random_directory_changes(means: Means) {
    watching(means, |dir, begin| {
        let www = dir.path("www");
        let mut changes = begin();
        let mut state = 0x9e37_79b9_7f4a_7c15_u64;
        let mut random = |below: usize| {
            state ^= state << 13;
            state ^= state >> 7;
            state ^= state << 17;
            (state >> 20) as usize % below
        };
        for round in 0..30 {
            // A burst, so that directories have moved or been replaced before their events are
            // read.
            for _ in 0..60 {
                let all = directories(&www);
                let (one, other) = (&all[random(all.len())], &all[random(all.len())]);
                let name = other.join(random(4).to_string());
                let _ = match random(5) {
                    0 if one != &www => fs::remove_dir_all(one),
                    1 | 2 if one != &www => fs::rename(one, name),
                    _ => fs::create_dir_all(name.join("0/1")),
                };
            }
            let mut seen: BTreeSet<PathBuf> = BTreeSet::new();
            changes.waker().set();
            changes.read(Duration::ZERO).expect("read");
            let probes = directories(&www).into_iter().map(|path| path.join(format!("p{round}")));
            let probes: BTreeSet<PathBuf> = probes.collect();
            probes.iter().for_each(|probe| fs::write(probe, "").expect("written"));
            let start = Instant::now();
            while !probes.is_subset(&seen) {
                let missing: Vec<_> = probes.difference(&seen).collect();
                assert!(start.elapsed() < Duration::from_secs(5), "round {round}: {missing:?}");
                let more = changes.read(Duration::from_millis(100)).expect("read");
                assert!(!more.lost, "lost");
                seen.extend(more.changes.into_iter().map(|change| change.path));
            }
        }
    });
}

fn moving_out_is_a_removal_and_moving_in_is_a_new_tree(means: Means) {
    watching(means, |dir, begin| {
        let (www, beside) = (dir.path("www"), dir.path("beside"));
        fs::create_dir_all(www.join("a/b")).expect("created");
        let mut changes = begin();
        fs::rename(www.join("a"), &beside).expect("renamed");
        until(&mut changes, is(www.join("a"), FsChangeKind::Entry));
        fs::write(beside.join("b/file"), "").expect("written");
        fs::rename(&beside, www.join("c")).expect("renamed");
        let seen = until(&mut changes, is(www.join("c"), FsChangeKind::Tree));
        assert!(seen.iter().all(|change| change.path.starts_with(www.join("c"))), "{seen:?}");
        fs::write(www.join("c/b/file"), "2").expect("written");
        until(&mut changes, is(www.join("c/b/file"), FsChangeKind::Entry));
    });
}

fn watching_survives_a_missing_replaced_or_removed_root(means: Means) {
    watching(means, |dir, begin| {
        let www = dir.path("www");
        fs::remove_dir(&www).expect("removed");
        let mut changes = begin();
        fs::create_dir(&www).expect("created");
        until(&mut changes, is(www.clone(), FsChangeKind::Tree));
        fs::write(www.join("1"), "").expect("written");
        until(&mut changes, is(www.join("1"), FsChangeKind::Entry));
        fs::create_dir_all(dir.path("www.new/x")).expect("created");
        fs::rename(&www, dir.path("www.old")).expect("renamed");
        fs::rename(dir.path("www.new"), &www).expect("renamed");
        until(&mut changes, is(www.clone(), FsChangeKind::Tree));
        fs::write(www.join("x/2"), "").expect("written");
        until(&mut changes, is(www.join("x/2"), FsChangeKind::Entry));
        fs::remove_dir_all(&www).expect("removed");
        until(&mut changes, is(www.clone(), FsChangeKind::Entry));
        fs::create_dir(&www).expect("created");
        until(&mut changes, is(www.clone(), FsChangeKind::Tree));
        fs::write(www.join("3"), "").expect("written");
        until(&mut changes, is(www.join("3"), FsChangeKind::Entry));
    });
}

fn a_symlinked_root_is_followed_and_keeps_its_path(means: Means) {
    watching(means, |dir, begin| {
        let (www, real) = (dir.path("www"), dir.path("real"));
        fs::remove_dir(&www).expect("removed");
        fs::create_dir_all(real.join("a")).expect("created");
        std::os::unix::fs::symlink(&real, &www).expect("linked");
        fs::create_dir(dir.path("elsewhere")).expect("created");
        std::os::unix::fs::symlink(dir.path("elsewhere"), real.join("b")).expect("linked");
        let mut changes = begin();
        fs::write(dir.path("elsewhere/file"), "").expect("written");
        fs::write(real.join("a/file"), "").expect("written");
        let seen = until(&mut changes, is(www.join("a/file"), FsChangeKind::Entry));
        assert!(seen.iter().all(|change| change.path == www.join("a/file")), "{seen:?}");
    });
}

fn a_disk_below_comes_and_goes(means: Means) {
    use rustix::mount::{MountFlags, UnmountFlags, mount, unmount};
    let mount = |place: &Path| mount("none", place, "tmpfs", MountFlags::empty(), None);
    // This would fail with EBUSY if the watcher kept a descriptor open.
    let unmount = |place: &Path| unmount(place, UnmountFlags::empty()).expect("unmounted");
    with_own_mounts(|| {
        watching(means, |dir, begin| {
            let www = dir.path("www");
            let disk = www.join("a disk");
            fs::create_dir(&disk).expect("created");
            let mut changes = begin();
            mount(&disk).expect("mounted");
            until(&mut changes, is(disk.clone(), FsChangeKind::Tree));
            for name in ["1", "2"] {
                fs::write(disk.join(name), "").expect("written");
                until(&mut changes, is(disk.join(name), FsChangeKind::Entry));
                // Unmount and remount between two reads.
                unmount(&disk);
                mount(&disk).expect("mounted");
                until(&mut changes, is(disk.clone(), FsChangeKind::Tree));
            }
            // An unmount is not reported as deleted files.
            unmount(&disk);
            fs::write(www.join("file"), "").expect("written");
            let mut seen = until(&mut changes, is(www.join("file"), FsChangeKind::Entry));
            changes.waker().set();
            seen.extend(changes.read(Duration::ZERO).expect("read").changes);
            assert!(seen.iter().all(|change| change.path == www.join("file")), "{seen:?}");
            fs::write(disk.join("below"), "").expect("written");
            until(&mut changes, is(disk.join("below"), FsChangeKind::Entry));
        });
        watching(means, |dir, begin| {
            let www = dir.path("www");
            mount(&www).expect("mounted");
            fs::create_dir(www.join("x")).expect("created");
            let mut changes = begin();
            unmount(&www);
            mount(&www).expect("mounted");
            until(&mut changes, is(www.clone(), FsChangeKind::Tree));
            fs::write(www.join("file"), "").expect("written");
            until(&mut changes, is(www.join("file"), FsChangeKind::Entry));
            unmount(&www);
        });
    });
}

fn a_queue_overflow_is_reported_as_lost(means: Means) {
    watching(means, |dir, begin| {
        let www = dir.path("www");
        let mut changes = begin();
        let queue = |name: &str| -> usize {
            let text = fs::read_to_string(format!("/proc/sys/fs/{name}/max_queued_events"));
            text.ok().and_then(|text| text.trim().parse().ok()).unwrap_or(16_384)
        };
        fs::create_dir(www.join("burst")).expect("created");
        for number in 0..queue("inotify").max(queue("fanotify")) + 1000 {
            fs::write(www.join(number.to_string()), "").expect("written");
        }
        let start = Instant::now();
        while !changes.read(Duration::from_millis(100)).expect("read").lost {
            assert!(start.elapsed() < Duration::from_secs(20), "nobody says so");
        }
        // Watching continues, including directories created before the overflow was noticed.
        fs::write(www.join("burst/after"), "").expect("written");
        until(&mut changes, is(www.join("burst/after"), FsChangeKind::Entry));
    });
}

fn a_waker_ends_a_wait(means: Means) {
    watching(means, |_, begin| {
        let mut changes = begin();
        let waker = changes.waker();
        let start = Instant::now();
        std::thread::scope(|scope| {
            scope.spawn(|| waker.set());
            assert_eq!(changes.read(Duration::from_secs(30)).expect("read"), FsChanges::default());
        });
        assert!(start.elapsed() < Duration::from_secs(10));
    });
}

#[test]
fn directories_without_a_watch_are_looked_at() {
    const FEW: &str = "LATIDO_FEW_WATCHES";
    if std::env::var_os(FEW).is_none() {
        // Rerun in a new user namespace, where the watch limit can be lowered.
        let name = "directories_without_a_watch_are_looked_at";
        let script = "echo 20 >/proc/sys/user/max_inotify_watches && exec \"$@\"";
        let mut command = std::process::Command::new("unshare");
        command.args(["--user", "--map-root-user", "sh", "-c", script, "sh"]);
        command.arg(std::env::current_exe().expect("its path")).args([name, "--nocapture"]);
        let output = command.env(FEW, "1").output().expect("unshare (util-linux)");
        let text = String::from_utf8_lossy(&output.stdout);
        let errors = String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success() && text.contains("1 passed"), "{text}{errors}");
        return;
    }
    let dir = TempDir::new();
    let www = dir.path("www");
    for number in 0..50 {
        fs::create_dir_all(www.join(format!("{number}/below"))).expect("created");
        fs::write(www.join(format!("{number}/below/old")), "").expect("written");
    }
    // A scan also reports changes from shortly before the start, so let these files age.
    std::thread::sleep(Duration::from_secs(3));
    let mut changes = FsWatcher::watch(std::slice::from_ref(&www)).expect("watched");
    let Coverage { means, directories, unwatched } = changes.coverage();
    assert_eq!((means, directories), (Means::Inotify, 101));
    assert!((81..101).contains(&unwatched), "{unwatched}");
    let files: Vec<PathBuf> = (0..50).map(|it| www.join(format!("{it}/below/old"))).collect();
    files.iter().for_each(|file| fs::write(file, "new").expect("written"));
    let mut seen = BTreeSet::new();
    let start = Instant::now();
    while !files.iter().all(|file| seen.contains(file)) {
        assert!(start.elapsed() < Duration::from_secs(20), "{seen:?}");
        let more = changes.read(Duration::from_secs(1)).expect("read");
        assert!(more.changes.iter().all(|change| change.what == FsChangeKind::Entry), "{more:?}");
        seen.extend(more.changes.into_iter().map(|change| change.path));
    }
    for file in [&files[0], &files[49]] {
        fs::remove_file(file).expect("removed");
        let directory = file.parent().expect("has one").to_owned();
        let gone = |change: &FsChange| change.path == *file || change.path == directory;
        until(&mut changes, gone);
    }
}

mod as_root {
    use super::Means;

    #[test]
    fn a_disk_below_comes_and_goes() {
        super::a_disk_below_comes_and_goes(Means::Inotify);
        super::a_disk_below_comes_and_goes(Means::Fanotify);
    }
}
