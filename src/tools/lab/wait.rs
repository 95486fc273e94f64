//! Helpers that wait for a condition instead of sleeping for a fixed time.
use super::error::{LabError, LabResult};
use std::sync::atomic::{AtomicBool, Ordering};
use std::time::{Duration, Instant};

/// Polling interval.
const PAUSE: Duration = Duration::from_millis(1);

/// Polling interval after one second, so that a long wait uses little CPU.
const LONGEST_PAUSE: Duration = Duration::from_millis(20);

/// Whether all waits must abort.
static INTERRUPTED: AtomicBool = AtomicBool::new(false);

/// Makes all current and future waits fail, in all threads, so that the laboratory is cleaned up
/// normally.
pub fn interrupt() {
    INTERRUPTED.store(true, Ordering::SeqCst);
}

/// Whether [`interrupt`] was called.
pub fn is_interrupted() -> bool {
    INTERRUPTED.load(Ordering::SeqCst)
}

fn check_interrupt() -> LabResult<()> {
    if is_interrupted() { Err(LabError::new("interrupted")) } else { Ok(()) }
}

/// Sleeps for `period`.
///
/// # Errors
/// When interrupted.
pub fn pass(period: Duration) -> LabResult<()> {
    never(period, "", || None::<()>)
}

/// Calls `check` every 1 to 20 ms until it returns a value.
///
/// # Errors
/// Timed out after `limit` (the error names `what`), or interrupted.
pub fn until<T>(
    limit: Duration,
    what: impl std::fmt::Display,
    mut check: impl FnMut() -> Option<T>,
) -> LabResult<T> {
    let start = Instant::now();
    loop {
        if let Some(found) = check() {
            return Ok(found);
        }
        if start.elapsed() >= limit {
            return Err(LabError::new(format!("timed out after {limit:?} waiting for {what}")));
        }
        check_interrupt()?;
        std::thread::sleep((start.elapsed() / 50).clamp(PAUSE, LONGEST_PAUSE));
    }
}

/// Checks that `check` returns `None` throughout `period`.
///
/// # Errors
/// `check` returned a value, which the message includes, or the wait was interrupted.
pub fn never<T: std::fmt::Debug>(
    period: Duration,
    what: impl std::fmt::Display,
    mut check: impl FnMut() -> Option<T>,
) -> LabResult<()> {
    let start = Instant::now();
    while start.elapsed() < period {
        if let Some(found) = check() {
            let after = start.elapsed();
            return Err(LabError::new(format!("{what} after {after:?}: {found:?}")));
        }
        check_interrupt()?;
        std::thread::sleep(PAUSE);
    }
    Ok(())
}
