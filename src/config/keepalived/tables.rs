//! TOML tables as one node needs them, and their merger into tables for all nodes.
use super::super::diagnostic::At;
use super::super::latido::per_node::toml_key;
use super::super::{format_duration, toml_string};
use super::host::KeepalivedHost;
use super::notes::{add_once, fill};
use super::syntax::is_one_of;
use std::time::Duration;

#[derive(Clone, Default)]
pub(super) struct NodeTable<'a> {
    pub(super) node: &'a str,
    /// Tables of different nodes with the same subject are merged. Messages show it.
    pub(super) subject: String,
    pub(super) at: At,
    /// Keys, and values in TOML.
    entries: Vec<(&'static str, String)>,
}

/// A TOML array of strings.
pub(super) fn string_array(items: &[String]) -> String {
    fill("[{}]", &[&Vec::from_iter(items.iter().map(|item| toml_string(item))).join(", ")])
}

/// A TOML array of values, each on its own line if there are several.
pub(super) fn long_array(values: &[String]) -> String {
    fill(if values.len() < 2 { "[{}]" } else { "[\n  {},\n]" }, &[&values.join(",\n  ")])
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
        let lines = self.entries.iter().map(|(key, value)| fill("{} = {}", &[key, value]));
        Vec::from_iter(lines).join(separator)
    }

    pub(super) fn inline(&self) -> String {
        fill("{ {} }", &[&self.joined(", ")])
    }

    /// The only value, or else the inline table.
    pub(super) fn shortest(&self) -> String {
        if let [(_, value)] = &self.entries[..] { value.clone() } else { self.inline() }
    }

    pub(super) fn under(&self, header: &str) -> String {
        fill("\n{}\n{}\n", &[header, &self.joined("\n")])
    }

    fn has_keys_of(&self, other: &Self) -> bool {
        self.entries.len() == other.entries.len()
            && self.entries.iter().all(|entry| !other.get(entry.0).is_empty())
    }
}

/// For [`merge`]: any value may differ, and a table can be limited to some `nodes`.
pub(super) const ANY_KEY: &str = "*";

/// Merges the tables of each subject, which `expected` nodes should have. The keys in `local` get
/// per-node values; any other difference is a loss.
pub(super) fn merge<'a>(
    hosts: &[KeepalivedHost],
    tables: &[NodeTable<'a>],
    expected: usize,
    local: &str,
) -> Vec<NodeTable<'a>> {
    let (mut rest, mut result) = (Vec::from_iter(tables), Vec::new());
    while let Some(&first) = rest.first() {
        let (mut same, mut nodes) = (Vec::new(), Vec::new());
        rest.retain(|table| {
            let belongs =
                table.subject == first.subject && (local != ANY_KEY || table.has_keys_of(first));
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
            } else if !is_one_of(key, local) || hosts.len() == 1 || same.len() > nodes.len() {
                differs = true;
                continue;
            }
            let values = hosts.iter().map(|host| {
                let own = same.iter().find(|table| table.node == host.name).unwrap_or(&first);
                fill("{} = {}", &[&toml_key(&host.name), own.get(key)])
            });
            *value = fill("{ {} }", &[&Vec::from_iter(values).join(", ")]);
        }
        let notes = hosts[0].notes;
        if differs {
            let text = "{} has differing definitions; all nodes get the first, from {}|make them \
                        agree, or edit the result";
            notes.loss(first.at, text, &[&first.subject, first.node]);
        }
        if nodes.len() < expected && local == ANY_KEY {
            merged.raw("nodes", &string_array(&nodes));
        } else if nodes.len() < expected {
            let text = "{} is configured only on {}; Latido uses it on all nodes|make the files \
                        agree, or edit the result";
            notes.loss(first.at, text, &[&first.subject, &nodes.join(", ")]);
        }
        result.push(merged);
    }
    result
}
