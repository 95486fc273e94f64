//! Cluster-wide orders.
use crate::scene::*;
use latido_core::cluster_orders::ClusterOrder;
use latido_core::id::NodeSet;
use latido_core::io::Command;
use latido_core::time::Duration;
use latido_sim::machine::ScriptBehaviour;
use latido_sim::network::SimWire;
use latido_sim::{Fault, Setup, World};

const BEGIN: ClusterOrder = ClusterOrder::Maintenance(Some(Duration::from_millis(60_000)));
const END: ClusterOrder = ClusterOrder::Maintenance(None);

fn order(world: &mut World, node: usize, order: ClusterOrder) {
    assert_eq!(ask(world, node, Command::Everywhere(order)), Ok(()));
}

#[track_caller]
fn all_see_maintained(world: &World, maintained: NodeSet) {
    for node in 0..world.setup.nodes {
        let seen = world.status(node).expect("it runs").maintained;
        assert_eq!(seen, maintained, "n{node}\n{}", world.story());
    }
}

#[test]
fn an_order_reaches_each_node_once() {
    for seed in 0..20 {
        let nodes = 2 + seed as usize % 2;
        let mut world = all_on(Setup { seed, groups: 2, ..with_health(nodes) });
        let bad = SimWire { loss: 400_000, doubled: 300_000, jitter: 30 * MS, ..SimWire::GOOD };
        if seed >= 2 {
            (0..2).for_each(|link| world.apply(Fault::Quality(link, bad)));
        }
        let clear = ClusterOrder::ClearFailures(groups(&[1]));
        let orders = [clear, clear, BEGIN, END];
        for (place, given) in orders.into_iter().enumerate() {
            order(&mut world, place / 3, given);
            run(&mut world, SECOND);
            all_see_maintained(&world, NodeSet::first(if given == BEGIN { nodes } else { 0 }));
        }
        (0..nodes).for_each(|node| assert_eq!(world.obeyed(node), orders, "seed {seed}"));
    }
}

#[test]
fn cleared_failures_let_another_node_try_at_once() {
    let mut world = all_on(with_health(2));
    world.apply(Fault::Starts(1, 0, ScriptBehaviour::Fails));
    world.apply(Fault::Mute(0, 0, true));
    run(&mut world, 3 * SECOND);
    world.apply(Fault::Starts(1, 0, ScriptBehaviour::Works));
    run(&mut world, 20 * SECOND);
    assert_eq!(world.serving(0), [0], "{}", world.story());
    order(&mut world, 0, ClusterOrder::ClearFailures(groups(&[0])));
    run(&mut world, 100 * MS);
    assert_eq!(world.serving(0), [1], "{}", world.story());
}

fn reboot(world: &mut World, node: usize) {
    world.apply(Fault::PowerOff(node));
    run(world, 5 * SECOND);
    world.apply(Fault::PowerOn(node));
    run(world, 2 * SECOND);
}

#[test]
fn a_node_that_boots_during_maintenance_joins_it() {
    for nodes in [2, 3] {
        let mut world = all_on(with_health(nodes));
        order(&mut world, 0, BEGIN);
        // Reboot each node, beginning with the one that gave the order.
        for node in 0..nodes {
            reboot(&mut world, node);
            all_see_maintained(&world, NodeSet::first(nodes));
            let Some(ClusterOrder::Maintenance(Some(rest))) = world.obeyed(node).last() else {
                panic!("{:?}", world.obeyed(node));
            };
            let passed = 7 * node as u64 + 5;
            assert!((rest.millis() / 1000).abs_diff(60 - passed) <= 1, "{rest:?}");
        }
        order(&mut world, 1, END);
        run(&mut world, SECOND);
        reboot(&mut world, 1);
        all_see_maintained(&world, NodeSet::EMPTY);
    }
}

#[test]
fn an_order_that_was_taken_back_is_not_repeated() {
    let mut world = all_on(with_health(3));
    // Node 2 receives the end of the maintenance before its beginning.
    cut(&mut world, 0, 2, true);
    order(&mut world, 0, BEGIN);
    order(&mut world, 1, END);
    run(&mut world, 50 * MS);
    cut(&mut world, 0, 2, false);
    run(&mut world, SECOND);
    all_see_maintained(&world, NodeSet::EMPTY);
}
