//! Measured gaps between heartbeats, and the times that `latido advise` derives from them.
pub mod advice;
pub mod measured;

pub use advice::{Advice, Bound, Now, TARGET, TOO_FEW, Verdict, advise, lines};
pub use measured::{Histogram as MeasuredGaps, Link, Measured, Peer};
