//! `latido run`: the parent process of the engine.
//!
//! It starts the engine as a child process and forwards signals to it. When the engine dies, it
//! starts a new one within milliseconds, which adopts the running resources, so a crash moves no
//! group. If the engine cannot be restarted, the supervisor removes the floating addresses. It
//! reads no configuration and never depends on the engine responding. If the engine hangs, it kills
//! services whose lease has expired ([`LeaseGuard`]).
//!
//! If only the supervisor is killed, the engine keeps running and reports it ([`guardian`]).
mod guard;
mod programs;
mod release;

pub use guard::{LeaseGuard, services};
pub use programs::ENGINE_INTERFACE;
pub use release::{Release, addresses, release_noted};

use latido_api::Level;
use latido_platform::backoff::Backoff;
use latido_platform::signal::{self, Signals};
use latido_platform::watchdog::FdStore;
use latido_platform::{closer, sched};
use programs::EnginePrograms;
use rustix::event::{PollFd, PollFlags, Timespec, poll};
use rustix::fd::{AsFd, OwnedFd};
use rustix::process::{Pid, PidfdFlags, Signal, WaitOptions};
use std::ffi::OsString;
use std::io;
use std::os::unix::process::{CommandExt, ExitStatusExt};
use std::path::PathBuf;
use std::process::{Child, Command, ExitStatus};
use std::time::{Duration, Instant};

/// Exit code of an engine with an invalid configuration (`EX_CONFIG` in sysexits.h). A restart
/// would not help.
pub const EXIT_CONFIG: u8 = 78;
/// Exit code of an engine that could not get a system resource at its first start (`EX_OSERR`). An
/// immediate restart would not help, but a later one by the service manager may.
pub const EXIT_REFUSED: u8 = 71;
/// Exit code of an engine whose runtime directory is in use or not writable, or whose host name
/// matches no node (`EX_TEMPFAIL`). The addresses here may belong to another engine, so nothing is
/// removed.
pub const EXIT_BUSY: u8 = 75;
/// Exit code of an engine that requests an immediate restart: its configuration has changed, or its
/// incarnation is used up. This is not a failure.
pub const EXIT_AGAIN: u8 = 76;

/// A restart request within this time of the engine's start counts as an early crash.
pub(crate) const AGAIN_APART: Duration = Duration::from_secs(1);

/// The environment variable that passes the supervisor's PID to the engine.
const ENV: &str = "LATIDO_SUPERVISOR";
/// An environment variable that is set for every engine except the first.
const AGAIN: &str = "LATIDO_AGAIN";
/// `PIDFD_THREAD`: makes the pidfd refer to a thread instead of a process.
const THREAD: PidfdFlags = PidfdFlags::from_bits_retain(rustix::fs::OFlags::EXCL.bits());
/// The signals forwarded to the engine. They must not be lost while it starts.
static FORWARDED: [i32; 4] =
    [signal::TERMINATE, signal::INTERRUPT, signal::HANGUP, signal::REPLACE];

/// How the engine is started and restarted.
#[derive(Clone, Debug)]
pub struct SupervisorPlan {
    /// The engine's executable.
    pub program: PathBuf,
    /// The engine's command-line arguments.
    pub args: Vec<OsString>,
    /// Whether to start the engine with the forwarded signals blocked, so that none is lost during
    /// start-up. The engine unblocks them with [`Signals::install`].
    pub hold_back: bool,
    /// The supervisor's exit code when a restart would not help ([`EXIT_CONFIG`]).
    pub refused: u8,
    /// The engine's restart policy.
    pub patience: RestartPolicy,
}

/// The policy for restarting a crashed engine.
#[derive(Clone, Copy, Debug)]
pub struct RestartPolicy {
    /// A crash within this time of the engine's start counts as an early crash.
    pub quick: Duration,
    /// The number of consecutive early crashes that still get an immediate restart.
    pub free: u32,
    /// The initial delay once the immediate restarts are used up. It doubles with each crash.
    pub first_wait: Duration,
    /// The maximum restart delay.
    pub longest_wait: Duration,
    /// The addresses are removed before any restart delay of at least this length.
    pub release_from: Duration,
}

impl Default for RestartPolicy {
    fn default() -> Self {
        RestartPolicy {
            quick: Duration::from_secs(10),
            free: 3,
            first_wait: Duration::from_millis(100),
            longest_wait: Duration::from_secs(10),
            release_from: Duration::from_secs(1),
        }
    }
}

/// The actions that the supervisor performs while it monitors the engine.
pub trait SupervisorHooks {
    /// Removes the groups' addresses. Returns the removed addresses or an error message.
    fn release(&mut self) -> Result<Vec<String>, String>;
    /// Logs a message. Must not block.
    fn say(&mut self, level: Level, text: &str);
    /// Called after an engine has started. Returns the delay before the first
    /// [`look`](SupervisorHooks::look); `None`: never.
    fn begin(&mut self) -> Option<Duration> {
        None
    }
    /// The program that replaces the engine after SIGUSR2; `None`: the signal is ignored.
    fn next_program(&mut self) -> Option<PathBuf> {
        None
    }
    /// Acts in place of a hung engine. Must not block. Returns the time until the next call.
    fn look(&mut self) -> Option<Duration> {
        None
    }
}

/// Returns a descriptor that becomes readable when the calling engine's supervisor exits, or `None`
/// if the engine was started manually or the supervisor has already exited.
pub fn guardian() -> Option<OwnedFd> {
    rustix::process::pidfd_open(parent()?, PidfdFlags::empty()).ok()
}

/// The supervisor, if it is still this process's parent and therefore alive.
fn parent() -> Option<rustix::process::Pid> {
    let parent = rustix::process::getppid()?;
    (parent.as_raw_nonzero().get() as u32 == guardian_pid()?).then_some(parent)
}

/// Returns the PID of the calling engine's supervisor, if it is set in the environment.
pub fn guardian_pid() -> Option<u32> {
    std::env::var(ENV).ok()?.parse().ok()
}

/// Whether the calling engine's supervisor is dead. When both processes are killed, the supervisor
/// may start a new engine just before dying.
pub fn is_gone() -> bool {
    guardian_pid().is_some() && parent().is_none()
}

/// Whether the calling engine was preceded by another under the same supervisor.
pub fn is_started_again() -> bool {
    std::env::var_os(AGAIN).is_some()
}

/// Supervises the engine until its final exit. Returns 0 after a clean shutdown,
/// [`SupervisorPlan::refused`], or 1.
pub fn run(plan: &SupervisorPlan, signals: &Signals, hands: &mut dyn SupervisorHooks) -> u8 {
    let fd_store = FdStore::new().ok();
    let mut watch = Supervisor {
        plan,
        signals,
        hands,
        fd_store,
        programs: EnginePrograms::default(),
        quick_deaths: 0,
        stopping: false,
        again: false,
    };
    // Release the stack that parsing the command line used; waiting needs less.
    sched::give_back_stack(32 << 10);
    loop {
        let started = Instant::now();
        let (status, lived) = match watch.start() {
            Ok(child) => {
                watch.again = true;
                watch.announce(started);
                (watch.wait_for_exit(child), started.elapsed())
            }
            Err(error) => match watch.cannot_start(&error) {
                Some(code) => return code,
                None => continue,
            },
        };
        if let Some(code) = watch.handle_exit(status, lived) {
            return code;
        }
    }
}

struct Supervisor<'a> {
    plan: &'a SupervisorPlan,
    signals: &'a Signals,
    hands: &'a mut dyn SupervisorHooks,
    /// Holds the watchdog descriptor across engine restarts.
    fd_store: Option<FdStore>,
    programs: EnginePrograms,
    quick_deaths: u32,
    stopping: bool,
    again: bool,
}

impl Supervisor<'_> {
    fn start(&mut self) -> io::Result<Child> {
        let mut command =
            Command::new(self.programs.begin().as_ref().unwrap_or(&self.plan.program));
        command.arg0("latido").args(&self.plan.args);
        command.env(ENV, std::process::id().to_string());
        if let Some(fd_store) = &self.fd_store {
            let (name, value) = fd_store.variable();
            command.env(name, value);
        }
        if self.again {
            command.env(AGAIN, "1");
        }
        if self.plan.hold_back {
            signal::hold_back_in(&mut command, &FORWARDED);
        }
        // If this fails, the engine only takes longer to exit.
        let _closer = closer::prepare(&mut command);
        // With short timeouts every millisecond counts, so the new engine inherits the real-time
        // priority that the old one gave to this process.
        sched::inherited(|| command.spawn())
    }

    fn announce(&mut self, started: Instant) {
        if self.quick_deaths > 0 {
            let took = started.elapsed().as_secs_f64() * 1e3;
            let text = format!("engine restarted ({took:.1} ms); adopting running resources");
            self.hands.say(Level::Notice, &text);
        }
    }

    /// Forwards signals until the engine exits.
    fn wait_for_exit(&mut self, mut child: Child) -> ExitStatus {
        let pid = Pid::from_child(&child);
        let pidfd = rustix::process::pidfd_open(pid, PidfdFlags::empty()).ok();
        // Also watch the main thread (Linux 6.9 and later), which exits long before the others when
        // the engine is killed.
        let mut main = rustix::process::pidfd_open(pid, THREAD).ok();
        let after = |span| Instant::now() + span;
        let mut next = self.hands.begin().map(after);
        loop {
            // Check before the first wait too: the engine may have died before its pidfd was
            // opened.
            match child.try_wait() {
                Ok(Some(status)) => return status,
                Ok(None) => {}
                // The child was reaped elsewhere, so its exit code is unknown.
                Err(_) => return ExitStatus::from_raw(libc::SIGKILL),
            }
            let left = next.map(|at| at.saturating_duration_since(Instant::now()));
            self.wait(&[pidfd.as_ref(), main.as_ref()], left);
            if next.is_some_and(|at| Instant::now() >= at) {
                next = self.hands.look().map(after);
            }
            if main.as_ref().is_some_and(is_ready) {
                main = None;
                if let Some(priority) = sched::own() {
                    sched::hurry(child.id(), priority);
                }
            }
            while let Some(number) = self.signals.take() {
                self.pass_on(number, pid);
            }
            reap_orphans(pid);
        }
    }

    fn pass_on(&mut self, number: i32, engine: Pid) {
        let signal = match number {
            signal::TERMINATE | signal::INTERRUPT => {
                self.stopping = true;
                Signal::TERM
            }
            signal::HANGUP => Signal::HUP,
            signal::REPLACE if !self.stopping && self.choose_next_program() => Signal::USR2,
            _ => return,
        };
        // The child is not reaped yet, so its PID cannot have been reused.
        let _ = rustix::process::kill_process(engine, signal);
    }

    /// Returns whether the next engine has a new program.
    fn choose_next_program(&mut self) -> bool {
        let Some(path) = self.hands.next_program() else { return false };
        let (chosen, path) = (self.programs.offer(&path), path.display());
        match &chosen {
            Ok(()) => self.hands.say(Level::Notice, &format!("replacing the engine with {path}")),
            Err(why) => self.hands.say(Level::Error, &format!("cannot use {path}: {why}")),
        }
        chosen.is_ok()
    }

    /// Ends the trial of a new program. Returns whether the previous one takes its place.
    fn goes_back(&mut self, has_worked: bool, end: impl std::fmt::Display) -> bool {
        let goes_back = self.programs.end(has_worked) && !self.stopping;
        if goes_back {
            let text = format!("the new program has failed ({end}): using the previous one");
            self.hands.say(Level::Error, &text);
        }
        goes_back
    }

    /// Sleeps until a signal arrives, the engine exits, or the timeout expires.
    fn wait(&self, engine: &[Option<&OwnedFd>], at_most: Option<Duration>) {
        let limit = at_most.and_then(|time| Timespec::try_from(time).ok());
        let mut fds = vec![PollFd::from_borrowed_fd(self.signals.as_fd(), PollFlags::IN)];
        fds.extend(engine.iter().flatten().map(|fd| PollFd::new(*fd, PollFlags::IN)));
        let _ = poll(&mut fds, limit.as_ref());
    }

    /// Handles the engine's exit. Returns the supervisor's exit code, or `None` to restart the
    /// engine.
    fn handle_exit(&mut self, status: ExitStatus, lived: Duration) -> Option<u8> {
        let is_intended = status.success() || status.code() == Some(EXIT_AGAIN.into());
        if self.goes_back(is_intended || lived >= self.plan.patience.quick, status) {
            return None;
        }
        match status.code().and_then(|code| u8::try_from(code).ok()) {
            Some(0) => return Some(0),
            Some(EXIT_BUSY) => return Some(1),
            // Exit code 2 is a command-line usage error.
            Some(code @ (EXIT_CONFIG | EXIT_REFUSED | 2)) => {
                self.release("the engine cannot start: see above");
                return Some(if code == EXIT_CONFIG { self.plan.refused } else { 1 });
            }
            Some(EXIT_AGAIN) if !self.stopping => {
                self.quick_deaths = if lived < AGAIN_APART { self.quick_deaths + 1 } else { 0 };
                return self.back_off();
            }
            Some(_) | None => {}
        }
        let death = match (status.signal(), status.code()) {
            (Some(signal), _) => format!("the engine was killed by signal {signal}"),
            (None, code) => format!("the engine failed with code {}", code.unwrap_or(-1)),
        };
        if self.stopping {
            self.release(&format!("{death} during shutdown: services may still be running here"));
            return Some(1);
        }
        self.hands.say(Level::Error, &death);
        self.quick_deaths =
            if lived < self.plan.patience.quick { self.quick_deaths + 1 } else { 1 };
        self.back_off()
    }

    fn cannot_start(&mut self, error: &io::Error) -> Option<u8> {
        if self.goes_back(false, error) {
            return None;
        }
        let text = format!("cannot start {}: {error}", self.plan.program.display());
        match error.kind() {
            // Temporarily out of memory or processes.
            io::ErrorKind::OutOfMemory | io::ErrorKind::WouldBlock => {
                self.hands.say(Level::Error, &text);
                self.quick_deaths += 1;
                self.back_off()
            }
            _ => {
                self.release(&text);
                Some(1)
            }
        }
    }

    /// Waits before the next start, longer after each consecutive early crash.
    fn back_off(&mut self) -> Option<u8> {
        let policy = self.plan.patience;
        let excess = self.quick_deaths.checked_sub(policy.free + 1)?;
        let wait = Backoff { first: policy.first_wait, longest: policy.longest_wait }.nth(excess);
        if wait >= policy.release_from {
            let count = self.quick_deaths;
            self.release(&format!(
                "the engine died {count} times in a row; retrying in {} s",
                wait.as_secs_f64()
            ));
        }
        let until = Instant::now() + wait;
        while let Some(left) = until.checked_duration_since(Instant::now()) {
            // Keep enforcing leases: they expire even while no engine is running.
            let next_check = self.hands.look().unwrap_or(left);
            self.wait(&[], Some(left.min(next_check)));
            while let Some(number) = self.signals.take() {
                match number {
                    signal::TERMINATE | signal::INTERRUPT => {
                        self.release("stop requested while the engine was not running");
                        return Some(1);
                    }
                    // After `latido reload` the configuration may be fixed, so retry immediately.
                    signal::HANGUP => return None,
                    signal::REPLACE if self.choose_next_program() => return None,
                    _ => {}
                }
            }
        }
        None
    }

    fn release(&mut self, why: &str) {
        let done = match self.hands.release() {
            Ok(removed) if removed.is_empty() => "no floating addresses to remove".to_owned(),
            Ok(removed) => format!("addresses removed: {}", removed.join(", ")),
            Err(error) => format!("addresses could NOT be removed ({error}): remove them manually"),
        };
        self.hands.say(Level::Error, &format!("{why}; {done}"));
    }
}

fn is_ready(fd: &OwnedFd) -> bool {
    let mut fds = [PollFd::new(fd, PollFlags::IN)];
    poll(&mut fds, Some(&Timespec::default())).is_ok_and(|ready| ready > 0)
}

/// Reaps orphaned processes if the supervisor is PID 1, as in a container.
fn reap_orphans(engine: Pid) {
    if std::process::id() != 1 {
        return;
    }
    while let Some(ended) = signal::ended_child().and_then(Pid::from_raw) {
        if ended == engine {
            return;
        }
        let _ = rustix::process::waitpid(Some(ended), WaitOptions::NOHANG);
    }
}

#[cfg(test)]
mod tests;
