//! The record of the last writer on a machine's card, and the engine's thread that writes it.
use super::machine::PendingInput;
use super::world::{SimEvent, World};
use latido_core::group_input::GroupInput;
use latido_core::id::GroupSet;
use latido_core::mutation::{Mutation, on};
use latido_core::proofs::{RecordHistory, WriterRecord};

/// How long a write to the card takes, in µs.
const WRITE_TAKES: u64 = 30_000;

/// The file. An image of the card has it too.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) struct SimRecord {
    pub(super) groups: GroupSet,
    /// It was written on a card with another serial number.
    pub(super) is_from_other_card: bool,
    pub(super) stop: RecordedStop,
}

/// How the daemon has stopped since it wrote the file.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
pub(super) enum RecordedStop {
    /// It has not, or only for a reboot.
    #[default]
    None,
    ByHand,
    /// By hand, and the machine has been off since.
    SwitchedOff,
}

impl SimRecord {
    pub(super) fn power_off(&mut self) {
        if self.stop == RecordedStop::ByHand {
            self.stop = RecordedStop::SwitchedOff;
        }
    }

    /// The groups that a starting engine recalls. It rewrites the file with them.
    pub(super) fn recall(&mut self) -> GroupSet {
        let history = RecordHistory {
            is_same_card: !self.is_from_other_card,
            was_switched_off: self.stop == RecordedStop::SwitchedOff,
            was_long_alone: false,
        };
        let groups = if history.suggests_image() { GroupSet::EMPTY } else { self.groups };
        *self = SimRecord { groups, ..SimRecord::default() };
        groups
    }
}

impl World {
    /// Begins to write the core's record if it has changed.
    pub(super) fn queue_record(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        let Some(engine) = &mut machine.engine else { return };
        let (record, process) = (engine.cluster.writer_record(), machine.process);
        if std::mem::replace(&mut engine.queued_record, record) != record {
            self.schedule(self.now + WRITE_TAKES, SimEvent::Recorded { node, process, record });
        }
    }

    pub(super) fn write_record(&mut self, (node, process): (usize, u64), record: WriterRecord) {
        let machine = &mut self.machines[node];
        if machine.process != process {
            return;
        }
        let stale = if on(Mutation::KeepsRecord) { machine.record.groups.0 } else { 0 };
        machine.record.groups = GroupSet(record.kept.0 | stale);
        for group in record.withdrawn.iter() {
            self.enqueue(node, PendingInput::Group(group, GroupInput::Withdrawn(record.round)));
        }
    }

    /// Notes the daemon's orderly stop.
    pub(super) fn end_record(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        if let Some(engine) = &machine.engine {
            let stop = if machine.is_rebooting { RecordedStop::None } else { RecordedStop::ByHand };
            let groups = engine.cluster.writer_record().kept;
            machine.record = SimRecord { groups, stop, ..SimRecord::default() };
        }
    }
}
