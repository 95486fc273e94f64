//! Address announcements to the neighbours (gratuitous ARP, unsolicited NA), and queries to them.
use crate::{neighbour, netlink, packet};
use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{
    ArpOperation, ArpPacket, ArpRepr, EthernetAddress, EthernetFrame, EthernetProtocol,
    EthernetRepr, Icmpv4Packet, Icmpv4Repr, IpProtocol, Ipv4Packet, Ipv4Repr, Ipv6Address,
    NdiscNeighborFlags, NdiscRepr,
};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr};

/// The delays of the repetitions after the first announcement, in microseconds.
pub const AGAIN: [u64; 3] = [100_000, 1_000_000, 5_000_000];
/// The link-local all-nodes multicast address (RFC 4291).
const ALL_NODES: Ipv6Address = Ipv6Address::new(0xff02, 0, 0, 0, 0, 0, 0, 1);
const ALL_NODES_MAC: EthernetAddress = EthernetAddress([0x33, 0x33, 0, 0, 0, 1]);
const ETHERNET_HEADER: usize = 14;
const FRAME_MAX: usize = 128;

/// Announces that `address` is at `mac`, on interface `index`. IPv4 uses an ARP request and a reply
/// (RFC 5227), because some hosts accept only one kind. IPv6 uses a neighbour advertisement with
/// the override flag (RFC 4861, 7.2.6). Its router flag is read from `kernel`: without it, hosts
/// would remove a router from their list (7.2.5).
///
/// # Errors
/// Sending has failed.
pub fn send(
    socket: &packet::PacketSocket,
    index: u32,
    mac: [u8; 6],
    address: IpAddr,
    kernel: &mut netlink::NetlinkSocket,
) -> io::Result<()> {
    let mac = EthernetAddress(mac);
    let mut buffer = [0; FRAME_MAX];
    match address {
        IpAddr::V4(v4) => {
            for operation in [ArpOperation::Request, ArpOperation::Reply] {
                socket.send(index, arp(&mut buffer, operation, mac, v4))?;
            }
            Ok(())
        }
        IpAddr::V6(v6) => {
            let router = kernel.routes_ipv6(index) == Ok(true);
            socket.send(index, advertisement(&mut buffer, mac, v6, router))
        }
    }
}

fn arp(
    buffer: &mut [u8; FRAME_MAX],
    operation: ArpOperation,
    mac: EthernetAddress,
    address: Ipv4Addr,
) -> &[u8] {
    let target = match operation {
        ArpOperation::Reply => EthernetAddress::BROADCAST,
        _ => EthernetAddress([0; 6]),
    };
    let repr = ArpRepr::EthernetIpv4 {
        operation,
        source_hardware_addr: mac,
        source_protocol_addr: address,
        target_hardware_addr: target,
        target_protocol_addr: address,
    };
    emit(buffer, &repr, mac, EthernetAddress::BROADCAST)
}

fn emit<'a>(
    buffer: &'a mut [u8; FRAME_MAX],
    repr: &ArpRepr,
    from: EthernetAddress,
    to: EthernetAddress,
) -> &'a [u8] {
    let length = ETHERNET_HEADER + repr.buffer_len();
    let mut frame = EthernetFrame::new_unchecked(&mut buffer[..length]);
    let ethernet = EthernetRepr { src_addr: from, dst_addr: to, ethertype: EthernetProtocol::Arp };
    ethernet.emit(&mut frame);
    repr.emit(&mut ArpPacket::new_unchecked(frame.payload_mut()));
    &buffer[..length]
}

/// The source of ARP and ICMP probes: a floating address with its interface.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ArpSender {
    /// The interface's index.
    pub index: u32,
    /// The MAC address that the frames come from.
    pub mac: [u8; 6],
    /// The floating address.
    pub address: Ipv4Addr,
}

impl ArpSender {
    /// Sends an ARP request, by unicast if the neighbour's MAC address is known. The target updates
    /// its entry for the sender (RFC 826), even if it ignores gratuitous ARP.
    ///
    /// # Errors
    /// Sending has failed.
    pub fn ask(
        self,
        socket: &packet::PacketSocket,
        neighbour: Ipv4Addr,
        known: Option<[u8; 6]>,
    ) -> io::Result<()> {
        let mac = EthernetAddress(self.mac);
        let repr = ArpRepr::EthernetIpv4 {
            operation: ArpOperation::Request,
            source_hardware_addr: mac,
            source_protocol_addr: self.address,
            target_hardware_addr: EthernetAddress(known.unwrap_or_default()),
            target_protocol_addr: neighbour,
        };
        let to = known.map_or(EthernetAddress::BROADCAST, EthernetAddress);
        socket.send(self.index, emit(&mut [0; FRAME_MAX], &repr, mac, to))
    }

    /// Pings a neighbour. The destination of the reply reveals its ARP entry for the sender.
    ///
    /// # Errors
    /// Sending has failed.
    pub fn ping(
        self,
        socket: &packet::PacketSocket,
        neighbour: (Ipv4Addr, [u8; 6]),
        number: (u16, u16),
    ) -> io::Result<()> {
        socket.send(self.index, self.echo(&mut [0; FRAME_MAX], neighbour, number))
    }

    fn echo(
        self,
        buffer: &mut [u8; FRAME_MAX],
        (neighbour, mac): (Ipv4Addr, [u8; 6]),
        (ident, seq_no): (u16, u16),
    ) -> &[u8] {
        let icmp = Icmpv4Repr::EchoRequest { ident, seq_no, data: b"latido" };
        let ip = Ipv4Repr {
            src_addr: self.address,
            dst_addr: neighbour,
            next_header: IpProtocol::Icmp,
            payload_len: icmp.buffer_len(),
            hop_limit: 1,
        };
        let length = ETHERNET_HEADER + ip.buffer_len() + icmp.buffer_len();
        let mut frame = EthernetFrame::new_unchecked(&mut buffer[..length]);
        let ethernet = EthernetRepr {
            src_addr: EthernetAddress(self.mac),
            dst_addr: EthernetAddress(mac),
            ethertype: EthernetProtocol::Ipv4,
        };
        ethernet.emit(&mut frame);
        let sums = ChecksumCapabilities::default();
        let mut packet = Ipv4Packet::new_unchecked(frame.payload_mut());
        ip.emit(&mut packet, &sums);
        icmp.emit(&mut Icmpv4Packet::new_unchecked(packet.payload_mut()), &sums);
        &buffer[..length]
    }

    /// The source and sequence number of an echo reply, if it was sent to our MAC address.
    pub fn answer(self, frame: &[u8], ident: u16) -> Option<(Ipv4Addr, u16)> {
        let frame = EthernetFrame::new_checked(frame).ok()?;
        // In promiscuous mode, frames for other machines arrive too.
        if frame.dst_addr() != EthernetAddress(self.mac) {
            return None;
        }
        let packet = Ipv4Packet::new_checked(frame.payload()).ok()?;
        let unchecked = ChecksumCapabilities::ignored();
        let ip = Ipv4Repr::parse(&packet, &unchecked).ok()?;
        let icmp = Icmpv4Packet::new_checked(packet.payload()).ok()?;
        match Icmpv4Repr::parse(&icmp, &unchecked).ok()? {
            Icmpv4Repr::EchoReply { ident: theirs, seq_no, .. }
                if theirs == ident && ip.dst_addr == self.address =>
            {
                Some((ip.src_addr, seq_no))
            }
            _ => None,
        }
    }
}

fn advertisement(
    buffer: &mut [u8; FRAME_MAX],
    mac: EthernetAddress,
    address: Ipv6Addr,
    router: bool,
) -> &[u8] {
    let mut flags = NdiscNeighborFlags::OVERRIDE;
    flags.set(NdiscNeighborFlags::ROUTER, router);
    let message =
        NdiscRepr::NeighborAdvert { flags, target_addr: address, lladdr: Some(mac.into()) };
    neighbour::discovery(buffer, (mac, address), (ALL_NODES_MAC, ALL_NODES), message)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    const NEIGHBOUR: Ipv4Addr = Ipv4Addr::new(192, 168, 0, 1);
    const NEIGHBOURS_MAC: [u8; 6] = [2, 0, 0, 0, 0, 1];

    fn arp_sender() -> ArpSender {
        ArpSender { index: 2, mac: [2, 0, 0, 0, 0, 20], address: Ipv4Addr::new(192, 168, 0, 20) }
    }

    /// The neighbour's echo reply to this MAC address.
    fn reply(to: [u8; 6]) -> Vec<u8> {
        let theirs = ArpSender { index: 2, mac: NEIGHBOURS_MAC, address: NEIGHBOUR };
        let mut buffer = [0; FRAME_MAX];
        let mut frame = theirs.echo(&mut buffer, (arp_sender().address, to), (7, 3)).to_vec();
        frame[ETHERNET_HEADER + 20] = 0;
        frame
    }

    #[test]
    fn an_answer_counts_only_if_it_came_to_where_the_asker_lives() {
        let ours = reply(arp_sender().mac);
        assert_eq!(arp_sender().answer(&ours, 7), Some((NEIGHBOUR, 3)));
        assert_eq!(arp_sender().answer(&ours, 8), None, "of another question");
        let elsewhere = reply([2, 0, 0, 0, 0, 21]);
        assert_eq!(arp_sender().answer(&elsewhere, 7), None, "to the former owner");
        let other = ArpSender { address: Ipv4Addr::new(192, 168, 0, 22), ..arp_sender() };
        assert_eq!(other.answer(&ours, 7), None, "of another address");
        let mut buffer = [0; FRAME_MAX];
        let question = arp_sender().echo(&mut buffer, (NEIGHBOUR, NEIGHBOURS_MAC), (7, 3)).to_vec();
        assert_eq!(arp_sender().answer(&question, 7), None, "a question is none");
        for length in 0..ours.len() - 6 {
            assert_eq!(arp_sender().answer(&ours[..length], 7), None, "{length} bytes");
        }
    }

    #[test]
    fn an_advertisement_says_whether_this_machine_is_a_router() {
        for router in [true, false] {
            let mut buffer = [0; FRAME_MAX];
            let gateway = "fe80::1".parse().expect("an address");
            let frame = advertisement(&mut buffer, EthernetAddress([2; 6]), gateway, router);
            // RFC 4861, 4.4: R, S and O are the first bits after type, code and checksum.
            let flags = frame[ETHERNET_HEADER + 40 + 4];
            assert_eq!(flags, if router { 0xa0 } else { 0x20 });
        }
    }

    proptest! {
        #[test]
        fn no_frame_makes_it_panic(at in 0usize..48, byte: u8, cut in 0usize..60) {
            let mut frame = reply(arp_sender().mac);
            frame[at] = byte;
            frame.truncate(cut);
            let _ = arp_sender().answer(&frame, 7);
        }
    }
}
