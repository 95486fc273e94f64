//! Execution of one action of a resource's program: with its environment, its time limit, and its
//! output in the log.
use super::events::log_warning;
use super::kinds;
use super::script::{ScriptKind, ScriptStatus, knows_status, omits_status};
use super::stop_wait::ServiceStop;
use super::systemd::{SystemdService, hold_at_shutdown};
use super::worker::{ScriptAbort, Worker};
use latido_config::Resource;
use latido_messages::{Message, msg};
use latido_platform::output_reader::OutputReader;
use latido_platform::process::{Child, ChildExit, Launch, spawn};
use latido_platform::process_tree::WatchedProcess;
use latido_platform::systemd_jobs::{QUEUED_START, end_waits};
use log::{Level, debug, info};
use rustix::fd::{AsFd, OwnedFd};
use std::io;
use std::process::Command;
use std::time::{Duration, Instant};

/// The number of attempts for a failing stop (Heartbeat makes 11), and the pause between them.
const STOP_ATTEMPTS: u32 = 5;
const STOP_PAUSE: Duration = Duration::from_secs(1);
/// Maximum part of the stop timeout reserved for killing a hung script and querying its status.
const STOP_RESERVE: Duration = Duration::from_secs(3);
/// Timeout of a status action.
const STATUS_LIMIT: Duration = Duration::from_secs(20);
/// Time between SIGTERM and SIGKILL.
const GRACE: Duration = Duration::from_millis(500);
/// Interval at which a `notify` action checks that its resource is still running.
const NOTIFY_POLL: Duration = Duration::from_millis(250);

/// Why a script's action did not run to completion.
pub(super) enum ActionError {
    /// The script could not be started.
    NotStarted(Message),
    /// The action timed out and was killed. Contains its last output.
    TimedOut(String),
    /// It was killed because a stop was requested, the daemon is exiting, or its resource died.
    Aborted,
    /// The action was killed along with its whole group, because the lease expired.
    LeaseOver,
}

impl ActionError {
    pub(super) fn message(&self) -> Message {
        match self {
            ActionError::NotStarted(why) => msg!(action_not_run, why),
            ActionError::TimedOut(last) => {
                msg!(action_timeout, last = Some(last).filter(|last| !last.is_empty()))
            }
            ActionError::Aborted => msg!(action_aborted),
            ActionError::LeaseOver => msg!(action_lease_over),
        }
    }
}

/// The result of a script's action.
pub(super) struct ActionOutput {
    pub(super) end: ChildExit,
    pub(super) head: Vec<u8>,
    pub(super) last: Message,
}

impl ActionOutput {
    pub(super) fn message(&self) -> Message {
        let last = Some(&self.last).filter(|last| !last.is_empty());
        match self.end {
            ChildExit::Exited(code) => msg!(action_exited, code, last),
            ChildExit::Signalled(signal) => msg!(action_signalled, signal, last),
        }
    }
}

impl Worker {
    pub(super) fn start_script(
        &mut self,
        label: &str,
        index: usize,
        resource: &Resource,
    ) -> Result<(), Message> {
        let program = self.program(resource)?;
        let ordered = program.unit().or_else(|| kinds::required_unit(&resource.kind));
        if let Some(name) = ordered.filter(|name| !hold_at_shutdown(name)) {
            log_warning(label, &msg!(script_unit_unordered, name));
        }
        let started = self.try_start(label, index, resource, &program);
        let unit = program.unit().filter(|_| !self.slots.stop_waits());
        if let Some((name, service)) =
            unit.and_then(|name| Some((name, SystemdService::query(name)?)))
        {
            match started {
                Err(why) if service.has_crashed() => return Err(service.reason().unwrap_or(why)),
                // systemd reports a skipped start as a success.
                Ok(()) if service.was_skipped() => return Err(msg!(script_unit_skipped, name)),
                _ => {}
            }
        }
        started.inspect(|()| self.note_running(resource, true))
    }

    fn try_start(
        &mut self,
        label: &str,
        index: usize,
        resource: &Resource,
        program: &ScriptKind,
    ) -> Result<(), Message> {
        let was_started = std::mem::replace(&mut self.started[index], true);
        let mut end = Instant::now() + resource.start_timeout;
        // The exit status of `status`, if inconclusive.
        let mut unable = None;
        if self.is_mute(resource) {
            if self.has_run(resource) {
                return Ok(());
            }
            end += self.stop_stray(index, (resource, program), false).unwrap_or_default();
        } else if matches!(program, ScriptKind::Unit(_)) {
            end += self.stop_stray(index, (resource, program), false).unwrap_or_default();
        } else {
            // As in Heartbeat, a running resource is not started again, unless it is a stray.
            let limit = Instant::now() + (resource.start_timeout / 2).min(STATUS_LIMIT);
            let ran = self.act(label, None, program, "status", limit, ScriptAbort::OnStop);
            match ran.map(|ran| (program.state(ran.end, &ran.head), ran.end)) {
                Ok((ScriptStatus::Running, _)) => {
                    self.watched[index].has_spoken();
                    let Some(took) = self.stop_stray(index, (resource, program), true) else {
                        info!(target: "resource", "{label}: already running");
                        return Ok(());
                    };
                    end += took;
                }
                Ok((ScriptStatus::Unpromoted, _)) => {
                    return self.promote(label, index, program, end);
                }
                Ok((ScriptStatus::Unknown, how)) => unable = Some(how),
                Ok((ScriptStatus::Stopped | ScriptStatus::Failed, _)) => {}
                Err(ActionError::Aborted) => return Err(ActionError::Aborted.message()),
                Err(why) => {
                    log_warning(label, &msg!(action_failed, action = "status", how = why.message()))
                }
            }
        }
        debug!(target: "resource", "{label}: start");
        match self.act(label, Some(index), program, "start", end, ScriptAbort::OnStop) {
            Ok(ran) if ran.end == ChildExit::Exited(0) => {
                info!(target: "resource", "{label}: started");
                self.promote(label, index, program, end)
            }
            Ok(ran) => {
                if unable == Some(ran.end) {
                    // `start` failed in the same way as `status`, for example because a tool is
                    // missing. Treat the resource as not started, so that this node can release the
                    // group.
                    self.started[index] = was_started;
                }
                Err(ran.message())
            }
            Err(why) => Err(why.message()),
        }
    }

    pub(super) fn stop_script(
        &mut self,
        label: &str,
        index: Option<usize>,
        resource: &Resource,
        started: bool,
        abort: ScriptAbort,
    ) -> Result<(), Message> {
        let started = started || index.is_some() && self.has_run(resource);
        let stopped = self.try_stop(label, index, resource, started, abort);
        stopped.inspect(|()| self.note_running(resource, false))
    }

    fn try_stop(
        &mut self,
        label: &str,
        index: Option<usize>,
        resource: &Resource,
        started: bool,
        abort: ScriptAbort,
    ) -> Result<(), Message> {
        let end = Instant::now() + resource.stop_timeout;
        if let Some(program) = &ScriptKind::vanished(&resource.kind).filter(|_| started) {
            let why = self.program(resource).err().unwrap_or_else(|| msg!(script_unreadable));
            let stop = ServiceStop { label, index, resource, program, started, abort, end };
            return self.stop_by_signals(&stop, why);
        }
        let program = match self.program(resource) {
            Ok(program) => program,
            Err(why) if started => return Err(why),
            Err(why) => {
                log_warning(label, &msg!(action_counts_stopped, why));
                return Ok(());
            }
        };
        let stop = ServiceStop { label, index, resource, program: &program, started, abort, end };
        let last = end - (resource.stop_timeout / 4).min(STOP_RESERVE);
        if program.is_promotable() && self.demote(label, index, &program, last, abort) {
            return Ok(());
        }
        let mut processes = self.find_processes(&stop);
        let Err(why) = self.run_stop(&stop, last) else {
            self.end_processes(&stop, &mut processes)?;
            return if processes.were_found() { Ok(()) } else { self.await_status(&stop) };
        };
        let has_processes = !processes.list().is_empty();
        if self.is_killed(index)
            || has_processes && self.end_processes(&stop, &mut processes).is_ok()
        {
            // Allow a slow answer, even past the timeout: without one, the group is blocked.
            let limit = Instant::now() + resource.stop_timeout.clamp(STOP_PAUSE, STATUS_LIMIT);
            if let Ok(ScriptStatus::Stopped) = self.status(label, &program, limit, abort) {
                return Ok(());
            }
        }
        Err(why)
    }

    /// Repeats the stop action until it succeeds, the status says "stopped", or `last` has come.
    fn run_stop(&mut self, stop: &ServiceStop<'_>, last: Instant) -> Result<(), Message> {
        let &ServiceStop { label, index, resource, program, started, abort, end } = stop;
        let mut why = Message::default();
        for attempt in 1..=STOP_ATTEMPTS {
            if self.is_killed(index) && !self.runs_elsewhere(label, program) {
                return Ok(());
            }
            let hung = match self.act(label, index, program, "stop", last, abort) {
                Ok(ran) if ran.end == ChildExit::Exited(0) => {
                    info!(target: "resource", "{label}: stopped");
                    return Ok(());
                }
                Ok(ran) if self.lacks_command(stop, ran.end) => {
                    return self.stop_by_signals(stop, ran.message());
                }
                Ok(ran) => {
                    why = ran.message();
                    false
                }
                Err(ActionError::LeaseOver) => {
                    why = ActionError::LeaseOver.message();
                    continue;
                }
                Err(broken) => {
                    why = broken.message();
                    !matches!(broken, ActionError::NotStarted(_))
                }
            };
            log_warning(label, &msg!(action_stop_attempt, attempt, why));
            let limit = end.max(Instant::now() + STOP_PAUSE);
            let status = match self.is_mute(resource) {
                true => Ok(ScriptStatus::Stopped),
                false => self.status(label, program, limit, abort),
            };
            match status {
                Ok(ScriptStatus::Stopped) => {
                    log_warning(label, &msg!(action_stopped_by_status));
                    return Ok(());
                }
                Ok(ScriptStatus::Unknown) if !started => {
                    log_warning(label, &msg!(action_never_started));
                    return Ok(());
                }
                _ => {}
            }
            if hung || Instant::now() + STOP_PAUSE >= last || self.slots.quits() {
                break;
            }
            self.pause(STOP_PAUSE);
        }
        Err(why)
    }

    /// Why a resource with a unit of its own kind would not start again.
    pub(super) fn restart_obstacle(&mut self, resource: &Resource) -> Option<Message> {
        let program = kinds::unit(&resource.kind).and_then(|_| self.program(resource).ok())?;
        let (label, end) = (self.label(resource), Instant::now() + resource.start_timeout);
        match self.act(&label, None, &program, "validate", end, ScriptAbort::OnStop) {
            Ok(ran) => (ran.end != ChildExit::Exited(0)).then_some(ran.last),
            Err(why) => Some(why.message()),
        }
    }

    /// Whether `resource` is a script without a `status` action. One that was written for Heartbeat
    /// may ignore its argument and act on every call.
    pub(super) fn is_mute(&self, resource: &Resource) -> bool {
        match ScriptKind::locate(&resource.kind) {
            Ok(ScriptKind::Script { path, heartbeat, .. })
                if heartbeat || self.ha_dir.is_some() =>
            {
                !knows_status(&path)
            }
            Ok(ScriptKind::Script { path, unit: None, .. }) => omits_status(&path),
            _ => false,
        }
    }

    /// Sleeps for `span`, or until the daemon exits.
    pub(super) fn pause(&mut self, span: Duration) {
        let end = Instant::now() + span;
        while !self.slots.quits() && self.kill_due().is_none_or(|at| Instant::now() < at) {
            let left = end.saturating_duration_since(Instant::now());
            if left.is_zero() {
                return;
            }
            self.wait(Some(left));
        }
    }

    pub(super) fn probe_script(
        &mut self,
        label: &str,
        index: usize,
        resource: &Resource,
    ) -> Result<ScriptStatus, Message> {
        let ran = self.has_run(resource);
        let program = match self.program(resource) {
            Ok(program) => program,
            Err(why) if ran => return Err(why),
            Err(why) => {
                log_warning(label, &msg!(action_counts_stopped, why));
                return Ok(ScriptStatus::Stopped);
            }
        };
        // An inherited lease is not renewed until the probe ends, so a slow status query would lose
        // the group. Trust the record: the start or stop that follows queries the status anyway.
        let group = self.id.index();
        let has_lease =
            self.shared.lease_until(group).is_some() && self.shared.is_within_deadline(group);
        if self.is_mute(resource) || ran && has_lease {
            return Ok(if ran { ScriptStatus::Running } else { ScriptStatus::Stopped });
        }
        let limit = Instant::now() + resource.start_timeout.min(STATUS_LIMIT);
        let state = self.status(label, &program, limit, ScriptAbort::OnStop);
        let state =
            state.map_err(|why| msg!(action_failed, action = "status", how = why.message()))?;
        match state {
            ScriptStatus::Unknown if !ran => return Ok(ScriptStatus::Stopped),
            ScriptStatus::Unknown | ScriptStatus::Failed => {}
            // The previous engine may have exited while it waited for the processes.
            ScriptStatus::Stopped if ran && self.has_remains(index) => {
                return Ok(ScriptStatus::Failed);
            }
            ScriptStatus::Running => self.note_running(resource, true),
            ScriptStatus::Stopped | ScriptStatus::Unpromoted => self.note_running(resource, false),
        }
        Ok(state)
    }

    pub(super) fn status(
        &mut self,
        label: &str,
        program: &ScriptKind,
        deadline: Instant,
        abort: ScriptAbort,
    ) -> Result<ScriptStatus, ActionError> {
        let ran = self.act(label, None, program, "status", deadline, abort)?;
        Ok(program.state(ran.end, &ran.head))
    }

    /// Runs one action until it exits, times out or is aborted. `index` identifies the resource
    /// that owns the action's processes.
    pub(super) fn act(
        &mut self,
        label: &str,
        index: Option<usize>,
        program: &ScriptKind,
        action: &str,
        deadline: Instant,
        abort: ScriptAbort,
    ) -> Result<ActionOutput, ActionError> {
        let limit = deadline.saturating_duration_since(Instant::now());
        // Abort `notify` if the resource's server dies: the agent may keep waiting for it, which
        // blocks all monitoring. Other actions are allowed to stop the server.
        let notified = index.filter(|_| action == "notify").and_then(|it| self.watched.get(it));
        let servers = notified.map(|watched| watched.family.heads()).unwrap_or_default();
        let (mut child, pipe) = self
            .launch(index, program, action, limit)
            .map_err(|error| ActionError::NotStarted(Message::from(&error)))?;
        self.shared.scripts[self.id.index()].set(&child);
        // Start the reader first: we may crash while the script runs.
        let mut reader = if action == "start" { self.reader(label, &pipe) } else { None };
        let level = if matches!(action, "status" | "notify") { Level::Debug } else { Level::Info };
        let mut output = program.output(pipe, label, level);
        let (slots, starts) = (self.slots.clone(), matches!(action, "start" | "promote"));
        // Whether the action may wait for a systemd job. Scripts and agents may start units too.
        let may_queue = action == "start"
            && (program.has_own_unit() || !matches!(program, ScriptKind::Native(_)));
        let mut check_at = may_queue.then(|| Instant::now() + QUEUED_START);
        let end = child.supervise(&mut output, Some(slots.wake.as_fd()), |_, now| {
            slots.wake.clear();
            self.pump();
            if check_at.is_some_and(|at| now >= at) {
                let unit = if let ScriptKind::Unit(unit) = program { Some(&**unit) } else { None };
                end_waits(unit).iter().for_each(|warning| log_warning(label, warning));
                check_at = Some(Instant::now() + 4 * QUEUED_START);
            }
            let poll = (!servers.is_empty()).then(|| now + NOTIFY_POLL);
            let has_died = poll.is_some() && servers.iter().all(WatchedProcess::has_ended);
            match self.kill_due().filter(|_| !starts && !self.killed) {
                _ if has_died || abort.is_due(&slots) => Err(ActionError::Aborted),
                Some(at) if now >= at => Err(ActionError::LeaseOver),
                kill => {
                    Ok([kill, check_at, poll].into_iter().flatten().fold(deadline, Instant::min))
                }
            }
        });
        match end {
            Ok(Some(_)) => {}
            Err(ActionError::LeaseOver) => {
                child.kill(Duration::ZERO);
                self.kill_all();
            }
            Ok(None) | Err(_) => {
                child.kill(GRACE);
                output.read();
            }
        }
        self.shared.scripts[self.id.index()].clear();
        output.finish();
        let head = output.head().to_vec();
        if let Some(pipe) = output.pipe()
            && reader.is_none()
        {
            reader = self.reader(label, pipe);
        }
        self.readers.extend(reader.map(OutputReader::take_over));
        match end? {
            Some(end) => Ok(ActionOutput { end, head, last: program.explain(end, &output) }),
            None => Err(ActionError::TimedOut(output.last().to_owned())),
        }
    }

    /// Starts an action. Its child processes belong to the resource `index`.
    pub(super) fn launch(
        &self,
        index: Option<usize>,
        program: &ScriptKind,
        action: &str,
        limit: Duration,
    ) -> io::Result<(Child, OwnedFd)> {
        let limit = match self.lease_left() {
            Some(left) if action == "stop" => limit.min(left),
            _ => limit,
        };
        let starts = matches!(action, "start" | "promote");
        let watched = index.filter(|_| starts).and_then(|index| self.watched.get(index));
        let family = watched.map(|watched| &watched.family);
        family.iter().for_each(|family| family.enter());
        let launch = Launch { family, ..Launch::default() };
        let mut command = self.prepare(program.command(action), action, limit);
        if let Some(dir) = self.runtime_dir().filter(|_| program.has_own_unit()) {
            command.env(latido_driver::ACTION_RUNTIME_DIR, std::path::absolute(dir)?);
        }
        // Tell agents that this status is a recurring monitor, not an initial probe.
        let watched = index.filter(|_| action == "status");
        spawn(self.with_agent_env(command, program, watched, limit), launch)
    }

    /// Starts a process that keeps reading `pipe` after the engine stops reading it. Without a
    /// reader, a service would die of SIGPIPE at its next write.
    pub(super) fn reader(&self, label: &str, pipe: &OwnedFd) -> Option<OutputReader> {
        let dir = self.shared.outputs.get()?;
        OutputReader::appoint(dir, (&self.group.name, label), pipe)
            .inspect_err(|error| {
                log_warning(label, &msg!(action_no_reader, error));
            })
            .ok()
    }

    /// Adds Heartbeat's and Latido's environment variables to `command`.
    pub(super) fn prepare(&self, mut command: Command, action: &str, limit: Duration) -> Command {
        command
            .envs(super::environment(&self.node, self.ha_dir.as_deref()))
            .env("LATIDO_NODE", &self.node)
            .env("LATIDO_GROUP", &self.group.name)
            .env("LATIDO_ACTION", action)
            .env("LATIDO_TIMEOUT", limit.as_secs().max(1).to_string())
            .envs(self.shared.environment.get().into_iter().flatten().cloned());
        command
    }
}
