//! DHCP leases, with the real dhclient and Debian's script, and dnsmasq on the office's router.
use super::scene::{Cluster, TWO_UPLINKS};
use super::source::{ADDRESS, SOURCE, group};

/// Debian's script, without the hooks that would change this machine's name servers and clock.
/// The lease is renewed every few seconds.
const DHCLIENT: &str = "mount -t tmpfs tmpfs /etc/dhcp && \
    echo 'make_resolv_conf() { :; }' > /etc/dhcp/dhclient-enter-hooks && \
    printf 'request subnet-mask, routers;\\ninitial-interval 1;\\nbackoff-cutoff 2;\\n' \
        > /etc/dhcp/dhclient.conf && \
    echo 'supersede dhcp-renewal-time 3;' >> /etc/dhcp/dhclient.conf && \
    exec dhclient -4 -d --no-pid -lf /etc/dhcp/leases eth0";

impl Cluster {
    /// Makes the office's router lease this address from now on.
    fn lease(&self, address: &str, router: &str) {
        self.end("router-a", "dnsmasq");
        let options = format!(
            "--dhcp-authoritative --no-ping --dhcp-range={address},{address},2m \
             --dhcp-option=option:router,{router}"
        );
        self.dnsmasq("router-a", &options);
    }

    fn start_dhclient(&self) {
        let command = ["unshare", "--mount", "sh", "-c", DHCLIENT];
        self.node("pi").spawn("dhclient", command).expect("it is on");
    }

    /// Waits until dhclient has got or renewed this address once more.
    fn is_leased(&self, address: &str) {
        let count = || {
            let log = std::fs::read_to_string(self.node("pi").log("dhclient"));
            log.unwrap_or_default().matches(&format!("bound to {address} ")).count()
        };
        let before = count();
        self.wait(format!("a lease of {address}"), || (count() > before).then_some(()));
    }
}

#[test]
fn a_source_and_uplinks_follow_a_lease_that_changes_address_and_router() {
    let office = Cluster::new(&(group(SOURCE) + TWO_UPLINKS));
    office.sh("pi", "ip -4 address flush dev eth0");
    office.lease("192.168.1.50", "192.168.1.1");
    office.start_dhclient();
    office.is_leased("192.168.1.50");
    office.start("pi");
    office.both_work("pi");
    office.wait_source(ADDRESS);
    office.is_leased("192.168.1.50");
    office.wait_source(ADDRESS);

    office.sh("router-a", "ip address add 192.168.1.254/24 dev eth0");
    office.lease("192.168.1.60", "192.168.1.254");
    office.is_leased("192.168.1.60");
    office.wait_uplinks("pi", "the new router", |it| {
        let fibre = &it["ways"][0];
        (fibre["gateway"] == "192.168.1.254" && fibre["used"] == true).then_some(())
    });
    office.leaves_by("pi", "fibre");
    office.wait_source(ADDRESS);

    office.kill_all();
    office.wait_source("192.168.1.60");
    assert_eq!(office.defaults(), "default via 192.168.1.254 dev eth0 \n");
    // The dead daemon's leftover routes must not keep using the old router.
    office.sh("pi", "ip route replace default via 192.168.1.1");
    let route = office.sh("pi", "ip route get 198.51.100.80 from 192.168.1.60");
    assert!(route.contains("via 192.168.1.1 "), "{route}");
}

#[test]
fn a_route_added_before_the_lease_does_not_block_that_of_dhclient() {
    let office = Cluster::new(&group("{ route = \"default via 192.168.1.1\" }"));
    office.sh("pi", "ip -4 address flush dev eth0");
    office.start("pi");
    office.wait_source(ADDRESS);
    office.lease("192.168.1.50", "192.168.1.1");
    office.start_dhclient();
    office.is_leased("192.168.1.50");
    office.stop();
    assert_eq!(office.defaults(), "default via 192.168.1.1 dev eth0 \n");
    office.wait_source("192.168.1.50");
}
