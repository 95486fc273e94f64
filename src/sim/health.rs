//! The model of what a worker says of a service's answers (`resource::serving`), and the invariant
//! that the nodes agree on each group's health.
use super::machine::{PendingInput, RunState};
use super::setup::Setup;
use super::world::{SimEvent, Violation, World};
use latido_core::cluster_orders::ClusterOrder;
use latido_core::health::{GroupHealth, HealthReason, HealthState, LocalHealth};
use latido_core::id::NodeId;

/// A start or restart may take so many times `dead` for its first good answer.
const PATIENCE: u64 = 2;
/// After so many times `dead` without news, all nodes know the same.
const QUIET: u64 = 4;

/// What a service has answered since its group was started.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SimAnswers {
    /// What the core was told; `None` until the start has ended.
    told: Option<LocalHealth>,
    /// The ticket of the end of the patience.
    waits: Option<u64>,
    /// No good answer has come until then.
    pub(super) given_up: bool,
}

impl World {
    /// Whether a machine's workers say how their services answer.
    pub(super) fn tells_health(&self, node: usize) -> bool {
        NodeId::new(node % self.setup.nodes).is_some_and(|id| self.setup.health.contains(id))
    }

    /// A start has ended well.
    pub(super) fn begin_answers(&mut self, node: usize, group: usize) {
        if self.tells_health(node) {
            let (fault, since) =
                (Some(HealthReason::Starting), self.machines[node].clock.local(self.now));
            let told = LocalHealth { fault, since, restart_failed: false };
            self.machines[node].services[group].recovery.answers.told = Some(told);
            self.judge_answers(node, group);
        }
    }

    /// Tells the core how a service answers, if that is news.
    pub(super) fn judge_answers(&mut self, node: usize, group: usize) {
        let (ticket, machine) = (self.tickets + 1, &mut self.machines[node]);
        let service = &mut machine.services[group];
        let answers = &mut service.recovery.answers;
        let Some(before) = answers.told else { return };
        let is_new =
            matches!(before.fault, Some(HealthReason::Starting | HealthReason::NoAnswerYet(_)));
        let fault = match service.runs {
            RunState::Nothing | RunState::Some => Some(HealthReason::Resource(0)),
            RunState::All if !service.mute => None,
            RunState::All if is_new && !answers.given_up => Some(HealthReason::NoAnswerYet(0)),
            RunState::All => Some(HealthReason::Check(0)),
        };
        if fault.is_none() {
            (answers.waits, answers.given_up) = (None, false);
        }
        let goes_on = fault.is_some() == before.fault.is_some();
        let since = if goes_on { before.since } else { machine.clock.local(self.now) };
        let health = LocalHealth { fault, since, restart_failed: answers.given_up };
        answers.told = Some(health);
        if service.mute && answers.waits.is_none() && !answers.given_up && !machine.maintained {
            answers.waits = Some(ticket);
            let at = self.now + PATIENCE * self.setup.dead;
            self.schedule(at, SimEvent::Unanswered { node, group, ticket });
        }
        if health != before {
            self.enqueue(node, PendingInput::Health { group: Setup::group(group), health });
        }
    }

    /// The time for a good answer is over.
    pub(super) fn give_up(&mut self, node: usize, group: usize, ticket: u64) {
        let machine = &mut self.machines[node];
        let service = &mut machine.services[group];
        let answers = &mut service.recovery.answers;
        if answers.waits.take_if(|waits| *waits == ticket).is_some() {
            answers.given_up = service.mute && !machine.maintained;
            self.look_after(node, group);
        }
    }

    /// Carries out an order for all nodes. Maintenance lasts until it is ended.
    pub(super) fn obey(&mut self, node: usize, order: ClusterOrder) {
        self.machines[node].obeyed.push(order);
        match order {
            ClusterOrder::ClearFailures(_) => self.forget_failures(),
            ClusterOrder::Maintenance(lasts) => self.maintain(node, lasts.is_some()),
        }
    }

    /// The orders for all nodes that a node has carried out.
    pub fn obeyed(&self, node: usize) -> &[ClusterOrder] {
        &self.machines[node].obeyed
    }

    /// Something has happened that may change a group's health.
    pub(super) fn expect_agreement(&mut self) {
        // Lost reference hosts change it only after the settle time.
        let is_isolated = self.machines[..self.setup.nodes].iter().any(|it| it.references == 0);
        let changed_at = self.now + self.setup.settle.filter(|_| is_isolated).unwrap_or(0);
        self.checker.agreed_at = Some(changed_at + QUIET * self.setup.dead);
    }

    /// Once it is quiet, nodes that hear each other give each group the same state for the same
    /// reason, and "serving" is true.
    pub(super) fn check_health(&mut self) -> Result<(), Violation> {
        let Some(due) = self.checker.agreed_at.take_if(|due| self.now >= *due) else {
            return Ok(());
        };
        let nodes = 0..self.setup.nodes;
        let good = |since: u64| since + QUIET * self.setup.dead <= due;
        let alike = self.setup.files == Default::default() && self.setup.clones == 0;
        let all_tell = nodes.clone().all(|node| self.tells_health(node));
        let is_current = |node: usize| {
            self.machines[node].engine.as_ref().is_some_and(|engine| {
                let others = nodes.clone().filter(|other| *other != node);
                others.filter_map(NodeId::new).all(|other| engine.cluster.hears(other))
                    && engine.queue.iter().all(|input| matches!(input, PendingInput::Frame { .. }))
            })
        };
        let quiet = self.checker.good_since.is_some_and(good) && nodes.clone().all(is_current);
        if !alike || !all_tell || !quiet {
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
                return Err(self.violation(format!("the health of g{group} is told as {all:?}")));
            }
        }
        Ok(())
    }
}
