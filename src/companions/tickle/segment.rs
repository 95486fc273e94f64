//! The TCP segments that draw an answer from a waiting client, and the socket that sends them.
use latido_platform::netlink::TcpEnds;
use smoltcp::phy::ChecksumCapabilities;
use smoltcp::wire::{IpProtocol, IpRepr, TcpPacket, TcpSeqNumber};
use socket2::{Domain, Protocol, Socket, Type};
use std::io;
use std::net::{IpAddr, SocketAddr, SocketAddrV6};

const HEADER_LEN: u8 = 20;
const HOP_LIMIT: u8 = 64;
const WINDOW: u16 = 1024;
/// `IPPROTO_RAW`: the socket sends whole IP packets, and receives nothing.
const RAW: i32 = 255;
/// Packets for absent clients wait for ARP, and must leave room for the others. In bytes.
const SEND_BUFFER: usize = 8 << 20;

/// The flags of a segment. A client answers the numbers 0 with the right ones.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum TickleKind {
    /// RFC 5961, 4.2. It passes the client's conntrack, and leaves no entry in ours.
    SynAck,
    /// RFC 9293, 3.10.7.4. The answer passes a firewall of ours that wants a SYN for a new entry.
    Ack,
    /// A reset with the right number.
    Reset(TcpSeqNumber),
}

/// The IP packet, or `None` if the ends are of different families.
fn packet(ends: &TcpEnds, kind: TickleKind) -> Option<Vec<u8>> {
    (ends.local.is_ipv4() == ends.remote.is_ipv4()).then_some(())?;
    let (from, to) = (ends.local.ip().into(), ends.remote.ip().into());
    let ip = IpRepr::new(from, to, IpProtocol::Tcp, HEADER_LEN.into(), HOP_LIMIT);
    let mut bytes = vec![0; ip.buffer_len()];
    ip.emit(&mut bytes[..], &ChecksumCapabilities::default());
    let mut tcp = TcpPacket::new_unchecked(&mut bytes[ip.header_len()..]);
    tcp.set_src_port(ends.local.port());
    tcp.set_dst_port(ends.remote.port());
    tcp.set_header_len(HEADER_LEN);
    if let TickleKind::Reset(number) = kind {
        tcp.set_rst(true);
        tcp.set_seq_number(number);
    }
    tcp.set_ack(!tcp.rst());
    tcp.set_syn(kind == TickleKind::SynAck);
    tcp.set_window_len(WINDOW);
    tcp.fill_checksum(&from, &to);
    Some(bytes)
}

/// A raw socket that is bound to a floating address, so that rules for that source apply.
pub(crate) struct TickleSocket {
    socket: Socket,
    /// The index of the address's interface, which is the scope of link-local addresses.
    interface: u32,
}

impl TickleSocket {
    pub(crate) fn bind(address: IpAddr, interface: u32) -> io::Result<TickleSocket> {
        let local = scoped(address, interface);
        let socket = Socket::new(Domain::for_address(local), Type::RAW, Some(Protocol::from(RAW)))?;
        socket.set_nonblocking(true)?;
        // With the usual size, later rounds make up for what did not fit.
        let _ = rustix::net::sockopt::set_socket_send_buffer_size_force(&socket, SEND_BUFFER);
        socket.bind(&local.into())?;
        Ok(TickleSocket { socket, interface })
    }

    /// An error counts as a lost packet: a client may have become unreachable.
    pub(crate) fn send(&self, ends: &TcpEnds, kind: TickleKind) {
        if let Some(packet) = packet(ends, kind) {
            let _ = self.socket.send_to(&packet, &scoped(ends.remote.ip(), self.interface).into());
        }
    }
}

pub(crate) fn scoped(address: IpAddr, interface: u32) -> SocketAddr {
    match address {
        IpAddr::V6(it) if it.is_unicast_link_local() => {
            SocketAddrV6::new(it, 0, 0, interface).into()
        }
        _ => SocketAddr::new(address, 0),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn ends_of_different_families_make_no_packet() {
        let ends = crate::connection(1, 4000);
        assert_eq!(packet(&ends, TickleKind::Ack).map(|it| it.len()), Some(40));
        let remote = "[2001:db8::1]:4000".parse().expect("valid");
        assert_eq!(packet(&TcpEnds { remote, ..ends }, TickleKind::Ack), None);
    }
}
