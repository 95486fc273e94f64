//! The model of a group's worker thread. It restarts crashed services, reports repeated failures,
//! and kills a service whose stop would outlast the lease.
use super::fault::Fault;
use super::health::SimAnswers;
use super::machine::{PendingInput, RunState, ScriptBehaviour, ScriptJob};
use super::setup::Setup;
use super::world::{SimEvent, World};
use latido_core::Rule;
use latido_core::id::JobId;
use latido_core::time::Duration;
use latido_core::tracking::Tracking;

/// More consecutive restarts than this are reported to the core.
const RESTARTS: u32 = 3;

/// The restart state of a service.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Recovery {
    /// The ticket of the next restart.
    next: Option<u64>,
    /// The number of consecutive restarts.
    count: u32,
    /// Whether the service is reported to the core as failing.
    reported: bool,
    pub(super) answers: SimAnswers,
}

impl World {
    /// Checks a service and reports changes to the core, its health first.
    pub(super) fn supervise(&mut self, node: usize, group: usize) {
        self.report_health(node, group);
        self.crash_if_broken(node, group);
        self.report_health(node, group);
        let recovery = &mut self.machines[node].services[group].recovery;
        let fails = recovery.count > RESTARTS || recovery.answers.given_up;
        if std::mem::replace(&mut recovery.reported, fails) != fails {
            let failing = fails.then_some(Duration::from_micros(self.setup.failure_timeout));
            self.enqueue(node, PendingInput::Failing { group: Setup::group(group), failing });
        }
    }

    /// Crashes a service that is set to break, and schedules its restart.
    fn crash_if_broken(&mut self, node: usize, group: usize) {
        let machine = &mut self.machines[node];
        let service = &mut machine.services[group];
        let watched = machine.engine.is_some() && service.work.is_none();
        // Nothing is restarted during maintenance.
        if !service.breaks || service.runs != RunState::All || !watched || machine.maintained {
            return;
        }
        service.runs = RunState::Some;
        let recovery = &mut service.recovery;
        recovery.count += 1;
        let pause = self.setup.dead / 8 * (1 << recovery.count.min(4));
        recovery.next = Some(self.tickets + 1);
        let ticket = self.tickets + 1;
        self.schedule(self.now + pause, SimEvent::Restart { node, group, ticket });
    }

    /// Simulates the worker's restart of a service.
    pub(super) fn restart(&mut self, node: usize, group: usize, ticket: u64) {
        let paused = self.is_paused(node);
        let service = &mut self.machines[node].services[group];
        if service.recovery.next != Some(ticket) {
            return;
        }
        if paused {
            service.recovery.next = Some(self.tickets + 1);
            let ticket = self.tickets + 1;
            let later = self.now + self.setup.dead;
            return self.schedule(later, SimEvent::Restart { node, group, ticket });
        }
        service.recovery.next = None;
        service.runs = RunState::All;
        if !service.breaks {
            service.recovery.count = 0;
        }
        self.supervise(node, group);
    }

    /// Turns maintenance mode on or off.
    pub(super) fn maintain(&mut self, node: usize, on: bool) {
        self.machines[node].maintained = on;
        self.enqueue(node, PendingInput::Maintained { on });
        for group in 0..self.setup.groups {
            self.supervise(node, group);
        }
    }

    fn is_paused(&self, node: usize) -> bool {
        self.machines[node].frozen || self.machines[node].suspended.is_some()
    }

    /// Whether processes that do not end by themselves are killed.
    pub(super) fn kills(&self) -> bool {
        self.setup.rule == Rule::Majority && self.setup.longer_stops > 0
    }

    /// Schedules a kill, in case the stop that has just begun outlasts the lease.
    pub(super) fn limit_stop(&mut self, node: usize, group: usize, ticket: u64) {
        if self.kills() {
            let at = self.kill_due(node, group).clamp(self.now + 1, self.now + self.setup.dead);
            self.schedule(at, SimEvent::Kill { node, group, ticket });
        }
    }

    /// When the kill must begin: half a stop budget before the stop's deadline.
    fn kill_due(&self, node: usize, group: usize) -> u64 {
        let machine = &self.machines[node];
        let budget = machine.config.groups[group].stop_budget.micros();
        machine.services[group].stopped_until.saturating_sub(budget / 2)
    }

    /// Kills the service if its stop is still running and the lease is about to end.
    pub(super) fn end_stop(&mut self, node: usize, group: usize, ticket: u64) {
        let Some((ScriptJob::Stop, job, due)) = self.machines[node].services[group].work else {
            return;
        };
        if due != ticket {
            return;
        }
        // The lease may have been renewed in the meantime.
        if self.is_paused(node) || self.now < self.kill_due(node, group) {
            return self.limit_stop(node, group, ticket);
        }
        self.kill_service(node, group, job);
    }

    /// Kills all processes of a service at once, if the simulated kernel can.
    pub(super) fn kill_service(&mut self, node: usize, group: usize, job: JobId) {
        *self.faults.entry("kill of a service").or_default() += 1;
        let ticket = self.tickets + 1;
        let service = &mut self.machines[node].services[group];
        service.killed = true;
        service.work = Some((ScriptJob::Stop, job, ticket));
        let takes =
            if service.kill == ScriptBehaviour::Works { service.kill_takes } else { service.limit };
        self.schedule(self.now + takes, SimEvent::Done { node, group, ticket });
    }

    pub(super) fn track(&mut self, node: usize, group: usize, tracking: Tracking) {
        self.machines[node].services[group].tracking = tracking;
        self.enqueue(node, PendingInput::Tracked { group: Setup::group(group), tracking });
    }

    /// Repairs all faults of a running service.
    pub(super) fn repair_service(&mut self, node: usize, group: usize) {
        let service = &mut self.machines[node].services[group];
        (service.breaks, service.kill) = (false, ScriptBehaviour::Works);
        if !service.suits {
            self.apply(Fault::Suits(node, group, true));
        }
        if self.machines[node].services[group].tracking != Tracking::Passing {
            self.track(node, group, Tracking::Passing);
        }
        if self.machines[node].services[group].mute {
            self.apply(Fault::Mute(node, group, false));
        }
    }
}
