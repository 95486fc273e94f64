//! `track` and `notify` of a `[[group]]`.
use super::checks;
use super::table::TomlTable;
use crate::diagnostic::{Diagnostics, Located};
use crate::raw::RawResource;
use crate::suggest::did_you_mean;
use crate::tracking::{LABEL_MAX, is_label_character};
use crate::{CheckKind, NotifyProgram, ResourceSpec, Track};
use latido_core::tracking::GroupRole;
use std::time::Duration;
use toml::de::DeValue;

/// The keys that a tracked check accepts in addition to the common check keys.
pub(super) const TRACK_KEYS: [&str; 4] = ["label", "required", "invert", "nodes"];
pub(super) const NOTIFY_KEYS: [&str; 10] =
    ["exec", "on", "user", "group", "timeout", "required", "nodes", "type", "name", "priority"];
/// Maximum number of tracked checks across all groups. Each uses a thread.
const TRACKS_MAX: usize = 128;

/// The value of `key`: one table, or a list of them.
fn entries<'a>(
    group: &TomlTable<'a>,
    (key, what): (&'static str, &'static str),
    example: &str,
    report: &mut Diagnostics,
) -> Vec<TomlTable<'a>> {
    match group.value(key).map(|it| it.value) {
        None => Vec::new(),
        Some(DeValue::Table(_)) => group.table(key, what, report).into_iter().collect(),
        Some(DeValue::Array(items)) if items.iter().all(|it| it.get_ref().is_table()) => {
            group.tables(key, what, report)
        }
        Some(_) => {
            let message = format!("`{key}` must be a table or a list of tables");
            report.error(group.at(key), message, format!("for example `{key} = {example}`"));
            Vec::new()
        }
    }
}

fn nodes(table: &TomlTable, all: &[Located<String>], report: &mut Diagnostics) -> Vec<String> {
    let known: Vec<&str> = all.iter().map(|node| node.value.as_str()).collect();
    let mut names = Vec::new();
    for node in table.strings("nodes", report).unwrap_or_default() {
        if !known.iter().any(|name| name.eq_ignore_ascii_case(&node.value)) {
            let fix = did_you_mean(&node.value, &known, "use a name from `nodes` in [cluster]");
            report.error(node.at, format!("unknown node {}", node.value), fix);
        }
        names.push(node.value.to_ascii_lowercase());
    }
    names
}

fn is_aimed_at(kind: &CheckKind, resources: &[RawResource]) -> bool {
    let target = kind.host().and_then(|host| host.trim_matches(['[', ']']).parse().ok());
    resources
        .iter()
        .any(|it| matches!(&it.kind, ResourceSpec::Address(it) if Some(it.address) == target))
}

/// Reads a group's tracked checks. `before` is the number of them in earlier groups.
pub(super) fn tracks(
    group: &TomlTable,
    all_nodes: &[Located<String>],
    before: usize,
    resources: &[RawResource],
    report: &mut Diagnostics,
) -> Vec<Track> {
    let mut tracks = Vec::new();
    for table in entries(group, ("track", "a tracked check"), "{ process = \"haproxy\" }", report) {
        if before + tracks.len() == TRACKS_MAX {
            let message = format!("more than {TRACKS_MAX} tracked checks");
            report.error(table.at, message, "combine some of them in one program");
            break;
        }
        let Some(check) = checks::of_track(&table, report) else { continue };
        let label = table.string("label", report).map(|label| label.value);
        let is_valid =
            |it: &String| (1..=LABEL_MAX).contains(&it.len()) && it.chars().all(is_label_character);
        if !label.iter().all(is_valid) {
            let fix = format!("use up to {LABEL_MAX} letters, digits, `_`, `.` and `-`");
            report.error(table.at("label"), "invalid label", fix);
        }
        let [required, invert] =
            ["required", "invert"].map(|key| table.boolean(key, report) == Some(true));
        if is_aimed_at(&check.kind, resources) {
            let message = "this check reaches the group's owner, not the node that runs it";
            let fix = "use 127.0.0.1 or the node's own address instead of the floating address";
            report.error(table.at, message, fix);
        }
        let nodes = nodes(&table, all_nodes, report);
        tracks.push(Track { check, label, required, invert, nodes });
    }
    tracks
}

pub(super) fn notify(
    group: &TomlTable,
    all_nodes: &[Located<String>],
    report: &mut Diagnostics,
) -> Vec<NotifyProgram> {
    const EXAMPLE: &str = "{ exec = [\"/etc/latido/notify.sh\"] }";
    let mut programs = Vec::new();
    for table in entries(group, ("notify", "a notify program"), EXAMPLE, report) {
        table.only(&NOTIFY_KEYS, report);
        let command = table.strings("exec", report).unwrap_or_default();
        if !command.first().is_some_and(|program| program.value.starts_with('/')) {
            let fix = format!("for example `{EXAMPLE}`");
            report.error(table.at("exec"), "`exec` needs the absolute path of a program", fix);
        }
        let [state, user, group, kind, name] = ["on", "user", "group", "type", "name"]
            .map(|key| table.string(key, report).map(|text| text.value));
        let on = state.as_deref().and_then(GroupRole::from_word);
        if state.is_some() && on.is_none() {
            report.error(table.at("on"), "unknown state", "use master, backup, fault or stop");
        }
        for key in ["type", "name", "priority"] {
            if on.is_some() && table.has(key) {
                let message = "a program with `on` gets only the arguments in `exec`";
                report.error(table.at(key), message, format!("remove `on` or `{key}`"));
            }
        }
        let timeout = table.duration("timeout", report);
        let timeout = timeout.map_or(NotifyProgram::TIMEOUT, |it| it.value);
        if timeout.is_zero() || timeout > Duration::from_secs(3600) {
            report.error(table.at("timeout"), "`timeout` is out of range", "from 1ms to 1h");
        }
        let priority = table.integer("priority", 0..=255, report);
        let nodes = nodes(&table, all_nodes, report);
        let command = command.into_iter().map(|word| word.value).collect();
        programs.push(NotifyProgram {
            on,
            command,
            user,
            group,
            timeout,
            required: table.boolean("required", report).unwrap_or(true),
            nodes,
            kind,
            name,
            priority,
        });
    }
    programs
}
