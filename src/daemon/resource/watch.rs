//! Monitoring of a running group's resources: by the exit of their processes where possible, and
//! otherwise by periodic status queries.
//!
//! Nothing here blocks. The worker sleeps until a process exits, a query finishes or a timer
//! expires, and the engine's jobs always come first.
use super::kinds;
use super::liveness::{
    CONFIRM, LastStatus, Liveness, SeenRunning, StatusRecord, StatusSource, evaluate,
};
use super::preflight::family_name;
use super::recover::Restarts;
use super::script::unit_of;
use super::service_processes::{is_kept, top_level};
use super::serving::{ResourceFailure, ServingRecord, ServingState};
use super::status_query::{PendingStatus, StatusResult, status_source};
use super::systemd::{ServiceHistory, SystemdService};
use super::worker::{ScriptAbort, Worker};
use latido_api::Level;
use latido_config::{Monitoring, Resource, ResourceSpec, Stray};
use latido_driver::state::{ResourceHealth, ResourceNote};
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::output::ScriptOutput;
use latido_platform::output_reader::OutputReader;
use latido_platform::process::Child;
use latido_platform::process_list::ListedProcess;
use latido_platform::process_tree::{Family, WatchedProcess};
use rustix::fd::{AsFd, BorrowedFd};
use std::ffi::OsString;
use std::time::{Duration, Instant};

/// What the status of a resource has shown while its group does not run here.
#[derive(Clone, Copy, PartialEq, Eq)]
enum StandbyState {
    /// It has not reported "stopped" yet. Some scripts always report "running".
    Unconfirmed,
    Stopped,
    /// It was stopped, and runs now.
    Stray,
}

/// The monitoring state of one resource.
pub(super) struct WatchedResource {
    /// The processes that its start created.
    pub(super) family: Family,
    /// The processes of its systemd units or containers.
    pub(super) units: Vec<Family>,
    /// Its processes that are in none of these control groups, as found for a stop.
    pub(super) outside: Vec<ListedProcess>,
    pub(super) unit_history: ServiceHistory,
    /// Since when systemd has reported that it is starting.
    pub(super) starting_since: Option<Instant>,
    pub(super) source: StatusSource,
    /// The main processes, whose exit triggers a status query.
    pub(super) heads: Vec<WatchedProcess>,
    /// Their command lines, to find them again after a manual restart.
    head_lines: Vec<Vec<OsString>>,
    /// All main processes have exited since the status last reported "running".
    replaced: bool,
    /// The status reported "running", but no process was found.
    headless: bool,
    /// Processes from its start were running when the status last reported "running".
    pub(super) had_daemon: bool,
    /// The time of the next status query.
    pub(super) next: Option<Instant>,
    pub(super) pending_query: Option<PendingStatus>,
    pub(super) record: StatusRecord,
    standby: StandbyState,
    pub(super) restarts: Restarts,
    /// The foreground program and its output.
    pub(super) main: Option<Child>,
    pub(super) output: Option<ScriptOutput>,
    /// Keeps reading that output after the engine exits.
    pub(super) reader: Option<OutputReader>,
    /// Whether the resource had processes when its group was killed.
    pub(super) hit: bool,
    /// Changes at each start, so that check results from an earlier run are discarded.
    pub(super) run: u64,
    pub(super) serving: ServingRecord,
    /// During an external restart: when it began, and when to poll for its end.
    pub(super) intervention: Option<(latido_core::time::Instant, Instant)>,
    /// It was stopped externally. If it stays stopped, it is started without counting a failure.
    pub(super) excused: bool,
    /// The node was in maintenance when the status was last polled.
    pub(super) was_maintained: bool,
}

impl WatchedResource {
    pub(super) fn new(tag: &str, resource: &Resource) -> WatchedResource {
        WatchedResource {
            family: Family::new(tag, &family_name(resource)),
            units: Vec::new(),
            outside: Vec::new(),
            unit_history: ServiceHistory::default(),
            starting_since: None,
            source: StatusSource::Script,
            heads: Vec::new(),
            head_lines: Vec::new(),
            replaced: false,
            headless: false,
            had_daemon: false,
            next: None,
            pending_query: None,
            record: StatusRecord::default(),
            standby: StandbyState::Unconfirmed,
            restarts: Restarts::default(),
            main: None,
            output: None,
            reader: None,
            hit: false,
            run: 0,
            serving: ServingRecord::default(),
            intervention: None,
            excused: false,
            was_maintained: false,
        }
    }

    /// Records that the status has reported "running".
    pub(super) fn has_spoken(&mut self) {
        self.record.seen = self.record.seen.max(SeenRunning::BeforeStart);
    }

    /// Begins monitoring after a start or an adoption.
    pub(super) fn begin(&mut self, resource: &Resource) {
        let monitoring = &resource.monitoring;
        self.rest();
        self.record = StatusRecord { seen: self.record.seen.min(SeenRunning::BeforeStart), bad: 0 };
        (self.unit_history, self.starting_since) = (ServiceHistory::default(), None);
        self.source = status_source(&resource.kind);
        (self.headless, self.replaced) = (false, false);
        (self.standby, self.hit) = (StandbyState::Unconfirmed, false);
        self.resume(monitoring);
        self.run = clock::now().micros();
        let (is_asked, has_spoken) =
            (monitoring.every.is_some(), self.record.seen != SeenRunning::Never);
        let will_speak = has_spoken || self.source == StatusSource::DaemonScript;
        self.serving.begin(resource.checks.len(), is_asked && will_speak);
        // Wait for the first status: a unit's start succeeds even if its program exits at once.
        if is_asked && self.source == StatusSource::Systemd {
            self.serving.runs = self.serving.state == ServingState::Adopted;
        }
    }

    /// Resumes status queries after a pause.
    pub(super) fn resume(&mut self, monitoring: &Monitoring) {
        self.next = monitoring.every.map(|_| Instant::now());
    }

    /// Schedules a status query within `pause`.
    pub(super) fn query_within(&mut self, pause: Duration) {
        let at = Instant::now() + pause;
        self.next = Some(self.next.map_or(at, |next| next.min(at)));
    }

    /// Resets the state after a stop.
    pub(super) fn end(&mut self, monitoring: &Monitoring) {
        self.rest();
        self.record = StatusRecord::default();
        self.standby = StandbyState::Unconfirmed;
        self.restarts.rest();
        self.serving.end();
        (self.excused, self.head_lines) = (false, Vec::new());
        // The first query comes early, to catch services that start at boot.
        self.next = monitoring.every.map(|every| Instant::now() + every);
    }

    /// Records that the status has reported "stopped".
    pub(super) fn note_stopped(&mut self) {
        if self.standby == StandbyState::Unconfirmed {
            self.standby = StandbyState::Stopped;
        }
    }

    /// Whether the status has reported "stopped" since its group last ran here.
    pub(super) fn was_stopped(&self) -> bool {
        self.standby != StandbyState::Unconfirmed
    }

    /// Whether its last status was bad, and Latido has neither restarted it nor plans to.
    pub(super) fn is_left_down(&self) -> bool {
        let ServingRecord { runs, started, .. } = self.serving;
        let is_down = !runs && self.serving.failure().is_some_and(|it| started <= it.since);
        is_down && self.next.is_some() && self.restarts.due().is_none()
    }

    /// Pauses monitoring.
    pub(super) fn rest(&mut self) {
        (self.heads, self.next, self.intervention) = (Vec::new(), None, None);
        self.cancel_query();
    }

    pub(super) fn cancel_query(&mut self) {
        if let Some(mut pending_query) = self.pending_query.take() {
            // This also reaps the child.
            pending_query.child.kill(Duration::ZERO);
        }
    }

    /// The descriptors to poll for exits and output.
    pub(super) fn fds(&self) -> impl Iterator<Item = Option<BorrowedFd<'_>>> {
        let pending_query =
            self.pending_query.iter().flat_map(|it| [it.child.fd(), it.output.fd()]);
        let printed = self.output.as_ref().map(ScriptOutput::fd);
        self.heads.iter().map(|head| Some(head.as_fd())).chain(pending_query).chain(printed)
    }

    /// The next timer.
    pub(super) fn due(&self) -> Option<Instant> {
        let pending_query = self.pending_query.as_ref().map(|pending_query| pending_query.deadline);
        [pending_query.or(self.next), self.restarts.due(), self.intervention.map(|(_, due)| due)]
            .into_iter()
            .flatten()
            .min()
    }

    /// Saves the command lines of the main processes, or finds new processes that match them.
    fn recognise_heads(&mut self) {
        if !self.heads.is_empty() {
            let all = self.heads.iter().filter_map(|head| ListedProcess::of(head.pid()));
            self.head_lines = all.map(|process| process.arguments()).collect();
        } else if !self.head_lines.is_empty()
            && self.units.is_empty()
            && self.source != StatusSource::Systemd
        {
            let heads = self.like_heads().into_iter().take(self.head_lines.len());
            self.heads = heads.filter_map(|process| process.watch()).collect();
        }
    }

    /// The top-level processes that have the command line of a main process.
    fn like_heads(&self) -> Vec<ListedProcess> {
        let same = |process: &ListedProcess| self.head_lines.contains(&process.arguments());
        top_level(&ListedProcess::all().filter(same).collect::<Vec<_>>()).cloned().collect()
    }

    /// The main processes after a manual restart, if they are monitored and no others look alike.
    pub(super) fn restarted_heads(&self) -> Vec<ListedProcess> {
        if self.heads.is_empty() || self.families().any(|family| !family.is_empty()) {
            return Vec::new();
        }
        let (found, pids) = (self.like_heads(), self.heads.iter().map(WatchedProcess::pid));
        if found.iter().all(|it| pids.clone().any(|pid| pid == it.pid)) {
            found
        } else {
            Vec::new()
        }
    }

    /// Kills frozen processes, which cannot handle SIGTERM. Manually started ones are only resumed:
    /// a matching command line is too little evidence for a kill.
    pub(super) fn end_freeze(&self) {
        if self.family.is_frozen() {
            self.family.kill();
        } else if self.family.is_empty() && !self.head_lines.is_empty() {
            let same = |process: &ListedProcess| self.head_lines.contains(&process.arguments());
            ListedProcess::all().filter(same).for_each(|process| process.resume());
        }
    }

    /// Kills all its known processes.
    pub(super) fn kill(&mut self) {
        self.hit |= self.has_processes();
        self.families().for_each(Family::kill);
        self.outside.iter().filter_map(ListedProcess::again).for_each(|process| process.kill());
    }

    pub(super) fn has_processes(&self) -> bool {
        self.families().any(|family| !family.is_empty())
            || self.outside.iter().any(|process| process.again().is_some())
    }

    /// Its processes, whether Latido or systemd started them.
    pub(super) fn families(&self) -> impl Iterator<Item = &Family> {
        std::iter::once(&self.family).chain(&self.units)
    }

    /// A description of how a failure would be detected.
    pub(super) fn means(&self, resource: &Resource) -> Message {
        match (
            resource.monitoring.every,
            self.heads.is_empty(),
            self.record.seen != SeenRunning::Never,
        ) {
            _ if resource.is_address() || resource.is_ipvs() => {
                msg!(watched_by_latido)
            }
            (None, ..) => msg!(watched_by_nothing),
            (_, _, true) if self.source == StatusSource::Processes => msg!(watched_by_processes),
            _ if self.source == StatusSource::Processes => msg!(watched_by_no_status),
            (_, false, true) => msg!(watched_by_both),
            (_, false, false) => msg!(watched_by_processes),
            (_, true, true) => msg!(watched_by_status),
            (_, true, false) if !self.record.is_useless() => msg!(watched_by_status_later),
            (_, true, false) => msg!(watched_by_silent_status),
        }
    }
}

impl Worker {
    /// Monitors each resource, and returns the time until the next timer.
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
                // Later resources depend on this one and are restarted after it.
                break;
            }
        }
        let proof = self.update_serving().map(|at| at.since(clock::now()).micros());
        let proof = proof.map(|micros| Instant::now() + Duration::from_micros(micros));
        let others = [self.kill_due().filter(|_| self.up), proof].into_iter().flatten();
        let due = self.watched.iter().filter_map(WatchedResource::due).chain(others).min()?;
        Some(due.saturating_duration_since(Instant::now()))
    }

    /// Pauses monitoring while an address is suspended: services and routes fail without it, and no
    /// restart would help. Afterwards all resources are queried immediately.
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
                watched.cancel_query();
            } else {
                watched.resume(&self.group.resources[index].monitoring);
                // Resets the checks' failure counts.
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
            // The resource is down, and a restart is already scheduled.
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
        if let Some(news) = self.poll_status(index) {
            self.take_status(index, news);
        }
    }

    fn take_status(&mut self, index: usize, news: StatusResult) {
        let (status, why) = match news {
            StatusResult::Runs => (LastStatus::Runs, None),
            StatusResult::Starting => (LastStatus::Starting, None),
            StatusResult::Unpromoted => (LastStatus::Down, Some(msg!(resource_not_promoted))),
            StatusResult::Stopped(why) | StatusResult::Failed(why) => (LastStatus::Down, Some(why)),
            StatusResult::Unknown(why) => (LastStatus::Missing, Some(why)),
        };
        let WatchedResource { source, record, .. } = self.watched[index];
        if why.is_some() && record.seen != SeenRunning::Never && self.restore_route(index) {
            return;
        }
        let watched = &mut self.watched[index];
        watched.record.bad = record.bad.saturating_add(why.is_some().into());
        let has_processes = match source {
            StatusSource::DaemonScript => watched.has_processes(),
            _ => !watched.heads.is_empty() || watched.headless,
        };
        match evaluate(source, status, record, has_processes) {
            Liveness::Running => self.says_it_runs(index),
            Liveness::Starting(pause) => {
                watched.next = Some(Instant::now() + pause);
                if watched.record.is_useless() {
                    // Publish the status, to show that the resource is not monitored.
                    watched.serving.runs |= source == StatusSource::DaemonScript;
                    self.board(index, ResourceHealth::Runs);
                }
            }
            Liveness::Failed => self.failed(index, ResourceFailure::now(why.unwrap_or_default())),
            Liveness::Unknown => {}
        }
    }

    fn says_it_runs(&mut self, index: usize) {
        let (watched, resource) = (&mut self.watched[index], &self.group.resources[index]);
        let served = matches!(watched.serving.state, ServingState::Serving(_));
        if std::mem::take(&mut watched.replaced) && served && !resource.checks.is_empty() {
            // An external restart went unnoticed, so allow the start-up time again.
            watched.serving.state = ServingState::Restarting(clock::now());
            watched.begin(resource);
        } else if watched.is_left_down() {
            // It was started by hand, so its checks get the start-up time.
            watched.begin(resource);
        }
        watched.record = StatusRecord { seen: SeenRunning::SinceStart, bad: 0 };
        (watched.serving.runs, watched.excused) = (true, false);
        watched.restarts.settle();
        self.watched[index].had_daemon = self.has_own_processes(index);
        self.find_heads(index);
        self.board(index, ResourceHealth::Runs);
    }

    /// Restores a deleted route or source address without restarting later resources. Returns false
    /// for other kinds of resource, or if it was not restored.
    fn restore_route(&mut self, index: usize) -> bool {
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

    /// Finds the main processes.
    pub(super) fn find_heads(&mut self, index: usize) {
        if !self.watched[index].heads.is_empty() {
            return;
        }
        if !self.find_own_unit(index) && self.watched[index].source != StatusSource::Systemd {
            self.find_units(index);
        }
        let watched = &mut self.watched[index];
        watched.heads = watched.families().flat_map(Family::heads).collect();
        watched.heads.retain(|head| ListedProcess::of(head.pid()).is_none_or(|it| !is_kept(&it)));
        watched.recognise_heads();
        // Either it has no processes, or they exited just after the status query. Query again soon
        // to find out.
        let before = std::mem::replace(&mut watched.headless, watched.heads.is_empty());
        if watched.headless && !before {
            watched.next = watched.next.map(|next| next.min(Instant::now() + CONFIRM));
        }
    }

    /// Finds the processes of a kind that has a unit of its own. Returns false for other resources.
    pub(super) fn find_own_unit(&mut self, index: usize) -> bool {
        let unit = self.group.resources.get(index).and_then(|it| kinds::unit(&it.kind));
        let Some((unit, runtime)) = unit.zip(self.runtime_dir()) else { return false };
        self.watched[index].units = kinds::processes(&unit, runtime).unwrap_or_default();
        true
    }

    /// Asks systemd where the processes of a resource's units are, unless that is known.
    pub(super) fn find_units(&mut self, index: usize) {
        if self.watched[index].units.is_empty()
            && let Some(unit) = self.group.resources.get(index).and_then(|it| unit_of(&it.kind))
            && let Some(service) = SystemdService::query(&unit)
        {
            self.watched[index].units = service.families();
        }
    }

    /// Checks whether a resource runs here although its group does not.
    fn watch_stray(&mut self, index: usize) {
        if self.is_promotable(index) {
            return self.watch_unpromoted(index);
        }
        let has_own_unit = crate::kinds::unit(&self.group.resources[index].kind).is_some();
        match self.poll_status(index) {
            // For `compose`, a failed status means that some of its containers run.
            Some(StatusResult::Runs | StatusResult::Failed(_)) if has_own_unit => {
                self.found_stray(index)
            }
            // A failed status does not show whether it is running.
            None | Some(StatusResult::Failed(_) | StatusResult::Unknown(_)) => {}
            Some(StatusResult::Starting | StatusResult::Unpromoted) => {}
            Some(StatusResult::Stopped(_)) => {
                let standby = &mut self.watched[index].standby;
                if std::mem::replace(standby, StandbyState::Stopped) == StandbyState::Stray {
                    self.board(index, ResourceHealth::Stopped);
                }
            }
            Some(StatusResult::Runs) => {
                if self.watched[index].was_stopped() {
                    self.found_stray(index);
                }
            }
        }
    }

    fn found_stray(&mut self, index: usize) {
        let resource = self.group.resources[index].clone();
        let label = self.label(&resource);
        let stops = resource.monitoring.stray == Stray::Stop
            || crate::kinds::unit(&resource.kind).is_some();
        if stops && !self.shared.is_maintained() {
            self.log(Level::Warning, index, &msg!(resource_stray_stopped));
            let stopped =
                self.stop_resource(&label, Some(index), &resource, false, ScriptAbort::OnStop);
            if stopped.is_ok() {
                return;
            }
        }
        if self.watched[index].standby != StandbyState::Stray {
            self.watched[index].standby = StandbyState::Stray;
            self.log(Level::Warning, index, &msg!(resource_stray));
            self.board(index, ResourceHealth::Stray);
        }
    }

    /// Logs the output of foreground programs, and detects their exit.
    pub(super) fn pump(&mut self) {
        for watched in &mut self.watched {
            if let Some(output) = &mut watched.output {
                output.read();
                if output.fd().is_none() {
                    output.finish();
                }
            }
        }
    }

    /// Begins monitoring the group. `adopted`: it was already running.
    pub(super) fn begin_watching(&mut self, adopted: bool, failures: &[(usize, Message)]) {
        for index in 0..self.watched.len() {
            let state = if adopted { ServingState::Adopted } else { ServingState::Starting };
            self.watched[index].serving.state = state;
            self.watched[index].begin(&self.group.resources[index]);
            if let Some((_, why)) = failures.iter().find(|it| it.0 == index) {
                self.watched[index].serving.fail(ResourceFailure::now(why.clone()));
            }
            self.board(index, ResourceHealth::Runs);
        }
        self.update_serving();
    }

    /// Ends monitoring the group.
    pub(super) fn end_watching(&mut self, stopped: bool) {
        for index in 0..self.watched.len() {
            self.watched[index].end(&self.group.resources[index].monitoring);
            // After a failed stop, the next attempt needs to know the processes.
            if stopped {
                (self.watched[index].units, self.watched[index].outside) = Default::default();
                self.watched[index].had_daemon = false;
                self.board(index, ResourceHealth::Stopped);
            }
        }
    }

    /// Publishes a resource's status. After a failure it is shown as failed until it serves again.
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
            checks_patience: is_checked.then(|| serving.grace_period(resource)),
        };
        self.shared.board.note((self.id.index(), index), note);
        let families = watched.units.iter().chain([&watched.family]).cloned().collect();
        let others = watched.outside.iter().map(|process| process.pid).collect();
        self.shared.board.note_processes((self.id.index(), index), (families, others));
    }

    /// Logs an event of a resource.
    pub(super) fn log(&self, level: Level, index: usize, message: &Message) {
        latido_api::event_log::log_event(level, &self.label(&self.group.resources[index]), message);
    }
}
