//! The model of a worker's health reports, and the invariant that all nodes agree on them.
use super::machine::{PendingInput, RunState};
use super::setup::Setup;
use super::world::{SimEvent, Violation, World};
use latido_core::cluster_orders::ClusterOrder;
use latido_core::health::{GroupHealth, HealthReason, HealthState, LocalHealth};
use latido_core::id::NodeId;

/// The time allowed until the first successful check, in multiples of `dead`.
const ANSWER_TIMEOUT: u64 = 2;
/// The time without changes after which all nodes must agree, in multiples of `dead`.
const QUIET: u64 = 4;

/// The state of a service's health checks since its group started.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SimAnswers {
    /// The last health reported to the core; `None` until the start has ended.
    reported: Option<LocalHealth>,
    /// The ticket of the pending timeout for a successful check.
    timeout: Option<u64>,
    /// Whether that timeout has expired.
    pub(super) given_up: bool,
}

impl World {
    /// Whether a machine's workers report health.
    pub(super) fn reports_health(&self, node: usize) -> bool {
        NodeId::new(node % self.setup.nodes).is_some_and(|id| self.setup.health.contains(id))
    }

    /// Begins health reporting after a successful start.
    pub(super) fn begin_answers(&mut self, node: usize, group: usize) {
        if self.reports_health(node) {
            let (fault, since) =
                (Some(HealthReason::Starting), self.machines[node].clock.local(self.now));
            let reported = LocalHealth { fault, since, restart_failed: false };
            self.machines[node].services[group].recovery.answers.reported = Some(reported);
            self.report_health(node, group);
        }
    }

    /// Reports a service's health to the core if it has changed.
    pub(super) fn report_health(&mut self, node: usize, group: usize) {
        let (ticket, machine) = (self.tickets + 1, &mut self.machines[node]);
        let service = &mut machine.services[group];
        let answers = &mut service.recovery.answers;
        let Some(before) = answers.reported else { return };
        let is_new =
            matches!(before.fault, Some(HealthReason::Starting | HealthReason::NoAnswerYet(_)));
        let fault = match service.runs {
            RunState::Nothing | RunState::Some => Some(HealthReason::Resource(0)),
            RunState::All if !service.mute => None,
            RunState::All if is_new && !answers.given_up => Some(HealthReason::NoAnswerYet(0)),
            RunState::All => Some(HealthReason::Check(0)),
        };
        if fault.is_none() {
            (answers.timeout, answers.given_up) = (None, false);
        }
        let continues = fault.is_some() == before.fault.is_some();
        let since = if continues { before.since } else { machine.clock.local(self.now) };
        let health = LocalHealth { fault, since, restart_failed: answers.given_up };
        answers.reported = Some(health);
        if service.mute && answers.timeout.is_none() && !answers.given_up && !machine.maintained {
            answers.timeout = Some(ticket);
            let at = self.now + ANSWER_TIMEOUT * self.setup.dead;
            self.schedule(at, SimEvent::Unanswered { node, group, ticket });
        }
        if health != before {
            self.enqueue(node, PendingInput::Health { group: Setup::group(group), health });
        }
    }

    /// Handles the timeout for a successful check.
    pub(super) fn give_up(&mut self, node: usize, group: usize, ticket: u64) {
        let machine = &mut self.machines[node];
        let service = &mut machine.services[group];
        let answers = &mut service.recovery.answers;
        if answers.timeout.take_if(|timeout| *timeout == ticket).is_some() {
            answers.given_up = service.mute && !machine.maintained;
            self.supervise(node, group);
        }
    }

    /// Applies a cluster-wide order. Simulated maintenance never expires.
    pub(super) fn obey(&mut self, node: usize, order: ClusterOrder) {
        self.machines[node].obeyed.push(order);
        match order {
            ClusterOrder::ClearFailures(_) => self.forget_failures(),
            ClusterOrder::Maintenance(lasts) => self.maintain(node, lasts.is_some()),
        }
    }

    /// The cluster-wide orders that a node has applied.
    pub fn obeyed(&self, node: usize) -> &[ClusterOrder] {
        &self.machines[node].obeyed
    }

    /// Reschedules the agreement check, because a group's health may have changed.
    pub(super) fn expect_agreement(&mut self) {
        // Lost reference hosts change a group's health only after the settle time.
        let is_isolated = self.machines[..self.setup.nodes].iter().any(|it| it.references == 0);
        let changed_at = self.now + self.setup.settle.filter(|_| is_isolated).unwrap_or(0);
        self.checker.agreed_at = Some(changed_at + QUIET * self.setup.dead);
    }

    /// After a quiet period, connected nodes must report the same state and reason for each group.
    /// A group reported as serving must really be served.
    pub(super) fn check_health(&mut self) -> Result<(), Violation> {
        let Some(due) = self.checker.agreed_at.take_if(|due| self.now >= *due) else {
            return Ok(());
        };
        let nodes = 0..self.setup.nodes;
        let good = |since: u64| since + QUIET * self.setup.dead <= due;
        let alike = self.setup.files == Default::default() && self.setup.clones == 0;
        let all_report = nodes.clone().all(|node| self.reports_health(node));
        let is_current = |node: usize| {
            self.machines[node].engine.as_ref().is_some_and(|engine| {
                let others = nodes.clone().filter(|other| *other != node);
                others.filter_map(NodeId::new).all(|other| engine.cluster.hears(other))
                    && engine.queue.iter().all(|input| matches!(input, PendingInput::Frame { .. }))
            })
        };
        let quiet = self.checker.good_since.is_some_and(good) && nodes.clone().all(is_current);
        if !alike || !all_report || !quiet {
            return Ok(());
        }
        let seen: Vec<_> = nodes.clone().filter_map(|node| self.status(node)).collect();
        for group in 0..self.setup.groups {
            let all: Vec<GroupHealth> = seen.iter().map(|it| it.groups[group].health).collect();
            let answers = |node: usize| {
                let service = &self.machines[node].services[group];
                service.runs == RunState::All && !service.mute
            };
            let agree = all.iter().all(|it| (it.state, it.reason) == (all[0].state, all[0].reason));
            let serving = all.iter().any(|it| it.state == HealthState::Serving);
            if !agree || serving && !nodes.clone().any(answers) {
                return Err(
                    self.violation(format!("the health of g{group} is reported as {all:?}"))
                );
            }
        }
        Ok(())
    }
}
