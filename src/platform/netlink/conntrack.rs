//! Deletion of translated connections from conntrack: linux/netfilter/nfnetlink_conntrack.h.
//!
//! Netfilter decides a connection's translation at its first packet, and keeps it after the address
//! has left the machine. Numbers in attributes are big-endian.
use super::codec::{NetlinkRequest, attributes};
use super::{NLM_F_ACK, NetlinkSocket};
use latido_messages::msg;
use rustix::io::Errno;
use std::io;
use std::net::IpAddr;

const GET: u16 = 0x101;
const DELETE: u16 = 0x102;
/// `struct nfgenmsg` for all address families.
const ALL_FAMILIES: [u8; 4] = [0; 4];
const NESTED: u16 = 0x8000;
const TUPLE_ORIGINAL: u16 = 1;
const TUPLE_REPLY: u16 = 2;
const STATUS: u16 = 3;
const ID: u16 = 12;
const ZONE: u16 = 18;
const TUPLE_IP: u16 = 1;
const DESTINATION_V4: u16 = 2;
const DESTINATION_V6: u16 = 4;
/// `IPS_SRC_NAT` and `IPS_DST_NAT`.
const SOURCE_TRANSLATED: u32 = 1 << 4;
const DESTINATION_TRANSLATED: u32 = 1 << 5;
const COUNT: &str = "/proc/sys/net/netfilter/nf_conntrack_count";

/// Deletes the connections in which translation makes this machine act as one of `addresses`: those
/// that were made to it (DNAT), and those that leave with it as their source (SNAT). If there are
/// any, `may` is asked first. Returns how many were deleted.
///
/// # Errors
/// A netlink request has failed.
pub fn forget_translations(addresses: &[IpAddr], may: impl Fn() -> bool) -> io::Result<usize> {
    // A request would load the kernel's modules on a machine that tracks nothing.
    if std::fs::read_to_string(COUNT).map_or(true, |count| count.trim() == "0") {
        return Ok(0);
    }
    let mut socket = NetlinkSocket::of(Some(rustix::net::netlink::NETFILTER))?;
    let wanted = |_, entry: &[u8]| is_translated(entry, addresses)?.then(|| entry.to_vec());
    let entries = socket.dump(GET, &ALL_FAMILIES, || msg!(netlink_list_connections), wanted)?;
    if entries.is_empty() || !may() {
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
    let leads_to_one =
        |tuple| find(entry, tuple).and_then(destination).is_some_and(|it| addresses.contains(&it));
    Some(
        status & DESTINATION_TRANSLATED != 0 && leads_to_one(TUPLE_ORIGINAL)
            || status & SOURCE_TRANSLATED != 0 && leads_to_one(TUPLE_REPLY),
    )
}

fn destination(tuple: &[u8]) -> Option<IpAddr> {
    attributes(find(tuple, TUPLE_IP)?).find_map(|(kind, bytes)| match kind {
        DESTINATION_V4 => <[u8; 4]>::try_from(bytes).ok().map(IpAddr::from),
        DESTINATION_V6 => <[u8; 16]>::try_from(bytes).ok().map(IpAddr::from),
        _ => None,
    })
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
