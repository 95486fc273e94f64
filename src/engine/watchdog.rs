//! The watchdog that resets this machine when the engine no longer vouches for it: chosen at the
//! start, in the order of trust, and fed from the loop itself when the core permits it.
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

/// Noted in the runtime directory while a device runs: the next engine of this boot must go on
/// petting it, or stop it.
const NOTE: &str = "watchdog";
/// Set by the drop-in of `latido watchdog setup --manager`, beside `FailureAction=`.
pub const MANAGER_REBOOTS: &str = "LATIDO_FAILURE_ACTION";

/// What resets this machine when it is not petted in time.
enum WatchdogBackend {
    /// Nothing; a stop that hangs may still end the machine.
    Nothing,
    Device(Armed),
    /// A chip that watches a pin for changes; its level, and what starts and stops the chip.
    Chip(Box<dyn GpioOutput>, bool, Option<Box<dyn GpioOutput>>),
    Manager,
}

/// Keeps the watchdog.
pub(super) struct WatchdogFeeder {
    resetter: WatchdogBackend,
    board: WatchdogStatus,
    /// More often would be work for nothing.
    every: Duration,
    next: Instant,
    /// When it was petted last.
    petted: Option<Instant>,
    note: PathBuf,
    majority: bool,
}

impl WatchdogFeeder {
    /// Chooses by what is configured and what is there. What was chosen is said, and why nothing
    /// better was.
    pub(super) fn choose(
        config: &NodeConfig,
        (runtime, state): (&Path, &Path),
        teller: &Logger,
    ) -> WatchdogFeeder {
        let note = runtime.join(NOTE);
        let wanted = config.watchdog.as_ref().filter(|one| one.gpio.is_none()).map(wanted);
        let here = |left: &Path| wanted.as_ref().is_some_and(|one| one.device == left);
        let left = std::fs::read_to_string(&note).ok().map(PathBuf::from);
        if let Some(left) = left.filter(|left| !here(left)) {
            // The configuration names it no longer, and nobody else would pet it.
            match stop(&left) {
                Ok(()) => drop(std::fs::remove_file(&note)),
                Err(error) => teller.say(Level::Error, format!("watchdog: {error}")),
            }
        }
        let (resetter, mut fact) = match &config.watchdog {
            None => (WatchdogBackend::Nothing, Fact::default()),
            Some(watchdog) => find(watchdog, config.timing.interval, (runtime, state)),
        };
        if !matches!(resetter, WatchdogBackend::Manager) {
            fact.restarts_after = SdNotify::from_env().watchdog_interval().map(|half| half * 2);
        }
        if let (WatchdogBackend::Device(_), Applies::Device(info)) = (&resetter, &fact.applies)
            && let Err(error) = std::fs::write(&note, info.device.display().to_string())
        {
            teller.say(Level::Warning, format!("the watchdog is not noted: {error}"));
        }
        for (level, text) in told(&fact) {
            teller.say(level, text);
        }
        let board = WatchdogStatus::default();
        let every = latido_config::span(fact.bound.unwrap_or_default()).ratio(1, 16);
        board.choose(fact);
        let majority = config.rule == latido_config::Rule::Majority;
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

    pub(super) fn board(&self) -> WatchdogStatus {
        self.board.clone()
    }

    /// The configuration with the bound that was found: what the leases count with.
    pub(super) fn counted(&self, config: &NodeConfig) -> NodeConfig {
        let mut counted = config.clone();
        if let Some(watchdog) = &mut counted.watchdog {
            // Zero counts for nothing: the machine can still reset itself.
            watchdog.timeout = self.board.fact().bound.unwrap_or_default();
        }
        counted
    }

    /// The core vouches for one more timeout.
    pub(super) fn pet(&mut self, now: Instant, notify: &SdNotify) {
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

    /// Whether the service manager's watchdog is petted only when the core permits it.
    pub(super) fn is_manager(&self) -> bool {
        matches!(self.resetter, WatchdogBackend::Manager)
    }

    /// No engine follows. What may still run here is a reason to let it bite: under `majority`
    /// another node takes those groups when their leases end.
    pub(super) fn finish(self, blocked: GroupSet) {
        let Applies::Device(info) = self.board.fact().applies else { return };
        let device = info.device.display();
        if blocked != GroupSet::EMPTY && self.majority {
            log::error!(
                "something could not be stopped here, so the watchdog {device} is left running: it \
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
                "the watchdog {device} cannot be stopped: it resets this machine unless Latido is \
                 started again in time"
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

/// Opens a device, and counts with what its last test has shown.
fn take(wanted: &WatchdogRequest, (runtime, state): (&Path, &Path)) -> Result<Armed, Message> {
    let device = wanted.device.display();
    let lame = |identity: &str| match measured(state, identity) {
        Some(ResetResult::Never(file)) => {
            Some(msg!(watchdog_failed_test, device, identity, file = file.display()))
        }
        _ => None,
    };
    // Before it is opened, which starts it: some cannot be stopped again. One that a predecessor
    // has left running is opened all the same: nobody else would pet it, or stop it.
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

/// In the order of trust: the device, the service manager, the kernel's timer, our own reboot.
fn find(
    watchdog: &latido_config::WatchdogConfig,
    interval: std::time::Duration,
    (runtime, state): (&Path, &Path),
) -> (WatchdogBackend, Fact) {
    let wanted = &wanted(watchdog);
    let device = |armed: Armed, passed_over: Vec<Message>| {
        let fact = device_fact(armed.info().clone(), &passed_over);
        (WatchdogBackend::Device(armed), fact)
    };
    let mut passed_over = Vec::new();
    let chip = watchdog.gpio.as_deref().map(|pin| take_chip(pin, watchdog));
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
        // The init system's own hang is ended by its device.
        let machine = holder(&wanted.device).filter(|holder| holder.is_init());
        let machine = machine.map_or(std::time::Duration::ZERO, |_| {
            known(&wanted.device).bound().unwrap_or_else(|| kept_by_init(runtime))
        });
        let bound = Some(service + machine);

        return (WatchdogBackend::Manager, fact(Applies::Manager(service), bound, &passed_over));
    }
    let softdog = software().filter(|device| *device != wanted.device);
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

/// A chip on a pin: it cannot be asked anything.
fn take_chip(
    pin: &str,
    watchdog: &latido_config::WatchdogConfig,
) -> Result<(WatchdogBackend, ArmedInfo), Message> {
    let take =
        |text: &str| gpio::output(&text.parse::<Pin>()?).map_err(|error| Message::from(&error));
    let watched = take(pin)?;
    let mut enable = watchdog.enable.as_deref().map(take).transpose()?;
    if let Some(enable) = &mut enable {
        enable.set(true).map_err(|error| Message::from(&error))?;
    }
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

/// What the log says of the choice.
fn told(fact: &Fact) -> Vec<(Level, String)> {
    let mut lines: Vec<_> =
        fact.passed_over.iter().map(|why| (Level::Warning, format!("watchdog: {why}"))).collect();
    match &fact.applies {
        Applies::Nothing => {}
        Applies::Device(info) => {
            let text = format!(
                "watchdog {} ({}): resets this machine {} after the engine last vouched for it",
                info.device.display(),
                info.identity,
                format_duration(info.timeout)
            );
            lines.push((Level::Info, text));
            let remark = |remark: &String| (Level::Warning, format!("watchdog: {remark}"));
            lines.extend(info.remarks.iter().map(remark));
            if info.bitten {
                let text = "the watchdog says that it reset this machine the last time";
                lines.push((Level::Warning, text.to_owned()));
            }
            if !info.stoppable {
                let text = "the watchdog cannot be stopped any more (nowayout, or a chip without \
                            `enable`): `latido stop` ends in a reset of this machine unless Latido \
                            is restarted in time";
                lines.push((Level::Warning, text.to_owned()));
            }
        }
        Applies::Manager(limit) => {
            let text = format!(
                "the service manager is to reboot this machine when the engine has not vouched for \
                 it for {}; that is no proof: it waits for processes that cannot be killed",
                format_duration(*limit)
            );
            lines.push((Level::Warning, text));
        }
        Applies::Reboot => {
            let text = "no watchdog: this machine reboots itself when it cannot stop something, \
                        but nothing ends it when Latido itself hangs or is killed";
            lines.push((Level::Error, text.to_owned()));
        }
    }
    lines
}
