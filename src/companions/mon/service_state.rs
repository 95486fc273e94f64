//! The recorded state of a service, and mon's rules for when a period sends its alerts.
use super::alert::{AlertKind, summary};
use super::now::MonTime;
use super::output::OutputMessages;
use super::scheduler::RunResult;
use latido_config::monitor::{AlertAfter, Period, Sameness};
use serde::{Deserialize, Serialize};
use std::collections::BTreeMap;

/// mon's `opstatus` values.
pub(super) const FAILED: u8 = 0;
pub(super) const OK: u8 = 1;
pub(super) const UNKNOWN: u8 = 5;
pub(super) const UNTESTED: u8 = 7;
/// The statuses that count as failures: fail, link down, timeout.
pub(super) const FAILURES: [u8; 3] = [FAILED, 4, 6];
/// The statuses that satisfy a dependency: ok, cold start, warm start, unknown, untested.
pub(super) const SUCCESSES: [u8; 5] = [OK, 2, 3, UNKNOWN, UNTESTED];
/// The maximum length of a summary in a history or list, in characters.
pub(super) const LINE_MAX: usize = 300;
/// Number of response times kept per service.
const TIMES_KEPT: usize = 30;
/// Seconds before a certificate's expiry at which the warning starts.
const CERTIFICATE_WARNING: i64 = 14 * 86_400;

/// The replicated state of a service. Times are Unix seconds, and 0 means never.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct ServiceRecord {
    pub(super) status: u8,
    pub(super) last_status: u8,
    pub(super) exit: Option<i32>,
    /// The output of the last monitor run or trap.
    pub(super) output: String,
    /// The translatable lines of `output`.
    #[serde(skip_serializing_if = "OutputMessages::is_empty")]
    pub(super) messages: OutputMessages,
    /// The summary of the last failure.
    pub(super) failure: String,
    /// When monitoring began.
    pub(super) since: u64,
    /// When the service was removed from the configuration.
    pub(super) until: u64,
    pub(super) last_check: u64,
    /// The duration of the last check, in seconds.
    pub(super) took: u64,
    pub(super) last_trap: u64,
    /// The time of the last trap that caused a write to disk.
    pub(super) saved_trap: u64,
    pub(super) trap_host: String,
    pub(super) last_success: u64,
    /// When the current outage began, or 0 if there is none.
    pub(super) first_failure: u64,
    pub(super) last_failure: u64,
    /// When the last outage ended.
    pub(super) recovered: u64,
    /// The number of consecutive failures.
    pub(super) failures: u64,
    /// Incremented for each new failure, which invalidates earlier acknowledgements.
    #[serde(rename = "trouble")]
    pub(super) failure_id: u64,
    /// The last `failure_id` for which an ackalert was raised.
    pub(super) ack_alerted: u64,
    /// The time of the last `disable` for which a disablealert was raised.
    pub(super) disable_alerted: u64,
    /// The counters by period name.
    pub(super) periods: BTreeMap<String, PeriodCounters>,
    /// Recent response times in microseconds, oldest first. `None` for a failed check.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub(super) times_us: Vec<Option<u32>>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub(super) certificate: Option<WatchedCertificate>,
}

/// The first of a service's certificates to expire.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct WatchedCertificate {
    /// The expiry time, in seconds since 1970.
    pub(super) expires: i64,
    /// It expires soon or has expired.
    pub(super) is_due: bool,
    /// The warning has been recorded as an event.
    pub(super) is_noted: bool,
}

/// The alert counters of one period.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub(super) struct PeriodCounters {
    pub(super) last_alert: u64,
    /// The number of times the period's alerts were sent during the current outage.
    pub(super) sent: u64,
    /// The start of the `alertafter` window.
    pub(super) window: u64,
    /// Failures in that window.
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
            failure_id: 0,
            ack_alerted: 0,
            disable_alerted: 0,
            periods: BTreeMap::new(),
            messages: OutputMessages::default(),
            times_us: Vec::new(),
            certificate: None,
        }
    }
}

/// An event that may raise alerts.
#[derive(Clone, Copy, Debug)]
pub(super) struct AlertEvent<'a> {
    pub(super) occasion: AlertKind,
    pub(super) exit: i32,
    /// The alert program's standard input.
    pub(super) output: &'a str,
    /// The unknown service that a trap was addressed to.
    pub(super) intended: Option<&'a str>,
}

impl ServiceRecord {
    pub(super) fn is_failing(&self) -> bool {
        FAILURES.contains(&self.status)
    }

    pub(super) fn set_status(&mut self, status: u8) {
        (self.last_status, self.status) = (self.status, status);
    }

    /// Whether the change from `before` must survive a power cut. A repeated result causes no
    /// write.
    pub(super) fn needs_saving(&self, before: &ServiceRecord) -> bool {
        let significant = |it: &ServiceRecord| {
            (it.status, it.failure_id, it.ack_alerted, it.disable_alerted, it.until)
        };
        significant(self) != significant(before)
            || self.saved_trap != before.saved_trap
            || self.periods != before.periods
            || self.due_certificate() != before.due_certificate()
    }

    pub(super) fn due_certificate(&self) -> Option<WatchedCertificate> {
        self.certificate.filter(|certificate| certificate.is_due)
    }

    /// Records the response time and the certificate of a result.
    pub(super) fn measure(&mut self, outcome: &RunResult, now: &MonTime) {
        let is_ok = outcome.exit == Some(0);
        self.times_us.push(outcome.took_us.filter(|_| is_ok));
        self.times_us.drain(..self.times_us.len().saturating_sub(TIMES_KEPT));
        let was_noted = self.certificate.is_some_and(|known| known.is_noted);
        // Keep the known certificate after a failure, which may have prevented the handshake.
        let known = self.certificate.filter(|_| !is_ok).map(|known| known.expires);
        self.certificate = outcome.certificate_expires.or(known).map(|expires| {
            let is_due = expires.saturating_sub_unsigned(now.wall) < CERTIFICATE_WARNING;
            WatchedCertificate { expires, is_due, is_noted: is_due && was_noted }
        });
    }

    /// Records a failure. The caller sets `output` later, because alerts need the previous one.
    pub(super) fn fail(&mut self, now: &MonTime) {
        if self.first_failure == 0 {
            (self.first_failure, self.failure_id) = (now.wall.max(1), self.failure_id + 1);
        }
        (self.last_failure, self.failures) = (now.wall, self.failures + 1);
        self.set_status(FAILED);
    }

    /// Ends the current outage, if any. Call this after raising its upalerts.
    pub(super) fn recover(&mut self, periods: &[Period], now: &MonTime) {
        if self.first_failure != 0 {
            self.recovered = now.wall;
        }
        (self.first_failure, self.failures, self.last_success) = (0, 0, now.wall);
        self.periods.retain(|name, counters| {
            *counters =
                PeriodCounters { last_alert: counters.last_alert, ..PeriodCounters::default() };
            let period = periods.iter().find(|period| period.name == *name);
            period.and_then(Period::every).is_some_and(|(_, same)| same == Sameness::Strict)
        });
    }

    /// Whether the summary differs from the previous one, ignoring whitespace.
    pub(super) fn is_other_failure(&self, output: &str) -> bool {
        let letters = |text: &str| summary(text).replace(char::is_whitespace, "");
        letters(output) != letters(&self.output)
    }

    /// Treats an acknowledged failure whose summary has changed as a new failure.
    pub(super) fn start_new_failure(&mut self) {
        (self.failure_id, self.failures) = (self.failure_id + 1, 1);
        for counters in self.periods.values_mut() {
            *counters = PeriodCounters { sent: counters.sent, ..PeriodCounters::default() };
        }
    }

    /// Moves the counters of removed periods to new ones. An unlabelled period is named after its
    /// times, so editing them would otherwise reset its counters.
    pub(super) fn migrate_counters(&mut self, periods: &[Period]) {
        for period in periods {
            let is_gone = |name: &&String| !periods.iter().any(|known| known.name == **name);
            if !self.periods.contains_key(&period.name)
                && let Some(old) = self.periods.keys().find(is_gone).cloned()
                && let Some(counters) = self.periods.remove(&old)
            {
                self.periods.insert(period.name.clone(), counters);
            }
        }
    }

    /// The alert commands that a period runs for this event. Counts them as sent.
    pub(super) fn alerts<'a>(
        &mut self,
        period: &'a Period,
        event: &AlertEvent,
        now: &MonTime,
    ) -> Vec<&'a str> {
        // If the clock is not set, alert regardless of the period.
        if !now.is_in(&period.when).unwrap_or(true) {
            return Vec::new();
        }
        let mut counters = self.periods.get(&period.name).copied().unwrap_or_default();
        let known = counters.sent > 0 || period.settings.is_on("no_comp_alerts");
        let due = match event.occasion {
            AlertKind::Up => {
                let least = period.settings.seconds("upalertafter").unwrap_or(0);
                known && now.since(self.first_failure) >= least
            }
            AlertKind::Ack => known,
            occasion if occasion.is_failure() => self.is_due(period, &mut counters, event, now),
            _ => true,
        };
        let alerts = period.alerts(event.occasion.names().keyword, event.exit).filter(|_| due);
        let alerts: Vec<&str> = alerts.collect();
        if !alerts.is_empty() && event.occasion.is_failure() {
            (counters.sent, counters.last_alert) = (counters.sent + 1, now.wall);
        }
        if counters != PeriodCounters::default() {
            self.periods.insert(period.name.clone(), counters);
        }
        alerts
    }

    fn is_due(
        &self,
        period: &Period,
        counters: &mut PeriodCounters,
        event: &AlertEvent,
        now: &MonTime,
    ) -> bool {
        let most = period.settings.count("numalerts").filter(|most| *most > 0);
        if period.exits().is_some_and(|exits| !exits.contains(&event.exit))
            || most.is_some_and(|most| counters.sent >= most)
        {
            return false;
        }
        // A clock that was set back must not delay alerts.
        (counters.last_alert, counters.window) =
            (counters.last_alert.min(now.wall), counters.window.min(now.wall));
        if let Some((time, sameness)) = period.every()
            && counters.last_alert != 0
            && now.since(counters.last_alert) < time
            && match sameness {
                Sameness::Summary => summary(&self.output) == summary(event.output),
                Sameness::Detail => self.output == event.output,
                Sameness::Outage | Sameness::Strict => true,
            }
        {
            return false;
        }
        match period.after() {
            None => true,
            Some(AlertAfter::Failures(least)) => self.failures >= least,
            Some(AlertAfter::Time(time)) => {
                counters.window = if counters.window == 0 { now.wall } else { counters.window };
                now.since(counters.window) > time
            }
            Some(AlertAfter::Within(least, time)) => {
                if counters.window == 0 || now.since(counters.window) > time {
                    (counters.window, counters.failures) = (now.wall, 0);
                }
                counters.failures += 1;
                counters.failures >= least
            }
        }
    }
}

/// Reduces untrusted text to one short line without control characters.
pub(super) fn one_line(text: &str) -> String {
    latido_checks::plain(text).chars().take(LINE_MAX).collect()
}
