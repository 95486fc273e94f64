//! The resource `{ address = "192.168.0.20/24" }`.
use super::{Footprint, GroupDraft, KindEntry, KindFacts, ResourceSpec};
use crate::diagnostic::Diagnostics;
use crate::latido::announcing::RawAnnouncing;
use crate::latido::table::TomlTable;
use crate::write::{OrFalse, entry};
use crate::{Announcing, announcing, values};
use std::net::IpAddr;

pub(super) const KIND: KindEntry = KindEntry {
    key: "address",
    title: "an address",
    keys: &[
        "interface",
        "label",
        "broadcast",
        "reannounce",
        "announce_check",
        "neighbours",
        "virtual_mac",
    ],
    is_public: true,
    read,
};

/// A floating IP address.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AddressConfig {
    /// The address.
    pub address: IpAddr,
    /// The prefix length. If `None`, it is taken from the existing address or the on-link route, or
    /// else is 32 (IPv4) or 128 (IPv6).
    pub prefix: Option<u8>,
    /// The interface. Defaults to the interface that already has the address or is in its subnet,
    /// or else to the interface of the route to the address.
    pub interface: Option<String>,
    /// Label of an IPv4 address, such as `eth0:0`.
    pub label: Option<String>,
    /// Broadcast address, if not the default.
    pub broadcast: Option<IpAddr>,
    /// How the address is announced to neighbours.
    pub announcing: Announcing,
    /// The MAC address that moves with the IP address. With `None`, the interface's MAC address is
    /// used.
    pub virtual_mac: Option<[u8; 6]>,
    /// Whether the address belongs to an uplink. On a node without that uplink, the group runs
    /// without the address.
    pub spare: bool,
}

impl AddressConfig {
    /// An address with default settings.
    pub fn new(address: IpAddr) -> Self {
        AddressConfig {
            address,
            prefix: None,
            interface: None,
            label: None,
            broadcast: None,
            announcing: Announcing::default(),
            virtual_mac: None,
            spare: false,
        }
    }

    pub(super) fn facts(&self) -> KindFacts<'_> {
        let name = format_prefixed(self.address, self.prefix);
        let place = self.label.as_ref().or(self.interface.as_ref());
        let mut text = name.clone();
        text.extend(place.map(|place| format!(" on {place}")));
        text.extend(self.broadcast.map(|broadcast| format!(" broadcast {broadcast}")));
        text.extend(self.virtual_mac.map(|_| " with a virtual MAC"));
        let (usual, Announcing { every, check, neighbours }) =
            (Announcing::default(), &self.announcing);
        let toml = entry(KIND.key, &name)
            .optional("interface", self.interface.as_ref())
            .optional("label", self.label.as_ref())
            .optional("broadcast", self.broadcast)
            .put_if(
                *every != usual.every,
                "reannounce",
                OrFalse((!every.is_zero()).then_some(every)),
            )
            .changed("announce_check", *check, usual.check)
            .list("neighbours", neighbours)
            .optional("virtual_mac", self.virtual_mac.map(crate::Mac));
        KindFacts {
            name: name.clone(),
            description: text.clone(),
            identity: self.address.to_string(),
            digest: text,
            toml,
            ..KindFacts::of(&KIND, name, Footprint::Network)
        }
    }
}

fn read(
    table: &TomlTable,
    group: &mut GroupDraft,
    report: &mut Diagnostics,
) -> Option<ResourceSpec> {
    let text = table.string("address", report)?;
    // Spaces at either end and around the `/` are ignored.
    let (address, bits) = match text.value.split_once('/') {
        Some((address, bits)) => (address.trim(), Some(bits.trim())),
        None => (text.value.trim(), None),
    };
    let Ok(address) = address.parse::<IpAddr>() else {
        let fix = match values::address_meant(&text.value) {
            Some(meant) => format!("did you mean \"{meant}\"?"),
            None => "write it as \"192.168.0.20/24\" or \"2001:db8::20/64\"".to_string(),
        };
        report.error(text.at, format!("`{}` is not a valid address", text.value), fix);
        return None;
    };
    let prefix = match bits.map(|bits| values::prefix(bits, address)).transpose() {
        Ok(prefix) => prefix,
        Err(fix) => {
            let message = format!("`/{}` is not a valid prefix length", bits.unwrap_or_default());
            report.error(text.at, message, fix);
            None
        }
    };
    let interface = table.string("interface", report);
    if let Some(name) = &interface
        && let Err(fix) = values::interface(&name.value)
    {
        let fix = if name.value.contains(':') {
            format!("{fix}; for an alias, use `label = \"{}\"`", name.value)
        } else {
            fix
        };
        report.error(name.at, format!("`{}` is not a valid interface", name.value), fix);
    } else if let Some(name) = interface.as_ref().filter(|name| name.value.contains([',', ';'])) {
        let message = format!("`{}` is not a valid interface", name.value);
        report.stops_group(name.at, message, "specify one interface, such as \"eth0\"");
    }
    let label = table.string("label", report).map(|label| label.value);
    let broadcast = table.string("broadcast", report).and_then(|text| {
        let parsed = text.value.parse().ok();
        if parsed.is_none() {
            report.error(
                text.at,
                format!("`{}` is not a valid address", text.value),
                "for example \"192.168.0.255\"",
            );
        }
        parsed
    });
    let interface = interface.map(|name| name.value);
    let announced = RawAnnouncing::read(table, report);
    announced.check_family(address, report);
    let mut announcing = announced.or(&group.announced).announcing();
    if address.is_ipv6() {
        // The group's `neighbours` apply only to its IPv4 addresses.
        announcing.neighbours.clear();
    }
    let virtual_mac = virtual_mac(table, group, address, report);
    Some(ResourceSpec::Address(AddressConfig {
        address,
        prefix,
        interface,
        label,
        broadcast,
        announcing,
        virtual_mac,
        spare: false,
    }))
}

/// Reads the virtual MAC: `true` for a generated address, or the address itself.
fn virtual_mac(
    table: &TomlTable,
    group: &GroupDraft,
    address: IpAddr,
    report: &mut Diagnostics,
) -> Option<[u8; 6]> {
    let Some(text) = table.value("virtual_mac")?.value.as_str() else {
        let generated = || announcing::virtual_mac(group.cluster, group.name, address);
        return table.boolean("virtual_mac", report)?.then(generated);
    };
    let mac = text.parse().ok().map(crate::Mac::octets);
    if mac.is_none() {
        let message = "`virtual_mac` must be true or false, or a unicast MAC address";
        report.error(table.at("virtual_mac"), message, "for example \"00:00:5e:00:01:33\"");
    }
    mac
}

/// Formats an address with its prefix length, if any: `192.168.0.20/24`.
fn format_prefixed(address: IpAddr, prefix: Option<u8>) -> String {
    match prefix {
        Some(bits) => format!("{address}/{bits}"),
        None => address.to_string(),
    }
}
