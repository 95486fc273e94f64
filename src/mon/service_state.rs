//! The state history of a service, and whether a period sends its alerts now: mon's rules, in mon's
//! order.
use super::alert::{AlertKind, summary};
use super::now::MonTime;
use super::output::OutputMessages;
use super::scheduler::RunResult;
use latido_config::monitor::{AlertAfter, Period, Sameness};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// mon's numbers for how a service is (`opstatus`).
pub(super) const FAILED: u8 = 0;
pub(super) const WELL: u8 = 1;
pub(super) const UNKNOWN: u8 = 5;
pub(super) const UNTESTED: u8 = 7;
/// Those that are failures: fail, link down, timeout.
pub(super) const FAILURES: [u8; 3] = [FAILED, 4, 6];
/// Those on which others may depend: well, cold start, warm start, unknown, untested.
pub(super) const SUCCESSES: [u8; 5] = [WELL, 2, 3, UNKNOWN, UNTESTED];
/// Longest summary that is kept in a history or shown in a list, in characters.
pub(super) const LINE_MAX: usize = 300;
/// So many response times of a service are kept.
const TIMES_KEPT: usize = 30;
/// So many seconds before its end a certificate is a problem.
const CERTIFICATE_WARNING: i64 = 14 * 86_400;

/// How a service has been. Times are seconds since 1970; 0: never.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ServiceRecord {
    pub(super) status: u8,
    pub(super) last_status: u8,
    pub(super) exit: Option<i32>,
    /// What the monitor or the trap has said last.
    pub(super) output: String,
    /// The messages in that.
    #[serde(skip_serializing_if = "OutputMessages::is_empty")]
    pub(super) messages: OutputMessages,
    /// The summary of the last failure.
    pub(super) failure: String,
    /// Since when it is watched.
    pub(super) since: u64,
    /// Since when it is not; 0: it still is.
    pub(super) until: u64,
    pub(super) last_check: u64,
    /// So many seconds the monitor took.
    pub(super) took: u64,
    pub(super) last_trap: u64,
    /// The last trap for whose sake it was written to the disk.
    pub(super) saved_trap: u64,
    pub(super) trap_host: String,
    pub(super) last_success: u64,
    /// When the present outage began; 0: there is none.
    pub(super) first_failure: u64,
    pub(super) last_failure: u64,
    /// When the last outage ended.
    pub(super) recovered: u64,
    /// Failures in a row.
    pub(super) failures: u64,
    /// Counts what can be acknowledged: an acknowledgement of an earlier failure is void.
    pub(super) trouble: u64,
    /// The trouble whose acknowledgement was alerted.
    pub(super) ack_alerted: u64,
    /// The time of the `disable` that was alerted.
    pub(super) disable_alerted: u64,
    /// By the names of its periods.
    pub(super) periods: BTreeMap<String, PeriodCounters>,
    /// The last response times in microseconds, oldest first; none for a bad answer.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) times_us: Vec<Option<u32>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) certificate: Option<WatchedCertificate>,
}

/// The first of a service's certificates to expire.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct WatchedCertificate {
    /// In seconds since 1970.
    pub(super) expires: i64,
    /// That is soon, or past.
    pub(super) is_due: bool,
    /// There was an event since it became due.
    pub(super) is_noted: bool,
}

/// What one period has counted.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PeriodCounters {
    pub(super) last_alert: u64,
    /// How often it has sent its alerts in this outage.
    pub(super) sent: u64,
    /// From when `alertafter` counts.
    pub(super) window: u64,
    /// Failures since then.
    pub(super) failures: u64,
}

impl Default for ServiceRecord {
    fn default() -> ServiceRecord {
        ServiceRecord {
            status: UNTESTED,
            last_status: UNTESTED,
            exit: None,
            output: String::new(),
            failure: String::new(),
            since: 0,
            until: 0,
            last_check: 0,
            took: 0,
            last_trap: 0,
            saved_trap: 0,
            trap_host: String::new(),
            last_success: 0,
            first_failure: 0,
            last_failure: 0,
            recovered: 0,
            failures: 0,
            trouble: 0,
            ack_alerted: 0,
            disable_alerted: 0,
            periods: BTreeMap::new(),
            messages: OutputMessages::default(),
            times_us: Vec::new(),
            certificate: None,
        }
    }
}

/// Something that may be worth an alert.
#[derive(Clone, Copy, Debug)]
pub(super) struct AlertEvent<'a> {
    pub(super) occasion: AlertKind,
    pub(super) exit: i32,
    /// What the alert gets to read.
    pub(super) output: &'a str,
    /// Which service a trap was meant for that nobody knows.
    pub(super) intended: Option<&'a str>,
}

impl ServiceRecord {
    pub(super) fn is_failing(&self) -> bool {
        FAILURES.contains(&self.status)
    }

    pub(super) fn set_status(&mut self, status: u8) {
        (self.last_status, self.status) = (self.status, status);
    }

    /// Whether it differs from what it was in a way that must outlive a power cut. A service that
    /// is asked and answers as before writes nothing to the disk.
    pub(super) fn matters_after(&self, before: &ServiceRecord) -> bool {
        let told = |it: &ServiceRecord| {
            (it.status, it.trouble, it.ack_alerted, it.disable_alerted, it.until)
        };
        told(self) != told(before)
            || self.saved_trap != before.saved_trap
            || self.periods != before.periods
            || self.due_certificate() != before.due_certificate()
    }

    pub(super) fn due_certificate(&self) -> Option<WatchedCertificate> {
        self.certificate.filter(|certificate| certificate.is_due)
    }

    /// Notes the response time and the certificate of an answer.
    pub(super) fn measure(&mut self, outcome: &RunResult, now: &MonTime) {
        let is_well = outcome.exit == Some(0);
        self.times_us.push(outcome.took_us.filter(|_| is_well));
        self.times_us.drain(..self.times_us.len().saturating_sub(TIMES_KEPT));
        let was_noted = self.certificate.is_some_and(|known| known.is_noted);
        // A server that fails may show none; one that works without has none any more.
        let known = self.certificate.filter(|_| !is_well).map(|known| known.expires);
        self.certificate = outcome.certificate_expires.or(known).map(|expires| {
            let is_due = expires.saturating_sub_unsigned(now.wall) < CERTIFICATE_WARNING;
            WatchedCertificate { expires, is_due, is_noted: is_due && was_noted }
        });
    }

    /// Notes a failure. Its output is noted after the alerts, which compare it with the one before.
    pub(super) fn fail(&mut self, now: &MonTime) {
        if self.first_failure == 0 {
            (self.first_failure, self.trouble) = (now.wall.max(1), self.trouble + 1);
        }
        (self.last_failure, self.failures) = (now.wall, self.failures + 1);
        self.set_status(FAILED);
    }

    /// Ends an outage, if there is one, after its upalerts.
    pub(super) fn recover(&mut self, periods: &[Period], now: &MonTime) {
        if self.first_failure != 0 {
            self.recovered = now.wall;
        }
        (self.first_failure, self.failures, self.last_success) = (0, 0, now.wall);
        self.periods.retain(|name, tally| {
            *tally = PeriodCounters { last_alert: tally.last_alert, ..PeriodCounters::default() };
            let period = periods.iter().find(|period| period.name == *name);
            period.and_then(Period::every).is_some_and(|(_, same)| same == Sameness::Strict)
        });
    }

    /// Whether this output has another summary than the last failure; blanks do not count.
    pub(super) fn is_other_failure(&self, output: &str) -> bool {
        let letters = |text: &str| summary(text).replace(char::is_whitespace, "");
        letters(output) != letters(&self.output)
    }

    /// What was acknowledged has become something else: it is counted and alerted anew.
    pub(super) fn begin_anew(&mut self) {
        (self.trouble, self.failures) = (self.trouble + 1, 1);
        for tally in self.periods.values_mut() {
            *tally = PeriodCounters { sent: tally.sent, ..PeriodCounters::default() };
        }
    }

    /// A period without a label is known by its times. If somebody has changed them, it goes on
    /// with what was counted under the old ones.
    pub(super) fn follow(&mut self, periods: &[Period]) {
        for period in periods {
            let is_gone = |name: &&String| !periods.iter().any(|known| known.name == **name);
            if !self.periods.contains_key(&period.name)
                && let Some(old) = self.periods.keys().find(is_gone).cloned()
                && let Some(tally) = self.periods.remove(&old)
            {
                self.periods.insert(period.name.clone(), tally);
            }
        }
    }

    /// The alerts that a period sends for this news; it notes that they were sent.
    pub(super) fn alerts<'a>(
        &mut self,
        period: &'a Period,
        news: &AlertEvent,
        now: &MonTime,
    ) -> Vec<&'a str> {
        // Who does not know the time of the day rather alerts at the wrong one.
        if !now.is_in(&period.when).unwrap_or(true) {
            return Vec::new();
        }
        let mut tally = self.periods.get(&period.name).copied().unwrap_or_default();
        let known = tally.sent > 0 || period.settings.is_on("no_comp_alerts");
        let due = match news.occasion {
            AlertKind::Up => {
                let least = period.settings.seconds("upalertafter").unwrap_or(0);
                known && now.since(self.first_failure) >= least
            }
            AlertKind::Ack => known,
            occasion if occasion.is_failure() => self.is_due(period, &mut tally, news, now),
            _ => true,
        };
        let alerts = period.alerts(news.occasion.names().keyword, news.exit).filter(|_| due);
        let alerts: Vec<&str> = alerts.collect();
        if !alerts.is_empty() && news.occasion.is_failure() {
            (tally.sent, tally.last_alert) = (tally.sent + 1, now.wall);
        }
        if tally != PeriodCounters::default() {
            self.periods.insert(period.name.clone(), tally);
        }
        alerts
    }

    fn is_due(
        &self,
        period: &Period,
        tally: &mut PeriodCounters,
        news: &AlertEvent,
        now: &MonTime,
    ) -> bool {
        let most = period.settings.count("numalerts").filter(|most| *most > 0);
        if period.exits().is_some_and(|exits| !exits.contains(&news.exit))
            || most.is_some_and(|most| tally.sent >= most)
        {
            return false;
        }
        // After a clock was set back, nobody waits for it to come to the same time again.
        (tally.last_alert, tally.window) =
            (tally.last_alert.min(now.wall), tally.window.min(now.wall));
        if let Some((time, sameness)) = period.every()
            && tally.last_alert != 0
            && now.since(tally.last_alert) < time
            && match sameness {
                Sameness::Summary => summary(&self.output) == summary(news.output),
                Sameness::Detail => self.output == news.output,
                Sameness::Outage | Sameness::Strict => true,
            }
        {
            return false;
        }
        match period.after() {
            None => true,
            Some(AlertAfter::Failures(least)) => self.failures >= least,
            Some(AlertAfter::Time(time)) => {
                tally.window = if tally.window == 0 { now.wall } else { tally.window };
                now.since(tally.window) > time
            }
            Some(AlertAfter::Within(least, time)) => {
                if tally.window == 0 || now.since(tally.window) > time {
                    (tally.window, tally.failures) = (now.wall, 0);
                }
                tally.failures += 1;
                tally.failures >= least
            }
        }
    }
}

/// Text from outside as one short line that steers no terminal.
pub(super) fn one_line(text: &str) -> String {
    latido_checks::plain(text).chars().take(LINE_MAX).collect()
}
