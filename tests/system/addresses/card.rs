//! The choice of interface for an address without `interface`. `eth1` acts as Wi-Fi in another
//! network.
use crate::world::{GROUP, NODES, PAIR, SOON, Scene, VIRTUAL};

const WIFI: &str = "route add default via 10.78.0.254 dev eth1 onlink";

fn running(address: &str) -> Scene {
    let scene = configured(address);
    scene.start_and_settle();
    scene
}

fn configured(address: &str) -> Scene {
    let scene = Scene::pair();
    let config = PAIR.replace("10.77.0.100/24\", interface = \"eth0", address);
    scene.toml(&config);
    NODES.iter().for_each(|node| scene.ip(node, WIFI));
    scene
}

fn switchover(scene: &Scene, from: &str) -> bool {
    scene.latido(from, &["switchover", "--force"]).0 == 0
}

#[test]
fn an_address_waits_for_its_network_also_after_a_boot() {
    let scene = running("10.77.0.100/24");
    scene.cut_power("laptop");
    scene.node("laptop").power_on().expect("it is off");
    scene.ip("laptop", "-4 address flush dev eth0");
    scene.ip("laptop", WIFI);
    // A VPN's route does not count as a connection to the LAN either.
    scene.ip("laptop", "route add 10.77.0.0/16 dev eth1");
    scene.start("laptop");
    scene.met();
    assert!(!switchover(&scene, "pi"));

    // NetworkManager adds the route after the address.
    scene.ip("laptop", "address add 10.77.0.2/24 dev eth0 noprefixroute");
    assert!(!switchover(&scene, "pi"));
    assert_eq!(scene.lab.ownership().of(VIRTUAL).len(), 1, "it has never left pi");
    scene.ip("laptop", "route add 10.77.0.0/24 dev eth0");
    scene.wait("a switchover", || switchover(&scene, "pi").then_some(()));
    // This fails unless the address is on that card.
    scene.ip("laptop", "address delete 10.77.0.100/24 dev eth0");
}

#[test]
fn a_routed_address_follows_the_default_route() {
    let scene = running("192.0.2.7/24");
    for (from, to) in [("pi", "laptop"), ("laptop", "pi")] {
        assert!(switchover(&scene, from));
        scene.settled(GROUP, to);
    }
}

#[test]
fn an_address_leaves_the_default_route_when_its_network_appears() {
    let scene = configured("10.77.0.100/24");
    NODES.iter().for_each(|node| scene.ip(node, "-4 address flush dev eth0"));
    scene.start_and_settle();
    scene.ip("laptop", "address add 10.77.0.2/24 dev eth0");
    scene.ip("pi", "address add 10.77.0.1/24 dev eth0");
    scene.wait("the address on a card in the LAN", || {
        let show = |node| scene.node(node).run("ip address show eth0".split(' '), SOON).ok();
        NODES.into_iter().filter_map(show).find(|(_, shown)| shown.contains("10.77.0.100/"))
    });
    scene.wait("pi to be fit", || (scene.latido("pi", &["takeover"]).0 == 0).then_some(()));
    scene.ip("pi", "address delete 10.77.0.100/24 dev eth0");
}

#[test]
fn a_node_that_has_never_seen_the_lan_reports_it_and_leaves_the_group_to_its_peer() {
    let scene = configured("10.77.0.100/24");
    scene.ip("pi", "-4 address flush dev eth0");
    scene.start_all();
    scene.settled(GROUP, "laptop");
    assert_eq!(scene.lab.ownership().of(VIRTUAL).len(), 1, "it has never been on pi");
    let warns = || scene.latido("pi", &["status"]).1.contains("never been in the subnet");
    assert!(warns());
    scene.ip("pi", "address add 10.77.0.1/24 dev eth0");
    scene.wait("the end of the warning", || (!warns()).then_some(()));
}
