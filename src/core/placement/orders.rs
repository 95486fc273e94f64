//! Orders to move a group: the objections to one, its progress, and the wish that remains.
use crate::effects::Effects;
use crate::effects::watched::SavedUrgent;
use crate::id::{GroupId, NodeId};
use crate::io::Phase;
use crate::io::handicap::{Handicap, Handicaps};
use crate::placement::failures::Damping;
use crate::placement::ranking::Ranking;
use crate::placement::wish::{GroupWish, MoveOrder};
use crate::placement::{ORDER_LASTS, PlacementContext, PlacementTable};
use crate::time::Instant;

/// The handicaps that are cleared when a group is ordered to this node.
const CLEARED: Handicaps =
    Handicaps::of(&[Handicap::RetryPause, Handicap::HadTurn, Handicap::Failed, Handicap::Standby]);

impl PlacementTable {
    /// The ranking as it would be once an order has been accepted. Vetoes that the move itself may
    /// lift are left out: the order then waits.
    fn ranking_for_order(&self, cx: &PlacementContext<'_>, id: GroupId) -> Ranking {
        let is_forced = cx.now < self.entry(id).forced_until;
        let mut ranking = self.ranking(cx, id);
        let is_served =
            cx.owner(id).is_some_and(|it| !ranking.handicaps(it).has_any(Handicaps::FAULTS));
        for (node, handicaps) in &mut ranking.nodes {
            let ignored = match *node == cx.config.me {
                true => CLEARED.with(Handicap::OldData, true),
                false => Handicaps::of(&[Handicap::OtherVoters]),
            };
            // A replicated disk that is still resyncing is visible only as a bad condition.
            let is_copying =
                cx.disks.has_disk(id) && is_served && handicaps.has(Handicap::Condition);
            *handicaps = handicaps
                .without(ignored.with(Handicap::NotReady, is_forced))
                .with(Handicap::OldData, is_copying);
        }
        ranking
    }

    /// Why an order to move the group to `target` would be refused.
    pub(crate) fn objection(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        target: NodeId,
    ) -> Option<Handicap> {
        let owner = cx.owner(id);
        let objection = self.ranking_for_order(cx, id).objection(owner, target);
        // Where the group runs nowhere, a node that would not serve it well may still try.
        objection
            .filter(|it| owner != Some(target) && (owner.is_some() || Handicaps::VETOES.has(*it)))
    }

    /// Why a failback would be refused. Unlike a switchover, it avoids a node with a bad condition.
    pub(crate) fn failback_objection(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        preferred: NodeId,
    ) -> Option<Handicap> {
        let difference = |owner| self.ranking_for_order(cx, id).difference(preferred, owner);
        let is_served =
            |it: &NodeId| !self.ranking(cx, id).handicaps(*it).has_any(Handicaps::FAULTS);
        let reason = cx.owner(id).filter(is_served).and_then(difference);
        self.objection(cx, id, preferred).or(reason.filter(|it| *it == Handicap::Condition))
    }

    /// The best other node to which an order may send the group.
    pub(crate) fn best_target(&self, cx: &PlacementContext<'_>, id: GroupId) -> Option<NodeId> {
        let ranking = self.ranking_for_order(cx, id);
        let others = cx.config.others().filter(|node| self.objection(cx, id, *node).is_none());
        others.min_by_key(|node| ranking.rank(*node))
    }

    pub(crate) fn order_move(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        to: NodeId,
        stays: bool,
        fx: &mut Effects,
    ) {
        let ranking = self.ranking(cx, id);
        let tolerated = match cx.owner(id) {
            Some(owner) if owner == to && stays => self.wish(id).tolerated,
            Some(owner) => ranking.handicaps(to).without(ranking.handicaps(owner)),
            None => Handicaps::NONE,
        };
        let (tolerated, until) = (tolerated.and(Handicaps::TOLERABLE), cx.now + ORDER_LASTS);
        *self.entries[id.index()].order.edit(fx) = Some(MoveOrder { to, stays, tolerated, until });
    }

    pub(crate) fn cancel_order(&mut self, id: GroupId, fx: &mut Effects) {
        *self.entries[id.index()].order.edit(fx) = None;
    }

    /// Drops an order that the owner has refused, without notifying the owner.
    pub(crate) fn drop_refused_order(&mut self, id: GroupId) {
        *self.entries[id.index()].order.quietly() = None;
    }

    /// Sets until when a new order is forced.
    pub(crate) fn force_orders(&mut self, id: GroupId, until: Option<Instant>) {
        self.entries[id.index()].forced_until = until.unwrap_or_default();
    }

    /// The nodes to which an administrator has ordered the group, here or on a node that is heard.
    pub(super) fn ordered_targets(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
    ) -> impl Iterator<Item = NodeId> {
        self.own_target(cx, id).into_iter().chain(self.peers_targets(cx, id))
    }

    /// The node to which an order or a drill on this node sends the group.
    pub(super) fn own_target(&self, cx: &PlacementContext<'_>, id: GroupId) -> Option<NodeId> {
        self.entry(id).order.map(|order| order.to).or(cx.health.own_drill(id))
    }

    fn peers_targets(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
    ) -> impl Iterator<Item = NodeId> {
        cx.config.others().filter(|node| cx.peers.is_alive(*node)).filter_map(move |node| {
            let wants = cx.peers.get(node).group(id).flags.wanted();
            wants.then_some(node).or(self.entry(id).peers[node.index()].sends_to)
        })
    }

    /// Whether there is an order besides this node's drill.
    pub(crate) fn has_order(&self, cx: &PlacementContext<'_>, id: GroupId) -> bool {
        self.entry(id).order.is_some() || self.peers_targets(cx, id).next().is_some()
    }

    /// Whether a drill sends the group to this node.
    pub(crate) fn is_drilled_here(&self, cx: &PlacementContext<'_>, id: GroupId) -> bool {
        cx.health.is_drilled(cx, id) && self.ordered_targets(cx, id).any(|it| it == cx.config.me)
    }

    /// Whether an administrator moves the group: then it may go to a node with other voters.
    pub(super) fn is_moved_by_hand(&self, cx: &PlacementContext<'_>, id: GroupId) -> bool {
        let in_standby = |node: NodeId| cx.peers.get(node).body().flags.standby();
        let any_standby = cx.local.is_standby() || cx.config.others().any(in_standby);
        any_standby || self.ordered_targets(cx, id).next().is_some()
    }

    pub(super) fn watch_order(&mut self, cx: &PlacementContext<'_>, id: GroupId, fx: &mut Effects) {
        let Some(order) = self.entry(id).order.get() else { return };
        let phase = cx.owner(id).map(|owner| cx.phase_at(id, owner));
        if cx.is_running_at(id, order.to) {
            self.set_wish(cx, id, self.wish(id).after(order), fx);
            *self.entries[id.index()].damping.edit(fx) = Damping::default();
            self.cancel_order(id, fx);
        } else if phase == Some(Phase::Stopping) || cx.replicas.is_copying(cx, id) {
            let until = cx.now + ORDER_LASTS;
            *self.entries[id.index()].order.quietly() = Some(MoveOrder { until, ..order });
        } else if cx.now >= order.until || self.has_become_unfit(cx, id, order.to) {
            self.cancel_order(id, fx);
        }
    }

    /// Whether an order's target has since developed a fault for which the order would be refused.
    fn has_become_unfit(&self, cx: &PlacementContext<'_>, id: GroupId, target: NodeId) -> bool {
        // Mid-move there is no owner, so compare with the last one: a shared fault must not count.
        let source = cx.owner(id).or(cx.groups.get(id).last_owner()).unwrap_or(target);
        let objection = self.ranking(cx, id).objection(Some(source), target);
        let is_fault = |it| Handicaps::FAULTS.has(it) && it != Handicap::NotReady;
        objection.is_some_and(|it| is_fault(it) || it == Handicap::RetryPause)
    }

    pub(crate) fn wish(&self, id: GroupId) -> GroupWish {
        *self.entry(id).wish
    }

    /// Ends the wish if the group fails on its target, and stops tolerating handicaps that are
    /// gone.
    pub(super) fn watch_wish(&mut self, cx: &PlacementContext<'_>, id: GroupId, fx: &mut Effects) {
        let wish = self.wish(id);
        let is_new = |node: NodeId| cx.peers.get(node).renewed_at() == Some(cx.now);
        if wish != GroupWish::default()
            && cx.config.others().any(|it| !cx.peers.is_alive(it) || is_new(it))
        {
            self.repeat_wish(cx, id);
        }
        if wish.target != Some(cx.config.me) {
            return;
        }
        let own = self.own_handicaps(cx, id);
        if own.has(Handicap::Failed) {
            self.set_wish(cx, id, wish.ended(), fx);
        } else if wish.tolerated != Handicaps::NONE && cx.groups.get(id).is_up() {
            let reached = |node: NodeId| cx.peers.get(node).body().references;
            let has_fewer = cx.config.others().any(|node| reached(node) > cx.guard.references());
            let lasting = wish.tolerated.and(own.with(Handicap::FewerReferences, has_fewer));
            self.set_wish(cx, id, wish.changed(wish.target, lasting), fx);
        }
    }

    pub(crate) fn set_wish(
        &mut self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        wish: GroupWish,
        fx: &mut Effects,
    ) {
        if self.entries[id.index()].wish.set(wish, fx) {
            self.repeat_wish(cx, id);
        }
    }

    pub(crate) fn restore_wish(&mut self, id: GroupId, wish: GroupWish) {
        self.entries[id.index()].wish = SavedUrgent::new(wish);
    }

    fn repeat_wish(&mut self, cx: &PlacementContext<'_>, id: GroupId) {
        self.entries[id.index()].wish_sent_until = cx.now + cx.peers.longest_dead().times(3);
    }
}
