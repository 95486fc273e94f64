//! Interference from the rest of the system: VPNs, manual route changes, cables, DHCP and strict
//! filters.
use super::scene::{Cluster, PROBES};
use std::time::Instant;

/// Both routers are on the office network.
pub(super) fn two_routers() -> String {
    let way = |name: &str, number: u8| {
        let gateway = format!("gateway = \"192.168.1.{number}\"");
        format!(
            "[[uplink]]\nname = \"{name}\"\ninterface = \"eth0\"\n{gateway}\nhold = \"1s\"\n{PROBES}"
        )
    };
    way("fibre", 1) + &way("lte", 2)
}

/// Each uplink has its own interface, and no policy routing for replies.
fn without_policy() -> String {
    let way = |name: &str, interface: &str| {
        let first = format!("[[uplink]]\nname = \"{name}\"\ninterface = \"{interface}\"\n");
        format!("{first}policy = false\nhold = \"1s\"\n{PROBES}")
    };
    way("fibre", "eth0") + "http = \"http://www.example.com/\"\n" + &way("lte", "eth1")
}

#[test]
fn two_routers_on_one_interface_are_probed_and_used_separately() {
    let office = Cluster::with_one_network(&two_routers());
    office.start("pi");
    office.both_work("pi");
    office.leaves_by("pi", "fibre");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    office
        .wait_uplinks("pi", "lte still works", |it| (it["ways"][1]["state"] == "up").then_some(()));
    office.restore("router-a");
    office.leaves_by("pi", "fibre");
}

#[test]
fn an_unconfigured_route_is_used_when_all_uplinks_are_down() {
    let fibre = "[[uplink]]\nname = \"fibre\"\ninterface = \"eth0\"\ngateway = \"192.168.1.1\"\n";
    let office = Cluster::new(&format!("{fibre}{PROBES}"));
    office.sh("pi", "ip route replace default via 192.168.8.1");
    office.start("pi");
    office.leaves_by("pi", "fibre");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    office.restore("router-a");
    office.leaves_by("pi", "fibre");
}

#[test]
fn a_spare_uplink_is_probed_by_http_and_supports_hosting_provider_routes() {
    let spare = "gateway = \"192.168.8.1\"\nhttp = \"http://www.example.com/\"\n";
    // The page's address is not among the configured targets.
    let ways = without_policy().replace(", \"198.51.100.80\"]", ", \"198.51.100.54\"]");
    let office = Cluster::new(&(ways + spare));
    let alone = "ip address flush dev eth1; ip address add 192.168.8.10/32 dev eth1; \
                 ip route add 192.168.8.1 dev eth1";
    office.sh("pi", alone);
    office.start("pi");
    office.both_work("pi");
    office.sh("pi", "ip route replace default via 192.168.1.1 mtu 1300");
    office.wait("the route in use to follow", || {
        office.sh("pi", "ip route show table 7600").contains("mtu 1300").then_some(())
    });
}

#[test]
fn external_route_changes_are_tolerated_and_a_vpn_takes_precedence() {
    let office = Cluster::new(&without_policy());
    // The route that a DHCP lease would add.
    office.sh("pi", "ip route add default via 192.168.8.1 dev eth1 metric 200");
    // Set up routing as wg-quick does. Another network of this machine stands in for the tunnel.
    let tunnel = "ip route add default dev eth2 table 51820; \
                  ip rule add not fwmark 51820 table 51820; \
                  ip rule add table main suppress_prefixlength 0";
    let end = "ip rule del not fwmark 51820 table 51820; \
               ip rule del table main suppress_prefixlength 0 priority 32764";
    let leads = |to: &str| office.sh("pi", &format!("ip route get {to}"));
    office.sh("pi", tunnel);
    office.start("pi");
    // The kernel would drop the replies.
    let fix = "`sysctl -w net/ipv4/conf/eth0/rp_filter=2`";
    office.wait_uplinks("pi", fix, |it| it["troubles"][0].as_str()?.contains(fix).then_some(()));
    office.sh("pi", "for it in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 2 > $it; done");
    office.both_work("pi");
    assert!(leads("192.0.2.1").contains("dev eth2"), "a tunnel that was there comes first");
    assert!(leads("192.0.2.1 mark 51820").contains("via 192.168.1.1"), "its own packets");
    office.sh("pi", end);
    office.sh("pi", "for it in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 1 > $it; done");
    office.leaves_by("pi", "fibre");
    office.sh("pi", &tunnel.replace("route add", "route replace"));
    assert!(leads("192.0.2.1").contains("dev eth2"), "one that comes later, too");
    office.sh("pi", "ip rule del not fwmark 51820 table 51820; ip rule del priority 32763");
    assert!(leads("192.0.2.1").contains("via 192.168.1.1"), "{}", office.routing("pi"));
    // OpenVPN's routes, each for half of the address space.
    office.sh("pi", "ip route add 128.0.0.0/1 dev eth2");
    assert!(leads("192.0.2.1").contains("dev eth2"));
    office.sh("pi", "ip route del 128.0.0.0/1 dev eth2");

    // All other traffic passes.
    office.drop_at("router-a", "tcp dport 80");
    office.leaves_by("pi", "lte");
    office.wait_uplinks("pi", "the page does not answer", |it| {
        let page = "fibre: http://www.example.com/: no response within 300ms";
        (it["not_best"] == page).then_some(())
    });
    office.restore("router-a");
    office.leaves_by("pi", "fibre");

    // A network manager that removes unknown rules and routes.
    let set = office.routing("pi");
    office.sh("pi", "ip rule del table 7600; ip route flush table 7600; ip route flush table 7602");
    office.wait("what is missing to come back", || {
        (office.routing("pi").lines().count() == set.lines().count()).then_some(())
    });

    // An unplugged cable needs no second probe.
    let pulled = Instant::now();
    office.node("pi").set_cable("office", false).expect("it is pulled");
    office.wait("another route", || leads("192.0.2.1").contains("dev eth1").then_some(()));
    println!("a cable is pulled: out by the other way after {:?}", pulled.elapsed());
    office.leaves_by("pi", "lte");
    office.wait_uplinks("pi", "no carrier", |it| {
        it["not_best"].as_str()?.contains("eth0 has no carrier").then_some(())
    });
    office.node("pi").set_cable("office", true).expect("it is plugged in");
    office.leaves_by("pi", "fibre");

    // A new DHCP lease names a router that does not exist.
    office.sh("pi", "ip route del default via 192.168.1.1; ip route add default via 192.168.1.9");
    office.leaves_by("pi", "lte");
    let dead = "fibre: its router 192.168.1.9 does not respond";
    office.wait_uplinks("pi", dead, |it| (it["not_best"] == dead).then_some(()));
    office.sh("pi", "ip route del default via 192.168.1.9");
    office.wait_uplinks("pi", "no router is known", |it| {
        it["not_best"].as_str()?.contains("eth0 has no default route with a gateway").then_some(())
    });
    office.sh("pi", "ip route add default via 192.168.1.1");
    office.leaves_by("pi", "fibre");
}
