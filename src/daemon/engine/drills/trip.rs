//! One group's trip to one standby and back.
use super::refusals::refusal;
use super::{DrillAction, DrillView};
use crate::state::trials::DWELL;
use crate::state::trials::bulletin::{DrillFailure, DrillFault};
use latido_api::health::HealthState;
use latido_api::orders::is_copying;
use latido_api::placement::{describe, rank_of};
use latido_api::report::GroupReport;
use latido_core::handicap::{Handicap, Handicaps};
use latido_core::io::Phase;
use latido_messages::{Message, msg};
use std::time::Duration;

/// How long a refusal may take to pass, and the owner to show which ports and checks answer.
const PREPARATION: Duration = Duration::from_secs(12);
const BASELINE: Duration = Duration::from_secs(6);
/// How long the owner may take to begin the move. A node that has just started cannot vote at once.
const DEPARTURE: Duration = Duration::from_secs(15);
/// How long the other nodes may take to see it answer.
const CONFIRMATION: Duration = Duration::from_secs(10);
/// How long a tracked check that failed on the standby may go on failing there.
const TRACKING_GRACE: Duration = Duration::from_secs(20);
/// How long the standby's reason may take to arrive.
const EXPLANATION: Duration = Duration::from_secs(8);
const FAILED: Handicaps = Handicaps::of(&[Handicap::RetryPause, Handicap::Failed]);

/// How a trip has ended.
#[derive(Clone, Debug, PartialEq)]
pub(super) enum TripResult {
    Passed(Message),
    /// It has failed: why, and the fix.
    Failed(Message, Message),
    /// It was refused or interrupted: why, and the fix.
    Untried(Message, Message),
}

/// How far a trip has come. Trips that run together leave together, and return together unless one
/// fails: a service may use another one.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(super) enum TripProgress {
    Begun,
    ReadyToLeave,
    ReadyToReturn,
}

/// What the standby has shown.
#[derive(Clone, Debug, PartialEq)]
enum TripVerdict {
    /// It served after this time.
    Served(Duration),
    Fault(DrillFault),
    /// Nothing is known about it, for this reason.
    Void(Message),
}

#[derive(Clone, Debug)]
enum TripStage {
    Preparing,
    Trying,
    Returning(TripVerdict),
    /// The group is back, and the standby's reason has not arrived.
    Explaining(DrillFault),
    /// The group has not come back, and the origin's reason has not arrived.
    Stranded,
}

/// A trip. Its times count from the beginning of the whole drill.
#[derive(Debug)]
pub(super) struct DrillTrip {
    pub(super) index: usize,
    pub(super) target: String,
    pub(super) progress: TripProgress,
    limit: Duration,
    is_forced: bool,
    is_interrupted: bool,
    stage: TripStage,
    /// When the stage began, or last made progress that may take any time.
    since: Option<Duration>,
    /// The group before the move, and when the target had last served it.
    before: GroupReport,
    served_at: Option<u64>,
    /// The status has shown this drill.
    is_seen: bool,
    /// Since when the group has been running on the target, and serving there.
    arrived: Option<Duration>,
    serving: Option<Duration>,
}

fn void(why: Message) -> TripResult {
    TripResult::Untried(why, msg!(refusal_see_status))
}

impl DrillTrip {
    pub(super) fn new(index: usize, target: &str, limit: Duration, is_forced: bool) -> DrillTrip {
        DrillTrip {
            index,
            target: target.to_owned(),
            progress: TripProgress::Begun,
            limit,
            is_forced,
            is_interrupted: false,
            stage: TripStage::Preparing,
            since: None,
            before: GroupReport::default(),
            served_at: None,
            is_seen: false,
            arrived: None,
            serving: None,
        }
    }

    pub(super) fn interrupt(&mut self) {
        self.is_interrupted = true;
    }

    fn origin(&self) -> &str {
        self.before.owner.as_deref().unwrap_or_default()
    }

    fn enter(&mut self, stage: TripStage, now: Duration) {
        if !matches!(stage, TripStage::Trying) {
            self.progress = TripProgress::ReadyToReturn;
        }
        (self.stage, self.since) = (stage, Some(now));
    }

    /// Takes a new status, and the progress of the slowest other trip. Returns the result when the
    /// trip is over.
    pub(super) fn advance(
        &mut self,
        (view, others): (DrillView<'_>, TripProgress),
        actions: &mut Vec<DrillAction>,
    ) -> Option<TripResult> {
        let group = view.status.groups.get(self.index)?;
        let is_moving = matches!(self.stage, TripStage::Trying | TripStage::Returning(_));
        if is_moving && is_copying(group) {
            self.since = Some(view.now);
        }
        let waited = view.now.saturating_sub(*self.since.get_or_insert(view.now));
        let is_replaced = self.is_seen && group.health.drill.is_none() || group.stopped_by_hand;
        if is_moving && is_replaced {
            actions.push(DrillAction::Keep(self.index, None));
            return Some(void(msg!(drill_replaced)));
        }
        self.is_seen |= is_moving && group.health.drill.is_some();
        match self.stage.clone() {
            TripStage::Preparing => self.prepare((view, others), group, waited, actions),
            TripStage::Trying => {
                let verdict = self.judge(view, group, waited)?;
                self.progress = TripProgress::ReadyToReturn;
                if matches!(verdict, TripVerdict::Served(_)) && others < self.progress {
                    return None;
                }
                actions.push(DrillAction::Keep(self.index, Some(self.origin().to_owned())));
                self.enter(TripStage::Returning(verdict), view.now);
                None
            }
            TripStage::Returning(verdict) => self.await_return(view, (verdict, waited), actions),
            TripStage::Explaining(fault) => self.explain(view, (fault, waited), actions),
            TripStage::Stranded => self.explain_return(view, waited),
        }
    }

    fn prepare(
        &mut self,
        (view, others): (DrillView<'_>, TripProgress),
        group: &GroupReport,
        waited: Duration,
        actions: &mut Vec<DrillAction>,
    ) -> Option<TripResult> {
        if self.is_interrupted {
            return Some(void(msg!(drill_interrupted)));
        }
        if let Some(refusal) = refusal(view, (self.index, &self.target), self.is_forced) {
            let is_final = !refusal.may_pass || waited >= PREPARATION;
            return is_final.then_some(TripResult::Untried(refusal.why, refusal.fix));
        }
        // Only what has answered under this owner can judge the next one.
        let (health, owner) = (&group.health, group.owner.as_deref()?);
        let [own, theirs] = [owner, &self.target].map(|node| view.trials.of(node, &group.name));
        let has_ports = own.zip(theirs).is_none_or(|(own, theirs)| {
            own.open.as_ref() == Some(&theirs.learnt.ports) && own.learnt == theirs.learnt
        });
        let has_checks = health.checked_by.is_empty()
            || !health.confirmed_by.is_empty()
            || !health.unconfirmed_by.is_empty();
        if has_ports && has_checks || waited >= BASELINE {
            self.progress = TripProgress::ReadyToLeave;
        }
        if self.progress.min(others) >= TripProgress::ReadyToLeave {
            (self.before, self.served_at) = (group.clone(), theirs.and_then(|it| it.served_at));
            actions.push(DrillAction::Keep(self.index, Some(self.target.clone())));
            self.enter(TripStage::Trying, view.now);
        }
        None
    }

    fn judge(
        &mut self,
        view: DrillView<'_>,
        group: &GroupReport,
        waited: Duration,
    ) -> Option<TripVerdict> {
        let (health, target) = (&group.health, self.target.as_str());
        let rank = rank_of(group, target);
        let has_left = group.term.count != self.before.term.count;
        let is_there = group.owner.as_deref() == Some(target);
        let is_absent =
            rank.is_some_and(|it| it.heaviest_of(Handicaps::of(&[Handicap::Absent])).is_some());
        if self.is_interrupted {
            return Some(TripVerdict::Void(msg!(drill_interrupted)));
        } else if is_absent {
            return Some(TripVerdict::Void(describe("absent", target)));
        } else if has_left && rank.is_some_and(|it| it.heaviest_of(FAILED).is_some()) {
            return Some(TripVerdict::Fault(DrillFault::Start));
        } else if !is_there || !has_left {
            return self.judge_departure(group, waited);
        }
        let is_running = group.state == Phase::Running;
        let arrived = is_running.then(|| *self.arrived.get_or_insert(view.now));
        let was_failing = rank_of(&self.before, target)
            .is_some_and(|it| it.heaviest_of(Handicaps::of(&[Handicap::TrackedCheck])).is_some());
        let is_catching_up = was_failing
            && health.reason == "tracking"
            && arrived.is_none_or(|at| view.now < at + TRACKING_GRACE);
        let is_serving = health.state == HealthState::Serving && !group.ports.awaited;
        let has_stopped_serving = self.serving.is_some() && !is_serving;
        // A group that has never answered there is still `starting` when the target gives up.
        let has_given_up =
            rank.is_some_and(|it| it.heaviest_of(Handicaps::of(&[Handicap::NotServing])).is_some());
        if (health.state == HealthState::Failing || has_given_up) && !is_catching_up
            || has_stopped_serving
        {
            return Some(TripVerdict::Fault(DrillFault::Failing));
        } else if !is_serving {
            return (waited >= self.limit).then_some(TripVerdict::Fault(DrillFault::Slow));
        }
        let serving = *self.serving.get_or_insert(view.now);
        // Do not wait for a record of a node that has sent none.
        let is_recorded = view
            .trials
            .of(target, &group.name)
            .is_none_or(|theirs| theirs.served_at.is_some() && theirs.served_at != self.served_at);
        let is_confirmed = self.before.health.confirmed_by.is_empty()
            || health.checked_by.is_empty()
            || !health.confirmed_by.is_empty();
        if is_recorded && is_confirmed {
            let took = waited.saturating_sub(view.now - serving);
            (view.now >= serving + DWELL).then_some(TripVerdict::Served(took))
        } else {
            let is_late = view.now >= serving + CONFIRMATION;
            is_late.then_some(TripVerdict::Fault(DrillFault::Unconfirmed))
        }
    }

    /// The verdict while the target does not own the group.
    fn judge_departure(&self, group: &GroupReport, waited: Duration) -> Option<TripVerdict> {
        let stays = group.owner == self.before.owner && group.state == Phase::Running;
        let origin = self.origin();
        let refusals = |group: &GroupReport| group.copy_on(origin).map(|copy| copy.refusals);
        let why = if refusals(group) != refusals(&self.before) {
            msg!(drill_not_copied)
        } else if group.state == Phase::Blocked {
            msg!(order_blocked, name = group.name, node = origin)
        } else if self.arrived.is_some() {
            return Some(TripVerdict::Fault(DrillFault::Failing));
        } else if stays && waited >= DEPARTURE || waited >= self.limit {
            let rank = rank_of(group, &self.target);
            let reason = rank.and_then(|it| it.fault().or(it.why_not.as_deref()));
            msg!(drill_not_moved, why = reason.map(|it| describe(it, &self.target)))
        } else {
            return None;
        };
        Some(TripVerdict::Void(why))
    }

    fn await_return(
        &mut self,
        view: DrillView<'_>,
        (verdict, waited): (TripVerdict, Duration),
        actions: &mut Vec<DrillAction>,
    ) -> Option<TripResult> {
        let (group, origin) = (&view.status.groups[self.index], self.origin().to_owned());
        let is_back = group.health.drill.as_ref() == Some(&origin)
            && group.owner.as_ref() == Some(&origin)
            && group.health.state == HealthState::Serving;
        let hopeless = FAILED.with(Handicap::Absent, true).with(Handicap::NotServing, true);
        // The origin forgets its own failures when it learns of the return.
        let is_lost = waited >= DWELL
            && rank_of(group, &origin).is_some_and(|it| it.heaviest_of(hopeless).is_some());
        if !is_back && !is_lost && waited < self.limit {
            return None;
        }
        actions.push(DrillAction::Keep(self.index, None));
        let (name, node) = (&group.name, &self.target);
        match verdict {
            TripVerdict::Fault(fault) => {
                self.enter(TripStage::Explaining(fault), view.now);
                self.explain(view, (fault, Duration::ZERO), actions)
            }
            TripVerdict::Void(why) => Some(void(why)),
            TripVerdict::Served(_) if !is_back => {
                self.enter(TripStage::Stranded, view.now);
                None
            }
            TripVerdict::Served(took) => {
                let [there, back] = [took, waited].map(|it| format!("{:.2}", it.as_secs_f64()));
                Some(TripResult::Passed(msg!(
                    drill_passed,
                    group = name,
                    node,
                    there,
                    origin,
                    back
                )))
            }
        }
    }

    fn explain_return(&self, view: DrillView<'_>, waited: Duration) -> Option<TripResult> {
        let (group, origin) = (&self.before.name, self.origin());
        let detail = self.complaint(view, origin);
        (detail.is_some() || waited >= EXPLANATION).then(|| {
            let text = msg!(drill_not_back, group, node = self.target, origin, detail);
            TripResult::Failed(text, msg!(drill_failed_fix, node = origin, group))
        })
    }

    /// The reason that a node gives for its failure in this drill.
    fn complaint(&self, view: DrillView<'_>, node: &str) -> Option<Message> {
        let theirs = view.trials.of(node, &self.before.name)?;
        let (term, text) = theirs.complaint.as_ref()?;
        (*term > self.before.term.count).then(|| theirs.translatable(text))
    }

    fn explain(
        &self,
        view: DrillView<'_>,
        (kind, waited): (DrillFault, Duration),
        actions: &mut Vec<DrillAction>,
    ) -> Option<TripResult> {
        let (group, node) = (&view.status.groups[self.index], self.target.clone());
        let theirs = view.trials.of(&node, &group.name);
        let detail = self.complaint(view, &node);
        let is_expected = theirs.is_some() && kind != DrillFault::Unconfirmed;
        if detail.is_none() && is_expected && waited < EXPLANATION {
            return None;
        }
        let served_at = theirs.and_then(|it| it.served_at);
        let detail = detail.unwrap_or_default().into();
        let failure = DrillFailure { node, served_at, kind, detail };
        let state = latido_api::health::health_line(group, view.status);
        let text = msg!(drill_failed, what = failure.message(&group.name, theirs), state);
        let fix = msg!(drill_failed_fix, node = self.target, group = group.name);
        actions.push(DrillAction::Record(group.name.clone(), failure));
        Some(TripResult::Failed(text, fix))
    }
}
