//! The floating addresses without `interface` in whose subnet this node has had its own address.
//!
//! Such an address never follows a default route: when a laptop's cable is unplugged, that leads to
//! its Wi-Fi, which may be in another network. The list survives a boot without the cable.
use latido_config::{Durability, NodeConfig, StateFile};
use latido_node::resource::is_own_address;
use latido_platform::netlink::{IfAddress, NetlinkSocket};
use std::net::IpAddr;
use std::path::Path;

pub(super) struct HomeNetworks {
    file: StateFile<Vec<IpAddr>>,
    addresses: Vec<IpAddr>,
}

impl HomeNetworks {
    pub(super) fn load(config: &NodeConfig, state_dir: &Path) -> HomeNetworks {
        let file = StateFile::lines(state_dir.join("home-networks"), 0o644, Durability::Process);
        let mut addresses = file.load().unwrap_or_default();
        addresses.retain(|known| config.addresses().any(|it| it.address == *known));
        HomeNetworks { file: file.creating_directory(), addresses }
    }

    pub(super) fn contains(&self, address: IpAddr) -> bool {
        self.addresses.contains(&address)
    }

    /// Adds an address if the machine is in its subnet now. A route would not prove that: it may
    /// belong to another floating address.
    pub(super) fn learn(&mut self, netlink: &mut NetlinkSocket, address: IpAddr) {
        let is_beside = |own: &IfAddress| {
            is_own_address(own) && own.address != address && own.subnet_contains(address)
        };
        if self.contains(address) || !netlink.addresses().is_ok_and(|it| it.iter().any(is_beside)) {
            return;
        }
        self.addresses.push(address);
        if let Err(error) = self.file.write(&self.addresses) {
            log::warn!("cannot write {}: {error}", self.file.path().display());
        }
    }
}
