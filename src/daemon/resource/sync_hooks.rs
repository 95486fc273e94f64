//! Hooks for file sync between the nodes of a group: the copier is notified before the group starts
//! on this node, and after it was stopped.
//!
//! Incoming replication must stop before a service starts, and its last writes must be replicated
//! before it starts elsewhere.
use super::Resources;
use super::worker::{ScriptAbort, Worker};
use std::time::Duration;

/// The point at which the hook is called.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataPhase {
    /// The group is starting on this node.
    Begins,
    /// The group has stopped on this node.
    Ended,
}

/// Blocks until file sync is ready. Its arguments are the group, the phase, a timeout, and a
/// function that returns true to abort.
pub(super) type DataHook = Box<dyn Fn(&str, DataPhase, Duration, &dyn Fn() -> bool) + Send + Sync>;

/// The limit on how long a hung companion delays a start.
const START_WAIT: Duration = Duration::from_secs(2);

impl Resources {
    /// Sets the hook for file sync. Only the first call has an effect.
    pub fn on_carry(
        &self,
        carrier: impl Fn(&str, DataPhase, Duration, &dyn Fn() -> bool) + Send + Sync + 'static,
    ) {
        let _ = self.shared.carrier.set(Box::new(carrier));
    }
}

impl Worker {
    /// Calls the hook before the first resource starts.
    pub(super) fn data_begins(&self) {
        self.notify_carrier(DataPhase::Begins, START_WAIT, ScriptAbort::OnStop);
    }

    /// Calls the hook after the last resource has stopped. `ran`: the group had been started here.
    pub(super) fn data_ended(&self, ran: bool) {
        // After a lost lease there is no time, and another node may already run the group.
        if ran && !self.killed {
            let limit = self.group.resources.iter().map(|resource| resource.stop_timeout).max();
            self.notify_carrier(DataPhase::Ended, limit.unwrap_or(START_WAIT), ScriptAbort::OnQuit);
        }
    }

    fn notify_carrier(&self, moment: DataPhase, limit: Duration, abort: ScriptAbort) {
        if let Some(carrier) = self.shared.carrier.get() {
            carrier(&self.group.name, moment, limit, &|| abort.is_due(&self.slots));
        }
    }
}
