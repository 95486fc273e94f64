//! The ARP settings that keep other network cards from answering for a floating address.
//!
//! By default, Linux answers ARP on every interface for all of its addresses. A client could then
//! learn the Wi-Fi card for an address that is on the wired one. IPv6 needs nothing of the kind.
use super::{FloatingAddress, NetworkState};
use latido_config::{Durability, StateFile};
use latido_platform::netlink::{IfAddress, Interface, Ipv4Setting, NetlinkSocket};
use latido_resource::is_own_address;
use std::collections::BTreeMap;
use std::net::{IpAddr, Ipv4Addr};
use std::path::Path;

/// The settings that make a card use only its own addresses in ARP replies and requests.
const SETTINGS: [(Ipv4Setting, u32); 2] =
    [(Ipv4Setting::ArpIgnore, 1), (Ipv4Setting::ArpAnnounce, 2)];
/// Kinds of interfaces that may be plugged into the LAN. Hardware has no kind.
const CARDS: [&str; 5] = ["veth", "dsa", "bond", "team", "vlan"];

/// The previous values of the [`SETTINGS`], by interface index.
type PreviousValues = BTreeMap<u32, [u32; 2]>;

/// The file that saves the previous values across engine restarts, until shutdown.
fn file(runtime: &Path) -> StateFile<PreviousValues> {
    StateFile::json(runtime.join("arp-settings"), 0o600, Durability::Process)
}

pub(super) struct OtherCards {
    previous: PreviousValues,
    file: StateFile<PreviousValues>,
}

impl OtherCards {
    pub(super) fn new(runtime: &Path) -> OtherCards {
        let file = file(runtime);
        OtherCards { previous: file.load().unwrap_or_default(), file }
    }

    /// Changes each card once, so that an administrator can change it back.
    pub(super) fn silence(
        &mut self,
        floating: &[FloatingAddress],
        state: &NetworkState,
        netlink: &mut NetlinkSocket,
    ) {
        self.previous.retain(|index, _| state.links.iter().any(|link| link.index == *index));
        let mut homes: Vec<(Ipv4Addr, &Interface)> = Vec::new();
        for FloatingAddress { config, home, .. } in floating {
            let home = home.as_ref().and_then(|home| state.link(home)).filter(|it| has_arp(it));
            if let (IpAddr::V4(address), Some(home)) = (config.address, home) {
                homes.push((address, home));
            }
        }
        for card in state.links.iter().filter(|link| link.carrier && link.master.is_none()) {
            let mut others = homes.iter().filter(|(_, home)| home.index != card.index).peekable();
            if self.previous.contains_key(&card.index) || others.peek().is_none() {
                continue;
            }
            let is_in_lan = others.clone().any(|(address, _)| is_in_subnet(card, *address, state));
            let is_card = card.kind.as_deref().is_none_or(|kind| CARDS.contains(&kind));
            if has_arp(card)
                && (is_card || is_in_lan && card.kind.as_deref() == Some("bridge"))
                && !answers_for_loopback(card, state)
                && !others
                    .any(|(address, home)| is_only_path(card, (*address, home), state, netlink))
            {
                self.change(card, netlink);
            }
        }
    }

    fn change(&mut self, card: &Interface, netlink: &mut NetlinkSocket) {
        let read = |(setting, wanted)| {
            netlink.ipv4_setting(card.index, setting).ok().flatten().unwrap_or(wanted)
        };
        let previous = SETTINGS.map(read);
        self.previous.insert(card.index, previous);
        let lower = SETTINGS.into_iter().zip(previous).filter(|((_, wanted), now)| now < wanted);
        let changes: Vec<_> = lower.map(|(change, _)| change).collect();
        if changes.is_empty() {
            return;
        }
        // Without the file, the settings stay until the next boot.
        let _ = self.file.write(&self.previous);
        let name = &card.name;
        match netlink.set_ipv4(card.index, &changes) {
            Ok(()) => log::info!("{name} now answers ARP only for its own addresses (arp_ignore)"),
            Err(error) => log::warn!("{name} may answer ARP for floating addresses: {error}"),
        }
    }
}

/// Restores the settings when the daemon ends, unless somebody else has changed them.
pub(crate) fn restore(runtime: &Path) {
    let file = file(runtime);
    let (Some(previous), Ok(mut netlink)) = (file.load(), NetlinkSocket::open()) else { return };
    for (index, values) in previous {
        for ((setting, ours), value) in SETTINGS.into_iter().zip(values) {
            if netlink.ipv4_setting(index, setting) == Ok(Some(ours)) {
                let _ = netlink.set_ipv4(index, &[(setting, value)]);
            }
        }
    }
    let _ = file.remove();
}

fn has_arp(link: &Interface) -> bool {
    link.mac.is_some() && !link.no_arp && !link.loopback
}

fn own_addresses<'a>(
    link: &'a Interface,
    state: &'a NetworkState,
) -> impl Iterator<Item = &'a IfAddress> {
    state
        .addresses
        .iter()
        .filter(|it| it.index == link.index && it.address.is_ipv4() && is_own_address(it))
}

fn is_in_subnet(link: &Interface, address: Ipv4Addr, state: &NetworkState) -> bool {
    own_addresses(link, state).any(|own| own.subnet_contains(address.into()))
}

/// Whether the machine may rely on this card to answer for an address on `lo` or on a dummy.
fn answers_for_loopback(card: &Interface, state: &NetworkState) -> bool {
    let is_unnumbered = own_addresses(card, state).next().is_none();
    let hidden = state.links.iter().filter(|it| it.loopback || it.kind.as_deref() == Some("dummy"));
    hidden.flat_map(|link| own_addresses(link, state)).any(|own| match own.address {
        IpAddr::V4(address) => is_unnumbered || is_in_subnet(card, address, state),
        IpAddr::V6(_) => false,
    })
}

/// Whether the clients of an address can arrive only through `card`: its own interface is in
/// another subnet, or has a strict reverse path filter while the replies leave through `card`.
fn is_only_path(
    card: &Interface,
    (address, home): (Ipv4Addr, &Interface),
    state: &NetworkState,
    netlink: &mut NetlinkSocket,
) -> bool {
    if !is_in_subnet(card, address, state) {
        return false;
    }
    let all = latido_platform::sysctl::get("net/ipv4/conf/all/rp_filter")
        .ok()
        .and_then(|it| it.parse().ok());
    let own = netlink.ipv4_setting(home.index, Ipv4Setting::RpFilter).ok().flatten();
    let neighbours = (1..8).map(|bits| Ipv4Addr::from_bits(address.to_bits() ^ bits).into());
    let mut routes = neighbours.filter_map(|neighbour| netlink.route_to(neighbour, None).ok()?);
    let is_preferred = routes.find(|route| !route.local).is_some_and(|it| it.index == card.index);
    !is_in_subnet(home, address, state) || all.max(own) == Some(1) && is_preferred
}
