//! Drills: the daemon moves a group to each standby, judges it there, and returns it.
//!
//! A drill runs in the daemon, so that it is completed whatever becomes of its command.
//! The decisions here read only the status and the trials. The core keeps the group where they say.
mod refusals;
mod schedule;
mod trip;

#[cfg(test)]
mod tests;

pub(crate) use schedule::start_if_due;

use crate::state::trials::board::KnownTrials;
use crate::state::trials::bulletin::DrillFailure;
use latido_api::orders::DEFAULT_WAIT;
use latido_api::report::Report;
use latido_api::{ControlReply, ControlRequest};
use latido_core::id::GroupId;
use latido_messages::{Message, msg};
use schedule::{SCHEDULED, needs_trial};
use std::time::Duration;
use trip::{DrillTrip, TripProgress, TripResult};

/// What the server is to do for a drill.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum DrillAction {
    /// Keep the group with this index on that node, or leave it to the ranking again.
    Keep(usize, Option<String>),
    /// Record a failure of that group.
    Record(String, DrillFailure),
    /// Count that a scheduled drill has not tried that group on that node, for this reason.
    Refused(String, String, Message),
    /// Log the result for one standby, and whether it has passed.
    Log(Message, bool),
}

/// What a drill's decisions read.
#[derive(Clone, Copy)]
pub(crate) struct DrillView<'a> {
    pub(crate) status: &'a Report,
    pub(crate) trials: &'a KnownTrials,
    /// The time since the drill began.
    pub(crate) now: Duration,
}

/// One order: the trips of all its groups. Those of independent groups run together.
pub(crate) struct DrillRun {
    /// The groups, none meaning all, until the first status turns them into `trips`.
    groups: Option<Vec<String>>,
    trips: Vec<DrillTrip>,
    running: Vec<DrillTrip>,
    is_scheduled: bool,
    only_untried: bool,
    limit: Duration,
    is_forced: bool,
    /// The promotions that it may run.
    allow: Vec<String>,
    results: Vec<Message>,
    /// The fix for the first trip that has not passed.
    fix: Option<Message>,
}

impl DrillRun {
    pub(crate) fn new(request: &ControlRequest) -> DrillRun {
        DrillRun {
            groups: Some(request.groups.clone()),
            trips: Vec::new(),
            running: Vec::new(),
            is_scheduled: request.state.as_deref().is_some_and(|it| SCHEDULED.contains(&it)),
            only_untried: request.state.as_deref() == Some(SCHEDULED[1]),
            limit: request.for_ms.map_or(DEFAULT_WAIT, Duration::from_millis),
            is_forced: request.sure,
            allow: request.allow.clone(),
            results: Vec::new(),
            fix: None,
        }
    }

    /// Returns the groups at once, and begins no further trip.
    pub(crate) fn interrupt(&mut self) {
        self.groups = None;
        self.trips.clear();
        self.running.iter_mut().for_each(DrillTrip::interrupt);
    }

    /// Takes a new status. Returns the reply when the drill is over.
    pub(crate) fn advance(
        &mut self,
        view: DrillView<'_>,
        actions: &mut Vec<DrillAction>,
    ) -> Option<ControlReply> {
        if let Some(names) = self.groups.take() {
            self.plan(&names, view.status, actions);
        }
        if self.running.is_empty() {
            self.begin_trips(view.trials);
        }
        for _ in 0..self.running.len() {
            let mut trip = self.running.remove(0);
            let others = self.running.iter().map(|it| it.progress).min();
            match trip.advance((view, others.unwrap_or(TripProgress::ReadyToReturn)), actions) {
                Some(result) => {
                    self.conclude(
                        (&view.status.groups[trip.index].name, &trip.target),
                        result,
                        actions,
                    );
                }
                None => self.running.push(trip),
            }
        }
        let text = Message::join(&self.results, "; ");
        (self.trips.is_empty() && self.running.is_empty()).then(|| match self.fix.take() {
            Some(fix) => ControlReply::refused(text, fix),
            None => ControlReply::noted(&text),
        })
    }

    /// Begins the first trip, and with it one of each other independent group.
    fn begin_trips(&mut self, trials: &KnownTrials) {
        let is_independent = |it: &DrillTrip| {
            GroupId::new(it.index).is_some_and(|id| trials.independent.contains(id))
        };
        for trip in std::mem::take(&mut self.trips) {
            let fits = |it: &DrillTrip| {
                is_independent(it) && is_independent(&trip) && it.index != trip.index
            };
            if self.running.iter().all(fits) { &mut self.running } else { &mut self.trips }
                .push(trip);
        }
    }

    fn conclude(
        &mut self,
        (group, node): (&str, &str),
        result: TripResult,
        to: &mut Vec<DrillAction>,
    ) {
        let (text, fix) = match result {
            TripResult::Passed(text) => (text, None),
            TripResult::Failed(text, fix) => (text, Some(fix)),
            TripResult::Untried(why, fix) => {
                let refused = || DrillAction::Refused(group.into(), node.into(), why.clone());
                to.extend(self.is_scheduled.then(refused));
                (msg!(drill_untried, group, node, why), Some(fix))
            }
        };
        to.push(DrillAction::Log(text.clone(), fix.is_none()));
        self.results.push(text);
        self.fix = self.fix.take().or(fix);
    }

    fn plan(&mut self, names: &[String], status: &Report, actions: &mut Vec<DrillAction>) {
        for (index, group) in status.groups.iter().enumerate() {
            let is_wanted = match names {
                [] => group.prefer.len() > 1 && !group.stopped_by_hand,
                _ => names.contains(&group.name),
            };
            let owner = group.owner.as_ref().or(group.prefer.first());
            let mut targets = Vec::from_iter(group.prefer.iter().filter(|it| Some(*it) != owner));
            if is_wanted && targets.is_empty() {
                self.results.push(msg!(drill_no_standby, group = group.name));
                self.fix.get_or_insert(msg!(drill_no_standby_fix));
            }
            targets.retain(|node| !self.only_untried || needs_trial(group, node));
            let unallowed = group.promotions.iter().find(|it| !self.allow.contains(it));
            if let Some((program, node)) = unallowed.zip(targets.first()).filter(|_| is_wanted) {
                let (why, fix) = (msg!(drill_promotes, program), msg!(drill_promotes_fix, program));
                self.conclude((&group.name, node), TripResult::Untried(why, fix), actions);
                continue;
            }
            let trip = |node: &String| DrillTrip::new(index, node, self.limit, self.is_forced);
            self.trips.extend(targets.drain(..).filter(|_| is_wanted).map(trip));
        }
    }
}
