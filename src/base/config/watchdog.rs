//! `[watchdog]`: the device that resets this machine when the engine stops feeding it.
use super::diagnostic::{At, Diagnostics};
use super::raw::Raw;
use super::write::entry;
use super::{NodeConfig, format_duration};
use std::path::PathBuf;
use std::time::Duration;

/// The kernel's first watchdog device.
const DEVICE: &str = "/dev/watchdog0";
/// The default timeout; every board's watchdog supports it.
const TIMEOUT: Duration = Duration::from_secs(10);
/// The time from detecting a failed stop to the reset, unless `[self_fence]` overrides it.
const RESET_TAKES: Duration = Duration::from_secs(1);
/// The maximum watchdog timeout.
const TIMEOUT_MAX: Duration = Duration::from_secs(3600);

/// A watchdog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogConfig {
    /// The device.
    pub device: PathBuf,
    /// The requested timeout. Once the watchdog is running, this is the timeout that the device
    /// reports.
    pub timeout: Duration,
    /// How long before the reset the kernel is warned.
    pub pretimeout: Option<Duration>,
    /// The pin that feeds a watchdog chip, used instead of the device.
    pub gpio: Option<String>,
    /// The pin that enables and disables the watchdog chip.
    pub enable: Option<String>,
}

impl Default for WatchdogConfig {
    fn default() -> WatchdogConfig {
        let (device, timeout) = (DEVICE.into(), TIMEOUT);
        WatchdogConfig { device, timeout, pretimeout: None, gpio: None, enable: None }
    }
}

/// The watchdog configuration before validation.
pub struct RawWatchdog {
    /// Its location.
    pub at: At,
    /// Its settings.
    pub watchdog: WatchdogConfig,
}

impl NodeConfig {
    /// The time that this machine needs to reset itself, or `None` if it cannot.
    pub fn reset_takes(&self) -> Option<Duration> {
        let own = self.fencing.own.as_ref().map(|own| own.takes);
        own.or(self.watchdog.as_ref().map(|_| RESET_TAKES))
    }

    /// The `[watchdog]` table in `latido.toml` syntax; empty without a watchdog.
    pub(super) fn watchdog_table(&self) -> String {
        let Some(watchdog) = &self.watchdog else { return String::new() };
        let device = match &watchdog.gpio {
            None => entry("device", &watchdog.device),
            Some(pin) => entry("gpio", pin),
        };
        device
            .optional("enable", watchdog.enable.as_ref())
            .put("timeout", watchdog.timeout)
            .optional("pretimeout", watchdog.pretimeout)
            .under("[watchdog]")
    }
}

/// Validates the settings.
pub(super) fn check(raw: &Raw, report: &mut Diagnostics) {
    let Some(RawWatchdog { at, watchdog }) = &raw.watchdog else { return };
    let (show, timeout) = (format_duration, watchdog.timeout);
    if timeout < Duration::from_secs(1) || timeout > TIMEOUT_MAX {
        let message = format!("a watchdog timeout of {} is out of range", show(timeout));
        report.error(*at, message, "from 1s to 1h, in whole seconds; 10s suits most boards");
        return;
    }
    if let Some(span) = watchdog.pretimeout
        && (span >= timeout || span < Duration::from_secs(1))
    {
        let message = format!("the pretimeout ({}) is out of range", show(span));
        report.error(*at, message, format!("from 1s to less than {}", show(timeout)));
    }
    if !raw.timing.readable {
        return;
    }
    let (interval, dead) = (raw.timing.interval.value, raw.timing.dead.value);
    if timeout <= interval * 2 {
        let message = format!(
            "the watchdog ({}) is fed once per heartbeat, every {}: it would reset a healthy \
             machine",
            show(timeout),
            show(interval)
        );
        let fix = format!("use more than two intervals: {} or more", show(interval * 5));
        report.error(*at, message, fix);
    } else if timeout < dead {
        let message = format!(
            "the watchdog timeout ({}) is shorter than dead ({}): a stall too brief for a \
             takeover resets this machine",
            show(timeout),
            show(dead)
        );
        report.warning(*at, message, format!("set `timeout` to {} or more", show(dead)));
    }
}
