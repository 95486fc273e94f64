//! The released names of `latido::quality`.

use latido::{config, core, quality, runtime};

use latido::quality as _;
use latido::quality::Board as _;
use latido::quality::Qualities as _;

constant!(quality::TARGET: f64);
constant!(quality::TOO_FEW: u64);
signature!(quality::advise: fn(&quality::Measured, &quality::Now, f64) -> quality::Advice);
signature!(quality::lines: fn(&quality::Now, bool) -> String);

fields!(quality::Advice {
    verdict: quality::Verdict,
    peer: String,
    target_per_year: f64,
    recommended: Option<quality::Now>,
    alarms_per_year: f64,
    warnings_per_year: f64,
    alarms_per_year_now: f64,
    proven_per_year: f64,
    measured_s: f64,
    needed_s: f64,
    bound: quality::Bound,
});
default!(quality::Advice);

alias!(quality::Board = quality::QualityReader);
open_fields!(quality::Board {});
signature!(quality::Board::look:
    fn(&quality::QualityReader, core::time::Instant) -> quality::Measured);

variants!(quality::Bound { Tail, Longest, Interval, Echo });
default!(quality::Bound);

fields!(quality::Link { name: String, gaps: quality::MeasuredGaps });
default!(quality::Link);

fields!(quality::Measured { since_s: f64, starts: u64, peers: Vec<quality::Peer> });
default!(quality::Measured);

fields!(quality::MeasuredGaps {
    observed_s: f64,
    count: u64,
    longest_us: u64,
    buckets: Vec<(u64, u64, u64)>,
});
signature!(quality::MeasuredGaps::of: fn(&core::quality::Histogram) -> quality::MeasuredGaps);
signature!(quality::MeasuredGaps::quantile:
    fn(&quality::MeasuredGaps, f64) -> Option<core::time::Duration>);
default!(quality::MeasuredGaps);

fields!(quality::Now { interval_us: u64, warn_us: u64, dead_us: u64, initial_dead_us: u64 });
default!(quality::Now);

fields!(quality::Peer {
    name: String,
    gaps: quality::MeasuredGaps,
    echoes: quality::MeasuredGaps,
    outages: u32,
    links: Vec<quality::Link>,
});
default!(quality::Peer);

alias!(quality::Qualities = [[core::quality::LinkQuality; 8]; 8]);

open_fields!(quality::QualityReader {});
signature!(quality::QualityReader::look:
    fn(&quality::QualityReader, core::time::Instant) -> quality::Measured);
default!(quality::QualityReader);

open_fields!(quality::Recorder {});
signature!(quality::Recorder::open: fn(
    &runtime::RuntimeDir,
    &config::Config,
    usize,
    core::time::Instant,
) -> Result<quality::Recorder, runtime::Error>);
signature!(quality::Recorder::board: fn(&quality::Recorder) -> quality::QualityReader);
signature!(quality::Recorder::heard:
    fn(&mut quality::Recorder, core::time::Instant, &core::quality::Reception));
signature!(quality::Recorder::look:
    fn(&quality::Recorder, core::time::Instant) -> quality::Qualities);

variants!(quality::Verdict { TooLittle, Short, Enough });
default!(quality::Verdict);
