//! Hosts that can be confused with the silent node: a router that answers for every address, and a
//! reference host that is the node itself. Also the override for a blocked takeover.
use super::scene::{Cluster, Setup};
use crate::world::ms;
use crate::world::safety::Overlap;
use latido_lab::{CLIENT, wait};

/// No heartbeats on the LAN, so only probes reach the peer there.
const APART: Setup = Setup {
    interval: ms(50),
    dead: ms(800),
    initial_dead: ms(2_000),
    lan: false,
    probe: true,
    settle: None,
    hosts: "",
};

#[test]
fn a_proxy_arp_router_is_reported_and_ignored() {
    for lan in [true, false] {
        let pair = Cluster::off(Setup { lan, ..APART });
        // Start the router before the nodes' first survey, because the next survey is a minute
        // later.
        let router = pair.start_proxy_arp();
        pair.start_and_settle();
        let words = ["on eth0", "answers ARP for addresses that are not its own", "proxy ARP"];
        pair.wait_problem("laptop", &words);
        // The owner's kernel is still distinguished from the router: if only heartbeats are lost,
        // nothing moves.
        if !lan {
            let from = pair.end_of_log("laptop");
            pair.cut_crossover_and_serial(true);
            pair.logged("laptop", from, &["but the peer still answers", "02:00:4c:61:00:00"]);
            wait::never(pair.setup.dead * 3, "another owner", || {
                let holders = pair.holders();
                (holders != ["pi"]).then_some(holders)
            })
            .unwrap();
        }
        let from = pair.end_of_log("laptop");
        pair.cut_power("pi");
        pair.wait_sole_owner("laptop");
        if lan {
            pair.logged(
                "laptop",
                from,
                &["no valid heartbeat from node pi", "answers neither ICMP nor ARP"],
            );
        }
        drop(router);
    }
}

#[test]
fn a_node_that_boots_alone_takes_over_despite_proxy_arp() {
    let pair = Cluster::off(APART);
    let _router = pair.start_proxy_arp();
    pair.cut_power("pi");
    pair.start("laptop");
    pair.wait_sole_owner("laptop");
}

#[test]
fn a_reference_that_is_the_silent_node_does_not_count() {
    // First use only the silent node's address, on a LAN without heartbeats. Then use both nodes,
    // with and without the router.
    for (lan, hosts) in [
        (false, "\"10.77.0.1\""),
        (true, "\"10.77.0.1\", \"10.77.0.2\", \"10.77.0.254\""),
        (true, "[\"10.77.0.1\", \"10.77.0.2\"]"),
    ] {
        let setup = Setup { lan, hosts, settle: Some(ms(1_500)), ..APART };
        let pair = Cluster::running(setup);
        pair.logged("laptop", 0, &["10.77.0.1", "is the peer or a floating address"]);
        if hosts.contains("254") {
            // The router still lets a node detect that it is isolated.
            pair.isolate("laptop", true);
            pair.wait_problem(
                "laptop",
                &["web is not taken over", "0 reference hosts, pi reached 1"],
            );
            pair.isolate("laptop", false);
            pair.met();
        }
        pair.cut_power("pi");
        pair.wait_sole_owner("laptop");
    }
}

#[test]
fn a_reference_that_is_reached_through_the_silent_node_does_not_count() {
    // The reference host is another address of the owner, and is routed through it.
    let pair = Cluster::off(Setup { hosts: "\"10.88.0.1\"", ..Setup::default() });
    for (node, command) in [
        ("pi", "ip address add 10.88.0.1/32 dev lo"),
        ("laptop", "ip route add 10.88.0.1/32 via 10.77.0.1"),
    ] {
        pair.run_ok_within(node, &["sh", "-c", command], ms(5_000));
    }
    pair.start_all();
    pair.met();
    pair.wait_sole_owner("pi");
    pair.logged("laptop", 0, &["10.88.0.1", "is routed through 10.77.0.1"]);
    pair.cut_power("pi");
    pair.wait_sole_owner("laptop");
}

#[test]
fn confirm_dead_overrides_every_guard() {
    // The owner's address still responds.
    let pair = Cluster::running(APART);
    pair.cut_crossover_and_serial(true);
    pair.wait_problem("laptop", &["pi still responds on its addresses"]);
    // The owner is declared dead although it lives.
    pair.safety.set(Overlap::Allowed);
    pair.confirm_dead();
    // Reference hosts that went down with the owner, whether or not the node ever heard the owner.
    for heard in [true, false] {
        let setup = Setup { settle: Some(ms(1_500)), hosts: "\"10.77.0.254\"", ..APART };
        let pair = if heard { Cluster::running(setup) } else { Cluster::off(setup) };
        for other in [super::scene::GATEWAY, CLIENT] {
            pair.cut("laptop", other, true);
        }
        pair.cut_power("pi");
        if !heard {
            pair.start("laptop");
        }
        let reported =
            if heard { "0 reference hosts, pi reached 1" } else { "none of its reference hosts" };
        pair.wait_problem("laptop", &["this node reaches", reported]);
        pair.confirm_dead();
    }
}

#[test]
fn two_nodes_that_boot_together_with_different_keys_have_one_owner() {
    let pair = Cluster::off(Setup { lan: true, ..APART });
    pair.write("laptop", "keys", &format!("use 1\n1 {}\n", "a5".repeat(32)));
    // Nodes are numbered in name order, so `laptop` is first, unless it boots much later.
    pair.start("laptop");
    pair.start("pi");
    pair.wait_sole_owner("laptop");
    pair.wait_problem("pi", &["web is not taken over", "laptop still responds"]);
    pair.wait_problem("pi", &["its frames fail authentication"]);
    assert_eq!(pair.both_since(pair.begun), std::time::Duration::ZERO);
}
