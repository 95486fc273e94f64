//! One entry of the flight recorder: a single step of a node.
use latido_core::id::LinkId;
use latido_core::io::{Input, Output};
use latido_core::time::Duration;
use serde::{Deserialize, Serialize};

/// An input, with the time since the previous input, or the result of a poll.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) enum TapeEntry<'a> {
    /// `poll` returned `None`.
    NoOutput,
    /// `poll` returned this output.
    Output(Output),
    /// Any input other than a frame or a key change.
    Input(Duration, Input<'a>),
    /// A key change. Only the key numbers are stored.
    Keys(Duration, #[serde(borrow)] &'a [u8]),
    /// A frame.
    Frame(Duration, #[serde(borrow)] RecordedFrame<'a>),
}

/// A received frame.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
pub(super) struct RecordedFrame<'a> {
    pub(super) link: LinkId,
    /// The sender's slot in the delta codec.
    pub(super) slot: u8,
    /// The original length, if the frame failed authentication. Then only its header is stored.
    pub(super) rejected_len: Option<u16>,
    /// The delta of the header and the decrypted body.
    #[serde(borrow)]
    pub(super) change: &'a [u8],
}
