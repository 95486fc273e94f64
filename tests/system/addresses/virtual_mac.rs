//! A virtual MAC address that moves with the floating address.
use super::scene::{Cluster, Setup};
use crate::world::safety::Overlap;
use latido_platform::bpf::{BpfDirection, attached};
use latido_platform::netlink::Interface;
use latido_platform::virtual_mac::is_ours;
use std::time::{Duration, Instant};

const KEYS: &str = ", virtual_mac = true";

/// The interfaces that a node created for virtual MACs.
fn virtual_mac_interfaces(pair: &Cluster, node: &str) -> Vec<Interface> {
    pair.links(node).into_iter().filter(is_ours).collect()
}

fn setting(pair: &Cluster, node: &str, name: &'static str) -> String {
    let read = move || std::fs::read_to_string(format!("/proc/sys/net/ipv4/conf/{name}"));
    pair.node(node).inside(read).unwrap().unwrap().trim().to_owned()
}

#[test]
fn the_virtual_mac_alone_answers_arp_and_moves_with_the_address() {
    let pair = Cluster::running(Setup { keys: KEYS, ..Setup::default() });
    let [link] = &virtual_mac_interfaces(&pair, "pi")[..] else { panic!("one interface") };
    let mac = link.mac.unwrap();
    assert_eq!(mac[0], 0x02);
    assert_eq!(pair.assignments("pi")[0].index, link.index);
    let index = link.index;
    let gates =
        move || BpfDirection::BOTH.map(|side| attached(index, side).map_or(0, |all| all.len()));
    assert_eq!(pair.node("pi").inside(gates).unwrap(), [1, 1], "the gate stands there");
    assert_eq!(setting(&pair, "pi", "eth0/arp_ignore"), "1");
    // Force the client to resolve the address repeatedly: no other host ever answers.
    let listener = pair.listen();
    let begin = Instant::now();
    let mut heard = Vec::new();
    while begin.elapsed() < Duration::from_secs(2) {
        pair.lab.client(latido_lab::CLIENT).run(|| {
            let mut socket = latido_platform::netlink::NetlinkSocket::open().expect("netlink");
            let index = socket.link("eth0").expect("asked").expect("there").index;
            // Taking an interface down and up flushes its neighbour cache.
            socket.set_up(index, false).expect("off");
            socket.set_up(index, true).expect("on");
        });
        pair.answered_by("pi");
        heard.extend(listener.heard());
    }
    heard.extend(listener.heard());
    assert!(!heard.is_empty(), "the client asked and was answered");
    assert!(heard.iter().all(|one| one.mac == mac), "{heard:?}");

    pair.latido_ok("laptop", &["takeover", "--group", "web"]);
    pair.settled("web", "laptop");
    pair.answered_by("laptop");
    assert_eq!(virtual_mac_interfaces(&pair, "laptop")[0].mac, Some(mac), "the same on both nodes");
    assert!(virtual_mac_interfaces(&pair, "pi").is_empty(), "it has moved");
    assert_eq!(setting(&pair, "pi", "eth0/arp_ignore"), "0", "as it was before");
    assert_eq!(setting(&pair, "pi", "eth0/arp_announce"), "0");

    let daemon = pair.node("laptop").daemon().unwrap();
    pair.node("laptop").signal(daemon.pid, rustix::process::Signal::TERM).unwrap();
    pair.wait_for_end("laptop");
    assert!(virtual_mac_interfaces(&pair, "laptop").is_empty(), "nothing is left after a stop");
    assert_eq!(setting(&pair, "laptop", "eth0/arp_ignore"), "0");
    pair.answered_by("pi");
}

#[test]
fn a_deleted_virtual_mac_is_recreated() {
    let pair = Cluster::running(Setup { keys: KEYS, ..Setup::default() });
    let before = virtual_mac_interfaces(&pair, "pi").remove(0);
    let from = pair.end_of_log("pi");
    let index = before.index;
    let delete = move || {
        let mut socket = latido_platform::netlink::NetlinkSocket::open().expect("netlink");
        socket.delete_link(index).expect("deleted");
    };
    pair.node("pi").inside(delete).unwrap();
    pair.logged("pi", from, &["restored", "virtual MAC", "has reappeared"]);
    pair.answered_by("pi");
    let after = virtual_mac_interfaces(&pair, "pi").remove(0);
    assert_eq!(after.mac, before.mac);
    assert_eq!(pair.scene.holders(pair.setup.address()), ["pi"]);
}

#[test]
fn the_next_daemon_removes_the_virtual_mac_of_a_killed_one() {
    let pair = Cluster::running(Setup { keys: KEYS, ..Setup::default() });
    pair.safety.set(Overlap::Silent);
    let daemon = pair.node("pi").daemon().unwrap();
    pair.node("pi").signal_family(daemon.pid, rustix::process::Signal::KILL);
    pair.wait_for_end("pi");
    pair.answered_by("laptop");
    assert_eq!(virtual_mac_interfaces(&pair, "pi").len(), 1, "nobody was there to remove it");
    pair.start("pi");
    pair.met();
    pair.wait("what was left to be removed", || {
        virtual_mac_interfaces(&pair, "pi").is_empty().then_some(())
    });
    pair.answered_by("laptop");
}

#[test]
fn an_ipv6_address_can_have_a_virtual_mac() {
    let pair = Cluster::running(Setup { keys: KEYS, v6: true });
    let mac = virtual_mac_interfaces(&pair, "pi")[0].mac;
    pair.latido_ok("laptop", &["takeover", "--group", "web"]);
    pair.answered_by("laptop");
    let link = virtual_mac_interfaces(&pair, "laptop").remove(0);
    assert_eq!(link.mac, mac);
    let index = link.index;
    let list = move || {
        let all = latido_platform::netlink::NetlinkSocket::open().unwrap().addresses().unwrap();
        all.iter().filter(|one| one.index == index).map(|one| one.address).collect::<Vec<_>>()
    };
    let there = pair.node("laptop").inside(list).unwrap();
    assert_eq!(there, [pair.setup.address()], "and no other address");
}
