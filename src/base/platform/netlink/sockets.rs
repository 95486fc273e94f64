//! The TCP sockets of this network namespace: sock_diag(7).
use super::NetlinkSocket;
use super::codec::u32_at;
use latido_messages::msg;
use serde::{Deserialize, Serialize};
use std::io;
use std::net::{IpAddr, SocketAddr};

const SOCK_DIAG_BY_FAMILY: u16 = 20;
/// The size of `struct inet_diag_req_v2`, and the offsets in `struct inet_diag_msg`.
const REQUEST_LEN: usize = 56;
const PORT_AT: usize = 4;
const REMOTE_PORT_AT: usize = 6;
const ADDRESS_AT: usize = 8;
const REMOTE_ADDRESS_AT: usize = 24;
const INODE_AT: usize = 68;
/// Sets of TCP states.
const LISTENING: u32 = 1 << 10;
const ESTABLISHED_OR_TIME_WAIT: u32 = 1 << 1 | 1 << 6;
/// ESTABLISHED, FIN-WAIT-1, CLOSE-WAIT, LAST-ACK and CLOSING.
const END_UNCONFIRMED: u32 = 1 << 1 | 1 << 4 | 1 << 8 | 1 << 9 | 1 << 11;

/// The two ends of a TCP connection. An IPv4 address is never in its IPv6 form.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, PartialOrd, Ord, Serialize, Deserialize)]
pub struct TcpEnds {
    /// This machine's end, as the other one sees it.
    pub local: SocketAddr,
    /// The other end.
    pub remote: SocketAddr,
}

/// This machine's end of a TCP socket.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub struct TcpSocket {
    /// An IPv4 address is never in its IPv6 form.
    pub local: SocketAddr,
    /// The number in the `socket:[…]` links of its processes.
    pub inode: u32,
}

/// The sockets that accept connections.
///
/// # Errors
/// The kernel lacks `tcp_diag`.
pub fn tcp_listeners() -> io::Result<Vec<TcpSocket>> {
    list(LISTENING, read)
}

/// The open connections, and those that this machine has closed within a minute. The kernel takes
/// milliseconds for this list.
///
/// # Errors
/// The kernel lacks `tcp_diag`.
pub fn tcp_connections() -> io::Result<Vec<TcpSocket>> {
    list(ESTABLISHED_OR_TIME_WAIT, read)
}

/// The `wanted` connections on which the other end may be waiting: the open ones, and those whose
/// FIN it has not acknowledged.
///
/// # Errors
/// The kernel lacks `tcp_diag`.
pub fn unfinished_tcp(wanted: impl Fn(&TcpEnds) -> bool) -> io::Result<Vec<TcpEnds>> {
    list(END_UNCONFIRMED, |entry| {
        let local = end(entry, ADDRESS_AT, PORT_AT)?;
        let remote = end(entry, REMOTE_ADDRESS_AT, REMOTE_PORT_AT)?;
        Some(TcpEnds { local, remote }).filter(&wanted)
    })
}

fn list<T>(states: u32, read: impl Fn(&[u8]) -> Option<T>) -> io::Result<Vec<T>> {
    let mut socket = NetlinkSocket::of(Some(rustix::net::netlink::SOCK_DIAG))?;
    let mut dump = |family: i32| {
        let mut request = [0; REQUEST_LEN];
        // Both numbers are small.
        request[..2].copy_from_slice(&[family as u8, libc::IPPROTO_TCP as u8]);
        request[4..8].copy_from_slice(&states.to_ne_bytes());
        socket.dump(SOCK_DIAG_BY_FAMILY, &request, || msg!(netlink_list_sockets), |_, it| read(it))
    };
    let mut all = dump(libc::AF_INET)?;
    // The kernel may have no IPv6.
    all.extend(dump(libc::AF_INET6).unwrap_or_default());
    Ok(all)
}

fn read(entry: &[u8]) -> Option<TcpSocket> {
    Some(TcpSocket { local: end(entry, ADDRESS_AT, PORT_AT)?, inode: u32_at(entry, INODE_AT)? })
}

fn end(entry: &[u8], address_at: usize, port_at: usize) -> Option<SocketAddr> {
    let port = u16::from_be_bytes(*entry.get(port_at..)?.first_chunk()?);
    let bytes = entry.get(address_at..)?;
    let address = match i32::from(*entry.first()?) {
        libc::AF_INET => IpAddr::from(*bytes.first_chunk::<4>()?),
        _ => IpAddr::from(*bytes.first_chunk::<16>()?).to_canonical(),
    };
    Some(SocketAddr::new(address, port))
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::net::{TcpListener, TcpStream};

    #[test]
    fn a_listener_and_its_connection_are_listed() {
        let listener = TcpListener::bind("127.0.0.1:0").expect("a port");
        let local = listener.local_addr().expect("its address");
        let inode = rustix::fs::fstat(&listener).expect("its inode").st_ino.try_into().unwrap();
        assert!(tcp_listeners().expect("listed").contains(&TcpSocket { local, inode }));
        let is_used = || tcp_connections().expect("listed").iter().any(|it| it.local == local);
        assert!(!is_used());
        let connection = (TcpStream::connect(local).expect("connected"), listener.accept());
        assert!(is_used());
        let remote = connection.0.local_addr().expect("its address");
        let unfinished = unfinished_tcp(|it| it.local == local).expect("listed");
        assert_eq!(unfinished, [TcpEnds { local, remote }]);
    }
}
