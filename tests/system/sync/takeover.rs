//! Tests that files survive whatever happens to their owner, and that no write is lost.
use super::scene::{Files, owner, sync_of};
use crate::world::group_of;
use std::fs;

#[test]
fn an_upload_survives_a_power_cut_and_the_old_owner_takes_nothing_away() {
    let files = Files::pair("manual");
    files.upload("letter.txt", "dear all\n");
    files.has("laptop", "incoming/letter.txt", Some("dear all\n"));
    files.settled("pi");
    // pi's last write is never replicated: it exists only on pi's disk.
    files.scene.lab.node("pi").power_cut().expect("power cut");
    fs::write(files.disk("pi", "incoming/late.txt"), "written last\n").expect("a file");
    fs::write(files.disk("pi", "incoming/letter.txt"), "dear all, changed\n").expect("a file");
    files.scene.settled("ftp", "laptop");
    files.has("laptop", "incoming/letter.txt", Some("dear all\n"));
    files.upload("answer.txt", "dear you\n");
    files.scene.wait("what pi misses to be shown", || {
        let (_, said) = files.scene.latido("laptop", &["sync", "status"]);
        (said.contains("to pi, not connected: at least ") && said.contains(" KiB")).then_some(())
    });

    files.boot("pi");
    files.settled("laptop");
    for node in ["pi", "laptop"] {
        files.has(node, "incoming/letter.txt", Some("dear all\n"));
        files.has(node, "incoming/answer.txt", Some("dear you\n"));
        files.has(node, "incoming/late.txt", None);
    }
    let mut kept = files.kept("pi");
    kept.sort();
    let put = |name: &str, text: &str| (format!("/srv/ftp/incoming/{name}"), text.to_owned());
    assert_eq!(kept, [put("late.txt", "written last\n"), put("letter.txt", "dear all, changed\n")]);
    assert!(files.kept("laptop").is_empty());
    assert_eq!(owner(&files.scene.status("pi")), Some("laptop"));
}

#[test]
fn what_is_written_last_is_there_when_the_group_starts_elsewhere() {
    let files = Files::pair("manual");
    for round in 0..3 {
        let (from, to) = if round % 2 == 0 { ("pi", "laptop") } else { ("laptop", "pi") };
        let text = format!("round {round}\n");
        for number in 0..200 {
            fs::write(files.disk(from, &format!("incoming/{round}-{number}")), &text).expect("it");
        }
        // Whole directories are created, moved and removed too.
        let dir = |name: &str| files.disk(from, &format!("{round}-{name}"));
        fs::create_dir_all(dir("new/deep/down")).expect("made");
        fs::write(dir("new/deep/down/file"), &text).expect("it");
        let (code, said) = files.scene.latido(to, &["takeover", "--group", "ftp"]);
        assert_eq!(code, 0, "{said}");
        for number in 0..200 {
            let there = fs::read_to_string(files.disk(to, &format!("incoming/{round}-{number}")));
            assert_eq!(there.ok().as_deref(), Some(&*text), "{number} of round {round}");
        }
        files.settled(to);
        let moved = format!("{round}-moved");
        fs::rename(files.disk(to, &format!("{round}-new")), files.disk(to, &moved)).expect("moved");
        files.has(from, &format!("{moved}/deep/down/file"), Some(&text));
        files.settled(to);
        fs::remove_dir_all(files.disk(to, &moved)).expect("removed");
    }
    for node in ["pi", "laptop"] {
        assert!(!files.scene.log(node).contains(" s are missing"), "{node} tells of a loss");
        assert_eq!(files.kept(node), [], "nobody has lost anything on {node}");
    }
}

#[test]
fn a_group_that_is_handed_back_at_once_brings_its_files_along() {
    let files = Files::pair("manual");
    let take = |node| {
        let (code, said) = files.scene.latido(node, &["takeover", "--group", "ftp"]);
        assert_eq!(code, 0, "{said}");
    };
    take("laptop");
    fs::write(files.disk("laptop", "incoming/brief"), "in passing\n").expect("a file");
    take("pi");
    assert!(files.disk("pi", "incoming/brief").exists());
}

#[test]
fn what_a_power_cut_has_taken_from_the_owner_comes_back_from_the_other_node() {
    let files = Files::pair("manual");
    files.upload("order.txt", "two loaves\n");
    files.has("laptop", "incoming/order.txt", Some("two loaves\n"));
    files.settled("pi");
    files.blackout();
    // Simulate a file whose directory entry reached the disk before the power cut, but whose
    // content did not.
    fs::write(files.disk("pi", "incoming/order.txt"), "").expect("a file");
    files.boot_together(&["pi", "laptop"]);
    files.settled("laptop");
    files.has("pi", "incoming/order.txt", Some("two loaves\n"));
}

/// A pair whose owner knows that the standby has the files `order` and `mailbox`.
fn with_order_and_mailbox() -> Files {
    let files = Files::pair("manual");
    // The third file is sent only after the arrival of the second has been recorded.
    for name in ["order", "mailbox", "third"] {
        files.upload(name, "two loaves\n");
        files.has("laptop", &format!("incoming/{name}"), Some("two loaves\n"));
    }
    files.settled("pi");
    files
}

#[test]
fn what_was_removed_by_hand_on_the_node_that_takes_over_is_kept_on_the_other() {
    let files = with_order_and_mailbox();
    // Block the port, or the standby may fetch the removed files again before the power cut.
    files.block("pi", true);
    files.run("laptop", &["rm", "/srv/ftp/incoming/order", "/srv/ftp/incoming/mailbox"]);
    files.cut("pi");
    files.scene.settled("ftp", "laptop");
    // The service recreates one of the removed files.
    files.upload("mailbox", "one more\n");
    files.boot("pi");
    files.settled("laptop");
    let mut kept = files.kept("pi");
    kept.sort();
    let old = |name| (format!("/srv/ftp/incoming/{name}"), "two loaves\n".to_owned());
    assert_eq!(kept, ["mailbox", "order"].map(old));
}

#[test]
fn what_the_new_owner_removes_and_changes_itself_leaves_no_copy() {
    let files = with_order_and_mailbox();
    files.scene.lab.node("pi").power_cut().expect("power cut");
    files.scene.settled("ftp", "laptop");
    files.upload("mailbox", "one more\n");
    files.run("laptop", &["rm", "/srv/ftp/incoming/order"]);
    files.boot("pi");
    files.settled("laptop");
    files.has("pi", "incoming/order", None);
    assert_eq!(files.kept("pi"), []);
}

#[test]
fn a_group_returns_only_to_files_that_are_up_to_date() {
    let files = Files::pair("auto");
    files.scene.lab.node("pi").power_cut().expect("power cut");
    files.scene.settled("ftp", "laptop");
    files.upload("while-away.txt", "news\n");
    files.boot("pi");
    // Whenever the group fails back, it has the files that were written meanwhile.
    files.scene.settled("ftp", "pi");
    assert_eq!(
        fs::read_to_string(files.disk("pi", "incoming/while-away.txt")).ok().as_deref(),
        Some("news\n")
    );
}

#[test]
fn a_group_does_not_return_to_a_node_that_cannot_begin_to_receive() {
    let files = Files::pair("auto");
    let pi = files.scene.lab.node("pi");
    pi.power_cut().expect("power cut");
    files.scene.settled("ftp", "laptop");
    files.upload("while-away.txt", "news\n");
    // Simulate an SD card that the power cut has left read-only.
    pi.power_on().expect("it is on");
    files.mount("pi");
    let state = pi.dir().join("state/sync-files-pi").display().to_string();
    files.run("pi", &["mount", "-o", "bind,ro", &state, &state]);
    files.scene.start("pi");
    files.scene.wait_status("pi", "its files are known to be old", |status| {
        assert_ne!(owner(status), Some("pi"), "it serves files that are old");
        sync_of(status)?["behind"]
            .as_str()?
            .contains("not receiving files from laptop")
            .then_some(())
    });
    files.run("pi", &["mount", "-o", "remount,bind,rw", &state]);
    files.scene.settled("ftp", "pi");
    assert!(files.disk("pi", "incoming/while-away.txt").exists());
}

#[test]
fn an_owner_whose_disks_are_full_sends_what_it_has() {
    let files = Files::pair("manual");
    // Put the owner's sync state and some of its files on a 1 MiB disk.
    let had = files.scene.lab.node("pi").dir().join("state/sync-files-pi/had");
    let script = format!(
        "cd /srv/ftp; mkdir -p small {had}; mount -t tmpfs -o size=1m none small; \
         mkdir small/had.tmp; mount --bind small/had.tmp {had}; ! cat /dev/zero > small/big",
        had = had.display()
    );
    files.run("pi", &["sh", "-ec", &script]);
    let size = files.run("pi", &["stat", "-c", "%s", "/srv/ftp/small/big"]);
    let size = size.trim().parse().expect("a number");
    files.has("laptop", "small/big", Some(&"\0".repeat(size)));
    files.scene.wait_status("pi", "its disk is full", |status| {
        let full = "the disk of /srv/ftp/small is full";
        sync_of(status)?["troubles"][0].as_str()?.contains(full).then_some(())
    });
    files.run("pi", &["rm", "/srv/ftp/small/big"]);
    files.has("laptop", "small/big", None);
    files.scene.wait_status("pi", "nobody is needed", |status| {
        sync_of(status)?["troubles"].is_null().then_some(())
    });
}

#[test]
fn both_sides_of_a_partition_keep_what_they_wrote() {
    let files = Files::pair("manual");
    fs::write(files.disk("pi", "incoming/both"), "before\n").expect("a file");
    files.has("laptop", "incoming/both", Some("before\n"));
    files.settled("pi");
    files.part(true);
    for node in ["pi", "laptop"] {
        files.scene.wait_status(node, "it owns the group by itself", |status| {
            let group = group_of(status, "ftp")?;
            (group["local"] == "running").then_some(())
        });
        fs::write(files.disk(node, "incoming/both"), format!("by {node}\n")).expect("a file");
        fs::write(files.disk(node, &format!("incoming/{node}")), "mine\n").expect("a file");
    }
    files.part(false);
    let winner = files.scene.wait("one owner", || {
        let owners = ["pi", "laptop"].map(|node| {
            let status = files.scene.status(node);
            let local = group_of(&status, "ftp").map(|group| group["local"] == "running");
            (local == Some(true)).then_some(node)
        });
        match owners {
            [Some(node), None] | [None, Some(node)] => Some(node),
            _ => None,
        }
    });
    let loser = if winner == "pi" { "laptop" } else { "pi" };
    files.settled(winner);
    files.has(loser, "incoming/both", Some(&format!("by {winner}\n")));
    files.has(loser, &format!("incoming/{winner}"), Some("mine\n"));
    files.has(winner, &format!("incoming/{loser}"), None);
    let mut kept = files.kept(loser);
    kept.sort();
    let path = |name: &str| format!("/srv/ftp/incoming/{name}");
    assert_eq!(kept, [(path("both"), format!("by {loser}\n")), (path(loser), "mine\n".to_owned())]);
}

#[test]
fn a_full_disk_is_named_and_ends_with_the_room() {
    let files = Files::strangers("manual");
    // The other node's files are on a 2 MiB disk.
    files.run("laptop", &["mkdir", "-p", "/srv/ftp"]);
    files.run("laptop", &["mount", "-t", "tmpfs", "-o", "size=2m", "none", "/srv/ftp"]);
    files.set_up();
    files.settled("pi");
    fs::write(files.disk("pi", "big"), vec![7; 3 << 20]).expect("a file");
    fs::write(files.disk("pi", "small"), "after it\n").expect("a file");
    let problem = files.scene.wait_status("laptop", "its disk is full", |status| {
        let problems = sync_of(status)?["troubles"].as_array()?;
        problems
            .iter()
            .filter_map(|one| one.as_str())
            .find(|it| it.contains("full"))
            .map(String::from)
    });
    assert!(problem.contains("/srv/ftp"), "{problem}");
    files.scene.wait_status("pi", "the lag is told", |status| {
        (sync_of(status)?["peers"][0]["files"].as_u64()? > 0).then_some(())
    });
    fs::remove_file(files.disk("pi", "big")).expect("removed");
    files.settled("pi");
    assert_eq!(files.run("laptop", &["cat", "/srv/ftp/small"]), "after it\n");
}

#[test]
fn a_power_cut_in_the_middle_leaves_whole_files_and_loses_none() {
    let files = Files::pair("manual");
    let name = |number: usize| format!("incoming/{number:04}");
    let text = |number: usize| format!("{number} {}", "x".repeat(20_000));
    let write = |from: usize, to: usize| {
        for number in from..to {
            fs::write(files.disk("pi", &name(number)), text(number)).expect("a file");
        }
    };
    // Every file that exists on the laptop is complete.
    let arrived = || {
        let there = |number: &usize| match fs::read_to_string(files.disk("laptop", &name(*number)))
        {
            Ok(there) => {
                assert!(there == text(*number), "{number}: {} bytes", there.len());
                true
            }
            Err(_) => false,
        };
        (0..3000).filter(there).count()
    };
    write(0, 1500);
    files.scene.wait("some to arrive", || (arrived() > 0).then_some(()));
    // Cut the receiver's power first, then the sender's.
    files.scene.lab.node("laptop").power_cut().expect("power cut");
    arrived();
    write(1500, 3000);
    files.boot("laptop");
    files.scene.wait("more to arrive", || (arrived() > 1500).then_some(()));
    files.scene.lab.node("pi").power_cut().expect("power cut");
    // The laptop takes over only if it had caught up.
    files.has_problem("laptop", "pi is dead");
    arrived();
    // Nothing was written meanwhile, so the group returns to the node that has all files.
    files.boot("pi");
    files.calm();
    assert_eq!(arrived(), 3000);
    assert_eq!(files.kept("pi"), []);
}
