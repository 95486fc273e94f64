//! The schedule: which services this node tests, when, and on which hosts.
use super::super::alert::AlertKind;
use super::super::now::MonTime;
use super::super::placement::{Decider, STAND_IN_WAITS};
use super::super::service_state::{ServiceRecord, UNTESTED, WELL};
use super::{RunResult, Scheduler};
use latido_config::monitor::{Dependency, MONITORS_MAX, MonPlan, MonSettings, On};
use latido_messages::msg;

/// Without `randstart` the first questions are spread: so many in a second.
const FIRST_EACH_SECOND: u64 = 20;
/// A node that begins to wait for a trap waits at least so many seconds.
const TRAP_GRACE: u64 = 60;
/// Once in so many seconds it is looked for services that were taken out of the configuration.
const RETIRE_EVERY: u64 = 30;

/// A monitor is to be run.
#[derive(Clone, Debug, Default, PartialEq)]
pub(in super::super) struct MonitorRun {
    pub(in super::super) watch: String,
    pub(in super::super) service: String,
    pub(in super::super) hosts: Vec<String>,
    /// `MON_…`, each with its value.
    pub(in super::super) variables: Vec<(String, String)>,
}

impl Scheduler {
    /// Once in a second: mere time may have made another node's watcher count as gone.
    pub(in super::super) fn look_around(&mut self, now: &MonTime) {
        if now.steady.is_multiple_of(RETIRE_EVERY) {
            self.retire(now);
        }
        let nodes = self.cluster.others();
        let nodes = nodes.flat_map(|it| [it.is_heard(now.steady), it.may_watch(now.steady)]);
        let seen = (self.claims, nodes.chain([self.cluster.has_heard_all(now.steady)]).collect());
        if self.placed != seen || self.units.iter().any(|unit| unit.stands_in.is_some()) {
            self.placed = seen;
            self.place(now);
        }
    }

    /// Works out anew about which services this node decides, and which it asks.
    pub(in super::super) fn place(&mut self, now: &MonTime) {
        self.ready |= self.cluster.groups.is_some() && self.cluster.has_heard_all(now.steady);
        if !self.ready {
            return;
        }
        let (plan, informed) = (self.plan.clone(), self.cluster.has_heard_all(now.steady));
        for unit in 0..self.units.len() {
            let known = &self.units[unit];
            let (name, mine, service) = (&known.name, known.decides, known.of(&plan).1);
            let on = plan.on(service);
            let turn = self.cluster.turn(name, on, mine, now.steady);
            let due = known.stands_in.unwrap_or(now.steady + STAND_IN_WAITS);
            let stands_in = (turn == Decider::StandIn).then_some(due);
            let meant = turn == Decider::Ours || stands_in.is_some_and(|due| due <= now.steady);
            let is_held = self.cluster.holder(name, now.steady).is_some();
            let decides = meant && (mine || (informed && !is_held));
            self.units[unit].stands_in = stands_in;
            if decides != mine {
                (self.units[unit].decides, self.claims) = (decides, self.claims + 1);
                self.wind_up(unit, now);
                // Somebody may have acknowledged it while no node decided.
                self.ledger.switched = true;
            }
            let asks = (decides || on == On::All) && service.interval(false).is_some();
            if asks != self.units[unit].next.is_some() {
                self.units[unit].next = asks.then(|| self.first_question(unit, now));
            }
            if decides && self.units[unit].starting {
                self.alert_of(unit, AlertKind::Startup, "", now);
            }
            self.units[unit].starting &= !(decides || is_held);
        }
    }

    /// A service that another node has asked keeps its rhythm.
    fn first_question(&mut self, unit: usize, now: &MonTime) -> u64 {
        let (course, service) = (self.course(unit), self.units[unit].of(&self.plan).1);
        let interval = service.interval(course.is_failing()).unwrap_or(1);
        let rest = interval.saturating_sub(now.since(course.last_check));
        let crowd = (self.units.len() as u64 / FIRST_EACH_SECOND).min(interval);
        let spread = self.plan.settings.seconds("randstart").unwrap_or(crowd);
        // A node's own condition is unknown until it has asked.
        let waits = rest > 0 && self.plan.on(service) != On::All;
        now.steady + if waits { rest } else { 1 + self.roll(spread) }
    }

    /// Sets the timers of a service that waits for traps by what is known of it.
    pub(super) fn wind_up(&mut self, unit: usize, now: &MonTime) {
        let (course, known) = (self.course(unit), &self.units[unit]);
        let (settings, decides) = (&known.of(&self.plan).1.settings, known.decides);
        let rest = |keyword: &str, since: u64, least: u64| {
            let time = settings.seconds(keyword).filter(|_| decides)?;
            let passed = if since == 0 { 0 } else { now.since(since) };
            Some(now.steady + time.saturating_sub(passed).max(least.min(time)))
        };
        let counted = course.last_trap.max(course.last_failure).max(course.since);
        let due = rest("traptimeout", counted, TRAP_GRACE);
        let told = course.is_failing() && course.last_trap >= course.last_failure;
        let over = rest("trapduration", course.last_trap, 0).filter(|_| told);
        (self.units[unit].trap_due, self.units[unit].trap_over) = (due, over);
    }

    /// Does what is due, and returns what is to be asked now.
    pub(in super::super) fn tick(&mut self, now: &MonTime) -> Vec<MonitorRun> {
        (self.urgent, self.throttled) = (false, false);
        self.troubles.retain(|_, (_, until)| *until > now.steady);
        self.ledger.tidy(now);
        self.do_deeds(now);
        if std::mem::take(&mut self.ledger.switched) {
            (0..self.units.len()).for_each(|unit| self.alert_switches(unit, now));
        }
        let plan = self.plan.clone();
        if self.ending || self.is_stopped() || is_excluded(&plan.settings, now) {
            // As long as nothing is asked, no trap is late.
            let timers = self.units.iter_mut().filter_map(|unit| unit.trap_due.as_mut());
            timers.for_each(|due| *due = (*due).max(now.steady + TRAP_GRACE));
            return Vec::new();
        }
        let mut due = std::collections::BTreeSet::new();
        for unit in 0..self.units.len() {
            self.look_at_traps(unit, now);
            let known = &self.units[unit];
            let next = known.next.filter(|next| *next <= now.steady && known.asked.is_none());
            due.extend(next.map(|next| (next, unit)));
        }
        let most = plan.settings.count("maxprocs").filter(|most| *most > 0);
        let mut questions = Vec::new();
        // Who has waited longest comes first.
        for (_, unit) in due {
            self.throttled = self.asking as u64 >= most.unwrap_or(MONITORS_MAX).min(MONITORS_MAX);
            if self.throttled {
                break;
            }
            questions.extend(self.question(unit, &plan, now));
        }
        questions
    }

    fn look_at_traps(&mut self, unit: usize, now: &MonTime) {
        if self.units[unit].trap_over.take_if(|over| *over <= now.steady).is_some() {
            self.end_quietly(unit, WELL, now);
        }
        if self.units[unit].trap_due.is_some_and(|due| due < now.steady) {
            let settings = &self.units[unit].of(&self.plan).1.settings;
            let time = settings.seconds("traptimeout").unwrap_or(1);
            let at = super::super::now::in_words(now.wall);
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
            self.units[unit].trap_due = Some(now.steady + time - 1);
            self.conclude(unit, self.course(unit), (AlertKind::TrapTimeout, &outcome, None), now);
        }
    }

    /// `None`: it is not asked now after all.
    fn question(&mut self, unit: usize, plan: &MonPlan, now: &MonTime) -> Option<MonitorRun> {
        let (watch, service) = self.units[unit].of(plan);
        // These are asked as soon as they may be.
        if self.is_watch_disabled(&watch.name)
            || is_excluded(&service.settings, now)
            || !self.holds(unit, Dependency::Monitor, now)
        {
            return None;
        }
        let course = self.course(unit);
        let interval = service.interval(course.is_failing())?;
        let skew = service.settings.seconds("randskew").unwrap_or(0);
        let pause = (interval + self.roll(2 * skew + 1)).saturating_sub(skew).max(1);
        self.units[unit].next = Some(now.steady + pause);
        let excluded = service.settings.text("exclude_hosts").unwrap_or_default();
        let failing = self.failing_hosts(unit, now);
        let mut hosts = self.enabled_hosts(watch);
        hosts.retain(|host| !excluded.split_whitespace().any(|it| it == host));
        let has_none = hosts.is_empty();
        hosts.retain(|host| !failing.contains(host));
        let needs_none = service.settings.is_on("allow_empty_group")
            || service.settings.text("monitor").is_some_and(|line| line.ends_with(";;"))
            || service
                .check
                .as_ref()
                .is_some_and(|check| !super::super::monitors::is_for_each(check));
        if hosts.is_empty() && !needs_none {
            // Nothing would ever end its failure.
            if has_none && course.is_failing() && self.units[unit].decides {
                self.end_quietly(unit, UNTESTED, now);
            }
            return None;
        }
        (self.units[unit].asked, self.asking) = (Some(*now), self.asking + 1);
        let variables = self.variables(unit, &course, now);
        Some(MonitorRun {
            watch: watch.name.clone(),
            service: service.name.clone(),
            hosts,
            variables,
        })
    }

    /// In how many seconds it is asked next, here or elsewhere.
    pub(in super::super) fn next_in(&self, unit: usize, now: &MonTime) -> Option<u64> {
        let known = &self.units[unit];
        if let Some(next) = known.next {
            return Some(next.saturating_sub(now.steady));
        }
        let course = self.ledger.course(&known.name);
        let interval =
            known.of(&self.plan).1.interval(course.is_some_and(ServiceRecord::is_failing))?;
        Some(interval.saturating_sub(now.since(course.map_or(0, |course| course.last_check))))
    }
}

fn is_excluded(settings: &MonSettings, now: &MonTime) -> bool {
    let period = settings.text("exclude_period").filter(|period| !period.is_empty());
    period.and_then(|period| now.is_in(period)).unwrap_or(false)
}
