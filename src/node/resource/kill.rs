//! Killing of what does not end by itself: at the end of the lease everything at once, else what a
//! stop has left of one resource.
//!
//! Under `majority` another node starts the group when its lease is over here. So an orderly stop
//! that is still under way then is broken off, and all processes of the group are killed together:
//! the lease has time for that, not for the longest stop.
use super::events::log_warning;
use super::script::{ScriptKind, ScriptStatus, unit_of};
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use latido_config::{Resource, Rule};
use latido_messages::{Message, msg};
use latido_platform::clock;
use latido_platform::process::printed_by;
use latido_platform::process_tree::Family;
use log::info;
use std::process::Command;
use std::time::{Duration, Instant};

/// How long the kernel may take for processes that were killed.
const GONE: Duration = Duration::from_secs(1);
/// Between two looks.
const LOOK: Duration = Duration::from_millis(2);
/// What a script has asked to end has so long for it, ...
const ENDING: Duration = Duration::from_secs(10);
/// ... and is asked by us, too, after this time.
const ASK: Duration = Duration::from_secs(1);
/// A script says within this time whether its resource runs. There is not much left of the lease.
const SAID: Duration = Duration::from_millis(300);

impl Worker {
    /// When everything that is left of the group must be killed, if its lease is not renewed until
    /// then: so long before its end that the kernel has time for it. `None`: there is no lease, or
    /// nothing to kill.
    pub(super) fn kill_due(&self) -> Option<Instant> {
        let until = self.shared.lease_until(self.id.index())?;
        let (killed, undone) = self.group.kill_times();
        if (killed + undone).is_zero() || !self.up && self.started.iter().all(|started| !started) {
            return None;
        }
        let (now, clock) = (Instant::now(), clock::now().micros());
        let ahead = u64::try_from((killed / 2 + undone).as_micros()).unwrap_or(u64::MAX);
        let due = until.saturating_sub(ahead);
        // It must not seem to be due just now for ever.
        let past = Duration::from_micros(clock.saturating_sub(due));
        Some(
            now.checked_sub(past).unwrap_or(now) + Duration::from_micros(due.saturating_sub(clock)),
        )
    }

    /// The engine should have stopped the group, and has not: it hangs, or is late. Whether the
    /// group is down for that reason.
    pub(super) fn ends_with_lease(&mut self) -> bool {
        let over = self.kill_due().is_some_and(|at| Instant::now() >= at);
        if over && !self.killed {
            self.kill_all();
        }
        if !over && std::mem::take(&mut self.killed) {
            // The voters have renewed it all the same.
            let first = self.group.resources.iter().position(|one| !one.is_address());
            if let Some(first) = first {
                let why = msg!(kill_lease_seemed_over);
                self.failed(first, super::serving::ResourceFailure::now(why));
            }
        }
        over
    }

    /// Kills all processes of the group at once.
    pub(super) fn kill_all(&mut self) {
        let name = &self.group.name;
        log_warning(name, &msg!(kill_lease_over));
        self.killed = true;
        self.watched.iter_mut().for_each(WatchedResource::kill);
        let unit = |resource: &Resource| unit_of(&resource.kind);
        let units: Vec<Option<String>> = self.group.resources.iter().map(unit).collect();
        if units.iter().all(Option::is_none) {
            return;
        }
        // Else the service manager starts again what was killed.
        let mut command = Command::new("systemctl");
        command.args(["stop", "--no-block", "--"]).args(units.iter().flatten());
        if printed_by(command, GONE).is_none() {
            log_warning(name, &msg!(kill_systemd_refuses));
        }
        for index in (0..self.watched.len()).filter(|index| units[*index].is_some()) {
            if self.watched[index].unit.is_none() {
                self.watched[index].unit = self.unit_family(index);
            }
            self.watched[index].kill();
        }
    }

    /// How long a stop may take that goes on although everything was killed, such as that of a
    /// disk: until the end of the lease.
    pub(super) fn lease_left(&self) -> Option<Duration> {
        let until = self.shared.lease_until(self.id.index()).filter(|_| self.killed)?;
        Some(Duration::from_micros(until.saturating_sub(clock::now().micros())))
    }

    /// Whether a resource has ended because everything was killed.
    pub(super) fn is_killed(&self, index: Option<usize>) -> bool {
        let Some(index) = index.filter(|_| self.killed) else { return false };
        let ends = self.group.resources.get(index).is_some_and(Resource::ends_by_kill);
        ends && self.watched[index].hit && self.is_gone(index)
    }

    /// Whether a script says that its resource runs although its processes were killed: others may
    /// do the work for it, such as a virtual machine's.
    pub(super) fn runs_elsewhere(&mut self, label: &str, program: &ScriptKind) -> bool {
        if matches!(program, ScriptKind::Unit(_)) {
            return false;
        }
        let runs = matches!(
            self.status(label, program, Instant::now() + SAID, ScriptAbort::Never),
            Ok(ScriptStatus::Running | ScriptStatus::Unpromoted)
        );
        if runs {
            log_warning(label, &msg!(kill_still_runs));
        }
        runs
    }

    /// Whether no process of a resource is left; waits a moment for those that were killed.
    fn is_gone(&self, index: usize) -> bool {
        let begun = Instant::now();
        let gone = || self.watched[index].families().all(|family| family.is_empty());
        while !gone() {
            if begun.elapsed() >= GONE {
                return false;
            }
            std::thread::sleep(LOOK);
        }
        true
    }

    /// Kills the processes of one resource whose stop has failed. Whether there were any, and none
    /// is left.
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

    /// Kills what ignores the request to end. Whether nothing is left of it.
    pub(super) fn kill_family(&self, label: &str, family: &Family) -> bool {
        let left = family.processes().len();
        if left > 0 {
            log_warning(label, &msg!(kill_processes, left));
            family.kill();
        }
        let begun = Instant::now();
        while !family.is_empty() && begun.elapsed() < GONE {
            std::thread::sleep(LOOK);
        }
        family.is_empty()
    }

    /// Waits for processes that were asked to end, and asks once more.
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
            std::thread::sleep(LOOK);
        }
        true
    }

    /// A script has ended its resource in order: what it has started may still be there, or be
    /// about to end. All of it has time until `end`.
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
            // It may be a helper that is meant to stay, or that is just ending. But what is started
            // again would find its port taken.
            let count = left.len();
            info!(target: "resource", "{label}: {count} processes that it has started go on");
            return Ok(());
        }
        // Here nothing of it may be about when another node starts it.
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
