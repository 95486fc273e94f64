//! Random retry delays, so that two nodes do not keep retrying at the same moment.
use crate::time::Duration;

/// A generator of random durations (xorshift64*). It is not cryptographically secure.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct BackOff(u64);

impl BackOff {
    pub(super) fn new(seed: u64) -> BackOff {
        // Force a nonzero seed: xorshift never leaves the state zero.
        BackOff(seed | 1)
    }

    /// Returns a random duration between `span` and twice `span`.
    pub(super) fn one_to_two(&mut self, span: Duration) -> Duration {
        self.0 ^= self.0 >> 12;
        self.0 ^= self.0 << 25;
        self.0 ^= self.0 >> 27;
        let draw = self.0.wrapping_mul(0x2545_f491_4f6c_dd1d) >> 48;
        span + span.ratio(draw, 1 << 16)
    }
}
