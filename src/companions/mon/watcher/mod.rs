//! The unprivileged process: its threads pass events to the [`Scheduler`], and carry out its
//! decisions.
mod engine;
mod jobs;

use super::executor::{ExecJob, ExecTask, LoadedPlan};
use super::ledger::Ledger;
use super::now::MonTime;
use super::placement::MonCluster;
use super::scheduler::{MonitorRun, PendingAlert, RunResult, Scheduler};
use super::{clients, monitors, peers};
use jobs::ExecutorClient;
use latido_api::companion::Privileges;
use latido_api::watched::LAST_ALERTS;
use latido_api::{Client, ClientError};
use latido_config::monitor::{AlertBy, Auth, MonPlan};
use latido_config::{Durability, plan_of, replace_file};
use latido_messages::msg;
use latido_platform::launcher::ProgramList;
use latido_platform::role::CompanionRole;
use latido_platform::seal::random;
use latido_platform::thread::{self, lock};
use std::io::Write as _;
use std::os::fd::AsFd;
use std::os::unix::net::UnixStream;
use std::path::PathBuf;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Stack size of each thread. Only the used part takes memory.
const STACK_BYTES: usize = 256 << 10;
const SECOND: Duration = Duration::from_secs(1);
/// Events within this time are handled in one tick.
const BATCH_DELAY: Duration = Duration::from_millis(5);
/// Rate limit for saving the ledger: a burst of this size, then once per [`SAVE_EVERY`].
const SAVE_BURST: u32 = 20;
const SAVE_EVERY: Duration = Duration::from_secs(15);
/// Settings that require a restart of the process.
const PORTS: [&str; 4] = ["serverbind", "serverport", "trapbind", "trapport"];

/// The state shared by the watcher's threads.
pub(super) struct Watcher {
    pub(super) node: String,
    /// Replaced on reload.
    keys: Mutex<Vec<(u8, [u8; 32])>>,
    /// The only directory that the watcher may write to.
    pub(super) directory: PathBuf,
    scheduler: Mutex<Scheduler>,
    /// Signalled when the scheduler may have changed.
    changed: Condvar,
    /// The configuration that the executor loaded last.
    loaded: Mutex<Arc<LoadedPlan>>,
    executor: ExecutorClient,
    engine: Mutex<Client>,
    /// Held while the ledger is written.
    saving: Mutex<()>,
}

/// Runs the watcher. Its standard input is connected to the engine, and its standard output to the
/// executor. Returns the exit code.
pub fn run() -> u8 {
    // Name the process: it was started as /proc/self/exe, so `top` would show "exe".
    let _ = rustix::thread::set_name(c"latido-watcher");
    // The launcher only serves HTTP checks that fall back to `curl`. Monitors and alerts are run
    // by the executor.
    if let Err(why) = Privileges::Role(CompanionRole::Monitor, Some(ProgramList::default())).keep()
    {
        log_line(&why);
        return 1;
    }
    // Changing the user has cleared the parent death signal.
    let _ = rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL));
    match Watcher::new() {
        Ok(watcher) => Arc::new(watcher).work(),
        Err(why) => {
            eprintln!("this command is for Latido's own use: see `latido --help` ({why})");
            1
        }
    }
}

/// Writes a log line. An empty line is a keep-alive.
pub(super) fn log_line(text: &str) {
    let _ = std::io::stderr().write_all(format!("{text}\n").as_bytes());
}

/// Starts a thread. Returns whether that succeeded.
pub(super) fn spawn(name: &'static str, work: impl FnOnce() + Send + 'static) -> bool {
    // Boxing avoids one copy of the spawning code per closure type.
    let work: Box<dyn FnOnce() + Send> = Box::new(work);
    thread::start(name, STACK_BYTES, work).is_ok()
}

impl Watcher {
    fn new() -> Result<Watcher, String> {
        let own = |fd: std::os::fd::BorrowedFd<'_>| {
            fd.try_clone_to_owned().map(UnixStream::from).map_err(|error| error.to_string())
        };
        let mut engine = Client::inherited(own(std::io::stdin().as_fd())?);
        let settings = engine.monitor_settings().map_err(|error: ClientError| error.to_string())?;
        let executor = ExecutorClient::at(own(std::io::stdout().as_fd())?)?;
        let loaded = LoadedPlan::read(&executor.call(ExecJob::of(ExecTask::Begin)).output)?;
        let ledger = Ledger::read(&settings.node, &settings.place);
        let parts =
            (plan_of(&loaded.plan)?, ledger, MonCluster::new(&settings.node, &settings.nodes));
        let now = MonTime::read();
        let mut scheduler =
            Scheduler::new(parts, loaded.starting, u64::from_le_bytes(random()), &now);
        report_config_errors(&mut scheduler, &loaded, &now);
        Ok(Watcher {
            node: settings.node,
            keys: Mutex::new(settings.keys),
            directory: settings.place,
            scheduler: Mutex::new(scheduler),
            changed: Condvar::new(),
            loaded: Mutex::new(Arc::new(loaded)),
            executor,
            engine: Mutex::new(engine),
            saving: Mutex::new(()),
        })
    }

    /// Runs `work` on the locked scheduler, then wakes the waiting threads.
    pub(super) fn with<T>(&self, work: impl FnOnce(&mut Scheduler, &MonTime) -> T) -> T {
        let done = work(&mut lock(&self.scheduler), &MonTime::read());
        self.changed.notify_all();
        done
    }

    /// Waits until `holds` is true, for at most `longest`.
    pub(super) fn wait(&self, longest: Duration, holds: impl Fn(&Scheduler, &MonTime) -> bool) {
        let (now, scheduler) = (MonTime::read(), lock(&self.scheduler));
        let waited = self
            .changed
            .wait_timeout_while(scheduler, longest, |scheduler| !holds(scheduler, &now));
        drop(waited.unwrap_or_else(PoisonError::into_inner));
    }

    /// The current keys for traffic between watchers.
    pub(super) fn keys(&self) -> Vec<(u8, [u8; 32])> {
        lock(&self.keys).clone()
    }

    /// The rules of `auth.cf`, if it exists.
    pub(super) fn auth(&self) -> Option<Auth> {
        lock(&self.loaded).auth.clone()
    }

    /// Incremented each time the configuration is loaded.
    pub(super) fn config_generation(&self) -> u64 {
        lock(&self.loaded).number
    }

    fn work(self: Arc<Watcher>) -> u8 {
        let mut threads: Vec<fn(&Arc<Watcher>)> =
            vec![engine::poll, Watcher::save_changes, clients::serve_local];
        if self.auth().is_some() {
            threads
                .extend([clients::serve_network, clients::receive_traps] as [fn(&Arc<Watcher>); 2]);
        }
        let others: Vec<String> = self.with(|scheduler, _| {
            scheduler.cluster.others().map(|node| node.name.clone()).collect()
        });
        threads.extend((!others.is_empty()).then_some(peers::receive_updates as fn(&Arc<Watcher>)));
        let mut started = true;
        for work in threads {
            let watcher = self.clone();
            started &= spawn("watcher", move || work(&watcher));
        }
        for node in others {
            let watcher = self.clone();
            started &= spawn("peer", move || peers::send_updates(&watcher, &node));
        }
        let mut second = 0;
        while started {
            self.dispatch(&mut second);
            std::thread::sleep(BATCH_DELAY);
            let into = Duration::from_micros(latido_platform::clock::now().micros() % 1_000_000);
            self.wait(SECOND - into, |scheduler, now| scheduler.urgent || now.monotonic != second);
            started = self.executor.is_running();
        }
        self.save();
        1
    }

    /// Starts the monitors, alerts and log writes that are due.
    fn dispatch(self: &Arc<Watcher>, second: &mut u64) {
        let (runs, alerts, downtimes) = self.with(|scheduler, now| {
            if std::mem::replace(second, now.monotonic) != now.monotonic {
                scheduler.review_peers(now);
                log_line("");
            }
            (
                scheduler.tick(now),
                scheduler.due_alerts(now),
                std::mem::take(&mut scheduler.downtimes),
            )
        });
        let no_thread = || RunResult::not_run(msg!(watch_no_thread));
        for run in runs {
            let (watcher, copy) = (self.clone(), run.clone());
            if !spawn("monitor", move || watcher.run_monitor(&copy)) {
                self.with(|scheduler, now| scheduler.handle_result(&run, &no_thread(), now));
            }
        }
        for sending in alerts {
            let (watcher, copy) = (self.clone(), sending.clone());
            if !spawn("alert", move || watcher.send(copy)) {
                self.with(|scheduler, now| scheduler.sent(sending, &no_thread(), now));
            }
        }
        if !downtimes.is_empty() {
            let watcher = self.clone();
            spawn("downtimes", move || watcher.log(ExecTask::Downtimes, downtimes.join("\n")));
        }
    }

    fn run_monitor(&self, run: &MonitorRun) {
        let (plan, loaded) =
            (self.with(|scheduler, _| scheduler.plan.clone()), lock(&self.loaded).clone());
        let service = plan.service(&run.watch, &run.service);
        let began = Instant::now();
        let program = || self.executor.call(ExecJob::for_monitor(run));
        let own = |it| monitors::run_in_process(it, &loaded.builtin, &run.hosts, &program);
        let outcome = service.and_then(own).unwrap_or_else(program);
        let outcome = outcome.or_took(began.elapsed());
        // Note warnings here: the executor, which runs programs, cannot report them to the engine.
        if let Some((mut check, seconds)) =
            service.and_then(|it| it.check.clone().zip(it.interval(false)))
        {
            check.every = Duration::from_secs(seconds);
            latido_checks::note_warning(&check, outcome.warns);
        }
        self.with(|scheduler, now| scheduler.handle_result(run, &outcome, now));
    }

    fn send(&self, sending: PendingAlert) {
        let plan = self.with(|scheduler, _| scheduler.plan.clone());
        let alert = &sending.alert;
        let is_notice = matches!(plan.alert_by(&alert.line), Ok((AlertBy::Notify, _)));
        let outcome = match is_notice {
            true => self.notify(alert),
            false => Some(
                self.executor
                    .call(ExecJob { alert: alert.clone(), ..ExecJob::of(ExecTask::Alert) }),
            ),
        };
        let Some(outcome) = outcome else {
            return self.with(|scheduler, _| scheduler.leave_to_successor(&sending));
        };
        let line = sending.is_noted().then(|| alert.clone().sent().history_line());
        self.with(|scheduler, now| scheduler.sent(sending, &outcome, now));
        if let Some(line) = line.filter(|_| plan.settings.text("historicfile").is_some()) {
            self.log(ExecTask::History, line);
        }
    }

    /// Asks the executor to append lines to one of mon's log files.
    fn log(&self, task: ExecTask, lines: String) {
        let mut job = ExecJob::of(task);
        job.alert.output = lines;
        let (outcome, about) = (self.executor.call(job), format!("{task:?}"));
        self.with(|scheduler, now| match outcome.exit {
            Some(0) => scheduler.clear_problem(&about),
            _ => scheduler.report_problem(&about, outcome.why(), 3600, now),
        });
    }

    /// Validates the configuration files, and with `apply` switches to them.
    ///
    /// # Errors
    /// The errors in the files. The old configuration stays in use.
    pub(super) fn reload_config(&self, apply: bool) -> Result<(), String> {
        let outcome = self.executor.call(ExecJob::of(if apply {
            ExecTask::Renew
        } else {
            ExecTask::Examine
        }));
        if outcome.exit != Some(0) {
            return Err(outcome.output);
        }
        if !apply {
            return Ok(());
        }
        let loaded = LoadedPlan::read(&outcome.output)?;
        let plan = plan_of(&loaded.plan)?;
        let ports =
            |plan: &MonPlan| PORTS.map(|keyword| plan.settings.text(keyword).map(str::to_owned));
        let listened = self.auth().is_some();
        let loaded = Arc::new(loaded);
        *lock(&self.loaded) = loaded.clone();
        self.with(|scheduler, now| {
            scheduler.shutting_down |=
                ports(&scheduler.plan) != ports(&plan) || listened != loaded.auth.is_some();
            scheduler.set_plan(plan, loaded.starting, now);
            report_config_errors(scheduler, &loaded, now);
        });
        Ok(())
    }

    /// Exits once the running alerts have finished. An interrupted alert would be sent again, and
    /// might leave a server stopped in the middle of a restart.
    fn end(&self) -> ! {
        self.with(|scheduler, _| scheduler.shutting_down = true);
        self.wait(LAST_ALERTS, |scheduler, _| scheduler.is_quiet());
        // Allow time for the reply to the client and the last update to the peers.
        std::thread::sleep(SECOND / 4);
        self.save();
        std::process::exit(0)
    }

    /// Saves the ledger after significant changes, with a rate limit to reduce disk wear.
    fn save_changes(self: &Arc<Watcher>) {
        let mut refilled_at = Instant::now();
        loop {
            self.wait(60 * SECOND, |scheduler, _| scheduler.ledger.unsaved);
            if self.with(|scheduler, _| scheduler.ledger.unsaved) {
                let next_refill = Instant::now().max(refilled_at) + SAVE_EVERY;
                self.save();
                refilled_at = next_refill;
                let ahead = refilled_at.saturating_duration_since(Instant::now());
                std::thread::sleep(ahead.saturating_sub(SAVE_EVERY * SAVE_BURST).max(SECOND / 10));
            }
        }
    }

    fn save(&self) {
        let _one_at_a_time = lock(&self.saving);
        let (lines, _) = self.with(|scheduler, _| {
            scheduler.ledger.unsaved = false;
            scheduler.ledger.lines(0, None, usize::MAX)
        });
        let file = Ledger::file(&self.directory);
        let written = replace_file(&file, &lines, 0o600, Durability::PowerCut);
        self.with(|scheduler, now| match written {
            Ok(()) => scheduler.clear_problem("ledger"),
            Err(error) => {
                scheduler.ledger.unsaved = true;
                let text = msg!(watch_not_saved, file, error);
                scheduler.report_problem("ledger", text, 600, now);
            }
        });
    }
}

/// Reports the first configuration error until the next reload.
fn report_config_errors(scheduler: &mut Scheduler, loaded: &LoadedPlan, now: &MonTime) {
    scheduler.clear_problem("files");
    if let Some(first) = loaded.errors.first() {
        let text = msg!(watch_files_partly, why = first);
        scheduler.report_problem("files", text, u64::MAX, now);
    }
}
