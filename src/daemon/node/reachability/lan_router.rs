//! The LAN's router as a substitute for the reference hosts behind it.
//!
//! A node that has never heard its peer takes nothing until a reference host shows that it is
//! connected. After a blackout the Internet may stay down for hours. A reply from the router on the
//! way to such a host shows as much about the LAN as one from the host would. It also keeps an
//! owner whose peer is silent from reporting that it is isolated.
use latido_config::{NodeConfig, micros};
use latido_platform::netlink::NetlinkSocket;
use std::net::{IpAddr, Ipv4Addr};

/// Stands for a host whose name cannot be resolved. Only its route is looked up (RFC 5737).
const OUTSIDE: IpAddr = IpAddr::V4(Ipv4Addr::new(203, 0, 113, 1));

pub(super) struct LanRouter {
    floating: Vec<IpAddr>,
    /// The dead time of a peer, in microseconds.
    dead: u64,
    netlink: NetlinkSocket,
    address: Option<IpAddr>,
    /// The send time of the latest answered request, in microseconds.
    confirmed: Option<u64>,
}

impl LanRouter {
    pub(super) fn of(config: &NodeConfig) -> Option<LanRouter> {
        let floating = config.addresses().map(|it| it.address).collect();
        let netlink = NetlinkSocket::open().ok()?;
        let dead = micros(config.timing.dead);
        Some(LanRouter { floating, dead, netlink, address: None, confirmed: None })
    }

    /// Finds the router that leads to one of these hosts, in the subnet of a floating address.
    /// Routes come late at a boot, so this is repeated for each ping.
    pub(super) fn find(
        &mut self,
        mut hosts: impl Iterator<Item = Option<IpAddr>>,
    ) -> Option<IpAddr> {
        self.address = hosts.find_map(|host| {
            let router = self.netlink.route_to(host.unwrap_or(OUTSIDE), None).ok()??.gateway?;
            let own = self.netlink.addresses().ok()?;
            let mut networks = own.iter().filter(|own| own.subnet_contains(router));
            let is_lan =
                networks.any(|own| self.floating.iter().any(|it| own.subnet_contains(*it)));
            is_lan.then_some(router)
        });
        self.address
    }

    /// Whether the router counts as a substitute, which it does once the peer is overdue.
    /// `heard_at` is 0 if the peer was never heard.
    pub(super) fn counts(&self, heard_at: u64, now: u64) -> bool {
        heard_at == 0 || now >= heard_at + self.dead / 2
    }

    pub(super) fn note_reply(&mut self, from: IpAddr, sent: u64) {
        if self.address == Some(from) {
            self.confirmed = self.confirmed.max(Some(sent));
        }
    }

    /// Whether it has answered a request that was sent at this time or later.
    pub(super) fn has_replied_since(&self, time: u64) -> bool {
        self.confirmed.is_some_and(|sent| sent >= time)
    }
}
