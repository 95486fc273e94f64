//! Echo requests and replies (ICMP and ICMPv6) through raw sockets.
use rustix::io::Errno;
use rustix::net::RecvFlags;
use socket2::{Domain, Protocol, SockAddr, SockFilter, Socket, Type};
use std::io;
use std::net::{IpAddr, SocketAddr};
use std::os::fd::{AsFd, BorrowedFd};

/// The type of an echo reply.
const REPLY_V4: u32 = 0;
const REPLY_V6: u32 = 129;
/// The receive buffer size. A few dozen replies fit, which is enough.
const BUFFER: usize = 64 * 1024;

/// A non-blocking, close-on-exec raw socket that receives echo replies for one identifier.
///
/// IPv4 replies include the IP header, and IPv6 replies do not. The kernel computes and verifies
/// checksums only for ICMPv6 (RFC 3542, section 3.1).
#[derive(Debug)]
pub struct IcmpSocket {
    socket: Socket,
}

impl IcmpSocket {
    /// Opens an IPv4 socket, or an IPv6 socket if `v6` is true. The kernel drops everything except
    /// echo replies with `identifier`, so other packets use no buffer space and cause no wake-ups.
    ///
    /// # Errors
    /// `PERM` without CAP_NET_RAW, or `AFNOSUPPORT` if the kernel lacks the address family.
    pub fn open(v6: bool, identifier: u16) -> io::Result<Self> {
        let (domain, protocol) = match v6 {
            false => (Domain::IPV4, Protocol::ICMPV4),
            true => (Domain::IPV6, Protocol::ICMPV6),
        };
        let kind = Type::RAW.nonblocking().cloexec();
        let socket = Socket::new(domain, kind, Some(protocol))?;
        socket.attach_filter(&program(v6, identifier))?;
        // The default size works too.
        let _ = socket.set_recv_buffer_size(BUFFER);
        Ok(IcmpSocket { socket })
    }

    /// Sends a message without blocking.
    ///
    /// # Errors
    /// `NETUNREACH`, `HOSTUNREACH`, `WOULDBLOCK` and others of sendto(2).
    pub fn send(&self, to: IpAddr, message: &[u8]) -> io::Result<()> {
        self.send_to(SocketAddr::new(to, 0), message)
    }

    /// As [`IcmpSocket::send`], but through this interface. The socket stays bound to it.
    ///
    /// # Errors
    /// As [`IcmpSocket::send`], or `NODEV`.
    pub fn send_through(&self, interface: &str, to: IpAddr, message: &[u8]) -> io::Result<()> {
        self.socket.bind_device(Some(interface.as_bytes()))?;
        self.send(to, message)
    }

    /// As [`IcmpSocket::send`], to an address with a scope id, such as a link-local one.
    ///
    /// # Errors
    /// As [`IcmpSocket::send`].
    pub fn send_to(&self, to: SocketAddr, message: &[u8]) -> io::Result<()> {
        let to = SockAddr::from(to);
        self.socket.send_to(message, &to).map(drop)
    }

    /// Returns the next packet, truncated to fit `buffer`, with its sender, or `None` if no packet
    /// is pending.
    ///
    /// # Errors
    /// The error caused by an earlier request, such as `EHOSTUNREACH`.
    pub fn receive<'a>(&self, buffer: &'a mut [u8]) -> io::Result<Option<(IpAddr, &'a [u8])>> {
        match rustix::net::recvfrom(&self.socket, &mut *buffer, RecvFlags::empty()) {
            Ok((length, _, from)) => {
                let from = from.and_then(|from| SocketAddr::try_from(from).ok());
                Ok(from.and_then(|from| Some((from.ip(), buffer.get(..length)?))))
            }
            Err(Errno::AGAIN | Errno::INTR) => Ok(None),
            Err(error) => Err(error.into()),
        }
    }
}

impl AsFd for IcmpSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}

/// A classic BPF filter (socket(7)) that accepts echo replies with `identifier`. On an IPv4 socket,
/// the filter's input starts with the IP header.
fn program(v6: bool, identifier: u16) -> [SockFilter; 7] {
    // Opcodes from linux/bpf_common.h. `X_HEADER_LENGTH` computes X = 4 * (byte & 0xf).
    const X_HEADER_LENGTH: u16 = 0xb1;
    const X_NUMBER: u16 = 0x01;
    const BYTE_AT_X: u16 = 0x50;
    const HALF_AT_X: u16 = 0x48;
    const EQUAL: u16 = 0x15;
    const RETURN: u16 = 0x06;
    let (x, reply) = if v6 { (X_NUMBER, REPLY_V6) } else { (X_HEADER_LENGTH, REPLY_V4) };
    [
        SockFilter::new(x, 0, 0, 0),
        SockFilter::new(BYTE_AT_X, 0, 0, 0),
        SockFilter::new(EQUAL, 0, 3, reply),
        SockFilter::new(HALF_AT_X, 0, 0, 4),
        SockFilter::new(EQUAL, 0, 1, u32::from(identifier)),
        SockFilter::new(RETURN, 0, 0, u32::MAX),
        SockFilter::new(RETURN, 0, 0, 0),
    ]
}
