//! Evaluation of a service's dependencies.
use super::Scheduler;
use crate::now::MonTime;
use crate::service_state::{SUCCESSES, ServiceRecord};
use latido_config::monitor::{Dependency, depends_on, holds};
use std::collections::BTreeMap;

/// Upper limit for `dep_recur_limit`.
const DEPTH_MAX: u64 = 32;

/// The state of one traversal of the dependency graph.
struct DependSearch<'a> {
    of: Dependency,
    /// The `dep_memory` of the dependent service.
    memory: u64,
    /// Whether each visited slot is healthy.
    found: BTreeMap<usize, bool>,
    now: &'a MonTime,
}

impl Scheduler {
    /// Whether the service's dependencies of this kind are satisfied.
    pub(crate) fn dependencies_met(&self, slot: usize, of: Dependency, now: &MonTime) -> bool {
        let depth = self.plan.settings.count("dep_recur_limit").unwrap_or(10).min(DEPTH_MAX);
        // In a cycle the service counts as healthy, so that it cannot suppress its own alerts.
        let found = BTreeMap::from([(slot, true)]);
        self.search(slot, depth, &mut DependSearch { of, memory: self.memory(slot), found, now })
    }

    fn search(&self, slot: usize, depth: u64, search: &mut DependSearch) -> bool {
        let Some(expression) = self.slots[slot].of(&self.plan).1.dependency(search.of) else {
            return true;
        };
        holds(expression, &mut |name| {
            let Some(other) = self.named_by(slot, name) else { return true };
            if let Some(known) = search.found.get(&other) {
                return *known;
            }
            search.found.insert(other, true);
            let healthy = self.failed(other, search.memory, search.now).is_none()
                && (depth == 0 || self.search(other, depth - 1, search));
            search.found.insert(other, healthy);
            healthy
        })
    }

    /// The failing hosts of the services in `hostdepend`, taken from the words of those services'
    /// summaries.
    pub(super) fn failing_hosts(&self, slot: usize, now: &MonTime) -> Vec<String> {
        let expression = self.slots[slot].of(&self.plan).1.dependency(Dependency::Hosts);
        let others = depends_on(expression.unwrap_or_default());
        let others = others.into_iter().filter_map(|name| self.named_by(slot, name));
        let failed = others.filter_map(|other| self.failed(other, self.memory(slot), now));
        failed.flat_map(ServiceRecord::failing_words).map(str::to_owned).collect()
    }

    /// The service's record, if it is failing or recovered less than `dep_memory` ago.
    fn failed(&self, slot: usize, memory: u64, now: &MonTime) -> Option<&ServiceRecord> {
        let record = self.ledger.record(&self.slots[slot].name)?;
        let is_recent = now.since(record.recovered) < memory.max(self.memory(slot));
        (!SUCCESSES.contains(&record.status) || (is_recent && record.recovered != 0))
            .then_some(record)
    }

    fn memory(&self, slot: usize) -> u64 {
        self.slots[slot].of(&self.plan).1.settings.seconds("dep_memory").unwrap_or(0)
    }

    fn named_by(&self, slot: usize, (watch, service): (&str, &str)) -> Option<usize> {
        let watch = if watch == "SELF" { &self.slots[slot].of(&self.plan).0.name } else { watch };
        self.find(&format!("{watch} {service}"))
    }
}

impl ServiceRecord {
    /// The words of the last failure's summary, which include the names of the failed hosts.
    pub(super) fn failing_words(&self) -> impl Iterator<Item = &str> {
        let whole = crate::alert::summary(&self.output);
        let summary = if self.is_failing() { whole } else { &self.failure };
        let words = summary.split(|c: char| c.is_whitespace() || ",;()".contains(c));
        // Some monitors print `host:port` or `host: reason`.
        words.flat_map(|word| [word, word.rsplit_once(':').map_or(word, |(host, _)| host)])
    }
}
