//! The expiry of leases, on the owner.
//!
//! Under `majority` a lease ends when too few of its votes remain ([`VoteTable::lease_until`]).
//! [`VoteTable::keeps`] turns false one stop budget earlier, and `decide_up` in `ownership` then
//! stops the group. The voter's side is [`VoteTable::binding`].
use crate::config::{Config, Rule};
use crate::groups::context::GroupContext;
use crate::id::GroupId;
use crate::io::Phase;
use crate::limits::VOTERS_MAX;
use crate::mutation::{Mutation, on};
use crate::quorum::VoteTable;
use crate::time::{Duration, Instant};

impl VoteTable {
    /// Whether this node may keep running the group.
    pub(crate) fn keeps(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        match cx.config.rule {
            // Only the node's own vote is needed. Under `assume-dead`, a stall as long as `dead`
            // invalidates that vote.
            Rule::AssumeDead | Rule::Fencing => self.has_own_vote(cx, id),
            // The stop must finish before the lease expires.
            Rule::Majority => {
                let budget = cx.config.stop_budget(id);
                let budget = if on(Mutation::NoStopBudget) { Duration::ZERO } else { budget };
                let stopped = cx.now + budget;
                self.lease_until(cx, id).is_some_and(|end| stopped < end)
            }
        }
    }

    /// When the lease ends unless votes are renewed; possibly in the past. `None` without a
    /// majority, or if the rule has no leases.
    pub(crate) fn lease_until(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<Instant> {
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => None,
            Rule::Majority => self.majority_until(cx, id),
        }
    }

    /// When the votes of a majority, including our own, expire.
    fn majority_until(&self, cx: &GroupContext<'_>, group: GroupId) -> Option<Instant> {
        let state = &self.ballots[group.index()];
        if cx.groups.get(group).claim().is_none() || !self.has_own_vote(cx, group) {
            return None;
        }
        let mut votes = state.votes;
        if on(Mutation::WitnessTwice)
            && let (Some(vote), Some(free)) = (votes.last().copied(), votes.get_mut(VOTERS_MAX - 2))
        {
            *free = vote;
        }
        votes.sort_unstable_by(|one, other| other.cmp(one));
        // Our own vote does not expire, so the earliest of the other needed votes decides.
        let weakest = votes.get(cx.config.others_needed().saturating_sub(1));
        weakest.copied().flatten().max(state.inherited)
    }

    pub(crate) fn lease_left(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<Duration> {
        match cx.config.rule {
            Rule::AssumeDead | Rule::Fencing => self.keeps(cx, id).then_some(cx.config.dead),
            Rule::Majority => self.lease_until(cx, id).map(|end| end.since(cx.now)),
        }
    }

    /// Until when the group may run here without a renewal. `None`: it may not run.
    pub(crate) fn vouched_until(&self, cx: &GroupContext<'_>, group: GroupId) -> Option<Instant> {
        let state = cx.groups.get(group);
        let runs = state.is_up() || state.phase() == Phase::Stopping;
        let own_vote = cx.now + cx.config.dead;
        match cx.config.rule {
            Rule::Majority => {
                let more = on(Mutation::VouchesLonger).then_some(cx.config.dead);
                let lease = self.lease_until(cx, group).filter(|_| runs);
                let lease = lease.map(|end| end + more.unwrap_or_default());
                // Until the probe ends, only the predecessor's lease counts.
                state.adoptable().map(|(_, held)| held).or(lease)
            }
            // The node's own vote lasts until `dead` after the engine loop's last iteration.
            Rule::AssumeDead | Rule::Fencing => match state.adoptable() {
                // The probe may outlast the predecessor's lease. The peer waits for it, so a group
                // that will be adopted is kept.
                Some((term, held)) => {
                    let ours = term >= state.term() && self.own_vote_is_free(cx, group);
                    Some(if ours { own_vote } else { held })
                }
                None => (state.claim().is_some() && runs).then_some(own_vote),
            },
        }
    }

    /// Continues the predecessor's lease, which ends at `held`.
    pub(crate) fn inherit_lease(&mut self, cx: &GroupContext<'_>, id: GroupId, held: Instant) {
        // Cap the inherited lease at our own: our claim binds the voters only for that long.
        let whole = cx.now + cx.config.counted(id);
        let end = if on(Mutation::AdoptsAfresh) { whole } else { held.min(whole) };
        self.ballots[id.index()].inherited = cx.config.rule.counts_majority().then_some(end);
    }
}

/// When a group must be stopped if its lease ends at `end`. The remaining time is for the reset and
/// the watchdog.
pub(crate) fn stop_deadline(config: &Config, id: GroupId, end: Instant) -> Option<Instant> {
    let stop = config.groups.get(id.index())?.stop_budget;
    config.rule.counts_majority().then(|| end - (config.stop_budget(id) - stop))
}
