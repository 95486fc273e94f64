//! VPNs: the real wg-quick, one that sets the default route, and Tailscale's rules.
use super::scene::{Cluster, TWO_UPLINKS};
use super::source::{ADDRESS, SOURCE, group};

impl Cluster {
    /// Runs a command with a private `/run`, for the socket of wireguard-go. wg-quick starts that
    /// program if the kernel has no WireGuard.
    fn with_own_run(&self, machine: &str, command: &str) -> String {
        let dir = self.node(machine).dir().display().to_string();
        let own = format!("mkdir -p {dir}/wg && cd {dir}/wg && mount --bind . /run");
        self.sh(machine, &format!("unshare --mount sh -c '{own} && {command}'"))
    }

    /// Configures a tunnel for all of `pi`'s traffic to an outside server. `pi`'s end stays down.
    fn describe_tunnel(&self) {
        let [pi, world] = ["pi", "world"].map(|machine| {
            let private = self.sh(machine, "wg genkey | cat");
            let public = self.sh(machine, &format!("echo {} | wg pubkey", private.trim()));
            (private, public)
        });
        let server = format!(
            "[Interface]\nPrivateKey = {}Address = 10.66.0.1/24\nListenPort = 51820\n\
             [Peer]\nPublicKey = {}AllowedIPs = 10.66.0.2/32\n",
            world.0, pi.1
        );
        let client = format!(
            "[Interface]\nPrivateKey = {}Address = 10.66.0.2/24\n\
             [Peer]\nPublicKey = {}AllowedIPs = 0.0.0.0/0\nEndpoint = 198.51.100.53:51820\n",
            pi.0, world.1
        );
        self.write("world", "wg/wg0.conf", &server);
        self.write("pi", "wg/wg0.conf", &client);
        self.with_own_run("world", "wg-quick up ./wg0.conf");
    }

    fn is_in_the_tunnel(&self, by: &str) {
        self.is_seen_as("pi", "10.66.0.2");
        self.wait(format!("the tunnel to come from {by}"), || {
            self.is_seen_as("pi", "10.66.0.2");
            self.with_own_run("world", "wg show wg0 endpoints").contains(by).then_some(())
        });
    }
}

#[test]
fn wg_quick_keeps_its_traffic_across_an_uplink_change_and_can_be_stopped() {
    let office = Cluster::new(&(group(SOURCE) + TWO_UPLINKS));
    office.sh("pi", "for it in /proc/sys/net/ipv4/conf/*/rp_filter; do echo 2 > $it; done");
    let before = office.routing("pi");
    office.describe_tunnel();
    office.start("pi");
    office.both_work("pi");
    office.wait_source(ADDRESS);
    office.with_own_run("pi", "wg-quick up ./wg0.conf");
    office.is_in_the_tunnel("100.64.1.2");

    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.is_in_the_tunnel("100.64.2.2");

    // Kill the daemon, so that it cannot restore a rule that wg-quick mistakes for its own.
    office.kill_all();
    office.with_own_run("pi", "wg-quick down ./wg0.conf");
    assert_eq!(office.active_uplink("pi"), Some("lte"));
    let lan = office.sh("pi", "ip route get 10.78.0.11");
    assert!(lan.contains("dev eth2"), "{lan}{}", office.routing("pi"));
    office.latido_ok("pi", &["stop"]);
    office.wait("the routes as they were", || (office.routing("pi") == before).then_some(()));
}

#[test]
fn a_vpn_that_has_the_default_route_keeps_it_and_another_interface_is_named() {
    let office = Cluster::new(TWO_UPLINKS);
    office.sh("pi", "ip route del default; ip route add default via 192.168.1.1 metric 100");
    office.start("pi");
    office.both_work("pi");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    let says = |what: &str| {
        office.wait(what, || {
            let (_, text) = office.latido("pi", &["status"]);
            text.split_whitespace().collect::<Vec<_>>().join(" ").contains(what).then_some(())
        });
    };
    let leads = || office.sh("pi", "ip route get 198.51.100.80");

    let vpn = "ip tuntap add tun0 mode tun; ip address add 10.8.0.2/24 dev tun0; \
               ip link set tun0 up; ip route add default dev tun0 metric 50";
    office.sh("pi", vpn);
    says("the default route via tun0 is treated as a VPN and takes precedence");
    assert!(leads().contains("dev tun0"), "{}", office.routing("pi"));
    office.restore("router-a");
    office.both_work("pi");
    assert!(leads().contains("dev tun0"), "{}", office.routing("pi"));

    office.sh("pi", "ip link del tun0; ip route add default via 10.78.0.11 metric 50");
    says("default route via eth2 is used only while no uplink works");
    office.leaves_by("pi", "fibre");
    let [option, path] = office.config_args("pi");
    let check = format!("{} check {option} {path} 2>&1; :", crate::world::PROGRAM);
    let text = office.sh("pi", &check);
    assert!(text.contains("default route is via eth2"), "{text}");
}

/// Debian does not package Tailscale, so the test adds the rules that Tailscale sets on Linux.
#[test]
fn packets_with_the_mark_of_tailscale_change_the_uplink_too() {
    let office = Cluster::new(TWO_UPLINKS);
    let mark = "fwmark 0x80000/0xff0000";
    let rules = format!(
        "ip rule add pref 5210 {mark} lookup main; ip rule add pref 5230 {mark} lookup default; \
         ip rule add pref 5250 {mark} unreachable; ip rule add pref 5270 lookup 52"
    );
    office.sh("pi", &rules);
    let before = office.routing("pi");
    office.start("pi");
    office.both_work("pi");
    office.drop_at("router-a", "ip saddr 192.168.1.0/24");
    office.leaves_by("pi", "lte");
    for to in ["198.51.100.80", "10.78.0.11"] {
        office.sh("pi", &format!("ping -c 1 -w 10 -m {} {to}", 0x80000));
    }
    office.wait_routes_stable();
    office.stop();
    assert_eq!(office.routing("pi"), before);
}
