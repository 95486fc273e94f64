//! Tests that need root to mount disks or to save conflict copies, which preserve the ownership of
//! their directories.
use super::*;

#[test]
fn everything_is_compared_first() {
    let rig = Rig::new();
    for (number, name) in odd_names().iter().enumerate() {
        fs::write(rig.there.join(name), format!("{number}")).expect("written");
        fs::create_dir_all(rig.there.join("odd").join(name)).expect("made");
        fs::write(rig.there.join("odd").join(name).join(name), "deep").expect("written");
    }
    let there = |name: &str| rig.there.join(name);
    fs::hard_link(there("a b"), there("odd/twin")).expect("linked");
    symlink("../nowhere // => x", there("link")).expect("linked");
    fs::write(there("tool"), "#!/bin/sh").expect("written");
    fs::set_permissions(there("tool"), fs::Permissions::from_mode(0o4755)).expect("set");
    let flags = rustix::fs::XattrFlags::empty();
    rustix::fs::setxattr(there("tool"), "user.note", b"mine", flags).expect("attributes");
    let holes = fs::File::create(there("holes")).expect("made");
    holes.set_len(50 << 20).expect("long");
    // Files that exist only on this node.
    fs::write(rig.here.join("tool"), "my own tool").expect("written");
    fs::create_dir_all(rig.here.join("mine/deep")).expect("made");
    fs::write(rig.here.join("mine/deep/work"), "of a night").expect("written");
    fs::create_dir(rig.here.join("link")).expect("made");
    fs::write(rig.here.join("link/in the way"), "x").expect("written");
    fs::write(rig.here.join("left.tmp"), "excluded").expect("written");

    let receiver = rig.receive();
    until("all is compared", || rig.reports().iter().any(|report| report.compared));
    until("it is seen", || receiver.behind(Duration::from_secs(60)).is_none());
    assert!(receiver.state().complete && receiver.problems().is_empty());
    receiver.stop();
    assert!(rig.here.join("left.tmp").exists(), "what is excluded stays");
    assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
    let twin = fs::metadata(rig.here.join("odd/twin")).expect("there");
    assert_eq!(twin.ino(), fs::metadata(rig.here.join("a b")).expect("there").ino());
    assert!(fs::metadata(rig.here.join("holes")).expect("there").blocks() < 1000, "sparse");
    let mut note = [0; 4];
    rustix::fs::getxattr(rig.here.join("tool"), "user.note", &mut note[..]).expect("copied");
    assert_eq!(&note, b"mine");
    let kept = rig.kept();
    let kept: Vec<_> = kept.iter().map(|(name, text)| (name.as_str(), text.as_str())).collect();
    let expected =
        [("link/in the way", "x"), ("mine/deep/work", "of a night"), ("tool", "my own tool")];
    assert_eq!(kept, expected);
    let notices = rig.notices();
    assert!(
        notices.len() == 1 && notices[0].contains("3 files that pi never received"),
        "{notices:?}"
    );
}

#[test]
fn nothing_is_written_below_a_disk_that_is_not_mounted() {
    latido_testing::with_own_mounts(|| {
        let rig = Rig::new();
        fs::write(rig.there.join("file"), "1").expect("written");
        let table = rig.there.with_file_name("fstab");
        let line = format!("/dev/sdz1 {} ext4 defaults 0 2\n", rig.here.display());
        fs::write(&table, line).expect("written");
        rustix::mount::mount_bind(&table, "/etc/fstab").expect("a table of disks");
        let receiver = rig.receive();
        let fix = format!("`mount {}`", rig.here.display());
        until("it says so", || receiver.problems().iter().any(|problem| problem.contains(&fix)));
        assert!(receiver.behind(Duration::from_secs(60)).is_some(), "its files are not good");
        assert_eq!(fs::read_dir(&rig.here).expect("there").count(), 0);
        let at_once = rustix::mount::UnmountFlags::empty();
        rustix::mount::unmount("/etc/fstab", at_once).expect("unmounted");
        until("it is fetched", || rig.here.join("file").exists());
    });
}

/// ext4 with 128-byte inodes stores timestamps in whole seconds.
#[test]
fn a_disk_with_coarse_times_is_not_written_anew_at_each_comparison() {
    latido_testing::with_own_mounts(|| {
        let rig = Rig::new();
        let line = "cd ..; truncate -s 8M card; mkfs.ext4 -qF -I 128 card; mount -o loop card here
                    rmdir here/lost+found";
        let done = Command::new("sh").args(["-ec", line]).current_dir(&rig.there).output();
        assert!(done.as_ref().is_ok_and(|done| done.status.success()), "{done:?}");
        let write = |text: &str, seconds: u64| {
            fs::write(rig.there.join("file"), text).expect("written");
            let time = std::time::UNIX_EPOCH + Duration::new(seconds, 987_654_321);
            fs::File::open(rig.there.join("file"))
                .and_then(|it| it.set_modified(time))
                .expect("set");
        };
        write("one", 1_700_000_000);
        rig.compare();
        // Keep the file open, so that no new file can reuse its inode number.
        let first = fs::File::open(rig.here.join("file")).expect("copied");
        assert_eq!(first.metadata().expect("there").mtime_nsec(), 0, "the disk is a coarse one");
        rig.compare();
        assert_eq!(first.metadata().expect("there").nlink(), 1, "it was replaced");
        write("two", 1_700_000_001);
        rig.compare();
        assert_eq!(fs::read_to_string(rig.here.join("file")).expect("there"), "two");
        assert_eq!(rig.kept(), vec![]);
        rustix::mount::unmount(&rig.here, rustix::mount::UnmountFlags::DETACH).expect("unmounted");
    });
}

/// For example, the system is on an SD card and the files are on a USB disk.
#[test]
fn what_was_saved_on_another_disk_outlives_a_power_cut() {
    latido_testing::with_own_mounts(|| {
        let rig = Rig::new();
        let sh = |line: &str| {
            let done = Command::new("sh").args(["-ec", line]).current_dir(&rig.there).output();
            assert!(done.as_ref().is_ok_and(|done| done.status.success()), "{line}: {done:?}");
        };
        sh("cd ..; mkdir state; truncate -s 8M card; mkfs.ext4 -qF card; mount -o loop card state");
        fs::write(rig.here.join("prices"), "an afternoon's work").expect("written");
        fs::write(rig.there.join("prices"), "old").expect("written");
        let receiver = rig.receive();
        until("all is compared", || rig.reports().iter().any(|report| report.compared));
        receiver.stop();
        // A power cut keeps what was written to the card and loses the kernel's cache.
        sh("cd ..; cp card left; umount state; mount -o loop left state");
        let kept = rig.kept();
        sh("umount ../state");
        assert_eq!(kept, [("prices".to_owned(), "an afternoon's work".to_owned())]);
    });
}

#[test]
fn an_owner_that_has_lost_its_files_deletes_no_other_copy() {
    let rig = Rig::new();
    for number in 0..150 {
        fs::write(rig.there.join(format!("{number:03}")), format!("text {number}")).expect("it");
    }
    rig.compare();
    assert_eq!(rig.kept(), vec![]);
    // Simulate that the owner's disk was replaced by an old one with a single file.
    (1..150).for_each(|number| {
        fs::remove_file(rig.there.join(format!("{number:03}"))).expect("removed");
    });
    rig.restart();
    let before = snapshot(&rig.here);
    let receiver = rig.receive();
    until("it waits for a decision", || receiver.held().files == 149);
    assert!(before.keys().all(|name| rig.here.join(name).exists()));
    receiver.shared.copy.recorder.update(|record| record.live.confirmed = true);
    receiver.retry();
    until("it is compared", || rig.reports().iter().any(|report| report.compared));
    receiver.stop();
    assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
    assert_eq!(rig.kept().len(), 149);
}

#[test]
fn what_an_owner_lacks_after_a_restart_is_saved() {
    let mut rig = Rig::new();
    rig.sync.kept_mib = 1;
    let there = |name: &str| rig.there.join(name);
    for name in ["changed", "cut short", "lost", "stays"] {
        fs::write(there(name), "good").expect("written");
    }
    fs::write(there("large"), vec![b'l'; 600 << 10]).expect("written");
    rig.compare();
    fs::write(there("changed"), "on purpose").expect("written");
    rig.compare();
    assert_eq!(rig.kept(), [], "the owner has seen that");
    fs::write(there("cut short"), "").expect("written");
    ["lost", "large"].iter().for_each(|name| fs::remove_file(there(name)).expect("removed"));
    rig.restart();
    rig.compare();
    assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
    let kept: Vec<(String, usize)> = rig.kept().into_iter().map(|it| (it.0, it.1.len())).collect();
    assert_eq!(kept, [("cut short".into(), 4), ("large".into(), 600 << 10), ("lost".into(), 4)]);
    assert!(rig.notices()[0].contains("3 files that pi may have lost"), "{:?}", rig.notices());
}

#[test]
fn a_queue_that_has_run_empty_is_emptied_unless_nobody_saw_it() {
    let rig = Rig::new();
    let job = || {
        fs::write(rig.there.join("job"), "send me").expect("written");
        rig.compare();
        fs::remove_file(rig.there.join("job")).expect("removed");
    };
    job();
    rig.compare();
    assert!(!rig.here.join("job").exists());
    assert_eq!(rig.kept(), [], "the owner has seen the deletion");
    job();
    rig.restart();
    let receiver = rig.receive();
    until("it is told", || receiver.problems().iter().any(|it| it.contains("is empty on pi")));
    assert!(rig.here.join("job").exists());
    receiver.shared.copy.recorder.update(|record| record.live.confirmed = true);
    receiver.retry();
    until("it is compared", || rig.reports().iter().any(|report| report.compared));
    receiver.stop();
    assert!(!rig.here.join("job").exists());
    assert_eq!(rig.kept(), [("job".into(), "send me".into())]);
}

#[test]
fn what_is_left_out_does_not_keep_a_directory_from_becoming_a_link() {
    let rig = Rig::new();
    let names = ["news", "whole: a\nb"];
    for name in names {
        fs::create_dir_all(rig.there.join(name).join("deep")).expect("made");
        fs::write(rig.there.join(name).join("deep/page"), "old").expect("written");
    }
    let receiver = rig.receive();
    until("all is compared", || receiver.state().complete);
    for name in names {
        fs::create_dir(rig.here.join(name).join("own.tmp")).expect("made");
        fs::write(rig.here.join(name).join("own.tmp/file"), "mine").expect("written");
        fs::remove_dir_all(rig.there.join(name)).expect("removed");
        symlink("release-2", rig.there.join(name)).expect("linked");
    }
    rig.send(vec![ChangeEntry {
        path: rig.here.join("news").as_path().into(),
        ..ChangeEntry::default()
    }]);
    until("it has arrived", || rig.reports().iter().any(|report| report.done == 1));
    assert!(rig.here.join("news").is_symlink());
    receiver.compare_now();
    until("it is compared", || rig.reports().iter().filter(|report| report.compared).count() == 2);
    receiver.stop();
    assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
    assert!(
        rig.notices().iter().all(|text| text.contains("conflict copies"))
            && rig.notices().len() == 2
    );
    assert!(rig.notices()[0].contains("news/own.tmp/file"), "{:?}", rig.notices());
}

#[test]
fn a_disk_in_a_directory_that_becomes_a_link_keeps_its_files() {
    latido_testing::with_own_mounts(|| {
        let rig = Rig::new();
        symlink("release-2", rig.there.join("current")).expect("linked");
        let disk = rig.here.join("current/own.tmp");
        fs::create_dir_all(&disk).expect("made");
        let flags = rustix::mount::MountFlags::empty();
        rustix::mount::mount("none", &disk, "tmpfs", flags, None).expect("a disk");
        fs::write(disk.join("photo"), "mine").expect("written");
        let receiver = rig.receive();
        let fix = format!("`umount {}`", disk.display());
        until("it says so", || receiver.problems().iter().any(|problem| problem.contains(&fix)));
        assert_eq!(fs::read(disk.join("photo")).expect("it stays"), b"mine");
        rustix::mount::unmount(&disk, rustix::mount::UnmountFlags::DETACH).expect("unmounted");
        until("it is a link", || rig.here.join("current").is_symlink());
    });
}

#[test]
fn an_empty_disk_empties_no_other() {
    let rig = Rig::new();
    fs::create_dir(rig.there.join("lost+found")).expect("made");
    fs::write(rig.here.join("file"), "x").expect("written");
    let receiver = rig.receive();
    until("it is told", || receiver.problems().iter().any(|it| it.contains("is empty on pi")));
    assert!(receiver.behind(Duration::from_secs(60)).is_some() && !receiver.state().complete);
    until("the owner knows", || {
        rig.reports().iter().any(|report| {
            report.problem.as_ref().is_some_and(|text| text.contains("mount its disk"))
        })
    });
    fs::write(rig.there.join("other"), "y").expect("written");
    until("it is made up for", || receiver.problems().is_empty());
    receiver.stop();
    assert_eq!(snapshot(&rig.here), snapshot(&rig.there));
    assert_eq!(rig.kept(), [("file".to_owned(), "x".to_owned())]);
}

/// Reruns itself in a private mount namespace, where it does the mounts.
#[test]
fn an_unwritable_disk_is_reported_and_catches_up_later() {
    const WITHIN: &str = "LATIDO_TEST_MOUNTS";
    if std::env::var_os(WITHIN).is_none() {
        let name = "an_unwritable_disk_is_reported_and_catches_up_later";
        let this = std::env::current_exe().expect("a program");
        let output = Command::new("unshare")
            .args(["--mount", "--propagation", "private"])
            .arg(this)
            .args([name, "--nocapture"])
            .env(WITHIN, "1")
            .output()
            .expect("unshare of util-linux");
        let text =
            String::from_utf8_lossy(&output.stdout) + String::from_utf8_lossy(&output.stderr);
        assert!(output.status.success(), "run it as root:\n{text}");
        assert!(text.contains("1 passed"), "{text}");
        return;
    }
    let rig = Rig::new();
    let mount = |options: &str| {
        let mut command = Command::new("mount");
        command.args(["-t", "tmpfs", "-o", options, "none"]).arg(&rig.here);
        assert!(command.status().expect("mount").success(), "{options}");
    };
    let unmount = || {
        let done = Command::new("umount").arg(&rig.here).status();
        assert!(done.expect("umount").success());
    };
    mount("size=4m");
    fs::write(rig.there.join("small"), "x").expect("written");
    fs::write(rig.there.join("large"), vec![b'x'; 6 << 20]).expect("written");
    let receiver = rig.receive();
    let notices = |part: &str| receiver.problems().iter().any(|text| text.contains(part));
    until("it is full", || notices("is full (") && notices("free up space there"));
    assert!(!rig.here.join("large").exists(), "half a file is not seen");
    mount("remount,size=64m");
    until("it is made up for", || rig.reports().iter().any(|report| report.compared));
    until("nobody is needed", || receiver.problems().is_empty());
    mount("remount,ro");
    fs::write(rig.there.join("small"), "y").expect("written");
    let small: &Path = &rig.here.join("small");
    rig.send(vec![ChangeEntry { path: small.into(), ..ChangeEntry::default() }]);
    until("it is read-only", || notices("is read-only"));
    assert!(rig.reports().iter().all(|report| report.done == 0));
    mount("remount,rw");
    until("it has arrived", || rig.reports().iter().any(|report| report.done == 1));
    receiver.stop();
    assert_eq!(fs::read(small).expect("there"), b"y");
    assert_eq!(snapshot(&rig.here).len(), snapshot(&rig.there).len());
    unmount();

    // ramfs has no extended attributes, and therefore no ACLs.
    let done = Command::new("mount").args(["-t", "ramfs", "none"]).arg(&rig.here).status();
    assert!(done.expect("mount").success());
    let small = rig.there.join("small");
    let flags = rustix::fs::XattrFlags::empty();
    rustix::fs::setxattr(&small, "user.note", b"mine", flags).expect("attributes");
    let receiver = rig.receive();
    until("all is compared", || rig.reports().iter().any(|report| report.compared));
    assert_eq!(receiver.problems(), Vec::<&str>::new());
    receiver.stop();
    assert_eq!(fs::read(rig.here.join("small")).expect("there"), b"y");
    unmount();
}
