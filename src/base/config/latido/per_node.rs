//! Per-node values: `interface = { pi = "eth0", laptop = "enp0s25" }`.
//!
//! Each per-node table is replaced by the selected node's value before the rest of the file is
//! read.
use super::link::scope;
use crate::characters::{self, Syntax};
use crate::diagnostic::{At, Diagnostics};
use crate::identity::position_of;
use crate::node_name::machine_name;
use crate::suggest::did_you_mean;
use crate::toml_string;
use crate::write::{ToToml, TomlEntries, toml_key};
use std::collections::BTreeSet;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The space-separated keys of a table that may differ between nodes, or `*` for all keys. Never
/// list a setting that the nodes must agree on. The key reference is generated from it.
pub(super) fn local_keys(name: &str, is_agent: bool) -> &'static str {
    match name {
        "" => "realtime",
        "link" => {
            "interface ethernet serial peers vlan direct flow modem_lines direction gpio watch"
        }
        // The other keys of an agent are its parameters, which identify the resource.
        "group.resources" if is_agent => "start_timeout stop_timeout",
        "group.resources" => {
            "interface label device options script_dirs user group directory start_timeout \
             stop_timeout store"
        }
        "uplink" => "interface gateway gateway6",
        "fence" => "gpio sense",
        "keys" => "file",
        "ipvs" => "sync",
        "page" => "listen certificate key users",
        "watchdog" | "panel" | "health" | "self_fence" | "hooks" | "program" | "environment"
        | "metrics" | "log" | "group.track" | "group.notify" => "*",
        _ => "",
    }
}

/// Whether `key` is among the result of [`local_keys`].
pub(super) fn is_local(local: &str, key: &str) -> bool {
    local.split(' ').any(|local| local == key || local == "*")
}

/// The name of the table at `key` of the table `name`, if it may have such keys.
pub(super) fn inner_table<'k>(name: &str, key: &'k str) -> Option<&'k str> {
    match (name, key) {
        ("", _) => Some(key),
        ("group", "resources") => Some("group.resources"),
        ("group", "track") => Some("group.track"),
        ("group", "notify") => Some("group.notify"),
        _ => None,
    }
}

/// Gets a key, its per-node table, and the nodes that need a value; `None`: all.
type ValueVisitor<'v, 'i> =
    dyn FnMut(&str, &mut Spanned<DeValue<'i>>, Option<&BTreeSet<usize>>) + 'v;

/// Visits each per-node table.
fn walk<'i>(
    name: &str,
    table: &mut DeTable<'i>,
    nodes: &[String],
    visit: &mut ValueVisitor<'_, 'i>,
) {
    let local = local_keys(name, table.contains_key("ocf"));
    let listed = scope::listed(table, nodes).filter(|_| name == "link");
    for (key, value) in table.iter_mut() {
        let key: &str = key.get_ref();
        if value.get_ref().is_table() && is_local(local, key) {
            visit(key, value, listed.as_ref());
            continue;
        }
        let Some(inner) = inner_table(name, key) else { continue };
        let items = match value.get_mut() {
            DeValue::Array(items) => items.as_mut(),
            _ => std::slice::from_mut(value),
        };
        for item in items {
            if let DeValue::Table(table) = item.get_mut() {
                walk(inner, table, nodes, visit);
            }
        }
    }
}

fn node_names(document: &DeTable<'_>) -> Vec<String> {
    let nodes =
        document.get("cluster").and_then(|it| it.get_ref().get("nodes")?.get_ref().as_array());
    let names = nodes.into_iter().flatten().filter_map(|name| name.get_ref().as_str());
    // Allow one more than the limit; validation reports the excess.
    names.take(latido_core::limits::VOTERS_MAX + 1).map(str::to_ascii_lowercase).collect()
}

/// The values whose key names `node`. As with host names, the domain is optional.
fn value_for<'t, 'i>(
    values: &'t DeTable<'i>,
    nodes: &[String],
    node: usize,
) -> impl Iterator<Item = &'t Spanned<DeValue<'i>>> {
    let own = values.iter().filter(move |(key, _)| position_of(nodes, key.get_ref()) == Some(node));
    own.map(|(_, value)| value)
}

/// Replaces each per-node table with the value for `node` (by default this machine). A machine that
/// is not a node gets the first node's values. Returns whether the nodes differ.
pub(super) fn select(
    document: &mut DeTable<'_>,
    node: Option<&str>,
    file: usize,
    report: &mut Diagnostics,
) -> bool {
    let nodes = node_names(document);
    let me = position_of(&nodes, &node.map_or_else(|| machine_name(&nodes), str::to_owned));
    let names: Vec<&str> = nodes.iter().map(String::as_str).collect();
    let at = |span: std::ops::Range<usize>| At::span(file, span.start, span.end);
    let mut found = scope::select(document, (&nodes, me), file, report);
    walk("", document, &nodes, &mut |key, value, listed| {
        let DeValue::Table(values) = value.get_ref() else { return };
        found = true;
        let errors = report.errors();
        for name in values.keys().filter(|name| position_of(&nodes, name.get_ref()).is_none()) {
            let all = format!("the nodes are {}", names.join(", "));
            let message =
                format!("`{key}` has a value for {}, which is not a node", name.get_ref());
            report.error(at(name.span()), message, did_you_mean(name.get_ref(), &names, &all));
        }
        let misspelt = report.errors() > errors;
        for (index, name) in names.iter().enumerate() {
            let mut own = value_for(values, &nodes, index);
            let fix = format!("give each node one value: `{} = …`", toml_key(name));
            let problem = match (own.next(), own.next()) {
                (None, _) if !misspelt && listed.is_none_or(|it| it.contains(&index)) => "no value",
                (Some(_), Some(_)) => "two values",
                // TOML reads an unquoted name with a dot as a nested table.
                (Some(one), _) if one.get_ref().is_table() => "a nested table",
                _ => continue,
            };
            report.error(at(value.span()), format!("`{key}` has {problem} for node {name}"), fix);
        }
        // If this node has no value, use another node's so that validation can continue.
        let own =
            value_for(values, &nodes, me.unwrap_or(0)).next().or(values.values().next()).cloned();
        if let Some(own) = own {
            *value = own;
        }
    });
    found
}

/// A TOML value with a string for each node: a plain string if they are all the same.
pub fn per_node_value(values: &[(&str, &str)]) -> String {
    match values {
        [(_, first), rest @ ..] if rest.iter().all(|(_, it)| it == first) => toml_string(first),
        _ => TomlEntries::per_node(values.iter().copied()).toml(),
    }
}

/// Extracts the key file's path from the text of a `latido.toml` for `node`, which defaults to this
/// machine.
pub fn key_file_of(text: &str, node: Option<&str>) -> Option<String> {
    let plain = characters::plain(text, Syntax::Toml).text;
    let mut document = DeTable::parse_recoverable(&plain).0.into_inner();
    select(&mut document, node, 0, &mut Diagnostics::default());
    document.get("keys")?.get_ref().get("file")?.get_ref().as_str().map(str::to_owned)
}

/// This machine's name among the nodes in the text of a `latido.toml`, or else its host name.
pub fn node_of(text: &str) -> String {
    let plain = characters::plain(text, Syntax::Toml).text;
    machine_name(&node_names(DeTable::parse_recoverable(&plain).0.get_ref()))
}
