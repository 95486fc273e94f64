//! The session with one receiver; its messages are in `protocol.rs`.
use super::backlog::{InFlightBatch, InFlightPath, StartTime};
use super::cuts::Cutter;
use super::{OutboxState, STACK, SyncOutbox};
use crate::known_versions::{self, KnownVersions};
use crate::protocol::{
    ChangeBatch, CutRequest, CutSignal, Hello, LINE_MAX, OwnerLayout, ReceiverReport, UsedAccount,
    Welcome, WirePath,
};
use latido_api::replica::{ChangeLog, ReplicaRecord, new_epoch};
use latido_core::generation::Generation;
use latido_core::replica::{Integrity, Replica};
use latido_messages::{Message, msg};
use latido_platform::thread;
use latido_replication::rewind::{self, ReplicaHistory, RewindVerdict};
use latido_replication::role::is_protected;
use serde::Serialize;
use std::io::{self, BufRead, BufReader, Read, Write};
use std::os::unix::fs::MetadataExt;
use std::os::unix::net::UnixStream;
use std::path::Path;
use std::sync::Arc;
use std::time::{Duration, Instant, SystemTime};

/// The keep-alive interval.
const BEAT: Duration = Duration::from_secs(2);
/// The write timeout.
const STUCK: Duration = Duration::from_secs(30);
/// How long a new receiver waits for the watch to begin. Otherwise it compares everything twice.
const READY: Duration = Duration::from_secs(5);
/// The maximum lag of the kernel's clock for file timestamps.
const TICK: Duration = Duration::from_millis(10);
/// The number of versions recorded in one write.
const NOTED: usize = 4096;
/// Maximum length of a problem reported by a receiver, in characters.
const PROBLEM_MAX: usize = 500;

/// The reason for the next message to a receiver.
enum SessionStep {
    /// Tell the receiver to compare everything.
    Compare,
    /// Tell the receiver to ask for a cut.
    Due,
    Answer(CutRequest),
    /// Send only the receiver's backlog size and generation.
    Status,
}

/// What a receiver has been sent.
struct SentSoFar {
    at: Instant,
    /// The receiver had a backlog at the last message.
    lacked: bool,
    /// The receiver has yet to ask for the cut that is due.
    due: bool,
    promised: Option<Replica>,
    accounts: Vec<UsedAccount>,
}

impl SyncOutbox {
    /// Sends changes to one receiver until the connection closes or the outbox stops. `hello` has
    /// already been read from `stream`, and `term` is the term of this node's ownership.
    pub(crate) fn serve_receiver(self: &Arc<Self>, hello: Hello, term: u32, stream: UnixStream) {
        let _ = self.run_session(&hello, term, &stream);
        let _ = stream.shutdown(std::net::Shutdown::Both);
    }

    /// Why a receiver is refused. If its copy is no better, even an incomplete local copy is sent.
    fn refusal(&self, hello: &Hello, theirs: &Replica) -> Option<Message> {
        let own = self.recorder.replica();
        if is_protected(theirs, &own) && !hello.yields {
            return Some(msg!(sync_receiver_is_better, node = hello.node));
        }
        if own.integrity != Integrity::Complete && self.sources.problem().is_none() {
            self.accept(|replica| replica.accept(new_epoch()));
        }
        self.unfit()
    }

    /// The log of observed changes, if there may also have been unobserved ones since `node` was
    /// last up to date.
    fn unseen_by(&self, node: &str) -> Option<ChangeLog> {
        self.recorder.with(|it| it.unseen_by.iter().any(|by| by == node).then(|| it.log.clone()))
    }

    fn run_session(
        self: &Arc<Self>,
        hello: &Hello,
        term: u32,
        stream: &UnixStream,
    ) -> io::Result<()> {
        let node = hello.node.as_str();
        stream.set_read_timeout(None)?;
        stream.set_write_timeout(Some(STUCK))?;
        let refuse = |why| send_line(stream, &Welcome { term, ..Welcome::refusing(&why) });
        // Without a record its copy could not be protected, and without cuts it would get nothing.
        let Some(theirs) = hello.replica.filter(|_| hello.cuts) else {
            return refuse(msg!(sync_release_too_old, node));
        };
        if let Some(why) = self.refusal(hello, &theirs) {
            return refuse(why);
        }
        let end = Instant::now() + READY;
        let mut state = self.lock();
        while state.waker.is_none() && !state.closed && Instant::now() < end {
            state = self.wait(state, READY);
        }
        // Register before sending `Welcome`, so that changes during its comparison are tracked.
        let own @ ReplicaHistory { shared, exchanged, .. } = self.recorder.history();
        let session = state.arrive(node, &theirs, &shared, stream.try_clone()?);
        drop(state);
        let paths = self.sync.paths.iter().map(|path| WirePath::from(path.as_path())).collect();
        let exclude = self.sync.exclude.clone();
        let (log, replica) = (self.unseen_by(node), Some(self.recorder.replica()));
        let unseen = log.is_some();
        let cutter = Cutter::new(self, (node, session));
        let single = self.sync.paths.iter().filter(|it| self.recorder.is_single_file(it));
        let layout = Some(OwnerLayout {
            frozen: cutter.frozen.as_path().into(),
            single_files: single.map(|it| it.as_path().into()).collect(),
            file_systems: self.sources.file_systems(),
        });
        let welcome = Welcome { term, layout, paths, exclude, unseen, log, ..Welcome::default() };
        send_line(stream, &Welcome { replica, shared, exchanged: Some(exchanged), ..welcome })?;
        let theirs = ReplicaHistory { replica: theirs, shared: hello.shared, exchanged };
        if rewind::judge(&theirs, &own, hello.yields) == RewindVerdict::Overrule {
            // Send no generation: that would erase the evidence that this copy went back in time.
            self.lock().leave(node, session);
            return Ok(());
        }
        let (input, outbox) = (stream.try_clone()?, self.clone());
        let name = node.to_owned();
        let hears =
            thread::start("sync-hears", STACK, move || outbox.hear(&name, session, &input))?;
        let result = self.send_changes((node, session), cutter, stream);
        let _ = stream.shutdown(std::net::Shutdown::Both);
        let _ = hears.join();
        self.lock().leave(node, session);
        self.changed.notify_all();
        result
    }

    /// Waits until there is something to send, and returns it with the generation that the receiver
    /// reaches by it. `None`: the session is over.
    fn next_step(
        &self,
        (node, session): (&str, u64),
        sent: &SentSoFar,
    ) -> Option<(SessionStep, Option<Replica>)> {
        let mut state = self.lock();
        loop {
            let (closed, urgent, now) = (state.closed, state.urgent, StartTime::now());
            let peer = state.current(node, session).filter(|_| !closed)?;
            let due = peer.backlog.due(urgent).filter(|_| !sent.due);
            let step = if peer.backlog.request_comparison(now) {
                Some(SessionStep::Compare)
            } else {
                let due = due.filter(|due| *due <= now.at).map(|_| SessionStep::Due);
                peer.request.take().map(SessionStep::Answer).or(due)
            };
            // Report an empty backlog immediately, in case this node fails a moment later.
            let has_all = sent.lacked && peer.sum().0.is_none();
            let unannounced = peer.backlog.unannounced();
            if matches!(step, Some(SessionStep::Compare | SessionStep::Due))
                || unannounced.is_none()
            {
                let sequence = state.sequence;
                state.marks.seal(sequence, self.recorder.replica());
            }
            let (reaches, beat) = (state.marks.before(unannounced), sent.at + BEAT);
            if step.is_some()
                || has_all
                || now.at >= beat
                || reaches.is_some() && reaches != sent.promised
            {
                return Some((step.unwrap_or(SessionStep::Status), reaches));
            }
            let until = due.map_or(beat, |due| due.min(beat));
            state = self.wait(state, until.saturating_duration_since(now.at));
        }
    }

    /// Sends the changes as they come.
    fn send_changes(
        &self,
        (node, session): (&str, u64),
        mut cutter: Cutter<'_>,
        stream: &UnixStream,
    ) -> io::Result<()> {
        let (lacked, due, promised, accounts) = Default::default();
        let mut sent = SentSoFar { at: Instant::now(), lacked, due, promised, accounts };
        while let Some((step, reaches)) = self.next_step((node, session), &sent) {
            if self.unfit().is_some() {
                // End the session. The receiver reconnects, and is then told why it is refused.
                break;
            }
            let shared = reaches.map(|it| self.offer(it.generation));
            let mut batch = ChangeBatch { reaches, shared, ..ChangeBatch::default() };
            match step {
                SessionStep::Status => {}
                SessionStep::Due => (batch.signal, sent.due) = (Some(CutSignal::Due), true),
                SessionStep::Answer(request) if request.has_cut && cutter.is_intact() => {
                    batch.signal = Some(CutSignal::Commit(request.ticket));
                }
                SessionStep::Answer(request) => {
                    (batch.entries, batch.size) = cutter.cut();
                    (batch.signal, sent.due) = (Some(CutSignal::Stage(request.ticket)), false);
                }
                SessionStep::Compare => batch.whole = true,
            }
            let mut state = self.lock();
            if state.hazards.accounts != sent.accounts {
                sent.accounts.clone_from(&state.hazards.accounts);
                batch.accounts = Some(sent.accounts.clone());
            }
            let Some(peer) = state.current(node, session) else { break };
            peer.add_status(&mut batch, self.unseen_by(node));
            drop(state);
            send_line(stream, &batch)?;
            (sent.at, sent.lacked, sent.promised) = (Instant::now(), batch.behind_ms > 0, reaches);
        }
        Ok(())
    }

    /// Records that `generation` is about to be sent. Returns the newest one that all nodes besides
    /// the receiver have had.
    fn offer(&self, generation: Generation) -> Generation {
        let is_new = |it: &ReplicaRecord| {
            it.live.exchanged.is_none_or(|before| !before.contains(&generation))
        };
        if self.recorder.with(is_new) {
            self.recorder.update(|record| {
                if is_new(record) {
                    record.live.exchanged = Some(generation);
                }
            });
        }
        if self.others.len() == 1 { generation } else { self.recorder.with(|it| it.shared) }
    }

    /// Records the newest generation that all receivers have reported.
    pub(crate) fn record_shared(&self) {
        let state = self.lock();
        let reached = |node| state.peers.get(node)?.reached;
        let all = self.others.iter().map(reached).reduce(|one, other| Some(one?.common(&other?)));
        drop(state);
        let is_new = |all: &Generation| !self.recorder.with(|it| it.shared.contains(all));
        if let Some(all) = all.flatten().filter(is_new) {
            self.recorder.update(|record| record.shared = all);
        }
    }

    /// Handles heartbeats by which `node` has other files. If it is not connected and had all
    /// files when it was, then its copy has changed since.
    pub(crate) fn doubt(&self, node: &str) {
        let present = self.recorder.replica().generation;
        if let Some(peer) = self.lock().peers.get_mut(node) {
            peer.complete &= peer.session.is_some() || peer.reached != Some(present);
        }
    }

    /// Reads the receiver's reports until the connection ends.
    fn hear(&self, node: &str, session: u64, stream: &UnixStream) {
        let known = KnownVersions::open(&known_versions::place_of(&self.place, &self.sync, node));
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
        self.changed.notify_all();
    }

    /// Processes a receiver's report. Returns `false` if the session has ended.
    fn take(
        &self,
        node: &str,
        session: u64,
        known: &KnownVersions,
        report: ReceiverReport,
    ) -> bool {
        let mut state = self.lock();
        let Some(peer) = state.current(node, session) else { return false };
        if let Some(problem) = report.problem {
            let problem = report.messages.get(&problem).one_line(PROBLEM_MAX);
            peer.problem = Some(problem).filter(|problem| !problem.is_empty());
        }
        peer.backlog.progressed(report.left);
        peer.request = report.request.or(peer.request);
        let since = peer.deferred.map_or_else(Instant::now, |(_, since)| since);
        peer.deferred = (report.deferred.files > 0).then_some((report.deferred, since));
        if let Some(flight) = peer.backlog.flight(report.done).cloned() {
            drop(state);
            // Record the versions first: a waiting switchover may make this node a receiver, which
            // needs them.
            self.note_arrived(known, &flight);
            state = self.lock();
            let Some(peer) = state.current(node, session) else { return false };
            peer.backlog.arrived();
        }
        if let Some(peer) = state.current(node, session) {
            peer.reached = report.reached.or(peer.reached);
        }
        if report.compared
            && let Some(peer) = state.current(node, session)
        {
            let begun = peer.backlog.compared();
            peer.complete |= peer.backlog.is_known();
            let has_seen = peer.backlog.is_known();
            drop(state);
            if has_seen {
                self.recorder.update(|record| {
                    record.unseen_by.retain(|by| by != node);
                    record.change(|replica| replica.replicated = true);
                });
            }
            self.changed.notify_all();
            if let Some(begun) = begun {
                let mut notes = PendingVersions { known, begun, versions: Vec::new() };
                self.sync.paths.iter().for_each(|root| notes.add_below(self, root));
            }
        }
        self.changed.notify_all();
        true
    }

    /// Records the file versions that the receiver now has.
    fn note_arrived(&self, known: &KnownVersions, flight: &InFlightBatch) {
        let mut notes = PendingVersions { known, begun: StartTime::now(), versions: Vec::new() };
        for InFlightPath { path, tree, version, begun, .. } in &flight.handed {
            notes.begun = *begun;
            if *tree && path.symlink_metadata().is_ok_and(|it| it.is_dir()) {
                notes.add_below(self, path);
            } else if let (Some(version), Ok(found)) = (version, std::fs::symlink_metadata(path)) {
                // Record only the announced version: the receiver may lack a later one.
                if known_versions::version(path, &found) == *version {
                    notes.add(*version);
                }
            }
        }
    }
}

/// A buffer of versions to be recorded in `known`.
struct PendingVersions<'a> {
    known: &'a KnownVersions,
    /// When the receiver began to fetch.
    begun: StartTime,
    versions: Vec<u64>,
}

impl PendingVersions<'_> {
    fn add(&mut self, version: u64) {
        self.versions.push(version);
        if self.versions.len() >= NOTED {
            self.write();
        }
    }

    /// Adds every file below a directory that has not changed since the receiver began to fetch it.
    /// Uses ctime, which programs cannot set back.
    fn add_below(&mut self, outbox: &SyncOutbox, directory: &Path) {
        let elapsed = SystemTime::now().duration_since(self.begun.clock).unwrap_or_default();
        if elapsed.abs_diff(self.begun.at.elapsed()) > TICK * 10 {
            // The clock was set meanwhile, so file times prove nothing.
            return;
        }
        let before = self.begun.clock - TICK;
        let before = before.duration_since(SystemTime::UNIX_EPOCH).unwrap_or_default();
        outbox.walk(directory, &mut |path, found| {
            let seconds = u64::try_from(found.ctime()).unwrap_or(0);
            let nanos = u32::try_from(found.ctime_nsec()).unwrap_or(0);
            if !found.is_dir() && Duration::new(seconds, nanos) < before {
                self.add(known_versions::version(path, found));
            }
            true
        });
    }

    fn write(&mut self) {
        self.known.note(&self.versions);
        self.versions.clear();
    }
}

impl Drop for PendingVersions<'_> {
    fn drop(&mut self) {
        self.write();
    }
}

impl super::OutboxPeer {
    /// Adds what every batch says about the receiver's backlog.
    fn add_status(&mut self, batch: &mut ChangeBatch, unseen: Option<ChangeLog>) {
        let (since, amount) = self.sum();
        let behind = since.map_or(0, |since| since.elapsed().as_millis().max(1));
        if batch.signal.is_some() {
            batch.number = self.backlog.number;
        }
        batch.last = self.backlog.is_all_announced();
        batch.by_content = std::mem::take(&mut self.by_content);
        (batch.unseen, batch.log) = (unseen.is_some(), unseen.filter(|_| batch.whole));
        batch.behind_ms = u64::try_from(behind).unwrap_or(u64::MAX);
        (batch.files, batch.bytes) = (amount.files, amount.bytes);
    }
}

impl OutboxState {
    /// Registers a receiver and closes its previous session. Returns the new session's number.
    fn arrive(
        &mut self,
        node: &str,
        theirs: &Replica,
        shared: &Generation,
        stream: UnixStream,
    ) -> u64 {
        self.sessions += 1;
        self.sequence += 1;
        let peer = self.peers.entry(node.to_owned()).or_default();
        // The backlog says nothing about a copy that has lost files or went back in time.
        let had = peer.reached.unwrap_or(*shared);
        peer.complete &= theirs.integrity.is_whole() && theirs.generation.contains(&had);
        (peer.reached, peer.deferred, peer.request) = (None, None, None);
        peer.backlog.begin(self.sequence, peer.complete, StartTime::now());
        if let Some((_, before, _)) = peer.session.replace((self.sessions, stream, Instant::now()))
        {
            let _ = before.shutdown(std::net::Shutdown::Both);
        }
        self.sessions
    }

    /// The state of a receiver, if `session` is still its current session.
    pub(super) fn current(&mut self, node: &str, session: u64) -> Option<&mut super::OutboxPeer> {
        let peer = self.peers.get_mut(node)?;
        peer.session.as_ref().is_some_and(|(number, ..)| *number == session).then_some(peer)
    }

    fn leave(&mut self, node: &str, session: u64) {
        if let Some(peer) = self.current(node, session) {
            peer.session = None;
            peer.problem = None;
        }
    }
}

/// Writes a value as one line of JSON.
fn send_line(mut stream: &UnixStream, words: &impl Serialize) -> io::Result<()> {
    let mut line = serde_json::to_vec(words)?;
    line.push(b'\n');
    stream.write_all(&line)
}
