//! The model of what a group's worker does by itself (`resource::recover`, `resource::kill`): it
//! starts again what has failed and says when that happens too often; and when a lease ends before
//! an orderly stop has, it kills what is left.
use super::fault::Fault;
use super::health::SimAnswers;
use super::machine::{PendingInput, RunState, ScriptBehaviour, ScriptJob};
use super::setup::Setup;
use super::world::{SimEvent, World};
use latido_core::Rule;
use latido_core::id::JobId;
use latido_core::time::Duration;
use latido_core::tracking::Tracking;

/// What has failed more often in a row is the core's business, too.
const RESTARTS: u32 = 3;

/// How a service fails and is started again.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Recovery {
    /// The ticket of the next restart.
    next: Option<u64>,
    /// Restarts in a row.
    count: u32,
    /// The core was told.
    told: bool,
    pub(super) answers: SimAnswers,
}

impl World {
    /// The worker looks at a service, and tells the core what is news: its health first.
    pub(super) fn look_after(&mut self, node: usize, group: usize) {
        self.judge_answers(node, group);
        self.notice_end(node, group);
        self.judge_answers(node, group);
        let recovery = &mut self.machines[node].services[group].recovery;
        let fails = recovery.count > RESTARTS || recovery.answers.given_up;
        if std::mem::replace(&mut recovery.told, fails) != fails {
            let failing = fails.then_some(Duration::from_micros(self.setup.failure_timeout));
            self.enqueue(node, PendingInput::Failing { group: Setup::group(group), failing });
        }
    }

    /// Has a service just ended by itself? Then it is to be started again.
    fn notice_end(&mut self, node: usize, group: usize) {
        let machine = &mut self.machines[node];
        let service = &mut machine.services[group];
        let watched = machine.engine.is_some() && service.work.is_none();
        // Where people are at work it is left alone until they are done.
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

    /// The worker starts a service again.
    pub(super) fn restart(&mut self, node: usize, group: usize, ticket: u64) {
        let stands = self.stands_still(node);
        let service = &mut self.machines[node].services[group];
        if service.recovery.next != Some(ticket) {
            return;
        }
        if stands {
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
        self.look_after(node, group);
    }

    /// People begin or end their work on a machine.
    pub(super) fn maintain(&mut self, node: usize, on: bool) {
        self.machines[node].maintained = on;
        self.enqueue(node, PendingInput::Maintained { on });
        for group in 0..self.setup.groups {
            self.look_after(node, group);
        }
    }

    fn stands_still(&self, node: usize) -> bool {
        self.machines[node].frozen || self.machines[node].suspended.is_some()
    }

    /// Whether processes that do not end by themselves are killed.
    pub(super) fn kills(&self) -> bool {
        self.setup.rule == Rule::Majority && self.setup.longer_stops > 0
    }

    /// An orderly stop has begun that may take longer than the lease lasts.
    pub(super) fn limit_stop(&mut self, node: usize, group: usize, ticket: u64) {
        if self.kills() {
            let at = self.kill_due(node, group).clamp(self.now + 1, self.now + self.setup.dead);
            self.schedule(at, SimEvent::Kill { node, group, ticket });
        }
    }

    /// When the kill must begin: it is given half of the time for which the lease allows.
    fn kill_due(&self, node: usize, group: usize) -> u64 {
        let machine = &self.machines[node];
        let budget = machine.config.groups[group].stop_budget.micros();
        machine.services[group].stopped_until.saturating_sub(budget / 2)
    }

    /// Is the stop still under way, and the lease about to end?
    pub(super) fn end_stop(&mut self, node: usize, group: usize, ticket: u64) {
        let Some((ScriptJob::Stop, job, due)) = self.machines[node].services[group].work else {
            return;
        };
        if due != ticket {
            return;
        }
        // Its end may have been put off since.
        if self.stands_still(node) || self.now < self.kill_due(node, group) {
            return self.limit_stop(node, group, ticket);
        }
        self.kill_service(node, group, job);
    }

    /// Ends all processes of a service at once, if the kernel can.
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

    /// Everything that can go wrong with a service while it runs is over.
    pub(super) fn mend_service(&mut self, node: usize, group: usize) {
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
