//! A non-blocking ping of one address.
use super::echo::{self, EchoId, EchoReply, MESSAGE_MAX};
use crate::icmp::IcmpSocket;
use std::io;
use std::net::IpAddr;
use std::os::fd::{AsFd, BorrowedFd};

/// The largest relevant reply: an IP header with all options, plus the message.
const PACKET_MAX: usize = 60 + MESSAGE_MAX;

/// Sends ICMP echo requests to one address and receives the replies.
pub struct Echoes {
    socket: IcmpSocket,
    address: IpAddr,
    mark: EchoId,
    sequence: u16,
}

impl Echoes {
    /// Opens the socket without sending anything.
    ///
    /// # Errors
    /// `EPERM` without CAP_NET_RAW, or getrandom(2) fails.
    pub fn open(address: IpAddr) -> io::Result<Echoes> {
        let mut random = [0; 10];
        rustix::rand::getrandom(&mut random, rustix::rand::GetRandomFlags::empty())?;
        let [a, b, cookie @ ..] = random;
        let mark = EchoId { identifier: u16::from_be_bytes([a, b]), cookie };
        let socket = IcmpSocket::open(address.is_ipv6(), mark.identifier)?;
        Ok(Echoes { socket, address, mark, sequence: 0 })
    }

    /// Sends one request without blocking. A send error counts as a missing reply.
    pub fn ask(&mut self) {
        self.sequence = self.sequence.wrapping_add(1);
        let mut buffer = [0; MESSAGE_MAX];
        let number = EchoReply { sequence: self.sequence, sent: 0 };
        let request = echo::request(&mut buffer, self.address, self.mark, number);
        let _ = self.socket.send(self.address, request);
    }

    /// Whether a reply has arrived since the last call. Does not block.
    pub fn answered(&self) -> bool {
        let mut buffer = [0; PACKET_MAX];
        let mut answered = false;
        loop {
            match self.socket.receive(&mut buffer) {
                Ok(Some((from, packet))) => {
                    answered |= echo::reply(from, packet, self.mark).is_some();
                }
                Ok(None) => return answered,
                // The error belongs to an earlier request, and the read has cleared it.
                Err(_) => {}
            }
        }
    }
}

/// The descriptor is readable when a response has arrived.
impl AsFd for Echoes {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }
}
