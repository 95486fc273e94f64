//! A machine's clock, which restarts at each boot and runs up to 1 % fast or slow.
use latido_core::time::Instant;

const PPM: u128 = 1_000_000;

/// `CLOCK_BOOTTIME` of one boot of one machine.
#[derive(Clone, Copy, Debug)]
pub struct Clock {
    /// The true time at which the clock read `start`.
    booted: u64,
    start: u64,
    /// Local microseconds per true second.
    rate: u64,
}

impl Clock {
    /// Creates a clock that reads `start` at true time `booted` and gains `drift` µs per second.
    pub fn new(booted: u64, start: u64, drift: i64) -> Clock {
        Clock { booted, start, rate: 1_000_000_u64.saturating_add_signed(drift) }
    }

    /// Accounts for a pause of the clock that lasted `span` µs.
    pub fn stood_still(&mut self, span: u64) {
        self.booted = self.booted.saturating_add(span);
    }

    /// The reading at true time `at`.
    pub fn local(&self, at: u64) -> Instant {
        let span = u128::from(at.saturating_sub(self.booted)) * u128::from(self.rate) / PPM;
        Instant::from_micros(self.start.saturating_add(u64::try_from(span).unwrap_or(u64::MAX)))
    }

    /// The earliest true time at which the clock reads at least `local`.
    pub fn when(&self, local: Instant) -> u64 {
        let span = u128::from(local.micros().saturating_sub(self.start)) * PPM;
        let span = span.div_ceil(u128::from(self.rate));
        self.booted.saturating_add(u64::try_from(span).unwrap_or(u64::MAX))
    }
}
