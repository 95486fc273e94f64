//! The interfaces and ports of this node's links, and what keeps them from carrying frames.
use super::port_users::PortUsers;
use latido_config::Medium;
use latido_messages::{Message, msg};
use latido_platform::netlink::{Interface, NetlinkSocket};
use std::net::IpAddr;

/// What a link uses on this machine.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum LinkInterface {
    /// A network interface.
    Card(LinkCard),
    /// A serial port.
    Port(PortUsers),
}

impl LinkInterface {
    pub(crate) fn of(link: &latido_config::Link) -> Option<LinkInterface> {
        let port = || PortUsers::of(link).map(LinkInterface::Port);
        LinkCard::of(link).map(LinkInterface::Card).or_else(port)
    }

    /// The name of the network interface.
    pub(crate) fn name(&self) -> Option<&str> {
        match self {
            LinkInterface::Card(card) => Some(&card.interface),
            LinkInterface::Port(_) => None,
        }
    }

    pub(crate) fn is_direct(&self) -> bool {
        matches!(self, LinkInterface::Card(card) if card.direct)
    }

    /// Why it cannot receive frames; `None` if no problem is known.
    pub(crate) fn obstacle(&self) -> Option<Message> {
        match self {
            LinkInterface::Card(card) => card.obstacle(),
            LinkInterface::Port(port) => port.obstacle(),
        }
    }
}

/// What a link requires of the local interface.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct LinkCard {
    interface: String,
    /// Set if peers send to the interface's own address: `true` for IPv4, `false` for IPv6.
    address: Option<bool>,
    /// The cable connects two machines directly.
    direct: bool,
}

impl LinkCard {
    /// The requirements of a link; `None` if it uses no interface.
    fn of(link: &latido_config::Link) -> Option<LinkCard> {
        let address = match &link.medium {
            Medium::Unicast { peers, .. } => {
                peers.iter().find_map(|peer| peer.parse().ok()).map(|peer: IpAddr| peer.is_ipv4())
            }
            _ => None,
        };
        let interface = link.medium.interface()?.to_owned();
        Some(LinkCard { interface, address, direct: link.direct })
    }

    fn obstacle(&self) -> Option<Message> {
        let name = &self.interface;
        let mut socket = NetlinkSocket::open().ok()?;
        let link = socket.link(name).ok()?;
        let master = link.as_ref().and_then(|link| link.master);
        let master = master.and_then(|index| socket.link_by_index(index).ok()?);
        let why = in_the_way(name, link.as_ref(), master.as_ref());
        if let Some(why) = why {
            let dark = self.direct && link.is_some_and(|link| link.up && !link.carrier);
            return Some(if dark { msg!(link_other_end_gone, why) } else { why });
        }
        let (v4, index) = (self.address?, link?.index);
        let own = socket.addresses().ok()?;
        let there = own.iter().any(|own| own.index == index && own.address.is_ipv4() == v4);
        let kind = if v4 { "IPv4" } else { "IPv6" };
        (!there).then(|| msg!(link_interface_no_address, name, kind))
    }
}

fn in_the_way(name: &str, link: Option<&Interface>, master: Option<&Interface>) -> Option<Message> {
    let Some(link) = link else {
        return Some(msg!(link_interface_missing, name));
    };
    if let Some(master) = master.filter(|master| master.takes_all()) {
        let (kind, master) = (master.kind.as_deref().unwrap_or("bridge"), &master.name);
        return Some(msg!(link_interface_enslaved, name, kind, master));
    }
    if !link.up {
        return Some(msg!(link_interface_off, name));
    }
    (!link.carrier).then(|| msg!(link_interface_no_carrier, name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::netlink::OperState;

    fn link(name: &str, kind: Option<&str>, up: bool, carrier: bool) -> Interface {
        Interface {
            index: 2,
            name: name.into(),
            mac: None,
            up,
            carrier,
            oper_state: OperState::Unknown,
            loopback: false,
            no_arp: false,
            mtu: 1500,
            master: None,
            kind: kind.map(str::to_owned),
            parent: None,
            alias: None,
        }
    }

    #[test]
    fn what_is_in_the_way_of_an_interface() {
        let (eth0, bridge) =
            (link("eth0", None, true, true), link("br0", Some("bridge"), true, true));
        let vrf = link("red", Some("vrf"), true, true);
        assert_eq!(in_the_way("eth0", Some(&eth0), None), None);
        assert_eq!(in_the_way("eth0", Some(&eth0), Some(&vrf)), None);
        for (link, master, words) in [
            (None, None, "interface eth0 does not exist"),
            (Some(link("eth0", None, false, false)), None, "ip link set eth0 up"),
            (Some(link("eth0", None, true, false)), None, "no carrier"),
            (Some(eth0), Some(bridge), "use br0 instead"),
        ] {
            let why = in_the_way("eth0", link.as_ref(), master.as_ref()).expect("something");
            assert!(why.contains(words), "{why}");
        }
    }
}
