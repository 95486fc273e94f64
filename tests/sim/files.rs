//! Tests that two nodes that hear each other always serve, whatever their files disagree on.
use crate::scene::{MS, SECOND, pair, run, told};
use latido_core::io::Event;
use latido_sim::{ConfigSkew, Fault, Setup, World};

/// Each kind of difference alone, and some together.
fn kinds() -> Vec<ConfigSkew> {
    let same = ConfigSkew::default();
    vec![
        ConfigSkew { faster: 5, ..same },
        ConfigSkew { lacks: true, ..same },
        ConfigSkew { renamed: true, ..same },
        ConfigSkew { more: true, ..same },
        ConfigSkew { reversed: true, ..same },
        ConfigSkew { voters: true, ..same },
        ConfigSkew { renamed: true, more: true, ..same },
        ConfigSkew { renamed: true, reversed: true, voters: true, faster: 2, ..same },
        ConfigSkew { lacks: true, reversed: true, more: true, voters: true, ..same },
    ]
}

#[test]
fn both_boot_and_one_of_them_serves() {
    for files in kinds() {
        for (first, seed) in [(0, 1), (1, 2), (0, 3), (1, 4)] {
            let mut world = World::new(Setup { seed, groups: 2, files, ..Setup::default() });
            world.apply(Fault::PowerOn(first));
            run(&mut world, (seed / 2) * 10 * MS);
            world.apply(Fault::PowerOn(1 - first));
            run(&mut world, 2 * SECOND);
            for group in [0, 1] {
                assert_eq!(world.serving(group).len(), 1, "{files:?} {first}\n{}", world.story());
            }
            assert_eq!(world.longest_two().0, 0, "{files:?}");
            // Nothing moves to and fro.
            let moves = world.moves;
            run(&mut world, 10 * SECOND);
            assert_eq!(world.moves, moves, "{files:?}\n{}", world.story());
        }
    }
}

#[test]
fn the_one_that_is_left_serves_what_it_has() {
    for files in kinds() {
        for gone in [0, 1] {
            let mut world = pair(Setup { groups: 2, files, ..Setup::default() });
            world.apply(Fault::PowerOff(gone));
            run(&mut world, SECOND);
            let left = 1 - gone;
            assert_eq!(world.serving(0), [left], "{files:?}\n{}", world.story());
            let has = !(files.lacks && left == 1);
            assert_eq!(world.serving(1), if has { vec![left] } else { vec![] }, "{files:?}");
            world.apply(Fault::PowerOn(gone));
            run(&mut world, 5 * SECOND);
            assert_eq!(world.serving(0), [left], "{files:?}: it stays where it is");
            assert_eq!(world.serving(1).len(), 1, "{files:?}\n{}", world.story());
            assert_eq!(world.longest_two().0, 0, "{files:?}");
        }
    }
}

/// One node after the other reads another file, and back: nobody is dead, nothing moves.
#[test]
fn files_change_one_after_the_other() {
    // A reload refuses another list of voters; and it stops what is taken out of the file before.
    let reloads = |files: &ConfigSkew| !files.lacks && !files.voters;
    for files in kinds().into_iter().filter(reloads) {
        for first in [0, 1] {
            let mut world = pair(Setup { groups: 2, ..Setup::default() });
            let moves = world.moves;
            // What node 1's file says in the end, both do: as the second of each pair.
            world.setup.files = files;
            let changed = world.setup.config(1);
            let setup = world.setup.clone();
            for node in [first, 1 - first] {
                let begin = world.now;
                let config = if node == 1 { changed.clone() } else { setup.config(0) };
                world.reconfigure(node, config);
                world.apply(Fault::Kill(node));
                run(&mut world, 5 * MS);
                world.apply(Fault::Revive(node));
                run(&mut world, 2 * SECOND);
                for node in [0, 1] {
                    let dead = |event: &Event| matches!(event, Event::NodeDead(..));
                    assert_eq!(
                        told(&world, node, begin, dead),
                        None,
                        "{files:?}\n{}",
                        world.story()
                    );
                }
            }
            if !files.renamed {
                assert_eq!(world.moves, moves, "{files:?}\n{}", world.story());
            }
            for group in [0, 1] {
                assert_eq!(world.serving(group).len(), 1, "{files:?}\n{}", world.story());
            }
            assert_eq!(world.longest_two().0, 0, "{files:?}");
        }
    }
}

/// Heartbeats become slower than the time after which a node was dead, or faster: on one node after
/// the other, in any order, and nobody is dead.
#[test]
fn heartbeats_become_slower_and_faster_in_any_order() {
    let times = |interval: u64, dead: u64| Setup {
        interval,
        warn: dead / 2,
        dead,
        initial_dead: 2 * dead,
        ..Setup::default()
    };
    let (fast, slow) = (times(10 * MS, 100 * MS), times(400 * MS, 2 * SECOND));
    for (before, after) in [(&fast, &slow), (&slow, &fast)] {
        for first in [0, 1] {
            for seed in 0..5 {
                let mut world = World::new(Setup { seed, ..before.clone() });
                world.apply(Fault::PowerOn(0));
                world.apply(Fault::PowerOn(1));
                run(&mut world, 5 * SECOND);
                let (begin, moves) = (world.now, world.moves);
                for node in [first, 1 - first] {
                    let (before, after) = (before.config(node), after.config(node));
                    // Other times make another digest.
                    let settings = latido_core::Settings {
                        digest: 99,
                        ..latido_core::Settings::clone(&after)
                    };
                    let config = latido_core::Config::new(settings).unwrap();
                    world.reconfigure(node, config.with_outline(before.outline().clone()));
                    world.apply(Fault::Kill(node));
                    run(&mut world, 5 * MS);
                    world.apply(Fault::Revive(node));
                    run(&mut world, 7 * SECOND);
                }
                for node in [0, 1] {
                    let dead = |event: &Event| matches!(event, Event::NodeDead(..));
                    assert_eq!(told(&world, node, begin, dead), None, "{}", world.story());
                }
                assert_eq!((world.moves, world.serving(0)), (moves, vec![0]), "{}", world.story());
            }
        }
    }
}
