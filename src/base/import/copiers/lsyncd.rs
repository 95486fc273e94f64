//! lsyncd's configuration: <https://lsyncd.github.io/lsyncd/manual/config/file/>
//!
//! Every field, even an unknown one, is either converted or reported.
use super::lua::{self, LuaCall, LuaField, LuaValue};
use super::rsync::{self, RsyncCommand, RsyncTarget};
use super::{At, CopiedDir, Diagnostics, Dropped, full_path, warn_deletes, warn_moved};
use std::path::PathBuf;

/// lsyncd's built-in sync modes.
const MODES: [&str; 3] = ["default.rsync", "default.rsyncssh", "default.direct"];
/// Settings that affect only lsyncd's own process, connection and timing.
const OWN: &str = "logfile pidfile nodaemon statusFile statusInterval logfacility logident insist \
    inotifyMode maxProcesses maxDelays delay batchSizeLimit exitcodes rsyncExitCodes sshExitCodes \
    rsyncBinary ssh tunnel";
const BY_HAND: &str = "write the [[sync]] manually: `paths = [\"/var/www\"]`";

/// Reads the text of an lsyncd configuration that is registered as `file`.
pub(super) fn read(text: &str, file: usize, report: &mut Diagnostics) -> Vec<CopiedDir> {
    let mut sources = Vec::new();
    for call in lua::calls(text, file, &["settings", "sync"], report) {
        let mut dropped = Dropped::new(report);
        match call.name.as_str() {
            "sync" => sources.extend(copied(&call, &mut dropped)),
            _ => call.fields.iter().for_each(|field| drop_field(field, &mut dropped)),
        }
    }
    sources
}

/// Looks up a field; the last duplicate wins.
fn field<'a>(fields: &'a [LuaField], key: &str) -> Option<&'a LuaField> {
    fields.iter().rfind(|field| field.key.as_deref() == Some(key))
}

/// Whether this is the last field with its key; warns if not.
fn counts(one: &LuaField, fields: &[LuaField], dropped: &mut Dropped) -> bool {
    let Some(key) = &one.key else { return true };
    let is_last = field(fields, key).is_some_and(|last| std::ptr::eq(last, one));
    if !is_last {
        let message = format!("this `{key}` has no effect: a later one replaces it");
        dropped.report.warning(one.at, message, "remove one of the two");
    }
    is_last
}

/// Reports a field that is not converted.
fn drop_field(field: &LuaField, dropped: &mut Dropped) {
    let name = match (&field.key, &field.value) {
        (Some(name), _) | (None, LuaValue::Name(name) | LuaValue::Text(name)) => name.as_str(),
        _ => "{…}",
    };
    let fix = match name {
        _ if OWN.split(' ').any(|own| own == name) => return dropped.needless(name, field.at),
        "excludeFrom" => "copy the patterns from that file to `exclude`",
        "filter" | "filterFrom" => "Latido copies everything not listed in `exclude`",
        "init" | "crontab" | "full" => {
            "Latido compares all files at startup and at every `full` interval"
        }
        _ => Dropped::DEFAULT_FIX,
    };
    dropped.name(name, fix, field.at);
}

/// Warns that the value of a field is computed.
fn warn_computed(key: &str, at: At, dropped: &mut Dropped) {
    let message = format!("`{key}` is computed at run time");
    dropped.report.warning(at, message, "compare it with the [[sync]] manually");
}

/// A string, or a list of strings, that specifies exclusions.
fn texts(field: &LuaField, key: &str, report: &mut Diagnostics) -> Vec<String> {
    match &field.value {
        LuaValue::Text(text) => vec![text.clone()],
        LuaValue::Table(fields) => fields.iter().flat_map(|it| texts(it, key, report)).collect(),
        _ => {
            let message = format!("these exclusions are computed at run time (`{key}`)");
            report.warning(field.at, message, "add them to `exclude` manually");
            Vec::new()
        }
    }
}

fn copied(call: &LuaCall, dropped: &mut Dropped) -> Option<CopiedDir> {
    let LuaCall { fields, at, .. } = call;
    let mode = fields.iter().find(|field| field.key.is_none());
    let path = source(call, mode, dropped.report)?;
    let mut command = RsyncCommand::default();
    let mut host = None;
    for one in fields.iter().filter(|one| !mode.is_some_and(|mode| std::ptr::eq(mode, *one))) {
        let key = one.key.as_deref().unwrap_or_default();
        match (key, &one.value) {
            _ if !counts(one, fields, dropped) => {}
            ("source", _) | ("delete", LuaValue::Bool(_)) => {}
            ("target", LuaValue::Text(target)) => {
                let to = rsync::target(target);
                rsync::warn_target(&to, *at, dropped.report);
                match to {
                    RsyncTarget::Machine(there) => warn_moved(&path, there, *at, dropped.report),
                    RsyncTarget::Module(_) => {}
                    RsyncTarget::Here => return None,
                }
                host = rsync::host(target);
            }
            ("targetdir", LuaValue::Text(there)) => warn_moved(&path, there, *at, dropped.report),
            ("host", LuaValue::Text(name)) => host = rsync::host(name),
            ("delete", LuaValue::Text(when)) => {
                let fix = "Latido deletes files that the owner does not have from the other \
                            nodes, both at startup and while running";
                dropped.name(&format!("delete = '{when}'"), fix, one.at);
            }
            ("exclude", _) => command.leave_out(texts(one, key, dropped.report), one.at, dropped),
            // The lsyncd 2.0 syntax.
            ("rsyncOpts" | "rsyncOps", _) => arguments(one, &mut command, dropped),
            ("rsync", LuaValue::Table(options)) => rsync_table(options, &mut command, dropped),
            ("target" | "targetdir" | "host" | "delete" | "rsync", _) => {
                warn_computed(key, one.at, dropped);
            }
            _ => drop_field(one, dropped),
        }
    }
    if field(fields, "delete").is_some_and(|field| field.value == LuaValue::Bool(false)) {
        warn_deletes("with `delete = false`", *at, dropped.report);
    }
    let RsyncCommand { exclude, bwlimit, numeric_ids, .. } = command;
    Some(CopiedDir { path, exclude, bwlimit, numeric_ids, host: host.map(str::to_owned), at: *at })
}

/// Returns the directory that a `sync` copies to another machine. If there is none, reports why and
/// returns `None`.
fn source(call: &LuaCall, mode: Option<&LuaField>, report: &mut Diagnostics) -> Option<PathBuf> {
    let at = call.at;
    match mode.map(|field| &field.value) {
        Some(LuaValue::Name(name)) if name == "default.direct" => {
            rsync::warn_target(&RsyncTarget::Here, at, report);
            return None;
        }
        Some(LuaValue::Name(name)) if !MODES.contains(&name.as_str()) => {
            let message = format!("`{name}` is a custom sync mode");
            let fix = "if it copies the files unchanged, write the [[sync]] manually; keep \
                        anything else in lsyncd";
            report.warning(at, message, fix);
            return None;
        }
        Some(LuaValue::Name(_)) | None => {}
        Some(_) => {
            report.warning(at, "the sync mode is computed at run time", BY_HAND);
            return None;
        }
    }
    let Some(source) = field(&call.fields, "source") else {
        report.error(at, "this `sync` has no source", "add `source = \"/var/www\"`");
        return None;
    };
    let LuaValue::Text(written) = &source.value else {
        report.warning(source.at, "the source directory is computed at run time", BY_HAND);
        return None;
    };
    let path = full_path(written);
    if path.is_none() {
        report.warning(source.at, format!("`{written}` is not an absolute path"), BY_HAND);
    }
    path
}

/// Reads `rsync = { … }`, whose keys are rsync's long options with `_` instead of `-`.
fn rsync_table(options: &[LuaField], command: &mut RsyncCommand, dropped: &mut Dropped) {
    for one in options {
        let Some(key) = &one.key else {
            drop_field(one, dropped);
            continue;
        };
        let name = key.replace('_', "-");
        match &one.value {
            _ if !counts(one, options, dropped) => {}
            _ if key == "_extra" => arguments(one, command, dropped),
            LuaValue::Bool(false) if rsync::is_always_done(&name) => {
                dropped.name(&format!("{key} = false"), "Latido always copies that", one.at);
            }
            LuaValue::Bool(false) => {}
            LuaValue::Bool(true) => command.take((&name, None), key, one.at, dropped),
            LuaValue::Text(value) | LuaValue::Number(value) => {
                command.take((&name, Some(value)), key, one.at, dropped);
            }
            _ => warn_computed(key, one.at, dropped),
        }
    }
}

/// Reads a list of rsync arguments into `command`.
fn arguments(list: &LuaField, command: &mut RsyncCommand, dropped: &mut Dropped) {
    let words = texts(list, list.key.as_deref().unwrap_or_default(), dropped.report);
    command.read(&words, false, list.at, dropped);
    // lsyncd supplies the source and the target itself.
    let relative = std::mem::take(&mut command.relative).then(|| "--relative".to_owned());
    for word in command.places.drain(..).chain(relative) {
        dropped.name(&word, Dropped::DEFAULT_FIX, list.at);
    }
}
