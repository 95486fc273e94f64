//! The queue of systemd's jobs: starts that wait for a target, and a reboot.
use crate::systemd::{self, QUERY_TIMEOUT};
use latido_messages::{Message, msg};
use std::time::Duration;

/// A start that takes longer than this may be waiting for a systemd target.
pub const QUEUED_START: Duration = Duration::from_millis(300);
/// Targets that provide nothing, and only wait: for every configured port, or for the Internet.
pub const WAITING_TARGETS: [&str; 2] = ["network-online.target", "time-sync.target"];

/// Marks the pending `WAITING_TARGETS` as reached if the start of `unit` (`None`: of any service)
/// is queued. Returns a warning for each.
pub fn end_waits(unit: Option<&str>) -> Vec<Message> {
    if !systemd::is_running() {
        return Vec::new();
    }
    let jobs = systemctl(&["list-jobs", "--no-legend", "--plain", "--full"]);
    let queued = || {
        jobs.lines().filter_map(|job| match job.split_whitespace().collect::<Vec<_>>()[..] {
            [_, name, "start", "waiting"] => Some(name),
            _ => None,
        })
    };
    let wanted = unit.map(|unit| full_name(unit.to_owned()));
    let is_wanted =
        |name: &&str| wanted.as_ref().map_or(name.ends_with(".service"), |it| it == name);
    let Some(unit) = queued().find(is_wanted) else { return Vec::new() };
    let end = |target| {
        systemctl(&["start", "--no-block", "--job-mode=ignore-dependencies", "--", target]);
        msg!(service_wait_ended, unit, target)
    };
    queued().filter(|name| WAITING_TARGETS.contains(name)).map(end).collect()
}

/// The unit's full name. Like systemctl(1), appends `.service` if it has no unit type.
pub fn full_name(unit: String) -> String {
    const TYPES: [&str; 7] = ["service", "socket", "target", "mount", "automount", "timer", "path"];
    let has_type = unit.rsplit_once('.').is_some_and(|(_, ending)| TYPES.contains(&ending));
    if has_type { unit } else { unit + ".service" }
}

/// Whether the machine is shutting down to boot again at once.
pub fn is_rebooting() -> bool {
    if !systemd::is_running() {
        // SysV init keeps the runlevel in this file.
        return std::fs::read_to_string("/run/runlevel").is_ok_and(|level| level.trim() == "6");
    }
    let jobs = systemctl(&["list-jobs", "--no-legend", "--plain", "--full"]);
    let targets = ["reboot.target", "kexec.target", "soft-reboot.target"];
    jobs.split_whitespace().any(|word| targets.contains(&word))
}

/// Runs `systemctl` and returns its output. A failure is ignored; the next inspection finds the
/// unit unchanged.
pub fn systemctl(arguments: &[&str]) -> String {
    systemd::run(arguments, QUERY_TIMEOUT).unwrap_or_default()
}
