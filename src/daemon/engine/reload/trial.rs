//! The trial of a new configuration before a reload. A separate process consults the guards that
//! `latido check` and `latido apply` have, because they run programs and send probes.
use latido_api::ControlReply;
use latido_messages::msg;
use latido_platform::process::printed_by;
use std::path::Path;
use std::process::Command;
use std::time::{Duration, Instant};

/// The trial's timeout, longer than any check should take. Exceeding it does not block the reload.
const LIMIT: Duration = Duration::from_secs(50);

/// Tries the configuration that is now on disk. Returns the warnings, one on each line, or the
/// refusal.
pub(crate) fn run(runtime: &Path, is_forced: bool) -> Result<Option<String>, ControlReply> {
    let mut command = Command::new("/proc/self/exe");
    command.args(["reload", "--trial", "--runtime-dir"]).arg(runtime);
    command.args(is_forced.then_some("--force"));
    let begun = Instant::now();
    let output = printed_by(command, LIMIT).unwrap_or_default();
    match output
        .lines()
        .find_map(|line| serde_json::from_slice::<ControlReply>(line.as_bytes()).ok())
    {
        Some(verdict) if verdict.ok => {
            verdict.fix.iter().flat_map(|it| it.lines()).for_each(|line| log::warn!("{line}"));
            Ok(verdict.fix)
        }
        Some(refusal) => Err(refusal),
        None if is_forced || begun.elapsed() >= LIMIT => Ok(None),
        None => Err(ControlReply::refused(
            msg!(guard_unchanged, what = msg!(guard_trial_failed)),
            msg!(guard_reload_fix, fix = msg!(guard_trial_failed_fix), may_force = true),
        )),
    }
}
