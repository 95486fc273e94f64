//! Conversion of a `virtual=` section to a virtual service and its servers.
use super::checks::CfChecks;
use super::names::{HostNames, split_port};
use super::syntax::CfSection;
use latido_config::balance::validate::RawVirtualService;
use latido_config::balance::{RealServer, SERVERS_MAX, VirtualService};
use latido_config::diagnostic::{At, Diagnostics, Located};
use latido_config::values;
use latido_platform::ipvs::{
    Forwarding, IpvsServer, IpvsService, Persistence, SchedulerFlags, ServiceKey,
};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};

const SERVER_SYNTAX: &str = "write `ADDRESS[->LAST][:PORT] gate|masq|ipip [WEIGHT] [\"REQUEST\", \
                             \"RECEIVE\"] [l:N] [u:N]`; the weight is at most 65535";

/// A `real=` or `fallback=` line.
pub(super) struct ServerLine<'a> {
    /// The IPVS entry for the first address of the range.
    pub(super) rule: IpvsServer,
    /// The number of addresses in the range after the first.
    more: u32,
    /// The port as written. Health checks use it even if IPVS cannot forward to it.
    pub(super) port: Option<u16>,
    /// The `request` and `receive` values given on this line.
    pub(super) exchange: Option<(&'a str, &'a str)>,
    pub(super) at: At,
}

pub(super) fn read(
    section: &CfSection,
    globals: &CfSection,
    names: &mut HostNames,
    report: &mut Diagnostics,
) -> Option<RawVirtualService> {
    let key = service_key(section, names, report)?;
    let (mut servers, mut servers_at, mut common) = (Vec::new(), Vec::new(), None);
    for (_, value) in section.0.iter().filter(|(name, _)| name.starts_with("real")) {
        let Some(line) = server_line(value, key, None, names, report) else { continue };
        let checks = CfChecks { section, globals, key, server: &line }.read(report);
        let is_common = *common.get_or_insert_with(|| checks.clone()) == checks;
        let mut server = RealServer { rule: line.rule, checks: (!is_common).then_some(checks) };
        if section.text("checktype") == Some("off") {
            server.rule.weight = 0;
        }
        // Allow one more than the limit, so that `check_services` reports the excess.
        for step in (0..=line.more).take(SERVERS_MAX + 1 - servers.len()) {
            if let IpAddr::V4(first) = line.rule.address.ip() {
                server.rule.address.set_ip(Ipv4Addr::from(u32::from(first) + step).into());
            }
            servers.push(server.clone());
            servers_at.push(line.at);
        }
    }
    let fallback = (section.get("fallback").or(section.get("fallback6")))
        .or(globals.get(if key.is_ipv6() { "fallback6" } else { "fallback" }))
        .and_then(|value| server_line(value, key, Some("gate"), names, report));
    if let Some(line) = &fallback {
        servers_at.push(line.at);
        if line.more > 0 || line.exchange.is_some() {
            let fix = "write `fallback=ADDRESS[:PORT] [gate|masq|ipip]`";
            report.error(line.at, "a fallback is one server, and is not checked", fix);
        }
    }
    let service = VirtualService {
        group: String::new(),
        rule: rule(section, key, report),
        servers,
        fallback: fallback.map(|line| line.rule),
        checks: common.unwrap_or_default(),
        quiescent: section.text("quiescent").or(globals.text("quiescent")) == Some("yes"),
    };
    let (at, scheduler_at) = (section.at("virtual"), section.at("scheduler"));
    Some(RawVirtualService { service, at, scheduler_at, servers_at })
}

fn service_key(
    section: &CfSection,
    names: &mut HostNames,
    report: &mut Diagnostics,
) -> Option<ServiceKey> {
    let is_ipv6 = section.get("virtual6").is_some();
    let Located { value, at } = section.get("virtual").or(section.get("virtual6"))?;
    let protocol = section.text("protocol");
    let key = match (value.parse(), split_port(value, *at, report)?) {
        (Ok(mark @ 1..), _) if is_ipv6 => ServiceKey::Mark6(mark),
        (Ok(mark @ 1..), _) => ServiceKey::Mark(mark),
        (_, (host, Some(port))) => {
            let listen = SocketAddr::new(names.address(host, is_ipv6, *at, report)?, port);
            let is_udp = protocol.map_or(port == 53, |protocol| protocol == "udp");
            if is_udp { ServiceKey::Udp(listen) } else { ServiceKey::Tcp(listen) }
        }
        (_, (_, None)) => {
            let fix = "write `virtual=192.168.0.20:80`, or a firewall mark of 1 or more";
            report.error(*at, format!("`{value}` has no port"), fix);
            return None;
        }
    };
    if protocol.is_some_and(|protocol| (protocol == "fwm") == key.listen().is_some()) {
        let fix = "use fwm for a firewall mark, and tcp or udp for an address";
        report.error(section.at("protocol"), format!("wrong protocol for `{value}`"), fix);
    }
    Some(key)
}

fn rule(section: &CfSection, key: ServiceKey, report: &mut Diagnostics) -> IpvsService {
    let scheduler = section.text("scheduler").unwrap_or("wrr").to_ascii_lowercase();
    let mut rule = IpvsService::new(key, &scheduler);
    for flag in section.text("schedflags").unwrap_or_default().split(',').map(str::trim) {
        if !flag.is_empty() && !rule.flags.set(&scheduler, flag) {
            let message = format!("scheduler {scheduler} has no flag `{flag}`");
            let known = SchedulerFlags::names(&scheduler).join(", ");
            report.error(section.at("schedflags"), message, format!("one of {known}"));
        }
    }
    if section.text("ops") == Some("yes") {
        rule.one_packet = matches!(key, ServiceKey::Udp(_));
        if !rule.one_packet {
            report.warning(section.at("ops"), "`ops` has no effect without UDP", "remove it");
        }
    }
    let seconds = section.number("persistent").filter(|seconds| *seconds > 0);
    let mut prefix = key.address_bits();
    if let Some(Located { value, at }) = section.get("netmask") {
        let family: IpAddr =
            if key.is_ipv6() { Ipv6Addr::UNSPECIFIED.into() } else { Ipv4Addr::UNSPECIFIED.into() };
        match values::prefix(value, family) {
            _ if seconds.is_none() => {
                report.warning(*at, "`netmask` has no effect without `persistent`", "remove it");
            }
            Ok(bits) => prefix = bits,
            Err(_) if value == "0.0.0.0" => prefix = 0,
            Err(_) => {
                let fix = "for example 255.255.255.0, or 64 for IPv6";
                report.error(*at, format!("invalid netmask `{value}`"), fix);
            }
        }
    }
    rule.persistence = seconds.map(|seconds| Persistence { seconds, prefix });
    rule
}

fn server_line<'a>(
    line: &'a Located<String>,
    key: ServiceKey,
    default_method: Option<&str>,
    names: &mut HostNames,
    report: &mut Diagnostics,
) -> Option<ServerLine<'a>> {
    let at = line.at;
    let (before, exchange, after) = match split_exchange(&line.value) {
        Some([before, request, receive, after]) => (before, Some((request, receive)), after),
        None => (&*line.value, None, ""),
    };
    let mut words = before.split_whitespace();
    let (hosts, port) = split_port(words.next().unwrap_or_default(), at, report)?;
    let (first, last) = hosts.split_once("->").unwrap_or((hosts, hosts));
    let first = names.address(first, key.is_ipv6(), at, report)?;
    let more = match (first, names.address(last, key.is_ipv6(), at, report)?) {
        (first, last) if first == last => 0,
        (IpAddr::V4(first), IpAddr::V4(last)) if first < last => u32::from(last) - u32::from(first),
        _ => {
            let fix = "write two IPv4 addresses, the lower one first";
            report.error(at, format!("invalid range `{hosts}`"), fix);
            return None;
        }
    };
    let method = match &*words.next().or(default_method).unwrap_or_default().to_ascii_lowercase() {
        "gate" => Forwarding::Direct,
        "masq" => Forwarding::Nat,
        "ipip" => Forwarding::Tunnel,
        _ => {
            let fix = "write gate (direct routing), masq (NAT) or ipip (tunnel) after the address";
            report.error(at, "missing or unknown forwarding method", fix);
            return None;
        }
    };
    let port = port.filter(|port| *port != 0);
    let mut rule = IpvsServer::new(SocketAddr::new(first, port.unwrap_or(key.port())), method);
    if method != Forwarding::Nat && key.listen().is_some() && rule.address.port() != key.port() {
        // Use the virtual service's port, as ipvsadm does.
        rule.address.set_port(key.port());
        let message = format!("{key} is not forwarded to this port: only NAT changes ports");
        report.warning(at, message, "use `masq`, or omit the port; `checkport` sets the check's");
    }
    for (index, word) in words.chain(after.split_whitespace()).enumerate() {
        let (label, number) = word.split_once(':').unwrap_or(("", word));
        match (label, number.parse()) {
            ("", Ok(weight @ ..=65_535)) if index == 0 => rule.weight = weight,
            ("l", Ok(limit @ ..=0x7fff_ffff)) => rule.resume_connections = limit,
            ("u", Ok(limit @ ..=0x7fff_ffff)) => rule.max_connections = limit,
            _ => {
                report.error(at, format!("unexpected `{word}`"), SERVER_SYNTAX);
                break;
            }
        }
    }
    Some(ServerLine { rule, more, port, exchange, at })
}

/// Splits a line around `"request", "receive"`. Returns the preceding text, the two strings, and
/// the remaining text.
fn split_exchange(text: &str) -> Option<[&str; 4]> {
    let (before, rest) = text.split_once('"')?;
    let (request, rest) = rest.split_once('"')?;
    let rest = rest.trim_start_matches([',', ' ', '\t']).strip_prefix('"')?;
    let (receive, after) = rest.rsplit_once('"')?;
    Some([before, request, receive, after])
}
