//! The watchdog and the reset: how this machine ends what it cannot stop before its lease is over.
use super::cluster::Cluster;
use super::id::GroupId;
use super::io::{Event, Phase, Watchdog};
use super::mutation::{Mutation, on};
use super::time::{Duration, Instant};

impl Cluster {
    /// Whether this machine must be reset because `group` cannot be stopped in time: when.
    pub(super) fn reset_due(&self, group: GroupId) -> Option<Instant> {
        let state = &self.groups[group.index()];
        if state.phase == Phase::Stopped || state.phase == Phase::Unknown {
            return None;
        }
        if state.reset_now {
            return Some(self.now);
        }
        if !self.config.resets(group) {
            return None;
        }
        self.config.reset_at(group, self.lease_until(group)?)
    }

    /// When everything of `group` must have ended if its lease is not renewed: what is left then is
    /// this machine's reset to end, or its watchdog. `None`: no lease ends it.
    pub fn stopped_until(&self, group: GroupId) -> Option<Instant> {
        self.must_end(group, self.vouched_until(group)?)
    }

    /// The same for a lease that an earlier engine had, and that ends at `end`.
    pub fn must_end(&self, group: GroupId, end: Instant) -> Option<Instant> {
        if !self.config.rule.counts_majority() {
            return None;
        }
        let stop = self.config.groups.get(group.index())?.stop_budget;
        Some(end - (self.config.stop_budget(group) - stop))
    }

    /// Resets this machine once for each stop that does not make it.
    pub(super) fn watch_reset(&mut self, group: GroupId) {
        let due = self.reset_due(group).is_some_and(|at| self.now >= at);
        let state = &mut self.groups[group.index()];
        let told = core::mem::replace(&mut state.reset_told, due);
        if due && !told {
            state.reset_unissued = true;
            self.events.push(Event::Reset(group));
        }
    }

    /// Whether the watchdog may be petted: no lease of what is not stopped ends within its timeout.
    pub(super) fn may_pet(&self) -> bool {
        let Some(timeout) = self.config.watchdog else { return false };
        let timeout = if on(Mutation::PetsToTheEnd) { Duration::ZERO } else { timeout };
        let stopped = |id: GroupId| self.groups[id.index()].phase == Phase::Stopped;
        self.config.group_ids().all(|id| stopped(id) || self.outlasts_watchdog(id, timeout))
    }

    /// What the watchdog is to be told now.
    pub(super) fn watchdog(&mut self) -> Option<Watchdog> {
        for id in self.config.group_ids() {
            if core::mem::take(&mut self.groups[id.index()].reset_unissued) {
                return Some(Watchdog::Reset(id));
            }
        }
        let pet = core::mem::take(&mut self.outbox.pet);
        (pet && self.may_pet()).then_some(Watchdog::Pet)
    }
}
