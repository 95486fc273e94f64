//! The words of `use_vmac [[name] NAME] [MAC]`.
use super::instance::VrrpInstance;
use super::version::KeepalivedVersion;

/// An instance's macvlan interface.
pub(super) struct VmacInterface {
    pub(super) name: String,
    /// `None`: the standard address of the virtual router.
    pub(super) mac: Option<[u8; 6]>,
}

pub(super) fn read(instance: &VrrpInstance) -> Option<VmacInterface> {
    let (host, line) = (instance.host, instance.block.last("use_vmac")?);
    let (mut name, mut mac, mut words) = (None, None, line.words[1..].iter());
    while let Some(word) = words.next() {
        match (word.as_str(), own_mac(word, instance.id)) {
            (_, Some(own)) if mac.is_none() => {
                host.requires(KeepalivedVersion::OWN_MAC, line);
                mac = Some(own);
            }
            ("netlink_notify_msg", _) => host.notes.unneeded(word),
            ("group", _) => {
                host.unknown_word(line, word);
                words.next();
            }
            _ if word.contains(':') || name.is_some() => host.unknown_word(line, word),
            ("name", _) => name = words.next(),
            _ => name = Some(word),
        }
    }
    let problem = "the interface of the virtual MAC address gets a name that starts with `latido`";
    host.notes.warn(line.at, problem, "update firewall rules and services that use the old name");
    Some(VmacInterface { name: name.cloned().unwrap_or(format!("vrrp.{}", instance.id)), mac })
}

/// Parses six octets, or five that the router's ID completes. keepalived refuses multicast
/// addresses and VRRP's own.
fn own_mac(word: &str, id: u8) -> Option<[u8; 6]> {
    let octets = word.strip_suffix(':').unwrap_or(word).split(':');
    let octets: Option<Vec<u8>> = octets.map(|it| u8::from_str_radix(it, 16).ok()).collect();
    match octets?[..] {
        [first, ..] if first & 1 == 1 => None,
        [0, 0, 0x5e, 0, 1 | 2, ..] => None,
        [a, b, c, d, e] => Some([a, b, c, d, e, id]),
        ref all => all.try_into().ok(),
    }
}
