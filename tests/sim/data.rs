//! The simulated files of group 0: clients' writes, each node's copy and its record, and the
//! companion that copies them. `data_checker.rs` verifies what is served.
use super::data_checker::WriteLedger;
use super::last_writer::SimRecord;
use super::machine::{PendingInput, RunState};
use super::setup::Setup;
use super::trace::TraceLine;
use super::world::{SimEvent, World};
use latido_core::Bar;
use latido_core::generation::Generation;
use latido_core::id::{JobId, NodeId};
use latido_core::io::Phase;
use latido_core::replica::{Integrity, Replica};
use latido_replication::file::{Arriving, Existing, Provenance, decide};
use latido_replication::rewind::{self, ReplicaHistory, RewindVerdict};
use latido_replication::role::{self, CopyRole, RoleFacts};
use latido_replication::source::Replacement;
use std::collections::BTreeMap;

/// A set of writes, one bit each.
pub(super) type Writes = u128;

/// An event that affects the files.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum DataFault {
    /// A client writes to every node that responds.
    Write,
    /// The owner's directory is replaced with one that has only the first N writes.
    Replace(u32),
    /// A node that is off loses its files and keeps its record.
    Empty(usize),
    /// A powered-off node is reinstalled: it has no record, and some files of its own.
    Reinstall(usize),
    /// An image is taken of a node's files and record.
    TakeImage(usize),
    /// A powered-off node gets the files and the record of its last image.
    RestoreImage(usize),
    /// Blocks or unblocks file replication. Heartbeats are not affected.
    Block(bool),
}

/// One node's files, and the state of its companion.
#[derive(Clone, Debug, Default)]
pub(super) struct SimDisk {
    pub(super) files: Writes,
    /// The writes that the record covers, and when that set last changed.
    pub(super) recorded: Writes,
    pub(super) recorded_at: u64,
    /// Conflict copies.
    pub(super) saved: Writes,
    pub(super) record: Replica,
    /// The newest generation that it knows all nodes to have had, and the writes in it.
    pub(super) shared: (Generation, Writes),
    /// The newest generation that it has sent or received.
    exchanged: Generation,
    /// It has sent or received since its daemon started.
    has_exchanged: bool,
    /// The disk's files were lost, or were never received completely.
    pub(super) incomplete: bool,
    /// Writes that the companion has not noticed yet.
    pub(super) unnoticed: Writes,
    /// The companion has begun to receive while the group's services ran.
    pub(super) received_under_service: bool,
    /// The companion watches the files, and sends them.
    sends: bool,
    /// An epoch has been opened for the current ownership.
    has_epoch: bool,
    /// The node that it receives from.
    source: Option<usize>,
    /// When its copy was last complete.
    level_at: Option<u64>,
}

impl SimDisk {
    fn history(&self) -> ReplicaHistory {
        ReplicaHistory { replica: self.record, shared: self.shared.0, exchanged: self.exchanged }
    }

    /// Applies the sender's version of some files. Clients here only ever add files.
    fn commit(&mut self, theirs: Writes, part: Writes) {
        for (files, existing, arriving) in [
            (self.files & !theirs & part, Existing::File(Provenance::Local), Arriving::Nothing),
            (theirs & !self.files & part, Existing::Nothing, Arriving::File),
        ] {
            let decision = decide(existing, arriving, false);
            let only = |applies: bool| if applies { files } else { 0 };
            self.saved |= only(decision.save.is_some());
            self.files = self.files & !only(decision.delete) | only(decision.install);
        }
    }
}

/// The files in a simulated cluster.
#[derive(Clone, Debug, Default)]
pub(super) struct SimData {
    pub(super) disks: Vec<SimDisk>,
    images: BTreeMap<usize, (SimDisk, SimRecord)>,
    pub(super) blocked_since: Option<u64>,
    pub(super) ledger: WriteLedger,
}

impl World {
    /// Enables file replication for group 0. All nodes start without files. `waits` corresponds to
    /// `when_unsure = "wait"`.
    pub fn copy_files(&mut self, waits: bool) {
        let disk =
            SimDisk { record: Replica { waits, ..Replica::default() }, ..SimDisk::default() };
        self.data.disks = vec![disk; self.setup.nodes];
        self.trace.quiet = true;
        self.schedule(self.now, SimEvent::Companions);
    }

    /// How many of the acknowledged writes a node has in place, and how many as conflict copies.
    pub fn writes_on(&self, node: usize) -> (u32, u32) {
        let disk = &self.data.disks[node];
        (disk.files.count_ones(), disk.saved.count_ones())
    }

    pub(super) fn apply_to_data(&mut self, fault: DataFault) {
        match fault {
            DataFault::Write => self.serving(0).into_iter().for_each(|node| _ = self.write(node)),
            DataFault::Replace(kept) => {
                self.serving(0).into_iter().for_each(|node| self.replace_files(node, kept))
            }
            DataFault::Block(true) => _ = self.data.blocked_since.get_or_insert(self.now),
            DataFault::Block(false) => self.data.blocked_since = None,
            DataFault::TakeImage(node) => {
                let image = SimDisk { unnoticed: 0, ..self.data.disks[node].clone() };
                self.data.images.insert(node, (image, self.machines[node].record));
            }
            DataFault::Empty(node) | DataFault::Reinstall(node) | DataFault::RestoreImage(node)
                if self.machines[node].on => {}
            DataFault::RestoreImage(node) => {
                if let Some((image, record)) = self.data.images.get(&node) {
                    // A node that waits is judged for its lone starts. It could not tell an image
                    // on the same card from the truth (docs/copies.md).
                    let is_from_other_card = image.record.waits;
                    self.machines[node].record = SimRecord { is_from_other_card, ..*record };
                    self.rewind_disk(node, SimDisk { recorded_at: self.now, ..image.clone() });
                }
            }
            DataFault::Empty(node) => {
                let disk = &mut self.data.disks[node];
                if disk.files != 0 && disk.record.integrity.is_whole() {
                    // Mark it as damaged now, as the check at the next start would.
                    disk.record.integrity = Integrity::Damaged;
                    self.lose_disk(node);
                }
            }
            DataFault::Reinstall(node) => {
                self.machines[node].record = SimRecord::default();
                let disk = &mut self.data.disks[node];
                let Replica { waits, .. } = disk.record;
                disk.record =
                    Replica { integrity: Integrity::Foreign, waits, ..Replica::default() };
                (disk.shared, disk.exchanged, disk.has_exchanged) = Default::default();
                self.data.ledger.destroyed |= std::mem::take(&mut disk.saved);
                self.lose_disk(node);
            }
        }
    }

    /// Returns the write, or nothing if the node has not acknowledged it.
    pub(super) fn write(&mut self, node: usize) -> Writes {
        let runs = self.machines[node].services[0].runs == RunState::All;
        let Some(write) = runs.then(|| self.acknowledge(node)).flatten() else { return 0 };
        self.trace.push(self.now, node, TraceLine::Files("writes", write));
        let disk = &mut self.data.disks[node];
        disk.files |= write;
        disk.unnoticed |= write;
        write
    }

    fn replace_files(&mut self, node: usize, kept: u32) {
        let disk = &mut self.data.disks[node];
        let removed = disk.files >> kept << kept;
        let found = if kept == 0 { Replacement::Empty } else { Replacement::SameDisk };
        if found.has_vanished(removed != 0, false) {
            disk.record.integrity = Integrity::Damaged;
            // End all sessions; a new one compares the records first.
            self.data.disks.iter_mut().for_each(|disk| disk.source = None);
            self.lose_disk(node);
            self.report_replica(node);
        } else {
            disk.files ^= removed;
            disk.unnoticed |= removed;
            self.data.ledger.delete(removed);
        }
    }

    /// Reports the node's copy to its newly started core. `first`: this is not an engine restart.
    pub(super) fn data_revive(&mut self, node: usize, first: bool) {
        let Some(disk) = self.data.disks.get_mut(node) else { return };
        (disk.sends, disk.has_epoch, disk.source, disk.level_at) = (false, false, None, None);
        disk.record.follows = false;
        disk.record.sure &= !first;
        if first && std::mem::take(&mut disk.has_exchanged) {
            // The record on disk has only this upper bound.
            disk.exchanged = disk.record.generation;
        }
        self.data.ledger.started(node, first);
        self.report_replica(node);
    }

    /// Handles a power loss, which leaves the last writes unrecorded.
    pub(super) fn data_power_off(&mut self, node: usize) {
        if let Some(disk) = self.data.disks.get_mut(node) {
            let unnoticed = std::mem::take(&mut disk.unnoticed);
            self.leave_unrecorded(node, unnoticed);
        }
    }

    /// Updates the copy's record before the group's services start.
    pub(super) fn data_begins(&mut self, node: usize) {
        let epoch = self.epoch();
        let disk = &mut self.data.disks[node];
        let was_whole = disk.record.integrity.is_whole();
        disk.record.serve(epoch);
        if !was_whole && disk.record.integrity.is_whole() {
            self.begin_anew(node);
        }
        let disk = &mut self.data.disks[node];
        (disk.sends, disk.source, disk.level_at) = (true, None, None);
        self.report_replica(node);
    }

    /// Copies the remaining changes after the group's services have stopped.
    pub(super) fn data_ended(&mut self, node: usize) {
        if !self.data.disks[node].sends {
            return;
        }
        self.notice(node);
        for other in 0..self.setup.nodes {
            self.copy_all(node, other);
        }
        if (0..self.setup.nodes).any(|other| self.hears(node, other)) {
            self.data.disks[node].record.last_owner = false;
        }
        self.report_replica(node);
    }

    /// Handles the core's request to copy the files before a switchover.
    pub(super) fn copy_first(&mut self, node: usize, to: NodeId, job: JobId) {
        let at = self.now + self.random.between(100, self.setup.dead);
        let process = self.machines[node].process;
        self.schedule(at, SimEvent::CopiedFirst { node, process, to: to.index(), job });
    }

    pub(super) fn copied_first(&mut self, (node, process): (usize, u64), to: usize, job: JobId) {
        if self.machines[node].process == process {
            self.notice(node);
            let all = self.copy_all(node, to);
            self.enqueue(node, PendingInput::Copied { job, all });
        }
    }

    /// Runs one step of a random subset of the companions.
    pub(super) fn run_companions(&mut self) {
        for node in 0..self.setup.nodes {
            if self.is_working(node) && self.random.chance(500_000) {
                self.run_companion(node);
                self.report_replica(node);
            }
        }
        let next = self.now + self.random.between(1, 2 * self.setup.interval);
        self.schedule(next, SimEvent::Companions);
    }

    fn run_companion(&mut self, node: usize) {
        let Some(group) = self.status(node).map(|status| status.groups[0]) else { return };
        let Some(own) = group.copies.nodes[node] else { return };
        let lag = 10 * self.setup.dead;
        let disk = &mut self.data.disks[node];
        disk.record.sure = own.sure;
        disk.record.replicated |= own.replicated;
        disk.record.provisional &= !(own.sure && group.local == Phase::Running);
        disk.record.follows = disk.level_at.is_some_and(|at| self.now - at < lag);
        self.notice(node);
        let me = NodeId::new(node).expect("nodes are few");
        let better = |copy: Option<latido_core::CopyStatus>| match copy?.bar? {
            Bar::Better(node) => Some(node),
            Bar::NotWhole | Bar::Unsure => None,
        };
        let facts = RoleFacts {
            me,
            owner: group.owner,
            is_stopped: group.local == Phase::Stopped,
            better: better(Some(own)),
            is_better: group.copies.nodes.iter().any(|copy| better(*copy) == Some(me)),
        };
        let role = role::choose(facts, |other| self.hears(node, other.index()));
        let disk = &mut self.data.disks[node];
        match role {
            CopyRole::Send => (disk.sends, disk.source, disk.level_at) = (true, None, None),
            CopyRole::StopReceiving => disk.source = None,
            CopyRole::Unchanged => {}
            CopyRole::Receive(source) => {
                disk.received_under_service |=
                    self.machines[node].services[0].runs != RunState::Nothing;
                (disk.sends, disk.has_epoch) = (false, false);
                if !self.copy_all(source.index(), node) {
                    self.connect(source.index(), node, own.yields);
                }
            }
        }
    }

    /// Connects a receiver to the sender and copies some of the files.
    fn connect(&mut self, from: usize, to: usize, yields: bool) {
        self.data.disks[to].source = None;
        let (theirs, ours) = (self.data.disks[from].record, self.data.disks[to].record);
        if !self.reaches(from, to) || role::is_protected(&ours, &theirs) && !yields {
            return;
        }
        if theirs.integrity != Integrity::Complete {
            let epoch = self.epoch();
            self.data.disks[from].record.accept(epoch);
            self.begin_anew(from);
            self.report_replica(from);
        }
        let (ours, theirs) = (self.data.disks[to].history(), self.data.disks[from].history());
        match rewind::judge(&ours, &theirs, yields) {
            RewindVerdict::Receive | RewindVerdict::CatchUp => {}
            RewindVerdict::SaveAll => {
                self.data.disks[to].shared = Default::default();
                self.data.ledger.secured = 0;
            }
            RewindVerdict::Overrule => {
                return rewind::overrule(&mut self.data.disks[to].record, &theirs.replica);
            }
        }
        let part = Writes::from(self.random.bits()) << 64 | Writes::from(self.random.bits());
        let (source, now) = (self.data.disks[from].clone(), self.now);
        let disk = &mut self.data.disks[to];
        disk.record.overwrite(&source.record);
        disk.incomplete |= !disk.record.integrity.is_whole();
        (disk.recorded, disk.recorded_at) = (disk.recorded & source.recorded, now);
        disk.commit(source.files, part);
        (disk.source, disk.level_at) = (Some(from), None);
        self.trace.push(now, to, TraceLine::Files("begins to receive", disk.files));
    }

    /// Copies everything if `to` is connected to `from`. Returns true on success.
    fn copy_all(&mut self, from: usize, to: usize) -> bool {
        if self.data.disks[to].source != Some(from) || !self.reaches(from, to) {
            return false;
        }
        let (source, now) = (self.data.disks[from].clone(), self.now);
        let disk = &mut self.data.disks[to];
        if !source.record.generation.contains(&disk.record.generation) {
            return false;
        }
        if (disk.files, disk.recorded) != (source.files, source.recorded) {
            disk.commit(source.files, Writes::MAX);
            (disk.recorded, disk.recorded_at) = (source.recorded, now);
            self.trace.push(now, to, TraceLine::Files("has received", disk.files));
        }
        disk.record.received(&source.record);
        (disk.incomplete, disk.level_at, disk.record.follows) = (false, Some(now), true);
        let generation = source.record.generation;
        for node in [from, to] {
            let disk = &mut self.data.disks[node];
            (disk.exchanged, disk.has_exchanged) = (generation, true);
        }
        if self.data.disks.iter().all(|disk| disk.exchanged == generation) {
            for node in [from, to] {
                self.data.disks[node].shared = (generation, source.recorded);
            }
        }
        self.report_replica(to);
        true
    }

    /// Lets the companion detect new writes.
    fn notice(&mut self, node: usize) {
        let epoch = self.epoch();
        let disk = &mut self.data.disks[node];
        if std::mem::take(&mut disk.unnoticed) != 0 {
            disk.record.write((!std::mem::replace(&mut disk.has_epoch, true)).then_some(epoch));
            (disk.recorded, disk.recorded_at) = (disk.files, self.now);
            self.report_replica(node);
        }
    }

    /// Marks an incomplete copy as complete.
    fn begin_anew(&mut self, node: usize) {
        let disk = &mut self.data.disks[node];
        (disk.incomplete, disk.has_epoch) = (false, false);
        (disk.recorded, disk.recorded_at) = (disk.files, self.now);
    }

    fn report_replica(&mut self, node: usize) {
        let disk = &self.data.disks[node];
        let replica = Replica { conflicts: disk.saved != 0, ..disk.record };
        if self.data.ledger.note_reported(node, replica) {
            self.enqueue(node, PendingInput::Replica { group: Setup::group(0), replica });
        }
    }

    fn epoch(&mut self) -> u32 {
        self.random.bits() as u32
    }

    pub(super) fn is_working(&self, node: usize) -> bool {
        let machine = &self.machines[node];
        machine.runs() && !machine.frozen && machine.engine.is_some()
    }

    /// Whether files can be transferred from node `from` to node `to`.
    fn reaches(&mut self, from: usize, to: usize) -> bool {
        let cut = !self.connects(0, from, to) || !self.connects(0, to, from);
        let open = !cut && self.data.blocked_since.is_none() && self.data.disks[from].sends;
        open && from != to && self.is_working(from) && self.is_working(to)
    }

    /// Whether `node` considers `other` alive.
    pub(super) fn hears(&self, node: usize, other: usize) -> bool {
        let id = NodeId::new(other).expect("nodes are few");
        let engine = self.machines[node].engine.as_ref();
        node != other && engine.is_some_and(|engine| engine.cluster.hears(id))
    }
}
