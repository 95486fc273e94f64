//! The record of the longest lease that may still be valid. A voter without saved state waits that
//! long before it votes.
//!
//! Such a voter may have been configured with shorter leases since its last vote. So each node
//! records on disk, for each group, the longest lease that was ever configured or claimed, and
//! **grants nothing longer than its record** or [`blackout`](crate::Settings::blackout). A witness
//! has no disk, so every frame carries the longest lease that its sender knows.
//!
//! The record shrinks only after all nodes have shown the same new configuration for the length of
//! the longest lease.
use crate::config::Config;
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, JobId, NodeId, NodeSet};
use crate::limits::GROUPS_MAX;
use crate::mutation::{Mutation, on};
use crate::quorum::VoteTable;
use crate::time::{Duration, Instant};
use crate::wire::Header;

/// The longest leases that may still run, by group.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct LongestLeases {
    /// The record at start-up.
    recalled: [Duration; GROUPS_MAX],
    /// The longest known lease of each group.
    longest: [Duration; GROUPS_MAX],
    /// The longest lease received or configured since this node started, or since all nodes agreed
    /// on the configuration.
    recent: [Duration; GROUPS_MAX],
    /// The record on disk.
    on_disk: [Duration; GROUPS_MAX],
    /// The record is from the present configuration, and will not shrink.
    settled: bool,
    /// The nodes whose latest frame reported the same configuration as ours.
    agreeing: NodeSet,
    /// Since when all nodes have shown our configuration.
    agreed_since: Option<Instant>,
    /// The write under way: its job and its contents.
    writing: Option<(JobId, [Duration; GROUPS_MAX])>,
    /// The record must be written.
    due: bool,
    /// The first input has come, so any earlier record has been restored.
    pub(super) is_restored: bool,
}

impl LongestLeases {
    pub(super) fn new(config: &Config) -> LongestLeases {
        let mut own = [Duration::ZERO; GROUPS_MAX];
        config.group_ids().for_each(|id| own[id.index()] = config.lease(id));
        LongestLeases {
            recalled: [Duration::ZERO; GROUPS_MAX],
            longest: own,
            recent: own,
            on_disk: own,
            settled: true,
            agreeing: NodeSet::EMPTY,
            agreed_since: None,
            writing: None,
            due: false,
            is_restored: false,
        }
    }
}

impl VoteTable {
    /// Restores the record. `settled`: it is from the present configuration.
    pub(crate) fn recall_leases(
        &mut self,
        cx: &GroupContext<'_>,
        on_disk: &[Duration; GROUPS_MAX],
        settled: bool,
    ) {
        if on(Mutation::ForgetsLeases) {
            return;
        }
        self.leases.settled = settled;
        for id in cx.config.group_ids() {
            let on_disk = on_disk.get(id.index()).copied().unwrap_or_default();
            let longest = on_disk.max(cx.config.lease(id));
            self.leases.recalled[id.index()] = on_disk;
            self.leases.longest[id.index()] = longest;
            self.leases.on_disk[id.index()] = longest;
        }
    }

    /// Inputs have begun, so no record will be restored any more.
    pub(crate) fn end_recall(&mut self) {
        self.leases.is_restored = true;
    }

    pub(crate) fn longest_lease(&self, group: GroupId) -> Duration {
        self.leases.longest[group.index()]
    }

    pub(crate) fn leases_settled(&self) -> bool {
        self.leases.settled
    }

    /// The longest lease of any group, as frames carry it for witnesses.
    pub(crate) fn longest_lease_millis(&self, cx: &GroupContext<'_>) -> u32 {
        if !cx.config.rule.counts_majority() || on(Mutation::ForgetsLeases) {
            return 0;
        }
        let longest = self.leases.longest.iter().copied().max().unwrap_or_default();
        u32::try_from(longest.micros().div_ceil(1000)).unwrap_or(u32::MAX)
    }

    /// The longest lease for `group` that this node may have granted before losing its saved state.
    pub(super) fn recalled_lease(&self, group: GroupId) -> Duration {
        self.leases.recalled[group.index()]
    }

    /// Notes a claim's lease, and returns whether it may be granted. A longer one must be written
    /// to disk first.
    pub(super) fn record_lease(
        &mut self,
        cx: &GroupContext<'_>,
        group: GroupId,
        lease: Duration,
    ) -> bool {
        if !cx.config.rule.counts_majority() || on(Mutation::ForgetsLeases) {
            return true;
        }
        let place = group.index();
        self.leases.longest[place] = self.leases.longest[place].max(lease);
        self.leases.recent[place] = self.leases.recent[place].max(lease);
        if lease <= self.leases.on_disk[place].max(cx.config.blackout) {
            return true;
        }
        self.leases.due = true;
        false
    }

    /// Notes whether a frame shows our configuration.
    pub(crate) fn watch_agreement(&mut self, cx: &GroupContext<'_>, header: &Header) {
        let agrees = cx.peers.get(header.node).body().digest == cx.config.digest;
        self.leases.agreeing.set(header.node, agrees);
    }

    /// Shrinks the record when that is safe.
    pub(crate) fn watch_leases(&mut self, cx: &GroupContext<'_>) {
        if self.leases.settled || !cx.config.rule.counts_majority() {
            return;
        }
        let agrees = |node: NodeId| self.leases.agreeing.contains(node);
        if !cx.config.others().all(agrees) {
            self.leases.agreed_since = None;
            return;
        }
        if self.leases.agreed_since.is_none() {
            self.leases.agreed_since = Some(cx.now);
            for id in cx.config.group_ids() {
                self.leases.recent[id.index()] = cx.config.lease(id);
            }
        }
        let blind = cx.config.group_ids().any(|id| self.is_blind(cx, id));
        if !blind && self.old_leases_end(cx).is_some_and(|end| cx.now >= end) {
            self.leases.settled = true;
            self.leases.longest = self.leases.recent;
            self.leases.due = true;
        }
    }

    /// When every lease of an earlier configuration has expired.
    pub(crate) fn old_leases_end(&self, cx: &GroupContext<'_>) -> Option<Instant> {
        let since = self.leases.agreed_since.filter(|_| !self.leases.settled)?;
        let longest = self.leases.longest.iter().copied().max().unwrap_or_default();
        // Allow for 1 % drift of two clocks, and for a claim in transit.
        Some(since + longest + longest.ratio(2, 98) + cx.config.dead)
    }

    /// The job for a write of the record, if one is due.
    pub(crate) fn poll_record(&mut self, fx: &mut Effects) -> Option<JobId> {
        if self.leases.writing.is_some() || !core::mem::take(&mut self.leases.due) {
            return None;
        }
        let number = fx.next_job();
        // A shorter record counts at once, because it may be on disk before the job is reported.
        for (on_disk, longest) in self.leases.on_disk.iter_mut().zip(self.leases.longest) {
            *on_disk = (*on_disk).min(longest);
        }
        self.leases.writing = Some((number, self.leases.longest));
        Some(number)
    }

    pub(crate) fn record_written(&mut self, number: JobId, fx: &mut Effects) {
        let Some((_, on_disk)) = self.leases.writing.filter(|writing| writing.0 == number) else {
            fx.counters_mut().outdated_reports += 1;
            return;
        };
        self.leases.writing = None;
        self.leases.on_disk = on_disk;
        let longer = |(longest, on_disk): (&Duration, &Duration)| longest > on_disk;
        self.leases.due |= self.leases.longest.iter().zip(&on_disk).any(longer);
    }
}
