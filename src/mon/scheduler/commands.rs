//! Requests of users and traps. Switches are noted on any node; the rest is done by the node that
//! decides about the service.
use super::super::alert::AlertKind;
use super::super::ledger::{AdminFlag, LedgerItem};
use super::super::now::MonTime;
use super::super::service_state::{FAILURES, PeriodCounters, ServiceRecord, one_line};
use super::{RunResult, Scheduler};
use latido_config::monitor::Watch;
use latido_messages::msg;
use serde::{Deserialize, Serialize};

/// So many deeds may wait for another node: ten seconds of a thousand traps each.
const DEEDS_MAX: usize = 10_000;
/// So many bytes of traps go to another node at once.
const BATCH: usize = 256 << 10;
/// What has waited for so many seconds is forgotten: newer traps may have come by another node.
const STALE: u64 = 60;
const STOPPED: &str = "stopped";

/// What can be disabled.
#[derive(Clone, Copy, Debug)]
pub(in super::super) enum DisableTarget<'a> {
    /// All its services: they are not asked.
    Watch(&'a str),
    /// The unit with this number: it is asked, and nobody is alerted.
    Service(usize),
    /// In all watches: it is not asked.
    Host(&'a str),
    /// Everything: mon's `stop`.
    Scheduler,
}

/// Something for the node that decides about a service.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(in super::super) struct ServiceAction {
    /// `WATCH SERVICE`.
    pub(in super::super) service: String,
    /// `test`, `clear`, `set` or `trap`.
    pub(in super::super) what: String,
    /// Of a trap; for `set` the exit code is the status.
    pub(in super::super) outcome: RunResult,
    /// Where a trap came from.
    pub(in super::super) from: String,
    /// The unknown service that it was meant for.
    pub(in super::super) intended: Option<String>,
    /// Since when it has waited on this node, in steady seconds.
    #[serde(skip)]
    pub(in super::super) waits_since: u64,
}

impl Scheduler {
    pub(in super::super) fn is_stopped(&self) -> bool {
        self.stopped_since().is_some()
    }

    pub(in super::super) fn stopped_since(&self) -> Option<u64> {
        self.ledger.switch(STOPPED).map(|switch| switch.time)
    }

    /// Who has disabled it, and why; `None`: it is enabled.
    pub(in super::super) fn disabled(&self, subject: DisableTarget) -> Option<&AdminFlag> {
        self.ledger.switch(&self.key(subject))
    }

    pub(super) fn is_watch_disabled(&self, watch: &str) -> bool {
        self.disabled(DisableTarget::Watch(watch)).is_some()
    }

    /// Whether a service is disabled, or its watch.
    pub(super) fn is_disabled(&self, unit: usize) -> bool {
        self.disabled(DisableTarget::Service(unit)).is_some()
            || self.is_watch_disabled(&self.units[unit].of(&self.plan).0.name)
    }

    pub(super) fn enabled_hosts(&self, watch: &Watch) -> Vec<String> {
        let hosts = watch.hosts.iter();
        hosts.filter(|host| self.disabled(DisableTarget::Host(host)).is_none()).cloned().collect()
    }

    fn key(&self, subject: DisableTarget) -> String {
        match subject {
            DisableTarget::Watch(name) => ["watch ", name].concat(),
            DisableTarget::Service(unit) => ["service ", &self.units[unit].name].concat(),
            DisableTarget::Host(name) => ["host ", name].concat(),
            DisableTarget::Scheduler => STOPPED.to_owned(),
        }
    }

    /// Disables something, with who does and why; `None`: enables it. As with mon, a watch goes
    /// with its only host.
    pub(in super::super) fn disable(
        &mut self,
        subject: DisableTarget,
        text: Option<&str>,
        now: &MonTime,
    ) {
        if let DisableTarget::Host(host) = subject {
            for watch in self.plan.clone().watches.iter().filter(|watch| watch.hosts == [host]) {
                self.disable(DisableTarget::Watch(&watch.name), text, now);
            }
        }
        let (on, text) = (text.is_some(), one_line(text.unwrap_or_default()));
        if on || self.disabled(subject).is_some() {
            let switch = AdminFlag { on, time: now.wall, text, trouble: 0 };
            self.ledger.put(self.key(subject), LedgerItem::Switch(switch), now);
            self.urgent = true;
        }
    }

    /// Who takes care of the present failure.
    pub(in super::super) fn acknowledgement(
        &self,
        unit: usize,
        course: &ServiceRecord,
    ) -> Option<&AdminFlag> {
        let switch = self.ledger.switch(&format!("ack {}", self.units[unit].name))?;
        (course.first_failure != 0 && switch.trouble == course.trouble).then_some(switch)
    }

    /// Nobody is alerted of this failure any more. False: it does not fail.
    pub(in super::super) fn acknowledge(&mut self, unit: usize, text: &str, now: &MonTime) -> bool {
        let course = self.course(unit);
        if course.is_failing() {
            let (text, trouble) = (one_line(text), course.trouble);
            let switch = AdminFlag { on: true, time: now.wall, text, trouble };
            self.ledger.put(
                format!("ack {}", self.units[unit].name),
                LedgerItem::Switch(switch),
                now,
            );
            self.urgent = true;
        }
        course.is_failing()
    }

    /// Does it, or keeps it for the node that decides.
    pub(in super::super) fn order(&mut self, deed: ServiceAction, now: &MonTime) {
        let Some(unit) = self.find(&deed.service) else { return };
        if self.units[unit].decides {
            // Nothing overtakes what has waited for this node to decide.
            self.do_deeds(now);
            return self.carry_out(unit, &deed, now);
        }
        if deed.what == "test" {
            self.carry_out(unit, &deed, now);
        }
        if self.deeds.len() >= DEEDS_MAX {
            return self.complain("deeds", msg!(watch_traps_overflow), 600, now);
        }
        self.deeds.push_back(ServiceAction { waits_since: now.steady, ..deed });
    }

    /// Does what has waited, of the services about which this node decides by now.
    pub(super) fn do_deeds(&mut self, now: &MonTime) {
        while self.deeds.front().is_some_and(|deed| deed.waits_since + STALE < now.steady) {
            self.deeds.pop_front();
        }
        if self.deeds.is_empty()
            || std::mem::replace(&mut self.deeds_seen, self.claims) == self.claims
        {
            return;
        }
        for deed in std::mem::take(&mut self.deeds) {
            match self.find(&deed.service) {
                Some(unit) if self.units[unit].decides => self.carry_out(unit, &deed, now),
                Some(_) => self.deeds.push_back(deed),
                None => {}
            }
        }
    }

    /// Whether something waits for this other node.
    pub(in super::super) fn has_deeds_for(&self, node: &str, now: &MonTime) -> bool {
        self.deeds.iter().any(|deed| self.cluster.holder(&deed.service, now.steady) == Some(node))
    }

    /// Takes out what waits for this other node. If it does not get them: [`Scheduler::put_back`].
    pub(in super::super) fn deeds_for(&mut self, node: &str, now: &MonTime) -> Vec<ServiceAction> {
        let (mut taken, mut bytes) = (Vec::new(), 0);
        for deed in std::mem::take(&mut self.deeds) {
            if bytes < BATCH && self.cluster.holder(&deed.service, now.steady) == Some(node) {
                bytes += 100 + deed.outcome.output.len();
                taken.push(deed);
            } else {
                self.deeds.push_back(deed);
            }
        }
        taken
    }

    pub(in super::super) fn put_back(&mut self, deeds: Vec<ServiceAction>) {
        deeds.into_iter().rev().for_each(|deed| self.deeds.push_front(deed));
        (self.deeds_seen, self.urgent) = (0, true);
    }

    fn carry_out(&mut self, unit: usize, deed: &ServiceAction, now: &MonTime) {
        let (plan, mut course) = (self.plan.clone(), self.course(unit));
        let service = self.units[unit].of(&plan).1;
        let after = |keyword: &str| service.settings.seconds(keyword).map(|time| now.steady + time);
        let known = &mut self.units[unit];
        match deed.what.as_str() {
            "test" => (known.next, self.urgent) = (known.next.and(Some(0)), true),
            "clear" => {
                known.trap_due = after("traptimeout");
                known.next = known.next.and(service.interval(false)).map(|it| now.steady + it);
                course.failures = 0;
                let cleared = |tally: &mut PeriodCounters| {
                    *tally = PeriodCounters { sent: tally.sent, ..PeriodCounters::default() }
                };
                course.periods.values_mut().for_each(cleared);
                self.keep(unit, course, now);
            }
            "set" => {
                let status = deed.outcome.exit.and_then(|it| u8::try_from(it).ok()).unwrap_or(0);
                match FAILURES.contains(&status) {
                    true => course.fail(now),
                    false => self.end_outage(unit, &mut course, now),
                }
                course.set_status(status);
                self.keep(unit, course, now);
            }
            "trap" => {
                known.trap_due = after("traptimeout");
                known.trap_over = after("trapduration").filter(|_| deed.outcome.exit != Some(0));
                (course.last_trap, course.trap_host) = (now.wall, deed.from.clone());
                // After a power cut of all nodes the time on the disk must not look like silence.
                let timeout = service.settings.seconds("traptimeout");
                if timeout.is_some_and(|timeout| now.since(course.saved_trap) >= timeout / 2) {
                    course.saved_trap = now.wall;
                }
                let result = (AlertKind::Trap, &deed.outcome, deed.intended.as_deref());
                self.conclude(unit, course, result, now);
            }
            _ => {}
        }
    }
}
