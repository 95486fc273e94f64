//! The harsh swarm: short runs with many overlapping faults, such as partitions, delayed frames,
//! restarts, clones, pauses and late fences.
//!
//! Each step chooses its target when it runs, so it can usually hit the current owner.
use super::fault::Fault;
use super::files::ConfigSkew;
use super::machine::ScriptBehaviour;
use super::network::SimWire;
use super::power::SimFenceDevice;
use super::random::Random;
use super::setup::Setup;
use super::swarm::{self, Summary};
use super::world::{Violation, World};
use latido_core::id::{GroupSet, NodeId};
use latido_core::io::Command;
use latido_core::{Rule, StopFailure};

/// The number of kinds of steps.
const KINDS: usize = 18;
const FAILING_STOP: usize = 15;

/// The settings for `seed`.
pub fn setup(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0x4a25);
    let interval = [5_000, 10_000, 20_000, 50_000][random.index(4)];
    let dead = interval * random.between(4, 10);
    let nodes = [3, 3, 3, 4, 5][random.index(5)];
    let limit = [dead / 2, 2 * dead, 8 * dead][random.index(3)];
    let latency = random.between(1, 300);
    let stop_budget = limit * 51 / 50 + 2 * latency + 100;
    let lease = (dead + 2 * interval + stop_budget) * 98 / 96;
    Setup {
        cables: Default::default(),
        seed,
        nodes,
        clones: if random.chance(300_000) { 1 } else { 0 },
        witnesses: 0,
        links: 1 + random.index(2),
        last_link_every: 1,
        groups: 1,
        interval,
        warn: interval * 2,
        dead,
        initial_dead: dead * random.between(1, 3),
        failback_delay: dead * random.between(1, 3),
        failback: random.chance(300_000),
        stop_failure: StopFailure::Block,
        fence_delay: 0,
        relays: false,
        watchdog: None,
        reset_takes: None,
        rule: Rule::Majority,
        stop_budget,
        longer_stops: [0, 0, 1, 3][Random::new(seed ^ 0x1177).index(4)],
        failure_timeout: 12 * dead,
        health: swarm::health(seed),
        stretch: [1, 4, 8][Random::new(seed ^ 0x1ea5e).index(3)],
        blackout: if random.chance(800_000) { 0 } else { 2 * lease },
        drift: (0..=nodes).map(|_| swarm::drift(&mut random)).collect(),
        latency,
        settle: None,
        files: ConfigSkew::default(),
    }
}

/// Like [`setup`], with watchdogs instead of a lease gate.
pub fn setup_watchdog(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0xd06);
    let timeout = 1_000_000 * random.between(1, 3);
    let setup = setup(seed);
    let reset_takes = random.chance(500_000).then_some(setup.dead / 2);
    let stop_failure = match reset_takes {
        Some(_) if random.chance(500_000) => StopFailure::Reset,
        _ => StopFailure::Block,
    };
    let blackout = if setup.blackout > 0 { 3 * timeout } else { 0 };
    Setup { clones: 0, watchdog: Some(timeout), reset_takes, stop_failure, blackout, ..setup }
}

/// A setup with two to four nodes, and enough witnesses for an odd number of voters.
pub fn setup_witness(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0x317);
    let [nodes, witnesses] = [[2, 1], [2, 1], [3, 2], [4, 1]][random.index(4)];
    let drift = (0..nodes + witnesses).map(|_| swarm::drift(&mut random)).collect();
    Setup { nodes, clones: 0, witnesses, drift, ..setup(seed) }
}

/// Like [`setup_witness`], but the lease holder fences silent nodes before it starts their groups.
pub fn setup_relays(seed: u64) -> Setup {
    Setup { relays: true, ..setup_witness(seed) }
}

/// The settings of a pair under `fencing` for `seed`.
pub fn setup_fencing(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0xfe2c);
    let setup = setup(seed);
    let stop_failure = if random.chance(500_000) { StopFailure::Block } else { StopFailure::Fence };
    Setup {
        nodes: 2,
        clones: 0,
        groups: 1 + random.index(2),
        rule: Rule::Fencing,
        stop_failure,
        // Longer than a fence plus two intervals.
        fence_delay: 2 * setup.interval + 50_000,
        blackout: 0,
        ..setup
    }
}

/// Runs the simulation for one seed.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run(seed: u64) -> Result<Summary, Violation> {
    swarm::run_with(setup(seed), |world| play(world, seed))
}

/// Runs the simulation for one seed, with watchdogs.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run_watchdog(seed: u64) -> Result<Summary, Violation> {
    swarm::run_with(setup_watchdog(seed), |world| play(world, seed))
}

/// Runs the simulation for one seed, with witnesses.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run_witness(seed: u64) -> Result<Summary, Violation> {
    swarm::run_with(setup_witness(seed), |world| play(world, seed))
}

/// Runs the simulation for one seed, with witnesses and relays.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run_relays(seed: u64) -> Result<Summary, Violation> {
    swarm::run_with(setup_relays(seed), |world| play(world, seed))
}

/// Runs the simulation for one seed, with a pair under `fencing`.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run_fencing(seed: u64) -> Result<Summary, Violation> {
    swarm::run_with(setup_fencing(seed), |world| play(world, seed))
}

/// The random parameters of a run.
struct HarshRun {
    random: Random,
    /// The relative frequency of each kind of step.
    weights: [u64; KINDS],
    /// How long a script may take.
    limit: u64,
    lease: u64,
    /// The generator for service failures, bad conditions and maintenance, if this run has them.
    faults: Option<Random>,
}

fn play(world: &mut World, seed: u64) -> Result<(), Violation> {
    let mut random = Random::new(seed ^ 0xda1);
    let lease = world.setup.lease();
    let limit = (world.setup.stop_budget - 2 * world.setup.latency - 100) * 50 / 51;
    let quick = random.chance(500_000);
    let longer_stops = if world.kills() { world.setup.longer_stops } else { 0 };
    for node in 0..world.setup.nodes + world.setup.clones {
        for group in 0..world.setup.groups {
            let start = random.between(100, if quick { 3_000 } else { limit });
            let stop = random.between(100, if quick { 3_000 } else { limit });
            let service = world.service(node, group);
            let longer = 1 + longer_stops;
            (service.start_takes, service.stop_takes) = (start, stop * longer);
            (service.limit, service.kill_takes) = (limit * longer, stop / 2);
        }
    }
    let copies = world.setup.copies();
    for node in (0..world.setup.machines()).filter(|node| !copies.contains(node)) {
        world.plan(random.between(0, world.setup.dead), Fault::PowerOn(node));
    }
    let mut weights = [0; KINDS];
    weights.fill_with(|| if random.chance(500_000) { random.between(1, 4) } else { 0 });
    weights[0] += 1;
    if world.setup.rule == Rule::Majority && !world.setup.is_strict() {
        // Disable failing stops: without a watchdog or a fence, nothing would clean up.
        weights[FAILING_STOP] = 0;
    }
    let mut faults = Random::new(seed ^ 0x7206_b1e5);
    let faults = faults.chance(500_000).then_some(faults);
    let mut run = HarshRun { random, weights, limit, lease, faults };
    world.run_until(world.setup.initial_dead + world.setup.blackout + 3 * lease)?;
    let pause = run.random.between(lease / 8, lease);
    for _ in 0..run.random.between(10, 40) {
        run.step(world);
        world.run_until(world.now + run.random.between(1, 2 * pause))?;
    }
    for node in 0..world.setup.nodes {
        world.apply(Fault::Device(node, SimFenceDevice::GOOD));
    }
    // Let the pending faults finish, then give all nodes the same configuration.
    world.run_until(world.now + 8 * lease + 30 * world.setup.dead)?;
    while !world.no_fence_pending() {
        world.run_until(world.now + lease)?;
    }
    for node in 0..world.setup.nodes {
        world.apply(Fault::Configure(node, 0));
    }
    world.apply(Fault::RepairAll);
    for node in 0..world.setup.nodes {
        let at = world.now + world.setup.initial_dead + 6 * lease;
        let failback = Command::Failback(GroupSet::first(world.setup.groups));
        world.plan(at, Fault::Command(node, failback));
    }
    swarm::settle(world)
}

impl HarshRun {
    fn step(&mut self, world: &mut World) {
        if let Some(random) = &mut self.faults
            && random.chance(250_000)
        {
            swarm::plan_faults(world, random, world.now);
        }
        let all: u64 = self.weights.iter().sum();
        let mut drawn = self.random.below(all);
        let chosen = self.weights.iter().position(|weight| {
            let here = drawn < *weight;
            drawn = drawn.saturating_sub(*weight);
            here
        });
        let one = self.pick_target(world);
        let other = self.other(world, one);
        let span = self.random.between(self.lease / 8, 3 * self.lease);
        match chosen.unwrap_or(0) {
            0 => {
                let other = self.voter(world, one);
                self.cut_pair(world, [one, other], span);
            }
            1 => self.isolate(world, one, span),
            2 => self.restart(world, one),
            3 => {
                let other = self.voter(world, one);
                self.restart(world, other);
            }
            4 => self.flap(world, one),
            5 => self.slow(world, one, span),
            6 => self.send_commands(world, [one, other]),
            7 => {
                let one = if self.random.chance(700_000) { one } else { self.voter(world, one) };
                world.apply(Fault::Freeze(one));
                world.plan(world.now + span / 2, Fault::Thaw(one));
            }
            8 => self.copy(world, span),
            9 => {
                world.apply(Fault::Suspend(one, self.random.chance(500_000)));
                world.plan(world.now + span / 2, Fault::Resume(one));
            }
            10 => self.configure(world, one, span),
            11 => self.device(world, one, span),
            12 if world.setup.rule == Rule::Fencing && self.random.chance(400_000) => {
                self.alternate_owners(world, one, other);
            }
            12 => self.confirm_dead(world, one, other),
            13 => {
                let id = NodeId::new(one).expect("nodes are few");
                world.apply(Fault::Command(other, Command::Fence(id)));
            }
            14 => {
                world.apply(Fault::Disk(one, false));
                world.plan(world.now + span, Fault::Disk(one, true));
                let at = world.now + self.random.between(0, span);
                self.plan_restart(world, one, at);
            }
            FAILING_STOP => {
                let behaviour = if self.random.chance(500_000) {
                    ScriptBehaviour::Fails
                } else {
                    ScriptBehaviour::Hangs
                };
                let group = self.random.index(world.setup.groups);
                world.apply(Fault::Stops(one, group, behaviour));
                world.plan(world.now + span, Fault::Stops(one, group, ScriptBehaviour::Works));
                if world.kills() && self.random.chance(700_000) {
                    world.apply(Fault::Kills(one, group, behaviour));
                    world.plan(world.now + span, Fault::Kills(one, group, ScriptBehaviour::Works));
                }
                self.flap(world, one);
            }
            16 => self.restart_isolated(world, one),
            _ => self.lag(world, one, span),
        }
    }

    /// Cuts the power of `one`, which an operator on `other` confirms before it returns.
    fn confirm_dead(&mut self, world: &mut World, one: usize, other: usize) {
        world.apply(Fault::PowerOff(one));
        let back = self.random.between(world.setup.dead / 2, 3 * self.lease);
        world.plan(world.now + self.random.between(0, back), Fault::ConfirmDead(other, one));
        world.plan(world.now + back, Fault::PowerOn(one));
    }

    /// Reloads one node with another configuration, sometimes followed by all the others.
    fn configure(&mut self, world: &mut World, one: usize, span: u64) {
        let other = u32::from(self.random.chance(500_000));
        let voters = world.setup.nodes + world.setup.witnesses;
        let shorter = world.setup.witnesses > 0 && voters > 3;
        let shorter = shorter && self.random.chance(600_000);
        let version = other + if shorter { Setup::SHORTER } else { 0 };
        if self.random.chance(500_000) {
            let at = world.now + self.random.between(0, span);
            for node in 0..world.setup.nodes {
                let at = at + self.random.between(0, self.lease);
                world.plan(at, Fault::Configure(node, version));
            }
        }
        world.apply(Fault::Configure(one, version));
    }

    /// A random node, biased towards the owner.
    fn pick_target(&mut self, world: &World) -> usize {
        let owner = world.serving(0).first().copied();
        let any = self.random.index(world.setup.nodes);
        owner.filter(|_| self.random.chance(600_000)).unwrap_or(any) % world.setup.nodes
    }

    /// Picks a voter other than `one`, possibly a witness.
    fn voter(&mut self, world: &World, one: usize) -> usize {
        let witnesses = world.setup.witnesses;
        if witnesses > 0 && self.random.chance(500_000) {
            return world.setup.copies().end + self.random.index(witnesses);
        }
        self.other(world, one)
    }

    fn other(&mut self, world: &World, one: usize) -> usize {
        (one + 1 + self.random.index(world.setup.nodes - 1)) % world.setup.nodes
    }

    fn cut(&mut self, world: &mut World, [from, to]: [usize; 2], span: u64) {
        for link in 0..world.setup.links {
            world.apply(Fault::Cut { link, from, to, cut: true });
            world.plan(world.now + span, Fault::Cut { link, from, to, cut: false });
        }
    }

    /// Cuts one or both directions between two machines. Another voter may restart meanwhile.
    fn cut_pair(&mut self, world: &mut World, [one, other]: [usize; 2], span: u64) {
        self.cut(world, [one, other], span);
        if self.random.chance(800_000) {
            self.cut(world, [other, one], span);
        }
        if self.random.chance(500_000) {
            let third = self.voter(world, one);
            let at = world.now + self.random.between(0, span);
            self.plan_restart(world, third, at);
        }
    }

    /// Splits the cluster into two sides.
    fn isolate(&mut self, world: &mut World, one: usize, span: u64) {
        let machines = world.setup.machines();
        let sides =
            if self.random.chance(500_000) { 1 << one } else { self.random.below(1 << machines) };
        let side = |node: usize| sides >> node & 1;
        for (from, to) in (0..machines).flat_map(|from| (0..machines).map(move |to| (from, to))) {
            if side(from) != side(to) {
                self.cut(world, [from, to], span);
            }
        }
        if self.random.chance(500_000) {
            let at = world.now + self.random.between(0, span.min(self.lease));
            self.plan_restart(world, one, at);
        }
    }

    fn restart(&mut self, world: &mut World, node: usize) {
        self.plan_restart(world, node, world.now);
    }

    /// Restarts the daemon or the machine after a random delay, with or without its saved state.
    fn plan_restart(&mut self, world: &mut World, node: usize, at: u64) {
        let soon = self.random.between(100, world.setup.dead / 2);
        let late = self.random.between(world.setup.dead, 2 * self.lease);
        let back = at + if self.random.chance(800_000) { soon } else { late };
        match self.random.below(3) {
            0 => {
                world.plan(at, Fault::PowerOff(node));
                world.plan(back, Fault::PowerOn(node));
            }
            kind => {
                world.plan(at, Fault::Kill(node));
                if kind == 1 {
                    world.plan(at, Fault::Forget(node));
                }
                world.plan(back, Fault::Revive(node));
            }
        }
    }

    /// Makes a node briefly unable to serve several times, so that claims change quickly.
    fn flap(&mut self, world: &mut World, node: usize) {
        let mut at = world.now;
        for _ in 0..self.random.between(1, 5) {
            world.plan(at, Fault::Able(node, 0, false));
            at += self.random.between(100, self.limit + world.setup.dead);
            world.plan(at, Fault::Able(node, 0, true));
            at += self.random.between(100, world.setup.dead);
        }
    }

    /// Delays, drops, duplicates and reorders frames on one link.
    fn slow(&mut self, world: &mut World, node: usize, span: u64) {
        let dead = world.setup.dead;
        let longest = if self.random.chance(250_000) { 6 * dead } else { dead };
        let wire = SimWire {
            delay: self.random.between(50, longest),
            jitter: self.random.between(0, dead),
            loss: self.random.between(0, 200_000),
            doubled: self.random.between(0, 300_000),
            ..SimWire::GOOD
        };
        let link = self.random.index(world.setup.links);
        let machines = world.setup.machines();
        let which = self.random.below(3);
        for (from, to) in (0..machines).flat_map(|from| (0..machines).map(move |to| (from, to))) {
            let affected = match which {
                0 => from == node,
                1 => to == node,
                _ => true,
            };
            if affected && from != to {
                world.apply(Fault::Wire { link, from, to, wire });
                let good = Fault::Wire { link, from, to, wire: SimWire::GOOD };
                world.plan(world.now + 2 * span, good);
            }
        }
    }

    /// Breaks or slows down a machine's fence device, and sometimes restarts that machine.
    fn device(&mut self, world: &mut World, node: usize, span: u64) {
        let late = if self.random.chance(500_000) { self.lease } else { 20 * self.lease };
        let slowest = if self.random.chance(500_000) { late } else { 20_000 };
        let device = SimFenceDevice {
            strikes: self.random.chance(800_000),
            knows: self.random.chance(800_000),
            lies: false,
            off_after: self.random.between(100, slowest),
            dark: self.random.between(world.setup.dead / 4, self.lease),
            report_after: self.random.between(100, late),
        };
        world.apply(Fault::Device(node, device));
        world.plan(world.now + 6 * span, Fault::Device(node, SimFenceDevice::GOOD));
        if self.random.chance(500_000) {
            let at = world.now + self.random.between(0, span);
            self.plan_restart(world, node, at);
        }
    }

    /// Creates an outdated proof. `one` dies, and `other` takes over and shuts down. `one` returns
    /// and takes over. Then `other` returns during a partition. Fencing is broken, so both
    /// takeovers use `confirm-dead`.
    fn alternate_owners(&mut self, world: &mut World, one: usize, other: usize) {
        let broken = SimFenceDevice { strikes: false, ..SimFenceDevice::GOOD };
        world.apply(Fault::Device(one, broken));
        world.apply(Fault::Device(other, broken));
        world.apply(Fault::PowerOff(one));
        let pause = [world.setup.dead / 2, self.lease + 2 * world.setup.initial_dead];
        let mut at = world.now;
        for fault in [
            Fault::ConfirmDead(other, one),
            Fault::Command(other, Command::Shutdown),
            Fault::PowerOn(one),
            Fault::ConfirmDead(one, other),
        ] {
            at += self.random.between(pause[0], pause[1]);
            world.plan(at, fault);
        }
        let cut = at + self.random.between(pause[0], pause[1]);
        let back = cut + self.random.between(0, world.setup.dead);
        let repaired = back + 2 * self.lease;
        for (from, to) in [(one, other), (other, one)] {
            for link in 0..world.setup.links {
                world.plan(cut, Fault::Cut { link, from, to, cut: true });
                world.plan(repaired, Fault::Cut { link, from, to, cut: false });
            }
        }
        world.plan(back, Fault::Revive(other));
        for node in [one, other] {
            world.plan(repaired, Fault::Device(node, SimFenceDevice::GOOD));
        }
    }

    /// Isolates a node, and restarts its engine before its lease expires.
    fn restart_isolated(&mut self, world: &mut World, node: usize) {
        for other in (0..world.setup.machines()).filter(|other| *other != node) {
            self.cut(world, [node, other], 2 * self.lease);
            self.cut(world, [other, node], 2 * self.lease);
        }
        let at = world.now + self.random.between(0, world.setup.dead + 2 * world.setup.interval);
        world.plan(at, Fault::Kill(node));
        let back = at + self.random.between(100, world.setup.dead / 10);
        world.plan(back, Fault::Revive(node));
    }

    /// Delays all of a machine's frames by more than `dead`, then powers it off.
    fn lag(&mut self, world: &mut World, node: usize, span: u64) {
        let dead = world.setup.dead;
        let wire = SimWire { delay: self.random.between(dead, 8 * dead), ..SimWire::GOOD };
        let (nodes, links) = (world.setup.machines(), world.setup.links);
        let others = (0..nodes).filter(|other| *other != node);
        for (link, to) in others.flat_map(|to| (0..links).map(move |link| (link, to))) {
            world.apply(Fault::Wire { link, from: node, to, wire });
            let good = Fault::Wire { link, from: node, to, wire: SimWire::GOOD };
            world.plan(world.now + 20 * dead + span, good);
        }
        let at = world.now + self.random.between(0, 10 * dead);
        world.plan(at, Fault::PowerOff(node));
        world.plan(at + 6 * dead, Fault::PowerOn(node));
    }

    fn send_commands(&mut self, world: &mut World, nodes: [usize; 2]) {
        let groups = GroupSet::first(world.setup.groups);
        let mut at = world.now;
        for _ in 0..self.random.between(1, 4) {
            let node = nodes[self.random.index(2)];
            let command = [
                Command::Standby,
                Command::HandOver(groups),
                Command::Takeover(groups),
                Command::Failback(groups),
                Command::Shutdown,
            ][self.random.index(5)];
            world.plan(at, Fault::Command(node, command));
            if command == Command::Shutdown {
                world.plan(
                    at + self.random.between(self.limit, 2 * self.lease),
                    Fault::Revive(node),
                );
            }
            at += self.random.between(100, self.limit + world.setup.dead);
        }
    }

    /// Boots a clone of node 0.
    fn copy(&mut self, world: &mut World, span: u64) {
        if world.setup.clones == 0 {
            return;
        }
        let copy = world.setup.nodes;
        // Usually hide the clone from the original, and sometimes the original from a peer.
        if self.random.chance(700_000) {
            self.cut(world, [copy, 0], 2 * span);
            self.cut(world, [0, copy], 2 * span);
        }
        if self.random.chance(500_000) {
            let other = 1 + self.random.index(world.setup.nodes - 1);
            self.cut(world, [other, 0], 2 * span);
            self.cut(world, [0, other], 2 * span);
        }
        world.apply(Fault::PowerOn(copy));
        if self.random.chance(500_000) {
            let at = world.now + self.random.between(0, span);
            world.plan(at, Fault::Command(copy, Command::Shutdown));
        }
        world.plan(world.now + 2 * span, Fault::PowerOff(copy));
    }
}
