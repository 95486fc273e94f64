//! The worker thread of a group, which runs its jobs in sequence.
//!
#![cfg_attr(doc, doc = include_str!("services.md"))]
use super::address::{OwnAddress, machines, places, resolve};
use super::address_upkeep::yield_to_engine;
use super::events::{log_error, log_warning};
use super::held_address::{HeldAddress, Missing};
use super::promotable::Unpromoted;
use super::shared::ResourcesShared;
use super::status_query::is_monitored_service;
use super::watch::WatchedResource;
use super::{JobResult, WorkerJob, WorkerSlots};
use latido_api::Level;
use latido_config::{GroupConfig, Resource, ResourceSpec};
use latido_core::health::LocalHealth;
use latido_core::id::GroupId;
use latido_core::io::Outcome;
use latido_driver::state::ResourceHealth;
use latido_messages::{Message, msg};
use latido_platform::announce;
use latido_platform::clock;
use latido_platform::netlink::{IfAddress, NetlinkSocket};
use latido_platform::process::{Child, wait_readable};
use latido_platform::thread::lock;
use latido_platform::virtual_mac;
use log::info;
use rustix::fd::AsFd;
use std::io;
use std::net::IpAddr;
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::sync::atomic::Ordering;
use std::time::{Duration, Instant};

/// The time limit for attaching the lease gate to a new interface.
const GATE_WAIT: Duration = Duration::from_secs(2);
/// At a start, the maximum age of a decision not to wait for the machine's own address.
const WAIVER_AGE: latido_core::time::Duration = latido_core::time::Duration::from_millis(3_000);

/// What may abort a script.
#[derive(Clone, Copy, PartialEq, Eq)]
pub(super) enum ScriptAbort {
    /// A pending stop aborts the script.
    OnStop,
    /// Only the daemon's shutdown aborts the script.
    OnQuit,
    /// Any pending job aborts the script.
    OnJob,
    Never,
}

impl ScriptAbort {
    /// Whether the script must be aborted now.
    pub(super) fn is_due(self, slots: &WorkerSlots) -> bool {
        match self {
            ScriptAbort::OnStop => slots.stop_waits(),
            ScriptAbort::OnQuit => slots.quits(),
            ScriptAbort::OnJob => slots.job_waits() || slots.quits(),
            ScriptAbort::Never => false,
        }
    }
}

type ReportResult = Box<dyn Fn(JobResult) + Send + Sync>;

pub(super) struct Worker {
    pub(super) group: GroupConfig,
    pub(super) id: GroupId,
    pub(super) node: String,
    pub(super) ha_dir: Option<PathBuf>,
    pub(super) slots: Arc<WorkerSlots>,
    pub(super) shared: Arc<ResourcesShared>,
    pub(super) socket: NetlinkSocket,
    pub(super) sources: Option<super::source_upkeep::SourceUpkeep>,
    /// Processes that read the output of services after their scripts have exited.
    pub(super) readers: Vec<Child>,
    /// Which resources were started by us and not stopped since.
    pub(super) started: Vec<bool>,
    /// The whole group was started, and has not been stopped since.
    pub(super) up: bool,
    /// Whether `up` is reliable. False initially and after a probe that did not find everything
    /// stopped; the engine then requests a start or a stop.
    settled: bool,
    /// The monitoring state of each resource.
    pub(super) watched: Vec<WatchedResource>,
    /// The promotable resources that run here while the group does not.
    pub(super) unpromoted: Unpromoted,
    /// A resource is failing repeatedly, and the engine has been notified.
    pub(super) failing: bool,
    /// The group health last reported to the engine.
    pub(super) health: LocalHealth,
    /// An address is suspended, so the resources that depend on it are not monitored.
    pub(super) suspended: bool,
    /// The last probe found the whole group running.
    found_running: bool,
    /// The last job was a probe of a group that the previous engine owned.
    is_inherited: bool,
    /// A probe has found that the group was running here, so its services are not strays.
    pub(super) was_here: bool,
    /// While the group is starting after it ran elsewhere or nowhere: when that start began.
    pub(super) arrival: Option<Instant>,
    /// The group's processes were killed because the lease expired before the group had stopped.
    pub(super) killed: bool,
    /// The undo log of the last change to the group's resources.
    pub(super) changed: Option<super::partial_change::UndoLog>,
    /// The addresses that have left this node, and may still have translated connections.
    pub(super) released: Vec<IpAddr>,
    report: ReportResult,
}

impl Worker {
    pub(super) fn new(
        group: GroupConfig,
        id: GroupId,
        (node, ha_dir): (&str, Option<&Path>),
        slots: Arc<WorkerSlots>,
        shared: Arc<ResourcesShared>,
        report: ReportResult,
    ) -> io::Result<Self> {
        Ok(Worker {
            started: vec![false; group.resources.len()],
            up: false,
            settled: false,
            changed: None,
            watched: Vec::new(),
            unpromoted: Unpromoted::default(),
            failing: false,
            health: LocalHealth::default(),
            suspended: false,
            found_running: false,
            is_inherited: false,
            was_here: false,
            arrival: None,
            killed: false,
            released: Vec::new(),
            group,
            id,
            node: node.into(),
            ha_dir: ha_dir.map(Into::into),
            slots,
            shared,
            socket: NetlinkSocket::open()?,
            sources: None,
            readers: Vec::new(),
            report,
        })
    }

    pub(super) fn run(&mut self) {
        while !self.slots.quits() {
            self.end_released();
            let job = self.slots.take();
            if job.is_some() {
                // An earlier reload cannot be rolled back after this.
                self.changed = None;
                self.meet_families();
                (self.failing, self.killed) = (false, false);
                self.unsettle();
            }
            let adopted = job.is_some() && std::mem::take(&mut self.found_running);
            let is_inherited = job.is_some() && std::mem::take(&mut self.is_inherited);
            let (job, outcome) = match job {
                Some(WorkerJob::Start(job)) => {
                    self.begin();
                    self.report_health(LocalHealth::default());
                    self.data_begins();
                    self.install_table();
                    let mut failures = Vec::new();
                    self.arrival = self.is_arriving().then(Instant::now);
                    let outcome = self.start(is_inherited, &mut failures);
                    self.arrival = None;
                    self.up = outcome == Outcome::Running;
                    if self.up {
                        self.shared.check_order.store(true, Ordering::Release);
                        self.shared.kick();
                        self.begin_watching(adopted, &failures);
                    }
                    (job, outcome)
                }
                Some(WorkerJob::Stop(job)) => {
                    let ran = std::mem::take(&mut self.up);
                    self.was_here = false;
                    let outcome = self.stop();
                    self.remove_table();
                    self.data_ended(ran);
                    self.end_watching(outcome == Outcome::Stopped);
                    self.end_kill();
                    // Behind the gate they are silent already, so the new owner need not wait.
                    if self.shared.cover.get().is_none() {
                        self.end_released();
                    }
                    (job, outcome)
                }
                Some(WorkerJob::Probe(job)) => {
                    self.begin();
                    let outcome = self.probe();
                    // After any other outcome, a start or a stop follows.
                    self.settled = outcome == Outcome::Stopped;
                    self.found_running = outcome == Outcome::Running;
                    self.is_inherited = self.shared.is_within_deadline(self.id.index());
                    if self.settled {
                        self.remove_table();
                        self.end_watching(true);
                        self.watched.iter_mut().for_each(WatchedResource::note_stopped);
                    }
                    (self.report)(JobResult { group: self.id, job, outcome });
                    continue;
                }
                None => {
                    if !(self.settled && self.change_part()) {
                        let next = if self.settled { self.serve() } else { None };
                        self.wait(next);
                    }
                    continue;
                }
            };
            self.settled = true;
            (self.report)(JobResult { group: self.id, job, outcome });
        }
        self.end_released();
        self.refuse_changes();
        self.end_unpromoted();
    }

    /// Handles requests and monitors resources between jobs. Returns the time until more work is
    /// due.
    fn serve(&mut self) -> Option<Duration> {
        self.meet_families();
        self.follow_suspension();
        self.serve_orders();
        [self.keep_sources(), self.watch()].into_iter().flatten().min()
    }

    /// Finds the processes of each resource, including those started by an earlier engine.
    fn meet_families(&mut self) {
        if self.watched.len() != self.group.resources.len() {
            let watched = |one: &Resource| WatchedResource::new(self.shared.tag(), one);
            self.watched = self.group.resources.iter().map(watched).collect();
            self.shared.board.resize(self.id.index(), self.watched.len());
        }
    }

    /// Waits for a job or an event, and reaps the readers whose services have exited.
    pub(super) fn wait(&mut self, limit: Option<Duration>) {
        let mut fds = vec![Some(self.slots.wake.as_fd())];
        fds.extend(self.readers.iter().map(Child::fd));
        fds.extend(self.watched.iter().flat_map(WatchedResource::fds));
        fds.push(self.sources.as_ref().map(|upkeep| upkeep.fd()));
        wait_readable(&fds, limit);
        self.sources.iter_mut().for_each(|upkeep| upkeep.hear());
        self.slots.wake.clear();
        self.readers.retain_mut(|reader| reader.ended().is_none());
    }

    pub(super) fn label(&self, resource: &Resource) -> String {
        format!("{}/{}", self.group.name, resource.name)
    }

    /// Resumes the upkeep of the group's addresses when it starts after a stop.
    fn begin(&self) {
        self.shared.set_stopping(self.id.index(), false);
        if self.slots.stop_waits() {
            self.shared.set_stopping(self.id.index(), true);
        }
    }

    /// Starts the resources that do not run. If the group `is_inherited` in maintenance mode,
    /// services are only monitored: an administrator may have stopped them.
    ///
    /// In maintenance mode, a service behind a mount that fails to start is only added to
    /// `failures`. The disk then stays mounted, so that its data can be repaired.
    fn start(&mut self, is_inherited: bool, failures: &mut Vec<(usize, Message)>) -> Outcome {
        let leaves_services = is_inherited && self.shared.is_maintained();
        let resources = self.group.resources.clone();
        let mut order = Vec::from_iter(resources.iter().enumerate());
        if is_inherited {
            // An address that has expired between two engines must not wait for the status of
            // resources that were found running.
            let found =
                order.iter().take_while(|(index, it)| it.is_address() || self.started[*index]);
            let count = found.count();
            order[..count].sort_by_key(|(_, it)| !it.is_address());
        }
        for (index, resource) in order {
            yield_to_engine();
            let label = self.label(resource);
            if self.slots.stop_waits() {
                info!(target: "resource", "{}: start aborted", self.group.name);
                return Outcome::Failed;
            }
            if leaves_services && is_monitored_service(resource) {
                self.started[index] = true;
            } else if let Err(why) = self.start_resource(&label, index, resource) {
                self.log(Level::Error, index, &msg!(resource_start_failed, why));
                let text = self.shared.board.explain((self.id.index(), index), &why, true);
                self.board(index, ResourceHealth::Failed(text));
                let is_left = self.shared.is_maintained() && is_monitored_service(resource);
                if !is_left || !self.follows_mount(index) || self.slots.stop_waits() {
                    return Outcome::Failed;
                }
                self.log(Level::Warning, index, &msg!(resource_left_in_maintenance, why));
                failures.push((index, why));
            }
        }
        Outcome::Running
    }

    pub(super) fn start_resource(
        &mut self,
        label: &str,
        index: usize,
        resource: &Resource,
    ) -> Result<(), Message> {
        match &resource.kind {
            ResourceSpec::Address(address) if address.spare => {
                if let Err(why) = self.start_address(label, address) {
                    log_warning(label, &msg!(address_left_out, why));
                }
                Ok(())
            }
            ResourceSpec::Address(address) => self.start_address(label, address),
            ResourceSpec::Run(run) => self.start_program(label, index, run),
            ResourceSpec::Ipvs(_) => Ok(()),
            _ => self.start_script(label, index, resource),
        }
    }

    fn start_address(
        &mut self,
        label: &str,
        wanted: &latido_config::AddressConfig,
    ) -> Result<(), Message> {
        let there = places(&mut self.socket, wanted)?;
        if let Some(place) = machines(&there) {
            return Err(OwnAddress::at(&mut self.socket, place).message());
        }
        let plan = resolve(&mut self.socket, wanted, &there)?;
        if plan.fresh && self.shared.cover.get().is_some_and(|cover| !cover.wait(GATE_WAIT)) {
            return Err(msg!(address_gate_late, name = plan.link.name));
        }
        let (index, ip, prefix) = (plan.address.index, wanted.address, plan.address.prefix);
        let same = |a: &&_| {
            let a: &IfAddress = a;
            a.index == index && a.prefix == prefix
        };
        let adopted = there.iter().any(|place| same(&place));
        let since = clock::now() - WAIVER_AGE;
        if !adopted && !self.shared.expected.allow(&mut self.socket, &plan.lan, since) {
            let (name, carrier) = (&plan.lan.name, plan.lan.carrier);
            log_warning(label, &msg!(address_suspended, name, carrier));
            let mut new = HeldAddress::new(plan, false);
            new.missing = Some(Missing::Suspended);
            let mut held = lock(&self.shared.groups[self.id.index()]);
            held.retain(|held| held.plan.address.address != ip);
            held.push(new);
            self.shared.kick();
            return Ok(());
        }
        {
            let mut held = lock(&self.shared.groups[self.id.index()]);
            plan.put(&mut self.socket)?;
            let mac = plan.link.mac.filter(|_| !plan.link.no_arp && !plan.link.loopback);
            let mut announced = false;
            if let (Some(mac), Some(packets)) = (mac, &self.shared.packets) {
                match announce::send(packets, index, mac, ip, &mut self.socket) {
                    Ok(()) => announced = true,
                    Err(error) => log_warning(label, &msg!(address_not_announced, error)),
                }
            }
            held.retain(|held| held.plan.address.address != ip);
            let mut new = HeldAddress::new(plan.clone(), announced);
            // Neighbours already know an adopted address.
            new.check_wanted = !adopted;
            held.push(new);
        }
        self.shared.kick();
        let name = &plan.link.name;
        let how = if adopted { "adopted" } else { "added" };
        info!(target: "resource", "{label}: {how} on {name} as {ip}/{prefix}");
        for other in there.iter().filter(|place| !same(place)) {
            match remove(&mut self.socket, other) {
                Ok(_) => log_warning(label, &msg!(address_second_copy, other = other.to_string())),
                Err(why) => log_warning(label, &why),
            }
        }
        Ok(())
    }

    /// Adds an address that could not be added when its group started.
    pub(super) fn bring(&mut self, index: usize, address: &latido_config::AddressConfig) {
        let held = lock(&self.shared.groups[self.id.index()]);
        let is_here = held.iter().any(|held| held.plan.address.address == address.address);
        drop(held);
        let label = self.label(&self.group.resources[index]);
        let came = is_here || self.start_address(&label, address).is_ok();
        self.board(index, if came { ResourceHealth::Runs } else { ResourceHealth::Stopped });
    }

    fn stop(&mut self) -> Outcome {
        let mut left = Vec::from_iter((0..self.group.resources.len()).rev());
        left.retain(|index| !self.stop_at(*index));
        // Processes that were waiting for a disk may have ended when it was unmounted.
        if left.iter().all(|index| self.follows_mount(*index)) {
            left.retain(|index| !(self.has_ended(*index) && self.stop_at(*index)));
        }
        let is_clear = self.clear_up(ScriptAbort::OnQuit);
        if is_clear && left.is_empty() { Outcome::Stopped } else { Outcome::Failed }
    }

    /// Stops one resource of the group. Returns false if that has failed.
    fn stop_at(&mut self, index: usize) -> bool {
        yield_to_engine();
        let resource = self.to_stop(index, self.watched[index].serving.failure().is_some());
        let (label, started) = (self.label(&resource), self.started[index]);
        let stopped =
            self.stop_resource(&label, Some(index), &resource, started, ScriptAbort::OnQuit);
        self.started[index] = stopped.is_err();
        stopped.map_err(|why| log_error(&label, &msg!(resource_stop_failed, why))).is_ok()
    }

    fn follows_mount(&self, index: usize) -> bool {
        self.group.resources[..index].iter().any(|it| matches!(it.kind, ResourceSpec::Mount(_)))
    }

    /// Whether a service has no known process left.
    fn has_ended(&mut self, index: usize) -> bool {
        self.find_own_unit(index);
        is_monitored_service(&self.group.resources[index]) && !self.watched[index].has_processes()
    }

    /// Stops a resource. `started` means that it was definitely started, so a missing script is a
    /// failure. `index` is its position in the group, or `None` if it has been removed.
    pub(super) fn stop_resource(
        &mut self,
        label: &str,
        index: Option<usize>,
        resource: &Resource,
        started: bool,
        abort: ScriptAbort,
    ) -> Result<(), Message> {
        match &resource.kind {
            ResourceSpec::Address(address) => self.stop_address(label, address),
            ResourceSpec::Run(_) => self.stop_program(label, index, resource, abort),
            ResourceSpec::Ipvs(_) => Ok(()),
            _ => self.stop_script(label, index, resource, started, abort),
        }
    }

    fn stop_address(
        &mut self,
        label: &str,
        wanted: &latido_config::AddressConfig,
    ) -> Result<(), Message> {
        let mut held = lock(&self.shared.groups[self.id.index()]);
        let known = held.iter().find(|held| held.plan.address.address == wanted.address);
        let known = known.map(|held| held.plan.link.clone()).filter(virtual_mac::is_ours);
        held.retain(|held| held.plan.address.address != wanted.address);
        self.released.push(wanted.address);
        let mut failure = None;
        // If the virtual MAC interface was removed externally, the related settings must still be
        // restored.
        if let Some(link) = known
            && matches!(self.socket.link_by_index(link.index), Ok(None))
        {
            failure = virtual_mac::set_back(&mut self.socket, &link).err();
        }
        let there = places(&mut self.socket, wanted)?;
        for place in there.iter().filter(|place| !place.is_the_machines()) {
            match remove(&mut self.socket, place) {
                Ok(true) => info!(target: "resource", "{label}: removed"),
                Ok(false) => {}
                Err(why) => failure = Some(why),
            }
        }
        if let Some(mac) = wanted.virtual_mac
            && let Err(why) = virtual_mac::remove_unused(&mut self.socket, mac)
        {
            failure.get_or_insert(why);
        }
        failure.map_or(Ok(()), Err)
    }
}

/// Removes an address and the interface created for it, even if an earlier configuration created
/// that interface. Returns false if the address no longer existed.
fn remove(socket: &mut NetlinkSocket, place: &IfAddress) -> Result<bool, Message> {
    let link = socket.link_by_index(place.index)?;
    let removed = socket.delete_address(place)?;
    if let Some(mac) = link.filter(virtual_mac::is_ours).and_then(|link| link.mac) {
        virtual_mac::remove_unused(socket, mac)?;
    }
    Ok(removed)
}
