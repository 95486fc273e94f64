//! Monitoring of the resources of a group while it runs here, each by the fastest signal: the end
//! of its processes, else its status at an interval.
//!
//! Nothing here waits: the worker sleeps until a process ends, an answer comes, or something is
//! due, and a job of the engine's always comes first.
use super::output_reader::OutputReader;
use super::preflight::family_name;
use super::recover::Restarts;
use super::script::{LOOK_UP, ScriptKind, ScriptStatus, unit_of};
use super::serving::{ResourceFailure, ServingRecord, ServingState};
use super::status::{ResourceHealth, ResourceNote};
use super::worker::{ScriptAbort, Worker};
use latido_api::Level;
use latido_config::{Monitoring, Resource, ResourceSpec, Stray};
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::clock;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit, printed_by};
use latido_platform::process_list::ListedProcess;
use latido_platform::process_tree::{Family, WatchedProcess};
use rustix::fd::{AsFd, BorrowedFd};
use std::ffi::OsString;
use std::process::Command;
use std::time::{Duration, Instant};

/// What says that it does not run is asked once more after so long: somebody may be restarting it.
const CONFIRM: Duration = Duration::from_millis(150);
/// What has just been started is asked again and again until it says that it runs, so often at
/// most: some need a moment. With the pauses in between.
const EARLY: (u32, Backoff) = (8, Backoff::millis(50, 6400));
/// The same for what has said it before, and was started again.
const EARLY_AGAIN: u32 = 6;
/// Where a group does not run its resources are asked no more often than this.
const STRAYS: Duration = Duration::from_secs(60);

/// What is known of a resource while its group runs here.
pub(super) struct WatchedResource {
    /// What its start has started.
    pub(super) family: Family,
    /// The processes of its unit; they are the service manager's.
    pub(super) unit: Option<Family>,
    /// Processes whose end is news.
    heads: Vec<WatchedProcess>,
    /// Their command lines: after a restart by hand, they belong to no family of ours.
    head_lines: Vec<Vec<OsString>>,
    /// All of them have ended since it last said that it runs.
    replaced: bool,
    /// Its script does not know `status`.
    mute: bool,
    /// It has said that it runs, and none of its processes was found.
    headless: bool,
    /// When it is asked next.
    next: Option<Instant>,
    asking: Option<PendingStatus>,
    /// Its status has said that it runs, since its group was started here.
    spoke: bool,
    /// The same, since its own last start.
    ready: bool,
    /// It has just said that it does not run.
    doubtful: bool,
    /// So often it has not yet said that it runs, since it was started.
    silent: u32,
    /// Its status has said that it does not run, since it was stopped.
    denied: bool,
    /// It runs although its group does not.
    stray: bool,
    pub(super) restarts: Restarts,
    /// The program in the foreground, and what it prints.
    pub(super) main: Option<Child>,
    pub(super) output: Option<ScriptOutput>,
    /// Goes on reading that when this process has ended.
    pub(super) reader: Option<OutputReader>,
    /// It had processes when its group was killed.
    pub(super) hit: bool,
    /// Another number after each start: what was asked of an earlier one says nothing.
    pub(super) run: u64,
    pub(super) serving: ServingRecord,
    /// Somebody else restarts it: since when, and when to look whether that is over.
    pub(super) intervention: Option<(latido_core::time::Instant, Instant)>,
    /// Somebody else has stopped it: if it stays so, it is started, and has not failed.
    pub(super) excused: bool,
}

/// A status that was asked for and has not come yet.
struct PendingStatus {
    child: Child,
    output: ScriptOutput,
    program: ScriptKind,
    deadline: Instant,
}

impl WatchedResource {
    pub(super) fn new(tag: &str, resource: &Resource) -> WatchedResource {
        WatchedResource {
            family: Family::new(tag, &family_name(resource)),
            unit: None,
            heads: Vec::new(),
            head_lines: Vec::new(),
            replaced: false,
            mute: false,
            headless: false,
            next: None,
            asking: None,
            spoke: false,
            ready: false,
            doubtful: false,
            silent: 0,
            denied: false,
            stray: false,
            restarts: Restarts::default(),
            main: None,
            output: None,
            reader: None,
            hit: false,
            run: 0,
            serving: ServingRecord::default(),
            intervention: None,
            excused: false,
        }
    }

    /// Its status has said that it runs.
    pub(super) fn has_spoken(&mut self) {
        self.spoke = true;
    }

    /// It has been started, or found running: it is watched from now on.
    pub(super) fn begin(&mut self, resource: &Resource) {
        let monitoring = &resource.monitoring;
        self.rest();
        (self.ready, self.doubtful, self.silent) = (false, false, 0);
        (self.headless, self.replaced) = (false, false);
        (self.stray, self.denied, self.hit) = (false, false, false);
        self.resume(monitoring);
        self.run = clock::now().micros();
        self.serving.begin(resource.checks.len(), self.spoke && monitoring.every.is_some());
    }

    /// Its status is asked again, after a [`rest`](Self::rest).
    pub(super) fn resume(&mut self, monitoring: &Monitoring) {
        self.next = monitoring.every.map(|_| Instant::now());
    }

    /// Its status is asked after so long at the latest.
    pub(super) fn ask_within(&mut self, pause: Duration) {
        let at = Instant::now() + pause;
        self.next = Some(self.next.map_or(at, |next| next.min(at)));
    }

    /// It has been stopped.
    pub(super) fn end(&mut self, monitoring: &Monitoring) {
        self.rest();
        (self.spoke, self.doubtful) = (false, false);
        (self.stray, self.denied, self.unit) = (false, false, None);
        self.restarts.rest();
        self.serving.end();
        (self.excused, self.head_lines) = (false, Vec::new());
        // Soon for once: what starts with the machine does so in these seconds.
        self.next = monitoring.every.map(|every| Instant::now() + every);
    }

    /// It was just asked, and has said that it does not run.
    pub(super) fn deny(&mut self) {
        self.denied = true;
    }

    /// Nothing is asked of it, until it is begun with again.
    pub(super) fn rest(&mut self) {
        (self.heads, self.next, self.intervention) = (Vec::new(), None, None);
        self.drop_question();
    }

    fn drop_question(&mut self) {
        if let Some(mut asking) = self.asking.take() {
            // Else nobody would ever reap it.
            asking.child.kill(Duration::ZERO);
        }
    }

    /// Descriptors that become readable when there is news.
    pub(super) fn fds(&self) -> impl Iterator<Item = Option<BorrowedFd<'_>>> {
        let asking = self.asking.iter().flat_map(|it| [it.child.fd(), it.output.fd()]);
        let printed = self.output.as_ref().map(ScriptOutput::fd);
        self.heads.iter().map(|head| Some(head.as_fd())).chain(asking).chain(printed)
    }

    /// When something is due without news.
    pub(super) fn due(&self) -> Option<Instant> {
        let asking = self.asking.as_ref().map(|asking| asking.deadline);
        [asking.or(self.next), self.restarts.due(), self.intervention.map(|(_, due)| due)]
            .into_iter()
            .flatten()
            .min()
    }

    /// Remembers the command lines of its processes, or finds others that have these.
    fn recognise_heads(&mut self) {
        if !self.heads.is_empty() {
            let all = self.heads.iter().filter_map(|head| ListedProcess::of(head.pid()));
            self.head_lines = all.map(|process| process.arguments()).collect();
        } else if !self.head_lines.is_empty() && self.unit.is_none() {
            let same = |process: &ListedProcess| self.head_lines.contains(&process.arguments());
            let found: Vec<ListedProcess> = ListedProcess::all().filter(same).collect();
            let is_head = |one: &&ListedProcess| found.iter().all(|other| other.pid != one.parent);
            let heads = found.iter().filter(is_head).take(self.head_lines.len());
            self.heads = heads.filter_map(ListedProcess::watch).collect();
        }
    }

    /// A frozen process hears no request to end. What was started by hand is known only by its
    /// command line, which is too little to kill it: it is resumed.
    pub(super) fn end_freeze(&self) {
        if self.family.is_frozen() {
            self.family.kill();
        } else if self.family.is_empty() && !self.head_lines.is_empty() {
            let same = |process: &ListedProcess| self.head_lines.contains(&process.arguments());
            ListedProcess::all().filter(same).for_each(|process| process.resume());
        }
    }

    /// Kills what runs of it, as far as it is known.
    pub(super) fn kill(&mut self) {
        let runs = self.families().any(|family| !family.is_empty());
        self.hit |= runs;
        self.families().for_each(Family::kill);
    }

    /// What runs of it, whoever has started it.
    pub(super) fn families(&self) -> impl Iterator<Item = &Family> {
        std::iter::once(&self.family).chain(&self.unit)
    }

    /// In how many words: by what its end is noticed.
    pub(super) fn means(&self, resource: &Resource) -> Message {
        match (resource.monitoring.every, self.heads.is_empty(), self.spoke) {
            _ if resource.is_address() || resource.is_ipvs() => {
                msg!(watched_by_latido)
            }
            (None, ..) => msg!(watched_by_nothing),
            _ if self.mute => msg!(watched_by_no_status),
            (_, false, true) => msg!(watched_by_both),
            (_, false, false) => msg!(watched_by_processes),
            (_, true, true) => msg!(watched_by_status),
            (_, true, false) if self.silent < EARLY.0 => msg!(watched_by_status_later),
            (_, true, false) => msg!(watched_by_silent_status),
        }
    }
}

/// What was found out.
pub(super) enum StatusResult {
    Runs,
    /// It runs, and waits for its promotion.
    Unpromoted,
    /// It does not run, for this reason as far as it is known.
    Stopped(Message),
    /// It runs, or hangs, and does not work.
    Failed(Message),
}

impl Worker {
    /// Does what is due for each resource; when to look again at the latest.
    pub(super) fn watch(&mut self) -> Option<Duration> {
        self.pump();
        if self.up && self.ends_with_lease() {
            return Some(CONFIRM);
        }
        for index in 0..self.watched.len() {
            if self.slots.job_waits() {
                return Some(Duration::ZERO);
            }
            if !self.up {
                self.watch_stray(index);
                continue;
            }
            self.watch_one(index);
            if self.watched[index].restarts.due().is_some() {
                // Whatever stands behind it needs it, and is started again after it.
                break;
            }
        }
        let proof = self.judge_serving().map(|at| at.since(clock::now()).micros());
        let proof = proof.map(|micros| Instant::now() + Duration::from_micros(micros));
        let others = [self.kill_due().filter(|_| self.up), proof].into_iter().flatten();
        let due = self.watched.iter().filter_map(WatchedResource::due).chain(others).min()?;
        Some(due.saturating_duration_since(Instant::now()))
    }

    /// Pauses the monitoring while an address is suspended: services and routes fail without it,
    /// and no restart would help. Afterwards all are asked at once.
    pub(super) fn follow_suspension(&mut self) {
        let suspended = self.up && self.shared.is_suspended(self.id.index());
        let resumed = self.shared.take_resumed(self.id.index()) && self.up;
        if std::mem::replace(&mut self.suspended, suspended) == suspended && !resumed || !self.up {
            return;
        }
        for index in 0..self.watched.len() {
            let watched = &mut self.watched[index];
            if watched.restarts.due().is_some() {
                break;
            }
            if suspended {
                (watched.heads, watched.next) = (Vec::new(), None);
                watched.drop_question();
            } else {
                watched.resume(&self.group.resources[index].monitoring);
                // The checks count their failures anew.
                watched.run = clock::now().micros();
                self.shared.board.note_run((self.id.index(), index), watched.run);
            }
        }
    }

    fn watch_one(&mut self, index: usize) {
        if self.watched[index].restarts.is_due() {
            if self.shared.is_maintained() || self.suspended {
                return self.watched[index].restarts.postpone();
            }
            return self.try_again(index);
        }
        if self.watched[index].restarts.due().is_some() {
            // It is down, and waits for its next start.
            return;
        }
        if self.watched[index].intervention.is_some() {
            return self.await_intervention(index);
        }
        let heads = &self.watched[index].heads;
        if heads.iter().any(WatchedProcess::has_ended) {
            self.watched[index].replaced = heads.iter().all(WatchedProcess::has_ended);
            if self.finds_intervention(index) {
                return;
            }
        }
        let WatchedResource { spoke, ready, silent, .. } = self.watched[index];
        let is_program = matches!(self.group.resources[index].kind, ResourceSpec::Run(_));
        let starting = !ready && !is_program && (!spoke || silent < EARLY_AGAIN);
        let why = match self.news(index) {
            None => return,
            Some(StatusResult::Runs) => return self.says_it_runs(index),
            // Some never say that it runs: then nothing follows from it.
            Some(StatusResult::Stopped(_) | StatusResult::Failed(_) | StatusResult::Unpromoted)
                if starting =>
            {
                let watched = &mut self.watched[index];
                if watched.silent < EARLY.0 {
                    watched.next = Some(Instant::now() + EARLY.1.nth(watched.silent));
                    watched.silent += 1;
                    if watched.silent == EARLY.0 {
                        // People are told that nothing watches it.
                        self.board(index, ResourceHealth::Runs);
                    }
                }
                return;
            }
            Some(StatusResult::Stopped(why) | StatusResult::Failed(why)) => why,
            Some(StatusResult::Unpromoted) => msg!(resource_not_promoted),
        };
        if self.puts_back(index) {
            return;
        }
        // Ours alone: nobody else can be restarting it.
        let kind = &self.group.resources[index].kind;
        let certain = matches!(kind, ResourceSpec::Run(_) | ResourceSpec::Ocf(_));
        let watched = &mut self.watched[index];
        if certain || std::mem::take(&mut watched.doubtful) {
            self.failed(index, ResourceFailure::now(why));
        } else {
            (watched.doubtful, watched.next) = (true, Some(Instant::now() + CONFIRM));
        }
    }

    fn says_it_runs(&mut self, index: usize) {
        let (watched, resource) = (&mut self.watched[index], &self.group.resources[index]);
        let served = matches!(watched.serving.state, ServingState::Serving(_));
        if std::mem::take(&mut watched.replaced) && served && !resource.checks.is_empty() {
            // It was restarted before anybody could be seen at it: it may need its time again.
            watched.serving.state = ServingState::Restarting(clock::now());
            watched.begin(resource);
        }
        (watched.spoke, watched.ready, watched.doubtful) = (true, true, false);
        (watched.serving.runs, watched.excused) = (true, false);
        watched.restarts.settle();
        self.look_for_heads(index);
        self.board(index, ResourceHealth::Runs);
    }

    /// A route or a source address that somebody has taken away is put back at once. What stands
    /// behind it goes on, as it does with an address. False: it is something else, or cannot be.
    fn puts_back(&mut self, index: usize) -> bool {
        let resource = self.group.resources[index].clone();
        if !matches!(resource.kind, ResourceSpec::Route(_) | ResourceSpec::Source(_))
            || self.is_left_alone(index)
        {
            return false;
        }
        let label = self.label(&resource);
        let done = self.start_resource(&label, index, &resource).is_ok();
        if done {
            self.log(Level::Warning, index, &msg!(resource_put_back));
        }
        done
    }

    /// What has come in of one resource; asks it if that is due.
    pub(super) fn news(&mut self, index: usize) -> Option<StatusResult> {
        let monitoring = &self.group.resources[index].monitoring;
        let (every, limit) = (monitoring.every?, monitoring.timeout);
        let every =
            if self.up || self.unpromoted.stands(index) { every } else { every.max(STRAYS) };
        let watched = &mut self.watched[index];
        if watched.heads.iter().any(WatchedProcess::has_ended) {
            watched.heads.retain(|head| !head.has_ended());
            watched.next = Some(Instant::now());
        }
        if let Some(news) = self.answer(index) {
            return Some(news);
        }
        let now = Instant::now();
        let watched = &mut self.watched[index];
        if watched.asking.is_some() || watched.next.is_none_or(|at| now < at) {
            return None;
        }
        watched.next = Some(now + every);
        match &self.group.resources[index].kind {
            ResourceSpec::Address(address) if address.spare && self.up => {
                let address = address.clone();
                self.bring(index, &address);
                None
            }
            ResourceSpec::Address(_) | ResourceSpec::Ipvs(_) => None,
            ResourceSpec::Run(_) => Some(self.look_at_program(index)),
            // The service manager has nothing to say that its processes do not.
            ResourceSpec::Service { .. } if !watched.heads.is_empty() && watched.unit.is_some() => {
                Some(StatusResult::Runs)
            }
            _ => {
                self.ask(index, limit);
                None
            }
        }
    }

    /// The program that runs in the foreground, or what is left of it.
    fn look_at_program(&mut self, index: usize) -> StatusResult {
        let watched = &mut self.watched[index];
        let end = watched.main.as_mut().and_then(Child::ended);
        if end.is_some() {
            watched.family.begins_with(0);
        }
        // One that has gone into the background has ended well. What another one has left behind
        // may hold its port and answers nobody.
        if !watched.family.is_empty() && end.is_none_or(|end| end == ChildExit::Exited(0)) {
            return StatusResult::Runs;
        }
        StatusResult::Stopped(self.how_it_ended(index).unwrap_or_else(|| msg!(resource_ended)))
    }

    /// Asks for the status of a resource.
    fn ask(&mut self, index: usize, limit: Duration) {
        let resource = &self.group.resources[index];
        let label = self.label(resource);
        if self.is_mute(resource) {
            (self.watched[index].mute, self.watched[index].next) = (true, None);
            return if self.up {
                self.board(index, ResourceHealth::Runs)
            };
        }
        let asked = ScriptKind::locate(&resource.kind).and_then(|program| {
            let (child, pipe) = self
                .launch(Some(index), &program, "status", limit)
                .map_err(|error| msg!(resource_status_not_run, error))?;
            let output = program.output(pipe, &label, log::Level::Debug);
            Ok(PendingStatus { child, output, program, deadline: Instant::now() + limit })
        });
        match asked {
            Ok(asking) => self.watched[index].asking = Some(asking),
            // The check of the standby reports what is missing, and when it is back.
            Err(_) if !self.up && !self.unpromoted.stands(index) => {}
            // It may run all the same: nothing is done about it.
            Err(why) => {
                self.log(Level::Warning, index, &why);
                let why = self.shared.board.explain((self.id.index(), index), &why, false);
                self.board(index, ResourceHealth::Unknown(why));
            }
        }
    }

    /// The answer to such a question, if it has come, or its time is over.
    fn answer(&mut self, index: usize) -> Option<StatusResult> {
        let watched = &mut self.watched[index];
        let asking = watched.asking.as_mut()?;
        let end = asking.child.ended();
        asking.output.read();
        if end.is_none() && Instant::now() < asking.deadline {
            return None;
        }
        let mut asking = watched.asking.take()?;
        let Some(end) = end else {
            asking.child.kill(Duration::ZERO);
            return Some(StatusResult::Failed(msg!(resource_status_timeout)));
        };
        asking.output.finish();
        let last = asking.program.explain(end, &asking.output);
        let output = Some(last).filter(|last| !last.is_empty());
        Some(match asking.program.state(end, asking.output.head()) {
            ScriptStatus::Running => StatusResult::Runs,
            ScriptStatus::Unpromoted => StatusResult::Unpromoted,
            ScriptStatus::Stopped => StatusResult::Stopped(asking.program.denial()),
            ScriptStatus::Unknown => StatusResult::Failed(msg!(resource_status_unknown, output)),
            ScriptStatus::Failed => StatusResult::Failed(msg!(resource_status_failed, output)),
        })
    }

    /// Finds out whose end would be news.
    pub(super) fn look_for_heads(&mut self, index: usize) {
        if !self.watched[index].heads.is_empty() {
            return;
        }
        if self.watched[index].unit.is_none() {
            self.watched[index].unit = self.unit_family(index);
        }
        let watched = &mut self.watched[index];
        watched.heads = watched.families().flat_map(Family::heads).collect();
        watched.recognise_heads();
        // Some have none. Others have ended since they said that they run, and nothing else would
        // tell that before the next regular question.
        let before = std::mem::replace(&mut watched.headless, watched.heads.is_empty());
        if watched.headless && !before {
            watched.next = watched.next.map(|next| next.min(Instant::now() + CONFIRM));
        }
    }

    /// Where the service manager keeps the processes of a unit.
    pub(super) fn unit_family(&self, index: usize) -> Option<Family> {
        let name = unit_of(&self.group.resources.get(index)?.kind)?;
        let mut command = Command::new("systemctl");
        command.args(["show", "--property=ControlGroup", "--value", "--", &name]);
        Family::at(&printed_by(command, LOOK_UP)?)
    }

    /// Looks whether a resource runs here although its group does not.
    fn watch_stray(&mut self, index: usize) {
        if self.is_promotable(index) {
            return self.watch_unpromoted(index);
        }
        match self.news(index) {
            // What does not work may run all the same: nobody knows.
            None | Some(StatusResult::Failed(_) | StatusResult::Unpromoted) => {}
            Some(StatusResult::Stopped(_)) => {
                self.watched[index].denied = true;
                if std::mem::take(&mut self.watched[index].stray) {
                    self.board(index, ResourceHealth::Stopped);
                }
            }
            // What always says that it runs says nothing.
            Some(StatusResult::Runs) if self.watched[index].denied => self.found_stray(index),
            Some(StatusResult::Runs) => {}
        }
    }

    fn found_stray(&mut self, index: usize) {
        let resource = self.group.resources[index].clone();
        let label = self.label(&resource);
        if resource.monitoring.stray == Stray::Stop && !self.shared.is_maintained() {
            self.log(Level::Warning, index, &msg!(resource_stray_stopped));
            let stopped =
                self.stop_resource(&label, Some(index), &resource, false, ScriptAbort::OnStop);
            if stopped.is_ok() {
                return;
            }
        }
        if !std::mem::replace(&mut self.watched[index].stray, true) {
            self.log(Level::Warning, index, &msg!(resource_stray));
            self.board(index, ResourceHealth::Stray);
        }
    }

    /// Passes on what programs in the foreground print, and notices when they have ended.
    pub(super) fn pump(&mut self) {
        for watched in &mut self.watched {
            if let Some(output) = &mut watched.output {
                output.read();
                if output.fd().is_none() {
                    output.finish();
                    watched.output = None;
                }
            }
        }
    }

    /// Its group runs here from now on. `adopted`: it was found running.
    pub(super) fn begin_watching(&mut self, adopted: bool) {
        for index in 0..self.watched.len() {
            let state = if adopted { ServingState::Adopted } else { ServingState::Starting };
            self.watched[index].serving.state = state;
            self.watched[index].begin(&self.group.resources[index]);
            self.board(index, ResourceHealth::Runs);
        }
        self.judge_serving();
    }

    /// It does not any more.
    pub(super) fn end_watching(&mut self, stopped: bool) {
        for index in 0..self.watched.len() {
            self.watched[index].end(&self.group.resources[index].monitoring);
            if stopped {
                self.board(index, ResourceHealth::Stopped);
            }
        }
    }

    /// Shows how it is. What runs and has not worked since its failure is shown as failed.
    pub(super) fn board(&self, index: usize, health: ResourceHealth) {
        let Some(resource) = self.group.resources.get(index) else { return };
        let Some(watched) = self.watched.get(index) else { return };
        let serving = &watched.serving;
        let health = match serving.failure().filter(|_| health == ResourceHealth::Runs) {
            Some(it) if self.is_left_alone(index) => ResourceHealth::LeftAlone(it.why.to_string()),
            Some(it) => ResourceHealth::Failed(it.why.to_string()),
            None => health,
        };
        let is_down = !serving.runs && watched.restarts.due().is_some();
        let is_checked = self.up && !is_down && watched.intervention.is_none();
        let note = ResourceNote {
            health,
            run: watched.run,
            restarts: watched.restarts.count(),
            means: if self.up { watched.means(resource) } else { Message::default() },
            checks_patience: is_checked.then(|| serving.patience(resource)),
        };
        self.shared.board.note((self.id.index(), index), note);
    }

    /// Logs an event of a resource.
    pub(super) fn log(&self, level: Level, index: usize, message: &Message) {
        crate::logging::log_event(level, &self.label(&self.group.resources[index]), message);
    }
}
