//! Forced termination: of a whole group when its lease expires.
//!
//! Under `majority` another node starts the group when the lease expires here. An unfinished stop
//! is therefore aborted and all the group's processes are killed: the lease allows time for that,
//! but not for the longest stop.
use super::events::log_warning;
use super::script::{ScriptKind, ScriptStatus, unit_of};
use super::systemd::stop_without_waiting;
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use latido_config::{Resource, ResourceSpec};
use latido_messages::msg;
use latido_platform::clock;
use latido_platform::process_tree::Family;
use std::time::{Duration, Instant};

/// Time allowed for killed processes to exit.
const GONE: Duration = Duration::from_secs(1);
/// Polling interval.
const POLL_INTERVAL: Duration = Duration::from_millis(2);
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
            if self.find_own_unit(index) {
                self.watched[index].kill();
                // Mark it as killed even if no container ran, so that the rest of the lease is not
                // spent waiting for the container engine.
                self.watched[index].hit = true;
            }
        }
        for index in 0..self.watched.len() {
            if let Ok(program) = ScriptKind::locate(&self.group.resources[index].kind) {
                self.find_outside(index, &program);
                self.watched[index].kill();
            }
        }
        let unit = |resource: &Resource| unit_of(&resource.kind);
        let units: Vec<Option<String>> = self.group.resources.iter().map(unit).collect();
        if units.iter().all(Option::is_none) {
            return;
        }
        // Stop the units too, or systemd would restart the killed services.
        let names: Vec<&str> = units.iter().flatten().map(String::as_str).collect();
        if !stop_without_waiting(&names, GONE) {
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
            if crate::kinds::unit(&resource.kind).is_some() && resource.monitoring.every.is_some() {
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
        if program.unit().is_some() || program.has_own_unit() {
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
        self.await_killed(|| !self.watched[index].has_processes())
    }

    /// Waits for killed processes, and returns whether they have exited. Those that wait for a
    /// frozen DRBD device exit only once it is released, so they also get the disks' time to stop.
    pub(super) fn await_killed(&self, mut have_exited: impl FnMut() -> bool) -> bool {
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

    /// Kills processes that ignore SIGTERM. Returns whether all have exited.
    pub(super) fn kill_family(&self, label: &str, family: &Family) -> bool {
        let left = family.processes().len();
        if left > 0 {
            log_warning(label, &msg!(kill_processes, left));
            family.kill();
        }
        self.await_killed(|| family.is_empty())
    }
}
