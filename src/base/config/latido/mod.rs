//! The reader that turns `latido.toml` into `Raw`. Unknown keys are errors.
pub(super) mod announcing;
pub(super) mod balance;
mod checks;
mod ddns;
mod drill;
mod fence;
pub(super) mod group;
mod health;
mod hooks;
#[cfg(test)]
mod key_reference;
mod link;
pub(super) mod member_edits;
mod monitor;
mod monitoring;
mod panel;
pub(super) mod per_node;
mod programs;
mod references;
mod service_files;
mod sync;
mod syntax;
pub(super) mod table;
mod tracking;
mod uplink;
pub(super) mod volume;
mod volume_edits;
mod watchdog;
mod web;
mod webhook;
pub(super) mod witness;

use super::characters::Syntax;
use super::diagnostic::{Diagnostics, Located};
use super::fence::{RawFencing, default_stop_failure};
use super::raw::{Raw, RawTiming};
use super::suggest::did_you_mean;
use super::{
    ClusterKeys, ConfigSource, KeyRing, Log, NodeConfig, Rule, StopFailure, files, keys, values,
};
pub use balance::virtual_services_of;
pub use link::{ETHERTYPE, PORT};
pub use monitor::plan_of;
use std::path::{Path, PathBuf};
use std::time::Duration;
pub use sync::own_place;
use table::{TOP, TomlTable, keys_of};
use toml::de::{DeTable, DeValue};
pub use volume_edits::{has_volume, remove_volume, resize_volume, synced_paths};

/// Longest cluster name, in bytes; enough for a name derived from eight node names.
const CLUSTER_MAX: usize = 640;

/// Reads and validates `latido.toml` for `node`, which defaults to this machine. If the file has
/// errors, reports them and returns `None`.
pub(super) fn load(
    path: &Path,
    node: Option<&str>,
    ring: KeyRing<'_>,
    report: &mut Diagnostics,
) -> Option<NodeConfig> {
    let fix = "create it (see docs/configuration.md), or pass its path with --config";
    let (file, text) = files::text(report, path, Syntax::Toml, fix)?;
    load_text(path, (file, &text), node, ring, report)
}

/// Validates the normalised text of a `latido.toml`, which is the first file of `report`.
pub fn load_text(
    path: &Path,
    (file, text): (usize, &str),
    node: Option<&str>,
    ring: KeyRing<'_>,
    report: &mut Diagnostics,
) -> Option<NodeConfig> {
    let load_for = |node: Option<&str>, ring, report: &mut Diagnostics| {
        let mut document = syntax::parse(text, file, report)?.into_inner();
        let varies = per_node::select(&mut document, node, file, report);
        let raw = read(TomlTable::document(&document, file), path, ring, report);
        super::check::check(raw, report).map(|config| (config, varies))
    };
    let (mut config, varies) = load_for(node, ring, report)?;
    if varies {
        let mut digests = Vec::new();
        for node in &config.nodes {
            // Report another node's diagnostics only on an error: its warnings may not apply here.
            let mut other = Diagnostics::default();
            other.file(path, text);
            let Some((config, _)) = load_for(Some(node), KeyRing::Elsewhere, &mut other) else {
                *report = other;
                return None;
            };
            digests.push(config.digest());
        }
        config.shared_digest = super::digest::shared(&digests);
    }
    Some(config)
}

fn read(document: TomlTable, path: &Path, ring: KeyRing<'_>, report: &mut Diagnostics) -> Raw {
    document.only(&TOP, report);
    let (cluster, nodes) = read_cluster(&document, report);
    let witnesses = read_witnesses(&document, report);
    let (rule, stop_failure, fencing) = read_quorum(&document, report);
    fence::check_private(path, &fencing.devices, document.at, report);
    // A missing or mistyped `[quorum]` has already been reported.
    let quorum = document.value("quorum").filter(|it| matches!(it.value, DeValue::Table(_)));
    let quorum = quorum.and_then(|_| document.table("quorum", "[quorum]", report));
    let takeover_max = quorum.as_ref().and_then(|it| it.duration("takeover_max", report));
    let shared_disks = quorum.as_ref().and_then(|it| it.boolean("allow_shared_disks", report));
    let errors = report.errors();
    let links = link::read(&document, report);
    let links_unread = report.errors() > errors;
    let (mut groups, volumes) = group::read(&document, report);
    let timing = read_timing(&document, report);
    let syncs = sync::read(&document, &mut groups, &timing.failback_delay, report);
    let uplinks = uplink::read(&document, &nodes, &mut groups, report);
    Raw {
        source: ConfigSource::Latido(path.to_path_buf()),
        whole: document.at,
        cluster,
        nodes,
        witnesses,
        timing,
        rule,
        stop_failure,
        is_stop_failure_set: quorum.is_some_and(|it| it.has("stop_failure")),
        allow_shared_disks: shared_disks.unwrap_or(false),
        takeover_max,
        probe: references::read_probe(&document, rule, report),
        references: references::read(&document, report),
        fencing,
        watchdog: watchdog::read(&document, report),
        wires: links.wires,
        panel: panel::read(&document, report),
        drill: drill::read(&document, report),
        service_files: service_files::read(&document, report),
        health: health::read(&document, report),
        hooks: hooks::read(&document, report),
        programs: programs::read(&document, report),
        environment: programs::environment(&document, report),
        web: web::read(&document, report),
        syncs,
        volumes,
        uplinks,
        balance: balance::read(&document, report),
        monitor: monitor::read(&document, report),
        keys: read_keys(&document, path, ring, report),
        links: links.media,
        direct: links.direct,
        to_witnesses: links.to_witnesses,
        link_nodes: links.nodes,
        links_unread,
        groups,
        log: read_log(&document, report),
        realtime: read_realtime(&document, report),
    }
}

/// Parses the text of a single `[[link]]`.
///
/// # Errors
/// The first error and its fix.
pub fn link_of(text: &str) -> Result<super::Link, String> {
    let mut report = Diagnostics::default();
    let file = report.file(Path::new("this link"), text);
    let (document, faults) = DeTable::parse_recoverable(text);
    if let Some(fault) = faults.first() {
        return Err(fault.message().to_owned());
    }
    let links = link::read(&TomlTable::document(document.get_ref(), file), &mut report);
    let found = report.finish();
    if let Some(error) = found.iter().find(|found| found.severity == super::Severity::Error) {
        return Err(format!("{}; {}", error.message, error.fix));
    }
    let named = super::check::name_links(links.media.iter().map(|link| &link.value));
    let first = named.into_iter().next().ok_or_else(|| "no link is defined".to_owned())?;
    Ok(super::Link { direct: !links.direct.is_empty(), ..first })
}

fn read_cluster(document: &TomlTable, report: &mut Diagnostics) -> (String, Vec<Located<String>>) {
    let Some(table) = document.table("cluster", "[cluster]", report) else {
        if !document.has("cluster") {
            let fix =
                "start the file with `[cluster]`, `name = \"…\"` and `nodes = [\"…\", \"…\"]`";
            report.error(document.at, "[cluster] is missing", fix);
        }
        return (String::new(), Vec::new());
    };
    table.only(keys_of("[cluster]"), report);
    if !table.has("name") {
        report.error(
            table.at,
            "the cluster has no name",
            "add `name = \"…\"`, the same on both nodes",
        );
    }
    let name = table.string("name", report);
    if let Some(name) = &name
        && (name.value.is_empty()
            || name.value.len() > CLUSTER_MAX
            || name.value.contains(char::is_control))
    {
        let message = "invalid cluster name";
        report.error(name.at, message, format!("use 1 to {CLUSTER_MAX} bytes of printable text"));
    }
    let mut nodes: Vec<Located<String>> = Vec::new();
    for mut node in table.strings("nodes", report).unwrap_or_default() {
        node.value.make_ascii_lowercase();
        if let Err(fix) = values::node_name(&node.value) {
            report.error(node.at, format!("`{}` is not a valid node name", node.value), fix);
        }
        if nodes.iter().any(|other| other.value == node.value) {
            report.error(node.at, format!("node {} appears twice", node.value), "list it once");
        } else {
            nodes.push(node);
        }
    }
    (name.map(|name| name.value).unwrap_or_default(), nodes)
}

fn read_witnesses(document: &TomlTable, report: &mut Diagnostics) -> Vec<Located<String>> {
    let mut witnesses = Vec::new();
    for table in document.tables("witness", "[[witness]]", report) {
        table.only(keys_of("[[witness]]"), report);
        if !table.has("name") {
            let fix = "add `name = \"…\"`, matching `latido witness --name`";
            report.error(table.at, "this witness has no name", fix);
        }
        let Some(mut name) = table.string("name", report) else { continue };
        name.value.make_ascii_lowercase();
        if let Err(fix) = values::node_name(&name.value) {
            report.error(name.at, format!("`{}` is not a valid witness name", name.value), fix);
        }
        witnesses.push(name);
    }
    witnesses
}

fn read_timing(document: &TomlTable, report: &mut Diagnostics) -> RawTiming {
    let table = document.table("timing", "[timing]", report);
    if let Some(table) = &table {
        table.only(keys_of("[timing]"), report);
    }
    let here = table.map_or(document.at, |table| table.at);
    let errors = report.errors();
    let mut get = |key: &'static str, default: Duration| match &table {
        Some(table) => table.duration(key, report).unwrap_or(Located::new(default, here)),
        None => Located::new(default, here),
    };
    let interval = get("interval", Duration::from_millis(100));
    let dead = get("dead", interval.value * 10);
    let warn = get("warn", dead.value / 2);
    let initial_dead = get("initial_dead", dead.value.max(Duration::from_secs(30)));
    let failback_delay = get("failback_delay", Duration::from_secs(5));
    let readable = report.errors() == errors;
    RawTiming { readable, interval, warn, dead, initial_dead, failback_delay }
}

const MEANING: &str = "\"assume-dead\" for two nodes: a silent peer is assumed dead, so if all \
                       links fail both nodes run every group (split brain); \"fencing\" for two \
                       nodes that can power each other off; or \"majority\" for three to eight";

fn read_quorum(document: &TomlTable, report: &mut Diagnostics) -> (Rule, StopFailure, RawFencing) {
    let mut fencing = RawFencing::none(document.at);
    let errors = report.errors();
    fencing.devices = fence::read(document, report);
    fencing.unread = report.errors() > errors;
    fencing.own = fence::read_own(document, report);
    let Some(table) = document.table("quorum", "[quorum]", report) else {
        if !document.has("quorum") {
            let fix = "add `[quorum]` and `rule = \"assume-dead\"`: a silent peer is assumed \
                        dead, so if all links fail both nodes run every group (split brain)";
            report.error(document.at, "[quorum] is missing", fix);
        }
        return (Rule::AssumeDead, StopFailure::Block, fencing);
    };
    table.only(keys_of("[quorum]"), report);
    let rule = read_rule(&table, report);
    fencing.delay = table.duration("fence_delay", report);
    (fencing.rule_at, fencing.stop_failure_at) = (table.at("rule"), table.at("stop_failure"));
    // Invalid tables count too: their errors are reported separately.
    let own = document.has("self_fence") || document.has("watchdog");
    (rule, read_stop_failure(&table, rule, own, report), fencing)
}

fn read_rule(table: &TomlTable, report: &mut Diagnostics) -> Rule {
    match table.string("rule", report) {
        Some(rule) => match rule.value.as_str() {
            "assume-dead" => {}
            "majority" => return Rule::Majority,
            "fencing" => return Rule::Fencing,
            other => {
                let fix = did_you_mean(other, &["assume-dead", "majority", "fencing"], MEANING);
                report.error(rule.at, format!("unknown rule \"{other}\""), fix);
            }
        },
        None if !table.has("rule") => report.error(table.at, "`rule` is missing", MEANING),
        None => {}
    }
    Rule::AssumeDead
}

/// Reads `stop_failure`, whose default depends on the rule. `own` is whether this machine can reset
/// itself.
fn read_stop_failure(
    table: &TomlTable,
    rule: Rule,
    own: bool,
    report: &mut Diagnostics,
) -> StopFailure {
    match table.string("stop_failure", report) {
        None => default_stop_failure(rule, own),
        Some(text) => match text.value.as_str() {
            "release" if rule != Rule::AssumeDead => {
                let fix = "remove it: by default a takeover waits until it is known to be safe";
                let message = "with stop_failure = \"release\", a resource that fails to stop \
                               runs on two nodes";
                report.warning(text.at, message, fix);
                StopFailure::Release
            }
            "release" => StopFailure::Release,
            "block" => StopFailure::Block,
            "reset" => StopFailure::Reset,
            "fence" => StopFailure::Fence,
            other => {
                let message = format!("stop_failure cannot be \"{other}\"");
                let fix = "\"release\" (the other node takes over; favours availability), \
                            \"block\" (no takeover until an administrator intervenes), \"reset\" \
                            (this machine resets itself) or \"fence\" (the other node fences it)";
                let all = ["release", "block", "reset", "fence"];
                report.error(text.at, message, did_you_mean(other, &all, fix));
                StopFailure::Release
            }
        },
    }
}

fn read_keys(
    document: &TomlTable,
    path: &Path,
    ring: KeyRing<'_>,
    report: &mut Diagnostics,
) -> Option<ClusterKeys> {
    const FIX: &str = "run `latido keygen`, and add `[keys]` with `file = \"/etc/latido/keys\"`";
    let Some(table) = document.table("keys", "[keys]", report) else {
        if !document.has("keys") {
            report.error(document.at, "[keys] is missing", FIX);
        }
        return None;
    };
    table.only(keys_of("[keys]"), report);
    if table.boolean("authenticated", report) == Some(false) {
        if table.has("file") {
            let fix = "remove `authenticated = false` to use the keys, or remove `file`";
            report.error(table.at("file"), "the key file would be ignored", fix);
        }
        let message =
            "unauthenticated: anyone who can send on these links can take control of the cluster";
        report.warning(table.at("authenticated"), message, FIX);
        return Some(keys::unauthenticated());
    }
    let Some(file) = table.string("file", report) else {
        if !table.has("file") {
            report.error(table.at, "`file` is missing", FIX);
        }
        return None;
    };
    match ring {
        // The path is relative to the configuration file, not to the working directory.
        KeyRing::Named => {
            keys::read(report, &path.parent().unwrap_or(Path::new("")).join(&file.value))
        }
        KeyRing::Is(path) => keys::read(report, path),
        // A placeholder: the configuration is only validated.
        KeyRing::Elsewhere => {
            let mut keys = keys::unauthenticated();
            keys.authenticated = true;
            Some(keys)
        }
    }
}

fn read_log(document: &TomlTable, report: &mut Diagnostics) -> Log {
    let Some(table) = document.table("log", "[log]", report) else { return Log::default() };
    table.only(keys_of("[log]"), report);
    let mut file = |key: &'static str| {
        let path = table.string(key, report)?;
        if !path.value.starts_with('/') {
            let message = format!("`{}` is not an absolute path", path.value);
            report.error(path.at, message, "start it with `/`");
        }
        values::directory_of_log(&path.value, path.at, report);
        Some(PathBuf::from(path.value))
    };
    let (file, debug_file) = (file("file"), file("debug_file"));
    let syslog = table.string("syslog", report).map(|name| {
        if !values::FACILITIES.contains(&name.value.as_str()) {
            let others = format!("one of {}", values::FACILITIES.join(", "));
            let fix = did_you_mean(&name.value, &values::FACILITIES, &others);
            report.error(name.at, format!("unknown syslog facility {}", name.value), fix);
        }
        name.value
    });
    let debug = table.integer("debug", 0..=255, report).unwrap_or(0);
    let heartbeat = match table.string("format", report) {
        Some(format) if format.value == "heartbeat" => true,
        Some(format) if format.value != "latido" => {
            let message = format!("unknown log format \"{}\"", format.value);
            report.error(format.at, message, "\"latido\" or \"heartbeat\"");
            false
        }
        Some(_) | None => false,
    };
    Log { file, debug_file, syslog, debug: u8::try_from(debug).unwrap_or(u8::MAX), heartbeat }
}

/// Reads the real-time priority. The default is 1, the lowest, which outranks ordinary processes.
fn read_realtime(document: &TomlTable, report: &mut Diagnostics) -> Option<u8> {
    let Some(value) = document.value("realtime") else { return Some(1) };
    match value.value {
        DeValue::Boolean(false) => None,
        DeValue::Boolean(true) => Some(1),
        DeValue::Integer(_) => {
            document.integer("realtime", 1..=99, report).and_then(|value| u8::try_from(value).ok())
        }
        _ => value.wrong("a priority from 1 to 99, or false", report),
    }
}
