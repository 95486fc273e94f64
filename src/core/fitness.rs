//! This node's fitness for a group that it could run, as reported from outside.
//!
//! A node that could serve it badly (a resource fails again and again, a condition that the group
//! needs is bad) gives it to one that could serve it better, and otherwise keeps it: that is better
//! than to have it nowhere. So such a node has a low score, and not none.
//!
//! A group that fails everywhere must not go round: in the time that was told with
//! [`Input::Failing`](super::io::Input::Failing) it moves once at most for that, as long as
//! restarts bring it back (rule 15).
use super::cluster::Cluster;
use super::group::part;
use super::id::GroupId;
use super::io::StopReason;
use super::mutation::{Mutation, on};
use super::time::{Duration, Instant};

/// The score of a node on which a resource of the group fails again and again.
pub(super) const SCORE_FAILING: u8 = 1;
/// The score of a node where a condition is bad that the group needs.
pub(super) const SCORE_UNSUITED: u8 = 2;

/// What was told of a group on this node.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Fitness {
    /// A resource fails again and again; if the group goes to another node, this one does not take
    /// it back for so long.
    pub(super) failing: Option<Duration>,
    /// A condition is bad that the group needs.
    pub(super) unsuited: bool,
    /// When a node gave the group away because it failed there, as far as this one knows.
    pub(super) moved: Option<Instant>,
}

impl Fitness {
    /// From when on a group that fails here may go to another node; `None`: it does not fail.
    pub(super) fn may_leave_at(&self) -> Option<Instant> {
        let rest = self.failing?;
        Some(self.moved.map_or(Instant::default(), |moved| moved + rest))
    }
}

impl Cluster {
    /// How well this node could serve a group that it can run; `None`: as well as any.
    pub(super) fn poor_score(&self, id: GroupId) -> Option<u8> {
        let Fitness { failing, unsuited, .. } = self.groups[id.index()].fitness;
        let failing = failing.is_some().then_some(SCORE_FAILING);
        failing.or((unsuited || self.fails_tracking(id)).then_some(SCORE_UNSUITED))
    }

    /// What keeps this node, which runs `id`, from serving it well, and the score that another node
    /// must exceed to serve it better.
    pub(super) fn shortcoming(&self, id: GroupId) -> Option<(StopReason, u8)> {
        if self.score(id) == 0 {
            let is_tracked = self.fails_tracking(id);
            return Some((if is_tracked { StopReason::Tracking } else { StopReason::HandOver }, 0));
        }
        let fitness = &self.groups[id.index()].fitness;
        // Where clients get nothing, the other nodes set the pace by their turns.
        if self.is_stuck(id) || fitness.may_leave_at().is_some_and(|at| self.now >= at) {
            return Some((StopReason::Failing, SCORE_FAILING));
        }
        fitness.unsuited.then_some((StopReason::Unsuited, SCORE_UNSUITED))
    }

    /// A resource of `id` fails again and again here, or does not any more; whether that is news.
    pub(super) fn tell_failing(&mut self, id: GroupId, failing: Option<Duration>) -> bool {
        // This may come when the group is stopped already: it says nothing of its next start.
        let failing = failing.filter(|_| self.groups[id.index()].is_up());
        self.tell_fitness(id, |fitness| fitness.failing = failing)
    }

    /// Takes over what was told; whether it is news. The others count on it: they hear it at once.
    pub(super) fn tell_fitness(&mut self, id: GroupId, change: impl FnOnce(&mut Fitness)) -> bool {
        let fitness = &mut self.groups[id.index()].fitness;
        let before = *fitness;
        change(fitness);
        let news = before != *fitness;
        self.outbox.urgent |= news;
        news
    }

    /// This node gives `id` away. If it fails here, it does not come back soon.
    pub(super) fn note_move(&mut self, id: GroupId) {
        let fitness = &mut self.groups[id.index()].fitness;
        if let Some(rest) = fitness.failing
            && !on(Mutation::FailedTakesBack)
        {
            fitness.moved = Some(self.now);
            self.run_failed(id, rest);
        }
    }

    /// Whether the node that had `id` last, another one than this, says that it has failed there.
    pub(super) fn has_failed_there(&self, id: GroupId) -> bool {
        let owner = self.groups[id.index()].last_owner.filter(|node| *node != self.config.me);
        owner.is_some_and(|node| part(&self.peers[node.index()].body, id).flags.failed())
    }
}
