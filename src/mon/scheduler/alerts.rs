//! Pending alerts, and which of them this node sends now.
//!
//! An alert stands in the ledger from the decision on, with the node that owes it. If that node
//! dies first, the one that decides about the service from then on sends it.
use super::super::alert::{Alert, AlertKind, summary};
use super::super::ledger::LedgerItem;
use super::super::now::MonTime;
use super::super::service_state::{AlertEvent, ServiceRecord};
use super::{DisableTarget, RunResult, Scheduler};
use latido_config::monitor::Dependency;
use latido_messages::msg;

/// Alerts under way at once.
const SENDING_MAX: usize = 16;
/// So many that stand in no history may wait; further ones are not sent, which is said.
const LOOSE_MAX: usize = 1024;
/// For so many seconds it is said that an alert was not sent, unless the same works again.
const SAID_FOR: u64 = 3600;

/// An alert that is under way.
#[derive(Clone, Debug, PartialEq)]
pub(in super::super) struct PendingAlert {
    /// Its key in the ledger; `None`: it has none.
    key: Option<String>,
    pub(in super::super) alert: Alert,
}

impl Scheduler {
    /// Decides about the alerts for some news, in mon's order.
    pub(super) fn alert(
        &mut self,
        unit: usize,
        course: &mut ServiceRecord,
        news: &AlertEvent,
        now: &MonTime,
    ) {
        let plan = self.plan.clone();
        let (_, service) = self.units[unit].of(&plan);
        let muted = self.is_disabled(unit) && news.occasion != AlertKind::Disable;
        if self.is_stopped() || muted {
            return;
        }
        if news.occasion.is_failure() {
            if !self.holds(unit, Dependency::Alerts, now) {
                return;
            }
            if self.acknowledgement(unit, course).is_some() {
                if !(service.settings.is_on("unack_summary")
                    && course.is_other_failure(news.output))
                {
                    return;
                }
                course.begin_anew();
            }
        }
        course.follow(&service.periods);
        for period in &service.periods {
            if !self.ledger.has_room_for(&self.units[unit].name) {
                // Nothing is noted as sent: the next failure is alerted.
                return self.overflow(now);
            }
            for line in course.alerts(period, news, now) {
                let alert = self.call(unit, course, (line, news), now);
                let owed = Alert { owed_by: Some(self.cluster.me.clone()), ..alert };
                self.ledger.add(LedgerItem::Alert(Box::new(owed)), now);
                self.urgent = true;
            }
        }
    }

    /// The same for what is no result of a monitor.
    pub(super) fn alert_of(
        &mut self,
        unit: usize,
        occasion: AlertKind,
        output: &str,
        now: &MonTime,
    ) {
        let news = AlertEvent { occasion, exit: 0, output, intended: None };
        let mut course = self.course(unit);
        self.redistribute(unit, &course, &news, now);
        self.alert(unit, &mut course, &news, now);
    }

    /// Alerts that a service was acknowledged or disabled, on whichever node: once.
    pub(super) fn alert_switches(&mut self, unit: usize, now: &MonTime) {
        if !self.units[unit].decides {
            return;
        }
        let mut course = self.course(unit);
        let ack = self.acknowledgement(unit, &course).filter(|it| it.trouble != course.ack_alerted);
        let off = self.disabled(DisableTarget::Service(unit));
        let off = off.filter(|switch| switch.time != course.disable_alerted);
        let (ack, off) = (ack.cloned(), off.cloned());
        if let Some(ack) = &ack {
            course.ack_alerted = ack.trouble;
            self.alert_of(unit, AlertKind::Ack, &ack.text, now);
        }
        if let Some(off) = &off {
            course.disable_alerted = off.time;
            self.alert_of(unit, AlertKind::Disable, &off.text, now);
        }
        if ack.or(off).is_some() {
            self.keep(unit, course, now);
        }
    }

    /// `redistribute` gets every result.
    pub(super) fn redistribute(
        &mut self,
        unit: usize,
        course: &ServiceRecord,
        news: &AlertEvent,
        now: &MonTime,
    ) {
        let plan = self.plan.clone();
        let line = self.units[unit].of(&plan).1.settings.text("redistribute");
        if let Some(line) = line.filter(|_| !self.is_stopped()) {
            self.send_loose(self.call(unit, course, (line, news), now), now);
        }
    }

    /// Sends the alerts of one period, or of all, as a test. How many there are.
    pub(in super::super) fn test_alerts(
        &mut self,
        unit: usize,
        (occasion, exit): (AlertKind, i32),
        period: Option<&str>,
        now: &MonTime,
    ) -> usize {
        let (plan, course) = (self.plan.clone(), self.course(unit));
        let periods = self.units[unit].of(&plan).1.periods.iter();
        let periods = periods.filter(|known| period.is_none_or(|name| known.name == name));
        let lines = periods.flat_map(|period| period.alerts(occasion.names().keyword, exit));
        let news = AlertEvent { occasion, exit, output: "test\ntest detail\n", intended: None };
        let send = |line| self.send_loose(self.call(unit, &course, (line, &news), now), now);
        lines.map(send).count()
    }

    fn send_loose(&mut self, alert: Alert, now: &MonTime) {
        match self.loose.len() < LOOSE_MAX {
            true => self.loose.push_back(alert),
            false => self.overflow(now),
        }
        self.urgent = true;
    }

    fn overflow(&mut self, now: &MonTime) {
        self.complain("overflow", msg!(watch_alerts_overflow), SAID_FOR, now);
    }

    /// One call of an alert program.
    fn call(
        &self,
        unit: usize,
        course: &ServiceRecord,
        (line, news): (&str, &AlertEvent),
        now: &MonTime,
    ) -> Alert {
        let (watch, service) = self.units[unit].of(&self.plan);
        let mut variables = self.variables(unit, course, now);
        let mut set = |name: &str, value: String| {
            variables.retain(|(known, _)| known != name);
            variables.push((name.to_owned(), value));
        };
        if news.occasion.is_failure() {
            set("MON_LAST_SUMMARY", summary(news.output).to_owned());
        }
        set("MON_RETVAL", news.exit.to_string());
        set("MON_OPSTATUS", course.status.to_string());
        set("MON_ALERTTYPE", news.occasion.names().variable.to_owned());
        self.acknowledgement(unit, course)
            .into_iter()
            .for_each(|it| set("MON_ACK", it.text.clone()));
        news.intended.into_iter().for_each(|name| set("MON_TRAP_INTENDED", name.to_owned()));
        Alert {
            occasion: news.occasion,
            watch: watch.name.clone(),
            service: service.name.clone(),
            time: now.wall,
            line: line.to_owned(),
            output: news.output.to_owned(),
            messages: course.messages.clone(),
            hosts: self.enabled_hosts(watch),
            variables,
            owed_by: None,
        }
    }

    /// What monitors and alerts are told of the course of their service.
    pub(super) fn variables(
        &self,
        unit: usize,
        course: &ServiceRecord,
        now: &MonTime,
    ) -> Vec<(String, String)> {
        let last_failure = if course.first_failure == 0 { 0 } else { course.last_failure };
        let depends = u8::from(self.holds(unit, Dependency::Alerts, now));
        let all = [
            ("MON_LAST_SUMMARY", course.output.lines().next().unwrap_or_default().to_owned()),
            ("MON_LAST_OUTPUT", course.output.clone()),
            ("MON_LAST_FAILURE", last_failure.to_string()),
            ("MON_FIRST_FAILURE", course.first_failure.to_string()),
            ("MON_LAST_SUCCESS", course.last_success.to_string()),
            ("MON_FIRST_SUCCESS", course.recovered.max(course.since).to_string()),
            ("MON_DEPEND_STATUS", depends.to_string()),
        ];
        all.into_iter().map(|(name, value)| (name.to_owned(), value)).collect()
    }

    /// The alerts that this node sends now. Those of one service and one program go in their order.
    pub(in super::super) fn due_alerts(&mut self, now: &MonTime) -> Vec<PendingAlert> {
        if !self.ready || self.ending {
            return Vec::new();
        }
        self.adopt(now);
        let begun = self.sending.len();
        let in_turn = |all: &[PendingAlert], alert: &Alert| {
            let is_like = |other: &Alert| {
                let program = |it: &Alert| it.line.split_whitespace().next().map(str::to_owned);
                (&other.watch, &other.service) == (&alert.watch, &alert.service)
                    && program(other) == program(alert)
            };
            all.len() < SENDING_MAX && !all.iter().any(|other| is_like(&other.alert))
        };
        for (key, alert) in self.ledger.owed() {
            if alert.owed_by.as_ref() == Some(&self.cluster.me) && in_turn(&self.sending, alert) {
                self.sending.push(PendingAlert { key: Some(key.clone()), alert: alert.clone() });
            }
        }
        for alert in std::mem::take(&mut self.loose) {
            match in_turn(&self.sending, &alert) {
                true => self.sending.push(PendingAlert { key: None, alert }),
                false => self.loose.push_back(alert),
            }
        }
        self.sending[begun..].to_vec()
    }

    /// Takes over what is owed by nodes that will never send it.
    fn adopt(&mut self, now: &MonTime) {
        let is_orphan = |alert: &Alert| {
            let debtor = alert.owed_by.as_deref().unwrap_or_default();
            let mut watching = self
                .cluster
                .others()
                .filter(|it| it.speaks(now.steady) || it.may_watch(now.steady));
            debtor != self.cluster.me
                && !watching.any(|node| node.name == debtor)
                && self
                    .find(&format!("{} {}", alert.watch, alert.service))
                    .is_some_and(|unit| self.units[unit].decides)
        };
        let orphans = self.ledger.owed().filter(|(_, alert)| is_orphan(alert));
        let orphans: Vec<_> = orphans.map(|(key, alert)| (key.clone(), alert.clone())).collect();
        for (key, alert) in orphans {
            let alert = Alert { owed_by: Some(self.cluster.me.clone()), ..alert };
            self.ledger.put(key, LedgerItem::Alert(Box::new(alert)), now);
        }
    }

    /// An alert has ended. As with mon, one that fails is not called again before its time.
    pub(in super::super) fn sent(
        &mut self,
        sending: PendingAlert,
        outcome: &RunResult,
        now: &MonTime,
    ) {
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
            Some(0) => self.mended(&about),
            Some(code) => {
                let text = msg!(watch_alert_failed, program, name, code);
                let text =
                    if why.is_empty() { text } else { msg!(labelled, label = text, text = why) };
                self.complain(&about, text, SAID_FOR, now);
            }
            None => {
                let text = msg!(watch_alert_not_sent, program, name, why);
                self.complain(&about, text, SAID_FOR, now);
            }
        }
        if let Some(key) = key {
            self.ledger.put(key, LedgerItem::Alert(Box::new(alert.sent())), now);
        }
        self.urgent = true;
    }

    /// An alert cannot be sent by this process any more, which ends: it stays owed.
    pub(in super::super) fn leave_to_successor(&mut self, sending: &PendingAlert) {
        self.sending.retain(|known| known != sending);
        self.ending = true;
    }

    /// Whether no alert is under way.
    pub(in super::super) fn is_quiet(&self) -> bool {
        self.sending.is_empty()
    }
}

impl PendingAlert {
    /// Whether it stands in the history.
    pub(in super::super) fn is_noted(&self) -> bool {
        self.key.is_some()
    }
}
