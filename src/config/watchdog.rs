//! `[watchdog]`: the device that resets this machine when the engine stops feeding it.
use super::diagnostic::{At, Diagnostics};
use super::raw::Raw;
use super::write::entry;
use super::{NodeConfig, format_duration};
use std::path::PathBuf;
use std::time::Duration;

/// The first device of the kernel.
const DEVICE: &str = "/dev/watchdog0";
/// Its timeout unless something else is written; every board's watchdog takes it.
const TIMEOUT: Duration = Duration::from_secs(10);
/// A machine that cannot stop something is reset so long after that was noticed, where no
/// `[self_fence]` says otherwise.
const RESET_TAKES: Duration = Duration::from_secs(1);
/// Longest timeout that makes sense.
const TIMEOUT_MAX: Duration = Duration::from_secs(3600);

/// A watchdog.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogConfig {
    /// The device.
    pub device: PathBuf,
    /// What is asked of it; once it runs, what it says itself.
    pub timeout: Duration,
    /// The kernel is warned so long before the reset.
    pub pretimeout: Option<Duration>,
    /// Instead of the device: the pin that a watchdog chip watches.
    pub gpio: Option<String>,
    /// The pin that starts that chip and stops it.
    pub enable: Option<String>,
}

impl Default for WatchdogConfig {
    fn default() -> WatchdogConfig {
        let (device, timeout) = (DEVICE.into(), TIMEOUT);
        WatchdogConfig { device, timeout, pretimeout: None, gpio: None, enable: None }
    }
}

/// What was written about it.
pub(super) struct RawWatchdog {
    pub(super) at: At,
    pub(super) watchdog: WatchdogConfig,
}

impl NodeConfig {
    /// How long this machine's own reset takes, if it can reset itself.
    pub fn reset_takes(&self) -> Option<Duration> {
        let own = self.fencing.own.as_ref().map(|own| own.takes);
        own.or(self.watchdog.as_ref().map(|_| RESET_TAKES))
    }

    /// The `[watchdog]` table as `latido.toml` has it; empty without one.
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

/// Checks what was written.
pub(super) fn check(raw: &Raw, report: &mut Diagnostics) {
    let Some(RawWatchdog { at, watchdog }) = &raw.watchdog else { return };
    let (show, timeout) = (format_duration, watchdog.timeout);
    if timeout < Duration::from_secs(1) || timeout > TIMEOUT_MAX {
        let message = format!("a watchdog's timeout cannot be {}", show(timeout));
        report.error(*at, message, "from 1s to 1h, in whole seconds; 10s suits most boards");
        return;
    }
    if let Some(span) = watchdog.pretimeout
        && (span >= timeout || span < Duration::from_secs(1))
    {
        let message = format!("the pretimeout ({}) does not lie within the timeout", show(span));
        report.error(*at, message, format!("from 1s to less than {}", show(timeout)));
    }
    if !raw.timing.readable {
        return;
    }
    let (interval, dead) = (raw.timing.interval.value, raw.timing.dead.value);
    if timeout <= interval * 2 {
        let message = format!(
            "the watchdog ({}) is petted with every heartbeat, once in {}: it would reset a sound \
             machine",
            show(timeout),
            show(interval)
        );
        let cure = format!("more than two intervals: {} or more", show(interval * 5));
        report.error(*at, message, cure);
    } else if timeout < dead {
        let message = format!(
            "the watchdog ({}) is quicker than dead ({}): a stall that costs no takeover resets \
             this machine",
            show(timeout),
            show(dead)
        );
        report.warning(*at, message, format!("`timeout`: {} or more is advised", show(dead)));
    }
}
