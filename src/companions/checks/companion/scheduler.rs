//! The check loop: it runs each check when it is due, and reports the result to the engine.
use crate::{CheckOutcome, CheckVerdict, RiseFall};
use latido_api::checks::{CheckFinding, CheckId, PlacedCheck};
use latido_api::{Client, ClientError, ControlRequest, Order};
use latido_messages::msg;
use latido_platform::thread::lock;
use latido_platform::{clock, thread};
use std::sync::mpsc::{Receiver, Sender, channel};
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
/// Maximum number of concurrent checks; each uses a thread.
const THREADS_MAX: usize = 128;
/// The stack size of a check thread, in bytes. Unused pages take no memory.
const STACK: usize = 128 << 10;

/// A scheduled check.
struct ActiveCheck {
    placed: PlacedCheck,
    /// When the check runs next.
    next: Instant,
    /// Whether the check is running now.
    is_running: bool,
    verdict: RiseFall,
    /// Start of the first of the consecutive failed runs.
    bad_since: Option<Instant>,
    /// Response times not yet reported to the engine.
    times_us: Vec<Option<u32>>,
    /// The last report to the engine, and its time.
    reported: Option<(CheckFinding, Instant)>,
}

/// A finished check: its id, the `run` of its resource, and the outcome.
type FinishedCheck = (CheckId, u64, CheckOutcome);

/// The scheduler of all checks in this process.
pub(super) struct CheckLoop {
    client: Arc<Mutex<Client>>,
    /// The user whose checks this process runs; `None` for the checks that name no user.
    user: Option<String>,
    checks: Vec<ActiveCheck>,
    running: usize,
    sender: Sender<FinishedCheck>,
    answers: Receiver<FinishedCheck>,
}

impl CheckLoop {
    pub(super) fn new(client: Arc<Mutex<Client>>, user: Option<String>) -> CheckLoop {
        let (sender, answers) = channel();
        CheckLoop { client, user, checks: Vec::new(), running: 0, sender, answers }
    }

    /// Refreshes the list, then runs checks and reports results until the next refresh.
    pub(super) fn turn(&mut self) -> Result<(), ClientError> {
        self.refresh()?;
        let end = Instant::now() + REFRESH;
        loop {
            let now = Instant::now();
            if now >= end {
                return Ok(());
            }
            let full = !self.start_due(now);
            let due = self.checks.iter().filter(|one| !one.is_running && !full).map(|one| one.next);
            let until = due.min().map_or(end, |due| due.min(end));
            if let Ok(received) = self.answers.recv_timeout(until.saturating_duration_since(now)) {
                self.running -= 1;
                self.take(received)?;
            }
        }
    }

    /// Refreshes the list. Counters are reset for resources restarted since the last refresh.
    fn refresh(&mut self) -> Result<(), ClientError> {
        let listed = lock(&self.client).checks()?.checks;
        latido_api::companion::keep_alive();
        let mut before = std::mem::take(&mut self.checks);
        let now = Instant::now();
        for placed in listed {
            if !placed.active || super::user_of(&placed.check) != self.user.as_deref() {
                continue;
            }
            let same = |one: &ActiveCheck| {
                let PlacedCheck { place, run, check, .. } = &one.placed;
                (*place, *run, check) == (placed.place, placed.run, &placed.check)
            };
            let known = before.iter().position(same).map(|at| before.swap_remove(at));
            self.checks.push(known.unwrap_or_else(|| ActiveCheck {
                next: now + offset(&placed),
                placed,
                is_running: false,
                verdict: RiseFall::default(),
                bad_since: None,
                times_us: Vec::new(),
                reported: None,
            }));
        }
        Ok(())
    }

    /// Starts the checks that are due. Returns false at the concurrency limit.
    fn start_due(&mut self, now: Instant) -> bool {
        for one in self.checks.iter_mut().filter(|one| !one.is_running && one.next <= now) {
            if self.running >= THREADS_MAX {
                return false;
            }
            one.next = now + one.placed.check.every;
            let (place, run) = (one.placed.place, one.placed.run);
            let (check, sender) = (one.placed.check.clone(), self.sender.clone());
            let job = move || _ = sender.send((place, run, crate::examine(&check, None)));
            match thread::start("check", STACK, job) {
                Ok(_) => {
                    one.is_running = true;
                    self.running += 1;
                }
                Err(error) => log(&one.placed, &format!("cannot start a thread: {error}")),
            }
        }
        true
    }

    fn take(&mut self, (place, run, outcome): FinishedCheck) -> Result<(), ClientError> {
        let same = |one: &&mut ActiveCheck| one.placed.place == place && one.placed.run == run;
        let Some(request) = self.checks.iter_mut().find(same).and_then(|one| one.take(outcome))
        else {
            return Ok(());
        };
        match lock(&self.client).send(&request) {
            // The list has changed; the next refresh picks that up.
            Ok(_) | Err(ClientError::Refused(_)) => Ok(()),
            Err(lost) => Err(lost),
        }
    }
}

impl ActiveCheck {
    /// Counts a result. Returns the report for the engine, if any.
    fn take(&mut self, outcome: CheckOutcome) -> Option<ControlRequest> {
        let CheckOutcome { verdict, mut message, took, certificate_expires } = outcome;
        let (now, passed, check) =
            (Instant::now(), verdict == CheckVerdict::Good, &self.placed.check);
        self.is_running = false;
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
