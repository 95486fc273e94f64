//! The reader for resource types other than address, service and script.
use super::table::TomlTable;
use crate::diagnostic::{At, Diagnostics, Located};
use crate::resource_kinds::{Compose, ContainerEngine, Mount, Ocf, Route, RunSpec};
use crate::{ResourceSpec, values};
use std::net::IpAddr;
use std::path::PathBuf;
use toml::de::DeValue;

/// Process resource limits, named as in systemd and `ulimit`.
const LIMITS: [&str; 8] = ["nofile", "nproc", "core", "memlock", "as", "stack", "fsize", "cpu"];

/// `{ compose = "/etc/latido/vault.yaml" }`.
pub(super) fn compose(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let path = table.string("compose", report)?;
    // Compose labels each container with a comma-separated list of its files.
    if path.value.contains(',') || path.value.ends_with('/') {
        let message = format!("`{}` is not a valid Compose file", path.value);
        report.error(path.at, message, "name one file, without a comma in its path");
    }
    let engine = table.string("engine", report).and_then(|word| {
        let engine = ContainerEngine::ALL.into_iter().find(|it| it.word() == word.value);
        if engine.is_none() {
            let message = format!("engine cannot be \"{}\"", word.value);
            report.error(word.at, message, "use \"docker\" or \"podman\"");
        }
        engine
    });
    let no_warn =
        table.strings("no_warn", report).into_iter().flatten().map(|it| it.value).collect();
    Some(ResourceSpec::Compose(Compose { file: full_path(path, report), engine, no_warn }))
}

/// Reads a resource such as `{ run = ["/usr/sbin/vsftpd", "/etc/vsftpd.conf"] }`.
pub(super) fn run(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let command = table.strings("run", report)?;
    let Some(program) = command.first() else {
        let fix = "list the program and its arguments: `run = [\"/usr/sbin/vsftpd\"]`";
        report.error(table.at("run"), "`run` is empty", fix);
        return None;
    };
    if !program.value.starts_with('/') {
        let message = format!("`{}` is not an absolute path", program.value);
        report.error(program.at, message, "start it with `/`");
    }
    let text = |key, report: &mut Diagnostics| table.string(key, report).map(|it| it.value);
    let directory = table.string("directory", report).map(|path| full_path(path, report));
    Some(ResourceSpec::Run(RunSpec {
        command: command.into_iter().map(|word| word.value).collect(),
        user: text("user", report),
        group: text("group", report),
        directory,
        env: texts(table, "env", report),
        limits: limits(table, report),
    }))
}

/// Reads a resource such as `{ mount = "/srv/data", device = "/dev/drbd0", type = "ext4" }`.
pub(super) fn mount(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let directory = table.string("mount", report).map(|path| full_path(path, report))?;
    if directory == std::path::Path::new("/") {
        let fix = "use a dedicated directory, such as \"/srv/data\"";
        report.error(table.at("mount"), "cannot mount over the root directory", fix);
    }
    if !table.has("device") {
        let fix = "add `device = \"/dev/…\"`: the device to mount";
        report.error(table.at("mount"), "this mount has no device", fix);
    }
    let text = |key, report: &mut Diagnostics| table.string(key, report).map(|it| it.value);
    Some(ResourceSpec::Mount(Mount {
        directory,
        device: text("device", report)?,
        fs: text("type", report),
        options: text("options", report).unwrap_or_default(),
        fsck: table.boolean("fsck", report).unwrap_or(false),
    }))
}

/// Reads a resource such as `{ drbd = "r0" }`.
pub(super) fn drbd(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let name = table.string("drbd", report)?;
    let odd = |c: char| c.is_whitespace() || c.is_control() || c == '/';
    if name.value.is_empty() || name.value.starts_with('-') || name.value.contains(odd) {
        let message = format!("`{}` is not a valid DRBD resource", name.value);
        report.error(name.at, message, "use the name shown by `drbdadm status`, such as \"r0\"");
    }
    Some(ResourceSpec::Drbd(name.value))
}

/// Reads a resource such as `{ source = "192.168.0.20" }`.
pub(super) fn source(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let text = table.string("source", report)?;
    match text.value.trim().parse() {
        Ok(address) => Some(ResourceSpec::Source(address)),
        Err(_) => {
            let message = format!("`{}` is not a valid address", text.value);
            report.error(
                text.at,
                message,
                "use an address of this group, such as \"192.168.0.20\"",
            );
            None
        }
    }
}

/// Reads a resource such as `{ route = "default via 192.168.1.1 dev eth0" }`.
pub(super) fn route(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let text = table.string("route", report)?;
    match parse_route(&text.value) {
        Ok(route) => Some(ResourceSpec::Route(route)),
        Err((message, fix)) => {
            report.error(text.at, message, fix);
            None
        }
    }
}

/// Parses the syntax of `ip route add`. The error is a message and a fix.
pub fn parse_route(text: &str) -> Result<Route, (String, String)> {
    const FIX: &str =
        "for example \"default via 192.168.1.1 dev eth0\" or \"10.8.0.0/24 via 10.0.0.2\"";
    let wrong = |message: String| (message, FIX.to_owned());
    let mut words = text.split_whitespace();
    let drops = words
        .clone()
        .next()
        .and_then(latido_platform::netlink::DropRoute::from_word)
        .inspect(|_| _ = words.next());
    let to = match words.next() {
        None => return Err(wrong("this route has no destination".into())),
        Some("default") => None,
        Some(network) => {
            let (address, bits) = network.split_once('/').unwrap_or((network, ""));
            let address: IpAddr = address
                .parse()
                .map_err(|_| wrong(format!("`{network}` is not a valid network")))?;
            let whole = if address.is_ipv4() { 32 } else { 128 };
            let bits = match bits {
                "" => whole,
                bits => values::prefix(bits, address)
                    .map_err(|fix| (format!("`/{bits}` is not a valid prefix length"), fix))?,
            };
            Some((address, bits))
        }
    };
    let mut route = Route { to, via: None, dev: None, metric: None, src: None, table: None, drops };
    while let Some(word) = words.next() {
        let Some(value) = words.next() else {
            return Err(wrong(format!("`{word}` needs a value")));
        };
        let address =
            || value.parse().map_err(|_| wrong(format!("`{value}` is not a valid address")));
        let number =
            || value.parse().map_err(|_| wrong(format!("`{value}` is not a valid number")));
        match word {
            "via" => route.via = Some(address()?),
            "src" => route.src = Some(address()?),
            "metric" => route.metric = Some(number()?),
            "table" => route.table = Some(number()?),
            "dev" => {
                values::interface(value)
                    .map_err(|fix| (format!("`{value}` is not a valid interface"), fix))?;
                route.dev = Some(value.to_owned());
            }
            other => return Err(wrong(format!("unknown route option `{other}`"))),
        }
    }
    match (route.via.is_some() || route.dev.is_some(), drops) {
        (false, None) => Err(wrong("this route has neither a gateway nor an interface".into())),
        (true, Some(_)) => Err(wrong("a route that drops packets takes no `via` or `dev`".into())),
        _ => Ok(route),
    }
}

/// Reads `{ ocf = "heartbeat:Filesystem", device = "…", directory = "…" }`. Any key that is not in
/// `common` is a parameter of the agent.
pub(super) fn ocf(
    table: &TomlTable,
    common: &[&str],
    report: &mut Diagnostics,
) -> Option<ResourceSpec> {
    let title = table.string("ocf", report)?;
    let name = title.value.strip_prefix("ocf:").unwrap_or(&title.value);
    let (provider, agent) = name.split_once(':').unwrap_or(("heartbeat", name));
    let odd = |c: char| c == '/' || c == ':' || c.is_whitespace() || c.is_control();
    if [provider, agent].iter().any(|part| part.is_empty() || part.contains(odd)) {
        let message = format!("`{}` is not a valid OCF agent", title.value);
        let fix = "use provider:name, such as \"heartbeat:Filesystem\"; `ls \
                    /usr/lib/ocf/resource.d/*` lists them";
        report.error(title.at, message, fix);
        return None;
    }
    let mut params = texts(table, "params", report);
    for key in table.table.keys() {
        let key: &str = key.get_ref();
        if !common.contains(&key) && !["ocf", "params", "promotable"].contains(&key) {
            params.extend(text_of(table, key, report).map(|value| (key.to_owned(), value)));
        }
    }
    params.sort();
    Some(ResourceSpec::Ocf(Ocf {
        provider: provider.to_owned(),
        agent: agent.to_owned(),
        params,
        promotable: table.boolean("promotable", report).unwrap_or(false),
    }))
}

/// Reads a string, number or boolean as a string.
fn text_of(table: &TomlTable, key: &str, report: &mut Diagnostics) -> Option<String> {
    let value = table.value(key)?;
    plain(value.value).or_else(|| value.wrong("a string, a number, true or false", report))
}

fn plain(value: &DeValue) -> Option<String> {
    match value {
        DeValue::String(text) if !text.contains('\0') => Some(text.to_string()),
        DeValue::Integer(number) => Some(number.to_string()),
        DeValue::Float(number) => Some(number.as_str().to_string()),
        DeValue::Boolean(yes) => Some(yes.to_string()),
        _ => None,
    }
}

/// Reads an inline table of strings.
pub(super) fn texts(
    table: &TomlTable,
    key: &'static str,
    report: &mut Diagnostics,
) -> Vec<(String, String)> {
    let Some(inner) = table.table(key, "a table of names and values", report) else {
        return Vec::new();
    };
    let mut texts = Vec::new();
    for name in inner.table.keys() {
        let name: &str = name.get_ref();
        if name.is_empty() || name.contains(['=', '\0']) {
            report.error(
                inner.at(name),
                format!("`{name}` is not a valid name"),
                "use letters, digits and `_`",
            );
        }
        texts.extend(text_of(&inner, name, report).map(|value| (name.to_owned(), value)));
    }
    texts.sort();
    texts
}

fn limits(table: &TomlTable, report: &mut Diagnostics) -> Vec<(String, u64)> {
    let Some(inner) = table.table("limits", "a table of limits", report) else { return Vec::new() };
    let mut limits = Vec::new();
    for name in inner.table.keys() {
        let name: &str = name.get_ref();
        if !LIMITS.contains(&name) {
            let message = format!("unknown limit `{name}`");
            report.error(inner.at(name), message, format!("valid keys: {}", LIMITS.join(", ")));
            continue;
        }
        let Some(text) = text_of(&inner, name, report) else { continue };
        match text.as_str() {
            "unlimited" | "infinity" => limits.push((name.to_owned(), u64::MAX)),
            text => match text.replace('_', "").parse() {
                Ok(limit) => limits.push((name.to_owned(), limit)),
                Err(_) => {
                    let fix = "use a number or \"unlimited\"";
                    report.error(inner.at(name), format!("`{text}` is not a valid limit"), fix);
                }
            },
        }
    }
    limits.sort();
    limits
}

pub(super) fn full_path(path: Located<String>, report: &mut Diagnostics) -> PathBuf {
    check_path(&path.value, path.at, report);
    PathBuf::from(path.value)
}

fn check_path(path: &str, at: At, report: &mut Diagnostics) {
    if !path.starts_with('/') {
        report.error(at, format!("`{path}` is not an absolute path"), "start it with `/`");
    }
}
