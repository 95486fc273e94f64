//! Measurement of the host's stalls, by a thread on each CPU that notes when it wakes late.
use latido_platform::sched;
use std::sync::atomic::{AtomicBool, Ordering};
use std::sync::{Arc, Mutex};
use std::thread::JoinHandle;
use std::time::{Duration, Instant};

/// The sampling interval.
const PAUSE: Duration = Duration::from_millis(1);
/// The shortest gap that counts as a stall.
const LEAST: Duration = Duration::from_millis(2);
/// A real-time priority, so that these threads stall when the daemons do.
const PRIORITY: u8 = 1;

/// A recorder of stalls, which stops when dropped.
pub(crate) struct Stalls {
    found: Arc<Mutex<Vec<(Instant, Duration)>>>,
    stop: Arc<AtomicBool>,
    threads: Vec<JoinHandle<()>>,
}

impl Stalls {
    pub(crate) fn start() -> Stalls {
        let found = Arc::new(Mutex::new(Vec::new()));
        let stop = Arc::new(AtomicBool::new(false));
        let count = std::thread::available_parallelism().map_or(1, usize::from);
        let look = |cpu: usize| {
            let (found, stop) = (Arc::clone(&found), Arc::clone(&stop));
            std::thread::spawn(move || {
                let mut set = rustix::thread::CpuSet::new();
                set.set(cpu);
                // If either call fails, this measures the stalls of an ordinary thread.
                let _ = rustix::thread::sched_setaffinity(None, &set);
                let _ = sched::realtime(PRIORITY);
                let mut last = Instant::now();
                while !stop.load(Ordering::Relaxed) {
                    std::thread::sleep(PAUSE);
                    let now = Instant::now();
                    if now - last > LEAST {
                        found.lock().expect("no panic while it is held").push((now, now - last));
                    }
                    last = now;
                }
            })
        };
        let threads = (0..count).map(look).collect();
        Stalls { found, stop, threads }
    }

    /// The longest stall that overlaps this period.
    pub(crate) fn worst(&self, from: Instant, to: Instant) -> Duration {
        let found = self.found.lock().expect("no panic while it is held");
        let within = found.iter().filter(|(end, length)| *end >= from && *end - *length <= to);
        within.map(|(_, length)| *length).max().unwrap_or_default()
    }

    /// Asserts that the period took at most `limit`. The longest stall in it is added twice,
    /// because it can delay both the old and the new owner.
    #[track_caller]
    pub(crate) fn assert_within(&self, what: &str, from: Instant, to: Instant, limit: Duration) {
        let (took, stalled) = (to - from, self.worst(from, to));
        let allowed = limit + stalled * 2;
        assert!(took <= allowed, "{what} after {took:?}; limit {limit:?}, stalled {stalled:?}");
    }
}

impl Drop for Stalls {
    fn drop(&mut self) {
        self.stop.store(true, Ordering::Relaxed);
        for thread in self.threads.drain(..) {
            let _ = thread.join();
        }
    }
}
