//! The checks of a load balancer's real servers. They run on every node, whoever owns the group.
//!
//! There may be thousands of these checks, so they have their own threads and cannot delay a
//! resource's check. One thread runs quick checks sequentially, and more threads are added when it
//! blocks on a server. Only changes are reported.
use crate::{CheckOutcome, CheckVerdict, RiseFall};
use latido_api::checks::{CheckFinding, CheckId};
use latido_api::{Client, ControlRequest, Order};
use latido_config::{Check, VirtualService};
use latido_messages::Message;
use latido_platform::thread::{self, lock};
use std::cmp::Reverse;
use std::collections::BinaryHeap;
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Maximum number of concurrent checks, within the usual limit of 1,024 descriptors.
const THREADS_MAX: usize = 400;
const STACK: usize = 128 << 10;
/// Checks start in batches of this size, which saves wake-ups.
const BATCH: usize = 25;
/// The maximum delay between the first runs of consecutive batches.
const STAGGER: Duration = Duration::from_millis(200);
/// If no thread has taken a check for this long, all threads are assumed to be blocked on servers.
const STALL: Duration = Duration::from_millis(20);
/// Spare threads exit once no thread has been added for this long.
const SPARE: Duration = Duration::from_secs(30);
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

struct CheckQueue {
    /// The checks that are not running: when each is due, and its index.
    due: BinaryHeap<Reverse<(Instant, usize)>>,
    /// Checks that are due and waiting for a free thread.
    ready: std::collections::VecDeque<(Instant, usize)>,
    threads: usize,
    idle: usize,
    /// When a thread last took a check, and when the last thread was added.
    taken: Instant,
    grown: Instant,
}

impl CheckQueue {
    /// How many more threads are needed. Lateness alone adds only a few, because on a busy CPU more
    /// threads make it worse.
    fn threads_needed(&self, now: Instant, interval_of: impl Fn(usize) -> Duration) -> usize {
        let Some((due, index)) = self.ready.front() else { return 0 };
        match now - self.taken.max(*due) >= STALL {
            true => self.ready.len().min(BATCH).min((self.threads - self.idle).max(1)),
            false => usize::from(now - *due >= interval_of(*index) / 4),
        }
    }
}

struct ServerChecks {
    checks: Vec<(CheckId, Check, Mutex<ServerHistory>)>,
    client: Arc<Mutex<Client>>,
    queue: Mutex<CheckQueue>,
    /// Signalled when a check is ready to run.
    work: Condvar,
    /// Signalled when a check is due before the dispatcher's next wake-up.
    earlier: Condvar,
}

/// Starts a thread that dispatches the checks until the process exits.
pub(super) fn start(
    checks: Vec<(CheckId, Check)>,
    client: Arc<Mutex<Client>>,
) -> std::io::Result<()> {
    if checks.is_empty() {
        return Ok(());
    }
    let (now, batches) = (Instant::now(), checks.len().div_ceil(BATCH) as u32);
    let due = checks.iter().enumerate().map(|(index, (_, check))| {
        Reverse((now + (check.every / batches).min(STAGGER) * (index / BATCH) as u32, index))
    });
    let queue = CheckQueue {
        due: due.collect(),
        ready: Default::default(),
        threads: 0,
        idle: 0,
        taken: now,
        grown: now,
    };
    let checks = checks.into_iter().map(|(id, check)| (id, check, Mutex::default())).collect();
    let (work, earlier) = Default::default();
    let all = Arc::new(ServerChecks { checks, client, queue: queue.into(), work, earlier });
    thread::start("servers", STACK, move || all.dispatch()).map(drop)
}

impl ServerChecks {
    fn dispatch(self: Arc<Self>) {
        let mut queue = lock(&self.queue);
        loop {
            let now = Instant::now();
            let helpers = queue.threads_needed(now, |index| self.checks[index].1.every);
            let waiting = queue.ready.len();
            while let Some(Reverse(next)) = queue.due.peek().copied().filter(|it| it.0.0 <= now) {
                queue.due.pop();
                queue.ready.push_back(next);
            }
            let wanted = helpers + usize::from(queue.ready.len() > waiting);
            (0..wanted.min(queue.idle)).for_each(|_| self.work.notify_one());
            for _ in 0..wanted.saturating_sub(queue.idle).min(THREADS_MAX - queue.threads) {
                let all = self.clone();
                queue.grown = now;
                queue.threads +=
                    usize::from(thread::start("check", STACK, move || all.serve()).is_ok());
            }
            let next = queue.due.peek().map_or(REPORT_EVERY, |Reverse((due, _))| *due - now);
            let pause = if queue.ready.is_empty() { next } else { next.min(STALL) };
            queue =
                self.earlier.wait_timeout(queue, pause).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn serve(&self) {
        let mut queue = lock(&self.queue);
        loop {
            let Some((due, index)) = queue.ready.pop_front() else {
                if queue.idle >= BATCH && queue.grown.elapsed() >= SPARE {
                    queue.threads -= 1;
                    return;
                }
                queue.idle += 1;
                queue = self.work.wait(queue).unwrap_or_else(PoisonError::into_inner);
                queue.idle -= 1;
                continue;
            };
            queue.taken = Instant::now();
            drop(queue);
            let next = (due + self.run(index)).max(Instant::now());
            queue = lock(&self.queue);
            if queue.due.peek().is_none_or(|Reverse((first, _))| next < *first) {
                self.earlier.notify_one();
            }
            queue.due.push(Reverse((next, index)));
        }
    }

    /// Runs a check, and returns its interval.
    fn run(&self, index: usize) -> Duration {
        let (place, check, history) = &self.checks[index];
        let CheckOutcome { verdict, message, .. } =
            CheckOutcome::timed(|| crate::run_check(check, None));
        let (mut history, passed) = (lock(history), verdict == CheckVerdict::Good);
        if verdict != CheckVerdict::NotRun {
            history.counted.count(passed, (check.rise, check.fall), false);
        }
        let failed = history.counted.failed;
        let is_known = history.reported.as_ref().is_some_and(|(result, text, at)| {
            *result == (verdict, failed) && (*text == message || at.elapsed() < REPORT_EVERY)
        });
        if !is_known {
            let mut request = ControlRequest::of(Order::ServerChecked);
            let (place, text) = (*place, request.messages.add(&message));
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
            let sent = lock(&self.client).send(&request);
            history.reported = sent.ok().map(|_| ((verdict, failed), message, Instant::now()));
        }
        check.every
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn threads_are_added_for_silent_servers_and_hardly_for_a_busy_cpu() {
        let start = Instant::now();
        let at = |ms| start + Duration::from_millis(ms);
        for (taken, now, expected) in [(0, 10, 0), (0, 30, 4), (399, 400, 0), (599, 600, 1)] {
            let ready = (0..100).map(|index| (start, index)).collect();
            let queue = CheckQueue {
                due: BinaryHeap::new(),
                ready,
                threads: 4,
                idle: 0,
                taken: at(taken),
                grown: start,
            };
            assert_eq!(
                queue.threads_needed(at(now), |_| Duration::from_secs(2)),
                expected,
                "{now}"
            );
        }
    }
}
