//! `source` and `route`: whatever happens to Latido, the machine's own routes stay as they are.
use super::scene::{Cluster, TWO_UPLINKS};
use rustix::process::Signal;

pub(super) const ADDRESS: &str = "192.168.1.100";

/// A group with an address in the office's network, followed by these resources.
pub(super) fn group(resources: &str) -> String {
    format!(
        "[[group]]\nname = \"web\"\nprefer = [\"pi\", \"laptop\"]\n\
         resources = [{{ address = \"{ADDRESS}/24\", interface = \"eth0\" }}, {resources}]\n"
    )
}

/// The long `monitor` interval shows that reactions do not come from polling.
pub(super) const SOURCE: &str = "{ source = \"192.168.1.100\", monitor = \"1h\" }";

impl Cluster {
    /// Waits until `pi`'s connections come from this address.
    pub(super) fn wait_source(&self, address: &str) {
        self.wait(format!("connections to come from {address}"), || {
            let own = self.connect("pi").ok()?.local_addr().ok()?;
            (own.ip().to_string() == address).then_some(())
        });
    }

    pub(super) fn defaults(&self) -> String {
        self.sh("pi", "ip route show default")
    }

    /// Waits until `pi` has lost the address, and asserts that no route uses it.
    fn has_lost_the_address(&self) {
        self.wait("the address to end", || {
            (!self.sh("pi", "ip address").contains(ADDRESS)).then_some(())
        });
        let routes = self.sh("pi", "ip route show table all");
        assert!(!routes.contains(ADDRESS), "{routes}");
    }
}

/// Runs with a second default route, which must not replace the first.
fn survives_everything(metric: u32, uplinks: &str) {
    let office = Cluster::new(&(group(SOURCE) + uplinks));
    let routes = format!(
        "ip route del default; ip route add default via 192.168.1.1 metric {metric} proto dhcp; \
         ip route add default via 192.168.8.1 metric 200"
    );
    office.sh("pi", &routes);
    let (before, defaults) = (office.routing("pi"), office.defaults());
    let scene = &office.scene;
    let is_as_found = |when: &str| {
        office.has_lost_the_address();
        assert_eq!(office.defaults(), defaults, "{when}");
        assert_eq!(office.active_uplink("pi"), Some("fibre"), "{when}");
    };
    let runs = || {
        office.wait_source(ADDRESS);
        if !uplinks.is_empty() {
            office.both_work("pi");
            office.leaves_by("pi", "fibre");
            office.wait_source(ADDRESS);
        }
        assert_eq!(office.sh("pi", "ip route show default | grep -v 'proto 77'"), defaults);
    };
    scene.start("pi");
    runs();

    office.wait_routes_stable();
    office.signal_all(Signal::STOP);
    is_as_found("during a stall");
    office.signal_all(Signal::CONT);
    runs();

    office.kill_all();
    is_as_found("after a crash");
    scene.start("pi");
    runs();

    scene.start("laptop");
    scene.settled("web", "pi");
    scene.latido_ok("pi", &["standby"]);
    scene.settled("web", "laptop");
    is_as_found("after a switchover");

    office.stop();
    assert_eq!(office.routing("pi"), before);
}

#[test]
fn the_default_route_survives_a_stall_a_crash_and_a_switchover() {
    survives_everything(100, "");
}

#[test]
fn the_default_route_also_survives_with_uplinks_and_without_a_metric() {
    survives_everything(0, TWO_UPLINKS);
}

#[test]
fn the_source_follows_external_changes_of_the_default_route() {
    let office = Cluster::with_one_network(&group(SOURCE));
    office.start("pi");
    office.wait_source(ADDRESS);

    office.sh("pi", "ip route replace default via 192.168.1.2");
    office.wait_source(ADDRESS);
    assert_eq!(office.active_uplink("pi"), Some("lte"));
    assert!(!office.defaults().contains("192.168.1.1 "), "{}", office.defaults());

    // Use `proto dhcp`, as NetworkManager and systemd-networkd do.
    office.sh("pi", "ip route add default via 192.168.1.1 metric 100 proto dhcp");
    office.sh("pi", "ip route del default via 192.168.1.2 proto boot");
    office.leaves_by("pi", "fibre");
    office.wait_source(ADDRESS);

    // A VPN keeps its own address.
    let vpn = "ip tuntap add tun0 mode tun; ip address add 10.8.0.2/24 dev tun0; \
               ip link set tun0 up; ip route add default dev tun0 metric 50";
    office.sh("pi", vpn);
    office.logged("pi", 0, &["a VPN or another interface has the default route"]);
    let route = office.sh("pi", "ip route get 198.51.100.80");
    assert!(route.contains("dev tun0 src 10.8.0.2"), "{route}");
    office.sh("pi", "ip link del tun0");
    office.wait_source(ADDRESS);

    office.stop();
    assert_eq!(office.defaults(), "default via 192.168.1.1 dev eth0 proto dhcp metric 100 \n");
}

#[test]
fn the_source_is_not_used_on_another_interface_when_its_own_has_lost_its_router() {
    let office = Cluster::new(&group(SOURCE));
    let leased = "ip address change 192.168.1.10/24 dev eth0 valid_lft 3000 preferred_lft 3000; \
                  ip route del default; ip route add default via 192.168.1.1 metric 100; \
                  ip route add default via 192.168.8.1 metric 200";
    office.sh("pi", leased);
    office.start("pi");
    office.wait_source(ADDRESS);
    office.sh("pi", "ip route del default via 192.168.1.1 metric 100");
    office.wait_source("192.168.8.10");
    office.sh("pi", "ip route add default via 192.168.1.1 metric 100");
    office.wait_source(ADDRESS);
}

#[test]
fn an_ipv6_source_leaves_the_route_alone_and_stop_clears_up_after_a_crash() {
    let resources = "{ address = \"2001:db8:1::100/64\", interface = \"eth0\" }, \
                     { source = \"2001:db8:1::100\" }, \
                     { route = \"10.9.0.0/24 via 192.168.1.1 src 192.168.1.100 table 9\" }";
    let office = Cluster::new(&group(resources));
    let own = "ip address add 2001:db8:1::10/64 dev eth0 nodad; \
               ip route add default via fe80::1 dev eth0";
    office.sh("pi", own);
    let routes =
        || office.sh("pi", "ip -6 route show default; ip route show table all | grep -c 10.9.0; :");
    let before = routes();
    let comes_from = |address: &str| {
        office.wait(address, || {
            let route = office.sh("pi", "ip route get 2001:db8:ff::80");
            route.contains(&format!("src {address} ")).then_some(())
        });
    };
    office.start("pi");
    office.settled("web", "pi");
    comes_from("2001:db8:1::100");
    office.stop();
    assert_eq!(routes(), before);

    office.start("pi");
    office.settled("web", "pi");
    office.kill_all();
    office.wait("the addresses to end", || {
        let addresses = office.sh("pi", "ip address");
        (!addresses.contains("::100") && !addresses.contains(ADDRESS)).then_some(())
    });
    comes_from("2001:db8:1::10");
    let (code, text) = office.latido("pi", &["stop"]);
    assert_eq!((code, routes()), (0, before), "{text}");
}
