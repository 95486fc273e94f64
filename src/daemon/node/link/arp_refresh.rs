//! The gratuitous ARP that directs a unicast link's peers to its interface.
//!
//! Linux answers ARP on every card for all of its addresses. A peer may thus have learned the Wi-Fi
//! card for our wired address, and its frames would miss a socket that is bound to the wired card.
//! An ordinary request would correct that too, but its replies could spoil our entry for the peer.
use latido_driver::machine::is_own_address;
use latido_platform::announce;
use latido_platform::netlink::NetlinkSocket;
use latido_platform::packet::PacketSocket;
use latido_platform::threads;
use std::error::Error;
use std::net::IpAddr;
use std::time::Duration;

/// The number of announcements. Each only updates existing ARP entries, and a peer may open its
/// link a moment later.
const ANNOUNCEMENTS: usize = 8;
const INTERVAL: Duration = Duration::from_millis(250);

/// Announces, in the background, the IPv4 addresses from which the interface `index` sends to
/// `peers`.
pub(super) fn start(index: u32, peers: Vec<IpAddr>) {
    // Only log a failure: the kernel's own requests do the same, if perhaps a minute later.
    let failed = |error: &dyn Error| log::debug!("cannot announce a link's address: {error}");
    let work = move || repeat(index, &peers).unwrap_or_else(|error| failed(&*error));
    if let Err(error) = threads::ARP_REFRESH.start(work) {
        failed(&error);
    }
}

fn repeat(index: u32, peers: &[IpAddr]) -> Result<(), Box<dyn Error>> {
    let mut netlink = NetlinkSocket::open()?;
    let card = netlink.link_by_index(index)?.filter(|card| !card.no_arp && !card.loopback);
    let Some(mac) = card.and_then(|card| card.mac) else { return Ok(()) };
    let socket = PacketSocket::sender()?;
    for _ in 0..ANNOUNCEMENTS {
        let used: Vec<_> = peers.iter().filter_map(|it| source(&mut netlink, index, *it)).collect();
        for own in netlink.addresses()?.iter().filter(|it| it.index == index) {
            if own.address.is_ipv4() && is_own_address(own) && used.contains(&own.address) {
                announce::send(&socket, index, mac, own.address, &mut netlink)?;
            }
        }
        std::thread::sleep(INTERVAL);
    }
    Ok(())
}

/// This machine's address in the subnet of `peer`, or of the router that leads to it.
fn source(netlink: &mut NetlinkSocket, index: u32, peer: IpAddr) -> Option<IpAddr> {
    let mut route_to = |address| netlink.route_to(address, Some(index)).ok().flatten();
    let neighbour = route_to(peer)?.gateway.unwrap_or(peer);
    route_to(neighbour)?.source
}
