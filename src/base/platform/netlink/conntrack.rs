//! The translated connections in conntrack: linux/netfilter/nfnetlink_conntrack.h.
//!
//! Netfilter decides a connection's translation at its first packet, and keeps it after the address
//! has left the machine. Numbers in attributes are big-endian.
use super::codec::{NetlinkRequest, attributes};
use super::{NLM_F_ACK, NetlinkSocket, TcpEnds};
use latido_messages::msg;
use rustix::io::Errno;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::ops::RangeInclusive;

const GET: u16 = 0x101;
const DELETE: u16 = 0x102;
/// `struct nfgenmsg` for all address families.
const ALL_FAMILIES: [u8; 4] = [0; 4];
const NESTED: u16 = 0x8000;
const TUPLE_ORIGINAL: u16 = 1;
const TUPLE_REPLY: u16 = 2;
const STATUS: u16 = 3;
const PROTOCOL_INFO: u16 = 4;
const ID: u16 = 12;
const ZONE: u16 = 18;
const STATUS_MASK: u16 = 26;
const TUPLE_IP: u16 = 1;
const TUPLE_PROTOCOL: u16 = 2;
/// The attributes of one end of a tuple: its IPv4 address, its IPv6 address and its port.
const SOURCE: [u16; 3] = [1, 3, 2];
const DESTINATION: [u16; 3] = [2, 4, 3];
const INFO_TCP: u16 = 1;
const TCP_STATE: u16 = 1;
/// From `TCP_CONNTRACK_ESTABLISHED` to `TCP_CONNTRACK_LAST_ACK`.
const UNFINISHED: RangeInclusive<u8> = 3..=6;
/// `IPS_SRC_NAT` and `IPS_DST_NAT`.
const SOURCE_TRANSLATED: u32 = 1 << 4;
const DESTINATION_TRANSLATED: u32 = 1 << 5;
const COUNT: &str = "/proc/sys/net/netfilter/nf_conntrack_count";

/// A TCP connection whose destination is translated (DNAT), and which has not ended.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct TranslatedTcp {
    /// The ends as the client sees them.
    pub ends: TcpEnds,
    /// The address of the server that really answers.
    pub target: IpAddr,
}

/// A request would load the kernel's modules on a machine that tracks nothing.
fn is_tracking() -> bool {
    std::fs::read_to_string(COUNT).is_ok_and(|count| count.trim() != "0")
}

/// Lists the `wanted` translated connections. It needs CAP_NET_ADMIN.
///
/// # Errors
/// A netlink request has failed.
pub fn translated_tcp(wanted: impl Fn(&TranslatedTcp) -> bool) -> io::Result<Vec<TranslatedTcp>> {
    if !is_tracking() {
        return Ok(Vec::new());
    }
    // Since Linux 5.15 the kernel leaves out the other entries, of which a gateway has many.
    let mut request = ALL_FAMILIES.to_vec();
    for kind in [STATUS, STATUS_MASK] {
        request.extend([8, kind].map(u16::to_ne_bytes).as_flattened());
        request.extend(DESTINATION_TRANSLATED.to_be_bytes());
    }
    let mut socket = NetlinkSocket::of(Some(rustix::net::netlink::NETFILTER))?;
    let read = |_, entry: &[u8]| read_tcp(entry).filter(&wanted);
    Ok(socket.dump(GET, &request, || msg!(netlink_list_connections), read)?)
}

/// Deletes the connections in which translation makes this machine act as one of `addresses`: those
/// that were made to it (DNAT), and those that leave with it as their source (SNAT). If there are
/// any, `may` is asked first, and gets the TCP connections among the former. Returns how many were
/// deleted.
///
/// # Errors
/// A netlink request has failed.
pub fn forget_translations(
    addresses: &[IpAddr],
    may: impl FnOnce(Vec<TranslatedTcp>) -> bool,
) -> io::Result<usize> {
    if !is_tracking() {
        return Ok(0);
    }
    let mut socket = NetlinkSocket::of(Some(rustix::net::netlink::NETFILTER))?;
    let wanted = |_, entry: &[u8]| is_translated(entry, addresses)?.then(|| entry.to_vec());
    let entries = socket.dump(GET, &ALL_FAMILIES, || msg!(netlink_list_connections), wanted)?;
    if entries.is_empty() || !may(entries.iter().filter_map(|it| read_tcp(it)).collect()) {
        return Ok(0);
    }
    for request in entries.iter().filter_map(|entry| deletion(entry)) {
        match socket.command(request, || msg!(netlink_delete_connection)) {
            Err(error) if error.errno() != Errno::NOENT => return Err(error.into()),
            _ => {}
        }
    }
    Ok(entries.len())
}

fn find(bytes: &[u8], kind: u16) -> Option<&[u8]> {
    attributes(bytes).find(|it| it.0 == kind).map(|it| it.1)
}

fn is_translated(entry: &[u8], addresses: &[IpAddr]) -> Option<bool> {
    let entry = entry.get(ALL_FAMILIES.len()..)?;
    let status = u32::from_be_bytes(find(entry, STATUS)?.try_into().ok()?);
    let leads_to_one = |tuple| {
        find(entry, tuple)
            .and_then(|it| address(it, DESTINATION))
            .is_some_and(|it| addresses.contains(&it))
    };
    Some(
        status & DESTINATION_TRANSLATED != 0 && leads_to_one(TUPLE_ORIGINAL)
            || status & SOURCE_TRANSLATED != 0 && leads_to_one(TUPLE_REPLY),
    )
}

fn read_tcp(entry: &[u8]) -> Option<TranslatedTcp> {
    let entry = entry.get(ALL_FAMILIES.len()..)?;
    let status = u32::from_be_bytes(find(entry, STATUS)?.try_into().ok()?);
    let state = find(find(find(entry, PROTOCOL_INFO)?, INFO_TCP)?, TCP_STATE)?.first()?;
    if status & DESTINATION_TRANSLATED == 0 || !UNFINISHED.contains(state) {
        return None;
    }
    let original = find(entry, TUPLE_ORIGINAL)?;
    let ends = TcpEnds { local: end(original, DESTINATION)?, remote: end(original, SOURCE)? };
    Some(TranslatedTcp { ends, target: address(find(entry, TUPLE_REPLY)?, SOURCE)? })
}

fn end(tuple: &[u8], which: [u16; 3]) -> Option<SocketAddr> {
    let port = find(find(tuple, TUPLE_PROTOCOL)?, which[2])?.try_into().ok()?;
    Some(SocketAddr::new(address(tuple, which)?, u16::from_be_bytes(port)))
}

fn address(tuple: &[u8], [v4, v6, _]: [u16; 3]) -> Option<IpAddr> {
    let addresses = find(tuple, TUPLE_IP)?;
    match find(addresses, v4) {
        Some(bytes) => <[u8; 4]>::try_from(bytes).ok().map(IpAddr::from),
        None => <[u8; 16]>::try_from(find(addresses, v6)?).ok().map(IpAddr::from),
    }
}

/// The request that deletes a listed entry. Without a tuple, it would flush the whole table.
fn deletion(entry: &[u8]) -> Option<NetlinkRequest> {
    let (header, entry) = entry.split_at_checked(ALL_FAMILIES.len())?;
    let mut request = NetlinkRequest::new(DELETE, NLM_F_ACK);
    request.put(header);
    request.attribute(TUPLE_ORIGINAL | NESTED, find(entry, TUPLE_ORIGINAL)?);
    for (kind, value) in attributes(entry).filter(|it| matches!(it.0, ID | ZONE)) {
        request.attribute(kind, value);
    }
    Some(request)
}
