//! Queries for the machines that have an address, by ARP or NDP.
use crate::neighbour::{
    self, ADVERTISEMENT, ARP_SENDER_AT, AddressHolder, ETHERTYPE_ARP, ETHERTYPE_IPV6, TARGET_END_AT,
};
use crate::packet::PacketSocket;
use crate::process::wait_readable;
use std::io;
use std::net::IpAddr;
use std::os::fd::AsFd;
use std::time::{Duration, Instant};

/// How long answers are collected. Hosts on a LAN reply within milliseconds.
const TIMEOUT: Duration = Duration::from_millis(200);
/// Enough for an ARP packet or a neighbour advertisement.
const FRAME_MAX: usize = 128;
/// The most frames that are read at a time, so that a flood delays nothing else.
const FRAMES_PER_TURN: usize = 256;
/// Further machines that answer for one address are ignored.
const HOLDERS_MAX: usize = 8;

/// Opens a socket that receives the claims to `addresses`, which must be of one family, on the
/// interface `index`. Only their last four bytes are compared.
///
/// # Errors
/// The interface or `CAP_NET_RAW` is missing.
pub fn listen(index: u32, addresses: &[IpAddr]) -> io::Result<PacketSocket> {
    let last_bytes = |address: &IpAddr| match address {
        IpAddr::V4(address) => address.to_bits(),
        IpAddr::V6(address) => {
            let [.., a, b, c, d] = address.octets();
            u32::from_be_bytes([a, b, c, d])
        }
    };
    let (ethertype, also, at) = match addresses.first() {
        Some(IpAddr::V6(_)) => (ETHERTYPE_IPV6, &ADVERTISEMENT[..], TARGET_END_AT),
        _ => (ETHERTYPE_ARP, &[][..], ARP_SENDER_AT),
    };
    // Bind last, so that nothing arrives before the filter is attached.
    let socket = PacketSocket::sender()?;
    socket.only(also, at, &Vec::from_iter(addresses.iter().map(last_bytes)))?;
    socket.listen(index, ethertype)?;
    Ok(socket)
}

/// The claims that have arrived on a socket from [`listen`]. It does not block.
pub fn claims(socket: &PacketSocket) -> impl Iterator<Item = AddressHolder> {
    let mut buffer = [0; FRAME_MAX];
    let next = move |_| Some(neighbour::holder(socket.receive(&mut buffer).ok()??));
    (0..FRAMES_PER_TURN).map_while(next).flatten()
}

/// Sends each address's frame on the interface `index`, up to `attempts` times while nobody has
/// answered it. Returns the distinct answers. Each attempt blocks for 200 ms per address family.
///
/// # Errors
/// As [`listen`], or the interface is down.
pub fn holders(
    index: u32,
    queries: &[(IpAddr, Vec<u8>)],
    attempts: u32,
) -> io::Result<Vec<AddressHolder>> {
    let mut found: Vec<AddressHolder> = Vec::new();
    let (v4, v6): (Vec<_>, Vec<_>) = queries.iter().partition(|query| query.0.is_ipv4());
    for mut open in [v4, v6].into_iter().filter(|family| !family.is_empty()) {
        let addresses = Vec::from_iter(open.iter().map(|query| query.0));
        let socket = listen(index, &addresses)?;
        for _ in 0..attempts {
            for (_, frame) in &open {
                socket.send(index, frame)?;
            }
            collect(&socket, &addresses, &mut found, &|_| false);
            open.retain(|query| found.iter().all(|holder| holder.address != query.0));
            if open.is_empty() {
                break;
            }
        }
    }
    Ok(found)
}

/// Sends `frame` once on the interface `index`, and returns whether a machine for which `counts`
/// holds claims `address` within 200 ms. Unlike [`holders`], it returns at the first such answer.
///
/// # Errors
/// As [`holders`].
pub fn is_answered(
    index: u32,
    (address, frame): (IpAddr, &[u8]),
    counts: impl Fn(&AddressHolder) -> bool,
) -> io::Result<bool> {
    let (socket, mut found) = (listen(index, &[address])?, Vec::new());
    socket.send(index, frame)?;
    collect(&socket, &[address], &mut found, &counts);
    Ok(found.iter().any(counts))
}

/// Adds the new claims to `addresses` that arrive within [`TIMEOUT`], or until one `is_last`.
fn collect(
    socket: &PacketSocket,
    addresses: &[IpAddr],
    found: &mut Vec<AddressHolder>,
    is_last: &dyn Fn(&AddressHolder) -> bool,
) {
    let begun = Instant::now();
    while let Some(left) = TIMEOUT.checked_sub(begun.elapsed())
        && !found.iter().any(is_last)
    {
        wait_readable(&[Some(socket.as_fd())], Some(left));
        for holder in claims(socket).filter(|it| addresses.contains(&it.address)) {
            let known = || found.iter().filter(|known| known.address == holder.address);
            if known().count() < HOLDERS_MAX && known().all(|known| known.mac != holder.mac) {
                found.push(holder);
            }
        }
    }
}
