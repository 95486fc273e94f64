//! `pi` as a router that forwards connections from the Internet to `laptop`.
use super::scene::{Cluster, TWO_UPLINKS, serve_at, source_address};

/// Port 81 of `pi` is forwarded to the laptop.
const FIREWALL: &str = "table ip nat {
  chain in { type nat hook prerouting priority dstnat; tcp dport 81 dnat to 10.78.0.11:80; }
  chain out { type nat hook postrouting priority srcnat;
    oifname != eth2 ip saddr 10.78.0.0/24 masquerade; }
}";

impl Cluster {
    /// Each router forwards its port 81 to `pi`; the second one routes to the laptop, too.
    fn forwarding(self, pi_for_lte: &str) -> Cluster {
        self.write("pi", "firewall", FIREWALL);
        self.load_firewall();
        self.sh("pi", "echo 1 > /proc/sys/net/ipv4/ip_forward");
        let behind = "ip route replace default via 10.78.0.10; \
                      ip address flush dev eth0; ip address flush dev eth1";
        self.sh("laptop", behind);
        serve_at(self.node("laptop"), "10.78.0.11:80");
        for (router, pi) in [("router-a", "192.168.1.10"), ("router-b", pi_for_lte)] {
            self.sh(router, &format!("nft add rule ip nat in tcp dport 81 dnat to {pi}"));
        }
        self.sh("router-b", &format!("ip route add 10.78.0.0/24 via {pi_for_lte}"));
        // A reply passes only through the router on which the request arrived.
        self.sh("world", "ip route add 10.78.0.0/24 via 100.64.2.2");
        for router in ["router-a", "router-b"] {
            self.drop_at(router, "ct state invalid");
        }
        self
    }

    fn load_firewall(&self) {
        let path = self.node("pi").dir().join("firewall");
        self.sh("pi", &format!("nft flush ruleset; nft -f {}", path.display()));
    }

    fn is_visited(&self) {
        for to in ["100.64.1.2:81", "100.64.2.2:81", "10.78.0.11:80"] {
            self.wait(format!("an answer from {to}"), || {
                source_address(&mut self.connect_from("world", to).ok()?)
                    .ok()
                    .filter(|it| !it.is_empty())
            });
        }
    }
}

#[test]
fn replies_of_forwarded_connections_leave_by_the_uplink_that_they_came_in_on() {
    let office = Cluster::new(TWO_UPLINKS).forwarding("192.168.8.10");
    let settings = "nft list ruleset; cat /proc/sys/net/ipv4/conf/*/src_valid_mark";
    let before = (office.routing("pi"), office.sh("pi", settings));
    assert!(office.connect_from("world", "100.64.2.2:81").is_err(), "not without Latido");
    office.start("pi");
    office.both_work("pi");
    office.is_visited();
    office.leaves_by("laptop", "fibre");

    office.latido_ok("pi", &["uplink", "use", "lte"]);
    office.leaves_by("laptop", "lte");
    office.is_visited();

    office.load_firewall();
    office.is_visited();
    office.wait_routes_stable();
    office.stop();
    assert_eq!((office.routing("pi"), office.sh("pi", settings)), before);
}

#[test]
fn two_routers_on_one_interface_each_get_their_replies() {
    let office = Cluster::with_one_network(&super::machine::two_routers());
    let office = office.forwarding("192.168.1.10");
    office.start("pi");
    office.both_work("pi");
    office.is_visited();
    office.latido_ok("pi", &["uplink", "use", "lte"]);
    office.is_visited();
}
