//! Quirks of watchdog drivers that do not behave as they report.
//!
//! src/base/platform/assumptions.md gives the source of each.
use std::time::Duration;

/// A driver's known deviations from standard behaviour.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DriverQuirk {
    /// The longest timeout that works, in seconds. The driver accepts more, but miscounts it.
    pub(super) longest: u32,
    /// How many times the timeout may elapse before the reset.
    pub(super) rounds: u32,
}

impl DriverQuirk {
    /// The quirks of the driver with this identity.
    pub(super) fn of(identity: &str) -> DriverQuirk {
        let usual = DriverQuirk { longest: u32::MAX, rounds: 1 };
        match identity {
            // A 20-bit counter at 65536 Hz. The kernel accepts larger values and truncates them.
            "Broadcom BCM2835 Watchdog timer" => DriverQuirk { longest: 15, ..usual },
            // Some boards reset only on the timer's second expiry.
            "iTCO_wdt" => DriverQuirk { rounds: 2, ..usual },
            _ => usual,
        }
    }

    /// The longest time from the last pet to the reset.
    pub(super) fn bound(self, timeout: Duration) -> Duration {
        timeout.saturating_mul(self.rounds)
    }
}
