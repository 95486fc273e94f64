//! The writer of `latido.toml`'s tables and values.
//!
//! This output is never hashed: `digest` and `outline` do their own formatting.
use super::{Mac, format_duration};
use std::net::{IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr};
use std::path::{Path, PathBuf};
use std::time::Duration;

/// Quotes `text` as a TOML basic string.
pub fn toml_string(text: &str) -> String {
    let mut quoted = String::from("\"");
    for c in text.chars() {
        match c {
            '"' | '\\' => quoted.extend(['\\', c]),
            c if c.is_control() => quoted.push_str(&format!("\\u{:04X}", u32::from(c))),
            c => quoted.push(c),
        }
    }
    quoted.push('"');
    quoted
}

/// A key, quoted only if necessary.
pub(crate) fn toml_key(name: &str) -> String {
    let bare = name.chars().all(|c| c.is_ascii_alphanumeric() || c == '-' || c == '_');
    if bare { name.to_owned() } else { toml_string(name) }
}

/// An array of already serialised values, one per line if there are several.
pub fn multiline_array(values: &[String]) -> RawToml {
    RawToml(match values {
        [] | [_] => format!("[{}]", values.concat()),
        _ => format!("[\n  {},\n]", values.join(",\n  ")),
    })
}

/// A value that can be serialised for `latido.toml`.
pub trait ToToml {
    /// Its TOML text.
    fn toml(&self) -> String;
}

/// Already serialised TOML.
pub struct RawToml(pub String);

/// An optional value that is written as `false` if it is `None`.
#[derive(PartialEq)]
pub(super) struct OrFalse<T>(pub(super) Option<T>);

macro_rules! to_toml {
    ($($($kind:ty),+: |$value:ident| $text:expr;)+) => {$($(
        impl ToToml for $kind {
            fn toml(&self) -> String {
                let $value = self;
                $text
            }
        }
    )+)+};
}

to_toml! {
    bool, u8, u16, u32, u64: |value| value.to_string();
    str, String: |text| toml_string(text);
    Path, PathBuf: |path| toml_string(&path.to_string_lossy());
    IpAddr, Ipv4Addr, Ipv6Addr, SocketAddr, Mac: |address| toml_string(&address.to_string());
    Duration: |span| toml_string(&format_duration(*span));
    RawToml: |raw| raw.0.clone();
    TomlEntries: |table| format!("{{ {} }}", Vec::from_iter(table.assignments()).join(", "));
}

impl<T: ToToml + ?Sized> ToToml for &T {
    fn toml(&self) -> String {
        T::toml(self)
    }
}

impl<T: ToToml> ToToml for Vec<T> {
    fn toml(&self) -> String {
        format!("[{}]", self.iter().map(T::toml).collect::<Vec<_>>().join(", "))
    }
}

impl<T: ToToml> ToToml for OrFalse<T> {
    fn toml(&self) -> String {
        self.0.as_ref().map_or_else(|| false.toml(), T::toml)
    }
}

/// The keys and values of a table, in order. As a value, it is an inline table.
#[derive(Clone, Default, PartialEq)]
#[must_use]
pub struct TomlEntries(Vec<(String, String)>);

/// A table that begins with this entry.
pub(super) fn entry(key: &str, value: impl ToToml) -> TomlEntries {
    TomlEntries::default().put(key, value)
}

/// A table with user-defined keys, which must be quoted.
pub(super) fn quoted_keys(pairs: &[(String, String)]) -> TomlEntries {
    TomlEntries::of(pairs.iter().map(|(key, value)| (key.toml(), value)))
}

impl TomlEntries {
    pub(super) fn of(pairs: impl IntoIterator<Item = (impl AsRef<str>, impl ToToml)>) -> Self {
        pairs.into_iter().fold(Self::default(), |all, (key, value)| all.put(key.as_ref(), value))
    }

    /// Adds an entry without quoting its key.
    pub(super) fn put(self, key: &str, value: impl ToToml) -> Self {
        self.put_if(true, key, value)
    }

    pub(super) fn put_if(mut self, wanted: bool, key: &str, value: impl ToToml) -> Self {
        self.0.extend(wanted.then(|| (key.to_owned(), value.toml())));
        self
    }

    pub(super) fn optional(self, key: &str, value: Option<impl ToToml>) -> Self {
        self.put_if(value.is_some(), key, OrFalse(value))
    }

    /// Adds a value unless it is the default.
    pub(super) fn changed<T: ToToml + PartialEq>(self, key: &str, value: T, default: T) -> Self {
        self.put_if(value != default, key, value)
    }

    /// Adds a list unless it is empty.
    pub(super) fn list(self, key: &str, items: &[impl ToToml]) -> Self {
        self.put_if(!items.is_empty(), key, Vec::from_iter(items))
    }

    pub(super) fn and(mut self, more: TomlEntries) -> Self {
        self.0.extend(more.0);
        self
    }

    /// Replaces the value of a key, or adds it at the end.
    pub fn set(&mut self, key: &str, value: impl ToToml) {
        match self.0.iter_mut().find(|entry| entry.0 == key) {
            Some(entry) => entry.1 = value.toml(),
            None => self.0.push((key.to_owned(), value.toml())),
        }
    }

    /// The keys, each with its value as TOML text.
    pub fn pairs(&self) -> &[(String, String)] {
        &self.0
    }

    /// A table with a value for each node.
    pub fn per_node<'a>(values: impl IntoIterator<Item = (&'a str, impl ToToml)>) -> Self {
        Self::of(values.into_iter().map(|(node, value)| (toml_key(node), value)))
    }

    fn assignments(&self) -> impl Iterator<Item = String> {
        self.0.iter().map(|(key, value)| format!("{key} = {value}"))
    }

    /// Formats the entries, one per line.
    pub(super) fn lines(&self) -> String {
        self.assignments().map(|line| line + "\n").collect()
    }

    /// Formats the entries below an empty line and a header such as `[[link]]`.
    pub fn under(&self, header: &str) -> String {
        format!("\n{header}\n{}", self.lines())
    }

    /// Like `under`, but empty if there are no entries.
    pub(super) fn under_if_any(&self, header: &str) -> String {
        if self.0.is_empty() { String::new() } else { self.under(header) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn defaults_and_empty_values_are_left_out() {
        let table = entry("every", OrFalse(None::<Duration>))
            .changed("rise", 2_u8, 2)
            .changed("hold", Duration::from_secs(60), Duration::ZERO)
            .optional("user", None::<&str>)
            .list("none", &[""; 0])
            .list("env", &[quoted_keys(&[("a b".into(), "\"\\".into())])]);
        let lines = "every = false\nhold = \"1m\"\nenv = [{ \"a b\" = \"\\\"\\\\\" }]\n";
        assert_eq!(table.under_if_any("[x]"), format!("\n[x]\n{lines}"));
        assert_eq!(TomlEntries::default().under_if_any("[x]"), "");
    }

    #[test]
    fn every_character_is_read_back_and_none_controls_a_terminal() {
        for c in ('\u{1}'..='\u{ff}').chain(['“', '\u{200b}', '\u{2028}', '\u{feff}']) {
            let line = format!("a{c}b");
            let text = entry("name", "a").put("lines", vec![&line]).under("[[monitor.alias]]");
            let plan = crate::plan_of(&text).expect(&text);
            assert_eq!(plan.aliases[0].1, [&*line]);
            assert!(!line.toml().contains(char::is_control), "{c:?}");
        }
    }
}
