//! The switchover of a group with replicated files, which either completes or is cancelled (rule
//! 17).
//!
//! ```text
//!  Idle ──a reason to move──► Copying ──copied──► stop, copy the rest ──► Handed ──► Idle
//!   ▲                            │                                          │
//!   └─── after a pause ─── called off ◄── not copied ──┴── the rest was not ┘
//! ```
//!
//! The last step needs no message: if the rest was not copied, this node's copy is the newest one,
//! and the group can start nowhere else (rule 16).
use crate::effects::Effects;
use crate::groups::context::GroupContext;
use crate::id::{GroupId, JobId, NodeId};
use crate::io::replica::Integrity;
use crate::io::{Event, Output, Phase, StopReason};
use crate::mutation::{Mutation, on};
use crate::replicas::Replicas;
use crate::replicas::comparison::PlacementFacts;
use crate::time::{Duration, Instant};

/// The pause before a cancelled switchover is retried. It doubles up to six times.
const FIRST_PAUSE: Duration = Duration::from_millis(5_000);
/// The longest time that a shutdown copies files before it stops the group.
const SHUTDOWN: Duration = Duration::from_millis(45_000);
/// The least time that the next owner gets to learn that it has all files.
const SUCCESSOR: Duration = Duration::from_millis(500);

/// The progress of a switchover.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum SwitchoverStep {
    #[default]
    Idle,
    /// Files are copied to the target while the group runs.
    Copying { to: NodeId, job: JobId, issued: bool, since: Instant },
    /// The copy has ended; `all`: successfully.
    Copied { to: NodeId, all: bool },
    /// The group is stopping or stopped for the target.
    Handed { to: NodeId },
}

/// The switchover of one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Switchover {
    step: SwitchoverStep,
    /// The cancelled switchovers in a row.
    failures: u8,
    retry_at: Option<Instant>,
    /// Until then `--force` applies, and missing files are ignored.
    forced_until: Option<Instant>,
    /// An order was pending at the last turn.
    asked: bool,
}

/// Whether the files allow the owner to stop for a move.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum FilesVerdict {
    Allowed,
    NotYet,
    /// The copy has failed. An order for the move must be cancelled.
    Refused,
}

impl FilesVerdict {
    fn allowed_if(is_allowed: bool) -> FilesVerdict {
        if is_allowed { FilesVerdict::Allowed } else { FilesVerdict::NotYet }
    }
}

impl Replicas {
    /// Advances the switchover to `to`. `can_serve`: this node could keep serving the group.
    pub(crate) fn files_allow(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        to: NodeId,
        reason: StopReason,
        can_serve: bool,
        fx: &mut Effects,
    ) -> FilesVerdict {
        if !self.used.contains(id) || on(Mutation::HandsOverUncopied) {
            return FilesVerdict::Allowed;
        }
        if self.is_forced(cx, id) {
            return FilesVerdict::Allowed;
        }
        let me = cx.config.me;
        let lags_little = self.replica(id, to).is_none_or(|theirs| theirs.follows)
            || self.has_same_files(id, to, me);
        let is_intact = self.replica(id, to).is_none_or(|it| it.integrity == Integrity::Complete);
        let ending = reason == StopReason::Shutdown;
        if !ending && (reason == StopReason::Failing || !can_serve) {
            // Clients are not served here, so this is a takeover.
            return FilesVerdict::allowed_if(lags_little);
        }
        let Switchover { step, retry_at, .. } = self.copies(id).switchover;
        match step {
            SwitchoverStep::Copying { to: known, since, .. } if known == to => {
                FilesVerdict::allowed_if(ending && cx.now >= since + SHUTDOWN)
            }
            SwitchoverStep::Copied { to: known, all } if known == to && (all || ending) => {
                self.copies_mut(id).switchover.step = SwitchoverStep::Handed { to };
                FilesVerdict::Allowed
            }
            // Move even if the copy failed: the fault behind the move may also prevent copying.
            SwitchoverStep::Copied { to: known, .. }
                if known == to && reason != StopReason::HandOver && lags_little && is_intact =>
            {
                self.announce_copy(cx, id, |own| own.yields = true, fx);
                FilesVerdict::Allowed
            }
            SwitchoverStep::Copied { to: known, .. } if known == to => {
                self.refuse_switchover(cx, id, to, fx);
                FilesVerdict::Refused
            }
            _ if !ending && retry_at.is_some_and(|at| cx.now < at) => FilesVerdict::NotYet,
            _ => {
                let (job, since) = (fx.next_job(), cx.now);
                self.copies_mut(id).switchover.step =
                    SwitchoverStep::Copying { to, job, issued: false, since };
                self.announce_copy(cx, id, |own| own.copying = true, fx);
                FilesVerdict::NotYet
            }
        }
    }

    /// Ends any switchover, because there is no longer a reason to move the group.
    pub(crate) fn end_switchover(&mut self, cx: &GroupContext<'_>, id: GroupId, fx: &mut Effects) {
        if self.copies(id).switchover.step != SwitchoverStep::Idle {
            self.copies_mut(id).switchover.step = SwitchoverStep::Idle;
            self.announce_copy(cx, id, |own| own.copying = false, fx);
        }
    }

    /// Expires `--force`, ends a finished switchover, and updates this node's report.
    pub(super) fn watch_switchover(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        facts: PlacementFacts,
        fx: &mut Effects,
    ) {
        let (now, phase) = (cx.now, cx.groups.get(id).phase());
        let PlacementFacts { is_ordered: asked, is_wanted, .. } = facts;
        let owner = cx.config.others().find(|node| cx.is_running_at(id, *node));
        let switchover = &mut self.copies_mut(id).switchover;
        switchover.forced_until.take_if(|until| now >= *until);
        if !core::mem::replace(&mut switchover.asked, asked) && asked {
            // A new order is tried at once.
            switchover.retry_at = None;
        }
        if owner.is_some() {
            (switchover.step, switchover.failures) = (SwitchoverStep::Idle, 0);
        }
        let forces = switchover.forced_until.is_some() && is_wanted;
        let forced = self.is_forced(cx, id);
        let is_same =
            |node| cx.peers.is_present(node) && !cx.peers.has_candidate(node, cx.peers.dead(node));
        let has_peer = cx.config.others().any(is_same);
        self.announce_copy(
            cx,
            id,
            |own| {
                own.forces = forces;
                own.copying &= phase == Phase::Running;
                own.yields = match phase {
                    Phase::Starting | Phase::Running => forced,
                    // Keep yielding until this node has the new owner's files. A node that has
                    // been away or has restarted may have other ones.
                    _ => own.yields && !own.replica.follows && has_peer,
                };
            },
            fx,
        );
    }

    /// If the group was stopped for another node: until when this one does not claim it.
    pub(crate) fn successor_wait(&self, cx: &GroupContext<'_>, id: GroupId) -> Option<Instant> {
        let is_handed = matches!(self.copies(id).switchover.step, SwitchoverStep::Handed { .. });
        is_handed.then(|| cx.now + cx.config.warn.max(SUCCESSOR))
    }

    /// This node claims the group. Returns whether a switchover has thereby failed, because its
    /// target lacks files.
    pub(crate) fn note_claim(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        fx: &mut Effects,
    ) -> bool {
        let step = self.copies(id).switchover.step;
        self.end_switchover(cx, id, fx);
        self.set_forced(id, None);
        if let SwitchoverStep::Handed { to } = step
            && self.is_barred(id, to)
        {
            self.refuse_switchover(cx, id, to, fx);
            return true;
        }
        false
    }

    pub(crate) fn end_retry_pause(&mut self, id: GroupId) {
        self.copies_mut(id).switchover.retry_at = None;
    }

    /// Sets until when a move ignores missing files.
    pub(crate) fn set_forced(&mut self, id: GroupId, until: Option<Instant>) {
        self.copies_mut(id).switchover.forced_until = until;
    }

    /// Whether the owner is copying the group's files for a switchover.
    pub(crate) fn is_copying(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        cx.owner(id).and_then(|owner| self.announced(id, owner)).is_some_and(|it| it.copying)
    }

    /// Handles the result of [`Output::Copy`].
    pub(crate) fn copied(&mut self, id: GroupId, job: JobId, all: bool, fx: &mut Effects) {
        let step = &mut self.copies_mut(id).switchover.step;
        match *step {
            SwitchoverStep::Copying { to, job: known, .. } if known == job => {
                *step = SwitchoverStep::Copied { to, all }
            }
            _ => fx.counters_mut().outdated_reports += 1,
        }
    }

    /// The next copy job that was not output yet.
    pub(crate) fn poll_copy(&mut self) -> Option<Output> {
        for group in self.used.iter() {
            if let SwitchoverStep::Copying { to, job, issued, .. } =
                &mut self.copies_mut(group).switchover.step
                && !core::mem::replace(issued, true)
            {
                return Some(Output::Copy { group, to: *to, job: *job });
            }
        }
        None
    }

    pub(crate) fn switchover_deadline(&self, id: GroupId) -> Option<Instant> {
        let switchover = &self.copies(id).switchover;
        match switchover.step {
            SwitchoverStep::Copying { since, .. } => Some(since + SHUTDOWN),
            _ => switchover.retry_at,
        }
    }

    /// Whether `--force` was given here or on the target.
    fn is_forced(&self, cx: &GroupContext<'_>, id: GroupId) -> bool {
        let forces = |node| {
            cx.peers.is_prompt(node) && self.announced(id, node).is_some_and(|theirs| theirs.forces)
        };
        self.copies(id).switchover.forced_until.is_some() || cx.config.others().any(forces)
    }

    fn refuse_switchover(
        &mut self,
        cx: &GroupContext<'_>,
        id: GroupId,
        to: NodeId,
        fx: &mut Effects,
    ) {
        let now = cx.now;
        let switchover = &mut self.copies_mut(id).switchover;
        switchover.retry_at = Some(now + FIRST_PAUSE.times(1 << switchover.failures.min(6)));
        switchover.failures = switchover.failures.saturating_add(1);
        self.end_switchover(cx, id, fx);
        self.set_forced(id, None);
        self.announce_copy(cx, id, |own| own.refusals = own.refusals.wrapping_add(1), fx);
        fx.emit(Event::SwitchoverRefused(id, to));
    }
}
