//! Support for incron and lsyncd configurations in `latido check` and `latido migrate`.
use crate::cli::check::output::plural;
use latido_config::{Diagnostic, FileSync, Severity, colours, print_all};
use latido_import::{Copied, Copier, read_copier};
use latido_messages::printable;
use std::fmt::Write as _;
use std::path::{Path, PathBuf};
use std::process::ExitCode;

/// A configuration file and the program it belongs to.
type CopierFile = (Copier, PathBuf);

/// The files given on the command line.
pub(super) fn files(incron: &[PathBuf], lsyncd: &[PathBuf]) -> Vec<CopierFile> {
    let incron = incron.iter().map(|path| (Copier::Incron, path.clone()));
    incron.chain(lsyncd.iter().map(|path| (Copier::Lsyncd, path.clone()))).collect()
}

/// Whether the file has no errors and something to migrate.
fn is_healthy(copied: &Copied) -> bool {
    !copied.syncs.is_empty() && !copied.diagnostics.iter().any(Diagnostic::is_error)
}

/// Reports which lines have a Latido equivalent. Exits with 1 on errors, or if no line has an
/// equivalent.
pub(super) fn check(files: &[CopierFile], json: bool) -> ExitCode {
    let read: Vec<(&CopierFile, Copied)> =
        files.iter().map(|file| (file, read_copier(file.0, &file.1))).collect();
    let ok = read.iter().all(|(_, copied)| is_healthy(copied));
    let text = match json {
        true => {
            let all = read.iter().map(|((copier, path), copied)| json_of(*copier, path, copied));
            let all = serde_json::json!({
                "schema": 1, "ok": ok, "configurations": all.collect::<Vec<_>>(),
            });
            format!("{all:#}\n")
        }
        false => read.iter().map(|((_, path), copied)| text_of(path, copied)).collect(),
    };
    if super::show(&text) && ok { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn json_of(copier: Copier, path: &Path, copied: &Copied) -> serde_json::Value {
    let diagnostics: Vec<_> = copied.diagnostics.iter().map(Diagnostic::json).collect();
    let sync =
        |sync: &FileSync| serde_json::json!({ "paths": sync.paths, "exclude": sync.exclude });
    serde_json::json!({
        "source": path.to_string_lossy(),
        "kind": match copier { Copier::Incron => "incron", Copier::Lsyncd => "lsyncd" },
        "ok": is_healthy(copied),
        "diagnostics": diagnostics,
        "syncs": copied.syncs.iter().map(sync).collect::<Vec<_>>(),
    })
}

fn text_of(path: &Path, copied: &Copied) -> String {
    let mut text = String::new();
    let styled = colours(&std::io::stdout());
    for diagnostic in &copied.diagnostics {
        let _ = writeln!(text, "{}\n", diagnostic.render(styled));
    }
    for sync in &copied.syncs {
        let paths: Vec<String> = sync.paths.iter().map(|path| path.display().to_string()).collect();
        let without = match sync.exclude.is_empty() {
            true => String::new(),
            false => format!(", excluding {}", sync.exclude.join(", ")),
        };
        let _ = writeln!(text, "copied    {}{without}", paths.join(", "));
    }
    let errors = copied.diagnostics.iter().filter(|found| found.is_error()).count();
    let warnings = copied.diagnostics.len() - errors;
    let verdict = match copied.syncs.is_empty() {
        true => "nothing to migrate",
        false => "`latido migrate` prints the [[sync]] tables",
    };
    let counts = format!("{} and {}", plural(errors, "error"), plural(warnings, "warning"));
    let _ = writeln!(text, "{}: {verdict}; {counts}\n", path.display());
    text
}

/// Prints the converted TOML tables to stdout, and everything else to stderr.
pub(super) fn migrate(files: &[CopierFile], group: Option<&str>) -> ExitCode {
    let mut text = String::new();
    for (copier, path) in files {
        let copied = read_copier(*copier, path);
        if !is_healthy(&copied) {
            print_all(&copied.diagnostics);
            let why = match copied.diagnostics.iter().any(Diagnostic::is_error) {
                true => "has errors: correct them first",
                false => "contains nothing to migrate",
            };
            eprintln!("latido: {} {why}", path.display());
            return ExitCode::FAILURE;
        }
        let _ = writeln!(text, "# Generated from {}", printable(&path.to_string_lossy()));
        for found in copied.diagnostics.iter().filter(|one| one.severity == Severity::Warning) {
            let place =
                if found.line > 0 { format!("line {}: ", found.line) } else { String::new() };
            let _ = writeln!(
                text,
                "#   {place}{}; {}",
                printable(&found.message),
                printable(&found.fix)
            );
        }
        text.push_str(&copied.tables(group));
    }
    if super::show(&text) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}
