//! Frame transport: one socket or serial port for each configured link.
//!
//! An [`Opener`] opens links in its own threads and returns [`Port`]s. The engine owns them, polls
//! them with epoll, and returns lost ones. An open [`Port`] never blocks or allocates, and this
//! module does not interpret frames.
//!
#![cfg_attr(doc, doc = include_str!("serial.md"))]
//!
#![cfg_attr(doc, doc = include_str!("ethernet.md"))]
mod arp_refresh;
mod bus;
mod ethernet;
mod modem_lines;
mod opener;
mod ports;
mod serial;
mod serial_reader;
mod serial_settings;
mod turn;
mod udp;
mod witness_board;

#[cfg(test)]
mod tests;

pub use modem_lines::LinesSeen;
pub use opener::Opener;
pub use ports::Ports;
pub use witness_board::BoardCable;

use latido_config::Medium;
use latido_core::limits::FRAME_MAX;
use latido_messages::Message;
use latido_platform::filter::HeaderFilter;
use rustix::fd::BorrowedFd;
use rustix::io::Errno;
use std::fmt;
use std::net::SocketAddr;

/// One open link.
#[derive(Debug)]
pub struct Port {
    kind: PortKind,
    tally: PortCounters,
}

// The variants are boxed so that this enum is only two words, and cheap to move through channels
// and tables.
#[derive(Debug)]
enum PortKind {
    Udp(Box<udp::Udp>),
    Ethernet(Box<ethernet::Ethernet>),
    Serial(Box<serial::Serial>),
}

/// The result of [`Port::receive`].
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Received {
    /// A frame of this length is at the start of the buffer.
    Frame(usize),
    /// No input is pending; the descriptor becomes readable when more arrives.
    Nothing,
    /// The peer's modem lines have dropped (false) or are all up again (true). Frames may also be
    /// pending.
    Lines(bool),
    /// The link is lost: pass the port to [`Opener::reopen`].
    Lost(LossCause),
}

/// The result of sending a frame.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[must_use]
pub enum Sent {
    /// The kernel has accepted the frame for at least one peer.
    Done,
    /// The frame was not sent. A serial link queues it until there is room or a newer frame
    /// replaces it. Other links drop it, because the next frame supersedes it.
    Busy,
    /// The link is lost: pass the port to [`Opener::reopen`].
    Lost(LossCause),
}

/// Why a link was lost.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum LossCause {
    /// The network interface was removed, renamed or recreated, or (for raw Ethernet) its MAC
    /// address changed.
    Interface,
    /// The serial line hung up because the adapter was unplugged.
    HangUp,
    /// The kernel reports this error.
    Failed(Errno),
}

impl fmt::Display for LossCause {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            LossCause::Interface => f.write_str("interface disappeared"),
            LossCause::HangUp => f.write_str("device disappeared (unplugged?)"),
            LossCause::Failed(error) => write!(f, "{error}"),
        }
    }
}

/// A port's counters since it was opened.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct PortCounters {
    /// Frames received.
    pub received: u64,
    /// Frames handed to the kernel.
    pub sent: u64,
    /// Frames not sent because the line or buffer was full, or the kernel refused them.
    pub busy: u64,
    /// The last send error, such as no route or a firewall.
    pub refusal: Option<Errno>,
    /// Serial: byte sequences that were not frames. Other links: packets that the filter should
    /// have dropped.
    pub damaged: u64,
}

/// A user-facing explanation of why a link cannot be opened.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct OpenError {
    /// The link's name.
    pub link: String,
    /// The cause.
    pub why: String,
    /// The suggested fix.
    pub fix: String,
    /// The cause and the fix as one message.
    pub message: Message,
}

impl fmt::Display for OpenError {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "link {}: {}; {}", self.link, self.why, self.fix)
    }
}

impl std::error::Error for OpenError {}

/// Returns an error if `link` uses raw Ethernet and its interface is unsuitable for that. Does not
/// open the link.
pub fn unsuitable(link: &latido_config::Link) -> Option<OpenError> {
    let Medium::Ethernet { interface, .. } = &link.medium else { return None };
    ethernet::suitable(interface).err().map(|obstacle| obstacle.of(link))
}

/// An [`OpenError`] without the link's name.
struct OpenFailure {
    why: Message,
    fix: Message,
}

impl OpenFailure {
    fn new(why: Message, fix: Message) -> Self {
        OpenFailure { why, fix }
    }

    fn of(self, link: &latido_config::Link) -> OpenError {
        let message = Message::join([&self.why, &self.fix], "; ");
        OpenError { link: link.name.clone(), why: self.why.into(), fix: self.fix.into(), message }
    }
}

impl Port {
    /// Opens a link. Resolves the peers' host names if necessary, which may block for seconds.
    ///
    /// The kernel drops datagrams whose header does not match `filter`.
    pub fn open(link: &latido_config::Link, filter: &HeaderFilter) -> Result<Port, OpenError> {
        Self::open_to(link, filter, &udp::Resolved::of(link), None)
    }

    /// Opens a link whose peers are already resolved. `priority` applies to its helper thread.
    fn open_to(
        link: &latido_config::Link,
        filter: &HeaderFilter,
        peers: &udp::Resolved,
        priority: Option<u8>,
    ) -> Result<Port, OpenError> {
        let kind = match &link.medium {
            Medium::Broadcast { interface, port } => {
                udp::Udp::broadcast(interface, *port, filter).map(Box::new).map(PortKind::Udp)
            }
            Medium::Multicast { interface, port, group, ttl } => {
                udp::Udp::multicast(interface, *port, *group, *ttl, filter)
                    .map(Box::new)
                    .map(PortKind::Udp)
            }
            Medium::Unicast { interface, port, .. } => {
                udp::Udp::unicast(interface, *port, peers, filter).map(Box::new).map(PortKind::Udp)
            }
            Medium::Ethernet { interface, vlan, peers, ethertype } => {
                let place =
                    ethernet::EthernetSpec { interface, vlan: *vlan, ethertype: *ethertype };
                ethernet::Ethernet::open(&place, peers, filter)
                    .map(Box::new)
                    .map(PortKind::Ethernet)
            }
            Medium::Serial { device, baud, line } => {
                serial::Serial::open(device, *baud, line, priority)
                    .map(Box::new)
                    .map(PortKind::Serial)
            }
        };
        match kind {
            Ok(kind) => Ok(Port { kind, tally: PortCounters::default() }),
            Err(obstacle) => Err(obstacle.of(link)),
        }
    }

    /// A descriptor for epoll that is readable (level-triggered) whenever [`Port::receive`] should
    /// be called.
    pub fn fd(&self) -> BorrowedFd<'_> {
        match &self.kind {
            PortKind::Udp(udp) => udp.fd(),
            PortKind::Ethernet(ethernet) => ethernet.fd(),
            PortKind::Serial(serial) => serial.fd(),
        }
    }

    /// Receives one frame, if available. Call this until it returns no frame or the event loop's
    /// limit per round is reached. On a serial link, this also flushes the queued frame.
    pub fn receive(&mut self, buffer: &mut [u8; FRAME_MAX]) -> Received {
        let received = match &mut self.kind {
            PortKind::Udp(udp) => udp.receive(buffer, &mut self.tally),
            PortKind::Ethernet(ethernet) => ethernet.receive(buffer, &mut self.tally),
            PortKind::Serial(serial) => serial.receive(buffer, &mut self.tally),
        };
        if let Received::Frame(_) = received {
            self.tally.received += 1;
        }
        received
    }

    /// The source address of the last UDP frame.
    pub fn source(&self) -> Option<SocketAddr> {
        match &self.kind {
            PortKind::Udp(udp) => udp.source(),
            PortKind::Ethernet(_) | PortKind::Serial(_) => None,
        }
    }

    /// The source MAC address of the last raw Ethernet frame. Call before sending the next frame.
    pub fn source_mac(&self) -> Option<[u8; 6]> {
        match &self.kind {
            PortKind::Ethernet(ethernet) => ethernet.source(),
            PortKind::Udp(_) | PortKind::Serial(_) => None,
        }
    }

    /// Sends one frame, at most [`FRAME_MAX`] bytes.
    pub fn send(&mut self, frame: &[u8]) -> Sent {
        match &mut self.kind {
            PortKind::Udp(udp) => udp.send(frame, &mut self.tally),
            PortKind::Ethernet(ethernet) => ethernet.send(frame, &mut self.tally),
            PortKind::Serial(serial) => serial.send(frame, &mut self.tally),
        }
    }

    /// Whether a frame is queued (serial only). Informational: [`Port::fd`] becomes readable when
    /// the line has room again.
    pub fn wants_write(&self) -> bool {
        match &self.kind {
            PortKind::Udp(_) | PortKind::Ethernet(_) => false,
            PortKind::Serial(serial) => serial.wants_write(),
        }
    }

    /// Sends as much queued data as fits. [`Port::receive`] also does this.
    pub fn flush(&mut self) -> Sent {
        match &mut self.kind {
            PortKind::Udp(_) | PortKind::Ethernet(_) => Sent::Done,
            PortKind::Serial(serial) => serial.flush(&mut self.tally),
        }
    }

    /// Whether this port is a serial line.
    pub fn is_serial(&self) -> bool {
        matches!(self.kind, PortKind::Serial(_))
    }

    /// The speed of a serial line in bit/s. Each byte takes ten bits.
    pub fn bits_per_second(&self) -> Option<u32> {
        match &self.kind {
            PortKind::Udp(_) | PortKind::Ethernet(_) => None,
            PortKind::Serial(serial) => Some(serial.baud()),
        }
    }

    /// The state of the peer's modem lines; `None` if absent or not monitored.
    pub fn lines(&self) -> Option<LinesSeen> {
        match &self.kind {
            PortKind::Udp(_) | PortKind::Ethernet(_) => None,
            PortKind::Serial(serial) => serial.lines(),
        }
    }

    /// Whether the interface or device is still the one that was opened. Call this after a netlink
    /// event and every few seconds, because a socket on a removed interface reports no error until
    /// it sends.
    pub fn still_valid(&self) -> bool {
        match &self.kind {
            PortKind::Udp(udp) => udp.still_valid(),
            PortKind::Ethernet(ethernet) => ethernet.still_valid(),
            PortKind::Serial(serial) => serial.still_valid(),
        }
    }

    /// The counters since the port was opened.
    pub fn tally(&self) -> PortCounters {
        self.tally
    }

    /// Closes the port and discards unsent output, which would block on a stuck line.
    fn discard(mut self) {
        if let PortKind::Serial(serial) = &mut self.kind {
            serial.forget_output();
        }
    }
}
