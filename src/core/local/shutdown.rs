//! The shutdown of a node: it stops its groups, sends goodbye frames, and exits.
use crate::effects::Effects;
use crate::io::Output;
use crate::local::LocalNode;

/// How many goodbye frames are sent, in case some are lost.
const GOODBYES: u8 = 3;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) enum ShutdownStep {
    Running,
    StoppingGroups,
    /// Sending goodbyes, with the number of frames that are left.
    Goodbyes(u8),
    Exited,
}

impl LocalNode {
    pub(crate) fn shut_down(&mut self, fx: &mut Effects) {
        let step = self.shutdown.edit(fx);
        if *step == ShutdownStep::Running {
            *step = ShutdownStep::StoppingGroups;
        }
    }

    pub(crate) fn is_shutting_down(&self) -> bool {
        *self.shutdown != ShutdownStep::Running
    }

    pub(crate) fn is_stopping_groups(&self) -> bool {
        *self.shutdown == ShutdownStep::StoppingGroups
    }

    pub(crate) fn begin_goodbyes(&mut self, fx: &mut Effects) {
        self.shutdown.set(ShutdownStep::Goodbyes(GOODBYES), fx);
    }

    pub(crate) fn is_saying_goodbye(&self) -> bool {
        matches!(*self.shutdown, ShutdownStep::Goodbyes(_) | ShutdownStep::Exited)
    }

    pub(crate) fn count_goodbye(&mut self) {
        if let ShutdownStep::Goodbyes(left) = self.shutdown.quietly() {
            *left = left.saturating_sub(1);
        }
    }

    /// Returns the request to exit exactly once, after the last goodbye.
    pub(crate) fn poll_exit(&mut self) -> Option<Output> {
        if *self.shutdown != ShutdownStep::Goodbyes(0) {
            return None;
        }
        *self.shutdown.quietly() = ShutdownStep::Exited;
        Some(Output::Exit)
    }
}
