//! The simulated cluster and its event queue.
use super::checker::Checker;
use super::clock::Clock;
use super::data::SimData;
use super::fault::Fault;
use super::fingerprint::Fingerprint;
use super::machine::{PendingInput, SOCKET_BUFFER, SimMachine, SimService};
use super::network::SimNetwork;
use super::power::SimFenceDevice;
use super::random::Random;
use super::setup::Setup;
use super::trace::Trace;
use latido_core::id::{JobId, LinkId, NodeId};
use latido_core::io::{Command, Event, Fenced, Reply, Status};
use latido_core::limits::GROUPS_MAX;
use latido_core::time::Instant;
use std::cmp::Reverse;
use std::collections::{BTreeMap, BinaryHeap, VecDeque};
use std::fmt;
use std::rc::Rc;

/// A broken invariant.
#[derive(Clone, Debug)]
pub struct Violation {
    /// A description of the violation.
    pub what: String,
    /// The events that led to the violation.
    pub trace: String,
}

impl fmt::Display for Violation {
    fn fmt(&self, f: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(f, "{}\nVIOLATION: {}", self.trace, self.what)
    }
}

/// A scheduled event.
#[derive(Clone, Debug)]
pub(super) enum SimEvent {
    Arrive {
        node: usize,
        link: LinkId,
        bytes: Rc<[u8]>,
    },
    Wake {
        node: usize,
        ticket: u64,
    },
    Done {
        node: usize,
        group: usize,
        ticket: u64,
    },
    /// A service that has failed is started again.
    Restart {
        node: usize,
        group: usize,
        ticket: u64,
    },
    /// The deadline for a service's first successful check has passed.
    Unanswered {
        node: usize,
        group: usize,
        ticket: u64,
    },
    /// A service must be killed if it has not stopped yet.
    Kill {
        node: usize,
        group: usize,
        ticket: u64,
    },
    Fault(Fault),
    /// A fence device switches a machine off.
    FenceCut {
        target: usize,
        dark: u64,
    },
    /// A fence device reports its result.
    FenceReport {
        node: usize,
        process: u64,
        target: NodeId,
        request: JobId,
        outcome: Fenced,
    },
    /// The watchdog expires, unless it was fed in the meantime.
    WatchdogDue {
        node: usize,
        boot: u64,
    },
    /// A machine resets itself.
    Reset {
        node: usize,
        boot: u64,
    },
    /// A witness wakes up.
    WakeWitness {
        node: usize,
    },
    /// All peers must by now have noticed that a machine is off.
    DetectionDue {
        node: usize,
        since: u64,
    },
    /// The record of the last writer has reached the card.
    Recorded {
        node: usize,
        process: u64,
        record: latido_core::proofs::WriterRecord,
    },
    /// The file sync companions run one step.
    Companions,
    /// The copy before a switchover has succeeded or failed.
    CopiedFirst {
        node: usize,
        process: u64,
        to: usize,
        job: JobId,
    },
}

/// A captured frame: its sender, the true time of sending, and its bytes.
pub type SentFrame = (usize, u64, Rc<[u8]>);

/// A simulated cluster.
#[derive(Clone)]
pub struct World {
    /// The settings.
    pub setup: Setup,
    /// True time, in µs.
    pub now: u64,
    /// The cables.
    pub network: SimNetwork,
    /// How many times a node became the owner of a group.
    pub moves: u64,
    /// The number of inputs handled.
    pub handled: u64,
    /// How often an engine woke.
    pub woken: u64,
    /// Faults by kind.
    pub faults: BTreeMap<&'static str, u64>,
    /// Set to `Some` to record all sent frames with their sender and true time.
    pub capture: Option<Vec<SentFrame>>,
    /// The hash of all outputs so far.
    pub fingerprint: Fingerprint,
    pub(super) machines: Vec<SimMachine>,
    /// Each machine's fence device.
    pub(super) devices: Vec<SimFenceDevice>,
    /// The number of requested fences that have not cut the power yet.
    pub(super) pending_fences: u64,
    pub(super) random: Random,
    pub(super) trace: Trace,
    pub(super) checker: Checker,
    /// A client that records its answers, if the swarm needs one.
    pub(super) client: Option<super::account::SimClient>,
    /// The files of group 0, if it has any.
    pub(super) data: SimData,
    /// The event queue: time, ticket and index in `scheduled`. Tickets are serial numbers, so
    /// simultaneous events run in the order in which they were scheduled.
    timeline: BinaryHeap<Reverse<(u64, u64, usize)>>,
    scheduled: Vec<Option<SimEvent>>,
    /// The unused indices of `scheduled`.
    free: Vec<usize>,
    /// An empty input queue, kept to reuse its allocation.
    pub(super) spare: VecDeque<super::machine::PendingInput>,
    pub(super) tickets: u64,
    commands: u32,
}

impl World {
    /// A cluster whose machines are all off.
    pub fn new(setup: Setup) -> World {
        let machine = |node: usize| SimMachine {
            config: setup.config(node),
            clock: Clock::new(0, 0, 0),
            on: false,
            boot: 0,
            life: 0,
            engine: None,
            voter: None,
            process: 0,
            starts: [0; 2],
            ended: 0,
            frozen: false,
            maintained: false,
            references: Setup::REFERENCES,
            warning: false,
            memory: None,
            periods: Default::default(),
            held_until: [Instant::default(); GROUPS_MAX],
            carrier: vec![true; setup.links],
            services: vec![SimService::new(); setup.groups],
            events: Vec::new(),
            replies: Vec::new(),
            obeyed: Vec::new(),
            announced: 0,
            exited: false,
            ticks: (0, 0),
            late: 0,
            suspended: None,
            excused_until: 0,
            awake_since: 0,
            off_since: 0,
            wishes: Default::default(),
            heard: vec![(0, 0); setup.machines()],
            postponed: Vec::new(),
            watchdog_expiry: None,
            closed: false,
            version: 0,
            in_force: false,
            leases: Default::default(),
            disk: true,
            record: Default::default(),
            is_rebooting: false,
            queues_frames: false,
        };
        World {
            now: 0,
            network: SimNetwork::new(setup.machines(), setup.links),
            moves: 0,
            handled: 0,
            woken: 0,
            faults: BTreeMap::new(),
            capture: None,
            fingerprint: Fingerprint::default(),
            machines: (0..setup.machines()).map(machine).collect(),
            devices: vec![SimFenceDevice::GOOD; setup.machines()],
            pending_fences: 0,
            random: Random::new(setup.seed),
            trace: Trace::default(),
            checker: Checker::default(),
            client: None,
            data: SimData::default(),
            timeline: BinaryHeap::new(),
            scheduled: Vec::new(),
            free: Vec::new(),
            spare: VecDeque::new(),
            tickets: 0,
            commands: 0,
            setup,
        }
    }

    /// Schedules the fault for true time `at`.
    pub fn plan(&mut self, at: u64, fault: Fault) {
        self.schedule(at, SimEvent::Fault(fault));
    }

    /// Runs until true time `end`.
    ///
    /// # Errors
    /// The first [`Violation`] of an invariant.
    pub fn run_until(&mut self, end: u64) -> Result<(), Violation> {
        while let Some(Reverse((at, _, slot))) = self.timeline.peek().copied() {
            if at > end {
                break;
            }
            self.timeline.pop();
            let Some(event) = self.scheduled[slot].take() else { continue };
            self.free.push(slot);
            self.now = self.now.max(at);
            self.dispatch(event)?;
            self.ask_as_client();
            self.check()?;
        }
        self.now = self.now.max(end);
        Ok(())
    }

    pub(super) fn schedule(&mut self, at: u64, event: SimEvent) {
        self.tickets += 1;
        let slot = self.free.pop().unwrap_or_else(|| {
            self.scheduled.push(None);
            self.scheduled.len() - 1
        });
        self.scheduled[slot] = Some(event);
        self.timeline.push(Reverse((at, self.tickets, slot)));
    }

    fn dispatch(&mut self, event: SimEvent) -> Result<(), Violation> {
        match event {
            SimEvent::Arrive { node, link, bytes } => {
                self.arrive(node, link, bytes);
                Ok(())
            }
            SimEvent::Wake { node, ticket } => self.wake(node, ticket),
            SimEvent::Done { node, group, ticket } => {
                self.done(node, group, ticket);
                Ok(())
            }
            SimEvent::Restart { node, group, ticket } => {
                self.restart(node, group, ticket);
                Ok(())
            }
            SimEvent::Unanswered { node, group, ticket } => {
                self.give_up(node, group, ticket);
                Ok(())
            }
            SimEvent::Kill { node, group, ticket } => {
                self.end_stop(node, group, ticket);
                Ok(())
            }
            SimEvent::Fault(fault) => {
                self.apply(fault);
                Ok(())
            }
            SimEvent::FenceCut { target, dark } => {
                self.cut_power(target, dark);
                Ok(())
            }
            SimEvent::FenceReport { node, process, target, request, outcome } => {
                self.report_fence((node, process), target, request, outcome);
                Ok(())
            }
            SimEvent::WatchdogDue { node, boot } => {
                self.check_watchdog(node, boot);
                Ok(())
            }
            SimEvent::Reset { node, boot } => {
                self.reset(node, boot);
                Ok(())
            }
            SimEvent::WakeWitness { node } => {
                self.wake_witness(node);
                Ok(())
            }
            SimEvent::DetectionDue { node, since } => self.check_death_detected(node, since),
            SimEvent::Recorded { node, process, record } => {
                self.write_record((node, process), record);
                Ok(())
            }
            SimEvent::Companions => {
                self.run_companions();
                Ok(())
            }
            SimEvent::CopiedFirst { node, process, to, job } => {
                self.copied_first((node, process), to, job);
                Ok(())
            }
        }
    }

    /// Delivers a frame to a machine's socket.
    pub(super) fn arrive(&mut self, node: usize, link: LinkId, bytes: Rc<[u8]>) {
        let machine = &mut self.machines[node];
        // A suspended machine loses frames, but a hypervisor queues them for a paused one.
        if !machine.carrier[link.index()]
            || machine
                .suspended
                .is_some_and(|(_, clock_paused)| !clock_paused && !machine.queues_frames)
        {
            return;
        }
        if machine.voter.is_some() {
            return self.deliver_to_witness(node, link, bytes);
        }
        let Some(engine) = &mut machine.engine else { return };
        let waiting = &mut engine.queued_frames[link.index()];
        if *waiting < SOCKET_BUFFER {
            *waiting += 1;
            self.enqueue(node, PendingInput::Frame { link, bytes });
        }
    }

    /// Delivers arbitrary `bytes` to a machine at true time `at`.
    pub fn inject(&mut self, at: u64, node: usize, link: usize, bytes: &[u8]) {
        let link = LinkId::new(link).expect("links are few");
        self.schedule(at, SimEvent::Arrive { node, link, bytes: bytes.into() });
        self.checker.availability.is_attacked = true;
        self.update_connections();
    }

    pub(super) fn enqueue(&mut self, node: usize, pending: PendingInput) {
        let Some(engine) = &mut self.machines[node].engine else { return };
        engine.queue.push_back(pending);
        let latency = self.random.between(1, self.setup.latency.max(1));
        self.wake_at(node, self.now + latency);
    }

    pub(super) fn wake_at(&mut self, node: usize, at: u64) {
        let Some(engine) = &self.machines[node].engine else { return };
        if engine.wake.is_some_and(|(due, _)| due <= at) {
            return;
        }
        let ticket = self.tickets + 1;
        if let Some(engine) = &mut self.machines[node].engine {
            engine.wake = Some((at, ticket));
        }
        self.schedule(at, SimEvent::Wake { node, ticket });
    }

    /// Reports to `node` that the heartbeat wire of node `of` toggled.
    pub fn beat(&mut self, node: usize, of: NodeId) {
        self.enqueue(node, PendingInput::Beat { node: of });
    }

    /// Reports how many reference hosts a node reaches.
    pub fn reach(&mut self, node: usize, reached: u8) {
        self.enqueue(node, PendingInput::References { reached });
    }

    /// Reports that another machine has one of the group's addresses and takes precedence.
    pub fn contest(&mut self, node: usize, group: usize) {
        self.enqueue(node, PendingInput::Contested { group: Setup::group(group) });
    }

    /// Sends an administrator's command, and returns its id.
    pub fn command_sent(&mut self, node: usize, command: Command) -> u32 {
        self.commands += 1;
        let id = self.commands;
        self.enqueue(node, PendingInput::Command { id, command });
        id
    }

    /// The answer to a command.
    pub fn reply(&self, node: usize, id: u32) -> Option<Reply> {
        self.machines[node].replies.iter().find(|reply| reply.0 == id).map(|reply| reply.1)
    }

    /// The nodes that are serving `group` now.
    pub fn serving(&self, group: usize) -> Vec<usize> {
        let serves = |node: &usize| {
            let machine = &self.machines[*node];
            machine.runs() && machine.services[group].serves(self.now)
        };
        (0..self.machines.len()).filter(serves).collect()
    }

    /// A node's status, or `None` if its engine is not running.
    pub fn status(&self, node: usize) -> Option<Status> {
        self.machines[node].engine.as_ref().map(|engine| engine.cluster.status())
    }

    /// One group's resources on one machine.
    pub fn service(&mut self, node: usize, group: usize) -> &mut SimService {
        &mut self.machines[node].services[group]
    }

    /// A node's events, with their true times.
    pub fn events(&self, node: usize) -> &[(u64, Event)] {
        &self.machines[node].events
    }

    /// How often a node announced its addresses again.
    pub fn announced(&self, node: usize) -> u64 {
        self.machines[node].announced
    }

    /// Whether a node's daemon ended by itself.
    pub fn exited(&self, node: usize) -> bool {
        self.machines[node].exited
    }

    /// Sets the configuration for a node's next start.
    pub fn reconfigure(&mut self, node: usize, config: latido_core::Config) {
        self.machines[node].config = config;
    }

    /// The longest time for which two nodes served one group: overall, and under good conditions.
    pub fn longest_two(&self) -> (u64, u64) {
        (self.checker.longest_two, self.checker.longest_two_good)
    }

    /// Whether a direction of a link carries frames in time, and so a TCP connection too.
    pub(super) fn connects(&mut self, link: usize, from: usize, to: usize) -> bool {
        let wire = *self.network.wire(link, from, to);
        !wire.cut && wire.delay < self.setup.dead
    }

    pub(super) fn longest_delay(&mut self) -> u64 {
        self.network.wires().map(|wire| wire.delay + wire.jitter).max().unwrap_or(0)
    }

    pub(super) fn violation(&self, what: String) -> Violation {
        let records = self.data.disks.iter().map(|disk| format!("{:?}\n", disk.record));
        Violation { what, trace: self.trace.to_string() + &records.collect::<String>() }
    }

    /// The trace so far, for diagnosing failures such as a panic of the core.
    pub fn story(&self) -> String {
        self.trace.to_string()
    }
}
