//! A UDP server for many senders, in which a flood from some senders does not crowd out the others'
//! datagrams.
//!
//! The port has two sockets (`SO_REUSEPORT`, socket(7)). A classic BPF program steers selected
//! senders to the second socket, so that they can overflow only that socket's queue. This needs no
//! privileges.
use super::filter::{ABS, BYTE, Cast, HALF, HeaderFilter, JEQ, LD, NETWORK_OFF, RET, WORD};
use rustix::fd::{AsFd, AsRawFd, BorrowedFd};
use rustix::net::sockopt;
use socket2::{Domain, MaybeUninitSlice, MsgHdr, MsgHdrMut, SockAddr, Socket, Type};
use std::io::{self, IoSlice};
use std::mem::MaybeUninit;
use std::net::{IpAddr, Ipv6Addr, SocketAddr};

/// Maximum number of senders that can be steered at once. The BPF program must fit into
/// `net.core.optmem_max`.
pub const STEERED_MAX: usize = 64;
/// The size of each receive buffer in bytes: about a second of frames at a fully loaded witness.
const BUFFER: usize = 8 << 20;
/// Room for one control message with an `in6_pktinfo`.
const CONTROL: usize = 40;
/// The size of a control message's header, cmsg(3).
const CONTROL_HEADER: usize = size_of::<libc::cmsghdr>();

/// One of the two receive queues.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum UdpQueue {
    /// For senders that are not steered.
    Main,
    /// For the senders passed to [`UdpServer::steer`].
    Overflow,
}

/// A sender whose datagrams are steered to the overflow queue.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SteeredSender {
    /// One port of one address.
    Port(SocketAddr),
    /// An IPv4 address, or an IPv6 /64 network.
    Host(IpAddr),
}

impl std::fmt::Display for SteeredSender {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        match self {
            SteeredSender::Port(address) => address.fmt(f),
            SteeredSender::Host(IpAddr::V4(address)) => address.fmt(f),
            SteeredSender::Host(IpAddr::V6(network)) => write!(f, "{network}/64"),
        }
    }
}

/// The addresses needed to reply to a datagram.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ReturnPath {
    /// The sender.
    pub remote: SocketAddr,
    /// The control message with the local address that the sender used. A NAT router drops replies
    /// from any other.
    control: [u8; CONTROL],
    control_len: usize,
}

/// A bound port. Receiving and replying neither block nor allocate.
#[derive(Debug)]
pub struct UdpServer {
    main: Socket,
    overflow: Socket,
    ipv6: bool,
}

impl UdpServer {
    /// Binds `address`, which the machine need not have yet. An IPv6 address receives only IPv6.
    ///
    /// # Errors
    /// Any error from bind(2). The port is not shared with other processes.
    pub fn bind(address: SocketAddr, filter: &HeaderFilter) -> io::Result<UdpServer> {
        let (main, overflow) = (socket(address, filter)?, socket(address, filter)?);
        if sockopt::set_socket_recv_buffer_size_force(&main, BUFFER).is_err() {
            // Without CAP_NET_ADMIN, the size is limited by net.core.rmem_max.
            main.set_recv_buffer_size(BUFFER)?;
        }
        if sockopt::set_socket_send_buffer_size_force(&main, BUFFER).is_err() {
            main.set_send_buffer_size(BUFFER)?;
        }
        // Bind before setting `SO_REUSEPORT`, so that binding fails if the port is in use.
        main.bind(&address.into())?;
        main.set_reuse_port(true)?;
        overflow.set_reuse_port(true)?;
        overflow.bind(&main.local_addr()?)?;
        let server = UdpServer { main, overflow, ipv6: address.is_ipv6() };
        server.steer(&[])?;
        Ok(server)
    }

    /// A descriptor that becomes readable when the main queue has a datagram.
    pub fn fd(&self) -> BorrowedFd<'_> {
        self.main.as_fd()
    }

    /// Receives the next datagram from `queue`, if any, and returns its length and sender.
    pub fn receive(&self, queue: UdpQueue, buffer: &mut [u8]) -> Option<(usize, ReturnPath)> {
        let socket = if queue == UdpQueue::Main { &self.main } else { &self.overflow };
        let mut remote = SockAddr::from(SocketAddr::from((Ipv6Addr::UNSPECIFIED, 0)));
        let mut control = [0; CONTROL];
        let (len, control_len) = receive(socket, buffer, &mut remote, &mut control).ok()?;
        // Clear the interface index, so that the reply follows the routing table.
        let index = CONTROL_HEADER + if self.ipv6 { size_of::<libc::in6_addr>() } else { 0 };
        control[index..index + size_of::<libc::c_int>()].fill(0);
        Some((len, ReturnPath { remote: remote.as_socket()?, control, control_len }))
    }

    /// Sends a datagram. Returns whether the kernel accepted it.
    pub fn reply(&self, to: &ReturnPath, bytes: &[u8]) -> bool {
        let (remote, bytes) = (to.remote.into(), [IoSlice::new(bytes)]);
        let control = to.control.get(..to.control_len).unwrap_or_default();
        let message = MsgHdr::new().with_addr(&remote).with_buffers(&bytes).with_control(control);
        self.main.sendmsg(&message, 0).is_ok()
    }

    /// Replaces the set of senders that are steered to the overflow queue. The limit is
    /// [`STEERED_MAX`] senders.
    ///
    /// # Errors
    /// The kernel refuses the program, and keeps the previous one.
    pub fn steer(&self, senders: &[SteeredSender]) -> io::Result<()> {
        let step = |code, jf, k| libc::sock_filter { code, jt: 0, jf, k };
        let mut code = Vec::new();
        if !senders.is_empty() {
            // Steer packets with IP options or extension headers to the overflow queue: these hide
            // the port, and nodes send none.
            let (at, plain) = if self.ipv6 { (6, 17) } else { (0, 0x45) };
            let skip = libc::sock_filter { code: JEQ, jt: 1, jf: 0, k: plain };
            code.extend([step(LD | BYTE | ABS, 0, NETWORK_OFF + at), skip, step(RET, 0, 1)]);
        }
        for sender in senders {
            let Some(fields) = header_fields(*sender, self.ipv6) else { continue };
            for (place, (size, at, value)) in fields.iter().enumerate() {
                let rest = u8::try_from(2 * (fields.len() - place) - 1).unwrap_or(u8::MAX);
                code.extend([step(LD | size | ABS, 0, NETWORK_OFF + at), step(JEQ, rest, *value)]);
            }
            // Sockets are numbered in the order in which they were bound.
            code.push(step(RET, 0, 1));
        }
        code.push(step(RET, 0, 0));
        let len = u16::try_from(code.len()).map_err(io::Error::other)?;
        let program = libc::sock_fprog { len, filter: code.as_mut_ptr() };
        set_option(&self.main, libc::SOL_SOCKET, libc::SO_ATTACH_REUSEPORT_CBPF, &program)
    }
}

/// Size, offset and value of the fields in the IP and UDP headers that identify `sender`; `None` if
/// it has the other address family.
fn header_fields(sender: SteeredSender, ipv6: bool) -> Option<Vec<(u16, u32, u32)>> {
    let (address, port) = match sender {
        SteeredSender::Port(address) => (address.ip(), Some(address.port())),
        SteeredSender::Host(address) => (address, None),
    };
    let (mut fields, port_at) = match address {
        IpAddr::V4(v4) => (vec![(WORD, 12, v4.to_bits())], 20),
        IpAddr::V6(v6) => {
            let octets = v6.octets();
            let words = octets.as_chunks().0.iter().take(if port.is_some() { 4 } else { 2 });
            let field = |(word, at): (&[u8; 4], u32)| (WORD, at, u32::from_be_bytes(*word));
            (words.zip([8, 12, 16, 20]).map(field).collect(), 40)
        }
    };
    fields.extend(port.map(|port| (HALF, port_at, u32::from(port))));
    (address.is_ipv6() == ipv6).then_some(fields)
}

fn socket(address: SocketAddr, filter: &HeaderFilter) -> io::Result<Socket> {
    let socket = Socket::new(Domain::for_address(address), Type::DGRAM.nonblocking(), None)?;
    let on: libc::c_int = 1;
    if address.is_ipv6() {
        socket.set_only_v6(true)?;
        set_option(&socket, libc::IPPROTO_IPV6, libc::IPV6_RECVPKTINFO, &on)?;
    } else {
        set_option(&socket, libc::IPPROTO_IP, libc::IP_PKTINFO, &on)?;
    }
    // This option applies to both families.
    set_option(&socket, libc::IPPROTO_IP, libc::IP_FREEBIND, &on)?;
    // Do not lock this filter: that would lock the steering program too.
    socket.attach_filter(&filter.program(Cast::Unicast))?;
    Ok(socket)
}

/// Calls recvmsg(2) and returns the lengths of the datagram and of its control messages.
#[allow(unsafe_code)]
fn receive(
    socket: &Socket,
    buffer: &mut [u8],
    remote: &mut SockAddr,
    control: &mut [u8],
) -> io::Result<(usize, usize)> {
    let [buffer, control] = [buffer, control].map(|bytes| {
        // SAFETY: both types have the same layout, and the kernel writes only initialised bytes.
        unsafe { &mut *(std::ptr::from_mut(bytes) as *mut [MaybeUninit<u8>]) }
    });
    let mut buffers = [MaybeUninitSlice::new(buffer)];
    let mut message =
        MsgHdrMut::new().with_addr(remote).with_buffers(&mut buffers).with_control(control);
    Ok((socket.recvmsg(&mut message, 0)?, message.control_len()))
}

#[allow(unsafe_code)]
fn set_option<T>(socket: &Socket, level: i32, name: i32, value: &T) -> io::Result<()> {
    let (value, len) = (std::ptr::from_ref(value).cast(), size_of::<T>() as libc::socklen_t);
    // SAFETY: the descriptor is open, and the kernel only reads the value, which outlives the call.
    let result = unsafe { libc::setsockopt(socket.as_raw_fd(), level, name, value, len) };
    if result == 0 { Ok(()) } else { Err(io::Error::last_os_error()) }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::process::wait_readable;
    use std::net::UdpSocket;
    use std::time::Duration;

    const FRAME: [u8; 64] = [3; 64];
    const SOON: Option<Duration> = Some(Duration::from_secs(30));

    fn server(address: &str) -> (UdpServer, SocketAddr) {
        let filter = HeaderFilter::any_cluster(3);
        let server = UdpServer::bind(address.parse().unwrap(), &filter).unwrap();
        let address = server.main.local_addr().unwrap().as_socket().unwrap();
        assert!(UdpServer::bind(address, &filter).is_err(), "the port is shared");
        (server, address)
    }

    /// Sends a datagram and receives the reply. Returns the queue in which the datagram arrived.
    fn round_trip(server: &UdpServer, client: &UdpSocket, to: SocketAddr) -> UdpQueue {
        client.send_to(&FRAME, to).unwrap();
        wait_readable(&[Some(server.fd()), Some(server.overflow.as_fd())], SOON);
        let take = |queue| Some((queue, server.receive(queue, &mut [0; 100])?));
        let (queue, (len, path)) = take(UdpQueue::Main).or(take(UdpQueue::Overflow)).unwrap();
        assert!(server.reply(&path, &FRAME[..len]));
        client.set_read_timeout(SOON).unwrap();
        assert_eq!(client.recv_from(&mut [0; 100]).unwrap(), (FRAME.len(), to));
        queue
    }

    #[test]
    fn a_reply_comes_from_the_address_that_was_asked() {
        let (server, address) = server("0.0.0.0:0");
        let client = UdpSocket::bind("127.0.0.1:0").unwrap();
        round_trip(&server, &client, ([127, 0, 0, 9], address.port()).into());
    }

    #[test]
    fn ip_options_do_not_hide_a_steered_port() {
        let (server, address) = server("127.0.0.1:0");
        let client = UdpSocket::bind("127.0.0.1:0").unwrap();
        let (socket, no_operations) = (socket2::SockRef::from(&client), [1_u8; 4]);
        set_option(&socket, libc::IPPROTO_IP, libc::IP_OPTIONS, &no_operations).unwrap();
        server.steer(&[SteeredSender::Port(client.local_addr().unwrap())]).unwrap();
        assert_eq!(round_trip(&server, &client, address), UdpQueue::Overflow);
    }

    #[test]
    fn only_steered_senders_reach_the_overflow_queue() {
        use UdpQueue::{Main, Overflow};
        for local in ["127.0.0.1:0", "[::1]:0"] {
            let (server, address) = server(local);
            let clients = [local; 2].map(|local| UdpSocket::bind(local).unwrap());
            let queues = || clients.each_ref().map(|client| round_trip(&server, client, address));
            let mut senders = [SteeredSender::Port(address); STEERED_MAX];
            senders[STEERED_MAX - 1] = SteeredSender::Port(clients[0].local_addr().unwrap());
            server.steer(&senders).unwrap();
            assert_eq!(queues(), [Overflow, Main]);
            server.steer(&[SteeredSender::Host(address.ip())]).unwrap();
            assert_eq!(queues(), [Overflow, Overflow]);
            server.steer(&[]).unwrap();
            assert_eq!(queues(), [Main, Main]);
        }
    }
}
