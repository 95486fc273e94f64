//! The reader of `[hooks]`.
use super::table::{TomlTable, keys_of};
use crate::Hooks;
use crate::diagnostic::Diagnostics;
use crate::hooks::EVENTS;
use crate::suggest::did_you_mean;
use std::time::Duration;
use toml::de::DeValue;

/// Reads `[hooks]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Option<Hooks> {
    let table = document.table("hooks", "[hooks]", report)?;
    table.only(keys_of("[hooks]"), report);
    let program = match table.value("program").map(|value| value.value) {
        Some(DeValue::String(_)) => table.string("program", report).into_iter().collect(),
        _ => table.strings("program", report).unwrap_or_default(),
    };
    if !program.first().is_some_and(|program| program.value.starts_with('/')) {
        let fix = "for example `program = \"/etc/latido/hook\"`";
        report.error(table.at("program"), "the absolute path of a program is required", fix);
        return None;
    }
    let mut timeout = Hooks::TIMEOUT;
    if let Some(written) = table.duration("timeout", report) {
        if written.value.is_zero() || written.value > Duration::from_secs(3600) {
            report.error(written.at, "`timeout` is out of range", "from 1ms to 1h");
        }
        timeout = written.value;
    }
    let events = table.strings("events", report).unwrap_or_default();
    for event in events.iter().filter(|event| !EVENTS.contains(&event.value.as_str())) {
        let others = format!("one of {}", EVENTS.join(", "));
        let fix = did_you_mean(&event.value, &EVENTS, &others);
        report.error(event.at, format!("unknown event \"{}\"", event.value), fix);
    }
    Some(Hooks {
        program: program.into_iter().map(|word| word.value).collect(),
        timeout,
        events: events.into_iter().map(|event| event.value).collect(),
    })
}
