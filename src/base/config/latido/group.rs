//! `[[group]]` and its resources.
use super::announcing::RawAnnouncing;
use super::table::{TomlTable, keys_of};
use super::{checks, monitoring, resource_kinds, tracking, volume};
use crate::diagnostic::{Diagnostics, Located};
use crate::raw::{RawGroup, RawResource};
use crate::suggest::did_you_mean;
use crate::{AddressConfig, Failback, Monitoring, ResourceSpec, VolumeConfig, announcing, values};
use std::collections::BTreeSet;
use std::net::IpAddr;
use std::path::PathBuf;
use std::time::Duration;

/// Longest start or stop timeout.
const TIMEOUT_MAX: Duration = Duration::from_secs(86_400);
/// The resource types: the key that selects each, its name in messages, and its specific keys.
pub(super) const KINDS: [(&str, &str, &[&str]); 12] = [
    (
        "address",
        "an address",
        &[
            "interface",
            "label",
            "broadcast",
            "reannounce",
            "announce_check",
            "neighbours",
            "virtual_mac",
        ],
    ),
    ("service", "a service", &["script_dirs"]),
    ("script", "a script", &["args", "script_dirs"]),
    ("compose", "a Compose file", &["engine", "no_warn"]),
    ("run", "a program", &["user", "group", "directory", "env", "limits"]),
    ("mount", "a mount", &["device", "type", "options", "fsck"]),
    ("drbd", "a DRBD resource", &[]),
    ("volume", "a volume", volume::KEYS),
    ("route", "a route", &[]),
    ("source", "a source address", &[]),
    ("ipvs", "an ipvs resource", &[]),
    // Any other key is a parameter of the agent.
    ("ocf", "an OCF agent", &[]),
];
/// Keys common to all resources, apart from the monitoring keys.
pub(super) const COMMON: [&str; 4] = ["start_timeout", "stop_timeout", "check", "replaces"];

fn common() -> Vec<&'static str> {
    COMMON.into_iter().chain(monitoring::KEYS).collect()
}

/// Reads all groups, and the volumes among their resources.
pub(super) fn read(
    document: &TomlTable,
    report: &mut Diagnostics,
) -> (Vec<RawGroup>, Vec<VolumeConfig>) {
    let nodes = document.table("cluster", "[cluster]", &mut Diagnostics::default());
    // Errors in `[cluster]` have already been reported.
    let cluster = nodes.and_then(|table| table.string("name", &mut Diagnostics::default()));
    let cluster = cluster.map(|name| name.value).unwrap_or_default();
    let nodes = nodes.and_then(|table| table.strings("nodes", &mut Diagnostics::default()));
    let monitoring = monitoring::usual(document, report);
    let mut groups: Vec<RawGroup> = Vec::new();
    let mut volumes = Vec::new();
    for table in document.tables("group", "[[group]]", report) {
        table.only(keys_of("[[group]]"), report);
        if !table.has("name") {
            report.error(table.at, "this group has no name", "add `name = \"…\"`");
        }
        let name = table.string("name", report);
        if let Some(name) = &name
            && (name.value.is_empty()
                || name.value.len() > 255
                || name.value.contains(char::is_control))
        {
            report.error(name.at, "invalid group name", "use 1 to 255 bytes of printable text");
        }
        // `prefer` defaults to the order of `nodes`.
        let prefer = table.strings("prefer", report).or_else(|| nodes.clone()).unwrap_or_default();
        if table.has("prefer") && prefer.is_empty() {
            let fix =
                "list the nodes, preferred first, or omit `prefer` to use the order of `nodes`";
            report.error(table.at("prefer"), "no node may own this group", fix);
        }
        let lower = |node: Located<String>| Located::new(node.value.to_ascii_lowercase(), node.at);
        let failback = read_failback(&table, report);
        let group = name.as_ref().map_or("", |name| &name.value);
        let announced = RawAnnouncing::read(&table, report);
        let usual = GroupDefaults {
            cluster: &cluster,
            group,
            owners: prefer.len(),
            announced,
            monitoring: &monitoring,
        };
        let mut resources = Vec::new();
        for table in table.tables("resources", "a resource", report) {
            let known = volumes.len();
            let Some(first) = read_resource(&table, &usual, &mut volumes, report) else { continue };
            let mounts = volumes.get(known).map(|volume| volume::mounts(volume, &first));
            resources.extend([first].into_iter().chain(mounts.unwrap_or_default()));
        }
        let all_nodes = nodes.as_deref().unwrap_or_default();
        let tracked = groups.iter().map(|group| group.tracks.len()).sum();
        let tracks = tracking::tracks(&table, all_nodes, tracked, &resources, report);
        groups.push(RawGroup {
            name: name.unwrap_or(Located::new(String::new(), table.at)),
            prefer: prefer.into_iter().map(lower).collect(),
            failback,
            resources,
            needs: table.strings("needs", report).unwrap_or_default(),
            tracks,
            notify: tracking::notify(&table, all_nodes, report),
            objective: objective(&table, report),
            ignore_ports: ports(&table, "ignore_ports", report),
            tickle: table.boolean("tickle", report).filter(|is_on| !is_on),
        });
    }
    (groups, volumes)
}

/// Reads a list of port numbers.
fn ports<'a>(table: &TomlTable<'a>, key: &'a str, report: &mut Diagnostics) -> Vec<u16> {
    let items = table.items(key, report);
    let port = |item: &super::table::TomlValue<'_>| {
        let number = item.value.as_integer();
        let port = number.and_then(|it| u16::from_str_radix(it.as_str(), it.radix()).ok());
        if port.is_none_or(|port| port == 0) {
            report.error(item.at, "this is not a port", "use numbers from 1 to 65535: [8080]");
        }
        port
    };
    items.iter().filter_map(port).collect()
}

/// The group's availability objective, such as `"99.9%"`, as a fraction.
fn objective(table: &TomlTable, report: &mut Diagnostics) -> Option<f64> {
    let written = table.string("objective", report)?;
    let percent = written.value.trim().trim_end_matches('%').trim().replace(',', ".");
    match percent.parse::<f64>() {
        Ok(percent) if (1.0..100.0).contains(&percent) => Some((percent * 1e7).round() / 1e9),
        _ => {
            let message = format!("`{}` is not a valid objective", written.value);
            report.error(written.at, message, "use a percentage below 100, such as \"99.9%\"");
            None
        }
    }
}

fn read_failback(table: &TomlTable, report: &mut Diagnostics) -> Failback {
    let Some(text) = table.string("failback", report) else { return Failback::Auto };
    match text.value.as_str() {
        "auto" => Failback::Auto,
        "manual" => Failback::Manual,
        other => {
            let fix = "\"auto\" (it returns to its preferred node) or \"manual\" (it stays)";
            let fix = match other {
                "on" | "always" | "yes" | "true" => "did you mean `auto`?".to_string(),
                "off" | "never" | "no" | "false" => "did you mean `manual`?".to_string(),
                _ => did_you_mean(other, &["auto", "manual"], fix),
            };
            report.error(text.at, format!("failback cannot be \"{other}\""), fix);
            Failback::Auto
        }
    }
}

/// Defaults for all resources of a group.
struct GroupDefaults<'a> {
    cluster: &'a str,
    group: &'a str,
    /// The number of nodes that may own it.
    owners: usize,
    announced: RawAnnouncing,
    monitoring: &'a Monitoring,
}

/// Reads one resource. A volume is added to `volumes`, and its disk is returned.
fn read_resource(
    table: &TomlTable,
    usual: &GroupDefaults<'_>,
    volumes: &mut Vec<VolumeConfig>,
    report: &mut Diagnostics,
) -> Option<RawResource> {
    let mut found: Vec<_> = KINDS.iter().filter(|(key, ..)| table.has(key)).collect();
    // Beside `ocf`, these keys are parameters of the agent.
    found.retain(|(key, ..)| !["volume", "compose"].contains(key) || !table.has("ocf"));
    let common = common();
    if !table.has("ocf") {
        let own = KINDS.iter().flat_map(|(key, _, keys)| std::iter::once(key).chain(*keys));
        let known: Vec<&str> = own.copied().chain(common.iter().copied()).collect();
        table.only(&known, report);
        if let [(_, what, keys)] = found[..] {
            refuse(table, keys, what, report);
        }
    }
    let kind = match found[..] {
        [("address", ..)] => read_address(table, usual, report),
        [("service", ..)] => read_service(table, report),
        [("script", ..)] => read_script(table, report),
        [("compose", ..)] => resource_kinds::compose(table, report),
        [("run", ..)] => resource_kinds::run(table, report),
        [("mount", ..)] => resource_kinds::mount(table, report),
        [("drbd", ..)] => resource_kinds::drbd(table, report),
        [("volume", ..)] => {
            volumes.push(volume::read(table, (usual.group, usual.owners), volumes, report)?);
            volumes.last().map(VolumeConfig::disk)
        }
        [("route", ..)] => resource_kinds::route(table, report),
        [("source", ..)] => resource_kinds::source(table, report),
        [("ipvs", ..)] => super::balance::resource(table, report),
        [("ocf", ..)] => resource_kinds::ocf(table, &common, report),
        [] => {
            let fix = "add `address = \"192.168.0.20/24\"`, `service = \"vsftpd\"` or `script = \
                 \"/path\"`";
            report.error(table.at, "this resource has no type", fix);
            None
        }
        _ => {
            let keys: Vec<&str> = found.iter().map(|(key, ..)| *key).collect();
            let message =
                format!("a resource can have only one type, found {}", keys.join(" and "));
            report.error(table.at, message, "write one `{ … }` for each");
            None
        }
    };
    let mut limit = |key: &'static str| {
        let limit = table.duration(key, report)?;
        if limit.value.is_zero() || limit.value > TIMEOUT_MAX {
            report.error(limit.at, format!("`{key}` is out of range"), "from 1ms to 24h");
        }
        Some(limit.value)
    };
    let (start_timeout, stop_timeout) = (limit("start_timeout"), limit("stop_timeout"));
    Some(RawResource {
        at: table.at,
        written: report.text(table.at).to_owned(),
        kind: kind?,
        start_timeout,
        stop_timeout,
        monitoring: monitoring::read(table, usual.monitoring, report),
        checks: checks::read(table, report),
        replaces: table.string("replaces", report).map(|script| script.value),
    })
}

/// Reports the keys that do not apply to a resource type that accepts only `keys`.
fn refuse(table: &TomlTable, keys: &[&str], kind: &str, report: &mut Diagnostics) {
    let others = BTreeSet::from_iter(KINDS.iter().flat_map(|(_, _, keys)| *keys));
    for key in others.into_iter().filter(|key| table.has(key) && !keys.contains(key)) {
        let message = format!("`{key}` does not apply to {kind}");
        report.error(table.at(key), message, "remove it");
    }
}

fn read_address(
    table: &TomlTable,
    usual: &GroupDefaults<'_>,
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
    let mut announcing = announced.or(&usual.announced).announcing();
    if address.is_ipv6() {
        // The group's `neighbours` apply only to its IPv4 addresses.
        announcing.neighbours.clear();
    }
    let virtual_mac = virtual_mac(table, usual, address, report);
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
    usual: &GroupDefaults<'_>,
    address: IpAddr,
    report: &mut Diagnostics,
) -> Option<[u8; 6]> {
    let Some(text) = table.value("virtual_mac")?.value.as_str() else {
        let generated = || announcing::virtual_mac(usual.cluster, usual.group, address);
        return table.boolean("virtual_mac", report)?.then(generated);
    };
    let mac = text.parse().ok().map(crate::Mac::octets);
    if mac.is_none() {
        let message = "`virtual_mac` must be true or false, or a unicast MAC address";
        report.error(table.at("virtual_mac"), message, "for example \"00:00:5e:00:01:33\"");
    }
    mac
}

fn read_service(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let text = table.string("service", report)?;
    let name = text.value.strip_suffix(".service").unwrap_or(&text.value).to_string();
    let odd = |c: char| c == '/' || c.is_whitespace() || c.is_control();
    if name.is_empty() || name.len() > 255 || name.starts_with('-') || name.contains(odd) {
        let fix = match service_meant(&text.value) {
            Some(meant) => format!("write only the name: \"{meant}\""),
            None => "use the name of a systemd unit or of a script in /etc/init.d; for a path use \
                 `script`"
                .to_string(),
        };
        report.error(text.at, format!("`{}` is not a valid service name", text.value), fix);
    } else if name.parse::<IpAddr>().is_ok() || values::looks_numeric(&name) {
        let message = format!("`{name}` is an address, not a service");
        report.stops_group(text.at, message, format!("write `{{ address = \"{name}\" }}`"));
    }
    Some(ResourceSpec::Service { name, script_dirs: read_dirs(table, report) })
}

/// Extracts the service name from a command such as `systemctl start vsftpd`.
fn service_meant(text: &str) -> Option<&str> {
    const COMMAND: [&str; 9] =
        ["sudo", "systemctl", "service", "start", "stop", "restart", "status", "enable", "--now"];
    let mut names = text.split_whitespace().filter(|word| !COMMAND.contains(word));
    let name = names.next().filter(|_| names.next().is_none())?;
    let name = name.strip_prefix("/etc/init.d/").unwrap_or(name);
    (!name.contains('/') && !name.starts_with('-')).then_some(name)
}

fn read_script(table: &TomlTable, report: &mut Diagnostics) -> Option<ResourceSpec> {
    let text = table.string("script", report)?;
    let script_dirs = read_dirs(table, report);
    let bare = !text.value.is_empty() && !text.value.contains('/') && !script_dirs.is_empty();
    if !bare && !text.value.starts_with('/') {
        let fix = "start it with `/`, or set the search path with `script_dirs`";
        report.error(text.at, format!("`{}` is not an absolute path", text.value), fix);
    }
    let args = table.strings("args", report).unwrap_or_default();
    let args = args.into_iter().map(|arg| arg.value).collect();
    Some(ResourceSpec::Script { script: PathBuf::from(text.value), args, script_dirs })
}

fn read_dirs(table: &TomlTable, report: &mut Diagnostics) -> Vec<PathBuf> {
    let dirs = table.strings("script_dirs", report).unwrap_or_default();
    for dir in dirs.iter().filter(|dir| !dir.value.starts_with('/')) {
        report.error(
            dir.at,
            format!("`{}` is not an absolute path", dir.value),
            "start it with `/`",
        );
    }
    dirs.into_iter().map(|dir| PathBuf::from(dir.value)).collect()
}
