//! Tests in which one node still has the file of the former pair: another rule, and another list of
//! voters.
use crate::scene::{MS, SECOND, cut, run};
use latido_core::{Config, Rule, Settings};
use latido_sim::{Fault, Setup, World};

fn three() -> Setup {
    Setup { nodes: 3, rule: Rule::Majority, drift: vec![0; 3], ..Setup::default() }
}

/// The file of the pair that node 0 and node 1 were, before a third node and `majority` came.
fn former(node: usize) -> Config {
    let pair = Setup::default().config(node);
    let settings = Settings { digest: 61, voters_digest: 62, ..Settings::clone(&pair) };
    Config::new(settings).unwrap().with_outline(pair.outline().clone())
}

/// Node 0 has the former file, and sends to node 1 alone.
fn mixed(seed: u64) -> World {
    let mut world = World::new(Setup { seed, ..three() });
    world.reconfigure(0, former(0));
    cut(&mut world, 0, 2, true);
    world
}

#[test]
fn what_the_node_with_the_former_file_runs_nobody_starts_beside_it() {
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
fn who_comes_back_with_the_former_file_starts_nothing_beside_the_others() {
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
