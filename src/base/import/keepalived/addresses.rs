//! The conversion of `virtual_ipaddress` and `virtual_routes` to resources.
use super::host::KeepalivedHost;
use super::instance::VrrpInstance;
use super::syntax::ConfStatement;
use super::tables::NodeTable;
use super::virtual_mac;
use latido_config::parse_route;
use latido_platform::neighbour;
use latido_platform::subnet::subnet_v4;
use std::net::IpAddr;

pub(super) const LISTS: &[&str] = &["virtual_ipaddress", "virtual_ipaddress_excluded"];
const OPTIONS_LOST: &[&str] = &[
    "brd",
    "broadcast",
    "scope",
    "peer",
    "preferred_lft",
    "track_group",
    "home",
    "-nodad",
    "mngtmpaddr",
    "noprefixroute",
    "autojoin",
    "no_track",
];
const OPTIONS_WITH_VALUE: &[&str] =
    &["dev", "label", "brd", "broadcast", "scope", "peer", "preferred_lft", "track_group"];

/// An address and its prefix length. keepalived accepts a length even where it has no meaning.
pub(super) fn prefixed(word: &str) -> Option<(IpAddr, u8)> {
    let (address, bits) = word.split_once('/').unwrap_or((word, ""));
    let address: IpAddr = address.parse().ok()?;
    let whole = if address.is_ipv4() { 32 } else { 128 };
    Some((address, bits.parse().ok().filter(|bits| *bits <= whole).unwrap_or(whole)))
}

/// The address of an entry, its prefix length, and the index of its word.
pub(super) fn address_in(line: &ConfStatement) -> Option<(IpAddr, u8, usize)> {
    let mut index = 0;
    while OPTIONS_WITH_VALUE.contains(&line.word(index)) {
        index += 2;
    }
    prefixed(line.word(index)).map(|(address, bits)| (address, bits, index))
}

/// Whether an instance uses IPv6. The first statement that implies an IP version decides.
pub(super) fn is_ipv6_instance(block: &ConfStatement) -> bool {
    let implied = |line: &ConfStatement| match line.word(0) {
        "native_ipv6" => Some(true),
        "unicast_src_ip" | "mcast_src_ip" | "mcast_dst_ip" => {
            Some(prefixed(line.word(1))?.0.is_ipv6())
        }
        "virtual_ipaddress" | "unicast_peer" => {
            Some(line.body.iter().find_map(address_in)?.0.is_ipv6())
        }
        _ => None,
    };
    block.body.iter().find_map(implied).unwrap_or(false)
}

/// Whether keepalived accepts `address` in `list`: `virtual_ipaddress` takes only the instance's IP
/// version, `virtual_ipaddress_excluded` takes both.
pub(super) fn fits(list: &str, address: IpAddr, is_ipv6_instance: bool) -> bool {
    list == "virtual_ipaddress_excluded" || address.is_ipv6() == is_ipv6_instance
}

/// Adds the addresses and routes to an instance.
pub(super) fn read(instance: &mut VrrpInstance) {
    let (host, block) = (instance.host, instance.block);
    instance.vmac = virtual_mac::read(instance);
    let is_ipv6 = is_ipv6_instance(block);
    for &list in LISTS {
        for line in host.items(block, list) {
            match address_in(line) {
                Some((ip, ..)) if !fits(list, ip, is_ipv6) => {
                    let problem = format!(
                        "{ip} is not converted: keepalived ignores it, because the instance has \
                         the other IP version"
                    );
                    let fix = "to use it, move it to `virtual_ipaddress_excluded`";
                    host.quirk(line.at, problem, fix);
                }
                _ => address(instance, line),
            }
        }
    }
    for line in host.items(block, "virtual_routes") {
        match route(instance, line) {
            Some(table) => instance.routes.push(table),
            None => {
                let problem = format!("the route `{}` is not converted", line.text);
                let fix = "Latido's routes have `via`, `dev`, `src`, `metric` and a numeric \
                           `table`; add it with a `script` resource";
                host.notes.loss(line.at, problem, fix);
            }
        }
    }
}

/// Whether this is the name of the instance's macvlan interface.
fn is_vmac(instance: &VrrpInstance, name: &str) -> bool {
    instance.vmac.as_ref().is_some_and(|vmac| vmac.name == name)
}

fn address<'a>(instance: &mut VrrpInstance<'a>, line: &'a ConfStatement) {
    let (host, block) = (instance.host, instance.block);
    let Some((address, bits, own)) = address_in(line) else { return host.invalid(line) };
    let mut table = NodeTable::new(host, &address.to_string(), line.at);
    if let Some((_, prefix)) = line.word(own).split_once('/').filter(|it| it.1.parse() != Ok(bits))
    {
        let problem = format!("the prefix length `{prefix}` is not understood, and becomes {bits}");
        host.notes.loss(line.at, problem, "write the number of bits");
    }
    let (mut device, mut label, mut broadcast) = (instance.interface, "", String::new());
    let (mut has_vmac, mut index) = (block.has("use_vmac_addr"), 0);
    while let Some(word) = line.words.get(index) {
        match (word.as_str(), line.word(index + 1), address) {
            _ if index == own => {}
            ("dev", name, _) if is_vmac(instance, name) => {}
            ("dev", name, _) => device = name,
            ("label", name, _) => label = name,
            ("brd" | "broadcast", "+", IpAddr::V4(address)) => {
                let last = (bits < 31).then(|| subnet_v4(address, bits).broadcast());
                broadcast = last.map(|last| last.to_string()).unwrap_or_default();
            }
            ("brd" | "broadcast", value, _) if value != "-" => broadcast = value.to_owned(),
            ("scope", "global", _) | ("nodad", ..) => {}
            ("use_vmac", ..) => has_vmac = true,
            _ if OPTIONS_LOST.contains(&word.as_str()) => lose_option(host, &table, word),
            _ => host.unknown_word(line, word),
        }
        index += 1 + usize::from(OPTIONS_WITH_VALUE.contains(&word.as_str()));
    }
    if instance.interface.is_empty() {
        instance.interface = device;
    }
    instance.addresses.push(address);
    table.text("address", &format!("{}/{bits}", table.subject));
    table.text("interface", device);
    table.text("broadcast", &broadcast);
    has_vmac |= instance.vmac.is_some() && device == instance.interface;
    if has_vmac {
        // The standard virtual router MAC address (RFC 5798, section 7.3).
        let usual = [0, 0, 0x5e, 0, 1 + u8::from(instance.is_ipv6()), instance.id];
        let own = instance.vmac.as_ref().and_then(|vmac| vmac.mac);
        table.text("virtual_mac", &neighbour::show(own.unwrap_or(usual)));
    }
    if !has_vmac && address.is_ipv4() && label.starts_with(&format!("{device}:")) {
        table.text("label", label);
    } else if !label.is_empty() && label != device {
        let problem = format!("the label {label} is not converted");
        let fix = "Latido's labels have the form INTERFACE:NAME, and are for IPv4 addresses \
                   without a virtual MAC";
        host.notes.warn(line.at, problem, fix);
    }
    let refresh = host.millis(&host.globals, "vrrp_garp_master_refresh");
    let refresh = host.millis(block, "garp_master_refresh").or(refresh);
    table.millis("reannounce", refresh.unwrap_or(60_000).max(1000), 60_000);
    instance.resources.push(table);
}

fn lose_option(host: &KeepalivedHost, table: &NodeTable, option: &str) {
    let problem = format!("{} is converted without `{option}`", table.subject);
    host.notes.loss(table.at, problem, "if you need that option, use a `script` resource");
}

/// Converts a route; `None` if Latido cannot express it.
fn route<'a>(instance: &VrrpInstance<'a>, line: &ConfStatement) -> Option<NodeTable<'a>> {
    let (mut kind, mut to, mut options) = ("", "", String::new());
    let mut is_ipv6 = line.word(0) == "inet6";
    let words = line.words.iter().map(String::as_str);
    let mut words =
        words.filter(|&word| !matches!(word, "to" | "inet" | "inet6" | "unicast" | "no_track"));
    while let Some(word) = words.next() {
        match word {
            "blackhole" | "unreachable" | "prohibit" => kind = word,
            "0.0.0.0/0" => to = "default",
            "default6" | "::/0" => (to, is_ipv6) = ("default", true),
            _ if to.is_empty() && (word == "default" || prefixed(word).is_some()) => to = word,
            _ => match (word, words.next()?) {
                // The scope follows from `via`.
                ("scope", "link" | "global") | ("table", "main") => {}
                ("dev", name) if is_vmac(instance, name) => {}
                ("gw", value) => options += &format!(" via {value}"),
                (_, value) => options += &format!(" {word} {value}"),
            },
        }
    }
    let mut route = parse_route(format!("{kind} {to}{options}").trim_ascii()).ok()?;
    // Give up without a gateway: Latido takes a default route's IP version from it.
    if is_ipv6 && route.to.is_none() && route.via.is_none() {
        return None;
    }
    let prefix = if route.via.is_some_and(|via| via.is_ipv6()) { "IPv6 route" } else { "route" };
    let text = route.text();
    // Tables are merged by subject. Leave these fields out of it, so that a route that differs
    // between nodes is reported as a conflict instead of becoming two routes.
    (route.via, route.dev, route.src) = (None, None, None);
    let subject = format!("{prefix} {}", route.text());
    let mut table = NodeTable::new(instance.host, &subject, line.at);
    table.text("route", &text);
    Some(table)
}
