//! The checks of the resources that run here. The engine's list of them changes with every start.
use super::scheduler::CheckScheduler;
use crate::{CheckOutcome, CheckVerdict, RiseFall};
use latido_api::checks::{CheckFinding, CheckId, PlacedCheck};
use latido_api::{Client, ClientError, ControlRequest, Order};
use latido_messages::msg;
use latido_platform::clock;
use latido_platform::thread::lock;
use std::sync::{Arc, Mutex};
use std::time::{Duration, Instant};

/// Interval between refreshes of the check list.
const REFRESH: Duration = Duration::from_secs(1);
/// Response times are reported after this time, if nothing else has changed.
const REPORT_EVERY: Duration = Duration::from_secs(10);
/// The shortest interval of a failing check. To see the end of an outage early, it is repeated
/// after a tenth of the time it has been failing, at most its usual interval.
const QUICKEST: Duration = Duration::from_millis(250);
/// The first runs of all checks are spread over at most this time.
const SPREAD: Duration = Duration::from_millis(250);

/// A scheduled check.
struct ActiveCheck {
    placed: PlacedCheck,
    /// When the check runs next.
    next: Instant,
    verdict: RiseFall,
    /// Start of the first of the consecutive failed runs.
    bad_since: Option<Instant>,
    /// Response times not yet reported to the engine.
    times_us: Vec<Option<u32>>,
    /// The last report to the engine, and its time.
    reported: Option<(CheckFinding, Instant)>,
}

/// The checks that are scheduled. Each ends when its entry here is dropped.
#[derive(Default)]
pub(super) struct ResourceChecks(Vec<Arc<PlacedCheck>>);

impl ResourceChecks {
    /// Follows the engine's list for a moment. A resource that was restarted gets new counters.
    /// `user`: the one whose checks this process runs; `None` for the checks that name no user.
    pub(super) fn turn(
        &mut self,
        scheduler: &CheckScheduler,
        (client, user): (&Arc<Mutex<Client>>, Option<&str>),
    ) -> Result<(), ClientError> {
        let mut listed = lock(client).checks()?.checks;
        latido_api::companion::keep_alive();
        listed.retain(|it| it.active && super::user_of(&it.check) == user);
        let before = std::mem::take(&mut self.0);
        for placed in listed {
            let same = |one: &&Arc<PlacedCheck>| {
                (one.place, one.run, &one.check) == (placed.place, placed.run, &placed.check)
            };
            let known = before.iter().find(same).cloned();
            self.0.push(known.unwrap_or_else(|| start(scheduler, placed, client.clone())));
        }
        drop(before);
        std::thread::sleep(REFRESH);
        Ok(())
    }
}

fn start(
    scheduler: &CheckScheduler,
    placed: PlacedCheck,
    client: Arc<Mutex<Client>>,
) -> Arc<PlacedCheck> {
    let entry = Arc::new(placed.clone());
    let (listed, times) = (Arc::downgrade(&entry), (offset(&placed), placed.check.every));
    let (verdict, bad_since, times_us, reported) = Default::default();
    let mut active =
        ActiveCheck { placed, next: Instant::now(), verdict, bad_since, times_us, reported };
    scheduler.add(times, move |_| {
        listed.upgrade()?;
        active.next = Instant::now() + active.placed.check.every;
        if let Some(request) = active.take(crate::examine(&active.placed.check, None)) {
            // The engine refuses the result of an earlier start, and the main thread handles a
            // lost connection.
            let _ = listed.upgrade().map(|_| lock(&client).send(&request));
        }
        Some(active.next)
    });
    entry
}

impl ActiveCheck {
    /// Counts a result. Returns the report for the engine, if any.
    fn take(&mut self, outcome: CheckOutcome) -> Option<ControlRequest> {
        let CheckOutcome { verdict, mut message, took, certificate_expires } = outcome;
        let (now, passed, check) =
            (Instant::now(), verdict == CheckVerdict::Good, &self.placed.check);
        if verdict == CheckVerdict::NotRun {
            message = msg!(resource_check_not_asked, why = message);
            if self.reported.as_ref().is_none_or(|(reported, _)| reported.text != *message) {
                log(&self.placed, &message);
            }
        } else {
            self.verdict.count(passed, (check.rise, check.fall), has_just_started(&self.placed));
            self.times_us.push(passed.then(|| u32::try_from(took.as_micros()).unwrap_or(u32::MAX)));
            let started = now.checked_sub(took).unwrap_or(now);
            self.bad_since = self.bad_since.or(Some(started)).filter(|_| !passed);
            if self.verdict.awaits_success() {
                let bad_for = self.bad_since.map_or(Duration::ZERO, |since| now - since);
                self.next = self.next.min(started + QUICKEST.max(bad_for / 10));
            }
        }
        let mut request = ControlRequest::of(Order::Checked);
        let PlacedCheck { place, run, .. } = self.placed;
        let failed = self.verdict.failed && verdict != CheckVerdict::NotRun;
        let text = request.messages.add(&message);
        let finding = CheckFinding { place, run, text, passed, failed, ..CheckFinding::default() };
        let known = |(reported, at): &(CheckFinding, Instant)| {
            *reported == finding && now - *at < REPORT_EVERY
        };
        // Report every failure: earlier ones may have been ignored during maintenance.
        if !failed && self.reported.as_ref().is_some_and(known) {
            return None;
        }
        self.reported = Some((finding.clone(), now));
        let bad_for = self.bad_since.filter(|_| verdict == CheckVerdict::Bad).map(|it| now - it);
        request.finding = Some(CheckFinding {
            bad_for_ms: bad_for.map(|span| u64::try_from(span.as_millis()).unwrap_or(u64::MAX)),
            times_us: std::mem::take(&mut self.times_us),
            certificate_expires,
            ..finding
        });
        Some(request)
    }
}

/// Logs a line about a check.
fn log(check: &PlacedCheck, text: &str) {
    let PlacedCheck { group, resource, check, .. } = check;
    println!("{group}/{resource}: {}: {text}", check.kind.text());
}

/// Delay before a check's first run, to stagger the checks.
fn offset(check: &PlacedCheck) -> Duration {
    let CheckId(group, resource, number) = check.place;
    let place = (group * 7 + resource * 5 + number * 3) % 16;
    check.check.every.min(SPREAD) * u32::try_from(place).unwrap_or(0) / 16
}

/// Whether the resource is within its start-up grace period. A database does not respond while it
/// replays its journal, and would never finish if failed checks restarted it.
fn has_just_started(check: &PlacedCheck) -> bool {
    let since = clock::now().micros().saturating_sub(check.run);
    Duration::from_micros(since) < check.patience
}
