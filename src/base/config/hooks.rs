//! `[hooks]`: a program that runs on cluster events.
use super::write::entry;
use std::time::Duration;

/// The valid values of `events`.
pub const EVENTS: [&str; 14] = [
    "group-running",
    "group-stopped",
    "group-failed",
    "group-nowhere",
    "takeover",
    "switchover",
    "split-brain",
    "node-alive",
    "node-dead",
    "node-left",
    "link-up",
    "link-down",
    "fenced",
    "fence-failed",
];

/// The hook program and the events that trigger it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hooks {
    /// The program's path and arguments.
    pub program: Vec<String>,
    /// The time after which the program is killed.
    pub timeout: Duration,
    /// The events that trigger it; empty: all.
    pub events: Vec<String>,
}

impl Hooks {
    /// The default of `timeout`.
    pub(super) const TIMEOUT: Duration = Duration::from_secs(30);

    /// Serialises the table for `latido.toml`.
    pub(super) fn table(&self) -> String {
        entry("program", &self.program)
            .changed("timeout", self.timeout, Hooks::TIMEOUT)
            .list("events", &self.events)
            .under("[hooks]")
    }
}
