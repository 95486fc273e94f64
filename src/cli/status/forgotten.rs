//! The part of `latido status` about storage that forgets. The command looks itself, so the answer
//! is current, and the daemon does not have to poll for it.
use super::wrapped;
use latido_api::report::Report;
use latido_inspect::forgotten::{ForgottenFiles, LastingFiles};
use latido_inspect::running::RunningNode;
use latido_messages::{Language, msg};
use std::path::Path;

fn at_risk(report: Report, runtime_dir: &Path) -> Option<ForgottenFiles> {
    let files = LastingFiles::of_daemon(&RunningNode::with_status(runtime_dir, report));
    Some(files.forgotten(Path::new("/"))).filter(ForgottenFiles::is_a_risk)
}

/// A paragraph for each file system that forgets.
pub(super) fn lines(report: Report, runtime_dir: &Path, language: Language) -> String {
    let node = report.node.clone();
    let warnings = at_risk(report, runtime_dir).into_iter().flat_map(|files| files.warnings());
    let messages = warnings.map(|(what, fix)| msg!(status_forgets, node, what, fix));
    messages.map(|message| wrapped("\n", "  ", &message.render(language))).collect()
}

/// Adds the field `forgotten_at_boot` to the daemon's line, whose other fields stay as they are.
pub(super) fn add_to_json(line: String, runtime_dir: &Path) -> String {
    let files = serde_json::from_slice(line.as_bytes())
        .ok()
        .and_then(|report| at_risk(report, runtime_dir));
    match (files, line.trim_end().strip_suffix('}')) {
        (Some(files), Some(fields)) => {
            format!("{fields},\"forgotten_at_boot\":{}}}\n", files.json())
        }
        _ => line,
    }
}
