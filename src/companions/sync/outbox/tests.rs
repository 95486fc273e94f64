//! Tests of the outbox with real files and a mock receiver.
use super::*;
use crate::area::OWN;
use crate::known_versions::{self, KnownVersions};
use crate::protocol::{
    ChangeBatch, ChangeEntry, CutSignal, Hello, LINE_MAX, ReceiverReport, Welcome,
};
use latido_testing::{on_own_disk, wait_for};
use std::collections::BTreeMap;
use std::fs;
use std::io::{BufRead, BufReader, Write};
use std::sync::atomic::{AtomicU32, Ordering};
use std::sync::mpsc::{self, RecvTimeoutError};

const SOON: Duration = Duration::from_secs(20);

/// Directories for a test: `www` is sent, `copy` is the receiver's.
struct Ground(latido_testing::TempDir);

impl Ground {
    fn new() -> Ground {
        let ground = Ground(latido_testing::TempDir::new());
        fs::create_dir(ground.path("www")).expect("created");
        fs::create_dir(ground.path("copy")).expect("created");
        ground
    }

    fn path(&self, name: &str) -> PathBuf {
        self.0.path(name)
    }

    fn www(&self, name: &str) -> PathBuf {
        self.path("www").join(name)
    }

    fn open(&self, exclude: &[&str]) -> Open {
        self.open_for(Vec::new(), exclude)
    }

    fn open_for(&self, others: Vec<String>, exclude: &[&str]) -> Open {
        let sync = FileSync {
            group: "www".into(),
            exclude: exclude.iter().map(|word| (*word).to_owned()).collect(),
            kept_for: Duration::from_secs(86_400),
            kept_mib: 1,
            ..FileSync::of(self.path("www"))
        };
        let recorder = Arc::new(RecordWriter::open(&sync, &self.path("state"), &self.path("")));
        let outbox = SyncOutbox::open(sync, others, self.path("state"), recorder, None);
        Open(outbox.expect("opened"))
    }
}

/// Closes the outbox on drop.
struct Open(Arc<SyncOutbox>);

impl Open {
    /// Flushes the outbox. The error lists the receivers that are behind.
    fn flush(&self, limit: Duration, given_up: &dyn Fn() -> bool) -> Result<(), String> {
        let (_, late) = self.0.flush(limit, given_up);
        if late.is_empty() { Ok(()) } else { Err(late.join("; ")) }
    }
}

impl std::ops::Deref for Open {
    type Target = Arc<SyncOutbox>;

    fn deref(&self) -> &Arc<SyncOutbox> {
        &self.0
    }
}

impl Drop for Open {
    fn drop(&mut self) {
        self.0.close();
    }
}

/// The sending half of a mock receiver.
struct Reporter {
    stream: UnixStream,
    /// A cut or a comparison has yet to be committed.
    is_staging: bool,
    /// The generation that the next commit reaches.
    reaches: Option<Generation>,
}

impl Reporter {
    fn send(&mut self, report: ReceiverReport) {
        let reached = self.reaches.filter(|_| !self.is_staging);
        let line = serde_json::to_string(&ReceiverReport { reached, ..report }).expect("written");
        // Some tests make the outbox close the connection.
        let _ = self.stream.write_all(format!("{line}\n").as_bytes());
    }
}

/// The other end of a connection. It asks for cuts only while a test reads from it.
struct Receiver {
    reporter: Arc<Mutex<Reporter>>,
    batches: mpsc::Receiver<ChangeBatch>,
    /// A batch that came instead of the permission to commit.
    unread: Option<ChangeBatch>,
    ticket: u64,
    threads: Vec<std::thread::JoinHandle<()>>,
}

impl Receiver {
    /// The greeting of a receiver whose record equals the owner's.
    fn hello(outbox: &Open, node: &str) -> Hello {
        let replica = Some(outbox.recorder.replica());
        Hello { group: "www".into(), node: node.into(), replica, cuts: true, ..Hello::default() }
    }

    fn connect(outbox: &Open, node: &str) -> (Receiver, Welcome) {
        Receiver::greet(outbox, Receiver::hello(outbox, node))
    }

    fn greet(outbox: &Open, hello: Hello) -> (Receiver, Welcome) {
        let (stream, theirs) = UnixStream::pair().expect("a pair");
        stream.set_read_timeout(Some(SOON)).expect("set");
        let outbox = outbox.0.clone();
        let serves = std::thread::spawn(move || outbox.serve_receiver(hello, 7, theirs));
        let mut lines = BufReader::new(stream.try_clone().expect("cloned")).lines();
        let welcome = lines.next().expect("a welcome").expect("in time");
        let reporter = Arc::new(Mutex::new(Reporter { stream, is_staging: false, reaches: None }));
        let ((heard, batches), answers) = (mpsc::channel(), reporter.clone());
        // A flush waits for the generation, which may be announced after the last commit.
        let hears = std::thread::spawn(move || {
            for line in lines.map_while(Result::ok) {
                let batch: ChangeBatch = serde_json::from_str(&line).expect("known words");
                if let Some(reaches) = batch.reaches {
                    let mut reporter = lock(&answers);
                    reporter.reaches = Some(reaches.generation);
                    reporter.send(ReceiverReport::default());
                }
                let _ = heard.send(batch);
            }
        });
        let threads = vec![serves, hears];
        let receiver = Receiver { reporter, batches, unread: None, ticket: 0, threads };
        (receiver, serde_json::from_str(&welcome).expect("known words"))
    }

    /// A receiver that has completed a full comparison.
    fn new(outbox: &Open, node: &str) -> Receiver {
        let (mut receiver, welcome) = Receiver::connect(outbox, node);
        assert_eq!(welcome.refused, None);
        receiver.compared();
        until(|| outbox.peers().iter().any(|peer| peer.node == node && peer.complete));
        receiver
    }

    /// The next batch; `None`: the connection has ended. Asks for a cut if one is due.
    fn read(&mut self) -> Option<ChangeBatch> {
        let batch = self.batches.recv_timeout(SOON);
        assert_ne!(batch, Err(RecvTimeoutError::Timeout));
        let batch = batch.ok()?;
        if batch.signal == Some(CutSignal::Due) && !lock(&self.reporter).is_staging {
            self.request(false);
        }
        Some(batch)
    }

    fn report(&self, report: ReceiverReport) {
        lock(&self.reporter).send(report);
    }

    fn request(&mut self, has_cut: bool) {
        self.ticket += 1;
        lock(&self.reporter).is_staging = true;
        let request = Some(CutRequest { ticket: self.ticket, has_cut });
        self.report(ReceiverReport { request, ..ReceiverReport::default() });
    }

    /// Asks for permission to commit, and acknowledges the cut. Returns what came instead.
    fn commit(&mut self, compared: bool) -> Option<ChangeBatch> {
        self.request(true);
        let start = Instant::now();
        loop {
            assert!(start.elapsed() < SOON, "no commit is allowed");
            let batch = self.read().expect("an answer");
            if !compared && (batch.whole || !batch.entries.is_empty()) {
                return Some(batch);
            } else if batch.signal == Some(CutSignal::Stage(self.ticket)) {
                self.request(true);
            } else if batch.signal == Some(CutSignal::Commit(self.ticket)) {
                let (mut reporter, done) = (lock(&self.reporter), batch.number);
                reporter.is_staging = false;
                reporter.send(ReceiverReport { done, compared, ..ReceiverReport::default() });
                return None;
            }
        }
    }

    /// Ends a full comparison with a cut.
    fn compared(&mut self) {
        self.commit(true);
    }

    /// The next batch that has entries, or requests a comparison.
    fn next_batch(&mut self) -> ChangeBatch {
        let start = Instant::now();
        loop {
            assert!(start.elapsed() < SOON, "no news come");
            let batch = self.unread.take().or_else(|| self.read()).expect("news");
            if !batch.entries.is_empty() || batch.whole {
                return batch;
            } else if batch.signal == Some(CutSignal::Stage(self.ticket)) {
                self.done();
            }
        }
    }

    /// Reports the last batch as staged. Returns whether it is committed; if not, another follows.
    fn done(&mut self) -> bool {
        self.unread = self.commit(false);
        self.unread.is_none()
    }

    /// Stages batches until one with this path is committed.
    fn entry(&mut self, path: &Path) -> ChangeEntry {
        let mut found = None;
        loop {
            let batch = self.next_batch();
            found = batch.entries.into_iter().find(|entry| entry.path.0 == path).or(found);
            if self.done()
                && let Some(entry) = found
            {
                return entry;
            }
        }
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        let _ = lock(&self.reporter).stream.shutdown(std::net::Shutdown::Both);
        self.threads.drain(..).for_each(|thread| thread.join().expect("it ends well"));
    }
}

#[track_caller]
fn until(done: impl Fn() -> bool) {
    wait_for(SOON, "the condition", || done().then_some(()));
}

fn version_of(path: &Path) -> u64 {
    known_versions::version(path, &fs::symlink_metadata(path).expect("there"))
}

#[test]
fn a_receiver_hears_what_it_lacks_and_what_it_has_is_known() {
    on_own_disk(|| {
        let ground = Ground::new();
        fs::write(ground.www("old"), "old").expect("written");
        std::thread::sleep(Duration::from_millis(30));
        let outbox = ground.open(&["*.tmp", "/cache/"]);
        let (mut pi, welcome) = Receiver::connect(&outbox, "pi");
        assert_eq!((welcome.refused, welcome.term), (None, 7));
        assert_eq!(welcome.paths[0].0, ground.path("www"));
        assert_eq!(welcome.exclude, ["*.tmp", "/cache/"]);
        assert!(!outbox.peers()[0].complete);
        pi.compared();
        until(|| outbox.peers()[0].complete);
        let known = || {
            KnownVersions::open(&known_versions::place_of(
                &ground.path("state"),
                &outbox.sync,
                "pi",
            ))
        };
        until(|| known().has(version_of(&ground.www("old"))));

        fs::create_dir(ground.www(OWN)).expect("created");
        for name in ["x.tmp", "new", "cache", ".latido-sync/part"] {
            fs::write(ground.www(name), "12345").expect("written");
        }
        rustix::fs::mkfifoat(rustix::fs::CWD, ground.www("fifo"), 0o600.into()).expect("made");
        let _socket = std::os::unix::net::UnixListener::bind(ground.www("socket")).expect("bound");
        let batch = pi.next_batch();
        let paths: Vec<&PathBuf> = batch.entries.iter().map(|entry| &entry.path.0).collect();
        assert_eq!(
            paths,
            [&ground.www("cache"), &ground.www("new")],
            "a file `cache` is no directory"
        );
        assert_eq!((batch.files, batch.bytes, batch.whole), (2, 10, false));
        assert!(batch.number > 0 && batch.behind_ms > 0);
        assert!(!known().has(version_of(&ground.www("new"))));
        let peer = &outbox.peers()[0];
        assert_eq!((peer.connected, peer.lag_s > 0, peer.files, peer.bytes), (true, true, 2, 10));
        // The file changes again before it arrives.
        fs::write(ground.www("new"), "123456").expect("written");
        assert!(!pi.done(), "the cut is not intact");
        assert_eq!(pi.entry(&ground.www("new")).from, None);
        until(|| outbox.peers()[0].lag_s == 0 && outbox.peers()[0].files == 0);
        assert!(known().has(version_of(&ground.www("new"))));
        assert!(known().has(version_of(&ground.www("cache"))));
        fs::remove_file(ground.www("new")).expect("removed");
        assert!(!pi.entry(&ground.www("new")).tree, "gone");
        // Keepalives are sent while nothing changes.
        while pi.read().expect("news").behind_ms > 0 {}
        let beat = pi.read().expect("news");
        assert_eq!((beat.number, beat.entries.len(), beat.behind_ms, beat.files), (0, 0, 0, 0));
        outbox.compare_now();
        assert!(pi.next_batch().whole);
        assert_eq!((outbox.peers()[0].lag_s, outbox.peers()[0].complete), (0, true));
    });
}

#[test]
fn what_is_missing_grows_while_a_receiver_is_away_and_shrinks_as_it_catches_up() {
    on_own_disk(|| {
        let ground = Ground::new();
        let outbox = ground.open(&[]);
        let lacks = |files, bytes| {
            until(|| outbox.peers().iter().any(|pi| (pi.files, pi.bytes) == (files, bytes)));
        };
        drop(Receiver::new(&outbox, "pi"));
        fs::create_dir(ground.www("upload")).expect("created");
        lacks(1, 0);
        for name in ["upload/a", "upload/b", "upload/a", "upload/c"] {
            fs::write(ground.www(name), [0; 1000]).expect("written");
        }
        lacks(4, 3000);
        rustix::fs::chmod(ground.www("upload"), 0o700.into()).expect("changed");
        fs::write(ground.www("beside"), "1").expect("written");
        lacks(5, 3001);
        let (mut pi, _) = Receiver::connect(&outbox, "pi");
        pi.report(ReceiverReport {
            left: Amount { files: 2, bytes: 2000 },
            ..ReceiverReport::default()
        });
        lacks(2, 2000);
        fs::write(ground.www("meanwhile"), "22").expect("written");
        lacks(3, 2002);
        pi.entry(&ground.www("meanwhile"));
        pi.compared();
        lacks(0, 0);
    });
}

#[test]
fn a_directory_that_is_renamed_is_one_entry() {
    on_own_disk(|| {
        let ground = Ground::new();
        fs::create_dir(ground.www("many")).expect("created");
        for number in 0..10_000 {
            fs::write(ground.www(&format!("many/{number}")), "").expect("written");
        }
        let outbox = ground.open(&[]);
        let mut pi = Receiver::new(&outbox, "pi");
        fs::rename(ground.www("many"), ground.www("moved")).expect("renamed");
        let batch = pi.next_batch();
        let first = &batch.entries[0];
        assert_eq!(first.path.0, ground.www("moved"));
        assert_eq!(first.from.as_ref().map(|from| &from.0), Some(&ground.www("many")));
        // After the hint come the parent and both names, but none of the files.
        let rest: Vec<_> =
            batch.entries[1..].iter().map(|it| (it.path.0.clone(), it.tree)).collect();
        let (many, moved) = (ground.www("many"), ground.www("moved"));
        assert_eq!(rest, [(ground.path("www"), false), (many, false), (moved, true)]);
    });
}

#[test]
fn a_flush_waits_for_all_who_are_connected_and_names_who_is_late() {
    on_own_disk(|| {
        let ground = Ground::new();
        let outbox = ground.open(&[]);
        outbox.flush(Duration::ZERO, &|| false).expect("nobody is there");
        let mut pi = Receiver::new(&outbox, "pi");
        let mut nas = Receiver::new(&outbox, "nas");
        outbox.flush(SOON, &|| false).expect("they have all");
        // Replace the file by a rename, which is one change: a write in place may be announced
        // twice.
        let upload = |letter: &str| {
            fs::write(ground.path("upload"), letter.repeat(3_000_000)).expect("written");
            fs::rename(ground.path("upload"), ground.www("file")).expect("renamed");
        };
        upload("x");
        std::thread::scope(|scope| {
            let flush = scope.spawn(|| outbox.flush(SOON, &|| false));
            pi.entry(&ground.www("file"));
            nas.next_batch();
            assert!(!flush.is_finished());
            assert!(nas.done());
            flush.join().expect("no panic").expect("both have it");
        });
        upload("y");
        std::thread::scope(|scope| {
            let flush = scope.spawn(|| outbox.flush(Duration::from_secs(2), &|| false));
            pi.entry(&ground.www("file"));
            let late = flush.join().expect("no panic").expect_err("nas is late");
            assert_eq!(late, "nas is missing one file (2930 KiB)");
        });
        assert!(outbox.flush(SOON, &|| true).is_err(), "given up");
        nas.report(ReceiverReport {
            problem: Some("its disk is full".into()),
            ..ReceiverReport::default()
        });
        until(|| outbox.problems() == ["nas: its disk is full"]);
        // A disconnected receiver is not waited for, and its backlog grows.
        drop(nas);
        until(|| outbox.peers().iter().any(|peer| !peer.connected));
        let late = outbox.flush(SOON, &|| false).expect_err("that is reported");
        assert_eq!(late, "nas is missing one file (2930 KiB); it is not connected");
        fs::write(ground.www("more"), "").expect("written");
        pi.entry(&ground.www("more"));
        let nas = &outbox.peers()[0];
        assert_eq!((nas.node.as_str(), nas.files, nas.complete), ("nas", 2, true));
        let again = Receiver::new(&outbox, "nas");
        until(|| outbox.peers().iter().all(|peer| peer.connected && peer.lag_s == 0));
        drop(again);
    });
}

#[test]
fn a_file_that_changes_all_the_time_holds_up_no_other() {
    on_own_disk(|| {
        let ground = Ground::new();
        let outbox = ground.open(&[]);
        let mut pi = Receiver::new(&outbox, "pi");
        let (log, end) = (ground.www("log"), AtomicU32::new(0));
        std::thread::scope(|scope| {
            scope.spawn(|| {
                let start = Instant::now();
                while end.load(Ordering::Relaxed) == 0 && start.elapsed() < SOON {
                    fs::write(&log, "x").expect("written");
                    std::thread::sleep(Duration::from_millis(2));
                }
            });
            let start = Instant::now();
            pi.entry(&log);
            for other in 0..6 {
                let name = ground.www(&format!("other{other}"));
                fs::write(&name, "").expect("written");
                pi.entry(&name);
            }
            end.store(1, Ordering::Relaxed);
            assert!(start.elapsed() < SOON / 2, "the others waited for the writes to end");
        });
        // A flush delivers the final content.
        fs::write(&log, "the end").expect("written");
        std::thread::scope(|scope| {
            let flush = scope.spawn(|| outbox.flush(SOON, &|| false));
            pi.entry(&log);
            flush.join().expect("no panic").expect("it has all");
        });
    });
}

#[test]
fn files_that_are_not_there_are_removed_nowhere_else() {
    on_own_disk(|| {
        let ground = Ground::new();
        fs::write(ground.www("file"), "").expect("written");
        let outbox = ground.open(&[]);
        let mut pi = Receiver::new(&outbox, "pi");
        fs::rename(ground.path("www"), ground.path("away")).expect("renamed");
        // The outbox closes the connection and gives the reason on reconnection.
        while let Some(batch) = pi.read() {
            assert_eq!((batch.entries.len(), batch.whole), (0, false), "{batch:?}");
        }
        let (_, welcome) = Receiver::connect(&outbox, "pi");
        let refused = welcome.refused.expect("refused");
        assert!(refused.contains("does not exist"), "{refused}");
        assert_eq!(outbox.problems(), [&*refused]);
        fs::rename(ground.path("away"), ground.path("www")).expect("renamed");
        until(|| outbox.problems().is_empty());
        Receiver::new(&outbox, "pi");
    });
}

#[test]
fn a_file_changes_under_all_its_names() {
    on_own_disk(|| {
        let ground = Ground::new();
        fs::create_dir(ground.www("far")).expect("created");
        fs::write(ground.www("one"), "1").expect("written");
        fs::hard_link(ground.www("one"), ground.www("far/other")).expect("linked");
        fs::write(ground.www("cache"), "a file").expect("written");
        let outbox = ground.open(&["cache/"]);
        let mut pi = Receiver::new(&outbox, "pi");
        fs::write(ground.www("one"), "2").expect("written");
        pi.entry(&ground.www("far/other"));
        // Only directories of that name are excluded.
        fs::remove_file(ground.www("cache")).expect("removed");
        pi.entry(&ground.www("cache"));
    });
}

#[test]
fn a_file_with_more_names_than_are_remembered_has_everything_compared() {
    on_own_disk(|| {
        let ground = Ground::new();
        // Use two files, because ext4 allows only 65,000 hard links per file.
        let files = ["one", "two"].map(|name| ground.www(name));
        files.iter().for_each(|file| fs::write(file, "1").expect("written"));
        for number in 0..backlog::PATHS_MAX {
            fs::hard_link(&files[number % 2], ground.www(&number.to_string())).expect("linked");
        }
        let outbox = ground.open(&[]);
        let mut twins = HardLinks::new();
        files.iter().for_each(|file| twins.add(file));
        let mut pi = Receiver::new(&outbox, "pi");
        outbox.note_twins(&mut twins);
        let batch = pi.next_batch();
        assert!(batch.whole && batch.entries.is_empty(), "{} entries", batch.entries.len());
    });
}

#[test]
fn a_receiver_without_cuts_or_a_record_is_refused() {
    let ground = Ground::new();
    let outbox = ground.open(&[]);
    let hello = Receiver::hello(&outbox, "pi");
    for hello in [Hello { cuts: false, ..hello.clone() }, Hello { replica: None, ..hello }] {
        let refused = Receiver::greet(&outbox, hello).1.refused.expect("refused");
        assert!(refused.contains("older than 0.4.0"), "{refused}");
    }
    assert_eq!(outbox.peers(), []);
}

#[test]
fn any_message_from_a_receiver_is_harmless() {
    on_own_disk(|| {
        let ground = Ground::new();
        let outbox = ground.open(&[]);
        for line in
            ["", "{", "[1]", r#"{"done": -1}"#, r#"{"done": 18446744073709551615}"#, "\0\u{1}"]
        {
            let pi = Receiver::new(&outbox, "pi");
            writeln!(lock(&pi.reporter).stream, "{line}").expect("sent");
        }
        let mut pi = Receiver::new(&outbox, "pi");
        let endless = vec![b' '; LINE_MAX as usize + 10];
        let _ = lock(&pi.reporter).stream.write_all(&endless);
        while pi.read().is_some() {}
        fs::write(ground.www("file"), "").expect("written");
        Receiver::new(&outbox, "pi");
    });
}

/// Each path under a directory with its content; `None` for a directory.
fn content(root: &Path) -> BTreeMap<PathBuf, Option<Vec<u8>>> {
    let mut all = BTreeMap::new();
    let mut directories = vec![root.to_owned()];
    while let Some(directory) = directories.pop() {
        for entry in fs::read_dir(directory).expect("readable").flatten() {
            let path = entry.path();
            let is_directory = path.is_dir();
            let content = if is_directory { None } else { fs::read(&path).ok() };
            all.insert(path.strip_prefix(root).expect("below").to_owned(), content);
            directories.extend(is_directory.then_some(path));
        }
    }
    all
}

/// Applies a batch to the copy: renames first, then the owner's current state of each path.
fn follow(ground: &Ground, batch: &ChangeBatch) {
    let there = |path: &Path| {
        ground.path("copy").join(path.strip_prefix(ground.path("www")).expect("below"))
    };
    let remove = |path: &Path| match path.is_dir() {
        true => fs::remove_dir_all(path),
        false => fs::remove_file(path),
    };
    for ChangeEntry { path, from, .. } in &batch.entries {
        if let Some(from) = from.as_ref().map(|from| there(&from.0))
            && !there(&path.0).exists()
        {
            let _ = fs::rename(from, there(&path.0));
        }
    }
    for ChangeEntry { path, tree, .. } in &batch.entries {
        let (path, to) = (&path.0, there(&path.0));
        if !path.exists() || path.is_dir() != to.is_dir() {
            let _ = remove(&to);
        }
        if !path.exists() {
            continue;
        }
        // A directory may have taken the place of a file.
        let above: Vec<&Path> = to.ancestors().skip(1).collect();
        above.iter().rev().filter(|above| above.is_file()).for_each(|file| {
            fs::remove_file(file).expect("removed");
        });
        // The directory in the batch may have become a file since.
        if *tree && path.is_dir() {
            // Replace the whole subtree, as a comparison would.
            let _ = remove(&to);
            copy(path, &to);
        } else if path.is_dir() {
            fs::create_dir_all(&to).expect("created");
        } else if let Ok(content) = fs::read(path) {
            fs::create_dir_all(to.parent().expect("has one")).expect("created");
            fs::write(to, content).expect("written");
        }
    }
}

fn copy(from: &Path, to: &Path) {
    let _ = fs::create_dir_all(to);
    for (path, content) in content(from) {
        match content {
            Some(content) => fs::write(to.join(path), content).expect("written"),
            None => fs::create_dir_all(to.join(path)).expect("created"),
        }
    }
}

/// Makes a random change in the directory.
fn change(ground: &Ground, random: &mut impl FnMut(usize) -> usize) {
    let all: Vec<PathBuf> = content(&ground.www("")).into_keys().collect();
    let mut any = || all.get(random(all.len().max(1))).cloned().unwrap_or_default();
    let (one, other) = (ground.www("").join(any()), ground.www("").join(any()));
    let name = random(12).to_string();
    let directory = if other.is_dir() { other } else { ground.www("") };
    let _ = match random(8) {
        0 => fs::create_dir_all(directory.join(&name).join("a/b")),
        1 if one != ground.www("") && one.is_dir() => fs::remove_dir_all(one),
        2 => fs::remove_file(one),
        3 | 4 if one != ground.www("") => fs::rename(one, directory.join(&name)),
        _ => fs::write(directory.join(&name), random(1 << 30).to_string()),
    };
}

#[test]
fn applying_all_batches_gives_the_same_files() {
    on_own_disk(|| {
        for seed in 1..=3u64 {
            let ground = Ground::new();
            let outbox = ground.open(&[]);
            let mut pi = Receiver::new(&outbox, "pi");
            let mut state = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15);
            let mut random = move |below: usize| {
                state ^= state << 13;
                state ^= state >> 7;
                state ^= state << 17;
                (state >> 20) as usize % below
            };
            for round in 0..12 {
                let last = ground.www(&format!("last{round}"));
                (0..40).for_each(|_| change(&ground, &mut random));
                std::thread::scope(|scope| {
                    let flush = scope.spawn(|| {
                        let flushed = outbox.flush(SOON, &|| false);
                        fs::write(&last, "").expect("written");
                        flushed
                    });
                    let mut is_last = false;
                    while !is_last {
                        let batch = pi.next_batch();
                        assert!(!batch.whole, "nothing was lost");
                        is_last = batch.entries.iter().any(|entry| entry.path.0 == last);
                        follow(&ground, &batch);
                        pi.done();
                    }
                    flush.join().expect("no panic").expect("it has all");
                });
                let (ours, theirs) = (content(&ground.www("")), content(&ground.path("copy")));
                assert!(ours == theirs, "seed {seed}: {ours:?}\n{theirs:?}");
            }
        }
    });
}

#[test]
fn files_count_as_written_if_the_clock_was_set_back_while_nothing_watched_them() {
    let ground = Ground::new();
    let sync = FileSync { group: "www".into(), ..FileSync::of(ground.path("www")) };
    let recorder = RecordWriter::open(&sync, &ground.path("state"), &ground.path(""));
    let ahead = FileTime(FileTime::now().0 + Duration::from_secs(3600));
    recorder.update(|record| record.serve(ahead));
    let before = recorder.replica().generation;
    fs::write(ground.www("order"), "17").expect("written");
    let outbox = ground.open(&[]);
    until(|| outbox.recorder.replica().generation != before);
    // The next write must reset the future timestamp, or every later gap would count as a write.
    fs::write(ground.www("order"), "18").expect("written");
    until(|| outbox.recorder.with(|it| it.live.watched_until.is_some_and(|until| until < ahead)));
}

mod as_root {
    use super::*;

    #[test]
    fn another_directory_in_the_same_place_is_compared_with_care() {
        latido_testing::with_own_mounts(|| {
            let ground = Ground::new();
            fs::create_dir(ground.www("photos")).expect("created");
            let outbox = ground.open_for(vec!["pi".into()], &[]);
            let mut pi = Receiver::new(&outbox, "pi");
            let flags = rustix::mount::MountFlags::empty();
            for place in [ground.www("photos"), ground.path("www")] {
                rustix::mount::mount("none", &place, "tmpfs", flags, None).expect("an empty disk");
                let batch = pi.next_batch();
                assert!(batch.whole && batch.unseen && batch.entries.is_empty(), "{batch:?}");
                pi.compared();
                while pi.read().expect("news").unseen {}
            }
        });
    }

    #[test]
    fn an_old_backup_is_recognised_while_a_write_is_still_to_be_recorded() {
        for (mount_point, fetched) in [("", false), ("site", false), ("", true), ("site", true)] {
            latido_testing::with_own_mounts(|| {
                let ground = Ground::new();
                let (page, backup) = (ground.www("site/page"), ground.path("copy"));
                for dir in [ground.www("site"), backup.join("site")] {
                    fs::create_dir(dir).expect("created");
                }
                let outbox = ground.open_for(vec!["pi".into()], &[]);
                outbox.recorder.update(|record| record.serve(FileTime::now()));
                until(|| !outbox.peers().is_empty() && !outbox.lock().surveying);
                fs::write(&page, "new").expect("written");
                until(|| outbox.recorder.with(|record| record.sample.concerns(&page)));
                fs::hard_link(&page, backup.join("site/page")).expect("backed up");
                // The second write of a burst is recorded after a pause.
                fs::write(ground.www("site/order"), "17").expect("written");
                until(|| outbox.peers()[0].files == 2);
                let (from, to) = (backup.join(mount_point), ground.www(mount_point));
                rustix::mount::mount_bind(from, to).expect("mounted");
                assert!(!fetched || outbox.unfit().is_some(), "a receiver may fetch the backup");
                until(|| outbox.recorder.replica().integrity == Integrity::Damaged);
            });
        }
    }

    #[test]
    fn a_disk_that_is_unmounted_further_down_has_no_files_removed() {
        latido_testing::with_own_mounts(|| {
            let ground = Ground::new();
            let disk = ground.www("photos");
            fs::create_dir(&disk).expect("created");
            let flags = rustix::mount::MountFlags::empty();
            rustix::mount::mount("none", &disk, "tmpfs", flags, None).expect("a disk");
            fs::write(disk.join("file"), "").expect("written");
            let outbox = ground.open(&[]);
            let mut pi = Receiver::new(&outbox, "pi");
            // The disk is busy for as long as the first scan is reading it.
            until(|| rustix::mount::unmount(&disk, rustix::mount::UnmountFlags::empty()).is_ok());
            while let Some(batch) = pi.read() {
                assert_eq!((batch.entries.len(), batch.whole), (0, false), "{batch:?}");
            }
            let (_, welcome) = Receiver::connect(&outbox, "pi");
            let refused = welcome.refused.expect("refused");
            assert!(refused.contains(&format!("`mount {}`", disk.display())), "{refused}");
            assert_eq!(outbox.problems(), [&*refused]);
            // With the directory removed and an administrator's confirmation, the loss is intended.
            fs::remove_dir(&disk).expect("removed");
            outbox.accept(|replica| replica.choose(2, 0));
            Receiver::new(&outbox, "pi");
        });
    }
}
