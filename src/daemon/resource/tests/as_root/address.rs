//! Tests of adding, announcing, renewing, defending, withdrawing and adopting addresses.
use super::*;
use latido_platform::{clock, packet};
use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetFrame, EthernetProtocol, Icmpv6Packet, Icmpv6Repr,
    Ipv6Packet, NdiscNeighborFlags, NdiscRepr,
};

/// Returns the ARP operations received so far for `wanted`. Asserts that each is a gratuitous
/// broadcast with the sender's MAC address.
fn heard_arp(socket: &packet::PacketSocket, wanted: &str) -> Vec<ArpOperation> {
    let mut heard = Vec::new();
    let mut buffer = [0; 2048];
    while let Some(bytes) = socket.receive(&mut buffer).expect("received") {
        let frame = EthernetFrame::new_checked(bytes).expect("a frame");
        assert_eq!(frame.ethertype(), EthernetProtocol::Arp);
        let packet = ArpPacket::new_checked(frame.payload()).expect("ARP");
        let ArpRepr::EthernetIpv4 {
            operation,
            source_hardware_addr,
            source_protocol_addr,
            target_protocol_addr,
            ..
        } = ArpRepr::parse(&packet).expect("ARP")
        else {
            continue;
        };
        if IpAddr::V4(source_protocol_addr) == ip(wanted) {
            assert_eq!(source_protocol_addr, target_protocol_addr, "gratuitous");
            assert_eq!(source_hardware_addr, frame.src_addr());
            assert!(frame.dst_addr().is_broadcast());
            heard.push(operation);
        }
    }
    heard
}

#[test]
fn the_machines_ipv6_route_keeps_its_lifetime_whenever_it_comes() {
    let mut lab = Lab::new();
    let left = |lab: &mut Lab, network: &str| {
        let mut routes = lab.socket.routes(false).expect("a list").into_iter();
        routes.find(|route| route.to() == (ip(network), 64)).map(|route| route.seconds_left())
    };
    // Simulate a router advertisement.
    let advertise = |lab: &mut Lab, own: &str| {
        let mut own = netlink::IfAddress::new(lab.veth, ip(own), 64);
        own.flags = netlink::Flags::NODAD;
        own.lifetime = netlink::Lifetime { preferred: 3000, valid: 3000 };
        lab.socket.replace_address(&own).expect("set");
    };
    advertise(&mut lab, "fd00:8::1");
    let on_cable = |text| {
        let (prefix, interface) = (Some(64), Some("veth0".to_owned()));
        let wanted = AddressConfig { prefix, interface, ..AddressConfig::new(ip(text)) };
        resource(text, ResourceSpec::Address(wanted), Duration::from_secs(5))
    };
    lab.run(["fd00:7::20", "fd00:8::20", "fd00:9::20"].map(on_cable).to_vec());
    assert_eq!(lab.start(), Outcome::Running);
    assert_eq!(left(&mut lab, "fd00:9::"), Some(Some(1)), "without one, the address brings it");
    wait_until("the route is left to the machine", || {
        advertise(&mut lab, "fd00:9::1");
        let flags = lab.find("fd00:9::20").map(|ours| ours.flags);
        flags.is_some_and(|flags| flags.contains(netlink::Flags::NOPREFIXROUTE))
    });
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert_eq!(left(&mut lab, "fd00:7::"), Some(None));
    for network in ["fd00:8::", "fd00:9::"] {
        assert!(left(&mut lab, network).flatten() > Some(2000), "{network}");
    }
}

#[test]
fn an_address_is_added_announced_renewed_and_removed() {
    let mut lab = Lab::new();
    let receiver = packet::PacketSocket::receiver(lab.peer, 0x0806).expect("a packet socket");
    let mut wanted = address("192.168.7.20");
    if let ResourceSpec::Address(address) = &mut wanted.kind {
        address.label = Some("veth0:0".into());
    }
    lab.run(vec![wanted]);
    assert_eq!(lab.probe(), Outcome::Stopped);
    assert_eq!(lab.start(), Outcome::Running);
    let begin = Instant::now();
    // The announcement is sent before the start is reported.
    let mut heard = heard_arp(&receiver, "192.168.7.20");
    assert!(heard.starts_with(&[ArpOperation::Request, ArpOperation::Reply]), "{heard:?}");
    let found = lab.find("192.168.7.20").expect("there");
    assert_eq!((found.index, found.prefix), (lab.veth, 24), "found from the routing table");
    assert_eq!(found.label.as_deref(), Some("veth0:0"));
    assert_eq!(found.broadcast, Some(ip("192.168.7.255")));
    assert_eq!(found.lifetime.valid, 1);
    assert_eq!(lab.probe(), Outcome::Running);
    wait_until("it has outlived its first lifetime, and was announced twice more", || {
        assert!(lab.find("192.168.7.20").is_some(), "renewed in time");
        heard.extend(heard_arp(&receiver, "192.168.7.20"));
        heard.len() >= 6 && begin.elapsed() > Duration::from_millis(1500)
    });
    assert_eq!(heard.len(), 6, "at once, after 0.1 s and after 1 s: {heard:?}");
    lab.ask(|resources, group, _| resources.announce(group));
    wait_until("it is announced on demand", || !heard_arp(&receiver, "192.168.7.20").is_empty());
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(lab.find("192.168.7.20").is_none());
    assert!(lab.find("192.168.7.1").is_some(), "the machine's own address stays");
    heard_arp(&receiver, "192.168.7.20");
    std::thread::sleep(Duration::from_millis(300));
    assert!(lab.find("192.168.7.20").is_none() && heard_arp(&receiver, "192.168.7.20").is_empty());
    assert_eq!(lab.stop(), Outcome::Stopped, "a second stop is no error");
}

#[test]
fn an_ipv6_address_is_usable_at_once_and_overrides_neighbours() {
    let mut lab = Lab::new();
    let receiver = packet::PacketSocket::receiver(lab.peer, 0x86dd).expect("a packet socket");
    lab.run(vec![address("fd00:7::20")]);
    assert_eq!(lab.start(), Outcome::Running);
    let found = lab.find("fd00:7::20").expect("there");
    assert_eq!((found.index, found.prefix), (lab.veth, 64));
    assert!(!found.flags.contains(netlink::Flags::TENTATIVE));
    assert!(found.flags.contains(netlink::Flags::DEPRECATED), "no source of new connections");
    let mac = lab.socket.link("veth0").expect("asked").expect("there").mac.expect("Ethernet");
    let mut seen = false;
    let mut buffer = [0; 2048];
    while let Some(bytes) = receiver.receive(&mut buffer).expect("received") {
        let frame = EthernetFrame::new_checked(bytes).expect("a frame");
        let ip_packet = Ipv6Packet::new_checked(frame.payload()).expect("IPv6");
        if IpAddr::V6(ip_packet.src_addr()) != ip("fd00:7::20") {
            continue;
        }
        let icmp = Icmpv6Packet::new_checked(ip_packet.payload()).expect("ICMPv6");
        let repr = Icmpv6Repr::parse(
            &ip_packet.src_addr(),
            &ip_packet.dst_addr(),
            &icmp,
            &ChecksumCapabilities::default(),
        );
        if let Ok(Icmpv6Repr::Ndisc(NdiscRepr::NeighborAdvert { flags, target_addr, lladdr })) =
            repr
        {
            assert_eq!(flags, NdiscNeighborFlags::OVERRIDE);
            assert_eq!(IpAddr::V6(target_addr), ip("fd00:7::20"));
            assert_eq!(lladdr.expect("given").as_bytes(), mac);
            assert_eq!(ip_packet.hop_limit(), 255);
            seen = true;
        }
    }
    assert!(seen, "announced by the time of the report");
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(lab.find("fd00:7::20").is_none());
}

#[test]
fn an_address_that_nobody_renews_vanishes_by_itself() {
    let mut lab = Lab::new();
    lab.run(vec![address("192.168.7.20"), address("fd00:7::20")]);
    assert_eq!(lab.start(), Outcome::Running);
    std::thread::sleep(Duration::from_millis(600));
    drop(lab.resources.take()); // as if the daemon was killed: nothing is stopped
    for floating in ["192.168.7.20", "fd00:7::20"] {
        assert_eq!(lab.find(floating).map(|it| it.lifetime.valid <= 1), Some(true), "{floating}");
    }
    wait_until("both are gone", || {
        lab.find("192.168.7.20").is_none() && lab.find("fd00:7::20").is_none()
    });
    assert!(lab.find("192.168.7.1").is_some());
}

/// Lets the lease of a running group expire, and returns how long its address remains afterwards.
fn withdrawal_delay(lab: &mut Lab) -> Duration {
    let until = clock::now().micros() + 400_000;
    lab.deadlines[0].store(until, Ordering::Relaxed);
    wait_until("it is withdrawn", || lab.find("192.168.7.20").is_none());
    Duration::from_micros(clock::now().micros().checked_sub(until).expect("not before its time"))
}

/// Prints table rows for benches/README.md.
#[test]
#[ignore = "a benchmark: benches/figures addresses"]
fn figures_of_an_address() {
    let runs = [(); 9].map(|()| {
        let mut lab = Lab::new();
        lab.run(vec![address("192.168.7.20")]);
        let begin = Instant::now();
        assert_eq!(lab.start(), Outcome::Running);
        let added = begin.elapsed();
        [added, withdrawal_delay(&mut lab)]
    });
    let rows = ["added and announced", "removed after its lease ends"];
    for (index, what) in rows.into_iter().enumerate() {
        let mut times = runs.map(|run| run[index].as_secs_f64() * 1000.0);
        times.sort_by(f64::total_cmp);
        println!("| {what} | {:.1} | {:.1} |", times[4], times[8]);
    }
}

#[test]
fn an_address_is_withdrawn_at_once_when_nobody_vouches_and_returns_with_the_vouching() {
    let mut lab = Lab::new();
    lab.run(vec![address("192.168.7.20")]);
    assert_eq!(lab.start(), Outcome::Running);
    // The address was renewed recently, so it cannot have expired within this time.
    assert!(withdrawal_delay(&mut lab) < Duration::from_millis(750), "it has only expired");
    let receiver = packet::PacketSocket::receiver(lab.peer, 0x0806).expect("a packet socket");
    lab.deadlines[0].store(FOREVER, Ordering::Relaxed);
    wait_until("it is put back", || lab.find("192.168.7.20").is_some());
    wait_until("it is announced", || !heard_arp(&receiver, "192.168.7.20").is_empty());
    lab.deadlines[0].store(0, Ordering::Relaxed);
    wait_until("it is withdrawn", || lab.find("192.168.7.20").is_none());
    assert_eq!(lab.stop(), Outcome::Stopped);
}

#[test]
fn an_address_that_somebody_takes_away_is_put_back_and_announced() {
    let mut lab = Lab::new();
    lab.run(vec![address("192.168.7.20")]);
    assert_eq!(lab.start(), Outcome::Running);
    let receiver = packet::PacketSocket::receiver(lab.peer, 0x0806).expect("a packet socket");
    let found = lab.find("192.168.7.20").expect("there");
    assert!(lab.socket.delete_address(&found).expect("removed"));
    wait_until("it is back", || lab.find("192.168.7.20").is_some());
    wait_until("it is announced", || !heard_arp(&receiver, "192.168.7.20").is_empty());
    // The carrier returns: the neighbours' ARP entries may have changed meanwhile.
    std::thread::sleep(Duration::from_millis(300));
    lab.socket.set_up(lab.peer, false).expect("the cable is pulled");
    std::thread::sleep(Duration::from_millis(50));
    lab.socket.set_up(lab.peer, true).expect("and plugged in again");
    let receiver = packet::PacketSocket::receiver(lab.peer, 0x0806).expect("a packet socket");
    wait_until("it is announced", || !heard_arp(&receiver, "192.168.7.20").is_empty());
    assert_eq!(lab.stop(), Outcome::Stopped);
}

#[test]
fn the_machines_own_address_stays_although_it_came_after_ours() {
    let mut lab = Lab::new();
    lab.run(vec![address("192.168.7.20")]);
    assert_eq!(lab.start(), Outcome::Running);
    // A network manager reconfigures the interface, which makes our address the primary one.
    let own = netlink::IfAddress::new(lab.veth, ip("192.168.7.1"), 24);
    lab.socket.delete_address(&own).expect("removed");
    lab.socket.add_address(&own).expect("added");
    assert_eq!(lab.stop(), Outcome::Stopped);
    assert!(lab.find("192.168.7.20").is_none());
    assert!(lab.find("192.168.7.1").is_some(), "the kernel removed it with ours");
}

#[test]
fn an_address_left_by_a_crashed_daemon_is_adopted_without_a_gap() {
    let mut lab = Lab::new();
    let mut left = netlink::IfAddress::new(lab.veth, ip("192.168.7.20"), 24);
    left.lifetime = netlink::Lifetime { preferred: 1, valid: 1 };
    lab.socket.add_address(&left).expect("added");
    let mut copy = netlink::IfAddress::new(lab.peer, ip("192.168.7.20"), 32);
    copy.lifetime = netlink::Lifetime { preferred: 5, valid: 5 };
    lab.socket.add_address(&copy).expect("added");
    let mut monitor = netlink::NetlinkMonitor::open().expect("a monitor");
    let mut wanted = address("192.168.7.20");
    if let ResourceSpec::Address(address) = &mut wanted.kind {
        address.interface = Some("veth0".into());
    }
    lab.run(vec![wanted]);
    assert_eq!(lab.probe(), Outcome::Running);
    std::thread::sleep(Duration::from_millis(1300)); // a slow probe of something else
    assert_eq!(lab.start(), Outcome::Running);
    std::thread::sleep(Duration::from_millis(1300));
    let veth = lab.veth;
    while let Some(change) = monitor.next() {
        if let netlink::NetChange::Address { index, address, added: false, .. } = change {
            assert!(index != veth || address != ip("192.168.7.20"), "there was a gap");
        }
    }
    let all = lab.socket.addresses().expect("a list");
    let places: Vec<_> = all.iter().filter(|a| a.address == ip("192.168.7.20")).collect();
    assert_eq!(places.len(), 1, "the second copy is removed: {places:?}");
    assert_eq!(lab.stop(), Outcome::Stopped);
}

#[test]
fn an_address_without_a_place_fails_with_a_reason() {
    let mut lab = Lab::new();
    lab.run(vec![address("10.99.0.1")]);
    assert_eq!(lab.start(), Outcome::Failed);
    assert_eq!(lab.stop(), Outcome::Stopped);
    let mut wanted = address("192.168.7.20");
    if let ResourceSpec::Address(address) = &mut wanted.kind {
        address.interface = Some("veth0".into());
    }
    lab.socket.set_up(lab.veth, false).expect("switched off");
    lab.run(vec![wanted]);
    assert_eq!(lab.start(), Outcome::Failed, "nobody could reach it there");
    assert!(lab.find("192.168.7.20").is_none());
}
