//! The interface to systemd's units, through systemctl(1).
use crate::process::printed_by;
use std::borrow::Cow;
use std::path::Path;
use std::process::Command;
use std::time::Duration;

/// This directory exists if systemd is the running init system: sd_booted(3).
pub const BOOTED_DIR: &str = "/run/systemd/system";
/// How long the daemon waits for the answer to a query.
pub const QUERY_TIMEOUT: Duration = Duration::from_secs(2);
const PROGRAM: &str = "systemctl";

/// Whether systemd is the running init system.
pub fn is_running() -> bool {
    Path::new(BOOTED_DIR).exists()
}

/// The words of a `systemctl` command, to run on another machine or to store for a rollback.
pub fn command_line<'a>(arguments: &[&'a str]) -> Vec<&'a str> {
    [&[PROGRAM], arguments].concat()
}

/// A `systemctl` command, for a caller that supervises the process itself.
pub fn command(arguments: &[&str]) -> Command {
    let mut command = Command::new(PROGRAM);
    command.args(arguments);
    command
}

/// Runs `systemctl` and returns its output; `None` if it fails or times out.
pub fn run(arguments: &[&str], limit: Duration) -> Option<String> {
    printed_by(command(arguments), limit)
}

/// The `Key=value` lines of one unit.
#[derive(Debug, Default)]
pub struct UnitProperties(String);

impl UnitProperties {
    /// Wraps the output of `systemctl show`.
    pub fn of(lines: &str) -> UnitProperties {
        UnitProperties(lines.split_inclusive([' ', '=', '\n']).map(unquoted).collect())
    }

    /// The values of a key, without empty ones.
    pub fn values<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        let values = self.0.lines().filter_map(move |it| it.strip_prefix(key)?.strip_prefix('='));
        values.filter(|value| !value.is_empty())
    }

    /// The first of them; empty if there is none.
    pub fn value<'a>(&'a self, key: &'a str) -> &'a str {
        self.values(key).next().unwrap_or_default()
    }

    /// The items of a list.
    pub fn words<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.values(key).flat_map(str::split_whitespace)
    }
}

/// In a list, systemctl quotes a unit name that has an escape, and doubles its backslashes:
/// `"system-wg\\x2dquick.slice"`. It does not accept that form as an argument.
fn unquoted(word: &str) -> Cow<'_, str> {
    let (name, end) = word.split_at(word.trim_end().len());
    let is_name = |it: &&str| {
        it.contains(r"\\x")
            && it.chars().all(|c| c.is_ascii_alphanumeric() || r":-_.@\".contains(c))
    };
    match name.strip_prefix('"').and_then(|it| it.strip_suffix('"')).filter(is_name) {
        Some(name) => (name.replace(r"\\", r"\") + end).into(),
        None => word.into(),
    }
}

/// Queries these units. The result is empty if systemd does not answer.
pub fn show(properties: &str, units: &[&str]) -> Vec<UnitProperties> {
    let shown = printed_by(show_command(properties, units), QUERY_TIMEOUT).unwrap_or_default();
    shown.split_terminator("\n\n").map(UnitProperties::of).collect()
}

/// The command behind [`show`]. `properties` are separated by commas.
pub fn show_command(properties: &str, units: &[&str]) -> Command {
    command(&[&["show", &format!("--property={properties}"), "--"], units].concat())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn unit_names_in_a_list_lose_their_quotes() {
        for (printed, expected) in [
            ("a.service -.mount", &["a.service", "-.mount"][..]),
            (r#""system-wg\\x2dquick.slice""#, &[r"system-wg\x2dquick.slice"]),
            (
                r#"a.target "b\\x2dc.mount" d@e.service"#,
                &["a.target", r"b\x2dc.mount", "d@e.service"],
            ),
            // Older releases of systemd do not quote.
            (r"b\x2dc.mount", &[r"b\x2dc.mount"]),
            (r#""text" ""#, &[r#""text""#, r#"""#]),
        ] {
            let unit = UnitProperties::of(&format!("Requires={printed}\nId=x\n"));
            assert_eq!(Vec::from_iter(unit.words("Requires")), expected, "{printed}");
            assert_eq!(unit.value("Id"), "x");
        }
    }
}
