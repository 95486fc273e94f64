//! The frame format: a fixed plaintext header followed by a sealed `postcard` body.
//!
//! | bytes | header field (little endian) |
//! |---|---|
//! | 0 | version of the format |
//! | 1 | number of the key that seals it |
//! | 2..6 | cluster tag |
//! | 6 | node |
//! | 7..15 | incarnation |
//! | 15..23 | sequence number: microseconds of the sender's clock, strictly increasing |
//!
//! The sequence number is also the send time. So a sender can compute the age of an echo without
//! keeping a table of sent frames.
pub(crate) mod appendix;
pub mod framing;
pub(crate) mod freshness;
pub mod outline;
pub(crate) mod places;
pub(crate) mod promises;
pub mod seal;
pub(crate) mod vote_key;

use crate::id::{GroupId, Incarnation, LinkSet, NodeId, Term};
use crate::io::Phase;
use crate::limits::{FRAME_MAX, GROUPS_MAX, VOTERS_MAX};
use crate::witness::health::{Health, HealthAndRest};
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The version of the frame format.
pub const VERSION: u8 = 3;
/// The header's length in bytes.
pub const HEADER_LEN: usize = 23;
/// The length of the seal, the authentication tag at the end of a frame.
pub const SEAL_LEN: usize = 16;
/// The minimum length of a frame.
pub const FRAME_MIN: usize = HEADER_LEN + SEAL_LEN;
/// The maximum length of a body.
pub const BODY_MAX: usize = FRAME_MAX - FRAME_MIN;

/// The caller's buffer for one frame.
pub type FrameBuf = [u8; FRAME_MAX];

/// The plaintext header of a frame. It is untrusted until the seal has been verified.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// The number of the key that sealed the frame.
    pub key: u8,
    /// Hash of the cluster's name.
    pub tag: u32,
    /// Sender.
    pub node: NodeId,
    /// Sender's incarnation.
    pub incarnation: Incarnation,
    /// The send time on the sender's clock, in microseconds.
    pub sequence: u64,
}

/// Why a frame could not be decoded.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum DecodeError {
    /// Shorter than a header and a seal, or longer than [`FRAME_MAX`].
    Length,
    /// The format version is not supported.
    Version,
    /// The node number is out of range.
    Node,
    /// The body is malformed.
    Body,
}

impl Header {
    /// Reads the header of `frame`.
    ///
    /// # Errors
    /// [`DecodeError`] if the length, the version or the node number is invalid.
    pub fn decode(frame: &[u8]) -> Result<Header, DecodeError> {
        if frame.len() < FRAME_MIN || frame.len() > FRAME_MAX {
            return Err(DecodeError::Length);
        }
        let [version, key, rest @ ..] = frame else { return Err(DecodeError::Length) };
        if *version != VERSION {
            return Err(DecodeError::Version);
        }
        let (tag, rest) = rest.split_first_chunk::<4>().ok_or(DecodeError::Length)?;
        let (node, rest) = rest.split_first().ok_or(DecodeError::Length)?;
        let (incarnation, rest) = rest.split_first_chunk::<8>().ok_or(DecodeError::Length)?;
        let (sequence, _) = rest.split_first_chunk::<8>().ok_or(DecodeError::Length)?;
        Ok(Header {
            key: *key,
            tag: u32::from_le_bytes(*tag),
            node: NodeId::try_from(*node).map_err(|_| DecodeError::Node)?,
            incarnation: Incarnation(u64::from_le_bytes(*incarnation)),
            sequence: u64::from_le_bytes(*sequence),
        })
    }

    /// Encodes the header.
    pub fn encode(&self) -> [u8; HEADER_LEN] {
        let mut bytes = [0; HEADER_LEN];
        let (tag, node) = (self.tag.to_le_bytes(), u8::from(self.node));
        let (incarnation, sequence) =
            (self.incarnation.0.to_le_bytes(), self.sequence.to_le_bytes());
        let parts = [VERSION, self.key].into_iter().chain(tag).chain([node]);
        let parts = parts.chain(incarnation).chain(sequence);
        bytes.iter_mut().zip(parts).for_each(|(byte, part)| *byte = part);
        bytes
    }
}

/// The sealed part of a frame.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Body {
    /// The sender's frame count modulo 2^16, from which the receiver computes the loss rate.
    pub count: u16,
    /// The sender's state.
    pub flags: NodeFlags,
    /// Digest of the cluster-wide configuration.
    #[serde(with = "postcard::fixint::le")]
    pub digest: u32,
    /// Digest of the list of voters.
    #[serde(with = "postcard::fixint::le")]
    pub voters: u32,
    /// The previous incarnation in this boot, whose saved state the sender has restored.
    pub predecessor: Option<Incarnation>,
    /// The number of reference hosts that the sender can reach.
    pub references: u8,
    /// The longest lease that the sender knows may be in use, in ms. A witness waits this long
    /// after its start.
    pub longest: u32,
    /// Hashes of the witnesses' names. A witness derives its voter number from its position.
    pub witnesses: Vec<NameHash, VOTERS_MAX>,
    /// The echoes for each voter, and for unproven incarnations.
    pub heard: Vec<Heard, { 2 * VOTERS_MAX }>,
    /// The sender's state for each group, in the sender's order until [`Body::align`] is called.
    pub groups: Vec<GroupPart, GROUPS_MAX>,
    /// The sender's grant for each group, in the same order.
    pub grants: Vec<GrantPart, GROUPS_MAX>,
}

/// The bits of [`Body::flags`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct NodeFlags(u8);

macro_rules! flags {
    ($type:ident { $($(#[$doc:meta])* $get:ident, $with:ident = $bit:expr;)* }) => {
        impl $type {
            $(
                $(#[$doc])*
                pub const fn $get(self) -> bool {
                    self.0 & (1 << $bit) != 0
                }
                /// Returns a copy with this flag set to `on`.
                #[must_use]
                pub const fn $with(self, on: bool) -> Self {
                    $type(if on { self.0 | (1 << $bit) } else { self.0 & !(1 << $bit) })
                }
            )*
        }
    };
}

flags!(NodeFlags {
    /// The sender is in standby, and takes a group only if no other node can.
    standby, with_standby = 0;
    /// The sender is shutting down, and takes no more groups.
    leaving, with_leaving = 1;
    /// The sender has stopped all its groups, and this is its last frame.
    goodbye, with_goodbye = 2;
    /// The sender may claim groups.
    ready, with_ready = 3;
    /// The sender is a witness, which votes but owns no groups.
    witness, with_witness = 4;
    /// The frame is from a link test. It is echoed, but does not count as a heartbeat.
    testing, with_testing = 5;
    /// The sender requests an immediate answer, because one of its links hung up.
    asks, with_asks = 6;
    /// The frame has administrative stops ([`GroupFlags::word`]), as those of all nodes do.
    heeds, with_heeds = 7;
});

/// The CRC-32C of a name, which identifies a group or a witness in frames and in the saved state.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub struct NameHash(#[serde(with = "postcard::fixint::le")] pub u32);

/// An echo of the newest frame that the sender received from one incarnation of a voter.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct Heard {
    /// The voter.
    pub node: NodeId,
    /// The voter's incarnation.
    pub incarnation: Incarnation,
    /// The latest sequence number received from that node.
    pub sequence: u64,
    /// The time from the receipt of that frame to the sending of this one, in µs.
    pub age: u64,
    /// The links on which that node was heard within the dead time.
    pub links: LinkSet,
}

/// The sender's state for one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GroupPart {
    /// The group's name. Its index can differ between configurations.
    pub name: NameHash,
    /// The group's phase on the sender.
    pub phase: Phase,
    /// The sender's flags for the group.
    pub flags: GroupFlags,
    /// The sender's claim to the group, if any.
    pub claim: Option<ClaimPart>,
    /// The highest term known to the sender.
    pub term: Term,
    /// How well the sender could serve the group, from 0 (not at all) upwards.
    pub score: u8,
}

impl GroupPart {
    /// The placeholder for a group that the sender does not list.
    pub(crate) const NONE: GroupPart = GroupPart {
        name: NameHash(0),
        phase: Phase::Unknown,
        flags: GroupFlags(0),
        claim: None,
        term: Term::NONE,
        score: 0,
    };
}

/// Bits of [`GroupPart::flags`].
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GroupFlags(u8);

flags!(GroupFlags {
    /// The sender asks the owner to release the group to it.
    wanted, with_wanted = 0;
    /// The group was moved manually and does not fail back automatically.
    pinned, with_pinned = 1;
    // 0.4.0 sets bit 2, so it cannot get a new meaning yet.
    /// The sender does not know its earlier grants, so it cannot vote for or take the group yet.
    blind, with_blind = 3;
    /// The group failed on the sender, which retries only while no other node can run it.
    failed, with_failed = 7;
});

impl GroupFlags {
    const STOP_COUNT: u8 = 0b0111_0000;

    /// The number of administrative stops and starts, modulo 8. An odd number means stopped.
    pub const fn word(self) -> u8 {
        (self.0 & Self::STOP_COUNT) >> 4
    }

    /// Returns a copy with [`word`](Self::word) set to `count`.
    #[must_use]
    pub const fn with_word(self, count: u8) -> Self {
        GroupFlags(self.0 & !Self::STOP_COUNT | count << 4 & Self::STOP_COUNT)
    }
}

/// A claim to a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct ClaimPart {
    /// This frame's sequence number minus that of the claim's first frame.
    pub behind: u64,
    /// The requested lease duration, in µs.
    pub lease: u64,
}

/// A grant of one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum GrantPart {
    /// The sender has not granted its vote, or has granted it to itself.
    #[default]
    None,
    /// The short form: a grant to the incarnation in the first entry for `node` in [`Body::heard`].
    Heard {
        /// The holder.
        node: NodeId,
        /// That entry's sequence number minus that of the claim frame that set the expiry.
        behind: u64,
    },
    /// The long form, for any other incarnation.
    Other {
        /// The holder.
        node: NodeId,
        /// The incarnation of the node that holds the grant.
        incarnation: Incarnation,
        /// The sequence number of the claim frame that set the expiry.
        sequence: u64,
    },
}

impl GrantPart {
    /// The most compact encoding of a grant, given the body's `heard` entries.
    pub(crate) fn of(
        node: NodeId,
        incarnation: Incarnation,
        sequence: u64,
        heard: &[Heard],
    ) -> GrantPart {
        // `Body::grant` uses the node's first entry.
        let first = heard.iter().find(|heard| heard.node == node);
        match first.filter(|heard| heard.incarnation == incarnation) {
            Some(heard) if sequence > 0 && heard.sequence >= sequence => {
                GrantPart::Heard { node, behind: heard.sequence - sequence }
            }
            _ => GrantPart::Other { node, incarnation, sequence },
        }
    }
}

impl Body {
    /// Encodes the body into `out`. Returns its length, or `None` if it does not fit.
    pub fn encode(&self, out: &mut [u8]) -> Option<usize> {
        postcard::to_slice(self, out).ok().map(|written| written.len())
    }

    /// Reads a body.
    ///
    /// # Errors
    /// [`DecodeError::Body`] if the bytes are not a body of this version.
    pub fn decode(bytes: &[u8]) -> Result<Body, DecodeError> {
        Self::with_board(bytes).map(|(body, _)| body)
    }

    /// Like [`decode`](Self::decode), and also returns a witness's health report, if there is one,
    /// with the bytes after it.
    ///
    /// # Errors
    /// As for [`decode`](Self::decode).
    pub fn with_board(bytes: &[u8]) -> Result<(Body, Option<HealthAndRest<'_>>), DecodeError> {
        let (body, rest) = Self::with_rest(bytes)?;
        let board = Health::behind(rest).filter(|_| body.flags.witness());
        Ok((body, board))
    }

    /// Like [`decode`](Self::decode), and also returns the bytes after the body.
    ///
    /// # Errors
    /// As for [`decode`](Self::decode).
    pub fn with_rest(bytes: &[u8]) -> Result<(Body, &[u8]), DecodeError> {
        postcard::take_from_bytes(bytes).map_err(|_| DecodeError::Body)
    }

    /// Like [`with_rest`](Self::with_rest), but decodes into `self`. A body takes three kilobytes,
    /// and moving it costs more than decoding it.
    ///
    /// # Errors
    /// As for [`decode`](Self::decode). The contents of `self` are then unspecified.
    pub(crate) fn read<'a>(&mut self, bytes: &'a [u8]) -> Result<&'a [u8], DecodeError> {
        let mut from = Source::from_bytes(bytes);
        let read = self.read_fields(&mut from).and_then(|()| from.finalize());
        read.map_err(|_| DecodeError::Body)
    }

    /// The order must match the declaration of the fields, which defines the wire format.
    fn read_fields(&mut self, from: &mut Source<'_>) -> postcard::Result<()> {
        self.count = next(from)?;
        self.flags = next(from)?;
        self.digest = next::<NameHash>(from)?.0;
        self.voters = next::<NameHash>(from)?.0;
        self.predecessor = next(from)?;
        self.references = next(from)?;
        self.longest = next(from)?;
        read_list(&mut self.witnesses, from)?;
        read_list(&mut self.heard, from)?;
        read_list(&mut self.groups, from)?;
        read_list(&mut self.grants, from)
    }

    /// Reorders groups and grants to match `names`. Groups that the sender lacks get default
    /// entries, and groups that are not in `names` are dropped.
    pub fn align(&mut self, names: impl Iterator<Item = NameHash> + Clone) {
        let same = names.clone().zip(&self.groups).all(|(name, part)| name == part.name);
        if same && names.clone().count() == self.groups.len() {
            return;
        }
        let (mut groups, mut grants) = (Vec::new(), Vec::new());
        for name in names {
            let place = self.groups.iter().position(|part| part.name == name);
            let part = place.and_then(|place| self.groups.get(place)).copied();
            let grant = place.and_then(|place| self.grants.get(place)).copied();
            // Cannot fail: there are at most `GROUPS_MAX` names.
            let _ = groups.push(part.unwrap_or(GroupPart { name, ..GroupPart::default() }));
            let _ = grants.push(grant.unwrap_or_default());
        }
        self.groups = groups;
        self.grants = grants;
    }

    /// The grant for `group`: the node, its incarnation, and the sequence number of the claim frame
    /// that set the expiry.
    pub fn grant(&self, group: GroupId) -> Option<(NodeId, Incarnation, u64)> {
        match *self.grants.get(group.index())? {
            GrantPart::None => None,
            GrantPart::Heard { node, behind } => {
                let heard = self.heard.iter().find(|heard| heard.node == node)?;
                Some((node, heard.incarnation, heard.sequence.checked_sub(behind)?))
            }
            GrantPart::Other { node, incarnation, sequence } => Some((node, incarnation, sequence)),
        }
    }
}

type Source<'a> = postcard::Deserializer<'a, postcard::de_flavors::Slice<'a>>;

fn next<'a, T: Deserialize<'a>>(from: &mut Source<'a>) -> postcard::Result<T> {
    T::deserialize(from)
}

fn read_list<'a, T: Deserialize<'a>, const N: usize>(
    list: &mut Vec<T, N>,
    from: &mut Source<'a>,
) -> postcard::Result<()> {
    list.clear();
    for _ in 0..next::<usize>(from)? {
        list.push(next(from)?).map_err(|_| postcard::Error::SerdeDeCustom)?;
    }
    Ok(())
}

#[cfg(test)]
mod tests {
    use super::*;
    use proptest::prelude::*;

    #[test]
    fn header_round_trip() {
        let header = Header {
            key: 3,
            tag: 0xdead_beef,
            node: NodeId::new(7).unwrap(),
            incarnation: Incarnation(0x0123_4567_89ab_cdef),
            sequence: 42,
        };
        let mut frame = [0; FRAME_MIN];
        frame[..HEADER_LEN].copy_from_slice(&header.encode());
        assert_eq!(Header::decode(&frame), Ok(header));
        frame[6] = 8;
        assert_eq!(Header::decode(&frame), Err(DecodeError::Node));
        frame[0] = 9;
        assert_eq!(Header::decode(&frame), Err(DecodeError::Version));
        assert_eq!(Header::decode(&frame[..FRAME_MIN - 1]), Err(DecodeError::Length));
    }

    #[test]
    fn the_largest_body_fits_a_frame() {
        let heard = Heard {
            node: NodeId::new(7).unwrap(),
            incarnation: Incarnation(u64::MAX),
            sequence: 1 << 48,
            age: 1 << 24,
            links: LinkSet(0xff),
        };
        let term = Term { count: u32::MAX >> 8, node: NodeId::new(7).unwrap() };
        let claim = Some(ClaimPart { behind: 1 << 41, lease: 1 << 27 });
        let part = GroupPart { claim, term, score: 255, ..GroupPart::default() };
        let body = Body {
            count: u16::MAX,
            predecessor: Some(Incarnation(u64::MAX)),
            heard: core::iter::repeat_n(heard, 10).collect(),
            // A node grants a group that it claims to itself, so a claim never comes with `Other`.
            groups: core::iter::repeat_n(part, GROUPS_MAX).collect(),
            grants: core::iter::repeat_n(GrantPart::None, GROUPS_MAX).collect(),
            ..Body::default()
        };
        let mut out = [0; BODY_MAX];
        assert!(body.encode(&mut out).is_some());
        let part = GroupPart { claim: None, term, score: 255, ..GroupPart::default() };
        let other = GrantPart::Other {
            node: NodeId::new(1).unwrap(),
            incarnation: Incarnation(u64::MAX),
            sequence: 1 << 48,
        };
        let body = Body {
            groups: core::iter::repeat_n(part, GROUPS_MAX).collect(),
            grants: core::iter::repeat_n(other, GROUPS_MAX).collect(),
            ..body
        };
        assert!(body.encode(&mut out).is_some());
    }

    proptest! {
        #[test]
        fn any_bytes_decode(bytes in proptest::collection::vec(any::<u8>(), 0..1400)) {
            let _ = Header::decode(&bytes);
            if let Ok(body) = Body::decode(&bytes) {
                for group in GroupId::all() {
                    let _ = body.grant(group);
                }
            }
        }

        #[test]
        fn read_in_place_is_the_same(bytes in proptest::collection::vec(any::<u8>(), 0..200),
                                     from in 0..90usize, valid in any::<bool>()) {
            // The random bytes either follow a valid body or overwrite a part of it.
            let mut text = [0; BODY_MAX];
            let node = NodeId::new(1).unwrap();
            let incarnation = Incarnation(7);
            let heard = Heard { node, incarnation, sequence: 300, age: 70, links: LinkSet(5) };
            let body = Body {
                count: 9,
                flags: NodeFlags::default().with_ready(true),
                digest: 5,
                voters: 6,
                predecessor: Some(incarnation),
                references: 2,
                longest: 900,
                witnesses: [NameHash(8)].into_iter().collect(),
                heard: [heard; 3].into_iter().collect(),
                groups: [GroupPart { score: 4, ..GroupPart::default() }; 2].into_iter().collect(),
                grants: [GrantPart::Heard { node, behind: 3 }; 2].into_iter().collect(),
            };
            let len = body.encode(&mut text).unwrap();
            let from = if valid { len } else { from };
            text[from..][..bytes.len()].copy_from_slice(&bytes);
            // The previous contents must not affect the result.
            let mut read = if valid { Body::default() } else { body };
            let rest = read.read(&text[..from + bytes.len()]);
            let expected = Body::with_rest(&text[..from + bytes.len()]);
            prop_assert_eq!(rest.map(|rest| (&read, rest)), expected.as_ref().map(|(b, r)| (b, *r))
                .map_err(|error| *error));
        }

        #[test]
        fn aligned_by_name(theirs in proptest::collection::vec(0..40u32, 0..GROUPS_MAX),
                           ours in proptest::collection::vec(0..40u32, 0..GROUPS_MAX)) {
            let mut body = Body::default();
            for (index, name) in theirs.iter().enumerate() {
                let part = GroupPart { name: NameHash(*name), score: index as u8,
                                       ..GroupPart::default() };
                body.groups.push(part).unwrap();
                let node = NodeId::new(index % VOTERS_MAX).unwrap();
                body.grants.push(GrantPart::Heard { node, behind: index as u64 }).unwrap();
            }
            body.align(ours.iter().copied().map(NameHash));
            prop_assert_eq!(body.groups.len(), ours.len());
            for (place, name) in ours.iter().enumerate() {
                prop_assert_eq!(body.groups[place].name, NameHash(*name));
                match theirs.iter().position(|known| known == name) {
                    Some(index) => {
                        // If the lists are equal, duplicate names keep their positions.
                        let index = if theirs == ours { place } else { index };
                        prop_assert_eq!(body.groups[place].score, index as u8);
                        let behind = index as u64;
                        let node = NodeId::new(index % VOTERS_MAX).unwrap();
                        prop_assert_eq!(body.grants[place], GrantPart::Heard { node, behind });
                    }
                    None => prop_assert_eq!(body.grants[place], GrantPart::None),
                }
            }
        }

        #[test]
        fn body_round_trip(count in any::<u16>(), sequence in any::<u64>(), age in any::<u64>(),
                           behind in any::<u64>(), standby in any::<bool>()) {
            let heard = Heard { node: NodeId::new(1).unwrap(), incarnation: Incarnation(sequence),
                                sequence, age, links: LinkSet(5) };
            let body = Body {
                count,
                flags: NodeFlags::default().with_standby(standby),
                heard: [heard].into_iter().collect(),
                groups: [GroupPart::default()].into_iter().collect(),
                grants: [GrantPart::Heard { node: NodeId::new(1).unwrap(), behind }]
                    .into_iter().collect(),
                ..Body::default()
            };
            let mut out = [0; BODY_MAX];
            let len = body.encode(&mut out).unwrap();
            prop_assert_eq!(&Body::decode(&out[..len]).unwrap(), &body);
            let grant = body.grant(GroupId::new(0).unwrap());
            prop_assert_eq!(grant.map(|grant| grant.2), sequence.checked_sub(behind));
        }
    }
}
