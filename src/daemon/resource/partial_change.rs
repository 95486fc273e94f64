//! Partial changes to a running group: a reload removes some resources and adds others. The rest
//! are not touched.
//!
//! The engine that owns the group makes the change and can roll it back: a new resource that fails
//! to start must not take down the running service.
use super::leftover::is_same;
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use super::{Resources, WorkerSlots};
use latido_config::GroupConfig;
use latido_driver::state::ResourceHealth;
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex};

/// A change to a group. An empty change only waits for the worker's current job.
#[derive(Clone, Debug)]
pub struct GroupChange {
    /// Which resources are removed.
    pub gone: Vec<bool>,
    /// The new configuration.
    pub next: GroupConfig,
    /// Which of the resources of `next` are new.
    pub new: Vec<bool>,
}

/// The labels of the stopped resources, or the failure to stop or start one.
type ChangeResult = Result<Vec<String>, String>;

enum ChangeTask {
    Stop(Vec<bool>),
    Start(GroupConfig, Vec<bool>),
    /// Rolls back the starts.
    Unstart,
    /// Rolls back the stops.
    Unstop,
}

/// A task and its reply channel.
pub(super) struct ChangeOrder {
    task: ChangeTask,
    done: SyncSender<ChangeResult>,
}

/// A worker's pending task. The engine never uses it, so a lock is fine.
pub(super) type ChangeSlot = Mutex<Option<ChangeOrder>>;

/// The completed steps of a change, for rollback.
pub(super) struct UndoLog {
    before: GroupConfig,
    stopped: Vec<usize>,
    started: Vec<usize>,
}

/// A handle that makes the workers apply changes to their groups. Do not use it on the engine's
/// thread.
#[derive(Clone)]
pub struct GroupChanger(Vec<Arc<WorkerSlots>>);

impl Resources {
    /// A handle for changing the groups' resources.
    pub fn parts(&self) -> GroupChanger {
        GroupChanger(self.slots.clone())
    }
}

impl GroupChanger {
    /// Applies one change to each group that runs here. Removed resources are stopped in reverse
    /// order in all groups, then new ones are started in order. Returns the stopped resources.
    ///
    /// # Errors
    /// A resource failed to stop or start; call [`take_back`](Self::take_back).
    pub fn change(&self, steps: Vec<GroupChange>) -> Result<Vec<String>, String> {
        let stopped = self.have(steps.iter().map(|step| ChangeTask::Stop(step.gone.clone())))?;
        self.have(steps.into_iter().map(|step| ChangeTask::Start(step.next, step.new)))?;
        Ok(stopped)
    }

    /// Undoes the last change of every group.
    ///
    /// # Errors
    /// The resources that could not be restored.
    pub fn take_back(&self) -> Result<(), String> {
        let unstarted = self.have(self.0.iter().map(|_| ChangeTask::Unstart));
        let unstopped = self.have(self.0.iter().map(|_| ChangeTask::Unstop));
        unstarted.and(unstopped).map(drop)
    }

    fn have(&self, tasks: impl Iterator<Item = ChangeTask>) -> Result<Vec<String>, String> {
        let order = |(slots, task): (&Arc<WorkerSlots>, ChangeTask)| -> Receiver<ChangeResult> {
            let (done, outcome) = sync_channel(1);
            *lock(&slots.part) = Some(ChangeOrder { task, done });
            slots.wake.set();
            if slots.quits() {
                // Withdraw the task: the worker may already have exited.
                lock(&slots.part).take();
            }
            outcome
        };
        let waiting: Vec<Receiver<ChangeResult>> = self.0.iter().zip(tasks).map(order).collect();
        let (mut stopped, mut failed) = (Vec::new(), Vec::new());
        for outcome in waiting {
            match outcome.recv() {
                Ok(Ok(labels)) => stopped.extend(labels),
                Ok(Err(why)) => failed.push(why),
                Err(_) => failed.push("the daemon is stopping".to_owned()),
            }
        }
        if failed.is_empty() { Ok(stopped) } else { Err(failed.join("; ")) }
    }
}

impl Worker {
    /// Runs the pending task. Returns whether there was one.
    pub(super) fn change_part(&mut self) -> bool {
        // The engine's pending job comes first, because it may adopt the group.
        let next = lock(&self.slots.part).take_if(|_| !self.slots.job_waits());
        let Some(ChangeOrder { task, done }) = next else { return false };
        let outcome = match task {
            ChangeTask::Stop(gone) => self.stop_marked(&gone),
            ChangeTask::Start(next, new) => self.start_marked(next, &new),
            ChangeTask::Unstart => self.unstart(),
            ChangeTask::Unstop => self.unstop(),
        };
        // The requester may no longer be waiting.
        let _ = done.send(outcome);
        true
    }

    /// Drops the pending task, which wakes its requester.
    pub(super) fn refuse_changes(&self) {
        lock(&self.slots.part).take();
    }

    fn stop_marked(&mut self, gone: &[bool]) -> ChangeResult {
        let before = self.group.clone();
        self.changed = Some(UndoLog { before, stopped: Vec::new(), started: Vec::new() });
        let mut labels = Vec::new();
        for index in marked(gone).into_iter().rev() {
            if !self.may_run(index) {
                continue;
            }
            self.stop_one(index, true)?;
            self.changed.iter_mut().for_each(|done| done.stopped.push(index));
            labels.extend(self.group.resources.get(index).map(|resource| self.label(resource)));
        }
        Ok(labels)
    }

    fn start_marked(&mut self, next: GroupConfig, new: &[bool]) -> ChangeResult {
        let unchanged = !new.contains(&true) && next.resources.len() == self.group.resources.len();
        if unchanged || !self.up {
            return Ok(Vec::new());
        }
        if self.changed.is_none() {
            return Err(format!(
                "group {} was stopped or started during the reload",
                self.group.name
            ));
        }
        self.become_group(next);
        for index in marked(new) {
            // Record the start beforehand: even a failed one must be rolled back.
            self.changed.iter_mut().for_each(|done| done.started.push(index));
            self.start_one(index)?;
        }
        Ok(Vec::new())
    }

    fn unstart(&mut self) -> ChangeResult {
        let Some(done) = &mut self.changed else { return Ok(Vec::new()) };
        let (before, started) = (done.before.clone(), std::mem::take(&mut done.started));
        let mut outcome = Ok(Vec::new());
        for index in started.into_iter().rev() {
            // A resource without a script was never started.
            outcome = self.stop_one(index, false).and(outcome);
        }
        self.become_group(before);
        outcome
    }

    fn unstop(&mut self) -> ChangeResult {
        let stopped = self.changed.take().map(|done| done.stopped).unwrap_or_default();
        let mut outcome = Ok(Vec::new());
        for index in stopped.into_iter().rev() {
            if self.up {
                outcome = self.start_one(index).and(outcome);
            }
        }
        outcome
    }

    /// Switches to the group's new configuration, without starting or stopping any resource.
    fn become_group(&mut self, group: GroupConfig) {
        self.started = vec![self.up; group.resources.len()];
        let mut before: Vec<_> =
            self.group.resources.drain(..).zip(self.watched.drain(..)).collect();
        self.group = group;
        for index in 0..self.group.resources.len() {
            let resource = &self.group.resources[index];
            let known = before.iter().position(|(old, _)| is_same(old, resource));
            let watched = match known {
                Some(place) => before.swap_remove(place).1,
                None => WatchedResource::new(self.shared.tag(), resource),
            };
            self.watched.push(watched);
        }
        self.shared.board.resize(self.id.index(), self.watched.len());
    }

    /// Whether this resource runs, or was left behind by a stop that failed.
    fn may_run(&self, index: usize) -> bool {
        self.up || self.started.get(index).copied().unwrap_or(false)
    }

    fn stop_one(&mut self, index: usize, started: bool) -> Result<(), String> {
        let Some(resource) = self.group.resources.get(index).cloned() else { return Ok(()) };
        let label = self.label(&resource);
        if let Some(watched) = self.watched.get_mut(index) {
            // The resource's exit is expected, so stop monitoring it and cancel any pending
            // restart.
            watched.rest();
            watched.restarts.succeeded();
        }
        // A stop of the whole group has its own timeout, and aborts this one.
        let stopped =
            self.stop_resource(&label, Some(index), &resource, started, ScriptAbort::OnStop);
        stopped.map_err(|why| {
            self.log_failure(&label, msg!(resource_not_stopped, resource = label, why))
        })
    }

    fn start_one(&mut self, index: usize) -> Result<(), String> {
        let Some(resource) = self.group.resources.get(index).cloned() else { return Ok(()) };
        let label = self.label(&resource);
        let started = self.start_resource(&label, index, &resource);
        started.map_err(|why| {
            self.log_failure(&label, msg!(resource_not_started, resource = label, why))
        })?;
        if let Some(watched) = self.watched.get_mut(index) {
            watched.begin(&resource);
            self.board(index, ResourceHealth::Runs);
        }
        Ok(())
    }

    /// Logs a failure whose text names the resource, and returns it for the reply.
    fn log_failure(&self, label: &str, failure: Message) -> String {
        latido_api::event_log::log_about(latido_api::Level::Error, label, failure.clone());
        failure.into()
    }
}

fn marked(marks: &[bool]) -> Vec<usize> {
    (0..).zip(marks).filter(|(_, marked)| **marked).map(|(index, _)| index).collect()
}
