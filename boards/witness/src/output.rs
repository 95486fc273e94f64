//! The outgoing frame, which is sent on one serial line or on all of them.
//!
//! There is a single buffer, and the next frame is built only after the last was sent. Frames carry
//! the current state, so a slow line gets fewer of them, but never stale ones.
use crate::{Board, LINES};
use latido_core::framing::{ENCODED_MAX, FRAME_AT, encode_in_place};
use latido_core::limits::FRAME_MAX;
use latido_core::time::{Duration, Instant};
use latido_core::wire::FrameBuf;

/// If no byte can be sent for this long, the rest of the frame is dropped.
const STUCK: Duration = Duration::from_millis(50);

pub(crate) struct Outgoing {
    bytes: [u8; ENCODED_MAX],
    len: usize,
    /// The index of the next byte to send, per line.
    next: [usize; LINES],
    moved_at: Instant,
}

const _: () = assert!(FRAME_AT + FRAME_MAX <= ENCODED_MAX);

impl Outgoing {
    pub(crate) const NEW: Outgoing = Outgoing {
        bytes: [0; ENCODED_MAX],
        len: 0,
        next: [0; LINES],
        moved_at: Instant::from_micros(0),
    };

    /// Whether any line is still sending.
    pub(crate) fn busy(&self) -> bool {
        self.next.iter().any(|next| *next < self.len)
    }

    /// The buffer for the next frame, to be used only while idle. Never `None`.
    pub(crate) fn frame(&mut self) -> Option<&mut FrameBuf> {
        self.bytes.get_mut(FRAME_AT..)?.first_chunk_mut()
    }

    /// Starts sending the first `len` bytes of [`frame`](Self::frame) on the lines for which `on`
    /// returns true.
    pub(crate) fn start(&mut self, len: usize, now: Instant, on: impl Fn(usize) -> bool) {
        self.len = encode_in_place(&mut self.bytes, len).unwrap_or(0);
        for (line, next) in self.next.iter_mut().enumerate() {
            *next = if on(line) { 0 } else { self.len };
        }
        self.moved_at = now;
    }

    /// Encodes the first `len` bytes of [`frame`](Self::frame) for storage instead of sending.
    pub(crate) fn encode(&mut self, len: usize) -> Option<&[u8]> {
        self.drop_all();
        let len = encode_in_place(&mut self.bytes, len)?;
        self.bytes.get(..len)
    }

    /// Abandons the frame that is being sent.
    pub(crate) fn drop_all(&mut self) {
        self.len = 0;
        self.next = [0; LINES];
    }

    /// Writes as many bytes as each line accepts.
    pub(crate) fn advance<B: Board>(&mut self, board: &mut B, now: Instant) {
        let mut moved = false;
        for (line, next) in self.next.iter_mut().enumerate() {
            while let Some(byte) = self.bytes.get(..self.len).and_then(|all| all.get(*next)) {
                if !board.put(line, *byte) {
                    break;
                }
                *next += 1;
                moved = true;
            }
        }
        if moved {
            self.moved_at = now;
        } else if now.since(self.moved_at) > STUCK {
            self.drop_all();
        }
    }
}
