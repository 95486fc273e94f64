//! The reset of this machine for a group that cannot be stopped.
use crate::config::StopFailure;

/// When a reset becomes due.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[repr(u8)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum ResetTiming {
    /// Only if the group would outlast its lease.
    #[default]
    BeforeLeaseEnds,
    /// A stop has failed under [`StopFailure::Reset`].
    Immediate,
}

/// The progress of a reset.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum ResetStep {
    #[default]
    NotDue,
    Due,
    Issued,
    /// The cause went away before the next poll. The reset is still output.
    WasDue,
}

/// The reset state of one group.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct MachineReset {
    timing: ResetTiming,
    step: ResetStep,
}

impl MachineReset {
    pub(super) fn is_immediate(self) -> bool {
        self.timing == ResetTiming::Immediate
    }

    pub(super) fn note_failed_stop(&mut self, policy: StopFailure) {
        self.timing = match policy {
            StopFailure::Reset => ResetTiming::Immediate,
            _ => ResetTiming::BeforeLeaseEnds,
        };
    }

    pub(super) fn note_stopped(&mut self) {
        self.timing = ResetTiming::BeforeLeaseEnds;
    }

    /// Returns whether the reset has just become due.
    pub(super) fn watch(&mut self, is_due: bool) -> bool {
        let before = self.step;
        self.step = match (before, is_due) {
            (ResetStep::NotDue | ResetStep::WasDue, true) => ResetStep::Due,
            (ResetStep::Due, false) => ResetStep::WasDue,
            (ResetStep::Issued, false) => ResetStep::NotDue,
            (unchanged, _) => unchanged,
        };
        self.step == ResetStep::Due && before != ResetStep::Due
    }

    /// Returns true once for each reset that must be output.
    pub(super) fn poll(&mut self) -> bool {
        self.step = match self.step {
            ResetStep::Due => ResetStep::Issued,
            ResetStep::WasDue => ResetStep::NotDue,
            ResetStep::NotDue | ResetStep::Issued => return false,
        };
        true
    }
}
