//! Devices that switch machines off and on: fence devices, and watchdogs.
use super::fault::Fault;
use super::machine::PendingInput;
use super::trace::TraceLine;
use super::world::{SimEvent, World};
use latido_core::id::{JobId, NodeId};
use latido_core::io::{Fenced, Watchdog};
use latido_core::time::Duration;

/// The fence device that switches one machine's power. It may be slow, late or broken.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct SimFenceDevice {
    /// Whether it cuts the power. If not, it reports a failure.
    pub strikes: bool,
    /// Whether it can confirm the cut. If not, it reports a failure.
    pub knows: bool,
    /// Whether it reports success even after a failure.
    pub lies: bool,
    /// The delay from the request to the cut, in µs.
    pub off_after: u64,
    /// How long the power is off, in µs.
    pub dark: u64,
    /// The delay from the cut to the report, in µs. It may exceed the time without power.
    pub report_after: u64,
}

impl SimFenceDevice {
    /// A fast and reliable relay.
    pub const GOOD: SimFenceDevice = SimFenceDevice {
        strikes: true,
        knows: true,
        lies: false,
        off_after: 1_000,
        dark: 20_000,
        report_after: 500,
    };
}

impl World {
    /// Starts a fence of `target` on behalf of `node`.
    pub(super) fn fence(&mut self, node: usize, target: NodeId, request: JobId) {
        self.trace.push(self.now, node, TraceLine::Ordered("fence n", target.index()));
        let device = self.devices[target.index()];
        let off = self.now + device.off_after;
        if device.strikes {
            self.pending_fences += 1;
            self.schedule(off, SimEvent::FenceCut { target: target.index(), dark: device.dark });
        }
        let confirmed = device.strikes && device.knows && !self.has_running_clone(target.index());
        let outcome = match confirmed || device.lies {
            true => Fenced::Confirmed,
            false => Fenced::Failed,
        };
        let process = self.machines[node].process;
        let report_fence = SimEvent::FenceReport { node, process, target, request, outcome };
        self.schedule(off + device.report_after, report_fence);
    }

    /// Whether a clone of `target` is running. Then a fence cannot be confirmed.
    fn has_running_clone(&self, target: usize) -> bool {
        target < self.setup.clones && self.machines[self.setup.nodes + target].on
    }

    pub(super) fn cut_power(&mut self, target: usize, dark: u64) {
        self.pending_fences -= 1;
        self.apply(Fault::PowerOff(target));
        self.plan(self.now + dark, Fault::PowerOn(target));
    }

    /// Delivers the device's report, unless the requesting engine has ended.
    pub(super) fn report_fence(
        &mut self,
        (node, process): (usize, u64),
        target: NodeId,
        request: JobId,
        outcome: Fenced,
    ) {
        let lies = self.devices[target.index()].lies;
        let outcome =
            if self.has_running_clone(target.index()) && !lies { Fenced::Failed } else { outcome };
        if self.machines[node].process == process {
            self.enqueue(node, PendingInput::Fenced { node: target, request, outcome });
        }
    }

    pub(super) fn no_fence_pending(&self) -> bool {
        self.pending_fences == 0
    }

    pub(super) fn watchdog(&mut self, node: usize, action: Watchdog) {
        match action {
            Watchdog::Pet => {
                let Some(timeout) = self.setup.watchdog else { return };
                let machine = &mut self.machines[node];
                // The watchdog drifts with the machine's clock.
                let local = machine.clock.local(self.now) + Duration::from_micros(timeout);
                let at = machine.clock.when(local);
                let was_disarmed = machine.watchdog_expiry.is_none();
                machine.watchdog_expiry = Some(at);
                machine.closed = false;
                let boot = machine.boot;
                if was_disarmed {
                    self.schedule(at, SimEvent::WatchdogDue { node, boot });
                }
            }
            Watchdog::Reset(group) => {
                self.trace.push(self.now, node, TraceLine::Ordered("reset", group.index()));
                let within = self.setup.reset_takes.unwrap_or(0);
                let at = self.now + self.random.between(0, within);
                self.schedule(at, SimEvent::Reset { node, boot: self.machines[node].boot });
            }
        }
    }

    /// Resets the machine if its watchdog has expired, and otherwise schedules another check.
    pub(super) fn check_watchdog(&mut self, node: usize, boot: u64) {
        let machine = &mut self.machines[node];
        let Some(at) = machine.watchdog_expiry.filter(|_| machine.on && machine.boot == boot)
        else {
            return;
        };
        if machine.suspended.is_some() {
            // The watchdog pauses with its machine.
            let at = self.now + self.setup.dead;
            self.schedule(at, SimEvent::WatchdogDue { node, boot });
        } else if self.now >= at {
            self.trace.push(self.now, node, TraceLine::Note("is reset by its watchdog"));
            self.reset(node, boot);
        } else {
            self.schedule(at, SimEvent::WatchdogDue { node, boot });
        }
    }

    pub(super) fn reset(&mut self, node: usize, boot: u64) {
        if self.machines[node].on && self.machines[node].boot == boot {
            *self.faults.entry("reset").or_default() += 1;
            self.apply(Fault::PowerOff(node));
            self.plan(self.now + self.setup.dead / 2, Fault::PowerOn(node));
        }
    }
}
