//! Raw Ethernet: VLAN tags, MAC addresses, deleted interfaces and unrelated traffic.
use super::scene::{Cluster, DEAD, link};
use crate::world::{GROUP, node_of};
use latido_platform::netlink::{LinkKind, NamespaceRef, NetlinkSocket};
use latido_platform::packet;
use std::fs::{self, File};
use std::time::{Duration, Instant};

const ETHERTYPE: u16 = 0x88B5;
const EVERYBODY: [u8; 6] = [0xFF; 6];

fn serial() -> String {
    link("serial = \"{serial}\"\nbaud = 115200")
}

fn ethernet(lines: &str) -> String {
    link(&format!("ethernet = {lines}"))
}

fn mac_of(bare: &Cluster, node: &str) -> [u8; 6] {
    let found = bare.node(node).inside(|| {
        let mut netlink = NetlinkSocket::open().expect("netlink");
        netlink.link("eth1").expect("an answer").expect("eth1").mac.expect("an Ethernet")
    });
    found.expect("it is on")
}

fn written(mac: [u8; 6]) -> String {
    mac.map(|byte| format!("{byte:02x}")).join(":")
}

/// Opens a socket for Latido's EtherType on a node's interface.
fn listen(bare: &Cluster, node: &str) -> packet::PacketSocket {
    let socket = bare.node(node).inside(|| {
        let socket = packet::PacketSocket::sender().expect("a socket");
        let index = rustix::net::netdevice::name_to_index(&socket, "eth1").expect("eth1");
        socket.listen(index, ETHERTYPE).expect("listens");
        socket
    });
    socket.expect("it is on")
}

/// Waits for the next frame on the socket.
fn next_frame(bare: &Cluster, socket: &packet::PacketSocket) -> Vec<u8> {
    let mut buffer = [0; 2048];
    bare.wait("a frame on the cable", || {
        socket.receive(&mut buffer).expect("eth1 is on").map(<[u8]>::to_vec)
    })
}

#[test]
fn a_tagged_link_ignores_frames_of_another_vlan() {
    let links = |vlan: u16| ethernet(&format!("\"eth1\"\nvlan = {vlan}")) + &serial();
    let bare = Cluster::new(&links(42));
    bare.write("laptop", "latido.toml", &super::scene::toml(&links(43)));
    bare.start_and_settle();
    for (node, peer) in [("pi", "laptop"), ("laptop", "pi")] {
        bare.wait_link(node, peer, 1, "up");
        // The frames arrive, but are ignored.
        let heard = listen(&bare, node);
        (0..40).for_each(|_| drop(next_frame(&bare, &heard)));
        assert_eq!(bare.link_state(node, peer, 0), "down", "{node}");
    }
    // Correct the VLAN in the file.
    bare.write("laptop", "latido.toml", &super::scene::toml(&links(42)));
    bare.signal("laptop", rustix::process::Signal::HUP);
    bare.wait_link("laptop", "pi", 0, "up");
    bare.wait_link("pi", "laptop", 0, "up");
    bare.settled(GROUP, "pi");
}

#[test]
fn a_link_with_peer_mac_addresses_sends_only_to_them() {
    let bare = Cluster::new(&serial());
    let macs = ["pi", "laptop"].map(|node| mac_of(&bare, node));
    let peers = macs.map(|mac| format!("\"{}\"", written(mac))).join(", ");
    bare.toml(&super::scene::toml(&ethernet(&format!("\"eth1\"\npeers = [{peers}]"))));
    bare.start_and_settle();
    for (place, node) in ["pi", "laptop"].into_iter().enumerate() {
        let heard = listen(&bare, node);
        for _ in 0..20 {
            let frame = next_frame(&bare, &heard);
            assert_eq!(frame[..6], macs[place], "to {node}");
            assert_eq!(frame[6..12], macs[1 - place], "from its peer");
        }
    }
    let client = bare.start_client();
    bare.scene.answered_by(&client, "pi");
    bare.cut_power("pi");
    bare.scene.answered_by(&client, "laptop");
}

/// Connects the nodes directly with new interfaces named `eth2`.
fn plug_in(bare: &Cluster) {
    let far = bare.node("laptop").inside(|| File::open("/proc/thread-self/ns/net"));
    let far = far.expect("it is on").expect("its namespace");
    let near = move || {
        use std::os::fd::AsFd;
        let mut netlink = NetlinkSocket::open().expect("netlink");
        let peer_namespace = Some(NamespaceRef::Fd(far.as_fd()));
        netlink.add_link("eth2", LinkKind::Veth { peer: "eth2", peer_namespace }).expect("a cable");
    };
    bare.node("pi").inside(near).expect("it is on");
    for node in ["pi", "laptop"] {
        bare.ip(node, "link set eth2 up");
    }
}

#[test]
fn a_link_resumes_on_a_recreated_interface() {
    let bare = Cluster::new(&(ethernet("\"eth2\"") + &serial()));
    plug_in(&bare);
    bare.start_and_settle();
    let both = |state| {
        bare.wait_link("pi", "laptop", 0, state);
        bare.wait_link("laptop", "pi", 0, state);
    };
    both("up");
    let from = bare.log("pi").len();
    for _ in 0..3 {
        bare.ip("pi", "link del eth2");
        both("down");
        plug_in(&bare);
        both("up");
    }
    bare.logged("pi", from, &["link eth2 ethernet is lost here"]);
    // Rename the old interface, and give its name to a new one.
    bare.ip("pi", "link set eth2 down");
    bare.ip("pi", "link set eth2 name old2");
    bare.ip("laptop", "link set eth2 down");
    bare.ip("laptop", "link set eth2 name old2");
    both("down");
    plug_in(&bare);
    both("up");
    bare.settled(GROUP, "pi");
    // The link also works as the only one.
    bare.lab.cable(0).expect("the serial cable").unplug(latido_lab::cable::CableEnd::First);
    bare.wait_link("laptop", "pi", 1, "down");
    std::thread::sleep(DEAD * 2);
    bare.settled(GROUP, "pi");
    bare.cut_power("pi");
    bare.settled(GROUP, "laptop");
}

/// The number of wake-ups of a node's engine.
fn wakeups(bare: &Cluster, node: &str) -> u64 {
    let engine = bare.node(node).engine().expect("an engine").pid;
    let status = fs::read_to_string(format!("/proc/{engine}/status")).expect("its status");
    let line = status.lines().find(|line| line.starts_with("voluntary_ctxt_switches"));
    let number = line.and_then(|line| line.split_whitespace().nth(1)).expect("a number");
    number.parse().expect("a number")
}

fn counter(bare: &Cluster, node: &str, name: &str) -> u64 {
    bare.status(node)["counters"][name].as_u64().unwrap_or_else(|| panic!("no counter {name}"))
}

#[test]
fn other_traffic_on_the_interface_costs_the_daemon_nothing() {
    const FRAMES: u64 = 60_000;
    let bare =
        Cluster::running(&(ethernet("\"eth1\"") + &ethernet("\"eth1\"\nvlan = 42") + &serial()));
    for place in 0..3 {
        bare.wait_link("laptop", "pi", place, "up");
    }
    // Capture a real heartbeat. Each frame below differs from it in one field.
    let good = next_frame(&bare, &listen(&bare, "laptop"));
    let changed = |at: usize, bytes: &[u8]| {
        let mut frame = good.clone();
        frame[at..at + bytes.len()].copy_from_slice(bytes);
        frame
    };
    let junk = [
        changed(0, &[2, 0, 0, 0, 0, 0x77]),
        changed(12, &[0x08, 0x00]),
        changed(12, &[0x08, 0x06]),
        changed(12, &[0x86, 0xDD]),
        changed(12, &[0x88, 0xB6]),
        changed(14, b"M"),
        changed(15, &[9]),
        changed(18, &[9]),
        [&good[..12], &[0x81, 0, 0, 43], &good[12..]].concat(),
        [&good[..12], &[0x08, 0x00], &[0x45; 1400]].concat(),
    ];
    let flood = |frames: Vec<Vec<u8>>, count: u64| {
        let sent = bare.node("pi").inside(move || {
            let socket = packet::PacketSocket::sender().expect("a socket");
            let index = rustix::net::netdevice::name_to_index(&socket, "eth1").expect("eth1");
            let send = |frame: &Vec<u8>| socket.send(index, frame).is_ok();
            let frames = frames.iter().cycle().take(count as usize);
            frames.filter(|frame| send(frame)).count()
        });
        assert_eq!(sent.expect("it is on") as u64, count, "the cable takes them all");
    };
    // The filter passes a few frames of other clusters so that they can be reported. They are not
    // counted here.
    let names = ["malformed", "foreign", "unsealed", "unreadable", "own", "replaced"];
    let before = names.map(|name| counter(&bare, "laptop", name));
    let (begin, slept) = (Instant::now(), wakeups(&bare, "laptop"));
    flood(junk.to_vec(), FRAMES);
    let (took, woken) = (begin.elapsed(), wakeups(&bare, "laptop") - slept);
    assert_eq!(names.map(|name| counter(&bare, "laptop", name)), before, "none was received");
    // Compare with the same time without a flood, because the test's queries also wake the engine.
    let (begin, slept) = (Instant::now(), wakeups(&bare, "laptop"));
    std::thread::sleep(took.max(Duration::from_secs(1)));
    let usual = (wakeups(&bare, "laptop") - slept) as f64 / begin.elapsed().as_secs_f64();
    let expected = usual * took.as_secs_f64();
    println!("{woken} times woken during {FRAMES} frames in {took:?}, {expected:.0} are usual");
    assert!((woken as f64) < expected * 1.5 + 100.0, "{woken} times, {expected:.0} are usual");
    // As a control, each frame that passes the filter is received and counted.
    let unsealed = counter(&bare, "laptop", "unsealed");
    let end = good.len() - 1;
    flood(vec![changed(end, &[good[end] ^ 1])], 1000);
    bare.wait_status("laptop", "1000 forged frames", |status| {
        (status["counters"]["unsealed"].as_u64()? >= unsealed + 1000).then_some(())
    });
    let alive = node_of(&bare.status("laptop"), "pi").map(|pi| pi["state"].clone());
    assert_eq!(alive, Some("alive".into()));
    bare.settled(GROUP, "pi");
    assert_eq!(EVERYBODY, good[..6], "nobody was named");
}
