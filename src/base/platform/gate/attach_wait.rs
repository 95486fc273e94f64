//! Synchronisation for threads that wait until the gate is attached to new interfaces.
use super::Quit;
use std::fmt;
use std::sync::{Arc, Condvar, Mutex, MutexGuard, PoisonError};
use std::time::Duration;

/// A handle for waiting until the gate is attached to every interface. Clones share the gate.
#[derive(Clone)]
pub struct Cover(Arc<CoverShared>);

struct CoverShared {
    quit: Arc<Quit>,
    rounds: Mutex<Rounds>,
    changed: Condvar,
}

/// Counters of requested and completed passes over all interfaces.
#[derive(Clone, Copy, Debug, Default)]
struct Rounds {
    requested: u64,
    done: u64,
}

impl fmt::Debug for Cover {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "Cover({:?})", *self.lock())
    }
}

impl Cover {
    pub(super) fn new(quit: Arc<Quit>) -> Cover {
        Cover(Arc::new(CoverShared { quit, rounds: Mutex::default(), changed: Condvar::new() }))
    }

    /// Waits until the gate has tried to attach to every current interface;
    /// [`Ungated`](super::Ungated) lists failures. Returns false after `limit`. It blocks, so do
    /// not call it on the engine's thread.
    pub fn wait(&self, limit: Duration) -> bool {
        let mut rounds = self.lock();
        rounds.requested += 1;
        let mine = rounds.requested;
        self.0.quit.wake.set();
        let waiting = |rounds: &mut Rounds| rounds.done < mine;
        let waited = self.0.changed.wait_timeout_while(rounds, limit, waiting);
        let (rounds, _) = waited.unwrap_or_else(PoisonError::into_inner);
        rounds.done >= mine
    }

    pub(super) fn quit(&self) -> &Quit {
        &self.0.quit
    }

    /// Starts a pass, and returns the number of the latest request that it satisfies.
    pub(super) fn begin(&self) -> u64 {
        self.lock().requested
    }

    pub(super) fn done(&self, round: u64) {
        self.lock().done = round;
        self.0.changed.notify_all();
    }

    fn lock(&self) -> MutexGuard<'_, Rounds> {
        self.0.rounds.lock().unwrap_or_else(PoisonError::into_inner)
    }
}
