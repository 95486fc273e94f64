//! History statistics for pages and metrics, computed once for all clients.
use super::state::WebState;
use super::view::{EVENTS, GroupUptime, now};
use latido_api::history::{Objective, Record, Span, availability, date_blackouts, present_state};
use latido_platform::thread::lock;
use std::sync::{Arc, Mutex};

const DAY: f64 = 86_400.0;
/// What lasts grows: it is counted anew after so many seconds.
const GROWS: f64 = 20.0;

/// What has happened, and how the groups were served.
#[derive(Debug, Default)]
pub(super) struct HistoryStats {
    /// The last events of all nodes, newest first.
    pub(super) events: Vec<Record>,
    pub(super) served: Vec<GroupUptime>,
    /// For each group and time, as metrics call it: the part of it in which the group was served.
    pub(super) ratios: Vec<(String, &'static str, f64)>,
}

/// The last count.
#[derive(Default)]
pub(super) struct StatsCache(Mutex<Option<CachedStats>>);

struct CachedStats {
    /// The last event of each node then.
    known: Vec<u64>,
    at: f64,
    past: Arc<HistoryStats>,
}

impl WebState {
    /// The past as it is known now.
    pub(super) fn past(&self) -> Arc<HistoryStats> {
        let (now, known) = (now(), self.last_known());
        if let Some(last) = &*lock(&self.counted.0)
            && last.known == known
            && (0.0..GROWS).contains(&(now - last.at))
        {
            return last.past.clone();
        }
        let past = Arc::new(self.count_past(now));
        *lock(&self.counted.0) = Some(CachedStats { known, at: now, past: past.clone() });
        past
    }

    fn count_past(&self, now: f64) -> HistoryStats {
        let (mut history, status) = (self.history(), self.status());
        let stored = history.len();
        history
            .extend(status.iter().flat_map(|(it, age)| present_state(it, now - age.as_secs_f64())));
        let mut past = HistoryStats::default();
        for group in status.iter().flat_map(|(report, _)| &report.groups) {
            let (name, objective) = (&group.name, group.objective.map(Objective));
            past.served.push(GroupUptime::of(&history, name, objective, now));
            for (window, days) in [("1d", 1.0), ("30d", 30.0), ("90d", 90.0)] {
                let span = Span { from: now - days * DAY, to: now };
                let ratio = availability(&history, name, span).ratio();
                past.ratios.extend(ratio.map(|ratio| (name.clone(), window, ratio)));
            }
        }
        history.truncate(stored);
        date_blackouts(&mut history);
        past.events = history.into_iter().rev().take(EVENTS).collect();
        past
    }
}
