//! The rules by which placement follows the data: a group runs on the best copy of its files that
//! is known (rule 16).
use super::cluster::Cluster;
use super::generation::Relation;
use super::group::part;
use super::handicap::{Handicap, Handicaps};
use super::id::{GroupId, NodeId, NodeSet, Term};
use super::io::Phase;
use super::limits::VOTERS_MAX;
use super::mutation::{Mutation, on};
use super::placement_frames::SCORE_FAILING;
use super::replica::{Integrity, Replica};
use core::cmp::Ordering;

/// What is known of all copies of one group's files.
#[derive(Clone, Copy, Debug, Default)]
pub struct CopiesStatus {
    /// Each node's copy, as it was heard of last; `None`: nothing is known of it.
    pub nodes: [Option<CopyStatus>; VOTERS_MAX],
}

/// What is known of one of them.
#[derive(Clone, Copy, Debug, Default)]
pub struct CopyStatus {
    /// Whether the files are there.
    pub integrity: Integrity,
    /// How it is related to this node's copy.
    pub relation: Relation,
    /// Why the group does not start on it.
    pub bar: Option<Bar>,
    /// It was compared with the others since its daemon started.
    pub sure: bool,
    /// Another node has, or has had, a whole copy.
    pub replicated: bool,
    /// Counts how often a person has chosen it, or a copy that it descends from.
    pub decisions: u16,
    /// Its node has given the group away without some of its files, or is about to.
    pub yields: bool,
    /// Its node has conflict copies that nobody has reviewed.
    pub conflicts: bool,
    /// Its node copies files before a switchover.
    pub copying: bool,
    /// Counts the switchovers that its node has called off.
    pub refusals: u8,
}

/// Why a group does not start on a copy.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[cfg_attr(feature = "defmt", derive(defmt::Format))]
pub enum Bar {
    /// This node has a better one.
    Better(NodeId),
    /// It is not whole, and a node that is not heard may have one that is.
    NotWhole,
    /// It was not compared with the others since its daemon started, and is to wait for that.
    Unsure,
}

/// What an owner does that has a lower term than its rival.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Duel {
    /// It stops.
    Loses,
    /// It has the better files, and waits a moment for the rival to hear it.
    Waits,
    /// It has the better files, and has taken a higher term.
    Wins,
}

impl Cluster {
    /// One step of what follows from the copies of a group's files.
    pub(super) fn watch_copies(&mut self, id: GroupId) {
        if !self.replicas.used.contains(id) {
            return;
        }
        let me = self.config.me;
        let Some(own) = self.replica(id, me).copied() else { return };
        let others = self.members_besides(id, me);
        let known =
            |node: &NodeId| self.is_there(*node) && !self.copies(id).awaited.contains(*node);
        let is_sure = |node| known(&node) && self.replica(id, node).is_some_and(|it| it.sure);
        let met = others.iter().all(|node| known(&node)) || others.iter().any(is_sure);
        let behind = |node: &NodeId| known(node) && self.outranks(id, *node, me);
        // To follow the owner makes up for lag, and not for another history.
        let lags = |node| {
            let is_ahead = |theirs: &Replica| theirs.generation.contains(&own.generation);
            own.follows && self.replica(id, node).is_some_and(is_ahead)
        };
        let sure = own.sure || met && others.iter().all(|node| !behind(&node) || lags(node));
        let whole = |node| self.replica(id, node).is_some_and(|it| it.integrity.is_whole());
        let replicated = own.replicated || others.iter().any(whole);
        let owner = others.iter().find(|node| self.is_running_at(id, *node));
        let lost = owner.map(|owner| behind(&owner) && !own.follows);
        let up = self.groups[id.index()].is_up();
        self.announce_copy(id, |own| {
            (own.replica.sure, own.replica.replicated) = (sure, replicated);
            own.conceded = !up && lost.unwrap_or(own.conceded);
        });
        self.watch_switchover(id);
        let members = others.with(me).iter().filter(|node| self.is_there(*node));
        let (mut barred, mut beaten, mut all) = (NodeSet::EMPTY, NodeSet::EMPTY, NodeSet::EMPTY);
        for node in members {
            let bar = self.bar(id, node);
            barred.set(node, bar.is_some());
            beaten.set(node, matches!(bar, Some(Bar::Better(_))));
            all.set(node, true);
        }
        // Three copies that have diverged can each lose against another one.
        self.copies_mut(id).barred = if beaten == all { NodeSet::EMPTY } else { barred };
    }

    /// Whether the files keep the group from starting on `node`.
    pub(super) fn is_barred(&self, id: GroupId, node: NodeId) -> bool {
        self.copies(id).barred.contains(node)
    }

    /// Whether a node with better files has only just started, and is about to be able.
    pub(super) fn awaits_better_files(&self, id: GroupId) -> bool {
        let is_starting = |node: NodeId| {
            !self.peers[node.index()].body.flags.ready()
                || self.phase_at(id, node) == Phase::Unknown
        };
        matches!(self.bar(id, self.config.me), Some(Bar::Better(node)) if is_starting(node))
    }

    /// Why the files keep the group from starting on `node`. A node that has the group bars nobody:
    /// its copy is newer after each write.
    fn bar(&self, id: GroupId, node: NodeId) -> Option<Bar> {
        let own = self.replica(id, node)?;
        let others = self.members_besides(id, node);
        let bars = |other: &NodeId| {
            // The old owner cannot serve: that is a takeover, for which a copy may lag a little.
            let lags = || own.follows || self.has_same_files(id, node, *other);
            let better = self.outranks(id, *other, node) && !on(Mutation::StartsOnOlderFiles);
            let counts = better && !(self.cannot_serve(id, *other) && lags());
            let awaited = self.copies(id).awaited.contains(*other);
            self.is_there(*other) && !self.has_group(id, *other) && (counts || awaited)
        };
        let there = || others.iter().filter(|other| self.is_there(*other));
        let heard = || there().filter_map(|other| self.replica(id, other)).chain([own]);
        let whole = heard().any(|copy| copy.integrity.is_whole());
        let away = heard().any(|it| it.replicated) && others.iter().any(|it| !self.is_there(it));
        // Nobody receives a part of the files, which would then pass for all of them.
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

    /// The node to which this one, which runs the group, has to give it: it has better files, and
    /// would start the group at once.
    pub(super) fn better_files(&self, id: GroupId) -> Option<NodeId> {
        let me = self.config.me;
        if !self.replicas.used.contains(id) || on(Mutation::StaysOnOlderFiles) {
            return None;
        }
        let cannot_claim = Handicaps::VETOES.with(Handicap::Starting, true);
        self.members_besides(id, me).iter().find(|node| {
            let idle = part(&self.peers[node.index()].body, id).phase == Phase::Stopped;
            idle && self.outranks(id, *node, me)
                && !self.cannot_serve(id, *node)
                && !self.ranking(id).handicaps(*node).has_any(cannot_claim)
        })
    }

    /// Two owners have met, and `rival` has the higher `term`. The term alone says who stops (rule
    /// 12), so the owner of the better files takes a higher one.
    pub(super) fn duel(&mut self, id: GroupId, rival: NodeId, term: Term) -> Duel {
        let (me, now) = (self.config.me, self.now);
        if !self.outranks(id, me, rival) || on(Mutation::TermBeatsFiles) {
            return Duel::Loses;
        }
        if !self.peers[rival.index()].alive(now, self.dead(rival)) {
            // A rival that stays deaf would never stop.
            let since = *self.copies_mut(id).rival_since.get_or_insert(now);
            // Its next heartbeat may take a whole interval, and a little more to arrive.
            let waits = now.since(since) < self.config.interval.times(2);
            return if waits { Duel::Waits } else { Duel::Loses };
        }
        let group = &mut self.groups[id.index()];
        group.term = Term { count: term.max(group.term).count.saturating_add(1), node: me };
        if let Some(claim) = &mut group.claim {
            claim.term = group.term;
        }
        self.saving.dirty = true;
        self.outbox.urgent = true;
        Duel::Wins
    }

    /// Whether the copy of `one` is better than that of `other`. Nothing is known of a node whose
    /// release does not say.
    pub(super) fn outranks(&self, id: GroupId, one: NodeId, other: NodeId) -> bool {
        let (Some(ours), Some(theirs)) = (self.announced(id, one), self.announced(id, other))
        else {
            return false;
        };
        if ours.yields {
            return false;
        }
        let weighs = ours.weighs && theirs.weighs;
        let (serves, served) = (self.is_running_at(id, one), self.is_running_at(id, other));
        let (ours, theirs) = ((&ours.replica, ours.conceded), (&theirs.replica, theirs.conceded));
        match ours.0.order(theirs.0) {
            // Either may have changes of its last moments that no generation shows.
            Some(Ordering::Equal) => {
                let last = ours.0.last_owner && !theirs.0.last_owner && !ours.1;
                last && !serves && !served && !on(Mutation::ForgetsLastOwner)
            }
            Some(order) => order == Ordering::Greater,
            None if weighs && ours.0.outweighs(theirs.0) => true,
            None if weighs && theirs.0.outweighs(ours.0) => false,
            // About as much is at stake: the side that serves clients goes on.
            None if serves || served => !served,
            None => {
                (!ours.1, ours.0.generation.length()) > (!theirs.1, theirs.0.generation.length())
            }
        }
    }

    /// For people.
    pub(super) fn copies_status(&self, id: GroupId) -> CopiesStatus {
        let Some(own) = self.replica(id, self.config.me) else { return CopiesStatus::default() };
        let mut status = CopiesStatus::default();
        for node in self.config.prefer(id) {
            let Some(announced) = self.announced(id, *node) else { continue };
            let replica = &announced.replica;
            status.nodes[node.index()] = Some(CopyStatus {
                integrity: replica.integrity,
                relation: replica.generation.relation(&own.generation),
                bar: self.bar(id, *node).filter(|_| self.is_barred(id, *node)),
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

    /// Whether `one` has a whole copy with every write of `other`.
    pub(super) fn has_same_files(&self, id: GroupId, one: NodeId, other: NodeId) -> bool {
        self.replica(id, one).zip(self.replica(id, other)).is_some_and(|(ours, theirs)| {
            ours.integrity.is_whole() && ours.generation.contains(&theirs.generation)
        })
    }

    /// The other nodes that may own the group.
    fn members_besides(&self, id: GroupId, node: NodeId) -> NodeSet {
        let others = self.config.prefer(id).iter().copied().filter(|other| *other != node);
        others.fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// Whether `node` is this one, or is heard.
    fn is_there(&self, node: NodeId) -> bool {
        let heard = || self.peers[node.index()].speaks(self.now, self.dead(node));
        node == self.config.me || heard() && !self.was_off(node)
    }

    pub(super) fn phase_at(&self, id: GroupId, node: NodeId) -> Phase {
        match node == self.config.me {
            true => self.groups[id.index()].phase,
            false => part(&self.peers[node.index()].body, id).phase,
        }
    }

    /// Whether the group runs or starts on `node`.
    pub(super) fn is_running_at(&self, id: GroupId, node: NodeId) -> bool {
        matches!(self.phase_at(id, node), Phase::Starting | Phase::Running) && self.is_there(node)
    }

    /// The same, or it is not stopped there yet.
    fn has_group(&self, id: GroupId, node: NodeId) -> bool {
        !matches!(self.phase_at(id, node), Phase::Unknown | Phase::Stopped)
    }

    fn cannot_serve(&self, id: GroupId, node: NodeId) -> bool {
        self.score_at(id, node) <= SCORE_FAILING
    }
}
