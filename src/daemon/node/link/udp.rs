//! UDP links (broadcast, multicast or unicast) over IPv4 and IPv6. Each is bound to one interface.
use super::{LossCause, OpenFailure, PortCounters, Received, Sent, arp_refresh};
use latido_config::Medium;
use latido_core::limits::FRAME_MAX;
use latido_messages::msg;
use latido_platform::filter::{Cast, HeaderFilter};
use latido_platform::host_names;
use latido_platform::local_addresses;
use rustix::fd::{AsFd, BorrowedFd};
use rustix::io::Errno;
use rustix::net::{RecvFlags, SendFlags, netdevice, sockopt};
use socket2::{Domain, InterfaceIndexOrAddress, Protocol, Socket, Type};
use std::io;
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, SocketAddrV6};

/// Bytes that the kernel may queue while the engine is stalled: hundreds of heartbeats.
pub(super) const RECEIVE_BUFFER: usize = 1 << 20;
/// DSCP CS6, network control (RFC 4594 §3.2); Wi-Fi maps it to its highest access category.
const TRAFFIC_CLASS: u32 = 0xC0;
/// `SO_PRIORITY` for the local interface's queue; 7 would need CAP_NET_ADMIN.
pub(super) const PRIORITY: u32 = 6;

/// An open UDP link.
#[derive(Debug)]
pub(super) struct Udp {
    socket: Socket,
    interface: String,
    index: u32,
    /// The destinations of every frame.
    to: Vec<SocketAddr>,
    /// The source of the last frame received.
    from: Option<SocketAddr>,
}

/// The resolved addresses of a unicast link's peers.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) struct Resolved {
    /// Peer addresses, excluding this machine's own.
    pub(super) peers: Vec<IpAddr>,
    /// Names that currently do not resolve.
    pub(super) unknown: Vec<String>,
    /// The list contains an IPv4 address, possibly our own.
    v4: bool,
    /// The list contains an IPv6 address, possibly our own.
    v6: bool,
}

impl Resolved {
    /// Resolves the peers of `link`. The result is empty unless it is a unicast link.
    pub(super) fn of(link: &latido_config::Link) -> Self {
        match &link.medium {
            Medium::Unicast { interface, peers, .. } => resolve(interface, peers),
            Medium::Broadcast { .. }
            | Medium::Multicast { .. }
            | Medium::Ethernet { .. }
            | Medium::Serial { .. } => Self::default(),
        }
    }

    /// Keeps the addresses from `before` while any name does not resolve: a DNS outage must not
    /// take a link down.
    pub(super) fn keep_known(&mut self, before: &Self) {
        if self.unknown.is_empty() {
            return;
        }
        for &peer in &before.peers {
            if !self.peers.contains(&peer) {
                self.peers.push(peer);
            }
        }
        self.v4 |= before.v4;
        self.v6 |= before.v6;
        self.peers.sort();
    }
}

/// Resolves `peers`. Blocks for seconds if a name server does not respond.
///
/// If a name has addresses of both families, IPv4 is used, as in Heartbeat. `interface` determines
/// whether a loopback address counts as this machine's own.
fn resolve(interface: &str, peers: &[String]) -> Resolved {
    // If listing the local addresses fails, skip no peer: sending frames to ourselves is harmless.
    let own = local_addresses::addresses().unwrap_or_default();
    let mut resolved = Resolved::default();
    for peer in peers {
        let mut found = lookup(peer);
        found.sort_by_key(|address| address.is_ipv6());
        let Some(&address) = found.first() else {
            resolved.unknown.push(peer.clone());
            continue;
        };
        resolved.v4 |= address.is_ipv4();
        resolved.v6 |= address.is_ipv6();
        let mine = own.contains(&address) || (address.is_loopback() && interface != "lo");
        if !mine && !resolved.peers.contains(&address) {
            resolved.peers.push(address);
        }
    }
    // Sort, so that lists of the same addresses compare equal.
    resolved.peers.sort();
    resolved
}

/// Resolves `peer`, which is a host name, an address, or an address with a zone (`fe80::1%eth0`).
/// The zone is ignored in favour of the link's interface.
fn lookup(peer: &str) -> Vec<IpAddr> {
    let plain = peer.split('%').next().unwrap_or(peer);
    match plain.parse() {
        Ok(address) => vec![address],
        Err(_) => match host_names::resolve(peer, 0) {
            Ok(found) => found.iter().map(SocketAddr::ip).collect(),
            Err(_) => Vec::new(),
        },
    }
}

impl Udp {
    /// Opens a broadcast link. It binds to 255.255.255.255 rather than the subnet's broadcast
    /// address, so that it works regardless of the interface's addresses.
    pub(super) fn broadcast(
        interface: &str,
        port: u16,
        filter: &HeaderFilter,
    ) -> Result<Self, OpenFailure> {
        let to = SocketAddr::from((Ipv4Addr::BROADCAST, port));
        let udp = Self::begin(interface, Domain::IPV4, vec![to])?;
        let set = || {
            udp.socket.set_broadcast(true)?;
            filter.attach(&udp.socket, Cast::Many)?;
            udp.socket.bind(&to.into())
        };
        set().map_err(|error| udp.obstacle(&error, port))?;
        Ok(udp)
    }

    /// Opens a multicast link. It binds to the group address to receive no other traffic.
    pub(super) fn multicast(
        interface: &str,
        port: u16,
        group: IpAddr,
        ttl: u8,
        filter: &HeaderFilter,
    ) -> Result<Self, OpenFailure> {
        let mut udp = Self::begin(interface, Domain::for_address((group, port).into()), vec![])?;
        let to = udp.socket_address(group, port);
        udp.to.push(to);
        let set = || {
            match group {
                IpAddr::V4(group) => {
                    let index = InterfaceIndexOrAddress::Index(udp.index);
                    udp.socket.set_multicast_all_v4(false)?;
                    udp.socket.set_multicast_loop_v4(false)?;
                    udp.socket.set_multicast_ttl_v4(u32::from(ttl))?;
                    udp.socket.join_multicast_v4_n(&group, &index)?;
                }
                IpAddr::V6(group) => {
                    udp.socket.set_multicast_all_v6(false)?;
                    udp.socket.set_multicast_if_v6(udp.index)?;
                    udp.socket.set_multicast_loop_v6(false)?;
                    udp.socket.set_multicast_hops_v6(u32::from(ttl))?;
                    udp.socket.join_multicast_v6(&group, udp.index)?;
                }
            }
            filter.attach(&udp.socket, Cast::Many)?;
            udp.socket.bind(&to.into())
        };
        set().map_err(|error| udp.obstacle(&error, port))?;
        Ok(udp)
    }

    /// Opens a unicast link to the given peers. It receives unicast frames from any sender.
    pub(super) fn unicast(
        interface: &str,
        port: u16,
        resolved: &Resolved,
        filter: &HeaderFilter,
    ) -> Result<Self, OpenFailure> {
        let Resolved { peers, unknown, v4, v6 } = resolved;
        let (v4, v6) = (*v4, *v6);
        if !v4 && !v6 {
            return Err(OpenFailure::new(
                msg!(link_peer_unknown, names = unknown),
                msg!(link_peer_unknown_fix),
            ));
        }
        let domain = if v6 { Domain::IPV6 } else { Domain::IPV4 };
        let mut udp = Self::begin(interface, domain, vec![])?;
        for peer in peers {
            let to = match *peer {
                // IPv4 and IPv6 peers share a dual-stack socket.
                IpAddr::V4(peer) if v6 => udp.socket_address(peer.to_ipv6_mapped().into(), port),
                IpAddr::V4(_) | IpAddr::V6(_) => udp.socket_address(*peer, port),
            };
            udp.to.push(to);
        }
        let set = || {
            if v6 {
                udp.socket.set_only_v6(!v4)?;
                udp.socket.set_multicast_all_v6(false)?;
            }
            if v4 && v6 {
                udp.socket.set_tos_v4(TRAFFIC_CLASS)?;
            }
            if !v6 {
                udp.socket.set_multicast_all_v4(false)?;
            }
            filter.attach(&udp.socket, Cast::Unicast)?;
            let any: IpAddr =
                if v6 { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
            udp.socket.bind(&SocketAddr::from((any, port)).into())
        };
        set().map_err(|error| udp.obstacle(&error, port))?;
        arp_refresh::start(udp.index, peers.clone());
        Ok(udp)
    }

    /// Creates a socket on `interface` without binding it to an address, so that nothing arrives
    /// before the filter is attached.
    fn begin(interface: &str, domain: Domain, to: Vec<SocketAddr>) -> Result<Self, OpenFailure> {
        let socket = Socket::new(domain, Type::DGRAM.nonblocking().cloexec(), Some(Protocol::UDP))
            .map_err(|error| {
                let family = if domain == Domain::IPV6 { "IPv6" } else { "IPv4" };
                OpenFailure::new(
                    msg!(link_no_socket, family, error),
                    msg!(link_no_socket_fix, family),
                )
            })?;
        let index = netdevice::name_to_index(&socket, interface).map_err(|_| {
            OpenFailure::new(msg!(link_no_interface, interface), msg!(link_no_interface_fix))
        })?;
        let udp = Udp { socket, interface: interface.into(), index, to, from: None };
        udp.prepare(domain).map_err(|error| udp.obstacle(&error, 0))?;
        Ok(udp)
    }

    fn prepare(&self, domain: Domain) -> io::Result<()> {
        let socket = &self.socket;
        socket.bind_device(Some(self.interface.as_bytes()))?;
        socket.set_reuse_address(true)?;
        if domain == Domain::IPV6 {
            socket.set_only_v6(true)?;
            socket.set_tclass_v6(TRAFFIC_CLASS)?;
        } else {
            socket.set_tos_v4(TRAFFIC_CLASS)?;
        }
        // Must follow setting the type of service, which overwrites the priority.
        socket.set_priority(PRIORITY)?;
        if sockopt::set_socket_recv_buffer_size_force(socket, RECEIVE_BUFFER).is_err() {
            // Without CAP_NET_ADMIN, the size is limited by net.core.rmem_max.
            socket.set_recv_buffer_size(RECEIVE_BUFFER)?;
        }
        Ok(())
    }

    /// The socket address for `address`, scoped to the interface if it is otherwise ambiguous.
    fn socket_address(&self, address: IpAddr, port: u16) -> SocketAddr {
        match address {
            IpAddr::V4(v4) => SocketAddr::from((v4, port)),
            IpAddr::V6(v6) => {
                let octets = v6.octets();
                let local = v6.is_unicast_link_local()
                    || (octets[0] == 0xFF && matches!(octets[1] & 0x0F, 1 | 2));
                let scope = if local { self.index } else { 0 };
                SocketAddrV6::new(v6, port, 0, scope).into()
            }
        }
    }

    /// Converts an error from opening the link into a message and a suggested fix.
    fn obstacle(&self, error: &io::Error, port: u16) -> OpenFailure {
        let interface = &self.interface;
        match error.raw_os_error().map(Errno::from_raw_os_error) {
            Some(Errno::ACCESS | Errno::PERM) => OpenFailure::new(
                msg!(link_port_denied, port, interface, error),
                msg!(link_port_denied_fix),
            ),
            Some(Errno::ADDRINUSE) => OpenFailure::new(
                msg!(link_port_busy, port, interface),
                msg!(link_port_busy_fix, port),
            ),
            Some(Errno::NODEV | Errno::NXIO | Errno::INVAL | Errno::ADDRNOTAVAIL) => {
                OpenFailure::new(
                    msg!(link_unsupported, interface, error),
                    msg!(link_unsupported_fix, interface),
                )
            }
            Some(Errno::NOBUFS) => {
                OpenFailure::new(msg!(link_multicast_limit), msg!(link_multicast_limit_fix))
            }
            _ => OpenFailure::new(
                msg!(link_udp_error, interface, error),
                msg!(link_udp_error_fix, interface),
            ),
        }
    }

    pub(super) fn fd(&self) -> BorrowedFd<'_> {
        self.socket.as_fd()
    }

    pub(super) fn receive(
        &mut self,
        buffer: &mut [u8; FRAME_MAX],
        tally: &mut PortCounters,
    ) -> Received {
        // TRUNC returns the datagram's full length, even if the buffer is smaller.
        match rustix::net::recvfrom(&self.socket, &mut buffer[..], RecvFlags::TRUNC) {
            Ok((_, len, from)) if (1..=FRAME_MAX).contains(&len) => {
                self.from = from.and_then(|from| SocketAddr::try_from(from).ok());
                Received::Frame(len)
            }
            // The socket filter should already have dropped these.
            Ok(_) => {
                tally.damaged += 1;
                Received::Nothing
            }
            Err(error) => match loss(error) {
                Some(loss) => Received::Lost(loss),
                None => Received::Nothing,
            },
        }
    }

    pub(super) fn source(&self) -> Option<SocketAddr> {
        self.from
    }

    pub(super) fn send(&mut self, frame: &[u8], tally: &mut PortCounters) -> Sent {
        let mut done = self.to.is_empty();
        for to in &self.to {
            match rustix::net::sendto(&self.socket, frame, SendFlags::DONTWAIT, to) {
                Ok(_) => done = true,
                Err(error) => {
                    if let Some(loss) = loss(error) {
                        return Sent::Lost(loss);
                    }
                    tally.refusal = Some(error);
                }
            }
        }
        if done {
            tally.sent += 1;
            Sent::Done
        } else if !self.still_valid() {
            // IPv6 reports a removed interface as "network unreachable".
            Sent::Lost(LossCause::Interface)
        } else {
            tally.busy += 1;
            Sent::Busy
        }
    }

    pub(super) fn still_valid(&self) -> bool {
        netdevice::name_to_index(&self.socket, &self.interface) == Ok(self.index)
    }
}

/// Whether an error on an open socket means that the link is lost: only if the interface or the
/// socket is unusable. A peer that is down, a missing route, a firewall block or a full queue may
/// be temporary.
fn loss(error: Errno) -> Option<LossCause> {
    match error {
        Errno::NODEV | Errno::NETDOWN | Errno::NXIO => Some(LossCause::Interface),
        Errno::BADF | Errno::NOTSOCK => Some(LossCause::Failed(error)),
        _ => None,
    }
}

#[cfg(test)]
impl Udp {
    pub(super) fn socket(&self) -> &Socket {
        &self.socket
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn resolved(peers: &[&str], unknown: &[&str]) -> Resolved {
        let peers: Vec<IpAddr> = peers.iter().map(|peer| peer.parse().expect("address")).collect();
        Resolved {
            v4: peers.iter().any(IpAddr::is_ipv4),
            v6: peers.iter().any(IpAddr::is_ipv6),
            unknown: unknown.iter().map(ToString::to_string).collect(),
            peers,
        }
    }

    #[test]
    fn a_silent_name_server_takes_no_peer_away() {
        let before = resolved(&["10.0.0.1", "fd00::1"], &[]);
        let mut now = resolved(&["10.0.0.9"], &["debian.local"]);
        now.keep_known(&before);
        assert_eq!(now, resolved(&["10.0.0.1", "10.0.0.9", "fd00::1"], &["debian.local"]));

        let mut moved = resolved(&["10.0.0.9"], &[]);
        moved.keep_known(&before);
        assert_eq!(moved, resolved(&["10.0.0.9"], &[]), "an answer replaces what was known");
    }

    #[test]
    fn own_addresses_and_doubles_are_left_out() {
        let peers = ["127.0.0.1", "127.0.1.1", "::1", "192.0.2.7", "192.0.2.7", "fe80::7%eth0"];
        let peers = peers.map(String::from);
        let found = resolve("eth0", &peers);
        assert_eq!(found.peers, resolved(&["192.0.2.7", "fe80::7"], &[]).peers);
        let alone = resolve("eth0", &peers[..1]);
        assert!(alone.peers.is_empty() && alone.v4, "it only listens, but with the right family");
    }
}
