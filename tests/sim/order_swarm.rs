//! The swarm for placement: random orders, failing services, tracked checks, conditions, warnings
//! and reference hosts, on machines whose cables work. `availability` judges it.
use super::fault::Fault;
use super::machine::ScriptBehaviour;
use super::random::Random;
use super::setup::Setup;
use super::swarm::{self, Summary};
use super::world::{Violation, World};
use latido_core::Rule;
use latido_core::id::{GroupSet, NodeSet};
use latido_core::io::Command;
use latido_core::tracking::Tracking;

/// The settings for `seed`: a pair, a pair with a witness, or three nodes.
pub fn setup(seed: u64) -> Setup {
    let mut random = Random::new(seed ^ 0x02de);
    let (nodes, witnesses) = [(2, 0), (2, 0), (2, 1), (3, 0)][random.index(4)];
    let pair = Setup::default();
    Setup {
        seed,
        nodes,
        witnesses,
        rule: if nodes + witnesses > 2 { Rule::Majority } else { Rule::AssumeDead },
        groups: 1 + random.index(2),
        links: 1,
        interval: 50_000,
        warn: 100_000,
        initial_dead: 2 * pair.dead,
        failback: random.chance(600_000),
        failure_timeout: random.between(5, 30) * 1_000_000,
        health: NodeSet::first(nodes),
        settle: Some(random.between(0, 1_000_000)),
        drift: (0..nodes + witnesses).map(|_| swarm::drift(&mut random)).collect(),
        ..pair
    }
}

/// Runs the simulation for one seed.
///
/// # Errors
/// The first [`Violation`]. A panic in the core counts as one.
pub fn run(seed: u64) -> Result<Summary, Violation> {
    swarm::run_with(setup(seed), |world| play(world, &mut Random::new(seed ^ 0x0002_de25)))
}

fn play(world: &mut World, random: &mut Random) -> Result<(), Violation> {
    world.trace.quiet = true;
    world.checker.availability.keeps_failures = true;
    (0..world.setup.machines()).for_each(|machine| world.apply(Fault::PowerOn(machine)));
    // Longer than the availability bound, but short enough for faults to overlap.
    let long = if world.setup.rule == Rule::Majority { 30_000_000 } else { 10_000_000 };
    for _ in 0..random.between(5, 25) {
        let pause = if random.chance(500_000) { long } else { long / 10 };
        world.run_until(world.now + random.between(0, pause))?;
        if random.chance(450_000) {
            give_order(world, random);
        } else {
            let (begin, end) = fault(world, random);
            world.apply(begin);
            if random.chance(200_000) {
                let reload = Fault::Configure(random.index(world.setup.nodes), 0);
                world.plan(world.now + random.between(0, long / 2), reload);
            }
            world.plan(world.now + random.between(1_000, 4 * long), end);
        }
    }
    world.run_until(world.now + 4 * long)?;
    world.apply(Fault::RepairAll);
    let moves = world.moves;
    world.run_until(world.now + long)?;
    // Each node may get each group once for a remembered failure, a wish and a standby.
    let most = (3 * world.setup.nodes * world.setup.groups) as u64;
    match world.moves - moves {
        count if count > most => Err(world.violation(format!("{count} moves without a fault"))),
        _ => Ok(()),
    }
}

fn give_order(world: &mut World, random: &mut Random) {
    let node = random.index(world.setup.nodes);
    let groups = GroupSet::EMPTY.with(Setup::group(random.index(world.setup.groups)));
    let later = world.now + random.between(1_000_000, 20_000_000);
    let command = |command| Fault::Command(node, command);
    let (now, then) = match random.below(10) {
        0 | 1 => (command(Command::HandOver(groups)), None),
        2 => (command(Command::Takeover(groups)), None),
        3 => (command(Command::Failback(groups)), None),
        4 => (command(Command::Standby), None),
        5 => (Fault::Maintain(node, true), Some(Fault::Maintain(node, false))),
        6 => (command(Command::Shutdown), Some(Fault::Revive(node))),
        7 => (command(Command::KeepStopped(groups)), Some(command(Command::Start(groups)))),
        // A reload.
        _ => (Fault::Configure(node, 0), None),
    };
    world.apply(now);
    then.into_iter().for_each(|fault| world.plan(later, fault));
}

/// A fault on one node, and its repair.
fn fault(world: &World, random: &mut Random) -> (Fault, Fault) {
    let (node, group) = (random.index(world.setup.nodes), random.index(world.setup.groups));
    let tracked = |result| Fault::Tracked(node, group, result);
    let starts = |behaviour| Fault::Starts(node, group, behaviour);
    match random.below(12) {
        0 => (Fault::Mute(node, group, true), Fault::Mute(node, group, false)),
        1 => (Fault::Breaks(node, group, true), Fault::Breaks(node, group, false)),
        2 => (starts(ScriptBehaviour::Fails), starts(ScriptBehaviour::Works)),
        3 | 4 => (tracked(Tracking::Failing), tracked(Tracking::Passing)),
        5 => (tracked(Tracking::Forbidden), tracked(Tracking::Passing)),
        6 => (Fault::Suits(node, group, false), Fault::Suits(node, group, true)),
        7 => (Fault::Able(node, group, false), Fault::Able(node, group, true)),
        8 => (Fault::Warning(node, true), Fault::Warning(node, false)),
        9 | 10 => {
            let reached = u8::from(random.chance(300_000));
            (Fault::References(node, reached), Fault::References(node, Setup::REFERENCES))
        }
        _ => (Fault::PowerOff(node), Fault::PowerOn(node)),
    }
}
