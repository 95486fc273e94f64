//! `latido check --config witness.toml`: the check of a witness's configuration.
use super::verdict;
use latido_config::{Diagnostic, WitnessConfig, colours};
use std::path::Path;
use std::process::ExitCode;

/// Whether a file is a witness's: it has a list of clusters, where a node has one, and no groups.
pub(super) fn is_one(path: &Path) -> bool {
    let text = std::fs::read_to_string(path).unwrap_or_default();
    let has = |word: &str| text.lines().any(|line| line.trim_start().starts_with(word));
    has("[[cluster]]") && !has("[[group]]") && !has("nodes")
}

/// The same outcome as for a node's file.
pub(super) fn run(path: &Path, json: bool) -> ExitCode {
    let (config, diagnostics) = WitnessConfig::diagnose(path);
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
        let clusters: Vec<&str> = config.clusters.iter().map(|ward| &*ward.cluster).collect();
        let links: Vec<&str> = config.links.iter().map(|link| &*link.name).collect();
        text += &format!("witness   {}\nclusters  {}\n", config.name, clusters.join(", "));
        text += &format!("links     {}\n", links.join(", "));
    }
    text + &verdict(path, found)
}
