//! A pause in this process's writes, before it exits.
//!
//! A process cannot end while one of its threads waits for a disk, not even by SIGKILL. An engine
//! that exits then keeps its sockets, and its successor cannot start. So it first waits until no
//! write is under way, and holds back new ones.
use crate::thread::lock;
use std::sync::Mutex;
use std::time::{Duration, Instant};

const POLL_INTERVAL: Duration = Duration::from_millis(2);
/// Writes go on after this time, in case the process has not exited after all.
const PAUSE: Duration = Duration::from_secs(2);

/// The number of writes under way, and the end of the pause.
static WRITES: Mutex<(usize, Option<Instant>)> = Mutex::new((0, None));

/// A write that is under way until this is dropped.
pub struct DiskWrite(());

impl DiskWrite {
    /// Waits for the end of a pause.
    pub fn begin() -> DiskWrite {
        loop {
            let mut writes = lock(&WRITES);
            if writes.1.is_none_or(|end| Instant::now() >= end) {
                writes.0 += 1;
                return DiskWrite(());
            }
            drop(writes);
            std::thread::sleep(POLL_INTERVAL);
        }
    }
}

impl Drop for DiskWrite {
    fn drop(&mut self) {
        lock(&WRITES).0 -= 1;
    }
}

/// Begins the pause as soon as no thread writes, or is otherwise in uninterruptible sleep. Returns
/// `false` if that has not happened within `limit`.
pub fn pause_within(limit: Duration) -> bool {
    let begun = Instant::now();
    while begun.elapsed() < limit {
        let is_stuck = has_stuck_thread();
        let mut writes = lock(&WRITES);
        if writes.0 == 0 && !is_stuck {
            writes.1 = Some(Instant::now() + PAUSE);
            return true;
        }
        drop(writes);
        std::thread::sleep(POLL_INTERVAL.max(begun.elapsed() / 20));
    }
    false
}

fn has_stuck_thread() -> bool {
    let threads = std::fs::read_dir("/proc/self/task").into_iter().flatten().flatten();
    let mut lines = threads.filter_map(|it| std::fs::read_to_string(it.path().join("stat")).ok());
    // The state follows the name, which is in parentheses.
    lines.any(|line| line.rsplit_once(") ").is_some_and(|(_, rest)| rest.starts_with('D')))
}
