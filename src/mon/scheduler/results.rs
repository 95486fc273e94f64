//! Handling of monitor results and traps.
use super::super::alert::{AlertKind, detail, summary};
use super::super::ledger::{LedgerItem, WatchDowntime};
use super::super::now::MonTime;
use super::super::output::OutputMessages;
use super::super::service_state::{AlertEvent, ServiceRecord, UNKNOWN, WELL, one_line};
use super::{MonitorRun, Scheduler};
use latido_config::monitor::On;
use latido_messages::Message;
use latido_messages::msg;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// So much of what a monitor says is kept, in bytes.
const OUTPUT_MAX: usize = 16 << 10;

/// What has come of a monitor, or of another program.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(in super::super) struct RunResult {
    /// 0: well. `None`: it could not be run, which says nothing about the service.
    pub(in super::super) exit: Option<i32>,
    /// A line that sums it up, and the detail; or why it could not be run.
    pub(in super::super) output: String,
    /// The messages in that.
    #[serde(skip_serializing_if = "OutputMessages::is_empty")]
    pub(in super::super) messages: OutputMessages,
    /// How long a monitor's answer took, in microseconds.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in super::super) took_us: Option<u32>,
    /// When the first certificate of its hosts expires, in seconds since 1970.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(in super::super) certificate_expires: Option<i64>,
    /// An `exec` check has passed with exit code 1.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub(in super::super) warns: bool,
}

impl RunResult {
    /// Bytes of output beyond which nobody needs to keep any.
    pub(in super::super) const LONGEST: usize = OUTPUT_MAX;

    pub(in super::super) fn of(exit: i32, mut output: String) -> RunResult {
        output.truncate(output.floor_char_boundary(OUTPUT_MAX));
        // No variable can hold a zero byte.
        RunResult { exit: Some(exit), output: output.replace('\0', " "), ..RunResult::default() }
    }

    pub(in super::super) fn not_run(why: Message) -> RunResult {
        RunResult { output: why.to_string(), ..RunResult::default() }.with_messages([why])
    }

    /// With the messages of those lines of the output that Latido has written.
    pub(in super::super) fn with_messages(self, lines: impl IntoIterator<Item = Message>) -> Self {
        RunResult { messages: OutputMessages::of(lines), ..self }
    }

    /// Sets the response time, unless the monitor has measured a better one.
    pub(in super::super) fn or_took(self, took: Duration) -> RunResult {
        let took_us = u32::try_from(took.as_micros()).unwrap_or(u32::MAX);
        RunResult { took_us: self.took_us.or(Some(took_us)), ..self }
    }

    /// Why it could not be run.
    pub(in super::super) fn why(&self) -> Message {
        self.messages.line(&self.output)
    }
}

/// The key of what one node's monitor has said of a service.
fn seen_by(service: &str, node: &str) -> String {
    ["seen", service, node].join(" ")
}

impl Scheduler {
    /// Takes the answer to a question.
    pub(in super::super) fn answered(
        &mut self,
        question: &MonitorRun,
        outcome: &RunResult,
        now: &MonTime,
    ) {
        self.asking = self.asking.saturating_sub(1);
        self.urgent |= self.throttled;
        let MonitorRun { watch, service, .. } = question;
        let Some(unit) = self.find(&format!("{watch} {service}")) else { return };
        let Some(asked) = self.units[unit].asked.take() else { return };
        let (plan, mut course) = (self.plan.clone(), self.course(unit));
        let (name, known) = (self.units[unit].name.clone(), self.units[unit].of(&plan).1);
        course.took = now.steady.saturating_sub(asked.steady);
        // Not computed from `took`: the seconds of the two clocks begin at different moments.
        course.last_check = asked.wall.min(now.wall);
        let label = format!("{watch}/{service}");
        let Some(exit) = outcome.exit else {
            let text = msg!(watch_not_asked, name = label, why = outcome.why());
            self.complain(
                &format!("monitor {name}"),
                text,
                2 * known.interval(false).unwrap_or(0) + 60,
                now,
            );
            if self.units[unit].decides && !course.is_failing() {
                course.set_status(UNKNOWN);
                let RunResult { output, messages, .. } = outcome.clone();
                self.keep(unit, ServiceRecord { output, messages, ..course }, now);
            }
            return;
        };
        self.mended(&format!("monitor {name}"));
        let (verdict, why) = self.units[unit].verdict.get_or_insert_default();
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
        if !self.units[unit].decides {
            return;
        }
        course.measure(&outcome, now);
        if course.due_certificate().is_some_and(|it| !it.is_noted) && !self.is_disabled(unit) {
            self.certificates_to_note.insert(name);
        }
        let before = known.interval(course.is_failing());
        self.conclude(unit, course, (AlertKind::Failure, &outcome, None), now);
        // With `failure_interval` the next question comes sooner, or later again.
        if let Some(interval) =
            known.interval(outcome.exit != Some(0)).filter(|it| Some(*it) != before)
        {
            self.units[unit].next = self.units[unit].next.and(Some(now.steady + interval));
        }
    }

    /// A service that every node asks fails if it does for any of them; `None`: for none.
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
                || (node.is_heard(now.steady) && node.has.contains(name))
            {
                worst = worst.max(Some(*exit));
                summaries.push(format!("{} (on {})", summary(output), node.name));
                details.push_str(detail(output));
            } else if self.find(name).is_some_and(|unit| self.units[unit].decides) {
                // When that node is back, its old failure is no new one.
                self.ledger.put(key, LedgerItem::Seen(0, String::new()), now);
            }
        }
        worst.map(|exit| RunResult::of(exit, format!("{}\n{details}", summaries.join(" "))))
    }

    /// Notes a result and sends its alerts. With it come why it is a failure, if it is one, and the
    /// service that a stray trap was meant for.
    pub(super) fn conclude(
        &mut self,
        unit: usize,
        mut course: ServiceRecord,
        (occasion, outcome, intended): (AlertKind, &RunResult, Option<&str>),
        now: &MonTime,
    ) {
        let exit = outcome.exit.unwrap_or_default();
        (course.exit, course.until) = (Some(exit), 0);
        course.messages.clone_from(&outcome.messages);
        course.since = if course.since == 0 { now.wall } else { course.since };
        if exit == 0 {
            let before = course.output.clone();
            course.set_status(WELL);
            let news = AlertEvent { occasion: AlertKind::Up, exit, output: &before, intended };
            self.redistribute(unit, &course, &news, now);
            if course.first_failure != 0 {
                self.alert(unit, &mut course, &news, now);
            }
            self.end_outage(unit, &mut course, now);
        } else {
            course.fail(now);
            course.failure = one_line(summary(&outcome.output));
            self.failures
                .push_back(format!("{} {} {}", self.units[unit].name, now.wall, course.failure));
            let excess = self.failures.len().saturating_sub(self.history_length.min(10_000));
            self.failures.drain(..excess);
            let news = AlertEvent { occasion, exit, output: &outcome.output, intended };
            self.redistribute(unit, &course, &news, now);
            self.alert(unit, &mut course, &news, now);
        }
        course.output.clone_from(&outcome.output);
        self.keep(unit, course, now);
    }

    /// Ends a failure, of which nobody is told: `trapduration` is over, or no host is left.
    pub(super) fn end_quietly(&mut self, unit: usize, status: u8, now: &MonTime) {
        let mut course = self.course(unit);
        course.set_status(status);
        self.end_outage(unit, &mut course, now);
        self.keep(unit, course, now);
    }

    pub(super) fn end_outage(&mut self, unit: usize, course: &mut ServiceRecord, now: &MonTime) {
        let plan = self.plan.clone();
        let (watch, service) = self.units[unit].of(&plan);
        if course.first_failure != 0 {
            let outage = WatchDowntime {
                watch: watch.name.clone(),
                service: service.name.clone(),
                from: course.first_failure,
                to: now.wall,
                interval: service.interval(true).unwrap_or(0),
                summary: course.failure.clone(),
            };
            self.downtimes.extend(plan.settings.is_on("dtlogging").then(|| outage.line()));
            self.ledger.add(LedgerItem::Outage(outage), now);
        }
        course.recover(&service.periods, now);
    }

    /// Notes that services which no node has any more are not watched: their outages end, and
    /// reports say nothing of them from now on.
    pub(super) fn retire(&mut self, now: &MonTime) {
        if !self.ready || !self.cluster.others().all(|node| node.is_heard(now.steady)) {
            return;
        }
        let is_gone = |name: &str| {
            self.find(name).is_none() && self.cluster.others().all(|node| !node.has.contains(name))
        };
        let mut gone = Vec::new();
        for (name, item) in self.ledger.all("course") {
            if let LedgerItem::Course(course) = item
                && course.until == 0
                && is_gone(name)
            {
                gone.push((
                    ["course ", name].concat(),
                    ServiceRecord { until: now.wall, ..*course.clone() },
                ));
            }
        }
        for (key, course) in gone {
            self.ledger.put(key, LedgerItem::Course(Box::new(course)), now);
        }
    }

    /// The conditions that services set, each with why it is bad; `None`: it is good.
    pub(in super::super) fn conditions(&self) -> Vec<(String, Option<Message>)> {
        let mut all: Vec<(String, Option<Message>)> = Vec::new();
        for (at, unit) in self.units.iter().enumerate() {
            let Some(name) = unit.of(&self.plan).1.settings.text("condition") else { continue };
            let bad = match &unit.verdict {
                // What somebody has switched off moves no group.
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
