//! Tests of how a starting daemon reads generation records from a real file system.
use super::*;
use latido_testing::TempDir;
use std::fs;

/// A node with 100 files in `www` and a record that covers them.
struct Node(TempDir);

impl Node {
    fn new() -> Node {
        let node = Node(TempDir::new());
        fs::create_dir(node.0.path("www")).expect("made");
        (0..100).for_each(|number| fs::write(node.file(number), "text").expect("written"));
        let (file, roots) = (node.boot(), [node.0.path("www")]);
        file.update(|record| {
            record.serve(FileTime::default());
            for path in (0..100).map(|number| node.file(number)) {
                record.sample.written(&roots, &path, &fs::metadata(&path).expect("there"));
            }
        });
        node
    }

    fn file(&self, number: usize) -> PathBuf {
        self.0.path("www").join(number.to_string())
    }

    fn boot(&self) -> RecordFile {
        let _ = fs::remove_dir_all(self.0.path("run"));
        let sync = FileSync { group: "web".into(), ..FileSync::of(self.0.path("www")) };
        let file = RecordFile::new(&sync, &self.0.path("state"), &self.0.path("run"));
        file.load(&[]);
        file.verify();
        file
    }

    fn replica(&self) -> Replica {
        self.boot().with(ReplicaRecord::replica)
    }
}

#[test]
fn what_has_happened_to_the_files_is_found_at_the_start() {
    let node = Node::new();
    assert_eq!(node.replica().integrity, Integrity::Complete);
    fs::rename(node.0.path("www"), node.0.path("unmounted")).expect("renamed");
    assert_eq!(node.replica().integrity, Integrity::Damaged);
    fs::rename(node.0.path("unmounted"), node.0.path("www")).expect("renamed");
    assert_eq!(node.replica().integrity, Integrity::Complete, "the disk was only mounted late");
    fs::write(node.file(99), "").expect("cut short");
    assert_eq!(node.replica().integrity, Integrity::Altered);
    (0..80).for_each(|number| fs::remove_file(node.file(number)).expect("removed"));
    assert_eq!(node.replica().integrity, Integrity::Damaged);
}

#[test]
fn an_owner_that_packed_its_files_just_before_a_power_cut_is_not_damaged() {
    let node = Node::new();
    let pack = fs::File::create(node.0.path("www/pack")).expect("created");
    let created = pack.metadata().and_then(|it| it.modified()).expect("its time");
    let earlier = created - std::time::Duration::from_secs(3600);
    pack.set_len(400).and(pack.set_modified(earlier)).expect("written");
    (0..100).for_each(|number| fs::remove_file(node.file(number)).expect("removed"));
    assert_eq!(node.replica().integrity, Integrity::Damaged, "an old file is no pack of theirs");
    pack.set_modified(created).expect("set");
    assert_eq!(node.replica().integrity, Integrity::Altered);
}

#[test]
fn a_torn_slot_leaves_the_record_before_it_and_two_leave_none() {
    let node = Node::new();
    let before = node.replica().generation;
    node.boot().update(|record| record.change(|replica| replica.write(None)));
    let path = node.0.path("state/generation-web");
    let text = fs::read_to_string(&path).expect("read");
    fs::write(&path, text.replacen("\"writes\":2", "\"writes\":9", 1)).expect("torn");
    assert_eq!(node.replica().generation, before);
    fs::write(&path, "nothing of the kind").expect("written");
    assert_eq!(node.replica().integrity, Integrity::Foreign);
}

#[test]
fn an_upgrade_from_before_records_prefers_the_sender() {
    let node = Node::new();
    fs::create_dir_all(node.0.path("state/had/web-01020304")).expect("made");
    fs::remove_file(node.0.path("state/generation-web")).expect("removed");
    let sender = node.replica();
    let _ = fs::remove_file(node.0.path("state/generation-web"));
    fs::write(node.0.path("state/copies-web"), "").expect("marked");
    let receiver = node.replica();
    assert!(receiver.integrity.is_whole() && sender.is_better_than(&receiver));
}

#[test]
fn after_a_power_cut_the_log_of_an_owner_is_not_taken_for_complete() {
    let node = Node::new();
    assert!(node.boot().with(|record| record.log.overflowed));
    // A log that was invalidated by manual changes stays invalid.
    node.boot().update(ReplicaRecord::altered);
    assert!(node.boot().with(|record| record.log.void && !record.log.overflowed));
}

#[test]
fn a_record_goes_only_to_a_group_that_replaces_its_own() {
    let node = Node::new();
    node.boot().update(|record| record.paths = vec![node.0.path("www")]);
    let sync = |name: &str, dir| FileSync { group: name.into(), ..FileSync::of(node.0.path(dir)) };
    let former = |configured: &[FileSync]| {
        let file = RecordFile::new(&configured[0], &node.0.path("state"), &node.0.path("run"));
        file.follow_rename(configured).expect("renamed")
    };
    assert_eq!(former(&[sync("mail", "spool")]), None, "other files");
    assert_eq!(former(&[sync("shop", "www"), sync("web", "site")]), None, "still in use");
    assert_eq!(former(&[sync("shop", "www/a"), sync("blog", "www/b")]), None, "split");
    retire_removed_groups(&node.0.path("state"), &[]).expect("marked");
    assert_eq!(former(&[sync("shop", "www")]), None, "removed earlier");
    retire_removed_groups(&node.0.path("state"), &[sync("web", "www")]).expect("back in use");
    assert_eq!(former(&[sync("shop", "www")]).as_deref(), Some("web"));
    assert_eq!(former(&[sync("shop", "www")]), None);
}
