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

/// Bytes of a thread's stack; only what is used takes memory.
const STACK: usize = 256 << 10;
const SECOND: Duration = Duration::from_secs(1);
/// What happens within so long is looked at together.
const GATHER: Duration = Duration::from_millis(5);
/// The ledger is written at once so many times in a row; after that, once in [`SAVE_EVERY`].
const SAVES_AT_ONCE: u32 = 20;
const SAVE_EVERY: Duration = Duration::from_secs(15);
/// Settings that come into force only with a new process.
const PORTS: [&str; 4] = ["serverbind", "serverport", "trapbind", "trapport"];

/// What the threads share.
pub(super) struct Watcher {
    pub(super) node: String,
    /// They change without a new process.
    keys: Mutex<Vec<(u8, [u8; 32])>>,
    /// The one directory that it may write to.
    pub(super) place: PathBuf,
    board: Mutex<Scheduler>,
    /// Rung when the board may have changed.
    news: Condvar,
    /// What the keeper has read last.
    brief: Mutex<Arc<LoadedPlan>>,
    keeper: ExecutorClient,
    engine: Mutex<Client>,
    /// Held while the ledger is written.
    saving: Mutex<()>,
}

/// The process itself. Its standard input leads to the engine, its standard output to the keeper.
/// Returns the exit code.
pub fn run() -> u8 {
    // It was started as /proc/self/exe, and `top` would know it as "exe".
    let _ = rustix::thread::set_name(c"latido-watcher");
    // The launcher is for `curl`; the keeper runs monitors and alerts.
    if let Err(why) = Privileges::Role(CompanionRole::Monitor, Some(ProgramList::default())).keep()
    {
        say(&why);
        return 1;
    }
    // A change of the user has cleared it.
    let _ = rustix::process::set_parent_process_death_signal(Some(rustix::process::Signal::KILL));
    match Watcher::new() {
        Ok(watcher) => Arc::new(watcher).work(),
        Err(why) => {
            eprintln!("this command is for Latido's own use: see `latido --help` ({why})");
            1
        }
    }
}

/// For the log. An empty line says only that this process lives.
pub(super) fn say(text: &str) {
    let _ = std::io::stderr().write_all(format!("{text}\n").as_bytes());
}

/// Whether the thread was started.
pub(super) fn spawn(name: &'static str, work: impl FnOnce() + Send + 'static) -> bool {
    // One kind of work for all threads keeps the program small.
    let work: Box<dyn FnOnce() + Send> = Box::new(work);
    thread::start(name, STACK, work).is_ok()
}

impl Watcher {
    fn new() -> Result<Watcher, String> {
        let own = |fd: std::os::fd::BorrowedFd<'_>| {
            fd.try_clone_to_owned().map(UnixStream::from).map_err(|error| error.to_string())
        };
        let mut engine = Client::inherited(own(std::io::stdin().as_fd())?);
        let settings = engine.monitor_settings().map_err(|error: ClientError| error.to_string())?;
        let keeper = ExecutorClient::at(own(std::io::stdout().as_fd())?)?;
        let brief = LoadedPlan::read(&keeper.call(ExecJob::of(ExecTask::Begin)).output)?;
        let ledger = Ledger::read(&settings.node, &settings.place);
        let parts =
            (plan_of(&brief.plan)?, ledger, MonCluster::new(&settings.node, &settings.nodes));
        let now = MonTime::read();
        let mut board = Scheduler::new(parts, brief.starting, u64::from_le_bytes(random()), &now);
        complain_of_files(&mut board, &brief, &now);
        Ok(Watcher {
            node: settings.node,
            keys: Mutex::new(settings.keys),
            place: settings.place,
            board: Mutex::new(board),
            news: Condvar::new(),
            brief: Mutex::new(Arc::new(brief)),
            keeper,
            engine: Mutex::new(engine),
            saving: Mutex::new(()),
        })
    }

    /// Does something with the board, and lets the other threads see what has come of it.
    pub(super) fn with<T>(&self, work: impl FnOnce(&mut Scheduler, &MonTime) -> T) -> T {
        let done = work(&mut lock(&self.board), &MonTime::read());
        self.news.notify_all();
        done
    }

    /// Waits until something holds, but no longer than this.
    pub(super) fn wait(&self, longest: Duration, holds: impl Fn(&Scheduler, &MonTime) -> bool) {
        let (now, board) = (MonTime::read(), lock(&self.board));
        let waited = self.news.wait_timeout_while(board, longest, |board| !holds(board, &now));
        drop(waited.unwrap_or_else(PoisonError::into_inner));
    }

    /// By which the watchers know each other at present.
    pub(super) fn keys(&self) -> Vec<(u8, [u8; 32])> {
        lock(&self.keys).clone()
    }

    /// The rules of `auth.cf`; `None`: there is none.
    pub(super) fn auth(&self) -> Option<Auth> {
        lock(&self.brief).auth.clone()
    }

    /// Counts how often the files were read.
    pub(super) fn readings(&self) -> u64 {
        lock(&self.brief).number
    }

    fn work(self: Arc<Watcher>) -> u8 {
        let mut threads: Vec<fn(&Arc<Watcher>)> =
            vec![engine::follow, Watcher::save_changes, clients::serve_this_machine];
        if self.auth().is_some() {
            threads.extend([clients::serve_network, clients::take_traps] as [fn(&Arc<Watcher>); 2]);
        }
        let others: Vec<String> =
            self.with(|board, _| board.cluster.others().map(|node| node.name.clone()).collect());
        threads.extend((!others.is_empty()).then_some(peers::hear as fn(&Arc<Watcher>)));
        let mut started = true;
        for work in threads {
            let watcher = self.clone();
            started &= spawn("watcher", move || work(&watcher));
        }
        for node in others {
            let watcher = self.clone();
            started &= spawn("peer", move || peers::tell(&watcher, &node));
        }
        let mut second = 0;
        while started {
            self.turn(&mut second);
            std::thread::sleep(GATHER);
            let into = Duration::from_micros(latido_platform::clock::now().micros() % 1_000_000);
            self.wait(SECOND - into, |board, now| board.urgent || now.steady != second);
            started = self.keeper.is_there();
        }
        self.save();
        1
    }

    /// Begins all that is due.
    fn turn(self: &Arc<Watcher>, second: &mut u64) {
        let (questions, alerts, downtimes) = self.with(|board, now| {
            if std::mem::replace(second, now.steady) != now.steady {
                board.look_around(now);
                say("");
            }
            (board.tick(now), board.due_alerts(now), std::mem::take(&mut board.downtimes))
        });
        let no_thread = || RunResult::not_run(msg!(watch_no_thread));
        for question in questions {
            let (watcher, copy) = (self.clone(), question.clone());
            if !spawn("monitor", move || watcher.ask(&copy)) {
                self.with(|board, now| board.answered(&question, &no_thread(), now));
            }
        }
        for sending in alerts {
            let (watcher, copy) = (self.clone(), sending.clone());
            if !spawn("alert", move || watcher.send(copy)) {
                self.with(|board, now| board.sent(sending, &no_thread(), now));
            }
        }
        if !downtimes.is_empty() {
            let watcher = self.clone();
            spawn("downtimes", move || watcher.log(ExecTask::Downtimes, downtimes.join("\n")));
        }
    }

    fn ask(&self, question: &MonitorRun) {
        let (plan, brief) = (self.with(|board, _| board.plan.clone()), lock(&self.brief).clone());
        let service = plan.service(&question.watch, &question.service);
        let began = Instant::now();
        let program = || self.keeper.call(ExecJob::asking(question));
        let own = |it| monitors::by_itself(it, &brief.builtin, &question.hosts, &program);
        let outcome = service.and_then(own).unwrap_or_else(program);
        let outcome = outcome.or_took(began.elapsed());
        // Programs run in the executor, which has no connection to the engine.
        if let Some((mut check, seconds)) =
            service.and_then(|it| it.check.clone().zip(it.interval(false)))
        {
            check.every = Duration::from_secs(seconds);
            latido_checks::note_warning(&check, outcome.warns);
        }
        self.with(|board, now| board.answered(question, &outcome, now));
    }

    fn send(&self, sending: PendingAlert) {
        let plan = self.with(|board, _| board.plan.clone());
        let alert = &sending.alert;
        let is_notice = matches!(plan.alert_by(&alert.line), Ok((AlertBy::Notify, _)));
        let outcome = match is_notice {
            true => self.notify(alert),
            false => Some(
                self.keeper.call(ExecJob { alert: alert.clone(), ..ExecJob::of(ExecTask::Alert) }),
            ),
        };
        let Some(outcome) = outcome else {
            return self.with(|board, _| board.leave_to_successor(&sending));
        };
        let line = sending.is_noted().then(|| alert.clone().sent().history_line());
        self.with(|board, now| board.sent(sending, &outcome, now));
        if let Some(line) = line.filter(|_| plan.settings.text("historicfile").is_some()) {
            self.log(ExecTask::History, line);
        }
    }

    /// Has lines added to one of mon's files.
    fn log(&self, task: ExecTask, lines: String) {
        let mut job = ExecJob::of(task);
        job.alert.output = lines;
        let (outcome, about) = (self.keeper.call(job), format!("{task:?}"));
        self.with(|board, now| match outcome.exit {
            Some(0) => board.mended(&about),
            _ => board.complain(&about, outcome.why(), 3600, now),
        });
    }

    /// Reads the files again; with `apply`, goes by them from now on.
    ///
    /// # Errors
    /// What is wrong with them. Nothing has changed.
    pub(super) fn read_again(&self, apply: bool) -> Result<(), String> {
        let outcome =
            self.keeper.call(ExecJob::of(if apply { ExecTask::Renew } else { ExecTask::Examine }));
        if outcome.exit != Some(0) {
            return Err(outcome.output);
        }
        if !apply {
            return Ok(());
        }
        let brief = LoadedPlan::read(&outcome.output)?;
        let plan = plan_of(&brief.plan)?;
        let ports =
            |plan: &MonPlan| PORTS.map(|keyword| plan.settings.text(keyword).map(str::to_owned));
        let listened = self.auth().is_some();
        let brief = Arc::new(brief);
        *lock(&self.brief) = brief.clone();
        self.with(|board, now| {
            board.ending |= ports(&board.plan) != ports(&plan) || listened != brief.auth.is_some();
            board.follow(plan, brief.starting, now);
            complain_of_files(board, &brief, now);
        });
        Ok(())
    }

    /// Ends this process when the alerts are sent that are under way: one that is cut off would be
    /// sent again, and may have stopped a server that it has yet to start.
    fn end(&self) -> ! {
        self.with(|board, _| board.ending = true);
        self.wait(LAST_ALERTS, |board, _| board.is_quiet());
        // Whoever has asked for it gets the answer, and the other nodes the last news.
        std::thread::sleep(SECOND / 4);
        self.save();
        std::process::exit(0)
    }

    /// Writes the ledger whenever something has changed that matters; but what changes all the time
    /// does not wear the disk out.
    fn save_changes(self: &Arc<Watcher>) {
        let mut earned = Instant::now();
        loop {
            self.wait(60 * SECOND, |board, _| board.ledger.unsaved);
            if self.with(|board, _| board.ledger.unsaved) {
                let rested = Instant::now().max(earned) + SAVE_EVERY;
                self.save();
                earned = rested;
                let ahead = earned.saturating_duration_since(Instant::now());
                std::thread::sleep(
                    ahead.saturating_sub(SAVE_EVERY * SAVES_AT_ONCE).max(SECOND / 10),
                );
            }
        }
    }

    fn save(&self) {
        let _one_at_a_time = lock(&self.saving);
        let (lines, _) = self.with(|board, _| {
            board.ledger.unsaved = false;
            board.ledger.lines(0, None, usize::MAX)
        });
        let file = Ledger::file(&self.place);
        let written = replace_file(&file, &lines, 0o600, Durability::PowerCut);
        self.with(|board, now| match written {
            Ok(()) => board.mended("ledger"),
            Err(error) => {
                board.ledger.unsaved = true;
                let text = msg!(watch_not_saved, file, error);
                board.complain("ledger", text, 600, now);
            }
        });
    }
}

/// What could not be read is said until the files are read again.
fn complain_of_files(board: &mut Scheduler, brief: &LoadedPlan, now: &MonTime) {
    board.mended("files");
    if let Some(first) = brief.errors.first() {
        let text = msg!(watch_files_partly, why = first);
        board.complain("files", text, u64::MAX, now);
    }
}
