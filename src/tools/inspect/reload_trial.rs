//! The guards' verdict on a reload. The daemon gets it from `latido reload --trial`.
use crate::guards::{ConfigVersion, GuardOccasion, PeerFacts, against_daemon};
use crate::running::RunningNode;
use crate::{Finding, FindingLevel};
use latido_api::{Client, ClientError, ControlReply};
use latido_messages::msg;
use std::path::Path;
use std::time::Duration;

/// How long a peer's state may lag behind: a fixed time besides two heartbeats, and the limit.
const LAG: (Duration, Duration) = (Duration::from_millis(300), Duration::from_secs(3));

/// Consults the guards about the configuration on disk. Returns the refusal, or a success with the
/// warnings in `fix`.
///
/// # Errors
/// The daemon does not answer.
pub fn verdict(runtime_dir: &Path, is_forced: bool) -> Result<ControlReply, ClientError> {
    let read = || {
        let status = Client::connect(runtime_dir)?.status()?;
        Ok::<_, ClientError>(RunningNode::with_status(runtime_dir, status))
    };
    let running = read()?;
    let reply = consult(&running, is_forced);
    let Some(config) = running.config.as_ref().filter(|_| !reply.ok) else { return Ok(reply) };
    // A peer that has just reloaded or started may not have been heard yet.
    std::thread::sleep((LAG.0 + config.timing.interval * 2).min(LAG.1));
    let now = read()?;
    let is_same = PeerFacts::of(&now.status) == PeerFacts::of(&running.status);
    Ok(if is_same { reply } else { consult(&now, is_forced) })
}

fn consult(running: &RunningNode, is_forced: bool) -> ControlReply {
    let name = Some(&*running.status.node);
    let loaded = latido_import::load_as(&running.source, name);
    let found = loaded.config.as_ref().and_then(|it| Some((it, it.find_node(name).ok()?)));
    // If the file is invalid, let the daemon report the errors.
    let Some((config, node)) = found else { return ControlReply::done(None) };
    let new = ConfigVersion { config, node, diagnostics: &loaded.diagnostics };
    let occasion = if is_forced { GuardOccasion::ForcedReload } else { GuardOccasion::Reload };
    against_daemon(occasion, new, Some(running), |change| {
        let mut warnings = Vec::new();
        for objection in change.objections().filter(|it| it.is_new) {
            if objection.stops() {
                return refusal(objection);
            }
            warnings.push(format!("{}; {}", objection.what, objection.fix).replace('\n', " "));
        }
        let fix = (!warnings.is_empty()).then(|| warnings.join("\n"));
        ControlReply { fix, ..ControlReply::done(None) }
    })
}

fn refusal(Finding { what, fix, level, is_error, .. }: Finding) -> ControlReply {
    let may_force = level == FindingLevel::Fault && !is_error;
    ControlReply::refused(msg!(guard_unchanged, what), msg!(guard_reload_fix, fix, may_force))
}
