//! The DRBD resources of which this node has a copy, according to the configuration.
use latido_api::Level;
use latido_config::{NodeConfig, ResourceSpec};
use latido_core::id::{GroupId, GroupSet, NodeId};
use latido_core::outdating::DISKS_MAX;
use latido_driver::NodeLog;
use std::net::IpAddr;

/// A DRBD resource that this node shares with others.
pub(super) struct SharedDisk {
    pub(super) name: String,
    /// The groups that use it.
    pub(super) groups: GroupSet,
    /// Their addresses.
    pub(super) addresses: Vec<IpAddr>,
    /// The other nodes that may use it.
    pub(super) peers: Vec<(NodeId, String)>,
}

impl SharedDisk {
    pub(super) fn list(config: &NodeConfig, me: usize, logger: &NodeLog) -> Vec<SharedDisk> {
        let mut disks = Vec::<SharedDisk>::new();
        for (id, group) in GroupId::all().zip(&config.groups) {
            let addresses = || group.resources.iter().filter_map(|it| Some(it.address()?.address));
            for resource in group.resources.iter().filter(|_| group.prefer.contains(&me)) {
                let ResourceSpec::Drbd(name) = &resource.kind else { continue };
                if let Some(disk) = disks.iter_mut().find(|disk| disk.name == *name) {
                    disk.groups.set(id, true);
                    disk.addresses.extend(addresses());
                } else if disks.len() == DISKS_MAX {
                    let why =
                        format!("the fence-peer handler supports at most {DISKS_MAX} resources");
                    logger.say(Level::Warning, format!("DRBD resource {name}: {why}"));
                } else {
                    let others = group.prefer.iter().filter(|node| **node != me);
                    let named = |node: &usize| {
                        Some((NodeId::new(*node)?, config.nodes.get(*node)?.clone()))
                    };
                    disks.push(SharedDisk {
                        name: name.clone(),
                        groups: GroupSet::EMPTY.with(id),
                        addresses: addresses().collect(),
                        peers: others.filter_map(named).collect(),
                    });
                }
            }
        }
        disks
    }
}
