//! The histogram in which the gaps between heartbeats are counted.
use latido_core::time::Duration;

/// The number of buckets in a [`Histogram`].
pub const BUCKETS: usize = 240;
/// Log2 of the number of buckets per power of two. A bucket's width is at most 12.5 % of its lower
/// bound.
const SUB_BITS: u32 = 3;
const SUBS: u64 = 1 << SUB_BITS;
/// Longer durations, from about 71 minutes, all go into the last bucket.
const CLAMP: u64 = (1 << 32) - 1;

/// A histogram of durations with logarithmic buckets, 8 per power of two.
#[derive(Clone, Debug)]
pub struct Histogram {
    counts: [u32; BUCKETS],
    /// The sum of all recorded durations, in microseconds.
    sum: u64,
    longest: Duration,
}

impl Default for Histogram {
    fn default() -> Histogram {
        Histogram { counts: [0; BUCKETS], sum: 0, longest: Duration::ZERO }
    }
}

impl Histogram {
    /// Counts a span, and returns its bucket. When a bucket is full, all counts and the sum are
    /// halved, which keeps the proportions.
    pub fn record(&mut self, span: Duration) -> usize {
        let bucket = Self::bucket(span);
        if self.count(bucket) == u32::MAX {
            self.counts.iter_mut().for_each(|count| *count /= 2);
            self.sum /= 2;
        }
        if let Some(count) = self.counts.get_mut(bucket) {
            *count = count.saturating_add(1);
        }
        self.sum = self.sum.saturating_add(span.micros());
        self.longest = self.longest.max(span);
        bucket
    }

    /// Restores the count of `bucket`.
    pub fn restore(&mut self, bucket: usize, count: u32) {
        if let Some(place) = self.counts.get_mut(bucket) {
            *place = count;
        }
    }

    /// Restores the sum in microseconds, and the longest span.
    pub fn restore_sums(&mut self, sum: u64, longest: Duration) {
        (self.sum, self.longest) = (sum, longest);
    }

    /// The number of durations recorded in `bucket`.
    pub fn count(&self, bucket: usize) -> u32 {
        self.counts.get(bucket).copied().unwrap_or(0)
    }

    /// The sum of all recorded durations, in microseconds.
    pub fn sum(&self) -> u64 {
        self.sum
    }

    /// The longest recorded duration.
    pub fn longest(&self) -> Duration {
        self.longest
    }

    /// The number of recorded durations.
    pub fn total(&self) -> u64 {
        self.counts.iter().fold(0, |sum, count| sum + u64::from(*count))
    }

    /// The index of the bucket that contains `span`.
    pub fn bucket(span: Duration) -> usize {
        let us = span.micros().min(CLAMP);
        if us < SUBS {
            return us as usize; // below SUBS
        }
        let octave = us.ilog2() - SUB_BITS;
        // At most 29 · 8 + 7 = 239.
        (octave as usize + 1) * SUBS as usize + ((us >> octave) & (SUBS - 1)) as usize
    }

    /// A bucket's inclusive lower bound and exclusive upper bound.
    pub fn bounds(bucket: usize) -> (Duration, Duration) {
        (Self::lower(bucket), Self::lower(bucket.saturating_add(1)))
    }

    fn lower(bucket: usize) -> Duration {
        let bucket = bucket.min(BUCKETS) as u64;
        Duration::from_micros(match bucket / SUBS {
            0 => bucket,
            octave => (SUBS + bucket % SUBS) << (octave - 1),
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn us(micros: u64) -> Duration {
        Duration::from_micros(micros)
    }

    #[test]
    fn buckets_follow_each_other_without_a_hole() {
        for bucket in 0..BUCKETS {
            let (from, to) = Histogram::bounds(bucket);
            assert!(from < to, "{bucket}");
            assert_eq!(Histogram::bucket(from), bucket);
            assert_eq!(Histogram::bucket(us(to.micros() - 1)), bucket);
            // A bucket's width is at most an eighth of its lower bound.
            assert!((to - from).micros() * 8 <= from.micros().max(8), "{bucket}");
        }
        assert_eq!(Histogram::bucket(Duration::from_micros(u64::MAX)), BUCKETS - 1);
        assert_eq!(Histogram::lower(usize::MAX), Histogram::lower(BUCKETS));
    }

    #[test]
    fn a_full_bucket_halves_everything_and_keeps_the_rates() {
        let mut histogram = Histogram::default();
        let (short, long) = (us(100), us(1_000_000));
        histogram.restore(Histogram::bucket(short), u32::MAX);
        histogram.restore(Histogram::bucket(long), 1000);
        histogram.restore_sums(1 << 40, long);
        let bucket = histogram.record(short);
        assert_eq!(histogram.count(bucket), u32::MAX / 2 + 1);
        assert_eq!(histogram.count(Histogram::bucket(long)), 500);
        assert_eq!(histogram.sum(), (1 << 39) + 100);
        assert_eq!(histogram.longest(), long);
    }
}
