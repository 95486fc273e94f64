//! The comparison of copies: a group runs on the best known copy of its files (rule 16).
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, NodeId, NodeSet};
use crate::io::Phase;
use crate::io::copies::{Bar, CopiesStatus, CopyStatus};
use crate::io::replica::Replica;
use crate::mutation::{Mutation, on};
use crate::replicas::Replicas;
use core::cmp::Ordering;

/// What this part needs to know about a group's placement.
#[derive(Clone, Copy, Default)]
pub(crate) struct PlacementFacts {
    /// The nodes that cannot serve the group, or on which it keeps failing.
    pub(crate) failing: NodeSet,
    /// An order to move it is pending on any node.
    pub(crate) is_ordered: bool,
    /// An order on this node asks for it.
    pub(crate) is_wanted: bool,
}

/// The outcome for an owner whose rival has a higher term.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Duel {
    /// This node stops the group.
    Loses,
    /// This node has the better data, and waits briefly for the rival to receive its frames.
    Waits,
    /// It has the better data, and takes a higher term.
    Wins,
}

impl Replicas {
    /// Updates this node's report, and the nodes on which the group must not start.
    pub(crate) fn watch_copies(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        facts: PlacementFacts,
        fx: &mut Effects,
    ) {
        let me = cx.config.me;
        let Some(own) = self.replica(id, me).copied() else { return };
        let others = self.members_except(cx, id, me);
        let known =
            |node: &NodeId| cx.peers.is_present(*node) && !self.copies(id).awaited.contains(*node);
        let is_sure = |node| known(&node) && self.replica(id, node).is_some_and(|it| it.sure);
        let met = others.iter().all(|node| known(&node)) || others.iter().any(is_sure);
        let behind = |node: &NodeId| known(node) && self.outranks(cx, id, *node, me);
        // Following the owner makes up for lag, but not for a diverged history.
        let lags = |node| {
            let is_ahead = |theirs: &Replica| theirs.generation.contains(&own.generation);
            own.follows && self.replica(id, node).is_some_and(is_ahead)
        };
        let sure = own.sure || met && others.iter().all(|node| !behind(&node) || lags(node));
        let whole = |node| self.replica(id, node).is_some_and(|it| it.integrity.is_whole());
        let replicated = own.replicated || others.iter().any(whole);
        let owner = others.iter().find(|node| cx.is_running_at(id, *node));
        let lost = owner.map(|owner| behind(&owner) && !own.follows);
        let up = cx.groups.get(id).is_up();
        self.announce_copy(
            cx,
            id,
            |own| {
                (own.replica.sure, own.replica.replicated) = (sure, replicated);
                own.conceded = !up && lost.unwrap_or(own.conceded);
            },
            fx,
        );
        self.watch_switchover(cx, id, facts, fx);
        let members = others.with(me).iter().filter(|node| cx.peers.is_present(*node));
        let (mut barred, mut beaten, mut all) = (NodeSet::EMPTY, NodeSet::EMPTY, NodeSet::EMPTY);
        for node in members {
            let bar = self.bar(cx, id, node, facts.failing);
            barred.set(node, bar.is_some());
            beaten.set(node, matches!(bar, Some(Bar::Better(_))));
            all.set(node, true);
        }
        // Bar no node if all are beaten: three diverged copies can each lose to another.
        self.copies_mut(id).barred = if beaten == all { NodeSet::EMPTY } else { barred };
    }

    /// Whether the state of its copy prevents `node` from starting the group.
    pub(crate) fn is_barred(&self, id: GroupId, node: NodeId) -> bool {
        self.copies(id).barred.contains(node)
    }

    /// Whether a node with better files is still starting.
    pub(crate) fn awaits_better_files(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        failing: NodeSet,
    ) -> bool {
        let is_starting = |node: NodeId| {
            !cx.peers.get(node).body().flags.ready() || cx.phase_at(id, node) == Phase::Unknown
        };
        let bar = self.bar(cx, id, cx.config.me, failing);
        matches!(bar, Some(Bar::Better(node)) if is_starting(node))
    }

    /// Why the files keep the group from starting on `node`. The current owner's copy is ignored,
    /// because every write makes it newer.
    fn bar(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        node: NodeId,
        failing: NodeSet,
    ) -> Option<Bar> {
        let own = self.replica(id, node)?;
        let others = self.members_except(cx, id, node);
        let bars = |other: &NodeId| {
            // If the node with better files cannot serve, this is a takeover: allow a little lag.
            let lags = || own.follows || self.has_same_files(id, node, *other);
            let better = self.outranks(cx, id, *other, node) && !on(Mutation::StartsOnOlderFiles);
            let counts = better && !(failing.contains(*other) && lags());
            let awaited = self.copies(id).awaited.contains(*other);
            cx.peers.is_present(*other) && !cx.has_group(id, *other) && (counts || awaited)
        };
        let there = || others.iter().filter(|other| cx.peers.is_present(*other));
        let heard = || there().filter_map(|other| self.replica(id, other)).chain([own]);
        let whole = heard().any(|copy| copy.integrity.is_whole());
        let away =
            heard().any(|it| it.replicated) && others.iter().any(|it| !cx.peers.is_present(it));
        // Defer to no incomplete copy while a whole one may be away: it would spread, and then pass
        // for complete.
        if let Some(other) = others.iter().find(bars).filter(|_| whole || !away) {
            return Some(Bar::Better(other));
        }
        if there().any(|other| self.announced(id, other).is_some_and(|it| it.yields)) {
            return None;
        }
        if !own.integrity.is_whole() && (whole || away) && !on(Mutation::ServesPartOfTheFiles) {
            return Some(Bar::NotWhole);
        }
        (own.waits && !own.sure && !on(Mutation::NeverWaits)).then_some(Bar::Unsure)
    }

    /// A node that must get the group from this one: it has better files, and can start it at once.
    pub(crate) fn better_files(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        can_start: impl Fn(NodeId) -> bool,
    ) -> Option<NodeId> {
        let me = cx.config.me;
        if !self.used.contains(id) || on(Mutation::StaysOnOlderFiles) {
            return None;
        }
        self.members_except(cx, id, me).iter().find(|node| {
            let idle = cx.peers.get(*node).group(id).phase == Phase::Stopped;
            idle && self.outranks(cx, id, *node, me) && can_start(*node)
        })
    }

    /// Compares the data with that of a `rival` that has a higher term: first the `disks`, then the
    /// files. Only the term decides which owner stops (rule 12), so the winner must raise its own.
    pub(crate) fn duel(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        rival: NodeId,
        disks: Ordering,
    ) -> Duel {
        let (me, now) = (cx.config.me, cx.now);
        let has_better_files = || self.outranks(cx, id, me, rival) && !on(Mutation::TermBeatsFiles);
        if disks.is_lt() || disks.is_eq() && !has_better_files() {
            return Duel::Loses;
        }
        if !cx.peers.is_alive(rival) {
            // Wait only briefly: a rival that stays deaf would never stop.
            let since = *self.copies_mut(id).rival_since.get_or_insert(now);
            // Allow one interval for the rival's next heartbeat, plus time for delivery.
            let waits = now.since(since) < cx.config.interval.times(2);
            return if waits { Duel::Waits } else { Duel::Loses };
        }
        Duel::Wins
    }

    pub(crate) fn end_duel(&mut self, id: GroupId) {
        self.copies_mut(id).rival_since = None;
    }

    /// Marks this node's copy as the loser, even if its services write more while they stop.
    pub(crate) fn concede(&mut self, cx: &GroupContext<'_>, id: GroupId, fx: &mut Effects) {
        self.announce_copy(cx, id, |own| own.conceded = true, fx);
    }

    /// Whether the copy of `one` is better than that of `other`. False if either is unknown.
    fn outranks(&self, cx: &GroupContext<'_>, id: GroupId, one: NodeId, other: NodeId) -> bool {
        let (Some(ours), Some(theirs)) = (self.announced(id, one), self.announced(id, other))
        else {
            return false;
        };
        if ours.yields {
            return false;
        }
        let weighs = ours.weighs && theirs.weighs;
        let (serves, served) = (cx.is_running_at(id, one), cx.is_running_at(id, other));
        let (ours, theirs) = ((&ours.replica, ours.conceded), (&theirs.replica, theirs.conceded));
        match ours.0.order(theirs.0) {
            // Either copy may have last-moment changes that its generation does not record.
            Some(Ordering::Equal) => {
                let last = ours.0.last_owner && !theirs.0.last_owner && !ours.1;
                last && !serves && !served && !on(Mutation::ForgetsLastOwner)
            }
            Some(order) => order == Ordering::Greater,
            None if weighs && ours.0.outweighs(theirs.0) => true,
            None if weighs && theirs.0.outweighs(ours.0) => false,
            // Both have written about as much, so the one that serves clients wins.
            None if serves || served => !served,
            None => {
                (!ours.1, ours.0.generation.length()) > (!theirs.1, theirs.0.generation.length())
            }
        }
    }

    pub(crate) fn copies_status(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        failing: NodeSet,
    ) -> CopiesStatus {
        let Some(own) = self.replica(id, cx.config.me) else { return CopiesStatus::default() };
        let mut status = CopiesStatus::default();
        for node in cx.config.prefer(id) {
            let Some(announced) = self.announced(id, *node) else { continue };
            let replica = &announced.replica;
            status.nodes[node.index()] = Some(CopyStatus {
                integrity: replica.integrity,
                relation: replica.generation.relation(&own.generation),
                bar: self.bar(cx, id, *node, failing).filter(|_| self.is_barred(id, *node)),
                sure: replica.sure,
                replicated: replica.replicated,
                decisions: replica.decisions,
                yields: announced.yields,
                conflicts: replica.conflicts,
                copying: announced.copying,
                refusals: announced.refusals,
            });
        }
        status
    }

    pub(super) fn replica(&self, id: GroupId, node: NodeId) -> Option<&Replica> {
        self.announced(id, node).map(|announced| &announced.replica)
    }

    /// Whether node `one` has a complete copy that contains every write of node `other`.
    pub(super) fn has_same_files(&self, id: GroupId, one: NodeId, other: NodeId) -> bool {
        self.replica(id, one).zip(self.replica(id, other)).is_some_and(|(ours, theirs)| {
            ours.integrity.is_whole() && ours.generation.contains(&theirs.generation)
        })
    }

    /// The other nodes that may own the group.
    fn members_except(&self, cx: &GroupContext<'_>, id: GroupId, node: NodeId) -> NodeSet {
        let others = cx.config.prefer(id).iter().copied().filter(|other| *other != node);
        others.fold(NodeSet::EMPTY, NodeSet::with)
    }
}
