//! The invariant of a replicated disk: a copy that is served has every acknowledged write.
//!
//! A copy may lack some only if its node cannot know that: in a partition under `assume-dead` that
//! it has not noticed as its own fault, or if it is an old image that has not met its peer. The
//! missing writes are then on the other copy, and DRBD reports a split brain when the two meet.
use crate::disk::SimDrbd;
use crate::world::World;
use latido_core::Rule;
use latido_core::outdating::CopyState;

/// Nodes that have heard each other for this long have compared their copies, in µs.
const COMPARISON: u64 = 4_000_000;

/// What has really happened to a node's copy since it was last connected.
#[derive(Clone, Copy, Debug, Default)]
struct CopyTruth {
    is_image: bool,
    /// Since when its node has no cable or is suspended, and which engine ran then.
    cut_off: Option<(u64, u64)>,
    /// Its node has been able to learn that it may lack writes.
    knows: bool,
}

#[derive(Debug, Default)]
pub(super) struct DiskLedger {
    pub(super) acknowledged: u64,
    histories: [CopyTruth; 2],
    /// Since when the nodes hear each other.
    met_at: Option<u64>,
    /// Which of two owners must give way when they meet.
    loser: Option<usize>,
}

impl DiskLedger {
    /// The copies are equal again, or a person has chosen one.
    pub(super) fn reset(&mut self) {
        *self = DiskLedger { acknowledged: self.acknowledged, ..DiskLedger::default() };
    }

    pub(super) fn note_image(&mut self, node: usize) {
        self.histories[node] = CopyTruth { is_image: true, ..CopyTruth::default() };
    }

    /// A node whose copy was connected until now loses its cables, or is suspended.
    pub(super) fn note_cut_off(&mut self, world: &World, node: usize) {
        self.histories[node].cut_off = Some((world.now, world.machines[node].process));
    }

    /// Follows what the nodes can know, while their copies are not connected.
    pub(super) fn follow(&mut self, world: &World, copies: &[SimDrbd; 2]) {
        let hears = |node: usize| world.machines[node].runs() && world.hears(node, 1 - node);
        let wires = |node: usize| world.machines[node].carrier.contains(&true);
        let have_met = [0, 1].into_iter().all(|node| hears(node) && wires(node));
        self.met_at = have_met.then(|| self.met_at.unwrap_or(world.now));
        let is_split = copies.iter().all(|copy| copy.card.state == CopyState::Ahead);
        let has_image = self.histories.iter().any(|history| history.is_image);
        if !hears(0) && !hears(1) {
            let rank =
                |node: &usize| (copies[*node].card.unsent > 0, copies[*node].card.was_in_use);
            let are_owners = copies.iter().all(|copy| copy.is_primary && copy.card.doubt.is_none())
                && rank(&0) != rank(&1);
            self.loser = (0..2).min_by_key(rank).filter(|_| is_split && are_owners);
        }
        let have_compared = self.met_at.is_some_and(|at| world.now >= at + COMPARISON);
        for (node, history) in self.histories.iter_mut().enumerate() {
            let (own, theirs, machine) = (&copies[node], &copies[1 - node], &world.machines[node]);
            let is_away = !machine.runs() || !wires(node);
            history.cut_off.take_if(|(_, process)| !is_away || *process != machine.process);
            let is_long = |(since, _)| world.now > since + world.setup.dead + world.setup.warn;
            let is_idle = !own.is_primary;
            let has_lost = self.loser.map_or(is_idle && theirs.is_primary, |loser| loser == node);
            history.knows |= history.cut_off.is_some_and(is_long)
                || have_compared && is_split && has_lost && !has_image
                || have_compared && is_idle && own.card.stamp + 1 < theirs.card.stamp;
            // The peer has said that it has written nothing.
            history.knows &= !(have_met && theirs.card.state != CopyState::Ahead && !has_image);
        }
    }

    /// Checks a copy to which a client writes.
    pub(super) fn check(
        &self,
        rule: Rule,
        copies: &[SimDrbd; 2],
        node: usize,
    ) -> Result<(), String> {
        let (history, writes) = (self.histories[node], copies[node].card.writes);
        let is_blind = rule == Rule::AssumeDead || self.histories[1 - node].is_image;
        let is_split = is_blind && writes + copies[1 - node].card.unsent >= self.acknowledged;
        if writes == self.acknowledged || (is_split || history.is_image) && !history.knows {
            return Ok(());
        }
        let all = self.acknowledged;
        Err(format!("n{node} serves a copy with {writes} of {all} writes: {copies:?}, {self:?}"))
    }
}
