//! The questions about all of one group's disks that have two copies.
use super::copies::CopyPair;
use super::promises::Assurance;
use super::{Disk, DiskTable};
use crate::config::Config;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, GroupSet, NodeId};
use crate::io::copies::Parity;
use crate::io::disk_copies::{CopyDoubt, CopyState, DiskCopy, Stamp};
use crate::io::disks::Answer;
use crate::time::Instant;
use core::cmp::Ordering;

impl Disk {
    /// Whether DRBD has last reported that the peer has all of this node's writes.
    fn is_in_sync(&self, me: NodeId) -> bool {
        self.peers[me.index()].answer == Answer::Connected
    }
}

impl DiskTable {
    /// Each disk with two copies, and the node with the other one.
    fn pairs(&self) -> impl Iterator<Item = (&Disk, &CopyPair, NodeId)> {
        self.disks.iter().filter_map(|disk| {
            let pair = self.copies.get(disk.name)?;
            Some((disk, pair, pair.peer()?))
        })
    }

    fn pairs_of(&self, group: GroupId) -> impl Iterator<Item = (&Disk, &CopyPair, NodeId)> {
        self.pairs().filter(move |(disk, ..)| disk.groups.contains(group))
    }

    fn copies_of(&self, group: GroupId) -> impl Iterator<Item = &CopyPair> {
        self.pairs_of(group).map(|(_, pair, _)| pair)
    }

    /// The groups that use such a disk.
    pub(crate) fn paired(&self) -> GroupSet {
        GroupSet(self.pairs().fold(0, |all, (disk, ..)| all | disk.groups.0))
    }

    /// This node's copies, each with its doubt and with what the voters are expected to say.
    pub(crate) fn own_copies(
        &self,
        config: &Config,
        group: GroupId,
    ) -> impl Iterator<Item = (DiskCopy, Option<CopyDoubt>, Assurance)> {
        self.pairs_of(group).map(|(disk, pair, peer)| {
            (pair.copy(), pair.doubt(), self.copy_votes(config, disk, peer).expected)
        })
    }

    /// Why a copy on this node is worse than the other, and the node with that one.
    pub(crate) fn doubt(&self, group: GroupId) -> Option<(CopyDoubt, NodeId)> {
        self.pairs_of(group).find_map(|(_, pair, peer)| Some((pair.doubt()?, peer)))
    }

    /// Whether a claim should wait until the stamps have been compared.
    pub(crate) fn awaits_stamps(&self, cx: &GroupContext<'_>, group: GroupId) -> bool {
        self.copies_of(group).any(|pair| pair.awaits_stamps(cx))
    }

    /// Compares this node's copies with those of a second owner; greater is better.
    pub(crate) fn compare_with(&self, group: GroupId, rival: NodeId) -> Ordering {
        let mut orders = self.copies_of(group).map(|pair| pair.compare_with(rival));
        orders.find(|order| order.is_ne()).unwrap_or(Ordering::Equal)
    }

    /// How the worst of this node's copies compares with that of `node`.
    pub(crate) fn parity(&self, cx: &GroupContext<'_>, group: GroupId, node: NodeId) -> Parity {
        let shared = self.pairs_of(group).filter(|(.., peer)| *peer == node);
        shared.map(|(_, pair, _)| pair.parity(cx)).min().unwrap_or(Parity::Level)
    }

    /// How the worst of the copies of `node` compares with this node's.
    pub(crate) fn peer_parity(
        &self,
        cx: &GroupContext<'_>,
        group: GroupId,
        node: NodeId,
    ) -> Parity {
        let shared = self.pairs_of(group).filter(|(.., peer)| *peer == node);
        let all = shared.map(|(disk, pair, _)| pair.peer_parity(disk.is_in_sync(cx.config.me)));
        all.min().unwrap_or(Parity::Level)
    }

    /// Since when all disks are connected; `None` also if there are none.
    pub(crate) fn connected_since(&self, group: GroupId) -> Option<Instant> {
        self.copies_of(group).map(CopyPair::connected_since).min().flatten()
    }

    /// Whether there are disks, and each write to them reaches the peer.
    pub(crate) fn is_in_sync(&self, cx: &GroupContext<'_>, group: GroupId) -> bool {
        self.connected_since(group).is_some()
            && self.pairs_of(group).all(|(disk, ..)| disk.is_in_sync(cx.config.me))
    }

    fn any(&self, group: GroupId, holds: impl Fn(DiskCopy, Stamp) -> bool) -> bool {
        self.copies_of(group).any(|pair| holds(pair.copy(), pair.stamp()))
    }

    /// Whether a disk is written without its peer.
    pub(crate) fn writes_alone(&self, group: GroupId) -> bool {
        self.any(group, |copy, _| copy.is_in_use && copy.state == CopyState::Ahead)
    }

    /// Whether a disk has lost its peer, and takes no writes.
    pub(crate) fn is_frozen(&self, group: GroupId) -> bool {
        self.any(group, |copy, _| copy.is_in_use && copy.state == CopyState::Current)
    }

    /// Whether a volume's keeper has not had its first look at the disk yet.
    pub(crate) fn is_attaching(&self, group: GroupId) -> bool {
        self.any(group, |copy, stamp| copy.state == CopyState::Missing && stamp == Stamp::Pending)
    }

    /// Whether all disks are volumes that have never been written while they were connected.
    pub(crate) fn is_first_copy(&self, group: GroupId) -> bool {
        let is_first = |pair: &CopyPair| {
            pair.copy().state == CopyState::Ahead
                && pair.doubt().is_none()
                && matches!(pair.stamp(), Stamp::At { count: 0, .. })
        };
        self.copies_of(group).map(is_first).min() == Some(true)
    }

    /// Whether DRBD has not brought the peer up to date while no daemon was watching; `None` until
    /// the disks are attached. Without a fencing policy, which only volumes are sure to have, DRBD
    /// calls any copy current.
    pub(crate) fn has_stayed_ahead(&self, group: GroupId) -> Option<bool> {
        let has_stayed = |pair: &CopyPair| match (pair.copy().state, pair.stamp()) {
            (CopyState::Missing, _) => None,
            (CopyState::Ahead | CopyState::Connected, _) => Some(true),
            (CopyState::Current, stamp) => Some(stamp == Stamp::Unavailable),
            _ => Some(false),
        };
        self.copies_of(group).map(has_stayed).min().unwrap_or(Some(true))
    }
}
