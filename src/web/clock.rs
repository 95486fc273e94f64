//! The clock by which this companion dates what it keeps on disk.
use super::view;
use latido_platform::clock;

/// Seconds since 1970, as far as that is known. It never goes back, even if the machine has
/// forgotten the time, and it goes on during a suspend: the other nodes are told ages.
pub(super) struct LedgerClock {
    start: f64,
    booted: latido_core::time::Instant,
}

impl LedgerClock {
    /// `written`: the latest time on disk.
    pub(super) fn after(written: f64) -> LedgerClock {
        LedgerClock::at(view::now().max(written))
    }

    pub(super) fn at(start: f64) -> LedgerClock {
        LedgerClock { start, booted: clock::now() }
    }

    pub(super) fn now(&self) -> f64 {
        self.start + self.elapsed()
    }

    /// Seconds since this process made it.
    pub(super) fn elapsed(&self) -> f64 {
        clock::now().since(self.booted).micros() as f64 / 1e6
    }
}
