//! A mock owner on the same machine.
use crate::protocol::{
    ChangeBatch, ChangeEntry, CutSignal, Hello, OwnerLayout, ReceiverReport, Welcome,
};
use crate::receive::{OwnerLink, Receiver};
use crate::record::RecordWriter;
use latido_config::FileSync;
use latido_core::generation::Generation;
use latido_core::replica::{Integrity, Replica};
use latido_testing::{TempDir, wait_for, write_script};
use std::collections::BTreeMap;
use std::fs::{self, File, OpenOptions};
use std::io::{self, BufRead, BufReader, Write};
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The owner's term.
pub(super) const TERM: u32 = 7;

/// Waits until the condition holds.
#[track_caller]
pub(super) fn until(what: &str, so: impl Fn() -> bool) {
    wait_for(Duration::from_secs(60), what, || so().then_some(()));
}

/// A stand-in for ssh that runs the owner's side on the files in `there`.
///
/// A mock ssh. Each session has its own FIFOs, because the reader of a shared FIFO would miss the
/// end of a session if the next session opened the FIFO first.
const SSH: &str = r#"#!/bin/sh
shift
if [ "$1" = session ]; then
    session=$(mktemp -d "DIR/session.XXXXXX")
    mkfifo "$session/up" "$session/down"
    echo "$session" >"DIR/sessions"
    cat <"$session/down" &
    exec cat >"$session/up"
fi
eval "set -- $*"
for word; do
    shift
    case "$word" in "DIR/here"*) word="DIR/there${word#DIR/here}" ;; esac
    set -- "$@" "$word"
done
if [ -e "DIR/slow" ]; then
    shift 3
    set -- rsync --server --sender --bwlimit=3000 "$@"
fi
if [ -e "DIR/pause" ]; then
    "$@"
    mv "DIR/pause" "DIR/paused"
    while [ -e "DIR/paused" ]; do sleep 0.01; done
    exit
fi
exec "$@"
"#;

/// The owner's end of the sessions of one receiver.
#[derive(Default)]
struct Owner {
    reports: Mutex<Vec<ReceiverReport>>,
    /// The pipe to the receiver, once it has connected.
    down: Mutex<Option<File>>,
    /// The changes that the receiver has yet to ask for. It is locked before `down`.
    due: Mutex<ChangeBatch>,
    /// The value of `unseen` in the welcome, which every batch has to repeat.
    unseen: AtomicBool,
}

impl Owner {
    /// Sends `welcome` to the receiver, and collects its reports until the session ends.
    fn serve(&self, session: &Path, welcome: &Welcome) -> io::Result<()> {
        let up = File::open(session.join("up"))?;
        let mut lines = BufReader::new(up).lines().map_while(Result::ok);
        let Some(hello) = lines.next() else { return Ok(()) };
        let hello: Hello = serde_json::from_str(&hello).expect("a hello");
        assert_eq!((hello.group.as_str(), hello.node.as_str()), ("www", "debian"));
        self.unseen.store(welcome.unseen, Ordering::Relaxed);
        let down = OpenOptions::new().write(true).open(session.join("down"))?;
        write(self.down.lock().expect("no panic").insert(down), welcome)?;
        for line in lines {
            let report: ReceiverReport = serde_json::from_str(&line).expect("a report");
            let request = report.request;
            self.reports.lock().expect("no panic").push(report);
            let Some(request) = request else { continue };
            let mut due = self.due.lock().expect("no panic");
            let signal = if due.entries.is_empty() { CutSignal::Commit } else { CutSignal::Stage };
            let signal = Some(signal(request.ticket));
            self.send(ChangeBatch {
                signal,
                reaches: welcome.replica,
                ..std::mem::take(&mut *due)
            })?;
        }
        Ok(())
    }

    fn send(&self, batch: ChangeBatch) -> io::Result<()> {
        let batch = &ChangeBatch { unseen: self.unseen.load(Ordering::Relaxed), ..batch };
        write(self.down.lock().expect("no panic").as_mut().expect("connected"), batch)
    }
}

/// The owner's and the receiver's directories, connected by a mock ssh.
pub(super) struct Rig {
    dir: TempDir,
    pub(super) here: PathBuf,
    pub(super) there: PathBuf,
    pub(super) sync: FileSync,
    /// The mock owner of the latest receiver. Late reports of an earlier receiver do not reach it.
    owner: Arc<Mutex<Arc<Owner>>>,
    notices: Arc<Mutex<Vec<String>>>,
    number: Mutex<u64>,
}

impl Rig {
    pub(super) fn new() -> Rig {
        let dir = TempDir::new();
        let [here, there] = ["here", "there"].map(|name| dir.join(name));
        [&here, &there].into_iter().for_each(|dir| fs::create_dir(dir).expect("made"));
        let script = dir.join("ssh");
        write_script(&script, &SSH.replace("DIR", &dir.display().to_string()));
        rustix::fs::mkfifoat(rustix::fs::CWD, dir.join("sessions"), 0o600.into()).expect("a fifo");
        let sync = FileSync {
            group: "www".into(),
            exclude: vec!["*.tmp".into()],
            ..FileSync::of(here.clone())
        };
        let rig = Rig {
            owner: Arc::default(),
            notices: Arc::default(),
            number: Mutex::new(0),
            dir,
            here,
            there,
            sync: sync.clone(),
        };
        rig.own(sync);
        rig
    }

    /// Simulates the owner's companion, serving each session that the mock ssh announces.
    fn own(&self, sync: FileSync) {
        // Open for writing too, so that reads never return EOF.
        let sessions = OpenOptions::new().read(true).write(true).open(self.dir.join("sessions"));
        let sessions = BufReader::new(sessions.expect("a fifo"));
        let (owner, unseen) = (Arc::clone(&self.owner), self.dir.join("unseen"));
        let unrecorded = self.dir.join("unrecorded");
        std::thread::spawn(move || {
            let generation = Generation::default().with_epoch(77);
            let record =
                Replica { integrity: Integrity::Complete, generation, ..Replica::default() };
            for session in sessions.lines().map_while(Result::ok) {
                let owner = Arc::clone(&owner.lock().expect("no panic"));
                let paths = sync.paths.iter().map(|path| path.as_path().into()).collect();
                let (exclude, unseen) = (sync.exclude.clone(), unseen.exists());
                let layout = Some(OwnerLayout::default());
                let welcome =
                    Welcome { term: TERM, layout, paths, exclude, unseen, ..Welcome::default() };
                let replica = Some(record).filter(|_| !unrecorded.exists());
                let welcome = Welcome { replica, exchanged: Some(generation), ..welcome };
                // Ignore the result: serving fails if the receiver has gone meanwhile.
                std::thread::spawn(move || owner.serve(Path::new(&session), &welcome));
            }
        });
    }

    /// Starts a receiver on `debian` that fetches from `pi`.
    pub(super) fn receive(&self) -> Receiver {
        self.receive_from(OwnerLink {
            node: "pi".into(),
            term: TERM,
            ssh: self.ssh(),
            yields: false,
        })
    }

    pub(super) fn ssh(&self) -> Vec<String> {
        vec![self.dir.join("ssh").display().to_string()]
    }

    pub(super) fn receive_from(&self, from: OwnerLink) -> Receiver {
        *self.owner.lock().expect("no panic") = Arc::default();
        let notices = Arc::clone(&self.notices);
        let notices = Box::new(move |text: &latido_messages::Message| {
            notices.lock().expect("no panic").push(text.to_string())
        });
        let place = self.dir.join("state");
        let recorder = Arc::new(RecordWriter::open(&self.sync, &place, &self.dir));
        Receiver::start(self.sync.clone(), "debian".into(), from, (place, recorder), notices)
            .expect("started")
    }

    pub(super) fn send(&self, entries: Vec<ChangeEntry>) {
        let mut number = self.number.lock().expect("no panic");
        *number += 1;
        let owner = self.owner();
        let mut due = owner.due.lock().expect("no panic");
        due.entries.extend(entries);
        (due.number, due.files) = (*number, due.entries.len() as u64);
        let (signal, files) = (Some(CutSignal::Due), due.files);
        owner.send(ChangeBatch { signal, files, ..ChangeBatch::default() }).expect("heard");
    }

    fn owner(&self) -> Arc<Owner> {
        Arc::clone(&self.owner.lock().expect("no panic"))
    }

    pub(super) fn reports(&self) -> Vec<ReceiverReport> {
        self.owner().reports.lock().expect("no panic").clone()
    }

    pub(super) fn notices(&self) -> Vec<String> {
        self.notices.lock().expect("no panic").clone()
    }

    /// Simulates a restart: from now on, the owner reports that its files went unwatched for a
    /// while.
    pub(super) fn restart(&self) {
        fs::write(self.dir.join("unseen"), "").expect("marked");
    }

    /// From now on, the owner sends no generation record.
    pub(super) fn omit_record(&self) {
        fs::write(self.dir.join("unrecorded"), "").expect("marked");
    }

    /// Runs a receiver until it has finished a full comparison.
    pub(super) fn compare(&self) {
        let receiver = self.receive();
        // Wait for the report, which follows the record update. Stopping earlier would leave the
        // copy marked as partial.
        until("all is compared", || self.reports().iter().any(|report| report.compared));
        receiver.stop();
    }

    /// Starts a receiver, and calls `meanwhile` after it has scanned the owner's files but before
    /// it acts on the result.
    pub(super) fn after_the_look(&self, meanwhile: impl FnOnce(&Receiver)) -> Receiver {
        fs::write(self.dir.join("pause"), "").expect("marked");
        let (receiver, paused) = (self.receive(), self.dir.join("paused"));
        until("it has looked", || paused.exists());
        meanwhile(&receiver);
        fs::remove_file(paused).expect("removed");
        receiver
    }

    /// Sets whether the connection is slow.
    pub(super) fn slow(&self, slow: bool) {
        let mark = self.dir.join("slow");
        let done = if slow { fs::write(mark, "") } else { fs::remove_file(mark) };
        done.expect("marked");
    }

    /// Returns the relative path and the contents of each conflict copy.
    pub(super) fn kept(&self) -> Vec<(String, String)> {
        let mut all = Vec::new();
        let Ok(batches) = fs::read_dir(self.dir.join("state/kept/www")) else { return all };
        for batch in batches.flatten().filter(|batch| batch.path().is_dir()) {
            let root = batch.path().join(self.here.strip_prefix("/").expect("a full path"));
            for (name, _) in snapshot(&root) {
                all.extend(text(&root.join(&name)).map(|text| (name.display().to_string(), text)));
            }
        }
        all.sort();
        all
    }
}

/// The contents of a file, or the target of a symlink.
pub(super) fn text(path: &Path) -> Option<String> {
    match fs::read_link(path) {
        Ok(target) => Some(target.display().to_string()),
        Err(_) => Some(String::from_utf8_lossy(&fs::read(path).ok()?).into_owned()),
    }
}

fn write(to: &mut File, words: &impl serde::Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(words).expect("written");
    line.push(b'\n');
    to.write_all(&line)
}

/// All non-excluded paths below `dir`, each with the properties that replication must preserve.
pub(super) fn snapshot(dir: &Path) -> BTreeMap<PathBuf, String> {
    let mut all = BTreeMap::new();
    let mut open = vec![PathBuf::new()];
    while let Some(name) = open.pop() {
        let path = dir.join(&name);
        let Ok(meta) = fs::symlink_metadata(&path) else { continue };
        let content = match () {
            () if meta.is_file() => {
                fs::read(&path).expect("read").len().to_string()
                    + &format!("{:x}", crate_hash(&fs::read(&path).expect("read")))
            }
            () if meta.is_symlink() => fs::read_link(&path).expect("read").display().to_string(),
            () => String::new(),
        };
        if meta.is_dir() {
            let entries = fs::read_dir(&path).expect("read");
            let names = entries.map(|entry| name.join(entry.expect("read").file_name()));
            open.extend(names.filter(|name| name.extension().is_none_or(|it| it != "tmp")));
        }
        let time = (meta.mtime(), meta.mtime_nsec());
        let facts = (meta.mode(), meta.uid(), meta.gid(), time, meta.nlink());
        all.insert(name, format!("{facts:?} {content}"));
    }
    all
}

fn crate_hash(bytes: &[u8]) -> u64 {
    use std::hash::{DefaultHasher, Hash, Hasher};
    let mut hash = DefaultHasher::new();
    bytes.hash(&mut hash);
    hash.finish()
}
