//! The reader of `[[balance]]` and `[ipvs]`.
use super::checks;
use super::table::{TomlTable, TomlValue, keys_of};
use crate::balance::validate::{RawBalance, RawVirtualService, SyncChoice};
use crate::balance::{
    RealServer, SCHEDULER, TIMEOUT_KEYS, TIMEOUT_MAX_S, VirtualService, default_check,
};
use crate::diagnostic::{At, Diagnostics, Located};
use crate::suggest::did_you_mean;
use crate::values;
use latido_platform::ipvs::{
    Forwarding, IpvsServer, IpvsService, Persistence, SchedulerFlags, ServiceKey,
};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::Path;
use toml::de::{DeTable, DeValue};

/// The keys of `[[balance]]`.
pub(super) const KEYS: [&str; 17] = [
    "listen",
    "protocol",
    "fwmark",
    "fwmark6",
    "group",
    "method",
    "scheduler",
    "scheduler_flags",
    "persistence",
    "netmask",
    "one_packet",
    "quiescent",
    "max_connections",
    "resume_connections",
    "servers",
    "fallback",
    "check",
];
pub(super) const SERVER_KEYS: [&str; 6] =
    ["address", "weight", "method", "max_connections", "resume_connections", "check"];
/// The longest persistence that ipvsadm accepts: 31 days.
const PERSISTENCE_MAX_S: u32 = 31 * 86_400;
const CONNECTIONS_MAX: u32 = i32::MAX.unsigned_abs();

/// Parses the virtual services from the output of
/// [`BalanceConfig::tables`](crate::BalanceConfig::tables).
///
/// # Errors
/// The first error in the text.
pub fn virtual_services_of(text: &str) -> Result<Vec<VirtualService>, String> {
    let mut report = Diagnostics::default();
    let file = report.file(Path::new("the virtual services"), text);
    let document = DeTable::parse(text).map_err(|fault| fault.message().to_owned())?;
    let raw = read(&TomlTable::document(document.get_ref(), file), &mut report);
    match report.finish().into_iter().find(|found| found.is_error()) {
        Some(error) => Err(error.to_string()),
        None => Ok(raw.services.into_iter().map(|written| written.service).collect()),
    }
}

pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> RawBalance {
    let tables = document.tables("balance", "[[balance]]", report);
    let services = tables.iter().filter_map(|table| service(table, report)).collect();
    let mut raw = RawBalance { services, sync: SyncChoice::OnCable, ..RawBalance::default() };
    let Some(table) = document.table("ipvs", "[ipvs]", report) else { return raw };
    table.only(keys_of("[ipvs]"), report);
    if let Some(value) = table.value("sync") {
        match value.value {
            DeValue::Boolean(true) => raw.sync = SyncChoice::Automatic,
            DeValue::Boolean(false) => raw.sync = SyncChoice::Off,
            DeValue::String(name) => match values::interface(name) {
                Ok(()) => raw.sync = SyncChoice::On(name.to_string()),
                Err(fix) => report.error(value.at, format!("invalid interface `{name}`"), fix),
            },
            _ => _ = value.wrong::<()>("an interface such as \"eth1\", or false", report),
        }
    }
    raw.sync_id = table.integer("sync_id", 0..=255, report).and_then(|id| id.try_into().ok());
    let dir = table.string("maintenance_dir", report);
    raw.maintenance_dir = dir.map(|dir| super::table::full_path(dir, report));
    raw.timeouts = TIMEOUT_KEYS.map(|key| {
        let span = table.duration(key, report)?;
        let seconds = u32::try_from(span.value.as_secs()).unwrap_or(u32::MAX);
        if !(1..=TIMEOUT_MAX_S).contains(&seconds) {
            report.error(span.at, format!("`{key}` is out of range"), "from 1s to 576h");
        }
        Some(seconds)
    });
    raw
}

/// Reads `key` and returns the index of its value in `words`. Reports any other value.
pub(crate) fn choice(
    table: &TomlTable,
    key: &'static str,
    words: &[&str],
    report: &mut Diagnostics,
) -> Option<usize> {
    let Located { value, at } = table.string(key, report)?;
    words.iter().position(|word| *word == value).or_else(|| {
        let fix = did_you_mean(&value, words, &format!("one of {}", words.join(", ")));
        report.error(at, format!("`{key}` cannot be \"{value}\""), fix);
        None
    })
}

fn service(table: &TomlTable, report: &mut Diagnostics) -> Option<RawVirtualService> {
    table.only(&KEYS, report);
    let (key, at) = service_key(table, report)?;
    let any = SocketAddr::from((Ipv4Addr::UNSPECIFIED, key.port()));
    let usual = with_settings(IpvsServer::new(any, Forwarding::Direct), table, report);
    if !table.has("servers") {
        report.error(at, "`servers` is missing", "add `servers = [\"192.168.0.31\", \"…\"]`");
    }
    let (mut servers, mut servers_at) = (Vec::new(), Vec::new());
    for item in table.items("servers", report) {
        if let Some(server) = server(&item, table, usual, report) {
            servers.push(server);
            servers_at.push(item.at);
        }
    }
    let fallback = table.value("fallback").and_then(|item| {
        let server = server(&item, table, IpvsServer::new(any, usual.method), report)?;
        if server.checks.is_some() {
            report.error(item.at, "a fallback server is not checked", "remove `check`");
        }
        servers_at.push(item.at);
        Some(server.rule)
    });
    let checks = checks::of_servers(table, report).unwrap_or_else(|| vec![default_check(key)]);
    if checks.iter().any(|check| check.for_host("", None) == *check) {
        let message = "this check has no {host}, so all servers pass or fail together";
        report.warning(table.at("check"), message, "write {host} for the address of each server");
    }
    let service = VirtualService {
        group: table.string("group", report).map(|name| name.value).unwrap_or_default(),
        rule: rule(table, key, report),
        servers,
        fallback,
        checks,
        quiescent: table.boolean("quiescent", report).unwrap_or(false),
    };
    Some(RawVirtualService { service, at, scheduler_at: table.at("scheduler"), servers_at })
}

fn service_key(table: &TomlTable, report: &mut Diagnostics) -> Option<(ServiceKey, At)> {
    const EXAMPLE: &str = "for example `listen = \"192.168.0.20:80\"` or \"[2001:db8::20]:80\"";
    let mut given = ["listen", "fwmark", "fwmark6"].into_iter().filter(|key| table.has(key));
    let (Some(name), None) = (given.next(), given.next()) else {
        let message = "[[balance]] needs exactly one of `listen`, `fwmark` and `fwmark6`";
        report.error(table.at, message, EXAMPLE);
        return None;
    };
    let at = table.at(name);
    if name != "listen" {
        if table.has("protocol") {
            let fix = "remove it: the firewall rule selects the packets";
            report.error(table.at("protocol"), "`protocol` does not apply to a mark", fix);
        }
        let key = if name == "fwmark" { ServiceKey::Mark } else { ServiceKey::Mark6 };
        return Some((key(table.integer(name, 1..=u32::MAX, report)?), at));
    }
    let text = table.string(name, report)?.value;
    let Some(listen) = text.trim().parse().ok().filter(|_| !text.contains('%')) else {
        report.error(at, format!("`{text}` is not an IP address with a port"), EXAMPLE);
        return None;
    };
    let protocol = choice(table, "protocol", &["tcp", "udp"], report).unwrap_or(0);
    Some(([ServiceKey::Tcp, ServiceKey::Udp][protocol](listen), at))
}

fn rule(table: &TomlTable, key: ServiceKey, report: &mut Diagnostics) -> IpvsService {
    let scheduler = table.string("scheduler", report);
    let mut rule = IpvsService::new(key, scheduler.as_ref().map_or(SCHEDULER, |it| &it.value));
    match table.strings("scheduler_flags", report) {
        // Set the fallback flag by default, or `sh` and `mh` refuse the clients of a drained
        // server.
        None => _ = rule.flags.set(&rule.scheduler, &format!("{}-fallback", rule.scheduler)),
        Some(flags) => {
            for flag in flags.iter().filter(|flag| !rule.flags.set(&rule.scheduler, &flag.value)) {
                let message = format!("scheduler {} has no flag `{}`", rule.scheduler, flag.value);
                let known = SchedulerFlags::names(&rule.scheduler).join(", ");
                report.error(flag.at, message, format!("one of {known}"));
            }
        }
    }
    rule.one_packet = table.boolean("one_packet", report).unwrap_or(false);
    let prefix = netmask(table, key, report).unwrap_or(key.address_bits());
    rule.persistence = table.duration("persistence", report).map(|span| {
        let seconds = u32::try_from(span.value.as_secs()).unwrap_or(u32::MAX);
        if !(1..=PERSISTENCE_MAX_S).contains(&seconds) {
            report.error(span.at, "`persistence` is out of range", "from 1s to 744h");
        }
        Persistence { seconds, prefix }
    });
    rule
}

/// Reads `netmask`, written as `24` or `"255.255.255.0"`.
fn netmask(table: &TomlTable, key: ServiceKey, report: &mut Diagnostics) -> Option<u8> {
    let value = table.value("netmask")?;
    if !table.has("persistence") {
        let fix = "add `persistence = \"10m\"`, or remove it";
        report.error(value.at, "`netmask` applies only to persistence", fix);
    }
    let DeValue::String(text) = value.value else {
        return table.integer("netmask", 0..=key.address_bits().into(), report)?.try_into().ok();
    };
    let family: IpAddr =
        if key.is_ipv6() { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
    let invalid = |fix| report.error(value.at, format!("`{text}` is not a valid netmask"), fix);
    values::prefix(text, family).map_err(invalid).ok()
}

/// Reads a server, written as `"192.168.0.31"` or `{ address = "192.168.0.31", … }`. `usual` holds
/// the defaults from the service.
fn server(
    item: &TomlValue,
    service: &TomlTable,
    usual: IpvsServer,
    report: &mut Diagnostics,
) -> Option<RealServer> {
    let table = service.inline(item, "a server");
    table.iter().for_each(|table| table.only(&SERVER_KEYS, report));
    let text = match (item.value, table) {
        (DeValue::String(text), _) => text.to_string(),
        (_, Some(table)) if table.has("address") => table.string("address", report)?.value,
        _ => return item.wrong("an address, or a table with `address = \"…\"`", report),
    };
    let bare = text.trim().trim_matches(['[', ']']).parse();
    let bare = bare.map(|ip| SocketAddr::new(ip, usual.address.port()));
    let Some(address) = bare.or(text.trim().parse()).ok().filter(|_| !text.contains('%')) else {
        let fix = "for example \"192.168.0.31\" or \"192.168.0.31:8080\"; names are not resolved";
        report.error(item.at, format!("`{text}` is not an IP address"), fix);
        return None;
    };
    // Use direct routing for a loopback server: the kernel drops other machines' packets that NAT
    // would send there.
    let method = if address.ip().is_loopback() { Forwarding::Direct } else { usual.method };
    let mut rule = IpvsServer { address, method, ..usual };
    let Some(table) = table else { return Some(RealServer { rule, checks: None }) };
    rule.weight = table.integer("weight", 0..=65_535, report).unwrap_or(1);
    let checks = checks::of_servers(&table, report);
    Some(RealServer { rule: with_settings(rule, &table, report), checks })
}

/// Applies the keys that both a service and a server may have.
fn with_settings(usual: IpvsServer, table: &TomlTable, report: &mut Diagnostics) -> IpvsServer {
    let method = choice(table, "method", &Forwarding::ALL.map(Forwarding::word), report);
    let mut limit = |key, usual| table.integer(key, 0..=CONNECTIONS_MAX, report).unwrap_or(usual);
    IpvsServer {
        method: method.map_or(usual.method, |place| Forwarding::ALL[place]),
        max_connections: limit("max_connections", usual.max_connections),
        resume_connections: limit("resume_connections", usual.resume_connections),
        ..usual
    }
}
