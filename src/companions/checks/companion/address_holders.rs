//! The search for a second machine that has a floating address.
//!
//! Two answers to ARP or NDP do not prove one: a router with proxy ARP, a Wi-Fi repeater and the
//! owner's second card answer too. Those are recognised by their answers for the nodes' own
//! addresses.
use latido_platform::neighbour::{self, AddressHolder};
use latido_platform::neighbour_query::holders;
use latido_platform::netlink::{IfAddress, NetlinkSocket};
use std::net::{IpAddr, UdpSocket};

/// What identifies a group's owner on the LAN.
#[derive(Clone, Copy)]
pub(super) struct OwnerIdentity<'a> {
    /// The source of its heartbeats, if they arrive over UDP.
    pub(super) address: Option<IpAddr>,
    pub(super) virtual_macs: &'a [[u8; 6]],
}

impl OwnerIdentity<'_> {
    fn has(&self, mac: [u8; 6], answers: &[AddressHolder]) -> bool {
        self.virtual_macs.contains(&mac)
            || answers.iter().any(|it| Some(it.address) == self.address && it.mac == mac)
    }
}

/// Two machines that have the same address.
pub(super) struct SecondHolder {
    pub(super) macs: [String; 2],
    /// The first one is the owner.
    pub(super) is_owner_known: bool,
}

/// This node's interface and address towards a floating address.
struct QuerySource {
    index: u32,
    mac: [u8; 6],
    own: IfAddress,
}

impl QuerySource {
    /// `None` if this node cannot ask, as on an interface without ARP.
    fn towards(floating: IpAddr) -> Option<QuerySource> {
        let mut netlink = NetlinkSocket::open().ok()?;
        let index = netlink.route_to(floating, None).ok()??.index;
        let mac = netlink.link_by_index(index).ok()??.mac?;
        let address = own_address(floating)?;
        let own = netlink.addresses().ok()?.into_iter().find(|it| it.address == address)?;
        Some(QuerySource { index, mac, own })
    }

    fn request(&self, address: IpAddr) -> Option<(IpAddr, Vec<u8>)> {
        let sources = (std::slice::from_ref(&self.own), self.index);
        Some((address, neighbour::request(self.mac, sources, address)?))
    }
}

/// The number of answers to an ordinary request for `floating`, such as any client sends.
pub(super) fn count_answers(floating: IpAddr) -> usize {
    let ask = |from: QuerySource| holders(from.index, &[from.request(floating)?], 1).ok();
    QuerySource::towards(floating).and_then(ask).map_or(0, |answers| answers.len())
}

/// Looks for two machines that both have `floating`.
pub(super) fn second_holder(floating: IpAddr, owner: OwnerIdentity<'_>) -> Option<SecondHolder> {
    let from = QuerySource::towards(floating)?;
    let own = from.own.address;
    let mut queries = vec![(own, neighbour::probe(from.mac, own))];
    queries.extend([floating].into_iter().chain(owner.address).filter_map(|it| from.request(it)));
    let answers = holders(from.index, &queries, 1).ok()?;
    let macs = *machines(&answers, floating, own, owner).first_chunk::<2>()?;
    let is_owner_known = owner.has(macs[0], &answers);
    Some(SecondHolder { macs: macs.map(neighbour::show), is_owner_known })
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
    let is_owner = |mac: &[u8; 6]| owner.has(*mac, answers);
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
