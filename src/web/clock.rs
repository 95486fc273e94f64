//! The clock for the timestamps in this companion's state files.
use super::view;
use latido_platform::clock;

/// Approximate Unix time in seconds. It never goes back, even if the system clock was reset. It
/// keeps running during suspend, because ages computed from it are sent to the peers.
pub(super) struct LedgerClock {
    start: f64,
    booted: latido_core::time::Instant,
}

impl LedgerClock {
    /// A clock that starts no earlier than `written`, the latest timestamp on disk.
    pub(super) fn after(written: f64) -> LedgerClock {
        LedgerClock::at(view::now().max(written))
    }

    pub(super) fn at(start: f64) -> LedgerClock {
        LedgerClock { start, booted: clock::now() }
    }

    pub(super) fn now(&self) -> f64 {
        self.start + self.elapsed()
    }

    /// Seconds since the clock was created.
    pub(super) fn elapsed(&self) -> f64 {
        clock::now().since(self.booted).micros() as f64 / 1e6
    }
}
