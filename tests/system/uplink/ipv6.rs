//! IPv6 uplinks, with router advertisements from dnsmasq.
use super::scene::{Cluster, TWO_UPLINKS, serve_at, source_address};
use std::io::ErrorKind;
use std::net::TcpStream;

const WEB: &str = "[2001:db8:ff::80]:80";

impl Cluster {
    /// Gives a router the network 2001:db8:NUMBER::/64, and makes it drop packets from other source
    /// networks.
    fn give_ipv6(&self, router: &str, number: u8) {
        let own = format!(
            "echo 1 > /proc/sys/net/ipv6/conf/all/forwarding; \
             ip address add 2001:db8:{number}::1/64 dev eth0 nodad; \
             ip address add 2001:db8:f{number}::2/64 dev eth1 nodad; \
             ip route add default via 2001:db8:f{number}::1; \
             nft add table ip6 line; \
             nft add chain ip6 line pass '{{ type filter hook forward priority 0; }}'; \
             nft add rule ip6 line pass iifname eth0 ip6 saddr != 2001:db8:{number}::/64 drop"
        );
        self.sh(router, &own);
        let world = format!(
            "ip address add 2001:db8:f{number}::1/64 dev eth{} nodad; \
             ip route add 2001:db8:{number}::/64 via 2001:db8:f{number}::2",
            number - 1
        );
        self.sh("world", &world);
        self.dnsmasq(
            router,
            &format!("--dhcp-range=2001:db8:{number}::,ra-only --ra-param=eth0,4,600"),
        );
        self.wait("an address from the router", || {
            let own = self.sh("pi", "ip -6 address show -tentative");
            own.contains(&format!("2001:db8:{number}:")).then_some(())
        });
    }

    fn with_ipv6(self) -> Cluster {
        self.sh("world", "ip address add 2001:db8:ff::80/128 dev lo nodad");
        serve_at(self.node("world"), WEB);
        self.give_ipv6("router-a", 1);
        self
    }

    fn connect6(&self) -> std::io::Result<TcpStream> {
        self.connect_from("pi", WEB)
    }

    fn ipv6_leaves_by(&self, number: u8) -> TcpStream {
        self.wait(format!("IPv6 to leave by router {number}"), || {
            let mut stream = self.connect6().ok()?;
            source_address(&mut stream)
                .ok()?
                .starts_with(&format!("2001:db8:{number}:"))
                .then_some(stream)
        })
    }

    fn cut_first_line(&self) {
        self.sh("router-a", "ip link add cut type bridge; ip link set eth1 master cut");
    }

    fn repair_first_line(&self) {
        self.sh("router-a", "ip link del cut");
    }

    fn routing6(&self) -> String {
        self.sh(
            "pi",
            "ip -6 rule; ip -6 route show table all default | sed 's/ expires.*//' | sort",
        )
    }
}

#[test]
fn a_groups_default_route_and_source_override_an_advertised_route() {
    let resources = "{ address = \"2001:db8:1::100/64\", interface = \"eth0\" }, \
                     { route = \"default via 2001:db8:1::1 dev eth0 metric 100\" }, \
                     { source = \"2001:db8:1::100\" }";
    let office = Cluster::new(&(super::source::group(resources) + TWO_UPLINKS)).with_ipv6();
    office.start("pi");
    office.both_work("pi");
    office.wait("the uplink to have the group's router", || {
        let routes = office.sh("pi", "ip -6 route show table all | grep 'table 7600'; :");
        routes.contains("via 2001:db8:1::1 ").then_some(())
    });
    office.wait("the group's source", || {
        let own = office.connect6().ok()?.local_addr().ok()?;
        (own.ip().to_string() == "2001:db8:1::100").then_some(())
    });
}

#[test]
fn ipv6_changes_the_uplink_and_is_refused_while_the_one_in_use_has_none() {
    let office = Cluster::new(TWO_UPLINKS).with_ipv6();
    office.start("pi");
    office.both_work("pi");
    office.ipv6_leaves_by(1);
    office.cut_first_line();
    office.leaves_by("pi", "lte");
    office.wait("IPv6 to fail at once", || {
        (office.connect6().err()?.kind() == ErrorKind::HostUnreachable).then_some(())
    });
    office.wait_uplinks("pi", "why", |it| {
        it["notes"][0].as_str()?.contains("lte has no IPv6").then_some(())
    });

    office.wait_routes_stable();
    office.give_ipv6("router-b", 2);
    let mut open = office.ipv6_leaves_by(2);
    office.repair_first_line();
    office.ipv6_leaves_by(1);
    assert!(source_address(&mut open).expect("the connection lives").starts_with("2001:db8:2:"));

    office.stop();
    let left = office.routing6();
    assert!(!left.contains("proto 76") && left.matches("proto ra").count() == 2, "{left}");
}

#[test]
fn replies_of_forwarded_ipv6_connections_leave_by_the_uplink_that_they_came_in_on() {
    let office = Cluster::new(TWO_UPLINKS).with_ipv6();
    office.give_ipv6("router-b", 2);
    // The laptop is in a network delegated by the second provider.
    let router = "echo 2 | tee /proc/sys/net/ipv6/conf/eth[01]/accept_ra; \
                  echo 1 > /proc/sys/net/ipv6/conf/all/forwarding; \
                  ip address add 2001:db8:2::10/64 dev eth1 nodad; \
                  ip address add 2001:db8:22::10/64 dev eth2 nodad";
    office.sh("pi", router);
    let behind = "ip link set eth0 down; ip link set eth1 down; \
                  ip address add 2001:db8:22::11/64 dev eth2 nodad; \
                  ip route add default via 2001:db8:22::10";
    office.sh("laptop", behind);
    let delegated =
        "ip route add 2001:db8:22::/64 via 2001:db8:2::10; nft flush chain ip6 line pass";
    office.sh("router-b", delegated);
    office.sh("world", "ip route add 2001:db8:22::/64 via 2001:db8:f2::2");
    serve_at(office.node("laptop"), "[2001:db8:22::11]:80");
    office.start("pi");
    office.both_work("pi");
    office.ipv6_leaves_by(1);
    office.wait("an answer from the laptop", || {
        source_address(&mut office.connect_from("world", "[2001:db8:22::11]:80").ok()?).ok()
    });
}

#[test]
fn two_routers_on_one_interface_are_distinguished_by_gateway6() {
    let way = |name: &str, number: u8| {
        format!(
            "[[uplink]]\nname = \"{name}\"\ninterface = \"eth0\"\nhold = \"1s\"\n\
             gateway = \"192.168.1.{number}\"\ngateway6 = \"2001:db8:{number}::1\"\n{}",
            super::scene::PROBES
        )
    };
    let office = Cluster::with_one_network(&(way("fibre", 1) + &way("lte", 2))).with_ipv6();
    office.give_ipv6("router-b", 2);
    office.start("pi");
    office.both_work("pi");
    office.ipv6_leaves_by(1);
    office.cut_first_line();
    office.ipv6_leaves_by(2);
    office.wait_routes_stable();
    office.repair_first_line();
    office.ipv6_leaves_by(1);
}
