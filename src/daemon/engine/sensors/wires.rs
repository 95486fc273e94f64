//! Heartbeat wires: GPIO pins that toggle with every heartbeat and are monitored by the peer.
//!
//! A wire carries no frames, so it grants and proves nothing. It only shows that the peer's event
//! loop is running.
use latido_api::Level;
use latido_config::NodeConfig;
use latido_core::id::NodeId;
use latido_driver::state::SensorEvent;
use latido_node::logging::Logger;
use latido_platform::gpio::{self, GpioInput, GpioOutput, Pin, Rest};
use latido_platform::mailbox::Sender;
use latido_platform::threads;
use std::time::{Duration, Instant};

/// Minimum and maximum polling interval.
const POLL_INTERVALS: [Duration; 2] = [Duration::from_millis(1), Duration::from_millis(20)];

/// The pins that this node drives, and their levels.
#[derive(Default)]
pub(crate) struct Wires(Vec<(Box<dyn GpioOutput>, bool)>);

impl Wires {
    /// Toggles the pins for one heartbeat.
    pub(crate) fn beat(&mut self) {
        for (pin, level) in &mut self.0 {
            *level = !*level;
            // Ignore a failure: the peer then just sees a silent wire.
            let _ = pin.set(*level);
        }
    }
}

/// An input wire.
struct WatchedWire {
    name: String,
    pin: Box<dyn GpioInput>,
    level: bool,
    changed: Instant,
    beats: bool,
}

impl WatchedWire {
    fn new(name: String, pin: Box<dyn GpioInput>, now: Instant) -> WatchedWire {
        WatchedWire { name, pin, level: false, changed: now, beats: false }
    }

    /// Samples the pin. Returns whether its level has changed, and `Some(true)` or `Some(false)` if
    /// pulses have just started or stopped.
    fn update(&mut self, dead: Duration, now: Instant) -> (bool, Option<bool>) {
        let changed = self.pin.is_active().is_ok_and(|level| level != self.level);
        if changed {
            (self.level, self.changed) = (!self.level, now);
        }
        let beats = changed || now.saturating_duration_since(self.changed) < dead && self.beats;
        let before = std::mem::replace(&mut self.beats, beats);
        (changed, (before != beats).then_some(beats))
    }
}

/// Opens the pins and starts monitoring. An unusable wire is logged; the others work.
///
/// # Errors
/// Cannot start a thread.
pub(crate) fn start(
    config: &NodeConfig,
    me: usize,
    senses: Sender<SensorEvent>,
    logger: &Logger,
) -> std::io::Result<Wires> {
    let mut wires = Wires::default();
    let Some(peer) = (0..config.nodes.len()).find(|node| *node != me).and_then(NodeId::new) else {
        return Ok(wires);
    };
    let mut watched = Vec::new();
    for wire in &config.wires {
        match take(wire) {
            Ok((drives, watches)) => {
                wires.0.push((drives, false));
                watched.push(WatchedWire::new(wire.watch.clone(), watches, Instant::now()));
            }
            Err(why) => logger.say(Level::Warning, format!("heartbeat wire: {why}")),
        }
    }
    if watched.is_empty() {
        return Ok(wires);
    }
    let (dead, logger) = (config.timing.dead, logger.clone());
    let pause = (config.timing.interval / 4).clamp(POLL_INTERVALS[0], POLL_INTERVALS[1]);
    threads::WIRES.start(move || {
        loop {
            for wire in &mut watched {
                let (changed, reported) = wire.update(dead, Instant::now());
                if changed && !senses.put(SensorEvent::Beat(peer)) {
                    return;
                }
                let name = &wire.name;
                match reported {
                    Some(true) => {
                        logger
                            .say(Level::Notice, format!("heartbeat wire {name}: receiving pulses"));
                    }
                    Some(false) => {
                        let text = "no pulses: the peer is off, its engine hangs or has exited, \
                             or the wire is broken";
                        logger.say(Level::Warning, format!("heartbeat wire {name}: {text}"));
                    }
                    None => {}
                }
            }
            std::thread::sleep(pause);
        }
    })?;
    Ok(wires)
}

/// This node's output and input pins.
type WireEnds = (Box<dyn GpioOutput>, Box<dyn GpioInput>);

fn take(wire: &latido_config::Wire) -> Result<WireEnds, String> {
    let parse = |text: &str| Pin::parse(text).ok_or_else(|| format!("invalid pin `{text}`"));
    let drives = gpio::output(&parse(&wire.drive)?).map_err(|error| error.to_string())?;
    let watches = gpio::input(&parse(&wire.watch)?, Rest::Inactive);
    Ok((drives, watches.map_err(|error| error.to_string())?))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::gpio::simulated::SimulatedPin;

    #[test]
    fn a_wire_beats_while_the_other_loop_turns() {
        let (wire, start) = (SimulatedPin::default(), Instant::now());
        let mut ours = Wires(vec![(Box::new(wire.clone()), false)]);
        let mut theirs = WatchedWire::new("17".into(), Box::new(wire.clone()), start);
        let dead = Duration::from_millis(100);
        let at = |ms| start + Duration::from_millis(ms);
        assert_eq!(theirs.update(dead, at(0)), (false, None), "nothing yet");
        ours.beat();
        assert_eq!(theirs.update(dead, at(10)), (true, Some(true)));
        assert_eq!(theirs.update(dead, at(20)), (false, None));
        ours.beat();
        assert_eq!(theirs.update(dead, at(60)), (true, None));
        assert_eq!(theirs.update(dead, at(159)), (false, None));
        assert_eq!(theirs.update(dead, at(161)), (false, Some(false)), "whatever its level is");
        wire.refuse(true);
        ours.beat();
        assert_eq!(theirs.update(dead, at(200)), (false, None), "a broken one says nothing");
        wire.refuse(false);
        ours.beat();
        ours.beat();
        assert!(theirs.update(dead, at(210)).0);
    }
}
