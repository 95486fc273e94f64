//! The outbox of a group's owner: the files that the other nodes lack.
//!
//! One thread watches the files, and one thread per receiver sends it the changed paths. Data is
//! read from disk at the time of sending, so no file contents are kept here.
mod backlog;
mod cuts;
mod hard_links;
mod inspection;
mod marks;
mod session;
mod source_dirs;
mod switchover;
#[cfg(test)]
mod tests;
mod writes;
mod written;

pub(super) use cuts::{FROZEN, frozen_files};

use super::pattern::Patterns;
use super::protocol::{Amount, CutRequest};
use super::record::RecordWriter;
use backlog::{Backlog, NoticedChange};
use hard_links::HardLinks;
use latido_api::SyncPeerReport;
use latido_api::replica::{FileTime, SampleResult};
use latido_config::FileSync;
use latido_core::generation::Generation;
use latido_core::replica::{Integrity, Replica};
use latido_messages::{Message, msg};
use latido_platform::changes::{
    Coverage, FsChange, FsChangeKind, FsChanges, FsWatcher, WatchedDirs,
};
use latido_platform::process::Wake;
use latido_platform::thread::{self, lock};
use marks::GenerationMarks;
use source_dirs::SourceDirs;
use std::collections::{BTreeMap, BTreeSet};
use std::io;
use std::os::unix::fs::FileTypeExt;
use std::os::unix::net::UnixStream;
use std::path::{Path, PathBuf};
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::{Duration, Instant};
use writes::Unrecorded;

const STACK: usize = 512 << 10;
/// Pause between reads of the kernel's queue, during which it coalesces identical events.
const PAUSE: Duration = Duration::from_millis(50);
/// Interval for checking the directories while nothing changes.
const IDLE: Duration = Duration::from_secs(5);
/// Delay before retrying a watch that failed.
const AGAIN: Duration = Duration::from_secs(10);
/// How often a waiting thread checks whether to give up.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Maximum number of entries counted in a new directory; the rest are counted as they are sent.
const COUNTED_MAX: u64 = 10_000;
/// Minimum interval between recounts of new directories that are waiting to be sent.
const RECOUNT: Duration = Duration::from_secs(2);
/// The pause after a directory walk, as a multiple of the walk's duration.
const REST: u32 = 50;

/// The sending side of one `[[sync]]`, active while this node owns the group.
pub(super) struct SyncOutbox {
    sync: FileSync,
    /// The receiving nodes.
    others: Vec<String>,
    patterns: Patterns,
    place: PathBuf,
    sources: SourceDirs,
    recorder: Arc<RecordWriter>,
    state: Mutex<OutboxState>,
    /// Signalled when `state` changes.
    changed: Condvar,
    /// Held while the files are verified, so that an older verdict cannot undo their acceptance.
    verdict: Mutex<()>,
}

#[derive(Default)]
struct OutboxState {
    closed: bool,
    /// Wakes the watcher thread; `None` until it is watching.
    waker: Option<Arc<Wake>>,
    coverage: Option<Coverage>,
    /// The directories that the watcher thread has evaluated. Any other directory may be an old
    /// backup.
    evaluated: WatchedDirs,
    /// Why the watch failed.
    problem: Option<Message>,
    /// Sequence number of the latest change.
    sequence: u64,
    /// Changes up to this sequence number are sent immediately.
    urgent: u64,
    /// Requests to detect all changes up to now: how many were made, and how many are complete.
    asked: u64,
    noticed: u64,
    polls: WatcherPolls,
    hazards: crate::hazards::FileHazards,
    /// An administrator has stopped the group, and may be replacing its files.
    is_stopped: bool,
    sessions: u64,
    peers: BTreeMap<String, OutboxPeer>,
    marks: GenerationMarks,
    /// The scan for changes made before the watch began is still running.
    surveying: bool,
    /// When the files became suspect: most are missing although no deletions were observed, or a
    /// directory was replaced.
    suspect_since: Option<Instant>,
    /// A replaced directory is still being filled; it is evaluated afterwards.
    filling: bool,
    /// When the files were last copied for a switchover, and the next owner's deadline to start.
    copied_first: Option<Instant>,
    handed_until: Option<Instant>,
}

/// Requests to read the kernel's queue at once, which do not wait for the record.
#[derive(Default)]
struct WatcherPolls {
    wanted: u64,
    done: u64,
}

/// One receiver.
#[derive(Default)]
struct OutboxPeer {
    /// Its heartbeats are missing, or this node has no network. Its connection may take much longer
    /// to time out.
    pub(super) is_silent: bool,
    backlog: Backlog,
    /// The receiver's unanswered request for a cut.
    request: Option<CutRequest>,
    complete: bool,
    problem: Option<Message>,
    /// The session number, connection and start time; `None` if disconnected.
    session: Option<(u64, UnixStream, Instant)>,
    /// The last generation that the receiver reported.
    reached: Option<Generation>,
    /// A request to compare by content has yet to be sent to the receiver.
    by_content: bool,
    /// The additional backlog that the receiver itself reports, and when it began.
    deferred: Option<(Amount, Instant)>,
}

impl OutboxPeer {
    /// The time of the oldest pending change, and the known size of the backlog.
    fn sum(&self) -> (Option<Instant>, Amount) {
        let (since, mut amount) = self.backlog.sum();
        self.deferred.iter().for_each(|(deferred, _)| amount.add(*deferred));
        (since.into_iter().chain(self.deferred.map(|(_, since)| since)).min(), amount)
    }
}

impl SyncOutbox {
    /// Watches the files in a separate thread until [`close`](Self::close). `watch` is the watcher
    /// that this node used as a receiver.
    ///
    /// # Errors
    /// The thread cannot be started.
    pub(super) fn open(
        sync: FileSync,
        others: Vec<String>,
        place: PathBuf,
        recorder: Arc<RecordWriter>,
        watch: Option<FsWatcher>,
    ) -> io::Result<Arc<SyncOutbox>> {
        let (sample, replica) = recorder.with(|record| (record.sample.clone(), record.replica()));
        // Verify the files now: the copy may have been emptied unnoticed before the takeover.
        let damaged = replica.integrity == Integrity::Damaged
            || sample.verify(&sync.paths, true) == SampleResult::Damaged;
        if damaged {
            recorder.update(|record| record.live.damaged = true);
        }
        let state = OutboxState {
            surveying: true,
            suspect_since: damaged.then(Instant::now),
            ..OutboxState::default()
        };
        let outbox = Arc::new(SyncOutbox {
            patterns: Patterns::new(&sync.exclude),
            sources: SourceDirs::new(&sync.paths, recorder.clone()),
            sync,
            others,
            place,
            recorder,
            state: Mutex::new(state),
            changed: Condvar::new(),
            verdict: Mutex::new(()),
        });
        super::tree::remove_all(&frozen_files(&outbox.place, &outbox.sync.group));
        let (watcher, inspector) = (outbox.clone(), outbox.clone());
        thread::start("sync-watch", STACK, move || watcher.watch(watch))?;
        thread::start("sync-inspect", STACK, move || inspector.inspect())
            .inspect_err(|_| outbox.close())?;
        Ok(outbox)
    }

    /// Closes all connections and stops watching.
    pub(super) fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        if let Some(waker) = &state.waker {
            waker.set();
        }
        for (_, stream, _) in state.peers.values().filter_map(|peer| peer.session.as_ref()) {
            let _ = stream.shutdown(std::net::Shutdown::Both);
        }
        self.changed.notify_all();
    }

    pub(super) fn is_closed(&self) -> bool {
        self.lock().closed
    }

    /// Notes whether an administrator has stopped the group.
    pub(super) fn set_stopped(&self, is_stopped: bool) {
        self.lock().is_stopped = is_stopped;
    }

    /// Requests a full comparison from every receiver.
    pub(super) fn compare_now(&self) {
        let now = Instant::now();
        self.lock().peers.values_mut().for_each(|peer| peer.backlog.compare(now));
        self.changed.notify_all();
    }

    /// Why receivers must not fetch now; `None` if all source files are present. Blocks for the few
    /// seconds during which this is unknown.
    pub(super) fn unfit(&self) -> Option<Message> {
        while self.is_replaced() {
            let state = self.lock();
            let Some(waker) = &state.waker else { break };
            waker.set();
            drop(self.wait(state, POLL_INTERVAL));
        }
        let mut state = self.lock();
        while state.filling && !state.closed {
            state = self.wait(state, POLL_INTERVAL);
        }
        drop(state);
        self.known_unfit()
    }

    /// Whether a directory was replaced, and the watcher thread has yet to evaluate the new one.
    fn is_replaced(&self) -> bool {
        let evaluated = self.lock().evaluated.clone();
        !evaluated.is_current()
    }

    fn known_unfit(&self) -> Option<Message> {
        let group = &self.sync.group;
        self.sources.problem().or_else(|| {
            if self.lock().suspect_since.is_some() {
                return Some(msg!(sync_source_emptied, group));
            }
            (self.recorder.replica().integrity == Integrity::Altered)
                .then(|| msg!(sync_source_altered, group))
        })
    }

    /// Accepts the files as they are: an administrator confirmed them, or no node has better ones.
    pub(super) fn accept(&self, change: impl FnOnce(&mut Replica)) {
        let verdict = lock(&self.verdict);
        self.recorder.update(|record| {
            record.change(change);
            record.unseen_by.clone_from(&self.others);
        });
        let mut state = self.lock();
        (state.suspect_since, state.filling) = (None, false);
        drop(state);
        self.sources.accept_disks();
        drop(verdict);
        self.survey(None);
        self.changed.notify_all();
    }

    /// The pending changes: node, path, size and age.
    pub(super) fn pending(&self, most: usize) -> Vec<(String, PathBuf, u64, Duration)> {
        let state = self.lock();
        let all = state.peers.iter().flat_map(|(node, peer)| {
            let list = peer.backlog.list().take(most);
            list.map(|(path, bytes, since)| (node.clone(), path.into(), bytes, since.elapsed()))
        });
        all.collect()
    }

    /// Reports on all peers, including disconnected ones.
    pub(super) fn peers(&self) -> Vec<SyncPeerReport> {
        let state = self.lock();
        let report = |(node, peer): (&String, &OutboxPeer)| {
            let (since, amount) = peer.sum();
            SyncPeerReport {
                node: node.clone(),
                connected: peer.session.is_some(),
                complete: peer.complete,
                // Round up, so that a very recent change also shows as lag.
                lag_s: since.map_or(0, |since| since.elapsed().as_millis().div_ceil(1000) as u64),
                files: amount.files,
                bytes: amount.bytes,
            }
        };
        state.peers.iter().map(report).collect()
    }

    /// Problems that need attention, each with its remedy.
    pub(super) fn problems(&self) -> Vec<Message> {
        let unfit = self.known_unfit().filter(|_| !self.lock().filling);
        let mut problems: Vec<Message> =
            unfit.into_iter().chain(self.sources.unwritable()).collect();
        let state = self.lock();
        problems.extend(state.problem.clone());
        if let Some(coverage) = state.coverage.filter(|coverage| coverage.unwatched > 0) {
            problems.push(self.unwatched(coverage));
        }
        let describe = |(node, peer): (&String, &OutboxPeer)| {
            Some(msg!(labelled, label = node, text = peer.problem.as_ref()?))
        };
        problems.extend(state.peers.iter().filter_map(describe));
        problems.extend_from_slice(&state.hazards.warnings);
        problems
    }

    fn unwatched(&self, Coverage { directories, unwatched, .. }: Coverage) -> Message {
        let paths: Vec<String> =
            self.sync.paths.iter().map(|path| path.display().to_string()).collect();
        let enough = (directories * 2).next_power_of_two();
        msg!(sync_directories_unwatched, unwatched, directories, paths, enough)
    }

    fn lock(&self) -> MutexGuard<'_, OutboxState> {
        lock(&self.state)
    }

    /// Waits up to `limit` for a state change.
    fn wait<'a>(
        &self,
        state: MutexGuard<'a, OutboxState>,
        limit: Duration,
    ) -> MutexGuard<'a, OutboxState> {
        self.changed.wait_timeout(state, limit).unwrap_or_else(PoisonError::into_inner).0
    }

    /// The watcher thread.
    fn watch(self: &Arc<Self>, mut given: Option<FsWatcher>) {
        let opened = FileTime::now();
        while !self.lock().closed {
            let watched = self.recorder.with(|record| record.live.watched_until);
            let gap = given.is_none().then(|| watched.unwrap_or(opened));
            let changes = given.take().map_or_else(|| FsWatcher::watch(&self.sync.paths), Ok);
            let failed = changes.and_then(|changes| {
                self.begin_survey(gap);
                self.follow(changes)
            });
            let mut state = self.lock();
            (state.waker, state.filling) = (None, false);
            state.problem = failed.err().map(|error| msg!(sync_cannot_watch, error));
            let end = Instant::now() + AGAIN;
            while !state.closed && Instant::now() < end {
                state = self.wait(state, AGAIN);
            }
        }
    }

    /// Scans in the background for changes made between `gap` and the start of the watch.
    fn begin_survey(self: &Arc<Self>, gap: Option<FileTime>) {
        let survey = |outbox: &SyncOutbox, gap| {
            outbox.survey(gap);
            let mut state = outbox.lock();
            state.surveying = false;
            state.waker.iter().for_each(|waker| waker.set());
            outbox.changed.notify_all();
        };
        // An inherited watcher has missed nothing, and its sample is filled.
        self.lock().surveying = gap.is_some();
        let outbox = self.clone();
        if gap.is_some()
            && thread::start("sync-survey", STACK, move || survey(&outbox, gap)).is_err()
        {
            survey(self, gap);
        }
    }

    /// Records changes until the outbox is closed.
    fn follow(&self, mut changes: FsWatcher) -> io::Result<()> {
        let mut state = self.lock();
        (state.waker, state.evaluated) = (Some(changes.waker()), changes.dirs());
        state.problem = None;
        // Receivers that connected earlier have missed changes.
        state.lose();
        // After a takeover the old owner may be down for days. Track its backlog too.
        for node in &self.others {
            state.peers.entry(node.clone()).or_default();
        }
        let mut recount_at = Instant::now();
        let (mut twins, mut unrecorded) = (HardLinks::new(), Unrecorded::new());
        loop {
            if state.closed {
                return Ok(());
            }
            let (asked, poll) = (state.asked, state.polls.wanted);
            let is_urgent = asked != state.noticed;
            if is_urgent || poll != state.polls.done {
                // Make the watcher check everything now, without blocking.
                changes.waker().set();
            }
            let waits = state.marks.is_due() || state.suspect_since.is_some();
            let limit = if waits || !unrecorded.is_empty() { writes::POLL_INTERVAL } else { IDLE };
            drop(state);
            let watched = FileTime::now();
            let seen = changes.read(twins.wait().unwrap_or(limit).min(limit))?;
            let is_quiet = seen.changes.is_empty();
            self.note(&seen, changes.take_written(), &mut twins, &mut unrecorded);
            state = self.lock();
            (state.evaluated, state.polls.done) = (changes.dirs(), poll);
            drop(state);
            self.changed.notify_all();
            if is_urgent || twins.wait() == Some(Duration::ZERO) {
                self.note_twins(&mut twins);
            }
            self.record(&mut unrecorded, watched, is_urgent);
            let now = Instant::now();
            if now >= recount_at {
                self.recount();
                recount_at = rested(now) + RECOUNT;
            }
            state = self.lock();
            state.coverage = Some(changes.coverage());
            state.noticed = asked;
            self.changed.notify_all();
            let end = Instant::now() + PAUSE;
            while !is_quiet
                && !state.closed
                && (state.asked, state.polls.wanted) == (asked, poll)
                && Instant::now() < end
            {
                state = self.wait(state, end.saturating_duration_since(Instant::now()));
            }
        }
    }

    /// Records the changes for each receiver.
    fn note(
        &self,
        seen: &FsChanges,
        mut written: BTreeSet<PathBuf>,
        twins: &mut HardLinks,
        unrecorded: &mut Unrecorded,
    ) {
        let mut found = Vec::new();
        let mut known = BTreeSet::new();
        let mut replaced = seen.replaced;
        for FsChange { path, what } in &seen.changes {
            replaced |= *what != FsChangeKind::Entry && self.sync.paths.contains(path);
            match what {
                // Read a path's current state once for all of its changes.
                FsChangeKind::Entry if !known.insert(path) => {}
                FsChangeKind::Entry => found.extend(self.find(path, false, None)),
                FsChangeKind::Tree => found.extend(self.find(path, true, None)),
                FsChangeKind::Moved { from } => {
                    known.clear();
                    let hint = self.is_carried(from, true).then(|| Arc::from(from.as_path()));
                    written.extend(hint.is_none().then(|| path.clone()));
                    found.extend(self.find(path, true, hint));
                    found.extend(self.find(from, false, None));
                }
            }
        }
        for changed in &found {
            twins.add(&changed.path);
            // Files created in a new directory before it was watched produce no events.
            if changed.tree && changed.from.is_none() && !replaced {
                self.walk(&changed.path, &mut |path, _| {
                    twins.add(path);
                    true
                });
            }
        }
        // Only a full comparison checks whether an empty disk is meant to be empty.
        let was_suspect = self.lock().suspect_since.is_some();
        self.verify(unrecorded, replaced, !found.is_empty() || seen.lost);
        // Writes that refill a lost directory do not come from the group's services.
        if replaced || was_suspect || found.is_empty() && !seen.lost {
            return;
        }
        self.sample_writes(unrecorded, &found);
        self.recorder.with(|record| unrecorded.add(&found, record));
        let mut state = self.lock();
        state.marks.changed();
        if seen.lost {
            unrecorded.lose();
            state.lose();
        }
        state.note(&found);
        state.peers.values_mut().for_each(|peer| peer.backlog.written.note(&found, &written));
    }

    /// Corrects the totals. A new directory is one entry, and each change in it is counted as if it
    /// were a new file.
    fn recount(&self) {
        let paths: BTreeSet<Arc<Path>> =
            self.lock().peers.values_mut().flat_map(|peer| peer.backlog.miscounted()).collect();
        for NoticedChange { path, amount, .. } in
            paths.iter().filter_map(|it| self.find(it, true, None))
        {
            self.lock().peers.values_mut().for_each(|peer| peer.backlog.counted(&path, amount));
        }
    }

    /// Whether a path is synchronised.
    fn is_carried(&self, path: &Path, is_directory: bool) -> bool {
        self.patterns.carry(&self.sync.paths, path, is_directory)
    }

    /// The current state of a changed path; `None` if it is not sent.
    fn find(&self, path: &Path, is_new: bool, from: Option<Arc<Path>>) -> Option<NoticedChange> {
        let found = std::fs::symlink_metadata(path).ok();
        let is_gone = found.is_none();
        if is_gone
            && self.sync.paths.iter().any(|root| root == path)
            && !self.recorder.is_single_file(path)
        {
            // Do not send this as a deletion: the path's disk may have disappeared.
            return None;
        }
        let kind = found.as_ref().map(std::fs::Metadata::file_type);
        if kind.is_some_and(|kind| kind.is_socket() || kind.is_fifo()) {
            return None;
        }
        let is_directory = kind.is_some_and(|kind| kind.is_dir());
        // A deleted path may have been a file. Receivers never remove an excluded directory.
        let carried = self.is_carried(path, is_directory);
        let amount = match &found {
            Some(found) if !is_directory => Amount { files: 1, bytes: found.len() },
            Some(_) if is_new => self.count(path),
            _ => Amount { files: 1, bytes: 0 },
        };
        let tree = is_gone || is_new && is_directory;
        carried.then(|| NoticedChange { path: Arc::from(path), tree, from, amount })
    }

    /// Counts the files and bytes in a directory.
    fn count(&self, path: &Path) -> Amount {
        let mut amount = Amount { files: 1, bytes: 0 };
        self.walk(path, &mut |_, found| {
            amount.add(Amount { files: 1, bytes: if found.is_dir() { 0 } else { found.len() } });
            amount.files < COUNTED_MAX
        });
        amount
    }

    /// Visits what is copied of a directory, or a single file, until `visit` returns false.
    fn walk(&self, path: &Path, visit: &mut dyn FnMut(&Path, &std::fs::Metadata) -> bool) {
        if let Some(file) = std::fs::symlink_metadata(path).ok().filter(|it| it.is_file()) {
            visit(path, &file);
        }
        let mut directories = vec![path.to_owned()];
        while let Some(directory) = directories.pop() {
            for entry in std::fs::read_dir(&directory).into_iter().flatten().flatten() {
                let (path, Ok(found)) = (entry.path(), entry.metadata()) else { continue };
                if !self.is_carried(&path, found.is_dir()) {
                    continue;
                }
                if !visit(&path, &found) {
                    return;
                }
                if found.is_dir() {
                    directories.push(path);
                }
            }
        }
    }
}

/// The earliest time for the next walk, so that walks take only a small share of the time.
fn rested(began: Instant) -> Instant {
    Instant::now() + began.elapsed() * REST
}

impl OutboxState {
    /// Adds these changes to every receiver's backlog.
    fn note(&mut self, found: &[NoticedChange]) {
        let now = Instant::now();
        for changed in found {
            self.sequence += 1;
            let sequence = self.sequence;
            self.peers.values_mut().for_each(|peer| peer.backlog.note(changed, sequence, now));
        }
    }

    /// Records that changes were missed.
    fn lose(&mut self) {
        self.sequence += 1;
        let (sequence, now) = (self.sequence, Instant::now());
        self.peers.values_mut().for_each(|peer| peer.backlog.lose(sequence, now));
    }
}
