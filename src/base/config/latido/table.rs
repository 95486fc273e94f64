//! Typed access to the tables of a TOML document, with source locations and error reporting.
use crate::diagnostic::{At, Diagnostics, Located};
use crate::suggest::suggest;
use crate::values;
use std::ops::RangeInclusive;
use std::time::Duration;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The valid keys of each table, also used to suggest where a misplaced key belongs. `keys.toml`
/// describes each for the manual.
pub(crate) const KEYS: [(&str, &[&str]); 27] = [
    ("[cluster]", &["name", "nodes"]),
    ("[[witness]]", &["name"]),
    ("[timing]", &["interval", "warn", "dead", "initial_dead", "failback_delay"]),
    (
        "[quorum]",
        &["rule", "stop_failure", "fence_delay", "probe", "takeover_max", "allow_shared_disks"],
    ),
    ("[references]", &["hosts", "interval", "dead", "settle"]),
    ("[keys]", &["file", "authenticated"]),
    (
        "[[link]]",
        &[
            "udp",
            "ethernet",
            "serial",
            "interface",
            "port",
            "group",
            "ttl",
            "peers",
            "vlan",
            "ethertype",
            "direct",
            "nodes",
            "witness",
            "baud",
            "flow",
            "mode",
            "direction",
            "slot",
            "modem_lines",
            "gpio",
            "watch",
        ],
    ),
    (
        "[[group]]",
        &[
            "name",
            "prefer",
            "failback",
            "needs",
            "track",
            "notify",
            "resources",
            "reannounce",
            "announce_check",
            "neighbours",
            "objective",
            "ignore_ports",
            "tickle",
        ],
    ),
    ("[resources]", &super::monitoring::KEYS),
    ("[hooks]", &["program", "timeout", "events"]),
    ("[[program]]", &["command", "user", "failfast"]),
    (
        "[[fence]]",
        &[
            "node",
            "nodes",
            "command",
            "agent",
            "stonith",
            "gpio",
            "witness",
            "pulse",
            "sense",
            "settle",
            "options",
            "params",
            "params_file",
            "method",
            "timeout",
            "tries",
            "test_every",
            "on",
        ],
    ),
    ("[self_fence]", &["command", "takes"]),
    ("[watchdog]", &["device", "timeout", "pretimeout", "gpio", "enable"]),
    (
        "[health]",
        &[
            "temperature",
            "under_voltage",
            "throttled",
            "writable",
            "disk_errors",
            "lasts",
            "recovers",
        ],
    ),
    ("[drill]", &["days", "time", "groups", "allow", "only_untried", "also"]),
    ("[service_files]", &["add", "ignore"]),
    ("[panel]", &["owner", "standby", "alarm", "button"]),
    ("[page]", &["listen", "login", "users", "tls", "certificate", "key", "nodes"]),
    ("[metrics]", &["listen"]),
    (
        "[[notify]]",
        &[
            "mail",
            "webhook",
            "mqtt",
            "exec",
            "ping",
            "from",
            "server",
            "security",
            "user",
            "password_file",
            "ca",
            "template",
            "headers",
            "secret_file",
            "topic",
            "discovery",
            "every",
            "events",
            "groups",
            "gather",
            "quiet",
            "repeat",
            "over",
            "language",
        ],
    ),
    (
        "[[ddns]]",
        &[
            "provider",
            "names",
            "server",
            "user",
            "password_file",
            "group",
            "family",
            "every",
            "ask",
            "algorithm",
            "ca",
        ],
    ),
    (
        "[[sync]]",
        &[
            "group",
            "paths",
            "exclude",
            "full",
            "lag",
            "kept_for",
            "kept_mib",
            "hosts",
            "when_unsure",
            "bwlimit",
            "no_warn",
            "numeric_ids",
        ],
    ),
    (
        "[[uplink]]",
        &[
            "name",
            "interface",
            "gateway",
            "gateway6",
            "address",
            "group",
            "nodes",
            "targets",
            "dns",
            "dns_name",
            "http",
            "http_contains",
            "every",
            "timeout",
            "rise",
            "fall",
            "hold",
            "policy",
        ],
    ),
    ("[log]", &["file", "debug_file", "syslog", "debug", "format"]),
    ("[[balance]]", &super::balance::KEYS),
    (
        "[ipvs]",
        &["sync", "sync_id", "maintenance_dir", "tcp_timeout", "tcp_fin_timeout", "udp_timeout"],
    ),
];

/// Top-level keys.
pub(crate) const TOP: [&str; 31] = [
    "realtime",
    "monitor",
    "watch",
    "cluster",
    "witness",
    "timing",
    "quorum",
    "references",
    "keys",
    "link",
    "group",
    "fence",
    "self_fence",
    "watchdog",
    "panel",
    "drill",
    "service_files",
    "health",
    "resources",
    "hooks",
    "program",
    "environment",
    "page",
    "metrics",
    "notify",
    "ddns",
    "sync",
    "uplink",
    "balance",
    "ipvs",
    "log",
];

/// The keys that are valid in the named table.
pub(crate) fn keys_of(table: &str) -> &'static [&'static str] {
    KEYS.iter().find(|(name, _)| *name == table).map_or(&[], |(_, keys)| keys)
}

/// A table of the document.
#[derive(Clone, Copy)]
pub(crate) struct TomlTable<'a> {
    pub(crate) table: &'a DeTable<'a>,
    /// The name used in messages, such as `[timing]`.
    pub(crate) name: &'static str,
    pub(crate) at: At,
    file: usize,
}

/// A value of a table.
pub(crate) struct TomlValue<'a> {
    pub(crate) value: &'a DeValue<'a>,
    pub(crate) at: At,
    key: &'a str,
}

fn at_of<T>(file: usize, spanned: &Spanned<T>) -> At {
    At::span(file, spanned.span().start, spanned.span().end)
}

impl<'a> TomlTable<'a> {
    /// Wraps the document's root table.
    pub(crate) fn document(table: &'a DeTable<'a>, file: usize) -> Self {
        TomlTable { table, name: "the file", at: At::file(file), file }
    }

    /// Reports every key that is not in `known`.
    pub(crate) fn only(&self, known: &[&str], report: &mut Diagnostics) {
        for key in self.table.keys() {
            let word: &str = key.get_ref();
            if known.contains(&word) {
                continue;
            }
            let elsewhere = KEYS.iter().find(|(_, keys)| keys.contains(&word));
            let fix = match (suggest(word, known.iter().copied()), elsewhere) {
                (Some(meant), _) => format!("did you mean `{meant}`?"),
                (None, Some((table, _))) => format!("it belongs in {table}"),
                (None, None) if TOP.contains(&word) => {
                    format!("`{word}` belongs at the top of the file, before the first [table]")
                }
                (None, None) => format!("valid keys: {}", known.join(", ")),
            };
            let message = format!("unknown key `{word}` in {}", self.name);
            report.error(at_of(self.file, key), message, fix);
        }
    }

    /// Returns the value of `key`, regardless of its type.
    pub(crate) fn value(&self, key: &'a str) -> Option<TomlValue<'a>> {
        let value = self.table.get(key)?;
        Some(TomlValue { value: value.get_ref(), at: at_of(self.file, value), key })
    }

    /// The location of a value, or of the table if the key is absent.
    pub(crate) fn at(&self, key: &str) -> At {
        self.table.get(key).map_or(self.at, |value| at_of(self.file, value))
    }

    pub(crate) fn has(&self, key: &str) -> bool {
        self.table.contains_key(key)
    }

    pub(crate) fn string(&self, key: &'a str, report: &mut Diagnostics) -> Option<Located<String>> {
        let value = self.value(key)?;
        match value.value {
            DeValue::String(text) if text.contains('\0') => {
                report.error(value.at, format!("`{key}` contains a NUL byte"), "remove it");
                None
            }
            DeValue::String(text) => Some(Located::new(text.to_string(), value.at)),
            _ => value.wrong("a quoted string", report),
        }
    }

    pub(crate) fn duration(
        &self,
        key: &'a str,
        report: &mut Diagnostics,
    ) -> Option<Located<Duration>> {
        let value = self.value(key)?;
        let text = match value.value {
            DeValue::String(text) => text.to_string(),
            DeValue::Integer(number) => number.to_string(),
            DeValue::Float(number) => number.as_str().to_string(),
            _ => return value.wrong("a duration such as \"100ms\"", report),
        };
        match values::duration(&text, false) {
            Ok(span) => Some(Located::new(span, value.at)),
            Err(fix) => {
                report.error(value.at, format!("`{key} = {text}` is not a valid duration"), fix);
                None
            }
        }
    }

    pub(crate) fn integer(
        &self,
        key: &'a str,
        range: RangeInclusive<u32>,
        report: &mut Diagnostics,
    ) -> Option<u32> {
        let value = self.value(key)?;
        let wanted = format!("a number from {} to {}", range.start(), range.end());
        let DeValue::Integer(number) = value.value else { return value.wrong(&wanted, report) };
        let digits = number.as_str().replace('_', "");
        match u32::from_str_radix(&digits, number.radix()) {
            Ok(number) if range.contains(&number) => Some(number),
            _ => {
                report.error(value.at, format!("`{key} = {number}` is out of range"), wanted);
                None
            }
        }
    }

    pub(crate) fn boolean(&self, key: &'a str, report: &mut Diagnostics) -> Option<bool> {
        let value = self.value(key)?;
        match value.value {
            DeValue::Boolean(yes) => Some(*yes),
            _ => value.wrong("true or false", report),
        }
    }

    /// Reads an array of strings.
    pub(crate) fn strings(
        &self,
        key: &'a str,
        report: &mut Diagnostics,
    ) -> Option<Vec<Located<String>>> {
        let value = self.value(key)?;
        let DeValue::Array(items) = value.value else {
            return value.wrong("a list of strings: [\"…\", \"…\"]", report);
        };
        let mut texts = Vec::new();
        for item in items.iter() {
            let at = at_of(self.file, item);
            match item.get_ref() {
                DeValue::String(text) if !text.contains('\0') => {
                    texts.push(Located::new(text.to_string(), at));
                }
                other => {
                    TomlValue { value: other, at, key }.wrong::<()>("a list of strings", report);
                }
            }
        }
        Some(texts)
    }

    /// An array of strings and string arrays: `["a", ["b", "c"]]`. A string counts as a list of
    /// one.
    pub(crate) fn lists(
        &self,
        key: &'a str,
        report: &mut Diagnostics,
    ) -> Option<Vec<Vec<Located<String>>>> {
        const WANTED: &str = "a list of strings and lists: [\"…\", [\"…\", \"…\"]]";
        let value = self.value(key)?;
        let DeValue::Array(items) = value.value else { return value.wrong(WANTED, report) };
        let mut lists = Vec::new();
        for item in items.iter() {
            let at = at_of(self.file, item);
            match item.get_ref() {
                DeValue::Array(inner) if !inner.is_empty() => {
                    let texts = inner.iter().filter_map(|item| self.text(key, item, report));
                    lists.push(texts.collect());
                }
                DeValue::Array(_) => report.error(at, "this list is empty", "remove it"),
                DeValue::String(_) => {
                    lists.extend(self.text(key, item, report).map(|text| vec![text]));
                }
                other => {
                    TomlValue { value: other, at, key }.wrong::<()>(WANTED, report);
                }
            }
        }
        Some(lists)
    }

    fn text(
        &self,
        key: &'a str,
        item: &'a Spanned<DeValue<'a>>,
        report: &mut Diagnostics,
    ) -> Option<Located<String>> {
        let at = at_of(self.file, item);
        match item.get_ref() {
            DeValue::String(text) if !text.contains('\0') => {
                Some(Located::new(text.to_string(), at))
            }
            other => TomlValue { value: other, at, key }.wrong("a string", report),
        }
    }

    /// The items of an array, of any type.
    pub(crate) fn items(&self, key: &'a str, report: &mut Diagnostics) -> Vec<TomlValue<'a>> {
        let Some(value) = self.value(key) else { return Vec::new() };
        let DeValue::Array(items) = value.value else {
            return value.wrong("a list: [\"…\", \"…\"]", report).unwrap_or_default();
        };
        let item =
            |it: &'a Spanned<_>| TomlValue { value: it.get_ref(), at: at_of(self.file, it), key };
        items.iter().map(item).collect()
    }

    /// Converts `value` to a table. Returns `None` if it has another type.
    pub(crate) fn inline(&self, value: &TomlValue<'a>, name: &'static str) -> Option<Self> {
        Some(TomlTable { table: value.value.as_table()?, name, at: value.at, file: self.file })
    }

    /// The table `[key]`.
    pub(crate) fn table(
        &self,
        key: &'a str,
        name: &'static str,
        report: &mut Diagnostics,
    ) -> Option<TomlTable<'a>> {
        let value = self.value(key)?;
        match value.value {
            DeValue::Table(table) => Some(TomlTable { table, name, at: value.at, file: self.file }),
            _ => value.wrong(&format!("a table: {name}"), report),
        }
    }

    /// The tables `[[key]]`, or the inline tables of a list.
    pub(crate) fn tables(
        &self,
        key: &'a str,
        name: &'static str,
        report: &mut Diagnostics,
    ) -> Vec<TomlTable<'a>> {
        let Some(value) = self.value(key) else { return Vec::new() };
        let wanted = if name.starts_with('[') {
            format!("a list of tables: write {name} with double brackets")
        } else {
            "a list of tables: [{ address = \"…\" }, { service = \"…\" }]".to_string()
        };
        let DeValue::Array(items) = value.value else {
            value.wrong::<()>(&wanted, report);
            return Vec::new();
        };
        let mut tables = Vec::new();
        for item in items.iter() {
            let at = at_of(self.file, item);
            match item.get_ref() {
                DeValue::Table(table) => {
                    tables.push(TomlTable { table, name, at, file: self.file })
                }
                other => {
                    TomlValue { value: other, at, key }.wrong::<()>(&wanted, report);
                }
            }
        }
        tables
    }
}

impl TomlValue<'_> {
    /// Reports a value of the wrong type.
    pub(crate) fn wrong<T>(&self, wanted: &str, report: &mut Diagnostics) -> Option<T> {
        let message = format!("`{}` is {}", self.key, type_name(self.value));
        let mut fix = format!("it must be {wanted}");
        if self.value.is_table() && !wanted.contains("table") {
            fix += "; per-node values are not allowed here";
        }
        report.error(self.at, message, fix);
        None
    }
}

fn type_name(value: &DeValue) -> &'static str {
    match value {
        DeValue::String(_) => "a string",
        DeValue::Integer(_) | DeValue::Float(_) => "a number",
        DeValue::Boolean(_) => "true or false",
        DeValue::Datetime(_) => "a date",
        DeValue::Array(_) => "a list",
        DeValue::Table(_) => "a table",
    }
}

/// Reads a string, number or boolean as a string.
pub(crate) fn text_of(table: &TomlTable, key: &str, report: &mut Diagnostics) -> Option<String> {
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
pub(crate) fn texts(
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

/// Reports a path that is not absolute.
pub(crate) fn full_path(path: Located<String>, report: &mut Diagnostics) -> std::path::PathBuf {
    if !path.value.starts_with('/') {
        let message = format!("`{}` is not an absolute path", path.value);
        report.error(path.at, message, "start it with `/`");
    }
    path.value.into()
}
