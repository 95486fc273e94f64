//! Swarm testing. Each seed determines its own settings and mix of faults. After all faults are
//! repaired, every group must get exactly one owner in time and stay on it.
use super::fault::Fault;
use super::files::ConfigSkew;
use super::fingerprint::Fingerprint;
use super::machine::ScriptBehaviour;
use super::network::SimWire;
use super::random::Random;
use super::setup::Setup;
use super::world::{Violation, World};
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::id::{GroupSet, NodeSet};
use latido_core::io::Command;
use latido_core::limits::VOTERS_MAX;
use latido_core::{Rule, StopFailure};
use std::collections::BTreeMap;
use std::panic::{AssertUnwindSafe, catch_unwind};

const SECOND: u64 = 1_000_000;

/// The statistics of a run.
#[derive(Clone, Debug, Default)]
pub struct Summary {
    /// Simulated time, in µs.
    pub simulated: u64,
    /// The number of inputs handled.
    pub handled: u64,
    /// How many times a node became the owner of a group.
    pub moves: u64,
    /// The longest time with two owners in µs: overall, and under good conditions.
    pub longest_two: (u64, u64),
    /// Faults by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// The hash of all outputs.
    pub fingerprint: Fingerprint,
}

/// The kinds of faults that are enabled for a seed.
struct FaultMix {
    power: bool,
    crash: bool,
    freeze: bool,
    cables: bool,
    quality: bool,
    carrier: bool,
    ability: bool,
    scripts: bool,
    commands: bool,
    /// Enables failures of running services, bad conditions and maintenance.
    faults: bool,
}

impl FaultMix {
    /// No faults.
    const NONE: FaultMix = FaultMix {
        power: false,
        crash: false,
        freeze: false,
        cables: false,
        quality: false,
        carrier: false,
        ability: false,
        scripts: false,
        commands: false,
        faults: false,
    };

    fn draw(random: &mut Random, slow: bool) -> FaultMix {
        let mut half = || random.chance(500_000);
        FaultMix {
            power: half(),
            crash: half(),
            freeze: half(),
            cables: half(),
            quality: half(),
            carrier: half(),
            ability: half(),
            // Failed starts are remembered for minutes, too slow to simulate with fast heartbeats.
            scripts: half() && slow,
            commands: half(),
            faults: false,
        }
    }
}

/// The settings for `seed`.
pub fn setup(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0x5eed);
    let interval = [10_000, 20_000, 50_000, 100_000][random.index(4)];
    let dead = interval * random.between(4, 12);
    Setup {
        cables: Default::default(),
        seed,
        nodes: 2,
        clones: 0,
        witnesses: 0,
        links: 1 + random.index(3),
        last_link_every: 1,
        groups: 1 + random.index(3),
        interval,
        warn: interval * 2,
        dead,
        initial_dead: dead * random.between(1, 6),
        failback_delay: dead * random.between(1, 5),
        failback: random.chance(500_000),
        stop_failure: if random.chance(500_000) {
            StopFailure::Release
        } else {
            StopFailure::Block
        },
        fence_delay: 0,
        relays: false,
        watchdog: None,
        reset_takes: None,
        rule: Rule::AssumeDead,
        stop_budget: 200_000,
        longer_stops: 0,
        failure_timeout: 12 * dead,
        health: health(seed),
        stretch: 1,
        blackout: 0,
        drift: (0..2).map(|_| random.between(0, 20_000).cast_signed() - 10_000).collect(),
        latency: random.between(1, 300),
        settle: None,
        files: ConfigSkew::default(),
    }
}

/// The settings of three to five nodes under `majority` for `seed`.
pub fn setup_majority(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0x70b0);
    let pair = setup(seed);
    let nodes = [3, 3, 4, 5][random.index(4)];
    let latency = random.between(1, 300);
    // The longest stop, plus margins for clock drift and wake-up latency.
    let stop_budget = 2 * pair.dead * 51 / 50 + 2 * latency + 100;
    let lease = (pair.dead + 2 * pair.interval + stop_budget) * 98 / 96;
    Setup {
        nodes,
        links: 1 + random.index(2),
        groups: 1 + random.index(2),
        rule: Rule::Majority,
        stop_budget,
        blackout: if random.chance(800_000) { 0 } else { 2 * lease },
        drift: (0..nodes).map(|_| drift(&mut random)).collect(),
        latency,
        ..pair
    }
}

/// The nodes that report health: all in half of the runs, otherwise one or none.
pub(super) fn health(seed: u64) -> NodeSet {
    NodeSet::first([0, 1, VOTERS_MAX, VOTERS_MAX][Random::new(seed ^ 0x4ea1).index(4)])
}

/// A clock drift of up to ±1 %. Half of the clocks are at the limit.
pub(super) fn drift(random: &mut Random) -> i64 {
    match random.below(4) {
        0 => 10_000,
        1 => -10_000,
        _ => random.between(0, 20_000).cast_signed() - 10_000,
    }
}

/// Runs the simulation for one seed, with a pair under `assume-dead`.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run(seed: u64) -> Result<Summary, Violation> {
    run_with(setup(seed), |world| play(world, seed))
}

/// Runs the simulation for one seed, with three to five nodes under `majority`.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run_majority(seed: u64) -> Result<Summary, Violation> {
    run_with(setup_majority(seed), |world| play(world, seed))
}

/// The settings of a pair with two different files for `seed`.
pub fn setup_files(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0xf11e);
    let mut third = || random.chance(333_000);
    let files = ConfigSkew {
        faster: if third() { 4 } else { 0 },
        lacks: third(),
        renamed: third(),
        more: third(),
        reversed: third(),
        voters: third(),
    };
    Setup { files, ..setup(seed) }
}

/// Runs the simulation for one seed, with a pair under `assume-dead` whose configurations differ.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run_files(seed: u64) -> Result<Summary, Violation> {
    run_with(setup_files(seed), |world| play(world, seed))
}

/// Runs `play` in a new world, and turns a panic into a violation.
pub(super) fn run_with(
    setup: Setup,
    play: impl Fn(&mut World) -> Result<(), Violation>,
) -> Result<Summary, Violation> {
    let mut world = World::new(setup);
    match catch_unwind(AssertUnwindSafe(|| play(&mut world))) {
        Ok(Ok(())) => Ok(Summary {
            simulated: world.now,
            handled: world.handled,
            moves: world.moves,
            longest_two: world.longest_two(),
            faults: world.faults,
            fingerprint: world.fingerprint,
        }),
        Ok(Err(violation)) => Err(violation),
        Err(payload) => {
            let text = payload.downcast_ref::<String>().map(String::as_str);
            let text = text.or(payload.downcast_ref::<&str>().copied()).unwrap_or_default();
            Err(Violation { what: format!("panicked: {text}"), trace: world.story() })
        }
    }
}

fn play(world: &mut World, seed: u64) -> Result<(), Violation> {
    let mut random = Random::new(seed ^ 0xfa17);
    let mut mix = FaultMix::draw(&mut random, world.setup.interval >= 100_000);
    for node in 0..world.setup.nodes {
        for group in 0..world.setup.groups {
            let dead = world.setup.dead;
            let service = world.service(node, group);
            service.start_takes = random.between(100, dead);
            service.stop_takes = random.between(100, dead);
            service.limit = 2 * dead;
        }
        world.plan(random.between(0, world.setup.dead), Fault::PowerOn(node));
    }
    let majority = world.setup.rule == Rule::Majority;
    let unit = unit(&world.setup);
    let fault_period = unit * random.between(20, 60);
    for _ in 0..random.between(2, if majority { 60 } else { 25 }) {
        plan_one(world, &mut random, &mix, fault_period);
    }
    if !majority {
        plan_one_way_failure(world, &mut Random::new(seed ^ 0xdeaf), fault_period);
    }
    let mut faults = Random::new(seed ^ 0x7206_b1e5);
    if faults.chance(500_000) {
        mix.faults = true;
        for _ in 0..faults.between(1, 6) {
            let at = faults.between(0, fault_period);
            plan_faults(world, &mut faults, at);
        }
    }
    world.run_until(fault_period + 4 * unit)?;
    world.apply(Fault::RepairAll);
    for node in 0..world.setup.nodes {
        // Like an administrator, clear standby and remembered failures after the faults.
        let groups = GroupSet::first(world.setup.groups);
        if mix.commands || mix.scripts {
            let at = world.now
                + world.setup.initial_dead
                + u64::try_from(4 + node).expect("nodes are few") * unit;
            world.plan(at, Fault::Command(node, Command::Failback(groups)));
        }
    }
    let settle = settle_bound(&world.setup, &mix);
    run_past_damping(world, settle)?;
    check_settled(world)?;
    let moves = world.moves;
    // Long enough for a failback whose delay was doubled six times.
    let failback = if world.setup.failback { 64 * world.setup.failback_delay * 51 / 50 } else { 0 };
    let watch = 2 * (settle_bound(&world.setup, &FaultMix { scripts: false, ..mix }) + failback);
    world.run_until(world.now + watch)?;
    check_settled(world)?;
    if world.moves != moves {
        return Err(world.violation("a group moved in steady conditions".to_owned()));
    }
    Ok(())
}

/// Runs for `span`, and then until no failback is delayed by flap damping.
fn run_past_damping(world: &mut World, span: u64) -> Result<(), Violation> {
    let mut end = world.now + span;
    // The wait is doubled six times at most (docs/placement.md).
    let limit = end + 64 * world.setup.failback_delay.max(2 * SECOND) * 51 / 50;
    while world.now < end {
        let groups =
            (0..world.setup.nodes).filter_map(|it| world.status(it)).flat_map(|it| it.groups);
        // A failure that outlasts the limit stays until it is cleared, and so does the wait.
        let may_end = |it: &Handicaps| world.now <= limit || !it.has(Handicap::Failed);
        let handicaps = groups.flat_map(|it| it.health.nodes).map(|it| it.handicaps);
        if handicaps.filter(may_end).any(|it| it.has(Handicap::Flapping)) {
            if world.now > limit {
                return Err(world.violation("a healthy node still counts as flapping".to_owned()));
            }
            end = end.max(world.now + SECOND + settle_bound(&world.setup, &FaultMix::NONE));
        }
        world.run_until(end.min(world.now + SECOND))?;
    }
    Ok(())
}

/// The time allowed, after all repairs, until every group has one owner.
fn settle_bound(setup: &Setup, mix: &FaultMix) -> u64 {
    // Restart, reconnect, wait for a competing claim to expire, back off, stop and start.
    let claim_timeout = setup.dead + 2 * setup.interval;
    let mut moves = setup.initial_dead + 6 * claim_timeout + 6 * 2 * setup.dead;
    if setup.rule == Rule::Majority {
        // Allow for a blackout, and for claims that expire twice before one gets a majority.
        moves += setup.blackout.max(setup.lease()) + 8 * setup.lease();
        if setup.stretch > 1 {
            moves += 3 * setup.longest_lease();
        }
    }
    // A group may fail back once for each node that returns.
    let failback = if setup.failback { setup.nodes as u64 * setup.failback_delay } else { 0 };
    // Allow for the retry delay of a failed start or a blocked stop.
    let failed = if mix.scripts { 310 * SECOND } else { 0 };
    // A group returns to a node only after its failure there has expired.
    let faults = if mix.faults { 2 * setup.failure_timeout } else { 0 };
    (moves + failback + failed + faults) * 51 / 50
}

/// Checks that, after all repairs, every group gets exactly one owner in time.
pub(super) fn settle(world: &mut World) -> Result<(), Violation> {
    let bound = world.now + settle_bound(&world.setup, &FaultMix::NONE);
    let step = world.setup.lease();
    while world.now < bound {
        let settled = (0..world.setup.groups).all(|group| world.settled(group));
        if settled {
            return Ok(());
        }
        world.run_until(world.now + step)?;
    }
    check_settled(world)
}

fn check_settled(world: &World) -> Result<(), Violation> {
    for group in 0..world.setup.groups {
        if !world.settled(group) {
            let serving = world.serving(group);
            return Err(world.violation(format!("g{group} is not settled: served by {serving:?}")));
        }
    }
    Ok(())
}

/// The time scale for the duration of faults.
fn unit(setup: &Setup) -> u64 {
    match setup.rule {
        Rule::AssumeDead | Rule::Fencing => setup.dead,
        Rule::Majority => setup.lease(),
    }
}

/// Cuts all traffic towards one node, and restarts that node repeatedly meanwhile.
fn plan_one_way_failure(world: &mut World, random: &mut Random, fault_period: u64) {
    if random.chance(600_000) {
        return;
    }
    let (links, dead) = (world.setup.links, world.setup.dead);
    let to = random.index(2);
    let mut at = random.between(0, fault_period / 2);
    let end = at + random.between(dead, 20 * dead);
    for link in 0..links {
        world.plan(at, Fault::Cut { link, from: 1 - to, to, cut: true });
        world.plan(end, Fault::Cut { link, from: 1 - to, to, cut: false });
    }
    while at < end {
        at += random.between(100, 4 * dead);
        let back = at + random.between(100, dead / 2);
        if random.chance(900_000) {
            world.plan(at, Fault::Kill(to));
            world.plan(back, Fault::Revive(to));
        } else {
            world.plan(at, Fault::PowerOff(to));
            world.plan(back + random.between(0, 8 * dead), Fault::PowerOn(to));
        }
        at = back;
    }
}

/// Plans a period of service crashes, failed checks, a bad condition or maintenance, on one node or
/// on all.
pub(super) fn plan_faults(world: &mut World, random: &mut Random, at: u64) {
    let (nodes, dead) = (world.setup.nodes, world.setup.dead);
    let (node, group) = (random.index(nodes), random.index(world.setup.groups));
    let end = at + random.between(dead, 3 * world.setup.failure_timeout);
    let kind = random.below(4);
    let chosen = if random.chance(300_000) { 0..nodes } else { node..node + 1 };
    for node in chosen {
        let [begins, ends] = match kind {
            1 if world.reports_health(node) => [true, false].map(|on| Fault::Mute(node, group, on)),
            0 | 1 => [true, false].map(|breaks| Fault::Breaks(node, group, breaks)),
            2 => [false, true].map(|suits| Fault::Suits(node, group, suits)),
            _ => [true, false].map(|on| Fault::Maintain(node, on)),
        };
        world.plan(at, begins);
        world.plan(end, ends);
    }
}

/// Schedules a partition of the nodes into two sides, in one direction or both.
fn plan_partition(world: &mut World, random: &mut Random, at: u64, span: u64) {
    let nodes = world.setup.nodes;
    let sides = random.below(1 << nodes);
    let side = |node: usize| sides >> node & 1;
    let both = random.chance(600_000);
    for (from, to) in (0..nodes).flat_map(|from| (0..nodes).map(move |to| (from, to))) {
        if side(from) != side(to) && (both || side(from) == 1) {
            for link in 0..world.setup.links {
                world.plan(at, Fault::Cut { link, from, to, cut: true });
                world.plan(at + span, Fault::Cut { link, from, to, cut: false });
            }
        }
    }
}

/// Schedules a period of poor quality on a link.
fn plan_quality(world: &mut World, random: &mut Random, [at, span]: [u64; 2], link: usize) {
    let dead = world.setup.dead;
    let bad = SimWire {
        delay: random.between(50, dead / 8),
        jitter: random.between(0, dead / 8),
        loss: random.between(0, 300_000),
        doubled: random.between(0, 300_000),
        bursts: random.between(0, 20_000),
        burst: random.between(0, dead),
        ..SimWire::GOOD
    };
    world.plan(at, Fault::Quality(link, bad));
    world.plan(at + span, Fault::Quality(link, SimWire::GOOD));
}

fn plan_one(world: &mut World, random: &mut Random, mix: &FaultMix, fault_period: u64) {
    let at = random.between(0, fault_period);
    let dead = world.setup.dead;
    let majority = world.setup.rule == Rule::Majority;
    let span = random.between(dead / 20, 4 * unit(&world.setup));
    let node = random.index(world.setup.nodes);
    // A pair draws no number here, which keeps its recorded seeds reproducible.
    let step = if majority { 1 + random.index(world.setup.nodes - 1) } else { 1 };
    let other = (node + step) % world.setup.nodes;
    let group = random.index(world.setup.groups);
    let link = random.index(world.setup.links);
    let pair = |world: &mut World, begin: Fault, end: Fault| {
        world.plan(at, begin);
        world.plan(at + span, end);
    };
    match random.below(9) {
        0 if mix.power => pair(world, Fault::PowerOff(node), Fault::PowerOn(node)),
        1 if mix.crash => {
            pair(world, Fault::Kill(node), Fault::Revive(node));
            if majority && random.chance(300_000) {
                world.plan(at + 1, Fault::Forget(node));
            }
        }
        2 if mix.freeze => pair(world, Fault::Freeze(node), Fault::Thaw(node)),
        3 if mix.cables && majority && random.chance(600_000) => {
            plan_partition(world, random, at, span);
        }
        3 if mix.cables => plan_cuts(world, random, [at, span], [node, other], link),
        4 if mix.quality => plan_quality(world, random, [at, span], link),
        5 if mix.carrier => {
            pair(world, Fault::Carrier(node, link, false), Fault::Carrier(node, link, true));
        }
        6 if mix.ability => {
            pair(world, Fault::Able(node, group, false), Fault::Able(node, group, true));
            // If both nodes recover together, each still believes that the other cannot serve.
            if random.chance(500_000) {
                pair(world, Fault::Able(other, group, false), Fault::Able(other, group, true));
                world.plan(at, Fault::Command(node, Command::Shutdown));
                world.plan(at + span / 2, Fault::Revive(node));
            }
        }
        7 if mix.scripts => {
            let behaviour = if random.chance(500_000) {
                ScriptBehaviour::Fails
            } else {
                ScriptBehaviour::Hangs
            };
            if random.chance(500_000) {
                pair(
                    world,
                    Fault::Starts(node, group, behaviour),
                    Fault::Starts(node, group, ScriptBehaviour::Works),
                );
            } else {
                let works = Fault::Stops(node, group, ScriptBehaviour::Works);
                pair(world, Fault::Stops(node, group, behaviour), works);
            }
        }
        8 if mix.commands => {
            let groups = GroupSet::EMPTY.with(Setup::group(group));
            let command = [
                Command::Standby,
                Command::HandOver(groups),
                Command::Takeover(groups),
                Command::Failback(groups),
                Command::Shutdown,
            ][random.index(5)];
            world.plan(at, Fault::Command(node, command));
            if command == Command::Shutdown {
                world.plan(at + span + 4 * dead, Fault::Revive(node));
            }
        }
        _ => {}
    }
}

/// Cuts one or all links between two nodes, in one or both directions.
fn plan_cuts(
    world: &mut World,
    random: &mut Random,
    [at, span]: [u64; 2],
    [node, other]: [usize; 2],
    link: usize,
) {
    let links = if random.chance(300_000) { link..link + 1 } else { 0..world.setup.links };
    let both = random.chance(600_000);
    for link in links {
        for (from, to) in [(node, other), (other, node)] {
            if both || from == node {
                world.plan(at, Fault::Cut { link, from, to, cut: true });
                world.plan(at + span, Fault::Cut { link, from, to, cut: false });
            }
        }
    }
}
