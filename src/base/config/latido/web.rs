//! `[page]`, `[metrics]` and `[[notify]]`.
use super::table::{TomlTable, keys_of};
use super::webhook;
use crate::diagnostic::{Diagnostics, Located};
use crate::suggest::did_you_mean;
use crate::web::{
    InlinedFile, Login, Mail, Metrics, Mqtt, Notify, NotifyMethod, PAGE_PORT, Page, Security, Tls,
    WebConfig,
};
use std::net::{IpAddr, SocketAddr};
use std::path::PathBuf;
use std::time::Duration;
use toml::de::DeValue;

/// The events that can trigger a notification.
const EVENTS: [&str; 9] =
    ["node", "takeover", "switchover", "group", "resource", "link", "fence", "condition", "watch"];
/// The notification methods, each with its specific keys.
const WAYS: [(&str, &[&str]); 5] = [
    ("mail", &["from", "server", "security", "user", "password_file", "ca"]),
    ("webhook", &["template", "headers", "secret_file", "ca"]),
    ("mqtt", &["topic", "discovery", "user", "password_file", "ca"]),
    ("exec", &[]),
    ("ping", &["every"]),
];
const HOUR: Duration = Duration::from_secs(3600);

/// Reads all of this module's tables.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> WebConfig {
    let page = page(document, report);
    let metrics = document.table("metrics", "[metrics]", report).map(|table| {
        table.only(keys_of("[metrics]"), report);
        Metrics { listen: listen(&table, PAGE_PORT, report).unwrap_or_default() }
    });
    let tables = document.tables("notify", "[[notify]]", report);
    let notify = tables.into_iter().filter_map(|table| notify(&table, document, report)).collect();
    WebConfig { page, metrics, notify, ddns: super::ddns::read(document, report) }
}

fn page(document: &TomlTable, report: &mut Diagnostics) -> Option<Page> {
    let table = document.table("page", "[page]", report)?;
    table.only(keys_of("[page]"), report);
    let given = (path(&table, "certificate", report), path(&table, "key", report));
    let wanted = table.boolean("tls", report);
    let tls = match given {
        (Some(certificate), Some(key)) => Some(Tls::Given { certificate, key }),
        (None, None) => (wanted == Some(true)).then_some(Tls::Own),
        _ => {
            let fix = "set both: `certificate = \"/etc/ssl/page.pem\"` and `key = …`";
            report.error(table.at, "`certificate` and `key` must be set together", fix);
            None
        }
    };
    let nodes = table.strings("nodes", report).unwrap_or_default();
    Some(Page {
        listen: listen(&table, PAGE_PORT, report).unwrap_or_else(Page::usual_listen),
        login: table.boolean("login", report).unwrap_or(false),
        users: path(&table, "users", report).unwrap_or_else(|| Page::USERS.into()),
        tls,
        allows_cleartext: wanted == Some(false),
        nodes: nodes.into_iter().map(|node| node.value).collect(),
    })
}

/// Reads a listen address or a list of them. The port defaults to `port`.
pub(super) fn listen(
    table: &TomlTable,
    port: u16,
    report: &mut Diagnostics,
) -> Option<Vec<SocketAddr>> {
    let written = match table.value("listen")?.value {
        DeValue::String(_) => table.string("listen", report).into_iter().collect(),
        _ => table.strings("listen", report)?,
    };
    let mut addresses = Vec::new();
    for Located { value, at } in written {
        let address = value.parse().ok();
        let address = address.or_else(|| {
            let host = value.trim_start_matches('[').trim_end_matches(']');
            Some(SocketAddr::new(host.parse::<IpAddr>().ok()?, port))
        });
        match address {
            Some(address) => addresses.push(address),
            None => report.error(
                at,
                format!("`{value}` is not a valid listen address"),
                format!(
                    "\"0.0.0.0:{port}\" for all interfaces, \"127.0.0.1:{port}\" for this machine \
                     only"
                ),
            ),
        }
    }
    Some(addresses)
}

pub(super) fn path<'a>(
    table: &TomlTable<'a>,
    key: &'a str,
    report: &mut Diagnostics,
) -> Option<PathBuf> {
    let path = table.string(key, report)?;
    if !path.value.starts_with('/') {
        report.error(
            path.at,
            format!("`{}` is not an absolute path", path.value),
            "start it with `/`",
        );
    }
    Some(path.value.into())
}

/// A file that the daemon reads on behalf of the web companion.
pub(super) fn enclosed<'a>(
    table: &TomlTable<'a>,
    key: &'a str,
    report: &mut Diagnostics,
) -> Option<InlinedFile> {
    path(table, key, report).map(|file| InlinedFile { file, text: String::new() })
}

fn notify(table: &TomlTable, document: &TomlTable, report: &mut Diagnostics) -> Option<Notify> {
    table.only(keys_of("[[notify]]"), report);
    let found: Vec<&(&str, &[&str])> = WAYS.iter().filter(|(key, _)| table.has(key)).collect();
    let [(key, own)] = found[..] else {
        let all = WAYS.map(|(key, _)| format!("`{key} = …`")).join(", ");
        let fix = format!("write one of {all}; use one [[notify]] per method");
        report.error(table.at, "[[notify]] needs exactly one notification method", fix);
        return None;
    };
    let others = WAYS.iter().flat_map(|(_, keys)| *keys);
    for other in others.filter(|other| table.has(other) && !own.contains(other)) {
        report.error(table.at(other), format!("`{other}` does not apply to {key}"), "remove it");
    }
    let way = match *key {
        "mail" => NotifyMethod::Mail(mail(table, report)?),
        "webhook" => NotifyMethod::Webhook(webhook::read(table, report)?),
        "mqtt" => NotifyMethod::Mqtt(mqtt(table, report)?),
        "exec" => NotifyMethod::Exec { command: command(table, report)? },
        _ => ping(table, report)?,
    };
    let mut span = |key: &'static str, longest: Duration| {
        let span = table.duration(key, report)?;
        if span.value > longest {
            let most = crate::format_duration(longest);
            report.error(span.at, format!("`{key}` is out of range"), format!("at most {most}"));
        }
        Some(span.value)
    };
    let gather = span("gather", HOUR).unwrap_or(Notify::GATHER);
    let repeat = span("repeat", HOUR * 24 * 31);
    let texts = |texts: Option<Vec<Located<String>>>| {
        texts.unwrap_or_default().into_iter().map(|text| text.value).collect()
    };
    let events = table.strings("events", report);
    for event in events.iter().flatten().filter(|one| !EVENTS.contains(&one.value.as_str())) {
        let others = format!("one of {}", EVENTS.join(", "));
        let fix = did_you_mean(&event.value, &EVENTS, &others);
        report.error(event.at, format!("unknown event \"{}\"", event.value), fix);
    }
    let groups = groups(table, document, report);
    Some(Notify {
        way,
        events: texts(events),
        groups: texts(groups),
        gather,
        quiet: quiet(table, report),
        repeat,
        over: table.boolean("over", report).unwrap_or(true),
        language: word(table, "language", &["en", "es"], report).unwrap_or("en").to_owned(),
    })
}

fn groups(
    table: &TomlTable,
    document: &TomlTable,
    report: &mut Diagnostics,
) -> Option<Vec<Located<String>>> {
    let wanted = table.strings("groups", report)?;
    let names = group_names(document);
    let names: Vec<&str> = names.iter().map(String::as_str).collect();
    for group in wanted.iter().filter(|group| !names.contains(&group.value.as_str())) {
        let fix = did_you_mean(&group.value, &names, "use the name of a [[group]]");
        report.warning(group.at, format!("unknown group \"{}\"", group.value), fix);
    }
    Some(wanted)
}

/// The names of all groups.
pub(super) fn group_names(document: &TomlTable) -> Vec<String> {
    // Errors in the groups themselves are reported elsewhere.
    let mut elsewhere = Diagnostics::default();
    let groups = document.tables("group", "[[group]]", &mut elsewhere);
    let names = groups.iter().filter_map(|group| group.string("name", &mut elsewhere));
    names.map(|name| name.value).collect()
}

/// Reads a value that must be one of `words`.
pub(super) fn word<'a>(
    table: &TomlTable<'a>,
    key: &'a str,
    words: &[&'static str],
    report: &mut Diagnostics,
) -> Option<&'static str> {
    let written = table.string(key, report)?;
    let found = words.iter().find(|word| **word == written.value);
    if found.is_none() {
        let others = format!("one of {}", words.join(", "));
        let fix = did_you_mean(&written.value, words, &others);
        report.error(written.at, format!("`{key}` cannot be \"{}\"", written.value), fix);
    }
    found.copied()
}

/// Parses a time such as `04:00` into minutes after midnight.
pub(super) fn minute_of_day(text: &str) -> Option<u16> {
    let (hours, minutes) = text.trim().split_once(':')?;
    let (hours, minutes): (u16, u16) = (hours.parse().ok()?, minutes.parse().ok()?);
    (hours < 24 && minutes < 60).then(|| hours * 60 + minutes)
}

/// Parses quiet hours such as `"22:00-07:00"` into minutes after midnight.
fn quiet(table: &TomlTable, report: &mut Diagnostics) -> Option<(u16, u16)> {
    let written = table.string("quiet", report)?;
    let hours = written
        .value
        .split_once('-')
        .and_then(|(from, to)| minute_of_day(from).zip(minute_of_day(to)));
    if hours.is_none() {
        let message = format!("`{}` is not a valid time range", written.value);
        report.error(written.at, message, "for example \"22:00-07:00\"");
    }
    hours
}

pub(super) fn login(table: &TomlTable, report: &mut Diagnostics) -> Option<Login> {
    let (user, password) = (table.string("user", report), path(table, "password_file", report));
    match (user, password) {
        (Some(user), Some(password_file)) => {
            Some(Login { user: user.value, password_file, password: String::new() })
        }
        (None, None) => None,
        _ => {
            let fix = "set both; only root should be able to read the password file";
            report.error(table.at, "`user` and `password_file` must be set together", fix);
            None
        }
    }
}

fn mail(table: &TomlTable, report: &mut Diagnostics) -> Option<Mail> {
    let to = match table.value("mail")?.value {
        DeValue::String(_) => table.string("mail", report).into_iter().collect(),
        _ => table.strings("mail", report)?,
    };
    let from = table.string("from", report);
    for address in to.iter().chain(&from).filter(|address| !is_address(&address.value)) {
        let message = format!("`{}` is not a valid mail address", address.value);
        report.error(address.at, message, "for example \"admin@example.org\"");
    }
    if to.is_empty() {
        report.error(table.at("mail"), "`mail` has no recipients", "add an address");
    }
    let server = table.string("server", report);
    let own = server.is_none();
    for key in ["security", "user", "ca"].into_iter().filter(|key| own && table.has(key)) {
        let fix = "add `server = \"smtp.example.org\"`, or remove this key: the local `sendmail` \
                    does not need it";
        report.error(table.at(key), format!("`{key}` requires a mail server"), fix);
    }
    server.iter().for_each(|server| warn_unless_host(&server.value, "server", table, report));
    // Port 465 uses implicit TLS (RFC 8314, 3.3).
    let is_tls_port = server.as_ref().is_some_and(|server| server.value.ends_with(":465"));
    let security = match word(table, "security", &["starttls", "tls", "none"], report) {
        Some("tls") => Security::Tls,
        Some("none") => Security::None,
        None if is_tls_port => Security::Tls,
        _ => Security::StartTls,
    };
    if is_tls_port && security != Security::Tls {
        let message = "a mail server on port 465 expects implicit TLS";
        report.warning(table.at("security"), message, "remove `security`, or use port 587");
    }
    Some(Mail {
        to: to.into_iter().map(|address| address.value).collect(),
        from: from.map(|address| address.value),
        server: server.map(|server| server.value),
        security,
        login: login(table, report),
        ca: enclosed(table, "ca", report),
    })
}

/// Warns if `text` has a login, path or query, which would be taken as part of the host name.
fn warn_unless_host(text: &str, key: &'static str, table: &TomlTable, report: &mut Diagnostics) {
    if text.contains(['@', '/', '?', '#']) {
        let message = format!("`{key}` contains more than a host and a port: it cannot be reached");
        let fix = "remove the rest; credentials go in `user` and `password_file`";
        report.warning(table.at(key), message, fix);
    }
}

/// Whether `text` is a plausible mail address.
fn is_address(text: &str) -> bool {
    let odd = |c: char| c.is_control() || c.is_whitespace() || "<>,;\"".contains(c);
    let parts = text.split_once('@');
    parts.is_some_and(|(name, host)| !name.is_empty() && !host.is_empty()) && !text.contains(odd)
}

fn mqtt(table: &TomlTable, report: &mut Diagnostics) -> Option<Mqtt> {
    let written = table.string("mqtt", report)?;
    let (tls, rest) = match written.value.split_once("://") {
        Some(("mqtts", rest)) => (true, rest),
        Some(("mqtt", rest)) => (false, rest),
        Some(_) => {
            let message = format!("`{}` is not a valid MQTT broker", written.value);
            report.error(
                written.at,
                message,
                "for example \"mqtt://broker.lan\", or mqtts:// with TLS",
            );
            return None;
        }
        None => (false, written.value.as_str()),
    };
    let rest = rest.trim_end_matches('/');
    warn_unless_host(rest, "mqtt", table, report);
    if !tls && (table.has("ca") || rest.ends_with(":8883")) {
        let message = "this connection is not encrypted, although `ca` or port 8883 is for TLS";
        report.warning(written.at, message, "start it with mqtts://");
    }
    let has_port = rest.rsplit_once(':').is_some_and(|(_, port)| port.parse::<u16>().is_ok());
    let port = if has_port { "" } else { [":1883", ":8883"][usize::from(tls)] };
    let mut topic = |key: &'static str, usual: &str| {
        let Some(written) = table.string(key, report) else { return usual.to_owned() };
        if written.value.contains(['+', '#', '\0']) {
            let message = format!("`{}` is not a valid topic to publish to", written.value);
            report.error(written.at, message, "remove the wildcards `+` and `#`");
        }
        written.value
    };
    let (topic, discovery) = (topic("topic", "latido"), topic("discovery", "homeassistant"));
    Some(Mqtt {
        broker: format!("{rest}{port}"),
        tls,
        login: login(table, report),
        topic,
        discovery,
        ca: enclosed(table, "ca", report),
    })
}

fn command(table: &TomlTable, report: &mut Diagnostics) -> Option<Vec<String>> {
    let words = table.strings("exec", report)?;
    if !words.first().is_some_and(|program| program.value.starts_with('/')) {
        let fix = "for example `exec = [\"/usr/local/bin/notify\"]`";
        report.error(table.at("exec"), "the absolute path of a program is required", fix);
    }
    Some(words.into_iter().map(|word| word.value).collect())
}

fn ping(table: &TomlTable, report: &mut Diagnostics) -> Option<NotifyMethod> {
    let url = webhook::url(table, "ping", report)?;
    let every = table.duration("every", report);
    if let Some(every) = &every
        && !(Duration::from_secs(10)..=HOUR * 24).contains(&every.value)
    {
        report.error(every.at, "`every` is out of range", "from 10s to 24h");
    }
    Some(NotifyMethod::Ping { url, every: every.map_or(HOUR / 12, |every| every.value) })
}
