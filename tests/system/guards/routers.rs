//! The router as the control, on a pair that has no check and no reference host.
use super::scene::{Cluster, GATEWAY, Setup};
use crate::world::{NODES, group_of, ms};
use latido_lab::{CLIENT, wait};
use std::time::Instant;

fn routed_pair(lan: bool) -> Cluster {
    let pair = Cluster::running(Setup { lan, settle: None, ..Setup::default() });
    NODES.iter().for_each(|node| pair.ip(node, "route replace default via 10.77.0.254"));
    pair
}

/// Makes a node's switch port pass nothing. Its carrier stays, as that of a bridge or a bond does.
fn kill_port(pair: &Cluster, node: &str) {
    for other in [CLIENT, GATEWAY, "pi", "laptop"].into_iter().filter(|other| *other != node) {
        pair.cut(node, other, true);
    }
}

#[test]
fn an_owner_that_has_lost_its_lan_gives_way() {
    for has_link_on_lan in [true, false] {
        let pair = routed_pair(has_link_on_lan);
        kill_port(&pair, "pi");
        pair.wait_sole_owner("laptop");
        pair.answered_by("laptop");
    }
}

#[test]
fn a_split_between_the_nodes_and_a_standbys_own_fault_move_nothing() {
    let (pair, begin) = (routed_pair(true), Instant::now());
    pair.cut("pi", "laptop", true);
    pair.wait_status("laptop", "apart", |it| (group_of(it, "web")?["apart"] == true).then_some(()));
    let moved = || (pair.arrivals_since(begin) > 0).then_some(());
    wait::never(ms(5_000), "a move", moved).unwrap();
    kill_port(&pair, "laptop");
    pair.wait_problem("pi", &["laptop reaches no reference host, or not the router"]);
    assert_eq!((pair.latido("pi", &["switchover"]).0, moved()), (1, None));
}

#[test]
fn a_standby_whose_route_to_the_lan_leads_elsewhere_is_not_ready() {
    let pair = routed_pair(true);
    pair.ip("laptop", "link add vpn0 up type veth peer name nowhere");
    pair.ip("laptop", "link set nowhere up");
    pair.ip("laptop", "route add 10.77.0.96/27 dev vpn0");
    pair.wait_problem("laptop", &["cannot take over", "leave by vpn0"]);
    pair.ip("laptop", "link del vpn0");
    pair.wait("a switchover", || (pair.latido("pi", &["switchover"]).0 == 0).then_some(()));
}
