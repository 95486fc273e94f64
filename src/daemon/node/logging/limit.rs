//! Rate limiting of the log, with per-source and global token buckets.
use std::time::{Duration, Instant};

/// Maximum number of tracked sources; the least recently used one is evicted.
const SOURCES: usize = 64;
/// The maximum burst of one source, in lines.
const BURST: f64 = 20.0;
/// The sustained rate of one source.
const LINES_PER_S: f64 = 0.2;
/// The maximum burst of all sources together, in bytes.
const BURST_BYTES: f64 = 32_768.0;
/// The sustained rate of all sources together.
const BYTES_PER_S: f64 = 800.0;
/// Maximum delay before the number of suppressed lines is reported.
const REPORT_SUPPRESSED_AFTER: Duration = Duration::from_secs(10);

#[derive(Debug)]
struct TokenBucket {
    key: u64,
    tokens: f64,
    last: Instant,
    suppressed: u32,
    since: Instant,
}

/// Decides which lines are written.
#[derive(Debug)]
pub(super) struct RateLimiter {
    sources: Vec<TokenBucket>,
    tokens: f64,
    last: Instant,
    suppressed: u32,
    /// Multiplier of the limits, raised for debug output.
    factor: f64,
}

/// Whether a line is written.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum RateDecision {
    /// Write it. Holds the number of earlier lines from its source that were suppressed.
    Write(u32),
    /// Drop it; it has been counted.
    Suppress,
}

impl RateLimiter {
    pub(super) fn new(now: Instant, factor: f64) -> RateLimiter {
        RateLimiter {
            sources: Vec::with_capacity(SOURCES),
            tokens: BURST_BYTES * factor,
            last: now,
            suppressed: 0,
            factor,
        }
    }

    /// Decides whether to write a line of `bytes` bytes from the source `key`.
    pub(super) fn evaluate(&mut self, now: Instant, key: u64, bytes: usize) -> RateDecision {
        let gained = now.duration_since(self.last).as_secs_f64() * BYTES_PER_S * self.factor;
        self.tokens = (self.tokens + gained).min(BURST_BYTES * self.factor);
        self.last = now;
        let factor = self.factor;
        let enough = self.tokens >= bytes as f64;
        let source = self.source(now, key);
        let gained = now.duration_since(source.last).as_secs_f64() * LINES_PER_S * factor;
        source.tokens = (source.tokens + gained).min(BURST * factor);
        source.last = now;
        if source.tokens < 1.0 || !enough {
            if source.suppressed == 0 {
                source.since = now;
            }
            source.suppressed = source.suppressed.saturating_add(1);
            return RateDecision::Suppress;
        }
        source.tokens -= 1.0;
        let before = std::mem::take(&mut source.suppressed);
        self.tokens -= bytes as f64;
        RateDecision::Write(before)
    }

    /// Takes the number of suppressed lines that are due to be reported.
    pub(super) fn report_suppressed(&mut self, now: Instant) -> u32 {
        let mut sum = std::mem::take(&mut self.suppressed);
        for source in &mut self.sources {
            if source.suppressed > 0 && now.duration_since(source.since) >= REPORT_SUPPRESSED_AFTER
            {
                sum = sum.saturating_add(std::mem::take(&mut source.suppressed));
            }
        }
        sum
    }

    fn source(&mut self, now: Instant, key: u64) -> &mut TokenBucket {
        let fresh = || TokenBucket {
            key,
            tokens: BURST * self.factor,
            last: now,
            suppressed: 0,
            since: now,
        };
        let place = match self.sources.iter().position(|source| source.key == key) {
            Some(place) => place,
            None if self.sources.len() < SOURCES => {
                self.sources.push(fresh());
                self.sources.len() - 1
            }
            None => {
                let silent = |place: &usize| self.sources[*place].last;
                let place = (0..SOURCES).min_by_key(silent).unwrap_or(0);
                let gone = std::mem::replace(&mut self.sources[place], fresh());
                self.suppressed = self.suppressed.saturating_add(gone.suppressed);
                place
            }
        };
        &mut self.sources[place]
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn written(keys: impl Fn(u64) -> u64, seconds: u64) -> (usize, u32) {
        let start = Instant::now();
        let mut limit = RateLimiter::new(start, 1.0);
        let (mut bytes, mut reported) = (0, 0);
        for line in 0..seconds * 1000 {
            let now = start + Duration::from_millis(line);
            match limit.evaluate(now, keys(line), 100) {
                RateDecision::Write(before) => {
                    bytes += 100;
                    reported += before;
                }
                RateDecision::Suppress => {}
            }
            reported += limit.report_suppressed(now);
        }
        (bytes, reported)
    }

    #[test]
    fn one_noisy_source_stays_below_a_kilobyte_per_second() {
        let (bytes, reported) = written(|_| 1, 20);
        assert!((2000..=2600).contains(&bytes), "{bytes} bytes in 20 s");
        assert!(reported > 5_000, "{reported} confessed");
    }

    #[test]
    fn a_thousand_sources_stay_below_a_kilobyte_per_second_in_the_long_run() {
        let (bytes, _) = written(|line| line % 1000, 300);
        assert!(bytes < 300 * 1000, "{bytes} bytes in 300 s");
    }

    #[test]
    fn a_quiet_source_is_heard_while_another_is_noisy() {
        let start = Instant::now();
        let mut limit = RateLimiter::new(start, 1.0);
        for _ in 0..500 {
            limit.evaluate(start, 1, 100);
        }
        assert_eq!(limit.evaluate(start, 1, 100), RateDecision::Suppress);
        assert_eq!(limit.evaluate(start, 2, 100), RateDecision::Write(0));
    }

    #[test]
    fn every_suppression_is_reported() {
        let start = Instant::now();
        let mut limit = RateLimiter::new(start, 1.0);
        let mut lines = 0;
        for _ in 0..100 {
            lines += u32::from(limit.evaluate(start, 1, 10) == RateDecision::Suppress);
        }
        assert_eq!(lines, 80);
        assert_eq!(limit.report_suppressed(start + Duration::from_secs(1)), 0);
        assert_eq!(limit.report_suppressed(start + REPORT_SUPPRESSED_AFTER), 80);
        assert_eq!(limit.report_suppressed(start + REPORT_SUPPRESSED_AFTER * 2), 0);
    }
}
