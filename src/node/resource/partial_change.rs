//! Partial changes of a group while it runs: a reload takes some of its resources out of the file
//! and puts others in. What stays is not touched.
//!
//! All of it happens under the engine that owns the group, and can be taken back: a new resource
//! that does not start must not cost the service that runs.
use super::leftover::is_same;
use super::status::ResourceHealth;
use super::watch::WatchedResource;
use super::worker::{ScriptAbort, Worker};
use super::{Resources, WorkerSlots};
use latido_config::GroupConfig;
use latido_messages::{Message, msg};
use latido_platform::thread::lock;
use std::sync::mpsc::{Receiver, SyncSender, sync_channel};
use std::sync::{Arc, Mutex};

/// How a group changes. Without any mark nothing happens, once its worker has ended what it does.
#[derive(Clone, Debug)]
pub struct GroupChange {
    /// Which of its resources go.
    pub gone: Vec<bool>,
    /// What it is from then on.
    pub next: GroupConfig,
    /// Which of the resources of `next` are new.
    pub new: Vec<bool>,
}

/// What came of it: the labels of what was stopped, or what did not stop or start.
type ChangeResult = Result<Vec<String>, String>;

/// What a worker is to do.
enum ChangeTask {
    Stop(Vec<bool>),
    Start(GroupConfig, Vec<bool>),
    /// Takes back what was started.
    Unstart,
    /// Takes back what was stopped.
    Unstop,
}

/// The same, and who waits for that.
pub(super) struct ChangeOrder {
    task: ChangeTask,
    done: SyncSender<ChangeResult>,
}

/// Where a worker finds its order. The engine never looks here, so a lock will do.
pub(super) type ChangeSlot = Mutex<Option<ChangeOrder>>;

/// What a change has done so far, so that it can be taken back.
pub(super) struct UndoLog {
    before: GroupConfig,
    stopped: Vec<usize>,
    started: Vec<usize>,
}

/// Has the workers change their groups; not for the engine's thread.
#[derive(Clone)]
pub struct GroupChanger(Vec<Arc<WorkerSlots>>);

impl Resources {
    /// For whoever changes what belongs to the groups.
    pub fn parts(&self) -> GroupChanger {
        GroupChanger(self.slots.clone())
    }
}

impl GroupChanger {
    /// Changes the groups that run here, one step for each: what goes is stopped, last first; when
    /// that has gone everywhere, what is new is started, first first. Returns what was stopped.
    ///
    /// # Errors
    /// What did not stop or start. Then [`take_back`](Self::take_back).
    pub fn change(&self, steps: Vec<GroupChange>) -> Result<Vec<String>, String> {
        let stopped = self.have(steps.iter().map(|step| ChangeTask::Stop(step.gone.clone())))?;
        self.have(steps.into_iter().map(|step| ChangeTask::Start(step.next, step.new)))?;
        Ok(stopped)
    }

    /// Undoes the last change of every group.
    ///
    /// # Errors
    /// What does not run again as it did.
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
                // Its worker may have looked here for the last time.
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
                Err(_) => failed.push("the daemon is ending".to_owned()),
            }
        }
        if failed.is_empty() { Ok(stopped) } else { Err(failed.join("; ")) }
    }
}

impl Worker {
    /// Carries out such an order, if there is one; whether there was.
    pub(super) fn change_part(&mut self) -> bool {
        // What the engine has asked for before comes first: it may be the adoption.
        let next = lock(&self.slots.part).take_if(|_| !self.slots.job_waits());
        let Some(ChangeOrder { task, done }) = next else { return false };
        let outcome = match task {
            ChangeTask::Stop(gone) => self.stop_marked(&gone),
            ChangeTask::Start(next, new) => self.start_marked(next, &new),
            ChangeTask::Unstart => self.unstart(),
            ChangeTask::Unstop => self.unstop(),
        };
        // Whoever asked may have gone.
        let _ = done.send(outcome);
        true
    }

    /// Nobody carries out an order any more: whoever waits for it hears that.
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
            return Err(format!("group {} has been stopped or started meanwhile", self.group.name));
        }
        self.become_group(next);
        for index in marked(new) {
            // Also what fails may have left something behind.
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
            // What has no script was never started.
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

    /// What is not started or stopped by name runs on.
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
            // Its end is no news, and what waits for its next start does not come.
            watched.rest();
            watched.restarts.succeeded();
        }
        // A stop of the whole group has its own time, and does not wait for this one.
        let stopped =
            self.stop_resource(&label, Some(index), &resource, started, ScriptAbort::OnStop);
        stopped.map_err(|why| self.tell(&label, msg!(resource_not_stopped, resource = label, why)))
    }

    fn start_one(&mut self, index: usize) -> Result<(), String> {
        let Some(resource) = self.group.resources.get(index).cloned() else { return Ok(()) };
        let label = self.label(&resource);
        let started = self.start_resource(&label, index, &resource);
        started
            .map_err(|why| self.tell(&label, msg!(resource_not_started, resource = label, why)))?;
        if let Some(watched) = self.watched.get_mut(index) {
            watched.begin(&resource);
            self.board(index, ResourceHealth::Runs);
        }
        Ok(())
    }

    /// Logs a failure whose text names the resource, and returns it for the reply.
    fn tell(&self, label: &str, failure: Message) -> String {
        crate::logging::log_about(latido_api::Level::Error, label, failure.clone());
        failure.into()
    }
}

fn marked(marks: &[bool]) -> Vec<usize> {
    (0..).zip(marks).filter(|(_, marked)| **marked).map(|(index, _)| index).collect()
}
