//! The status LED and its blink codes, which docs/witness-board.md lists.
use latido_core::id::NodeSet;
use latido_core::time::Instant;
use latido_core::witness::WitnessEvent;

/// The state that determines the blink code.
pub(crate) struct Lamp {
    provisioned: bool,
    alive: NodeSet,
}

/// The duration of one on/off cycle, in microseconds.
const BLINK_US: u64 = 250_000;
const PERIOD: u64 = 8;

impl Lamp {
    pub(crate) const NEW: Lamp = Lamp { provisioned: false, alive: NodeSet::EMPTY };

    pub(crate) fn provisioned(&mut self, provisioned: bool) {
        self.provisioned = provisioned;
    }

    pub(crate) fn event(&mut self, event: WitnessEvent) {
        match event {
            WitnessEvent::Alive(node) => self.alive.set(node, true),
            WitnessEvent::Silent(node) | WitnessEvent::Left(node) => self.alive.set(node, false),
            _ => {}
        }
    }

    /// Whether the LED is lit at `now`.
    pub(crate) fn on(&self, now: Instant) -> bool {
        let step = now.micros() / (BLINK_US / 2);
        let (blink, half) = ((step / 2) % PERIOD, step % 2);
        match (self.provisioned, self.alive.len()) {
            // Not provisioned: continuous blinking.
            (false, _) => half == 0,
            // At least two nodes are alive: steady light.
            (true, 2..) => true,
            // Every two seconds, blink twice if one node is alive, and once if none is.
            (true, count) => half == 0 && blink <= u64::from(count),
        }
    }
}
