//! Pending alerts, and which of them this node sends now.
//!
//! An alert enters the ledger when it is raised, with the node that must send it. If that node dies
//! first, the service's next decider sends it.
use super::{DisableTarget, RunResult, Scheduler};
use crate::alert::{Alert, AlertKind, summary};
use crate::ledger::LedgerItem;
use crate::now::MonTime;
use crate::service_state::{AlertEvent, ServiceRecord};
use latido_config::monitor::Dependency;
use latido_messages::msg;

/// Maximum number of alerts being sent concurrently.
const SENDING_MAX: usize = 16;
/// Queue limit for alerts outside the ledger. Further ones are dropped, which is reported.
const UNRECORDED_MAX: usize = 1024;
/// Seconds for which a failed alert is reported, unless the same command succeeds earlier.
const PROBLEM_SECONDS: u64 = 3600;

/// An alert that is being sent.
#[derive(Clone, Debug, PartialEq)]
pub(crate) struct PendingAlert {
    /// Its key, if it is in the ledger.
    key: Option<String>,
    pub(crate) alert: Alert,
}

impl Scheduler {
    /// Raises the alerts for an event, applying the rules in the same order as mon.
    pub(super) fn alert(
        &mut self,
        slot: usize,
        record: &mut ServiceRecord,
        event: &AlertEvent,
        now: &MonTime,
    ) {
        let plan = self.plan.clone();
        let (_, service) = self.slots[slot].of(&plan);
        let muted = self.is_disabled(slot) && event.occasion != AlertKind::Disable;
        if self.is_stopped() || muted {
            return;
        }
        if event.occasion.is_failure() {
            if !self.dependencies_met(slot, Dependency::Alerts, now) {
                return;
            }
            if self.acknowledgement(slot, record).is_some() {
                if !(service.settings.is_on("unack_summary")
                    && record.is_other_failure(event.output))
                {
                    return;
                }
                record.start_new_failure();
            }
        }
        record.migrate_counters(&service.periods);
        for period in &service.periods {
            if !self.ledger.has_room_for(&self.slots[slot].name) {
                // The alert is not counted as sent, so the next failure raises it again.
                return self.overflow(now);
            }
            for line in record.alerts(period, event, now) {
                let alert = self.build_alert(slot, record, (line, event), now);
                let pending = Alert { pending_on: Some(self.cluster.me.clone()), ..alert };
                self.ledger.add(LedgerItem::Alert(Box::new(pending)), now);
                self.urgent = true;
            }
        }
    }

    /// Raises the alerts for an event other than a monitor result.
    pub(super) fn alert_of(
        &mut self,
        slot: usize,
        occasion: AlertKind,
        output: &str,
        now: &MonTime,
    ) {
        let event = AlertEvent { occasion, exit: 0, output, intended: None };
        let mut record = self.record(slot);
        self.redistribute(slot, &record, &event, now);
        self.alert(slot, &mut record, &event, now);
    }

    /// Raises one alert when a service was acknowledged or disabled on any node.
    pub(super) fn alert_flag_changes(&mut self, slot: usize, now: &MonTime) {
        if !self.slots[slot].decides {
            return;
        }
        let mut record = self.record(slot);
        let ack =
            self.acknowledgement(slot, &record).filter(|it| it.failure_id != record.ack_alerted);
        let off = self.disabled(DisableTarget::Service(slot));
        let off = off.filter(|flag| flag.time != record.disable_alerted);
        let (ack, off) = (ack.cloned(), off.cloned());
        if let Some(ack) = &ack {
            record.ack_alerted = ack.failure_id;
            self.alert_of(slot, AlertKind::Ack, &ack.text, now);
        }
        if let Some(off) = &off {
            record.disable_alerted = off.time;
            self.alert_of(slot, AlertKind::Disable, &off.text, now);
        }
        if ack.or(off).is_some() {
            self.store_record(slot, record, now);
        }
    }

    /// Passes a result to the service's `redistribute` program, which gets every result.
    pub(super) fn redistribute(
        &mut self,
        slot: usize,
        record: &ServiceRecord,
        event: &AlertEvent,
        now: &MonTime,
    ) {
        let plan = self.plan.clone();
        let line = self.slots[slot].of(&plan).1.settings.text("redistribute");
        if let Some(line) = line.filter(|_| !self.is_stopped()) {
            self.send_unrecorded(self.build_alert(slot, record, (line, event), now), now);
        }
    }

    /// Sends test alerts for one period, or for all. Returns their number.
    pub(crate) fn test_alerts(
        &mut self,
        slot: usize,
        (occasion, exit): (AlertKind, i32),
        period: Option<&str>,
        now: &MonTime,
    ) -> usize {
        let (plan, record) = (self.plan.clone(), self.record(slot));
        let periods = self.slots[slot].of(&plan).1.periods.iter();
        let periods = periods.filter(|known| period.is_none_or(|name| known.name == name));
        let lines = periods.flat_map(|period| period.alerts(occasion.names().keyword, exit));
        let event = AlertEvent { occasion, exit, output: "test\ntest detail\n", intended: None };
        let send =
            |line| self.send_unrecorded(self.build_alert(slot, &record, (line, &event), now), now);
        lines.map(send).count()
    }

    fn send_unrecorded(&mut self, alert: Alert, now: &MonTime) {
        match self.unrecorded.len() < UNRECORDED_MAX {
            true => self.unrecorded.push_back(alert),
            false => self.overflow(now),
        }
        self.urgent = true;
    }

    fn overflow(&mut self, now: &MonTime) {
        self.report_problem("overflow", msg!(watch_alerts_overflow), PROBLEM_SECONDS, now);
    }

    fn build_alert(
        &self,
        slot: usize,
        record: &ServiceRecord,
        (line, event): (&str, &AlertEvent),
        now: &MonTime,
    ) -> Alert {
        let (watch, service) = self.slots[slot].of(&self.plan);
        let mut variables = self.variables(slot, record, now);
        let mut set = |name: &str, value: String| {
            variables.retain(|(known, _)| known != name);
            variables.push((name.to_owned(), value));
        };
        if event.occasion.is_failure() {
            set("MON_LAST_SUMMARY", summary(event.output).to_owned());
        }
        set("MON_RETVAL", event.exit.to_string());
        set("MON_OPSTATUS", record.status.to_string());
        set("MON_ALERTTYPE", event.occasion.names().variable.to_owned());
        self.acknowledgement(slot, record)
            .into_iter()
            .for_each(|it| set("MON_ACK", it.text.clone()));
        event.intended.into_iter().for_each(|name| set("MON_TRAP_INTENDED", name.to_owned()));
        Alert {
            occasion: event.occasion,
            watch: watch.name.clone(),
            service: service.name.clone(),
            time: now.wall,
            line: line.to_owned(),
            output: event.output.to_owned(),
            messages: record.messages.clone(),
            hosts: self.enabled_hosts(watch),
            variables,
            pending_on: None,
        }
    }

    /// The environment variables that describe a service's state to monitors and alerts.
    pub(super) fn variables(
        &self,
        slot: usize,
        record: &ServiceRecord,
        now: &MonTime,
    ) -> Vec<(String, String)> {
        let last_failure = if record.first_failure == 0 { 0 } else { record.last_failure };
        let depends = u8::from(self.dependencies_met(slot, Dependency::Alerts, now));
        let all = [
            ("MON_LAST_SUMMARY", record.output.lines().next().unwrap_or_default().to_owned()),
            ("MON_LAST_OUTPUT", record.output.clone()),
            ("MON_LAST_FAILURE", last_failure.to_string()),
            ("MON_FIRST_FAILURE", record.first_failure.to_string()),
            ("MON_LAST_SUCCESS", record.last_success.to_string()),
            ("MON_FIRST_SUCCESS", record.recovered.max(record.since).to_string()),
            ("MON_DEPEND_STATUS", depends.to_string()),
        ];
        all.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
    }

    /// The alerts to start now. Those with the same service and program are sent one at a time.
    pub(crate) fn due_alerts(&mut self, now: &MonTime) -> Vec<PendingAlert> {
        if !self.ready || self.shutting_down {
            return Vec::new();
        }
        self.adopt(now);
        let begun = self.sending.len();
        let may_start = |all: &[PendingAlert], alert: &Alert| {
            let is_like = |other: &Alert| {
                let program = |it: &Alert| it.line.split_whitespace().next().map(str::to_owned);
                (&other.watch, &other.service) == (&alert.watch, &alert.service)
                    && program(other) == program(alert)
            };
            all.len() < SENDING_MAX && !all.iter().any(|other| is_like(&other.alert))
        };
        for (key, alert) in self.ledger.pending() {
            if alert.pending_on.as_ref() == Some(&self.cluster.me)
                && may_start(&self.sending, alert)
            {
                self.sending.push(PendingAlert { key: Some(key.clone()), alert: alert.clone() });
            }
        }
        for alert in std::mem::take(&mut self.unrecorded) {
            match may_start(&self.sending, &alert) {
                true => self.sending.push(PendingAlert { key: None, alert }),
                false => self.unrecorded.push_back(alert),
            }
        }
        self.sending[begun..].to_vec()
    }

    /// Takes over the pending alerts of nodes whose watcher is gone.
    fn adopt(&mut self, now: &MonTime) {
        let is_orphan = |alert: &Alert| {
            let sender = alert.pending_on.as_deref().unwrap_or_default();
            let mut watching = self
                .cluster
                .others()
                .filter(|it| it.sends_updates(now.monotonic) || it.may_watch(now.monotonic));
            sender != self.cluster.me
                && !watching.any(|node| node.name == sender)
                && self
                    .find(&format!("{} {}", alert.watch, alert.service))
                    .is_some_and(|slot| self.slots[slot].decides)
        };
        let orphans = self.ledger.pending().filter(|(_, alert)| is_orphan(alert));
        let orphans: Vec<_> = orphans.map(|(key, alert)| (key.clone(), alert.clone())).collect();
        for (key, alert) in orphans {
            let alert = Alert { pending_on: Some(self.cluster.me.clone()), ..alert };
            self.ledger.put(key, LedgerItem::Alert(Box::new(alert)), now);
        }
    }

    /// Records the result of an alert program. As in mon, a failed alert is not retried.
    pub(crate) fn sent(&mut self, sending: PendingAlert, outcome: &RunResult, now: &MonTime) {
        if let Some(at) = self.sending.iter().position(|known| *known == sending) {
            self.sending.remove(at);
        }
        let PendingAlert { key, alert } = sending;
        let about = ["alert ", &alert.line].concat();
        let name = format!("{}/{}", alert.watch, alert.service);
        let program = alert.line.split_whitespace().next().unwrap_or_default();
        let last = outcome.output.lines().rfind(|line| !line.trim().is_empty());
        let why = outcome.messages.line(last.unwrap_or_default());
        match outcome.exit {
            Some(0) => self.clear_problem(&about),
            Some(code) => {
                let text = msg!(watch_alert_failed, program, name, code);
                let text =
                    if why.is_empty() { text } else { msg!(labelled, label = text, text = why) };
                self.report_problem(&about, text, PROBLEM_SECONDS, now);
            }
            None => {
                let text = msg!(watch_alert_not_sent, program, name, why);
                self.report_problem(&about, text, PROBLEM_SECONDS, now);
            }
        }
        if let Some(key) = key {
            self.ledger.put(key, LedgerItem::Alert(Box::new(alert.sent())), now);
        }
        self.urgent = true;
    }

    /// Begins shutdown, and leaves the alert pending for the next watcher.
    pub(crate) fn leave_to_successor(&mut self, sending: &PendingAlert) {
        self.sending.retain(|known| known != sending);
        self.shutting_down = true;
    }

    /// Whether no alert is being sent.
    pub(crate) fn is_quiet(&self) -> bool {
        self.sending.is_empty()
    }
}

impl PendingAlert {
    /// Whether the alert is recorded in the history.
    pub(crate) fn is_noted(&self) -> bool {
        self.key.is_some()
    }
}
