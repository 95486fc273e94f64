//! The wait for a service's processes after its stop action, and their end at the timeout.
//!
//! A stop action may only send a signal, and a unit may tell systemd to leave processes behind. No
//! process may remain when another node starts the service, whatever the quorum rule.
use super::events::log_warning;
use super::outside_daemon::signalled_by;
use super::preflight::family_name;
use super::script::{ScriptKind, ScriptStatus, controls_daemon, reports_daemons_end, unit_of};
use super::service_processes::{ServiceProcesses, follow, is_kept, top_level};
use super::systemd::{SystemdService, UnitState};
use super::worker::{ScriptAbort, Worker};
use latido_config::{Resource, ResourceSpec};
use latido_messages::{Message, msg, printable};
use latido_platform::process_list::ListedProcess;
use latido_platform::process_tree::Family;
use latido_platform::systemd::QUERY_TIMEOUT;
use log::info;
use std::collections::BTreeSet;
use std::path::Path;
use std::time::{Duration, Instant};

/// The interval at which processes that the stop has not reached are looked for.
const REVIEW: Duration = Duration::from_secs(1);
/// The last part of the stop timeout, reserved for killed processes to exit.
const KILL_RESERVE: Duration = Duration::from_secs(1);
/// The bounds of the polling interval.
const POLL: (Duration, Duration) = (Duration::from_millis(2), Duration::from_millis(50));
/// The pause between two status queries.
const STATUS_PAUSE: Duration = Duration::from_millis(250);
/// The number of program names in a message.
const NAMES_MAX: usize = 5;

/// A stop in progress.
pub(super) struct ServiceStop<'a> {
    pub(super) label: &'a str,
    /// The resource's position in the group; `None` if it has been removed.
    pub(super) index: Option<usize>,
    pub(super) resource: &'a Resource,
    pub(super) program: &'a ScriptKind,
    /// It was definitely started.
    pub(super) started: bool,
    pub(super) abort: ScriptAbort,
    /// When its timeout expires.
    pub(super) end: Instant,
}

impl Worker {
    /// Finds a service's processes. Its stop destroys the evidence: PID files, and what systemd
    /// knows of a unit's control group.
    pub(super) fn find_processes(&mut self, stop: &ServiceStop<'_>) -> ServiceProcesses {
        let watched = stop.index.and_then(|index| self.watched.get(index));
        let mut units = watched.map(|it| it.units.clone()).unwrap_or_default();
        if let Some(unit) =
            unit_of(&stop.resource.kind).filter(|_| units.is_empty() && !self.killed)
        {
            // Ask through an action, which the end of the lease interrupts.
            let (unit, end) =
                (ScriptKind::Unit(unit), stop.end.min(Instant::now() + QUERY_TIMEOUT));
            let shown = self.act(stop.label, None, &unit, "status", end, stop.abort).ok();
            let service = shown.and_then(|shown| SystemdService::from_output(&shown.head));
            units = service.map(|service| service.families()).unwrap_or_default();
        }
        let Some(index) = stop.index.filter(|index| *index < self.watched.len()) else {
            let family = Family::new(self.shared.tag(), &family_name(stop.resource));
            let outside = signalled_by(stop.program, false, &self.disks());
            return ServiceProcesses::new(family, units, outside);
        };
        self.watched[index].units.clone_from(&units);
        self.find_outside(index, stop.program);
        let watched = &self.watched[index];
        ServiceProcesses::new(watched.family.clone(), units, watched.outside.clone())
    }

    /// Adds to the known processes of a script those outside its control group.
    pub(super) fn find_outside(&mut self, index: usize, program: &ScriptKind) {
        if program.unit().is_some() || program.file().is_none() {
            return;
        }
        let watched = &self.watched[index];
        let inside = watched.family.processes();
        // Namesakes count only if the daemon should be running, and is not where it was expected.
        let runs = self.started[index] && !watched.hit && watched.serving.failure().is_none();
        let mut found = signalled_by(program, runs && inside.is_empty(), &self.disks());
        found.extend(watched.restarted_heads());
        found.retain(|process| !inside.contains(&process.pid));
        let outside = &mut self.watched[index].outside;
        found.retain(|process| outside.iter().all(|known| known.pid != process.pid));
        outside.append(&mut found);
        follow(outside);
    }

    /// Whether a service that reports "stopped" still has processes.
    pub(super) fn has_remains(&mut self, index: usize) -> bool {
        self.find_units(index);
        let pids = self.watched[index].families().flat_map(Family::processes);
        pids.filter_map(ListedProcess::of).any(|process| !is_kept(&process))
    }

    /// The directories of the group's mounts.
    pub(super) fn disks(&self) -> Vec<&Path> {
        let kinds = self.group.resources.iter().map(|resource| &resource.kind);
        let directories = kinds.filter_map(|kind| match kind {
            ResourceSpec::Mount(mount) => Some(mount.directory.as_path()),
            _ => None,
        });
        directories.collect()
    }

    /// Waits until the processes have exited. Those that the stop has not reached get SIGTERM soon,
    /// the others in the last quarter of the timeout, and all are killed at its end.
    pub(super) fn end_processes(
        &mut self,
        stop: &ServiceStop<'_>,
        processes: &mut ServiceProcesses,
    ) -> Result<(), Message> {
        forget_unrelated_unit(stop, processes);
        let (begun, timeout) = (Instant::now(), stop.resource.stop_timeout);
        let (ask_at, kill_at) = (stop.end - timeout / 4, stop.end - KILL_RESERVE.min(timeout / 8));
        let watched = stop.index.and_then(|index| self.watched.get(index));
        // What is left of a failed service may never exit, and clients are waiting. The stop of a
        // built-in resource has waited itself.
        let is_hurried = watched.is_some_and(|it| it.serving.failure().is_some())
            || matches!(stop.program, ScriptKind::Native(_));
        let (mut reviews, mut asked) = (0, BTreeSet::new());
        loop {
            let (left, now) = (processes.list(), Instant::now());
            if left.is_empty() {
                break;
            }
            let is_lease_over = self.kill_due().is_some_and(|at| now >= at);
            if is_lease_over && !self.killed {
                self.kill_all();
            } else if stop.abort == ScriptAbort::OnStop && self.slots.stop_waits() {
                // The group's stop will wait for them.
                return Err(msg!(resource_stop_wanted));
            }
            if is_lease_over || now >= kill_at || stop.abort.is_due(&self.slots) {
                self.kill_processes(stop.label, processes)?;
                break;
            }
            let is_review = now >= begun + REVIEW * (reviews + 1);
            reviews += u32::from(is_review);
            if is_review && reviews == 1 {
                info!(target: "resource", "{}: waiting for {} to exit", stop.label, names(&left));
            }
            let mut due = if now >= ask_at || is_hurried && reviews > 0 {
                top_level(&left).collect()
            } else if is_review {
                processes.unasked(&left)
            } else {
                Vec::new()
            };
            let is_first = asked.is_empty();
            due.retain(|process| asked.insert(process.pid));
            if is_first && !due.is_empty() {
                log_warning(stop.label, &msg!(stop_terminates, names = names(due.iter().copied())));
            }
            due.into_iter().for_each(|process| processes.terminate(process));
            self.pump();
            std::thread::sleep(((now - begun) / 8).clamp(POLL.0, POLL.1));
        }
        processes.family.leave();
        Ok(())
    }

    fn kill_processes(&self, label: &str, processes: &mut ServiceProcesses) -> Result<(), Message> {
        let left = processes.list().len();
        if left > 0 {
            log_warning(label, &msg!(kill_processes, left));
        }
        // Each round also catches the processes that were forked during the previous one.
        let round = || processes.list().iter().inspect(|process| process.kill()).count() == 0;
        if self.await_killed(round) { Ok(()) } else { Err(msg!(kill_impossible)) }
    }

    /// Waits until the status of a daemon whose processes are unknown no longer says "running".
    pub(super) fn await_status(&mut self, stop: &ServiceStop<'_>) -> Result<(), Message> {
        let has_daemon = match stop.program {
            ScriptKind::Script { path, unit: None, .. } => reports_daemons_end(path),
            ScriptKind::Agent(agent) => controls_daemon(agent.path()),
            _ => false,
        };
        if !has_daemon || !stop.started || self.killed {
            return Ok(());
        }
        let mut has_said_running = false;
        while Instant::now() < stop.end && !self.killed {
            match self.status(stop.label, stop.program, stop.end, stop.abort) {
                Ok(ScriptStatus::Running | ScriptStatus::Unpromoted) => has_said_running = true,
                Err(_) if has_said_running => break,
                _ => return Ok(()),
            }
            self.pause(STATUS_PAUSE);
        }
        if has_said_running { Err(msg!(stop_still_running)) } else { Ok(()) }
    }
}

/// Leaves out the unit that only has an init script's name, if the script has not stopped it.
fn forget_unrelated_unit(stop: &ServiceStop<'_>, processes: &mut ServiceProcesses) {
    if stop.program.unit().is_none()
        && !processes.units.iter().all(Family::is_empty)
        && let Some(unit) = unit_of(&stop.resource.kind)
        && SystemdService::query(&unit).is_none_or(|it| it.state() == UnitState::Running)
    {
        processes.units.clear();
    }
}

/// The names of the processes' programs.
fn names<'a>(processes: impl IntoIterator<Item = &'a ListedProcess>) -> String {
    let names: BTreeSet<&str> = processes.into_iter().map(|it| it.name.as_str()).collect();
    printable(&Vec::from_iter(names.into_iter().take(NAMES_MAX)).join(", "))
}
