//! The record of whether each resource serves its clients. Only a passing check or status proves
//! that; a start or a restart does not.
use super::recover::RepeatedFailure;
use super::worker::Worker;
use latido_api::Level;
use latido_config::Resource;
use latido_core::health::{HealthReason, LocalHealth};
use latido_core::time::{Duration, Instant};
use latido_driver::state::ResourceHealth;
use latido_messages::{Message, msg};
use latido_platform::clock;

/// The default grace period for the first passing check after a start. With detection and the move,
/// recovery stays within a minute.
const AFTER_A_START: Duration = Duration::from_millis(45_000);
/// The minimum grace period after a failure. It is at least twice the last start-up time.
const AFTER_A_FAILURE: Duration = Duration::from_millis(10_000);
/// After repeated failures, a resource without checks must run this long to count as serving.
const STAYS_UP: Duration = Duration::from_millis(1_000);
/// A check without a result this long after its timeout is assumed not to be running.
const NOT_RUN: Duration = Duration::from_millis(5_000);

/// The last result of a check.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum CheckAnswer {
    /// The check passes.
    Good,
    /// It could not be run, which is not a failure of the resource.
    NotRun,
    /// It has failed, but has not reached its failure threshold.
    Bad,
    /// It has reached the threshold, with the reason and the time of the first failure.
    Failed(Message, Instant),
}

/// Why a resource has failed.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(super) struct ResourceFailure {
    pub(super) why: Message,
    /// The time of the first failed result.
    pub(super) since: Instant,
    /// The resource is running, but a check fails.
    pub(super) by_check: bool,
}

impl ResourceFailure {
    /// A failure of the resource itself, beginning now.
    pub(super) fn now(why: impl Into<Message>) -> ResourceFailure {
        ResourceFailure { why: why.into(), since: clock::now(), by_check: false }
    }
}

#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub(super) enum ServingState {
    /// The resource's group does not run here.
    #[default]
    Off,
    /// The resource was already running when the engine started.
    Adopted,
    /// It was started, and has not passed its checks yet.
    Starting,
    /// An external restart began at this time.
    Restarting(Instant),
    /// It has served since this time.
    Serving(Instant),
    Failing(ResourceFailure),
}

/// The results of one resource's checks and status.
#[derive(Debug, Default)]
pub(super) struct ServingRecord {
    pub(super) state: ServingState,
    /// When the resource was last started.
    pub(super) started: Instant,
    /// Its status has not reported it as stopped.
    pub(super) runs: bool,
    /// Each check's latest result since that start.
    answers: Vec<Option<CheckAnswer>>,
    /// A check has failed since that start.
    was_bad: bool,
    /// The last measured time from a start until it served.
    usually_takes: Duration,
    /// It has not served since it last failed on this node. This outlasts a stop of its group.
    suspect: bool,
    /// It was started, but never served.
    pub(super) restart_failed: bool,
}

impl ServingRecord {
    /// Records a start. `has_status`: it has a usable status.
    pub(super) fn begin(&mut self, checks: usize, has_status: bool) {
        (self.started, self.answers, self.was_bad) = (clock::now(), vec![None; checks], false);
        let interrupted =
            matches!(self.state, ServingState::Failing(_) | ServingState::Restarting(_));
        self.runs = !interrupted || !has_status;
        if !interrupted && self.state != ServingState::Adopted {
            self.state = ServingState::Starting;
        }
    }

    /// Records the stop of its group.
    pub(super) fn end(&mut self) {
        (self.state, self.restart_failed) = (ServingState::Off, false);
    }

    /// Records a failure. Returns true if it has not served since its last start.
    pub(super) fn fail(&mut self, mut failure: ResourceFailure) -> bool {
        let unanswered = match &self.state {
            ServingState::Off | ServingState::Adopted | ServingState::Serving(_) => false,
            ServingState::Starting | ServingState::Restarting(_) => true,
            ServingState::Failing(before) => {
                failure.since = before.since;
                self.started > before.since
            }
        };
        self.runs &= failure.by_check;
        (self.state, self.was_bad, self.suspect) = (ServingState::Failing(failure), true, true);
        unanswered
    }

    pub(super) fn failure(&self) -> Option<&ResourceFailure> {
        if let ServingState::Failing(failure) = &self.state { Some(failure) } else { None }
    }

    pub(super) fn note_answer(&mut self, check: usize, answer: CheckAnswer) {
        let is_bad = matches!(answer, CheckAnswer::Bad | CheckAnswer::Failed(..));
        self.was_bad |= is_bad;
        if let Some(known) = self.answers.get_mut(check) {
            *known = Some(answer);
        }
    }

    /// The grace period after a start, in which failed checks are ignored.
    pub(super) fn grace_period(&self, resource: &Resource) -> Duration {
        let usual = Resource::new(resource.kind.clone()).start_timeout;
        let limit = latido_config::span(resource.start_timeout);
        let after_a_failure = self.usually_takes.times(2).max(AFTER_A_FAILURE);
        // An adopted resource has already had time to start.
        match self.suspect || self.state == ServingState::Adopted {
            _ if resource.start_timeout != usual => limit,
            true => after_a_failure.min(AFTER_A_START).min(limit),
            false => AFTER_A_START.min(limit),
        }
    }

    /// When it will count as serving if no new result arrives. `None` if it already serves or does
    /// not qualify. `again`: it has failed more than once recently.
    fn proven_at(&self, resource: &Resource, again: bool) -> Option<Instant> {
        if !self.runs || matches!(self.state, ServingState::Off | ServingState::Serving(_)) {
            return None;
        }
        let stays = again && self.answers.is_empty() && self.failure().is_some();
        let mut at = if stays { self.started + STAYS_UP } else { self.started };
        for (answer, check) in self.answers.iter().zip(&resource.checks) {
            match answer {
                Some(CheckAnswer::Good | CheckAnswer::NotRun) => {}
                Some(CheckAnswer::Bad | CheckAnswer::Failed(..)) => return None,
                None => at = at.max(self.started + latido_config::span(check.timeout) + NOT_RUN),
            }
        }
        Some(at)
    }

    /// Marks it as serving, backdated to its start if no check has failed.
    fn prove(&mut self) {
        let since = if self.was_bad { clock::now() } else { self.started };
        if self.failure().is_none() {
            self.usually_takes = since.since(self.started);
        }
        (self.state, self.suspect, self.restart_failed) =
            (ServingState::Serving(since), false, false);
    }

    /// Why it is not serving: a rank (0 is the worst), the start time and the reason.
    fn fault(&self, place: usize) -> Option<(u8, Instant, HealthReason)> {
        let place = u16::try_from(place).unwrap_or(u16::MAX);
        Some(match &self.state {
            ServingState::Off | ServingState::Serving(_) => return None,
            ServingState::Failing(it) if it.by_check => (0, it.since, HealthReason::Check(place)),
            ServingState::Failing(it) => (0, it.since, HealthReason::Resource(place)),
            ServingState::Restarting(since) => (1, *since, HealthReason::Restart(place)),
            ServingState::Starting => (2, self.started, HealthReason::NoAnswerYet(place)),
            ServingState::Adopted if self.was_bad => {
                (2, self.started, HealthReason::NoAnswerYet(place))
            }
            ServingState::Adopted => (3, self.started, HealthReason::Unchecked),
        })
    }
}

impl Worker {
    /// Updates which resources serve, and reports the group's health to the engine. Returns when to
    /// do so again.
    pub(super) fn update_serving(&mut self) -> Option<Instant> {
        self.check_table();
        let mut next: Option<Instant> = None;
        for index in (0..self.watched.len()).filter(|_| self.up).collect::<Vec<_>>() {
            let (watched, resource) = (&self.watched[index], &self.group.resources[index]);
            match watched.serving.proven_at(resource, watched.restarts.count() > 1) {
                Some(at) if at <= clock::now() => self.proven(index),
                Some(at) => next = Some(next.map_or(at, |next| next.min(at))),
                None => {}
            }
        }
        if self.up {
            self.report_health(self.local_health());
        }
        next
    }

    fn proven(&mut self, index: usize) {
        self.watched[index].excused = false;
        let had_failed = self.watched[index].serving.failure().is_some();
        self.watched[index].serving.prove();
        if self.watched[index].restarts.due().is_some() {
            // The resource recovered while its restart was pending.
            self.watched[index].restarts.succeeded();
            let behind = self.watched.iter_mut().zip(&self.group.resources).skip(index);
            behind.for_each(|(watched, resource)| watched.resume(&resource.monitoring));
        }
        if had_failed {
            self.log(Level::Notice, index, &msg!(resource_works_again));
            self.board(index, ResourceHealth::Runs);
        }
        let fails = self.watched.iter().any(|watched| watched.serving.failure().is_some());
        if !fails && std::mem::take(&mut self.failing) {
            self.shared.report_problem(RepeatedFailure { group: self.id, failing: None });
        }
    }

    fn local_health(&self) -> LocalHealth {
        let all = || self.watched.iter().map(|watched| &watched.serving);
        let faults = all().enumerate().filter_map(|(place, serving)| serving.fault(place));
        let fault = faults.min_by_key(|(rank, since, _)| (*rank, *since));
        let serving = all().filter_map(|serving| match serving.state {
            ServingState::Serving(since) => Some(since),
            _ => None,
        });
        LocalHealth {
            fault: fault.map(|(.., reason)| reason),
            since: fault.map(|(_, since, _)| since).or(serving.max()).unwrap_or_default(),
            restart_failed: all().any(|serving| serving.restart_failed),
        }
    }

    /// Reports the health to the engine if it has changed.
    pub(super) fn report_health(&mut self, health: LocalHealth) {
        if std::mem::replace(&mut self.health, health) != health
            && let Some(listener) = self.shared.health_listener.get()
        {
            listener(self.id, health);
        }
    }
}
