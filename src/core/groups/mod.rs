//! This node's state of each group: its phase, claim and job. This part performs the transitions
//! and derives what must be saved and sent; `ownership` decides when they happen.
//!
//! ```text
//!             claim             lease              report
//!  Stopped ----------> Stopped -------> Starting ---------> Running
//!     ^      (no claim) (claim)            |                   |
//!     |                                    | lost, rival,      |
//!     |            report: stopped         v handed over       v
//!     +--------------------------------- Stopping <------------+
//!                                           | report: failed
//!                                           v
//!  Unknown --probe--> Stopped|Running    Blocked (or released, as configured)
//! ```
pub(crate) mod admin_stop;
pub(crate) mod context;
mod reset;

use crate::config::Config;
use crate::context::Context;
use crate::effects::Effects;
use crate::effects::watched::Saved;
use crate::groups::admin_stop::StopCounter;
use crate::groups::reset::MachineReset;
use crate::id::{GroupId, GroupSet, JobId, NodeId, Term};
use crate::io::{Event, Output, Phase, StopReason};
use crate::limits::GROUPS_MAX;
use crate::time::{Duration, Instant};
use crate::wire::GroupPart;
use core::hash::{Hash, Hasher};

/// The time after which a failed stop is retried.
const BLOCKED_RETRY: Duration = Duration::from_millis(30_000);

/// This node's claim to a group.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Claim {
    /// The sequence number of the first frame that carried the claim, or `None` if it has not been
    /// sent.
    pub(crate) number: Option<u64>,
    /// When the claim was made.
    pub(crate) since: Instant,
    /// Since when voters could have granted it.
    pub(crate) waits_since: Instant,
    pub(crate) term: Term,
}

/// A slow operation that the caller performs.
#[derive(Clone, Copy, Debug, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Job {
    id: JobId,
    pub(crate) kind: JobKind,
    /// Whether `poll` has returned the output for this job.
    issued: bool,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) enum JobKind {
    Probe,
    Start,
    /// A start of resources that are already running.
    Adopt,
    Stop(StopReason),
}

/// Whether the group was released although its stop failed, so that it may still run here.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum UncleanRelease {
    #[default]
    No,
    Yes,
    AtShutdown,
}

/// The state of one group on this node.
#[derive(Clone, Copy, Debug, Default, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct Group {
    phase: Phase,
    job: Option<Job>,
    claim: Option<Claim>,
    /// The highest term known.
    term: Term,
    unclean: UncleanRelease,
    stops: Saved<StopCounter>,
    /// Whether the group's addresses need to be announced again.
    announce: bool,
    /// The other owner, while there are two.
    rival: Option<NodeId>,
    last_owner: Option<NodeId>,
    /// Since when no node claims it.
    free_since: Option<Instant>,
    /// No new claim is made before this time.
    back_off_until: Option<Instant>,
    /// When a failed stop is retried.
    retry_at: Option<Instant>,
    /// Until the first probe ends: the term and the lease end of the predecessor's ownership.
    adoptable: Option<(Term, Instant)>,
    /// The predecessor ended during a start, so the group cannot be adopted.
    half_started: bool,
    /// It was reported that no node can run it.
    reported_no_node: bool,
    reset: MachineReset,
}

impl Group {
    pub(crate) fn phase(&self) -> Phase {
        self.phase
    }

    pub(crate) fn job(&self) -> Option<Job> {
        self.job
    }

    pub(crate) fn claim(&self) -> Option<Claim> {
        self.claim
    }

    pub(crate) fn term(&self) -> Term {
        self.term
    }

    pub(crate) fn stops(&self) -> StopCounter {
        self.stops.get()
    }

    pub(crate) fn last_owner(&self) -> Option<NodeId> {
        self.last_owner
    }

    pub(crate) fn free_since(&self) -> Option<Instant> {
        self.free_since
    }

    pub(crate) fn back_off_until(&self) -> Option<Instant> {
        self.back_off_until
    }

    pub(crate) fn retry_at(&self) -> Option<Instant> {
        self.retry_at
    }

    pub(crate) fn adoptable(&self) -> Option<(Term, Instant)> {
        self.adoptable
    }

    pub(crate) fn has_reported_no_node(&self) -> bool {
        self.reported_no_node
    }

    pub(crate) fn must_reset_now(&self) -> bool {
        self.reset.is_immediate()
    }

    /// Whether it is starting or running here.
    pub(crate) fn is_up(&self) -> bool {
        matches!(self.phase, Phase::Starting | Phase::Running)
    }

    /// The term of this node's claim; the lowest term without one.
    pub(crate) fn own_term(&self) -> Term {
        self.claim.map_or(Term::default(), |claim| claim.term)
    }

    /// Whether it was released although its stop failed.
    pub(crate) fn is_left_running(&self) -> bool {
        self.unclean != UncleanRelease::No
    }

    /// Whether it was released during shutdown although its stop failed.
    pub(crate) fn is_abandoned(&self) -> bool {
        self.unclean == UncleanRelease::AtShutdown
    }
}

/// The state of all groups on this node.
#[derive(Clone, Default)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(crate) struct GroupTable {
    groups: [Group; GROUPS_MAX],
}

impl GroupTable {
    pub(crate) fn get(&self, id: GroupId) -> &Group {
        &self.groups[id.index()]
    }

    /// The configured groups that satisfy `test`.
    pub(crate) fn select(&self, config: &Config, test: impl Fn(&Group) -> bool) -> GroupSet {
        config.group_ids().filter(|id| test(self.get(*id))).fold(GroupSet::EMPTY, GroupSet::with)
    }

    /// Applies a transition. A new phase or claim is sent at once. It is also saved, except during
    /// a stop: the memory shows the group as owned until its release.
    fn transition(&mut self, id: GroupId, fx: &mut Effects, change: impl FnOnce(&mut Group)) {
        let group = &mut self.groups[id.index()];
        let visible = |group: &Group| (group.phase, group.claim.map(|claim| claim.term));
        let before = visible(group);
        change(group);
        let has_changed = visible(group) != before;
        fx.send_if(has_changed);
        fx.save_if(has_changed && !matches!(group.phase, Phase::Stopping | Phase::Blocked));
    }

    pub(crate) fn add_claim(&mut self, id: GroupId, term: Term, now: Instant, fx: &mut Effects) {
        self.transition(id, fx, |group| {
            group.claim = Some(Claim { number: None, since: now, waits_since: now, term });
            (group.term, group.free_since) = (term, None);
        });
    }

    pub(crate) fn withdraw_claim(&mut self, id: GroupId, fx: &mut Effects) {
        if self.get(id).claim.is_some() {
            fx.emit(Event::ClaimWithdrawn(id));
        }
        self.transition(id, fx, |group| group.claim = None);
    }

    /// Restarts the time that the claim waits for its votes.
    pub(crate) fn prolong_claim(&mut self, id: GroupId, now: Instant) {
        if let Some(claim) = &mut self.groups[id.index()].claim {
            claim.waits_since = now;
        }
    }

    /// Changes the term of this node's claim.
    pub(crate) fn set_term(&mut self, id: GroupId, term: Term, fx: &mut Effects) {
        self.transition(id, fx, |group| {
            group.term = term;
            group.claim = group.claim.map(|claim| Claim { term, ..claim });
        });
    }

    /// Gives the claims that were not sent yet the number of the next frame (rule 2).
    pub(crate) fn number_claims(&mut self, sequence: u64) {
        for claim in self.groups.iter_mut().filter_map(|group| group.claim.as_mut()) {
            claim.number.get_or_insert(sequence);
        }
    }

    /// Begins a job, and enters its phase. The result of an earlier job will be ignored.
    pub(crate) fn begin_job(
        &mut self,
        cx: &Context<'_>,
        id: GroupId,
        kind: JobKind,
        fx: &mut Effects,
    ) {
        let job = Job { id: fx.next_job(), kind, issued: false };
        self.transition(id, fx, |group| {
            group.job = Some(job);
            group.phase = match kind {
                JobKind::Probe => Phase::Unknown,
                JobKind::Start => Phase::Starting,
                JobKind::Adopt => Phase::Running,
                JobKind::Stop(_) => Phase::Stopping,
            };
            if group.is_up() {
                group.last_owner = Some(cx.config.me);
            }
        });
    }

    /// Ends a job and returns its kind, unless it has been replaced.
    pub(crate) fn end_job(&mut self, id: GroupId, job: JobId) -> Option<JobKind> {
        self.groups[id.index()].job.take_if(|known| known.id == job).map(|job| job.kind)
    }

    /// The next job of a wanted kind that was not output yet.
    pub(crate) fn poll_job(
        &mut self,
        cx: &Context<'_>,
        wanted: impl Fn(JobKind) -> bool,
    ) -> Option<Output> {
        for id in cx.config.group_ids() {
            if let Some(job) = &mut self.groups[id.index()].job
                && !job.issued
                && wanted(job.kind)
            {
                job.issued = true;
                return Some(match job.kind {
                    JobKind::Probe => Output::Probe { group: id, job: job.id },
                    JobKind::Start | JobKind::Adopt => Output::Start { group: id, job: job.id },
                    JobKind::Stop(_) => Output::Stop { group: id, job: job.id },
                });
            }
        }
        None
    }

    pub(crate) fn set_running(&mut self, id: GroupId, fx: &mut Effects) {
        self.transition(id, fx, |group| group.phase = Phase::Running);
        self.forget_failed_stop(id);
        fx.emit(Event::Running(id, self.get(id).own_term()));
    }

    /// Releases the group. Returns whether this node had claimed it.
    pub(crate) fn set_stopped(&mut self, id: GroupId, now: Instant, fx: &mut Effects) -> bool {
        let was_claimed = self.get(id).claim.is_some();
        self.transition(id, fx, |group| {
            (group.phase, group.claim, group.rival) = (Phase::Stopped, None, None);
            group.free_since = Some(now);
            group.reset.note_stopped();
        });
        was_claimed
    }

    /// Keeps the group after a failed stop.
    pub(crate) fn set_blocked(&mut self, cx: &Context<'_>, id: GroupId, fx: &mut Effects) {
        self.transition(id, fx, |group| {
            group.phase = Phase::Blocked;
            group.retry_at = Some(cx.now + BLOCKED_RETRY);
            group.reset.note_failed_stop(cx.config.stop_failure);
        });
    }

    /// Notes that the group is released although its stop has failed.
    pub(crate) fn leave_running(&mut self, id: GroupId, at_shutdown: bool) {
        self.groups[id.index()].unclean =
            if at_shutdown { UncleanRelease::AtShutdown } else { UncleanRelease::Yes };
    }

    pub(crate) fn forget_failed_stop(&mut self, id: GroupId) {
        self.groups[id.index()].unclean = UncleanRelease::No;
    }

    pub(crate) fn retry_stop_now(&mut self, id: GroupId, now: Instant) {
        let group = &mut self.groups[id.index()];
        if group.phase == Phase::Blocked {
            group.retry_at = Some(now);
        }
    }

    /// Returns true once when the retry of a failed stop becomes due.
    pub(crate) fn take_due_retry(&mut self, id: GroupId, now: Instant) -> bool {
        self.groups[id.index()].retry_at.take_if(|at| now >= *at).is_some()
    }

    pub(crate) fn set_back_off(&mut self, id: GroupId, until: Option<Instant>) {
        self.groups[id.index()].back_off_until = until;
    }

    pub(crate) fn expire_back_off(&mut self, id: GroupId, now: Instant) {
        self.groups[id.index()].back_off_until.take_if(|until| now >= *until);
    }

    /// Takes the term and the claim from a peer's newest frame.
    pub(crate) fn note_peer(&mut self, id: GroupId, node: NodeId, theirs: &GroupPart) {
        let group = &mut self.groups[id.index()];
        group.term = group.term.max(theirs.term);
        if theirs.claim.is_some() {
            (group.last_owner, group.free_since) = (Some(node), None);
        }
    }

    /// Records whether any node claims the group.
    pub(crate) fn note_claimed(&mut self, id: GroupId, is_claimed: bool, now: Instant) {
        let group = &mut self.groups[id.index()];
        group.free_since = (!is_claimed).then_some(group.free_since.unwrap_or(now));
        group.reported_no_node &= !is_claimed;
    }

    /// The group could not be claimed until now, so the best node gets the first turn again.
    pub(crate) fn restart_turns(&mut self, id: GroupId, now: Instant) {
        let group = &mut self.groups[id.index()];
        group.free_since = group.free_since.map(|_| now);
    }

    pub(crate) fn report_no_node(&mut self, id: GroupId, fx: &mut Effects) {
        self.groups[id.index()].reported_no_node = true;
        fx.emit(Event::NobodyAble(id));
    }

    /// Records the group's second owner, if any. Returns whether that is a change.
    pub(crate) fn set_rival(&mut self, id: GroupId, rival: Option<NodeId>) -> bool {
        core::mem::replace(&mut self.groups[id.index()].rival, rival) != rival
    }

    /// Announces the group's addresses again.
    pub(crate) fn announce(&mut self, id: GroupId) {
        self.groups[id.index()].announce = true;
    }

    /// Announces the addresses of all running groups again.
    pub(crate) fn announce_all(&mut self) {
        for group in &mut self.groups {
            group.announce |= group.phase == Phase::Running;
        }
    }

    /// Returns the next pending announcement of a group's addresses.
    pub(crate) fn poll_announcement(&mut self, cx: &Context<'_>) -> Option<Output> {
        let group = cx.config.group_ids().find(|group| self.groups[group.index()].announce)?;
        self.groups[group.index()].announce = false;
        Some(Output::Announce { group })
    }

    /// Requests one reset each time that it becomes due.
    pub(crate) fn watch_reset(&mut self, id: GroupId, is_due: bool, fx: &mut Effects) {
        if self.groups[id.index()].reset.watch(is_due) {
            fx.emit(Event::Reset(id));
        }
    }

    pub(crate) fn poll_reset(&mut self, cx: &Context<'_>) -> Option<GroupId> {
        cx.config.group_ids().find(|id| self.groups[id.index()].reset.poll())
    }

    /// Restores the term. `held`: the predecessor owned the group, with a lease until then.
    pub(crate) fn restore_ownership(&mut self, id: GroupId, term: Term, held: Option<Instant>) {
        let group = &mut self.groups[id.index()];
        (group.term, group.adoptable) = (term, held.map(|held| (term, held)));
    }

    pub(crate) fn set_half_started(&mut self, id: GroupId) {
        self.groups[id.index()].half_started = true;
    }

    /// Takes the predecessor's ownership. A half-started group has none, because its probe may
    /// succeed before all its resources run.
    pub(crate) fn take_adoptable(&mut self, id: GroupId) -> Option<(Term, Instant)> {
        let group = &mut self.groups[id.index()];
        let is_half_started = core::mem::take(&mut group.half_started);
        group.adoptable.take().filter(|_| !is_half_started)
    }

    /// Checks the invariants between two inputs, in debug builds. No input can break them.
    pub(crate) fn check_invariants(&self, id: GroupId, sent: u64) {
        let group = &self.groups[id.index()];
        debug_assert!(
            !group.is_up() || group.claim.is_some(),
            "group {id:?} is up without a claim: no frame announces its owner"
        );
        let working = matches!(group.phase, Phase::Unknown | Phase::Starting | Phase::Stopping);
        debug_assert!(
            !working || group.job.is_some(),
            "group {id:?} is waiting for a job that was never requested"
        );
        if let Some(claim) = group.claim {
            debug_assert!(
                claim.term <= group.term,
                "group {id:?} is claimed with an unknown term, which could be reused (rule 12)"
            );
            debug_assert!(
                claim.number.is_none_or(|number| number <= sent),
                "the claim of group {id:?} has the number of a frame that was not sent (rule 2)"
            );
        }
    }

    pub(crate) fn identify(&self, config: &Config, hasher: &mut impl Hasher) {
        for group in config.group_ids().map(|id| self.groups[id.index()]) {
            let job = group.job.map(|job| Job { id: JobId(0), ..job });
            Group { job, unclean: UncleanRelease::No, ..group }.hash(hasher);
        }
    }
}

#[cfg(test)]
mod tests;
