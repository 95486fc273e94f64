//! A relay on a local GPIO pin that switches another node's power.
use super::program::FenceAction;
use latido_config::Relay as Settings;
use latido_messages::{Message, msg};
use latido_platform::gpio::{self, GpioInput, GpioOutput, Pin, Rest};
use std::time::{Duration, Instant};

/// Polling interval for the sense line.
const POLL_INTERVAL: Duration = Duration::from_millis(10);

/// The result of an action.
pub(super) enum ActionResult {
    /// Succeeded, with the power state if there is a sense line.
    Done(Option<bool>),
    /// Failed, with the reason.
    Failed(Message),
    /// Aborted before completion.
    Aborted,
}

/// The coil output and the optional power sense input.
type RelayPins = (Box<dyn GpioOutput>, Option<Box<dyn GpioInput>>);

/// A relay and its pins, once acquired.
pub(super) struct GpioRelay {
    settings: Settings,
    pins: Option<RelayPins>,
}

impl GpioRelay {
    /// Creates the relay without its pins, which another program may still hold. The first action
    /// acquires them.
    pub(super) fn new(settings: Settings) -> GpioRelay {
        GpioRelay { settings, pins: None }
    }

    #[cfg(test)]
    pub(super) fn of(
        settings: Settings,
        coil: Box<dyn GpioOutput>,
        sense: Option<Box<dyn GpioInput>>,
    ) -> GpioRelay {
        GpioRelay { settings, pins: Some((coil, sense)) }
    }

    fn take(&mut self) -> Result<(), Message> {
        if self.pins.is_some() {
            return Ok(());
        }
        let pin = str::parse::<Pin>;
        let describe = |error: std::io::Error| Message::from(&error);
        let coil = gpio::output(&pin(&self.settings.pin)?).map_err(describe)?;
        // A broken sense wire must read as power on, so that it cannot confirm a fence operation.
        let sense = self.settings.sense.as_deref();
        let sense = sense
            .map(|text| gpio::input(&pin(text)?, Rest::Active).map_err(describe))
            .transpose()?;
        self.pins = Some((coil, sense));
        Ok(())
    }

    /// Runs an action; gives up at `deadline` or when `aborts` returns true.
    pub(super) fn act(
        &mut self,
        action: FenceAction,
        deadline: Instant,
        aborts: &dyn Fn() -> bool,
    ) -> ActionResult {
        let outcome = self.take().and_then(|()| match action {
            FenceAction::Monitor | FenceAction::Status => self.power().map(ActionResult::Done),
            FenceAction::On => self.drive(false).map(|()| ActionResult::Done(None)),
            FenceAction::Off => self.cut(deadline, aborts),
            FenceAction::Reset => {
                let end = Instant::now() + self.settings.pulse.unwrap_or_default();
                let cut = self.cut(deadline, aborts);
                if let Ok(ActionResult::Done(_)) = cut {
                    // The cut is confirmed. Finish the pulse: an abort would leave the node off.
                    std::thread::sleep(end.saturating_duration_since(Instant::now()));
                }
                self.drive(false).and(cut)
            }
        });
        outcome.unwrap_or_else(ActionResult::Failed)
    }

    fn drive(&mut self, active: bool) -> Result<(), Message> {
        let Some((coil, _)) = &mut self.pins else { return Err(msg!(fence_relay_no_pin)) };
        coil.set(active).map_err(|error| msg!(fence_relay_not_switched, error))
    }

    fn power(&mut self) -> Result<Option<bool>, Message> {
        let Some((_, Some(sense))) = &mut self.pins else { return Ok(None) };
        let power = sense.is_active();
        power.map(Some).map_err(|error| msg!(fence_relay_sense_unreadable, error))
    }

    /// Cuts the power and verifies that it stays off until the node's residual charge has drained.
    fn cut(
        &mut self,
        deadline: Instant,
        aborts: &dyn Fn() -> bool,
    ) -> Result<ActionResult, Message> {
        self.drive(true)?;
        let mut since = Instant::now();
        loop {
            let power = self.power()?;
            if power == Some(true) {
                since = Instant::now();
            }
            if since.elapsed() >= self.settings.settle {
                return Ok(ActionResult::Done(power));
            }
            if aborts() {
                return Ok(ActionResult::Aborted);
            }
            if Instant::now() >= deadline {
                return Err(match power {
                    Some(true) => msg!(fence_relay_still_on),
                    _ => msg!(fence_relay_settle),
                });
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::gpio::simulated::SimulatedPin;

    fn settings(pulse: Option<u64>, sense: bool) -> Settings {
        Settings {
            pin: "17".into(),
            pulse: pulse.map(Duration::from_millis),
            sense: sense.then(|| "27".into()),
            settle: Duration::from_millis(30),
        }
    }

    fn soon() -> Instant {
        Instant::now() + Duration::from_secs(10)
    }

    /// Creates a relay with simulated coil and sense pins. The sense pin initially reports power.
    fn wired(pulse: Option<u64>) -> (GpioRelay, SimulatedPin, SimulatedPin) {
        let (coil, sense) = (SimulatedPin::default(), SimulatedPin::default());
        sense.drive(true);
        let inner = Some(Box::new(sense.clone()) as Box<dyn GpioInput>);
        (GpioRelay::of(settings(pulse, true), Box::new(coil.clone()), inner), coil, sense)
    }

    #[test]
    fn the_power_is_off_only_when_the_sense_line_says_so() {
        let (mut relay, coil, sense) = wired(None);
        let never = || false;
        assert!(matches!(
            relay.act(FenceAction::Monitor, soon(), &never),
            ActionResult::Done(Some(true))
        ));
        let late = Instant::now() + Duration::from_millis(60);
        let ActionResult::Failed(why) = relay.act(FenceAction::Off, late, &never) else {
            panic!("proven")
        };
        assert!(why.contains("still detects power"), "{why}");
        let (follower, driver) = (sense.clone(), coil.clone());
        let thread = std::thread::spawn(move || {
            while !driver.is_active() {
                std::thread::yield_now();
            }
            follower.drive(false);
        });
        assert!(matches!(
            relay.act(FenceAction::Off, soon(), &never),
            ActionResult::Done(Some(false))
        ));
        thread.join().expect("joined");
        assert!(coil.is_active(), "held");
        assert!(matches!(relay.act(FenceAction::On, soon(), &never), ActionResult::Done(None)));
        assert!(!coil.is_active());
    }

    #[test]
    fn a_pulse_gives_the_power_back_whatever_comes_of_it() {
        let (coil, never) = (SimulatedPin::default(), || false);
        let mut relay = GpioRelay::of(settings(Some(50), false), Box::new(coil.clone()), None);
        assert!(matches!(relay.act(FenceAction::Reset, soon(), &never), ActionResult::Done(None)));
        assert_eq!(coil.history(), [true, false]);
        let (mut relay, coil, _sense) = wired(Some(50));
        let late = Instant::now() + Duration::from_millis(60);
        assert!(matches!(relay.act(FenceAction::Reset, late, &never), ActionResult::Failed(_)));
        assert_eq!(coil.history(), [true, false], "not left in the dark");
        let (mut relay, coil, _sense) = wired(Some(50));
        assert!(matches!(relay.act(FenceAction::Reset, soon(), &|| true), ActionResult::Aborted));
        assert_eq!(coil.history(), [true, false]);
    }

    #[test]
    fn broken_wires_prove_nothing() {
        let (mut relay, coil, sense) = wired(None);
        let never = || false;
        sense.refuse(true);
        assert!(matches!(relay.act(FenceAction::Monitor, soon(), &never), ActionResult::Failed(_)));
        assert!(matches!(relay.act(FenceAction::Off, soon(), &never), ActionResult::Failed(_)));
        coil.refuse(true);
        let ActionResult::Failed(why) = relay.act(FenceAction::Off, soon(), &never) else {
            panic!("proven")
        };
        assert!(why.contains("cannot switch the relay"), "{why}");
        let mut relay =
            GpioRelay::new(Settings { pin: "no-such-line".into(), ..settings(None, false) });
        assert!(matches!(relay.act(FenceAction::Monitor, soon(), &never), ActionResult::Failed(_)));
    }
}
