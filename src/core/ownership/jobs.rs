//! The results of probes, starts and stops.
use crate::config::StopFailure;
use crate::context::base_context;
use crate::groups::JobKind;
use crate::groups::context::group_context;
use crate::id::{GroupId, JobId, Term};
use crate::io::{Event, Outcome, StopReason};
use crate::ownership::OwnershipRules;
use crate::placement::placement_context;
use crate::time::Instant;

impl OwnershipRules<'_> {
    pub(crate) fn report(&mut self, id: GroupId, job: JobId, outcome: Outcome) {
        let Some(kind) = self.groups.end_job(id, job) else {
            self.fx.counters_mut().outdated_reports += 1;
            return;
        };
        match (kind, outcome) {
            (JobKind::Probe, _) => self.probed(id, outcome),
            (JobKind::Adopt, Outcome::Running) => {}
            (JobKind::Start, Outcome::Running) => {
                self.groups.set_running(id, self.fx);
                self.placement.note_started(id, self.fx);
            }
            (JobKind::Start | JobKind::Adopt, _) => {
                self.placement.note_failed_start(&placement_context!(self), id, self.fx);
                self.fx.emit(Event::StartFailed(id));
                self.stop(id, StopReason::StartFailed);
            }
            (JobKind::Stop(_), Outcome::Stopped) => {
                self.groups.forget_failed_stop(id);
                self.release(id);
            }
            (JobKind::Stop(_), _) => self.stop_failed(id),
        }
    }

    fn probed(&mut self, id: GroupId, outcome: Outcome) {
        let adoptable = self.groups.take_adoptable(id);
        let ours = adoptable.filter(|owned| self.quorum.may_adopt(&self.cx(), id, *owned));
        let ours = ours.filter(|_| self.quorum.own_vote_is_free(&self.cx(), id));
        match (outcome, ours) {
            (Outcome::Running, Some(owned)) => self.adopt(id, owned, JobKind::Adopt),
            // A reload has added resources. They are started while this node keeps the group.
            (Outcome::Partial | Outcome::Stopped, Some(owned)) => {
                self.adopt(id, owned, JobKind::Start);
            }
            (Outcome::Stopped, _) => self.release(id),
            (Outcome::Running | Outcome::Partial | Outcome::Failed, _) => {
                self.stop(id, StopReason::Leftover);
            }
        }
    }

    /// Continues the predecessor's ownership. Running resources also get a job, so that they are
    /// supervised.
    fn adopt(&mut self, id: GroupId, (term, held): (Term, Instant), kind: JobKind) {
        let newest = self.groups.get(id).term();
        self.claim(id);
        self.quorum.inherit_lease(&group_context!(self), id, held);
        if term >= newest {
            // The same ownership continues, so it keeps its term.
            self.groups.set_term(id, term, self.fx);
        }
        self.groups.begin_job(&base_context!(self), id, kind, self.fx);
        let event = if kind == JobKind::Adopt { Event::Adopted } else { Event::Completing };
        self.fx.emit(event(id, self.groups.get(id).term()));
    }

    fn release(&mut self, id: GroupId) {
        let was_owned = self.groups.set_stopped(id, self.now, self.fx);
        self.quorum.end_claim(&group_context!(self), id, self.fx);
        self.placement.set_failing(&group_context!(self), id, None, self.fx);
        self.replicas.end_duel(id);
        if was_owned {
            if let Some(until) = self.replicas.successor_wait(&self.cx(), id) {
                self.groups.set_back_off(id, Some(until));
            }
            self.fx.emit(Event::Released(id));
        }
    }

    fn stop_failed(&mut self, id: GroupId) {
        let releases = self.config.stop_failure == StopFailure::Release;
        self.fx.emit(Event::StopFailed(id, releases));
        self.placement.note_failed_stop(&placement_context!(self), id, self.fx);
        if releases {
            self.groups.leave_running(id, self.local.is_shutting_down());
            self.release(id);
        } else {
            self.groups.set_blocked(&base_context!(self), id, self.fx);
        }
    }
}
