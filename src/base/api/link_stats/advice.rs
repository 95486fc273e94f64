//! Advice on `interval`, `warn` and `dead` from measured silences: design.md explains each step.
//!
//! The rate of silences of at least `d` comes from the histogram. Beyond its range, a Pareto tail
//! is fitted to the largest values (Hill's estimator) at several thresholds, and the worst fit is
//! used. A lighter tail (exponential, bounded) gives fewer false alarms than predicted.
use super::measured::{Measured, PeerStats, SpanHistogram};
use latido_config::format_duration;
use serde::{Deserialize, Serialize};
use std::time::Duration;

/// The default number of acceptable false alarms per year.
pub const TARGET: f64 = 1.0;
/// The minimum number of samples per peer for any advice.
pub const TOO_FEW: u64 = 1_000;

const YEAR: f64 = 365.25 * 86_400.0;
/// The limit of extrapolation, as a multiple of the measured time.
const REACH: f64 = 100.0;
/// The minimum number of samples to which a tail is fitted.
const TAIL_MIN: u64 = 20;
/// The tail is limited to the top 1/N of the samples.
const TAIL_SHARE: u64 = 100;
/// The minimum `dead` in intervals, so that a few lost heartbeats raise no alarm.
const BEATS: u32 = 5;

/// The timing settings, in microseconds.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct CurrentTiming {
    /// The heartbeat interval.
    pub interval_us: u64,
    /// Silence after which a node is late.
    pub warn_us: u64,
    /// Silence after which a node is dead.
    pub dead_us: u64,
    /// How long a starting node waits for its peers.
    pub initial_dead_us: u64,
}

/// A timing recommendation and the data that supports it.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Advice {
    /// How well the data supports the advice.
    pub verdict: Confidence,
    /// The peer whose heartbeat gaps determined the recommended `dead`.
    pub peer: String,
    /// The acceptable number of false alarms per year.
    pub target_per_year: f64,
    /// The recommended timing, or `None` if there is too little data.
    pub recommended: Option<CurrentTiming>,
    /// Expected false alarms per year with the recommended timing, for all peers.
    pub alarms_per_year: f64,
    /// Expected late-heartbeat warnings per year with the recommended timing.
    pub warnings_per_year: f64,
    /// Expected false alarms per year with the current `dead`.
    pub alarms_per_year_now: f64,
    /// The upper bound on false alarms per year at 95 % confidence, without extrapolation.
    pub proven_per_year: f64,
    /// The shortest observation time of any peer, in seconds.
    pub measured_s: f64,
    /// The observation time needed to confirm the target, in seconds.
    pub needed_s: f64,
    /// The constraint that determined the recommended `dead`.
    pub bound: Bound,
}

/// How well the data supports a recommendation.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Confidence {
    /// A peer has fewer than [`TOO_FEW`] samples, or no peer has any.
    #[default]
    TooLittle,
    /// There is a recommendation, but the observation time is too short to confirm the target.
    Short,
    /// There is a recommendation, and it meets the target.
    Enough,
}

/// The constraint that determined the recommended `dead`.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub enum Bound {
    /// The extrapolated tail of the distribution of heartbeat gaps.
    #[default]
    Tail,
    /// Twice the longest silence.
    Longest,
    /// Five heartbeat intervals.
    Interval,
    /// The round-trip time of the echoes.
    Echo,
}

/// The tail distribution of a peer's silences.
struct SilenceTail<'a> {
    gaps: &'a SpanHistogram,
    /// One fit per threshold: (threshold in µs, exceedances per second, tail index).
    fits: Vec<(f64, f64, f64)>,
}

impl SilenceTail<'_> {
    fn of(gaps: &SpanHistogram) -> SilenceTail<'_> {
        let mut fits = Vec::new();
        let (mut count, mut logs) = (0_u64, 0.0);
        let most = (gaps.count / TAIL_SHARE).max(TAIL_MIN);
        for (place, (from, _, number)) in gaps.buckets.iter().enumerate().rev() {
            // Hill's estimator: the mean of the logarithms, minus the logarithm of the threshold.
            count += number;
            logs += *number as f64 * middle(gaps, place).ln();
            if count < TAIL_MIN {
                continue;
            }
            let threshold = (*from).max(1) as f64;
            let index = logs / count as f64 - threshold.ln();
            fits.push((threshold, count as f64 / gaps.observed_s.max(1e-9), index));
            if count > most {
                break;
            }
        }
        SilenceTail { gaps, fits }
    }

    /// How many times per second a silence reaches `dead` µs.
    fn rate(&self, dead: f64) -> f64 {
        let model = self
            .fits
            .iter()
            .filter(|(from, ..)| dead > *from)
            .map(|(from, rate, index)| rate * (dead / from).powf(-1.0 / index.max(1e-3)));
        model.fold(self.seen(dead), f64::max)
    }

    /// The observed rate per second, counting the whole bucket that contains `dead`.
    fn seen(&self, dead: f64) -> f64 {
        if dead > self.gaps.longest_us as f64 {
            return 0.0;
        }
        let reached = self.gaps.buckets.iter().filter(|(_, to, _)| *to as f64 > dead);
        reached.map(|(.., count)| *count).sum::<u64>() as f64 / self.gaps.observed_s.max(1e-9)
    }

    /// The lowest rate that the data can support.
    fn reach(&self) -> f64 {
        1.0 / (REACH * self.gaps.observed_s.max(1e-9))
    }
}

/// The geometric mean of a bucket's bounds. The last bucket ends at the longest silence.
fn middle(gaps: &SpanHistogram, place: usize) -> f64 {
    let (from, to, _) = gaps.buckets[place];
    let last = place + 1 == gaps.buckets.len();
    let end = if last { gaps.longest_us.max(from) } else { to };
    ((from.max(1) * end.max(1)) as f64).sqrt()
}

/// Recommends a timing. `now` is the current one, `target` the acceptable false alarms per year.
pub fn advise(measured: &Measured, now: &CurrentTiming, target: f64) -> Advice {
    let target = target.max(1e-6);
    let heard = measured.peers.iter().filter(|peer| peer.gaps.count > 0);
    let heard: Vec<&PeerStats> = heard.collect();
    let least = heard.iter().map(|peer| peer.gaps.observed_s).fold(f64::INFINITY, f64::min);
    let mut advice = Advice {
        target_per_year: target,
        measured_s: if least.is_finite() { least } else { 0.0 },
        needed_s: YEAR / (REACH * target),
        ..Advice::default()
    };
    let tails: Vec<SilenceTail<'_>> =
        heard.iter().map(|peer| SilenceTail::of(&peer.gaps)).collect();
    let yearly = |dead: f64| -> f64 {
        tails.iter().map(|tail| tail.rate(dead).max(tail.reach()) * YEAR).sum()
    };
    if heard.is_empty() || heard.iter().any(|peer| peer.gaps.count < TOO_FEW) {
        return advice;
    }
    let each = target / tails.len() as f64 / YEAR;
    let (mut dead, mut bound) = (0.0, Bound::Tail);
    for (peer, tail) in heard.iter().zip(&tails) {
        let (wanted, by) = dead_for(peer, tail, now, each);
        if wanted > dead {
            (dead, bound, advice.peer) = (wanted, by, peer.name.clone());
        }
    }
    let dead = rounded_up(dead);
    let warn = rounded_down(dead / 2.0).max(now.interval_us as f64 * 2.0);
    advice.bound = bound;
    advice.alarms_per_year = yearly(dead);
    advice.warnings_per_year = yearly(warn);
    advice.alarms_per_year_now = yearly(now.dead_us as f64);
    // The statistical "rule of three": no event in time T bounds the rate to 3/T (95 %).
    advice.proven_per_year = heard.iter().map(|peer| 3.0 / peer.gaps.observed_s * YEAR).sum();
    let enough = advice.alarms_per_year <= target * 1.000_001;
    advice.verdict = if enough { Confidence::Enough } else { Confidence::Short };
    advice.recommended = Some(CurrentTiming {
        interval_us: now.interval_us,
        warn_us: warn as u64,
        dead_us: dead as u64,
        initial_dead_us: now.initial_dead_us.max(2 * dead as u64),
    });
    advice
}

/// The shortest safe `dead` for a peer in µs, and the constraint that determined it.
fn dead_for(
    peer: &PeerStats,
    tail: &SilenceTail<'_>,
    now: &CurrentTiming,
    rate: f64,
) -> (f64, Bound) {
    let longest = peer.gaps.longest_us as f64;
    let (mut low, mut high) = (now.interval_us as f64, 3.6e9);
    // The rate falls as `dead` grows, so bisect.
    for _ in 0..60 {
        let middle = (low * high).sqrt();
        match tail.rate(middle) <= rate {
            true => high = middle,
            false => low = middle,
        }
    }
    // An echo's age is the round trip plus up to an interval. Allow one in a thousand to be late.
    let echo = peer.echoes.quantile(0.999).map_or(0, |echo| echo.micros()) as f64;
    let floors = [
        (high, Bound::Tail),
        (2.0 * longest, Bound::Longest),
        (f64::from(BEATS) * now.interval_us as f64, Bound::Interval),
        (echo + 2.0 * now.interval_us as f64, Bound::Echo),
    ];
    floors.into_iter().fold((0.0, Bound::Tail), |most, one| if one.0 > most.0 { one } else { most })
}

/// The values within each power of ten to which recommended times are rounded.
const STEPS: [f64; 11] = [1.0, 1.2, 1.5, 2.0, 2.5, 3.0, 4.0, 5.0, 6.0, 8.0, 10.0];

fn rounded_up(micros: f64) -> f64 {
    let decade = 10_f64.powf(micros.max(1.0).log10().floor());
    let step = STEPS.iter().find(|step| **step * decade >= micros * 0.999_999);
    step.unwrap_or(&10.0) * decade
}

fn rounded_down(micros: f64) -> f64 {
    let decade = 10_f64.powf(micros.max(1.0).log10().floor());
    let step = STEPS.iter().rev().find(|step| **step * decade <= micros * 1.000_001);
    step.unwrap_or(&1.0) * decade
}

/// Formats `times` as lines for `latido.toml`, or for `ha.cf` if `heartbeat` is set.
pub fn lines(times: &CurrentTiming, heartbeat: bool) -> String {
    let show = |us: u64| format_duration(Duration::from_micros(us));
    let CurrentTiming { interval_us, warn_us, dead_us, initial_dead_us } = *times;
    let [interval, warn, dead, initial] =
        [interval_us, warn_us, dead_us, initial_dead_us].map(show);
    if heartbeat {
        let ms = |us: u64| format!("{}ms", us.div_ceil(1000));
        let [interval, warn, dead, initial] =
            [interval_us, warn_us, dead_us, initial_dead_us].map(ms);
        return format!(
            "keepalive {interval}\nwarntime {warn}\ndeadtime {dead}\ninitdead {initial}\n"
        );
    }
    format!(
        "[timing]\ninterval     = \"{interval}\"\nwarn         = \"{warn}\"\n\
         dead         = \"{dead}\"\ninitial_dead = \"{initial}\"\n"
    )
}
