//! Tests that a standby only passes through states that the owner had.
use super::scene::Files;
use std::fs;

const REPACK: &str = "head -c 6M /dev/urandom >ftp/new.tmp; mv ftp/new.tmp ftp/new
                      printf new >ftp/index; rm ftp/old";

#[test]
fn nothing_is_deleted_or_replaced_before_earlier_files_have_arrived() {
    for was_away in [false, true] {
        let files = Files::stopped("manual", "bwlimit = 256\n");
        files.sh("pi", "printf data >ftp/old; printf old >ftp/index");
        files.start();
        was_away.then(|| files.cut("laptop"));
        files.sh("pi", REPACK);
        was_away.then(|| files.serve_when_unsure());
        was_away.then(|| files.boot("laptop"));
        files.scene.wait("a part of the new file", || {
            files.sh("laptop", "find ftp -size +600k 2>/dev/null || true").pop()
        });
        files.cut("pi");
        files.scene.settled("ftp", "laptop");
        assert_eq!(
            files.sh("laptop", "cd ftp; cat $(cat index); ls -A"),
            "dataincoming\nindex\nold\n"
        );
    }
}

#[test]
fn files_that_are_replaced_faster_than_they_are_fetched_arrive_together() {
    let files = Files::pair("manual");
    files.sh(
        "pi",
        "cd ftp; head -c 6M /dev/zero >log; setsid -f sh -c 'for n in $(seq 99999); do
             echo $n; echo $n >part-$n; echo $n >next; mv next index
             ln -s part-$n next; mv next link; rm -f part-$((n - 1))
             sleep 0.01
         done' >>log 2>&1",
    );
    let mut seen = std::collections::BTreeSet::new();
    files.scene.wait("five states", || {
        seen.insert(fs::read(files.disk("laptop", "index")).ok()?);
        (seen.len() == 5).then_some(())
    });
    files.cut("pi");
    files.scene.settled("ftp", "laptop");
    files.sh("laptop", "cd ftp; cmp index part-$(cat index); cat link");
}

#[test]
fn a_standby_without_room_for_both_versions_catches_up_and_says_so() {
    let files = Files::stopped("manual", "");
    files.sh("laptop", "mount -t tmpfs -o size=8m,mode=755 none ftp");
    files.sh("pi", "head -c 6M /dev/urandom >ftp/old");
    files.start();
    files.sh("pi", REPACK);
    files.scene.wait("the warning", || files.scene.log("laptop").find("no room to stage"));
    files.settled("pi");
    assert_eq!(files.sh("laptop", "cksum ftp/new"), files.sh("pi", "cksum ftp/new"));
}

#[test]
fn a_renamed_directory_is_not_copied_again_and_its_namesake_is_no_link() {
    let files = Files::stopped("manual", "");
    files.write("pi", "photos/one", "photo");
    files.start();
    let before = files.sh("laptop", "stat -c '%i %h' ftp/photos/one");
    files.sh("pi", "cd ftp; mv photos archive; cp -a archive photos; printf x >last");
    files.has("laptop", "last", Some("x"));
    files.calm();
    assert_eq!(files.sh("laptop", "stat -c '%i %h' ftp/archive/one"), before);
}

#[test]
fn a_big_file_does_not_hide_a_change_that_keeps_size_and_time() {
    let files = Files::stopped("manual", "");
    files.write("pi", "page", "v3");
    files.start();
    files.sh("pi", "printf v4 >page; touch -r ftp/page page; truncate -s 20M big; mv page big ftp");
    files.has("laptop", "page", Some("v4"));
}

#[test]
fn hard_links_are_made_and_split_as_on_the_owner() {
    let files = Files::stopped("manual", "");
    files.write("pi", "a/page", "text");
    files.start();
    for change in ["cp -al ftp/a b; mv b ftp", "cp -p ftp/b/page .; chmod 600 page; mv page ftp/b"]
    {
        files.sh("pi", change);
        let found = |node| files.sh(node, "stat -c '%n %h %a' ftp/?/page");
        files.scene.wait(change, || (found("pi") == found("laptop")).then_some(()));
    }
}

#[test]
fn a_bulk_change_arrives_while_another_file_keeps_changing() {
    let files = Files::stopped("manual", "");
    files.sh("pi", "mkdir ftp/many; cd ftp/many; seq 15000 | xargs touch");
    files.sh("laptop", "rm -r ftp/incoming");
    files.start();
    files.sh(
        "pi",
        "cd ftp; setsid -f sh -c 'while sleep .05; do date >t; mv t now; done' >/dev/null 2>&1
         chmod -R go= many; printf x >last",
    );
    latido_testing::wait_for(4 * crate::world::SOON, "the file after the bulk change", || {
        files.disk("laptop", "last").exists().then_some(())
    });
    files.has("laptop", "last", Some("x"));
}

#[test]
fn a_standby_that_loses_power_while_it_deletes_most_files_still_serves() {
    let files = Files::stopped("manual", "");
    files.sh("pi", "mkdir ftp/old; seq 3000 | split -l1 -a3 - ftp/old/; echo kept >ftp/index");
    files.start();
    files.sh("pi", "(sleep 0.5; mv ftp/old old) >/dev/null 2>&1 &");
    let (old, begun) = (files.disk("laptop", "old"), std::time::Instant::now());
    while fs::read_dir(&old).is_ok_and(|entries| entries.count() > 600) {
        assert!(begun.elapsed().as_secs() < 60, "the deletion does not arrive");
    }
    files.scene.lab.node("laptop").freeze();
    files.blackout();
    // The state just after a commit, and during one on a full disk: there is no journal.
    let _ = fs::remove_dir_all(files.disk("laptop", ".latido-sync"));
    files.serve_when_unsure();
    files.boot("laptop");
    files.scene.settled("ftp", "laptop");
    files.has("laptop", "index", Some("kept\n"));
}
