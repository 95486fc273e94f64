//! Placement of groups on nodes: preference, ability, standby, failback. Pure questions about the
//! tables.
use super::cluster::Cluster;
use super::fitness::SCORE_UNSUITED;
use super::group::part;
use super::id::{GroupId, NodeId, NodeSet};
use super::io::{Phase, StopReason};
use super::limits::VOTERS_MAX;
use super::time::{Duration, Instant};

/// The score of a node that can serve a group.
pub(super) const SCORE_ABLE: u8 = 100;

/// How good a candidate a node is for a group: the smallest wins, the first field that differs
/// decides.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) struct Rank {
    /// In standby, or it gave the group away by hand: it takes the group only if nobody else can.
    pub(super) last_resort: bool,
    /// It has not asked for the group.
    unasked: bool,
    /// What its score lacks to the best one.
    lacks: u8,
    /// Its place in the group's list of nodes.
    place: usize,
}

impl Rank {
    /// Whether the node's score is higher than this.
    pub(super) fn exceeds(self, score: u8) -> bool {
        self.lacks < u8::MAX - score
    }
}

impl Cluster {
    /// How well this node could serve `group`; 0: not at all.
    pub(super) fn score(&self, group: GroupId) -> u8 {
        let state = &self.groups[group.index()];
        let can = state.able && !self.parting.begun && self.may_try(group);
        let listed = self.config.prefer(group).contains(&self.config.me);
        if !can || !listed || self.is_excluded_by_tracking(group) {
            return 0;
        }
        let connected = if self.config.settle.is_some() { self.guard.references } else { 0 };
        self.poor_score(group).unwrap_or(SCORE_ABLE + connected.min(SCORE_ABLE))
    }

    /// A score without the references, where the nodes do not have the same ones.
    fn comparable(&self, score: u8) -> u8 {
        if score > SCORE_ABLE && self.has_other_references() { SCORE_ABLE } else { score }
    }

    /// The rank of `node` for `group`; `None` if it cannot take it now.
    pub(super) fn rank(&self, group: GroupId, node: NodeId) -> Option<Rank> {
        self.rank_if(group, node, self.moved_by_hand(group))
    }

    /// The same, where somebody has said (`told`) that other voters shall not matter.
    pub(super) fn rank_if(&self, group: GroupId, node: NodeId, told: bool) -> Option<Rank> {
        let place = self.place(group, node).filter(|_| !self.is_barred(group, node))?;
        let state = &self.groups[group.index()];
        let (score, last_resort, wanted) = if node == self.config.me {
            let last_resort = self.standby || state.declined;
            (self.score(group), last_resort, state.wanted.is_some())
        } else {
            let peer = &self.peers[node.index()];
            let alive = peer.alive(self.now, self.dead(node)) && !self.is_proven(node);
            if !alive || self.is_apart(node) && !told {
                return None;
            }
            let part = part(&peer.body, group);
            let stuck = matches!(part.phase, Phase::Blocked | Phase::Unknown);
            let score = if peer.body.flags.leaving() || stuck { 0 } else { part.score };
            let last_resort = peer.body.flags.standby() || part.flags.declined();
            (score, last_resort, part.flags.wanted())
        };
        let score = self.comparable(score);
        (score > 0).then_some(Rank { last_resort, unasked: !wanted, lacks: u8::MAX - score, place })
    }

    /// All that could own `group` now.
    pub(super) fn candidates(&self, group: GroupId) -> NodeSet {
        self.candidates_if(group, self.moved_by_hand(group))
    }

    /// The same, where somebody has said (`told`) that other voters shall not matter.
    pub(super) fn candidates_if(&self, group: GroupId, told: bool) -> NodeSet {
        let can = |node: &NodeId| self.rank_if(group, *node, told).is_some();
        let nodes = self.config.prefer(group).iter().copied();
        nodes.filter(can).fold(NodeSet::EMPTY, NodeSet::with)
    }

    /// How many candidates stand before this node; `None` if it is none itself.
    pub(super) fn place_in_line(&self, group: GroupId) -> Option<u64> {
        let mine = self.rank(group, self.config.me)?;
        let before = |node: &&NodeId| {
            let ranked = self.rank(group, **node).is_some_and(|rank| rank < mine);
            ranked && self.has_majority(**node)
        };
        let before = self.config.prefer(group).iter().filter(before);
        Some(before.count() as u64) // lossless: at most eight
    }

    /// The best node other than this one that could take `group` from it, if the reason to give it
    /// away is `pressing`. Otherwise only a node that is no last resort and not late: a group that
    /// runs well is not given to a node that may be about to fail.
    pub(super) fn successor(&self, group: GroupId, pressing: bool) -> Option<(Rank, NodeId)> {
        self.successor_if(group, pressing, self.moved_by_hand(group))
    }

    /// The same, where somebody has said (`told`) that other voters shall not matter.
    pub(super) fn successor_if(
        &self,
        group: GroupId,
        pressing: bool,
        told: bool,
    ) -> Option<(Rank, NodeId)> {
        let others = self.config.prefer(group).iter().filter(|node| **node != self.config.me);
        let ranked = others.filter_map(|node| Some((self.rank_if(group, *node, told)?, *node)));
        let sound = |rank: &Rank, node: NodeId| pressing || !rank.last_resort && self.prompt(node);
        // The best one that qualifies; what costs more is asked only of a better one.
        ranked.fold(None, |best, (rank, node)| {
            let better = best.is_none_or(|best| (rank, node) < best);
            let takes = better && sound(&rank, node) && self.could_take(group, node);
            if takes { Some((rank, node)) } else { best }
        })
    }

    /// Whether a node that has just started will be able to take `group` in a moment: an operator's
    /// wish is worth keeping until then.
    pub(super) fn successor_starts(&self, group: GroupId) -> bool {
        let mut others = self.config.prefer(group).iter().filter(|node| **node != self.config.me);
        others.any(|node| {
            let starts = !self.peers[node.index()].body.flags.ready();
            let willing = self.rank_if(group, *node, true).is_some_and(|rank| !rank.last_resort);
            starts && willing && self.prompt(*node)
        })
    }

    /// Whether `node` would claim `group` if it were free, as far as it shows: nothing is handed
    /// over in vain.
    pub(super) fn could_take(&self, group: GroupId, node: NodeId) -> bool {
        let peer = &self.peers[node.index()];
        let free = |other: NodeId| {
            let phase = part(&self.peers[other.index()].body, group).phase;
            other == node || phase == Phase::Stopped || self.counts_as_gone(other)
        };
        let blind = part(&peer.body, group).flags.blind();
        let ready = peer.body.flags.ready() && !blind && self.has_majority(node);
        ready && self.config.others().all(free)
    }

    /// Under `majority`: whether `node` says that it hears enough voters.
    fn has_majority(&self, node: NodeId) -> bool {
        if !self.config.rule.counts_majority() {
            return true;
        }
        let peer = &self.peers[node.index()];
        let hears =
            |other: &NodeId| *other != node && peer.hears(*other, self.now, self.dead(*other));
        self.config.members().iter().filter(hears).count() >= self.config.others_needed()
    }

    /// Whether a node other than this one is alive and not late.
    pub(super) fn prompt(&self, node: NodeId) -> bool {
        self.peers[node.index()].alive(self.now, self.warn(node))
    }

    /// Whether this node, which runs `group`, should hand it over: why, and to whom.
    pub(super) fn should_hand_over(&self, group: GroupId) -> Option<(StopReason, NodeId)> {
        let state = &self.groups[group.index()];
        if !self.maintained
            && let Some((reason, exceeded)) = self.shortcoming(group)
        {
            // For a bad condition no node is troubled that is to stand back, nor one that is late.
            let pressing = reason != StopReason::Unsuited;
            let better = |(rank, _): &(Rank, NodeId)| rank.exceeds(exceeded);
            if let Some((_, node)) = self.successor(group, pressing).filter(better) {
                return Some((reason, node));
            }
        }
        let is_due = |at: Option<Instant>| !self.maintained && at.is_some_and(|at| self.now >= at);
        let connected = is_due(self.connected_at(group));
        let wants = |node: NodeId| part(&self.peers[node.index()].body, group).flags.wanted();
        let reason = self.standby || state.declined || connected || is_due(self.failback_at(group));
        // Most of the time there is no reason, and then no successor need be looked for.
        if !reason && !state.hand_back && !self.config.others().any(wants) {
            return None;
        }
        let (rank, node) = self.successor(group, false)?;
        let asked = !rank.unasked || state.hand_back && rank.place < self.own_place(group);
        let why = if connected { StopReason::Connected } else { StopReason::HandOver };
        ((asked || reason) && !self.may_lack_data(group, rank)).then_some((why, node))
    }

    /// Whether a node of this rank may be unable to start `group`, which runs well here: a bad
    /// condition is all that shows of a replicated disk that is still being copied.
    pub(super) fn may_lack_data(&self, group: GroupId, rank: Rank) -> bool {
        let is_unsuited = rank.lacks == u8::MAX - SCORE_UNSUITED;
        is_unsuited && self.has_disk(group) && self.poor_score(group).is_none()
    }

    /// The place of `node` among those that may own `group`; the smallest is preferred.
    fn place(&self, group: GroupId, node: NodeId) -> Option<usize> {
        let listed = self.config.prefer(group).iter().position(|listed| *listed == node)?;
        // Where two lists contradict each other, both nodes go by the order of the nodes.
        Some(if self.varies(group) { node.index() } else { listed })
    }

    fn own_place(&self, group: GroupId) -> usize {
        self.place(group, self.config.me).unwrap_or(VOTERS_MAX)
    }

    /// Notes since when a better placed node could take `group`, if it may return on its own.
    pub(super) fn watch_better(&mut self, group: GroupId) {
        let state = &self.groups[group.index()];
        let returns = self.config.groups.get(group.index()).is_some_and(|group| group.failback);
        let may = returns && state.claim.is_some() && !state.pinned && !self.varies(group);
        if !may {
            self.groups[group.index()].better = None;
            return;
        }
        let mine = self.own_place(group);
        if mine == 0 {
            // Nobody is better placed.
            self.groups[group.index()].better = None;
            return;
        }
        let as_well = |rank: &Rank| rank.lacks <= u8::MAX - self.comparable(self.score(group));
        let successor = self.successor(group, false);
        let better = successor.filter(|(rank, _)| rank.place < mine && as_well(rank));
        let same = |node: NodeId| state.better.filter(|(known, _)| *known == node);
        self.groups[group.index()].better =
            better.map(|(_, node)| same(node).unwrap_or((node, self.now)));
    }

    /// Notes since when a better connected node could take `group`.
    pub(super) fn watch_connected(&mut self, group: GroupId) {
        let state = &self.groups[group.index()];
        let connects = self.config.settle.is_some() && state.claim.is_some();
        // What fails here, or lacks a condition, moves for that reason and by its rules.
        if !connects || self.poor_score(group).is_some() {
            self.groups[group.index()].connected = None;
            return;
        }
        let worst = u8::MAX - self.comparable(self.score(group));
        let better = self.successor(group, false).filter(|(rank, _)| rank.lacks < worst);
        let same = |node: NodeId| state.connected.filter(|(known, _)| *known == node);
        self.groups[group.index()].connected =
            better.map(|(_, node)| same(node).unwrap_or((node, self.now)));
    }

    /// When `group` goes to a better connected node, if nothing changes until then.
    pub(super) fn connected_at(&self, group: GroupId) -> Option<Instant> {
        let (_, since) = self.groups[group.index()].connected?;
        Some(since + self.config.settle?)
    }

    /// When `group` returns on its own to a better placed node, if nothing changes until then.
    pub(super) fn failback_at(&self, group: GroupId) -> Option<Instant> {
        let (_, since) = self.groups[group.index()].better?;
        Some(since + self.failback_delay(group))
    }

    /// The delay before a failback, doubled for each one that did not last.
    fn failback_delay(&self, group: GroupId) -> Duration {
        let unsteady = self.groups[group.index()].unsteady.min(6);
        self.config.failback_delay.times(1 << unsteady)
    }

    /// Whether somebody has moved `group` by hand, here or there: then it moves between nodes with
    /// different lists of voters, too.
    pub(super) fn moved_by_hand(&self, group: GroupId) -> bool {
        let state = &self.groups[group.index()];
        let here = self.standby || state.declined || state.hand_back || state.wanted.is_some();
        here || self.config.others().any(|node| {
            let peer = &self.peers[node.index()];
            let flags = part(&peer.body, group).flags;
            let there = flags.wanted() || flags.declined() || peer.body.flags.standby();
            there && peer.speaks(self.now, self.dead(node))
        })
    }
}
