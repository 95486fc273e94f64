//! Starting, stopping and probing of resources, outside the engine's thread.
//!
//! Each group has a worker thread that runs its jobs in sequence. A stop aborts a running start or
//! probe, and cannot be aborted itself. Another thread, the keeper, renews and announces the
//! addresses. The engine keeps extending an ownership deadline for each group that it runs
//! (`deadlines`); if the deadline passes, the keeper withdraws the group's addresses.
//!
#![cfg_attr(doc, doc = include_str!("assumptions.md"))]
mod action;
mod address;
mod address_events;
mod address_upkeep;
mod claim;
mod commands;
mod definition;
mod environment;
mod events;
mod held_address;
mod intervention;
mod ipvs;
mod kill;
pub mod kinds;
mod leftover;
mod listeners;
mod liveness;
mod lost_program;
mod mount;
mod native;
mod neighbour_check;
mod ocf;
mod orders;
mod outside_daemon;
mod own_address;
mod pacemaker;
mod partial_change;
mod preflight;
mod prerequisites;
mod probe;
mod promotable;
mod readiness;
mod recover;
mod run;
mod run_markers;
mod script;
pub mod service_files;
mod service_processes;
mod serving;
mod shared;
mod source;
mod source_upkeep;
mod status_query;
mod stop_targets;
mod stop_wait;
mod stray;
mod sync_hooks;
mod systemd;
mod translations;
mod watch;
mod worker;

#[cfg(test)]
mod tests;

pub use address::OwnAddress;
pub use address::adopt_addresses;
pub use address::{cards_in_subnet, home_card};
pub use commands::commands_of;
pub use definition::{ResourceDefinition, definitions};
pub use environment::environment;
pub use latido_driver::Inspection;
pub use latido_driver::machine::is_own_address;
pub use latido_driver::state::{CheckStatus, ResourceHealth, ResourceStatus, ResourceTable};
pub use leftover::{Leftovers, is_same};
pub use native::act;
pub use ocf::described;
pub use orders::Orders;
pub use own_address::{ExpectedAddress, ExpectedAddresses};
pub use pacemaker::{CrmView, answer};
pub use partial_change::{GroupChange, GroupChanger};
pub use preflight::{
    find_own_address, has_addresses_of, own_address, own_address_among, processes_of, refuse_own,
    started_at_boot,
};
pub use prerequisites::prepare_units;
pub use promotable::Roles;
pub use readiness::{Obstacle, notify_obstacle, obstacles, server_check_obstacle};
pub use recover::RepeatedFailure;
pub use serving::CheckAnswer;
pub use shared::AddressConflict;
pub use source::remove_stale_routes;
pub use sync_hooks::DataPhase;

use latido_core::health::LocalHealth;
use latido_core::id::{GroupId, JobId};
use latido_core::io::Outcome;
use latido_core::time::Instant;
use latido_messages::msg;
use latido_platform::gate::{Cover, Tag};
use latido_platform::process::Wake;
use latido_platform::sched;
use latido_platform::thread::lock;
use latido_platform::threads;
use std::io;
use std::path::Path;
use std::sync::Arc;
use std::sync::atomic::{AtomicBool, AtomicU64, Ordering};
use std::thread::JoinHandle;

/// Marks a slot that holds a job.
const TAKEN: u64 = 1 << 63;
const KIND_SHIFT: u32 = 32;

/// The result of a start, stop or probe.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct JobResult {
    /// The group.
    pub group: GroupId,
    /// The id that was passed with the job.
    pub job: JobId,
    /// Its outcome.
    pub outcome: Outcome,
}

/// The facts about this node that resources need.
#[derive(Clone, Copy, Debug)]
pub struct NodeContext<'a> {
    /// This node's name, for the scripts' environment.
    pub node: &'a str,
    /// Heartbeat's directory, for the scripts' environment.
    pub ha_dir: Option<&'a Path>,
    /// The quorum rule, which is used to explain address conflicts.
    pub rule: latido_config::Rule,
}

/// Owns the threads that start, stop and probe the groups.
pub struct Resources {
    slots: Vec<Arc<WorkerSlots>>,
    shared: Arc<shared::ResourcesShared>,
    threads: Vec<JoinHandle<()>>,
}

/// A job of a group's worker.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum WorkerJob {
    Start(JobId),
    Stop(JobId),
    Probe(JobId),
}

/// A worker's pending jobs: a stop, and the newest start or probe. They are lock-free, so that a
/// worker cannot block the engine.
struct WorkerSlots {
    stop: AtomicU64,
    next: AtomicU64,
    quit: AtomicBool,
    wake: Wake,
    /// The change that a reload makes to the group.
    part: partial_change::ChangeSlot,
    /// Requests from users, and check results.
    orders: orders::OrderQueue,
}

impl WorkerSlots {
    fn new() -> io::Result<Self> {
        Ok(WorkerSlots {
            stop: AtomicU64::new(0),
            next: AtomicU64::new(0),
            quit: AtomicBool::new(false),
            wake: Wake::new()?,
            part: partial_change::ChangeSlot::default(),
            orders: orders::OrderQueue::default(),
        })
    }

    fn put(&self, slot: &AtomicU64, kind: u64, job: JobId) {
        slot.store(TAKEN | kind << KIND_SHIFT | u64::from(job.0), Ordering::Release);
        self.wake.set();
    }

    /// Takes the next job. A stop has priority.
    fn take(&self) -> Option<WorkerJob> {
        let job = |word: u64| JobId(word as u32);
        match self.stop.swap(0, Ordering::Acquire) {
            0 => {}
            word => return Some(WorkerJob::Stop(job(word))),
        }
        match self.next.swap(0, Ordering::Acquire) {
            0 => None,
            word if word >> KIND_SHIFT & 1 == 0 => Some(WorkerJob::Start(job(word))),
            word => Some(WorkerJob::Probe(job(word))),
        }
    }

    fn job_waits(&self) -> bool {
        [&self.stop, &self.next].iter().any(|slot| slot.load(Ordering::Acquire) != 0)
    }

    fn stop_waits(&self) -> bool {
        self.stop.load(Ordering::Acquire) != 0 || self.quits()
    }

    fn quits(&self) -> bool {
        self.quit.load(Ordering::Acquire)
    }
}

impl Resources {
    /// Starts the threads in the caller's network namespace. `vouch[g]` is the ownership deadline
    /// of group g, in µs of CLOCK_BOOTTIME; when it passes, the group's addresses are withdrawn.
    /// The workers call `report` after each job.
    ///
    /// # Errors
    /// A socket, descriptor or thread cannot be created.
    pub fn new(
        groups: &[latido_config::GroupConfig],
        who: NodeContext<'_>,
        deadlines: Arc<[AtomicU64]>,
        report: impl Fn(JobResult) + Send + Sync + Clone + 'static,
    ) -> io::Result<Self> {
        Self::with_priority(groups, who, deadlines, report, None)
    }

    /// Like [`new`](Self::new), but gives the threads real-time priority (SCHED_RR, 1 to 99), which
    /// scripts do not inherit. Failure to set the priority only logs a warning.
    ///
    /// # Errors
    /// As [`new`](Self::new).
    pub fn with_priority(
        groups: &[latido_config::GroupConfig],
        who: NodeContext<'_>,
        deadlines: Arc<[AtomicU64]>,
        report: impl Fn(JobResult) + Send + Sync + Clone + 'static,
        priority: Option<u8>,
    ) -> io::Result<Self> {
        if deadlines.len() < groups.len() {
            return Err(io::Error::new(
                io::ErrorKind::InvalidInput,
                format!("{} groups, but only {} vouchers", groups.len(), deadlines.len()),
            ));
        }
        let shared = Arc::new(shared::ResourcesShared::new(groups, who.rule, deadlines)?);
        let mut all =
            Resources { slots: Vec::new(), shared: Arc::clone(&shared), threads: Vec::new() };
        let mut keeper = address_upkeep::AddressKeeper::new(shared)?;
        all.spawn((threads::KEEPER, ""), priority, move || keeper.run())?;
        for (group, id) in groups.iter().zip(GroupId::all()) {
            let slots = Arc::new(WorkerSlots::new()?);
            let mut worker = worker::Worker::new(
                group.clone(),
                id,
                (who.node, who.ha_dir),
                Arc::clone(&slots),
                Arc::clone(&all.shared),
                Box::new(report.clone()),
            )?;
            all.slots.push(slots);
            all.spawn((threads::GROUP, &group.name), priority, move || worker.run())?;
        }
        let _ = all.shared.workers.set(all.slots.clone());
        Ok(all)
    }

    fn spawn(
        &mut self,
        (role, subject): (threads::ThreadRole, &str),
        priority: Option<u8>,
        run: impl FnOnce() + Send + 'static,
    ) -> io::Result<()> {
        let thread = role.start_for(subject, move || {
            if let Some(Err(error)) = priority.map(sched::realtime) {
                latido_api::event_log::log_node_event(
                    latido_api::Level::Warning,
                    msg!(resource_no_priority, error = error.to_string()),
                );
            }
            run();
        })?;
        self.threads.push(thread);
        Ok(())
    }

    /// Starts the group's resources in order, and adopts those that already run. Never blocks or
    /// allocates. A newer start or probe replaces one that has not begun.
    pub fn start(&self, group: GroupId, job: JobId) {
        if let Some(slots) = self.slots.get(group.index()) {
            slots.put(&slots.next, 0, job);
        }
    }

    /// Stops the group's resources in reverse order, continuing after a failure, and aborts a
    /// running start. Never blocks or allocates.
    pub fn stop(&self, group: GroupId, job: JobId) {
        if let Some(slots) = self.slots.get(group.index()) {
            slots.next.store(0, Ordering::Release);
            slots.put(&slots.stop, 0, job);
            // The order matters: the worker clears this flag and then checks for a pending stop.
            self.shared.set_stopping(group.index(), true);
        }
    }

    /// Finds out which of the group's resources run. Never blocks or allocates.
    /// [`start`](Self::start) can then adopt them.
    pub fn probe(&self, group: GroupId, job: JobId) {
        if let Some(slots) = self.slots.get(group.index()) {
            slots.put(&slots.next, 1, job);
        }
    }

    /// Announces the group's addresses again, at once and three times more. Never blocks.
    pub fn announce(&self, group: GroupId) {
        self.shared.announce_again(group.index());
    }

    /// Records whether the nodes of a pair hear each other, which is used to explain address
    /// conflicts.
    pub fn set_heard(&self, heard: bool) {
        self.shared.set_heard(heard);
    }

    /// Sets the callback for address conflicts. Only the first call has an effect.
    pub fn on_conflict(&self, on_conflict: impl Fn(AddressConflict) + Send + Sync + 'static) {
        let _ = self.shared.on_conflict.set(Box::new(on_conflict));
    }

    /// Makes addresses wait for the lease gate on new interfaces. Only the first call has an
    /// effect.
    pub fn wait_for(&self, cover: Cover) {
        let _ = self.shared.cover.set(cover);
    }

    /// Keeps the latest output of services in `dir` after their scripts exit. A separate process
    /// reads it, and survives the engine. The running program must have the command `output` (see
    /// [`latido_platform::output_reader`]). Only the first call has an effect.
    pub fn keep_output(&self, dir: &Path) {
        let _ = self.shared.outputs.set(dir.to_owned());
        let runtime = dir.parent().unwrap_or(dir);
        self.shared.set_tag(Tag::of_directory(runtime).to_string());
    }

    /// Adds variables to the scripts' environment. Only the first call has an effect.
    pub fn set_script_environment(&self, environment: &[(String, String)]) {
        let _ = self.shared.environment.set(environment.to_vec());
    }

    /// Sets the callback for repeated failures. Only the first call has an effect.
    pub fn on_repeated_failure(&self, listener: impl Fn(RepeatedFailure) + Send + Sync + 'static) {
        let _ = self.shared.listener.set(Box::new(listener));
    }

    /// Sets the callback for changes of a group's health. Only the first call has an effect.
    pub fn on_health(&self, listener: impl Fn(GroupId, LocalHealth) + Send + Sync + 'static) {
        let _ = self.shared.health_listener.set(Box::new(listener));
    }

    /// Sets the end of a group's lease, at which its remaining processes are killed. `None`: no
    /// lease. Never blocks.
    pub fn set_lease(&self, group: GroupId, until: Option<Instant>) {
        self.shared.set_lease(group.index(), until.map_or(u64::MAX, Instant::micros));
    }

    /// The interfaces on which floating addresses wait for the machine's own.
    pub fn expected_addresses(&self) -> ExpectedAddresses {
        self.shared.expected.clone()
    }

    /// The published status of each resource.
    pub fn board(&self) -> ResourceTable {
        self.shared.board.clone()
    }

    /// Has the workers stop the resources of an earlier configuration. Call it once, before the
    /// first job.
    pub fn clear_up(&self, leftovers: &Arc<Leftovers>) {
        let _ = self.shared.leftovers.set(Arc::clone(leftovers));
    }

    /// Ends the running scripts before an immediate exit, so that they do not overlap with those of
    /// the next engine. The addresses stay for as long as their deadlines allow.
    pub fn cut_off(&self) {
        address_upkeep::prolong(&self.shared);
        self.shared.scripts.iter().for_each(|script| script.cut_off());
    }

    /// Stops the threads and kills any running script. Addresses that were not removed expire
    /// within a second.
    pub fn shutdown(mut self) {
        self.end();
    }

    fn end(&mut self) {
        for slots in &self.slots {
            slots.quit.store(true, Ordering::Release);
            slots.wake.set();
        }
        self.shared.quit();
        for thread in self.threads.drain(..) {
            // The panic handler has already printed any panic.
            let _ = thread.join();
        }
    }
}

impl Drop for Resources {
    fn drop(&mut self) {
        self.end();
    }
}
