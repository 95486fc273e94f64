//! The entries of the IPVS table, and their text in the format of `ipvsadm -Sn`.
use std::fmt;
use std::net::{Ipv4Addr, SocketAddr};

/// The key that identifies a virtual service by the packets that it receives.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum ServiceKey {
    /// TCP to this address and port. With persistence, port 0 matches every port.
    Tcp(SocketAddr),
    /// Like `Tcp`, for UDP.
    Udp(SocketAddr),
    /// IPv4 packets with this firewall mark.
    Mark(u32),
    /// IPv6 packets with this firewall mark.
    Mark6(u32),
}

impl ServiceKey {
    /// The address and port; `None` for a firewall mark.
    pub fn listen(self) -> Option<SocketAddr> {
        match self {
            ServiceKey::Tcp(listen) | ServiceKey::Udp(listen) => Some(listen),
            ServiceKey::Mark(_) | ServiceKey::Mark6(_) => None,
        }
    }

    /// The port; 0 for a firewall mark.
    pub fn port(self) -> u16 {
        self.listen().map_or(0, |listen| listen.port())
    }

    /// Whether the service receives IPv6 packets.
    pub fn is_ipv6(self) -> bool {
        matches!(self, ServiceKey::Mark6(_)) || self.listen().is_some_and(|it| it.is_ipv6())
    }

    /// The length of the service's addresses, in bits.
    pub fn address_bits(self) -> u8 {
        if self.is_ipv6() { 128 } else { 32 }
    }

    /// The inverse of `to_string`.
    pub fn parse(text: &str) -> Option<ServiceKey> {
        match text.split_once(' ')? {
            ("tcp", listen) => listen.parse().ok().map(ServiceKey::Tcp),
            ("udp", listen) => listen.parse().ok().map(ServiceKey::Udp),
            ("fwmark", mark) => mark.parse().ok().map(ServiceKey::Mark),
            ("fwmark6", mark) => mark.parse().ok().map(ServiceKey::Mark6),
            _ => None,
        }
    }

    fn options(self) -> String {
        match self {
            ServiceKey::Tcp(listen) => format!("-t {listen}"),
            ServiceKey::Udp(listen) => format!("-u {listen}"),
            ServiceKey::Mark(mark) => format!("-f {mark}"),
            ServiceKey::Mark6(mark) => format!("-f {mark} -6"),
        }
    }
}

/// Formats the key like `tcp 192.168.0.20:80` or `fwmark 7`. Reports and metrics use this as the
/// service's name.
impl fmt::Display for ServiceKey {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            ServiceKey::Tcp(listen) => write!(f, "tcp {listen}"),
            ServiceKey::Udp(listen) => write!(f, "udp {listen}"),
            ServiceKey::Mark(mark) => write!(f, "fwmark {mark}"),
            ServiceKey::Mark6(mark) => write!(f, "fwmark6 {mark}"),
        }
    }
}

/// How packets are forwarded to a real server. The discriminants are the kernel's values.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Forwarding {
    /// The destination is rewritten. Replies must return through the director.
    Nat = 0,
    /// Packets are encapsulated (IP in IP).
    Tunnel = 2,
    /// Packets are sent unchanged to the server's MAC address.
    Direct = 3,
}

impl Forwarding {
    /// Every method.
    pub const ALL: [Forwarding; 3] = [Forwarding::Direct, Forwarding::Nat, Forwarding::Tunnel];

    /// The method's name in `latido.toml` and in reports.
    pub fn word(self) -> &'static str {
        match self {
            Forwarding::Nat => "nat",
            Forwarding::Tunnel => "tunnel",
            Forwarding::Direct => "direct",
        }
    }
}

/// The three flags whose meaning depends on the scheduler.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct SchedulerFlags(pub [bool; 3]);

impl SchedulerFlags {
    /// The names of the three flags for a scheduler.
    pub fn names(scheduler: &str) -> [&'static str; 3] {
        match scheduler {
            "sh" => ["sh-fallback", "sh-port", "flag-3"],
            "mh" => ["mh-fallback", "mh-port", "flag-3"],
            _ => ["flag-1", "flag-2", "flag-3"],
        }
    }

    /// Sets a flag by name. Returns false if the scheduler has no such flag.
    pub fn set(&mut self, scheduler: &str, name: &str) -> bool {
        let find = |scheduler| Self::names(scheduler).iter().position(|known| *known == name);
        find(scheduler).or(find("")).map(|place| self.0[place] = true).is_some()
    }

    /// The names of the flags that are set.
    pub fn words(self, scheduler: &str) -> Vec<&'static str> {
        let all = Self::names(scheduler).into_iter().zip(self.0);
        all.filter_map(|(name, is_set)| is_set.then_some(name)).collect()
    }
}

/// Persistence settings, which send a client's new connections to the server that it used before.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Persistence {
    /// The persistence timeout.
    pub seconds: u32,
    /// Clients whose addresses share this many leading bits count as one.
    pub prefix: u8,
}

impl Persistence {
    /// The prefix as an IPv4 netmask.
    pub(crate) fn netmask(self) -> Ipv4Addr {
        crate::subnet::subnet_v4(Ipv4Addr::UNSPECIFIED, self.prefix).netmask()
    }
}

/// A virtual service.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct IpvsService {
    /// The packets that the service receives.
    pub key: ServiceKey,
    /// The scheduler's name, such as `wlc`.
    pub scheduler: String,
    /// The scheduler's flags.
    pub flags: SchedulerFlags,
    /// The persistence settings, or `None` to schedule each connection separately.
    pub persistence: Option<Persistence>,
    /// Each UDP datagram is scheduled separately.
    pub one_packet: bool,
}

impl IpvsService {
    /// A service without flags and persistence.
    pub fn new(key: ServiceKey, scheduler: &str) -> IpvsService {
        let (scheduler, flags) = (scheduler.to_owned(), SchedulerFlags::default());
        IpvsService { key, scheduler, flags, persistence: None, one_packet: false }
    }

    /// Whether the scheduler chooses the server by a hash of the client's address.
    pub fn hashes_source(&self) -> bool {
        matches!(&*self.scheduler, "sh" | "mh")
    }

    /// Formats the service as a line of `ipvsadm -Sn`.
    pub fn line(&self) -> String {
        let mut line = format!("-A {} -s {}", self.key.options(), self.scheduler);
        if let Some(persistence) = self.persistence {
            line += &format!(" -p {}", persistence.seconds);
            match persistence.prefix {
                all if all == self.key.address_bits() => {}
                prefix if self.key.is_ipv6() => line += &format!(" -M {prefix}"),
                _ => line += &format!(" -M {}", persistence.netmask()),
            }
        }
        if self.one_packet {
            line += " -o";
        }
        if self.flags != SchedulerFlags::default() {
            line += &format!(" -b {}", self.flags.words(&self.scheduler).join(","));
        }
        line + "\n"
    }
}

/// A real server of a virtual service.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct IpvsServer {
    /// The server's address and port. The port can differ from the service's only with NAT.
    pub address: SocketAddr,
    /// How packets are forwarded to the server.
    pub method: Forwarding,
    /// The server's share of new connections. With weight 0 it gets none.
    pub weight: u32,
    /// The connection count at which the server gets no new connections, or 0 for no limit.
    pub max_connections: u32,
    /// After reaching the limit, it gets new connections again below this number; 0: three quarters
    /// of the limit.
    pub resume_connections: u32,
}

impl IpvsServer {
    /// A server of weight 1 without a connection limit.
    pub fn new(address: SocketAddr, method: Forwarding) -> IpvsServer {
        IpvsServer { address, method, weight: 1, max_connections: 0, resume_connections: 0 }
    }

    /// Formats the server as a line of `ipvsadm -Sn`, which omits the connection limits.
    pub fn line(&self, service: ServiceKey) -> String {
        let (method, tunnel) = match self.method {
            Forwarding::Nat => ('m', ""),
            Forwarding::Tunnel => ('i', " --tun-type ipip"),
            Forwarding::Direct => ('g', ""),
        };
        let IpvsServer { address, weight, .. } = self;
        format!("-a {} -r {address} -{method} -w {weight}{tunnel}\n", service.options())
    }
}

/// The kernel's counters for a real server.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct TrafficCounts {
    /// Opening and established TCP connections.
    pub active: u32,
    /// Closing and closed TCP connections, and UDP flows.
    pub inactive: u32,
    /// Connections scheduled since the server was added.
    pub connections: u64,
    /// Bytes from clients since the server was added.
    pub bytes_in: u64,
    /// Bytes to clients since the server was added. The director sees them only with NAT.
    pub bytes_out: u64,
}
