//! A signal with which the event loop wakes a thread, without blocking or allocating.
use std::sync::OnceLock;
use std::sync::atomic::{AtomicBool, Ordering};
use std::thread::Thread;
use std::time::Duration;

/// One thread waits, and any thread rings.
#[derive(Debug, Default)]
pub(crate) struct Doorbell {
    waiter: OnceLock<Thread>,
    has_rung: AtomicBool,
}

impl Doorbell {
    pub(crate) fn ring(&self) {
        self.has_rung.store(true, Ordering::SeqCst);
        self.waiter.get().into_iter().for_each(Thread::unpark);
    }

    /// Waits for at most `limit`. Returns whether it has rung since the last call.
    pub(crate) fn wait(&self, limit: Duration) -> bool {
        self.waiter.get_or_init(std::thread::current);
        if !self.has_rung.load(Ordering::SeqCst) {
            std::thread::park_timeout(limit);
        }
        self.has_rung.swap(false, Ordering::SeqCst)
    }
}
