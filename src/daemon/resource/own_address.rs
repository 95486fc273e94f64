//! The rule that the machine's own address comes first on an interface.
//!
//! NetworkManager treats an interface with a foreign address as externally managed, and never
//! configures it again. The kernel also uses an interface's first address as the source of outgoing
//! packets. So a floating address is added only after the machine's own, and is reordered if
//! necessary.
use latido_core::time::Instant;
use latido_driver::machine::is_own_address;
use latido_platform::netlink::{Flags, IfAddress, Interface, NetlinkSocket, Scope};
use latido_platform::subnet::subnet;
use latido_platform::thread::lock;
use std::collections::BTreeMap;
use std::sync::{Arc, Mutex};

/// The machine's own address that an interface is expected to have.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct ExpectedAddress {
    /// It is an IPv4 address; otherwise IPv6.
    pub ipv4: bool,
    /// When the wait for this address was last waived.
    pub waived_at: Option<Instant>,
}

/// The interfaces on which floating addresses wait for an own address, by name.
#[derive(Clone, Debug, Default)]
pub struct ExpectedAddresses(Arc<Mutex<BTreeMap<String, ExpectedAddress>>>);

impl ExpectedAddresses {
    /// Replaces the list.
    pub fn set(&self, all: BTreeMap<String, ExpectedAddress>) {
        *lock(&self.0) = all;
    }

    /// Whether a floating address may be added to `lan` now. A waiver counts only if it is newer
    /// than `since`: the network manager may have reset the interface at that time.
    pub(super) fn allow(
        &self,
        socket: &mut NetlinkSocket,
        lan: &Interface,
        since: Instant,
    ) -> bool {
        if !lan.carrier {
            return false;
        }
        let Some(expected) = lock(&self.0).get(&lan.name).copied() else { return true };
        let is_it = |own: &IfAddress| {
            own.index == lan.index && own.address.is_ipv4() == expected.ipv4 && is_own_address(own)
        };
        expected.waived_at.is_some_and(|at| at > since)
            || socket.addresses().map_or(true, |all| all.iter().any(is_it))
    }
}

/// Whether the kernel prefers a floating IPv4 address of this interface to the machine's own.
/// `all` is in the kernel's order.
pub(super) fn is_floating_first(all: &[IfAddress], index: u32) -> bool {
    let here = || all.iter().filter(move |it| it.index == index && it.address.is_ipv4());
    let subnet = |it: &IfAddress| subnet(it.address, it.prefix).trunc();
    let is_primary =
        |it: &&IfAddress| !it.is_the_machines() && !it.flags.contains(Flags::SECONDARY);
    let leads = here().find(|it| it.scope == Scope::Global).is_some_and(|it| !it.is_the_machines());
    here().filter(|it| is_own_address(it)).any(|own| {
        leads || here().filter(is_primary).any(|floating| subnet(floating) == subnet(own))
    })
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_platform::netlink::Lifetime;

    /// `F`: floating; `s`: secondary.
    fn list(text: &str) -> Vec<IfAddress> {
        let one = |word: &str| {
            let (address, prefix) = word.trim_start_matches(['F', 's']).split_once('/').unwrap();
            let mut one = IfAddress::new(2, address.parse().unwrap(), prefix.parse().unwrap());
            if word.contains('F') {
                one.lifetime = Lifetime { preferred: 1, valid: 1 };
            }
            one.flags = if word.contains('s') { Flags::SECONDARY } else { Flags::NONE };
            one
        };
        text.split(' ').map(one).collect()
    }

    #[test]
    fn a_floating_address_is_out_of_order_only_if_an_own_one_could_take_its_place() {
        for (addresses, first) in [
            ("10.0.0.2/24 Fs10.0.0.20/24", false),
            ("F10.0.0.20/24 s10.0.0.2/24", true),
            ("F10.0.0.20/32 10.0.0.2/24", true),
            ("10.0.0.2/24 F10.0.0.20/32", false),
            ("F10.0.0.20/24", false),
            ("F10.0.0.20/24 169.254.1.1/16", false),
            ("10.0.0.2/24 F10.9.0.20/24 s10.0.0.3/24", false),
            ("10.0.0.2/24 F10.9.0.20/24 s10.9.0.2/24", true),
        ] {
            assert_eq!(is_floating_first(&list(addresses), 2), first, "{addresses}");
        }
    }
}
