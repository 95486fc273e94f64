//! The conventions of the command line: help in groups, synonyms, and the position of options.
use clap::Command;
use std::ffi::OsString;

/// The commands that `-h` lists, by task. They must fit on a screen.
const MAIN_GROUPS: [(&str, &str); 3] = [
    ("Start", "demo pair adopt apply"),
    ("Every day", "status events switchover drill failback maintenance upgrade"),
    ("Trouble", "doctor explain bug-report help"),
];

/// The commands that `--help` adds.
const OTHER_GROUPS: [(&str, &str); 6] = [
    ("Groups", "resource start stop standby takeover condition"),
    ("Data", "volume sync drbd"),
    ("Monitoring", "notify page report monitor trap"),
    ("Network", "link advise balance uplink ddns"),
    ("Split brain", "node witness watchdog fence confirm-dead"),
    ("By hand", "init check keygen key run reload image migrate uninstall"),
];

const MORE_HELP: &str = "`latido --help` lists all commands. `latido COMMAND --help` explains one.";

const OPTIONS: &str = "\
Options:
  -h            Print the main commands
  --help        Print all commands
  -V, --version Print the version
";

/// Options that may also come before a subcommand: those with a value, and those without.
const COMMON_OPTIONS: [&str; 7] =
    ["--runtime-dir", "--state-dir", "--config", "--ha-dir", "--node", "--group", "--wait"];
const COMMON_FLAGS: [&str; 4] = ["--json", "--yes", "--dry-run", "--force"];

/// Lists the commands in groups, which clap cannot do by itself.
///
/// clap has one template for `-h` and `--help`, but two texts for `{before-help}`. The manual pages
/// ignore those, and list the commands themselves.
pub(super) fn with_grouped_help(root: Command) -> Command {
    let list = |(title, names): (&str, &str)| {
        let mut text = format!("{title}:\n");
        for command in names.split(' ').filter_map(|name| root.find_subcommand(name)) {
            let about = command.get_about().unwrap_or_default();
            text += &format!("  {:<13} {about}\n", command.get_name());
        }
        text
    };
    let (main, other) = (MAIN_GROUPS.map(list), OTHER_GROUPS.map(list));
    let short = main.concat() + MORE_HELP;
    let notes = root.get_after_help().unwrap_or_default();
    let long = format!("{}\n{}\n{OPTIONS}\n{notes}", main.join("\n"), other.join("\n"));
    root.before_help(short)
        .before_long_help(long)
        .help_template("{about}\n\n{usage-heading} {usage}\n\n{before-help}")
}

/// Makes `list` and `status` synonyms at every level.
pub(super) fn add_synonyms(parent: &mut Command) {
    for command in parent.get_subcommands_mut() {
        add_synonyms(command);
        let synonym = match command.get_name() {
            "list" => "status",
            "status" => "list",
            _ => continue,
        };
        *command = std::mem::take(command).visible_alias(synonym);
    }
}

/// Moves common options to after the last subcommand, which defines them.
pub(super) fn reorder(root: &Command, words: Vec<OsString>) -> Vec<OsString> {
    let mut words = words.into_iter();
    let (mut command, mut path, mut rest) = (root, Vec::from_iter(words.next()), Vec::new());
    while let Some(word) = words.next() {
        if let Some(subcommand) = command.find_subcommand(&word) {
            command = subcommand;
            path.push(word);
            continue;
        }
        let text = word.to_string_lossy().into_owned();
        rest.push(word);
        match text.split_once('=') {
            Some((name, _)) if COMMON_OPTIONS.contains(&name) => {}
            None if COMMON_OPTIONS.contains(&&*text) => rest.extend(words.next()),
            None if COMMON_FLAGS.contains(&&*text) => {}
            // Probably a mistyped subcommand, which clap should report rather than the options.
            None if command.has_subcommands() && !text.starts_with('-') => {
                rest.rotate_right(1);
                break;
            }
            _ => break,
        }
    }
    path.extend(rest);
    path.extend(words);
    path
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::cli::definition;

    fn parse(line: &str) -> clap::ArgMatches {
        let words = format!("latido {line}").split(' ').map(OsString::from).collect();
        let words = reorder(&definition(), words);
        definition().try_get_matches_from(words).unwrap_or_else(|error| panic!("{line}: {error}"))
    }

    fn help(words: &[&str]) -> String {
        definition().try_get_matches_from(words).expect_err("only help").to_string()
    }

    #[test]
    fn the_short_help_fits_on_a_screen_with_the_prompt() {
        let short = help(&["latido", "-h"]);
        assert!(short.lines().count() < 24, "{short}");
        assert!(short.lines().all(|line| line.len() <= 80), "{short}");
        assert!(short.contains("\n  pair ") && short.contains("`latido --help`"), "{short}");
        assert_eq!(help(&["latido"]), short);
    }

    #[test]
    fn the_long_help_lists_every_command_once_in_80_columns() {
        let help = help(&["latido", "--help"]);
        for command in definition().get_subcommands().filter(|command| !command.is_hide_set()) {
            let entry = format!("\n  {} ", command.get_name());
            assert_eq!(help.matches(&entry).count(), 1, "{entry}\n{help}");
        }
        assert!(help.contains("Exit codes"), "{help}");
        assert!(help.lines().all(|line| line.len() <= 80), "{help}");
    }

    #[test]
    fn options_may_come_first_and_list_is_status() {
        for (one, other) in [
            ("--json --runtime-dir sync status", "status --json --runtime-dir sync"),
            ("--runtime-dir=/x uplink --json list", "uplink status --runtime-dir=/x --json"),
            ("key --config /x status", "key list --config /x"),
            ("--runtime-dir /x resource status", "resource list --runtime-dir /x"),
            ("--config /x witness --name a", "witness --config /x --name a"),
            ("--yes pair status", "pair --yes status"),
            ("sync list", "sync status"),
            ("list", "status"),
            ("--wait 5 start web", "start --wait 5 web"),
        ] {
            assert_eq!(parse(one), parse(other), "{one}");
        }
    }

    #[test]
    fn every_duration_takes_a_unit() {
        for line in [
            "standby --wait 2m",
            "stop --wait 2m",
            "switchover --wait 2m",
            "reload --wait 2m",
            "drill --wait 2m",
            "fence pi --wait 2m",
            "drbd fence-peer -t 2m",
            "watchdog test --timeout 15s",
            "link test eth0 --seconds 1m",
            "demo --interval 10ms --dead 1s --seconds 1m",
            "report --days 7d",
            "maintenance on --for 1d",
        ] {
            assert!(parse(line).subcommand().is_some());
        }
    }
}
