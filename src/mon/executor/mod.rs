//! The executor, the process with root's rights: reads mon's files, and runs monitors and alerts as
//! their users.
//!
//! It speaks to nobody but the engine and its watcher, and does not trust the watcher, which faces
//! the network: a job names a service, and only what the files say of that service is run.
mod alerts;
mod programs;

use super::alert::Alert;
use super::scheduler::{MonitorRun, RunResult};
use super::watcher::{say, spawn};
use latido_api::Client;
use latido_api::companion::{self, AfterEngine, CompanionExit, Privileges};
use latido_api::watched::{self, MonitorSettings};
use latido_config::monitor::{Auth, MonPlan, MonitorBy, complete_plan};
use latido_config::{Diagnostic, plan_of};
use latido_messages::Message;
use latido_messages::msg;
use latido_platform::process::{ChildExit, Launch, spawn_between, wait_readable};
use latido_platform::thread::lock;
use serde::{Deserialize, Serialize};
use std::io::{BufRead, BufReader, Read, Write};
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::os::unix::process::CommandExt;
use std::process::Command;
use std::sync::{Arc, Mutex};
use std::time::Duration;

/// Longest job, in bytes.
const JOB_MAX: u64 = 4 << 20;
/// Jobs under way at once: more than a watcher ever gives.
const JOBS_MAX: usize = 256;
/// In the runtime directory: the startup alerts were sent since this machine's start.
const STARTED: &str = "monitor-started";
/// Bytes of the watcher's memory, the stacks of its threads included.
const WATCHER_BYTES: u64 = 512 << 20;

/// What a job is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(super) enum ExecTask {
    /// Read the files, and go by what can be used of them. The output is a [`LoadedPlan`].
    #[default]
    Begin,
    /// The same, but only if all of it can be used.
    Renew,
    /// Say only whether it can.
    Examine,
    Monitor,
    Alert,
    /// Add lines to `historicfile`.
    History,
    /// Add lines to `dtlogfile`.
    Downtimes,
}

/// What the watcher asks for.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct ExecJob {
    pub(super) number: u64,
    pub(super) task: ExecTask,
    /// The alert. For a monitor: its service, hosts and variables. For a file: its output.
    pub(super) alert: Alert,
}

impl ExecJob {
    pub(super) fn of(task: ExecTask) -> ExecJob {
        ExecJob { task, ..ExecJob::default() }
    }

    pub(super) fn asking(question: &MonitorRun) -> ExecJob {
        let MonitorRun { watch, service, hosts, variables } = question.clone();
        let alert = Alert { watch, service, hosts, variables, ..Alert::default() };
        ExecJob { alert, ..ExecJob::of(ExecTask::Monitor) }
    }
}

/// What the files say.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
pub(super) struct LoadedPlan {
    /// Counts the readings.
    pub(super) number: u64,
    /// The whole plan, as `latido.toml` would have it.
    pub(super) plan: String,
    pub(super) auth: Option<Auth>,
    /// The `monitor` lines for which no program is run.
    pub(super) builtin: Vec<String>,
    /// What could not be used.
    pub(super) errors: Vec<String>,
    /// The startup alerts are to be sent.
    pub(super) starting: bool,
}

impl LoadedPlan {
    pub(super) fn read(text: &str) -> Result<LoadedPlan, String> {
        serde_json::from_str(text).map_err(|_| text.to_owned())
    }
}

struct Executor {
    settings: MonitorSettings,
    /// The plan in force, and how often the files were read.
    plan: Mutex<(Arc<MonPlan>, u64)>,
    answers: Mutex<UnixStream>,
}

/// The process itself. Its standard input leads to the engine. Returns the exit code.
pub fn run() -> u8 {
    let work = |client: Client, settings| {
        keep(client.into_stream(), settings)
            .unwrap_or_else(|why| CompanionExit::Failed(why.to_string()))
    };
    let root = |_: &_| Privileges::RootForPrograms;
    companion::main(c"latido-keeper", AfterEngine::Finishes, Client::monitor_settings, root, work)
}

fn keep(
    engine: UnixStream,
    settings: MonitorSettings,
) -> Result<CompanionExit, Box<dyn std::error::Error>> {
    let _turn = watched::take_turn(&settings.runtime, &|| say(""));
    let (ours, theirs) = UnixStream::pair()?;
    let mut command = Command::new("/proc/self/exe");
    command.arg0("latido").args(["monitor", "watcher"]);
    let log = std::io::stdout();
    // The type of a limit's number differs between C libraries.
    #[allow(clippy::unnecessary_cast)]
    let limits = [(libc::RLIMIT_DATA as u32, WATCHER_BYTES)];
    let launch = Launch { limits: &limits, errors: Some(log.as_fd()), ..Launch::default() };
    let mut watcher = spawn_between(command, engine.into(), theirs.into(), &launch)?;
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

/// Does each job on a thread of its own, until the watcher ends.
fn serve(keeper: &Arc<Executor>, jobs: UnixStream) {
    let mut jobs = BufReader::new(jobs);
    loop {
        let mut line = Vec::new();
        let _ = jobs.by_ref().take(JOB_MAX).read_until(b'\n', &mut line);
        let Ok(job) = serde_json::from_slice::<ExecJob>(&line) else { return };
        let (number, worker) = (job.number, keeper.clone());
        let work = move || worker.answer(number, &worker.work(&job));
        if Arc::strong_count(keeper) > JOBS_MAX || !spawn("job", work) {
            keeper.answer(number, &RunResult::not_run(msg!(watch_no_thread)));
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
            _ => found.iter().for_each(|found| say(&found.to_string())),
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
        let mut kept = lock(&self.plan);
        let brief =
            LoadedPlan { number: kept.1 + 1, plan: plan.tables(), auth, builtin, errors, starting };
        *kept = (Arc::new(plan), brief.number);
        let output = serde_json::to_vec(&brief).map_err(|error| error.to_string())?;
        let output = String::from_utf8_lossy(&output).into_owned();
        Ok(RunResult { exit: Some(0), output, ..RunResult::default() })
    }
}
