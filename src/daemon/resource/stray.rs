//! The restart of a service that is already running when its group arrives.
//!
//! Such a stray has read its files before the last changes were copied, and has opened its sockets
//! before the group's addresses existed. A group that was running here before this engine started
//! is adopted as it is.
use super::events::log_warning;
use super::outside_daemon::signalled_by;
use super::script::ScriptKind;
use super::systemd::SystemdService;
use super::worker::{ScriptAbort, Worker};
use latido_api::Level;
use latido_config::{Resource, ResourceSpec};
use latido_messages::msg;
use latido_platform::clock;
use std::time::{Duration, Instant};

/// What is known about a resource before its start.
#[derive(Clone, Copy, Debug)]
enum PriorRun {
    /// Its unit, or the daemon of its script, has been running for this long.
    For(Duration),
    /// Only its status says that it runs. Some always say so, unlike one that `was_stopped`.
    ByStatus { was_stopped: bool },
    /// It does not run, or it is no service: a disk or a route needs no restart.
    None,
}

/// Whether a resource must be stopped first. Its group began to start `since` ago.
fn is_stray(run: PriorRun, since: Duration) -> bool {
    match run {
        // A younger one was started by an earlier resource of the group.
        PriorRun::For(age) => age > since,
        PriorRun::ByStatus { was_stopped } => was_stopped,
        PriorRun::None => false,
    }
}

impl Worker {
    /// Whether a start brings the group to this node. In maintenance mode, an administrator may be
    /// working with a service.
    pub(super) fn is_arriving(&self) -> bool {
        !self.up && !self.was_here && !self.shared.is_maintained()
    }

    /// Whether an earlier engine has started a resource of the group, and has not stopped it.
    pub(super) fn has_traces(&self) -> bool {
        self.group.resources.iter().any(|resource| self.has_run(resource))
            || (0..self.watched.len()).any(|index| self.has_own_processes(index))
    }

    /// Stops a resource if it is a stray, and returns how long that took. `says_running`: its
    /// status reports that it runs. After a failed stop, a stray serves better than nothing.
    pub(super) fn stop_stray(
        &mut self,
        index: usize,
        (resource, program): (&Resource, &ScriptKind),
        says_running: bool,
    ) -> Option<Duration> {
        let (arrival, begun) = (self.arrival?, Instant::now());
        if !is_stray(self.prior_run(index, program, says_running), arrival.elapsed()) {
            return None;
        }
        self.log(Level::Notice, index, &msg!(resource_stray_restarted));
        let label = self.label(resource);
        let stopped = self.stop_script(&label, Some(index), resource, true, ScriptAbort::OnStop);
        stopped.map_err(|why| log_warning(&label, &msg!(resource_stop_failed, why))).ok()?;
        Some(begun.elapsed())
    }

    fn prior_run(&self, index: usize, program: &ScriptKind, says_running: bool) -> PriorRun {
        if let Some(unit) = program.unit() {
            let age = SystemdService::query(unit).and_then(|service| service.age());
            return age.map_or(PriorRun::None, PriorRun::For);
        }
        if program.is_promotable() {
            return PriorRun::None;
        }
        let daemons = signalled_by(program, says_running, &self.disks());
        let age = daemons.iter().map(|it| clock::now().since(it.started).micros()).max();
        let is_certain = program.has_own_unit();
        match (age, &self.group.resources[index].kind) {
            (Some(micros), _) => PriorRun::For(Duration::from_micros(micros)),
            (None, kind)
                if says_running && (is_certain || matches!(kind, ResourceSpec::Service { .. })) =>
            {
                PriorRun::ByStatus { was_stopped: is_certain || self.watched[index].was_stopped() }
            }
            (None, _) => PriorRun::None,
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_a_service_that_ran_before_its_group_is_a_stray() {
        for (run, expected) in [
            (PriorRun::For(Duration::from_secs(60)), true),
            (PriorRun::For(Duration::from_secs(1)), false),
            (PriorRun::ByStatus { was_stopped: true }, true),
            (PriorRun::ByStatus { was_stopped: false }, false),
            (PriorRun::None, false),
        ] {
            assert_eq!(is_stray(run, Duration::from_secs(2)), expected, "{run:?}");
        }
    }
}
