//! The readiness of this node for each group that does not run here.
use crate::observations::{Observations, Observer};
use latido_api::Level;
use latido_api::event_log::log_event;
use latido_config::{GroupConfig, NodeConfig};
use latido_core::observations::Observation;
use latido_messages::{Message, msg};
use latido_resource::{Inspection, Obstacle, obstacles, prepare_units};
use std::time::{Duration, Instant};

/// Between two runs of programs. While they find something they run each time: its fix shows soon.
const PROGRAMS: Duration = Duration::from_secs(60);
/// Between two requests for a unit that does not start.
const REQUESTS: Duration = Duration::from_secs(10);

/// The groups that this node may run, and that have more than addresses.
pub(super) struct StandbyInspection(Vec<StandbyGroup>);

struct StandbyGroup {
    index: usize,
    /// What programs have found.
    asked: Vec<Obstacle>,
    /// What its units would wait for.
    awaited: Vec<Obstacle>,
    /// When programs are run again.
    next: Instant,
}

impl StandbyInspection {
    pub(super) fn new(config: &NodeConfig, me: usize) -> StandbyInspection {
        let concerns_us = |(_, group): &(usize, &GroupConfig)| {
            let is_plain =
                |one: &latido_config::Resource| one.is_address() && one.checks.is_empty();
            group.prefer.contains(&me) && !group.resources.iter().all(is_plain)
        };
        let (asked, awaited, next) = (Vec::new, Vec::new, Instant::now());
        let new = |(index, _)| StandbyGroup { index, asked: asked(), awaited: awaited(), next };
        StandbyInspection(config.groups.iter().enumerate().filter(concerns_us).map(new).collect())
    }

    /// `running`: whether each group runs here. `may_act`: units may be started.
    pub(super) fn turn(
        &mut self,
        all: &[GroupConfig],
        (running, may_act): (&[bool], bool),
        observations: &Observations,
    ) {
        for one in &mut self.0 {
            let now = one.look(all, running[one.index], may_act);
            let what = (Observation::NotReady, Observer::Resources);
            let before = observations.set(one.index, what, now.clone());
            log_changes(&all[one.index].name, &before, &now);
        }
    }
}

impl StandbyGroup {
    fn look(&mut self, all: &[GroupConfig], runs_here: bool, may_act: bool) -> Vec<Message> {
        let group = &all[self.index];
        if runs_here {
            (self.asked, self.awaited, self.next) = (Vec::new(), Vec::new(), Instant::now());
            return Vec::new();
        }
        let is_due = Instant::now() >= self.next;
        if is_due || !self.awaited.is_empty() || !self.asked.is_empty() {
            self.awaited = prepare_units(group, all, is_due && may_act);
            self.asked = obstacles(group, all, Inspection::Programs);
        }
        if is_due {
            self.next = Instant::now() + if self.awaited.is_empty() { PROGRAMS } else { REQUESTS };
        }
        let seen = obstacles(group, all, Inspection::Files);
        let labelled = |one: &Obstacle| {
            msg!(labelled, label = group.resources[one.resource].name, text = one.why)
        };
        seen.iter().chain(&self.asked).chain(&self.awaited).map(labelled).collect()
    }
}

fn log_changes(group: &str, before: &[Message], now: &[Message]) {
    for why in now.iter().filter(|why| !before.contains(why)) {
        log_event(Level::Warning, group, &msg!(standby_obstacle, why));
    }
    if now.is_empty() && !before.is_empty() {
        log_event(Level::Notice, group, &msg!(standby_ready));
    }
}
