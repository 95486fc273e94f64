//! Links, addresses and routes of the network namespace in which the socket was opened.
//!
//! The daemon needs only a dozen rtnetlink(7) messages, so it has its own small codec.
//! [`NetlinkSocket`] makes synchronous requests, which take microseconds. [`NetlinkMonitor`]
//! receives change notifications.
mod address;
mod codec;
mod conntrack;
mod filter;
mod ipvs;
mod link;
mod monitor;
mod neighbour;
mod nftables;
mod route;
mod rule;
mod sockets;
mod table;
mod xfrm;

pub use address::{Flags, IfAddress, Lifetime, Scope};
pub use conntrack::{TranslatedTcp, forget_translations, translated_tcp};
pub use filter::{Hook, TcFilter};
pub use ipvs::{IpvsSocket, SyncDaemon, TableEdit};
pub use link::{Interface, Ipv4Setting, LinkKind, NamespaceRef, OperState};
pub use monitor::{IfName, NetChange, NetlinkMonitor};
pub(crate) use nftables::{NftHook, NftRule, NftStep, Nftables};
pub use route::KernelRoute;
pub use rule::RoutingRule;
pub use sockets::{TcpEnds, TcpSocket, tcp_connections, tcp_listeners, unfinished_tcp};
pub use table::{DropRoute, TableRoute};
pub use xfrm::{EspAssociation, EspKey, EspPolicy, EspSocket};

use codec::{NetlinkRequest, attributes, message, text, u32_at};
use latido_messages::{Message, msg};
use rustix::fd::{AsFd, AsRawFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::netlink::SocketAddrNetlink;
use rustix::net::{AddressFamily, Protocol, RecvFlags, SendFlags, SocketFlags, SocketType};
use std::time::Duration;
use std::{fmt, io};

const NLM_F_REQUEST: u16 = 0x1;
const NLM_F_ACK: u16 = 0x4;
const NLM_F_DUMP_INTR: u16 = 0x10;
const NLM_F_REPLACE: u16 = 0x100;
const NLM_F_EXCL: u16 = 0x200;
const NLM_F_DUMP: u16 = 0x300;
const NLM_F_CREATE: u16 = 0x400;
/// Set in a reply that includes the text and offset of an extended acknowledgement.
const NLM_F_ACK_TLVS: u16 = 0x200;
const NLMSG_ERROR: u16 = 2;
const NLMSG_DONE: u16 = 3;
const NLMSGERR_ATTR_MSG: u16 = 1;

/// The size of the receive buffer. The kernel splits its dumps to fit.
const BUFFER: usize = 16 * 1024;
/// A safety limit: the kernel normally answers immediately.
const ANSWER_TIMEOUT: Duration = Duration::from_secs(5);
/// The maximum number of attempts at a dump that is interrupted by changes.
const DUMP_ATTEMPTS: usize = 5;

/// The error for a request that the kernel rejected or never received.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct NetlinkError {
    message: Message,
    errno: Errno,
}

/// The result of a request.
pub type NetlinkResult<T> = std::result::Result<T, NetlinkError>;

impl NetlinkError {
    /// The error number, for callers that handle specific errors.
    pub fn errno(&self) -> Errno {
        self.errno
    }

    /// Its text, for translation.
    pub fn message(&self) -> Message {
        self.message.clone()
    }
}

impl fmt::Display for NetlinkError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(&self.message)
    }
}

impl std::error::Error for NetlinkError {
    /// Lets [`Message::from`] find the message inside an [`io::Error`].
    fn source(&self) -> Option<&(dyn std::error::Error + 'static)> {
        Some(&self.message)
    }
}

impl From<NetlinkError> for Message {
    fn from(error: NetlinkError) -> Self {
        error.message
    }
}

impl From<NetlinkError> for io::Error {
    fn from(error: NetlinkError) -> Self {
        io::Error::new(io::Error::from(error.errno).kind(), error)
    }
}

/// An errno and the kernel's extended error message.
struct KernelError {
    errno: Errno,
    kernel: String,
}

impl From<Errno> for KernelError {
    fn from(errno: Errno) -> Self {
        KernelError { errno, kernel: String::new() }
    }
}

impl KernelError {
    fn of(self, what: Message) -> NetlinkError {
        let mut message = msg!(netlink_failed, what, error = io::Error::from(self.errno));
        if !self.kernel.is_empty() {
            message = msg!(labelled, label = message, text = self.kernel);
        }
        if self.errno == Errno::PERM {
            message = msg!(netlink_not_permitted, why = message);
        }
        NetlinkError { message, errno: self.errno }
    }
}

/// A socket for synchronous requests. Each call waits for the kernel's reply.
pub struct NetlinkSocket {
    fd: OwnedFd,
    sequence: u32,
    buffer: Box<[u8; BUFFER]>,
}

impl NetlinkSocket {
    /// Opens a socket, which stays bound to the calling thread's current network namespace.
    ///
    /// # Errors
    /// The socket cannot be created.
    pub fn open() -> io::Result<Self> {
        Self::of(None)
    }

    /// Opens a socket of the given netlink family. `None` selects `NETLINK_ROUTE`.
    fn of(protocol: Option<Protocol>) -> io::Result<Self> {
        let fd = open_socket(protocol, SocketFlags::CLOEXEC, 0)?;
        rustix::net::sockopt::set_socket_timeout(
            &fd,
            rustix::net::sockopt::Timeout::Recv,
            Some(ANSWER_TIMEOUT),
        )?;
        Ok(NetlinkSocket { fd, sequence: 0, buffer: Box::new([0; BUFFER]) })
    }

    /// Sends a request and passes each reply message to `each` until the kernel acknowledges the
    /// request. Returns `Ok(false)` if the data changed during a dump.
    fn exchange(
        &mut self,
        request: &mut NetlinkRequest,
        mut each: impl FnMut(u16, &[u8]),
    ) -> std::result::Result<bool, KernelError> {
        let bytes = request.finish(self.next_sequence()).ok_or(Errno::MSGSIZE)?;
        self.transact(bytes, &mut each)
    }

    fn next_sequence(&mut self) -> u32 {
        self.sequence = self.sequence.wrapping_add(1);
        self.sequence
    }

    /// Like [`Self::exchange`], for encoded messages that carry the current sequence number.
    fn transact(
        &mut self,
        bytes: &[u8],
        each: &mut dyn FnMut(u16, &[u8]),
    ) -> std::result::Result<bool, KernelError> {
        let kernel = SocketAddrNetlink::new(0, 0);
        retry(|| rustix::net::sendto(&self.fd, bytes, SendFlags::empty(), &kernel))?;
        let mut consistent = true;
        loop {
            let buffer = &mut self.buffer[..];
            let (_, length) =
                retry(|| rustix::net::recv(&self.fd, &mut *buffer, RecvFlags::TRUNC))?;
            let mut rest = self.buffer.get(..length).ok_or(Errno::MSGSIZE)?;
            while let Some((message, next)) = message(rest) {
                rest = next;
                if message.sequence != self.sequence {
                    continue; // the late answer to a request that was given up
                }
                consistent &= message.flags & NLM_F_DUMP_INTR == 0;
                match message.kind {
                    NLMSG_ERROR | NLMSG_DONE => {
                        return decode_status(&message).map(|()| consistent);
                    }
                    kind => each(kind, message.payload),
                }
            }
        }
    }

    /// Sends a request whose only reply is an acknowledgement.
    fn command(
        &mut self,
        mut request: NetlinkRequest,
        what: impl FnOnce() -> Message,
    ) -> NetlinkResult<()> {
        self.exchange(&mut request, |_, _| ()).map(|_| ()).map_err(|failure| failure.of(what()))
    }

    /// Requests a dump, and retries if the tables change while they are being read.
    fn dump<T>(
        &mut self,
        kind: u16,
        header: &[u8],
        what: fn() -> Message,
        read: impl Fn(u16, &[u8]) -> Option<T>,
    ) -> NetlinkResult<Vec<T>> {
        for _ in 0..DUMP_ATTEMPTS {
            let mut found = Vec::new();
            let mut request = NetlinkRequest::new(kind, NLM_F_DUMP);
            request.put(header);
            let consistent = self
                .exchange(&mut request, |kind, payload| found.extend(read(kind, payload)))
                .map_err(|failure| failure.of(what()))?;
            if consistent {
                return Ok(found);
            }
        }
        Err(KernelError::from(Errno::AGAIN).of(what()))
    }
}

impl AsFd for NetlinkSocket {
    fn as_fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }
}

/// Decodes the status in an `NLMSG_ERROR` or `NLMSG_DONE` message.
fn decode_status(message: &codec::NetlinkMessage<'_>) -> std::result::Result<(), KernelError> {
    let code = u32_at(message.payload, 0).unwrap_or(0) as i32;
    if code == 0 {
        return Ok(());
    }
    // `NLMSG_ERROR` includes the header of the original request, but `NLMSG_DONE` does not.
    let skip = if message.kind == NLMSG_ERROR { 4 + codec::HEADER } else { 4 };
    let mut kernel = String::new();
    if message.flags & NLM_F_ACK_TLVS != 0 {
        let tlvs = message.payload.get(skip..).unwrap_or(&[]);
        kernel = attributes(tlvs)
            .find(|(kind, _)| *kind == NLMSGERR_ATTR_MSG)
            .map(|(_, words)| text(words))
            .unwrap_or_default();
    }
    Err(KernelError { errno: Errno::from_raw_os_error(code.wrapping_neg()), kernel })
}

/// Retries `call` if a signal interrupts it.
fn retry<T>(mut call: impl FnMut() -> rustix::io::Result<T>) -> rustix::io::Result<T> {
    loop {
        match call() {
            Err(Errno::INTR) => {}
            result => return result,
        }
    }
}

/// A bound netlink socket that is a member of `groups` (`RTMGRP_*`).
fn open_socket(protocol: Option<Protocol>, flags: SocketFlags, groups: u32) -> io::Result<OwnedFd> {
    let fd = rustix::net::socket_with(AddressFamily::NETLINK, SocketType::RAW, flags, protocol)?;
    // Ask for extended error messages, without a copy of the request.
    for option in [libc::NETLINK_EXT_ACK, libc::NETLINK_CAP_ACK] {
        set_option(&fd, option);
    }
    rustix::net::bind(&fd, &SocketAddrNetlink::new(0, groups))?;
    Ok(fd)
}

/// Enables a netlink option, ignoring errors from older kernels.
#[allow(unsafe_code)]
fn set_option(fd: &OwnedFd, option: libc::c_int) {
    let on: libc::c_int = 1;
    // SAFETY: the descriptor is open, and the pointer and length describe a live `c_int`.
    unsafe {
        libc::setsockopt(
            fd.as_raw_fd(),
            libc::SOL_NETLINK,
            option,
            std::ptr::from_ref(&on).cast(),
            size_of::<libc::c_int>() as libc::socklen_t,
        );
    }
}

#[cfg(test)]
mod tests;
