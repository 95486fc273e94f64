//! The output of `latido check --now`.
use crate::cli::show;
use latido_checks::companion::CheckError;
use latido_config::{ConfigSource, Loaded, format_duration};
use latido_inspect::check::now::{TimedCheck, run_all};
use std::fmt::Write as _;
use std::process::ExitCode;
use std::time::Duration;

/// Runs the checks and prints the results. Exits with 1 if one fails or a configuration is invalid.
pub(super) fn run(read: &[(ConfigSource, Loaded)], node: Option<&str>, json: bool) -> ExitCode {
    let mut configs = Vec::new();
    for (source, loaded) in read {
        let Some(config) = &loaded.config else {
            eprintln!("latido: {} has errors: see `latido check`", source.path().display());
            return ExitCode::FAILURE;
        };
        configs.push(config);
    }
    let ran = run_all(&configs, node);
    let printed = show(&if json { in_json(&ran) } else { text(&ran) });
    let fine = ran.iter().all(|one| one.answer.is_ok());
    if fine && printed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn text(ran: &[TimedCheck]) -> String {
    if ran.is_empty() {
        return "no resource has a check; see docs/checks.md\n".to_owned();
    }
    let mut text = String::new();
    for TimedCheck { name, check, answer, took } in ran {
        let (word, message) = match answer {
            Ok(message) => ("OK", message.as_str()),
            Err(CheckError::Bad(why)) => ("BAD", why.as_str()),
            Err(CheckError::NotRun(why)) => ("NOT RUN", why.as_str()),
        };
        let took = format_duration(Duration::from_millis(took.as_millis().max(1) as u64));
        let _ = writeln!(text, "{word:<9} {name}  {}  {took}  {message}", check.kind.text());
    }
    text
}

fn in_json(ran: &[TimedCheck]) -> String {
    let one = |TimedCheck { name, check, answer, took }: &TimedCheck| {
        let state = match answer {
            Ok(_) => "well",
            Err(CheckError::Bad(_)) => "bad",
            Err(CheckError::NotRun(_)) => "not-asked",
        };
        serde_json::json!({
            "resource": name,
            "check": check.kind.text(),
            "state": state,
            "answer": answer.as_ref().map_or_else(CheckError::text, |text| text.as_str()),
            "took_us": u64::try_from(took.as_micros()).unwrap_or(u64::MAX),
        })
    };
    let checks: Vec<_> = ran.iter().map(one).collect();
    let ok = ran.iter().all(|one| one.answer.is_ok());
    format!("{:#}\n", serde_json::json!({ "schema": 1, "ok": ok, "checks": checks }))
}
