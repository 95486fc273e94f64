//! The upkeep of this node's automatic addresses on direct cables.
//!
//! They stay when the daemon stops, because a volume stays connected and `upgrade` may be using
//! them. `latido uninstall` removes them.
use super::network_manager;
use crate::state::paths::KnownPaths;
use crate::state::shared_threads::{Sensor, SharedThreads};
use latido_api::Level;
use latido_api::event_log::log_node_event;
use latido_config::{AddressedCable, CABLE_PREFIX, NodeConfig};
use latido_messages::{Message, msg};
use latido_platform::netlink::{Flags, IfAddress, NetlinkMonitor, NetlinkSocket};
use latido_platform::sysctl;
use latido_platform::threads;
use latido_resource::is_own_address;
use rustix::fd::BorrowedFd;
use std::io;
use std::time::Duration;

/// How soon an address returns that somebody has removed. Changes of addresses are not monitored,
/// because floating ones are renewed several times a second.
const POLL: Duration = Duration::from_secs(5);
/// The interval while no cable has its address. Each attempt may run `nmcli`.
const SLOW_POLL: Duration = Duration::from_secs(30);

struct CableKeeper {
    /// Each cable, and the last warning about it.
    cables: Vec<(AddressedCable, Option<Message>)>,
    me: usize,
    monitor: NetlinkMonitor,
    netlink: NetlinkSocket,
    peers: KnownPaths,
}

/// Adds the addresses before it returns, and keeps them in place.
///
/// # Errors
/// Cannot open a netlink socket.
pub(crate) fn keep(
    config: &NodeConfig,
    me: usize,
    peers: KnownPaths,
    shared: &SharedThreads,
) -> io::Result<()> {
    let cables = Vec::from_iter(config.addressed_cables().into_iter().map(|it| (it, None)));
    if cables.is_empty() {
        return Ok(());
    }
    let (monitor, netlink) = (NetlinkMonitor::links_only()?, NetlinkSocket::open()?);
    let mut keeper = CableKeeper { cables, me, monitor, netlink, peers };
    keeper.update();
    shared.add(threads::UPKEEP, keeper);
    Ok(())
}

impl Sensor for CableKeeper {
    fn descriptors(&self) -> Vec<BorrowedFd<'_>> {
        vec![self.monitor.fd()]
    }

    fn poll(&mut self) -> Option<Duration> {
        while self.monitor.next().is_some() {}
        Some(if self.update() { POLL } else { SLOW_POLL })
    }
}

impl CableKeeper {
    /// Returns whether any cable has its address, or may have.
    fn update(&mut self) -> bool {
        let Ok(present) = self.netlink.addresses() else { return true };
        let mut is_used = false;
        for (cable, warned) in &mut self.cables {
            let added = add(&mut self.netlink, cable, self.me, &present);
            // Without our address, packets for the peer's would go to the default router.
            let nodes = if added == Ok(true) { cable.addresses.clone() } else { Vec::new() };
            self.peers.set_cable(cable.link, nodes);
            if let Some(why) = added.as_ref().err().filter(|why| warned.as_ref() != Some(why)) {
                let text = msg!(link_cable_no_address, name = cable.interface, why);
                log_node_event(Level::Warning, text);
            }
            is_used |= added == Ok(true);
            *warned = added.err();
        }
        is_used
    }
}

/// Adds the address, unless the card is somebody else's to configure. Returns whether it is there.
fn add(
    netlink: &mut NetlinkSocket,
    cable: &AddressedCable,
    me: usize,
    present: &[IfAddress],
) -> Result<bool, Message> {
    let (name, address) = (&cable.interface, cable.addresses[me]);
    let Some(card) = netlink.link(name).ok().flatten().filter(|card| card.up) else {
        return Ok(false);
    };
    let mut here = present.iter().filter(|it| it.index == card.index);
    if here.clone().any(|it| it.address == address) {
        return Ok(true);
    }
    if here.any(is_own_address) {
        return Ok(false);
    }
    if !sysctl::get(&format!("net/ipv6/conf/{}/disable_ipv6", card.name)).is_ok_and(|it| it == "0")
    {
        return Err(msg!(link_cable_no_ipv6, name));
    }
    if network_manager::is_unfinished(&card.name) {
        return Ok(false);
    }
    // The link may have been on another card, whose route would take its packets.
    for old in present.iter().filter(|it| it.address == address) {
        let _ = netlink.delete_address(old);
    }
    let new = IfAddress::new(card.index, address.into(), CABLE_PREFIX);
    let added = netlink.replace_address(&IfAddress { flags: Flags::NODAD, ..new });
    added.map(|()| true).map_err(|error| error.message())
}
