//! One entry of the flight recorder: a single step of a node.
use latido_core::id::{GroupId, LinkId};
use latido_core::io::{Input, Output};
use latido_core::observations::Observation;
use latido_core::time::Duration;
use serde::{Deserialize, Serialize};

/// What the core was told, so long after the input before, or what it said.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum TapeEntry<'a> {
    /// It was asked what to do, and there was nothing.
    Quiet,
    /// It was asked what to do, and said this.
    Said(Output),
    /// An input that is neither a frame nor keys.
    Told(Duration, Input<'a>),
    /// Other keys from now on: their numbers.
    Keys(Duration, #[serde(borrow)] &'a [u8]),
    /// A frame.
    Frame(Duration, #[serde(borrow)] RecordedFrame<'a>),
    /// An observation, or its end.
    Observed(Duration, GroupId, Observation, bool),
}

/// A frame that came.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct RecordedFrame<'a> {
    pub(super) link: LinkId,
    /// The place of its sender's last one.
    pub(super) slot: u8,
    /// `Some`: no key has opened it. Only its beginning was kept, and so many bytes it had.
    pub(super) closed: Option<u16>,
    /// How it differs from that one: the header, and the body in the clear.
    #[serde(borrow)]
    pub(super) change: &'a [u8],
}
