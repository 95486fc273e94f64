//! One machine with its clock, engine, lease gate and scripts. It follows the model in `tests/sim`,
//! but is cheap to clone and to hash.
use crate::setup::{QUICK, Setup};
use latido_core::id::{Incarnation, JobId, LinkId, NodeId, Term};
use latido_core::io::{Command, Event, Fenced, Input, Outcome, Output};
use latido_core::limits::{FRAME_MAX, GROUPS_MAX};
use latido_core::time::Instant;
use latido_core::wire::{Body, Header};
use latido_core::witness::{self, Witness};
use latido_core::{Cluster, Config, Identity, MEMORY_MAX, Rule, identify_body};
use latido_sim::clock::Clock;
use latido_sim::machine::RunState;
use std::hash::{DefaultHasher, Hash, Hasher};
use std::sync::Arc;

/// The maximum number of outputs per input. More indicate an infinite loop.
const OUTPUTS_MAX: usize = 512;

/// A frame that was sent.
#[derive(Clone, Debug)]
pub(crate) struct Frame {
    pub(crate) bytes: Arc<[u8]>,
    /// A hash of the frame without its count, which affects no decision.
    pub(crate) identity: u64,
    /// The decoded frame, if a trace is being recorded.
    pub(crate) decoded: Option<Arc<(Header, Body)>>,
}

/// The action that a script performs.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Hash)]
pub(crate) enum ScriptJob {
    Probe,
    Start,
    Stop,
}

/// The group's resources on one machine.
#[derive(Clone, Debug)]
pub(crate) struct SimService {
    pub(crate) runs: RunState,
    /// The true time at which the lease gate closes.
    pub(crate) open_until: u64,
    /// The engine died or froze, and has not renewed the lease since.
    pub(crate) orphan: bool,
    /// The running script, and the true time at which it ends.
    pub(crate) work: Option<(ScriptJob, JobId, u64)>,
}

/// One machine of the cluster.
#[derive(Clone)]
pub(crate) struct SimMachine {
    pub(crate) node: usize,
    /// The node's configuration, or `None` on a witness.
    config: Option<Arc<Config>>,
    pub(crate) on: bool,
    pub(crate) frozen: bool,
    clock: Clock,
    booted: u64,
    pub(crate) engine: Option<SimEngine>,
    /// The number of the current process, incremented at each start.
    process: u64,
    /// The true time of the engine's next timer wake-up.
    pub(crate) wake: u64,
    /// The inputs queued for a frozen process.
    inbox: Vec<Waiting>,
    /// The state saved in the runtime directory, which a power failure erases.
    pub(crate) memory: Option<Arc<[u8]>>,
    /// The runtime directory is not writable.
    pub(crate) full: bool,
    /// Whether the client network is plugged in, so that this machine can serve the group.
    pub(crate) able: bool,
    held_until: Instant,
    pub(crate) service: SimService,
    /// The term of this machine's last ownership since it booted.
    term: Option<Term>,
    /// A hash of the machine's state, or 0 if it must be recomputed.
    pub(crate) identity: u64,
}

/// The process under test.
#[derive(Clone)]
pub(crate) enum SimEngine {
    Node(Box<Cluster>),
    Witness(Box<Witness<1>>),
}

impl SimEngine {
    fn deadline(&self) -> Instant {
        match self {
            SimEngine::Node(cluster) => cluster.deadline().at,
            SimEngine::Witness(witness) => witness.deadline(),
        }
    }
}

#[derive(Clone, Debug)]
enum Waiting {
    Frame(Frame),
    Report(JobId, Outcome),
    Fenced(NodeId, JobId, Fenced),
}

/// A fence operation in progress.
#[derive(Clone, Copy, Debug)]
pub(crate) struct PendingFence {
    pub(crate) by: usize,
    /// The process that requested the fence.
    pub(crate) process: u64,
    pub(crate) target: usize,
    pub(crate) request: JobId,
    /// When the power is cut, or `None` if that has happened or never will.
    pub(crate) cuts_at: Option<u64>,
    /// When the outcome is reported.
    pub(crate) reports_at: u64,
    pub(crate) outcome: Fenced,
}

/// The outputs of one iteration of the engine.
#[derive(Debug, Default)]
pub(crate) struct Turn {
    pub(crate) sent: Vec<Frame>,
    /// The target node and ID of each fence request.
    pub(crate) fences: Vec<(NodeId, JobId)>,
    pub(crate) log_lines: Vec<String>,
    pub(crate) broken: Option<String>,
    /// Whether a trace is being recorded.
    pub(crate) tracing: bool,
}

impl Turn {
    fn log(&mut self, text: impl FnOnce() -> String) {
        if self.tracing {
            self.log_lines.push(text());
        }
    }
}

impl SimMachine {
    pub(crate) fn off(setup: &Setup, node: usize) -> SimMachine {
        SimMachine {
            node,
            config: (node < setup.nodes).then(|| Arc::new(setup.config(node))),
            on: false,
            frozen: false,
            clock: Clock::new(0, 0, 0),
            booted: 0,
            engine: None,
            process: 0,
            wake: u64::MAX,
            inbox: Vec::new(),
            memory: None,
            full: false,
            able: true,
            held_until: Instant::default(),
            service: SimService {
                runs: RunState::Nothing,
                open_until: 0,
                orphan: false,
                work: None,
            },
            term: None,
            identity: 0,
        }
    }

    pub(crate) fn power_on(&mut self, now: u64, setup: &Setup, turn: &mut Turn) {
        self.on = true;
        self.booted = now;
        // Clocks differ between machines, and repeat earlier values after a reboot.
        let shown = [1_000_000, 1_370_003, 2_110_007, 2_300_009][self.node];
        self.clock = Clock::new(now, shown, setup.drift[self.node]);
        self.revive(now, setup, turn);
    }

    pub(crate) fn power_off(&mut self) {
        self.kill();
        self.on = false;
        self.full = false;
        self.memory = None;
        self.held_until = Instant::default();
        self.term = None;
        self.service =
            SimService { runs: RunState::Nothing, open_until: 0, orphan: false, work: None };
    }

    pub(crate) fn kill(&mut self) {
        self.engine = None;
        self.frozen = false;
        self.inbox.clear();
        self.wake = u64::MAX;
        // An interrupted start or stop leaves the group partly running.
        self.service.work = None;
        self.service.orphan = true;
    }

    /// Erases the runtime directory while the machine keeps running.
    pub(crate) fn forget(&mut self) {
        self.memory = None;
        self.held_until = Instant::default();
        self.term = None;
    }

    pub(crate) fn freeze(&mut self) {
        self.frozen = true;
        self.service.orphan = true;
        self.wake = u64::MAX;
    }

    pub(crate) fn thaw(&mut self, now: u64, setup: &Setup, turn: &mut Turn) {
        self.frozen = false;
        for waiting in std::mem::take(&mut self.inbox) {
            match waiting {
                Waiting::Frame(frame) => self.hear(now, setup, &frame, turn),
                Waiting::Report(job, outcome) => {
                    let group = Setup::group();
                    self.give(now, setup, Input::Report { group, job, outcome }, turn);
                }
                Waiting::Fenced(node, request, outcome) => {
                    self.give(now, setup, Input::Fenced { node, request, outcome }, turn);
                }
            }
        }
        self.sleep(now, setup, turn);
    }

    /// Starts the engine's process.
    pub(crate) fn revive(&mut self, now: u64, setup: &Setup, turn: &mut Turn) {
        self.process += 1;
        let mine = self.node as u64 + 1; // lossless: nodes are few
        let mut held_until = [Instant::default(); GROUPS_MAX];
        held_until[Setup::group().index()] = self.held_until;
        let identity = Identity {
            incarnation: Incarnation(mine * 1_000 + self.process),
            memory: self.memory.as_deref(),
            held_until,
            periods: &[],
            seed: mine * 77,
        };
        let local = self.clock.local(now);
        self.engine = Some(match &self.config {
            Some(config) => {
                SimEngine::Node(Box::new(Cluster::new((**config).clone(), &identity, local)))
            }
            None => SimEngine::Witness(Box::new(Setup::new_witness(identity.incarnation, local))),
        });
        let link = LinkId::new(0).expect("one link");
        self.give(now, setup, Input::Link { link, up: true }, turn);
        if !self.able {
            self.give(now, setup, Input::Able { group: Setup::group(), able: false }, turn);
        }
        self.sleep(now, setup, turn);
    }

    /// Plugs in or unplugs the client network.
    pub(crate) fn plug(&mut self, now: u64, setup: &Setup, able: bool, turn: &mut Turn) {
        self.able = able;
        self.give(now, setup, Input::Able { group: Setup::group(), able }, turn);
        self.sleep(now, setup, turn);
    }

    /// Delivers a frame to this machine.
    pub(crate) fn arrive(&mut self, now: u64, setup: &Setup, frame: &Frame, turn: &mut Turn) {
        if self.frozen {
            self.inbox.push(Waiting::Frame(frame.clone()));
        } else if self.engine.is_some() {
            self.hear(now, setup, frame, turn);
            self.sleep(now, setup, turn);
        }
    }

    fn hear(&mut self, now: u64, setup: &Setup, frame: &Frame, turn: &mut Turn) {
        let link = LinkId::new(0).expect("one link");
        self.give(now, setup, Input::Frame { link, bytes: &frame.bytes }, turn);
    }

    /// Delivers the result of a fence, unless the requesting process has ended.
    pub(crate) fn fenced(
        &mut self,
        now: u64,
        setup: &Setup,
        fence: &PendingFence,
        turn: &mut Turn,
    ) {
        let PendingFence { target, request, outcome, process, .. } = *fence;
        let node = NodeId::new(target).expect("nodes are few");
        if self.engine.is_none() || process != self.process {
            return;
        }
        turn.log(|| format!("the fence of n{target}: {outcome:?}"));
        if self.frozen {
            self.inbox.push(Waiting::Fenced(node, request, outcome));
        } else {
            self.give(now, setup, Input::Fenced { node, request, outcome }, turn);
            self.sleep(now, setup, turn);
        }
    }

    /// The running core, or `None` on a witness or if the engine is down.
    pub(crate) fn core(&self) -> Option<&Cluster> {
        match &self.engine {
            Some(SimEngine::Node(cluster)) => Some(cluster),
            _ => None,
        }
    }

    /// The number of the current process.
    pub(crate) fn process(&self) -> u64 {
        self.process
    }

    /// Wakes the engine at its deadline.
    pub(crate) fn tick(&mut self, now: u64, setup: &Setup, turn: &mut Turn) {
        self.sleep(now, setup, turn);
    }

    pub(crate) fn command(&mut self, now: u64, setup: &Setup, command: Command, turn: &mut Turn) {
        self.give(now, setup, Input::Command { id: 1, command }, turn);
        self.sleep(now, setup, turn);
    }

    /// Completes the running script.
    pub(crate) fn work_ends(&mut self, now: u64, setup: &Setup, turn: &mut Turn) {
        let Some((work, job, _)) = self.service.work.take() else { return };
        let outcome = match work {
            ScriptJob::Probe => match self.service.runs {
                RunState::Nothing => Outcome::Stopped,
                RunState::All if setup.rule != Rule::Majority || now < self.service.open_until => {
                    Outcome::Running
                }
                RunState::All | RunState::Some => Outcome::Partial,
            },
            ScriptJob::Start => {
                self.service.runs = RunState::All;
                Outcome::Running
            }
            ScriptJob::Stop => {
                self.service.runs = RunState::Nothing;
                self.service.orphan = false;
                Outcome::Stopped
            }
        };
        turn.log(|| format!("{work:?} ends: {outcome:?}"));
        if self.frozen {
            self.inbox.push(Waiting::Report(job, outcome));
        } else {
            self.give(now, setup, Input::Report { group: Setup::group(), job, outcome }, turn);
            self.sleep(now, setup, turn);
        }
    }

    /// Ends an iteration: runs the timers, renews the gate and schedules the next wake-up.
    fn sleep(&mut self, now: u64, setup: &Setup, turn: &mut Turn) {
        let local = self.clock.local(now);
        let due = self.engine.as_ref().map(SimEngine::deadline);
        if due.is_some_and(|due| local >= due) {
            self.give(now, setup, Input::Tick, turn);
        }
        let Some(engine) = &self.engine else { return };
        self.wake = self.clock.when(engine.deadline()).max(now + 1);
        let SimEngine::Node(cluster) = engine else { return };
        let held = cluster.vouched_until(Setup::group());
        self.held_until = held.unwrap_or_default();
        let until = held.map_or(0, |held| self.clock.when(held));
        if until > self.service.open_until {
            self.service.open_until = until;
            self.service.orphan &= until <= now;
        }
    }

    fn give(&mut self, now: u64, setup: &Setup, input: Input<'_>, turn: &mut Turn) {
        let local = self.clock.local(now);
        match &mut self.engine {
            Some(SimEngine::Node(cluster)) => cluster.handle(local, input),
            Some(SimEngine::Witness(witness)) => witness.handle(local, for_witness(input)),
            None => return,
        }
        let mut frame = [0; FRAME_MAX];
        for _ in 0..OUTPUTS_MAX {
            match &mut self.engine {
                Some(SimEngine::Node(cluster)) => match cluster.poll(&mut frame) {
                    Some(output) => self.carry_out(now, setup, output, &frame, turn),
                    None => return,
                },
                Some(SimEngine::Witness(witness)) => match witness.poll(&mut frame) {
                    Some(witness::WitnessOutput::Transmit { len, .. }) => {
                        turn.sent.push(frame_of(setup, &frame[..usize::from(len)], turn.tracing));
                    }
                    Some(witness::WitnessOutput::Event(note)) => {
                        turn.log(|| format!("{:?}", note.event));
                    }
                    Some(witness::WitnessOutput::Restart) => {
                        self.kill();
                        self.revive(now, setup, turn);
                    }
                    None => return,
                },
                None => return,
            }
        }
        turn.broken = Some(format!("n{}: an endless loop of outputs", self.node));
    }

    fn carry_out(
        &mut self,
        now: u64,
        setup: &Setup,
        output: Output,
        frame: &[u8],
        turn: &mut Turn,
    ) {
        match output {
            Output::Remember => self.remember(now, turn),
            Output::Stop { job, .. } => self.order(now, setup, job, ScriptJob::Stop),
            Output::Probe { job, .. } => self.order(now, setup, job, ScriptJob::Probe),
            Output::Start { job, .. } => self.order(now, setup, job, ScriptJob::Start),
            Output::Transmit { len, .. } => {
                turn.sent.push(frame_of(setup, &frame[..usize::from(len)], turn.tracing));
            }
            Output::Announce { .. } | Output::Reply { .. } | Output::InForce => {}
            // No group has files here.
            Output::Copy { .. } | Output::Obey(_) => {}
            // All nodes have the same lease times in this model.
            Output::Note { .. } => {}
            Output::Fence { node, request } => turn.fences.push((node, request)),
            Output::Ask { .. } | Output::Watchdog(_) | Output::Power { .. } => {}
            Output::Event(event) => self.event(event, turn),
            Output::Restart => {
                turn.log(|| "starts anew: a clone".to_owned());
                self.memory = None;
                self.kill();
                self.revive(now, setup, turn);
            }
            Output::Renew => {
                self.kill();
                self.revive(now, setup, turn);
            }
            Output::Exit => {
                turn.log(|| "the daemon ends".to_owned());
                self.kill();
            }
        }
    }

    fn remember(&mut self, now: u64, turn: &mut Turn) {
        let mut bytes = [0; MEMORY_MAX];
        let Some(SimEngine::Node(cluster)) = &mut self.engine else { return };
        if self.full {
            turn.log(|| "cannot write its memory".to_owned());
            cluster.handle(self.clock.local(now), Input::NotRemembered);
            return;
        }
        let len = cluster.memory(&mut bytes).expect("the memory fits");
        self.memory = Some(bytes[..len].into());
    }

    fn order(&mut self, now: u64, setup: &Setup, job: JobId, work: ScriptJob) {
        let service = &mut self.service;
        let takes = match work {
            ScriptJob::Probe => QUICK,
            ScriptJob::Start => {
                if service.runs == RunState::Nothing {
                    service.runs = RunState::Some;
                }
                QUICK
            }
            ScriptJob::Stop => {
                if service.runs != RunState::Nothing {
                    service.runs = RunState::Some;
                }
                setup.stop_takes
            }
        };
        // The time limit is measured by the machine's own clock.
        let end = Instant::from_micros(self.clock.local(now).micros() + takes);
        service.work = Some((work, job, self.clock.when(end)));
    }

    /// Checks that a node starts only under its own, increasing terms.
    fn event(&mut self, event: Event, turn: &mut Turn) {
        turn.log(|| format!("{event:?}"));
        let Event::Starting(_, term) = event else { return };
        if term.node.index() != self.node {
            turn.broken = Some(format!("n{} starts by another's {term:?}", self.node));
        } else if self.term.is_some_and(|last| term <= last) {
            turn.broken =
                Some(format!("n{} owned by {:?}, and now by {term:?}", self.node, self.term));
        }
        self.term = Some(term);
    }

    /// Whether any of the group's resources is in use on this machine at true time `now`.
    pub(crate) fn in_use(&self, setup: &Setup, now: u64) -> bool {
        let service = &self.service;
        let gated = setup.rule == Rule::Majority;
        let cut_off = gated && service.orphan && now >= service.open_until;
        self.on && service.runs != RunState::Nothing && !cut_off
    }

    /// The engine's local time at true time `now`.
    pub(crate) fn local(&self, now: u64) -> Instant {
        self.clock.local(now)
    }

    /// Recomputes `identity` after a change.
    pub(crate) fn identify(&mut self) {
        let mut hasher = DefaultHasher::new();
        let hash = &mut hasher;
        (self.on, self.frozen, self.full, self.able, self.process).hash(hash);
        (&self.memory, self.held_until, self.term).hash(hash);
        // The boot time determines the clock's offset.
        self.on.then_some(self.booted).hash(hash);
        let SimService { runs, open_until, orphan, work } = &self.service;
        (*runs as u8, open_until, orphan).hash(hash); // cast: a name
        // The job id is redundant, because the running job is always the latest.
        work.map(|(work, _, at)| (work, at)).hash(hash);
        for waiting in &self.inbox {
            match waiting {
                Waiting::Frame(frame) => frame.identity.hash(hash),
                Waiting::Report(_, outcome) => (*outcome as u8).hash(hash), // cast: a name
                Waiting::Fenced(node, _, outcome) => {
                    (node, *outcome == Fenced::Confirmed).hash(hash);
                }
            }
        }
        self.engine.is_some().hash(hash);
        match &self.engine {
            Some(SimEngine::Node(cluster)) => cluster.identify(hash),
            Some(SimEngine::Witness(witness)) => witness.identify(hash),
            None => {}
        }
        self.identity = hasher.finish();
    }
}

/// Converts a node's input to a witness's.
fn for_witness(input: Input<'_>) -> witness::WitnessInput<'_> {
    match input {
        Input::Frame { link, bytes } => witness::WitnessInput::Frame { link, bytes },
        Input::Link { link, up } => witness::WitnessInput::Link { link, up },
        _ => witness::WitnessInput::Tick,
    }
}

fn frame_of(setup: &Setup, bytes: &[u8], tracing: bool) -> Frame {
    let mut clear = [0; FRAME_MAX];
    let header = Header::decode(bytes).expect("our own frame");
    let text = setup.keys.open(&header, bytes, &mut clear).expect("our own key");
    let body = Body::decode(text).expect("our own body");
    let mut hasher = DefaultHasher::new();
    (u8::from(header.node), header.incarnation, header.sequence).hash(&mut hasher);
    identify_body(&body, &mut hasher);
    let decoded = tracing.then(|| Arc::new((header, body)));
    Frame { bytes: bytes.into(), identity: hasher.finish(), decoded }
}
