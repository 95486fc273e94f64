//! Validation that each pin has one role.
use crate::DeviceKind;
use crate::diagnostic::{At, Diagnostics};
use crate::raw::Raw;

/// The display name of a role, and the fence device that it belongs to.
type PinRole = (String, Option<usize>);

struct PinUsage<'a> {
    taken: Vec<(String, PinRole)>,
    report: &'a mut Diagnostics,
}

impl PinUsage<'_> {
    fn take(&mut self, at: At, role: &str, device: Option<usize>, pin: Option<&String>) {
        let Some(pin) = pin else { return };
        let bare = pin.trim_start_matches('!');
        let (chip, line) = bare.rsplit_once(':').unwrap_or(("gpiochip0", bare));
        let pin = format!("{chip}:{line}");
        // Two fence devices may use the same pin number on different machines.
        let meet = |other: Option<usize>| other.is_none() || device.is_none() || other == device;
        let known = self.taken.iter().find(|(known, (_, other))| *known == pin && meet(*other));
        if let Some((_, (other, _))) = known {
            let message = format!("{pin} is already {other} and cannot also be {role}");
            self.report.error(at, message, "use a separate pin for each");
        }
        self.taken.push((pin, (role.to_owned(), device)));
    }
}

/// Reports every pin that has two roles.
pub(super) fn check(raw: &Raw, report: &mut Diagnostics) {
    let mut pins = PinUsage { taken: Vec::new(), report };
    for (number, device) in raw.fencing.devices.iter().enumerate() {
        if let DeviceKind::Gpio(relay) = &device.device.kind {
            pins.take(device.at, "a fence relay", Some(number), Some(&relay.pin));
            pins.take(device.at, "the relay's sense input", Some(number), relay.sense.as_ref());
        }
    }
    if let Some(written) = &raw.watchdog {
        pins.take(written.at, "the watchdog chip's input", None, written.watchdog.gpio.as_ref());
        pins.take(
            written.at,
            "the watchdog chip's enable pin",
            None,
            written.watchdog.enable.as_ref(),
        );
    }
    for wire in &raw.wires {
        pins.take(wire.at, "a heartbeat wire's output", None, Some(&wire.value.drive));
        pins.take(wire.at, "a heartbeat wire's input", None, Some(&wire.value.watch));
    }
    for (key, pin) in raw.panel.pins() {
        pins.take(raw.whole, &format!("[panel] {key}"), None, pin.as_ref());
    }
}
