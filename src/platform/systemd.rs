//! The interface to systemd's units, through systemctl(1).
use crate::process::printed_by;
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
        UnitProperties(lines.to_owned())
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

/// Queries these units. The result is empty if systemd does not answer.
pub fn show(properties: &str, units: &[&str]) -> Vec<UnitProperties> {
    let shown = printed_by(show_command(properties, units), QUERY_TIMEOUT).unwrap_or_default();
    shown.split_terminator("\n\n").map(UnitProperties::of).collect()
}

/// The command behind [`show`]. `properties` are separated by commas.
pub fn show_command(properties: &str, units: &[&str]) -> Command {
    command(&[&["show", &format!("--property={properties}"), "--"], units].concat())
}
