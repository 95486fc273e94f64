//! The event loop: it waits, reads the clock once, drains every link, and then handles the timers.
mod links;
mod peer_death;
mod restart;
mod roles;
mod sensors;
mod timer;

use crate::protection::gate::LeaseGate;
use crate::protection::watchdog::WatchdogFeeder;
use crate::sensors::wires::Wires;
use crate::state::engine_channel::{EnginePort, NOBODY, Snapshot};
use crate::state::link_problems::LinkProblems;
use crate::store::recorder_dumps::DumpSender;
use latido_state::SensorEvent;

use latido_core::MEMORY_MAX;
use latido_core::id::{GroupId, GroupSet, JobId, LinkSet, NodeId};
use latido_core::io::{Command, Fenced, Input, Output, Watchdog};
use latido_core::limits::{FRAME_MAX, LINKS_MAX, VOTERS_MAX};
use latido_core::time::{Duration, Instant};
use latido_core::wire::FrameBuf;
use latido_core::witness::power::SwitchRequest;
use latido_node::fence::{self, Fences, SelfFencer};
use latido_node::link::{Port, Ports};
use latido_node::link_stats::StatsRecorder;
use latido_node::logging::systemd::SdNotify;
use latido_node::logging::{Notice, NoticeSender};
use latido_node::reachability::{Diagnoser, GuardFinding, Guards};
use latido_node::run_dir::{MemoryFile, SharedDeadlines};
use latido_platform::clock;
use latido_platform::mailbox::Mailbox;
use latido_platform::signal::{self, Signals};
use latido_recorder::RecordedCluster;
use latido_resource::{JobResult, Resources};
use rustix::event::epoll::{Event, EventData, EventFlags};
use rustix::fd::{AsFd, OwnedFd};
use rustix::time::{TimerfdClockId, TimerfdFlags, timerfd_create};
use std::io;
use std::sync::Arc;
use std::sync::atomic::{AtomicU64, Ordering};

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

/// The components of the event loop, built at start-up.
pub(crate) struct EngineParts {
    pub(crate) cluster: RecordedCluster,
    pub(crate) groups: usize,
    /// Ownership is limited by leases.
    pub(crate) leased: bool,
    pub(crate) interval: Duration,
    pub(crate) dead: Duration,
    pub(crate) resources: Resources,
    pub(crate) ports: Ports,
    /// The floating addresses. None of them identifies a peer.
    pub(crate) floating: Vec<std::net::IpAddr>,
    /// For each link with a vote-only key, its witness.
    pub(crate) link_witnesses: [Option<NodeId>; LINKS_MAX],
    pub(crate) reports: Mailbox<JobResult>,
    pub(crate) senses: Mailbox<SensorEvent>,
    // Dropped before the threads that write to it, so that they cannot block on it at shutdown.
    pub(crate) findings: Mailbox<GuardFinding>,
    pub(crate) guards: Guards,
    pub(crate) diagnoser: Diagnoser,
    pub(crate) recorder: StatsRecorder,
    pub(crate) control: EnginePort,
    /// The peers' configurations.
    pub(crate) files: crate::state::config_differences::OtherFiles,
    /// The sender of frames from another cluster with our name.
    pub(crate) copy: crate::state::duplicate_cluster::CopySender,
    pub(crate) paths: crate::state::paths::KnownPaths,
    pub(crate) troubles: LinkProblems,
    pub(crate) signals: Signals,
    pub(crate) guardian: Option<OwnedFd>,
    /// Requests saving the active voter list.
    pub(crate) voters: crate::store::state_writer::WriteQueue<()>,
    /// Saves the longest leases.
    pub(crate) leases: crate::store::leases::LeaseWriter,
    /// Saves the administrative state.
    pub(crate) wishes: crate::store::admin_state::AdminStopWriter,
    pub(crate) notify: SdNotify,
    pub(crate) notices: NoticeSender,
    pub(crate) deadlines: SharedDeadlines,
    pub(crate) shared: Arc<[AtomicU64]>,
    pub(crate) gate: LeaseGate,
    pub(crate) fences: Fences,
    pub(crate) fenced: Mailbox<fence::FenceResult>,
    pub(crate) own: Option<SelfFencer>,
    pub(crate) ring: crate::reload::keys::KeyInbox,
    pub(crate) watchdog: WatchdogFeeder,
    /// Writes flight recorder dumps.
    pub(crate) flight: DumpSender,
    pub(crate) wires: Wires,
    /// Requests the file copy before a switchover.
    pub(crate) copier: std::sync::mpsc::SyncSender<crate::children::file_sync::CopyOrder>,
    pub(crate) kinds: latido_kind::KindSensors,
    pub(crate) trials: Arc<crate::state::trials::board::TrialBoard>,
    pub(crate) routers: Arc<crate::sensors::own_network::RouterQueries>,
    pub(crate) roles: crate::children::programs::NotifiedGroups,
}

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
            leave: restart::ExitTimer::default(),
            exit: None,
            parts,
        };
        let parts = &engine.parts;
        let descriptors = [
            (OPENER, parts.ports.opener_fd()),
            (REPORTS, parts.reports.as_fd()),
            (SENSES, parts.senses.as_fd()),
            (FINDINGS, parts.findings.as_fd()),
            (CONTROL, parts.control.as_fd()),
            (SIGNALS, parts.signals.as_fd()),
            (TIMER, engine.timer.as_fd()),
            (KEYS, parts.ring.as_fd()),
            (FENCES, parts.fenced.as_fd()),
        ];
        for (token, fd) in descriptors {
            parts.ports.watch(token, fd)?;
        }
        if let Some(guardian) = &parts.guardian {
            parts.ports.watch(GUARDIAN, guardian.as_fd())?;
        }
        Ok(engine)
    }

    /// Shuts down all parts except the gate, which is returned. `orderly` means no engine follows.
    pub(crate) fn dismiss(mut self, orderly: bool) -> LeaseGate {
        if orderly {
            self.parts.fences.finish();
            self.parts.watchdog.finish(self.parts.cluster.not_stopped().1);
            self.parts.flight.finish();
            self.parts.kinds.iter().for_each(|kind| kind.end());
        }
        self.parts.gate
    }

    /// Runs until shutdown or restart. Returns the exit code.
    pub(crate) fn run(&mut self, memory: &mut MemoryFile) -> u8 {
        let mut events =
            [Event { flags: EventFlags::empty(), data: EventData::new_u64(0) }; EVENTS];
        self.now = clock::now();
        self.inherit_leases();
        let (group, health) = Default::default();
        self.parts.cluster.handle(self.now, Input::Health { group, health });
        // The first frame must reflect the sensor events and links from start-up.
        self.senses();
        self.take_opened(memory);
        self.feed(Input::Tick, memory);
        // Renew the deadlines now: those of the previous engine expire soon.
        self.set_deadlines();
        self.parts.notify.ready();
        loop {
            self.arm();
            let count = match self.parts.ports.wait(&mut events[..]) {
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
            for link in self.parts.ports.with_copies(read).iter() {
                self.read_link(link, memory);
            }
            self.set_deadlines();
            self.publish();
            self.parts.cluster.keep();
            if self.exit.is_none() {
                self.exit = self.leave.exit(self.now);
                if self.exit.is_some() {
                    self.extend_deadlines(self.parts.cluster.succession());
                }
            }
            if let Some(code) = self.exit {
                return code;
            }
        }
    }

    /// Passes the previous engine's leases to the workers. A group whose lease has expired is not
    /// adopted, and there is no time for an orderly stop.
    fn inherit_leases(&self) {
        for group in group_ids(self.parts.groups).filter(|_| self.parts.leased) {
            let end = Instant::from_micros(self.parts.deadlines.get(group.index()));
            if end != Instant::from_micros(0) {
                let end = self.parts.cluster.must_end(group, end);
                self.parts.resources.set_lease(group, end);
            }
        }
    }

    fn other_ready(&mut self, token: u64, memory: &mut MemoryFile) {
        match token {
            OPENER => self.take_opened(memory),
            REPORTS => {
                self.parts.reports.hush();
                while let Some(JobResult { group, job, outcome }) = self.parts.reports.take() {
                    // The core must see the job's file changes before its result.
                    self.senses();
                    self.feed(Input::Report { group, job, outcome }, memory);
                }
            }
            SENSES => self.senses_ready(memory),
            FINDINGS => self.findings(memory),
            CONTROL => {
                self.parts.control.hush();
                while let Some((id, command)) = self.parts.control.take() {
                    self.feed(Input::Command { id, command }, memory);
                }
                if self.parts.control.restarts() {
                    self.leave.request(self.now, self.parts.interval);
                }
            }
            FENCES => self.take_fenced(memory),
            KEYS => {
                while let Some(keys) = self.parts.ring.take() {
                    self.feed(Input::Keys { keys: &keys }, memory);
                }
            }
            SIGNALS => self.signals(memory),
            // Rearming clears the timerfd, so it need not be read.
            TIMER => self.armed = Instant::default(),
            GUARDIAN => {
                self.parts.notices.tell(self.now, Notice::SupervisorGone);
                if let Some(guardian) = self.parts.guardian.take() {
                    self.parts.ports.forget(guardian.as_fd());
                }
            }
            _ => {}
        }
    }

    fn signals(&mut self, memory: &mut MemoryFile) {
        while let Some(number) = self.parts.signals.take() {
            match number {
                signal::TERMINATE | signal::INTERRUPT => {
                    self.parts.notices.tell(self.now, Notice::AskedToEnd);
                    self.parts.notify.stopping();
                    self.parts.control.begin_shutdown();
                    let command = Command::Shutdown;
                    self.feed(Input::Command { id: NOBODY, command }, memory);
                }
                signal::HANGUP => self.parts.control.ask_reload(),
                signal::REPLACE => self.leave.request(self.now, self.parts.interval),
                _ => {}
            }
        }
    }

    fn findings(&mut self, memory: &mut MemoryFile) {
        self.parts.findings.hush();
        while let Some(finding) = self.parts.findings.take() {
            match finding {
                GuardFinding::Reached(reached) => self.feed(Input::References { reached }, memory),
                GuardFinding::Apart(reached, of) => self.feed(Input::Apart { reached, of }, memory),
                GuardFinding::Confirmed(asking, references)
                    if self.parts.guards.is_present(asking) =>
                {
                    self.feed(Input::Confirmed { references }, memory);
                }
                GuardFinding::Confirmed(..) => {}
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
        if self.parts.ports.has_lost() {
            self.drop_lost(memory);
        }
    }

    /// Informs the core once the longest leases have been saved.
    fn take_noted(&mut self, memory: &mut MemoryFile) {
        let done = JobId(self.parts.leases.1.load(Ordering::Acquire));
        if let Some(number) = self.noting.take_if(|number| *number == done) {
            self.feed(Input::Noted { number }, memory);
        }
    }

    /// Passes a changed power request for a witness to the core. The requesting thread does not
    /// wake the loop, because it can wait for the next heartbeat.
    fn ask_witness(&mut self, memory: &mut MemoryFile) {
        let request = self.parts.fences.post().wanted();
        if self.asked != request {
            self.asked = request;
            self.feed(Input::Power { request }, memory);
        }
    }

    fn take_fenced(&mut self, memory: &mut MemoryFile) {
        self.parts.fenced.hush();
        while let Some(fence::FenceResult { node, request, confirmed }) = self.parts.fenced.take() {
            let outcome = if confirmed { Fenced::Confirmed } else { Fenced::Failed };
            self.feed(Input::Fenced { node, request, outcome }, memory);
        }
    }

    /// Carries out all outputs of the core.
    fn act(&mut self, memory: &mut MemoryFile) {
        // Report roles before a claim leads to a start, so that BACKUP precedes MASTER.
        self.report_roles();
        self.drain(memory);
        while let Some((node, request)) = self.unarmed.take() {
            let outcome = Fenced::Failed;
            self.parts.cluster.handle(self.now, Input::Fenced { node, request, outcome });
            self.drain(memory);
        }
        for group in group_ids(self.parts.groups) {
            if let Some(job) = self.unqueued[group.index()].take() {
                self.parts.cluster.handle(self.now, Input::Copied { group, job, all: false });
                self.drain(memory);
            }
        }
    }

    fn drain(&mut self, memory: &mut MemoryFile) {
        while let Some(output) = self.parts.cluster.poll(&mut self.frame) {
            match output {
                Output::Remember if self.forgotten => {}
                Output::Remember => self.remember(memory),
                Output::Stop { group, job } => self.parts.resources.stop(group, job),
                Output::Probe { group, job } => {
                    // Publish the deadline first, so that the worker renews what it finds running.
                    self.set_deadlines();
                    self.parts.resources.probe(group, job);
                }
                Output::Start { group, job } => {
                    // The worker needs the deadline before it starts.
                    self.set_deadlines();
                    self.parts.resources.start(group, job);
                }
                Output::Copy { group, to, job } => {
                    if self.parts.copier.try_send((group, to, job)).is_err() {
                        self.unqueued[group.index()] = Some(job);
                    }
                }
                Output::Transmit { links, len } => self.transmit(links, usize::from(len)),
                // A full queue means that a write is already pending.
                Output::InForce => _ = self.parts.voters.put(()),
                Output::Note { number } => {
                    self.noting = Some(number);
                    let order = crate::store::leases::LeaseWrite::of(&self.parts.cluster, number);
                    // Cannot overflow: the core requests one write at a time.
                    self.parts.leases.0.put(order);
                }
                Output::Fence { node, request } => {
                    if !self.parts.fences.fence(node, request) {
                        self.unarmed = Some((node, request));
                    }
                }
                Output::Power { number, outcome } => {
                    self.parts.fences.post().answered(number, outcome);
                }
                Output::Watchdog(Watchdog::Reset(_)) => {
                    if let Some(own) = &self.parts.own {
                        own.reset();
                    }
                }
                Output::Watchdog(Watchdog::Pet) => {
                    self.parts.watchdog.pet(self.now, &self.parts.notify);
                }
                Output::Ask { on, groups, every } => self.parts.guards.ask(on, groups, every),
                Output::Announce { group } => self.parts.resources.announce(group),
                Output::Obey(order) => self.parts.control.obey(order),
                Output::Reply { id: NOBODY, reply: _ } => {}
                Output::Reply { id, reply } => self.parts.control.answer(id, reply),
                Output::Event(event) => {
                    self.note_return(event);
                    self.note_death(event);
                    self.parts.trials.wake();
                    if let latido_core::io::Event::HeldBack(
                        group,
                        _,
                        latido_core::io::Doubt::Answers,
                    ) = event
                    {
                        self.parts.guards.held_back(group);
                    }
                    self.parts.notices.tell(self.now, Notice::Core(event));
                    self.parts.flight.tell(self.now, event);
                }
                Output::Restart => {
                    // The next engine must not resume from this state.
                    let _ = memory.write(&[]);
                    self.forgotten = true;
                    self.exit = Some(crate::state::options::EXIT_AGAIN);
                }
                Output::Renew => self.exit = Some(crate::state::options::EXIT_AGAIN),
                Output::Exit => self.exit = Some(0),
            }
        }
    }

    /// Passes peer events to the workers. When a peer or link returns, the owned addresses are
    /// announced again, because clients behind it may still use the previous owner.
    fn note_return(&self, event: latido_core::io::Event) {
        use latido_core::io::{Event, LinkState};
        match event {
            Event::NodeAlive(node) => {
                self.parts.resources.set_heard(true);
                self.parts.diagnoser.close(node);
            }
            Event::NodeDead(..) | Event::NodeDeaf(_) | Event::NodeLeft(_) => {
                self.parts.resources.set_heard(false);
            }
            Event::Rival(..) | Event::Health(_, latido_core::health::HealthChange::Resumed(..)) => {
                self.parts.guards.note_reunion(self.now)
            }
            _ => {}
        }
        if matches!(event, Event::NodeAlive(_) | Event::PeerLink(_, _, LinkState::Up)) {
            group_ids(self.parts.groups).for_each(|group| self.parts.resources.announce(group));
        }
    }

    /// The groups that failed to stop: those released anyway, and those that are blocked.
    pub(crate) fn not_stopped(&self) -> (GroupSet, GroupSet) {
        self.parts.cluster.not_stopped()
    }

    fn remember(&mut self, memory: &mut MemoryFile) {
        self.parts.wishes.note(self.parts.cluster.wishes());
        let len = self.parts.cluster.memory(&mut self.remembered[..]);
        // State that does not fit the buffer counts as a failed write.
        let bytes = len.and_then(|len| self.remembered.get(..len));
        let written = bytes.map_or(Err(io::ErrorKind::FileTooLarge.into()), |it| memory.write(it));
        if let Err(error) = written {
            let errno = error.raw_os_error().unwrap_or(rustix::io::Errno::FBIG.raw_os_error());
            self.parts.notices.tell(self.now, Notice::CannotRemember(errno));
            self.parts.cluster.handle(self.now, Input::NotRemembered);
        }
    }

    /// Publishes each group's deadline to the lease gate, the resource threads and the next engine.
    fn set_deadlines(&mut self) {
        self.extend_deadlines(Duration::ZERO);
    }

    /// Like `set_deadlines`, with the deadlines extended by `longer`.
    fn extend_deadlines(&mut self, longer: Duration) {
        for group in group_ids(self.parts.groups) {
            let until = self.parts.cluster.vouched_until(group).map(|until| until + longer);
            self.parts.gate.set_deadlines(group.index(), until);
            if self.parts.leased && until.is_some() {
                self.parts.resources.set_lease(group, self.parts.cluster.stopped_until(group));
            }
            self.parts.deadlines.set(group.index(), until.map_or(0, Instant::micros));
            if let Some(word) = self.parts.shared.get(group.index()) {
                let until = until.map(|until| self.parts.gate.renewed_until(until));
                word.store(until.map_or(0, Instant::micros), Ordering::Release);
            }
        }
    }

    fn publish(&mut self) {
        self.parts.ring.note(&self.parts.cluster);
        self.parts.routers.want(self.parts.cluster.lan_queries());
        self.parts.kinds.iter().for_each(|kind| kind.observe(&self.parts.cluster));
        if self.parts.wishes.waits {
            self.parts.wishes.note(self.parts.cluster.wishes());
        }
        if self.parts.control.wanted() {
            let status = self.parts.cluster.status();
            let lines = self.parts.ports.each(Port::lines);
            let quality = self.parts.recorder.look(self.now);
            let link_errno = self.link_errno;
            self.parts.paths.show_heard(&self.sources);
            let sources = self.best_sources(&status);
            let snapshot = Snapshot { at: self.now, status, link_errno, lines, quality, sources };
            self.parts.control.publish(&snapshot);
        }
        if let Some(interval) = self.parts.notify.watchdog_interval()
            && self.now >= self.next_pet
            && !self.parts.watchdog.is_manager()
        {
            self.next_pet = self.now + latido_config::span(interval).ratio(1, 2);
            self.parts.notify.watchdog();
        }
    }
}

/// The ids of the first `groups` groups.
fn group_ids(groups: usize) -> impl Iterator<Item = GroupId> {
    GroupId::all().take(groups)
}
