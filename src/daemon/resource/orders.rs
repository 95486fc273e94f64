//! Requests from users and checks about single resources, queued for the group's worker.
use super::serving::{CheckAnswer, ResourceFailure};
use super::shared::ResourcesShared;
use super::worker::Worker;
use super::{Resources, WorkerSlots};
use latido_core::id::GroupId;
use latido_platform::thread::lock;
use std::collections::VecDeque;
use std::sync::{Arc, Mutex};

/// Maximum number of queued requests; beyond it the oldest are dropped.
const WAITING_MAX: usize = 4096;

/// A request. The numbers are resource indices within the group.
pub(super) enum ResourceOrder {
    Restart(usize),
    /// Clears the failures of one resource, or (`None`) of all.
    Clear(Option<usize>),
    /// The latest result of a check.
    Checked {
        resource: usize,
        run: u64,
        check: usize,
        answer: CheckAnswer,
    },
    /// The current roles of the promotable resources.
    Roles(super::promotable::Roles),
}

/// A worker's queue. The engine never uses it, so a lock is fine.
pub(super) type OrderQueue = Mutex<VecDeque<ResourceOrder>>;

/// A handle for queuing requests. Must not be used on the engine's thread.
#[derive(Clone)]
pub struct Orders {
    slots: Vec<Arc<WorkerSlots>>,
    shared: Arc<ResourcesShared>,
}

impl std::fmt::Debug for Orders {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("Orders").field("groups", &self.slots.len()).finish()
    }
}

impl Resources {
    /// A handle for requests about single resources.
    pub fn orders(&self) -> Orders {
        Orders { slots: self.slots.clone(), shared: Arc::clone(&self.shared) }
    }
}

impl Orders {
    /// The index of the interface on which a group that runs here keeps this address, even while it
    /// is suspended.
    pub fn interface_of(&self, group: GroupId, address: std::net::IpAddr) -> Option<u32> {
        let held = lock(self.shared.groups.get(group.index())?);
        held.iter().find(|it| it.plan.address.address == address).map(|it| it.plan.lan.index)
    }

    /// Restarts a local resource and its dependents.
    pub fn restart(&self, group: GroupId, resource: usize) {
        self.give(group, ResourceOrder::Restart(resource));
    }

    /// Clears the failure counts of all resources of a group.
    pub fn clear_group(&self, group: GroupId) {
        self.give(group, ResourceOrder::Clear(None));
    }

    /// Reports any result of a check.
    pub fn answered(
        &self,
        group: GroupId,
        (resource, run): (usize, u64),
        check: usize,
        answer: CheckAnswer,
    ) {
        self.give(group, ResourceOrder::Checked { resource, run, check, answer });
    }

    /// Makes a group's worker re-evaluate its health.
    pub fn wake(&self, group: GroupId) {
        self.slots.get(group.index()).into_iter().for_each(|slots| slots.wake.set());
    }

    /// Sets maintenance mode, in which failures trigger no action.
    pub fn maintain(&self, on: bool) {
        self.shared.set_maintained(on);
        self.slots.iter().for_each(|slots| slots.wake.set());
    }

    pub(super) fn give(&self, group: GroupId, order: ResourceOrder) {
        let Some(slots) = self.slots.get(group.index()) else { return };
        let mut waiting = lock(&slots.orders);
        if waiting.len() >= WAITING_MAX {
            waiting.pop_front();
        }
        waiting.push_back(order);
        drop(waiting);
        slots.wake.set();
    }
}

impl Worker {
    /// Handles the queued requests.
    pub(super) fn serve_orders(&mut self) {
        loop {
            let order = lock(&self.slots.orders).pop_front();
            let Some(order) = order else { return };
            match order {
                ResourceOrder::Restart(index) if self.up && index < self.watched.len() => {
                    let label = self.label(&self.group.resources[index]);
                    log::info!(target: "resource", "{label}: restart requested");
                    let first = self.waits(index).unwrap_or(index);
                    match self.restart_on_request(first) {
                        Ok(()) => {}
                        // Aborted for an engine job or the daemon's exit: not a failure.
                        Err(_) if self.slots.job_waits() || self.slots.quits() => {}
                        Err(why) => self.failed(first, ResourceFailure::now(why)),
                    }
                }
                ResourceOrder::Clear(one) => {
                    let all = 0..self.watched.len();
                    for index in all.filter(|index| one.is_none_or(|one| one == *index)) {
                        self.watched[index].restarts.clear();
                        self.shared.board.clear((self.id.index(), index));
                    }
                }
                ResourceOrder::Checked { resource, run, check, answer }
                    if self.watched.get(resource).is_some_and(|watched| watched.run == run) =>
                {
                    self.take_check(resource, check, answer);
                }
                ResourceOrder::Roles(roles) => self.take_roles(roles),
                // The resource is not running here, was removed, or has since been restarted.
                ResourceOrder::Restart(_) | ResourceOrder::Checked { .. } => {}
            }
        }
    }

    /// Handles a check's result. A failed check counts as a failed status.
    fn take_check(&mut self, index: usize, check: usize, answer: CheckAnswer) {
        if self.suspended {
            return;
        }
        self.watched[index].serving.note_answer(check, answer.clone());
        let is_watched = self.waits(index).is_none() && self.watched[index].intervention.is_none();
        if let CheckAnswer::Failed(why, since) = answer
            && self.up
            && is_watched
        {
            self.failed(index, ResourceFailure { why, since, by_check: true });
        }
    }
}
