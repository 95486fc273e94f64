//! The kernel's connection table, and the messages of its sync daemons (version 1).
//!
//! The master daemon sends a connection seconds late, and never to a backup that started later.
//! Latido fills these gaps by sending the table in the same format.
use super::{Forwarding, IpvsService, ServiceKey};
use socket2::{Domain, Socket, Type};
use std::fs::File;
use std::io::{self, BufRead, BufReader};
use std::net::{IpAddr, Ipv4Addr, SocketAddr};
use std::time::Duration;

/// The multicast group and port on which backup daemons listen.
pub const SYNC_GROUP: (Ipv4Addr, u16) = (Ipv4Addr::new(224, 0, 0, 81), 8848);
/// The size in bytes at which a message is sent. With one more entry, the message still fits an MTU
/// of 1,280.
const MESSAGE_BYTES: usize = 1100;
/// The pause after each message, so that the receiver's socket buffer does not overflow.
const PAUSE: Duration = Duration::from_micros(200);
/// `IP_VS_CONN_F_*`.
const NO_OUTPUT: u32 = 0x80;
const INACTIVE: u32 = 0x100;
const TEMPLATE: u32 = 0x1000;
const TCP: u8 = 6;
const UDP: u8 = 17;
const ESTABLISHED: u16 = 1;
const SYN_RECV: u16 = 3;
/// Represents all states in which no more data is transferred.
const CLOSE: u16 = 6;
/// An entry in `SYN_RECV` expires after 60 s, so an entry with fewer seconds left than this has
/// waited for at least a second.
const SYN_RECV_FRESH_S: u32 = 59;

/// The outcome of a TCP handshake.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Handshake {
    /// The client has responded to the server's reply.
    Completed,
    /// The client has not reacted for at least a second.
    Unanswered,
    /// It is too early to say, or the entry is not a TCP connection.
    Unknown,
}

/// An open connection, a UDP flow, or the persistence entry of a client.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IpvsConnection {
    /// The destination service. Only a persistence entry can have a firewall mark here.
    pub service: ServiceKey,
    /// The real server that handles the connection.
    pub server: SocketAddr,
    /// Whether the entry was synchronised from another director.
    pub synced: bool,
    protocol: u8,
    client: SocketAddr,
    destination: SocketAddr,
    state: u16,
    expires_s: u32,
}

impl IpvsConnection {
    /// Reads the table as the iterator advances, and omits closed connections.
    ///
    /// # Errors
    /// IPVS is not loaded.
    pub fn all() -> io::Result<impl Iterator<Item = IpvsConnection>> {
        Ok(IpvsConnection::read()?.filter(|entry| entry.state != CLOSE))
    }

    /// Every entry of the table, with the outcome of its handshake.
    ///
    /// # Errors
    /// IPVS is not loaded.
    pub fn handshakes() -> io::Result<impl Iterator<Item = (IpvsConnection, Handshake)>> {
        Ok(IpvsConnection::read()?.map(|entry| (entry, entry.handshake())))
    }

    /// Whether this is a persistence entry, which the kernel calls a template.
    pub fn is_persistence(&self) -> bool {
        self.client.port() == 0
    }

    fn handshake(&self) -> Handshake {
        match self.state {
            _ if self.protocol != TCP || self.is_persistence() => Handshake::Unknown,
            SYN_RECV if !self.synced && self.expires_s < SYN_RECV_FRESH_S => Handshake::Unanswered,
            SYN_RECV => Handshake::Unknown,
            _ => Handshake::Completed,
        }
    }

    fn read() -> io::Result<impl Iterator<Item = IpvsConnection>> {
        let lines = BufReader::new(File::open("/proc/thread-self/net/ip_vs_conn_sync")?).lines();
        Ok(lines.map_while(Result::ok).filter_map(|line| IpvsConnection::parse(&line)))
    }

    /// Parses a line of the table. Returns `None` for the heading, other protocols, expired entries
    /// and entries that mix address families.
    fn parse(line: &str) -> Option<IpvsConnection> {
        let mut words = line.split_ascii_whitespace();
        let protocol = words.next()?;
        let mut address = || {
            let (ip, port) = (words.next()?, words.next()?);
            let ipv4 = u32::from_str_radix(ip, 16).map(|bits| IpAddr::V4(bits.into())).ok();
            let ip = ipv4.or_else(|| ip.parse().ok())?;
            Some(SocketAddr::new(ip, u16::from_str_radix(port, 16).ok()?))
        };
        let (client, destination, server) = (address()?, address()?, address()?);
        let (protocol, service) = match (protocol, destination.ip()) {
            ("TCP", _) => (TCP, ServiceKey::Tcp(destination)),
            ("UDP", _) => (UDP, ServiceKey::Udp(destination)),
            ("IP", IpAddr::V4(mark)) => (0, ServiceKey::Mark(mark.into())),
            ("IP", IpAddr::V6(mark)) => (0, ServiceKey::Mark6((mark.to_bits() >> 96) as u32)),
            _ => return None,
        };
        let state = match words.next()? {
            "NONE" | "UDP" => 0,
            "ESTABLISHED" | "ASSURED" => ESTABLISHED,
            "SYN_RECV" => SYN_RECV,
            "FIN_WAIT" => 4,
            "CLOSE_WAIT" => 7,
            _ => CLOSE,
        };
        let synced = words.next()? == "SYNC";
        let expires_s = words.next()?.parse().ok().filter(|left| *left > 0)?;
        let entry = IpvsConnection {
            service,
            server,
            synced,
            protocol,
            client,
            destination,
            state,
            expires_s,
        };
        (server.is_ipv6() == client.is_ipv6()).then_some(entry)
    }

    /// Appends `struct ip_vs_sync_v4` or `ip_vs_sync_v6`.
    fn encode(&self, method: Forwarding, mark: u32, out: &mut Vec<u8>) {
        let mut flags = method as u32 | if method == Forwarding::Nat { 0 } else { NO_OUTPUT };
        if self.is_persistence() {
            flags |= TEMPLATE;
        } else if !matches!(self.state, ESTABLISHED | SYN_RECV) {
            flags |= INACTIVE;
        }
        let (is_ipv6, ends) = (self.client.is_ipv6(), [self.client, self.destination, self.server]);
        out.extend_from_slice(&[is_ipv6.into(), self.protocol, 0, if is_ipv6 { 72 } else { 36 }]);
        out.extend_from_slice(&flags.to_be_bytes());
        out.extend_from_slice(&self.state.to_be_bytes());
        ends.iter().for_each(|end| out.extend_from_slice(&end.port().to_be_bytes()));
        out.extend_from_slice([mark, self.expires_s].map(u32::to_be_bytes).as_flattened());
        for end in ends {
            match end.ip() {
                IpAddr::V4(ip) => out.extend_from_slice(&ip.octets()),
                IpAddr::V6(ip) => out.extend_from_slice(&ip.octets()),
            }
        }
    }
}

/// `struct ip_vs_sync_mesg`, followed by a body that starts with `count` connections.
pub(super) fn sync_message(id: u8, count: u8, body: &[u8]) -> Vec<u8> {
    const VERSION: u8 = 1;
    let [.., high, low] = (8 + body.len()).to_be_bytes();
    [&[0, id, high, low, count, VERSION, 0, 0], body].concat()
}

/// A sender of sync messages.
pub struct ConnectionSender {
    socket: Socket,
    id: u8,
    entries: Vec<u8>,
    count: u8,
    expires: bool,
}

impl ConnectionSender {
    /// Opens a sender to the backup daemons on `interface`. If `to_self` is set, this machine's
    /// backup daemon also receives the messages.
    ///
    /// # Errors
    /// The interface does not exist.
    pub fn open(interface: &str, id: u8, to_self: bool) -> io::Result<ConnectionSender> {
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None)?;
        socket.bind_device(Some(interface.as_bytes()))?;
        socket.set_multicast_loop_v4(to_self)?;
        socket.set_write_timeout(Some(Duration::from_secs(1)))?;
        Ok(ConnectionSender { socket, id, entries: Vec::new(), count: 0, expires: false })
    }

    /// Makes the sender deliver only to this machine, with entries that expire within a second.
    ///
    /// # Errors
    /// The kernel refuses the socket options.
    pub fn expire_locally(&mut self) -> io::Result<()> {
        self.expires = true;
        self.socket.set_multicast_loop_v4(true)?;
        self.socket.set_multicast_ttl_v4(0)
    }

    /// Queues a connection of this service.
    ///
    /// # Errors
    /// As for [`flush`](Self::flush).
    pub fn add(
        &mut self,
        entry: &IpvsConnection,
        service: &IpvsService,
        method: Forwarding,
    ) -> io::Result<()> {
        let mark = match service.key {
            ServiceKey::Mark(mark) | ServiceKey::Mark6(mark) => mark,
            ServiceKey::Tcp(_) | ServiceKey::Udp(_) => 0,
        };
        // The receiver uses this timeout whenever it renews the persistence entry.
        let persistence = service.persistence.filter(|_| entry.is_persistence());
        let expires_s =
            if self.expires { 1 } else { persistence.map_or(entry.expires_s, |it| it.seconds) };
        IpvsConnection { expires_s, ..*entry }.encode(method, mark, &mut self.entries);
        self.count += 1;
        if self.entries.len() < MESSAGE_BYTES { Ok(()) } else { self.flush() }
    }

    /// Sends the queued connections.
    ///
    /// # Errors
    /// The interface is down, or a firewall rejects the message.
    pub fn flush(&mut self) -> io::Result<()> {
        if self.count > 0 {
            let message = sync_message(self.id, std::mem::take(&mut self.count), &self.entries);
            self.entries.clear();
            self.socket.send_to(&message, &SocketAddr::from(SYNC_GROUP).into())?;
            std::thread::sleep(PAUSE);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::ipvs::Persistence;

    #[test]
    fn a_persistence_entry_is_sent_with_the_full_time() {
        let line = "TCP C0A80064 0000 C0A80014 0050 C0A8001F 0050 ASSURED LOCAL 7";
        let entry = IpvsConnection::parse(line).expect("an entry");
        let service = IpvsService {
            persistence: Some(Persistence { seconds: 600, prefix: 32 }),
            key: entry.service,
            scheduler: "rr".into(),
            flags: Default::default(),
            one_packet: false,
        };
        let socket = Socket::new(Domain::IPV4, Type::DGRAM, None).expect("a socket");
        let mut sender =
            ConnectionSender { socket, id: 0, entries: Vec::new(), count: 0, expires: false };
        sender.add(&entry, &service, Forwarding::Nat).expect("queued");
        assert_eq!(sender.entries[20..24], 600u32.to_be_bytes());
    }
}
