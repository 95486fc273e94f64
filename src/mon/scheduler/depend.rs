//! Evaluation of a service's dependencies.
use super::super::now::MonTime;
use super::super::service_state::{SUCCESSES, ServiceRecord};
use super::Scheduler;
use latido_config::monitor::{Dependency, depends_on, holds};
use std::collections::BTreeMap;

/// So deep dependencies are followed, whatever `dep_recur_limit` says.
const DEPTH_MAX: u64 = 32;

/// One look at dependencies.
struct DependSearch<'a> {
    of: Dependency,
    /// The `dep_memory` of the service that depends.
    memory: u64,
    /// What has been found of each unit.
    found: BTreeMap<usize, bool>,
    now: &'a MonTime,
}

impl Scheduler {
    /// Whether nothing that it depends on in this way stands against it.
    pub(in super::super) fn holds(&self, unit: usize, of: Dependency, now: &MonTime) -> bool {
        let depth = self.plan.settings.count("dep_recur_limit").unwrap_or(10).min(DEPTH_MAX);
        // A service that is met again counts as well: none keeps its own alerts back.
        let found = BTreeMap::from([(unit, true)]);
        self.search(unit, depth, &mut DependSearch { of, memory: self.memory(unit), found, now })
    }

    fn search(&self, unit: usize, depth: u64, search: &mut DependSearch) -> bool {
        let Some(expression) = self.units[unit].of(&self.plan).1.dependency(search.of) else {
            return true;
        };
        holds(expression, &mut |name| {
            let Some(other) = self.named_by(unit, name) else { return true };
            if let Some(known) = search.found.get(&other) {
                return *known;
            }
            search.found.insert(other, true);
            let well = self.failed(other, search.memory, search.now).is_none()
                && (depth == 0 || self.search(other, depth - 1, search));
            search.found.insert(other, well);
            well
        })
    }

    /// The hosts that fail in the services of `hostdepend`: the words of their summaries.
    pub(super) fn failing_hosts(&self, unit: usize, now: &MonTime) -> Vec<String> {
        let expression = self.units[unit].of(&self.plan).1.dependency(Dependency::Hosts);
        let others = depends_on(expression.unwrap_or_default());
        let others = others.into_iter().filter_map(|name| self.named_by(unit, name));
        let failed = others.filter_map(|other| self.failed(other, self.memory(unit), now));
        failed.flat_map(ServiceRecord::failing_words).map(str::to_owned).collect()
    }

    /// Its course if it fails, or has a moment ago.
    fn failed(&self, unit: usize, memory: u64, now: &MonTime) -> Option<&ServiceRecord> {
        let course = self.ledger.course(&self.units[unit].name)?;
        let lately = now.since(course.recovered) < memory.max(self.memory(unit));
        (!SUCCESSES.contains(&course.status) || (lately && course.recovered != 0)).then_some(course)
    }

    fn memory(&self, unit: usize) -> u64 {
        self.units[unit].of(&self.plan).1.settings.seconds("dep_memory").unwrap_or(0)
    }

    fn named_by(&self, unit: usize, (watch, service): (&str, &str)) -> Option<usize> {
        let watch = if watch == "SELF" { &self.units[unit].of(&self.plan).0.name } else { watch };
        self.find(&format!("{watch} {service}"))
    }
}

impl ServiceRecord {
    /// The words of the last failure's summary, among which are the hosts that have failed.
    pub(super) fn failing_words(&self) -> impl Iterator<Item = &str> {
        let whole = super::super::alert::summary(&self.output);
        let summary = if self.is_failing() { whole } else { &self.failure };
        let words = summary.split(|c: char| c.is_whitespace() || ",;()".contains(c));
        // Some monitors write `host:port` or `host: why`.
        words.flat_map(|word| [word, word.rsplit_once(':').map_or(word, |(host, _)| host)])
    }
}
