//! The watchdog and the reset, which end a group that cannot be stopped before its lease expires.
use crate::config::Rule;
use crate::groups::context::GroupContext;
use crate::id::GroupId;
use crate::io::Phase;
use crate::mutation::{Mutation, on};
use crate::quorum::VoteTable;
use crate::time::{Duration, Instant};

impl VoteTable {
    /// When this machine must be reset if the group is not stopped by then.
    pub(crate) fn reset_due(&self, cx: &GroupContext<'_>, group: GroupId) -> Option<Instant> {
        let state = cx.groups.get(group);
        if state.phase() == Phase::Stopped || state.phase() == Phase::Unknown {
            return None;
        }
        if state.must_reset_now() {
            return Some(cx.now);
        }
        if !cx.config.resets(group) {
            return None;
        }
        cx.config.reset_at(group, self.lease_until(cx, group)?)
    }

    /// Whether the watchdog may be petted: every group is stopped, or its lease outlasts the
    /// timeout.
    pub(crate) fn may_pet(&self, cx: &GroupContext<'_>) -> bool {
        let Some(timeout) = cx.config.watchdog else { return false };
        let timeout = if on(Mutation::PetsToTheEnd) { Duration::ZERO } else { timeout };
        let stopped = |id: GroupId| cx.groups.get(id).phase() == Phase::Stopped;
        cx.config.group_ids().all(|id| stopped(id) || self.outlasts_watchdog(cx, id, timeout))
    }

    fn outlasts_watchdog(&self, cx: &GroupContext<'_>, id: GroupId, timeout: Duration) -> bool {
        let group = cx.groups.get(id);
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => !group.must_reset_now(),
            Rule::Majority => {
                let adopted = || group.adoptable().map(|(_, held)| held);
                let unknown = group.phase() == Phase::Unknown;
                let end = if unknown { adopted() } else { self.lease_until(cx, id) };
                end.is_some_and(|end| cx.now + timeout <= end)
            }
        }
    }

    /// Whether a start must wait for renewed votes, because the watchdog would fire only after the
    /// lease.
    pub(crate) fn is_lease_too_short(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let ends_within =
            |timeout| self.lease_until(cx, id).is_none_or(|end| end < cx.now + timeout);
        cx.config.rule.counts_majority() && cx.config.watchdog.is_some_and(ends_within)
    }
}
