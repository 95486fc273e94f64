//! Quirks of watchdog drivers that do not behave as they report.
//!
//! Each line stands beside its source in docs/outside.md.
use std::time::Duration;

/// How a driver deviates.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct DriverQuirk {
    /// It takes more seconds than this, and then counts wrongly.
    pub(super) longest: u32,
    /// It may let the timeout pass so many times before it resets the machine.
    pub(super) rounds: u32,
}

impl DriverQuirk {
    /// That of a driver, by how it calls itself.
    pub(super) fn of(identity: &str) -> DriverQuirk {
        let usual = DriverQuirk { longest: u32::MAX, rounds: 1 };
        match identity {
            // 20 bits at 65536 a second; the kernel takes more and loses what is above.
            "Broadcom BCM2835 Watchdog timer" => DriverQuirk { longest: 15, ..usual },
            // Some boards reset at the second end of its timer only.
            "iTCO_wdt" => DriverQuirk { rounds: 2, ..usual },
            _ => usual,
        }
    }

    /// The longest time from the last pet to the reset.
    pub(super) fn bound(self, timeout: Duration) -> Duration {
        timeout.saturating_mul(self.rounds)
    }
}
