//! The clock for the timestamps in this companion's state files.
use super::view;
use latido_platform::clock;
use latido_platform::thread::lock;
use std::sync::Mutex;

/// Approximate Unix time in seconds. It never goes back, even if the system clock was reset. It
/// keeps running during suspend, because ages computed from it are sent to the peers.
pub(super) struct LedgerClock {
    start: Mutex<f64>,
    booted: latido_core::time::Instant,
}

impl LedgerClock {
    /// A clock that starts no earlier than `written`, the latest timestamp on disk.
    pub(super) fn after(written: f64) -> LedgerClock {
        LedgerClock::at(view::now().max(written))
    }

    pub(super) fn at(start: f64) -> LedgerClock {
        LedgerClock { start: Mutex::new(start), booted: clock::now() }
    }

    pub(super) fn now(&self) -> f64 {
        *lock(&self.start) + self.elapsed()
    }

    /// Jumps to the system's time, if that is ahead.
    pub(super) fn catch_up(&self) {
        let mut start = lock(&self.start);
        *start = start.max(view::now() - self.elapsed());
    }

    /// Seconds since the clock was created.
    pub(super) fn elapsed(&self) -> f64 {
        clock::now().since(self.booted).micros() as f64 / 1e6
    }
}
