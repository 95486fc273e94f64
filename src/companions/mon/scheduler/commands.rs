//! Commands and traps. Any node can set a flag; other actions go to the service's decider.
use super::{RunResult, Scheduler};
use crate::alert::AlertKind;
use crate::ledger::{AdminFlag, LedgerItem, STOPPED, UNWATCHED};
use crate::now::MonTime;
use crate::service_state::{FAILURES, PeriodCounters, ServiceRecord, one_line};
use latido_config::monitor::Watch;
use latido_messages::msg;
use serde::{Deserialize, Serialize};

/// Queue limit for actions that await another node: ten seconds at 1,000 traps a second.
const ACTIONS_MAX: usize = 10_000;
/// Target size of the actions in one update to a peer.
const BATCH_BYTES: usize = 256 << 10;
/// Seconds after which a queued action is dropped. Newer traps may have arrived via another node.
const STALE_AFTER: u64 = 60;

/// What can be disabled.
#[derive(Clone, Copy, Debug)]
pub(crate) enum DisableTarget<'a> {
    /// None of the watch's services is checked.
    Watch(&'a str),
    /// The service in this slot is still checked, but raises no alerts.
    Service(usize),
    /// The host is skipped in all watches.
    Host(&'a str),
    /// The whole scheduler, as with mon's `stop` command.
    Scheduler,
}

/// An action for a service's decider.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct ServiceAction {
    /// The service's name, as `WATCH SERVICE`.
    pub(crate) service: String,
    /// `test`, `clear`, `set` or `trap`.
    pub(crate) what: String,
    /// The result in a trap. For `set`, the exit code is the new status.
    pub(crate) outcome: RunResult,
    /// Where a trap came from.
    pub(crate) from: String,
    /// The service that the trap was addressed to, if that service is unknown.
    pub(crate) intended: Option<String>,
    /// When it was queued on this node, in monotonic seconds.
    #[serde(skip)]
    pub(crate) waits_since: u64,
}

impl Scheduler {
    pub(crate) fn is_stopped(&self) -> bool {
        self.stopped_since().is_some()
    }

    pub(crate) fn stopped_since(&self) -> Option<u64> {
        self.ledger.flag(STOPPED).map(|flag| flag.time)
    }

    /// The flag that disables the target, or `None` if it is enabled.
    pub(crate) fn disabled(&self, subject: DisableTarget) -> Option<&AdminFlag> {
        self.ledger.flag(&self.key(subject))
    }

    pub(super) fn is_watch_disabled(&self, watch: &str) -> bool {
        self.disabled(DisableTarget::Watch(watch)).is_some()
    }

    /// Whether a service or its watch is disabled.
    pub(super) fn is_disabled(&self, slot: usize) -> bool {
        self.disabling(slot).is_some()
    }

    /// The flag that disables a service or its watch.
    pub(super) fn disabling(&self, slot: usize) -> Option<&AdminFlag> {
        let watch = DisableTarget::Watch(&self.slots[slot].of(&self.plan).0.name);
        self.disabled(DisableTarget::Service(slot)).or_else(|| self.disabled(watch))
    }

    pub(super) fn enabled_hosts(&self, watch: &Watch) -> Vec<String> {
        let hosts = watch.hosts.iter();
        hosts.filter(|host| self.disabled(DisableTarget::Host(host)).is_none()).cloned().collect()
    }

    fn key(&self, subject: DisableTarget) -> String {
        match subject {
            DisableTarget::Watch(name) => ["watch ", name].concat(),
            DisableTarget::Service(slot) => ["service ", &self.slots[slot].name].concat(),
            DisableTarget::Host(name) => ["host ", name].concat(),
            DisableTarget::Scheduler => STOPPED.to_owned(),
        }
    }

    /// Disables the target if `text` (the user and the reason) is given, and otherwise enables it.
    /// As in mon, a change to a watch's only host also applies to the watch.
    pub(crate) fn disable(&mut self, subject: DisableTarget, text: Option<&str>, now: &MonTime) {
        if let DisableTarget::Host(host) = subject {
            for watch in self.plan.clone().watches.iter().filter(|watch| watch.hosts == [host]) {
                self.disable(DisableTarget::Watch(&watch.name), text, now);
            }
        }
        let (on, text) = (text.is_some(), one_line(text.unwrap_or_default()));
        let since = self.disabled(subject).map(|flag| flag.time);
        if let (Some(since), DisableTarget::Watch(_) | DisableTarget::Scheduler) = (since, subject)
        {
            let flag = AdminFlag { on: true, time: now.wall, ..AdminFlag::default() };
            let key = format!("{UNWATCHED} {since:020} {}", self.key(subject));
            self.ledger.put(key, LedgerItem::Flag(flag), now);
        }
        if on || since.is_some() {
            let flag = AdminFlag { on, time: now.wall, text, failure_id: 0 };
            self.ledger.put(self.key(subject), LedgerItem::Flag(flag), now);
            self.urgent = true;
        }
    }

    /// The acknowledgement of the current failure.
    pub(crate) fn acknowledgement(
        &self,
        slot: usize,
        record: &ServiceRecord,
    ) -> Option<&AdminFlag> {
        let flag = self.ledger.flag(&format!("ack {}", self.slots[slot].name))?;
        (record.first_failure != 0 && flag.failure_id == record.failure_id).then_some(flag)
    }

    /// Suppresses further alerts for the current failure. Returns false if there is none.
    pub(crate) fn acknowledge(&mut self, slot: usize, text: &str, now: &MonTime) -> bool {
        let record = self.record(slot);
        if record.is_failing() {
            let (text, failure_id) = (one_line(text), record.failure_id);
            let flag = AdminFlag { on: true, time: now.wall, text, failure_id };
            self.ledger.put(format!("ack {}", self.slots[slot].name), LedgerItem::Flag(flag), now);
            self.urgent = true;
        }
        record.is_failing()
    }

    /// Executes an action, or queues it for the service's decider.
    pub(crate) fn submit(&mut self, action: ServiceAction, now: &MonTime) {
        let Some(slot) = self.find(&action.service) else { return };
        if self.slots[slot].decides {
            // Preserve the order of actions.
            self.run_queued_actions(now);
            return self.execute(slot, &action, now);
        }
        if action.what == "test" {
            self.execute(slot, &action, now);
        }
        if self.actions.len() >= ACTIONS_MAX {
            return self.report_problem("deeds", msg!(watch_traps_overflow), 600, now);
        }
        self.actions.push_back(ServiceAction { waits_since: now.monotonic, ..action });
    }

    /// Drops stale actions, and executes those whose decider is now this node.
    pub(super) fn run_queued_actions(&mut self, now: &MonTime) {
        while self
            .actions
            .front()
            .is_some_and(|action| action.waits_since + STALE_AFTER < now.monotonic)
        {
            self.actions.pop_front();
        }
        if self.actions.is_empty()
            || std::mem::replace(&mut self.actions_scanned, self.claims) == self.claims
        {
            return;
        }
        for action in std::mem::take(&mut self.actions) {
            match self.find(&action.service) {
                Some(slot) if self.slots[slot].decides => self.execute(slot, &action, now),
                Some(_) => self.actions.push_back(action),
                None => {}
            }
        }
    }

    pub(crate) fn has_actions_for(&self, node: &str, now: &MonTime) -> bool {
        self.actions
            .iter()
            .any(|action| self.cluster.holder(&action.service, now.monotonic) == Some(node))
    }

    /// Dequeues a batch of actions for a peer. Call [`Scheduler::put_back`] if sending fails.
    pub(crate) fn take_actions_for(&mut self, node: &str, now: &MonTime) -> Vec<ServiceAction> {
        let (mut taken, mut bytes) = (Vec::new(), 0);
        for action in std::mem::take(&mut self.actions) {
            if bytes < BATCH_BYTES
                && self.cluster.holder(&action.service, now.monotonic) == Some(node)
            {
                bytes += 100 + action.outcome.output.len();
                taken.push(action);
            } else {
                self.actions.push_back(action);
            }
        }
        taken
    }

    pub(crate) fn put_back(&mut self, actions: Vec<ServiceAction>) {
        actions.into_iter().rev().for_each(|action| self.actions.push_front(action));
        (self.actions_scanned, self.urgent) = (0, true);
    }

    fn execute(&mut self, slot: usize, action: &ServiceAction, now: &MonTime) {
        let (plan, mut record) = (self.plan.clone(), self.record(slot));
        let service = self.slots[slot].of(&plan).1;
        let after =
            |keyword: &str| service.settings.seconds(keyword).map(|time| now.monotonic + time);
        let known = &mut self.slots[slot];
        match action.what.as_str() {
            "test" => (known.next, self.urgent) = (known.next.and(Some(0)), true),
            "clear" => {
                known.trap_due = after("traptimeout");
                known.next = known.next.and(service.interval(false)).map(|it| now.monotonic + it);
                record.failures = 0;
                let cleared = |counters: &mut PeriodCounters| {
                    *counters = PeriodCounters { sent: counters.sent, ..PeriodCounters::default() }
                };
                record.periods.values_mut().for_each(cleared);
                self.store_record(slot, record, now);
            }
            "set" => {
                let status = action.outcome.exit.and_then(|it| u8::try_from(it).ok()).unwrap_or(0);
                match FAILURES.contains(&status) {
                    true => record.fail(now),
                    false => self.end_outage(slot, &mut record, now),
                }
                record.set_status(status);
                self.store_record(slot, record, now);
            }
            "trap" => {
                known.trap_due = after("traptimeout");
                known.trap_over = after("trapduration").filter(|_| action.outcome.exit != Some(0));
                (record.last_trap, record.trap_host) = (now.wall, action.from.clone());
                // Save often enough that a power cut of all nodes causes no false trap timeout.
                let timeout = service.settings.seconds("traptimeout");
                if timeout.is_some_and(|timeout| now.since(record.saved_trap) >= timeout / 2) {
                    record.saved_trap = now.wall;
                }
                let result = (AlertKind::Trap, &action.outcome, action.intended.as_deref());
                self.record_result(slot, record, result, now);
            }
            _ => {}
        }
    }
}
