//! The simulated engine. Each iteration reads the clock once, passes inputs and timers to the core,
//! and performs its outputs in order.
use super::fault::Fault;
use super::machine::{
    ADDRESS_LIFETIME, PendingInput, RunState, ScriptJob, SimEngine, SimMachine, SimService,
};
use super::setup::Setup;
use super::trace::TraceLine;
use super::world::{SimEvent, Violation, World};
use latido_core::id::{GroupId, Incarnation, JobId, LinkId, LinkSet};
use latido_core::io::{Command, Input, Output, Phase};
use latido_core::limits::{FRAME_MAX, LINKS_MAX};
use latido_core::observations::Observation;
use latido_core::time::Instant;
use latido_core::{Cluster, Identity, MEMORY_MAX, Rule};
use std::collections::VecDeque;
use std::rc::Rc;

/// The maximum number of outputs per input. More indicate an infinite loop.
const OUTPUTS_MAX: usize = 512;
/// A start within this many µs after the previous engine died is a restart by the supervisor.
const SUPERVISOR_RESTART_WITHIN: u64 = 1_000_000;

impl World {
    /// Runs one iteration of the event loop: queued inputs first, then timers.
    pub(super) fn wake(&mut self, node: usize, ticket: u64) -> Result<(), Violation> {
        let machine = &mut self.machines[node];
        let Some(engine) = &mut machine.engine else { return Ok(()) };
        if engine.wake.is_none_or(|(_, due)| due != ticket) {
            return Ok(());
        }
        engine.wake = None;
        if machine.frozen {
            return Ok(());
        }
        self.woken += 1;
        let now = machine.clock.local(self.now);
        let process = machine.process;
        engine.queued_frames = [0; LINKS_MAX];
        let mut queue = std::mem::replace(&mut engine.queue, std::mem::take(&mut self.spare));
        for pending in queue.drain(..) {
            self.feed(node, now, pending)?;
            if self.machines[node].process != process {
                return Ok(());
            }
        }
        self.spare = queue;
        let due = self.machines[node].engine.as_ref().map(|engine| engine.cluster.deadline().at);
        if due.is_some_and(|due| now >= due) {
            self.check_ticks(node)?;
            self.give(node, now, Input::Tick)?;
        }
        if self.machines[node].process == process {
            self.queue_record(node);
            self.sleep(node, now);
        }
        Ok(())
    }

    /// Renews the deadlines of the running groups, and sleeps until the core's deadline.
    fn sleep(&mut self, node: usize, now: Instant) {
        let (true_now, kills) = (self.now, self.kills());
        let machine = &mut self.machines[node];
        let Some(engine) = &machine.engine else { return };
        for (index, service) in machine.services.iter_mut().enumerate() {
            let held = engine.cluster.vouched_until(Setup::group(index));
            machine.held_until[index] = held.unwrap_or_default();
            // During the initial probe, existing addresses are renewed but expired ones are not.
            let phase = engine.cluster.inspect(Setup::group(index)).phase;
            let there = phase != Phase::Unknown || service.serves(true_now);
            if kills && let Some(until) = engine.cluster.stopped_until(Setup::group(index)) {
                service.stopped_until = machine.clock.when(until);
            }
            if self.setup.rule == Rule::Majority {
                // The lease gate closes exactly when the lease ends. A new configuration can
                // shorten the lease, so the deadline may also move backwards.
                if let Some(held) = held {
                    let until = machine.clock.when(held);
                    // Repeating the predecessor's deadline is not a renewal.
                    service.orphan &= until <= service.address_until.max(true_now);
                    service.address_until = until;
                }
            } else if held.is_some_and(|held| held > now)
                && service.runs != RunState::Nothing
                && there
            {
                service.address_until = true_now + ADDRESS_LIFETIME.max(2 * self.setup.dead);
            }
        }
        let due = engine.cluster.deadline();
        self.fingerprint.act(true_now, node, &due);
        let due = machine.clock.when(due.at) + machine.late;
        self.wake_at(node, due.max(true_now + 1));
    }

    fn feed(&mut self, node: usize, now: Instant, pending: PendingInput) -> Result<(), Violation> {
        if !matches!(pending, PendingInput::Frame { .. }) {
            self.expect_agreement();
        }
        match pending {
            PendingInput::Frame { link, bytes } => {
                self.trace.push(self.now, node, TraceLine::Heard(link.index(), bytes.len()));
                self.note_heard(node, &bytes);
                self.give(node, now, Input::Frame { link, bytes: &bytes })
            }
            PendingInput::Link { link, up } => self.give_link(node, now, Input::Link { link, up }),
            PendingInput::HungUp { link } => self.give_link(node, now, Input::HungUp { link }),
            PendingInput::CarrierLost { link } => {
                self.give_link(node, now, Input::CarrierLost { link })
            }
            PendingInput::Able { group, able } => {
                self.trace.push(self.now, node, TraceLine::Able(group.index(), able));
                self.give(node, now, Input::Able { group, able })
            }
            PendingInput::Failing { group, failing } => {
                let note = if failing.is_some() { "fails again and again" } else { "runs again" };
                self.trace.push(self.now, node, TraceLine::Service(group.index(), note));
                self.give(node, now, Input::Failing { group, failing })
            }
            PendingInput::Health { group, health } => {
                self.trace.push(self.now, node, TraceLine::Health(group.index(), health));
                self.machines[node].services[group.index()].restart_failed = health.restart_failed;
                self.give(node, now, Input::Health { group, health })
            }
            PendingInput::References { reached } => {
                self.give(node, now, Input::References { reached })
            }
            PendingInput::Confirmed { references } => {
                self.give(node, now, Input::Confirmed { references })
            }
            PendingInput::Suits { group, suits } => {
                self.give(node, now, Input::Suits { group, suits })
            }
            PendingInput::Tracked { group, tracking } => {
                self.give(node, now, Input::Tracked { group, result: tracking, since: now })
            }
            PendingInput::Group(group, input) => self.give_group(node, now, group, input),
            PendingInput::Warning { on } => {
                let groups = (0..self.setup.groups).map(Setup::group);
                self.observe((node, now), groups, Observation::Warning, on)
            }
            PendingInput::Observed { group, what, holds } => {
                self.observe((node, now), [group], what, holds)
            }
            PendingInput::Maintained { on } => self.give(node, now, Input::Maintained { on }),
            PendingInput::Report { group, job, outcome } => {
                self.trace.push(self.now, node, TraceLine::Report(group.index(), outcome));
                self.give(node, now, Input::Report { group, job, outcome })
            }
            PendingInput::Fenced { node: target, request, outcome } => {
                self.trace.push(self.now, node, TraceLine::Fenced(target.index(), outcome));
                self.give(node, now, Input::Fenced { node: target, request, outcome })
            }
            PendingInput::Contested { group } => self.give(node, now, Input::Contested { group }),
            PendingInput::Beat { node: beating } => {
                self.give(node, now, Input::Beat { node: beating })
            }
            PendingInput::Noted { number } => self.give(node, now, Input::Noted { number }),
            PendingInput::Replica { group, replica } => {
                self.give(node, now, Input::Replica { group, replica })
            }
            PendingInput::Disk(step) => self.give(node, now, Input::Disk { step }),
            PendingInput::Copy(disk, input) => {
                self.give(node, now, Input::DiskCopy { disk, input })
            }
            PendingInput::Copied { job, all } => {
                self.give(node, now, Input::Copied { group: Setup::group(0), job, all })
            }
            PendingInput::Command { id, command } => {
                self.expect_command(node, command);
                self.give(node, now, Input::Command { id, command })
            }
        }
    }

    fn give_link(&mut self, node: usize, now: Instant, input: Input<'_>) -> Result<(), Violation> {
        if let Input::Link { link, .. } | Input::HungUp { link } | Input::CarrierLost { link } =
            input
        {
            let is_up = matches!(input, Input::Link { up: true, .. });
            self.trace.push(self.now, node, TraceLine::Link(link.index(), is_up));
        }
        self.give(node, now, input)
    }

    fn give_group(
        &mut self,
        node: usize,
        now: Instant,
        group: GroupId,
        input: latido_core::group_input::GroupInput,
    ) -> Result<(), Violation> {
        self.restart_bound();
        if let Some(engine) = &mut self.machines[node].engine {
            engine.cluster.handle(now, Input::Group { group, input });
        }
        self.drain(node)
    }

    /// Records a command in the checker and the trace.
    fn expect_command(&mut self, node: usize, command: Command) {
        self.note_command(node, command);
        self.restart_bound();
        use Command::{Failback, HandOver, Standby, Start, Takeover};
        if matches!(command, Takeover(_) | Failback(_) | Start(_) | HandOver(_) | Standby) {
            self.forget_failures();
        }
        self.trace.push(self.now, node, TraceLine::Command(command));
    }

    fn observe(
        &mut self,
        (node, now): (usize, Instant),
        groups: impl IntoIterator<Item = GroupId>,
        what: Observation,
        on: bool,
    ) -> Result<(), Violation> {
        for group in groups {
            if let Some(engine) = &mut self.machines[node].engine {
                engine.cluster.handle(now, Input::Observed { group, what, holds: on });
            }
        }
        self.drain(node)
    }

    fn give(&mut self, node: usize, now: Instant, input: Input<'_>) -> Result<(), Violation> {
        self.handled += 1;
        if let Some(engine) = &mut self.machines[node].engine {
            engine.cluster.handle(now, input);
        }
        self.drain(node)
    }

    /// Performs all pending outputs.
    fn drain(&mut self, node: usize) -> Result<(), Violation> {
        let mut frame = [0; FRAME_MAX];
        for _ in 0..OUTPUTS_MAX {
            let Some(engine) = &mut self.machines[node].engine else { return Ok(()) };
            let Some(output) = engine.cluster.poll(&mut frame) else { return Ok(()) };
            match output {
                Output::Event(event) => self.fingerprint.add_event(self.now, node, &event),
                other => self.fingerprint.act(self.now, node, &other),
            }
            match output {
                Output::Remember => self.remember(node),
                Output::Stop { group, job } => self.order(node, group, job, ScriptJob::Stop),
                Output::Probe { group, job } => self.order(node, group, job, ScriptJob::Probe),
                Output::Start { group, job } => self.order(node, group, job, ScriptJob::Start),
                Output::Transmit { links, len } => {
                    self.send(node, links, &frame[..usize::from(len)]);
                }
                Output::Copy { to, job, .. } => self.copy_first(node, to, job),
                Output::Obey(order) => self.obey(node, order),
                Output::InForce => self.note_in_force(node),
                Output::Note { number } => self.note_leases(node, number),
                Output::Fence { node: target, request } => self.fence(node, target, request),
                Output::Watchdog(action) => self.watchdog(node, action),
                // Fence devices model the witness's relays.
                Output::Power { .. } => {}
                Output::Ask { on: true, .. } if self.setup.settle.is_some() => {
                    let references = self.machines[node].references;
                    self.enqueue(node, PendingInput::Confirmed { references });
                }
                // Address probes are not simulated.
                Output::Ask { .. } => {}
                Output::Announce { group } => {
                    self.trace.push(self.now, node, TraceLine::Ordered("announce", group.index()));
                    self.machines[node].announced += 1;
                }
                Output::Reply { id, reply } => {
                    self.trace.push(self.now, node, TraceLine::Reply(reply));
                    self.machines[node].replies.push((id, reply));
                }
                Output::Event(event) => {
                    self.trace.push(self.now, node, TraceLine::Event(event));
                    self.machines[node].events.push((self.now, event));
                    self.expect_agreement();
                    self.check_event(node, event)?;
                    self.check_return(node, event)?;
                    self.check_files_at(node, event)?;
                }
                Output::Restart => {
                    self.machines[node].memory = None;
                    self.apply(Fault::Kill(node));
                    self.apply(Fault::Revive(node));
                }
                Output::Renew => {
                    self.apply(Fault::Kill(node));
                    self.apply(Fault::Revive(node));
                }
                Output::Exit => {
                    self.trace.push(self.now, node, TraceLine::Note("ends"));
                    self.end_record(node);
                    // The runtime directory, and with it the terms, survives until a reboot.
                    self.machines[node].exited = true;
                    // A clean exit disarms the watchdog, unless a resource is still running.
                    if !self.machines[node].services.iter().any(SimService::is_there) {
                        self.machines[node].watchdog_expiry = None;
                    }
                    self.apply(Fault::Kill(node));
                }
            }
        }
        Err(self.violation(format!("n{node}: more than {OUTPUTS_MAX} outputs after one input")))
    }

    fn note_in_force(&mut self, node: usize) {
        let machine = &mut self.machines[node];
        machine.in_force = machine.version >= Setup::SHORTER;
        machine.config = self.setup.version(node, machine.version, true);
    }

    /// Saves the longest leases on the disk, which survives a power failure.
    fn note_leases(&mut self, node: usize, number: JobId) {
        let digest = self.machines[node].config.digest;
        let machine = &mut self.machines[node];
        let Some(engine) = &machine.engine else { return };
        let longest = |index| {
            let group = GroupId::new(index).expect("a group of the table");
            engine.cluster.longest_lease(group)
        };
        let settled = engine.cluster.leases_settled();
        machine.leases.0 = std::array::from_fn(longest);
        machine.leases.1 = if settled { digest } else { machine.leases.1 };
        self.enqueue(node, PendingInput::Noted { number });
    }

    fn remember(&mut self, node: usize) {
        let mut bytes = [0; MEMORY_MAX];
        let machine = &mut self.machines[node];
        let Some(engine) = &mut machine.engine else { return };
        if !machine.disk {
            // The core must learn of the failure before the next poll.
            engine.cluster.handle(machine.clock.local(self.now), Input::NotRemembered);
            return;
        }
        let len = engine.cluster.memory(&mut bytes).expect("the memory fits");
        self.fingerprint.bytes(&bytes[..len]);
        machine.memory = Some(bytes[..len].to_vec());
    }

    pub(super) fn send(&mut self, node: usize, links: LinkSet, bytes: &[u8]) {
        self.trace.push(self.now, node, TraceLine::Sent(links));
        self.fingerprint.bytes(bytes);
        let bytes: Rc<[u8]> = bytes.into();
        if let Some(capture) = &mut self.capture {
            capture.push((node, self.now, bytes.clone()));
        }
        for link in links.iter() {
            if !self.machines[node].carrier[link.index()] {
                continue;
            }
            for to in (0..self.machines.len()).filter(|to| *to != node) {
                let path = [link.index(), node, to];
                let arrivals = self.network.carry(&mut self.random, self.now, path);
                for at in arrivals.into_iter().flatten() {
                    let bytes = bytes.clone();
                    self.schedule(at, SimEvent::Arrive { node: to, link, bytes });
                }
            }
        }
    }

    /// Starts the engine's process.
    pub(super) fn revive(&mut self, node: usize) {
        if self.is_witness(node) {
            return self.revive_witness(node);
        }
        let identity = (Incarnation(self.random.bits()), self.random.bits());
        let reports_health = self.reports_health(node);
        let machine = &mut self.machines[node];
        if machine.engine.is_some() || !machine.on {
            return;
        }
        let first = std::mem::take(&mut machine.exited) || machine.memory.is_none();
        machine.process += 1;
        machine.starts = [machine.starts[1], self.now];
        let now = machine.clock.local(self.now);
        let periods = Vec::from_iter(machine.periods.periods(now));
        let identity = Identity {
            incarnation: identity.0,
            memory: machine.memory.as_deref(),
            held_until: machine.held_until,
            periods: &periods,
            seed: identity.1,
        };
        let mut cluster = Cluster::new(machine.config.clone(), &identity, now);
        if self.client.is_some() {
            cluster.recall_wishes(&machine.wishes);
        }
        if self.now - machine.ended < SUPERVISOR_RESTART_WITHIN {
            cluster.goes_on(machine.memory.as_deref().unwrap_or_default());
        }
        cluster.name_cables(self.setup.cables);
        cluster.recall_writer_record(machine.record.recall(), first);
        let queued_record = cluster.writer_record();
        // The engine saves its own leases before it starts.
        let settled = [0, machine.config.digest].contains(&machine.leases.1);
        cluster.recall_leases(&machine.leases.0, settled);
        let longest = |index| {
            let group = GroupId::new(index).expect("a group of the table");
            cluster.longest_lease(group)
        };
        machine.leases.0 = std::array::from_fn(longest);
        if settled {
            machine.leases.1 = machine.config.digest;
        }
        if reports_health {
            let (group, health) = Default::default();
            cluster.handle(now, Input::Health { group, health });
        }
        let queue = first_inputs(machine, &self.setup);
        machine.engine = Some(SimEngine {
            cluster,
            queue,
            queued_frames: [0; LINKS_MAX],
            wake: None,
            queued_record,
        });
        machine.awake_since = self.now;
        machine.heard.fill((0, 0));
        machine.ticks = (0, 0);
        self.wake_at(node, self.now + 1);
        self.data_revive(node, first);
        self.restart_bound();
        self.update_conditions();
    }
}

/// What a new engine learns about its machine.
fn first_inputs(machine: &SimMachine, setup: &Setup) -> VecDeque<PendingInput> {
    let mut queue = VecDeque::new();
    for link in 0..setup.links {
        let up = machine.carrier[link];
        queue.push_back(PendingInput::Link { link: LinkId::new(link).expect("few links"), up });
    }
    for (index, service) in machine.services.iter().enumerate() {
        queue.push_back(PendingInput::Able { group: Setup::group(index), able: service.able });
        if service.tracking != latido_core::tracking::Tracking::Passing {
            let (group, tracking) = (Setup::group(index), service.tracking);
            queue.push_back(PendingInput::Tracked { group, tracking });
        }
        if !service.suits {
            queue.push_back(PendingInput::Suits { group: Setup::group(index), suits: false });
        }
    }
    if machine.maintained {
        queue.push_back(PendingInput::Maintained { on: true });
    }
    if machine.warning {
        queue.push_back(PendingInput::Warning { on: true });
    }
    if setup.settle.is_some() {
        queue.push_front(PendingInput::References { reached: machine.references });
    }
    queue
}
