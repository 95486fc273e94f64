//! A resource's `check = { http = "http://192.168.0.20/" }`: one check or a list.
use super::table::TomlTable;
use crate::balance::server_check;
use crate::checks::EACH_PORT;
use crate::diagnostic::{Diagnostics, Located};
use crate::monitor::EACH_HOST;
use crate::{Check, CheckKind, CheckOptions, PerlRegex, Protocol, values};
use std::time::Duration;
use toml::de::DeValue;

/// The check types other than service banners, each with its specific keys.
pub(super) const KINDS: [(&str, &[&str]); 9] = [
    ("http", HTTP_KEYS),
    ("https", HTTP_KEYS),
    ("icmp", &[]),
    ("dns", &["name", "answer", "matches"]),
    ("exec", &["user", "strict"]),
    ("tcp", &["send", "matches"]),
    ("process", &["matches"]),
    ("interface", &[]),
    ("file", &[]),
];
const HTTP_KEYS: &[&str] =
    &["status", "contains", "verify", "matches", "host", "head", "follow_redirects"];
pub(super) const TIMES: [&str; 4] = ["every", "timeout", "rise", "fall"];

/// The subject of a check, which determines the placeholders and the default timing.
#[derive(Clone, Copy, PartialEq, Eq)]
enum CheckSubject {
    Resource,
    Watch,
    RealServer,
    Track,
}

/// Reads the checks of a resource.
pub(super) fn read(table: &TomlTable, report: &mut Diagnostics) -> Vec<Check> {
    read_list(table, CheckSubject::Resource, report)
}

/// Reads the checks of real servers, which may contain `{host}` and `{port}`. Returns `None` if
/// `check` is absent.
pub(super) fn of_servers(table: &TomlTable, report: &mut Diagnostics) -> Option<Vec<Check>> {
    let is_off = matches!(table.value("check")?.value, DeValue::Boolean(false));
    Some(if is_off { Vec::new() } else { read_list(table, CheckSubject::RealServer, report) })
}

fn read_list(table: &TomlTable, subject: CheckSubject, report: &mut Diagnostics) -> Vec<Check> {
    let Some(value) = table.value("check") else { return Vec::new() };
    let tables = match value.value {
        DeValue::Table(_) => table.table("check", "a check", report).into_iter().collect(),
        DeValue::String(text) => {
            let message = format!("`{text}` has no check type");
            let fix = "for example `check = { http = \"http://192.168.0.20/\" }`";
            report.error(table.at("check"), message, fix);
            Vec::new()
        }
        _ => table.tables("check", "a check", report),
    };
    tables.iter().filter_map(|check| read_one(check, subject, report)).collect()
}

/// Reads the check of a watched service. `{host}` is a placeholder for each of the watch's hosts.
pub(super) fn of_watch(table: &TomlTable, report: &mut Diagnostics) -> Option<Check> {
    read_one(&table.table("check", "a check", report)?, CheckSubject::Watch, report)
}

/// Reads a tracked check of a group.
pub(super) fn of_track(table: &TomlTable, report: &mut Diagnostics) -> Option<Check> {
    read_one(table, CheckSubject::Track, report)
}

fn read_one(table: &TomlTable, subject: CheckSubject, report: &mut Diagnostics) -> Option<Check> {
    let services = Protocol::ALL.into_iter().filter(|it| *it != Protocol::Tcp).map(Protocol::word);
    let kinds: Vec<&str> = KINDS.iter().map(|(key, _)| *key).chain(services).collect();
    let mut own: Vec<&str> = Vec::new();
    for key in KINDS.iter().flat_map(|(_, keys)| *keys) {
        if !own.contains(key) {
            own.push(key);
        }
    }
    let mut known: Vec<&str> = kinds.iter().chain(&own).chain(&TIMES).copied().collect();
    if subject == CheckSubject::Track {
        known.extend(super::tracking::TRACK_KEYS);
    }
    known.extend(
        matches!(subject, CheckSubject::Resource | CheckSubject::Track).then_some("outside"),
    );
    table.only(&known, report);
    let found: Vec<&str> = kinds.into_iter().filter(|key| table.has(key)).collect();
    let [kind] = found[..] else {
        let message = match found.len() {
            0 => "this check has no type".to_owned(),
            _ => format!("a check can have only one type, found {}", found.join(" and ")),
        };
        let fix =
            "for example `{ http = \"http://192.168.0.20/\" }` or `{ tcp = \"192.168.0.20:80\" }`";
        report.error(table.at, message, fix);
        return None;
    };
    let keys = KINDS.iter().find(|(key, _)| *key == kind).map_or(&[][..], |(_, keys)| *keys);
    for key in own.iter().filter(|key| table.has(key) && !keys.contains(key)) {
        let message = format!("`{key}` does not apply to {kind} checks");
        report.error(table.at(key), message, "remove it");
    }
    let check_kind = check_kind(table, kind, subject, report)?;
    let mut check = match subject {
        CheckSubject::RealServer => server_check(check_kind),
        CheckSubject::Track => crate::tracking::default_check(check_kind),
        CheckSubject::Resource | CheckSubject::Watch => Check::new(check_kind),
    };
    check.options = options(table, check.options.strict, report);
    validate_options(&check, table, report);
    for (key, place) in [("every", &mut check.every), ("timeout", &mut check.timeout)] {
        let Some(span) = table.duration(key, report) else { continue };
        if span.value < Duration::from_millis(100) || span.value > Duration::from_secs(86_400) {
            report.error(span.at, format!("`{key}` is out of range"), "from 100ms to 24h");
        }
        *place = span.value;
    }
    for (key, place) in [("rise", &mut check.rise), ("fall", &mut check.fall)] {
        *place = table.integer(key, 1..=1000, report).unwrap_or(*place);
    }
    // Each connection without a login adds a 1 s penalty: PerSourcePenalties in sshd_config(5).
    if kind == Protocol::Ssh.word() && check.every < Duration::from_secs(1) {
        let message = "OpenSSH 9.8 and later block an address that connects more than once a \
                       second without logging in; the check then fails";
        let fix = "write `every = \"1s\"` or more, or add the nodes to \
                    `PerSourcePenaltyExemptList` in sshd_config";
        report.warning(table.at("every"), message, fix);
    }
    Some(check)
}

fn options(table: &TomlTable, strict: bool, report: &mut Diagnostics) -> CheckOptions {
    let [matches, send, host] =
        ["matches", "send", "host"].map(|key| table.string(key, report).map(|it| it.value));
    let [head, follow_redirects] =
        ["head", "follow_redirects"].map(|key| table.boolean(key, report) == Some(true));
    let strict = table.boolean("strict", report).unwrap_or(strict);
    let owner_only = table.boolean("outside", report) == Some(false);
    CheckOptions { matches, send, host, head, follow_redirects, strict, owner_only }
}

fn validate_options(check: &Check, table: &TomlTable, report: &mut Diagnostics) {
    let options = &check.options;
    if let Some(Err(why)) = options.matches.as_ref().map(|it| PerlRegex::new(it, "")) {
        let message = format!("`matches` is not a valid regular expression: {why}");
        let fix = r"use single quotes and escape special characters: `matches = 'OK \(\d+\)'`";
        report.error(table.at("matches"), message, fix);
    }
    let CheckKind::Http { status, .. } = &check.kind else { return };
    if options
        .host
        .as_ref()
        .is_some_and(|host| host != crate::monitor::EACH_HOST && !CheckOptions::is_host(host))
    {
        let fix = "write an ASCII name with an optional port: `host = \"www.example.org\"`";
        report.error(table.at("host"), "`host` is not a valid host name", fix);
    }
    for key in ["contains", "matches"] {
        if options.head && table.has(key) {
            let message = format!("`{key}` needs the page, but a HEAD request returns none");
            report.error(table.at(key), message, format!("remove `head` or `{key}`"));
        }
    }
    if options.follow_redirects && matches!(status, Some(301..=303 | 307 | 308)) {
        let message = "`status` expects a redirect, but redirects are followed";
        report.error(table.at("status"), message, "remove `follow_redirects` or `status`");
    }
}

fn check_kind(
    table: &TomlTable,
    kind: &str,
    subject: CheckSubject,
    report: &mut Diagnostics,
) -> Option<CheckKind> {
    let text = |key, report: &mut Diagnostics| table.string(key, report).map(|it| it.value);
    Some(match kind {
        "http" | "https" => {
            let url = table.string(if kind == "http" { "http" } else { "https" }, report)?;
            let status = table.integer("status", 100..=599, report);
            CheckKind::Http {
                url: full_url(&url, kind, report),
                status: status.and_then(|status| u16::try_from(status).ok()),
                contains: text("contains", report),
                verify: table.boolean("verify", report).unwrap_or(true),
            }
        }
        "icmp" => CheckKind::Icmp { host: text("icmp", report)? },
        "process" => {
            let name = text("process", report)?;
            if name.is_empty() || name.starts_with('/') {
                let fix = "write the name as `ps -e` shows it, without a directory";
                report.error(table.at(kind), "invalid process name", fix);
            }
            CheckKind::Process(name)
        }
        "interface" => {
            let name = text("interface", report)?;
            if let Err(fix) = values::interface(&name) {
                report.error(table.at(kind), format!("`{name}` is not a valid interface"), fix);
            }
            CheckKind::Interface(name)
        }
        "file" => {
            let path = text("file", report)?;
            if !path.starts_with('/') {
                report.error(table.at(kind), "`file` needs an absolute path", "start it with `/`");
            }
            CheckKind::File(path)
        }
        "dns" => {
            let (host, port) = place(&table.string("dns", report)?, Some(53), subject, report)?;
            let Some(name) = text("name", report) else {
                let fix = "add `name = \"www.example.org\"`";
                report.error(table.at, "`name` is required for a dns check", fix);
                return None;
            };
            CheckKind::Dns { host, port, name, answer: text("answer", report) }
        }
        "exec" => {
            let command = table.strings("exec", report)?;
            if !command.first().is_some_and(|program| program.value.starts_with('/')) {
                let fix = "for example `exec = [\"/usr/lib/nagios/…\"]`";
                report.error(table.at("exec"), "`exec` needs the absolute path of a program", fix);
            }
            let command = command.into_iter().map(|word| word.value).collect();
            CheckKind::Exec { command, user: text("user", report) }
        }
        service => {
            let protocol = Protocol::ALL.into_iter().find(|known| known.word() == service);
            let protocol = protocol.expect("each of KINDS has an arm above");
            let written = table.string(protocol.word(), report)?;
            let (host, port) = place(&written, protocol.port(), subject, report)?;
            CheckKind::Service { protocol, host, port }
        }
    })
}

/// Adds the scheme if it is missing, as in `https = "192.168.0.20"`.
fn full_url(url: &Located<String>, kind: &str, report: &mut Diagnostics) -> String {
    let text = url.value.trim();
    if text.is_empty() || text.contains(|c: char| c.is_whitespace() || c.is_control()) {
        let fix = "for example \"http://192.168.0.20/\"";
        report.error(url.at, format!("`{}` is not a valid URL", url.value), fix);
    }
    match text.split_once("://") {
        Some(("http" | "https", _)) => text.to_owned(),
        Some((other, _)) => {
            let message = format!("unsupported URL scheme `{other}`");
            report.error(url.at, message, "use http:// or https://");
            text.to_owned()
        }
        None => format!("{kind}://{text}"),
    }
}

/// Parses `host`, `host:port` or `[2001:db8::1]:port`.
fn place(
    written: &Located<String>,
    usual: Option<u16>,
    subject: CheckSubject,
    report: &mut Diagnostics,
) -> Option<(String, u16)> {
    let text = written.value.trim();
    if let Some((_, rest)) = text.split_once("://") {
        let fix = format!("write only the host: \"{}\"", rest.trim_end_matches('/'));
        report.error(written.at, format!("`{text}` is not a valid host"), fix);
        return None;
    }
    let (host, port) = match text.strip_prefix('[').and_then(|rest| rest.split_once(']')) {
        Some((host, rest)) => (host, rest.strip_prefix(':')),
        None if text.matches(':').count() == 1 => {
            text.split_once(':').map_or((text, None), |(host, port)| (host, Some(port)))
        }
        None => (text, None),
    };
    if let Err(fix) = values::peer(host)
        && !(matches!(subject, CheckSubject::Watch | CheckSubject::RealServer) && host == EACH_HOST)
    {
        report.error(written.at, format!("`{host}` is not a valid host"), fix);
        return None;
    }
    let port = match port.map(|port| (port, port.parse().ok().filter(|port| *port > 0))) {
        Some((EACH_PORT, _)) if subject == CheckSubject::RealServer => Some(0),
        None if subject == CheckSubject::RealServer => usual.or(Some(0)),
        Some((port, None)) => {
            report.error(written.at, format!("`{port}` is not a valid port"), "from 1 to 65535");
            return None;
        }
        Some((_, port)) => port,
        None => usual,
    };
    let Some(port) = port else {
        let message = format!("`{text}` has no port");
        report.error(written.at, message, format!("add it after the address: \"{host}:80\""));
        return None;
    };
    Some((host.to_owned(), port))
}
