//! Pauses that grow: between repeated attempts, and between the polls of a long wait.
use std::time::Duration;

/// The pauses between repeated attempts.
#[derive(Clone, Copy, Debug)]
pub struct Backoff {
    /// The first pause.
    pub first: Duration,
    /// The upper limit.
    pub longest: Duration,
}

impl Backoff {
    /// Creates a back-off from the first and the longest pause, in milliseconds.
    pub const fn millis(first: u64, longest: u64) -> Backoff {
        Backoff { first: Duration::from_millis(first), longest: Duration::from_millis(longest) }
    }

    /// Returns the next pause after `pause`.
    pub fn after(self, pause: Duration) -> Duration {
        pause.saturating_mul(2).min(self.longest)
    }

    /// The pause after `earlier` previous pauses; 0 gives the first.
    pub fn nth(self, earlier: u32) -> Duration {
        self.first.saturating_mul(2u32.saturating_pow(earlier)).min(self.longest)
    }
}

/// The pause before the next poll of the daemon's status, after waiting for `waited`.
///
/// A quick result is seen at once. During a slow start, the polls leave the CPU to the service.
pub fn poll_pause(waited: Duration) -> Duration {
    (waited / 20).clamp(Duration::from_millis(10), Duration::from_millis(250))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn pauses_double_up_to_the_longest() {
        let pauses = Backoff::millis(100, 500);
        let counts = [0, 1, 2, 3, u32::MAX];
        assert_eq!(counts.map(|count| pauses.nth(count).as_millis()), [100, 200, 400, 500, 500]);
        assert_eq!(pauses.after(pauses.first), pauses.nth(1));
        assert_eq!(pauses.after(Duration::MAX), pauses.longest);
    }

    #[test]
    fn a_long_wait_is_polled_less_often() {
        let waited = [0, 200, 1_000, 60_000].map(Duration::from_millis);
        assert_eq!(waited.map(|it| poll_pause(it).as_millis()), [10, 10, 50, 250]);
    }
}
