//! Tracked checks (rule 15): where a group runs for each combination of their results.
use crate::scene::*;
use latido_core::health::HealthState;
use latido_core::io::Command;
use latido_core::tracking::Tracking::{self, Failing, Forbidden, Passing, Pending};
use latido_sim::random::Random;
use latido_sim::{Fault, Setup, Violation, World, swarm};

/// Applies random check results, commands, crashes and power cuts. After each, the owner must be
/// consistent with the results.
pub(crate) fn play(seed: u64) -> Result<swarm::Summary, Violation> {
    let mut random = Random::new(seed);
    let nodes = 2 + random.index(2);
    let mut world = all_on(Setup { seed, failback: random.chance(500_000), ..with_health(nodes) });
    let (mut results, mut off) = (vec![Passing; nodes], None);
    for _ in 0..25 {
        let (node, since) = (random.index(nodes), world.now);
        let commands =
            [Command::Standby, Command::Takeover(groups(&[0])), Command::Failback(groups(&[0]))];
        match random.below(8) {
            0 => world.apply(Fault::Command(node, commands[random.index(3)])),
            1 => world.apply(match off.take() {
                Some(node) => Fault::PowerOn(node),
                None => Fault::PowerOff(*off.insert(node)),
            }),
            2 => {
                [Fault::Kill(node), Fault::Revive(node)].into_iter().for_each(|it| world.apply(it))
            }
            count => {
                for node in (node..nodes).take(if count == 3 { nodes } else { 1 }) {
                    results[node] = [Passing, Failing, Pending, Forbidden][random.index(4)];
                    world.apply(Fault::Tracked(node, 0, results[node]));
                }
            }
        }
        world.run_until(world.now + 3 * SECOND)?;
        let moves = world.moves;
        world.run_until(world.now + SECOND)?;
        let mut effective = results.clone();
        off.iter().for_each(|node| effective[*node] = Forbidden);
        if let Some(what) = mistake(&world, &effective, since, moves) {
            return Err(Violation { what: format!("{what}: {effective:?}"), trace: world.story() });
        }
    }
    Ok(swarm::Summary::default())
}

fn mistake(world: &World, results: &[Tracking], since: u64, moves: u64) -> Option<&'static str> {
    let started = |node| event_time(world, node, since + MS, starting).is_some();
    if (0..results.len()).any(|node| results[node] >= Pending && started(node)) {
        return Some("started where a check has not passed");
    }
    let owner = world.serving(0).first().map(|node| results[*node]);
    let health = match owner {
        _ if world.moves > moves + 1 => return Some("the group keeps moving"),
        Some(Forbidden) => return Some("runs where a required check fails"),
        Some(Failing) if results.contains(&Passing) => return Some("a better node is unused"),
        None if results.iter().any(|it| *it < Pending) => return Some("dark without need"),
        None => HealthState::Down,
        Some(Failing) => HealthState::Failing,
        Some(Passing | Pending) => HealthState::Serving,
    };
    let mut all = (0..results.len()).filter_map(|node| world.status(node));
    all.any(|status| status.groups[0].health.state != health).then_some("wrong health")
}

#[test]
fn the_owner_always_fits_the_results() {
    for seed in 1..=40 {
        play(seed).unwrap_or_else(|violation| panic!("{violation}\nseed {seed}"));
    }
}

#[test]
fn the_quickest_check_does_not_decide_where_a_group_starts() {
    let mut world = World::new(Setup::default());
    world.apply(Fault::Tracked(0, 0, Pending));
    (0..2).for_each(|node| world.apply(Fault::PowerOn(node)));
    world.plan(world.setup.dead * 3 / 4, Fault::Tracked(0, 0, Passing));
    run(&mut world, 5 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1), "{}", world.story());
}

#[test]
fn neither_a_new_check_nor_a_failure_during_maintenance_stops_a_group() {
    let mut world = pair(Setup::default());
    for fault in
        [Fault::Tracked(0, 0, Pending), Fault::Maintain(0, true), Fault::Tracked(0, 0, Forbidden)]
    {
        world.apply(fault);
        run(&mut world, 5 * SECOND);
        assert_eq!((world.serving(0), world.moves), (vec![0], 1), "{}", world.story());
    }
    world.apply(Fault::Maintain(0, false));
    run(&mut world, SECOND);
    assert_eq!(world.serving(0), [1]);
}
