//! The reader of the counts that the engine keeps in its mapped file.
use super::{Layout, SINCE, STARTS};
use crate::run_dir::Gaps;
use latido_api::link_stats::Histogram as Counts;
use latido_api::link_stats::{LinkStats, Measured, PeerStats, SpanHistogram};
use latido_core::time::Instant;
use std::sync::Arc;

/// A reader of the engine's link statistics. Cheap to clone.
#[derive(Clone, Debug, Default)]
pub struct QualityReader(Option<(Arc<Gaps>, Arc<Layout>)>);

impl QualityReader {
    pub(super) fn new(gaps: Arc<Gaps>, layout: Layout) -> QualityReader {
        QualityReader(Some((gaps, Arc::new(layout))))
    }

    /// The current statistics.
    pub fn look(&self, now: Instant) -> Measured {
        let Some((gaps, layout)) = &self.0 else { return Measured::default() };
        let histogram = |start: usize| {
            let mut counts = Counts::default();
            super::restore(&mut counts, gaps, start);
            SpanHistogram::of(&counts)
        };
        let peer = |(place, (_, name)): (usize, &(_, String))| PeerStats {
            name: name.clone(),
            gaps: histogram(layout.gaps(place)),
            echoes: histogram(layout.echoes(place)),
            outages: u32::try_from(gaps.get(layout.outages(place))).unwrap_or(u32::MAX),
            links: layout
                .links
                .iter()
                .enumerate()
                .map(|(link, name)| LinkStats {
                    name: name.clone(),
                    gaps: histogram(layout.link(place, link)),
                })
                .collect(),
        };
        let since = Instant::from_micros(gaps.get(SINCE));
        Measured {
            since_s: now.since(since).micros() as f64 / 1e6,
            starts: gaps.get(STARTS),
            peers: layout.peers.iter().enumerate().map(peer).collect(),
        }
    }
}
