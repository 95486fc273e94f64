//! The watchdog section of `latido check`.
use latido_config::{NodeConfig, format_duration};
use latido_platform::watchdog::{holder, known};
use std::path::Path;

/// Describes the configured watchdog and its state. `elsewhere` means that the configuration may
/// belong to another machine.
pub(super) fn summary(config: &NodeConfig, elsewhere: bool) -> String {
    let Some(watchdog) = &config.watchdog else { return String::new() };
    if let Some(pin) = &watchdog.gpio {
        return format!(
            "watchdog  a chip on pin {pin}: resets this machine {} after it was last fed\n",
            format_duration(watchdog.timeout)
        );
    }
    let device = &watchdog.device;
    let found = if elsewhere { String::new() } else { format!("; {}", found(device)) };
    format!(
        "watchdog  {}: resets this machine {} after it was last fed{found}\n",
        device.display(),
        format_duration(watchdog.timeout)
    )
}

/// Describes the device without opening it, which would arm it.
fn found(device: &Path) -> String {
    if !device.exists() {
        return "MISSING: load its driver".to_owned();
    }
    let known = known(device);
    let name = known.identity.unwrap_or_else(|| "present".to_owned());
    let held =
        holder(device).map(|holder| format!("; HELD by {holder}: run `latido watchdog setup`"));
    let nowayout =
        if known.nowayout == Some(true) { "; it cannot be stopped (nowayout)" } else { "" };
    format!("{name}{nowayout}{}", held.unwrap_or_default())
}
