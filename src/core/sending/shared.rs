//! The frame sections with what the engines share. No decision reads them.
//!
//! Nothing is acknowledged, so each piece is repeated at its topic's [`Pace`].
use crate::id::NodeId;
use crate::io::shared::{PIECE_MAX, PiecePlace, SharedTopic};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use heapless::Vec;

/// Room for all of a node's pieces, each with two bytes before it.
const OWN_MAX: usize = (2 + PIECE_MAX) + (2 + 3) + GROUPS_MAX * ((2 + 31) + (2 + 37));
/// Room for one piece of each topic.
const HEARD_MAX: usize = (2 + PIECE_MAX) + (2 + 3) + (2 + 31) + (2 + 37);
/// How often a new list is sent at the full rate of [`Pace::Burst`].
const ROUNDS: u64 = 3;
/// Afterwards, one frame in this many has a piece. The periods are primes, so that a slow link,
/// which carries every n-th frame, gets its share.
const AFTER_BURST: u64 = 19;
/// One frame in this many has the piece of [`Pace::Rare`].
const RARE: u64 = 17;

/// Which frames have a piece.
#[derive(Clone, Copy, PartialEq, Eq)]
enum Pace {
    /// All of them.
    Steady,
    /// All for a few rounds, and then a few, for a peer that has missed a piece.
    Burst,
    /// A few. The peer keeps the piece until its sender restarts.
    Rare,
}

impl SharedTopic {
    const ALL: [SharedTopic; 4] = [Self::Balance, Self::Images, Self::Bulletin, Self::Version];

    const fn section(self) -> (Mark, Pace) {
        match self {
            Self::Balance => (Mark::Balance, Pace::Steady),
            Self::Images => (Mark::Images, Pace::Steady),
            Self::Bulletin => (Mark::Bulletin, Pace::Burst),
            Self::Version => (Mark::Version, Pace::Rare),
        }
    }

    const fn byte(self) -> u8 {
        self as u8 // cast: its number
    }
}

/// Pieces one after the other, each after its topic and its length.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct PieceList<const N: usize>(Vec<u8, N>);

impl<const N: usize> PieceList<N> {
    fn all(&self) -> impl Iterator<Item = (u8, &[u8])> + Clone {
        let mut rest = self.0.as_slice();
        core::iter::from_fn(move || {
            let (&[topic, len], after) = rest.split_first_chunk()?;
            let piece;
            (piece, rest) = after.split_at_checked(len.into())?;
            Some((topic, piece))
        })
    }

    fn of(&self, topic: SharedTopic) -> impl Iterator<Item = &[u8]> + Clone {
        self.all().filter(move |(it, _)| *it == topic.byte()).map(|(_, piece)| piece)
    }

    /// Appends a piece, unless there is no room.
    fn push(&mut self, topic: u8, piece: &[u8]) {
        if let Ok(len) = u8::try_from(piece.len())
            && self.0.len() + 2 + piece.len() <= N
        {
            self.0.extend([topic, len].iter().chain(piece).copied());
        }
    }
}

/// This node's pieces, and those in each peer's newest frame.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct SharedPieces {
    own: PieceList<OWN_MAX>,
    /// The number of frames that had been sent when the last burst began.
    burst_since: u64,
    heard: [PieceList<HEARD_MAX>; VOTERS_MAX],
}

impl SharedPieces {
    pub(crate) fn heard(&self, node: NodeId, topic: SharedTopic) -> Option<&[u8]> {
        self.heard[node.index()].of(topic).next()
    }

    /// Takes a piece. `sent` counts the frames. Returns whether a frame should be sent at once.
    pub(crate) fn set(&mut self, place: PiecePlace, piece: &[u8], sent: u64) -> bool {
        let PiecePlace { topic, index, count } = place;
        let before = core::mem::take(&mut self.own);
        let others = before.all().filter(|(it, _)| *it != topic.byte());
        others.for_each(|(topic, piece)| self.own.push(topic, piece));
        let kept = before.of(topic).take(index.into()).chain((index < count).then_some(piece));
        kept.for_each(|piece| self.own.push(topic.byte(), piece));
        let is_burst = topic.section().1 == Pace::Burst;
        if is_burst {
            self.repeat(sent);
        }
        is_burst && self.own.of(topic).count() == usize::from(count)
    }

    /// Begins another burst, for a peer that has restarted.
    pub(crate) fn repeat(&mut self, sent: u64) {
        self.burst_since = sent;
    }

    /// Writes a topic's section into `out`, and returns its length.
    pub(crate) fn write_section(&self, topic: SharedTopic, out: &mut [u8], sent: u64) -> usize {
        let ((mark, pace), mut pieces) = (topic.section(), self.own.of(topic));
        let count = pieces.clone().count() as u64; // lossless
        let age = sent.saturating_sub(self.burst_since);
        let turn = match pace {
            Pace::Steady => Some(sent),
            Pace::Burst if age < ROUNDS * count => Some(age),
            Pace::Burst => age.is_multiple_of(AFTER_BURST).then_some(age / AFTER_BURST),
            // 0.4.0 expects it by the frame's own count, which has 16 bits.
            Pace::Rare => (sent & 0xffff).is_multiple_of(RARE).then_some(0),
        };
        // The extra step lets a slow link see all pieces.
        let index = turn.and_then(|turn| (turn + turn / 61).checked_rem(count));
        let Some(piece) = index.and_then(|it| pieces.nth(usize::try_from(it).ok()?)) else {
            return 0;
        };
        appendix::write(mark, out, |out| {
            out.get_mut(..piece.len()).map_or(0, |room| {
                room.copy_from_slice(piece);
                piece.len()
            })
        })
    }

    /// Reads the sections from the bytes after the body of a peer's newest frame.
    pub(crate) fn read_sections(&mut self, node: NodeId, rest: &[u8], has_restarted: bool) {
        let before = core::mem::take(&mut self.heard[node.index()]);
        for topic in SharedTopic::ALL {
            let (mark, pace) = topic.section();
            let kept = || before.of(topic).next().filter(|_| pace == Pace::Rare && !has_restarted);
            if let Some(piece) = appendix::read(mark, rest).or_else(kept) {
                self.heard[node.index()].push(topic.byte(), piece);
            }
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use SharedTopic::{Balance, Bulletin, Images, Version};

    /// A sender with `count` pieces of `len` bytes, each filled with its index.
    fn fill(sender: &mut SharedPieces, topic: SharedTopic, count: u8, len: usize) {
        for index in 0..count {
            sender.set(PiecePlace { topic, index, count }, &[index; PIECE_MAX][..len], 0);
        }
    }

    /// Sends the frame with this number, and returns what the reader then has.
    fn pass(
        from: &SharedPieces,
        to: &mut SharedPieces,
        topic: SharedTopic,
        sent: u64,
    ) -> Option<u8> {
        let mut out = [0; 3 + PIECE_MAX];
        let len = from.write_section(topic, &mut out, sent);
        to.read_sections(NodeId::default(), &out[..len], false);
        to.heard(NodeId::default(), topic).map(|piece| piece[0])
    }

    /// The pieces, as bits, that a link gets which carries every `nth` of these frames.
    fn arrived(topic: SharedTopic, frames: core::ops::Range<u64>, nth: usize) -> u32 {
        let (mut sender, mut reader) = (SharedPieces::default(), SharedPieces::default());
        fill(&mut sender, topic, 4, 30);
        let pieces = frames.step_by(nth).filter_map(|sent| pass(&sender, &mut reader, topic, sent));
        pieces.fold(0, |seen, index| seen | 1 << index)
    }

    #[test]
    fn a_new_bulletin_arrives_at_once_and_a_missed_one_later() {
        assert_eq!(arrived(Bulletin, 0..4, 1), 0b1111);
        assert_eq!(arrived(Bulletin, 12..AFTER_BURST, 1), 0);
        assert_eq!(arrived(Bulletin, 12..12 + 4 * AFTER_BURST, 1), 0b1111);
    }

    #[test]
    fn a_slow_link_gets_every_piece() {
        assert_eq!([Bulletin, Images].map(|topic| arrived(topic, 12..6_000, 4)), [0b1111; 2]);
    }

    #[test]
    fn a_version_is_kept_until_its_sender_restarts() {
        let (mut sender, mut reader) = (SharedPieces::default(), SharedPieces::default());
        fill(&mut sender, Version, 1, 3);
        for sent in 1..2 * RARE {
            assert_eq!(pass(&sender, &mut reader, Version, sent).is_some(), sent >= RARE);
        }
        reader.read_sections(NodeId::default(), &[], true);
        assert_eq!(reader.heard(NodeId::default(), Version), None);
    }

    #[test]
    fn the_longest_lists_fit_and_a_new_list_replaces_only_its_topic() {
        let (mut all, groups) = (SharedPieces::default(), u8::try_from(GROUPS_MAX).unwrap());
        let lengths = |all: &SharedPieces| SharedTopic::ALL.map(|it| all.own.of(it).count());
        for (topic, count, len) in
            [(Balance, 1, PIECE_MAX), (Images, groups, 31), (Bulletin, groups, 37), (Version, 1, 3)]
        {
            fill(&mut all, topic, count, len);
        }
        assert_eq!(lengths(&all), [1, GROUPS_MAX, GROUPS_MAX, 1]);
        fill(&mut all, Bulletin, 2, 37);
        all.set(PiecePlace { topic: Images, index: 0, count: 0 }, &[], 0);
        assert_eq!(lengths(&all), [1, 0, 2, 1]);
    }
}
