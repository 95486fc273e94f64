//! Redaction of configuration text in records.
//!
//! Nodes with different configurations send them to each other as text, which may contain
//! passwords. Records get shared, and the text affects no decision, so it is replaced by spaces.
use super::delta::{DeltaCodec, FrameDelta};
use super::entry::{RecordedFrame, TapeEntry};
use super::tape::TapeSegment;
use latido_core::outline::Tail;
use latido_core::wire::{Body, HEADER_LEN};

/// Blanks the configuration text in all frames of a segment.
pub(super) fn redact(part: TapeSegment) -> TapeSegment {
    let (mut old, mut new) = (DeltaCodec::new(), DeltaCodec::new());
    let (mut change, mut steps) = (FrameDelta::new(), Vec::with_capacity(part.steps.len()));
    let mut rest = &part.steps[..];
    while let Ok((entry, after)) = postcard::take_from_bytes::<TapeEntry<'_>>(rest) {
        rest = after;
        let entry = match entry {
            TapeEntry::Frame(at, recorded) => {
                let Some(frame) = old.read(recorded.slot, recorded.change) else { break };
                let mut frame = frame.to_vec();
                if recorded.rejected_len.is_none() {
                    blank(&mut frame);
                }
                new.write(recorded.slot, &frame, &mut change);
                TapeEntry::Frame(at, RecordedFrame { change: &change, ..recorded })
            }
            entry => entry,
        };
        // Serialising into a `Vec` cannot fail.
        steps = postcard::to_extend(&entry, steps).unwrap_or_default();
    }
    TapeSegment { steps, ..part }
}

/// Blanks the configuration text in one frame.
fn blank(frame: &mut [u8]) {
    let place = || {
        let (_, rest) = Body::with_rest(frame.get(HEADER_LEN..)?).ok()?;
        let piece = Tail::behind(rest)?.file?.text.bytes;
        let start = piece.as_ptr().addr() - frame.as_ptr().addr();
        Some(start..start + piece.len())
    };
    if let Some(piece) = place().and_then(|place| frame.get_mut(place)) {
        piece.fill(b' ');
    }
}
