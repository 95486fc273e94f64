//! The cleartext protocol on the cable between a witness board and the machine that provisions it.
//!
//! Messages use the serial [`framing`](crate::framing), and their first byte distinguishes them
//! from sealed frames. Keys can be written but never read back. A board that has keys must be
//! erased completely before it accepts others.
use crate::wire::NameHash;
use crate::witness::KEYS_MAX;
use crate::witness::health::{Cause, Version};
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The first byte of a provisioning frame. A sealed frame starts with a small version number.
pub const MARK: u8 = 0xA5;
/// The maximum length of a board's name, in bytes.
pub const BOARD_MAX: usize = 16;

/// A request to the board.
// There is no heap for boxing the large variant.
#[allow(clippy::large_enum_variant)]
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BoardRequest {
    /// Asks for the board's identity. The answer repeats the number.
    Identify(u32),
    /// Stores the witness's settings.
    Provision(BoardSettings),
    /// Erases the settings.
    Erase,
}

/// The witness's settings, which the board stores in flash.
#[derive(Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BoardSettings {
    /// Hash of the board's name.
    pub name: NameHash,
    /// Hash of the cluster's name.
    #[serde(with = "postcard::fixint::le")]
    pub tag: u32,
    /// The keys, each with its number.
    pub keys: Vec<(u8, [u8; 32]), KEYS_MAX>,
}

impl core::fmt::Debug for BoardSettings {
    /// Omits the keys.
    fn fmt(&self, out: &mut core::fmt::Formatter<'_>) -> core::fmt::Result {
        let mut out = out.debug_struct("BoardSettings");
        out.field("name", &self.name).field("tag", &self.tag).finish_non_exhaustive()
    }
}

/// An answer from the board.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub enum BoardAnswer {
    /// The answer to [`BoardRequest::Identify`].
    Identity(BoardIdentity),
    /// The change was written and verified. The board now restarts.
    Done,
    /// The board already has a key and must be erased first.
    Provisioned,
    /// Writing to flash failed.
    Flash,
    /// The request could not be decoded, probably because the versions differ.
    What,
}

/// A board's identity and health. It contains no keys.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct BoardIdentity {
    /// The number from the request.
    pub question: u32,
    /// The board type that the firmware was built for, as zero-padded text.
    pub board: [u8; BOARD_MAX],
    /// The chip's serial number, if it has one.
    pub serial: Option<u64>,
    /// The firmware version.
    pub version: Version,
    /// Seconds since the board started.
    pub uptime: u32,
    /// The number of times the board has started.
    pub starts: u32,
    /// The cause of the last start.
    pub cause: Cause,
    /// The supply voltage, if the board can measure it.
    pub millivolts: Option<u16>,
    /// The peak stack usage in bytes, if known.
    pub stack: Option<u16>,
    /// The memory usage in bytes, excluding the stack.
    pub memory: u16,
    /// Frames with an invalid CRC, on all serial lines.
    pub damaged: u32,
    /// The board's settings, without the keys.
    pub settings: Option<Known>,
}

/// The non-secret part of [`BoardSettings`].
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Known {
    /// Hash of the board's name.
    pub name: NameHash,
    /// Hash of the cluster's name.
    #[serde(with = "postcard::fixint::le")]
    pub tag: u32,
    /// The numbers of the board's keys.
    pub keys: Vec<u8, KEYS_MAX>,
}

/// Encodes a request or an answer. Returns its length, or `None` if it does not fit.
pub fn encode<T: Serialize>(message: &T, out: &mut [u8]) -> Option<usize> {
    let (mark, rest) = out.split_first_mut()?;
    *mark = MARK;
    let written = postcard::to_slice(message, rest).ok()?.len();
    Some(written.saturating_add(1))
}

/// Decodes a message. Returns `None` if `frame` is not a provisioning frame, and an error if it is
/// one but does not contain a `T`.
#[allow(clippy::result_unit_err)]
pub fn decode<'a, T: Deserialize<'a>>(frame: &'a [u8]) -> Option<Result<T, ()>> {
    let (mark, rest) = frame.split_first()?;
    (*mark == MARK).then(|| postcard::from_bytes(rest).map_err(|_| ()))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::limits::FRAME_MAX;
    use crate::wire::VERSION;

    #[test]
    fn messages_round_trip_and_differ_from_sealed_frames() {
        let keys = (0..8).map(|number| (number, [number; 32])).collect();
        let settings = BoardSettings { name: NameHash(1), tag: 2, keys };
        assert!(!std::format!("{settings:?}").contains('['), "a key in a debug output");
        for request in
            [BoardRequest::Identify(7), BoardRequest::Provision(settings), BoardRequest::Erase]
        {
            let mut out = [0; FRAME_MAX];
            let len = encode(&request, &mut out).unwrap();
            assert_eq!(decode::<BoardRequest>(&out[..len]), Some(Ok(request)));
            assert_ne!(out[0], VERSION);
        }
        let identity =
            BoardIdentity { question: 9, settings: Some(Known::default()), ..Default::default() };
        let mut out = [0; 128];
        let len = encode(&BoardAnswer::Identity(identity.clone()), &mut out).unwrap();
        assert_eq!(decode(&out[..len]), Some(Ok(BoardAnswer::Identity(identity))));
    }

    #[test]
    fn other_frames_are_rejected() {
        assert_eq!(decode::<BoardRequest>(&[]), None);
        assert_eq!(decode::<BoardRequest>(&[VERSION, 0, 0]), None);
        assert_eq!(decode::<BoardRequest>(&[MARK, 0x77]), Some(Err(())));
    }
}
