//! The state of systemd units, from the properties that `systemctl show` prints.
mod init_script;
mod service;
mod shutdown;

pub(super) use init_script::unit_of_script;
pub(super) use service::{ServiceHistory, SystemdService, UnitState};
pub(super) use shutdown::{hold_at_shutdown, stop_command};

use super::script::LOOK_UP;
use latido_platform::process::printed_by;
use std::process::Command;

/// The `Key=value` lines of one unit.
#[derive(Debug, Default)]
pub(super) struct UnitProperties(String);

impl UnitProperties {
    pub(super) fn of(lines: &str) -> UnitProperties {
        UnitProperties(lines.to_owned())
    }

    /// The values of a key, without empty ones.
    pub(super) fn values<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        let values = self.0.lines().filter_map(move |it| it.strip_prefix(key)?.strip_prefix('='));
        values.filter(|value| !value.is_empty())
    }

    /// The first of them; empty if there is none.
    pub(super) fn value<'a>(&'a self, key: &'a str) -> &'a str {
        self.values(key).next().unwrap_or_default()
    }

    /// The items of a list.
    pub(super) fn words<'a>(&'a self, key: &'a str) -> impl Iterator<Item = &'a str> {
        self.values(key).flat_map(str::split_whitespace)
    }
}

/// Queries these units. The result is empty if systemd does not answer.
pub(super) fn show(properties: &str, units: &[&str]) -> Vec<UnitProperties> {
    let shown = printed_by(show_command(properties, units), LOOK_UP).unwrap_or_default();
    shown.split_terminator("\n\n").map(UnitProperties::of).collect()
}

fn show_command(properties: &str, units: &[&str]) -> Command {
    let mut command = Command::new("systemctl");
    command.args(["show", &format!("--property={properties}"), "--"]).args(units);
    command
}
