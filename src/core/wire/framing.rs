//! Frames on a serial line: `0x00 COBS(frame ‖ CRC-32) 0x00`.
//!
//! A serial line corrupts bytes, and a receiver may start in the middle of a frame. Consistent
//! Overhead Byte Stuffing removes 0x00 from the data, so 0x00 always marks a boundary. The CRC (RFC
//! 3720 §B.4, little endian) rejects corrupt frames before decryption. The leading delimiter
//! separates a frame from any noise before it.
//!
//! The input is untrusted, and never causes a panic.
use crate::limits::FRAME_MAX;
use cobs::{CobsEncoder, DecodeResult, DecoderState};
use crc::{CRC_32_ISCSI, Crc, Table};

const CRC_LEN: usize = 4;
const DECODED_MAX: usize = FRAME_MAX + CRC_LEN;
/// The maximum encoded length, including the CRC, the stuffing and both delimiters.
pub const ENCODED_MAX: usize = cobs::max_encoding_length(DECODED_MAX) + 2;

// The table is eight times as fast, but costs 1 KiB, too much for a microcontroller's flash.
#[cfg(feature = "crc-table")]
static CRC: Crc<u32, Table<1>> = Crc::<u32, Table<1>>::new(&CRC_32_ISCSI);
#[cfg(not(feature = "crc-table"))]
static CRC: Crc<u32, Table<0>> = Crc::<u32, Table<0>>::new(&CRC_32_ISCSI);

/// Encodes `frame` into `out`, and returns the encoded length.
///
/// `None` if the frame is empty or longer than [`FRAME_MAX`], or if `out` is too small;
/// [`ENCODED_MAX`] bytes always suffice.
pub fn encode(frame: &[u8], out: &mut [u8]) -> Option<usize> {
    if frame.is_empty() || frame.len() > FRAME_MAX {
        return None;
    }
    let (first, rest) = out.split_first_mut()?;
    let mut encoder = CobsEncoder::new(rest);
    encoder.push(frame).ok()?;
    encoder.push(&CRC.checksum(frame).to_le_bytes()).ok()?;
    let len = encoder.finalize();
    *first = 0;
    *rest.get_mut(len)? = 0;
    Some(len.saturating_add(2))
}

/// The offset of the input for [`encode_in_place`]. It leaves room for the stuffing.
pub const FRAME_AT: usize = ENCODED_MAX - DECODED_MAX - 1;

/// Like [`encode`], but with a single buffer. The input is the `len` bytes at [`FRAME_AT`], and the
/// output starts at offset 0.
pub fn encode_in_place(buffer: &mut [u8; ENCODED_MAX], len: usize) -> Option<usize> {
    if len == 0 || len > FRAME_MAX {
        return None;
    }
    let frame = buffer.get_mut(FRAME_AT..)?.get_mut(..len.saturating_add(CRC_LEN))?;
    let (text, check) = frame.split_last_chunk_mut::<CRC_LEN>()?;
    *check = CRC.checksum(text).to_le_bytes();
    let end = FRAME_AT.saturating_add(len).saturating_add(CRC_LEN);
    // A block's code byte precedes it, but is only known when the block ends.
    let (mut code_at, mut write, mut code) = (1_usize, 2_usize, 1_u8);
    *buffer.first_mut()? = 0;
    for read in FRAME_AT..end {
        if code == u8::MAX {
            *buffer.get_mut(code_at)? = code;
            (code_at, write, code) = (write, write.saturating_add(1), 1);
        }
        let byte = *buffer.get(read)?;
        if byte == 0 {
            *buffer.get_mut(code_at)? = code;
            (code_at, code) = (write, 1);
        } else {
            *buffer.get_mut(write)? = byte;
            code = code.saturating_add(1);
        }
        write = write.saturating_add(1);
    }
    *buffer.get_mut(code_at)? = code;
    *buffer.get_mut(write)? = 0;
    Some(write.saturating_add(1))
}

/// The receive counters of a serial line.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct Tally {
    /// Frames with a valid CRC.
    pub good: u64,
    /// Invalid runs of bytes between delimiters: noise, or truncated, oversized or corrupt frames.
    pub damaged: u64,
}

/// Extracts frames from a byte stream that arrives in arbitrary chunks.
pub struct Deframer {
    buffer: [u8; DECODED_MAX],
    len: usize,
    state: DecoderState,
    /// The current run is invalid, so bytes are skipped until the next delimiter.
    skipping: bool,
    /// Whether the current run has any bytes.
    begun: bool,
    tally: Tally,
    /// The length of the last complete frame.
    last: usize,
}

impl Default for Deframer {
    fn default() -> Self {
        Self::new()
    }
}

impl Deframer {
    /// Creates a deframer. The first frame needs no leading delimiter.
    pub const fn new() -> Self {
        Deframer {
            buffer: [0; DECODED_MAX],
            len: 0,
            state: DecoderState::Idle,
            skipping: false,
            begun: false,
            tally: Tally { good: 0, damaged: 0 },
            last: 0,
        }
    }

    /// Takes bytes from the front of `bytes` until a frame is complete, and returns that frame.
    ///
    /// Call it until it returns `None`, which means that all bytes are consumed. A returned frame
    /// has 1 to [`FRAME_MAX`] bytes and a valid CRC, but is not authenticated yet.
    pub fn push(&mut self, bytes: &mut &[u8]) -> Option<&[u8]> {
        self.push_mut(bytes).map(|frame| &*frame)
    }

    /// Like [`push`](Self::push), but the frame can be modified in place.
    pub fn push_mut(&mut self, bytes: &mut &[u8]) -> Option<&mut [u8]> {
        while let Some((&byte, rest)) = bytes.split_first() {
            *bytes = rest;
            if byte != 0 {
                self.take(byte);
            } else if let Some(len) = self.finish() {
                self.last = len;
                return self.buffer.get_mut(..len);
            }
        }
        None
    }

    /// The last complete frame, or an empty slice once the next one has begun.
    pub fn last(&self) -> &[u8] {
        self.buffer.get(..self.last).unwrap_or_default()
    }

    /// The counters since creation.
    pub const fn tally(&self) -> Tally {
        self.tally
    }

    /// Decodes a byte other than the delimiter.
    fn take(&mut self, byte: u8) {
        self.begun = true;
        self.last = 0;
        if self.skipping {
            return;
        }
        match self.state.feed(byte) {
            Ok(DecodeResult::DataContinue(data)) => match self.buffer.get_mut(self.len) {
                Some(place) => {
                    *place = data;
                    self.len = self.len.saturating_add(1);
                }
                None => self.skipping = true,
            },
            Ok(DecodeResult::NoData) => {}
            // `cobs` only returns these for a delimiter. If that ever changes, drop the run.
            Ok(DecodeResult::DataComplete) | Err(_) => self.skipping = true,
        }
    }

    /// Ends the current run at a delimiter. Returns the frame's length if the run is valid.
    fn finish(&mut self) -> Option<usize> {
        let begun = core::mem::take(&mut self.begun);
        let skipped = core::mem::take(&mut self.skipping);
        let len = core::mem::take(&mut self.len);
        let mut state = core::mem::replace(&mut self.state, DecoderState::Idle);
        if !begun {
            return None;
        }
        let whole = !skipped && matches!(state.feed(0), Ok(DecodeResult::DataComplete));
        let frame_len = if whole { self.checked(len) } else { None };
        match frame_len {
            Some(_) => self.tally.good = self.tally.good.saturating_add(1),
            None => self.tally.damaged = self.tally.damaged.saturating_add(1),
        }
        frame_len
    }

    /// The length of the frame in the first `len` bytes, if its CRC is valid.
    fn checked(&self, len: usize) -> Option<usize> {
        let (frame, check) = self.buffer.get(..len)?.split_last_chunk::<CRC_LEN>()?;
        let valid = CRC.checksum(frame).to_le_bytes() == *check;
        (valid && !frame.is_empty()).then_some(frame.len())
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    fn encoded(frame: &[u8]) -> Vec<u8> {
        let mut out = [0xAA; ENCODED_MAX];
        let len = encode(frame, &mut out).expect("fits");
        out[..len].to_vec()
    }

    fn frames(deframer: &mut Deframer, mut bytes: &[u8]) -> Vec<Vec<u8>> {
        let mut found = Vec::new();
        while let Some(frame) = deframer.push(&mut bytes) {
            found.push(frame.to_vec());
        }
        assert!(bytes.is_empty());
        found
    }

    /// Generates frames with many 0x00 and 0xFF bytes, and with lengths near the minimum, the COBS
    /// block size and the maximum.
    fn frame() -> impl Strategy<Value = Vec<u8>> {
        let len = prop_oneof![
            1usize..64,
            245usize..262,
            500usize..516,
            Just(FRAME_MAX - 1),
            Just(FRAME_MAX)
        ];
        let byte = prop_oneof![Just(0u8), Just(0xFFu8), any::<u8>(), 1u8..=255];
        len.prop_flat_map(move |len| prop::collection::vec(byte.clone(), len))
    }

    /// Line noise, which may contain delimiters.
    fn garbage() -> impl Strategy<Value = Vec<u8>> {
        prop_oneof![
            prop::collection::vec(any::<u8>(), 0..80),
            prop::collection::vec(Just(0u8), 0..80),
            prop::collection::vec(1u8..=255, 1..3000),
        ]
    }

    #[test]
    fn the_encoding_is_stable() {
        // 0xE3069283 is the standard CRC-32C check value for "123456789".
        let line = encoded(b"123456789");
        let expected = [&[0, 14][..], b"123456789", &[0x83, 0x92, 0x06, 0xE3, 0]].concat();
        assert_eq!(line, expected);
    }

    #[test]
    fn invalid_lengths_are_refused() {
        let mut out = [0; ENCODED_MAX];
        assert_eq!(encode(&[], &mut out), None);
        assert_eq!(encode(&[7; FRAME_MAX + 1], &mut out), None);
        for len in 0..16 {
            assert_eq!(encode(b"123456789", &mut out[..len]), None, "{len} bytes of room");
        }
        assert_eq!(encode(b"123456789", &mut out[..16]), Some(16));
        assert_eq!(encode(&[7; FRAME_MAX], &mut out), Some(ENCODED_MAX));
    }

    #[test]
    fn an_oversized_run_counts_once_and_the_next_frame_decodes() {
        let mut deframer = Deframer::new();
        for _ in 0..100 {
            assert!(frames(&mut deframer, &[0x55; 4096]).is_empty());
        }
        assert_eq!(frames(&mut deframer, &encoded(b"here")), [b"here"]);
        assert_eq!(deframer.tally(), Tally { good: 1, damaged: 1 });
    }

    #[test]
    fn repeated_delimiters_are_not_errors() {
        let mut deframer = Deframer::new();
        assert!(frames(&mut deframer, &[0; 10_000]).is_empty());
        assert_eq!(deframer.tally(), Tally::default());
    }

    #[test]
    fn an_empty_frame_is_an_error() {
        // The CRC of an empty frame is four zero bytes, which COBS encodes as five ones.
        let mut deframer = Deframer::new();
        assert!(frames(&mut deframer, &[0, 1, 1, 1, 1, 1, 0]).is_empty());
        assert_eq!(deframer.tally(), Tally { good: 0, damaged: 1 });
    }

    proptest! {
        #[test]
        fn round_trip(frame in frame()) {
            let line = encoded(&frame);
            prop_assert!(line.len() <= ENCODED_MAX);
            prop_assert!(!line[1..line.len() - 1].contains(&0));
            prop_assert_eq!(frames(&mut Deframer::new(), &line), [frame]);
        }

        #[test]
        fn encode_in_place_matches_encode(frame in frame()) {
            let mut buffer = [0xAA; ENCODED_MAX];
            buffer[FRAME_AT..FRAME_AT + frame.len()].copy_from_slice(&frame);
            let len = encode_in_place(&mut buffer, frame.len()).expect("fits");
            prop_assert_eq!(&buffer[..len], encoded(&frame));
        }

        #[test]
        fn garbage_between_frames_loses_none(
            parts in prop::collection::vec((garbage(), frame()), 1..6),
        ) {
            let mut deframer = Deframer::new();
            let mut found = Vec::new();
            for (garbage, frame) in &parts {
                found.extend(frames(&mut deframer, garbage));
                found.extend(frames(&mut deframer, &encoded(frame)));
            }
            let sent: Vec<_> = parts.into_iter().map(|part| part.1).collect();
            // The chance that garbage has a valid CRC is negligible.
            prop_assert_eq!(found, sent);
        }

        #[test]
        fn recovers_after_truncation(one in frame(), two in frame(), cut in 0usize..1200) {
            let half = encoded(&one);
            let half = &half[..cut.min(half.len() - 2)];
            let mut deframer = Deframer::new();
            prop_assert!(frames(&mut deframer, half).is_empty());
            prop_assert_eq!(frames(&mut deframer, &encoded(&two)), [two]);
        }

        #[test]
        fn a_flipped_bit_is_never_a_frame(
            frame in frame(),
            at in any::<prop::sample::Index>(),
            bit in 0u8..8,
        ) {
            let mut line = encoded(&frame);
            let at = 1 + at.index(line.len() - 2);
            line[at] ^= 1 << bit;
            let mut deframer = Deframer::new();
            for found in frames(&mut deframer, &line) {
                prop_assert_eq!(&found, &frame);
            }
            prop_assert_eq!(deframer.tally().good, 0);
            prop_assert!(deframer.tally().damaged > 0);
        }

        #[test]
        fn arbitrary_bytes_in_arbitrary_pieces_give_the_same_frames(
            parts in prop::collection::vec((garbage(), frame()), 0..4),
            sizes in prop::collection::vec(1usize..300, 1..20),
        ) {
            let line: Vec<u8> = parts
                .iter()
                .flat_map(|(noise, frame)| [noise.clone(), encoded(frame)].concat())
                .collect();
            let mut whole = Deframer::new();
            let at_once = frames(&mut whole, &line);
            let mut pieces = Deframer::new();
            let (mut found, mut rest) = (Vec::new(), &line[..]);
            for size in sizes.iter().cycle() {
                if rest.is_empty() {
                    break;
                }
                let (piece, tail) = rest.split_at(rest.len().min(*size));
                found.extend(frames(&mut pieces, piece));
                rest = tail;
            }
            prop_assert_eq!(found, at_once);
            prop_assert_eq!(pieces.tally(), whole.tally());
        }
    }
}
