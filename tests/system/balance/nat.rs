//! Two directors with NAT.
use super::client::{assert_alive, spread};
use super::scheduling;
use super::site::{Cluster, SERVERS, WEB, eventually, recipes};
use crate::world::{NODES, machine, port, uml};

#[test]
fn two_directors_with_nat() {
    uml::inside(&[], || {
        let server = |(name, host)| machine(name, vec![port("private", "eth0", [10, 0, 0, host])]);
        scenes!(
            Cluster::new(SERVERS.into_iter().zip(31..).map(server).collect()),
            [
                the_recipe,
                scheduling::reused_ports_connect_at_the_first_attempt,
                scheduling::reused_ports_avoid_a_server_of_weight_0,
                connections_survive_a_switchover_and_a_power_cut,
            ]
        );
    });
}

fn the_recipe(site: &Cluster) {
    for server in SERVERS {
        site.sh(server, recipes().block("Set the default gateway"));
        site.start_nginx(server);
    }
    site.start_directors(recipes().block("## Two directors with NAT"));
    let is_reported = || site.command("pi", "balance status --json").contains("ip_forward");
    eventually("a warning that forwarding is off", true, is_reported);
    for node in NODES {
        site.sh(node, recipes().block("Enable IP forwarding"));
    }
    eventually("a warning that forwarding is off", false, is_reported);
    site.all_up("pi");
    assert_eq!(site.requests(WEB, 20), "web1=10 web2=10");
}

fn connections_survive_a_switchover_and_a_power_cut(site: &Cluster) {
    let mut open = site.open(WEB, 20);
    assert_eq!(spread(&open), "web1=10 web2=10");
    site.states_are("laptop", &["up", "up"]);
    site.move_to("laptop");
    assert_alive(&open);
    open.extend(site.open(WEB, 20));
    site.synced("pi", &open);
    site.cut_power("laptop");
    site.runs_on("pi");
    assert_alive(&open);
}
