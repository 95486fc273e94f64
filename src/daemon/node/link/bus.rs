//! Access to an RS-485 bus: arbitration, transceiver direction control and echo suppression.
use super::turn::{BusArbiter, SendTime};
use latido_config::Direction;
use latido_core::id::Incarnation;
use latido_core::wire::Header;
use latido_platform::{clock, modem};
use rustix::fd::BorrowedFd;

/// The number of stray bytes to ignore; switching a transceiver can cause them.
const STRAY_MAX: usize = 2;

/// One port's access to the bus.
#[derive(Debug)]
pub(super) struct BusAccess {
    turn: BusArbiter,
    /// Our node number and incarnation, taken from our outgoing frames.
    me: Option<(u8, Incarnation)>,
    /// Whether this process switches the transceiver's direction with RTS.
    uses_rts: bool,
    raised: bool,
    /// The number of bytes since the last frame, except delimiters.
    stray: usize,
}

/// The sender of a received frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum FrameOwner {
    Ours,
    Theirs,
}

impl BusAccess {
    /// Configures a newly opened port for the bus.
    pub(super) fn new(bus: &latido_config::Bus, baud: u32, port: BorrowedFd<'_>) -> BusAccess {
        let uses_rts = bus.direction == Direction::Rts;
        if uses_rts {
            // Switch to receiving. A port without RTS has an adapter that switches automatically.
            let _ = modem::set(port, modem::OwnLines::Rts, false);
        } else if !modem::kernel_rs485(port) {
            log::info!("RS-485: the driver does not switch the transceiver; its adapter must");
        }
        let turn = BusArbiter::new(bus.pace(baud), clock::now().micros());
        BusAccess { turn, me: None, uses_rts, raised: false, stray: 0 }
    }

    /// Takes our identity from an outgoing frame.
    pub(super) fn learn(&mut self, frame: &[u8]) {
        if let Ok(header) = Header::decode(frame) {
            self.me = Some((header.node.into(), header.incarnation));
        }
    }

    /// Records received bytes. Call [`Self::frame`] for each frame among them.
    pub(super) fn bytes(&mut self, bytes: &[u8]) {
        self.stray += bytes.iter().filter(|byte| **byte != 0).count();
        if self.stray > STRAY_MAX {
            self.turn.bytes(clock::now().micros());
        }
    }

    /// Records a complete frame.
    pub(super) fn frame(&mut self, frame: &[u8]) -> FrameOwner {
        self.stray = 0;
        let Ok(header) = Header::decode(frame) else { return FrameOwner::Theirs };
        let station = u8::from(header.node);
        let ours = self.me == Some((station, header.incarnation));
        self.turn.frame(clock::now().micros(), station, ours);
        if ours { FrameOwner::Ours } else { FrameOwner::Theirs }
    }

    /// Returns `Ok` if this port may send now, or otherwise the microseconds to wait before
    /// retrying.
    pub(super) fn chance(&mut self) -> Result<(), u64> {
        let now = clock::now().micros();
        let Some((me, _)) = self.me else { return Ok(()) };
        match self.turn.chance(now, me) {
            SendTime::Now => Ok(()),
            SendTime::At(at) => Err(at.saturating_sub(now)),
        }
    }

    /// Begins a transmission.
    pub(super) fn begin(&mut self, port: BorrowedFd<'_>, bytes: usize) {
        if self.uses_rts {
            self.raised = modem::set(port, modem::OwnLines::Rts, true).is_ok();
        }
        self.turn.sent(clock::now().micros(), bytes);
    }

    /// Releases the bus if the last byte is sent, or returns the microseconds until the next
    /// attempt.
    pub(super) fn end(&mut self, port: BorrowedFd<'_>, queued: usize) -> Option<u64> {
        if !self.raised {
            return None;
        }
        let left = self.turn.sending().saturating_sub(clock::now().micros());
        if left > 0 || queued > 0 {
            return Some(left.max(200));
        }
        self.raised = false;
        // Ignore a failure: a device that is gone no longer occupies the bus.
        let _ = modem::set(port, modem::OwnLines::Rts, false);
        None
    }
}
