//! The timing of an engine restart for a reload, during which the peers get no heartbeats.
use super::Engine;
use crate::state::options::EXIT_AGAIN;
use crate::supervisor::AGAIN_APART;
use latido_core::time::{Duration, Instant};

/// Maximum wait for the next heartbeat before exiting.
const HEARTBEAT_WAIT: Duration = Duration::from_millis(100);

#[derive(Clone, Copy, Debug)]
pub(super) struct ExitTimer {
    /// The supervisor would take an exit before this time for a crash, and delay the next engine.
    earliest: Instant,
    /// The deadline for the exit, or `None` if no restart was requested.
    latest: Option<Instant>,
    /// When the last frame was sent.
    pub(super) sent: Instant,
}

impl ExitTimer {
    pub(super) fn new(started: Instant) -> ExitTimer {
        let earliest = started + Duration::from_millis(AGAIN_APART.as_secs() * 1000);
        ExitTimer { earliest, latest: None, sent: Instant::default() }
    }

    /// Requests a restart.
    pub(super) fn request(&mut self, now: Instant, interval: Duration) {
        self.latest.get_or_insert(now.max(self.earliest) + interval.min(HEARTBEAT_WAIT));
    }

    /// The exit code, once the restart is due. Exiting right after a heartbeat gives the next
    /// engine the most time before the peers miss it.
    pub(super) fn exit(&self, now: Instant) -> Option<u8> {
        let due = self.latest.is_some_and(|latest| self.sent == now || now >= latest);
        (due && now >= self.earliest).then_some(EXIT_AGAIN)
    }
}

impl Engine {
    /// Aborts resource actions that would outlive this engine.
    pub(crate) fn cut_off(&self) {
        self.parts.workers.resources.cut_off();
    }
}
