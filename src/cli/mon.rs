//! The sections of `latido check`, `migrate` and `status` on watched services and mon's files.
use crate::cli::check::output::verdict;
use crate::cli::check::summary::features::watch_lines;
use latido_api::Client;
use latido_api::report::Report;
use latido_config::monitor::{Auth, MonPlan, complete_plan, read_mon_cf};
use latido_config::{Diagnostic, colours, plan_of, print_all};
use latido_messages::msg;
use latido_messages::{Language, printable};
use std::path::Path;
use std::process::ExitCode;

/// The space available for watches in a `latido.toml`, which is limited to 128 KiB.
const ROOM: usize = 120 << 10;

/// Reads a `mon.cf` and its `auth.cf`.
fn read(path: &Path) -> (MonPlan, Option<Auth>, Vec<Diagnostic>) {
    let (plan, mut found) = read_mon_cf(path);
    let (auth, more) = Auth::of(&plan);
    found.extend(more);
    (plan, auth, found)
}

/// Runs `latido check --mon`. Exits with 1 if there are errors, and 0 otherwise.
pub(super) fn check(path: &Path, json: bool) -> ExitCode {
    let (plan, auth, found) = read(path);
    let errors = found.iter().filter(|found| found.is_error()).count();
    let text = if json {
        let services = plan.services().map(|(watch, it)| format!("{}/{}", watch.name, it.name));
        file_json(path, "mon", services.collect(), &found)
    } else {
        let styled = colours(&std::io::stdout());
        let message: String = found.iter().map(|found| found.render(styled) + "\n\n").collect();
        message + &watch_lines(&plan, auth.as_ref()) + &verdict(path, &found)
    };
    if super::show(&text) && errors == 0 { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// The output of `latido check --json` for a file of another program.
pub(super) fn file_json(
    path: &Path,
    kind: &str,
    services: Vec<String>,
    found: &[Diagnostic],
) -> String {
    let ok = !found.iter().any(Diagnostic::is_error);
    let file = serde_json::json!({
        "source": path.to_string_lossy(),
        "kind": kind,
        "ok": ok,
        "services": services,
        "diagnostics": found.iter().map(Diagnostic::json).collect::<Vec<_>>(),
    });
    let all = serde_json::json!({ "schema": 1, "ok": ok, "configurations": [file] });
    format!("{all:#}\n")
}

/// Runs `latido migrate --mon`. Prints the TOML tables to stdout, and everything else to stderr.
pub(super) fn migrate(path: &Path) -> ExitCode {
    let (plan, _, found) = read(path);
    print_all(&found);
    if found.iter().any(Diagnostic::is_error) {
        super::complain(format_args!("{} has errors: correct them first", path.display()));
        return ExitCode::FAILURE;
    }
    let tables = plan.standing_alone().tables();
    if tables.len() > ROOM {
        super::complain(
            "the result is too large for latido.toml: keep the file, and set `mon_cf` in \
             [monitor] to its path",
        );
        return ExitCode::FAILURE;
    }
    let origin = printable(&path.to_string_lossy());
    let text = format!("# Watches from {origin}. Add them to latido.toml on every node.\n{tables}");
    if super::show(&text) { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

/// Returns the first error in the running daemon's mon files. The daemon itself reads these files
/// only after a reload.
pub(super) fn mistake(runtime: &Path) -> Option<String> {
    let settings = Client::connect(runtime).and_then(|mut it| it.monitor_settings()).ok()?;
    let (plan, found) = complete_plan(&plan_of(&settings.plan).ok()?, &settings.source, None);
    found.into_iter().chain(Auth::of(&plan).1).find(Diagnostic::is_error).map(|it| it.to_string())
}

/// The summary of the watches for `latido status`, or an empty string if there are none.
pub(super) fn line(report: &Report) -> String {
    let Some(watches) = &report.watches else { return String::new() };
    let state = match (watches.failing, watches.failing - watches.unattended.min(watches.failing)) {
        (0, _) => msg!(watch_status_well),
        (failing, 0) => msg!(watch_status_failing, failing),
        (failing, attended) => msg!(watch_status_attended, failing, attended),
    };
    let services = msg!(watch_status_services, services = watches.services);
    let [heading, services, state] =
        [msg!(watch_status_heading), services, state].map(|it| it.render(Language::of_locale()));
    format!("\n{heading}\n  {services}: {state}\n")
}
