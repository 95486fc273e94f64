//! mon's keywords and Latido's own: where each is allowed, and the syntax of its value.
use super::pattern::needs_perl;
use super::{MONITORS_MAX, Moment, MonSettings, depend, period};
use crate::check::{CONDITION_NAME, is_condition};
use crate::diagnostic::{At, Diagnostics};
use crate::secrets::command_words as words;
use std::ops::RangeInclusive;

/// The type of a value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum ValueKind {
    Text,
    Count,
    Port,
    Time,
    Flag,
    Period,
    Depend,
    Condition,
    /// A program with its arguments.
    Command,
    /// A command after an optional `exit=`; may be repeated.
    Alerts,
    Exits,
    AlertEvery,
    AlertAfter,
    OneOf(&'static [&'static str]),
    /// A keyword that is ignored, with the reason.
    Answered(&'static str),
}
use ValueKind::{Alerts, Answered, Command, Count, Depend, Flag, OneOf, Port, Text, Time};

/// A table of keywords and the kinds of their values.
pub(crate) type Keywords = &'static [(&'static str, ValueKind)];

const IN_THE_LOG: ValueKind = Answered("these messages go to Latido's log");
/// mon's global variables.
pub(crate) const GLOBAL: Keywords = &[
    ("alertdir", Text),
    ("mondir", Text),
    ("basedir", Text),
    ("cfbasedir", Text),
    ("statedir", Text),
    ("logdir", Text),
    ("authfile", Text),
    ("authtype", Text),
    ("userfile", Text),
    ("serverport", Port),
    ("trapport", Port),
    ("serverbind", Text),
    ("trapbind", Text),
    ("clientallow", Text),
    ("cltimeout", Time),
    ("histlength", Count),
    ("historicfile", Text),
    ("historictime", Time),
    ("maxprocs", Count),
    ("randstart", Time),
    ("dtlogging", Flag),
    ("dtlogfile", Text),
    ("dep_recur_limit", Count),
    ("startupalerts_on_reset", Flag),
    ("exclude_period", ValueKind::Period),
    ("pidfile", Answered("Latido starts and stops the monitoring process")),
    ("monerrfile", IN_THE_LOG),
    ("syslog_facility", IN_THE_LOG),
    ("pamservice", Answered("a static binary cannot use PAM")),
    ("monremote", Answered("the nodes already share what is enabled and disabled")),
];
/// Additional keys of `[monitor]`.
pub(crate) const OWN_GLOBAL: Keywords = &[
    ("mon_cf", Text),
    ("on", Text),
    ("user", Text),
    ("alert_user", Text),
    ("prefer_programs", Flag),
    ("clear_passwords", Flag),
    ("timeout", Time),
    ("nodes", Text),
];
/// Service keywords that `mon.cf` may also set globally, for the services that follow.
pub(crate) const INHERITED: Keywords =
    &[("dep_behavior", OneOf(&["a", "m", "hm"])), ("dep_memory", Time), ("unack_summary", Flag)];
/// Service-only keywords.
pub(crate) const SERVICE: Keywords = &[
    ("description", Text),
    ("interval", Time),
    ("failure_interval", Time),
    ("randskew", Time),
    ("monitor", Command),
    ("allow_empty_group", Flag),
    ("exclude_hosts", Text),
    ("exclude_period", ValueKind::Period),
    ("traptimeout", Time),
    ("trapduration", Time),
    ("redistribute", Command),
    ("depend", Depend),
    ("alertdepend", Depend),
    ("monitordepend", Depend),
    ("hostdepend", Depend),
];
/// Latido's own service keywords. In `mon.cf` they are variables that mon ignores: `LATIDO_ON=all`.
pub(crate) const OWN_SERVICE: Keywords = &[("on", Text), ("condition", ValueKind::Condition)];
/// Period keywords.
pub(crate) const PERIOD: Keywords = &[
    ("alert", Alerts),
    ("upalert", Alerts),
    ("startupalert", Alerts),
    ("ackalert", Alerts),
    ("disablealert", Alerts),
    ("alertevery", ValueKind::AlertEvery),
    ("alertafter", ValueKind::AlertAfter),
    ("upalertafter", Time),
    ("numalerts", Count),
    ("alertexitrange", ValueKind::Exits),
    ("no_comp_alerts", Flag),
    ("alerts_dont_count", Flag),
];

/// The maximum duration, in seconds (ten years).
const LONGEST: f64 = 3660.0 * 86_400.0;
/// The hint for an invalid watch or service name.
pub(crate) const TAG: &str = "use ASCII letters, digits, `_`, `.` and `-`";

/// When a failure counts as a repeat of the last alerted one.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Sameness {
    /// If the first line of the monitor's output is unchanged.
    Summary,
    /// If the whole output is unchanged.
    Detail,
    /// Always, until the service recovers.
    Outage,
    /// Always.
    Strict,
}

/// The threshold for the first alert.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum AlertAfter {
    /// This many consecutive failures.
    Failures(u64),
    /// Failing for more than this many seconds.
    Time(u64),
    /// This many failures within this many seconds.
    Within(u64, u64),
}

/// Looks up the keyword `word` in `tables`.
pub(crate) fn find(tables: &[Keywords], word: &str) -> Option<(&'static str, ValueKind)> {
    tables.iter().flat_map(|table| *table).find(|(known, _)| *known == word).copied()
}

/// The names of all keywords in `tables`.
pub(crate) fn names(tables: &[Keywords]) -> Vec<&'static str> {
    tables.iter().flat_map(|table| *table).map(|(name, _)| *name).collect()
}

/// Whether this is a valid watch or service name.
pub(crate) fn is_tag(text: &str) -> bool {
    !text.is_empty() && text.chars().all(|c| c.is_ascii_alphanumeric() || "_.-".contains(c))
}

impl MonSettings {
    /// Stores a valid value, or reports the problem. Returns whether the value was stored.
    pub(crate) fn set(
        &mut self,
        (keyword, kind): (&'static str, ValueKind),
        value: &str,
        at: At,
        report: &mut Diagnostics,
    ) -> bool {
        if let Answered(why) = kind {
            report.warning(at, format!("`{keyword}` has no effect: {why}"), "remove it");
            return false;
        }
        if let Err(fix) = judge(kind, value) {
            report.error(at, format!("invalid value `{value}` for `{keyword}`"), fix);
            return false;
        }
        if let Some((message, fix)) = unheeded(keyword, value) {
            report.warning(at, message, fix);
        }
        let value = match kind {
            Flag => (flag(value) == Some(true)).to_string(),
            Count | Port => value.parse::<u32>().unwrap_or_default().to_string(),
            _ => value.to_owned(),
        };
        self.0.retain(|(known, _)| *known != keyword || kind == Alerts);
        self.0.push((keyword, value));
        self.sort();
        true
    }
}

/// A warning and a fix if part of a valid value has no effect.
fn unheeded(keyword: &str, value: &str) -> Option<(String, &'static str)> {
    let mut words = value.split_whitespace();
    match keyword {
        "maxprocs" if value.parse().is_ok_and(|count: u64| count > MONITORS_MAX) => {
            let message = format!("`maxprocs`: no more than {MONITORS_MAX} monitors run at once");
            Some((message, "write a lower number"))
        }
        "authtype" => {
            let word = words.find(|word| !["userfile", "trustlocal"].contains(word))?;
            let message = format!("`authtype = {word}` logins are not supported");
            Some((message, "use `userfile`: system passwords are not checked"))
        }
        "clientallow" => {
            let pattern = words.find(|pattern| needs_perl(pattern))?;
            let message = format!("`clientallow`: `{pattern}` requires Perl");
            Some((message, r"write addresses, or simple patterns such as `10.0.0.\d+`"))
        }
        _ => None,
    }
}

/// Validates a value; the error is a hint on how to fix it.
pub(crate) fn judge(kind: ValueKind, value: &str) -> Result<(), String> {
    let is_command = |line: &str| words(line).is_some_and(|words| !words.is_empty());
    let (valid, fix) = match kind {
        _ if value.contains(|c: char| c.is_control() && c != '\t') => (false, "write one line"),
        Text | Answered(_) => (true, ""),
        Count => (value.parse::<u32>().is_ok(), "write a whole number"),
        Port => (value.parse::<u16>().is_ok_and(|port| port > 0), "from 1 to 65535"),
        Time => (seconds(value).is_some(), "write a number and its unit: 30s, 5m, 1.5h or 1d"),
        Flag => (flag(value).is_some(), "write yes or no"),
        ValueKind::Period => return period::evaluate(value, &Moment::default()).map(drop),
        Depend => return depend::evaluate(value, &mut |_| true).map(drop),
        ValueKind::Condition => (is_condition(value), CONDITION_NAME),
        Command => (is_command(value), "give a program, and close all quotes"),
        Alerts => {
            let command = alert(value).1;
            let fix = "such as `mail.alert root` or `exit=2-3 mail.alert root`; close every quote";
            (is_command(command) && !command.starts_with("exit="), fix)
        }
        ValueKind::Exits => (range(value).is_some(), "an exit code, or a range of them: 2 or 2-5"),
        ValueKind::AlertEvery => {
            let fix = "a time such as 1h, then optionally observe_detail, ignore_summary or strict";
            (alert_every(value).is_some(), fix)
        }
        ValueKind::AlertAfter => {
            let fix = "failures in a row (3), a time (10m), or failures within a time (3 30m)";
            (alert_after(value).is_some(), fix)
        }
        OneOf(all) if all.contains(&value) => (true, ""),
        OneOf(all) => return Err(format!("one of {}", all.join(", "))),
    };
    if valid { Ok(()) } else { Err(fix.to_owned()) }
}

/// Parses a mon duration such as `90s` or `1.5h`. The minimum is one second.
pub(super) fn seconds(text: &str) -> Option<u64> {
    let unit = match text.chars().next_back()?.to_ascii_lowercase() {
        's' => 1.0,
        'm' => 60.0,
        'h' => 3600.0,
        'd' => 86_400.0,
        _ => return None,
    };
    let number = &text[..text.len() - 1];
    let plain = number.chars().all(|c| c.is_ascii_digit() || c == '.');
    let seconds = number.parse::<f64>().ok()? * unit;
    (plain && seconds > 0.0 && seconds <= LONGEST).then(|| (seconds.round() as u64).max(1))
}

/// Parses a boolean. An empty value (a bare keyword) means true.
pub(super) fn flag(text: &str) -> Option<bool> {
    match text.to_ascii_lowercase().as_str() {
        "" | "1" | "y" | "yes" | "true" | "on" => Some(true),
        "0" | "n" | "no" | "false" | "off" => Some(false),
        _ => None,
    }
}

/// Parses `2` or `2-5`.
pub(super) fn range(text: &str) -> Option<RangeInclusive<i32>> {
    let (from, to) = text.split_once('-').unwrap_or((text, text));
    Some(from.trim().parse().ok()?..=to.trim().parse().ok()?)
}

/// Splits an alert line into the exit codes that trigger the alert, and its command line.
pub(super) fn alert(line: &str) -> (Option<RangeInclusive<i32>>, &str) {
    let filtered = || {
        let rest = line.strip_prefix("exit")?.trim_start().strip_prefix('=')?.trim_start();
        let (exits, command) = rest.split_once(char::is_whitespace)?;
        Some((Some(range(exits)?), command.trim_start()))
    };
    filtered().unwrap_or((None, line))
}

pub(super) fn alert_every(text: &str) -> Option<(u64, Sameness)> {
    let (time, mode) = text.split_once(char::is_whitespace).unwrap_or((text, "summary"));
    let sameness = match mode.trim().to_ascii_lowercase().as_str() {
        "summary" => Sameness::Summary,
        "observe_detail" => Sameness::Detail,
        "ignore_summary" => Sameness::Outage,
        "strict" => Sameness::Strict,
        _ => return None,
    };
    Some((seconds(time)?, sameness))
}

pub(super) fn alert_after(text: &str) -> Option<AlertAfter> {
    let count = |text: &str| text.parse::<u32>().ok().map(u64::from);
    match text.split_once(char::is_whitespace) {
        Some((failures, time)) => Some(AlertAfter::Within(count(failures)?, seconds(time.trim())?)),
        None => count(text).map(AlertAfter::Failures).or(seconds(text).map(AlertAfter::Time)),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn values_are_read_as_mon_reads_them() {
        let times = ["90s", "5M", "1.5h", "1d", "90", "0s", "-1s", "1e3s", "é"].map(seconds);
        assert_eq!(times[..4], [Some(90), Some(300), Some(5400), Some(86_400)]);
        assert_eq!(times[4..], [None; 5]);
        assert_eq!(alert("exit = 2-3  page.alert x"), (Some(2..=3), "page.alert x"));
        assert_eq!(alert("exits.alert a"), (None, "exits.alert a"));
        let line = r#"mail.alert -S "web is \"down\"" 'a\d b' c\ d "" $(e)"#;
        let expected = ["mail.alert", "-S", "web is \"down\"", r"a\d b", "c d", "", "$(e)"];
        assert_eq!(words(line).expect("closed"), expected);
        assert_eq!(words("a 'b"), None);
    }
}
