//! Random days of a group on a replicated disk. Nodes 0 and 1 have a model of DRBD with
//! `fencing resource-and-stonith`, whose handler asks the real core.
//!
//! The invariants (rule 19): a copy that is written has every acknowledged write; and after a
//! single failure, or when everything works again, writes continue without a person.
use crate::fault::Fault;
use crate::machine::{PendingInput, ScriptBehaviour};
use crate::random::Random;
use crate::setup::Setup;
use crate::swarm::{Summary, run_with};
use crate::world::{Violation, World};
use latido_core::Rule;
use latido_core::id::{GroupSet, NodeId};
use latido_core::io::{Command, NodeState, Phase};
use latido_core::outdating::{Answer, DiskReply, Request, SoloWrite, Step};
use latido_core::wire::NameHash;

const DISK: NameHash = NameHash(7);
const SECOND: u64 = 1_000_000;
/// Writes must resume within this time, in µs. It covers the pauses after failed starts.
const RECOVERY: u64 = 180 * SECOND;

/// DRBD's state of a disk. Only `UpToDate` does not survive a power cut.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
enum SimDiskState {
    #[default]
    Consistent,
    UpToDate,
    /// Up to date, and the peer is known to be outdated.
    Ahead,
    Outdated,
}

#[derive(Clone, Copy, Debug, Default)]
struct SimDrbd {
    writes: u64,
    state: SimDiskState,
    is_primary: bool,
    /// The engine that knows the disk, and what it has been given.
    process: Option<u64>,
    in_sync: bool,
    request: Option<Request>,
}

struct DiskDay<'a> {
    world: &'a mut World,
    copies: [SimDrbd; 2],
    acknowledged: u64,
    requests: u32,
}

fn id(node: usize) -> NodeId {
    NodeId::new(node).expect("nodes are few")
}

impl DiskDay<'_> {
    fn run_for(&mut self, span: u64) -> Result<(), Violation> {
        let end = self.world.now + span;
        while self.world.now < end {
            self.world.run_until(self.world.now + self.world.setup.interval / 2)?;
            let is_connected = self.replicate();
            for node in [0, 1] {
                self.run_node(node, is_connected);
                self.write(node, is_connected)?;
            }
        }
        Ok(())
    }

    fn await_write(&mut self, after: &str) -> Result<(), Violation> {
        let (before, end) = (self.acknowledged, self.world.now + RECOVERY);
        while self.acknowledged == before {
            if self.world.now > end {
                let what = format!("nothing is written after {after}: {:?}", self.copies);
                return Err(self.world.violation(what));
            }
            self.run_for(SECOND)?;
        }
        Ok(())
    }

    /// Resynchronises the disks over link 0. Returns whether they are connected.
    fn replicate(&mut self) -> bool {
        let world = &mut *self.world;
        let sends =
            |node: usize| world.machines[node].on && !world.network.wire(0, node, 1 - node).cut;
        let is_connected = [0, 1].into_iter().all(sends);
        let source = self.copies.into_iter().find(|copy| copy.state == SimDiskState::Ahead);
        for copy in self.copies.iter_mut().filter(|_| is_connected) {
            (copy.writes, copy.state) = (source.unwrap_or(*copy).writes, SimDiskState::UpToDate);
        }
        is_connected
    }

    fn write(&mut self, node: usize, is_connected: bool) -> Result<(), Violation> {
        let copy = self.copies[node];
        if !copy.is_primary || !is_connected && copy.state != SimDiskState::Ahead {
            return Ok(());
        }
        if copy.writes != self.acknowledged {
            let lost = self.acknowledged - copy.writes;
            return Err(self
                .world
                .violation(format!("n{node} serves a copy without {lost} writes")));
        }
        self.acknowledged += 1;
        self.copies[node].writes += 1;
        self.copies[1 - node].writes += u64::from(is_connected);
        Ok(())
    }

    fn send(&mut self, node: usize, step: Step) {
        self.world.enqueue(node, PendingInput::Disk(step));
    }

    /// One step of a node's DRBD and of the engine's thread for it.
    fn run_node(&mut self, node: usize, is_connected: bool) {
        let (mut copy, process) = (self.copies[node], self.world.machines[node].process);
        let phase = self.world.status(node).map(|status| status.groups[0].local);
        let owns = matches!(phase, Some(Phase::Starting | Phase::Running));
        let is_released = copy.is_primary && !owns && !is_connected;
        if copy.state == SimDiskState::UpToDate && (is_released || !self.world.machines[node].on) {
            copy.state = SimDiskState::Consistent;
        }
        copy.is_primary &= owns;
        if phase.is_some() && copy.process.replace(process) != Some(process) {
            (copy.in_sync, copy.request) = (false, None);
            self.send(node, Step::Disk(DISK, GroupSet::first(1)));
            self.send(node, Step::in_sync(DISK, id(node), false));
        } else if phase.is_some() {
            self.fence(node, &mut copy, owns, is_connected);
            copy.is_primary =
                owns && (copy.is_primary || is_connected || copy.state == SimDiskState::Ahead);
        }
        self.world.service(node, 0).start =
            if copy.is_primary { ScriptBehaviour::Works } else { ScriptBehaviour::Fails };
        self.copies[node] = copy;
    }

    /// The `fence-peer` handler, and the answer to the peer's.
    fn fence(&mut self, node: usize, copy: &mut SimDrbd, owns: bool, is_connected: bool) {
        let (peer, Some(engine)) = (id(1 - node), &self.world.machines[node].engine) else {
            return;
        };
        let Some(disk) = engine.cluster.disks().first() else { return };
        let (exchange, votes) = (disk.peers[peer.index()], engine.cluster.copy_votes(disk, peer));
        let theirs = engine.cluster.status().nodes[peer.index()];
        let is_gone = match self.world.setup.rule {
            Rule::Fencing => theirs.proof.is_some() || theirs.state == NodeState::Left,
            _ => !engine.cluster.hears(peer),
        };
        let write = match copy.state {
            _ if is_connected || !owns => None,
            SimDiskState::UpToDate if copy.is_primary => Some(SoloWrite::Continue),
            SimDiskState::UpToDate => Some(SoloWrite::TakeOver),
            SimDiskState::Consistent => {
                Some(SoloWrite::ColdStart).filter(|it| votes.expected.permits(*it))
            }
            SimDiskState::Ahead | SimDiskState::Outdated => None,
        };
        if let Some(write) =
            write.filter(|_| copy.request.is_some() && exchange.ours == copy.request)
            && (exchange.reply == DiskReply::Given(Answer::Outdated)
                || is_gone && votes.granted.permits(write))
        {
            copy.state = SimDiskState::Ahead;
        }
        if let Some(request) =
            exchange.theirs.filter(|_| !is_connected && !exchange.answer.is_final())
        {
            let answer = match copy.state {
                _ if copy.is_primary => Answer::Primary,
                SimDiskState::Ahead => Answer::Ahead,
                _ if write.is_some() => Answer::Pending,
                _ => {
                    copy.state = SimDiskState::Outdated;
                    Answer::Outdated
                }
            };
            self.send(node, Step::Answer(DISK, peer, request.number, answer));
        }
        let written = copy.state == SimDiskState::Ahead;
        let in_sync = is_connected || copy.in_sync && !written;
        if std::mem::replace(&mut copy.in_sync, in_sync) != in_sync {
            self.send(node, Step::in_sync(DISK, id(node), in_sync));
        }
        self.requests += 1;
        let number = copy.request.map_or(self.requests, |request| request.number);
        let request = (written || write.is_some()).then_some(Request { number, written });
        if std::mem::replace(&mut copy.request, request) != request {
            self.send(node, Step::Ask(DISK, peer, request));
        }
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

    /// Causes one failure. Returns whether a healthy cluster must survive it.
    fn fail(&mut self, random: &mut Random) -> Result<bool, Violation> {
        let (node, machines) = (random.index(2), self.world.machines.len());
        match random.below(11) {
            0 | 1 => self.world.apply(Fault::PowerOff(node)),
            2 => self.restart(node)?,
            3 | 4 => self.cut(0, 1..2, 2),
            5 => self.cut(0, 1..2, 1),
            6 => self.cut(node, 0..machines, 2),
            7 => self.world.apply(Fault::Command(node, Command::Shutdown)),
            8 => (0..2).for_each(|node| self.world.apply(Fault::Revive(node))),
            choice => {
                self.world.apply(Fault::PowerOff(1 - node));
                self.restart(node)?;
                if choice == 10 {
                    (2..machines).try_for_each(|voter| self.restart(voter))?;
                }
                return Ok(choice == 9 && machines > 2);
            }
        }
        Ok(true)
    }
}

/// Runs the simulation for one seed.
///
/// # Errors
/// The first [`Violation`].
pub fn run(seed: u64) -> Result<Summary, Violation> {
    let [nodes, witnesses] = [[2, 1], [2, 1], [3, 0], [3, 2], [2, 0]][Random::new(seed).index(5)];
    let setup = Setup {
        seed,
        nodes,
        witnesses,
        rule: if nodes + witnesses == 2 { Rule::Fencing } else { Rule::Majority },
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
        let mut day = DiskDay { world, copies: Default::default(), acknowledged: 0, requests: 0 };
        for _ in 0..4 {
            for _ in 0..2 {
                // Repair twice, to restart any node that was still shutting down the first time.
                day.world.apply(Fault::RepairAll);
                for node in 0..nodes {
                    let service = day.world.service(node, 0);
                    (service.start_takes, service.limit) = (2 * SECOND, 3 * SECOND);
                    day.world.apply(Fault::Able(node, 0, node < 2));
                }
                day.run_for(8 * SECOND)?;
            }
            day.await_write("the repair")?;
            if day.fail(&mut random)? && random.chance(700_000) {
                day.run_for(SECOND)?;
                day.await_write("one failure")?;
            }
            for _ in 0..3 {
                day.fail(&mut random)?;
                let longest = [2, 30][random.index(2)] * SECOND;
                day.run_for(random.between(1, longest))?;
            }
        }
        Ok(())
    })
}
