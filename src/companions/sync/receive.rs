//! The receiver, which fetches the files of one `[[sync]]` from the node that owns their group.
//!
//! One thread talks to the owner, a second applies its changes, and a third watches for local
//! changes. After any failure, a full comparison repairs the copy.
mod work;

use super::apply::{OwnerTrust, StandbyCopy};
use super::area::StagingArea;
use super::conflict_store::ConflictStore;
use super::differences::Differences;
use super::known_versions::{KnownVersions, place_of};
use super::local_changes::LocalWatcher;
use super::protocol::{ChangeBatch, HeldFiles, Hello, ReceiverReport, Welcome};
use super::receiver_state::ReceiverState;
use super::record::RecordWriter;
use super::subprocess::{Halt, OutputEnd, OutputLine, read_lines};
use latido_api::SyncPeerReport;
use latido_config::FileSync;
use latido_core::generation::Generation;
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::changes::FsWatcher;
use latido_platform::process::Wake;
use latido_platform::thread::{self, lock};
use latido_replication::rewind::{self, ReplicaHistory, RewindVerdict};
use rustix::fd::OwnedFd;
use serde::Serialize;
use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The owner sends a batch every 2 s. The connection is closed after this much silence.
const SILENCE: Duration = Duration::from_secs(20);
/// The back-off between attempts to reach the owner.
const AGAIN: Backoff = Backoff::millis(500, 3000);
/// A connection that lasts this long resets the back-off.
const GOOD: Duration = Duration::from_secs(60);
const STACK: usize = 1 << 20;

/// The parameters for connecting to the owner.
#[derive(Clone, Debug, Default)]
pub(super) struct OwnerLink {
    /// The owner.
    pub(super) node: String,
    /// The owner's term, as known to the local engine.
    pub(super) term: u32,
    /// The ssh command line. The node name and the remote command are appended.
    pub(super) ssh: Vec<String>,
    /// An administrator has moved the group to this owner, although the local copy may be better.
    pub(super) yields: bool,
}

/// Rebuilds the ssh command for the owner, or returns why the owner is unreachable.
type RenewFn = dyn Fn() -> Result<Vec<String>, Message> + Send + Sync;

/// Receives files from the owner until stopped.
pub(super) struct Receiver {
    shared: Arc<ReceiverShared>,
    /// The thread that changes files.
    writer: Mutex<Option<JoinHandle<()>>>,
}

struct ReceiverShared {
    sync: FileSync,
    me: String,
    /// The owner, its term, and the current ssh command.
    node: String,
    term: u32,
    ssh: Mutex<Vec<String>>,
    renew: Mutex<Option<Arc<RenewFn>>>,
    copy: StandbyCopy,
    /// The owner may send although this copy is the better one.
    yields: AtomicBool,
    /// A copy that went back in time has been reported.
    rewind_reported: AtomicBool,
    halt: Halt,
    /// Wakes the worker when there may be work.
    work: Arc<Wake>,
    state: Mutex<ReceiverState>,
    /// The pipe to the owner, while it is connected.
    owner: Mutex<Option<Arc<OwnedFd>>>,
    /// The worker is waiting for the disk, and changes nothing meanwhile.
    flushing: Mutex<bool>,
}

impl Receiver {
    /// Runs on threads of its own until `stop`. `notify` reports conflict copies.
    ///
    /// # Errors
    /// A thread or a file descriptor cannot be created.
    pub(super) fn start(
        sync: FileSync,
        me: String,
        from: OwnerLink,
        (place, recorder): (PathBuf, Arc<RecordWriter>),
        notify: Box<dyn Fn(&Message) + Send + Sync>,
    ) -> io::Result<Receiver> {
        let work = Arc::new(Wake::new()?);
        let copy = StandbyCopy {
            watcher: LocalWatcher::new(&sync, work.clone())?,
            known: KnownVersions::open(&place_of(&place, &sync, &from.node)),
            conflicts: ConflictStore::of(&place, &sync),
            differences: Differences::of(&place, &sync),
            trust: Mutex::default(),
            layout: Mutex::default(),
            held: Mutex::default(),
            lossy: Mutex::default(),
            place,
            recorder,
            notify,
        };
        let shared = Arc::new(ReceiverShared {
            state: Mutex::new(ReceiverState::new(&from.node)),
            yields: AtomicBool::new(from.yields),
            rewind_reported: AtomicBool::new(false),
            halt: Halt::new()?,
            work,
            copy,
            owner: Mutex::new(None),
            flushing: Mutex::new(false),
            ssh: Mutex::new(from.ssh),
            renew: Mutex::default(),
            node: from.node,
            term: from.term,
            sync,
            me,
        });
        let receiver = Receiver { shared, writer: Mutex::default() };
        let watch: fn(&ReceiverShared) = |shared| shared.copy.watcher.watch(&shared.halt);
        for (name, work) in [
            ("sync-guard", watch),
            ("sync-talk", ReceiverShared::talk),
            ("sync-in", ReceiverShared::work),
        ] {
            let shared = Arc::clone(&receiver.shared);
            let thread = thread::start(name, STACK, move || work(&shared));
            let thread = thread.inspect_err(|_| receiver.stop())?;
            // Only the writer is waited for: the other threads may block, but change no files.
            *lock(&receiver.writer) = Some(thread);
        }
        Ok(receiver)
    }

    /// Sets a callback that rebuilds the [`OwnerLink`] command before each connection attempt,
    /// because the owner's reachable address may change.
    pub(super) fn renew(
        &self,
        words: impl Fn() -> Result<Vec<String>, Message> + Send + Sync + 'static,
    ) {
        *lock(&self.shared.renew) = Some(Arc::new(words));
    }

    /// Stops the receiver. It changes no files after this returns.
    pub(super) fn stop(&self) {
        self.shared.halt.request();
        let Some(writer) = lock(&self.writer).take() else { return };
        // Do not wait for a flush, which may be slow and changes no files.
        while !writer.is_finished() && !*lock(&self.shared.flushing) {
            std::thread::sleep(Duration::from_millis(1));
        }
        for area in StagingArea::existing(&self.shared.sync.paths) {
            self.shared.copy.watcher.expect(area.parent());
            area.remove();
        }
    }

    /// Stops receiving, because this node now owns the group. Returns whether the local files are
    /// known to be complete and unmodified, and their watcher.
    pub(super) fn hand_over(&self) -> (bool, Option<FsWatcher>) {
        self.stop();
        let (untouched, watch) = self.shared.copy.watcher.end();
        (untouched && self.state().complete, watch)
    }

    /// Reports what the local copy is missing.
    pub(super) fn state(&self) -> SyncPeerReport {
        lock(&self.shared.state).report(Instant::now())
    }

    /// The problems, each with its fix.
    pub(super) fn problems(&self) -> Vec<Message> {
        let lossy = lock(&self.shared.copy.lossy).clone();
        lossy
            .into_iter()
            .chain(lock(&self.shared.state).problems(Instant::now(), self.shared.sync.numeric_ids))
            .collect()
    }

    /// Why the files here are too old; `None`: they are within `lag`.
    pub(super) fn behind(&self, lag: Duration) -> Option<Message> {
        lock(&self.shared.state).behind(Instant::now(), lag)
    }

    pub(super) fn follows(&self, lag: Duration) -> bool {
        lock(&self.shared.state).follows(Instant::now(), lag)
    }

    /// Whether the first comparison is still pending, and the files are not known to be too old.
    pub(super) fn is_unverified(&self, lag: Duration) -> bool {
        lock(&self.shared.state).is_unverified(Instant::now(), lag)
    }

    /// Returns the files that await an administrator's decision.
    pub(super) fn held(&self) -> HeldFiles {
        lock(&self.shared.copy.held).clone()
    }

    /// Retries failed or delayed work at once.
    pub(super) fn retry(&self) {
        *lock(&self.shared.copy.held) = HeldFiles::default();
        lock(&self.shared.state).retry(Instant::now());
        self.shared.work.set();
    }

    /// See [`OwnerLink::yields`].
    pub(super) fn set_yields(&self, yields: bool) {
        self.shared.yields.store(yields, Ordering::Relaxed);
    }

    /// Requests an immediate full comparison by content, which reads every file on both sides.
    pub(super) fn compare_now(&self) {
        lock(&self.shared.state).compare_now(Instant::now());
        self.shared.work.set();
    }
}

impl Drop for Receiver {
    fn drop(&mut self) {
        self.stop();
    }
}

fn line_of(words: &impl Serialize) -> Vec<u8> {
    let mut line = serde_json::to_vec(words).unwrap_or_default();
    line.push(b'\n');
    line
}

impl ReceiverShared {
    /// The thread that connects to the owner, and reconnects with a back-off.
    fn talk(&self) {
        let mut pause = AGAIN.first;
        while !self.halt.is_requested() {
            let began = Instant::now();
            let renewed = self.renewed();
            let why = match renewed {
                Err(why) => why,
                Ok(()) => self.run_session().unwrap_or_else(|error| match error.kind() {
                    io::ErrorKind::NotFound => {
                        msg!(sync_ssh_missing)
                    }
                    _ => msg!(sync_ssh_not_started, error),
                }),
            };
            *lock(&self.owner) = None;
            lock(&self.state).disconnected(why, Instant::now());
            if began.elapsed() >= GOOD {
                pause = AGAIN.first;
            }
            self.halt.wait(None, pause);
            pause = AGAIN.after(pause);
        }
    }

    /// Refreshes the ssh command line for connecting to the owner.
    fn renewed(&self) -> Result<(), Message> {
        let renew = lock(&self.renew).clone();
        if let Some(renew) = renew {
            *lock(&self.ssh) = renew()?;
        }
        Ok(())
    }

    /// Connects to the owner and reads until the session ends. Returns why it ended.
    fn run_session(&self) -> io::Result<Message> {
        let ssh = lock(&self.ssh).clone();
        let Some((program, words)) = ssh.split_first() else {
            return Ok(msg!(sync_unreachable));
        };
        let mut command = Command::new(program);
        command.args(words).args([&self.node, "session"]);
        let (input, output) = rustix::pipe::pipe_with(rustix::pipe::PipeFlags::CLOEXEC)?;
        let (group, node) = (self.sync.group.clone(), self.me.clone());
        let ReplicaHistory { replica, shared, .. } = self.copy.recorder.history();
        let yields = self.yields.load(Ordering::Relaxed);
        let hello = Hello { group, node, replica: Some(replica), shared, yields, cuts: true };
        let output = Arc::new(output);
        send(&output, &line_of(&hello))?;
        let (mut welcomed, mut why) = (false, None);
        let mut last = String::new();
        let mut on_line = |line: OutputLine<'_>| {
            let done = match line {
                OutputLine::Stderr(line) => {
                    last = String::from_utf8_lossy(line).trim().to_owned();
                    Ok(())
                }
                OutputLine::Stdout(line) if welcomed => self.hear(line),
                OutputLine::Stdout(line) => self.welcome(line, &output).map(|()| {
                    welcomed = true;
                    self.work.set();
                }),
            };
            why = done.err();
            why.is_none()
        };
        let ended = read_lines(command, Some(input), &self.halt, SILENCE, &mut on_line)?;
        Ok(why.unwrap_or_else(|| match ended {
            OutputEnd::Stuck => msg!(sync_silent),
            _ if last.is_empty() => msg!(sync_connection_ended),
            _ if last.contains("key verification") || last.contains("Permission denied") => {
                msg!(sync_key_rejected, last)
            }
            _ => last.into(),
        }))
    }

    /// Checks that the peer is the current owner, and has the same `paths` and `exclude`.
    fn welcome(&self, line: &[u8], output: &Arc<OwnedFd>) -> Result<(), Message> {
        let not = |_| msg!(sync_unexpected_answer, answer = String::from_utf8_lossy(line));
        let welcome: Welcome = serde_json::from_slice(line).map_err(not)?;
        if let Some(why) = &welcome.refused {
            return Err(msg!(sync_refused, why = welcome.messages.get(why)));
        }
        // Refuse only a lower term: a higher one means that our engine is behind (rule 12).
        let (term, present) = (welcome.term, self.term);
        if term < present {
            return Err(msg!(sync_old_term, term, present));
        }
        let sorted = |mut words: Vec<String>| {
            words.sort();
            words.join(", ")
        };
        let theirs = welcome.paths.iter().map(|path| path.0.display().to_string());
        let ours = self.sync.paths.iter().map(|path| path.display().to_string());
        for (key, theirs, ours) in [
            ("paths", theirs.collect(), ours.collect()),
            ("exclude", welcome.exclude.clone(), self.sync.exclude.clone()),
        ] {
            let (theirs, ours) = (sorted(theirs), sorted(ours));
            if theirs != ours {
                return Err(msg!(sync_settings_differ, key, theirs, ours));
            }
        }
        // Without a record its copy could not be judged, and without a layout it takes no cuts.
        let (Some(replica), Some(exchanged), Some(layout)) =
            (welcome.replica, welcome.exchanged, &welcome.layout)
        else {
            return Err(msg!(sync_release_too_old, node = self.node));
        };
        let owner = ReplicaHistory { replica, shared: welcome.shared, exchanged };
        let is_image = self.check_history(&owner)?;
        let own = self.copy.recorder.replica();
        let mut trust = OwnerTrust::of(&welcome, replica, &own);
        trust.is_image = is_image && own.integrity.is_whole();
        *lock(&self.copy.trust) = trust;
        *lock(&self.copy.layout) = Some(layout.clone());
        *lock(&self.owner) = Some(Arc::clone(output));
        lock(&self.state).connected(Instant::now());
        Ok(())
    }

    /// Checks whether one of the copies went back in time (rule 16). Returns whether this one did.
    fn check_history(&self, owner: &ReplicaHistory) -> Result<bool, Message> {
        let (copy, group, node, me) = (&self.copy, &self.sync.group, &self.node, &self.me);
        let yields = self.yields.load(Ordering::Relaxed);
        let verdict = rewind::judge(&copy.recorder.history(), owner, yields);
        let notify = |text: &Message| {
            if !self.rewind_reported.swap(true, Ordering::Relaxed) {
                (copy.notify)(text);
            }
        };
        match verdict {
            RewindVerdict::Receive => {}
            RewindVerdict::CatchUp => {
                lock(&self.state).went_back();
                // A node that has never exchanged anything is new, and no image.
                if copy.recorder.history().exchanged != Generation::default() {
                    notify(&msg!(sync_went_back, group, node = me, good = node));
                }
            }
            RewindVerdict::Overrule => {
                copy.recorder.update(|it| it.change(|own| rewind::overrule(own, &owner.replica)));
                let why = msg!(sync_went_back, group, node, good = me);
                notify(&why);
                return Err(why);
            }
            RewindVerdict::SaveAll => {
                // The owner has forgotten versions that it once had, so it cannot supersede them.
                let forgotten = copy.known.replace(std::iter::empty());
                forgotten.map_err(|error| msg!(sync_make_writable, place = copy.place, error))?;
                copy.recorder.update(|record| record.shared = Generation::default());
                notify(&msg!(sync_went_back_chosen, group, node, me));
            }
        }
        Ok(verdict == RewindVerdict::CatchUp)
    }

    fn hear(&self, line: &[u8]) -> Result<(), Message> {
        let batch: ChangeBatch = serde_json::from_slice(line)
            .map_err(|error| msg!(sync_bad_changes, error = error.to_string()))?;
        lock(&self.copy.trust).hear(&batch, &self.copy.recorder.replica());
        lock(&self.state).heard(batch, Instant::now());
        self.work.set();
        Ok(())
    }

    /// Sends a report to the owner, if connected.
    fn report(&self, report: ReceiverReport) {
        let report = &ReceiverReport { deferred: lock(&self.state).deferred(), ..report };
        let owner = lock(&self.owner).clone();
        if let Some(owner) = owner {
            // Ignore errors: the thread that reads from the owner notices a lost connection.
            let _ = send(&owner, &line_of(report));
        }
    }
}

fn send(to: &OwnedFd, line: &[u8]) -> io::Result<()> {
    let mut rest = line;
    while !rest.is_empty() {
        match rustix::io::write(to, rest) {
            Ok(count) => rest = &rest[count..],
            Err(rustix::io::Errno::INTR) => {}
            Err(error) => return Err(error.into()),
        }
    }
    Ok(())
}

#[cfg(test)]
mod tests;
