//! `[hooks]`: a program that is called when something happens.
use super::write::entry;
use std::time::Duration;

/// What a hook can be called for, as `events` names it.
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

/// What is called when something happens, and when.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Hooks {
    /// Its path and its arguments.
    pub program: Vec<String>,
    /// It is killed after so long.
    pub timeout: Duration,
    /// Which events; empty: all.
    pub events: Vec<String>,
}

impl Hooks {
    /// How long a program may take unless written.
    pub(super) const TIMEOUT: Duration = Duration::from_secs(30);

    /// The table as `latido.toml` has it.
    pub(super) fn table(&self) -> String {
        entry("program", &self.program)
            .changed("timeout", self.timeout, Hooks::TIMEOUT)
            .list("events", &self.events)
            .under("[hooks]")
    }
}
