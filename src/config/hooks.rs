//! `[hooks]`: a program that is called when something happens.
use super::format_duration;
use super::migrate::quote;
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
        let list = |words: &[String]| {
            let words: Vec<String> = words.iter().map(|word| quote(word)).collect();
            format!("[{}]", words.join(", "))
        };
        let mut text = format!("\n[hooks]\nprogram = {}\n", list(&self.program));
        if self.timeout != Hooks::TIMEOUT {
            text.push_str(&format!("timeout = \"{}\"\n", format_duration(self.timeout)));
        }
        if !self.events.is_empty() {
            text.push_str(&format!("events = {}\n", list(&self.events)));
        }
        text
    }
}
