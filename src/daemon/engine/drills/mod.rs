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
use latido_messages::{Message, msg};
use std::collections::VecDeque;
use std::time::Duration;
use trip::{DrillTrip, TripResult};

/// What the server is to do for a drill.
#[derive(Clone, Debug, PartialEq)]
pub(crate) enum DrillAction {
    /// Keep the group with this index on that node, or leave it to the ranking again.
    Keep(usize, Option<String>),
    /// Record a failure of that group.
    Record(String, DrillFailure),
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

/// One order: the trips of all its groups, one after the other.
pub(crate) struct DrillRun {
    /// The groups, none meaning all, until the first status turns them into `trips`.
    groups: Option<Vec<String>>,
    trips: VecDeque<DrillTrip>,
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
            trips: VecDeque::new(),
            limit: request.for_ms.map_or(DEFAULT_WAIT, Duration::from_millis),
            is_forced: request.sure,
            allow: request.allow.clone(),
            results: Vec::new(),
            fix: None,
        }
    }

    /// Returns the group at once, and begins no further trip.
    pub(crate) fn interrupt(&mut self) {
        self.groups = None;
        self.trips.truncate(1);
        self.trips.iter_mut().for_each(DrillTrip::interrupt);
    }

    /// Takes a new status. Returns the reply when the drill is over.
    pub(crate) fn advance(
        &mut self,
        view: DrillView<'_>,
        actions: &mut Vec<DrillAction>,
    ) -> Option<ControlReply> {
        if let Some(names) = self.groups.take() {
            self.plan(&names, view.status);
        }
        if let Some(trip) = self.trips.front_mut() {
            let (text, fix) = match trip.advance(view, actions)? {
                TripResult::Passed(text) => (text, None),
                TripResult::Failed(text, fix) => (text, Some(fix)),
            };
            actions.push(DrillAction::Log(text.clone(), fix.is_none()));
            self.results.push(text);
            self.fix = self.fix.take().or(fix);
            self.trips.pop_front();
        }
        let text = Message::join(&self.results, "; ");
        self.trips.is_empty().then(|| match self.fix.take() {
            Some(fix) => ControlReply::refused(text, fix),
            None => ControlReply::noted(&text),
        })
    }

    fn plan(&mut self, names: &[String], status: &Report) {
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
            let unallowed = group.promotions.iter().find(|it| !self.allow.contains(it));
            if let Some((program, node)) = unallowed.zip(targets.first()).filter(|_| is_wanted) {
                let why = msg!(drill_promotes, program);
                self.results.push(msg!(drill_untried, group = group.name, node = *node, why));
                self.fix.get_or_insert(msg!(drill_promotes_fix, program));
                continue;
            }
            let trip = |node: &String| DrillTrip::new(index, node, self.limit, self.is_forced);
            self.trips.extend(targets.drain(..).filter(|_| is_wanted).map(trip));
        }
    }
}
