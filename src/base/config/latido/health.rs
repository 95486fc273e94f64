//! The reader of `[health]`.
use super::table::{TomlTable, keys_of};
use crate::HealthLimits;
use crate::diagnostic::Diagnostics;
use std::time::Duration;
use toml::de::DeValue;

/// The minimum value of `lasts` and `recovers`.
const SHORTEST: Duration = Duration::from_secs(1);

/// Reads `[health]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Option<HealthLimits> {
    let table = document.table("health", "[health]", report)?;
    table.only(keys_of("[health]"), report);
    let mut health = HealthLimits::default();
    health.temperature = number(&table, "temperature", 30..=150, health.temperature, report);
    health.usual_temperature = table.value("temperature").is_none();
    health.disk_errors = number(&table, "disk_errors", 1..=1_000_000, health.disk_errors, report);
    health.under_voltage = table.boolean("under_voltage", report).unwrap_or(health.under_voltage);
    health.throttled = table.boolean("throttled", report).unwrap_or(health.throttled);
    if let Some(paths) = table.strings("writable", report) {
        for path in paths.iter().filter(|path| !path.value.starts_with('/')) {
            let message = format!("`{}` is not an absolute path", path.value);
            report.error(path.at, message, "start it with `/`");
        }
        health.writable = paths.into_iter().map(|path| path.value).collect();
    }
    for (key, span) in [("lasts", &mut health.lasts), ("recovers", &mut health.recovers)] {
        let Some(written) = table.duration(key, report) else { continue };
        if written.value < SHORTEST {
            report.error(written.at, format!("`{key}` is out of range"), "1s or more");
        }
        *span = written.value;
    }
    Some(health)
}

/// Reads a limit, which is a number or `false` to disable the limit.
fn number<'a>(
    table: &TomlTable<'a>,
    key: &'a str,
    range: std::ops::RangeInclusive<u32>,
    default: Option<u32>,
    report: &mut Diagnostics,
) -> Option<u32> {
    let Some(value) = table.value(key) else { return default };
    match value.value {
        DeValue::Boolean(false) => None,
        _ => table.integer(key, range, report).or(default),
    }
}
