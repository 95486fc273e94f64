//! Random scenarios for a group with files: writes, power cuts of one or all nodes, lost disks,
//! partitions, blocked copying and switchovers. All faults are repaired after each round.
use super::data::DataFault::{self, Block, Empty, Reinstall, RestoreImage, TakeImage, Write};
use super::fault::Fault;
use super::random::Random;
use super::setup::Setup;
use super::swarm::{self, Summary, run_with};
use super::world::{Violation, World};
use latido_core::Rule;
use latido_core::id::GroupSet;
use latido_core::io::Command;

const ROUNDS: usize = 3;

/// The settings derived from `seed`: a pair under `assume-dead`, or three nodes.
pub fn setup(seed: u64) -> Setup {
    let mut setup =
        if seed.is_multiple_of(3) { swarm::setup_majority(seed) } else { swarm::setup(seed) };
    setup.nodes = setup.nodes.min(3);
    Setup { groups: 1, ..setup }
}

/// Runs the simulation for one seed.
///
/// # Errors
/// The first [`Violation`], which may be a panic of the core.
pub fn run(seed: u64) -> Result<Summary, Violation> {
    run_with(setup(seed), |world| play(world, seed, false))
}

/// Like [`run`], but no disk is lost. In each round one node goes back to an earlier image instead.
///
/// # Errors
/// The first [`Violation`], which may be a panic of the core.
pub fn run_images(seed: u64) -> Result<Summary, Violation> {
    run_with(setup(seed), |world| play(world, seed, true))
}

fn play(world: &mut World, seed: u64, images: bool) -> Result<(), Violation> {
    let mut random = Random::new(seed ^ 0xda7a);
    let (nodes, dead) = (world.setup.nodes, world.setup.dead);
    world.copy_files(random.chance(250_000));
    for node in 0..nodes {
        let service = world.service(node, 0);
        (service.start_takes, service.limit) = (random.between(100, dead), 2 * dead);
        service.stop_takes = random.between(100, dead);
        world.plan(random.between(0, dead), Fault::PowerOn(node));
    }
    let lease = if world.setup.rule == Rule::Majority { world.setup.lease() } else { 0 };
    let unit = world.setup.initial_dead + 2 * dead + lease.max(world.setup.blackout);
    world.run_until(3 * unit)?;
    world.apply(Fault::Data(Write));
    for _ in 0..ROUNDS {
        let mut at = world.now + unit;
        let begin = at;
        for _ in 0..random.between(1, 8) {
            at = plan_step(world, &mut random, (at, unit), !images);
        }
        if images {
            at = plan_image(world, &mut random, [begin, at], unit);
        }
        world.run_until(at + unit)?;
        world.apply(Fault::Data(Block(false)));
        world.apply(Fault::RepairAll);
        world.run_until(world.now + 2 * unit)?;
        // Repair again, to restart any node that was still shutting down the first time.
        world.apply(Fault::RepairAll);
        world.run_until(world.now + 8 * unit + 2_000_000)?;
        settle(world, unit)?;
        world.end_round();
    }
    Ok(())
}

/// Checks the served files, with a few retries because a failback may be in progress.
fn settle(world: &mut World, unit: u64) -> Result<(), Violation> {
    for _ in 0..4 {
        if world.check_served().is_ok() {
            break;
        }
        world.run_until(world.now + unit)?;
    }
    world.check_served()
}

/// Takes an image between `begin` and `at`, and then restores it or an older one. The node may
/// serve alone before the others return. Returns the time of the last event.
fn plan_image(world: &mut World, random: &mut Random, [begin, at]: [u64; 2], unit: u64) -> u64 {
    let (nodes, node) = (world.setup.nodes, random.index(world.setup.nodes));
    if random.chance(700_000) {
        world.plan(random.between(begin, at), Fault::Data(TakeImage(node)));
    }
    world.plan(at, Fault::Data(Write));
    let mut at = at + unit;
    let alone = random.chance(600_000);
    for other in (0..nodes).filter(|other| alone || *other == node) {
        world.plan(at, Fault::PowerOff(other));
    }
    world.plan(at + 1, Fault::Data(RestoreImage(node)));
    // Each boot with a write is an epoch, and a generation stores only four.
    for _ in 0..[0, 1, 1, 6][random.index(4)] {
        world.plan(at + 2, Fault::PowerOff(node));
        world.plan(at + 3, Fault::PowerOn(node));
        at += 2 * unit;
        for _ in 0..random.below(4) {
            world.plan(at, Fault::Data(Write));
            at += world.setup.dead;
        }
    }
    at
}

/// Schedules one event at `at`. `loses`: it may destroy a disk. Returns the earliest time for the
/// next one.
fn plan_step(world: &mut World, random: &mut Random, (at, unit): (u64, u64), loses: bool) -> u64 {
    let (nodes, dead) = (world.setup.nodes, world.setup.dead);
    let node = random.index(nodes);
    let span = if random.chance(300_000) { random.between(1, dead) } else { unit * 2 };
    let end = at + random.between(span / 2, span);
    let data = |world: &mut World, at: u64, fault: DataFault| world.plan(at, Fault::Data(fault));
    // Schedule writes shortly before and after the fault begins.
    for moment in [at - random.between(1, dead / 8), random.between(at, end), end] {
        if random.chance(450_000) {
            data(world, moment, Write);
        }
    }
    match random.below(12) {
        0 | 1 => world.plan(at, Fault::PowerOff(node)),
        2 => world.plan(at, Fault::PowerOn(node)),
        3..=5 => {
            (0..nodes).for_each(|node| world.plan(at, Fault::PowerOff(node)));
            match random.below(4) {
                0 if loses => data(world, at + 1, Empty(node)),
                1 if loses => data(world, at + 1, Reinstall(node)),
                _ => {}
            }
            let alone = random.chance(400_000);
            for node in (0..nodes).filter(|other| !alone || *other == node) {
                world.plan(at + random.between(2, dead), Fault::PowerOn(node));
            }
        }
        6 | 7 => {
            let others = (0..nodes).filter(|other| *other != node);
            for (from, to) in others.flat_map(|other| [(node, other), (other, node)]) {
                for link in 0..world.setup.links {
                    world.plan(at, Fault::Cut { link, from, to, cut: true });
                    world.plan(end + 3 * dead, Fault::Cut { link, from, to, cut: false });
                }
            }
        }
        8 => data(world, at, Block(random.chance(700_000))),
        9 => {
            let [begins, ends] = match random.below(3) {
                0 => [Fault::Kill(node), Fault::Revive(node)],
                1 => [Fault::Command(node, Command::Shutdown), Fault::Revive(node)],
                _ => [Fault::Able(node, 0, false), Fault::Able(node, 0, true)],
            };
            world.plan(at, begins);
            world.plan(end, ends);
        }
        _ => plan_command(world, random, node, [at, end]),
    }
    end + random.between(1, 2 * dead)
}

fn plan_command(world: &mut World, random: &mut Random, node: usize, [at, end]: [u64; 2]) {
    let group = GroupSet::first(1);
    if random.chance(100_000) {
        world.plan(at, Fault::Command(node, Command::Force(group)));
    }
    let [first, second] = [
        [Command::Standby, Command::Failback(group)],
        [Command::HandOver(group), Command::CallOff(group)],
        [Command::Takeover(group), Command::Failback(group)],
        [Command::KeepStopped(group), Command::Start(group)],
    ][random.index(4)];
    world.plan(at + 1, Fault::Command(node, first));
    world.plan(end + 1, Fault::Command(node, second));
}
