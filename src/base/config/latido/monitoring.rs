//! The monitoring keys of a resource, and their defaults under `[resources]`.
use super::table::{TomlTable, keys_of};
use crate::diagnostic::Diagnostics;
use crate::suggest::did_you_mean;
use crate::{Monitoring, OnFailure, Stray};
use std::time::Duration;
use toml::de::DeValue;

/// All monitoring keys.
pub(super) const KEYS: [&str; 8] = [
    "monitor",
    "monitor_timeout",
    "restarts",
    "restart_window",
    "failure_timeout",
    "on_failure",
    "stray",
    "kill_timeout",
];

/// Longest and shortest monitoring interval.
const DAY: Duration = Duration::from_secs(86_400);
const SHORTEST: Duration = Duration::from_millis(100);

/// The defaults for all resources.
pub(super) fn usual(document: &TomlTable, report: &mut Diagnostics) -> Monitoring {
    let Some(table) = document.table("resources", "[resources]", report) else {
        return Monitoring::default();
    };
    table.only(keys_of("[resources]"), report);
    read(&table, &Monitoring::default(), report)
}

/// Reads the keys of `table`; missing ones are taken from `usual`.
pub(super) fn read(table: &TomlTable, usual: &Monitoring, report: &mut Diagnostics) -> Monitoring {
    let mut monitoring = usual.clone();
    if let Some(value) = table.value("monitor") {
        monitoring.every = match value.value {
            DeValue::Boolean(false) => None,
            DeValue::Boolean(true) => usual.every.or(Monitoring::default().every),
            _ => span(table, "monitor", SHORTEST, report).or(usual.every),
        };
    }
    for (key, shortest, place) in [
        ("monitor_timeout", SHORTEST, &mut monitoring.timeout),
        ("restart_window", Duration::from_secs(1), &mut monitoring.window),
        ("failure_timeout", Duration::from_secs(1), &mut monitoring.failure_timeout),
    ] {
        *place = span(table, key, shortest, report).unwrap_or(*place);
    }
    let kill = span(table, "kill_timeout", Duration::from_millis(10), report);
    monitoring.kill_timeout = kill.or(monitoring.kill_timeout);
    if let Some(restarts) = table.integer("restarts", 0..=1000, report) {
        monitoring.restarts = restarts;
    }
    if let Some(word) = table.string("on_failure", report) {
        match word.value.as_str() {
            "restart" => monitoring.on_failure = OnFailure::Restart,
            "report" => monitoring.on_failure = OnFailure::Report,
            other => {
                let fix = "\"restart\" (and move the group) or \"report\" (only notify)";
                let fix = did_you_mean(other, &["restart", "report"], fix);
                report.error(word.at, format!("on_failure cannot be \"{other}\""), fix);
            }
        }
    }
    if let Some(word) = table.string("stray", report) {
        match word.value.as_str() {
            "report" => monitoring.stray = Stray::Report,
            "stop" => monitoring.stray = Stray::Stop,
            other => {
                let fix = "\"report\" (show it in `latido status`) or \"stop\" (stop it)";
                let fix = did_you_mean(other, &["report", "stop"], fix);
                report.error(word.at, format!("stray cannot be \"{other}\""), fix);
            }
        }
    }
    monitoring
}

fn span<'a>(
    table: &TomlTable<'a>,
    key: &'a str,
    shortest: Duration,
    report: &mut Diagnostics,
) -> Option<Duration> {
    let span = table.duration(key, report)?;
    if span.value < shortest || span.value > DAY {
        let least = crate::format_duration(shortest);
        report.error(span.at, format!("`{key}` is out of range"), format!("from {least} to 24h"));
    }
    Some(span.value)
}
