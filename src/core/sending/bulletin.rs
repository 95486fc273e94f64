//! The section of a frame with one piece of the sender's bulletin. No decision reads it.
//!
//! Nothing is acknowledged. A new bulletin is sent a few times over, and after that one piece now
//! and then, for a peer that has missed it.
use crate::id::NodeId;
use crate::io::bulletin::{BulletinPiece, PIECES_MAX};
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use heapless::Vec;

/// How often a new bulletin is sent at the full rate.
const ROUNDS: u64 = 3;
/// Afterwards, one frame in this many has a piece. It is a prime, so that a slow link, which
/// carries every n-th frame, gets its share.
const PERIOD: u64 = 19;

/// This node's bulletin.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct BulletinSender {
    pieces: Vec<BulletinPiece, PIECES_MAX>,
    /// The number of frames that had been sent when the full rate began.
    since: u64,
    /// The piece in the newest frame of any peer.
    #[cfg_attr(feature = "_record", serde(skip))]
    heard: Option<(NodeId, BulletinPiece)>,
}

impl BulletinSender {
    pub(crate) fn heard(&self) -> Option<(NodeId, BulletinPiece)> {
        self.heard
    }

    /// Takes the pieces of a new bulletin, in their order. Returns whether this was the last one.
    pub(crate) fn set(&mut self, piece: BulletinPiece, sent: u64) -> bool {
        self.pieces.truncate(piece.index.into());
        self.repeat(sent);
        self.pieces.push(piece).is_ok() && self.pieces.len() == usize::from(piece.count)
    }

    /// Sends the bulletin at the full rate again. `sent` counts the frames.
    pub(crate) fn repeat(&mut self, sent: u64) {
        self.since = sent;
    }

    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_section(&self, out: &mut [u8], sent: u64) -> usize {
        let (count, age) = (self.pieces.len() as u64, sent.saturating_sub(self.since)); // lossless
        let turn = match age < ROUNDS * count {
            true => Some(age),
            false => age.is_multiple_of(PERIOD).then_some(age / PERIOD),
        };
        // The extra step lets a slow link see all pieces.
        let place = turn.and_then(|turn| (turn + turn / 61).checked_rem(count));
        let piece = place.and_then(|place| self.pieces.get(usize::try_from(place).ok()?));
        appendix::write(Mark::Bulletin, out, |out| {
            piece.and_then(|piece| postcard::to_slice(piece, out).ok()).map_or(0, |it| it.len())
        })
    }

    /// Reads the section from the bytes after the body of a peer's newest frame.
    pub(crate) fn read_section(&mut self, node: NodeId, rest: &[u8]) {
        let piece = appendix::read(Mark::Bulletin, rest).map(postcard::from_bytes);
        self.heard = piece.and_then(Result::ok).map(|piece| (node, piece));
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    /// The pieces, as bits, that a link gets which carries every `nth` of these frames.
    fn arrived(count: u8, frames: core::ops::Range<u64>, nth: usize) -> u32 {
        let (mut sender, mut reader) = (BulletinSender::default(), BulletinSender::default());
        for index in 0..count {
            sender.set(BulletinPiece { index, count, ..BulletinPiece::default() }, 0);
        }
        frames.step_by(nth).fold(0, |seen, sent| {
            let mut out = [0; 64];
            let len = sender.write_section(&mut out, sent);
            reader.read_section(NodeId::default(), &out[..len]);
            reader.heard().map_or(seen, |(_, piece)| seen | 1 << piece.index)
        })
    }

    #[test]
    fn a_new_bulletin_arrives_at_once_and_a_missed_one_later() {
        assert_eq!(arrived(4, 0..4, 1), 0b1111);
        assert_eq!(arrived(4, 12..PERIOD, 1), 0);
        assert_eq!(arrived(4, 12..12 + 4 * PERIOD, 1), 0b1111);
        assert_eq!(arrived(4, 12..6_000, 4), 0b1111, "a slow link");
    }
}
