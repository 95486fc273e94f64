//! Tests that what cannot be copied faithfully is reported.
use super::scene::Files;
use crate::world::uml;

/// Gives a node an /etc of its own.
pub(super) const OWN_ETC: &str = "mkdir etc; cp -a /etc/. etc; mount --bind etc /etc";

#[test]
fn databases_and_mapped_files_are_named_unless_they_are_silenced() {
    let files = Files::stopped("manual", "no_warn = [\"*.old\", \"/srv/ftp/b\"]\n");
    files.start();
    files.sh(
        "pi",
        "cd ftp; for name in a.old b notes; do sqlite3 $name 'create table t(x)'; done
         echo 1 >counter
         setsid -f /usr/bin/python3 -c 'import mmap, signal; m = mmap.mmap(3, 0); signal.pause()' \\
             3<>counter >/dev/null 2>&1",
    );
    files.has_problem("pi", "SQLite database /srv/ftp/notes: use a volume");
    files.has_problem("pi", "notes*");
    files.has_problem("pi", "unknown whether the copies of /srv/ftp/counter are up to date");
    files.sh("pi", "rm ftp/notes ftp/counter");
    files.has_no_problem("pi", "no_warn");
}

#[test]
fn owners_are_matched_by_name_and_an_unknown_one_is_named() {
    let files = Files::stopped("manual", "");
    let add = "useradd -rlN -u 701 notes; useradd -rlN -u 703 wiki";
    let own = "install -do notes ftp/notes; install -do wiki ftp/wiki";
    files.sh("pi", &format!("{OWN_ETC}; {add}; {own}"));
    let add = "useradd -rlN -u 702 notes; useradd -rlN -u 703 guest";
    files.sh("laptop", &format!("{OWN_ETC}; {add}"));
    files.start();
    files.has_problem("laptop", "belongs to wiki on pi, but to guest here");
    assert_eq!(files.sh("laptop", "stat -c %u ftp/notes").trim(), "702");
    files.sh("laptop", "useradd -rlN -u 704 wiki");
    let (code, said) = files.scene.latido("laptop", &["sync", "now"]);
    assert_eq!(code, 0, "{said}");
    files.scene.wait("the file to belong to wiki", || {
        (files.sh("laptop", "stat -c %u ftp/wiki").trim() == "704").then_some(())
    });
    files.has_no_problem("laptop", "belongs to wiki");
}

#[test]
fn the_files_of_a_vanished_disk_are_not_written_underneath_it() {
    let files = Files::stopped("manual", "");
    files.sh("laptop", "mkdir ftp/photos; mount -t tmpfs none ftp/photos");
    files.write("pi", "photos/one", "1");
    files.start();
    assert_eq!(files.sh("laptop", "cat ftp/photos/one; umount -l ftp/photos"), "1");
    files.write("pi", "photos/two", "2");
    let advice = "rmdir /srv/ftp/photos";
    files.has_problem("laptop", advice);
    files.sh("laptop", advice);
    files.has("laptop", "photos/one", Some("1"));
}

#[test]
fn a_read_only_path_is_reported_before_anything_is_written() {
    let files = Files::stopped("manual", "");
    for node in ["pi", "laptop"] {
        files.sh(node, "mount --bind ftp ftp");
    }
    files.start();
    for (node, problem) in [("laptop", "cannot take over ftp: /srv/ftp is"), ("pi", "/srv/ftp is")]
    {
        files.sh(node, "mount -o remount,bind,ro ftp");
        files.has_problem(node, &format!("{problem} read-only"));
        files.sh(node, "mount -o remount,bind,rw ftp");
        files.has_no_problem(node, "read-only");
    }
}

/// After `fault` on the owner's disk, the group moves with its files and accepts uploads. It
/// returns after `fix`.
fn leaves_until_fixed(fault: &str, fix: &str) {
    let (files, _site) = Files::on_small_disks("auto");
    files.upload("before", "1");
    files.sh("pi", fault);
    files.scene.settled("ftp", "laptop");
    files.has("laptop", "incoming/before", Some("1"));
    files.upload("during", "2");
    files.sh("pi", fix);
    assert_eq!(files.calm(), "pi");
    files.has("pi", "incoming/during", Some("2"));
}

#[test]
fn a_group_leaves_a_full_disk() {
    leaves_until_fixed("cat /dev/zero >filler || true", "rm filler");
}

#[test]
fn a_group_leaves_a_read_only_disk() {
    leaves_until_fixed("mount -o remount,bind,ro /srv", "mount -o remount,bind,rw /srv");
}

#[test]
fn a_group_leaves_no_file_behind_on_a_full_disk_and_that_is_notified() {
    let (files, site) = Files::on_small_disks("manual");
    // The standby has free space, but not enough for this file.
    files.sh("laptop", "head -c 5M /dev/zero >filler");
    files.sh("pi", "head -c 4M /dev/urandom >ftp/big; cat /dev/zero >filler || true");
    latido_testing::wait_for(std::time::Duration::from_secs(150), "the notification", || {
        assert_eq!(super::scene::owner(&files.scene.status("pi")), Some("pi"));
        site.alerts().into_iter().find(|it| it.text.contains("/srv/ftp is full or read-only"))
    });
}

#[test]
fn a_standby_whose_full_disk_has_cost_it_an_upload_waits() {
    let (files, _site) = Files::on_small_disks("manual");
    files.sh("laptop", "cat /dev/zero >filler || true");
    files.upload("order", "17\n");
    files.has_problem("pi", "is full");
    let (code, said) = files.scene.latido("pi", &["stop"]);
    assert!(code == 0 && said.contains("not all files of ftp were copied"), "{said}");
    files.has_problem("laptop", "pi may have newer files");
    let status = files.scene.wait_status("laptop", "the reason", |status| {
        (status["groups"][0]["health"]["reason"] == "no-proof").then(|| status.clone())
    });
    assert_eq!(super::scene::owner(&status), None);
}

#[test]
fn a_big_file_is_copied_although_its_editor_keeps_its_size_and_time() {
    let files = Files::stopped("manual", "");
    files.sh("pi", "truncate -s 20M ftp/talk; touch -d 2020-01-01 ftp/talk");
    files.start();
    let edit = "edit() { printf $1 | dd of=$2 conv=notrunc status=none; touch -d 2020-01-01 $2; }";
    for (text, script, name) in [
        ("one", "edit one talk", "talk"),
        ("two", "cp talk ../new; edit two ../new; mv ../new talk", "talk"),
        ("six", "edit six talk; mv talk renamed", "renamed"),
    ] {
        files.sh("pi", &format!("cd ftp; {edit}; {script}; printf {text} >done"));
        files.has("laptop", "done", Some(text));
        files.settled("pi");
        assert_eq!(files.sh("laptop", &format!("head -c 3 ftp/{name}")), text);
    }
}

#[test]
fn a_fat_disk_is_named_and_gets_no_files() {
    uml::inside(&["loop", "vfat", "nls_cp437", "nls_iso8859-1", "nls_ascii", "nls_utf8"], || {
        let files = Files::stopped("manual", "");
        files.configure("\"50ms\"\nwarn = \"300ms\"\ndead = \"1s\"", "\"500ms\"\ndead = \"5s\"");
        files.sh("laptop", "truncate -s 32M usb; mkfs.vfat usb; mount -o loop usb ftp");
        files.write("pi", "Photo.jpg", "one");
        files.write("pi", "photo.jpg", "another");
        files.scene.start_all();
        files.scene.settled("ftp", "pi");
        files.set_up();
        files.has_problem("pi", "/srv/ftp ignores case or permissions");
        assert_eq!(files.sh("laptop", "find ftp -iname photo.jpg"), "");
    });
}

#[test]
fn keeping_a_side_that_was_not_whole_is_called_a_mixture() {
    let files = Files::stopped("manual", "");
    files.write("pi", "one", "1");
    files.write("laptop", "two", "2");
    files.start();
    let printed = files.resolve("pi", &["--keep", "laptop"]);
    assert!(printed.contains("a mixture of both sides"), "{printed}");
    files.has("pi", "one", Some("1"));
    files.has("pi", "two", Some("2"));
}
