//! Changes of interfaces and addresses, as the kernel reports them.
use super::address::{IFADDRMSG, RTM_DELADDR, RTM_NEWADDR, identity};
use super::codec::{NetlinkMessage, attributes, message, u32_at};
use super::link::{
    IFF_LOWER_UP, IFF_UP, IFINFOMSG, IFLA_IFNAME, NAME_MAX, RTM_DELLINK, RTM_NEWLINK,
};
use super::route::{RTM_NEWROUTE, RTMSG};
use super::rule::{RTM_DELRULE, RTM_NEWRULE};
use super::table::RTM_DELROUTE;
use super::{BUFFER, open_socket};
use rustix::fd::{AsFd, BorrowedFd, OwnedFd};
use rustix::io::Errno;
use rustix::net::{RecvFlags, SocketFlags};
use std::net::IpAddr;
use std::{fmt, io};

/// `RTMGRP_LINK`.
const LINKS: u32 = 0x1;
/// `RTMGRP_IPV4_IFADDR | RTMGRP_IPV6_IFADDR`.
const ADDRESSES: u32 = 0x10 | 0x100;
/// `RTMGRP_IPV4_ROUTE | RTMGRP_IPV4_RULE | RTMGRP_IPV6_ROUTE`, and `RTNLGRP_IPV6_RULE`.
const ROUTING: u32 = 0x40 | 0x80 | 0x400 | 1 << 18;

/// A network change reported by the kernel.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum NetChange {
    /// An interface changed. The fields give its current state.
    Link {
        /// The interface index.
        index: u32,
        /// The interface name.
        name: IfName,
        /// Has a carrier; see [`Interface::carrier`](super::Interface::carrier).
        carrier: bool,
        /// Whether the interface is administratively up.
        up: bool,
        /// Whether the interface was removed or moved to another namespace.
        gone: bool,
    },
    /// An address was added, changed or removed.
    Address {
        /// Index of its interface.
        index: u32,
        /// The address.
        address: IpAddr,
        /// Prefix length.
        prefix: u8,
        /// True if the address was added or changed, false if it was removed.
        added: bool,
        /// The port id of the netlink socket that made the change, which is the PID for a process's
        /// first socket. 0 means the kernel.
        by: u32,
    },
    /// Changes were lost because the socket's buffer overflowed. Query the current state with a
    /// [`NetlinkSocket`](super::NetlinkSocket).
    Overrun,
}

/// Name of an interface.
#[derive(Clone, Copy, Default, PartialEq, Eq)]
pub struct IfName {
    bytes: [u8; NAME_MAX],
    len: u8,
}

impl IfName {
    fn new(bytes: &[u8]) -> Self {
        let mut name = IfName::default();
        let end = bytes.iter().position(|byte| *byte == 0).unwrap_or(bytes.len()).min(NAME_MAX);
        name.bytes[..end].copy_from_slice(&bytes[..end]);
        name.len = end as u8;
        name
    }

    /// Returns the name, or `?` if it is not valid UTF-8.
    pub fn as_str(&self) -> &str {
        std::str::from_utf8(&self.bytes[..usize::from(self.len)]).unwrap_or("?")
    }
}

impl fmt::Debug for IfName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        self.as_str().fmt(f)
    }
}

impl fmt::Display for IfName {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        f.write_str(self.as_str())
    }
}

/// A non-blocking socket that receives the link and address changes in its namespace.
#[derive(Debug)]
pub struct NetlinkMonitor {
    fd: OwnedFd,
    buffer: Box<[u8; BUFFER]>,
    /// The unread part of the buffer is `at..end`.
    at: usize,
    end: usize,
}

impl NetlinkMonitor {
    /// Starts listening in the calling thread's network namespace. Query the current state *after*
    /// this call, so that no change is missed.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn open() -> io::Result<Self> {
        Self::of(LINKS | ADDRESSES)
    }

    /// Like [`NetlinkMonitor::open`], but reports only interface changes.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn links_only() -> io::Result<Self> {
        Self::of(LINKS)
    }

    /// Like [`NetlinkMonitor::open`], for links and routing. Changes to rules, default routes and
    /// an address's local route are reported as [`NetChange::Overrun`], without details. Address
    /// renewals are not reported.
    ///
    /// # Errors
    /// Any error from the kernel.
    pub fn routing() -> io::Result<Self> {
        Self::of(LINKS | ROUTING)
    }

    fn of(groups: u32) -> io::Result<Self> {
        let fd = open_socket(None, SocketFlags::CLOEXEC | SocketFlags::NONBLOCK, groups)?;
        Ok(NetlinkMonitor { fd, buffer: Box::new([0; BUFFER]), at: 0, end: 0 })
    }

    /// A descriptor that is readable when notifications are pending.
    pub fn fd(&self) -> BorrowedFd<'_> {
        self.fd.as_fd()
    }

    /// Returns the next pending change, if any, without blocking or allocating.
    #[allow(clippy::should_implement_trait)] // it may have more later: not an ended iterator
    pub fn next(&mut self) -> Option<NetChange> {
        loop {
            while let Some((message, rest)) = message(&self.buffer[self.at..self.end]) {
                self.at = self.end - rest.len();
                if let Some(change) = parse(&message) {
                    return Some(change);
                }
            }
            (self.at, self.end) = (0, 0);
            match rustix::net::recv(&self.fd, &mut self.buffer[..], RecvFlags::TRUNC) {
                Ok((_, length)) if length > BUFFER => return Some(NetChange::Overrun),
                Ok((_, length)) => self.end = length,
                Err(Errno::INTR) => {}
                Err(Errno::NOBUFS) => return Some(NetChange::Overrun),
                Err(_) => return None,
            }
        }
    }
}

fn parse(message: &NetlinkMessage<'_>) -> Option<NetChange> {
    let payload = message.payload;
    match message.kind {
        // Only AF_UNSPEC: with AF_BRIDGE, RTM_DELLINK means that a port left its bridge.
        RTM_NEWLINK | RTM_DELLINK if *payload.first()? == 0 => {
            let flags = u32_at(payload, 8)?;
            let name = attributes(payload.get(IFINFOMSG..)?)
                .find(|(kind, _)| *kind == IFLA_IFNAME)
                .map_or_else(IfName::default, |(_, name)| IfName::new(name));
            let gone = message.kind == RTM_DELLINK;
            Some(NetChange::Link {
                index: u32_at(payload, 4)?,
                name,
                carrier: !gone && flags & IFF_LOWER_UP != 0,
                up: !gone && flags & IFF_UP != 0,
                gone,
            })
        }
        RTM_NEWADDR | RTM_DELADDR if payload.len() >= IFADDRMSG => Some(NetChange::Address {
            index: u32_at(payload, 4)?,
            address: identity(payload)?,
            prefix: *payload.get(1)?,
            added: message.kind == RTM_NEWADDR,
            by: message.port,
        }),
        RTM_NEWRULE | RTM_DELRULE => Some(NetChange::Overrun),
        RTM_NEWROUTE | RTM_DELROUTE => {
            let header = payload.first_chunk::<RTMSG>()?;
            (header[1] == 0 || header[7] == libc::RTN_LOCAL).then_some(NetChange::Overrun)
        }
        _ => None,
    }
}
