//! The detection of packets that other machines send to some of this machine's addresses.
//!
//! A packet socket sees them before netfilter, so also those that are translated to a container.
use crate::packet::PacketSocket;
use std::io;
use std::net::IpAddr;

/// Offsets of classic BPF, from linux/filter.h: the network header, and the ancillary data.
pub(crate) const NETWORK_HEADER: u32 = -0x10_0000_i32 as u32;
const ANCILLARY: u32 = -0x1000_i32 as u32;
pub(crate) const PACKET_TYPE: u32 = ANCILLARY + 4;
/// The packet is addressed to this host, and came by Ethernet or Wi-Fi rather than loopback.
const FROM_OUTSIDE: [(u32, u8); 2] = [(PACKET_TYPE, 0), (ANCILLARY + 28, 1)];
/// For each IP version: the EtherType, and the offset of the destination's last four bytes.
const IPV4: (u16, u32) = (0x0800, 16);
const IPV6: (u16, u32) = (0x86dd, 36);
pub(crate) const ALL_INTERFACES: u32 = 0;

/// The part of an address that a filter compares.
pub(crate) fn last_bytes(address: IpAddr) -> u32 {
    match address {
        IpAddr::V4(address) => address.to_bits(),
        IpAddr::V6(address) => address.to_bits() as u32, // cast: the last four bytes
    }
}

/// Listens for packets to a set of addresses, until it is dropped.
pub struct ClientTraffic(Vec<PacketSocket>);

impl ClientTraffic {
    /// Begins to listen. Only the last four bytes of an IPv6 address are compared.
    ///
    /// # Errors
    /// `PERM` without CAP_NET_RAW.
    pub fn listen(addresses: &[IpAddr]) -> io::Result<ClientTraffic> {
        let mut sockets = Vec::new();
        for (is_ipv4, (ethertype, destination)) in [(true, IPV4), (false, IPV6)] {
            let own = addresses.iter().filter(|address| address.is_ipv4() == is_ipv4);
            let own: Vec<u32> = own.copied().map(last_bytes).collect();
            if !own.is_empty() {
                let socket = PacketSocket::sender()?;
                socket.only(&FROM_OUTSIDE, NETWORK_HEADER + destination, &own)?;
                socket.listen(ALL_INTERFACES, ethertype)?;
                sockets.push(socket);
            }
        }
        Ok(ClientTraffic(sockets))
    }

    /// Takes one packet, and returns whether there was any. Does not block.
    pub fn has_arrived(&self) -> bool {
        self.0.iter().any(|socket| matches!(socket.receive(&mut [0]), Ok(Some(_))))
    }
}
