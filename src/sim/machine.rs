//! One machine: its clock, the engine's process, the kernel's addresses, the scripts.
use super::clock::Clock;
use super::worker::Recovery;
use latido_core::cluster_orders::ClusterOrder;
use latido_core::health::LocalHealth;
use latido_core::id::{GroupId, JobId, LinkId, NodeId};
use latido_core::io::{Command, Event, Fenced, Outcome, Reply};
use latido_core::limits::GROUPS_MAX;
use latido_core::replica::Replica;
use latido_core::time::{Duration, Instant};
use latido_core::tracking::Tracking;
use latido_core::{Cluster, Config};
use std::collections::VecDeque;
use std::rc::Rc;

/// Frames that a link's socket buffer holds for a process that does not read.
pub(super) const SOCKET_BUFFER: usize = 256;
/// An address outlives the last sign of life of its engine by so long, in µs.
pub(super) const ADDRESS_LIFETIME: u64 = 1_000_000;

/// What waits for the engine.
#[derive(Clone, Debug)]
pub(super) enum PendingInput {
    Frame { link: LinkId, bytes: Rc<[u8]> },
    Link { link: LinkId, up: bool },
    HungUp { link: LinkId },
    CarrierLost { link: LinkId },
    Able { group: GroupId, able: bool },
    Failing { group: GroupId, failing: Option<Duration> },
    Health { group: GroupId, health: LocalHealth },
    References { reached: u8 },
    Confirmed { references: u8 },
    Suits { group: GroupId, suits: bool },
    Tracked { group: GroupId, tracking: Tracking },
    Maintained { on: bool },
    Warning { on: bool },
    Report { group: GroupId, job: JobId, outcome: Outcome },
    Fenced { node: NodeId, request: JobId, outcome: Fenced },
    Noted { number: JobId },
    Command { id: u32, command: Command },
    Beat { node: NodeId },
    Contested { group: GroupId },
    Replica { group: GroupId, replica: Replica },
    Copied { job: JobId, all: bool },
}

/// How a script behaves.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum ScriptBehaviour {
    /// It does what it should.
    Works,
    /// It ends with an error.
    Fails,
    /// It never ends: its time limit ends it.
    Hangs,
}

/// What really runs of a group.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum RunState {
    /// Nothing.
    Nothing,
    /// Something, perhaps its address.
    Some,
    /// All of it.
    All,
}

/// What a script was started for.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum ScriptJob {
    Probe,
    Start,
    Stop,
}

/// One group's resources on one machine.
#[derive(Clone, Debug)]
pub struct SimService {
    /// What runs.
    pub runs: RunState,
    /// Until when (true time) the kernel keeps the address without a sign of the engine.
    pub address_until: u64,
    /// Since when all of it runs.
    pub(super) since: u64,
    /// Its engine was killed or stood still, and its lease was not renewed since: when that ends,
    /// the gate and the watchdog see to it that nothing of it is in use.
    pub orphan: bool,
    /// A stop failed: what is left is not the core's fault.
    pub stuck: bool,
    /// Whether it could serve its clients.
    pub able: bool,
    /// How long a start takes, in µs.
    pub start_takes: u64,
    /// How long a stop takes, in µs.
    pub stop_takes: u64,
    /// How long a probe takes, in µs.
    pub probe_takes: u64,
    /// Time limit of start and stop, in µs.
    pub limit: u64,
    /// How a start ends.
    pub start: ScriptBehaviour,
    /// How a stop ends.
    pub stop: ScriptBehaviour,
    /// How long it takes to kill what runs, in µs.
    pub kill_takes: u64,
    /// How that ends.
    pub kill: ScriptBehaviour,
    /// It ends by itself again and again.
    pub(super) breaks: bool,
    /// It runs, and gives no good answer.
    pub(super) mute: bool,
    /// Its engine was last told that a restart has not helped.
    pub(super) restart_failed: bool,
    /// Every condition that it needs is good.
    pub(super) suits: bool,
    pub(super) tracking: Tracking,
    pub(super) recovery: Recovery,
    /// Until when (true time) a stop may take before this machine's reset or watchdog ends it.
    pub(super) stopped_until: u64,
    /// Its stop was broken off: it is being killed.
    pub(super) killed: bool,
    pub(super) work: Option<(ScriptJob, JobId, u64)>,
}

impl SimService {
    pub(super) fn new() -> SimService {
        SimService {
            runs: RunState::Nothing,
            address_until: 0,
            since: 0,
            orphan: false,
            stuck: false,
            able: true,
            start_takes: 2_000,
            stop_takes: 2_000,
            probe_takes: 500,
            limit: 100_000,
            start: ScriptBehaviour::Works,
            stop: ScriptBehaviour::Works,
            kill_takes: 500,
            kill: ScriptBehaviour::Works,
            breaks: false,
            mute: false,
            restart_failed: false,
            suits: true,
            tracking: Tracking::Passing,
            recovery: Recovery::default(),
            stopped_until: u64::MAX,
            killed: false,
            work: None,
        }
    }

    /// Whether anything of it is in use at true time `now`, while a lease stands for it.
    pub(super) fn in_use(&self, now: u64) -> bool {
        let cut_off = self.orphan && now >= self.address_until;
        self.runs != RunState::Nothing && !self.stuck && !cut_off
    }

    /// Whether anything of it is there, gate or no gate.
    pub(super) fn is_there(&self) -> bool {
        self.runs != RunState::Nothing
    }

    /// Whether clients may be answered from here at true time `now`.
    pub fn serves(&self, now: u64) -> bool {
        self.runs != RunState::Nothing && now < self.address_until
    }
}

/// The engine's process.
#[derive(Clone)]
pub(super) struct SimEngine {
    pub(super) cluster: Cluster,
    pub(super) queue: VecDeque<PendingInput>,
    pub(super) queued_frames: [usize; latido_core::limits::LINKS_MAX],
    /// Due wake: true time and ticket; an older ticket is void.
    pub(super) wake: Option<(u64, u64)>,
}

/// One machine of the cluster.
pub struct SimMachine {
    pub(super) config: Config,
    pub(super) clock: Clock,
    /// The power is on.
    pub(super) on: bool,
    /// Counts the boots.
    pub(super) boot: u64,
    /// Counts the boots and the losses of its runtime directory.
    pub(super) life: u64,
    pub(super) engine: Option<SimEngine>,
    /// In its place on a witness.
    pub(super) voter: Option<super::witness::SimWitness>,
    /// Counts the processes.
    pub(super) process: u64,
    /// When its engine was started the last two times.
    pub(super) starts: [u64; 2],
    /// When its engine was killed.
    pub(super) ended: u64,
    /// Every process stands still.
    pub(super) frozen: bool,
    /// People are at work on it.
    pub(super) maintained: bool,
    /// The reference hosts that it reaches.
    pub(super) references: u8,
    /// It has a warning, such as a weak power supply.
    pub(super) warning: bool,
    /// The runtime directory; gone with the power.
    pub(super) memory: Option<Vec<u8>>,
    pub(super) held_until: [Instant; GROUPS_MAX],
    pub(super) carrier: Vec<bool>,
    pub(super) services: Vec<SimService>,
    pub(super) events: Vec<(u64, Event)>,
    pub(super) replies: Vec<(u32, Reply)>,
    pub(super) obeyed: Vec<ClusterOrder>,
    pub(super) announced: u64,
    pub(super) exited: bool,
    /// Ticks in the present simulated second.
    pub(super) ticks: (u64, u64),
    /// Its timers ring so late, in µs.
    pub(super) late: u64,
    /// It does not run at all, since then; true: and its clock stands still.
    pub(super) suspended: Option<(u64, bool)>,
    /// Its clock stood still: until then it may believe in a lease that is over.
    pub(super) excused_until: u64,
    /// Since when its engine has run without standing still.
    pub(super) awake_since: u64,
    /// Since when it is off.
    pub(super) off_since: u64,
    /// Its watchdog resets it then; `None`: it was never petted.
    pub(super) bites_at: Option<u64>,
    /// The kernel has petted it for a daemon that was killed, and nobody has since.
    pub(super) closed: bool,
    /// The version of its configuration.
    pub(super) version: u32,
    /// On its disk: the list of voters that is in force, the shorter one or not.
    pub(super) in_force: bool,
    /// On its disk: the longest leases, and the configuration they were noted under.
    pub(super) leases: ([Duration; GROUPS_MAX], u32),
    /// The runtime directory can be written to.
    pub(super) disk: bool,
    /// Of each machine: since when its frames have come to the engine without a break, and the
    /// last.
    pub(super) heard: Vec<(u64, u64)>,
    /// Scripts that would have ended while it did not run.
    pub(super) postponed: Vec<(usize, u64)>,
}

impl SimMachine {
    /// Whether anything happens on it.
    pub(super) fn runs(&self) -> bool {
        self.on && self.suspended.is_none()
    }

    /// Whether an operator can truthfully say that nothing runs here.
    pub(super) fn is_idle(&self) -> bool {
        !self.on || self.exited && !self.services.iter().any(SimService::is_there)
    }
}
