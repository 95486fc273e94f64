//! Periodic status queries, which run in a child process without blocking the worker.
use super::liveness::{DAEMON_AGE, SeenRunning, StatusSource};
use super::outside_daemon::signalled_by;
use super::script::{
    ScriptKind, ScriptStatus, controls_daemon, reports_on_daemon, requires_daemon,
};
use super::systemd::{SystemdService, UnitState};
use super::worker::Worker;
use latido_api::Level;
use latido_config::{Resource, ResourceSpec};
use latido_driver::state::ResourceHealth;
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::output::ScriptOutput;
use latido_platform::process::{Child, ChildExit};
use latido_platform::process_tree::WatchedProcess;
use std::time::{Duration, Instant};

/// The longest query interval for a resource that has failed, and that nothing restarts.
const FAILED_INTERVAL: Duration = Duration::from_secs(1);
/// The minimum query interval on a node that does not run the group.
const STANDBY_INTERVAL: Duration = Duration::from_secs(60);

/// A running status query.
pub(super) struct PendingStatus {
    pub(super) child: Child,
    pub(super) output: ScriptOutput,
    program: ScriptKind,
    pub(super) deadline: Instant,
    began_in_maintenance: bool,
}

/// The result of a status query.
pub(super) enum StatusResult {
    Runs,
    /// systemd is starting it.
    Starting,
    /// It is running but not promoted.
    Unpromoted,
    /// It is stopped, with the reason if known.
    Stopped(Message),
    /// It is running or hung, but does not work.
    Failed(Message),
    /// The query has failed.
    Unknown(Message),
}

/// The source of the status for this kind of resource.
pub(super) fn status_source(kind: &ResourceSpec) -> StatusSource {
    match kind {
        ResourceSpec::Run(_) => StatusSource::Program,
        _ if crate::kinds::unit(kind).is_some() => StatusSource::Program,
        ResourceSpec::Ocf(_) => StatusSource::Agent,
        _ => match ScriptKind::locate(kind) {
            Ok(program) if program.unit().is_some() => StatusSource::Systemd,
            Ok(ScriptKind::Script { path, .. }) if reports_on_daemon(&path) => {
                StatusSource::DaemonScript
            }
            _ => StatusSource::Script,
        },
    }
}

/// Whether monitoring would notice that a service is down, even if it has never seen it run.
pub(super) fn is_monitored_service(resource: &Resource) -> bool {
    use StatusSource::{DaemonScript, Program, Systemd};
    resource.monitoring.every.is_some()
        && matches!(status_source(&resource.kind), Program | Systemd | DaemonScript)
}

impl Worker {
    /// Returns a resource's new status, if any, and starts a query if one is due.
    pub(super) fn poll_status(&mut self, index: usize) -> Option<StatusResult> {
        let monitoring = &self.group.resources[index].monitoring;
        let (every, limit) = (monitoring.every?, monitoring.timeout);
        let has_own_unit = crate::kinds::unit(&self.group.resources[index].kind).is_some();
        let every = if self.up || has_own_unit || self.unpromoted.runs_here(index) {
            every
        } else {
            every.max(STANDBY_INTERVAL)
        };
        let watched = &mut self.watched[index];
        if watched.heads.iter().any(WatchedProcess::has_ended) {
            // Query the status now. For a unit, also forget the remaining processes: only systemd
            // knows whether it still works.
            watched.heads.retain(|head| !head.has_ended() && watched.units.is_empty());
            watched.next = Some(Instant::now());
        }
        // Repeat a query from maintenance mode: the service may have been started since.
        let is_old = watched.pending_query.as_ref().is_some_and(|it| it.began_in_maintenance);
        if is_old && !self.shared.is_maintained() {
            watched.cancel_query();
            watched.query_within(Duration::ZERO);
        }
        // A failure that nothing repairs may end at any moment, so it is measured again.
        let is_left_down = self.watched[index].serving.failure().is_some_and(|it| !it.by_check)
            && self.is_left_alone(index);
        let every = if is_left_down { every.min(FAILED_INTERVAL) } else { every };
        let watched = &mut self.watched[index];
        let is_polled = watched.next.is_some();
        if is_left_down && is_polled {
            watched.query_within(every);
        }
        let is_maintained = self.shared.is_maintained();
        if std::mem::replace(&mut watched.was_maintained, is_maintained)
            && !is_maintained
            && is_polled
        {
            watched.query_within(Duration::ZERO);
        }
        if let Some(news) = self.answer(index) {
            return Some(news);
        }
        let now = Instant::now();
        let watched = &mut self.watched[index];
        if watched.pending_query.is_some() || watched.next.is_none_or(|at| now < at) {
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
            ResourceSpec::Run(_) => Some(self.program_status(index)),
            _ if self.is_mute(&self.group.resources[index]) => self.process_status(index),
            _ => self.run_status(index, limit),
        }
    }

    /// The status of a foreground program.
    fn program_status(&mut self, index: usize) -> StatusResult {
        let watched = &mut self.watched[index];
        let end = watched.main.as_mut().and_then(Child::ended);
        if end.is_some() {
            watched.family.begins_with(0);
        }
        // A program that daemonises exits with 0. After any other exit, remaining children may hold
        // the port without serving.
        if !watched.family.is_empty() && end.is_none_or(|end| end == ChildExit::Exited(0)) {
            return StatusResult::Runs;
        }
        StatusResult::Stopped(self.how_it_ended(index).unwrap_or_else(|| msg!(resource_ended)))
    }

    /// The status of a script without that action: its daemon's processes, if it has one.
    fn process_status(&mut self, index: usize) -> Option<StatusResult> {
        self.watched[index].source = StatusSource::Processes;
        let script = ScriptKind::locate(&self.group.resources[index].kind);
        if self.up
            && let Ok(script @ ScriptKind::Script { path, .. }) = &script
            && controls_daemon(path)
        {
            if requires_daemon(path)
                && !self.watched[index].has_processes()
                && signalled_by(script, true, &self.disks()).is_empty()
            {
                return Some(StatusResult::Stopped(msg!(resource_ended)));
            }
            let watched = &mut self.watched[index];
            let is_known = watched.record.seen != SeenRunning::Never;
            let age = Duration::from_micros(clock::now().micros().saturating_sub(watched.run));
            if !is_known && age < DAEMON_AGE {
                watched.query_within(DAEMON_AGE.saturating_sub(age).min(FAILED_INTERVAL));
                return None;
            }
            self.find_heads(index);
            if !self.watched[index].heads.is_empty() {
                return Some(StatusResult::Runs);
            } else if is_known {
                return Some(StatusResult::Stopped(msg!(resource_ended)));
            }
        }
        self.watched[index].next = None;
        if self.up {
            self.board(index, ResourceHealth::Runs);
        }
        None
    }

    /// Starts a status query. Returns a status only if it is certain without one.
    fn run_status(&mut self, index: usize, limit: Duration) -> Option<StatusResult> {
        let resource = &self.group.resources[index];
        let label = self.label(resource);
        let ran = ScriptKind::locate(&resource.kind).and_then(|program| {
            let (child, pipe) = self
                .launch(Some(index), &program, "status", limit)
                .map_err(|error| msg!(resource_status_not_run, error))?;
            let output = program.output(pipe, &label, log::Level::Debug);
            let deadline = Instant::now() + limit;
            let began_in_maintenance = self.shared.is_maintained();
            Ok(PendingStatus { child, output, program, deadline, began_in_maintenance })
        });
        match ran {
            Ok(pending_query) => self.watched[index].pending_query = Some(pending_query),
            // On a standby, the readiness check reports a missing program.
            Err(_) if !self.up && !self.unpromoted.runs_here(index) => {}
            Err(why) if self.has_vanished(index) => return Some(StatusResult::Stopped(why)),
            // The resource may still be running, so do not recover it.
            Err(why) => {
                self.log(Level::Warning, index, &why);
                let why = self.shared.board.explain((self.id.index(), index), &why, false);
                self.board(index, ResourceHealth::Unknown(why));
            }
        }
        None
    }

    /// The result of the running query, if it has finished or timed out.
    fn answer(&mut self, index: usize) -> Option<StatusResult> {
        let watched = &mut self.watched[index];
        let pending_query = watched.pending_query.as_mut()?;
        let end = pending_query.child.ended();
        pending_query.output.read();
        if end.is_none() && Instant::now() < pending_query.deadline {
            return None;
        }
        let mut pending_query = watched.pending_query.take()?;
        let Some(end) = end else {
            pending_query.child.kill(Duration::ZERO);
            return Some(StatusResult::Unknown(msg!(resource_status_timeout)));
        };
        pending_query.output.finish();
        let last = pending_query.program.explain(end, &pending_query.output);
        let output = Some(last).filter(|last| !last.is_empty());
        if self.up && pending_query.program.unit().is_some() {
            return Some(match SystemdService::from_output(pending_query.output.head()) {
                Some(service) => self.unit_status(index, &service),
                None => StatusResult::Unknown(msg!(resource_status_unknown, output)),
            });
        }
        Some(match pending_query.program.state(end, pending_query.output.head()) {
            ScriptStatus::Running => StatusResult::Runs,
            ScriptStatus::Unpromoted => StatusResult::Unpromoted,
            ScriptStatus::Stopped if pending_query.program.has_own_unit() => {
                StatusResult::Stopped(output.unwrap_or_default())
            }
            ScriptStatus::Stopped => StatusResult::Stopped(msg!(script_status_stopped)),
            ScriptStatus::Unknown => StatusResult::Unknown(msg!(resource_status_unknown, output)),
            ScriptStatus::Failed => StatusResult::Failed(msg!(resource_status_failed, output)),
        })
    }

    /// The status of a service that should be running under systemd.
    fn unit_status(&mut self, index: usize, service: &SystemdService) -> StatusResult {
        let (watched, now) = (&mut self.watched[index], Instant::now());
        watched.units = service.families();
        let since = watched.starting_since.take().unwrap_or(now);
        let hidden = watched.unit_history.note(service, now);
        if let Some(why) = service.reason().or(hidden) {
            return StatusResult::Stopped(why);
        }
        if service.state() == UnitState::Running {
            return StatusResult::Runs;
        }
        watched.starting_since = Some(since);
        match now - since < self.group.resources[index].start_timeout {
            true => StatusResult::Starting,
            false => StatusResult::Failed(msg!(script_unit_stuck)),
        }
    }
}
