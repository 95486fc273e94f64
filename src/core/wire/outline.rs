//! The configuration outline: what the nodes' files may disagree on, at the least possible cost.
//!
//! Every frame carries one digest of everything cluster-wide. As long as all nodes show the same
//! one, there is nothing more to say. Otherwise an *outline* of the sender's file follows the body:
//! its times, the names of its nodes, and for each group who may own it and what it consists of.
//! The released version reads past it.
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::wire::NameHash;
use super::witness::power::SwitchRequest;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// No request to a witness begins like this: it begins with the number of a voter.
const MARK: u8 = 0xd1;
/// Groups that one frame tells of; a longer list takes several frames.
pub(super) const GROUPS_TOLD: usize = 6;
/// Resources of a group that are told one by one.
const FEW: usize = 8;

/// What a node's file says, as far as it decides who may own what.
#[derive(Clone, Debug, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub struct Outline {
    /// Hashes of the nodes' names, in order.
    pub nodes: Vec<NameHash, VOTERS_MAX>,
    /// Digest of the references.
    pub references: u32,
    /// One for each group, in the order of the settings.
    pub groups: Vec<GroupOutline, GROUPS_MAX>,
    /// The same in words, for whoever reads `status` on another node.
    #[cfg_attr(feature = "_record", serde(skip))]
    pub text: &'static str,
}

/// What decides who may own one group.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub struct GroupOutline {
    /// Digest of the nodes that may own it and of its resources, each in order.
    #[serde(with = "postcard::fixint::le")]
    pub contents: u32,
    /// Its resources.
    pub parts: Parts,
}

/// A group's resources, as far as it takes to see whether two groups share one.
#[derive(Clone, Debug, PartialEq, Eq, Hash, Serialize, Deserialize)]
pub enum Parts {
    /// A hash of each.
    Few(Vec<u16, FEW>),
    /// Too many to name: one bit of 128 for each. Two groups may seem to share one.
    Many(#[serde(with = "postcard::fixint::le")] u128),
}

impl Default for Parts {
    fn default() -> Parts {
        Parts::Few(Vec::new())
    }
}

impl Parts {
    /// The parts with these hashes.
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

    /// Whether the two may share a resource; certain only of a few.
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

/// What stands behind the body of a node's frame.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Tail<'a> {
    /// Hash of the sender's own name.
    pub name: NameHash,
    /// Groups, by their places in the body, that it could not stop and has released all the same.
    pub left: u32,
    /// Its file, while somebody has another one or is not heard.
    #[serde(borrow)]
    pub file: Option<File<'a>>,
}

/// A part of the sender's outline.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct File<'a> {
    /// Between two of its heartbeats, in µs.
    pub interval: u64,
    /// Silence after which a node is dead to it, in µs.
    pub dead: u64,
    /// The number of its quorum rule.
    pub rule: u8,
    /// Digest of its references.
    #[serde(with = "postcard::fixint::le")]
    pub references: u32,
    /// Hashes of its nodes' names, in order.
    pub nodes: Vec<NameHash, VOTERS_MAX>,
    /// The place of the first of these groups in the body.
    pub first: u8,
    /// Some of its groups.
    pub groups: Vec<GroupOutline, GROUPS_TOLD>,
    /// A piece of the outline in words.
    #[serde(borrow)]
    pub text: Piece<'a>,
}

/// A piece of a text.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub struct Piece<'a> {
    /// Bytes of the whole.
    pub len: u16,
    /// Where the piece begins.
    pub at: u16,
    /// The piece; it may begin and end within a character.
    #[serde(borrow)]
    pub bytes: &'a [u8],
}

impl Tail<'_> {
    /// What follows a node's body, behind a request to a witness if there is one.
    pub fn behind(rest: &[u8]) -> Option<Tail<'_>> {
        let rest = match postcard::take_from_bytes::<SwitchRequest>(rest) {
            Ok((_, after)) => after,
            Err(_) => rest,
        };
        Tail::split(rest).map(|(tail, _)| tail)
    }

    /// The tail with which `bytes` begin, and what follows it.
    pub(super) fn split(bytes: &[u8]) -> Option<(Tail<'_>, &[u8])> {
        let (mark, tail) = bytes.split_first()?;
        (*mark == MARK).then(|| postcard::take_from_bytes(tail).ok()).flatten()
    }

    /// Writes it into `out`; the length. Where there is no room for all of it, the text is left out
    /// first, then the groups, then everything: the heartbeat is what matters.
    pub(super) fn encode(&self, out: &mut [u8]) -> usize {
        let Some((mark, place)) = out.split_first_mut() else { return 0 };
        *mark = MARK;
        let whole = |tail: &Tail<'_>, place: &mut [u8]| {
            postcard::to_slice(tail, place).ok().map(|written| written.len().saturating_add(1))
        };
        let mut tail = self.clone();
        if let Some(len) = whole(&tail, place) {
            return len;
        }
        if let Some(file) = &mut tail.file {
            file.text = Piece::default();
        }
        if let Some(len) = whole(&tail, place) {
            return len;
        }
        if let Some(file) = &mut tail.file {
            file.groups.clear();
        }
        whole(&tail, place).unwrap_or_default()
    }
}
