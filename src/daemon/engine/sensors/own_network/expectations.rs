//! The own addresses and default routes that each interface has had. They are saved, because after
//! a boot an interface that waits for DHCP looks like one that never has an address.
use super::{FloatingAddress, NetworkState};
use latido_config::{Durability, StateFile};
use latido_messages::{Message, msg};
use latido_platform::netlink::{Lifetime, TableRoute};
use latido_resource::is_own_address;
use serde::{Deserialize, Serialize};
use std::collections::BTreeSet;
use std::path::PathBuf;

/// A part of an interface's configuration.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum NetworkPart {
    Ipv4Address,
    Ipv6Address,
    Ipv4Route,
    Ipv6Route,
}

impl NetworkPart {
    const ALL: [NetworkPart; 4] =
        [Self::Ipv4Address, Self::Ipv6Address, Self::Ipv4Route, Self::Ipv6Route];

    fn is_ipv4(self) -> bool {
        matches!(self, Self::Ipv4Address | Self::Ipv4Route)
    }

    /// The address of the same family.
    pub(super) fn address(self) -> NetworkPart {
        if self.is_ipv4() { Self::Ipv4Address } else { Self::Ipv6Address }
    }

    pub(super) fn is_address(self) -> bool {
        self == self.address()
    }

    pub(super) fn lost_on(self, interface: &str) -> Message {
        let family = if self.is_ipv4() { "IPv4" } else { "IPv6" };
        msg!(network_part_lost, interface, family, address = self.is_address())
    }

    fn routes(self, state: &NetworkState) -> impl Iterator<Item = &TableRoute> {
        state.default_routes.iter().filter(move |route| route.to().0.is_ipv4() == self.is_ipv4())
    }

    fn has_address(self, index: u32, state: &NetworkState) -> bool {
        let mut own = state.addresses.iter().filter(|it| it.index == index && is_own_address(it));
        own.any(|it| it.address.is_ipv4() == self.is_ipv4())
    }
}

type InterfacePart = (String, NetworkPart);

/// What counts as the machine's own.
#[derive(Clone, Copy)]
pub(super) struct Learning {
    /// Default routes, and not only addresses.
    pub(super) routes: bool,
    /// Only what DHCP has configured.
    pub(super) only_leased: bool,
}

pub(super) struct Expectations {
    parts: BTreeSet<InterfacePart>,
    guesses: BTreeSet<InterfacePart>,
    file: StateFile<BTreeSet<InterfacePart>>,
}

impl Expectations {
    pub(super) fn load(path: PathBuf) -> Expectations {
        let file = StateFile::json(path, 0o644, Durability::Process);
        Expectations { parts: file.load().unwrap_or_default(), guesses: BTreeSet::new(), file }
    }

    fn change(&mut self, change: impl FnOnce(&mut BTreeSet<InterfacePart>)) {
        let before = self.parts.clone();
        change(&mut self.parts);
        if self.parts != before {
            // Without the file, the next engine learns them again.
            let _ = self.file.write(&self.parts);
        }
    }

    /// Expects an IPv4 address on these interfaces if nothing is known about them, until
    /// [`Expectations::drop_guesses`].
    pub(super) fn guess(&mut self, interfaces: impl Iterator<Item = String>) {
        let is_unknown = |name: &String| self.parts.iter().all(|(known, _)| known != name);
        self.guesses =
            interfaces.filter(is_unknown).map(|it| (it, NetworkPart::Ipv4Address)).collect();
    }

    pub(super) fn drop_guesses(&mut self, is_wrong: impl Fn(&InterfacePart) -> bool) {
        self.guesses.retain(|guess| !self.parts.contains(guess) && !is_wrong(guess));
    }

    /// Adds what the interfaces have now: an IPv4 address, and whatever matters to the families of
    /// their floating addresses. With `only_leased`, an interface counts only if it has a lease.
    pub(super) fn learn(
        &mut self,
        floating: &[FloatingAddress],
        state: &NetworkState,
        Learning { routes, only_leased }: Learning,
    ) {
        // Skip floating addresses: another daemon may have left one with a long lifetime.
        let is_floating = |address| floating.iter().any(|it| it.config.address == address);
        if state
            .addresses
            .iter()
            .any(|it| is_own_address(it) && it.index > 1 && is_floating(it.address))
        {
            return;
        }
        let homes = floating
            .iter()
            .filter_map(|it| Some((state.link(it.home.as_ref()?)?, it.config.address.is_ipv4())));
        let mut found = BTreeSet::new();
        let has_lease = |index| {
            let mut own =
                state.addresses.iter().filter(|it| it.index == index && is_own_address(it));
            own.any(|it| it.address.is_ipv4() && it.lifetime != Lifetime::FOREVER)
        };
        for (link, ipv4) in
            homes.filter(|(it, _)| !it.loopback && (!only_leased || has_lease(it.index)))
        {
            let is_there = |part: &NetworkPart| match part.is_address() {
                true => part.has_address(link.index, state),
                false => {
                    routes
                        && part
                            .routes(state)
                            .any(|it| it.index() == Some(link.index) && !it.is_ours())
                }
            };
            let matters =
                |part: &NetworkPart| part.is_ipv4() == ipv4 || *part == NetworkPart::Ipv4Address;
            let parts = NetworkPart::ALL.into_iter().filter(matters).filter(is_there);
            found.extend(parts.map(|part| (link.name.clone(), part)));
        }
        self.change(|parts| parts.extend(found));
    }

    pub(super) fn forget<'a>(&mut self, lost: impl Iterator<Item = &'a InterfacePart>) {
        self.change(|parts| lost.for_each(|part| _ = parts.remove(part)));
    }

    pub(super) fn keep_only(&mut self, is_used: impl Fn(&str) -> bool) {
        self.change(|parts| parts.retain(|(name, _)| is_used(name)));
    }

    /// The parts that are missing now. A default route through another interface is sufficient.
    pub(super) fn missing(&self, state: &NetworkState) -> Vec<InterfacePart> {
        let is_missing = |(name, part): &&InterfacePart| match part.is_address() {
            true => state.link(name).is_none_or(|link| !part.has_address(link.index, state)),
            false => part.routes(state).next().is_none(),
        };
        self.parts.union(&self.guesses).filter(is_missing).cloned().collect()
    }

    /// For each interface, the address that floating ones wait for: IPv4 if it has had one.
    pub(super) fn first_addresses(&self) -> impl Iterator<Item = (&str, NetworkPart)> {
        let has_ipv4 =
            |name: &String| self.parts.contains(&(name.clone(), NetworkPart::Ipv4Address));
        let is_first = move |(name, part): &&InterfacePart| {
            *part == NetworkPart::Ipv4Address
                || *part == NetworkPart::Ipv6Address && !has_ipv4(name)
        };
        self.parts.union(&self.guesses).filter(is_first).map(|(name, part)| (name.as_str(), *part))
    }
}

#[cfg(test)]
mod stored;
