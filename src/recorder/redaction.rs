//! Redaction of configuration text in records. Where files differ, nodes send each other their own
//! as text. That does not belong in a record, which may be sent to somebody else: a command may
//! contain a password. Nothing is decided by this text, so blanks replace it.
use super::delta::{DeltaCodec, FrameDelta};
use super::entry::{RecordedFrame, TapeEntry};
use super::tape::TapeSegment;
use latido_core::outline::Tail;
use latido_core::wire::{Body, HEADER_LEN};

/// The same part without words from other nodes' files.
pub(super) fn without(part: TapeSegment) -> TapeSegment {
    let (mut old, mut new) = (DeltaCodec::new(), DeltaCodec::new());
    let (mut change, mut steps) = (FrameDelta::new(), Vec::with_capacity(part.steps.len()));
    let mut rest = &part.steps[..];
    while let Ok((entry, after)) = postcard::take_from_bytes::<TapeEntry<'_>>(rest) {
        rest = after;
        let entry = match entry {
            TapeEntry::Frame(at, came) => {
                let Some(frame) = old.read(came.slot, came.change) else { break };
                let mut frame = frame.to_vec();
                if came.closed.is_none() {
                    blank(&mut frame);
                }
                new.write(came.slot, &frame, &mut change);
                TapeEntry::Frame(at, RecordedFrame { change: &change, ..came })
            }
            entry => entry,
        };
        // Cannot fail: memory takes everything.
        steps = postcard::to_extend(&entry, steps).unwrap_or_default();
    }
    TapeSegment { steps, ..part }
}

/// Puts blanks where a frame has a piece of its sender's file.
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
