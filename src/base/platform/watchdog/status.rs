//! The watchdog status that commands report, and support for `latido watchdog test`, which stops
//! feeding the watchdog.
use super::ArmedInfo;
use latido_messages::MessageTable;
use std::sync::atomic::{AtomicBool, AtomicI32, Ordering};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

/// The mechanism that resets this machine when it hangs.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub enum Applies {
    /// Nothing is configured.
    #[default]
    Nothing,
    /// A hardware watchdog or the kernel's software watchdog.
    Device(ArmedInfo),
    /// The service manager reboots the machine if the service is silent for this long.
    Manager(Duration),
    /// Latido reboots the machine if it cannot stop a resource. Hangs are not covered.
    Reboot,
}

/// The watchdog setup that the engine chose at start-up.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Fact {
    /// The mechanism in use.
    pub applies: Applies,
    /// The maximum time from the last pet until the machine stops. Leases rely on it.
    pub bound: Option<Duration>,
    /// Why each better mechanism is unavailable, with the fix.
    pub passed_over: Vec<String>,
    /// The silence after which the service manager restarts the daemon. Leases do not rely on it,
    /// because the machine is not reset.
    pub restarts_after: Option<Duration>,
    /// The translatable messages behind `passed_over` and the device's texts.
    pub messages: MessageTable,
}

#[derive(Debug, Default)]
struct WatchdogShared {
    fact: OnceLock<Fact>,
    held_back: AtomicBool,
    errno: AtomicI32,
}

/// The watchdog's status, shared by the engine and the commands.
#[derive(Clone, Debug, Default)]
pub struct WatchdogStatus(Arc<WatchdogShared>);

impl WatchdogStatus {
    /// The chosen setup.
    pub fn fact(&self) -> Fact {
        self.0.fact.get().cloned().unwrap_or_default()
    }

    /// Records the chosen setup. Only the first call has an effect.
    pub fn choose(&self, fact: Fact) {
        let _ = self.0.fact.set(fact);
    }

    /// Whether a reset within the bound is guaranteed: a device is in use, its last pet succeeded,
    /// and no test is running.
    pub fn works(&self) -> bool {
        let device = matches!(self.fact().applies, Applies::Device(_));
        device && self.errno() == 0 && !self.is_held_back()
    }

    /// Whether `latido watchdog test` has suspended petting.
    pub fn is_held_back(&self) -> bool {
        self.0.held_back.load(Ordering::Acquire)
    }

    /// Suspends or resumes petting, for `latido watchdog test`.
    pub fn hold_back(&self, held_back: bool) {
        self.0.held_back.store(held_back, Ordering::Release);
    }

    /// The `errno` of the latest pet, or 0 if it succeeded.
    pub fn errno(&self) -> i32 {
        self.0.errno.load(Ordering::Acquire)
    }

    /// Records the `errno` of the latest pet.
    pub fn note(&self, errno: i32) {
        self.0.errno.store(errno, Ordering::Release);
    }
}
