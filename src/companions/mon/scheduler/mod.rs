//! The scheduler: decides when monitors run, and which alerts their results raise.
//!
//! It has no clock and does no I/O. The watcher's threads pass it events and fetch its work. Tests
//! run it in virtual time.
mod alerts;
mod certificates;
mod commands;
mod depend;
mod overview;
mod results;
mod schedule;
#[cfg(test)]
mod tests;

pub(super) use alerts::PendingAlert;
pub(super) use commands::{DisableTarget, ServiceAction};
pub(super) use results::RunResult;
pub(super) use schedule::MonitorRun;

use super::alert::Alert;
use super::ledger::{Ledger, LedgerItem};
use super::now::MonTime;
use super::placement::MonCluster;
use super::service_state::ServiceRecord;
use latido_api::watched::WatchesReport;
use latido_checks::RiseFall;
use latido_config::monitor::{MonPlan, Service, Watch};
use latido_messages::Message;
use std::collections::BTreeSet;
use std::collections::{BTreeMap, VecDeque};
use std::sync::Arc;

/// Maximum length of a problem's text, in characters.
const PROBLEM_MAX: usize = 500;

/// The state of all watches on this node.
pub(super) struct Scheduler {
    pub(super) plan: Arc<MonPlan>,
    pub(super) ledger: Ledger,
    pub(super) cluster: MonCluster,
    /// One slot per service, in the order of the plan.
    pub(super) slots: Vec<ServiceSlot>,
    /// Indices into `slots`, by `WATCH SERVICE`.
    slot_by_name: BTreeMap<String, usize>,
    /// Incremented when the set of services changes, or the set that this node decides for.
    pub(super) claims: u64,
    /// Run the next tick without waiting for the next second.
    pub(super) urgent: bool,
    /// The process exits once the running alerts have finished.
    pub(super) shutting_down: bool,
    /// `claims` and the peers' liveness when [`Scheduler::review_peers`] last assigned services.
    placed: (u64, Vec<bool>),
    /// The cached report, with the values of `ledger.events` and `claims` that it is valid for.
    reported: ((u64, u64), WatchesReport),
    /// The expiring certificates, cached together with `reported`.
    reported_certificates: Vec<(i64, String)>,
    /// The services with an expiring certificate for which no event has been recorded yet.
    certificates_to_note: BTreeSet<String>,
    /// The engine is ready, and the wait for the peers' state is over.
    ready: bool,
    running_monitors: usize,
    /// The concurrency limit has delayed a monitor.
    throttled: bool,
    /// The alerts being sent.
    sending: Vec<PendingAlert>,
    /// Queued alerts that bypass the ledger: tests and `redistribute`.
    unrecorded: VecDeque<Alert>,
    /// Actions that await their service's decider.
    actions: VecDeque<ServiceAction>,
    /// The value of `claims` when `actions` was last scanned.
    actions_scanned: u64,
    /// Lines for mon's downtime log.
    pub(super) downtimes: Vec<String>,
    /// The most recent failures seen on this node, in mon's list format.
    pub(super) failures: VecDeque<String>,
    /// Maximum number of history lines returned to mon's clients.
    pub(super) history_length: usize,
    /// Current problems by subject, each with its expiry in monotonic seconds.
    problems: BTreeMap<String, (Message, u64)>,
    rng: u64,
}

/// A service and its timers on this node. Times are monotonic seconds.
#[derive(Clone, Debug, Default)]
pub(super) struct ServiceSlot {
    /// The service's name, as `WATCH SERVICE`.
    pub(super) name: String,
    /// The indices of the watch and the service in the plan.
    plan_index: (usize, usize),
    /// This node is the service's decider.
    pub(super) decides: bool,
    /// When this node takes over as a stand-in, unless a decider is designated first.
    stands_in: Option<u64>,
    /// The startup alerts are pending. Cleared if another node becomes the decider first.
    starting: bool,
    /// When the next check is due, or `None` if this node does not check the service.
    next: Option<u64>,
    /// When the running check began.
    pub(super) running_since: Option<MonTime>,
    /// When `traptimeout` expires.
    trap_due: Option<u64>,
    /// When `trapduration` expires.
    trap_over: Option<u64>,
    /// The state of the service's condition, from local results only. `None` before the first.
    verdict: Option<(RiseFall, Message)>,
}

impl ServiceSlot {
    pub(super) fn of<'a>(&self, plan: &'a MonPlan) -> (&'a Watch, &'a Service) {
        let watch = &plan.watches[self.plan_index.0];
        (watch, &watch.services[self.plan_index.1])
    }
}

impl Scheduler {
    /// Creates the scheduler. `starting` requests the startup alerts; `rng` seeds random delays.
    pub(super) fn new(
        (plan, ledger, cluster): (MonPlan, Ledger, MonCluster),
        starting: bool,
        rng: u64,
        now: &MonTime,
    ) -> Scheduler {
        let mut scheduler = Scheduler {
            plan: Arc::default(),
            ledger,
            cluster,
            slots: Vec::new(),
            slot_by_name: BTreeMap::new(),
            claims: 0,
            urgent: true,
            shutting_down: false,
            placed: (0, Vec::new()),
            reported: Default::default(),
            reported_certificates: Vec::new(),
            certificates_to_note: BTreeSet::new(),
            ready: false,
            running_monitors: 0,
            throttled: false,
            sending: Vec::new(),
            unrecorded: VecDeque::new(),
            actions: VecDeque::new(),
            actions_scanned: 0,
            downtimes: Vec::new(),
            failures: VecDeque::new(),
            history_length: 0,
            problems: BTreeMap::new(),
            rng: rng | 1,
        };
        scheduler.set_plan(plan, starting, now);
        scheduler
    }

    /// Replaces the plan, keeping the state of the services that remain.
    pub(super) fn set_plan(&mut self, plan: MonPlan, starting: bool, now: &MonTime) {
        let (before, slot_by_name) =
            (std::mem::take(&mut self.slots), std::mem::take(&mut self.slot_by_name));
        let mut changed = Vec::new();
        for (outer, watch) in plan.watches.iter().enumerate() {
            for (inner, service) in watch.services.iter().enumerate() {
                let name = format!("{} {}", watch.name, service.name);
                let known = slot_by_name.get(&name).map(|at| &before[*at]);
                if known.is_some_and(|known| known.of(&self.plan).1 != service) {
                    changed.push(self.slots.len());
                }
                self.slot_by_name.insert(name.clone(), self.slots.len());
                let known = known.cloned().unwrap_or_default();
                let starting = starting || known.starting;
                self.slots.push(ServiceSlot {
                    name,
                    plan_index: (outer, inner),
                    starting,
                    ..known
                });
            }
        }
        let length = plan.settings.count("histlength").unwrap_or(100);
        self.history_length = usize::try_from(length).unwrap_or(usize::MAX);
        self.plan = Arc::new(plan);
        self.problems
            .retain(|about, _| !about.starts_with("monitor") && !about.starts_with("alert"));
        for slot in changed {
            self.slots[slot].next = None;
            self.reset_trap_timers(slot, now);
        }
        (self.claims, self.urgent) = (self.claims + 1, true);
    }

    /// The slot of `WATCH SERVICE`.
    pub(super) fn find(&self, name: &str) -> Option<usize> {
        self.slot_by_name.get(name).copied()
    }

    pub(super) fn record(&self, slot: usize) -> ServiceRecord {
        self.ledger.record(&self.slots[slot].name).cloned().unwrap_or_default()
    }

    fn store_record(&mut self, slot: usize, record: ServiceRecord, now: &MonTime) {
        let key = ["course ", &self.slots[slot].name].concat();
        self.ledger.put(key, LedgerItem::Record(Box::new(record)), now);
    }

    /// Reports a problem for `lasts` seconds, or until it is cleared.
    pub(super) fn report_problem(&mut self, about: &str, text: Message, lasts: u64, now: &MonTime) {
        let until = now.monotonic.saturating_add(lasts);
        // Sanitise and shorten the text: it may quote a file, and must fit into an engine request.
        let plain = latido_checks::plain(&text);
        let text = if text == &*plain { text } else { plain.into() }.one_line(PROBLEM_MAX);
        let before = self.problems.insert(about.to_owned(), (text.clone(), until));
        if before.is_none_or(|(previous, _)| previous != text) {
            super::watcher::log_line(&text);
        }
    }

    pub(super) fn clear_problem(&mut self, about: &str) {
        self.problems.remove(about);
    }

    /// A pseudo-random number less than `below` (Marsaglia's xorshift).
    fn random_below(&mut self, below: u64) -> u64 {
        self.rng ^= self.rng << 13;
        self.rng ^= self.rng >> 7;
        self.rng ^= self.rng << 17;
        self.rng % below.max(1)
    }
}
