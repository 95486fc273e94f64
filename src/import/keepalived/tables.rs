//! TOML tables as one node needs them, and their merger into tables for all nodes.
use super::host::KeepalivedHost;
use super::notes::add_once;
use latido_config::diagnostic::At;
use latido_config::toml_key;
use latido_config::{format_duration, toml_string};
use std::time::Duration;

#[derive(Clone, Default)]
pub(super) struct NodeTable<'a> {
    pub(super) node: &'a str,
    /// Tables of different nodes with the same subject are merged. Messages show it.
    pub(super) subject: String,
    pub(super) at: At,
    /// Keys, and values in TOML, in the order in which they are written.
    entries: Vec<(&'static str, String)>,
}

/// A TOML array of strings.
pub(super) fn string_array(items: &[String]) -> String {
    format!("[{}]", Vec::from_iter(items.iter().map(|item| toml_string(item))).join(", "))
}

/// A TOML array of values, each on its own line if there are several.
pub(super) fn long_array(values: &[String]) -> String {
    match values {
        [] => "[]".to_owned(),
        [only] => format!("[{only}]"),
        _ => format!("[\n  {},\n]", values.join(",\n  ")),
    }
}

/// `host:port`, with an IPv6 address in brackets.
pub(super) fn host_and_port(host: &str, port: &str) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

impl<'a> NodeTable<'a> {
    pub(super) fn new(host: &'a KeepalivedHost, subject: &str, at: At) -> Self {
        NodeTable { node: &host.name, subject: subject.to_owned(), at, entries: Vec::new() }
    }

    /// Sets a key to a value that is TOML already.
    pub(super) fn raw(&mut self, key: &'static str, value: &str) {
        match self.entries.iter_mut().find(|entry| entry.0 == key) {
            Some(entry) => entry.1 = value.to_owned(),
            None => self.entries.push((key, value.to_owned())),
        }
    }

    /// Sets a key to a string, unless that is empty.
    pub(super) fn text(&mut self, key: &'static str, value: &str) {
        if !value.is_empty() {
            self.raw(key, &toml_string(value));
        }
    }

    pub(super) fn flag(&mut self, key: &'static str, on: bool) {
        if on {
            self.raw(key, "true");
        }
    }

    /// Sets a number, unless it is Latido's default.
    pub(super) fn number(&mut self, key: &'static str, value: u32, default: u32) {
        if value != default {
            self.raw(key, &value.to_string());
        }
    }

    /// Sets a duration, unless it is Latido's default.
    pub(super) fn millis(&mut self, key: &'static str, value: u32, default: u32) {
        if value != default {
            self.text(key, &format_duration(Duration::from_millis(value.into())));
        }
    }

    /// A key's value in TOML; empty if it is not set.
    pub(super) fn get(&self, key: &str) -> &str {
        self.entries.iter().find(|entry| entry.0 == key).map_or("", |entry| &entry.1)
    }

    fn joined(&self, separator: &str) -> String {
        let lines = self.entries.iter().map(|(key, value)| format!("{key} = {value}"));
        Vec::from_iter(lines).join(separator)
    }

    pub(super) fn inline(&self) -> String {
        format!("{{ {} }}", self.joined(", "))
    }

    /// The only value, or else the inline table.
    pub(super) fn shortest(&self) -> String {
        if let [(_, value)] = &self.entries[..] { value.clone() } else { self.inline() }
    }

    pub(super) fn under(&self, header: &str) -> String {
        format!("\n{header}\n{}\n", self.joined("\n"))
    }

    fn has_keys_of(&self, other: &Self) -> bool {
        self.entries.len() == other.entries.len()
            && self.entries.iter().all(|entry| !other.get(entry.0).is_empty())
    }
}

/// The differences between nodes that a merged table can express.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum AllowedDifferences {
    /// These keys can have a value for each node.
    Keys(&'static [&'static str]),
    /// Every key can, and the table can be limited to some `nodes`.
    Any,
}

impl AllowedDifferences {
    fn includes(self, key: &str) -> bool {
        match self {
            Self::Keys(keys) => keys.contains(&key),
            Self::Any => true,
        }
    }
}

/// Merges the tables of each subject, which `expected` nodes should have. A difference that is not
/// `allowed` is a loss.
pub(super) fn merge<'a>(
    hosts: &[KeepalivedHost],
    tables: &[NodeTable<'a>],
    expected: usize,
    allowed: AllowedDifferences,
) -> Vec<NodeTable<'a>> {
    let (mut rest, mut result) = (Vec::from_iter(tables), Vec::new());
    while let Some(&first) = rest.first() {
        let (mut same, mut nodes) = (Vec::new(), Vec::new());
        rest.retain(|table| {
            let belongs = table.subject == first.subject
                && (allowed != AllowedDifferences::Any || table.has_keys_of(first));
            let is_copy = |it: &&NodeTable| it.node == table.node && it.entries == table.entries;
            if belongs && !same.iter().any(is_copy) {
                add_once(&mut nodes, table.node);
                same.push(*table);
            }
            !belongs
        });
        let mut merged = first.clone();
        let mut differs = same.iter().any(|table| !table.has_keys_of(first));
        same.retain(|table| table.has_keys_of(first));
        for (key, value) in &mut merged.entries {
            if same.iter().all(|table| table.get(key) == value) {
                continue;
            } else if !allowed.includes(key) || hosts.len() == 1 || same.len() > nodes.len() {
                differs = true;
                continue;
            }
            let values = hosts.iter().map(|host| {
                let own = same.iter().find(|table| table.node == host.name).unwrap_or(&first);
                format!("{} = {}", toml_key(&host.name), own.get(key))
            });
            *value = format!("{{ {} }}", Vec::from_iter(values).join(", "));
        }
        let notes = hosts[0].notes;
        if differs {
            let problem = format!(
                "{} has differing definitions; all nodes get the first, from {}",
                first.subject, first.node
            );
            notes.loss(first.at, problem, "make them agree, or edit the result");
        }
        if nodes.len() < expected && allowed == AllowedDifferences::Any {
            merged.raw("nodes", &string_array(&nodes));
        } else if nodes.len() < expected {
            let problem = format!(
                "{} is configured only on {}; Latido uses it on all nodes",
                first.subject,
                nodes.join(", ")
            );
            notes.loss(first.at, problem, "make the files agree, or edit the result");
        }
        result.push(merged);
    }
    result
}
