//! The reader of `[watchdog]`.
use super::panel;
use super::table::{TomlTable, keys_of};
use crate::diagnostic::Diagnostics;
use crate::watchdog::{RawWatchdog, WatchdogConfig};

/// Reads `[watchdog]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Option<RawWatchdog> {
    let table = document.table("watchdog", "[watchdog]", report)?;
    table.only(keys_of("[watchdog]"), report);
    let mut watchdog = WatchdogConfig::default();
    if let Some(device) = table.string("device", report) {
        if !device.value.starts_with('/') {
            let message = format!("`{}` is not an absolute path", device.value);
            report.error(device.at, message, "for example \"/dev/watchdog0\"");
        }
        watchdog.device = device.value.into();
    }
    watchdog.gpio = panel::pin(&table, "gpio", report);
    watchdog.enable = panel::pin(&table, "enable", report);
    for (key, allowed) in [
        ("device", watchdog.gpio.is_none()),
        ("pretimeout", watchdog.gpio.is_none()),
        ("enable", watchdog.gpio.is_some()),
    ] {
        if table.has(key) && !allowed {
            let (message, fix) = match key {
                "enable" => (
                    "`enable` requires a GPIO watchdog".to_owned(),
                    "set `gpio` to the chip's pin, or remove `enable`",
                ),
                _ => (format!("`{key}` does not apply to a GPIO watchdog"), "remove it"),
            };
            report.error(table.at(key), message, fix);
        }
    }
    if watchdog.gpio.is_some() && !table.has("timeout") {
        let message = "`timeout` is required: it cannot be read from a GPIO watchdog";
        let fix = "add `timeout`: the maximum in the chip's data sheet";
        report.error(table.at, message, fix);
    }
    if let Some(timeout) = table.duration("timeout", report) {
        watchdog.timeout = timeout.value;
    }
    watchdog.pretimeout = table.duration("pretimeout", report).map(|span| span.value);
    Some(RawWatchdog { at: table.at, watchdog })
}
