//! The packets of this machine's own probe, as they are on the wire.
//!
//! A packet socket is outside all of this machine's filters. So it shows whether a probe that has
//! failed was stopped here or elsewhere.
use crate::client_traffic::{ALL_INTERFACES, NETWORK_HEADER, PACKET_TYPE, last_bytes};
use crate::packet::PacketSocket;
use std::io;
use std::net::IpAddr;

/// From linux/if_packet.h and linux/if_ether.h.
const TO_THIS_HOST: u8 = 0;
const OUTGOING: u8 = 4;
const EVERY_PROTOCOL: u16 = 3;
const TCP: u8 = 6;
const SYN_ACK: u8 = 0x12;

/// Offsets from the network header. Those of addresses are of their last four bytes.
struct HeaderOffsets {
    protocol: u32,
    source: u32,
    destination: u32,
    payload: u32,
}

const IPV4: HeaderOffsets = HeaderOffsets { protocol: 9, source: 12, destination: 16, payload: 20 };
const IPV6: HeaderOffsets = HeaderOffsets { protocol: 6, source: 20, destination: 36, payload: 40 };

/// Listens for the packets of a probe, until it is dropped.
pub struct ProbeTraffic {
    sent: PacketSocket,
    accepted: PacketSocket,
}

impl ProbeTraffic {
    /// Begins to listen for a probe of `target`, at a TCP or UDP `port` if it has one.
    ///
    /// # Errors
    /// `PERM` without CAP_NET_RAW.
    pub fn listen(target: IpAddr, port: Option<u16>) -> io::Result<ProbeTraffic> {
        let layout = if target.is_ipv4() { IPV4 } else { IPV6 };
        let payload = NETWORK_HEADER + layout.payload;
        let open = |address: u32, port_at: u32, bytes: &[(u32, u8)]| {
            let port = (payload + port_at..).zip(port.iter().flat_map(|it| it.to_be_bytes()));
            let socket = PacketSocket::sender()?;
            let bytes = Vec::from_iter(bytes.iter().copied().chain(port));
            socket.only(&bytes, NETWORK_HEADER + address, &[last_bytes(target)])?;
            socket.listen(ALL_INTERFACES, EVERY_PROTOCOL).map(|()| socket)
        };
        let acceptance = [
            (PACKET_TYPE, TO_THIS_HOST),
            (NETWORK_HEADER + layout.protocol, TCP),
            (payload + 13, SYN_ACK),
        ];
        Ok(ProbeTraffic {
            sent: open(layout.destination, 2, &[(PACKET_TYPE, OUTGOING)])?,
            accepted: open(layout.source, 0, &acceptance)?,
        })
    }

    /// Whether a packet for the target has reached an interface.
    pub fn has_left(&self) -> bool {
        matches!(self.sent.receive(&mut [0]), Ok(Some(_)))
    }

    /// Whether the target has accepted a TCP connection.
    pub fn was_accepted(&self) -> bool {
        matches!(self.accepted.receive(&mut [0]), Ok(Some(_)))
    }
}
