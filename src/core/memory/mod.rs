//! The *memory*: the state that must survive a restart of the engine, such as votes and owned
//! groups. This part defines its format, and decides how much of it is still valid at a start.
//!
//! It is written to the runtime directory before any frame that depends on it, and read by the next
//! incarnation of the same boot. Groups are identified by the hash of their name, because the
//! configuration may have changed.
pub(crate) mod wishes;

use crate::config::Config;
use crate::context::base_context;
use crate::fencing::{FenceTable, StoredFence};
use crate::groups::GroupTable;
use crate::id::{GroupId, GroupSet, Incarnation, NodeId, NodeSet, Term};
use crate::io::handicap::Handicaps;
use crate::io::{NodeState, Phase};
use crate::limits::{GROUPS_MAX, VOTERS_MAX};
use crate::local::LocalNode;
use crate::local::startup_wait::{StartupExtension, StartupRecord};
use crate::memory::wishes::Wishes;
use crate::mutation::{Mutation, on};
use crate::peers::presence::PeerPresence;
use crate::placement::PlacementTable;
use crate::placement::failures::{Damping, FailureRecord};
use crate::placement::wish::GroupWish;
use crate::quorum::VoteTable;
use crate::time::{Duration, Instant};
use crate::wire::NameHash;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// The maximum size of the encoded memory, in bytes.
pub const MEMORY_MAX: usize = 2048;

const FORMAT: u8 = 3;

/// The first record of the memory. Later releases have appended others.
#[derive(Clone, Debug, Serialize, Deserialize)]
struct Memory {
    format: u8,
    #[serde(with = "postcard::fixint::le")]
    voters: u32,
    incarnation: Incarnation,
    standby: bool,
    seen: [Option<StoredFence>; VOTERS_MAX],
    /// Since when the votes for the groups marked `forgotten` are unknown. A second restart must
    /// neither restart nor end that wait.
    forgotten: Option<Instant>,
    groups: Vec<Remembered, GROUPS_MAX>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Remembered {
    name: NameHash,
    grant: Option<(NodeId, Incarnation, u64)>,
    term: Term,
    owned: bool,
    /// The end of an earlier incarnation's lease, until the group has been probed.
    held: Option<Instant>,
    pinned: bool,
    declined: bool,
    forgotten: bool,
}

/// Copies the memory `bytes` into `out`, with groups renamed by the (old, new) pairs. Returns the
/// length, or `None` if there is nothing to rename.
pub fn rename_groups(
    bytes: &[u8],
    names: &[(NameHash, NameHash)],
    out: &mut [u8],
) -> Option<usize> {
    let (mut memory, rest) = postcard::take_from_bytes::<Memory>(bytes).ok()?;
    let renamed = |old: NameHash| names.iter().find(|name| name.0 == old).map(|name| name.1);
    let mut changed = false;
    for group in &mut memory.groups {
        if let Some(name) = renamed(group.name) {
            group.name = name;
            changed = true;
        }
    }
    if memory.format != FORMAT || !changed {
        return None;
    }
    let (mut wishes, rest) = postcard::take_from_bytes::<Wishes>(rest).unwrap_or_default();
    wishes.rename(renamed);
    let (mut starting, rest) = postcard::take_from_bytes::<Starting>(rest).unwrap_or_default();
    starting.iter_mut().for_each(|name| *name = renamed(*name).unwrap_or(*name));
    let len = postcard::to_slice(&memory, out).ok()?.len();
    let len = len + postcard::to_slice(&wishes, out.get_mut(len..)?).ok()?.len();
    let len = len + postcard::to_slice(&starting, out.get_mut(len..)?).ok()?.len();
    let kept = placements_in(bytes).unwrap_or_default();
    let between = rest.get(..rest.len().checked_sub(kept.len())?)?;
    out.get_mut(len..)?.get_mut(..between.len())?.copy_from_slice(between);
    let len = len + between.len();
    let kept =
        entries(kept).map(|it| KeptPlacement { name: renamed(it.name).unwrap_or(it.name), ..it });
    Some(len + write_placements(kept, out.get_mut(len..)?))
}

/// Copies the memory `bytes` into `out`, with the `new` digest of voters. Returns the length, or
/// `None` if it did not have the `old` one. This carries groups over without a vote, so it is only
/// for a node that has counted none so far.
pub fn change_voters(bytes: &[u8], [old, new]: [u32; 2], out: &mut [u8]) -> Option<usize> {
    let (memory, rest) = postcard::take_from_bytes::<Memory>(bytes).ok()?;
    let memory = (memory.voters == old).then_some(Memory { voters: new, ..memory })?;
    let len = postcard::to_slice(&memory, out).ok()?.len();
    out.get_mut(len..)?.get_mut(..rest.len())?.copy_from_slice(rest);
    Some(len + rest.len())
}

/// The records about start-up, or defaults if an early release has written none.
pub(crate) fn read_startup(bytes: &[u8]) -> (StartupRecord, StartupExtension, Option<Incarnation>) {
    let rest = || {
        let (_, rest) = postcard::take_from_bytes::<Memory>(bytes).ok()?;
        let (_, rest) = postcard::take_from_bytes::<Wishes>(rest).ok()?;
        let (_, rest) = postcard::take_from_bytes::<Starting>(rest).ok()?;
        postcard::take_from_bytes::<StartupRecord>(rest).ok()
    };
    let (record, rest) = rest().unwrap_or_default();
    let (extension, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
    (record, extension, postcard::from_bytes(rest).unwrap_or_default())
}

/// A group's failures and wish. These entries end the memory, and stored data may lack them.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct KeptPlacement {
    name: NameHash,
    /// The digest of its resources. The failure is discarded if they have changed.
    contents: NameHash,
    failure: FailureRecord,
    damping: Damping,
    wish: GroupWish,
}

/// The bytes of a memory that contain [`KeptPlacement`]s.
fn placements_in(bytes: &[u8]) -> Option<&[u8]> {
    type Before = (Memory, Wishes, Starting, StartupRecord, StartupExtension, Option<Incarnation>);
    postcard::take_from_bytes::<Before>(bytes).ok().map(|(_, rest)| rest)
}

fn entries(mut bytes: &[u8]) -> impl Iterator<Item = KeptPlacement> {
    core::iter::from_fn(move || {
        let (entry, rest) = postcard::take_from_bytes(bytes).ok()?;
        bytes = rest;
        Some(entry)
    })
}

/// Writes as many entries as fit, and returns their length.
fn write_placements(entries: impl Iterator<Item = KeptPlacement>, out: &mut [u8]) -> usize {
    entries.fold(0, |len, entry| {
        let rest = out.get_mut(len..).unwrap_or_default();
        len + postcard::to_slice(&entry, rest).map_or(0, |written| written.len())
    })
}

/// The groups that were starting when the state was saved.
type Starting = Vec<NameHash, GROUPS_MAX>;

fn contents_digest(config: &Config, id: GroupId) -> NameHash {
    NameHash(config.outline().groups.get(id.index()).map_or(0, |group| group.contents))
}

/// The parts whose state is written.
pub(crate) struct MemoryWriter<'a> {
    pub(crate) config: &'a Config,
    pub(crate) local: &'a LocalNode,
    pub(crate) fences: &'a FenceTable,
    pub(crate) peers: PeerPresence<'a>,
    pub(crate) groups: &'a GroupTable,
    pub(crate) quorum: &'a VoteTable,
    pub(crate) placement: &'a PlacementTable,
}

impl MemoryWriter<'_> {
    /// Writes the memory into `out`. Returns its length, or `None` if it does not fit.
    pub(crate) fn write(&self, out: &mut [u8]) -> Option<usize> {
        let remembered = |(id, name)| {
            let (group, grant) = (self.groups.get(id), self.quorum.last_grant(id));
            // The group stays adoptable if this engine ends before its probe does.
            let adoptable = group.adoptable().map(|(term, _)| term);
            let own = group.claim().map(|claim| claim.term).or(adoptable);
            let wished = self.placement.wish(id).target;
            Remembered {
                name,
                grant: grant.map(|grant| (grant.node, grant.incarnation, grant.lease.micros())),
                term: own.unwrap_or(group.term()),
                owned: own.is_some() && group.phase() != Phase::Stopped,
                held: group.adoptable().map(|(_, held)| held),
                pinned: wished == Some(self.config.me) && own.is_some(),
                declined: wished.is_some_and(|node| node != self.config.me),
                forgotten: self.quorum.forgotten_since(id).is_some(),
            }
        };
        let memory = Memory {
            format: FORMAT,
            voters: self.config.voters_digest,
            incarnation: self.local.incarnation(),
            standby: self.local.is_standby(),
            seen: self.fences.stored_fences(),
            forgotten: self
                .config
                .group_ids()
                .filter_map(|id| self.quorum.forgotten_since(id))
                .max(),
            groups: self.config.group_ids().zip(self.config.names()).map(remembered).collect(),
        };
        let len = postcard::to_slice(&memory, out).ok()?.len();
        // Stored data may end here.
        let len = len + postcard::to_slice(&self.wishes(), out.get_mut(len..)?).ok()?.len();
        let starting = self.config.group_ids().zip(self.config.names());
        let starting = starting.filter(|(id, _)| self.groups.get(*id).phase() == Phase::Starting);
        let starting: Starting = starting.map(|(_, name)| name).collect();
        let len = len + postcard::to_slice(&starting, out.get_mut(len..)?).ok()?.len();
        let has_left = |node: &NodeId| self.peers.get(*node).reported_state() == NodeState::Left;
        let left = self.config.voters().filter(has_left).fold(NodeSet::EMPTY, NodeSet::with);
        let startup =
            self.local.startup_records(self.peers.longest_dead(), left, self.peers.has_heard());
        let len = len + postcard::to_slice(&startup, out.get_mut(len..)?).ok()?.len();
        let kept = self.config.group_ids().zip(self.config.names()).filter_map(|(id, name)| {
            let ((failure, damping), wish) = (self.placement.failures(id), self.placement.wish(id));
            let is_empty = (failure, damping, wish) == Default::default();
            (!is_empty).then_some(KeptPlacement {
                name,
                contents: contents_digest(self.config, id),
                failure,
                damping,
                wish,
            })
        });
        Some(len + write_placements(kept, out.get_mut(len..)?))
    }
}

/// The parts whose state is restored, before the first input.
pub(crate) struct MemoryReader<'a> {
    pub(crate) config: &'a Config,
    pub(crate) now: Instant,
    pub(crate) local: &'a mut LocalNode,
    pub(crate) fences: &'a mut FenceTable,
    pub(crate) groups: &'a mut GroupTable,
    pub(crate) quorum: &'a mut VoteTable,
    pub(crate) placement: &'a mut PlacementTable,
}

impl MemoryReader<'_> {
    /// Restores the memory of an earlier incarnation. `held_until` has the ends of its leases, in
    /// the memory's order of groups.
    pub(crate) fn recall(&mut self, bytes: &[u8], held_until: &[Instant; GROUPS_MAX]) {
        let Ok((memory, rest)) = postcard::take_from_bytes::<Memory>(bytes) else { return };
        if memory.format != FORMAT {
            return;
        }
        let (startup, extension, known_predecessor) = read_startup(bytes);
        self.local.restore_contact(startup);
        self.recall_placements(bytes, &memory);
        let (wishes, rest) = postcard::take_from_bytes::<Wishes>(rest).unwrap_or_default();
        self.recall_wishes(&wishes);
        if memory.voters != self.config.voters_digest {
            // Votes under another voter list do not count. Restore the terms, so that none is
            // reused.
            for (id, name) in self.config.group_ids().zip(self.config.names()) {
                if let Some(old) = memory.groups.iter().find(|old| old.name == name) {
                    self.groups.restore_ownership(id, old.term, None);
                }
            }
            return;
        }
        self.local.set_predecessor(memory.incarnation);
        self.local.restore_standby(memory.standby);
        self.fences.restore_fences(memory.seen);
        let keeps_votes = memory.groups.iter().all(|old| {
            self.config.names().any(|name| name == old.name)
                || old.grant.is_none() && !old.forgotten
        });
        self.local.restore_startup(extension, known_predecessor, keeps_votes);
        self.recall_groups(&memory, &postcard::from_bytes(rest).unwrap_or_default(), held_until);
        // Drop the proofs if no group ran here: a peer may have taken over in the meantime.
        if GroupId::all().all(|id| self.groups.get(id).adoptable().is_none())
            && !on(Mutation::OldProofs)
        {
            self.fences.drop_proofs();
        }
    }

    fn recall_groups(
        &mut self,
        memory: &Memory,
        starting: &Starting,
        held_until: &[Instant; GROUPS_MAX],
    ) {
        for (id, name) in self.config.group_ids().zip(self.config.names()) {
            let found = memory.groups.iter().zip(held_until).find(|(old, _)| old.name == name);
            let Some((old, held)) = found else {
                // The group is new in the configuration, so the predecessor gave no vote for it.
                let since = self.quorum.forgotten_since(id).and(self.local.votes_known_since());
                self.quorum.restore_forgotten(id, since);
                continue;
            };
            self.quorum.restore_forgotten(id, memory.forgotten.filter(|_| old.forgotten));
            let held = Some(*held).max(old.held).filter(|held| old.owned && self.now < *held);
            self.groups.restore_ownership(id, old.term, held);
            if starting.contains(&name) {
                self.groups.set_half_started(id);
            }
            if let Some((node, granted, lease)) = old.grant {
                // The predecessor's vote for itself passes to this incarnation.
                let is_own = node == self.config.me && granted == memory.incarnation;
                let holder = (node, if is_own { self.local.incarnation() } else { granted });
                self.quorum.restore_grant(
                    &base_context!(self),
                    id,
                    holder,
                    Duration::from_micros(lease),
                );
            }
        }
    }

    /// Restores failures and wishes. Stored data may have only the flags.
    fn recall_placements(&mut self, bytes: &[u8], memory: &Memory) {
        let (me, kept) = (self.config.me, placements_in(bytes).unwrap_or_default());
        for (id, name) in self.config.group_ids().zip(self.config.names()) {
            if let Some(old) = entries(kept).find(|old| old.name == name) {
                self.placement.restore_wish(id, old.wish);
                if old.contents == contents_digest(self.config, id)
                    && !on(Mutation::ForgetsFailures)
                {
                    self.placement.restore_failures(id, (old.failure, old.damping));
                }
            } else if let Some(old) = memory.groups.iter().find(|old| old.name == name) {
                let other = Some(old.term.node).filter(|node| *node != me);
                let other = other.or(self.first_other_node(id)).filter(|_| old.declined);
                self.set_target(id, if old.pinned { Some(me) } else { other });
            }
        }
    }

    /// Makes the groups of another kind of daemon adoptable, and drops the orders of an earlier
    /// Latido.
    pub(crate) fn inherit_groups(&mut self, owned: GroupSet, pinned: GroupSet) {
        let me = self.config.me;
        self.local.restore_standby(false);
        for id in self.config.group_ids() {
            self.set_target(id, (pinned.contains(id) && owned.contains(id)).then_some(me));
            self.placement.restore_failures(id, Default::default());
            self.groups.reset_stops(id);
            if owned.contains(id) {
                let term =
                    Term { count: self.groups.get(id).term().count.saturating_add(1), node: me };
                self.groups.restore_ownership(id, term, Some(self.now));
            }
        }
    }

    fn set_target(&mut self, id: GroupId, target: Option<NodeId>) {
        self.placement.restore_wish(id, self.placement.wish(id).changed(target, Handicaps::NONE));
    }

    fn first_other_node(&self, id: GroupId) -> Option<NodeId> {
        self.config.prefer(id).iter().copied().find(|node| *node != self.config.me)
    }
}

#[cfg(test)]
mod tests;
