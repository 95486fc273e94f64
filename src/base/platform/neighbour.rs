//! ARP and NDP frames that ask who has an address, and parsing of the answers.
use crate::netlink::{Flags, IfAddress};
use procfs::net::{ARPEntry, ARPFlags};
use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetAddress, EthernetFrame, EthernetProtocol,
    EthernetRepr, Icmpv6Packet, Icmpv6Repr, IpProtocol, Ipv6Address, Ipv6Packet, Ipv6Repr,
    NdiscRepr,
};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, UdpSocket};
use std::time::Duration;

/// The EtherType of ARP.
pub const ETHERTYPE_ARP: u16 = 0x0806;
/// The EtherType of IPv6.
pub const ETHERTYPE_IPV6: u16 = 0x86dd;
/// The offset of the sender's IPv4 address in an ARP frame.
pub const ARP_SENDER_AT: u32 = 28;
/// The (offset, value) pairs that identify a neighbour advertisement: next header and ICMPv6 type.
pub const ADVERTISEMENT: [(u32, u8); 2] = [(20, 58), (54, 136)];
/// The offset of the last four bytes of an advertisement's target address.
pub const TARGET_END_AT: u32 = 74;

const ETHERNET_HEADER: usize = 14;
const FRAME_MAX: usize = 96;
/// The hop limit which proves that a packet has not passed a router (RFC 4861).
const HOP_LIMIT: u8 = 255;

/// The source address for a machine that has none (RFC 7600, section 4.8).
const DUMMY_SENDER: Ipv4Addr = Ipv4Addr::new(192, 0, 0, 8);

/// How long the kernel may take to learn an Ethernet address.
const ARP_WAIT: Duration = Duration::from_millis(100);

/// The MAC address of an IPv4 neighbour, from the ARP cache. On a miss, this triggers ARP with an
/// empty datagram to the discard port and sleeps, so do not call it on the engine's thread.
pub fn learnt(address: IpAddr) -> Option<[u8; 6]> {
    let IpAddr::V4(wanted) = address else { return None };
    let read_cache = || {
        let is_it = |it: &ARPEntry| it.ip_address == wanted && it.flags.contains(ARPFlags::COM);
        procfs::net::arp().ok()?.into_iter().find(is_it)?.hw_address
    };
    read_cache().or_else(|| {
        let socket = UdpSocket::bind((Ipv4Addr::UNSPECIFIED, 0)).ok()?;
        socket.send_to(&[], (wanted, 9)).ok()?;
        std::thread::sleep(ARP_WAIT);
        read_cache()
    })
}

/// Builds a frame that queries `address` without claiming any address: an ARP probe (RFC 5227,
/// sender 0.0.0.0) or a neighbour solicitation from `::` (RFC 4862). `mac` is the sending
/// interface's address.
///
/// Only for our own and floating addresses; see [`request`].
pub fn probe(mac: [u8; 6], address: IpAddr) -> Vec<u8> {
    let mac = EthernetAddress(mac);
    let mut buffer = [0; FRAME_MAX];
    match address {
        IpAddr::V4(address) => arp(&mut buffer, mac, Ipv4Addr::UNSPECIFIED, address),
        IpAddr::V6(address) => solicitation(&mut buffer, mac, Ipv6Addr::UNSPECIFIED, address),
    }
    .to_vec()
}

/// An ordinary ARP request or neighbour solicitation for another machine's address, on the
/// interface `index`. That machine could mistake a [`probe`] for a conflict: dhcpcd would give up
/// its lease, and the kernel would drop a tentative IPv6 address.
///
/// The source is the address in `own` that is closest to `address`. `own` must be current and
/// contain no floating address. Returns `None` if there is no IPv6 source.
pub fn request(
    mac: [u8; 6],
    (own, index): (&[IfAddress], u32),
    address: IpAddr,
) -> Option<Vec<u8>> {
    let usable = own.iter().filter(|it| it.index == index && !it.flags.contains(Flags::TENTATIVE));
    match address {
        IpAddr::V4(theirs) => {
            let ours = usable.filter_map(|it| match it.address {
                IpAddr::V4(ours) => Some(ours),
                IpAddr::V6(_) => None,
            });
            let sender = ours.min_by_key(|ours| ours.to_bits() ^ theirs.to_bits());
            Some(arp_request(mac, sender.unwrap_or(DUMMY_SENDER), theirs))
        }
        IpAddr::V6(theirs) => {
            let ours = usable.filter_map(|it| match it.address {
                IpAddr::V6(ours) => Some(ours),
                IpAddr::V4(_) => None,
            });
            let sender = ours.min_by_key(|ours| ours.to_bits() ^ theirs.to_bits())?;
            Some(solicitation(&mut [0; FRAME_MAX], EthernetAddress(mac), sender, theirs).to_vec())
        }
    }
}

/// An ARP request from `sender`, as a broadcast frame.
pub fn arp_request(mac: [u8; 6], sender: Ipv4Addr, address: Ipv4Addr) -> Vec<u8> {
    arp(&mut [0; FRAME_MAX], EthernetAddress(mac), sender, address).to_vec()
}

fn arp(buffer: &mut [u8], mac: EthernetAddress, sender: Ipv4Addr, address: Ipv4Addr) -> &[u8] {
    let repr = ArpRepr::EthernetIpv4 {
        operation: ArpOperation::Request,
        source_hardware_addr: mac,
        source_protocol_addr: sender,
        target_hardware_addr: EthernetAddress([0; 6]),
        target_protocol_addr: address,
    };
    let length = ETHERNET_HEADER + repr.buffer_len();
    let mut frame = EthernetFrame::new_unchecked(&mut buffer[..length]);
    let ethernet = EthernetRepr {
        src_addr: mac,
        dst_addr: EthernetAddress::BROADCAST,
        ethertype: EthernetProtocol::Arp,
    };
    ethernet.emit(&mut frame);
    repr.emit(&mut ArpPacket::new_unchecked(frame.payload_mut()));
    &buffer[..length]
}

fn solicitation(
    buffer: &mut [u8],
    mac: EthernetAddress,
    sender: Ipv6Addr,
    address: Ipv6Addr,
) -> &[u8] {
    let [.., b, c, d] = address.octets();
    // The solicited-node multicast address (RFC 4291, section 2.7.1).
    let group = Ipv6Address::from([0xff, 2, 0, 0, 0, 0, 0, 0, 0, 0, 0, 1, 0xff, b, c, d]);
    let group_mac = EthernetAddress([0x33, 0x33, 0xff, b, c, d]);
    // A solicitation from `::` has no hardware address, and is answered to all nodes.
    let lladdr = (!sender.is_unspecified()).then(|| mac.into());
    let message = NdiscRepr::NeighborSolicit { target_addr: address, lladdr };
    discovery(buffer, (mac, sender), (group_mac, group), message)
}

/// Builds a neighbour discovery (RFC 4861) frame in `buffer`, which must be large enough.
pub fn discovery<'a>(
    buffer: &'a mut [u8],
    (source_mac, source): (EthernetAddress, Ipv6Address),
    (target_mac, target): (EthernetAddress, Ipv6Address),
    message: NdiscRepr<'_>,
) -> &'a [u8] {
    let icmp = Icmpv6Repr::Ndisc(message);
    let ip = Ipv6Repr {
        src_addr: source,
        dst_addr: target,
        next_header: IpProtocol::Icmpv6,
        payload_len: icmp.buffer_len(),
        hop_limit: HOP_LIMIT,
    };
    let length = ETHERNET_HEADER + ip.buffer_len() + icmp.buffer_len();
    let mut frame = EthernetFrame::new_unchecked(&mut buffer[..length]);
    let ethernet = EthernetRepr {
        src_addr: source_mac,
        dst_addr: target_mac,
        ethertype: EthernetProtocol::Ipv6,
    };
    ethernet.emit(&mut frame);
    let mut packet = Ipv6Packet::new_unchecked(frame.payload_mut());
    ip.emit(&mut packet);
    icmp.emit(
        &ip.src_addr,
        &ip.dst_addr,
        &mut Icmpv6Packet::new_unchecked(packet.payload_mut()),
        &ChecksumCapabilities::default(),
    );
    &buffer[..length]
}

/// Formats a MAC address with colons.
pub fn show([a, b, c, d, e, f]: [u8; 6]) -> String {
    format!("{a:02x}:{b:02x}:{c:02x}:{d:02x}:{e:02x}:{f:02x}")
}

/// A host's claim to an address.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct AddressHolder {
    /// The address.
    pub address: IpAddr,
    /// The MAC address that the claim names.
    pub mac: [u8; 6],
    /// The frame's source. It equals `mac`, except with some bonded interfaces.
    pub sender: [u8; 6],
}

/// Extracts the claim from an ARP packet's sender fields (RFC 5227, section 2.1.1) or from a
/// neighbour advertisement.
pub fn holder(frame: &[u8]) -> Option<AddressHolder> {
    let frame = EthernetFrame::new_checked(frame).ok()?;
    let sender = frame.src_addr();
    let (address, mac) = match frame.ethertype() {
        EthernetProtocol::Arp => {
            let packet = ArpPacket::new_checked(frame.payload()).ok()?;
            let ArpRepr::EthernetIpv4 { source_hardware_addr, source_protocol_addr, .. } =
                ArpRepr::parse(&packet).ok()?
            else {
                return None;
            };
            (IpAddr::V4(source_protocol_addr), source_hardware_addr)
        }
        EthernetProtocol::Ipv6 => advertised(frame.payload(), sender)?,
        _ => return None,
    };
    Some(AddressHolder { address, mac: mac.0, sender: sender.0 })
}

fn advertised(packet: &[u8], sender: EthernetAddress) -> Option<(IpAddr, EthernetAddress)> {
    let packet = Ipv6Packet::new_checked(packet).ok()?;
    let ip = Ipv6Repr::parse(&packet).ok()?;
    if ip.next_header != IpProtocol::Icmpv6 || ip.hop_limit != HOP_LIMIT {
        return None;
    }
    let icmp = Icmpv6Packet::new_checked(packet.payload()).ok()?;
    // With checksum offloading, the checksum may not be filled in yet.
    let unchecked = ChecksumCapabilities::ignored();
    match Icmpv6Repr::parse(&ip.src_addr, &ip.dst_addr, &icmp, &unchecked).ok()? {
        Icmpv6Repr::Ndisc(NdiscRepr::NeighborAdvert { target_addr, lladdr, .. }) => {
            let named = lladdr.and_then(|address| address.as_bytes().first_chunk::<6>().copied());
            Some((IpAddr::V6(target_addr), named.map_or(sender, EthernetAddress)))
        }
        _ => None,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const MAC: [u8; 6] = [2, 0, 0x4c, 0x61, 0, 1];

    #[test]
    fn a_probe_claims_nothing() {
        let frame = probe(MAC, "192.168.0.20".parse().unwrap());
        let expected = [
            &[0xff; 6][..],
            &MAC,
            &[8, 6, 0, 1, 8, 0, 6, 4, 0, 1],
            &MAC,
            &[0; 4],
            &[0; 6],
            &[192, 168, 0, 20],
        ];
        assert_eq!(frame, expected.concat());
        // A receiver must not take the probe for a claim.
        assert_ne!(holder(&frame).map(|one| one.address), Some("192.168.0.20".parse().unwrap()));
    }

    #[test]
    fn a_solicitation_goes_from_unspecified_to_the_solicited_node() {
        let frame = probe(MAC, "2001:db8::1:2:20".parse().unwrap());
        assert_eq!(frame[..6], [0x33, 0x33, 0xff, 2, 0, 0x20]);
        let packet = Ipv6Packet::new_checked(&frame[14..]).unwrap();
        assert_eq!(packet.src_addr(), Ipv6Addr::UNSPECIFIED);
        assert_eq!(packet.dst_addr(), "ff02::1:ff02:20".parse::<Ipv6Addr>().unwrap());
        assert_eq!(packet.hop_limit(), 255);
        let icmp = Icmpv6Packet::new_checked(packet.payload()).unwrap();
        assert!(icmp.verify_checksum(&packet.src_addr(), &packet.dst_addr()));
        assert_eq!(holder(&frame), None);
    }

    #[test]
    fn answers_name_the_holder() {
        let other = [2, 0, 0x4c, 0x61, 1, 0];
        let mut reply = probe(other, "10.0.0.9".parse().unwrap());
        reply[21] = 2;
        reply[28..32].copy_from_slice(&[10, 0, 0, 20]);
        let address = "10.0.0.20".parse().unwrap();
        assert_eq!(holder(&reply), Some(AddressHolder { address, mac: other, sender: other }));

        // An advertisement differs from a solicitation only in its type and flags.
        let mut advertisement = probe(other, "2001:db8::20".parse().unwrap());
        advertisement[54] = 136;
        let address = "2001:db8::20".parse().unwrap();
        assert_eq!(
            holder(&advertisement),
            Some(AddressHolder { address, mac: other, sender: other })
        );
        for (at, byte) in ADVERTISEMENT {
            assert_eq!(advertisement[at as usize], byte);
        }
        assert_eq!(advertisement[TARGET_END_AT as usize..][..4], [0, 0, 0, 0x20]);
        // Lower the hop limit, as if the packet had passed a router.
        advertisement[21] = 254;
        assert_eq!(holder(&advertisement), None);
    }

    #[test]
    fn truncated_and_unrelated_frames_name_no_holder() {
        let mut frame = probe(MAC, "2001:db8::20".parse().unwrap());
        for length in 0..frame.len() {
            assert_eq!(holder(&frame[..length]), None, "{length} bytes");
        }
        frame[12..14].copy_from_slice(&[8, 0]);
        assert_eq!(holder(&frame), None);
    }
}
