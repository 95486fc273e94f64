//! Execution of external monitor and alert programs as specified in mon(8), "MONITOR PROGRAMS".
use crate::alert::Alert;
use crate::monitors;
use crate::scheduler::RunResult;
use latido_config::format_duration;
use latido_config::monitor::{MonPlan, Service, Watch};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::permissions::reject_untrusted;
use latido_platform::process::{ChildExit, Launch, file_of, spawn};
use latido_platform::runner::CapturedOutput;
use latido_platform::thread::lock;
use latido_platform::user::User;
use latido_platform::user_program;
use std::path::Path;
use std::process::Command;
use std::sync::Mutex;
use std::time::{Duration, Instant};

/// The default `timeout` of a program, in seconds.
const DEFAULT_TIMEOUT: u64 = 300;
/// How long a user lookup is cached. It is slow because it reads all groups.
const USER_CACHE_TTL: Duration = Duration::from_secs(10);
/// Added to the signal number to form the exit code of a killed program, as in a shell.
const EXIT_SIGNAL_BASE: i32 = 128;
/// The exit code after a timeout, as in timeout(1).
const EXIT_TIMEOUT: i32 = 124;

/// A job, and the configured service that it belongs to.
pub(super) struct ServiceCall<'a> {
    plan: &'a MonPlan,
    watch: &'a Watch,
    pub(super) service: &'a Service,
    job: &'a Alert,
}

#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ProgramRole {
    /// Its child processes are killed when it exits.
    Monitor,
    /// Its child processes keep running, so that it can start a server.
    Alert,
}

impl<'a> ServiceCall<'a> {
    pub(super) fn of(plan: &'a MonPlan, job: &'a Alert) -> Result<ServiceCall<'a>, Message> {
        let found = plan.watch(&job.watch).zip(plan.service(&job.watch, &job.service));
        let (watch, service) = found.ok_or_else(|| msg!(watch_not_configured))?;
        Ok(ServiceCall { plan, watch, service, job })
    }

    /// The job's hosts, restricted to those configured for the watch.
    pub(super) fn hosts(&self) -> Vec<String> {
        self.watch.hosts.iter().filter(|host| self.job.hosts.contains(host)).cloned().collect()
    }

    /// A command with mon's environment variables.
    pub(super) fn command(&self, program: &Path) -> Command {
        let mut command = user_program::command(program);
        command.envs(self.service.environment.iter().filter_map(|line| line.split_once('=')));
        for (name, value) in self.job.variables.iter().filter(|(name, _)| is_mon_variable(name)) {
            command.env(name, value.replace('\0', " "));
        }
        command.env("MON_GROUP", &self.watch.name).env("MON_SERVICE", &self.service.name);
        command.envs(self.service.settings.text("description").map(|it| ("MON_DESCRIPTION", it)));
        for keyword in ["statedir", "logdir", "cfbasedir"] {
            command.env(format!("MON_{}", keyword.to_ascii_uppercase()), self.plan.path(keyword));
        }
        command
    }

    /// Runs the command with `input` on standard input, and waits for it to exit.
    pub(super) fn run(
        &self,
        mut command: Command,
        input: &str,
        role: ProgramRole,
    ) -> Result<RunResult, Message> {
        let user = user(self.plan, role)?;
        let program = user_program::program_of(&command).to_string_lossy().into_owned();
        if user.as_ref().is_some_and(|user| user.uid == 0) {
            let named = |why| Message::join([(&program).into(), why], " ");
            reject_untrusted(Path::new(&program)).map_err(named)?;
        }
        command.envs(user.iter().flat_map(User::environment));
        let start =
            |input| spawn(command, Launch { user: user.as_ref(), ..Launch::reading(input) });
        let started = file_of(input.as_bytes()).and_then(start);
        let (mut child, pipe) = started.map_err(|error| match &user {
            Some(user) => msg!(answer_cannot_run_as, program, user = user.name, error),
            None => msg!(answer_cannot_run, program, error),
        })?;
        let timeout =
            Duration::from_secs(self.plan.settings.seconds("timeout").unwrap_or(DEFAULT_TIMEOUT));
        let mut output = CapturedOutput::head(pipe, RunResult::LONGEST);
        let end = child.run_until(Instant::now() + timeout, Duration::ZERO, &mut output);
        match (end, role) {
            (None, _) | (_, ProgramRole::Alert) => {}
            // Most monitors leave no children, so avoid the costly scan of all processes.
            _ if !output.is_open() => child.kill_group(),
            _ => _ = child.kill(Duration::ZERO),
        }
        let output = self.service.secrets().hide(&output.text());
        let broken =
            |code, why| RunResult::of(code, format!("{why}\n{output}")).with_messages([why]);
        Ok(match end {
            Some(ChildExit::Exited(code)) => RunResult::of(code, output),
            Some(ChildExit::Signalled(signal)) => {
                broken(EXIT_SIGNAL_BASE + signal, msg!(monitor_killed, program, signal))
            }
            None => {
                let time = format_duration(timeout);
                broken(EXIT_TIMEOUT, msg!(monitor_too_slow, program, time))
            }
        })
    }
}

fn is_mon_variable(name: &str) -> bool {
    name.starts_with("MON_") && name.chars().all(|c| c.is_ascii_uppercase() || c == '_')
}

/// The user to run programs as, or `None` if this process is not root.
pub(super) fn user(plan: &MonPlan, role: ProgramRole) -> Result<Option<User>, Message> {
    /// The configured name, the user found, and the time of the lookup.
    type CachedUser = (Option<String>, User, Instant);
    static CACHE: Mutex<[Option<CachedUser>; 2]> = Mutex::new([None, None]);
    if !rustix::process::geteuid().is_root() {
        return Ok(None);
    }
    let own = plan.settings.text("alert_user").filter(|_| role == ProgramRole::Alert);
    let name = own.or(plan.settings.text("user"));
    let cached = &mut lock(&CACHE)[role as usize];
    let is_good = |it: &&CachedUser| it.0.as_deref() == name && it.2.elapsed() < USER_CACHE_TTL;
    if let Some((_, user, _)) = cached.as_ref().filter(is_good) {
        return Ok(Some(user.clone()));
    }
    let user = match name {
        Some(name) => User::lookup(name, None)?,
        // Default to the user `mon`, who owns mon's directories on Debian.
        None => User::local("mon").map_or_else(User::unprivileged, Ok)?,
    };
    *cached = Some((name.map(str::to_owned), user.clone(), Instant::now()));
    Ok(Some(user))
}

/// Runs the monitor of a service.
pub(super) fn monitor(plan: &MonPlan, job: &Alert) -> Result<RunResult, Message> {
    let call = ServiceCall::of(plan, job)?;
    if let Some(check) = &call.service.check {
        return Ok(monitors::run_check(
            check,
            &call.hosts(),
            user(plan, ProgramRole::Monitor)?.as_ref(),
        ));
    }
    let line = call.service.settings.text("monitor").unwrap_or_default();
    // Also reached for a built-in monitor that falls back to mon's program of the same name.
    plan.monitor_by(line)?;
    let found = plan.monitor_program(line).map_err(|_| msg!(monitor_gone));
    let (program, arguments, with_hosts) = found?;
    let mut command = call.command(&program);
    command.args(arguments).args(call.hosts().iter().filter(|_| with_hosts));
    call.run(command, "", ProgramRole::Monitor)
}
