//! The machines' own network under each network manager.
use super::site::WebSite;
use crate::installed::lan::{ADDRESS, LAPTOP, Model, PI};
use crate::installed::network::{Card, Manager};
use crate::world::safety::Overlap;

impl WebSite {
    fn until_whole(&self) {
        for (index, model) in self.models.iter().enumerate() {
            self.node(index).until_connected(model);
        }
        self.until_served_by(0);
        self.until_all_is_well();
        for index in 0..2 {
            let (status, own) =
                (self.status(1 - index), self.node(index).own_address(&self.models[index]));
            assert_eq!(status["nodes"][index]["address"].as_str(), own.as_deref(), "{status}");
        }
    }
}

/// `manager` runs on the owner.
fn keeps_its_network(manager: Manager, dhcp: bool) {
    let owner = Model { manager, dhcp, ..LAPTOP };
    let site = WebSite::of([owner, PI]);
    let laptop = site.node(0);

    site.lan.set_switch(false);
    laptop.until("the address is suspended", || !laptop.has(ADDRESS));
    // NetworkManager gives a port up after six seconds.
    site.node(1).until("the port is cleared", || site.node(1).own_address(&PI).is_none());
    site.lan.set_switch(true);
    site.until_whole();

    laptop.does(&format!("systemctl restart {}", manager.unit()));
    site.until_whole();

    site.lan.reserve(owner, Card::Lan, 52);
    site.lan.set_router(true);
    laptop.does(&owner.reconnect());
    laptop.until("the new lease", || {
        !dhcp || laptop.own_address(&owner).as_deref() == Some("192.168.0.52")
    });
    site.until_whole();
    assert!(!laptop.does("latido events --all").contains("nginx fails"), "a restart does not help");
}

#[test]
fn network_manager_with_dhcp_keeps_its_network() {
    keeps_its_network(Manager::Desktop, true);
}

#[test]
fn network_manager_with_a_static_address_keeps_its_network() {
    keeps_its_network(Manager::Desktop, false);
}

#[test]
fn networkd_keeps_its_network() {
    keeps_its_network(Manager::Networkd, true);
}

#[test]
fn dhcpcd_keeps_its_network() {
    keeps_its_network(Manager::Dhcpcd, true);
}

#[test]
fn dhcpcd_sees_no_conflict_when_its_peer_asks_for_its_address() {
    let model = Model { manager: Manager::Dhcpcd, dhcp: true, ..LAPTOP };
    let site = WebSite::of([model, PI]);
    let laptop = site.node(0);
    // The peer looks for it after a start, and while it is silent.
    site.node(1).does("systemctl restart latido");
    site.until_whole();
    // The frozen daemon cannot remove the address.
    site.lan.safety.set(Overlap::Allowed);
    laptop.does("systemctl kill --signal=STOP latido");
    site.until_served_by(1);
    laptop.does("systemctl kill --signal=CONT latido");
    site.until_whole();
    let journal = laptop.does("journalctl --output=cat --unit=dhcpcd");
    assert!(journal.contains("leased") && !journal.contains("claims"), "{journal}");
}

#[test]
fn ifupdown_keeps_its_network() {
    keeps_its_network(Manager::Ifupdown, true);
}

#[test]
fn without_dhcp_a_lone_node_serves_and_network_manager_tries_again_later() {
    let model = Model { manager: Manager::Desktop, dhcp: true, unused_port: false, ..LAPTOP };
    let mut site = WebSite::of([model, PI]);
    site.lan.cut_power(PI, site.nodes[1].take().expect("it is on"));
    let laptop = site.node(0);
    let state = || laptop.does("nmcli -g GENERAL.STATE device show enp0s25");
    site.lan.set_router(false);
    laptop.does(&model.reconnect());
    site.until_status(0, 1, "enp0s25 has lost its own IPv4 address");
    laptop.until("serving without it", || laptop.has(ADDRESS));

    // As after the last of several failed attempts: the next one is minutes away.
    laptop.does("nmcli connection down Lan");
    site.until_status(0, 3, "enp0s25 has lost its own IPv4 address");
    assert!(state().starts_with("30 ") && !laptop.has(ADDRESS), "{}", state());
    site.lan.set_router(true);
    laptop.does(&model.reconnect());
    laptop.until_connected(&model);
    site.until_served_by(0);
}

#[test]
fn a_lost_route_is_a_problem_and_a_flush_completes() {
    let site = WebSite::of([Model { manager: Manager::Ifupdown, ..LAPTOP }, PI]);
    let laptop = site.node(0);
    laptop.does("ip route delete default");
    site.until_status(0, 1, "enp0s25 has lost its IPv4 default route");
    site.until_served_by(1);
    site.node(1).fails("sudo latido failback", "ready");
    laptop.does("ip route add default via 192.168.0.1");
    site.until_whole();

    // The own address comes back behind the floating one.
    laptop.does(
        "ip address delete 192.168.0.2/24 dev enp0s25; ip address add 192.168.0.2/24 dev enp0s25",
    );
    site.until_whole();
    assert!(laptop.does("ip route get 192.168.0.3").contains("src 192.168.0.2 "));
    assert_eq!(laptop.does("ip -4 address flush dev enp0s25"), "");
    site.until_served_by(1);
    site.until_status(0, 1, "lost its own IPv4 address");
    laptop.does("latido resource clear web");
    site.node(1).does("latido resource clear network:own");
    site.until_status(0, 1, "lost its own IPv4 address");
    laptop.does("latido resource clear network:own");
    site.until_all_is_well();
}

#[test]
fn a_second_card_carries_heartbeats_and_never_answers_for_the_floating_address() {
    let owner = Model { cables: None, wifi: true, ..LAPTOP };
    let site = WebSite::of([owner, Model { cables: None, wifi: false, ..PI }]);
    let (laptop, pi) = (site.node(0), site.node(1));
    let link = "\nethernet = { laptop = \"wlan0\", pi = \"eth0\" }";
    assert!(pi.config().contains(link), "{}", pi.config());
    for _ in 0..5 {
        let entry = pi.does(&format!(
            "ip neighbour flush all; curl -fsS {ADDRESS}; ip neighbour show {ADDRESS}"
        ));
        assert!(entry.contains(&owner.mac(Card::Lan)), "{entry}");
    }
    site.lan.set_port_deaf(owner, true);
    site.until_served_by(1);
    site.lan.set_port_deaf(owner, false);
    site.until_whole();

    site.lan.set_cable(owner, Card::Lan, false);
    site.until_served_by(1);
    assert!(!laptop.has(ADDRESS) && !laptop.does("latido events --all").contains("split brain"));
    let setting = "cat /proc/sys/net/ipv4/conf/wlan0/arp_ignore";
    assert_eq!(laptop.does(&format!("{setting}; systemctl stop latido; {setting}")), "1\n0\n");
}

#[test]
fn a_node_that_first_starts_without_a_carrier_lets_network_manager_go_first() {
    let model = Model { manager: Manager::Desktop, dhcp: true, unused_port: false, ..LAPTOP };
    let mut site = WebSite::of([model, PI]);
    site.node(0).does("rm /var/lib/latido/network-*");
    let disks = [0, 1]
        .map(|it| site.lan.cut_power(site.models[it], site.nodes[it].take().expect("it is on")));
    site.lan.set_switch(false);
    site.nodes = [0, 1].map(|it| Some(site.lan.start_booting(site.models[it], disks[it].clone())));
    site.node(0).until("ready", || site.status(0)["ready"] == true);
    site.lan.set_switch(true);
    site.until_whole();
}

#[test]
fn network_managers_leave_the_direct_cable_alone() {
    let mut site = WebSite::paired([LAPTOP, PI]);
    let pi = site.lan.power_on(PI, site.lan.cut_power(PI, site.nodes[1].take().expect("it is on")));
    assert!(pi.does("nmcli -g GENERAL.STATE device show eth1").starts_with("10 "));
    pi.does("systemctl start NetworkManager-wait-online");
    pi.until_all_is_well();
}
