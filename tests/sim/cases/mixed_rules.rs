//! A pair that has grown to three nodes, one of which still has the old rule and voter list.
use crate::scene::{MS, SECOND, cut, run};
use latido_core::{Config, Rule, Settings};
use latido_sim::{Fault, Setup, World};

fn three() -> Setup {
    Setup { nodes: 3, rule: Rule::Majority, drift: vec![0; 3], ..Setup::default() }
}

/// The pair's old configuration.
fn former(node: usize) -> Config {
    let pair = Setup::default().config(node);
    let settings = Settings { digest: 61, voters_digest: 62, ..Settings::clone(&pair) };
    Config::new(settings).unwrap().with_outline(pair.outline().clone())
}

/// Node 0 has the old configuration, so it sends only to node 1.
fn mixed(seed: u64) -> World {
    let mut world = World::new(Setup { seed, ..three() });
    world.reconfigure(0, former(0));
    cut(&mut world, 0, 2, true);
    world
}

#[test]
fn booting_with_mixed_rules_gives_one_owner() {
    for seed in 0..20 {
        let mut world = mixed(seed);
        let order = [[0, 1, 2], [1, 2, 0], [2, 0, 1], [1, 0, 2]][seed as usize % 4];
        for node in order {
            world.apply(Fault::PowerOn(node));
            run(&mut world, seed * 37 * MS);
        }
        run(&mut world, 30 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}\n{}", world.story());
        let moves = world.moves;
        run(&mut world, 60 * SECOND);
        assert_eq!(world.moves, moves, "seed {seed}: to and fro\n{}", world.story());
    }
}

#[test]
fn a_node_that_returns_with_the_old_rule_is_no_second_owner() {
    for seed in 0..20 {
        let mut world = World::new(Setup { seed, ..three() });
        for node in [0, 1, 2] {
            world.apply(Fault::PowerOn(node));
        }
        run(&mut world, 5 * SECOND);
        world.apply(Fault::PowerOff(0));
        if seed % 2 == 1 {
            world.apply(Fault::PowerOff(1));
            run(&mut world, 2 * SECOND);
            world.apply(Fault::PowerOn(1));
        }
        run(&mut world, 10 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}\n{}", world.story());
        world.reconfigure(0, former(0));
        cut(&mut world, 0, 2, true);
        world.apply(Fault::PowerOn(0));
        run(&mut world, 60 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}\n{}", world.story());
    }
}
