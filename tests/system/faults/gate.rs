//! The lease gate, which silences an address as soon as its daemon's deadline passes.
use super::scene::{Cluster, Setup};
use crate::world::ms;
use crate::world::safety::Overlap;
use latido_platform::bpf::{BpfDirection, attached};
use latido_platform::netlink::NetlinkSocket;
use rustix::process::Signal;
use std::time::Instant;

const FAST: Setup = Setup {
    interval: ms(10),
    dead: ms(30),
    initial_dead: ms(3000),
    paths: &[super::scene::Path::Lan, super::scene::Path::Crossover],
    switch: latido_lab::Switch::Bridge,
    block_on_stop_failure: false,
    start_timeout: ms(20_000),
    stop_timeout: ms(20_000),
    baud: 115_200,
};

/// The number of BPF programs on a node's interfaces.
fn programs(pair: &Cluster, node: &str) -> usize {
    let count = || {
        let links = NetlinkSocket::open().expect("netlink").links().expect("a list");
        let sides = links.iter().flat_map(|link| BpfDirection::BOTH.map(|side| (link.index, side)));
        sides.map(|(index, side)| attached(index, side).expect("Linux 6.6").len()).sum()
    };
    pair.node(node).inside(count).unwrap()
}

/// Signals the owner's daemon processes. Its service, kernel and cables keep working.
fn signal_owner(signal: Signal) {
    let pair = Cluster::running(FAST);
    assert_eq!(pair.status("pi")["gate"]["active"], true, "{}", pair.status("pi")["gate"]);
    let daemon = pair.node("pi").daemon().expect("a daemon").pid;
    pair.safety.set(Overlap::Silent);
    let from = Instant::now();
    pair.node("pi").signal_family(daemon, signal);
    let struck = Instant::now();
    pair.answered_by("laptop");
    std::thread::sleep(ms(1500));
    let end = Instant::now();
    // The last renewal lasts for `dead`. The margin covers a request in flight and short stalls.
    let late = pair.client().missed(struck + FAST.dead + ms(10), end);
    println!("SIG{signal:?}: {:?}", pair.client().missed(from, end));
    assert_eq!(late.served.get("pi"), None, "it still answers: {late:?}");
    assert!(late.served["laptop"] > 1000, "{late:?}");
    // The gate must outlast the daemon, because the kernel keeps the address for another second.
    assert!(programs(&pair, "pi") >= 4, "two interfaces, two sides");
}

#[test]
fn a_stopped_owner_is_silent_after_its_deadline() {
    signal_owner(Signal::STOP);
}

#[test]
fn a_killed_owner_is_silent_after_its_deadline() {
    signal_owner(Signal::KILL);
}

#[test]
fn the_gate_closes_on_time_without_a_successor() {
    // No peer redirects the client, so only the gate can stop the answers before the address
    // expires.
    for signal in [Signal::STOP, Signal::KILL] {
        let pair = Cluster::running(FAST);
        pair.cut_power("laptop");
        pair.wait("pi to know that it is alone", || {
            (pair.peer_state("pi") == "dead").then_some(())
        });
        pair.answered_by("pi");
        let daemon = pair.node("pi").daemon().expect("a daemon").pid;
        pair.node("pi").signal_family(daemon, signal);
        let struck = Instant::now();
        // The kernel drops the address 0.6 to 1.3 s later. Only the time before that counts.
        let mut held_until = struck;
        pair.wait("the address to expire", || {
            let now = Instant::now();
            if pair.holders().is_empty() {
                return Some(());
            }
            held_until = now;
            None
        });
        let closed = struck + FAST.dead + ms(10);
        assert!(held_until > closed, "the address itself outlasts the deadline");
        // Leave time for the last answers to arrive.
        std::thread::sleep(ms(100));
        let late = pair.client().missed(closed, held_until);
        assert!(late.asked > 100 && late.served.is_empty(), "SIG{signal:?}: {late:?}");
    }
}

#[test]
fn a_new_engine_takes_the_gate_over_and_no_client_notices() {
    let pair = Cluster::running(Setup::default());
    for _ in 0..3 {
        let ours = pair.mark("pi");
        let before = programs(&pair, "pi");
        let from = Instant::now();
        pair.kill("pi", pair.node("pi").engine().expect("an engine").pid);
        ours.wait("found running here and kept");
        std::thread::sleep(ms(300));
        let missed = pair.client().missed(from, Instant::now() - ms(50));
        assert!(missed.silence < ms(20) + missed.own_pause, "{missed:?}");
        assert_eq!(programs(&pair, "pi"), before);
    }
}

#[test]
fn an_orderly_stop_leaves_nothing_and_a_standby_reaches_the_owner() {
    let pair = Cluster::running(Setup::default());
    assert!(programs(&pair, "laptop") >= 4);
    let address = crate::world::VIRTUAL;
    let asked = pair.node("laptop").inside(move || {
        let socket = std::net::UdpSocket::bind("0.0.0.0:0").expect("bound");
        socket.set_read_timeout(Some(ms(2000))).expect("set");
        socket.send_to(b"who", (address, crate::world::PORT)).expect("sent");
        socket.recv_from(&mut [0; 64]).map(|_| ())
    });
    asked.unwrap().expect("the other node is a client like any other");
    for node in ["pi", "laptop"] {
        pair.latido_ok(node, &["stop"]);
        pair.wait_for_end(node);
        assert_eq!(programs(&pair, node), 0, "{node}");
    }
}
