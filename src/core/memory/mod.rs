//! The state that a node must not forget while its machine runs: to whom it grants, what it owns.
//!
//! Written to the runtime directory before any frame that depends on it, read back by the next
//! incarnation of the same boot. Groups are found by the hash of their name, so that a changed
//! configuration does not mistake one for another.
use super::admin_stop::Wishes;
use super::cluster::Cluster;
use super::failures::{Damping, FailureRecord};
use super::fence::{Fence, Seen};
use super::group::Grant;
use super::handicap::Handicaps;
use super::id::{GroupId, GroupSet, Incarnation, NodeId, Term};
use super::io::Phase;
use super::limits::{GROUPS_MAX, VOTERS_MAX};
use super::mutation::{Mutation, PlacementMutation, on};
use super::placement::GroupPlacement;
use super::startup_wait::{Legacy, LegacyAddition};
use super::time::{Duration, Instant};
use super::wire::NameHash;
use super::wish::GroupWish;
use heapless::Vec;
use serde::{Deserialize, Serialize};

/// Bytes of the largest memory.
pub const MEMORY_MAX: usize = 2048;

const FORMAT: u8 = 3;

/// What is remembered.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub(super) struct Memory {
    format: u8,
    #[serde(with = "postcard::fixint::le")]
    voters: u32,
    pub(super) incarnation: Incarnation,
    pub(super) standby: bool,
    /// Of each node that was seen since the machine's start: its incarnation, and what proves that
    /// it runs nothing.
    seen: [Option<Seen>; VOTERS_MAX],
    /// Since when this machine does not know to whom it granted the groups marked `forgotten`. Kept
    /// so that a second restart does not begin the wait anew, nor end it.
    forgotten: Option<Instant>,
    groups: Vec<Remembered, GROUPS_MAX>,
}

#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct Remembered {
    name: NameHash,
    grant: Option<(NodeId, Incarnation, u64)>,
    term: Term,
    owned: bool,
    /// Until when an earlier incarnation vouched for it, while we have not looked at it yet.
    held: Option<Instant>,
    pinned: bool,
    declined: bool,
    forgotten: bool,
}

/// The memory that `bytes` hold, where groups have got other names since (before, now), into `out`;
/// its length. `None`: there is nothing to rename.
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

/// The memory that `bytes` hold under the second digest of voters, into `out`; its length. `None`:
/// it was not written under the first. This carries groups over without any vote, so it is only for
/// a node that has counted none so far.
pub fn change_voters(bytes: &[u8], [old, new]: [u32; 2], out: &mut [u8]) -> Option<usize> {
    let (memory, rest) = postcard::take_from_bytes::<Memory>(bytes).ok()?;
    let memory = (memory.voters == old).then_some(Memory { voters: new, ..memory })?;
    let len = postcard::to_slice(&memory, out).ok()?.len();
    out.get_mut(len..)?.get_mut(..rest.len())?.copy_from_slice(rest);
    Some(len + rest.len())
}

/// What stands behind everything else in `bytes`; earlier versions wrote nothing there.
pub(super) fn legacy(bytes: &[u8]) -> (Legacy, LegacyAddition, Option<Incarnation>) {
    let rest = || {
        let (_, rest) = postcard::take_from_bytes::<Memory>(bytes).ok()?;
        let (_, rest) = postcard::take_from_bytes::<Wishes>(rest).ok()?;
        let (_, rest) = postcard::take_from_bytes::<Starting>(rest).ok()?;
        postcard::take_from_bytes::<Legacy>(rest).ok()
    };
    let (legacy, rest) = rest().unwrap_or_default();
    let (legacy_addition, rest) = postcard::take_from_bytes(rest).unwrap_or_default();
    (legacy, legacy_addition, postcard::from_bytes(rest).unwrap_or_default())
}

/// A group's failures and wish. These entries end the memory; earlier releases ignore them.
#[derive(Clone, Copy, Debug, Serialize, Deserialize)]
struct KeptPlacement {
    name: NameHash,
    /// The digest of its resources. A failure says nothing about other ones.
    contents: NameHash,
    failure: FailureRecord,
    damping: Damping,
    wish: GroupWish,
}

/// The bytes of a memory that contain [`KeptPlacement`]s.
fn placements_in(bytes: &[u8]) -> Option<&[u8]> {
    type Before = (Memory, Wishes, Starting, Legacy, LegacyAddition, Option<Incarnation>);
    postcard::take_from_bytes::<Before>(bytes).ok().map(|(_, rest)| rest)
}

fn entries(mut bytes: &[u8]) -> impl Iterator<Item = KeptPlacement> {
    core::iter::from_fn(move || {
        let (entry, rest) = postcard::take_from_bytes(bytes).ok()?;
        bytes = rest;
        Some(entry)
    })
}

/// Writes as many entries as fit; their length.
fn write_placements(entries: impl Iterator<Item = KeptPlacement>, out: &mut [u8]) -> usize {
    entries.fold(0, |len, entry| {
        let rest = out.get_mut(len..).unwrap_or_default();
        len + postcard::to_slice(&entry, rest).map_or(0, |written| written.len())
    })
}

/// Groups whose start was under way.
type Starting = Vec<NameHash, GROUPS_MAX>;

impl Cluster {
    /// Writes what the next incarnation must know into `out`; the length, or `None` if `out` is
    /// shorter than [`MEMORY_MAX`].
    pub fn memory(&self, out: &mut [u8]) -> Option<usize> {
        let remembered =
            |(settings, group): (&super::config::GroupSettings, &super::group::Group)| {
                let grant = group.grant;
                // Killed again before the probe has ended, we may still adopt it after that.
                let adoptable = group.adoptable.map(|(term, _)| term);
                let own = group.claim.map(|claim| claim.term).or(adoptable);
                let wished = group.placement.wish.target;
                Remembered {
                    name: settings.name,
                    grant: grant.map(|grant| (grant.node, grant.incarnation, grant.lease.micros())),
                    term: own.unwrap_or(group.term),
                    owned: own.is_some() && group.phase != Phase::Stopped,
                    held: group.adoptable.map(|(_, held)| held),
                    pinned: wished == Some(self.config.me) && own.is_some(),
                    declined: wished.is_some_and(|node| node != self.config.me),
                    forgotten: group.forgotten.is_some(),
                }
            };
        let memory = Memory {
            format: FORMAT,
            voters: self.config.voters_digest,
            incarnation: self.own.incarnation,
            standby: self.standby,
            seen: core::array::from_fn(|index| self.fences.get(index).and_then(Fence::seen)),
            forgotten: self
                .config
                .group_ids()
                .filter_map(|id| self.groups[id.index()].forgotten)
                .max(),
            groups: self.config.groups.iter().zip(&self.groups).map(remembered).collect(),
        };
        let len = postcard::to_slice(&memory, out).ok()?.len();
        // What follows is unknown to earlier versions: they ignore it.
        let len = len + postcard::to_slice(&self.wishes(), out.get_mut(len..)?).ok()?.len();
        let starting = self.config.groups.iter().zip(&self.groups);
        let starting = starting.filter(|(_, group)| group.phase == Phase::Starting);
        let starting: Starting = starting.map(|(settings, _)| settings.name).collect();
        let len = len + postcard::to_slice(&starting, out.get_mut(len..)?).ok()?.len();
        let legacy = (self.legacy(), self.legacy_addition(), self.known_predecessor());
        let len = len + postcard::to_slice(&legacy, out.get_mut(len..)?).ok()?.len();
        let kept = self.config.group_ids().zip(self.config.names()).filter_map(|(id, name)| {
            let GroupPlacement { failure, damping, wish, .. } = *self.placement(id);
            let is_empty = (failure, damping, wish) == Default::default();
            (!is_empty).then_some(KeptPlacement {
                name,
                contents: self.contents(id),
                failure,
                damping,
                wish,
            })
        });
        Some(len + write_placements(kept, out.get_mut(len..)?))
    }

    fn contents(&self, id: GroupId) -> NameHash {
        NameHash(self.config.outline().groups.get(id.index()).map_or(0, |group| group.contents))
    }

    /// Takes over failures and wishes. An earlier release has left only its flags.
    fn recall_placements(&mut self, bytes: &[u8], memory: &Memory) {
        let (me, kept) = (self.config.me, placements_in(bytes).unwrap_or_default());
        for id in self.config.group_ids() {
            let Some(name) = self.config.names().nth(id.index()) else { continue };
            let (contents, mut listed) =
                (self.contents(id), self.config.prefer(id).iter().copied());
            let placement = &mut self.groups[id.index()].placement;
            if let Some(old) = entries(kept).find(|old| old.name == name) {
                placement.wish = old.wish;
                if old.contents == contents && !on(PlacementMutation::ForgetsFailures) {
                    (placement.failure, placement.damping) = (old.failure, old.damping);
                    placement.failure.end_pause();
                }
            } else if let Some(old) = memory.groups.iter().find(|old| old.name == name) {
                let other = Some(old.term.node).filter(|node| *node != me);
                let other = other.or(listed.find(|node| *node != me)).filter(|_| old.declined);
                let target = if old.pinned { Some(me) } else { other };
                placement.wish = placement.wish.changed(target, Handicaps::NONE);
            }
        }
    }

    /// Takes over what an earlier incarnation of this boot remembered.
    ///
    /// Grants read back run a full lease from now; what was owned may be adopted if its engine
    /// vouched for it until now.
    pub(super) fn recall(&mut self, bytes: &[u8], held_until: &[Instant; GROUPS_MAX]) {
        let Ok((memory, rest)) = postcard::take_from_bytes::<Memory>(bytes) else { return };
        if memory.format != FORMAT {
            return;
        }
        self.inherit(bytes);
        self.recall_placements(bytes, &memory);
        // Earlier versions wrote none.
        let (wishes, rest) = postcard::take_from_bytes::<Wishes>(rest).unwrap_or_default();
        self.recall_wishes(&wishes);
        let starting = postcard::from_bytes::<Starting>(rest).unwrap_or_default();
        if memory.voters != self.config.voters_digest {
            // Votes of another list do not count here. But no term may be used twice.
            for (group, settings) in self.groups.iter_mut().zip(&self.config.groups) {
                let old = memory.groups.iter().find(|old| old.name == settings.name);
                group.term = old.map_or(group.term, |old| old.term);
            }
            return;
        }
        self.own.predecessor = Some(memory.incarnation);
        self.standby = memory.standby;
        for (fence, seen) in self.fences.iter_mut().zip(memory.seen) {
            fence.recall(seen);
        }
        let (now, me, incarnation) = (self.now, self.config.me, self.own.incarnation);
        let rule = self.config.rule;
        self.recall_legacy_addition(bytes, &memory);
        for (id, settings) in self.config.group_ids().zip(&self.config.groups) {
            let place = memory.groups.iter().position(|old| old.name == settings.name);
            let Some(place) = place else {
                // The group is new in the configuration: no vote was given for it before.
                let group = &mut self.groups[id.index()];
                group.forgotten = group.forgotten.and(self.patience.whole);
                continue;
            };
            let Some(old) = memory.groups.get(place).copied() else { continue };
            let group = &mut self.groups[id.index()];
            group.forgotten = memory.forgotten.filter(|_| old.forgotten);
            group.term = old.term;
            group.half_started = starting.contains(&old.name);
            let held = held_until.get(place).copied().max(old.held).unwrap_or_default();
            group.adoptable = (old.owned && now < held).then_some((old.term, held));
            group.grant = old.grant.map(|(node, granted, lease)| {
                let lease = Duration::from_micros(lease);
                // A grant to our former self passes on to us.
                let own = node == me && granted == memory.incarnation;
                let to = if own { incarnation } else { granted };
                let end = rule.vote_ends(now, lease);
                let until = if on(Mutation::ForgetsGrants) { now } else { end };
                Grant { node, incarnation: to, sequence: 0, number: 0, lease, until, saved: true }
            });
        }
        // While nothing ran here by right the others may have come up, and own by a proof about us.
        if self.groups.iter().all(|group| group.adoptable.is_none()) && !on(Mutation::OldProofs) {
            self.fences.iter_mut().for_each(Fence::outdate);
        }
    }

    /// Another kind of daemon has left these groups running here: they are adopted like a
    /// predecessor's. Without a lease, so not under `majority`. To be called before the first
    /// input.
    pub fn inherit_groups(&mut self, owned: GroupSet, pinned: GroupSet) {
        // What an earlier Latido on this machine was told no longer applies.
        self.standby = false;
        for id in self.config.group_ids() {
            let group = &mut self.groups[id.index()];
            let target = (pinned.contains(id) && owned.contains(id)).then_some(self.config.me);
            group.placement.wish = group.placement.wish.changed(target, Handicaps::NONE);
            (group.placement.failure, group.placement.damping) = Default::default();
            group.word = Default::default();
            if owned.contains(id) {
                group.term =
                    Term { count: group.term.count.saturating_add(1), node: self.config.me };
                group.adoptable = Some((group.term, self.now));
            }
        }
    }

    /// Who was stopped on purpose, and since when every vote is known: a vote for a group that the
    /// file lacks is forgotten now.
    fn recall_legacy_addition(&mut self, bytes: &[u8], memory: &Memory) {
        let (_, LegacyAddition { whole, left }, known_predecessor) = legacy(bytes);
        (self.patience.left, self.patience.known_predecessor) = (left, known_predecessor);
        let stays = |old: &Remembered| {
            let named = self.config.groups.iter().any(|settings| settings.name == old.name);
            named || (old.grant.is_none() && !old.forgotten)
        };
        if memory.groups.iter().all(stays) {
            self.patience.whole = whole.or(self.patience.whole);
        }
    }
}
