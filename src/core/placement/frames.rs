//! Placement in frames: a section with each node's handicaps, orders and wishes, and a score and
//! flags in the body.
//!
//! There is no section while only `prefer` decides, or if the frame is full. The score then counts.
use crate::effects::Effects;
use crate::id::{GroupId, GroupSet, NodeId};
use crate::io::handicap::{Handicap, Handicaps};
use crate::limits::GROUPS_MAX;
use crate::placement::wish::GroupWish;
use crate::placement::{GroupPlacement, PlacementContext, PlacementTable};
use crate::wire::appendix::Mark;
use crate::wire::places::{Places, own_groups};
use crate::wire::{GroupFlags, appendix};
use serde::{Deserialize, Serialize};

/// The score of a node on which a resource fails again and again. A node that cannot serve has 0.
const SCORE_FAILING: u8 = 1;
/// The score of a node with another fault.
const SCORE_UNSUITED: u8 = 2;
/// The score of a node with a warning.
const SCORE_WARNING: u8 = 99;
/// The score of a healthy node that reaches no reference host.
const SCORE_ABLE: u8 = 100;

/// What a peer's newest frame reports about one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct PeerPlacement {
    /// `None`: the frame has no section, so its score and flags count.
    pub(super) handicaps: Option<Handicaps>,
    /// The node to which it does not return the group yet.
    pub(super) flapping: Option<NodeId>,
    /// The node to which an administrator there has ordered the group.
    pub(super) sends_to: Option<NodeId>,
}

/// One entry of the section. Groups are identified by their index in the sender's body.
#[derive(Serialize, Deserialize)]
enum PlacementItem {
    /// Padding, which 0.4.0 sends.
    Nothing,
    /// The code of a handicap, and a set of groups.
    Handicap(u8, u32),
    Flapping(u8, NodeId),
    SendsTo(u8, NodeId),
    Wish(u8, GroupWish),
}

impl PlacementTable {
    /// Writes the section into `out`, and returns its length.
    pub(crate) fn write_section(&self, cx: &PlacementContext<'_>, out: &mut [u8]) -> usize {
        let mut own = [Handicaps::NONE; GROUPS_MAX];
        cx.config.group_ids().for_each(|id| own[id.index()] = self.own_handicaps(cx, id));
        let all = own.iter().copied().fold(Handicaps::NONE, Handicaps::or);
        let handicaps = all.iter().map(|handicap| {
            let groups = cx.config.group_ids().filter(|id| own[id.index()].has(handicap));
            PlacementItem::Handicap(handicap.code(), groups.fold(GroupSet::EMPTY, GroupSet::with).0)
        });
        let others = cx.config.group_ids().flat_map(|id| {
            let (placement, place) = (self.entry(id), u8::from(id));
            let target = self.own_target(cx, id).filter(|to| *to != cx.config.me);
            let is_new = cx.now < placement.wish_sent_until;
            [
                placement.damping.flapping().map(|node| PlacementItem::Flapping(place, node)),
                target.map(|node| PlacementItem::SendsTo(place, node)),
                is_new.then_some(PlacementItem::Wish(place, placement.wish.get())),
            ]
        });
        appendix::write(Mark::Placement, out, |out| {
            handicaps.chain(others.flatten()).fold(0, |len, item| {
                let rest = out.get_mut(len..).unwrap_or_default();
                len + postcard::to_slice(&item, rest).map_or(0, |written| written.len())
            })
        })
    }

    /// Reads the section of a peer's newest frame.
    pub(crate) fn read_section(
        &mut self,
        cx: &PlacementContext<'_>,
        node: NodeId,
        section: Option<(&Places, &[u8])>,
        fx: &mut Effects,
    ) {
        for id in cx.config.group_ids() {
            self.entries[id.index()].peers[node.index()] =
                PeerPlacement { handicaps: section.map(|_| Handicaps::NONE), ..Default::default() };
        }
        let Some((places, mut items)) = section else { return };
        // The frame's length bounds this loop.
        while let Ok((item, more)) = postcard::take_from_bytes::<PlacementItem>(items) {
            items = more;
            let set = match item {
                PlacementItem::Nothing => 0,
                PlacementItem::Handicap(_, set) => set,
                PlacementItem::Flapping(place, _)
                | PlacementItem::SendsTo(place, _)
                | PlacementItem::Wish(place, _) => 1_u32.checked_shl(place.into()).unwrap_or(0),
            };
            for id in own_groups(places, set).iter() {
                let known = &mut self.entries[id.index()].peers[node.index()];
                match item {
                    PlacementItem::Handicap(code, _) => {
                        let add = |set: Handicaps, it: &Handicap| set.with(*it, it.code() == code);
                        known.handicaps =
                            known.handicaps.map(|set| Handicap::ALL.iter().fold(set, add));
                    }
                    PlacementItem::Nothing => {}
                    PlacementItem::Flapping(_, node) => known.flapping = Some(node),
                    PlacementItem::SendsTo(_, node) => known.sends_to = Some(node),
                    PlacementItem::Wish(_, wish) => {
                        self.set_wish(cx, id, wish.max(self.wish(id)), fx)
                    }
                }
            }
        }
    }

    /// The handicaps that a peer reports. Without a section, they follow from its score.
    pub(super) fn reported_handicaps(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        node: NodeId,
    ) -> Handicaps {
        if let Some(reported) = self.entry(id).peers[node.index()].handicaps {
            return reported;
        }
        let theirs = cx.peers.get(node).group(id);
        let is_stuck = cx.health.is_stuck_at(id, node);
        // The score merges these handicaps, so assume that the peer has the same as we do.
        let alike =
            Handicaps::of(&[Handicap::TrackedCheck, Handicap::NotReady, Handicap::Condition]);
        let shared = self.own_handicaps(cx, id).and(alike);
        let unsuited = shared.with(Handicap::Condition, shared == Handicaps::NONE);
        (if theirs.score == SCORE_UNSUITED { unsuited } else { Handicaps::NONE })
            .with(Handicap::Unavailable, theirs.score == 0)
            .with(Handicap::NotServing, is_stuck)
            .with(Handicap::Failed, theirs.flags.failed())
            .with(Handicap::Restarting, theirs.score == SCORE_FAILING)
    }

    pub(super) fn score_at(&self, cx: &PlacementContext<'_>, id: GroupId, node: NodeId) -> u8 {
        match node == cx.config.me {
            true => self.score(cx, id),
            false => cx.peers.get(node).group(id).score,
        }
    }

    pub(super) fn cannot_serve(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        node: NodeId,
    ) -> bool {
        self.score_at(cx, id, node) <= SCORE_FAILING
    }

    /// This node's score for a group; 0: it cannot serve it, or another node serves it better.
    pub(crate) fn score(&self, cx: &PlacementContext<'_>, id: GroupId) -> u8 {
        let (own, me) = (self.own_handicaps(cx, id), cx.config.me);
        let is_second = || {
            let ranking = self.ranking(cx, id);
            let for_fault =
                |node| ranking.difference(me, node).is_some_and(|it| Handicaps::FAULTS.has(it));
            ranking.above(me).any(for_fault)
        };
        let has_failed = own.has(Handicap::Failed) || own.has(Handicap::TrackedCheck);
        let connected = if cx.config.settle.is_some() { cx.guard.references() } else { 0 };
        let present =
            own.without(Handicaps::of(&[Handicap::HadTurn, Handicap::Failed, Handicap::Busy]));
        match present.heaviest() {
            _ if own.has_any(Handicaps::VETOES) || has_failed && is_second() => 0,
            Some(Handicap::NotServing | Handicap::Restarting) => SCORE_FAILING,
            Some(Handicap::Warning) => SCORE_WARNING,
            Some(_) => SCORE_UNSUITED,
            None => SCORE_ABLE + connected.min(SCORE_ABLE),
        }
    }

    /// The placement flags for this node's frames.
    pub(crate) fn flags(&self, cx: &PlacementContext<'_>, id: GroupId) -> GroupFlags {
        let (group, me) = (cx.groups.get(id), cx.config.me);
        let GroupPlacement { wish, failure, .. } = self.entry(id);
        GroupFlags::default()
            .with_wanted(self.own_target(cx, id) == Some(me))
            .with_pinned(wish.target == Some(me) && group.claim().is_some())
            .with_failed(
                failure.is_remembered()
                    && cx.health.has_network(id)
                    && !cx.local.is_shutting_down(),
            )
    }
}
