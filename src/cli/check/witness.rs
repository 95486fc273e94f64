//! `latido check --config witness.toml`: the check of a witness's configuration.
use crate::cli::check::output::verdict;
use latido_config::{Diagnostic, Severity, WitnessConfig, colours};
use std::path::Path;
use std::process::ExitCode;

/// Checks the file, and reports the result as for a node's file.
pub(super) fn run(path: &Path, json: bool) -> ExitCode {
    let (mut config, mut diagnostics) = WitnessConfig::diagnose(path);
    if let Some(why) = config.as_ref().and_then(crate::cli::witness::unsupported) {
        diagnostics.push(Diagnostic::whole(Severity::Error, path, &why, ""));
        config = None;
    }
    let text = if json {
        let found: Vec<_> = diagnostics.iter().map(Diagnostic::json).collect();
        let checked = serde_json::json!({
            "source": path.to_string_lossy(),
            "kind": "witness",
            "ok": config.is_some(),
            "diagnostics": found,
            "summary": null,
        });
        let none: [&str; 0] = [];
        let all = serde_json::json!({
            "schema": 1, "ok": config.is_some(), "configurations": [checked], "differences": none,
            "notes": none,
        });
        format!("{all:#}\n")
    } else {
        written(path, config.as_ref(), &diagnostics)
    };
    let printed = crate::cli::show(&text);
    if config.is_some() && printed { ExitCode::SUCCESS } else { ExitCode::FAILURE }
}

fn written(path: &Path, config: Option<&WitnessConfig>, found: &[Diagnostic]) -> String {
    let styled = colours(&std::io::stdout());
    let mut text: String =
        found.iter().map(|found| format!("{}\n\n", found.render(styled))).collect();
    if let Some(config) = config {
        let (name, clusters, links) =
            (&config.name, config.cluster_summary(), config.link_summary());
        text += &format!("witness   {name}\nclusters  {clusters}\nlinks     {links}\n");
        text.extend(config.metrics.iter().map(|at| format!("metrics   http://{at}/metrics\n")));
        if let Some(etcd) = &config.etcd {
            text += &format!("seat      {} at {}\n", etcd.seat, etcd.endpoints.join(", "));
        }
    }
    text + &verdict(path, found)
}
