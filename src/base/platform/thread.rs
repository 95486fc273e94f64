//! Creation of the program's threads, and tracking of the unused part of their stacks.
//!
//! Stacks are sized for the worst case and are mostly empty.
//! [`sched::lock_memory`](super::sched::lock_memory) locks only the used part.
use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

/// The number of stacks tracked. The stacks of further threads are locked entirely.
const TRACKED_MAX: usize = 96;
/// Bytes below a thread's entry point that are locked for its usual calls.
const KEPT: usize = 4 << 10;
/// The most stack that may already be in use at a thread's entry point.
const USED_AT_ENTRY: usize = 8 << 10;
/// How long to wait for new threads to register. A late thread's stack is locked entirely.
const START_WAIT: Duration = Duration::from_millis(2);

/// The number of started threads that have not registered their stacks yet.
static STARTING: AtomicUsize = AtomicUsize::new(0);

/// The address range of a stack's unused part. Both are 0 in a free slot.
struct UnusedStack {
    from: AtomicUsize,
    to: AtomicUsize,
}

static UNUSED: [UnusedStack; TRACKED_MAX] =
    [const { UnusedStack { from: AtomicUsize::new(0), to: AtomicUsize::new(0) } }; TRACKED_MAX];

/// Locks a mutex, ignoring poisoning. Only for data that a panic cannot leave inconsistent.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Starts `work` on a named thread with `stack` bytes of stack.
///
/// # Errors
/// The thread limit is reached, or there is not enough memory.
///
/// # Panics
/// If the name contains a zero byte.
pub fn start<T: Send + 'static>(
    name: impl Into<String>,
    stack: usize,
    work: impl FnOnce() -> T + Send + 'static,
) -> io::Result<JoinHandle<T>> {
    STARTING.fetch_add(1, Ordering::AcqRel);
    let started = Builder::new().name(name.into()).stack_size(stack).spawn(move || {
        let _slot = StackSlot::take(stack);
        STARTING.fetch_sub(1, Ordering::AcqRel);
        super::memory::lock_new_memory();
        work()
    });
    started.inspect_err(|_| _ = STARTING.fetch_sub(1, Ordering::AcqRel))
}

/// The address range of each thread's stack that was unused when the thread started.
pub(super) fn unused() -> Vec<Range<usize>> {
    // Wait for new threads to register: a real-time caller may have kept them from running.
    let begun = Instant::now();
    while STARTING.load(Ordering::Acquire) > 0 && begun.elapsed() < START_WAIT {
        std::thread::sleep(START_WAIT / 50);
    }
    let range = |slot: &UnusedStack| {
        let to = slot.to.load(Ordering::Acquire);
        let from = slot.from.load(Ordering::Acquire);
        // Read the end again: another thread may be reusing the slot concurrently.
        let same = slot.to.load(Ordering::Acquire) == to;
        (same && from > 0 && from < to).then_some(from..to)
    };
    UNUSED.iter().filter_map(range).collect()
}

/// A thread's entry in the table of stacks, held until the thread exits.
struct StackSlot(Option<&'static UnusedStack>);

impl StackSlot {
    /// Registers the calling thread's stack, which has `stack` bytes.
    fn take(stack: usize) -> StackSlot {
        let here = 0u8;
        let here = std::ptr::from_ref(&here).addr();
        // A conservative range that lies entirely within this thread's stack.
        let (from, to) = (here.saturating_sub(stack) + USED_AT_ENTRY, here.saturating_sub(KEPT));
        let free = |slot: &&UnusedStack| {
            let taken = slot.from.compare_exchange(0, from, Ordering::AcqRel, Ordering::Relaxed);
            taken.is_ok()
        };
        let slot = if from < to { UNUSED.iter().find(free) } else { None };
        if let Some(slot) = slot {
            slot.to.store(to, Ordering::Release);
        }
        StackSlot(slot)
    }
}

impl Drop for StackSlot {
    fn drop(&mut self) {
        if let Some(slot) = self.0 {
            slot.to.store(0, Ordering::Release);
            slot.from.store(0, Ordering::Release);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::channel;

    #[test]
    fn unused_stack_is_tracked_until_the_thread_exits() {
        const STACK: usize = 3 << 20;
        let (go, wait) = channel::<()>();
        let (sender, receiver) = channel();
        let thread = start("deep", STACK, move || {
            let here = 0u8;
            sender.send(std::ptr::from_ref(&here).addr()).expect("somebody listens");
            let _ = wait.recv();
        })
        .expect("starts");
        let here = receiver.recv().expect("its place");
        let its = |range: &Range<usize>| range.end < here && here - range.end < 2 * KEPT;
        let found = unused().into_iter().find(its).expect("known");
        assert!(found.len() > STACK - 4 * KEPT && found.len() < STACK, "{} bytes", found.len());
        drop(go);
        thread.join().expect("ends");
        assert!(!unused().contains(&found), "still there");
    }
}
