//! Ordered stopping of a group's units, even during a system shutdown.
//!
//! systemd would stop them all in parallel with Latido. So each service gets a transient unit that
//! is ordered after it, and whose stop lasts until Latido has stopped. An `After=` on Latido's own
//! unit would need a `daemon-reload`, and could make a cycle.
use super::SystemdService;
use latido_platform::process::printed_by;
use latido_platform::process_list::control_group_names;
use latido_platform::systemd::{QUERY_TIMEOUT, show};
use std::process::Command;

/// Makes systemd's stop of a service wait for Latido's. Returns false if systemd refuses.
///
/// It also keeps the unit loaded, so that systemd remembers how its start has ended.
pub(crate) fn hold_at_shutdown(unit: &str) -> bool {
    let groups = control_group_names(std::process::id().cast_signed(), "/system.slice/");
    let Some(own) = groups.iter().find(|name| name.ends_with(".service")) else { return true };
    let stem = unit.trim_end_matches(".service").replace('@', "-");
    let holder = format!("latido-stops-{stem}.service");
    if show("ActiveState", &[&holder]).iter().any(|it| it.value("ActiveState") == "active") {
        return true;
    }
    let Some(service) = SystemdService::query(unit) else { return false };
    let properties = [
        format!("Description=Latido stops {unit} at a shutdown"),
        format!("After={}", service.names().join(" ")),
        format!(
            "ExecStop=-/bin/sh -c 'systemctl is-system-running | grep -qx stopping \
             && systemctl stop --job-mode=ignore-dependencies -- {own}'"
        ),
        // No timeout here: that of Latido's own unit applies.
        "TimeoutStopSec=infinity".to_owned(),
    ];
    let mut command = Command::new("systemd-run");
    command.args(["--quiet", "--no-block", "--collect", "--remain-after-exit", "--unit", &holder]);
    command.args(properties.map(|it| format!("--property={it}"))).arg("true");
    printed_by(command, QUERY_TIMEOUT).is_some()
}
