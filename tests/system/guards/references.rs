//! Reference hosts: a node that has lost connectivity neither keeps nor takes a group.
use super::scene::{Cluster, GATEWAY, Setup};
use crate::world::ms;
use latido_lab::{CLIENT, wait};
use std::time::{Duration, Instant};

#[test]
fn a_group_goes_once_to_the_node_that_reaches_the_reference() {
    let pair = Cluster::running(Setup::default());
    let (begin, from) = (Instant::now(), pair.end_of_log("pi"));
    // The owner cannot reach its clients; all links between the nodes still work.
    for other in [CLIENT, GATEWAY] {
        pair.cut("pi", other, true);
    }
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
    let moved = pair.lab.ownership().of(crate::world::VIRTUAL).last().unwrap().from - begin;
    assert!(moved >= ms(1_500), "{moved:?}: not before it has settled");
    pair.logged("pi", from, &["web", "moving to a better connected node"]);
    pair.wait_problem("pi", &["this node reaches 0 of 1 reference hosts"]);
    // Restore pi's connectivity, which must not cause a failback.
    for other in [CLIENT, GATEWAY] {
        pair.cut("pi", other, false);
    }
    pair.wait_references("pi", 1);
    wait::never(ms(3_000), "another move", || {
        let holders = pair.holders();
        (holders != ["laptop"]).then_some(holders)
    })
    .unwrap();
    assert_eq!((pair.arrivals_since(begin), pair.both_since(begin)), (1, Duration::ZERO));
}

#[test]
fn a_flapping_reference_moves_nothing() {
    // Each cut must be shorter than this, even if the test is slow to end it.
    let settle = ms(5_000);
    let pair = Cluster::running(Setup { settle: Some(settle), ..Setup::default() });
    let begin = Instant::now();
    while begin.elapsed() < settle + ms(1_500) {
        pair.cut("pi", GATEWAY, true);
        pair.wait_references("pi", 0);
        pair.cut("pi", GATEWAY, false);
        pair.wait_references("pi", 1);
    }
    // A reference host that is unreachable from both nodes.
    for node in ["laptop", "pi"] {
        pair.cut(node, GATEWAY, true);
    }
    pair.wait_references("pi", 0);
    pair.wait_references("laptop", 0);
    pair.wait_status("pi", "which reference is silent", |status| {
        let mut problems = status["problems"].as_array()?.iter().filter_map(|one| one.as_str());
        problems
            .find(|one| {
                one.contains("unreachable reference hosts: 10.77.0.254")
                    && one.contains("a standby that is cut off now")
            })
            .map(drop)
    });
    wait::never(settle + ms(1_500), "a move", || {
        let holders = pair.holders();
        (holders != ["pi"]).then_some(holders)
    })
    .unwrap();
    assert_eq!(pair.arrivals_since(begin), 0);
}

#[test]
fn an_isolated_node_takes_nothing_over() {
    let pair = Cluster::running(Setup::default());
    let (begin, from) = (Instant::now(), pair.end_of_log("laptop"));
    pair.isolate("laptop", true);
    pair.logged(
        "laptop",
        from,
        &["this node reaches 0 reference hosts", "the fault is local; not taken over"],
    );
    wait::never(pair.setup.dead * 5, "another owner", || {
        let holders = pair.holders();
        (holders != ["pi"]).then_some(holders)
    })
    .unwrap();
    pair.isolate("laptop", false);
    pair.met();
    pair.settled("web", "pi");
    pair.answered_by("pi");
    assert_eq!(pair.arrivals_since(begin), 0);
    assert_eq!(pair.servers_since(begin), ["pi".to_owned()].into());
}

#[test]
fn a_node_that_boots_alone_needs_the_router_but_not_the_internet() {
    for hosts in ["\"192.0.2.53\"", "\"provider.invalid\""] {
        let pair = Cluster::off(Setup { hosts, initial_dead: ms(1_000), ..Setup::default() });
        pair.cut_power("pi");
        pair.isolate("laptop", true);
        pair.start("laptop");
        pair.wait_problem("laptop", &["web is not taken over", "none of its reference hosts"]);
        let route = ["ip", "route", "add", "default", "via", "10.77.0.254"];
        pair.run_ok_within("laptop", &route, ms(5_000));
        wait::never(pair.setup.dead * 3, "an owner", || pair.holders().pop()).unwrap();

        pair.isolate("laptop", false);
        pair.wait_sole_owner("laptop");
        pair.answered_by("laptop");
        pair.wait_references("laptop", 0);
        pair.wait_status("laptop", "it serves", |status| {
            (status["groups"][0]["health"]["state"] == "serving").then_some(())
        });

        pair.node("pi").power_on().unwrap();
        pair.start("pi");
        pair.met();
        pair.cut_power("pi");
        pair.wait_problem("laptop", &["pi is dead"]);
        pair.wait_status("laptop", "not isolated", |it| (it["cut_off"] != true).then_some(()));
    }
}

#[test]
fn a_takeover_after_a_power_cut_is_not_held_back_by_references() {
    let pair = Cluster::running(Setup::default());
    pair.cut_power("pi");
    pair.wait_sole_owner("laptop");
    pair.answered_by("laptop");
}
