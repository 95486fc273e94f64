//! Hooks for file sync between the nodes of a group: the copier is notified before the group starts
//! on this node, and after it was stopped.
//!
//! Nothing of another node may be written here once a service of the group runs; and what the
//! service wrote last has to arrive before it runs elsewhere.
use super::Resources;
use super::worker::{ScriptAbort, Worker};
use std::time::Duration;

/// Which of the two.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum DataPhase {
    /// The group starts here.
    Begins,
    /// It was stopped here.
    Ended,
}

/// Waits until what is to be done at that moment is done: for the group of this name, at most so
/// long, and only until the last one says that there are other things to do.
pub(super) type DataHook = Box<dyn Fn(&str, DataPhase, Duration, &dyn Fn() -> bool) + Send + Sync>;

/// A start does not wait longer for a companion that hangs.
const START_WAIT: Duration = Duration::from_secs(2);

impl Resources {
    /// Whoever copies the groups' files is told from now on.
    pub fn tell_carrier(
        &self,
        carrier: impl Fn(&str, DataPhase, Duration, &dyn Fn() -> bool) + Send + Sync + 'static,
    ) {
        // The first one stays: an engine has one companion for this.
        let _ = self.shared.carrier.set(Box::new(carrier));
    }
}

impl Worker {
    /// Before the first resource is started.
    pub(super) fn data_begins(&self) {
        self.tell_carrier(DataPhase::Begins, START_WAIT, ScriptAbort::OnStop);
    }

    /// After the last one was stopped; `ran`: it had been started here.
    pub(super) fn data_ended(&self, ran: bool) {
        // Whoever has lost the lease has no time, and others may have begun.
        if ran && !self.killed {
            let limit = self.group.resources.iter().map(|resource| resource.stop_timeout).max();
            self.tell_carrier(DataPhase::Ended, limit.unwrap_or(START_WAIT), ScriptAbort::OnQuit);
        }
    }

    fn tell_carrier(&self, moment: DataPhase, limit: Duration, abort: ScriptAbort) {
        if let Some(carrier) = self.shared.carrier.get() {
            carrier(&self.group.name, moment, limit, &|| abort.is_due(&self.slots));
        }
    }
}
