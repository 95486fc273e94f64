//! The watchdog that resets this machine when the engine stops feeding it. The most reliable one is
//! chosen at start-up, and fed from the event loop while the core permits it.
use latido_api::Level;
use latido_config::{NodeConfig, format_duration};
use latido_core::id::GroupSet;
use latido_core::time::{Duration, Instant};
use latido_messages::{Message, MessageTable, msg};
use latido_node::logging::Logger;
use latido_node::logging::systemd::SdNotify;
use latido_platform::clock;
use latido_platform::gpio::{self, GpioOutput, Pin};
use latido_platform::watchdog::{
    Applies, Armed, ArmedInfo, Fact, ResetResult, WatchdogRequest, WatchdogStatus, holder,
    kept_by_init, known, measured, open, software, stop,
};
use std::path::{Path, PathBuf};

/// A marker file that exists in the runtime directory while a device is armed. The next engine of
/// this boot must keep feeding the device, or stop it.
const NOTE: &str = "watchdog";
/// The environment variable that holds the systemd unit's `FailureAction=`. Both are set in the
/// drop-in file that `latido watchdog setup --manager` writes.
pub const MANAGER_REBOOTS: &str = "LATIDO_FAILURE_ACTION";

/// The mechanism that resets this machine unless it is fed in time.
enum WatchdogBackend {
    /// No watchdog. Latido may still reboot the machine if stopping a group hangs.
    Nothing,
    Device(Armed),
    /// A chip that watches a pin for changes: the pin, its level, and the enable pin.
    Chip(Box<dyn GpioOutput>, bool, Option<Box<dyn GpioOutput>>),
    Manager,
}

/// Feeds the watchdog.
pub(crate) struct WatchdogFeeder {
    resetter: WatchdogBackend,
    board: WatchdogStatus,
    /// The minimum interval between feeds.
    every: Duration,
    next: Instant,
    /// When the watchdog was last fed.
    petted: Option<Instant>,
    note: PathBuf,
    majority: bool,
}

impl WatchdogFeeder {
    /// Chooses among the configured and available watchdogs. Logs the choice, and why better ones
    /// were skipped.
    pub(crate) fn choose(
        config: &NodeConfig,
        (runtime, state): (&Path, &Path),
        logger: &Logger,
    ) -> WatchdogFeeder {
        let (note, majority) = (runtime.join(NOTE), config.rule == latido_config::Rule::Majority);
        let wanted = config.watchdog.as_ref().filter(|one| one.gpio.is_none()).map(wanted);
        let here = |left: &Path| wanted.as_ref().is_some_and(|one| one.device == left);
        let left = std::fs::read_to_string(&note).ok().map(PathBuf::from);
        if let Some(left) = left.filter(|left| !here(left)) {
            // Stop a device that was left armed: it is no longer configured, so nothing would feed
            // it.
            match stop(&left) {
                Ok(()) => drop(std::fs::remove_file(&note)),
                Err(error) => logger.say(Level::Error, format!("watchdog: {error}")),
            }
        }
        let (resetter, mut fact) = match &config.watchdog {
            None => (WatchdogBackend::Nothing, Fact::default()),
            Some(watchdog) => find(watchdog, (config.timing.interval, majority), (runtime, state)),
        };
        if !matches!(resetter, WatchdogBackend::Manager) {
            fact.restarts_after = SdNotify::from_env().watchdog_interval().map(|half| half * 2);
        }
        if let (WatchdogBackend::Device(_), Applies::Device(info)) = (&resetter, &fact.applies)
            && let Err(error) = std::fs::write(&note, info.device.display().to_string())
        {
            logger.say(Level::Warning, format!("cannot record the watchdog device: {error}"));
        }
        for (level, text) in log_lines(&fact) {
            logger.say(level, text);
        }
        let board = WatchdogStatus::default();
        let every = latido_config::span(fact.bound.unwrap_or_default()).ratio(1, 16);
        board.choose(fact);
        WatchdogFeeder {
            resetter,
            board,
            every,
            next: Instant::default(),
            petted: None,
            note,
            majority,
        }
    }

    pub(crate) fn board(&self) -> WatchdogStatus {
        self.board.clone()
    }

    /// Returns a copy of `config` with the watchdog's actual timeout, from which the leases are
    /// calculated.
    pub(crate) fn counted(&self, config: &NodeConfig) -> NodeConfig {
        let mut counted = config.clone();
        if let Some(watchdog) = &mut counted.watchdog {
            // With no guaranteed reset time, use zero, which does not lengthen the leases. The
            // machine can still reset itself.
            watchdog.timeout = self.board.fact().bound.unwrap_or_default();
        }
        counted
    }

    /// Feeds the watchdog for one more timeout, as the core has permitted.
    pub(crate) fn pet(&mut self, now: Instant, notify: &SdNotify) {
        if now < self.next || self.board.is_held_back() {
            return;
        }
        self.next = now + self.every;
        self.petted = Some(now);
        let petted = match &mut self.resetter {
            WatchdogBackend::Nothing => Ok(()),
            WatchdogBackend::Manager => {
                notify.watchdog();
                Ok(())
            }
            WatchdogBackend::Device(armed) => armed.pet(),
            WatchdogBackend::Chip(pin, level, _) => {
                *level = !*level;
                pin.set(*level)
            }
        };
        self.board.note(petted.err().map_or(0, |error| error.raw_os_error().unwrap_or(-1)));
    }

    /// Whether the chosen watchdog is the service manager's, which is then fed only when the core
    /// permits it.
    pub(crate) fn is_manager(&self) -> bool {
        matches!(self.resetter, WatchdogBackend::Manager)
    }

    /// Stops the watchdog at shutdown. Under `majority` it stays armed if groups may still run
    /// here, because a peer takes them over when their leases expire.
    pub(crate) fn finish(self, blocked: GroupSet) {
        let Applies::Device(info) = self.board.fact().applies else { return };
        let device = info.device.display();
        if blocked != GroupSet::EMPTY && self.majority {
            log::error!(
                "a resource could not be stopped, so the watchdog {device} is left running: it \
                 will reset this machine"
            );
            if let WatchdogBackend::Device(armed) = self.resetter {
                let since = self.petted.map(|at| clock::now().since(at).micros());
                let since = since.map_or(info.timeout, std::time::Duration::from_micros);
                armed.leave(info.timeout.saturating_sub(since));
            }
            return;
        }
        let stopped = match self.resetter {
            WatchdogBackend::Device(armed) => armed.disarm(),
            WatchdogBackend::Chip(_, _, Some(mut enable)) => enable.set(false).is_ok(),
            WatchdogBackend::Chip(_, _, None)
            | WatchdogBackend::Manager
            | WatchdogBackend::Nothing => false,
        };
        if stopped {
            let _ = std::fs::remove_file(&self.note);
        } else {
            log::error!(
                "cannot stop the watchdog {device}: it will reset this machine unless Latido is \
                 restarted in time"
            );
        }
    }
}

fn wanted(watchdog: &latido_config::WatchdogConfig) -> WatchdogRequest {
    WatchdogRequest {
        device: watchdog.device.clone(),
        timeout: watchdog.timeout,
        pretimeout: watchdog.pretimeout,
    }
}

/// Opens a device and applies the result of its last test.
fn take(wanted: &WatchdogRequest, (runtime, state): (&Path, &Path)) -> Result<Armed, Message> {
    let device = wanted.device.display();
    let lame = |identity: &str| match measured(state, identity) {
        Some(ResetResult::Never(file)) => {
            Some(msg!(watchdog_failed_test, device, identity, file = file.display()))
        }
        _ => None,
    };
    // Check the test result first, because opening arms the device and some devices cannot be
    // stopped. A device that the previous engine left armed is opened anyway, because nothing else
    // would feed or stop it.
    let runs = runtime.join(NOTE).exists();
    if let Some(why) = known(&wanted.device).identity.as_deref().filter(|_| !runs).and_then(lame) {
        return Err(why);
    }
    let mut armed = open(wanted).map_err(|refused| refused.message().clone())?;
    let identity = armed.info().identity.clone();
    if armed.info().stoppable
        && let Some(why) = lame(&identity)
    {
        armed.disarm();
        return Err(why);
    }
    if let Some(shown) = measured(state, &identity) {
        armed.count(&shown);
    }
    Ok(armed)
}

/// Finds a watchdog. Tries, in order of reliability: the device, the service manager, softdog, and
/// a reboot by Latido itself.
fn find(
    watchdog: &latido_config::WatchdogConfig,
    (interval, has_leases): (std::time::Duration, bool),
    (runtime, state): (&Path, &Path),
) -> (WatchdogBackend, Fact) {
    let wanted = &wanted(watchdog);
    let device = |armed: Armed, passed_over: Vec<Message>| {
        let fact = device_fact(armed.info().clone(), &passed_over);
        (WatchdogBackend::Device(armed), fact)
    };
    let mut passed_over = Vec::new();
    let chip = watchdog.gpio.as_deref().map(|pin| take_chip(pin, watchdog, has_leases));
    match chip {
        Some(Ok((resetter, info))) => return (resetter, device_fact(info, &[])),
        Some(Err(why)) => passed_over.push(why),
        None => match take(wanted, (runtime, state)) {
            Ok(armed) => return device(armed, passed_over),
            Err(refused) => passed_over.push(refused),
        },
    }
    let reboots = std::env::var(MANAGER_REBOOTS).is_ok_and(|action| action.starts_with("reboot-"));
    let manager = SdNotify::from_env().watchdog_interval().filter(|_| reboots).map(|half| half * 2);
    if let Some(service) = manager.filter(|service| *service <= interval * 2) {
        passed_over.push(msg!(
            watchdog_manager_too_short,
            limit = format_duration(service),
            interval = format_duration(interval)
        ));
    } else if let Some(service) = manager {
        // If the init system itself hangs, the watchdog device that it holds resets the machine.
        let machine = holder(&wanted.device).filter(|holder| holder.is_init());
        let machine = machine.map_or(std::time::Duration::ZERO, |_| {
            known(&wanted.device).bound().unwrap_or_else(|| kept_by_init(runtime))
        });
        let bound = Some(service + machine);

        return (WatchdogBackend::Manager, fact(Applies::Manager(service), bound, &passed_over));
    }
    // Without a chip, the configured device has been tried.
    let softdog = software().filter(|device| watchdog.gpio.is_some() || *device != wanted.device);
    match softdog
        .map(|device| take(&WatchdogRequest { device, ..wanted.clone() }, (runtime, state)))
    {
        Some(Ok(armed)) => return device(armed, passed_over),
        Some(Err(refused)) => passed_over.push(refused),
        None => {}
    }
    (WatchdogBackend::Nothing, fact(Applies::Reboot, None, &passed_over))
}

fn fact(applies: Applies, bound: Option<std::time::Duration>, passed_over: &[Message]) -> Fact {
    let mut messages = MessageTable::default();
    let passed_over = messages.add_all(passed_over);
    Fact { applies, bound, passed_over, messages, ..Fact::default() }
}

fn device_fact(info: ArmedInfo, passed_over: &[Message]) -> Fact {
    let (bound, mut messages) = (Some(info.timeout), info.messages.clone());
    let mut fact = fact(Applies::Device(info), bound, passed_over);
    fact.messages.absorb(&mut messages);
    fact
}

/// Sets up a watchdog chip on a GPIO pin. Such a chip cannot be queried.
fn take_chip(
    pin: &str,
    watchdog: &latido_config::WatchdogConfig,
    has_leases: bool,
) -> Result<(WatchdogBackend, ArmedInfo), Message> {
    let watched = gpio::output(&pin.parse::<Pin>()?).map_err(|error| Message::from(&error))?;
    let arm = |pin: &str| {
        let (mut enable, stays_armed) =
            gpio::latch(&pin.parse::<Pin>()?).map_err(|error| Message::from(&error))?;
        if has_leases && !stays_armed {
            // If this fails, the release of the pin disarms the chip.
            let _ = enable.set(false);
            return Err(msg!(watchdog_chip_disarms, pin));
        }
        Ok(enable)
    };
    let enable = watchdog.enable.as_deref().map(arm).transpose()?;
    let mut messages = MessageTable::default();
    let info = ArmedInfo {
        device: format!("pin {pin}").into(),
        identity: messages.add(&msg!(watchdog_chip)),
        messages,
        timeout: watchdog.timeout,
        said: watchdog.timeout,
        stoppable: enable.is_some(),
        ..ArmedInfo::default()
    };
    Ok((WatchdogBackend::Chip(watched, false, enable), info))
}

/// The log lines that describe the choice.
fn log_lines(fact: &Fact) -> Vec<(Level, String)> {
    let mut lines: Vec<_> =
        fact.passed_over.iter().map(|why| (Level::Warning, format!("watchdog: {why}"))).collect();
    match &fact.applies {
        Applies::Nothing => {}
        Applies::Device(info) => {
            let text = format!(
                "watchdog {} ({}): resets this machine {} after the engine last fed it",
                info.device.display(),
                info.identity,
                format_duration(info.timeout)
            );
            lines.push((Level::Info, text));
            let remark = |remark: &String| (Level::Warning, format!("watchdog: {remark}"));
            lines.extend(info.remarks.iter().map(remark));
            if info.bitten {
                let text = "the watchdog reports that it caused the last reset";
                lines.push((Level::Warning, text.to_owned()));
            }
            if !info.stoppable {
                let text = "the watchdog cannot be stopped (nowayout, or a chip without `enable`): \
                     `latido stop` will reset this machine unless Latido is restarted in time";
                lines.push((Level::Warning, text.to_owned()));
            }
        }
        Applies::Manager(limit) => {
            let text = format!(
                "the service manager will reboot this machine if the engine does not feed its \
                 watchdog for {}; this is not guaranteed: it waits for unkillable processes",
                format_duration(*limit)
            );
            lines.push((Level::Warning, text));
        }
        Applies::Reboot => {
            let text = "no watchdog: this machine reboots itself if it cannot stop a resource, but \
                 nothing resets it if Latido itself hangs or is killed";
            lines.push((Level::Error, text.to_owned()));
        }
    }
    lines
}
