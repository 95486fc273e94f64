//! The `ha.cf` directives that start programs, and those that are ignored with a warning.
use super::ConfigWord;
use super::hacf::{boolean, last};
use latido_config::Program;
use latido_config::diagnostic::Diagnostics;
use latido_config::suggest;
use std::path::Path;

/// Directives whose values are not split at commas.
pub(super) const WHOLE_LINE: [&str; 10] = [
    "stonith",
    "stonith_host",
    "apiauth",
    "respawn",
    "failfast",
    "ucast",
    "ucast6",
    "mcast",
    "mcast6",
    "ping_group",
];

/// Supported directives.
pub(super) const HONOURED: [&str; 29] = [
    "node",
    "keepalive",
    "deadtime",
    "warntime",
    "initdead",
    "udpport",
    "baud",
    "bcast",
    "udp",
    "ucast",
    "ucast6",
    "mcast",
    "mcast6",
    "serial",
    "auto_failback",
    "nice_failback",
    "logfile",
    "debugfile",
    "logfacility",
    "debug",
    "realtime",
    "rtprio",
    "ping",
    "ping6",
    "ping_group",
    "deadping",
    "watchdog",
    "env",
    "syslogmsgfmt",
];

/// Further known directives, which validate their own arguments.
const NAMED: [&str; 4] = ["stonith", "stonith_host", "respawn", "failfast"];

/// Ignored directives, with the reason.
const WITHOUT_MEANING: [(&str, &str); 24] = [
    ("hopfudge", "frames are never forwarded, so there are no hops"),
    ("hbaping", "Fibre Channel references are not supported"),
    ("apiauth", "the control socket's permissions control access"),
    ("use_logd", "there is no logging daemon: the log goes to stderr, and to logfile and syslog"),
    ("conn_logd_time", "there is no logging daemon"),
    ("log_badpack", "bad frames are counted, see `latido status`"),
    ("memreserve", "nothing is allocated after start-up"),
    ("coredumps", "the service manager's limits control core dumps"),
    ("coreroot", "the service manager's limits control core dumps"),
    ("msgfmt", "Latido has its own frame format and cannot talk to Heartbeat nodes"),
    ("compression", "frames are too small to be compressed"),
    ("compression_threshold", "frames are too small to be compressed"),
    ("traditional_compression", "frames are too small to be compressed"),
    ("max_rexmit_delay", "nothing is retransmitted: each heartbeat has the full state"),
    ("hbgenmethod", "an incarnation is a random number, not a counter in a file"),
    ("uuidfrom", "nodes are identified by name, not UUID"),
    ("crm_daemon_dir", "it is a Pacemaker setting"),
    ("crmd_spawns_pengine", "it is a Pacemaker setting"),
    ("record_config_changes", "it is a Pacemaker setting"),
    ("record_pengine_inputs", "it is a Pacemaker setting"),
    ("enable_config_writes", "it is a Pacemaker setting"),
    ("cluster", "the cluster is named after its nodes"),
    ("quorum_server", "a witness replaces it, and requires a latido.toml"),
    ("use_apphbd", "`latido run` supervises itself"),
];

/// Matches a directive case-insensitively, and reports wrong case.
pub(super) fn spelt<'a>(name: ConfigWord<'a>, report: &mut Diagnostics) -> ConfigWord<'a> {
    let known = |text: &str| HONOURED.iter().find(|known| known.eq_ignore_ascii_case(text));
    let Some(meant) = known(name.text).filter(|meant| **meant != name.text) else { return name };
    let message = format!("unknown directive `{}`", name.text);
    let fix = format!("directives are lower case: `{meant}`");
    report.error(name.at, message, fix);
    ConfigWord { text: meant, at: name.at }
}

/// Handles an ignored or unknown directive.
pub(super) fn other(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    match name.text {
        "crm" | "pacemaker" => pacemaker(name, words, report),
        "autojoin" => autojoin(name, words, report),
        _ => without_meaning(name, words, report),
    }
}

/// Programs that only work with Heartbeat, and their replacements.
const CLIENTS: [(&str, &str); 8] = [
    (
        "dopd",
        "it is built in: remove this line, and in DRBD's configuration replace \
         drbd-peer-outdater with `/usr/bin/latido drbd fence-peer`",
    ),
    ("pingd", "`ping` lines check connectivity; remove this line"),
    ("ccm", "membership is built in; remove this line"),
    ("mgmtd", "`latido status` replaces it; remove this line"),
    ("hbagent", "`latido status --json` replaces it; remove this line"),
    ("cib", "it is part of Pacemaker; remove this line"),
    ("crmd", "it is part of Pacemaker; remove this line"),
    ("attrd", "it is part of Pacemaker; remove this line"),
];

/// Parses `respawn` or `failfast`, which configure a program that runs as long as the daemon does.
pub(super) fn program(
    name: ConfigWord,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) -> Option<Program> {
    let (Some(user), Some(program)) = (words.first(), words.get(1)) else {
        let message = format!("{} requires a user and a program", name.text);
        report.error(name.at, message, format!("`{} hacluster /path/to/program`", name.text));
        return None;
    };
    if !program.text.starts_with('/') {
        let message = format!("`{}` is not an absolute path", program.text);
        report.error(program.at, message, "start it with `/`");
        return None;
    }
    let file = program.text.rsplit('/').next();
    if let Some((client, instead)) = CLIENTS.iter().find(|(client, _)| Some(*client) == file) {
        let message = format!("{client} is not started: it only works with Heartbeat");
        report.warning(program.at, message, *instead);
        return None;
    }
    if !Path::new(program.text).is_file() {
        let message = format!("program {} does not exist on this machine", program.text);
        report.warning(program.at, message, "install it; it then starts automatically");
    }
    let failfast = name.text == "failfast";
    if failfast {
        let message = format!(
            "failfast: when {} dies, another node takes over this node's groups and the machine \
             keeps running; Heartbeat rebooted it immediately",
            program.text
        );
        report.warning(name.at, message, "use `respawn` if groups should not move");
    }
    Some(Program {
        command: words[1..].iter().map(|word| word.text.to_owned()).collect(),
        user: Some(user.text).filter(|user| *user != "root").map(str::to_owned),
        failfast,
    })
}

/// `env NAME=value`: passed to scripts as `HA_NAME`. The last value wins.
pub(super) fn environment(
    known: &mut Vec<(String, String)>,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) {
    for word in words {
        let Some((name, value)) = word.text.split_once('=') else {
            let message = format!("`env {}` has no value and no effect", word.text);
            report.warning(word.at, message, "write `env NAME=value`, without spaces");
            continue;
        };
        if !is_variable(name) {
            let message = format!("invalid variable name `{name}`: scripts cannot read it");
            report.warning(word.at, message, "use letters, digits and `_`");
            continue;
        }
        if name == "STOPRETRYMAX" {
            let message = "STOPRETRYMAX has no effect: a stop is retried until it times out";
            let fix = "set `stop_timeout` in a latido.toml instead";
            report.warning(word.at, message, fix);
        }
        let name = format!("HA_{name}");
        known.retain(|(before, _)| *before != name);
        known.push((name, value.to_owned()));
    }
}

/// Whether `name` contains only characters allowed in a shell variable name, and is not empty.
fn is_variable(name: &str) -> bool {
    let usual = |c: char| c.is_ascii_alphanumeric() || c == '_';
    !name.is_empty() && name.chars().all(usual)
}

fn pacemaker(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    let Some(word) = last(name, words, report) else { return };
    if !matches!(word.text.to_ascii_lowercase().as_str(), "off" | "no" | "n" | "0" | "false") {
        let message = format!("`{} {}`: this is a Pacemaker cluster", name.text, word.text);
        let fix = "remove it to run haresources with Latido, which does not replace Pacemaker";
        report.error(name.at, message, fix);
    }
}

fn autojoin(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    let Some(word) = last(name, words, report) else { return };
    if word.text != "none" {
        let message = format!("`autojoin {}` is not supported", word.text);
        report.error(word.at, message, "list every node with `node`, and remove this line");
    }
}

fn without_meaning(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    if let Some((_, why)) = WITHOUT_MEANING.iter().find(|(known, _)| *known == name.text) {
        let value = words.first();
        match (name.text, value) {
            ("hopfudge", Some(word)) if word.text.parse::<u8>().is_err() => {
                let message =
                    format!("`hopfudge {}` is not a number, and is not used: {why}", word.text);
                report.warning(word.at, message, "remove the line");
            }
            // Accept `use_logd off` silently: it matches Latido's behaviour.
            ("use_logd", Some(word)) if boolean(name, *word, report) == Some(false) => {}
            _ => {
                report.warning(
                    name.at,
                    format!("{} is not used: {why}", name.text),
                    "remove the line",
                );
            }
        }
        return;
    }
    let others = WITHOUT_MEANING.iter().map(|(known, _)| *known);
    let known = HONOURED.iter().chain(&NAMED).copied().chain(others);
    if name.text.starts_with([';', '/']) {
        report.error(name.at, "a comment starts with `#`", "write `#` before it");
        return;
    }
    if let Some((directive, value)) = name.text.split_once(['=', ':'])
        && known.clone().any(|known| known == directive)
    {
        let value = words.iter().fold(value.to_owned(), |all, word| format!("{all} {}", word.text));
        let message = format!("expected a space between {directive} and its value");
        report.error(name.at, message, format!("write `{directive} {}`", value.trim()));
        return;
    }
    let fix = match suggest(name.text, known) {
        Some(meant) if meant.eq_ignore_ascii_case(name.text) => {
            format!("directives are lower case: `{meant}`")
        }
        Some(meant) => format!("did you mean `{meant}`?"),
        None => "docs/from-heartbeat.md lists the directives".to_string(),
    };
    report.error(name.at, format!("unknown directive `{}`", name.text), fix);
}
