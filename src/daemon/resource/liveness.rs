//! The decision whether a resource that should be running has failed.
use latido_platform::backoff::Backoff;
use std::time::Duration;

/// The pause before a bad status is checked again: somebody may be restarting the service.
pub(super) const CONFIRM: Duration = Duration::from_millis(150);
/// A process started by an init script must live this long to count as a daemon.
pub(super) const DAEMON_AGE: Duration = Duration::from_secs(5);
/// The number of bad statuses after a script's first start before its status is ignored.
const FIRST_START_TRIES: u32 = 8;
/// The number of bad statuses after a restart before the restart counts as failed.
const RESTART_TRIES: u32 = 6;
const PAUSES: Backoff = Backoff::millis(50, 6400);
/// Polling interval for a unit that is starting.
const STARTING_POLL: Duration = Duration::from_millis(500);

/// Where a status comes from.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum StatusSource {
    /// A foreground program, which is our own child, or containers.
    Program,
    Systemd,
    Agent,
    /// A script's `status` action. Old scripts may never report "running".
    Script,
    /// A script that starts a daemon: without a process, the service is down.
    DaemonScript,
    /// The processes of a script that has no `status` action.
    Processes,
}

/// The newest status.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum LastStatus {
    Runs,
    /// It is starting, and still has time.
    Starting,
    Down,
    /// The query has failed or timed out.
    Missing,
}

/// When a status has last reported "running".
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum SeenRunning {
    /// Not since its group was started here.
    #[default]
    Never,
    BeforeStart,
    SinceStart,
}

/// The earlier statuses.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(super) struct StatusRecord {
    pub(super) seen: SeenRunning,
    /// Consecutive bad statuses since the last start.
    pub(super) bad: u32,
}

impl StatusRecord {
    /// Whether the status is unusable, because it has never reported "running".
    pub(super) fn is_useless(self) -> bool {
        self.seen == SeenRunning::Never && self.bad >= FIRST_START_TRIES
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Liveness {
    Running,
    /// It may be starting: ask again after this time.
    Starting(Duration),
    Failed,
    Unknown,
}

/// Decides whether a resource has failed. For a unit, `has_processes` means that all processes of
/// its last good status still exist; for a script, that it has any process.
pub(super) fn evaluate(
    source: StatusSource,
    status: LastStatus,
    record: StatusRecord,
    has_processes: bool,
) -> Liveness {
    use StatusSource::{Agent, DaemonScript, Processes, Program, Script, Systemd};
    // The missing processes confirm the status, even if it has never reported "running".
    let has_died = source == DaemonScript && status == LastStatus::Down && !has_processes;
    let tries = match (source, record.seen) {
        (Program | Processes, _) | (_, SeenRunning::SinceStart) => 0,
        (Systemd, _) if status != LastStatus::Missing => 0,
        (_, SeenRunning::Never) if !has_died => FIRST_START_TRIES,
        _ => RESTART_TRIES,
    };
    match (status, source) {
        (LastStatus::Runs, _) => Liveness::Running,
        (LastStatus::Starting, _) => Liveness::Starting(STARTING_POLL),
        // Without a status, trust the processes: systemd does not answer during its own upgrade.
        (LastStatus::Missing, Systemd) if has_processes => Liveness::Running,
        // A busy machine can miss the query's timeout while its containers serve.
        (LastStatus::Missing, Program) if has_processes => Liveness::Unknown,
        _ if record.bad < tries => Liveness::Starting(PAUSES.nth(record.bad)),
        (_, Agent | Script | DaemonScript) if record.is_useless() && !has_died => Liveness::Unknown,
        (_, Systemd | Script | DaemonScript | Processes) if record.bad == tries => {
            Liveness::Starting(CONFIRM)
        }
        _ => Liveness::Failed,
    }
}

#[cfg(test)]
mod tests {
    use super::LastStatus::{Down, Missing, Runs};
    use super::Liveness::*;
    use super::SeenRunning::*;
    use super::StatusSource::*;
    use super::*;

    #[test]
    fn what_follows_from_a_status() {
        for (source, status, seen, bad, has_processes, expected) in [
            (Script, Runs, Never, 9, false, Running),
            (Program, Down, Never, 0, false, Failed),
            (Program, Missing, SinceStart, 3, true, Unknown),
            (Program, Missing, SinceStart, 0, false, Failed),
            // systemd's status is trusted from the start.
            (Systemd, Down, Never, 0, false, Starting(CONFIRM)),
            (Systemd, Down, Never, 1, false, Failed),
            (Systemd, Down, Never, 20, false, Failed),
            (Systemd, Down, SinceStart, 1, true, Failed),
            (Systemd, LastStatus::Starting, SinceStart, 1, false, Starting(STARTING_POLL)),
            (Systemd, Missing, SinceStart, 1, true, Running),
            (Systemd, Missing, SinceStart, 1, false, Failed),
            (Systemd, Missing, Never, 1, false, Starting(PAUSES.nth(1))),
            (Systemd, Missing, Never, 9, false, Failed),
            (Processes, Down, SinceStart, 1, false, Failed),
            (Processes, Down, Never, 0, false, Starting(CONFIRM)),
            (Processes, Down, Never, 1, false, Failed),
            // A script's status is trusted only after it has reported "running".
            (Script, Down, Never, 0, false, Starting(PAUSES.first)),
            (Script, Down, Never, 8, false, Unknown),
            (Script, Down, BeforeStart, 5, false, Starting(PAUSES.nth(5))),
            (Script, Down, BeforeStart, 7, false, Failed),
            (Script, Down, SinceStart, 0, false, Starting(CONFIRM)),
            (Script, Missing, SinceStart, 1, true, Failed),
            // It is also trusted if the script's daemon has no process.
            (DaemonScript, Down, Never, 0, false, Starting(PAUSES.first)),
            (DaemonScript, Down, Never, 7, false, Failed),
            (DaemonScript, Down, Never, 50, false, Failed),
            (DaemonScript, Down, Never, 50, true, Unknown),
            (DaemonScript, Missing, Never, 50, false, Unknown),
            (Agent, Down, SinceStart, 0, true, Failed),
        ] {
            let found = evaluate(source, status, StatusRecord { seen, bad }, has_processes);
            assert_eq!(found, expected, "{source:?} {status:?} {seen:?} {bad} {has_processes}");
        }
    }
}
