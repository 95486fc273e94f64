//! The connections that collide with a dead socket from an address's earlier stay on this node.
//!
//! The kernel resets only a connection for which it has no socket. For these, this process reads
//! the client's answer, and sends the reset.
use latido_platform::netlink::TcpEnds;
use smoltcp::wire::{Ipv4Packet, TcpPacket, TcpSeqNumber};
use socket2::{Domain, Protocol, Socket, Type};
use std::collections::BTreeSet;
use std::io;
use std::net::{SocketAddr, UdpSocket};
use std::os::fd::{AsFd, BorrowedFd};
use std::time::{Duration, Instant};

/// How long an answer may take. Meanwhile the socket gets a copy of all TCP for the address.
const ANSWER_TIME: Duration = Duration::from_millis(400);
const RECEIVE_BUFFER: usize = 4 << 20;
const PACKETS_PER_TURN: usize = 1024;

/// The sockets that this node had for an address when that arrived.
#[derive(Default)]
pub(crate) struct StaleSockets {
    all: BTreeSet<TcpEnds>,
    /// Those whose client has been asked.
    asked: BTreeSet<TcpEnds>,
    /// A raw socket, the address that it is bound to, and when it is closed.
    listener: Option<(UdpSocket, SocketAddr, Instant)>,
}

impl StaleSockets {
    pub(crate) fn new(all: BTreeSet<TcpEnds>) -> StaleSockets {
        StaleSockets { all, ..StaleSockets::default() }
    }

    /// Prepares for the answer of a connection that another node has had. Returns whether it
    /// collides. `local`: the address, with its scope.
    pub(crate) fn expect(&mut self, ends: &TcpEnds, local: SocketAddr) -> bool {
        if !self.all.contains(ends) {
            return false;
        }
        let socket = self.listener.take().map(|it| it.0).or_else(|| listen(local).ok());
        self.listener = socket.map(|socket| (socket, local, Instant::now() + ANSWER_TIME));
        self.asked.insert(*ends);
        true
    }

    pub(crate) fn fd(&self) -> Option<BorrowedFd<'_>> {
        self.listener.as_ref().map(|it| it.0.as_fd())
    }

    pub(crate) fn deadline(&self) -> Option<Instant> {
        self.listener.as_ref().map(|it| it.2)
    }

    /// The connections to reset, each with the number that its client expects. None comes twice,
    /// because its client may reconnect from the same port.
    pub(crate) fn take_answers(&mut self) -> Vec<(TcpEnds, TcpSeqNumber)> {
        let Some((socket, local, until)) = &self.listener else { return Vec::new() };
        let (mut answers, mut buffer) = (Vec::new(), [0; 128]);
        for _ in 0..PACKETS_PER_TURN {
            let Ok((len, from)) = socket.recv_from(&mut buffer) else { break };
            // Only IPv4 comes with its header.
            let header = from.is_ipv4().then(|| Ipv4Packet::new_unchecked(&buffer).header_len());
            let segment = buffer.get(header.map_or(0, usize::from)..len);
            let Some(Ok(tcp)) = segment.map(TcpPacket::new_checked) else { continue };
            let ends = TcpEnds {
                local: SocketAddr::new(local.ip(), tcp.dst_port()),
                remote: SocketAddr::new(from.ip(), tcp.src_port()),
            };
            if self.asked.remove(&ends) && self.all.remove(&ends) && tcp.ack() && !tcp.rst() {
                answers.push((ends, tcp.ack_number()));
            }
        }
        if Instant::now() >= *until || self.asked.is_empty() {
            (self.listener, self.asked) = Default::default();
        }
        answers
    }
}

fn listen(local: SocketAddr) -> io::Result<UdpSocket> {
    let socket = Socket::new(Domain::for_address(local), Type::RAW, Some(Protocol::TCP))?;
    socket.set_nonblocking(true)?;
    // With the usual size, later rounds make up for what did not fit.
    let _ = rustix::net::sockopt::set_socket_recv_buffer_size_force(&socket, RECEIVE_BUFFER);
    socket.bind(&local.into())?;
    Ok(socket.into())
}
