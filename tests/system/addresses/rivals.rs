//! Tests with another machine that claims the address.
use super::scene::{CLIENT_V6, Cluster, Setup};
use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{
    EthernetAddress, EthernetFrame, EthernetProtocol, EthernetRepr, Icmpv6Packet, Icmpv6Repr,
    IpProtocol, Ipv6Packet, Ipv6Repr, NdiscNeighborFlags, NdiscRepr,
};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};
use std::time::{Duration, Instant};

const STRANGER: [u8; 6] = [0x02, 0xbe, 0xef, 0, 0, 0x66];
const CLAIM: &str = "conflict: 02:be:ef:00:00:66 on eth0 claims";

/// A gratuitous ARP reply from a host outside the cluster.
fn arp(address: Ipv4Addr) -> Vec<u8> {
    let ip = address.octets();
    [&[0xff; 6][..], &STRANGER, &[8, 6, 0, 1, 8, 0, 6, 4, 0, 2], &STRANGER, &ip, &[0xff; 6], &ip]
        .concat()
}

/// A neighbour advertisement to all nodes from a host outside the cluster.
fn advertisement(address: Ipv6Addr) -> Vec<u8> {
    let icmp = Icmpv6Repr::Ndisc(NdiscRepr::NeighborAdvert {
        flags: NdiscNeighborFlags::OVERRIDE,
        target_addr: address,
        lladdr: Some(EthernetAddress(STRANGER).into()),
    });
    let ip = Ipv6Repr {
        src_addr: CLIENT_V6,
        dst_addr: Ipv6Addr::new(0xff02, 0, 0, 0, 0, 0, 0, 1),
        next_header: IpProtocol::Icmpv6,
        payload_len: icmp.buffer_len(),
        hop_limit: 255,
    };
    let mut bytes = vec![0; 14 + ip.buffer_len() + icmp.buffer_len()];
    let mut frame = EthernetFrame::new_unchecked(&mut bytes);
    EthernetRepr {
        src_addr: EthernetAddress(STRANGER),
        dst_addr: EthernetAddress([0x33, 0x33, 0, 0, 0, 1]),
        ethertype: EthernetProtocol::Ipv6,
    }
    .emit(&mut frame);
    let mut packet = Ipv6Packet::new_unchecked(frame.payload_mut());
    ip.emit(&mut packet);
    let sums = ChecksumCapabilities::default();
    let mut body = Icmpv6Packet::new_unchecked(packet.payload_mut());
    icmp.emit(&ip.src_addr, &ip.dst_addr, &mut body, &sums);
    bytes
}

fn claim(address: IpAddr) -> Vec<u8> {
    match address {
        IpAddr::V4(v4) => arp(v4),
        IpAddr::V6(v6) => advertisement(v6),
    }
}

/// Claims the address ten times a second for two seconds. Returns how many lines the owner logged
/// about it, and how often it defended the address.
fn contest(pair: &Cluster) -> (usize, usize) {
    // Announcements after a takeover follow a fixed schedule that ends after five seconds.
    std::thread::sleep(Duration::from_millis(5_500));
    let (from, listener, mac) = (pair.end_of_log("pi"), pair.listen(), pair.mac("pi"));
    let begin = Instant::now();
    while begin.elapsed() < Duration::from_secs(2) {
        pair.send(claim(pair.setup.address()));
        std::thread::sleep(Duration::from_millis(100));
    }
    pair.logged("pi", from, &[CLAIM, "the peer is reachable"]);
    let lines = pair.log("pi")[from..].matches(CLAIM).count();
    (lines, listener.heard().iter().filter(|one| one.mac == mac).count())
}

#[test]
fn an_address_conflict_is_reported_and_defended_within_rfc_5227_limits() {
    let pair = Cluster::running(Setup::default());
    let (lines, defended) = contest(&pair);
    assert_eq!(lines, 1, "one line in ten seconds");
    // An announcement is a request and a reply; the owner's kernel may also query the client.
    assert!((1..=6).contains(&defended), "{defended} frames name the owner");
    // The client accepted the last claim, which came too soon for an immediate response.
    let from = pair.end_of_log("pi");
    pair.logged("pi", from, &[CLAIM, "more times since the last report"]);
    pair.answered_by("pi");
    assert_eq!(pair.scene.holders(pair.setup.address()), ["pi"], "it stays");
    pair.wait_status("pi", "it is told", |status| {
        let problems = status["problems"].to_string();
        let words = "another machine is also using 10.77.0.100 of web: 02:be:ef:00:00:66 on eth0";
        problems.contains(words).then_some(())
    });
}

#[test]
fn an_ipv6_address_conflict_is_reported_and_defended() {
    let pair = Cluster::running(Setup { v6: true, ..Setup::default() });
    let (lines, defended) = contest(&pair);
    assert_eq!(lines, 1, "one line in ten seconds");
    assert!(defended >= 1, "it was advertised again");
    pair.answered_by("pi");
}

#[test]
fn reannounce_repeats_the_announcements() {
    let pair = Cluster::running(Setup { keys: ", reannounce = \"1s\"", ..Setup::default() });
    let (listener, mac) = (pair.listen(), pair.mac("pi"));
    let mut heard = 0;
    // A takeover sends four pairs of frames; any others come from `reannounce`.
    pair.wait("more than the announcements after a takeover", || {
        heard += listener.heard().iter().filter(|one| one.mac == mac).count();
        (heard >= 16).then_some(())
    });
}
