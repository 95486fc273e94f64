//! The UDP port on which the nodes exchange their lists, and the encryption of its datagrams.
use crate::exchange::ListDatagram;
use latido_api::dial::PeerPath;
use latido_platform::seal::{SealKeys, open, seal};
use rustix::fd::{AsFd, BorrowedFd};
use socket2::{Domain, Socket, Type};
use std::collections::BTreeSet;
use std::io;
use std::net::{Ipv4Addr, Ipv6Addr, SocketAddr, UdpSocket};

/// Every node sends from this port to this port. A stateful firewall therefore takes the peer's
/// datagrams for replies, and needs no rule.
pub(crate) const PORT: u16 = 7698;
/// The longest datagram that is read, in bytes.
pub(crate) const DATAGRAM_MAX: usize = 1500;

/// Where a peer's companion is reached: on all paths that are up, or else on all. That heartbeats
/// pass does not show that this port does, and a second copy of a datagram changes nothing.
pub(crate) fn destinations(paths: &[PeerPath]) -> Vec<SocketAddr> {
    let is_any_up = paths.iter().any(PeerPath::is_up);
    let address = |path: &PeerPath| match &path.address {
        ipv6 if ipv6.contains(':') => format!("[{ipv6}]:{PORT}").parse().ok(),
        ipv4 => format!("{ipv4}:{PORT}").parse().ok(),
    };
    let usable = paths.iter().filter(|path| path.is_up() || !is_any_up);
    Vec::from_iter(BTreeSet::from_iter(usable.filter_map(address)))
}

/// A non-blocking socket for both families, or only for IPv4 if the kernel has no IPv6.
pub(crate) struct ListPort(UdpSocket);

impl ListPort {
    pub(crate) fn bind() -> io::Result<ListPort> {
        let socket: UdpSocket = match Socket::new(Domain::IPV6, Type::DGRAM, None) {
            Ok(socket) => {
                socket.set_only_v6(false)?;
                socket.bind(&SocketAddr::from((Ipv6Addr::UNSPECIFIED, PORT)).into())?;
                socket.into()
            }
            Err(_) => UdpSocket::bind((Ipv4Addr::UNSPECIFIED, PORT))?,
        };
        socket.set_nonblocking(true)?;
        Ok(ListPort(socket))
    }

    pub(crate) fn fd(&self) -> BorrowedFd<'_> {
        self.0.as_fd()
    }

    /// An error counts as a lost datagram. Linux takes an IPv4 destination on either socket.
    pub(crate) fn send(&self, bytes: &[u8], to: &[SocketAddr]) {
        to.iter().for_each(|to| _ = self.0.send_to(bytes, to));
    }

    pub(crate) fn receive<'a>(&self, buffer: &'a mut [u8]) -> Option<&'a [u8]> {
        self.0.recv(buffer).ok().and_then(|length| buffer.get(..length))
    }
}

/// Both names are authenticated, so that a datagram is worthless on any other way.
fn purpose(from: &str, to: &str) -> Vec<u8> {
    format!("tickle {from} {to}").into_bytes()
}

pub(crate) fn encode(keys: &SealKeys, from: &str, to: &str, datagram: &ListDatagram) -> Vec<u8> {
    let text = postcard::to_extend(datagram, Vec::new()).unwrap_or_default();
    seal(keys, &purpose(from, to), &text)
}

/// Authenticates a datagram, and only then parses it.
pub(crate) fn decode(keys: &SealKeys, from: &str, to: &str, bytes: &[u8]) -> Option<ListDatagram> {
    postcard::from_bytes(&open(keys, &purpose(from, to), bytes)?).ok()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::exchange::ListExchange;
    use crate::list::{ListPage, PAGE_LEN};
    use latido_platform::netlink::TcpEnds;
    use std::time::Instant;

    #[test]
    fn the_longest_datagram_needs_no_fragments_and_opens_only_for_its_receiver() {
        let (now, keys) = (Instant::now(), [(1, [5; 32])]);
        let [mut ours, mut theirs] = [u64::MAX, u64::MAX - 1].map(ListExchange::new);
        let greeting = ours.due(&[], now).0.remove(0);
        ours.receive(theirs.receive(greeting, now).expect("an answer"), now);
        let end = SocketAddr::from(([0xffff; 8], 65535));
        let connections = vec![TcpEnds { local: end, remote: end }; PAGE_LEN];
        let page = ours.due(&[ListPage { version: u64::MAX, connections }], now).0.remove(0);
        let bytes = encode(&keys, "pi", "laptop", &page);
        assert!((1000..=1280 - 48).contains(&bytes.len()), "{}", bytes.len());
        assert_eq!(decode(&keys, "pi", "laptop", &bytes), Some(page));
        assert_eq!(decode(&keys, "laptop", "pi", &bytes), None);
        assert_eq!(decode(&[(1, [6; 32])], "pi", "laptop", &bytes), None);
    }

    #[test]
    fn a_peer_is_reached_where_its_heartbeats_come_from() {
        let at = |address: Option<&str>| {
            let path = |it: &str| PeerPath { address: it.into(), ..PeerPath::default() };
            destinations(address.map(path).as_slice()).first().map(|it| it.to_string())
        };
        assert_eq!(at(Some("10.0.0.2")).as_deref(), Some("10.0.0.2:7698"));
        assert_eq!(at(Some("fe80::1%2")).as_deref(), Some("[fe80::1%2]:7698"));
        assert_eq!(at(None), None);
    }
}
