//! `latido bug-report`: one text with what is needed to understand a problem on this machine.
mod redaction;

use crate::members::WITNESS_TOML;
use crate::remote::agent::execute;
use latido_config::{ConfigSource, HA_DIR, LATIDO_TOML};
use redaction::Redactor;
use std::fs;
use std::path::{Path, PathBuf};

const COMMAND_SECONDS: u32 = 30;

/// The daemon to report on.
pub struct BugReportOptions {
    /// The daemon's runtime directory.
    pub runtime_dir: PathBuf,
    /// Its state directory.
    pub state_dir: PathBuf,
}

/// The text of the report. A part that cannot be collected contains the error instead.
pub fn collect(args: &BugReportOptions) -> String {
    let source = latido_node::run_dir::last_good::source(&args.runtime_dir)
        .or_else(|| ConfigSource::find(None, None).ok());
    let source = source.unwrap_or(ConfigSource::Latido(WITNESS_TOML.into()));
    let (mut redactor, mut sections) = (Redactor::default(), Vec::new());
    let mut files = vec![source.path().to_owned(), LATIDO_TOML.into(), WITNESS_TOML.into()];
    files.push(args.runtime_dir.join(latido_node::run_dir::last_good::LOADED_FILE));
    let mut texts: Vec<_> =
        files.iter().filter_map(|it| Some((it, fs::read_to_string(it).ok()?))).collect();
    let is_toml = matches!(source, ConfigSource::Latido(_));
    if !is_toml && let Some(config) = latido_import::load(&source).config {
        texts.push((
            &files[0],
            latido_config::migrate_with_keys(&config, &source.path().join("authkeys")),
        ));
    } else if !is_toml {
        // Files that do not load can have a password in any word.
        for name in ["ha.cf", "haresources"] {
            redactor.learn_file(&source.path().join(name));
        }
    }
    let dir = latido_config::directory(source.path());
    for (index, (path, text)) in texts.iter().enumerate() {
        if texts[..index].iter().all(|(_, earlier)| earlier != text) {
            sections.push((path.display().to_string(), redactor.configuration(text, dir)));
        }
    }
    // Learn the secrets of earlier versions of the file too: the log may quote them.
    for ending in ["previous", "edited"] {
        let text = fs::read_to_string(source.path().with_added_extension(ending));
        redactor.configuration(&text.unwrap_or_default(), dir);
    }
    redactor.learn_file(Path::new(latido_config::KEYS_FILE));
    redactor.learn_file(&Path::new(HA_DIR).join("authkeys"));
    let config =
        format!("--{}={}", if is_toml { "config" } else { "ha-dir" }, source.path().display());
    for words in commands(args, &config) {
        let output = execute(&words, &[], COMMAND_SECONDS).map_or_else(|why| why, |it| it.text);
        sections.push((words.join(" "), redactor.clean(&output)));
    }
    let sections =
        sections.iter().map(|(title, text)| format!("\n===== {title}\n{}\n", text.trim_end()));
    format!("Bug report of latido {}\n{}", env!("CARGO_PKG_VERSION"), String::from_iter(sections))
}

fn commands(args: &BugReportOptions, config: &str) -> Vec<Vec<String>> {
    let daemon = &format!("--runtime-dir={}", args.runtime_dir.display());
    let state = &format!("--state-dir={}", args.state_dir.display());
    let all: &[(&str, &[&str])] = &[
        ("date --iso-8601=seconds", &[]),
        ("uname -a", &[]),
        ("cat /etc/os-release /proc/uptime /proc/loadavg", &[]),
        ("latido status", &[daemon]),
        ("latido witness status", &[daemon]),
        ("latido check", &[config]),
        ("latido doctor", &[]),
        ("latido events --since=7d", &[daemon, state]),
        ("latido explain", &[daemon, state]),
        ("ip address", &[]),
        ("ip route", &[]),
        ("ip -6 route", &[]),
        ("df -h / /run /var/lib", &[]),
        ("systemctl show -p Id,ActiveState,NRestarts,DropInPaths latido latido-witness", &[]),
        ("journalctl -q -u latido -u latido-witness -n 1000 -o short-iso-precise", &[]),
        ("latido status --json", &[daemon]),
    ];
    let words = |(line, more): &(&str, &[&str])| {
        line.split(' ').chain(more.iter().copied()).map(String::from).collect()
    };
    all.iter().map(words).collect()
}
