//! Random days of a group on a replicated disk of nodes 0 and 1, under every quorum rule.
//!
//! The invariants (rules 19 to 22): that of `disk_checker.rs`; and after a single failure, or when
//! everything works again and any split brain is resolved, writes continue without a person.
use crate::disk::{SimCard, SimDisks, SimDrbd};
use crate::disk_checker::DiskLedger;
use crate::fault::Fault;
use crate::last_writer::SimRecord;
use crate::random::Random;
use crate::setup::Setup;
use crate::swarm::{Summary, run_with};
use crate::world::{Violation, World};
use latido_core::Rule;
use latido_core::io::Command;
use latido_core::outdating::{CopyState, StampVerdict};

const SECOND: u64 = 1_000_000;
/// Writes must resume within this time, in µs. It covers the pauses after failed starts.
const RECOVERY: u64 = 180 * SECOND;

struct DiskDay<'a> {
    world: &'a mut World,
    disks: SimDisks,
    ledger: DiskLedger,
    /// From when clients reach each node.
    reachable_from: [u64; 2],
    /// An earlier state of each node's card.
    images: [(SimCard, SimRecord); 2],
}

impl DiskDay<'_> {
    fn run_for(&mut self, span: u64) -> Result<(), Violation> {
        let end = self.world.now + span;
        while self.world.now < end {
            self.world.run_until(self.world.now + self.world.setup.interval / 2)?;
            if self.disks.step(self.world) {
                self.ledger.reset();
            }
            (0..2).try_for_each(|node| self.write(node))?;
            self.ledger.follow(self.world, &self.disks.copies);
        }
        Ok(())
    }

    fn await_write(&mut self, after: &str) -> Result<(), Violation> {
        let (before, end) = (self.ledger.acknowledged, self.world.now + RECOVERY);
        while self.ledger.acknowledged == before {
            if self.world.now > end {
                let what = format!("nothing is written after {after}: {:?}", self.disks.copies);
                return Err(self.world.violation(what));
            }
            self.run_for(SECOND)?;
        }
        Ok(())
    }

    fn has_split_brain(&self) -> bool {
        self.disks.copies.iter().all(|copy| copy.card.state == CopyState::Ahead)
            || self.disks.copies.iter().any(|copy| copy.verdict == StampVerdict::Diverged)
    }

    fn write(&mut self, node: usize) -> Result<(), Violation> {
        let world = &*self.world;
        let is_reached = world.machines[node].runs() && world.now >= self.reachable_from[node];
        if self.disks.is_writable(node) && is_reached {
            let checked = self.ledger.check(world.setup.rule, &self.disks.copies, node);
            checked.map_err(|what| world.violation(what))?;
            self.ledger.acknowledged += 1;
            self.disks.write(self.world, node);
        }
        Ok(())
    }

    /// `latido volume resolve`: keeps the copy that is in use, or else the one with more writes.
    fn resolve(&mut self) {
        let rank = |node: &usize| {
            (self.disks.copies[*node].is_primary, self.disks.copies[*node].card.writes)
        };
        let kept = (0..2).max_by_key(rank).unwrap_or_default();
        self.disks.copies[1 - kept].make_blank();
        self.disks.copies[kept].is_held = false;
        self.ledger.acknowledged = self.disks.copies[kept].card.writes;
    }

    fn cut(&mut self, one: usize, others: std::ops::Range<usize>, links: usize) {
        for (from, to) in others.flat_map(|other| [(one, other), (other, one)]) {
            (0..links).for_each(|link| self.world.apply(Fault::Cut { link, from, to, cut: true }));
        }
    }

    fn restart(&mut self, machine: usize) -> Result<(), Violation> {
        self.world.apply(Fault::PowerOff(machine));
        self.run_for(SECOND)?;
        self.world.apply(Fault::PowerOn(machine));
        Ok(())
    }

    /// The node loses all its cables, or is suspended. It can notice either.
    fn cut_off(&mut self, node: usize, suspends: bool) {
        if self.disks.is_connected && self.world.hears(node, 1 - node) {
            self.ledger.note_cut_off(self.world, node);
        }
        if suspends {
            return self.world.apply(Fault::Suspend(node, false));
        }
        (0..2).for_each(|link| self.world.apply(Fault::Carrier(node, link, false)));
        self.world.apply(Fault::Able(node, 0, false));
        self.reachable_from[node] = u64::MAX;
    }

    /// A node's card dies, and it boots from an image, perhaps during a blackout.
    fn restore(&mut self, node: usize, random: &mut Random) -> Result<(), Violation> {
        self.world.apply(Fault::PowerOff(node));
        if random.chance(400_000) {
            self.restart(1 - node)?;
        }
        self.run_for(random.between(1, 20) * SECOND)?;
        // A fence may have switched it on again.
        loop {
            self.world.apply(Fault::PowerOff(node));
            self.run_for(SECOND)?;
            if !self.world.machines[node].on {
                break;
            }
        }
        (self.disks.copies[node].card, self.world.machines[node].record) = self.images[node];
        self.ledger.note_image(node);
        self.world.apply(Fault::PowerOn(node));
        Ok(())
    }

    /// Causes one failure. Returns whether a healthy cluster must survive it.
    fn fail(&mut self, random: &mut Random) -> Result<bool, Violation> {
        let (node, machines) = (random.index(2), self.world.machines.len());
        let has_no_witness = self.world.setup.rule == Rule::AssumeDead;
        if random.chance(300_000) {
            self.images[node] =
                (self.disks.copies[node].card.at_boot(), self.world.machines[node].record);
        }
        match random.below(if has_no_witness { 18 } else { 13 }) {
            0 | 1 => self.world.apply(Fault::PowerOff(node)),
            2 => self.restart(node)?,
            3 | 4 => self.cut(0, 1..2, 2),
            5 => self.cut(0, 1..2, 1),
            6 => self.cut(node, 0..machines, 2),
            13 | 14 => {
                self.cut(node, 0..machines, 2);
                self.reachable_from[node] = u64::MAX;
            }
            7 => self.world.apply(Fault::Command(node, Command::Shutdown)),
            8 => (0..2).for_each(|node| self.world.apply(Fault::Revive(node))),
            choice @ (9 | 10) => {
                self.world.apply(Fault::PowerOff(1 - node));
                self.restart(node)?;
                if choice == 10 {
                    (2..machines).try_for_each(|voter| self.restart(voter))?;
                }
                return Ok(choice == 9 && machines > 2);
            }
            11 | 12 if self.disks.is_connected => {
                return self.restore(node, random).map(|()| false);
            }
            11 | 12 => self.reconnect(node),
            15 => self.cut_off(node, random.chance(300_000)),
            _ => {
                self.cut_off(node, random.chance(300_000));
                self.run_for(random.between(1, 20 * SECOND))?;
                self.world.apply(Fault::PowerOff(1 - node));
                self.reconnect(node);
                return Ok(false);
            }
        }
        Ok(true)
    }

    /// Repairs a node's cables, and resumes it. Its peer may be off by now.
    fn reconnect(&mut self, node: usize) {
        for (other, link) in (0..self.world.machines.len()).flat_map(|it| [(it, 0), (it, 1)]) {
            for (from, to) in [(node, other), (other, node)] {
                self.world.apply(Fault::Cut { link, from, to, cut: false });
            }
        }
        (0..2).for_each(|link| self.world.apply(Fault::Carrier(node, link, true)));
        self.world.apply(Fault::Able(node, 0, true));
        self.world.apply(Fault::Resume(node));
        // Clients take a moment to find it again.
        self.reachable_from[node] = self.reachable_from[node].min(self.world.now + SECOND);
    }

    fn repair(&mut self) -> Result<(), Violation> {
        // Repair twice, to restart any node that was still shutting down the first time.
        for _ in 0..2 {
            (0..2).for_each(|node| self.reconnect(node));
            self.world.apply(Fault::RepairAll);
            for node in 0..self.world.setup.nodes {
                let service = self.world.service(node, 0);
                (service.start_takes, service.limit) = (2 * SECOND, 3 * SECOND);
                self.world.apply(Fault::Able(node, 0, node < 2));
            }
            self.run_for(8 * SECOND)?;
        }
        Ok(())
    }

    fn play(&mut self, random: &mut Random) -> Result<(), Violation> {
        self.repair()?;
        // Half of the split brains stay unresolved during the next failures.
        if !self.has_split_brain() || random.chance(500_000) {
            if self.has_split_brain() {
                self.resolve();
            }
            self.await_write("the repair")?;
            self.run_for(2 * SECOND)?;
            if self.fail(random)? && random.chance(700_000) {
                self.run_for(SECOND)?;
                self.await_write("one failure")?;
            }
        }
        for _ in 0..3 {
            self.fail(random)?;
            let longest = [2, 30][random.index(2)] * SECOND;
            self.run_for(random.between(1, longest))?;
        }
        // A cable that is plugged in again shows whether its node knows what it has missed.
        (0..2).for_each(|node| self.reconnect(node));
        self.run_for(10 * SECOND)
    }
}

/// Runs the simulation for one seed.
///
/// # Errors
/// The first [`Violation`].
pub fn run(seed: u64) -> Result<Summary, Violation> {
    let (rule, nodes, witnesses) = match Random::new(seed).index(8) {
        0 | 1 => (Rule::Majority, 2, 1),
        2 => (Rule::Majority, 3, 0),
        3 => (Rule::Majority, 3, 2),
        4 => (Rule::Fencing, 2, 0),
        _ => (Rule::AssumeDead, 2, 0),
    };
    let setup = Setup {
        seed,
        nodes,
        witnesses,
        rule,
        interval: SECOND / 4,
        warn: SECOND,
        dead: 2 * SECOND,
        fence_delay: SECOND,
        drift: vec![0; nodes + witnesses],
        ..Setup::default()
    };
    run_with(setup, |world| {
        let mut random = Random::new(seed ^ 0xd15c);
        world.trace.quiet = true;
        let mut day = DiskDay {
            world,
            disks: SimDisks::new(0),
            ledger: DiskLedger::default(),
            reachable_from: [0; 2],
            images: [(SimDrbd::NEW.card, SimRecord::default()); 2],
        };
        (0..4).try_for_each(|_| day.play(&mut random))
    })
}
