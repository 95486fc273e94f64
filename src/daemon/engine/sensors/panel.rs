//! LEDs that show this node's state, and a switchover button.
//!
//! The panel runs on a separate thread that uses the control socket, outside the event loop.

use latido_api::ControlRequest;
use latido_api::problems::ProblemKind;
use latido_api::report::Report;
use latido_api::{Level, Order};
use latido_driver::state::Defects;
use latido_driver::state::EngineHandle;
use latido_messages::{Message, msg};
use latido_node::logging::Logger;
use latido_platform::gpio::{self, GpioInput, GpioOutput, Pin, Rest};
use latido_platform::threads;
use std::time::{Duration, Instant};

/// Polling interval of the button: shorter than a press, longer than contact bounce.
const POLL_INTERVAL: Duration = Duration::from_millis(20);
/// Polling interval of the status.
const ASK: Duration = Duration::from_millis(500);
/// Retry interval for an unavailable pin, whose driver may load late.
const AGAIN: Duration = Duration::from_secs(10);
/// How long the button must be held.
const HOLD: Duration = Duration::from_secs(2);
/// Consecutive equal samples needed to accept a level.
const STEADY: u32 = 3;

/// What the LEDs show.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
struct LampState {
    owner: bool,
    standby: bool,
    alarm: bool,
}

impl LampState {
    fn of(report: &Report) -> LampState {
        let mine = |owner: &Option<String>| owner.as_deref() == Some(report.node.as_str());
        let owner = report.groups.iter().any(|group| mine(&group.owner));
        let me = report.nodes.iter().find(|node| node.me);
        let willing = me.is_none_or(|node| !node.standby);
        let able = report.groups.iter().all(|group| group.able && !group.failed_here);
        let standby = !owner && willing && able && report.ready && !report.shutting_down;
        LampState { owner, standby, alarm: !report.problems.is_empty() }
    }

    /// The state shown when the engine does not respond.
    const UNKNOWN: LampState = LampState { owner: false, standby: false, alarm: true };
}

/// The panel's interface to the daemon.
trait PanelBackend {
    fn shown(&mut self) -> LampState;
    /// Releases this node's groups, or takes over all groups if it owns none.
    fn switch_over(&mut self) -> Result<String, String>;
}

impl PanelBackend for EngineHandle {
    fn shown(&mut self) -> LampState {
        self.status().as_deref().map_or(LampState::UNKNOWN, LampState::of)
    }

    fn switch_over(&mut self) -> Result<String, String> {
        let report = self.status().ok_or("the engine is not responding")?;
        let mine = |owner: &Option<String>| owner.as_deref() == Some(report.node.as_str());
        let owned = report.groups.iter().filter(|group| mine(&group.owner));
        let owned: Vec<String> = owned.map(|group| group.name.clone()).collect();
        let (order, word) = if owned.is_empty() {
            (Order::Takeover, "taking over all groups")
        } else {
            (Order::Standby, "releasing all groups")
        };
        let by = Some("[panel]".to_owned());
        self.send(ControlRequest { groups: owned, by, ..ControlRequest::of(order) })?;
        Ok(word.to_owned())
    }
}

/// An LED, written only when it changes.
struct Lamp {
    pin: Box<dyn GpioOutput>,
    lit: Option<bool>,
}

impl Lamp {
    fn show(&mut self, lit: bool) {
        if self.lit != Some(lit) && self.pin.set(lit).is_ok() {
            self.lit = Some(lit);
        }
    }
}

/// A debounced button.
struct Button {
    pin: Box<dyn GpioInput>,
    pushed: bool,
    other: u32,
    since: Instant,
    acted: bool,
}

impl Button {
    fn new(pin: Box<dyn GpioInput>, now: Instant) -> Button {
        // Ignore a button that is stuck from the start.
        Button { pin, pushed: true, other: 0, since: now, acted: true }
    }

    /// Samples the button. Returns `true` once per press, when the hold time is reached.
    fn update(&mut self, now: Instant) -> bool {
        let Ok(pushed) = self.pin.is_active() else { return false };
        self.other = if pushed == self.pushed { 0 } else { self.other + 1 };
        if self.other >= STEADY {
            (self.pushed, self.other, self.since, self.acted) = (pushed, 0, now, false);
        }
        let held = self.pushed && !self.acted && now.saturating_duration_since(self.since) >= HOLD;
        self.acted |= held;
        held
    }
}

struct PanelDriver<S> {
    owner: Option<Lamp>,
    standby: Option<Lamp>,
    alarm: Option<Lamp>,
    button: Option<Button>,
    station: S,
    asked: Option<Instant>,
}

impl<S: PanelBackend> PanelDriver<S> {
    fn bare(station: S) -> PanelDriver<S> {
        PanelDriver { owner: None, standby: None, alarm: None, button: None, station, asked: None }
    }

    /// Opens the pin of one key of `[panel]`.
    fn connect(&mut self, key: &str, pin: &str, now: Instant) -> Result<(), Message> {
        let pin = pin.parse::<Pin>()?;
        let lamp = match key {
            "owner" => &mut self.owner,
            "standby" => &mut self.standby,
            "alarm" => &mut self.alarm,
            _ => {
                let pin =
                    gpio::input(&pin, Rest::Inactive).map_err(|error| Message::from(&error))?;
                self.button = Some(Button::new(pin, now));
                return Ok(());
            }
        };
        let pin = gpio::output(&pin).map_err(|error| Message::from(&error))?;
        *lamp = Some(Lamp { pin, lit: None });
        Ok(())
    }

    /// Polls once. Returns the result of the button's action, if any.
    fn turn(&mut self, now: Instant) -> Option<Result<String, String>> {
        if self.asked.is_none_or(|asked| now.saturating_duration_since(asked) >= ASK) {
            self.asked = Some(now);
            let shown = self.station.shown();
            for (lamp, lit) in [
                (&mut self.owner, shown.owner),
                (&mut self.standby, shown.standby),
                (&mut self.alarm, shown.alarm),
            ] {
                if let Some(lamp) = lamp {
                    lamp.show(lit);
                }
            }
        }
        let held = self.button.as_mut().is_some_and(|button| button.update(now));
        held.then(|| self.station.switch_over())
    }
}

/// Pins that are not available yet, by key, and when they were last tried.
struct PendingPins {
    pins: Vec<(&'static str, String)>,
    tried: Option<Instant>,
}

impl PendingPins {
    fn due(&mut self, now: Instant) -> bool {
        let due = self.tried.is_none_or(|tried| now.saturating_duration_since(tried) >= AGAIN);
        let due = due && !self.pins.is_empty();
        if due {
            self.tried = Some(now);
        }
        due
    }
}

/// Starts the panel. Unusable pins are reported and retried; the others work.
///
/// # Errors
/// Cannot start a thread.
pub(crate) fn start(
    settings: &latido_config::Panel,
    engine: EngineHandle,
    defects: Defects,
    logger: &Logger,
) -> std::io::Result<()> {
    if settings.is_empty() {
        return Ok(());
    }
    let pins = settings.pins().into_iter();
    let pins = pins.filter_map(|(key, pin)| Some((key, pin.clone()?))).collect();
    let mut wanted = PendingPins { pins, tried: None };
    let mut panel = PanelDriver::bare(engine);
    let logger = logger.clone();
    threads::PANEL.start(move || {
        loop {
            let now = Instant::now();
            if wanted.due(now) {
                wanted.pins.retain(|(key, pin)| match panel.connect(key, pin, now) {
                    Ok(()) => {
                        defects.clear((ProblemKind::Panel, key));
                        false
                    }
                    Err(why) => {
                        let text = msg!(panel_pin_error, key, why);
                        if defects.set((ProblemKind::Panel, key), text.clone()) {
                            logger.say(Level::Warning, text);
                        }
                        true
                    }
                });
            }
            match panel.turn(now) {
                Some(Ok(what)) => {
                    logger.say(Level::Notice, format!("button held: {what}"));
                }
                Some(Err(why)) => {
                    logger.say(
                        Level::Warning,
                        format!("button held, but the switchover failed: {why}"),
                    );
                }
                None => {}
            }
            std::thread::sleep(if panel.button.is_some() { POLL_INTERVAL } else { ASK });
        }
    })?;
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_api::report::{GroupReport, NodeReport};
    use latido_platform::gpio::simulated::SimulatedPin;

    #[derive(Default)]
    struct Bench {
        shown: LampState,
        pushes: u32,
    }

    impl PanelBackend for Bench {
        fn shown(&mut self) -> LampState {
            self.shown
        }

        fn switch_over(&mut self) -> Result<String, String> {
            self.pushes += 1;
            Ok("done".into())
        }
    }

    fn panel(wires: &[SimulatedPin; 4], start: Instant) -> PanelDriver<Bench> {
        let lamp = |wire: &SimulatedPin| Some(Lamp { pin: Box::new(wire.clone()), lit: None });
        PanelDriver {
            owner: lamp(&wires[0]),
            standby: lamp(&wires[1]),
            alarm: lamp(&wires[2]),
            button: Some(Button::new(Box::new(wires[3].clone()), start)),
            ..PanelDriver::bare(Bench::default())
        }
    }

    /// Polls for `span`, at the panel's own interval.
    fn play(panel: &mut PanelDriver<Bench>, now: &mut Instant, span: Duration) {
        let end = *now + span;
        while *now < end {
            let _ = panel.turn(*now);
            *now += POLL_INTERVAL;
        }
    }

    #[test]
    fn lamps_follow_the_state_and_are_driven_only_when_it_changes() {
        let (wires, mut now) = (<[SimulatedPin; 4]>::default(), Instant::now());
        let mut panel = panel(&wires, now);
        panel.station.shown = LampState { owner: true, ..LampState::default() };
        play(&mut panel, &mut now, ASK * 3);
        panel.station.shown = LampState { standby: true, alarm: true, ..LampState::default() };
        play(&mut panel, &mut now, ASK * 3);
        assert_eq!(wires[0].history(), [true, false]);
        assert_eq!(wires[1].history(), [false, true]);
        assert_eq!(wires[2].history(), [false, true]);
    }

    #[test]
    fn only_a_button_that_is_held_acts_and_only_once() {
        let (wires, mut now) = (<[SimulatedPin; 4]>::default(), Instant::now());
        let mut panel = panel(&wires, now);
        let button = &wires[3];
        play(&mut panel, &mut now, HOLD);
        // Contact bounce: consecutive samples differ.
        for index in 0..200 {
            button.drive(index % 2 == 0);
            play(&mut panel, &mut now, POLL_INTERVAL);
        }
        button.drive(true);
        play(&mut panel, &mut now, HOLD / 2);
        button.drive(false);
        play(&mut panel, &mut now, HOLD);
        assert_eq!(panel.station.pushes, 0, "too short");
        button.drive(true);
        play(&mut panel, &mut now, HOLD * 5);
        assert_eq!(panel.station.pushes, 1, "held, and held on");
        button.drive(false);
        play(&mut panel, &mut now, HOLD);
        button.drive(true);
        play(&mut panel, &mut now, HOLD * 2);
        assert_eq!(panel.station.pushes, 2);
    }

    #[test]
    fn a_button_that_is_stuck_from_the_start_does_nothing() {
        let (wires, mut now) = (<[SimulatedPin; 4]>::default(), Instant::now());
        wires[3].drive(true);
        let mut panel = panel(&wires, now);
        play(&mut panel, &mut now, HOLD * 3);
        assert_eq!(panel.station.pushes, 0);
    }

    #[test]
    fn a_pin_that_is_not_there_is_a_problem_and_is_tried_again() {
        let (now, defects) = (Instant::now(), Defects::default());
        let mut wanted = PendingPins { pins: vec![("button", "gpiochip99:1".into())], tried: None };
        let mut panel = PanelDriver::bare(Bench::default());
        assert!(wanted.due(now) && !wanted.due(now));
        let why = panel.connect("button", "gpiochip99:1", now).expect_err("no such chip");
        assert!(why.contains("gpiochip99"), "{why}");
        assert!(
            defects.set((ProblemKind::Panel, "button"), why.clone())
                && !defects.set((ProblemKind::Panel, "button"), why),
            "told once"
        );
        assert!(wanted.due(now + AGAIN));
        wanted.pins.clear();
        assert!(!wanted.due(now + AGAIN * 2), "all there");
    }

    #[test]
    fn the_state_is_read_from_the_status() {
        let group = |owner: &str| GroupReport {
            owner: Some(owner.into()),
            able: true,
            ..GroupReport::default()
        };
        let me = NodeReport { name: "pi".into(), me: true, ..NodeReport::default() };
        let mut report = Report {
            node: "pi".into(),
            ready: true,
            groups: vec![group("laptop")],
            nodes: vec![me],
            ..Report::default()
        };
        assert_eq!(LampState::of(&report), LampState { standby: true, ..LampState::default() });
        report.groups.push(group("pi"));
        assert_eq!(LampState::of(&report), LampState { owner: true, ..LampState::default() });
        report.groups = vec![GroupReport { able: false, ..group("laptop") }];
        report.problems = vec!["no carrier".into()];
        assert_eq!(LampState::of(&report), LampState { alarm: true, ..LampState::default() });
        assert_eq!(EngineHandle::default().shown(), LampState::UNKNOWN);
    }
}
