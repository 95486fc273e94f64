//! The automatic addresses of direct Ethernet cables: IPv6 unique local addresses (RFC 4193).
//!
//! Every node computes them from the names in the configuration, so they need no key and no frame:
//!
//! ```text
//! fd | 40 bits: the cluster | 16 bits: the cable | 1a71:d0 | 32 bits: the node
//! ```
//!
//! Volumes record these addresses, and nodes of different releases must agree: never change them.
use crate::{Link, Medium, NodeConfig, name_hash};
use sha2::{Digest, Sha256};
use std::net::{IpAddr, Ipv6Addr};

/// The prefix length of a cable's network.
pub const CABLE_PREFIX: u8 = 64;
/// The first half of the interface identifier, by which these addresses are recognised.
const MARK: [u8; 4] = [0x1a, 0x71, 0x00, 0xd0];

/// Whether this is an automatic address, of any cluster. It is never the machine's own.
pub fn is_cable_address(address: IpAddr) -> bool {
    matches!(address, IpAddr::V6(it) if it.octets()[0] == 0xfd && it.octets()[8..12] == MARK)
}

/// `cable`: the link's position among the direct links.
fn address_of(cluster: &str, cable: u16, node: &str) -> Ipv6Addr {
    let mut octets = [0xfd; 16];
    octets[1..6].copy_from_slice(&Sha256::digest(cluster)[..5]);
    octets[6..8].copy_from_slice(&cable.to_be_bytes());
    octets[8..12].copy_from_slice(&MARK);
    octets[12..].copy_from_slice(&name_hash(node).to_be_bytes());
    octets.into()
}

/// A link that gets automatic addresses.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressedCable {
    /// The link's index.
    pub link: usize,
    /// Its interface on this node.
    pub interface: String,
    /// The address of each node.
    pub addresses: Vec<Ipv6Addr>,
}

impl NodeConfig {
    /// The direct links with raw Ethernet between nodes. With `vlan`, the tagged network has no
    /// interface that could take an address.
    pub fn addressed_cables(&self) -> Vec<AddressedCable> {
        let cable = |(cable, (index, link)): (u16, (usize, &Link))| match &link.medium {
            Medium::Ethernet { interface, vlan: None, .. } if link.witness.is_none() => {
                let addresses = self.nodes.iter().map(|it| address_of(&self.cluster, cable, it));
                let (interface, addresses) = (interface.clone(), addresses.collect());
                Some(AddressedCable { link: index, interface, addresses })
            }
            _ => None,
        };
        let direct = self.links.iter().enumerate().filter(|(_, link)| link.direct);
        (0..).zip(direct).filter_map(cable).collect()
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_addresses_never_change_and_are_recognised() {
        let address = address_of("home", 1, "123456789");
        assert_eq!(address.to_string(), "fd4e:a140:5881:1:1a71:d0:e306:9283");
        assert!(is_cable_address(address.into()));
        for other in ["fd00::1", "2001:db8::1a71:d0:0:1", "10.0.0.1"] {
            assert!(!is_cable_address(other.parse().expect("an address")), "{other}");
        }
    }
}
