//! The reader of `[[uplink]]`.
use super::sync::group_of;
use super::table::{TomlTable, keys_of};
use crate::diagnostic::{Diagnostics, Located};
use crate::raw::{RawGroup, RawResource};
use crate::suggest::did_you_mean;
use crate::{AddressConfig, Monitoring, ResourceSpec, UPLINK_CONDITION, Uplink, values};
use std::net::{Ipv4Addr, Ipv6Addr};
use std::time::Duration;

/// Sanity limit on the number of uplinks.
const UPLINKS_MAX: usize = 8;

/// Reads every `[[uplink]]`. An uplink's `address` becomes a resource of its group.
pub(super) fn read(
    document: &TomlTable,
    nodes: &[Located<String>],
    groups: &mut [RawGroup],
    report: &mut Diagnostics,
) -> Vec<Uplink> {
    let mut all: Vec<Uplink> = Vec::new();
    for table in document.tables("uplink", "[[uplink]]", report) {
        table.only(keys_of("[[uplink]]"), report);
        let Some(uplink) = read_one(&table, groups, report) else { continue };
        let known: Vec<&str> = nodes.iter().map(|node| node.value.as_str()).collect();
        for node in uplink.nodes.iter().filter(|node| !known.contains(&node.as_str())) {
            let fix = did_you_mean(node, &known, &format!("the nodes are {}", known.join(", ")));
            report.error(table.at("nodes"), format!("unknown node {node}"), fix);
        }
        let twice = |other: &Uplink| uplink.address.is_some() && other.address == uplink.address;
        if let Some(other) = all.iter().find(|other| twice(other)) {
            let message = format!("{} and {} have the same address", other.name, uplink.name);
            let fix = "give each uplink an address in its own router's network";
            report.error(table.at("address"), message, fix);
        }
        if all.iter().any(|other| other.name == uplink.name) {
            let message = format!("duplicate uplink name {}", uplink.name);
            report.error(table.at, message, "give each a unique name");
        }
        let beside = |other: &&Uplink| other.interface == uplink.interface && meet(other, &uplink);
        if let Some(other) = all.iter().find(beside)
            && (other.gateway == uplink.gateway
                || other.gateway.is_none()
                || uplink.gateway.is_none())
        {
            let message = format!(
                "{} and {} use the same router on {}",
                other.name, uplink.name, uplink.interface
            );
            let fix = "correct `interface` if it is wrong; otherwise set `gateway` for each";
            report.error(table.at, message, fix);
        }
        if all.len() == UPLINKS_MAX {
            let message = format!("more than {UPLINKS_MAX} uplinks");
            report.error(table.at, message, "remove some");
        }
        all.push(uplink);
    }
    all
}

/// Whether any node has both uplinks.
fn meet(one: &Uplink, other: &Uplink) -> bool {
    let all = one.nodes.is_empty() || other.nodes.is_empty();
    all || one.nodes.iter().any(|node| other.nodes.contains(node))
}

fn read_one(
    table: &TomlTable,
    groups: &mut [RawGroup],
    report: &mut Diagnostics,
) -> Option<Uplink> {
    for (key, sample) in [("name", "name = \"fibre\""), ("interface", "interface = \"eth0\"")] {
        if !table.has(key) {
            report.error(table.at, format!("this uplink has no {key}"), format!("add `{sample}`"));
        }
    }
    let (name, interface) = (table.string("name", report), table.string("interface", report));
    let (name, interface) = (name?, interface?);
    let odd = |c: char| c.is_whitespace() || c.is_control();
    if name.value.is_empty() || name.value.len() > 64 || name.value.contains(odd) {
        report.error(name.at, "invalid uplink name", "use 1 to 64 bytes, no spaces");
    }
    if let Err(fix) = values::interface(&interface.value) {
        report.error(interface.at, format!("`{}` is not a valid interface", interface.value), fix);
    }
    let mut uplink = Uplink::new(name.value, interface.value);
    uplink.gateway = table.string("gateway", report).and_then(|text| ipv4(&text, ROUTER, report));
    uplink.gateway6 = table.string("gateway6", report).and_then(|text| ipv6_router(&text, report));
    let nodes = table.strings("nodes", report).unwrap_or_default();
    uplink.nodes = nodes.into_iter().map(|node| node.value.to_ascii_lowercase()).collect();
    for (key, place) in [("targets", &mut uplink.targets), ("dns", &mut uplink.dns)] {
        if let Some(written) = table.strings(key, report) {
            *place = written.iter().filter_map(|text| ipv4(text, BEYOND, report)).collect();
            if let Some(own) = place.iter().find(|address| address.is_loopback()) {
                let message = format!("{own} is a loopback address and cannot test an uplink");
                report.error(table.at(key), message, "use Internet hosts, such as \"1.1.1.1\"");
            }
        }
    }
    // Pick the hosts that must lie beyond the router: `targets`, or `dns` if there are no targets.
    let (key, beyond) = match uplink.targets.is_empty() {
        true => ("dns", &uplink.dns),
        false => ("targets", &uplink.targets),
    };
    if uplink.gateway.is_some_and(|gateway| beyond.contains(&gateway)) {
        let message = "the router responds even when its uplink is down";
        report.error(table.at(key), message, "use hosts beyond it, such as \"1.1.1.1\"");
    }
    if uplink.targets.is_empty() && uplink.dns.is_empty() {
        let message = format!("uplink {} has no hosts to check", uplink.name);
        report.error(table.at, message, "remove `targets = []` or `dns = []`");
    }
    if uplink.targets.len() == 1 {
        let message = "only one target: if it is down, the uplink is considered down";
        report.warning(
            table.at("targets"),
            message,
            "list two or more, run by different companies",
        );
    }
    if let Some(name) = table.string("dns_name", report) {
        uplink.dns_name = name.value;
    }
    read_page(table, &mut uplink, report);
    read_times(table, &mut uplink, report);
    uplink.policy = table.boolean("policy", report).unwrap_or(true);
    if let Some(address) = table.string("address", report) {
        let group = group_of(table, groups, "uplink's address", report)?;
        uplink.address = read_address(&address, report);
        uplink.group = Some(groups[group].name.value.clone());
        if let Some(address) = uplink.address {
            join(&mut groups[group], address, &uplink.interface, table);
        }
    } else if table.has("group") {
        let fix = "add `address = \"192.168.1.10/24\"`, or remove `group`";
        report.error(table.at("group"), "this uplink has `group` but no `address`", fix);
    }
    Some(uplink)
}

fn read_times(table: &TomlTable, uplink: &mut Uplink, report: &mut Diagnostics) {
    let (tenth, hour, day) =
        (Duration::from_millis(100), Duration::from_secs(3600), Duration::from_secs(86_400));
    for (key, place, least, most) in [
        ("every", &mut uplink.every, tenth, hour),
        ("timeout", &mut uplink.timeout, tenth, hour),
        ("hold", &mut uplink.hold, Duration::ZERO, day),
    ] {
        let Some(span) = table.duration(key, report) else { continue };
        if span.value < least || span.value > most {
            let show = crate::format_duration;
            let fix = format!("from {} to {}", show(least), show(most));
            report.error(span.at, format!("`{key}` is out of range"), fix);
        }
        *place = span.value;
    }
    for (key, place) in [("rise", &mut uplink.rise), ("fall", &mut uplink.fall)] {
        *place = table.integer(key, 1..=1000, report).unwrap_or(*place);
    }
}

/// Hints for an invalid address, depending on its purpose.
const ROUTER: &str = "for example \"192.168.1.1\"; use `gateway6` for an IPv6 router";
const BEYOND: &str =
    "for example \"1.1.1.1\"; resolving a name would depend on the uplink being checked";

fn ipv4(text: &Located<String>, fix: &str, report: &mut Diagnostics) -> Option<Ipv4Addr> {
    let address = text.value.trim().parse().ok();
    if address.is_none() {
        let message = format!("`{}` is not a valid IPv4 address", text.value);
        report.error(text.at, message, fix);
    }
    address
}

fn ipv6_router(text: &Located<String>, report: &mut Diagnostics) -> Option<Ipv6Addr> {
    let is_host = |it: &Ipv6Addr| !(it.is_unspecified() || it.is_loopback() || it.is_multicast());
    let address = text.value.trim().parse().ok().filter(is_host);
    if address.is_none() {
        let message = format!("`{}` is not a valid IPv6 router address", text.value);
        report.error(text.at, message, "for example \"fe80::1\", without the interface");
    }
    address
}

fn read_address(text: &Located<String>, report: &mut Diagnostics) -> Option<(Ipv4Addr, u8)> {
    let (address, bits) = text.value.split_once('/').unwrap_or((&text.value, "24"));
    let address = ipv4(&Located::new(address.to_owned(), text.at), ROUTER, report)?;
    match values::prefix(bits, address.into()) {
        Ok(bits) => Some((address, bits)),
        Err(fix) => {
            report.error(text.at, format!("`{}` is not a valid address", text.value), fix);
            None
        }
    }
}

/// Adds the address to the group, and makes the group need a working uplink.
fn join(group: &mut RawGroup, (address, bits): (Ipv4Addr, u8), interface: &str, table: &TomlTable) {
    if !group.needs.iter().any(|known| known.value == UPLINK_CONDITION) {
        group.needs.push(Located::new(UPLINK_CONDITION.to_owned(), table.at));
    }
    let known = group.resources.iter_mut().find_map(|resource| match &mut resource.kind {
        ResourceSpec::Address(known) if known.address == address => Some(known),
        _ => None,
    });
    if let Some(known) = known {
        known.spare = true;
        return;
    }
    let mut own = AddressConfig::new(address.into());
    (own.prefix, own.interface) = (Some(bits), Some(interface.to_owned()));
    own.spare = true;
    let resource = RawResource {
        at: table.at("address"),
        written: format!("{address}/{bits}"),
        kind: ResourceSpec::Address(own),
        start_timeout: None,
        stop_timeout: None,
        monitoring: Monitoring::default(),
        checks: Vec::new(),
        replaces: None,
    };
    group.resources.insert(0, resource);
}

/// Reads the URL to fetch through the uplink, and the text that the page must contain.
fn read_page(table: &TomlTable, uplink: &mut Uplink, report: &mut Diagnostics) {
    uplink.http = table.string("http", report).map(|page| {
        if !page.value.starts_with("http://") {
            let fix = "for example \"http://detectportal.firefox.com/success.txt\"";
            report.error(page.at, format!("`{}` is not an http:// URL", page.value), fix);
        }
        page.value
    });
    uplink.http_contains = table.string("http_contains", report).map(|part| part.value);
    if uplink.http.is_none() && uplink.http_contains.is_some() {
        let fix = "add `http = \"http://…\"`: the page with this text";
        report.error(table.at("http_contains"), "`http_contains` requires `http`", fix);
    }
}
