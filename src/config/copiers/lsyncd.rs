//! lsyncd's configuration: <https://lsyncd.github.io/lsyncd/manual/config/file/>
//!
//! Each field is either carried over or named, also one that is unknown here.
use super::lua::{self, LuaCall, LuaField, LuaValue};
use super::rsync::{self, RsyncCommand, RsyncTarget};
use super::{At, CopiedDir, Diagnostics, Dropped, full_path, say_deletes, say_moved};
use std::path::PathBuf;

/// How lsyncd copies by itself.
const WAYS: [&str; 3] = ["default.rsync", "default.rsyncssh", "default.direct"];
/// What concerns only lsyncd's own process, its connection and its pace.
const OWN: &str = "logfile pidfile nodaemon statusFile statusInterval logfacility logident insist \
    inotifyMode maxProcesses maxDelays delay batchSizeLimit exitcodes rsyncExitCodes sshExitCodes \
    rsyncBinary ssh tunnel";
const BY_HAND: &str = "write the [[sync]] by hand: `paths = [\"/var/www\"]`";

/// Reads the text of such a file, which is registered as `file`.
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

/// Of several with one key the last counts.
fn field<'a>(fields: &'a [LuaField], key: &str) -> Option<&'a LuaField> {
    fields.iter().rfind(|field| field.key.as_deref() == Some(key))
}

/// Whether no later field has the same key; else that is said.
fn counts(one: &LuaField, fields: &[LuaField], dropped: &mut Dropped) -> bool {
    let Some(key) = &one.key else { return true };
    let is_last = field(fields, key).is_some_and(|last| std::ptr::eq(last, one));
    if !is_last {
        let message = format!("this `{key}` has no effect: a later one replaces it");
        dropped.report.warning(one.at, message, "remove one of the two");
    }
    is_last
}

/// Names a field that is not carried over.
fn drop_field(field: &LuaField, dropped: &mut Dropped) {
    let name = match (&field.key, &field.value) {
        (Some(name), _) | (None, LuaValue::Name(name) | LuaValue::Text(name)) => name.as_str(),
        _ => "{…}",
    };
    let cure = match name {
        _ if OWN.split(' ').any(|own| own == name) => return dropped.needless(name, field.at),
        "excludeFrom" => "write the patterns of that file into `exclude`",
        "filter" | "filterFrom" => "Latido copies everything but what `exclude` names",
        "init" | "crontab" | "full" => "Latido compares all files at each start, and each `full`",
        _ => Dropped::CURE,
    };
    dropped.name(name, cure, field.at);
}

/// Says that the value of a field is computed.
fn say_computed(key: &str, at: At, dropped: &mut Dropped) {
    let message = format!("what `{key}` is here only the program knows");
    dropped.report.warning(at, message, "compare it with the [[sync]] by hand");
}

/// A text, or a list of them, that says what is left out.
fn texts(field: &LuaField, key: &str, report: &mut Diagnostics) -> Vec<String> {
    match &field.value {
        LuaValue::Text(text) => vec![text.clone()],
        LuaValue::Table(fields) => fields.iter().flat_map(|it| texts(it, key, report)).collect(),
        _ => {
            let message = format!("what is left out here only the program knows (`{key}`)");
            report.warning(field.at, message, "write it into `exclude` by hand");
            Vec::new()
        }
    }
}

fn copied(call: &LuaCall, dropped: &mut Dropped) -> Option<CopiedDir> {
    let LuaCall { fields, at, .. } = call;
    let way = fields.iter().find(|field| field.key.is_none());
    let path = source(call, way, dropped.report)?;
    let mut command = RsyncCommand::default();
    let mut host = None;
    for one in fields.iter().filter(|one| !way.is_some_and(|way| std::ptr::eq(way, *one))) {
        let key = one.key.as_deref().unwrap_or_default();
        match (key, &one.value) {
            _ if !counts(one, fields, dropped) => {}
            ("source", _) | ("delete", LuaValue::Bool(_)) => {}
            ("target", LuaValue::Text(target)) => {
                let to = rsync::target(target);
                rsync::say_elsewhere(&to, *at, dropped.report);
                match to {
                    RsyncTarget::Machine(there) => say_moved(&path, there, *at, dropped.report),
                    RsyncTarget::Module(_) => {}
                    RsyncTarget::Here => return None,
                }
                host = rsync::host(target);
            }
            ("targetdir", LuaValue::Text(there)) => say_moved(&path, there, *at, dropped.report),
            ("host", LuaValue::Text(name)) => host = rsync::host(name),
            ("delete", LuaValue::Text(when)) => {
                let cure = "Latido deletes on the other nodes whatever the owner does not have, \
                            both at a start and while it runs";
                dropped.name(&format!("delete = '{when}'"), cure, one.at);
            }
            ("exclude", _) => command.leave_out(texts(one, key, dropped.report), one.at, dropped),
            // As lsyncd 2.0 has them.
            ("rsyncOpts" | "rsyncOps", _) => arguments(one, &mut command, dropped),
            ("rsync", LuaValue::Table(options)) => rsync_table(options, &mut command, dropped),
            ("target" | "targetdir" | "host" | "delete" | "rsync", _) => {
                say_computed(key, one.at, dropped);
            }
            _ => drop_field(one, dropped),
        }
    }
    if field(fields, "delete").is_some_and(|field| field.value == LuaValue::Bool(false)) {
        say_deletes("with `delete = false`", *at, dropped.report);
    }
    let RsyncCommand { exclude, bwlimit, .. } = command;
    Some(CopiedDir { path, exclude, bwlimit, host: host.map(str::to_owned), at: *at })
}

/// The directory that a `sync` copies to another machine; `None`: it has been said why not.
fn source(call: &LuaCall, way: Option<&LuaField>, report: &mut Diagnostics) -> Option<PathBuf> {
    let at = call.at;
    match way.map(|field| &field.value) {
        Some(LuaValue::Name(name)) if name == "default.direct" => {
            rsync::say_elsewhere(&RsyncTarget::Here, at, report);
            return None;
        }
        Some(LuaValue::Name(name)) if !WAYS.contains(&name.as_str()) => {
            let message = format!("`{name}` is a program of this file's own");
            let cure = "if it copies the files as they are, write the [[sync]] by hand; if it does \
                        more, leave that to lsyncd";
            report.warning(at, message, cure);
            return None;
        }
        Some(LuaValue::Name(_)) | None => {}
        Some(_) => {
            report.warning(at, "how this is copied only the program knows", BY_HAND);
            return None;
        }
    }
    let Some(source) = field(&call.fields, "source") else {
        report.error(at, "this `sync` has no source", "add `source = \"/var/www\"`");
        return None;
    };
    let LuaValue::Text(written) = &source.value else {
        report.warning(source.at, "which directory this is only the program knows", BY_HAND);
        return None;
    };
    let path = full_path(written);
    if path.is_none() {
        report.warning(source.at, format!("`{written}` is no full path"), BY_HAND);
    }
    path
}

/// `rsync = { … }`: its keys are rsync's long options, with `_` for `-`.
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
            _ => say_computed(key, one.at, dropped),
        }
    }
}

/// A list of rsync's arguments.
fn arguments(list: &LuaField, command: &mut RsyncCommand, dropped: &mut Dropped) {
    let words = texts(list, list.key.as_deref().unwrap_or_default(), dropped.report);
    command.read(&words, false, list.at, dropped);
    // lsyncd names the source and the target itself.
    let relative = std::mem::take(&mut command.relative).then(|| "--relative".to_owned());
    for word in command.places.drain(..).chain(relative) {
        dropped.name(&word, Dropped::CURE, list.at);
    }
}
