//! Directives of `ha.cf` that name programs, and those that mean nothing here: each is named with
//! the reason.
use super::super::Program;
use super::super::diagnostic::Diagnostics;
use super::super::suggest::suggest;
use super::ConfigWord;
use super::hacf::{boolean, last};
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

/// Directives that do something here.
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

/// Directives that are read, checked as far as it makes sense, and named.
const NAMED: [&str; 4] = ["stonith", "stonith_host", "respawn", "failfast"];

/// Directives that mean nothing here, and why.
const WITHOUT_MEANING: [(&str, &str); 24] = [
    ("hopfudge", "frames are never passed on from node to node, so that there are no hops"),
    ("hbaping", "Fibre Channel references do not exist here"),
    ("apiauth", "the permissions of the control socket decide who may give commands"),
    ("use_logd", "there is no logging daemon: the log goes to stderr, and to logfile and syslog"),
    ("conn_logd_time", "there is no logging daemon"),
    ("log_badpack", "bad frames are counted, see `latido status`"),
    ("memreserve", "nothing is allocated after the start"),
    ("coredumps", "the limits of the service manager decide about core dumps"),
    ("coreroot", "the limits of the service manager decide about core dumps"),
    ("msgfmt", "Latido has its own frames, and does not talk with Heartbeat nodes"),
    ("compression", "frames are too small to be compressed"),
    ("compression_threshold", "frames are too small to be compressed"),
    ("traditional_compression", "frames are too small to be compressed"),
    ("max_rexmit_delay", "nothing is retransmitted: the next heartbeat says it all"),
    ("hbgenmethod", "an incarnation is a random number, not a counter in a file"),
    ("uuidfrom", "nodes are known by name, not by UUID"),
    ("crm_daemon_dir", "it is Pacemaker's"),
    ("crmd_spawns_pengine", "it is Pacemaker's"),
    ("record_config_changes", "it is Pacemaker's"),
    ("record_pengine_inputs", "it is Pacemaker's"),
    ("enable_config_writes", "it is Pacemaker's"),
    ("cluster", "the cluster is named after its nodes"),
    ("quorum_server", "a witness does that work, and only a latido.toml can name one"),
    ("use_apphbd", "`latido run` supervises itself"),
];

/// The directive that a word is, whatever letters it has; what is wrong with them is reported.
pub(super) fn spelt<'a>(name: ConfigWord<'a>, report: &mut Diagnostics) -> ConfigWord<'a> {
    let known = |text: &str| HONOURED.iter().find(|known| known.eq_ignore_ascii_case(text));
    let Some(meant) = known(name.text).filter(|meant| **meant != name.text) else { return name };
    let message = format!("there is no directive `{}`", name.text);
    let cure = format!("directives are written in small letters: `{meant}`");
    report.error(name.at, message, cure);
    ConfigWord { text: meant, at: name.at }
}

/// A directive that does nothing here, or does not exist.
pub(super) fn other(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    match name.text {
        "crm" | "pacemaker" => pacemaker(name, words, report),
        "autojoin" => autojoin(name, words, report),
        _ => without_meaning(name, words, report),
    }
}

/// Programs of Heartbeat that are nothing without it, and what does their work here.
const CLIENTS: [(&str, &str); 8] = [
    (
        "dopd",
        "its work is built in: remove this line, and in DRBD's configuration replace \
        drbd-peer-outdater by `/usr/bin/latido drbd fence-peer`",
    ),
    ("pingd", "`ping` lines tell how this node is connected; remove this one"),
    ("ccm", "the nodes agree among themselves; remove this line"),
    ("mgmtd", "`latido status` shows what it showed; remove this line"),
    ("hbagent", "`latido status --json` tells programs what it told; remove this line"),
    ("cib", "it is Pacemaker's; remove this line"),
    ("crmd", "it is Pacemaker's; remove this line"),
    ("attrd", "it is Pacemaker's; remove this line"),
];

/// `respawn` and `failfast`: a program that runs as long as the daemon does.
pub(super) fn program(
    name: ConfigWord,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) -> Option<Program> {
    let (Some(user), Some(program)) = (words.first(), words.get(1)) else {
        let message = format!("{} has a user and a program", name.text);
        report.error(name.at, message, format!("`{} hacluster /path/to/program`", name.text));
        return None;
    };
    if !program.text.starts_with('/') {
        let message = format!("`{}` is not a full path", program.text);
        report.error(program.at, message, "start it with `/`");
        return None;
    }
    let file = program.text.rsplit('/').next();
    if let Some((client, instead)) = CLIENTS.iter().find(|(client, _)| Some(*client) == file) {
        let message = format!("{client} is not started: it talks with Heartbeat, not with Latido");
        report.warning(program.at, message, *instead);
        return None;
    }
    if !Path::new(program.text).is_file() {
        let message = format!("there is no program {} on this machine", program.text);
        report.warning(program.at, message, "install it: it is started as soon as it is there");
    }
    let failfast = name.text == "failfast";
    if failfast {
        let message = format!(
            "failfast: when {} dies, another node takes this node's groups over, and the machine \
             runs on; Heartbeat rebooted it at once",
            program.text
        );
        report.warning(name.at, message, "write `respawn` if its death is to move nothing");
    }
    Some(Program {
        command: words[1..].iter().map(|word| word.text.to_owned()).collect(),
        user: Some(user.text).filter(|user| *user != "root").map(str::to_owned),
        failfast,
    })
}

/// `env NAME=value`: scripts find it as `HA_NAME`. The last one of a name counts.
pub(super) fn environment(
    known: &mut Vec<(String, String)>,
    words: &[ConfigWord],
    report: &mut Diagnostics,
) {
    for word in words {
        let Some((name, value)) = word.text.split_once('=') else {
            let message = format!("`env {}` has no value and no effect", word.text);
            report.warning(word.at, message, "write `env NAME=value`, without blanks");
            continue;
        };
        if !is_variable(name) {
            let message = format!("`{name}` is no name of a variable: no script could read it");
            report.warning(word.at, message, "write it with letters, digits and `_`");
            continue;
        }
        if name == "STOPRETRYMAX" {
            let message = "STOPRETRYMAX changes nothing: a stop is tried again until its time is \
                           over";
            let cure = "a latido.toml can say how long that is (`stop_timeout`)";
            report.warning(word.at, message, cure);
        }
        let name = format!("HA_{name}");
        known.retain(|(before, _)| *before != name);
        known.push((name, value.to_owned()));
    }
}

/// Whether a shell can read a variable of this name.
fn is_variable(name: &str) -> bool {
    let usual = |c: char| c.is_ascii_alphanumeric() || c == '_';
    !name.is_empty() && name.chars().all(usual)
}

fn pacemaker(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    let Some(word) = last(name, words, report) else { return };
    if !matches!(word.text.to_ascii_lowercase().as_str(), "off" | "no" | "n" | "0" | "false") {
        let message = format!("`{} {}`: this is a Pacemaker cluster", name.text, word.text);
        let cure = "remove it to run haresources with Latido, which does not replace Pacemaker";
        report.error(name.at, message, cure);
    }
}

fn autojoin(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    let Some(word) = last(name, words, report) else { return };
    if word.text != "none" {
        let message = format!("`autojoin {}`: nodes do not join on their own", word.text);
        report.error(word.at, message, "name every node with `node`, and remove this line");
    }
}

fn without_meaning(name: ConfigWord, words: &[ConfigWord], report: &mut Diagnostics) {
    if let Some((_, why)) = WITHOUT_MEANING.iter().find(|(known, _)| *known == name.text) {
        let value = words.first();
        match (name.text, value) {
            ("hopfudge", Some(word)) if word.text.parse::<u8>().is_err() => {
                let message = format!("`hopfudge {}` is no number, and not used: {why}", word.text);
                report.warning(word.at, message, "remove the line");
            }
            // What it asks for is how it is.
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
        let message = format!("a blank separates {directive} from its value");
        report.error(name.at, message, format!("write `{directive} {}`", value.trim()));
        return;
    }
    let cure = match suggest(name.text, known) {
        Some(meant) if meant.eq_ignore_ascii_case(name.text) => {
            format!("directives are written in small letters: `{meant}`")
        }
        Some(meant) => format!("did you mean `{meant}`?"),
        None => "see docs/from-heartbeat.md for what is known".to_string(),
    };
    report.error(name.at, format!("there is no directive `{}`", name.text), cure);
}
