//! `[[program]]`, Heartbeat's `respawn`: programs that run alongside the daemon on every node,
//! regardless of group ownership.
//!
//! One thread starts them, restarts them when they exit, and stops them with the daemon. When the
//! engine dies or restarts, the kernel signals them to exit; the next engine waits for that and
//! restarts them.
use latido_api::problems::ProblemKind;
use latido_config::{NodeConfig, Program};
use latido_core::id::GroupId;
use latido_core::tracking::GroupRole;
use latido_driver::state::{Conditions, Defects};
use latido_messages::{Message, msg};
use latido_node::hooks::{HookSettings, NotifyCall};
use latido_node::logging::Logger;
use latido_platform::backoff::Backoff;
use latido_platform::gate::Tag;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, Launch, Orphaned, Wake, spawn, wait_readable};
use latido_platform::process_tree::Family;
use latido_platform::supervised::{RespawnPolicy, SupervisedChild};
use latido_platform::threads;
use latido_platform::user::User;
use latido_platform::user_program;
use log::{Level, error, info, warn};
use rustix::fd::AsFd;
use std::ffi::OsString;
use std::io;
use std::os::unix::fs::MetadataExt;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The variable that passes the runtime directory to child processes and Heartbeat's commands.
pub const RUNTIME_DIR: &str = "LATIDO_RUNTIME_DIR";

/// The exit code by which a program asks not to be restarted.
const NOT_AGAIN: i32 = 100;
/// A program that exits sooner than this after its start has exited early.
const QUICK: Duration = Duration::from_secs(30);
/// A program is not restarted after more consecutive early exits than this.
const QUICK_MAX: u32 = 10;
/// Back-off from the second early exit on; the first restart is immediate.
const PAUSES: Backoff = Backoff::millis(100, 10_000);
/// A step is the number of consecutive early exits.
const RESTART: RespawnPolicy = RespawnPolicy {
    pause: |step| step.checked_sub(2).map_or(Duration::ZERO, |step| PAUSES.nth(step)),
    first_step: 1,
    stable_after: QUICK,
    silence: None,
};
/// A program that ignores SIGTERM is killed after this time.
const GRACE: Duration = Duration::from_secs(5);
/// Interval between checks whether an abandoned program's file has changed.
const FILE_POLL: Duration = Duration::from_secs(2);
/// Polling interval for exits on kernels without pidfd (before 5.3).
const TICK: Duration = Duration::from_millis(100);
/// The file in the runtime directory with the number of programs, so that the next engine can find
/// their leftover processes.
const NOTE: &str = "programs";
/// A condition that every group needs. It is bad from the death of a `failfast` program until all
/// such programs are stable again.
pub(crate) const FAILFAST: &str = "failfast";

/// The context passed to scripts.
pub(crate) fn who(config: &NodeConfig, me: usize) -> latido_resource::NodeContext<'_> {
    let ha_dir = config.source.is_heartbeat().then(|| config.source.path());
    let node = config.nodes.get(me).map_or("", String::as_str);
    latido_resource::NodeContext { node, ha_dir, rule: config.rule }
}

/// Additional environment for scripts: the runtime directory and the configured variables.
pub(crate) fn for_scripts(config: &NodeConfig, runtime: &Path) -> Vec<(String, String)> {
    let place = (RUNTIME_DIR.to_owned(), runtime.display().to_string());
    std::iter::once(place).chain(config.environment.iter().cloned()).collect()
}

/// The groups that have notify programs on this node, each with the role that was queued last.
pub(crate) type NotifiedGroups = Vec<(GroupId, Option<GroupRole>)>;

pub(crate) fn notified_groups(config: &NodeConfig, me: usize) -> NotifiedGroups {
    let all = GroupId::all().zip(&config.groups);
    all.filter(|it| !config.notify_programs(it.1, me).is_empty()).map(|it| (it.0, None)).collect()
}

/// The external programs that run for the lifetime of an engine.
pub(crate) struct Programs {
    runtime: PathBuf,
    /// The environment of hooks and programs.
    environment: Vec<(String, String)>,
    defects: Defects,
    conditions: Conditions,
    end: Arc<(Wake, AtomicBool)>,
    thread: Option<JoinHandle<()>>,
}

impl Programs {
    /// Enables hooks; the programs follow with [`start`](Self::start). Also returns this node's
    /// table of conditions.
    ///
    /// # Errors
    /// Cannot open a file descriptor.
    pub(crate) fn new(
        config: &NodeConfig,
        me: usize,
        (runtime, logger): (&Path, &Logger),
        defects: &Defects,
    ) -> io::Result<(Programs, Conditions)> {
        let who = who(config, me);
        let mut environment = latido_resource::environment(who.node, who.ha_dir);
        environment.push(("LATIDO_NODE".to_owned(), who.node.to_owned()));
        environment.extend(for_scripts(config, runtime));
        let runner = |lock| {
            // The runner process does not inherit this environment.
            let text = |(name, value): (OsString, OsString)| {
                Some((name.into_string().ok()?, value.into_string().ok()?))
            };
            let own = std::env::vars_os().filter_map(text);
            HookSettings {
                environment: own.chain(environment.iter().cloned()).collect(),
                lock: runtime.join(lock),
                node: who.node.to_owned(),
                ..HookSettings::default()
            }
        };
        if let Some(latido_config::Hooks { program, timeout, events }) = config.hooks.clone() {
            logger.call(HookSettings { program, timeout, events, ..runner("hooks") });
        }
        let notify = NotifyCall::all(config, me);
        if !notify.is_empty() {
            logger.call(HookSettings { notify, ..runner("notify") });
        }
        let (runtime, defects) = (runtime.to_owned(), defects.clone());
        let conditions = Conditions::default();
        let end = Arc::new((Wake::new()?, AtomicBool::new(false)));
        let shared = conditions.clone();
        let programs = Programs { runtime, environment, defects, conditions, end, thread: None };
        Ok((programs, shared))
    }

    /// Starts the configured programs, if any.
    ///
    /// # Errors
    /// Cannot start a thread.
    pub(crate) fn start(&mut self, config: &NodeConfig) -> io::Result<()> {
        let note = self.runtime.join(NOTE);
        let before = std::fs::read_to_string(&note).ok().and_then(|text| text.trim().parse().ok());
        let before: usize = before.unwrap_or(0);
        if !config.programs.iter().any(|program| program.failfast) {
            self.conditions.forget(FAILFAST);
        }
        if config.programs.is_empty() && before == 0 {
            return Ok(());
        }
        let tag = Tag::of_directory(&self.runtime).to_string();
        let jobs = config.programs.iter().enumerate();
        let jobs =
            jobs.map(|(index, program)| ProgramJob::new(program.clone(), family(&tag, index)));
        let runner = ProgramRunner {
            jobs: jobs.collect(),
            gone: (config.programs.len()..before).map(|index| family(&tag, index)).collect(),
            environment: self.environment.clone(),
            note,
            defects: self.defects.clone(),
            conditions: self.conditions.clone(),
            died: None,
            end: self.end.clone(),
        };
        self.thread = Some(threads::PROGRAMS.start(move || runner.run())?);
        Ok(())
    }

    /// On an `orderly` shutdown, stops the programs and waits. Otherwise leaves that to the next
    /// engine, which can then start sooner.
    pub(crate) fn end(self, orderly: bool, logger: &Logger) {
        if !orderly {
            return;
        }
        self.end.1.store(true, Ordering::Release);
        self.end.0.set();
        if let Some(thread) = self.thread {
            // A panic has already been printed.
            let _ = thread.join();
        }
        logger.part();
    }
}

fn family(tag: &str, index: usize) -> Family {
    Family::new(tag, &format!("program.{index}"))
}

/// One program.
struct ProgramJob {
    program: Program,
    family: Family,
    child: SupervisedChild,
    state: ProgramState,
}

#[derive(Debug)]
enum ProgramState {
    /// Running, or waiting for its next start.
    Supervised,
    /// The program asked not to be restarted.
    Done,
    /// The program exited too often. Contains the reason, and the state of the program's file at
    /// that time.
    GivenUp(Message, Option<FileState>),
}

/// File metadata that changes when a program is fixed or installed.
type FileState = (u64, i64, i64);

/// What to do after an exit.
#[derive(Debug, PartialEq, Eq)]
enum RestartDecision {
    Again(Duration),
    Never,
    TooFast,
}

/// Schedules a restart if there is to be one. `exit` is `None` if the program could not be started.
fn schedule_restart(
    child: &mut SupervisedChild,
    exit: Option<ChildExit>,
    uptime: Duration,
) -> RestartDecision {
    if exit == Some(ChildExit::Exited(NOT_AGAIN)) {
        return RestartDecision::Never;
    }
    child.reset_if_stable(uptime);
    match child.step() {
        0..=QUICK_MAX => RestartDecision::Again(child.back_off()),
        _ => RestartDecision::TooFast,
    }
}

impl ProgramJob {
    fn new(program: Program, family: Family) -> ProgramJob {
        let child = SupervisedChild::new(RESTART);
        ProgramJob { program, family, child, state: ProgramState::Supervised }
    }

    fn path(&self) -> &str {
        self.program.command.first().map_or("", String::as_str)
    }

    fn file(&self) -> Option<FileState> {
        let meta = std::fs::metadata(self.path()).ok()?;
        Some((meta.ino(), meta.ctime(), meta.ctime_nsec()))
    }

    fn spawn(&self, environment: &[(String, String)]) -> Result<(Child, ScriptOutput), Message> {
        let path = self.path();
        let user = self.program.user.as_deref().map(|user| User::lookup(user, None)).transpose()?;
        if user.as_ref().is_none_or(|user| user.uid == 0) {
            latido_platform::permissions::reject_untrusted_command(&self.program.command)?;
        }
        let mut command = user_program::command(path);
        command.args(&self.program.command[1..]).envs(environment.iter().cloned());
        if let Some(user) = &user {
            command.env("USER", &user.name).env("LOGNAME", &user.name).env("HOME", &user.home);
        }
        self.family.enter();
        let (family, orphaned) = (Some(&self.family), Orphaned::Terminated);
        let launch = Launch { family, user: user.as_ref(), orphaned, ..Launch::default() };
        let started = spawn(command, launch);
        let (child, pipe) = started.map_err(|error| msg!(program_cannot_run, error))?;
        Ok((child, ScriptOutput::new(pipe, "program", path.to_owned(), Level::Info)))
    }

    /// Starts the program if it is due. Returns the reason if that fails.
    fn start_if_due(&mut self, environment: &[(String, String)]) -> Option<Message> {
        match &self.state {
            ProgramState::Supervised if self.child.is_due() => {}
            ProgramState::GivenUp(_, file) if self.file() != *file => {
                info!("program {}: its file has changed; restarting", self.path());
                (self.child, self.state) =
                    (SupervisedChild::new(RESTART), ProgramState::Supervised);
            }
            _ => return None,
        }
        match self.spawn(environment) {
            Ok((child, output)) => {
                self.child.started(child, output);
                None
            }
            Err(why) => self.handle_exit(None, Duration::ZERO, &why),
        }
    }

    /// Reads the program's output and checks whether it has exited. Returns the reason if so.
    fn reap(&mut self) -> Option<Message> {
        let run = self.child.poll().ended?;
        let end = run.exit?;
        let mut how = run.explain(match end {
            ChildExit::Exited(code) => msg!(program_exit_code, code),
            ChildExit::Signalled(signal) => msg!(program_exit_signal, signal),
        });
        if !self.family.is_empty() {
            // Kill the processes left behind, or a restart would create a second instance.
            self.family.kill();
            how = msg!(program_daemonized, how);
        }
        self.handle_exit(Some(end), run.uptime, &how)
    }

    fn handle_exit(
        &mut self,
        end: Option<ChildExit>,
        uptime: Duration,
        how: &Message,
    ) -> Option<Message> {
        let path = self.path().to_owned();
        self.state = match schedule_restart(&mut self.child, end, uptime) {
            RestartDecision::Never => {
                info!("program {path}: exited with code {NOT_AGAIN}; not restarting");
                self.state = ProgramState::Done;
                return None;
            }
            RestartDecision::Again(_) => {
                warn!("program {path}: {how}; restarting");
                ProgramState::Supervised
            }
            RestartDecision::TooFast => {
                error!("program {path}: respawning too fast: {how}; not restarting");
                ProgramState::GivenUp(how.clone(), self.file())
            }
        };
        Some(msg!(labelled, label = path, text = how))
    }

    /// Returns the deadline for the next check of the program.
    fn due(&self) -> Option<Instant> {
        match &self.state {
            ProgramState::Supervised => {
                self.child.start_at().or(self.child.stable_at().filter(|at| *at > Instant::now()))
            }
            ProgramState::GivenUp(..) => Some(Instant::now() + FILE_POLL),
            ProgramState::Done => None,
        }
    }

    /// Whether the program has run long enough to count as stable, or has finished.
    fn is_stable(&self) -> bool {
        match &self.state {
            ProgramState::Supervised => {
                self.child.stable_at().is_some_and(|at| at <= Instant::now())
            }
            ProgramState::Done => true,
            ProgramState::GivenUp(..) => false,
        }
    }
}

/// Supervises all programs.
struct ProgramRunner {
    jobs: Vec<ProgramJob>,
    /// Leftover processes of programs that are no longer configured.
    gone: Vec<Family>,
    environment: Vec<(String, String)>,
    note: PathBuf,
    defects: Defects,
    conditions: Conditions,
    /// A description of the recent exit of a `failfast` program, if any.
    died: Option<Message>,
    end: Arc<(Wake, AtomicBool)>,
}

impl ProgramRunner {
    fn run(mut self) {
        // If this fails, the next engine finds only the processes of its own configured programs.
        let _ = std::fs::write(&self.note, self.jobs.len().max(self.gone.len()).to_string());
        self.clear();
        std::mem::take(&mut self.gone).iter().for_each(Family::leave);
        let _ = std::fs::write(&self.note, self.jobs.len().to_string());
        while !self.end.1.load(Ordering::Acquire) {
            for index in 0..self.jobs.len() {
                let job = &mut self.jobs[index];
                let died = job.reap().or_else(|| job.start_if_due(&self.environment));
                if let Some(why) = died.filter(|_| self.jobs[index].program.failfast) {
                    let _ = self.conditions.set(FAILFAST, true, &why, None);
                    self.died = Some(why);
                }
            }
            self.report();
            self.wait();
        }
        self.clear();
        self.jobs.iter_mut().for_each(|job| {
            job.reap();
            job.family.leave();
        });
        let _ = std::fs::remove_file(&self.note);
    }

    /// Stops all programs, including those of an earlier engine.
    fn clear(&mut self) {
        let all = || self.jobs.iter().map(|job| &job.family).chain(&self.gone);
        let left = || all().filter(|family| !family.is_empty());
        left().for_each(Family::terminate);
        let until = Instant::now() + GRACE;
        while left().next().is_some() {
            if Instant::now() >= until {
                left().for_each(Family::kill);
                return;
            }
            std::thread::sleep(Duration::from_millis(10));
        }
    }

    /// Updates the defects and the `failfast` condition.
    fn report(&mut self) {
        let mut failfast = self.jobs.iter().filter(|job| job.program.failfast);
        if failfast.all(ProgramJob::is_stable) {
            self.died = None;
            self.conditions.forget(FAILFAST);
        }
        let given_up = self.jobs.iter().filter_map(|job| match &job.state {
            ProgramState::GivenUp(why, _) => {
                let path = job.path();
                Some(msg!(program_given_up, path, why))
            }
            _ => None,
        });
        let handed =
            self.died.iter().map(|why| msg!(program_failfast, why, seconds = QUICK.as_secs()));
        let all: Vec<Message> = given_up.chain(handed).collect();
        match all.is_empty() {
            true => self.defects.clear((ProblemKind::Program, "")),
            false => _ = self.defects.set((ProblemKind::Program, ""), Message::join(all, ". ")),
        }
    }

    fn wait(&self) {
        let now = Instant::now();
        let mut limit = self.jobs.iter().filter_map(ProgramJob::due).min();
        let mut fds = vec![Some(self.end.0.as_fd())];
        for child in self.jobs.iter().map(|job| &job.child).filter(|child| child.is_running()) {
            if child.exit_fd().is_none() {
                limit = Some(limit.map_or(now + TICK, |at| at.min(now + TICK)));
            }
            fds.extend([child.exit_fd(), child.output_fd()]);
        }
        wait_readable(&fds, limit.map(|at| at.saturating_duration_since(now)));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn restarts_end_after_ten_early_exits_or_exit_code_100() {
        let (mut child, crash) = (SupervisedChild::new(RESTART), Some(ChildExit::Signalled(11)));
        let mut next = |exit, uptime| schedule_restart(&mut child, exit, uptime);
        let second = Duration::from_secs(1);
        let mut pauses = Vec::new();
        while let RestartDecision::Again(pause) = next(crash, second) {
            pauses.push(pause);
        }
        assert_eq!(pauses.len(), 10, "the eleventh is too much");
        assert!(pauses[0].is_zero() && pauses.windows(2).all(|pair| pair[0] <= pair[1]));
        // A longer run resets the count.
        assert_eq!(next(crash, QUICK), RestartDecision::Again(Duration::ZERO));
        assert_eq!(next(None, Duration::ZERO), RestartDecision::Again(Duration::ZERO));
        assert_eq!(next(Some(ChildExit::Exited(0)), second), RestartDecision::Again(PAUSES.first));
        assert_eq!(next(Some(ChildExit::Exited(100)), second), RestartDecision::Never);
    }
}
