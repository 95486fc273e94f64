//! Pings to reference hosts through the interface of the floating addresses.
//!
//! The kernel may prefer a second card in the same LAN, such as Wi-Fi. A reply over that card says
//! nothing about the path that the clients use.
use latido_config::NodeConfig;
use latido_platform::icmp::IcmpSocket;
use latido_platform::netlink::{KernelRoute, NetlinkSocket};
use std::io;
use std::net::IpAddr;

pub(super) struct LanSender {
    interfaces: Vec<String>,
    netlink: NetlinkSocket,
}

impl LanSender {
    /// `None`: no floating address names its interface, so the routing table decides anyway.
    pub(super) fn of(config: &NodeConfig) -> Option<LanSender> {
        let mut interfaces: Vec<String> =
            config.addresses().filter_map(|it| it.interface.clone()).collect();
        interfaces.sort();
        interfaces.dedup();
        let netlink = (!interfaces.is_empty()).then(NetlinkSocket::open)?.ok()?;
        Some(LanSender { interfaces, netlink })
    }

    /// Sends to a host in the subnet of such an interface, if its route leads elsewhere.
    pub(super) fn send(&mut self, to: IpAddr, message: &[u8]) -> Option<io::Result<()>> {
        let is_on_link = |it: &KernelRoute| it.gateway.is_none() && !it.local && it.prefix > 0;
        let usual = self.netlink.route_to(to, None).ok()?.filter(is_on_link)?;
        let links = self.interfaces.iter().filter_map(|name| self.netlink.link(name).ok()?);
        let links: Vec<_> = links.collect();
        if links.iter().any(|link| link.index == usual.index) {
            return None;
        }
        // A DHCP client may add a host route to its router.
        let is_host_route = usual.prefix == if to.is_ipv4() { 32 } else { 128 };
        let lan = links.iter().find(|link| {
            let route = self.netlink.route_to(to, Some(link.index)).ok().flatten();
            route.is_some_and(|route| {
                is_on_link(&route) && (is_host_route || route.prefix == usual.prefix)
            })
        })?;
        // The pinger's own socket receives the reply.
        let socket = IcmpSocket::open(to.is_ipv6(), 0);
        Some(socket.and_then(|socket| socket.send_through(&lan.name, to, message)))
    }
}
