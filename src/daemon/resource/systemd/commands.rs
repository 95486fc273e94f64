//! The commands that start and stop a unit together with its triggers.
//!
//! A socket, timer or path that stayed active on the old owner would start the service there again.
//! A shell asks systemd for them, because the worker must be free to kill the group when its lease
//! ends.
use latido_platform::systemd::{self, UnitProperties};
use std::process::Command;
use std::time::Duration;

/// The command that starts a unit: it brings back the enabled triggers, and then runs `usual`.
/// A failed unit is reset, or systemd's start limit could refuse it although it is repaired.
pub(crate) fn start_command(unit: &str, usual: &Command) -> Command {
    const SCRIPT: &str = r#"
        for word in $(names --property=ActiveState,TriggeredBy --value -- "$unit"); do
            case $word in
                failed) systemctl reset-failed -- "$unit";;
                *.*) [ -z "$(systemctl show --property=WantedBy --value -- "$word")" ] ||
                    systemctl start -- "$word";;
            esac
        done
        exec "$@""#;
    shell(SCRIPT, unit, usual)
}

/// The command that stops a unit, after its triggers. It runs `usual` unless the unit has parts,
/// for which `usual` would not wait, or the system is shutting down, when `usual` would block until
/// Latido exits.
pub(crate) fn stop_command(unit: &str, usual: &Command) -> Command {
    const SCRIPT: &str = r#"mode= parts= triggers=
        for word in $(names --property=ConsistsOf,TriggeredBy -- "$unit"); do
            case $word in ConsistsOf=*|TriggeredBy=*) list=${word%%=*} word=${word#*=};; esac
            case $list:$word in
                ConsistsOf:?*) parts="$parts $word";;
                TriggeredBy:?*) triggers="$triggers $word";;
            esac
        done
        [ "$(systemctl is-system-running)" != stopping ] || mode=--job-mode=ignore-dependencies
        [ -z "$triggers" ] || systemctl stop $mode -- $triggers
        [ -n "$parts$mode" ] || exec "$@"
        exec systemctl stop $mode -- "$unit" $parts"#;
    shell(SCRIPT, unit, usual)
}

fn shell(script: &str, unit: &str, usual: &Command) -> Command {
    // systemctl quotes the names that have a backslash.
    const NAMES: &str = r#"names() { systemctl show "$@" | sed 's/"//g; s/\\\\/\\/g'; }"#;
    let mut command = Command::new("/bin/sh");
    command.args(["-c", &format!("set -f; unit=$1; shift; {NAMES}; {script}"), "sh", unit]);
    command.arg(usual.get_program()).args(usual.get_args());
    command
}

/// Queues the stop of units and their triggers. Returns false if systemd does not accept that.
/// `limit` applies to each request.
pub(crate) fn stop_without_waiting(units: &[&str], limit: Duration) -> bool {
    let shown = systemd::run(&[&["show", "--property=TriggeredBy", "--"], units].concat(), limit);
    let shown = UnitProperties::of(&shown.unwrap_or_default());
    let all: Vec<&str> = shown.words("TriggeredBy").chain(units.iter().copied()).collect();
    systemd::run(&[&["stop", "--no-block", "--"], &all[..]].concat(), limit).is_some()
}
