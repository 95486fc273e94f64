//! A watchdog: a device that resets this machine when it is no longer fed.
//!
//! Only one process can have a `/dev/watchdog*` device open. Opening it starts the timer. Closing
//! it stops the timer only after the magic `V`, and never with `nowayout`. Any other close pets it
//! once more, which is why an engine leaves it open for its successor.
//!
#![cfg_attr(doc, doc = include_str!("watchdog/design.md"))]
mod fd_store;
mod holder;
mod kernel;
mod measured;
mod quirks;
mod status;

pub use fd_store::{FdStore, inherit};
pub use holder::{WatchdogHolder, holder, kept_by_init};
pub use kernel::{Kernel, SysfsInfo, expected, known, software};
pub use measured::{APART, ResetResult, ResetTest, measured};
pub use status::{Applies, Fact, WatchdogStatus};

use latido_messages::{Message, MessageTable, msg};
use quirks::DriverQuirk;
use rustix::fd::AsFd as _;
use std::path::{Path, PathBuf};
use std::time::Duration;
use std::{fmt, io};

/// Flags in the `options` of `WDIOC_GETSUPPORT`.
const SETTIMEOUT: u32 = 0x0080;
const MAGICCLOSE: u32 = 0x0100;
const PRETIMEOUT: u32 = 0x0200;
/// The `WDIOC_GETBOOTSTATUS` flag for a reset caused by the watchdog.
const CARDRESET: u32 = 0x0020;
/// The identity that `softdog` reports.
const SOFTDOG: &str = "Software Watchdog";

/// A device's capabilities and identity.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Support {
    /// The supported `WDIOF_*` flags.
    pub options: u32,
    /// The name that the driver reports.
    pub identity: String,
}

/// A watchdog device. The kernel's interface uses whole seconds.
pub trait Driver: Send {
    /// Reads its capabilities and identity.
    ///
    /// # Errors
    /// Like every method, returns the device's error.
    fn support(&self) -> io::Result<Support>;
    /// The `WDIOF_*` flags that describe the last reset.
    #[allow(clippy::missing_errors_doc)]
    fn boot_status(&self) -> io::Result<u32>;
    /// Requests a timeout. [`timeout`](Driver::timeout) returns the value in effect.
    #[allow(clippy::missing_errors_doc)]
    fn set_timeout(&self, seconds: u32) -> io::Result<()>;
    /// The timeout that is in force.
    #[allow(clippy::missing_errors_doc)]
    fn timeout(&self) -> io::Result<u32>;
    /// Requests a pretimeout: a warning this many seconds before the reset.
    #[allow(clippy::missing_errors_doc)]
    fn set_pretimeout(&self, seconds: u32) -> io::Result<()>;
    /// The pretimeout in effect.
    #[allow(clippy::missing_errors_doc)]
    fn pretimeout(&self) -> io::Result<u32>;
    /// Restarts the timer. Does not allocate.
    #[allow(clippy::missing_errors_doc)]
    fn pet(&self) -> io::Result<()>;
    /// Makes the next close stop the watchdog, unless `nowayout` is set.
    #[allow(clippy::missing_errors_doc)]
    fn allow_close(&self) -> io::Result<()>;
}

/// The requested settings of a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogRequest {
    /// The device path.
    pub device: PathBuf,
    /// The requested timeout.
    pub timeout: Duration,
    /// How long before the reset the kernel is warned.
    pub pretimeout: Option<Duration>,
}

impl WatchdogRequest {
    /// The timeout rounded up to whole seconds, the kernel's unit.
    fn seconds(&self) -> u32 {
        u32::try_from(self.timeout.as_millis().div_ceil(1000)).unwrap_or(u32::MAX)
    }
}

/// Information about an armed watchdog.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ArmedInfo {
    /// The device path.
    pub device: PathBuf,
    /// The name that the driver reports.
    pub identity: String,
    /// The maximum time from the last pet to the reset, allowing for driver quirks and test
    /// results.
    pub timeout: Duration,
    /// The timeout that the device reports.
    pub said: Duration,
    /// The time to the reset that a test measured.
    pub measured: Option<Duration>,
    /// The pretimeout in effect.
    pub pretimeout: Option<Duration>,
    /// Whether it can be stopped, which needs magic close and no `nowayout`.
    pub stoppable: bool,
    /// Whether the watchdog is a kernel timer rather than hardware.
    pub software: bool,
    /// Whether the device reports that it caused the last reboot.
    pub bitten: bool,
    /// Deviations from the requested settings.
    pub remarks: Vec<String>,
    /// The translatable messages behind `remarks`.
    pub messages: MessageTable,
}

/// Why a device cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogError {
    /// The reason.
    pub why: String,
    /// The suggested fix.
    pub fix: String,
    /// The process that has the device open.
    pub holder: Option<WatchdogHolder>,
    message: Message,
}

impl WatchdogError {
    fn new(why: Message, fix: Message) -> WatchdogError {
        let message = Message::join([&why, &fix], ": ");
        WatchdogError { why: why.into(), fix: fix.into(), holder: None, message }
    }

    /// The reason, and the fix.
    pub fn message(&self) -> &Message {
        &self.message
    }
}

impl fmt::Display for WatchdogError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.message.fmt(f)
    }
}

impl std::error::Error for WatchdogError {}

/// An armed watchdog, which must be petted regularly.
pub struct Armed<D: Driver = Kernel> {
    driver: D,
    info: ArmedInfo,
}

/// Opens and thereby starts a device, and sets its timeout. A device that the previous engine left
/// open with the same timeout is adopted without being petted.
///
/// # Errors
/// The device is missing, is in use, or is rejected by [`Armed::arm`].
pub fn open(wanted: &WatchdogRequest) -> Result<Armed, WatchdogError> {
    let nowayout = known(&wanted.device).nowayout;
    let armed = match fd_store::take(&wanted.device) {
        Some((device, asked)) if asked == wanted.seconds() => {
            Armed::take_over(Kernel::from(device), nowayout, wanted)
        }
        Some((device, _)) => Armed::arm(Kernel::from(device), nowayout, wanted),
        None => Armed::arm(Kernel::open(&wanted.device)?, nowayout, wanted),
    }?;
    fd_store::keep(armed.driver.as_fd(), wanted);
    Ok(armed)
}

impl<D: Driver> Armed<D> {
    /// Sets the timeout and reads back the effective value. `nowayout` is `None` if unknown.
    ///
    /// # Errors
    /// The device does not report its timeout, or would stop when this process dies. It is then
    /// stopped, if possible.
    pub fn arm(
        driver: D,
        nowayout: Option<bool>,
        wanted: &WatchdogRequest,
    ) -> Result<Self, WatchdogError> {
        let armed = Self::begin(driver, nowayout, wanted, false)?;
        let _ = armed.pet();
        Ok(armed)
    }

    /// Like [`Self::arm`], without petting, for a device that already runs with this timeout.
    fn take_over(
        driver: D,
        nowayout: Option<bool>,
        wanted: &WatchdogRequest,
    ) -> Result<Self, WatchdogError> {
        Self::begin(driver, nowayout, wanted, true)
    }

    fn begin(
        driver: D,
        nowayout: Option<bool>,
        wanted: &WatchdogRequest,
        runs: bool,
    ) -> Result<Self, WatchdogError> {
        let support = driver.support().unwrap_or_default();
        let quirk = DriverQuirk::of(&support.identity);
        let mut remarks = Vec::new();
        let asked = wanted.seconds();
        // Set the timeout again if it was left too high for this driver.
        let runs = runs && driver.timeout().is_ok_and(|seconds| seconds <= quirk.longest);
        if support.options & SETTIMEOUT == 0 {
            remarks.push(msg!(watchdog_timeout_fixed));
        } else if !runs && !set_longest_timeout(&driver, asked.min(quirk.longest)) {
            remarks.push(msg!(watchdog_timeout_refused, asked));
        }
        let timeout = match driver.timeout() {
            Ok(seconds) if seconds > 0 => Duration::from_secs(seconds.into()),
            answer => {
                let _ = driver.allow_close();
                let answer = answer.map_or_else(|error| error.to_string(), |_| "0 s".to_owned());
                return Err(WatchdogError::new(
                    msg!(watchdog_timeout_unknown, device = wanted.device.display(), answer),
                    msg!(watchdog_timeout_unknown_fix),
                ));
            }
        };
        // Without magic close or `nowayout`, a crash of this process would stop the device.
        if support.options & MAGICCLOSE == 0 && nowayout != Some(true) {
            let _ = driver.allow_close();
            return Err(WatchdogError::new(
                msg!(watchdog_stops_on_close, device = wanted.device.display()),
                msg!(watchdog_stops_on_close_fix),
            ));
        }
        if timeout != Duration::from_secs(asked.into()) {
            remarks.push(msg!(watchdog_timeout_differs, seconds = timeout.as_secs(), asked));
        }
        if quirk.rounds > 1 {
            remarks.push(msg!(watchdog_twice));
        }
        let pretimeout = wanted.pretimeout.and_then(|span| {
            request_pretimeout(&driver, support.options, span).map_err(|why| remarks.push(why)).ok()
        });
        let stoppable = support.options & MAGICCLOSE != 0 && nowayout != Some(true);
        let mut messages = MessageTable::default();
        let info = ArmedInfo {
            device: wanted.device.clone(),
            software: support.identity == SOFTDOG,
            identity: support.identity,
            timeout: quirk.bound(timeout),
            said: timeout,
            measured: None,
            pretimeout,
            stoppable,
            bitten: driver.boot_status().is_ok_and(|bits| bits & CARDRESET != 0),
            remarks: messages.add_all(&remarks),
            messages,
        };
        Ok(Armed { driver, info })
    }

    /// Information about this watchdog.
    pub fn info(&self) -> &ArmedInfo {
        &self.info
    }

    /// Adjusts the timeout bound to a test's result.
    pub fn count(&mut self, measured: &ResetResult) {
        self.info.count(measured);
    }

    /// Restarts the timer. Does not allocate.
    ///
    /// # Errors
    /// The write fails, so the timer may not have restarted.
    pub fn pet(&self) -> io::Result<()> {
        self.driver.pet()
    }

    /// Stops the device and returns whether that worked. If it is merely dropped, it keeps running
    /// and resets the machine unless it is reopened in time.
    pub fn disarm(self) -> bool {
        let allowed = self.driver.allow_close().is_ok();
        fd_store::forget();
        allowed && self.info.stoppable
    }

    /// Closes the device but leaves it running, to fire after `left`. The timeout is shortened
    /// first, because closing pets it once more.
    pub fn leave(self, left: Duration) {
        let rounds = DriverQuirk::of(&self.info.identity).rounds;
        let seconds = u32::try_from(left.as_secs()).unwrap_or(u32::MAX) / rounds;
        set_longest_timeout(&self.driver, seconds.max(1));
    }
}

/// Sets the longest timeout up to `asked` that the device accepts. A Raspberry Pi's accepts at most
/// 15 s.
fn set_longest_timeout(driver: &impl Driver, asked: u32) -> bool {
    const TRIES: usize = 600;
    (1..=asked).rev().take(TRIES).any(|seconds| driver.set_timeout(seconds).is_ok())
}

fn request_pretimeout(
    driver: &impl Driver,
    options: u32,
    span: Duration,
) -> Result<Duration, Message> {
    if options & PRETIMEOUT == 0 {
        return Err(msg!(watchdog_no_pretimeout));
    }
    let seconds = u32::try_from(span.as_millis().div_ceil(1000)).unwrap_or(u32::MAX);
    driver
        .set_pretimeout(seconds)
        .and_then(|()| driver.pretimeout())
        .map(|seconds| Duration::from_secs(seconds.into()))
        .map_err(|error| msg!(watchdog_pretimeout_refused, seconds, error))
}

/// Stops a watchdog that a previous engine left running.
///
/// # Errors
/// The device cannot be opened or cannot be stopped.
pub fn stop(device: &Path) -> Result<(), WatchdogError> {
    let kept = fd_store::take(device).map(|(device, _)| Kernel::from(device));
    let driver = kept.map_or_else(|| Kernel::open(device), Ok)?;
    let stopped = driver.allow_close().is_ok() && known(device).nowayout != Some(true);
    if stopped {
        return Ok(());
    }
    Err(WatchdogError::new(
        msg!(watchdog_not_stopped, device = device.display()),
        msg!(watchdog_not_stopped_fix),
    ))
}

#[cfg(test)]
mod tests;
