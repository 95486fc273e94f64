//! Forced termination: of a whole group when its lease expires, or of the processes left after a
//! resource's stop.
//!
//! Under `majority` another node starts the group when the lease expires here. An unfinished stop
//! is therefore aborted and all the group's processes are killed: the lease allows time for that,
//! but not for the longest stop.
use super::events::log_warning;
use super::script::{ScriptKind, ScriptStatus, unit_of};
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use latido_config::{Resource, ResourceSpec, Rule};
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::process_tree::Family;
use latido_platform::systemd;
use log::info;
use std::time::{Duration, Instant};

/// Time allowed for killed processes to exit.
const GONE: Duration = Duration::from_secs(1);
/// Polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// Time allowed for processes to exit after a script's stop.
const ENDING: Duration = Duration::from_secs(10);
/// Remaining processes are signalled again after this time.
const ASK: Duration = Duration::from_secs(1);
/// Timeout for a script's status; short, because the lease is about to expire.
const STATUS_TIMEOUT: Duration = Duration::from_millis(300);

impl Worker {
    /// When the group must be killed unless its lease is renewed. This is early enough for the
    /// kernel to finish before the lease expires. Returns `None` if there is no lease or nothing to
    /// kill.
    pub(super) fn kill_due(&self) -> Option<Instant> {
        let until = self.shared.lease_until(self.id.index())?;
        let (killed, undone) = self.group.kill_times();
        if (killed + undone).is_zero() || !self.up && self.started.iter().all(|started| !started) {
            return None;
        }
        let (now, clock) = (Instant::now(), clock::now().micros());
        let ahead = u64::try_from((killed / 2 + undone).as_micros()).unwrap_or(u64::MAX);
        let due = until.saturating_sub(ahead);
        // An overdue deadline must stay in the past.
        let past = Duration::from_micros(clock.saturating_sub(due));
        Some(
            now.checked_sub(past).unwrap_or(now) + Duration::from_micros(due.saturating_sub(clock)),
        )
    }

    /// Kills the group if a hung or late engine failed to stop it. Returns whether the group is
    /// down for that reason.
    pub(super) fn ends_with_lease(&mut self) -> bool {
        let over = self.kill_due().is_some_and(|at| Instant::now() >= at);
        if over && !self.killed {
            self.kill_all();
        }
        if !over && std::mem::take(&mut self.killed) {
            // The voters renewed the lease after all.
            let first = self.group.resources.iter().position(|one| one.outlasts_daemon());
            if let Some(first) = first {
                let why = msg!(kill_lease_seemed_over);
                self.failed(first, super::serving::ResourceFailure::now(why));
            }
        }
        over
    }

    /// Kills all processes of the group at once.
    pub(super) fn kill_all(&mut self) {
        log_warning(&self.group.name, &msg!(kill_lease_over));
        self.killed = true;
        self.watched.iter_mut().for_each(WatchedResource::kill);
        for index in 0..self.watched.len() {
            if self.find_containers(index) {
                self.watched[index].kill();
                // Mark it as killed even if no container ran, so that the rest of the lease is not
                // spent waiting for the container engine.
                self.watched[index].hit = true;
            }
        }
        let unit = |resource: &Resource| unit_of(&resource.kind);
        let units: Vec<Option<String>> = self.group.resources.iter().map(unit).collect();
        if units.iter().all(Option::is_none) {
            return;
        }
        // Stop the units too, or systemd would restart the killed services.
        let mut arguments = vec!["stop", "--no-block", "--"];
        arguments.extend(units.iter().flatten().map(String::as_str));
        if systemd::run(&arguments, GONE).is_none() {
            log_warning(&self.group.name, &msg!(kill_systemd_refuses));
        }
        for index in (0..self.watched.len()).filter(|index| units[*index].is_some()) {
            self.find_units(index);
            self.watched[index].kill();
        }
    }

    /// Clears the killed state after the group's stop, so that a resource found running later gets
    /// a real stop.
    pub(super) fn end_kill(&mut self) {
        if !std::mem::take(&mut self.killed) {
            return;
        }
        for (watched, resource) in self.watched.iter_mut().zip(&self.group.resources) {
            // Query the status again: the container engine may still complete an aborted start.
            if resource.compose().is_some() && resource.monitoring.every.is_some() {
                watched.query_within(Duration::ZERO);
            }
        }
    }

    /// Time left on the lease, which limits stops that continue after the kill, such as a disk's.
    pub(super) fn lease_left(&self) -> Option<Duration> {
        let until = self.shared.lease_until(self.id.index()).filter(|_| self.killed)?;
        Some(Duration::from_micros(until.saturating_sub(clock::now().micros())))
    }

    /// Whether the resource was terminated by the kill of its whole group.
    pub(super) fn is_killed(&self, index: Option<usize>) -> bool {
        let Some(index) = index.filter(|_| self.killed) else { return false };
        let ends = self.group.resources.get(index).is_some_and(Resource::ends_by_kill);
        ends && self.watched[index].hit && self.is_gone(index)
    }

    /// Whether a script reports its resource as running although its processes were killed. The
    /// resource may run in unrelated processes, as a virtual machine does.
    pub(super) fn runs_elsewhere(&mut self, label: &str, program: &ScriptKind) -> bool {
        if program.unit().is_some() || program.compose().is_some() {
            return false;
        }
        let runs = matches!(
            self.status(label, program, Instant::now() + STATUS_TIMEOUT, ScriptAbort::Never),
            Ok(ScriptStatus::Running | ScriptStatus::Unpromoted)
        );
        if runs {
            log_warning(label, &msg!(kill_still_runs));
        }
        runs
    }

    /// Whether all of a resource's processes have exited. Waits briefly for killed processes.
    fn is_gone(&self, index: usize) -> bool {
        self.await_killed(|| self.watched[index].families().all(|family| family.is_empty()))
    }

    /// Waits for killed processes, and returns whether they have exited. Those that wait for a
    /// frozen DRBD device exit only once it is released, so they also get the disks' time to stop.
    fn await_killed(&self, have_exited: impl Fn() -> bool) -> bool {
        let has_drbd =
            self.group.resources.iter().any(|it| matches!(it.kind, ResourceSpec::Drbd(_)));
        let limit = if has_drbd { GONE + self.group.kill_times().1 } else { GONE };
        let begun = Instant::now();
        while !have_exited() {
            if begun.elapsed() >= limit {
                return false;
            }
            std::thread::sleep((begun.elapsed() / 4).clamp(POLL_INTERVAL, GONE / 4));
        }
        true
    }

    /// Kills the processes of a resource whose stop has failed. Returns true if there were any and
    /// all have exited.
    pub(super) fn kill_one(&mut self, label: &str, index: Option<usize>) -> bool {
        let Some(index) = index else { return false };
        let Some(watched) = self.watched.get(index) else { return false };
        let left: usize = watched.families().map(|family| family.processes().len()).sum();
        if left == 0 {
            return false;
        }
        log_warning(label, &msg!(kill_processes, left));
        watched.families().for_each(|family| family.kill());
        self.is_gone(index)
    }

    /// Kills processes that ignore SIGTERM. Returns whether all have exited.
    pub(super) fn kill_family(&self, label: &str, family: &Family) -> bool {
        let left = family.processes().len();
        if left > 0 {
            log_warning(label, &msg!(kill_processes, left));
            family.kill();
        }
        self.await_killed(|| family.is_empty())
    }

    /// Waits for the processes to exit, signalling them once more after `ASK`. Returns whether they
    /// exited in time.
    fn ends_soon(&self, family: &Family, end: Instant) -> bool {
        let begun = Instant::now();
        let end = end.min(begun + ENDING);
        let mut asked = false;
        while !family.is_empty() {
            let now = Instant::now();
            if now >= end || self.kill_due().is_some_and(|at| now >= at) {
                return false;
            }
            if now - begun >= ASK && !std::mem::replace(&mut asked, true) {
                family.terminate();
            }
            std::thread::sleep(POLL_INTERVAL);
        }
        true
    }

    /// Handles processes that remain after a script's successful stop. They have until `end` to
    /// exit.
    pub(super) fn end_rest(
        &mut self,
        label: &str,
        index: Option<usize>,
        end: Instant,
    ) -> Result<(), Message> {
        let Some(index) = index else { return Ok(()) };
        let Some(watched) = self.watched.get(index) else { return Ok(()) };
        let left = watched.family.processes();
        if left.is_empty() {
            watched.family.leave();
            return Ok(());
        }
        if self.shared.rule == Rule::AssumeDead && !self.up {
            // Only log these processes: they may be helpers that should stay, or about to exit. A
            // restart does end them, because they could hold the service's port.
            let count = left.len();
            info!(target: "resource", "{label}: {count} of its processes are still running");
            return Ok(());
        }
        // No process may remain here when another node starts the resource.
        let family = watched.family.clone();
        if self.ends_soon(&family, end) {
            family.leave();
            return Ok(());
        }
        match self.kill_one(label, Some(index)) {
            true => Ok(()),
            false => Err(msg!(kill_impossible)),
        }
    }
}
