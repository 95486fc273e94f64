//! The output of `latido check`: diagnostics, the summary and the verdict.
use crate::cli::check::summary;
use latido_config::{ConfigSource, Diagnostic, Loaded, Severity};
use latido_inspect::check::{CheckedConfigs, Tried};
use rustix::fs::{Access, access};
use rustix::io::Errno;
use std::fmt::Write as _;
use std::path::Path;

/// The JSON output.
pub fn json(outcome: &CheckedConfigs) -> serde_json::Value {
    let checked =
        outcome.checked.iter().map(|(source, loaded)| json_of(source, loaded, &outcome.gate));
    serde_json::json!({
        "schema": 1,
        "ok": !outcome.failed(),
        "configurations": checked.collect::<Vec<_>>(),
        "differences": outcome.differences,
        "notes": outcome.notes,
    })
}

/// The text output, in colour if `styled`.
pub fn text(outcome: &CheckedConfigs, styled: bool) -> String {
    let mut text = String::new();
    for (source, loaded) in &outcome.checked {
        for diagnostic in &loaded.diagnostics {
            let _ = writeln!(text, "{}\n", diagnostic.render(styled));
        }
        if let Some(config) = &loaded.config {
            text.push_str(&summary::text(config, &outcome.gate));
        }
        for note in &outcome.notes {
            let _ = writeln!(text, "here      {note}");
        }
        let _ = writeln!(text, "{}", verdict(source.path(), &loaded.diagnostics));
    }
    let place = outcome.checked.first().map(|(source, _)| source.path().to_path_buf());
    let place = place.unwrap_or_default();
    for (what, fix) in outcome.differences.iter().zip(&outcome.fixes) {
        let message = format!("the nodes differ in {what}");
        let found = Diagnostic::whole(Severity::Error, &place, &message, fix);
        let _ = writeln!(text, "{}\n", found.render(styled));
    }
    text
}

/// The last line of the output for one configuration.
pub(crate) fn verdict(path: &Path, found: &[Diagnostic]) -> String {
    let errors = || found.iter().filter(|found| found.is_error());
    let is_denied = |found: &Diagnostic| access(&found.file, Access::READ_OK) == Err(Errno::ACCESS);
    let count = errors().count();
    let verdict = match count {
        0 => "works",
        _ if errors().all(is_denied) => "cannot be checked without root: use sudo",
        _ if errors().all(|found| found.stops_group) => "does not work for every group",
        _ => "does not work",
    };
    let (errors, warnings) = (plural(count, "error"), plural(found.len() - count, "warning"));
    format!("{}: {verdict}; {errors} and {warnings}\n", path.display())
}

/// A count with its noun: `1 error`, `2 errors`.
pub(crate) fn plural(count: usize, what: &str) -> String {
    format!("{count} {what}{}", if count == 1 { "" } else { "s" })
}

fn json_of(source: &ConfigSource, loaded: &Loaded, tried: &Tried) -> serde_json::Value {
    let diagnostics: Vec<_> = loaded.diagnostics.iter().map(Diagnostic::json).collect();
    serde_json::json!({
        "source": source.path().to_string_lossy(),
        "kind": if source.is_heartbeat() { "heartbeat" } else { "latido" },
        "ok": loaded.config.is_some() && !loaded.diagnostics.iter().any(Diagnostic::is_error),
        "diagnostics": diagnostics,
        "summary": loaded.config.as_ref().map(|config| summary::json(config, tried)),
    })
}
