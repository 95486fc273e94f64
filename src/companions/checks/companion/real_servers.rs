//! The checks of a load balancer's real servers. They run on every node, whoever owns the group.
//!
//! There may be thousands of these checks, so they have their own scheduler and cannot delay a
//! resource's check. Only changes are reported.
use super::scheduler::{BATCH, CheckScheduler};
use crate::{CheckOutcome, CheckVerdict, RiseFall};
use latido_api::checks::{CheckFinding, CheckId};
use latido_api::{Client, ControlRequest, Order};
use latido_config::{Check, VirtualService};
use latido_messages::Message;
use latido_platform::thread::lock;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// The maximum delay between the first runs of consecutive batches, which save wake-ups.
const STAGGER: Duration = Duration::from_millis(200);
/// A result that differs only in its text is reported at most this often.
const REPORT_EVERY: Duration = Duration::from_secs(10);

/// Lists the checks of all real servers. Each `CheckId` holds the indices of the service, the
/// server and the check.
pub(super) fn list(services: &[VirtualService]) -> Vec<(CheckId, Check)> {
    let mut all = Vec::new();
    for (first, service) in services.iter().enumerate() {
        for (second, server) in service.servers.iter().enumerate() {
            let checks = service.checks_of(server).into_iter().enumerate();
            all.extend(checks.map(|(third, check)| (CheckId(first, second, third), check)));
        }
    }
    all
}

#[derive(Default)]
struct ServerHistory {
    counted: RiseFall,
    /// The last report: the result, whether it counted as failed, the text, and when.
    reported: Option<((CheckVerdict, bool), Message, Instant)>,
}

/// Repeats the checks until the process exits.
pub(super) fn start(
    checks: Vec<(CheckId, Check)>,
    client: &Arc<Mutex<Client>>,
) -> std::io::Result<()> {
    if checks.is_empty() {
        return Ok(());
    }
    let (scheduler, batches) = (CheckScheduler::start()?, checks.len().div_ceil(BATCH) as u32);
    for (index, (place, check)) in checks.into_iter().enumerate() {
        let delay = (check.every / batches).min(STAGGER) * (index / BATCH) as u32;
        let (mut history, client) = (ServerHistory::default(), client.clone());
        scheduler.add((delay, check.every), move |due| {
            history.run(place, &check, &client);
            Some(due + check.every)
        });
    }
    Ok(())
}

impl ServerHistory {
    fn run(&mut self, place: CheckId, check: &Check, client: &Mutex<Client>) {
        let CheckOutcome { verdict, message, .. } =
            CheckOutcome::timed(|| crate::run_check(check, None));
        let passed = verdict == CheckVerdict::Good;
        if verdict != CheckVerdict::NotRun {
            self.counted.count(passed, (check.rise, check.fall), false);
        }
        let failed = self.counted.failed;
        let is_known = self.reported.as_ref().is_some_and(|(result, text, at)| {
            *result == (verdict, failed) && (*text == message || at.elapsed() < REPORT_EVERY)
        });
        if !is_known {
            let mut request = ControlRequest::of(Order::ServerChecked);
            let text = request.messages.add(&message);
            let bad_for_ms = (verdict == CheckVerdict::Bad).then_some(0);
            request.finding = Some(CheckFinding {
                place,
                text,
                passed,
                failed,
                bad_for_ms,
                ..CheckFinding::default()
            });
            // Ignore a lost connection; the main thread handles it.
            let sent = lock(client).send(&request);
            self.reported = sent.ok().map(|_| ((verdict, failed), message, Instant::now()));
        }
    }
}
