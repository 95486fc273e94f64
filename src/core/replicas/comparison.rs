//! The comparison of copies: a group runs on the best known copy of its files (rule 16).
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, NodeId, NodeSet};
use crate::io::Phase;
use crate::io::copies::{Bar, CopiesStatus, CopyStatus, Parity};
use crate::io::replica::Replica;
use crate::mutation::{Mutation, on};
use crate::replicas::Replicas;
use crate::time::Duration;
use core::cmp::Ordering;

/// The time that a standby gets to begin following a new owner.
const FIRST_COPY: Duration = Duration::from_millis(10_000);

/// What this part needs to know about a group's placement.
#[derive(Clone, Copy, Default)]
pub(crate) struct PlacementFacts {
    /// The nodes that cannot serve the group, or on which it keeps failing.
    pub(crate) failing: NodeSet,
    /// An order to move it is pending on any node.
    pub(crate) is_ordered: bool,
    /// An order on this node asks for it.
    pub(crate) is_wanted: bool,
    /// This node has evidence for its copy.
    pub(crate) has_evidence: bool,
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
        let behind = |node: &NodeId| known(node) && self.outranks(cx, id, *node, me);
        let whole = |node| self.replica(id, node).is_some_and(|it| it.integrity.is_whole());
        let replicated = own.replicated || others.iter().any(whole);
        let owner = others.iter().find(|node| cx.is_running_at(id, *node));
        let lost = owner.map(|owner| behind(&owner) && !own.follows);
        let up = cx.groups.get(id).is_up();
        self.announce_copy(
            cx,
            id,
            |own| {
                (own.replica.sure, own.replica.replicated) = (facts.has_evidence, replicated);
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

    /// Withholds the report that this copy follows an owner while that owner may be a past one.
    pub(crate) fn watch_following(&mut self, cx: &GroupContext<'_>, id: GroupId, fx: &mut Effects) {
        let copies = self.copies_mut(id);
        copies.has_lost_owner &= !cx.config.others().any(|node| cx.is_running_at(id, node));
        let follows = copies.is_following && !copies.has_lost_owner;
        self.announce_copy(cx, id, |own| own.replica.follows = follows, fx);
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
        let waits = !own.integrity.is_whole() && (whole || away);
        (waits && !on(Mutation::ServesPartOfTheFiles)).then_some(Bar::NotWhole)
    }

    /// How the files of `one` compare with those of `other`.
    pub(crate) fn parity(
        &self,
        cx: &GroupContext<'_>,
        id: GroupId,
        (one, other): (NodeId, NodeId),
    ) -> Parity {
        let awaited = self.copies(id).awaited;
        if awaited.contains(one) || awaited.contains(other) {
            return Parity::Unknown;
        }
        let Some((ours, theirs)) = self.replica(id, one).zip(self.replica(id, other)) else {
            return Parity::Level;
        };
        // Following the owner makes up for lag, but not for a diverged history.
        let lags = ours.integrity.is_whole()
            && ours.decisions >= theirs.decisions
            && theirs.generation.contains(&ours.generation);
        let claimed_for = match other == cx.config.me {
            true => cx.groups.get(id).claim().map(|claim| cx.now.since(claim.since)),
            false => cx.peers.get(other).group(id).claim.map(|it| Duration::from_micros(it.behind)),
        };
        match () {
            () if !self.outranks(cx, id, other, one) => Parity::Level,
            () if lags && (ours.follows || self.has_same_files(id, one, other)) => Parity::Level,
            () if lags && claimed_for.is_some_and(|span| span < FIRST_COPY) => Parity::Unknown,
            () => Parity::Behind,
        }
    }

    /// Whether `node` has every write that this node has recorded, or needs none of them.
    pub(crate) fn has_all_files(&self, cx: &GroupContext<'_>, id: GroupId, node: NodeId) -> bool {
        self.has_same_files(id, node, cx.config.me) || !self.outranks(cx, id, cx.config.me, node)
    }

    /// A number that rises whenever another node has received changes.
    pub(crate) fn progress(&self, cx: &GroupContext<'_>, id: GroupId) -> u64 {
        let theirs = cx.config.others().filter_map(|node| self.replica(id, node));
        let lengths = theirs.map(|replica| replica.generation.length());
        lengths.fold(0, |sum, (epochs, writes)| {
            sum.saturating_add(u64::from(epochs) << 32 | u64::from(writes))
        })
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
        if !cx.is_in_contact(rival) {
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
        let (serves, served) = (cx.is_running_at(id, one), cx.is_running_at(id, other));
        let (ours, theirs) = ((&ours.replica, ours.conceded), (&theirs.replica, theirs.conceded));
        match ours.0.order(theirs.0) {
            // Either copy may have last-moment changes that its generation does not record.
            Some(Ordering::Equal) => {
                let last = ours.0.last_owner && !theirs.0.last_owner && !ours.1;
                last && !serves && !served && !on(Mutation::ForgetsLastOwner)
            }
            Some(order) => order == Ordering::Greater,
            None if ours.0.outweighs(theirs.0) => true,
            None if theirs.0.outweighs(ours.0) => false,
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
        lacks_proof: bool,
    ) -> CopiesStatus {
        let Some(own) = self.replica(id, cx.config.me) else { return CopiesStatus::default() };
        let mut status = CopiesStatus::default();
        for node in cx.config.prefer(id) {
            let Some(announced) = self.announced(id, *node) else { continue };
            let replica = &announced.replica;
            let bar = self.bar(cx, id, *node, failing).filter(|_| self.is_barred(id, *node));
            let is_unsure = lacks_proof && *node == cx.config.me;
            status.nodes[node.index()] = Some(CopyStatus {
                integrity: replica.integrity,
                relation: replica.generation.relation(&own.generation),
                bar: bar.or(is_unsure.then_some(Bar::Unsure)),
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

    pub(crate) fn replica(&self, id: GroupId, node: NodeId) -> Option<&Replica> {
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
