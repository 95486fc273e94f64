//! The scheduler of all checks. One thread runs quick checks one after the other, and more are
//! added while it waits for a server.
use latido_platform::thread::{self, lock};
use std::collections::{BTreeMap, VecDeque};
use std::sync::{Arc, Condvar, Mutex, PoisonError};
use std::time::{Duration, Instant};

/// Maximum number of concurrent checks. Two schedulers stay within the usual 1,024 descriptors.
const THREADS_MAX: usize = 400;
/// Unused pages take no memory.
const STACK: usize = 256 << 10;
/// The most threads that are added at a time, and the most that stay idle.
pub(super) const BATCH: usize = 25;
/// If no thread has taken a check for this long, all threads are assumed to be blocked on servers.
const STALL: Duration = Duration::from_millis(20);
/// Spare threads exit once no thread has been added for this long.
const SPARE: Duration = Duration::from_secs(30);

/// A check that is repeated.
struct CheckTask {
    due: Instant,
    /// Its usual interval.
    every: Duration,
    /// Takes when it was due, and returns when it is due again; `None` ends it.
    run: Box<dyn FnMut(Instant) -> Option<Instant> + Send>,
}

struct CheckQueue {
    /// The checks that are not due yet. The number only makes the key unique.
    waiting: BTreeMap<(Instant, u64), CheckTask>,
    count: u64,
    /// Checks that are due and waiting for a free thread.
    ready: VecDeque<CheckTask>,
    threads: usize,
    idle: usize,
    /// When a thread last took a check, and when the last thread was added.
    taken: Instant,
    grown: Instant,
}

impl CheckQueue {
    fn new(now: Instant) -> CheckQueue {
        let (waiting, ready) = Default::default();
        CheckQueue { waiting, count: 0, ready, threads: 0, idle: 0, taken: now, grown: now }
    }

    /// How many more threads are needed. Lateness alone adds only a few, because on a busy CPU more
    /// threads make it worse.
    fn threads_needed(&self, now: Instant) -> usize {
        let Some(first) = self.ready.front() else { return 0 };
        match now - self.taken.max(first.due) >= STALL {
            true => self.ready.len().min(BATCH).min((self.threads - self.idle).max(1)),
            false => usize::from(now - first.due >= first.every / 4),
        }
    }

    fn next_due(&self) -> Option<Instant> {
        self.waiting.first_key_value().map(|((due, _), _)| *due)
    }
}

/// A queue of checks, with its threads.
pub(super) struct CheckScheduler {
    queue: Mutex<CheckQueue>,
    /// Signalled when a check is ready to run.
    work: Condvar,
    /// Signalled when a check is due before the dispatcher's next wake-up.
    earlier: Condvar,
}

impl CheckScheduler {
    /// Starts a thread that dispatches the checks until the process exits.
    pub(super) fn start() -> std::io::Result<Arc<CheckScheduler>> {
        let (queue, (work, earlier)) = (CheckQueue::new(Instant::now()).into(), Default::default());
        let scheduler = Arc::new(CheckScheduler { queue, work, earlier });
        let own = scheduler.clone();
        thread::start("scheduler", STACK, move || own.dispatch()).map(|_| scheduler)
    }

    /// Adds a check that first runs after `delay`. `run` is that of [`CheckTask`].
    pub(super) fn add(
        &self,
        (delay, every): (Duration, Duration),
        run: impl FnMut(Instant) -> Option<Instant> + Send + 'static,
    ) {
        let task = CheckTask { due: Instant::now() + delay, every, run: Box::new(run) };
        self.enqueue(&mut lock(&self.queue), task);
    }

    fn enqueue(&self, queue: &mut CheckQueue, task: CheckTask) {
        if queue.next_due().is_none_or(|first| task.due < first) {
            self.earlier.notify_one();
        }
        queue.count += 1;
        queue.waiting.insert((task.due, queue.count), task);
    }

    fn dispatch(self: Arc<Self>) {
        let mut queue = lock(&self.queue);
        loop {
            let now = Instant::now();
            let (helpers, before) = (queue.threads_needed(now), queue.ready.len());
            while let Some(first) = queue.waiting.first_entry().filter(|it| it.key().0 <= now) {
                let task = first.remove();
                queue.ready.push_back(task);
            }
            let wanted = helpers + usize::from(queue.ready.len() > before);
            (0..wanted.min(queue.idle)).for_each(|_| self.work.notify_one());
            for _ in 0..wanted.saturating_sub(queue.idle).min(THREADS_MAX - queue.threads) {
                let all = self.clone();
                queue.grown = now;
                queue.threads +=
                    usize::from(thread::start("check", STACK, move || all.serve()).is_ok());
            }
            let next = queue.next_due().map_or(Duration::from_secs(3600), |due| due - now);
            let pause = if queue.ready.is_empty() { next } else { next.min(STALL) };
            queue =
                self.earlier.wait_timeout(queue, pause).unwrap_or_else(PoisonError::into_inner).0;
        }
    }

    fn serve(&self) {
        let mut queue = lock(&self.queue);
        loop {
            let Some(mut task) = queue.ready.pop_front() else {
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
            let next = (task.run)(task.due);
            queue = lock(&self.queue);
            if let Some(next) = next {
                self.enqueue(&mut queue, CheckTask { due: next.max(Instant::now()), ..task });
            }
        }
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
            let every = Duration::from_secs(2);
            let task = |_| CheckTask { due: start, every, run: Box::new(|_| None) };
            let ready = (0..100).map(task).collect();
            let queue =
                CheckQueue { ready, threads: 4, taken: at(taken), ..CheckQueue::new(start) };
            assert_eq!(queue.threads_needed(at(now)), expected, "{now}");
        }
    }
}
