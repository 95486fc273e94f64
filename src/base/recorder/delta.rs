//! Delta encoding of each frame against its sender's previous one. Only about a dozen bytes of a
//! heartbeat change, and a duplicate from another link has no changes.
//!
//! A delta is a list of chunks. Each has a count of unchanged bytes, some new bytes, and a shift of
//! the position in the old frame. The shift handles variable-length integers that change size.
use heapless::Vec;
use latido_core::limits::{FRAME_MAX, VOTERS_MAX};

/// One slot per voter, and one for unauthenticated frames.
pub(super) const SLOTS: usize = VOTERS_MAX + 1;
/// The maximum number of new bytes in a chunk.
const NEW_MAX: usize = 31;
/// The maximum length of a delta. Each chunk has a two-byte header.
pub(super) const CHANGE_MAX: usize = FRAME_MAX + 2 * FRAME_MAX.div_ceil(NEW_MAX) + 8;
/// The possible shifts. A chunk stores an index into this list.
const SHIFTS: [isize; 5] = [0, 1, -1, 2, -2];
/// The number of equal bytes that count as a match.
const MATCH_LEN: usize = 4;

pub(super) type FrameDelta = Vec<u8, CHANGE_MAX>;

/// A delta codec for frames. Holds the last frame of each sender.
pub(super) struct DeltaCodec(Box<[Vec<u8, FRAME_MAX>]>);

impl DeltaCodec {
    pub(super) fn new() -> DeltaCodec {
        DeltaCodec((0..SLOTS).map(|_| Vec::new()).collect())
    }

    /// Resets the codec, so that each sender's next frame is stored in full.
    pub(super) fn forget(&mut self) {
        self.0.iter_mut().for_each(Vec::clear);
    }

    /// Encodes `frame` against the previous frame in `slot`, and replaces that.
    pub(super) fn write(&mut self, slot: u8, frame: &[u8], change: &mut FrameDelta) {
        change.clear();
        let Some(old) = self.0.get_mut(usize::from(slot)) else { return };
        let (mut at, mut from) = (0, 0);
        while at < frame.len() {
            let (ours, theirs) = (frame[at..].iter(), old.iter().skip(from));
            let same = ours.zip(theirs).take(usize::from(u8::MAX)).take_while(|(a, b)| a == b);
            let same = same.count();
            (at, from) = (at + same, from + same);
            let (new, shift) = find_match(old, from, &frame[at..]);
            // Neither cast truncates: `same` is at most 255, `new` at most 31, and `shift` at most
            // 4.
            let head = [same as u8, (new << 3 | shift) as u8];
            // Cannot fail: there is room for the worst case.
            let _ = change.extend_from_slice(&head);
            let _ = change.extend_from_slice(&frame[at..at + new]);
            (at, from) = (at + new, (from + new).saturating_add_signed(SHIFTS[shift]));
        }
        old.clear();
        let _ = old.extend_from_slice(frame);
    }

    /// Applies a delta to the previous frame in `slot`. Returns `None` if the delta is invalid.
    pub(super) fn read(&mut self, slot: u8, mut change: &[u8]) -> Option<&[u8]> {
        let old = self.0.get_mut(usize::from(slot))?;
        let mut frame = Vec::new();
        let mut from = 0usize;
        while let [same, code, rest @ ..] = change {
            let (same, new) = (usize::from(*same), usize::from(code >> 3));
            // `from` may be past the end of the old frame if no bytes are copied.
            let kept = if same > 0 { old.get(from..)?.get(..same)? } else { &[] };
            frame.extend_from_slice(kept).ok()?;
            let (bytes, after) = rest.split_at_checked(new)?;
            frame.extend_from_slice(bytes).ok()?;
            from = (from + same + new).saturating_add_signed(*SHIFTS.get(usize::from(code & 7))?);
            change = after;
        }
        *old = frame;
        change.is_empty().then_some(old)
    }
}

/// Finds where `rest` matches `old[from..]` again. Returns the number of new bytes before that
/// point, and the index in [`SHIFTS`].
fn find_match(old: &[u8], from: usize, rest: &[u8]) -> (usize, usize) {
    for new in 0..=NEW_MAX.min(rest.len()) {
        let after = &rest[new..];
        let needle = &after[..after.len().min(MATCH_LEN)];
        let matches = |shift: &isize| {
            let place = (from + new).checked_add_signed(*shift);
            place.and_then(|place| old.get(place..)).is_some_and(|old| old.starts_with(needle))
        };
        if after.is_empty() {
            return (new, 0);
        }
        if let Some(shift) = SHIFTS.iter().position(matches) {
            return (new, shift);
        }
    }
    (NEW_MAX, 0)
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    /// A sequence of frames that each differ slightly from the previous one.
    fn frames() -> impl Strategy<Value = std::vec::Vec<std::vec::Vec<u8>>> {
        let edit = (any::<prop::sample::Index>(), 0..4u8, any::<u8>());
        let first = prop::collection::vec(any::<u8>(), 1..FRAME_MAX - 60);
        (first, prop::collection::vec(edit, 0..60)).prop_map(|(first, edits)| {
            let mut all = vec![first];
            for (place, kind, byte) in edits {
                let mut next = all.last().cloned().unwrap_or_default();
                let at = place.index(next.len());
                match kind {
                    0 => next.insert(at, byte),
                    1 if next.len() > 1 => _ = next.remove(at),
                    2 => next.truncate(at.max(1)),
                    _ => next[at] = byte,
                }
                all.push(next);
            }
            all
        })
    }

    proptest! {
        #[test]
        fn round_trip(frames in frames(), slot in 0..SLOTS as u8) {
            let (mut writer, mut reader) = (DeltaCodec::new(), DeltaCodec::new());
            let mut change = FrameDelta::new();
            for frame in frames {
                writer.write(slot, &frame, &mut change);
                prop_assert_eq!(reader.read(slot, &change), Some(&frame[..]));
            }
        }

        #[test]
        fn any_bytes_are_read_or_refused(changes in prop::collection::vec(
            (0..12u8, prop::collection::vec(any::<u8>(), 0..400)), 0..20)) {
            let mut reader = DeltaCodec::new();
            for (slot, change) in changes {
                let _ = reader.read(slot, &change);
            }
        }
    }

    #[test]
    fn a_second_copy_and_a_longer_number_cost_little() {
        let mut writer = DeltaCodec::new();
        let mut change = FrameDelta::new();
        let first: std::vec::Vec<u8> = (0..120).collect();
        writer.write(0, &first, &mut change);
        assert_eq!(change.len(), 128, "all of it, in four pieces");
        writer.write(0, &first, &mut change);
        assert_eq!(*change, [120, 0]);
        let mut longer = first.clone();
        longer.splice(50..52, [200, 201, 202]);
        writer.write(0, &longer, &mut change);
        assert_eq!(change.len(), 2 + 3 + 2, "{change:?}");
    }
}
