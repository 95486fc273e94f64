//! The table of all nodes' copies of each group's files, and the section of a frame that fills it.
//!
//! The section begins with the places (in the sender's body) of the groups that have a copy. An
//! entry follows for each of them; where the frame has no room for all, they take turns.
use super::appendix::{self, Mark};
use super::cluster::Cluster;
use super::generation::Generation;
use super::id::{GroupId, GroupSet, NodeId, NodeSet};
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::replica::{Integrity, Replica};
use super::switchover::Switchover;
use super::time::Instant;
use super::wire::{Body, Header};
use serde::{Deserialize, Serialize};

/// What a node says of its copy of one group's files.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(Serialize, Deserialize))]
pub(super) struct Announced {
    pub(super) replica: Replica,
    /// It gives the group away although the others lack some of its files: its copy stands in
    /// nobody's way.
    pub(super) yields: bool,
    /// It has lost against a better copy: where two have diverged, it loses again.
    pub(super) conceded: bool,
    /// It asks for the group, whatever files it lacks.
    pub(super) forces: bool,
    /// It copies files before a switchover.
    pub(super) copying: bool,
    /// Its release compares what diverged copies have written.
    pub(super) weighs: bool,
    /// Counts the switchovers that it has called off.
    pub(super) refusals: u8,
}

/// The same in a frame.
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
#[cfg_attr(feature = "_record", derive(Serialize, Deserialize))]
pub(super) struct Copies {
    /// What each node has said last, this one included. `None`: it does not copy the group's files,
    /// or its release says nothing of them.
    pub(super) of: [Option<Announced>; VOTERS_MAX],
    /// Nodes that have a copy whose entry has not had its turn yet.
    pub(super) awaited: NodeSet,
    /// Nodes on which the group must not start, since the last turn.
    pub(super) barred: NodeSet,
    /// Since when another node has owned the group, too.
    pub(super) rival_since: Option<Instant>,
    pub(super) switchover: Switchover,
}

/// The table.
#[derive(Clone, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(Serialize, Deserialize))]
pub(super) struct Replicas {
    /// The groups of which this node has a copy. Nothing is kept of the others.
    pub(super) used: GroupSet,
    pub(super) groups: [Copies; GROUPS_MAX],
}

impl Announced {
    /// The flags, in the order of their bits.
    fn flags(&mut self) -> [&mut bool; 12] {
        let Announced { replica, yields, conceded, forces, copying, weighs, .. } = self;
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

    fn of(entry: &ReplicaEntry) -> Announced {
        let ReplicaEntry { integrity, generation, decisions, refusals, .. } = *entry;
        let replica = Replica { integrity, generation, decisions, ..Replica::default() };
        let mut announced = Announced { replica, refusals, ..Announced::default() };
        for (bit, flag) in announced.flags().into_iter().enumerate() {
            *flag = entry.flags >> bit & 1 != 0;
        }
        announced
    }
}

/// Our group for each place in the body of another node's frame.
pub(super) type Places = [Option<GroupId>; GROUPS_MAX];

/// Translates a set of places in a peer's body into this node's groups.
pub(super) fn own_groups(places: &Places, theirs: u32) -> GroupSet {
    if theirs == 0 {
        return GroupSet::EMPTY;
    }
    let listed = places.iter().enumerate().filter(|(place, _)| theirs >> place & 1 != 0);
    listed.filter_map(|(_, id)| *id).fold(GroupSet::EMPTY, GroupSet::with)
}

impl Cluster {
    pub(super) fn copies(&self, id: GroupId) -> &Copies {
        &self.replicas.groups[id.index()]
    }

    pub(super) fn copies_mut(&mut self, id: GroupId) -> &mut Copies {
        &mut self.replicas.groups[id.index()]
    }

    /// What `node` has said last of its copy.
    pub(super) fn announced(&self, id: GroupId, node: NodeId) -> Option<&Announced> {
        self.copies(id).of[node.index()].as_ref()
    }

    /// Changes what this node says of its copy, if it has one. The others hear news at once.
    pub(super) fn announce_copy(&mut self, id: GroupId, change: impl FnOnce(&mut Announced)) {
        if let Some(own) = &mut self.replicas.groups[id.index()].of[self.config.me.index()] {
            let before = *own;
            change(own);
            self.outbox.urgent |= before != *own;
        }
    }

    /// Takes over what is known of this node's copy. What the core has found out itself stays.
    pub(super) fn take_replica(&mut self, id: GroupId, replica: Replica) {
        if id.index() >= self.config.groups.len() {
            return;
        }
        self.replicas.used.set(id, true);
        let owned = self.config.others().any(|node| self.is_running_at(id, node));
        let steady = owned || self.groups[id.index()].is_up();
        let own = &mut self.replicas.groups[id.index()].of[self.config.me.index()];
        let own = own.get_or_insert_default();
        own.weighs = true;
        let before = own.replica;
        let (sure, replicated) =
            (before.sure | replica.sure, before.replicated | replica.replicated);
        own.replica = Replica { sure, replicated, ..replica };
        // While the group runs, a busy site's every write is no reason for a frame of its own.
        let written = Replica { generation: replica.generation, ..before };
        self.outbox.urgent |= own.replica != if steady { written } else { before };
    }

    /// Where the groups of `body` are in our list. To be called before it is aligned.
    pub(super) fn places(&self, body: &Body) -> Places {
        let ours = |place: usize| {
            let name = body.groups.get(place)?.name;
            self.config.names().position(|own| own == name).and_then(GroupId::new)
        };
        core::array::from_fn(ours)
    }

    /// Takes over what the newest frame of a node says of its copies. `renewed`: it is the first
    /// one of another incarnation.
    pub(super) fn learn_replicas(
        &mut self,
        header: &Header,
        (places, rest): (&Places, &[u8]),
        renewed: bool,
    ) {
        let node = header.node;
        let peer = &self.peers[node.index()];
        if peer.incarnation != Some(header.incarnation) || peer.sequence != header.sequence {
            return;
        }
        let section = appendix::read(Mark::Replicas, rest).unwrap_or_default();
        let (listed, mut entries) = postcard::take_from_bytes::<u32>(section).unwrap_or_default();
        let theirs = places.iter().enumerate().filter(|(place, _)| listed >> place & 1 != 0);
        let listed = theirs.filter_map(|(_, id)| *id).fold(GroupSet::EMPTY, GroupSet::with);
        for id in self.replicas.used.iter() {
            let copies = self.copies_mut(id);
            if renewed || !listed.contains(id) {
                copies.of[node.index()] = None;
            }
            copies.awaited.set(node, listed.contains(id) && copies.of[node.index()].is_none());
        }
        // Bounded by the frame's length.
        while let Ok((entry, more)) = postcard::take_from_bytes::<ReplicaEntry>(entries) {
            entries = more;
            let id = places.get(usize::from(entry.place)).copied().flatten();
            let Some(id) = id.filter(|id| self.replicas.used.contains(*id)) else { continue };
            let copies = self.copies_mut(id);
            let before = copies.of[node.index()].replace(Announced::of(&entry));
            copies.awaited.set(node, false);
            if before.is_some_and(|before| before.refusals != entry.refusals) {
                // Our request was answered with no.
                self.groups[id.index()].placement.order = None;
            }
        }
    }

    /// Writes this node's section into `out`; its length.
    pub(super) fn write_replicas(&self, out: &mut [u8]) -> usize {
        let used = self.replicas.used;
        let count = used.iter().count() as u64; // lossless: a small table
        let Some(first) = self.counters.sent.checked_rem(count) else { return 0 };
        let first = usize::try_from(first).unwrap_or_default();
        appendix::write(Mark::Replicas, out, |out| {
            let Ok(mut len) = postcard::to_slice(&used.0, out).map(|written| written.len()) else {
                return 0;
            };
            for id in used.iter().skip(first).chain(used.iter().take(first)) {
                let entry = self.announced(id, self.config.me).map(|own| own.entry(id));
                let written = entry.zip(out.get_mut(len..)).and_then(|(entry, place)| {
                    postcard::to_slice(&entry, place).ok().map(|written| written.len())
                });
                let Some(written) = written else { break };
                len += written;
            }
            len
        })
    }
}
