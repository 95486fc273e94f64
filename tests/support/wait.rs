//! Polling for a condition, with a time limit.
use std::time::{Duration, Instant};

/// Calls `check` until it returns something. Panics with `what` when `timeout` is over.
#[track_caller]
pub fn wait_for<T>(timeout: Duration, what: &str, mut check: impl FnMut() -> Option<T>) -> T {
    let start = Instant::now();
    loop {
        if let Some(found) = check() {
            return found;
        }
        let waited = start.elapsed();
        assert!(waited < timeout, "timed out after {timeout:?}: {what}");
        std::thread::sleep(
            (waited / 100).clamp(Duration::from_millis(1), Duration::from_millis(5)),
        );
    }
}

/// Waits up to five seconds until `condition` holds.
#[track_caller]
pub fn wait_until(what: &str, mut condition: impl FnMut() -> bool) {
    wait_for(Duration::from_secs(5), what, || condition().then_some(()));
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_value_is_returned() {
        let mut results = [None, None, Some(1), Some(2)].into_iter();
        assert_eq!(wait_for(Duration::from_secs(60), "a value", || results.next()?), 1);
    }

    #[test]
    #[should_panic(expected = "timed out after 10ms: a value")]
    fn a_timeout_panics() {
        wait_for(Duration::from_millis(10), "a value", || None::<()>);
    }
}
