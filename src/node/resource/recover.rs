//! Recovery of a failed resource: it is started again where it is, with what depends on it; if that
//! happens too often, its group goes to another node that is able, or stays and is tried again.
use super::JobResult;
use super::status::{ResourceHealth, ResourceStatus};
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use latido_config::{Monitoring, format_duration};
use latido_core::id::GroupId;
use latido_platform::backoff::Backoff;
use log::{error, info, warn};
use std::collections::VecDeque;
use std::time::{Duration, Instant};

/// Before the second restart within the window, and so on; the first one comes at once.
const PAUSES: Backoff = Backoff::millis(500, 60_000);
/// What has failed may take so long to end by itself: clients are without it meanwhile.
const STOP_LIMIT: Duration = Duration::from_secs(10);

/// A resource of a group fails again and again, or does not any more.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct RepeatedFailure {
    /// Whose.
    pub group: GroupId,
    /// `Some`: no restart is left; if the group goes to another node, this one does not take it
    /// back for so long. `None`: it runs again.
    pub failing: Option<Duration>,
}

/// The restarts of one resource.
#[derive(Debug, Default)]
pub(super) struct Restarts {
    /// Those within the window.
    lately: VecDeque<Instant>,
    /// The next one.
    again: Option<Instant>,
    /// So many in a row came to nothing.
    vain: u32,
}

impl Restarts {
    pub(super) fn count(&self) -> u32 {
        u32::try_from(self.lately.len()).unwrap_or(u32::MAX)
    }

    /// When the next one comes.
    pub(super) fn due(&self) -> Option<Instant> {
        self.again
    }

    pub(super) fn is_due(&self) -> bool {
        self.again.is_some_and(|at| Instant::now() >= at)
    }

    /// One more failure; whether a restart is left for it.
    pub(super) fn next(&mut self, monitoring: &Monitoring, now: Instant) -> bool {
        while self.lately.front().is_some_and(|at| now - *at >= monitoring.window) {
            self.lately.pop_front();
        }
        let left = self.lately.len() < monitoring.restarts as usize;
        if left {
            self.lately.push_back(now);
        }
        let pause = match self.vain {
            0 if left && self.lately.len() == 1 => Duration::ZERO,
            vain => PAUSES.nth(vain),
        };
        self.vain = self.vain.saturating_add(1);
        self.again = Some(now + pause);
        left
    }

    /// The group was stopped here. What has failed lately counts when it returns.
    pub(super) fn rest(&mut self) {
        (self.again, self.vain) = (None, 0);
    }

    /// The next one has to wait.
    pub(super) fn postpone(&mut self) {
        self.again = Some(Instant::now() + PAUSES.first);
    }

    pub(super) fn succeeded(&mut self) {
        self.again = None;
    }

    /// It runs: if it has done so for a while, the next pause is short again.
    pub(super) fn settle(&mut self) {
        if self.lately.back().is_none_or(|last| last.elapsed() >= PAUSES.longest) {
            self.vain = 0;
        }
    }
}

impl<R: Fn(JobResult)> Worker<R> {
    /// A resource has failed.
    pub(super) fn failed(&mut self, index: usize, why: &str) {
        let resource = &self.group.resources[index];
        let (label, monitoring) = (self.label(resource), resource.monitoring.clone());
        if self.shared.is_maintained() {
            let known = self.shared.board.of(self.id.index());
            let is_told =
                |known: &ResourceStatus| matches!(known.health, ResourceHealth::LeftAlone(_));
            if !known.get(index).is_some_and(is_told) {
                warn!(target: "resource", "{label}: {why}; left alone, because of `latido \
                    maintenance on`");
            }
            return self.board(index, ResourceHealth::LeftAlone(why.to_owned()));
        }
        // Until it runs again there is no news of it, nor of what is started again after it.
        self.watched.iter_mut().skip(index).for_each(WatchedResource::rest);
        self.watched.iter_mut().skip(index + 1).for_each(|one| one.restarts.succeeded());
        let left = self.watched[index].restarts.next(&monitoring, Instant::now());
        let count = self.watched[index].restarts.count();
        if left {
            warn!(target: "resource", "{label}: {why}; started again ({count} of {} times within \
                {})", monitoring.restarts, format_duration(monitoring.window));
        } else if !std::mem::replace(&mut self.failing, true) {
            error!(target: "resource", "{label}: {why}; it was started again {count} times within \
                {} already: the group goes to another node that is able, and is tried again here \
                if there is none", format_duration(monitoring.window));
            self.shared.tell(RepeatedFailure {
                group: self.id,
                failing: Some(monitoring.failure_timeout),
            });
        }
        self.board(index, ResourceHealth::Failed(why.to_owned()));
        if self.watched[index].restarts.is_due() {
            self.try_again(index);
        }
    }

    /// Starts it again, with what depends on it.
    pub(super) fn try_again(&mut self, index: usize) {
        let label = self.label(&self.group.resources[index]);
        match self.restart_from(index, true) {
            Ok(()) => info!(target: "resource", "{label}: runs again"),
            // The engine's job comes first.
            Err(_) if self.slots.job_waits() || self.slots.quits() => {}
            Err(why) => self.failed(index, &why),
        }
    }

    /// The first resource up to this one that waits for its next start: what stands behind that one
    /// is not started before it.
    pub(super) fn waits(&self, index: usize) -> Option<usize> {
        let first = self.watched.iter().take(index + 1);
        first.into_iter().position(|one| one.restarts.due().is_some())
    }

    /// Stops a resource and what depends on it, last first, and starts them again. `failed`: it
    /// does not work, so that no long stop is waited for.
    pub(super) fn restart_from(&mut self, index: usize, failed: bool) -> Result<(), String> {
        self.stop_from(index, failed).map_err(|(_, why)| why)?;
        self.start_from(index, index)
    }

    /// Starts again what somebody wants to be started again. What does not stop goes on, with what
    /// depends on it: to give the group away would need the same stop.
    pub(super) fn restart_on_request(&mut self, index: usize) -> Result<(), String> {
        let Err((place, why)) = self.stop_from(index, false) else {
            return self.start_from(index, index);
        };
        if self.slots.stop_waits() || self.slots.quits() {
            return Ok(());
        }
        error!(target: "resource", "{}: {why}; it is left as it is", self.group.name);
        let monitoring = self.group.resources[place].monitoring.clone();
        self.watched[place].begin(&monitoring);
        self.board(place, ResourceHealth::Failed(why));
        self.board(place, ResourceHealth::Runs);
        self.start_from(place + 1, index)
    }

    /// Stops a resource and what depends on it, last first. An error has the place of what does not
    /// stop.
    fn stop_from(&mut self, index: usize, failed: bool) -> Result<(), (usize, String)> {
        let resources = self.group.resources.clone();
        for (place, resource) in resources.iter().enumerate().skip(index).rev() {
            if self.slots.stop_waits() {
                return Err((place, "a stop is wanted".to_owned()));
            }
            let (label, mut resource) = (self.label(resource), resource.clone());
            if failed && place == index {
                resource.stop_timeout = resource.stop_timeout.min(STOP_LIMIT);
                if self.watched[index].family.is_frozen() {
                    // It would hear no request.
                    self.watched[index].family.kill();
                }
            }
            self.watched[place].rest();
            let started = self.started[place];
            self.stop_resource(&label, Some(place), &resource, started, ScriptAbort::OnStop)
                .map_err(|why| (place, format!("{label} could not be stopped: {why}")))?;
        }
        Ok(())
    }

    /// Starts everything from this place on, first first. `index`: of what it is about.
    fn start_from(&mut self, first: usize, index: usize) -> Result<(), String> {
        let resources = self.group.resources.clone();
        for (place, resource) in resources.iter().enumerate().skip(first) {
            if self.slots.stop_waits() {
                return Err("a stop is wanted".to_owned());
            }
            let label = self.label(resource);
            self.start_resource(&label, place, resource).map_err(|why| match place == index {
                true => format!("it could not be started: {why}"),
                false => format!("{label} could not be started: {why}"),
            })?;
            self.watched[place].begin(&resource.monitoring);
            self.watched[place].restarts.succeeded();
            self.board(place, ResourceHealth::Runs);
        }
        if std::mem::take(&mut self.failing) {
            self.shared.tell(RepeatedFailure { group: self.id, failing: None });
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
        // What was long ago does not count.
        restarts.succeeded();
        now += monitoring.window;
        assert!(restarts.next(&monitoring, now) && restarts.count() == 1);
    }
}
