//! The conversation with one receiver: `words.rs`.
use super::super::known::{self, Known};
use super::super::words::{Entry, Hello, LINE_MAX, Name, News, Report, Welcome};
use super::lacks::{Begun, Flight, Handed, Next};
use super::{Outbox, STACK, State};
use crate::platform::thread;
use serde::Serialize;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// It says so often that it lives.
const BEAT: Duration = Duration::from_secs(2);
/// Who takes nothing for so long is gone.
const STUCK: Duration = Duration::from_secs(30);
/// A receiver waits so long until the files are watched; else it compares everything twice.
const READY: Duration = Duration::from_secs(5);
/// The clock by which the kernel marks files is behind by up to this.
const TICK: Duration = Duration::from_millis(10);
/// Versions that are noted at once.
const NOTED: usize = 4096;
/// What a receiver says of its trouble is cut off there, in characters.
const TROUBLE_MAX: usize = 500;

impl Outbox {
    /// Tells one receiver what it lacks, until the connection or the outbox ends. Its `Hello` has
    /// been read; `term`: the ownership under which this node sends.
    pub(in super::super) fn attend(self: &Arc<Self>, hello: Hello, term: u32, stream: UnixStream) {
        let _ = self.converse(&hello.node, term, &stream);
        let _ = stream.shutdown(std::net::Shutdown::Both);
    }

    fn converse(self: &Arc<Self>, node: &str, term: u32, stream: &UnixStream) -> io::Result<()> {
        stream.set_read_timeout(None)?;
        stream.set_write_timeout(Some(STUCK))?;
        let refused = self.unfit();
        if refused.is_some() {
            return say(stream, &Welcome { refused, term, ..Welcome::default() });
        }
        let end = Instant::now() + READY;
        let mut state = self.lock();
        while state.waker.is_none() && !state.closed && Instant::now() < end {
            state = self.wait(state, READY);
        }
        // Before it is welcome: it begins to compare then, and lacks what changes from now on.
        let session = state.arrive(node, stream.try_clone()?);
        let unseen = state.is_unseen(node);
        drop(state);
        let paths = self.sync.paths.iter().map(|path| Name::from(path.as_path())).collect();
        let exclude = self.sync.exclude.clone();
        say(stream, &Welcome { refused: None, term, paths, exclude, unseen })?;
        let (ears, mouth) = (stream.try_clone()?, self.clone());
        let name = node.to_owned();
        let hears = thread::start("sync-hears", STACK, move || mouth.hear(&name, session, &ears))?;
        let result = self.tell(node, session, stream);
        let _ = stream.shutdown(std::net::Shutdown::Both);
        let _ = hears.join();
        self.lock().leave(node, session);
        self.news.notify_all();
        result
    }

    /// Tells the news as they come.
    fn tell(&self, node: &str, session: u64, stream: &UnixStream) -> io::Result<()> {
        let mut told = Instant::now();
        let mut lacked = false;
        loop {
            let mut state = self.lock();
            let next = loop {
                let (closed, urgent) = (state.closed, state.urgent);
                let Some(peer) = state.current(node, session).filter(|_| !closed) else {
                    return Ok(());
                };
                let next = peer.lacks.next(urgent, Begun::now());
                let beat = told + BEAT;
                let now = Instant::now();
                // That it has everything it hears at once: a moment later this node may be dead.
                let has_all = lacked && peer.lacks.sum().0.is_none();
                if next.is_some() || has_all || now >= beat {
                    break next;
                }
                let until = peer.lacks.due(urgent).map_or(beat, |due| due.min(beat));
                state = self.wait(state, until.saturating_duration_since(now));
            };
            drop(state);
            if self.unfit().is_some() {
                // It comes again, and is told why there is nothing.
                return Ok(());
            }
            let whole = matches!(next, Some(Next::Whole));
            let handed = match next {
                Some(Next::Fetch(flight)) => Some(self.look_up(flight)),
                _ => None,
            };
            let mut state = self.lock();
            let unseen = state.is_unseen(node);
            let Some(peer) = state.current(node, session) else { return Ok(()) };
            if let Some(handed) = &handed {
                peer.lacks.describe(handed);
                if handed.is_empty() {
                    self.news.notify_all();
                    continue;
                }
            }
            let handed = handed.unwrap_or_default();
            let (since, amount) = peer.lacks.sum();
            let behind = since.map_or(0, |since| since.elapsed().as_millis().max(1));
            let news = News {
                number: if handed.is_empty() { 0 } else { peer.lacks.number },
                entries: handed.iter().map(entry).collect(),
                size: handed.iter().map(|one| one.amount.bytes).fold(0, u64::saturating_add),
                last: peer.lacks.is_all_told(),
                whole,
                unseen,
                behind_ms: u64::try_from(behind).unwrap_or(u64::MAX),
                files: amount.files,
                bytes: amount.bytes,
            };
            drop(state);
            say(stream, &news)?;
            (told, lacked) = (Instant::now(), since.is_some());
        }
    }

    /// What is there now of the paths that are told. What was in a directory that has become a file
    /// is gone with it, and the file is told for itself.
    fn look_up(&self, flight: Flight) -> Vec<Handed> {
        let mut handed = flight.handed;
        handed.retain_mut(|one| {
            let found = std::fs::symlink_metadata(&one.path);
            if found.as_ref().is_err_and(|error| error.kind() == io::ErrorKind::NotADirectory) {
                return false;
            }
            let is_directory = found.as_ref().is_ok_and(std::fs::Metadata::is_dir);
            one.tree &= is_directory;
            if one.tree {
                one.amount = self.count(&one.path);
            }
            let file = found.ok().filter(|_| !is_directory);
            one.version = file.map(|found| known::version(&one.path, &found));
            true
        });
        handed
    }

    /// Takes what the receiver says, until the connection ends.
    fn hear(&self, node: &str, session: u64, stream: &UnixStream) {
        let known = Known::open(&known::place_of(&self.place, &self.sync, node));
        let mut input = BufReader::new(stream);
        let mut line = Vec::new();
        loop {
            line.clear();
            let read = input.by_ref().take(LINE_MAX).read_until(b'\n', &mut line);
            let whole = read.is_ok() && line.ends_with(b"\n");
            let report = if whole { serde_json::from_slice(&line).ok() } else { None };
            let Some(report) = report else { break };
            if !self.take(node, session, &known, report) {
                break;
            }
        }
        self.lock().leave(node, session);
        self.news.notify_all();
    }

    /// Returns false if the session is over.
    fn take(&self, node: &str, session: u64, known: &Known, report: Report) -> bool {
        let mut state = self.lock();
        let Some(peer) = state.current(node, session) else { return false };
        if let Some(trouble) = report.trouble {
            let trouble: String = trouble.chars().take(TROUBLE_MAX).collect();
            peer.trouble = Some(trouble).filter(|trouble| !trouble.is_empty());
        }
        peer.lacks.progressed(report.left);
        if let Some(flight) = peer.lacks.flight(report.done).cloned() {
            drop(state);
            // First: who waits for the files may make this node a receiver, who needs to know.
            self.note_arrived(known, &flight);
            state = self.lock();
            let Some(peer) = state.current(node, session) else { return false };
            peer.lacks.arrived();
        }
        if report.compared
            && let Some(peer) = state.current(node, session)
        {
            let begun = peer.lacks.compared();
            peer.complete |= peer.lacks.is_known();
            if peer.lacks.is_known() {
                state.seen_by.insert(node.to_owned());
            }
            drop(state);
            self.news.notify_all();
            if let Some(begun) = begun {
                let mut notes = Notes { known, begun, versions: Vec::new() };
                self.sync.paths.iter().for_each(|root| notes.add_below(self, root));
            }
        }
        self.news.notify_all();
        true
    }

    /// Notes the versions that the receiver has now.
    fn note_arrived(&self, known: &Known, flight: &Flight) {
        let mut notes = Notes { known, begun: flight.begun, versions: Vec::new() };
        for Handed { path, tree, version, .. } in &flight.handed {
            if *tree {
                notes.add_below(self, path);
            } else if let (Some(version), Ok(found)) = (version, std::fs::symlink_metadata(path)) {
                // What has changed since then it may not have.
                if known::version(path, &found) == *version {
                    notes.add(path, *version);
                }
            }
        }
    }
}

/// Versions on their way into `known`.
struct Notes<'a> {
    known: &'a Known,
    /// The receiver began to fetch then.
    begun: Begun,
    versions: Vec<(PathBuf, u64)>,
}

impl Notes<'_> {
    fn add(&mut self, path: &Path, version: u64) {
        self.versions.push((path.to_owned(), version));
        if self.versions.len() >= NOTED {
            self.write();
        }
    }

    /// Adds every file below a directory that has not changed since the receiver began to fetch it.
    /// The kernel's mark of the last change (ctime) tells: nobody can set it back.
    fn add_below(&mut self, outbox: &Outbox, directory: &Path) {
        let elapsed = SystemTime::now().duration_since(self.begun.clock).unwrap_or_default();
        if elapsed.abs_diff(self.begun.at.elapsed()) > TICK * 10 {
            // The clock was set meanwhile, and the marks tell nothing.
            return;
        }
        let before = self.begun.clock - TICK;
        let before = before.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        outbox.walk(directory, &mut |path, found| {
            let seconds = u64::try_from(found.ctime()).unwrap_or(0);
            let nanos = u32::try_from(found.ctime_nsec()).unwrap_or(0);
            if !found.is_dir() && Duration::new(seconds, nanos) < before {
                self.add(path, known::version(path, found));
            }
            true
        });
    }

    fn write(&mut self) {
        let versions: Vec<(&Path, u64)> =
            self.versions.iter().map(|(path, version)| (path.as_path(), *version)).collect();
        self.known.note(&versions);
        self.versions.clear();
    }
}

impl Drop for Notes<'_> {
    fn drop(&mut self) {
        self.write();
    }
}

impl State {
    /// A receiver has come. Returns the number of its connection; an older one of it ends.
    fn arrive(&mut self, node: &str, stream: UnixStream) -> u64 {
        self.sessions += 1;
        self.sequence += 1;
        let peer = self.peers.entry(node.to_owned()).or_default();
        peer.lacks.begin(self.sequence, peer.complete, Begun::now());
        if let Some((_, before)) = peer.session.replace((self.sessions, stream)) {
            let _ = before.shutdown(std::net::Shutdown::Both);
        }
        self.sessions
    }

    /// Whether the files may have changed unwatched since this node last had them all.
    fn is_unseen(&self, node: &str) -> bool {
        self.unseen && !self.seen_by.contains(node)
    }

    /// The receiver of a connection, if that is still its last one.
    fn current(&mut self, node: &str, session: u64) -> Option<&mut super::Peer> {
        let peer = self.peers.get_mut(node)?;
        peer.session.as_ref().is_some_and(|(number, _)| *number == session).then_some(peer)
    }

    fn leave(&mut self, node: &str, session: u64) {
        if let Some(peer) = self.current(node, session) {
            peer.session = None;
            peer.trouble = None;
        }
    }
}

fn entry(handed: &Handed) -> Entry {
    let from = handed.from.as_deref().map(Name::from);
    Entry { path: Name::from(&*handed.path), tree: handed.tree, from }
}

/// Writes one line.
fn say(mut stream: &UnixStream, words: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(words)?;
    line.push(b'\n');
    stream.write_all(&line)
}
