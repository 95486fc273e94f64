//! The schedule: which services this node tests, when, and on which hosts.
use super::{RunResult, Scheduler};
use crate::alert::AlertKind;
use crate::now::MonTime;
use crate::placement::{Decider, STAND_IN_DELAY};
use crate::service_state::{OK, ServiceRecord, UNTESTED};
use latido_config::monitor::{Dependency, MONITORS_MAX, MonPlan, MonSettings, On};
use latido_messages::msg;

/// Without `randstart`, the first checks are spread out at this rate.
const FIRST_CHECKS_PER_SECOND: u64 = 20;
/// Minimum wait for a trap after a start or takeover, in seconds.
const TRAP_GRACE: u64 = 60;
/// Seconds between scans for removed services.
const RETIRE_EVERY: u64 = 30;

/// A request to run a monitor.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct MonitorRun {
    pub(crate) watch: String,
    pub(crate) service: String,
    pub(crate) hosts: Vec<String>,
    /// The `MON_…` environment variables.
    pub(crate) variables: Vec<(String, String)>,
}

impl Scheduler {
    /// Reassigns services if a peer has timed out. Call it once a second.
    pub(crate) fn review_peers(&mut self, now: &MonTime) {
        if now.monotonic.is_multiple_of(RETIRE_EVERY) {
            self.retire(now);
        }
        let nodes = self.cluster.others();
        let nodes = nodes.flat_map(|it| [it.is_heard(now.monotonic), it.may_watch(now.monotonic)]);
        let seen =
            (self.claims, nodes.chain([self.cluster.has_heard_all(now.monotonic)]).collect());
        if self.placed != seen || self.slots.iter().any(|slot| slot.stands_in.is_some()) {
            self.placed = seen;
            self.assign_services(now);
        }
    }

    /// Recomputes which services this node decides for, and which it checks.
    pub(crate) fn assign_services(&mut self, now: &MonTime) {
        self.ready |= self.cluster.groups.is_some() && self.cluster.has_heard_all(now.monotonic);
        if !self.ready {
            return;
        }
        let (plan, informed) = (self.plan.clone(), self.cluster.has_heard_all(now.monotonic));
        for slot in 0..self.slots.len() {
            let known = &self.slots[slot];
            let (name, mine, service) = (&known.name, known.decides, known.of(&plan).1);
            let on = plan.on(service);
            let decider = self.cluster.decider(name, on, mine, now.monotonic);
            let due = known.stands_in.unwrap_or(now.monotonic + STAND_IN_DELAY);
            let stands_in = (decider == Decider::StandIn).then_some(due);
            let designated =
                decider == Decider::Ours || stands_in.is_some_and(|due| due <= now.monotonic);
            let is_held = self.cluster.holder(name, now.monotonic).is_some();
            let decides = designated && (mine || (informed && !is_held));
            self.slots[slot].stands_in = stands_in;
            if decides != mine {
                (self.slots[slot].decides, self.claims) = (decides, self.claims + 1);
                self.reset_trap_timers(slot, now);
                // Recheck the flags: the failure may have been acknowledged without a decider.
                self.ledger.flags_changed = true;
            }
            let checks = (decides || on == On::All) && service.interval(false).is_some();
            if checks != self.slots[slot].next.is_some() {
                self.slots[slot].next = checks.then(|| self.first_check_at(slot, now));
            }
            if decides && self.slots[slot].starting {
                self.alert_of(slot, AlertKind::Startup, "", now);
            }
            self.slots[slot].starting &= !(decides || is_held);
        }
    }

    /// When to run the first check. Continues the previous node's schedule, if any.
    fn first_check_at(&mut self, slot: usize, now: &MonTime) -> u64 {
        let (record, service) = (self.record(slot), self.slots[slot].of(&self.plan).1);
        let interval = service.interval(record.is_failing()).unwrap_or(1);
        let rest = interval.saturating_sub(now.since(record.last_check));
        let crowd = (self.slots.len() as u64 / FIRST_CHECKS_PER_SECOND).min(interval);
        let spread = self.plan.settings.seconds("randstart").unwrap_or(crowd);
        // With `on = "all"`, check soon: the local condition is unknown until then.
        let waits = rest > 0 && self.plan.on(service) != On::All;
        now.monotonic + if waits { rest } else { 1 + self.random_below(spread) }
    }

    /// Restores a service's trap timers from its record.
    pub(super) fn reset_trap_timers(&mut self, slot: usize, now: &MonTime) {
        let (record, known) = (self.record(slot), &self.slots[slot]);
        let (settings, decides) = (&known.of(&self.plan).1.settings, known.decides);
        let rest = |keyword: &str, since: u64, least: u64| {
            let time = settings.seconds(keyword).filter(|_| decides)?;
            let passed = if since == 0 { 0 } else { now.since(since) };
            Some(now.monotonic + time.saturating_sub(passed).max(least.min(time)))
        };
        let counted = record.last_trap.max(record.last_failure).max(record.since);
        let due = rest("traptimeout", counted, TRAP_GRACE);
        let failed_by_trap = record.is_failing() && record.last_trap >= record.last_failure;
        let over = rest("trapduration", record.last_trap, 0).filter(|_| failed_by_trap);
        (self.slots[slot].trap_due, self.slots[slot].trap_over) = (due, over);
    }

    /// Handles expired timers, and returns the monitors to start.
    pub(crate) fn tick(&mut self, now: &MonTime) -> Vec<MonitorRun> {
        (self.urgent, self.throttled) = (false, false);
        self.problems.retain(|_, (_, until)| *until > now.monotonic);
        self.ledger.prune(now);
        self.run_queued_actions(now);
        if std::mem::take(&mut self.ledger.flags_changed) {
            (0..self.slots.len()).for_each(|slot| self.alert_flag_changes(slot, now));
        }
        let plan = self.plan.clone();
        if self.shutting_down || self.is_stopped() || is_excluded(&plan.settings, now) {
            // Postpone trap timeouts while monitoring is suspended.
            let timers = self.slots.iter_mut().filter_map(|slot| slot.trap_due.as_mut());
            timers.for_each(|due| *due = (*due).max(now.monotonic + TRAP_GRACE));
            return Vec::new();
        }
        let mut due = std::collections::BTreeSet::new();
        for slot in 0..self.slots.len() {
            self.expire_trap_timers(slot, now);
            let known = &self.slots[slot];
            let next =
                known.next.filter(|next| *next <= now.monotonic && known.running_since.is_none());
            due.extend(next.map(|next| (next, slot)));
        }
        let most = plan.settings.count("maxprocs").filter(|most| *most > 0);
        let mut runs = Vec::new();
        // The most overdue service goes first.
        for (_, slot) in due {
            self.throttled =
                self.running_monitors as u64 >= most.unwrap_or(MONITORS_MAX).min(MONITORS_MAX);
            if self.throttled {
                break;
            }
            runs.extend(self.prepare_run(slot, &plan, now));
        }
        runs
    }

    fn expire_trap_timers(&mut self, slot: usize, now: &MonTime) {
        if self.slots[slot].trap_over.take_if(|over| *over <= now.monotonic).is_some() {
            self.end_quietly(slot, OK, now);
        }
        if self.slots[slot].trap_due.is_some_and(|due| due < now.monotonic) {
            let settings = &self.slots[slot].of(&self.plan).1.settings;
            let time = settings.seconds("traptimeout").unwrap_or(1);
            let at = crate::now::format_ctime(now.wall);
            let summary = msg!(monitor_trap_timeout);
            let detail = msg!(monitor_trap_timeout_detail, seconds = time, at);
            let outcome = RunResult::of(
                1,
                format!(
                    "{summary}
{detail}
"
                ),
            );
            let outcome = outcome.with_messages([summary, detail]);
            self.slots[slot].trap_due = Some(now.monotonic + time - 1);
            self.record_result(
                slot,
                self.record(slot),
                (AlertKind::TrapTimeout, &outcome, None),
                now,
            );
        }
    }

    /// Prepares a due check, or returns `None` if it is skipped.
    fn prepare_run(&mut self, slot: usize, plan: &MonPlan, now: &MonTime) -> Option<MonitorRun> {
        let (watch, service) = self.slots[slot].of(plan);
        // The check stays due, so it runs as soon as it is allowed.
        if self.is_watch_disabled(&watch.name)
            || is_excluded(&service.settings, now)
            || !self.dependencies_met(slot, Dependency::Monitor, now)
        {
            return None;
        }
        let record = self.record(slot);
        let interval = service.interval(record.is_failing())?;
        let skew = service.settings.seconds("randskew").unwrap_or(0);
        let pause = (interval + self.random_below(2 * skew + 1)).saturating_sub(skew).max(1);
        self.slots[slot].next = Some(now.monotonic + pause);
        let excluded = service.settings.text("exclude_hosts").unwrap_or_default();
        let failing = self.failing_hosts(slot, now);
        let mut hosts = self.enabled_hosts(watch);
        hosts.retain(|host| !excluded.split_whitespace().any(|it| it == host));
        let has_none = hosts.is_empty();
        hosts.retain(|host| !failing.contains(host));
        let needs_none = service.settings.is_on("allow_empty_group")
            || service.settings.text("monitor").is_some_and(|line| line.ends_with(";;"))
            || service.check.as_ref().is_some_and(|check| !crate::monitors::is_per_host(check));
        if hosts.is_empty() && !needs_none {
            // End the failure now: without hosts, no result would ever end it.
            if has_none && record.is_failing() && self.slots[slot].decides {
                self.end_quietly(slot, UNTESTED, now);
            }
            return None;
        }
        (self.slots[slot].running_since, self.running_monitors) =
            (Some(*now), self.running_monitors + 1);
        let variables = self.variables(slot, &record, now);
        Some(MonitorRun {
            watch: watch.name.clone(),
            service: service.name.clone(),
            hosts,
            variables,
        })
    }

    /// Seconds until the next check on any node.
    pub(crate) fn next_in(&self, slot: usize, now: &MonTime) -> Option<u64> {
        let known = &self.slots[slot];
        if let Some(next) = known.next {
            return Some(next.saturating_sub(now.monotonic));
        }
        let record = self.ledger.record(&known.name);
        let interval =
            known.of(&self.plan).1.interval(record.is_some_and(ServiceRecord::is_failing))?;
        Some(interval.saturating_sub(now.since(record.map_or(0, |record| record.last_check))))
    }
}

fn is_excluded(settings: &MonSettings, now: &MonTime) -> bool {
    let period = settings.text("exclude_period").filter(|period| !period.is_empty());
    period.and_then(|period| now.is_in(period)).unwrap_or(false)
}
