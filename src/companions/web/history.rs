//! The archive of outages, and the statistics for pages and metrics, computed once for all clients.
use super::state::WebState;
use super::view::{GroupUptime, now};
use latido_api::history::{
    Objective, OutageArchive, Record, RecordedHistory, Span, complete_lengths, present_state, story,
};
use latido_messages::Message;
use latido_platform::thread::lock;
use std::sync::{Arc, Mutex};
use std::time::Duration;

const DAY: f64 = 86_400.0;
/// The number of events on the page.
const EVENTS: usize = 28;
/// Seconds for which statistics are cached. They change even without events, as during an outage.
const CACHE_TTL: f64 = 20.0;
/// The pause between an event and an update of the archive, in which the peers' records arrive.
const ARCHIVE_DELAY: Duration = Duration::from_secs(1);
/// The pause after an update that has failed.
const ARCHIVE_RETRY: Duration = Duration::from_secs(10);

/// Recent events, and the availability of the groups.
#[derive(Debug, Default)]
pub(super) struct HistoryStats {
    /// The last events of all nodes, newest first.
    pub(super) events: Arc<[ShownEvent]>,
    pub(super) served: Arc<[GroupUptime]>,
    /// Availability for the metrics: group, window label and ratio.
    pub(super) ratios: Vec<(String, &'static str, f64)>,
}

/// A line of the list of events.
#[derive(Clone, Debug)]
pub(super) struct ShownEvent {
    /// Its node and its number there.
    pub(super) id: String,
    pub(super) time: f64,
    pub(super) sentence: Message,
    /// The seconds of the outage that it has ended.
    pub(super) downtime: Option<f64>,
}

impl ShownEvent {
    /// The last lines of the story in a history, newest first.
    pub(super) fn last(history: &[Record], served: &[GroupUptime]) -> Arc<[ShownEvent]> {
        let lines = story(history).rev().take(EVENTS).map(|line| {
            let Record { number, node, time, group, .. } = line.record;
            let past = served.iter().find(|it| Some(&it.group) == group.as_ref());
            let downtime = past.and_then(|it| line.downtime(&it.whole.outages));
            ShownEvent {
                id: format!("{number}-{node}"),
                time: *time,
                sentence: line.sentence(),
                downtime,
            }
        });
        lines.collect()
    }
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
        let (recorded, archive) = (RecordedHistory::new(&history), lock(&self.archive).clone());
        let (mut served, mut ratios) = (Vec::new(), Vec::new());
        for group in status.iter().flat_map(|(report, _)| &report.groups) {
            let (name, objective) = (&group.name, group.objective.map(Objective));
            let all = recorded.availability(&archive, name, now);
            for (window, days) in [("1d", 1.0), ("30d", 30.0), ("90d", 90.0)] {
                let ratio = all.within(Span { from: now - days * DAY, to: now }).ratio();
                ratios.extend(ratio.map(|ratio| (name.clone(), window, ratio)));
            }
            served.push(GroupUptime::of(&history, (name, &all), objective, now));
        }
        history.truncate(stored);
        complete_lengths(&mut history);
        HistoryStats { events: ShownEvent::last(&history, &served), served: served.into(), ratios }
    }
}

/// Keeps the archive up to date, until the process exits.
pub(super) async fn keep_archive(web: Arc<WebState>) {
    let mut events = web.events();
    loop {
        let mark = web.last_known().into_iter().fold(0, u64::wrapping_add);
        let has_failed = || lock(&web.archive_problem).is_some();
        let is_due = has_failed() || OutageArchive::is_due(lock(&web.archive).mark(), mark);
        if web.has_history() && is_due {
            let web = web.clone();
            let _ = tokio::task::spawn_blocking(move || update_archive(&web, mark)).await;
        }
        match has_failed() {
            true => tokio::time::sleep(ARCHIVE_RETRY).await,
            false => _ = events.recv().await,
        }
        tokio::time::sleep(ARCHIVE_DELAY).await;
        events = events.resubscribe();
    }
}

fn update_archive(web: &WebState, mark: u64) {
    let updated = OutageArchive::update_in(&web.settings.place, &web.history(), mark, now());
    *lock(&web.archive_problem) = updated.map(|it| *lock(&web.archive) = it.into()).err();
}
