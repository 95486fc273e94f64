//! Recovery of a failed resource: it is restarted in place with its dependents. If checks still
//! fail, or restarts are too frequent, its group moves to another node, or stays and is retried.
use super::serving::{ResourceFailure, ServingState};
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use latido_api::Level;
use latido_config::{Monitoring, OnFailure, Resource, format_duration};
use latido_core::id::GroupId;
use latido_driver::state::ResourceHealth;
use latido_messages::{Message, msg};
use latido_platform::backoff::Backoff;
use latido_platform::clock;
use log::info;
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Back-off from the second restart within the window on; the first is immediate.
const PAUSES: Backoff = Backoff::millis(500, 60_000);
/// Stop timeout for a failed resource. Clients are without service during the stop.
const STOP_LIMIT: Duration = Duration::from_secs(10);
/// Timeout for the first restart, unless `start_timeout` is set. After the timeout, a peer tries to
/// run the group.
const RESTART_LIMIT: Duration = Duration::from_secs(30);

/// A group's resource is failing repeatedly, or has recovered.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RepeatedFailure {
    /// The group.
    pub group: GroupId,
    /// `Some` if no restart attempts are left: if the group moves, this node does not take it back
    /// for this long. `None` if the resource has recovered.
    pub failing: Option<Duration>,
}

/// The restarts of one resource.
#[derive(Debug, Default)]
pub(super) struct Restarts {
    /// The times of the restarts within the window.
    lately: VecDeque<Instant>,
    /// When the next restart is due.
    again: Option<Instant>,
    /// Consecutive unsuccessful restarts.
    failed_restarts: u32,
}

impl Restarts {
    pub(super) fn count(&self) -> u32 {
        u32::try_from(self.lately.len()).unwrap_or(u32::MAX)
    }

    pub(super) fn due(&self) -> Option<Instant> {
        self.again
    }

    pub(super) fn is_due(&self) -> bool {
        self.again.is_some_and(|at| Instant::now() >= at)
    }

    /// Records a failure. Returns whether the restart limit allows another restart.
    pub(super) fn next(&mut self, monitoring: &Monitoring, now: Instant) -> bool {
        while self.lately.front().is_some_and(|at| now - *at >= monitoring.window) {
            self.lately.pop_front();
        }
        let left = self.lately.len() < monitoring.restarts as usize;
        if left {
            self.lately.push_back(now);
        }
        let pause = match self.failed_restarts {
            0 if left && self.lately.len() == 1 => Duration::ZERO,
            failed_restarts => PAUSES.nth(failed_restarts),
        };
        self.failed_restarts = self.failed_restarts.saturating_add(1);
        self.again = Some(now + pause);
        left
    }

    /// Records the stop of the group. Recent failures still count when it returns.
    pub(super) fn rest(&mut self) {
        (self.again, self.failed_restarts) = (None, 0);
    }

    /// Clears the failures at an administrator's request; a pending restart runs immediately.
    pub(super) fn clear(&mut self) {
        *self = Restarts { again: self.again.map(|_| Instant::now()), ..Restarts::default() };
    }

    /// Delays the next restart by at least `pause`.
    fn delay(&mut self, pause: Duration) {
        self.again = self.again.max(Some(Instant::now() + pause));
    }

    /// Reschedules the next restart after the shortest pause.
    pub(super) fn postpone(&mut self) {
        self.again = Some(Instant::now() + PAUSES.first);
    }

    pub(super) fn succeeded(&mut self) {
        self.again = None;
    }

    /// Resets the back-off once the resource has run long enough.
    pub(super) fn settle(&mut self) {
        if self.lately.back().is_none_or(|last| last.elapsed() >= PAUSES.longest) {
            self.failed_restarts = 0;
        }
    }
}

impl Worker {
    /// Handles the failure of a resource.
    pub(super) fn failed(&mut self, index: usize, failure: ResourceFailure) {
        if self.finds_intervention(index) {
            return;
        }
        let resource = self.group.resources[index].clone();
        let is_left = self.is_left_alone(index);
        if failure.by_check && !is_left && self.watched[index].is_left_down() {
            // Maintenance mode has ended. Let the status decide: it may be starting by now.
            return self.watched[index].query_within(Duration::ZERO);
        }
        if std::mem::take(&mut self.watched[index].excused) && !failure.by_check && !is_left {
            self.log(
                Level::Warning,
                index,
                &msg!(resource_stopped_by_hand, group = self.group.name),
            );
            return self.try_again(index);
        }
        let (why, by_check) = (failure.why.clone(), failure.by_check);
        let is_news = self.watched[index].serving.failure().is_none();
        let unanswered = self.watched[index].serving.fail(failure);
        self.shared.board.explain((self.id.index(), index), &why, true);
        if is_left {
            let message = match self.shared.is_maintained() {
                true => msg!(resource_left_in_maintenance, why),
                false => msg!(resource_left_reported, why),
            };
            if is_news {
                self.log(Level::Warning, index, &message);
            }
            return self.board(index, ResourceHealth::Runs);
        }
        // Suspend monitoring of the resource and its dependents until they run again.
        self.watched.iter_mut().skip(index).for_each(WatchedResource::rest);
        self.watched.iter_mut().skip(index + 1).for_each(|one| one.restarts.succeeded());
        let watched = &mut self.watched[index];
        let left = watched.restarts.next(&resource.monitoring, Instant::now()) && !unanswered;
        if unanswered {
            watched.serving.restart_failed = true;
            // Another node may try to run the group. Meanwhile, give a slow resource its full start
            // timeout here.
            let ran = Duration::from_micros(clock::now().since(watched.serving.started).micros());
            let rest =
                if by_check { resource.start_timeout.saturating_sub(ran) } else { Duration::ZERO };
            watched.restarts.delay(rest.max(PAUSES.first));
        }
        self.board(index, ResourceHealth::Runs);
        self.update_serving();
        self.report_failure(index, &why, (left, unanswered));
        if self.watched[index].restarts.is_due() {
            self.try_again(index);
        }
    }

    /// Whether recovery is disabled for this resource.
    pub(super) fn is_left_alone(&self, index: usize) -> bool {
        let on_failure = self.group.resources[index].monitoring.on_failure;
        self.shared.is_maintained() || on_failure == OnFailure::Report
    }

    /// Logs the consequence of a failure, and notifies the engine if no restart is `left`.
    fn report_failure(&mut self, index: usize, why: &Message, (left, unanswered): (bool, bool)) {
        let Monitoring { restarts: most, window, failure_timeout, .. } =
            self.group.resources[index].monitoring;
        let (count, window) = (self.watched[index].restarts.count(), format_duration(window));
        if left {
            self.log(Level::Warning, index, &msg!(resource_restarting, why, count, most, window));
        } else if !std::mem::replace(&mut self.failing, true) {
            let message = match unanswered {
                true => msg!(resource_restart_failed, why),
                false => msg!(resource_restarts_used, why, count, window),
            };
            self.log(Level::Error, index, &message);
            self.shared
                .report_problem(RepeatedFailure { group: self.id, failing: Some(failure_timeout) });
        }
    }

    /// Restarts a resource and its dependents.
    pub(super) fn try_again(&mut self, index: usize) {
        let label = self.label(&self.group.resources[index]);
        match self.restart_from(index, true) {
            Ok(()) => info!(target: "resource", "{label}: restarted"),
            // Aborted for an engine job or the daemon's exit: not a failure.
            Err(_) if self.slots.job_waits() || self.slots.quits() => {}
            Err(why) => self.failed(index, ResourceFailure::now(why)),
        }
    }

    /// Returns the first resource at or before `index` that has a pending restart. Later resources
    /// must wait for that restart.
    pub(super) fn waits(&self, index: usize) -> Option<usize> {
        let first = self.watched.iter().take(index + 1);
        first.into_iter().position(|one| one.restarts.due().is_some())
    }

    /// Stops a resource and its dependents in reverse order, and starts them again. `failed`
    /// shortens the stop timeout.
    pub(super) fn restart_from(&mut self, index: usize, failed: bool) -> Result<(), Message> {
        self.watched[index].serving.started = clock::now();
        self.stop_from(index, failed).map_err(|(_, why)| why)?;
        self.start_from(index, index)
    }

    /// Restarts a resource on request. If it fails to stop, it and its dependents keep running:
    /// moving the group would need the same stop.
    pub(super) fn restart_on_request(&mut self, index: usize) -> Result<(), Message> {
        if self.watched[index].serving.failure().is_none() {
            let resources = self.group.resources[index..].to_vec();
            if let Some(why) = resources.iter().find_map(|it| self.restart_obstacle(it)) {
                let why = msg!(resource_left_as_is, why);
                self.log(Level::Error, index, &why);
                self.shared.board.explain((self.id.index(), index), &why, true);
                return Ok(());
            }
            let serving = &mut self.watched[index].serving;
            (serving.state, serving.runs) = (ServingState::Restarting(clock::now()), false);
            self.update_serving();
        }
        let Err((place, why)) = self.stop_from(index, false) else {
            return self.start_from(index, index);
        };
        if self.slots.stop_waits() || self.slots.quits() {
            return Ok(());
        }
        latido_api::event_log::log_event(
            Level::Error,
            &self.group.name,
            &msg!(resource_left_as_is, why),
        );
        self.shared.board.explain((self.id.index(), place), &why, true);
        for place in index..=place {
            self.watched[place].begin(&self.group.resources[place]);
            self.board(place, ResourceHealth::Runs);
        }
        self.start_from(place + 1, index)
    }

    /// Stops a resource and its dependents in reverse order. An error holds the failing index.
    fn stop_from(&mut self, index: usize, failed: bool) -> Result<(), (usize, Message)> {
        let resources = self.group.resources.clone();
        for (place, resource) in resources.iter().enumerate().skip(index).rev() {
            if self.slots.stop_waits() {
                return Err((place, msg!(resource_stop_wanted)));
            }
            let label = self.label(resource);
            let resource = self.to_stop(place, failed && place == index);
            self.watched[place].rest();
            let started = self.started[place];
            self.stop_resource(&label, Some(place), &resource, started, ScriptAbort::OnStop)
                .map_err(|why| (place, msg!(resource_not_stopped, resource = label, why)))?;
        }
        Ok(())
    }

    /// The resource's settings for a stop, with a shorter timeout if it has `failed`.
    pub(super) fn to_stop(&self, index: usize, failed: bool) -> Resource {
        let mut resource = self.group.resources[index].clone();
        if failed {
            resource.stop_timeout = resource.stop_timeout.min(STOP_LIMIT);
            self.watched[index].end_freeze();
        }
        resource
    }

    /// The resource's settings for a restart.
    fn to_start(&self, index: usize) -> Resource {
        let mut resource = self.group.resources[index].clone();
        let serving = &self.watched[index].serving;
        let is_default =
            resource.start_timeout == Resource::new(resource.kind.clone()).start_timeout;
        if is_default && serving.failure().is_some() && !serving.restart_failed {
            resource.start_timeout = resource.start_timeout.min(RESTART_LIMIT);
        }
        resource
    }

    /// Starts the resources in order, beginning at `first`. `index` is the resource being
    /// restarted.
    fn start_from(&mut self, first: usize, index: usize) -> Result<(), Message> {
        let resources = self.group.resources.clone();
        for (place, resource) in resources.iter().enumerate().skip(first) {
            if self.slots.stop_waits() {
                return Err(msg!(resource_stop_wanted));
            }
            let label = self.label(resource);
            self.start_resource(&label, place, &self.to_start(place)).map_err(|why| {
                msg!(resource_not_started, resource = (place != index).then_some(&label), why)
            })?;
            self.watched[place].begin(resource);
            self.watched[place].restarts.succeeded();
            self.board(place, ResourceHealth::Runs);
        }
        Ok(())
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_first_restart_comes_at_once_and_the_others_after_growing_pauses() {
        let monitoring = Monitoring::default();
        let (mut restarts, mut now) = (Restarts::default(), Instant::now());
        let mut pauses = Vec::new();
        for number in 0..12 {
            assert_eq!(restarts.next(&monitoring, now), number < 3, "restart {number}");
            let again = restarts.due().expect("the next one");
            pauses.push(again - now);
            now = again;
        }
        assert_eq!(pauses[0], Duration::ZERO);
        assert!(pauses[1] >= PAUSES.first && pauses.windows(2).all(|pair| pair[0] <= pair[1]));
        assert_eq!(pauses.last(), Some(&PAUSES.longest));
        // Restarts outside the window do not count.
        restarts.succeeded();
        now += monitoring.window;
        assert!(restarts.next(&monitoring, now) && restarts.count() == 1);
    }
}
