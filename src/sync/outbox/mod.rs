//! The outbox of a group's owner: the files that the other nodes lack.
//!
//! One thread watches the files, one for each receiver tells it where to look. What is told is read
//! from the disk at that moment, so nothing of the files is kept here.
mod backlog;
mod hard_links;
mod marks;
mod session;
mod source_dirs;
mod switchover;
#[cfg(test)]
mod tests;
mod writes;

pub(super) use source_dirs::is_full;

use super::pattern::Patterns;
use super::protocol::Amount;
use super::record::RecordWriter;
use backlog::{Backlog, NoticedChange};
use hard_links::HardLinks;
use latido_api::SyncPeerReport;
use latido_api::replica::{FileTime, SampleResult};
use latido_config::FileSync;
use latido_core::generation::Generation;
use latido_core::replica::{Integrity, Replica};
use latido_messages::{Message, msg};
use latido_platform::changes::{Coverage, FsChange, FsChangeKind, FsChanges, FsWatcher};
use latido_platform::process::Wake;
use latido_platform::sort::CollectTree;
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
/// Between two looks at the kernel's queue: meanwhile it makes one event of several that are alike.
const PAUSE: Duration = Duration::from_millis(50);
/// It looks at its directories so often, though nothing changes.
const IDLE: Duration = Duration::from_secs(5);
/// Before it tries again to watch what could not be watched.
const AGAIN: Duration = Duration::from_secs(10);
/// Whoever waits looks so often whether it shall give up.
const LOOK: Duration = Duration::from_millis(20);
/// So many entries of a new directory are counted; the rest shows as it is sent.
const COUNTED_MAX: u64 = 10_000;
/// New directories that wait to be sent are counted again after so long, at least.
const RECOUNT: Duration = Duration::from_secs(2);
/// After a walk through directories it rests so many times as long as that has taken.
const REST: u32 = 50;

/// The files of one `[[sync]]`, while this node owns the group.
pub(super) struct SyncOutbox {
    sync: FileSync,
    /// The nodes that are to have them.
    others: Vec<String>,
    patterns: Patterns,
    place: PathBuf,
    ground: SourceDirs,
    recorder: Arc<RecordWriter>,
    state: Mutex<OutboxState>,
    /// Something in `state` has changed.
    news: Condvar,
}

#[derive(Default)]
struct OutboxState {
    closed: bool,
    /// Ends the wait of the thread that watches; `None`: it does not watch yet.
    waker: Option<Arc<Wake>>,
    coverage: Option<Coverage>,
    /// Why nothing is watched.
    trouble: Option<Message>,
    /// Counts the changes.
    sequence: u64,
    /// Changes up to this one are sent at once.
    urgent: u64,
    /// Somebody wants all that has changed up to now to be noticed: how often that was asked, and
    /// how many of these are done.
    asked: u64,
    noticed: u64,
    sessions: u64,
    peers: BTreeMap<String, OutboxPeer>,
    marks: GenerationMarks,
    /// It is not known yet what has changed before the watch began.
    surveying: bool,
    /// Since when the files are not trusted: most are missing, though nobody was seen to remove
    /// them, or a directory was replaced.
    suspect_since: Option<Instant>,
    /// A directory that was replaced is still being filled, and is judged when that has ended.
    filling: bool,
    /// When the files were last copied for a switchover, and until when the next owner starts.
    copied_first: Option<Instant>,
    handed_until: Option<Instant>,
}

/// One receiver.
#[derive(Default)]
struct OutboxPeer {
    lacks: Backlog,
    complete: bool,
    trouble: Option<Message>,
    /// Its connection, with that one's number and beginning; `None`: it is gone.
    session: Option<(u64, UnixStream, Instant)>,
    /// Its release keeps a generation record, and what that has said last.
    has_record: bool,
    reached: Option<Generation>,
    /// It is yet to be told to compare by content.
    by_content: bool,
    /// What it lacks besides, as it says itself, and since when.
    deferred: Option<(Amount, Instant)>,
    /// The big files among that: their bytes, and since when.
    big: BTreeMap<Arc<Path>, (u64, Instant)>,
}

impl OutboxPeer {
    /// Since when the oldest change is missing, and how much is, as far as it is known.
    fn sum(&self) -> (Option<Instant>, Amount) {
        let (since, mut amount) = self.lacks.sum();
        self.deferred.iter().for_each(|(deferred, _)| amount.add(*deferred));
        (since.into_iter().chain(self.deferred.map(|(_, since)| since)).min(), amount)
    }
}

impl SyncOutbox {
    /// Watches the files from now on, in a thread of its own, until [`close`](Self::close).
    /// `watch`: the one that this node has had as a receiver.
    ///
    /// # Errors
    /// The kernel has no thread for it.
    pub(super) fn open(
        sync: FileSync,
        others: Vec<String>,
        place: PathBuf,
        recorder: Arc<RecordWriter>,
        watch: Option<FsWatcher>,
    ) -> io::Result<Arc<SyncOutbox>> {
        let (sample, replica) = recorder.with(|record| (record.sample.clone(), record.replica()));
        // The next owner of an emptied copy may not have noticed yet.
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
            ground: SourceDirs::new(&sync.paths),
            sync,
            others,
            place,
            recorder,
            state: Mutex::new(state),
            news: Condvar::new(),
        });
        let watcher = outbox.clone();
        thread::start("sync-watch", STACK, move || watcher.watch(watch))?;
        Ok(outbox)
    }

    /// Ends all connections and the watch.
    pub(super) fn close(&self) {
        let mut state = self.lock();
        state.closed = true;
        if let Some(waker) = &state.waker {
            waker.set();
        }
        for (_, stream, _) in state.peers.values().filter_map(|peer| peer.session.as_ref()) {
            let _ = stream.shutdown(std::net::Shutdown::Both);
        }
        self.news.notify_all();
    }

    pub(super) fn is_closed(&self) -> bool {
        self.lock().closed
    }

    /// Has every receiver compare everything.
    pub(super) fn compare_now(&self) {
        let now = Instant::now();
        self.lock().peers.values_mut().for_each(|peer| peer.lacks.compare(now));
        self.news.notify_all();
    }

    /// Why nobody may fetch anything now; `None`: all that is to be sent is there. It waits
    /// for the few seconds in which that is not known.
    pub(super) fn unfit(&self) -> Option<Message> {
        let mut state = self.lock();
        while state.filling && !state.closed {
            state = self.wait(state, LOOK);
        }
        drop(state);
        self.known_unfit()
    }

    fn known_unfit(&self) -> Option<Message> {
        let group = &self.sync.group;
        self.ground.trouble().or_else(|| {
            if self.lock().suspect_since.is_some() {
                return Some(msg!(sync_source_emptied, group));
            }
            (self.recorder.replica().integrity == Integrity::Altered)
                .then(|| msg!(sync_source_altered, group))
        })
    }

    /// The files are right as they are: a person has said so, or no node has better ones.
    pub(super) fn accept(&self, change: impl FnOnce(&mut Replica)) {
        self.recorder.update(|record| {
            record.change(change);
            record.unseen_by.clone_from(&self.others);
        });
        let mut state = self.lock();
        (state.suspect_since, state.filling) = (None, false);
        drop(state);
        self.survey(None);
        self.news.notify_all();
    }

    /// What each node lacks: its path, its bytes, and for how long.
    pub(super) fn pending(&self, most: usize) -> Vec<(String, PathBuf, u64, Duration)> {
        let state = self.lock();
        let all = state.peers.iter().flat_map(|(node, peer)| {
            let big = peer.big.iter().map(|(path, (bytes, since))| (&**path, *bytes, *since));
            let list = big.chain(peer.lacks.list()).take(most);
            list.map(|(path, bytes, since)| (node.clone(), path.into(), bytes, since.elapsed()))
        });
        all.collect()
    }

    /// The other nodes, also those that are not connected.
    pub(super) fn peers(&self) -> Vec<SyncPeerReport> {
        let state = self.lock();
        let report = |(node, peer): (&String, &OutboxPeer)| {
            let (since, amount) = peer.sum();
            SyncPeerReport {
                node: node.clone(),
                connected: peer.session.is_some(),
                complete: peer.complete,
                // Rounded up: what has just changed is missing, too.
                lag_s: since.map_or(0, |since| since.elapsed().as_millis().div_ceil(1000) as u64),
                files: amount.files,
                bytes: amount.bytes,
            }
        };
        state.peers.iter().map(report).collect()
    }

    /// What needs somebody, each with what to do.
    pub(super) fn troubles(&self) -> Vec<Message> {
        let unfit = self.known_unfit().filter(|_| !self.lock().filling);
        let mut troubles: Vec<Message> = unfit.into_iter().chain(self.ground.full()).collect();
        let state = self.lock();
        troubles.extend(state.trouble.clone());
        if let Some(coverage) = state.coverage.filter(|coverage| coverage.unwatched > 0) {
            troubles.push(self.unwatched(coverage));
        }
        let told = |(node, peer): (&String, &OutboxPeer)| {
            Some(msg!(labelled, label = node, text = peer.trouble.as_ref()?))
        };
        troubles.extend(state.peers.iter().filter_map(told));
        troubles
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

    /// Waits for news, at most so long.
    fn wait<'a>(
        &self,
        state: MutexGuard<'a, OutboxState>,
        limit: Duration,
    ) -> MutexGuard<'a, OutboxState> {
        self.news.wait_timeout(state, limit).unwrap_or_else(PoisonError::into_inner).0
    }

    /// The thread that watches.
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
            state.trouble = failed.err().map(|error| msg!(sync_cannot_watch, error));
            let end = Instant::now() + AGAIN;
            while !state.closed && Instant::now() < end {
                state = self.wait(state, AGAIN);
            }
        }
    }

    /// Finds out, beside the watch, what has changed from `gap` on until that began.
    fn begin_survey(self: &Arc<Self>, gap: Option<FileTime>) {
        let survey = |outbox: &SyncOutbox, gap| {
            outbox.survey(gap);
            let mut state = outbox.lock();
            state.surveying = false;
            state.waker.iter().for_each(|waker| waker.set());
            outbox.news.notify_all();
        };
        // A watch that was handed over has missed nothing, and its sample is filled.
        self.lock().surveying = gap.is_some();
        let outbox = self.clone();
        if gap.is_some()
            && thread::start("sync-survey", STACK, move || survey(&outbox, gap)).is_err()
        {
            survey(self, gap);
        }
    }

    /// Notes what changes, until it is closed.
    fn follow(&self, mut changes: FsWatcher) -> io::Result<()> {
        let mut state = self.lock();
        state.waker = Some(changes.waker());
        state.trouble = None;
        // Who came before has missed something.
        state.lose();
        // After a takeover the old owner may be away for days. What it misses is counted, too.
        for node in &self.others {
            state.peers.entry(node.clone()).or_default();
        }
        let mut recount_at = Instant::now();
        let (mut twins, mut unrecorded) = (HardLinks::new(), Unrecorded::new());
        loop {
            if state.closed {
                return Ok(());
            }
            let asked = state.asked;
            let is_urgent = asked != state.noticed;
            if is_urgent {
                // It looks at everything now, and waits for nothing.
                changes.waker().set();
            }
            let waits = state.marks.is_due() || state.suspect_since.is_some();
            let limit = if waits || !unrecorded.is_empty() { writes::LOOK } else { IDLE };
            drop(state);
            let watched = FileTime::now();
            let seen = changes.read(twins.wait().unwrap_or(limit).min(limit))?;
            let is_quiet = seen.changes.is_empty();
            self.note(&seen, &mut twins, &mut unrecorded);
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
            self.news.notify_all();
            let end = Instant::now() + PAUSE;
            while !is_quiet && !state.closed && state.asked == asked && Instant::now() < end {
                state = self.wait(state, end.saturating_duration_since(Instant::now()));
            }
        }
    }

    /// Notes for each receiver what has changed.
    fn note(&self, seen: &FsChanges, twins: &mut HardLinks, unrecorded: &mut Unrecorded) {
        let mut found = Vec::new();
        let mut known = BTreeSet::new();
        let mut replaced = seen.replaced;
        for FsChange { path, what } in &seen.changes {
            replaced |= *what != FsChangeKind::Entry && self.sync.paths.contains(path);
            match what {
                // What it is now is found once for all of its changes.
                FsChangeKind::Entry if !known.insert(path) => {}
                FsChangeKind::Entry => found.extend(self.find(path, false, None)),
                FsChangeKind::Tree => found.extend(self.find(path, true, None)),
                FsChangeKind::Moved { from } => {
                    known.clear();
                    let hint = self.is_carried(from, true).then(|| Arc::from(from.as_path()));
                    found.extend(self.find(path, true, hint));
                    found.extend(self.find(from, false, None));
                }
            }
        }
        found.iter().for_each(|changed| twins.add(&changed.path));
        // Only a comparison of everything asks whether an empty disk is meant to be empty.
        let was_suspect = self.lock().suspect_since.is_some();
        self.verify(unrecorded, replaced, !found.is_empty() || seen.lost);
        // What fills a lost directory is not the work of the group's services.
        if replaced || was_suspect || found.is_empty() && !seen.lost {
            return;
        }
        self.recorder.with(|record| unrecorded.add(&found, record));
        let mut state = self.lock();
        state.marks.changed();
        if seen.lost {
            unrecorded.lose();
            state.lose();
        }
        state.note(&found);
    }

    /// A new directory is one entry, to which each change in it is added as if it were a new file.
    /// This puts the sum right.
    fn recount(&self) {
        let paths: BTreeSet<Arc<Path>> =
            self.lock().peers.values_mut().flat_map(|peer| peer.lacks.miscounted()).collect_tree();
        for NoticedChange { path, amount, .. } in
            paths.iter().filter_map(|it| self.find(it, true, None))
        {
            self.lock().peers.values_mut().for_each(|peer| peer.lacks.counted(&path, amount));
        }
    }

    /// Whether a path belongs to what is sent.
    fn is_carried(&self, path: &Path, is_directory: bool) -> bool {
        self.patterns.carry(&self.sync.paths, path, is_directory)
    }

    /// A changed path as it is now; `None`: it is not sent.
    fn find(&self, path: &Path, is_new: bool, from: Option<Arc<Path>>) -> Option<NoticedChange> {
        let found = std::fs::symlink_metadata(path).ok();
        let is_gone = found.is_none();
        if is_gone && self.sync.paths.iter().any(|root| root == path) {
            // Its disk may have gone. Nobody else's files are removed for that.
            return None;
        }
        let kind = found.as_ref().map(std::fs::Metadata::file_type);
        if kind.is_some_and(|kind| kind.is_socket() || kind.is_fifo()) {
            return None;
        }
        let is_directory = kind.is_some_and(|kind| kind.is_dir());
        // What is gone may have been a file. No receiver removes a directory that is left out.
        let carried = self.is_carried(path, is_directory);
        let amount = match &found {
            Some(found) if !is_directory => Amount { files: 1, bytes: found.len() },
            Some(_) if is_new => self.count(path),
            _ => Amount { files: 1, bytes: 0 },
        };
        let tree = is_gone || is_new && is_directory;
        carried.then(|| NoticedChange { path: Arc::from(path), tree, from, amount })
    }

    /// What is in a directory.
    fn count(&self, path: &Path) -> Amount {
        let mut amount = Amount { files: 1, bytes: 0 };
        self.walk(path, &mut |_, found| {
            amount.add(Amount { files: 1, bytes: if found.is_dir() { 0 } else { found.len() } });
            amount.files < COUNTED_MAX
        });
        amount
    }

    /// Shows everything that is sent of what is below a directory, until `visit` has enough.
    fn walk(&self, path: &Path, visit: &mut dyn FnMut(&Path, &std::fs::Metadata) -> bool) {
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

/// When the next walk may follow one that began then: walks take a small share of the time.
fn rested(began: Instant) -> Instant {
    Instant::now() + began.elapsed() * REST
}

impl OutboxState {
    /// Every receiver lacks these.
    fn note(&mut self, found: &[NoticedChange]) {
        let now = Instant::now();
        for changed in found {
            self.sequence += 1;
            let sequence = self.sequence;
            self.peers.values_mut().for_each(|peer| peer.lacks.note(changed, sequence, now));
        }
    }

    /// Changes were missed.
    fn lose(&mut self) {
        self.sequence += 1;
        let (sequence, now) = (self.sequence, Instant::now());
        self.peers.values_mut().for_each(|peer| peer.lacks.lose(sequence, now));
    }
}
