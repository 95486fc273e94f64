//! The two invariants of a site. They are judged by what has really happened to its machines and
//! cables, not by what the core concludes.
//!
//! 1. A copy that clients reach has every acknowledged write, unless that write's only card was
//!    destroyed, it is a file that there was no time to copy, or the site is *blind*: all links
//!    were lost at a time when neither node could see a fault of its own.
//! 2. If clients reach a node that deserves a proof, the group is served in time.
use super::faults::{CABLE, LAN, MachineFault, PortFault, SiteEvent, SiteFault};
use super::{PairSite, SECOND, SETTLING, SiteLayout};
use crate::data::Writes;
use crate::disk::{DISK, SimDisks};
use crate::machine::{PendingInput, RunState};
use crate::setup::Setup;
use crate::world::Violation;
use latido_core::group_input::GroupInput;
use latido_core::outdating::StampVerdict::Diverged;
use latido_core::outdating::{CopyInput, CopyState};
use std::hash::{Hash, Hasher};

/// The time after the last contact within which the nodes decide who goes on, in µs.
const DECIDING: u64 = 2 * SECOND;
/// How long a standby counts as following after its last copy: `lag`, and the time to notice.
const LAG: u64 = 11 * SECOND;
/// How much longer than the settling a group may stay dark. It covers one failed start.
const PATIENCE: u64 = 20 * SECOND;

/// Why a node deserves a proof.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
enum Merit {
    #[default]
    None,
    /// It was in sync, and nothing has happened to it or its network since.
    InSync,
    /// It has served alone, and neither has its peer caught up nor was it switched off by hand.
    Alone,
}

/// What has really happened.
#[derive(Clone, Debug, Default)]
pub(super) struct SiteTruth {
    pub(super) is_blind: bool,
    merits: [Merit; 2],
    /// When the nodes last had a link, and when they last had the LAN between them.
    contact_at: u64,
    copied_at: u64,
    /// The files that must be served, or the number of writes on the disk.
    files: Writes,
    writes: u64,
    next_write_at: u64,
}

impl SiteTruth {
    pub(super) fn note(&mut self, event: SiteEvent) {
        use MachineFault::{NewCard, PowerOff, Restore};
        let SiteEvent::Fault(fault) = event else { return };
        for (node, merit) in self.merits.iter_mut().enumerate() {
            let keeps = match (*merit, fault) {
                (Merit::InSync, SiteFault::Machine(at, _) | SiteFault::Port(at, _)) => at != node,
                (Merit::Alone, SiteFault::Machine(at, PowerOff | Restore | NewCard)) => at != node,
                (merit, _) => merit == Merit::Alone,
            };
            *merit = if keeps { *merit } else { Merit::None };
        }
    }
}

impl PairSite {
    fn works(&self, node: usize) -> bool {
        self.world.is_working(node)
    }

    fn links(&mut self, link: usize) -> bool {
        link < self.world.setup.links && self.world.link_connects(link, &[0, 1])
    }

    /// Whether the node answers its client, and takes writes.
    fn serves(&self, node: usize) -> bool {
        let machine = &self.world.machines[node];
        machine.runs()
            && self.port_fault(node).is_none()
            && machine.services[0].runs == RunState::All
            && machine.services[0].serves(self.world.now)
            && self.disks.is_none_or(|disks| disks.is_writable(node))
    }

    fn is_in_sync(&mut self) -> bool {
        let is_level = match self.disks {
            Some(disks) => disks.is_connected,
            None => self.world.data.disks.iter().any(|disk| disk.record.follows),
        };
        is_level && self.works(0) && self.works(1) && self.links(LAN)
    }

    /// Whether a node that has just lost its peer can see no fault of its own.
    fn feels_healthy(&self, node: usize) -> bool {
        // A machine whose clock stands still learns of that only from its peer's frames.
        let is_awake =
            self.works(node) || self.machine_fault(node) == Some(MachineFault::PauseClock);
        let had_lan = self.world.now < self.truth.copied_at + 2 * DECIDING;
        let has_router = self.has_router();
        is_awake
            && match self.port_fault(node) {
                None => true,
                Some(PortFault::Unplugged) => false,
                Some(_) => {
                    !has_router
                        || !self.works(node)
                        || self.bounds.layout == SiteLayout::Serial && had_lan
                }
            }
    }

    /// Lets the clients write, and checks the copies that they reach.
    pub(super) fn judge_writes(&mut self) -> Result<(), Violation> {
        let (now, are_up) = (self.world.now, self.works(0) && self.works(1));
        let has_link = self.links(LAN) || self.links(CABLE);
        if has_link && are_up {
            self.truth.contact_at = now;
        }
        if self.links(LAN) && are_up {
            self.truth.copied_at = now;
        }
        // DRBD also brings a node up to date whose daemon is stopped.
        if self.truth.copied_at == now || self.disks.is_some_and(|disks| disks.is_connected) {
            let alone = self.truth.merits.iter_mut().filter(|it| **it == Merit::Alone);
            alone.for_each(|it| *it = Merit::None);
        }
        let is_deciding = now < self.truth.contact_at + DECIDING;
        let is_heard = |site: &mut PairSite, from: usize| {
            (0..site.world.setup.links).any(|link| site.world.connects(link, from, 1 - from))
        };
        let is_unheard = |site: &mut PairSite, node: usize| {
            (!site.works(node) || site.port_fault(node) == Some(PortFault::Deaf))
                && !is_heard(site, 1 - node)
        };
        let is_cut =
            !is_heard(self, 0) && !is_heard(self, 1) || is_unheard(self, 0) || is_unheard(self, 1);
        self.truth.is_blind |=
            is_deciding && is_cut && self.feels_healthy(0) && self.feels_healthy(1);
        if self.truth.is_blind {
            self.world.data.ledger.excuse_all();
        }
        let is_due = now >= self.truth.next_write_at;
        if is_due {
            self.truth.next_write_at = now + if self.disks.is_some() { 0 } else { 2 * SECOND };
        }
        for node in [0, 1].into_iter().filter(|node| self.serves(*node)).collect::<Vec<_>>() {
            let is_whole = match self.disks {
                Some(disks) => disks.copies[node].card.writes >= self.truth.writes,
                None => self.truth.files & !self.world.data.disks[node].files == 0,
            };
            if !is_whole && !self.truth.is_blind {
                return Err(self
                    .world
                    .violation(format!("n{node} serves without acknowledged writes")));
            }
            if let Some(disks) = &mut self.disks {
                disks.write(&mut self.world, node);
                self.truth.writes = disks.copies[node].card.writes;
            } else if is_due {
                let write = self.world.write(node);
                let may_be_unsent = is_deciding && now < self.truth.copied_at + LAG;
                self.truth.files |= if may_be_unsent { 0 } else { write };
            }
        }
        if let [one, other] = &self.world.data.disks[..] {
            self.truth.files |= one.files & other.files;
        }
        Ok(())
    }

    /// The writes that only this node had are gone for good.
    pub(super) fn note_card_lost(&mut self, node: usize) {
        match self.disks {
            Some(disks) => {
                self.truth.writes = self.truth.writes.min(disks.copies[1 - node].card.writes)
            }
            None => self.truth.files &= self.world.data.disks[1 - node].files,
        }
    }

    /// Checks that a settled site serves if it should, and notes which nodes deserve a proof now.
    pub(super) fn judge_settled(&mut self) -> Result<(), Violation> {
        if self.disks.is_none() && self.links(CABLE) && !self.links(LAN) {
            // After a handover over the cable, the old owner gets time to begin following.
            self.run_for(SETTLING / 2)?;
        }
        for node in [0, 1] {
            // Without a router, nothing shows which of the two has the dead port.
            let is_hidden = !self.has_router()
                && self.port_fault(1 - node).is_some_and(|it| it != PortFault::Unplugged);
            self.truth.merits[node] = if is_hidden { Merit::None } else { self.truth.merits[node] };
        }
        // A last writer whose clock stood still takes an old claim of its peer for a new one.
        if (0..2).all(|node| self.machine_fault(node) == Some(MachineFault::PauseClock)) {
            self.truth.merits = [Merit::None; 2];
        }
        let deserves = |node: usize| {
            let is_reached = self.works(node) && self.port_fault(node).is_none();
            is_reached && self.truth.merits[node] != Merit::None
        };
        // An image with writes of its own looks like one side of a split brain (rule 22).
        let is_split = |disks: SimDisks| disks.copies.iter().any(|it| it.verdict == Diverged);
        let is_due = self.faults.is_empty() || !self.truth.is_blind && (0..2).any(deserves);
        if is_due && !self.disks.is_some_and(is_split) {
            self.await_service("although a node deserves a proof")?;
        }
        if self.is_in_sync() {
            self.truth.merits = [Merit::InSync; 2];
            if std::mem::take(&mut self.truth.is_blind) {
                (0..2).for_each(|node| self.note_card_lost(node));
            }
        } else if let Some(node) = (0..2).find(|node| self.serves(*node)) {
            // While DRBD replicates, a stopped daemon could start and find its copy in sync. So
            // only a new contact makes up for a fault.
            let is_alone = self.disks.is_none_or(|disks| !disks.is_connected);
            let merit = if is_alone { Merit::Alone } else { self.truth.merits[node] };
            self.truth.merits = [Merit::None; 2];
            self.truth.merits[node] = merit;
        }
        Ok(())
    }

    /// Checks that a person can have a waiting copy served while the other node is off.
    pub(super) fn judge_order(&self) -> Result<(), Violation> {
        let can_be_served = |node: usize| match self.disks {
            Some(disks) => matches!(
                disks.copies[node].card.state,
                CopyState::Unconfirmed | CopyState::Current | CopyState::Ahead
            ),
            None => self.world.data.disks[node].record.integrity.is_whole(),
        };
        let waits = |node: &usize| {
            self.works(*node)
                && self.port_fault(*node).is_none()
                && !self.serves(*node)
                && !self.world.machines[1 - *node].on
                && can_be_served(*node)
        };
        let Some(node) = (0..2).find(waits) else { return Ok(()) };
        let mut site = self.clone();
        site.truth.is_blind = true;
        site.world.note_command(node, latido_core::io::Command::Force(Default::default()));
        let order = match site.disks {
            Some(_) => PendingInput::Copy(DISK, CopyInput::Accept),
            None => PendingInput::Group(Setup::group(0), GroupInput::Accept),
        };
        site.world.enqueue(node, order);
        site.await_service("although a person has chosen a copy")
    }

    fn await_service(&mut self, although: &str) -> Result<(), Violation> {
        let end = self.world.now + PATIENCE;
        while !self.serves(0) && !self.serves(1) {
            if self.world.now >= end {
                let merits = self.truth.merits;
                return Err(self
                    .world
                    .violation(format!("nothing is served, {although}: {merits:?}")));
            }
            self.run_for(4 * SECOND)?;
        }
        Ok(())
    }

    /// Hashes the truth, and how the copies relate to it.
    pub(super) fn hash_truth(&self, hasher: &mut impl Hasher) {
        (self.truth.is_blind, self.truth.merits).hash(hasher);
        for node in [0, 1] {
            if let Some(disks) = self.disks {
                let (own, theirs) = (disks.copies[node], disks.copies[1 - node].card);
                let card = own.card;
                (card.state, card.doubt, card.unsent > 0, card.was_in_use, own.is_held)
                    .hash(hasher);
                (card.writes < self.truth.writes, card.stamp + 1 < theirs.stamp).hash(hasher);
            } else {
                let (own, theirs) =
                    (&self.world.data.disks[node], &self.world.data.disks[1 - node]);
                let relation = own.record.generation.relation(&theirs.record.generation);
                let order = own.record.decisions.cmp(&theirs.record.decisions);
                (self.truth.files & !own.files == 0, own.record.integrity, order).hash(hasher);
                (own.record.last_owner, format!("{relation:?}")).hash(hasher);
            }
        }
    }
}
