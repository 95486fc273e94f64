//! The measurements, in the form that the control socket sends.
use super::{BUCKETS, Histogram as Counts};
use latido_core::time::Duration;
use serde::{Deserialize, Serialize};

/// The input of `latido advise`.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Measured {
    /// Seconds since measuring began. It restarts on boot, and if the interval, nodes or links
    /// change.
    pub since_s: f64,
    /// The number of engine starts in that time.
    pub starts: u64,
    /// Every other node, and every witness.
    pub peers: Vec<PeerStats>,
}

/// The heartbeat statistics of one peer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerStats {
    /// The link's name.
    pub name: String,
    /// The gaps between consecutive heartbeats on any link, as seen by the failure detector.
    pub gaps: SpanHistogram,
    /// The ages of the echoes in those heartbeats.
    pub echoes: SpanHistogram,
    /// The number of silences of 30 s or longer, which the histograms exclude.
    pub outages: u32,
    /// The statistics of each link to the peer.
    pub links: Vec<LinkStats>,
}

/// The statistics of one link to a peer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkStats {
    /// The link's name.
    pub name: String,
    /// The gaps between consecutive heartbeats on this link.
    pub gaps: SpanHistogram,
}

/// A histogram of durations.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SpanHistogram {
    /// The sum of all samples, in seconds.
    pub observed_s: f64,
    /// The number of samples.
    pub count: u64,
    /// The longest sample, in microseconds.
    pub longest_us: u64,
    /// The non-empty buckets in ascending order, as (lower bound in µs, upper bound in µs, count).
    pub buckets: Vec<(u64, u64, u64)>,
}

impl SpanHistogram {
    /// Converts the engine's histogram.
    pub fn of(counts: &Counts) -> SpanHistogram {
        let buckets: Vec<_> = (0..BUCKETS)
            .filter(|bucket| counts.count(*bucket) > 0)
            .map(|bucket| {
                let (from, to) = Counts::bounds(bucket);
                (from.micros(), to.micros(), u64::from(counts.count(bucket)))
            })
            .collect();
        SpanHistogram {
            observed_s: counts.sum() as f64 / 1e6,
            count: counts.total(),
            longest_us: counts.longest().micros(),
            buckets,
        }
    }

    /// The quantile at `share` (0 to 1), rounded up to the end of its bucket.
    pub fn quantile(&self, share: f64) -> Option<Duration> {
        let wanted = (self.count as f64 * share).ceil().max(1.0) as u64;
        let mut seen = 0;
        let found = self.buckets.iter().find(|(_, _, count)| {
            seen += count;
            seen >= wanted
        });
        found.map(|(_, to, _)| Duration::from_micros((*to).min(self.longest_us)))
    }
}
