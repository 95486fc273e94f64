//! The flight recorder: the core's inputs and outputs, as they happened, so that the last minutes
//! before a takeover can be looked at and replayed.
//!
//! Internal to `latido`, with no stable interface: depend on `latido` instead.
//!
//! [`RecordedCluster`] is a node whose steps are noted. It keeps them in two halves of a fixed
//! size, each of which begins with the node's whole state. When one half is full the other begins
//! anew: so at least one full half is always there. A [`Dump`] is a copy of both for people, as a
//! file, and [`replay`](Dump::replay) gives a new core the same inputs and compares what it says.
//!
//! No key is ever among them. Of each frame that a key has opened stands what was in it; a replay
//! seals it anew, with keys that everybody knows. Of other frames only the beginning is kept, for
//! the core has not looked at more.
mod delta;
mod entry;
mod record;
pub mod records;
mod redaction;
mod replay;
mod tape;

pub use record::{Dump, DumpHeader, DumpReason, Unreadable};
pub use replay::{ReplayMismatch, ReplayStep, Replayed, StepKind};
pub use tape::{RecordedCluster, Tape, TapeSegment};

#[cfg(test)]
mod tests;
