//! The configuration outline, which lets nodes with different configurations cooperate.
//!
//! Every frame carries a digest of the cluster-wide configuration. While the digests differ, an
//! *outline* of the sender's configuration follows the body. It has the timeouts, the node names,
//! and each group's possible owners and resources.
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::wire::NameHash;
use crate::witness::power::SwitchRequest;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The first byte of a tail. It differs from that of a relay request, which is a voter number.
const MARK: u8 = 0xd1;
/// The maximum number of group outlines per frame. A longer list takes several frames.
pub(crate) const GROUPS_PER_FRAME: usize = 6;
/// The maximum number of a group's resources that are listed individually.
const FEW: usize = 8;

/// The parts of a node's configuration that affect ownership.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Outline {
    /// Hashes of the nodes' names, in order.
    pub nodes: Vec<NameHash, VOTERS_MAX>,
    /// Digest of the reference hosts.
    pub references: u32,
    /// The outline of each group, in configuration order.
    pub groups: Vec<GroupOutline, GROUPS_MAX>,
    /// The outline as text, for `status` on other nodes.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub text: &'static str,
}

/// The outline of one group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GroupOutline {
    /// Digest of the group's ordered lists of possible owners and of resources.
    #[serde(with = "postcard::fixint::le")]
    pub contents: u32,
    /// A summary of the group's resources.
    pub parts: Parts,
}

/// A summary of a group's resources, for detecting that two groups share one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Parts {
    /// One hash per resource.
    Few(Vec<u16, FEW>),
    /// A 128-bit Bloom filter, for longer lists. It can report false overlaps.
    Many(#[serde(with = "postcard::fixint::le")] u128),
}

impl Default for Parts {
    fn default() -> Parts {
        Parts::Few(Vec::new())
    }
}

impl Parts {
    /// Summarises the resources with these hashes.
    pub fn of(hashes: impl Iterator<Item = u16> + Clone) -> Parts {
        let mut few = Vec::new();
        if hashes.clone().all(|hash| few.push(hash).is_ok()) {
            return Parts::Few(few);
        }
        Parts::Many(hashes.map(bit).fold(0, |bits, bit| bits | bit))
    }

    fn bits(&self) -> u128 {
        match self {
            Parts::Few(hashes) => hashes.iter().copied().map(bit).fold(0, |bits, bit| bits | bit),
            Parts::Many(bits) => *bits,
        }
    }

    /// Whether the groups may share a resource. False positives are possible.
    pub fn overlap(&self, other: &Parts) -> bool {
        match (self, other) {
            (Parts::Few(one), Parts::Few(two)) => one.iter().any(|hash| two.contains(hash)),
            _ => self.bits() & other.bits() != 0,
        }
    }
}

fn bit(hash: u16) -> u128 {
    1 << (hash % 128)
}

/// The data that follows the body of a node's frame.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tail<'a> {
    /// Hash of the sender's own name.
    pub name: NameHash,
    /// The groups that the sender released after a failed stop, as a bit set of indices in the
    /// body.
    pub left: u32,
    /// The sender's outline, while a peer is unreachable or has another configuration.
    #[serde(borrow)]
    pub file: Option<File<'a>>,
}

/// A part of the sender's outline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File<'a> {
    /// The sender's heartbeat interval, in µs.
    pub interval: u64,
    /// The sender's `dead`, in µs.
    pub dead: u64,
    /// The sender's quorum rule, encoded as a number.
    pub rule: u8,
    /// Digest of the sender's reference hosts.
    #[serde(with = "postcard::fixint::le")]
    pub references: u32,
    /// Hashes of the node names in the sender's configuration, in order.
    pub nodes: Vec<NameHash, VOTERS_MAX>,
    /// The index in the body of the first entry of `groups`.
    pub first: u8,
    /// The outlines of some of the sender's groups.
    pub groups: Vec<GroupOutline, GROUPS_PER_FRAME>,
    /// A chunk of [`Outline::text`].
    #[serde(borrow)]
    pub text: Piece<'a>,
}

/// A chunk of a text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Piece<'a> {
    /// The length of the whole text, in bytes.
    pub len: u16,
    /// The chunk's offset.
    pub at: u16,
    /// The chunk, which may split a UTF-8 character at either end.
    #[serde(borrow)]
    pub bytes: &'a [u8],
}

impl Tail<'_> {
    /// Decodes the tail from `rest`, the bytes after a node's body, skipping any relay request.
    pub fn behind(rest: &[u8]) -> Option<Tail<'_>> {
        let rest = match postcard::take_from_bytes::<SwitchRequest>(rest) {
            Ok((_, after)) => after,
            Err(_) => rest,
        };
        Tail::split(rest).map(|(tail, _)| tail)
    }

    /// Decodes the tail at the start of `bytes`, and also returns the remaining bytes.
    pub(crate) fn split(bytes: &[u8]) -> Option<(Tail<'_>, &[u8])> {
        let (mark, tail) = bytes.split_first()?;
        (*mark == MARK).then(|| postcard::take_from_bytes(tail).ok()).flatten()
    }

    /// Encodes the tail and returns its length. If it does not fit, the text is dropped, then the
    /// groups, and finally the whole tail, so that the heartbeat can always be sent.
    pub(crate) fn encode(&self, out: &mut [u8]) -> usize {
        let Some((mark, buffer)) = out.split_first_mut() else { return 0 };
        *mark = MARK;
        let try_encode = |tail: &Tail<'_>, buffer: &mut [u8]| {
            postcard::to_slice(tail, buffer).ok().map(|written| written.len().saturating_add(1))
        };
        let mut tail = self.clone();
        if let Some(len) = try_encode(&tail, buffer) {
            return len;
        }
        if let Some(file) = &mut tail.file {
            file.text = Piece::default();
        }
        if let Some(len) = try_encode(&tail, buffer) {
            return len;
        }
        if let Some(file) = &mut tail.file {
            file.groups.clear();
        }
        try_encode(&tail, buffer).unwrap_or_default()
    }
}
