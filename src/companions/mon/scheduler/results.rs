//! Handling of monitor results and traps.
use super::{MonitorRun, Scheduler};
use crate::alert::{AlertKind, detail, summary};
use crate::ledger::{LedgerItem, WatchDowntime};
use crate::now::MonTime;
use crate::output::OutputMessages;
use crate::service_state::{AlertEvent, OK, ServiceRecord, UNKNOWN, one_line};
use latido_config::monitor::On;
use latido_messages::Message;
use latido_messages::msg;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// A monitor's output is truncated to this many bytes.
const OUTPUT_MAX: usize = 16 << 10;

/// The result of a monitor or another program.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(crate) struct RunResult {
    /// The exit code. `None` if the program could not run, which is not a failure of the service.
    pub(crate) exit: Option<i32>,
    /// The summary line and the detail, or why the program could not run.
    pub(crate) output: String,
    /// The translatable lines of `output`.
    #[serde(skip_serializing_if = "OutputMessages::is_empty")]
    pub(crate) messages: OutputMessages,
    /// The response time, in microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) took_us: Option<u32>,
    /// The earliest certificate expiry among the service's hosts, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(crate) certificate_expires: Option<i64>,
    /// Whether an `exec` check passed with a warning (exit code 1).
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(crate) warns: bool,
}

impl RunResult {
    /// Maximum length of `output`, in bytes.
    pub(crate) const LONGEST: usize = OUTPUT_MAX;

    pub(crate) fn of(exit: i32, mut output: String) -> RunResult {
        output.truncate(output.floor_char_boundary(OUTPUT_MAX));
        // Environment variables cannot contain NUL.
        RunResult { exit: Some(exit), output: output.replace('\0', " "), ..RunResult::default() }
    }

    pub(crate) fn not_run(why: Message) -> RunResult {
        RunResult { output: why.to_string(), ..RunResult::default() }.with_messages([why])
    }

    /// Attaches the messages for the output lines that Latido wrote itself.
    pub(crate) fn with_messages(self, lines: impl IntoIterator<Item = Message>) -> Self {
        RunResult { messages: OutputMessages::of(lines), ..self }
    }

    /// Sets the response time, unless the monitor has already measured it.
    pub(crate) fn or_took(self, took: Duration) -> RunResult {
        let took_us = u32::try_from(took.as_micros()).unwrap_or(u32::MAX);
        RunResult { took_us: self.took_us.or(Some(took_us)), ..self }
    }

    /// The reason why the program could not be run.
    pub(crate) fn why(&self) -> Message {
        self.messages.line(&self.output)
    }
}

/// The ledger key of one node's result for a service.
fn seen_by(service: &str, node: &str) -> String {
    ["seen", service, node].join(" ")
}

impl Scheduler {
    /// Handles the result of a monitor.
    pub(crate) fn handle_result(&mut self, run: &MonitorRun, outcome: &RunResult, now: &MonTime) {
        self.running_monitors = self.running_monitors.saturating_sub(1);
        self.urgent |= self.throttled;
        let MonitorRun { watch, service, .. } = run;
        let Some(slot) = self.find(&format!("{watch} {service}")) else { return };
        let Some(running_since) = self.slots[slot].running_since.take() else { return };
        let (plan, mut record) = (self.plan.clone(), self.record(slot));
        let (name, known) = (self.slots[slot].name.clone(), self.slots[slot].of(&plan).1);
        record.took = now.monotonic.saturating_sub(running_since.monotonic);
        // Use the recorded start, not `took`: the wall and monotonic clocks tick over out of step.
        record.last_check = running_since.wall.min(now.wall);
        let label = format!("{watch}/{service}");
        let Some(exit) = outcome.exit else {
            let text = msg!(watch_not_asked, name = label, why = outcome.why());
            self.report_problem(
                &format!("monitor {name}"),
                text,
                2 * known.interval(false).unwrap_or(0) + 60,
                now,
            );
            if self.slots[slot].decides && !record.is_failing() {
                record.set_status(UNKNOWN);
                let RunResult { output, messages, .. } = outcome.clone();
                self.store_record(slot, ServiceRecord { output, messages, ..record }, now);
            }
            return;
        };
        self.clear_problem(&format!("monitor {name}"));
        let (verdict, why) = self.slots[slot].verdict.get_or_insert_default();
        let steps = known.check.as_ref().map_or((1, 2), |check| (check.rise, check.fall));
        verdict.count(exit == 0, steps, false);
        *why = msg!(labelled, label, text = outcome.messages.line(summary(&outcome.output)));
        let mut outcome = outcome.clone();
        if plan.on(known) == On::All {
            let (key, seen) = (seen_by(&name, &self.cluster.me), outcome.output.clone());
            self.ledger.put(key, LedgerItem::Seen(exit, seen), now);
            if let Some(RunResult { exit, output, .. }) = self.seen_by_all(&name, now) {
                (outcome.exit, outcome.output) = (exit, output);
            }
        }
        if !self.slots[slot].decides {
            return;
        }
        record.measure(&outcome, now);
        if record.due_certificate().is_some_and(|it| !it.is_noted) && !self.is_disabled(slot) {
            self.certificates_to_note.insert(name);
        }
        let before = known.interval(record.is_failing());
        self.record_result(slot, record, (AlertKind::Failure, &outcome, None), now);
        // Switch between `interval` and `failure_interval`.
        if let Some(interval) =
            known.interval(outcome.exit != Some(0)).filter(|it| Some(*it) != before)
        {
            self.slots[slot].next = self.slots[slot].next.and(Some(now.monotonic + interval));
        }
    }

    /// Combines the failures of a service that every node checks. `None` if it passes on all.
    fn seen_by_all(&mut self, name: &str, now: &MonTime) -> Option<RunResult> {
        let (mut worst, mut summaries, mut details) = (None, Vec::new(), String::new());
        for node in &self.cluster.nodes {
            let key = seen_by(name, &node.name);
            let Some(LedgerItem::Seen(exit, output)) = self.ledger.get(&key) else {
                continue;
            };
            if *exit == 0 {
                continue;
            }
            if node.name == self.cluster.me
                || (node.is_heard(now.monotonic) && node.services.contains(name))
            {
                worst = worst.max(Some(*exit));
                summaries.push(format!("{} (on {})", summary(output), node.name));
                details.push_str(detail(output));
            } else if self.find(name).is_some_and(|slot| self.slots[slot].decides) {
                // Clear the absent node's result, or it would count as a new failure on its return.
                self.ledger.put(key, LedgerItem::Seen(0, String::new()), now);
            }
        }
        worst.map(|exit| RunResult::of(exit, format!("{}\n{details}", summaries.join(" "))))
    }

    /// Records a result and raises its alerts. `occasion` is the kind of alert for a failure, and
    /// `intended` the unknown service that a trap was addressed to.
    pub(super) fn record_result(
        &mut self,
        slot: usize,
        mut record: ServiceRecord,
        (occasion, outcome, intended): (AlertKind, &RunResult, Option<&str>),
        now: &MonTime,
    ) {
        let exit = outcome.exit.unwrap_or_default();
        (record.exit, record.until) = (Some(exit), 0);
        record.messages.clone_from(&outcome.messages);
        record.since = if record.since == 0 { now.wall } else { record.since };
        if exit == 0 {
            let before = record.output.clone();
            record.set_status(OK);
            let event = AlertEvent { occasion: AlertKind::Up, exit, output: &before, intended };
            self.redistribute(slot, &record, &event, now);
            if record.first_failure != 0 {
                self.alert(slot, &mut record, &event, now);
            }
            self.end_outage(slot, &mut record, now);
        } else {
            record.fail(now);
            record.failure = one_line(summary(&outcome.output));
            self.failures
                .push_back(format!("{} {} {}", self.slots[slot].name, now.wall, record.failure));
            let excess = self.failures.len().saturating_sub(self.history_length.min(10_000));
            self.failures.drain(..excess);
            let event = AlertEvent { occasion, exit, output: &outcome.output, intended };
            self.redistribute(slot, &record, &event, now);
            self.alert(slot, &mut record, &event, now);
        }
        record.output.clone_from(&outcome.output);
        self.store_record(slot, record, now);
    }

    /// Ends a failure without an upalert, because `trapduration` expired or no host is left.
    pub(super) fn end_quietly(&mut self, slot: usize, status: u8, now: &MonTime) {
        let mut record = self.record(slot);
        record.set_status(status);
        self.end_outage(slot, &mut record, now);
        self.store_record(slot, record, now);
    }

    pub(super) fn end_outage(&mut self, slot: usize, record: &mut ServiceRecord, now: &MonTime) {
        let plan = self.plan.clone();
        let (watch, service) = self.slots[slot].of(&plan);
        if record.first_failure != 0 {
            let outage = WatchDowntime {
                watch: watch.name.clone(),
                service: service.name.clone(),
                from: record.first_failure,
                to: now.wall,
                interval: service.interval(true).unwrap_or(0),
                summary: record.failure.clone(),
            };
            self.downtimes.extend(plan.settings.is_on("dtlogging").then(|| outage.line()));
            self.ledger.add(LedgerItem::Outage(outage), now);
        }
        record.recover(&service.periods, now);
    }

    /// Closes the records of services that are no longer configured on any node. This ends their
    /// outages and excludes them from later reports.
    pub(super) fn retire(&mut self, now: &MonTime) {
        if !self.ready || !self.cluster.others().all(|node| node.is_heard(now.monotonic)) {
            return;
        }
        let is_gone = |name: &str| {
            self.find(name).is_none()
                && self.cluster.others().all(|node| !node.services.contains(name))
        };
        let mut gone = Vec::new();
        for (name, item) in self.ledger.all("course") {
            if let LedgerItem::Record(record) = item
                && record.until == 0
                && is_gone(name)
            {
                gone.push((
                    ["course ", name].concat(),
                    ServiceRecord { until: now.wall, ..*record.clone() },
                ));
            }
        }
        for (key, record) in gone {
            self.ledger.put(key, LedgerItem::Record(Box::new(record)), now);
        }
    }

    /// The conditions set by services, each with the reason why it is bad, or `None` if it is good.
    pub(crate) fn conditions(&self) -> Vec<(String, Option<Message>)> {
        let mut all: Vec<(String, Option<Message>)> = Vec::new();
        for (at, slot) in self.slots.iter().enumerate() {
            let Some(name) = slot.of(&self.plan).1.settings.text("condition") else { continue };
            let bad = match &slot.verdict {
                // A disabled service must not move a group.
                _ if self.is_disabled(at) || self.is_stopped() => None,
                Some((verdict, why)) => verdict.failed.then(|| why.clone()),
                None => continue,
            };
            match all.iter_mut().find(|(known, _)| known == name) {
                Some((_, known)) => *known = known.take().or(bad),
                None => all.push((name.to_owned(), bad)),
            }
        }
        all
    }
}
