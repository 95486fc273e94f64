//! The floating addresses without `interface` in whose subnet this node has had its own address.
//!
//! Such an address never follows another route: when a laptop's cable is unplugged, the remaining
//! routes lead to a VPN or to Wi-Fi in another network. The list is saved, for a boot without the
//! cable.
use latido_config::{Durability, NodeConfig, StateFile};
use latido_platform::netlink::NetlinkSocket;
use latido_resource::cards_in_subnet;
use std::net::IpAddr;
use std::path::Path;

pub(crate) struct HomeNetworks {
    file: StateFile<Vec<IpAddr>>,
    addresses: Vec<IpAddr>,
    misplaced: Vec<IpAddr>,
}

impl HomeNetworks {
    pub(crate) fn load(config: &NodeConfig, state_dir: &Path) -> HomeNetworks {
        let file = StateFile::lines(state_dir.join("home-networks"), 0o644, Durability::Process);
        let mut addresses = file.load().unwrap_or_default();
        addresses.retain(|known| config.addresses().any(|it| it.address == *known));
        HomeNetworks { file: file.creating_directory(), addresses, misplaced: Vec::new() }
    }

    pub(crate) fn contains(&self, address: IpAddr) -> bool {
        self.addresses.contains(&address)
    }

    /// Whether an address was put on another card before this node knew its subnet.
    pub(super) fn is_misplaced(&self, address: IpAddr) -> bool {
        self.misplaced.contains(&address)
    }

    /// Adds an address if the machine is in its subnet now. `held`: the card that has it.
    pub(crate) fn learn(
        &mut self,
        netlink: &mut NetlinkSocket,
        address: IpAddr,
        held: Option<u32>,
    ) {
        self.misplaced.retain(|it| *it != address || held.is_some());
        if self.contains(address) {
            return;
        }
        let cards = cards_in_subnet(netlink, address);
        if cards.is_empty() {
            return;
        }
        if held.is_some_and(|card| !cards.contains(&card)) {
            log::warn!(
                "{address} is not on the card that is now in its subnet: restart Latido unless \
                 another node takes over"
            );
            self.misplaced.push(address);
        }
        self.addresses.push(address);
        if let Err(error) = self.file.write(&self.addresses) {
            log::warn!("cannot write {}: {error}", self.file.path().display());
        }
    }
}
