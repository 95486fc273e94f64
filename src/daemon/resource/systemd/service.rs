//! The state of a service, from the properties of its unit and of the units that it consists of.
use crate::liveness::DAEMON_AGE;
use crate::script::{controls_daemon, knows_status};
use latido_messages::{Message, msg, printable};
use latido_platform::process::printed_by;
use latido_platform::process_tree::Family;
use latido_platform::systemd::{QUERY_TIMEOUT, UnitProperties, show, show_command};
use rustix::time::{ClockId, clock_gettime};
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

const PROPERTIES: &str = "Id,Type,RemainAfterExit,ActiveState,SubState,Result,ExecMainStatus,\
                          NRestarts,ConditionResult,ConditionTimestampMonotonic,TriggeredBy,\
                          ConsistsOf,ControlGroup,InvocationID,Job,SourcePath,\
                          InactiveExitTimestampMonotonic";
/// This many restarts by systemd within this time count as a crash loop.
const CRASH_LOOP: (u32, Duration) = (3, Duration::from_secs(60));
/// How much of a unit's journal is quoted, in characters.
const QUOTE_MAX: usize = 400;
/// The pause before each query of the journal. On a busy machine, journald is behind.
const JOURNAL_PAUSES_MS: [u64; 3] = [0, 100, 200];

/// systemd's state of a service that should be running.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum UnitState {
    /// Includes a completed one-shot unit, and an idle unit whose socket is listening.
    Running,
    /// It is starting or restarting.
    Starting,
    Down,
}

/// A unit with the units that decide whether it serves.
#[derive(Debug)]
pub(crate) struct SystemdService {
    /// The unit itself, and then its parts. Debian's `postfix` and `postgresql` run nothing
    /// themselves.
    units: Vec<UnitProperties>,
    /// The sockets, timers and paths that are active and would start one of them.
    triggers: Vec<String>,
}

impl SystemdService {
    /// The command whose output [`SystemdService::from_output`] takes.
    pub(crate) fn command(unit: &str) -> Command {
        show_command(PROPERTIES, &[unit])
    }

    /// `None`: systemd does not answer.
    pub(crate) fn query(unit: &str) -> Option<SystemdService> {
        SystemdService::from_output(
            printed_by(SystemdService::command(unit), QUERY_TIMEOUT)?.as_bytes(),
        )
    }

    /// Queries the related units too, if there are any. `None`: systemd does not answer.
    pub(crate) fn from_output(printed: &[u8]) -> Option<SystemdService> {
        let unit = UnitProperties::of(&String::from_utf8_lossy(printed));
        unit.values("ActiveState").next()?;
        let mut units = parts_of(&unit)?;
        units.insert(0, unit);
        let idle = units.iter().filter(|unit| !is_live(unit));
        let triggers: Vec<&str> = idle.flat_map(|unit| unit.words("TriggeredBy")).collect();
        let triggers = show_all(&triggers)?.into_iter().filter(is_live);
        let triggers = triggers.map(|unit| unit.value("Id").to_owned()).collect();
        Some(SystemdService { units, triggers })
    }

    /// The names of the unit and of its parts.
    pub(crate) fn names(&self) -> Vec<String> {
        self.units.iter().map(|unit| unit.value("Id").to_owned()).collect()
    }

    /// The processes of the unit and its parts.
    pub(crate) fn families(&self) -> Vec<Family> {
        self.units.iter().filter_map(|unit| Family::at(unit.value("ControlGroup"))).collect()
    }

    /// Whether the unit and all its parts are stopped.
    pub(crate) fn is_stopped(&self) -> bool {
        !self.units.iter().any(is_live)
    }

    /// How long its oldest unit that runs a program has been running; `None` if none is.
    pub(crate) fn age(&self) -> Option<Duration> {
        let running =
            self.units.iter().filter(|it| is_live(it) && it.value("Id").ends_with(".service"));
        let starts =
            running.filter_map(|it| it.value("InactiveExitTimestampMonotonic").parse().ok());
        // Unlike Latido's clock, systemd's stands still during a suspend.
        let now = Duration::try_from(clock_gettime(ClockId::Monotonic)).ok()?;
        Some(now.saturating_sub(Duration::from_micros(starts.min()?)))
    }

    /// Whether systemd has queued a start or a stop of it.
    pub(crate) fn has_job(&self) -> bool {
        self.units.iter().any(|unit| !unit.value("Job").is_empty())
    }

    /// Whether systemd has recorded a failure since the last start.
    pub(crate) fn has_crashed(&self) -> bool {
        self.units.iter().any(has_crashed)
    }

    /// Whether systemd has skipped the main unit because of a `Condition…=`.
    pub(crate) fn was_skipped(&self) -> bool {
        self.units.first().is_some_and(was_skipped)
    }

    /// The state of its worst unit.
    pub(crate) fn state(&self) -> UnitState {
        self.units.iter().map(|unit| self.state_of(unit)).max().unwrap_or(UnitState::Down)
    }

    fn state_of(&self, unit: &UnitProperties) -> UnitState {
        let is_done = unit.value("Type") == "oneshot" && unit.value("RemainAfterExit") == "no";
        let is_idle = unit.words("TriggeredBy").any(|it| self.triggers.iter().any(|on| on == it));
        match (unit.value("ActiveState"), unit.value("SubState")) {
            ("active" | "reloading" | "refreshing", _) => UnitState::Running,
            _ if has_crashed(unit) => UnitState::Down,
            // It has exited without an error, and pauses for `RestartSec=`.
            ("activating", "auto-restart") => UnitState::Running,
            ("activating" | "deactivating", _) => UnitState::Starting,
            ("inactive", _) if is_done || is_idle || was_skipped(unit) => UnitState::Running,
            _ if !unit.value("Job").is_empty() => UnitState::Starting,
            _ => UnitState::Down,
        }
    }

    /// Why it is [`UnitState::Down`], quoting its output if it has exited with an error.
    pub(crate) fn reason(&self) -> Option<Message> {
        let unit = self.units.iter().find(|unit| self.state_of(unit) == UnitState::Down)?;
        let (name, result) = (unit.value("Id"), unit.value("Result"));
        if !has_crashed(unit) {
            return Some(msg!(script_unit_stopped, name));
        }
        let result = match unit.value("ExecMainStatus") {
            "" | "0" => result.to_owned(),
            status => format!("{result} {status}"),
        };
        let last = if result.starts_with("signal") { None } else { last_words(unit) };
        Some(msg!(script_unit_failed, name, result, last))
    }
}

/// Earlier query results, used to detect failures that a unit's current state does not show.
#[derive(Debug, Default)]
pub(crate) struct ServiceHistory {
    /// systemd's count of restarts at the beginning of the present period, and that time.
    restarts: Option<(u32, Instant)>,
    /// When a forking unit was first seen with processes.
    forked: Option<Instant>,
}

impl ServiceHistory {
    /// Records a query result. Returns a failure that only the history shows, such as a crash loop.
    pub(crate) fn note(&mut self, service: &SystemdService, now: Instant) -> Option<Message> {
        let unit = service.units.first()?;
        let name = unit.value("Id");
        let counts = service.units.iter().filter_map(|it| it.value("NRestarts").parse().ok());
        let total = counts.fold(0, u32::saturating_add);
        self.restarts.take_if(|(before, since)| total < *before || now - *since > CRASH_LOOP.1);
        let count = total - self.restarts.get_or_insert((total, now)).0;
        if count >= CRASH_LOOP.0 {
            return Some(msg!(script_unit_loops, name, count));
        }
        // The unit that systemd generates for an init script stays active without its daemon.
        match (unit.value("Type"), unit.value("SubState")) {
            ("forking", "running") if may_have_daemon(unit) => _ = self.forked.get_or_insert(now),
            ("forking", "exited") if self.forked.is_some_and(|at| now - at >= DAEMON_AGE) => {
                return Some(msg!(script_unit_empty, name));
            }
            _ => self.forked = None,
        }
        None
    }
}

/// False for a one-shot init script, whose processes are only background jobs.
fn may_have_daemon(unit: &UnitProperties) -> bool {
    let script = Path::new(unit.value("SourcePath"));
    knows_status(script) || controls_daemon(script)
}

fn is_live(unit: &UnitProperties) -> bool {
    !matches!(unit.value("ActiveState"), "inactive" | "failed" | "maintenance")
}

fn has_crashed(unit: &UnitProperties) -> bool {
    !matches!(unit.value("Result"), "" | "success" | "exec-condition")
}

fn was_skipped(unit: &UnitProperties) -> bool {
    unit.value("ConditionResult") == "no" && unit.value("ConditionTimestampMonotonic") != "0"
}

/// The units that start and stop with one that has no process of its own.
fn parts_of(unit: &UnitProperties) -> Option<Vec<UnitProperties>> {
    let is_umbrella = unit.value("Type") == "oneshot" || unit.value("Id").ends_with(".target");
    if !is_umbrella || unit.value("ConsistsOf").is_empty() {
        return Some(Vec::new());
    }
    let pulls = show("Wants,Requires", &[unit.value("Id")]).pop()?;
    let pulled: Vec<&str> = pulls.words("Wants").chain(pulls.words("Requires")).collect();
    show_all(&unit.words("ConsistsOf").filter(|it| pulled.contains(it)).collect::<Vec<_>>())
}

fn show_all(names: &[&str]) -> Option<Vec<UnitProperties>> {
    let units = if names.is_empty() { Vec::new() } else { show(PROPERTIES, names) };
    (units.len() == names.len()).then_some(units)
}

/// The end of what a unit has printed in its last run.
fn last_words(unit: &UnitProperties) -> Option<String> {
    let name = unit.values("Id").next()?;
    // journald cannot find the unit of a program that has logged with syslog(3) and exited at once.
    let program = name.split(['.', '@']).next()?;
    let selection = format!("_SYSTEMD_UNIT={name} + SYSLOG_IDENTIFIER={program} _UID=0");
    for pause in JOURNAL_PAUSES_MS {
        std::thread::sleep(Duration::from_millis(pause));
        let mut command = Command::new("journalctl");
        command.args(["--quiet", "--boot", "--output=json", "--lines=4"]);
        command.args(selection.split(' '));
        let words = words_of_last_run(unit, &printed_by(command, QUERY_TIMEOUT)?);
        if !words.is_empty() {
            return Some(words);
        }
    }
    None
}

/// Lines that journald reads only after the run has ended have no invocation ID, but a later time.
fn words_of_last_run(unit: &UnitProperties, journal: &str) -> String {
    let began = unit.value("InactiveExitTimestampMonotonic").parse::<u64>().unwrap_or(u64::MAX);
    let lines = journal.lines().filter_map(|line| {
        let entry: serde_json::Value = serde_json::from_slice(line.as_bytes()).ok()?;
        let is_of_run = match entry["_SYSTEMD_INVOCATION_ID"].as_str() {
            Some(run) => run == unit.value("InvocationID"),
            None => entry["__MONOTONIC_TIMESTAMP"].as_str()?.parse::<u64>().ok()? >= began,
        };
        entry["MESSAGE"].as_str().filter(|_| is_of_run).map(printable)
    });
    Vec::from_iter(lines).join(" ").trim().chars().take(QUOTE_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::UnitState::*;
    use super::*;

    /// Units are separated by ` + `. Each is "ActiveState SubState Key=value…".
    fn service(units: &str) -> SystemdService {
        let unit = |words: &str| {
            let (active, rest) = words.split_once(' ').expect("two states");
            let lines = format!("ActiveState={active} SubState={rest} Result=success Id=a.service");
            UnitProperties::of(&lines.replace(' ', "\n"))
        };
        SystemdService {
            units: units.split(" + ").map(unit).collect(),
            triggers: vec!["on.socket".into()],
        }
    }

    #[test]
    fn lines_of_an_earlier_run_are_not_quoted() {
        let unit = UnitProperties::of("InvocationID=b\nInactiveExitTimestampMonotonic=20");
        let journal = r#"{"MESSAGE":"old","_SYSTEMD_INVOCATION_ID":"a","__MONOTONIC_TIMESTAMP":"21"}
{"MESSAGE":"older","__MONOTONIC_TIMESTAMP":"9"}
{"MESSAGE":"bad","_SYSTEMD_INVOCATION_ID":"b","__MONOTONIC_TIMESTAMP":"19"}
{"MESSAGE":"option","__MONOTONIC_TIMESTAMP":"22"}"#;
        assert_eq!(words_of_last_run(&unit, journal), "bad option");
    }

    #[test]
    fn the_state_of_a_service() {
        let skipped = "inactive dead ConditionResult=no ConditionTimestampMonotonic=7";
        for (units, expected, is_stopped) in [
            ("active running", Running, false),
            ("reloading reload", Running, false),
            ("activating start", Starting, false),
            ("deactivating stop", Starting, false),
            ("inactive dead Job=7", Starting, true),
            ("inactive dead", Down, true),
            ("inactive dead ConditionResult=no ConditionTimestampMonotonic=0", Down, true),
            ("failed failed Result=exit-code", Down, true),
            ("deactivating stop-sigterm Result=signal", Down, false),
            ("activating auto-restart Result=exit-code", Down, false),
            ("activating auto-restart", Running, false),
            ("inactive dead Type=oneshot RemainAfterExit=no", Running, true),
            ("inactive dead Type=oneshot RemainAfterExit=yes", Down, true),
            ("failed failed Type=oneshot RemainAfterExit=no Result=exit-code", Down, true),
            ("inactive dead TriggeredBy=on.socket", Running, true),
            ("inactive dead TriggeredBy=off.socket", Down, true),
            ("active exited + active running", Running, false),
            ("active exited + active running + inactive dead", Down, false),
            ("inactive dead + deactivating stop", Down, false),
            (&format!("active exited + {skipped}"), Running, false),
        ] {
            let service = service(units);
            assert_eq!((service.state(), service.is_stopped()), (expected, is_stopped), "{units}");
        }
    }

    #[test]
    fn an_error_of_systemctl_is_no_state() {
        assert!(
            SystemdService::from_output(b"Failed to connect to bus: Connection refused\n")
                .is_none()
        );
    }

    #[test]
    fn failures_that_only_the_history_shows() {
        for (answers, has_failed) in [
            (&[(0, "running NRestarts=0"), (9, "running NRestarts=3")][..], true),
            (&[(0, "running NRestarts=0"), (9, "running NRestarts=2")], false),
            (&[(0, "running NRestarts=0"), (90, "running NRestarts=3")], false),
            (&[(0, "running NRestarts=7"), (9, "running NRestarts=7")], false),
            (&[(0, "running NRestarts=7"), (9, "running NRestarts=0")], false),
            (&[(0, "running"), (9, "exited"), (10, "exited")], true),
            (&[(0, "running"), (1, "exited"), (10, "exited")], false),
            (&[(0, "exited"), (9, "exited")], false),
        ] {
            let (mut history, start, mut last) = (ServiceHistory::default(), Instant::now(), None);
            for (second, answer) in answers {
                let service = service(&format!("active {answer} Type=forking"));
                last = history.note(&service, start + Duration::from_secs(*second));
            }
            assert_eq!(last.is_some(), has_failed, "{answers:?}");
        }
    }
}
