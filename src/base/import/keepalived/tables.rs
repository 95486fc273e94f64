//! Per-node TOML tables, and their merging into tables for the whole cluster.
use super::host::KeepalivedHost;
use super::notes::add_once;
use latido_config::diagnostic::At;
use latido_config::{RawToml, ToToml, TomlEntries};
use std::time::Duration;

#[derive(Clone, Default)]
pub(super) struct NodeTable<'a> {
    pub(super) node: &'a str,
    /// The table's name in messages. Tables of different nodes with the same subject are merged.
    pub(super) subject: String,
    pub(super) at: At,
    entries: TomlEntries,
}

/// `host:port`, with an IPv6 address in brackets.
pub(super) fn host_and_port(host: &str, port: &str) -> String {
    if host.contains(':') { format!("[{host}]:{port}") } else { format!("{host}:{port}") }
}

impl<'a> NodeTable<'a> {
    pub(super) fn new(host: &'a KeepalivedHost, subject: &str, at: At) -> Self {
        NodeTable {
            node: &host.name,
            subject: subject.to_owned(),
            at,
            entries: TomlEntries::default(),
        }
    }

    pub(super) fn set(&mut self, key: &str, value: impl ToToml) {
        self.entries.set(key, value);
    }

    /// Sets a key to an already serialised value.
    pub(super) fn raw(&mut self, key: &'static str, value: &str) {
        self.set(key, RawToml(value.to_owned()));
    }

    /// Sets a key to a string, unless the string is empty.
    pub(super) fn text(&mut self, key: &'static str, value: &str) {
        if !value.is_empty() {
            self.set(key, value);
        }
    }

    pub(super) fn flag(&mut self, key: &'static str, on: bool) {
        if on {
            self.set(key, true);
        }
    }

    /// Sets a number, unless it is Latido's default.
    pub(super) fn number(&mut self, key: &'static str, value: u32, default: u32) {
        if value != default {
            self.set(key, value);
        }
    }

    /// Sets a duration, unless it is Latido's default.
    pub(super) fn millis(&mut self, key: &'static str, value: u32, default: u32) {
        if value != default {
            self.set(key, Duration::from_millis(value.into()));
        }
    }

    /// A key's value in TOML; empty if it is not set.
    pub(super) fn get(&self, key: &str) -> &str {
        self.entries.pairs().iter().find(|entry| entry.0 == key).map_or("", |entry| &entry.1)
    }

    pub(super) fn inline(&self) -> String {
        self.entries.toml()
    }

    /// Returns the bare value if the table has a single entry, or else the inline table.
    pub(super) fn shortest(&self) -> String {
        if let [(_, value)] = self.entries.pairs() { value.clone() } else { self.inline() }
    }

    pub(super) fn under(&self, header: &str) -> String {
        self.entries.under(header)
    }

    fn has_keys_of(&self, other: &Self) -> bool {
        self.entries.pairs().len() == other.entries.pairs().len()
            && self.entries.pairs().iter().all(|entry| !other.get(&entry.0).is_empty())
    }
}

/// The differences between nodes that a merged table can express.
#[derive(Clone, Copy, PartialEq)]
pub(super) enum AllowedDifferences {
    /// These keys can have a value for each node.
    Keys(&'static [&'static str]),
    /// Every key can have a value for each node, and the table can be limited to some `nodes`.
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

/// Merges the tables that have the same subject. `expected` is the number of nodes that should have
/// each. A difference that is not `allowed` is reported as a loss.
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
        for (key, value) in first.entries.pairs() {
            if same.iter().all(|table| table.get(key) == value) {
                continue;
            } else if !allowed.includes(key) || hosts.len() == 1 || same.len() > nodes.len() {
                differs = true;
                continue;
            }
            let values = hosts.iter().map(|host| {
                let own = same.iter().find(|table| table.node == host.name).unwrap_or(&first);
                (host.name.as_str(), RawToml(own.get(key).to_owned()))
            });
            merged.set(key, TomlEntries::per_node(values));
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
            merged.set("nodes", &nodes);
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
