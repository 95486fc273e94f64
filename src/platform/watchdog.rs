//! A watchdog: a device that resets this machine when it is no longer fed.
//!
//! The kernel's devices (`/dev/watchdog*`) are single-open: whoever has one open pets it. Opening
//! one starts it; closing it stops it only after a magic `V`, and not at all where the kernel was
//! told so (`nowayout`). A close that does not stop it pets it once more, which is why an engine
//! leaves it open for its successor.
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

/// What `WDIOC_GETSUPPORT` tells in `options`.
const SETTIMEOUT: u32 = 0x0080;
const MAGICCLOSE: u32 = 0x0100;
const PRETIMEOUT: u32 = 0x0200;
/// The last reset was a watchdog's: `WDIOC_GETBOOTSTATUS`.
const CARDRESET: u32 = 0x0020;
/// How the kernel's own timer calls itself.
const SOFTDOG: &str = "Software Watchdog";

/// What a device can do, and how it calls itself.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Support {
    /// Bits of `WDIOF_*`.
    pub options: u32,
    /// Its name.
    pub identity: String,
}

/// A watchdog device. Times are whole seconds: the kernel knows no others.
pub trait Driver: Send {
    /// What it can do.
    ///
    /// # Errors
    /// As all of them: those of the device.
    fn support(&self) -> io::Result<Support>;
    /// Bits of `WDIOF_*` about the last reset.
    #[allow(clippy::missing_errors_doc)]
    fn boot_status(&self) -> io::Result<u32>;
    /// Asks for a timeout; what comes of it, [`timeout`](Driver::timeout) tells.
    #[allow(clippy::missing_errors_doc)]
    fn set_timeout(&self, seconds: u32) -> io::Result<()>;
    /// The timeout that is in force.
    #[allow(clippy::missing_errors_doc)]
    fn timeout(&self) -> io::Result<u32>;
    /// Asks for a warning so long before the reset.
    #[allow(clippy::missing_errors_doc)]
    fn set_pretimeout(&self, seconds: u32) -> io::Result<()>;
    /// The warning that is in force.
    #[allow(clippy::missing_errors_doc)]
    fn pretimeout(&self) -> io::Result<u32>;
    /// All is well for one more timeout. Allocates nothing.
    #[allow(clippy::missing_errors_doc)]
    fn pet(&self) -> io::Result<()>;
    /// The next close stops it (where `nowayout` is not set).
    #[allow(clippy::missing_errors_doc)]
    fn allow_close(&self) -> io::Result<()>;
}

/// What is asked of a device.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogRequest {
    /// Its path.
    pub device: PathBuf,
    /// Its timeout.
    pub timeout: Duration,
    /// A warning so long before.
    pub pretimeout: Option<Duration>,
}

impl WatchdogRequest {
    /// The timeout as the kernel knows it, in whole seconds.
    fn seconds(&self) -> u32 {
        u32::try_from(self.timeout.as_millis().div_ceil(1000)).unwrap_or(u32::MAX)
    }
}

/// What is known of a running watchdog.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct ArmedInfo {
    /// Its path.
    pub device: PathBuf,
    /// How it calls itself.
    pub identity: String,
    /// This machine is reset so long after the last pet, at the latest: by what the device says,
    /// the habits of its driver, and what a test has measured.
    pub timeout: Duration,
    /// The timeout that the device itself says.
    pub said: Duration,
    /// A test took so long.
    pub measured: Option<Duration>,
    /// The kernel is warned so long before that.
    pub pretimeout: Option<Duration>,
    /// It can be stopped again: neither `nowayout` nor a driver without magic close.
    pub stoppable: bool,
    /// A timer of the kernel, not hardware.
    pub software: bool,
    /// It says that the machine's last start was its doing.
    pub bitten: bool,
    /// What is not as it was asked for.
    pub remarks: Vec<String>,
    /// The messages of `remarks`.
    pub messages: MessageTable,
}

/// Why a device cannot be used.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct WatchdogError {
    /// Why.
    pub why: String,
    /// What to do about it.
    pub cure: String,
    /// Who has it open.
    pub holder: Option<WatchdogHolder>,
    message: Message,
}

impl WatchdogError {
    fn new(why: Message, fix: Message) -> WatchdogError {
        let message = Message::join([&why, &fix], ": ");
        WatchdogError { why: why.into(), cure: fix.into(), holder: None, message }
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

/// A watchdog that runs: it must be petted from now on.
pub struct Armed<D: Driver = Kernel> {
    driver: D,
    info: ArmedInfo,
}

/// Opens a device, which starts it, and asks for its timeout. One that a predecessor has left open
/// goes on as it is: it is not petted by this.
///
/// # Errors
/// It is not there, held by somebody else, or does not say when it resets this machine.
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
    /// Asks for the timeout, and reads back what came of it. `nowayout`: as far as is known.
    ///
    /// # Errors
    /// The device does not say after what time it resets this machine, or it stops when the process
    /// that has it open dies. It is stopped again, if it can be.
    pub fn arm(
        driver: D,
        nowayout: Option<bool>,
        wanted: &WatchdogRequest,
    ) -> Result<Self, WatchdogError> {
        let armed = Self::begin(driver, nowayout, wanted, false)?;
        let _ = armed.pet();
        Ok(armed)
    }

    /// The same for one that runs already with this timeout: nothing that would pet it is done.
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
        let habit = DriverQuirk::of(&support.identity);
        let mut remarks = Vec::new();
        let asked = wanted.seconds();
        // One that a former version has set too high is set anew.
        let runs = runs && driver.timeout().is_ok_and(|seconds| seconds <= habit.longest);
        if support.options & SETTIMEOUT == 0 {
            remarks.push(msg!(watchdog_timeout_fixed));
        } else if !runs && !settle(&driver, asked.min(habit.longest)) {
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
        // Without the magic every close stops it, but for `nowayout`.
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
        if habit.rounds > 1 {
            remarks.push(msg!(watchdog_twice));
        }
        let pretimeout = wanted.pretimeout.and_then(|span| {
            warn_before(&driver, support.options, span).map_err(|why| remarks.push(why)).ok()
        });
        let stoppable = support.options & MAGICCLOSE != 0 && nowayout != Some(true);
        let mut messages = MessageTable::default();
        let info = ArmedInfo {
            device: wanted.device.clone(),
            software: support.identity == SOFTDOG,
            identity: support.identity,
            timeout: habit.bound(timeout),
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

    /// What is known of it.
    pub fn info(&self) -> &ArmedInfo {
        &self.info
    }

    /// Counts with what a test has measured.
    pub fn count(&mut self, measured: &ResetResult) {
        self.info.count(measured);
    }

    /// All is well for one more timeout. Allocates nothing.
    ///
    /// # Errors
    /// Those of the device: it may not have been petted.
    pub fn pet(&self) -> io::Result<()> {
        self.driver.pet()
    }

    /// Stops it, if it can be stopped. Dropped without this it goes on, and resets the machine
    /// unless somebody opens it again in time.
    pub fn disarm(self) -> bool {
        let allowed = self.driver.allow_close().is_ok();
        fd_store::forget();
        allowed && self.info.stoppable
    }

    /// Leaves it running, to bite in `left`: the close that follows pets it once more, and that
    /// must not give this machine a whole timeout.
    pub fn leave(self, left: Duration) {
        let rounds = DriverQuirk::of(&self.info.identity).rounds;
        let seconds = u32::try_from(left.as_secs()).unwrap_or(u32::MAX) / rounds;
        settle(&self.driver, seconds.max(1));
    }
}

/// Asks for the timeout, or for the longest below it that the device takes (the Raspberry Pi's
/// takes at most 15 s).
fn settle(driver: &impl Driver, asked: u32) -> bool {
    const TRIES: usize = 600;
    (1..=asked).rev().take(TRIES).any(|seconds| driver.set_timeout(seconds).is_ok())
}

fn warn_before(driver: &impl Driver, options: u32, span: Duration) -> Result<Duration, Message> {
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

/// Stops a watchdog that a predecessor has left running.
///
/// # Errors
/// It cannot be opened, or goes on.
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
