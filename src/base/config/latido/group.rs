//! `[[group]]` and its resources.
use super::announcing::RawAnnouncing;
use super::table::{TomlTable, keys_of};
use super::{checks, monitoring, tracking, volume};
use crate::diagnostic::{Diagnostics, Located};
use crate::kinds::{GroupDraft, KINDS, KindEntry};
use crate::raw::{RawGroup, RawResource};
use crate::suggest::did_you_mean;
use crate::{Failback, VolumeConfig};
use std::collections::BTreeSet;
use std::time::Duration;

/// Longest start or stop timeout.
const TIMEOUT_MAX: Duration = Duration::from_secs(86_400);
/// The kinds whose keys are a mistake beside `ocf`. That of any other kind is an agent's parameter.
const NO_PARAMETERS: [&str; 10] =
    ["address", "service", "script", "run", "mount", "drbd", "route", "source", "ipvs", "ocf"];
/// Keys common to all resources, apart from the monitoring keys.
pub(super) const COMMON: [&str; 4] = ["start_timeout", "stop_timeout", "check", "replaces"];

/// The keys that every resource may have.
pub(crate) fn common_keys() -> impl Iterator<Item = &'static str> {
    COMMON.into_iter().chain(monitoring::KEYS)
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
        let mut group = GroupDraft {
            cluster: &cluster,
            name: name.as_ref().map_or("", |name| &name.value),
            owners: prefer.len(),
            announced: RawAnnouncing::read(&table, report),
            monitoring: &monitoring,
            volumes: &mut volumes,
        };
        let mut resources = Vec::new();
        for table in table.tables("resources", "a resource", report) {
            let known = group.volumes.len();
            let Some(first) = read_resource(&table, &mut group, report) else { continue };
            let mounts = group.volumes.get(known).map(|volume| volume::mounts(volume, &first));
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

/// Reads one resource. A volume is added to those of `group`, and its disk is returned.
fn read_resource(
    table: &TomlTable,
    group: &mut GroupDraft,
    report: &mut Diagnostics,
) -> Option<RawResource> {
    let mut found = Vec::from_iter(KINDS.iter().filter(|kind| table.has(kind.key)));
    if table.has("ocf") {
        found.retain(|kind| NO_PARAMETERS.contains(&kind.key));
    } else {
        let own = KINDS.iter().flat_map(|kind| std::iter::once(&kind.key).chain(kind.keys));
        table.only(&Vec::from_iter(own.copied().chain(common_keys())), report);
        if let [kind] = found[..] {
            refuse_others(table, kind, report);
        }
    }
    let kind = match found[..] {
        [kind] => (kind.read)(table, group, report),
        [] => {
            let fix = "add `address = \"192.168.0.20/24\"`, `service = \"vsftpd\"` or `script = \
                 \"/path\"`";
            report.error(table.at, "this resource has no type", fix);
            None
        }
        _ => {
            let keys: Vec<&str> = found.iter().map(|kind| kind.key).collect();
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
        monitoring: monitoring::read(table, group.monitoring, report),
        checks: checks::read(table, report),
        replaces: table.string("replaces", report).map(|script| script.value),
    })
}

/// Reports the keys that belong to other kinds.
fn refuse_others(table: &TomlTable, kind: &KindEntry, report: &mut Diagnostics) {
    let others = BTreeSet::from_iter(KINDS.iter().flat_map(|kind| kind.keys));
    for key in others.into_iter().filter(|key| table.has(key) && !kind.keys.contains(key)) {
        let message = format!("`{key}` does not apply to {}", kind.title);
        report.error(table.at(key), message, "remove it");
    }
}
