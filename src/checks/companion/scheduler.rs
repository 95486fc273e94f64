//! The check loop: it runs each check when it is due, and reports the result to the engine.
use crate::{CheckOutcome, CheckVerdict, RiseFall};
use latido_api::checks::{CheckFinding, CheckId, PlacedCheck};
use latido_api::{Client, ClientError, ControlRequest, Order};
use latido_config::Question;
use latido_messages::msg;
use latido_platform::{clock, thread};
use std::sync::mpsc::{Receiver, Sender, channel};
use std::time::{Duration, Instant};

/// Between two looks at the list of checks.
const LOOK: Duration = Duration::from_secs(1);
/// Response times are reported after this time, if nothing else has changed.
const REMIND: Duration = Duration::from_secs(10);
/// While a good answer is awaited, a check is repeated after a tenth of the time that it has been
/// bad, but no sooner than this and no later than usual: its first good answer ends an outage.
const QUICKEST: Duration = Duration::from_millis(250);
/// The first questions of all checks are spread over so much time, at most.
const SPREAD: Duration = Duration::from_millis(250);
/// Questions under way at once: each takes a thread.
const THREADS_MAX: usize = 128;
/// Bytes of such a thread's stack; only what is used takes memory.
const STACK: usize = 128 << 10;

/// A check that is asked now.
struct ActiveCheck {
    placed: PlacedCheck,
    /// When it is asked next.
    next: Instant,
    /// A question is under way.
    waits: bool,
    verdict: RiseFall,
    /// When the first of the present bad answers was asked for.
    bad_since: Option<Instant>,
    /// The response times that the engine has not heard of.
    times_us: Vec<Option<u32>>,
    /// What the engine has heard of it, and when.
    told: Option<(CheckFinding, Instant)>,
}

/// An answer, and to which run of which check.
type FinishedCheck = (CheckId, u64, CheckOutcome);

/// All the checks of this process.
pub(super) struct CheckLoop {
    client: Client,
    /// Whose programs are asked here; `None`: everything but those of named users.
    user: Option<String>,
    checks: Vec<ActiveCheck>,
    under_way: usize,
    sender: Sender<FinishedCheck>,
    answers: Receiver<FinishedCheck>,
}

impl CheckLoop {
    pub(super) fn new(client: Client, user: Option<String>) -> CheckLoop {
        let (sender, answers) = channel();
        CheckLoop { client, user, checks: Vec::new(), under_way: 0, sender, answers }
    }

    /// Looks at the list, then asks and tells until it is time for the next look.
    pub(super) fn turn(&mut self) -> Result<(), ClientError> {
        self.look()?;
        let end = Instant::now() + LOOK;
        loop {
            let now = Instant::now();
            if now >= end {
                return Ok(());
            }
            let full = !self.begin(now);
            let due = self.checks.iter().filter(|one| !one.waits && !full).map(|one| one.next);
            let until = due.min().map_or(end, |due| due.min(end));
            if let Ok(heard) = self.answers.recv_timeout(until.saturating_duration_since(now)) {
                self.under_way -= 1;
                self.take(heard)?;
            }
        }
    }

    /// What is asked from now on. A resource that was restarted since the last look is another
    /// one: what was counted before says nothing about it.
    fn look(&mut self) -> Result<(), ClientError> {
        let listed = self.client.checks()?.checks;
        latido_api::companion::keep_alive();
        let mut before = std::mem::take(&mut self.checks);
        let now = Instant::now();
        for placed in listed {
            if !placed.active || !self.is_ours(&placed) {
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
                waits: false,
                verdict: RiseFall::default(),
                bad_since: None,
                times_us: Vec::new(),
                told: None,
            }));
        }
        Ok(())
    }

    fn is_ours(&self, check: &PlacedCheck) -> bool {
        let user = match &check.check.question {
            Question::Exec { user, .. } => user.as_deref(),
            _ => None,
        };
        user == self.user.as_deref()
    }

    /// Asks what is due. False: no more can be asked at once.
    fn begin(&mut self, now: Instant) -> bool {
        for one in self.checks.iter_mut().filter(|one| !one.waits && one.next <= now) {
            if self.under_way >= THREADS_MAX {
                return false;
            }
            one.next = now + one.placed.check.every;
            let (place, run) = (one.placed.place, one.placed.run);
            let (check, sender) = (one.placed.check.clone(), self.sender.clone());
            let question = move || _ = sender.send((place, run, crate::examine(&check, None)));
            match thread::start("check", STACK, question) {
                Ok(_) => {
                    one.waits = true;
                    self.under_way += 1;
                }
                Err(error) => say(&one.placed, &format!("not asked: no thread: {error}")),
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
        match self.client.send(&request) {
            // The list has changed meanwhile: the next look shows it.
            Ok(_) | Err(ClientError::Refused(_)) => Ok(()),
            Err(lost) => Err(lost),
        }
    }
}

impl ActiveCheck {
    /// Counts an answer. Returns what the engine is to hear of it.
    fn take(&mut self, outcome: CheckOutcome) -> Option<ControlRequest> {
        let CheckOutcome { verdict, mut message, took, certificate_expires } = outcome;
        let (now, well, check) =
            (Instant::now(), verdict == CheckVerdict::Good, &self.placed.check);
        self.waits = false;
        if verdict == CheckVerdict::NotAsked {
            message = msg!(resource_check_not_asked, why = message);
            if self.told.as_ref().is_none_or(|(told, _)| told.text != *message) {
                say(&self.placed, &message);
            }
        } else {
            self.verdict.count(well, (check.rise, check.fall), is_young(&self.placed));
            self.times_us.push(well.then(|| u32::try_from(took.as_micros()).unwrap_or(u32::MAX)));
            let asked = now.checked_sub(took).unwrap_or(now);
            self.bad_since = self.bad_since.or(Some(asked)).filter(|_| !well);
            if self.verdict.awaits_good_answer() {
                let bad_for = self.bad_since.map_or(Duration::ZERO, |since| now - since);
                self.next = self.next.min(asked + QUICKEST.max(bad_for / 10));
            }
        }
        let mut request = ControlRequest::of(Order::Checked);
        let PlacedCheck { place, run, .. } = self.placed;
        let failed = self.verdict.failed && verdict != CheckVerdict::NotAsked;
        let text = request.messages.add(&message);
        let said = CheckFinding { place, run, text, well, failed, ..CheckFinding::default() };
        let known = |(told, at): &(CheckFinding, Instant)| *told == said && now - *at < REMIND;
        // A failure each time: a maintenance may have ended, in which nothing was done about it.
        if !failed && self.told.as_ref().is_some_and(known) {
            return None;
        }
        self.told = Some((said.clone(), now));
        let bad_for = self.bad_since.filter(|_| verdict == CheckVerdict::Bad).map(|it| now - it);
        request.finding = Some(CheckFinding {
            bad_for_ms: bad_for.map(|span| u64::try_from(span.as_millis()).unwrap_or(u64::MAX)),
            times_us: std::mem::take(&mut self.times_us),
            certificate_expires,
            ..said
        });
        Some(request)
    }
}

/// For the log.
fn say(check: &PlacedCheck, text: &str) {
    let PlacedCheck { group, resource, check, .. } = check;
    println!("{group}/{resource}: {}: {text}", check.question.text());
}

/// When a check is asked first: not all of them at once.
fn offset(check: &PlacedCheck) -> Duration {
    let CheckId(group, resource, number) = check.place;
    let place = (group * 7 + resource * 5 + number * 3) % 16;
    check.check.every.min(SPREAD) * u32::try_from(place).unwrap_or(0) / 16
}

/// The resource was started a moment ago: a database that reads its journal first answers nobody
/// meanwhile, and would never come to an end if it was started again for that.
fn is_young(check: &PlacedCheck) -> bool {
    let since = clock::now().micros().saturating_sub(check.run);
    Duration::from_micros(since) < check.patience
}
