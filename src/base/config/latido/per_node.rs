//! Per-node values: `interface = { pi = "eth0", laptop = "enp0s25" }`.
//!
//! Each per-node table is replaced by the selected node's value before the rest of the file is
//! read.
use crate::characters::{self, Syntax};
use crate::diagnostic::{At, Diagnostics};
use crate::identity::{host_name, position_of};
use crate::suggest::did_you_mean;
use crate::toml_string;
use crate::write::{ToToml, TomlEntries, toml_key};
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The space-separated keys of a table that may differ between nodes, or `*` for all keys. Never
/// list a setting that the nodes must agree on. The key reference is generated from it.
pub(super) fn local_keys(name: &str, table: &DeTable<'_>) -> &'static str {
    match name {
        "" => "realtime",
        "link" => {
            "interface ethernet serial peers vlan direct flow modem_lines direction gpio watch"
        }
        // The other keys of an agent are its parameters, which identify the resource.
        "group.resources" if table.contains_key("ocf") => "start_timeout stop_timeout",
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

type ValueVisitor<'v, 'i> = dyn FnMut(&str, &mut Spanned<DeValue<'i>>) + 'v;

/// Visits each value that may differ between nodes and satisfies `wanted`. `wanted` is tested first
/// for speed: the engine sends no heartbeats while it reads its configuration.
fn walk<'i>(
    name: &str,
    table: &mut DeTable<'i>,
    wanted: fn(&DeValue<'i>) -> bool,
    visit: &mut ValueVisitor<'_, 'i>,
) {
    let local = local_keys(name, table);
    for (key, value) in table.iter_mut() {
        let key: &str = key.get_ref();
        if wanted(value.get_ref()) && local.split(' ').any(|local| local == key || local == "*") {
            visit(key, value);
            continue;
        }
        let inner = match (name, key) {
            ("", _) => key,
            ("group", "resources") => "group.resources",
            ("group", "track") => "group.track",
            ("group", "notify") => "group.notify",
            _ => continue,
        };
        let items = match value.get_mut() {
            DeValue::Array(items) => items.as_mut(),
            _ => std::slice::from_mut(value),
        };
        for item in items {
            if let DeValue::Table(table) = item.get_mut() {
                walk(inner, table, wanted, visit);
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
/// is not a node gets the first node's values. Returns whether any table was found.
pub(super) fn select(
    document: &mut DeTable<'_>,
    node: Option<&str>,
    file: usize,
    report: &mut Diagnostics,
) -> bool {
    let nodes = node_names(document);
    let me = position_of(&nodes, node.unwrap_or(&host_name())).unwrap_or(0);
    let names: Vec<&str> = nodes.iter().map(String::as_str).collect();
    let at = |span: std::ops::Range<usize>| At::span(file, span.start, span.end);
    let mut found = false;
    walk("", document, DeValue::is_table, &mut |key, value| {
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
                (None, _) if !misspelt => "no value",
                (Some(_), Some(_)) => "two values",
                // TOML reads an unquoted name with a dot as a nested table.
                (Some(one), _) if one.get_ref().is_table() => "a nested table",
                _ => continue,
            };
            report.error(at(value.span()), format!("`{key}` has {problem} for node {name}"), fix);
        }
        // If this node has no value, use another node's so that validation can continue.
        let own = value_for(values, &nodes, me).next().or(values.values().next()).cloned();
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

/// Renames interfaces and serial ports (old name, new name) of one node in the text of a valid
/// `latido.toml`. Comments, layout and the values of other nodes are kept.
pub fn rename_ports(text: &str, node: &str, names: &[(String, String)]) -> String {
    // Normalising preserves offsets, so the spans also apply to `text`.
    let plain = characters::plain(text, Syntax::Toml).text;
    let mut document = DeTable::parse_recoverable(&plain).0.into_inner();
    let (nodes, mut edits) = (node_names(&document), Vec::new());
    walk("", &mut document, |_| true, &mut |key, value| {
        let Some(me) = position_of(&nodes, node) else { return };
        let own = value.get_ref().as_table().and_then(|all| value_for(all, &nodes, me).next());
        let Some(old) = own.unwrap_or(value).get_ref().as_str() else { return };
        let (port, alias) = match key {
            "interface" | "ethernet" | "serial" => (old, ""),
            "label" => old.split_at(old.find(':').unwrap_or(old.len())),
            _ => return,
        };
        let Some((_, new)) = names.iter().find(|(name, _)| name == port) else { return };
        let new = format!("{new}{alias}");
        let all = nodes.iter().map(|it| (it.as_str(), if *it == nodes[me] { &new } else { old }));
        edits.push(match own {
            Some(own) => (own.span(), toml_string(&new)),
            None => (value.span(), per_node_value(&all.collect::<Vec<_>>())),
        });
    });
    edits.sort_by_key(|(span, _)| span.start);
    let mut text = text.to_owned();
    while let Some((span, new)) = edits.pop() {
        text.replace_range(span, &new);
    }
    text
}
