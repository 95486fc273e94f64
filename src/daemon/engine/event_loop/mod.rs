//! The event loop: it waits, reads the clock once, drains every link, and then handles the timers.
mod links;
mod outputs;
pub(crate) mod parts;
mod peer_death;
mod restart;
mod roles;
mod sensors;
mod timer;

use crate::protection::gate::LeaseGate;
use crate::state::engine_channel::{NOBODY, Snapshot};
use parts::EngineParts;

use latido_api::versions;
use latido_core::MEMORY_MAX;
use latido_core::id::{GroupId, GroupSet, JobId, LinkSet, NodeId};
use latido_core::io::{Command, Fenced, Input};
use latido_core::limits::{FRAME_MAX, LINKS_MAX, VOTERS_MAX};
use latido_core::shared::{PiecePlace, SharedTopic};
use latido_core::time::{Duration, Instant};
use latido_core::wire::FrameBuf;
use latido_core::witness::power::SwitchRequest;
use latido_node::fence::{self};
use latido_node::link::{Port, Ports};
use latido_node::logging::{Logger, Notice};
use latido_node::reachability::GuardFinding;
use latido_node::run_dir::MemoryFile;
use latido_platform::clock;
use latido_platform::signal::{self};
use latido_resource::JobResult;
use rustix::event::epoll::{Event, EventData, EventFlags};
use rustix::fd::{AsFd, OwnedFd};
use rustix::time::{TimerfdClockId, TimerfdFlags, timerfd_create};
use std::io;
use std::sync::atomic::Ordering;

/// Size of the epoll event buffer.
const EVENTS: usize = 2 * LINKS_MAX + 8;

/// Tokens of the descriptors in the epoll set; links are `0..LINKS_MAX`.
const OPENER: u64 = 100;
const REPORTS: u64 = 101;
const SENSES: u64 = 102;
const CONTROL: u64 = 103;
const SIGNALS: u64 = 104;
const TIMER: u64 = 105;
const GUARDIAN: u64 = 106;
const FENCES: u64 = 107;
const FINDINGS: u64 = 108;
const KEYS: u64 = 109;

/// The state of the event loop.
pub(crate) struct Engine {
    parts: EngineParts,
    timer: OwnedFd,
    /// The links whose interface has a carrier. Serial links are always included.
    carrier: LinkSet,
    /// Groups that this node cannot run, for lack of an interface, of its own address or of support
    /// in the kernel.
    no_interface: GroupSet,
    no_own_address: GroupSet,
    unsupported: GroupSet,
    link_errno: [i32; LINKS_MAX],
    /// The serial links whose modem lines indicate that the other end is down.
    lines_down: LinkSet,
    /// For each serial link, the number of damaged frames and the time of the last.
    noise: [(u64, Option<Instant>); LINKS_MAX],
    /// The source address of each node's frames, per link.
    sources: crate::state::paths::FrameSources,
    frame: Box<FrameBuf>,
    received: Box<FrameBuf>,
    remembered: Box<[u8; MEMORY_MAX]>,
    now: Instant,
    armed: Instant,
    next_pet: Instant,
    /// A fence request that no device accepted. Its failure is still to be reported to the core.
    unarmed: Option<(NodeId, JobId)>,
    /// Switchover copy jobs that did not fit into their queue.
    unqueued: [Option<JobId>; latido_core::limits::GROUPS_MAX],
    /// The last power request for a witness that was passed to the core.
    asked: Option<SwitchRequest>,
    /// The pending write of the longest leases.
    noting: Option<JobId>,
    /// A clone of this node is running, so the memory file was emptied and must stay empty.
    forgotten: bool,
    leave: restart::ExitTimer,
    exit: Option<u8>,
}

impl Engine {
    pub(crate) fn new(parts: EngineParts) -> io::Result<Engine> {
        let flags = TimerfdFlags::CLOEXEC | TimerfdFlags::NONBLOCK;
        let timer = timerfd_create(TimerfdClockId::Boottime, flags)?;
        let now = clock::now();
        let engine = Engine {
            timer,
            carrier: LinkSet(u8::MAX),
            no_interface: GroupSet::EMPTY,
            no_own_address: GroupSet::EMPTY,
            unsupported: GroupSet::EMPTY,
            link_errno: [0; LINKS_MAX],
            lines_down: LinkSet::EMPTY,
            noise: [(0, None); LINKS_MAX],
            sources: [[None; LINKS_MAX]; VOTERS_MAX],
            frame: Box::new([0; FRAME_MAX]),
            received: Box::new([0; FRAME_MAX]),
            remembered: Box::new([0; MEMORY_MAX]),
            now,
            armed: Instant::NEVER,
            next_pet: now,
            unarmed: None,
            unqueued: [None; latido_core::limits::GROUPS_MAX],
            asked: None,
            noting: None,
            forgotten: false,
            leave: restart::ExitTimer::new(now),
            exit: None,
            parts,
        };
        let parts = &engine.parts;
        let descriptors = [
            (OPENER, parts.links.ports.opener_fd()),
            (REPORTS, parts.workers.reports.as_fd()),
            (SENSES, parts.sensors.senses.as_fd()),
            (FINDINGS, parts.sensors.findings.as_fd()),
            (CONTROL, parts.control.port.as_fd()),
            (SIGNALS, parts.control.signals.as_fd()),
            (TIMER, engine.timer.as_fd()),
            (KEYS, parts.control.ring.as_fd()),
            (FENCES, parts.protection.fenced.as_fd()),
        ];
        for (token, fd) in descriptors {
            parts.links.ports.watch(token, fd)?;
        }
        if let Some(guardian) = &parts.control.guardian {
            parts.links.ports.watch(GUARDIAN, guardian.as_fd())?;
        }
        Ok(engine)
    }

    /// See [`EngineParts::dismiss`].
    pub(crate) fn dismiss(self, orderly: bool) -> LeaseGate {
        self.parts.dismiss(orderly)
    }

    /// Runs until shutdown or restart. Returns the exit code.
    pub(crate) fn run(&mut self, memory: &mut MemoryFile) -> u8 {
        let mut events =
            [Event { flags: EventFlags::empty(), data: EventData::new_u64(0) }; EVENTS];
        self.now = clock::now();
        self.parts.inherit_leases();
        let (group, health) = Default::default();
        self.parts.cluster.handle(self.now, Input::Health { group, health });
        let (place, bytes) = (PiecePlace::only(SharedTopic::Version), &versions::own());
        self.parts.cluster.handle(self.now, Input::Share { place, bytes });
        // The first frame must reflect the sensor events and links from start-up.
        self.senses();
        self.take_opened(memory);
        self.feed(Input::Tick, memory);
        // Renew the deadlines now: those of the previous engine expire soon.
        self.set_deadlines();
        self.parts.control.notify.ready();
        loop {
            self.arm();
            let count = match self.parts.links.ports.wait(&mut events[..]) {
                Ok(count) => count,
                Err(rustix::io::Errno::INTR) => continue,
                Err(error) => {
                    log::error!("the engine cannot wait for events: {error}");
                    return 1;
                }
            };
            self.now = clock::now();
            self.note_lateness();
            let ready = events.get(..count).unwrap_or_default();
            // Read the links first, so that no timer expires while a frame is waiting.
            let mut read = LinkSet::EMPTY;
            for link in ready.iter().filter_map(|event| Ports::link_of(event.data.u64())) {
                self.read_link(link, memory);
                read.set(link, true);
            }
            for event in ready {
                self.other_ready(event.data.u64(), memory);
            }
            self.take_noted(memory);
            self.ask_witness(memory);
            self.feed(Input::Tick, memory);
            // Reread the clock, because the next frames may have been sent after this turn began.
            self.now = clock::now();
            for link in self.parts.links.ports.with_copies(read).iter() {
                self.read_link(link, memory);
            }
            self.set_deadlines();
            self.publish();
            self.parts.cluster.keep();
            if self.exit.is_none() {
                self.exit = self.leave.exit(self.now);
                if self.exit.is_some() {
                    self.parts.publish_deadlines(self.parts.cluster.succession());
                }
            }
            if let Some(code) = self.exit {
                return code;
            }
        }
    }

    fn other_ready(&mut self, token: u64, memory: &mut MemoryFile) {
        match token {
            OPENER => self.take_opened(memory),
            REPORTS => {
                self.parts.workers.reports.hush();
                while let Some(JobResult { group, job, outcome }) =
                    self.parts.workers.reports.take()
                {
                    // The core must see the job's file changes before its result.
                    self.senses();
                    self.feed(Input::Report { group, job, outcome }, memory);
                }
            }
            SENSES => self.senses_ready(memory),
            FINDINGS => self.findings(memory),
            CONTROL => {
                self.parts.control.port.hush();
                while let Some((id, command)) = self.parts.control.port.take() {
                    self.feed(Input::Command { id, command }, memory);
                }
                if self.parts.control.port.restarts() {
                    self.leave.request(self.now, self.parts.interval);
                }
            }
            FENCES => self.take_fenced(memory),
            KEYS => {
                while let Some(keys) = self.parts.control.ring.take() {
                    self.feed(Input::Keys { keys: &keys }, memory);
                }
            }
            SIGNALS => self.signals(memory),
            // Rearming clears the timerfd, so it need not be read.
            TIMER => self.armed = Instant::default(),
            GUARDIAN => {
                self.parts.writers.notices.log(self.now, Notice::SupervisorGone);
                if let Some(guardian) = self.parts.control.guardian.take() {
                    self.parts.links.ports.forget(guardian.as_fd());
                }
            }
            _ => {}
        }
    }

    fn signals(&mut self, memory: &mut MemoryFile) {
        while let Some(number) = self.parts.control.signals.take() {
            match number {
                signal::TERMINATE | signal::INTERRUPT => {
                    self.parts.writers.notices.log(self.now, Notice::AskedToEnd);
                    self.parts.control.notify.stopping();
                    self.parts.control.port.begin_shutdown();
                    let command = Command::Shutdown;
                    self.feed(Input::Command { id: NOBODY, command }, memory);
                }
                signal::HANGUP => self.parts.control.port.ask_reload(),
                signal::REPLACE => self.leave.request(self.now, self.parts.interval),
                _ => {}
            }
        }
    }

    fn findings(&mut self, memory: &mut MemoryFile) {
        self.parts.sensors.findings.hush();
        while let Some(finding) = self.parts.sensors.findings.take() {
            match finding {
                GuardFinding::Reached(reached) => self.feed(Input::References { reached }, memory),
                GuardFinding::Apart(reached, of) => self.feed(Input::Apart { reached, of }, memory),
                GuardFinding::Confirmed(asking, references)
                    if self.parts.sensors.guards.is_present(asking) =>
                {
                    self.feed(Input::Confirmed { references }, memory);
                }
                GuardFinding::Confirmed(..) => {}
                GuardFinding::PeerAnswered => self.feed(Input::PeerAnswered, memory),
                GuardFinding::Answered(group) => self.feed(Input::Answered { group }, memory),
                GuardFinding::Contested(group) => self.feed(Input::Contested { group }, memory),
            }
        }
    }

    fn senses_ready(&mut self, memory: &mut MemoryFile) {
        self.senses();
        self.act(memory);
        self.drop_lost(memory);
    }

    fn feed(&mut self, input: Input<'_>, memory: &mut MemoryFile) {
        self.parts.cluster.handle(self.now, input);
        self.act(memory);
        if self.parts.links.ports.has_lost() {
            self.drop_lost(memory);
        }
    }

    /// Informs the core once the longest leases have been saved.
    fn take_noted(&mut self, memory: &mut MemoryFile) {
        let done = JobId(self.parts.writers.leases.1.load(Ordering::Acquire));
        if let Some(number) = self.noting.take_if(|number| *number == done) {
            self.feed(Input::Noted { number }, memory);
        }
    }

    /// Passes a changed power request for a witness to the core. The requesting thread does not
    /// wake the loop, because it can wait for the next heartbeat.
    fn ask_witness(&mut self, memory: &mut MemoryFile) {
        let request = self.parts.protection.fences.post().wanted();
        if self.asked != request {
            self.asked = request;
            self.feed(Input::Power { request }, memory);
        }
    }

    fn take_fenced(&mut self, memory: &mut MemoryFile) {
        self.parts.protection.fenced.hush();
        while let Some(fence::FenceResult { node, request, confirmed }) =
            self.parts.protection.fenced.take()
        {
            let outcome = if confirmed { Fenced::Confirmed } else { Fenced::Failed };
            self.feed(Input::Fenced { node, request, outcome }, memory);
        }
    }

    /// The groups that failed to stop: those released anyway, and those that are blocked.
    pub(crate) fn not_stopped(&self) -> (GroupSet, GroupSet) {
        self.parts.cluster.not_stopped()
    }

    /// Notes an orderly stop in the record of the last writer.
    pub(crate) fn end_record(&self, logger: &Logger) {
        self.parts.writers.last_writer.end(self.parts.cluster.writer_record().kept, logger);
    }

    fn set_deadlines(&mut self) {
        self.parts.publish_deadlines(Duration::ZERO);
    }

    fn publish(&mut self) {
        self.parts.control.ring.note(&self.parts.cluster);
        let cluster = &self.parts.cluster;
        self.parts.sensors.routers.want(cluster.lan_queries(), cluster.router_demand());
        self.parts.writers.last_writer.note(cluster.writer_record());
        self.parts.sensors.kinds.iter().for_each(|kind| kind.observe(&self.parts.cluster));
        if self.parts.writers.wishes.waits {
            self.parts.writers.wishes.note(self.parts.cluster.wishes());
        }
        if self.parts.control.port.wanted() {
            let status = self.parts.cluster.status();
            let lines = self.parts.links.ports.each(Port::lines);
            let quality = self.parts.links.recorder.look(self.now);
            let link_errno = self.link_errno;
            self.parts.links.paths.show_heard(&self.sources);
            let sources = self.best_sources(&status);
            let (at, versions) = (self.now, versions::of_peers(&self.parts.cluster));
            let snapshot = Snapshot { at, status, link_errno, lines, quality, sources, versions };
            self.parts.control.port.publish(&snapshot);
        }
        if let Some(interval) = self.parts.control.notify.watchdog_interval()
            && self.now >= self.next_pet
            && !self.parts.protection.watchdog.is_manager()
        {
            self.next_pet = self.now + latido_config::span(interval).ratio(1, 2);
            self.parts.control.notify.watchdog();
        }
    }
}

/// The ids of the first `groups` groups.
fn group_ids(groups: usize) -> impl Iterator<Item = GroupId> {
    GroupId::all().take(groups)
}
