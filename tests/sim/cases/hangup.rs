//! Tests in which the modem lines of a serial link drop.
use crate::scene::{MS, SECOND, cut, event_time, node, pair, run, starting, when};
use latido_core::id::{Incarnation, LinkId};
use latido_core::io::{Event, Input, LinkState, Output};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::time::Instant;
use latido_core::{Cluster, Identity, Rule};
use latido_sim::network::SimWire;
use latido_sim::{Fault, Setup, World};

fn link(index: usize) -> LinkId {
    LinkId::new(index).expect("a link of the table")
}

fn hung_up(event: &Event) -> bool {
    *event == Event::HungUp(link(0))
}

fn dead(event: &Event) -> bool {
    matches!(event, Event::NodeDead(..))
}

/// Cuts the power of node 0, the owner, which also drops its modem lines.
fn power_cut(world: &mut World) {
    world.apply(Fault::PowerOff(0));
    world.apply(Fault::Lines(1, 0, false));
}

#[test]
fn a_peer_that_hung_up_and_answers_nowhere_is_dead_after_warn() {
    for seed in 0..30 {
        let mut world = pair(Setup { seed, ..Setup::default() });
        run(&mut world, seed * 977);
        let at = world.now;
        power_cut(&mut world);
        run(&mut world, SECOND);
        let took = when(&world, 1, at, starting) - at;
        // The peer gets `dead` / 4 or two intervals to answer, and must be silent for `warn`.
        assert!((50 * MS..=65 * MS).contains(&took), "seed {seed}: {took} µs");
        assert_eq!(world.serving(0), [1]);
    }
}

#[test]
fn a_hangup_causes_no_takeover_while_another_link_works() {
    let mut world = pair(Setup::default());
    for (from, to) in [(0, 1), (1, 0)] {
        world.apply(Fault::Cut { link: 0, from, to, cut: true });
    }
    let at = world.now;
    world.apply(Fault::Lines(1, 0, false));
    world.apply(Fault::Lines(0, 0, false));
    run(&mut world, 5 * SECOND);
    for index in [0, 1] {
        assert!(when(&world, index, at, hung_up) <= at + MS);
        let down =
            |event: &Event| *event == Event::PeerLink(node(1 - index), link(0), LinkState::Down);
        assert!(when(&world, index, at, down) <= at + MS, "n{index}: down at once");
        assert_eq!(event_time(&world, index, at, dead), None);
    }
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    world.apply(Fault::Lines(1, 0, true));
    let up = |event: &Event| *event == Event::LinkUp(link(0));
    run(&mut world, MS);
    assert!(event_time(&world, 1, at, up).is_some());
}

#[test]
fn duplicate_frames_bring_a_slow_link_up_again() {
    let mut world = pair(Setup { links: 2, ..Setup::default() });
    world.apply(Fault::Quality(0, SimWire { delay: 3_000, ..SimWire::GOOD }));
    run(&mut world, SECOND);
    let at = world.now;
    world.apply(Fault::Lines(1, 0, false));
    run(&mut world, SECOND);
    let up = |event: &Event| *event == Event::LinkUp(link(0));
    assert!(event_time(&world, 1, at, up).is_some());
    assert_eq!(event_time(&world, 1, at, dead), None);
}

#[test]
fn a_broken_modem_line_causes_no_takeover() {
    // The modem lines drop, but frames still arrive on this only link.
    let mut world = pair(Setup { links: 1, ..Setup::default() });
    let at = world.now;
    world.apply(Fault::Lines(1, 0, false));
    run(&mut world, 5 * SECOND);
    assert!(event_time(&world, 1, at, hung_up).is_some());
    let up = |event: &Event| *event == Event::LinkUp(link(0));
    assert!(when(&world, 1, at, up) <= at + 25 * MS);
    assert_eq!(event_time(&world, 1, at, dead), None);
    assert_eq!((world.serving(0), world.moves), (vec![0], 1));
}

#[test]
fn a_quick_restart_after_a_hangup_causes_no_takeover() {
    // The lines rise again when the engine restarts, which restores the full `dead`.
    let mut world = pair(Setup::default());
    let at = world.now;
    world.apply(Fault::Kill(0));
    world.apply(Fault::Lines(1, 0, false));
    run(&mut world, 40 * MS);
    world.apply(Fault::Lines(1, 0, true));
    run(&mut world, 100 * MS);
    world.apply(Fault::Revive(0));
    run(&mut world, 5 * SECOND);
    assert_eq!(event_time(&world, 1, at, dead), None);
    assert_eq!(world.serving(0), [0]);
}

#[test]
fn under_majority_no_lease_ends_earlier() {
    let setup = Setup { rule: Rule::Majority, nodes: 3, drift: vec![0; 3], ..Setup::default() };
    for seed in 0..20 {
        let mut world = World::new(Setup { seed, ..setup.clone() });
        (0..3).for_each(|index| world.apply(Fault::PowerOn(index)));
        run(&mut world, 2 * SECOND);
        let owner = world.serving(0)[0];
        // The owner is isolated but still running. The checker would detect a second owner.
        for other in (0..3).filter(|other| *other != owner) {
            cut(&mut world, owner, other, true);
            cut(&mut world, other, owner, true);
            world.apply(Fault::Lines(other, 0, false));
            world.apply(Fault::Lines(other, 1, false));
        }
        run(&mut world, 5 * SECOND);
        assert_eq!(world.serving(0).len(), 1);
        assert_ne!(world.serving(0), [owner]);
    }
}

#[test]
fn under_majority_lines_that_drop_and_rise_at_any_moment_are_safe() {
    for seed in 1..16u64 {
        let setup =
            Setup { seed, rule: Rule::Majority, nodes: 3, drift: vec![0; 3], ..Setup::default() };
        let mut world = World::new(setup);
        (0..3).for_each(|index| world.apply(Fault::PowerOn(index)));
        run(&mut world, 2 * SECOND);
        let mut random = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
        let mut draw = |below: u64| {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (random >> 33) % below
        };
        for _ in 0..200 {
            let (node, other, link) = (draw(3) as usize, draw(3) as usize, draw(2) as usize);
            match draw(8) {
                0..4 => world.apply(Fault::Lines(node, link, draw(2) == 0)),
                4 if node != other => {
                    world.apply(Fault::Cut { link, from: node, to: other, cut: draw(3) > 0 });
                }
                5 => world.apply(Fault::Kill(node)),
                6 => world.apply(Fault::Freeze(node)),
                _ => world.apply(Fault::RepairAll),
            }
            // The invariants are checked during the run.
            run(&mut world, draw(150) * MS);
        }
        world.apply(Fault::RepairAll);
        for (node, link) in [(0, 0), (0, 1), (1, 0), (1, 1), (2, 0), (2, 1)] {
            world.apply(Fault::Lines(node, link, true));
        }
        run(&mut world, 10 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}: {}", world.story());
    }
}

/// Drains `from`, delivers its frames on link 1 to `to`, and returns their number.
fn drain(from: &mut Cluster, to: &mut Cluster, now: Instant) -> usize {
    let mut frame = [0; FRAME_MAX];
    let mut frames = 0;
    while let Some(output) = from.poll(&mut frame) {
        if let Output::Transmit { links, len } = output {
            frames += 1;
            for link in links.iter().filter(|link| link.index() == 1) {
                let bytes = &frame[..usize::from(len)];
                to.handle(now, Input::Frame { link, bytes });
            }
        }
    }
    frames
}

#[test]
fn a_hangup_triggers_one_immediate_exchange() {
    let setup = Setup { interval: SECOND, warn: 3 * SECOND, dead: 9 * SECOND, ..Setup::default() };
    let mut now = Instant::from_micros(SECOND);
    let cluster = |index: usize| {
        let identity = Identity {
            incarnation: Incarnation(7 + index as u64),
            memory: None,
            held_until: [Instant::default(); GROUPS_MAX],
            periods: &[],
            seed: 1,
        };
        Cluster::new(setup.config(index), &identity, now)
    };
    let (mut one, mut two) = (cluster(0), cluster(1));
    for link in [link(0), link(1)] {
        one.handle(now, Input::Link { link, up: true });
        two.handle(now, Input::Link { link, up: true });
    }
    let step = |one: &mut Cluster, two: &mut Cluster, now: &mut Instant, micros: u64| {
        *now = Instant::from_micros(now.micros() + micros);
        one.handle(*now, Input::Tick);
        two.handle(*now, Input::Tick);
        [drain(one, two, *now), drain(two, one, *now), drain(one, two, *now)]
    };
    for _ in 0..50 {
        step(&mut one, &mut two, &mut now, 100 * MS);
    }
    assert!(one.hears(node(1)) && two.hears(node(0)));
    // Only link 1 carries frames. Hang it up between two heartbeats, when nothing else is due.
    while step(&mut one, &mut two, &mut now, 50 * MS).iter().sum::<usize>() == 0 {}
    assert_eq!(step(&mut one, &mut two, &mut now, 300 * MS), [0, 0, 0]);
    one.handle(now, Input::HungUp { link: link(1) });
    assert_eq!(drain(&mut one, &mut two, now), 1, "it asks at once");
    assert_eq!(drain(&mut two, &mut one, now), 1, "and is answered at once");
    let mut more = 0;
    for _ in 0..100 {
        more += step(&mut one, &mut two, &mut now, MS).iter().sum::<usize>();
    }
    assert!(more <= 2, "{more} frames in 100 ms: somebody shouts");
    assert!(one.hears(node(1)));
}

/// Plugs in or unplugs the direct cable of link 0, which affects both frames and carriers.
fn cable(world: &mut World, up: bool) {
    for (from, to) in [(0, 1), (1, 0)] {
        world.apply(Fault::Cut { link: 0, from, to, cut: !up });
        world.apply(Fault::Cable(from, 0, up));
    }
}

fn carrier_lost(event: &Event) -> bool {
    *event == Event::CarrierLost(link(0))
}

#[test]
fn a_power_cut_at_the_other_end_of_a_direct_cable_is_believed_after_warn() {
    // Use the default timing, with the documented value of `warn`.
    let setup =
        Setup { interval: 100 * MS, warn: 300 * MS, dead: SECOND, links: 2, ..Setup::default() };
    for seed in 0..30 {
        let mut world = World::new(Setup { seed, ..setup.clone() });
        (0..2).for_each(|index| world.apply(Fault::PowerOn(index)));
        run(&mut world, 20 * SECOND + seed * 9_770);
        assert_eq!(world.serving(0), [0]);
        let at = world.now;
        world.apply(Fault::PowerOff(0));
        world.apply(Fault::Cable(1, 0, false));
        run(&mut world, 3 * SECOND);
        let took = when(&world, 1, at, starting) - at;
        // The peer gets `dead` / 4 to answer, and must be silent for `warn`.
        assert!((250 * MS..=301 * MS).contains(&took), "seed {seed}: {took} µs");
        // The return of the carrier alone does not make the peer alive.
        world.apply(Fault::Cable(1, 0, true));
        run(&mut world, 3 * SECOND);
        assert_eq!(world.serving(0), [1]);
    }
}

#[test]
fn a_carrier_that_comes_back_before_its_machine_is_no_sign_of_life() {
    // Use long timeouts, so that the carrier returns before `dead` expires.
    let setup = Setup { interval: SECOND, warn: 3 * SECOND, dead: 30 * SECOND, ..Setup::default() };
    let mut world = World::new(setup);
    (0..2).for_each(|index| world.apply(Fault::PowerOn(index)));
    run(&mut world, 90 * SECOND);
    assert_eq!(world.serving(0), [0]);
    let at = world.now;
    world.apply(Fault::PowerOff(0));
    world.apply(Fault::Cable(1, 0, false));
    run(&mut world, 9 * SECOND);
    assert!(when(&world, 1, at, starting) <= at + 8 * SECOND);
    world.apply(Fault::Cable(1, 0, true));
    let moves = world.moves;
    run(&mut world, 60 * SECOND);
    assert_eq!((world.serving(0), world.moves), (vec![1], moves));
    assert_eq!(event_time(&world, 1, at + 9 * SECOND, alive), None);
}

fn alive(event: &Event) -> bool {
    matches!(event, Event::NodeAlive(_))
}

#[test]
fn a_pulled_cable_causes_no_takeover_while_another_link_works() {
    for rule in [Rule::AssumeDead, Rule::Fencing] {
        let mut world = pair(Setup { rule, ..Setup::default() });
        let at = world.now;
        // Pull the cable, then make it flap, as when a network card renegotiates its speed.
        for round in 0..40 {
            cable(&mut world, false);
            run(&mut world, if round == 0 { 4 * SECOND } else { round * 7 * MS });
            cable(&mut world, true);
            run(&mut world, round * 3 * MS);
        }
        run(&mut world, SECOND);
        for index in [0, 1] {
            assert!(when(&world, index, at, carrier_lost) <= at + MS);
            assert_eq!(event_time(&world, index, at, dead), None);
        }
        assert_eq!((world.serving(0), world.moves), (vec![0], 1));
    }
}

#[test]
fn a_lost_carrier_shortens_no_timeout_without_another_fast_link() {
    // The only link is down for longer than `warn`, but less than `dead`.
    let mut world = pair(Setup { links: 1, ..Setup::default() });
    let at = world.now;
    for _ in 0..20 {
        cable(&mut world, false);
        run(&mut world, 140 * MS);
        cable(&mut world, true);
        run(&mut world, 100 * MS);
    }
    for index in [0, 1] {
        assert_eq!(event_time(&world, index, at, dead), None);
        assert_eq!(event_time(&world, index, at, carrier_lost), None);
    }
    // The other link is too slow for an answer to arrive in time.
    let mut world = pair(Setup { last_link_every: 4, ..Setup::default() });
    let at = world.now;
    cable(&mut world, false);
    run(&mut world, SECOND);
    for index in [0, 1] {
        assert_eq!(event_time(&world, index, at, carrier_lost), None);
        assert_eq!(event_time(&world, index, at, dead), None);
    }
    // Two cables fail in quick succession, as when they share a network card.
    let mut world = pair(Setup::default());
    let at = world.now;
    cable(&mut world, false);
    run(&mut world, MS);
    for (from, to) in [(0, 1), (1, 0)] {
        world.apply(Fault::Cut { link: 1, from, to, cut: true });
        world.apply(Fault::Cable(from, 1, false));
    }
    run(&mut world, 140 * MS);
    assert_eq!(event_time(&world, 1, at, dead), None);
    run(&mut world, 80 * MS);
    assert!(event_time(&world, 1, at, dead).is_some());
}

#[test]
fn behind_a_switch_a_lost_carrier_is_an_ordinary_one() {
    let setup = Setup { rule: Rule::Majority, nodes: 3, drift: vec![0; 3], ..Setup::default() };
    let mut world = World::new(setup);
    (0..3).for_each(|index| world.apply(Fault::PowerOn(index)));
    run(&mut world, 2 * SECOND);
    let at = world.now;
    // `direct = true` is set by mistake, which shows because the link has two peers.
    world.apply(Fault::Cable(1, 0, false));
    run(&mut world, SECOND);
    assert_eq!(event_time(&world, 1, at, carrier_lost), None);
    assert!(event_time(&world, 1, at, |event| *event == Event::LinkDown(link(0))).is_some());
}

#[test]
fn carriers_that_drop_and_return_at_any_moment_are_safe() {
    for seed in 1..31u64 {
        let nodes = 2 + (seed % 2) as usize;
        let rule = if nodes == 2 { Rule::Fencing } else { Rule::Majority };
        let setup = Setup { seed, rule, nodes, drift: vec![0; nodes], ..Setup::default() };
        let mut world = World::new(setup);
        (0..nodes).for_each(|index| world.apply(Fault::PowerOn(index)));
        run(&mut world, 2 * SECOND);
        let mut random = seed.wrapping_mul(0x9e37_79b9_7f4a_7c15) | 1;
        let mut draw = |below: usize| {
            random = random.wrapping_mul(6_364_136_223_846_793_005).wrapping_add(1);
            (random >> 33) as usize % below
        };
        for _ in 0..200 {
            let (node, other, link) = (draw(nodes), draw(nodes), draw(2));
            match draw(8) {
                0..4 => world.apply(Fault::Cable(node, link, draw(2) == 0)),
                4 if node != other => {
                    world.apply(Fault::Cut { link, from: node, to: other, cut: draw(3) > 0 });
                }
                5 => world.apply(Fault::Kill(node)),
                6 => world.apply(Fault::Freeze(node)),
                _ => world.apply(Fault::RepairAll),
            }
            // The invariants are checked during the run.
            run(&mut world, draw(150) as u64 * MS);
        }
        world.apply(Fault::RepairAll);
        run(&mut world, 10 * SECOND);
        assert_eq!(world.serving(0).len(), 1, "seed {seed}: {}", world.story());
    }
}
