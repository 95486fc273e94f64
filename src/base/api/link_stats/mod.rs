//! Measured gaps between heartbeats, and the times that `latido advise` derives from them.
//!
#![cfg_attr(doc, doc = include_str!("design.md"))]
pub mod advice;
mod histogram;
pub mod measured;

pub use advice::{Advice, Bound, Confidence, CurrentTiming, TARGET, TOO_FEW, advise, lines};
pub use histogram::{BUCKETS, Histogram};
pub use measured::{LinkStats, Measured, PeerStats, SpanHistogram};
