//! The search for the machines that answer ARP or NDP for a floating address.
use latido_platform::neighbour::{
    self, ADVERTISEMENT, ARP_SENDER_AT, ETHERTYPE_ARP, ETHERTYPE_IPV6, TARGET_END_AT,
};
use latido_platform::netlink::NetlinkSocket;
use latido_platform::packet::PacketSocket;
use latido_platform::process::wait_readable;
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

/// How long answers are collected.
const TIMEOUT: Duration = Duration::from_millis(200);
/// Enough for an ARP packet or a neighbour advertisement.
const FRAME_MAX: usize = 128;

/// The MAC addresses of the first two machines that answer for `address`, if there are two. `None`
/// also if this node cannot ask, as on an interface without ARP.
pub(super) fn two_holders(address: IpAddr) -> Option<[String; 2]> {
    let index = NetlinkSocket::open().ok()?.route_to(address, None).ok()??.index;
    let socket = listen(index, address).ok()?;
    socket.send(index, &neighbour::probe(socket.hardware().ok()?.mac?, address)).ok()?;
    let (begun, mut macs, mut buffer) = (Instant::now(), BTreeSet::new(), [0; FRAME_MAX]);
    while macs.len() < 2 {
        wait_readable(&[Some(socket.as_fd())], Some(TIMEOUT.checked_sub(begun.elapsed())?));
        let holder = socket.receive(&mut buffer).ok()?.and_then(neighbour::holder);
        macs.extend(holder.filter(|it| it.address == address).map(|it| it.mac));
    }
    Vec::from_iter(macs.into_iter().map(neighbour::show)).try_into().ok()
}

/// A socket that receives the claims to `address` on one interface.
fn listen(index: u32, address: IpAddr) -> std::io::Result<PacketSocket> {
    let socket = PacketSocket::sender()?;
    match address {
        IpAddr::V4(address) => {
            socket.only(&[], ARP_SENDER_AT, &[address.to_bits()])?;
            socket.listen(index, ETHERTYPE_ARP)?;
        }
        IpAddr::V6(address) => {
            let [.., a, b, c, d] = address.octets();
            socket.only(&ADVERTISEMENT, TARGET_END_AT, &[u32::from_be_bytes([a, b, c, d])])?;
            socket.listen(index, ETHERTYPE_IPV6)?;
        }
    }
    Ok(socket)
}
