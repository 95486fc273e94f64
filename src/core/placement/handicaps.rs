//! The inputs of a group's [`Ranking`]: the handicaps of each node.
use crate::id::{GroupId, NodeId, NodeSet};
use crate::io::Phase;
use crate::io::handicap::{Handicap, Handicaps};
use crate::io::observations::Observation;
use crate::io::tracking::Tracking;
use crate::mutation::{Mutation, on};
use crate::placement::ranking::Ranking;
use crate::placement::{PlacementContext, PlacementTable};
use crate::replicas::comparison::PlacementFacts;

impl PlacementTable {
    /// The handicaps that only this node can know of itself. Its frames carry them.
    pub(super) fn own_handicaps(&self, cx: &PlacementContext<'_>, id: GroupId) -> Handicaps {
        let (group, me) = (cx.groups.get(id), cx.config.me);
        let (placement, tracking) = (self.entry(id), cx.health.tracking(id));
        let is_failing = placement.failing.is_some();
        let is_dark =
            group.phase() == Phase::Running && cx.health.observed_fault(cx, id, me).is_some();
        let is_isolated =
            cx.config.settle.is_some() && cx.health.is_isolated() || cx.health.has_lost_lan(cx, id);
        let has_warning = cx.health.has_observed(me, id, Observation::Warning);
        let not_ready = cx.health.has_observed(me, id, Observation::NotReady);
        // An owner that is heard gives the proof when it hands the group over.
        let lacks_proof = cx.evidence.forbids(id) && cx.owner(id).is_none();
        let failed = placement.failure.handicaps(cx.now);
        (if group.is_up() { Handicaps::NONE } else { failed.with(Handicap::NotReady, not_ready) })
            .with(Handicap::ShuttingDown, cx.local.is_shutting_down())
            .with(Handicap::NotListed, !cx.config.prefer(id).contains(&me))
            .with(Handicap::OldData, cx.disks.misses_writes(cx, id) || lacks_proof)
            .with(Handicap::NoNetwork, !cx.health.has_network(id))
            .with(Handicap::RequiredCheck, tracking == Tracking::Forbidden)
            .with(Handicap::NotServing, self.is_stuck(cx, id) || is_dark)
            .with(Handicap::Isolated, is_isolated)
            .with(Handicap::TrackedCheck, tracking == Tracking::Failing)
            .with(Handicap::TrackedCheck, has_warning && on(Mutation::WarningIsFault))
            .with(Handicap::Restarting, is_failing)
            .with(Handicap::Condition, placement.unsuited.get())
            .with(Handicap::Warning, has_warning)
            .or(self.turn_handicaps(cx, id))
    }

    /// Whether nothing on this node itself forbids a start.
    pub(crate) fn is_able(&self, cx: &PlacementContext<'_>, id: GroupId) -> bool {
        !self.own_handicaps(cx, id).has_any(Handicaps::VETOES)
    }

    fn peer_handicaps(&self, cx: &PlacementContext<'_>, id: GroupId, node: NodeId) -> Handicaps {
        if !cx.peers.is_alive(node) || cx.peers.is_proven_off(node) {
            return Handicaps::of(&[Handicap::Absent]);
        }
        if !cx.peers.lists(id, node) {
            return Handicaps::of(&[Handicap::NotListed]);
        }
        let body = cx.peers.get(node).body();
        let theirs = cx.peers.get(node).group(id);
        // Nothing starts while any node may still run one of the group's resources.
        let is_anywhere = |phase: Phase| {
            let counts =
                |other: &NodeId| cx.peers.lists(id, *other) && !cx.peers.counts_as_gone(*other);
            cx.config.others().filter(counts).any(|other| cx.phase_at(id, other) == phase)
        };
        let can_claim = body.flags.ready() && !theirs.flags.blind();
        self.reported_handicaps(cx, id, node)
            .with(Handicap::ShuttingDown, body.flags.leaving())
            .with(Handicap::OtherVoters, cx.peers.is_apart(node) && !self.is_moved_by_hand(cx, id))
            .with(Handicap::Blocked, is_anywhere(Phase::Blocked))
            .with(Handicap::NoQuorum, !cx.peers.has_majority(node))
            .with(Handicap::Standby, body.flags.standby())
            .with(Handicap::Maintenance, cx.health.peers_in_maintenance().contains(node))
            .with(Handicap::Starting, !can_claim || is_anywhere(Phase::Unknown))
            .with(Handicap::Late, !cx.peers.is_prompt(node))
    }

    /// The ranking of the nodes for a group, as far as this node knows.
    pub(crate) fn ranking(&self, cx: &PlacementContext<'_>, id: GroupId) -> Ranking {
        let (me, placement, owner) = (cx.config.me, self.entry(id), cx.owner(id));
        let heard = || cx.config.others().filter(|node| cx.peers.is_alive(*node));
        let own = |node: NodeId| match node == me {
            true => self
                .own_handicaps(cx, id)
                .with(Handicap::Standby, cx.local.is_standby())
                .with(Handicap::Maintenance, cx.local.in_maintenance()),
            false => self.peer_handicaps(cx, id, node),
        };
        // A drill's target forgets its earlier failures. After a new one, it is not tried again.
        let is_spent = |node| cx.health.is_drilled(cx, id) && own(node).has(Handicap::Failed);
        let is_ordered = self.ordered_targets(cx, id).any(|target| !is_spent(target));
        let handicaps = |node: NodeId| {
            let is_flapping = placement.damping.flapping() == Some(node)
                || heard().any(|peer| placement.peers[peer.index()].flapping == Some(node));
            let not_wished = placement.wish.target.is_some_and(|target| target != node);
            let not_ordered =
                is_ordered && self.ordered_targets(cx, id).all(|target| target != node);
            let is_vetoed = not_wished && on(Mutation::WishIsVeto) && !is_ordered;
            own(node)
                .with(Handicap::OldData, owner != Some(node) && cx.replicas.is_barred(id, node))
                .with(Handicap::NotOrdered, not_ordered || is_vetoed)
                .with(Handicap::Flapping, is_flapping)
                .with(
                    Handicap::Replacement,
                    cx.health.has_observed(node, id, Observation::Replacement),
                )
                .with(Handicap::NotWished, not_wished)
        };
        let settings = cx.config.groups.get(id.index());
        let mut ranking = Ranking {
            nodes: cx.config.prefer(id).iter().map(|node| (*node, handicaps(*node))).collect(),
            failback: settings.is_some_and(|group| group.failback) && !cx.peers.varies(id),
        };
        self.compare_references(cx, &mut ranking);
        for (node, handicaps) in &mut ranking.nodes {
            if owner == Some(*node) && placement.wish.target == owner {
                *handicaps = handicaps.without(placement.wish.tolerated);
            }
        }
        self.break_ties(cx, id, &mut ranking);
        ranking
    }

    fn compare_references(&self, cx: &PlacementContext<'_>, ranking: &mut Ranking) {
        if cx.config.settle.is_none() || cx.peers.has_other_references() {
            return;
        }
        let reached = |node: NodeId| match node == cx.config.me {
            true => cx.guard.references(),
            false => cx.peers.get(node).body().references,
        };
        let able = ranking.nodes.iter().filter(|(node, _)| ranking.may_start(*node));
        let most = able.map(|(node, _)| reached(*node)).max().unwrap_or_default();
        for (node, handicaps) in &mut ranking.nodes {
            *handicaps = handicaps.with(Handicap::FewerReferences, reached(*node) < most);
        }
    }

    /// Replaces the order of `prefer` where the nodes disagree about it, and where the group has
    /// failed on all of them: then they take turns, from the node after its last owner.
    fn break_ties(&self, cx: &PlacementContext<'_>, id: GroupId, ranking: &mut Ranking) {
        if cx.peers.varies(id) {
            ranking.nodes.sort_unstable_by_key(|(node, _)| *node);
        }
        let is_spent = Handicaps::VETOES.with(Handicap::Failed, true);
        let last = cx.groups.get(id).term().node;
        if ranking.nodes.iter().all(|(_, handicaps)| handicaps.has_any(is_spent))
            && let Some(place) = ranking.nodes.iter().position(|(node, _)| *node == last)
        {
            ranking.nodes.rotate_left(place + 1);
        }
    }

    /// Whether the group is here, and a restart has not made it serve.
    pub(crate) fn is_stuck(&self, cx: &PlacementContext<'_>, id: GroupId) -> bool {
        self.entry(id).failing.is_some() && cx.health.has_restart_failed(id)
    }

    /// How many nodes may claim the group before this one; `None`: it may not.
    pub(crate) fn place_in_line(&self, cx: &PlacementContext<'_>, id: GroupId) -> Option<u64> {
        let (ranking, me) = (self.ranking(cx, id), cx.config.me);
        ranking.may_start(me).then(|| ranking.above(me).count() as u64) // lossless: at most eight
    }

    /// The nodes that could own a group now, given the votes. A node that has failed counts only
    /// if no other one is better.
    pub(crate) fn candidates(&self, cx: &PlacementContext<'_>, id: GroupId) -> NodeSet {
        let ranking = self.ranking(cx, id);
        let unfit = Handicaps::VETOES.without(Handicaps::of(&[Handicap::NoQuorum]));
        let able = ranking.nodes.iter().filter(|(_, handicaps)| !handicaps.has_any(unfit));
        let able = able.map(|(node, _)| *node).filter(|node| self.score_at(cx, id, *node) > 0);
        able.fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// Whether a peer would claim and serve the group at once.
    pub(crate) fn can_start_at(
        &self,
        cx: &PlacementContext<'_>,
        id: GroupId,
        node: NodeId,
    ) -> bool {
        let obstacles = Handicaps::VETOES.with(Handicap::Starting, true);
        !self.cannot_serve(cx, id, node) && !self.ranking(cx, id).handicaps(node).has_any(obstacles)
    }

    /// The facts that `replicas` needs. Empty for a group without files.
    pub(crate) fn facts(&self, cx: &PlacementContext<'_>, id: GroupId) -> PlacementFacts {
        if !cx.replicas.replicated().contains(id) {
            return PlacementFacts::default();
        }
        let failing =
            cx.config.prefer(id).iter().copied().filter(|node| self.cannot_serve(cx, id, *node));
        PlacementFacts {
            failing: failing.fold(NodeSet::EMPTY, NodeSet::with),
            has_evidence: cx.evidence.has_evidence(id),
            is_ordered: self.ordered_targets(cx, id).next().is_some(),
            is_wanted: self.entry(id).order.is_some_and(|order| order.to == cx.config.me),
        }
    }
}
