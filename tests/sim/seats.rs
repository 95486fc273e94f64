//! The seat protocol (rule 18): real [`Seat`]s and [`SeatGate`]s with a simulated etcd.
//!
//! Every running witness with an open gate answers in every step. The invariant is that no other
//! witness has answered since this one started. To the nodes, the candidates then look like a
//! single witness that restarts, which the other swarms cover. Inherited votes must come from the
//! witness that answered last.
use crate::Violation;
use crate::clock::Clock;
use crate::random::Random;
use latido_core::id::Incarnation;
use latido_core::time::Instant;
use latido_core::witness::seat::{
    HAND_OVER, REQUEST_TIMEOUT, SEAT_TIME, Seat, SeatGate, SeatPermit, SeatReply, SeatRequest,
    SeatValue,
};

const SECOND: u64 = 1_000_000;
const STEP: u64 = 20_000;
const T: u64 = SEAT_TIME.micros();
/// The time allowed to replace a witness: a minute, less the new one's ten blind seconds.
pub const REPLACED_WITHIN: u64 = 50 * SECOND;

/// A temporary fault. Candidates are identified by their index.
#[derive(Clone, Copy, Debug)]
pub enum SeatFault {
    /// The machine is off, and then boots.
    PowerOff(usize),
    /// The witness is stopped cleanly, which releases its seat, and then started.
    Restart(usize),
    /// The companion is killed, and then restarted.
    KillCompanion(usize),
    /// The companion is frozen.
    FreezeCompanion(usize),
    /// The witness is frozen.
    FreezeWitness(usize),
    /// The witness and its companion are frozen.
    Freeze(usize),
    /// The candidate's requests are lost.
    Partition(usize),
    /// The candidate's requests are executed, but the replies are lost.
    LoseReplies(usize),
    /// The candidate's reads return an arbitrary earlier value.
    StaleReads(usize),
    /// The candidate takes the seat from a holder that is still alive.
    Displace(usize),
    /// Each request and reply takes up to this many µs.
    Slow(u64),
    /// etcd delays all requests until the fault ends.
    NoLeader,
    /// etcd stops, and is restored to its state of this many writes ago.
    Restore(usize),
}

/// A candidate. Each `u64` field is the true time at which that fault ends.
struct SeatCandidate {
    clock: Clock,
    seat: Seat,
    /// The request in progress: its number and its timeout.
    call: Option<(u64, Instant)>,
    /// A result that the witness has not read yet.
    unread: Option<Option<SeatPermit>>,
    gate: SeatGate,
    /// The tenure of the last permit.
    tenure: Option<SeatValue>,
    inherits: bool,
    companion_stopped: u64,
    witness_stopped: u64,
    partitioned: u64,
    loses_replies: u64,
    reads_stale: u64,
}

/// Candidates and their etcd.
pub struct SeatWorld {
    /// True time, in µs.
    pub now: u64,
    /// How many witnesses have started to answer.
    pub witnesses: u64,
    random: Random,
    candidates: Vec<SeatCandidate>,
    /// Every value that the key has had.
    values: Vec<Option<SeatValue>>,
    /// Requests in transit: arrival time, number, sender and content.
    requests: Vec<(u64, u64, usize, SeatRequest)>,
    replies: Vec<(u64, u64, SeatReply)>,
    slow: (u64, u64),
    leaderless: u64,
    /// The index in `values` of the last restore.
    restored: usize,
    /// The witness that answered last: its candidate index, its start time, and the time of the
    /// answer.
    answered: Option<(usize, u64, u64)>,
    /// Each released value, with the candidate and the start of the witness that has released it.
    releases: Vec<(SeatValue, (usize, u64))>,
    trace: String,
}

impl SeatWorld {
    /// Creates newly started candidates and an empty etcd.
    pub fn new(seed: u64, candidates: usize) -> SeatWorld {
        let mut random = Random::new(seed);
        SeatWorld {
            now: 0,
            witnesses: 0,
            candidates: (0..candidates).map(|_| boot(&mut random, 0)).collect(),
            random,
            values: vec![None],
            requests: Vec::new(),
            replies: Vec::new(),
            slow: (0, 0),
            leaderless: 0,
            restored: 0,
            answered: None,
            releases: Vec::new(),
            trace: String::new(),
        }
    }

    /// The candidate that answered in the last step.
    pub fn active(&self) -> Option<usize> {
        self.answered.filter(|(.., at)| *at == self.now).map(|(candidate, ..)| candidate)
    }

    /// Starts a fault that lasts for `span` µs.
    pub fn apply(&mut self, fault: SeatFault, span: u64) {
        self.note(format_args!("{fault:?} for {} ms", span / 1_000));
        let (end, all) = (self.now + span, &mut self.candidates);
        match fault {
            SeatFault::PowerOff(one) => all[one] = boot(&mut self.random, end),
            SeatFault::Restart(one) => self.restart(one, end),
            SeatFault::KillCompanion(one) => {
                let one = &mut all[one];
                one.seat = Seat::new(Incarnation(self.random.bits()), one.clock.local(end));
                one.call = None;
            }
            SeatFault::FreezeCompanion(one) => all[one].companion_stopped = end,
            SeatFault::FreezeWitness(one) => all[one].witness_stopped = end,
            SeatFault::Freeze(one) => {
                (all[one].companion_stopped, all[one].witness_stopped) = (end, end);
            }
            SeatFault::Partition(one) => all[one].partitioned = end,
            SeatFault::LoseReplies(one) => all[one].loses_replies = end,
            SeatFault::StaleReads(one) => all[one].reads_stale = end,
            SeatFault::Displace(one) => {
                let now = all[one].clock.local(self.now);
                all[one].seat.displace(now);
            }
            SeatFault::Slow(delay) => self.slow = (end, delay),
            SeatFault::NoLeader => self.leaderless = self.leaderless.max(end),
            SeatFault::Restore(age) => {
                self.values.push(self.values.iter().rev().nth(age).copied().flatten());
                self.requests.clear();
                // Rule 18 assumes that a restore takes longer than `HAND_OVER`.
                let shortest =
                    if self.releases.is_empty() { 0 } else { HAND_OVER.ratio(102, 100).micros() };
                self.leaderless = end.max(self.now + shortest);
                self.restored = self.values.len() - 1;
            }
        }
    }

    fn restart(&mut self, index: usize, end: u64) {
        let (arrival, one) = (self.arrival(), &mut self.candidates[index]);
        if self.now < one.witness_stopped.max(one.companion_stopped) {
            return;
        }
        let local = one.clock.local(self.now);
        let (permit, since) = (one.gate.permit(local), one.gate.open_since(local));
        let release = permit.and_then(|permit| one.seat.release(local, permit.tenure));
        if let (Some(request @ SeatRequest::Swap { new, .. }), Some(since)) = (release, since) {
            self.releases.push((new, (index, one.clock.when(since))));
            self.requests
                .extend((self.now >= one.partitioned).then_some((arrival, 0, index, request)));
        }
        one.seat = Seat::new(Incarnation(self.random.bits()), one.clock.local(end));
        permit.into_iter().for_each(|permit| one.seat.recall(permit.tenure.holder, local));
        (one.call, one.unread, one.gate) = (None, None, SeatGate::default());
    }

    /// Runs for `span` µs.
    ///
    /// # Errors
    /// Two witnesses vote.
    pub fn run(&mut self, span: u64) -> Result<(), Violation> {
        for _ in 0..span / STEP {
            self.now += STEP;
            self.run_etcd();
            for candidate in 0..self.candidates.len() {
                self.run_companion(candidate);
                self.run_witness(candidate)?;
            }
        }
        Ok(())
    }

    fn arrival(&mut self) -> u64 {
        self.now + self.random.below(if self.now < self.slow.0 { self.slow.1 } else { STEP })
    }

    fn run_etcd(&mut self) {
        while self.now >= self.leaderless
            && let Some(place) = self.requests.iter().position(|request| request.0 <= self.now)
        {
            let (_, number, from, request) = self.requests.swap_remove(place);
            let value = self.values.last().copied().flatten();
            let reply = match request {
                SeatRequest::Swap { old, new } if old == value => {
                    self.values.push(Some(new));
                    SeatReply::Swapped
                }
                SeatRequest::Read if self.now < self.candidates[from].reads_stale => {
                    let known =
                        &self.values[if self.releases.is_empty() { 0 } else { self.restored }..];
                    SeatReply::Found(known[self.random.index(known.len())])
                }
                SeatRequest::Read | SeatRequest::Swap { .. } => SeatReply::Found(value),
            };
            if self.now >= self.candidates[from].loses_replies {
                let arrival = self.arrival();
                self.replies.push((arrival, number, reply));
            }
        }
    }

    fn run_companion(&mut self, index: usize) {
        let (arrival, one) = (self.arrival(), &mut self.candidates[index]);
        if self.now < one.companion_stopped || one.unread.is_some() {
            return;
        }
        let local = one.clock.local(self.now);
        if let Some((number, timeout)) = one.call {
            let place = self.replies.iter().position(|it| it.1 == number && it.0 <= self.now);
            let reply = place.map(|place| self.replies.swap_remove(place).2);
            if let Some(reply) = reply.or((local >= timeout).then_some(SeatReply::Unknown)) {
                one.seat.reply(local, reply);
                (one.call, one.unread) = (None, Some(one.seat.permit()));
            }
        } else if local >= one.seat.due() {
            let (number, request) = (self.random.bits(), one.seat.request(local));
            one.call = Some((number, local + REQUEST_TIMEOUT));
            if self.now >= one.partitioned {
                self.requests.push((arrival, number, index, request));
            }
        }
    }

    fn run_witness(&mut self, index: usize) -> Result<(), Violation> {
        let one = &mut self.candidates[index];
        if self.now < one.witness_stopped {
            return Ok(());
        }
        // After a pause, frames may be read before the companion's message.
        let local = one.clock.local(self.now);
        let since = one.gate.open_since(local).map(|since| one.clock.when(since));
        let released =
            one.gate.permit(local).and_then(|permit| permit.released).filter(|_| one.inherits);
        if let Some(permit) = one.unread.take() {
            let tenure = permit.map(|permit| permit.tenure);
            if one.gate.permit(local).map(|permit| permit.tenure) != tenure {
                one.inherits = std::mem::replace(&mut one.tenure, tenure) != tenure;
            }
            one.gate.update(local, permit);
        }
        let Some(since) = since else { return Ok(()) };
        let heir_of = self.releases.iter().find(|it| Some(it.0) == released).map(|it| it.1);
        match self.answered.replace((index, since, self.now)) {
            Some((other, began, _)) if (other, began) == (index, since) => return Ok(()),
            // Votes may also pass through a witness that inherited them but never answered.
            Some((other, began, at))
                if heir_of.is_some_and(|it| it != (other, began) && at >= it.1) =>
            {
                return Err(self.violation(format!("{index} does not know the votes of {other}")));
            }
            Some((other, _, at)) if other != index && at >= since => {
                return Err(self.violation(format!("two witnesses vote: {other} and {index}")));
            }
            _ => self.witnesses += 1,
        }
        self.note(format_args!("candidate {index} answers"));
        Ok(())
    }

    fn note(&mut self, what: std::fmt::Arguments<'_>) {
        self.trace += &format!("{:>9} ms  {what}\n", self.now / 1_000);
    }

    fn violation(&self, what: String) -> Violation {
        Violation { what: format!("{what}, at {} ms", self.now / 1_000), trace: self.trace.clone() }
    }

    fn random_fault(&mut self) -> SeatFault {
        let any = self.random.index(self.candidates.len());
        let one = self.active().filter(|_| self.random.chance(500_000)).unwrap_or(any);
        match self.random.below(18) {
            0 => SeatFault::PowerOff(one),
            1 => SeatFault::KillCompanion(one),
            2 => SeatFault::FreezeCompanion(one),
            3 => SeatFault::FreezeWitness(one),
            4 => SeatFault::Freeze(one),
            5 | 6 => SeatFault::Partition(one),
            7 => SeatFault::LoseReplies(one),
            8 => SeatFault::StaleReads(one),
            9 => SeatFault::Slow([SECOND, 3 * SECOND, T][self.random.index(3)]),
            10 => SeatFault::NoLeader,
            11 => SeatFault::Restore(usize::MAX),
            12 => SeatFault::Displace(any),
            13..16 => SeatFault::Restart(one),
            _ => SeatFault::Restore(self.random.index(8)),
        }
    }
}

/// A machine that starts at `at`, with a clock that is 1 % fast or slow.
fn boot(random: &mut Random, at: u64) -> SeatCandidate {
    let clock = Clock::new(at, random.below(T), [-10_000, 10_000][random.index(2)]);
    SeatCandidate {
        clock,
        seat: Seat::new(Incarnation(random.bits()), clock.local(at + STEP)),
        call: None,
        unread: None,
        gate: SeatGate::default(),
        tenure: None,
        inherits: false,
        companion_stopped: 0,
        witness_stopped: 0,
        partitioned: 0,
        loses_replies: 0,
        reads_stale: 0,
    }
}

/// Injects 40 random faults, then checks the recovery. Returns how many witnesses have answered.
///
/// # Errors
/// Two witnesses vote, or none does in the end.
pub fn run(seed: u64) -> Result<u64, Violation> {
    let mut world = SeatWorld::new(seed, 2 + Random::new(seed).index(3));
    let (mut healed, mut restores) = (0, [0; 2]);
    for _ in 0..40 {
        let limits = [SECOND, T / 2, T, 4 * T];
        let [pause, span] = [(); 2].map(|()| {
            let limit = limits[world.random.index(limits.len())];
            world.random.below(limit)
        });
        world.run(pause)?;
        let fault = world.random_fault();
        if let SeatFault::Restore(_) = fault {
            // Skip rapid restores: alternating snapshots would act like two etcd clusters.
            if world.now < restores[0] + 4 * T {
                continue;
            }
            restores = [restores[1], world.now];
        }
        world.apply(fault, span);
        // Requests sent during the fault may still arrive.
        healed = healed.max(world.now + span + T).max(world.leaderless);
    }
    world.run(healed.saturating_sub(world.now) + REPLACED_WITHIN)?;
    let no_witness = || world.violation("no witness votes after the faults".to_owned());
    world.active().map(|_| world.witnesses).ok_or_else(no_witness)
}
