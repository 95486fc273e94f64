//! The reader of `[[link]]`.
pub(super) mod scope;
mod serial;

use super::panel;
use super::table::{TomlTable, keys_of};
use crate::diagnostic::{At, Diagnostics, Located};
use crate::suggest::did_you_mean;
use crate::{Mac, Medium, Wire, values};
use std::net::IpAddr;
use std::path::PathBuf;

/// Heartbeat's port, registered with IANA as `ha-cluster`.
pub const PORT: u16 = 694;
/// Local Experimental EtherType 1 (IEEE Std 802, 9.2.4), reserved for private use.
pub const ETHERTYPE: u16 = 0x88B5;
const SERIAL_ONLY: [&str; 6] = ["baud", "flow", "mode", "direction", "slot", "modem_lines"];
const KINDS: [&str; 3] = ["broadcast", "multicast", "unicast"];

/// The contents of all `[[link]]` tables.
#[derive(Default)]
pub(super) struct Links {
    /// Links that carry frames, each with its source location.
    pub(super) media: Vec<Located<Medium>>,
    /// The source locations of the links that are direct cables.
    pub(super) direct: Vec<At>,
    /// The source location of each link that is dedicated to a witness, with the witness's name.
    pub(super) to_witnesses: Vec<(At, Located<String>)>,
    /// The source location of each link that joins only some nodes, with their names.
    pub(super) nodes: Vec<(At, Vec<Located<String>>)>,
    /// Heartbeat wires: pairs of pins.
    pub(super) wires: Vec<Located<Wire>>,
}

/// Reads all links.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Links {
    let mut links = Links::default();
    for table in document.tables("link", "[[link]]", report) {
        table.only(keys_of("[[link]]"), report);
        if table.has("gpio") {
            links.wires.extend(read_wire(&table, report));
            continue;
        }
        refuse(&table, &["watch"], "udp, ethernet or serial", report);
        let mut kinds = ["udp", "ethernet", "serial"].into_iter().filter(|kind| table.has(kind));
        let medium = match (kinds.next(), kinds.next()) {
            (Some("udp"), None) => read_udp(&table, report),
            (Some("ethernet"), None) => read_ethernet(&table, report),
            (Some(_), None) => read_serial(&table, report),
            (Some(_), Some(second)) => {
                report.error(
                    table.at(second),
                    "set only one of `udp`, `ethernet` and `serial`",
                    "split it into two links",
                );
                None
            }
            (None, _) => {
                let fix = "add `udp = \"broadcast\"` (or \"multicast\", \"unicast\"), \
                            `ethernet = \"eth1\"` or `serial = \"/dev/ttyUSB0\"`";
                report.error(table.at, "this link has no type", fix);
                None
            }
        };
        links.media.extend(medium.map(|medium| Located::new(medium, table.at)));
        if !table.has("serial") && table.boolean("direct", report) == Some(true) {
            links.direct.push(table.at);
        }
        links.to_witnesses.extend(table.string("witness", report).map(|name| (table.at, name)));
        links.nodes.extend(table.strings("nodes", report).map(|names| (table.at, names)));
        if table.has("witness") {
            refuse(&table, &["nodes"], "witness's", report);
        }
    }
    links
}

/// Reads a heartbeat wire. It is not a `Medium`, because it carries no frames.
fn read_wire(table: &TomlTable, report: &mut Diagnostics) -> Option<Located<Wire>> {
    let others = ["udp", "ethernet", "serial", "interface", "port", "group", "ttl", "peers"];
    refuse(table, &others, "gpio", report);
    refuse(table, &["vlan", "ethertype", "direct", "witness", "nodes"], "gpio", report);
    refuse(table, &SERIAL_ONLY, "gpio", report);
    if !table.has("watch") {
        let fix = "add `watch = \"…\"`, the pin that is wired to the other node's `gpio` pin";
        report.error(table.at, "a heartbeat wire needs two pins", fix);
    }
    let drive = panel::pin(table, "gpio", report)?;
    let watch = panel::pin(table, "watch", report)?;
    Some(Located::new(Wire { drive, watch }, table.at))
}

/// Reports the keys that do not apply to this type of link.
fn refuse(table: &TomlTable, keys: &[&'static str], kind: &str, report: &mut Diagnostics) {
    for key in keys.iter().filter(|key| table.has(key)) {
        report.error(
            table.at(key),
            format!("`{key}` does not apply to a {kind} link"),
            "remove it",
        );
    }
}

fn read_serial(table: &TomlTable, report: &mut Diagnostics) -> Option<Medium> {
    const OTHERS: [&str; 7] = ["interface", "port", "group", "ttl", "peers", "vlan", "ethertype"];
    refuse(table, &OTHERS, "serial", report);
    if table.has("direct") {
        let message = "`direct` does not apply to a serial link: its modem lines detect a lost \
                       peer immediately";
        report.error(table.at("direct"), message, "remove it");
    }
    let device = table.string("serial", report)?;
    if !device.value.starts_with('/') {
        let message = format!("`{}` is not an absolute path", device.value);
        report.error(device.at, message, "use a device path, such as \"/dev/ttyUSB0\"");
    }
    // An invalid value is reported, but the link is kept so that validation can continue.
    let baud = table.integer("baud", 50..=4_000_000, report).unwrap_or(115_200);
    let line = serial::read(table, report);
    Some(Medium::Serial { device: PathBuf::from(device.value), baud, line })
}

fn read_udp(table: &TomlTable, report: &mut Diagnostics) -> Option<Medium> {
    refuse(table, &["vlan", "ethertype"], "udp", report);
    refuse(table, &SERIAL_ONLY, "udp", report);
    let kind = table.string("udp", report)?;
    if !KINDS.contains(&kind.value.as_str()) {
        let all = "\"broadcast\", \"multicast\" or \"unicast\"";
        let fix = did_you_mean(&kind.value, &KINDS, all);
        report.error(kind.at, format!("unknown udp link type \"{}\"", kind.value), fix);
        return None;
    }
    if !table.has("interface") {
        let fix =
            "add `interface = \"eth0\"`: each link is one network path, bound to one interface";
        report.error(table.at, "this link has no interface", fix);
    }
    let interface = table.string("interface", report)?;
    if let Err(fix) = values::interface(&interface.value) {
        report.error(interface.at, format!("`{}` is not a valid interface", interface.value), fix);
    }
    let interface = interface.value;
    let port = table.integer("port", 1..=65_535, report);
    let port = port.and_then(|port| u16::try_from(port).ok()).unwrap_or(PORT);
    match kind.value.as_str() {
        "broadcast" => {
            refuse(table, &["group", "ttl", "peers"], "broadcast", report);
            Some(Medium::Broadcast { interface, port })
        }
        "multicast" => {
            refuse(table, &["peers"], "multicast", report);
            let group = read_group(table, report)?;
            let ttl = table.integer("ttl", 1..=255, report).unwrap_or(1);
            let ttl = u8::try_from(ttl).unwrap_or(1);
            Some(Medium::Multicast { interface, port, group, ttl })
        }
        _ => {
            refuse(table, &["group", "ttl"], "unicast", report);
            let peers = read_peers(table, report);
            Some(Medium::Unicast { interface, port, peers })
        }
    }
}

fn read_ethernet(table: &TomlTable, report: &mut Diagnostics) -> Option<Medium> {
    refuse(table, &["interface", "port", "group", "ttl"], "raw Ethernet", report);
    refuse(table, &SERIAL_ONLY, "raw Ethernet", report);
    let interface = table.string("ethernet", report)?;
    if let Err(fix) = values::interface(&interface.value) {
        report.error(interface.at, format!("`{}` is not a valid interface", interface.value), fix);
    }
    let vlan = table.integer("vlan", 1..=4094, report);
    let vlan = vlan.and_then(|vlan| u16::try_from(vlan).ok());
    let ethertype = table.integer("ethertype", 0x0600..=0xFFFF, report);
    let ethertype = ethertype.and_then(|number| u16::try_from(number).ok()).unwrap_or(ETHERTYPE);
    if let Some(owner) = owner_of(ethertype) {
        let message = format!("EtherType {ethertype:#06x} is reserved for {owner}");
        let fix = "use the default (0x88b5) or 0x88b6: both are for private use";
        report.error(table.at("ethertype"), message, fix);
    }
    let peers = read_macs(table, report);
    Some(Medium::Ethernet { interface: interface.value, vlan, peers, ethertype })
}

/// The protocol that would lose frames or break if Latido used this EtherType.
fn owner_of(ethertype: u16) -> Option<&'static str> {
    Some(match ethertype {
        0x0800 => "IPv4",
        0x0806 => "ARP",
        0x8035 => "RARP",
        0x86DD => "IPv6",
        0x8100 | 0x88A8 | 0x9100 => "VLAN tags",
        0x8808 => "flow control",
        0x8809 => "link aggregation",
        0x8863 | 0x8864 => "PPPoE",
        0x888E => "802.1X",
        0x88CC => "LLDP",
        _ => return None,
    })
}

/// Reads `peers`; an empty result means broadcast.
fn read_macs(table: &TomlTable, report: &mut Diagnostics) -> Vec<Mac> {
    let mut macs = Vec::new();
    let written = table.strings("peers", report);
    if written.as_ref().is_some_and(Vec::is_empty) {
        let fix = "remove `peers` for broadcast, or list the MAC addresses of all nodes";
        report.error(table.at("peers"), "`peers` is empty", fix);
    }
    for peer in written.unwrap_or_default() {
        match peer.value.parse::<Mac>() {
            Ok(mac) if macs.contains(&mac) => {
                report.error(peer.at, format!("{mac} appears twice"), "list it once");
            }
            Ok(mac) => macs.push(mac),
            Err(fix) => {
                let message = format!("`{}` is not a valid unicast MAC address", peer.value);
                report.error(peer.at, message, fix);
            }
        }
    }
    if macs.len() > 2 * latido_core::limits::VOTERS_MAX {
        report.error(table.at("peers"), "too many peers for one cluster", "remove some");
    }
    macs
}

fn read_group(table: &TomlTable, report: &mut Diagnostics) -> Option<IpAddr> {
    const FIX: &str = "for example \"239.255.6.94\" (224.0.0.0/4) or \"ff02::6:94\" (ff00::/8)";
    let Some(text) = table.string("group", report) else {
        if !table.has("group") {
            report.error(table.at, "a multicast link requires `group`", FIX);
        }
        return None;
    };
    match text.value.parse::<IpAddr>() {
        Ok(group) if group.is_multicast() => Some(group),
        _ => {
            report.error(
                text.at,
                format!("`{}` is not a valid multicast address", text.value),
                FIX,
            );
            None
        }
    }
}

fn read_peers(table: &TomlTable, report: &mut Diagnostics) -> Vec<String> {
    let peers = table.strings("peers", report).unwrap_or_default();
    if peers.is_empty() {
        let fix = "add `peers = [\"192.168.0.21\", \"192.168.0.22\"]`: addresses of all nodes; \
                    a node skips its own. A witness can use `listen` instead (docs/fleet.md)";
        report.error(table.at("peers"), "a unicast link requires `peers`", fix);
    }
    let mut names: Vec<String> = Vec::new();
    for peer in peers {
        if let Err(fix) = values::peer(&peer.value) {
            report.error(peer.at, format!("`{}` is not a valid peer", peer.value), fix);
        }
        if names.contains(&peer.value) {
            report.error(peer.at, format!("{} appears twice", peer.value), "list it once");
        }
        names.push(peer.value);
    }
    if names.len() > 2 * latido_core::limits::VOTERS_MAX {
        report.error(table.at("peers"), "too many peers for one cluster", "remove some");
    }
    names
}
