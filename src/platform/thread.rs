//! Creation of the program's threads, and tracking of the unused part of their stacks.
//!
//! A thread's stack is as large as the deepest call that it may ever make, and mostly empty.
//! [`sched::lock_memory`](super::sched::lock_memory) keeps in memory what is used, not the rest.
use std::io;
use std::ops::Range;
use std::sync::atomic::{AtomicUsize, Ordering};
use std::sync::{Mutex, MutexGuard, PoisonError};
use std::thread::{Builder, JoinHandle};
use std::time::{Duration, Instant};

/// More threads than these may run; the stacks of the others are kept whole.
const KNOWN_MAX: usize = 96;
/// So much below the place where a thread begins its work is kept, too: its usual calls need it.
const KEPT: usize = 4 << 10;
/// So much of a stack may be in use already where a thread begins its work.
const BEGUN: usize = 8 << 10;
/// Longest wait for threads to enter their stacks in the table; a later one's is kept whole.
const START_WAIT: Duration = Duration::from_millis(2);

/// Threads that were started, and have not entered their stacks yet.
static STARTING: AtomicUsize = AtomicUsize::new(0);

/// The lowest and the highest address of what a thread has not used; both 0: free.
struct UnusedStack {
    from: AtomicUsize,
    to: AtomicUsize,
}

static UNUSED: [UnusedStack; KNOWN_MAX] =
    [const { UnusedStack { from: AtomicUsize::new(0), to: AtomicUsize::new(0) } }; KNOWN_MAX];

/// A lock whose data stay good whoever panicked: every change under it is a whole one.
pub fn lock<T>(mutex: &Mutex<T>) -> MutexGuard<'_, T> {
    mutex.lock().unwrap_or_else(PoisonError::into_inner)
}

/// Starts `work` in a thread of this name, with a stack of so many bytes.
///
/// # Errors
/// The kernel has no thread or no memory for it.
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
        let _place = StackSlot::take(stack);
        STARTING.fetch_sub(1, Ordering::AcqRel);
        work()
    });
    started.inspect_err(|_| _ = STARTING.fetch_sub(1, Ordering::AcqRel))
}

/// The parts of all stacks that were not used when their threads began.
pub(super) fn unused() -> Vec<Range<usize>> {
    // Beside a caller with real-time priority, the last thread that it started has not run yet.
    let begun = Instant::now();
    while STARTING.load(Ordering::Acquire) > 0 && begun.elapsed() < START_WAIT {
        std::thread::sleep(START_WAIT / 50);
    }
    let range = |place: &UnusedStack| {
        let to = place.to.load(Ordering::Acquire);
        let from = place.from.load(Ordering::Acquire);
        // Another thread may have taken the place meanwhile, or be taking it.
        let same = place.to.load(Ordering::Acquire) == to;
        (same && from > 0 && from < to).then_some(from..to)
    };
    UNUSED.iter().filter_map(range).collect()
}

/// A thread's entry in the table, for as long as the thread lives.
struct StackSlot(Option<&'static UnusedStack>);

impl StackSlot {
    /// `stack`: how large the calling thread's stack is.
    fn take(stack: usize) -> StackSlot {
        let here = 0u8;
        let here = std::ptr::from_ref(&here).addr();
        // The stack's lowest address lies below `from`, and nothing of its neighbours above it.
        let (from, to) = (here.saturating_sub(stack) + BEGUN, here.saturating_sub(KEPT));
        let free = |place: &&UnusedStack| {
            let taken = place.from.compare_exchange(0, from, Ordering::AcqRel, Ordering::Relaxed);
            taken.is_ok()
        };
        let place = if from < to { UNUSED.iter().find(free) } else { None };
        if let Some(place) = place {
            place.to.store(to, Ordering::Release);
        }
        StackSlot(place)
    }
}

impl Drop for StackSlot {
    fn drop(&mut self) {
        if let Some(place) = self.0 {
            place.to.store(0, Ordering::Release);
            place.from.store(0, Ordering::Release);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use std::sync::mpsc::channel;

    #[test]
    fn what_a_thread_has_not_used_is_known_while_it_lives() {
        const STACK: usize = 3 << 20;
        let (go, wait) = channel::<()>();
        let (tell, told) = channel();
        let thread = start("deep", STACK, move || {
            let here = 0u8;
            tell.send(std::ptr::from_ref(&here).addr()).expect("somebody listens");
            let _ = wait.recv();
        })
        .expect("starts");
        let here = told.recv().expect("its place");
        let its = |range: &Range<usize>| range.end < here && here - range.end < 2 * KEPT;
        let found = unused().into_iter().find(its).expect("known");
        assert!(found.len() > STACK - 4 * KEPT && found.len() < STACK, "{} bytes", found.len());
        drop(go);
        thread.join().expect("ends");
        assert!(!unused().contains(&found), "still there");
    }
}
