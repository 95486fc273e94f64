//! The groups' tracked checks. They run on every node.
use super::scheduler::CheckScheduler;
use crate::{CheckError, CheckResult, RiseFall};
use latido_api::checks::TrackingTask;
use latido_api::{Client, ControlRequest, Order};
use latido_messages::msg;
use latido_platform::thread::lock;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// A result that differs only in its text is reported at most this often.
const REPORT_EVERY: Duration = Duration::from_secs(10);

/// Applies `invert` to the result of a tracked check. A check that cannot run never passes, even if
/// inverted.
pub fn tracked_result(result: CheckResult, invert: bool) -> CheckResult {
    match result {
        Ok(answer) if invert => Err(CheckError::Bad(msg!(answer_inverted, answer))),
        Err(CheckError::Bad(answer)) if invert => Ok(msg!(answer_inverted, answer)),
        other => other,
    }
}

/// Repeats the check until the process exits.
pub(super) fn start(scheduler: &CheckScheduler, task: TrackingTask, client: Arc<Mutex<Client>>) {
    let (check, mut state) = (task.check, RiseFall::default());
    state.failed = task.failed == Some(true);
    // Without a previous result, the first one takes effect regardless of `rise` and `fall`.
    let mut steps = task.failed.map_or((1, 1), |_| (check.rise, check.fall));
    let (mut reported, mut bad_since) = (None::<(bool, _, Instant)>, None);
    scheduler.add((Duration::ZERO, check.every), move |_| {
        let begun = Instant::now();
        let result = tracked_result(crate::run_check(&check, None), task.invert);
        state.count(result.is_ok(), std::mem::replace(&mut steps, (check.rise, check.fall)), false);
        bad_since = bad_since.or(Some(begun)).filter(|_| result.is_err());
        let (Ok(text) | Err(CheckError::Bad(text) | CheckError::NotRun(text))) = result;
        let is_known = reported.as_ref().is_some_and(|(failed, known, at)| {
            *failed == state.failed && (*known == text || begun - *at < REPORT_EVERY)
        });
        if !is_known && !state.is_contradicted() {
            let mut request = ControlRequest::of(Order::Tracked);
            request.name = Some(task.condition.clone());
            request.for_ms = bad_since.map(|it| it.elapsed().as_millis() as u64);
            request.why = Some(request.messages.add(&text));
            // Ignore a lost connection; the main thread handles it.
            reported = lock(&client).send(&request).ok().map(|_| (state.failed, text, begun));
        }
        Some(begun + check.every)
    });
}
