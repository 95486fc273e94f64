//! A MAC address that moves with an IP address, on its own macvlan interface.
//!
//! Other interfaces must not answer ARP for this IP address, and the macvlan must not answer for
//! any other. This module configures the macvlan and its parent accordingly, and restores the
//! parent when its last macvlan is removed. The old values are stored in the macvlan's alias, so
//! that they survive this process.
use super::netlink::{Interface, Ipv4Setting, LinkKind, NetlinkSocket};
use latido_messages::{Message, msg};
use std::io;
use std::net::IpAddr;

/// The alias prefix of our interfaces.
const ALIAS_PREFIX: &str = "latido";
/// Settings for the parent: it uses only its own addresses in ARP replies and requests.
const PARENT_SETTINGS: [(Ipv4Setting, u32); 2] =
    [(Ipv4Setting::ArpIgnore, 1), (Ipv4Setting::ArpAnnounce, 2)];
/// Settings for the macvlan: the same as for the parent, plus a loose reverse path filter, because
/// replies leave through the parent.
const MACVLAN_SETTINGS: [(Ipv4Setting, u32); 3] =
    [(Ipv4Setting::ArpIgnore, 1), (Ipv4Setting::ArpAnnounce, 2), (Ipv4Setting::RpFilter, 2)];

/// The 14-byte name of the macvlan interface for `mac`.
pub fn name(mac: [u8; 6]) -> String {
    let [_, _, a, b, c, d] = mac;
    format!("latido{a:02x}{b:02x}{c:02x}{d:02x}")
}

/// Whether Latido created or adopted this interface.
pub fn is_ours(link: &Interface) -> bool {
    link.kind.as_deref() == Some("macvlan")
        && link.alias.as_deref().is_some_and(|alias| alias.starts_with(ALIAS_PREFIX))
}

/// Adopts another daemon's macvlans that have this MAC address. They keep their names.
///
/// # Errors
/// A message with the kernel's error.
pub fn adopt(socket: &mut NetlinkSocket, mac: [u8; 6]) -> Result<(), Message> {
    for link in socket.links().map_err(text)? {
        if link.mac == Some(mac) && link.kind.as_deref() == Some("macvlan") && !is_ours(&link) {
            socket.set_alias(link.index, ALIAS_PREFIX).map_err(text)?;
            socket.set_ipv4(link.index, &MACVLAN_SETTINGS).map_err(text)?;
        }
    }
    Ok(())
}

/// The interface with the [`name`] for this MAC address, or else an adopted one.
fn find(socket: &mut NetlinkSocket, mac: [u8; 6]) -> Result<Option<Interface>, Message> {
    let is_it = |link: &Interface| link.mac == Some(mac) && is_ours(link);
    match socket.link(&name(mac)).map_err(text)? {
        None => Ok(socket.links().map_err(text)?.into_iter().find(is_it)),
        named => Ok(named),
    }
}

/// Ensures that a macvlan with this MAC address is up on `parent`, and returns it and whether it
/// was created. Does not add `address`. If an earlier macvlan was removed externally, pass it as
/// `former` to inherit its saved settings.
///
/// # Errors
/// A message with the kernel's error or the conflict.
pub fn ensure(
    socket: &mut NetlinkSocket,
    parent: &Interface,
    mac: [u8; 6],
    address: IpAddr,
    former: Option<&Interface>,
) -> Result<(Interface, bool), Message> {
    let name = name(mac);
    if let Some(link) = find(socket, mac)? {
        if !is_ours(&link) {
            return Err(msg!(virtual_mac_foreign, name));
        }
        if link.parent == Some(parent.index) && link.mac == Some(mac) && link.up {
            return Ok((link, false));
        }
        remove(socket, mac)?;
    }
    let index =
        socket.add_link(&name, LinkKind::Macvlan { parent: parent.index }).map_err(|error| {
            msg!(virtual_mac_not_made, interface = parent.name, error = text(error))
        })?;
    let former = former.filter(|former| former.parent == Some(parent.index)).map_or("", changed);
    let made = set_up(socket, parent, index, (&name, mac), address, former);
    match made {
        Ok(link) => Ok((link, true)),
        Err(why) => {
            let _ = remove(socket, mac);
            Err(why)
        }
    }
}

fn set_up(
    socket: &mut NetlinkSocket,
    parent: &Interface,
    index: u32,
    (name, mac): (&str, [u8; 6]),
    address: IpAddr,
    former: &str,
) -> Result<Interface, Message> {
    socket.set_mac(index, mac).map_err(text)?;
    let mut alias = ALIAS_PREFIX.to_owned();
    if address.is_ipv4() {
        let mut changes = Vec::new();
        for (setting, wanted) in PARENT_SETTINGS {
            let now = socket.ipv4_setting(parent.index, setting).map_err(text)?;
            if let Some(before) = now.filter(|now| *now < wanted) {
                alias.push_str(&format!(" {}={before}", setting as u16));
                changes.push((setting, wanted));
            } else if let Some(before) = before(former, setting).filter(|_| now == Some(wanted)) {
                alias.push_str(&format!(" {}={before}", setting as u16));
            }
        }
        // Save the old values before changing them. After a crash between the two steps, restoring
        // unchanged values is harmless.
        socket.set_alias(index, &alias).map_err(text)?;
        if !changes.is_empty() {
            socket.set_ipv4(parent.index, &changes).map_err(text)?;
        }
    } else {
        socket.set_alias(index, &alias).map_err(text)?;
    }
    // Apply the IPv4 settings even for an IPv6 address, or the macvlan would answer ARP for every
    // IPv4 address of this machine.
    socket.set_ipv4(index, &MACVLAN_SETTINGS).map_err(text)?;
    if let Err(error) = restrict_ipv6(name, address) {
        log::warn!(
            "{name}: may get unintended but harmless IPv6 addresses: cannot write \
             /proc/sys/net/ipv6: {error}"
        );
    }
    socket.set_up(index, true).map_err(text)?;
    match socket.link_by_index(index).map_err(text)? {
        Some(link) => Ok(link),
        None => Err(msg!(virtual_mac_gone, name)),
    }
}

/// Disables IPv6 on the interface. If `address` is an IPv6 address, disables only
/// autoconfiguration.
fn restrict_ipv6(name: &str, address: IpAddr) -> io::Result<()> {
    let dir = std::path::Path::new("/proc/sys/net/ipv6/conf").join(name);
    if !dir.exists() {
        return Ok(()); // no IPv6 in this kernel
    }
    let settings: &[(&str, &str)] = match address {
        IpAddr::V4(_) => &[("disable_ipv6", "1")],
        IpAddr::V6(_) => &[("addr_gen_mode", "1"), ("accept_ra", "0"), ("autoconf", "0")],
    };
    settings.iter().try_for_each(|(file, value)| std::fs::write(dir.join(file), value))
}

/// Removes our macvlan with this MAC address, if any, and restores the parent's settings.
///
/// # Errors
/// A message with the kernel's error.
pub fn remove(socket: &mut NetlinkSocket, mac: [u8; 6]) -> Result<bool, Message> {
    match find(socket, mac)? {
        Some(link) if is_ours(&link) => remove_link(socket, &link).map(|()| true),
        _ => Ok(false),
    }
}

/// Like [`remove`], unless another floating address still uses the interface.
///
/// # Errors
/// A message with the kernel's error.
pub fn remove_unused(socket: &mut NetlinkSocket, mac: [u8; 6]) -> Result<bool, Message> {
    let Some(link) = find(socket, mac)?.filter(is_ours) else { return Ok(false) };
    let all = socket.addresses().map_err(text)?;
    let is_used = all.iter().any(|it| it.index == link.index && !it.is_the_machines());
    if is_used { Ok(false) } else { remove_link(socket, &link).map(|()| true) }
}

/// Removes an interface that [`is_ours`].
///
/// # Errors
/// A message with the kernel's error.
pub fn remove_link(socket: &mut NetlinkSocket, link: &Interface) -> Result<(), Message> {
    socket.delete_link(link.index).map_err(text)?;
    set_back(socket, link)
}

/// The parent's original settings, as saved in the alias of a removed interface that [`is_ours`].
fn changed(link: &Interface) -> &str {
    link.alias.as_deref().and_then(|alias| alias.strip_prefix(ALIAS_PREFIX)).unwrap_or_default()
}

/// A setting's saved value.
fn before(changed: &str, setting: Ipv4Setting) -> Option<u32> {
    let number = format!("{}=", setting as u16);
    changed.split(' ').find_map(|word| word.strip_prefix(&number)?.parse().ok())
}

/// Restores the parent's settings that were changed for a removed macvlan. If the parent has
/// another of our macvlans, transfers the saved values to that macvlan instead.
///
/// # Errors
/// A message with the kernel's error.
pub fn set_back(socket: &mut NetlinkSocket, link: &Interface) -> Result<(), Message> {
    let changed = changed(link);
    let Some(parent) = link.parent.filter(|_| !changed.is_empty()) else { return Ok(()) };
    let links = socket.links().map_err(text)?;
    if !links.iter().any(|link| link.index == parent) {
        return Ok(()); // removed with its parent
    }
    let sibling = links.iter().find(|other| other.parent == Some(parent) && is_ours(other));
    if let Some(sibling) = sibling {
        let alias = format!("{}{changed}", sibling.alias.as_deref().unwrap_or(ALIAS_PREFIX));
        return socket.set_alias(sibling.index, &alias).map_err(text);
    }
    for (setting, wanted) in PARENT_SETTINGS {
        let Some(before) = before(changed, setting) else { continue };
        // Restore the setting only if nobody else has changed it since.
        if socket.ipv4_setting(parent, setting).map_err(text)? == Some(wanted) {
            socket.set_ipv4(parent, &[(setting, before)]).map_err(text)?;
        }
    }
    Ok(())
}

fn text(error: super::netlink::NetlinkError) -> Message {
    error.message()
}

#[cfg(test)]
mod as_root {
    use super::*;
    use crate::namespace::new_network;

    const ONE: [u8; 6] = [2, 0, 1, 1, 1, 1];
    const OTHER: [u8; 6] = [2, 0, 2, 2, 2, 2];

    /// Creates a namespace with a veth pair whose near end is up.
    fn lab() -> (NetlinkSocket, Interface) {
        new_network().expect("these tests need root: run them as root");
        let mut socket = NetlinkSocket::open().expect("netlink");
        let veth = LinkKind::Veth { peer: "peer0", peer_namespace: None };
        let index = socket.add_link("veth0", veth).expect("a cable");
        socket.set_up(index, true).expect("on");
        let link = socket.link_by_index(index).expect("asked").expect("there");
        (socket, link)
    }

    fn parent_settings(socket: &mut NetlinkSocket, link: &Interface) -> [Option<u32>; 2] {
        PARENT_SETTINGS.map(|(setting, _)| socket.ipv4_setting(link.index, setting).expect("asked"))
    }

    #[test]
    fn parent_settings_are_restored_with_the_last_macvlan() {
        let (mut socket, parent) = lab();
        let address = IpAddr::from([192, 0, 2, 20]);
        socket.set_ipv4(parent.index, &[(Ipv4Setting::ArpAnnounce, 1)]).expect("set");
        for (first, second) in [(ONE, OTHER), (OTHER, ONE)] {
            let (link, made) = ensure(&mut socket, &parent, first, address, None).expect("made");
            assert!(made && link.up && link.mac == Some(first));
            assert!(!ensure(&mut socket, &parent, first, address, None).expect("there").1);
            ensure(&mut socket, &parent, second, address, None).expect("made");
            assert_eq!(parent_settings(&mut socket, &parent), [Some(1), Some(2)]);
            let ours = MACVLAN_SETTINGS.map(|(setting, value)| {
                (socket.ipv4_setting(link.index, setting).expect("asked"), Some(value))
            });
            assert!(ours.iter().all(|(is, wanted)| is == wanted), "{ours:?}");
            assert_eq!(remove(&mut socket, first), Ok(true));
            assert_eq!(parent_settings(&mut socket, &parent), [Some(1), Some(2)], "one is left");
            assert_eq!(remove(&mut socket, second), Ok(true));
            assert_eq!(parent_settings(&mut socket, &parent), [Some(0), Some(1)], "as before");
            assert_eq!(remove(&mut socket, second), Ok(false));
        }
        // External changes are preserved.
        ensure(&mut socket, &parent, ONE, address, None).expect("made");
        socket.set_ipv4(parent.index, &[(Ipv4Setting::ArpIgnore, 2)]).expect("set");
        remove(&mut socket, ONE).expect("removed");
        assert_eq!(parent_settings(&mut socket, &parent), [Some(2), Some(1)]);
    }

    #[test]
    fn parent_settings_are_restored_after_external_removal() {
        let (mut socket, parent) = lab();
        let address = IpAddr::from([192, 0, 2, 20]);
        let (link, _) = ensure(&mut socket, &parent, ONE, address, None).expect("made");
        socket.delete_link(link.index).expect("deleted");
        let (link, made) =
            ensure(&mut socket, &parent, ONE, address, Some(&link)).expect("made anew");
        assert!(made);
        assert_eq!(parent_settings(&mut socket, &parent), [Some(1), Some(2)]);
        socket.delete_link(link.index).expect("deleted");
        set_back(&mut socket, &link).expect("set back");
        assert_eq!(parent_settings(&mut socket, &parent), [Some(0), Some(0)]);
        // Restoring also succeeds if the parent has been removed.
        let (link, _) = ensure(&mut socket, &parent, ONE, address, None).expect("made");
        socket.delete_link(parent.index).expect("deleted");
        assert_eq!(set_back(&mut socket, &link), Ok(()));
    }

    #[test]
    fn an_interface_that_is_not_ours_is_left_alone() {
        let (mut socket, parent) = lab();
        socket.add_link(&name(ONE), LinkKind::Macvlan { parent: parent.index }).expect("made");
        let refused = ensure(&mut socket, &parent, ONE, IpAddr::from([192, 0, 2, 20]), None);
        assert!(refused.is_err_and(|why| why.contains("does not belong to Latido")));
        assert_eq!(remove(&mut socket, ONE), Ok(false));
        assert!(socket.link(&name(ONE)).expect("asked").is_some());
    }

    #[test]
    fn a_new_macvlan_has_no_addresses() {
        let (mut socket, parent) = lab();
        for address in [IpAddr::from([192, 0, 2, 20]), "2001:db8::20".parse().expect("one")] {
            let (link, _) = ensure(&mut socket, &parent, ONE, address, None).expect("made");
            let all = socket.addresses().expect("a list");
            assert!(!all.iter().any(|one| one.index == link.index), "{all:?}");
            remove(&mut socket, ONE).expect("removed");
        }
    }
}
