//! A volume's move to the new IPv4 addresses of its nodes, as after a change of a DHCP lease.
//!
//! The nodes need no agreement: each takes the source of its peer's heartbeats, and its own address
//! in that network. A volume stays on its interface, and moves only while it is disconnected.
use super::drbd_conf::is_drbd_8;
use super::{VolumeLock, VolumeRecord};
use crate::drbd::{self, DrbdResource};
use latido_api::Client;
use latido_api::dial::PeerPath;
use latido_driver::machine::is_own_address;
use latido_messages::{Message, msg};
use latido_platform::netlink::{IfAddress, NetlinkSocket};
use std::net::{IpAddr, Ipv4Addr};
use std::time::{Duration, Instant};

/// The interval between looks at the paths.
const LOOK: Duration = Duration::from_secs(3);
/// The same for a connected volume whose addresses no heartbeats have used for this long.
const SLOW_LOOK: Duration = Duration::from_secs(60);

/// The addresses of this node and its peer that heartbeats use on an interface.
#[derive(Clone, Debug, PartialEq, Eq)]
struct HeartbeatEnds {
    interface: String,
    addresses: [IpAddr; 2],
}

impl HeartbeatEnds {
    /// `own`: the addresses of the path's interface, in the kernel's order.
    fn of<'a>(path: &PeerPath, own: impl Iterator<Item = &'a IfAddress>) -> Option<HeartbeatEnds> {
        let peer: Ipv4Addr = path.address.parse().ok()?;
        (path.is_up() && !peer.is_link_local()).then_some(())?;
        let mut own = own.filter(|it| is_own_address(it));
        let addresses = [own.find(|it| it.subnet_contains(peer.into()))?.address, peer.into()];
        Some(HeartbeatEnds { interface: path.interface.clone(), addresses })
    }
}

/// What the record should have, if that is something else. `followed` is its interface, which is
/// learnt only from heartbeats that use its own two addresses.
fn choose<'a>(
    (followed, present): (Option<&str>, [IpAddr; 2]),
    heard: &'a [HeartbeatEnds],
    may_move: bool,
) -> Option<&'a HeartbeatEnds> {
    match heard.iter().find(|ends| ends.addresses == present) {
        Some(same) => Some(same).filter(|it| followed != Some(&it.interface)),
        None => heard.iter().find(|ends| may_move && followed == Some(&ends.interface)),
    }
}

/// The keeper's part in following the addresses.
pub(super) struct AddressFollower {
    started: Instant,
    last_look: Instant,
    /// Why the last move has failed.
    pub(super) failure: Option<Message>,
}

impl AddressFollower {
    /// The first look is not at once: the engine may be waiting for the keeper's first report.
    pub(super) fn new() -> AddressFollower {
        AddressFollower { started: Instant::now(), last_look: Instant::now(), failure: None }
    }

    /// Returns whether it has tried to change the record.
    pub(super) fn advance(&mut self, record: &VolumeRecord, data: &DrbdResource) -> bool {
        self.failure.take_if(|_| data.is_connected());
        let is_settled = data.is_connected() && self.started.elapsed() > SLOW_LOOK;
        if record.own.address.is_ipv6()
            || data.is_connected() && record.followed_interface.is_some()
            || self.last_look.elapsed() < if is_settled { SLOW_LOOK } else { LOOK }
        {
            return false;
        }
        self.last_look = Instant::now();
        let heard = heard_ends(record).unwrap_or_default();
        let present = (record.followed_interface.as_deref(), record.addresses());
        let Some(ends) = choose(present, &heard, may_move(data)) else { return false };
        let Some(_lock) = VolumeLock::try_take(&record.name) else { return false };
        // Read it again, because the lock was not held before.
        if VolumeRecord::usable(&record.name).as_ref() == Ok(record) {
            let why = record.clone().adopt(ends).err();
            self.failure = why.map(|why| msg!(volume_not_followed, why));
        }
        // A slow attempt must not make the next one due.
        self.last_look = Instant::now();
        true
    }
}

/// A frozen disk is left to its `fence-peer` handler, which needs only the heartbeats.
fn may_move(data: &DrbdResource) -> bool {
    !data.is_connected() && data.suspended.is_none()
}

fn heard_ends(record: &VolumeRecord) -> Option<Vec<HeartbeatEnds>> {
    let report = Client::connect(record.runtime_dir.as_ref()).ok()?.status().ok()?;
    let mut netlink = NetlinkSocket::open().ok()?;
    let all = netlink.addresses().ok()?;
    let ends = |path: &PeerPath| {
        let index = netlink.link(&path.interface).ok()??.index;
        HeartbeatEnds::of(path, all.iter().filter(|it| it.index == index))
    };
    Some(report.paths_to(&record.peer.node).iter().filter_map(ends).collect())
}

impl VolumeRecord {
    /// Takes these ends. It connects only if it was connecting, so a copy that is held or has
    /// diverged stays alone. After an interruption, the keeper's repair does the rest.
    fn adopt(&mut self, ends: &HeartbeatEnds) -> Result<(), Message> {
        self.followed_interface = Some(ends.interface.clone());
        if self.addresses() == ends.addresses {
            return self.save();
        }
        let Some(data) = drbd::picture()?.of(&self.name).filter(may_move) else { return Ok(()) };
        // These steps need the resource file with the old addresses.
        self.pin_node_id();
        if self.node_id.is_none() && !is_drbd_8() {
            return Err(msg!(volume_no_node_id));
        }
        if !data.is_alone() {
            self.drbdadm(&["disconnect"])?;
        }
        if !is_drbd_8() {
            // An interrupted attempt may have deleted it.
            let _ = self.drbdadm(&["del-path"]);
        }
        let [own, peer] = ends.addresses;
        self.own.address.set_ip(own);
        self.peer.address.set_ip(peer);
        self.save()?;
        self.write_resource_file()?;
        println!("replication has moved to the new addresses {own} (this node) and {peer}");
        match data.is_alone() {
            false => self.start_connecting(),
            true if is_drbd_8() => Ok(()),
            true => self.drbdadm(&["new-path"]).map(drop),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_core::io::LinkState;
    use latido_platform::netlink::Lifetime;

    fn ip(last: u8) -> IpAddr {
        [10, 0, 0, last].into()
    }

    #[test]
    fn a_volume_moves_only_on_its_own_interface_and_only_while_it_is_disconnected() {
        let ends = |name: &str, own, peer| HeartbeatEnds {
            interface: name.into(),
            addresses: [ip(own), ip(peer)],
        };
        let heard = [ends("wlan0", 8, 9), ends("eth0", 1, 2)];
        for (followed, present, may_move, is_changed) in [
            (None, [1, 2], false, true),
            (None, [1, 3], true, false),
            (Some("eth0"), [1, 2], true, false),
            (Some("eth0"), [1, 3], true, true),
            (Some("eth0"), [4, 3], true, true),
            (Some("eth0"), [1, 3], false, false),
            (Some("eth1"), [1, 3], true, false),
        ] {
            let chosen = choose((followed, present.map(ip)), &heard, may_move);
            assert_eq!(chosen, is_changed.then_some(&heard[1]), "{followed:?} {present:?}");
        }
    }

    #[test]
    fn floating_and_fallback_addresses_and_silent_paths_are_not_followed() {
        let at = |address, prefix| IfAddress::new(2, address, prefix);
        let floating =
            IfAddress { lifetime: Lifetime { preferred: 1, valid: 1 }, ..at(ip(20), 24) };
        let own = [floating, at([169, 254, 0, 1].into(), 16), at(ip(1), 24)];
        let found = |address: &str, state: LinkState| {
            let path =
                PeerPath { address: address.into(), state: state.into(), ..Default::default() };
            HeartbeatEnds::of(&path, own.iter()).map(|ends| ends.addresses)
        };
        assert_eq!(found("10.0.0.2", LinkState::Up), Some([ip(1), ip(2)]));
        assert_eq!(found("10.0.0.2", LinkState::Down), None);
        assert_eq!(
            [found("169.254.0.2", LinkState::Up), found("10.1.0.2", LinkState::Up)],
            [None; 2]
        );
    }
}
