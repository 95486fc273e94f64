//! Direct routing and tunnels, over IPv4 and IPv6, and `latido balance real-server`.
use super::client::assert_alive;
use super::scheduling;
use super::site::{
    CHECK, Cluster, SERVERS, WEB, eventually, lan_port, lan_servers, recipes, web_service,
};
use crate::world::{NODES, machine, port, uml};
use serde_json::{Value, json};

const WEB6: &str = "[2001:db8::20]:80";
/// Servers behind a router.
const REMOTE: [&str; 2] = ["far1", "far2"];

#[test]
fn direct_routing_tunnels_and_schedulers() {
    uml::inside(&[], || {
        let remote = |interface, host| port("remote", interface, [172, 16, 0, host]);
        let mut machines = lan_servers();
        machines.push(machine("router", vec![lan_port(1), remote("eth1", 1)]));
        machines
            .extend(REMOTE.iter().zip(31..).map(|(it, n)| machine(it, vec![remote("eth0", n)])));
        scenes!(
            Cluster::new(machines).without_takeovers(),
            [
                the_direct_routing_recipe,
                scheduling::rules_prints_what_ipvsadm_prints,
                scheduling::schedulers_follow_weights_and_open_connections,
                scheduling::lblc_keeps_one_server_until_it_is_overloaded,
                scheduling::a_full_server_gets_no_connections,
                scheduling::hash_schedulers_redirect_the_clients_of_a_drained_server,
                scheduling::a_firewall_mark_joins_two_ports,
                the_tunnel_recipe,
                ipv6_by_direct_routing_and_tunnel,
                real_server_can_be_undone,
            ]
        );
    });
}

fn the_direct_routing_recipe(site: &Cluster) {
    for server in SERVERS {
        site.sh(server, recipes().block("without answering ARP"));
        site.start_nginx(server);
    }
    site.start_directors(recipes().block("## Two directors with direct routing"));
    site.all_up("pi");
    let _open = site.open(WEB, 30);
    let expected =
        json!([["192.168.0.31:80", "direct", 1, 10], ["192.168.0.32:80", "direct", 2, 20]]);
    eventually("the counters, which are up to a second old", expected, || {
        let report: Value = site.command("pi", "balance status --json").parse().unwrap();
        let servers = report["services"][0]["servers"].as_array().unwrap().iter();
        let shown =
            servers.map(|it| json!([it["address"], it["method"], it["weight"], it["active"]]));
        Value::from_iter(shown)
    });
    let text = site.command("pi", "balance status");
    assert!(text.contains(WEB) && text.contains("192.168.0.32"), "{text}");
    // The standby checks the servers, but has no table.
    site.states_are("laptop", &["up", "up"]);
    site.table_is("laptop", "");
}

fn the_tunnel_recipe(site: &Cluster) {
    site.sh("router", "sysctl net.ipv4.ip_forward=1");
    for node in NODES {
        site.sh(node, "ip route add default via 192.168.0.1");
    }
    for server in REMOTE {
        // Many distributions enable reverse path filtering, which drops decapsulated packets.
        site.sh(server, "sysctl net.ipv4.conf.all.rp_filter=1 net.ipv4.conf.default.rp_filter=1");
        site.sh(server, "ip route add default via 172.16.0.1");
        site.sh(server, recipes().block("Set up the tunnel"));
        site.start_nginx(server);
    }
    site.reload_director(recipes().block("### Tunnels"));
    site.all_up("pi");
    assert_eq!(site.requests(WEB, 20), "far1=10 far2=10");
}

fn ipv6_by_direct_routing_and_tunnel(site: &Cluster) {
    site.sh("web1", "latido balance real-server 2001:db8::20 --temporary");
    site.sh("web2", "latido balance real-server 2001:db8::20 --temporary --tunnel");
    site.reload(&format!(
        r#"[[group]]
name = "web"
failback = "manual"
resources = [
  {{ address = "192.168.0.20/24", interface = "eth0" }},
  {{ address = "2001:db8::20/64", interface = "eth0" }},
]
{}
[[balance]]
listen = "{WEB6}"
scheduler = "rr"
servers = ["2001:db8::31", {{ address = "2001:db8::32", method = "tunnel" }}]
{CHECK}"#,
        web_service("")
    ));
    site.all_up("pi");
    assert_eq!(site.requests(WEB6, 10), "web1=5 web2=5");
    let open = site.open(WEB6, 10);
    site.move_to("laptop");
    assert_alive(&open);
}

fn real_server_can_be_undone(site: &Cluster) {
    for (server, options) in [("web1", "2001:db8::20"), ("far1", "--tunnel")] {
        site.sh(server, &format!("latido balance real-server 192.168.0.20 {options} --remove"));
        let left = site.sh(server, "ip -o address");
        assert!(!left.contains("192.168.0.20") && !left.contains("2001:db8::20"), "{left}");
    }
}
