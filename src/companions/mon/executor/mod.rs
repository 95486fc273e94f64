//! The executor, a root process that reads mon's files and runs monitors and alerts as their
//! configured users.
//!
//! It talks only to the engine and the watcher. The watcher faces the network and is not trusted: a
//! job names a service, and only the programs configured for that service are run.
mod alerts;
mod programs;

use super::alert::Alert;
use super::scheduler::{MonitorRun, RunResult};
use super::watcher::{log_line, spawn};
use latido_api::Client;
use latido_api::companion::{self, AfterEngine, CompanionExit, Privileges};
use latido_api::watched::{self, MonitorSettings};
use latido_config::monitor::{Auth, MonPlan, MonitorBy, complete_plan};
use latido_config::{Diagnostic, plan_of};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::process::{self, ChildExit, Launch, wait_readable};
use latido_platform::thread::lock;
use serde::{Deserialize, Serialize};
use std::io::{BufRead, BufReader, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// The maximum job size, in bytes.
const JOB_MAX: u64 = 4 << 20;
/// Maximum number of concurrent jobs. The watcher's own limits are lower.
const JOBS_MAX: usize = 256;
/// A file in the runtime directory that exists if the startup alerts were sent since boot.
const STARTED: &str = "monitor-started";
/// The watcher's memory limit, including thread stacks.
const WATCHER_BYTES: u64 = 512 << 20;

/// The kind of a job.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum ExecTask {
    /// Load the configuration, skipping invalid parts. The output is a [`LoadedPlan`].
    #[default]
    Begin,
    /// Load the configuration only if it has no errors.
    Renew,
    /// Validate the configuration without applying it.
    Examine,
    Monitor,
    Alert,
    /// Append lines to `historicfile`.
    History,
    /// Append lines to `dtlogfile`.
    Downtimes,
}

/// A request from the watcher.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct ExecJob {
    pub(super) number: u64,
    pub(super) task: ExecTask,
    /// The job's arguments. A monitor uses the service, hosts and variables; a log uses `output`.
    pub(super) alert: Alert,
}

impl ExecJob {
    pub(super) fn of(task: ExecTask) -> ExecJob {
        ExecJob { task, ..ExecJob::default() }
    }

    pub(super) fn for_monitor(question: &MonitorRun) -> ExecJob {
        let MonitorRun { watch, service, hosts, variables } = question.clone();
        let alert = Alert { watch, service, hosts, variables, ..Alert::default() };
        ExecJob { alert, ..ExecJob::of(ExecTask::Monitor) }
    }
}

/// The configuration that the executor has loaded.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct LoadedPlan {
    /// Incremented on each load.
    pub(super) number: u64,
    /// The whole plan, in the syntax of `latido.toml`.
    pub(super) plan: String,
    pub(super) auth: Option<Auth>,
    /// The `monitor` lines that use a built-in monitor.
    pub(super) builtin: Vec<String>,
    /// The errors in the parts that were skipped.
    pub(super) errors: Vec<String>,
    /// Whether to send the startup alerts.
    pub(super) starting: bool,
}

impl LoadedPlan {
    pub(super) fn read(text: &str) -> Result<LoadedPlan, String> {
        serde_json::from_slice(text.as_bytes()).map_err(|_| text.to_owned())
    }
}

struct Executor {
    settings: MonitorSettings,
    /// The current plan and its [`LoadedPlan::number`].
    plan: Mutex<(Arc<MonPlan>, u64)>,
    answers: Mutex<UnixStream>,
}

/// Runs the executor, whose standard input is connected to the engine. Returns the exit code.
pub fn run() -> u8 {
    let work = |client: Client, settings| {
        run_with_watcher(client.into_stream(), settings)
            .unwrap_or_else(|why| CompanionExit::Failed(why.to_string()))
    };
    let root = |_: &_| Privileges::RootForPrograms;
    companion::main(c"latido-keeper", AfterEngine::Finishes, Client::monitor_settings, root, work)
}

fn run_with_watcher(
    engine: UnixStream,
    settings: MonitorSettings,
) -> Result<CompanionExit, Box<dyn std::error::Error>> {
    let _turn = watched::take_turn(&settings.runtime, &|| log_line(""));
    let (ours, theirs) = UnixStream::pair()?;
    let mut command = Command::new("/proc/self/exe");
    command.arg0("latido").args(["monitor", "watcher"]);
    let log = std::io::stdout();
    // The type of the `RLIMIT_*` constants differs between C libraries.
    #[allow(clippy::unnecessary_cast)]
    let limits = [(libc::RLIMIT_DATA as u32, WATCHER_BYTES)];
    let (errors, output) = (Some(log.as_fd()), Some(theirs.into()));
    let launch = Launch { limits: &limits, output, errors, ..Launch::reading(engine) };
    let (mut watcher, _) = process::spawn(command, launch)?;
    let answers = Mutex::new(ours.try_clone()?);
    serve(&Arc::new(Executor { settings, plan: Mutex::default(), answers }), ours);
    wait_readable(&[watcher.fd()], Some(Duration::from_secs(1)));
    match watcher.ended() {
        Some(ChildExit::Exited(0)) => Ok(CompanionExit::Ended),
        Some(ChildExit::Signalled(signal)) => Err(format!("was killed by signal {signal}").into()),
        // The watcher has printed the reason itself.
        _ => Ok(CompanionExit::Failed(String::new())),
    }
}

/// Runs each job on its own thread, until the watcher exits.
fn serve(executor: &Arc<Executor>, jobs: UnixStream) {
    let mut jobs = BufReader::new(jobs);
    loop {
        let mut line = Vec::new();
        let _ = jobs.by_ref().take(JOB_MAX).read_until(b'\n', &mut line);
        let Ok(job) = serde_json::from_slice::<ExecJob>(&line) else { return };
        let (number, worker) = (job.number, executor.clone());
        let work = move || worker.answer(number, &worker.work(&job));
        if Arc::strong_count(executor) > JOBS_MAX || !spawn("job", work) {
            executor.answer(number, &RunResult::not_run(msg!(watch_no_thread)));
        }
    }
}

impl Executor {
    fn answer(&self, number: u64, outcome: &RunResult) {
        let mut line = serde_json::to_vec(&(number, outcome)).unwrap_or_default();
        line.push(b'\n');
        let _ = lock(&self.answers).write_all(&line);
    }

    fn work(&self, job: &ExecJob) -> RunResult {
        let plan = lock(&self.plan).0.clone();
        let done = match job.task {
            ExecTask::Begin | ExecTask::Renew | ExecTask::Examine => self.read(job.task),
            ExecTask::Monitor => programs::monitor(&plan, &job.alert),
            ExecTask::Alert => alerts::send(&plan, &job.alert, &self.settings.runtime),
            ExecTask::History => alerts::log(&plan, "historicfile", &job.alert.output),
            ExecTask::Downtimes => alerts::log(&plan, "dtlogfile", &job.alert.output),
        };
        done.unwrap_or_else(RunResult::not_run)
    }

    fn read(&self, task: ExecTask) -> Result<RunResult, Message> {
        let MonitorSettings { plan, source, groups, runtime, .. } = &self.settings;
        let (plan, mut found) = complete_plan(&plan_of(plan)?, source, Some(groups));
        let (auth, more) = Auth::of(&plan);
        found.extend(more);
        let errors = found.iter().filter(|it| it.is_error()).map(Diagnostic::to_string);
        let errors: Vec<String> = errors.collect();
        match task {
            ExecTask::Renew | ExecTask::Examine if !errors.is_empty() => {
                return Err(errors.join("\n").into());
            }
            ExecTask::Examine => return Ok(RunResult::of(0, String::new())),
            _ => found.iter().for_each(|found| log_line(&found.to_string())),
        }
        let mut builtin: Vec<String> = Vec::new();
        for line in plan.services().filter_map(|(_, service)| service.settings.text("monitor")) {
            if !builtin.iter().any(|known| known == line)
                && matches!(plan.monitor_by(line), Ok((MonitorBy::Builtin(_), _)))
            {
                builtin.push(line.to_owned());
            }
        }
        let starting = std::fs::File::create_new(runtime.join(STARTED)).is_ok()
            || (task == ExecTask::Renew && plan.settings.is_on("startupalerts_on_reset"));
        let mut current = lock(&self.plan);
        let loaded = LoadedPlan {
            number: current.1 + 1,
            plan: plan.tables(),
            auth,
            builtin,
            errors,
            starting,
        };
        *current = (Arc::new(plan), loaded.number);
        let output = serde_json::to_vec(&loaded).map_err(|error| error.to_string())?;
        let output = String::from_utf8_lossy(&output).into_owned();
        Ok(RunResult { exit: Some(0), output, ..RunResult::default() })
    }
}
