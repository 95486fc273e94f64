//! Host and port names in `ldirectord.cf`.
use super::last_addresses::LastAddresses;
use latido_config::diagnostic::{At, Diagnostics};
use latido_config::{files, values};
use latido_platform::host_names;
use std::net::{IpAddr, SocketAddr};
use std::path::Path;
use std::time::{Duration, Instant};

/// The total time limit for all lookups. The daemon answers no other command during a reload.
const LOOKUP_TIME: Duration = Duration::from_secs(3);
/// Ports and their names. The first name is the value of `service`.
const SERVICES: &[(u16, &[&str])] = &[
    (21, &["ftp"]),
    (25, &["smtp", "mail"]),
    (53, &["dns", "domain"]),
    (80, &["http", "www"]),
    (110, &["pop", "pop3", "pop-3"]),
    (119, &["nntp"]),
    (143, &["imap", "imap2"]),
    (389, &["ldap"]),
    (443, &["https"]),
    (587, &["submission"]),
    (636, &["ldaps"]),
    (993, &["imaps"]),
    (995, &["pops", "pop3s"]),
    (1521, &["oracle"]),
    (1812, &["radius"]),
    (3128, &["http_proxy", "squid"]),
    (3306, &["mysql"]),
    (5060, &["sip"]),
    (5432, &["pgsql", "postgresql", "postgres"]),
];
/// More ports for machines without /etc/services.
const OTHER_PORTS: &[(u16, &[&str])] = &[
    (20, &["ftp-data"]),
    (22, &["ssh"]),
    (23, &["telnet"]),
    (69, &["tftp"]),
    (123, &["ntp"]),
    (465, &["smtps", "ssmtp", "submissions"]),
    (514, &["syslog"]),
    (1813, &["radius-acct"]),
    (6379, &["redis"]),
    (8080, &["http-alt", "webcache"]),
];

/// Returns the addresses of a host name within the given time, or none.
pub type HostLookup = fn(&str, Duration) -> Vec<IpAddr>;

/// The [`HostLookup`] that uses the system's resolver.
pub fn system_lookup(name: &str, limit: Duration) -> Vec<IpAddr> {
    host_names::resolve_within(name, 0, limit).iter().flatten().map(SocketAddr::ip).collect()
}

/// The value of `service` that a virtual port implies.
pub(super) fn service_of(port: u16) -> Option<&'static str> {
    SERVICES.iter().find(|(known, _)| *known == port).map(|(_, names)| names[0])
}

/// The default port for a value of `service`.
pub(super) fn port_of(service: &str) -> Option<u16> {
    port_in(SERVICES, service)
}

fn port_in(table: &[(u16, &[&str])], name: &str) -> Option<u16> {
    let has_name = |names: &[&str]| names.iter().any(|known| known.eq_ignore_ascii_case(name));
    table.iter().find(|(_, names)| has_name(names)).map(|(port, _)| *port)
}

/// Looks a name up in text that has the format of services(5).
fn port_in_services_file(text: &str, name: &str) -> Option<u16> {
    text.lines().find_map(|line| {
        let mut words = line.split('#').next()?.split_whitespace();
        words.clone().find(|word| word.eq_ignore_ascii_case(name))?;
        words.nth(1)?.split('/').next()?.parse().ok()
    })
}

/// Splits `host[:port]`. A missing port is `None`.
pub(super) fn split_port<'a>(
    text: &'a str,
    at: At,
    report: &mut Diagnostics,
) -> Option<(&'a str, Option<u16>)> {
    let Some((host, name)) = text.rsplit_once(':').filter(|_| !text.ends_with(']')) else {
        return Some((text, None));
    };
    if host.contains(':') && !host.ends_with(']') {
        let fix = "write `192.168.0.31:80`, or IPv6 in brackets: `[2001:db8::31]:80`";
        report.error(at, format!("invalid address `{text}`"), fix);
        return None;
    }
    let port = name.parse().ok().or_else(|| port_of(name)).or_else(|| port_in(OTHER_PORTS, name));
    let port = port.or_else(|| {
        let content = files::read_up_to(Path::new("/etc/services"), 1 << 20).ok()?;
        port_in_services_file(&String::from_utf8_lossy(&content.bytes), name)
    });
    if port.is_none() {
        report.error(at, format!("unknown port `{name}`"), "write a number up to 65535");
    }
    port.map(|port| (host, Some(port)))
}

/// A resolver that looks up each name only once, and spends at most [`LOOKUP_TIME`] in total.
pub(super) struct HostNames {
    lookup: HostLookup,
    time_left: Duration,
    known: Vec<(String, Vec<IpAddr>)>,
    last: LastAddresses,
}

impl HostNames {
    pub(super) fn new(lookup: HostLookup) -> HostNames {
        HostNames { lookup, time_left: LOOKUP_TIME, known: Vec::new(), last: LastAddresses::load() }
    }

    pub(super) fn save(&self) {
        self.last.save(&self.known);
    }

    /// Parses an address or resolves a name. `is_ipv6` selects the address family for a name.
    pub(super) fn address(
        &mut self,
        host: &str,
        is_ipv6: bool,
        at: At,
        report: &mut Diagnostics,
    ) -> Option<IpAddr> {
        if let Ok(address) = host.trim_matches(['[', ']']).parse() {
            return Some(address);
        }
        if values::peer(host).is_err() || !host.contains(char::is_alphabetic) {
            let fix = "write an address such as 192.168.0.31, or a host name; a range is `A->B`";
            let fix = values::explain_zeros(host).unwrap_or_else(|| fix.to_owned());
            report.error(at, format!("invalid address `{host}`"), fix);
            return None;
        }
        let is_first = self.known.is_empty();
        if self.known.iter().all(|(name, _)| name != host) {
            let (started, limit) = (Instant::now(), self.time_left);
            let mut found = if limit.is_zero() { Vec::new() } else { (self.lookup)(host, limit) };
            self.time_left = limit.saturating_sub(started.elapsed());
            if found.is_empty() {
                found = self.last.of(host);
                if !found.is_empty() {
                    let message = format!("cannot resolve `{host}`: its last address is used");
                    report.warning(at, message, "if that has changed, reload once DNS works");
                }
            }
            self.known.push((host.to_owned(), found));
        }
        let all = self.known.iter().find(|(name, _)| name == host).map_or(&[][..], |it| &it.1);
        // Take the lowest address, so that all nodes agree even with round-robin DNS.
        let found = all.iter().filter(|address| address.is_ipv6() == is_ipv6).min().copied();
        let fix = "write the address, or list the name in /etc/hosts on every node";
        if found.is_none() {
            let version = if is_ipv6 { 6 } else { 4 };
            report.error(at, format!("cannot resolve `{host}` to an IPv{version} address"), fix);
        } else if is_first {
            report.warning(at, "host names are resolved only when Latido starts or reloads", fix);
        }
        found
    }
}
