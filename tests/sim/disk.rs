//! A model of one node's DRBD with `fencing resource-and-stonith`, and of the engine's threads for
//! it. All decisions are those of the real core.
use crate::machine::{PendingInput, ScriptBehaviour};
use crate::world::World;
use latido_core::Rule;
use latido_core::id::{GroupSet, NodeId};
use latido_core::io::{NodeState, Phase};
use latido_core::outdating::{
    Answer, Assurance, CopyDoubt, CopyInput, CopyStanding, CopyState, DiskCopy, DiskReply, Request,
    Stamp, StampVerdict, Step,
};
use latido_core::proofs::{
    CopyEvidence, CopyObjection, CopyProof, ServeFacts, ServedCopy, may_serve,
};
use latido_core::wire::NameHash;

pub(super) const DISK: NameHash = NameHash(7);

/// What a node's card holds. An image restores all of it.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct SimCard {
    /// How many of the acknowledged writes it has.
    pub(super) writes: u64,
    /// How many of them DRBD has recorded as missing on the peer. A resync copies only these.
    pub(super) unsent: u64,
    /// Never `Connected`. `Current` does not survive a power cut.
    pub(super) state: CopyState,
    pub(super) stamp: u64,
    /// It was in use when it was last connected.
    pub(super) was_in_use: bool,
    pub(super) doubt: Option<CopyDoubt>,
}

#[derive(Clone, Copy, Debug)]
pub(super) struct SimDrbd {
    pub(super) card: SimCard,
    pub(super) is_primary: bool,
    /// DRBD may not connect yet.
    pub(super) is_held: bool,
    pub(super) verdict: StampVerdict,
    /// For how much longer DRBD takes a lost connection for working, in µs.
    unnoticed: u64,
    /// The engine that knows the disk, and what it has been given.
    process: Option<u64>,
    in_sync: bool,
    request: Option<Request>,
    requests: u32,
    reported: Option<(DiskCopy, Stamp)>,
}

/// The two copies, and their connection.
#[derive(Clone, Copy, Debug)]
pub(super) struct SimDisks {
    pub(super) copies: [SimDrbd; 2],
    pub(super) is_connected: bool,
    notices_in: u64,
    stepped_at: u64,
}

fn id(node: usize) -> NodeId {
    NodeId::new(node).expect("nodes are few")
}

impl SimCard {
    /// The card after a boot.
    pub(super) fn at_boot(self) -> SimCard {
        let is_current = self.state == CopyState::Current;
        SimCard { state: if is_current { CopyState::Unconfirmed } else { self.state }, ..self }
    }
}

impl SimDrbd {
    pub(super) const NEW: SimDrbd = SimDrbd {
        card: SimCard {
            writes: 0,
            unsent: 0,
            state: CopyState::Unconfirmed,
            stamp: 0,
            was_in_use: false,
            doubt: None,
        },
        is_primary: false,
        is_held: true,
        verdict: StampVerdict::Unknown,
        unnoticed: 0,
        process: None,
        in_sync: false,
        request: None,
        requests: 0,
        reported: None,
    };

    /// Gives it new metadata, so that it receives everything.
    pub(super) fn make_blank(&mut self) {
        (self.card.state, self.card.unsent, self.is_held) = (CopyState::Incomplete, 0, false);
    }

    /// Takes one step. Returns whether the group may start.
    fn step(&mut self, world: &mut World, node: usize, is_connected: bool) -> bool {
        let machine = &world.machines[node];
        if machine.on && !machine.runs() {
            return self.is_primary;
        }
        let phase = world.status(node).map(|status| status.groups[0].local);
        let owns = matches!(phase, Some(Phase::Starting | Phase::Running));
        let is_released = self.is_primary && !owns && !is_connected;
        if is_released && self.card.state == CopyState::Current || !machine.on {
            (self.card, self.is_held) = (self.card.at_boot(), true);
        }
        self.is_primary &= owns;
        if phase.is_none() {
            self.verdict = StampVerdict::Unknown;
        } else if self.process.replace(machine.process) != Some(machine.process) {
            self.begin(world, node, is_connected);
        } else if let Some(standing) =
            standing(world, node).filter(|it| it.has_begun && (is_connected || self.unnoticed == 0))
        {
            (self.card.doubt, self.verdict) = (standing.doubt, standing.verdict);
            self.keep(standing, is_connected);
            self.fence(world, node, owns, is_connected);
            let is_ahead = self.card.state == CopyState::Ahead;
            self.is_primary = owns && (self.is_primary || is_connected || is_ahead);
            if is_connected {
                self.card.was_in_use = self.is_primary;
            }
            self.report(world, node, is_connected);
        }
        self.is_primary
    }

    /// Introduces the disk to a new engine.
    fn begin(&mut self, world: &mut World, node: usize, is_connected: bool) {
        (self.in_sync, self.request, self.reported) = (false, None, None);
        let doubt = self.card.doubt;
        world.enqueue(node, PendingInput::Disk(Step::Disk(DISK, GroupSet::first(1))));
        world.enqueue(node, PendingInput::Copy(DISK, CopyInput::Begin(id(1 - node), doubt)));
        world.enqueue(node, PendingInput::Disk(Step::in_sync(DISK, id(node), false)));
        self.report(world, node, is_connected);
    }

    fn stamp(&self, is_connected: bool) -> Stamp {
        match self.card.state {
            _ if is_connected => Stamp::Pending,
            CopyState::Incomplete => Stamp::Unavailable,
            _ => Stamp::At { volume: 1, count: self.card.stamp },
        }
    }

    /// The volume's keeper.
    fn keep(&mut self, standing: CopyStanding, is_connected: bool) {
        match standing.verdict {
            _ if is_connected || standing.stamp != self.stamp(false) => {}
            StampVerdict::Connect => self.is_held = false,
            StampVerdict::Refill => self.make_blank(),
            _ => {}
        }
    }

    fn report(&mut self, world: &mut World, node: usize, is_connected: bool) {
        let copy = DiskCopy {
            state: if is_connected { CopyState::Connected } else { self.card.state },
            is_in_use: self.is_primary,
            was_in_use: self.card.was_in_use,
            has_client_writes: self.card.unsent > 0,
        };
        let stamp = self.stamp(is_connected);
        if self.reported.replace((copy, stamp)) != Some((copy, stamp)) {
            world.enqueue(node, PendingInput::Copy(DISK, CopyInput::Copy(copy)));
            world.enqueue(node, PendingInput::Copy(DISK, CopyInput::Stamp(stamp)));
        }
    }

    /// The `fence-peer` handler, and the answer to the peer's.
    fn fence(&mut self, world: &mut World, node: usize, owns: bool, is_connected: bool) {
        let (peer, Some(engine)) = (id(1 - node), &world.machines[node].engine) else { return };
        let Some(disk) = engine.cluster.disks().first() else { return };
        let (exchange, votes) = (disk.peers[peer.index()], engine.cluster.copy_votes(disk, peer));
        let (rule, theirs) = (world.setup.rule, engine.cluster.status().nodes[peer.index()]);
        let CopyStanding { evidence, is_connected: is_stale, .. } =
            engine.cluster.copy_standing(disk);
        let is_gone = match rule {
            Rule::Fencing => theirs.proof.is_some() || theirs.state == NodeState::Left,
            Rule::AssumeDead => evidence == CopyEvidence::LastWriter,
            Rule::Majority => !engine.cluster.hears(peer),
        };
        let SimCard { state, doubt, .. } = self.card;
        let is_writing = self.is_primary;
        let may = |assurance| {
            may_serve(ServeFacts {
                rule,
                evidence,
                copy: ServedCopy::Disk { state, doubt, is_writing, assurance },
            })
        };
        let hoped = if state == CopyState::Current { Assurance::Current } else { votes.expected };
        let may_ask = match may(hoped) {
            Ok(CopyProof::SawPeerGo) | Err(CopyObjection::Awaited) => self.request.is_some(),
            Ok(_) => self.request.is_some() || !is_stale,
            Err(_) => false,
        };
        let asks = owns && !is_connected && state != CopyState::Ahead && may_ask;
        if asks
            && self.request.is_some()
            && exchange.ours == self.request
            && (exchange.reply == DiskReply::Given(Answer::Outdated)
                || is_gone && may(votes.granted).is_ok())
        {
            self.card.state = CopyState::Ahead;
        }
        if let Some(request) =
            exchange.theirs.filter(|_| !is_connected && !exchange.answer.is_final())
        {
            let answer = match self.card.state {
                _ if self.is_primary => Answer::Primary,
                CopyState::Ahead => Answer::Ahead,
                CopyState::Incomplete => Answer::Inconsistent,
                _ if asks => Answer::Pending,
                _ => {
                    self.card.state = CopyState::Outdated;
                    Answer::Outdated
                }
            };
            let step = Step::Answer(DISK, peer, request.number, answer);
            world.enqueue(node, PendingInput::Disk(step));
        }
        let written = self.card.state == CopyState::Ahead;
        let in_sync = is_connected || self.in_sync && !written;
        if std::mem::replace(&mut self.in_sync, in_sync) != in_sync {
            world.enqueue(node, PendingInput::Disk(Step::in_sync(DISK, id(node), in_sync)));
        }
        self.requests += 1;
        let number = self.request.map_or(self.requests, |request| request.number);
        let request = (written || asks).then_some(Request { number, written });
        if std::mem::replace(&mut self.request, request) != request {
            world.enqueue(node, PendingInput::Disk(Step::Ask(DISK, peer, request)));
        }
    }
}

impl SimDisks {
    /// `notices_in`: how long DRBD takes to notice a lost connection, in µs.
    pub(super) fn new(notices_in: u64) -> SimDisks {
        SimDisks { copies: [SimDrbd::NEW; 2], is_connected: false, notices_in, stepped_at: 0 }
    }

    /// Takes one step on both nodes. Returns whether the copies have just connected.
    pub(super) fn step(&mut self, world: &mut World) -> bool {
        let is_new = self.replicate(world);
        let passed = world.now - std::mem::replace(&mut self.stepped_at, world.now);
        for (node, copy) in self.copies.iter_mut().enumerate() {
            copy.unnoticed = match &world.machines[node] {
                _ if self.is_connected => self.notices_in,
                machine if machine.runs() => copy.unnoticed.saturating_sub(passed),
                machine if machine.on => copy.unnoticed,
                _ => 0,
            };
            let may_start = copy.step(world, node, self.is_connected);
            world.service(node, 0).start =
                if may_start { ScriptBehaviour::Works } else { ScriptBehaviour::Fails };
        }
        is_new
    }

    /// Connects the disks over link 0, as far as DRBD can. Returns whether that is new.
    fn replicate(&mut self, world: &mut World) -> bool {
        let sends = |world: &mut World, node: usize| {
            let machine = &world.machines[node];
            machine.runs() && machine.carrier[0] && world.connects(0, node, 1 - node)
        };
        let was_connected = self.is_connected;
        let [one, other] = self.copies;
        let is_ahead = |copy: SimDrbd| copy.card.state == CopyState::Ahead;
        // A primary is never the target of a resync.
        let refuses = |own: SimDrbd, theirs| is_ahead(theirs) && (is_ahead(own) || own.is_primary);
        self.is_connected = [0, 1].into_iter().all(|node| sends(world, node))
            && !(one.is_held || other.is_held || refuses(one, other) || refuses(other, one));
        if !self.is_connected || was_connected {
            return false;
        }
        for (copy, source) in self.copies.iter_mut().zip([other.card, one.card]) {
            match copy.card.state {
                CopyState::Incomplete => {
                    (copy.card.writes, copy.card.stamp) = (source.writes, source.stamp);
                }
                _ => copy.card.writes += source.unsent,
            }
            (copy.card.state, copy.card.unsent) = (CopyState::Current, 0);
        }
        self.stamp();
        true
    }

    fn stamp(&mut self) {
        let next = self.copies.iter().map(|copy| copy.card.stamp + 2).max().unwrap_or_default();
        self.copies.iter_mut().for_each(|copy| copy.card.stamp = next);
    }

    pub(super) fn is_writable(&self, node: usize) -> bool {
        let copy = &self.copies[node];
        copy.is_primary && (self.is_connected || copy.card.state == CopyState::Ahead)
    }

    /// Writes to a copy that [is writable](Self::is_writable).
    pub(super) fn write(&mut self, world: &mut World, node: usize) {
        self.copies[node].card.writes += 1;
        if self.is_connected {
            self.copies[1 - node].card.writes += 1;
            self.stamp();
        } else {
            self.copies[node].card.unsent += 1;
            self.copies[node].report(world, node, false);
        }
    }
}

fn standing(world: &World, node: usize) -> Option<CopyStanding> {
    let cluster = &world.machines[node].engine.as_ref()?.cluster;
    Some(cluster.copy_standing(cluster.disks().first()?))
}
