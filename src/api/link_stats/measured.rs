//! The measurements, in the form that the control socket sends.
use latido_core::quality::{BUCKETS, Histogram as Counts};
use latido_core::time::Duration;
use serde::{Deserialize, Serialize};

/// Everything that `latido advise` goes by.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Measured {
    /// Seconds since the first engine of this boot began to count with this interval, these nodes
    /// and these links.
    pub since_s: f64,
    /// How many engines have counted.
    pub starts: u64,
    /// Every other node, and every witness.
    pub peers: Vec<PeerStats>,
}

/// One peer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct PeerStats {
    /// Its name.
    pub name: String,
    /// Silences between two heartbeats over all links, as the failure detector saw them.
    pub gaps: SpanHistogram,
    /// How old the echoes in them were.
    pub echoes: SpanHistogram,
    /// Silences of 30 s or longer: in no histogram.
    pub outages: u32,
    /// Each link.
    pub links: Vec<LinkStats>,
}

/// One link to a peer.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct LinkStats {
    /// Its name.
    pub name: String,
    /// Silences on it.
    pub gaps: SpanHistogram,
}

/// How often spans of each length were seen.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct SpanHistogram {
    /// All spans together, in seconds.
    pub observed_s: f64,
    /// How many there are.
    pub count: u64,
    /// The longest, in microseconds.
    pub longest_us: u64,
    /// Buckets that are not empty, the shortest first: from, up to (both in microseconds), count.
    pub buckets: Vec<(u64, u64, u64)>,
}

impl SpanHistogram {
    /// From the core's type.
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

    /// The span that this share (0 to 1) of all spans do not exceed, rounded up to its bucket.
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
