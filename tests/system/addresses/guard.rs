//! Tests that a removed address is restored, but only where it belongs.
use super::scene::{Cluster, Setup};
use latido_lab::{LAN, wait};
use latido_platform::bpf::{BpfDirection, attached};
use std::time::{Duration, Instant};

#[test]
fn an_address_deleted_five_times_a_second_is_restored_quickly() {
    let pair = Cluster::running(Setup::default());
    let begin = Instant::now();
    let deleter = pair.start_deleting("pi", Duration::from_millis(200));
    std::thread::sleep(Duration::from_secs(10));
    let times = deleter.end();
    let end = Instant::now();
    assert!(times >= 30, "it was deleted {times} times only");
    pair.answered_by("pi");
    std::thread::sleep(Duration::from_millis(300)); // so that packets in flight count
    let missed = pair.client().missed(begin, end);
    let held = pair.lab.ownership().of(pair.setup.address());
    let mut gaps: Vec<Duration> = held
        .windows(2)
        .filter_map(|pair| pair[0].until.map(|until| pair[1].from.saturating_duration_since(until)))
        .collect();
    gaps.sort();
    println!("deleted {times} times in 10 s, back after {gaps:?}: {missed:?}");
    assert!(missed.unanswered * 50 < missed.asked, "2 % or more: {missed:?}");
    pair.logged("pi", 0, &["web/10.77.0.100: was removed from eth0", "restored"]);
    assert_eq!(pair.scene.holders(pair.setup.address()), ["pi"], "nothing moved for it");
}

#[test]
fn an_address_deleted_during_a_move_is_not_restored_on_the_old_owner() {
    let pair = Cluster::running(Setup::default());
    for (from, to) in [("pi", "laptop"), ("laptop", "pi"), ("pi", "laptop")] {
        let deleter = pair.start_deleting(from, Duration::from_millis(1));
        std::thread::sleep(Duration::from_millis(50));
        pair.latido_ok(to, &["takeover", "--group", "web"]);
        pair.settled("web", to);
        pair.answered_by(to);
        wait::never(Duration::from_millis(700), "the address on both", || {
            let places = pair.assignments(from);
            (!places.is_empty()).then_some(places)
        })
        .unwrap();
        deleter.end();
    }
}

#[test]
fn a_replaced_interface_gets_its_address_and_lease_gate_back() {
    let pair = Cluster::running(Setup::default());
    let before = pair.assignments("pi")[0].index;
    let from = pair.end_of_log("pi");
    pair.node("pi").exchange_interface(LAN).unwrap();
    pair.wait("the address on the new interface, or on the other node", || {
        let here = pair.assignments("pi").first().is_some_and(|place| place.index != before);
        (here || pair.scene.holders(pair.setup.address()) == ["laptop"]).then_some(())
    });
    // The brief loss of carrier may have moved the group; if so, move it back.
    if pair.scene.holders(pair.setup.address()) != ["pi"] {
        pair.settled("web", "laptop");
        pair.wait_status("pi", "it is able again", |status| {
            (status["groups"][0]["able"] != false).then_some(())
        });
        pair.latido_ok("pi", &["takeover", "--group", "web"]);
        pair.settled("web", "pi");
    } else {
        pair.logged("pi", from, &["10.77.0.100: restored: interface eth0"]);
    }
    pair.answered_by("pi");
    let index = pair.assignments("pi")[0].index;
    let gates =
        move || BpfDirection::BOTH.map(|side| attached(index, side).map_or(0, |all| all.len()));
    assert_eq!(pair.node("pi").inside(gates).unwrap(), [1, 1], "the gate stands there");
}

#[test]
fn an_ipv6_address_is_restored_after_deletion_and_after_link_down() {
    let pair = Cluster::running(Setup { v6: true, ..Setup::default() });
    let from = pair.end_of_log("pi");
    let deleter = pair.start_deleting("pi", Duration::from_millis(200));
    pair.logged("pi", from, &["was removed from eth0", "restored"]);
    deleter.end();
    pair.answered_by("pi");
    let heard = pair.listen();
    // The kernel drops the IPv6 addresses of an interface that is down.
    let bounce = || {
        let mut socket = latido_platform::netlink::NetlinkSocket::open().expect("netlink");
        let index = socket.link("eth0").expect("asked").expect("there").index;
        socket.set_up(index, false).expect("off");
        socket.set_up(index, true).expect("on");
    };
    pair.node("pi").inside(bounce).unwrap();
    let owner = pair.wait("the client to be answered again", || {
        let begin = Instant::now();
        std::thread::sleep(Duration::from_millis(20));
        pair.client().last_answer().filter(|(_, at)| *at > begin).map(|(owner, _)| owner)
    });
    let mac = pair.mac(&owner);
    pair.wait("an unsolicited advertisement of the owner", || {
        heard.heard().iter().any(|one| one.mac == mac).then_some(())
    });
}
