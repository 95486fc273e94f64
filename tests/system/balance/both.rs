//! Two machines that are both director and real server.
use super::client::{assert_alive, counter, tally};
use super::site::{Cluster, WEB, recipes};
use crate::world::{NODES, uml};
use rustix::process::Signal;

const DNS: &str = "192.168.0.20:53";

#[test]
fn two_machines_are_director_and_server() {
    uml::inside(&[], || {
        scenes!(
            Cluster::new(Vec::new()),
            [
                the_recipe,
                a_switchover_keeps_the_connections_of_both,
                nothing_bounces_while_the_old_owner_is_frozen,
                a_frozen_standby_serves_as_the_last_resort,
                a_power_cut_keeps_the_connections_of_the_survivor,
            ]
        );
    });
}

/// Asserts that requests are served and that no packet loops, which would cause the ICMP error
/// "time exceeded".
#[track_caller]
fn assert_served(site: &Cluster, expected: &str) {
    assert_eq!(site.requests(WEB, 40), expected);
    let flow = site.flow(DNS);
    assert_eq!(tally((0..40).map(|_| flow.ask())), expected);
    for node in site.lab.nodes().iter().filter(|node| node.is_on()) {
        assert_eq!(node.inside(|| counter("snmp", "OutTimeExcds")).unwrap(), 0, "{}", node.name());
    }
}

fn the_recipe(site: &Cluster) {
    site.configure("pi", recipes().block("## Two machines that are"));
    let checked = site.offline("pi", &["check"]);
    assert!(checked.contains("real-server 192.168.0.20"), "{checked}");
    for node in NODES {
        site.sh(node, recipes().block("Prepare both nodes"));
        site.start_nginx(node);
        site.start_dnsmasq(node);
    }
    site.start_directors(recipes().block("## Two machines that are"));
    site.all_up("pi");
    assert_served(site, "laptop=20 pi=20");
}

fn a_switchover_keeps_the_connections_of_both(site: &Cluster) {
    // While any service remains, the old owner's IPVS keeps using its stale connection entries.
    site.ipvsadm("pi", "-A -t 10.0.0.11:9 -s rr");
    let open = site.open(WEB, 20);
    site.synced("laptop", &open);
    site.move_to("laptop");
    assert_alive(&open);
    assert_served(site, "laptop=20 pi=20");
    site.ipvsadm("pi", "-D -t 10.0.0.11:9");
    site.table_is("pi", "");
    site.move_to("pi");
    assert_alive(&open);
}

/// Only the daemon is frozen: the servers on that machine still pass their checks.
fn nothing_bounces_while_the_old_owner_is_frozen(site: &Cluster) {
    let open = site.open(WEB, 20);
    site.synced("laptop", &open);
    let (pi, table) = (site.node("pi"), site.table("pi"));
    pi.signal_family(pi.daemon().unwrap().pid, Signal::STOP);
    site.runs_on("laptop");
    assert_served(site, "laptop=40");
    assert_alive(&open);
    assert_eq!(site.table("pi"), table, "the frozen node should still have its table");
    pi.thaw();
    site.peer_is("laptop", "pi", "alive");
    site.table_is("laptop", "");
    site.runs_on("pi");
    site.all_up("pi");
    assert_served(site, "laptop=20 pi=20");
}

fn a_frozen_standby_serves_as_the_last_resort(site: &Cluster) {
    let laptop = site.node("laptop");
    site.set_healthy("pi", false);
    laptop.signal_family(laptop.daemon().unwrap().pid, Signal::STOP);
    site.states_are("pi", &["down", "up", "up", "down"]);
    assert_eq!(site.requests(WEB, 4), "laptop=4");
    site.set_healthy("pi", true);
    laptop.thaw();
    site.all_up("pi");
}

fn a_power_cut_keeps_the_connections_of_the_survivor(site: &Cluster) {
    let mut open = site.open(WEB, 20);
    open.retain(|it| it.server == "laptop");
    site.synced("laptop", &open);
    site.cut_power("pi");
    site.runs_on("laptop");
    assert_alive(&open);
    assert_served(site, "laptop=40");
}
