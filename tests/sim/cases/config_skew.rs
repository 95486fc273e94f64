//! Tests that two connected nodes keep serving, however their configurations differ.
use crate::scene::{MS, SECOND, event_time, pair, run};
use latido_core::io::Event;
use latido_sim::{ConfigSkew, Fault, Setup, World};

/// Each kind of configuration difference, and some combinations.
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
            // The groups must not flap.
            let moves = world.moves;
            run(&mut world, 10 * SECOND);
            assert_eq!(world.moves, moves, "{files:?}\n{}", world.story());
        }
    }
}

#[test]
fn the_survivor_serves_its_configured_groups() {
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

/// Both nodes reload in turn, and node 1 gets another configuration. Neither may be declared dead.
#[test]
fn a_rolling_reload_declares_no_node_dead() {
    // A real reload refuses another voter list, and stops a removed group beforehand.
    let reloads = |files: &ConfigSkew| !files.lacks && !files.voters;
    for files in kinds().into_iter().filter(reloads) {
        for first in [0, 1] {
            let mut world = pair(Setup { groups: 2, ..Setup::default() });
            let moves = world.moves;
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
                        event_time(&world, node, begin, dead),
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

/// A rolling reload causes no takeover, even if the new `interval` exceeds the old `dead`.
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
                    // Different timeouts give a different digest.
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
                    assert_eq!(event_time(&world, node, begin, dead), None, "{}", world.story());
                }
                assert_eq!((world.moves, world.serving(0)), (moves, vec![0]), "{}", world.story());
            }
        }
    }
}
