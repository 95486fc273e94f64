//! lsyncd's configuration: <https://lsyncd.github.io/lsyncd/manual/config/file/>
use super::lua::{self, LuaCall, LuaField, LuaValue};
use super::rsync::{self, RsyncTarget};
use super::{At, CopiedDir, Diagnostics, full_path, say_deletes, say_moved};
use std::path::Path;

/// How lsyncd copies by itself.
const WAYS: [&str; 3] = ["default.rsync", "default.rsyncssh", "default.direct"];
/// What stands in a `sync` and has no counterpart that somebody may miss.
const MISSED: [&str; 3] = ["filter", "crontab", "action"];

/// Reads the text of such a file, which is registered as `file`.
pub(super) fn read(text: &str, file: usize, report: &mut Diagnostics) -> Vec<CopiedDir> {
    let calls = lua::calls(text, file, &["settings", "sync"], report);
    let syncs = calls.iter().filter(|call| call.name == "sync");
    syncs.filter_map(|call| copied(call, report)).collect()
}

fn field<'a>(fields: &'a [LuaField], key: &str) -> Option<&'a LuaField> {
    fields.iter().find(|field| field.key.as_deref() == Some(key))
}

fn text<'a>(fields: &'a [LuaField], key: &str) -> Option<&'a str> {
    match &field(fields, key)?.value {
        LuaValue::Text(text) => Some(text),
        _ => None,
    }
}

/// A text, or a list of them, that says what is left out.
fn texts(field: &LuaField, report: &mut Diagnostics) -> Vec<String> {
    match &field.value {
        LuaValue::Text(text) => vec![text.clone()],
        LuaValue::Table(fields) => fields.iter().flat_map(|field| texts(field, report)).collect(),
        _ => {
            let message = "what is left out here only the program knows";
            report.warning(field.at, message, "write it into `exclude` by hand");
            Vec::new()
        }
    }
}

fn copied(call: &LuaCall, report: &mut Diagnostics) -> Option<CopiedDir> {
    let LuaCall { fields, at, .. } = call;
    let at = *at;
    let way = fields.iter().find(|field| field.key.is_none()).map(|field| &field.value);
    match way {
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
    let Some(source) = field(fields, "source") else {
        report.error(at, "this `sync` has no source", "add `source = \"/var/www\"`");
        return None;
    };
    let LuaValue::Text(written) = &source.value else {
        report.warning(source.at, "which directory this is only the program knows", BY_HAND);
        return None;
    };
    let Some(path) = full_path(written) else {
        report.warning(source.at, format!("`{written}` is no full path"), BY_HAND);
        return None;
    };
    if !goes_out(fields, &path, at, report) {
        return None;
    }
    for field in
        fields.iter().filter(|one| MISSED.iter().any(|key| one.key.as_deref() == Some(key)))
    {
        let message = format!("`{}` has no counterpart", field.key.as_deref().unwrap_or_default());
        report.warning(field.at, message, "`exclude` names what is left out, and no more");
    }
    // `delete = "startup"` is one of several ways to delete.
    if field(fields, "delete").is_some_and(|field| field.value == LuaValue::Bool(false)) {
        say_deletes(at, report);
    }
    let mut exclude =
        field(fields, "exclude").map(|field| texts(field, report)).unwrap_or_default();
    if let Some(LuaField { value: LuaValue::Table(own), .. }) = field(fields, "rsync") {
        let extra = field(own, "_extra").map(|field| texts(field, report)).unwrap_or_default();
        exclude.extend(rsync::read(&extra, at, report).exclude);
    }
    if let Some(file) = field(fields, "excludeFrom") {
        let message = "what is left out stands in another file";
        report.warning(file.at, message, "write the patterns of that file into `exclude`");
    }
    Some(CopiedDir { path, exclude, at })
}

const BY_HAND: &str = "write the [[sync]] by hand: `paths = [\"/var/www\"]`";

/// Whether files go to another machine; what is not as Latido has it is said.
fn goes_out(fields: &[LuaField], path: &Path, at: At, report: &mut Diagnostics) -> bool {
    let direct = LuaValue::Name("default.direct".into());
    if fields.iter().any(|field| field.key.is_none() && field.value == direct) {
        rsync::say_elsewhere(&RsyncTarget::Here, at, report);
        return false;
    }
    if let Some(there) = text(fields, "targetdir") {
        say_moved(path, there, at, report);
        return true;
    }
    // Where a program has put it together it is another machine, mostly.
    let Some(target) = text(fields, "target") else { return true };
    let to = rsync::target(target);
    rsync::say_elsewhere(&to, at, report);
    if let RsyncTarget::Machine(there) = to {
        say_moved(path, there, at, report);
    }
    to != RsyncTarget::Here
}
