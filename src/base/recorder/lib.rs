//! The flight recorder: the core's inputs and outputs, as they happened, so that the last minutes
//! before a takeover can be looked at and replayed.
//!
//! [`RecordedCluster`] wraps a node and records its steps in two fixed-size buffers. Each starts
//! with a snapshot of the node. When one is full the other is overwritten, so a full buffer of
//! history remains. A [`Dump`] is a file with both. [`replay`](Dump::replay) feeds its inputs to a
//! new core and compares the outputs.
//!
//! Keys are never recorded. Authentic frames are stored decrypted, and a replay seals them with
//! well-known keys. Of other frames, only the header and the length are stored.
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
