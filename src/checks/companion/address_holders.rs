//! The search for a second machine that has a floating address.
//!
//! Two answers to ARP or NDP do not prove one: a router with proxy ARP, a Wi-Fi repeater and the
//! owner's second card answer too. Those are recognised by their answers for the nodes' own
//! addresses.
use latido_platform::neighbour::{self, AddressHolder};
use latido_platform::neighbour_query::holders;
use latido_platform::netlink::NetlinkSocket;
use std::net::{IpAddr, UdpSocket};

/// What identifies a group's owner on the LAN.
#[derive(Clone, Copy)]
pub(super) struct OwnerIdentity<'a> {
    /// The source of its heartbeats, if they arrive over UDP.
    pub(super) address: Option<IpAddr>,
    pub(super) virtual_macs: &'a [[u8; 6]],
}

/// The MAC addresses of two machines that both have `floating`. `None` also if this node cannot
/// ask, as on an interface without ARP.
pub(super) fn two_holders(floating: IpAddr, owner: OwnerIdentity<'_>) -> Option<[String; 2]> {
    let mut netlink = NetlinkSocket::open().ok()?;
    let index = netlink.route_to(floating, None).ok()??.index;
    let mac = netlink.link_by_index(index).ok()??.mac?;
    let own = own_address(floating)?;
    let mut sources = netlink.addresses().ok()?;
    sources.retain(|it| it.address == own);
    let mut queries = Vec::from([floating, own].map(|it| (it, neighbour::probe(mac, it))));
    let request = |address| Some((address, neighbour::request(mac, (&sources, index), address)?));
    queries.extend(owner.address.and_then(request));
    let answers = holders(index, &queries, 1).ok()?;
    Some(machines(&answers, floating, own, owner).first_chunk()?.map(neighbour::show))
}

/// The address from which this node reaches `target`. Connecting a UDP socket sends nothing.
fn own_address(target: IpAddr) -> Option<IpAddr> {
    let socket = UdpSocket::bind(if target.is_ipv4() { "0.0.0.0:0" } else { "[::]:0" }).ok()?;
    socket.connect((target, 9)).ok()?;
    Some(socket.local_addr().ok()?.ip())
}

/// One MAC address for each machine that has `floating`. `own` is this node's address, for which
/// only a proxy answers.
fn machines(
    answers: &[AddressHolder],
    floating: IpAddr,
    own: IpAddr,
    owner: OwnerIdentity<'_>,
) -> Vec<[u8; 6]> {
    let macs = |address| answers.iter().filter(move |it| it.address == address).map(|it| it.mac);
    let has = |mac: &[u8; 6], address| macs(address).any(|it| it == *mac);
    let is_owner = |mac: &[u8; 6]| {
        owner.virtual_macs.contains(mac) || owner.address.is_some_and(|address| has(mac, address))
    };
    let (owners, others): (Vec<_>, Vec<_>) =
        macs(floating).filter(|mac| !has(mac, own)).partition(is_owner);
    owners.into_iter().take(1).chain(others).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proxies_and_second_cards_are_not_other_machines() {
        let [floating, own, owners] = [100, 2, 1].map(|host| IpAddr::from([10, 0, 0, host]));
        let [card, moving, proxy, rival] = [1, 2, 3, 4].map(|it| [2, 0, 0, 0, 0, it]);
        let owner = OwnerIdentity { address: Some(owners), virtual_macs: &[moving] };
        // Who answers for the floating address, this node's and the owner's; then the result.
        let cases: [(&str, [&[[u8; 6]]; 4]); 7] = [
            ("a rival", [&[rival, card], &[], &[card], &[card, rival]]),
            ("a rival of an unknown owner", [&[card, rival], &[], &[], &[card, rival]]),
            ("a rival of a virtual MAC", [&[moving, rival], &[], &[card], &[moving, rival]]),
            ("proxy ARP", [&[proxy, card], &[proxy], &[], &[card]]),
            ("a rival and proxy ARP", [&[proxy, card, rival], &[proxy], &[card], &[card, rival]]),
            ("a repeater or second card", [&[card, proxy], &[], &[card, proxy], &[card]]),
            ("a repeater and a virtual MAC", [&[moving, proxy], &[], &[card, proxy], &[moving]]),
        ];
        for (case, [answering @ .., expected]) in cases {
            let mut answers = Vec::new();
            for (address, macs) in [floating, own, owners].into_iter().zip(answering) {
                answers.extend(macs.iter().map(|&mac| AddressHolder { address, mac, sender: mac }));
            }
            assert_eq!(machines(&answers, floating, own, owner), expected, "{case}");
        }
    }
}
