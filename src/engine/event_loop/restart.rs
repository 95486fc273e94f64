//! The end of an engine that another one follows, with another configuration: until that one
//! speaks, the peers hear nothing.
use super::Engine;
use crate::EXIT_AGAIN;
use latido_core::time::{Duration, Instant};

/// So long at most it is waited for a heartbeat.
const SOON: Duration = Duration::from_millis(100);

/// When to leave.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct ExitTimer {
    /// At the latest; `None`: it is not wanted.
    latest: Option<Instant>,
    /// When the last frame left.
    pub(super) sent: Instant,
}

impl ExitTimer {
    /// Another engine is to follow.
    pub(super) fn wish(&mut self, now: Instant, interval: Duration) {
        self.latest.get_or_insert(now + interval.min(SOON));
    }

    /// The exit code, if it is time: right after a heartbeat, so that the next engine has the
    /// longest time until it is missed.
    pub(super) fn exit(&self, now: Instant) -> Option<u8> {
        let due = self.latest.is_some_and(|latest| self.sent == now || now >= latest);
        due.then_some(EXIT_AGAIN)
    }
}

impl Engine {
    /// Ends what would go on without us.
    pub(crate) fn cut_off(&self) {
        self.parts.resources.cut_off();
    }
}
