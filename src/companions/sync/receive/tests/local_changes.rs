//! Tests that a node that takes over detects whether its files have changed since it received them.
use super::rig::{Rig, text, until};
use crate::protocol::ChangeEntry;
use crate::receive::Receiver;
use latido_testing::on_own_disk;
use std::fs;
use std::os::unix::fs::symlink;

/// The state of a receiver's copy at a takeover.
struct ReceivedCopy {
    /// Its verdict: the files are those that it has received.
    is_untouched: bool,
    /// The contents of `site/deep/page`.
    page: Option<String>,
}

impl ReceivedCopy {
    /// Whether damage to the page is neither reported nor repaired. Either may come first.
    fn hides_damage(&self) -> bool {
        self.is_untouched && self.page.as_deref() != Some("text")
    }
}

fn is_untouched_after(happens: impl FnOnce(&Rig, &Receiver) + Send) -> bool {
    copy_after(happens).is_untouched
}

/// Runs `happens` against an up-to-date receiver, and then takes over.
fn copy_after(happens: impl FnOnce(&Rig, &Receiver) + Send) -> ReceivedCopy {
    let mut copy = None;
    on_own_disk(|| {
        let rig = Rig::new();
        for name in ["site/deep", "old", "current"] {
            fs::create_dir_all(rig.there.join(name)).expect("made");
            fs::write(rig.there.join(name).join("page"), "text").expect("written");
        }
        fs::hard_link(rig.there.join("old/page"), rig.there.join("twin")).expect("linked");
        let receiver = rig.receive();
        until("all is compared", || rig.reports().iter().any(|report| report.compared));
        happens(&rig, &receiver);
        let is_untouched = receiver.hand_over().0;
        copy = Some(ReceivedCopy { is_untouched, page: text(&rig.here.join("site/deep/page")) });
    });
    copy.expect("it has run")
}

#[test]
fn the_receivers_own_writes_are_not_local_changes() {
    assert!(is_untouched_after(|rig, _| {
        let there = |name: &str| rig.there.join(name);
        fs::write(there("site/deep/page"), "other text").expect("written");
        fs::create_dir_all(there("new/deep")).expect("made");
        fs::write(there("new/deep/page"), "text").expect("written");
        fs::rename(there("old"), there("site/archive")).expect("renamed");
        fs::remove_file(there("twin")).expect("removed");
        fs::remove_dir_all(there("current")).expect("removed");
        symlink("new", there("current")).expect("linked");
        let name = |name: &str| rig.here.join(name).as_path().into();
        let entry = |path, tree| ChangeEntry {
            path: name(path),
            tree,
            from: None,
            ..ChangeEntry::default()
        };
        let moved = ChangeEntry { from: Some(name("old")), ..entry("site/archive", true) };
        let files = ["site/deep/page", "twin", "current"].map(|path| entry(path, false));
        rig.send(files.into_iter().chain([entry("new", true), moved]).collect());
        until("it has arrived", || rig.reports().iter().any(|report| report.done == 1));
        assert!(rig.here.join("current").is_symlink() && rig.here.join("new/deep/page").exists());
        fs::write(rig.here.join("site/left.tmp"), "excluded").expect("written");
    }));
}

#[test]
fn writes_by_other_programs_are_local_changes() {
    let operations: [fn(&Rig) -> std::io::Result<()>; 4] = [
        |rig| fs::remove_file(rig.here.join("site/deep/page")),
        |rig| fs::write(rig.here.join("site/deep/page"), ""),
        |rig| fs::rename(rig.here.join("site"), rig.here.join("site.tmp")),
        |rig| {
            fs::rename(&rig.here, rig.here.with_file_name("away"))?;
            fs::create_dir(&rig.here)
        },
    ];
    for (number, action) in operations.into_iter().enumerate() {
        let name = format!("meddled-{number}");
        assert!(!copy_after(|rig, _| action(rig).expect("done")).hides_damage(), "{name}");
    }
}

#[test]
fn other_batches_hide_no_local_change_and_a_comparison_repairs_it() {
    let interfere = |rig: &Rig| {
        fs::remove_file(rig.here.join("site/deep/page")).expect("removed");
        fs::write(rig.there.join("site/deep/more"), "text").expect("written");
        let path = rig.here.join("site/deep/more").as_path().into();
        rig.send(vec![ChangeEntry { path, ..ChangeEntry::default() }]);
        until("it has arrived", || rig.reports().iter().any(|report| report.done == 1));
    };
    assert!(!copy_after(|rig, _| interfere(rig)).hides_damage());
    assert!(is_untouched_after(|rig, receiver| {
        interfere(rig);
        receiver.compare_now();
        until("it is compared", || rig.reports().iter().filter(|it| it.compared).count() == 2);
        assert!(rig.here.join("site/deep/page").exists());
    }));
}
