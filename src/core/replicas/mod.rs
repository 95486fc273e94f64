//! All nodes' copies of each group's files. This part decides on which copies a group may start
//! (`comparison.rs`), and whether its files allow a switchover (`switchover.rs`).
//!
//! Its frame section begins with the positions of the groups that have a copy. An entry follows for
//! each. If not all fit, they take turns.
pub(crate) mod comparison;
pub(crate) mod switchover;

use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, GroupSet, NodeId, NodeSet};
use crate::io::generation::Generation;
use crate::io::replica::{Integrity, Replica};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::replicas::switchover::Switchover;
use crate::time::Instant;
use crate::wire::appendix;
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use core::hash::{Hash, Hasher};
use serde::{Deserialize, Serialize};

/// A node's report about its copy of one group's files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct ReplicaReport {
    replica: Replica,
    /// It gives the group away although the others lack files, so its copy bars no node.
    yields: bool,
    /// It has lost to a better copy, so it also loses a tie between diverged copies.
    conceded: bool,
    /// It asks for the group even if it lacks files.
    forces: bool,
    /// Whether the node is copying files in preparation for a switchover.
    copying: bool,
    /// Always set: 0.4.0 compares what diverged copies have written only with this flag.
    weighs: bool,
    /// The number of switchovers that the node has cancelled.
    refusals: u8,
}

/// The encoding of a `ReplicaReport` in a frame.
#[derive(Serialize, Deserialize)]
struct ReplicaEntry {
    place: u8,
    integrity: Integrity,
    generation: Generation,
    decisions: u16,
    flags: u16,
    refusals: u8,
}

/// All copies of one group's files.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
struct Copies {
    /// The last report of each node, including this one. `None`: it has no copy.
    of: [Option<ReplicaReport>; VOTERS_MAX],
    /// Nodes that have a copy whose entry has not arrived yet.
    awaited: NodeSet,
    /// The nodes on which the group must not start, as of the last turn.
    barred: NodeSet,
    /// The companion's last word on whether this copy follows an owner.
    is_following: bool,
    /// A peer has booted, and none has run the group since. What this copy has followed is then an
    /// owner of the past, which may have written on for any time while this machine was paused.
    has_lost_owner: bool,
    /// When this node began to wait for a rival owner of the group.
    rival_since: Option<Instant>,
    switchover: Switchover,
}

/// The copies of all groups.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Replicas {
    /// The groups of which this node has a copy. Other groups are not tracked.
    used: GroupSet,
    groups: [Copies; GROUPS_MAX],
}

impl ReplicaReport {
    /// The flags, in the order of their bits.
    fn flags(&mut self) -> [&mut bool; 12] {
        let ReplicaReport { replica, yields, conceded, forces, copying, weighs, .. } = self;
        let Replica {
            provisional, last_owner, replicated, follows, sure, waits, conflicts, ..
        } = replica;
        [
            provisional,
            last_owner,
            replicated,
            follows,
            sure,
            waits,
            conflicts,
            yields,
            conceded,
            forces,
            copying,
            weighs,
        ]
    }

    fn entry(mut self, id: GroupId) -> ReplicaEntry {
        let flags = self.flags().iter().rev().fold(0, |bits, flag| bits << 1 | u16::from(**flag));
        let Replica { integrity, generation, decisions, .. } = self.replica;
        ReplicaEntry {
            place: id.into(),
            integrity,
            generation,
            decisions,
            flags,
            refusals: self.refusals,
        }
    }

    fn of(entry: &ReplicaEntry) -> ReplicaReport {
        let ReplicaEntry { integrity, generation, decisions, refusals, .. } = *entry;
        let replica = Replica { integrity, generation, decisions, ..Replica::default() };
        let mut announced = ReplicaReport { replica, refusals, ..ReplicaReport::default() };
        for (bit, flag) in announced.flags().into_iter().enumerate() {
            *flag = entry.flags >> bit & 1 != 0;
        }
        announced
    }
}

impl Replicas {
    /// The groups of which this node has a copy.
    pub(crate) fn replicated(&self) -> GroupSet {
        self.used
    }

    fn copies(&self, id: GroupId) -> &Copies {
        &self.groups[id.index()]
    }

    fn copies_mut(&mut self, id: GroupId) -> &mut Copies {
        &mut self.groups[id.index()]
    }

    fn announced(&self, id: GroupId, node: NodeId) -> Option<&ReplicaReport> {
        self.copies(id).of[node.index()].as_ref()
    }

    /// Changes this node's report, if it has a copy. A change is sent at once.
    fn announce_copy(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        change: impl FnOnce(&mut ReplicaReport),
        fx: &mut Effects,
    ) {
        if let Some(own) = &mut self.groups[id.index()].of[cx.config.me.index()] {
            let before = *own;
            change(own);
            fx.send_if(before != *own);
        }
    }

    /// Takes the state of this node's copy. The flags that the core has set remain.
    pub(crate) fn set_replica(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        replica: Replica,
        fx: &mut Effects,
    ) {
        if id.index() >= cx.config.groups.len() {
            return;
        }
        self.used.set(id, true);
        let owned = cx.config.others().any(|node| cx.is_running_at(id, node));
        let steady = owned || cx.groups.get(id).is_up();
        let copies = self.copies_mut(id);
        copies.is_following = replica.follows;
        let follows = replica.follows && !copies.has_lost_owner;
        let own = copies.of[cx.config.me.index()].get_or_insert_default();
        own.weighs = true;
        let before = own.replica;
        let replicated = before.replicated | replica.replicated;
        own.replica = Replica { sure: before.sure, replicated, follows, ..replica };
        // While the group runs, a new generation alone can wait for the next heartbeat.
        let written = Replica { generation: replica.generation, ..before };
        fx.send_if(own.replica != if steady { written } else { before });
    }

    /// A peer's engine is not the successor of the one that this node knew, as after a boot.
    pub(crate) fn note_boot(&mut self) {
        self.used.iter().for_each(|id| self.copies_mut(id).has_lost_owner = true);
    }

    /// Reads the section of a peer's newest frame. `renewed`: it is from a new incarnation. Returns
    /// the groups whose switchover the peer has refused.
    pub(crate) fn read_section(
        &mut self,
        node: NodeId,
        (places, rest): (&Places, &[u8]),
        renewed: bool,
    ) -> GroupSet {
        let mut refused = GroupSet::EMPTY;
        let section = appendix::read(Mark::Replicas, rest).unwrap_or_default();
        let (listed, mut entries) = postcard::take_from_bytes::<u32>(section).unwrap_or_default();
        let listed = own_groups(places, listed);
        for id in self.used.iter() {
            let copies = self.copies_mut(id);
            if renewed || !listed.contains(id) {
                copies.of[node.index()] = None;
            }
            copies.awaited.set(node, listed.contains(id) && copies.of[node.index()].is_none());
        }
        // The frame's length bounds this loop.
        while let Ok((entry, more)) = postcard::take_from_bytes::<ReplicaEntry>(entries) {
            entries = more;
            let id = places.get(usize::from(entry.place)).copied().flatten();
            let Some(id) = id.filter(|id| self.used.contains(*id)) else { continue };
            let copies = self.copies_mut(id);
            let before = copies.of[node.index()].replace(ReplicaReport::of(&entry));
            copies.awaited.set(node, false);
            if before.is_some_and(|before| before.refusals != entry.refusals) {
                refused.set(id, true);
            }
        }
        refused
    }

    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_section(
        &self,
        cx: &GroupContext<'_>,
        out: &mut [u8],
        frames_sent: u64,
    ) -> usize {
        let used = self.used;
        let count = used.iter().count() as u64; // lossless: a small table
        let Some(first) = frames_sent.checked_rem(count) else { return 0 };
        let first = usize::try_from(first).unwrap_or_default();
        appendix::write(Mark::Replicas, out, |out| {
            let Ok(mut len) = postcard::to_slice(&used.0, out).map(|written| written.len()) else {
                return 0;
            };
            for id in used.iter().skip(first).chain(used.iter().take(first)) {
                let entry = self.announced(id, cx.config.me).map(|own| own.entry(id));
                let written = entry.zip(out.get_mut(len..)).and_then(|(entry, place)| {
                    postcard::to_slice(&entry, place).ok().map(|written| written.len())
                });
                let Some(written) = written else { break };
                len += written;
            }
            len
        })
    }

    pub(crate) fn identify(&self, hasher: &mut impl Hasher) {
        self.used.iter().for_each(|id| self.copies(id).hash(hasher));
    }
}

#[cfg(test)]
mod tests;
