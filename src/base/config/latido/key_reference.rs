//! The key reference of docs/configuration.md, and the JSON Schema. They are generated from
//! `keys.toml`, whose keys and defaults must be those of the parser.
use super::{balance, checks, group, monitor, per_node, table, tracking, witness};
use crate::diagnostic::Diagnostics;
use crate::monitor::keywords::{self, GLOBAL, OWN_GLOBAL, PERIOD};
use crate::{KeyRing, NodeConfig, Protocol};
use serde::Deserialize;
use serde_json::{Value, json};
use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;
use toml::de::DeTable;

/// The tables that a sample gets unless it has its own.
const REQUIRED: [&str; 5] = [
    "[cluster]\nname = 'a'\nnodes = ['pi', 'laptop']\n",
    "[quorum]\nrule = 'assume-dead'\n",
    "[keys]\nauthenticated = false\n",
    "[[link]]\nudp = 'broadcast'\ninterface = 'eth0'\n",
    "[[group]]\nname = 'web'\nresources = [{ address = '192.168.0.20/24' }]\n",
];

/// One section of the reference. The head of `keys.toml` explains the fields.
#[derive(Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
struct KeySection {
    title: String,
    list: String,
    path: Option<String>,
    text: String,
    sample: Option<String>,
    keys: Vec<[String; 3]>,
}

impl KeySection {
    fn names(&self) -> impl Iterator<Item = &str> {
        self.keys.iter().flat_map(|[names, ..]| names.split(' '))
    }

    fn per_node(&self) -> String {
        let Some(path) = &self.path else { return String::new() };
        // Which keys of a resource may differ depends on its type.
        let first = self.names().next().map(|key| format!("{key} = 1")).unwrap_or_default();
        let local = per_node::local_keys(
            path,
            DeTable::parse(&first).expect("a key").get_ref().contains_key("ocf"),
        );
        let keys = match local {
            "*" => "all keys".to_owned(),
            _ => code_list(self.names().filter(|key| local.split(' ').any(|it| it == *key))),
        };
        match keys.is_empty() {
            true => keys,
            false => format!("May [differ between nodes](#per-node-values): {keys}."),
        }
    }

    fn markdown(&self) -> String {
        let mut rows = String::new();
        for [names, default, meaning] in &self.keys {
            rows += &format!("| {} | {default} | {meaning} |\n", code_list(names.split(' ')));
        }
        if !rows.is_empty() {
            rows.insert_str(0, "| key | default | meaning |\n|---|---|---|\n");
        }
        let parts = [&self.title, &self.text, &rows, &self.per_node()];
        let parts = parts.iter().filter(|part| !part.is_empty());
        parts.map(|part| format!("{}\n\n", part.trim())).collect()
    }
}

fn code_list<'a>(words: impl Iterator<Item = &'a str>) -> String {
    Vec::from_iter(words.map(|word| format!("`{word}`"))).join(", ")
}

fn sections() -> Vec<KeySection> {
    let path = latido_testing::repository("src/base/config/latido/keys.toml");
    let text = std::fs::read_to_string(path).expect("keys.toml");
    let file: Result<BTreeMap<String, _>, _> = toml::from_str(&text);
    file.expect("keys.toml").remove("section").expect("[[section]]")
}

/// The keys that the parser accepts, by the name of their list in `keys.toml`.
fn accepted() -> BTreeMap<&'static str, Vec<&'static str>> {
    let resources = crate::kinds::KINDS.iter().flat_map(|it| [&[it.key], it.keys].concat());
    let resources = resources.chain(group::COMMON).chain(["params", "promotable"]);
    let checks = checks::KINDS.iter().flat_map(|(kind, keys)| [&[*kind], *keys].concat());
    let checks = checks.chain(Protocol::ALL.map(Protocol::word)).chain(checks::TIMES);
    let mon = |known, others: &[&'static str]| [&keywords::names(known), others].concat();
    let service = [&monitor::SERVICE_PARTS[..], &["hosts", "service"]].concat();
    let mut lists = BTreeMap::from([
        ("top", vec!["realtime"]),
        ("resource", resources.collect()),
        ("check", checks.chain(["outside"]).collect()),
        ("track", tracking::TRACK_KEYS.to_vec()),
        ("notify program", tracking::NOTIFY_KEYS.to_vec()),
        ("real server", balance::SERVER_KEYS.to_vec()),
        ("[monitor]", mon(&[GLOBAL, OWN_GLOBAL], &["alias", "view"])),
        ("[[watch]]", mon(&monitor::OF_SERVICE, &service)),
        ("period", mon(&[PERIOD], &["name", "when"])),
        ("witness.toml", witness::TOP_KEYS.to_vec()),
        ("[etcd]", witness::ETCD_KEYS.to_vec()),
    ]);
    lists.extend(table::KEYS.map(|(name, keys)| (name, keys.to_vec())));
    lists
}

/// Reads a sample, with `entry` in place of its `<>`.
fn load(sample: &str, entry: &str) -> Result<NodeConfig, String> {
    let mut text = sample.replace("<>", entry) + "\n";
    text.extend(REQUIRED.into_iter().filter(|it| !it.lines().take(1).any(|h| sample.contains(h))));
    let (path, mut report) = (Path::new("latido.toml"), Diagnostics::default());
    let file = report.file(path, &text);
    let config = super::load_text(path, (file, &text), Some("pi"), KeyRing::Elsewhere, &mut report);
    config.ok_or_else(|| report.finish().iter().map(ToString::to_string).collect())
}

/// The keys whose values are tables, or lists of tables: a list, its key, and the list of those.
const NESTED: [(&str, &str, &str); 11] = [
    ("[[group]]", "resources", "resource"),
    ("[[group]]", "track", "track"),
    ("[[group]]", "notify", "notify program"),
    ("resource", "check", "check"),
    ("[[balance]]", "servers", "real server"),
    ("[[balance]]", "fallback", "real server"),
    ("[[balance]]", "check", "check"),
    ("real server", "check", "check"),
    ("[[watch]]", "service", "[[watch]]"),
    ("[[watch]]", "period", "period"),
    ("[[watch]]", "check", "check"),
];

/// Markdown without the targets of its links.
fn without_links(text: &str) -> String {
    let mut parts = text.split("](");
    let mut plain = parts.next().unwrap_or_default().to_owned();
    for part in parts {
        plain.remove(plain.rfind('[').expect("a link's text"));
        plain += part.split_once(')').expect("a link's end").1;
    }
    plain
}

/// The JSON Schema of `latido.toml`. It knows the keys; only `latido check` judges their values.
fn schema() -> Value {
    let (sections, mut tables) = (sections(), serde_json::Map::new());
    let name = |list: &str| list.trim_matches(['[', ']']).replace(' ', "_");
    let reference = |list: &str| json!({ "$ref": format!("#/definitions/{}", name(list)) });
    let properties = |list: &str| {
        let own = |it: &&KeySection| it.list == list || list == "track" && it.list == "check";
        let mut all = serde_json::Map::new();
        for [names, default, meaning] in sections.iter().filter(own).flat_map(|it| &it.keys) {
            let default = if default.is_empty() { "none" } else { default };
            let text = without_links(&format!("{meaning}. Default: {default}"));
            for key in names.split(' ') {
                let mut entry = json!({ "description": text });
                if let Some((.., inner)) = NESTED.iter().find(|it| (it.0, it.1) == (list, key)) {
                    entry["allOf"] = json!([reference(inner)]);
                }
                all.entry(key).or_insert(entry);
            }
        }
        all
    };
    let mut top = properties("top");
    top.insert("environment".into(), json!({ "type": "object" }));
    for list in accepted().into_keys().filter(|it| !["top", "witness.toml", "[etcd]"].contains(it))
    {
        let mut table = json!({ "properties": properties(list), "items": reference(list) });
        let known = json!({ "propertyNames": { "enum": Vec::from_iter(properties(list).keys()) } });
        match list {
            // An agent's other keys are its parameters.
            "resource" => table["anyOf"] = json!([known, { "required": ["ocf"] }]),
            _ => table["additionalProperties"] = false.into(),
        }
        tables.insert(name(list), table);
        if list.starts_with('[') {
            let kind = if list.starts_with("[[") { "array" } else { "object" };
            top.insert(name(list), json!({ "type": kind, "allOf": [reference(list)] }));
        }
    }
    assert_eq!(BTreeSet::from_iter(top.keys().map(String::as_str)), table::TOP.into());
    json!({
        "$schema": "http://json-schema.org/draft-07/schema#",
        "$comment": "Generated from src/base/config/latido/keys.toml. Do not edit.",
        "title": "latido.toml",
        "type": "object",
        "properties": top,
        "additionalProperties": false,
        "definitions": tables,
    })
}

#[test]
fn the_generated_schema_is_current() {
    let (path, source) = ("packaging/latido.schema.json", "src/base/config/latido/keys.toml");
    latido_testing::assert_generated_file(path, source, &format!("{:#}\n", schema()));
}

#[test]
fn the_reference_has_exactly_the_keys_of_the_parser() {
    let (sections, accepted) = (sections(), accepted());
    for (list, keys) in &accepted {
        let described = sections.iter().filter(|it| it.list == *list).flat_map(KeySection::names);
        let (described, keys) = (BTreeSet::from_iter(described), keys.iter().copied().collect());
        let odd = Vec::from_iter(described.symmetric_difference(&keys));
        assert!(odd.is_empty(), "{list}: {odd:?} is only in keys.toml, or only in the parser");
    }
    for section in sections.iter().filter(|it| !it.keys.is_empty()) {
        assert!(accepted.contains_key(&*section.list), "{}: unknown list", section.title);
    }
    for name in table::TOP {
        let is_title = |title: &str| title.trim_matches(['#', ' ', '[', ']']) == name;
        assert!(sections.iter().any(|it| is_title(&it.title)), "keys.toml lacks `{name}`");
    }
}

#[test]
fn writing_a_default_of_the_reference_changes_nothing() {
    let (mut wrong, mut tried) = (Vec::new(), 0);
    for section in sections() {
        let Some(sample) = &section.sample else { continue };
        let omitted = load(sample, "");
        if let Err(why) = &omitted {
            wrong.push(format!("{}: {why}", section.title));
        }
        for [names, default, _] in &section.keys {
            let value = default.strip_prefix('`').and_then(|it| it.strip_suffix('`'));
            let Some(value) = value.filter(|it| !it.contains('`')) else { continue };
            for entry in names.split(' ').map(|key| format!("{key} = {value}")) {
                tried += 1;
                let written = load(sample, &entry);
                if written != omitted {
                    let why = written.err().unwrap_or_default();
                    wrong.push(format!("{}: {entry} is not the default {why}", section.title));
                }
            }
        }
    }
    assert!(wrong.is_empty() && tried > 80, "{tried} tried:\n{}", wrong.join("\n"));
}

#[test]
fn the_generated_keys_are_current() {
    let text: String = sections().iter().map(KeySection::markdown).collect();
    latido_testing::assert_generated(
        "docs/configuration.md",
        "src/base/config/latido/keys.toml",
        &text,
    );
}
