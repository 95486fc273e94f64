//! The secrets in the text of a configuration file, which need not be valid.
use super::finder::SecretFinder;
use super::redacted::Redacted;
use super::words::{assignment, is_gap, names_secret};
use latido_messages::Secrets;
use std::net::Ipv6Addr;
use std::ops::Range;
use toml::Spanned;
use toml::de::{DeTable, DeValue};

/// The keys of an OCF resource that have text, and are not parameters.
const RESOURCE_KEYS: [&str; 4] = ["ocf", "params", "check", "replaces"];

/// What the value of a key is, as far as secrets are concerned.
#[derive(Clone, Copy, PartialEq, Eq)]
enum ValueRole<'a> {
    /// A setting that holds no secret, unless it is a URL.
    Public,
    /// A program with its arguments.
    Command,
    Arguments,
    /// One of mon's command lines, or a list of them.
    Lines,
    /// `script::argument::…`.
    Script,
    Url,
    /// A URL whose whole path is a secret.
    PrivateUrl,
    /// Free text, or a table whose keys the user chooses.
    Free,
    /// The value for this name in such a table.
    Named(&'a str),
}

impl<'a> ValueRole<'a> {
    /// The role of a key of `latido.toml`, or of a keyword of Heartbeat, keepalived, ldirectord or
    /// mon. A new key that can hold a secret must be added here.
    fn of(key: &'a str) -> Option<ValueRole<'a>> {
        Some(match key {
            "exec" | "run" | "command" | "program" => ValueRole::Command,
            "args" => ValueRole::Arguments,
            "monitor" | "redistribute" | "alert" | "upalert" | "startupalert" | "ackalert"
            | "disablealert" => ValueRole::Lines,
            "replaces" => ValueRole::Script,
            "http" | "https" | "server" | "ask" | "mqtt" | "endpoints" => ValueRole::Url,
            "webhook" | "ping" => ValueRole::PrivateUrl,
            "send" | "template" | "headers" | "params" | "options" | "env" | "environment" => {
                ValueRole::Free
            }
            "key" | "keys" | "authenticated" | "clear_passwords" => return None,
            _ if names_secret(key) || key == "password_file" => ValueRole::Named("password"),
            _ => return None,
        })
    }

    /// The role of the rest of a line that is not TOML, after this word.
    fn after(word: &'a str) -> Option<ValueRole<'a>> {
        match word {
            "script" | "misc_path" | "quorum_up" | "quorum_down" | "checkcommand" | "respawn"
            | "failfast" | "request" | "path" => Some(ValueRole::Free),
            _ if word.starts_with("notify") => Some(ValueRole::Free),
            _ => ValueRole::of(word),
        }
    }
}

/// The secrets of one file.
#[derive(Debug, Default)]
pub struct FileSecrets {
    secrets: Secrets,
    /// The byte ranges of arguments that [`Redacted`] leaves out. They may be ordinary words, so
    /// they are masked only where they are written.
    arguments: Vec<Range<usize>>,
}

impl FileSecrets {
    /// Searches a `latido.toml`, or a file of another program.
    pub fn of(text: &str) -> FileSecrets {
        let (finder, arguments) = (SecretFinder::default(), Vec::new());
        let mut search = FileSearch { text, finder, arguments };
        let mut is_valid_toml = false;
        // Every `latido.toml` has a table.
        if text.lines().any(|line| line.trim_start().starts_with('[')) {
            let (document, faults) = DeTable::parse_recoverable(text);
            search.table(document.get_ref(), ValueRole::Public);
            is_valid_toml = faults.is_empty();
        }
        if !is_valid_toml {
            text.lines().for_each(|line| search.line(line));
        }
        FileSecrets { secrets: search.finder.finish(), arguments: search.arguments }
    }

    /// The secrets, for text that may quote the file.
    pub fn into_secrets(self) -> Secrets {
        self.secrets
    }

    /// `text` without the file's secrets.
    pub fn hide(&self, text: &str) -> String {
        self.secrets.hide(text)
    }

    /// The line of the file that begins at the offset `start`, with a star for each character of a
    /// secret.
    pub(crate) fn mask(&self, start: usize, line: &str) -> String {
        let places = self.secrets.places(line);
        let is_secret = |at: usize| {
            places.iter().any(|place| place.contains(&at))
                || self.arguments.iter().any(|place| place.contains(&(start + at)))
        };
        line.char_indices().map(|(at, c)| if is_secret(at) { '*' } else { c }).collect()
    }
}

struct FileSearch<'a> {
    text: &'a str,
    finder: SecretFinder,
    arguments: Vec<Range<usize>>,
}

impl FileSearch<'_> {
    fn table(&mut self, table: &DeTable<'_>, outer: ValueRole<'_>) {
        let is_agent = table.iter().any(|(key, _)| key.get_ref() == "ocf");
        for (key, value) in table.iter() {
            let role = match (outer, ValueRole::of(key.get_ref())) {
                (ValueRole::Free, _) => ValueRole::Named(key.get_ref()),
                (ValueRole::Named(name), _) if names_secret(name) => outer,
                (ValueRole::Named(_), _) => ValueRole::Named(key.get_ref()),
                // An agent's parameters may be written beside its name.
                _ if is_agent && !RESOURCE_KEYS.contains(&&**key.get_ref()) => {
                    ValueRole::Named(key.get_ref())
                }
                // `[monitor]` is a table of settings.
                (_, Some(ValueRole::Lines)) if value.get_ref().is_table() => ValueRole::Public,
                // Without a role of its own, the key may be the node of a per-node value.
                (_, role) => role.unwrap_or(outer),
            };
            self.value(value, role);
        }
    }

    fn value(&mut self, value: &Spanned<DeValue<'_>>, role: ValueRole<'_>) {
        match (value.get_ref(), role) {
            (DeValue::Table(table), _) => self.table(table, role),
            // `[[program]]` is a list of tables.
            (DeValue::Array(all), ValueRole::Command | ValueRole::Arguments)
                if !all.iter().any(|one| one.get_ref().is_table()) =>
            {
                let words = all.iter().filter_map(|it| Some((it.get_ref().as_str()?, it.span())));
                let program = (role == ValueRole::Arguments).then_some(("", 0..0));
                self.command(program.into_iter().chain(words).collect());
            }
            (DeValue::Array(all), _) => all.iter().for_each(|one| self.value(one, role)),
            (DeValue::String(text), _) => self.string(text, role),
            (DeValue::Integer(number), ValueRole::Named(name)) => {
                self.finder.named(name, number.as_str());
            }
            _ => {}
        }
    }

    /// Searches the words of a command, each with the range of its quoted string.
    fn command(&mut self, words: Vec<(&str, Range<usize>)>) {
        let (words, places): (Vec<&str>, Vec<Range<usize>>) = words.into_iter().unzip();
        self.finder.command(&words);
        for ((word, shown), place) in words.iter().zip(Redacted::words(&words)).zip(places) {
            if *word != shown && self.text.get(place.clone()).is_some() {
                self.arguments.push(place.start + 1..place.end.saturating_sub(1));
            }
        }
    }

    fn string(&mut self, text: &str, role: ValueRole<'_>) {
        match role {
            ValueRole::Public if !text.contains("://") => {}
            ValueRole::Public | ValueRole::Url => self.finder.url(text),
            ValueRole::PrivateUrl => self.finder.private_url(text),
            ValueRole::Command | ValueRole::Lines => self.finder.line(text),
            ValueRole::Script => self.script(text),
            ValueRole::Arguments | ValueRole::Free => self.finder.text(text),
            ValueRole::Named(name) => self.finder.named(name, text),
        }
    }

    /// Searches `script::argument::…`, unless its name shows all arguments.
    fn script(&mut self, written: &str) {
        let start = written.split(['%', '/']).next().unwrap_or_default();
        let is_other = written.starts_with("ocf::") || start.parse::<Ipv6Addr>().is_ok();
        if !is_other && Redacted::script(written).to_string() != written {
            self.finder.arguments(written.split("::").skip(1));
        }
    }

    /// Searches a line of a file that is not valid TOML.
    fn line(&mut self, line: &str) {
        let line = line.trim();
        if line.starts_with('#') {
            return;
        }
        self.keywords(line);
        for word in line.split(is_gap) {
            match assignment(word) {
                _ if word.contains("::") && !word.contains("://") || word.contains(":://") => {
                    self.script(word);
                }
                // A variable of mon or Heartbeat.
                Some((name, value)) if !name.contains(char::is_lowercase) => {
                    self.finder.named(name, value);
                }
                _ => self.string(word, ValueRole::Public),
            }
        }
    }

    /// Searches what follows the first word of a line or block, and each word before a `=`.
    fn keywords(&mut self, line: &str) {
        let is_syntax = |c: char| c.is_whitespace() || "=[]{},".contains(c);
        let (mut rest, mut is_first) = (line, true);
        while let Some(end) = rest.find(is_syntax) {
            let (word, after) = rest.split_at(end);
            let is_assigned = after.trim_start().starts_with('=');
            // Heartbeat's `env` has only assignments.
            let is_keyword = is_assigned || is_first && word != "env";
            rest = after.trim_start_matches(is_syntax);
            is_first = after[..after.len() - rest.len()].contains('{');
            let first = || rest.split(is_gap).find(|word| !word.is_empty()).unwrap_or_default();
            match ValueRole::after(word).filter(|_| is_keyword) {
                Some(ValueRole::Url) => self.finder.url(first()),
                Some(ValueRole::PrivateUrl) => self.finder.private_url(first()),
                Some(ValueRole::Named(name)) if is_assigned => self.finder.named(name, first()),
                Some(ValueRole::Named(_)) | None => {}
                Some(ValueRole::Lines) => return self.finder.line(rest),
                Some(_) => return self.finder.text(rest),
            }
        }
    }
}
