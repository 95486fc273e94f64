//! The checker for the file invariant: an acknowledged write is served from then on. If it was
//! unsent at an unplanned takeover or made on the losing side of a split, it is saved and reported
//! instead.
//!
//! The checker uses the writes that each disk contains, not the generations that the core compares.
use super::data::{SimDisk, Writes};
use super::world::{Violation, World};
use latido_core::generation::Relation;
use latido_core::io::{Command, Event, Phase, StopReason};
use latido_core::limits::VOTERS_MAX;
use latido_core::replica::{Integrity, Replica};

/// How long a node remembers `--force`, in microseconds.
const FORCED: u64 = 10_000_000;

/// The history of the writes.
#[derive(Clone, Debug, Default)]
pub(super) struct WriteLedger {
    acknowledged: Writes,
    /// Writes made on a generation chain that no other node had confirmed.
    provisional: Writes,
    /// Writes that are allowed to be missing from the served files.
    excused: Writes,
    /// Writes that were on a disk that a fault destroyed.
    pub(super) destroyed: Writes,
    /// Writes that all nodes had before one was restored from an image. They must be served, even
    /// if they are excused.
    pub(super) secured: Writes,
    /// When a move was last forced, or a node was last unable to serve or shutting down.
    forced_at: Option<u64>,
    unable_at: [Option<u64>; VOTERS_MAX],
    /// Per node: whether it has heard a peer since its daemon started, and the last record passed
    /// to its core.
    met: [bool; VOTERS_MAX],
    reported: [Option<Replica>; VOTERS_MAX],
    /// Per node: the writes that it lacked when it last started the group.
    lacked: [Writes; VOTERS_MAX],
}

impl WriteLedger {
    /// No copy needs the writes so far, because the nodes could not know of each other's.
    pub(super) fn excuse_all(&mut self) {
        self.excused = self.acknowledged;
    }

    /// Records an engine start. `first`: the whole daemon has started.
    pub(super) fn started(&mut self, node: usize, first: bool) {
        self.reported[node] = None;
        self.met[node] &= !first;
    }

    /// An administrator has deleted these writes.
    pub(super) fn delete(&mut self, writes: Writes) {
        self.excused |= writes;
        self.destroyed |= writes;
    }

    /// Records `replica` as reported to the node's core. Returns whether it has changed.
    pub(super) fn note_reported(&mut self, node: usize, replica: Replica) -> bool {
        self.reported[node].replace(replica) != Some(replica)
    }
}

impl World {
    /// Acknowledges a client's write on `node`. Returns its bit, or `None` if all bits are used.
    pub(super) fn acknowledge(&mut self, node: usize) -> Option<Writes> {
        let (disk, ledger) = (&self.data.disks[node], &mut self.data.ledger);
        let write = ledger.acknowledged.checked_add(1)?;
        let missing = ledger.acknowledged & !disk.files;
        // Writing to a copy that lacks other writes causes a split, and one side will lose. An
        // established copy never loses to that of a reinstalled node.
        let record = &disk.record;
        let damaged = record.integrity == Integrity::Damaged;
        let unconfirmed = !record.integrity.is_whole() && !record.sure;
        let provisional = record.provisional || damaged || unconfirmed;
        ledger.excused |= if provisional { missing & ledger.provisional } else { missing };
        let elsewhere = self.data.disks.iter().fold(0, |all, disk| all | disk.files);
        if missing & elsewhere != 0 || provisional {
            ledger.excused |= write;
        }
        ledger.acknowledged |= write;
        ledger.provisional |= if provisional { write } else { 0 };
        Some(write)
    }

    /// Erases a node's files, and records the loss in the ledger.
    pub(super) fn lose_disk(&mut self, node: usize) {
        let disk = &mut self.data.disks[node];
        let lost = std::mem::take(&mut disk.files);
        (disk.recorded, disk.recorded_at, disk.incomplete) = (0, self.now, true);
        let whole = self.data.disks.iter().filter(|disk| !disk.incomplete);
        let left = whole.fold(0, |all, disk| all | disk.recorded);
        self.data.ledger.excused |= lost & !left;
        self.data.ledger.destroyed |= lost;
    }

    /// Replaces a node's disk with an image, and records the loss in the ledger.
    pub(super) fn rewind_disk(&mut self, node: usize, image: SimDisk) {
        let old = std::mem::replace(&mut self.data.disks[node], image);
        let (disks, ledger) = (&self.data.disks, &mut self.data.ledger);
        let others = || disks.iter().enumerate().filter(|it| it.0 != node).map(|it| it.1);
        ledger.lacked[node] = 0;
        ledger.secured = others().fold(0, |all, disk| all | disk.shared.1 & disk.files);
        ledger.excused |= old.files & !ledger.secured;
        ledger.destroyed |= (old.files | old.saved) & !others().fold(0, |all, it| all | it.files);
    }

    /// Notes that `node` lost power before it recorded `writes`. If another node has already taken
    /// over, they count as made on the losing side of a split.
    pub(super) fn leave_unrecorded(&mut self, node: usize, writes: Writes) {
        let is_up = |other: &usize| {
            let phase = self.status(*other).map(|status| status.groups[0].local);
            *other != node && matches!(phase, Some(Phase::Starting | Phase::Running))
        };
        let lacked = |other: usize| writes & !self.data.disks[other].files;
        let lost = (0..self.setup.nodes).filter(is_up).map(lacked).fold(0, |all, it| all | it);
        self.data.ledger.excused |= lost;
    }

    pub(super) fn note_command(&mut self, node: usize, command: Command) {
        match command {
            Command::Force(_) => self.data.ledger.forced_at = Some(self.now),
            Command::Shutdown => self.data.ledger.unable_at[node] = Some(self.now),
            _ => {}
        }
    }

    /// Checks that no acknowledged write has been lost. Runs after every event.
    pub(super) fn check_files(&mut self) -> Result<(), Violation> {
        for node in 0..self.data.disks.len() {
            if self.data.disks[node].received_under_service {
                return Err(self.violation(format!("n{node} receives under a running service")));
            }
            let machine = &self.machines[node];
            let leaving = machine.engine.as_ref().is_some_and(|engine| engine.cluster.is_leaving());
            if !machine.services[0].able || leaving {
                self.data.ledger.unable_at[node] = Some(self.now);
            }
            self.data.ledger.met[node] |= (0..self.setup.nodes).any(|it| self.hears(node, it));
        }
        // Copies also diverge if the next owner writes after receiving a write but before receiving
        // its generation.
        for (one, other) in
            self.data.disks.iter().flat_map(|one| self.data.disks.iter().map(move |it| (one, it)))
        {
            if one.record.generation.relation(&other.record.generation) == Relation::Diverged {
                self.data.ledger.excused |= one.files ^ other.files;
            }
        }
        let there = self.data.disks.iter().fold(0, |all, disk| all | disk.files | disk.saved);
        let WriteLedger { acknowledged, destroyed, .. } = self.data.ledger;
        match acknowledged & !there & !destroyed {
            0 => Ok(()),
            gone => Err(self.violation(format!("the writes {gone:#b} are on no disk any more"))),
        }
    }

    /// Checks a node's start and stop events for group 0.
    pub(super) fn check_files_at(&mut self, node: usize, event: Event) -> Result<(), Violation> {
        match event {
            _ if self.data.disks.is_empty() => Ok(()),
            Event::Starting(group, _) if group.index() == 0 => self.check_start(node),
            Event::Stopping(group, reason) if group.index() == 0 => self.check_stop(node, reason),
            _ => Ok(()),
        }
    }

    /// Checks that no reachable node that could serve has writes that the starting node lacks.
    pub(super) fn check_start(&mut self, node: usize) -> Result<(), Violation> {
        let (ours, ledger) = (&self.data.disks[node], &self.data.ledger);
        let missing = ledger.acknowledged & !ours.files & !ledger.excused;
        let others = || (0..self.setup.nodes).filter(|other| *other != node);
        if self.is_forced() {
            self.data.ledger.excused |= missing;
            return Ok(());
        }
        for other in others().filter(|other| self.is_ready_for(node, *other)) {
            let theirs = &self.data.disks[other];
            // The last owner's unrecorded writes count too, unless this node was also an owner.
            let last = theirs.record.last_owner && !ours.record.last_owner;
            let same = theirs.record.generation == ours.record.generation;
            let known = if last && same { theirs.files } else { theirs.recorded };
            if missing & known != 0 && !theirs.incomplete {
                let lacks = missing & known;
                return Err(
                    self.violation(format!("n{node} starts without {lacks:#b} of n{other}"))
                );
            }
        }
        let silent =
            |other: usize| self.machines[node].heard[other].1 + self.detection_time() < self.now;
        if ours.incomplete && ours.record.replicated && others().any(silent) {
            return Err(self.violation(format!("n{node} starts on a part of the files, alone")));
        }
        // Rule 20: the last writer goes on without the files that were unsent at its takeover.
        let newly = missing & !if ours.record.last_owner { ledger.lacked[node] } else { 0 };
        if ours.record.waits && !ledger.met[node] && newly != 0 {
            return Err(self.violation(format!("n{node} does not wait, and lacks {newly:#b}")));
        }
        self.data.ledger.lacked[node] = missing;
        // Excuse the writes that are in no record: they were unsent at a takeover.
        let recorded = self.data.disks.iter().fold(0, |all, disk| all | disk.recorded);
        self.data.ledger.excused |= missing & !recorded;
        Ok(())
    }

    fn check_stop(&mut self, node: usize, reason: StopReason) -> Result<(), Violation> {
        let (ours, ledger) = (&self.data.disks[node], &self.data.ledger);
        let long_ago = |at: u64| at + self.detection_time() < self.now;
        match reason {
            StopReason::HandOver
                if self.data.blocked_since.is_some_and(long_ago)
                    && ledger.unable_at[node].is_none_or(long_ago)
                    && !self.is_forced() =>
            {
                Err(self.violation(format!("n{node} stops for a switchover that cannot complete")))
            }
            StopReason::Rival(rival) if self.checker.good_since.is_some() && !self.is_forced() => {
                let theirs = &self.data.disks[rival.index()];
                let more = ours.recorded & !theirs.files & !ledger.excused;
                // A node that has just woken reads frames about files that may be gone by now.
                let settled =
                    [ours.recorded_at, theirs.recorded_at, self.machines[node].awake_since];
                let settled = settled.into_iter().all(long_ago);
                if more != 0 && theirs.files & !ours.files == 0 && settled && !ours.incomplete {
                    return Err(self.violation(format!("n{node} gives way to older files")));
                }
                Ok(())
            }
            _ => Ok(()),
        }
    }

    /// Checks that every write is either served, or excused, saved and reported on every node. Call
    /// this some time after all faults have been repaired.
    pub(super) fn check_served(&self) -> Result<(), Violation> {
        let (disks, ledger) = (&self.data.disks, &self.data.ledger);
        let [owner] = self.serving(0)[..] else {
            return Err(self.violation(format!("g0 is served by {:?}", self.serving(0))));
        };
        let missing = ledger.acknowledged & !disks[owner].files;
        if missing & !ledger.excused != 0 {
            let lacks = missing & !ledger.excused;
            return Err(self.violation(format!("n{owner} serves without {lacks:#b}")));
        }
        let lacks = ledger.secured & !disks[owner].files;
        if lacks != 0 {
            return Err(self.violation(format!("an image has reverted {lacks:#b} on n{owner}")));
        }
        if let Some(node) = disks.iter().position(|disk| disk.files != disks[owner].files) {
            return Err(self.violation(format!("n{node} has other files than n{owner}")));
        }
        let saved = disks.iter().any(|disk| disk.saved != 0);
        for node in 0..self.setup.nodes {
            let copies = self.status(node).map(|status| status.groups[0].copies.nodes);
            let shown = copies.iter().flatten().flatten().any(|copy| copy.conflicts);
            if shown != saved {
                return Err(self.violation(format!("n{node} is wrong about conflict copies")));
            }
        }
        Ok(())
    }

    /// Whether `node` knows the state of `other`'s copy, and `other` could serve.
    fn is_ready_for(&self, node: usize, other: usize) -> bool {
        let long_ago = |at: u64| at + self.detection_time() < self.now;
        let able = self.data.ledger.unable_at[other].is_none_or(long_ago);
        self.hears(node, other) && able && long_ago(self.data.disks[other].recorded_at)
    }

    /// Whether a move was forced in this round. It counts that long, as it may wait for a node.
    fn is_forced(&self) -> bool {
        self.data.ledger.forced_at.is_some()
    }

    /// Marks all forced moves as complete.
    pub(super) fn end_round(&mut self) {
        let now = self.now;
        self.data.ledger.forced_at.take_if(|at| *at + FORCED < now);
    }

    /// The time within which a node either receives a peer's state or declares the peer dead.
    fn detection_time(&self) -> u64 {
        2 * self.setup.dead
    }
}
