//! The switchover of a group that has files: it completes, or does not happen (rule 17).
//!
//! ```text
//!  Idle ──a reason to move──► Copying ──copied──► stop, copy the rest ──► Handed ──► Idle
//!   ▲                            │                                          │
//!   └─── after a pause ─── called off ◄── not copied ──┴── the rest was not ┘
//! ```
//!
//! The last step needs no message: if the rest was not copied, this node's copy is the newest one,
//! and the group can start nowhere else (rule 16).
use super::cluster::Cluster;
use super::command::FORCED;
use super::id::{GroupId, JobId, NodeId};
use super::io::{Event, Output, Phase, StopReason};
use super::mutation::{Mutation, on};
use super::replica::Integrity;
use super::time::{Duration, Instant};

/// Before a switchover that was called off is tried again; it doubles each time, six times at most.
const FIRST_PAUSE: Duration = Duration::from_millis(5_000);
/// A shutdown copies files for so long at most before it stops the group.
const SHUTDOWN: Duration = Duration::from_millis(45_000);
/// The next owner is waited for at least so long: it has to hear that it has all the files.
const SUCCESSOR: Duration = Duration::from_millis(500);

/// How far a switchover is.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
enum SwitchoverStep {
    #[default]
    Idle,
    /// Files are copied to this node while the group runs.
    Copying { to: NodeId, job: JobId, issued: bool, since: Instant },
    /// That has ended: well, or not.
    Copied { to: NodeId, all: bool },
    /// The group is being stopped, or was, for this node.
    Handed { to: NodeId },
}

/// The switchover of one group.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Hash)]
#[cfg_attr(feature = "_record", derive(serde::Serialize, serde::Deserialize))]
pub(super) struct Switchover {
    step: SwitchoverStep,
    /// So many were called off in a row, and none begins before then.
    failures: u8,
    retry_at: Option<Instant>,
    /// Until then files do not count: a person has said so.
    forced_until: Option<Instant>,
    /// An order was pending at the last turn.
    asked: bool,
}

impl Switchover {
    /// Files count again.
    pub(super) fn unforce(&mut self) {
        self.forced_until = None;
    }

    /// When something changes by itself.
    pub(super) fn deadline(&self) -> Option<Instant> {
        match self.step {
            SwitchoverStep::Copying { since, .. } => Some(since + SHUTDOWN),
            _ => self.retry_at,
        }
    }
}

impl Cluster {
    /// Whether the group, which runs here, may be stopped now so that `to` gets it.
    pub(super) fn files_allow(&mut self, id: GroupId, to: NodeId, reason: StopReason) -> bool {
        if !self.replicas.used.contains(id) || on(Mutation::HandsOverUncopied) {
            return true;
        }
        if self.is_forced(id) {
            return true;
        }
        let me = self.config.me;
        let lags_little = self.replica(id, to).is_none_or(|theirs| theirs.follows)
            || self.has_same_files(id, to, me);
        let is_intact = self.replica(id, to).is_none_or(|it| it.integrity == Integrity::Complete);
        let ending = reason == StopReason::Shutdown;
        if !ending && (reason == StopReason::Failing || self.score(id) == 0) {
            // Clients get nothing here: this is a takeover.
            return lags_little;
        }
        let Switchover { step, retry_at, .. } = self.copies(id).switchover;
        match step {
            SwitchoverStep::Copying { to: known, since, .. } if known == to => {
                ending && self.now >= since + SHUTDOWN
            }
            SwitchoverStep::Copied { to: known, all } if known == to && (all || ending) => {
                self.copies_mut(id).switchover.step = SwitchoverStep::Handed { to };
                true
            }
            // Whatever keeps the clients away keeps the files here, too.
            SwitchoverStep::Copied { to: known, .. }
                if known == to && reason != StopReason::HandOver && lags_little && is_intact =>
            {
                self.announce_copy(id, |own| own.yields = true);
                true
            }
            SwitchoverStep::Copied { to: known, .. } if known == to => {
                self.refuse_switchover(id, to);
                false
            }
            _ if !ending && retry_at.is_some_and(|at| self.now < at) => false,
            _ => {
                let (job, since) = (self.jobs.next(), self.now);
                self.copies_mut(id).switchover.step =
                    SwitchoverStep::Copying { to, job, issued: false, since };
                self.announce_copy(id, |own| own.copying = true);
                false
            }
        }
    }

    /// There is no reason to move the group, or not any more.
    pub(super) fn stays(&mut self, id: GroupId) {
        if self.copies(id).switchover.step != SwitchoverStep::Idle {
            self.copies_mut(id).switchover.step = SwitchoverStep::Idle;
            self.announce_copy(id, |own| own.copying = false);
        }
    }

    /// One step of what ends by itself.
    pub(super) fn watch_switchover(&mut self, id: GroupId) {
        let (now, phase) = (self.now, self.groups[id.index()].phase);
        let asked = self.ordered_targets(id).next().is_some();
        let is_wanted = self.placement(id).order.is_some_and(|order| order.to == self.config.me);
        let owner = self.config.others().find(|node| self.is_running_at(id, *node));
        let switchover = &mut self.copies_mut(id).switchover;
        switchover.forced_until.take_if(|until| now >= *until);
        if !core::mem::replace(&mut switchover.asked, asked) && asked {
            // A person is not kept waiting.
            switchover.retry_at = None;
        }
        if owner.is_some() {
            (switchover.step, switchover.failures) = (SwitchoverStep::Idle, 0);
        }
        let forces = switchover.forced_until.is_some() && is_wanted;
        let forced = self.is_forced(id);
        self.announce_copy(id, |own| {
            own.forces = forces;
            own.copying &= phase == Phase::Running;
            own.yields = match phase {
                Phase::Starting | Phase::Running => forced,
                // Until it has the new owner's files.
                _ => own.yields && !own.replica.follows,
            };
        });
    }

    /// The group was stopped here. If that was for another node, this one stands back for a moment.
    pub(super) fn await_successor(&mut self, id: GroupId) {
        if let SwitchoverStep::Handed { .. } = self.copies(id).switchover.step {
            let pause = self.config.warn.max(SUCCESSOR);
            self.groups[id.index()].back_off_until = Some(self.now + pause);
        }
    }

    /// This node claims the group. If it has just stopped it for a node that lacks files, the
    /// switchover has failed.
    pub(super) fn takes_back(&mut self, id: GroupId) {
        if let SwitchoverStep::Handed { to } = self.copies(id).switchover.step
            && self.is_barred(id, to)
        {
            self.refuse_switchover(id, to);
        }
        self.stays(id);
        // A forced move has ended here, and the next one is not forced.
        self.copies_mut(id).switchover.unforce();
    }

    /// A person has asked for a move: it is tried at once.
    pub(super) fn try_again(&mut self, id: GroupId) {
        self.copies_mut(id).switchover.retry_at = None;
    }

    /// A person wants the next move whatever files the next owner lacks.
    pub(super) fn force(&mut self, id: GroupId) {
        if self.replicas.used.contains(id) {
            self.copies_mut(id).switchover.forced_until = Some(self.now + FORCED);
            // The command that follows asks at once who could take the group.
            self.watch_copies(id);
        }
    }

    /// Forgets what people have asked for of a group that has not moved yet.
    pub(super) fn call_off(&mut self, id: GroupId) {
        self.change_placement(id).order = None;
        self.copies_mut(id).switchover.unforce();
    }

    /// Whether the owner is copying the group's files for a switchover.
    pub(super) fn is_copying(&self, id: GroupId) -> bool {
        self.owner(id).and_then(|owner| self.announced(id, owner)).is_some_and(|it| it.copying)
    }

    /// The answer to [`Output::Copy`].
    pub(super) fn copied(&mut self, id: GroupId, job: JobId, all: bool) {
        let step = &mut self.copies_mut(id).switchover.step;
        match *step {
            SwitchoverStep::Copying { to, job: known, .. } if known == job => {
                *step = SwitchoverStep::Copied { to, all }
            }
            _ => self.counters.outdated_reports += 1,
        }
    }

    /// The next copy that was not asked for yet.
    pub(super) fn unissued_copy(&mut self) -> Option<Output> {
        for group in self.replicas.used.iter() {
            if let SwitchoverStep::Copying { to, job, issued, .. } =
                &mut self.copies_mut(group).switchover.step
                && !core::mem::replace(issued, true)
            {
                return Some(Output::Copy { group, to: *to, job: *job });
            }
        }
        None
    }

    /// Whether a person wants the group, which runs here, moved whatever files are missing.
    fn is_forced(&self, id: GroupId) -> bool {
        let forces = |node| {
            self.prompt(node) && self.announced(id, node).is_some_and(|theirs| theirs.forces)
        };
        self.copies(id).switchover.forced_until.is_some() || self.config.others().any(forces)
    }

    fn refuse_switchover(&mut self, id: GroupId, to: NodeId) {
        let now = self.now;
        let switchover = &mut self.copies_mut(id).switchover;
        switchover.retry_at = Some(now + FIRST_PAUSE.times(1 << switchover.failures.min(6)));
        switchover.failures = switchover.failures.saturating_add(1);
        self.stays(id);
        self.call_off(id);
        self.announce_copy(id, |own| own.refusals = own.refusals.wrapping_add(1));
        self.events.push(Event::SwitchoverRefused(id, to));
    }
}
