//! The removal of secrets from a bug report.
//!
//! A text in the configuration is secret unless its key is known to be harmless, so a new key can
//! leak nothing. What is hidden there is also removed from the output of all commands.
use std::collections::BTreeSet;
use std::fs;
use std::path::Path;
use toml::{Table, Value};

const HIDDEN: &str = "<hidden>";
/// The keys whose values are shown.
const HARMLESS: &str = "address agent ca certificate compose dead device dns drbd ethernet events \
    every exclude failback failback_delay fstype gateway group host hosts initial_dead interface \
    interval listen method mode mount name names needs node nodes ocf on paths peers ping prefer \
    process protocol provider rule scheduler script serial servers service settle size smtp \
    source start_timeout stop_failure stop_timeout tcp timeout type udp volume warn when_unsure \
    witness";
/// The tables in which the user chooses the keys.
const FREE_TABLES: [&str; 5] = ["env", "environment", "headers", "options", "params"];
/// Minimum length of a secret's part that is hidden by itself; shorter ones may be ordinary words.
const PART_MIN: usize = 6;
const FILE_MAX: u64 = 64 << 10;

/// What the key of a value says about it.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Secrecy {
    Harmless,
    /// The name of a file whose content is secret.
    SecretFile,
    /// Texts are secret, and numbers are not.
    Unknown,
    Secret,
}

impl Secrecy {
    fn of(self, key: &str) -> Secrecy {
        let names_a_secret = ["pass", "secret", "token"].iter().any(|it| key.contains(it));
        match key {
            _ if self == Secrecy::Secret || FREE_TABLES.contains(&key) => Secrecy::Secret,
            "file" | "keys" | "users" | "password_file" | "secret_file" | "params_file" => {
                Secrecy::SecretFile
            }
            _ if names_a_secret => Secrecy::Secret,
            _ if HARMLESS.split(' ').any(|it| it == key) => Secrecy::Harmless,
            _ => Secrecy::Unknown,
        }
    }
}

/// The secrets of a machine.
#[derive(Default)]
pub(super) struct Redactor {
    secrets: BTreeSet<String>,
    /// The words of harmless values.
    public: BTreeSet<String>,
    /// The names of the nodes, which are the keys of per-node values.
    nodes: Vec<Value>,
}

fn parts(text: &str) -> impl Iterator<Item = &str> {
    text.split(|c: char| c.is_whitespace() || "\"'=:/?&@,;".contains(c))
}

impl Redactor {
    /// Learns the secrets of a TOML file in `dir`, and returns its settings without them.
    pub(super) fn configuration(&mut self, text: &str, dir: &Path) -> String {
        let Ok(table) = text.parse::<Table>() else {
            for (_, values) in text.lines().filter_map(|line| line.split_once('=')) {
                for value in values.split(['"', '\'']) {
                    self.learn(value);
                    self.learn_file(&dir.join(value));
                }
            }
            return "omitted, because it is not valid TOML".to_owned();
        };
        let nodes = table.get("cluster").and_then(|it| it.get("nodes")?.as_array());
        self.nodes = nodes.cloned().unwrap_or_default();
        let mut lines = String::new();
        self.list("", &Value::Table(table), (Secrecy::Unknown, dir), &mut lines);
        without_url_secrets(&lines)
    }

    fn list(
        &mut self,
        path: &str,
        value: &Value,
        (secrecy, dir): (Secrecy, &Path),
        out: &mut String,
    ) {
        let text = match value {
            Value::Table(table) => {
                for (key, value) in table {
                    let is_node = self.nodes.iter().any(|node| node.as_str() == Some(key));
                    let secrecy = if is_node { secrecy } else { secrecy.of(key) };
                    self.list(&format!("{path}.{key}"), value, (secrecy, dir), out);
                }
                return;
            }
            Value::Array(all) => {
                for (index, value) in all.iter().enumerate() {
                    self.list(&format!("{path}[{index}]"), value, (secrecy, dir), out);
                }
                return;
            }
            Value::String(text) => text.clone(),
            Value::Integer(number) => number.to_string(),
            Value::Float(number) => number.to_string(),
            Value::Boolean(flag) => flag.to_string(),
            Value::Datetime(time) => time.to_string(),
        };
        let is_shown = match secrecy {
            Secrecy::Harmless => true,
            // Show the value only if it names an existing file: it may be the password itself.
            Secrecy::SecretFile => self.learn_file(&dir.join(&text)),
            Secrecy::Unknown => !value.is_str(),
            Secrecy::Secret => value.is_bool(),
        };
        match is_shown {
            true => self.public.extend(parts(&text).map(String::from)),
            false => self.learn(&text),
        }
        let shown = if is_shown { &text } else { HIDDEN };
        *out += &format!("{} = {shown}\n", path.trim_start_matches('.'));
    }

    fn learn(&mut self, secret: &str) {
        let secret = secret.trim();
        let words = secret.split_whitespace().chain(parts(secret));
        let whole = Some(secret).filter(|it| it.len() > 2 && it.contains(char::is_alphanumeric));
        for text in words.filter(|part| part.len() >= PART_MIN).chain(whole) {
            let json = serde_json::Value::from(text).to_string();
            self.secrets.extend([text, &json[1..json.len() - 1]].map(String::from));
        }
    }

    /// Learns the lines of a file as secrets, and returns whether it exists.
    pub(super) fn learn_file(&mut self, path: &Path) -> bool {
        if path.metadata().is_ok_and(|it| it.is_file() && it.len() <= FILE_MAX) {
            let bytes = fs::read(path).unwrap_or_default();
            let text = String::from_utf8_lossy(&bytes);
            text.lines().filter(|line| !line.starts_with("# ")).for_each(|line| self.learn(line));
        }
        path.exists()
    }

    /// A command's output without secrets.
    pub(super) fn clean(&self, output: &str) -> String {
        // URLs first: they are no longer recognisable once a part of them is hidden.
        let mut text: String = without_url_secrets(output).lines().map(without_quotation).collect();
        let mut secrets: Vec<&String> = self.secrets.difference(&self.public).collect();
        secrets.sort_by_key(|secret| std::cmp::Reverse(secret.len()));
        for secret in secrets {
            text = text.replace(secret, HIDDEN);
        }
        text
    }
}

/// Hides what a diagnostic quotes from a file, which may have been corrected since: a line after
/// its number (`12 | key = "value"`), or a value in backticks.
fn without_quotation(line: &str) -> String {
    let is_diagnostic =
        ["error: ", "warning: ", "help: ", ".toml:"].iter().any(|it| line.contains(it));
    match line.split_once(" | ") {
        Some((head, _)) if head.ends_with(|c: char| c.is_ascii_digit()) => {
            format!("{head} | {HIDDEN}\n")
        }
        _ if is_diagnostic => {
            let spans = line.split('`').enumerate().map(|(index, span)| {
                let is_value = index % 2 == 1 && span.contains(['/', '=', '#', '@']);
                if is_value { HIDDEN } else { span }
            });
            spans.collect::<Vec<_>>().join("`") + "\n"
        }
        _ => format!("{line}\n"),
    }
}

/// Reduces each URL to its scheme, host and port.
fn without_url_secrets(mut text: &str) -> String {
    let mut clean = String::new();
    while let Some((before, rest)) = text.split_once("://") {
        let url;
        (url, text) = rest.split_at(rest.find([' ', '\n', '"', '`']).unwrap_or(rest.len()));
        let (authority, path) = url.split_at(url.find(['/', '?', '#']).unwrap_or(url.len()));
        // Hide the host if the path has an `@`: both may be part of a password that contains a `/`.
        let host = authority.rsplit('@').next().filter(|_| !path.contains('@')).unwrap_or(HIDDEN);
        let path = if path.len() > 1 { &format!("/{HIDDEN}") } else { path };
        clean += &format!("{before}://{host}{path}");
    }
    clean + text
}

#[cfg(test)]
mod tests {
    use super::*;
    use latido_testing::TempDir;

    const CONFIG: &str = r#"
        cluster = { name = "shop", nodes = ["pi", "laptop"] } # was SECRET0
        link = [{ interface = { pi = "eth0", laptop = "eno1" }, port = 694 }]
        fence = [{ options = { name = "SECRET1", pin = 987654 } }]
        notify = [{ webhook = "https://ana:SECRET2@ntfy.sh/SECRET3", secret_file = "token" }]
        group = [{ run = ["db", "--password=SECRET4"], key_of_a_later_release = "a\"SECRET5" }]
        ddns = [{ password_file = "SECRET6" }]
    "#;
    const LOG: &str = "pi: SECRET1 987654 SECRET2 SECRET3 -pSECRET4 a\\\"SECRET5 SECRET6 SECRET7\n\
        2 | cluster = 1 # was SECRET0\nhttp://ana:SECRET8@nas:80/SECRET9 http://a:SECRET/x@nas\n\
        error: `nas/SECRET_A` is not a valid URL\nwarning: the fragment `#SECRET_B` is not sent\n";

    #[test]
    fn secrets_leave_the_configuration_and_the_log() {
        let dir = TempDir::new();
        fs::write(dir.join("token"), "SECRET7\n").expect("written");
        for (config, kept) in [
            (CONFIG.to_owned(), "link[0].interface.pi = eth0\nlink[0].port = 694\n"),
            (format!("{CONFIG}[unfinished"), "http://nas:80/"),
        ] {
            let mut redactor = Redactor::default();
            let text = redactor.configuration(&config, &dir) + &redactor.clean(LOG);
            assert!(!text.contains("SECRET") && !text.contains("987654"), "{text}");
            assert!(text.contains(kept), "{text}");
        }
    }
}
