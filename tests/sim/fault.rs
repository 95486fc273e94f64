//! Simulated faults of machines and cables, and their repair.
use super::data::DataFault;
use super::machine::{PendingInput, RunState, ScriptBehaviour, SimEngine};
use super::network::SimWire;
use super::power::SimFenceDevice;
use super::setup::Setup;
use super::trace::TraceLine;
use super::worker::Recovery;
use super::world::{SimEvent, World};
use latido_core::Rule;
use latido_core::id::{LinkId, NodeId};
use latido_core::io::Command;
use latido_core::time::Instant;

/// A fault, repair or command. Leading numbers are a machine and then a group or link, unless
/// stated otherwise. Times are in µs, and probabilities in parts per million.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Fault {
    /// The machine boots and starts its daemon.
    PowerOn(usize),
    /// The machine stops immediately and loses its runtime directory.
    PowerOff(usize),
    /// The engine is killed. Its supervisor is killed too, unless a stop has failed on that
    /// machine.
    Kill(usize),
    /// The engine and its supervisor are killed, even if a stop has failed.
    KillAll(usize),
    /// The engine restarts with the state from the runtime directory.
    Revive(usize),
    /// The runtime directory is lost while the machine keeps running.
    Forget(usize),
    /// All processes freeze, while the kernel keeps running.
    Freeze(usize),
    /// Ends a [`Fault::Freeze`].
    Thaw(usize),
    /// The whole machine pauses. With `true` its clock pauses too, as under a hypervisor. With
    /// `false` the clock jumps ahead on resume, as after a suspend to RAM.
    Suspend(usize, bool),
    /// Ends a [`Fault::Suspend`].
    Resume(usize),
    /// A node's engine is started again with this version of the configuration.
    Configure(usize, u32),
    /// Sets the behaviour of the device that fences a machine.
    Device(usize, SimFenceDevice),
    /// Sets whether the runtime directory is writable.
    Disk(usize, bool),
    /// Runs `confirm-dead` on the first node for the second, if that really runs nothing.
    ConfirmDead(usize, usize),
    /// Cuts or repairs one direction of a link.
    Cut {
        /// The index of the link.
        link: usize,
        /// Sender.
        from: usize,
        /// Receiver.
        to: usize,
        /// True to cut, false to repair.
        cut: bool,
    },
    /// Sets the quality of one direction of a link, without repairing a cut.
    Wire {
        /// The index of the link.
        link: usize,
        /// Sender.
        from: usize,
        /// Receiver.
        to: usize,
        /// The new quality.
        wire: SimWire,
    },
    /// Sets the quality of all directions of the given link, without repairing cuts.
    Quality(usize, SimWire),
    /// A machine's link loses or regains its carrier.
    Carrier(usize, usize, bool),
    /// Like [`Fault::Carrier`], for a direct cable between two machines.
    Cable(usize, usize, bool),
    /// The modem lines of a machine's link drop, or come up again.
    Lines(usize, usize, bool),
    /// Sets whether a machine can serve a group's clients.
    Able(usize, usize, bool),
    /// Sets the behaviour of a group's start script on a machine.
    Starts(usize, usize, ScriptBehaviour),
    /// Sets the behaviour of a group's stop script on a machine.
    Stops(usize, usize, ScriptBehaviour),
    /// Whether the kernel can kill a group's processes on a machine.
    Kills(usize, usize, ScriptBehaviour),
    /// Whether a group's service crashes repeatedly on a machine.
    Breaks(usize, usize, bool),
    /// Whether a running service fails its checks. Only nodes in [`Setup::health`] notice.
    Mute(usize, usize, bool),
    /// Whether every condition that a group needs is good on a machine.
    Suits(usize, usize, bool),
    /// The result of a group's tracked checks on a machine.
    Tracked(usize, usize, latido_core::tracking::Tracking),
    /// Turns maintenance mode on or off.
    Maintain(usize, bool),
    /// A machine gets or loses a warning, such as a weak power supply.
    Warning(usize, bool),
    /// A node's engine gets an input about a group. Its next engine does not.
    Group(usize, usize, latido_core::group_input::GroupInput),
    /// Sets how many [reference hosts](Setup::settle) a machine reaches.
    References(usize, u8),
    /// An operator's command.
    Command(usize, Command),
    /// An event that affects the files of group 0.
    Data(DataFault),
    /// Repairs links and scripts, and starts or resumes all machines except clones.
    RepairAll,
}

impl World {
    /// Applies the fault now.
    pub fn apply(&mut self, fault: Fault) {
        self.trace.push(self.now, 0, TraceLine::Fault(fault));
        *self.faults.entry(fault.kind()).or_default() += 1;
        match fault {
            Fault::PowerOn(node) => self.power_on(node),
            Fault::PowerOff(node) => self.power_off(node),
            Fault::Kill(node) => self.kill(node),
            Fault::KillAll(node) => {
                self.close_watchdog(node);
                self.kill(node);
            }
            Fault::Revive(node) => self.revive(node),
            Fault::Forget(node) => self.lose_memory(node),
            Fault::Freeze(node) => {
                let machine = &mut self.machines[node];
                machine.frozen = true;
                machine.services.iter_mut().for_each(|service| service.orphan = true);
            }
            Fault::Thaw(node) => self.thaw(node),
            Fault::Suspend(node, clock_paused) => self.suspend(node, clock_paused),
            Fault::Resume(node) => self.resume(node),
            Fault::Configure(node, version) => self.reload(node, version),
            Fault::Device(node, device) => self.devices[node] = device,
            Fault::Disk(node, works) => self.machines[node].disk = works,
            Fault::ConfirmDead(node, about) => {
                let id = NodeId::new(about).expect("nodes are few");
                if self.machines[about].is_idle() {
                    self.command_sent(node, Command::ConfirmDead(id));
                }
            }
            Fault::Wire { link, from, to, wire } => {
                let place = self.network.wire(link, from, to);
                *place = SimWire { cut: place.cut, ..wire };
            }
            Fault::Cut { link, from, to, cut } => self.network.wire(link, from, to).cut = cut,
            Fault::Quality(link, quality) => self.quality(link, quality),
            Fault::Carrier(node, link, up) => self.carrier(node, link, up),
            Fault::Cable(node, link, up) => self.cable(node, link, up),
            Fault::Lines(node, link, up) => self.lines(node, link, up),
            Fault::Able(node, group, able) => {
                self.machines[node].services[group].able = able;
                self.enqueue(node, PendingInput::Able { group: Setup::group(group), able });
            }
            Fault::Starts(node, group, mode) => self.machines[node].services[group].start = mode,
            Fault::Stops(node, group, mode) => self.machines[node].services[group].stop = mode,
            Fault::Kills(node, group, mode) => self.machines[node].services[group].kill = mode,
            Fault::Breaks(node, group, breaks) => {
                self.machines[node].services[group].breaks = breaks;
                self.supervise(node, group);
            }
            Fault::Mute(node, group, mute) => {
                self.machines[node].services[group].mute = mute;
                self.supervise(node, group);
            }
            Fault::Suits(node, group, suits) => {
                self.machines[node].services[group].suits = suits;
                self.enqueue(node, PendingInput::Suits { group: Setup::group(group), suits });
            }
            Fault::Tracked(node, group, tracking) => self.track(node, group, tracking),
            Fault::Maintain(node, on) => self.maintain(node, on),
            Fault::Group(node, group, input) => {
                self.enqueue(node, PendingInput::Group(Setup::group(group), input));
            }
            Fault::Warning(node, on) => {
                self.machines[node].warning = on;
                self.enqueue(node, PendingInput::Warning { on });
            }
            Fault::References(node, reached) => {
                self.machines[node].references = reached;
                self.reach(node, reached);
                self.enqueue(node, PendingInput::Confirmed { references: reached });
            }
            Fault::Command(node, command) => _ = self.command_sent(node, command),
            Fault::Data(fault) => self.apply_to_data(fault),
            Fault::RepairAll => self.repair_all(),
        }
        self.update_conditions();
        self.expect_agreement();
    }

    fn lose_memory(&mut self, node: usize) {
        self.machines[node].memory = None;
        self.machines[node].life += 1;
        self.machines[node].held_until = Default::default();
    }

    fn reload(&mut self, node: usize, version: u32) {
        let machine = &mut self.machines[node];
        machine.version = version;
        let in_force = machine.in_force == (version >= Setup::SHORTER);
        machine.config = self.setup.version(node, version, in_force);
        self.kill(node);
        self.revive(node);
    }

    fn quality(&mut self, link: usize, quality: SimWire) {
        let nodes = self.machines.len();
        for (from, to) in (0..nodes).flat_map(|from| (0..nodes).map(move |to| (from, to))) {
            let wire = self.network.wire(link, from, to);
            *wire = SimWire { cut: wire.cut, ..quality };
        }
    }

    fn power_on(&mut self, node: usize) {
        let (now, drift) = (self.now, self.setup.drift.get(node).copied().unwrap_or(0));
        let shown = self.random.between(1, 60_000_000);
        let machine = &mut self.machines[node];
        if machine.on {
            return;
        }
        machine.on = true;
        machine.frozen = false;
        machine.boot += 1;
        machine.life += 1;
        machine.clock = super::clock::Clock::new(now, shown, drift);
        self.revive(node);
    }

    fn power_off(&mut self, node: usize) {
        self.kill(node);
        self.data_power_off(node);
        let machine = &mut self.machines[node];
        if machine.on {
            machine.off_since = self.now;
            for dead in [self.setup.dead, self.setup.assumed_dead()] {
                let at = self.now + self.detection_bound(dead);
                self.schedule(at, SimEvent::DetectionDue { node, since: self.now });
            }
        }
        let machine = &mut self.machines[node];
        machine.on = false;
        machine.record.power_off();
        machine.frozen = false;
        machine.suspended = None;
        machine.maintained = false;
        machine.memory = None;
        machine.periods = Default::default();
        machine.watchdog_expiry = None;
        machine.disk = true;
        machine.held_until = [Instant::default(); latido_core::limits::GROUPS_MAX];
        for service in &mut machine.services {
            service.runs = RunState::Nothing;
            service.stuck = false;
            service.orphan = false;
            service.address_until = 0;
        }
    }

    fn kill(&mut self, node: usize) {
        // The supervisor keeps the watchdog open, so killing only the engine does not pet it. The
        // death of both after a failed stop is outside the guarantee (docs/proof.md).
        if !self.machines[node].services.iter().any(|service| service.stuck) {
            self.close_watchdog(node);
        }
        self.restart_bound();
        let machine = &mut self.machines[node];
        if let Some(engine) = machine.engine.take() {
            machine.wishes = engine.cluster.wishes();
        }
        machine.ended = self.now;
        machine.voter = None;
        machine.process += 1;
        machine.postponed.clear();
        for service in &mut machine.services {
            // An interrupted start or stop leaves the group partly running.
            service.work = None;
            service.recovery = Recovery::default();
            service.stopped_until = u64::MAX;
            service.orphan = true;
        }
    }

    /// The kernel pets a watchdog that is closed without the magic `V`. Daemons that hang before
    /// they are killed, or that die repeatedly, are outside the guarantee and not modelled.
    fn close_watchdog(&mut self, node: usize) {
        let (now, timeout) = (self.now, self.setup.watchdog);
        let machine = &mut self.machines[node];
        if let (Some(at), Some(timeout)) = (&mut machine.watchdog_expiry, timeout)
            && machine.engine.is_some()
            && !machine.frozen
            && !std::mem::replace(&mut machine.closed, true)
        {
            *at = now + timeout;
        }
    }

    fn thaw(&mut self, node: usize) {
        if self.machines[node].suspended.is_some() {
            return;
        }
        let was = std::mem::take(&mut self.machines[node].frozen);
        if was {
            self.machines[node].awake_since = self.now;
            self.wake_at(node, self.now);
            self.wake_witness_at(node, self.now + 1);
        }
    }

    /// Clones a running machine with its processes, like a restored snapshot.
    pub fn copy_running(&mut self, node: usize, copy: usize) {
        let original = &self.machines[node];
        let engine = original.engine.clone().map(|engine| SimEngine { wake: None, ..engine });
        let (clock, memory, services) =
            (original.clock, original.memory.clone(), original.services.clone());
        let machine = &mut self.machines[copy];
        (machine.clock, machine.memory, machine.services) = (clock, memory, services);
        machine.engine = engine;
        // Delay the clone's timers: real machines would not wake in the same microsecond.
        machine.late = 35;
        machine.on = true;
        machine.awake_since = self.now;
        self.wake_at(copy, self.now + 1);
    }

    fn suspend(&mut self, node: usize, clock_paused: bool) {
        let machine = &mut self.machines[node];
        if machine.on && machine.suspended.is_none() {
            machine.frozen = true;
            machine.suspended = Some((self.now, clock_paused));
            machine.services.iter_mut().for_each(|service| service.orphan = true);
        }
    }

    fn resume(&mut self, node: usize) {
        let (rule, lease, strict) =
            (self.setup.rule, self.setup.longest_lease(), self.setup.is_strict());
        let machine = &mut self.machines[node];
        let Some((since, clock_paused)) = machine.suspended.take() else { return };
        if clock_paused {
            let span = self.now - since;
            machine.clock.stood_still(span);
            machine.services.iter_mut().for_each(|service| service.address_until += span);
            machine.watchdog_expiry = machine.watchdog_expiry.map(|at| at + span);
        }
        // A paused clock makes an expired lease look valid, and a watchdog pauses with its machine.
        // In both cases the group runs on until the engine stops it.
        if rule == Rule::Majority && (clock_paused || strict) {
            machine.excused_until = self.now + lease * 102 / 100;
        }
        for (group, ticket) in std::mem::take(&mut machine.postponed) {
            self.schedule(self.now + 1, SimEvent::Done { node, group, ticket });
        }
        self.thaw(node);
    }

    fn carrier(&mut self, node: usize, link: usize, up: bool) {
        self.machines[node].carrier[link] = up;
        if self.is_witness(node) {
            return;
        }
        let link = LinkId::new(link).expect("links are few");
        self.enqueue(node, PendingInput::Link { link, up });
    }

    fn cable(&mut self, node: usize, link: usize, up: bool) {
        if up || self.is_witness(node) {
            return self.carrier(node, link, up);
        }
        self.machines[node].carrier[link] = false;
        let link = LinkId::new(link).expect("links are few");
        self.enqueue(node, PendingInput::CarrierLost { link });
    }

    fn lines(&mut self, node: usize, link: usize, up: bool) {
        if self.is_witness(node) {
            return;
        }
        let link = LinkId::new(link).expect("links are few");
        let what = if up { PendingInput::Link { link, up } } else { PendingInput::HungUp { link } };
        self.enqueue(node, what);
    }

    fn repair_all(&mut self) {
        for wire in self.network.wires() {
            *wire = SimWire::GOOD;
        }
        let copies = self.setup.copies();
        for clone in copies.clone() {
            self.power_off(clone);
        }
        for node in (0..self.machines.len()).filter(|node| !copies.contains(node)) {
            self.devices[node] = SimFenceDevice::GOOD;
            self.machines[node].disk = true;
            for link in 0..self.network.links() {
                if !self.machines[node].carrier[link] {
                    self.carrier(node, link, true);
                }
            }
            let groups = if self.is_witness(node) { 0 } else { self.setup.groups };
            for group in 0..groups {
                self.machines[node].services[group].start = ScriptBehaviour::Works;
                self.machines[node].services[group].stop = ScriptBehaviour::Works;
                if !self.machines[node].services[group].able {
                    self.apply(Fault::Able(node, group, true));
                }
                self.repair_service(node, group);
            }
            if self.machines[node].maintained {
                self.apply(Fault::Maintain(node, false));
            }
            self.resume(node);
            self.thaw(node);
            if !self.machines[node].on {
                self.power_on(node);
            } else if self.machines[node].engine.is_none() && self.machines[node].voter.is_none() {
                self.revive(node);
            }
        }
    }
}

impl Fault {
    /// The name under which the fault is counted in the statistics.
    pub fn kind(&self) -> &'static str {
        match self {
            Fault::PowerOn(_) => "power on",
            Fault::PowerOff(_) => "power off",
            Fault::Kill(_) | Fault::KillAll(_) => "kill",
            Fault::Revive(_) => "revive",
            Fault::Forget(_) => "runtime directory lost",
            Fault::Freeze(_) => "freeze",
            Fault::Thaw(_) => "thaw",
            Fault::Suspend(_, false) => "suspend",
            Fault::Suspend(_, true) => "paused virtual machine",
            Fault::Resume(_) => "resume",
            Fault::Configure(..) => "other configuration",
            Fault::Device(..) => "fence device",
            Fault::Disk(..) => "runtime directory not writable",
            Fault::ConfirmDead(..) => "operator's word",
            Fault::Wire { .. } => "quality of one direction",
            Fault::Cut { .. } => "cut or mend of one direction",
            Fault::Quality(..) => "quality of a link",
            Fault::Carrier(..) => "carrier",
            Fault::Cable(..) => "carrier of a direct cable",
            Fault::Lines(..) => "modem lines",
            Fault::Able(..) => "ability",
            Fault::Starts(..) => "start script",
            Fault::Stops(..) => "stop script",
            Fault::Kills(..) => "processes that cannot be killed",
            Fault::Breaks(..) => "service that fails",
            Fault::Mute(..) => "service that gives no good answer",
            Fault::Suits(..) => "condition",
            Fault::Tracked(..) => "tracked check",
            Fault::Maintain(..) => "maintenance",
            Fault::Warning(..) => "warning",
            Fault::Group(..) => "group input",
            Fault::References(..) => "reference hosts",
            Fault::Command(..) => "command",
            Fault::Data(DataFault::Write) => "write",
            Fault::Data(DataFault::Block(_)) => "blocked copying",
            Fault::Data(DataFault::TakeImage(_) | DataFault::RestoreImage(_)) => "image",
            Fault::Data(_) => "lost files",
            Fault::RepairAll => "mend",
        }
    }
}
