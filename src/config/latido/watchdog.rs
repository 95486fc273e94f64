//! `[watchdog]`.
use super::super::diagnostic::Diagnostics;
use super::super::watchdog::{RawWatchdog, WatchdogConfig};
use super::panel;
use super::table::{TomlTable, keys_of};

/// Reads `[watchdog]`.
pub(super) fn read(document: &TomlTable, report: &mut Diagnostics) -> Option<RawWatchdog> {
    let table = document.table("watchdog", "[watchdog]", report)?;
    table.only(keys_of("[watchdog]"), report);
    let mut watchdog = WatchdogConfig::default();
    if let Some(device) = table.string("device", report) {
        if !device.value.starts_with('/') {
            let message = format!("`{}` is not a full path", device.value);
            report.error(device.at, message, "such as \"/dev/watchdog0\"");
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
            let (message, cure) = match key {
                "enable" => (
                    "`enable` belongs to a chip on a pin".to_owned(),
                    "name the chip's pin as `gpio`, or remove it",
                ),
                _ => (format!("`{key}` means nothing for a chip on a pin"), "remove it"),
            };
            report.error(table.at(key), message, cure);
        }
    }
    if watchdog.gpio.is_some() && !table.has("timeout") {
        let message = "nothing says how soon this chip resets the machine, and it cannot be asked";
        let cure = "add `timeout`: the longest time that the chip's data sheet gives";
        report.error(table.at, message, cure);
    }
    if let Some(timeout) = table.duration("timeout", report) {
        watchdog.timeout = timeout.value;
    }
    watchdog.pretimeout = table.duration("pretimeout", report).map(|span| span.value);
    Some(RawWatchdog { at: table.at, watchdog })
}
