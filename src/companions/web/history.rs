//! History statistics for pages and metrics, computed once for all clients.
use super::state::WebState;
use super::view::{EVENTS, GroupUptime, now};
use latido_api::history::{Objective, Record, Span, availability, complete_lengths, present_state};
use latido_platform::thread::lock;
use std::sync::{Arc, Mutex};

const DAY: f64 = 86_400.0;
/// Seconds for which statistics are cached. They change even without events, as during an outage.
const CACHE_TTL: f64 = 20.0;

/// Recent events, and the availability of the groups.
#[derive(Debug, Default)]
pub(super) struct HistoryStats {
    /// The last events of all nodes, newest first.
    pub(super) events: Vec<Record>,
    pub(super) served: Vec<GroupUptime>,
    /// Availability for the metrics: group, window label and ratio.
    pub(super) ratios: Vec<(String, &'static str, f64)>,
}

#[derive(Default)]
pub(super) struct StatsCache(Mutex<Option<CachedStats>>);

struct CachedStats {
    /// The number of each node's last event when the statistics were computed.
    known: Vec<u64>,
    at: f64,
    stats: Arc<HistoryStats>,
}

impl WebState {
    /// The current statistics, from the cache if possible.
    pub(super) fn history_stats(&self) -> Arc<HistoryStats> {
        let (now, known) = (now(), self.last_known());
        if let Some(last) = &*lock(&self.stats_cache.0)
            && last.known == known
            && (0.0..CACHE_TTL).contains(&(now - last.at))
        {
            return last.stats.clone();
        }
        let stats = Arc::new(self.compute_stats(now));
        *lock(&self.stats_cache.0) = Some(CachedStats { known, at: now, stats: stats.clone() });
        stats
    }

    fn compute_stats(&self, now: f64) -> HistoryStats {
        let (mut history, status) = (self.history(), self.status());
        let stored = history.len();
        history
            .extend(status.iter().flat_map(|(it, age)| present_state(it, now - age.as_secs_f64())));
        let mut stats = HistoryStats::default();
        for group in status.iter().flat_map(|(report, _)| &report.groups) {
            let (name, objective) = (&group.name, group.objective.map(Objective));
            stats.served.push(GroupUptime::of(&history, name, objective, now));
            for (window, days) in [("1d", 1.0), ("30d", 30.0), ("90d", 90.0)] {
                let span = Span { from: now - days * DAY, to: now };
                let ratio = availability(&history, name, span).ratio();
                stats.ratios.extend(ratio.map(|ratio| (name.clone(), window, ratio)));
            }
        }
        history.truncate(stored);
        complete_lengths(&mut history);
        stats.events = history.into_iter().rev().take(EVENTS).collect();
        stats
    }
}
