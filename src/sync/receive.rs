//! Receives the files of one `[[sync]]` from the node that owns their group.
//!
//! One thread talks with the owner, another one does what follows from that, a third one watches
//! whether somebody else changes the files. Whatever goes wrong is made up for by a comparison of
//! everything.
use super::apply::Applier;
use super::kept::Shelf;
use super::known::{Known, place_of};
use super::lines::{Ended, Halt, Line, read_lines};
use super::meddling::Meddling;
use super::rsync::{Fault, Rsync, clear_place};
use super::standing::{Standing, Task};
use super::words::{Amount, Hello, News, Report, Welcome};
use crate::config::FileSync;
use crate::control::SyncPeerReport;
use crate::platform::changes::Changes;
use crate::platform::process::Wake;
use crate::platform::thread::{self, lock};
use rustix::fd::{AsFd, OwnedFd};
use serde::Serialize;
use std::cell::{Cell, RefCell};
use std::io;
use std::path::PathBuf;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The owner says something every 2 s. One that is silent for so long is gone.
const SILENCE: Duration = Duration::from_secs(20);
/// Before the next attempt to reach the owner, at first and at most.
const AGAIN: (Duration, Duration) = (Duration::from_millis(500), Duration::from_secs(15));
/// A connection that has lasted for so long was a good one.
const GOOD: Duration = Duration::from_secs(60);
/// Up to so many bytes, files are compared by their content and not only by size and time.
const EXACT_MAX: u64 = 16 << 20;
const STACK: usize = 1 << 20;

/// How the owner is reached.
#[derive(Clone, Debug, Default)]
pub(super) struct Link {
    /// The owner.
    pub(super) node: String,
    /// The term by which it owns the group, as this node's engine knows it.
    pub(super) term: u32,
    /// Words of the command that reaches it, as ssh has them: the node and what is to be run there
    /// are added.
    pub(super) ssh: Vec<String>,
}

/// Finds out anew how the owner is reached; else why it is not.
type Renew = dyn Fn() -> Result<Vec<String>, String> + Send + Sync;

/// Receives until it is stopped.
pub(super) struct Receiver {
    shared: Arc<Shared>,
    /// The thread that changes files.
    writer: Mutex<Option<JoinHandle<()>>>,
}

struct Shared {
    sync: FileSync,
    me: String,
    /// The owner, its term, and the words that reach it now.
    node: String,
    term: u32,
    ssh: Mutex<Vec<String>>,
    renew: Mutex<Option<Arc<Renew>>>,
    place: PathBuf,
    told: Box<dyn Fn(&str) + Send + Sync>,
    halt: Halt,
    /// There is something to do, perhaps.
    work: Wake,
    standing: Mutex<Standing>,
    meddling: Meddling,
    /// To the owner, while it is connected.
    owner: Mutex<Option<Arc<OwnedFd>>>,
    /// The kernel writes to the disk; nobody else changes anything.
    flushing: Mutex<bool>,
}

impl Receiver {
    /// Runs on threads of its own until `stop`. `told` hears of what was put aside.
    ///
    /// # Errors
    /// The kernel has no threads or descriptors left.
    pub(super) fn start(
        sync: FileSync,
        me: String,
        from: Link,
        place: PathBuf,
        told: Box<dyn Fn(&str) + Send + Sync>,
    ) -> io::Result<Receiver> {
        let shared = Arc::new(Shared {
            standing: Mutex::new(Standing::new(&from.node)),
            meddling: Meddling::new(&sync)?,
            halt: Halt::new()?,
            work: Wake::new()?,
            owner: Mutex::new(None),
            flushing: Mutex::new(false),
            ssh: Mutex::new(from.ssh),
            renew: Mutex::default(),
            node: from.node,
            term: from.term,
            sync,
            me,
            place,
            told,
        });
        let receiver = Receiver { shared, writer: Mutex::default() };
        let watch: fn(&Shared) = |shared| shared.meddling.watch(&shared.halt);
        for (name, work) in
            [("sync-guard", watch), ("sync-talk", Shared::talk), ("sync-in", Shared::work)]
        {
            let shared = Arc::clone(&receiver.shared);
            let thread = thread::start(name, STACK, move || work(&shared));
            let thread = thread.inspect_err(|_| receiver.stop())?;
            // The others, which may wait for long, change no file.
            *lock(&receiver.writer) = Some(thread);
        }
        Ok(receiver)
    }

    /// Has the words of its [`Link`] asked for anew before each attempt to connect: a node may have
    /// another address by then, or be reached by another of its addresses.
    pub(super) fn renew(
        &self,
        words: impl Fn() -> Result<Vec<String>, String> + Send + Sync + 'static,
    ) {
        *lock(&self.shared.renew) = Some(Arc::new(words));
    }

    /// Ends it at once. When this returns nothing of it changes a file any more.
    pub(super) fn stop(&self) {
        self.shared.halt.say();
        let writer = lock(&self.writer).take();
        // A disk may take long to write what it has; that changes nothing.
        while !writer.as_ref().is_none_or(JoinHandle::is_finished) && !*lock(&self.shared.flushing)
        {
            std::thread::sleep(Duration::from_millis(1));
        }
    }

    /// Stops, because this node owns the group now. Returns whether its files are known to be those
    /// that it has received, and the watch over them.
    pub(super) fn hand_over(&self) -> (bool, Option<Changes>) {
        self.stop();
        let (untouched, watch) = self.shared.meddling.end();
        (untouched && self.state().complete, watch)
    }

    /// What is missing here.
    pub(super) fn state(&self) -> SyncPeerReport {
        lock(&self.shared.standing).report(Instant::now())
    }

    /// What needs somebody, each with what to do.
    pub(super) fn troubles(&self) -> Vec<String> {
        lock(&self.shared.standing).troubles(Instant::now())
    }

    /// Why the files here are too old, in words; `None`: they are younger than `lag`.
    pub(super) fn behind(&self, lag: Duration) -> Option<String> {
        lock(&self.shared.standing).behind(Instant::now(), lag)
    }

    /// Compares everything now, by its content: that reads every file on both sides.
    pub(super) fn compare_now(&self) {
        lock(&self.shared.standing).compare_now(Instant::now());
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

/// Talking with the owner.
impl Shared {
    /// The thread that does it.
    fn talk(&self) {
        let mut pause = AGAIN.0;
        while !self.halt.is_said() {
            let began = Instant::now();
            let renewed = self.renewed();
            let why = match renewed {
                Err(why) => why,
                Ok(()) => self.converse().unwrap_or_else(|error| match error.kind() {
                    io::ErrorKind::NotFound => {
                        "ssh is missing here: apt install openssh-client".to_owned()
                    }
                    _ => format!("ssh cannot be started: {error}"),
                }),
            };
            *lock(&self.owner) = None;
            lock(&self.standing).disconnected(why, Instant::now());
            if began.elapsed() >= GOOD {
                pause = AGAIN.0;
            }
            self.halt.wait(None, pause);
            pause = (pause * 2).min(AGAIN.1);
        }
    }

    /// Finds out how the owner is reached now.
    fn renewed(&self) -> Result<(), String> {
        let renew = lock(&self.renew).clone();
        if let Some(renew) = renew {
            *lock(&self.ssh) = renew()?;
        }
        Ok(())
    }

    /// Connects, and listens as long as it lasts. Returns why it has ended.
    fn converse(&self) -> io::Result<String> {
        let ssh = lock(&self.ssh).clone();
        let Some((program, words)) = ssh.split_first() else {
            return Ok("there is no way to reach it".to_owned());
        };
        let mut command = Command::new(program);
        command.args(words).args([&self.node, "session"]);
        let (input, output) = rustix::pipe::pipe_with(rustix::pipe::PipeFlags::CLOEXEC)?;
        let hello = Hello { group: self.sync.group.clone(), node: self.me.clone() };
        let output = Arc::new(output);
        send(&output, &line_of(&hello))?;
        let (mut welcomed, mut why) = (false, None);
        let mut last = String::new();
        let mut on_line = |line: Line<'_>| {
            let done = match line {
                Line::Complained(line) => {
                    last = String::from_utf8_lossy(line).trim().to_owned();
                    Ok(())
                }
                Line::Said(line) if welcomed => self.hear(line),
                Line::Said(line) => self.welcome(line).map(|()| {
                    welcomed = true;
                    *lock(&self.owner) = Some(Arc::clone(&output));
                    lock(&self.standing).connected(Instant::now());
                    self.work.set();
                }),
            };
            why = done.err();
            why.is_none()
        };
        let ended = read_lines(command, Some(input), &self.halt, SILENCE, &mut on_line)?;
        Ok(why.unwrap_or_else(|| match ended {
            Ended::Stuck => "it has been silent for 20 s".to_owned(),
            _ if last.is_empty() => "the connection has ended".to_owned(),
            _ => last,
        }))
    }

    /// It must send as the present owner, and both must carry the same.
    fn welcome(&self, line: &[u8]) -> Result<(), String> {
        let not = |_| format!("it answers something else: {}", String::from_utf8_lossy(line));
        let welcome: Welcome = serde_json::from_slice(line).map_err(not)?;
        if let Some(why) = welcome.refused {
            return Err(format!("it refuses: {why}"));
        }
        // A higher one is the present one, of which the engine here is about to hear (rule 12).
        let (term, present) = (welcome.term, self.term);
        if term < present {
            return Err(format!(
                "it sends by term {term}, and the present one is {present}: see `latido status` \
                 there"
            ));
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
                return Err(format!(
                    "its `{key}` of [[sync]] are [{theirs}], here they are [{ours}]: write the \
                     same into both files, then `latido reload`"
                ));
            }
        }
        lock(&self.standing).unseen = welcome.unseen;
        Ok(())
    }

    fn hear(&self, line: &[u8]) -> Result<(), String> {
        let news: News = serde_json::from_slice(line)
            .map_err(|error| format!("its news are broken: {error}"))?;
        lock(&self.standing).heard(news, Instant::now());
        self.work.set();
        Ok(())
    }

    /// Tells the owner, if it is connected.
    fn report(&self, report: &Report) {
        let owner = lock(&self.owner).clone();
        if let Some(owner) = owner {
            // If it is gone, the other thread notices it.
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

/// Doing what follows.
impl Shared {
    /// The thread that does it.
    fn work(&self) {
        let applier = Applier {
            rsync: Rsync {
                sync: &self.sync,
                owner: &self.node,
                ssh: &self.ssh,
                halt: &self.halt,
                plain: RefCell::default(),
            },
            known: Known::open(&place_of(&self.place, &self.sync, &self.node)),
            shelf: Shelf::of(&self.place, &self.sync),
            place: &self.place,
            told: &*self.told,
            unseen: &|| lock(&self.standing).unseen,
            wary: Cell::new(false),
            meddling: &self.meddling,
        };
        while !self.halt.is_said() {
            self.work.clear();
            let task = lock(&self.standing).next(Instant::now());
            match task {
                Task::Wait(limit) => self.halt.wait(Some(self.work.as_fd()), limit),
                Task::Compare(exact) => self.compare(&applier, exact),
                Task::Take(news) => _ = self.take(&applier, &news),
            }
        }
        if !*lock(&self.flushing) {
            self.sync.paths.iter().for_each(|root| clear_place(root));
        }
    }

    /// Does what the news say, and tells the owner.
    fn take(&self, applier: &Applier<'_>, news: &News) -> Result<(), Fault> {
        let done = applier.take(&news.entries, news.size <= EXACT_MAX);
        self.meddling.done();
        self.conclude(applier, done, |standing| standing.took(news.number))
    }

    fn compare(&self, applier: &Applier<'_>, exact: bool) {
        let meddled = self.meddling.comparing(&self.halt);
        lock(&self.standing).comparing(Instant::now());
        let done = applier.compare(exact, &mut |left: Amount| {
            let progress = lock(&self.standing).progressed(left);
            self.report(&progress);
            // What changes now is more urgent than what has differed for long.
            loop {
                let Some(news) = lock(&self.standing).take() else { break };
                match self.take(applier, &news) {
                    Err(Fault::Some(_)) | Ok(()) => {}
                    other => return other,
                }
            }
            if self.halt.is_said() { Err(Fault::Halted) } else { Ok(()) }
        });
        if done.is_ok() {
            self.meddling.mended(meddled);
        }
        lock(&self.standing).has_compared(Instant::now());
        let full = self.sync.full;
        let _ = self.conclude(applier, done, |standing| standing.compared(Instant::now(), full));
    }

    /// Notes the outcome, and tells the owner of it.
    fn conclude(
        &self,
        applier: &Applier<'_>,
        done: Result<(), Fault>,
        good: impl FnOnce(&mut Standing) -> Report,
    ) -> Result<(), Fault> {
        let done = done.and_then(|()| self.flush(applier));
        let report = match &done {
            Err(Fault::Halted) => return done,
            Ok(()) => good(&mut lock(&self.standing)),
            Err(fault) => lock(&self.standing).failed(fault, Instant::now()),
        };
        self.report(&report);
        done
    }

    /// What is told to have arrived must outlive a power cut.
    fn flush(&self, applier: &Applier<'_>) -> Result<(), Fault> {
        *lock(&self.flushing) = true;
        let flushed = applier.flush();
        let mut flushing = lock(&self.flushing);
        // Whoever has stopped this does not wait any longer: from now on nothing may be changed.
        if self.halt.is_said() {
            return Err(Fault::Halted);
        }
        *flushing = false;
        flushed.map_err(|error| Fault::All(format!("the disk does not take the files: {error}")))
    }
}

#[cfg(test)]
mod tests;
